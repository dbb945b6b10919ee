/*
 * fuzz_rules.c: any bytes as a rule, a series setting, or their saved state.
 *
 * Tests: fuzz of module recorder/rules.
 */
#include "behaviour_table.h"
#include "directories.h"
#include "fuzz.h"
#include "recorder_config_private.h"
#include "row_time.h"
#include "rule_private.h"

/* Each change of a schedule is the first one, also when the clocks change. */
static void check_schedule(const struct rule_schedule *schedule) {
    struct time_zone *zone = NULL;
    struct fault fault = {0};
    int64_t time_s = 1806105600; /* two days before a change in Europe */

    (void)time_zone_open(&zone, "Europe/Berlin", &fault);
    for (int i = 0; i < 16 && time_s != INT64_MAX; i++) {
        bool is_open = rule_schedule_is_open(schedule, zone, time_s);
        int64_t next_s = rule_schedule_next_s(schedule, zone, time_s);

        FUZZ_REQUIRE(next_s > time_s);
        FUZZ_REQUIRE(next_s == INT64_MAX
                         ? is_open
                         : rule_schedule_is_open(schedule, zone, next_s - 1) ==
                                   is_open &&
                               rule_schedule_is_open(schedule, zone, next_s) !=
                                   is_open);
        time_s = next_s;
    }
    time_zone_close(zone);
}

static void check_rule(const struct qres_buffer *text) {
    static struct settings settings;
    char reason[REASON_SIZE] = "";
    const char *rule = (const char *)text->data;
    bool is_valid = rule_settings_put(NULL, &settings, rule, reason);

    FUZZ_REQUIRE(is_valid == (reason[0] == '\0'));
    FUZZ_REQUIRE(!is_valid ||
                 strcmp(rule_settings_get(&settings, 0), rule) == 0);
    FUZZ_REQUIRE(!rule_settings_put(NULL, &settings, rule, reason));
    if (is_valid) {
        const struct series_selector *selector = &settings.rules->selector;

        FUZZ_REQUIRE(name_pattern_matches(selector->target,
                                          qres_cell_of(selector->target)));
        (void)series_selector_has_device(selector, qres_cell_of("d=a,id=b_c"),
                                         qres_cell_of(""));
        check_schedule(&settings.rules->schedule);
    }
    rule_settings_free(&settings);
}

static void check_state(const struct qres_buffer *text) {
    struct rule_state state = {0};

    rule_state_parse(&state, text);
    for (size_t i = 0; i < state.series.count; i++) {
        struct rule_subject subject =
            rule_state_subject(&state, &state.series.items[i]);

        FUZZ_REQUIRE(rule_state_claim(&state, &subject) ==
                     &state.series.items[i]);
    }
    rule_state_free(&state);
}

static void check_old_events(const struct qres_buffer *text) {
    rule_upgrade_events(NULL, text);
}

static void check_marks(const struct qres_buffer *text) {
    struct alert_marks marks = {0};

    FUZZ_REQUIRE(alert_marks_parse(&marks, text) == QRES_OK);
    for (size_t i = 0; i < marks.count; i++) {
        const struct alert_mark *mark = &marks.items[i];

        FUZZ_REQUIRE(alert_marks_find(&marks, mark->id) == mark);
        FUZZ_REQUIRE(alert_marks_cover(&marks, mark->alert) != NULL ||
                     mark->kind != MARK_SILENCED);
    }
    alert_marks_free(&marks);
}

static void check_series_setting(const struct qres_buffer *text) {
    static struct settings settings;
    char reason[REASON_SIZE] = "";
    bool is_valid =
        series_settings_put(NULL, &settings, (const char *)text->data, reason);

    FUZZ_REQUIRE(is_valid == (reason[0] == '\0'));
    series_settings_free(&settings);
}

static void check_behaviours(const struct qres_buffer *text) {
    const struct series_value value = value_of_integer(7);
    struct behaviour_table table = {0};
    struct behaviour_reader reader = {.table = &table};
    struct cadence cadence = {0};
    struct qres_buffer saved = {0};
    char record[CADENCE_RECORD_SIZE];
    const char *line;

    for (size_t at = 0; (line = state_file_line(text, &at)) != NULL;) {
        if (!behaviour_reader_put(&reader, line) &&
            (line = cadence_parse(line, &cadence)) != NULL) {
            FUZZ_REQUIRE(cadence_due_s(&cadence) > cadence_seen_s(&cadence));
            FUZZ_REQUIRE(cadence_format(&cadence, line, record) <
                         sizeof record);
        }
    }
    for (uint32_t i = 0; i < table.entries.count; i++) {
        behaviour_table_put(&table, i, 1800000000, &value);
        FUZZ_REQUIRE(behaviour_table_at(&table, i).hold_s >= 0);
    }
    behaviour_table_sweep(&table);
    FUZZ_REQUIRE(behaviour_table_format(&table, &saved) == QRES_OK);
    qres_buffer_free(&saved);
    behaviour_table_free(&table);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static void (*const checks[])(const struct qres_buffer *) = {
        check_rule,  check_state,          check_old_events,
        check_marks, check_series_setting, check_behaviours};

    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
        struct qres_buffer text = {0};

        FUZZ_REQUIRE(qres_buffer_put(&text, data, size) == QRES_OK);
        FUZZ_REQUIRE(qres_buffer_put(&text, "", 1) == QRES_OK);
        text.size--;
        checks[i](&text);
        qres_buffer_free(&text);
    }
    return 0;
}
