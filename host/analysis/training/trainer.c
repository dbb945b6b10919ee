/*
 * trainer.c: the bits of real pages, for a prior to be fitted to.
 *
 * Module: analysis/training. Spec: spec/format.md 5.11.
 */
#include "trainer.h"

#include <stdlib.h>
#include <string.h>

int qres_trainer_open(struct qres_trainer **trainer, size_t bits_max) {
    *trainer = calloc(1, sizeof **trainer);
    if (*trainer == NULL) {
        return QRES_E_MEMORY;
    }
    (*trainer)->stride = 1;
    (*trainer)->bits_max = bits_max;
    return QRES_OK;
}

void qres_trainer_close(struct qres_trainer *trainer) {
    if (trainer != NULL) {
        ARRAY_FREE(&trainer->bits);
        ARRAY_FREE(&trainer->signals);
        free(trainer);
    }
}

/* Every second page goes. */
static void thin(struct qres_trainer *trainer) {
    size_t kept = 0;
    unsigned page = 1;

    for (size_t i = 0; i < trainer->bits.count; i++) {
        page ^= trainer->bits.items[i].is_first;
        if (page == 0) {
            trainer->bits.items[kept++] = trainer->bits.items[i];
        }
    }
    trainer->bits.count = kept;
    trainer->stride *= 2;
}

/* Room for the bits of a page at least. */
static int make_room(struct qres_trainer *trainer) {
    size_t most = (size_t)QRES_TRAINER_ROWS * 68;

    if (trainer->bits.count > trainer->bits_max) {
        thin(trainer);
    }
    return ARRAY_RESERVE(&trainer->bits, most);
}

/* A bit of a page, on the way to the coder's own estimates. */
static void observe(void *context, struct qres_residual_coder *coder,
                    unsigned slow, unsigned quick, unsigned bit,
                    unsigned even) {
    struct qres_trainer *trainer = context;

    (void)even;
    trainer->residuals += slow < QRES_RESIDUAL_SLOW_CLASS;
    if (trainer->is_kept) {
        struct seen_bit seen = {(uint16_t)slow, (uint16_t)quick, bit != 0,
                                trainer->is_first};

        QRES_ASSERT(trainer->bits.count < trainer->bits.capacity);
        trainer->bits.items[trainer->bits.count++] = seen;
        trainer->is_first = 0;
    }
    qres_residual_update(coder, slow, quick, bit);
}

/* One page of each column, of at most QRES_TRAINER_ROWS rows. */
static int learn_pages(struct qres_trainer *trainer,
                       const struct qres_column *columns,
                       struct qres_page_input *inputs, uint32_t count) {
    int error = QRES_OK;

    for (uint32_t i = 0; error == QRES_OK && i < count; i++) {
        struct qres_page_input *input = &inputs[i];

        if (input->cells == NULL) {
            continue;
        }
        for (unsigned r = 0; r < columns[i].reference_count; r++) {
            input->links.references[r] =
                trainer->signals.items +
                (size_t)columns[i].references[r] * QRES_TRAINER_ROWS;
        }
        error = make_room(trainer);
        trainer->is_first = 1;
        trainer->is_kept = trainer->pages++ % trainer->stride == 0;
        if (error == QRES_OK) {
            error = qres_page_observe(input, trainer->work, observe, trainer);
        }
    }
    return error;
}

static int signal_pages(struct qres_trainer *trainer,
                        struct qres_page_input *inputs, uint32_t count) {
    int error = QRES_OK;

    for (uint32_t i = 0; error == QRES_OK && i < count; i++) {
        int16_t *signal =
            trainer->signals.items + (size_t)i * QRES_TRAINER_ROWS;

        if (inputs[i].cells != NULL) {
            error = qres_page_signal(&inputs[i], trainer->work, signal);
        } else {
            memset(signal, 0, QRES_TRAINER_ROWS * sizeof *signal);
        }
    }
    return error;
}

int qres_trainer_learn(struct qres_trainer *trainer,
                       const struct qres_column *columns,
                       const int64_t *const *cells, uint32_t count,
                       size_t rows) {
    struct qres_page_input *inputs = calloc(count, sizeof *inputs);
    int error = inputs != NULL ? ARRAY_RESIZE(&trainer->signals,
                                              (size_t)count * QRES_TRAINER_ROWS)
                               : QRES_E_MEMORY;

    for (size_t row = 0; error == QRES_OK && row < rows;
         row += QRES_TRAINER_ROWS) {
        size_t left = rows - row;

        for (uint32_t i = 0; i < count; i++) {
            inputs[i].column = &columns[i];
            inputs[i].cells = cells[i] != NULL ? cells[i] + row : NULL;
            inputs[i].count =
                left < QRES_TRAINER_ROWS ? left : QRES_TRAINER_ROWS;
            inputs[i].level = QRES_LEVEL_EDGE;
        }
        error = signal_pages(trainer, inputs, count);
        if (error == QRES_OK) {
            error = learn_pages(trainer, columns, inputs, count);
        }
    }
    free(inputs);
    return error;
}

uint64_t qres_trainer_residuals(const struct qres_trainer *trainer) {
    return trainer->residuals;
}
