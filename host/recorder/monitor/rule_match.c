/*
 * rule_match.c: finds the values of a row that rules name, and compares them.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 7.1.
 */
#include <strings.h>

#include "analysis_hourly.h"
#include "databases.h"
#include "device_message.h"
#include "recorder_monitor_private.h"
#include "rule_set.h"
#include "settings.h"
#include "text_csv.h"
#include "value_math.h"

#define NEAR_TRIES_MAX 2000 /* names, so that a typo does not slow ingestion */

/* ---- typos -------------------------------------------------------------- */

static void note_match(struct rule *rule, enum rule_match match) {
    if (match > rule->match) {
        rule->match = match;
        rule->near = (struct near_word){0};
        rule->near_tries = 0;
    }
}

static void suggest_name(struct rule *rule, enum rule_match match,
                         struct qres_cell typed, struct qres_cell name) {
    if (rule->match == match && rule->near_tries < NEAR_TRIES_MAX) {
        char label[SERIES_LABEL_SIZE];

        (void)series_name_label(name, qres_cell_of(""), label);
        rule->near.typed = (const char *)typed.text;
        rule->near.size = typed.size;
        rule->near_tries++;
        near_word_try(&rule->near, label);
    }
}

const char *rule_explain(const struct rule *rule, char out[HOOK_TEXT_SIZE]) {
    static const char *const problems[] = {
        "its stream has had no rows yet; if this lasts, check the stream name",
        "no row of its stream has had these tags; check the tags",
        "no selected row has had this field; check the field name",
        "the field has had no value of this type; check the rule's value"};

    if (rule->is_overfull) {
        return "some series are not checked, because all rules together cover "
               "200,000; select fewer with tags";
    }
    if (rule->match == MATCH_VALUE ||
        (rule->match != MATCH_FIELD && rule_count_series(rule) != 0)) {
        return NULL;
    }
    (void)snprintf(out, HOOK_TEXT_SIZE, "%s%s", problems[rule->match],
                   rule->near.hint);
    return out;
}

/* ---- streams ------------------------------------------------------------ */

/* Names may contain the separator, so each one in the target is tried. */
static const char *find_field(const char *state, const char *target,
                              const char *stream) {
    for (size_t at = 1; at < STREAM_NAME_SIZE && target[at] != '\0'; at++) {
        if (target[at] == ':' || target[at] == '.') {
            char typed[STREAM_NAME_SIZE] = "";

            memcpy(typed, target, at);
            if (database_names_stream(state, typed, stream)) {
                return target + at + 1 + strspn(target + at + 1, " ");
            }
        }
    }
    return NULL;
}

static uint32_t bind_stream(struct rule_set *set, const char *stream) {
    if (ARRAY_RESERVE(&set->binding_ends, 1) != QRES_OK ||
        ARRAY_RESERVE(&set->bindings, set->rules.count) != QRES_OK ||
        name_table_add(&set->streams, qres_cell_of(stream)) == NAME_NONE) {
        return NAME_NONE;
    }
    for (size_t i = 0; i < set->rules.count; i++) {
        struct rule *rule = &set->rules.items[i];
        const char *target = rule->setting->target;
        const char *field = find_field(set->hook->alerts.state, target, stream);
        const struct qres_cell typed = {(const uint8_t *)target,
                                        strcspn(target, ":.")};

        if (field != NULL) {
            set->bindings.items[set->bindings.count++] =
                (struct rule_binding){rule, qres_cell_of(field)};
            note_match(rule, MATCH_STREAM);
        }
        suggest_name(rule, MATCH_NOTHING, typed, qres_cell_of(stream));
    }
    set->binding_ends.items[set->binding_ends.count++] =
        (uint32_t)set->bindings.count;
    return set->streams.count - 1;
}

/* Returns the first binding of the stream. */
static uint32_t find_bindings(struct rule_set *set, const char *stream,
                              uint32_t *end) {
    uint32_t number = name_table_find(&set->streams, qres_cell_of(stream));

    number = number != NAME_NONE ? number : bind_stream(set, stream);
    *end = number != NAME_NONE ? set->binding_ends.items[number] : 0;
    return number != NAME_NONE && number != 0
               ? set->binding_ends.items[number - 1]
               : 0;
}

/* ---- values ------------------------------------------------------------- */

/* A number, a string or null. A word such as "none" can be a state. */
static struct series_value convert_value(const struct rule_setting *setting,
                                         struct series_value value) {
    if (value.type == SERIES_STRING) {
        struct qres_cell text = message_trim(value.text);

        value = device_message_value(text);
        if (value.type == SERIES_NULL && text.size != 0 &&
            setting->limit.type == SERIES_STRING) {
            value = value_of_text(text);
        }
    }
    return value.type == SERIES_BOOLEAN ? value_of_integer(value.integer)
                                        : value;
}

/* Integers beyond 2^53 would be rounded for a comparison with a float. */
static int compare_exactly(struct series_value a, struct series_value b) {
    struct series_value *real = a.type == SERIES_FLOAT ? &a : &b;
    int order = value_compare(&a, &b);

    if (order != 0 || a.type == b.type || real->type != SERIES_FLOAT ||
        real->real >= 0x1p64) {
        return order;
    }
    *real = real->real < 0
                ? value_of_integer((int64_t)real->real)
                : (struct series_value){SERIES_UNSIGNED,
                                        {.natural = (uint64_t)real->real}};
    return value_compare(&a, &b);
}

static unsigned find_order(const struct series_value *value,
                           const struct series_value *limit) {
    int order =
        value->type == SERIES_STRING && limit->type == SERIES_STRING &&
                value->text.size == limit->text.size
            ? strncasecmp((const char *)value->text.text,
                          (const char *)limit->text.text, limit->text.size)
            : compare_exactly(*value, *limit);

    return order < 0 ? RULE_BELOW : order > 0 ? RULE_ABOVE : RULE_EQUAL;
}

static void check_value(struct rule_set *set,
                        const struct rule_binding *binding,
                        struct qres_cell key, struct rule_sample sample) {
    struct rule *rule = binding->rule;
    const struct rule_setting *setting = rule->setting;
    struct series_value value = convert_value(setting, *sample.value);
    bool is_comparable =
        value.type != SERIES_NULL &&
        value_is_number(&value) == value_is_number(&setting->limit);
    char label[SERIES_LABEL_SIZE];
    const struct rule_subject subject = {setting->fingerprint, setting->name,
                                         sample.row->stream, label};
    struct rule_series *series;

    note_match(rule, is_comparable ? MATCH_VALUE : MATCH_FIELD);
    if (value.type == SERIES_NULL ||
        !(is_comparable || setting->comparison->is_for_states)) {
        return;
    }
    (void)series_name_label(binding->field, key, label);
    series = rule_state_claim(&set->state, &subject);
    if (series == NULL) {
        rule->has_warned &= rule->is_overfull;
        rule->is_overfull = true;
        return;
    }
    if (series->rule == NULL) {
        series->rule = rule;
        series->owner = set->owner;
        series->last_ms = sample.row->time_ms;
        rule->counts[RULE_OK]++;
    }
    sample.is_met = (setting->comparison->orders &
                     find_order(&value, series->phase == RULE_FIRING
                                            ? &setting->clear
                                            : &setting->limit)) != 0;
    rule_series_step(set, series, &sample);
}

static bool has_tags(struct rule *rule, struct qres_cell key) {
    bool is_selected =
        series_key_matches(key, rule->setting->tags, rule->setting->tag_count);

    note_match(rule, is_selected ? MATCH_TAGS : MATCH_STREAM);
    return is_selected;
}

static bool is_field(const struct rule_binding *binding,
                     struct qres_cell name) {
    suggest_name(binding->rule, MATCH_TAGS, binding->field, name);
    return qres_cell_same(name, binding->field);
}

void rule_set_put_series(struct rule_set *set, const struct rule_row *row,
                         const struct series_row *values) {
    uint32_t end;

    for (uint32_t i = find_bindings(set, row->stream, &end); i < end; i++) {
        const struct rule_binding *binding = &set->bindings.items[i];
        bool is_wanted = has_tags(binding->rule, values->key);

        for (size_t k = 0; is_wanted && k < values->field_count; k++) {
            if (is_field(binding, values->fields[k].name)) {
                check_value(
                    set, binding, values->key,
                    (struct rule_sample){row, &values->fields[k].value, false});
                break;
            }
        }
    }
}

static void check_cells(struct rule_set *set,
                        const struct rule_binding *binding,
                        const struct rule_row *row, struct qres_cell header,
                        struct qres_cell cells) {
    struct qres_cell name;
    struct series_value value = {.type = SERIES_STRING};

    while (qres_row_next_cell(&header, ',', &name) &&
           qres_row_next_cell(&cells, ',', &value.text)) {
        if (cell_unquote_into(&name, &set->unquoted) == QRES_OK &&
            is_field(binding, message_trim(name)) &&
            cell_unquote_into(&value.text, &set->unquoted) == QRES_OK) {
            check_value(set, binding, qres_cell_of(""),
                        (struct rule_sample){row, &value, false});
            return;
        }
    }
}

void rule_set_put_cells(struct rule_set *set, const struct rule_row *row,
                        struct qres_cell header, struct qres_cell cells) {
    uint32_t end;

    for (uint32_t i = find_bindings(set, row->stream, &end); i < end; i++) {
        if (has_tags(set->bindings.items[i].rule, qres_cell_of(""))) {
            check_cells(set, &set->bindings.items[i], row, header, cells);
        }
    }
}
