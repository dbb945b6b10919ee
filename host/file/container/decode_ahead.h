/*
 * decode_ahead.h: pages that threads decode before they are asked for.
 *
 * Module: file/container. The groups that follow are looked at, and what can be
 * decoded of them is kept with its result, good or bad. Whoever walks the
 * file meets the same chunks, faults and cells in the same order as without.
 */
#ifndef QRES_FILE_DECODE_AHEAD_H
#define QRES_FILE_DECODE_AHEAD_H

#include "qres/file.h"
#include "typed_array.h"

struct decoded_page {
    uint64_t offset; /* in the file */
    size_t size;
    int64_t *cells;  /* [rows] */
    int16_t *signal; /* [rows] */
    size_t group;    /* the page of the group's first column */
    uint32_t column;
    uint32_t rows; /* 0 for a page that is bytes */
    int result;
};

struct decode_ahead {
    struct qres_crew crew; /* zeroed: nothing is done ahead */
    const struct qres_schema *schema;
    const uint8_t *bytes; /* of the file from bytes_offset on */
    uint64_t bytes_offset;
    ARRAY(struct decoded_page) pages; /* by offset */
    size_t next;                      /* the page that will be asked for */
    ARRAY(int64_t) cells;
    ARRAY(int16_t) signals; /* at least as many as cells */
    unsigned depth;         /* of the columns whose turn it is */
    uint8_t *work;          /* [worker_count][work_size] */
    size_t work_size;
    uint64_t end; /* offset behind what was looked at */
};

/* Whether enough pages are there for all threads. */
int decode_ahead_is_full(const struct decode_ahead *ahead);
void decode_ahead_clear(struct decode_ahead *ahead);
/* The pages of a group at `offset`; 0 if memory runs out, then it is left. */
int decode_ahead_add(struct decode_ahead *ahead,
                     const struct qres_schema *schema,
                     const struct qres_group_view *group, uint64_t offset);
/* Decodes all; `bytes` are those of the file from `offset` on. */
void decode_ahead_run(struct decode_ahead *ahead, const uint8_t *bytes,
                      uint64_t offset);
/* The page at `offset` if it was decoded, or NULL. */
const struct decoded_page *decode_ahead_find(struct decode_ahead *ahead,
                                             uint64_t offset);
void decode_ahead_close(struct decode_ahead *ahead);

#endif
