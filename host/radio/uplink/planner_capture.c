/*
 * planner_capture.c: decodes a file of captured events or lines, in memory.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 6 and 7.
 */
#include "planner.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "input.h"

static size_t row_size(const struct planner_capture *capture) {
    return sizeof(struct planner_row) +
           capture->schema->column_count * sizeof(struct series_value);
}

const struct planner_row *
planner_capture_row(const struct planner_capture *capture, size_t index) {
    return (const void *)(capture->rows.data + index * row_size(capture));
}

static int keep_row(void *context, const struct series_row *row,
                    struct fault *fault) {
    struct planner_capture *capture = context;
    struct series_key_reader reader = {.rest = row->key};
    struct series_tag device;
    struct planner_row *kept;
    size_t size = row_size(capture);

    QRES_ASSERT(row->field_count + capture->schema->has_clock ==
                capture->schema->column_count);
    if (qres_buffer_put(&capture->rows, NULL, size) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    kept = (void *)(capture->rows.data + capture->row_count++ * size);
    memset(kept, 0, size);
    kept->time_ns = row->time_ns;
    if (series_key_next(&reader, &device)) {
        (void)snprintf(kept->device, sizeof kept->device, "%.*s",
                       (int)device.value.size, device.value.text);
    }
    for (size_t i = 0; i < row->field_count; i++) {
        kept->values[i] = row->fields[i].value;
    }
    return QRES_OK;
}

static void report_frame(void *context, const struct uplink_frame *frame,
                         const char *reason) {
    struct planner_capture *capture = context;
    char text[320];

    (void)snprintf(text, sizeof text, "discarded a frame of %.*s: %s",
                   (int)frame->device.size, frame->device.text, reason);
    capture->report(capture->context, capture->line, text);
}

static void report_notice(void *context, const char *text,
                          const struct uplink_doubt *doubt) {
    struct planner_capture *capture = context;

    /* The caller tells once that a file without times has none. */
    if (doubt == NULL || capture->timeless_count != capture->frame_count) {
        capture->notice(capture->context, text);
    }
}

static int read_line(struct planner_capture *capture, struct qres_cell line,
                     struct fault *fault) {
    struct uplink_message message;
    struct fault problem = {0};
    int result =
        uplink_message_parse(line, &capture->options, &message, &problem);

    if (result == QRES_E_DATA || result == QRES_E_CHECKSUM) {
        capture->report(capture->context, capture->line, problem.reason);
        return QRES_OK;
    }
    if (result != QRES_OK) {
        return result == UPLINK_IGNORED ? QRES_OK : result;
    }
    capture->timeless_count += !message.has_time;
    capture->frame_count++;
    result = uplink_receiver_put(capture->receiver, &message.frame);
    return result == QRES_OK &&
                   capture->frame_count % UPLINK_UNFLUSHED_FRAME_MAX == 0
               ? uplink_receiver_flush(capture->receiver, fault)
               : result;
}

static int compare_rows(const void *a, const void *b) {
    const struct planner_row *x = a;
    const struct planner_row *y = b;

    if (x->time_ns != y->time_ns) {
        return x->time_ns < y->time_ns ? -1 : 1;
    }
    return strcmp(x->device, y->device);
}

int planner_capture_read(struct planner_capture *capture, const char *path,
                         struct fault *fault) {
    const struct uplink_receiver_config config = {.put_row = keep_row,
                                                  .discard = report_frame,
                                                  .context = capture,
                                                  .notice = report_notice};
    const char *schema = capture->schema->text;
    uint8_t *text = NULL;
    size_t size = 0;
    int result;

    capture->receiver = uplink_receiver_create(&config);
    result =
        capture->receiver != NULL
            ? uplink_receiver_configure(capture->receiver, &schema, 1, 0, fault)
            : QRES_E_MEMORY;
    if (result == QRES_OK) {
        result = input_read_all(path, &text, &size, fault);
    }
    for (size_t at = 0; at < size && result == QRES_OK;) {
        const uint8_t *end = memchr(text + at, '\n', size - at);
        struct qres_cell line = {
            text + at, end != NULL ? (size_t)(end - text) - at : size - at};

        capture->line++;
        result = read_line(capture, line, fault);
        at += line.size + 1;
    }
    free(text);
    if (result == QRES_OK) {
        result =
            uplink_receiver_settle(capture->receiver, (struct qres_cell){0});
    }
    if (result == QRES_OK) {
        result = uplink_receiver_flush(capture->receiver, fault);
    }
    if (capture->row_count != 0) {
        qsort(capture->rows.data, capture->row_count, row_size(capture),
              compare_rows);
    }
    return fault_code(fault, result);
}

void planner_capture_free(struct planner_capture *capture) {
    uplink_receiver_destroy(capture->receiver);
    qres_buffer_free(&capture->rows);
}
