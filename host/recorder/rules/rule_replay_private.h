/*
 * rule_replay_private.h: evaluates one rule on stored rows, in a child process.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.9.
 */
#ifndef QRES_HOST_RULE_REPLAY_PRIVATE_H
#define QRES_HOST_RULE_REPLAY_PRIVATE_H

#include "rule_late_private.h"

#define REPLAY_UNPAIRED SIZE_MAX

struct replay_sample {
    int64_t time_ms;
    size_t order;  /* of reading; the last row with a timestamp counts */
    size_t number; /* of its series */
    struct rule_sample sample; /* without its pointers */
    struct rule_value value;
};

ARRAY_STRUCT(replay_samples, struct replay_sample);

/* What a series needs besides its struct rule_series. */
struct replay_track {
    int64_t mark_ms;
    size_t partner; /* the number of that series; or REPLAY_UNPAIRED */
    bool has_mark;
    bool meets_limit; /* the held value does */
    struct rule_value fired_value;
    ARRAY(struct gate_change) changes; /* of a partner */
    struct qres_buffer lines;
};

struct replay {
    struct rule_set set; /* first, for replay_put_sample() */
    struct rule_setting *setting;
    void (*on_excursion)(struct replay *replay,
                         const struct rule_series *series,
                         enum replay_kind kind, int64_t end_ms);
    struct display_names names;
    const char *stream; /* that is being read */
    bool is_table;
    bool reads_partners;
    bool sorts_in_runs; /* instead of keeping all samples of a table */
    bool has_failed;
    ARRAY(struct replay_track) tracks; /* of the requested series */
    struct replay_samples unsorted;
};

/* Requires `on_excursion`, and the set's `directory` and `on_sample`. */
void replay_open(struct replay *replay, const char *rule);
void replay_close(struct replay *replay);
/* Passes the matching values to `on_sample`. */
void replay_read_stream(struct replay *replay, const char *stream,
                        int64_t from_s, int64_t end_s);
/* For `on_sample`. It ignores a series without a track. */
void replay_put_sample(struct rule_set *set, struct rule_series *series,
                       const struct rule_sample *sample);
/* Holds the last value up to, but not at, `until_ms`. */
void replay_hold_until(struct replay *replay, struct rule_series *series,
                       int64_t until_ms);

#endif
