/*
 * rule_records.c: prints and parses the saved state of the rules.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.3. The records after a
 * `series` record belong to that series, and begin with integers.
 */
#include <float.h>
#include <inttypes.h>

#include "rule_late_private.h"
#include "state_file.h"
#include "wall_clock.h"

#define TIME_MAX_MS      (1000 * ALERT_TIME_MAX_S)
#define RECORD_FIELD_MAX 9

/* ---- printing ----------------------------------------------------------- */

/* Any `text` is the rest of the line. */
static void print_record(struct rule_state *state, const char *kind,
                         const char *text, const int64_t *numbers,
                         size_t count) {
    char line[RECORD_FIELD_MAX * sizeof "\t-9223372036854775808"];
    size_t size = 0;

    for (size_t i = 0; i < count; i++) {
        const uint64_t bits = (uint64_t)numbers[i];

        size =
            (size_t)(stpcpy(line + size, numbers[i] < 0 ? "\t-" : "\t") - line);
        size +=
            scalar_put_digits(numbers[i] < 0 ? -bits : bits, 1, line + size);
    }
    line[size] = '\0';
    state->needs_rewrite |=
        state_file_print(&state->records, "%s%s%s%s\n", kind, line,
                         text != NULL ? "\t" : "",
                         text != NULL ? text : "") != QRES_OK;
}

#define PRINT_RECORD(state, kind, text, ...)                                   \
    print_record(state, kind, text, (const int64_t[]){__VA_ARGS__},            \
                 sizeof((const int64_t[]){__VA_ARGS__}) / sizeof(int64_t))

static void print_values(struct rule_state *state,
                         const struct rule_series *series) {
    const struct rule_probe *probe = &series->probe;
    const double reals[] = {series->worst, probe->low, probe->high,
                            probe->doubted};
    char text[4 * (SCALAR_TEXT_SIZE + 1)];
    size_t size = 0;

    for (size_t i = 0; i < 4; i++) {
        size +=
            scalar_put_real(reals[i], i == 1 || i == 2 ? 6 : 15, text + size);
        text[size++] = i < 3 ? '\t' : '\0';
    }
    PRINT_RECORD(state, "values", text, series->ended_ms,
                 series->is_worst_partial * 8 + probe->is_jump * 4 +
                     probe->is_doubted * 2 + probe->has_range);
}

static void print_arrivals(struct rule_state *state,
                           const struct rule_series *series) {
    const struct recurrence *delays = &series->upload_delays;
    const struct late_load *load = series->late;

    if (load != NULL) {
        PRINT_RECORD(state, "late", NULL,
                     load->newest_meets * 4 + load->is_late * 2 +
                         load->is_import,
                     load->seen_s, load->from_ms, load->to_ms, load->prompt_ms,
                     load->withheld_ms);
    }
    if (series->gap_s[1] != 0) {
        PRINT_RECORD(state, "gap", NULL, series->gap_s[0], series->gap_s[1]);
    }
    if (delays->end_s != 0) {
        PRINT_RECORD(state, "uploads", NULL, series->slow_credits[0],
                     series->slow_credits[1], delays->end_s,
                     delays->current_s[0], delays->current_s[1],
                     delays->previous_s[0], delays->previous_s[1]);
    }
}

static void print_gate(struct rule_state *state, struct rule_gate *gate,
                       bool is_complete) {
    PRINT_RECORD(state, "gate", NULL,
                 gate->is_open + 2 * gate->meets_limit +
                     4 * gate->is_from_scan + 8 * (int)gate->end,
                 gate->at_ms, gate->opened_ms, gate->level_ms, gate->known_ms);
    for (size_t i = 0; i < gate->changes.count; i++) {
        const struct gate_change *change = &gate->changes.items[i];

        if (is_complete || change->time_ms >= gate->unsaved_ms) {
            PRINT_RECORD(state, "change", NULL, change->time_ms,
                         change->is_met);
        }
    }
    gate->unsaved_ms = INT64_MAX;
    for (size_t i = 0; i < gate->waiting.count; i++) {
        const struct kept_sample *kept = &gate->waiting.items[i];
        char value[RULE_VALUE_SIZE];

        PRINT_RECORD(state, "waiting", rule_value_text(&kept->value, value),
                     kept->sample.meets_limit + 2 * kept->sample.meets_clear +
                         4 * kept->sample.is_unknown +
                         8 * kept->row.has_own_time +
                         16 * kept->row.is_history + 32 * kept->row.is_retained,
                     kept->row.time_ms, kept->row.now_s);
    }
}

void rule_state_print(struct rule_state *state, struct rule_series *series,
                      bool is_complete) {
    struct rule_subject subject = rule_state_subject(state, series);
    char value[RULE_VALUE_SIZE];

    state->needs_rewrite |=
        state_file_print(
            &state->records,
            "series\t%" PRIu64 "\t%s\t%s\t%s\t%d\t%" PRId64 "\t%" PRId64
            "\t%" PRId64 "\t%" PRIu64 "\t0\t%s\n",
            subject.fingerprint, subject.rule, subject.stream, subject.series,
            (int)series->phase * 4 + series->is_reported * 2 + series->is_late,
            series->since_ms, series->last_ms, series->seen_s, series->owner,
            rule_value_text(&series->value, value)) != QRES_OK;
    PRINT_RECORD(state, "timing", NULL,
                 series->is_undated * 32 + (int)series->loss * 8 +
                     series->has_unknowns * 4 + series->follows_unknowns * 2 +
                     series->is_placeholder,
                 series->delays_s[0], series->delays_s[1], series->pause_s,
                 series->newest_ms - series->last_ms, series->unknown_s,
                 series->lost_s, series->retained_hash, series->dropouts);
    print_values(state, series);
    print_arrivals(state, series);
    if (series->gate != NULL) {
        print_gate(state, series->gate, is_complete);
    }
    if (series->phase == RULE_FIRING || !series->has_varied) {
        PRINT_RECORD(state, "alarm", NULL, series->has_varied,
                     series->alarm_pause_s);
    }
    if (series->node != alert_hash(0, subject.rule)) {
        state->needs_rewrite |=
            state_file_print(&state->records, "node\t%" PRIu64 "\n",
                             series->node) != QRES_OK;
    }
    series->is_unknown_saved = series->unknown_s != 0;
}

void rule_state_note_running(struct rule_state *state) {
    state->saved_s = wall_clock_s();
    PRINT_RECORD(state, "listening", NULL, state->listening_s, state->saved_s,
                 state->downtime_s);
}

/* ---- parsing ------------------------------------------------------------ */

/* A record that follows a series. Each parser ignores an invalid one. */
struct record {
    struct rule_state *state;
    struct rule_series *series;
    char *fields[RECORD_FIELD_MAX];
    int64_t numbers[RECORD_FIELD_MAX];
};

/* NULL if the record is invalid. */
static struct rule_series *parse_series(struct rule_state *state, char *text) {
    struct rule_series read = {.is_restored = true, .has_varied = true};
    struct rule_subject subject;
    struct rule_series *series;
    char *fields[11];
    int64_t flags;

    if (!alert_split(text, fields, 11) ||
        !scalar_read_unsigned(qres_cell_of(fields[8]), &read.owner) ||
        !scalar_read_unsigned(qres_cell_of(fields[0]), &subject.fingerprint) ||
        !scalar_parse_integer(fields[4], 0, 4 * RULE_PHASE_COUNT - 1, &flags) ||
        !scalar_parse_integer(fields[5], -TIME_MAX_MS, TIME_MAX_MS,
                              &read.since_ms) ||
        !scalar_parse_integer(fields[6], -TIME_MAX_MS, TIME_MAX_MS,
                              &read.last_ms) ||
        !scalar_parse_integer(fields[7], 0, ALERT_TIME_MAX_S, &read.seen_s)) {
        return NULL;
    }
    subject.rule = fields[1];
    subject.stream = fields[2];
    subject.series = fields[3];
    read.node = alert_hash(0, subject.rule);
    read.phase = (enum rule_phase)(flags / 4);
    read.is_reported = (flags & 2) != 0;
    read.is_withheld = read.is_backlog = read.is_late = (flags & 1) != 0;
    read.newest_ms = read.last_ms;
    read.pace.mark_s = read.seen_s;
    read.pace.mark_delay_s = read.seen_s - read.last_ms / 1000;
    (void)snprintf(read.value.text, sizeof read.value.text, "%s", fields[10]);
    /* Earlier releases wrote no `values` record. */
    read.is_worst_partial = read.phase != RULE_OK;
    if (scalar_read_real(qres_cell_of(fields[10]), &read.worst)) {
        rule_probe_learn(&read.probe, read.worst);
    }
    series = rule_state_claim(state, &subject);
    if (series != NULL) {
        read.gate = series->gate; /* its changes are appended one by one */
        free(series->late);
        *series = read;
    }
    return series;
}

static void parse_timing(struct record *record) {
    struct rule_series *series = record->series;
    const int64_t *numbers = record->numbers;

    if (numbers[0] % 32 / 8 > LOSS_REPORTED || numbers[5] > ALERT_TIME_MAX_S) {
        return;
    }
    series->is_undated = (numbers[0] & 32) != 0;
    series->loss = (enum rule_loss)(numbers[0] % 32 / 8);
    series->has_unknowns = (numbers[0] & 4) != 0;
    series->follows_unknowns = (numbers[0] & 2) != 0;
    series->is_placeholder = (numbers[0] & 1) != 0;
    series->delays_s[0] = (uint32_t)numbers[1];
    series->delays_s[1] = (uint32_t)numbers[2];
    series->pause_s = (uint32_t)numbers[3];
    series->newest_ms = series->last_ms + numbers[4];
    series->unknown_s = numbers[5];
    series->lost_s = numbers[6];
    series->retained_hash = (uint32_t)numbers[7];
    series->dropouts = (uint8_t)numbers[8];
}

static void parse_values(struct record *record) {
    struct rule_series *series = record->series;
    struct rule_probe probe = series->probe;
    const int64_t flags = record->numbers[1];
    double worst;
    double low;
    double high;

    if (flags >= 0 && flags <= 15 &&
        scalar_read_real(qres_cell_of(record->fields[2]), &worst) &&
        scalar_parse_real(record->fields[3], -FLT_MAX, FLT_MAX, &low) &&
        scalar_parse_real(record->fields[4], low, FLT_MAX, &high) &&
        scalar_read_real(qres_cell_of(record->fields[5]), &probe.doubted)) {
        probe.low = (float)low;
        probe.high = (float)high;
        probe.has_range = (flags & 1) != 0;
        probe.is_doubted = (flags & 2) != 0;
        probe.is_jump = (flags & 4) != 0;
        series->probe = probe;
        series->ended_ms = record->numbers[0];
        series->worst = worst;
        series->is_worst_partial = (flags & 8) != 0;
        /* Up to release 0.7, no `alarm` record follows. */
        series->has_varied =
            series->phase != RULE_FIRING || series->ended_ms != 0;
    }
}

/* A crash may have lost the last row, so the mark is the series' own. */
static void parse_load(struct record *record) {
    struct rule_series *series = record->series;
    const int64_t *numbers = record->numbers;

    if (series->late != NULL || numbers[1] < 0 ||
        numbers[1] > ALERT_TIME_MAX_S ||
        (series->late = malloc(sizeof *series->late)) == NULL) {
        return;
    }
    *series->late =
        (struct late_load){.is_import = (numbers[0] & 1) != 0,
                           .is_late = (numbers[0] & 2) != 0,
                           .newest_meets = (numbers[0] & 4) != 0,
                           .seen_s = numbers[1],
                           .first_s = numbers[1],
                           .from_ms = numbers[2],
                           .to_ms = numbers[3],
                           .newest_ms = i64_min(numbers[3], series->last_ms),
                           .prompt_ms = numbers[4],
                           .withheld_ms = numbers[5],
                           .mark_ms = series->last_ms};
    record->state->has_loads = true;
}

static void parse_gap(struct record *record) {
    memcpy(record->series->gap_s, record->numbers,
           sizeof record->series->gap_s);
}

static void parse_uploads(struct record *record) {
    const int64_t *numbers = record->numbers;

    record->series->slow_credits[0] = (uint8_t)numbers[0];
    record->series->slow_credits[1] = (uint8_t)numbers[1];
    record->series->upload_delays =
        (struct recurrence){(uint32_t)numbers[2],
                            {(uint32_t)numbers[3], (uint32_t)numbers[4]},
                            {(uint32_t)numbers[5], (uint32_t)numbers[6]}};
}

static void parse_gate(struct record *record) {
    const int64_t *numbers = record->numbers;
    struct rule_gate *gate = record->series->gate;

    if (numbers[0] < 0 || numbers[0] / 8 > GATE_UNPAIRED ||
        (gate == NULL && (gate = calloc(1, sizeof *gate)) == NULL)) {
        return;
    }
    record->series->gate = gate;
    record->state->waiting_count -= gate->waiting.count;
    ARRAY_FREE(&gate->waiting);
    gate->is_open = (numbers[0] & 1) != 0;
    gate->meets_limit = (numbers[0] & 2) != 0;
    gate->is_from_scan = (numbers[0] & 4) != 0;
    gate->end = (enum gate_state)(numbers[0] / 8);
    gate->at_ms = numbers[1];
    gate->opened_ms = numbers[2];
    gate->level_ms = numbers[3];
    gate->known_ms = numbers[4];
}

static void parse_change(struct record *record) {
    if (record->series->gate != NULL) {
        rule_partner_add_change(
            record->series->gate,
            (struct gate_change){record->numbers[0], record->numbers[1] != 0},
            GATE_CHANGE_MAX);
    }
}

static void parse_waiting(struct record *record) {
    struct rule_gate *gate = record->series->gate;
    const uint64_t flags = (uint64_t)record->numbers[0];
    struct kept_sample read = {.sample = {.meets_limit = (flags & 1) != 0,
                                          .meets_clear = (flags & 2) != 0,
                                          .is_unknown = (flags & 4) != 0},
                               .row = {.time_ms = record->numbers[1],
                                       .now_s = record->numbers[2],
                                       .has_own_time = (flags & 8) != 0,
                                       .is_history = (flags & 16) != 0,
                                       .is_retained = (flags & 32) != 0}};

    if (gate != NULL && gate->waiting.count < GATE_WAITING_MAX &&
        read.row.now_s >= 1 && read.row.now_s <= ALERT_TIME_MAX_S) {
        rule_text_copy(record->fields[3], read.value.text, RULE_VALUE_SIZE);
        read.sample.number = rule_value_number(&read.value);
        record->state->waiting_count +=
            ARRAY_PUSH(&gate->waiting, read) == QRES_OK;
    }
}

static void parse_alarm(struct record *record) {
    record->series->has_varied = record->numbers[0] != 0;
    record->series->alarm_pause_s = (uint32_t)record->numbers[1];
}

static void parse_node(struct record *record) {
    (void)scalar_read_unsigned(qres_cell_of(record->fields[0]),
                               &record->series->node);
}

static const struct record_layout {
    const char *kind;
    size_t field_count;
    size_t number_count; /* the first fields */
    int64_t min;
    int64_t max;
    void (*parse)(struct record *record);
} layouts[] = {{"timing", 9, 9, 0, 2 * TIME_MAX_MS, parse_timing},
               {"values", 6, 2, -TIME_MAX_MS, TIME_MAX_MS, parse_values},
               {"late", 6, 6, -TIME_MAX_MS, LATE_NONE, parse_load},
               {"gap", 2, 2, 0, 2 * TIME_MAX_MS, parse_gap},
               {"uploads", 7, 7, 0, 2 * TIME_MAX_MS, parse_uploads},
               {"gate", 5, 5, -TIME_MAX_MS, TIME_MAX_MS, parse_gate},
               {"change", 2, 2, -TIME_MAX_MS, TIME_MAX_MS, parse_change},
               {"waiting", 4, 3, -TIME_MAX_MS, TIME_MAX_MS, parse_waiting},
               {"alarm", 2, 2, 0, UINT32_MAX, parse_alarm},
               {"node", 1, 0, 0, 0, parse_node}};
static const struct record_layout listening = {"listening",     3,   3, 0,
                                               2 * TIME_MAX_MS, NULL};

static bool split_record(const struct record_layout *layout, char *text,
                         struct record *record) {
    bool is_valid = alert_split(text, record->fields, layout->field_count);

    for (size_t i = 0; is_valid && i < layout->number_count; i++) {
        is_valid = scalar_parse_integer(record->fields[i], layout->min,
                                        layout->max, &record->numbers[i]);
    }
    return is_valid;
}

/* Returns the series to which the next record can belong, or NULL. */
static struct rule_series *parse_record(struct record *record, const char *kind,
                                        char *text) {
    struct rule_state *state = record->state;
    uint64_t fingerprint;

    if (strcmp(kind, "series") == 0) {
        return parse_series(state, text);
    }
    for (size_t i = 0; i < sizeof layouts / sizeof *layouts; i++) {
        if (record->series != NULL && strcmp(kind, layouts[i].kind) == 0) {
            if (split_record(&layouts[i], text, record)) {
                layouts[i].parse(record);
            }
            return record->series;
        }
    }
    if (strcmp(kind, listening.kind) == 0 &&
        split_record(&listening, text, record)) {
        state->listening_s = record->numbers[0];
        state->saved_s = record->numbers[1];
        state->downtime_s = record->numbers[2];
    } else if (strcmp(kind, "removed") == 0 &&
               scalar_read_unsigned(qres_cell_of(text), &fingerprint)) {
        rule_state_remove(state, &fingerprint);
    }
    return NULL;
}

void rule_state_parse(struct rule_state *state,
                      const struct qres_buffer *text) {
    struct record record = {.state = state};
    size_t at = 0;
    char *line;

    while ((line = state_file_line(text, &at)) != NULL && at <= text->size) {
        char *fields[2];

        record.series = alert_split(line, fields, 2)
                            ? parse_record(&record, line, fields[1])
                            : NULL;
    }
}
