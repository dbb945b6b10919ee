/*
 * source_deletes.c: lets the sources follow deletions by other processes.
 *
 * Module: recorder/source. Spec: spec/deletion.md 3.1 and 5.
 */
#include "recorder_source_private.h"

#include <unistd.h>

#include "deletion_notice.h"
#include "directories.h"
#include "rule_set.h"
#include "tombstones.h"
#include "wall_clock.h"

/* Only configured sources have day files. */
static void follow_pause_request(struct source_set *set) {
    char requested[STREAM_NAME_SIZE];

    deletion_pause_find(set->config.state, requested);
    for (size_t i = 0; i < set->settings->count && i < set->count; i++) {
        struct stream *stream = &set->sources[i].stream;
        bool is_requested = false;

        if (stream->table != NULL) {
            continue;
        }
        for (const struct stream *each = stream; each != NULL;
             each = each->next_part) {
            is_requested |= deletion_pause_covers(requested, each->config.name);
        }
        stream_pause(stream, is_requested);
    }
}

/* ---- alerts and detectors ----------------------------------------------- */

struct dropped_series {
    struct drop_notice notice;
    struct name_table labels; /* of its series and devices */
    struct name_table devices;
    struct alert_store *alerts;
    struct rule_set *rules; /* or NULL */
};

static void end_dropped_alert(void *context, struct alert *alert) {
    const struct dropped_series *dropped = context;

    if (!alert_is_failure(alert->key.kind) && alert->key.node == 0 &&
        strcmp(alert->key.stream, dropped->notice.stream) == 0 &&
        (dropped->notice.keys.count == 0 ||
         name_table_find(&dropped->labels, qres_cell_of(alert->key.series)) !=
             NAME_NONE)) {
        alert->incident.is_exempt = alert->key.kind == ALERT_INCIDENT;
        alert_store_end(dropped->alerts, alert->key, wall_clock_s());
    }
}

/* Earlier runs may have left state for series that this one has not seen. */
static void forget_dropped_key(struct dropped_series *dropped,
                               struct stream_monitor *monitor,
                               struct qres_cell key) {
    char label[SERIES_LABEL_SIZE];

    device_silence_name(key, label);
    device_silence_forget(&monitor->silence, label);
    (void)name_table_add(&dropped->labels, qres_cell_of(label));
    (void)name_table_add(&dropped->devices, qres_cell_of(label));
    for (uint32_t i = 0; i < dropped->notice.fields.count; i++) {
        struct qres_cell field = name_table_at(&dropped->notice.fields, i);
        uint8_t name[SERIES_FULL_NAME_SIZE];

        detector_store_forget(&monitor->store,
                              series_name_join(field, key, name));
        if (dropped->alerts->list.active_count != 0 || dropped->rules != NULL) {
            (void)series_name_label(field, key, label);
            (void)name_table_add(&dropped->labels, qres_cell_of(label));
        }
    }
}

static void forget_monitored(struct dropped_series *dropped,
                             struct stream_monitor *monitor) {
    for (uint32_t i = 0; i < dropped->notice.keys.count; i++) {
        forget_dropped_key(dropped, monitor,
                           name_table_at(&dropped->notice.keys, i));
    }
    if (dropped->notice.keys.count == 0) {
        monitor_forget(monitor);
    }
    alert_list_visit_active(&dropped->alerts->list, end_dropped_alert, dropped);
    if (dropped->rules != NULL) {
        rule_set_drop(dropped->rules, dropped->notice.stream,
                      dropped->notice.keys.count != 0 ? &dropped->labels
                                                      : NULL);
    }
    alert_store_drop(dropped->alerts, dropped->notice.stream,
                     &dropped->devices);
}

/* ---- places in the limits ----------------------------------------------- */

/* The remaining series count as used until the next daily sweep. */
static void unindex_dropped(struct stream *stream,
                            const struct name_table *keys) {
    struct series_index *index = &stream->series;

    for (uint32_t i = 0; i < series_index_count(index); i++) {
        uint32_t key;
        uint32_t field;

        series_index_at(index, i, &key, &field);
        index->is_used.data[i] =
            keys->count != 0 &&
            name_table_find(keys, name_table_at(&index->keys, key)) ==
                NAME_NONE;
    }
    source_set_sweep(stream);
    for (uint32_t i = 0; i < series_index_count(index); i++) {
        index->is_used.data[i] = 1;
    }
}

static bool has_rows_since_drop(const struct stream *stream) {
    struct tombstones all = {0};
    bool has_rows;

    (void)tombstones_read(&all, stream->config.state, stream->config.name,
                          &(struct fault){0});
    has_rows = !stream_is_durable(stream) ||
               (stream->writer.has_claim &&
                stream->writer.claim.next_sequence > all.floor);
    tombstones_free(&all);
    return has_rows;
}

/* Returns false if the notice is for another recorder. */
static bool apply_drop_notice(struct source_set *set,
                              struct dropped_series *dropped) {
    const char *name = dropped->notice.stream;
    struct source *source = source_set_find(set, name);

    if ((source == NULL || source->is_dormant) &&
        series_store_is_claimed(set->config.state, name)) {
        return false;
    }
    display_names_drop(&set->config.hook->names, name, &dropped->notice.keys);
    /* Without this file, the next start derives the cadences from the rows. */
    (void)unlink(STATE_PATH(CADENCE_PATH, set->config.state, name));
    if (source == NULL) {
        struct detector_saver saver = {.state = set->config.state};
        struct stream_monitor saved = {
            .silence.behaviours =
                behaviour_set_claim(set->config.hook->behaviours, name),
            .store = {.saver = &saver, .stream = name}};

        forget_monitored(dropped, &saved);
        monitor_free(&saved);
        return true;
    }
    unindex_dropped(&source->stream, &dropped->notice.keys);
    forget_monitored(dropped, &source->stream.monitor);
    if (dropped->notice.keys.count == 0) {
        stream_withdraw_cadence(&source->stream);
        if (source->own_name != NULL && !has_rows_since_drop(&source->stream)) {
            source_set_drop(set, source);
        }
    }
    return true;
}

void source_deletes_refresh(struct source_set *set) {
    const char *directory =
        STATE_PATH(DROP_NOTICE_DIRECTORY, set->config.state);
    struct dir_list notices;
    const char *name;

    if (set->config.is_test) {
        return;
    }
    follow_pause_request(set);
    /* A notice that cannot be removed would reset detectors every second. */
    if (access(directory, W_OK) != 0) {
        return;
    }
    (void)dir_list_open(&notices, directory);
    while ((name = dir_list_next(&notices)) != NULL) {
        struct dropped_series dropped = {.alerts = &set->config.hook->alerts,
                                         .rules = set->config.hook->rules};
        int result =
            name[0] == '.'
                ? QRES_E_FOUND
                : drop_notice_read(&dropped.notice,
                                   STATE_PATH("%s/%s", directory, name),
                                   &(struct fault){0});

        if (result == QRES_E_DATA ||
            (result == QRES_OK && apply_drop_notice(set, &dropped))) {
            dir_list_remove(&notices, name);
        }
        drop_notice_free(&dropped.notice);
        name_table_free(&dropped.labels);
        name_table_free(&dropped.devices);
    }
    dir_list_close(&notices);
}
