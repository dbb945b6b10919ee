/*
 * device_silence.c: reports the devices of a stream that have stopped sending.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 4.
 */
#include "recorder_monitor_private.h"

#include <stdio.h>
#include <string.h>

#include "base_collections.h"
#include "stream_monitor.h"

static struct alert_key key_of(const struct device_silence *silence,
                               uint32_t number) {
    return (struct alert_key){ALERT_SILENT, silence->stream,
                              device_silence_label(silence, number), 0};
}

static void set_silent(struct device_silence *silence, uint32_t number,
                       bool is_silent) {
    silence->silent_count -= silence->entries.items[number].is_silent;
    silence->silent_count += is_silent;
    silence->entries.items[number].is_silent = is_silent;
}

void device_silence_name(struct qres_cell key, char out[SERIES_LABEL_SIZE]) {
    if (key.size == 0) {
        (void)snprintf(out, SERIES_LABEL_SIZE, "{}");
    } else {
        (void)series_name_label((struct qres_cell){NULL, 0}, key, out);
    }
}

uint32_t device_silence_add(struct device_silence *silence, const char *label) {
    uint32_t number;

    if (ARRAY_RESERVE(&silence->entries, 1) != QRES_OK) {
        return NAME_NONE;
    }
    number = name_table_add(&silence->labels, qres_cell_of(label));
    if (number == silence->entries.count) {
        silence->entries.items[silence->entries.count++] =
            (struct silence_entry){0};
    }
    return number;
}

/* A silenced event is only logged, and must not appear in a summary. */
static bool admit_event(struct device_silence *silence, uint32_t number,
                        enum device_event kind, int64_t now_s) {
    return hook_is_silenced(silence->hook, key_of(silence, number)) ||
           event_limit_admit(&silence->limit, silence->hook, kind, now_s);
}

/* ---- input -------------------------------------------------------------- */

/* A pause of the whole stream is remembered for as long as it lasted. */
static void note_outage(struct device_silence *silence, int64_t now_s) {
    int64_t last_s = silence->all.last_s;
    int64_t length_s = silence->longest.end_s - silence->longest.start_s;

    if (silence->restart.end_s == 0) {
        silence->restart.end_s = now_s;
    } else if (now_s - last_s >= length_s ||
               now_s - silence->longest.end_s > length_s) {
        silence->longest = (struct outage){last_s, now_s};
    }
}

void device_silence_note(struct device_silence *silence, uint32_t number,
                         int64_t time_s, int64_t now_s) {
    struct silence_entry *entry = &silence->entries.items[number];

    /* A broker repeats the retained messages of dead devices at each start. */
    if (entry->cadence.is_restored && time_s <= entry->cadence.newest_s &&
        now_s - silence->start_s <= SILENCE_MIN_S) {
        return;
    }
    if (entry->is_silent || entry->cadence.last_s == 0) {
        alert_store_end(&silence->hook->alerts, key_of(silence, number), now_s);
    }
    if (entry->is_silent && admit_event(silence, number, EVENT_BACK, now_s)) {
        hook_tell(hook_for(silence->hook, key_of(silence, number)), "back",
                  silence->stream, "receiving data from device %s again",
                  device_silence_label(silence, number));
    }
    set_silent(silence, number, false);
    note_outage(silence, now_s);
    cadence_note_input(&entry->cadence, now_s);
    cadence_note_time(&entry->cadence, time_s, now_s);
    cadence_note_input(&silence->all, now_s);
    cadence_note_time(&silence->all, time_s, now_s);
}

/* ---- checks ------------------------------------------------------------- */

/* After an outage of the stream, a device gets time for its next row. */
static bool is_excused(const struct device_silence *silence,
                       const struct cadence *device, struct outage outage) {
    int64_t grace_s = cadence_grace_s(device);

    return outage.start_s <= cadence_seen_s(device) + grace_s &&
           silence->all.last_s <= outage.end_s + grace_s;
}

/* A device is silent only while others report: the stream has its own event. */
static bool has_gone_silent(const struct device_silence *silence,
                            const struct cadence *device, int64_t now_s) {
    return cadence_is_overdue(device, now_s) &&
           cadence_seen_s(&silence->all) > cadence_due_s(device) &&
           !is_excused(silence, device, silence->longest) &&
           !(device->is_restored &&
             (now_s - silence->start_s <= SILENCE_MIN_S ||
              is_excused(silence, device, silence->restart)));
}

void device_silence_check(struct device_silence *silence, int64_t now_s) {
    for (uint32_t i = 0; i < silence->entries.count; i++) {
        const struct silence_entry *entry = &silence->entries.items[i];
        int64_t seen_s;

        if (entry->is_silent ||
            !has_gone_silent(silence, &entry->cadence, now_s)) {
            continue;
        }
        seen_s = cadence_seen_s(&entry->cadence);
        set_silent(silence, i, true);
        alert_store_raise(&silence->hook->alerts, key_of(silence, i), seen_s,
                          SILENCE_TEXT);
        if (admit_event(silence, i, EVENT_SILENT, now_s)) {
            hook_tell(hook_for(silence->hook, key_of(silence, i)), "silent",
                      silence->stream,
                      "no data received from device %s for %lld s; check the "
                      "device and its connection",
                      device_silence_label(silence, i),
                      (long long)(now_s - seen_s));
        }
    }
}

/* ---- life cycle --------------------------------------------------------- */

void device_silence_restore(struct device_silence *silence, const char *label,
                            const struct cadence *earlier, int64_t start_s) {
    uint32_t number;

    silence->start_s = start_s;
    if (strcmp(label, CADENCE_STREAM) == 0) {
        cadence_restore(&silence->all, earlier, start_s);
        if (cadence_seen_s(earlier) > silence->restart.start_s) {
            silence->restart.start_s = cadence_seen_s(earlier);
        }
        return;
    }
    number = device_silence_add(silence, label);
    if (number != NAME_NONE) {
        const struct alert_key key = key_of(silence, number);

        cadence_restore(&silence->entries.items[number].cadence, earlier,
                        start_s);
        if (alert_list_find(&silence->hook->alerts.list, &key) != NULL) {
            set_silent(silence, number, true);
        }
    }
}

void device_silence_sweep(struct device_silence *silence,
                          const struct name_table *keys) {
    struct device_silence old = *silence;

    for (uint32_t i = 0; i < keys->count; i++) {
        char name[SERIES_LABEL_SIZE];
        uint32_t entry;

        device_silence_name(name_table_at(keys, i), name);
        entry = name_table_find(&silence->labels, qres_cell_of(name));
        if (entry != NAME_NONE) {
            silence->entries.items[entry].is_indexed = true;
        }
    }
    silence->labels = (struct name_table){0};
    memset(&silence->entries, 0, sizeof silence->entries);
    silence->silent_count = 0;
    for (uint32_t i = 0; i < old.entries.count; i++) {
        const struct silence_entry *entry = &old.entries.items[i];
        bool is_kept = entry->is_indexed ||
                       (!entry->is_silent &&
                        cadence_is_current(&entry->cadence, old.all.last_s));
        uint32_t number =
            is_kept ? device_silence_add(silence, device_silence_label(&old, i))
                    : NAME_NONE;

        if (number != NAME_NONE) {
            silence->entries.items[number].cadence = entry->cadence;
            set_silent(silence, number, entry->is_silent);
        }
    }
    device_silence_free(&old);
}

void device_silence_forget(struct device_silence *silence, const char *label) {
    uint32_t number = name_table_find(&silence->labels, qres_cell_of(label));

    behaviour_table_forget(silence->behaviours, label);
    if (number != NAME_NONE) {
        set_silent(silence, number, false);
        silence->entries.items[number] = (struct silence_entry){0};
    }
}

void device_silence_withdraw(struct device_silence *silence, int64_t now_s) {
    for (uint32_t i = 0; i < silence->entries.count; i++) {
        alert_store_end(&silence->hook->alerts, key_of(silence, i), now_s);
    }
    device_silence_free(silence);
}

void device_silence_free(struct device_silence *silence) {
    name_table_free(&silence->labels);
    ARRAY_FREE(&silence->entries);
    *silence = (struct device_silence){.stream = silence->stream,
                                       .hook = silence->hook,
                                       .behaviours = silence->behaviours,
                                       .limit = silence->limit};
}
