/*
 * row_window.h: reads several segments in order, in bounded memory.
 *
 * Module: series/store. Each step collects the lowest rows that fit in memory.
 * Row groups with rows beyond them are decoded again by the next step, so no
 * temporary file is written to the gateway's flash.
 */
#ifndef QRES_ROW_WINDOW_H
#define QRES_ROW_WINDOW_H

#include "logged_rows.h"
#include "segment_reader.h"
#include "series_scan.h"

/* A place in the order of rows. The key counts only in key order. */
struct row_bound {
    int64_t time_ns;
    size_t key_size;
    uint8_t key[SERIES_KEY_MAX];
};

/* Zeroed, with the first group of members filled in. */
struct row_window {
    bool is_by_key;  /* the order of segments; otherwise time order */
    size_t size_max; /* bytes of rows */
    struct segment_reader
        *readers; /* [reader_count]; may change between steps */
    size_t reader_count;
    const struct logged_rows *logged;      /* or NULL */
    const struct segment_summary *summary; /* numbers the fields */
    struct series_filter filter;
    uint64_t end_sequence; /* later rows are left out */

    struct row_set set; /* the rows of the last step, merged and in order */
    bool is_done;
    bool has_start;
    bool has_end;
    struct row_bound start; /* inclusive */
    struct row_bound end;   /* exclusive */
};

/*
 * Fills window->set, which may be empty before `is_done`. QRES_E_FOUND means
 * that a segment has been replaced or deleted; the step can then be repeated.
 */
int row_window_next(struct row_window *window, struct fault *fault);

#endif
