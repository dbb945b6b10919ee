/*
 * telemetry_trial.c: both ends of a stream, and a link that loses frames.
 *
 * Module: radio/telemetry.
 */
#include "radio_telemetry.h"
#include "sample_set.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define EXCHANGES 2 /* a row */
#define CALM_END  2 /* heartbeats at the end in which nothing is lost */

struct run {
    struct telemetry_trial *trial;
    const struct telemetry_link *link;
    const struct sample_set *set;
    struct telemetry_ends *ends;
    struct qres_rng random;
    uint8_t *statuses; /* [rows][columns] as known at last */
    uint32_t columns;
    uint64_t loss; /* of 2^32 frames */
    uint64_t row;
    uint64_t lossy_rows; /* before the end that is calm */
    uint64_t last_loss;  /* row of it */
    uint64_t recovered;  /* row behind which both ends were equal again */
};

static bool is_lost(struct run *run) {
    bool lost =
        run->row < run->lossy_rows && qres_rng_u32(&run->random) < run->loss;

    run->trial->lost += lost;
    run->last_loss = lost ? run->row : run->last_loss;
    return lost;
}

/* A settled sample against the true one, in units of the model. */
static void compare(struct run *run, uint64_t row, uint32_t index,
                    const uint8_t *sample, enum qres_status status) {
    const struct qres_column *column = &run->link->packets.columns[index];
    size_t width = qres_type_width(run->set->type);
    const uint8_t *truth =
        run->set->samples + row * run->link->packets.row_size + index * width;
    double unit = telemetry_unit(column);
    double bound = (double)run->link->bounds[index];
    struct qres_front_map map;
    int64_t cells[2];
    int64_t base[2];
    double error;

    if (memcmp(truth, sample, width) == 0) {
        return;
    }
    qres_type_load(run->set->type, truth, width, 1, &cells[0]);
    qres_type_load(run->set->type, sample, width, 1, &cells[1]);
    if (status == QRES_STATUS_EXACT ||
        qres_front_map_init(&map, run->set->type, &column->front) != QRES_OK ||
        !qres_front_map_forward(&map, cells[0], &base[0]) ||
        !qres_front_map_forward(&map, cells[1], &base[1])) {
        run->trial->broken++;
        return;
    }
    error = fabs((double)base[0] - (double)base[1]);
    run->trial->worst = fmax(run->trial->worst, error * unit);
    run->trial->worst_share = fmax(run->trial->worst_share, error / bound);
    run->trial->broken += error > bound;
}

static void take_rows(struct run *run) {
    struct telemetry_ends *ends = run->ends;
    struct qres_stream_row what;

    while (qres_stream_receiver_pull(&ends->receiver, &what, ends->row,
                                     ends->statuses)) {
        const uint8_t *sample = ends->row;

        for (uint64_t i = 0; i < what.count && what.index + i < run->set->rows;
             i++) {
            memcpy(run->statuses + (what.index + i) * run->columns,
                   ends->statuses, run->columns);
        }
        for (uint32_t i = 0; i < run->columns && what.index < run->set->rows;
             i++) {
            if (ends->statuses[i] >= QRES_STATUS_CONFIRMED) {
                compare(run, what.index, i, sample,
                        (enum qres_status)ends->statuses[i]);
            }
            sample += qres_type_width(run->set->type);
        }
    }
}

/* Frames of the sender, then what the receiver asks for. */
static bool exchange(struct run *run) {
    struct telemetry_ends *ends = run->ends;
    uint8_t frame[QRES_STREAM_FRAME_MAX];
    size_t size = qres_stream_sender_pull(&ends->sender, frame);

    for (; size != 0; size = qres_stream_sender_pull(&ends->sender, frame)) {
        run->trial->frames++;
        run->trial->frame_bytes += size;
        if (!is_lost(run)) {
            /* What it could not use is no fault of the trial. */
            (void)!qres_stream_receiver_push(&ends->receiver, frame, size);
            take_rows(run);
        }
    }
    size = qres_stream_receiver_ask(&ends->receiver, frame);
    if (size == 0 || ends->sender.config.one_way) {
        return false;
    }
    run->trial->asks++;
    run->trial->ask_bytes += size;
    return !is_lost(run) &&
           qres_stream_sender_hear(&ends->sender, frame, size) == QRES_OK;
}

/* The receiver has all that was sent. */
static bool is_equal(const struct run *run) {
    const struct qres_stream_sender *sender = &run->ends->sender;
    const struct qres_stream_receiver *receiver = &run->ends->receiver;

    return !receiver->is_lost && receiver->next == sender->next &&
           receiver->chain == sender->chain &&
           receiver->epoch == sender->config.epoch;
}

static void send_all(struct run *run) {
    struct telemetry_ends *ends = run->ends;
    uint64_t calm = CALM_END * (uint64_t)run->link->stream.heartbeat;

    run->lossy_rows = run->set->rows > 2 * calm ? run->set->rows - calm : 0;
    for (uint64_t row = 0; row < run->set->rows; row++) {
        run->row = row;
        qres_stream_sender_push(&ends->sender,
                                run->set->samples +
                                    row * run->link->packets.row_size);
        run->trial->regimes[ends->sender.regime]++;
        for (uint32_t i = 0; i < run->columns; i++) {
            run->trial->still +=
                qres_stream_sender_still(&ends->sender, i)->is_still;
        }
        for (unsigned i = 0; i < EXCHANGES && exchange(run); i++) {
        }
        qres_stream_receiver_tick(&ends->receiver, row + 1);
        take_rows(run);
        if (run->recovered <= run->last_loss && is_equal(run)) {
            run->recovered = row + 1;
        }
    }
    qres_stream_sender_flush(&ends->sender);
    for (unsigned i = 0; i < EXCHANGES && exchange(run); i++) {
    }
    for (uint64_t i = 0; i < run->set->rows * run->columns; i++) {
        run->trial->samples[run->statuses[i]]++;
    }
}

int telemetry_trial_run(struct telemetry_trial *trial, double loss,
                        uint64_t seed, struct fault *fault) {
    const struct telemetry_ends *ends = &trial->ends;
    struct run run = {.trial = trial,
                      .link = trial->link,
                      .set = trial->set,
                      .ends = &trial->ends,
                      .columns = trial->link->packets.schema.column_count,
                      .loss = (uint64_t)(loss * 4294967296.0)};

    QRES_ASSERT(loss >= 0 && loss <= 1);
    run.statuses = calloc((size_t)trial->set->rows, run.columns);
    if (run.statuses == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    qres_rng_init(&run.random, seed, 0);
    send_all(&run);
    free(run.statuses);
    if (trial->lost != 0 && run.recovered > run.last_loss) {
        trial->recovery = run.recovered - run.last_loss;
    }
    trial->ends_agree =
        qres_stream_digest(&ends->sender.twin, ends->sender.row) ==
        qres_stream_digest(&ends->receiver.twin, ends->receiver.row);
    return QRES_OK;
}
