/*
 * table_hours.c: the rows of a table's STREAM.hours.
 *
 * Module: query/engine. Spec: spec/deletion.md 3.
 */
#include "table_hours.h"

#include <inttypes.h>

#include "day_reader.h"
#include "format_table.h"
#include "state_file.h"
#include "text_csv.h"
#include "wall_clock.h"

/* Error codes are learnt from so many readings, as in the recorder. */
#define CODE_SAMPLE_COUNT 17

struct summarised_column {
    uint32_t heading;
    uint32_t decimals;
    uint64_t reading_count;
    bool is_in_file;
    struct absent absent;
    struct hour_summary summary;
};

/* The name gets only the quotes that it requires. */
static int print_heading(struct qres_buffer *out, struct qres_cell cell) {
    size_t quote = cell.size >= 2 && cell.text[0] == '"' &&
                   cell.text[cell.size - 1] == '"';
    uint8_t *name = malloc(cell.size + 1);
    size_t size = 0;
    int result;

    if (name == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = quote; i < cell.size - quote; i++) {
        name[size] = cell.text[i];
        size += cell.text[i] != '\0' && cell.text[i] != '\n';
        i += quote != 0 && cell.text[i] == '"' && cell.text[i + 1] == '"';
    }
    result = csv_put_string(out, name, size);
    free(name);
    return result;
}

int table_hour_print(struct qres_buffer *out, int64_t time_s,
                     struct qres_cell heading,
                     const struct hour_summary *summary) {
    int64_t n[HOUR_NUMBER_COUNT];
    size_t start = out->size;

    if (time_s < CSV_SECONDS_MIN || time_s >= CSV_SECONDS_END) {
        return QRES_E_LIMIT;
    }
    hour_summary_numbers(summary, n);
    RETURN_IF_ERROR(state_file_print(out, "%s,", UTC_TEXT(time_s, SECOND)));
    RETURN_IF_ERROR(print_heading(out, heading));
    RETURN_IF_ERROR(state_file_print(
        out, ",%d,%" PRId64 ",%" PRId64 ",%" PRId64 ",%d,%d,%d,%d", (int)n[0],
        n[1], n[2], n[3], (int)n[4], (int)n[5], (int)n[6], (int)n[7]));
    if (out->size - start >= QRES_TABLE_LINE_MAX) {
        out->size = start;
        return QRES_E_LIMIT;
    }
    return QRES_OK;
}

/* Columns match by name, and those with the same name in their order. */
static int match_summarised(struct table_hour *hour,
                            const struct day_file *file,
                            struct u32_array *places) {
    for (size_t i = 0; i < hour->columns.count; i++) {
        hour->columns.items[i].is_in_file = false;
    }
    for (size_t i = 1; i < file->columns.count; i++) {
        uint32_t heading =
            name_table_add(&hour->headings, file->columns.items[i].heading);
        uint32_t at = heading;

        if (heading == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        while (at < hour->columns.count &&
               (hour->columns.items[at].heading != heading ||
                hour->columns.items[at].is_in_file)) {
            at++;
        }
        RETURN_IF_ERROR(ARRAY_PAD(&hour->columns, (size_t)at + 1));
        hour->columns.items[at].heading = heading;
        hour->columns.items[at].is_in_file = true;
        RETURN_IF_ERROR(ARRAY_PUSH(places, at));
    }
    return QRES_OK;
}

/* `second` is negative for an earlier hour. */
static void summarise_cell(struct summarised_column *column,
                           struct qres_cell cell, int64_t second) {
    int64_t reading;
    double value;

    if (!reading_from_cell(cell, &column->decimals, &reading)) {
        return;
    }
    value = reading_to_real(reading, column->decimals);
    absent_look(&column->absent, value);
    if (++column->reading_count >= CODE_SAMPLE_COUNT) {
        absent_decide(&column->absent, 1);
    }
    if (second >= 0 && !absent_is(&column->absent, value)) {
        hour_summary_add(&column->summary, (uint32_t)second, reading,
                         column->decimals);
    }
}

void table_hour_add_file(struct table_hour *hour, struct day_file *file) {
    struct u32_array places = {0};
    struct day_reader reader = {0};
    bool is_open =
        day_file_describe(file, false) &&
        fault_code(&file->damage, match_summarised(hour, file, &places)) ==
            QRES_OK &&
        day_reader_open(&reader, file, (struct day_selection){0});

    while (is_open && day_reader_next(&reader)) {
        int64_t second = series_seconds(reader.clock.previous.utc_ns) -
                         series_seconds(hour->times.first);
        struct qres_cell rest = reader.line;
        struct qres_cell cell;

        (void)qres_row_next_cell(&rest, ',', &cell); /* the time */
        for (size_t i = 0; second < HOUR_SECONDS && i < places.count &&
                           qres_row_next_cell(&rest, ',', &cell);
             i++) {
            summarise_cell(&hour->columns.items[places.items[i]], cell, second);
        }
    }
    day_reader_close(&reader);
    ARRAY_FREE(&places);
}

int table_hour_finish(struct table_hour *hour, struct string_array *lines) {
    struct qres_buffer row = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < hour->columns.count && result != QRES_E_MEMORY;
         i++) {
        const struct summarised_column *column = &hour->columns.items[i];

        if (column->summary.hour.count == 0) {
            continue;
        }
        row.size = 0;
        result = table_hour_print(
            &row, series_seconds(hour->times.first),
            name_table_at(&hour->headings, column->heading), &column->summary);
        if (result == QRES_OK) { /* a NUL byte follows printed text */
            result = string_array_add(lines, (const char *)row.data);
        }
    }
    qres_buffer_free(&row);
    name_table_free(&hour->headings);
    ARRAY_FREE(&hour->columns);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}
