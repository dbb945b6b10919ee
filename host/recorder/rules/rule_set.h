/*
 * rule_set.h: evaluates alert rules and stores their state.
 *
 * Module: recorder/rules.
 */
#ifndef QRES_HOST_RULE_SET_H
#define QRES_HOST_RULE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base_cli.h"
#include "cadence.h"
#include "stream_monitor.h"

struct child;
struct display_names;
struct held_value;
struct kept_sample;
struct late_load;
struct rule_gate;
struct rule_misfit;
struct rule_sample;
struct rule_setting;
struct time_zone;
struct unset_clock;

/* The tags in the label of a series, without braces; empty if it has none. */
static inline struct qres_cell device_key_of_label(const char *label) {
    const struct qres_cell device = qres_cell_of(incident_find_device(label));

    return device.size != 0
               ? (struct qres_cell){device.text + 1, device.size - 2}
               : device;
}

/* ==== Indexes (rule_state.c) ============================================== */

/* The items with one key. */
struct item_list {
    uint32_t count;
    uint32_t newest; /* the number + 1 of its last link; or 0 */
};

struct item_link {
    uint32_t item;
    uint32_t previous; /* as `newest` */
};

/* Lists numbered items by keys, the newest first. Zeroed is empty. */
struct item_index {
    struct name_table keys;
    ARRAY(struct item_list) lists; /* numbered likewise */
    ARRAY(struct item_link) links;
};

/* Without memory, the item is not listed. */
void item_index_add(struct item_index *index, struct qres_cell key,
                    size_t item);
struct item_list item_index_find(const struct item_index *index,
                                 struct qres_cell key);
/* Takes the first item off a list that has been found. False if it is empty. */
bool item_index_next(const struct item_index *index, struct item_list *list,
                     uint32_t *item);
void item_index_free(struct item_index *index);

/* ==== Rule state (rule_state.c) =========================================== */

/*
 * The state of each rule and series. Spec:
 * spec/alerts.md 7.3. The loop appends changes to a file, which suffices for a
 * crash. The next group commit syncs that file before its rows, so no
 * acknowledged row loses its effect.
 */

#define RULE_STATE_PATH "%s/alerts/rules"
#define RULE_VALUE_SIZE 40

/* The values are part of the format. */
enum rule_phase { RULE_OK, RULE_PENDING, RULE_FIRING, RULE_PHASE_COUNT };

/* Whether it lacks readings. The values are part of the format. */
enum rule_loss { LOSS_NONE, LOSS_UNREPORTED, LOSS_REPORTED };

/* A field that was in so many rows of its device, and then not, is gone. */
enum { RULE_PRESENT_ROWS = 16, RULE_ABSENT_ROWS = 3 };
/* A column requires fewer rows, unless it has once left and returned. */
enum { RULE_COLUMN_ROWS = 3, RULE_COLUMN_INTERMITTENT };

/* After so many, dropouts are a habit, like those of an inverter at night. */
enum { RULE_USUAL_DROPOUTS = 2 };

/* A number is formatted only when it is shown. Zeroed is none. */
struct rule_value {
    union {
        char text[RULE_VALUE_SIZE];
        struct series_value number;
    };
    bool is_number;
};

struct rule_subject {
    uint64_t fingerprint;
    const char *rule;
    const char *stream;
    const char *series;
};

/* What the readings of a series have looked like. Zeroed is a start. */
struct rule_probe {
    double doubted; /* the last value, if `is_doubted` */
    float low;
    float high;
    float last;
    uint8_t changes; /* consecutive readings that differed, up to a few */
    bool has_range;
    bool is_doubted; /* the last value was not accepted as a reading */
    bool is_jump;    /* and a different one would confirm it */
};

/* One series under one rule. */
struct rule_series {
    struct rule *rule; /* NULL: rule_state_sweep() removes it, unless foreign */
    uint64_t owner;    /* identifies its recorder */
    uint64_t node;     /* in the key of its alerts; 0: an edit has removed it */
    enum rule_phase phase;
    enum rule_loss loss;
    bool is_foreign;     /* it is only kept for that recorder */
    bool is_placeholder; /* for a `no data` rule that has matched nothing */
    bool is_reported;    /* its last event was `firing` */
    bool is_restored;    /* no sample has arrived in this run */
    bool is_late;        /* its last sample was */
    bool is_backlog;     /* `firing` waits for the end of an import */
    bool is_withheld;    /* it began to fire by late rows */
    bool is_changed;
    bool is_batched;    /* it has samples in `batch` */
    bool is_deferred;   /* or in `deferred`, the first at `since_ms` */
    bool is_undated;    /* its last sample has the time of its arrival */
    bool has_varied;    /* it is not a sensor that sends only its alarm */
    bool is_superseded; /* it is one, and a new alarm is ending its alert */
    uint8_t even_count; /* of its pauses, as for alarm_is_new() */
    bool is_unknown_saved;
    bool has_unknowns;     /* several since the last sample */
    bool follows_unknowns; /* several before it */
    uint8_t present_rows;  /* of its device, with this field among others */
    uint8_t column_rows;   /* of its table, with this column */
    uint8_t absent_rows;   /* since then */
    uint8_t dropouts;      /* losses during which its device kept reporting */
    uint8_t
        told_count; /* reports of its value to people; 0: none in this run */
    bool is_worst_partial;  /* the condition began under release 0.5 or 0.6 */
    bool has_live_row;      /* on this connection to the broker */
    bool live_row_meets;    /* the last one was undated, and met the limit */
    uint32_t unsent_count;  /* firings that were too frequent to send */
    uint32_t retained_hash; /* of the last retained value; or 0 */
    uint32_t unset_clock;   /* its number in the set + 1; or 0 */
    uint32_t burst_s;       /* the length of the last burst so far */
    uint32_t alarm_pause_s; /* before the last sample, unless `has_varied` */
    uint32_t pause_s;       /* before the last burst of rows */
    uint32_t
        delays_s[2];   /* of the first row of that burst, and the one before */
    int64_t since_ms;  /* the timestamp at which the condition began */
    int64_t last_ms;   /* that of the last sample */
    int64_t newest_ms; /* later than that if the clock was set back */
    int64_t seen_s;    /* the arrival of the last sample; 0: none */
    int64_t behind_ms; /* of an older sample since then */
    int64_t behind_s;  /* its arrival; or 0 */
    int64_t unknown_s; /* the first unknown value since then; or 0 */
    int64_t lost_s;    /* when the loss was reported, or last covered; or 0 */
    int64_t ended_ms;  /* the end of its latest alert; or 0 */
    double worst;      /* since the condition began */
    double told;       /* the value of the last of those reports */
    int64_t gap_s[2];  /* the ends of a recent gap between live samples; or 0 */
    struct late_load *late; /* or NULL */
    struct rule_probe probe;
    struct rule_gate *gate; /* for a schedule or a second condition; or NULL */
    struct recurrence upload_delays; /* of its bursts */
    uint8_t slow_credits[2]; /* bursts until the last slow ones are forgotten */
    struct arrival_pace pace;
    struct hook_quota quota;
    struct rule_value value; /* of the last sample */
};

ARRAY_STRUCT(kept_samples, struct kept_sample);

/* Zeroed is empty. */
struct rule_state {
    const char *directory;            /* NULL: nothing is saved */
    const struct hook *hook;          /* set with `directory` */
    struct name_table subjects;       /* packed */
    ARRAY(struct rule_series) series; /* numbered likewise */
    struct u32_array changed;
    struct kept_samples batch;    /* of the present read */
    struct kept_samples deferred; /* until the stored values are known */
    struct item_index entities;   /* the series by their `entity_id` */
    size_t entity_count;        /* of series that have been examined for that */
    struct qres_buffer records; /* to append */
    uint64_t size;              /* of the file */
    size_t removed_count;       /* `removed` records since the last rewrite */
    uint64_t compacted_size;
    int64_t listening_s;  /* the end of the last downtime */
    int64_t downtime_s;   /* its length */
    int64_t saved_s;      /* when the file last noted that the recorder ran */
    size_t paired_count;  /* of series that rule_partner.c has listed */
    size_t waiting_count; /* of samples in all gates */
    bool has_loads;       /* a series may have one */
    bool needs_sync;
    bool needs_rewrite; /* appends have stopped */
    bool is_failing;
};

/* The strings are valid until a series is added or removed. */
struct rule_subject rule_state_subject(const struct rule_state *state,
                                       const struct rule_series *series);

/* Returns `out` or a string of `kept`, which is empty without a value. */
const char *rule_value_text(const struct rule_value *kept,
                            char out[RULE_VALUE_SIZE]);
/* The time from which a series has had no readings. */
int64_t rule_readings_since_s(const struct rule_series *series);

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

/* A time in which the schedule of a rule stays open or closed. */
struct rule_window {
    int64_t start_s; /* or later, if that is over a week ago */
    int64_t end_s;   /* INT64_MAX: never */
    bool is_open;
};

#define RULE_SHAPE_COUNT 64

/* The series that a rule has admitted beyond a limit. */
struct rule_spares {
    uint8_t counts[RULE_SHAPE_COUNT]; /* by their stream and tag names */
    uint16_t total;
    int64_t wanted_s;
    int64_t denied_s; /* or 0 */
};

struct rule {
    const struct rule_setting *setting;
    uint64_t node; /* for its new series; it outlasts a rename */
    uint32_t counts[RULE_PHASE_COUNT]; /* of series */
    uint32_t lost_count;               /* of those, without readings */
    uint64_t fired_count;              /* in this run */
    enum rule_match match;
    struct near_word near; /* the stream or field that may be meant */
    unsigned near_tries;
    bool has_placeholder;
    bool has_warned;
    bool lacked_series;  /* when the reading of its stored values began */
    bool is_scanned;     /* its stored values have been read */
    bool is_new;         /* it was added in this run, and awaits that */
    bool has_unit_alert; /* which explains why it may lack series */
    bool
        names_field; /* its word is a field beside the numbers that it checks */
    uint8_t search_count; /* of stored rows, for that field */
    char domains[2][32];  /* that share its one `entity_id`; or empty */
    int64_t added_s;      /* if that was after the start; or 0 */
    struct rule_spares spares;
    struct rule_misfit *misfit; /* or NULL */
    int64_t sound_s;            /* in the run, when it last had no problem */
    int64_t streamless_s;       /* the same, when its stream had had no rows */
    struct rule_window windows[2]; /* a cache */
    struct rule *second; /* hidden; it has the series of the second condition */
    struct rule *first;  /* of such a hidden rule; or NULL */
    struct u32_array seconds; /* the numbers of those series */
    struct item_index tags;   /* of those series */
    char *unpaired;           /* why a series lacks a partner; or NULL */
};

/* A rule that names a stream. */
struct rule_binding {
    struct rule *rule;
    struct qres_cell field; /* NUL-terminated; empty: any row */
    bool is_pattern;
    bool counts_absences; /* some rows have had the field among others */
};

/* Zeroed, it is closed and ignores all calls. */
struct rule_set {
    struct hook *hook;
    int64_t late_after_s;
    int64_t start_s;
    int64_t ready_s;    /* when the values of the start had been loaded */
    int64_t late_row_s; /* the last arrival of one */
    int64_t checked_s;  /* for lost readings */
    const char *directory;
    void (*on_sample)(struct rule_set *set, struct rule_series *series,
                      const struct rule_sample *sample);
    void (*on_phase)(struct rule_set *set, struct rule_series *series,
                     enum rule_phase phase);
    int64_t clock_s; /* when the clock was last checked for a step */
    struct clock_watch clock;
    struct child *scan;   /* or NULL */
    struct child *review; /* of late rows; or NULL */
    int64_t sync_s;       /* for which a row can wait to be stored */
    uint64_t onset_count; /* of undated rows that began to meet a limit */
    ARRAY(struct rule) rules;
    struct time_zone *zone; /* of schedules; NULL without any */
    struct rule_state state;
    ARRAY(struct unset_clock) unset_clocks;
    uint64_t owner; /* of its series */
    int lock;

    struct name_table streams;
    struct u32_array binding_ends; /* of each stream */
    ARRAY(int64_t) imports_s;      /* likewise: the last arrival of one; or 0 */
    ARRAY(struct rule_binding) bindings;
    struct name_table database_streams;
    struct u32_array databases;        /* of those streams, hashed; 0: none */
    uint64_t series_max;               /* of each rule; 0: any number */
    const struct display_names *names; /* of device classes */
    uint32_t class_changes;            /* of those, that have been applied */
    struct name_table held_ids;
    ARRAY(struct held_value) held; /* numbered likewise */
    bool has_waiting_values;       /* among them */
    struct qres_buffer unquoted;
    struct qres_buffer unquoted_name;

    uv_check_t check;
    uv_idle_t idle;      /* active while a tick has series left */
    size_t ticked_count; /* of series, by that tick */
    bool is_started;
    bool
        lacks_rules; /* some are unknown, so their series are kept as foreign */
    bool has_input_ended;
    char loss_targets[512]; /* of the latest report of lost readings */
    struct hook_quota loss_quota;
    struct hook_quota log_quota; /* of changes that send no event */
    unsigned ticks;
    unsigned generation;      /* counts the changes of rules */
    unsigned scan_generation; /* for which `scan` runs */
    unsigned scan_tick;       /* from which a further scan is due; or 0 */
    int64_t reviewed_s;       /* in the run, by rule_watch_review() */
    uint32_t move_count; /* of entities, when their series were last followed */
};

/* Where and when a row was measured. */
struct rule_row {
    const char *stream;
    int64_t time_ms;
    int64_t now_s;
    bool has_own_time;
    bool is_history;
    bool is_retained; /* by a broker, so its time is unknown */
    bool is_refused;  /* by a limit, so it is not stored */
};

/* Without a clock, a device counts from 1970 or 2000, in any time zone. */
static inline bool rule_time_is_unset(int64_t time_ms) {
    const int64_t day_ms = 86400000;
    const int64_t year_2000_ms = 10957 * day_ms;

    return time_ms < year_2000_ms + 365 * day_ms &&
           (time_ms >= year_2000_ms - day_ms ||
            (time_ms >= -day_ms && time_ms < 365 * day_ms));
}

enum rule_input {
    RULE_INPUT_CURRENT,
    RULE_INPUT_BEHIND, /* a broker or file may have newer values */
    RULE_INPUT_ENDED
};

/*
 * Restores the state, after the hook's alerts and queue. Sets hook->rules if
 * there are rules. Returns false, after logging why, if they cannot run.
 */
bool rule_set_open(struct rule_set *set, const struct settings *settings,
                   struct hook *hook);
/* False if another recorder has the lock. */
bool rule_set_can_lock(const struct rule_set *set, const char *state);
/* For a start or reload that this prevents. */
void rule_set_log_lockout(const char *state);
/* Starts saving changes, and reading the stored values of these streams. */
void rule_set_start(struct rule_set *set, const struct string_array *streams);
/* Evaluates the samples so far, and appends the changes without a sync. */
void rule_set_flush(struct rule_set *set);
/* Once a second. */
void rule_set_tick(struct rule_set *set, enum rule_input input);
void rule_set_stop(struct rule_set *set);
/* After the loop has ended. */
void rule_set_close(struct rule_set *set);

/* Sends the event of an active alert again. Flush the state afterwards. */
void rule_set_repeat(struct rule_set *set, const struct alert_key *key);
/* From now on, a retained value can be newer than the last row. */
void rule_set_note_connection(struct rule_set *set);
/* Forgets dropped series of a stream; all of them if `labels` is NULL. */
void rule_set_drop(struct rule_set *set, const char *stream,
                   const struct name_table *labels);

/* The worst value so far of an active alert; empty without a threshold. */
const char *rule_set_worst(struct rule_set *set, const struct alert_key *key,
                           char out[RULE_VALUE_SIZE]);

/* ---- rule_change.c ------------------------------------------------------ */

struct rule_renaming {
    const char *from;
    const char *to;
};

/*
 * Makes a running recorder run the configured rules of `settings`, and the list
 * `listed` in place of the dashboard's. The caller frees the former rules
 * afterwards. Returns false, and keeps those, without memory or if another
 * recorder has the lock. `renaming` may be NULL.
 */
bool rule_set_change(struct rule_set *set, const struct settings *settings,
                     struct hook *hook, const struct rule_setting *listed,
                     const struct rule_renaming *renaming);

/* Whether a change requires a call of rule_scan_start() now. */
static inline bool rule_set_needs_scan(const struct rule_set *set) {
    return set->scan_tick != 0 && set->ticks >= set->scan_tick &&
           set->scan == NULL;
}

/* ---- rule_match.c ------------------------------------------------------- */

/* Whether either of its conditions can select series of the stream. */
bool rule_setting_names_stream(const struct rule_setting *setting,
                               const char *state, const char *stream);
void rule_set_put_series(struct rule_set *set, const struct rule_row *row,
                         const struct series_row *values);
/* A row of a table, as CSV. */
void rule_set_put_cells(struct rule_set *set, const struct rule_row *row,
                        struct qres_cell header, struct qres_cell cells);
/* Why the rule is not in effect, and the remedy: `out`, or NULL if it is. */
const char *rule_explain(const struct rule *rule, char out[HOOK_TEXT_SIZE]);

static inline uint32_t rule_count_series(const struct rule *rule) {
    return rule->counts[RULE_OK] + rule->counts[RULE_PENDING] +
           rule->counts[RULE_FIRING] - rule->has_placeholder;
}

/* ---- rule_gate.c -------------------------------------------------------- */

/* The window that contains the time. A rule without a schedule has one. */
struct rule_window rule_find_window(const struct rule_set *set,
                                    struct rule *rule, int64_t time_s);

/* ---- rule_watch.c ------------------------------------------------------- */

#define RULES_LOCKED_CAUSE "rule:*"

/* For a rule with a problem: "cannot fire", unless `!=` has fired anyway. */
const char *rule_word_failure(const struct rule *rule);
/* Why the rule may not check what is meant, and the remedy: `out`, or NULL. */
const char *rule_find_warning(const struct rule *rule,
                              char out[HOOK_TEXT_SIZE]);
/*
 * Why a new rule is refused, and the remedy: `out`, or NULL. It reads stored
 * rows if the rule has an `entity_id` without a domain, or a word as its value.
 */
const char *rule_find_refusal(const struct rule_setting *setting,
                              const char *state, char out[HOOK_TEXT_SIZE]);
/* The same for the configured rules, unless they have run in `state`. */
bool rule_watch_vet(const struct settings *settings, const char *state,
                    char *reason, size_t reason_size);
/* After a successful start, also without rules. */
void rule_watch_open(struct rule_set *set, struct hook *hook);
/* Raises and ends the alerts of rules. `run_s` is the length of this run. */
void rule_watch_review(struct rule_set *set, int64_t run_s);

/* ---- rule_scan.c -------------------------------------------------------- */

/* Reads the stored values of these streams for the rules that lack them. */
void rule_scan_start(struct rule_set *set, const struct string_array *streams);

/* ---- rule_replay.c ------------------------------------------------------ */

/* qresd --scan-rules STATE NEW_RULE_FLAGS RULE... STREAM... */
#define RULE_SCAN_OPTION "--scan-rules"

/* Prints the state of each series. Returns the exit status. */
int rule_scan_print(char **words);

/*
 * qresd --replay-rule STATE RULE FROM END NOW STREAM PARTNER_STREAM
 *       (SERIES MARK PARTNER)...
 * Times are in seconds. MARK is a timestamp in ms that must be stored, or "".
 */
#define RULE_REPLAY_OPTION "--replay-rule"

/* Prints the excursions in the stored rows. Returns the exit status. */
int rule_replay_print(char **words);

/* ---- rule_preview.c ----------------------------------------------------- */

/* qresd --preview-rule STATE RULE SECONDS */
#define RULE_PREVIEW_OPTION "--preview-rule"

/* Prints how often it would have fired, as a query child does. */
int rule_preview_print(char **words);

/* ==== Lost readings (rule_readings.c) ===================================== */

/* A series that has lost its readings, or for which `no data` has fired. */
struct rule_lack {
    size_t next;          /* the number of the series, plus 1 */
    struct alert_key key; /* of the alert that reports it */
    const struct rule_setting *setting;
    int64_t since_s; /* it has had no readings */
    int64_t seen_s;  /* the arrival of the last one */
    int64_t gap_s;   /* the longest recurring one */
    int64_t sent_s;  /* when it was reported; or 0 */
    bool is_due;     /* a loss, of which the rule's targets must know by now */
    bool is_unavailable;
    bool is_error_code;
};

/* Moves to the next one; `lack` starts zeroed. `set` may be NULL. */
bool rule_readings_next(struct rule_set *set, struct rule_lack *lack);
/* Notes that the rule's targets have other messages about the loss. */
void rule_readings_defer(struct rule_set *set, const struct rule_lack *lack,
                         int64_t now_s);
/* Whether to report it now, which counts towards the limit of events. */
bool rule_readings_admit(struct rule_set *set, const struct rule_lack *lack,
                         int64_t now_s);
/* Raises its alert, and sends `missing`, which may be the last of an outage. */
void rule_readings_raise(struct rule_set *set, struct rule_lack *lack,
                         unsigned withheld, bool is_last);

#endif
