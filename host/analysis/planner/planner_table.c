/*
 * planner_table.c: the numeric columns of a file, as a sensor would sample
 * them.
 *
 * Module: analysis/planner.
 */
#include "planner_table.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "files_dates.h"
#include "files_types.h"
#include "planner_schema.h"

#define INTERVAL_COUNT 1001 /* that are sampled for their median */

struct table_reader {
    struct planner_table *table;
    struct qres_file *file;
    struct time_key key;
    const char **titles; /* [field_count + 1] of the columns to read */
    struct fault *fault;
};

static void on_table_failure(void *context, const struct qres_failure *what) {
    if (what->offset != UINT64_MAX) {
        (void)fault_at(context, what->code, what->offset, "%s", what->reason);
    } else {
        (void)fault_set(context, what->code, "%s", what->reason);
    }
}

static bool is_word(const char *text, const char *word, size_t size) {
    return strlen(text) == size && memcmp(text, word, size) == 0;
}

bool planner_column_is(const struct planner_column *column, const char *word,
                       size_t size) {
    return is_word(column->title, word, size) ||
           is_word(column->name, word, size);
}

/* ---- columns ------------------------------------------------------------ */

/* Returns the number of fields if none has this title, name or index. */
static size_t find_field(const struct qres_info *info, const char *word,
                         size_t size) {
    for (unsigned form = 0; form < 3; form++) {
        for (size_t i = 0; i < info->field_count; i++) {
            char name[UPLINK_NAME_MAX + 1];
            char index[24];
            const char *forms[] = {info->fields[i].name, name, index};

            planner_schema_name(info->fields[i].name, name);
            (void)snprintf(index, sizeof index, "%zu", i);
            if (is_word(forms[form], word, size)) {
                return i;
            }
        }
    }
    return (size_t)info->field_count;
}

static bool is_time(const struct table_reader *reader, size_t field) {
    for (uint32_t i = 0; i < reader->key.count; i++) {
        if (reader->key.columns[i] == field) {
            return true;
        }
    }
    return false;
}

static void select_field(struct table_reader *reader, size_t field) {
    const char *title = qres_file_info(reader->file)->fields[field].name;
    size_t count = 0;

    while (reader->titles[count] != NULL && reader->titles[count] != title) {
        count++;
    }
    if (!is_time(reader, field)) {
        reader->titles[count] = title;
    }
}

static int select_fields(struct table_reader *reader, const char *list) {
    const struct qres_info *info = qres_file_info(reader->file);

    for (size_t i = 0; list == NULL && i < info->field_count; i++) {
        select_field(reader, i);
    }
    while (list != NULL) {
        size_t size = strcspn(list, ",");
        size_t field = find_field(info, list, size);

        if (field == info->field_count) {
            return fault_set(reader->fault, QRES_E_ARG,
                             "--columns: no column '%.*s'; use a title from "
                             "the header row or an index from 0 to %zu",
                             (int)(size < 60 ? size : 60), list, field - 1);
        }
        select_field(reader, field);
        list = list[size] == ',' ? list + size + 1 : NULL;
    }
    return QRES_OK;
}

static bool is_name_taken(const struct planner_table *table, const char *name) {
    for (size_t i = 0; i < table->column_count; i++) {
        if (strcmp(table->columns[i].name, name) == 0) {
            return true;
        }
    }
    return strcmp(name, "time") == 0 || strcmp(name, "device") == 0;
}

static bool has_number(const double *values, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (isfinite(values[i])) {
            return true;
        }
    }
    return false;
}

static int note_skipped(struct qres_buffer *list, const char *title) {
    int result = list->size != 0 ? qres_buffer_put(list, ", ", 2) : QRES_OK;

    return result == QRES_OK ? qres_buffer_put(list, title, strlen(title))
                             : result;
}

static int add_column(struct planner_table *table, const char *title,
                      const double *values) {
    struct planner_column *column = &table->columns[table->column_count];
    char name[UPLINK_NAME_MAX + 1];

    if (!has_number(values, table->row_count)) {
        return note_skipped(&table->skipped, title);
    }
    column->values = calloc(table->row_count, sizeof *values);
    if (column->values == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < table->row_count; i++) {
        column->values[i] = isfinite(values[i]) ? values[i] : (double)NAN;
    }
    (void)snprintf(column->title, sizeof column->title, "%s", title);
    planner_schema_name(title, name);
    memcpy(column->name, name, sizeof name);
    for (unsigned i = 2; is_name_taken(table, column->name); i++) {
        (void)snprintf(column->name, sizeof column->name, "%.52s_%u", name, i);
    }
    table->column_count++;
    return QRES_OK;
}

static int read_columns(struct table_reader *reader) {
    const struct qres_selection selection = {
        .names = reader->titles, .as = QRES_AS_F64, .batch_rows = UINT64_MAX};
    struct planner_table *table = reader->table;
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    int result = qres_file_read(reader->file, &selection, &rows, NULL);

    if (result == QRES_OK) {
        result = qres_rows_next(rows, &batch, NULL);
    }
    if (result == QRES_OK) {
        table->row_count = (size_t)batch->row_count;
        table->malformed_rows = batch->left_out;
    }
    for (size_t i = 0; result == QRES_OK && table->row_count != 0 &&
                       reader->titles[i] != NULL;
         i++) {
        result = add_column(table, reader->titles[i], batch->cells[i].values);
    }
    qres_rows_close(rows);
    return result;
}

/* ---- times -------------------------------------------------------------- */

static int put_time(void *context, int64_t time_ns,
                    const struct qres_moment *moment) {
    (void)moment;
    return qres_buffer_put(context, &time_ns, sizeof time_ns);
}

/* The time since the previous row. */
static double interval_ns(const struct planner_table *table, size_t row) {
    int64_t from = table->times_ns[row - 1];
    int64_t to = table->times_ns[row];

    return to >= from ? (double)((uint64_t)to - (uint64_t)from)
                      : -(double)((uint64_t)from - (uint64_t)to);
}

/* The median interval, unless jitter or coarse timestamps have biased it. */
static void find_period(struct planner_table *table) {
    double intervals[INTERVAL_COUNT];
    size_t stride = table->row_count / INTERVAL_COUNT + 1;
    size_t count = 0;
    size_t equal_count = 0;
    double period;
    double sum = 0;

    for (size_t row = 1; row < table->row_count; row += stride) {
        intervals[count] = interval_ns(table, row);
        count += intervals[count] > 0;
    }
    if (count == 0) {
        return;
    }
    qsort(intervals, count, sizeof *intervals, compare_doubles);
    period = intervals[(count - 1) / 2];
    count = 0;
    for (size_t row = 1; row < table->row_count; row++) {
        double interval = interval_ns(table, row);

        if (fabs(interval - period) < period / 2) {
            sum += interval;
            equal_count += interval == period;
            count++;
        } else {
            table->irregular_count++;
        }
    }
    sum /= (double)count;
    if (2 * equal_count < count || fabs(sum - period) > period / 200) {
        double unit = pow(10, floor(log10(sum)) - 2);

        period = round(sum / unit) * unit;
    }
    table->period_ns = llround(fmin(period, 1e18));
}

/* Such rows are usually totals, units or separators. */
static void drop_timeless_rows(struct planner_table *table) {
    size_t kept = 0;

    for (size_t row = 0; row < table->row_count; row++) {
        table->times_ns[kept] = table->times_ns[row];
        for (size_t i = 0; i < table->column_count; i++) {
            table->columns[i].values[kept] = table->columns[i].values[row];
        }
        kept += table->times_ns[row] != ROW_TIME_NONE;
    }
    table->timeless_rows = table->row_count - kept;
    table->row_count = kept;
}

static int read_times(struct table_reader *reader) {
    struct planner_table *table = reader->table;
    struct qres_buffer times = {0};
    int result =
        row_times_read(reader->file, &reader->key, put_time, &times, NULL);

    table->times_ns = (void *)times.data;
    (void)snprintf(
        table->time_title, sizeof table->time_title, "%s",
        qres_file_info(reader->file)->fields[reader->key.columns[0]].name);
    if (result == QRES_OK &&
        times.size != table->row_count * sizeof *table->times_ns) {
        return fault_set(reader->fault, QRES_E_DATA,
                         "file changed while it was being read; retry when it "
                         "is no longer being written");
    }
    if (result != QRES_OK) {
        return result;
    }
    drop_timeless_rows(table);
    find_period(table);
    return table->row_count != 0 ? QRES_OK
                                 : fault_set(reader->fault, QRES_E_ARG,
                                             "no row has a valid timestamp; "
                                             "check --time and --time-format");
}

/* ---- the table ---------------------------------------------------------- */

static int read_table(struct table_reader *reader,
                      const struct planner_selection *selection) {
    size_t field_count = (size_t)qres_file_info(reader->file)->field_count;
    struct planner_table *table = reader->table;
    int result;

    reader->key = row_times_key(reader->file, selection->time);
    if (selection->time != NULL && reader->key.count == 0) {
        return fault_set(reader->fault, QRES_E_ARG,
                         "cannot parse the --time column as timestamps; "
                         "specify the format with --time-format");
    }
    reader->titles = calloc(field_count + 1, sizeof *reader->titles);
    table->columns = calloc(field_count + 1, sizeof *table->columns);
    if (reader->titles == NULL || table->columns == NULL) {
        return QRES_E_MEMORY;
    }
    result =
        select_fields(reader, field_count != 0 ? selection->columns : NULL);
    if (result == QRES_OK && reader->titles[0] != NULL) {
        result = read_columns(reader);
    }
    if (result == QRES_OK && table->column_count == 0) {
        return fault_set(reader->fault, QRES_E_DATA,
                         "no numeric columns found; check the header row and "
                         "the number format");
    }
    return result == QRES_OK && reader->key.count != 0 ? read_times(reader)
                                                       : result;
}

int planner_table_read(struct planner_table *table, const char *path,
                       const struct planner_selection *selection,
                       struct fault *fault) {
    const struct qres_options options = {.time = selection->time,
                                         .time_format = selection->time_format,
                                         .hints = selection->hints,
                                         .failure = on_table_failure,
                                         .context = fault};
    struct table_reader reader = {.table = table, .fault = fault};
    struct qres_rows *rows = NULL;
    int result;

    memset(table, 0, sizeof *table);
    result =
        qres_open(&reader.file, strcmp(path, "-") == 0 ? "/dev/stdin" : path,
                  &options, NULL);
    if (result == QRES_OK) {
        files_types_keep_timestamps(reader.file);
        /* Unlike qres_file_info, this reports why a file cannot be read. */
        result = qres_file_read(reader.file, NULL, &rows, NULL);
        qres_rows_close(rows);
    }
    if (result == QRES_OK) {
        result = read_table(&reader, selection);
        (void)files_dates_warning(reader.file, "--time-format",
                                  &table->date_warning);
    }
    free((void *)reader.titles);
    qres_file_close(reader.file);
    return fault_code(fault, result);
}

void planner_table_free(struct planner_table *table) {
    for (size_t i = 0; i < table->column_count; i++) {
        free(table->columns[i].values);
    }
    free(table->columns);
    free(table->times_ns);
    qres_buffer_free(&table->skipped);
}

/* Returns the number of columns if none from `first` on has this name. */
static size_t find_column(const struct planner_table *table, size_t first,
                          const char *name) {
    while (first < table->column_count &&
           !planner_column_is(&table->columns[first], name, strlen(name))) {
        first++;
    }
    return first;
}

/* The sensor's clock shows the table's timestamps. */
static int add_clock(struct planner_table *table, size_t index,
                     struct fault *fault) {
    struct planner_column clock = {.title = "time", .name = "time"};
    struct planner_column *columns;

    if (table->times_ns == NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "the schema has a time column, but the table has no "
                         "timestamps; select their column with --time");
    }
    columns = realloc(table->columns, (table->column_count + 1) * sizeof clock);
    table->columns = columns != NULL ? columns : table->columns;
    clock.values = calloc(table->row_count, sizeof *clock.values);
    if (columns == NULL || clock.values == NULL) {
        free(clock.values);
        return fault_memory(fault);
    }
    for (size_t i = 0; i < table->row_count; i++) {
        clock.values[i] = (double)series_seconds(table->times_ns[i]);
    }
    index = index < table->column_count ? index : table->column_count;
    memmove(columns + index + 1, columns + index,
            (table->column_count++ - index) * sizeof clock);
    columns[index] = clock;
    return QRES_OK;
}

int planner_table_match(struct planner_table *table,
                        const struct uplink_schema *schema,
                        struct fault *fault) {
    if (schema->has_clock) {
        RETURN_IF_ERROR(add_clock(table, schema->clock_column, fault));
    }
    for (size_t i = 0; i < schema->column_count; i++) {
        const char *name = schema->columns[i].name;

        if (find_column(table, 0, name) == table->column_count) {
            return table->column_count == schema->column_count
                       ? QRES_OK
                       : fault_set(fault, QRES_E_ARG,
                                   "no numeric column is named '%s'; list the "
                                   "schema's %zu in order with --columns",
                                   name, schema->column_count);
        }
    }
    for (size_t i = 0; i < schema->column_count; i++) {
        size_t found = find_column(table, i, schema->columns[i].name);
        struct planner_column column;

        if (found == table->column_count) {
            return fault_set(fault, QRES_E_ARG,
                             "the schema names column '%s' twice; remove one "
                             "entry",
                             schema->columns[i].name);
        }
        column = table->columns[found];
        table->columns[found] = table->columns[i];
        table->columns[i] = column;
    }
    while (table->column_count > schema->column_count) {
        free(table->columns[--table->column_count].values);
    }
    return QRES_OK;
}
