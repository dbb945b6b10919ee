/*
 * rule_set.h: evaluates alert rules and stores their state.
 *
 * Module: recorder/monitor.
 */
#ifndef QRES_HOST_RULE_SET_H
#define QRES_HOST_RULE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base_cli.h"
#include "stream_monitor.h"

struct rule_setting;

/* ==== Rule state (rule_state.c) =========================================== */

/*
 * The state of each rule and series. Spec:
 * spec/alerts.md 7.3. The loop appends changes to a file, which suffices for a
 * crash. The next group commit syncs that file before its rows, so no
 * acknowledged row loses its effect.
 */

#define RULE_STATE_PATH "%s/alerts/rules"
#define RULE_SERIES_MAX 200000 /* of all rules together */
#define RULE_VALUE_SIZE 40

/* The values are part of the format. */
enum rule_phase { RULE_OK, RULE_PENDING, RULE_FIRING, RULE_PHASE_COUNT };

struct rule_subject {
    uint64_t fingerprint;
    const char *rule;
    const char *stream;
    const char *series;
};

/* One series under one rule. */
struct rule_series {
    struct rule *rule; /* NULL: rule_state_sweep() removes it, unless foreign */
    uint64_t owner;    /* identifies its recorder */
    bool is_foreign;   /* it is only kept for that recorder */
    enum rule_phase phase;
    bool is_reported; /* its last event was `firing` */
    bool is_late;     /* its last sample was */
    bool is_undated;  /* that sample is from a backlog without timestamps */
    bool is_changed;
    int64_t since_ms;    /* the timestamp at which the condition began */
    int64_t last_ms;     /* that of the last sample */
    int64_t seen_s;      /* its arrival */
    int64_t interval_ms; /* between samples; 0: unknown */
    int64_t behind_ms;   /* of an older sample since then */
    int64_t behind_s;    /* its arrival; or 0 */
    struct arrival_pace pace;
    struct hook_quota quota;
    char value[RULE_VALUE_SIZE]; /* at the last change */
};

/* Zeroed is empty. */
struct rule_state {
    const char *directory;            /* NULL: nothing is saved */
    const struct hook *hook;          /* set with `directory` */
    struct name_table subjects;       /* packed */
    ARRAY(struct rule_series) series; /* numbered likewise */
    struct u32_array changed;
    struct qres_buffer records; /* to append */
    uint64_t size;              /* of the file */
    uint64_t compacted_size;
    bool needs_sync;
    bool needs_rewrite; /* appends have stopped */
    bool is_failing;
};

/* The strings are valid until a series is added or removed. */
struct rule_subject rule_state_subject(const struct rule_state *state,
                                       const struct rule_series *series);

/* Appends the changes, without a sync. */
void rule_state_flush(struct rule_state *state);

/* ==== Rule set (rule_set.c) =============================================== */

/*
 * Evaluates the rules of the configuration, and sends their events. Spec:
 * spec/alerts.md 7. Rules see rows as they are stored, and depend on no
 * detector.
 */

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
    bool is_started;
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
 * Restores the state, after the hook's alerts and queue. Sets hook->rules if there are
 * rules. Returns false, after logging why, if it cannot evaluate them.
 */
bool rule_set_open(struct rule_set *set, const struct settings *settings,
                   struct hook *hook);
/* Starts saving changes. */
void rule_set_start(struct rule_set *set);
/* Once a second. */
void rule_set_tick(struct rule_set *set);
void rule_set_stop(struct rule_set *set);
/* After the loop has ended. */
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

#endif
