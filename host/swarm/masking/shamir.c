/*
 * shamir.c: polynomials by Horner's rule, secrets by Lagrange's formula.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4.
 */
#include "shamir.h"

struct scalar shamir_share(const struct scalar *secret,
                           const struct scalar *terms, size_t count,
                           unsigned position) {
    struct scalar x = scalar_unsigned(position + 1u);
    struct scalar value = scalar_unsigned(0);

    for (size_t i = count; i-- > 0;) {
        value = scalar_add(&value, &terms[i]);
        value = scalar_multiply(&value, &x);
    }
    return scalar_add(&value, secret);
}

/*
 * At 0, share i counts times the product of x_j / (x_j - x_i) over j != i. The
 * fractions are added as such, as a quotient costs 300 products.
 */
struct scalar shamir_open(const struct scalar *shares, const uint8_t *positions,
                          size_t count) {
    struct scalar above = scalar_unsigned(0);
    struct scalar below = scalar_unsigned(1);

    for (size_t i = 0; i < count; i++) {
        struct scalar own = scalar_unsigned(positions[i] + 1u);
        struct scalar part = scalar_multiply(&shares[i], &below);

        for (size_t j = 0; j < count; j++) {
            struct scalar x = scalar_unsigned(positions[j] + 1u);
            struct scalar apart = scalar_subtract(&x, &own);

            QRES_ASSERT(i == j || positions[i] != positions[j]);
            if (j != i) {
                part = scalar_multiply(&part, &x);
                above = scalar_multiply(&above, &apart);
                below = scalar_multiply(&below, &apart);
            }
        }
        above = scalar_add(&above, &part);
    }
    below = scalar_invert(&below);
    return scalar_multiply(&above, &below);
}
