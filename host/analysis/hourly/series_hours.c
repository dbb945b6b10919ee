/*
 * series_hours.c: hourly summaries of series, computed from the stored rows.
 *
 * Module: analysis/hourly.
 */
#include "analysis_hourly.h"

#include "series_scan.h"
#include "store_row.h"
#include "text_csv.h"

#define FIELD_COUNT (1 + HOUR_NUMBER_COUNT)

struct summariser {
    struct series_index index;            /* of the current day */
    ARRAY(struct hour_summary) summaries; /* by series */
    struct u32_array active;              /* the series of the current hour */
    int64_t hour;
    series_row_put *put;
    void *context;
};

static int put_as_row(const struct summariser *own, uint32_t number,
                      struct fault *fault) {
    struct qres_cell names = qres_cell_of(HOURS_FIELDS);
    int64_t values[FIELD_COUNT] = {0};
    struct series_field fields[FIELD_COUNT];
    const struct series_row row = {.time_ns = own->hour * HOUR_NS,
                                   .has_own_time = true,
                                   .fields = fields,
                                   .field_count = FIELD_COUNT};
    uint8_t name[SERIES_FULL_NAME_SIZE];
    uint32_t key;
    uint32_t field;

    series_index_at(&own->index, number, &key, &field);
    hour_summary_numbers(&own->summaries.items[number], values + 1);
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        (void)qres_row_next_cell(&names, ',', &fields[i].name);
        fields[i].value = value_of_integer(values[i]);
    }
    fields[0].value = (struct series_value){
        .type = SERIES_STRING,
        .text = series_name_join(name_table_at(&own->index.fields, field),
                                 name_table_at(&own->index.keys, key), name)};
    return own->put(own->context, &row, fault);
}

static int end_hour(struct summariser *own, struct fault *fault) {
    for (size_t i = 0; i < own->active.count; i++) {
        RETURN_IF_ERROR(put_as_row(own, own->active.items[i], fault));
        own->summaries.items[own->active.items[i]] = (struct hour_summary){0};
    }
    own->active.count = 0;
    return QRES_OK;
}

static int add_value(struct summariser *own, uint32_t number, uint32_t second,
                     const struct series_value *value) {
    struct hour_summary *summary;
    bool was_empty;

    RETURN_IF_ERROR(ARRAY_PAD(&own->summaries, (size_t)number + 1));
    summary = &own->summaries.items[number];
    was_empty = summary->hour.count == 0;
    return hour_summary_add_value(summary, second, value) && was_empty
               ? ARRAY_PUSH(&own->active, number)
               : QRES_OK;
}

static int64_t day_of_hour(int64_t hour) {
    return hour / 24 - (hour % 24 < 0);
}

static int add_row(struct summariser *own, const struct series_row *row,
                   struct fault *fault) {
    int64_t time_s = series_seconds(row->time_ns);
    int64_t hour = hour_of_second(time_s);
    const uint32_t *numbers = NULL;
    int result = hour != own->hour ? end_hour(own, fault) : QRES_OK;

    if (day_of_hour(hour) != day_of_hour(own->hour)) {
        series_index_free(&own->index); /* keys may keep changing */
    }
    own->hour = hour;
    if (result == QRES_OK) {
        result = series_index_add(&own->index, NULL, row, &numbers, fault);
    }
    for (size_t i = 0; i < row->field_count && result == QRES_OK; i++) {
        result =
            add_value(own, numbers[i], (uint32_t)(time_s - hour * HOUR_SECONDS),
                      &row->fields[i].value);
        (void)fault_code(fault, result);
    }
    return result;
}

/* The first start of an hour from that time on, or INT64_MAX. */
static int64_t round_up_to_hour(int64_t time_ns) {
    int64_t hour = time_ns / HOUR_NS + (time_ns % HOUR_NS > 0);

    return hour > INT64_MAX / HOUR_NS ? INT64_MAX : hour * HOUR_NS;
}

int series_hours_schema(struct segment_summary *schema) {
    struct qres_cell names = qres_cell_of(HOURS_FIELDS);
    struct qres_cell name;

    for (uint32_t i = 0; qres_row_next_cell(&names, ',', &name); i++) {
        if (summary_add_field(schema, name) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        summary_field(schema, i)
            ->counts[i == 0 ? SERIES_STRING : SERIES_INTEGER] = 1;
    }
    return QRES_OK;
}

int series_hours_read(struct series_scan *scan, series_row_put *put,
                      void *context, struct fault *fault) {
    struct summariser own = {.put = put, .context = context};
    const struct series_row *row;
    int result;

    scan->filter.from_ns = round_up_to_hour(scan->filter.from_ns);
    scan->filter.to_ns = round_up_to_hour(scan->filter.to_ns);
    do {
        result = series_scan_next(scan, &row, fault);
        if (result == QRES_OK) {
            result =
                row == NULL ? end_hour(&own, fault) : add_row(&own, row, fault);
        }
    } while (result == QRES_OK && row != NULL);
    series_index_free(&own.index);
    ARRAY_FREE(&own.summaries);
    ARRAY_FREE(&own.active);
    return result;
}
