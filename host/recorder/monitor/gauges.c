/*
 * gauges.c: each number of a row is judged by its column's model.
 *
 * Program: qresd.
 */
#include "gauges.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lines.h"
#include "qres/hash.h"

#define DIGITS_MOST   18
#define LATE_MOST     100
#define NO_SECOND     UINT32_MAX
#define HOUR_S        3600
#define DECIMALS_MOST 6 /* more are cut: noise of the text */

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
        } else if (!has_point || places < DECIMALS_MOST) {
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

bool gauges_number(struct qres_cell cell, uint32_t *decimals, int64_t *number) {
    if (qres_row_is_quoted(cell)) {
        cell = (struct qres_cell){cell.text + 1, cell.size - 2};
    }
    return read_decimal(cell, decimals, number);
}

/* The model learns from the 17th sample on; regimes need more, anyway. */
static void judge(struct gauge *gauge, int64_t sample) {
    int64_t error;
    uint64_t spread;

    if (gauge->seen < GAUGE_FIRST) {
        gauge->first[gauge->seen++] = sample;
        if (gauge->seen == GAUGE_FIRST) {
            qres_model_init(&gauge->model, sample,
                            qres_model_scale(gauge->first, GAUGE_FIRST));
            qres_detector_init(&gauge->detector, gauge->model.neuron.shift, 0);
        }
        return;
    }
    error = qres_sub64_wrap(sample, qres_model_predict(&gauge->model));
    spread = qres_model_spread(&gauge->model);
    (void)qres_detector_step(&gauge->detector, sample, error, spread);
    qres_model_learn(&gauge->model, sample);
}

/* ---- hours -------------------------------------------------------------- */

static double value_of(int64_t sample, uint32_t decimals) {
    static const double units[DECIMALS_MOST + 1] = {1,   10,  1e2, 1e3,
                                                    1e4, 1e5, 1e6};

    return (double)sample / units[decimals];
}

/* Whether it is -9999 or the like, as far as one can know by now. */
static bool stands_for_nothing(struct gauge *gauge, int64_t sample) {
    double value = value_of(sample, gauge->decimals);

    absent_look(&gauge->absent, &value, 1);
    gauge->absent.has_low = false;
    gauge->absent.has_high = false;
    if (gauge->seen == GAUGE_FIRST) {
        absent_decide(&gauge->absent, 1);
    }
    return absent_is(&gauge->absent, value);
}

static void count_in(struct sensor_hour *hour, uint32_t second,
                     int64_t sample) {
    if (qres_abs64(hour->sum) > INT64_MAX / 4) {
        return;
    }
    if (hour->count == 0) {
        hour->first_s = second;
        hour->same_s = second;
    } else if (sample != hour->last) {
        hour->change_s = hour->changes ? hour->change_s : second;
        hour->same_s = second;
        hour->changes = true;
    }
    hour->last = sample;
    hour->last_s = second;
    hour->sum += sample;
    hour->count++;
}

void gauges_end_hour(struct gauges *gauges) {
    struct qres_cell head = {gauges->names.data, gauges->names.size};
    struct qres_cell name;

    for (size_t i = 0;
         i < gauges->count && qres_row_next_cell(&head, ',', &name); i++) {
        struct gauge *gauge = &gauges->columns[i];

        if (gauge->hour.count != 0) { /* lost if memory runs out */
            (void)hour_batch_add(&gauges->past, gauges->hour * HOUR_S, name,
                                 gauge->decimals, &gauge->hour);
        }
        gauge->hour = (struct sensor_hour){0};
    }
}

/* ---- cells -------------------------------------------------------------- */

/* Finer steps: its model begins anew, its hour goes on. */
static void refine(struct gauge *gauge, uint32_t decimals) {
    struct sensor_hour hour = gauge->hour;

    for (uint32_t i = gauge->decimals; i < decimals; i++) {
        if (qres_abs64(hour.sum) > INT64_MAX / 10) {
            hour = (struct sensor_hour){0};
        }
        hour.sum *= 10;
        hour.last *= 10;
    }
    *gauge = (struct gauge){
        .decimals = decimals, .hour = hour, .absent = gauge->absent};
}

static void take_cell(struct gauge *gauge, struct qres_cell name,
                      struct qres_cell cell, uint32_t second, struct hook *hook,
                      const char *stream) {
    uint32_t decimals = gauge->decimals;
    int64_t sample;
    int is_still;

    if (!gauges_number(cell, &decimals, &sample)) {
        return;
    }
    if (decimals != gauge->decimals) {
        refine(gauge, decimals);
    }
    if (!stands_for_nothing(gauge, sample) && second != NO_SECOND) {
        count_in(&gauge->hour, second, sample);
    }
    judge(gauge, sample);
    is_still = qres_still_step(&gauge->still, sample);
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
    struct qres_cell name;

    for (size_t i = 0;
         i < gauges->count && qres_row_next_cell(&head, ',', &name); i++) {
        if (gauges->columns[i].detector.regime != QRES_REGIME_STORM) {
            continue;
        }
        storms++;
        if (size + name.size + 3 < sizeof names) {
            size += (size_t)snprintf(names + size, sizeof names - size,
                                     "%s%.*s", size == 0 ? "" : ", ",
                                     (int)name.size, (const char *)name.text);
        }
    }
    if (!gauges->is_storm && storms != 0 && 4 * storms >= gauges->count - 1) {
        gauges->is_storm = true;
        hook_tell(hook, "storm", stream, "anomaly detected in column%s %s",
                  storms == 1 ? "" : "s", names);
    } else if (gauges->is_storm && storms == 0) {
        gauges->is_storm = false;
        hook_tell(hook, "calm", stream,
                  "anomaly ended; no column is anomalous");
    }
}

static void begin(struct gauges *gauges, struct qres_cell head, uint32_t sum) {
    free(gauges->columns);
    gauges->count = qres_row_count_cells(head, ',');
    gauges->columns = calloc(gauges->count + 1, sizeof *gauges->columns);
    gauges->count = gauges->columns == NULL ? 0 : gauges->count;
    gauges->head = sum;
    gauges->names.size = 0;
    if (qres_buffer_put(&gauges->names, head.text, head.size) != QRES_OK) {
        gauges->count = 0;
    }
    gauges->is_storm = false;
    gauges->hour = INT64_MIN;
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
    int64_t hour = time_s / HOUR_S - (time_s % HOUR_S < 0);
    struct qres_cell names = head;
    struct qres_cell name;
    struct qres_cell cell;
    uint32_t second = (uint32_t)(time_s - hour * HOUR_S);

    if (gauges->columns == NULL || sum != gauges->head) {
        begin(gauges, head, sum);
    }
    second = is_of_hour(gauges, hour) ? second : NO_SECOND;
    for (size_t i = 0;
         i < gauges->count && qres_row_next_cell(&names, ',', &name) &&
         qres_row_next_cell(&row, ',', &cell);
         i++) {
        if (i != 0) { /* the time */
            take_cell(&gauges->columns[i], name, cell, second, hook, stream);
        }
    }
    if (gauges->count > 1 && hook != NULL) {
        say_regime(gauges, head, hook, stream);
    }
}

bool gauges_reading(const struct gauges *gauges, size_t column,
                    struct qres_cell cell, uint32_t *decimals,
                    int64_t *number) {
    *decimals = 0;
    return column < gauges->count && gauges_number(cell, decimals, number) &&
           !absent_is(&gauges->columns[column].absent,
                      value_of(*number, *decimals));
}

void gauges_free(struct gauges *gauges) {
    free(gauges->columns);
    qres_buffer_free(&gauges->names);
    hour_batch_free(&gauges->past);
    *gauges = (struct gauges){0};
}
