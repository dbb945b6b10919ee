/*
 * layout_format.c: layout cells, and the original text from stored rows.
 *
 * Module: text/codec. Spec: spec/table.md 8.4.
 *
 * Numbers are written as letters, so that no reader mistakes the layout column
 * for values or timestamps, and --max-error leaves it alone.
 */
#include "text_codec_private.h"

#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "qres/bits.h"
#include "table_layout.h"

#define EDITS_MAX 255

/* ---- writing --------------------------------------------------------- */

int qres_layout_put_number(struct qres_buffer *out, uint32_t number) {
    uint8_t letters[8];
    size_t at = sizeof letters;

    letters[--at] = (uint8_t)('A' + number % 16);
    while ((number /= 16) != 0) {
        letters[--at] = (uint8_t)('a' + number % 16);
    }
    return qres_buffer_put(out, letters + at, sizeof letters - at);
}

int qres_layout_put_order(struct qres_buffer *out,
                          const struct u32_array *order) {
    const uint32_t *columns = order->items;
    size_t count = order->count;
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < count;) {
        uint32_t run = 1;

        while (i + run < count && columns[i + run] == columns[i] + run) {
            run++;
        }
        result = qres_layout_put_number(out, columns[i]);
        if (result == QRES_OK) {
            result = qres_layout_put_number(out, run);
        }
        i += run;
    }
    return result;
}

int qres_layout_put_escaped(struct qres_buffer *out, struct qres_cell text,
                            uint8_t separator) {
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < text.size; i++) {
        uint8_t byte = text.text[i];
        uint8_t escape[3] = {'%', (uint8_t)('a' + byte / 16),
                             (uint8_t)('a' + byte % 16)};

        result = byte == separator || byte == '%' || byte == '"' ||
                         byte == '\r' || byte == '\n'
                     ? qres_buffer_put(out, escape, sizeof escape)
                     : qres_buffer_put(out, &byte, 1);
    }
    return result;
}

int qres_layout_record_pack(const struct qres_layout_record *record,
                            struct qres_buffer *out) {
    const uint32_t *edits = record->edits.items;
    size_t count = record->edits.count;

    RETURN_IF_ERROR(qres_buffer_put(out, &record->separator, 1));
    RETURN_IF_ERROR(qres_buffer_varint(out, record->columns));
    RETURN_IF_ERROR(qres_buffer_varint(out, count));
    for (size_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(qres_buffer_varint(out, edits[i]));
    }
    return QRES_OK;
}

/* ---- reading --------------------------------------------------------- */

int qres_layout_record_unpack(struct qres_layout_record *record,
                              struct qres_reader *reader) {
    size_t count;
    int result = QRES_OK;

    record->separator = qres_reader_u8(reader);
    record->columns =
        (uint32_t)qres_reader_size(reader, QRES_TABLE_COLUMNS_MAX - 1);
    count = qres_reader_size(reader, EDITS_MAX);
    for (size_t i = 0; result == QRES_OK && i < count; i++) {
        uint32_t size = (uint32_t)qres_reader_size(reader, QRES_TABLE_TEXT_MAX);

        result = ARRAY_PUSH(&record->edits, size);
    }
    if (result != QRES_OK || reader->error != QRES_OK) {
        return result != QRES_OK ? result : reader->error;
    }
    return record->separator != 0 && record->columns != 0 ? QRES_OK
                                                          : QRES_E_DATA;
}

static bool take_number(struct qres_cell cell, size_t *at, uint32_t *number) {
    *number = 0;
    while (*at < cell.size && *number <= QRES_LAYOUT_CELLS_MAX / 16) {
        uint8_t byte = cell.text[(*at)++];

        if (byte >= 'A' && byte <= 'P') {
            *number = *number * 16 + (uint32_t)(byte - 'A');
            return true;
        }
        if (byte < 'a' || byte > 'p') {
            break;
        }
        *number = *number * 16 + (uint32_t)(byte - 'a');
    }
    return false;
}

int qres_layout_parse(struct qres_row_layout *layout, struct qres_cell cell,
                      uint32_t columns) {
    size_t at = 0;
    int result = take_number(cell, &at, &layout->cells) ? QRES_OK : QRES_E_DATA;

    layout->order.count = 0;
    while (result == QRES_OK && at < cell.size && cell.text[at] != ':') {
        uint32_t column;
        uint32_t run;

        if (!take_number(cell, &at, &column) || !take_number(cell, &at, &run) ||
            column + run > columns || layout->order.count + run > columns) {
            return QRES_E_DATA;
        }
        for (; result == QRES_OK && run != 0; run--, column++) {
            result = ARRAY_PUSH(&layout->order, column);
        }
    }
    at += at < cell.size;
    layout->before = (struct qres_cell){cell.text + at, cell.size - at};
    return result;
}

int qres_layout_put_unescaped(struct qres_buffer *out, struct qres_cell text) {
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < text.size; i++) {
        uint8_t byte = text.text[i];

        if (byte == '%') {
            if (text.size - i < 3 || (uint8_t)(text.text[i + 1] - 'a') > 15 ||
                (uint8_t)(text.text[i + 2] - 'a') > 15) {
                return QRES_E_DATA;
            }
            byte = (uint8_t)((text.text[i + 1] - 'a') * 16 + text.text[i + 2] -
                             'a');
            i += 2;
        }
        result = qres_buffer_put(out, &byte, 1);
    }
    return result;
}

static int restore_cells(struct qres_layout_restorer *restorer,
                         const struct qres_layout_record *record,
                         const uint8_t *text, struct qres_buffer *out) {
    const struct qres_span *spans = restorer->spans.items;
    struct qres_row_layout *layout = &restorer->layout;
    struct qres_cell cell = {text + spans[record->columns].from,
                             spans[record->columns].size};
    int result = qres_layout_parse(layout, cell, record->columns);
    const uint32_t *order = layout->order.items;

    if (result == QRES_OK) {
        result = qres_layout_put_unescaped(out, layout->before);
    }
    for (uint32_t i = 0; result == QRES_OK && i < layout->cells; i++) {
        if (i != 0) {
            result = qres_buffer_put(out, &record->separator, 1);
        }
        if (result == QRES_OK && i < layout->order.count) {
            size_t from = spans[order[i]].from;

            /* Neighbours are copied together with their separators. */
            while (NATIVE_ONLY(i + 1 < layout->cells) &&
                   i + 1 < layout->order.count &&
                   order[i + 1] == order[i] + 1) {
                i++;
            }
            result = qres_buffer_put(out, text + from,
                                     spans[order[i]].from +
                                         spans[order[i]].size - from);
        }
    }
    return result;
}

static int restore_row(struct qres_layout_restorer *restorer,
                       const struct qres_layout_record *record,
                       const uint8_t *text, const struct qres_row *row,
                       struct qres_buffer *out) {
    size_t ending = row->ending; /* the constants are the sizes */
    size_t size = row->size - ending;
    int result = QRES_OK;

    if (row->irregular ||
        (row->cells != 1 && row->cells != record->columns + 1)) {
        return QRES_E_DATA;
    }
    if (row->cells != 1) {
        result = restore_cells(restorer, record, text, out);
    } else if (size != 0) {
        result = qres_layout_put_unescaped(
            out, (struct qres_cell){text + 1, size - 1});
        ending = text[0] == QRES_LAYOUT_PIECE ? 0 : ending;
    }
    return result == QRES_OK ? qres_buffer_put(out, text + size, ending)
                             : result;
}

/* Advances *at over the part of the preamble that is in `stored`. */
static int restore_head(struct qres_layout_restorer *restorer,
                        const struct qres_layout_record *record,
                        const struct qres_buffer *stored, size_t *at,
                        struct qres_buffer *out) {
    const uint32_t *edits = record->edits.items;
    int result = QRES_OK;

    while (result == QRES_OK && *at < stored->size &&
           restorer->edit < record->edits.count) {
        size_t size = edits[restorer->edit] - restorer->done;

        size = size < stored->size - *at ? size : stored->size - *at;
        if (restorer->edit % 2 == 0) {
            result = qres_buffer_put(out, stored->data + *at, size);
        }
        *at += size;
        restorer->done += (uint32_t)size;
        if (restorer->done == edits[restorer->edit]) {
            restorer->done = 0;
            restorer->edit++;
        }
    }
    return result;
}

int qres_layout_restore(struct qres_layout_restorer *restorer,
                        const struct qres_layout_record *record,
                        struct qres_buffer *stored, bool is_end,
                        struct qres_buffer *out) {
    const struct qres_cut cut = {record->separator, false, is_end};
    uint32_t room = record->columns + 1;
    struct qres_row row;
    size_t at = 0;
    int result = restore_head(restorer, record, stored, &at, out);

    if (result == QRES_OK && restorer->spans.count == 0) {
        result = ARRAY_RESIZE(&restorer->spans, room);
    }
    while (result == QRES_OK && at < stored->size &&
           qres_row_cut(&row, &cut, stored->data + at, stored->size - at,
                        restorer->spans.items, room)) {
        result = restore_row(restorer, record, stored->data + at, &row, out);
        at += row.size;
    }
    if (at != 0) {
        memmove(stored->data, stored->data + at, stored->size - at);
        stored->size -= at;
    }
    return result;
}

void qres_layout_restorer_free(struct qres_layout_restorer *restorer) {
    ARRAY_FREE(&restorer->spans);
    ARRAY_FREE(&restorer->layout.order);
}
