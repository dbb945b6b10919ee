/*
 * device_silence.h: reports the devices of a stream that have stopped sending.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 4. Devices are listed by their
 * label, {KEY}, apart from the series index: those of earlier runs must not
 * count towards max-series, and slow ones must outlast its daily sweep.
 */
#ifndef QRESD_DEVICE_SILENCE_H
#define QRESD_DEVICE_SILENCE_H

#include "cadence.h"
#include "event_limit.h"
#include "name_table.h"
#include "series_name.h"

struct silence_entry {
    struct cadence cadence;
    bool is_silent;
    bool is_indexed; /* see device_silence_sweep() */
};

/* A time without input from any device. */
struct outage {
    int64_t start_s;
    int64_t end_s;
};

/* Zeroed, with the first two filled in, is a start. */
struct device_silence {
    const char *stream;
    struct hook *hook;
    struct event_limit limit; /* shared with the other events of devices */
    struct name_table labels;
    ARRAY(struct silence_entry) entries; /* numbered like the labels */
    uint32_t silent_count;
    struct cadence all;    /* of all devices together */
    struct outage longest; /* of the recent ones */
    struct outage restart; /* it ends with the first input of this run */
    int64_t start_s;       /* of this run, if any device was restored */
};

/* The label of a device, "{KEY}". */
void device_silence_name(struct qres_cell key, char out[SERIES_LABEL_SIZE]);
/* The number of a device, which is added if new; NAME_NONE without memory. */
uint32_t device_silence_add(struct device_silence *silence, const char *label);
/* A row of that device with the timestamp `time_s` has arrived. */
void device_silence_note(struct device_silence *silence, uint32_t number,
                         int64_t time_s, int64_t now_s);
/* Once a second. */
void device_silence_check(struct device_silence *silence, int64_t now_s);
/* As cadence_restore(); `label` can also be CADENCE_STREAM. */
void device_silence_restore(struct device_silence *silence, const char *label,
                            const struct cadence *earlier, int64_t start_s);
/*
 * Forgets the devices that are silent or cannot become so, unless they are
 * among `keys`. It renumbers the devices.
 */
void device_silence_sweep(struct device_silence *silence,
                          const struct name_table *keys);
/* Resets a device, if it is known, so that the next sweep removes it. */
void device_silence_forget(struct device_silence *silence, const char *label);
/* Ends the alerts without an event, and forgets all devices. */
void device_silence_withdraw(struct device_silence *silence, int64_t now_s);
/* Keeps the first three members. */
void device_silence_free(struct device_silence *silence);

static inline const char *
device_silence_label(const struct device_silence *silence, uint32_t number) {
    return (const char *)name_table_at(&silence->labels, number).text;
}

#endif
