/*
 * status.c: one JSON object for each who connects.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base_json.h"
#include "base_os.h"
#include "directories.h"
#include "listening.h"
#include "recorder_node.h"
#include "recorder_source.h"
#include "source_type.h"
#include "wall_clock.h"

#define WAITING 8 /* who may ask at a time */

struct answer {
    uv_pipe_t pipe;
    uv_write_t write;
    char *text;
};

static void is_closed(uv_handle_t *handle) {
    struct answer *answer = handle->data;

    free(answer->text);
    free(answer);
}

static void is_said(uv_write_t *write, int result) {
    (void)result;
    uv_close((uv_handle_t *)write->handle, is_closed);
}

/* Of the lines "KIND STREAM: TEXT" those of a stream. */
static void write_events(struct json *json, const char *lines,
                         const char *stream) {
    for (; lines != NULL && *lines != '\0'; lines += strcspn(lines, "\n") + 1) {
        size_t kind = strcspn(lines, " ");
        const char *text = lines + kind + 1 + strlen(stream) + 2;
        size_t size = strcspn(lines, "\n");

        if (strncmp(lines + kind + 1, stream, strlen(stream)) != 0 ||
            strncmp(text - 2, ": ", 2) != 0) {
            continue;
        }
        json_open(json, NULL, '{');
        json_bytes(json, "kind", lines, kind);
        json_bytes(json, "text", text, size - (size_t)(text - lines));
        json_close(json, '}');
    }
}

static void write_series(const struct source *source, struct json *json) {
    const struct stream *stream = &source->stream;
    const struct stream_monitor *monitor = &stream->monitor;

    json_count(json, "rows_rejected", stream->stats.rejected);
    json_count(json, "rows_routed", source->measurements.row_count);
    json_count(json, "series", series_index_count(&stream->series));
    json_count(json, "series_stuck", monitor->stuck_series);
    json_count(json, "devices", stream->series.keys.count);
    json_count(json, "devices_silent",
               monitor->silence.silent_count + stream->stats.silent_devices);
}

static void write_stream(const struct status *status,
                         const struct source *source, struct json *json) {
    const struct stream *stream = &source->stream;
    char name[STREAM_NAME_SIZE];

    stream_name_list(stream->config.state, stream->config.name, name);
    json_open(json, NULL, '{');
    json_text(json, "name", name);
    json_text(json, "source",
              source->own_name == NULL && source->type != NULL
                  ? source->type->key
                  : NULL);
    if (source->own_name != NULL && source->last_input != NULL) {
        json_text(json, "input", source->last_input);
    }
    json_count(json, "columns", stream->stats.columns);
    json_count(json, "rows_read", stream->stats.read[STREAM_ROWS]);
    json_count(json, "rows_safe", stream->stats.durable[STREAM_ROWS]);
    json_count(json, "text_lines_safe", stream->stats.durable[STREAM_TEXT]);
    if (stream->stats.last_input_s == 0) {
        json_null(json, "silent_s");
    } else {
        json_integer(json, "silent_s",
                     wall_clock_s() - stream->stats.last_input_s);
    }
    json_bool(json, "is_silent",
              stream->stats.is_silent ||
                  device_silence_is_total(&stream->monitor.silence));
    json_bool(json, "is_storm",
              stream->monitor.storm_groups != 0 ||
                  stream->stats.storm_devices != 0 ||
                  learner_set_is_storm(status->learners, stream->config.name));
    json_bool(json, "writes", !stream->is_failing);
    json_count(json, "datagrams_dropped", stream->stats.dropped);
    json_count(json, "time_outliers", stream->stats.time_outliers);
    write_series(source, json);
    uplink_status_write(source, json);
    predictive_status_write(source->predictive, json);
    learner_set_write(status->learners, stream->config.name, json);
    json_open(json, "events", '[');
    write_events(json, status->tending->lasting, stream->config.name);
    json_close(json, ']');
    json_close(json, '}');
}

void status_write_streams(const struct status *status, const char *scope,
                          struct json *json) {
    json_open(json, "streams", '[');
    for (size_t i = 0; i < status->set->count; i++) {
        const struct source *source = &status->set->sources[i];

        if (!source->is_dropped &&
            scope_has_stream(scope, status->state,
                             source->stream.config.name)) {
            write_stream(status, source, json);
        }
    }
    json_close(json, ']');
}

static void write_load(struct process_load *load, struct json *json) {
    process_load_look(load);
    json_open(json, "process", '{');
    json_real(json, "uptime_s", (double)(load->now_us - load->start_us) / 1e6,
              1);
    json_real(json, "cpu_s", (double)load->cpu_us / 1e6, 2);
    json_real(json, "load", load->load, 4);
    json_count(json, "resident_bytes", load->resident);
    json_count(json, "anonymous_bytes", load->anonymous);
    json_close(json, '}');
}

static void write_limits(const struct source_set *set, struct json *json) {
    json_open(json, "limits", '{');
    json_count(json, "series", set->budget.count);
    json_count(json, "max_series", set->budget.max);
    json_count(json, "streams", source_set_measurement_count(set));
    json_count(json, "max_streams", set->settings->max_streams);
    json_close(json, '}');
}

void status_write(struct status *status, uint64_t stamp, struct json *json) {
    json_integer(json, "pid", getpid());
    write_load(&status->load, json);
    if (status->membership != NULL) {
        membership_write(status->membership, stamp, json);
    }
    mqtt_link_write_status(status->mqtt, json);
    forward_status_write(status, json);
    notifier_status_write(status->notifier, json);
    notifier_status_write_heartbeat(status->heartbeat, json);
    status_write_streams(status, NULL, json);
    write_limits(status->set, json);
    protection_write_status(status->set->config.hook, json);
}

/* A JSON object and its line feed, allocated; NULL without memory. */
static char *status_text(struct status *status, uint64_t stamp) {
    char *text = NULL;
    size_t size = 0;
    struct json json = {.to = open_memstream(&text, &size)};

    if (json.to == NULL) {
        return NULL;
    }
    json_open_compact(&json, NULL, '{');
    status_write(status, stamp, &json);
    json_close(&json, '}');
    if (fclose(json.to) != 0) {
        free(text);
        return NULL;
    }
    return text;
}

/*
 * A disk may be full or become read-only while nothing comes that would tell.
 * Nothing is written to find out: cards wear.
 */
bool status_writes(const struct status *status, char reason[STATUS_REASON]) {
    struct statvfs disk;

    for (size_t i = 0; i < status->set->count; i++) {
        if (status->set->sources[i].stream.is_failing) {
            (void)snprintf(reason, STATUS_REASON, "%s: %s",
                           status->set->sources[i].stream.config.name,
                           status->set->sources[i].stream.failure.reason);
            return false;
        }
    }
    if (access(status->state, W_OK | X_OK) != 0) {
        (void)snprintf(reason, STATUS_REASON, "%.200s: %s", status->state,
                       strerror(errno));
        return false;
    }
    if (statvfs(status->state, &disk) == 0 && disk.f_blocks != 0 &&
        disk.f_bavail == 0) {
        (void)snprintf(
            reason, STATUS_REASON,
            "%.200s: the disk is full; free some space, or set keep-size",
            status->state);
        return false;
    }
    return true;
}

static void is_asked(uv_stream_t *socket, int result) {
    struct status *status = socket->data;
    struct answer *answer = result == 0 ? calloc(1, sizeof *answer) : NULL;
    uv_buf_t buffer;

    if (answer == NULL) {
        return;
    }
    if (uv_pipe_init(socket->loop, &answer->pipe, 0) != 0) {
        free(answer);
        return;
    }
    answer->pipe.data = answer;
    answer->text =
        status_text(status, socket == (uv_stream_t *)&status->check_socket
                                ? MEMBERSHIP_NO_CENSUS
                                : 0);
    if (uv_accept(socket, (uv_stream_t *)&answer->pipe) != 0 ||
        answer->text == NULL) {
        uv_close((uv_handle_t *)&answer->pipe, is_closed);
        return;
    }
    buffer = uv_buf_init(answer->text, (unsigned)strlen(answer->text));
    if (uv_write(&answer->write, (uv_stream_t *)&answer->pipe, &buffer, 1,
                 is_said) != 0) {
        uv_close((uv_handle_t *)&answer->pipe, is_closed);
    }
}

/* If this fails, `qres node status --check` uses the main socket. */
static void open_check_socket(struct status *status, uv_loop_t *loop) {
    int fd;

    status->check_path = status_socket_check_path(status->path);
    if (status->check_path == NULL ||
        uv_pipe_init(loop, &status->check_socket, 0) != 0) {
        free(status->check_path);
        status->check_path = NULL;
        return;
    }
    status->check_socket.data = status;
    (void)unlink(status->check_path);
    fd = status_socket_bind(status->check_path);
    if (fd >= 0 && uv_pipe_open(&status->check_socket, fd) != 0) {
        (void)close(fd);
    } else if (fd >= 0) {
        (void)uv_listen((uv_stream_t *)&status->check_socket, WAITING,
                        is_asked);
    }
}

void status_open(struct status *status, uv_loop_t *loop, const char *state) {
    char *folder = path_join(state, "run");
    char name[32];
    int result = UV_ENOMEM;

    status->state = state;
    process_load_tick(&status->load);
    (void)snprintf(name, sizeof name, "%ld", (long)getpid());
    if (folder != NULL) {
        (void)mkdir(state, 0777);
        (void)mkdir(folder, 0777);
        status->path = path_join(folder, name);
        free(folder);
    }
    if (status->path != NULL) {
        result = uv_pipe_init(loop, &status->socket, 0);
        status->is_open = result == 0;
        status->socket.data = status;
    }
    if (result == 0) {
        result = listening_local(&status->socket, status->path);
    }
    if (result == 0) {
        result = uv_listen((uv_stream_t *)&status->socket, WAITING, is_asked);
    }
    if (result == 0 && status->set->settings->join_count != 0) {
        open_check_socket(status, loop);
    }
    if (result != 0) {
        news("cannot create the status socket in %s/run: %s; recording "
             "continues, but `qres node` will not work",
             state, uv_strerror(result));
    }
    if (result != 0 && status->path != NULL) {
        status->failure =
            status_socket_write_failure(status->path, uv_strerror(result));
        status->has_failure = status->failure >= 0;
    }
}

void status_close(struct status *status, bool is_again) {
    uv_handle_t *socket = (uv_handle_t *)&status->socket;

    if (status->check_path != NULL) {
        uv_close((uv_handle_t *)&status->check_socket, NULL);
        (void)unlink(status->check_path);
        free(status->check_path);
        status->check_path = NULL;
    }
    if (status->has_failure) {
        status->has_failure = false;
        (void)close(status->failure);
        (void)unlink(status->path);
    }
    if (status->is_open && is_again) { /* who asks now has to wait a moment */
        listening_keep(socket);
        uv_unref(socket);
    } else if (status->is_open && !uv_is_closing(socket)) {
        uv_close(socket, NULL);
        (void)unlink(status->path);
    }
    free(status->path);
    status->path = NULL;
}
