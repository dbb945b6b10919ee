/*
 * forward_sender.c: decides when to survey, send, retry and save the cursor.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1.1 and 5. A round sends
 * each queue up to the end that its survey found.
 */
#include "replica_forward_private.h"

#include <stdio.h>
#include <unistd.h>

#include "wall_clock.h"

#define TICK_MS        1000
#define SURVEY_MAX_MS  60000 /* keeps the backlog current between rounds */
#define BACKOFF_MIN_MS 1000
#define BACKOFF_MAX_MS 60000
#define RECOVERY_MS    10000 /* a round that lasts so long ends a failure */
/* A crash repeats the rows since the last save; each save wears the flash. */
#define SAVE_MS        60000
#define SAVE_ROW_COUNT 100000
/* The sender of a recorder that crashed needs a moment to exit. */
#define LOCK_WAIT_MS 5000
#define LOCK_POLL_MS 20

struct sender {
    const struct forward_config *config;
    const char *url;
    int lock;
    struct forward_queues queues;
    struct forward_delivery delivery;
    uint32_t first_queue; /* of the next round */
    uint64_t round_ms;    /* when that is due */
    uint64_t started_ms;  /* of the current round */
    uint64_t backoff_ms;  /* 0: the last round succeeded */
    uint64_t saved_ms;
    uint64_t saved_count; /* of sent rows */
    bool has_deferred;    /* a queue of this round waits for numbers */
    bool is_last_round;   /* so none may wait */
};

static uint64_t lesser(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

static const struct forward_transport *
find_transport(const struct forward_target *target) {
    return forward_target_url(target).is_mqtt ? &forward_mqtt : &forward_http;
}

int forward_sender_check(const struct forward_target *target,
                         struct fault *fault) {
    const struct mqtt_broker server = forward_target_server(target);
    const char *secret = target->options[FORWARD_SECRET_FILE];
    struct forward_key key;

    if (mqtt_broker_check(&server, fault) == QRES_OK && secret != NULL) {
        (void)forward_key_read(&key, secret, fault);
    }
    return fault->result;
}

/* ---- reports and the cursor --------------------------------------------- */

static void report(struct sender *sender) {
    sender->delivery.report.backlog =
        forward_cursor_backlog(&sender->queues.cursor);
    sender->delivery.report.held = sender->delivery.types.held_count;
    sender->config->on_report(sender->config->context,
                              &sender->delivery.report);
}

static void set_problem(struct sender *sender, const char *text) {
    (void)snprintf(sender->delivery.report.problem, FORWARD_PROBLEM_SIZE, "%s",
                   text);
}

/* The cursor goes last, because it has passed the values that are held. */
static int save(struct sender *sender, struct fault *fault) {
    struct fault own = {0};

    sender->saved_ms = monotonic_ms();
    sender->saved_count = sender->delivery.report.sent;
    if (forward_types_save(&sender->delivery.types, sender->config, &own) !=
        QRES_OK) {
        return fault_set(fault, own.result, "%s", own.reason);
    }
    return forward_cursor_save(&sender->queues.cursor, sender->config->state,
                               sender->url, fault);
}

/* Sending continues if the disk is full, because that allows deleting rows. */
static void save_if_due(struct sender *sender) {
    if (monotonic_ms() - sender->saved_ms >= SAVE_MS ||
        sender->delivery.report.sent - sender->saved_count >= SAVE_ROW_COUNT) {
        (void)save(sender, &sender->queues.problem);
    }
}

/* Starts the epochs of all queues that need one, so that they share a sync. */
static int start_epochs(struct sender *sender, struct fault *fault) {
    const struct forward_cursor *cursor = &sender->queues.cursor;

    for (uint32_t i = 0; i < cursor->names.count; i++) {
        struct queue_mark *mark = &forward_cursor_at(cursor, i)->mark;

        if (mark->epoch == 0 && mark->position < mark->end &&
            forward_random(&mark->epoch, fault) != QRES_OK) {
            return fault->result;
        }
    }
    return save(sender, fault);
}

/* ---- a round ------------------------------------------------------------ */

static bool send_window(struct sender *sender, struct forward_source *source) {
    struct forward_delivery *delivery = &sender->delivery;
    const struct forward_window *window = source->window;

    /* After a new greeting, the window is counted for that kind of target. */
    while (source->mark->position < window->end && delivery->is_greeted) {
        if (forward_must_stop(sender->config) ||
            !forward_delivery_send(delivery, source)) {
            return false;
        }
        if (delivery->has_set_aside) { /* so that a crash does not repeat it */
            delivery->has_set_aside = false;
            (void)save(sender, &sender->queues.problem);
        }
        if (monotonic_ms() - sender->started_ms >= RECOVERY_MS) {
            set_problem(sender, sender->queues.problem.reason);
        }
        save_if_due(sender);
        report(sender);
    }
    if (window->lost_count != 0 && source->mark->position >= window->end) {
        delivery->report.dropped += window->lost_count;
        (void)snprintf(delivery->report.damage, FORWARD_PROBLEM_SIZE, "%s",
                       window->damage.reason);
    }
    return true;
}

/* Sends the held values whose fields have got a type, or sets them aside. */
static bool release_held(struct sender *sender) {
    struct forward_delivery *delivery = &sender->delivery;
    bool is_up = true;

    while (is_up && delivery->types.may_release && delivery->is_greeted &&
           delivery->report.kind != FORWARD_TO_QRESD) {
        struct forward_release release = {.kept = {0}};
        struct queue_mark mark = {.epoch = 1};
        struct forward_source source = {
            .window = &release.window, .mark = &mark, .is_held = true};

        if (forward_types_begin_release(&delivery->types, &release) ==
            QRES_OK) {
            source.measurement = qres_buffer_view(&release.measurement);
            is_up = send_window(sender, &source);
        } else {
            forward_answer_set(&delivery->answer, OUTCOME_FAILED,
                               "out of memory");
            is_up = false;
        }
        forward_types_end_release(&delivery->types, &release,
                                  is_up && mark.position >= release.window.end);
        if (is_up) {
            (void)save(sender, &sender->queues.problem);
        }
    }
    return is_up;
}

/*
 * Chooses the types of a window's fields. Returns false on an error, and if the
 * rows should wait, because numbers may follow the first words of a field.
 */
static bool choose_types(struct sender *sender, struct forward_queue *queue,
                         const struct forward_source *source,
                         struct fault *fault) {
    struct forward_delivery *delivery = &sender->delivery;
    uint64_t now_ms = monotonic_ms();
    bool is_settled = true;

    if (delivery->report.kind == FORWARD_TO_QRESD) {
        return true;
    }
    if (queue->counted_for != queue->mark.epoch + delivery->report.kind) {
        queue->counted_for = queue->mark.epoch + delivery->report.kind;
        queue->counted = 0;
    }
    if (forward_types_count(&delivery->types, delivery->report.kind,
                            source->measurement, source->window, queue->counted,
                            &is_settled) != QRES_OK) {
        (void)fault_memory(fault);
        return false;
    }
    queue->counted = source->window->end;
    if (queue->waiting_ms == 0) {
        queue->waiting_ms = now_ms;
    }
    if (is_settled || sender->is_last_round ||
        now_ms - queue->waiting_ms >= FORWARD_TYPES_WAIT_MS) {
        queue->waiting_ms = 0;
        return true;
    }
    sender->round_ms = lesser(sender->round_ms, now_ms + SURVEY_MAX_MS);
    sender->has_deferred = true;
    return false;
}

/* False if the target failed. A queue that cannot be read holds up no other. */
static bool send_queue(struct sender *sender, uint32_t number) {
    struct forward_queues *queues = &sender->queues;
    struct forward_queue *queue = forward_cursor_at(&queues->cursor, number);
    struct queue_mark *mark = &queue->mark;
    char stream[STREAM_NAME_SIZE];
    char name[STREAM_NAME_SIZE];
    struct qres_cell measurement = {(const uint8_t *)name, 0};
    struct fault fault = {0};
    bool is_up = true;
    bool is_ready = true;

    (void)forward_cursor_name(&queues->cursor, number, stream);
    measurement.size = stream_name_unescape(stream, name);
    while (is_up && is_ready && mark->position < mark->end) {
        struct forward_window window = {.first = mark->position,
                                        .end = mark->limit != 0 ? mark->limit
                                                                : mark->end,
                                        .size_max = FORWARD_WINDOW_SIZE};
        struct forward_source source = {
            .measurement = measurement, .window = &window, .mark = mark};

        is_up = forward_delivery_greet(&sender->delivery);
        window.spreads_readings = !sender->delivery.keeps_readings;
        is_ready =
            is_up &&
            ((mark->epoch != 0 && mark->epoch == queue->saved.epoch) ||
             start_epochs(sender, &fault) == QRES_OK) &&
            forward_queues_read(queues, number, &window, &fault) == QRES_OK &&
            choose_types(sender, queue, &source, &fault);
        if (is_ready) { /* held values first, as newer ones may replace them */
            is_up = release_held(sender) && send_window(sender, &source);
        }
        forward_rows_free(&window.rows);
        if (mark->limit != 0 && mark->position == mark->limit) {
            mark->epoch = mark->limit = 0;
        }
    }
    if (fault.result != QRES_OK) {
        (void)fault_set(&queues->problem, fault.result, "%.60s: %s", stream,
                        fault.reason);
    }
    return is_up;
}

/*
 * After a failure the next queue goes first, in case the stream is the cause.
 */
static bool send_queues(struct sender *sender) {
    uint32_t count = sender->queues.cursor.names.count;

    sender->delivery.knows_relay = false;
    if (!forward_delivery_greet(&sender->delivery)) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t number = (sender->first_queue + i) % count;

        if (!send_queue(sender, number)) {
            sender->first_queue = number + 1;
            return false;
        }
    }
    sender->first_queue = 0;
    forward_types_expire(&sender->delivery.types);
    return release_held(sender);
}

/* The random part keeps gateways from returning all at once after an outage. */
static void back_off(struct sender *sender, bool has_progressed) {
    uint64_t interval_ms = sender->config->interval_ms;
    uint64_t asked_ms = sender->delivery.answer.retry_after_ms;
    struct fault ignored = {0};
    uint64_t delay_ms = 0;

    sender->backoff_ms =
        sender->backoff_ms == 0 || has_progressed
            ? lesser(interval_ms, BACKOFF_MIN_MS)
            : lesser(2 * sender->backoff_ms, interval_ms > BACKOFF_MAX_MS
                                                 ? interval_ms
                                                 : BACKOFF_MAX_MS);
    (void)forward_random(&delay_ms, &ignored);
    delay_ms = sender->backoff_ms - delay_ms % (sender->backoff_ms / 2 + 1);
    sender->round_ms =
        monotonic_ms() + (asked_ms > delay_ms ? asked_ms : delay_ms);
}

static void run_round(struct sender *sender) {
    struct forward_delivery *delivery = &sender->delivery;
    uint64_t backlog = forward_cursor_backlog(&sender->queues.cursor);

    sender->started_ms = monotonic_ms();
    sender->round_ms = sender->started_ms + sender->config->interval_ms;
    if (send_queues(sender)) {
        sender->backoff_ms = 0;
        set_problem(sender, sender->queues.problem.reason);
    } else if (!forward_must_stop(sender->config)) {
        delivery->is_greeted = false;
        delivery->report.failures++;
        set_problem(sender, delivery->answer.text);
        back_off(sender,
                 forward_cursor_backlog(&sender->queues.cursor) < backlog);
    }
}

static void survey_and_send(struct sender *sender, bool is_last) {
    struct fault fault = {0};

    if (forward_queues_survey(&sender->queues, &fault) != QRES_OK) {
        set_problem(sender, fault.reason);
        sender->round_ms = monotonic_ms() + sender->config->interval_ms;
    } else if (is_last || monotonic_ms() >= sender->round_ms) {
        report(sender);
        sender->has_deferred = false;
        run_round(sender);
        /* The other queues have been counted, and no more rows will come. */
        if (is_last && sender->has_deferred && sender->backoff_ms == 0) {
            sender->is_last_round = true;
            run_round(sender);
        }
    }
    forward_queues_rest(&sender->queues);
    save_if_due(sender);
    report(sender);
}

/* ---- life cycle --------------------------------------------------------- */

static enum forward_command wait_for_turn(struct sender *sender) {
    const struct forward_config *config = sender->config;
    uint64_t due_ms =
        lesser(sender->round_ms,
               monotonic_ms() + lesser(config->interval_ms, SURVEY_MAX_MS));
    enum forward_command command = config->wait(config->context, 0);

    for (uint64_t at_ms = monotonic_ms();
         command == FORWARD_CONTINUE && at_ms < due_ms;
         at_ms = monotonic_ms()) {
        if (sender->delivery.transport->tick != NULL) {
            sender->delivery.transport->tick(sender->delivery.link);
        }
        command =
            config->wait(config->context, (int)lesser(due_ms - at_ms, TICK_MS));
    }
    return command;
}

static int open_cursor(struct sender *sender, struct fault *fault) {
    const struct forward_config *config = sender->config;
    uint64_t deadline_ms = monotonic_ms() + LOCK_WAIT_MS;
    const char *path = FORWARD_PATH(config->state, sender->url, "lock");

    do {
        *fault = (struct fault){0};
        sender->lock = state_file_lock(
            path, "its cursor is locked by another recorder", fault);
    } while (sender->lock == QRES_E_STATE && monotonic_ms() < deadline_ms &&
             config->wait(config->context, LOCK_POLL_MS) != FORWARD_STOP);
    if (sender->lock < 0 ||
        forward_cursor_load(&sender->queues.cursor, config->state, sender->url,
                            fault) != QRES_OK ||
        forward_types_load(&sender->delivery.types, config, fault) != QRES_OK) {
        return fault->result;
    }
    forward_queues_seal(&sender->queues);
    (void)save(sender, &sender->queues.problem);
    report(sender);
    return QRES_OK;
}

void forward_sender_run(const struct forward_config *config) {
    struct fault fault = {0};
    const struct forward_transport *transport = find_transport(config->target);
    struct sender sender = {
        .config = config,
        .url = config->target->options[FORWARD_URL],
        .lock = -1,
        .queues.state = config->state,
        .delivery = {.config = config, .transport = transport}};

    if (open_cursor(&sender, &fault) == QRES_OK &&
        forward_random(&sender.delivery.session, &fault) == QRES_OK &&
        transport->open(&sender.delivery.link, config, &fault) == QRES_OK) {
        enum forward_command command = FORWARD_CONTINUE;

        while (command == FORWARD_CONTINUE &&
               (command = wait_for_turn(&sender)) != FORWARD_STOP) {
            survey_and_send(&sender, command == FORWARD_FINISH);
        }
        (void)save(&sender, &fault);
    }
    if (fault.result != QRES_OK) {
        set_problem(&sender, fault.reason);
        report(&sender);
    }
    if (sender.lock >= 0) {
        (void)close(sender.lock);
    }
    transport->close(sender.delivery.link);
    forward_cursor_free(&sender.queues.cursor);
    forward_types_free(&sender.delivery.types);
}
