/*
 * decoder_kinds.c: which columns of a table the decoder reads.
 *
 * Bindings: wasm, decoder. What a column means is decided as everywhere, by
 * meanings.c. What it takes more to read, as days in other orders do, is
 * KIND_OTHER: the whole module reads it.
 */
#include "decoder_kinds.h"

#include <stdlib.h>
#include <string.h>

#include "column_role.h"
#include "decoder_zone.h"
#include "fields_note.h"
#include "number_format.h"

#define DAY_NS     INT64_C(86400000000000)
#define FIELDS_TAG "fields\n"
#define TIMES_TAG  "qres\n"

/* What the groups of a column are, a bit each, until it is decided. */
#define SEEN_NUMBERS 1
#define SEEN_TIMES   2
#define SEEN_OTHERS  4
#define SEEN_TEXTS   64 /* "0.000 kW", or numbers that no shape holds */
/* 3/4/2026: the whole module looks at all rows to tell the day. */
#define SEEN_DAY_FIRST   8
#define SEEN_MONTH_FIRST 16
#define SEEN_DAY         32 /* one above 12, which tells it */

/* How times say their day. */
static uint8_t look_at_order(const struct qres_shape *shape) {
    bool has_names = strchr(shape->written, 'b') != NULL;

    return shape->layout.order == QRES_ORDER_YMD || has_names ? SEEN_TIMES
           : shape->layout.order == QRES_ORDER_NONE || shape->written[0] != '\0'
               ? SEEN_OTHERS
           : shape->layout.order == QRES_ORDER_DMY
               ? SEEN_TIMES | SEEN_DAY_FIRST
               : SEEN_TIMES | SEEN_MONTH_FIRST;
}

static uint8_t look_at_shape(const struct qres_shape *shape) {
    const struct qres_affix *prefix = &shape->prefix;
    int64_t offset_s;

    if (shape->kind < QRES_SHAPE_TIME) {
        return SEEN_NUMBERS;
    }
    if (shape->kind >= QRES_SHAPE_WORDS) {
        return SEEN_TEXTS;
    }
    if (shape->kind == QRES_SHAPE_EPOCH && prefix->size == 0 &&
        shape->suffix.size == 0 && !shape->comma) {
        return SEEN_TIMES;
    }
    return shape->kind == QRES_SHAPE_TIME &&
                   (prefix->size == 0 ||
                    (prefix->size == 1 && prefix->text[0] == '"')) &&
                   decoder_zone_read(&shape->suffix, &offset_s)
               ? look_at_order(shape)
               : SEEN_OTHERS;
}

static int take_schema(struct decoder_kinds *kinds, struct fault *fault) {
    const struct qres_table_group *group = &kinds->meanings.table.group;

    if (kinds->of == NULL) {
        kinds->count = kinds->meanings.count;
        kinds->of = calloc(kinds->count + 1, 1);
        kinds->letters = calloc(kinds->count + 1, 1);
    }
    if (kinds->of == NULL || kinds->letters == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (uint32_t i = 0; i < kinds->count; i++) {
        kinds->of[i] |= look_at_shape(&group->column[i].shape);
    }
    return QRES_OK;
}

/* 20260105 and 202601051330 are times to the whole module. */
static bool is_day(int64_t value) {
    while (value > 99999999) {
        value /= 100;
    }
    return value / 1000000 >= 19 && value / 1000000 <= 20 &&
           value / 100 % 100 - 1 < 12 && value % 100 - 1 < 31;
}

static bool is_late_day(const struct qres_shape *shape, int64_t cell) {
    int64_t time;
    int date[3];

    return qres_shape_time(shape, (uint64_t)cell, &time) && time >= 0 &&
           qres_timestamp_date(time / DAY_NS, date) && date[2] > 12;
}

static uint8_t look_at_cells(const struct qres_table_column *column,
                             uint32_t rows) {
    uint32_t days = 0;

    if (column->shape.kind == QRES_SHAPE_TIME) {
        for (uint32_t row = 0; row < rows; row++) {
            if (is_late_day(&column->shape, column->cells[row])) {
                return SEEN_DAY;
            }
        }
        return 0;
    }
    for (uint32_t row = 0; row < rows; row++) {
        days += is_day(column->cells[row]);
    }
    return days > rows / 4 ? SEEN_OTHERS : 0;
}

/* Of the first group; that of others is no matter. */
static int find_days(struct decoder_kinds *kinds, struct file_reader *reader,
                     const struct file_chunk *chunk, struct fault *fault) {
    struct table_restorer *table = &kinds->meanings.table;
    bool *wanted = kinds->meanings.known.wanted;
    int result;

    for (uint32_t i = 0; i < kinds->count; i++) {
        const struct qres_shape *shape = &table->group.column[i].shape;

        wanted[i] = (shape->kind == QRES_SHAPE_DECIMAL && shape->scale == 0) ||
                    (kinds->of[i] & (SEEN_DAY_FIRST | SEEN_MONTH_FIRST)) != 0;
    }
    result = table_restorer_group(table, reader, chunk, wanted, fault);
    for (uint32_t i = 0; i < kinds->count && result == QRES_OK; i++) {
        kinds->of[i] |= wanted[i] ? look_at_cells(&table->group.column[i],
                                                  table->group.rows)
                                  : 0;
    }
    return result;
}

/* Writers put the columns first, and the mark of inferred ones last. */
static void take_time_note(struct decoder_kinds *kinds,
                           const struct qres_chunk_view *view) {
    static const char start[] = TIMES_TAG "time=";
    static const char mark[] = "time-inferred=1\n";
    const uint8_t *text = view->payload;
    size_t size = view->payload_size;
    size_t at = strlen(start);
    int column = 0;

    if (size < strlen(TIMES_TAG) ||
        memcmp(text, TIMES_TAG, strlen(TIMES_TAG)) != 0) {
        return;
    }
    kinds->are_times_given =
        size < strlen(mark) ||
        memcmp(text + size - strlen(mark), mark, strlen(mark)) != 0;
    kinds->time_column = 0;
    if (size > at && memcmp(text, start, at) == 0) {
        while (at + 1 < size && text[at] >= '0' && column < QRES_COLUMNS_MAX) {
            column = column * 10 + text[at++] - '0';
        }
        kinds->time_column = text[at] == '\n' ? column + 1 : -1;
    }
}

/* The last note of each sort counts; rows that came later may have brought
 * columns. */
static void take_note(struct decoder_kinds *kinds,
                      const struct qres_chunk_view *view) {
    const uint8_t *letters = view->payload + strlen(FIELDS_TAG);
    size_t size = strlen(FIELDS_TAG) + kinds->count;

    if (view->payload_size > size &&
        memcmp(view->payload, FIELDS_TAG, strlen(FIELDS_TAG)) == 0) {
        memset(kinds->letters, 0, kinds->count);
        if (memchr(letters, '\n', kinds->count + 1) == letters + kinds->count) {
            memcpy(kinds->letters, letters, kinds->count);
        }
    }
}

int decoder_kinds_take(struct decoder_kinds *kinds, struct file_reader *reader,
                       const struct file_chunk *chunk, struct fault *fault) {
    bool is_first = !kinds->has_group;
    int result = file_meanings_take(&kinds->meanings, reader, chunk, fault);

    if (chunk->view.type == QRES_CHUNK_META) {
        take_time_note(kinds, &chunk->view);
    }
    if (result != QRES_OK || kinds->meanings.count == 0) {
        return result;
    }
    if (chunk->view.type == QRES_CHUNK_SCHEMA) {
        return take_schema(kinds, fault);
    }
    if (chunk->view.type == QRES_CHUNK_META) {
        take_note(kinds, &chunk->view);
    }
    if (chunk->view.type == QRES_CHUNK_GROUP && is_first) {
        kinds->has_group = true;
        return find_days(kinds, reader, chunk, fault);
    }
    return QRES_OK;
}

/* Without the name of a time, the whole module has to look at the values. */
static bool may_be_counter(const struct decoder_kinds *kinds, uint32_t column) {
    const struct qres_meanings *known = &kinds->meanings.known;
    bool is_only_time = column == 0;

    for (uint32_t i = 1; i < kinds->count; i++) {
        is_only_time = is_only_time && known->of[i].kind != QRES_MEANING_TIME;
    }
    return known->of[column].epoch && !is_only_time &&
           qres_column_role_in(known->dialect, column, false) != QRES_ROLE_TIME;
}

static enum decoder_kind decide(const struct decoder_kinds *kinds,
                                uint32_t column) {
    const struct qres_meaning *meaning =
        file_meanings_of(&kinds->meanings, column);
    char letter = kinds->letters[column];
    uint8_t seen = kinds->of[column];

    if (seen == (SEEN_TIMES | SEEN_DAY_FIRST | SEEN_DAY) ||
        seen == (SEEN_TIMES | SEEN_MONTH_FIRST | SEEN_DAY)) {
        seen = SEEN_TIMES;
    }
    if (kinds->are_times_given || may_be_counter(kinds, column)) {
        return KIND_OTHER;
    }
    if (meaning->kind == QRES_MEANING_TIME) {
        return seen == SEEN_TIMES && (letter == 0 || letter == FIELDS_NOTE_TIME)
                   ? KIND_TIME
                   : KIND_OTHER;
    }
    if (meaning->kind == QRES_MEANING_REAL) {
        seen &= (uint8_t)~SEEN_TEXTS;
        seen |= seen == 0 ? SEEN_NUMBERS : 0;
    }
    return seen == SEEN_NUMBERS && meaning->kind != QRES_MEANING_TEXT &&
                   letter != FIELDS_NOTE_TEXT &&
                   (letter != FIELDS_NOTE_INTEGER ||
                    meaning->kind != QRES_MEANING_REAL)
               ? KIND_NUMBER
               : KIND_OTHER;
}

void decoder_kinds_decide(struct decoder_kinds *kinds) {
    file_meanings_decide(&kinds->meanings);
    for (uint32_t i = 0; i < kinds->count; i++) {
        kinds->of[i] = (uint8_t)decide(kinds, i);
    }
}

void decoder_kinds_close(struct decoder_kinds *kinds) {
    file_meanings_close(&kinds->meanings);
    free(kinds->of);
    free(kinds->letters);
}
