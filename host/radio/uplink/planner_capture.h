/*
 * planner_capture.h: decodes a file of captured events or lines, in memory.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 6 and 7.
 */
#ifndef QRES_PLANNER_CAPTURE_H
#define QRES_PLANNER_CAPTURE_H

#include "uplink_message.h"

struct planner_row {
    int64_t time_ns;
    char device[UPLINK_DEVICE_NAME_MAX + 1];
    struct series_value values[]; /* one per column, except a clock */
};

/* The caller sets the first five members and zeroes the others. */
struct planner_capture {
    const struct uplink_schema *schema;
    struct uplink_message_options options;
    /* Receives each line or frame that is unusable; lines count from 1. */
    void (*report)(void *context, uint64_t line, const char *reason);
    /* Receives a sentence about a device, such as a change of its period. */
    void (*notice)(void *context, const char *text);
    void *context;

    struct uplink_receiver *receiver; /* for its statistics */
    uint64_t line;
    uint64_t frame_count;
    uint64_t timeless_count; /* of the frames */
    size_t row_count;
    struct qres_buffer rows;
};

/*
 * Reads a file, or "-" for standard input. Returns 0 or an error of reading;
 * free the capture in either case.
 */
int planner_capture_read(struct planner_capture *capture, const char *path,
                         struct fault *fault);
/* Rows are sorted by time, then by device. */
const struct planner_row *
planner_capture_row(const struct planner_capture *capture, size_t index);
void planner_capture_free(struct planner_capture *capture);

#endif
