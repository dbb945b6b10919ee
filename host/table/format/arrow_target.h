/*
 * arrow_target.h: chooses the Arrow type of an exported column, and applies it.
 *
 * Module: table/format. A column has the type that was written, unless appended
 * rows no longer fit it. A stream states its schema first, so columns for which
 * that can happen are inspected before. Functions return 0 or QRES_E_*.
 */
#ifndef QRES_ARROW_TARGET_H
#define QRES_ARROW_TARGET_H

#include "arrow_abi.h"
#include "arrow_type.h"
#include "arrow_values.h"

struct arrow_target {
    char *name;
    char *zone;
    const char *origin; /* NULL once its metadata no longer applies */
    unsigned omitted;   /* of its metadata: ARROW_OMIT_* */
    uint64_t kind;      /* of the cells */
    struct qres_logical logical;
    bool is_required;
    char format[ARROW_FORMAT_SIZE]; /* of the values, without the zone */
    struct arrow_type type;
    /* The rest is for categorical columns. */
    char index_format[2];
    struct arrow_type index;
    struct arrow_dictionary categories;
    struct ArrowArray dictionary;
};

/* Fills a zeroed target, except for its name and zone. */
int arrow_target_open(struct arrow_target *target, uint64_t kind,
                      const struct qres_logical *logical);
/*
 * Avoids what polars aborts on: metadata that is not UTF-8, dictionaries of
 * anything but strings, and decimal256, whose stored values fit decimal128.
 */
void arrow_target_suit_polars(struct arrow_target *target);
bool arrow_target_needs_inspection(const struct arrow_target *target);
/* Widens the type until it holds these rows. */
int arrow_target_inspect(struct arrow_target *target,
                         const struct qres_cells *cells, uint64_t count);
/* Ends the inspection and builds the dictionary. */
int arrow_target_settle(struct arrow_target *target);

/* Outputs must be released also after an error; see arrow_array.h. */
int arrow_target_array(struct arrow_target *target,
                       const struct qres_cells *cells, uint64_t count,
                       struct ArrowArray *out);
void arrow_target_close(struct arrow_target *target);

#endif
