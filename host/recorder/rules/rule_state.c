/*
 * rule_state.c: the state of each rule and series.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.3.
 */
#include <fcntl.h>
#include <float.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base_collections.h"
#include "rule_gate_private.h"
#include "rule_late_private.h"
#include "settings.h"
#include "state_file.h"
#include "wall_clock.h"

#define COMPACTION_SIZE    262144
#define TIME_MAX_MS        (1000 * ALERT_TIME_MAX_S)
#define REMOVED_RECORD_MAX 16 /* each costs a reader one pass over all series */

/* ---- series ------------------------------------------------------------- */

static struct qres_cell pack_subject(const struct rule_subject *subject,
                                     uint8_t packed[ALERT_RECORD_SIZE]) {
    const char *const texts[] = {subject->rule, subject->stream,
                                 subject->series};
    struct qres_cell name = {packed, sizeof subject->fingerprint};

    memcpy(packed, &subject->fingerprint, name.size);
    for (size_t i = 0; i < 3; i++) {
        size_t size = strnlen(texts[i], ALERT_TEXT_SIZE - 1);

        memcpy(packed + name.size, texts[i], size);
        name.size += size;
        packed[name.size++] = 0;
    }
    return name;
}

struct rule_series *rule_state_find(struct rule_state *state,
                                    const struct rule_subject *subject) {
    uint8_t packed[ALERT_RECORD_SIZE];
    uint32_t number =
        name_table_find(&state->subjects, pack_subject(subject, packed));

    return number != NAME_NONE ? &state->series.items[number] : NULL;
}

struct rule_series *rule_state_claim(struct rule_state *state,
                                     const struct rule_subject *subject) {
    uint8_t packed[ALERT_RECORD_SIZE];
    struct qres_cell name = pack_subject(subject, packed);
    uint32_t number = name_table_find(&state->subjects, name);

    if (number == NAME_NONE &&
        ARRAY_PAD(&state->series, state->series.count + 1) == QRES_OK) {
        number = name_table_add(&state->subjects, name);
        state->series.count = state->subjects.count;
    }
    return number != NAME_NONE ? &state->series.items[number] : NULL;
}

struct rule_subject rule_state_subject(const struct rule_state *state,
                                       const struct rule_series *series) {
    struct qres_cell name = name_table_at(
        &state->subjects, (uint32_t)(series - state->series.items));
    struct rule_subject subject;

    memcpy(&subject.fingerprint, name.text, sizeof subject.fingerprint);
    subject.rule = (const char *)name.text + sizeof subject.fingerprint;
    subject.stream = subject.rule + strlen(subject.rule) + 1;
    subject.series = subject.stream + strlen(subject.stream) + 1;
    return subject;
}

void rule_state_touch(struct rule_state *state, struct rule_series *series) {
    if (!series->is_changed) {
        series->is_changed =
            ARRAY_PUSH(&state->changed,
                       (uint32_t)(series - state->series.items)) == QRES_OK;
        state->needs_rewrite |= !series->is_changed;
    }
}

static void renumber_samples(const struct rule_state *state,
                             const struct name_table *kept,
                             struct kept_samples *samples) {
    for (size_t i = 0; i < samples->count; i++) {
        uint32_t *number = &samples->items[i].series;

        if (*number != NAME_NONE) {
            *number =
                name_table_find(kept, name_table_at(&state->subjects, *number));
        }
    }
}

static void forget_entities(struct rule_state *state) {
    name_table_free(&state->entity_ids);
    ARRAY_FREE(&state->entities);
    state->entity_count = 0;
}

/* Removes the series of one fingerprint or, with NULL, those without a rule. */
static void remove_series(struct rule_state *state, const uint64_t *removed) {
    struct name_table kept = {0};

    state->changed.count = state->paired_count = 0;
    for (uint32_t i = 0; i < state->series.count; i++) {
        struct rule_series *series = &state->series.items[i];
        const bool was_changed = series->is_changed;
        const bool is_kept =
            removed != NULL
                ? rule_state_subject(state, series).fingerprint != *removed
                : series->rule != NULL || series->is_foreign;

        if (!is_kept || name_table_add(&kept, name_table_at(&state->subjects,
                                                            i)) == NAME_NONE) {
            free(series->late);
            rule_gate_free(state, series);
            continue;
        }
        series->is_changed = false;
        state->series.items[kept.count - 1] = *series;
        if (was_changed) {
            rule_state_touch(state, &state->series.items[kept.count - 1]);
        }
    }
    renumber_samples(state, &kept, &state->batch);
    renumber_samples(state, &kept, &state->deferred);
    forget_entities(state);
    name_table_free(&state->subjects);
    state->subjects = kept;
    state->series.count = kept.count;
}

void rule_state_sweep(struct rule_state *state) {
    remove_series(state, NULL);
    for (size_t i = 0; i < state->changed.count; i++) {
        state->series.items[state->changed.items[i]].is_changed = false;
    }
    state->changed.count = 0;
    rule_state_rewrite(state);
}

void rule_state_note_removed(struct rule_state *state, uint64_t fingerprint) {
    state->removed_count++;
    state->needs_rewrite |=
        state_file_print(&state->records, "removed\t%" PRIu64 "\n",
                         fingerprint) != QRES_OK;
}

void rule_state_sweep_removed(struct rule_state *state) {
    if (state->removed_count > REMOVED_RECORD_MAX || state->needs_rewrite) {
        rule_state_sweep(state);
    } else {
        remove_series(state, NULL);
        rule_state_flush(state);
    }
}

/* ---- records ------------------------------------------------------------ */

enum timing_field {
    TIMING_FLAGS,
    TIMING_DELAY,
    TIMING_EARLIER_DELAY,
    TIMING_PAUSE,
    TIMING_LEAD,
    TIMING_UNKNOWN,
    TIMING_LOST,
    TIMING_RETAINED,
    TIMING_DROPOUTS,
    TIMING_FIELD_COUNT
};

static void print_timing(struct rule_state *state,
                         const struct rule_series *series) {
    state->needs_rewrite |=
        state_file_print(
            &state->records,
            "timing\t%d\t%" PRIu32 "\t%" PRIu32 "\t%" PRIu32 "\t%" PRId64
            "\t%" PRId64 "\t%" PRId64 "\t%" PRIu32 "\t%d\n",
            (int)series->loss * 8 + series->has_unknowns * 4 +
                series->follows_unknowns * 2 + series->is_placeholder,
            series->delays_s[0], series->delays_s[1], series->pause_s,
            series->newest_ms - series->last_ms, series->unknown_s,
            series->lost_s, series->retained_hash, series->dropouts) != QRES_OK;
}

static bool parse_numbers(char *text, int64_t *numbers, size_t count) {
    char *fields[TIMING_FIELD_COUNT];
    bool is_valid = alert_split(text, fields, count);

    for (size_t i = 0; is_valid && i < count; i++) {
        is_valid =
            scalar_parse_integer(fields[i], 0, 2 * TIME_MAX_MS, &numbers[i]);
    }
    return is_valid;
}

static void parse_timing(struct rule_series *series, char *text) {
    int64_t numbers[TIMING_FIELD_COUNT];

    if (!parse_numbers(text, numbers, TIMING_FIELD_COUNT) ||
        numbers[TIMING_FLAGS] / 8 > LOSS_REPORTED ||
        numbers[TIMING_UNKNOWN] > ALERT_TIME_MAX_S) {
        return;
    }
    series->loss = (enum rule_loss)(numbers[TIMING_FLAGS] / 8);
    series->has_unknowns = (numbers[TIMING_FLAGS] & 4) != 0;
    series->follows_unknowns = (numbers[TIMING_FLAGS] & 2) != 0;
    series->is_placeholder = (numbers[TIMING_FLAGS] & 1) != 0;
    series->delays_s[0] = (uint32_t)numbers[TIMING_DELAY];
    series->delays_s[1] = (uint32_t)numbers[TIMING_EARLIER_DELAY];
    series->pause_s = (uint32_t)numbers[TIMING_PAUSE];
    series->newest_ms = series->last_ms + numbers[TIMING_LEAD];
    series->unknown_s = numbers[TIMING_UNKNOWN];
    series->lost_s = numbers[TIMING_LOST];
    series->retained_hash = (uint32_t)numbers[TIMING_RETAINED];
    series->dropouts = (uint8_t)numbers[TIMING_DROPOUTS];
}

enum values_field {
    VALUES_ENDED,
    VALUES_FLAGS,
    VALUES_WORST,
    VALUES_LOW,
    VALUES_HIGH,
    VALUES_DOUBTED,
    VALUES_FIELD_COUNT
};

static void print_values(struct rule_state *state,
                         const struct rule_series *series) {
    const struct rule_probe *probe = &series->probe;
    char texts[4][SCALAR_TEXT_SIZE + 1] = {0};

    (void)scalar_put_real(series->worst, 15, texts[0]);
    (void)scalar_put_real(probe->low, 6, texts[1]);
    (void)scalar_put_real(probe->high, 6, texts[2]);
    (void)scalar_put_real(probe->doubted, 15, texts[3]);
    state->needs_rewrite |=
        state_file_print(&state->records,
                         "values\t%" PRId64 "\t%d\t%s\t%s\t%s\t%s\n",
                         series->ended_ms,
                         series->is_worst_partial * 8 + probe->is_jump * 4 +
                             probe->is_doubted * 2 + probe->has_range,
                         texts[0], texts[1], texts[2], texts[3]) != QRES_OK;
}

static void parse_values(struct rule_series *series, char *text) {
    struct rule_probe probe = series->probe;
    char *fields[VALUES_FIELD_COUNT];
    int64_t ended_ms;
    int64_t flags;
    double worst;
    double low;
    double high;

    if (alert_split(text, fields, VALUES_FIELD_COUNT) &&
        scalar_parse_integer(fields[VALUES_ENDED], -TIME_MAX_MS, TIME_MAX_MS,
                             &ended_ms) &&
        scalar_parse_integer(fields[VALUES_FLAGS], 0, 15, &flags) &&
        scalar_read_real(qres_cell_of(fields[VALUES_WORST]), &worst) &&
        scalar_parse_real(fields[VALUES_LOW], -FLT_MAX, FLT_MAX, &low) &&
        scalar_parse_real(fields[VALUES_HIGH], low, FLT_MAX, &high) &&
        scalar_read_real(qres_cell_of(fields[VALUES_DOUBTED]),
                         &probe.doubted)) {
        probe.low = (float)low;
        probe.high = (float)high;
        probe.has_range = (flags & 1) != 0;
        probe.is_doubted = (flags & 2) != 0;
        probe.is_jump = (flags & 4) != 0;
        series->probe = probe;
        series->ended_ms = ended_ms;
        series->has_varied |= ended_ms != 0;
        series->worst = worst;
        series->is_worst_partial = (flags & 8) != 0;
    }
}

static void print_uploads(struct rule_state *state,
                          const struct rule_series *series) {
    const struct recurrence *delays = &series->upload_delays;

    if (delays->end_s != 0) {
        state->needs_rewrite |=
            state_file_print(&state->records,
                             "uploads\t%d\t%d\t%" PRIu32 "\t%" PRIu32
                             "\t%" PRIu32 "\t%" PRIu32 "\t%" PRIu32 "\n",
                             series->slow_credits[0], series->slow_credits[1],
                             delays->end_s, delays->current_s[0],
                             delays->current_s[1], delays->previous_s[0],
                             delays->previous_s[1]) != QRES_OK;
    }
}

static void parse_uploads(struct rule_series *series, char *text) {
    int64_t numbers[7];

    if (parse_numbers(text, numbers, 7)) {
        series->slow_credits[0] = (uint8_t)numbers[0];
        series->slow_credits[1] = (uint8_t)numbers[1];
        series->upload_delays =
            (struct recurrence){(uint32_t)numbers[2],
                                {(uint32_t)numbers[3], (uint32_t)numbers[4]},
                                {(uint32_t)numbers[5], (uint32_t)numbers[6]}};
    }
}

static void print_gap(struct rule_state *state, const int64_t gap_s[2]) {
    if (gap_s[1] != 0) {
        state->needs_rewrite |=
            state_file_print(&state->records, "gap\t%" PRId64 "\t%" PRId64 "\n",
                             gap_s[0], gap_s[1]) != QRES_OK;
    }
}

static void print_load(struct rule_state *state, const struct late_load *load) {
    if (load != NULL) {
        state->needs_rewrite |=
            state_file_print(&state->records,
                             "late\t%d\t%" PRId64 "\t%" PRId64 "\t%" PRId64
                             "\t%" PRId64 "\t%" PRId64 "\n",
                             load->newest_meets * 4 + load->is_late * 2 +
                                 load->is_import,
                             load->seen_s, load->from_ms, load->to_ms,
                             load->prompt_ms, load->withheld_ms) != QRES_OK;
    }
}

/* A crash may have lost the last row, so the mark is the series' own. */
static void parse_load(struct rule_state *state, struct rule_series *series,
                       char *text) {
    struct late_load load = {.mark_ms = series->last_ms};
    int64_t *const times_ms[] = {&load.from_ms, &load.to_ms, &load.prompt_ms,
                                 &load.withheld_ms};
    char *fields[6];
    int64_t flags;

    if (series->late != NULL || !alert_split(text, fields, 6) ||
        !scalar_parse_integer(fields[0], 0, 7, &flags) ||
        !scalar_parse_integer(fields[1], 0, ALERT_TIME_MAX_S, &load.seen_s)) {
        return;
    }
    for (size_t i = 0; i < 4; i++) {
        if (!scalar_parse_integer(fields[2 + i], -TIME_MAX_MS, LATE_NONE,
                                  times_ms[i])) {
            return;
        }
    }
    load.is_import = (flags & 1) != 0;
    load.is_late = (flags & 2) != 0;
    load.newest_meets = (flags & 4) != 0;
    load.first_s = load.seen_s;
    load.newest_ms = load.to_ms;
    series->late = malloc(sizeof load);
    if (series->late != NULL) {
        *series->late = load;
        state->has_loads = true;
    }
}

void rule_state_note_running(struct rule_state *state) {
    state->saved_s = wall_clock_s();
    state->needs_rewrite |=
        state_file_print(&state->records,
                         "listening\t%" PRId64 "\t%" PRId64 "\t%" PRId64 "\n",
                         state->listening_s, state->saved_s,
                         state->downtime_s) != QRES_OK;
}

static void print_series(struct rule_state *state, struct rule_series *series,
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
    print_timing(state, series);
    print_values(state, series);
    print_load(state, series->late);
    print_gap(state, series->gap_s);
    print_uploads(state, series);
    if (series->phase == RULE_FIRING || !series->has_varied) {
        state->needs_rewrite |=
            state_file_print(&state->records, "alarm\t%d\t%" PRIu32 "\n",
                             series->has_varied,
                             series->alarm_pause_s) != QRES_OK;
    }
    rule_gate_print(state, series, is_complete);
    if (series->node != alert_hash(0, subject.rule)) {
        state->needs_rewrite |=
            state_file_print(&state->records, "node\t%" PRIu64 "\n",
                             series->node) != QRES_OK;
    }
    series->is_unknown_saved = series->unknown_s != 0;
}

/* NULL if the record is invalid. */
static struct rule_series *parse_series(struct rule_state *state, char *text) {
    struct rule_series read = {.is_restored = true};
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
    read.has_varied = read.phase != RULE_FIRING; /* without an `alarm` record */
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

void rule_state_parse(struct rule_state *state,
                      const struct qres_buffer *text) {
    struct rule_series *previous = NULL;
    size_t at = 0;
    char *line;

    while ((line = state_file_line(text, &at)) != NULL && at <= text->size) {
        struct rule_series *series = previous;
        int64_t times_s[3];
        uint64_t fingerprint;
        char *fields[2];

        previous = NULL;
        if (!alert_split(line, fields, 2)) {
            continue;
        }
        if (strcmp(line, "series") == 0) {
            previous = parse_series(state, fields[1]);
        } else if (strcmp(line, "timing") == 0 && series != NULL) {
            parse_timing(series, fields[1]);
            previous = series;
        } else if (strcmp(line, "values") == 0 && series != NULL) {
            parse_values(series, fields[1]);
            previous = series;
        } else if (strcmp(line, "late") == 0 && series != NULL) {
            parse_load(state, series, fields[1]);
            previous = series;
        } else if (strcmp(line, "listening") == 0 &&
                   parse_numbers(fields[1], times_s, 3)) {
            state->listening_s = times_s[0];
            state->saved_s = times_s[1];
            state->downtime_s = times_s[2];
        } else if (strcmp(line, "removed") == 0 &&
                   scalar_read_unsigned(qres_cell_of(fields[1]),
                                        &fingerprint)) {
            remove_series(state, &fingerprint);
        } else if (strcmp(line, "gap") == 0 && series != NULL) {
            if (parse_numbers(fields[1], times_s, 2)) {
                memcpy(series->gap_s, times_s, sizeof series->gap_s);
            }
            previous = series;
        } else if (strcmp(line, "alarm") == 0 && series != NULL) {
            if (parse_numbers(fields[1], times_s, 2)) {
                series->has_varied = times_s[0] != 0;
                series->alarm_pause_s = (uint32_t)times_s[1];
            }
            previous = series;
        } else if (strcmp(line, "uploads") == 0 && series != NULL) {
            parse_uploads(series, fields[1]);
            previous = series;
        } else if (strcmp(line, "node") == 0 && series != NULL) {
            (void)scalar_read_unsigned(qres_cell_of(fields[1]), &series->node);
        } else if (series != NULL &&
                   rule_gate_parse(state, series, line, fields[1])) {
            previous = series;
        }
    }
}

/* ---- the file ----------------------------------------------------------- */

static int open_state(const char *directory) {
    return open(STATE_PATH(RULE_STATE_PATH, directory),
                O_WRONLY | O_APPEND | O_CLOEXEC);
}

void rule_state_flush(struct rule_state *state) {
    struct qres_buffer *records = &state->records;

    for (size_t i = 0; i < state->changed.count; i++) {
        struct rule_series *series =
            &state->series.items[state->changed.items[i]];

        print_series(state, series, false);
        series->is_changed = false;
    }
    state->changed.count = 0;
    if (records->size != 0 && !state->needs_rewrite &&
        state->directory != NULL) {
        int file = open_state(state->directory);

        state->needs_rewrite =
            file < 0 ||
            write(file, records->data, records->size) != (ssize_t)records->size;
        if (file >= 0) {
            (void)close(file);
        }
        state->needs_sync = true;
        state->size += records->size;
        if (state->size > COMPACTION_SIZE + 4 * state->compacted_size) {
            rule_state_rewrite(state);
        }
    }
    qres_buffer_free(records);
}

void rule_state_rewrite(struct rule_state *state) {
    struct fault fault = {0};

    if (state->directory == NULL) {
        return;
    }
    /* The notifications that this state calls sent must be durable first. */
    (void)hook_sync_file(state->hook->queue_path);
    state->records.size = state->removed_count = 0;
    state->needs_rewrite =
        state_file_print(&state->records, "confirmed\n") != QRES_OK;
    rule_state_note_running(state);
    for (size_t i = 0; i < state->series.count; i++) {
        print_series(state, &state->series.items[i], true);
    }
    if (state->needs_rewrite) {
        (void)fault_code(&fault, QRES_E_MEMORY);
    } else {
        (void)state_file_write(STATE_PATH(RULE_STATE_PATH, state->directory), 0,
                               qres_buffer_view(&state->records), &fault);
    }
    if (fault.result != QRES_OK && !state->is_failing) {
        news("cannot save the state of the rules, will retry: %s",
             fault.reason);
    }
    state->is_failing = state->needs_rewrite = fault.result != QRES_OK;
    state->size = state->compacted_size = state->records.size;
    qres_buffer_free(&state->records);
}

void rule_state_free(struct rule_state *state) {
    for (size_t i = 0; i < state->series.count; i++) {
        free(state->series.items[i].late);
        rule_gate_free(state, &state->series.items[i]);
    }
    name_table_free(&state->subjects);
    ARRAY_FREE(&state->series);
    ARRAY_FREE(&state->changed);
    ARRAY_FREE(&state->batch);
    ARRAY_FREE(&state->deferred);
    forget_entities(state);
    qres_buffer_free(&state->records);
    *state = (struct rule_state){0};
}
