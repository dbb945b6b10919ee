/*
 * behaviour.c: learns how a series reports, and what its values are.
 *
 * Module: recorder/behaviour. Spec: spec/behaviour.md 2 and 3.
 */
#include "behaviour.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>

#include "qres/hash.h"

#define HOUR_S INT64_C(3600)
#define DAY_S  (24 * HOUR_S)

#define STEP_COUNT_MIN  8
#define STEP_COUNT_MAX  1024
#define STEADY_STEPS    32
#define MOVE_COUNT_MAX  60000
#define RISE_COUNT_MIN  8
#define VOTES_MAX       4
#define BEAT_MIN_S      60
#define BEAT_MAX_S      (13 * HOUR_S)
#define BEATS_MIN       4
#define BEATS_MAX       64
#define JITTER_MAX_S    30 /* shorter steps need not be regular to be samples */
#define BRISK_GAP_S     900
#define BRISK_HOLD_S    600 /* at least; a hub takes minutes to restart */
#define SPARSE_GAP_S    (18 * HOUR_S)    /* longer than a night */
#define SAMPLING_MAX_S  (HOUR_S * 9 / 8) /* of a value that is no new alarm */
#define EVEN_PAUSES_MIN 3 /* after which a slower one is sampled too */

static void cast_vote(uint8_t *votes, bool is_for) {
    *votes = (uint8_t)(is_for ? *votes + (*votes < VOTES_MAX)
                              : *votes - (*votes > 0));
}

static inline float to_float(double value) {
    return fabs(value) < (double)FLT_MAX ? (float)value
           : value > 0                   ? FLT_MAX
                                         : -FLT_MAX;
}

static bool counts_up(const struct series_habits *habits) {
    return habits->rises >= RISE_COUNT_MIN && habits->low >= 0 &&
           32 * habits->falls <= habits->rises &&
           4 * habits->resets <= habits->rises;
}

/* Off, dark or on standby. */
static bool is_near_zero(const struct series_habits *habits) {
    return habits->low >= 0 && 20 * habits->last <= (double)habits->high;
}

static bool is_of_entity(const struct series_habits *habits) {
    return (habits->traits & TRAIT_ENTITY) != 0;
}

/* ---- learning ----------------------------------------------------------- */

/* After an outage, a counter catches up. After a rest, it has no need to. */
static bool has_stalled(const struct series_habits *habits, uint32_t step_s,
                        double value) {
    return counts_up(habits) ? 3 * (value - habits->last) * habits->interval_s <
                                   (double)habits->mean_rise * step_s
                             : is_near_zero(habits);
}

/* The interval tracks the median step, and jumps to a new steady rate. */
static void note_uneven_step(struct series_habits *habits, uint32_t step_s,
                             double value) {
    int64_t usual_s = habits->interval_s;

    if (usual_s == 0) {
        habits->interval_s = step_s;
        return;
    }
    if (2 * (int64_t)step_s + 1 < usual_s) {
        habits->early++;
    }
    if (step_s > usual_s * 8 / 5 + 1) {
        habits->late++;
    }
    if (step_s > 5 * usual_s) {
        cast_vote(&habits->stall_votes, has_stalled(habits, step_s, value));
    }
    habits->streak =
        (uint8_t)(is_about_as_long(step_s, habits->step_s) ? habits->streak + 1
                                                           : 0);
    if (is_about_as_long(step_s, habits->interval_s) || habits->streak >= 2) {
        habits->interval_s = step_s;
        habits->streak = 0;
    } else {
        habits->interval_s =
            (uint32_t)(step_s > usual_s ? usual_s + usual_s / 8 + 1
                                        : usual_s - usual_s / 9 - 1);
    }
}

static void note_beat(struct series_habits *habits, uint32_t step_s,
                      bool is_repeat) {
    if (step_s / 3 > habits->beat_s) {
        habits->beats /= 4;
    }
    if (!is_repeat || step_s > BEAT_MAX_S ||
        !is_about_as_long(step_s, habits->step_s)) {
        return;
    }
    if (is_about_as_long(step_s, habits->beat_s)) {
        if (habits->beats < BEATS_MAX) {
            habits->beats++;
        }
    } else if (habits->beats < BEATS_MIN) {
        habits->beat_s = (uint16_t)step_s;
        habits->beats = 1;
    }
}

static inline void note_step(struct series_habits *habits, uint32_t time_s,
                             double value, bool is_repeat) {
    uint32_t step_s = time_s - habits->seen_s;

    if (step_s != habits->interval_s) {
        note_uneven_step(habits, step_s, value);
        habits->unsteady = STEADY_STEPS;
    } else if (habits->unsteady != 0) {
        habits->unsteady--;
    }
    if (step_s >= BEAT_MIN_S) {
        note_beat(habits, step_s, is_repeat);
    }
    recurrence_add(&habits->gaps, step_s, time_s);
    habits->span_s += (uint32_t)i64_min(step_s, DAY_S);
    habits->step_s = step_s;
    habits->seen_s = time_s;
    habits->repeats += is_repeat;
    if (++habits->steps >= STEP_COUNT_MAX) {
        habits->steps /= 2;
        habits->early /= 2;
        habits->late /= 2;
        habits->repeats /= 2;
        habits->nudges /= 2;
    }
}

static inline void note_direction(struct series_habits *habits, double value) {
    float size = to_float(fabs(value - habits->last));
    uint16_t *count = &habits->rises;

    if (size < 0.75f * habits->quantum) {
        habits->quantum = size;
        habits->nudges = 0;
    }
    if (size / 1.5f < habits->quantum) {
        habits->nudges++;
    }
    if (value > habits->last) {
        habits->mean_rise += (size - habits->mean_rise) / 8;
        if (habits->last > (double)habits->high) {
            habits->high = to_float(habits->last);
        }
    } else {
        count = 4 * value <= habits->last ? &habits->resets : &habits->falls;
        if (value < (double)habits->low) {
            habits->low = to_float(value);
        } else if (value > (double)habits->high) {
            habits->high = to_float(value);
        }
    }
    ++*count;
    if (habits->rises + habits->falls + habits->resets >= MOVE_COUNT_MAX) {
        habits->rises /= 2;
        habits->falls /= 2;
        habits->resets /= 2;
    }
}

static inline void note_change(struct series_habits *habits, double value) {
    uint32_t rest_s = habits->seen_s - habits->moved_s;

    if (rest_s / 2 > habits->interval_s &&
        rest_s >= recurrence_usual_s(&habits->rests) / 2) {
        cast_vote(&habits->idle_votes, is_near_zero(habits));
    }
    recurrence_add(&habits->rests, rest_s, habits->seen_s);
    note_direction(habits, value);
    habits->traits |= TRAIT_CHANGED;
    habits->moved_s = habits->seen_s;
    habits->last = value;
}

/* Shortens the step that ends at `time_s` to a usual one. */
static void skip_outage(struct series_habits *habits, uint32_t time_s) {
    uint32_t step_s = time_s - habits->seen_s;

    if (habits->interval_s != 0 && step_s > habits->interval_s) {
        habits->span_s += (uint32_t)i64_min(step_s - habits->interval_s, DAY_S);
        habits->seen_s += step_s - habits->interval_s;
        habits->moved_s += step_s - habits->interval_s;
    }
    habits->traits &= (uint8_t)~TRAIT_INTERRUPTED;
}

static void add_reading(struct series_habits *habits, uint32_t time_s,
                        double value) {
    bool is_change = islessgreater(value, habits->last);

    if (habits->seen_s == 0) {
        habits->seen_s = habits->moved_s = time_s;
        habits->low = habits->high = to_float(value);
        habits->quantum = FLT_MAX;
        habits->last = value;
        return;
    }
    if ((habits->traits & TRAIT_INTERRUPTED) != 0 && time_s != habits->seen_s) {
        skip_outage(habits, time_s);
    }
    if (time_s != habits->seen_s) {
        note_step(habits, time_s, value, !is_change);
    } else if (habits->interval_s <= 1) {
        return; /* one reading per second describes a fast series */
    }
    if (is_change) {
        note_change(habits, value);
    }
}

void habits_add_number(struct series_habits *habits, uint32_t time_s,
                       double value) {
    if (habits_skim(habits, time_s, value)) {
        return;
    }
    if ((habits->traits & TRAIT_NUMERIC) == 0 && islessgreater(value, 0.0) &&
        islessgreater(value, 1.0)) {
        habits->traits |= TRAIT_NUMERIC;
    }
    add_reading(habits, time_s, value);
}

static void add_text_hash(struct series_habits *habits, uint32_t time_s,
                          uint32_t hash) {
    double value = hash * 0x1p-32;

    if (islessgreater(value, habits->last) && habits->last >= 0 &&
        habits->last < 1) {
        habits->other_text = (uint32_t)(habits->last * 0x1p32);
    }
    if (!habits_skim(habits, time_s, value)) {
        add_reading(habits, time_s, value);
    }
}

bool habits_add_known_text(struct series_habits *habits, uint32_t time_s,
                           struct qres_cell text) {
    uint32_t hash = (habits->traits & TRAIT_NUMERIC) == 0
                        ? qres_crc32c(0, text.text, text.size)
                        : 0;
    bool is_known = hash != 0 && (hash == habits->other_text ||
                                  !islessgreater(hash * 0x1p-32, habits->last));

    if (is_known) {
        add_text_hash(habits, time_s, hash);
    }
    return is_known;
}

/* Among numbers, a word such as "error" is not a reading. */
void habits_add_text(struct series_habits *habits, uint32_t time_s,
                     struct qres_cell text) {
    if ((habits->traits & TRAIT_NUMERIC) == 0) {
        add_text_hash(habits, time_s, qres_crc32c(0, text.text, text.size));
    }
}

void habits_merge(struct series_habits *habits,
                  const struct series_habits *other) {
    struct series_habits newer =
        other->seen_s > habits->seen_s ? *other : *habits;
    uint8_t named = habits->traits & TRAITS_OF_NAME;

    if (habits->seen_s == 0 ||
        (habits->span_s < BEHAVIOUR_SPAN_S && habits->span_s < other->span_s)) {
        *habits = *other;
    }
    if (islessgreater(habits->last, newer.last) ||
        (newer.traits & TRAIT_CHANGED) != 0) {
        habits->moved_s = newer.moved_s;
    }
    habits->seen_s = newer.seen_s;
    habits->last = newer.last;
    habits->traits =
        (uint8_t)(((habits->traits | newer.traits) & ~TRAITS_OF_NAME) | named);
}

/* ---- judging ------------------------------------------------------------ */

static enum value_kind judge_kind(const struct series_habits *habits) {
    return (habits->traits & TRAIT_NUMERIC) == 0 ? VALUE_STATE
           : counts_up(habits)                   ? VALUE_COUNTER
                                                 : VALUE_MEASUREMENT;
}

/* Jitter has a limit, while the times between changes have a long tail. */
static bool has_timer(const struct series_habits *habits,
                      const struct behaviour *known) {
    return known->gap_s <= i64_min(3 * known->interval_s, BRISK_GAP_S) &&
           habits->steps >= 2 * STEP_COUNT_MIN;
}

static enum reporting judge_reporting(const struct series_habits *habits,
                                      const struct behaviour *known) {
    bool rarely_repeats = 4 * habits->repeats <= habits->steps;
    bool never_repeats = 32 * habits->repeats <= habits->steps;
    int uneven = habits->early + habits->late;

    /* A change of any attribute repeats all other fields of an entity. */
    if (is_of_entity(habits) || (rarely_repeats && known->kind == VALUE_STATE &&
                                 4 * uneven > habits->steps)) {
        return REPORTING_ON_CHANGE;
    }
    if (habits->steps < STEP_COUNT_MIN) {
        return REPORTING_UNKNOWN;
    }
    if (known->gap_s < JITTER_MAX_S || has_timer(habits, known)) {
        return REPORTING_SAMPLED;
    }
    /* Lost samples make steps late, but never early. */
    if ((habits->early > 3 && 10 * habits->early > habits->steps) ||
        (uneven > 3 && 5 * uneven > 2 * habits->steps) ||
        (never_repeats && habits->stall_votes != 0)) {
        return REPORTING_ON_CHANGE;
    }
    /* Samples repeat about as often as they move by their smallest step. */
    return habits->nudges >= STEP_COUNT_MIN && habits->late > 3 &&
                   20 * habits->repeats <= habits->nudges &&
                   10 * habits->late >= habits->nudges &&
                   4 * habits->nudges >= habits->steps
               ? REPORTING_ON_CHANGE
               : REPORTING_SAMPLED;
}

static bool judge_pace(const struct series_habits *habits,
                       const struct behaviour *known) {
    if (known->reporting != REPORTING_UNKNOWN) {
        return known->reporting == REPORTING_SAMPLED;
    }
    return (known->kind != VALUE_STATE || known->is_constant) &&
           (habits->early + habits->late == 0 ||
            recurrence_longest_s(&habits->gaps) < JITTER_MAX_S);
}

static bool judge_idling(const struct series_habits *habits,
                         const struct behaviour *known) {
    /* Like a setpoint, it jumps between a few levels. */
    bool has_levels = habits->quantum > 1 &&
                      (habits->high - habits->low) / 4 <= habits->quantum;
    /* A thermometer that changes every hour has outages, not days of rest. */
    bool is_lively =
        known->kind == VALUE_MEASUREMENT && !known->is_paced &&
        known->interval_s <= HOUR_S && known->rest_s <= known->gap_s + HOUR_S &&
        habits->idle_votes == 0 && habits->steps >= STEP_COUNT_MAX / 4;

    if (known->kind == VALUE_STATE || known->is_constant ||
        known->is_operated || (known->rest_s > SPARSE_GAP_S && !is_lively)) {
        return true;
    }
    return known->kind == VALUE_MEASUREMENT &&
           (has_levels || habits->idle_votes >= 2 ||
            (is_near_zero(habits) &&
             (habits->idle_votes != 0 || !known->is_mature)));
}

/* A percentage such as humidity can stay at its limit for days. */
static bool is_saturated(const struct series_habits *habits) {
    return habits->last >= 99 && habits->high <= 100;
}

/* Of a series that sends nothing but its changes. */
static int64_t judge_change_hold(const struct series_habits *habits,
                                 const struct behaviour *known) {
    bool is_counter = known->kind == VALUE_COUNTER;
    int64_t gap_s = known->gap_s;
    int64_t generous_s = is_counter ? SILENCE_DAY_S
                         : known->is_mature
                             ? 8 * gap_s
                             : 20 * recurrence_longest_s(&habits->gaps);

    if (habits->steps < STEP_COUNT_MIN || known->kind == VALUE_STATE ||
        (!is_counter && is_saturated(habits)) ||
        (known->can_idle && !(known->is_mature && gap_s <= BEHAVIOUR_BUSY_S))) {
        return 0;
    }
    return i64_max(i64_min(i64_max(generous_s, HOUR_S), SILENCE_DAY_S),
                   is_counter ? gap_s * 3 / 2 : gap_s * 5 / 2);
}

/* How long it has reported, apart from its longest step. */
static int64_t measure_busy_s(const struct series_habits *habits) {
    return habits->span_s - i64_min(recurrence_longest_s(&habits->gaps), DAY_S);
}

/* Whether it keeps reporting, even if in bursts or with heavy losses. */
static bool never_pauses(const struct series_habits *habits,
                         const struct behaviour *known) {
    int64_t busy_s = measure_busy_s(habits);

    if (is_of_entity(habits)) {
        if (habits->low >= 0 && habits->last <= 0) {
            return false; /* it was switched off */
        }
    } else if (2 * habits->repeats > habits->steps) {
        return known->gap_s <= BEHAVIOUR_BUSY_S && busy_s >= 20 * known->gap_s;
    }
    /* A tariff can run for a whole weekend, and then rest. */
    if (known->kind == VALUE_COUNTER ? !known->is_mature
                                     : is_saturated(habits)) {
        return false;
    }
    return known->gap_s <= BRISK_GAP_S && busy_s >= DAY_S;
}

static int64_t judge_hold(const struct series_habits *habits,
                          const struct behaviour *known) {
    int64_t brisk_s = i64_max(cadence_limit_s(known->gap_s), BRISK_HOLD_S);
    int64_t hold_s;

    if (known->is_paced) {
        return habits->steps < CADENCE_GAP_RANK
                   ? 0
                   : i64_max(cadence_limit_s(known->interval_s),
                             known->gap_s * 3 / 2);
    }
    /* An appliance counts, too, but only for the length of one run. */
    if (is_of_entity(habits) &&
        (known->is_operated || known->kind == VALUE_STATE ||
         (known->kind == VALUE_COUNTER &&
          measure_busy_s(habits) < BEHAVIOUR_BUSY_S))) {
        return 0;
    }
    hold_s = known->has_heartbeat
                 ? i64_max(cadence_limit_s(habits->beat_s), 2 * known->gap_s)
                 : judge_change_hold(habits, known);
    return (hold_s == 0 || brisk_s < hold_s) && never_pauses(habits, known)
               ? brisk_s
               : hold_s;
}

struct behaviour habits_judge(const struct series_habits *habits,
                              struct series_overrides overrides) {
    struct behaviour found = {
        .is_mature = habits->span_s >= BEHAVIOUR_MATURE_S,
        .is_constant = (habits->traits & TRAIT_CHANGED) == 0,
        .has_set_hold = overrides.has_hold,
        .is_exempt = overrides.is_exempt,
        .is_unfiltered = overrides.is_unfiltered,
        .interval_s = habits->interval_s,
        .gap_s = i64_max(recurrence_usual_s(&habits->gaps), habits->interval_s),
        .rest_s = recurrence_usual_s(&habits->rests),
        .seen_s = habits->seen_s};

    found.kind = overrides.has_kind ? (enum value_kind)overrides.kind
                                    : judge_kind(habits);
    found.reporting = overrides.reporting != REPORTING_UNKNOWN
                          ? (enum reporting)overrides.reporting
                          : judge_reporting(habits, &found);
    found.is_paced = judge_pace(habits, &found);
    found.is_operated =
        (habits->traits & TRAIT_OPERATED) != 0 && !found.is_paced;
    found.can_idle = judge_idling(habits, &found);
    found.has_heartbeat =
        !is_of_entity(habits) &&
        (habits->beats >= BEATS_MAX ||
         (habits->beats >= BEATS_MIN && found.gap_s / 4 <= habits->beat_s));
    found.hold_s =
        overrides.has_hold ? overrides.hold_s : judge_hold(habits, &found);
    return found;
}

/* ---- sensors that send only their alarm --------------------------------- */

int64_t habits_former_interval_s(const struct series_habits *habits) {
    const int64_t usual_s = habits->interval_s;

    if (habits->step_s == usual_s) {
        return usual_s;
    }
    return habits->step_s > usual_s ? usual_s * 8 / 9 : usual_s * 9 / 8;
}

bool alarm_is_new(int64_t pause_s, int64_t previous_s, int64_t repeated_s,
                  unsigned even_count) {
    const int64_t longest_s =
        even_count >= EVEN_PAUSES_MIN ? BEAT_MAX_S : SAMPLING_MAX_S;
    const int64_t intervals_s[] = {previous_s, HOUR_S / 4, HOUR_S};

    for (size_t i = 0; i < 3; i++) {
        const int64_t interval_s = intervals_s[i];
        const bool has_lost_sample = repeated_s > interval_s / 2 &&
                                     is_about_as_long(pause_s, 2 * interval_s);

        if (interval_s <= longest_s &&
            (previous_s == 0 || is_about_as_long(previous_s, interval_s)) &&
            (is_about_as_long(pause_s, interval_s) || has_lost_sample)) {
            return false;
        }
    }
    /* A series that has kept repeating its value has had an outage instead. */
    return pause_s > ALARM_REPEAT_S &&
           (repeated_s <= previous_s + ALARM_REPEAT_S ||
            pause_s > repeated_s * 3 / 2);
}
