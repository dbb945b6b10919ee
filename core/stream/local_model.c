/*
 * local_model.c: what only the sender knows: a model that learns every sample,
 * and when its weights go to the model that both ends share.
 *
 * Room: stream. Spec: spec/stream.md 6.
 */
#include "sender.h"

#include <string.h>

/* Rows of a window that a better model must save for an INSTALL to pay. */
#define SAVING_MIN      8
#define LONG_WINDOW     UINT8_MAX
#define LONG_SAVING_MIN 6

enum { MISSES_SHARED, MISSES_LOCAL, MISSES_STILL, MISSES_COUNT };

/*
 * Where many rows are suppressed, only a long window shows a saving. Elsewhere
 * new weights save no frame, or last only until the next key frame.
 */
static int has_long_window(const struct qres_stream_sender *sender) {
    return sender->silent > (sender->row - sender->config.row) / 4 &&
           !sender->config.one_way &&
           qres_stream_is_steady(sender->twin.stream);
}

/* What the shared model would expect with other weights. */
static int64_t expect_with(const struct qres_stream_channel *channel,
                           const int32_t *weights) {
    struct qres_model model = channel->model;

    qres_weights_install(&model, weights);
    return qres_add64_wrap(model.last, model.ahead);
}

static void count_misses(struct qres_stream_sender *sender, uint32_t index,
                         int64_t x) {
    const struct qres_stream_channel *channel = &sender->twin.channels[index];
    const struct qres_column *column =
        &sender->twin.stream->link->schema->columns[index];
    struct qres_stream_shadow *local = &sender->shadows[index];
    int64_t expected[MISSES_COUNT];

    QRES_ASSERT(sender->window <= LONG_WINDOW);
    expected[MISSES_SHARED] =
        qres_shared_forecast(&sender->twin, index).expected;
    expected[MISSES_LOCAL] = expect_with(channel, local->model.neuron.weights);
    expected[MISSES_STILL] = channel->model.last;
    for (unsigned i = 0; i < MISSES_COUNT; i++) {
        local->misses[i] +=
            (uint8_t)!qres_channel_is_near(channel, column, x, expected[i]);
    }
}

static void begin_local(struct qres_stream_shadow *local,
                        const struct qres_start *start, int64_t x) {
    local->begun = 1;
    qres_neuron_linear.init(&local->model, x, start->scale);
    memcpy(local->model.neuron.weights, start->weights, sizeof start->weights);
    local->model.spread = (struct qres_spread){start->spread, start->spread};
    qres_detector_init(&local->detector, local->model.neuron.shift, 0);
}

/* The true sample to its model and its detector. */
static void teach(struct qres_stream_shadow *local, int64_t x) {
    struct qres_model *model = &local->model;
    int64_t error = qres_sub64_wrap(x, qres_model_predict(model));

    (void)qres_detector_step(&local->detector, x, error,
                             qres_model_spread(model));
    qres_neuron_linear.learn(model, x);
}

void qres_local_compare(struct qres_stream_sender *sender, uint32_t index,
                        const struct qres_stream_cell *cell) {
    const struct qres_stream_channel *channel = &sender->twin.channels[index];
    struct qres_stream_shadow *local = &sender->shadows[index];
    const struct qres_start *start = &sender->twin.stream->link->starts[index];

    if (index == 0 &&
        ++sender->window >
            (has_long_window(sender) ? LONG_WINDOW : QRES_STREAM_WINDOW)) {
        sender->window = 1;
        for (uint32_t i = 0; i < qres_shared_count(&sender->twin); i++) {
            memset(sender->shadows[i].misses, 0,
                   sizeof sender->shadows[i].misses);
        }
    }
    if (cell->kind != KIND_MISSING) {
        (void)qres_still_step(&local->still, cell->cell);
    }
    if (cell->kind != KIND_NORMAL) {
        return;
    }
    if (!local->begun) {
        begin_local(local, start, cell->x);
    }
    if (channel->bound != 0 && channel->begun && !channel->absent) {
        count_misses(sender, index, cell->x);
    }
    teach(local, cell->x);
}

struct qres_still *qres_stream_sender_still(struct qres_stream_sender *sender,
                                            uint32_t column) {
    QRES_ASSERT(column < qres_shared_count(&sender->twin));
    return &sender->shadows[column].still;
}

/* A stream is in the regime of the column that allows the least silence. */
void qres_local_regime(struct qres_stream_sender *sender) {
    unsigned found = QRES_REGIME_CALM;

    for (uint32_t i = 0; i < qres_shared_count(&sender->twin); i++) {
        unsigned regime = sender->shadows[i].detector.regime;

        if (qres_regime_policy((enum qres_regime)regime)->heartbeat_s <
            qres_regime_policy((enum qres_regime)found)->heartbeat_s) {
            found = regime;
        }
    }
    sender->regime = (uint8_t)found;
}

/* The weights that are to be installed; 0 if the shared model's do. */
static int choose(const struct qres_stream_shadow *local, unsigned saving,
                  int32_t *weights) {
    unsigned best = local->misses[MISSES_LOCAL] < local->misses[MISSES_STILL]
                        ? MISSES_LOCAL
                        : MISSES_STILL;

    if (local->misses[best] + saving > local->misses[MISSES_SHARED]) {
        return 0;
    }
    memset(weights, 0, QRES_LAG_COUNT * sizeof *weights);
    if (best == MISSES_LOCAL) {
        memcpy(weights, local->model.neuron.weights,
               QRES_LAG_COUNT * sizeof *weights);
    }
    return 1;
}

/* Weights again: a gene that did worse is gone, one that is due comes yet. */
static void take_weights(struct qres_stream_sender *sender, uint32_t index,
                         const int32_t *weights) {
    const struct qres_stream_channel *channel = &sender->twin.channels[index];

    if (channel->runs_gene && !sender->genes[channel->machine].is_due) {
        sender->genes[channel->machine].bytes = NULL;
    }
    qres_shared_install(&sender->twin, index, weights);
    memset(sender->shadows[index].misses, 0,
           sizeof sender->shadows[index].misses);
}

void qres_local_install(struct qres_stream_sender *sender) {
    struct qres_frame frame = {.kind = QRES_FRAME_INSTALL,
                               .sequence = sender->next};
    uint8_t content[QRES_WEIGHTS_SIZE];
    struct qres_install entry = {.content = content, .size = sizeof content};
    int32_t weights[QRES_LAG_COUNT];
    struct qres_writer out;
    unsigned saving = has_long_window(sender) ? LONG_SAVING_MIN : SAVING_MIN;
    size_t empty;

    QRES_ASSERT(sender->run == 0 && sender->payload == 0);
    qres_writer_init(&out, sender->frame, sender->frame_max);
    empty = qres_stream_frame_begin(&frame, &out);
    for (uint32_t i = 0; i < qres_shared_count(&sender->twin); i++) {
        if (out.size - out.position < QRES_INSTALL_SIZE(sizeof content) + 2 ||
            !sender->twin.channels[i].begun ||
            !choose(&sender->shadows[i], saving, weights)) {
            continue;
        }
        entry.column = i;
        qres_weights_pack(weights, content);
        qres_install_pack(&entry, &out);
        /* As decoded, on both ends: -8..8 are whole, so they decode. */
        if (qres_weights_unpack(weights, content) == QRES_OK) {
            take_weights(sender, i, weights);
        }
    }
    if (out.position != empty) {
        sender->installs++;
        qres_buffer_seal(sender, QRES_FRAME_INSTALL, out.position);
    }
}
