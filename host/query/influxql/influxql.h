/*
 * influxql.h: runs InfluxQL statements on the recorder's archive.
 *
 * Module: query/influxql. `qres query` and the HTTP API both use it. The
 * language is described in docs/reference/influxql.md.
 */
#ifndef QRES_INFLUXQL_H
#define QRES_INFLUXQL_H

#include "damage_report.h"
#include "output.h"
#include "buffer.h"

#define INFLUXQL_TEXT_MAX   65536 /* bytes of all statements */
#define INFLUXQL_SPILL_SIZE 128   /* bytes of a temporary file for each point */

enum influxql_format {
    INFLUXQL_JSON, /* the response of InfluxDB, with the errors of statements */
    INFLUXQL_CSV,
    INFLUXQL_JSON_LINES
};

struct influxql_request {
    const char *state; /* directory */
    struct qres_cell text;
    const char *database; /* the default of the statements; NULL or "": none */
    const char *policy;   /* the same */
    const char
        *parameters; /* a JSON object with the values of $NAME; the same */
    int64_t now_ns;
    int64_t epoch_ns; /* the unit of timestamps; 0: RFC 3339 */
    enum influxql_format format;
    bool is_read_only; /* refuses all but SHOW, and SELECT without INTO */
    /* With it: skips CREATE DATABASE, which release 0.4 accepted by GET. */
    bool skips_creation;
    /* With it: each stream is a measurement, under its listed name. */
    bool names_streams;
    bool marks_floats;  /* writes 21.0 instead of 21 */
    unsigned timeout_s; /* 0: no limit, as for any request with INTO */
    uint64_t point_max; /* for each statement */
    output_sink *write;
    void (*on_warning)(void *context, const char *text); /* or NULL */
    /*
     * Optional. Called before the first statement if any of them can change the
     * state. An error refuses the request.
     */
    int (*before_change)(void *context, struct fault *fault);
    damage_callback *on_damage; /* besides the warning; or NULL */
    void *damage_context;
    void *context;
};

/*
 * Parses all statements, and runs them until one fails. Returns 0 or an error
 * in `fault`: QRES_E_ARG for an invalid or unsupported statement, QRES_E_STATE
 * for one that `is_read_only` forbids, QRES_E_LIMIT, or that of a file or of
 * `write`. If the text is refused as a whole, nothing is written.
 */
int influxql_run(const struct influxql_request *request, struct fault *fault);
/* The nanoseconds of a unit such as "ms"; 0 if there is no such unit. */
int64_t influxql_unit(struct qres_cell name);

#endif
