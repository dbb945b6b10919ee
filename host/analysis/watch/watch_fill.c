/*
 * watch_fill.c: a table whose missing cells are what the neighbours say.
 *
 * Host room: sensors. Cells that are there stay as they are spelled.
 */
#include "watch_fill.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH 4096

struct fill {
    const struct watch_tables *all;
    const struct watch_table *table;
    struct output *out;             /* of .csv */
    struct qres_appender *appender; /* of .qres; or NULL */
    struct qres_buffer text;        /* on its way there */
    uint32_t *places; /* of each field among table->fields, or NOT_WATCHED */
    char separator;
    struct qres_error *error;
};
#define NOT_WATCHED UINT32_MAX

static int fail(struct fill *fill, int result, const char *path,
                const char *reason) {
    fill->error->code = result;
    (void)snprintf(fill->error->text, sizeof fill->error->text,
                   "%.200s: %.280s", path, reason);
    return result;
}

/* ---- cells -------------------------------------------------------------- */

static int put(struct fill *fill, const void *text, size_t size) {
    return size != 0 ? qres_buffer_put(&fill->text, text, size) : QRES_OK;
}

/* In quotes if it must be, where a quote becomes two. */
static int put_cell(struct fill *fill, const char *text, size_t size) {
    bool quotes = memchr(text, fill->separator, size) != NULL ||
                  memchr(text, '"', size) != NULL ||
                  memchr(text, '\n', size) != NULL ||
                  memchr(text, '\r', size) != NULL;
    int result = quotes ? put(fill, "\"", 1) : put(fill, text, size);

    for (size_t i = 0; quotes && i < size && result == QRES_OK; i++) {
        result = put(fill, text + i, 1);
        if (result == QRES_OK && text[i] == '"') {
            result = put(fill, "\"", 1);
        }
    }
    return result == QRES_OK && quotes ? put(fill, "\"", 1) : result;
}

/* What the neighbours say, with as many decimals as the column has. */
static bool estimate(const struct fill *fill, uint32_t field, size_t row,
                     char out[64]) {
    const struct watch_table *table = fill->table;
    uint32_t index = watch_table_sensor(table, row, fill->places[field]);
    int64_t time_s = table->order.stamps[row].time_s;
    struct watch_estimate expected;
    char *point;

    if (time_s == NO_TIME ||
        !watcher_expect(&fill->all->watcher, index, time_s, &expected)) {
        return false;
    }
    (void)snprintf(out, 64, "%.*f",
                   (int)fill->all->watcher.sensors[index].decimals,
                   expected.value);
    point = strchr(out, '.');
    if (point != NULL) {
        *point = files_text_decimal_mark(table->file, field);
    }
    return true;
}

/* A row of a long table has a sensor only if it has a timestamp. */
static uint32_t find_sensor(const struct fill *fill, uint32_t field,
                            size_t row) {
    const struct watch_table *table = fill->table;

    return row >= table->order.row_count ||
                   (watch_table_is_long(table) &&
                    table->order.stamps[row].time_s == NO_TIME)
               ? NO_SENSOR
               : watch_table_sensor(table, row, fill->places[field]);
}

/* A cell of a watched column, and its status; none if it has no sensor. */
static int put_field(struct fill *fill, uint32_t field, size_t row,
                     const char *text, size_t size, double value) {
    uint32_t sensor = find_sensor(fill, field, row);
    bool is_missing =
        sensor != NO_SENSOR &&
        (!isfinite(value) || absent_is(&fill->all->absents[sensor], value));
    char guess[64];
    bool is_known = is_missing && estimate(fill, field, row, guess);
    const char *status = sensor == NO_SENSOR ? ""
                         : !is_missing       ? "exact"
                         : is_known          ? "estimated"
                                             : "unknown";
    int result = is_known ? put_cell(fill, guess, strlen(guess))
                          : put_cell(fill, text, size);

    if (result == QRES_OK) {
        result = put(fill, &fill->separator, 1);
    }
    return result == QRES_OK ? put(fill, status, strlen(status)) : result;
}

/* ---- rows --------------------------------------------------------------- */

static int flush(struct fill *fill) {
    struct fault fault = {0};
    int result;

    if (fill->appender != NULL) {
        result =
            qres_appender_text(fill->appender, (const char *)fill->text.data,
                               fill->text.size, fill->error);
    } else {
        result =
            output_write(fill->out, fill->text.data, fill->text.size, &fault);
        if (result != QRES_OK) {
            result = fail(fill, result, fill->out->name, fault.reason);
        }
    }
    fill->text.size = 0;
    return result;
}

static int put_names(struct fill *fill) {
    const struct qres_info *info = qres_file_info(fill->table->file);
    int result = QRES_OK;

    for (uint32_t i = 0; i < info->field_count && result == QRES_OK; i++) {
        const char *name = info->fields[i].name;
        char status[512];

        result = i != 0 ? put(fill, &fill->separator, 1) : QRES_OK;
        if (result == QRES_OK) {
            result = put_cell(fill, name, strlen(name));
        }
        if (result == QRES_OK && fill->places[i] != NOT_WATCHED) {
            (void)snprintf(status, sizeof status, "%.480s.status", name);
            result = put(fill, &fill->separator, 1);
            if (result == QRES_OK) {
                result = put_cell(fill, status, strlen(status));
            }
        }
    }
    return result == QRES_OK ? put(fill, "\n", 1) : result;
}

/* Texts of all columns, and values of those that are watched. */
static int put_rows(struct fill *fill, const struct qres_batch *texts,
                    const struct qres_batch *values, size_t first) {
    const struct qres_info *info = qres_file_info(fill->table->file);
    int result = QRES_OK;

    for (size_t row = 0; row < texts->row_count && result == QRES_OK; row++) {
        for (uint32_t i = 0; i < info->field_count && result == QRES_OK; i++) {
            const struct qres_cells *cells = &texts->cells[i];
            const char *text =
                (const char *)cells->values + cells->offsets[row];
            size_t size =
                (size_t)(cells->offsets[row + 1] - cells->offsets[row]);

            result = i != 0 ? put(fill, &fill->separator, 1) : QRES_OK;
            if (result != QRES_OK) {
                break;
            }
            if (fill->places[i] == NOT_WATCHED) {
                result = put_cell(fill, text, size);
            } else {
                const double *column = values->cells[fill->places[i]].values;

                result =
                    put_field(fill, i, first + row, text, size, column[row]);
            }
        }
        result = result == QRES_OK ? put(fill, "\n", 1) : result;
    }
    return result == QRES_OK ? flush(fill)
                             : fail(fill, result, "--fill", "out of memory");
}

/* Both ways to read the table, row beside row. */
static int copy_rows(struct fill *fill, struct qres_rows *texts,
                     struct qres_rows *values) {
    const struct qres_batch *text;
    const struct qres_batch *value;
    size_t first = 0;
    int result;

    do {
        result = qres_rows_next(texts, &text, fill->error);
        if (result == QRES_OK) {
            result = qres_rows_next(values, &value, fill->error);
        }
        if (result == QRES_OK && text->row_count != value->row_count) {
            result = fail(fill, QRES_E_DATA, fill->table->path,
                          "file changed while it was being read; retry when it "
                          "is no longer being written");
        }
        if (result == QRES_OK) {
            result = put_rows(fill, text, value, first);
            first += (size_t)text->row_count;
        }
    } while (result == QRES_OK && text->row_count != 0);
    return result;
}

static int write_table(struct fill *fill) {
    const struct watch_table *table = fill->table;
    const struct qres_info *info = qres_file_info(table->file);
    const char **names = calloc(table->field_count + 1, sizeof *names);
    struct qres_selection as_text = {.as = QRES_AS_TEXT, .batch_rows = BATCH};
    struct qres_selection as_values = {
        .names = names, .as = QRES_AS_F64, .batch_rows = BATCH};
    struct qres_rows *texts = NULL;
    struct qres_rows *values = NULL;
    int result = names != NULL ? put_names(fill) : QRES_E_MEMORY;

    if (result != QRES_OK) {
        result = fail(fill, result, "--fill", "out of memory");
    }
    for (size_t i = 0; i < table->field_count && result == QRES_OK; i++) {
        names[i] = info->fields[table->fields[i]].name;
    }
    if (result == QRES_OK) {
        result = qres_file_read(table->file, &as_text, &texts, fill->error);
    }
    if (result == QRES_OK) {
        result = qres_file_read(table->file, &as_values, &values, fill->error);
    }
    if (result == QRES_OK) {
        result = copy_rows(fill, texts, values);
    }
    qres_rows_close(texts);
    qres_rows_close(values);
    free(names);
    return result;
}

/* ---- the file ----------------------------------------------------------- */

static int begin(struct fill *fill, const char *path) {
    const struct watch_table *table = fill->table;
    const struct qres_info *info = qres_file_info(table->file);

    QRES_ASSERT(fill->all->count == 1);
    fill->separator = files_text_delimiter(table->file);
    fill->places =
        malloc((size_t)(info->field_count + 1) * sizeof *fill->places);
    if (fill->places == NULL) {
        return fail(fill, QRES_E_MEMORY, path, "out of memory");
    }
    for (uint32_t i = 0; i < info->field_count; i++) {
        fill->places[i] = NOT_WATCHED;
    }
    for (uint32_t i = 0; i < table->field_count; i++) {
        fill->places[table->fields[i]] = i;
    }
    return QRES_OK;
}

static void end(struct fill *fill) {
    qres_buffer_free(&fill->text);
    free(fill->places);
}

int watch_fill_csv(const struct watch_tables *all, struct output *out,
                   struct qres_error *error) {
    struct fill fill = {
        .all = all, .table = all->tables, .out = out, .error = error};
    int result = begin(&fill, out->name);

    if (result == QRES_OK) {
        output_like(out, files_text_source(fill.table->file), false);
        result = write_table(&fill);
    }
    end(&fill);
    return result;
}

int watch_fill_qres(const struct watch_tables *all, const char *path,
                    bool force, struct qres_error *error) {
    struct fill fill = {.all = all, .table = all->tables, .error = error};
    struct qres_plan plan = {.mode = force ? QRES_REPLACE : QRES_NEW};
    int result = begin(&fill, path);

    if (result == QRES_OK) {
        result = qres_appender_open(&fill.appender, path, &plan, NULL, error);
    }
    if (result == QRES_OK) {
        result = write_table(&fill);
    }
    if (result == QRES_OK) {
        result = qres_appender_finish(fill.appender, error);
    }
    qres_appender_close(fill.appender);
    end(&fill);
    return result;
}
