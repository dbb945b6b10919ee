/*
 * table_review.c: the hourly sensor check of the columns of all tables.
 *
 * Module: recorder/monitor.
 */
#include "table_review.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive.h"
#include "hook.h"
#include "lines.h"
#include "stream_name.h"
#include "wall_clock.h"

#define GROUP_MAX 256 /* columns that are compared with each other */

struct column {
    struct sensor sensor;
    size_t stream;
    uint32_t number;
    char *name;  /* in its table */
    char *shown; /* "oven:temp_c" where there are several streams */
    char *unit;
};

static uint32_t count_columns(const struct table_review *review) {
    return (uint32_t)(review->columns.size / sizeof(struct column));
}

static struct column *column_at(const struct table_review *review,
                                uint32_t number) {
    return (struct column *)(void *)review->columns.data + number;
}

/* ---- hours -------------------------------------------------------------- */

/* "c1" is a place, not a quantity. */
static bool has_own_name(const char *name) {
    return name[0] != 'c' || name[1 + strspn(name + 1, "0123456789")] != '\0';
}

/* What the stream calls it: "temp" where home has it as north.temp. */
static const char *own_name(const struct table_review *review,
                            const char *name) {
    const struct settings *settings = review->settings;

    for (size_t i = 0; i < settings->count; i++) {
        const char *part = settings->streams[i].part;

        if (part != NULL && settings->streams[i].table == review->stream &&
            strncmp(name, part, strlen(part)) == 0 &&
            name[strlen(part)] == '.') {
            return name + strlen(part) + 1;
        }
    }
    return name;
}

static int add_column(struct table_review *review, struct qres_cell name) {
    const struct settings *settings = review->settings;
    struct column column = {.stream = review->stream,
                            .number = count_columns(review)};
    const char *own;

    column.name = strndup((const char *)name.text, name.size);
    if (column.name == NULL) {
        return QRES_E_MEMORY;
    }
    column.shown =
        settings->count == 1
            ? strdup(column.name)
            : review_join(settings->streams[review->stream].name, column.name);
    own = own_name(review, column.name);
    column.unit = sensor_unit_of(own);
    column.sensor = (struct sensor){
        .name = column.shown,
        .unit = column.unit,
        .quantity = settings->count > 1 && has_own_name(own) ? own : NULL};
    if (column.shown == NULL ||
        name_table_add(&review->names, name) == NAME_NONE ||
        qres_buffer_put(&review->columns, &column, sizeof column) != QRES_OK) {
        free(column.name);
        free(column.shown);
        free(column.unit);
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

static int find_column(struct table_review *review, struct qres_cell name,
                       uint32_t *found) {
    uint32_t number = name_table_find(&review->names, name);

    if (number != NAME_NONE) {
        *found = review->first_column + number;
        return QRES_OK;
    }
    *found = count_columns(review);
    return add_column(review, name);
}

/* One name can be stored with and without quotes that it does not require. */
static struct qres_cell strip_optional_quotes(struct qres_cell name) {
    if (name.size >= 2 && name.text[0] == '"' &&
        memchr(name.text + 1, '"', name.size - 1) ==
            name.text + name.size - 1 &&
        memchr(name.text, ',', name.size) == NULL) {
        return (struct qres_cell){name.text + 1, name.size - 2};
    }
    return name;
}

/* A row with the columns of hour_fields. */
static int take_hour(struct table_review *review, struct qres_cell row) {
    struct qres_cell time = {NULL, 0};
    struct qres_cell name = {NULL, 0};
    struct qres_cell cell;
    struct qres_moment moment;
    long long numbers[8] = {0};
    struct sensor_hour hour;
    size_t count = 0;
    uint32_t sensor;
    int64_t time_s;
    int result;

    if (!qres_row_next_cell(&row, ',', &time) ||
        !qres_row_next_cell(&row, ',', &name) ||
        !qres_moment_read("%Y-%m-%dT%H:%M:%SZ", time, &moment)) {
        return QRES_OK;
    }
    while (count < 8 && qres_row_next_cell(&row, ',', &cell)) {
        char text[24] = "";

        (void)snprintf(text, sizeof text, "%.*s", (int)cell.size,
                       (const char *)cell.text);
        numbers[count++] = strtoll(text, NULL, 10);
    }
    time_s = qres_moment_utc(&moment) / 1000000000;
    if (count < 8 || numbers[1] <= 0 || time_s > review->now_s) {
        return QRES_OK;
    }
    hour = (struct sensor_hour){.count = (uint32_t)numbers[1],
                                .sum = numbers[2],
                                .last = numbers[3],
                                .first_s = (uint32_t)numbers[4],
                                .last_s = (uint32_t)numbers[5],
                                .change_s = (uint32_t)numbers[6],
                                .same_s = (uint32_t)numbers[7],
                                .changes = numbers[6] >= 0};
    result = find_column(review, strip_optional_quotes(name), &sensor);
    if (result == QRES_OK) {
        result = sensor_put(&column_at(review, sensor)->sensor,
                            &review->findings.clock, time_s, &hour,
                            (unsigned)numbers[0]);
    }
    return result == QRES_E_RANGE ? QRES_OK : result;
}

/* Text of CSV, cut anywhere. */
static int take_text(void *context, const void *bytes, size_t size) {
    struct table_review *review = context;
    const char *at = bytes;
    int result = QRES_OK;

    while (size != 0 && result == QRES_OK) {
        const char *end = memchr(at, '\n', size);
        size_t piece = end == NULL ? size : (size_t)(end - at);

        result = qres_buffer_put(&review->line, at, piece);
        if (result == QRES_OK && end != NULL) {
            if (review->is_past_head) {
                result =
                    take_hour(review, (struct qres_cell){review->line.data,
                                                         review->line.size});
            }
            review->is_past_head = true;
            review->line.size = 0;
        }
        piece += end != NULL;
        at += piece;
        size -= piece;
    }
    return result;
}

/* What cannot be read is left out: a damaged day must not end the watch. */
static int read_stream(struct table_review *review, const char *state) {
    const char *name = review->settings->streams[review->stream].name;
    struct archive_list list;
    struct fault fault = {0};
    char hours[STREAM_NAME_SIZE];
    char first[ARCHIVE_DAY_SIZE];
    int result = QRES_OK;

    (void)snprintf(hours, sizeof hours, "%s.hours", name);
    if (wall_clock_format(review->findings.clock.start_s, WALL_CLOCK_DAY, first,
                          sizeof first) == 0 ||
        archive_list(&list, state, hours, first, "9999-99-99", &fault) !=
            QRES_OK) {
        return QRES_OK;
    }
    for (size_t i = 0; i < list.count && result != QRES_E_MEMORY; i++) {
        review->line.size = 0;
        review->is_past_head = false;
        fault = (struct fault){0};
        result = archive_text(list.paths[i], 0, take_text, review, &fault);
        if (result != QRES_OK && result != QRES_E_MEMORY) {
            news("%s: the sensor check skipped unreadable hourly summaries: "
                 "%s; check the files with `qres verify`",
                 name, fault.reason);
        }
    }
    archive_list_free(&list);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* ---- comparing ---------------------------------------------------------- */

/* A column is missing where others of its stream go on. */
static void set_ends(struct table_review *review) {
    int64_t end_s = 0;

    for (uint32_t i = review->first_column; i < count_columns(review); i++) {
        int64_t last_s = column_at(review, i)->sensor.last_s;

        end_s = last_s > end_s ? last_s : end_s;
    }
    for (uint32_t i = review->first_column; i < count_columns(review); i++) {
        column_at(review, i)->sensor.end_s = end_s;
    }
}

static int compare_quantities(const struct column *a, const struct column *b) {
    const char *first = a->sensor.quantity;
    const char *second = b->sensor.quantity;

    return first == NULL || second == NULL ? (first != NULL) - (second != NULL)
                                           : strcmp(first, second);
}

static int compare_numbers(const void *left, const void *right) {
    const struct column *a = left;
    const struct column *b = right;

    return (a->number > b->number) - (a->number < b->number);
}

static int compare_columns(const void *left, const void *right) {
    int order = compare_quantities(left, right);

    return order != 0 ? order : compare_numbers(left, right);
}

/* Columns whose name no other stream has are compared with each other. */
static void drop_lone_quantities(struct column *columns, size_t count) {
    qsort(columns, count, sizeof *columns, compare_columns);
    for (size_t first = 0, end = 1; first < count; first = end++) {
        while (end < count &&
               compare_quantities(&columns[first], &columns[end]) == 0) {
            end++;
        }
        if (end - first == 1) {
            columns[first].sensor.quantity = NULL;
        }
    }
}

/* A group ends between two quantities, unless it has only one. */
static size_t measure_group(const struct column *columns, size_t left) {
    size_t size = findings_group_size(left, GROUP_MAX);

    for (size_t end = size; size < left && end != 0; end--) {
        if (compare_quantities(&columns[end - 1], &columns[end]) != 0) {
            return end;
        }
    }
    return size;
}

static int compare_groups(struct table_review *review) {
    struct column *columns = column_at(review, 0);
    size_t count = count_columns(review);
    struct sensor sensors[GROUP_MAX];
    uint32_t numbers[GROUP_MAX];
    int result = QRES_OK;

    drop_lone_quantities(columns, count);
    qsort(columns, count, sizeof *columns,
          count > GROUP_MAX ? compare_columns : compare_numbers);
    for (size_t first = 0, size; first < count && result == QRES_OK;
         first += size) {
        size = measure_group(columns + first, count - first);
        for (size_t i = 0; i < size; i++) {
            sensors[i] = columns[first + i].sensor;
            numbers[i] = columns[first + i].number;
        }
        result = findings_compare(&review->findings, sensors, numbers, size);
    }
    qsort(columns, count, sizeof *columns, compare_numbers);
    findings_sort(&review->findings);
    return result;
}

int table_review_run(struct table_review *review, const char *state) {
    int result = QRES_OK;

    for (; review->stream < review->settings->count && result == QRES_OK;
         review->stream++) {
        review->first_column = count_columns(review);
        result = read_stream(review, state);
        set_ends(review);
        name_table_free(&review->names);
    }
    return result == QRES_OK && count_columns(review) != 0
               ? compare_groups(review)
               : result;
}

/* ---- reporting ---------------------------------------------------------- */

static bool is_stream_offline(const struct table_review *review,
                              size_t stream) {
    const struct findings *findings = &review->findings;
    size_t columns = 0;
    size_t missing = 0;

    for (size_t i = 0; i < findings_count(findings); i++) {
        const struct finding *finding = findings_at(findings, i);

        missing += finding->kind == WATCH_MISSING &&
                   column_at(review, finding->sensor)->stream == stream;
    }
    for (uint32_t i = 0; missing > 1 && i < count_columns(review); i++) {
        columns += column_at(review, i)->stream == stream;
    }
    return missing > 1 && missing == columns;
}

void table_review_report(const struct table_review *review, size_t stream,
                         struct verdicts *verdicts) {
    const struct findings *findings = &review->findings;
    bool is_offline = is_stream_offline(review, stream);

    for (size_t i = 0; i < findings_count(findings); i++) {
        const struct finding *finding = findings_at(findings, i);
        const struct column *column = column_at(review, finding->sensor);

        if (column->stream != stream ||
            !findings_is_certain(findings, finding)) {
            continue;
        }
        if (!is_offline || finding->kind != WATCH_MISSING) {
            verdicts_add(verdicts, finding, column->name, finding->details);
        } else if (column->number == 0 || column[-1].stream != stream) {
            verdicts_add(verdicts, finding, WHOLE_STREAM, "");
        }
    }
}

void table_review_free(struct table_review *review) {
    for (uint32_t i = 0; i < count_columns(review); i++) {
        struct column *column = column_at(review, i);

        sensor_free(&column->sensor);
        free(column->name);
        free(column->shown);
        free(column->unit);
    }
    qres_buffer_free(&review->columns);
    qres_buffer_free(&review->line);
    findings_free(&review->findings);
}
