/*
 * availability.c: follows the entities that Home Assistant calls unavailable.
 *
 * Module: recorder/source. Spec: spec/behaviour.md 8.
 */
#include "availability.h"

#include <stdlib.h>
#include <string.h>

#include "recorder_source_private.h"
#include "rule_set.h"
#include "state_file.h"
#include "utf8.h"
#include "wall_clock.h"

#define WAIT_S      480  /* outlasts a restart of Home Assistant or a hub */
#define CONNECTED_S 180  /* for Home Assistant to publish its states again */
#define RULE_LEAD_S 30   /* so that a rule's report can cover the incident */
#define LATE_S      240  /* after which it is named with others */
#define SKEW_S      60   /* between Home Assistant's clock and the recorder's */
#define UNKNOWN_S   3600 /* outlasts the first reading after a restart */
#define RETURN_S    120  /* a shorter one does not restart the wait */
#define SETTLE_S    60   /* from its last failure until an entity is lost */
#define CHECK_S     10
#define ENTITY_MAX  20000

/* ---- entities ----------------------------------------------------------- */

struct alert_key entity_key(const struct entity *entity) {
    const struct stream_config *config = &entity->source->stream.config;
    const struct availability *all = config->hook->entities;
    const char *id = (const char *)name_table_at(
                         &all->ids, (uint32_t)(entity - all->entities.items))
                         .text;

    return (struct alert_key){ALERT_SILENT, config->name, strchr(id, '\t') + 1,
                              0};
}

int64_t entity_late_s(const struct entity *entity) {
    if (entity->wait_s == WAIT_S && !entity->is_unknown) {
        return entity->since_s + LATE_S - 1;
    }
    return entity->due_s != 0 ? entity->due_s - 1 : INT64_MAX;
}

/* NULL unless it is active. */
static const struct alert *find_alert(const struct availability *all,
                                      struct alert_key key) {
    return alert_list_find(&all->hook->alerts.list, &key);
}

/* Whether that alert is active, and has this role. */
static bool has_role(const struct availability *all, struct alert_key key,
                     enum outage_role role) {
    const struct alert *alert = find_alert(all, key);

    return alert != NULL &&
           incident_role(&all->hook->alerts.list, alert) == role;
}

static void init_entity(struct availability *all, struct entity *entity,
                        const char *label) {
    const struct stream_config *config = &entity->source->stream.config;
    const char *device = incident_find_device(label);
    const struct qres_cell field = {(const uint8_t *)label,
                                    (size_t)(device - label)};
    const struct alert *alert = find_alert(all, entity_key(entity));
    const struct series_overrides set =
        series_options_find(all->set->settings, config->state, config->name,
                            field, device_key_of_label(label))
            .overrides;

    entity->wait_s = set.has_hold ? (int64_t)set.hold_s : WAIT_S;
    entity->is_exempt = set.is_exempt || entity->wait_s == 0;
    if (alert != NULL && entity->is_exempt) {
        alert_store_end(&config->hook->alerts, entity_key(entity),
                        wall_clock_s());
    } else if (alert != NULL) { /* a crash may have lost the file */
        entity->since_s = entity->due_s = alert->start_s;
        entity->failed_s = alert->raised_s;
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
        if (each->since_s != 0 &&
            (each->source == source || source->type != &topic_source) &&
            has_tags_of(key.series, entity_key(each).series)) {
            return (struct entity_status){each->due_s != 0 ? ENTITY_LOST
                                                           : ENTITY_UNAVAILABLE,
                                          each->since_s, word_state(each)};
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
    const struct alert_key key = entity_key(entity);
    struct display_name name;
    const char *word;

    display_name_find(&all->hook->names, key.stream, key.series, &name);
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

void availability_raise(struct availability *all, struct entity *entity,
                        struct silence_report report) {
    struct hook *hook = all->hook;
    const struct alert_key key = entity_key(entity);
    const bool is_repeat = has_role(all, key, OUTAGE_LEADER);
    char text[ALERT_TEXT_SIZE];

    (void)snprintf(text, sizeof text, "%s", word_state(entity));
    append_value(all, entity, ", last value ", text);
    (void)snprintf(strchr(text, '\0'), sizeof text - strlen(text), "; %s",
                   report.advice);
    alert_store_raise(&hook->alerts, key, entity->since_s, text);
    if (is_repeat) {
        incident_worsen(&hook->alerts, find_alert(all, key));
    }
    incident_set_role(&hook->alerts, key, report.role);
    entity->watch.role = report.role;
    entity->due_s = entity->due_s != 0 ? entity->due_s : report.now_s;
    all->has_changed = true;
    if (!report.is_sent && report.role != OUTAGE_MUTED &&
        event_limit_admit(&entity->source->stream.monitor.silence.limit, hook,
                          EVENT_SILENT, report.now_s)) {
        hook_alert(hook, "silent", key, "%s is %s", key.series, text);
    }
}

static void end_outage(struct availability *all, struct entity *entity) {
    struct hook *hook = all->hook;
    const struct alert_key key = entity_key(entity);
    const struct alert *alert = find_alert(all, key);
    bool was_sent = alert != NULL && !has_role(all, key, OUTAGE_MUTED);
    const int64_t now_s = wall_clock_s();
    const int64_t away_s = now_s - entity->failed_s;

    alert_store_end(&hook->alerts, key, now_s);
    if (was_sent &&
        event_limit_admit(&entity->source->stream.monitor.silence.limit, hook,
                          EVENT_BACK, now_s)) {
        hook_alert(hook, "back", key, "%s is available again", key.series);
    }
    /* After an alert, the next failure is a new one. */
    entity->former_s = alert == NULL ? entity->since_s : 0;
    entity->brief_s = now_s + (away_s < RETURN_S ? away_s : RETURN_S);
    entity->since_s = entity->due_s = 0;
    entity->watch = (struct silence_watch){0};
    all->has_changed = all->has_news = true;
}

/* ---- input -------------------------------------------------------------- */

static void keep_value(struct entity *entity, struct qres_cell state) {
    size_t size =
        utf8_prefix_size(state.text, state.size, ENTITY_VALUE_SIZE - 1);

    for (size_t i = 0; i < size; i++) {
        entity->value[i] = (char)(state.text[i] < ' ' ? ' ' : state.text[i]);
    }
    entity->value[size] = '\0';
}

/* Many other sensors rest in `unknown`, as an idle washer's remaining time. */
static bool needs_value(const struct availability *all,
                        const struct entity *entity) {
    const struct alert_key key = entity_key(entity);
    struct display_name name;

    display_name_find(&all->hook->names, key.stream, key.series, &name);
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
        entity->since_s = now_s < entity->brief_s && entity->former_s != 0
                              ? entity->former_s
                              : now_s;
        entity->failed_s = now_s;
        entity->is_outdated = false;
        all->has_changed = true;
        /* This message is about to end an offline alert, but is no recovery. */
        device = entity_key(entity);
        device.series = incident_find_device(label);
        if (!entity->is_exempt && has_role(all, device, OUTAGE_LEADER)) {
            availability_raise(all, entity,
                               (struct silence_report){UNAVAILABLE_ADVICE,
                                                       now_s,
                                                       .role = OUTAGE_MUTED});
        }
    }
}

/* ---- checks ------------------------------------------------------------- */

/*
 * The InfluxDB integration writes only available states, but unlike statestream
 * also those with which Home Assistant starts.
 */
static void compare_routes(struct availability *all, struct entity *entity) {
    const char *own = entity_key(entity).series;

    for (size_t i = 0; i < all->set->count; i++) {
        struct source *source = &all->set->sources[i];
        struct device_silence *silence = &source->stream.monitor.silence;

        if (source->type == &topic_source || silence->behaviours == NULL ||
            !silence->behaviours->has_entities) {
            continue;
        }
        for (uint32_t k = 0; k < silence->entries.count; k++) {
            if (silence->entries.items[k].cadence.newest_s >
                    entity->failed_s + SKEW_S &&
                has_tags_of(device_silence_label(silence, k), own)) {
                end_outage(all, entity);
                entity->is_outdated = true;
                return;
            }
        }
    }
}

static void check_entity(struct entity *entity, int64_t now_s) {
    const int64_t wait_s = entity->is_unknown && entity->wait_s == WAIT_S
                               ? UNKNOWN_S
                               : entity->wait_s;

    if (entity->failed_s > now_s) { /* the clock was set back */
        entity->since_s = entity->failed_s = now_s;
    }
    if (entity->due_s > now_s || (entity->due_s == 0 && wait_s != 0 &&
                                  now_s - entity->since_s >= wait_s &&
                                  (entity->failed_s == entity->since_s ||
                                   now_s - entity->failed_s >= SETTLE_S))) {
        entity->due_s = now_s;
    }
}

/* Nothing is due until Home Assistant has had time to publish its states. */
static void check_entities(struct availability *all, bool is_current,
                           int64_t now_s) {
    for (size_t i = 0; i < all->entities.count; i++) {
        struct entity *each = &all->entities.items[i];
        const bool was_due = each->watch.is_due;

        if (is_current && each->since_s != 0) {
            compare_routes(all, each);
        }
        if (is_current && each->since_s != 0) {
            check_entity(each, now_s);
        }
        each->watch.is_due = is_current && each->due_s != 0 &&
                             now_s - each->due_s >= RULE_LEAD_S;
        all->has_news |= each->watch.is_due && !was_due;
    }
}

/* ---- the file ----------------------------------------------------------- */

static int format_file(struct availability *all) {
    all->file.size = 0;
    for (uint32_t i = 0; i < all->entities.count; i++) {
        const struct entity *each = &all->entities.items[i];

        if (each->since_s != 0 || each->is_outdated) {
            RETURN_IF_ERROR(state_file_print(
                &all->file, "%lld,%lld\t%d\t%s\t%s\n", (long long)each->since_s,
                (long long)each->failed_s,
                each->due_s != 0 ? each->watch.member_max + 1 : 0, each->value,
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
            &all->hook->alerts,
            (struct alert_key){ALERT_SILENT, fields[3], fields[4], 0},
            wall_clock_s());
    } else if ((entity = claim_entity(all, source, fields[4])) != NULL) {
        const int64_t report = strtoll(fields[1], NULL, 10);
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
        if (report != 0 && since_s != 0 && !entity->is_exempt) {
            entity->due_s = since_s;
        }
        /* Release 0.7 has a time here, or -1 if its group has shrunk. */
        if (report != 0 && report <= ENTITY_MAX + 1) {
            entity->watch.member_max =
                (uint16_t)(report < 0 ? ENTITY_MAX : report - 1);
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
    set->config.hook->entities = all;
    if (all->path == NULL) {
        return;
    }
    all->set = set;
    all->hook = set->config.hook;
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
    check_entities(all, connected_s >= CONNECTED_S, now_s);
    if (all->has_changed && !all->is_saving && format_file(all) == QRES_OK) {
        all->has_changed = false;
        all->is_saving = true;
        (void)uv_queue_work(all->hook->loop, &all->work, write_file,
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
