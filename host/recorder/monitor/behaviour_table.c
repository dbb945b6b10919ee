/*
 * behaviour_table.c: the behaviours of the series of each stream.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md.
 */
#include "behaviour_table.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "device_message.h"
#include "stream_monitor.h"
#include "text_csv.h"

#define KEPT_S         (366 * INT64_C(86400))
#define CROWDED_KEPT_S 86400 /* once half of the budget is used */

/* ---- entries ------------------------------------------------------------ */

static uint32_t find_id(const struct name_table *ids, const char *label) {
    uint64_t id = alert_hash(0, label);

    return name_table_find(ids, (struct qres_cell){(uint8_t *)&id, sizeof id});
}

static uint32_t add_id(struct name_table *ids, const char *label) {
    uint64_t id = alert_hash(0, label);

    return name_table_add(ids, (struct qres_cell){(uint8_t *)&id, sizeof id});
}

static uint32_t add_device(struct behaviour_table *table,
                           struct qres_cell key) {
    uint32_t number = name_table_add(&table->keys, key);
    char label[SERIES_LABEL_SIZE];

    if (number == table->firsts.count) {
        device_silence_name(key, label);
        /* If two labels collide, a filler keeps the numbers aligned. */
        if (add_id(&table->device_ids, label) == number ||
            name_table_add(&table->device_ids, key) == number) {
            (void)ARRAY_PUSH(&table->firsts, NAME_NONE);
        }
    }
    return number < table->firsts.count ? number : NAME_NONE;
}

/* Statestream calls the value of a sensor `state`. */
static bool is_measured_field(struct qres_cell field, struct qres_cell key) {
    struct series_key_reader reader;
    struct qres_cell domain =
        series_key_value(&reader, key, qres_cell_of("domain"));

    if (qres_cell_is(domain, "sensor")) {
        return qres_cell_is(field, "value") || qres_cell_is(field, "state");
    }
    return qres_cell_is(domain, "weather")
               ? qres_cell_is(field, "temperature")
               : qres_cell_is(field, "current_temperature") ||
                     qres_cell_is(field, "current_humidity");
}

static uint8_t traits_of(struct qres_cell field, struct qres_cell key) {
    bool is_caption =
        field.size > 4 && memcmp(field.text + field.size - 4, "_str", 4) == 0;

    if (!display_key_is_entity(key)) {
        return 0;
    }
    return (uint8_t)(TRAIT_ENTITY | (is_caption ? TRAIT_CAPTION : 0) |
                     (is_measured_field(field, key) ? 0 : TRAIT_OPERATED));
}

uint32_t behaviour_table_add(struct behaviour_table *table,
                             struct qres_cell field, struct qres_cell key) {
    struct series_budget *budget = table->budget;
    struct behaviour_entry entry = {0};
    char label[SERIES_LABEL_SIZE];
    uint32_t number;

    if (field.size > SERIES_NAME_MAX) {
        return NAME_NONE;
    }
    (void)series_name_label(field, key, label);
    number = find_id(&table->ids, label);
    if (number != NAME_NONE ||
        (budget != NULL && budget->count >= budget->max)) {
        return number;
    }
    entry.field = name_table_add(&table->fields, field);
    entry.device = add_device(table, key);
    if (entry.field == NAME_NONE || entry.device == NAME_NONE ||
        ARRAY_RESERVE(&table->entries, 1) != QRES_OK ||
        (number = add_id(&table->ids, label)) == NAME_NONE) {
        return NAME_NONE;
    }
    entry.habits.traits = traits_of(field, key);
    table->has_entities |= entry.habits.traits != 0;
    entry.overrides = series_options_find(table->settings, table->state,
                                          table->stream, field, key)
                          .overrides;
    entry.next = table->firsts.items[entry.device];
    table->firsts.items[entry.device] = number;
    table->entries.items[table->entries.count++] = entry;
    if (budget != NULL) {
        budget->count++;
    }
    return number;
}

static void put_converted(struct series_habits *habits, uint32_t time_s,
                          struct series_value value) {
    if (value.type == SERIES_STRING) {
        value = device_message_value(message_trim(value.text));
    }
    if (value.type == SERIES_STRING) {
        habits_add_text(habits, time_s, value.text);
    } else if (value.type == SERIES_BOOLEAN) {
        habits_add_number(habits, time_s, value.integer != 0);
    } else if (value_is_number(&value) && isfinite(value_to_real(&value))) {
        habits_add_number(habits, time_s, value_to_real(&value));
    }
}

void behaviour_table_put(struct behaviour_table *table, uint32_t number,
                         int64_t time_s, const struct series_value *value) {
    struct series_habits *habits;

    if (number >= table->entries.count || time_s <= 0 || time_s > UINT32_MAX) {
        return;
    }
    habits = &table->entries.items[number].habits;
    if ((habits->traits & TRAIT_CAPTION) != 0) {
        habits->seen_s =
            time_s > habits->seen_s ? (uint32_t)time_s : habits->seen_s;
    } else if (time_s < habits->seen_s) {
        table->backfill_count += habits->span_s < BEHAVIOUR_SPAN_S &&
                                 time_s + habits->span_s < habits->seen_s;
    } else if (value->type == SERIES_FLOAT && isfinite(value->real)) {
        habits_add_number(habits, (uint32_t)time_s, value->real);
    } else if (value->type != SERIES_STRING ||
               !habits_add_known_text(habits, (uint32_t)time_s, value->text)) {
        put_converted(habits, (uint32_t)time_s, *value);
    }
}

struct series_value behaviour_value_of_cell(struct qres_cell cell) {
    return value_of_text(qres_row_is_quoted(cell)
                             ? (struct qres_cell){cell.text + 1, cell.size - 2}
                             : cell);
}

struct behaviour behaviour_table_at(const struct behaviour_table *table,
                                    uint32_t number) {
    const struct behaviour_entry *entry;
    struct behaviour found;
    uint32_t ended_s;

    if (table == NULL || number >= table->entries.count) {
        return (struct behaviour){0};
    }
    entry = &table->entries.items[number];
    ended_s = entity_ended_s(table, entry->device);
    found = entry->habits.seen_s != 0
                ? habits_judge(&entry->habits, entry->overrides)
                : (struct behaviour){.is_exempt = entry->overrides.is_exempt};
    if (ended_s != 0 && ended_s != ENTITY_APART) {
        found.is_ended = found.is_exempt = true;
        found.hold_s = 0;
    }
    found.quiet_s = entry->quiet_s;
    found.has_bounds = entry->has_bounds;
    found.is_stated = entry->is_stated;
    return found;
}

struct behaviour behaviour_table_find(const struct behaviour_table *table,
                                      const char *label) {
    return behaviour_table_at(table, table != NULL ? find_id(&table->ids, label)
                                                   : NAME_NONE);
}

uint32_t behaviour_table_first(const struct behaviour_table *table,
                               const char *label) {
    uint32_t device =
        table != NULL ? find_id(&table->device_ids, label) : NAME_NONE;

    return device != NAME_NONE && device < table->firsts.count
               ? table->firsts.items[device]
               : NAME_NONE;
}

struct qres_cell behaviour_table_key(const struct behaviour_table *table,
                                     const char *label) {
    uint32_t first = behaviour_table_first(table, label);

    return first != NAME_NONE
               ? name_table_at(&table->keys, table->entries.items[first].device)
               : qres_cell_of("");
}

void behaviour_table_interrupt(struct behaviour_table *table,
                               const char *label) {
    bool is_all = label[0] == '\0';

    for (uint32_t i = is_all ? 0 : behaviour_table_first(table, label);
         table != NULL && i < table->entries.count;
         i = is_all ? i + 1 : table->entries.items[i].next) {
        table->entries.items[i].habits.traits |= TRAIT_INTERRUPTED;
    }
}

void behaviour_table_set_quiet(struct behaviour_table *table, const char *label,
                               uint32_t quiet_s, bool has_bounds,
                               bool is_stated) {
    quiet_s = quiet_s < BEHAVIOUR_QUIET_MAX_S ? quiet_s : BEHAVIOUR_QUIET_MAX_S;
    for (uint32_t i = behaviour_table_first(table, label); i != NAME_NONE;
         i = table->entries.items[i].next) {
        table->has_merged |= table->entries.items[i].quiet_s != quiet_s;
        table->entries.items[i].quiet_s = quiet_s & BEHAVIOUR_QUIET_MAX_S;
        table->entries.items[i].has_bounds = has_bounds;
        table->entries.items[i].is_stated = is_stated;
    }
}

/* ---- removal ------------------------------------------------------------ */

void behaviour_table_forget(struct behaviour_table *table, const char *label) {
    for (uint32_t i = behaviour_table_first(table, label); i != NAME_NONE;
         i = table->entries.items[i].next) {
        struct series_habits *habits = &table->entries.items[i].habits;

        *habits =
            (struct series_habits){.traits = habits->traits & TRAITS_OF_NAME};
    }
}

/* Empties the table, and returns its content, which is outside the budget. */
static struct behaviour_table take_content(struct behaviour_table *table) {
    struct behaviour_table old = *table;

    if (old.budget != NULL) {
        old.budget->count -= (uint32_t)old.entries.count;
    }
    *table = (struct behaviour_table){.settings = old.settings,
                                      .state = old.state,
                                      .stream = old.stream,
                                      .budget = old.budget,
                                      .set = old.set,
                                      .has_unsaved_end = old.has_unsaved_end};
    old.budget = NULL;
    return old;
}

void behaviour_table_sweep(struct behaviour_table *table) {
    const struct series_budget *budget = table->budget;
    int64_t kept_s = budget != NULL && budget->count > budget->max / 2
                         ? CROWDED_KEPT_S
                         : KEPT_S;
    int64_t oldest_s = INT64_MAX;
    int64_t from_s = 1;
    struct behaviour_table old;

    for (size_t i = 0; i < table->entries.count; i++) {
        int64_t seen_s = table->entries.items[i].habits.seen_s;

        oldest_s = seen_s < oldest_s ? seen_s : oldest_s;
        from_s = seen_s - kept_s > from_s ? seen_s - kept_s : from_s;
    }
    if (oldest_s >= from_s) {
        return;
    }
    old = take_content(table);
    for (size_t i = 0; i < old.entries.count; i++) {
        const struct behaviour_entry *entry = &old.entries.items[i];
        struct qres_cell field = name_table_at(&old.fields, entry->field);
        struct qres_cell key = name_table_at(&old.keys, entry->device);
        uint32_t number = entry->habits.seen_s >= from_s
                              ? behaviour_table_add(table, field, key)
                              : NAME_NONE;

        if (number < table->entries.count) {
            table->entries.items[number].habits = entry->habits;
            table->entries.items[number].quiet_s = entry->quiet_s;
            table->entries.items[number].has_bounds = entry->has_bounds;
            table->entries.items[number].is_stated = entry->is_stated;
        }
        if (number < table->entries.count && entry->device < old.places.count) {
            struct entity_place *place =
                entity_place_claim(table, table->entries.items[number].device);

            if (place != NULL) {
                *place = old.places.items[entry->device];
            }
        }
    }
    behaviour_table_free(&old);
}

void behaviour_table_free(struct behaviour_table *table) {
    struct behaviour_table old = take_content(table);

    ARRAY_FREE(&old.entries);
    ARRAY_FREE(&old.firsts);
    ARRAY_FREE(&old.places);
    name_table_free(&old.ids);
    name_table_free(&old.fields);
    name_table_free(&old.keys);
    name_table_free(&old.device_ids);
}

/* ---- all streams -------------------------------------------------------- */

struct behaviour_table *behaviour_set_find(const struct behaviour_set *set,
                                           const char *stream) {
    uint32_t number = set != NULL
                          ? name_table_find(&set->streams, qres_cell_of(stream))
                          : NAME_NONE;

    return number != NAME_NONE ? set->tables.items[number] : NULL;
}

struct behaviour_table *behaviour_set_claim(struct behaviour_set *set,
                                            const char *stream) {
    struct behaviour_table *table = behaviour_set_find(set, stream);
    size_t size = strlen(stream) + 1;

    if (set == NULL || table != NULL) {
        return table;
    }
    table = malloc(sizeof *table + size); /* the name follows it */
    if (table == NULL || ARRAY_RESERVE(&set->tables, 1) != QRES_OK ||
        name_table_add(&set->streams, qres_cell_of(stream)) == NAME_NONE) {
        free(table);
        return NULL;
    }
    *table = (struct behaviour_table){.settings = set->settings,
                                      .state = set->state,
                                      .stream = memcpy(table + 1, stream, size),
                                      .budget = &set->budget,
                                      .set = set};
    set->tables.items[set->tables.count++] = table;
    return table;
}

struct behaviour behaviour_find(const struct behaviour_set *set,
                                const char *stream, const char *label) {
    return behaviour_table_find(behaviour_set_find(set, stream), label);
}

void behaviour_set_free(struct behaviour_set *set) {
    for (size_t i = 0; i < set->tables.count; i++) {
        behaviour_table_free(set->tables.items[i]);
        free(set->tables.items[i]);
    }
    ARRAY_FREE(&set->tables);
    name_table_free(&set->streams);
    name_table_free(&set->entity_ids);
    ARRAY_FREE(&set->entities);
}
