/*
 * cells_text.h: columns of numbers, times and texts as rows of a text table.
 *
 * Host room: file. Each number has the shortest spelling that reads back the
 * same, times are ISO 8601; so what was pushed as numbers is a table like any
 * other for all that reads .qres files.
 */
#ifndef QRES_FILE_CELLS_TEXT_H
#define QRES_FILE_CELLS_TEXT_H

#include "fault.h"
#include "qres-files.h"
#include "table.h"

struct cells_text {
    struct qres_field *fields; /* [count], with texts of its own: */
    char **texts;              /* [text_count] */
    uint32_t text_count;
    uint32_t count;
    uint32_t head_lines;     /* names, and units if there are any */
    struct qres_buffer head; /* those lines */
    uint8_t *decimals;       /* [count] of the seconds of times so far */
    uint64_t row_count;      /* put so far; errors count from the first */
    /* The layout of a row, which the caller may change between rows. */
    uint32_t
        *sources;   /* [width] a field or CELLS_TEXT_ABSENT; NULL: in order */
    uint32_t width; /* cells */
    size_t row_max; /* bytes, with the line ending */
};
#define CELLS_TEXT_ABSENT UINT32_MAX

/* QRES_E_ARG if these cannot be the columns of a table. */
int cells_text_open(struct cells_text *text, const struct qres_field *fields,
                    uint64_t count, struct fault *fault);
/*
 * Appends the rows; on an error, `out` is as it was. QRES_E_LIMIT if a row has
 * more than row_max bytes.
 *
 *   cells  in  [text->count]
 */
int cells_text_put(struct cells_text *text, const struct qres_cells *cells,
                   uint64_t row_count, struct qres_buffer *out,
                   struct fault *fault);
void cells_text_close(struct cells_text *text);

#endif
