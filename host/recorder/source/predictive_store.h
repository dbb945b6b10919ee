/*
 * predictive_store.h: keeps the devices' state files in step with their rows.
 *
 * Module: recorder/source. Spec: spec/predictive.md 5. A device's file is
 * synced before the rows of its outbox are, and contains them. After a crash
 * they are put again with the same timestamps, and merge with the stored ones.
 */
#ifndef QRESD_PREDICTIVE_STORE_H
#define QRESD_PREDICTIVE_STORE_H

#include "predictive_router.h"
#include "stream.h"

/* Between `prepare` and the end of the commit, the worker owns the last two. */
struct predictive_store {
    struct predictive_router *router;
    const struct stream *stream;
    bool is_committed;
    struct predictive_slot {
        struct qres_buffer image; /* not written yet; or empty */
        size_t outbox_size;       /* that the commit covers */
        bool has_failed;          /* to pack the image */
    } slots[PREDICTIVE_DEVICE_MAX];
};

/*
 * Loads the devices into the router and becomes the checkpoint of the stream.
 * Unreadable files are logged.
 */
void predictive_store_open(struct predictive_store *store,
                           struct predictive_router *router,
                           struct stream *stream, int64_t now_us);
/* Removes durable rows from the outboxes, unless a commit is running. */
void predictive_store_collect(struct predictive_store *store);
void predictive_store_free(struct predictive_store *store);

#endif
