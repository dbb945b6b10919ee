/*
 * query_child.c: the child process that runs a query for the HTTP API.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "analysis_hourly.h"
#include "archive_query.h"
#include "base_collections.h"
#include "base_json.h"
#include "base_os.h"
#include "hook.h"
#include "query_influxql.h"
#include "sensor_review.h"
#include "series_snapshot.h"
#include "wall_clock.h"

#define PIECE_SIZE  65536
#define RELEASE_MS  1000 /* without a query, until free memory is returned */
#define DAY_MS      INT64_C(86400000)
#define TIME_MAX_MS INT64_C(9000000000000) /* fits 64 bits as nanoseconds */

/* The client gets either rows or one refusal. */
struct answer {
    bool is_begun;
    struct fault fault;
};

static int send_rows(void *context, const void *bytes, size_t size) {
    struct answer *answer = context;

    if (!answer->is_begun) {
        (void)putchar('y');
        answer->is_begun = true;
    }
    return fwrite(bytes, 1, size, stdout) == size ? QRES_OK : QRES_E_IO;
}

static void prepare_output(void) {
    static char piece[PIECE_SIZE];

    (void)signal(SIGPIPE, SIG_DFL);              /* the client may be gone */
    (void)setvbuf(stderr, NULL, _IOLBF, BUFSIZ); /* the recorder shares it */
    (void)setvbuf(stdout, piece, _IOFBF, sizeof piece);
}

/* ---- routes of a stream, which return the status and code of a refusal -- */

/* Whether a word starts with `name`. `*value` is the rest, or NULL if empty. */
static bool take_parameter(const char *word, const char *name,
                           const char **value) {
    size_t size = strlen(name);

    if (strncmp(word, name, size) != 0) {
        return false;
    }
    *value = word[size] != '\0' ? word + size : NULL;
    return true;
}

static const char *answer_samples(struct answer *answer, char **words) {
    const char *where[QUERY_WHERE_MAX];
    struct query_request request = {.state = words[0],
                                    .stream = words[2],
                                    .where = where,
                                    .form = QRES_CSV,
                                    .prefix = "",
                                    .write = send_rows,
                                    .records_damage = true,
                                    .context = answer};
    struct archive_query *query = NULL;
    const char *parameter = "";
    struct query_counts counts;
    int result;

    for (words += 3; *words != NULL; words++) {
        if (strncmp(*words, "where=", strlen("where=")) == 0 &&
            request.where_count < QUERY_WHERE_MAX) {
            where[request.where_count++] = *words + strlen("where=");
        } else if (strcmp(*words, "form=csv") == 0 ||
                   strcmp(*words, "form=spreadsheet") == 0) {
            request.form = QRES_CSV;
            request.escapes_formulas = strcmp(*words, "form=csv") != 0;
        } else if (strcmp(*words, "form=jsonl") == 0) {
            request.form = QRES_JSONL;
        } else if (!take_parameter(*words, "from=", &request.from) &&
                   !take_parameter(*words, "to=", &request.to) &&
                   !take_parameter(*words, "columns=", &request.columns)) {
            (void)fault_set(&answer->fault, QRES_E_ARG,
                            "invalid query parameter: expected from=TIME, "
                            "to=TIME, columns=A,B, form=csv, form=spreadsheet, "
                            "form=jsonl, or at most 16 times where=TAG=VALUE");
            return "400 word";
        }
    }
    result = archive_query_open(&query, &request, &parameter, &answer->fault);
    if (result == QRES_OK) {
        result = archive_query_run(query, &counts, &answer->fault);
    }
    archive_query_close(query);
    if (result == QRES_OK) {
        return NULL;
    }
    return result == QRES_E_FOUND              ? "404 stream"
           : result != QRES_E_ARG              ? "500 damaged"
           : strcmp(parameter, "columns") == 0 ? "400 column"
           : strcmp(parameter, "where") == 0   ? "400 query"
                                               : "400 time";
}

static const char *explain_result(struct answer *answer, int result) {
    if (result != QRES_E_FOUND) {
        return result == QRES_OK ? NULL : "500 damaged";
    }
    answer->fault = (struct fault){.result = result, .reason = NO_STREAM_TEXT};
    return "404 stream";
}

static const char *answer_forecast(struct answer *answer, char **words) {
    static struct forecast_report report;
    struct hourly_request request = {
        .state = words[0], .source = words[2], .now_s = wall_clock_s()};
    const char *text = "24";
    uint64_t hours;
    int result;

    for (words += 3; *words != NULL; words++) {
        if (!take_parameter(*words, "column=", &request.column) &&
            !take_parameter(*words, "hours=", &text)) {
            (void)fault_set(
                &answer->fault, QRES_E_ARG,
                "invalid query parameter: expected column=NAME or hours=N");
            return "400 query";
        }
    }
    text = text != NULL ? text : "";
    hours = scalar_parse_count(text, FORECAST_HOURS_MAX);
    if (hours == 0) {
        (void)fault_set(&answer->fault, QRES_E_ARG,
                        "invalid hours value '%.20s': expected 1 to %d", text,
                        FORECAST_HOURS_MAX);
        return "400 query";
    }
    result = forecast_report_make(&report, &request, (unsigned)hours,
                                  &answer->fault);
    if (result == QRES_OK) {
        (void)send_rows(answer, "", 0);
        forecast_report_write(&report, &(struct json){0});
    }
    return result == QRES_E_ARG     ? "400 column"
           : result == QRES_E_STATE ? "409 history"
                                    : explain_result(answer, result);
}

struct response {
    struct estimate_request request;
    struct json json;
    struct answer *answer;
};

static void write_estimates(struct response *response,
                            const struct watcher *watcher, size_t sensor) {
    const struct sensor_clock *clock = &watcher->clock;
    /* The mean of several readings belongs to the middle of its hour. */
    int64_t offset_s = watcher->posts[sensor].is_fine ? clock->hour_s / 2 : 0;
    struct json *json = &response->json;

    for (int64_t hour_s =
             response->request.from_s / clock->hour_s * clock->hour_s;
         hour_s < response->request.to_s; hour_s += clock->hour_s) {
        struct watch_estimate estimate;

        if (watcher_expect(watcher, sensor, hour_s + offset_s, &estimate)) {
            json_open_compact(json, NULL, '[');
            json_integer(json, NULL, (hour_s + offset_s) * 1000);
            json_exact(json, NULL, estimate.value);
            json_exact(json, NULL, estimate.low);
            json_exact(json, NULL, estimate.high);
            json_close(json, ']');
        }
    }
}

static void write_faults(struct response *response,
                         const struct watcher *watcher, size_t sensor) {
    static const char *const kinds[] = {[WATCH_MISSING] = "missing",
                                        [WATCH_STILL] = "frozen",
                                        [WATCH_SUSPECT] = "suspect"};
    struct json *json = &response->json;

    for (size_t i = 0; i < watcher->events.count; i++) {
        const struct watch_event *event = &watcher->events.items[i];
        char text[WATCH_WORDS_SIZE];

        if (event->sensor != sensor || event->to_s < response->request.from_s) {
            continue;
        }
        watch_event_words(watcher, event, text);
        json_open_compact(json, NULL, '{');
        json_text(json, "kind", kinds[event->kind]);
        json_integer(json, "start_ms", event->from_s * 1000);
        if (event->to_s == WATCH_LASTS) {
            json_null(json, "end_ms");
        } else {
            json_integer(json, "end_ms", event->to_s * 1000);
        }
        json_text(json, "text", text);
        json_close(json, '}');
    }
}

static void write_check(struct json *json, enum watch_method method) {
    json_text(json, "check", watch_method_name(method));
    if (watch_unchecked_reason(method) != NULL) {
        json_text(json, "unchecked", watch_unchecked_reason(method));
    }
}

/* Without a watcher, the lists are empty. */
static void write_response(void *context, const struct watcher *watcher,
                           size_t sensor) {
    struct response *response = context;
    struct json *json = &response->json;

    (void)send_rows(response->answer, "", 0);
    json_open(json, NULL, '{');
    json_open_compact(json, "neighbours", '[');
    if (watcher != NULL) {
        const struct watch_post *post = &watcher->posts[sensor];

        for (size_t i = 0; i < post->neighbour_count; i++) {
            json_text(json, NULL, watcher->sensors[post->neighbours[i]].name);
        }
    }
    json_close(json, ']');
    json_open(json, "estimates", '[');
    if (watcher != NULL) {
        write_estimates(response, watcher, sensor);
    }
    json_close(json, ']');
    json_open(json, "faults", '[');
    if (watcher != NULL) {
        write_faults(response, watcher, sensor);
    }
    json_close(json, ']');
    if (watcher != NULL) {
        write_check(json, watcher->posts[sensor].method);
    }
    json_close(json, '}');
}

/* Returns a negative number if the text is not a time. */
static int64_t read_ms(const char *text) {
    int64_t value;

    return scalar_parse_integer(text, 0, TIME_MAX_MS, &value) ? value : -1;
}

static const char *answer_estimates(struct answer *answer, char **words) {
    struct response response = {.request = {.state = words[0],
                                            .stream = words[2],
                                            .put = write_response,
                                            .context = &response},
                                .answer = answer};
    int64_t from_ms = -1;
    int64_t to_ms = -1;
    int result;

    for (words += 3; *words != NULL; words++) {
        if (strncmp(*words, "column=", strlen("column=")) == 0) {
            response.request.column = *words + strlen("column=");
        } else if (strncmp(*words, "from=", strlen("from=")) == 0) {
            from_ms = read_ms(*words + strlen("from="));
        } else if (strncmp(*words, "to=", strlen("to=")) == 0) {
            to_ms = read_ms(*words + strlen("to="));
        } else {
            break;
        }
    }
    if (*words != NULL || response.request.column == NULL || from_ms < 0 ||
        from_ms >= to_ms || to_ms - from_ms > ESTIMATE_DAYS_MAX * DAY_MS) {
        (void)fault_set(&answer->fault, QRES_E_ARG,
                        "invalid query parameters: expected column=NAME, "
                        "from=MS and a later to=MS, at most %d days apart",
                        ESTIMATE_DAYS_MAX);
        return "400 query";
    }
    response.request.from_s = from_ms / 1000;
    response.request.to_s = (to_ms + 999) / 1000;
    result = neighbour_estimates_run(&response.request, &answer->fault);
    if (result == QRES_OK && !answer->is_begun) {
        write_response(&response, NULL, 0);
    }
    return answer->is_begun ? NULL : explain_result(answer, result);
}

static const char *answer_checks(struct answer *answer, char **words) {
    struct qres_buffer list = {0};
    struct json json = {0};
    struct qres_cell rest;
    enum watch_method method;
    const char *name;

    if (sensor_checks_load(words[0], words[2], &list, &answer->fault) !=
        QRES_OK) {
        return "500 damaged";
    }
    rest = qres_buffer_view(&list);
    (void)send_rows(answer, "", 0);
    json_open(&json, NULL, '{');
    json_open(&json, "sensors", '[');
    while ((name = sensor_checks_next(&rest, &method)) != NULL) {
        json_open_compact(&json, NULL, '{');
        json_text(&json, "name", name);
        write_check(&json, method);
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
    qres_buffer_free(&list);
    return NULL;
}

int stream_query_print(char **words) {
    struct answer answer = {0};
    const char *refusal;

    prepare_output();
    if (strcmp(words[1], "spans") == 0) {
        return span_query_print(words[0], words[2], words[3], words[4], stdout);
    }
    if (strcmp(words[1], "history") == 0) {
        return history_query_print(words, stdout);
    }
    refusal = strcmp(words[1], "samples") == 0  ? answer_samples(&answer, words)
              : strcmp(words[1], "checks") == 0 ? answer_checks(&answer, words)
              : strcmp(words[1], "forecast") == 0
                  ? answer_forecast(&answer, words)
                  : answer_estimates(&answer, words);
    if (refusal == NULL) {
        (void)send_rows(&answer, "", 0);
    } else if (!answer.is_begun) {
        (void)printf("n%s %s", refusal, answer.fault.reason);
    }
    return fflush(stdout) != 0 || refusal != NULL;
}

/* ---- InfluxQL ----------------------------------------------------------- */

static int lift_time_limits(void *context, struct fault *fault) {
    (void)context;
    (void)setitimer(ITIMER_PROF, &(struct itimerval){0}, NULL);
    return putchar(QUERY_UNLIMITED) != EOF && fflush(stdout) == 0
               ? QRES_OK
               : fault_system(fault, "cannot answer the recorder");
}

static bool log_change(const char *state, const char *line) {
    (void)state;
    news("%s", line);
    return true;
}

static void refuse_influxql(const struct influxql_request *request, int result,
                            const char *reason) {
    char advice[TOKEN_ADVICE_SIZE];

    if (result == QRES_E_STATE && request->is_anonymous) {
        bool only_reads = strstr(reason, "role read") != NULL;

        web_advise_token(request->state, only_reads ? "read" : "full", advice);
        (void)printf("n401 token %s, so %s", reason, advice);
        return;
    }
    (void)printf("n%s %s",
                 result == QRES_E_ARG     ? "400 invalid"
                 : result != QRES_E_STATE ? "500 memory"
                 : request->only_adds     ? "403 write-only"
                                          : "403 read-only",
                 reason);
}

static bool answer_influxql(char **words, bool is_packed,
                            struct series_cache *cache) {
    struct answer answer = {0};
    const struct influxql_request request = {
        .state = words[0],
        .text = {(const uint8_t *)words[1], strlen(words[1])},
        .database = words[2],
        .now_ns = wall_clock_ns(),
        .epoch_ns = influxql_unit(qres_cell_of(words[3])),
        .timeout_s = (unsigned)strtoul(words[4], NULL, 10),
        .point_max = strtoul(words[5], NULL, 10),
        .is_read_only = strcmp(words[6], "write") != 0,
        .skips_creation = strcmp(words[6], "skip") == 0,
        .names_streams = strcmp(words[6], "streams") == 0,
        .policy = words[7],
        .cache = cache,
        .before_change = lift_time_limits,
        .parameters = words[8],
        .marks_floats = strcmp(words[9], "typed") == 0,
        .only_adds = strcmp(words[10], "all") != 0,
        .is_anonymous = strcmp(words[10], "create") == 0,
        .origin = words[11],
        .has_secret = strcmp(words[12], "secret") == 0,
        .scope = words[13],
        .caller = words[14],
        .log_change = log_change,
        .records_damage = true,
        .write = send_rows,
        .context = &answer};
    /* The engine cannot check the time during one regular-expression match. */
    const struct itimerval cpu_time = {.it_value.tv_sec =
                                           (time_t)request.timeout_s + 5};
    struct fault fault = {0};
    int result;

    (void)setitimer(ITIMER_PROF, &cpu_time, NULL); /* SIGPROF is fatal */
    result = is_packed ? message_pack_run(&request, &fault)
                       : influxql_run(&request, &fault);
    if (!answer.is_begun) {
        refuse_influxql(&request, result, fault.reason);
    }
    return (is_packed ? result == QRES_OK : putchar('\0') != EOF) &&
           fflush(stdout) == 0;
}

int influxql_print_packed(char **words) {
    prepare_output();
    return !answer_influxql(words, true, NULL);
}

int influxql_print(char **words) {
    char *next[1 + INFLUXQL_ARGUMENT_COUNT] = {NULL};
    size_t sizes[1 + INFLUXQL_ARGUMENT_COUNT] = {0};
    struct series_cache cache = {0};
    bool has_query = dup2(STDIN_FILENO, STDOUT_FILENO) >= 0;

    prepare_output();
    heap_retain();
    for (; has_query && answer_influxql(words, false, &cache);
         words = next + 1) {
        if (poll(&(struct pollfd){STDIN_FILENO, POLLIN, 0}, 1, RELEASE_MS) ==
            0) {
            heap_release();
        }
        for (size_t i = 0; has_query && i <= INFLUXQL_ARGUMENT_COUNT; i++) {
            has_query =
                getdelim(&next[i], &sizes[i], '\0', stdin) > 0 && !feof(stdin);
        }
    }
    for (size_t i = 0; i <= INFLUXQL_ARGUMENT_COUNT; i++) {
        free(next[i]);
    }
    series_cache_free(&cache);
    return !feof(stdin);
}
