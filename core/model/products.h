/*
 * products.h: sums of products of rows, the inner loop of least squares.
 *
 * Room: model. Spec: spec/arithmetic.md 5.9, for encoders alone.
 */
#ifndef QRES_PRODUCTS_H
#define QRES_PRODUCTS_H

#include "qres/kernels.h"
#include "qres/model.h"

#include <string.h>

#define PRODUCTS_TERMS 24 /* 17, rounded up to whole vectors */
#define PRODUCTS_ROWS  16

typedef int16_t products_row[PRODUCTS_TERMS];

/*
 * Sums of products of any two of `count` terms over the rows; those right of
 * the diagonal are not worth having. Entries of at most 2^13: 16 products
 * stay below 2^31.
 */
static inline void products_sum_plain(products_row rows[PRODUCTS_ROWS],
                                      unsigned count,
                                      int32_t sums[][PRODUCTS_TERMS]) {
    for (unsigned j = 0; j < count; j++) {
        memset(sums[j], 0, sizeof sums[j]);
        for (unsigned r = 0; r < PRODUCTS_ROWS; r++) {
            int32_t x = rows[r][j];

            for (unsigned k = 0; k <= j; k++) {
                sums[j][k] += x * rows[r][k];
            }
        }
    }
}

/* The same in the vectors that a CPU surely has. */
#if defined(__SSE2__)
#include "products_sse2.h"
#elif defined(QRES_NEON)
#include "products_neon.h"
#else
#define products_sum products_sum_plain
#endif

#endif
