/*
 * continuous_run.c: runs the continuous queries that are due.
 *
 * Module: query/influxql. Spec: spec/continuous.md 3. A run is recorded after
 * its rows are durable. Repeating it after a crash writes the same rows again.
 */
#include "query_influxql_private.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "continuous_list.h"
#include "row_delivery.h"
#include "state_file.h"
#include "wall_clock.h"

#define CATCH_UP_STEPS  1000
#define CLOCK_IS_SET_NS (INT64_C(1577836800) * SERIES_SECOND_NS) /* 2020 */

#define SHOWN_TIME(time_ns) UTC_TEXT(series_seconds(time_ns), SECOND)

struct continuous_pass {
    const struct influxql_request *request;
    struct continuous_report report;
    uint64_t version; /* of the definitions */
    /* The rest describes the current query. */
    struct continuous_query *entry;
    struct iql_continuous names;
    struct iql_buckets buckets;
    struct iql_buckets runs; /* one is due at the start of each */
    int64_t for_ns;
    bool has_failed;
};

PRINTF_LIKE(2, 3)
static void log_about_query(const struct continuous_pass *pass,
                            const char *format, ...) {
    char text[512];
    int size = snprintf(text, sizeof text, "continuous query %.*s on %.48s ",
                        IQL_SHOWN(pass->names.name), pass->names.database);
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(text + size, sizeof text - (size_t)size, format, arguments);
    va_end(arguments);
    pass->request->on_warning(pass->request->context, text);
}

static int64_t least_ns_of(int64_t a_ns, int64_t b_ns) {
    return a_ns < b_ns ? a_ns : b_ns;
}

static void retry_pass(struct continuous_pass *pass) {
    pass->report.next_ns =
        least_ns_of(pass->report.next_ns,
                    ns_add(pass->request->now_ns, CONTINUOUS_RETRY_NS));
}

/* ---- the schedule ------------------------------------------------------- */

static int64_t next_run_after(const struct continuous_pass *pass,
                              int64_t time_ns) {
    return ns_add(iql_bucket(&pass->runs, time_ns).last, 1);
}

/* The buckets that InfluxDB computes in the runs at those times. */
static struct ns_range window_of_runs(const struct continuous_pass *pass,
                                      struct ns_range runs) {
    int64_t interval_ns = pass->buckets.interval_ns;
    int64_t lead_ns =
        interval_ns - least_ns_of(pass->runs.interval_ns, interval_ns);
    int64_t first_ns = ns_add(runs.first, interval_ns - pass->for_ns - 1);
    int64_t end_ns =
        iql_bucket(&pass->buckets, ns_add(runs.last, lead_ns)).first;

    return (struct ns_range){iql_bucket(&pass->buckets, first_ns).first,
                             ns_add(end_ns, -1)};
}

/* If the clock returns to where it was, older buckets are not recomputed. */
static void follow_clock_change(const struct continuous_pass *pass) {
    struct continuous_query *entry = pass->entry;
    int64_t now_ns = pass->request->now_ns;

    if (entry->done_ns > ns_add(now_ns, HOUR_NS)) {
        log_about_query(pass,
                        "last ran at %s, but the clock went back; it continues "
                        "from %s",
                        SHOWN_TIME(entry->done_ns), SHOWN_TIME(now_ns));
        entry->ahead_ns = entry->done_ns;
        entry->done_ns = now_ns;
    } else if (entry->ahead_ns <= now_ns) {
        if (entry->ahead_ns > ns_add(entry->done_ns, HOUR_NS)) {
            entry->done_ns = entry->ahead_ns;
        }
        entry->ahead_ns = 0;
    }
}

static void skip_runs(const struct continuous_pass *pass, int64_t until_ns) {
    int64_t first_ns = next_run_after(pass, pass->entry->done_ns);

    if (first_ns <= until_ns) {
        log_about_query(pass,
                        "skips its runs from %s to %s; use SELECT INTO if that "
                        "time has rows",
                        SHOWN_TIME(first_ns), SHOWN_TIME(until_ns));
        pass->entry->done_ns = until_ns;
    }
}

/* ---- runs --------------------------------------------------------------- */

/* A failed run would never be repeated, so it uses the readable rows. */
static void tolerate_damage(void *context, const struct fault *error,
                            const struct damage_report *loss) {
    struct iql_query *query = context;

    query->control.damage = (struct fault){0};
    if (loss == NULL && error->result == QRES_E_IO) { /* this is retried */
        (void)fault_set(&query->control.fault, error->result, "%s",
                        error->reason);
    } else if (loss == NULL) {
        damage_record_error(query->request->state, error->result,
                            error->reason);
    }
}

/* Planning consumes a statement, so each run parses its own. */
static int compute_window(struct continuous_pass *pass,
                          struct ns_range window) {
    struct iql_query query;
    struct iql_continuous *continuous;
    uint64_t row_count = 0;

    iql_query_open(&query, pass->request);
    query.control.on_damage = tolerate_damage;
    query.control.context = &query;
    continuous = iql_read_continuous(&query, pass->entry->text);
    if (continuous != NULL) {
        iql_set_time_range(&query, continuous->select, window);
        row_count = iql_store_result(&query, continuous->select, true);
    }
    pass->report.run_count++;
    pass->report.row_count += iql_is_ok(&query) ? row_count : 0;
    pass->report.failure_count += !iql_is_ok(&query);
    if (!iql_is_ok(&query) && !pass->has_failed) {
        pass->has_failed = true;
        log_about_query(
            pass, "failed for %s to %s: %s", SHOWN_TIME(window.first),
            SHOWN_TIME(ns_add(window.last, 1)), query.control.fault.reason);
    }
    iql_query_close(&query);
    return iql_result(&query);
}

/*
 * A step joins only runs whose windows overlap. One window for a whole outage
 * would let fill() invent its readings. The first step is never skipped, as it
 * has the last rows before the outage.
 */
static void run_due_steps(struct continuous_pass *pass) {
    int64_t now_ns = pass->request->now_ns;
    int64_t step_ns =
        pass->for_ns < SERIES_SECOND_NS ? SERIES_SECOND_NS : pass->for_ns;
    int64_t oldest_ns =
        now_ns - least_ns_of(step_ns, now_ns / CATCH_UP_STEPS) * CATCH_UP_STEPS;
    struct ns_range runs;

    while ((runs.first = next_run_after(pass, pass->entry->done_ns)) <=
               now_ns &&
           continuous_list_version(pass->request->state) == pass->version) {
        struct ns_range window;
        int result;

        runs.last = least_ns_of(now_ns, ns_add(runs.first, step_ns - 1));
        runs.last = iql_bucket(&pass->runs, runs.last).first;
        runs.last = runs.last < runs.first ? runs.first : runs.last;
        window = window_of_runs(pass, runs);
        result =
            ns_range_is_empty(window) ? QRES_OK : compute_window(pass, window);
        if (result == QRES_E_IO || result == QRES_E_MEMORY) {
            retry_pass(pass);
            return;
        }
        pass->entry->done_ns = runs.last;
        skip_runs(pass, result == QRES_E_LIMIT ? now_ns : oldest_ns);
    }
}

static void set_schedule(struct continuous_pass *pass,
                         const struct iql_continuous *continuous) {
    pass->runs = pass->buckets = continuous->buckets;
    pass->for_ns = continuous->for_ns != 0 ? continuous->for_ns
                                           : continuous->buckets.interval_ns;
    if (continuous->every_ns != 0) {
        pass->runs.interval_ns = continuous->every_ns;
    }
    if (pass->for_ns < continuous->every_ns) {
        pass->for_ns = continuous->every_ns;
    }
}

/* Returns whether its times have changed. */
static bool run_continuous(struct continuous_pass *pass,
                           struct continuous_query *entry) {
    const struct continuous_query before = *entry;
    const struct iql_continuous *continuous;
    struct iql_query query;

    iql_query_open(&query, pass->request);
    pass->entry = entry;
    pass->has_failed = false;
    pass->names = iql_identify_continuous(&query, entry->text);
    continuous = iql_read_continuous(&query, entry->text);
    if (continuous == NULL) {
        log_about_query(pass, "failed: %s", query.control.fault.reason);
        pass->report.failure_count++;
        retry_pass(pass);
    } else if (continuous->buckets.interval_ns != 0) {
        set_schedule(pass, continuous);
        follow_clock_change(pass);
        run_due_steps(pass);
        pass->report.next_ns = least_ns_of(
            pass->report.next_ns, next_run_after(pass, pass->request->now_ns));
    }
    iql_query_close(&query);
    return entry->done_ns != before.done_ns ||
           entry->ahead_ns != before.ahead_ns;
}

static void fail_pass(struct continuous_pass *pass, const char *effect,
                      const struct fault *fault) {
    char text[sizeof fault->reason + 64];

    (void)snprintf(text, sizeof text, "continuous queries %s: %s", effect,
                   fault->reason);
    pass->request->on_warning(pass->request->context, text);
    pass->report.failure_count++;
    retry_pass(pass);
}

static int run_continuous_list(struct continuous_pass *pass,
                               struct continuous_list *list,
                               struct fault *fault) {
    const char *state = pass->request->state;
    bool is_reset;
    bool has_changed = false;

    pass->version = continuous_list_version(state);
    RETURN_IF_ERROR(continuous_list_read(list, state, fault));
    pass->report.query_count = list->queries.count;
    if (pass->request->now_ns < CLOCK_IS_SET_NS && list->queries.count != 0) {
        return fault_set(fault, QRES_E_STATE,
                         "the clock shows %s; set the system time",
                         SHOWN_TIME(pass->request->now_ns));
    }
    /* An interval may be computed only once, so no row of it can be late. */
    RETURN_IF_ERROR(row_delivery_sync(state, fault));
    is_reset = continuous_list_read_runs(list, state, fault) == QRES_E_DATA;
    if (is_reset) {
        fail_pass(pass, "continue from the current time", fault);
        *fault = (struct fault){0};
    }
    RETURN_IF_ERROR(fault->result);
    for (size_t i = 0; i < list->queries.count; i++) {
        if (is_reset) {
            list->queries.items[i].done_ns = pass->request->now_ns;
        }
        has_changed |= run_continuous(pass, &list->queries.items[i]);
    }
    return has_changed || is_reset
               ? continuous_list_write_runs(list, state, fault)
               : QRES_OK;
}

struct continuous_report
continuous_run(const struct influxql_request *request) {
    struct continuous_pass pass = {.request = request,
                                   .report.next_ns = INT64_MAX};
    struct continuous_list list = {0};
    struct fault fault = {0};
    int lock = state_file_lock(
        STATE_PATH(CONTINUOUS_RUNS_PATH ".lock", request->state), NULL, &fault);

    if (lock >= 0) {
        (void)run_continuous_list(&pass, &list, &fault);
        (void)close(lock);
    }
    if (fault.result != QRES_OK) {
        fail_pass(&pass, "failed, will retry", &fault);
    }
    continuous_list_free(&list);
    return pass.report;
}
