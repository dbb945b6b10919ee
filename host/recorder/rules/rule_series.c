/*
 * rule_series.c: gives the evaluator the live samples and time of a series.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.2. A value holds until the
 * next one, so either a later row or the clock completes a duration. How far
 * the clock may count depends on the sender's delay, and on wrong clocks.
 */
#include "rule_late_private.h"
#include "settings.h"
#include "wall_clock.h"

#define CLOCK_SLACK_S   60
#define SAVE_INTERVAL_S 3600 /* of a series that does not change */
#define START_GRACE_S   10   /* a queued message may end a restored state */
#define RECONNECT_S     300  /* for rows that a downtime held up */
#define BURST_PAUSE_S   10   /* rows that arrive closer together are a burst */
#define BURST_MAX_S     300  /* or only outages would start a fast sender's */
#define AWAIT_MIN_S     3600 /* for a row that a short downtime has cost */
#define UNDATED_PAUSE_S 2    /* ends the backlog of a file without timestamps */
#define GAP_KEPT_S      86400
#define IMPORT_WAIT_S   600 /* for the late rows of other series to end */

/* ---- the sender's delay ------------------------------------------------- */

static uint32_t to_duration(int64_t seconds) {
    return (uint32_t)i64_min(i64_max(seconds, 0), UINT32_MAX);
}

/* How old the last sample was when it arrived. */
static int64_t lag_of(const struct rule_series *series) {
    return i64_max(series->seen_s - series->last_ms / 1000, 0);
}

/* Returns whether the change is worth saving. */
static bool note_burst(const struct rule_set *set, struct rule_series *series,
                       const struct rule_row *row) {
    uint32_t *delays_s = series->delays_s;
    int64_t before_s = i64_min(delays_s[0], delays_s[1]);
    int64_t delay_s = row->now_s - row->time_ms / 1000;

    if (delay_s >= BURST_PAUSE_S && series->is_restored &&
        row->now_s - set->start_s < RECONNECT_S) {
        return false;
    }
    /* The batch may have begun with rows that lacked a value. */
    if (delay_s >= BURST_PAUSE_S &&
        (series->unknown_s != 0 || series->absent_rows != 0)) {
        delay_s = i64_max(
            delay_s, i64_min(before_s, row->now_s - series->last_ms / 1000));
    }
    /* A sender with bounds delays only the rows that change little. */
    if (delay_s >= BURST_PAUSE_S &&
        rule_readings_behaviour(set, series).has_bounds) {
        delay_s = 0;
    }
    series->pause_s = to_duration(row->now_s - series->seen_s);
    /* Missing data can wait for a second batch; a warm freezer cannot. */
    if (series->seen_s == 0 && series->rule->setting->is_no_data &&
        !row->is_history && delay_s <= RULE_FIRST_BATCH_MAX_S) {
        delays_s[0] = to_duration(delay_s);
    }
    delays_s[1] = delays_s[0];
    delays_s[0] = to_duration(delay_s);
    rule_readings_note_burst(series, row->now_s);
    return llabs(delays_s[0] - before_s) > BURST_PAUSE_S + before_s / 8;
}

/* An upload that is out of order is as delayed as its oldest row. */
static void note_older_row(struct rule_set *set, struct rule_series *series,
                           const struct rule_row *row) {
    int64_t delay_s = row->now_s - row->time_ms / 1000;

    if (row->now_s - series->seen_s < BURST_PAUSE_S &&
        series->burst_s < BURST_PAUSE_S && !series->is_restored &&
        series->delays_s[0] >= BURST_PAUSE_S && delay_s > series->delays_s[0] &&
        delay_s <= RULE_FIRST_BATCH_MAX_S) {
        series->delays_s[0] = to_duration(delay_s);
        rule_state_touch(&set->state, series);
    }
}

/*
 * A delay is usual once two bursts in a row have had it, so one backlog does
 * not postpone an alert, and neither does anything before a prompt row.
 */
int64_t rule_series_delay_s(const struct rule_series *series) {
    const uint32_t *delays_s = series->delays_s;
    int64_t lag_s = lag_of(series);
    int64_t usual_s = i64_min(delays_s[0], delays_s[1]);

    /* Unlike an import, a batch recurs, and covers only the pause before it. */
    if (delays_s[1] > RULE_FIRST_BATCH_MAX_S) {
        usual_s = delays_s[1] / 4 > delays_s[0]
                      ? 0
                      : i64_min(usual_s, lag_s + series->pause_s);
    }
    return usual_s + i64_max(usual_s - lag_s, 0) / 4;
}

int64_t rule_series_held_s(const struct rule_series *series, int64_t now_s) {
    return now_s - series->seen_s + lag_of(series) -
           rule_series_delay_s(series);
}

/* Without the bound, a nightly restart would disable a limit of two days. */
int64_t rule_series_awaited_s(const struct rule_set *set,
                              const struct rule_series *series, int64_t now_s) {
    int64_t awaited_s = llabs(now_s - set->state.listening_s) -
                        i64_min(rule_series_delay_s(series), series->pause_s);

    return series->is_restored &&
                   awaited_s < i64_max(set->state.downtime_s, AWAIT_MIN_S)
               ? awaited_s
               : INT64_MAX;
}

bool rule_series_is_settled(const struct rule_set *set,
                            const struct rule_series *series, int64_t now_s) {
    int64_t idle_s = llabs(now_s - series->seen_s);

    if (series->is_deferred ||
        (series->is_restored && llabs(now_s - set->ready_s) < START_GRACE_S)) {
        return false;
    }
    if (series->is_late) {
        return lag_of(series) < ALERT_EXPIRY_S &&
               (idle_s >= IMPORT_WAIT_S ||
                llabs(now_s - set->late_row_s) >= BURST_PAUSE_S);
    }
    if (series->is_backlog) {
        return idle_s >= UNDATED_PAUSE_S ||
               (set->has_input_ended && series->late != NULL);
    }
    return set->has_input_ended ||
           idle_s >= i64_min(i64_max(lag_of(series), series->delays_s[0]),
                             BURST_PAUSE_S);
}

/* ---- wrong clocks ------------------------------------------------------- */

/* Whether a sample is older than the last one only because of a clock. */
static bool is_clock_set_back(struct rule_series *series,
                              const struct rule_row *row) {
    int64_t passed_s = row->now_s - series->behind_s;
    bool was_ahead = series->last_ms > (series->seen_s + CLOCK_SLACK_S) * 1000;
    bool is_corrected = series->last_ms / 1000 > row->now_s + 1 &&
                        llabs(row->time_ms / 1000 - row->now_s) <= 1;
    bool keeps_pace = false;

    if (series->behind_s == 0 || llabs(passed_s) >= CLOCK_SLACK_S) {
        keeps_pace = series->behind_s != 0 &&
                     llabs((row->time_ms - series->behind_ms) / 1000 -
                           passed_s) <= passed_s / 4;
        series->behind_s = row->now_s;
        series->behind_ms = row->time_ms;
    }
    return keeps_pace || is_corrected || !row->has_own_time ||
           (was_ahead && row->time_ms <= (row->now_s + CLOCK_SLACK_S) * 1000 &&
            row->time_ms >= (series->seen_s - CLOCK_SLACK_S) * 1000);
}

/* The time since the last sample, without any jump of the sender's clock. */
static int64_t measure_step_ms(const struct rule_series *series,
                               const struct rule_row *row) {
    int64_t step_ms = row->time_ms - series->last_ms;
    int64_t idle_ms = i64_max(row->now_s - series->seen_s, 0) * 1000;

    if (step_ms < 0 || (step_ms - idle_ms > ALERT_EXPIRY_S * 1000 &&
                        row->time_ms > (row->now_s - CLOCK_SLACK_S) * 1000)) {
        return idle_ms;
    }
    if (row->time_ms > (row->now_s + CLOCK_SLACK_S) * 1000 &&
        series->last_ms <= (series->seen_s + CLOCK_SLACK_S) * 1000) {
        return idle_ms + lag_of(series) * 1000;
    }
    return step_ms;
}

/* Moves a series' past by a step of the clock that dated its samples. */
static void shift_series(struct rule_series *series, int64_t step_ms) {
    struct rule_gate *gate = series->gate;

    series->last_ms += step_ms;
    series->newest_ms += step_ms;
    series->since_ms += series->phase == RULE_PENDING ? step_ms : 0;
    series->unknown_s += series->unknown_s != 0 ? step_ms / 1000 : 0;
    if (gate != NULL) {
        gate->at_ms += step_ms;
        gate->opened_ms += step_ms;
        gate->level_ms += step_ms;
    }
}

/* A board without a battery learns by such a step how long it was off. */
static void shift_start(struct rule_set *set, int64_t step_s, int64_t now_s) {
    (void)clock_skip(&set->start_s, step_s, now_s);
    (void)clock_skip(&set->ready_s, step_s, now_s);
    for (size_t i = 0; i < set->rules.count; i++) {
        (void)clock_skip(&set->rules.items[i].added_s, step_s, now_s);
    }
    set->state.saved_s = now_s - step_s;
    rule_state_note_downtime(&set->state, now_s);
    rule_state_note_running(&set->state);
}

/* A step back needs no correction, because the next sample shows it. */
void rule_clock_check(struct rule_set *set, int64_t now_s) {
    const struct clock_step step = clock_take_step(&set->clock);
    const int64_t step_s = step.ms / 1000;

    set->clock_s = now_s;
    if (step.is_certain) {
        shift_start(set, step_s, now_s);
    }
    for (size_t i = 0; step_s != 0 && i < set->state.series.count; i++) {
        struct rule_series *series = &set->state.series.items[i];
        const int64_t lead_s = series->last_ms / 1000 - series->seen_s;
        const bool is_undated =
            series->is_placeholder ? step.is_certain : series->is_undated;
        /* The sender's clock was right all along. */
        const bool was_right = !series->is_restored && lead_s > CLOCK_SLACK_S &&
                               llabs(lead_s - step_s) <= BURST_PAUSE_S;

        /* A time from before the start can be right, and then stays. */
        if (series->rule != NULL && (is_undated || was_right) &&
            clock_skip(&series->seen_s, step_s, now_s)) {
            shift_series(series, is_undated ? step.ms : 0);
            rule_state_touch(&set->state, series);
        }
        for (size_t k = 0;
             series->gate != NULL && k < series->gate->waiting.count; k++) {
            struct rule_row *row = &series->gate->waiting.items[k].row;

            row->time_ms += row->has_own_time ? 0 : step.ms;
            row->now_s += row->has_own_time ? 0 : step_s;
        }
    }
}

/* ---- samples ------------------------------------------------------------ */

/* Rows that continue a current series are a backlog to report, not history. */
static void note_lateness(struct rule_set *set, struct rule_series *series,
                          const struct rule_row *row) {
    int64_t time_s = row->time_ms / 1000;
    bool is_late =
        set->late_after_s != 0 &&
        arrival_is_late(&series->pace, time_s, row->now_s, set->late_after_s) &&
        (series->seen_s == 0 || series->is_late ||
         row->now_s - time_s > ALERT_EXPIRY_S);

    if (is_late != series->is_late) {
        rule_state_touch(&set->state, series);
    }
    set->late_row_s = is_late ? row->now_s : set->late_row_s;
    series->is_late = is_late;
    series->is_backlog =
        is_late || (row->is_history && !row->has_own_time) ||
        (series->late != NULL && rule_late_continues_import(set, series, row));
}

/* A device may send a live row before its buffer. A short gap can follow. */
static void note_gap(struct rule_set *set, struct rule_series *series,
                     const struct rule_row *row) {
    int64_t *gap_s = series->gap_s;
    int64_t from_s = series->last_ms / 1000;
    int64_t to_s = row->time_ms / 1000;

    if (from_s > 0 && !rule_time_is_unset(series->last_ms) &&
        (to_s - from_s > gap_s[1] - gap_s[0] ||
         from_s - gap_s[1] > GAP_KEPT_S)) {
        gap_s[0] = from_s;
        gap_s[1] = to_s;
        rule_state_touch(&set->state, series);
    }
}

static void note_arrival(struct rule_set *set, struct rule_series *series,
                         const struct rule_row *row) {
    int64_t idle_s = llabs(row->now_s - series->seen_s);
    bool starts_burst =
        idle_s >= BURST_PAUSE_S || series->burst_s >= BURST_MAX_S;

    series->burst_s = starts_burst ? 0 : series->burst_s + (uint32_t)idle_s;
    if ((starts_burst && note_burst(set, series, row)) ||
        row->now_s / SAVE_INTERVAL_S != series->seen_s / SAVE_INTERVAL_S) {
        rule_state_touch(&set->state, series);
    }
    series->last_ms = row->time_ms;
    series->newest_ms = i64_max(series->newest_ms, row->time_ms);
    series->seen_s = row->now_s;
    series->behind_s = 0;
    series->is_restored = false;
    series->is_undated = !row->has_own_time;
}

static void apply_value(struct rule_set *set, struct rule_series *series,
                        const struct rule_sample *sample) {
    rule_value_keep(&series->value, sample->value);
    series->follows_unknowns = series->has_unknowns;
    series->has_unknowns = false;
    if (series->unknown_s != 0 || series->loss != LOSS_NONE) {
        rule_readings_end_loss(set, series, NULL);
    }
    rule_evaluate_sample(set, series, sample);
}

static void put_unknown(struct rule_set *set, struct rule_series *series,
                        const struct rule_row *row) {
    if (series->seen_s == 0) {
        note_lateness(set, series, row);
        note_arrival(set, series, row);
    }
    series->has_unknowns = series->unknown_s != 0;
    if (series->unknown_s == 0 && (row->time_ms >= series->last_ms ||
                                   row->time_ms / 1000 >= series->seen_s)) {
        series->unknown_s =
            i64_max(i64_min(row->time_ms / 1000, row->now_s), 1);
    }
}

/* An error code counts as an unknown value. */
static void put_code(struct rule_set *set, struct rule_series *series,
                     const struct rule_sample *sample, bool was_doubted) {
    put_unknown(set, series, sample->row);
    if (series->unknown_s == 0) { /* the sender's clock was set back */
        series->unknown_s = sample->row->now_s;
    }
    if (!was_doubted) {
        const struct rule_subject subject =
            rule_state_subject(&set->state, series);
        char number[RULE_VALUE_SIZE];

        rule_state_touch(&set->state, series);
        if (event_limit_take(&set->log_quota, RECORDER_EVENTS_MAX,
                             sample->row->now_s)) {
            news("%s: warning: rule %s ignores the value %s of %s, which looks "
                 "like an error code",
                 subject.stream, subject.rule,
                 rule_number_text(sample->number, number), subject.series);
        }
    }
}

/* Returns whether the sample is an error code. */
static inline bool reject_code(struct rule_set *set, struct rule_series *series,
                               const struct rule_sample *sample) {
    bool was_doubted = series->probe.is_doubted;

    if (rule_probe_accept(set, series, sample)) {
        return false;
    }
    put_code(set, series, sample, was_doubted);
    return true;
}

static bool confirms_phase(const struct rule_series *series,
                           const struct rule_sample *sample) {
    return series->seen_s != 0 && series->unknown_s == 0 &&
           rule_sample_meets(series, sample) ==
               (series->phase != RULE_OK || rule_gate_is_stale(series)) &&
           (series->gate == NULL ||
            series->gate->meets_limit == sample->meets_limit);
}

/* Returns whether the broker had the same value last time. */
static bool note_retained(struct rule_set *set, struct rule_series *series,
                          const struct rule_sample *sample) {
    struct rule_value value;
    char text[RULE_VALUE_SIZE];
    uint32_t hash;

    rule_value_keep(&value, sample->value);
    hash = (uint32_t)alert_hash(0, rule_value_text(&value, text));
    if (hash == series->retained_hash) {
        return true;
    }
    series->retained_hash = hash;
    rule_state_touch(&set->state, series);
    return false;
}

/*
 * The broker was asked for its value when the condition began, so only a
 * different one has been published since.
 */
static bool is_outdated(struct rule_set *set, struct rule_series *series,
                        const struct rule_sample *sample) {
    bool is_repeat = note_retained(set, series, sample);
    const struct rule_subject subject = rule_state_subject(&set->state, series);

    if (series->has_live_row || !is_repeat) {
        return series->has_live_row;
    }
    if (series->phase == RULE_FIRING && !rule_sample_meets(series, sample) &&
        event_limit_take(&set->log_quota, RECORDER_EVENTS_MAX,
                         sample->row->now_s)) {
        news("%s: warning: rule %s ignores a retained value of %s that may be "
             "outdated; if the device no longer retains its messages, clear "
             "that one in the broker",
             subject.stream, subject.rule, subject.series);
    }
    return series->phase != RULE_OK || !sample->meets_limit ||
           series->loss == LOSS_REPORTED;
}

/* Its age is unknown: it completes no duration, and is no sign of life. */
static void put_retained(struct rule_set *set, struct rule_series *series,
                         const struct rule_sample *sample) {
    if (is_outdated(set, series, sample)) {
        return;
    }
    if (reject_code(set, series, sample)) {
        return;
    }
    if (confirms_phase(series, sample)) {
        rule_value_keep(&series->value, sample->value);
        return;
    }
    rule_evaluate_step(set, series, sample,
                       measure_step_ms(series, sample->row));
    note_lateness(set, series, sample->row);
    note_arrival(set, series, sample->row);
    apply_value(set, series, sample);
}

static void put_reading(struct rule_set *set, struct rule_series *series,
                        const struct rule_sample *sample) {
    const struct rule_setting *setting = series->rule->setting;
    const struct rule_row *row = sample->row;
    bool is_first = series->seen_s == 0;
    bool is_older = !is_first && row->time_ms < series->last_ms;

    if (is_older && !is_clock_set_back(series, row)) {
        note_older_row(set, series, row);
        rule_late_note(set, series, sample, true);
        return;
    }
    if (!is_first && setting->is_no_data && row->time_ms == series->last_ms) {
        return;
    }
    if (reject_code(set, series, sample)) {
        return;
    }
    /* Pollers and brokers repeat a reading, whose age is then no delay. */
    if (row->time_ms == series->last_ms && confirms_phase(series, sample)) {
        rule_value_keep(&series->value, sample->value);
        rule_evaluate_worst(set, series, sample->number);
        return;
    }
    if (row->time_ms - series->last_ms > LATE_GAP_MS && !is_first &&
        !series->is_late) {
        note_gap(set, series, row);
    }
    note_lateness(set, series, row);
    if (series->is_late) {
        rule_late_note(set, series, sample, false);
    } else if (is_older) {
        rule_late_cancel(set, series);
    }
    rule_evaluate_step(set, series, sample, measure_step_ms(series, row));
    note_arrival(set, series, row);
    if (is_older) { /* its lag is the error of a clock */
        series->delays_s[0] = series->delays_s[1] =
            to_duration(i64_max(series->delays_s[0], lag_of(series)));
    }
    apply_value(set, series, sample);
    if (series->is_reported != (series->phase == RULE_FIRING)) {
        (void)rule_series_notify(set, series);
    }
}

void rule_series_put_paired(struct rule_set *set, struct rule_series *series,
                            const struct rule_sample *sample) {
    if (sample->is_unknown) {
        put_unknown(set, series, sample->row);
    } else if (sample->row->is_retained) {
        put_retained(set, series, sample);
    } else {
        put_reading(set, series, sample);
    }
}

void rule_series_put_dated(struct rule_set *set, struct rule_series *series,
                           const struct rule_sample *sample) {
    if (series->gate == NULL || !rule_waiting_put(set, series, sample)) {
        rule_series_put_paired(set, series, sample);
    }
}

void rule_series_put(struct rule_set *set, struct rule_series *series,
                     const struct rule_sample *sample) {
    const struct rule_row *row = sample->row;

    if (!row->is_retained) {
        bool meets = sample->meets_limit &&
                     (!row->has_own_time || rule_time_is_unset(row->time_ms));

        set->onset_count += meets && !series->live_row_meets;
        series->live_row_meets = meets;
        series->has_live_row = true;
    }
    if ((series->unset_clock == 0 &&
         !rule_time_is_unset(sample->row->time_ms)) ||
        !rule_unset_clock_put(set, series, sample)) {
        rule_series_put_dated(set, series, sample);
    }
}

void rule_series_put_stored(struct rule_set *set, struct rule_series *series,
                            const struct rule_sample *sample) {
    const struct rule_row *row = sample->row;
    int64_t time_s = i64_min(row->time_ms / 1000, row->now_s);

    if (rule_gate_has_waiting(series)) {
        return;
    }
    if (series->seen_s == 0) {
        series->is_restored = true;
        series->is_backlog = series->is_late =
            set->late_after_s != 0 && row->now_s - time_s > set->late_after_s;
        series->pace.mark_s = time_s;
        if (series->gate != NULL) {
            series->gate->is_from_scan = true;
        }
    } else if (!series->is_restored || row->time_ms <= series->newest_ms) {
        return;
    }
    if (reject_code(set, series, sample)) {
        return;
    }
    if (series->gate != NULL && series->phase == RULE_OK &&
        sample->meets_limit && !series->gate->meets_limit) {
        series->gate->is_open = false; /* it was left alone */
    }
    series->last_ms = series->newest_ms = row->time_ms;
    series->seen_s = i64_max(series->seen_s, time_s);
    rule_state_touch(&set->state, series);
    apply_value(set, series, sample);
}

/* ---- the clock ---------------------------------------------------------- */

/* After the recorder's own downtime, a sender gets the time to report. */
static bool awaits_first_row(const struct rule_set *set,
                             const struct rule_series *series, int64_t now_s) {
    const struct rule_setting *setting = series->rule->setting;
    int64_t waited_s = rule_series_awaited_s(set, series, now_s);
    int64_t hold_s;

    if (!setting->is_no_data || waited_s >= setting->duration_ms / 1000) {
        return false;
    }
    hold_s = rule_readings_hold_s(set, series);
    return hold_s == 0 || waited_s < hold_s / 2;
}

void rule_series_tick(struct rule_set *set, struct rule_series *series,
                      int64_t now_s) {
    if (series->rule != NULL && series->unset_clock != 0) {
        rule_unset_clock_tick(set, series, now_s);
    }
    if (series->rule != NULL && rule_gate_has_waiting(series)) {
        rule_waiting_release(set, series, now_s);
    }
    if (series->unsent_count != 0 && series->rule != NULL &&
        series->phase == RULE_OK && !series->is_reported) {
        rule_series_tally_unsent(set, series);
    }
    if (series->rule == NULL ||
        (series->phase == RULE_OK && !series->is_reported &&
         !series->rule->setting->is_no_data &&
         (series->gate == NULL || !series->gate->meets_limit))) {
        return;
    }
    if (!series->is_restored && series->seen_s > now_s + CLOCK_SLACK_S) {
        series->seen_s = now_s; /* the recorder's clock was set back */
    }
    if (rule_series_is_settled(set, series, now_s) &&
        !awaits_first_row(set, series, now_s)) {
        int64_t until_ms =
            series->last_ms + rule_series_held_s(series, now_s) * 1000;

        series->is_backlog = false;
        if (series->gate != NULL) {
            rule_gate_pass_time(set, series, until_ms, now_s);
        } else {
            rule_evaluate_until(set, series, until_ms, INT64_MIN);
        }
    }
    (void)rule_series_notify(set, series);
}
