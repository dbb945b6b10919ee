/*
 * watch_fill.c: a table whose missing cells are what the neighbours say.
 *
 * Module: analysis/detection. Cells that are there stay as they are spelled.
 */
#include "watch_tables.h"

#include <math.h>
#include <stdio.h>

#include "base_collections.h"
#include "files_rows.h"
#include "open_file.h"

#define ESTIMATE_SIZE 64

struct fill {
    const struct watch_tables *all;
    struct output *out;             /* of .csv */
    struct qres_appender *appender; /* of .qres; or NULL */
    struct qres_buffer text;        /* each cell is followed by a separator */
    uint8_t separator;
    struct qres_error *error;
};

static int put_filled_cell(struct fill *fill, struct qres_cell cell) {
    bool quotes = qres_cell_has(cell, fill->separator) ||
                  qres_cell_has(cell, '"') || qres_cell_has(cell, '\n') ||
                  qres_cell_has(cell, '\r');

    RETURN_IF_ERROR(quotes
                        ? qres_cell_put_quoted(&fill->text, cell)
                        : qres_buffer_put(&fill->text, cell.text, cell.size));
    return qres_buffer_put(&fill->text, &fill->separator, 1);
}

/* A cell of table->fields[index], and its status; none if it has no sensor. */
static int put_watched_cell(struct fill *fill, size_t index, size_t row,
                            struct qres_cell cell, double value) {
    const struct watch_table *table = fill->all->tables;
    const struct watcher *watcher = &fill->all->watcher;
    uint32_t sensor = watch_table_sensor(table, row, index);
    int64_t time_s = table->order.stamps[row].time_s;
    const char *status = "unknown";
    struct watch_estimate expected;
    char text[ESTIMATE_SIZE];

    /* A row of a long table has a sensor only if it has a timestamp. */
    if (sensor == NO_SENSOR ||
        (watch_table_is_long(table) && time_s == NO_TIME)) {
        status = "";
    } else if (isfinite(value) &&
               !absent_is(&fill->all->absents[sensor], value)) {
        status = "exact";
    } else if (time_s != NO_TIME &&
               watcher_expect(watcher, sensor, time_s, &expected)) {
        (void)snprintf(text, sizeof text, "%.*f",
                       (int)watcher->sensors[sensor].decimals, expected.value);
        cell = qres_cell_of(text);
        text[strcspn(text, ".")] =
            files_text_decimal_mark(table->data.file, table->fields[index]);
        status = "estimated";
    }
    RETURN_IF_ERROR(put_filled_cell(fill, cell));
    return put_filled_cell(fill, qres_cell_of(status));
}

static int put_filled_names(struct fill *fill) {
    const struct watch_table *table = fill->all->tables;

    for (size_t i = 0, k = 0; i < table->data.field_count; i++) {
        const char *name = table->data.fields[i].name;
        char status[512];

        RETURN_IF_ERROR(put_filled_cell(fill, qres_cell_of(name)));
        if (k < table->field_count && table->fields[k] == i) {
            (void)snprintf(status, sizeof status, "%.480s.status", name);
            RETURN_IF_ERROR(put_filled_cell(fill, qres_cell_of(status)));
            k++;
        }
    }
    fill->text.size--;
    return qres_buffer_put(&fill->text, "\n", 1);
}

/* From the texts of all columns, and the values of the watched ones. */
static int put_filled_row(struct fill *fill, const struct table_cursor *texts,
                          const struct table_cursor *values, size_t row) {
    const struct watch_table *table = fill->all->tables;

    for (size_t i = 0, k = 0; i < table->data.field_count; i++) {
        struct qres_cell cell = table_cursor_text(texts, i, row);

        if (k < table->field_count && table->fields[k] == i) {
            const double *column = values->cells[k].values;

            RETURN_IF_ERROR(put_watched_cell(fill, k++, texts->first + row,
                                             cell, column[row]));
        } else {
            RETURN_IF_ERROR(put_filled_cell(fill, cell));
        }
    }
    fill->text.size--;
    return qres_buffer_put(&fill->text, "\n", 1);
}

static int flush_filled(struct fill *fill) {
    size_t size = fill->text.size;
    struct fault fault = {0};

    fill->text.size = 0;
    if (fill->appender != NULL) {
        return qres_appender_text(fill->appender, (const char *)fill->text.data,
                                  size, fill->error);
    }
    (void)output_write(fill->out, fill->text.data, size, &fault);
    return files_fail(fill->out->name, &fault, fill->error);
}

static int write_filled(struct fill *fill) {
    const struct watch_table *table = fill->all->tables;
    const struct number_table *data = &table->data;
    struct fault fault = {0};
    struct table_cursor texts =
        table_cursor_open(data, NULL, data->field_count, QRES_AS_TEXT, &fault);
    struct table_cursor values = table_cursor_open(
        data, table->fields, table->field_count, QRES_AS_F64, &fault);
    int written = QRES_OK;
    int result;

    QRES_ASSERT(fill->all->count == 1);
    fill->separator = (uint8_t)files_text_delimiter(data->file);
    result = put_filled_names(fill);
    while (result == QRES_OK && written == QRES_OK &&
           table_cursor_next_both(&texts, &values)) {
        for (size_t i = 0; i < texts.count && result == QRES_OK; i++) {
            result = put_filled_row(fill, &texts, &values, i);
        }
        written = result == QRES_OK ? flush_filled(fill) : QRES_OK;
    }
    qres_buffer_free(&fill->text);
    result = table_cursor_close(&texts, table_cursor_close(&values, result));
    return written != QRES_OK
               ? written
               : watch_table_fail(table, result, &fault, fill->error);
}

int watch_fill_csv(const struct watch_tables *all, struct output *out,
                   struct qres_error *error) {
    const struct input standard = {.fd = PLATFORM_STDIN};
    struct fill fill = {.all = all, .out = out, .error = error};

    output_like(out,
                strcmp(all->tables->path, "-") == 0
                    ? &standard
                    : &all->tables->data.file->in,
                false);
    return write_filled(&fill);
}

int watch_fill_qres(const struct watch_tables *all, const char *path,
                    bool force, struct qres_error *error) {
    struct fill fill = {.all = all, .error = error};
    struct qres_plan plan = {.mode = force ? QRES_REPLACE : QRES_NEW};
    int result;

    RETURN_IF_ERROR(
        qres_appender_open(&fill.appender, path, &plan, NULL, error));
    result = write_filled(&fill);
    if (result == QRES_OK) {
        result = qres_appender_finish(fill.appender, error);
    }
    qres_appender_close(fill.appender);
    return result;
}
