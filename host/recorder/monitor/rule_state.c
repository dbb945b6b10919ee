/*
 * rule_state.c: the state of each rule and series.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 7.3.
 */
#include "recorder_monitor_private.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base_collections.h"
#include "rule_set.h"

#define COMPACTION_SIZE 262144
#define TIME_MAX_MS     (1000 * ALERT_TIME_MAX_S)

/* ---- series ------------------------------------------------------------- */

struct rule_series *rule_state_claim(struct rule_state *state,
                                     const struct rule_subject *subject) {
    const char *const texts[] = {subject->rule, subject->stream,
                                 subject->series};
    uint8_t packed[ALERT_RECORD_SIZE];
    struct qres_cell name = {packed, sizeof subject->fingerprint};
    uint32_t number;

    memcpy(packed, &subject->fingerprint, name.size);
    for (size_t i = 0; i < 3; i++) {
        size_t size = strnlen(texts[i], ALERT_TEXT_SIZE - 1);

        memcpy(packed + name.size, texts[i], size);
        name.size += size;
        packed[name.size++] = 0;
    }
    number = name_table_find(&state->subjects, name);
    if (number == NAME_NONE && state->series.count < RULE_SERIES_MAX &&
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

void rule_state_sweep(struct rule_state *state) {
    struct name_table kept = {0};

    for (uint32_t i = 0; i < state->series.count; i++) {
        state->series.items[i].is_changed = false;
        if ((state->series.items[i].rule != NULL ||
             state->series.items[i].is_foreign) &&
            name_table_add(&kept, name_table_at(&state->subjects, i)) !=
                NAME_NONE) {
            state->series.items[kept.count - 1] = state->series.items[i];
        }
    }
    name_table_free(&state->subjects);
    state->subjects = kept;
    state->series.count = kept.count;
    state->changed.count = 0;
    rule_state_rewrite(state);
}

/* ---- records ------------------------------------------------------------ */

static void print_series(struct rule_state *state,
                         const struct rule_series *series) {
    struct rule_subject subject = rule_state_subject(state, series);

    state->needs_rewrite |=
        state_file_print(
            &state->records,
            "series\t%" PRIu64 "\t%s\t%s\t%s\t%d\t%" PRId64 "\t%" PRId64
            "\t%" PRId64 "\t%" PRIu64 "\t%" PRId64 "\t%s\n",
            subject.fingerprint, subject.rule, subject.stream, subject.series,
            (int)series->phase * 4 + series->is_reported * 2 + series->is_late,
            series->since_ms, series->last_ms, series->seen_s, series->owner,
            series->interval_ms, series->value) != QRES_OK;
}

static void parse_series(struct rule_state *state, char *text) {
    struct rule_series read = {0};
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
        !scalar_parse_integer(fields[9], 0, 2 * TIME_MAX_MS,
                              &read.interval_ms) ||
        !scalar_parse_integer(fields[7], 0, ALERT_TIME_MAX_S, &read.seen_s)) {
        return;
    }
    subject.rule = fields[1];
    subject.stream = fields[2];
    subject.series = fields[3];
    read.phase = (enum rule_phase)(flags / 4);
    read.is_reported = (flags & 2) != 0;
    read.is_late = (flags & 1) != 0;
    read.pace.mark_s = read.seen_s;
    read.pace.mark_delay_s = read.seen_s - read.last_ms / 1000;
    (void)snprintf(read.value, sizeof read.value, "%s", fields[10]);
    series = rule_state_claim(state, &subject);
    if (series != NULL) {
        *series = read;
    }
}

void rule_state_parse(struct rule_state *state,
                      const struct qres_buffer *text) {
    size_t at = 0;
    char *line;

    while ((line = state_file_line(text, &at)) != NULL && at <= text->size) {
        if (strncmp(line, "series\t", strlen("series\t")) == 0) {
            parse_series(state, line + strlen("series\t"));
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

        print_series(state, series);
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
    state->records.size = 0;
    state->needs_rewrite =
        state_file_print(&state->records, "confirmed\n") != QRES_OK;
    for (size_t i = 0; i < state->series.count; i++) {
        print_series(state, &state->series.items[i]);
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
    name_table_free(&state->subjects);
    ARRAY_FREE(&state->series);
    ARRAY_FREE(&state->changed);
    qres_buffer_free(&state->records);
    *state = (struct rule_state){0};
}
