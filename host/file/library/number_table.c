/*
 * number_table.c: the timestamps and numeric columns of any file.
 *
 * Module: file/library.
 */
#include "number_table.h"

#include <math.h>
#include <stdio.h>

#include "base_collections.h"
#include "files_rows.h"
#include "native_only.h"
#include "open_file.h"
#include "stored_kind.h"

/* ---- the file ------------------------------------------------------------ */

static int64_t read_standard_input(void *context, uint64_t offset, void *out,
                                   size_t size) {
    struct fault ignored = {0};
    struct input in;

    (void)context; /* the caller's, for notices */
    return input_open(&in, "-", &ignored) == QRES_OK &&
                   input_read_at(&in, offset, out, size, &size, &ignored) ==
                       QRES_OK
               ? (int64_t)size
               : -1;
}

int number_table_open(struct number_table *table, const char *path,
                      const struct qres_options *options, struct fault *fault) {
    struct qres_options own = *options;
    struct input in;

    memset(table, 0, sizeof *table);
    if (NATIVE_ONLY(own.bytes == NULL && strcmp(path, "-") == 0)) {
        RETURN_IF_ERROR(input_open(&in, path, fault));
        own.read = read_standard_input;
        own.in_order = !in.can_seek;
        own.size = in.size;
        path = in.name;
    }
    table->file = files_open(path, &own, fault);
    if (fault->result == QRES_OK) {
        files_types_keep_timestamps(table->file);
    }
    return fault->result;
}

uint32_t number_table_find(const struct number_table *table,
                           struct qres_cell name) {
    uint64_t index;

    for (uint32_t i = 0; i < table->field_count; i++) {
        if (qres_cell_is(name, table->fields[i].name)) {
            return i;
        }
    }
    return scalar_read_unsigned(name, &index) && index < table->field_count
               ? (uint32_t)index
               : NO_FIELD;
}

/* The key of time ranges, or else a column with the type of timestamps. */
static struct time_key find_time_key(const struct number_table *table) {
    const struct time_key *known = &table->file->printer.times.key;
    const char *name = table->file->time.columns;
    struct time_key key = files_text_times(table->file);

    for (uint32_t i = 0; i < table->field_count && key.count == 0; i++) {
        key.columns[0] = i;
        key.count =
            batch_is_time(table->fields[i].kind) &&
            (known->count != 0
                 ? known->columns[0] == i
                 : !NATIVE_ONLY(name != NULL) ||
                       number_table_find(table, qres_cell_of(name)) == i);
    }
    return key;
}

int number_table_describe(struct number_table *table, enum time_need need,
                          struct fault *fault) {
    const struct qres_file *file = table->file;
    struct table_cursor cursor;

    RETURN_IF_ERROR(files_know(file, fault));
    table->fields = file->info.fields;
    table->field_count = (uint32_t)file->info.field_count;
    table->is_array = table->field_count != 0 &&
                      !stored_kind_of(file->printer.source.kind)->is_table;
    for (uint32_t i = 0; i < table->field_count; i++) {
        table->is_array &= table->fields[i].kind < QRES_TEXT &&
                           table->fields[i].kind == table->fields[0].kind;
    }
    if (need == TIMES_IGNORED) {
        return QRES_OK;
    }
    table->key = find_time_key(table);
    RETURN_IF_ERROR(time_columns_require(
        file->has_inferred_times ? &file->inferred_times : &file->printer.times,
        fault));
    if (table->key.count != 0 ||
        (need == TIMES_OPTIONAL && file->time.columns == NULL)) {
        return QRES_OK;
    }
    /* Damage can hide the timestamps; reading reports the cause. */
    cursor =
        table_cursor_open(table, NULL, table->field_count, QRES_AS_TEXT, fault);
    (void)table_cursor_next(&cursor);
    RETURN_IF_ERROR(table_cursor_close(&cursor, QRES_OK));
    return fault_set(fault, QRES_E_ARG,
                     NATIVE_ONLY(file->time.columns != NULL)
                         ? "cannot parse the --time column as timestamps; "
                           "specify the format with --time-format"
                         : "no timestamp column found; select one with --time "
                           "and specify its format with --time-format");
}

void number_table_close(struct number_table *table) {
    number_table_unload(table);
    qres_file_close(table->file);
}

/* ---- cursors ------------------------------------------------------------- */

struct table_cursor table_cursor_open(const struct number_table *table,
                                      const uint32_t *fields, size_t count,
                                      enum qres_as as, struct fault *fault) {
    const char **names = calloc(count + 1, sizeof *names);
    const struct qres_selection selection = {.names = names, .as = as};
    struct table_cursor cursor = {.table = table, .fault = fault};

    if (names == NULL) {
        cursor.result = QRES_E_MEMORY;
    } else if (count != 0) {
        for (size_t i = 0; i < count; i++) {
            names[i] = table->fields[fields != NULL ? fields[i] : i].name;
        }
        cursor.result = files_rows_open(table->file, &selection, false,
                                        &cursor.rows, fault);
    }
    for (size_t i = 0;
         i < count && i < TIME_COLUMNS_MAX && cursor.result == QRES_OK; i++) {
        cursor.types[i] = batch_type_of(
            &cursor.rows->fields[i],
            as == QRES_AS_IS && count > 1 ? &cursor.rows->types[i] : NULL);
    }
    free((void *)names);
    return cursor;
}

struct table_cursor table_cursor_times(const struct number_table *table,
                                       bool needs_offsets,
                                       struct fault *fault) {
    const struct time_key *key = &table->key;
    bool is_typed =
        key->format[0] == '\0' ||
        (key->count > 1 && table->file->printer.source.kind == SOURCE_TYPED) ||
        (!needs_offsets && key->count == 1 &&
         batch_is_time(table->fields[key->columns[0]].kind));

    return key->count != 0
               ? table_cursor_open(table, key->columns, key->count,
                                   is_typed ? QRES_AS_IS : QRES_AS_TEXT, fault)
               : table_cursor_open(table, NULL, table->field_count != 0,
                                   QRES_AS_IS, fault);
}

static bool check_unchanged(struct table_cursor *cursor, bool is_unchanged) {
    if (!is_unchanged) {
        cursor->result = fault_set(cursor->fault, QRES_E_DATA,
                                   "file changed while it was being read; "
                                   "retry when it is no longer being written");
    }
    return is_unchanged && cursor->count != 0;
}

bool table_cursor_next(struct table_cursor *cursor) {
    size_t expected = cursor->table->row_count; /* from an earlier pass */

    cursor->first += cursor->count;
    cursor->count = 0;
    if (cursor->result != QRES_OK || cursor->rows == NULL) {
        return false;
    }
    cursor->result = files_rows_next(cursor->rows);
    if (cursor->result != QRES_OK) {
        *cursor->fault = cursor->rows->fault;
        return false;
    }
    cursor->cells = cursor->rows->batch.cells;
    cursor->count = (size_t)cursor->rows->batch.row_count;
    return check_unchanged(cursor,
                           expected == 0 ||
                               (cursor->count != 0
                                    ? cursor->count <= expected - cursor->first
                                    : cursor->first == expected));
}

bool table_cursor_next_both(struct table_cursor *a, struct table_cursor *b) {
    bool has_rows = table_cursor_next(a);

    /* A cursor reports unconverted cells when it reaches its end. */
    return a->result == QRES_OK &&
           (table_cursor_next(b) || b->result == QRES_OK) && has_rows &&
           check_unchanged(a, b->rows == NULL || a->count == b->count);
}

int table_cursor_close(struct table_cursor *cursor, int result) {
    qres_rows_close(cursor->rows);
    return fault_code(cursor->fault,
                      cursor->result != QRES_OK ? cursor->result : result);
}

struct qres_cell table_cursor_text(const struct table_cursor *cursor,
                                   size_t index, size_t row) {
    const struct qres_cells *cells = &cursor->cells[index];
    size_t size = (size_t)(cells->offsets[row + 1] - cells->offsets[row]);

    return size != 0 ? (struct qres_cell){(const uint8_t *)cells->values +
                                              cells->offsets[row],
                                          size}
                     : qres_cell_of("");
}

struct row_stamp table_cursor_stamp(const struct table_cursor *cursor,
                                    size_t row, bool *has_zone) {
    const struct time_key *key = &cursor->table->key;
    const int64_t second_ns = 1000000000;
    struct qres_moment moment;
    int64_t time_ns;
    int64_t time_s;

    if (key->count == 0) {
        return (struct row_stamp){.time_s = (int64_t)(cursor->first + row)};
    }
    if (typed_cells_time(key->format, cursor->types, cursor->cells, key->count,
                         row, &moment) != TIME_KNOWN ||
        qres_moment_is_far(&moment)) {
        return (struct row_stamp){.time_s = NO_TIME};
    }
    *has_zone |= moment.has_zone;
    time_ns = qres_moment_utc(&moment);
    time_s = time_ns / second_ns - (time_ns % second_ns < 0);
    return (struct row_stamp){time_s, (uint32_t)(time_ns - time_s * second_ns),
                              moment.offset_s};
}

/* ---- whole columns ------------------------------------------------------- */

int number_table_finish(struct number_table *table,
                        struct table_cursor *cursor) {
    if (cursor->result == QRES_OK && cursor->rows != NULL) {
        table->row_count = cursor->first;
    }
    return table_cursor_close(cursor, QRES_OK);
}

int number_table_load(struct number_table *table, const uint32_t *fields,
                      size_t count, enum qres_as as, struct fault *fault) {
    struct table_cursor cursor;

    number_table_unload(table);
    table->columns =
        calloc((size_t)table->field_count + 1, sizeof *table->columns);
    if (table->columns == NULL) {
        return fault_memory(fault);
    }
    cursor = table_cursor_open(table, fields, count, as, fault);
    while (table_cursor_next(&cursor)) {
        for (size_t i = 0; i < count && cursor.result == QRES_OK; i++) {
            cursor.result = qres_buffer_put(
                &table->columns[fields[i]], cursor.cells[i].values,
                cursor.count * batch_width(cursor.rows->fields[i].kind));
        }
    }
    return number_table_finish(table, &cursor);
}

void number_table_unload(struct number_table *table) {
    for (uint32_t i = 0; table->columns != NULL && i < table->field_count;
         i++) {
        qres_buffer_free(&table->columns[i]);
    }
    free(table->columns);
    table->columns = NULL;
}

bool numbers_exist(const double *values, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (!isnan(values[i])) {
            return true;
        }
    }
    return false;
}

static bool is_time_null(const struct table_cursor *cursor, size_t row) {
    bool is_null = false;

    for (uint32_t i = 0; i < cursor->table->key.count; i++) {
        is_null |= !batch_is_present(&cursor->cells[i], row);
    }
    return is_null;
}

int number_table_times(struct number_table *table, struct row_order *order,
                       struct fault *fault) {
    struct table_cursor cursor = table_cursor_times(table, true, fault);
    ARRAY(struct row_stamp) stamps = {0};
    bool has_time = false;

    while (table_cursor_next(&cursor)) {
        cursor.result = cursor.count < UINT32_MAX - cursor.first
                            ? ARRAY_RESERVE(&stamps, cursor.count)
                            : QRES_E_MEMORY;
        for (size_t i = 0; i < cursor.count && cursor.result == QRES_OK; i++) {
            stamps.items[stamps.count] =
                table_cursor_stamp(&cursor, i, &order->has_zone);
            order->null_count += is_time_null(&cursor, i);
            has_time |= stamps.items[stamps.count++].time_s != NO_TIME;
        }
    }
    order->stamps = stamps.items;
    order->row_count = stamps.count;
    RETURN_IF_ERROR(number_table_finish(table, &cursor));
    return has_time ? QRES_OK
                    : fault_set(fault, QRES_E_ARG,
                                stamps.count == 0
                                    ? "no rows found; expected a table"
                                    : "no row has a valid timestamp; check "
                                      "--time and --time-format");
}

int number_table_check_times(const struct number_table *table,
                             const struct row_order *order,
                             struct fault *fault) {
    size_t count = 0;
    char cause[120];

    for (size_t row = 0; row < order->row_count; row++) {
        count += order->stamps[row].time_s == NO_TIME;
    }
    if (count <= order->null_count) {
        return QRES_OK;
    }
    (void)snprintf(cause, sizeof cause,
                   "%zu row(s) have an invalid or implausible timestamp; check "
                   "--time and --time-format",
                   count - order->null_count);
    return files_incomplete(table->file, fault, QRES_E_DATA, cause);
}

/* ---- rows in the order of time ------------------------------------------- */

struct sort_entry {
    int64_t time_s;
    uint32_t fraction_ns;
    uint32_t rank; /* the row, or its complement if ties are reversed */
};

double row_order_gap(const struct row_order *order, uint32_t from,
                     uint32_t to) {
    const struct row_stamp *a = &order->stamps[from];
    const struct row_stamp *b = &order->stamps[to];

    return (double)(b->time_s - a->time_s) +
           ((double)b->fraction_ns - (double)a->fraction_ns) / 1e9;
}

static int compare_entries(const void *left, const void *right) {
    const struct sort_entry *a = left;
    const struct sort_entry *b = right;

    if (a->time_s != b->time_s) {
        return a->time_s < b->time_s ? -1 : 1;
    }
    if (a->fraction_ns != b->fraction_ns) {
        return a->fraction_ns < b->fraction_ns ? -1 : 1;
    }
    return (a->rank > b->rank) - (a->rank < b->rank);
}

static int sort_rows(struct row_order *order, bool reverses_ties) {
    struct sort_entry *entries = calloc(order->count, sizeof *entries);
    uint32_t mask = reverses_ties ? UINT32_MAX : 0;

    if (entries == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < order->count; i++) {
        const struct row_stamp *stamp = &order->stamps[order->rows[i]];

        entries[i] = (struct sort_entry){stamp->time_s, stamp->fraction_ns,
                                         order->rows[i] ^ mask};
    }
    qsort(entries, order->count, sizeof *entries, compare_entries);
    for (size_t i = 0; i < order->count; i++) {
        order->rows[i] = entries[i].rank ^ mask;
    }
    free(entries);
    return QRES_OK;
}

int row_order_sort(struct row_order *order) {
    size_t rises = 0;
    size_t falls = 0;

    QRES_ASSERT(order->rows == NULL);
    order->rows = calloc(order->row_count + 1, sizeof *order->rows);
    if (order->rows == NULL) {
        return QRES_E_MEMORY;
    }
    order->count = 0;
    for (size_t row = 0; row < order->row_count; row++) {
        if (order->stamps[row].time_s != NO_TIME) {
            order->rows[order->count++] = (uint32_t)row;
        }
    }
    for (size_t i = 1; i < order->count; i++) {
        double gap = row_order_gap(order, order->rows[i - 1], order->rows[i]);

        rises += gap > 0;
        falls += gap < 0;
    }
    order->is_sorted = falls == 0;
    return order->is_sorted ? QRES_OK : sort_rows(order, falls > rises);
}

void row_order_free(struct row_order *order) {
    free(order->stamps);
    free(order->rows);
}

int number_table_row_times(const struct qres_file *file, int64_t *times_ns,
                           size_t count, struct qres_error *error) {
    struct number_table table = {.file = file->self};
    struct files_locale locale;
    struct fault fault = {0};

    for (size_t i = 0; i < count; i++) {
        times_ns[i] = NO_TIME;
    }
    files_enter(&locale);
    if (number_table_describe(&table, TIMES_REQUIRED, &fault) == QRES_OK) {
        struct table_cursor cursor = table_cursor_times(&table, false, &fault);
        bool has_zone = false;

        while (table_cursor_next(&cursor)) {
            for (size_t i = 0; i < cursor.count && cursor.first + i < count;
                 i++) {
                struct row_stamp stamp =
                    table_cursor_stamp(&cursor, i, &has_zone);

                times_ns[cursor.first + i] =
                    stamp.time_s != NO_TIME ? row_stamp_ns(&stamp) : NO_TIME;
            }
        }
        (void)table_cursor_close(&cursor, QRES_OK);
    }
    files_leave(&locale);
    return files_fail(file->name, &fault, error);
}
