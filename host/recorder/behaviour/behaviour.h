/*
 * behaviour.h: learns how a series reports, and what its values are.
 *
 * Module: recorder/behaviour. Spec: spec/behaviour.md. Rules, offline checks,
 * detectors and charts share this model.
 */
#ifndef QRES_HOST_BEHAVIOUR_H
#define QRES_HOST_BEHAVIOUR_H

#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>

#include "cadence.h"
#include "series_settings.h"

#define BEHAVIOUR_BUSY_S   (3 * 3600)   /* the gap of one that works at night */
#define BEHAVIOUR_MATURE_S (3 * 86400)  /* of rows: nights have recurred */
#define BEHAVIOUR_SPAN_S   (21 * 86400) /* weekends have, too */
#define DAILY_GAP_S        (30 * 3600) /* of something that is used every day */

/* Zeroed is an unknown series. */
struct behaviour {
    enum reporting reporting;
    enum value_kind kind;
    bool can_idle;    /* it may keep a value for any time, like a lamp */
    bool is_operated; /* like a shutter's position, it changes only with use */
    bool is_mature;
    bool is_constant;   /* it has never changed */
    bool is_paced;      /* sampled, or too new to tell and regular so far */
    bool has_heartbeat; /* it repeats an unchanged value at intervals */
    bool has_set_hold;  /* `hold_s` comes from a setting */
    bool is_exempt;     /* alerts=off */
    bool is_ended; /* its entity has another unit now; implies `is_exempt` */
    bool is_unfiltered; /* alerts=all */
    bool has_bounds;    /* its device sends changes at once */
    bool is_stated;     /* `quiet_s` comes from its schema's `:silence` */
    int64_t interval_s; /* the usual step between readings; 0: unknown */
    int64_t gap_s;      /* the longest recurring step */
    int64_t hold_s;     /* a longer step is an outage; 0: none is */
    int64_t quiet_s;    /* its device may withhold rows so long; or 0 */
    int64_t rest_s;     /* the longest recurring time without a change */
    int64_t seen_s;     /* timestamp of the newest known value */
};

static inline bool behaviour_is_overdue(const struct behaviour *behaviour,
                                        int64_t now_s) {
    return behaviour->hold_s != 0 &&
           now_s > behaviour->seen_s + behaviour->hold_s +
                       (behaviour->has_set_hold ? 0 : behaviour->quiet_s);
}

enum {
    TRAIT_ENTITY = 1,  /* of Home Assistant, which writes only changes */
    TRAIT_NUMERIC = 2, /* it has had a number other than 0 and 1 */
    TRAIT_CHANGED = 4,
    TRAIT_CAPTION = 8, /* a text attribute of an entity; only times count */
    TRAIT_INTERRUPTED = 16, /* its next step is an outage */
    TRAIT_OPERATED = 32,    /* a field of an entity that no sensor measures */
    /* These follow from its name, whatever was saved. */
    TRAITS_OF_NAME = TRAIT_ENTITY | TRAIT_CAPTION | TRAIT_OPERATED
};

/* The evidence for a behaviour; see the specification. Zeroed is a start. */
struct series_habits {
    double last; /* a hash for text */
    float low;
    float high;      /* of two consecutive values, so that no spike sets it */
    float quantum;   /* the smallest change */
    float mean_rise; /* of recent steps */
    uint32_t seen_s;
    uint32_t moved_s;
    uint32_t span_s; /* the sum of the steps */
    uint32_t step_s; /* the last one */
    uint32_t interval_s;
    uint32_t other_text; /* the hash of the text before the last; not saved */
    struct recurrence gaps;
    struct recurrence rests;
    uint16_t beat_s;
    /* These are halved together, so that old steps fade. */
    uint16_t steps;
    uint16_t early;
    uint16_t late;
    uint16_t repeats;
    uint16_t nudges; /* changes by one quantum */
    /* So are these. */
    uint16_t rises;
    uint16_t falls;
    uint16_t resets;
    uint8_t streak; /* of equal steps that differ from the interval */
    uint8_t beats;
    uint8_t idle_votes;  /* long rests are near zero */
    uint8_t stall_votes; /* nothing happened during long steps */
    uint8_t traits;
    uint8_t unsteady; /* even steps until habits_skim() applies; not saved */
};

/* `time_s` is at least `seen_s`, and the value is finite. */
void habits_add_number(struct series_habits *habits, uint32_t time_s,
                       double value);
void habits_add_text(struct series_habits *habits, uint32_t time_s,
                     struct qres_cell text);
/* Adds the text only if it is one of the last two, which spares parsing it. */
bool habits_add_known_text(struct series_habits *habits, uint32_t time_s,
                           struct qres_cell text);

/*
 * A steady series has little left to teach, so most of its finite values are
 * only counted. Returns false if this one requires habits_add_number().
 */
static inline bool habits_skim(struct series_habits *habits, uint32_t time_s,
                               double value) {
    uint32_t step_s = time_s - habits->seen_s;

    if (step_s != habits->interval_s || habits->unsteady != 0 ||
        habits->steps % 32 == 0) {
        return step_s == 0 && habits->interval_s == 1;
    }
    if (!islessgreater(value, habits->last)) {
        habits->repeats++;
    } else if (time_s - habits->moved_s > habits->rests.current_s[1] ||
               (habits->traits & TRAIT_NUMERIC) == 0 ||
               (value < habits->last && habits->falls <= habits->resets)) {
        return false;
    } else {
        ++*(value > habits->last ? &habits->rises : &habits->falls);
        habits->moved_s = time_s;
        habits->last = value;
    }
    habits->steps++;
    habits->span_s += step_s;
    habits->seen_s = time_s;
    return true;
}

/* Keeps the longer history of the two, and the newer value. */
void habits_merge(struct series_habits *habits,
                  const struct series_habits *other);
struct behaviour habits_judge(const struct series_habits *habits,
                              struct series_overrides overrides);

static inline bool is_about_as_long(int64_t a_s, int64_t b_s) {
    return llabs(a_s - b_s) <= b_s / 8 + 1;
}

/* ---- sensors that send only their alarm --------------------------------- */

#define ALARM_REPEAT_S 630 /* a detector repeats one alarm more often */

/*
 * Whether a sample is another alarm, rather than a repetition or a value that
 * is sampled. It follows the last one by `pause_s`, and that one followed its
 * predecessor by `previous_s`, or is the first if that is 0. `repeated_s` is
 * the time from the start of the present alarm to the last sample, and
 * `even_count` pauses in a row have been as long as their predecessors.
 */
bool alarm_is_new(int64_t pause_s, int64_t previous_s, int64_t repeated_s,
                  unsigned even_count);
/* What `interval_s` was before the last step, if that step was far from it. */
int64_t habits_former_interval_s(const struct series_habits *habits);

#endif
