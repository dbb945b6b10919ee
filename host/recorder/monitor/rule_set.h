/*
 * rule_set.h: evaluates the rules of the configuration, and sends their events.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 7. Rules see rows as they are
 * stored, and depend on no detector.
 */
#ifndef QRESD_RULE_SET_H
#define QRESD_RULE_SET_H

#include "near_word.h"
#include "rule_settings.h"
#include "rule_state.h"

/* How much of a rule the rows of this run have matched. */
enum rule_match {
    MATCH_NOTHING,
    MATCH_STREAM,
    MATCH_TAGS,
    MATCH_FIELD,
    MATCH_VALUE
};

struct rule {
    const struct rule_setting *setting;
    uint32_t counts[RULE_PHASE_COUNT]; /* of series */
    uint64_t fired_count;              /* in this run */
    enum rule_match match;
    struct near_word near; /* the stream or field that may be meant */
    unsigned near_tries;
    bool is_overfull; /* a series found no room */
    bool has_warned;
};

/* A rule that names a stream. */
struct rule_binding {
    struct rule *rule;
    struct qres_cell field;
};

/* Zeroed, it is closed and ignores all calls. */
struct rule_set {
    struct hook *hook;
    int64_t late_after_s;
    int64_t start_s;
    ARRAY(struct rule) rules;
    struct rule_state state;
    uint64_t owner; /* of its series */
    int lock;

    struct name_table streams;
    struct u32_array binding_ends; /* of each stream */
    ARRAY(struct rule_binding) bindings;
    struct qres_buffer unquoted;

    uv_check_t check;
    bool is_sending;
    uint64_t progress_ms; /* when no event last waited for an `exec` program */
    struct rule_run {
        uint64_t key_id;
        uint64_t until_ms; /* the next event of the key waits so long */
    } runs[HOOK_RUNNING_MAX];
    unsigned run_count;
    struct hook_quota log_quota; /* of changes that send no event */
    unsigned ticks;
};

/* Where and when a row was measured. */
struct rule_row {
    const char *stream;
    int64_t time_ms;
    int64_t now_s;
    bool has_own_time;
    bool is_history;
};

/*
 * Restores the state, after the hook's alerts. Sets hook->rules if there are
 * rules. Returns false, after logging why, if it cannot evaluate them.
 */
bool rule_set_open(struct rule_set *set, const struct settings *settings,
                   struct hook *hook);
/* Starts sending events. Call it when the hook has its listeners. */
void rule_set_start(struct rule_set *set);
/* Once a second. Returns whether all events have been sent. */
bool rule_set_tick(struct rule_set *set);
/* Unsent events wait for the next start. */
void rule_set_stop(struct rule_set *set);
/* After the loop has ended, and while the hook's broker still exists. */
void rule_set_close(struct rule_set *set);

/* Sends `firing` again for an active alert. */
void rule_set_repeat(struct rule_set *set, const struct alert_key *key);
/* Forgets dropped series of a stream; all of them if `labels` is NULL. */
void rule_set_drop(struct rule_set *set, const char *stream,
                   const struct name_table *labels);

/* ---- rule_match.c ------------------------------------------------------- */

void rule_set_put_series(struct rule_set *set, const struct rule_row *row,
                         const struct series_row *values);
/* A row of a table, as CSV. */
void rule_set_put_cells(struct rule_set *set, const struct rule_row *row,
                        struct qres_cell header, struct qres_cell cells);
/* Why the rule is not in effect, and the remedy: `out`, or NULL if it is. */
const char *rule_explain(const struct rule *rule, char out[HOOK_TEXT_SIZE]);

static inline uint32_t rule_count_series(const struct rule *rule) {
    return rule->counts[RULE_OK] + rule->counts[RULE_PENDING] +
           rule->counts[RULE_FIRING];
}

/* ---- rule_series.c, for the module -------------------------------------- */

struct rule_sample {
    const struct rule_row *row;
    const struct series_value *value;
    bool is_met;
};

struct alert_key rule_series_key(const struct rule_set *set,
                                 const struct rule_series *series);
void rule_series_step(struct rule_set *set, struct rule_series *series,
                      const struct rule_sample *sample);
/* Fires a state that has lasted, and sends an event that was withheld. */
void rule_series_tick(struct rule_set *set, struct rule_series *series,
                      int64_t now_s);
/* Puts the alert of a firing series on the list. */
void rule_series_list(struct rule_set *set, const struct rule_series *series);
/* Ends its alert, and leaves it to rule_state_sweep(). */
void rule_series_retire(struct rule_set *set, struct rule_series *series,
                        const char *reason);

#endif
