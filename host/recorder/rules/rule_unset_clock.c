/*
 * rule_unset_clock.c: dates the live samples of a device without a clock.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.2. An import can also start
 * in 1970, so the first samples of a burst wait for what follows them.
 */
#include "rule_private.h"

#define UNSET_WAIT_S      2
#define UNSET_PAUSE_S     10 /* ends a burst */
#define UNSET_SLACK_S     5
#define UNSET_WAITING_MAX 3 /* samples */

/* The current burst of a series. */
struct unset_clock {
    int64_t first_s;  /* its first arrival */
    int64_t first_ms; /* its first timestamp */
    int64_t seen_s;
    bool is_import;
    unsigned waiting_count;
    struct kept_sample last; /* of those that wait */
};

static struct unset_clock *find_unset_clock(const struct rule_set *set,
                                            const struct rule_series *series) {
    return &set->unset_clocks.items[series->unset_clock - 1];
}

static void put_at_arrival(struct rule_set *set, struct rule_series *series,
                           struct rule_sample sample, struct rule_row row) {
    row.time_ms = row.now_s * 1000;
    row.has_own_time = false;
    sample.row = &row;
    if (series->seen_s != 0 && rule_time_is_unset(series->last_ms)) {
        series->since_ms += series->seen_s * 1000 - series->last_ms;
        series->last_ms = series->seen_s * 1000;
        series->delays_s[0] = series->delays_s[1] = 0;
        if (series->phase == RULE_FIRING && !series->is_reported) {
            series->rule->fired_count++;
            rule_series_list(set, series);
        }
        series->is_late = series->is_backlog = false;
        series->unknown_s = series->unknown_s != 0 ? series->seen_s : 0;
        rule_state_touch(&set->state, series);
    }
    rule_series_put_dated(set, series, &sample);
}

void rule_unset_clock_tick(struct rule_set *set, struct rule_series *series,
                           int64_t now_s) {
    struct unset_clock *clock = find_unset_clock(set, series);

    if (clock->waiting_count != 0 &&
        llabs(now_s - clock->first_s) >= UNSET_WAIT_S) {
        struct series_value value;

        clock->waiting_count = 0;
        put_at_arrival(set, series, *rule_kept_view(&clock->last, &value),
                       (struct rule_row){.now_s = clock->seen_s});
    }
}

static void note_unset_row(struct unset_clock *clock,
                           const struct rule_row *row) {
    int64_t passed_s;

    if (llabs(row->now_s - clock->seen_s) >= UNSET_PAUSE_S) {
        *clock = (struct unset_clock){.first_s = row->now_s,
                                      .first_ms = row->time_ms};
    }
    passed_s = row->now_s - clock->first_s;
    clock->seen_s = row->now_s;
    clock->is_import |= clock->waiting_count == UNSET_WAITING_MAX ||
                        llabs((row->time_ms - clock->first_ms) / 1000 -
                              passed_s) > UNSET_SLACK_S + passed_s / 4;
    clock->waiting_count = !clock->is_import && passed_s < UNSET_WAIT_S
                               ? clock->waiting_count + 1
                               : 0;
}

bool rule_unset_clock_put(struct rule_set *set, struct rule_series *series,
                          const struct rule_sample *sample) {
    const struct rule_row *row = sample->row;
    struct unset_clock *clock;

    if (row->is_history || rule_time_is_unset(row->now_s * 1000) ||
        (set->late_after_s == 0 && !row->is_retained)) {
        return false;
    }
    if (series->unset_clock == 0) {
        if (ARRAY_PAD(&set->unset_clocks, set->unset_clocks.count + 1) !=
            QRES_OK) {
            return false;
        }
        series->unset_clock = (uint32_t)set->unset_clocks.count;
    }
    rule_unset_clock_tick(set, series, row->now_s);
    clock = find_unset_clock(set, series);
    if (!rule_time_is_unset(row->time_ms)) {
        clock->waiting_count = 0;
        return false;
    }
    if (!row->is_retained) {
        note_unset_row(clock, row);
        if (clock->is_import) {
            return false;
        }
        if (clock->waiting_count != 0) {
            rule_kept_fill(&clock->last, sample);
            /* A new series is late meanwhile, which sends nothing. */
            return series->seen_s != 0;
        }
    }
    put_at_arrival(set, series, *sample, *row);
    return true;
}
