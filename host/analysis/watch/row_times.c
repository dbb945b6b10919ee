/*
 * row_times.c: reads the timestamp of each row of a table.
 *
 * Module: analysis/watch.
 */
#include "row_times.h"

#include <stdio.h>
#include <string.h>

#include "date_order.h"
#include "files_door.h"

#define BILLION    INT64_C(1000000000)
#define BATCH_ROWS 16384
/* Reports write times as nanoseconds, in any zone. */
#define TIME_MAX_S (INT64_MAX / BILLION - 2 * INT64_C(86400))

struct time_key row_times_key(const struct qres_file *file, const char *name) {
    const struct qres_info *info = qres_file_info(file);
    struct time_key key = files_text_times(file);

    for (uint32_t i = 0; i < info->field_count && key.count == 0; i++) {
        const struct qres_field *field = &info->fields[i];
        char number[16];

        (void)snprintf(number, sizeof number, "%u", (unsigned)i);
        if ((field->kind == QRES_TIME || field->kind == QRES_TIME_US) &&
            (name == NULL || strcmp(name, field->name) == 0 ||
             strcmp(name, number) == 0)) {
            key = (struct time_key){{i}, 1, ""};
        }
    }
    return key;
}

/* Joins the cells of a row's timestamp with spaces. */
static struct qres_cell join_cells(const struct time_key *key,
                                   const struct qres_batch *batch, size_t row,
                                   char out[TIME_COLUMNS_MAX * TIME_CELL_MAX]) {
    size_t size = 0;

    for (uint32_t i = 0; i < key->count; i++) {
        const struct qres_cells *cells = &batch->cells[i];
        size_t from = (size_t)cells->offsets[row];
        size_t part = (size_t)cells->offsets[row + 1] - from;

        if (part + 1 > TIME_CELL_MAX) {
            return (struct qres_cell){(const uint8_t *)"", 0};
        }
        if (i != 0) {
            out[size++] = ' ';
        }
        memcpy(out + size, (const char *)cells->values + from, part);
        size += part;
    }
    return (struct qres_cell){(const uint8_t *)out, size};
}

/* A zone such as "+02:00" as seconds east of UTC; other zones count as UTC. */
static int32_t parse_zone_offset(const char *zone) {
    int32_t hours;
    int32_t minutes;

    if (zone == NULL || strlen(zone) != 6 || zone[3] != ':' ||
        (zone[0] != '+' && zone[0] != '-')) {
        return 0;
    }
    hours = 10 * (zone[1] - '0') + zone[2] - '0';
    minutes = 10 * (zone[4] - '0') + zone[5] - '0';
    return (zone[0] == '-' ? -60 : 60) * (60 * hours + minutes);
}

static int64_t read_text_time(const struct time_key *key,
                              const struct qres_batch *batch, size_t row,
                              struct qres_moment *moment) {
    char text[TIME_COLUMNS_MAX * TIME_CELL_MAX];

    return qres_moment_read_cell(key->format, join_cells(key, batch, row, text),
                                 moment) &&
                   moment->clock_ns != QRES_MOMENT_FAR &&
                   moment->clock_ns != -QRES_MOMENT_FAR
               ? qres_moment_utc(moment)
               : ROW_TIME_NONE;
}

static int64_t read_typed_time(const struct qres_field *field,
                               const struct qres_batch *batch, size_t row,
                               struct qres_moment *moment) {
    int64_t time = ((const int64_t *)batch->cells[0].values)[row];
    int64_t unit_ns = field->kind == QRES_TIME ? 1 : 1000;
    int64_t limit = TIME_MAX_S * (BILLION / unit_ns);

    *moment = (struct qres_moment){0, parse_zone_offset(field->zone),
                                   field->zone != NULL};
    return time > -limit && time < limit ? time * unit_ns : ROW_TIME_NONE;
}

static void say_malformed(const struct qres_file *file, uint64_t count) {
    char text[100];

    if (count != 0) {
        (void)snprintf(text, sizeof text,
                       "skipped %llu malformed row%s (not matching the columns "
                       "of the table)",
                       (unsigned long long)count, count == 1 ? "" : "s");
        files_notice(file, text);
    }
}

int row_times_read(const struct qres_file *file, const struct time_key *key,
                   row_time_put *put, void *context, struct qres_error *error) {
    const struct qres_field *fields = qres_file_info(file)->fields;
    const char *names[TIME_COLUMNS_MAX + 1] = {NULL};
    bool is_text = key->format[0] != '\0';
    struct qres_selection selection = {.names = names,
                                       .as =
                                           is_text ? QRES_AS_TEXT : QRES_AS_IS,
                                       .batch_rows = BATCH_ROWS};
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    int result;

    for (uint32_t i = 0; i < key->count; i++) {
        names[i] = fields[key->columns[i]].name;
    }
    result = qres_file_read(file, &selection, &rows, error);
    while (result == QRES_OK) {
        result = qres_rows_next(rows, &batch, error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        for (size_t i = 0; i < batch->row_count && result == QRES_OK; i++) {
            struct qres_moment moment = {0};
            int64_t time_ns = is_text
                                  ? read_text_time(key, batch, i, &moment)
                                  : read_typed_time(&fields[key->columns[0]],
                                                    batch, i, &moment);

            result = put(context, time_ns, &moment);
        }
    }
    if (result == QRES_OK) {
        say_malformed(file, batch->left_out);
    }
    qres_rows_close(rows);
    return result;
}

int row_times_number(const struct qres_file *file, row_time_put *put,
                     void *context, struct qres_error *error) {
    const struct qres_info *info = qres_file_info(file);
    const char *names[] = {info->field_count != 0 ? info->fields[0].name : NULL,
                           NULL};
    const struct qres_selection selection = {.names = names,
                                             .batch_rows = BATCH_ROWS};
    const struct qres_moment moment = {0};
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    int64_t row = 0;
    int result;

    if (info->field_count == 0) {
        return QRES_OK;
    }
    result = qres_file_read(file, &selection, &rows, error);
    while (result == QRES_OK) {
        result = qres_rows_next(rows, &batch, error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        for (size_t i = 0; i < batch->row_count && result == QRES_OK; i++) {
            result = put(context, row++ * BILLION, &moment);
        }
    }
    if (result == QRES_OK) {
        say_malformed(file, batch->left_out);
    }
    qres_rows_close(rows);
    return result;
}
