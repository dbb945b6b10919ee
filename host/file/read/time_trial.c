/*
 * time_trial.c: how well columns read as times by a format.
 *
 * Module: file/read. Spec: spec/table.md 7.
 */
#include "file_read_private.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "native_only.h"
#include "number_format.h"
#include "time_columns.h"

#define LONG_GAP_NS    (20 * (uint64_t)TIME_DAY_NS)
#define SEEN_TIME_BITS 12
#define CST_OFFSET_S   (-6 * 3600)

static void add_gap(struct time_trial *trial, int64_t from, int64_t to) {
    uint64_t gap = from < to ? (uint64_t)to - (uint64_t)from : 0;

    trial->gap = gap > trial->gap ? gap : trial->gap;
    trial->long_gaps += gap > LONG_GAP_NS;
}

/* Drops most repeats, such as the times of day of later days. */
static size_t drop_repeated_times(int64_t *times, size_t count) {
    uint32_t seen[1u << SEEN_TIME_BITS] = {0};
    size_t kept = 1;

    for (size_t i = 1; i < count; i++) {
        uint32_t *slot = &seen[(uint64_t)times[i] * HASH_MULTIPLIER >>
                               (64 - SEEN_TIME_BITS)];

        if (times[*slot] != times[i]) {
            *slot = (uint32_t)kept;
            times[kept++] = times[i];
        }
    }
    return kept;
}

static void sort_times(struct time_trial *trial, int64_t *times) {
    size_t count = (size_t)trial->known;
    uint64_t step = 0;
    uint64_t regular = 0;

    if (trial->falls != 0) {
        count = NATIVE_ONLY(true) ? drop_repeated_times(times, count) : count;
        qsort(times, count, sizeof *times, compare_i64s);
    }
    trial->distinct = 1;
    for (size_t i = 1; i < count; i++) {
        uint64_t gap = (uint64_t)times[i] - (uint64_t)times[i - 1];

        if (gap == step && gap != 0 && gap <= LONG_GAP_NS) { /* most rows */
            regular++;
            continue;
        }
        add_gap(trial, times[i - 1], times[i]);
        trial->distinct += gap != 0;
        if (gap != 0) {
            trial->steady += (gap > step ? gap - step : step - gap) <= gap / 16;
            step = gap;
        }
    }
    trial->distinct += regular;
    trial->steady += regular;
    trial->low = times[0];
    trial->high = times[count - 1];
}

static int64_t day_of(int64_t time) {
    return time / TIME_DAY_NS - (time % TIME_DAY_NS < 0);
}

/* 0 if it is out of range. */
static int day_of_month(int64_t days) {
    int date[3];

    return qres_timestamp_date(days, date) ? date[2] : 0;
}

static bool is_turn_of_month(int64_t time) {
    return time % TIME_DAY_NS == 0 && (day_of_month(day_of(time)) == 1 ||
                                       day_of_month(day_of(time) + 1) == 1);
}

/* 6 January 23:00, then 6 February 00:00: these were 1 and 2 June. */
static inline bool is_swap(int64_t from, int64_t to) {
    bool is_long = (uint64_t)to - (uint64_t)from > LONG_GAP_NS;
    int64_t days = is_long ? day_of(to) - day_of(from) : 0;
    int day = days >= 28 && days <= 31 ? day_of_month(day_of(from)) : 0;

    return day != 0 && day <= 12 && day == day_of_month(day_of(to)) &&
           from % TIME_DAY_NS - to % TIME_DAY_NS >= TIME_DAY_NS / 4 * 3;
}

static inline void add_step(struct time_trial *trial, int64_t time) {
    trial->rises += time > trial->last;
    trial->falls += time < trial->last;
    trial->swaps += time > trial->last ? is_swap(trial->last, time)
                                       : is_swap(time, trial->last);
}

static bool ends_in_cst(const struct time_piece *piece) {
    return piece->size >= 3 && piece->size <= TIME_CELL_MAX &&
           strncasecmp((const char *)piece->text + piece->size - 3, "CST", 3) ==
               0;
}

static void note_texts(struct time_trial *trial, const struct time_rows *rows) {
    const struct time_piece *last = &rows->pieces[rows->key.count - 1];

    trial->fallbacks = rows->fallback_count;
    trial->unread = rows->unread;
    trial->is_cst = trial->is_cst && ends_in_cst(last);
}

/* Adds the rows from `row` on while they rise by short steps in one zone. */
static uint32_t add_rising_rows(struct time_trial *restrict trial,
                                const struct time_rows *rows, uint32_t row,
                                uint32_t count, int64_t *restrict times) {
    const struct qres_moment *moments = rows->moments;
    const uint32_t from = row;
    uint64_t sum = (uint64_t)trial->sum;
    int64_t last = trial->last;

    for (; row < count && rows->states[row] == TIME_KNOWN &&
           moments[row].offset_s == 0 &&
           moments[row].has_zone <= trial->has_zone &&
           moments[row].clock_ns > last &&
           (uint64_t)moments[row].clock_ns - (uint64_t)last <= LONG_GAP_NS;
         row++) {
        last = *times++ = moments[row].clock_ns;
        sum = sum * 3 + (uint64_t)last;
    }
    trial->last = last;
    trial->sum = (int64_t)sum;
    trial->known += row - from;
    trial->rises += row - from;
    return row;
}

static void sum_up(struct time_trial *restrict trial,
                   const struct time_rows *rows, uint32_t count,
                   int64_t *restrict times) {
    trial->is_monthly = true;
    trial->is_cst = true;
    for (uint32_t i = 0; i < count; i++) {
        int64_t time;

        trial->other +=
            rows->states[i] == TIME_OTHER || rows->states[i] == TIME_WORD;
        if (rows->states[i] != TIME_KNOWN) {
            continue;
        }
        trial->is_monthly =
            trial->is_monthly && is_turn_of_month(rows->moments[i].clock_ns);
        trial->has_zone |= rows->moments[i].has_zone;
        trial->is_cst &= rows->moments[i].offset_s == CST_OFFSET_S;
        time = rows->moments[i].offset_s == 0
                   ? rows->moments[i].clock_ns
                   : qres_moment_utc(&rows->moments[i]);
        if (trial->known != 0) {
            add_step(trial, time);
        }
        trial->last = time;
        trial->sum = (int64_t)((uint64_t)trial->sum * 3 + (uint64_t)time);
        times[trial->known++] = time;
        if (NATIVE_ONLY(!trial->is_monthly && !trial->is_cst &&
                        trial->rises > trial->known / 2)) {
            i = add_rising_rows(trial, rows, i + 1, count,
                                times + trial->known) -
                1;
        }
    }
    if (trial->known != 0) {
        trial->first = times[0];
        sort_times(trial, times);
        note_texts(trial, rows);
    }
}

int time_trial_run(struct time_trial *trial,
                   const struct table_restorer *table) {
    int64_t *times = malloc(((size_t)table->group.rows + 1) * sizeof *times);
    struct time_rows rows;
    int result = time_rows_open(&rows, &table->dialect, &trial->key);

    rows.is_strict = trial->is_strict;
    rows.extrapolates = true;
    if (result == QRES_OK) {
        result = times != NULL ? time_rows_read(&rows, &table->group)
                               : QRES_E_MEMORY;
    }
    if (result == QRES_OK) {
        sum_up(trial, &rows, table->group.rows, times);
    }
    time_rows_close(&rows);
    free(times);
    return result;
}

/* Adds a trial of the rows that follow. Keeps `distinct` and `steady`. */
static void time_trial_merge(struct time_trial *whole,
                             const struct time_trial *next) {
    if (next->known == 0) {
        return;
    }
    if (whole->known == 0) {
        *whole = *next;
        return;
    }
    add_step(whole, next->first);
    add_gap(whole, whole->high, next->low);
    add_gap(whole, next->high, whole->low);
    whole->low = next->low < whole->low ? next->low : whole->low;
    whole->high = next->high > whole->high ? next->high : whole->high;
    whole->last = next->last;
    whole->sum = (int64_t)((uint64_t)whole->sum * 3 + (uint64_t)next->sum);
    whole->gap = next->gap > whole->gap ? next->gap : whole->gap;
    whole->long_gaps += next->long_gaps;
    whole->known += next->known;
    whole->fallbacks += next->fallbacks;
    whole->other += next->other;
    whole->rises += next->rises;
    whole->falls += next->falls;
    whole->swaps += next->swaps;
    whole->is_monthly &= next->is_monthly;
    whole->has_zone |= next->has_zone;
    whole->is_cst &= next->is_cst;
}

/* ---- the order of day, month and year ----------------------------------- */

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

bool time_trial_has_key(const struct time_trial *trial,
                        const struct time_key *key) {
    return trial->key.count == key->count &&
           memcmp(trial->key.columns, key->columns,
                  key->count * sizeof *key->columns) == 0 &&
           strcmp(trial->key.format, key->format) == 0;
}

const struct time_trial *
date_evidence_find(const struct date_evidence *evidence,
                   const struct time_key *key) {
    for (unsigned i = 0; i < QRES_DATE_ORDER_COUNT; i++) {
        const struct time_trial *trial = &evidence->readings[i];

        if (trial->known != 0 && time_trial_has_key(trial, key)) {
            return trial;
        }
    }
    return NULL;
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
    uint8_t best = QRES_ORDER_DMY;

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
    struct date_verdict verdict = {
        .order = choose_order(evidence), .is_certain = true, .is_final = true};
    const struct time_trial *best = &evidence->readings[verdict.order];
    bool is_long =
        (uint64_t)best->high - (uint64_t)best->low >= FINAL_SPAN_NS &&
        best->long_gaps == 0;

    verdict.orders = (uint8_t)(1u << verdict.order);
    for (unsigned i = QRES_DATE_ORDER_COUNT; i-- > 1;) {
        uint8_t order = qres_date_orders[i];
        const struct time_trial *other = &evidence->readings[order];

        if (order == verdict.order || other->known == 0) {
            continue;
        }
        if (!beats(evidence, verdict.order, order)) {
            verdict.is_certain = verdict.is_final = false;
            verdict.orders |= (uint8_t)(1u << order);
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

/* ---- several files ------------------------------------------------------ */

void date_spans_find(struct date_spans *spans,
                     const struct date_evidence *evidence) {
    struct date_verdict verdict = date_evidence_judge(evidence);

    memset(spans, 0, sizeof *spans);
    for (unsigned i = 1; i < QRES_DATE_ORDER_COUNT; i++) {
        uint8_t order = qres_date_orders[i];
        const struct time_trial *trial =
            &evidence->readings[verdict.is_certain ? verdict.order : order];

        if (trial->known != 0 &&
            (verdict.is_certain || (verdict.orders >> order & 1) != 0)) {
            spans->orders |= (uint8_t)(1u << order);
            spans->of[order] =
                (struct date_span){trial->low, trial->high, trial->gap, NULL};
        }
    }
}

static int compare_spans(const void *a, const void *b) {
    return compare_i64s(&((const struct date_span *)a)->low,
                        &((const struct date_span *)b)->low);
}

/* Whether `next` begins after `span` by at most `least` or about a step. */
static bool continues_span(struct date_span span, struct date_span next,
                           uint64_t least) {
    uint64_t step = span.gap > next.gap ? span.gap : next.gap;
    uint64_t gap = (uint64_t)next.low - (uint64_t)span.high;

    return next.low > span.high && (gap <= least || gap - gap / 3 <= step);
}

static size_t count_continued_spans(struct date_span *spans, size_t count) {
    size_t continued = 0;

    qsort(spans, count, sizeof *spans, compare_spans);
    for (size_t i = 1, latest = 0; i < count; i++) {
        bool continues = continues_span(spans[latest], spans[i], 0);

        if (continues || spans[i].low <= spans[latest].high) {
            spans[latest].lone_file = spans[i].lone_file = NULL;
        }
        continued += continues;
        latest = spans[i].high > spans[latest].high ? i : latest;
    }
    return continued;
}

static uint8_t find_continuous_order(const struct date_spans *files,
                                     size_t count) {
    struct date_span *spans = count > 1 ? malloc(count * sizeof *spans) : NULL;
    unsigned orders = spans != NULL ? UINT8_MAX : 0;
    uint8_t best = QRES_ORDER_NONE;
    size_t most = 0;

    for (size_t i = 0; i < count; i++) {
        orders &= files[i].orders;
    }
    for (uint8_t order = 0; order < QRES_DATE_ORDER_COUNT; order++) {
        size_t continued;

        if ((orders >> order & 1) == 0) {
            continue;
        }
        for (size_t i = 0; i < count; i++) {
            spans[i] = files[i].of[order];
        }
        continued = count_continued_spans(spans, count);
        if (orders == 1u << order || continued > most) {
            best = order;
            most = continued;
        } else if (continued == most) {
            best = QRES_ORDER_NONE;
        }
    }
    free(spans);
    return best;
}

/* Whether a span adjoins some file, and overlaps no decided one. */
static bool fits_among_files(struct date_span span,
                             const struct date_spans *files, size_t count,
                             uint8_t order) {
    bool adjoins = false;

    for (size_t i = 0; i < count; i++) {
        struct date_span other = files[i].of[order];

        if (files[i].is_decided && other.low <= span.high &&
            span.low <= other.high) {
            return false;
        }
        adjoins |= continues_span(other, span, TIME_DAY_NS) ||
                   continues_span(span, other, TIME_DAY_NS);
    }
    return adjoins;
}

/*
 * Whether undecided files that touch no other in the order `known` would fill a
 * gap, or form a run of three, in `order`.
 */
static bool joins_lone_files(const struct date_spans *files, size_t count,
                             uint8_t known, uint8_t order) {
    struct date_span *spans = malloc((count + 1) * sizeof *spans);
    bool joins = spans == NULL;
    bool has_undecided = false;
    size_t continued;

    for (size_t i = 0; spans != NULL && i < count; i++) {
        spans[i] = files[i].of[known];
        if (!files[i].is_decided && (files[i].orders >> order & 1) != 0) {
            spans[i].lone_file = &files[i];
            has_undecided = true;
        }
    }
    if (has_undecided) {
        continued = count_continued_spans(spans, count);
        for (size_t i = 0; i < count; i++) {
            if (spans[i].lone_file != NULL) {
                spans[i] = spans[i].lone_file->of[order];
            }
        }
        joins = count_continued_spans(spans, count) >= continued + 2;
    }
    free(spans);
    return joins;
}

uint8_t date_spans_judge(const struct date_spans *files, size_t count,
                         uint8_t known) {
    struct date_span latest = {.high = INT64_MIN};

    if (known == QRES_ORDER_NONE) {
        return find_continuous_order(files, count);
    }
    for (uint8_t order = 0; order < QRES_DATE_ORDER_COUNT; order++) {
        if (order != known && joins_lone_files(files, count, known, order)) {
            return QRES_ORDER_NONE;
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (files[i].is_decided && files[i].of[known].high > latest.high) {
            latest = files[i].of[known];
        }
    }
    for (size_t i = 0; i < count; i++) {
        const struct date_span *of = files[i].of;

        for (uint8_t order = 0; order < QRES_DATE_ORDER_COUNT; order++) {
            if (!files[i].is_decided && (files[i].orders >> order & 1) != 0 &&
                continues_span(latest, of[order], TIME_DAY_NS) &&
                of[order].low != of[known].low &&
                !fits_among_files(of[known], files, count, known)) {
                return QRES_ORDER_NONE;
            }
        }
    }
    return known;
}
