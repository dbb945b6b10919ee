/*
 * row_sink.h: the chain of stages that the rows of a query pass through.
 *
 * Module: query/engine.
 */
#ifndef QRES_HOST_ROW_SINK_H
#define QRES_HOST_ROW_SINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "fault.h"
#include "row_queue.h"
#include "store_row.h"

struct series_run;
struct series_sources;

/* ==== Row sink (row_sink.c) =============================================== */

/*
 * The interface between the stages of a query. A stage pushes rows to the next
 * one. All stages report errors to the fault of the query.
 */

struct hour_rollup;

#define ORIGINAL_SERIES   UINT32_MAX
#define ORIGINAL_TIMELESS (UINT32_C(1) << 31)

/* A row as it was recorded; see stream_snapshot_read_originals(). */
struct original_row {
    int64_t time_ns;
    uint32_t snapshot;
    /*
     * ORIGINAL_SERIES, or the index of its day file. With ORIGINAL_TIMELESS,
     * its time is that of the row before it.
     */
    uint32_t origin;
    /*
     * The selected cells of a day file as CSV. A series has its key and then
     * its fields, each as a struct packed_value that any string follows.
     */
    struct qres_cell bytes;
};

/* Removes a value from such bytes. Returns its field in the schema. */
static inline uint32_t original_row_take(struct qres_cell *bytes,
                                         struct series_value *value) {
    struct packed_value head;
    size_t size = sizeof head;

    memcpy(&head, bytes->text, size);
    *value = value_unpack(&head, bytes->text + size);
    size += head.type == SERIES_STRING ? value->text.size : 0;
    *bytes = (struct qres_cell){bytes->text + size, bytes->size - size};
    return head.field;
}

/* The first member of a stage. Arguments are valid only during a call. */
struct row_sink {
    /* Announces the key of the next rows, which follow only if it is wanted. */
    int (*select_key)(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted);
    /* `values` has each requested field, and nulls for missing ones. */
    int (*put_row)(struct row_sink *sink, int64_t time_ns,
                   const struct series_value *values);
    /* The same for a run without strings, in any order; or NULL. */
    int (*put_run)(struct row_sink *sink, const struct series_run *run);
    /* The same for some of the rows of an hour, if rollups were requested. */
    int (*put_hour)(struct row_sink *sink, int64_t hour_ns,
                    const struct hour_rollup *rollups);
    /*
     * The times that still matter for the key in an ordered read; or NULL. It
     * is called only when all rows up to some time have been passed.
     */
    struct ns_range (*find_needed)(struct row_sink *sink);
    /* Replaces all of the above in a read of originals; otherwise NULL. */
    int (*put_original)(struct row_sink *sink, const struct original_row *row);
    /* Set by the stage if later rows of an ordered read would not matter. */
    bool is_complete;
} __attribute__((aligned(8))); /* as its stage is, also on 32-bit Arm */

enum read_order {
    ROWS_UNORDERED,
    ROWS_ASCENDING,
    ROWS_DESCENDING,
    ROWS_OLDEST_FIRST, /* periods in order, and their rows in any order */
    ROWS_NEWEST_FIRST
};

/* What all stages of a query share. */
struct query_control {
    struct fault fault;
    const char *state; /* of the last snapshot; NULL: errors stay as they are */
    bool records_damage; /* in the reports of that directory */
    unsigned timeout_s;  /* 0: no limit */
    uint64_t spill_max;  /* bytes of rows that a sorter holds; 0: no limit */
    int64_t start_ms;
    unsigned step_count;
};

void query_control_start(struct query_control *control, unsigned timeout_s);
/* Returns 0, or QRES_E_LIMIT once the time is up. */
int query_control_check(struct query_control *control);
/* The same for loops with small steps; it rarely reads the clock. */
static inline int query_control_step(struct query_control *control) {
    return ++control->step_count % 1024 != 0 ? QRES_OK
                                             : query_control_check(control);
}

/* Which rows go to which stage. */
struct row_request {
    struct row_sink *sink;
    struct query_control *control;
    const struct name_table *fields; /* numbers the values of a row */
    /* Tags that every wanted key has; they allow row groups to be skipped. */
    const struct series_tag *tags;
    size_t tag_count;
    unsigned rollup_parts; /* bits 1 << enum rollup_part; 0: rows only */
    uint64_t key_limit; /* the rows per key that a sorted read needs; 0: all */
    struct fault *damage; /* why unreadable series were skipped; or NULL */
    const struct series_sources *older; /* see struct series_selection */
};

/* ==== Row sorter (row_sorter.c) =========================================== */

/*
 * A stage that sorts rows by time, in bounded memory. Rows of equal time and
 * rank keep their order.
 */

/* Set in the rank of series that follow the day files of all snapshots. */
#define RANK_SERIES (UINT32_C(1) << 31)

struct row_sorter {
    struct row_sink sink;
    struct row_request output;
    bool is_descending;
    uint32_t rank; /* of the next rows of values; the caller may set it */
    size_t
        value_count; /* of a row; the caller sets it if there are no fields */
    uint64_t size;   /* bytes of the rows that it holds */
    struct row_queue queue;
    struct name_table keys;
    uint32_t key;
    uint64_t key_row_count; /* since it was selected */
    struct qres_buffer record;
};

/* Returns `output` with the sorter as its sink. */
struct row_request row_sorter_open(struct row_sorter *sorter,
                                   const struct row_request *output,
                                   bool is_descending);
/*
 * Arranges the rows by key, then by time. `order` lists the numbers of `keys`.
 */
int row_sorter_group(struct row_sorter *sorter, const uint32_t *order);
/* Passes on the rows so far. */
int row_sorter_flush(struct row_sorter *sorter);
/* The same for ascending rows, up to and including a time and rank. */
int row_sorter_flush_to(struct row_sorter *sorter, int64_t time_ns,
                        uint32_t rank);
void row_sorter_close(struct row_sorter *sorter);

#endif
