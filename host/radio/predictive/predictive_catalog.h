/*
 * predictive_catalog.h: the link files that a stream accepts.
 *
 * Module: radio/predictive. A frame identifies its link only by its checksum.
 */
#ifndef QRES_PREDICTIVE_CATALOG_H
#define QRES_PREDICTIVE_CATALOG_H

#include "predictive_link.h"

#define PREDICTIVE_LINK_COUNT_MAX 64

/* The caller zeroes it and fills in the first two. */
struct predictive_catalog {
    const char *path; /* a link file, or a directory of them */
    const char *time; /* the name of the timestamp column; or NULL */
    struct predictive_link *links[PREDICTIVE_LINK_COUNT_MAX];
    size_t count;
    size_t turn; /* of predictive_catalog_next() */
    int64_t loaded_s;
    unsigned load_count;  /* in that second */
    struct fault problem; /* of the last load, with the name of the file */
};

/*
 * Replaces the links with those in the files. Returns 0 or the first error,
 * which is also in `problem`; the other files are loaded in either case.
 */
int predictive_catalog_load(struct predictive_catalog *catalog);
/* The same, unless it has no path or was loaded so often in this second. */
void predictive_catalog_refresh(struct predictive_catalog *catalog,
                                unsigned load_count_max, int64_t now_us);
/* The link of a key frame or DIGEST frame, or NULL. */
const struct predictive_link *
predictive_catalog_find(const struct predictive_catalog *catalog,
                        struct qres_cell frame);
/* Returns each link in turn, or NULL if there is none. */
const struct predictive_link *
predictive_catalog_next(struct predictive_catalog *catalog);
void predictive_catalog_free(struct predictive_catalog *catalog);

#endif
