/*
 * identity_gene.h: a bottleneck body whose result is known without training.
 *
 * Spec: spec/gene.md 10. The first IDENTITY_CODES values of a block are kept,
 * to within 2^-12 if they are between -3 and 3. The others become 0.
 */
#ifndef QRES_TESTS_IDENTITY_GENE_H
#define QRES_TESTS_IDENTITY_GENE_H

#include <string.h>

#include "qres/summary.h"

enum { IDENTITY_CODES = 6 }; /* of 16 bits each */

/* `bias` is in units of 2^-12 and applies to the values that pass. */
static inline uint8_t *identity_put_layer(uint8_t *at, size_t from, size_t to,
                                          int bias) {
    for (size_t i = 0; i < to && i < from && i < IDENTITY_CODES; i++) {
        qres_store16(at + 2 * i, (uint16_t)bias);
        at[2 * to + i * from + i] = 1;
    }
    return at + to * (2 + from);
}

/* `inputs` is at least IDENTITY_CODES. Returns the size of the body. */
static inline size_t identity_gene(unsigned inputs,
                                   uint8_t body[QRES_BOTTLENECK_BODY_MAX]) {
    enum { OFFSET = 3 << 12 }; /* lifts negative values over the ReLU */
    uint8_t *at = body + QRES_BOTTLENECK_HEAD_SIZE;

    memset(body, 0, QRES_BOTTLENECK_BODY_MAX);
    body[0] = (uint8_t)inputs;
    body[1] = IDENTITY_CODES;
    body[2] = IDENTITY_CODES;
    body[3] = 16;
    for (unsigned i = 0; i < inputs; i++, at += 9) {
        qres_store32(at + 4, 1 << 16);
    }
    at = identity_put_layer(at, inputs, IDENTITY_CODES, OFFSET);
    at = identity_put_layer(at, IDENTITY_CODES, IDENTITY_CODES, 0);
    at = identity_put_layer(at, IDENTITY_CODES, IDENTITY_CODES, 0);
    at = identity_put_layer(at, IDENTITY_CODES, inputs, -OFFSET);
    return (size_t)(at - body);
}

#endif
