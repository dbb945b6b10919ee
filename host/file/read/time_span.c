/*
 * time_span.c: from when to when the rows of a group and of a table are.
 *
 * Module: file/read. Spec: spec/table.md 7.
 */
#include "fault.h"
#include "file_read_private.h"
#include "time_columns.h"

#include <stdlib.h>
#include <string.h>

bool time_span_is_ordered(const struct qres_shape *shape, const char *format) {
    char first = shape->layout.order == QRES_ORDER_YMD   ? 'Y'
                 : shape->layout.order == QRES_ORDER_DMY ? 'd'
                                                         : 'm';
    const char *day = strstr(format, "%d");
    bool is_swapped = first == 'Y' && day != NULL && strstr(day, "%m") != NULL;

    /* 12:30 AM comes before 1:30 AM, and AM is no part of the number. */
    return (shape->kind == QRES_SHAPE_EPOCH && !shape->nudged) ||
           (shape->kind == QRES_SHAPE_TIME &&
            qres_moment_find(format, "pPCL") == NULL &&
            (shape->layout.order == QRES_ORDER_NONE ||
             (format[1] == first && !is_swapped)));
}

static bool read_number(const struct qres_shape *shape, int64_t number,
                        const char *format, struct qres_moment *moment) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell = {text, 0};

    cell.size = qres_shape_write(shape, (uint64_t)number, 0, text);
    return cell.size != 0 && qres_moment_read(format, cell, moment);
}

bool time_span_place(struct time_span *span, const struct time_key *key,
                     const struct qres_shape *shape,
                     const struct group_place *place) {
    QRES_ASSERT(key->count != 0);
    span->known = 1;
    /* Stored two-digit years run from 69 to 68, unlike their times. */
    return place->has_range && place->missing == 0 &&
           time_span_is_ordered(shape, key->format) &&
           read_number(shape, place->low, key->format, &span->first) &&
           read_number(shape, place->high, key->format, &span->last) &&
           span->first.clock_ns <= span->last.clock_ns;
}

static void widen(struct time_span *span, const struct qres_moment *first,
                  const struct qres_moment *last) {
    if (span->known != 0 && first->offset_s != span->first.offset_s) {
        span->has_mixed_offsets = true;
    }
    if (span->known == 0 ||
        qres_moment_utc(first) < qres_moment_utc(&span->first)) {
        span->first = *first;
    }
    if (span->known == 0 ||
        qres_moment_utc(last) > qres_moment_utc(&span->last)) {
        span->last = *last;
    }
    span->known++;
}

void time_span_include(struct time_span *span,
                       const struct qres_moment *moment) {
    if (qres_moment_is_far(moment)) {
        span->far++;
    } else {
        widen(span, moment, moment);
    }
}

void time_span_unite(struct time_span *span, const struct time_span *other) {
    if (other->known != 0) {
        widen(span, &other->first, &other->last);
        span->known += other->known - 1;
    }
    span->far += other->far;
    span->invalid += other->invalid;
    span->has_mixed_offsets |= other->has_mixed_offsets;
}

/* By the index record; false if that does not suffice. */
static bool add_place(struct time_span *span, const struct time_key *key,
                      const struct qres_shape *shape,
                      const struct group_place *place) {
    struct time_span own;

    if (key->count != 1 || !time_span_place(&own, key, shape, place) ||
        qres_moment_is_far(&own.first) || qres_moment_is_far(&own.last)) {
        return false;
    }
    widen(span, &own.first, &own.last);
    return true;
}

/* By the cells themselves. */
static int add_rows(struct time_span *span, struct time_rows *rows,
                    const struct qres_table_group *group) {
    int result;

    rows->extrapolates = true;
    result = time_rows_read(rows, group);
    for (uint32_t i = 0; result == QRES_OK && i < group->rows; i++) {
        span->invalid += rows->states[i] == TIME_OTHER;
        if (rows->states[i] == TIME_KNOWN) {
            time_span_include(span, &rows->moments[i]);
        }
    }
    return result;
}

static int look_at_rows(struct time_span *span, const struct time_rows *rows,
                        struct table_groups *groups, size_t index) {
    struct fault ignored = {0};
    int result = table_groups_read(groups, index, rows->wanted, &ignored);

    if (result == QRES_OK) {
        result = time_span_add(span, &rows->key, &groups->table.dialect,
                               &groups->table.group);
    }
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

int time_span_find(struct time_span *span, const struct time_key *key,
                   struct table_groups *groups, struct fault *fault) {
    struct time_rows rows;
    int result = time_rows_open(&rows, &groups->table.dialect, key);

    QRES_ASSERT(key->count != 0);
    memset(span, 0, sizeof *span);
    group_index_free(&groups->index);
    if (result == QRES_OK) {
        result = group_index_read(&groups->index, &groups->in, key->columns[0],
                                  fault);
    }
    for (size_t i = 0; i < groups->index.places.count && result == QRES_OK;
         i++) {
        const struct qres_table_column *column =
            &groups->table.group.column[key->columns[0]];
        struct fault ignored = {0};

        if (table_groups_schema(groups, i, &ignored) != QRES_OK ||
            !add_place(span, key, &column->shape,
                       &groups->index.places.items[i])) {
            result = look_at_rows(span, &rows, groups, i);
        }
    }
    time_rows_close(&rows);
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot read timestamps: %s",
                           qres_result_text(result));
}

int time_span_add(struct time_span *span, const struct time_key *key,
                  const struct qres_dialect *dialect,
                  const struct qres_table_group *group) {
    const struct qres_table_column *column = &group->column[key->columns[0]];
    struct group_place place = {.low = INT64_MAX, .high = INT64_MIN};
    struct time_rows rows;
    int result;

    /* What the INDEX will contain. */
    place.has_range = column->shape.type == QRES_TYPE_I64;
    for (uint32_t i = 0; place.has_range && i < group->rows; i++) {
        int64_t cell = column->cells[i];

        place.low = cell < place.low ? cell : place.low;
        place.high = cell > place.high ? cell : place.high;
    }
    place.missing = place.low == qres_type_missing(QRES_TYPE_I64);
    if (add_place(span, key, &column->shape, &place)) {
        return QRES_OK;
    }
    result = time_rows_open(&rows, dialect, key);
    if (result == QRES_OK) {
        result = add_rows(span, &rows, group);
    }
    time_rows_close(&rows);
    return result;
}

int32_t time_span_zone(const struct time_span *span) {
    if (span->known == 0 || !span->first.has_zone) {
        return TIME_SPAN_NO_ZONE;
    }
    return span->last.offset_s == span->first.offset_s
               ? span->first.offset_s / 60
               : 0;
}
