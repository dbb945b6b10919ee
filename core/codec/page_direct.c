/*
 * page_direct.c: ranks as they are, without a prediction.
 *
 * Room: codec. Spec: spec/format.md 5.6, spec/arithmetic.md 4.4.
 *
 * For columns whose next value is one of a few rather than near the last. A
 * rank is coded bit by bit, the highest first, down a binary tree. At each node
 * two bit models give a chance: one knows the node, the other also the rank
 * before it. Their evidence ln(p / (1 - p)) is added up with weights, which
 * learn from each bit (Mahoney, Adaptive weighing of context models for
 * lossless data compression, 2005).
 *
 * Example: rank 5 of 8 is 1 0 1, coded at the nodes 1, 3 and 6: each is twice
 * the one before, plus its bit.
 */
#include "page.h"

#include <string.h>

/* Format: both ends learn alike. */
#define SLOT_BITS    18 /* models that know the rank before, by hash */
#define RANK_BITS    14
#define CONFIDENCES  6
#define WEIGHT_ALONE 19661 /* 0.3, Q16: of the model of this rank alone */
#define WEIGHT_AFTER 32768 /* 0.5: of the one that knows the rank before */
#define WEIGHT_MAX   ((int32_t)1 << 20)
#define RATE_SHIFT   10

/* Choices of the encoder: when it gives this form up for another. */
#define SLACK 8    /* bytes, of how a form's pace is compared */
#define PROBE 2048 /* values after which a hopeless page is given up */

_Static_assert(QRES_ALPHABET_MAX + QRES_ADDED_MAX <= 1 << RANK_BITS, "ranks");

struct direct_coder {
    struct qres_bit_model alone[1 << RANK_BITS];
    struct qres_bit_model after[1 << SLOT_BITS];
    int32_t weights[CONFIDENCES][RANK_BITS][2]; /* Q16 */
    unsigned bits;                              /* of a rank */
};

_Static_assert(sizeof(struct direct_coder) <= QRES_DIRECT_WORK_SIZE,
               "work size");

/* One binary decision. */
struct direct_bit {
    struct qres_bit_model *alone;
    struct qres_bit_model *after;
    int32_t *weights;
    int32_t stretched[2];
    uint32_t p;
};

static void direct_init(struct direct_coder *coder, size_t count) {
    enum { COPIED_MODELS = 256 }; /* a source that stays in the cache */

    QRES_ASSERT(count >= 1 && count <= 1 << RANK_BITS);
    for (size_t i = 0; i < 1 << RANK_BITS; i++) {
        qres_bit_model_init(&coder->alone[i]);
    }
    for (size_t i = 0; i < 1 << SLOT_BITS; i += COPIED_MODELS) {
        memcpy(&coder->after[i], coder->alone,
               COPIED_MODELS * sizeof coder->alone[0]);
    }
    for (unsigned i = 0; i < CONFIDENCES; i++) {
        for (unsigned j = 0; j < RANK_BITS; j++) {
            coder->weights[i][j][0] = WEIGHT_ALONE;
            coder->weights[i][j][1] = WEIGHT_AFTER;
        }
    }
    coder->bits = qres_bit_length64(count - 1);
}

static inline struct qres_bit_model *
find_after(struct direct_coder *coder, uint32_t before, uint32_t node) {
    uint32_t key = before << RANK_BITS | node;

    return &coder->after[key * 0x9e3779b1u >> (32 - SLOT_BITS)];
}

/* A megabyte of models: the two that may follow `node` are asked for early. */
static inline void expect_after(struct direct_coder *coder, uint32_t before,
                                uint32_t node) {
#ifdef __GNUC__
    __builtin_prefetch(find_after(coder, before, 2 * node));
    __builtin_prefetch(find_after(coder, before, 2 * node + 1));
#else
    (void)coder;
    (void)before;
    (void)node;
#endif
}

/* The decision at `node`, 1 and the bits so far, `left` bits before the end. */
static inline void direct_decide(struct direct_coder *coder,
                                 struct direct_bit *decision, uint32_t before,
                                 uint32_t node, unsigned left) {
    struct qres_bit_model *after = find_after(coder, before, node);
    uint32_t seen =
        after->fast < QRES_BIT_WARM_UP ? after->fast : QRES_BIT_WARM_UP;
    int64_t sum;

    expect_after(coder, before, node);
    decision->alone = &coder->alone[node];
    decision->after = after;
    decision->weights = coder->weights[qres_bit_length_small(seen)][left];
    decision->stretched[0] =
        qres_logistic_stretch(qres_bit_model_probability(decision->alone));
    decision->stretched[1] =
        qres_logistic_stretch(qres_bit_model_probability(after));
    sum = (int64_t)decision->weights[0] * decision->stretched[0] +
          (int64_t)decision->weights[1] * decision->stretched[1];
    decision->p = qres_logistic_squash(qres_asr64(sum, 16));
}

static inline void direct_learn(const struct direct_bit *decision,
                                unsigned bit) {
    int32_t error = (int32_t)(bit << 12) - (int32_t)decision->p;

    for (unsigned i = 0; i < 2; i++) {
        int32_t weight = decision->weights[i] +
                         qres_asr32(error * decision->stretched[i] +
                                        ((int32_t)1 << (RATE_SHIFT - 1)),
                                    RATE_SHIFT);

        decision->weights[i] = weight > WEIGHT_MAX    ? WEIGHT_MAX
                               : weight < -WEIGHT_MAX ? -WEIGHT_MAX
                                                      : weight;
    }
    qres_bit_model_update(decision->alone, bit);
    qres_bit_model_update(decision->after, bit);
}

/* Whether the page will be larger by half than there is room for. */
static int is_hopeless(const struct page *page, size_t position, size_t room) {
    return (uint64_t)position * page->value_count / PROBE > room + room / 2;
}

/*
 * Looks at row `index` at what the rows since the last look took, beside
 * what they took RANGE: the models of this form learn for longer, so early
 * rows may be larger by more. Returns the row of the next look, 0 to give up.
 */
static size_t look_beside(const struct page *page, struct page_pace *pace,
                          size_t index, size_t bytes) {
    static const uint8_t shares[PAGE_PACE_COUNT] = {0, 8, 16, 32, 64};
    size_t k = pace->count++;

    pace->bytes[k] = bytes;
    if (k > 0) {
        size_t rival =
            page->side->pace.bytes[k] - page->side->pace.bytes[k - 1];

        if (bytes - pace->bytes[k - 1] > rival + rival / shares[k] + SLACK) {
            return 0;
        }
    }
    return pace->count < page->side->pace.count ? 2 * index : SIZE_MAX;
}

int qres_page_direct_encode(struct page *page, const int64_t *cells,
                            struct qres_writer *out) {
    struct direct_coder *coder = page->direct;
    struct qres_range_encoder range;
    struct page_pace pace = {{0}, 0};
    size_t look = page->side->pace.count != 0 ? PAGE_PACE_ROWS : SIZE_MAX;
    uint32_t before = 0;

    qres_range_encoder_init(&range, out->data + out->position,
                            out->size - out->position);
    qres_page_marks_encode(page, cells, &range);
    direct_init(coder, page->alphabet.count);
    for (size_t j = 0; j < page->value_count && range.error == QRES_OK; j++) {
        uint32_t rank = (uint32_t)page->values[j];
        uint32_t node = 1;

        QRES_ASSERT(rank < page->alphabet.count);
        if (j == look) {
            look = look_beside(page, &pace, j, range.position);
        }
        if (look == 0 ||
            (j == PROBE && is_hopeless(page, range.position, range.size))) {
            return QRES_E_SPACE;
        }
        for (unsigned left = coder->bits; left-- > 0;) {
            unsigned bit = rank >> left & 1;
            struct direct_bit decision;

            direct_decide(coder, &decision, before, node, left);
            qres_range_put_at(&range, decision.p, bit);
            direct_learn(&decision, bit);
            node = 2 * node + bit;
        }
        before = rank;
    }
    out->error = qres_range_encoder_finish(&range);
    out->position += range.position;
    return out->error;
}

int qres_page_direct_decode(struct page *page, int64_t *cells, unsigned flags,
                            struct qres_reader *in) {
    struct direct_coder *coder = page->direct;
    struct qres_range_decoder range;
    uint32_t before = 0;

    if (page->alphabet.count == 0) {
        return QRES_E_DATA;
    }
    qres_range_decoder_init(&range, in->data + in->position,
                            in->size - in->position);
    qres_page_marks_decode(page, cells, flags, &range);
    direct_init(coder, page->alphabet.count);
    for (size_t i = 0; i < page->count; i++) {
        uint32_t node = 1;

        if (page->marks[i] != MARK_NORMAL) {
            continue;
        }
        for (unsigned left = coder->bits; left-- > 0;) {
            struct direct_bit decision;
            unsigned bit;

            direct_decide(coder, &decision, before, node, left);
            bit = qres_range_get_even_at(&range, decision.p);
            direct_learn(&decision, bit);
            node = 2 * node + bit;
        }
        before = node - ((uint32_t)1 << coder->bits);
        if (!qres_page_accept(page, before, &cells[i])) {
            return QRES_E_DATA;
        }
        page->values[page->value_count++] = before;
    }
    page->scale = qres_model_scale(page->values, page->value_count);
    return qres_range_decoder_is_done(&range) ? QRES_OK : QRES_E_DATA;
}
