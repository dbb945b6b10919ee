/*
 * norm_prove.c: makes norm proofs.
 *
 * Module: swarm/proof. Spec: spec/proof.md. Values, bits, blindings and all
 * that comes of them are secret until the last three numbers: nothing here
 * branches on them or reads memory by them.
 */
#include <stdlib.h>
#include <string.h>

#include "swarm_proof_private.h"

/* What the prover has; wiped before it is freed. */
struct prover {
    const struct norm_statement *statement;
    struct norm_shape shape;
    struct transcript transcript;
    struct norm_challenges challenges;
    struct norm_weights weights;
    struct qres_blake3 nonces; /* where the random numbers come from */
    uint32_t nonce_count;
    struct scalar *left;  /* l */
    struct scalar *right; /* r */
    struct point *g;
    struct point *k;        /* each counts weights.inverse[i] times */
    struct scalar u;        /* and U so many times: omega x_1 .. */
    struct scalar blinding; /* of H, over all that was folded */
    int fault; /* a product was the identity: a random number was zero */
};

/* ---- random numbers ------------------------------------------------------ */

/*
 * They depend on everything that the proof is about: with a source of
 * randomness that is stuck, two proofs would otherwise share some, and their
 * difference tells what both hide.
 */
static void begin_nonces(struct prover *prover,
                         const struct norm_witness *witness,
                         const struct point *commitment) {
    static const char purpose[] = "qres/1/nonce";
    const struct norm_statement *statement = prover->statement;
    struct qres_blake3 *hash = &prover->nonces;
    uint8_t param[24];

    norm_param(statement, &prover->shape, param);
    qres_blake3_init_derive(hash, purpose, sizeof purpose - 1);
    qres_blake3_push(hash, witness->secret, 32);
    qres_blake3_push(hash, witness->fresh, 32);
    qres_blake3_push(hash, statement->generators->id, 32);
    qres_blake3_push(hash, param, sizeof param);
    qres_blake3_push(hash, statement->context, 32);
    qres_blake3_push(hash, commitment, POINT_SIZE);
    for (uint32_t j = 0; j < statement->dimension; j++) {
        uint8_t value[4];

        qres_store32(value, (uint32_t)witness->values[j]);
        qres_blake3_push(hash, value, sizeof value);
    }
    qres_blake3_push(hash, &witness->blinding, SCALAR_SIZE);
}

static struct scalar next_nonce(struct prover *prover) {
    uint8_t wide[WIDE_SIZE];
    struct scalar nonce;

    qres_blake3_pull(&prover->nonces, (uint64_t)prover->nonce_count * WIDE_SIZE,
                     wide, sizeof wide);
    prover->nonce_count++;
    nonce = scalar_wide(wide);
    ristretto_wipe(wide, sizeof wide);
    return nonce;
}

/* ---- sums of secret terms ------------------------------------------------ */

static void add_term(struct prover *prover, struct point *sum,
                     const struct scalar *scalar, const struct point *point) {
    struct point product;

    prover->fault |= point_multiply(&product, scalar, point);
    *sum = point_add(sum, &product);
}

/* scalar * K_i as it stands. */
static void add_k(struct prover *prover, struct point *sum,
                  const struct scalar *scalar, uint32_t i) {
    struct scalar whole = scalar_multiply(scalar, &prover->weights.inverse[i]);

    add_term(prover, sum, &whole, &prover->k[i]);
}

/* ---- the slots ----------------------------------------------------------- */

/* B^2 - sum of squares, or QRES_E_RANGE. No sum is above 2^63. */
static int find_slack(const struct norm_statement *statement,
                      const int32_t *values, uint64_t *slack) {
    uint64_t sum = 0;
    uint64_t is_above = 0;

    for (uint32_t j = 0; j < statement->dimension; j++) {
        uint64_t size = qres_abs64(values[j]);

        sum += size * size;
        is_above |= (statement->bound_squared - sum) >> 63;
        sum &= is_above - 1; /* begins again once it is above */
    }
    *slack = statement->bound_squared - sum;
    return is_above != 0 ? QRES_E_RANGE : QRES_OK;
}

/* Lays out bits as scalars 0 and 1 in `left` from slot `at`. */
static uint32_t lay_bits(struct prover *prover, uint32_t at, uint64_t value,
                         uint32_t count) {
    for (uint32_t k = 0; k < count; k++) {
        prover->left[at + k] = scalar_unsigned(value & 1);
        value >>= 1; /* there may be more than 64 */
    }
    return at + count;
}

static void lay_slots(struct prover *prover, const int32_t *values,
                      uint64_t slack) {
    const struct norm_shape *shape = &prover->shape;
    uint32_t at = shape->dimension;

    for (uint32_t j = 0; j < shape->dimension; j++) {
        int64_t lifted =
            values[j] + ((int64_t)1 << (shape->value_bits - 1)); /* >= 0 */

        prover->left[j] = scalar_signed(values[j]);
        at = lay_bits(prover, at, (uint64_t)lifted, shape->value_bits);
    }
    at = lay_bits(prover, at, slack, shape->slack_bits);
    (void)lay_bits(prover, at, 0, shape->slots - at);
}

/* One of two points by a bit, without a branch. */
static struct point choose(const struct scalar *bit, const struct point *one,
                           const struct point *zero) {
    uint8_t mask = (uint8_t)(0u - bit->bytes[0]);
    struct point out = {{0}};

    for (size_t i = 0; i < POINT_SIZE; i++) {
        out.bytes[i] =
            (uint8_t)((one->bytes[i] & mask) | (zero->bytes[i] & ~mask));
    }
    return out;
}

/* A = alpha H + sum a_R K + sum a_L G over the slots of bits. */
static struct point commit_slots(struct prover *prover, const int32_t *values,
                                 const struct scalar *alpha) {
    const struct generators *generators = prover->statement->generators;
    const struct point identity = {{0}};
    int64_t wide[NORM_DIMENSION_MAX];
    struct point sum;

    for (uint32_t j = 0; j < prover->shape.dimension; j++) {
        wide[j] = values[j];
    }
    sum = point_combine(wide, generators->k, prover->shape.dimension);
    ristretto_wipe(wide, sizeof wide);
    for (uint32_t i = prover->shape.dimension; i < prover->shape.slots; i++) {
        struct point minus = point_subtract(&identity, &generators->k[i]);
        struct point term = choose(&prover->left[i], &generators->g[i], &minus);

        sum = point_add(&sum, &term);
    }
    add_term(prover, &sum, alpha, &generators->h);
    return sum;
}

/* l = l^ + left and r = D r^ + right; the points of r are K / D. */
static void make_vectors(struct prover *prover) {
    const struct generators *generators = prover->statement->generators;
    const struct norm_weights *weights = &prover->weights;
    const struct scalar *zeta = &prover->challenges.zeta;
    const struct scalar one = scalar_unsigned(1);

    for (uint32_t i = 0; i < prover->shape.slots; i++) {
        struct scalar left = prover->left[i];
        struct scalar right = left;

        prover->g[i] = generators->g[i];
        prover->k[i] = generators->k[i];
        if (i >= prover->shape.dimension) {
            right = scalar_subtract(&left, &one);
            left = scalar_multiply(&left, zeta);
        }
        right = scalar_multiply(&right, zeta);
        right = scalar_multiply(&right, &weights->scale[i]);
        prover->left[i] = scalar_add(&left, &weights->left[i]);
        prover->right[i] = scalar_add(&right, &weights->right[i]);
    }
}

/* ---- folding ------------------------------------------------------------- */

/* One of L and R: a half of l against the other half of r. */
static void cross(struct prover *prover, uint32_t left, uint32_t right,
                  const struct scalar *nonce, uint8_t *out) {
    const struct generators *generators = prover->statement->generators;
    uint32_t half = left + right; /* one of them is 0 */
    struct scalar product = {{0}};
    struct point sum = {{0}};

    for (uint32_t i = 0; i < half; i++) {
        const struct scalar *l = &prover->left[left + i];
        const struct scalar *r = &prover->right[right + i];

        add_term(prover, &sum, l, &prover->g[right + i]);
        add_k(prover, &sum, r, left + i);
        scalar_add_product(&product, l, r);
    }
    product = scalar_multiply(&product, &prover->u);
    add_term(prover, &sum, &product, &generators->u);
    add_term(prover, &sum, nonce, &generators->h);
    memcpy(out, sum.bytes, POINT_SIZE);
}

/*
 * l = l_low + l_high / x, r = r_low / x + r_high, G = G_low + x G_high and
 * K = x K_low + K_high, of which x and the scale of K_low are left aside.
 */
static void halve(struct prover *prover, uint32_t half, const struct scalar *x,
                  const struct scalar *inverse) {
    struct norm_weights *weights = &prover->weights;

    for (uint32_t i = 0; i < half; i++) {
        struct scalar ratio =
            scalar_multiply(&weights->inverse[half + i], &weights->scale[i]);
        struct scalar right = prover->right[half + i];

        scalar_add_product(&prover->left[i], &prover->left[half + i], inverse);
        scalar_add_product(&right, &prover->right[i], inverse);
        prover->right[i] = right;
        add_term(prover, &prover->g[i], x, &prover->g[half + i]);
        ratio = scalar_multiply(&ratio, inverse);
        add_term(prover, &prover->k[i], &ratio, &prover->k[half + i]);
        weights->inverse[i] = scalar_multiply(&weights->inverse[i], x);
        weights->scale[i] = scalar_multiply(&weights->scale[i], inverse);
    }
    prover->u = scalar_multiply(&prover->u, x);
}

static int fold(struct prover *prover, uint32_t number, uint8_t *proof) {
    uint32_t half = prover->shape.slots >> (number + 1);
    uint8_t *at = proof + NORM_AT_FOLD(number);
    struct scalar nonces[2];
    const struct scalar *x = &prover->challenges.fold[number];
    const struct scalar *inverse = &prover->challenges.fold_inverse[number];
    int result;

    nonces[0] = next_nonce(prover);
    nonces[1] = next_nonce(prover);
    cross(prover, 0, half, &nonces[0], at);
    cross(prover, half, 0, &nonces[1], at + POINT_SIZE);
    result = norm_fold(&prover->transcript, proof, number, &prover->challenges);
    if (result == QRES_OK) {
        halve(prover, half, x, inverse);
        scalar_add_product(&prover->blinding, &nonces[0], x);
        scalar_add_product(&prover->blinding, &nonces[1], inverse);
    }
    ristretto_wipe(nonces, sizeof nonces);
    return result;
}

/* ---- the end ------------------------------------------------------------- */

/* The random numbers that hide the last l and r, and two blindings. */
struct last {
    struct scalar p, q, delta, eta;
};

/* A' = p G + q K + (p r + q l) U + delta H; B' = p q U + eta H. */
static void commit_last(struct prover *prover, const struct last *last,
                        uint8_t *at) {
    const struct generators *generators = prover->statement->generators;
    struct scalar mixed = scalar_multiply(&last->p, &prover->right[0]);
    struct scalar square = scalar_multiply(&last->p, &last->q);
    struct point first = {{0}};
    struct point second = {{0}};

    scalar_add_product(&mixed, &last->q, &prover->left[0]);
    mixed = scalar_multiply(&mixed, &prover->u);
    square = scalar_multiply(&square, &prover->u);
    add_term(prover, &first, &last->p, &prover->g[0]);
    add_k(prover, &first, &last->q, 0);
    add_term(prover, &first, &mixed, &generators->u);
    add_term(prover, &first, &last->delta, &generators->h);
    add_term(prover, &second, &square, &generators->u);
    add_term(prover, &second, &last->eta, &generators->h);
    memcpy(at, first.bytes, POINT_SIZE);
    memcpy(at + POINT_SIZE, second.bytes, POINT_SIZE);
}

/* a = p + e l, b = q + e r, delta' = eta + e delta + e^2 blinding. */
static int finish(struct prover *prover, uint8_t *proof) {
    uint32_t folds = prover->shape.folds;
    uint8_t *at = proof + NORM_AT_END(folds);
    const struct scalar *e = &prover->challenges.e;
    struct last last;
    int result;

    last.p = next_nonce(prover);
    last.q = next_nonce(prover);
    last.delta = next_nonce(prover);
    last.eta = next_nonce(prover);
    commit_last(prover, &last, at);
    result = norm_end(&prover->transcript, proof, folds, &prover->challenges);
    if (result == QRES_OK) {
        scalar_add_product(&last.p, &prover->left[0], e);
        scalar_add_product(&last.q, &prover->right[0], e);
        scalar_add_product(&last.delta, &prover->blinding, e);
        scalar_add_product(&last.eta, &last.delta, e);
        at += 2 * (size_t)POINT_SIZE;
        memcpy(at, last.p.bytes, SCALAR_SIZE);
        memcpy(at + SCALAR_SIZE, last.q.bytes, SCALAR_SIZE);
        memcpy(at + 2 * (size_t)SCALAR_SIZE, last.eta.bytes, SCALAR_SIZE);
    }
    ristretto_wipe(&last, sizeof last);
    return result;
}

/* ---- all of it ----------------------------------------------------------- */

static int prove(struct prover *prover, const struct norm_witness *witness,
                 const struct point *commitment, uint8_t *proof) {
    const struct norm_statement *statement = prover->statement;
    struct scalar alpha;
    struct point slots;
    int result;

    begin_nonces(prover, witness, commitment);
    alpha = next_nonce(prover);
    slots = commit_slots(prover, witness->values, &alpha);
    memcpy(proof, slots.bytes, POINT_SIZE);
    result = norm_begin(&prover->transcript, statement, &prover->shape,
                        commitment->bytes, proof, &prover->challenges);
    prover->blinding = witness->blinding;
    scalar_add_product(&prover->blinding, &alpha, &prover->challenges.zeta);
    ristretto_wipe(&alpha, sizeof alpha);
    if (result != QRES_OK) {
        return result;
    }
    norm_weigh(&prover->weights, &prover->shape, statement->bound_squared,
               &prover->challenges);
    make_vectors(prover);
    prover->u = prover->challenges.omega;
    for (uint32_t i = 0; i < prover->shape.folds && result == QRES_OK; i++) {
        result = fold(prover, i, proof);
    }
    return result == QRES_OK ? finish(prover, proof) : result;
}

/* Nothing of a proof that is not whole leaves this function. */
static int prove_apart(struct prover *prover,
                       const struct norm_witness *witness,
                       struct point *commitment, uint8_t *proof) {
    const struct norm_statement *statement = prover->statement;
    uint8_t bytes[NORM_PROOF_SIZE_MAX];
    struct point made;

    if (commitment_make(&made, statement->generators, witness->values,
                        statement->dimension, &witness->blinding) != QRES_OK ||
        prove(prover, witness, &made, bytes) != QRES_OK || prover->fault != 0) {
        return QRES_E_STATE;
    }
    *commitment = made;
    memcpy(proof, bytes, prover->shape.size);
    return QRES_OK;
}

static void close_prover(struct prover *prover) {
    if (prover->left != NULL) {
        ristretto_wipe(prover->left,
                       2 * sizeof *prover->left * prover->shape.slots);
    }
    free(prover->left);
    free(prover->g);
    norm_weights_close(&prover->weights);
    ristretto_wipe(prover, sizeof *prover);
    free(prover);
}

static struct prover *open_prover(const struct norm_shape *shape) {
    struct prover *prover = calloc(1, sizeof *prover);
    size_t slots = shape->slots;

    if (prover == NULL) {
        return NULL;
    }
    prover->shape = *shape;
    prover->left = calloc(2 * slots, sizeof *prover->left);
    prover->g = calloc(2 * slots, sizeof *prover->g);
    if (prover->left == NULL || prover->g == NULL ||
        norm_weights_open(&prover->weights, slots) != QRES_OK) {
        close_prover(prover);
        return NULL;
    }
    prover->right = prover->left + slots;
    prover->k = prover->g + slots;
    return prover;
}

int norm_prove(const struct norm_statement *statement,
               const struct norm_witness *witness, struct point *commitment,
               uint8_t *proof) {
    struct norm_shape shape;
    struct prover *prover;
    uint64_t slack;
    int result = norm_statement_shape(statement, &shape);

    if (result == QRES_OK) {
        result = find_slack(statement, witness->values, &slack);
    }
    if (result != QRES_OK) {
        return result;
    }
    prover = open_prover(&shape);
    if (prover == NULL) {
        return QRES_E_MEMORY;
    }
    prover->statement = statement;
    lay_slots(prover, witness->values, slack);
    result = prove_apart(prover, witness, commitment, proof);
    close_prover(prover);
    return result;
}
