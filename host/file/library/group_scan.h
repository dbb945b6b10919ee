/*
 * group_scan.h: reads row groups of one or more files with filters and threads.
 *
 * Module: file/library. Both qres_file_read and qres_scan_open are built on it.
 * Design: docs/DESIGN.md.
 */
#ifndef QRES_HOST_GROUP_SCAN_H
#define QRES_HOST_GROUP_SCAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "fault.h"
#include "table_batch.h"
#include "text_encoding.h"
#include "unconverted.h"

struct prefetch;
struct qres_file;
struct qres_rows;

/* Where one file has a column of the table. */
struct scan_origin {
    uint32_t column; /* of the file; UINT32_MAX: it is not stored */
    /* Otherwise one row of the column's type for all rows; NULL: null. */
    const struct qres_cells *constant;
};

/* The table to scan. What it points to must outlive the scan. */
struct scan_table {
    const struct qres_field *fields;
    const struct qres_logical *types;
    uint32_t field_count;
    const struct qres_row_group *groups; /* whole row groups, or parts */
    uint64_t group_count;
    /* Called on any thread. The scan closes `*file`, also after an error. */
    int (*open_file)(const void *context, uint64_t index,
                     struct qres_file **file, struct fault *fault);
    /* The statistics of a whole file, to skip it unopened; or NULL. */
    struct qres_statistics (*summarize)(const void *context, uint64_t index,
                                        uint32_t field);
    /* NULL: columns are matched by name. `summarize` covers the constants. */
    struct scan_origin (*locate)(const void *context, uint64_t index,
                                 uint32_t field);
    /* The field with a name that only some files use; or NULL. */
    uint32_t (*find_alias)(const void *context, const char *name);
    const void *context;
    const struct qres_options *options; /* for threads and memory_max */
};

/* ---- scan_plan.c -------------------------------------------------------- */

struct scan_column {
    uint32_t field; /* of the table */
    struct batch_type type;
    bool is_tested; /* by a filter */
};

struct scan_filter {
    struct qres_filter filter;
    uint32_t column; /* of the plan */
};

/* A validated copy of a query. Threads share it. */
struct scan_plan {
    struct scan_table table;
    struct qres_selection selection; /* only start, stop and as */
    struct scan_column *columns;     /* the output, then those only tested */
    uint32_t output_count;
    uint32_t column_count;
    struct scan_filter *filters;
    size_t filter_count;
    bool allows_words;        /* in batches; see batch_column_gather */
    struct batch_schema kept; /* owns the strings; `fields` has the kinds */
};

/* Also finds aliases. Returns table->field_count if there is no such field. */
uint32_t scan_table_find(const struct scan_table *table, const char *name,
                         uint32_t guess);
/* plan->table is set, and the rest is zeroed. Free the plan in any case. */
int scan_plan_make(struct scan_plan *plan,
                   const struct qres_selection *selection,
                   const uint32_t *chosen, uint32_t count, struct fault *fault);

/* ---- scan_cursor.c ------------------------------------------------------ */

/* The outcome of one row group. */
struct scan_batch {
    struct batch_columns columns; /* valid if counts.rows is not 0 */
    struct qres_counts counts;
    struct unconverted unconverted;
    struct fault fault;
};

/* Decodes either the tested columns or the others. */
struct scan_decoder {
    struct qres_rows *rows; /* opened on first use */
    uint32_t *positions;    /* [plan columns] in `rows`, or UINT32_MAX */
};

/* The state of one thread. Zeroed, except for the plan. */
struct scan_cursor {
    const struct scan_plan *plan;
    struct qres_file *file;
    uint64_t file_index;
    struct scan_decoder decoders[2]; /* indexed by is_tested */
    struct qres_buffer statistics;
    struct qres_buffer matches;
};

/* Judges a row group by statistics alone. */
int scan_cursor_may_match(struct scan_cursor *cursor,
                          const struct qres_row_group *group, bool *may_match,
                          struct fault *fault);
/* The same, and by the time range, which decoding otherwise applies. */
int scan_cursor_may_select(struct scan_cursor *cursor,
                           const struct qres_row_group *group, bool *may_match,
                           struct fault *fault);
void scan_cursor_read(struct scan_cursor *cursor,
                      const struct qres_row_group *group,
                      struct scan_batch *batch);
void scan_cursor_close(struct scan_cursor *cursor);

/* ---- group_scan.c ------------------------------------------------------- */

struct group_scan {
    struct scan_plan plan;
    uint64_t next; /* in plan.table.groups */
    uint64_t end;
    uint32_t worker_count;
    struct scan_cursor *cursors; /* one for each worker */
    struct scan_batch *slots;
    struct prefetch *prefetch; /* started by the first group_scan_next */
    uint32_t process;          /* that started it */
};

/* Call it on a zeroed scan after scan_plan_make. Close the scan in any case. */
int group_scan_open(struct group_scan *scan, struct fault *fault);
void group_scan_seek(struct group_scan *scan, uint64_t first, uint64_t end);
/*
 * Reads row group `next`, which must be below `end`, and adds its omissions to
 * `counts` and `unconverted`. The batch is the caller's until the next call.
 */
int group_scan_next(struct group_scan *scan, struct scan_batch **batch,
                    struct qres_counts *counts, struct unconverted *unconverted,
                    struct fault *fault);
void group_scan_close(struct group_scan *scan);

#endif
