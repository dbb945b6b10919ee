/*
 * reporters.c: relates the streams and devices of a recorder to each other.
 *
 * Module: recorder/silence. Spec: spec/behaviour.md 7.
 */
#include "recorder_silence_private.h"

#include <stdlib.h>
#include <string.h>

#include "uplink_receiver.h"

#define SIBLING_FACTOR 3
#define STATED_PERCENT 42 /* of a quiet time: a little over one silence */

struct host_list {
    struct name_table names;
    ARRAY(int64_t) seen_s;
};

/* ---- identities --------------------------------------------------------- */

void device_index_add(struct item_index *index,
                      const struct device_identity *identity, size_t item) {
    const uint32_t hashes[] = {identity->tags, identity->host, identity->stem};

    for (size_t i = 0; i < 3; i++) {
        if (hashes[i] != 0) {
            item_index_add(index,
                           (struct qres_cell){(const uint8_t *)&hashes[i], 4},
                           item);
        }
    }
}

bool device_index_next(const struct item_index *index,
                       const struct device_identity *identity,
                       struct device_cursor *cursor) {
    const uint32_t hashes[] = {identity->tags, identity->host, identity->stem};

    while (cursor->list.newest == 0 && cursor->hash_count < 3) {
        const uint32_t *hash = &hashes[cursor->hash_count++];

        cursor->list = item_index_find(
            index, (struct qres_cell){(const uint8_t *)hash, 4});
    }
    return item_index_next(index, &cursor->list, &cursor->item);
}

/* Telegraf and Prometheus add other tags to each measurement of a host. */
static void identify_host(struct reporter *reporter, struct qres_cell key,
                          struct host_list *hosts) {
    struct series_key_reader reader;
    struct qres_cell name =
        series_key_value(&reader, key, qres_cell_of("host"));
    uint32_t number;

    if (name.size == 0) {
        name = series_key_value(&reader, key, qres_cell_of("instance"));
    }
    number = name.size != 0 ? name_table_add(&hosts->names, name) : NAME_NONE;
    if (number != NAME_NONE &&
        ARRAY_PAD(&hosts->seen_s, hosts->names.count) == QRES_OK) {
        reporter->identity.host = number + 1;
        if (reporter->seen_s > hosts->seen_s.items[number]) {
            hosts->seen_s.items[number] = reporter->seen_s;
        }
    }
}

/* ---- reporters ---------------------------------------------------------- */

/* With a short hold, all that stopped together are late once one is due. */
static void add_reporter(struct reporter_list *list, struct reporter reporter,
                         const struct mqtt_link *mqtt) {
    const struct device_outlook *outlook = &reporter.watch->outlook;
    const int64_t rest_s = outlook->hold_s - reporter.span_s;
    int64_t wait_s = reporter.span_s * 3 / 2;

    if (rest_s > reporter.span_s && rest_s < wait_s) {
        wait_s = rest_s;
    }
    reporter.late_s = reporter.seen_s + wait_s;
    if (mqtt_link_is_down_for(mqtt, reporter.stream->config.name)) {
        reporter.kind = REPORTER_CUT_OFF;
    }
    (void)ARRAY_PUSH(&list->all, reporter);
}

static struct reporter describe_device(struct stream *stream, uint32_t number,
                                       struct host_list *hosts) {
    struct device_silence *silence = &stream->monitor.silence;
    struct silence_entry *entry = &silence->entries.items[number];
    const char *label = device_silence_label(silence, number);
    struct reporter reporter = {.stream = stream,
                                .watch = &entry->watch,
                                .device = number,
                                .seen_s = cadence_seen_s(&entry->cadence),
                                .gap_s = cadence_grace_s(&entry->cadence),
                                .identity =
                                    device_identify(silence->stream, label),
                                .is_silent = entry->is_silent};

    if (entry->watch.outlook.is_irregular) {
        reporter.gap_s = entry->watch.outlook.gap_s;
    }
    reporter.span_s =
        entry->watch.outlook.is_stated
            ? (int64_t)entry->watch.outlook.quiet_s * STATED_PERCENT / 100
            : reporter.gap_s;
    reporter.identity.is_counter = entry->watch.outlook.is_counter;
    identify_host(&reporter, behaviour_table_key(silence->behaviours, label),
                  hosts);
    return reporter;
}

/* A stream has the identity that all its reporting devices share. */
static void add_stream(struct reporter_list *list, struct stream *stream,
                       const struct mqtt_link *mqtt, struct host_list *hosts) {
    struct device_silence *silence = &stream->monitor.silence;
    struct reporter whole = {.identity = device_identify(silence->stream, "")};
    struct device_identity *shared = &whole.identity;
    size_t count =
        device_silence_is_single(silence) ? 0 : silence->entries.count;

    for (uint32_t i = 0; i < count; i++) {
        struct reporter device = describe_device(stream, i, hosts);

        /* An unavailable entity has its own alert, unless it had this one. */
        if ((device.is_silent && device.watch->role == OUTAGE_LEADER) ||
            hook_find_entity(silence->hook, reporter_key(&device)).state ==
                ENTITY_AVAILABLE) {
            add_reporter(list, device, mqtt);
        }
        if (!device.is_silent && whole.stream == NULL) {
            whole = device;
        } else if (!device.is_silent) {
            shared->tags += device.identity.tags;
            shared->host *= shared->host == device.identity.host;
            shared->stem *= shared->stem == device.identity.stem;
            shared->family *= shared->family == device.identity.family;
        }
    }
    whole.stream = stream;
    whole.watch = &silence->whole;
    whole.device = NAME_NONE;
    whole.seen_s = cadence_seen_s(&stream->cadence);
    whole.gap_s = silence->whole.outlook.is_irregular
                      ? silence->whole.outlook.gap_s
                      : cadence_grace_s(&stream->cadence);
    whole.span_s = whole.gap_s;
    whole.is_silent = stream->stats.is_silent;
    add_reporter(list, whole, mqtt);
}

static void add_entity(struct reporter_list *list, struct entity *entity) {
    const struct alert_key key = entity_key(entity);
    struct stream *stream = &entity->source->stream;
    struct alert_list *alerts = &stream->config.hook->alerts.list;
    const struct alert *alert = alert_list_find(alerts, &key);
    const struct reporter reporter = {stream,
                                      entity,
                                      &entity->watch,
                                      device_identify(key.stream, key.series),
                                      REPORTER_ENTITY,
                                      .seen_s = entity->since_s,
                                      .gap_s = ENTITY_RETURN_S,
                                      .span_s = ENTITY_SPAN_S,
                                      .late_s = entity_late_s(entity),
                                      .is_silent = alert != NULL};

    entity->watch.role = incident_role(alerts, alert);
    (void)ARRAY_PUSH(&list->all, reporter);
}

/* Whether this time is in the second half of the reporter's silence. */
static bool is_long_after(const struct reporter_list *list,
                          const struct reporter *reporter, int64_t time_s) {
    return time_s - reporter->seen_s > list->now_s - time_s;
}

/* `first` is the first reporter of the stream that was added last. */
static void mark_unknown_schemas(struct reporter_list *list, size_t first,
                                 const struct uplink_receiver *receiver) {
    for (size_t i = 0; i < uplink_receiver_device_count(receiver); i++) {
        struct uplink_device_stats stats = uplink_receiver_stats(receiver, i);
        char label[SERIES_LABEL_SIZE];

        if (stats.unknown_run == 0) {
            continue;
        }
        uplink_input_label(stats.device, label);
        for (size_t k = first; k < list->all.count; k++) {
            struct reporter *each = &list->all.items[k];

            /* A stream without rows has no devices yet. */
            if (each->device == NAME_NONE
                    ? k == first && stats.unknown_run == UPLINK_UNKNOWN_RUN
                    : strcmp(reporter_key(each).series, label) == 0 &&
                          is_long_after(list, each,
                                        series_seconds(stats.last_frame_ns))) {
                each->kind = REPORTER_NO_SCHEMA;
            }
        }
    }
}

void reporters_collect(struct reporter_list *list, struct silence_site site) {
    struct source_set *set = site.set;
    struct availability *entities = set->config.hook->entities;
    struct host_list hosts = {0};

    for (size_t i = 0; i < set->count; i++) {
        struct stream *stream = &set->sources[i].stream;
        size_t first = list->all.count;

        if (!set->sources[i].is_over && !stream->config.is_predictive) {
            add_stream(list, stream, site.mqtt, &hosts);
        }
        if (set->sources[i].uplinks != NULL) {
            mark_unknown_schemas(
                list, first, uplink_input_receiver(set->sources[i].uplinks));
        }
    }
    for (size_t i = 0; i < list->all.count; i++) {
        struct reporter *each = &list->all.items[i];

        if (each->identity.host - 1 < hosts.seen_s.count &&
            is_long_after(list, each,
                          hosts.seen_s.items[each->identity.host - 1])) {
            each->identity.host = 0;
        }
    }
    list->device_count = list->all.count;
    for (size_t i = 0; entities != NULL && i < entities->entities.count; i++) {
        struct entity *each = &entities->entities.items[i];

        if (each->since_s != 0 && !each->is_exempt) {
            add_entity(list, each);
        }
    }
    name_table_free(&hosts.names);
    ARRAY_FREE(&hosts.seen_s);
}

struct alert_key reporter_key(const struct reporter *reporter) {
    return reporter->entity != NULL
               ? entity_key(reporter->entity)
               : device_silence_key(&reporter->stream->monitor.silence,
                                    reporter->device);
}

/* ---- rests -------------------------------------------------------------- */

/* Similar names are enough to suggest that a slow entity is only resting. */
static bool are_siblings(const struct device_identity *a,
                         const struct device_identity *b) {
    return a->family == b->family &&
           (a->stream != b->stream || a->quantity != b->quantity ||
            (a->quantity != 0 && a->is_counter));
}

/* Whether the doors and lamps that are used daily have stopped, too. */
static bool is_site_unused(const struct reporter_list *list,
                           const struct reporter *meter) {
    int64_t since_s = meter->seen_s + (list->now_s - meter->seen_s) / 4;
    size_t daily = 0;
    size_t unused = 0;

    for (size_t i = 0; i < list->device_count; i++) {
        const struct reporter *each = &list->all.items[i];

        if (each->watch->role == OUTAGE_MEMBER &&
            llabs(each->seen_s - meter->seen_s) <= meter->gap_s) {
            return false; /* their hub has stopped */
        }
        if (each->watch->outlook.follows_use && each->gap_s <= DAILY_GAP_S &&
            each->seen_s + DAILY_GAP_S > meter->seen_s) {
            daily++;
            unused += each->seen_s < since_s;
        }
    }
    return 4 * unused > daily;
}

static bool has_later_changes(const struct reporter_list *list,
                              const struct reporter *reporter) {
    for (size_t i = 0; i < list->device_count; i++) {
        const struct reporter *each = &list->all.items[i];

        if (each->watch->outlook.is_irregular &&
            is_long_after(list, reporter, each->seen_s)) {
            return true;
        }
    }
    return false;
}

bool reporter_is_resting(const struct reporter_list *list,
                         const struct reporter *reporter) {
    const struct device_outlook *outlook = &reporter->watch->outlook;
    bool has_rests = reporter->gap_s > BEHAVIOUR_BUSY_S;
    bool is_alive = false;
    bool is_appliance = false;
    bool has_tariffs = false;

    if (!outlook->is_irregular || outlook->is_certain) {
        return false;
    }
    if (outlook->follows_use) { /* a stream of doors; nobody may be home */
        return has_later_changes(list, reporter);
    }
    for (size_t i = 0; reporter->identity.family != 0 && i < list->device_count;
         i++) {
        const struct reporter *other = &list->all.items[i];
        const struct device_outlook *its = &other->watch->outlook;

        if (other != reporter && other->device != NAME_NONE &&
            are_siblings(&reporter->identity, &other->identity)) {
            if (other->watch->role != OUTAGE_LEADER &&
                other->seen_s > reporter->seen_s && !reporter->is_silent) {
                return true; /* the device stopped later, and has its alert */
            }
            is_alive |= is_long_after(list, reporter, other->seen_s);
            is_appliance |= its->follows_use && !its->is_counter &&
                            !other->identity.is_diagnostic;
            has_tariffs |= its->is_counter || other->stream == reporter->stream;
        }
    }
    if (!outlook->is_counter) {
        return is_alive && (reporter->identity.is_diagnostic ||
                            list->now_s - reporter->seen_s <
                                SIBLING_FACTOR * reporter->gap_s);
    }
    if (has_tariffs) {
        return is_alive || is_appliance;
    }
    return is_appliance || (has_rests && is_site_unused(list, reporter));
}
