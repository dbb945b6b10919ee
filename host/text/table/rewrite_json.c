/*
 * rewrite_json.c: lines of JSON, an object each.
 *
 * Room: host/table. Spec: spec/table.md 8.2.
 *
 * Members are columns. Their values stay as they are spelled, objects and lists
 * among them, but for quotes in texts, which are doubled as in other tables.
 * Where members come in several orders one more column says which.
 */
#include "json_member.h"
#include "rewrite.h"

#include <string.h>

/* ---- the note -------------------------------------------------------- */

static struct qres_cell text_of(const struct qres_rewrite *rewrite,
                                uint32_t index) {
    const struct qres_gap *gap = qres_rewrite_gap(rewrite, index);
    struct qres_cell text = {(const uint8_t *)"", gap->text.size};

    if (text.size != 0) {
        text.text = rewrite->texts.data + gap->text.from;
    }
    return text;
}

static struct qres_cell key_of(const struct qres_rewrite *rewrite,
                               uint32_t column) {
    return text_of(rewrite, QRES_JSON_MARKS + column);
}

/* The column that comes at a place in some order; 0 is that of the columns. */
static uint32_t column_at(const struct qres_rewrite *rewrite, uint32_t order,
                          uint32_t place) {
    const uint32_t *orders = (const void *)rewrite->orders.data;

    return order == 0 ? place
                      : orders[(size_t)(order - 1) * rewrite->keys + place];
}

/* ---- to lines with tabs ---------------------------------------------- */

/* \" becomes "", so that others see where the text ends. */
static int put_value(struct qres_cell value, struct qres_buffer *out) {
    size_t start = out->size;
    int result = qres_buffer_put(out, value.text, value.size);

    if (result != QRES_OK || value.text[0] != '"') {
        return result;
    }
    for (size_t i = start + 1; i + 2 < out->size; i++) {
        if (out->data[i] == '\\') {
            out->data[i] = out->data[i + 1] == '"' ? '"' : '\\';
            i++;
        }
    }
    return QRES_OK;
}

/* Values by column; QRES_E_RANGE if the keys do not come in this order. */
static int sort_values(const struct qres_rewrite *rewrite,
                       struct qres_cell line, uint32_t order,
                       struct qres_cell *values) {
    struct qres_member member;
    uint32_t place = 0;
    size_t at = 0;

    memset(values, 0, rewrite->keys * sizeof *values);
    while (qres_json_member(line, &at, &member)) {
        while (
            place < rewrite->keys &&
            !qres_json_same(key_of(rewrite, column_at(rewrite, order, place)),
                            member.key)) {
            place++;
        }
        if (place == rewrite->keys ||
            memchr(member.value.text, '\t', member.value.size) != NULL) {
            return QRES_E_RANGE;
        }
        values[column_at(rewrite, order, place++)] = member.value;
    }
    return place != 0 ? QRES_OK : QRES_E_RANGE;
}

static int put_values(const struct qres_rewrite *rewrite,
                      const struct qres_cell *values, uint32_t order,
                      struct qres_buffer *out) {
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < rewrite->keys; i++) {
        result = i != 0 ? qres_buffer_put(out, "\t", 1) : QRES_OK;
        if (result == QRES_OK && values[i].size != 0) {
            result = put_value(values[i], out);
        }
    }
    if (result == QRES_OK && rewrite->keys != rewrite->columns) {
        uint8_t text[2] = {'\t', (uint8_t)('a' + order)};

        result = qres_buffer_put(out, text, sizeof text);
    }
    return result;
}

int qres_json_cut(const struct qres_rewrite *rewrite, struct qres_cell line,
                  struct qres_buffer *out) {
    uint32_t orders =
        rewrite->keys != rewrite->columns ? rewrite->order_count : 0;
    struct qres_buffer values = {0};
    uint32_t order = 0;
    int result = qres_buffer_put(&values, NULL,
                                 rewrite->keys * sizeof(struct qres_cell));

    if (result == QRES_OK) {
        do {
            result = sort_values(rewrite, line, order, (void *)values.data);
        } while (result == QRES_E_RANGE && order++ < orders);
    }
    if (result == QRES_OK) {
        result = put_values(rewrite, (const void *)values.data, order, out);
    }
    qres_buffer_free(&values);
    return result;
}

/* ---- and back -------------------------------------------------------- */

int qres_json_value(struct qres_cell cell, struct qres_buffer *out) {
    size_t start = out->size;
    int result = qres_buffer_put(out, cell.text, cell.size);

    if (result != QRES_OK || cell.size == 0 || cell.text[0] != '"') {
        return result;
    }
    for (size_t i = start + 1; i + 2 < out->size; i++) {
        if (out->data[i] == '\\') {
            i++;
        } else if (out->data[i] == '"' && out->data[i + 1] == '"') {
            out->data[i++] = '\\';
        }
    }
    return QRES_OK;
}

static int put_text(const struct qres_rewrite *rewrite, uint32_t index,
                    struct qres_buffer *out) {
    struct qres_cell text = text_of(rewrite, index);

    return qres_buffer_put(out, text.text, text.size);
}

/* a is that of the columns; others that there are not are as good. */
static uint32_t read_order(const struct qres_rewrite *rewrite,
                           struct qres_cell cell) {
    uint32_t order = cell.size == 1 ? (uint32_t)cell.text[0] - 'a' : 0;

    return order <= rewrite->order_count ? order : 0;
}

int qres_json_join(const struct qres_rewrite *rewrite, struct qres_cell line,
                   struct qres_buffer *out) {
    struct qres_buffer buffer = {0};
    uint32_t mark = MARK_OPEN;
    uint32_t order = 0;
    struct qres_cell *cells;
    size_t at = 0;
    int result =
        qres_buffer_put(&buffer, NULL, rewrite->columns * sizeof *cells);

    cells = (void *)buffer.data;
    for (uint32_t i = 0; result == QRES_OK && i < rewrite->columns; i++) {
        (void)qres_rewrite_cell(line, &at, &cells[i]);
    }
    if (result == QRES_OK && rewrite->keys != rewrite->columns) {
        order = read_order(rewrite, cells[rewrite->keys]);
    }
    for (uint32_t i = 0; result == QRES_OK && i < rewrite->keys; i++) {
        uint32_t column = column_at(rewrite, order, i);
        struct qres_cell cell = cells[column];

        if (cell.size == 0) {
            continue;
        }
        result = put_text(rewrite, mark, out);
        mark = MARK_COMMA;
        if (result == QRES_OK) {
            result = put_text(rewrite, QRES_JSON_MARKS + column, out);
        }
        if (result == QRES_OK) {
            result = put_text(rewrite, MARK_COLON, out);
        }
        if (result == QRES_OK) {
            result = qres_json_value(cell, out);
        }
    }
    qres_buffer_free(&buffer);
    return result == QRES_OK ? put_text(rewrite, MARK_CLOSE, out) : result;
}

int qres_json_names(const struct qres_rewrite *rewrite,
                    struct qres_buffer *out) {
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < rewrite->keys; i++) {
        result = i != 0 ? qres_buffer_put(out, "\t", 1) : QRES_OK;
        if (result == QRES_OK) {
            result = put_value(key_of(rewrite, i), out);
        }
    }
    if (result == QRES_OK && rewrite->keys != rewrite->columns) {
        result = qres_buffer_put(out, "\torder", 6);
    }
    return result;
}
