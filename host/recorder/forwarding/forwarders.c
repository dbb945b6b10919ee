/*
 * forwarders.c: runs a sending process for each target, and reports its state.
 *
 * Module: recorder/forwarding.
 */
#include "forwarders.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "forward_child.h"
#include "own_program.h"
#include "setting_keys.h"

#define SEAL_TIMEOUT_MS 30000
#define STOP_TIMEOUT_MS 3000 /* it may be waiting for a name server */
#define RESTART_MIN_MS  500
#define RESTART_MAX_MS  60000
#define LOG_INTERVAL_MS 60000

static uint64_t now_ms(const struct forwarder *forwarder) {
    return uv_now(forwarder->set->hook->loop);
}

/* ---- reports ------------------------------------------------------------ */

static void set_problem(struct forwarder *forwarder, const char *problem) {
    const struct forwarders *set = forwarder->set;
    char *known = forwarder->total.problem;

    if (strcmp(known, problem) == 0) {
        return;
    }
    if (known[0] == '\0') {
        hook_tell(set->hook, "forward-failed", set->site,
                  "cannot forward to %.100s, will retry: %s", forwarder->url,
                  problem);
    } else if (problem[0] == '\0') {
        hook_tell(set->hook, "forward-resumed", set->site,
                  "forwarding to %s resumed", forwarder->url);
    } else if (forwarder->logged_ms == 0 ||
               now_ms(forwarder) - forwarder->logged_ms >= LOG_INTERVAL_MS) {
        forwarder->logged_ms = now_ms(forwarder);
        news("%s: still cannot forward to %s: %s", set->site, forwarder->url,
             problem);
    }
    (void)snprintf(known, FORWARD_PROBLEM_SIZE, "%s", problem);
}

static void tell_rejected(struct forwarder *forwarder) {
    const struct forwarders *set = forwarder->set;
    uint64_t count = forwarder->total.rejected - forwarder->told_rejected;
    char path[FORWARD_PATH_SIZE];

    if (count == 0 ||
        (forwarder->told_rejected != 0 && forwarder->handle_count != 0 &&
         now_ms(forwarder) - forwarder->told_rejected_ms < LOG_INTERVAL_MS)) {
        return;
    }
    forwarder->told_rejected += count;
    forwarder->told_rejected_ms = now_ms(forwarder);
    forward_path(set->state, forwarder->url, FORWARD_REJECTED_FILE, path);
    hook_tell(set->hook, "forward-rejected", set->site,
              "set aside %" PRIu64 " rejected row%s for %.100s in %s: %s",
              count, count == 1 ? "" : "s", forwarder->url, path,
              forwarder->last.rejection);
}

static void take_report(struct forwarder *forwarder,
                        const struct forward_report *report) {
    const struct forwarders *set = forwarder->set;
    const struct forward_report *last = &forwarder->last;
    struct forward_report *total = &forwarder->total;

    total->backlog = report->backlog;
    total->sent += report->sent - last->sent;
    total->rejected += report->rejected - last->rejected;
    total->dropped += report->dropped - last->dropped;
    total->sent_size += report->sent_size - last->sent_size;
    total->failures += report->failures - last->failures;
    if (report->sent != 0) {
        forwarder->restart_delay_ms = RESTART_MIN_MS;
    }
    if (report->contact_s != 0) {
        total->contact_s = report->contact_s;
    }
    if (report->contact_s != 0 || report->problem[0] != '\0') {
        set_problem(forwarder, report->problem);
    }
    if (report->dropped != last->dropped) {
        hook_tell(set->hook, "forward-dropped", set->site,
                  "skipped up to %" PRIu64 " unreadable rows for %.100s: %s",
                  report->dropped - last->dropped, forwarder->url,
                  report->damage);
    }
    forwarder->last = *report;
}

/* ---- one process -------------------------------------------------------- */

static void on_closed(uv_handle_t *handle) {
    struct forwarder *forwarder = handle->data;

    if (--forwarder->handle_count == 0) {
        forwarder->restart_ms = now_ms(forwarder) + forwarder->restart_delay_ms;
        if (forwarder->restart_delay_ms < RESTART_MAX_MS) {
            forwarder->restart_delay_ms *= 2;
        }
    }
}

static void on_process_exit(uv_process_t *process, int64_t code, int number) {
    struct forwarder *forwarder = process->data;

    if ((code != 0 || number != 0) && forwarder->set->command != FORWARD_STOP) {
        set_problem(
            forwarder,
            "the forwarding process exited unexpectedly; check the system "
            "log for an out-of-memory kill, or else report this bug");
    }
    uv_close((uv_handle_t *)process, on_closed);
}

static void on_allocate(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    struct forwarder *forwarder = handle->data;

    (void)size;
    *buffer = uv_buf_init(
        (char *)&forwarder->incoming + forwarder->incoming_size,
        (unsigned)(sizeof forwarder->incoming - forwarder->incoming_size));
}

static void on_read(uv_stream_t *socket, ssize_t size, const uv_buf_t *buffer) {
    struct forwarder *forwarder = socket->data;

    (void)buffer;
    if (size < 0) {
        uv_close((uv_handle_t *)socket, on_closed);
        return;
    }
    forwarder->incoming_size += (size_t)size;
    if (forwarder->incoming_size == sizeof forwarder->incoming) {
        forwarder->incoming_size = 0;
        take_report(forwarder, &forwarder->incoming);
    }
}

static int spawn(struct forwarder *forwarder, char **words) {
    uv_loop_t *loop = forwarder->set->hook->loop;
    uv_stdio_container_t files[] = {
        {.flags = UV_CREATE_PIPE | UV_READABLE_PIPE | UV_WRITABLE_PIPE,
         .data.stream = (uv_stream_t *)&forwarder->socket},
        {.flags = UV_IGNORE},
        {.flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO}};
    const uv_process_options_t options = {.file = words[0],
                                          .args = words,
                                          .exit_cb = on_process_exit,
                                          .stdio_count = 3,
                                          .stdio = files};
    int result;

    (void)uv_pipe_init(loop, &forwarder->socket, 0);
    forwarder->socket.data = forwarder->process.data = forwarder;
    forwarder->handle_count = 2;
    forwarder->last = (struct forward_report){0};
    forwarder->incoming_size = 0;
    result = uv_spawn(loop, &forwarder->process, &options);
    if (result == 0) {
        result = uv_read_start((uv_stream_t *)&forwarder->socket, on_allocate,
                               on_read);
    } else {
        uv_close((uv_handle_t *)&forwarder->process, on_closed);
    }
    if (result != 0) {
        uv_close((uv_handle_t *)&forwarder->socket, on_closed);
    }
    return result;
}

static void start(struct forwarder *forwarder) {
    char program[OWN_PROGRAM_SIZE];
    char option[] = FORWARD_CHILD_OPTION;
    char none[] = "";
    char *state = strdup(forwarder->set->state);
    char *words[FORWARD_CHILD_ARGUMENT_COUNT + 3] = {program, option, state,
                                                     forwarder->set->site};
    int result = state == NULL ? UV_ENOMEM : own_program(program);

    for (unsigned i = 0; i < FORWARD_OPTION_COUNT; i++) {
        char *value = forwarder->target->options[i];

        words[4 + i] = value != NULL ? value : none;
    }
    if (result == 0) {
        result = spawn(forwarder, words);
    }
    if (result != 0) {
        char problem[FORWARD_PROBLEM_SIZE];

        (void)snprintf(problem, sizeof problem,
                       "cannot start the forwarding process: %s",
                       uv_strerror(result));
        set_problem(forwarder, problem);
    }
    free(state);
}

/* -1 if it is closed. */
static int find_socket(const struct forwarder *forwarder) {
    int socket;

    return forwarder->handle_count != 0 &&
                   uv_fileno((const uv_handle_t *)&forwarder->socket,
                             &socket) == 0
               ? socket
               : -1;
}

static void pass_command(const struct forwarder *forwarder,
                         enum forward_command command) {
    int socket = find_socket(forwarder);

    if (socket >= 0 && (command == FORWARD_STOP || write(socket, "", 1) != 1)) {
        (void)shutdown(socket, SHUT_WR);
    }
}

/* ---- all of them -------------------------------------------------------- */

bool forwarders_check(const struct settings *settings,
                      char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->forward.count; i++) {
        const struct forward_target *target = &settings->forward.targets[i];
        struct fault fault = {0};

        if (forward_sender_check(target, &fault) != QRES_OK) {
            return setting_refuse(reason, "cannot forward to",
                                  target->options[FORWARD_URL], fault.reason);
        }
    }
    return true;
}

bool forwarders_open(struct forwarders *set, const struct settings *settings) {
    const struct forward_settings *forward = &settings->forward;
    struct fault fault = {0};

    if (forward->count == 0) {
        return true;
    }
    if (forward->site != NULL) {
        (void)snprintf(set->site, sizeof set->site, "%s", forward->site);
    } else if (forward_default_site(set->state, set->site, &fault) != QRES_OK) {
        news("cannot choose a site name: %s", fault.reason);
        return false;
    }
    set->list = calloc(forward->count, sizeof *set->list);
    if (set->list == NULL) {
        news("out of memory");
        return false;
    }
    set->count = forward->count;
    for (size_t i = 0; i < set->count; i++) {
        set->list[i] =
            (struct forwarder){.set = set,
                               .target = &forward->targets[i],
                               .url = forward->targets[i].options[FORWARD_URL],
                               .restart_delay_ms = RESTART_MIN_MS};
        news("forwarding to %s as site %s", set->list[i].url, set->site);
        start(&set->list[i]);
    }
    for (size_t i = 0; i < set->count; i++) {
        struct pollfd report = {.fd = find_socket(&set->list[i]),
                                .events = POLLIN};

        while (report.fd >= 0 && poll(&report, 1, SEAL_TIMEOUT_MS) < 0 &&
               errno == EINTR) {
        }
    }
    return true;
}

bool forwarders_tick(struct forwarders *set, enum forward_command command) {
    bool is_new = command > set->command;
    bool is_idle = true;

    if (is_new) {
        set->command = command;
        set->commanded_ms = uv_now(set->hook->loop);
    }
    for (size_t i = 0; i < set->count; i++) {
        struct forwarder *forwarder = &set->list[i];

        tell_rejected(forwarder);
        if (is_new) {
            pass_command(forwarder, command);
        } else if (set->command == FORWARD_CONTINUE &&
                   forwarder->handle_count == 0 &&
                   now_ms(forwarder) >= forwarder->restart_ms) {
            start(forwarder);
        } else if (set->command == FORWARD_STOP &&
                   forwarder->handle_count != 0 &&
                   !uv_is_closing((uv_handle_t *)&forwarder->process) &&
                   now_ms(forwarder) - set->commanded_ms >= STOP_TIMEOUT_MS) {
            (void)uv_process_kill(&forwarder->process, SIGKILL);
        }
        is_idle &= forwarder->handle_count == 0;
    }
    return is_idle;
}

void forwarders_close(struct forwarders *set) {
    for (size_t i = 0; i < set->count; i++) {
        const struct forward_report *total = &set->list[i].total;

        news("%s: forwarded %" PRIu64 " row%s to %s%s", set->site, total->sent,
             total->sent == 1 ? "" : "s", set->list[i].url,
             total->backlog != 0
                 ? "; the rest will be sent after the next start"
                 : "");
    }
    free(set->list);
}
