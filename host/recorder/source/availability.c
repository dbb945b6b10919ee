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
#define UNKNOWN_S    3600 /* outlasts the first reading after a restart */
#define RETURN_S     120  /* a shorter one does not restart the wait */
#define SETTLE_S     60   /* from its last failure until an entity is lost */
#define CHECK_S      10
#define NO_GROUP     1
#define LEFT_BEHIND  (-1) /* by its group, so it awaits another report */
#define OTHERS_NAMED 3
#define VALUE_SIZE   41
#define ENTITY_MAX   20000

struct entity {
    struct source *source;
    int64_t since_s;  /* it is unavailable; or 0 */
    int64_t due_s;    /* when its wait ended; or 0 */
    int64_t group_s;  /* when its group was reported; one of the above; or 0 */
    int64_t wait_s;   /* 0: forever */
    int64_t failed_s; /* the last time; later than `since_s` if it flaps */
    int64_t former_s; /* `since_s` before its return */
    int64_t brief_s;  /* until when that return counts as brief */
    bool has_flapped; /* in its last outage */
    bool is_unknown;  /* its last payload was `unknown` */
    bool was_down;    /* it has been `unavailable` since its last value */
    bool can_rest;    /* it was `unknown` for long before its first value */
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
        entity->failed_s = alert->raised_s;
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

static const char *word_state(const struct entity *entity) {
    return entity->is_unknown ? NO_VALUE_TEXT : UNAVAILABLE_TEXT;
}

struct entity_status availability_find(const struct availability *all,
                                       struct alert_key key) {
    const struct source *source =
        all->entities.count != 0 && strstr(key.series, "entity_id=") != NULL
            ? source_set_find(all->set, key.stream)
            : NULL;

    for (size_t i = 0; source != NULL && i < all->entities.count; i++) {
        const struct entity *each = &all->entities.items[i];

        /* Another MQTT stream may be that of a second Home Assistant. */
        if ((each->since_s != 0 ||
             (each->has_flapped && wall_clock_s() < each->brief_s)) &&
            (each->source == source || source->type != &topic_source) &&
            has_tags_of(key.series, key_of(all, each).series)) {
            return (struct entity_status){
                each->since_s == 0 ? ENTITY_AVAILABLE
                : each->due_s != 0 ? ENTITY_LOST
                                   : ENTITY_UNAVAILABLE,
                each->since_s, key_of(all, each).series, word_state(each),
                each->has_flapped};
        }
    }
    return (struct entity_status){.state = ENTITY_AVAILABLE};
}

static bool is_topic_stream(const struct availability *all, const char *name) {
    const struct source *source = source_set_find(all->set, name);

    return source != NULL && source->type == &topic_source;
}

static bool belongs_to(const struct availability *all, struct alert_key key,
                       struct alert_key entity) {
    return has_tags_of(key.series, entity.series) &&
           strstr(entity.series, "entity_id=") != NULL &&
           is_topic_stream(all, entity.stream) &&
           !is_topic_stream(all, key.stream);
}

bool availability_are_twins(const struct availability *all, struct alert_key a,
                            struct alert_key b) {
    return all->entities.count != 0 &&
           strncmp(a.series, b.series, strcspn(a.series, "{") + 1) == 0 &&
           (belongs_to(all, a, b) || belongs_to(all, b, a));
}

/* ---- alerts ------------------------------------------------------------- */

/* Appends any value after `words`. */
static void append_value(const struct availability *all,
                         const struct entity *entity, const char *words,
                         char text[ALERT_TEXT_SIZE]) {
    const struct alert_key key = key_of(all, entity);
    struct display_name name;
    const char *word;

    display_name_find(&all->set->config.hook->names, key.stream, key.series,
                      &name);
    word = display_name_state(&name, entity->value);
    if (entity->value[0] != '\0') {
        (void)snprintf(strchr(text, '\0'), ALERT_TEXT_SIZE - strlen(text),
                       "%s%s%s%s", words, word != NULL ? word : entity->value,
                       name.unit[0] != '\0' ? " " : "", name.unit);
    }
}

bool availability_word_return(const struct availability *all,
                              const struct alert *incident,
                              char out[ALERT_TEXT_SIZE]) {
    struct incident_report report;
    const struct entity *entity;
    uint32_t number;

    incident_describe(incident, &report);
    number = name_table_find(
        &all->ids,
        qres_cell_of(STATE_PATH("%s\t%s%s", incident->key.stream, report.column,
                                incident->key.series)));
    entity = number != NAME_NONE ? &all->entities.items[number] : NULL;
    if (entity == NULL || entity->since_s != 0 || !report.is_outage) {
        return false;
    }
    (void)snprintf(out, ALERT_TEXT_SIZE, "%.100s: " AVAILABLE_TEXT,
                   report.column);
    if (!entity->is_unknown && !entity->is_outdated) {
        append_value(all, entity, ": ", out);
    }
    return true;
}

/* Whether its alert has, or will have, a notification of its own. */
static bool is_leader(const struct availability *all,
                      const struct entity *entity) {
    const struct alert *alert = find_alert(all, key_of(all, entity));

    return alert != NULL && find_role(all, alert) == OUTAGE_LEADER;
}

static void raise_alert(struct availability *all, struct entity *entity,
                        enum outage_role role, const char *advice) {
    struct hook *hook = all->set->config.hook;
    const struct alert_key key = key_of(all, entity);
    bool is_new = find_alert(all, key) == NULL;
    char text[ALERT_TEXT_SIZE];

    (void)snprintf(text, sizeof text, "%s", word_state(entity));
    append_value(all, entity, ", last value ", text);
    (void)snprintf(strchr(text, '\0'), sizeof text - strlen(text), "; %s",
                   advice);
    alert_store_raise(&hook->alerts, key, entity->since_s, text);
    if (entity->group_s == LEFT_BEHIND && is_leader(all, entity)) {
        incident_worsen(&hook->alerts, find_alert(all, key));
    }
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

/* When a hub returns, its entities get time to follow the first one. */
static void leave_behind(struct entity *entity, int64_t now_s) {
    entity->group_s = LEFT_BEHIND;
    entity->due_s = now_s + TOGETHER_S;
}

static void end_outage(struct availability *all, struct entity *entity) {
    struct hook *hook = all->set->config.hook;
    const struct alert_key key = key_of(all, entity);
    const struct alert *alert = find_alert(all, key);
    bool was_sent = alert != NULL && find_role(all, alert) != OUTAGE_MUTED;
    const int64_t now_s = wall_clock_s();
    const int64_t away_s = now_s - entity->failed_s;
    const int64_t group_s = entity->group_s;

    alert_store_end(&hook->alerts, key, now_s);
    if (was_sent &&
        event_limit_admit(&entity->source->stream.monitor.silence.limit, hook,
                          EVENT_BACK, now_s)) {
        hook_alert(hook, "back", key, "%s is available again", key.series);
    }
    for (size_t i = 0; group_s > NO_GROUP && i < all->entities.count; i++) {
        if (all->entities.items[i].group_s == group_s) {
            leave_behind(&all->entities.items[i], now_s);
        }
    }
    entity->former_s = entity->since_s;
    entity->brief_s = now_s + (away_s < RETURN_S ? away_s : RETURN_S);
    entity->since_s = entity->due_s = entity->group_s = 0;
    all->has_changed = true;
}

static bool awaits_report(const struct entity *entity) {
    return entity->since_s != 0 && entity->group_s <= 0 && !entity->is_exempt;
}

/* Whether a rule has reported it. */
static bool is_ruled(const struct availability *all,
                     const struct entity *entity) {
    const struct hook *hook = all->set->config.hook;
    struct alert alert = {key_of(all, entity), .text = UNAVAILABLE_ADVICE};

    alert.key.series = incident_find_device(alert.key.series);
    return hook->rules != NULL && hook->is_redundant(hook->rules, &alert);
}

static bool joins_group(const struct availability *all,
                        const struct entity *entity,
                        const struct entity *leader, int64_t now_s) {
    return entity != leader && awaits_report(entity) &&
           entity->group_s == leader->group_s &&
           (entity->due_s != 0 ||
            (entity->wait_s == WAIT_S && !entity->is_unknown &&
             now_s - entity->since_s >= TOGETHER_S)) &&
           !is_leader(all, entity) && !is_ruled(all, entity);
}

/* Silencing one entity must not hide the others. */
static void report_group(struct availability *all, struct entity *leader,
                         int64_t now_s) {
    struct hook *hook = all->set->config.hook;
    bool is_alone =
        hook_is_silenced(hook, key_of(all, leader)) || is_ruled(all, leader);
    char advice[ALERT_TEXT_SIZE] = "check the hub or integration, because "
                                   "other entities are too: ";
    size_t count = 0;

    for (size_t i = 0; !is_alone && i < all->entities.count; i++) {
        struct entity *each = &all->entities.items[i];
        const struct alert_key key = key_of(all, each);
        size_t size = strlen(advice);
        struct display_name name;

        if (!joins_group(all, each, leader, now_s)) {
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

        if (each->group_s == member->group_s && is_leader(all, each)) {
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

/* Many other sensors rest in `unknown`, as an idle washer's remaining time. */
static bool needs_value(const struct availability *all,
                        const struct entity *entity) {
    const struct alert_key key = key_of(all, entity);
    struct display_name name;

    display_name_find(&all->set->config.hook->names, key.stream, key.series,
                      &name);
    return entity->value[0] != '\0' && !entity->can_rest &&
           has_tags_of(key.series, "{domain=sensor}") &&
           (strcmp(name.device_class, "temperature") == 0 ||
            strcmp(name.device_class, "humidity") == 0 ||
            (name.device_class[0] == '\0' &&
             (strcmp(name.unit, "°C") == 0 || strcmp(name.unit, "°F") == 0)));
}

void availability_note(struct availability *all, struct source *source,
                       struct qres_cell field, struct qres_cell key,
                       struct qres_cell state, bool is_retained) {
    char label[SERIES_LABEL_SIZE];
    struct entity *entity;
    struct alert_key device;
    const int64_t now_s = wall_clock_s();
    const bool is_unknown = qres_cell_is(state, "unknown");
    const bool is_down = qres_cell_is(state, "unavailable");
    bool was_unknown;
    bool was_down;

    (void)series_name_label(field, key, label);
    entity = all->set != NULL ? claim_entity(all, source, label) : NULL;
    if (entity == NULL) {
        return;
    }
    was_unknown = entity->is_unknown;
    entity->is_unknown = is_unknown;
    was_down = entity->was_down;
    entity->was_down = is_down || (is_unknown && was_down);
    if (is_unknown ? !needs_value(all, entity) : !is_down) {
        if (entity->since_s != 0 || entity->is_outdated) {
            end_outage(all, entity);
        }
        entity->is_outdated = false;
        if (!is_unknown) {
            entity->can_rest |= was_unknown && entity->value[0] == '\0' &&
                                now_s - entity->failed_s >= UNKNOWN_S;
            keep_value(entity, state);
        } else if (!was_unknown) {
            entity->failed_s = now_s;
        }
    } else if (was_unknown && is_down && !was_down && entity->since_s != 0 &&
               entity->due_s == 0) { /* the shorter wait starts now */
        entity->since_s = entity->failed_s = now_s;
        all->has_changed = true;
    } else if (entity->since_s == 0 && !(is_retained && entity->is_outdated)) {
        entity->has_flapped = now_s < entity->brief_s && entity->former_s != 0;
        entity->since_s = entity->has_flapped ? entity->former_s : now_s;
        entity->failed_s = now_s;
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
            bool is_newer = entry->cadence.newest_s > entity->failed_s + SKEW_S;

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
    const int64_t wait_s = entity->is_unknown && entity->wait_s == WAIT_S
                               ? UNKNOWN_S
                               : entity->wait_s;

    if (entity->failed_s > now_s) { /* the clock was set back */
        entity->since_s = entity->failed_s = now_s;
    }
    if (entity->due_s > now_s + TOGETHER_S ||
        (entity->due_s == 0 && wait_s != 0 &&
         now_s - entity->since_s >= wait_s &&
         (entity->failed_s == entity->since_s ||
          now_s - entity->failed_s >= SETTLE_S))) {
        entity->due_s = now_s;
    }
    if (entity->group_s > 0 && has_lost_leader(all, entity)) {
        leave_behind(entity, now_s);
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
    /* The first pass lets a leader keep the rest of its group. */
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < all->entities.count; i++) {
            struct entity *each = &all->entities.items[i];

            if (awaits_report(each) && each->due_s != 0 &&
                now_s - each->due_s >= RULE_LEAD_S &&
                (pass != 0 || is_leader(all, each))) {
                report_group(all, each, now_s);
            }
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
                &all->file, "%lld,%lld\t%lld\t%s\t%s\n",
                (long long)each->since_s, (long long)each->failed_s,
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
        const int64_t group_s = strtoll(fields[1], NULL, 10);
        const char *comma = strchr(fields[0], ',');
        const int64_t failed_s =
            comma != NULL ? strtoll(comma + 1, NULL, 10) : 0;

        keep_value(entity, qres_cell_of(fields[2]));
        entity->since_s = since_s != 0 ? since_s : entity->since_s;
        if (since_s != 0) {
            entity->failed_s =
                failed_s > since_s && failed_s <= ALERT_TIME_MAX_S ? failed_s
                                                                   : since_s;
        }
        entity->is_outdated = entity->since_s == 0;
        if (group_s != 0 && since_s != 0 && !entity->is_exempt) {
            entity->due_s = since_s;
            entity->group_s = group_s < 0 ? LEFT_BEHIND : group_s;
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
