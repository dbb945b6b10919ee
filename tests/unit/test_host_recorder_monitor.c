/*
 * test_host_recorder_monitor.c: the live detectors of series and columns.
 *
 * Tests: host/recorder/monitor and host/analysis/hourly. Time is an argument.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "recorder_monitor_private.h"
#include "rows.h"
#include "settings.h"

#define START_S INT64_C(1797724800) /* 2026-12-20 */

static struct qres_cell cell_of(const char *text) {
    return (struct qres_cell){(const uint8_t *)text, strlen(text)};
}

/* ---- fixture ------------------------------------------------------------ */

static struct fixture {
    struct series_index index;
    struct stream_monitor monitor;
    struct learner_set *learners;
    struct hook hook;
    char events[4096]; /* "KIND: TEXT", a line each */
    unsigned event_count;
    int64_t now_s;
    uint64_t seed;
} own;

static void on_event(void *context, const char *kind, const char *stream,
                     const char *text) {
    size_t size = strlen(own.events);

    (void)context;
    (void)stream;
    (void)snprintf(own.events + size, sizeof own.events - size, "%s: %.400s\n",
                   kind, text);
    own.event_count++;
}

static void on_hour(void *context, struct qres_cell row, int64_t time_s) {
    char text[100];

    assert_int_equal(time_s, START_S);
    (void)snprintf(text, sizeof text, "%.*s", (int)row.size,
                   (const char *)row.text);
    on_event(context, "hour", "x", text);
}

static void begin(void) {
    own = (struct fixture){
        .monitor = {.silence = {.stream = "x", .hook = &own.hook},
                    .store.stream = "x",
                    .index = &own.index,
                    .put_hour = on_hour},
        .now_s = START_S,
        .seed = 1};
    own.hook.on_event = on_event;
}

static void end(void) {
    monitor_free(&own.monitor);
    series_index_free(&own.index);
}

static void expect_events(const char *text) {
    assert_string_equal(own.events, text);
    own.events[0] = '\0';
}

static struct series_value real(double value) {
    return (struct series_value){.type = SERIES_FLOAT, .real = value};
}

/* From 20.0 to 20.9. */
static struct series_value noise(void) {
    return real((double)(200 + random_u64(&own.seed) % 10) / 10);
}

static void put_row(const struct series_row *row) {
    struct row_check check = {.monitor = &own.monitor,
                              .hook = &own.hook,
                              .learners = own.learners,
                              .now_s = own.now_s,
                              .time_s = series_seconds(row->time_ns),
                              .row = row};
    struct fault fault = {0};
    const uint32_t *numbers;

    assert_int_equal(series_index_add(&own.index, NULL, row, &numbers, &fault),
                     0);
    monitor_put_series(&check, numbers);
}

static void put_cells(const char *header, const char *cells, int64_t time_s) {
    struct row_check check = {
        .monitor = &own.monitor, .learners = own.learners, .time_s = time_s};

    monitor_put_cells(&check, cell_of(header), cell_of(cells));
}

static void put_at(const char *key, int64_t time_s, struct series_value value) {
    const struct series_field field = {cell_of("temp"), value};
    const struct series_row row = {.time_ns = time_s * SERIES_SECOND_NS,
                                   .key = cell_of(key),
                                   .has_own_time = true,
                                   .fields = &field,
                                   .field_count = 1};

    put_row(&row);
}

static void put(const char *key, struct series_value value) {
    put_at(key, own.now_s, value);
}

static void pass(int64_t seconds) {
    struct device_silence *silence = &own.monitor.silence;

    monitor_tick(&own.monitor, own.now_s);
    for (uint32_t i = 0; i < silence->entries.count; i++) {
        const struct silence_entry *entry = &silence->entries.items[i];

        if (entry->watch.is_due && !entry->is_silent) {
            device_silence_raise(
                silence, i, &entry->cadence,
                (struct silence_report){.advice = SILENCE_ADVICE,
                                        .now_s = own.now_s});
        }
    }
    own.now_s += seconds;
}

/* Each letter is a device that reports every 10 s. */
static void report(const char *devices, unsigned rounds) {
    for (unsigned i = 0; i < rounds; i++) {
        for (const char *at = devices; *at != '\0'; at++) {
            const char key[] = {'d', '=', *at, '\0'};

            put(key, noise());
        }
        pass(10);
    }
}

/* ---- series ------------------------------------------------------------- */

static void stuck_series_is_named(void **state) {
    (void)state;
    begin();
    report("ab", 500);
    for (unsigned i = 0; i < 30; i++) {
        put("d=b", real(20.5));
        report("a", 1);
    }
    expect_events("still: series temp{d=b} is stuck at 20.5\n");
    assert_int_equal(own.monitor.stuck_series, 1);
    put("d=b", real(20));
    expect_events(
        "moves: series temp{d=b} is no longer stuck; new value 20.0\n");
    assert_int_equal(own.monitor.stuck_series, 0);
    end();
}

static void retries_late_rows_and_states_are_not_stuck(void **state) {
    (void)state;
    begin();
    report("a", 500);
    for (int64_t i = 0; i < 100; i++) {
        put_at("d=a", own.now_s - 10, real(20.5));
        put_at("d=a", START_S - 1000 + i, real(20.5));
    }
    for (int64_t i = 0; i < 700; i++) {
        put_at("d=a", own.now_s + i,
               (struct series_value){.type = SERIES_BOOLEAN,
                                     .integer = i < 600 && i % 2 != 0});
    }
    expect_events("");
    end();
}

static void one_wrong_clock_does_not_end_the_checks(void **state) {
    (void)state;
    begin();
    report("a", 500);
    put_at("d=a", START_S + 400000000, noise());
    for (unsigned i = 0; i < 30; i++) {
        put("d=a", real(20.5));
        pass(10);
    }
    expect_events("still: series temp{d=a} is stuck at 20.5\n");
    end();
}

static void storm_belongs_to_one_device(void **state) {
    (void)state;
    begin();
    report("abcdefgh", 1200);
    for (unsigned i = 0; i < 30; i++) {
        put("d=c", real(noise().real * 40 - 700));
        report("abdefgh", 1);
    }
    expect_events("storm: anomaly detected in series temp{d=c}\n");
    assert_int_equal(own.monitor.storm_groups, 1);
    report("abcdefgh", 600);
    expect_events(
        "calm: anomaly ended; no series of device {d=c} is anomalous\n");
    end();
}

static void device_is_silent_while_others_report(void **state) {
    (void)state;
    begin();
    report("ab", 5);
    report("a", 10);
    expect_events("");
    report("a", 20);
    expect_events("silent: no data received from device {d=b} for 110 s; check "
                  "the device and its connection\n");
    report("ab", 1);
    expect_events("back: receiving data from device {d=b} again\n");
    assert_int_equal(own.monitor.silence.silent_count, 0);
    end();
}

static void outage_of_the_stream_blames_no_device(void **state) {
    (void)state;
    begin();
    report("abc", 5);
    pass(5000);
    report("a", 1);
    report("ab", 1);
    expect_events("");
    report("ab", 3);
    assert_int_equal(own.event_count, 1);
    assert_non_null(strstr(own.events, "from device {d=c}"));
    end();
}

static void flood_raises_few_events(void **state) {
    (void)state;
    begin();
    for (unsigned i = 0; i < 4 * 10000; i++) {
        char key[32];

        (void)snprintf(key, sizeof key, "d=%u", i % 10000);
        put(key, noise());
        own.now_s += i % 10000 == 9999 ? 10 : 0;
    }
    report("a", 40);
    assert_int_equal(own.monitor.silence.silent_count, 10000);
    assert_int_equal(own.event_count, STREAM_EVENTS_MAX + 1);
    assert_non_null(strstr(own.events, "silent: further silent devices: 9990"));
    end();
}

static void many_streams_share_one_limit(void **state) {
    static struct event_limit limits[1000];

    (void)state;
    begin();
    for (size_t i = 0; i < 1000; i++) {
        own.event_count +=
            event_limit_admit(&limits[i], &own.hook, EVENT_STILL, START_S);
        event_limit_summarise(&limits[i], &own.hook, "x", START_S);
    }
    assert_int_equal(own.event_count,
                     RECORDER_EVENTS_MAX + RECORDER_SUMMARIES_MAX);
    own.events[0] = '\0';
    event_limit_summarise(&limits[999], &own.hook, "x", START_S + 60);
    assert_non_null(strstr(own.events, "still: further stuck series: 1 "));
}

static void sweep(void) {
    uint32_t moved[3];

    assert_int_equal(series_index_sweep(&own.index, NULL, moved), 0);
    monitor_renumber(&own.monitor, moved);
}

static void detectors_follow_their_series_through_a_sweep(void **state) {
    (void)state;
    begin();
    report("abc", 500);
    sweep();
    report("bc", 20);
    assert_int_equal(own.monitor.silence.silent_count, 1);
    own.events[0] = '\0';
    sweep();
    assert_int_equal(series_index_count(&own.index), 2);
    assert_int_equal(own.monitor.silence.silent_count, 0);
    for (unsigned i = 0; i < 30; i++) {
        put("d=c", real(20.5));
        report("b", 1);
    }
    expect_events("still: series temp{d=c} is stuck at 20.5\n");
    end();
}

static void slow_device_is_silent_after_a_sweep(void **state) {
    (void)state;
    begin();
    for (unsigned hour = 0; hour < 6 * 24; hour++) {
        if (hour < 48 && hour % 8 == 0) {
            put("d=b", noise());
        }
        if (hour % 24 == 23) {
            sweep();
        }
        put("d=a", noise());
        pass(3600);
    }
    assert_non_null(strstr(own.events, "silent: no data received from device "
                                       "{d=b} for 90000 s"));
    end();
}

static void repeated_row_does_not_revive_a_restored_device(void **state) {
    struct cadence saved = {0};

    (void)state;
    begin();
    assert_non_null(cadence_parse("1797717600\t1797710000\t1797717600\t600\t600"
                                  "\t1797717600\t3\t{d=b}",
                                  &saved));
    device_silence_restore(&own.monitor.silence, "{d=b}", &saved, START_S);
    put_at("d=b", saved.newest_s, noise());
    report("a", 130);
    expect_events("silent: no data received from device {d=b} for 8410 s; "
                  "check the device and its connection\n");
    end();
}

static void long_pause_is_forgotten(void **state) {
    struct cadence cadence = {0};
    int64_t now_s = START_S;

    (void)state;
    for (unsigned i = 0; i < 9 * 1440; i++) {
        now_s += i == 10 ? 180 : 60;
        cadence_note_input(&cadence, now_s);
        cadence_note_time(&cadence, now_s, now_s);
        if (i == 1440) {
            assert_int_equal(cadence_due_s(&cadence), now_s + 1800);
        }
    }
    assert_int_equal(cadence_due_s(&cadence), now_s + 600);
}

static void first_batches_are_not_overdue(void **state) {
    struct cadence cadence = {0};
    int64_t time_s = START_S - 3600;

    (void)state;
    for (int64_t now_s = START_S; now_s < START_S + 400; now_s += 100) {
        cadence_note_input(&cadence, now_s);
        for (; time_s < now_s; time_s++) {
            cadence_note_time(&cadence, time_s, now_s);
        }
        assert_false(cadence_is_overdue(&cadence, now_s + 100));
    }
    assert_int_equal(cadence_due_s(&cadence), time_s + 1000);
}

static void wrong_clock_is_judged_by_arrivals(void **state) {
    static const int64_t offsets_s[] = {-START_S + 1, -5 * 3600, 7200, START_S};

    (void)state;
    for (size_t i = 0; i < sizeof offsets_s / sizeof *offsets_s; i++) {
        struct cadence cadence = {0};
        int64_t now_s = START_S;

        for (unsigned row = 0; row < 50; row++) {
            now_s += 600;
            assert_false(cadence_is_overdue(&cadence, now_s));
            cadence_note_input(&cadence, now_s);
            cadence_note_time(&cadence, now_s + offsets_s[i], now_s);
        }
        assert_false(cadence_is_overdue(&cadence, now_s + 6000));
        assert_true(cadence_is_overdue(&cadence, now_s + 6001));
    }
}

/* Stands in for a swarm node, and counts what it receives. */
static struct trainee {
    struct qres_mind mind;
    unsigned samples;
    unsigned pauses;
    int64_t last;
} trainee;

static void on_restore(void *context, const uint8_t *packed, size_t size) {
    (void)context;
    (void)packed;
    (void)size;
}

static void on_push(void *context, int64_t sample, bool is_apart) {
    (void)context;
    trainee.samples++;
    trainee.pauses += is_apart;
    trainee.last = sample;
}

static void on_show(void *context, enum qres_regime regime) {
    (void)context;
    assert_int_equal(regime, QRES_REGIME_CALM);
}

static void attach_trainee(struct learner_set *set, char *speaks) {
    static struct settings settings = {.influx = true};
    const struct learner_node node = {&trainee.mind, on_restore, on_push,
                                      on_show, NULL};

    trainee = (struct trainee){0};
    qres_mind_init(&trainee.mind, NULL);
    settings.speaks = speaks;
    *set = (struct learner_set){.settings = &settings};
    learner_set_attach(set, &node);
}

static void node_learns_one_series(void **state) {
    static const struct {
        const char *key;
        int64_t time_ns;
        unsigned samples; /* so far */
    } rows[] = {{"d=ab", 1, 0}, {"d=a", 1, 1}, {"", 2, 1},
                {"d=a", 1, 1},  {"d=b", 2, 1}, {"d=a", 2, 2}};
    const struct series_field fields[] = {{cell_of("hum"), real(40)},
                                          {cell_of("temp"), real(21.5)}};
    char speaks[] = "x:temp{d=a}";
    struct learner_set set;

    (void)state;
    begin();
    attach_trainee(&set, speaks);
    own.learners = &set;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct series_row row = {.time_ns = rows[i].time_ns,
                                       .key = cell_of(rows[i].key),
                                       .has_own_time = true,
                                       .fields = fields,
                                       .field_count = 2};

        put_row(&row);
        assert_int_equal(trainee.samples, rows[i].samples);
    }
    assert_int_equal(trainee.last, 215);
    assert_int_equal(trainee.pauses, 0);
    end();
    learner_set_close(&set);
}

static void sparse_column_pauses_only_after_a_run(void **state) {
    char speaks[] = "x";
    struct learner_set set;

    (void)state;
    begin();
    own.learners = &set;
    attach_trainee(&set, speaks);
    for (unsigned i = 0; i < 60; i++) {
        put_cells("t,word,a,a", i < 20 || i % 2 != 0 ? "0,on,7,8" : "0,on,,8",
                  START_S);
    }
    assert_int_equal(trainee.samples, 40);
    assert_int_equal(trainee.pauses, 1);
    assert_int_equal(trainee.last, 7);
    end();
    learner_set_close(&set);
}

/* ---- tables ------------------------------------------------------------- */

static void columns_keep_their_state_by_name(void **state) {
    (void)state;
    begin();
    for (int64_t i = 0; i < GAUGE_FIRST; i++) {
        put_cells("t,a,b,a,gone", "0,1,2,3,4", START_S + i);
    }
    put_cells("t,new,b,a,a", "0,5,2,1,3", START_S + 60);
    assert_false(gauge_has_model(&own.monitor.columns[1].gauge));
    for (size_t i = 2; i < 5; i++) {
        const struct column_gauge *column = &own.monitor.columns[i];

        assert_true(gauge_has_model(&column->gauge));
        assert_int_equal(column->summary.hour.count, GAUGE_FIRST + 1);
        assert_false(column->summary.hour.changes);
    }
    expect_events("hour: 2026-12-20T00:00:00Z,gone,0,16,64,4,0,15,-1,0\n");
    end();
}

/* ---- values and names --------------------------------------------------- */

static const struct conversion {
    const char *name;
    struct series_value value;
    uint32_t decimals[2]; /* before and after */
    int64_t reading;      /* 0: none */
} conversions[] = {
    {"decimal", {SERIES_FLOAT, {.real = -1.15}}, {0, 2}, -115},
    {"fewer decimals", {SERIES_FLOAT, {.real = 21}}, {2, 2}, 2100},
    {"rounded", {SERIES_FLOAT, {.real = 2.0 / 3}}, {0, 6}, 666667},
    {"large", {SERIES_FLOAT, {.real = 1e15 + 0.25}}, {0, 0}, 1000000000000000},
    {"too large", {SERIES_FLOAT, {.real = 1e300}}, {1, 1}, 0},
    {"infinite", {SERIES_FLOAT, {.real = -HUGE_VAL}}, {0, 0}, 0},
    {"integer", {SERIES_INTEGER, {.integer = -7}}, {1, 1}, -70},
    {"lowest integer", {SERIES_INTEGER, {.integer = INT64_MIN}}, {0, 0}, 0},
    {"unsigned", {SERIES_UNSIGNED, {.natural = 7}}, {0, 0}, 7},
    {"overflow", {SERIES_UNSIGNED, {.natural = UINT64_MAX}}, {6, 6}, 0},
    {"Boolean", {SERIES_BOOLEAN, {.integer = 1}}, {0, 0}, 0}};

static void value_becomes_reading(void **state) {
    const struct conversion *row = *state;
    uint32_t decimals = row->decimals[0];
    int64_t reading = 0;

    assert_int_equal(reading_from_value(&row->value, &decimals, &reading),
                     row->reading != 0);
    assert_int_equal(reading, row->reading);
    assert_int_equal(decimals, row->decimals[1]);
}

static void labels_are_printable_and_short(void **state) {
    char label[SERIES_LABEL_SIZE];
    char other[SERIES_LABEL_SIZE];
    char key[300] = "";

    (void)state;
    assert_true(series_name_label(
        cell_of("a\n"), cell_of("K\xc3\xbc=\x1b\xff\xc2\x9b"), label));
    assert_string_equal(label, "a\\x0a{K\xc3\xbc=\\x1b\\xff\\xc2\\x9b}");
    memset(key, 'k', sizeof key - 1);
    assert_false(series_name_label(cell_of("a"), cell_of(key), label));
    key[290] = 'j';
    assert_false(series_name_label(cell_of("a"), cell_of(key), other));
    assert_int_equal(strlen(label), SERIES_LABEL_MAX);
    assert_string_not_equal(label, other);
}

/* Ten batches, of which the first starts `delay_s` in the past. */
static const struct notify_delivery {
    const char *name;
    int64_t delay_s;
    int64_t pause_s; /* between batches */
    int64_t gap_s;   /* between timestamps */
    unsigned batch_rows;
    unsigned late_count;
} deliveries[] = {{"live", 2, 60, 60, 1, 0},
                  {"fast clock", -7200, 60, 60, 1, 0},
                  {"slow clock", 7200, 60, 60, 1, 1},
                  {"unset clock", START_S, 5, 5, 1, 2},
                  {"daily upload", 23 * 3600, 86400, 3600, 24, 22},
                  {"import", 8640000, 0, 60, 100, 1000},
                  {"slow import", 8640000, 30, 60, 100, 1000},
                  {"reverse import", 7200, 60, -60, 1, 10},
                  {"backlog", 6000, 1, 60, 10, 41}};

static void late_rows_are_counted(void **state) {
    const struct notify_delivery *row = *state;
    struct arrival_pace pace = {0};
    unsigned count = 0;

    for (unsigned i = 0; i < 10 * row->batch_rows; i++) {
        count +=
            arrival_is_late(&pace, START_S - row->delay_s + i * row->gap_s,
                            START_S + i / row->batch_rows * row->pause_s, 3600);
    }
    assert_int_equal(count, row->late_count);
}

static void backlog_of_a_pause_is_not_late(void **state) {
    struct arrival_pace pace = {0};
    int64_t now_s = START_S;

    (void)state;
    assert_false(arrival_is_late(&pace, now_s, now_s, 3600));
    for (unsigned day = 0; day < 3; day++) {
        now_s += 86400;
        for (int64_t i = 1; i <= 24; i++) { /* the upload takes two minutes */
            assert_false(arrival_is_late(&pace, now_s - 86400 + 3600 * i,
                                         now_s + 5 * i, 3600));
        }
    }
    assert_true(arrival_is_late(&pace, now_s + 3600, now_s + 300000, 3600));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, stuck_series_is_named);
    ROWS_TEST(&rows, retries_late_rows_and_states_are_not_stuck);
    ROWS_TEST(&rows, one_wrong_clock_does_not_end_the_checks);
    ROWS_TEST(&rows, storm_belongs_to_one_device);
    ROWS_TEST(&rows, device_is_silent_while_others_report);
    ROWS_TEST(&rows, outage_of_the_stream_blames_no_device);
    ROWS_TEST(&rows, flood_raises_few_events);
    ROWS_TEST(&rows, many_streams_share_one_limit);
    ROWS_TEST(&rows, detectors_follow_their_series_through_a_sweep);
    ROWS_TEST(&rows, slow_device_is_silent_after_a_sweep);
    ROWS_TEST(&rows, repeated_row_does_not_revive_a_restored_device);
    ROWS_TEST(&rows, long_pause_is_forgotten);
    ROWS_TEST(&rows, first_batches_are_not_overdue);
    ROWS_TEST(&rows, wrong_clock_is_judged_by_arrivals);
    ROWS_TABLE(&rows, late_rows_are_counted, deliveries);
    ROWS_TEST(&rows, backlog_of_a_pause_is_not_late);
    ROWS_TEST(&rows, node_learns_one_series);
    ROWS_TEST(&rows, sparse_column_pauses_only_after_a_run);
    ROWS_TEST(&rows, columns_keep_their_state_by_name);
    ROWS_TABLE(&rows, value_becomes_reading, conversions);
    ROWS_TEST(&rows, labels_are_printable_and_short);
    return rows_run("recorder_monitor", &rows);
}
