/*
 * series_hours.c: hourly summaries of series, computed from the stored rows.
 *
 * Module: series/hours.
 */
#include "series_hours.h"

#include <string.h>

#include "series_name.h"

#define HOUR_NS     (HOUR_SECONDS * SERIES_SECOND_NS)
#define FIELD_COUNT 9

struct summariser {
    struct series_index index;    /* of the current day */
    struct qres_buffer summaries; /* struct hour_summary per series */
    struct qres_buffer active;    /* uint32_t: the series of the current hour */
    int64_t hour;
    series_hour_put *put;
    void *context;
};

static int end_hour(struct summariser *own, struct fault *fault) {
    struct hour_summary *summaries = (void *)own->summaries.data;
    const uint32_t *active = (const void *)own->active.data;
    size_t count = own->active.size / sizeof *active;
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct series_hour hour = {.hour = own->hour,
                                   .number = active[i],
                                   .summary = summaries[active[i]]};
        uint32_t key;
        uint32_t field;

        series_index_at(&own->index, hour.number, &key, &field);
        hour.key = name_table_at(&own->index.keys, key);
        hour.field = name_table_at(&own->index.fields, field);
        summaries[hour.number] = (struct hour_summary){0};
        result = own->put(own->context, &hour, fault);
    }
    own->active.size = 0;
    return result;
}

static int add_value(struct summariser *own, uint32_t number, uint32_t second,
                     const struct series_value *value) {
    static const struct hour_summary empty;
    struct hour_summary *summary;
    uint32_t decimals;
    int64_t reading;

    while (own->summaries.size / sizeof empty <= number) {
        if (qres_buffer_put(&own->summaries, &empty, sizeof empty) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    summary = (struct hour_summary *)(void *)own->summaries.data + number;
    decimals = summary->decimals;
    if (!reading_from_value(value, &decimals, &reading)) {
        return QRES_OK;
    }
    if (summary->hour.count == 0 &&
        qres_buffer_put(&own->active, &number, sizeof number) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    hour_summary_add(summary, second, reading, decimals);
    return QRES_OK;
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

int series_hours_summarise(struct series_scan *scan, series_hour_put *put,
                           void *context, struct fault *fault) {
    struct summariser own = {.put = put, .context = context};
    const struct series_row *row;
    int result;

    do {
        result = series_scan_next(scan, &row, fault);
        if (result == QRES_OK) {
            result =
                row == NULL ? end_hour(&own, fault) : add_row(&own, row, fault);
        }
    } while (result == QRES_OK && row != NULL);
    series_index_free(&own.index);
    qres_buffer_free(&own.summaries);
    qres_buffer_free(&own.active);
    return result;
}

/* ---- the rows of STREAM.hours ------------------------------------------- */

struct row_output {
    series_row_put *put;
    void *context;
};

static int put_as_row(void *context, const struct series_hour *hour,
                      struct fault *fault) {
    static const char *const names[FIELD_COUNT] = {
        "column",  "decimals", "readings", "sum",   "last",
        "first_s", "last_s",   "change_s", "same_s"};
    const struct row_output *output = context;
    const struct sensor_hour *own = &hour->summary.hour;
    const int64_t values[FIELD_COUNT] = {
        0,           hour->summary.decimals,
        own->count,  own->sum,
        own->last,   own->first_s,
        own->last_s, own->changes ? (int64_t)own->change_s : -1,
        own->same_s};
    struct series_field fields[FIELD_COUNT];
    const struct series_row row = {.time_ns = hour->hour * HOUR_NS,
                                   .has_own_time = true,
                                   .fields = fields,
                                   .field_count = FIELD_COUNT};
    uint8_t name[SERIES_FULL_NAME_SIZE];

    for (size_t i = 0; i < FIELD_COUNT; i++) {
        fields[i] = (struct series_field){
            {(const uint8_t *)names[i], strlen(names[i])},
            {.type = SERIES_INTEGER, .integer = values[i]}};
    }
    fields[0].value = (struct series_value){
        .type = SERIES_STRING,
        .text = series_name_join(hour->field, hour->key, name)};
    return output->put(output->context, &row, fault);
}

/* The first start of an hour from that time on, or INT64_MAX. */
static int64_t round_up_to_hour(int64_t time_ns) {
    int64_t hour = time_ns / HOUR_NS + (time_ns % HOUR_NS > 0);

    return hour > INT64_MAX / HOUR_NS ? INT64_MAX : hour * HOUR_NS;
}

int series_hours_read(const char *state, const char *stream,
                      const struct series_filter *filter, series_row_put *put,
                      void *context, struct fault *fault) {
    struct series_filter whole_hours = *filter;
    struct row_output output = {put, context};
    struct series_scan *scan;
    int result;

    whole_hours.from_ns = round_up_to_hour(filter->from_ns);
    whole_hours.to_ns = round_up_to_hour(filter->to_ns);
    result = series_scan_open(&scan, state, stream, &whole_hours, fault);
    if (result == QRES_OK) {
        result = series_hours_summarise(scan, put_as_row, &output, fault);
        series_scan_close(scan);
    }
    return result;
}
