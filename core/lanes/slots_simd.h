/*
 * slots_simd.h: fills the decoding table of a context in vectors.
 *
 * Module: lanes. Spec: spec/format.md 5.14. Reference: lanes_tables.c.
 */
#ifndef QRES_SLOTS_SIMD_H
#define QRES_SLOTS_SIMD_H

#include "lanes_simd.h"

/* Also writes up to LANES_SPARE_SLOTS slots after those of the token. */
SIMD_INLINE void wide_fill_token(uint32_t *slots, uint32_t label,
                                 uint32_t frequency) {
    static const uint32_t ascending[8] = {0, 1, 2, 3, 4, 5, 6, 7};
    simd_u32 entries = simd_load(ascending) << 12 | (label << 24 | frequency);

    for (size_t done = 0; done < frequency; done += LANES_SPARE_SLOTS) {
        SIMD_UNROLL
        for (size_t i = 0; i < LANES_SPARE_SLOTS; i += SIMD_LANES) {
            simd_store(slots + done + i, entries);
            entries += SIMD_LANES << 12;
        }
    }
}

QRES_SIMD static void wide_fill_slots(const struct lanes *lanes,
                                      const uint16_t *frequencies, unsigned end,
                                      uint32_t *slot) {
    const uint32_t *limit = slot + ((size_t)1 << lanes->plan.slot_bits);

    for (unsigned token = 0; slot < limit;
         token = lanes_next_token(token, end)) {
        wide_fill_token(slot, lanes_label(lanes, token), frequencies[token]);
        slot += frequencies[token];
    }
}

#endif
