/*
 * rule_gate_state.c: saves and restores the gate of a series.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.3.
 */
#include <inttypes.h>

#include "rule_gate_private.h"
#include "state_file.h"

#define TIME_MAX_MS (1000 * ALERT_TIME_MAX_S)

enum gate_field {
    GATE_FLAGS,
    GATE_AT,
    GATE_OPENED,
    GATE_LEVEL,
    GATE_KNOWN,
    GATE_FIELD_COUNT
};

enum waiting_field { WAITING_FLAGS, WAITING_TIME, WAITING_NOW, WAITING_VALUE };

void rule_gate_free(struct rule_state *state, struct rule_series *series) {
    if (series->gate != NULL) {
        state->waiting_count -= series->gate->waiting.count;
        ARRAY_FREE(&series->gate->waiting);
        ARRAY_FREE(&series->gate->changes);
        free(series->gate);
        series->gate = NULL;
    }
}

static int print_waiting(struct qres_buffer *records,
                         const struct kept_sample *waiting) {
    const struct rule_sample *sample = &waiting->sample;
    const struct rule_row *row = &waiting->row;
    char value[RULE_VALUE_SIZE];

    return state_file_print(
        records, "waiting\t%d\t%" PRId64 "\t%" PRId64 "\t%s\n",
        sample->meets_limit + 2 * sample->meets_clear + 4 * sample->is_unknown +
            8 * row->has_own_time + 16 * row->is_history +
            32 * row->is_retained,
        row->time_ms, row->now_s, rule_value_text(&waiting->value, value));
}

static int print_gate(struct qres_buffer *records, const struct rule_gate *gate,
                      int64_t from_ms) {
    RETURN_IF_ERROR(state_file_print(
        records,
        "gate\t%d\t%" PRId64 "\t%" PRId64 "\t%" PRId64 "\t%" PRId64 "\n",
        gate->is_open + 2 * gate->meets_limit + 4 * gate->is_from_scan +
            8 * (int)gate->end,
        gate->at_ms, gate->opened_ms, gate->level_ms, gate->known_ms));
    for (size_t i = 0; i < gate->changes.count; i++) {
        const struct gate_change *change = &gate->changes.items[i];

        if (change->time_ms >= from_ms) {
            RETURN_IF_ERROR(state_file_print(records,
                                             "change\t%" PRId64 "\t%d\n",
                                             change->time_ms, change->is_met));
        }
    }
    for (size_t i = 0; i < gate->waiting.count; i++) {
        RETURN_IF_ERROR(print_waiting(records, &gate->waiting.items[i]));
    }
    return QRES_OK;
}

void rule_gate_print(struct rule_state *state, struct rule_series *series,
                     bool is_complete) {
    struct rule_gate *gate = series->gate;

    if (gate != NULL) {
        state->needs_rewrite |=
            print_gate(&state->records, gate,
                       is_complete ? INT64_MIN : gate->unsaved_ms) != QRES_OK;
        gate->unsaved_ms = INT64_MAX;
    }
}

/* Splits `field_count` fields, of which the first `count` are numbers. */
static bool parse_fields(char *text, char **fields, size_t field_count,
                         int64_t *numbers, size_t count) {
    bool is_valid = alert_split(text, fields, field_count);

    for (size_t i = 0; is_valid && i < count; i++) {
        is_valid = scalar_parse_integer(fields[i], -TIME_MAX_MS, TIME_MAX_MS,
                                        &numbers[i]);
    }
    return is_valid;
}

static void parse_gate(struct rule_state *state, struct rule_series *series,
                       char *text) {
    char *fields[GATE_FIELD_COUNT];
    int64_t numbers[GATE_FIELD_COUNT];
    struct rule_gate *gate;

    if (!parse_fields(text, fields, GATE_FIELD_COUNT, numbers,
                      GATE_FIELD_COUNT) ||
        numbers[GATE_FLAGS] < 0 || numbers[GATE_FLAGS] / 8 > GATE_UNPAIRED) {
        return;
    }
    gate = series->gate != NULL ? series->gate : calloc(1, sizeof *gate);
    if (gate == NULL) {
        return;
    }
    series->gate = gate;
    state->waiting_count -= gate->waiting.count;
    ARRAY_FREE(&gate->waiting);
    gate->is_open = (numbers[GATE_FLAGS] & 1) != 0;
    gate->meets_limit = (numbers[GATE_FLAGS] & 2) != 0;
    gate->is_from_scan = (numbers[GATE_FLAGS] & 4) != 0;
    gate->end = (enum gate_state)(numbers[GATE_FLAGS] / 8);
    gate->at_ms = numbers[GATE_AT];
    gate->opened_ms = numbers[GATE_OPENED];
    gate->level_ms = numbers[GATE_LEVEL];
    gate->known_ms = numbers[GATE_KNOWN];
}

static void parse_change(struct rule_gate *gate, char *text) {
    char *fields[2];
    int64_t numbers[2];

    if (parse_fields(text, fields, 2, numbers, 2)) {
        rule_partner_add_change(
            gate, (struct gate_change){numbers[0], numbers[1] != 0},
            GATE_CHANGE_MAX);
    }
}

static void parse_waiting(struct rule_state *state, struct rule_gate *gate,
                          char *text) {
    struct kept_sample read = {0};
    char *fields[WAITING_VALUE + 1];
    int64_t numbers[WAITING_VALUE];
    uint64_t flags;

    if (gate->waiting.count == GATE_WAITING_MAX ||
        !parse_fields(text, fields, WAITING_VALUE + 1, numbers,
                      WAITING_VALUE) ||
        numbers[WAITING_NOW] < 1 || numbers[WAITING_NOW] > ALERT_TIME_MAX_S) {
        return;
    }
    flags = (uint64_t)numbers[WAITING_FLAGS];
    rule_text_copy(fields[WAITING_VALUE], read.value.text, RULE_VALUE_SIZE);
    read.sample.number = rule_value_number(&read.value);
    read.sample.meets_limit = (flags & 1) != 0;
    read.sample.meets_clear = (flags & 2) != 0;
    read.sample.is_unknown = (flags & 4) != 0;
    read.row = (struct rule_row){.time_ms = numbers[WAITING_TIME],
                                 .now_s = numbers[WAITING_NOW],
                                 .has_own_time = (flags & 8) != 0,
                                 .is_history = (flags & 16) != 0,
                                 .is_retained = (flags & 32) != 0};
    state->waiting_count += ARRAY_PUSH(&gate->waiting, read) == QRES_OK;
}

bool rule_gate_parse(struct rule_state *state, struct rule_series *series,
                     const char *kind, char *text) {
    if (strcmp(kind, "gate") == 0) {
        parse_gate(state, series, text);
    } else if (series->gate != NULL && strcmp(kind, "change") == 0) {
        parse_change(series->gate, text);
    } else if (series->gate != NULL && strcmp(kind, "waiting") == 0) {
        parse_waiting(state, series->gate, text);
    } else {
        return false;
    }
    return true;
}
