/*
 * rule_state.h: the state of each rule and series, and the undelivered events.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 7.3. The loop appends changes
 * to a file, which suffices for a crash. The next group commit syncs that file
 * before its rows, so no acknowledged row loses its effect.
 */
#ifndef QRESD_RULE_STATE_H
#define QRESD_RULE_STATE_H

#include "arrival_pace.h"
#include "hook.h"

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

struct rule_event {
    bool is_firing;
    uint64_t key_id; /* 0 after a restart */
    char *stream;    /* allocated together with the text */
    const char *text;
};

/* Zeroed is empty. */
struct rule_state {
    const char *directory;            /* NULL: nothing is saved */
    struct name_table subjects;       /* packed */
    ARRAY(struct rule_series) series; /* numbered likewise */
    struct u32_array changed;
    ARRAY(struct rule_event) events; /* oldest first */
    size_t sent_count;               /* the first ones await the broker */
    struct qres_buffer records;      /* to append */
    uint64_t size;                   /* of the file */
    uint64_t compacted_size;
    bool needs_sync;
    bool needs_rewrite; /* appends have stopped */
    bool is_failing;
};

/* Adds a zeroed series if it is new. NULL beyond the limit or the memory. */
struct rule_series *rule_state_claim(struct rule_state *state,
                                     const struct rule_subject *subject);
/* The strings are valid until a series is added or removed. */
struct rule_subject rule_state_subject(const struct rule_state *state,
                                       const struct rule_series *series);
/* The next flush saves the series. */
void rule_state_touch(struct rule_state *state, struct rule_series *series);
/* Removes the series without a rule, and rewrites the file. */
void rule_state_sweep(struct rule_state *state);

/* Queues an event. Returns it, or NULL without memory. */
struct rule_event *rule_state_queue(struct rule_state *state, bool is_firing,
                                    const char *stream, const char *text);
/* The oldest unsent event has been sent. */
void rule_state_note_sent(struct rule_state *state);
/* Removes the sent events. */
void rule_state_confirm(struct rule_state *state);

/* Adds the valid records of a text from state_file_read(), which it splits. */
void rule_state_parse(struct rule_state *state, const struct qres_buffer *text);
/* Appends the changes, without a sync. */
void rule_state_flush(struct rule_state *state);
/* Durably replaces the file. Logs a failure. */
void rule_state_rewrite(struct rule_state *state);
/* For any thread. */
void rule_state_sync(const char *directory);
/* Leaves it empty. */
void rule_state_free(struct rule_state *state);

#endif
