/*
 * hour_summary.h: readings as decimal integers, and their summary for an hour.
 *
 * Module: analysis/hourly.
 */
#ifndef QRES_HOUR_SUMMARY_H
#define QRES_HOUR_SUMMARY_H

#include "series_row.h"
#include "watch_sensor.h"

#define READING_DECIMALS_MAX 6
#define HOUR_SECONDS         3600

/* Of STREAM.hours. Names that end in _s are seconds of the hour, or -1. */
#define HOURS_FIELDS                                                           \
    "column,decimals,readings,sum,last,first_s,last_s,change_s,same_s"
#define HOUR_NUMBER_COUNT 8 /* the fields after the first */

/* Zeroed is empty. */
struct hour_summary {
    struct sensor_hour hour; /* in units of 10^-decimals */
    uint32_t decimals;
};

/*
 * Converts a number to units of 10^-decimals, and raises `decimals` if the
 * number has more. Returns false, and changes nothing, for a null, a Boolean, a
 * string, or a result of 19 digits or more.
 */
bool reading_from_value(const struct series_value *value, uint32_t *decimals,
                        int64_t *reading);
/* The same for a CSV cell with a plain decimal number. */
bool reading_from_cell(struct qres_cell cell, uint32_t *decimals,
                       int64_t *number);
double reading_to_real(int64_t reading, uint32_t decimals);

/* Rounds down to hours since 1970. */
static inline int64_t hour_of_second(int64_t time_s) {
    return time_s / HOUR_SECONDS - (time_s % HOUR_SECONDS < 0);
}

/*
 * Adds the latest reading, which has at least the decimals of the summary.
 * Readings that would overflow the sum are not counted.
 */
void hour_summary_add(struct hour_summary *summary, uint32_t second,
                      int64_t reading, uint32_t decimals);
/* The same for a value. Returns false if that is not a reading. */
bool hour_summary_add_value(struct hour_summary *summary, uint32_t second,
                            const struct series_value *value);
/* The numbers of its row in STREAM.hours. */
void hour_summary_numbers(const struct hour_summary *summary,
                          int64_t out[HOUR_NUMBER_COUNT]);

#endif
