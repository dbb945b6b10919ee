/*
 * hour_summary.c: readings as decimal integers, and their summary for an hour.
 *
 * Module: series/hours.
 */
#include "hour_summary.h"

#include <math.h>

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
