/*
 * analysis_hourly.h: hourly summaries of series, and forecasts from them.
 *
 * Module: analysis/hourly.
 */
#ifndef QRES_HOST_ANALYSIS_HOURLY_H
#define QRES_HOST_ANALYSIS_HOURLY_H

#include <stdbool.h>
#include <stddef.h>

#include "base_collections.h"
#include "qres-files.h"
#include "store_row.h"
#include "watcher.h"

struct json;
struct segment_summary;
struct series_scan;

/* ==== Hour summary (hour_summary.c) ======================================= */

/* Readings as decimal integers, and their summary for an hour. */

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

/* ==== Hour track (hour_track.c) =========================================== */

/*
 * The hourly summaries of one series, packed in memory. An hour takes about 10
 * bytes, or 3 if it has a single reading.
 */

/* Zeroed is empty. The caller adds readings to `open`, and frees `bytes`. */
struct hour_track {
    struct hour_summary open;
    int64_t hour; /* of `open`, since 1970 */
    int64_t packed_hour;
    int64_t packed_last;
    struct qres_buffer bytes;
    uint32_t size; /* that the bytes require */
    uint32_t hour_count;
};

/* Shared by tracks, which only measure their hours once it is exceeded. */
struct track_budget {
    size_t size;
    size_t size_max;
    int64_t last_s; /* of the latest reading in any of them */
};

/* Packs the open hour and opens another. Both return 0 or QRES_E_MEMORY. */
int hour_track_turn(struct hour_track *track, int64_t hour,
                    struct track_budget *budget);
/* Adds the packed hours to a sensor. */
int hour_track_unpack(const struct hour_track *track,
                      const struct sensor_clock *clock, struct sensor *sensor);

/* ==== Series hours (series_hours.c) ======================================= */

/*
 * Hourly summaries of series, computed from the stored rows. Stored summaries
 * would be larger than the rows of a device that reports hourly. Computed ones
 * also count a late row in its own hour, and a retry once.
 */

/*
 * Passes `put` an untagged row for each series and hour that has a number, in
 * time order, for the hours that start in the time range of a new scan. Its
 * fields are HOURS_FIELDS: a string and then integers.
 *
 * Returns 0, an error of "Series scan" in series_scan.h, or the result of
 * `put`.
 */
int series_hours_read(struct series_scan *scan, series_row_put *put,
                      void *context, struct fault *fault);
/* Fills an empty schema with those fields. Returns 0 or QRES_E_MEMORY. */
int series_hours_schema(struct segment_summary *schema);

/* ==== Series name (series_name.c) ========================================= */

/*
 * The name of a series, FIELD{KEY}, such as temp{device=a}. A series without a
 * key has the name of its field.
 */

#define SERIES_FULL_NAME_SIZE (SERIES_NAME_MAX + SERIES_KEY_MAX + 2)
#define SERIES_LABEL_MAX      200 /* bytes */
#define SERIES_LABEL_SIZE     (SERIES_LABEL_MAX + 1)

/* The exact name, in `out` and not terminated. */
struct qres_cell series_name_join(struct qres_cell field, struct qres_cell key,
                                  uint8_t out[SERIES_FULL_NAME_SIZE]);
/* Whether `name` ends with {KEY}, or, for the empty key, has no such end. */
bool series_name_has_key(const char *name, struct qres_cell key);
/* Whether `name` is the exact name. */
bool series_name_is(const char *name, struct qres_cell field,
                    struct qres_cell key);
/*
 * The name for logs, events and metrics. Each byte of a control character or of
 * invalid UTF-8 becomes \xNN. Returns false if the name was too long; it then
 * ends with "..." and a checksum, which keeps different names apart.
 */
bool series_name_label(struct qres_cell field, struct qres_cell key,
                       char out[SERIES_LABEL_SIZE]);

/* ==== Forecast model (forecast_model.c) =================================== */

/*
 * The inputs and the linear model of one forecast horizon. Spec:
 * spec/forecasting.md 2 and 3.
 */

#define FORECAST_HOURS_MAX    24 /* horizons */
#define FORECAST_INPUT_COUNT  9
#define FORECAST_LOOKBACK     48 /* hours */
#define FORECAST_EXAMPLES_MIN 48 /* for a fit */

struct forecast_origin;

/* ==== Forecast blend (forecast_blend.c) =================================== */

/*
 * Seasonal rules, and weighted means of several methods. Spec:
 * spec/forecasting.md 5.2 to 5.4.
 */

/* Among methods that test equally well, the earlier one is preferred. */
enum forecast_method {
    FORECAST_PERSISTENCE,
    FORECAST_OWN,
    FORECAST_FLEET,
    FORECAST_WEEKLY_MEDIAN,
    FORECAST_DAILY_MEDIAN,
    FORECAST_LAST_WEEK,
    FORECAST_YESTERDAY,
    FORECAST_DAILY_PROFILE,
    FORECAST_WEEKLY_CHANGE,
    FORECAST_DAILY_CHANGE,
    FORECAST_COMBINED /* of those above */
};

#define FORECAST_PART_COUNT ((size_t)FORECAST_COMBINED)

struct forecast_blend {
    double shares[FORECAST_PART_COUNT]; /* their sum is 1 */
    double value;
    double radius; /* of the 90 % interval */
    double error;  /* in the tests; persistence has 1. NAN: undefined */
    unsigned tests;
    enum forecast_method method;
};

struct forecast_blender;

/* ==== Forecaster (forecaster.c) =========================================== */

/*
 * Forecasts of hourly values, by the method that tests best. Spec:
 * spec/forecasting.md 4 and 5.
 */

#define FORECAST_HISTORY_MIN  24        /* hours with a value, to forecast */
#define FORECAST_HISTORY_MAX  (90 * 24) /* older hours are ignored */
#define FORECAST_SHARING_MIN  (14 * 24) /* hours with a value, to submit */
#define FORECAST_EVIDENCE_MIN 72        /* test forecasts, to verify a method */

/* For each horizon, its weights and the logarithm of its error quantile. */
#define FORECAST_HORIZON_LENGTH 10
#define FORECAST_VECTOR_LENGTH  240

struct forecast_fleet {
    const double *vector; /* [FORECAST_VECTOR_LENGTH]; NULL: there is none */
    /* It was fitted to this quantity, so it is used until it tests badly. */
    bool is_trusted;
};

/* The forecast for one horizon. */
struct forecast_point {
    struct forecast_blend blend;
    double low; /* the ends of the 90 % interval */
    double high;
    /* Mean absolute errors in the tests; persistence has 1. NAN: untested. */
    double own_error;
    double fleet_error;
    unsigned tests;   /* forecasts of past hours that were compared */
    bool is_verified; /* the choice rests on FORECAST_EVIDENCE_MIN tests */
};

struct forecaster {
    struct forecast_origin *origins; /* [count]; the last is the present */
    double *errors;                  /* scratch memory */
    struct forecast_blender *blender;
    double floor; /* of forecasts: 0, or -INFINITY after a negative value */
    size_t count;
    size_t known; /* hours with a value */
};

/*
 * Prepares forecasts from the last of `count` consecutive hourly values, which
 * must be known. Missing hours are NAN.
 *
 * Returns 0, QRES_E_STATE with fewer than FORECAST_HISTORY_MIN values, or
 * QRES_E_MEMORY. Call forecaster_free() in any case.
 */
int forecaster_init(struct forecaster *forecaster, const double *values,
                    size_t count, struct fault *fault);
void forecaster_free(struct forecaster *forecaster);

/* Forecasts 1 to FORECAST_HOURS_MAX hours ahead. */
void forecaster_predict(struct forecaster *forecaster,
                        const struct forecast_fleet *fleet, unsigned hours,
                        struct forecast_point *point);

/*
 * Fits the vector that a member submits to a forecast swarm. Returns 0, or
 * QRES_E_STATE if the history is too short, too sparse or constant.
 */
int forecaster_fit_vector(struct forecaster *forecaster,
                          double vector[FORECAST_VECTOR_LENGTH],
                          struct fault *fault);

/* ==== Hourly series (hourly_series.c) ===================================== */

/*
 * The recent hourly means of one column of a stream or file. Spec:
 * spec/forecasting.md 1.
 */

#define HOURLY_NAME_SIZE 256

struct hourly_request {
    const char *state;  /* directory of a recorder; NULL: `source` is a file */
    const char *source; /* name of a stream, or path */
    /* A name, an index or FIELD{KEY}; NULL: the first one with numbers. */
    const char *column;
    struct qres_options reading; /* for a file */
    int64_t now_s; /* timestamps more than a day after it are ignored */
};

struct hourly_series {
    double values[FORECAST_HISTORY_MAX]; /* oldest first; NAN: no value */
    size_t count;                        /* the last value is known */
    int64_t last_s;                      /* start of the last hour */
    char column[HOURLY_NAME_SIZE];
    bool is_first_column; /* of those with numbers */
    bool has_zone;        /* otherwise times are those of an unknown clock */
    bool has_negative;    /* in any row that was read */
    uint64_t rows;
    uint64_t skipped_rows; /* without a usable number or timestamp */
};

/*
 * Reads the rows in batches, so memory does not grow with their number.
 *
 * Returns 0, QRES_E_FOUND if there is no such stream or file, QRES_E_ARG if the
 * column or the timestamps are missing, or an error of the file reader.
 */
int hourly_series_read(struct hourly_series *series,
                       const struct hourly_request *request,
                       struct fault *fault);

/* ==== Fleet weights (fleet_weights.c) ===================================== */

/*
 * The global model of a forecast swarm in a state directory. Spec:
 * spec/forecasting.md 7. The recorder writes the file, and forecasts read it
 * whether or not the recorder is running.
 */

struct fleet_weights {
    char swarm[HOURLY_NAME_SIZE];
    /* What this node contributes or will contribute to the swarm. */
    char stream[HOURLY_NAME_SIZE]; /* "": it records none */
    char column[HOURLY_NAME_SIZE]; /* "": the first one with numbers */
    char digest[65];               /* hexadecimal */
    int64_t time_s;                /* when the model was completed */
    unsigned members;
    double vector[FORECAST_VECTOR_LENGTH];
};

/* Replaces the file atomically and durably. Returns 0 or an I/O error. */
int fleet_weights_write(const struct fleet_weights *weights, const char *state,
                        struct fault *fault);

/* ==== Forecast report (forecast_report.c) ================================= */

/*
 * The forecast of a stream or file, as users receive it. `qres forecast` and
 * the HTTP API both use it.
 */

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
