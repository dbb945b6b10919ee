/*
 * sensor_review.h: the sensor check of all tables, or of one stream's series.
 *
 * Module: recorder/monitor. A sensor is a field of a device or a column of a
 * table. Sensors with the same name are compared with each other, in groups of
 * bounded size, as are those whose name is unique.
 */
#ifndef QRESD_SENSOR_REVIEW_H
#define QRESD_SENSOR_REVIEW_H

#include "findings.h"
#include "series_log.h"
#include "settings.h"

#define REVIEW_GROUP_MAX   24 /* series that are compared with each other */
#define REVIEW_MEMORY_SIZE ((size_t)9 << 20)
#define REVIEW_EXACT_MAX   2000000

struct review_request {
    const char *state;
    int64_t now_s;
    const char *saved_path; /* for the results of completed days; or NULL */
    /* The rest applies to series. */
    const struct series_log *log; /* NULL: the check reads the logs */
    size_t memory_size;  /* for summaries; more are read in several passes */
    uint64_t exact_max;  /* values; more are read from their rollups */
    uint64_t series_max; /* further series are not checked */
};

/*
 * Both add to findings that have only a clock and a focus so far. The device of
 * a table's finding is the index of its stream in the settings.
 */
int sensor_review_tables(const struct review_request *request,
                         const struct settings *settings,
                         struct findings *findings);
int sensor_review_series(const struct review_request *request,
                         const char *stream, struct findings *findings,
                         struct fault *fault);

#endif
