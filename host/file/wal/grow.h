/*
 * grow.h: the text of some rows as the chunks that make a .qres file longer.
 *
 * Module: file/wal. The chunks are made in memory, so that a file grows by all
 * of them or not at all.
 */
#ifndef QRES_FILE_GROW_H
#define QRES_FILE_GROW_H

#include "packer.h"

enum row_kind {
    ROWS_WITH_HEAD = 't', /* a text table; append compares its head */
    ROWS_FROM_JSON = 'q', /* the same, and its quoted cells are strings */
    ROWS_ONLY = 'r',      /* they go on where the last ones ended */
    ROWS_TYPED = 'b',     /* column batches, see wal_batches.h */
    ROWS_BY_NAME = 'n'    /* a table whose columns go to those of their names */
};

struct row_text {
    const uint8_t *bytes;
    size_t size;
    uint8_t kind;       /* enum row_kind */
    uint8_t head_lines; /* names first; 0: the head is to be found */
    uint8_t separator;  /* 0: it is to be found, too */
};

static inline bool rows_have_head(const struct row_text *rows) {
    return rows->kind == ROWS_WITH_HEAD || rows->kind == ROWS_FROM_JSON;
}

/* Up to which byte the rows are whole. */
size_t rows_end(const uint8_t *text, size_t size);
/* Rows with a line ending; quoted cells are recognised between commas. */
uint64_t rows_count(const uint8_t *text, size_t size);
/*
 * Codes the rows as what follows `file`, which may be empty.
 *
 *   wish    in   level, group, bounds, threads
 *   made    out  of output_memory
 *   offset  out  where these bytes belong; what stands there is cut off
 */
int grow_pack(const struct row_text *rows, struct input *file,
              const struct pack_job *wish, struct output *made,
              uint64_t *offset, struct fault *fault);
/*
 * QRES_E_DATA if the rows of a file stand below other names than these, with
 * their end of line. To leave that to grow_pack takes a row: names alone with
 * a column more may be rows of text. The meaning of quotes must agree too.
 */
int grow_check_names(const struct input *file, const struct row_text *names,
                     uint64_t *row_count, struct fault *fault);

#endif
