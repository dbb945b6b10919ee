/*
 * device_outlook.c: derives from a device's series when it should report.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md 6.
 */
#include "behaviour_table.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

/* Beside a state, rarer readings may only accompany its changes. */
#define INDEPENDENT_GAP_S (8 * 3600)

/* ---- names -------------------------------------------------------------- */

static bool is_listed_word(const char *list, const uint8_t *word, size_t size) {
    for (const char *at = list; *at != '\0'; at += strcspn(at, " ") + 1) {
        if (strcspn(at, " ") == size &&
            strncasecmp(at, (const char *)word, size) == 0) {
            return true;
        }
    }
    return false;
}

struct qres_cell name_find_word(struct qres_cell name, const char *list) {
    for (size_t at = 0, end = 0; at < name.size; at = ++end) {
        while (end < name.size && isalnum(name.text[end])) {
            end++;
        }
        if (is_listed_word(list, name.text + at, end - at)) {
            return (struct qres_cell){name.text + at, end - at};
        }
    }
    return (struct qres_cell){NULL, 0};
}

/* ---- devices ------------------------------------------------------------ */

struct field_survey {
    bool has_any;
    bool has_state;           /* that changes */
    struct behaviour newest;  /* of the telling fields */
    struct behaviour trigger; /* the newest such state that is not paced */
};

/* Whether the field changes, or has a setting. */
static bool is_telling(const struct behaviour *field, bool is_entity) {
    return field->is_exempt ? is_entity
                            : !field->is_constant || field->has_set_hold;
}

static struct field_survey survey_fields(const struct behaviour_table *table,
                                         uint32_t first, bool is_entity) {
    struct field_survey survey = {0};

    for (uint32_t i = first; i != NAME_NONE; i = table->entries.items[i].next) {
        const struct behaviour field = behaviour_table_at(table, i);

        survey.has_any |= field.seen_s != 0 || field.is_exempt;
        if (field.seen_s > survey.newest.seen_s &&
            is_telling(&field, is_entity)) {
            survey.newest = field;
        }
        if (field.kind == VALUE_STATE && !field.is_constant) {
            survey.has_state = true;
            if (!field.is_paced && field.seen_s > survey.trigger.seen_s) {
                survey.trigger = field;
            }
        }
    }
    return survey;
}

/* The field with the shortest hold is the first to reveal an outage. */
static void consider_hold(struct device_outlook *outlook,
                          const struct behaviour *field) {
    if (field->hold_s != 0 &&
        (outlook->hold_s == 0 || field->hold_s < outlook->hold_s)) {
        outlook->hold_s = (uint32_t)field->hold_s;
        outlook->gap_s = (uint32_t)field->gap_s;
        outlook->is_counter = field->kind == VALUE_COUNTER;
        outlook->is_mature = field->is_mature && !field->has_set_hold;
        outlook->is_certain = field->has_set_hold || field->has_heartbeat;
    } else if (outlook->gap_s == 0) {
        outlook->is_mature = field->is_mature;
        outlook->gap_s = (uint32_t)field->gap_s;
        outlook->is_counter = field->kind == VALUE_COUNTER;
    }
}

/* A constant such as online=1, which is sampled in rows of its own. */
static bool is_sign_of_life(const struct behaviour *field,
                            const struct behaviour *newest) {
    return field->reporting == REPORTING_SAMPLED &&
           !behaviour_is_overdue(field, newest->seen_s) &&
           (field->seen_s > newest->seen_s || 2 * field->gap_s < newest->gap_s);
}

static void consider_field(struct device_outlook *outlook,
                           const struct field_survey *survey,
                           struct behaviour field, struct qres_cell name) {
    bool is_attribute =
        survey->newest.seen_s != 0 && !is_telling(&field, outlook->is_entity) &&
        (outlook->is_entity || !is_sign_of_life(&field, &survey->newest));
    bool is_companion = field.seen_s == survey->trigger.seen_s &&
                        field.interval_s == survey->trigger.interval_s;

    outlook->quiet_s = (uint32_t)field.quiet_s;
    outlook->is_stated = field.is_stated;
    if (field.has_set_hold) {
        consider_hold(outlook, &field);
    } else if (field.has_bounds || field.is_stated) {
        /* Its rows are sampled, but arrive on change or with a heartbeat. */
        consider_hold(outlook,
                      &(struct behaviour){.has_heartbeat = true,
                                          .hold_s = field.quiet_s,
                                          .gap_s = field.quiet_s * 2 / 3});
    } else if (is_attribute) {
        if (field.has_heartbeat && !field.is_paced) {
            consider_hold(outlook, &field);
        }
    } else if (field.is_paced) {
        outlook->is_irregular &= is_companion;
    } else {
        if (survey->has_state && !field.has_heartbeat &&
            (field.gap_s > INDEPENDENT_GAP_S ||
             name_find_word(name, DIAGNOSTIC_WORDS).size != 0)) {
            field.hold_s = 0;
        }
        outlook->follows_use |= field.can_idle && !field.is_constant;
        consider_hold(outlook, &field);
    }
}

struct device_outlook device_outlook_find(const struct behaviour_table *table,
                                          const char *label) {
    uint32_t first = behaviour_table_first(table, label);
    struct device_outlook outlook = {0};
    struct field_survey survey;

    if (first == NAME_NONE) {
        return outlook;
    }
    outlook.is_entity =
        (table->entries.items[first].habits.traits & TRAIT_ENTITY) != 0;
    survey = survey_fields(table, first, outlook.is_entity);
    outlook.is_irregular = survey.has_any || outlook.is_entity;
    for (uint32_t i = first; i != NAME_NONE; i = table->entries.items[i].next) {
        const struct behaviour field = behaviour_table_at(table, i);
        uint32_t name = table->entries.items[i].field;

        if (field.seen_s != 0 && !field.is_exempt) {
            consider_field(&outlook, &survey, field,
                           name_table_at(&table->fields, name));
        }
    }
    outlook.follows_use &= outlook.is_irregular && outlook.hold_s == 0;
    if (!outlook.is_irregular && !outlook.is_certain) {
        outlook.hold_s = 0;
    }
    return outlook;
}
