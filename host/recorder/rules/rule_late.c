/*
 * rule_late.c: tells late rows from an import, and reports their excursions.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.9.
 */
#include "rule_late_private.h"

#include <inttypes.h>

#include "own_program.h"
#include "settings.h"
#include "wall_clock.h"

#define LATE_MAX_S       86400 /* an older sample makes its load an import */
#define LOAD_PAUSE_S     600   /* ends a load */
#define UPLOAD_PAUSE_S   60    /* between the requests of an upload */
#define BURST_PAUSE_S    10
#define LOOKBACK_S       3600 /* shows the range, and so the error codes */
#define ATTEMPT_MAX      4
#define REVIEW_SERIES    500                /* at most, for one child */
#define OUTPUT_SIZE      ((size_t)40 << 20) /* of one series */
#define NUMBER_TEXT_SIZE 24

/* The running child. */
struct late_review {
    struct rule_set *set;
    struct rule *rule; /* valid only in its generation of the set */
    unsigned generation;
    enum event_reach reach; /* the widest of this series' events so far */
    bool has_reported;
};

/* ---- loads -------------------------------------------------------------- */

static void forget_samples(struct late_load *load) {
    load->from_ms = load->to_ms = LATE_NONE;
    load->prompt_ms = load->withheld_ms = LATE_NONE;
    load->attempts = 0;
}

/* NULL without memory. */
static struct late_load *claim_load(struct rule_set *set,
                                    struct rule_series *series, int64_t now_s) {
    struct late_load *load = series->late;

    if (load == NULL) {
        load = series->late = calloc(1, sizeof *load);
        if (load == NULL) {
            return NULL;
        }
        forget_samples(load);
        set->state.has_loads = true;
    }
    if (llabs(now_s - load->seen_s) >= LOAD_PAUSE_S &&
        load->from_ms == LATE_NONE) {
        load->is_import = load->is_late = false;
        load->newest_ms = INT64_MIN;
    }
    if (now_s / UPLOAD_PAUSE_S != load->seen_s / UPLOAD_PAUSE_S) {
        rule_state_touch(&set->state, series);
    }
    load->seen_s = now_s;
    load->is_in_review = false;
    return load;
}

static void await_review(struct rule_set *set, struct rule_series *series,
                         int64_t from_ms, int64_t to_ms) {
    struct late_load *load = series->late;

    if (load->from_ms == LATE_NONE) {
        load->first_s = load->seen_s;
        load->to_ms = to_ms;
    }
    load->from_ms = i64_min(load->from_ms, from_ms);
    load->to_ms = i64_max(load->to_ms, to_ms);
    rule_state_touch(&set->state, series);
}

/* The last arrival of an import in the stream of the series, or NULL. */
static int64_t *find_import_s(struct rule_set *set,
                              const struct rule_series *series) {
    const char *stream = rule_state_subject(&set->state, series).stream;
    uint32_t number = name_table_find(&set->streams, qres_cell_of(stream));

    return number != NAME_NONE &&
                   ARRAY_PAD(&set->imports_s, (size_t)number + 1) == QRES_OK
               ? &set->imports_s.items[number]
               : NULL;
}

static void note_import(struct rule_set *set, struct rule_series *series,
                        const struct rule_row *row) {
    struct late_load *load = series->late;

    if (!load->is_import || load->to_ms != LATE_NONE) {
        load->is_import = true;
        forget_samples(load);
        rule_state_touch(&set->state, series);
    } else if (row->time_ms != load->mark_ms &&
               !rule_time_is_unset(row->time_ms)) {
        /* One old sample may be a retained message, or a wrong clock. */
        int64_t *import_s = find_import_s(set, series);

        if (import_s != NULL) {
            *import_s = row->now_s;
        }
    }
}

/* Whether the timestamp lies in the gap between an import and the live rows. */
static bool follows_import(const struct late_load *load, int64_t time_ms) {
    return time_ms > i64_min(load->to_ms, (load->seen_s + 1) * 1000) ||
           time_ms > load->newest_ms + i64_max(LATE_GAP_MS, 2 * load->step_ms);
}

void rule_late_note(struct rule_set *set, struct rule_series *series,
                    const struct rule_sample *sample, bool is_older) {
    const struct rule_row *row = sample->row;
    int64_t delay_s = row->now_s - row->time_ms / 1000;
    bool is_late = set->late_after_s != 0 && delay_s > set->late_after_s;
    /* A buffer can begin with rows that the device had already sent. */
    bool fills_gap =
        is_older && row->time_ms / 1000 > series->gap_s[0] - LOOKBACK_S &&
        row->time_ms / 1000 < series->gap_s[1] && series->gap_s[1] != 0;
    bool is_old = row->is_history || (delay_s > LATE_MAX_S && !fills_gap);
    struct late_load *load = series->late;

    if (is_older && !is_old && load != NULL && load->is_import) {
        if (follows_import(load, row->time_ms)) {
            load->seen_s = 0; /* the sample starts another load */
        } else if (!is_late &&
                   llabs(row->now_s - load->seen_s) < LOAD_PAUSE_S) {
            return; /* repaired rows must not prolong an import */
        }
    }
    if (series->rule->setting->is_no_data ||
        llabs(series->last_ms / 1000) >
            REPLAY_TIME_MAX_S - ALERT_EXPIRY_S * 3 ||
        (load = claim_load(set, series, row->now_s)) == NULL) {
        return;
    }
    if (set->late_after_s != 0 && (is_old || (is_late && load->is_import))) {
        note_import(set, series, row);
    }
    load->mark_ms = row->time_ms;
    load->is_late |= is_late;
    if (row->time_ms >= load->newest_ms) {
        load->step_ms =
            load->newest_ms != INT64_MIN
                ? i64_max(load->step_ms, row->time_ms - load->newest_ms)
                : 0;
        load->newest_ms = row->time_ms;
        load->newest_meets = is_older && sample->meets_limit;
    }
    /* A sample within the present condition can only make it worse. */
    if (is_older && sample->meets_limit && !load->is_import &&
        series->last_ms - row->time_ms <= ALERT_EXPIRY_S * 1000 &&
        (series->phase == RULE_OK || row->time_ms < series->since_ms ||
         rule_is_worse(series->rule->setting, sample->number, series->worst))) {
        /* A gate can open at any time while the value holds. */
        await_review(set, series, row->time_ms,
                     series->gate != NULL ? series->last_ms : row->time_ms);
        if (!is_late) {
            load->prompt_ms = i64_min(load->prompt_ms, row->time_ms);
        }
    }
}

void rule_late_withhold(struct rule_set *set, struct rule_series *series) {
    struct late_load *load = series->late;

    if (load != NULL && !load->is_import &&
        series->last_ms - series->since_ms <= ALERT_EXPIRY_S * 1000) {
        await_review(set, series, series->since_ms, series->since_ms);
        load->withheld_ms = i64_min(load->withheld_ms, series->since_ms);
    }
}

bool rule_late_continues_import(struct rule_set *set,
                                struct rule_series *series,
                                const struct rule_row *row) {
    struct late_load *load = series->late;
    const struct arrival_pace *pace = &series->pace;
    const int64_t delay_s = row->now_s - row->time_ms / 1000;
    const bool is_live =
        llabs(row->now_s - load->seen_s) >= BURST_PAUSE_S ||
        delay_s < BURST_PAUSE_S ||
        (pace->period_s != 0 && llabs(delay_s - pace->usual_delay_s) <=
                                    pace->period_s + BURST_PAUSE_S);

    /* The device's own rows follow an import that has supplied the last one. */
    if (load->is_import && load->to_ms == LATE_NONE &&
        load->newest_ms >= series->last_ms &&
        (is_live || row->time_ms - series->last_ms > LATE_GAP_MS)) {
        load->to_ms = series->last_ms;
        rule_state_touch(&set->state, series);
    }
    /* An import that is older than the series has not supplied its last row. */
    if (!load->is_import || is_live || load->mark_ms != series->last_ms) {
        return false;
    }
    load->mark_ms = load->newest_ms = row->time_ms;
    load->seen_s = row->now_s;
    return true;
}

void rule_late_cancel(struct rule_set *set, struct rule_series *series) {
    if (series->late != NULL && series->late->withheld_ms == LATE_NONE) {
        forget_samples(series->late);
        rule_state_touch(&set->state, series);
    }
}

/* ---- results ------------------------------------------------------------ */

struct overlap_search {
    const struct rule_setting *setting;
    struct alert_key key;
    int64_t start_s;
    int64_t end_s;
    int64_t withheld_ms;
    const struct alert *withheld;
    bool is_reported;
    const struct alert *worst_alert; /* of the reported ones that are over */
    double worst;                    /* its value */
};

static void check_overlap(void *context, struct alert *alert) {
    struct overlap_search *search = context;

    if (alert->start_s != search->start_s &&
        (alert->start_s >= search->end_s || alert->end_s <= search->start_s)) {
        return;
    }
    if (alert->start_s >= search->withheld_ms / 1000 &&
        strstr(alert->text, LATE_WORDS) != NULL) {
        search->withheld = alert;
    } else {
        const char *words = strstr(alert->text, RULE_WORST_WORDS);
        double worst =
            words != NULL ? strtod(words + strlen(RULE_WORST_WORDS), NULL) : 0;

        search->is_reported = true;
        if (words != NULL &&
            (search->worst_alert == NULL ||
             rule_is_worse(search->setting, worst, search->worst))) {
            search->worst_alert = alert;
            search->worst = worst;
        }
    }
}

/* For an excursion that people know of, but perhaps not how bad it was. */
static void correct_worst(struct late_review *review,
                          struct rule_series *series,
                          const struct replay_result *found,
                          const struct overlap_search *search) {
    const struct rule_excursion *excursion = &found->excursion;

    if (series->phase == RULE_FIRING && excursion->end_ms > series->since_ms) {
        rule_update_value(review->set, series, excursion->worst);
    } else if (search->worst_alert != NULL &&
               rule_is_much_worse(series, excursion->worst, search->worst)) {
        rule_series_correct_past(review->set, series, found,
                                 search->worst_alert);
        review->reach = review->has_reported ? review->reach : EVENT_TALLY;
        review->has_reported = true;
    }
}

static void report_excursion(struct late_review *review,
                             struct rule_series *series,
                             const struct replay_result *found) {
    const struct rule_excursion *excursion = &found->excursion;
    struct alert_list *list = &review->set->hook->alerts.list;
    struct late_load *load = series->late;
    struct overlap_search search = {
        series->rule->setting, rule_series_key(review->set, series),
        excursion->start_ms / 1000, excursion->end_ms / 1000,
        .withheld_ms = load->withheld_ms};
    struct alert *active = alert_list_find(list, &search.key);
    const enum event_reach reach =
        load->prompt_ms <= excursion->end_ms ? EVENT_FOR_ALL : EVENT_LATE;

    if (excursion->start_ms > load->to_ms ||
        excursion->end_ms < load->from_ms ||
        (review->set->late_after_s != 0 &&
         search.end_s < load->seen_s - LATE_MAX_S - LOOKBACK_S)) {
        return;
    }
    alert_list_visit_key(list, &search.key, false, check_overlap, &search);
    if (active != NULL) {
        check_overlap(&search, active);
    }
    if (search.is_reported) {
        correct_worst(review, series, found, &search);
        return;
    }
    /* A crash may have cost the list its newest alert, but not the series. */
    if (excursion->start_ms < series->ended_ms &&
        series->ended_ms <= i64_min(excursion->end_ms, load->withheld_ms)) {
        return;
    }
    /* A full list may have dropped the alert. */
    if (alert_list_may_lack(list, &search.key, search.end_s) &&
        excursion->start_ms < i64_min(series->ended_ms, load->withheld_ms)) {
        return;
    }
    if (load->withheld_ms < excursion->end_ms + 1000) {
        load->withheld_ms =
            i64_max(excursion->end_ms, excursion->start_ms + 1000);
    }
    rule_series_report_past(review->set, series, found, search.withheld, reach);
    if (!review->has_reported || review->reach != EVENT_FOR_ALL) {
        review->reach = reach;
    }
    review->has_reported = true;
}

/* A review that is not finished is repeated. */
static void finish_review(struct rule_set *set, struct rule_series *series,
                          bool is_complete) {
    if ((series->late->is_in_review && is_complete) ||
        series->late->attempts > ATTEMPT_MAX) {
        forget_samples(series->late);
    }
    rule_note_review(set, series->rule, true);
    rule_state_touch(&set->state, series);
}

static bool is_current(const struct late_review *review) {
    return review->generation == review->set->generation;
}

static void apply_result(struct late_review *review,
                         const struct replay_result *found) {
    struct rule_set *set = review->set;
    struct rule_series *series =
        rule_find_series(set, review->rule, found->stream, found->series);

    if (series == NULL || series->late == NULL ||
        series->late->from_ms == LATE_NONE) {
        review->has_reported = false;
        return;
    }
    if (found->kind < REPLAY_MET) {
        report_excursion(review, series, found);
        return;
    }
    /* The last event of a firing series must be `firing`. */
    if (review->has_reported && series->phase == RULE_FIRING &&
        (series->is_reported ||
         (series->is_withheld && review->reach == EVENT_LATE))) {
        rule_series_repeat(set, series, review->reach, false);
    }
    review->has_reported = false;
    finish_review(set, series,
                  found->kind == REPLAY_OK ||
                      (found->kind == REPLAY_MET &&
                       (found->excursion.start_ms > series->late->to_ms ||
                        rule_evaluate_open(set, series, &found->excursion))));
}

/* Reads whole series, or a stop could leave `recovered` as the last event. */
static size_t on_replay_output(void *context, void *output, size_t size) {
    const struct qres_cell all = {output, size};
    struct replay_result found;
    size_t end = 0;

    for (size_t at = 0; rule_result_take(all, &at, &found);) {
        end = found.kind >= REPLAY_MET ? at : end;
    }
    for (size_t at = 0; at < end && is_current(context) &&
                        rule_result_take(all, &at, &found);) {
        apply_result(context, &found);
    }
    return end;
}

static void log_failure(const struct rule *rule, const char *reason) {
    news("rule %s: cannot check the late rows: %s", rule->setting->name,
         reason);
}

static void on_replay_exit(void *context, const struct child_result *result) {
    struct late_review *review = context;

    if (result->has_failed && is_current(review) &&
        !uv_is_closing((const uv_handle_t *)&review->set->check)) {
        log_failure(review->rule, result->failure);
    }
    /* The journal prevents a second report. */
    alert_store_flush(&review->set->hook->alerts, review->set->hook->loop);
    free(review);
}

/* ---- reviews ------------------------------------------------------------ */

static int64_t choose_pause_s(const struct rule_series *series) {
    const struct late_load *load = series->late;

    /* The held value may be replaced by the next row of a slow upload, or by
     * that of a device whose clock was set back. */
    if (load->newest_meets && series->phase == RULE_OK &&
        series->rule->setting->duration_ms != 0) {
        return series->behind_s != 0 ? LOAD_PAUSE_S : UPLOAD_PAUSE_S;
    }
    return load->is_late ? UPLOAD_PAUSE_S : BURST_PAUSE_S;
}

static bool is_due(const struct rule_set *set, const struct rule_series *series,
                   int64_t now_s) {
    const struct late_load *load = series->late;

    /* A recovery that a silence has postponed must be sent first. */
    if (series->rule == NULL || load == NULL || load->from_ms == LATE_NONE ||
        (series->is_reported && series->phase == RULE_PENDING)) {
        return false;
    }
    if (set->has_input_ended) {
        return true;
    }
    if (load->attempts > ATTEMPT_MAX) { /* the child has kept failing */
        return llabs(now_s - load->first_s) >= LOAD_PAUSE_S;
    }
    if (load->is_in_review) {
        return llabs(now_s - load->first_s) >= set->sync_s + BURST_PAUSE_S;
    }
    return llabs(now_s - load->seen_s) >= choose_pause_s(series) ||
           llabs(now_s - load->first_s) >= LOAD_PAUSE_S;
}

/* A new series can have only recent rows in the import of its stream. */
static bool belongs_to_import(struct rule_set *set,
                              const struct rule_series *series) {
    const int64_t *import_s = find_import_s(set, series);

    return series->late->is_late && series->late->withheld_ms != LATE_NONE &&
           import_s != NULL && *import_s > series->late->first_s - LOAD_PAUSE_S;
}

/* A late sample of a second series can complete the condition of others. */
static void take_from_partner(struct rule_set *set, struct rule_series *series,
                              int64_t now_s) {
    const struct rule_series *second = rule_partner_find(set, series);

    if (second != NULL && !series->rule->setting->is_no_data &&
        is_due(set, second, now_s) &&
        claim_load(set, series, second->late->seen_s) != NULL &&
        !series->late->is_import) {
        await_review(set, series, second->late->from_ms, second->last_ms);
        series->late->mark_ms = series->last_ms;
        series->late->is_late |= second->late->is_late;
        series->late->prompt_ms =
            i64_min(series->late->prompt_ms, second->late->prompt_ms);
    }
}

/* Returns whether the samples that are due need the child. */
static bool prepare_review(struct rule_set *set, struct rule_series *series) {
    struct late_load *load = series->late;

    if (belongs_to_import(set, series)) {
        load->is_import = true;
    } else if (series->rule->first == NULL &&
               (series->rule->second == NULL ||
                rule_partner_find(set, series) != NULL)) {
        if (load->attempts > ATTEMPT_MAX) {
            rule_note_review(set, series->rule, false);
        }
        if (load->attempts <= ATTEMPT_MAX || !set->has_input_ended) {
            return true;
        }
    }
    forget_samples(load);
    rule_state_touch(&set->state, series);
    return false;
}

/* One pass serves all second series, of which thousands can be due at once. */
static void pass_to_partners(struct rule_set *set, int64_t now_s) {
    struct rule_series *all = set->state.series.items;
    size_t first = 0;

    while (
        first < set->state.series.count &&
        !(is_due(set, &all[first], now_s) && all[first].rule->first != NULL)) {
        first++;
    }
    for (size_t i = 0;
         first < set->state.series.count && i < set->state.series.count; i++) {
        take_from_partner(set, &all[i], now_s);
    }
    for (size_t i = first; i < set->state.series.count; i++) {
        if (is_due(set, &all[i], now_s) && all[i].rule->first != NULL) {
            (void)prepare_review(set, &all[i]);
        }
    }
}

static struct rule_subject name_partner(struct rule_set *set,
                                        struct rule_series *series) {
    const struct rule_series *partner = rule_partner_find(set, series);

    return partner != NULL ? rule_state_subject(&set->state, partner)
                           : (struct rule_subject){.stream = "", .series = ""};
}

/* The arguments of the child; see RULE_REPLAY_OPTION. */
struct replay_request {
    const char *words[7 + 3 * REVIEW_SERIES + 1];
    char numbers[3 + REVIEW_SERIES][NUMBER_TEXT_SIZE];
    size_t count; /* of series */
    int64_t from_s;
    int64_t end_s;
};

static const char *put_number(char out[NUMBER_TEXT_SIZE], int64_t number) {
    (void)snprintf(out, NUMBER_TEXT_SIZE, "%" PRId64, number);
    return out;
}

static void add_series(struct rule_set *set, struct rule_series *series,
                       struct replay_request *request, int64_t now_s) {
    struct late_load *load = series->late;
    const char **words = request->words + 7 + 3 * request->count;

    /* The last attempt uses whatever is stored. */
    load->attempts =
        (uint8_t)(set->has_input_ended || load->attempts > ATTEMPT_MAX
                      ? ATTEMPT_MAX + 1
                      : load->attempts + 1);
    load->is_in_review = true;
    load->first_s = now_s;
    words[0] = rule_state_subject(&set->state, series).series;
    words[1] =
        load->attempts > ATTEMPT_MAX
            ? ""
            : put_number(request->numbers[3 + request->count], load->mark_ms);
    words[2] = name_partner(set, series).series;
    request->from_s = i64_min(request->from_s, load->from_ms / 1000);
    request->end_s = i64_max(request->end_s, series->last_ms / 1000);
    request->count++;
}

/* One child reviews the due series of a rule and stream. */
static void fill_request(struct rule_set *set, struct rule_series *first,
                         struct replay_request *request, int64_t now_s) {
    const struct rule_series *end =
        set->state.series.items + set->state.series.count;
    const struct rule_setting *setting = first->rule->setting;
    const char **words = request->words;

    words[0] = set->directory;
    words[1] = setting->text;
    words[5] = rule_state_subject(&set->state, first).stream;
    words[6] = name_partner(set, first).stream;
    request->from_s = INT64_MAX;
    request->end_s = now_s;
    for (struct rule_series *series = first;
         series < end && request->count < REVIEW_SERIES; series++) {
        if (series->rule == first->rule && is_due(set, series, now_s) &&
            strcmp(rule_state_subject(&set->state, series).stream, words[5]) ==
                0 &&
            strcmp(name_partner(set, series).stream, words[6]) == 0 &&
            prepare_review(set, series)) {
            add_series(set, series, request, now_s);
        }
    }
    words[2] = put_number(request->numbers[0], request->from_s - LOOKBACK_S -
                                                   setting->duration_ms / 1000);
    words[3] = put_number(request->numbers[1], request->end_s + 1);
    words[4] = put_number(request->numbers[2], now_s);
}

static void start_review(struct rule_set *set, struct rule_series *first,
                         int64_t now_s) {
    struct replay_request *request = calloc(1, sizeof *request);
    struct late_review *review = calloc(1, sizeof *review);
    int result = UV_ENOMEM;

    if (request != NULL && review != NULL) {
        const struct child_config config = {.loop = set->hook->loop,
                                            .subcommand = RULE_REPLAY_OPTION,
                                            .arguments = request->words,
                                            .ends_with_parent = true,
                                            .output_max = OUTPUT_SIZE,
                                            .on_output = on_replay_output,
                                            .on_end = on_replay_exit,
                                            .context = review};

        fill_request(set, first, request, now_s);
        review->set = set;
        review->rule = first->rule;
        review->generation = set->generation;
        result = own_program_start(&set->review, config);
    }
    if (result != 0) {
        log_failure(first->rule, uv_strerror(result));
        free(review);
    }
    free(request);
}

void rule_late_tick(struct rule_set *set, int64_t now_s) {
    struct rule_state *state = &set->state;
    bool has_loads = state->has_loads;

    if (has_loads && set->review == NULL) {
        pass_to_partners(set, now_s);
    }
    state->has_loads = false;
    for (size_t i = 0; has_loads && i < state->series.count; i++) {
        struct rule_series *series = &state->series.items[i];

        if (set->review == NULL && is_due(set, series, now_s) &&
            prepare_review(set, series)) {
            start_review(set, series, now_s);
        }
        if (series->late != NULL && series->late->from_ms == LATE_NONE &&
            llabs(now_s - series->late->seen_s) >= LOAD_PAUSE_S) {
            free(series->late);
            series->late = NULL;
        }
        state->has_loads |= series->late != NULL;
    }
}
