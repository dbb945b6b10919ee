/*
 * forward_rows.h: rows on their way to a target, and their `site` tag.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1.2.
 */
#ifndef QRES_FORWARD_ROWS_H
#define QRES_FORWARD_ROWS_H

#include <string.h>

#include "row_set.h"
#include "series_builder.h"
#include "row_batch.h"

#define FORWARD_SITE_SIZE 64 /* with a NUL byte */
/* Stands for the empty key in a batch, where the rows are to merge. */
#define FORWARD_POINT_KEY "site="

/* Zeroed is empty. The revision of a row is its position in its queue. */
struct forward_rows {
    struct row_set set;
    struct name_table fields;
};

bool forward_site_is_valid(struct qres_cell site);
/* How many levels of the key's `site` tag are `site`. */
unsigned forward_site_count(struct qres_cell key, const char *site);

/* Copies a row without its nulls. Returns 0 or QRES_E_MEMORY. */
int forward_rows_add(struct forward_rows *rows, const struct series_row *row);
/* Adds a value to the last row. Returns 0 or QRES_E_MEMORY. */
int forward_rows_add_value(struct forward_rows *rows, struct qres_cell name,
                           const struct series_value *value);
/* Valid until the rows change. */
static inline struct series_field
forward_rows_field(const struct forward_rows *rows,
                   const struct packed_value *value) {
    return (struct series_field){name_table_at(&rows->fields, value->field),
                                 row_set_value(&rows->set, value)};
}

/* Builds a row as the target stores it. Returns as series_builder_finish(). */
int forward_rows_tagged(const struct forward_rows *rows, size_t index,
                        const char *site, struct series_builder *builder,
                        struct series_row *row, struct fault *fault);
/* Adds all rows, tagged. Returns as above, or QRES_E_SPACE beyond a record. */
int forward_rows_batch(const struct forward_rows *rows, const char *site,
                       struct row_batch *batch, struct fault *fault);
/* Whether they fit into a plain record, as release 0.4 requires of a batch. */
bool forward_rows_fit(const struct forward_rows *rows, const char *site);
/* Leaves it empty. */
void forward_rows_free(struct forward_rows *rows);

#endif
