/*
 * uplink_executor.c: executes the records of a journal on the receiver.
 *
 * Module: recorder/source. Spec: spec/uplink_journal.md 3.
 */
#include "recorder_source_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "uplink_message.h"
#include "unprotected.h"

/* ---- output ------------------------------------------------------------- */

static bool is_stored(const struct uplink_executor *executor) {
    return executor->record_count < executor->stored_count;
}

static int on_row(void *context, const struct series_row *row,
                  struct fault *fault) {
    struct uplink_executor *executor = context;
    struct stream *stream = executor->stream;
    bool was_history = stream->is_history;
    int result;

    stream->stats.columns = row->field_count;
    if (is_stored(executor)) {
        return QRES_OK;
    }
    /* The source has read on since these frames arrived. */
    stream->is_history = executor->flushed_count < executor->history_count;
    result = stream_put_series(stream, row, fault);
    stream->is_history = was_history;
    return result;
}

static int reject(struct uplink_executor *executor, struct qres_cell text,
                  const char *reason) {
    if (!executor->is_replaying) {
        stream_reject(executor->stream, reason);
    }
    return is_stored(executor) ? QRES_OK
                               : stream_put_text(executor->stream, NULL, text);
}

/* Without the state of its device, a frame cannot be decoded for the rules. */
static void report_limit(const struct stream *stream, struct qres_cell device,
                         const char *reason) {
    if (strcmp(reason, UPLINK_DEVICE_LIMIT_TEXT) == 0) {
        unprotected_limit(
            stream->config.hook, "max-devices", stream->config.name,
            "max-devices is reached, so frames of further devices are neither "
            "decoded nor checked by rules; raise max-devices");
    } else if (strcmp(reason, UPLINK_WAITING_LIMIT_TEXT) == 0 &&
               !uplink_input_is_exempt(stream, device)) {
        unprotected_limit(
            stream->config.hook, "waiting-frames", stream->config.name,
            "too many frames wait for an unknown schema, so the oldest are "
            "rejected; add the schema of the firmware with --schema");
    }
}

static void on_discard(void *context, const struct uplink_frame *frame,
                       const char *reason) {
    struct uplink_executor *executor = context;
    char text[400];

    (void)snprintf(text, sizeof text, "frame of device %.*s: %s",
                   (int)frame->device.size, (const char *)frame->device.text,
                   reason);
    if (!executor->is_replaying) {
        report_limit(executor->stream, frame->device, reason);
    }
    executor->line.size = 0;
    if (uplink_message_write(frame, UPLINK_FORMAT_TIMED_LINE,
                             &executor->line) != QRES_OK ||
        reject(executor, qres_buffer_view(&executor->line), text) != QRES_OK) {
        news("%s: out of memory: a discarded frame was not kept as text",
             executor->stream->config.name);
    }
}

static void on_notice(void *context, const char *text,
                      const struct uplink_doubt *doubt) {
    struct uplink_executor *executor = context;

    (void)doubt;
    if (!is_stored(executor)) {
        uplink_log_notice(executor->log, text);
    }
}

/* ---- records ------------------------------------------------------------ */

static int configure(struct uplink_executor *executor,
                     const struct journal_record *record, struct fault *fault) {
    const char *texts = (const char *)record->data.text;
    const char **schemas;
    size_t count = 0;
    int result;

    for (size_t at = 0; at < record->data.size; at++) {
        count += texts[at] == '\0';
    }
    schemas = (const char **)calloc(count + 1, sizeof *schemas);
    if (schemas == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < count; i++) {
        schemas[i] = texts;
        texts += strlen(texts) + 1;
    }
    result = uplink_receiver_configure(executor->receiver, schemas, count,
                                       record->device_max, fault);
    free((void *)schemas);
    return result;
}

int uplink_executor_run(struct uplink_executor *executor,
                        const struct journal_record *record,
                        struct fault *fault) {
    int result = QRES_OK;

    if (record->kind == JOURNAL_STATE) {
        executor->record_count = executor->flushed_count = record->record_count;
        executor->message_count = record->message_count;
        return uplink_receiver_load(executor->receiver, record->data, fault);
    }
    if (record->kind == JOURNAL_CONFIGURE) {
        result = configure(executor, record, fault);
    } else if (record->kind == JOURNAL_PUT) {
        result = uplink_receiver_put(executor->receiver, &record->frame);
    } else if (record->kind == JOURNAL_FLUSH) {
        result = uplink_receiver_flush(executor->receiver, fault);
        executor->flushed_count = executor->record_count + 1;
    } else if (record->kind == JOURNAL_END) {
        result = uplink_receiver_end(executor->receiver, fault);
    } else if (record->kind == JOURNAL_TIMEOUT) {
        result = uplink_receiver_settle(executor->receiver, record->data);
    } else if (record->kind == JOURNAL_REJECTED) {
        result = reject(executor, record->data, record->reason);
    }
    executor->record_count++;
    executor->message_count += journal_record_is_message(record->kind);
    return fault_code(fault, result);
}

int uplink_executor_save(const struct uplink_executor *executor,
                         struct qres_buffer *out) {
    struct qres_buffer state = {0};
    struct journal_record record = {.kind = JOURNAL_STATE,
                                    .record_count = executor->record_count,
                                    .message_count = executor->message_count};
    int result = uplink_receiver_save(executor->receiver, &state);

    record.data = qres_buffer_view(&state);
    if (result == QRES_OK) {
        result = journal_record_write(&record, out);
    }
    qres_buffer_free(&state);
    return result;
}

/* ---- life cycle --------------------------------------------------------- */

int uplink_executor_reset(struct uplink_executor *executor) {
    const struct uplink_receiver_config config = {on_row, on_discard, executor,
                                                  on_notice};

    uplink_executor_free(executor);
    *executor = (struct uplink_executor){.stream = executor->stream,
                                         .log = executor->log};
    executor->receiver = uplink_receiver_create(&config);
    return executor->receiver != NULL ? QRES_OK : QRES_E_MEMORY;
}

void uplink_executor_free(struct uplink_executor *executor) {
    if (executor->receiver != NULL) {
        uplink_receiver_destroy(executor->receiver);
    }
    qres_buffer_free(&executor->line);
}
