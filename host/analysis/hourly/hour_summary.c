/*
 * hour_summary.c: readings as decimal integers, and their summary for an hour.
 *
 * Module: analysis/hourly.
 */
#include "analysis_hourly.h"

#include <math.h>

#include "text_csv.h"

#define DIGITS_MOST 18
#define READING_END 1e18
#define EXACT_END   1e14 /* a double has no further decimal digit */

static const int64_t units[READING_DECIMALS_MAX + 1] = {
    1, 10, 100, 1000, 10000, 100000, 1000000};

double reading_to_real(int64_t reading, uint32_t decimals) {
    return (double)reading / (double)units[decimals];
}

static bool convert_real(double real, uint32_t *decimals, int64_t *reading) {
    for (uint32_t places = *decimals;; places++) {
        double scaled = real * (double)units[places];

        if (!(fabs(scaled) < READING_END)) {
            return false;
        }
        *reading = (int64_t)(scaled + copysign(0.5, scaled));
        /* The tolerance covers the rounding of `real` and of the product. */
        if (places == READING_DECIMALS_MAX || fabs(scaled) >= EXACT_END ||
            fabs(scaled - (double)*reading) <= fabs(scaled) * 0x1p-51) {
            *decimals = places;
            return true;
        }
    }
}

bool reading_from_value(const struct series_value *value, uint32_t *decimals,
                        int64_t *reading) {
    bool is_signed = value->type == SERIES_INTEGER;
    uint64_t size;

    if (value->type == SERIES_FLOAT) {
        return convert_real(value->real, decimals, reading);
    }
    if (!is_signed && value->type != SERIES_UNSIGNED) {
        return false;
    }
    size = is_signed ? qres_abs64(value->integer) : value->natural;
    if ((double)size * (double)units[*decimals] >= READING_END) {
        return false;
    }
    *reading = (is_signed ? value->integer : (int64_t)size) * units[*decimals];
    return true;
}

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

bool reading_from_cell(struct qres_cell cell, uint32_t *decimals,
                       int64_t *number) {
    if (qres_row_is_quoted(cell)) {
        cell = (struct qres_cell){cell.text + 1, cell.size - 2};
    }
    return read_decimal(cell, decimals, number);
}

void hour_summary_add(struct hour_summary *summary, uint32_t second,
                      int64_t reading, uint32_t decimals) {
    struct sensor_hour *hour = &summary->hour;

    for (; summary->decimals < decimals; summary->decimals++) {
        if (qres_abs64(hour->sum) > INT64_MAX / 10 ||
            qres_abs64(hour->last) > INT64_MAX / 10) {
            *hour = (struct sensor_hour){0};
        }
        hour->sum *= 10;
        hour->last *= 10;
    }
    if (qres_abs64(hour->sum) > INT64_MAX / 4) {
        return;
    }
    if (hour->count == 0) {
        hour->first_s = second;
        hour->same_s = second;
    } else if (reading != hour->last) {
        hour->change_s = hour->changes ? hour->change_s : second;
        hour->same_s = second;
        hour->changes = true;
    }
    hour->last = reading;
    hour->last_s = second;
    hour->sum += reading;
    hour->count++;
}

bool hour_summary_add_value(struct hour_summary *summary, uint32_t second,
                            const struct series_value *value) {
    uint32_t decimals = summary->decimals;
    int64_t reading;

    if (!reading_from_value(value, &decimals, &reading)) {
        return false;
    }
    hour_summary_add(summary, second, reading, decimals);
    return true;
}

void hour_summary_numbers(const struct hour_summary *summary,
                          int64_t out[HOUR_NUMBER_COUNT]) {
    const struct sensor_hour *hour = &summary->hour;
    int64_t change_s = hour->changes ? (int64_t)hour->change_s : -1;
    const int64_t numbers[HOUR_NUMBER_COUNT] = {
        summary->decimals, hour->count,  hour->sum, hour->last,
        hour->first_s,     hour->last_s, change_s,  hour->same_s};

    memcpy(out, numbers, sizeof numbers);
}
