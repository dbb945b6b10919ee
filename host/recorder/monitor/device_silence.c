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

#define UNTAGGED       "{}"
#define FIRST_ROUNDS_S 7200

struct alert_key device_silence_key(const struct device_silence *silence,
                                    uint32_t number) {
    return (struct alert_key){
        ALERT_SILENT, silence->stream,
        number != NAME_NONE ? device_silence_label(silence, number) : "", 0};
}

static struct silence_watch *watch_of(struct device_silence *silence,
                                      uint32_t number) {
    return number != NAME_NONE ? &silence->entries.items[number].watch
                               : &silence->whole;
}

static void set_silent(struct device_silence *silence, uint32_t number,
                       bool is_silent) {
    silence->silent_count -= silence->entries.items[number].is_silent;
    silence->silent_count += is_silent;
    silence->entries.items[number].is_silent = is_silent;
}

void device_silence_name(struct qres_cell key, char out[SERIES_LABEL_SIZE]) {
    if (key.size == 0) {
        (void)snprintf(out, SERIES_LABEL_SIZE, UNTAGGED);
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
    return number == NAME_NONE ||
           hook_is_silenced(silence->hook,
                            device_silence_key(silence, number)) ||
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

static void end_silence(struct device_silence *silence, uint32_t number,
                        int64_t now_s) {
    struct silence_entry *entry = &silence->entries.items[number];
    const struct alert_key key = device_silence_key(silence, number);

    alert_store_end(&silence->hook->alerts, key, now_s);
    if (entry->is_silent && entry->watch.role != OUTAGE_MUTED &&
        admit_event(silence, number, EVENT_BACK, now_s)) {
        hook_alert(silence->hook, "back", key,
                   "receiving data from device %s again", key.series);
    }
    set_silent(silence, number, false);
    entry->watch = (struct silence_watch){.outlook = entry->watch.outlook};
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
        end_silence(silence, number, now_s);
    }
    entry->watch.is_judged = false;
    note_outage(silence, now_s);
    cadence_note_input(&entry->cadence, now_s);
    cadence_note_time(&entry->cadence, time_s, now_s);
    cadence_note_input(&silence->all, now_s);
    cadence_note_time(&silence->all, time_s, now_s);
}

/* ---- checks ------------------------------------------------------------- */

/* After an outage of the stream, a device gets time for its next row. */
static bool is_excused(const struct cadence *device, struct outage outage,
                       int64_t until_s) {
    int64_t grace_s = cadence_grace_s(device);

    return outage.start_s <= cadence_seen_s(device) + grace_s &&
           until_s <= outage.end_s + grace_s;
}

/* Unless it is mixed, a stream whose devices all stop has its own alert. */
static bool has_missed_samples(const struct device_silence *silence,
                               const struct cadence *device, int64_t now_s) {
    int64_t until_s = silence->is_mixed ? now_s : silence->all.last_s;
    struct outage restart = silence->restart;

    if (silence->is_mixed) {
        restart.end_s = silence->start_s;
    }
    return cadence_is_overdue(device, now_s) &&
           (silence->is_mixed ||
            cadence_seen_s(&silence->all) > cadence_due_s(device)) &&
           !is_excused(device, silence->longest, until_s) &&
           !(device->is_restored && is_excused(device, restart, until_s));
}

static bool has_exceeded_hold(const struct device_outlook *outlook,
                              const struct cadence *cadence, int64_t now_s) {
    int64_t batch_s =
        cadence->pause_s / 3 > outlook->gap_s ? cadence->pause_s : 0;

    return outlook->hold_s != 0 && cadence->last_s != 0 &&
           (outlook->is_certain || cadence_is_known(cadence)) &&
           now_s > cadence_seen_s(cadence) + outlook->hold_s + batch_s;
}

static bool is_cadence_binding(const struct device_outlook *outlook,
                               const struct cadence *cadence, int64_t now_s) {
    return !outlook->is_irregular && now_s - cadence->last_s > outlook->quiet_s;
}

/* Nothing is due before this, so fast senders are never judged. */
static bool is_pausing(const struct device_silence *silence,
                       const struct cadence *cadence, int64_t now_s) {
    return now_s - cadence->last_s > SILENCE_MIN_S &&
           !(cadence->is_restored && now_s - silence->start_s <= SILENCE_MIN_S);
}

bool device_silence_is_single(const struct device_silence *silence) {
    return silence->entries.count == 0 ||
           (silence->entries.count == 1 &&
            strcmp(device_silence_label(silence, 0), UNTAGGED) == 0);
}

static void set_due(struct device_silence *silence, struct silence_watch *watch,
                    bool is_due) {
    silence->has_news |= is_due && !watch->is_due;
    watch->is_due = is_due;
}

static void judge_devices(struct device_silence *silence, int64_t now_s) {
    struct behaviour_table *table = silence->behaviours;
    bool has_merged = table != NULL && table->has_merged;

    if (has_merged) {
        table->has_merged = silence->whole.is_judged = false;
    }
    silence->is_mixed = false;
    for (uint32_t i = 0; i < silence->entries.count; i++) {
        struct silence_entry *entry = &silence->entries.items[i];
        struct silence_watch *watch = &entry->watch;

        watch->is_judged &= !has_merged;
        if (!watch->is_judged &&
            now_s - entry->cadence.last_s > SILENCE_MIN_S) {
            watch->outlook =
                device_outlook_find(table, device_silence_label(silence, i));
            watch->is_judged = true;
        }
        if (entry->is_silent && !device_outlook_is_watched(&watch->outlook)) {
            device_silence_retract(silence, i, now_s);
            set_silent(silence, i, false);
        }
        silence->is_mixed |=
            watch->outlook.is_irregular || watch->outlook.hold_s != 0;
    }
}

void device_silence_check(struct device_silence *silence, int64_t now_s) {
    if (device_silence_is_single(silence)) {
        return;
    }
    judge_devices(silence, now_s);
    for (uint32_t i = 0; i < silence->entries.count; i++) {
        struct silence_watch *watch = &silence->entries.items[i].watch;
        const struct cadence *cadence = &silence->entries.items[i].cadence;

        set_due(silence, watch,
                is_pausing(silence, cadence, now_s) &&
                    (has_exceeded_hold(&watch->outlook, cadence, now_s) ||
                     (is_cadence_binding(&watch->outlook, cadence, now_s) &&
                      has_missed_samples(silence, cadence, now_s))));
    }
}

/* No single door is ever due, so only their stream can reveal a dead hub. */
static struct device_outlook
combine_outlooks(const struct device_silence *silence) {
    struct device_outlook all = {.quiet_s = UINT32_MAX,
                                 .is_irregular = silence->is_mixed};
    bool has_watched = !silence->is_mixed;
    uint32_t gap_s = DAILY_GAP_S;
    size_t daily_count = 0;

    for (size_t i = 0;
         (!has_watched || all.quiet_s != 0) && i < silence->entries.count;
         i++) {
        const struct device_outlook *each =
            &silence->entries.items[i].watch.outlook;

        all.quiet_s = each->quiet_s < all.quiet_s ? each->quiet_s : all.quiet_s;
        has_watched |= device_outlook_is_watched(each) || each->is_entity;
        if (each->follows_use && each->is_mature &&
            each->gap_s <= DAILY_GAP_S) {
            gap_s = each->gap_s < gap_s ? each->gap_s : gap_s;
            daily_count++;
        }
    }
    if (daily_count > 1 && !has_watched) {
        all.follows_use = true;
        all.gap_s = gap_s;
        all.hold_s = gap_s > SILENCE_DAY_S / 2 ? 2 * gap_s : SILENCE_DAY_S;
    }
    return all;
}

/* The time between different devices says nothing about their next round. */
static bool awaits_round(const struct device_silence *silence, int64_t now_s) {
    for (size_t i = 0; i < silence->entries.count; i++) {
        if (cadence_is_known(&silence->entries.items[i].cadence)) {
            return false;
        }
    }
    return silence->entries.count > 1 &&
           now_s - cadence_seen_s(&silence->all) < FIRST_ROUNDS_S;
}

/* Then the stream's own alert would report what their silences withhold. */
static bool are_devices_silenced(const struct device_silence *silence) {
    bool has_silenced = false;

    for (uint32_t i = 0; i < silence->entries.count; i++) {
        if (silence->entries.items[i].is_silent) {
            continue;
        }
        if (!hook_is_silenced(silence->hook, device_silence_key(silence, i))) {
            return false;
        }
        has_silenced = true;
    }
    return has_silenced &&
           !hook_is_silenced(silence->hook,
                             device_silence_key(silence, NAME_NONE));
}

void device_silence_check_stream(struct device_silence *silence,
                                 const struct cadence *cadence, int64_t now_s) {
    struct behaviour_table *table = silence->behaviours;
    struct silence_watch *whole = &silence->whole;

    if (!is_pausing(silence, cadence, now_s) || are_devices_silenced(silence)) {
        whole->is_due = false;
        return;
    }
    if (!device_silence_is_single(silence)) {
        whole->outlook = combine_outlooks(silence);
    } else if (table != NULL && (!whole->is_judged || table->has_merged)) {
        whole->outlook = device_outlook_find(table, UNTAGGED);
        /* Its entities had too few rows for their cadences to be saved. */
        whole->outlook.is_irregular |=
            table->has_entities && silence->entries.count == 0;
        whole->is_judged = true;
        table->has_merged = false;
    }
    set_due(silence, whole,
            has_exceeded_hold(&whole->outlook, cadence, now_s) ||
                (is_cadence_binding(&whole->outlook, cadence, now_s) &&
                 cadence_is_overdue(cadence, now_s) &&
                 !device_silence_is_total(silence) &&
                 !awaits_round(silence, now_s)));
}

/* ---- alerts ------------------------------------------------------------- */

void device_silence_raise(struct device_silence *silence, uint32_t number,
                          const struct cadence *cadence,
                          struct silence_report report) {
    int64_t seen_s = cadence_seen_s(cadence);
    const struct alert_key key = device_silence_key(silence, number);
    bool is_device = number != NAME_NONE;
    char text[ALERT_TEXT_SIZE];

    (void)snprintf(text, sizeof text, "no data received; %s", report.advice);
    alert_store_raise(&silence->hook->alerts, key, seen_s, text);
    incident_set_role(&silence->hook->alerts, key, report.role);
    watch_of(silence, number)->role = report.role;
    if (is_device) {
        set_silent(silence, number, true);
    }
    if (cadence_is_off_schedule(cadence, report.now_s)) {
        behaviour_table_interrupt(silence->behaviours, key.series);
    }
    if (report.role != OUTAGE_MUTED && !report.is_sent &&
        admit_event(silence, number, EVENT_SILENT, report.now_s)) {
        hook_alert(silence->hook, "silent", key,
                   "no data received%s%s for %lld s; %s",
                   is_device ? " from device " : "", key.series,
                   (long long)(report.now_s - seen_s), report.advice);
    }
}

void device_silence_retract(struct device_silence *silence, uint32_t number,
                            int64_t now_s) {
    const struct alert_key key = device_silence_key(silence, number);
    struct silence_watch *watch = watch_of(silence, number);

    alert_store_end(&silence->hook->alerts, key, now_s);
    if (watch->role != OUTAGE_MUTED &&
        admit_event(silence, number, EVENT_BACK, now_s)) {
        hook_alert(silence->hook, "back", key,
                   "regular data is no longer expected%s%s",
                   number != NAME_NONE ? " from device " : "", key.series);
    }
    watch->role = OUTAGE_LEADER;
}

bool device_silence_resume(struct device_silence *silence, uint32_t number) {
    struct alert_list *list = &silence->hook->alerts.list;
    const struct alert_key key = device_silence_key(silence, number);
    const struct alert *alert = alert_list_find(list, &key);

    watch_of(silence, number)->role = incident_role(list, alert);
    return alert != NULL;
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
        cadence_restore(&silence->entries.items[number].cadence, earlier,
                        start_s);
        if (device_silence_resume(silence, number)) {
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
                       ((!entry->is_silent || entry->watch.has_group ||
                         entry->watch.outlook.is_irregular) &&
                        cadence_is_current(&entry->cadence, old.all.last_s));
        uint32_t number =
            is_kept ? device_silence_add(silence, device_silence_label(&old, i))
                    : NAME_NONE;

        if (number != NAME_NONE) {
            silence->entries.items[number].cadence = entry->cadence;
            silence->entries.items[number].watch = entry->watch;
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
        alert_store_end(&silence->hook->alerts, device_silence_key(silence, i),
                        now_s);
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
