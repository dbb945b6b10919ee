/*
 * anomaly_scan.h: finds the anomalies in the series of a file.
 *
 * Module: analysis/detection. The tables are interpreted as by `qres watch`,
 * except that timestamps are optional.
 */
#ifndef QRES_HOST_ANOMALY_SCAN_H
#define QRES_HOST_ANOMALY_SCAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "anomaly_events.h"
#include "qres/waveform.h"
#include "watch_tables.h"

/* The Python package declares these structs too. */
struct anomaly_request {
    const char *const *paths; /* [path_count] */
    size_t path_count;
    const struct qres_options *options; /* as for watch_tables_read() */
    const char *sensor;                 /* likewise */
    const char *const
        *columns;         /* NULL-terminated names or indices; NULL: all */
    uint32_t sensitivity; /* Q8; 0: the default */
    bool skips_shape;     /* omits the tests of qres/waveform.h */
};

struct anomaly_finding {
    uint64_t row;    /* from 0; continues through consecutive files */
    int64_t time_ns; /* since 1970 UTC, or NO_TIME */
    int32_t offset_s;
    bool has_zone;
    double value;
    double score;
    const char *kind;
    char reason[ANOMALY_REASON_SIZE];
    uint32_t series; /* index in the scan */
    uint32_t device; /* index of the device's first series */
    struct anomaly_evidence evidence;
    enum anomaly_verdict verdict;
};

ARRAY_STRUCT(anomaly_findings, struct anomaly_finding);

/* Findings of one device, by time; the first one opened the event. */
struct anomaly_group {
    struct anomaly_finding **findings; /* [count] */
    size_t count;
};

ARRAY_STRUCT(anomaly_groups, struct anomaly_group);

struct anomaly_series {
    const char *name; /* NULL: not selected */
    uint64_t samples;
    struct anomaly_findings findings;
    uint32_t device;
    uint32_t device_size; /* in a device's first series: its checked series */
    struct anomaly_history history;
    struct qres_anomaly detector;
    struct qres_waveform waveform;
};

struct anomaly_scan {
    struct watch_tables tables;
    struct anomaly_series *series; /* [series_count], like tables.columns */
    size_t series_count;
    struct anomaly_groups events;            /* by time */
    struct anomaly_findings escalations;     /* shown only in events */
    ARRAY(struct anomaly_finding *) members; /* storage for the events */
    uint32_t sensitivity;
    bool skips_shape;
};

/*
 * Returns 0, an error of watch_tables_open(), or QRES_E_ARG if a selected
 * column is missing or no column is numeric. Skipped rows and ambiguous dates
 * are notices. The paths must outlive the scan, unless only results are read.
 */
int anomaly_scan_open(struct anomaly_scan **scan,
                      const struct anomaly_request *request,
                      struct qres_error *error);
/* Accepts NULL. */
void anomaly_scan_close(struct anomaly_scan *scan);

#endif
