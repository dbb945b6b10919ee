/*
 * web_child.c: streams the output of a query process to an HTTP client.
 *
 * Module: recorder/daemon. Starting a process and indexing the log cost more
 * than a small query, so one that has answered InfluxQL waits for another.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "own_program.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "wall_clock.h"

#define WAITING_MAX    128 /* a dashboard queries all of its panels at once */
#define WORD_COUNT_MAX (HTTP_WORDS_MOST + 4)
#define GRACE_S        60 /* that a connection stays open beyond a time limit */
#define REUSE_MAX      1000 /* limits the fragmentation of its heap */
#define UNLIMITED_S    (7 * 86400)
#define PIECE_SIZE     16384
#define REFUSAL_SIZE   400

#define WAIT_MAX_S 60   /* for a process, unless max-query-seconds is less */
#define CHECK_MS   100  /* between two looks at the queue */
#define SLOW_MS    2000 /* that a slow client has delayed its response in all */
#define STALLED_MS 5000 /* since a stalled client last accepted bytes */

/* An idle process outlasts the refresh interval of most dashboards. */
#define IDLE_MS 65000

/* A request that waits for a process, or for its output. */
struct reader {
    struct web *web;
    struct http_exchange *exchange; /* NULL: nobody any more */
    const char *type;
    struct query_process *process;
    bool is_influxql;
    bool is_begun;
    const struct http_caller *caller;
    unsigned timeout_s;
    uint64_t queued_ms;                        /* time of the loop */
    struct reader *next;                       /* in its list */
    const char *arguments[WORD_COUNT_MAX + 1]; /* point into `words` */
    size_t words_size;
    char words[]; /* each ends with a NUL byte */
};

static void start_waiting(struct web *web);
static void on_check(uv_timer_t *timer);

static bool has_full_role(const struct http_caller *caller) {
    return ((const struct web_caller *)caller)->token.role == ROLE_FULL;
}

static void unlink_reader(struct reader **link, const struct reader *reader) {
    while (*link != reader) {
        link = &(*link)->next;
    }
    *link = reader->next;
}

/* The process printed nothing, or a refusal: "nSTATUS CODE MESSAGE". */
static void refuse(struct http_exchange *exchange, char *output, size_t size) {
    http_wait(exchange, &(struct http_worker){0});
    if (size < sizeof "n400 ") {
        http_refuse(exchange, 500, "damaged",
                    "the query process exited unexpectedly; retry, and report "
                    "this bug if it happens again");
    } else {
        unsigned status = (unsigned)strtoul(output + 1, NULL, 10);
        char *code = output + strlen("n400 ");
        char *message;

        output[size < REFUSAL_SIZE ? size : REFUSAL_SIZE - 1] = '\0';
        message = code + strcspn(code, " ");
        if (*message != '\0') {
            *message++ = '\0';
        }
        (status == 401 ? http_refuse_token : http_refuse)(exchange, status,
                                                          code, message);
    }
}

/* An idle process exits at the end of its input. */
static void retire_if_idle(struct query_process *process) {
    if (process->child != NULL && process->reader == NULL) {
        process->reuse_count = 0;
        (void)shutdown(child_descriptor(process->child), SHUT_WR);
    }
}

static void end_request(struct query_process *process, bool is_complete,
                        char *output, size_t size) {
    struct reader *reader = process->reader;

    if (reader->exchange != NULL && reader->is_begun) {
        http_end(reader->exchange, is_complete);
    } else if (reader->exchange != NULL) {
        refuse(reader->exchange, output, size);
    }
    unlink_reader(&process->web->readers.running, reader);
    free(reader);
    process->reader = NULL;
    process->idle_ms = uv_now(process->web->config.loop);
}

static void on_end(void *context, const struct child_result *result) {
    struct query_process *process = context;

    if (process->reader != NULL) {
        end_request(process, !result->has_failed, result->output, result->size);
    }
    start_waiting(process->web);
}

static size_t pass_answer(struct query_process *process, char *bytes,
                          size_t size) {
    struct reader *reader = process->reader;
    size_t start = 0;
    bool is_last;

    is_last = reader->is_influxql && bytes[size - 1] == '\0';
    if (!reader->is_begun && bytes[0] == 'y') {
        reader->is_begun = true;
        http_begin(reader->exchange, reader->type);
        start = 1;
    }
    if (reader->is_begun) {
        http_send(reader->exchange, bytes + start, size - start - is_last);
    }
    if (is_last) {
        end_request(process, true, bytes, size);
        start_waiting(process->web);
    } else if (reader->is_begun) {
        /* The next piece is read when this one is on its way. */
        child_pause(process->child);
    } else {
        return 0; /* a refusal stays in the buffer */
    }
    return size;
}

static size_t on_output(void *context, void *output, size_t size) {
    struct query_process *process = context;
    const struct reader *reader = process->reader;
    char *bytes = output;

    if (reader == NULL || reader->exchange == NULL) {
        return size;
    }
    if (reader->is_begun || bytes[0] != QUERY_UNLIMITED) {
        return pass_answer(process, bytes, size);
    }
    http_extend_timeout(reader->exchange, UNLIMITED_S);
    return size == 1 ? 1 : 1 + pass_answer(process, bytes + 1, size - 1);
}

static void go_on(void *context) {
    const struct reader *reader = context;

    child_resume(reader->process->child);
}

static void stop(void *context) {
    struct reader *reader = context;

    reader->exchange = NULL;
    child_kill(reader->process->child, SIGKILL);
    child_resume(reader->process->child);
}

static void launch(struct reader *reader, struct query_process *process) {
    struct web_readers *readers = &reader->web->readers;
    struct http_exchange *exchange = reader->exchange;
    const struct child_config config = {
        .loop = reader->web->config.loop,
        .arguments = reader->arguments,
        .channel = reader->is_influxql ? CHILD_SOCKET : CHILD_STDOUT,
        .priority = UV_PRIORITY_BELOW_NORMAL,
        .ends_with_parent = true,
        .output_max = PIECE_SIZE,
        .on_output = on_output,
        .on_end = on_end,
        .context = process};

    if (process->child != NULL) {
        process->reuse_count--;
    } else if (own_program_start(&process->child, config) == 0) {
        process->web = reader->web;
        process->reuse_count = REUSE_MAX;
        process->caller = reader->caller;
    } else {
        free(reader);
        http_wait(exchange, &(struct http_worker){0});
        http_refuse(exchange, 503, "busy",
                    "cannot start the query process; retry later");
        return;
    }
    reader->next = readers->running;
    readers->running = reader;
    reader->process = process;
    process->reader = reader;
    http_wait(exchange,
              &(struct http_worker){.go_on = go_on,
                                    .stop = stop,
                                    .context = reader,
                                    .is_long_poll = reader->timeout_s != 0});
    http_extend_timeout(
        exchange, reader->timeout_s != 0 ? reader->timeout_s + GRACE_S : 0);
}

/* ---- the queue ---------------------------------------------------------- */

/*
 * Returns an idle process that has received the request, a free place, or NULL.
 * Then idle processes make room. Different tokens never share a process.
 */
static struct query_process *assign_process(const struct reader *reader) {
    struct query_process *place = NULL;

    for (size_t i = 0; i < QUERY_PROCESS_MAX; i++) {
        struct query_process *each = &reader->web->readers.processes[i];

        if (each->child == NULL) {
            place = each;
        } else if (each->reader == NULL && each->reuse_count != 0 &&
                   reader->is_influxql && each->caller == reader->caller) {
            if (write(child_descriptor(each->child), reader->words,
                      reader->words_size) == (ssize_t)reader->words_size) {
                return each;
            }
            retire_if_idle(each);
        }
    }
    for (size_t i = 0; place == NULL && i < QUERY_PROCESS_MAX; i++) {
        retire_if_idle(&reader->web->readers.processes[i]);
    }
    return place;
}

static void start_waiting(struct web *web) {
    struct web_readers *readers = &web->readers;
    struct query_process *process;

    while (readers->waiting != NULL &&
           (process = assign_process(readers->waiting)) != NULL) {
        struct reader *reader = readers->waiting;

        readers->waiting = reader->next;
        launch(reader, process);
    }
    if (!uv_is_active((uv_handle_t *)&readers->timer)) {
        (void)uv_timer_start(&readers->timer, on_check, CHECK_MS, CHECK_MS);
    }
}

static void leave_queue(void *context) {
    struct reader *reader = context;

    unlink_reader(&reader->web->readers.waiting, reader);
    free(reader);
}

static unsigned wait_max_s(const struct web *web) {
    unsigned limit_s = web->config.settings->max_query_seconds;

    return limit_s < WAIT_MAX_S ? limit_s : WAIT_MAX_S;
}

static void refuse_wait(struct http_exchange *exchange) {
    http_wait(exchange, &(struct http_worker){0});
    http_refuse(exchange, 503, "busy",
                "the limit of 4 concurrent queries is reached; retry later");
}

/*
 * If every process serves a slow client, returns the one to give up: that of a
 * limited token, then of a stalled client, then the newest. So the other
 * downloads finish, however often the displaced client retries.
 */
static struct reader *choose_victim(const struct web *web) {
    uint64_t half_wait_ms = (uint64_t)wait_max_s(web) * 1000 / 2;
    uint64_t slow_ms = half_wait_ms < SLOW_MS ? half_wait_ms : SLOW_MS;
    struct reader *victim = NULL;
    unsigned victim_rank = 0;

    for (struct reader *each = web->readers.running; each != NULL;
         each = each->next) {
        struct http_delay delay;
        unsigned rank;

        if (each->exchange == NULL) { /* it is about to end */
            return NULL;
        }
        delay = http_measure_delay(each->exchange);
        if (delay.total_ms < slow_ms) {
            return NULL;
        }
        rank = 2U * !has_full_role(each->caller) +
               (delay.current_ms >= STALLED_MS);
        if (victim == NULL || rank > victim_rank) {
            victim = each;
            victim_rank = rank;
        }
    }
    return victim;
}

static void on_check(uv_timer_t *timer) {
    struct web *web = timer->data;
    uint64_t limit_ms = (uint64_t)wait_max_s(web) * 1000;
    struct reader *victim;
    struct reader *next;
    bool has_idle = false;

    for (size_t i = 0; i < QUERY_PROCESS_MAX; i++) {
        struct query_process *each = &web->readers.processes[i];

        has_idle |= each->child != NULL && each->reader == NULL;
        if (uv_now(timer->loop) - each->idle_ms >=
            IDLE_MS / wall_clock_speed()) {
            retire_if_idle(each);
        }
    }
    for (struct reader *each = web->readers.waiting; each != NULL;
         each = next) {
        next = each->next;
        if (uv_now(timer->loop) - each->queued_ms >= limit_ms) {
            refuse_wait(each->exchange);
            leave_queue(each);
        }
    }
    if (has_idle) {
        return;
    }
    if (web->readers.waiting == NULL) {
        (void)uv_timer_stop(timer);
    } else if ((victim = choose_victim(web)) != NULL) {
        http_abort(victim->exchange);
    }
}

void web_readers_open(struct web *web) {
    (void)uv_timer_init(web->config.loop, &web->readers.timer);
    web->readers.timer.data = web;
}

void web_readers_close(struct web *web) {
    for (size_t i = 0; i < QUERY_PROCESS_MAX; i++) {
        /* A busy process also exits after its query. */
        (void)shutdown(child_descriptor(web->readers.processes[i].child),
                       SHUT_WR);
    }
    uv_close((uv_handle_t *)&web->readers.timer, NULL);
}

static struct reader *make_reader(const char *const *words) {
    struct reader *reader;
    size_t count = 0;
    size_t size = 0;

    for (; words[count] != NULL; count++) {
        size += strlen(words[count]) + 1;
    }
    QRES_ASSERT(count <= WORD_COUNT_MAX);
    reader = calloc(1, sizeof *reader + size);
    for (size_t i = 0; reader != NULL && i < count; i++) {
        size = strlen(words[i]) + 1;
        reader->arguments[i] =
            memcpy(reader->words + reader->words_size, words[i], size);
        reader->words_size += size;
    }
    return reader;
}

void web_run_child(struct web *web, const struct http_request *request,
                   const struct web_child *child,
                   struct http_exchange *exchange) {
    struct web_readers *readers = &web->readers;
    struct reader **link = &readers->waiting;
    struct reader *reader;
    unsigned count = 0;

    /* The full role goes ahead of the others. */
    for (; *link != NULL &&
           (!has_full_role(request->caller) || has_full_role((*link)->caller));
         link = &(*link)->next) {
        count++;
    }
    if (count >= WAITING_MAX) {
        refuse_wait(exchange);
        return;
    }
    reader = make_reader(child->words);
    if (reader == NULL) {
        http_refuse(exchange, 503, "memory", "out of memory");
        return;
    }
    reader->web = web;
    reader->exchange = exchange;
    reader->is_influxql = strcmp(reader->words, INFLUXQL_OPTION) == 0;
    reader->type = child->type;
    reader->caller = request->caller;
    reader->timeout_s = child->timeout_s;
    reader->queued_ms = uv_now(web->config.loop);
    reader->next = *link;
    *link = reader;
    http_wait(exchange,
              &(struct http_worker){.stop = leave_queue,
                                    .context = reader,
                                    .is_long_poll = child->timeout_s != 0});
    http_extend_timeout(exchange, wait_max_s(web));
    start_waiting(web);
}
