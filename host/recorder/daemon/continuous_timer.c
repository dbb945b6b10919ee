/*
 * continuous_timer.c: starts a child process when continuous queries are due.
 *
 * Module: recorder/daemon. Spec: spec/continuous.md 3.
 */
#include "recorder_daemon.h"

#include <inttypes.h>
#include <signal.h>

#include "continuous_list.h"
#include "own_program.h"
#include "protocol_http.h"
#include "wall_clock.h"

#define SYNC_MARGIN_MS 1000

static void log_continuous(void *context, const char *text) {
    (void)context;
    news("%s", text);
}

int continuous_child_run(char **words) {
    const struct influxql_request request = {
        .state = words[0],
        .now_ns = strtoll(words[1], NULL, 10),
        .timeout_s = (unsigned)strtoul(words[2], NULL, 10),
        .point_max = strtoul(words[3], NULL, 10),
        .on_warning = log_continuous};
    const struct continuous_report report = continuous_run(&request);

    return printf("%" PRId64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
                  "\n",
                  report.next_ns, report.query_count, report.run_count,
                  report.failure_count, report.row_count) < 0;
}

static void on_continuous_end(void *context,
                              const struct child_result *result) {
    struct continuous_timer *timer = context;
    char *rest = result->output;

    if (result->size != 0) {
        timer->total.next_ns = strtoll(rest, &rest, 10);
        timer->total.query_count = strtoull(rest, &rest, 10);
        timer->total.run_count += strtoull(rest, &rest, 10);
        timer->total.failure_count += strtoull(rest, &rest, 10);
        timer->total.row_count += strtoull(rest, &rest, 10);
    } else if (!timer->is_stopped) {
        timer->total.failure_count++;
        news("continuous queries failed, will retry: their process %s",
             result->failure);
    }
}

static void start_continuous(struct continuous_timer *timer,
                             const struct source_set *set) {
    char now[24];
    char seconds[16];
    char points[16];
    const char *const words[] = {set->config.state, now, seconds, points, NULL};
    const struct child_config config = {.loop = set->config.hook->loop,
                                        .subcommand = CONTINUOUS_OPTION,
                                        .arguments = words,
                                        .priority = UV_PRIORITY_BELOW_NORMAL,
                                        .ends_with_parent = true,
                                        .output_max = 128,
                                        .on_end = on_continuous_end,
                                        .context = timer};
    int error;

    (void)snprintf(now, sizeof now, "%lld", (long long)timer->started_ns);
    (void)snprintf(seconds, sizeof seconds, "%u",
                   set->settings->max_query_seconds);
    (void)snprintf(points, sizeof points, "%u",
                   set->settings->max_query_points);
    error = own_program_start(&timer->child, config);
    if (error != 0) {
        timer->total.failure_count++;
        news("continuous queries failed, will retry: cannot start their "
             "process: %s",
             uv_strerror(error));
    }
}

void continuous_timer_tick(struct continuous_timer *timer,
                           const struct source_set *set) {
    uint64_t version = continuous_list_version(set->config.state);
    /* Queries see the rows of configured sources only after their sync. */
    int64_t delay_ms =
        set->settings->count == 0
            ? 0
            : (int64_t)settings_sync_ms(set->settings) + SYNC_MARGIN_MS;
    int64_t now_ns = wall_clock_ns() - delay_ms * 1000000;

    if (version == 0) {
        timer->total.query_count = 0;
    } else if (timer->child == NULL &&
               (version != timer->version || now_ns >= timer->total.next_ns ||
                now_ns < timer->started_ns)) {
        timer->version = version;
        timer->started_ns = now_ns;
        timer->total.next_ns = now_ns + CONTINUOUS_RETRY_NS;
        start_continuous(timer, set);
    }
}

void continuous_timer_stop(struct continuous_timer *timer) {
    timer->is_stopped = true;
    child_kill(timer->child, SIGKILL);
}

void continuous_timer_write_metrics(const struct continuous_timer *timer,
                                    FILE *out) {
    if (timer->version == 0) {
        return;
    }
    metric_write_one(out, "qres_continuous_queries", "gauge",
                     "Continuous queries in the state directory.",
                     (double)timer->total.query_count);
    metric_write_one(out, "qres_continuous_query_runs_total", "counter",
                     "Runs of continuous queries, including failed ones.",
                     (double)timer->total.run_count);
    metric_write_one(out, "qres_continuous_query_failures_total", "counter",
                     "Failures of continuous queries; the log has the reasons.",
                     (double)timer->total.failure_count);
    metric_write_one(out, "qres_continuous_query_rows_total", "counter",
                     "Rows that continuous queries wrote.",
                     (double)timer->total.row_count);
}
