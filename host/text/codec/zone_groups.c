/*
 * zone_groups.c: ends a row group where the time zone changes.
 *
 * Module: text/codec. Spec: spec/table.md 3.6.
 */
#include "text_codec_private.h"

#include <string.h>

#include "text_shape.h"

#define STAMP_MIN 14 /* bytes of the shortest timestamp with a zone */
#define STAMP_MAX 48

static bool is_digit_at(struct qres_cell cell, size_t at) {
    return (unsigned)(cell.text[at] - '0') < 10;
}

/*
 * The text after the last time of day, such as `+01:00` or ` CEST"`; empty if
 * the cell has none. The hours and minutes of an offset are not a time of day.
 */
static struct qres_cell zone_of(struct qres_cell cell) {
    const struct qres_cell none = {cell.text, 0};
    const uint8_t *colon = cell.size >= STAMP_MIN && cell.size <= STAMP_MAX
                               ? memchr(cell.text + 1, ':', cell.size - 2)
                               : NULL;
    size_t at = colon != NULL ? (size_t)(colon - cell.text) : 0;

    if (at == 0 || !is_digit_at(cell, at - 1) || !is_digit_at(cell, at + 1)) {
        return none;
    }
    while (at < cell.size && (is_digit_at(cell, at) || cell.text[at] == ':' ||
                              cell.text[at] == '.' || cell.text[at] == ',')) {
        at++;
    }
    at += at + 1 < cell.size && cell.text[at] == ' ';
    if (at + 2 <= cell.size && (cell.text[at + 1] | 0x20) == 'm' &&
        ((cell.text[at] | 0x20) == 'a' || (cell.text[at] | 0x20) == 'p')) {
        at += 2;
    }
    at += at + 1 < cell.size && cell.text[at] == ' ';
    return at < cell.size && (cell.text[at] == '+' || cell.text[at] == '-' ||
                              (unsigned)(cell.text[at] - 'A') < 26)
               ? (struct qres_cell){cell.text + at, cell.size - at}
               : none;
}

/* Empty in a malformed row. */
static struct qres_cell stamp_at(const struct qres_row_reader *reader,
                                 size_t row, uint32_t columns,
                                 uint32_t column) {
    const struct qres_span *span = reader->spans.items + row * columns + column;

    return reader->odd.data[row] != 0
               ? (struct qres_cell){reader->text.data, 0}
               : (struct qres_cell){reader->text.data + span->from, span->size};
}

static bool ends_with_zone(struct qres_cell cell, struct qres_cell zone) {
    size_t same = 0;

    /* Zones are too short for memcmp to pay. */
    while (cell.size >= zone.size && same < zone.size &&
           cell.text[cell.size - zone.size + same] == zone.text[same]) {
        same++;
    }
    return same != 0 && same == zone.size;
}

/*
 * The first row of the second long run of one zone, or 0. Shorter runs cost
 * less as escapes than another SCHEMA and another page per column would.
 */
static uint32_t find_change(const struct qres_row_reader *reader,
                            const struct qres_dialect *dialect, uint32_t column,
                            bool has_more) {
    const size_t run_min =
        32 + 8 * (size_t)dialect->columns + dialect->head.size / 2;
    struct qres_cell first = {NULL, 0}; /* zone of the first long run */
    struct qres_cell zone = {NULL, 0};
    uint32_t start = 0;

    for (uint32_t row = 0; row < reader->rows; row++) {
        struct qres_cell cell = stamp_at(reader, row, dialect->columns, column);
        struct qres_cell other = ends_with_zone(cell, zone)
                                     ? (struct qres_cell){NULL, 0}
                                     : zone_of(cell);

        QRES_PREFETCH(reader->spans.items +
                      (size_t)(row + 24 < reader->rows ? row + 24 : row) *
                          dialect->columns +
                      column);
        QRES_PREFETCH(stamp_at(reader, row + 12 < reader->rows ? row + 12 : row,
                               dialect->columns, column)
                          .text);
        if (other.size != 0) {
            zone = other;
            start = row;
        }
        if (row + 1 - start != run_min &&
            !(has_more && row + 1 == reader->rows && first.size != 0)) {
            continue;
        }
        if (first.size == 0) {
            first = zone;
        } else if (zone.size != first.size || !ends_with_zone(zone, first)) {
            return start;
        }
    }
    return 0;
}

static uint32_t find_break(const struct qres_row_reader *reader,
                           const struct qres_dialect *dialect, bool has_more) {
    for (uint32_t i = 0; i < dialect->columns && reader->rows != 0; i++) {
        for (size_t third = 0; third < 3; third++) {
            size_t row = third * reader->rows / 3;

            if (zone_of(stamp_at(reader, row, dialect->columns, i)).size != 0) {
                return find_change(reader, dialect, i, has_more);
            }
        }
    }
    return 0;
}

/*
 * Rows after a break are split again for the next group. Limiting how far that
 * group looks ahead keeps the work linear when breaks are frequent.
 */
int qres_zone_group_read(struct qres_row_reader *reader,
                         const struct qres_dialect *dialect, uint32_t rows,
                         uint32_t *look_ahead) {
    const struct qres_row_reader before = *reader;
    uint32_t end = 0;

    while (end == 0) {
        uint32_t limit =
            *look_ahead != 0 && *look_ahead < rows ? *look_ahead : rows;
        int result = qres_row_reader_group(reader, dialect, limit);

        if (result != QRES_OK) {
            return result;
        }
        end = find_break(reader, dialect, reader->rows == limit);
        if (end == 0 && (limit == rows || reader->rows < limit)) {
            return QRES_OK;
        }
        *look_ahead = 4 * (end != 0 ? end : limit);
        reader->used = 0;
        reader->lead = before.lead;
        reader->flat = before.flat;
        reader->failures = before.failures;
    }
    return qres_row_reader_group(reader, dialect, end);
}
