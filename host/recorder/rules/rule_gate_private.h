/*
 * rule_gate_private.h: applies the schedule and second condition of a rule.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.7 and 7.8. The gate of a
 * series is open while both allow its condition. The series of a second
 * condition belong to a hidden rule, and their gates never open.
 */
#ifndef QRES_HOST_RULE_GATE_PRIVATE_H
#define QRES_HOST_RULE_GATE_PRIVATE_H

#include "rule_private.h"

#define GATE_SLACK_S     2   /* for rows that have the timestamp of a change */
#define GATE_CHANGE_MAX  128 /* of a second series */
#define GATE_WAITING_MAX 128 /* samples of a series */

/* The values are part of the format. */
enum gate_state { GATE_OPEN, GATE_OUTSIDE, GATE_UNMET, GATE_UNPAIRED };

struct gate_change {
    int64_t time_ms;
    bool is_met;
};

/* Only the series of a rule with a schedule or a second condition have one. */
struct rule_gate {
    int64_t at_ms;     /* the timestamp up to which changes have been applied */
    int64_t opened_ms; /* for `no data` */
    int64_t level_ms;  /* when `meets_limit` last changed */
    int64_t known_ms;  /* the newest change of the partner that it has seen */
    int64_t stale_ms; /* an opening that the held value was too old for; or 0 */
    int64_t created_s;   /* if the series is new in this run; or 0 */
    enum gate_state end; /* what ended its last alert; GATE_OPEN: a recovery */
    bool is_open;
    bool meets_limit;  /* the held value does */
    bool is_from_scan; /* the series is known only from stored rows */

    uint32_t examined; /* second series of the rule */
    uint32_t best;     /* the number + 1 of the one that agrees best; or 0 */
    unsigned score;    /* of that one */
    bool is_tied;
    struct kept_samples waiting; /* for the partner */

    /* Of a second series: */
    bool is_partner;
    bool is_owned;      /* it is a partner through a shared tag */
    int64_t unsaved_ms; /* the changes from then on; INT64_MAX: none */
    ARRAY(struct gate_change) changes;
};

/* Whether the series cannot start its condition. */
static inline bool rule_gate_is_closed(const struct rule_series *series) {
    return series->gate != NULL && !series->gate->is_open;
}

/* Whether only the age of the held value keeps the condition from starting. */
static inline bool rule_gate_is_stale(const struct rule_series *series) {
    return series->gate != NULL && series->gate->is_open &&
           series->gate->meets_limit && series->phase == RULE_OK;
}

static inline bool rule_gate_has_waiting(const struct rule_series *series) {
    return series->gate != NULL && series->gate->waiting.count != 0;
}

/* A partner may report only changes, and the first sample may be waiting. */
static inline bool rule_gate_keeps_series(const struct rule_series *series) {
    return rule_gate_has_waiting(series) || series->is_deferred ||
           (series->gate != NULL && series->gate->is_partner);
}

/* The end of the alert of a series that is about to stop firing. */
static inline int64_t rule_series_end_ms(const struct rule_series *series) {
    return series->gate != NULL && series->gate->end != GATE_OPEN
               ? series->gate->at_ms
               : series->last_ms;
}

/* ==== Gates (rule_gate.c) ================================================= */

/* Adds the hidden rules and the time zone. False after logging an error. */
bool rule_gates_open(struct rule_set *set, struct rule *rules, size_t count);
/* Frees what the rule and its hidden one own. */
void rule_free(struct rule *rule);
/* Visits each rule after its hidden one. NULL precedes and follows them all. */
struct rule *rule_set_next(const struct rule_set *set, const struct rule *rule);
/* Adds a gate if the rule requires one. False without memory. */
bool rule_gate_claim(struct rule_series *series);
void rule_gate_free(struct rule_state *state, struct rule_series *series);

/* The others in this part require a gate. */

/* The state at a timestamp, and the later one at which it can change. */
enum gate_state rule_gate_find_state(struct rule_set *set,
                                     struct rule_series *series,
                                     int64_t time_ms, int64_t *next_ms);
/* Takes the gate back to a change of the partner that it has not seen. */
void rule_gate_rewind(struct rule_set *set, struct rule_series *series);
/* Holds the last value up to `until_ms`, or as far as the partner is known. */
void rule_gate_pass_time(struct rule_set *set, struct rule_series *series,
                         int64_t until_ms, int64_t now_s);
/* Turns the report of a recovery into that of an end, if it was one. */
void rule_gate_amend_report(const struct rule_series *series, const char *value,
                            struct rule_report *report);

/* ==== Second conditions (rule_partner.c) ================================== */

/* NULL if the series has none. */
struct rule_series *rule_partner_find(struct rule_set *set,
                                      struct rule_series *series);
/* Frees the list of the rule's second series. */
void rule_partner_forget(struct rule *rule);
/* Notes for rule_explain() which series lack a partner. */
void rule_partner_survey(struct rule_set *set, int64_t now_s);

/* Replaces the changes from its time on, and keeps at most `count_max`. */
void rule_partner_add_change(struct rule_gate *gate, struct gate_change change,
                             size_t count_max);
/* Notes the newest sample of a second series. */
void rule_partner_put(struct rule_set *set, struct rule_series *partner,
                      struct gate_change change);
/* The number of changes at or before the timestamp. */
size_t rule_partner_count_changes(const struct rule_gate *gate,
                                  int64_t time_ms);
/* How long the partner's samples can take to arrive. */
int64_t rule_partner_delay_s(const struct rule_set *set,
                             const struct rule_series *partner, int64_t now_s);

/* ==== Waiting samples (rule_waiting.c) ==================================== */

/* Whether the sample can start, continue or end the condition. */
bool rule_sample_matters(const struct rule_series *series,
                         const struct rule_sample *sample);
/* Returns false if the sample is to be applied now. Requires a gate. */
bool rule_waiting_put(struct rule_set *set, struct rule_series *series,
                      const struct rule_sample *sample);
/* Applies the samples whose wait has ended. Requires a gate. */
void rule_waiting_release(struct rule_set *set, struct rule_series *series,
                          int64_t now_s);

#endif
