/*
 * web_ingest.c: stores the line protocol of /write and /api/v2/write.
 *
 * Module: recorder/serve. A body is parsed in slices, and each slice is durable
 * before the next one begins. This bounds both the rows in memory and the time
 * for which other requests wait. Writers drop a batch after a 4xx status, so
 * whatever a retry can fix is 503. Importers do not retry, so a large body
 * waits while the log is crowded.
 */
#include <stdlib.h>
#include <string.h>

#include "group_commit.h"
#include "line_protocol.h"
#include "wall_clock.h"
#include "web_parts.h"

#define SLICE_SIZE        ((size_t)512 << 10)
#define SLICE_LINE_COUNT  10000
#define SLICE_NEW_STREAMS 32 /* each takes several syncs */
#define BULK_SIZE         ((size_t)64 << 10)
#define WAIT_STEP_MS      100
#define WAIT_MAX_S        600
#define SYNC_TIMEOUT_MS   4000 /* Telegraf gives up after 5 s */
#define LOG_INTERVAL_S    60
/* Unparsed bytes, of all requests, above which large bodies are refused. */
#define HELD_SIZE_MAX ((size_t)32 << 20)

/* A slice is durable in this stream once `row_count` of its rows are. */
struct mark {
    struct stream *stream;
    uint64_t row_count;
};

/* A request that has not been answered. */
struct influx_write {
    struct influx_write *next;
    struct web *web;
    struct http_exchange *exchange;
    uv_timer_t timer; /* starts the next slice, or ends the wait for the disk */
    ARRAY(struct mark) marks; /* those not reached yet */
    struct qres_buffer body;  /* empty once it is parsed */
    size_t body_size;
    uint64_t sliced_ms;    /* when the last slice was parsed */
    struct qres_cell rest; /* of the body */
    int64_t now_ns;
    int64_t precision_ns;
    uint64_t line_count; /* without comments and empty lines */
    uint64_t rejected_count;
    uint64_t first_rejected; /* counted from 1 */
    struct fault rejection;  /* of that line */
};

/* ---- responses ---------------------------------------------------------- */

static void on_closed(uv_handle_t *timer) {
    free(timer->data);
}

static void release_body(struct influx_write *write) {
    write->web->ingest.held_size -= write->body.size;
    http_return_body(write->exchange, &write->body);
}

static void discard(void *context) {
    struct influx_write *write = context;
    struct web_ingest *ingest = &write->web->ingest;
    struct influx_write **at = &ingest->writes;

    while (*at != write) {
        at = &(*at)->next;
    }
    *at = write->next;
    release_body(write);
    ARRAY_FREE(&write->marks);
    uv_close((uv_handle_t *)&write->timer, on_closed);
}

static void refuse(struct influx_write *write, const char *code,
                   const char *reason) {
    http_wait(write->exchange, &(struct http_worker){0});
    http_refuse(write->exchange, 503, code, reason);
    discard(write);
}

static void acknowledge(struct influx_write *write) {
    char text[sizeof write->rejection.reason + 100];

    http_wait(write->exchange, &(struct http_worker){0});
    if (write->rejected_count == 0) {
        http_answer(write->exchange, 204, NULL, NULL, 0);
    } else {
        (void)snprintf(
            text, sizeof text, "partial write: point %llu: %s dropped=%llu",
            (unsigned long long)write->first_rejected, write->rejection.reason,
            (unsigned long long)write->rejected_count);
        http_refuse(write->exchange, 400, "invalid", text);
    }
    discard(write);
}

/* ---- rows --------------------------------------------------------------- */

/* `stream` is NULL if the line has none. */
static void reject(struct influx_write *write, struct stream *stream,
                   const struct fault *fault) {
    struct web_ingest *ingest = &write->web->ingest;
    int64_t now_s = series_seconds(write->now_ns);

    if (write->rejected_count++ == 0) {
        write->first_rejected = write->line_count;
        write->rejection = *fault;
    }
    if (stream != NULL) {
        stream_reject(stream, fault->reason);
        return;
    }
    ingest->rejected_count++;
    if (llabs(now_s - ingest->logged_s) >= LOG_INTERVAL_S) {
        ingest->logged_s = now_s;
        news("rejected line protocol from HTTP (%llu so far): %s",
             (unsigned long long)ingest->rejected_count, fault->reason);
    }
}

/* `touched` has an entry for each source, which is 1 if it gets a row. */
static int put_point(struct influx_write *write, struct qres_cell line,
                     struct u32_array *touched, struct stream **into,
                     struct fault *fault) {
    struct source_set *set = write->web->config.status->set;
    struct line_protocol *parser = &write->web->ingest.parser;
    struct row_memo unsaved = {0};
    struct row_memo *memo;
    struct qres_cell name;
    struct series_row row;
    struct stream *stream;
    size_t number;

    RETURN_IF_ERROR(line_protocol_parse(parser, line, &name, &row, fault));
    memo = parser->memo != NULL ? parser->memo : &unsaved;
    if (memo->stream == NULL || set->is_closed) {
        memo->stream = source_set_stream(set, NULL, name, fault);
    }
    *into = stream = memo->stream;
    if (stream == NULL) {
        return fault->result;
    }
    /* Such a stream would buffer the same rows again with every retry. */
    if (stream->is_failing) {
        return fault_set(fault, QRES_E_IO, "%s", stream->failure.reason);
    }
    number = (size_t)((struct source *)stream->config.context - set->sources);
    if (number >= touched->count || touched->items[number] == 0) {
        RETURN_IF_ERROR(fault_code(fault, ARRAY_PAD(touched, number + 1)));
        touched->items[number] = 1;
        stream_note_input(stream);
    }
    return stream_put_memoized(stream, &row, memo, stream->stats.last_input_s,
                               fault);
}

/* Counts invalid lines. Returns an error only if a retry may succeed. */
static int put_lines(struct influx_write *write, struct u32_array *touched,
                     struct fault *fault) {
    struct source_set *set = write->web->config.status->set;
    struct line_protocol *parser = &write->web->ingest.parser;
    size_t start = write->rest.size;
    size_t stream_count = source_set_measurement_count(set);

    parser->known_max = (size_t)set->budget.count + SLICE_LINE_COUNT;
    parser->now_ns = write->now_ns;
    parser->precision_ns = write->precision_ns;
    for (unsigned i = 0;
         i < SLICE_LINE_COUNT && start - write->rest.size < SLICE_SIZE &&
         source_set_measurement_count(set) < stream_count + SLICE_NEW_STREAMS;
         i++) {
        struct qres_cell line = line_protocol_next(&write->rest);
        struct stream *stream = NULL;

        if (line.size == 0) {
            break;
        }
        write->line_count++;
        (void)put_point(write, line, touched, &stream, fault);
        if (fault->result == QRES_E_DATA || fault->result == QRES_E_LIMIT) {
            reject(write, stream, fault);
            fault->result = QRES_OK;
        } else if (fault->result != QRES_OK) {
            break;
        }
    }
    return fault->result;
}

/* ---- slices ------------------------------------------------------------- */

static void on_slice(uv_timer_t *timer);

static void on_wait(uv_timer_t *timer) {
    struct influx_write *write = timer->data;
    const struct group_commit *group =
        write->web->config.status->set->config.group;
    uint64_t waited_ms = uv_now(timer->loop) - write->sliced_ms;
    bool is_disk_slow =
        group->is_committing &&
        uv_now(timer->loop) - group->started_ms >= SYNC_TIMEOUT_MS;

    if (waited_ms >= (is_disk_slow && write->body_size <= BULK_SIZE
                          ? SYNC_TIMEOUT_MS
                          : WAIT_MAX_S * 1000)) {
        refuse(write, "busy",
               is_disk_slow
                   ? "the disk did not sync the rows within 4 s; retry later"
                   : "a checkpoint of the write-ahead log did not finish "
                     "within 10 minutes; retry later");
    } else if (write->marks.count == 0) {
        on_slice(timer);
    }
}

/* Answers the request, or schedules its next slice, if the last is durable. */
static void advance(struct influx_write *write) {
    struct mark *marks = write->marks.items;
    size_t count = 0;

    for (size_t i = 0; i < write->marks.count; i++) {
        struct stream *stream = marks[i].stream;

        if (stream->stats.durable[STREAM_ROWS] >= marks[i].row_count) {
            continue;
        }
        if (stream->is_failing) {
            refuse(write, "unwritten", stream->failure.reason);
            return;
        }
        stream_flush(stream); /* it may have been busy the last time */
        marks[count++] = marks[i];
    }
    write->marks.count = count;
    if (count != 0) {
        return;
    }
    if (write->rest.size == 0) {
        acknowledge(write);
    } else {
        /* With 0 ms, libuv would not poll between slices without rows. */
        (void)uv_timer_start(&write->timer, on_slice, 1, 0);
    }
}

static void on_slice(uv_timer_t *timer) {
    struct influx_write *write = timer->data;
    struct source_set *set = write->web->config.status->set;
    struct u32_array touched = {0};
    struct fault fault = {0};

    http_extend_timeout(write->exchange, WAIT_MAX_S);
    (void)uv_timer_start(timer, on_wait, WAIT_STEP_MS, WAIT_STEP_MS);
    if (write->body_size > BULK_SIZE && set->config.group->is_crowded &&
        !set->is_closed) {
        return;
    }
    if (put_lines(write, &touched, &fault) == QRES_OK &&
        write->rest.size == 0) {
        release_body(write);
    }
    for (size_t i = 0; i < touched.count; i++) {
        struct stream *stream = &set->sources[i].stream;
        struct mark mark = {stream, stream->stats.read[STREAM_ROWS]};

        if (touched.items[i] != 0) {
            (void)fault_code(&fault, ARRAY_PUSH(&write->marks, mark));
        }
    }
    ARRAY_FREE(&touched);
    if (fault.result != QRES_OK) {
        refuse(write, fault.result == QRES_E_IO ? "unwritten" : "busy",
               fault.reason);
        return;
    }
    uv_update_time(timer->loop);
    write->sliced_ms = uv_now(timer->loop);
    advance(write);
}

void web_ingest_advance(struct web *web) {
    struct influx_write *next;

    for (struct influx_write *write = web->ingest.writes; write != NULL;
         write = next) {
        next = write->next;
        if (write->marks.count != 0) {
            advance(write);
        } else if (uv_timer_get_repeat(&write->timer) != 0) {
            (void)uv_timer_start(&write->timer, on_wait, 0, WAIT_STEP_MS);
        }
    }
}

/* ---- requests ----------------------------------------------------------- */

/* 0 if the name is unknown. Versions 1 and 2 spell some units differently. */
static int64_t find_precision_ns(const char *name) {
    static const struct {
        const char *name;
        int64_t ns;
    } units[] = {{"", 1},
                 {"n", 1},
                 {"ns", 1},
                 {"u", 1000},
                 {"us", 1000},
                 {"\xc2\xb5", 1000},
                 {"ms", 1000000},
                 {"s", SERIES_SECOND_NS},
                 {"m", 60 * SERIES_SECOND_NS},
                 {"h", 3600 * SERIES_SECOND_NS}};

    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strcmp(units[i].name, name) == 0) {
            return units[i].ns;
        }
    }
    return 0;
}

/* Why the recorder cannot accept this body now, or NULL. */
static const char *find_overload(const struct web *web, size_t body_size) {
    const struct source_set *set = web->config.status->set;

    if (set->is_closed) {
        return "the recorder is stopping or reloading; retry later";
    }
    if (body_size > SLICE_SIZE && web->ingest.held_size > HELD_SIZE_MAX) {
        return "over 32 MiB of other requests are waiting; retry later, or "
               "send fewer at once";
    }
    if (source_set_is_full(set)) {
        return "too many rows are waiting for the disk; retry later";
    }
    return NULL;
}

void web_ingest_write(const struct web_call *call) {
    const char *precision = web_influx_parameter(call->request, "precision");
    int64_t precision_ns = find_precision_ns(precision);
    const char *overload = find_overload(call->web, call->request->body_size);
    struct influx_write *write;

    if (!web_influx_begin(call->web, call->exchange) ||
        web_forward_take(call->web, call->request, call->exchange)) {
        return;
    }
    if (precision_ns == 0) {
        char text[128];

        (void)snprintf(text, sizeof text,
                       "invalid precision '%.20s': expected ns, us, ms, s, m "
                       "or h",
                       precision);
        http_refuse(call->exchange, 400, "invalid", text);
        return;
    }
    write = overload != NULL ? NULL : malloc(sizeof *write);
    if (write == NULL) {
        http_refuse(call->exchange, 503, "busy",
                    overload != NULL ? overload : "out of memory");
        return;
    }
    *write = (struct influx_write){
        .next = call->web->ingest.writes,
        .web = call->web,
        .exchange = call->exchange,
        .body = http_take_body(call->exchange),
        .body_size = call->request->body_size,
        .sliced_ms = uv_now(call->web->config.loop),
        .rest = {call->request->body, call->request->body_size},
        .now_ns = (int64_t)wall_clock_us() * 1000,
        .precision_ns = precision_ns};
    call->web->ingest.writes = write;
    call->web->ingest.held_size += write->body_size;
    (void)uv_timer_init(call->web->config.loop, &write->timer);
    write->timer.data = write;
    http_wait(call->exchange,
              &(struct http_worker){.stop = discard, .context = write});
    on_slice(&write->timer);
}

void web_ingest_close(struct web *web) {
    while (web->ingest.writes != NULL) {
        refuse(web->ingest.writes, "busy",
               "the rows are not durable yet; retry later");
    }
}
