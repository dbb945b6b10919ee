/*
 * row_reader.h: rows and cells of a text, a group at a time.
 *
 * Module: text/csv. Spec: spec/table.md 2.
 */
#ifndef QRES_ROW_READER_H
#define QRES_ROW_READER_H

#include "table.h"

enum qres_ending { QRES_ENDING_NONE, QRES_ENDING_LF, QRES_ENDING_CRLF };

struct qres_row {
    size_t size;    /* bytes, ending included */
    uint32_t cells; /* may be more than there was room for */
    uint8_t ending;
    bool irregular; /* bad quotes or too long: a piece of the text as it is */
};

/* How rows are cut. */
struct qres_cut {
    uint8_t separator;
    bool flat;  /* quotes mean nothing */
    bool whole; /* nothing follows the text */
};

/*
 * Cuts the first row of a text; spans [room] are offsets in the text. False
 * if the row does not end in it and more text may follow.
 */
bool qres_row_cut(struct qres_row *row, const struct qres_cut *cut,
                  const uint8_t *text, size_t size, struct qres_span *spans,
                  uint32_t room);

#define QRES_BLANKS ' ' /* as a separator: any run of spaces and tabs */

/*
 * Takes the next cell, with its quotes, off a row that has no line ending. The
 * row's text becomes NULL with its last cell; then the result is false. Spaces
 * may precede an opening quote, and a quote that is not closed at the end of a
 * cell is an ordinary byte.
 */
bool qres_row_next_cell(struct qres_cell *row, uint8_t separator,
                        struct qres_cell *cell);
size_t qres_row_count_cells(struct qres_cell row, uint8_t separator);
/* Whether the cell is in quotes, and those inside it are doubled. */
bool qres_row_is_quoted(struct qres_cell cell);

#define QRES_ROW_RUN_SLACK 65 /* spans after the last row that may change */

struct qres_row_run {
    const struct qres_dialect *dialect;
    const uint8_t *text; /* [size] offsets in spans count from it */
    size_t size;
    size_t used;      /* where the next row begins */
    uint32_t kernels; /* QRES_KERNEL_* that may be used */
    bool is_flat;     /* quotes are ordinary bytes */
};

/*
 * Splits up to `rows` rows as qres_row_cut does, and returns their count. Stops
 * at a malformed row, and possibly within the last 63 bytes. `spans` has room
 * for rows * columns + QRES_ROW_RUN_SLACK.
 */
uint32_t qres_row_run_cut(struct qres_row_run *run, struct qres_span *spans,
                          uint32_t rows);

/* Where text comes from, and the rows of the group in work. */
struct qres_row_reader {
    qres_table_read *read;
    void *context;
    struct qres_buffer text;
    size_t used; /* bytes of text that belong to the group */
    size_t most; /* of them */
    size_t lead; /* bytes of a line ending before the first row, which is odd */
    bool ended;
    bool flat;
    bool is_inside; /* the next bytes are the rest of a line that is too long */
    uint64_t rows_before; /* in earlier groups */
    struct qres_unsplit_rows unsplit;
    uint32_t failures;       /* of quotes, so far */
    uint32_t rows;           /* in the group */
    bool open;               /* its last row has no line ending */
    struct span_array spans; /* [rows][columns or 1] */
    struct qres_buffer odd;  /* uint8_t [rows]: the row's first span is all */
};

/*
 * Most bytes of text of a group. A page writes some bytes twice and one behind
 * each text, and holds twice QRES_TABLE_TEXT_MAX: pieces without line ending,
 * of which a group has 17 at most, need a little room.
 */
#define QRES_ROW_READER_MOST (QRES_TABLE_TEXT_MAX - 64)

/* Has `size` bytes at hand beyond `used`, or all there are. */
int qres_row_reader_fill(struct qres_row_reader *rows_in, size_t size);
/* Takes up to `rows` rows; rows_in->rows = 0 at the end. */
int qres_row_reader_group(struct qres_row_reader *rows_in,
                          const struct qres_dialect *dialect, uint32_t rows);
void qres_row_reader_free(struct qres_row_reader *rows_in);

#endif
