/*
 * series_values.h: the recent numbers of one series of a stream.
 *
 * Module: analysis/forecast.
 */
#ifndef QRES_SERIES_VALUES_H
#define QRES_SERIES_VALUES_H

#include "hourly_series.h"

struct series_values {
    const char *state;
    const char *stream;
    int64_t end_s;  /* later rows are ignored */
    int64_t span_s; /* before the stream's last row, or before `end_s` */
    /* FIELD{KEY}. If it is empty, it becomes the first series with a number. */
    char name[HOURLY_NAME_SIZE];
    char example[HOURLY_NAME_SIZE]; /* out: a series that has numbers, or "" */
    unsigned damaged_files;         /* out */
    void (*put)(void *context, double time_s, double value);
    void *context;
};

/* A stream without series has no values. Returns 0 or an error of the scan. */
int series_values_read(struct series_values *values, struct fault *fault);

#endif
