/*
 * escapes.c: texts that stand beside the numbers, by row.
 *
 * Module: text/shape. Spec: spec/table.md 4.2.
 *
 *   varint count, per escape: varint row - (row before + 1), text page
 */
#include <stdlib.h>
#include <string.h>

#include "pattern_page.h"
#include "text_shape_private.h"

int qres_escapes_add(struct qres_escapes *escapes, uint32_t row,
                     struct qres_cell cell) {
    int result = ARRAY_PUSH(&escapes->rows, row);

    return result != QRES_OK ? result : ARRAY_PUSH(&escapes->cells, cell);
}

static int pack_distances(const int64_t *distances, size_t count,
                          struct qres_text_forms *forms,
                          struct qres_buffer *out) {
    struct qres_buffer series = {0};
    size_t from = out->size;
    int result = qres_buffer_varint(out, count);

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = qres_buffer_varint(out, (uint64_t)distances[i]);
    }
    if (result != QRES_OK || !forms->allows_series ||
        count < QRES_SERIES_GAIN_MIN) {
        return result;
    }
    result = qres_buffer_varint(&series, QRES_ESCAPES_SERIES + count);
    if (result == QRES_OK) {
        result = qres_text_series_put(distances, count, forms->level, &series);
    }
    if (result == QRES_OK) {
        qres_text_forms_offer(forms, &series, from, out);
    }
    qres_buffer_free(&series);
    return result;
}

/*
 * The context model would take a hundred times as long for the pieces of a row
 * beyond the limit as ordinary rows take, and again for each reader.
 */
static bool stays_raw(const struct cell_array *cells, unsigned level) {
    for (size_t i = 0; level != QRES_LEVEL_BEST && i < cells->count; i++) {
        if (cells->items[i].size >= QRES_TABLE_LINE_MAX) {
            return true;
        }
    }
    return false;
}

int qres_escapes_pack(const struct qres_escapes *escapes,
                      struct qres_text_forms *forms, struct qres_buffer *out) {
    const uint32_t *rows = escapes->rows.items;
    size_t count = escapes->rows.count;
    int64_t *distances;
    int result;

    if (count == 0) {
        return QRES_OK;
    }
    distances = malloc(count * sizeof *distances);
    if (distances == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < count; i++) {
        distances[i] = rows[i] - (i != 0 ? rows[i - 1] + 1 : 0);
    }
    result = pack_distances(distances, count, forms, out);
    free(distances);
    if (result != QRES_OK) {
        return result;
    }
    return stays_raw(&escapes->cells, forms->level)
               ? qres_text_pack_raw(escapes->cells.items, count, out)
               : qres_strings_pack(escapes->cells.items, count, forms, out);
}

int qres_escapes_pack_odd(const struct qres_escapes *lines, bool is_open,
                          struct qres_text_forms *forms,
                          struct qres_buffer *odd) {
    uint8_t flags = is_open;
    int result = QRES_OK;

    odd->size = 0;
    if (is_open || lines->rows.count != 0) {
        result = qres_buffer_put(odd, &flags, 1);
    }
    return result == QRES_OK ? qres_escapes_pack(lines, forms, odd) : result;
}

void qres_escapes_free(struct qres_escapes *escapes) {
    ARRAY_FREE(&escapes->rows);
    ARRAY_FREE(&escapes->cells);
}

static int read_escape_rows(struct qres_roll *roll, struct qres_reader *reader,
                            uint32_t rows) {
    struct u64_array series = {0};
    size_t count = qres_reader_size(reader, QRES_ESCAPES_SERIES + rows);
    uint32_t row = 0;
    int result = QRES_OK;

    if (count % QRES_ESCAPES_SERIES > rows) {
        return QRES_E_LIMIT;
    }
    roll->count = count % QRES_ESCAPES_SERIES;
    if (count >= QRES_ESCAPES_SERIES) {
        result = qres_text_series_get(reader, &series);
        if (result == QRES_OK && series.count != roll->count) {
            result = QRES_E_DATA;
        }
    }
    for (size_t i = 0; i < roll->count && result == QRES_OK; i++, row++) {
        uint64_t distance = series.count != 0 ? series.items[i]
                                              : qres_reader_size(reader, rows);

        result = distance >= rows - row ? QRES_E_DATA : reader->error;
        row += (uint32_t)distance;
        if (result == QRES_OK) {
            result = ARRAY_PUSH(&roll->rows, row);
        }
    }
    ARRAY_FREE(&series);
    return result;
}

int qres_roll_escapes(struct qres_roll *roll, const struct qres_buffer *packed,
                      uint32_t rows, struct qres_buffer *text) {
    struct qres_reader reader;
    uint32_t start = (uint32_t)text->size;
    int result;

    if (packed->size == 0) {
        return QRES_OK;
    }
    qres_reader_init(&reader, packed->data, packed->size);
    result = ARRAY_PUSH(&roll->ends, start);
    if (result == QRES_OK) {
        result = read_escape_rows(roll, &reader, rows);
    }
    if (result != QRES_OK || reader.error != QRES_OK) {
        return result != QRES_OK ? result : reader.error;
    }
    return qres_text_unpack(packed->data + reader.position,
                            packed->size - reader.position, roll->count, text,
                            &roll->ends);
}

struct qres_cell qres_roll_text(const struct qres_roll *roll,
                                const struct qres_buffer *text, size_t index) {
    uint32_t from = roll->ends.items[index];
    struct qres_cell cell;

    cell.size = roll->ends.items[index + 1] - from;
    /* Where all texts are empty there is no memory to point into. */
    cell.text = cell.size != 0 ? text->data + from : (const uint8_t *)"";
    return cell;
}

bool qres_roll_take(struct qres_roll *roll, uint32_t row,
                    const struct qres_buffer *text, struct qres_cell *cell) {
    if (roll->next == roll->count || roll->rows.items[roll->next] != row) {
        return false;
    }
    *cell = qres_roll_text(roll, text, roll->next++);
    return true;
}

void qres_roll_free(struct qres_roll *roll) {
    ARRAY_FREE(&roll->rows);
    ARRAY_FREE(&roll->ends);
    roll->count = 0;
    roll->next = 0;
}
