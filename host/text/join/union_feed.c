/*
 * union_feed.c: the rows of one table, as the union has them.
 *
 * Room: host/table. Where no column moves the text passes as it is.
 */
#include <stdlib.h>
#include <string.h>

#include "union_parts.h"

#define PIECE_SIZE ((size_t)1 << 16)

struct qres_union_feed {
    const struct qres_union *table;
    struct qres_union_rows rows;
    const struct qres_dialect *dialect;
    uint32_t *from;          /* [column_count] index in the table's rows */
    struct qres_cell *cells; /* [column_count] of the row in work */
    struct qres_cell source;
    struct qres_buffer quoted; /* the source, if it needs it */
    struct qres_buffer out;
    size_t given;  /* bytes of `out` */
    bool is_plain; /* the text passes */
    bool is_open;  /* its last line has no ending so far */
    bool is_over;
};

/* ---- text that passes ------------------------------------------------ */

static int pass_text(struct qres_union_feed *feed) {
    struct qres_row_reader *rows_in = &feed->rows.rows_in;
    size_t got = 0;
    int result;

    feed->out.size = 0;
    result = qres_buffer_put(&feed->out, NULL, PIECE_SIZE);
    if (result != QRES_OK) {
        return result;
    }
    /* What came with the head, then the rest. */
    if (rows_in->used < rows_in->text.size) {
        got = rows_in->text.size - rows_in->used;
        got = got < PIECE_SIZE ? got : PIECE_SIZE;
        memcpy(feed->out.data, rows_in->text.data + rows_in->used, got);
        rows_in->used += got;
    } else {
        result =
            rows_in->read(rows_in->context, feed->out.data, PIECE_SIZE, &got);
    }
    feed->out.size = got;
    if (result == QRES_OK && got != 0) {
        feed->is_open = feed->out.data[got - 1] != '\n';
    } else if (result == QRES_OK) {
        feed->is_over = true;
        result = feed->is_open ? qres_union_end_row(feed->table, &feed->out)
                               : QRES_OK;
    }
    return result;
}

/* ---- rows whose cells move ------------------------------------------- */

static int put_row(struct qres_union_feed *feed,
                   const struct qres_union_row *row) {
    const struct qres_union *table = feed->table;
    const uint8_t *text = feed->rows.rows_in.text.data;

    for (uint32_t i = 0; i < table->column_count; i++) {
        uint32_t from = feed->from[i];

        feed->cells[i].size = 0;
        if (from < row->cells) {
            feed->cells[i].text = text + row->spans[from].from;
            feed->cells[i].size = row->spans[from].size;
        }
    }
    if (table->source != UINT32_MAX) {
        feed->cells[table->source] = feed->source;
    }
    return qres_union_put_row(table, feed->cells, &feed->out);
}

static int put_rows(struct qres_union_feed *feed) {
    struct qres_union_row row;
    int result = QRES_OK;

    feed->out.size = 0;
    while (result == QRES_OK && feed->out.size < PIECE_SIZE) {
        if (!qres_union_rows_next(&feed->rows, &row, &result)) {
            feed->is_over = true;
            break;
        }
        if (row.kind == QRES_UNION_ROW) {
            result = put_row(feed, &row);
        }
    }
    return result;
}

/* ---- the feed -------------------------------------------------------- */

static int begin(struct qres_union_feed *feed,
                 const struct qres_union_part *part) {
    const struct qres_union *table = feed->table;
    const struct qres_union_layout *layout = &table->layouts[part->layout];

    feed->is_plain = part->is_clean && qres_union_is_plain(table, layout);
    feed->dialect = &layout->dialect;
    feed->rows.is_generated = table->choice.separator != 0;
    feed->from = malloc(table->column_count * sizeof *feed->from);
    feed->cells = calloc(table->column_count, sizeof *feed->cells);
    if (feed->from == NULL || feed->cells == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < table->column_count; i++) {
        feed->from[i] = UINT32_MAX;
    }
    for (uint32_t i = 0; i < layout->dialect.columns; i++) {
        feed->from[table->columns[layout->column[i]].place] = i;
    }
    return qres_union_rows_begin(&feed->rows, feed->dialect, part->head_size);
}

/* The name of a file may have anything in it. */
static int take_source(struct qres_union_feed *feed, struct qres_cell source) {
    int result = QRES_OK;

    feed->source = source;
    if (source.size != 0 && (memchr(source.text, '"', source.size) != NULL ||
                             memchr(source.text, '\r', source.size) != NULL ||
                             memchr(source.text, '\n', source.size) != NULL)) {
        result = qres_union_quote(source, &feed->quoted);
        feed->source.text = feed->quoted.data;
        feed->source.size = feed->quoted.size;
    }
    return result;
}

int qres_union_feed_open(struct qres_union_feed **feed,
                         const struct qres_union *table,
                         const struct qres_union_part *part,
                         struct qres_cell source, qres_table_read *read,
                         void *context) {
    struct qres_union_feed *made = calloc(1, sizeof *made);
    int result;

    if (made == NULL) {
        return QRES_E_MEMORY;
    }
    made->table = table;
    made->rows.rows_in.read = read;
    made->rows.rows_in.context = context;
    made->is_over = part->is_empty;
    result = take_source(made, source);
    if (result == QRES_OK && !part->is_empty) {
        result = begin(made, part);
    }
    if (result != QRES_OK) {
        qres_union_feed_close(made);
        return result;
    }
    *feed = made;
    return QRES_OK;
}

int qres_union_feed_read(struct qres_union_feed *feed, uint8_t *out,
                         size_t size, size_t *got) {
    int result = QRES_OK;

    while (result == QRES_OK && feed->given == feed->out.size &&
           !feed->is_over) {
        feed->given = 0;
        result = feed->is_plain ? pass_text(feed) : put_rows(feed);
    }
    *got = feed->out.size - feed->given;
    *got = *got < size ? *got : size;
    if (result == QRES_OK && *got != 0) {
        memcpy(out, feed->out.data + feed->given, *got);
        feed->given += *got;
    }
    return result;
}

void qres_union_feed_close(struct qres_union_feed *feed) {
    if (feed == NULL) {
        return;
    }
    qres_union_rows_free(&feed->rows);
    qres_buffer_free(&feed->quoted);
    qres_buffer_free(&feed->out);
    free(feed->from);
    free(feed->cells);
    free(feed);
}
