/*
 * rule_waiting.c: holds samples back until their second condition is known.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.8. A batch of temperatures
 * can arrive before the batch that says when the cabinet was defrosting.
 */
#include "rule_gate_private.h"
#include "settings.h"

#define WAITING_TOTAL_MAX 65536 /* samples of all series */
#define BACKLOG_WAIT_S    60    /* for the partner's part of a backlog */

static bool must_wait(struct rule_set *set, struct rule_series *series,
                      const struct rule_row *row, int64_t now_s) {
    const struct rule_series *partner = rule_partner_find(set, series);
    int64_t time_s = i64_min(row->time_ms / 1000, row->now_s);

    if (set->has_input_ended || now_s < row->now_s - BACKLOG_WAIT_S) {
        return false;
    }
    if (partner == NULL) {
        return !series->gate->is_tied &&
               llabs(now_s - series->gate->created_s) < RULE_FIRST_BATCH_MAX_S;
    }
    return partner->last_ms < row->time_ms &&
           (now_s - time_s - GATE_SLACK_S <
                rule_partner_delay_s(set, partner, now_s) ||
            now_s - row->now_s - GATE_SLACK_S <
                i64_min(row->now_s - time_s, BACKLOG_WAIT_S));
}

bool rule_sample_matters(const struct rule_series *series,
                         const struct rule_sample *sample) {
    const struct rule_setting *setting = series->rule->setting;

    if (setting->is_no_data) {
        return series->phase == RULE_OK && series->seen_s != 0 &&
               sample->row->time_ms - series->last_ms > setting->duration_ms;
    }
    return !sample->is_unknown &&
           (sample->meets_limit || series->phase != RULE_OK ||
            (series->gate != NULL && series->gate->meets_limit));
}

static void remove_sample(struct rule_set *set, struct rule_gate *gate,
                          size_t index) {
    ARRAY_REMOVE(&gate->waiting, index, 1);
    set->state.waiting_count--;
    if (gate->waiting.count == 0) {
        ARRAY_FREE(&gate->waiting);
    }
}

static void apply_oldest(struct rule_set *set, struct rule_series *series) {
    struct kept_sample oldest = series->gate->waiting.items[0];
    struct series_value value;

    oldest.row.stream = rule_state_subject(&set->state, series).stream;
    remove_sample(set, series->gate, 0);
    rule_series_put_paired(set, series, rule_kept_view(&oldest, &value));
}

void rule_waiting_release(struct rule_set *set, struct rule_series *series,
                          int64_t now_s) {
    while (series->gate->waiting.count != 0) {
        struct series_value value;
        const struct rule_sample *sample =
            rule_kept_view(series->gate->waiting.items, &value);

        if (rule_sample_matters(series, sample) &&
            must_wait(set, series, sample->row, now_s)) {
            return;
        }
        apply_oldest(set, series);
    }
}

static bool compare_alike(const struct rule_sample *a,
                          const struct rule_sample *b) {
    return a->is_unknown == b->is_unknown && a->meets_limit == b->meets_limit &&
           a->meets_clear == b->meets_clear;
}

/* Whether neither an alert nor its worst value depends on `at[0]`. */
static bool is_redundant(const struct rule_setting *setting,
                         const struct kept_sample *at) {
    const struct rule_sample *sample = &at->sample;

    if (setting->is_no_data) {
        return at[1].row.time_ms - at[-1].row.time_ms <= setting->duration_ms;
    }
    return compare_alike(sample, &at[-1].sample) &&
           compare_alike(sample, &at[1].sample) &&
           !(rule_is_worse(setting, sample->number, at[-1].sample.number) &&
             rule_is_worse(setting, sample->number, at[1].sample.number));
}

static void make_room(struct rule_set *set, struct rule_series *series) {
    struct rule_gate *gate = series->gate;

    for (size_t i = 1; i + 1 < gate->waiting.count; i++) {
        if (is_redundant(series->rule->setting, &gate->waiting.items[i])) {
            remove_sample(set, gate, i);
            return;
        }
    }
    apply_oldest(set, series);
}

bool rule_waiting_put(struct rule_set *set, struct rule_series *series,
                      const struct rule_sample *sample) {
    struct kept_sample added = {0};
    struct rule_gate *gate = series->gate;
    size_t count;

    if (series->rule->second == NULL) {
        return false;
    }
    rule_waiting_release(set, series, sample->row->now_s);
    if (gate->waiting.count == 0 &&
        (!rule_sample_matters(series, sample) ||
         !must_wait(set, series, sample->row, sample->row->now_s))) {
        return false;
    }
    rule_kept_fill(&added, sample);
    if (ARRAY_PUSH(&gate->waiting, added) != QRES_OK) {
        return false;
    }
    count = gate->waiting.count;
    if (count == 1
            ? sample->meets_limit != gate->meets_limit
            : !compare_alike(sample, &gate->waiting.items[count - 2].sample)) {
        rule_state_touch(&set->state, series);
    }
    if (++set->state.waiting_count > WAITING_TOTAL_MAX ||
        count > GATE_WAITING_MAX) {
        make_room(set, series);
    }
    return true;
}
