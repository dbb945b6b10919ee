/*
 * uplink_log.c: logs new devices, reboots and the problems of devices.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <stdlib.h>

#include "uplink_receiver.h"
#include "wall_clock.h"

#define LINE_COUNT_MAX 20 /* per minute */

struct logged_device {
    uint64_t boots;
    /* Foreign frames have any check byte, so each device gets one line. */
    bool is_waiting;
};

static bool admit(struct uplink_log *log) {
    bool has_room = log->line_count < LINE_COUNT_MAX;

    log->line_count += has_room;
    log->omitted_count += !has_room;
    return has_room;
}

static void begin_minute(struct uplink_log *log) {
    if (log->omitted_count != 0) {
        news("%s: omitted %llu further messages about devices; `qres node "
             "status` lists the devices",
             log->stream, (unsigned long long)log->omitted_count);
    }
    log->minute_start_s = wall_clock_s();
    log->line_count = 0;
    log->omitted_count = 0;
}

static void log_changes(struct uplink_log *log,
                        const struct uplink_device_stats *stats) {
    uint32_t number = name_table_find(&log->names, stats->device);
    const char *name = (const char *)stats->device.text;
    int size = (int)stats->device.size;
    struct logged_device before = {0};

    if (number != NAME_NONE) {
        before = log->devices.items[number];
    } else if (admit(log)) {
        news("%s: new device %.*s", log->stream, size, name);
    }
    if (stats->boots > before.boots && stats->boots > 1 && admit(log)) {
        news("%s: device %.*s has rebooted (%llu boots so far)", log->stream,
             size, name, (unsigned long long)stats->boots);
    }
    if (stats->waiting_frames != 0 && !before.is_waiting && admit(log)) {
        news("%s: frames of device %.*s wait for an unknown schema with the "
             "check byte 0x%02x; add the exact schema text of its firmware "
             "with --schema, then reload or restart qresd",
             log->stream, size, name, stats->waiting_check);
    }
}

/* Without memory, some devices are logged again. */
static void remember(struct uplink_log *log,
                     const struct uplink_receiver *receiver, bool is_logged) {
    uplink_log_free(log);
    for (size_t i = 0; i < uplink_receiver_device_count(receiver); i++) {
        struct uplink_device_stats stats = uplink_receiver_stats(receiver, i);
        const struct logged_device device = {
            stats.boots, is_logged && stats.waiting_frames != 0};

        if (ARRAY_PUSH(&log->devices, device) != QRES_OK ||
            name_table_add(&log->names, stats.device) == NAME_NONE) {
            return;
        }
    }
}

void uplink_log_skip(struct uplink_log *log,
                     const struct uplink_receiver *receiver) {
    remember(log, receiver, false);
}

void uplink_log_notice(struct uplink_log *log, const char *text) {
    if (admit(log)) {
        news("%s: %s", log->stream, text);
    }
}

void uplink_log_update(struct uplink_log *log,
                       const struct uplink_receiver *receiver) {
    if (llabs(wall_clock_s() - log->minute_start_s) >= 60) {
        begin_minute(log);
    }
    if (!log->is_stale) {
        return;
    }
    log->is_stale = false;
    for (size_t i = 0; i < uplink_receiver_device_count(receiver); i++) {
        struct uplink_device_stats stats = uplink_receiver_stats(receiver, i);

        log_changes(log, &stats);
    }
    remember(log, receiver, true);
}

void uplink_log_end(struct uplink_log *log,
                    const struct uplink_receiver *receiver) {
    size_t waiting = 0;
    size_t held = 0;

    uplink_log_update(log, receiver);
    begin_minute(log);
    for (size_t i = 0; i < uplink_receiver_device_count(receiver); i++) {
        struct uplink_device_stats stats = uplink_receiver_stats(receiver, i);

        waiting += stats.waiting_frames;
        held += stats.held_frames;
    }
    if (waiting + held != 0) {
        news("%s: frames kept for the next start: %zu waiting for their "
             "schema, %zu held until a later frame confirms their position "
             "or time",
             log->stream, waiting, held);
    }
}

void uplink_log_free(struct uplink_log *log) {
    name_table_free(&log->names);
    ARRAY_FREE(&log->devices);
}
