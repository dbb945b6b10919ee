/*
 * date_evidence.c: decides the order of day, month and year in a table.
 *
 * Module: file/timeindex. Rules: docs/reference/text-tables.md.
 */
#include "date_evidence.h"

/* A wrong order turns a day into a month or a year, so this is cautious. */
#define GAP_RATIO_MIN 4
/* Regular rows over such a span cannot be the days 1 to 12 of one month. */
#define FINAL_SPAN_NS (13 * (uint64_t)TIME_DAY_NS)

void date_evidence_merge(struct date_evidence *whole,
                         const struct date_evidence *next) {
    for (unsigned i = 0; i < QRES_DATE_ORDER_COUNT; i++) {
        time_trial_merge(&whole->readings[i], &next->readings[i]);
    }
    if (whole->hint == QRES_ORDER_NONE) {
        whole->hint = next->hint;
    }
}

bool date_evidence_fits(const struct date_evidence *evidence, uint8_t order) {
    uint64_t known = evidence->readings[order].known;

    for (unsigned i = 0; i < QRES_DATE_ORDER_COUNT; i++) {
        if (evidence->readings[i].known > known) {
            return false;
        }
    }
    return known != 0;
}

static bool is_usual(const struct date_evidence *evidence, uint8_t order) {
    return qres_date_is_usual((uint8_t)evidence->readings[order].key.format[2],
                              order);
}

/* Whether the rules exclude `loser`, whatever the intervals are. */
static bool excludes(const struct date_evidence *evidence, uint8_t winner,
                     uint8_t loser) {
    uint64_t known = evidence->readings[winner].known;

    if (known != evidence->readings[loser].known) {
        return known > evidence->readings[loser].known;
    }
    if (winner == QRES_ORDER_NONE || loser == QRES_ORDER_NONE) {
        return winner == QRES_ORDER_NONE;
    }
    if (evidence->hint == winner || evidence->hint == loser) {
        return evidence->hint == winner;
    }
    return is_usual(evidence, winner) && !is_usual(evidence, loser);
}

static bool is_sorted(const struct time_trial *trial) {
    return trial->rises == 0 || trial->falls == 0;
}

static bool is_more_regular(const struct time_trial *a,
                            const struct time_trial *b) {
    /* Twelve months are as regular as the first twelve days of a January. */
    if (b->gap / GAP_RATIO_MIN > a->gap || a->gap / GAP_RATIO_MIN > b->gap) {
        return a->gap < b->gap && !b->is_monthly;
    }
    if (is_sorted(a) != is_sorted(b)) {
        return is_sorted(a);
    }
    return b->long_gaps > 2 * a->long_gaps && !b->is_monthly;
}

static bool beats(const struct date_evidence *evidence, uint8_t a, uint8_t b) {
    return excludes(evidence, a, b) ||
           (!excludes(evidence, b, a) &&
            is_more_regular(&evidence->readings[a], &evidence->readings[b]));
}

static uint8_t choose_order(const struct date_evidence *evidence) {
    uint8_t best = evidence->readings[QRES_ORDER_MDY].has_am_pm
                       ? QRES_ORDER_MDY
                       : QRES_ORDER_DMY;

    for (unsigned i = 0; i < QRES_DATE_ORDER_COUNT; i++) {
        if (qres_date_orders[i] != best &&
            beats(evidence, qres_date_orders[i], best)) {
            best = qres_date_orders[i];
        }
    }
    return best;
}

uint8_t date_evidence_swapped(const struct time_trial *trial) {
    uint8_t order = qres_date_order(trial->key.format);
    uint8_t swapped = order == QRES_ORDER_DMY   ? QRES_ORDER_MDY
                      : order == QRES_ORDER_MDY ? QRES_ORDER_DMY
                                                : QRES_ORDER_NONE;

    return trial->swaps != 0 && !trial->is_strict &&
                   qres_date_is_usual((uint8_t)trial->key.format[2], swapped)
               ? swapped
               : QRES_ORDER_NONE;
}

struct date_verdict date_evidence_judge(const struct date_evidence *evidence) {
    struct date_verdict verdict = {choose_order(evidence), QRES_ORDER_NONE,
                                   true, true};
    const struct time_trial *best = &evidence->readings[verdict.order];
    bool is_long =
        (uint64_t)best->high - (uint64_t)best->low >= FINAL_SPAN_NS &&
        best->long_gaps == 0;

    for (unsigned i = QRES_DATE_ORDER_COUNT; i-- > 1;) {
        uint8_t order = qres_date_orders[i];
        const struct time_trial *other = &evidence->readings[order];

        if (order == verdict.order || other->known == 0) {
            continue;
        }
        if (!beats(evidence, verdict.order, order)) {
            verdict.is_certain = verdict.is_final = false;
            verdict.rival = other->sum != best->sum ? order : verdict.rival;
        } else if (!excludes(evidence, verdict.order, order)) {
            verdict.is_final = verdict.is_final && is_long;
        }
    }
    /* Some rows require this order, and others suggest the opposite. */
    if (verdict.is_final && evidence->hint == QRES_ORDER_NONE) {
        verdict.rival = date_evidence_swapped(best);
    }
    return verdict;
}
