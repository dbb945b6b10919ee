/*
 * test_host_recorder_notifier.c: order, retries, limits and reminders.
 *
 * Tests: host/recorder/notify, with two scripted targets and a set clock.
 */
#define _XOPEN_SOURCE 700 /* NOLINT: the name is reserved for this use */
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "notifier.h"
#include "rows.h"
#include "rule_report.h"
#include "settings.h"
#include "state_file.h"
#include "wall_clock.h"

#define START_S INT64_C(1797724800) /* 2026-12-20 */
#define HOUR_S  INT64_C(3600)

struct receiver {
    const char *address;
    const char *refused; /* texts that contain this; NULL: none */
    enum delivery_outcome refusal;
    bool hangs;
    unsigned pause_s;
    unsigned omitted_classes;
    unsigned attempt_count;
    struct notification last; /* without its strings */
    struct qres_buffer texts; /* that it accepted, each with a space */
};

static struct fixture {
    char state[STATE_PATH_SIZE];
    uv_loop_t loop;
    struct settings settings;
    struct hook hook;
    struct notifier notifier;
    struct target_type type;
    struct receiver first, second;
    char repeat[4];
} own;

static void receive(void *context, struct notify_delivery *delivery) {
    struct receiver *receiver = context;
    const char *text = delivery->notification->text;

    receiver->attempt_count++;
    receiver->last = *delivery->notification;
    if (receiver->refused != NULL && strstr(text, receiver->refused) != NULL) {
        delivery->pause_s = receiver->pause_s;
        if (!receiver->hangs) {
            delivery->on_done(delivery, receiver->refusal, "refused");
        }
        return;
    }
    assert_int_equal(state_file_print(&receiver->texts, "%s ", text), 0);
    delivery->on_done(delivery, DELIVERY_DONE, NULL);
}

static void close_receiver(void *context) {
    (void)context;
}

static void set_time(int64_t time_s) {
    assert_true(wall_clock_set(
        STATE_PATH("%lld,%lld,1", (long long)time(NULL), (long long)time_s)));
}

static void pass(int64_t duration_s) {
    (void)uv_run(&own.loop, UV_RUN_DEFAULT);
    for (int64_t end_s = wall_clock_s() + duration_s; wall_clock_s() < end_s;) {
        set_time(wall_clock_s() + 5);
        notifier_tick(&own.notifier);
        (void)uv_run(&own.loop, UV_RUN_DEFAULT);
    }
}

static void start(void) {
    struct receiver *receivers[] = {&own.first, &own.second};

    own.notifier = (struct notifier){0};
    for (size_t i = 0; i < 2; i++) {
        const struct notify_target target = {&own.type, receivers[i],
                                             receivers[i]->address, "test",
                                             ~receivers[i]->omitted_classes};

        notifier_add_target(&own.notifier, &target);
    }
    notifier_open(&own.notifier, &own.settings, &own.hook);
    notifier_start(&own.notifier);
}

static void stop(void) {
    notifier_stop(&own.notifier, true);
    pass(0);
    notifier_close(&own.notifier);
}

/* The first target refuses all texts that contain `refused`. */
static void begin(const char *refused) {
    const char *directory = getenv("TMPDIR");

    own = (struct fixture){
        .settings.notify_repeat = own.repeat,
        .hook.loop = &own.loop,
        .type = {"test", 64, .send = receive, .close = close_receiver},
        .first = {"a", refused, .refusal = DELIVERY_FAILED},
        .second.address = "b",
        .repeat = "4h"};
    assert_non_null(
        mkdtemp(state_path(own.state, "%s/qres-notifier-XXXXXX",
                           directory != NULL ? directory : "/tmp")));
    assert_int_equal(uv_loop_init(&own.loop), 0);
    set_time(START_S);
    alert_store_open(&own.hook.alerts, own.state);
    start();
}

static int remove_entry(const char *name, const struct stat *status, int kind,
                        struct FTW *walk) {
    (void)status;
    (void)kind;
    (void)walk;
    return remove(name);
}

static void end(void) {
    stop();
    alert_store_close(&own.hook.alerts);
    assert_int_equal(uv_loop_close(&own.loop), 0);
    qres_buffer_free(&own.first.texts);
    qres_buffer_free(&own.second.texts);
    assert_int_equal(nftw(own.state, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static struct alert_key key_of(const char *series) {
    return (struct alert_key){ALERT_RULE, "k", series, 1};
}

static void raise_event(const char *kind, const char *series,
                        const char *text) {
    const struct hook_event event = {kind, text, .key = key_of(series)};

    own.hook.queue(own.hook.queue_context, &event);
}

static void raise_rule(const char *rule, unsigned priority, const char *kind,
                       unsigned device) {
    const char *series = STATE_PATH("%s%u", rule, device);
    const struct rule_report report = {
        .rule = rule, .series = series, .targets = "all", .priority = priority};
    const struct hook_event event = {kind, STATE_PATH("%s%c", series, kind[0]),
                                     .key = key_of(series), .report = &report};

    own.hook.queue(own.hook.queue_context, &event);
}

static const char *texts_of(const struct receiver *receiver) {
    return receiver->texts.size != 0 ? (const char *)receiver->texts.data : "";
}

/* ---- cases -------------------------------------------------------------- */

static void outage_keeps_order_and_spares_other_targets(void **state) {
    (void)state;
    begin("");
    raise_event("firing", "a", "1\t\\n\n");
    raise_event("recovered", "a", "2");
    raise_event("firing", "a", "3");
    pass(24 * HOUR_S);
    assert_string_equal(texts_of(&own.second), "1\t\\n\n 2 3 ");
    assert_in_range(own.first.attempt_count, 200, 300);
    stop();
    start();
    pass(0);
    own.first.refused = NULL;
    set_time(START_S); /* a day back */
    pass(320);
    assert_string_equal(texts_of(&own.first), texts_of(&own.second));
    assert_true(own.first.last.id == own.second.last.id);
    end();
}

static void new_event_ends_the_wait_of_its_alert(void **state) {
    (void)state;
    begin("");
    own.type.attempt_max = 8;
    for (unsigned i = 0; i < 10; i++) { /* which uses up no attempts */
        raise_event("firing", "a", "");
        pass(20);
    }
    own.first.refused = NULL;
    raise_event("recovered", "a", "last");
    pass(0);
    assert_string_equal(texts_of(&own.first), texts_of(&own.second));
    end();
}

static void bad_message_holds_up_no_other(void **state) {
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        begin("bad");
        own.first.refusal = i == 0 ? DELIVERY_REJECTED : DELIVERY_FAILED;
        own.first.hangs = i == 2;
        raise_event("firing", "a", "bad");
        raise_event("recovered", "a", "end");
        pass(0);
        raise_event("firing", "b", "other");
        pass(0);
        assert_memory_equal(texts_of(&own.first), "other ", 6);
        pass(i == 0 ? 60 : 2 * HOUR_S);
        for (unsigned k = 0; i == 1 && k < 3; k++) {
            raise_event("firing", "b", "other");
            pass(0);
        }
        assert_int_equal(strstr(texts_of(&own.first), "end") != NULL, i != 2);
        assert_int_equal(own.notifier.targets[0].dropped_count, i != 2);
        end();
    }
}

static void limited_target_gives_up_visibly(void **state) {
    (void)state;
    begin("");
    own.type.attempt_max = 8;
    raise_event("firing", "a", "1");
    raise_event("recovered", "a", "2");
    pass(600);
    assert_int_equal(own.notifier.queue.waiting_count, 2);
    stop();
    start();
    pass(600);
    assert_int_equal(own.first.attempt_count, 8 + 1);
    assert_int_equal(own.notifier.targets[0].dropped_count, 2);
    stop();
    start();
    assert_non_null(strstr(own.notifier.queue.lanes[0].problem, "gave up"));
    end();
}

static void dead_target_is_probed_sparingly(void **state) {
    (void)state;
    begin("");
    for (unsigned i = 0; i < 200; i++) {
        raise_event("firing", STATE_PATH("%u", i), "x");
    }
    pass(HOUR_S);
    assert_in_range(own.first.attempt_count, 300, 200 + 400);
    own.first.refused = NULL;
    pass(20);
    assert_int_equal(own.notifier.targets[0].delivered_count, 200);
    end();
}

static void full_queue_keeps_the_latest_states(void **state) {
    const char *texts;

    (void)state;
    begin("");
    raise_event("firing", "freezer", "warm");
    raise_event("firing", "door", "oldest");
    hook_pass(&own.hook, "silent", "k", "offline");
    for (unsigned i = 0; i < NOTIFY_TRANSIENT_MAX + 7; i++) {
        hook_pass(&own.hook, "anomaly", "k", "");
    }
    assert_int_equal(own.notifier.overflow_count, 7);
    for (unsigned i = 0; i < NOTIFY_HISTORY_MAX; i++) {
        raise_event("firing", STATE_PATH("%u", i % 100), "");
    }
    assert_int_equal(own.notifier.overflow_count, 7);
    for (unsigned i = 0; i < 200; i++) {
        raise_event("recovered", "door", i == 199 ? "newest" : "");
    }
    assert_in_range(own.notifier.queue.count, 11000, 11110);
    stop();
    own.first.refused = NULL;
    start();
    pass(0);
    texts = texts_of(&own.first);
    assert_null(strstr(texts, "oldest"));
    assert_non_null(strstr(texts, "newest"));
    assert_non_null(strstr(texts, "warm"));
    assert_non_null(strstr(texts, "offline"));
    assert_non_null(strstr(texts, "too many notifications"));
    end();
}

static void findings_never_displace_a_rule(void **state) {
    (void)state;
    begin("");
    raise_event("firing", "a", "warm");
    raise_event("recovered", "a", "cold");
    for (unsigned i = 0; i < NOTIFY_ENTRY_MAX; i++) {
        hook_pass(&own.hook, "silent", STATE_PATH("%u", i), "");
    }
    assert_int_equal(own.notifier.queue.count, NOTIFY_ENTRY_MAX);
    assert_string_equal(own.notifier.queue.entries.first->notification.text,
                        "warm");
    notify_queue_clear(&own.notifier.queue);
    end();
}

static void priority_comes_first_and_equals_take_turns(void **state) {
    (void)state;
    for (unsigned must_restart = 0; must_restart < 2; must_restart++) {
        begin(NULL);
        own.type.running_max = 1;
        raise_rule("low", 1, "firing", 0);
        raise_rule("a", 0, "firing", 0);
        raise_rule("a", 0, "recovered", 0);
        raise_rule("a", 0, "firing", 1);
        raise_rule("b", 4, "firing", 0);
        raise_rule("b", 4, "firing", 1);
        hook_pass(&own.hook, "incident", "x", "x");
        hook_pass(&own.hook, "resolved", "x", "X");
        hook_pass(&own.hook, "incident", "y", "y");
        raise_rule("leak", 5, "firing", 0);
        if (must_restart) {
            stop();
            start();
        }
        pass(0);
        assert_string_equal(texts_of(&own.first),
                            "leak0f a0f b0f x y a0r b1f X a1f low0f ");
        end();
    }
}

static void largest_rule_pays_for_a_full_queue(void **state) {
    static const char *const kinds[] = {"firing", "recovered"};
    static const char *const automatic[] = {"incident", "resolved"};
    /* The last is a reminder. */
    static const char *const kept[] = {" leak0f ", " leak0r ", " incident ",
                                       " resolved ", " old0f "};

    (void)state;
    begin(NULL);
    alert_store_raise(&own.hook.alerts, key_of("old0"), START_S, "warm");
    raise_rule("old", 1, "firing", 0);
    pass(0);
    for (unsigned i = 0; i < 2; i++) {
        raise_rule("leak", 1, kinds[i], 0);
        hook_pass(&own.hook, automatic[i], "x", automatic[i]);
        for (unsigned k = 0; k < NOTIFY_ENTRY_MAX + 100; k++) {
            raise_rule("b", 5, kinds[i], k);
        }
    }
    assert_int_equal(own.notifier.queue.count, NOTIFY_ENTRY_MAX);
    pass(5 * HOUR_S);
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
        assert_non_null(strstr(texts_of(&own.first), kept[i]));
    }
    assert_non_null(strstr(texts_of(&own.first),
                           STATE_PATH("dropped: %" PRIu64 " of the rule b;",
                                      own.notifier.overflow_count)));
    end();
}

static void later_losses_get_a_second_report(void **state) {
    (void)state;
    begin("weak");
    own.first.pause_s = 60;
    for (unsigned i = 0; i < 2 * NOTIFY_TRANSIENT_MAX; i++) {
        hook_pass(&own.hook, "anomaly", "k", "weak");
        if (i == NOTIFY_TRANSIENT_MAX) {
            pass(0);
            assert_non_null(strstr(texts_of(&own.first), ": 1 of findings;"));
        }
    }
    own.first.refused = NULL;
    pass(120);
    assert_true(own.notifier.overflow_count > 1);
    assert_non_null(strstr(texts_of(&own.first),
                           STATE_PATH("dropped: %" PRIu64 " of findings;",
                                      own.notifier.overflow_count)));
    end();
}

static void new_events_cause_no_look_at_waiting_entries(void **state) {
    const struct notify_entry *first;

    (void)state;
    begin("");
    raise_rule("a", 0, "firing", 0);
    pass(0);
    first = own.notifier.queue.entries.first;
    assert_int_equal(own.first.attempt_count, 1);
    /* Only another look at it could notice this. */
    own.notifier.queue.entries.first->progress[0].is_extra = true;
    own.first.hangs = true;
    for (unsigned i = 1; i <= 50; i++) {
        raise_rule("a", 0, "firing", i);
        pass(0);
    }
    assert_int_equal(own.first.attempt_count, 1 + 50);
    assert_int_equal(first->progress[0].attempts, 1);
    end();
}

static void queue_may_change_while_its_file_is_replaced(void **state) {
    struct notify_queue *queue = &own.notifier.queue;
    struct notify_file *file = &own.notifier.file;
    struct notify_queue saved = {.lane_count = 2};
    struct string_array lines = {0};
    const struct notify_entry *copy;

    (void)state;
    begin("");
    for (unsigned i = 0; i < 4010; i++) {
        raise_rule("a", 0, "firing", i);
    }
    notify_file_maintain(file, &own.loop);
    assert_non_null(queue->unprinted);
    notifier_set_waiting(&own.notifier, queue->unprinted, 0);
    notifier_set_waiting(&own.notifier, queue->entries.first, 1);
    notifier_set_waiting(&own.notifier, queue->entries.last, 2);
    raise_rule("a", 0, "recovered", 4000); /* removes the next one */
    raise_rule("a", 0, "recovered", 1);
    notify_file_maintain(file, &own.loop);
    assert_true(file->size == file->compacted_size);
    memcpy(saved.lanes, queue->lanes, sizeof saved.lanes);
    assert_int_equal(checked_lines_read(file->path, &lines, &(struct fault){0}),
                     0);
    (void)notify_records_load(&saved, &lines);
    assert_int_equal(saved.count, queue->count);
    copy = saved.entries.first;
    for (const struct notify_entry *entry = queue->entries.first; entry != NULL;
         entry = entry->order.next, copy = copy->order.next) {
        assert_true(copy->serial == entry->serial &&
                    copy->waiting == entry->waiting);
    }
    string_array_free(&lines);
    notify_queue_clear(&saved);
    notify_queue_clear(queue);
    end();
}

static void corrected_address_inherits_the_backlog(void **state) {
    (void)state;
    begin("");
    raise_event("firing", "a", "1");
    pass(60);
    stop();
    own.first = (struct receiver){.address = "corrected"};
    start();
    pass(0);
    assert_string_equal(texts_of(&own.first), "1 ");
    assert_string_equal(texts_of(&own.second), "1 ");
    end();
}

static void reminders_last_as_long_as_the_alert(void **state) {
    uint64_t id;

    (void)state;
    begin("");
    alert_store_raise(&own.hook.alerts, key_of("a"), START_S, "warm");
    raise_event("firing", "a", "1");
    pass(3 * HOUR_S);
    id = own.second.last.id;
    stop();
    start();
    pass(2 * HOUR_S);
    assert_string_equal(texts_of(&own.second), "1 1 ");
    set_time(START_S - 100 * HOUR_S);
    pass(5 * HOUR_S);
    assert_true(own.second.last.id == id && own.second.last.repeat == 2);
    alert_store_end(&own.hook.alerts, key_of("a"), START_S);
    own.first.refused = NULL;
    pass(9 * HOUR_S);
    assert_string_equal(texts_of(&own.first), "1 ");
    assert_string_equal(texts_of(&own.second), "1 1 1 ");
    assert_int_equal(own.notifier.queue.count, 0);
    end();
}

static void rejected_state_waits_for_a_repair(void **state) {
    (void)state;
    begin("");
    own.first.refusal = DELIVERY_REJECTED;
    raise_event("firing", "a", "warm");
    raise_event("firing", "b", "bad");
    pass(8 * HOUR_S);
    own.first.refused = "bad";
    pass(24 * HOUR_S);
    assert_string_equal(texts_of(&own.first), "warm ");
    assert_int_equal(own.notifier.targets[0].dropped_count, 1);
    end();
}

static void rules_come_first_after_a_pause(void **state) {
    (void)state;
    begin("");
    own.first.pause_s = 600;
    hook_pass(&own.hook, "incident", "a", "1");
    pass(0);
    own.first.refused = NULL;
    hook_pass(&own.hook, "incident", "b", "2");
    raise_event("firing", "a", "warm");
    pass(500);
    assert_int_equal(own.first.attempt_count, 1);
    pass(120);
    assert_string_equal(texts_of(&own.first), "warm 2 1 ");
    end();
}

static void program_that_fails_at_every_end_gets_starts(void **state) {
    (void)state;
    begin("end");
    own.type.attempt_max = 8;
    raise_event("recovered", "a", "end");
    pass(HOUR_S);
    raise_event("firing", "a", "1");
    raise_event("recovered", "a", "end");
    pass(60);
    raise_event("firing", "a", "2");
    pass(0);
    assert_string_equal(texts_of(&own.first), "1 2 ");
    end();
}

static void program_that_never_succeeds_gets_fewer_attempts(void **state) {
    (void)state;
    for (unsigned has_succeeded = 0; has_succeeded < 2; has_succeeded++) {
        begin("bad");
        own.type.attempt_max = 8;
        raise_event("firing", "a", has_succeeded ? "good" : "bad");
        raise_event("firing", "b", "bad");
        pass(HOUR_S);
        own.first.attempt_count = 0;
        raise_event("firing", "c", "bad");
        pass(250);
        assert_int_equal(own.notifier.queue.waiting_count, 1);
        pass(HOUR_S);
        assert_int_equal(own.first.attempt_count, has_succeeded ? 8 : 2);
        end();
    }
}

static void redundant_and_foreign_alerts_have_no_reminders(void **state) {
    const struct alert_key outage = {ALERT_SILENT, "k", "", 0};
    const struct alert_key rule = key_of("a");

    (void)state;
    begin(NULL);
    stop();
    own.second.omitted_classes = ~NOTIFY_ALERTS;
    start();
    alert_store_raise(&own.hook.alerts, rule, START_S, "warm");
    raise_event("firing", "a", "1");
    alert_list_find(&own.hook.alerts.list, &rule)->is_confirmed = false;
    alert_store_raise(&own.hook.alerts, outage, START_S, "no data");
    hook_pass_event(&own.hook, (struct hook_event){"incident", "2", outage,
                                                   .reach = EVENT_REDUNDANT});
    pass(5 * HOUR_S);
    assert_true(own.first.last.alert_id != 0);
    assert_string_equal(texts_of(&own.first), "1 2 ");
    assert_string_equal(texts_of(&own.second), "1 ");
    end();
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, outage_keeps_order_and_spares_other_targets);
    ROWS_TEST(&rows, new_event_ends_the_wait_of_its_alert);
    ROWS_TEST(&rows, bad_message_holds_up_no_other);
    ROWS_TEST(&rows, limited_target_gives_up_visibly);
    ROWS_TEST(&rows, dead_target_is_probed_sparingly);
    ROWS_TEST(&rows, full_queue_keeps_the_latest_states);
    ROWS_TEST(&rows, findings_never_displace_a_rule);
    ROWS_TEST(&rows, priority_comes_first_and_equals_take_turns);
    ROWS_TEST(&rows, largest_rule_pays_for_a_full_queue);
    ROWS_TEST(&rows, later_losses_get_a_second_report);
    ROWS_TEST(&rows, new_events_cause_no_look_at_waiting_entries);
    ROWS_TEST(&rows, queue_may_change_while_its_file_is_replaced);
    ROWS_TEST(&rows, corrected_address_inherits_the_backlog);
    ROWS_TEST(&rows, reminders_last_as_long_as_the_alert);
    ROWS_TEST(&rows, rejected_state_waits_for_a_repair);
    ROWS_TEST(&rows, rules_come_first_after_a_pause);
    ROWS_TEST(&rows, program_that_fails_at_every_end_gets_starts);
    ROWS_TEST(&rows, redundant_and_foreign_alerts_have_no_reminders);
    ROWS_TEST(&rows, program_that_never_succeeds_gets_fewer_attempts);
    return rows_run("recorder_notifier", &rows);
}
