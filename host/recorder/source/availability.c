/*
 * availability.c: reports the entities that Home Assistant calls unavailable.
 *
 * Module: recorder/source. Spec: spec/behaviour.md 8.
 */
#include "availability.h"

#include <stdlib.h>
#include <string.h>

#include "recorder_source_private.h"
#include "state_file.h"
#include "utf8.h"
#include "wall_clock.h"

#define WAIT_S       480 /* outlasts a restart of Home Assistant or a hub */
#define CONNECTED_S  180 /* for Home Assistant to publish its states again */
#define RULE_LEAD_S  30  /* so that a rule's report can cover the incident */
#define TOGETHER_S   240 /* between entities that share a notification */
#define SKEW_S       60  /* between Home Assistant's clock and the recorder's */
#define CHECK_S      10
#define NO_GROUP     1
#define OTHERS_NAMED 3
#define VALUE_SIZE   41
#define ENTITY_MAX   20000

struct entity {
    struct source *source;
    int64_t since_s; /* it is unavailable; or 0 */
    int64_t due_s;   /* when its wait ended; or 0 */
    int64_t group_s; /* when its group was reported; NO_GROUP; or 0: not yet */
    int64_t wait_s;  /* 0: forever */
    bool is_exempt;
    bool is_outdated; /* the broker retains `unavailable`, but it is back */
    char value[VALUE_SIZE]; /* the last known one */
};

/* ---- entities ----------------------------------------------------------- */

static struct alert_key key_of(const struct availability *all,
                               const struct entity *entity) {
    const char *id = (const char *)name_table_at(
                         &all->ids, (uint32_t)(entity - all->entities.items))
                         .text;

    return (struct alert_key){ALERT_SILENT, entity->source->stream.config.name,
                              strchr(id, '\t') + 1, 0};
}

/* NULL unless it is active. */
static const struct alert *find_alert(const struct availability *all,
                                      struct alert_key key) {
    return alert_list_find(&all->set->config.hook->alerts.list, &key);
}

static enum outage_role find_role(const struct availability *all,
                                  const struct alert *alert) {
    return incident_role(&all->set->config.hook->alerts.list, alert);
}

static void init_entity(struct availability *all, struct entity *entity,
                        const char *label) {
    const struct stream_config *config = &entity->source->stream.config;
    const char *device = incident_find_device(label);
    const struct qres_cell field = {(const uint8_t *)label,
                                    (size_t)(device - label)};
    struct qres_cell key = qres_cell_after(qres_cell_of(device), *device != 0);
    const struct alert *alert = find_alert(all, key_of(all, entity));
    struct series_overrides set;

    key.size -= key.size != 0;
    set = series_options_find(all->set->settings, config->state, config->name,
                              field, key)
              .overrides;
    entity->wait_s = set.has_hold ? (int64_t)set.hold_s : WAIT_S;
    entity->is_exempt = set.is_exempt || entity->wait_s == 0;
    if (alert != NULL && entity->is_exempt) {
        alert_store_end(&config->hook->alerts, key_of(all, entity),
                        wall_clock_s());
    } else if (alert != NULL) { /* a crash may have lost the file */
        entity->since_s = entity->due_s = alert->start_s;
        entity->group_s = NO_GROUP;
    }
}

/* NULL beyond the limit. */
static struct entity *claim_entity(struct availability *all,
                                   struct source *source, const char *label) {
    char id[STREAM_NAME_SIZE + SERIES_LABEL_SIZE];
    uint32_t number;

    (void)snprintf(id, sizeof id, "%s\t%s", source->stream.config.name, label);
    number = name_table_find(&all->ids, qres_cell_of(id));
    if (number == NAME_NONE && all->ids.count < ENTITY_MAX &&
        ARRAY_RESERVE(&all->entities, 1) == QRES_OK &&
        (number = name_table_add(&all->ids, qres_cell_of(id))) != NAME_NONE) {
        all->entities.items[all->entities.count++] =
            (struct entity){.source = source};
        init_entity(all, &all->entities.items[number], label);
    }
    return number != NAME_NONE ? &all->entities.items[number] : NULL;
}

/* Whether the label has the entity's tags, apart from its topic. */
static bool has_tags_of(const char *label, const char *own) {
    const char *tag = strchr(own, '{');

    while (tag != NULL && (*tag == '{' || *tag == ',')) {
        size_t size = strcspn(++tag, ",}");
        const char *at = strchr(label, '{');

        while (at != NULL && (strncmp(at + 1, tag, size) != 0 ||
                              strcspn(at + 1, ",}") != size)) {
            at = strchr(at + 1, ',');
        }
        if (at == NULL && strncmp(tag, "topic=", strlen("topic=")) != 0) {
            return false;
        }
        tag += size;
    }
    return tag != NULL;
}

enum entity_state availability_find(const struct availability *all,
                                    struct alert_key key) {
    const struct source *source =
        all->entities.count != 0 && strstr(key.series, "entity_id=") != NULL
            ? source_set_find(all->set, key.stream)
            : NULL;

    for (size_t i = 0; source != NULL && i < all->entities.count; i++) {
        const struct entity *each = &all->entities.items[i];

        /* Another MQTT stream may be that of a second Home Assistant. */
        if (each->since_s != 0 &&
            (each->source == source || source->type != &topic_source) &&
            has_tags_of(key.series, key_of(all, each).series)) {
            return each->due_s != 0 ? ENTITY_LOST : ENTITY_UNAVAILABLE;
        }
    }
    return ENTITY_AVAILABLE;
}

/* ---- alerts ------------------------------------------------------------- */

static void raise_alert(struct availability *all, struct entity *entity,
                        enum outage_role role, const char *advice) {
    struct hook *hook = all->set->config.hook;
    const struct alert_key key = key_of(all, entity);
    bool is_new = find_alert(all, key) == NULL;
    struct display_name name;
    char text[ALERT_TEXT_SIZE];
    const char *word;

    display_name_find(&hook->names, key.stream, key.series, &name);
    word = display_name_state(&name, entity->value);
    if (entity->value[0] == '\0') {
        name.unit[0] = '\0';
    }
    (void)snprintf(text, sizeof text, UNAVAILABLE_TEXT "%s%s%s%s; %s",
                   entity->value[0] != '\0' ? ", last value " : "",
                   word != NULL ? word : entity->value,
                   name.unit[0] != '\0' ? " " : "", name.unit, advice);
    alert_store_raise(&hook->alerts, key, entity->since_s, text);
    incident_set_role(&hook->alerts, key, role);
    entity->group_s = NO_GROUP;
    entity->due_s = wall_clock_s();
    all->has_changed = true;
    if (is_new && role != OUTAGE_MUTED &&
        event_limit_admit(&entity->source->stream.monitor.silence.limit, hook,
                          EVENT_SILENT, entity->due_s)) {
        hook_alert(hook, "silent", key, "%s is %s", key.series, text);
    }
}

static void end_outage(struct availability *all, struct entity *entity) {
    struct hook *hook = all->set->config.hook;
    const struct alert_key key = key_of(all, entity);
    const struct alert *alert = find_alert(all, key);
    bool was_sent = alert != NULL && find_role(all, alert) != OUTAGE_MUTED;
    int64_t now_s = wall_clock_s();

    alert_store_end(&hook->alerts, key, now_s);
    if (was_sent &&
        event_limit_admit(&entity->source->stream.monitor.silence.limit, hook,
                          EVENT_BACK, now_s)) {
        hook_alert(hook, "back", key, "%s is available again", key.series);
    }
    entity->since_s = entity->due_s = entity->group_s = 0;
    all->has_changed = true;
}

static bool awaits_report(const struct entity *entity) {
    return entity->since_s != 0 && entity->group_s == 0 && !entity->is_exempt;
}

/* Silencing one entity must not hide the others. */
static void report_group(struct availability *all, struct entity *leader,
                         int64_t now_s) {
    struct hook *hook = all->set->config.hook;
    bool is_alone = hook_is_silenced(hook, key_of(all, leader));
    char advice[ALERT_TEXT_SIZE] = "check the hub or integration, because "
                                   "other entities are too: ";
    size_t count = 0;

    for (size_t i = 0; !is_alone && i < all->entities.count; i++) {
        struct entity *each = &all->entities.items[i];
        const struct alert_key key = key_of(all, each);
        size_t size = strlen(advice);
        struct display_name name;

        if (each == leader || !awaits_report(each) ||
            (each->due_s == 0 &&
             (each->wait_s != WAIT_S || now_s - each->since_s < TOGETHER_S))) {
            continue;
        }
        if (count++ < OTHERS_NAMED) {
            display_name_find(&hook->names, key.stream, key.series, &name);
            (void)snprintf(advice + size, sizeof advice - size, "%s%.*s",
                           count > 1 ? ", " : "",
                           (int)utf8_prefix_size((const uint8_t *)name.device,
                                                 strlen(name.device), 48),
                           name.device);
        }
        raise_alert(all, each, OUTAGE_MEMBER, UNAVAILABLE_ADVICE);
        each->group_s = now_s;
    }
    if (count > OTHERS_NAMED) {
        (void)snprintf(strchr(advice, '\0'), sizeof advice - strlen(advice),
                       " and %zu more", count - OTHERS_NAMED);
    }
    raise_alert(all, leader, OUTAGE_LEADER,
                count != 0 ? advice : UNAVAILABLE_ADVICE);
    leader->group_s = count != 0 ? now_s : NO_GROUP;
}

static bool has_lost_leader(const struct availability *all,
                            const struct entity *member) {
    if (find_role(all, find_alert(all, key_of(all, member))) != OUTAGE_MEMBER) {
        return false;
    }
    for (size_t i = 0; member->group_s != NO_GROUP && i < all->entities.count;
         i++) {
        const struct entity *each = &all->entities.items[i];
        const struct alert *alert = each->group_s == member->group_s
                                        ? find_alert(all, key_of(all, each))
                                        : NULL;

        if (alert != NULL && find_role(all, alert) == OUTAGE_LEADER) {
            return false;
        }
    }
    return true;
}

/* ---- input -------------------------------------------------------------- */

static void keep_value(struct entity *entity, struct qres_cell state) {
    size_t size = utf8_prefix_size(state.text, state.size, VALUE_SIZE - 1);

    for (size_t i = 0; i < size; i++) {
        entity->value[i] = (char)(state.text[i] < ' ' ? ' ' : state.text[i]);
    }
    entity->value[size] = '\0';
}

void availability_note(struct availability *all, struct source *source,
                       struct qres_cell field, struct qres_cell key,
                       struct qres_cell state, bool is_retained) {
    char label[SERIES_LABEL_SIZE];
    struct entity *entity;
    struct alert_key device;

    (void)series_name_label(field, key, label);
    entity = all->set != NULL ? claim_entity(all, source, label) : NULL;
    if (entity == NULL) {
        return;
    }
    if (!qres_cell_is(state, "unavailable")) {
        if (entity->since_s != 0 || entity->is_outdated) {
            end_outage(all, entity);
        }
        entity->is_outdated = false;
        if (!qres_cell_is(state, "unknown")) {
            keep_value(entity, state);
        }
    } else if (entity->since_s == 0 && !(is_retained && entity->is_outdated)) {
        entity->since_s = wall_clock_s();
        entity->is_outdated = false;
        all->has_changed = true;
        /* This message is about to end an offline alert, but is no recovery. */
        device = key_of(all, entity);
        device.series = incident_find_device(label);
        if (!entity->is_exempt && find_alert(all, device) != NULL &&
            find_role(all, find_alert(all, device)) == OUTAGE_LEADER) {
            raise_alert(all, entity, OUTAGE_MUTED, UNAVAILABLE_ADVICE);
        }
    }
}

/* ---- checks ------------------------------------------------------------- */

/*
 * The InfluxDB integration writes only available states, but unlike statestream
 * also those with which Home Assistant starts.
 */
static void compare_routes(struct availability *all, struct entity *entity) {
    const char *own = key_of(all, entity).series;
    bool is_offline = false;

    for (size_t i = 0; i < all->set->count; i++) {
        struct source *source = &all->set->sources[i];
        struct device_silence *silence = &source->stream.monitor.silence;

        if (source->type == &topic_source || silence->behaviours == NULL ||
            !silence->behaviours->has_entities) {
            continue;
        }
        for (uint32_t k = 0; k < silence->entries.count; k++) {
            const struct silence_entry *entry = &silence->entries.items[k];
            bool is_newer = entry->cadence.newest_s > entity->since_s + SKEW_S;

            if ((!is_newer &&
                 (!entry->is_silent || entry->watch.role != OUTAGE_LEADER)) ||
                !has_tags_of(device_silence_label(silence, k), own)) {
                continue;
            }
            if (is_newer) {
                end_outage(all, entity);
                entity->is_outdated = true;
                return;
            }
            is_offline = true;
        }
    }
    if (is_offline && awaits_report(entity)) {
        raise_alert(all, entity, OUTAGE_MUTED, UNAVAILABLE_ADVICE);
    }
}

static void check_entity(struct availability *all, struct entity *entity,
                         int64_t now_s) {
    if (entity->since_s > now_s) { /* the clock was set back */
        entity->since_s = now_s;
    }
    if (entity->due_s > now_s + TOGETHER_S ||
        (entity->due_s == 0 && entity->wait_s != 0 &&
         now_s - entity->since_s >= entity->wait_s)) {
        entity->due_s = now_s;
    }
    /* When a hub returns, its entities get time to follow the first one. */
    if (entity->group_s != 0 && has_lost_leader(all, entity)) {
        entity->group_s = 0;
        entity->due_s = now_s + TOGETHER_S;
    }
}

static void check_entities(struct availability *all, int64_t now_s) {
    for (size_t i = 0; i < all->entities.count; i++) {
        struct entity *each = &all->entities.items[i];

        if (each->since_s != 0) {
            compare_routes(all, each);
        }
        if (each->since_s != 0) {
            check_entity(all, each, now_s);
        }
    }
    for (size_t i = 0; i < all->entities.count; i++) {
        struct entity *each = &all->entities.items[i];

        if (awaits_report(each) && each->due_s != 0 &&
            now_s - each->due_s >= RULE_LEAD_S) {
            report_group(all, each, now_s);
        }
    }
}

/* ---- the file ----------------------------------------------------------- */

static int format_file(struct availability *all) {
    all->file.size = 0;
    for (uint32_t i = 0; i < all->entities.count; i++) {
        const struct entity *each = &all->entities.items[i];

        if (each->since_s != 0 || each->is_outdated) {
            RETURN_IF_ERROR(state_file_print(
                &all->file, "%lld\t%lld\t%s\t%s\n", (long long)each->since_s,
                (long long)each->group_s, each->value,
                (const char *)name_table_at(&all->ids, i).text));
        }
    }
    return QRES_OK;
}

static void restore_entity(struct availability *all, char *line) {
    char *fields[5];
    struct source *source;
    struct entity *entity;
    int64_t since_s;

    if (!alert_split(line, fields, 5) ||
        (since_s = strtoll(fields[0], NULL, 10)) < 0 ||
        since_s > ALERT_TIME_MAX_S) {
        return;
    }
    source = source_set_find(all->set, fields[3]);
    if (source == NULL || source->type != &topic_source) {
        alert_store_end(
            &all->set->config.hook->alerts,
            (struct alert_key){ALERT_SILENT, fields[3], fields[4], 0},
            wall_clock_s());
    } else if ((entity = claim_entity(all, source, fields[4])) != NULL) {
        int64_t group_s = strtoll(fields[1], NULL, 10);

        keep_value(entity, qres_cell_of(fields[2]));
        entity->since_s = since_s != 0 ? since_s : entity->since_s;
        entity->is_outdated = entity->since_s == 0;
        if (group_s != 0 && since_s != 0 && !entity->is_exempt) {
            entity->due_s = since_s;
            entity->group_s = group_s;
        }
    }
}

static void write_file(uv_work_t *work) {
    struct availability *all = work->data;

    all->result = state_file_cache(all->path, qres_buffer_view(&all->file), 0,
                                   &(struct fault){0});
}

static void on_file_written(uv_work_t *work, int status) {
    struct availability *all = work->data;

    (void)status; /* never cancelled */
    all->has_changed |= all->result != QRES_OK;
    all->is_saving = false;
}

/* ---- life cycle --------------------------------------------------------- */

void availability_open(struct availability *all, struct source_set *set,
                       const char *path) {
    struct qres_buffer text = {0};
    size_t at = 0;

    *all = (struct availability){.path = strdup(path), .work.data = all};
    if (all->path == NULL) {
        return;
    }
    all->set = set;
    (void)state_file_read(path, &text, &(struct fault){0});
    for (char *line;
         (line = state_file_line(&text, &at)) != NULL && at <= text.size;) {
        restore_entity(all, line);
    }
    qres_buffer_free(&text);
}

void availability_tick(struct availability *all, int64_t connected_s) {
    int64_t now_s = wall_clock_s();

    if (all->entities.count == 0 || llabs(now_s - all->checked_s) < CHECK_S) {
        return;
    }
    all->checked_s = now_s;
    if (connected_s >= CONNECTED_S) {
        check_entities(all, now_s);
    }
    if (all->has_changed && !all->is_saving && format_file(all) == QRES_OK) {
        all->has_changed = false;
        all->is_saving = true;
        (void)uv_queue_work(all->set->config.hook->loop, &all->work, write_file,
                            on_file_written);
    }
}

void availability_close(struct availability *all) {
    if (all->has_changed && format_file(all) == QRES_OK) {
        write_file(&all->work);
    }
    free(all->path);
    name_table_free(&all->ids);
    ARRAY_FREE(&all->entities);
    qres_buffer_free(&all->file);
    *all = (struct availability){0};
}
