/*
 * rule_watch.c: reports the rules that cannot fire.
 *
 * Module: recorder/rules. Spec: spec/notification-targets.md 6.2. The alerts
 * are the only record of what was reported, so a restart repeats nothing.
 */
#include <ctype.h>

#include "directories.h"
#include "day_files.h"
#include "rule_gate_private.h"
#include "settings.h"
#include "unprotected.h"
#include "value_math.h"
#include "wall_clock.h"

#define PREFIX           "rule:"
#define ROWS_WAIT_S      3600
#define STREAM_WAIT_S    21600 /* a stream may consist of a leak sensor */
#define PAIRING_S        300   /* until a missing partner has been noticed */
#define DENIAL_S         86400
#define MISFIT_GONE_S    (INT64_C(7) * 86400)
#define QUOTATION_SIZE   140
#define VETTED_ROW_COUNT 20000 /* of each stream, while the recorder waits */
#define SEARCH_MAX       3 /* the first may precede the storing of the rows */
#define TITLE_SIZE       160

/* The first series of a rule whose values have the wrong type. */
struct rule_misfit {
    int64_t seen_s;
    int64_t noticed_s; /* in the run; or -1 */
    char stream[STREAM_NAME_SIZE];
    char label[ALERT_TEXT_SIZE];
    char value[RULE_VALUE_SIZE]; /* empty until it has been seen in this run */
};

struct rule_review {
    struct rule_set *set;
    struct hook *hook;
};

/* ---- text in place of numbers ------------------------------------------- */

static bool has_decimal_comma(struct qres_cell text) {
    const uint8_t *comma = memchr(text.text, ',', text.size);

    return comma != NULL && comma != text.text &&
           comma + 1 != text.text + text.size && isdigit(comma[-1]) &&
           isdigit(comma[1]) && (isdigit(*text.text) || *text.text == '-');
}

static bool choose_misfit(struct rule *rule, const char *stream,
                          const char *label, int64_t seen_s) {
    struct rule_misfit *misfit = rule->misfit;

    if (misfit == NULL && (misfit = malloc(sizeof *misfit)) == NULL) {
        return false;
    }
    *misfit = (struct rule_misfit){seen_s, .noticed_s = -1};
    (void)snprintf(misfit->stream, sizeof misfit->stream, "%s", stream);
    (void)snprintf(misfit->label, sizeof misfit->label, "%s", label);
    rule->misfit = misfit;
    return true;
}

static bool is_misfit(const struct rule *rule, const char *stream,
                      const char *label) {
    return rule->misfit != NULL && strcmp(rule->misfit->label, label) == 0 &&
           strcmp(rule->misfit->stream, stream) == 0;
}

void rule_note_misfit(const struct rule_binding *binding,
                      const struct rule_sample *sample, const char *label) {
    struct rule *rule = binding->rule;
    const struct rule_row *row = sample->row;
    struct rule_value value;
    char text[RULE_VALUE_SIZE];

    /* A pattern also matches fields that are meant to be text. */
    if ((sample->value->type == SERIES_STRING
             ? binding->is_pattern && !has_decimal_comma(sample->value->text)
             : binding->is_pattern || sample->is_unknown) ||
        !(rule->misfit == NULL ? choose_misfit(rule, row->stream, label, 0)
                               : is_misfit(rule, row->stream, label))) {
        return;
    }
    rule->misfit->seen_s = row->now_s;
    if (rule->misfit->value[0] == '\0') {
        rule_value_keep(&value, sample->value);
        (void)snprintf(rule->misfit->value, sizeof rule->misfit->value, "%s",
                       rule_value_text(&value, text));
    }
}

static void forget_misfit(struct rule *rule) {
    free(rule->misfit);
    rule->misfit = NULL;
}

/* ---- alerts ------------------------------------------------------------- */

/* Each text starts with this, which tells later runs whether it was edited. */
static const char *quote_rule(const struct rule *rule,
                              char out[QUOTATION_SIZE]) {
    char text[QUOTATION_SIZE - sizeof "the rule \"\" "];

    rule_text_copy(rule->setting->text, text, sizeof text);
    for (char *at; (at = strpbrk(text, "\t\n")) != NULL;) {
        *at = ' ';
    }
    (void)snprintf(out, QUOTATION_SIZE, "the rule \"%s\" ", text);
    return out;
}

static const char *word_title(struct qres_cell name, const char *words,
                              char out[TITLE_SIZE]) {
    (void)snprintf(out, TITLE_SIZE, "The rule %.*s %s", (int)name.size,
                   (const char *)name.text, words);
    return out;
}

void rule_watch_raise(struct hook *hook, const struct rule *rule,
                      const char *cause, const char *words,
                      const char *problem) {
    char quotation[QUOTATION_SIZE];
    char title[TITLE_SIZE];

    unprotected_raise(
        hook, cause,
        word_title(qres_cell_of(rule->setting->name), words, title), "%s%s: %s",
        quote_rule(rule, quotation), words, problem);
}

const char *rule_word_failure(const struct rule *rule) {
    return rule->match == MATCH_FIELD && rule->counts[RULE_FIRING] != 0
               ? "compares with another type"
               : "cannot fire";
}

static void raise_problem(struct hook *hook, const struct rule *rule,
                          const char *cause, bool is_partial,
                          const char *problem) {
    rule_watch_raise(
        hook, rule, cause,
        is_partial ? "misses some series" : rule_word_failure(rule), problem);
}

void rule_watch_end(struct hook *hook, const char *cause, const char *words,
                    const char *remark) {
    const char *start = cause + strlen(PREFIX);
    const struct qres_cell name = {(const uint8_t *)start, strcspn(start, ":")};
    char title[TITLE_SIZE];

    unprotected_end(hook, cause, word_title(name, words, title),
                    "the rule %.*s %s%s", (int)name.size, start, words, remark);
}

void rule_note_review(struct rule_set *set, const struct rule *rule,
                      bool has_finished) {
    const char *cause = STATE_PATH(PREFIX "%s:late-rows", rule->setting->name);

    if (has_finished) {
        rule_watch_end(set->hook, cause, "checks late rows again", "");
    } else {
        rule_watch_raise(set->hook, rule, cause, "cannot check late rows",
                         "the process that reads them keeps failing; see the "
                         "log, and check the free memory");
    }
}

/* Ends the alert of an edited rule, and recalls the series of any other. */
static void restore_alert(void *context, struct alert *alert) {
    const struct rule_review *review = context;
    const char *name = alert->key.series + strlen(PREFIX);
    const char *stream = strchr(name, ':');
    const char *label = stream != NULL ? strchr(++stream, ':') : NULL;
    char quotation[QUOTATION_SIZE];

    if (strcmp(alert->key.series, RULES_LOCKED_CAUSE) == 0) {
        unprotected_end(review->hook, RULES_LOCKED_CAUSE,
                        "The recorder has started",
                        "no other recorder keeps this one from starting");
        return;
    }
    for (size_t i = 0; i < review->set->rules.count; i++) {
        struct rule *rule = &review->set->rules.items[i];

        (void)quote_rule(rule, quotation);
        if (strncmp(alert->text, quotation, strlen(quotation)) == 0) {
            if (strstr(alert->key.series, ":" RULE_UNIT_WORD) != NULL) {
                rule->has_unit_alert = true;
            } else if (label != NULL && rule->misfit == NULL) {
                (void)choose_misfit(
                    rule, STATE_PATH("%.*s", (int)(label - stream), stream),
                    label + 1, alert->raised_s);
            }
            return;
        }
    }
    rule_watch_end(review->hook, alert->key.series, "was changed or removed",
                   "; if it still cannot fire, that will be reported again");
}

void rule_watch_open(struct rule_set *set, struct hook *hook) {
    struct rule_review review = {set, hook};

    unprotected_visit(hook, PREFIX, restore_alert, &review);
}

/* ---- one ID or class in several domains --------------------------------- */

/*
 * The tag that is meant to have one domain; or NULL. A wildcard, or any tag
 * `domain`, shows that the choice is deliberate.
 */
static const char *find_narrow_tag(const struct rule_setting *setting) {
    const struct series_selector *selector = &setting->selector;
    /* A word such as `jammed` tells the domains of a class apart. */
    const bool seeks_word = !setting->is_no_data &&
                            setting->comparison->orders == RULE_EQUAL &&
                            !value_is_number(&setting->limit);
    const char *found = NULL;

    for (size_t i = 0; i < selector->tag_count; i++) {
        const struct selector_tag *tag = &selector->tags[i];

        if (qres_cell_is(tag->name, "domain")) {
            return NULL;
        }
        if (tag->is_negated || strchr(tag->pattern, PATTERN_ANY) != NULL) {
            continue;
        }
        if (qres_cell_is(tag->name, "entity_id")) {
            found = "entity_id";
        } else if (tag->is_class && !seeks_word && found == NULL) {
            found = "device_class";
        }
    }
    return found;
}

static void note_domain(struct rule *rule, struct qres_cell key) {
    struct series_key_reader reader;
    const struct qres_cell domain =
        series_key_value(&reader, key, qres_cell_of("domain"));
    char name[sizeof rule->domains[0]];

    rule_text_copy(
        STATE_PATH("%.*s", (int)domain.size, (const char *)domain.text), name,
        sizeof name);
    if (name[0] != '\0' && strcmp(name, rule->domains[0]) != 0) {
        rule_text_copy(name, rule->domains[rule->domains[0][0] != '\0'],
                       sizeof name);
    }
}

static void survey_domains(struct rule_set *set) {
    for (struct rule *rule = rule_set_next(set, NULL); rule != NULL;
         rule = rule_set_next(set, rule)) {
        memset(rule->domains, 0, sizeof rule->domains);
    }
    for (size_t i = 0; i < set->state.series.count; i++) {
        const struct rule_series *series = &set->state.series.items[i];
        struct rule *rule = series->rule;

        if (rule != NULL && rule->domains[1][0] == '\0' &&
            find_narrow_tag(rule->setting) != NULL) {
            note_domain(rule, rule_series_tags(set, series));
        }
    }
}

/* The condition whose value is meant as a series; or NULL. */
static const struct rule *find_comparison(const struct rule *rule) {
    while (rule != NULL && !rule->setting->is_limit_selector &&
           !rule->names_field) {
        rule = rule->second;
    }
    return rule;
}

const char *rule_find_warning(const struct rule *rule,
                              char out[HOOK_TEXT_SIZE]) {
    const struct rule *comparison = find_comparison(rule);

    if (comparison != NULL) {
        (void)snprintf(
            out, HOOK_TEXT_SIZE,
            "its value %.60s counts as text, because " RULE_SELECTOR_REMEDY,
            comparison->setting->limit_text);
        return out;
    }
    if (rule->domains[1][0] == '\0') {
        rule = rule->second;
    }
    if (rule == NULL || rule->domains[1][0] == '\0') {
        return NULL;
    }
    (void)snprintf(
        out, HOOK_TEXT_SIZE,
        "%s %s%s exists in both %s and %s; add domain=%s or domain=%s to "
        "the tags, or domain=* to keep all",
        rule->first != NULL ? "the" : "its", find_narrow_tag(rule->setting),
        rule->first != NULL ? " after \"and\"" : "", rule->domains[0],
        rule->domains[1], rule->domains[0], rule->domains[1]);
    return out;
}

/* ---- new rules ---------------------------------------------------------- */

struct stored_search {
    struct rule *rule;
    struct rule trial; /* notes how much of the rule the rows match */
    const char *field; /* a pattern; empty: any */
    bool has_number;   /* where the rule has a word */
    bool has_word;     /* as the name of a field */
};

static bool names_one_entity(const struct rule_setting *setting) {
    const char *tag = find_narrow_tag(setting);

    return tag != NULL && strcmp(tag, "entity_id") == 0;
}

static void note_stored_row(void *context, const struct series_row *row,
                            bool is_table) {
    struct stored_search *search = context;
    const struct rule_setting *setting = search->rule->setting;
    const bool is_selected = series_selector_has_device(
        &setting->selector, row->key, qres_cell_of(""));

    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];
        struct rule_sample sample = {.value = &field->value};

        search->has_word |= setting->is_limit_word &&
                            qres_cell_is(field->name, setting->limit_text);
        if (!is_selected ||
            (search->field[0] != '\0' &&
             !name_pattern_matches(search->field, field->name))) {
            continue;
        }
        search->has_number |= !rule_compare_sample(&search->trial, &sample);
        if (!is_table && names_one_entity(setting)) {
            note_domain(search->rule, row->key);
        }
    }
}

/* Sets `domains` and `names_field`, if the condition can have them. */
static void search_stored_rows(struct rule *rule, const char *state) {
    const struct rule_setting *setting = rule->setting;
    struct stored_search search = {rule, .trial = {.setting = setting}};
    struct recent_rows request = {.state = state,
                                  .end_s = wall_clock_s() + CADENCE_AHEAD_S,
                                  .row_count = VETTED_ROW_COUNT,
                                  .table_row_count = 1,
                                  .has_fields = true,
                                  .put = note_stored_row,
                                  .context = &search};
    struct dir_list streams;

    (void)archive_list_streams(&streams, state);
    while (((names_one_entity(setting) && rule->domains[1][0] == '\0') ||
            (setting->is_limit_word && search.trial.match != MATCH_VALUE)) &&
           (request.stream = dir_list_next(&streams)) != NULL) {
        if (stream_name_is_stored(request.stream) &&
            (search.field = rule_find_field(setting, state, request.stream)) !=
                NULL) {
            recent_rows_visit(&request);
        }
    }
    dir_list_close(&streams);
    rule->names_field = search.has_word && search.has_number &&
                        search.trial.match != MATCH_VALUE;
}

const char *rule_find_refusal(const struct rule_setting *setting,
                              const char *state, char out[HOOK_TEXT_SIZE]) {
    struct rule rule = {.setting = setting};
    struct rule second = {.setting = setting->second, .first = &rule};

    rule.second = setting->second != NULL ? &second : NULL;
    for (struct rule *each = &rule; each != NULL; each = each->second) {
        search_stored_rows(each, state);
    }
    return rule_find_warning(&rule, out);
}

static bool can_be_refused(const struct rule_setting *setting) {
    while (setting != NULL && !setting->is_limit_word &&
           !setting->is_limit_selector && !names_one_entity(setting)) {
        setting = setting->second;
    }
    return setting != NULL;
}

struct quotation_search {
    char quotation[QUOTATION_SIZE];
    bool is_found;
};

static void seek_quotation(void *context, struct alert *alert) {
    struct quotation_search *search = context;

    search->is_found |=
        alert->key.kind == ALERT_UNPROTECTED &&
        strncmp(alert->text, search->quotation, strlen(search->quotation)) == 0;
}

/* A rule that has run has series, or else an alert that it cannot fire. */
static bool has_run(const struct rule_state *saved,
                    const struct rule_setting *setting, const char *state) {
    struct quotation_search search = {0};
    struct alert_list alerts = {0};

    for (size_t i = 0; i < saved->series.count; i++) {
        if (rule_state_subject(saved, &saved->series.items[i]).fingerprint ==
            setting->fingerprint) {
            return true;
        }
    }
    (void)quote_rule(&(struct rule){.setting = setting}, search.quotation);
    alert_journal_read(state, &alerts);
    alert_list_visit_active(&alerts, seek_quotation, &search);
    alert_list_free(&alerts);
    return search.is_found;
}

bool rule_watch_vet(const struct settings *settings, const char *state,
                    char *reason, size_t reason_size) {
    const char *refusal = NULL;
    struct rule_state saved = {0};
    char text[HOOK_TEXT_SIZE];

    for (const struct rule_setting *rule = settings->rules;
         rule != NULL && refusal == NULL; rule = rule->next) {
        if (!can_be_refused(rule)) {
            continue;
        }
        if (saved.series.count == 0) {
            rule_set_read_state(&saved, STATE_PATH(RULE_STATE_PATH, state));
        }
        refusal = has_run(&saved, rule, state)
                      ? NULL
                      : rule_find_refusal(rule, state, text);
        if (refusal != NULL) {
            (void)snprintf(reason, reason_size, "invalid rule %s: %s",
                           rule->name, refusal);
        }
    }
    rule_state_free(&saved);
    return refusal == NULL;
}

/* ---- reviews ------------------------------------------------------------ */

static void review_misfit(struct rule_set *set, struct rule *rule,
                          int64_t run_s) {
    struct rule_misfit *misfit = rule->misfit;
    const char *series = STATE_PATH("%s:%s", misfit->stream, misfit->label);
    const char *cause = STATE_PATH(PREFIX "%s:%s", rule->setting->name, series);
    struct rule_series *known =
        rule_find_series(set, rule, misfit->stream, misfit->label);

    misfit->noticed_s = misfit->noticed_s < 0 ? run_s : misfit->noticed_s;
    /* Under a threshold, a known series loses its readings instead. */
    if (known != NULL &&
        rule_try_value(set, known, &known->value) != FIT_OTHER_TYPE) {
        rule_watch_end(set->hook, cause, "checks a further series",
                       STATE_PATH(": %s no longer sends %s", series,
                                  rule->setting->comparison->is_for_states
                                      ? "another type"
                                      : "text"));
        forget_misfit(rule);
    } else if (wall_clock_s() - misfit->seen_s > MISFIT_GONE_S &&
               run_s >= ROWS_WAIT_S) {
        rule_watch_end(set->hook, cause, "has lost a series that sent text",
                       STATE_PATH(": %s has sent nothing for a week", series));
        forget_misfit(rule);
    } else if (run_s - misfit->noticed_s >= ROWS_WAIT_S &&
               misfit->value[0] != '\0' && rule->match == MATCH_VALUE) {
        raise_problem(
            set->hook, rule, cause,
            known == NULL || rule_count_series(rule) > 1,
            known != NULL
                ? STATE_PATH(
                      "%.100s sends \"%s\", which has another type than the "
                      "rule's value; check the sensor and that value",
                      series, misfit->value)
                : STATE_PATH("%.100s sends text such as \"%s\", as others "
                             "may; make it send numbers, or exclude it "
                             "with a tag",
                             series, misfit->value));
    }
}

/* NULL also if the rule's own events tell the problem. */
static const char *find_problem(const struct rule *rule,
                                char text[HOOK_TEXT_SIZE]) {
    const char *problem = rule_explain(rule, text);

    if (rule->spares.denied_s != 0 &&
        llabs(wall_clock_s() - rule->spares.denied_s) < DENIAL_S) {
        return "too many of its series are beyond a limit of the recorder; "
               "raise max-series or max-streams, or remove tags whose values "
               "keep changing";
    }
    if (rule->has_unit_alert && rule_count_series(rule) == 0) {
        return NULL;
    }
    if (rule->match != MATCH_VALUE &&
        (rule->setting->is_no_data || rule->lost_count != 0 ||
         rule->has_unit_alert ||
         (rule->misfit != NULL && rule->setting->comparison->is_for_states))) {
        return NULL;
    }
    if (problem == text && rule->match == MATCH_FIELD && rule->misfit != NULL &&
        rule->misfit->value[0] != '\0') {
        (void)snprintf(strchr(text, '\0'), HOOK_TEXT_SIZE - strlen(text),
                       "; it has had text such as \"%s\"", rule->misfit->value);
    }
    return problem;
}

static void review_rule(struct rule_set *set, struct rule *rule,
                        int64_t run_s) {
    const char *cause = STATE_PATH(PREFIX "%s", rule->setting->name);
    bool lacks_room = rule->spares.denied_s != 0;
    bool is_suspect = rule->match != MATCH_NOTHING || rule->near.hint[0] != 0;
    char text[HOOK_TEXT_SIZE];
    const char *problem;

    rule->streamless_s = is_suspect ? rule->streamless_s : run_s;
    problem = find_problem(rule, text);
    if (problem == NULL) {
        rule->sound_s = run_s;
        rule->spares.denied_s = 0;
        /* Only a value of this run shows that a restored problem is over. */
        if (rule->match == MATCH_VALUE &&
            (rule->second == NULL ||
             (rule->second->match == MATCH_VALUE && run_s >= PAIRING_S))) {
            rule_watch_end(set->hook, cause, "is in effect",
                           ": it receives values that it can check");
        }
    } else if (lacks_room || run_s - rule->sound_s >= STREAM_WAIT_S ||
               run_s - i64_max(rule->sound_s, rule->streamless_s) >=
                   ROWS_WAIT_S) {
        raise_problem(set->hook, rule, cause,
                      lacks_room || problem == rule->unpaired, problem);
    }
}

/* A rule that began without stored rows learns here what its word is. */
static void review_word(const struct rule_set *set, struct rule *rule) {
    for (; rule != NULL; rule = rule->second) {
        if (rule->setting->is_limit_word && rule->match == MATCH_FIELD &&
            !rule->names_field && rule->search_count < SEARCH_MAX) {
            rule->search_count++;
            search_stored_rows(rule, set->directory);
        }
    }
}

void rule_watch_review(struct rule_set *set, int64_t run_s) {
    set->reviewed_s = run_s;
    survey_domains(set);
    for (size_t i = 0; set->scan == NULL && i < set->rules.count; i++) {
        struct rule *rule = &set->rules.items[i];
        const char *name = rule->setting->name;
        const char *cause = STATE_PATH(PREFIX "%s:domains", name);
        char text[HOOK_TEXT_SIZE];
        const char *warning;

        review_word(set, rule);
        warning = rule_find_warning(rule, text);
        if (find_comparison(rule) != NULL) {
            rule_watch_raise(set->hook, rule,
                             STATE_PATH(PREFIX "%s:value", name),
                             "compares with text", warning);
            continue;
        }
        if (rule->has_unit_alert) {
            rule_units_review(set, rule);
        }
        review_rule(set, rule, run_s);
        if (warning != NULL) {
            rule_watch_raise(set->hook, rule, cause, "matches several domains",
                             warning);
        } else {
            rule_watch_end(set->hook, cause,
                           "no longer matches several domains", "");
        }
        if (rule->misfit != NULL) {
            review_misfit(set, rule, run_s);
        }
    }
}
