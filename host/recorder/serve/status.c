/*
 * status.c: one JSON object for each who connects.
 *
 * Program: qresd.
 */
#include "status.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "archive_paths.h"
#include "json_text.h"
#include "listening.h"
#include "status_socket.h"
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
static void write_events(FILE *out, const char *lines, const char *stream) {
    const char *before = "";

    for (; lines != NULL && *lines != '\0'; lines += strcspn(lines, "\n") + 1) {
        size_t kind = strcspn(lines, " ");
        const char *text = lines + kind + 1 + strlen(stream) + 2;
        size_t size = strcspn(lines, "\n");

        if (strncmp(lines + kind + 1, stream, strlen(stream)) != 0 ||
            strncmp(text - 2, ": ", 2) != 0) {
            continue;
        }
        (void)fprintf(out, "%s{\"kind\": \"%.*s\", \"text\": ", before,
                      (int)kind, lines);
        json_write_text(out, text, size - (size_t)(text - lines));
        (void)fputc('}', out);
        before = ", ";
    }
}

/* Names need no escapes: archive_is_name. */
static void write_stream(const struct status *status,
                         const struct source *source, FILE *out) {
    (void)fprintf(out,
                  "{\"name\": \"%s\", \"columns\": %zu, \"rows_read\": "
                  "%llu, \"rows_safe\": %llu, \"text_lines_safe\": %llu, "
                  "\"silent_s\": ",
                  source->name, source->lines.columns,
                  (unsigned long long)source->read[KEPT_ROWS],
                  (unsigned long long)source->safe[KEPT_ROWS],
                  (unsigned long long)source->safe[KEPT_TEXT]);
    if (source->last_s == 0) {
        (void)fputs("null", out);
    } else {
        (void)fprintf(out, "%lld",
                      (long long)(wall_clock_s() - source->last_s));
    }
    (void)fprintf(out,
                  ", \"is_silent\": %s, \"is_storm\": %s, \"writes\": %s, "
                  "\"datagrams_dropped\": %llu, \"time_outliers\": %llu, "
                  "\"events\": [",
                  source->is_silent ? "true" : "false",
                  source->gauges.is_storm ? "true" : "false",
                  source->is_failing ? "false" : "true",
                  (unsigned long long)source->dropped,
                  (unsigned long long)source->time_outliers);
    write_events(out, status->tending->lasting, source->name);
    (void)fputs("]}", out);
}

void status_write_streams(const struct status *status, FILE *out) {
    (void)fputc('[', out);
    for (size_t i = 0; i < status->count; i++) {
        (void)fputs(i == 0 ? "" : ", ", out);
        write_stream(status, &status->sources[i], out);
    }
    (void)fputc(']', out);
}

static void write_load(struct process_load *load, FILE *out) {
    process_load_look(load);
    (void)fprintf(out,
                  "{\"uptime_s\": %.1f, \"cpu_s\": %.2f, \"load\": %.4f, "
                  "\"resident_bytes\": %llu, \"anonymous_bytes\": %llu}",
                  (double)(load->now_us - load->start_us) / 1e6,
                  (double)load->cpu_us / 1e6, load->load,
                  (unsigned long long)load->resident,
                  (unsigned long long)load->anonymous);
}

char *status_text(struct status *status, uint64_t stamp) {
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    if (out == NULL) {
        return NULL;
    }
    (void)fprintf(out, "{\"pid\": %ld, \"process\": ", (long)getpid());
    write_load(&status->load, out);
    (void)fputs(", ", out);
    if (status->membership != NULL) {
        membership_write(status->membership, stamp, out);
    }
    (void)fputs("\"streams\": ", out);
    status_write_streams(status, out);
    (void)fputs("}\n", out);
    if (fclose(out) != 0) {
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

    for (size_t i = 0; i < status->count; i++) {
        if (status->sources[i].is_failing) {
            (void)snprintf(reason, STATUS_REASON, "%s: %s",
                           status->sources[i].name,
                           status->sources[i].failed.reason);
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
        (void)snprintf(reason, STATUS_REASON, "%.200s: the disk is full",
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
    answer->text = status_text(status, 0);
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

void status_open(struct status *status, uv_loop_t *loop, const char *state) {
    char *folder = archive_join(state, "run");
    char name[32];
    int result = UV_ENOMEM;

    status->state = state;
    process_load_tick(&status->load);
    (void)snprintf(name, sizeof name, "%ld", (long)getpid());
    if (folder != NULL) {
        (void)mkdir(state, 0777);
        (void)mkdir(folder, 0777);
        status->path = archive_join(folder, name);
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
