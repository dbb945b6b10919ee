/*
 * rule_late_private.h: reports excursions whose rows arrived after newer ones.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.9. The recorder notes only
 * which times of a series were filled in. A child process then evaluates the
 * rule on the stored rows, so no history is kept in memory.
 */
#ifndef QRES_HOST_RULE_LATE_PRIVATE_H
#define QRES_HOST_RULE_LATE_PRIVATE_H

#include "rule_gate_private.h"

/* In the events of such an excursion, and in the text of its alert. */
#define LATE_WORDS "; from late rows"
#define LATE_NONE  INT64_MAX /* in place of a timestamp */
/* A longer step between samples is a gap, which a buffer may fill later. */
#define LATE_GAP_MS INT64_C(7200000)

/* The recent late samples of a series. Only such a series has one. */
struct late_load {
    /* The samples that meet the condition, and await their review. */
    int64_t from_ms; /* or LATE_NONE */
    int64_t to_ms; /* for an import: the last that can join it; or LATE_NONE */
    int64_t prompt_ms;   /* the oldest within `late-after`; or LATE_NONE */
    int64_t withheld_ms; /* no later alert with LATE_WORDS was sent; likewise */
    int64_t mark_ms;     /* the last to arrive; the store must have it */
    int64_t seen_s;      /* its arrival */
    int64_t first_s;     /* the first arrival that awaits the review */
    int64_t newest_ms;
    int64_t step_ms; /* the longest by which that has advanced */
    bool is_import;
    bool is_late; /* a sample was over `late-after` old */
    bool newest_meets;
    bool is_in_review; /* no sample has arrived since the child started */
    uint8_t attempts;  /* reviews that found the store incomplete */
};

/* ==== Loads and reviews (rule_late.c) ===================================== */

/* For a sample that is older than the newest, or one of a late series. */
void rule_late_note(struct rule_set *set, struct rule_series *series,
                    const struct rule_sample *sample, bool is_older);
/* For an alert of late rows that has just ended without any event. */
void rule_late_withhold(struct rule_set *set, struct rule_series *series);
/* Whether a row that is not late still belongs to the series' import. */
bool rule_late_continues_import(struct rule_set *set,
                                struct rule_series *series,
                                const struct rule_row *row);
/* The older samples came from a clock that was set back. */
void rule_late_cancel(struct rule_set *set, struct rule_series *series);
/* Starts a review that is due, and forgets loads that have ended. */
void rule_late_tick(struct rule_set *set, int64_t now_s);

/* ==== The child's results (rule_replay.c) ================================= */

#define REPLAY_TIME_MAX_S INT64_C(9000000000) /* fits in nanoseconds */

enum replay_kind {
    REPLAY_RECOVERED = GATE_OPEN,
    REPLAY_OUTSIDE = GATE_OUTSIDE,
    REPLAY_UNMET = GATE_UNMET,
    /* One of these is the last result of a series. */
    REPLAY_MET,
    REPLAY_OK,
    REPLAY_INCOMPLETE,
    REPLAY_MATCH /* of a rule, which has no series here */
};

/*
 * An excursion that has ended, or the state of a series. The child is the same
 * program, so it writes this as it is, followed by the two names.
 */
struct replay_result {
    enum replay_kind kind;
    enum rule_match match;
    uint32_t rule_number;
    uint32_t names_size;             /* with their NULs */
    struct rule_excursion excursion; /* a second series: from its last change */
    bool is_second;
    bool meets_limit; /* the last value does */
    bool has_varied;
    uint8_t column_rows;
    struct rule_value fired_value;
    struct rule_value last_value;
    const char *stream; /* the reader sets these two */
    const char *series;
};

/* Reads the result at `*at`, which advances. False if it is incomplete. */
bool rule_result_take(struct qres_cell output, size_t *at,
                      struct replay_result *result);

/* ==== Alerts and events (rule_alerts.c) =================================== */

/* Lists an excursion that is over, unless `listed` has it, and sends it. */
void rule_series_report_past(struct rule_set *set, struct rule_series *series,
                             const struct replay_result *found,
                             const struct alert *listed,
                             enum event_reach reach);
/* Gives a past alert the worst value of the excursion, and tells people. */
void rule_series_correct_past(struct rule_set *set, struct rule_series *series,
                              const struct replay_result *found,
                              const struct alert *listed);

#endif
