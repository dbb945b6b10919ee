/*
 * rule_private.h: what the files of the rule engine share.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.
 */
#ifndef QRES_HOST_RULE_PRIVATE_H
#define QRES_HOST_RULE_PRIVATE_H

#include "behaviour.h"
#include "behaviour_table.h"
#include "display_names.h"
#include "rule_report.h"
#include "rule_set.h"

/* A single burst that reaches further back is an import. */
#define RULE_FIRST_BATCH_MAX_S 7200

/* ==== Rule state (rule_state.c) =========================================== */

static inline struct qres_cell
rule_series_tags(const struct rule_set *set, const struct rule_series *series) {
    return device_key_of_label(rule_state_subject(&set->state, series).series);
}

/* As one name. Truncates each text to ALERT_TEXT_SIZE. */
struct qres_cell rule_subject_pack(const struct rule_subject *subject,
                                   uint8_t packed[ALERT_RECORD_SIZE]);
struct rule_subject rule_subject_unpack(struct qres_cell name);
/* Adds a zeroed series if it is new. NULL without memory. */
struct rule_series *rule_state_claim(struct rule_state *state,
                                     const struct rule_subject *subject);
/* NULL if it is unknown. */
struct rule_series *rule_state_find(struct rule_state *state,
                                    const struct rule_subject *subject);
/* The next flush saves the series. */
void rule_state_touch(struct rule_state *state, struct rule_series *series);
/* Removes the series without a rule, and rewrites the file. */
void rule_state_sweep(struct rule_state *state);
/* The next flush saves that all series of a rule are gone. */
void rule_state_note_removed(struct rule_state *state, uint64_t fingerprint);
/* As rule_state_sweep(), but faster, if that covers all retired series. */
void rule_state_sweep_removed(struct rule_state *state);

/* Removes the series of one fingerprint or, with NULL, those without a rule. */
void rule_state_remove(struct rule_state *state, const uint64_t *removed);
/* Durably replaces the file. Logs a failure. */
void rule_state_rewrite(struct rule_state *state);
/* Leaves it empty. */
void rule_state_free(struct rule_state *state);

/* ==== Records (rule_records.c, rule_upgrade.c) ============================ */

/* The next flush saves that the recorder is running. */
void rule_state_note_running(struct rule_state *state);
/* Without `is_complete`, it omits the changes of a gate that the file has. */
void rule_state_print(struct rule_state *state, struct rule_series *series,
                      bool is_complete);
/* Adds the valid records of a text from state_file_read(), which it splits. */
void rule_state_parse(struct rule_state *state, const struct qres_buffer *text);
/* Sends the events that release 0.5 queued in such a text, which it splits. */
void rule_upgrade_events(struct hook *hook, const struct qres_buffer *text);

/* ==== Life cycle (rule_set.c) ============================================= */

/* Locks and restores the state. False if another recorder has the lock. */
bool rule_set_take_state(struct rule_set *set, const struct settings *settings,
                         struct hook *hook);

/* Adds the saved series of a state directory. Logs a failure. */
void rule_set_read_state(struct rule_state *state, const char *path);
/* Notes that the recorder did not listen from `saved_s` to that time. */
void rule_state_note_downtime(struct rule_state *state, int64_t start_s);
/* Takes over the settings that a reload can change. */
void rule_set_configure(struct rule_set *set, const struct settings *settings);

/* Restores or ends the kept series whose names are now those of rules. */
void rule_set_adopt_series(struct rule_set *set);

/* When a rule, or the hidden rule of its second condition, began to apply. */
static inline int64_t rule_start_s(const struct rule_set *set,
                                   const struct rule *rule) {
    rule = rule->first != NULL ? rule->first : rule;
    return rule->added_s != 0 ? rule->added_s : set->start_s;
}

/* ==== Edited rules (rule_edit.c) ========================================== */

#define RULE_CHANGED_WORDS "the rule was changed"
#define RULE_REMOVED_WORDS "the rule was removed"

/*
 * Takes the series of the rules that were renamed or edited into one of
 * `rules`. Those that continue are kept as foreign series of the new rule, and
 * the others are retired. Returns whether there were any.
 */
bool rule_edit_pass_on(struct rule_set *set, struct rule *rules, size_t count,
                       const struct rule_renaming *renaming);
/* Gives a node to each rule that has not inherited one. */
void rule_edit_assign_nodes(struct rule_set *set);

/* ==== Matching (rule_match.c) ============================================= */

/* A value, compared with a rule. */
struct rule_sample {
    const struct rule_row *row;
    const struct series_value *value;
    double number; /* if it is known and the rule has a threshold */
    bool is_unknown;
    bool meets_limit;
    bool meets_clear; /* it keeps a firing rule firing */
};

/* A sample that outlasts its row. rule_kept_view() sets its pointers. */
struct kept_sample {
    struct rule_sample sample;
    struct rule_row row;
    struct rule_value value;
    size_t order;    /* of arrival; the last sample with a timestamp counts */
    uint32_t series; /* its number; NAME_NONE: it was removed */
};

/* NULL if the rule has no such series, or has retired it. */
struct rule_series *rule_find_series(struct rule_set *set,
                                     const struct rule *rule,
                                     const char *stream, const char *label);
/* Finds or adds a series of the rule. NULL without memory. */
struct rule_series *rule_claim_series(struct rule_set *set, struct rule *rule,
                                      const char *stream, const char *label);
/* The pattern for the fields; "" for any row; NULL for another stream. */
const char *rule_find_field(const struct rule_setting *setting,
                            const char *state, const char *stream);
/* Matches the known streams again, after the rules have changed. */
void rule_bind_streams(struct rule_set *set);
/* Of the rule with that fingerprint; or NULL. */
struct rule_binding *rule_find_binding(struct rule_set *set, const char *stream,
                                       uint64_t fingerprint);
void rule_note_match(struct rule *rule, enum rule_match match);
/* Whether its selector selects a series, which may be another rule's. */
bool rule_selects_subject(const struct rule_set *set,
                          const struct rule_setting *setting,
                          struct rule_subject subject);
/* How close the stream of a second series is to that of a first one. */
enum rule_kinship {
    KIN_NONE,   /* another database has a measurement of the same name */
    KIN_REMOTE, /* another database, which the rule may mean */
    KIN_SHARED, /* one is in no database, or the rule names the second's */
    KIN_DATABASE,
    KIN_STREAM
};
enum rule_kinship rule_relate_streams(struct rule_set *set,
                                      const struct rule_setting *setting,
                                      const char *first, const char *second);
/* Whether only a * that has since been quoted can have matched the subject. */
bool rule_was_narrowed(const struct rule *rule, struct rule_subject subject);

/* Completes the sample. False if its value has another type than the rule. */
bool rule_compare_sample(struct rule *rule, struct rule_sample *sample);
/* Applies a row to one rule, if that selects its tags and this class. */
void rule_check_row(struct rule_set *set, struct rule_binding *binding,
                    const struct rule_row *row, const struct series_row *values,
                    struct qres_cell device_class);

/* How a kept value, also of another rule, would compare for a series. */
enum rule_fit { FIT_OTHER_TYPE, FIT_UNKNOWN, FIT_ENDS, FIT_CONTINUES };
enum rule_fit rule_try_value(const struct rule_set *set,
                             struct rule_series *series,
                             const struct rule_value *kept);

/* ==== Device classes (rule_class.c) ======================================= */

/* rule_check_row() for a rule that selects by class, whenever that arrives. */
void rule_class_put(struct rule_set *set, struct rule_binding *binding,
                    const struct rule_row *row,
                    const struct series_row *values);
/*
 * For a child process: gives the set the saved classes and those in these rows,
 * if a rule needs them. `names` starts zeroed, and the caller closes it.
 */
void rule_class_learn(struct rule_set *set, struct display_names *names,
                      struct recent_rows request);
/* Forgets the held values of removed rules. Follows rule_bind_streams(). */
void rule_class_prune(struct rule_set *set);
/* Applies new classes. Returns whether it has retired a series. */
bool rule_class_tick(struct rule_set *set, int64_t now_s);

/* ==== Admission (rule_admission.c) ======================================== */

/* As rule_claim_series(), within the limits. `key` has the series' tags. */
struct rule_series *rule_admit_series(struct rule_set *set, struct rule *rule,
                                      const struct rule_sample *sample,
                                      struct qres_cell key, const char *label);

/* ==== Rules that cannot fire (rule_watch.c) =============================== */

/* For a value that its rule cannot be compared with. */
void rule_note_misfit(const struct rule_binding *binding,
                      const struct rule_sample *sample, const char *label);
/* For a review of late rows that has finished, or that keeps failing. */
void rule_note_review(struct rule_set *set, const struct rule *rule,
                      bool has_finished);

/* Both word the alert as "the rule NAME `words`", and append the last text. */
void rule_watch_raise(struct hook *hook, const struct rule *rule,
                      const char *cause, const char *words,
                      const char *problem);
void rule_watch_end(struct hook *hook, const char *cause, const char *words,
                    const char *remark);

/* ==== Changed units (rule_units.c) ======================================== */

#define RULE_UNIT_WORD "unit " /* in a cause, after the name of the rule */

/* Retires the series that entities have left. False if there were none. */
bool rule_units_follow(struct rule_set *set);
/* Ends the rule's alerts about units that no longer apply. */
void rule_units_review(struct rule_set *set, struct rule *rule);

/* ==== Stored values (rule_scan.c) ========================================= */

void rule_scan_stop(struct rule_set *set);

/* ==== Time (rule_series.c) ================================================ */

/* Applies a live sample, or keeps it until its time or partner is known. */
void rule_series_put(struct rule_set *set, struct rule_series *series,
                     const struct rule_sample *sample);
/* The same, but it trusts any timestamp. */
void rule_series_put_dated(struct rule_set *set, struct rule_series *series,
                           const struct rule_sample *sample);
/* The same, but it does not wait for a second condition. */
void rule_series_put_paired(struct rule_set *set, struct rule_series *series,
                            const struct rule_sample *sample);
/* The newest stored sample. It applies unless the series has a later one. */
void rule_series_put_stored(struct rule_set *set, struct rule_series *series,
                            const struct rule_sample *sample);
/* Removes a forward step of the recorder's clock from all durations. */
void rule_clock_check(struct rule_set *set, int64_t now_s);
/* Fires if the held value completes the duration, and sends what is due. */
void rule_series_tick(struct rule_set *set, struct rule_series *series,
                      int64_t now_s);
/* How long the sender's rows usually take to arrive. */
int64_t rule_series_delay_s(const struct rule_series *series);
/* How long the last value is known to have held. */
int64_t rule_series_held_s(const struct rule_series *series, int64_t now_s);
/* How long a restored series has had to report; INT64_MAX: long enough. */
int64_t rule_series_awaited_s(const struct rule_set *set,
                              const struct rule_series *series, int64_t now_s);
/* False while more rows of a burst, or those queued at the start, may come. */
bool rule_series_is_settled(const struct rule_set *set,
                            const struct rule_series *series, int64_t now_s);

/* ==== Batches (rule_batch.c) ============================================== */

void rule_kept_fill(struct kept_sample *kept, const struct rule_sample *sample);
/* The result is valid as long as both arguments. */
const struct rule_sample *rule_kept_view(struct kept_sample *kept,
                                         struct series_value *value);
/* For qsort(). */
int rule_kept_compare(const void *left, const void *right);

/* For the recorder's `on_sample`. */
void rule_batch_put(struct rule_set *set, struct rule_series *series,
                    const struct rule_sample *sample);
void rule_batch_apply(struct rule_set *set);
/* Applies the deferred samples if their wait is over, or if `now_s` is 0. */
void rule_batch_resume(struct rule_set *set, int64_t now_s);

/* ==== The evaluator (rule_evaluator.c) ==================================== */

/* An excursion in the stored rows. */
struct rule_excursion {
    int64_t start_ms;
    int64_t end_ms; /* or the last sample, if it has not ended */
    double worst;
};

/* Whether `a` is further beyond the threshold than `b`. */
bool rule_is_worse(const struct rule_setting *setting, double a, double b);
/* Whether the sample would start or continue the condition. */
bool rule_sample_meets(const struct rule_series *series,
                       const struct rule_sample *sample);
/* Holds the last value. No window that closes by `void_ms` fires the rule. */
void rule_evaluate_until(struct rule_set *set, struct rule_series *series,
                         int64_t until_ms, int64_t void_ms);
/* Holds it up to a sample, which follows it by `step_ms` of elapsed time. */
void rule_evaluate_step(struct rule_set *set, struct rule_series *series,
                        const struct rule_sample *sample, int64_t step_ms);
/* Applies that sample, once the series has its `last_ms` and `value`. */
void rule_evaluate_sample(struct rule_set *set, struct rule_series *series,
                          const struct rule_sample *sample);
/* For a further value within the present condition, if there is one. */
void rule_evaluate_worst(struct rule_set *set, struct rule_series *series,
                         double number);
/*
 * Continues an excursion that has not ended in the stored rows. Returns false
 * if those end too early to show that it is the present one.
 */
bool rule_evaluate_open(struct rule_set *set, struct rule_series *series,
                        const struct rule_excursion *open);

/* ==== Error codes (rule_probe.c) ========================================== */

#define RULE_RESTLESS_CHANGES 4

static inline void rule_probe_note_last(struct rule_probe *probe,
                                        float number) {
    if (number == probe->last) {
        probe->changes = 0;
    } else if (probe->changes < RULE_RESTLESS_CHANGES) {
        probe->changes++;
    }
    probe->last = number;
}

/* rule_probe_accept() without its shortcut. */
bool rule_probe_examine(const struct rule_set *set, struct rule_series *series,
                        const struct rule_sample *sample);

/* False if the sample is an error code, or a jump that awaits confirmation. */
static inline bool rule_probe_accept(const struct rule_set *set,
                                     struct rule_series *series,
                                     const struct rule_sample *sample) {
    struct rule_probe *probe = &series->probe;

    if (sample->number > probe->low && sample->number < probe->high &&
        !probe->is_doubted) {
        rule_probe_note_last(probe, (float)sample->number);
        return true;
    }
    return rule_probe_examine(set, series, sample);
}

/* Adds a reading. */
void rule_probe_learn(struct rule_probe *probe, double value);

/* ==== Unset clocks (rule_unset_clock.c) =================================== */

/* Returns false if the sample is to be applied with its own timestamp. */
bool rule_unset_clock_put(struct rule_set *set, struct rule_series *series,
                          const struct rule_sample *sample);
/* Applies a sample that has waited. Requires `series->unset_clock`. */
void rule_unset_clock_tick(struct rule_set *set, struct rule_series *series,
                           int64_t now_s);

/* ==== Alerts and events (rule_alerts.c) =================================== */

/* The parts of a message. */
struct rule_words {
    const char *rule;
    const char *series;
    char unit[DISPLAY_UNIT_SIZE + 1];                /* after a space; or "" */
    char value[RULE_VALUE_SIZE + DISPLAY_UNIT_SIZE]; /* with the unit */
    char shown[RULE_VALUE_SIZE + DISPLAY_UNIT_SIZE]; /* the same, rounded */
    char limit[DISPLAY_UNIT_SIZE]; /* the word for that of the rule; or "" */
    bool is_state; /* the value is a word such as "open" in place of 1 */
};

/* Truncates between UTF-8 characters. */
void rule_text_copy(const char *text, char *out, size_t out_size);
void rule_text_append(const char *text, char *out, size_t out_size);
void rule_value_keep(struct rule_value *kept, const struct series_value *value);
/* The result is valid as long as `kept`. */
struct series_value rule_value_view(const struct rule_value *kept);
/* 0 if it is not a number or a Boolean. */
double rule_value_number(const struct rule_value *kept);
/* Returns `out`. */
const char *rule_number_text(double number, char out[RULE_VALUE_SIZE]);
/* Rounds it for people, but never to or across a threshold. Returns `out`. */
const char *rule_number_round(const struct rule_setting *setting, double number,
                              char out[RULE_VALUE_SIZE]);
struct rule_words rule_series_words(const struct rule_set *set,
                                    const struct rule_series *series);

struct alert_key rule_series_key(const struct rule_set *set,
                                 const struct rule_series *series);
/* Raises the alert of a firing series. */
void rule_series_list(struct rule_set *set, const struct rule_series *series);
/* The series of an active alert; or NULL. */
struct rule_series *rule_find_alerting(struct rule_set *set,
                                       const struct alert_key *key);
/* For hook->report_rule. */
bool rule_set_report(struct rule_set *set, const struct alert_key *key,
                     struct rule_report *report);
/* The report of an alert that ends without a recovery. */
struct rule_report rule_series_report_end(const struct rule_set *set,
                                          const struct rule_series *series,
                                          const char *reason);
/* Sends `firing` again, with `is_worse` as news of a much worse value. */
void rule_series_repeat(struct rule_set *set, struct rule_series *series,
                        enum event_reach reach, bool is_worse);
/* The text of the event comes from its report. A silence only logs it. */
void rule_series_send(struct rule_set *set, struct rule_series *series,
                      struct hook_event event);
/* For a recovered series: has summaries count the firings that it withheld. */
void rule_series_tally_unsent(struct rule_set *set, struct rule_series *series);
/* Sends its phase. False if that is not due, or has to wait. */
bool rule_series_notify(struct rule_set *set, struct rule_series *series);
void rule_series_set_phase(struct rule_set *set, struct rule_series *series,
                           enum rule_phase phase);
/* Ends its alerts, and leaves it to rule_state_sweep(). */
void rule_series_retire(struct rule_set *set, struct rule_series *series,
                        const char *reason);

/* ==== Further news of an alert (rule_updates.c) =========================== */

/* Adds to the report of an end that a rule still fires for the series. */
void rule_update_end(struct rule_set *set, const struct rule_series *series,
                     struct rule_report *report);
/* Notes the value with which `firing` is being sent. */
void rule_update_begin(struct rule_series *series);
bool rule_is_much_worse(const struct rule_series *series, double value,
                        double told);
/* For a value of a firing series. Tells people if it is much worse. */
void rule_update_value(struct rule_set *set, struct rule_series *series,
                       double value);

/* ==== Lost readings (rule_readings.c) ===================================== */

struct behaviour rule_readings_behaviour(const struct rule_set *set,
                                         const struct rule_series *series);
/* Learns from the newest of `delays_s`, which has just been set. */
void rule_readings_note_burst(struct rule_series *series, int64_t now_s);
/* By how much the next batch can exceed the usual delay. */
int64_t rule_readings_extra_delay_s(const struct rule_series *series);
/* The time after which the next value is overdue; 0: never. */
int64_t rule_readings_hold_s(const struct rule_set *set,
                             const struct rule_series *series);
/* Whether a series that repeats its value had stopped doing so by then. */
bool rule_readings_is_stale(const struct rule_set *set,
                            const struct rule_series *series, int64_t time_ms);
void rule_readings_check(struct rule_set *set, int64_t now_s);
struct alert_key rule_readings_key(const struct rule_set *set,
                                   const struct rule_series *series);
void rule_readings_list(struct rule_set *set, const struct rule_series *series);
struct rule_report rule_readings_report(struct rule_set *set,
                                        const struct rule_series *series);
/* `remark` is appended to the message. */
void rule_readings_notify(struct rule_set *set, struct rule_series *series,
                          unsigned withheld, const char *remark);
/* `reason` is NULL if a value has arrived. */
void rule_readings_end_loss(struct rule_set *set, struct rule_series *series,
                            const char *reason);

#endif
