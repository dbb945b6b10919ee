/*
 * query_influxql.h: runs InfluxQL statements and continuous queries.
 *
 * Module: query/influxql. Statements are parsed, planned and then run on
 * query/engine.
 */
#ifndef QRES_HOST_QUERY_INFLUXQL_H
#define QRES_HOST_QUERY_INFLUXQL_H

#include "base_collections.h"
#include "output.h"

struct series_cache;

/* ==== InfluxQL (influxql.c) =============================================== */

/*
 * Runs InfluxQL statements on the recorder's archive. `qres query` and the HTTP
 * API both use it. The language is described in docs/reference/influxql.md.
 */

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
    /*
     * Refuses all but SHOW DATABASES, SHOW RETENTION POLICIES and CREATE
     * DATABASE without a policy.
     */
    bool only_adds;
    bool is_anonymous;  /* with it: refuses those SHOW statements too */
    const char *scope;  /* of scope.h; or NULL */
    const char *caller; /* the name of the token; or NULL */
    bool has_secret;    /* log_change() gets only the keywords of statements */
    bool marks_floats;  /* writes 21.0 instead of 21 */
    unsigned timeout_s; /* 0: no limit, as for any request with INTO */
    uint64_t point_max; /* for each statement */
    struct series_cache *cache; /* shared by consecutive requests; or NULL */
    output_sink *write;
    void (*on_warning)(void *context, const char *text); /* or NULL */
    /*
     * Optional. Called before the first statement if any of them can change the
     * state. An error refuses the request.
     */
    int (*before_change)(void *context, struct fault *fault);
    /*
     * Optional. Gets a line before each statement that deletes rows or changes
     * a policy or continuous query, and another if that fails. If it returns
     * false, it is called again once the statement has freed its disk space.
     * With `caller`, the line also enters the record of changes, and only that
     * is tried again.
     */
    bool (*log_change)(const char *state, const char *line);
    const char *origin;  /* who asks, for those lines */
    bool records_damage; /* that it meets, in the reports of `state` */
    void *context;
};

/*
 * Parses all statements, and runs them until one fails. Returns 0 or an error
 * in `fault`: QRES_E_ARG for an invalid or unsupported statement, QRES_E_STATE
 * for one that `is_read_only` or `only_adds` forbids, QRES_E_LIMIT, or that of
 * a file or of `write`. If the text is refused as a whole, nothing is written.
 */
int influxql_run(const struct influxql_request *request, struct fault *fault);
/* The nanoseconds of a unit such as "ms"; 0 if there is no such unit. */
int64_t influxql_unit(struct qres_cell name);

/* ==== Continuous run (continuous_run.c) =================================== */

/* Runs the continuous queries that are due. Spec: spec/continuous.md 3. */

#define CONTINUOUS_RETRY_NS INT64_C(60000000000)

struct continuous_report {
    int64_t next_ns; /* when another run is due */
    uint64_t query_count;
    uint64_t run_count;
    uint64_t failure_count;
    uint64_t row_count;
};

/*
 * Uses the state and time of `request`, and its limits for each run. Failures
 * go to its on_warning(). It waits while another process runs the queries.
 */
struct continuous_report continuous_run(const struct influxql_request *request);

/* ==== MessagePack (message_pack.c) ======================================== */

/* Answers an InfluxQL request in MessagePack. */

#define MESSAGE_PACK_TYPE "application/x-msgpack"

/*
 * As influxql_run() with INFLUXQL_JSON, but writes one MessagePack document
 * after the last statement. The error of a statement is only in that document.
 * Only `write` receives the context of the request.
 */
int message_pack_run(const struct influxql_request *request,
                     struct fault *fault);

#endif
