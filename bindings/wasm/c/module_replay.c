/*
 * module_replay.c: silent telemetry of one column, sample by sample.
 *
 * Bindings: wasm. Both ends are those of `qres stream`; no frame is lost.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "module_samples.h"
#include "radio_telemetry.h"

struct replaying {
    struct replay *out;
    struct telemetry_link link;
    struct telemetry_ends ends;
    struct sample_set set;
    size_t rows;
    double band;
    uint32_t sent;
};

EXPORT("replay_free") void module_replay_free(struct replay *replay) {
    if (replay != NULL) {
        free(replay->expected);
        free(replay->bytes);
        free(replay->sent);
        free(replay);
    }
}

static struct replay *make_replay(size_t rows) {
    struct replay *replay = calloc(1, sizeof *replay);

    if (replay == NULL) {
        return NULL;
    }
    replay->expected = calloc(4 * rows + 1, sizeof *replay->expected);
    replay->bytes = calloc(rows + 1, sizeof *replay->bytes);
    replay->sent = calloc(2 * rows + 1, 1);
    if (replay->expected == NULL || replay->bytes == NULL ||
        replay->sent == NULL) {
        module_replay_free(replay);
        return NULL;
    }
    replay->low = replay->expected + rows;
    replay->high = replay->low + rows;
    replay->received = replay->high + rows;
    replay->regime = replay->sent + rows;
    return replay;
}

static double number_of(const uint8_t *sample) {
    uint64_t bits = qres_load64(sample);
    double value;

    memcpy(&value, &bits, sizeof value);
    return value;
}

/* Whatever the receiver says now; the last word on a row stays. */
static void take_rows(struct replaying *run, double *values) {
    struct qres_stream_row what;

    while (qres_stream_receiver_pull(&run->ends.receiver, &what, run->ends.row,
                                     run->ends.statuses)) {
        for (uint64_t i = 0; i < what.count && what.index + i < run->rows;
             i++) {
            values[what.index + i] =
                run->ends.statuses[0] == QRES_STATUS_UNKNOWN
                    ? (double)NAN
                    : number_of(run->ends.row);
        }
    }
}

/* Frames of the sender, then what the receiver asks for. */
static bool exchange(struct replaying *run) {
    struct telemetry_ends *ends = &run->ends;
    uint8_t frame[QRES_STREAM_FRAME_MAX];
    size_t size = qres_stream_sender_pull(&ends->sender, frame);

    for (; size != 0; size = qres_stream_sender_pull(&ends->sender, frame)) {
        run->sent += (uint32_t)size;
        (void)!qres_stream_receiver_push(&ends->receiver, frame, size);
        take_rows(run, run->out->received);
    }
    size = qres_stream_receiver_ask(&ends->receiver, frame);
    return size != 0 &&
           qres_stream_sender_hear(&ends->sender, frame, size) == QRES_OK;
}

/* What the shared model says of the row to come. */
static double expect(const struct replaying *run) {
    const struct qres_stream_channel *channel =
        &run->ends.sender.twin.channels[0];
    uint64_t bits;
    double value;

    if (!channel->begun) {
        return (double)NAN;
    }
    bits = (uint64_t)qres_front_map_backward(
        &channel->map, qres_model_predict(&channel->model));
    memcpy(&value, &bits, sizeof value);
    return value;
}

static void run_rows(struct replaying *run) {
    struct replay *out = run->out;
    struct telemetry_ends *ends = &run->ends;

    for (size_t row = 0; row < run->rows; row++) {
        uint32_t before = run->sent;

        out->expected[row] = expect(run);
        out->low[row] = out->expected[row] - run->band;
        out->high[row] = out->expected[row] + run->band;
        qres_stream_sender_push(&ends->sender, run->set.samples + 8 * row);
        out->regime[row] = ends->sender.regime;
        for (unsigned i = 0; i < 2 && exchange(run); i++) {
        }
        qres_stream_receiver_tick(&ends->receiver, row + 1);
        take_rows(run, out->received);
        out->sent[row] = run->sent != before;
        out->bytes[row] = run->sent;
    }
    qres_stream_sender_flush(&ends->sender);
    for (unsigned i = 0; i < 2 && exchange(run); i++) {
    }
    if (run->rows != 0) {
        out->bytes[run->rows - 1] = run->sent;
    }
}

EXPORT("replay")
struct replay *module_replay(struct module_table *table, uint32_t column,
                             double allowed) {
    char bound[32];
    struct replaying run = {.rows = table->rows};
    const struct telemetry_choice choice = {.bound = bound};
    struct fault fault = {0};
    int result;

    (void)snprintf(bound, sizeof bound, "%.17g", allowed);
    result = module_samples(table, column, &run.set, &fault);
    if (result == QRES_OK) {
        result = telemetry_link_learn(&run.link, &run.set, &choice, &fault);
    }
    if (result == QRES_OK) {
        result = telemetry_ends_open(&run.ends, &run.link, &choice, &fault);
    }
    run.out = result == QRES_OK ? make_replay(run.rows) : NULL;
    if (result == QRES_OK && run.out == NULL) {
        result = fault_set(&fault, QRES_E_MEMORY, "out of memory");
    }
    if (result == QRES_OK) {
        run.band = (double)run.link.bounds[0] *
                   telemetry_unit(&run.link.packets.columns[0]);
        run_rows(&run);
    } else {
        (void)module_fail(table->info->fields[column].name, &fault);
    }
    telemetry_ends_close(&run.ends);
    telemetry_link_free(&run.link);
    sample_set_close(&run.set);
    return run.out;
}
