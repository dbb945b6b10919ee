/*
 * entity_moves.c: follows an entity from the stream of one unit to another.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md 9. Home Assistant names the
 * measurement after the unit, so the newest row shows which series is current.
 */
#include "behaviour_table.h"

#include <stdio.h>
#include <string.h>

#include "databases.h"
#include "settings.h"
#include "stream_monitor.h"

#define APART_MOVES   8 /* in a row; more show streams that are both in use */
#define MOVES_PAUSE_S 86400

/* An entity moves among the measurements of one database and policy. */
static uint64_t find_scope(const struct behaviour_table *table) {
    const struct settings *settings = table->settings;
    struct stream_owner owner;

    for (size_t i = 0; settings != NULL && i < settings->count; i++) {
        if (strcmp(settings->streams[i].name, table->stream) == 0) {
            return alert_hash(1, table->stream);
        }
    }
    (void)stream_owner_read(table->state, table->stream, &owner,
                            &(struct fault){0});
    return alert_hash(alert_hash(2, owner.database), owner.policy);
}

struct entity_place *entity_place_claim(struct behaviour_table *table,
                                        uint32_t device) {
    return ARRAY_PAD(&table->places, (size_t)device + 1) == QRES_OK
               ? &table->places.items[device]
               : NULL;
}

/* NULL without memory, or beyond the budget. */
static struct entity_track *claim_track(struct behaviour_table *table,
                                        uint32_t device) {
    struct entity_place *place = device < table->places.count
                                     ? &table->places.items[device]
                                     : entity_place_claim(table, device);
    struct behaviour_set *set = table->set;

    if (place == NULL || set == NULL) {
        return NULL;
    }
    if (place->entity == 0 && set->entities.count < set->budget.max &&
        ARRAY_PAD(&set->entities, (size_t)set->entity_ids.count + 1) ==
            QRES_OK) {
        char label[SERIES_LABEL_SIZE];
        uint64_t id;

        table->scope = table->scope != 0 ? table->scope : find_scope(table);
        device_silence_name(name_table_at(&table->keys, device), label);
        id = alert_hash(table->scope, label);
        place->entity =
            name_table_add(&set->entity_ids,
                           (struct qres_cell){(uint8_t *)&id, sizeof id}) +
            1;
    }
    return place->entity != 0 ? &set->entities.items[place->entity - 1] : NULL;
}

static void set_end(struct behaviour_table *table, struct qres_cell key,
                    uint32_t ended_s) {
    uint32_t device = name_table_find(&table->keys, key);

    if (device < table->places.count) {
        table->places.items[device].ended_s = ended_s;
        table->has_merged = table->has_unsaved_end = true;
        table->set->move_count++;
    }
}

/* Several changes between two reviews of the rules are one. */
static void note_origin(struct entity_track *entity) {
    if (entity->origin == NULL) {
        entity->origin = entity->table;
        memcpy(entity->origin_unit, entity->unit, sizeof entity->unit);
    }
}

static void note_sent_unit(struct entity_track *entity,
                           const struct display_names *names,
                           struct qres_cell key) {
    struct qres_cell unit = display_names_attribute(
        names, entity->table->stream, key, ATTRIBUTE_UNIT);

    entity->unit_changes = names->unit_changes;
    if (unit.size == 0 || unit.size >= sizeof entity->unit ||
        qres_cell_is(unit, entity->unit)) {
        return;
    }
    if (entity->unit[0] != '\0') {
        note_origin(entity);
        entity->table->set->move_count++;
    }
    (void)snprintf(entity->unit, sizeof entity->unit, "%.*s", (int)unit.size,
                   (const char *)unit.text);
}

static void move_entity(struct entity_track *entity,
                        struct behaviour_table *table, struct qres_cell key,
                        uint32_t time_s) {
    bool is_apart;

    entity->move_count =
        time_s - entity->moved_s < MOVES_PAUSE_S ? entity->move_count + 1 : 1;
    entity->moved_s = time_s;
    is_apart = entity->move_count >= APART_MOVES;
    set_end(entity->table, key, is_apart ? ENTITY_APART : time_s);
    set_end(table, key, is_apart ? ENTITY_APART : 0);
    entity->table = table;
    entity->unit[0] = '\0';
}

void entity_note_row(struct behaviour_table *table, uint32_t device,
                     const struct row_check *check) {
    const int64_t now_ns = (check->now_s + 1) * SERIES_SECOND_NS;
    int64_t time_ns =
        check->row->time_ns < now_ns ? check->row->time_ns : now_ns;
    struct entity_track *entity = claim_track(table, device);
    struct qres_cell key = check->row->key;
    uint32_t ended_s = entity_ended_s(table, device);
    bool has_moved;

    if (entity == NULL || ended_s == ENTITY_APART ||
        time_ns < SERIES_SECOND_NS) {
        return;
    }
    if (entity->time_ns > now_ns) { /* the clock was set back */
        entity->time_ns = time_ns;
    }
    has_moved = entity->table != table;
    if (has_moved && entity->table != NULL) {
        if (table->is_deriving || time_ns < entity->time_ns) {
            set_end(table, key,
                    table->is_deriving
                        ? ENTITY_APART
                        : (uint32_t)series_seconds(entity->time_ns));
            return;
        }
        note_origin(entity);
        move_entity(entity, table, key, (uint32_t)series_seconds(time_ns));
    } else if (ended_s != 0 && series_seconds(time_ns) > ended_s) {
        set_end(table, key, 0);
    }
    entity->table = table;
    entity->time_ns = time_ns > entity->time_ns ? time_ns : entity->time_ns;
    if (check->hook != NULL &&
        (has_moved ||
         entity->unit_changes != check->hook->names.unit_changes)) {
        note_sent_unit(entity, &check->hook->names, key);
    }
}

/* Saved times are whole seconds, so equal ones decide nothing. */
static void note_stored(struct behaviour_table *table, uint32_t device,
                        const struct display_names *names) {
    struct qres_cell key = name_table_at(&table->keys, device);
    struct entity_track *entity = claim_track(table, device);
    uint32_t seen_s = 0;
    uint32_t newest_s;

    for (uint32_t i = table->firsts.items[device]; i != NAME_NONE;
         i = table->entries.items[i].next) {
        uint32_t each_s = table->entries.items[i].habits.seen_s;

        seen_s = each_s > seen_s ? each_s : seen_s;
    }
    if (entity == NULL || seen_s <= entity_ended_s(table, device)) {
        return;
    }
    newest_s = (uint32_t)series_seconds(entity->time_ns);
    if (seen_s > newest_s) {
        if (entity->table != NULL && entity->table != table) {
            move_entity(entity, table, key, seen_s);
        } else if (entity_ended_s(table, device) != 0) {
            set_end(table, key, 0);
        }
        entity->table = table;
        entity->time_ns = seen_s * SERIES_SECOND_NS;
        note_sent_unit(entity, names, key);
    } else if (seen_s < newest_s && entity->table != table) {
        set_end(table, key, newest_s);
    }
}

void entity_review_stored(struct behaviour_set *set,
                          const struct display_names *names) {
    for (size_t i = 0; i < set->tables.count; i++) {
        struct behaviour_table *table = set->tables.items[i];

        for (uint32_t k = 0; table->has_entities && k < table->firsts.count;
             k++) {
            if (display_key_is_entity(name_table_at(&table->keys, k))) {
                note_stored(table, k, names);
            }
        }
    }
    set->move_count++;
}

struct entity_view entity_find(const struct behaviour_set *set,
                               const char *stream, const char *label) {
    const struct behaviour_table *table = behaviour_set_find(set, stream);
    uint32_t first =
        table != NULL && table->has_entities
            ? behaviour_table_first(table, incident_find_device(label))
            : NAME_NONE;
    struct entity_place place;

    if (first == NAME_NONE ||
        table->entries.items[first].device >= table->places.count) {
        return (struct entity_view){0};
    }
    place = table->places.items[table->entries.items[first].device];
    return (struct entity_view){
        place.entity != 0 ? &set->entities.items[place.entity - 1] : NULL,
        place.ended_s != ENTITY_APART ? place.ended_s : 0};
}
