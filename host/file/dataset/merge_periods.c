/*
 * merge_periods.c: the time ranges that a merge deletes or replaces.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.1.
 */
#include <inttypes.h>

#include "merge_private.h"

/* A gap is longer than so many usual steps. */
#define GAP_STEPS 20

/* ---- the range of the plan ---------------------------------------------- */

int merge_parse_range(struct merge_job *merge, const char *format,
                      struct qres_moment range[2]) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    struct fault *fault = &merge->fault;

    RETURN_IF_ERROR(
        selection_parse_bound("--from", plan->start, format, &range[0], fault));
    RETURN_IF_ERROR(
        selection_parse_bound("--to", plan->stop, format, &range[1], fault));
    if (plan->start != NULL && plan->stop != NULL &&
        range[0].has_zone == range[1].has_zone &&
        selection_compare_time(&range[0], &range[1]) >= 0) {
        return fault_set(fault, QRES_E_ARG,
                         "the time range is empty; --to is exclusive and must "
                         "be later than --from");
    }
    return QRES_OK;
}

bool merge_range_overlaps(const struct qres_merge_plan *plan,
                          const struct qres_moment range[2],
                          const struct group_times *times) {
    const struct qres_moment clocks[] = {{.clock_ns = times->clocks_ns[0]},
                                         {.clock_ns = times->clocks_ns[1]}};
    const struct time_span *span = &times->span;

    return span->known != 0 &&
           (plan->start == NULL ||
            selection_compare_time(range[0].has_zone ? &span->last : &clocks[1],
                                   &range[0]) >= 0) &&
           (plan->stop == NULL ||
            selection_compare_time(
                range[1].has_zone ? &span->first : &clocks[0], &range[1]) < 0);
}

/* ---- the periods of new rows -------------------------------------------- */

int merge_add_instant(struct time_array *instants,
                      const struct qres_moment *moment) {
    int64_t instant = qres_moment_utc(moment);

    return instants->count != 0 &&
                   instants->items[instants->count - 1] == instant
               ? QRES_OK
               : ARRAY_PUSH(instants, instant);
}

static uint64_t measure_step(const struct time_array *instants, size_t index) {
    return (uint64_t)instants->items[index] -
           (uint64_t)instants->items[index - 1];
}

/* The median, rounded down to a power of two. */
static uint64_t find_usual_step(const struct time_array *instants) {
    size_t counts[64] = {0};
    unsigned bits = 0;

    for (size_t i = 1; i < instants->count; i++) {
        counts[qres_bit_length64(measure_step(instants, i)) - 1]++;
    }
    for (size_t seen = counts[0]; 2 * seen + 1 < instants->count;) {
        seen += counts[++bits];
    }
    return (uint64_t)1 << bits;
}

static int find_gaps(struct merge_period *period,
                     const struct time_array *instants) {
    uint64_t usual = find_usual_step(instants);

    for (size_t i = 1; i < instants->count; i++) {
        const struct merge_gap gap = {instants->items[i - 1],
                                      instants->items[i]};

        if (measure_step(instants, i) / usual > GAP_STEPS) {
            RETURN_IF_ERROR(ARRAY_PUSH(&period->gaps, gap));
        }
    }
    return QRES_OK;
}

int merge_periods_add(struct merge_periods *periods,
                      struct time_array *instants) {
    size_t count = 1;

    if (instants->count == 0) {
        return QRES_OK;
    }
    ARRAY_SORT(instants, compare_i64s);
    for (size_t i = 1; i < instants->count; i++) {
        if (instants->items[i] != instants->items[count - 1]) {
            instants->items[count++] = instants->items[i];
        }
    }
    instants->count = count;
    RETURN_IF_ERROR(ARRAY_PUSH(
        periods, (struct merge_period){.first_ns = instants->items[0],
                                       .last_ns = instants->items[count - 1]}));
    return find_gaps(&periods->items[periods->count - 1], instants);
}

static bool overlaps_period(const struct merge_period *period,
                            const struct qres_moment *first,
                            const struct qres_moment *last) {
    return qres_moment_utc(last) >= period->first_ns &&
           qres_moment_utc(first) <= period->last_ns;
}

bool merge_periods_overlap(const struct merge_periods *periods,
                           const struct qres_moment *first,
                           const struct qres_moment *last) {
    for (size_t i = 0; i < periods->count; i++) {
        if (overlaps_period(&periods->items[i], first, last)) {
            return true;
        }
    }
    return false;
}

static int compare_with_gap(const void *key, const void *item) {
    const struct merge_gap *gap = item;
    int64_t instant = *(const int64_t *)key;

    return (instant >= gap->to_ns) - (instant <= gap->from_ns);
}

const struct merge_gap *
merge_periods_find_gap(const struct merge_periods *periods,
                       const struct qres_moment *moment) {
    int64_t instant = qres_moment_utc(moment);
    const struct merge_gap *gap = NULL;

    for (size_t i = 0; i < periods->count; i++) {
        const struct merge_period *period = &periods->items[i];

        if (!overlaps_period(period, moment, moment)) {
            continue;
        }
        gap = period->gaps.count == 0
                  ? NULL
                  : bsearch(&instant, period->gaps.items, period->gaps.count,
                            sizeof *gap, compare_with_gap);
        if (gap == NULL) {
            break;
        }
    }
    return gap;
}

void merge_periods_free(struct merge_periods *periods) {
    for (size_t i = 0; i < periods->count; i++) {
        ARRAY_FREE(&periods->items[i].gaps);
    }
    ARRAY_FREE(periods);
}

/* ---- checks ------------------------------------------------------------- */

int merge_refuse_gap(struct merge_job *merge, const struct merge_gap *gap) {
    char from[QRES_MOMENT_TEXT_SIZE];
    char to[QRES_MOMENT_TEXT_SIZE];

    qres_moment_write(&(struct qres_moment){.clock_ns = gap->from_ns}, from);
    qres_moment_write(&(struct qres_moment){.clock_ns = gap->to_ns}, to);
    return fault_set(&merge->fault, QRES_E_ARG,
                     "would delete rows between %s and %s, where the new rows "
                     "have a gap; check their timestamps, use --update, or "
                     "specify --from and --to",
                     from, to);
}

/* Scattered corrections, or a clock that was reset, span many other rows. */
int merge_check_ratio(struct merge_job *merge, uint64_t added) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    uint64_t deleted = merge->result.deleted_rows;

    if (deleted != 0 && added == 0) {
        return fault_set(&merge->fault, QRES_E_DATA,
                         "no new row has a valid timestamp; check the new "
                         "files, or delete the range instead of replacing it");
    }
    if (plan->start != NULL || plan->stop != NULL || deleted <= 2 * added) {
        return QRES_OK;
    }
    return fault_set(&merge->fault, QRES_E_ARG,
                     "would replace %" PRIu64 " rows by only %" PRIu64
                     "; use --update to correct single rows, check the new "
                     "rows for a stray timestamp, or specify the time range",
                     deleted, added);
}
