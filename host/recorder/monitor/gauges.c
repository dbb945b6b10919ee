/*
 * gauges.c: each number of a row is judged by its column's model.
 *
 * Program: qresd.
 */
#include "gauges.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "csv_format.h"
#include "gauge_alerts.h"
#include "lines.h"
#include "name_table.h"
#include "wall_clock.h"
#include "qres/hash.h"

#define DIGITS_MOST 18
#define LATE_MOST   100
#define NO_SECOND   UINT32_MAX

static bool read_decimal(struct qres_cell cell, uint32_t *decimals,
                         int64_t *number) {
    bool is_negative = cell.size != 0 && cell.text[0] == '-';
    bool has_point = false;
    uint32_t places = 0;
    unsigned digits = 0;
    int64_t value = 0;

    for (size_t i = is_negative; i < cell.size; i++) {
        uint8_t byte = cell.text[i];

        if (byte == '.' && !has_point) {
            has_point = true;
        } else if (byte < '0' || byte > '9' || digits == DIGITS_MOST) {
            return false;
        } else if (!has_point || places < READING_DECIMALS_MAX) {
            value = 10 * value + (byte - '0');
            digits += value != 0;
            places += has_point;
        }
    }
    if (cell.size <= (size_t)is_negative + has_point) {
        return false;
    }
    for (; places < *decimals && digits < DIGITS_MOST; places++, digits++) {
        value *= 10;
    }
    *decimals = places > *decimals ? places : *decimals;
    *number = is_negative ? -value : value;
    return true;
}

/* A plain decimal number in units of 10^-decimals, which may rise. */
static bool gauges_number(struct qres_cell cell, uint32_t *decimals,
                          int64_t *number) {
    if (qres_row_is_quoted(cell)) {
        cell = (struct qres_cell){cell.text + 1, cell.size - 2};
    }
    return read_decimal(cell, decimals, number);
}

/* ---- hours -------------------------------------------------------------- */

/* Whether it is -9999 or the like, as far as one can know by now. */
static bool stands_for_nothing(struct column_gauge *column, int64_t sample) {
    double value = reading_to_real(sample, column->gauge.decimals);

    absent_look(&column->absent, value);
    if (column->gauge.seen == GAUGE_FIRST) {
        absent_decide(&column->absent, 1);
    }
    return absent_is(&column->absent, value);
}

/* Appends a header cell with only the quotes that it requires. */
static int put_hour_name(struct qres_buffer *out, struct qres_cell name) {
    size_t quote = name.size >= 2 && name.text[0] == '"' &&
                   name.text[name.size - 1] == '"';
    uint8_t *text = calloc(name.size + 1, 1);
    size_t size = 0;
    int result;

    if (text == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = quote; i < name.size - quote; i++) {
        text[size] = name.text[i];
        size += name.text[i] != '\0' && name.text[i] != '\n';
        i += quote != 0 && name.text[i] == '"' && name.text[i + 1] == '"';
    }
    result = csv_put_string(out, text, size);
    free(text);
    return result;
}

/* The line is lost without memory, or if a table cannot hold it. */
static void put_hour_line(struct gauges *gauges, struct qres_cell name,
                          const struct hour_summary *summary) {
    const struct sensor_hour *hour = &summary->hour;
    struct qres_buffer *out = &gauges->past;
    size_t start = out->size;
    char numbers[128];
    char time[40];

    gauges->past_s = gauges->hour * HOUR_SECONDS;
    (void)wall_clock_format(gauges->past_s, WALL_CLOCK_SECOND, time,
                            sizeof time);
    (void)snprintf(numbers, sizeof numbers,
                   ",%" PRIu32 ",%" PRIu32 ",%" PRId64 ",%" PRId64
                   ",%d,%d,%d,%d\n",
                   summary->decimals, hour->count, hour->sum, hour->last,
                   (int)hour->first_s, (int)hour->last_s,
                   hour->changes ? (int)hour->change_s : -1, (int)hour->same_s);
    if (gauges->past_s < CSV_SECONDS_MIN || gauges->past_s >= CSV_SECONDS_END ||
        time[0] == '\0' ||
        qres_buffer_put(out, time, strlen(time)) != QRES_OK ||
        qres_buffer_put(out, ",", 1) != QRES_OK ||
        put_hour_name(out, name) != QRES_OK ||
        qres_buffer_put(out, numbers, strlen(numbers)) != QRES_OK ||
        out->size - start > QRES_TABLE_LINE_MAX) {
        out->size = start;
    }
}

void gauges_end_hour(struct gauges *gauges) {
    struct qres_cell head = {gauges->names.data, gauges->names.size};
    struct qres_cell name;

    for (size_t i = 0;
         i < gauges->count && qres_row_next_cell(&head, ',', &name); i++) {
        struct hour_summary *summary = &gauges->columns[i].summary;

        if (summary->hour.count != 0) {
            put_hour_line(gauges, name, summary);
        }
        *summary = (struct hour_summary){0};
    }
}

/* ---- cells -------------------------------------------------------------- */

/* Once for each column, at its first number. */
static void match_column(struct gauges *gauges, struct gauge *gauge,
                         struct qres_cell name, struct qres_cell cell,
                         const char *stream) {
    uint32_t decimals = 0;
    int64_t sample;

    if (gauges_number(cell, &decimals, &sample)) {
        gauge_bind(gauge,
                   learner_set_bind(gauges->learners, stream, name, false));
        gauges->is_storm |= gauge->has_learner && gauge->learner->is_reported;
    }
}

static void take_cell(struct column_gauge *column, struct qres_cell name,
                      struct qres_cell cell, uint32_t second, struct hook *hook,
                      const char *stream) {
    struct gauge *gauge = &column->gauge;
    uint32_t decimals = gauge->decimals;
    int64_t sample;
    bool is_still;

    if (!gauges_number(cell, &decimals, &sample)) {
        gauge_skip(gauge);
        return;
    }
    gauge_set_decimals(gauge, decimals);
    if (!stands_for_nothing(column, sample) && second != NO_SECOND) {
        hour_summary_add(&column->summary, second, sample, decimals);
    }
    is_still = gauge_step(gauge, sample);
    if (hook != NULL && is_still != gauge->was_still) {
        gauge->was_still = is_still;
        hook_tell(hook, is_still ? "still" : "moves", stream,
                  is_still ? "column %.*s is stuck at %.*s"
                           : "column %.*s is no longer stuck; new value %.*s",
                  (int)name.size, (const char *)name.text, (int)cell.size,
                  (const char *)cell.text);
    }
}

static void say_regime(struct gauges *gauges, struct qres_cell head,
                       struct hook *hook, const char *stream) {
    char names[200] = "";
    size_t size = 0;
    size_t storms = 0;
    struct learner_storms learners = {0};
    bool has_event;
    struct qres_cell name;

    for (size_t i = 0;
         i < gauges->count && qres_row_next_cell(&head, ',', &name); i++) {
        if (!gauge_is_storm(&gauges->columns[i].gauge)) {
            continue;
        }
        storms++;
        learner_storms_add(&learners, &gauges->columns[i].gauge);
        if (size + name.size + 3 < sizeof names) {
            size += (size_t)snprintf(names + size, sizeof names - size,
                                     "%s%.*s", size == 0 ? "" : ", ",
                                     (int)name.size, (const char *)name.text);
        }
    }
    has_event = gauge_group_has_event(gauges->is_storm, &gauges->quiet,
                                      learners, storms, gauges->count - 1);
    if (has_event && storms != 0) {
        gauges->is_storm = true;
        gauges->quiet = 0;
        hook_tell(hook, "storm", stream, "anomaly detected in column%s %s",
                  storms == 1 ? "" : "s", names);
    } else if (has_event) {
        gauges->is_storm = false;
        hook_tell(hook, "calm", stream,
                  "anomaly ended; no column is anomalous");
    }
    for (size_t i = 0; gauges->learners != NULL && i < gauges->count; i++) {
        if (gauges->columns[i].gauge.has_learner) {
            learner_note_event(gauges->columns[i].gauge.learner,
                               gauges->is_storm);
        }
    }
}

static void update_alerts(struct gauges *gauges, struct qres_cell head,
                          int64_t time_s, struct hook *hook,
                          const char *stream) {
    struct qres_cell cell = {NULL, 0};
    size_t read_count = 0; /* changes are rare, so names are read on demand */

    for (size_t i = 1; i < gauges->count; i++) {
        struct gauge *gauge = &gauges->columns[i].gauge;
        uint8_t condition = gauge_condition(gauge, gauges->is_storm);
        char name[ALERT_TEXT_SIZE];

        if (condition == gauge->condition) {
            continue;
        }
        while (read_count <= i && qres_row_next_cell(&head, ',', &cell)) {
            read_count++;
        }
        gauge_alerts_name(cell, name);
        gauge_alerts_update(
            gauge, condition, &hook->alerts,
            (struct alert_key){.stream = stream, .series = name}, time_s);
    }
}

/* ---- header rows -------------------------------------------------------- */

/*
 * Moves the state of each column of the old header row to the column of `head`
 * with its name. Columns with the same name are matched in order.
 */
static void move_columns(struct gauges *gauges, struct qres_cell head,
                         struct column_gauge *columns, size_t count) {
    struct qres_cell old = {gauges->names.data, gauges->names.size};
    struct name_table names = {0};
    /* First and last new column of each name; next one of each column. */
    size_t *first = calloc(3 * count + 1, sizeof *first);
    size_t *last = first != NULL ? first + count : NULL;
    size_t *next = first != NULL ? last + count : NULL;
    struct qres_cell name;

    for (size_t i = 0;
         first != NULL && i < count && qres_row_next_cell(&head, ',', &name);
         i++) {
        /* Column 0 is the time, so 0 can end a list. */
        uint32_t number = i == 0 ? NAME_NONE : name_table_add(&names, name);

        if (number != NAME_NONE) {
            *(first[number] == 0 ? &first[number] : &next[last[number]]) = i;
            last[number] = i;
        }
    }
    for (size_t i = 0; first != NULL && i < gauges->count &&
                       qres_row_next_cell(&old, ',', &name);
         i++) {
        uint32_t number = i == 0 ? NAME_NONE : name_table_find(&names, name);

        if (number != NAME_NONE && first[number] != 0) {
            columns[first[number]] = gauges->columns[i];
            gauges->columns[i].summary = (struct hour_summary){0};
            gauges->columns[i].gauge.has_learner = false;
            gauges->columns[i].gauge.anomaly = NULL;
            first[number] = next[first[number]];
        }
    }
    name_table_free(&names);
    free(first);
}

static void change_head(struct gauges *gauges, struct qres_cell head,
                        uint32_t sum) {
    size_t count = qres_row_count_cells(head, ',');
    struct column_gauge *columns = calloc(count + 1, sizeof *columns);

    if (gauges->columns == NULL) {
        gauges->hour = INT64_MIN;
    } else if (columns != NULL) {
        move_columns(gauges, head, columns, count);
        gauges_end_hour(gauges); /* of the columns that are gone */
    }
    for (size_t i = 0; gauges->columns != NULL && i < gauges->count; i++) {
        gauge_unbind(&gauges->columns[i].gauge, CLAIM_COLUMN);
    }
    free(gauges->columns);
    gauges->columns = columns;
    gauges->count = columns == NULL ? 0 : count;
    gauges->head = sum;
    gauges->names.size = 0;
    if (qres_buffer_put(&gauges->names, head.text, head.size) != QRES_OK) {
        gauges->count = 0;
    }
}

/*
 * Whether a row counts in this hour, which may begin with it. Rows that come
 * late do not count, or each might begin another; many of them in a row are a
 * clock that was set.
 */
static bool is_of_hour(struct gauges *gauges, int64_t hour) {
    if (hour < gauges->hour && ++gauges->late < LATE_MOST) {
        return false;
    }
    gauges->late = 0;
    if (hour != gauges->hour) {
        gauges_end_hour(gauges);
        gauges->hour = hour;
    }
    return true;
}

void gauges_row(struct gauges *gauges, struct qres_cell head,
                struct qres_cell row, int64_t time_s, struct hook *hook,
                const char *stream) {
    uint32_t sum = qres_crc32c(0, head.text, head.size);
    int64_t hour = hour_of_second(time_s);
    struct qres_cell names = head;
    struct qres_cell name;
    struct qres_cell cell;
    uint32_t second = (uint32_t)(time_s - hour * HOUR_SECONDS);

    if (gauges->columns == NULL || sum != gauges->head) {
        change_head(gauges, head, sum);
        if (gauges->learners != NULL) {
            gauges->is_storm |=
                learner_set_note_header(gauges->learners, stream, head);
        }
    }
    second = is_of_hour(gauges, hour) ? second : NO_SECOND;
    for (size_t i = 0;
         i < gauges->count && qres_row_next_cell(&names, ',', &name) &&
         qres_row_next_cell(&row, ',', &cell);
         i++) {
        struct column_gauge *column = &gauges->columns[i];

        if (i == 0) { /* the time */
            continue;
        }
        if (gauges->learners != NULL && !column->gauge.is_matched) {
            match_column(gauges, &column->gauge, name, cell, stream);
        }
        take_cell(column, name, cell, second, hook, stream);
        anomaly_monitor_cell(gauges->anomalies, &column->gauge.anomaly, name,
                             cell);
    }
    if (gauges->count > 1 && hook != NULL) {
        say_regime(gauges, head, hook, stream);
        update_alerts(gauges, head, time_s, hook, stream);
    }
}

bool gauges_reading(const struct gauges *gauges, size_t column,
                    struct qres_cell cell, uint32_t *decimals,
                    int64_t *number) {
    *decimals = 0;
    return column < gauges->count && gauges_number(cell, decimals, number) &&
           !absent_is(&gauges->columns[column].absent,
                      reading_to_real(*number, *decimals));
}

void gauges_free(struct gauges *gauges) {
    free(gauges->columns);
    qres_buffer_free(&gauges->names);
    qres_buffer_free(&gauges->past);
    *gauges = (struct gauges){0};
}
