/*
 * watch_columns.c: which cells of the tables belong to which sensor.
 *
 * Module: analysis/detection.
 */
#include "analysis_detection_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "open_file.h"
#include "text_shape.h"
#include "watch_tables.h"

/* ---- fields ------------------------------------------------------------- */

static bool is_numeric(const struct watch_table *table, uint32_t field) {
    return table->data.fields[field].kind < QRES_TEXT ||
           files_spells_numbers(table->data.file, field);
}

/* How likely a field of a long table holds the readings; 0: it does not. */
static unsigned rate_field(const struct watch_table *table, uint32_t index) {
    const struct qres_field *field = &table->data.fields[index];
    enum name_hint hint = name_hint_of(field->name);

    if (field->kind > QRES_TEXT || hint == HINT_ID || hint == HINT_UNIT) {
        return 0;
    }
    if (strcmp(field->name, "_value") == 0) {
        return 3; /* InfluxDB: all others are tags */
    }
    /* Switches make a column of readings text. */
    return hint == HINT_VALUE ||
                   (is_numeric(table, index) && hint != HINT_ATTRIBUTE)
               ? 2
               : 1;
}

int watch_columns_choose(struct watch_table *table) {
    unsigned best = 1;

    table->fields =
        calloc((size_t)table->data.field_count + 1, sizeof *table->fields);
    if (table->fields == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < table->data.field_count; i++) {
        unsigned rating = long_table_is_key(table, i)  ? 0
                          : watch_table_is_long(table) ? rate_field(table, i)
                                                       : is_numeric(table, i);

        if (rating > best) {
            best = rating;
            table->field_count = 0;
        }
        if (rating == best) {
            table->fields[table->field_count++] = i;
        }
    }
    return QRES_OK;
}

/* ---- columns ------------------------------------------------------------ */

struct label {
    const char *text; /* NULL in a wide table */
    const char *unit; /* or NULL */
    uint32_t index;
};

static bool is_digits(const char *text) {
    return text[strspn(text, "0123456789")] == '\0';
}

/* Numbers first and by value, so that the order of rows does not matter. */
static int compare_labels(const void *left, const void *right) {
    const char *a = ((const struct label *)left)->text;
    const char *b = ((const struct label *)right)->text;
    size_t a_size = is_digits(a) ? strlen(a) : SIZE_MAX;
    size_t b_size = is_digits(b) ? strlen(b) : SIZE_MAX;

    return a_size != b_size ? (a_size < b_size ? -1 : 1) : strcmp(a, b);
}

/* Reads the column of units, if any; a sensor has the unit of its last row. */
static int read_units(const struct watch_table *table, struct row_labels *units,
                      struct label *labels, struct fault *fault) {
    struct label_fields fields = {0};
    int result;

    for (uint32_t i = 0; i < table->data.field_count; i++) {
        if (table->data.fields[i].kind == QRES_TEXT &&
            !long_table_is_key(table, i) &&
            name_hint_of(table->data.fields[i].name) == HINT_UNIT) {
            fields = (struct label_fields){{i}, 1};
        }
    }
    if (fields.count == 0 || table->field_count != 1) {
        return QRES_OK;
    }
    result =
        row_labels_read(units, &table->data, &fields, &table->order, fault);
    for (size_t i = 0; i < table->order.count && result == QRES_OK; i++) {
        uint32_t row = table->order.rows[i];
        const char *unit = row_labels_text(units, row_labels_of(units, row));

        if (strcmp(unit, LABEL_EMPTY) != 0) {
            labels[row_labels_of(&table->labels, row)].unit = unit;
        }
    }
    return result == QRES_E_RANGE ? QRES_OK : result;
}

/* "a.csv:kitchen.temp", of which any two parts may be NULL. */
static char *join_name(const char *path, const char *label, const char *field) {
    size_t size = (path != NULL ? strlen(path) : 0) +
                  (label != NULL ? strlen(label) : 0) +
                  (field != NULL ? strlen(field) : 0) + 3;
    char *name = malloc(size);

    if (name != NULL) {
        (void)snprintf(name, size, "%s%s%s%s%s", path != NULL ? path : "",
                       path != NULL ? ":" : "", label != NULL ? label : "",
                       label != NULL && field != NULL ? "." : "",
                       field != NULL ? field : "");
    }
    return name;
}

static void free_column(struct watch_column *column) {
    free(column->name);
    free(column->unit);
    free(column->quantity);
}

static int describe_column(const struct watch_tables *all,
                           const struct watch_table *table,
                           const struct label *label,
                           struct watch_column *column) {
    const struct qres_field *field = &table->data.fields[column->field];
    bool has_path = all->count > 1 && !all->is_one_table;
    bool has_field = label->text == NULL || table->field_count > 1;
    const char *own = has_field ? field->name : label->text;
    const char *unit = label->unit != NULL ? label->unit : field->unit;
    bool has_quantity = has_path || (has_field && label->text != NULL);

    column->name = join_name(has_path ? table->path : NULL, label->text,
                             has_field ? field->name : NULL);
    column->unit = unit != NULL ? strdup(unit) : sensor_unit_of(own);
    column->quantity = has_quantity ? strdup(own) : NULL;
    return column->name == NULL || (unit != NULL && column->unit == NULL) ||
                   (has_quantity && column->quantity == NULL)
               ? QRES_E_MEMORY
               : QRES_OK;
}

/* Adds a column, or finds the one that an earlier part of the table began. */
static int add_column(struct watch_tables *all, const struct watch_table *table,
                      const struct label *label, size_t index) {
    const struct watch_table *last =
        all->is_one_table ? &all->tables[all->count - 1] : table;
    uint32_t found = (uint32_t)all->columns.count;
    struct watch_column *column;

    RETURN_IF_ERROR(ARRAY_PAD(&all->columns, (size_t)found + 1));
    column = &all->columns.items[found];
    column->field = table->fields[index];
    column->end_s = last->last_s;
    RETURN_IF_ERROR(describe_column(all, table, label, column));
    if (all->is_one_table) {
        found = name_table_add(&all->names, qres_cell_of(column->name));
    }
    if (found != all->columns.count - 1) {
        free_column(&all->columns.items[--all->columns.count]);
    }
    table->sensors[label->index * table->field_count + index] = found;
    return found == NAME_NONE       ? QRES_E_MEMORY
           : found < QRES_WORDS_MAX ? QRES_OK
                                    : QRES_E_RANGE;
}

int watch_columns_add(struct watch_tables *all, struct watch_table *table,
                      struct fault *fault) {
    uint32_t count = row_labels_count(&table->labels);
    struct label *labels = calloc((size_t)count + 1, sizeof *labels);
    struct row_labels units = {0};
    int result = QRES_OK;

    table->sensors =
        calloc(count * table->field_count + 1, sizeof *table->sensors);
    if (labels == NULL || table->sensors == NULL) {
        result = QRES_E_MEMORY;
    } else if (watch_table_is_long(table)) {
        for (uint32_t i = 0; i < count; i++) {
            labels[i] =
                (struct label){row_labels_text(&table->labels, i), NULL, i};
        }
        result = read_units(table, &units, labels, fault);
        qsort(labels, count, sizeof *labels, compare_labels);
    }
    for (size_t i = 0; i < count * table->field_count && result == QRES_OK;
         i++) {
        result = add_column(all, table, &labels[i / table->field_count],
                            i % table->field_count);
    }
    row_labels_free(&units);
    free(labels);
    return result == QRES_E_RANGE ? watch_columns_refuse(table, fault) : result;
}

int watch_columns_refuse(const struct watch_table *table, struct fault *fault) {
    return fault_set(
        fault, QRES_E_LIMIT,
        "the input exceeds the limit of 16,384 sensors; %s",
        watch_table_is_long(table)
            ? "split it, or choose another column of sensor names with --sensor"
            : "check fewer files at a time");
}

/* ---- sensors ------------------------------------------------------------ */

/* Whether any sensor's readings in a field differ, unlike its latitude. */
static bool varies(const struct watch_tables *all,
                   const struct watch_table *table, size_t index) {
    for (size_t i = 0; i < row_labels_count(&table->labels); i++) {
        const struct absent *range =
            &all->absents[table->sensors[i * table->field_count + index]];

        if (absent_distinct(range) > 1) {
            return true;
        }
    }
    return false;
}

/* Sets the entries of `places` for the table's sensors to 1. */
static void mark_sensors(const struct watch_tables *all,
                         const struct watch_table *table, uint32_t *places) {
    bool is_wide = !watch_table_is_long(table);
    bool any_varies = false;

    for (size_t k = 0; k < table->field_count; k++) {
        any_varies = any_varies || varies(all, table, k);
    }
    for (size_t k = 0; k < table->field_count; k++) {
        bool holds_readings = !any_varies || varies(all, table, k);

        for (size_t i = 0; i < row_labels_count(&table->labels); i++) {
            uint32_t column = table->sensors[i * table->field_count + k];

            places[column] |=
                is_wide ||
                (holds_readings && absent_distinct(&all->absents[column]) != 0);
        }
    }
}

static void renumber_table(struct watch_tables *all, struct watch_table *table,
                           const uint32_t *places) {
    size_t skipped = 0;

    for (size_t i = 0; i < row_labels_count(&table->labels); i++) {
        uint32_t *sensors = table->sensors + i * table->field_count;
        bool is_used = !watch_table_is_long(table);

        for (size_t k = 0; k < table->field_count; k++) {
            sensors[k] = places[sensors[k]];
            is_used = is_used || sensors[k] != NO_SENSOR;
        }
        skipped += !is_used;
    }
    if (!all->is_one_table) {
        all->skipped += skipped;
    } else if (skipped > all->skipped) {
        all->skipped = skipped;
    }
}

static int drop_unused(struct watch_tables *all) {
    uint32_t *places = calloc(all->columns.count + 1, sizeof *places);
    uint32_t count = 0;

    if (places == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < all->count; i++) {
        mark_sensors(all, &all->tables[i], places);
    }
    for (size_t i = 0; i < all->columns.count; i++) {
        if (places[i] != 0) {
            all->columns.items[count] = all->columns.items[i];
            all->absents[count] = all->absents[i];
            places[i] = count++;
        } else {
            free_column(&all->columns.items[i]);
            places[i] = NO_SENSOR;
        }
    }
    all->columns.count = count;
    for (size_t i = 0; i < all->count; i++) {
        renumber_table(all, &all->tables[i], places);
    }
    free(places);
    return QRES_OK;
}

int watch_columns_finish(struct watch_tables *all, struct fault *fault) {
    struct watcher *watcher = &all->watcher;

    RETURN_IF_ERROR(drop_unused(all));
    if (all->columns.count > WATCH_SENSORS_MAX) {
        return watch_columns_refuse(&all->tables[all->count - 1], fault);
    }
    watcher->sensors = calloc(all->columns.count + 1, sizeof *watcher->sensors);
    if (watcher->sensors == NULL) {
        return QRES_E_MEMORY;
    }
    watcher->sensor_count = all->columns.count;
    for (size_t i = 0; i < all->columns.count; i++) {
        struct watch_column *column = &all->columns.items[i];

        column->steps.has_last = false; /* for the second pass */
        watcher->sensors[i] = (struct sensor){.name = column->name,
                                              .unit = column->unit,
                                              .quantity = column->quantity,
                                              .end_s = column->end_s};
    }
    watcher_drop_lone(watcher);
    return QRES_OK;
}

void watch_columns_free(struct watch_tables *all) {
    for (size_t i = 0; i < all->watcher.sensor_count; i++) {
        sensor_free(&all->watcher.sensors[i]);
    }
    free(all->watcher.sensors);
    for (size_t i = 0; i < all->columns.count; i++) {
        free_column(&all->columns.items[i]);
    }
    ARRAY_FREE(&all->columns);
    name_table_free(&all->names);
    free(all->absents);
}
