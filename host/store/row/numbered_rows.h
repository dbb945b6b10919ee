/*
 * numbered_rows.h: log records whose rows refer to keys and layouts by number.
 *
 * Module: store/row. Spec: spec/series.md 2.1. Rows are encoded as they
 * arrive, before their place in the log is known. A block therefore carries all
 * definitions that it needs, and numbered_record_build() omits the logged ones.
 */
#ifndef QRES_NUMBERED_ROWS_H
#define QRES_NUMBERED_ROWS_H

#include "name_table.h"
#include "qres/bits.h"
#include "series_row.h"

/* Part of the format: the labels of definitions, and the units of time. */
#define KEY_LABEL(number)    (2 * (number))
#define LAYOUT_LABEL(number) (2 * (number) + 1)
#define LABEL_MAX            ((UINT32_C(1) << 22) - 1)
#define NOTE_LABEL           (LABEL_MAX + 1)
#define TIME_UNIT_BITS       2

/* Bytes of a record's head, and of a row with its definitions. */
#define NUMBERED_HEAD_MAX ((size_t)5 * QRES_VARINT_MAX)
#define NUMBERED_ROW_MAX                                                       \
    (SERIES_ROW_SIZE_MAX + SERIES_KEY_MAX + 16 * SERIES_FIELD_COUNT_MAX)

/* The numbers of a stream's keys and layouts. Zeroed is empty. */
struct row_numbering {
    const struct name_table *indexed; /* or NULL; it only grows until a reset */
    uint32_t indexed_count; /* so many keys have their number in that table */
    struct name_table keys; /* the others count on */
    struct name_table layouts;
    uint32_t last_key;
    struct u32_array last_layouts; /* by key */
    struct u64_array blocks;       /* by label: the last one that defines it */
    uint64_t block_count;
    uint64_t generation; /* counts the resets */
};

/* Saves the lookups for rows with the same key and layout. Zeroed is empty. */
struct row_memo {
    uint64_t generation; /* 1 + that of the numbering of the numbers */
    uint32_t key;
    uint32_t layout;
    /* These belong to recorder/stream. */
    void *stream;
    uint32_t first_series; /* NAME_NONE unless the others follow it */
    uint32_t writer;       /* the database that `stream` is for */
};

/* The rows of one record. Zeroed is empty. */
struct numbered_block {
    struct qres_buffer definitions;
    struct qres_buffer rows;
    uint64_t row_count;
    uint64_t number;     /* the block_count of its numbering */
    uint64_t generation; /* of that numbering */
    int64_t first_ns;
    int64_t last_ns;
    int64_t previous_ns;
};

/* What the log has defined for a stream. Zeroed is empty. */
struct numbered_scope {
    uint64_t first_sequence;
    uint64_t generation;
    struct u64_array repeat_until; /* by label: a place in the log; 0: new */
    uint32_t key_count;
};

/* Appends the layout of a row. Returns 0 or QRES_E_MEMORY. */
int numbered_layout(const struct series_row *row, struct qres_buffer *text);
/* Frees the memory. The next row must begin a block. */
void row_numbering_reset(struct row_numbering *numbering);

/*
 * Appends a row to an empty block or to the numbering's latest one. Returns 0,
 * or QRES_E_MEMORY or QRES_E_LIMIT without adding the row.
 */
int numbered_block_put(struct numbered_block *block,
                       struct row_numbering *numbering,
                       const struct series_row *row, struct row_memo *memo);
/* A note becomes durable atomically with the rows. */
int numbered_block_note(struct numbered_block *block, struct qres_cell note);
void numbered_block_free(struct numbered_block *block);

static inline size_t numbered_block_size(const struct numbered_block *block) {
    return block->definitions.size + block->rows.size;
}

/* Appends a payload. Returns 0 or QRES_E_MEMORY. */
int numbered_record_build(struct numbered_scope *scope,
                          const struct numbered_block *block,
                          uint64_t first_sequence, struct qres_buffer *payload);
/* Notes that the log took that record between two places, counted in bytes. */
void numbered_scope_add(struct numbered_scope *scope,
                        const struct numbered_block *block, uint64_t begin,
                        uint64_t end);
/* Frees the memory. The next record begins a scope. */
void numbered_scope_reset(struct numbered_scope *scope);

/* ---- reading; errors are left in the reader ----------------------------- */

static inline uint64_t numbered_varint(struct qres_reader *in) {
    return in->position < in->size && in->data[in->position] < 0x80
               ? in->data[in->position++]
               : qres_reader_varint(in);
}

static inline struct qres_cell numbered_text(struct qres_reader *in) {
    uint64_t size = numbered_varint(in);

    if (size > in->size - in->position) {
        in->error = QRES_E_DATA;
        size = 0;
    }
    in->position += (size_t)size;
    return (struct qres_cell){in->data + in->position - size, (size_t)size};
}

void numbered_value(struct qres_reader *in, enum series_type type,
                    struct series_value *value);

#endif
