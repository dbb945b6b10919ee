/*
 * rule_replay_private.h: evaluates rules on stored rows, in a child process.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.5 and 7.9.
 */
#ifndef QRES_HOST_RULE_REPLAY_PRIVATE_H
#define QRES_HOST_RULE_REPLAY_PRIVATE_H

#include "rule_late_private.h"

/* What a series needs besides its struct rule_series. */
struct replay_track {
    int64_t mark_ms; /* a timestamp that must be stored */
    bool has_mark;
    bool meets_limit; /* the last sample does */
    uint32_t sample_count;
    uint32_t table_rows; /* of its stream */
    struct rule_value fired_value;
    struct qres_buffer results;
};

struct replay {
    struct rule_set set; /* first, for its callbacks */
    struct rule_setting *settings;
    /* For each one that ends; or NULL. */
    void (*on_excursion)(struct replay *replay,
                         const struct rule_series *series,
                         enum replay_kind kind, int64_t end_ms);
    int64_t from_s; /* 0: as many rows as the start of a rule requires */
    int64_t end_s;
    bool has_all_tracks; /* other series are ignored */
    bool reads_partners;
    bool has_failed;
    struct display_names names;
    ARRAY(struct replay_track) tracks; /* numbered like the series */

    /* Of the stream that is being read: */
    struct recent_rows request;
    uint32_t table_rows;
    bool has_read_series;
    bool is_in_order; /* the present row */
    struct kept_samples unsorted;
    size_t unsorted_max;
    size_t sample_count;
};

/* Requires the set's `directory` and `on_sample`. Returns the next word. */
char **replay_open(struct replay *replay, char **rules, size_t count_max);
void replay_close(struct replay *replay);
/* Passes the values that the rules match in these streams to `on_sample`. */
void replay_read(struct replay *replay, char *const *streams, size_t count);
/* For `on_sample`. */
void replay_put_sample(struct rule_set *set, struct rule_series *series,
                       const struct rule_sample *sample);

#endif
