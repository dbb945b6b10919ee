/*
 * forecast_report.h: the forecast of a stream or file, as users receive it.
 *
 * Module: analysis/hourly. `qres forecast` and the HTTP API both use it.
 */
#ifndef QRES_FORECAST_REPORT_H
#define QRES_FORECAST_REPORT_H

#include "fleet_weights.h"
#include "json_writer.h"

#define FORECAST_NOTES_MAX 9
#define FORECAST_NOTE_SIZE 400
#define FORECAST_TIME_SIZE 32

struct forecast_report {
    const char *source; /* that of the request */
    struct hourly_series series;
    size_t known; /* hours with a value */
    struct fleet_weights fleet;
    bool has_fleet;
    bool is_stale; /* the data ends hours before the present */
    unsigned hours;
    struct forecast_point points[FORECAST_HOURS_MAX]; /* [hours] */
    /* Sentences that explain the choice of methods, and warnings. */
    char notes[FORECAST_NOTES_MAX][FORECAST_NOTE_SIZE];
    unsigned note_count;
};

/*
 * Forecasts the 1 to FORECAST_HOURS_MAX hours after the last hourly mean. For a
 * stream it considers the fleet's weights, whose column is then the default.
 *
 * Returns 0, or an error of hourly_series_read() or forecaster_init().
 */
int forecast_report_make(struct forecast_report *report,
                         const struct hourly_request *request, unsigned hours,
                         struct fault *fault);

/* Writes one JSON object; docs/openapi.json describes it. */
void forecast_report_write(const struct forecast_report *report,
                           struct json *json);

/* The start of the hour that is `hours` after the last mean, in ISO 8601. */
void forecast_report_time(const struct forecast_report *report, unsigned hours,
                          char out[FORECAST_TIME_SIZE]);

const char *forecast_method_name(enum forecast_method method);

#endif
