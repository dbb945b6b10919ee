/*
 * test_masking_shamir.c: fewer shares than the threshold say nothing.
 *
 * Tests: host room masking. Spec: spec/masking.md 4. The shipped source is
 * compiled once more, over the eleven numbers modulo 11, where every polynomial
 * and every set of shares can be tried.
 */
#include "rows.h"

#include <string.h>

#include "qres/base.h"

#define QRES_HOST_SWARM_CRYPTO_H /* the numbers below replace its scalars */

enum { PRIME = 11 };

struct scalar {
    unsigned value;
};

static struct scalar scalar_unsigned(uint64_t value) {
    const struct scalar out = {(unsigned)(value % PRIME)};

    return out;
}

static struct scalar scalar_add(const struct scalar *a,
                                const struct scalar *b) {
    return scalar_unsigned(a->value + b->value);
}

static struct scalar scalar_subtract(const struct scalar *a,
                                     const struct scalar *b) {
    return scalar_unsigned(a->value + PRIME - b->value);
}

static struct scalar scalar_multiply(const struct scalar *a,
                                     const struct scalar *b) {
    return scalar_unsigned((uint64_t)a->value * b->value);
}

static struct scalar scalar_invert(const struct scalar *a) {
    struct scalar out = {1};

    assert_true(a->value != 0);
    while (a->value * out.value % PRIME != 1) {
        out.value++;
    }
    return out;
}

#include "../../host/swarm/masking/shamir.c"

enum { SHARES = 6 };

/* The polynomial number `index` of those with three terms above the secret. */
static void take_terms(struct scalar terms[3], unsigned index) {
    for (unsigned i = 0; i < 3; i++, index /= PRIME) {
        terms[i] = scalar_unsigned(index);
    }
}

/* Counts what the positions in `set` get, over all polynomials of a secret. */
static void deal_all(uint8_t seen[PRIME * PRIME * PRIME], unsigned set,
                     const struct scalar *secret) {
    for (unsigned index = 0; index < PRIME * PRIME * PRIME; index++) {
        struct scalar terms[3];
        unsigned shares = 0;

        take_terms(terms, index);
        for (unsigned i = 0; i < SHARES; i++) {
            if ((set >> i & 1u) != 0) {
                shares =
                    shares * PRIME + shamir_share(secret, terms, 3, i).value;
            }
        }
        seen[shares]++;
    }
}

/* Whatever the secret, each of 11^3 triples of shares comes up once. */
static void three_of_four_say_nothing(void **state) {
    unsigned sets = 0;

    (void)state;
    for (unsigned set = 0; set < 1u << SHARES; set++) {
        sets += __builtin_popcount(set) == 3;
        for (unsigned i = 0; __builtin_popcount(set) == 3 && i < PRIME; i++) {
            const struct scalar secret = {i};
            uint8_t seen[PRIME * PRIME * PRIME] = {0};
            uint8_t once[PRIME * PRIME * PRIME];

            memset(once, 1, sizeof once);
            deal_all(seen, set, &secret);
            assert_memory_equal(seen, once, sizeof once);
        }
    }
    assert_int_equal(sets, 20);
}

static void any_four_give_the_secret(void **state) {
    (void)state;
    for (unsigned set = 0; set < 1u << SHARES; set++) {
        for (unsigned index = 0; index < 1331 * PRIME; index += 7) {
            const struct scalar hidden = {index / 1331};
            struct scalar terms[3];
            struct scalar shares[SHARES];
            uint8_t positions[SHARES];
            size_t count = 0;

            take_terms(terms, index);
            for (uint8_t i = 0; i < SHARES; i++) {
                if ((set >> i & 1u) != 0) {
                    positions[count] = i;
                    shares[count++] = shamir_share(&hidden, terms, 3, i);
                }
            }
            if (count == 4) {
                assert_int_equal(shamir_open(shares, positions, 4).value,
                                 hidden.value);
            }
        }
    }
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, three_of_four_say_nothing);
    ROWS_TEST(&rows, any_four_give_the_secret);
    return rows_run("masking shamir", &rows);
}
