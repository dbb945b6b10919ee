/*
 * rule_batch.c: gives the evaluator the samples of one read in timestamp order.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.2 and 7.5. Only samples that
 * can change an alert are collected, and only until the loop has read its
 * input. Those of a new rule also wait for its stored values.
 */
#include "rule_gate_private.h"
#include "settings.h"
#include "value_math.h"

#define BATCH_SAMPLE_MAX 1024 /* their events keep other writers waiting */
#define DEFERRED_MAX     65536
#define SCAN_WAIT_S      10

/* ---- kept samples ------------------------------------------------------- */

void rule_kept_fill(struct kept_sample *kept,
                    const struct rule_sample *sample) {
    kept->sample = *sample;
    kept->row = *sample->row;
    rule_value_keep(&kept->value, sample->value);
}

const struct rule_sample *rule_kept_view(struct kept_sample *kept,
                                         struct series_value *value) {
    *value = rule_value_view(&kept->value);
    kept->sample.row = &kept->row;
    kept->sample.value = value;
    return &kept->sample;
}

int rule_kept_compare(const void *left, const void *right) {
    const struct kept_sample *a = left;
    const struct kept_sample *b = right;

    if (a->row.time_ms != b->row.time_ms) {
        return a->row.time_ms < b->row.time_ms ? -1 : 1;
    }
    return (a->order > b->order) - (a->order < b->order);
}

/* ---- batches ------------------------------------------------------------ */

/* NULL if its series has ended. */
static struct rule_series *find_series(struct rule_set *set,
                                       struct kept_sample *kept) {
    struct rule_series *series;

    if (kept->series == NAME_NONE) {
        return NULL;
    }
    series = &set->state.series.items[kept->series];
    kept->row.stream = rule_state_subject(&set->state, series).stream;
    return series->rule != NULL ? series : NULL;
}

void rule_batch_apply(struct rule_set *set) {
    struct kept_samples *batch = &set->state.batch;

    for (size_t i = 1; i < batch->count; i++) {
        if (batch->items[i].row.time_ms < batch->items[i - 1].row.time_ms) {
            ARRAY_SORT(batch, rule_kept_compare);
            break;
        }
    }
    for (size_t i = 0; i < batch->count; i++) {
        struct rule_series *series = find_series(set, &batch->items[i]);
        struct series_value value;

        if (series != NULL) {
            series->is_batched = false;
            rule_series_put(set, series,
                            rule_kept_view(&batch->items[i], &value));
        }
    }
    ARRAY_FREE(batch);
}

/* Returns false if there is no room. */
static bool add_sample(struct rule_set *set, struct rule_series *series,
                       const struct rule_sample *sample,
                       struct kept_samples *samples) {
    struct kept_sample *kept;

    if (samples->count == DEFERRED_MAX || ARRAY_EXTEND(samples, 1) != QRES_OK) {
        return false;
    }
    kept = &samples->items[samples->count - 1];
    rule_kept_fill(kept, sample);
    kept->series = (uint32_t)(series - set->state.series.items);
    kept->order = samples->count;
    return true;
}

/* Other timestamps may come from a wrong clock, whose order says nothing. */
static bool has_sound_time(const struct rule_row *row) {
    return row->has_own_time && !row->is_retained &&
           row->time_ms / 1000 <= row->now_s + 1 &&
           !rule_time_is_unset(row->time_ms);
}

static void collect_sample(struct rule_set *set, struct rule_series *series,
                           const struct rule_sample *sample) {
    if (set->state.batch.count == BATCH_SAMPLE_MAX) {
        rule_batch_apply(set);
    }
    if ((series->is_batched || series->rule->first != NULL ||
         sample->meets_clear || rule_gate_has_waiting(series) ||
         rule_sample_matters(series, sample)) &&
        has_sound_time(sample->row) && series->absent_rows == 0 &&
        add_sample(set, series, sample, &set->state.batch)) {
        series->is_batched = true;
        return;
    }
    if (series->is_batched) {
        rule_batch_apply(set);
    }
    rule_series_put(set, series, sample);
}

/* ---- new rules ---------------------------------------------------------- */

static bool awaits_scan(const struct rule_set *set, const struct rule *rule,
                        int64_t now_s) {
    rule = rule->first != NULL ? rule->first : rule;
    return !rule->is_scanned && (rule->is_new || rule->lacked_series) &&
           llabs(now_s - rule_start_s(set, rule)) < SCAN_WAIT_S;
}

void rule_batch_resume(struct rule_set *set, int64_t now_s) {
    struct kept_samples *deferred = &set->state.deferred;

    for (size_t i = 0; now_s != 0 && i < set->rules.count; i++) {
        if (awaits_scan(set, &set->rules.items[i], now_s)) {
            return;
        }
    }
    for (size_t i = 0; i < deferred->count; i++) {
        struct kept_sample *kept = &deferred->items[i];
        struct rule_series *series = find_series(set, kept);

        /* The stored values have included it. */
        if (series != NULL && series->seen_s != 0 &&
            kept->row.time_ms >= series->since_ms &&
            kept->row.time_ms < series->last_ms) {
            kept->series = NAME_NONE;
        }
        if (series != NULL) {
            series->is_deferred = false;
        }
    }
    for (size_t i = 0; i < deferred->count; i++) {
        struct rule_series *series = find_series(set, &deferred->items[i]);
        struct series_value value;

        if (series != NULL) {
            collect_sample(set, series,
                           rule_kept_view(&deferred->items[i], &value));
        }
    }
    ARRAY_FREE(deferred);
    rule_batch_apply(set);
}

void rule_batch_put(struct rule_set *set, struct rule_series *series,
                    const struct rule_sample *sample) {
    if (sample->row->now_s != set->clock_s) {
        rule_clock_check(set, sample->row->now_s);
    }
    if (series->seen_s == 0 && !series->is_deferred && !series->is_batched &&
        (sample->meets_clear || series->rule->first != NULL) &&
        awaits_scan(set, series->rule, sample->row->now_s)) {
        series->is_deferred = true;
        series->since_ms = sample->row->time_ms;
    }
    if (series->is_deferred) {
        if (add_sample(set, series, sample, &set->state.deferred)) {
            return;
        }
        rule_batch_resume(set, 0);
        series->is_deferred = false;
    }
    collect_sample(set, series, sample);
}
