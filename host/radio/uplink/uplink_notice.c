/*
 * uplink_notice.c: the receiver's reports about a device.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.
 */
#include "radio_uplink_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#include "wall_clock.h"

#define TEXT_SIZE     400
#define DURATION_SIZE 32

/* Returns `out`. */
static const char *format_duration(double duration_ns,
                                   char out[DURATION_SIZE]) {
    static const struct {
        const char *name;
        double ns;
    } units[] = {{"days", 86400e9},
                 {"h", 3600e9},
                 {"min", 60e9},
                 {"s", 1e9},
                 {"ms", 1e6}};
    size_t i = 0;

    while (i + 1 < sizeof units / sizeof *units &&
           duration_ns < 2 * units[i].ns) {
        i++;
    }
    (void)snprintf(out, DURATION_SIZE, "%.10g %s",
                   round(100 * duration_ns / units[i].ns) / 100, units[i].name);
    return out;
}

PRINTF_LIKE(4, 5)
static void report(const struct uplink_receiver *receiver,
                   const struct uplink_device *device,
                   const struct uplink_doubt *doubt, const char *format, ...) {
    char text[TEXT_SIZE];
    int size = snprintf(text, sizeof text, "device %.*s ",
                        (int)device->stats.device.size, device->name);
    va_list arguments;

    if (receiver->config.notice == NULL) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(text + size, sizeof text - (size_t)size, format, arguments);
    va_end(arguments);
    receiver->config.notice(receiver->config.context, text, doubt);
}

void uplink_notice_doubt(const struct uplink_receiver *receiver,
                         const struct uplink_device *device,
                         const struct uplink_doubt *doubt) {
    char error[DURATION_SIZE];

    report(receiver, device, doubt,
           "has %" PRIu64 " row%s with a doubtful time from %s to %s, with an "
           "uncertainty of %s; check the link's delays and clocks, or add a "
           "time column to the schema",
           doubt->row_count, doubt->row_count == 1 ? "" : "s",
           UTC_TEXT(series_seconds(doubt->first_ns), SECOND),
           UTC_TEXT(series_seconds(doubt->last_ns), SECOND),
           format_duration((double)doubt->uncertainty_ns, error));
}

void uplink_notice_period(const struct uplink_receiver *receiver,
                          const struct uplink_device *device,
                          const struct uplink_schema *schema,
                          double before_ns) {
    char now[DURATION_SIZE];
    char before[DURATION_SIZE];
    char nominal[DURATION_SIZE];

    report(receiver, device, NULL,
           "has changed its sampling period from %s to %s (its schema has %s); "
           "timestamps follow the new period",
           format_duration(before_ns, before),
           format_duration((double)device->stats.period_ns, now),
           format_duration((double)schema->period_ns, nominal));
}

void uplink_notice_unverified(const struct uplink_receiver *receiver,
                              const struct uplink_device *device,
                              const struct uplink_schema *schema) {
    report(receiver, device, NULL,
           "has an unverified schema: only the check byte 0x%02x of its frames "
           "matches \"%.60s\"; compare that text with the firmware's, and "
           "update qres_uplink.h if this persists",
           schema->check, schema->text);
}

void uplink_notice_silence(const struct uplink_receiver *receiver,
                           const struct uplink_device *device,
                           const struct uplink_boot *boot) {
    char found[DURATION_SIZE];
    char stated[DURATION_SIZE];

    report(receiver, device, NULL,
           "is silent for %s between frames, but its schema states %s, so it "
           "may be reported offline by mistake; " UPLINK_SILENCE_REMEDY,
           format_duration(
               (double)uplink_exceeded_silence(boot) * boot->period_ns, found),
           format_duration((double)boot->schema->silence_ns, stated));
}

void uplink_notice_unset_clock(const struct uplink_receiver *receiver,
                               const struct uplink_device *device) {
    report(receiver, device, NULL,
           "sends no plausible value in its time column, so timestamps come "
           "from arrival times; set its clock to Unix time in UTC");
}

void uplink_notice_dropping(const struct uplink_receiver *receiver,
                            const struct uplink_device *device) {
    report(receiver, device, NULL,
           "drops rows, because its buffer fills faster than its radio may "
           "send; " UPLINK_DROPPING_REMEDY);
}

void uplink_notice_excess_columns(const struct uplink_receiver *receiver,
                                  const struct uplink_device *device) {
    report(receiver, device, NULL, "sends no rows: " UPLINK_EXCESS_TEXT);
}

void uplink_notice_namesake(const struct uplink_receiver *receiver,
                            const struct uplink_device *device,
                            const struct uplink_device *first) {
    int size = (int)first->stats.device.size;

    if (device->identity.eui != 0 && first->identity.eui != 0) {
        report(receiver, device, NULL,
               "is stored as a separate series: it has the ID of device %.*s, "
               "but the EUI %016" PRIX64 " instead of %016" PRIX64,
               size, first->name, device->identity.eui, first->identity.eui);
    } else {
        report(receiver, device, NULL,
               "is stored as a separate series: it has the ID of device %.*s, "
               "but belongs to another application",
               size, first->name);
    }
}
