/*
 * estimates_child.c: the child process that computes neighbour estimates.
 *
 * Module: recorder/serve.
 */
#include "estimates_child.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "event_words.h"
#include "json_writer.h"
#include "neighbour_estimates.h"

#define DAY_MS      INT64_C(86400000)
#define TIME_MAX_MS INT64_C(9000000000000) /* fits 64 bits as nanoseconds */

struct response {
    struct estimate_request request;
    struct json json;
    bool is_written;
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

/* Without a watcher, the lists are empty. */
static void write_response(void *context, const struct watcher *watcher,
                           size_t sensor) {
    struct response *response = context;
    struct json *json = &response->json;

    response->is_written = true;
    (void)putchar('y');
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
    json_close(json, '}');
}

/* Returns a negative number if the text is not a time. */
static int64_t read_ms(const char *text) {
    char *end;
    long long value = strtoll(text, &end, 10);

    return end == text || *end != '\0' || value > TIME_MAX_MS ? -1 : value;
}

static bool read_parameters(struct estimate_request *request, char **words) {
    int64_t from_ms = -1;
    int64_t to_ms = -1;

    for (; *words != NULL; words++) {
        if (strncmp(*words, "column=", strlen("column=")) == 0) {
            request->column = *words + strlen("column=");
        } else if (strncmp(*words, "from=", strlen("from=")) == 0) {
            from_ms = read_ms(*words + strlen("from="));
        } else if (strncmp(*words, "to=", strlen("to=")) == 0) {
            to_ms = read_ms(*words + strlen("to="));
        } else {
            return false;
        }
    }
    request->from_s = from_ms / 1000;
    request->to_s = (to_ms + 999) / 1000;
    return request->column != NULL && from_ms >= 0 && from_ms < to_ms &&
           to_ms - from_ms <= ESTIMATE_DAYS_MAX * DAY_MS;
}

int estimates_print(char **words) {
    struct response response = {.request = {.state = words[0],
                                            .stream = words[1],
                                            .put = write_response,
                                            .context = &response}};
    struct fault fault = {0};
    int result;

    (void)signal(SIGPIPE, SIG_DFL); /* the client may be gone */
    if (!read_parameters(&response.request, words + 2)) {
        (void)printf("nquery invalid query parameters: expected column=NAME, "
                     "from=MS and a later to=MS, at most %d days apart",
                     ESTIMATE_DAYS_MAX);
        return 1;
    }
    result = neighbour_estimates_run(&response.request, &fault);
    if (response.is_written) {
        return fflush(stdout) != 0;
    }
    if (result == QRES_OK) {
        write_response(&response, NULL, 0);
    } else if (result == QRES_E_FOUND) {
        (void)printf("nstream no such stream; GET /api/v1/streams lists them");
    } else {
        (void)printf("ndamaged %s", fault.reason);
    }
    return fflush(stdout) != 0 || result != QRES_OK;
}
