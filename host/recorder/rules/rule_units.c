/*
 * rule_units.c: tells the owner when a change of unit defeats a rule.
 *
 * Module: recorder/rules. Spec: spec/behaviour.md 9. The cause of each alert,
 * "rule:NAME:unit HASH STREAM SERIES", is its only record. HASH stands for the
 * unit that the rule was written for.
 */
#include "rule_gate_private.h"
#include "settings.h"
#include "unprotected.h"

#define CAUSE_PREFIX "rule:%s:" RULE_UNIT_WORD
#define HASH_DIGITS  8
#define REPORTED_MAX 1000 /* so that other alerts still find room */

/* The alerts of one rule. */
struct unit_review {
    struct rule_set *set;
    struct rule *rule;
    struct name_table *reported; /* see add_reported() */
    bool is_found;
};

struct unit_cause {
    uint32_t hash;
    char stream[STREAM_NAME_SIZE];
    const char *label;
    struct entity_view view;
};

static uint32_t hash_unit(const char *unit) {
    return (uint32_t)alert_hash(0, unit);
}

static struct unit_cause parse_cause(const struct unit_review *review,
                                     const struct alert *alert) {
    const char *start = strstr(alert->key.series, ":" RULE_UNIT_WORD);
    struct unit_cause cause = {0};
    char *at;
    size_t size;

    cause.hash = (uint32_t)strtoul(start + sizeof RULE_UNIT_WORD, &at, 16);
    at += *at == ' ';
    size = strcspn(at, " ");
    (void)snprintf(cause.stream, sizeof cause.stream, "%.*s", (int)size, at);
    cause.label = at + size + (at[size] == ' ');
    cause.view =
        entity_find(review->set->hook->behaviours, cause.stream, cause.label);
    return cause;
}

static void visit_alerts(struct unit_review *review, alert_visitor *visit) {
    unprotected_visit(review->set->hook,
                      STATE_PATH(CAUSE_PREFIX, review->rule->setting->name),
                      visit, review);
}

/* ---- raising ------------------------------------------------------------ */

/* Returns whether the pair of rule and entity is new, and within the limit. */
static bool add_reported(struct name_table *reported, const struct rule *rule,
                         const struct entity_track *entity) {
    const void *pair[] = {rule, entity};
    const struct qres_cell id = {(const uint8_t *)pair, sizeof pair};

    return reported->count < REPORTED_MAX &&
           name_table_find(reported, id) == NAME_NONE &&
           name_table_add(reported, id) != NAME_NONE;
}

static void note_reported(void *context, struct alert *alert) {
    struct unit_review *review = context;

    (void)add_reported(review->reported, review->rule,
                       parse_cause(review, alert).view.entity);
}

/* `old_unit` is NULL if the series has ended, and so still has that unit. */
static void report_change(struct rule_set *set, struct rule_series *series,
                          const struct entity_track *entity,
                          const char *old_unit, struct name_table *reported) {
    const struct rule_subject old = rule_state_subject(&set->state, series);
    const struct rule_setting *setting = series->rule->setting;
    struct rule *rule =
        series->rule->first != NULL ? series->rule->first : series->rule;
    bool follows = rule_find_series(set, series->rule, entity->table->stream,
                                    old.series) != NULL;
    struct display_name before;
    struct display_name after;
    char stream[STREAM_NAME_SIZE];

    display_name_find(&set->hook->names, old.stream, old.series, &before);
    display_name_find(&set->hook->names, entity->table->stream, old.series,
                      &after);
    old_unit = old_unit != NULL ? old_unit : before.unit;
    /* A value keeps its scale when it gains or loses a unit. */
    if ((follows && (setting->is_no_data || !value_is_number(&setting->limit) ||
                     old_unit[0] == '\0' || after.unit[0] == '\0' ||
                     strcmp(old_unit, after.unit) == 0)) ||
        !add_reported(reported, rule, entity)) {
        return;
    }
    rule->has_unit_alert = true;
    stream_name_list(set->directory, entity->table->stream, stream);
    rule_watch_raise(
        set->hook, rule,
        STATE_PATH(CAUSE_PREFIX "%0*x %s %s", rule->setting->name, HASH_DIGITS,
                   hash_unit(old_unit), old.stream, old.series),
        follows ? "compares another unit" : "has lost a series",
        STATE_PATH(
            "%.80s has changed from %s to %s; %s %s, or restore the unit",
            after.name, old_unit[0] != '\0' ? old_unit : "no unit",
            after.unit[0] != '\0' ? after.unit : "no unit",
            follows ? "convert the threshold" : "add a rule for the stream",
            follows ? setting->limit_text : stream));
}

/* Returns whether the series was retired. */
static bool follow_series(struct rule_set *set, struct rule_series *series,
                          struct name_table *reported) {
    const struct rule_subject subject = rule_state_subject(&set->state, series);
    const struct entity_view view =
        entity_find(set->hook->behaviours, subject.stream, subject.series);
    const struct entity_track *entity = view.entity;
    bool is_origin = entity != NULL && entity->origin != NULL &&
                     strcmp(entity->origin->stream, subject.stream) == 0;
    /* No rule was written for the unit of imported rows. */
    bool was_live = series->is_restored ? is_origin || !series->is_late
                                        : is_origin && !series->is_late;

    if (view.ended_s == 0) {
        if (is_origin && was_live && entity->origin == entity->table &&
            entity->origin_unit[0] != '\0' &&
            strcmp(entity->origin_unit, entity->unit) != 0 &&
            (strncmp(subject.series, "value{", strlen("value{")) == 0 ||
             strncmp(subject.series, "state{", strlen("state{")) == 0)) {
            report_change(set, series, entity, entity->origin_unit, reported);
        }
        return false;
    }
    /* After a crash, the rule can know of newer rows than the saved entity. */
    if (series->is_restored && series->last_ms / 1000 > view.ended_s) {
        return false;
    }
    if (was_live && entity != NULL && entity->table != NULL) {
        report_change(set, series, entity, NULL, reported);
    }
    rule_series_retire(set, series, "the entity has changed its unit");
    return true;
}

bool rule_units_follow(struct rule_set *set) {
    struct behaviour_set *all = set->hook->behaviours;
    struct name_table reported = {0};
    bool has_retired = false;

    if (all == NULL || set->move_count == all->move_count ||
        set->scan != NULL) {
        return false;
    }
    set->move_count = all->move_count;
    for (size_t i = 0; i < set->rules.count; i++) {
        struct unit_review review = {set, &set->rules.items[i], &reported,
                                     false};

        if (review.rule->has_unit_alert) {
            visit_alerts(&review, note_reported);
        }
    }
    for (size_t i = 0; i < set->state.series.count; i++) {
        if (set->state.series.items[i].rule != NULL) {
            has_retired |=
                follow_series(set, &set->state.series.items[i], &reported);
        }
    }
    name_table_free(&reported);
    for (size_t i = 0; i < all->entities.count; i++) {
        all->entities.items[i].origin = NULL;
    }
    return has_retired;
}

/* ---- ending ------------------------------------------------------------- */

/* Whether only a rule that was written for the new stream checks the series. */
static bool has_next_rule(const struct unit_review *review,
                          const struct unit_cause *cause, const char *stream) {
    struct rule_set *set = review->set;

    for (size_t i = 0; i < set->rules.count; i++) {
        const struct rule *other = &set->rules.items[i];

        if (other->setting->comparison == review->rule->setting->comparison &&
            rule_find_series(set, other, stream, cause->label) != NULL &&
            !rule_setting_names_stream(other->setting, set->directory,
                                       cause->stream)) {
            return rule_find_series(set, review->rule, stream, cause->label) ==
                   NULL;
        }
    }
    return false;
}

static void review_unit_alert(void *context, struct alert *alert) {
    struct unit_review *review = context;
    struct hook *hook = review->set->hook;
    const struct unit_cause cause = parse_cause(review, alert);
    const struct entity_track *entity = cause.view.entity;
    struct display_name name;

    display_name_find(&hook->names, cause.stream, cause.label, &name);
    if (entity != NULL && cause.view.ended_s == 0 &&
        hash_unit(name.unit) == cause.hash) {
        rule_watch_end(
            hook, alert->key.series, "is in effect",
            STATE_PATH(": %s has its earlier unit again", name.name));
    } else if (entity != NULL && entity->table != NULL &&
               has_next_rule(review, &cause, entity->table->stream)) {
        rule_watch_end(hook, alert->key.series, "has a successor",
                       STATE_PATH(": another rule checks %s", name.name));
    } else {
        review->is_found = true;
    }
}

void rule_units_review(struct rule_set *set, struct rule *rule) {
    struct unit_review review = {set, rule, NULL, false};
    const struct behaviour_set *all = set->hook->behaviours;

    /* A change back must still find the alert, or it would raise another. */
    if (all != NULL && set->move_count == all->move_count) {
        visit_alerts(&review, review_unit_alert);
        rule->has_unit_alert = review.is_found;
    }
}
