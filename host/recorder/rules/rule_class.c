/*
 * rule_class.c: applies the rules that select by device class.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.1. Statestream sends a state
 * before its class, and perhaps not again for days, so the last one is held.
 */
#include "rule_gate_private.h"
#include "settings.h"
#include "value_math.h"

#define HELD_COUNT_MAX 50000
#define CLASS_WAIT_S   3 /* before an entity counts as having no class */

enum held_status { HELD_UNSELECTED, HELD_WAITING, HELD_APPLIED };

/* Its ID is a packed subject: `rule` is the field, and `series` the key. */
struct held_value {
    struct rule_row row; /* without its stream */
    struct rule_value value;
    enum held_status status;
};

static struct qres_cell find_class(const struct rule_set *set,
                                   const char *stream,
                                   const struct series_row *values) {
    for (size_t i = 0; i < values->field_count; i++) {
        const struct series_field *field = &values->fields[i];

        if (field->value.type == SERIES_STRING &&
            qres_cell_is(field->name, "device_class_str")) {
            return field->value.text;
        }
    }
    return display_names_class(set->names, stream, values->key);
}

/* Both states of a binary sensor of the class `battery` are below 20. */
static bool is_beyond_binary(const struct rule_setting *setting,
                             struct qres_cell key,
                             struct qres_cell device_class) {
    struct series_key_reader reader;

    return device_class.size != 0 && !setting->is_no_data &&
           !setting->comparison->is_for_states &&
           value_to_real(&setting->limit) > 1 &&
           qres_cell_is(series_key_value(&reader, key, qres_cell_of("domain")),
                        "binary_sensor");
}

static bool selects_class(const struct rule_setting *setting,
                          struct qres_cell key, struct qres_cell device_class) {
    return series_selector_has_device(&setting->selector, key, device_class) &&
           !is_beyond_binary(setting, key, device_class);
}

/* ---- held values -------------------------------------------------------- */

/* Applies the value if the rule now selects it for the first time. */
static void release_value(struct rule_set *set, uint32_t number) {
    struct held_value *held = &set->held.items[number];
    const struct rule_subject id =
        rule_subject_unpack(name_table_at(&set->held_ids, number));
    struct rule_binding *binding =
        rule_find_binding(set, id.stream, id.fingerprint);
    const struct series_field field = {qres_cell_of(id.rule),
                                       rule_value_view(&held->value)};
    const struct series_row values = {.time_ns = held->row.time_ms * 1000000,
                                      .key = qres_cell_of(id.series),
                                      .fields = &field,
                                      .field_count = 1};
    struct rule_row row = held->row;
    const struct qres_cell device_class =
        display_names_class(set->names, id.stream, values.key);

    row.stream = id.stream;
    if (binding == NULL ||
        !selects_class(binding->rule->setting, values.key, device_class)) {
        held->status = HELD_UNSELECTED;
    } else if (held->status != HELD_APPLIED) {
        held->status = HELD_APPLIED;
        rule_check_row(set, binding, &row, &values, device_class);
    }
}

void rule_class_prune(struct rule_set *set) {
    struct name_table kept = {0};

    for (uint32_t i = 0; i < set->held_ids.count; i++) {
        const struct qres_cell id = name_table_at(&set->held_ids, i);
        const struct rule_subject held = rule_subject_unpack(id);

        if (rule_find_binding(set, held.stream, held.fingerprint) != NULL &&
            name_table_add(&kept, id) != NAME_NONE) {
            set->held.items[kept.count - 1] = set->held.items[i];
        }
    }
    name_table_free(&set->held_ids);
    set->held_ids = kept;
    set->held.count = kept.count;
}

/* NAME_NONE if the row is no message of statestream with the rule's field. */
static uint32_t claim_value(struct rule_set *set,
                            const struct rule_binding *binding,
                            const struct rule_row *row,
                            const struct series_row *values, bool *is_new) {
    uint8_t packed[ALERT_RECORD_SIZE];
    struct qres_cell field;
    struct qres_cell id;
    uint32_t number;

    if (set->hook == NULL || row->has_own_time || row->is_refused ||
        values->field_count != 1) {
        return NAME_NONE;
    }
    field = binding->field.size != 0 ? values->fields[0].name : binding->field;
    if (!name_pattern_matches((const char *)binding->field.text, field) ||
        field.size + values->key.size >= ALERT_TEXT_SIZE ||
        !display_key_is_entity(values->key)) {
        return NAME_NONE;
    }
    id = rule_subject_pack(
        &(struct rule_subject){
            binding->rule->setting->fingerprint,
            STATE_PATH("%.*s", (int)field.size, (const char *)field.text),
            row->stream,
            STATE_PATH("%.*s", (int)values->key.size,
                       (const char *)values->key.text)},
        packed);
    number = name_table_find(&set->held_ids, id);
    *is_new = number == NAME_NONE;
    if (*is_new && set->held.count < HELD_COUNT_MAX &&
        ARRAY_PAD(&set->held, (size_t)set->held_ids.count + 1) == QRES_OK) {
        number = name_table_add(&set->held_ids, id);
    }
    return number;
}

/* ---- rows --------------------------------------------------------------- */

void rule_class_put(struct rule_set *set, struct rule_binding *binding,
                    const struct rule_row *row,
                    const struct series_row *values) {
    const struct rule_setting *setting = binding->rule->setting;
    const struct qres_cell device_class = find_class(set, row->stream, values);
    bool is_new = false;
    uint32_t number = claim_value(set, binding, row, values, &is_new);

    if (number != NAME_NONE) {
        struct held_value *held = &set->held.items[number];

        if (held->status == HELD_WAITING) {
            release_value(set, number);
        }
        held->row = *row;
        held->row.stream = NULL;
        rule_value_keep(&held->value, &values->fields[0].value);
        /* The class that is about to arrive may exclude it. */
        held->status = !selects_class(setting, values->key, device_class)
                           ? HELD_UNSELECTED
                       : is_new && device_class.size == 0 ? HELD_WAITING
                                                          : HELD_APPLIED;
        if (held->status == HELD_WAITING) {
            set->has_waiting_values = true;
            return;
        }
    }
    if (!is_beyond_binary(setting, values->key, device_class)) {
        rule_check_row(set, binding, row, values, device_class);
    }
}

/* ---- stored rows -------------------------------------------------------- */

struct class_search {
    struct display_names *names;
    const char *stream;
};

static void on_class_row(void *context, const struct series_row *row,
                         bool is_table) {
    const struct class_search *search = context;

    (void)is_table;
    display_names_note(search->names, search->stream, row);
}

void rule_class_learn(struct rule_set *set, struct display_names *names,
                      struct recent_rows request) {
    const struct rule *rule = rule_set_next(set, NULL);

    while (rule != NULL && !rule->setting->selector.has_class) {
        rule = rule_set_next(set, rule);
    }
    if (rule == NULL) {
        return;
    }
    if (set->names == NULL) {
        display_names_open(names, NULL, set->directory);
        names->state = NULL; /* only the recorder saves them */
        set->names = names;
    }
    request.put = on_class_row;
    request.context = &(struct class_search){names, request.stream};
    recent_rows_visit(&request);
}

/* ---- changes of class --------------------------------------------------- */

static bool has_lost_class(const struct rule_set *set,
                           const struct rule_series *series) {
    const struct rule_subject subject = rule_state_subject(&set->state, series);
    const struct qres_cell key = device_key_of_label(subject.series);
    const struct qres_cell device_class =
        display_names_class(set->names, subject.stream, key);

    return (device_class.size != 0 ||
            display_names_lost_class(set->names, subject.stream, key)) &&
           !selects_class(series->rule->setting, key, device_class);
}

bool rule_class_tick(struct rule_set *set, int64_t now_s) {
    const bool has_changed = set->class_changes != set->names->class_changes;
    const bool is_due = has_changed || set->has_waiting_values;
    bool has_retired = false;

    set->class_changes = set->names->class_changes;
    set->has_waiting_values = false;
    for (uint32_t i = 0; is_due && i < set->held_ids.count; i++) {
        const struct held_value *held = &set->held.items[i];

        if (held->status == HELD_WAITING &&
            llabs(now_s - held->row.now_s) < CLASS_WAIT_S) {
            set->has_waiting_values = true;
        } else if (has_changed || held->status == HELD_WAITING) {
            release_value(set, i);
        }
    }
    for (size_t i = 0; has_changed && i < set->state.series.count; i++) {
        struct rule_series *series = &set->state.series.items[i];

        if (series->rule != NULL && series->rule->setting->selector.has_class &&
            has_lost_class(set, series)) {
            rule_series_retire(set, series, "its device class has changed");
            has_retired = true;
        }
    }
    return has_retired;
}
