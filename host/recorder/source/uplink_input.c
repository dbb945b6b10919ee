/*
 * uplink_input.c: turns the messages of a source into the rows of its stream.
 *
 * Module: recorder/source. Spec: spec/uplink_journal.md 4 and 5.
 */
#include "recorder_source_private.h"

#include <stdlib.h>
#include <string.h>

#include "recorder_stream.h"
#include "uplink_message.h"
#include "wall_clock.h"

#define PAUSE_MS        200  /* without a frame, which ends a burst */
#define BURST_MS_MAX    3000 /* after which even a burst is flushed */
#define GROWTH_SIZE_MIN ((size_t)256 << 10) /* before a replacement */
/* Frames expand, so a backlog waits while these rows go to the disk. */
#define STEP_ROW_COUNT 32768

/* The output of so many records is durable once these rows and lines are. */
struct output_mark {
    uint64_t record_count;
    uint64_t read[STREAM_INPUT_COUNT];
};

struct uplink_input {
    struct stream *stream;
    const struct uplink_settings *settings;
    struct uplink_journal journal;
    struct uplink_executor executor;
    struct uplink_log log;
    struct uplink_tally tally;

    struct qres_buffer queue; /* records that were not executed yet */
    uint64_t record_count;    /* with those */
    uint64_t message_count;
    size_t state_size; /* bytes of the journal's first record */
    size_t grown_size; /* bytes that were executed since */

    struct output_mark awaited;
    struct output_mark durable;
    struct output_mark noted; /* in the journal */

    /* When the behaviours were last updated. */
    uint64_t quiet_record_count;
    size_t quiet_series_count;

    uv_timer_t timer;
    uint64_t burst_start_ms;
    size_t unflushed_count; /* frames */
    bool has_logged_port;
    bool is_closed;
};

/* ---- executing ---------------------------------------------------------- */

/* The commit makes the rows before the replacement durable first. */
static void replace_journal(struct uplink_input *input, struct qres_cell rest) {
    struct qres_buffer records = {0};
    int result = uplink_executor_save(&input->executor, &records);
    size_t state_size = records.size;

    if (result == QRES_OK && rest.size != 0) {
        result = qres_buffer_put(&records, rest.text, rest.size);
    }
    /* Without memory, the next flush tries again. */
    if (result == QRES_OK &&
        stream_replace_journal(
            input->stream, (struct qres_cell){records.data, records.size}) ==
            QRES_OK) {
        input->state_size = state_size;
        input->grown_size = 0;
    }
    qres_buffer_free(&records);
}

static bool is_replacement_due(const struct uplink_input *input,
                               struct qres_cell rest) {
    return !input->stream->config.is_test &&
           ((input->is_closed && rest.size == 0) ||
            (input->grown_size > GROWTH_SIZE_MIN &&
             input->grown_size > input->state_size));
}

static void execute_next(struct uplink_input *input, struct qres_cell *rest) {
    size_t size = rest->size;
    struct journal_record record;
    struct fault fault = {0};
    bool is_valid = journal_record_next(rest, &record);

    QRES_ASSERT(is_valid);
    (void)is_valid;
    if (uplink_executor_run(&input->executor, &record, &fault) != QRES_OK) {
        news("%s: rows of uplinks were lost: %s", input->stream->config.name,
             fault.reason);
    }
    input->grown_size += size - rest->size;
    input->log.is_stale = true;
    if (record.kind == JOURNAL_FLUSH && is_replacement_due(input, *rest)) {
        replace_journal(input, *rest);
    }
}

static void update_marks(struct uplink_input *input) {
    const struct stream_stats *stats = &input->stream->stats;

    if (stats->durable[STREAM_ROWS] >= input->awaited.read[STREAM_ROWS] &&
        stats->durable[STREAM_TEXT] >= input->awaited.read[STREAM_TEXT]) {
        input->durable = input->awaited;
        input->awaited.record_count = input->executor.record_count;
        memcpy(input->awaited.read, stats->read, sizeof stats->read);
    }
}

void uplink_input_advance(struct uplink_input *input) {
    struct stream *stream = input->stream;
    const struct stream_stats *stats = &stream->stats;
    struct qres_cell rest = {input->queue.data, input->queue.size};
    uint64_t unsynced_size = stats->journal_size - stats->durable_journal_size;
    uint64_t row_count = stats->read[STREAM_ROWS];
    uint64_t line_count = stats->read[STREAM_TEXT];

    while (rest.size > unsynced_size &&
           stats->read[STREAM_ROWS] - row_count < STEP_ROW_COUNT) {
        execute_next(input, &rest);
    }
    if (rest.size == 0) {
        qres_buffer_free(&input->queue);
    } else {
        memmove(input->queue.data, rest.text, rest.size);
        input->queue.size = rest.size;
    }
    stream->upstream_size = rest.size;
    update_marks(input);
    /* The frames have already waited for the sync interval. */
    if (stats->read[STREAM_ROWS] != row_count ||
        stats->read[STREAM_TEXT] != line_count || input->is_closed) {
        stream_flush(stream);
    }
}

/* ---- journalling -------------------------------------------------------- */

static bool queue_record(struct uplink_input *input,
                         const struct journal_record *record) {
    struct stream *stream = input->stream;
    struct qres_buffer *queue = &input->queue;
    bool is_message = journal_record_is_message(record->kind);
    size_t before = queue->size;

    if (journal_record_write(record, queue) != QRES_OK ||
        (!stream->config.is_test &&
         stream_put_journal(
             stream,
             (struct qres_cell){queue->data + before, queue->size - before},
             is_message) != QRES_OK)) {
        queue->size = before;
        return false;
    }
    input->record_count++;
    input->message_count += is_message;
    stream->upstream_size = queue->size;
    if (stream->config.is_test) {
        uplink_input_advance(input);
    }
    return true;
}

/* Tells the next run which output it need not store again. */
static void note_durable(struct uplink_input *input) {
    const struct journal_record record = {
        .kind = JOURNAL_DURABLE, .record_count = input->durable.record_count};

    if (memcmp(input->durable.read, input->noted.read,
               sizeof input->noted.read) != 0 &&
        queue_record(input, &record)) {
        input->noted = input->durable;
    }
}

static void queue_flush(struct uplink_input *input) {
    if (queue_record(input, &(struct journal_record){.kind = JOURNAL_FLUSH})) {
        input->unflushed_count = 0;
        (void)uv_timer_stop(&input->timer);
    }
}

static void on_pause(uv_timer_t *timer) {
    queue_flush(timer->data);
}

static void schedule_flush(struct uplink_input *input) {
    uint64_t now_ms;

    uv_update_time(input->timer.loop); /* a long read is not a pause */
    now_ms = uv_now(input->timer.loop);
    if (input->unflushed_count++ == 0) {
        input->burst_start_ms = now_ms;
    }
    (void)uv_timer_start(&input->timer, on_pause, PAUSE_MS, PAUSE_MS);
    if (input->unflushed_count >= UPLINK_UNFLUSHED_FRAME_MAX ||
        now_ms - input->burst_start_ms >= BURST_MS_MAX) {
        queue_flush(input);
    }
}

static void queue_message(struct uplink_input *input,
                          const struct journal_record *record,
                          uint64_t *count) {
    note_durable(input);
    if (!queue_record(input, record)) {
        input->tally.lost++;
        news("%s: out of memory: a message was lost",
             input->stream->config.name);
        return;
    }
    ++*count;
    if (input->stream->is_history) {
        input->executor.history_count = input->record_count;
    }
    if (record->kind == JOURNAL_PUT) {
        schedule_flush(input);
    }
}

/* Other ports are normal once a frame has arrived on the selected one. */
static void log_other_port(struct uplink_input *input, struct qres_cell text) {
    const struct uplink_message_options any_port = {0};
    struct uplink_message message;
    struct fault ignored = {0};

    if (input->has_logged_port || input->tally.frames != 0 ||
        uplink_message_parse(text, &any_port, &message, &ignored) != QRES_OK) {
        return;
    }
    input->has_logged_port = true;
    news("%s: ignoring an uplink of device %.*s that is not on LoRaWAN port "
         "%u; if it carries a frame, correct or remove --uplink-port",
         input->stream->config.name, (int)message.frame.device.size,
         (const char *)message.device, input->settings->port);
}

static bool accept_message(struct uplink_input *input, struct qres_cell text,
                           struct fault *fault) {
    const struct uplink_message_options options = {
        .now_ns = wall_clock_ns() / 1000000 * 1000000,
        .port = input->settings->port};
    struct journal_record record = {.kind = JOURNAL_IGNORED};
    struct uplink_message message;
    int result;

    if (input->is_closed) {
        return true;
    }
    result = uplink_message_parse_datagram(text, &options, &message, fault);
    if (result == UPLINK_IGNORED && options.port != 0) {
        log_other_port(input, text);
    }
    if (result == QRES_OK) {
        record.kind = JOURNAL_PUT;
        record.frame = message.frame;
        queue_message(input, &record, &input->tally.frames);
    } else if (result != UPLINK_IGNORED) {
        return false;
    } else if (input->stream->config.checkpoint != NULL) {
        /* A read position counts lines, whichever port is selected. */
        queue_message(input, &record, &input->tally.ignored);
    } else {
        input->tally.ignored++;
    }
    return true;
}

bool uplink_input_try(struct uplink_input *input, struct qres_cell message) {
    struct fault ignored = {0};

    return accept_message(input, message, &ignored);
}

void uplink_input_put(struct uplink_input *input, struct qres_cell message) {
    struct fault fault = {0};
    const struct journal_record record = {
        .kind = JOURNAL_REJECTED, .reason = fault.reason, .data = message};

    if (!accept_message(input, message, &fault)) {
        input->tally.rejection = fault;
        queue_message(input, &record, &input->tally.rejected);
    }
}

/* ---- starting ----------------------------------------------------------- */

/* Returns 0, QRES_E_MEMORY, or another error if the state is invalid. */
static int replay(struct uplink_input *input,
                  const struct journal_contents *found, struct fault *fault) {
    struct uplink_executor *executor = &input->executor;
    struct qres_cell rest = {found->records.data, found->records.size};
    struct journal_record record;

    executor->is_replaying = true;
    executor->stored_count = found->durable_count;
    executor->history_count = UINT64_MAX;
    while (journal_record_next(&rest, &record)) {
        struct fault own = {0};
        int result = uplink_executor_run(executor, &record, &own);

        if (result == QRES_E_MEMORY ||
            (result != QRES_OK && record.kind == JOURNAL_STATE)) {
            *fault = own;
            return result;
        }
    }
    executor->is_replaying = false;
    executor->stored_count = executor->history_count = 0;
    input->record_count = executor->record_count;
    input->message_count = executor->message_count;
    input->grown_size = found->records.size;
    return QRES_OK;
}

static int recover(struct uplink_input *input, struct fault *fault) {
    const struct stream_config *config = &input->stream->config;
    struct journal_contents found;
    int result = uplink_journal_open(&input->journal, config->state,
                                     config->name, &found, fault);

    if (result == QRES_OK && replay(input, &found, fault) != QRES_OK &&
        fault->result != QRES_E_MEMORY) {
        *fault = (struct fault){0};
        found.is_damaged = true;
        found.accepted_size = 0;
        input->journal.message_count = 0;
        (void)fault_code(fault, uplink_executor_reset(&input->executor));
    }
    if (fault->result == QRES_OK && found.is_damaged) {
        (void)uplink_journal_set_aside(&input->journal, config->name,
                                       found.accepted_size, fault);
    }
    qres_buffer_free(&found.records);
    return fault->result;
}

/* The flush releases the frames that waited for a new schema. */
static int queue_configuration(struct uplink_input *input) {
    const struct uplink_settings *settings = input->settings;
    struct journal_record record = {.kind = JOURNAL_CONFIGURE,
                                    .device_max = settings->max_devices};
    struct qres_buffer texts = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < settings->schemas.count && result == QRES_OK; i++) {
        result = qres_buffer_put(&texts, settings->schemas.items[i],
                                 strlen(settings->schemas.items[i]) + 1);
    }
    record.data = (struct qres_cell){texts.data, texts.size};
    if (result == QRES_OK && queue_record(input, &record)) {
        input->executor.history_count = input->record_count;
        queue_flush(input);
    } else {
        result = QRES_E_MEMORY;
    }
    qres_buffer_free(&texts);
    return result;
}

struct uplink_input *uplink_input_open(struct stream *stream,
                                       const struct uplink_settings *settings) {
    struct uplink_input *input = calloc(1, sizeof *input);
    struct fault fault = {0};

    if (input == NULL) {
        news("%s: out of memory", stream->config.name);
        return NULL;
    }
    input->stream = input->executor.stream = stream;
    input->settings = settings;
    input->journal.lock = -1;
    input->executor.log = &input->log;
    input->log.stream = stream->config.name;
    stream->config.journal = &input->journal;
    stream->has_logged_text = true; /* rejections have their own message */
    if (fault_code(&fault, uplink_executor_reset(&input->executor)) !=
            QRES_OK ||
        (!stream->config.is_test && recover(input, &fault) != QRES_OK)) {
        news("%s: cannot open the uplink journal in %s/uplinks/%s: %s",
             stream->config.name, stream->config.state, stream->config.name,
             fault.reason);
        stream->config.journal = NULL;
        uplink_input_free(input);
        return NULL;
    }
    uplink_log_skip(&input->log, input->executor.receiver);
    (void)uv_timer_init(stream->config.hook->loop, &input->timer);
    input->timer.data = input;
    if (queue_configuration(input) != QRES_OK) {
        news("%s: out of memory: the schemas were not changed; restart qresd",
             stream->config.name);
    }
    stream_flush(stream);
    return input;
}

/* ---- life cycle --------------------------------------------------------- */

/* Rows wait for evidence of their times only while it can be expected. */
static void time_out_devices(struct uplink_input *input) {
    struct uplink_receiver *receiver = input->executor.receiver;
    uint64_t now_ms = 1 + monotonic_ms() * wall_clock_speed();

    for (size_t i = 0; i < uplink_receiver_device_count(receiver); i++) {
        if (uplink_receiver_is_overdue(receiver, i, now_ms)) {
            const struct journal_record record = {
                .kind = JOURNAL_TIMEOUT,
                .data = uplink_receiver_stats(receiver, i).device};

            if (queue_record(input, &record)) {
                schedule_flush(input);
            }
        }
    }
}

static struct qres_cell print_key(struct qres_cell device,
                                  uint8_t key[SERIES_KEY_MAX]) {
    const struct series_tag tag = {qres_cell_of("device"), device};

    return (struct qres_cell){key, series_tag_print(&tag, key) - 1};
}

void uplink_input_label(struct qres_cell device, char out[SERIES_LABEL_SIZE]) {
    uint8_t key[SERIES_KEY_MAX];

    device_silence_name(print_key(device, key), out);
}

bool uplink_input_is_exempt(const struct stream *stream,
                            struct qres_cell device) {
    const struct behaviour_table *table = stream->monitor.silence.behaviours;
    uint8_t key[SERIES_KEY_MAX];

    return table != NULL &&
           series_options_find(table->settings, table->state, table->stream,
                               qres_cell_of(""), print_key(device, key))
               .overrides.is_exempt;
}

/* Rows do not show that their sender has bounds, but its frames do. */
static void update_behaviours(struct uplink_input *input) {
    const struct uplink_receiver *receiver = input->executor.receiver;
    struct behaviour_table *table = input->stream->monitor.silence.behaviours;

    if (table == NULL ||
        (input->quiet_record_count == input->executor.record_count &&
         input->quiet_series_count == table->entries.count)) {
        return;
    }
    input->quiet_record_count = input->executor.record_count;
    input->quiet_series_count = table->entries.count;
    for (size_t i = 0; i < uplink_receiver_device_count(receiver); i++) {
        char label[SERIES_LABEL_SIZE];
        struct uplink_quiet quiet = uplink_receiver_quiet(receiver, i);

        uplink_input_label(uplink_receiver_stats(receiver, i).device, label);
        behaviour_table_set_quiet(table, label, quiet.seconds, quiet.has_bounds,
                                  quiet.is_stated);
    }
}

void uplink_input_tick(struct uplink_input *input) {
    update_behaviours(input);
    /* The evidence may be among input that is still to be read. */
    if (!input->is_closed && !input->stream->is_failing &&
        !input->stream->has_backlog) {
        time_out_devices(input);
    }
    uplink_log_update(&input->log, input->executor.receiver);
    /* Unlike rows, lines would be stored twice, so they are worth a sync. */
    if (!input->is_closed &&
        input->durable.read[STREAM_TEXT] != input->noted.read[STREAM_TEXT]) {
        note_durable(input);
    }
}

void uplink_input_close(struct uplink_input *input, bool has_ended) {
    if (has_ended) {
        (void)queue_record(input,
                           &(struct journal_record){.kind = JOURNAL_END});
    }
    queue_flush(input);
    input->is_closed = true;
    uv_close((uv_handle_t *)&input->timer, NULL);
    stream_flush(input->stream);
}

bool uplink_input_report_loss(struct uplink_input *input) {
    const struct stream *stream = input->stream;
    uint64_t lost = input->message_count - input->journal.message_count;

    uplink_log_end(&input->log, input->executor.receiver);
    if (lost != 0) {
        news("%s: %llu messages did not reach the uplink journal: %s",
             stream->config.name, (unsigned long long)lost,
             stream->writer.fault.reason);
    }
    if (stream->is_failing) {
        news("%s: the next start will store the rows of all frames in the "
             "uplink journal",
             stream->config.name);
    }
    return lost != 0 || input->tally.lost != 0;
}

void uplink_input_free(struct uplink_input *input) {
    if (input != NULL) {
        uplink_journal_close(&input->journal);
        uplink_executor_free(&input->executor);
        uplink_log_free(&input->log);
        qres_buffer_free(&input->queue);
        free(input);
    }
}

const struct uplink_tally *
uplink_input_tally(const struct uplink_input *input) {
    return &input->tally;
}

const struct uplink_receiver *
uplink_input_receiver(const struct uplink_input *input) {
    return input->executor.receiver;
}
