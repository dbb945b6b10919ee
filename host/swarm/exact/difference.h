/*
 * difference.h: encodes a model against a base, without loss.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 3.
 *
 * Functions return 0, QRES_E_DATA for a value that is not finite or an invalid
 * difference, or QRES_E_IO with errno set.
 */
#ifndef QRES_HOST_DIFFERENCE_H
#define QRES_HOST_DIFFERENCE_H

#include "model_layout.h"
#include "qres/quick.h"
#include "spool.h"

/* The model that differences refer to, and working memory. */
struct difference_base {
    struct model_layout layout;
    const uint8_t *model;
    int64_t cells[MODEL_BLOCK_COUNT];
    uint8_t page[4 + MODEL_BLOCK_SIZE];
    uint8_t values[MODEL_BLOCK_SIZE];
    uint64_t work[QRES_QUICK_WORK_SIZE / 8];
};

/* Returns the most bytes of a difference. */
size_t difference_bound(const struct model_layout *layout);

/* Writes a model's difference to an empty spool of difference_bound() bytes. */
int difference_encode(struct difference_base *base, const uint8_t *model,
                      struct payload_spool *out);

struct difference_reader {
    const struct payload_spool *spool;
    size_t at;
};

/*
 * Decodes the next block. `*values` then points into the base if the block is
 * unchanged, and otherwise to `buffer`, which has the block's size.
 */
int difference_read(struct difference_base *base,
                    struct difference_reader *reader,
                    const struct model_block *block, uint8_t *buffer,
                    const uint8_t **values);

/* Decodes a whole model to `out`, or only validates it if that is NULL. */
int difference_decode(struct difference_base *base,
                      const struct payload_spool *spool, uint8_t *out);

#endif
