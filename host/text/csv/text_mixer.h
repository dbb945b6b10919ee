/*
 * text_mixer.h: the context-mixing model of text pages of form 2.
 *
 * Module: text/csv. Spec: spec/table.md 4.1.
 */
#ifndef QRES_TEXT_MIXER_H
#define QRES_TEXT_MIXER_H

#include "qres/range.h"

#define QRES_MIXER_TEXT_MAX ((size_t)1 << 20) /* bytes of stuffed text */

/*
 * Encodes text[size] if `encoder` is not NULL, and otherwise decodes it from
 * `decoder`. Needs up to 4 MiB. Returns 0 or QRES_E_MEMORY.
 */
int qres_text_mix(uint8_t *text, size_t size,
                  struct qres_range_encoder *encoder,
                  struct qres_range_decoder *decoder);

/* The hash function of both text models. */
static inline uint32_t qres_text_hash(uint32_t x) {
    x *= 0x9e3779b1u;
    x ^= x >> 15;
    x *= 0x85ebca77u;
    return x ^ x >> 13;
}

#endif
