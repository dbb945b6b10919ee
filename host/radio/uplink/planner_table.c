/*
 * planner_table.c: the numeric columns of a file, as a sensor would sample
 * them.
 *
 * Module: radio/uplink.
 */
#include "planner.h"
#include "radio_uplink_private.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INTERVAL_COUNT 1001 /* that are sampled for their median */

bool planner_column_is(const struct planner_column *column, const char *word,
                       size_t size) {
    struct qres_cell cell = {(const uint8_t *)word, size};

    return qres_cell_is(cell, column->title) ||
           qres_cell_is(cell, column->name);
}

/* ---- columns ------------------------------------------------------------ */

/* By title or index, or else by the name in a schema. */
static uint32_t find_field(const struct number_table *data,
                           struct qres_cell word) {
    uint32_t field = number_table_find(data, word);

    for (uint32_t i = 0; i < data->field_count && field == NO_FIELD; i++) {
        char name[UPLINK_NAME_MAX + 1];

        planner_schema_name(data->fields[i].name, name);
        field = qres_cell_is(word, name) ? i : NO_FIELD;
    }
    return field;
}

static int select_field(const struct number_table *data, uint32_t field,
                        struct u32_array *fields) {
    bool is_new = !time_key_has(&data->key, field);

    for (size_t i = 0; i < fields->count; i++) {
        is_new &= fields->items[i] != field;
    }
    return is_new ? ARRAY_PUSH(fields, field) : QRES_OK;
}

static int select_fields(const struct number_table *data, const char *list,
                         struct u32_array *fields, struct fault *fault) {
    for (uint32_t i = 0; list == NULL && i < data->field_count; i++) {
        RETURN_IF_ERROR(select_field(data, i, fields));
    }
    while (list != NULL && data->field_count != 0) {
        size_t size = strcspn(list, ",");
        uint32_t field =
            find_field(data, (struct qres_cell){(const uint8_t *)list, size});

        if (field == NO_FIELD) {
            return fault_set(fault, QRES_E_ARG,
                             "--columns: no column '%.*s'; use a title from "
                             "the header row or an index from 0 to %u",
                             (int)(size < 60 ? size : 60), list,
                             (unsigned)data->field_count - 1);
        }
        RETURN_IF_ERROR(select_field(data, field, fields));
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

static int add_column(struct planner_table *table, uint32_t field) {
    struct planner_column *column = &table->columns[table->column_count];
    const char *title = table->data.fields[field].name;
    double *values = number_table_values(&table->data, field);
    char name[UPLINK_NAME_MAX + 1];

    for (size_t i = 0; i < table->row_count; i++) {
        values[i] = isfinite(values[i]) ? values[i] : (double)NAN;
    }
    if (!numbers_exist(values, table->row_count)) {
        RETURN_IF_ERROR(qres_buffer_put(&table->skipped, ", ",
                                        table->skipped.size != 0 ? 2 : 0));
        return qres_buffer_put(&table->skipped, title, strlen(title));
    }
    column->title = title;
    column->values = values;
    planner_schema_name(title, name);
    memcpy(column->name, name, sizeof name);
    for (unsigned i = 2; is_name_taken(table, column->name); i++) {
        (void)snprintf(column->name, sizeof column->name, "%.52s_%u", name, i);
    }
    table->column_count++;
    return QRES_OK;
}

/* ---- times -------------------------------------------------------------- */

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

/* Rows without a time are usually totals, units or separators. */
static int keep_timed_rows(struct planner_table *table,
                           const struct row_order *order) {
    size_t kept = 0;

    table->time_title = table->data.fields[table->data.key.columns[0]].name;
    table->times_ns = calloc(order->row_count, sizeof *table->times_ns);
    if (table->times_ns == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t row = 0; row < order->row_count; row++) {
        for (size_t i = 0; i < table->column_count; i++) {
            table->columns[i].values[kept] = table->columns[i].values[row];
        }
        if (order->stamps[row].time_s != NO_TIME) {
            table->times_ns[kept++] = row_stamp_ns(&order->stamps[row]);
        }
    }
    table->row_count = kept;
    find_period(table);
    return QRES_OK;
}

/* ---- the table ---------------------------------------------------------- */

static int read_table(struct planner_table *table,
                      const struct u32_array *fields, struct row_order *order,
                      struct fault *fault) {
    RETURN_IF_ERROR(number_table_load(&table->data, fields->items,
                                      fields->count, QRES_AS_F64, fault));
    table->row_count = table->data.row_count;
    /* The last one is for add_clock(). */
    table->columns = calloc(fields->count + 1, sizeof *table->columns);
    if (table->columns == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < fields->count; i++) {
        RETURN_IF_ERROR(add_column(table, fields->items[i]));
    }
    if (table->column_count == 0) {
        return fault_set(fault, QRES_E_DATA, NO_NUMBERS_REASON);
    }
    if (table->data.key.count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(number_table_times(&table->data, order, fault));
    RETURN_IF_ERROR(number_table_check_times(&table->data, order, fault));
    return keep_timed_rows(table, order);
}

int planner_table_read(struct planner_table *table, const char *path,
                       const char *columns, const struct qres_options *options,
                       struct fault *fault) {
    struct u32_array fields = {0};
    struct row_order order = {0};
    int result;

    memset(table, 0, sizeof *table);
    RETURN_IF_ERROR(number_table_open(&table->data, path, options, fault));
    RETURN_IF_ERROR(number_table_describe(&table->data, TIMES_OPTIONAL, fault));
    result = select_fields(&table->data, columns, &fields, fault);
    if (result == QRES_OK) {
        result = read_table(table, &fields, &order, fault);
    }
    ARRAY_FREE(&fields);
    row_order_free(&order);
    return fault_code(fault, result);
}

void planner_table_free(struct planner_table *table) {
    number_table_close(&table->data);
    free(table->clock_s);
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
    struct planner_column *columns = table->columns;

    if (table->times_ns == NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "the schema has a time column, but the table has no "
                         "timestamps; select their column with --time");
    }
    clock.values = table->clock_s = calloc(table->row_count, sizeof(double));
    if (clock.values == NULL) {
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
    table->column_count = schema->column_count;
    return QRES_OK;
}
