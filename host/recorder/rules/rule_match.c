/*
 * rule_match.c: finds the values of a row that rules name, and compares them.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.1.
 */
#include <strings.h>

#include "analysis_hourly.h"
#include "databases.h"
#include "device_message.h"
#include "rule_gate_private.h"
#include "settings.h"
#include "text_csv.h"
#include "value_math.h"

#define NEAR_TRIES_MAX 2000 /* names, so that a typo does not slow ingestion */

/* ---- typos -------------------------------------------------------------- */

void rule_note_match(struct rule *rule, enum rule_match match) {
    if (match > rule->match) {
        rule->match = match;
        rule->near = (struct near_word){0};
        rule->near_tries = 0;
        rule->has_warned = false;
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

static void suggest_tags(struct rule *rule, struct qres_cell key,
                         struct qres_cell device_class) {
    const struct series_selector *selector = &rule->setting->selector;
    struct series_key_reader reader;

    for (size_t i = 0; i < selector->tag_count; i++) {
        const struct selector_tag *tag = &selector->tags[i];
        struct qres_cell value =
            selector_tag_value(tag, &reader, key, device_class);
        /* Home Assistant shows "sensor.freezer", but sends "freezer". */
        const char *dot = qres_cell_is(tag->name, "entity_id")
                              ? strchr(tag->pattern, '.')
                              : NULL;

        if (!tag->is_negated && !name_pattern_matches(tag->pattern, value)) {
            suggest_name(rule, MATCH_STREAM,
                         qres_cell_of(dot != NULL ? dot + 1 : tag->pattern),
                         value);
        }
    }
}

static bool is_either_word(struct series_value value, const char *one,
                           const char *other) {
    return value.type == SERIES_STRING && (scalar_is_word(value.text, one) ||
                                           scalar_is_word(value.text, other));
}

/* Home Assistant shows a door as "Open", but sends "on". */
static void note_value_match(struct rule *rule, struct series_value value,
                             bool is_comparable) {
    bool is_switch = is_either_word(value, "on", "off");
    const char *sent = is_switch                      ? "on or off"
                       : value.type == SERIES_BOOLEAN ? "true or false"
                       : value_is_number(&value)      ? "numbers such as 1"
                                                      : NULL;

    if (is_comparable && !(is_switch && is_either_word(rule->setting->limit,
                                                       "open", "closed"))) {
        rule_note_match(rule, MATCH_VALUE);
        return;
    }
    rule_note_match(rule, MATCH_FIELD);
    if (sent != NULL && rule->near.hint[0] == '\0') {
        (void)snprintf(rule->near.hint, sizeof rule->near.hint,
                       "; the device sends %s", sent);
    }
}

static bool has_literal_star(const struct series_selector *selector) {
    bool has_star = strchr(selector->target, '*') != NULL;

    for (size_t i = 0; i < selector->tag_count; i++) {
        has_star |= !selector->tags[i].is_negated &&
                    strchr(selector->tags[i].pattern, '*') != NULL;
    }
    return has_star;
}

static const char *explain_selector(const struct rule *rule,
                                    char out[HOOK_TEXT_SIZE]) {
    static const char *const problems[] = {
        ("its stream has had no rows since the start; if this lasts, check the "
         "stream name"),
        "no row of its stream has had these tags; check the tags",
        "no selected row has had this field; check the field name",
        ("the field has had no value of this type; check the sensor and the "
         "rule's value")};

    /* Its stored rows in the earlier unit can still match. */
    if (rule->has_unit_alert && rule->match != MATCH_FIELD &&
        rule_count_series(rule) == 0) {
        return "its entity has changed its unit; see the alert about this rule";
    }
    if (rule->match == MATCH_VALUE ||
        (rule->match != MATCH_FIELD && rule_count_series(rule) != 0)) {
        return NULL;
    }
    (void)snprintf(out, HOOK_TEXT_SIZE, "%s%s", problems[rule->match],
                   has_literal_star(&rule->setting->selector)
                       ? "; a * matches any text only without quotes"
                       : rule->near.hint);
    return out;
}

const char *rule_explain(const struct rule *rule, char out[HOOK_TEXT_SIZE]) {
    const char *problem = explain_selector(rule, out);
    char text[HOOK_TEXT_SIZE];

    if (rule->is_new) {
        return NULL;
    }
    if (problem != NULL || rule->second == NULL) {
        return problem;
    }
    problem = explain_selector(rule->second, text);
    if (problem == NULL) {
        return rule->unpaired;
    }
    (void)snprintf(out, HOOK_TEXT_SIZE, "in \"and %.80s\", %.300s",
                   rule->second->setting->text, problem);
    return out;
}

/* ---- streams ------------------------------------------------------------ */

const char *rule_find_field(const struct rule_setting *setting,
                            const char *state, const char *stream) {
    const char *field;

    if (setting->is_no_data &&
        series_selector_is_stream(&setting->selector, state, stream)) {
        return "";
    }
    field = series_selector_field(&setting->selector, state, stream);
    return field != NULL && field[0] != '\0' ? field : NULL;
}

bool rule_setting_names_stream(const struct rule_setting *setting,
                               const char *state, const char *stream) {
    return rule_find_field(setting, state, stream) != NULL ||
           (setting->second != NULL &&
            rule_find_field(setting->second, state, stream) != NULL);
}

bool rule_selects_subject(const struct rule_set *set,
                          const struct rule_setting *setting,
                          struct rule_subject subject) {
    const char *field =
        rule_find_field(setting, set->directory, subject.stream);
    const struct qres_cell key = device_key_of_label(subject.series);
    const struct qres_cell name = {
        (const uint8_t *)subject.series,
        (size_t)(incident_find_device(subject.series) - subject.series)};

    /* A rule without a field has one series for the stream, or each device. */
    return field != NULL && (field[0] == '\0') == (name.size == 0) &&
           (name.size != 0 ||
            setting->selector.has_braces == (subject.series[0] != '\0')) &&
           name_pattern_matches(field, name) &&
           series_selector_has_device(
               &setting->selector, key,
               display_names_class(set->names, subject.stream, key));
}

/* Quotes do not change the fingerprint. */
bool rule_was_narrowed(const struct rule *rule, struct rule_subject subject) {
    return has_literal_star(&rule->setting->selector) &&
           strchr(subject.series, '*') == NULL &&
           strstr(subject.stream, "%2A") == NULL;
}

static uint32_t bind_stream(struct rule_set *set, const char *stream) {
    if (ARRAY_RESERVE(&set->binding_ends, 1) != QRES_OK ||
        ARRAY_RESERVE(&set->bindings, 2 * set->rules.count) != QRES_OK ||
        name_table_add(&set->streams, qres_cell_of(stream)) == NAME_NONE) {
        return NAME_NONE;
    }
    /* A second condition comes first, so that it applies to its own row. */
    for (struct rule *rule = rule_set_next(set, NULL); rule != NULL;
         rule = rule_set_next(set, rule)) {
        const char *target = rule->setting->selector.target;
        const char *field =
            rule_find_field(rule->setting, set->directory, stream);
        const struct qres_cell typed = {(const uint8_t *)target,
                                        strcspn(target, ":.")};

        if (field != NULL) {
            set->bindings.items[set->bindings.count++] = (struct rule_binding){
                rule, qres_cell_of(field), strchr(field, PATTERN_ANY) != NULL,
                false};
            rule_note_match(rule, MATCH_STREAM);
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

struct rule_binding *rule_find_binding(struct rule_set *set, const char *stream,
                                       uint64_t fingerprint) {
    uint32_t end;

    for (uint32_t i = find_bindings(set, stream, &end); i < end; i++) {
        if (set->bindings.items[i].rule->setting->fingerprint == fingerprint) {
            return &set->bindings.items[i];
        }
    }
    return NULL;
}

/* A hash of its name; 0 for a shared stream. */
static uint32_t find_database(struct rule_set *set, const char *stream) {
    uint32_t number =
        name_table_find(&set->database_streams, qres_cell_of(stream));

    if (number == NAME_NONE && ARRAY_RESERVE(&set->databases, 1) == QRES_OK &&
        (number = name_table_add(&set->database_streams,
                                 qres_cell_of(stream))) != NAME_NONE) {
        struct stream_owner owner;

        (void)stream_owner_read(set->directory, stream, &owner,
                                &(struct fault){0});
        set->databases.items[set->databases.count++] =
            owner.database[0] != '\0'
                ? (uint32_t)alert_hash(0, owner.database) | 1
                : 0;
    }
    return number != NAME_NONE ? set->databases.items[number] : 0;
}

/* Whether only the default of all databases makes it select the stream. */
static bool is_implied(const struct rule_setting *setting, const char *stream) {
    const char *target = setting->selector.target;
    const char any[] = {'@', PATTERN_ANY, '\0'};

    return strchr(stream, '@') != NULL &&
           strcspn(target, any) >= strcspn(target, ":");
}

enum rule_kinship rule_relate_streams(struct rule_set *set,
                                      const struct rule_setting *setting,
                                      const char *first, const char *second) {
    const uint32_t own = find_database(set, first);
    const uint32_t other = find_database(set, second);

    if (own == other) {
        return strcmp(first, second) == 0 ? KIN_STREAM : KIN_DATABASE;
    }
    if (own == 0 || other == 0 ||
        strchr(setting->second->selector.target, '@') != NULL) {
        return KIN_SHARED;
    }
    return is_implied(setting, first) || is_implied(setting->second, second)
               ? KIN_NONE
               : KIN_REMOTE;
}

void rule_bind_streams(struct rule_set *set) {
    struct name_table known = set->streams;

    set->streams = (struct name_table){0};
    set->binding_ends.count = set->bindings.count = 0;
    for (uint32_t i = 0; i < known.count; i++) {
        (void)bind_stream(set, (const char *)name_table_at(&known, i).text);
    }
    name_table_free(&known);
    for (size_t i = 0; i < set->state.series.count; i++) {
        const struct rule_series *series = &set->state.series.items[i];
        const char *stream = rule_state_subject(&set->state, series).stream;
        uint32_t end = 0;

        for (uint32_t k = series->present_rows != 0
                              ? find_bindings(set, stream, &end)
                              : 0;
             k < end; k++) {
            struct rule_binding *binding = &set->bindings.items[k];

            binding->counts_absences |=
                binding->rule == series->rule && !binding->is_pattern;
        }
    }
}

/* ---- values ------------------------------------------------------------- */

/* Other words for null, such as "none", can be a state. */
static bool is_unknown_word(struct qres_cell text) {
    return scalar_is_word(text, "unavailable") ||
           scalar_is_word(text, "unknown") || scalar_is_word(text, "nan") ||
           scalar_is_word(text, "null");
}

/* A number, a string or null. */
static struct series_value convert_value(const struct rule_setting *setting,
                                         struct series_value value) {
    if (value.type == SERIES_STRING) {
        struct qres_cell text = message_trim(value.text);

        value = device_message_value(text);
        if (value.type == SERIES_NULL && text.size != 0 &&
            setting->limit.type == SERIES_STRING &&
            (!is_unknown_word(text) || is_unknown_word(setting->limit.text))) {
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

struct rule_series *rule_find_series(struct rule_set *set,
                                     const struct rule *rule,
                                     const char *stream, const char *label) {
    const struct rule_subject subject = {rule->setting->fingerprint,
                                         rule->setting->name, stream, label};
    struct rule_series *series = rule_state_find(&set->state, &subject);

    return series != NULL && series->rule != NULL ? series : NULL;
}

struct rule_series *rule_claim_series(struct rule_set *set, struct rule *rule,
                                      const char *stream, const char *label) {
    const struct rule_subject subject = {rule->setting->fingerprint,
                                         rule->setting->name, stream, label};
    struct rule_series *series = rule_state_claim(&set->state, &subject);

    if (series != NULL && series->rule == NULL) {
        series->rule = rule;
        series->owner = set->owner;
        series->node = (rule->first != NULL ? rule->first : rule)->node;
        rule->counts[RULE_OK]++;
    }
    return series != NULL && rule_gate_claim(series) ? series : NULL;
}

bool rule_compare_sample(struct rule *rule, struct rule_sample *sample) {
    const struct rule_setting *setting = rule->setting;
    struct series_value value = convert_value(setting, *sample->value);
    unsigned orders = setting->comparison->orders;
    bool is_comparable =
        value.type != SERIES_NULL &&
        (setting->is_no_data ||
         value_is_number(&value) == value_is_number(&setting->limit));

    if (rule->match != MATCH_VALUE) {
        note_value_match(rule, *sample->value, is_comparable);
    }
    sample->is_unknown = value.type == SERIES_NULL ||
                         !(is_comparable || setting->comparison->is_for_states);
    if (!sample->is_unknown && !setting->is_no_data) {
        sample->number = value_is_number(&value) ? value_to_real(&value) : 0;
        sample->meets_clear =
            (orders & find_order(&value, &setting->clear)) != 0;
        sample->meets_limit =
            sample->meets_clear &&
            (orders & find_order(&value, &setting->limit)) != 0;
    }
    return is_comparable || value.type == SERIES_NULL;
}

enum rule_fit rule_try_value(const struct rule_set *set,
                             struct rule_series *series,
                             const struct rule_value *kept) {
    const struct series_value value = rule_value_view(kept);
    const struct rule_probe probe = series->probe;
    struct rule rule = *series->rule; /* a trial is no match */
    struct rule_sample sample = {.value = &value};
    bool is_reading;

    if (!rule_compare_sample(&rule, &sample) && !sample.meets_clear) {
        return sample.is_unknown ? FIT_UNKNOWN : FIT_OTHER_TYPE;
    }
    is_reading = !sample.is_unknown && rule_probe_accept(set, series, &sample);
    series->probe = probe;
    return !is_reading          ? FIT_UNKNOWN
           : sample.meets_clear ? FIT_CONTINUES
                                : FIT_ENDS;
}

/* Returns the series of the field, or NULL. */
static struct rule_series *check_field(struct rule_set *set,
                                       const struct rule_binding *binding,
                                       const struct rule_row *row,
                                       struct qres_cell key,
                                       const struct series_field *field) {
    const struct rule_setting *setting = binding->rule->setting;
    struct rule_sample sample = {.row = row, .value = &field->value};
    bool has_type = rule_compare_sample(binding->rule, &sample);
    char label[SERIES_LABEL_SIZE];
    struct rule_series *series;

    if ((setting->is_no_data && (sample.is_unknown || row->is_retained)) ||
        (field->value.type == SERIES_STRING && field->value.text.size == 0)) {
        return NULL;
    }
    (void)series_name_label(field->name, key, label);
    if (!has_type &&
        (sample.is_unknown ||
         (!sample.meets_limit && binding->rule->match == MATCH_VALUE))) {
        rule_note_misfit(binding, &sample, label);
    }
    /* A rule does not miss the readings of a field that it never applied to. */
    series = sample.is_unknown && (!has_type || binding->is_pattern)
                 ? rule_find_series(set, binding->rule, row->stream, label)
                 : rule_admit_series(set, binding->rule, &sample, key, label);
    if (series != NULL) {
        set->on_sample(set, series, &sample);
    }
    return series;
}

/* For `no data` without a field, any row of a device or stream is a sample. */
static void check_presence(struct rule_set *set, struct rule *rule,
                           const struct rule_row *row, struct qres_cell key) {
    static const struct series_value null = {.type = SERIES_NULL};
    const struct rule_sample sample = {.row = row, .value = &null};
    char label[SERIES_LABEL_SIZE] = "";
    struct rule_series *series;

    if (row->is_retained) {
        return;
    }
    if (rule->setting->selector.has_braces) {
        (void)series_name_label(qres_cell_of(""), key, label);
    }
    rule_note_match(rule, MATCH_VALUE);
    series = rule_admit_series(set, rule, &sample, key, label);
    if (series != NULL) {
        set->on_sample(set, series, &sample);
    }
}

/* ---- rows --------------------------------------------------------------- */

static bool is_field(const struct rule_binding *binding,
                     struct qres_cell name) {
    if (binding->is_pattern) {
        return name_pattern_matches((const char *)binding->field.text, name);
    }
    suggest_name(binding->rule, MATCH_TAGS, binding->field, name);
    return qres_cell_same(name, binding->field);
}

/* Returns whether the rule needs the fields of the row. */
static bool check_device(struct rule_set *set,
                         const struct rule_binding *binding,
                         const struct rule_row *row, struct qres_cell key,
                         struct qres_cell device_class) {
    struct rule *rule = binding->rule;
    const bool is_selected =
        series_selector_has_device(&rule->setting->selector, key, device_class);

    rule_note_match(rule, is_selected ? MATCH_TAGS : MATCH_STREAM);
    if (rule->match == MATCH_STREAM && rule->near_tries < NEAR_TRIES_MAX) {
        suggest_tags(rule, key, device_class);
    }
    if (is_selected && binding->field.size == 0) {
        check_presence(set, rule, row, key);
    }
    return is_selected && binding->field.size != 0;
}

static void note_field_present(struct rule_binding *binding,
                               struct rule_series *series,
                               const struct series_row *values) {
    series->column_rows = 0; /* its stream may once have stored tables */
    if (series->absent_rows != 0 || values->field_count == 1) {
        series->present_rows = series->absent_rows = 0;
    } else if (series->present_rows < RULE_PRESENT_ROWS) {
        series->present_rows++;
        binding->counts_absences = !binding->is_pattern;
    }
}

/* A stream may alternate between tables, whose columns are then not lost. */
static void note_column_present(struct rule_series *series) {
    if (series->absent_rows == RULE_ABSENT_ROWS) {
        series->column_rows = RULE_COLUMN_INTERMITTENT;
    } else if (series->column_rows < RULE_COLUMN_ROWS) {
        series->column_rows++;
    }
    series->absent_rows = 0;
}

static void note_field_absent(struct rule_set *set,
                              const struct rule_binding *binding,
                              const struct rule_row *row,
                              struct qres_cell key) {
    char label[SERIES_LABEL_SIZE];
    struct rule_series *series;

    (void)series_name_label(binding->field, key, label);
    series = rule_find_series(set, binding->rule, row->stream, label);
    if (series != NULL && series->absent_rows < RULE_ABSENT_ROWS &&
        row->time_ms >= series->last_ms) {
        series->absent_rows++;
    }
}

/* The stream skips some rows, but a message needs the word of this one. */
static void note_state_word(struct rule_set *set, const struct rule_row *row,
                            const struct series_row *values,
                            const struct series_field *field) {
    if (field->value.type == SERIES_FLOAT &&
        (field->value.real == 0 || field->value.real == 1) &&
        values->field_count > 1 && set->hook != NULL &&
        qres_cell_is(field->name, "value")) {
        display_names_note(&set->hook->names, row->stream, values);
    }
}

static void check_fields(struct rule_set *set, struct rule_binding *binding,
                         const struct rule_row *row,
                         const struct series_row *values) {
    for (size_t i = 0; i < values->field_count; i++) {
        if (is_field(binding, values->fields[i].name)) {
            struct rule_series *series;

            note_state_word(set, row, values, &values->fields[i]);
            series =
                check_field(set, binding, row, values->key, &values->fields[i]);
            if (series != NULL) {
                note_field_present(binding, series, values);
            }
            if (!binding->is_pattern) {
                return;
            }
        }
    }
    if (binding->counts_absences && !row->is_retained) {
        note_field_absent(set, binding, row, values->key);
    }
}

void rule_check_row(struct rule_set *set, struct rule_binding *binding,
                    const struct rule_row *row, const struct series_row *values,
                    struct qres_cell device_class) {
    if (check_device(set, binding, row, values->key, device_class)) {
        check_fields(set, binding, row, values);
    }
}

static void put_bound_row(struct rule_set *set, struct rule_binding *binding,
                          const struct rule_row *row,
                          const struct series_row *values) {
    if (binding->rule->setting->selector.has_class) {
        rule_class_put(set, binding, row, values);
    } else {
        rule_check_row(set, binding, row, values, qres_cell_of(""));
    }
}

/* Refused measurements can have any number of names, so none is kept. */
static void check_unbound(struct rule_set *set, const struct rule_row *row,
                          const struct series_row *values) {
    for (struct rule *rule = rule_set_next(set, NULL); rule != NULL;
         rule = rule_set_next(set, rule)) {
        const char *field =
            rule_find_field(rule->setting, set->directory, row->stream);

        if (field != NULL) {
            struct rule_binding binding = {rule, qres_cell_of(field),
                                           strchr(field, PATTERN_ANY) != NULL,
                                           false};

            put_bound_row(set, &binding, row, values);
        }
    }
}

void rule_set_put_series(struct rule_set *set, const struct rule_row *row,
                         const struct series_row *values) {
    uint32_t end;

    if (row->is_refused &&
        name_table_find(&set->streams, qres_cell_of(row->stream)) ==
            NAME_NONE) {
        check_unbound(set, row, values);
        return;
    }
    for (uint32_t i = find_bindings(set, row->stream, &end); i < end; i++) {
        put_bound_row(set, &set->bindings.items[i], row, values);
    }
}

static void check_cells(struct rule_set *set,
                        const struct rule_binding *binding,
                        const struct rule_row *row, struct qres_cell header,
                        struct qres_cell cells) {
    struct series_field field = {.value.type = SERIES_STRING};
    struct rule_series *series;
    bool is_wanted =
        check_device(set, binding, row, qres_cell_of(""), qres_cell_of(""));

    for (size_t i = 0;
         is_wanted && qres_row_next_cell(&header, ',', &field.name) &&
         qres_row_next_cell(&cells, ',', &field.value.text);
         i++) {
        /* The first column is the timestamp. */
        if ((i == 0 && binding->is_pattern) ||
            cell_unquote_into(&field.name, &set->unquoted_name) != QRES_OK) {
            continue;
        }
        field.name = message_trim(field.name);
        if (is_field(binding, field.name) &&
            cell_unquote_into(&field.value.text, &set->unquoted) == QRES_OK) {
            series = check_field(set, binding, row, qres_cell_of(""), &field);
            if (series != NULL) {
                note_column_present(series);
            }
            is_wanted = binding->is_pattern;
        }
    }
    if (is_wanted && !binding->is_pattern) {
        note_field_absent(set, binding, row, qres_cell_of(""));
    }
}

void rule_set_put_cells(struct rule_set *set, const struct rule_row *row,
                        struct qres_cell header, struct qres_cell cells) {
    uint32_t end;

    for (uint32_t i = find_bindings(set, row->stream, &end); i < end; i++) {
        check_cells(set, &set->bindings.items[i], row, header, cells);
    }
}
