/*
 * rule_evaluator.c: takes a series from ok to pending to firing, and back.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.2 and 7.7. It is the only
 * place where a condition starts or ends: for live rows in the recorder, and
 * for stored rows in its child processes. It requires samples in the order of
 * their timestamps, reads no clock, and passes each change to `set->on_phase`.
 */
#include "rule_gate_private.h"
#include "settings.h"

/* After a crash, a gate resumes from a time whose changes are still kept. */
#define GATE_SAVE_MS (INT64_C(6) * 3600000)
#define BURST_MAX_S  60 /* of the repetitions of a detector's message */

/* ---- values ------------------------------------------------------------- */

bool rule_is_worse(const struct rule_setting *setting, double a, double b) {
    return !setting->comparison->is_for_states &&
           ((setting->comparison->orders & RULE_ABOVE) != 0 ? a > b : a < b);
}

bool rule_sample_meets(const struct rule_series *series,
                       const struct rule_sample *sample) {
    if (series->phase == RULE_OK) {
        return sample->meets_limit && !rule_gate_is_closed(series);
    }
    return series->phase == RULE_FIRING || series->rule->setting->clears_always
               ? sample->meets_clear
               : sample->meets_limit;
}

void rule_evaluate_worst(struct rule_set *set, struct rule_series *series,
                         double number) {
    if (series->phase == RULE_FIRING && set->hook != NULL) {
        rule_update_value(set, series, number);
    } else if (series->phase != RULE_OK &&
               rule_is_worse(series->rule->setting, number, series->worst)) {
        series->worst = number;
        rule_state_touch(&set->state, series);
    }
}

/* ---- conditions --------------------------------------------------------- */

static void begin_condition(struct rule_set *set, struct rule_series *series,
                            int64_t since_ms, double worst) {
    series->since_ms = since_ms;
    series->worst = worst;
    set->on_phase(set, series, RULE_PENDING);
}

/* Fires if the duration ends before that time. */
static void complete_duration(struct rule_set *set, struct rule_series *series,
                              int64_t until_ms) {
    const struct rule_setting *setting = series->rule->setting;

    if (rule_gate_is_closed(series)) {
        return;
    }
    if (setting->is_no_data && series->phase == RULE_OK) {
        series->since_ms =
            series->gate != NULL
                ? i64_max(series->last_ms, series->gate->opened_ms)
                : series->last_ms;
    } else if (series->phase != RULE_PENDING) {
        return;
    }
    if (until_ms - series->since_ms > setting->duration_ms) {
        set->on_phase(set, series, RULE_FIRING);
    }
}

/* ---- gates -------------------------------------------------------------- */

/* Whether the gate matters before the next sample. */
static bool is_armed(const struct rule_series *series) {
    return series->rule->first == NULL &&
           (series->gate->meets_limit || series->phase != RULE_OK ||
            series->rule->setting->is_no_data);
}

/* Changes only the gate and a pending condition, at `gate->at_ms`. */
static void turn_gate(struct rule_set *set, struct rule_series *series,
                      bool is_open, bool can_fire) {
    struct rule_gate *gate = series->gate;

    if (is_open == gate->is_open) {
        return;
    }
    if (is_open) {
        gate->opened_ms = gate->at_ms;
    } else if (can_fire) {
        complete_duration(set, series, gate->at_ms);
    }
    gate->is_open = is_open;
    if (!is_open && series->phase == RULE_PENDING) {
        set->on_phase(set, series, RULE_OK);
    }
    if (is_armed(series)) {
        rule_state_touch(&set->state, series);
    }
}

/* Starts or ends the condition of the held value. */
static void apply_gate(struct rule_set *set, struct rule_series *series,
                       enum gate_state state) {
    struct rule_gate *gate = series->gate;

    if (state != GATE_OPEN && series->phase == RULE_FIRING) {
        gate->end = state;
        set->on_phase(set, series, RULE_OK);
    } else if (state == GATE_OPEN && series->phase == RULE_OK &&
               gate->meets_limit) {
        if (set->hook != NULL &&
            rule_readings_is_stale(set, series, gate->at_ms)) {
            gate->stale_ms = gate->stale_ms != 0 ? gate->stale_ms : gate->at_ms;
            return;
        }
        gate->stale_ms = 0;
        begin_condition(set, series, gate->at_ms,
                        rule_value_number(&series->value));
    }
}

/* Applies the changes up to `until_ms`. None up to `void_ms` fires the rule. */
static void move_gate(struct rule_set *set, struct rule_series *series,
                      int64_t until_ms, int64_t void_ms) {
    struct rule_gate *gate = series->gate;
    int64_t before_ms = gate->at_ms;
    int64_t next_ms;

    rule_gate_rewind(set, series);
    if (!is_armed(series) || until_ms < gate->at_ms) {
        return;
    }
    for (next_ms = i64_max(gate->at_ms, until_ms - ALERT_EXPIRY_S * 1000);
         next_ms <= until_ms;) {
        enum gate_state state;

        gate->at_ms = next_ms;
        state = rule_gate_find_state(set, series, gate->at_ms, &next_ms);
        turn_gate(set, series, state == GATE_OPEN, gate->at_ms > void_ms);
        apply_gate(set, series, state);
    }
    gate->at_ms = until_ms;
    if (series->rule->second != NULL &&
        until_ms / GATE_SAVE_MS != before_ms / GATE_SAVE_MS) {
        rule_state_touch(&set->state, series);
    }
}

/* Takes the gate to a sample, before which the last value held `until_ms`. */
static void reach_sample(struct rule_set *set, struct rule_series *series,
                         const struct rule_sample *sample, int64_t until_ms,
                         bool can_fire) {
    const int64_t time_ms = sample->row->time_ms;
    const bool has_clock_jumped = until_ms != time_ms;
    struct rule_gate *gate = series->gate;
    int64_t void_ms = can_fire ? INT64_MIN : INT64_MAX;
    int64_t next_ms;

    /* A backlog can show what the clock could not assume. */
    if (rule_gate_is_stale(series) ||
        (gate->stale_ms != 0 && series->phase == RULE_OK)) {
        gate->at_ms = gate->stale_ms != 0 ? gate->stale_ms : gate->at_ms;
        gate->is_open = false;
    }
    if (can_fire && gate->is_from_scan) {
        void_ms = rule_start_s(set, series->rule) * 1000;
    }
    if (series->seen_s != 0) {
        move_gate(set, series, until_ms - 1, void_ms);
    }
    gate->is_from_scan = false;
    if (time_ms < gate->at_ms) {
        /* The clock has assumed this very value, and acted on it. */
        if (is_armed(series) && !series->rule->setting->is_no_data &&
            !has_clock_jumped && sample->meets_limit == gate->meets_limit) {
            return;
        }
        gate->opened_ms = time_ms;
        can_fire = false;
    }
    gate->at_ms = time_ms;
    gate->stale_ms = 0;
    if (is_armed(series) || sample->meets_limit) {
        turn_gate(set, series,
                  rule_gate_find_state(set, series, time_ms, &next_ms) ==
                      GATE_OPEN,
                  can_fire && !has_clock_jumped);
    }
}

static void hold_level(struct rule_set *set, struct rule_series *series,
                       bool meets_limit) {
    struct rule_gate *gate = series->gate;

    if (series->rule->setting->is_no_data) {
        gate->at_ms = gate->level_ms = series->last_ms;
    } else if (meets_limit != gate->meets_limit) {
        gate->meets_limit = meets_limit;
        gate->at_ms = gate->level_ms = series->last_ms;
        rule_state_touch(&set->state, series);
    }
    if (series->rule->first != NULL) {
        rule_partner_put(set, series,
                         (struct gate_change){series->last_ms, meets_limit});
    }
}

/* ---- sensors that send only their alarm --------------------------------- */

/* Such a sensor never ends its alert, so its next alarm has to. */
static void end_alarm(struct rule_set *set, struct rule_series *series) {
    series->is_superseded = true;
    set->on_phase(set, series, RULE_OK);
    series->is_superseded = false;
}

/* Whether only one pause suggests that the last sample was no alarm. */
static bool awaits_third_sample(const struct rule_series *series) {
    return !series->has_varied && series->phase == RULE_FIRING &&
           series->alarm_pause_s > ALARM_REPEAT_S &&
           llabs((series->last_ms - series->since_ms) / 1000 -
                 series->alarm_pause_s) <= 1;
}

static void make_last_sample_alarm(struct rule_set *set,
                                   struct rule_series *series) {
    end_alarm(set, series);
    begin_condition(set, series, series->last_ms, series->worst);
    complete_duration(set, series, series->last_ms + 1);
}

static void note_pause(struct rule_set *set, struct rule_series *series,
                       int64_t pause_s) {
    const struct rule_state *state = &set->state;
    const int64_t last_s = series->last_ms / 1000;
    const int64_t previous_s = series->alarm_pause_s;
    const int64_t repeated_s = last_s - series->since_ms / 1000;
    bool is_new;

    if (series->has_varied || pause_s == 0) {
        return;
    }
    if (!is_about_as_long(pause_s, previous_s)) {
        series->even_count = 0;
    } else if (series->even_count < UINT8_MAX) {
        series->even_count++;
    }
    is_new = alarm_is_new(pause_s, previous_s, repeated_s, series->even_count);
    /* A downtime hides samples, but a burst shows that there were none. */
    if (is_new && state->listening_s > last_s &&
        (repeated_s == 0 || repeated_s >= BURST_MAX_S)) {
        pause_s -= i64_min(state->downtime_s,
                           i64_min(state->listening_s - last_s, pause_s));
        is_new =
            alarm_is_new(pause_s, previous_s, repeated_s, series->even_count);
    }
    if (awaits_third_sample(series) && (is_new || pause_s < previous_s / 3)) {
        make_last_sample_alarm(set, series);
    }
    if (pause_s > ALARM_REPEAT_S || previous_s > ALARM_REPEAT_S) {
        rule_state_touch(&set->state, series);
    }
    series->is_superseded = is_new && series->phase == RULE_FIRING;
    series->alarm_pause_s = (uint32_t)i64_min(pause_s, UINT32_MAX);
}

static void note_variation(struct rule_set *set, struct rule_series *series,
                           const struct rule_sample *sample) {
    const struct rule_setting *setting = series->rule->setting;

    if (!series->has_varied &&
        !(sample->meets_limit && setting->duration_ms == 0 &&
          (setting->comparison->is_for_states || sample->number == 1))) {
        series->has_varied = true;
        series->is_superseded = false;
        rule_state_touch(&set->state, series);
    }
}

/* ---- time and samples --------------------------------------------------- */

void rule_evaluate_until(struct rule_set *set, struct rule_series *series,
                         int64_t until_ms, int64_t void_ms) {
    if (series->gate != NULL) {
        move_gate(set, series, until_ms, void_ms);
    }
    complete_duration(set, series, until_ms);
    /* A sampled value would have returned, even after one lost sample. */
    if (awaits_third_sample(series) &&
        until_ms - i64_max(series->last_ms, set->state.listening_s * 1000) >
            series->alarm_pause_s * INT64_C(2500)) {
        make_last_sample_alarm(set, series);
    }
}

void rule_evaluate_step(struct rule_set *set, struct rule_series *series,
                        const struct rule_sample *sample, int64_t step_ms) {
    const struct rule_row *row = sample->row;
    const int64_t until_ms = series->last_ms + step_ms;
    const bool has_step = series->seen_s != 0 && !row->is_retained;
    /* After a start, a gap may be our own, and an undated row of any age. */
    const bool is_known =
        has_step && (!series->is_restored ||
                     (row->has_own_time && !series->rule->setting->is_no_data));

    if (series->gate != NULL) {
        reach_sample(set, series, sample, until_ms, is_known);
    }
    if (!has_step) {
        return;
    }
    /* A sample that meets the limit fires the rule with its own value. */
    if (!sample->meets_limit && (is_known || sample->meets_clear)) {
        complete_duration(set, series, until_ms);
    }
    if (sample->meets_limit) {
        note_pause(set, series, step_ms / 1000);
    }
    if (row->time_ms != until_ms) {
        series->since_ms +=
            series->phase == RULE_PENDING ? row->time_ms - until_ms : 0;
        rule_state_touch(&set->state, series);
    }
}

void rule_evaluate_sample(struct rule_set *set, struct rule_series *series,
                          const struct rule_sample *sample) {
    const bool can_fire = !sample->row->is_retained;

    if (series->gate != NULL) {
        hold_level(set, series, sample->meets_limit);
    }
    note_variation(set, series, sample);
    if (series->is_superseded) {
        end_alarm(set, series);
    }
    if (!rule_sample_meets(series, sample)) {
        if (series->phase != RULE_OK) {
            set->on_phase(set, series, RULE_OK);
        }
    } else if (series->phase == RULE_OK) {
        begin_condition(set, series, series->last_ms, sample->number);
    } else if (!rule_gate_is_closed(series)) {
        rule_evaluate_worst(set, series, sample->number);
    }
    if (can_fire && series->phase == RULE_PENDING) {
        complete_duration(set, series, series->last_ms + 1);
    }
    if (series->gate != NULL) {
        move_gate(set, series, series->gate->at_ms,
                  can_fire ? INT64_MIN : INT64_MAX);
    }
}

bool rule_evaluate_open(struct rule_set *set, struct rule_series *series,
                        const struct rule_excursion *open) {
    struct rule_gate *gate = series->gate;
    int64_t next_ms;

    /* A gate is left alone while no value meets the limit. */
    if (gate != NULL && !is_armed(series)) {
        gate->at_ms = series->last_ms;
        gate->is_open = rule_gate_find_state(set, series, series->last_ms,
                                             &next_ms) == GATE_OPEN;
    }
    if (open->start_ms < series->ended_ms || rule_gate_is_closed(series)) {
        return true;
    }
    /* A gate can start the condition after the last sample. */
    if (open->end_ms < series->last_ms &&
        (series->phase == RULE_OK || open->end_ms < series->since_ms)) {
        return false;
    }
    rule_evaluate_worst(set, series, open->worst);
    if (series->phase == RULE_OK ||
        (series->phase == RULE_PENDING && open->start_ms < series->since_ms)) {
        begin_condition(set, series, open->start_ms,
                        series->phase == RULE_OK ? open->worst : series->worst);
    }
    /* A queued message may yet end a condition from before the start. */
    if (!series->is_restored) {
        complete_duration(set, series, series->last_ms + 1);
    }
    return true;
}
