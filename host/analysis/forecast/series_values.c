/*
 * series_values.c: the recent numbers of one series of a stream.
 *
 * Module: analysis/forecast.
 */
#include "series_values.h"

#include <string.h>

#include "series_name.h"
#include "series_scan.h"
#include "series_store.h"

static bool count_damage(void *context, const char *reason) {
    struct series_values *values = context;

    (void)reason;
    values->damaged_files++;
    return true;
}

static bool read_number(const struct series_value *value, double *number) {
    if (value->type == SERIES_FLOAT) {
        *number = value->real;
    } else if (value->type == SERIES_INTEGER) {
        *number = (double)value->integer;
    } else if (value->type == SERIES_UNSIGNED) {
        *number = (double)value->natural;
    } else {
        return false;
    }
    return true;
}

static void keep_first(char out[HOURLY_NAME_SIZE], struct qres_cell name) {
    if (out[0] == '\0') {
        memcpy(out, name.text, name.size);
        out[name.size] = '\0';
    }
}

static void add_row(struct series_values *values,
                    const struct series_row *row) {
    for (size_t i = 0; i < row->field_count; i++) {
        uint8_t text[SERIES_FULL_NAME_SIZE];
        struct qres_cell name =
            series_name_join(row->fields[i].name, row->key, text);
        double number;

        if (name.size >= HOURLY_NAME_SIZE ||
            !read_number(&row->fields[i].value, &number)) {
            continue;
        }
        keep_first(values->example, name);
        keep_first(values->name, name);
        if (strlen(values->name) == name.size &&
            memcmp(values->name, name.text, name.size) == 0) {
            values->put(values->context, (double)series_seconds(row->time_ns),
                        number);
        }
    }
}

static int find_start(struct series_values *values, int64_t *from_ns,
                      struct fault *fault) {
    const struct series_filter none = {.on_damage = count_damage,
                                       .context = values};
    struct series_scan *scan = NULL;
    int64_t last_s;
    int result =
        series_scan_open(&scan, values->state, values->stream, &none, fault);

    if (result != QRES_OK) {
        return result;
    }
    last_s = series_seconds(series_scan_schema(scan)->last_ns);
    last_s = last_s < values->end_s ? last_s : values->end_s;
    *from_ns = last_s > values->span_s
                   ? (last_s - values->span_s) * SERIES_SECOND_NS
                   : 0;
    series_scan_close(scan);
    return QRES_OK;
}

int series_values_read(struct series_values *values, struct fault *fault) {
    struct series_filter filter = {
        .to_ns = INT64_MAX, .on_damage = count_damage, .context = values};
    const struct series_row *row = NULL;
    struct series_scan *scan = NULL;
    int result;

    if (!series_store_exists(values->state, values->stream)) {
        return QRES_OK;
    }
    result = find_start(values, &filter.from_ns, fault);
    if (result == QRES_OK) {
        result = series_scan_open(&scan, values->state, values->stream, &filter,
                                  fault);
    }
    while (result == QRES_OK &&
           (result = series_scan_next(scan, &row, fault)) == QRES_OK &&
           row != NULL) {
        add_row(values, row);
    }
    series_scan_close(scan);
    return result;
}
