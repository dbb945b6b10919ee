/*
 * reporters.c: relates the streams and devices of a recorder to each other.
 *
 * Module: recorder/source. Spec: spec/behaviour.md 7.
 */
#include "outage_watch.h"

#include <stdlib.h>
#include <string.h>

#include "recorder_source.h"
#include "uplink_receiver.h"

#define SIBLING_FACTOR 3
#define STATED_PERCENT 42 /* of a quiet time: a little over one silence */

struct host_list {
    struct name_table names;
    ARRAY(int64_t) seen_s;
};

/* ---- identities --------------------------------------------------------- */

static uint32_t hash_name(uint64_t seed, struct qres_cell name) {
    return name.size != 0 ? hash_bytes(seed, name) | 1 : 0;
}

static void identify_entity(struct reporter *reporter, struct qres_cell key) {
    struct series_key_reader reader;
    bool is_sensor =
        qres_cell_same(series_key_value(&reader, key, qres_cell_of("domain")),
                       qres_cell_of("sensor"));
    struct qres_cell id =
        series_key_value(&reader, key, qres_cell_of("entity_id"));
    struct qres_cell stem = id;
    size_t first = id.size;
    struct qres_cell word;

    for (size_t i = 0; i < id.size; i++) {
        if (id.text[i] == '_') {
            first = i < first ? i : first;
            stem.size = is_sensor ? i : id.size;
        }
    }
    word = name_find_word(qres_cell_after(id, first), QUANTITY_WORDS);
    if (word.size != 0) {
        stem.size = (size_t)(word.text - id.text) - 1;
    }
    reporter->stem = hash_name(0, stem);
    reporter->quantity = hash_name(0, word);
    reporter->is_diagnostic = name_find_word(word, DIAGNOSTIC_WORDS).size != 0;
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
        reporter->host = number + 1;
        if (reporter->seen_s > hosts->seen_s.items[number]) {
            hosts->seen_s.items[number] = reporter->seen_s;
        }
    }
}

static struct reporter describe_device(struct stream *stream, uint32_t number,
                                       struct host_list *hosts) {
    struct device_silence *silence = &stream->monitor.silence;
    struct silence_entry *entry = &silence->entries.items[number];
    struct qres_cell key = behaviour_table_key(
        silence->behaviours, device_silence_label(silence, number));
    struct reporter reporter = {.stream = stream,
                                .watch = &entry->watch,
                                .device = number,
                                .seen_s = cadence_seen_s(&entry->cadence),
                                .gap_s = cadence_grace_s(&entry->cadence),
                                .tags = hash_name(0, key),
                                .is_silent = entry->is_silent};

    if (entry->watch.outlook.is_irregular) {
        reporter.gap_s = entry->watch.outlook.gap_s;
    }
    reporter.span_s =
        entry->watch.outlook.is_stated
            ? (int64_t)entry->watch.outlook.quiet_s * STATED_PERCENT / 100
            : reporter.gap_s;
    identify_entity(&reporter, key);
    identify_host(&reporter, key, hosts);
    return reporter;
}

/* A stream has the identity that all its reporting devices share. */
static void add_stream(struct reporter_list *list, struct stream *stream,
                       struct host_list *hosts) {
    struct device_silence *silence = &stream->monitor.silence;
    struct reporter whole = {0};
    size_t count =
        device_silence_is_single(silence) ? 0 : silence->entries.count;

    for (uint32_t i = 0; i < count; i++) {
        struct reporter device = describe_device(stream, i, hosts);

        /* An unavailable entity has its own alert, unless it had this one. */
        if ((device.is_silent && device.watch->role == OUTAGE_LEADER) ||
            hook_find_entity(silence->hook, reporter_key(&device)) ==
                ENTITY_AVAILABLE) {
            (void)ARRAY_PUSH(&list->all, device);
        }
        if (!device.is_silent && whole.stream == NULL) {
            whole = device;
        } else if (!device.is_silent) {
            whole.tags += device.tags;
            whole.host = whole.host == device.host ? whole.host : 0;
            whole.stem = whole.stem == device.stem ? whole.stem : 0;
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
    (void)ARRAY_PUSH(&list->all, whole);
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
            each->lacks_schema |=
                each->device == NAME_NONE
                    ? k == first && stats.unknown_run == UPLINK_UNKNOWN_RUN
                    : strcmp(reporter_key(each).series, label) == 0 &&
                          is_long_after(list, each,
                                        series_seconds(stats.last_frame_ns));
        }
    }
}

void reporters_collect(struct reporter_list *list, struct source_set *set) {
    struct host_list hosts = {0};

    for (size_t i = 0; i < set->count; i++) {
        struct stream *stream = &set->sources[i].stream;
        size_t first = list->all.count;

        if (!set->sources[i].is_over && !stream->config.is_predictive) {
            add_stream(list, stream, &hosts);
        }
        if (set->sources[i].uplinks != NULL) {
            mark_unknown_schemas(
                list, first, uplink_input_receiver(set->sources[i].uplinks));
        }
    }
    for (size_t i = 0; i < list->all.count; i++) {
        struct reporter *each = &list->all.items[i];

        if (each->host - 1 < hosts.seen_s.count &&
            is_long_after(list, each, hosts.seen_s.items[each->host - 1])) {
            each->host = 0;
        }
    }
    name_table_free(&hosts.names);
    ARRAY_FREE(&hosts.seen_s);
}

struct alert_key reporter_key(const struct reporter *reporter) {
    return device_silence_key(&reporter->stream->monitor.silence,
                              reporter->device);
}

/* room_temperature and room_temperature_2 are two devices. */
static bool are_siblings(const struct reporter *a, const struct reporter *b) {
    return a->stem != 0 && a->stem == b->stem &&
           (a->stream != b->stream || a->quantity != b->quantity ||
            (a->quantity != 0 && a->watch->outlook.is_counter));
}

bool reporters_share_device(const struct reporter *a,
                            const struct reporter *b) {
    return (a->tags != 0 && a->tags == b->tags) ||
           (a->host != 0 && a->host == b->host) || are_siblings(a, b);
}

/* ---- rests -------------------------------------------------------------- */

/* Whether the doors and lamps that are used daily have stopped, too. */
static bool is_site_unused(const struct reporter_list *list,
                           const struct reporter *meter) {
    int64_t since_s = meter->seen_s + (list->now_s - meter->seen_s) / 4;
    size_t daily = 0;
    size_t unused = 0;

    for (size_t i = 0; i < list->all.count; i++) {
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
    for (size_t i = 0; i < list->all.count; i++) {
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
    for (size_t i = 0; reporter->stem != 0 && i < list->all.count; i++) {
        const struct reporter *other = &list->all.items[i];
        const struct device_outlook *its = &other->watch->outlook;

        if (other != reporter && other->device != NAME_NONE &&
            are_siblings(reporter, other)) {
            if (other->watch->role != OUTAGE_LEADER &&
                other->seen_s > reporter->seen_s && !reporter->is_silent) {
                return true; /* the device stopped later, and has its alert */
            }
            is_alive |= is_long_after(list, reporter, other->seen_s);
            is_appliance |=
                its->follows_use && !its->is_counter && !other->is_diagnostic;
            has_tariffs |= its->is_counter || other->stream == reporter->stream;
        }
    }
    if (!outlook->is_counter) {
        return is_alive && (reporter->is_diagnostic ||
                            list->now_s - reporter->seen_s <
                                SIBLING_FACTOR * reporter->gap_s);
    }
    if (has_tariffs) {
        return is_alive || is_appliance;
    }
    return is_appliance || (has_rests && is_site_unused(list, reporter));
}
