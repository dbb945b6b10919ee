/*
 * uplink_log.h: logs new devices, reboots and the problems of devices.
 *
 * Module: recorder/source. It compares the receiver's statistics with those of
 * the last call, and writes a limited number of lines per minute.
 */
#ifndef QRESD_UPLINK_LOG_H
#define QRESD_UPLINK_LOG_H

#include "name_table.h"
#include "uplink_receiver.h"

/* Zeroed, with `stream` filled in, knows no device. */
struct uplink_log {
    const char *stream;
    bool is_stale; /* the caller sets it when the receiver has changed */
    struct name_table names;
    ARRAY(struct logged_device) devices; /* numbered like names */
    int64_t minute_start_s;
    unsigned line_count; /* of this minute */
    uint64_t omitted_count;
};

/* Takes the devices and their boots as known, but not their waiting frames. */
void uplink_log_skip(struct uplink_log *log,
                     const struct uplink_receiver *receiver);
/* Logs a sentence of the receiver. */
void uplink_log_notice(struct uplink_log *log, const char *text);
void uplink_log_update(struct uplink_log *log,
                       const struct uplink_receiver *receiver);
/* The same, followed by the number of frames that stay in the journal. */
void uplink_log_end(struct uplink_log *log,
                    const struct uplink_receiver *receiver);
void uplink_log_free(struct uplink_log *log);

#endif
