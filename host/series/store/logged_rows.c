/*
 * logged_rows.c: the series rows in the write-ahead logs that no segment has.
 *
 * Module: series/store. Spec: spec/series.md 2.
 */
#include "logged_rows.h"

#include <stdlib.h>
#include <string.h>

#define DAY_S 86400

struct decoding {
    struct logged_rows *rows;
    const struct segment_list *stored;
    int64_t day_start_s; /* of the last row; the next two belong to it */
    uint32_t month;
    uint64_t stored_end;
};

static int add_fields(struct logged_rows *rows, const struct series_row *row) {
    uint32_t field = NAME_NONE;

    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_value *value = &row->fields[i].value;
        struct qres_cell name = row->fields[i].name;

        field = name_table_guess(&rows->summary.fields, name, field + 1);
        if (field == NAME_NONE) {
            field = summary_add_field(&rows->summary, name);
        }
        if (field == NAME_NONE ||
            (value->type != SERIES_NULL &&
             row_set_add_value(&rows->set, field, value) != QRES_OK)) {
            return QRES_E_MEMORY;
        }
        summary_field(&rows->summary, field)->counts[value->type]++;
    }
    return QRES_OK;
}

static int add_row(void *context, const struct series_row *row,
                   struct fault *fault) {
    struct decoding *decoding = context;
    struct logged_rows *rows = decoding->rows;
    int64_t time_s = series_seconds(row->time_ns);
    uint32_t key_count = rows->set.keys.count;

    if (rows->limit != 0 && row->sequence >= rows->limit) {
        return QRES_OK;
    }
    if (decoding->month == 0 || time_s < decoding->day_start_s ||
        time_s >= decoding->day_start_s + DAY_S) {
        uint32_t day = segment_day(time_s);

        decoding->day_start_s = segment_day_start(day);
        decoding->month = segment_month(day);
        decoding->stored_end =
            segment_list_stored(decoding->stored, decoding->month);
    }
    if (row->sequence >= rows->end_sequence) {
        rows->end_sequence = row->sequence + 1;
    }
    if (row->sequence < decoding->stored_end) {
        return QRES_OK;
    }
    if (row_set_add(&rows->set, row) != QRES_OK ||
        (rows->set.keys.count != key_count &&
         summary_add_tags(&rows->summary, row->key) != QRES_OK)) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    row_set_rows(&rows->set)[row_set_count(&rows->set) - 1].month =
        decoding->month;
    summary_add_time(&rows->summary, row->time_ns);
    return fault_code(fault, add_fields(rows, row));
}

int logged_rows_decode(struct logged_rows *rows, const struct series_log *log,
                       const char *stream, const struct segment_list *stored,
                       struct fault *fault) {
    struct decoding decoding = {.rows = rows, .stored = stored};

    return logged_stream_expand(series_log_find(log, stream), LOGGED_ALL,
                                add_row, &decoding, fault);
}

int logged_rows_read(struct logged_rows *rows, struct segment_list *stored,
                     const char *state, const char *stream,
                     struct fault *fault) {
    struct series_log log;
    int result = series_log_read(&log, state, stream, fault);

    *stored = (struct segment_list){0};
    if (result == QRES_OK) {
        result = segment_list_read(stored, state, stream, fault);
    }
    if (result == QRES_OK) {
        result = logged_rows_decode(rows, &log, stream, stored, fault);
    }
    rows->damage = log.damage;
    series_log_free(&log);
    return result;
}

static int copy_row(const struct row_set *from, const struct set_row *row,
                    const uint32_t *numbers, struct row_set *set) {
    const struct series_row head = row_set_head(from, row);
    int result = row_set_add(set, &head);

    for (uint32_t i = 0; i < row->value_count && result == QRES_OK; i++) {
        const struct set_value *stored =
            &row_set_values(from)[row->first_value + i];
        const struct series_value value = row_set_value(from, stored);

        if (numbers[stored->field] != NAME_NONE) {
            result = row_set_add_value(set, numbers[stored->field], &value);
        }
    }
    return result;
}

int logged_rows_copy(const struct logged_rows *rows,
                     const struct segment_selection *selection,
                     struct row_set *set) {
    const struct name_table *fields = &rows->summary.fields;
    uint32_t *numbers = calloc((size_t)fields->count + 1, sizeof *numbers);
    int result = numbers == NULL ? QRES_E_MEMORY : QRES_OK;

    for (uint32_t i = 0; i < fields->count && result == QRES_OK; i++) {
        numbers[i] =
            segment_selection_field(selection, name_table_at(fields, i));
    }
    for (size_t i = 0; i < row_set_count(&rows->set) && result == QRES_OK;
         i++) {
        const struct set_row *row = &row_set_rows(&rows->set)[i];
        const struct series_row head = row_set_head(&rows->set, row);

        if (selection->keeps(selection->context, &head) &&
            series_key_matches(head.key, selection->tags,
                               selection->tag_count)) {
            result = copy_row(&rows->set, row, numbers, set);
        }
    }
    free(numbers);
    return result;
}

void logged_rows_free(struct logged_rows *rows) {
    row_set_free(&rows->set);
    summary_free(&rows->summary);
    rows->end_sequence = 0;
}
