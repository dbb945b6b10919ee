/*
 * logged_rows.c: the series rows in the write-ahead logs that no segment has.
 *
 * Module: series/store. Spec: spec/series.md 2.
 */
#include "logged_rows.h"

#include <stdlib.h>
#include <string.h>

#include "series_record.h"
#include "shared_log.h"

#define DAY_S 86400

/* Precedes each payload in a list. */
struct record_head {
    uint64_t first_sequence;
    size_t size;
};

static struct qres_buffer *list_of(const struct logged_records *records,
                                   uint32_t stream) {
    return (struct qres_buffer *)(void *)records->lists.data + stream;
}

static int copy_record(void *context, const struct shared_log_record *record,
                       struct fault *fault) {
    static const struct qres_buffer empty;
    const struct record_head head = {record->position, record->payload.size};
    struct logged_records *records = context;
    uint32_t stream;

    stream = name_table_add(&records->streams, qres_cell_of(record->name));
    if (stream == NAME_NONE ||
        (stream == records->lists.size / sizeof empty &&
         qres_buffer_put(&records->lists, &empty, sizeof empty) != QRES_OK) ||
        qres_buffer_put(list_of(records, stream), &head, sizeof head) !=
            QRES_OK ||
        qres_buffer_put(list_of(records, stream), record->payload.text,
                        head.size) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    return QRES_OK;
}

int logged_records_read(struct logged_records *records, const char *state,
                        struct fault *fault) {
    struct shared_log_selection selection = {.kind = SHARED_LOG_SERIES,
                                             .name = records->only};
    int result =
        shared_log_select(state, &selection, copy_record, records, fault);

    records->damage = selection.damage;
    return result;
}

void logged_records_free(struct logged_records *records) {
    for (uint32_t i = 0; i < records->lists.size / sizeof records->lists; i++) {
        qres_buffer_free(list_of(records, i));
    }
    qres_buffer_free(&records->lists);
    name_table_free(&records->streams);
}

/* ---- decoding ----------------------------------------------------------- */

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

int logged_rows_decode(struct logged_rows *rows,
                       const struct logged_records *records, const char *stream,
                       const struct segment_list *stored, struct fault *fault) {
    uint32_t number = name_table_find(&records->streams, qres_cell_of(stream));
    struct decoding decoding = {.rows = rows, .stored = stored};
    const struct qres_buffer *list;
    int result = QRES_OK;

    if (number == NAME_NONE) {
        return QRES_OK;
    }
    list = list_of(records, number);
    for (size_t at = 0; at < list->size && result == QRES_OK;) {
        struct record_head head;

        memcpy(&head, list->data + at, sizeof head);
        at += sizeof head;
        result =
            series_record_read((struct qres_cell){list->data + at, head.size},
                               head.first_sequence, add_row, &decoding, fault);
        at += head.size;
    }
    return result;
}

int logged_rows_read(struct logged_rows *rows, struct segment_list *stored,
                     const char *state, const char *stream,
                     struct fault *fault) {
    struct logged_records records = {.only = stream};
    int result = logged_records_read(&records, state, fault);

    *stored = (struct segment_list){0};
    if (result == QRES_OK) {
        result = segment_list_read(stored, state, stream, fault);
    }
    if (result == QRES_OK) {
        result = logged_rows_decode(rows, &records, stream, stored, fault);
    }
    rows->damage = records.damage;
    logged_records_free(&records);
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
