/*
 * internal/page_choice.h: encodes a page by the method of an earlier one.
 *
 * Module: codec. Spec: spec/transforms.md 7 (informative).
 */
#ifndef QRES_INTERNAL_PAGE_CHOICE_H
#define QRES_INTERNAL_PAGE_CHOICE_H

#include "internal/effort.h"
#include "internal/predictor_choice.h"

/* What the search of a page found. Zeroed, it fits no page. */
struct page_choice {
    uint8_t method; /* enum qres_method */
    uint8_t length_class;
    uint8_t level;
    uint8_t is_forward; /* fitted coefficients; in lanes, a curve */
    uint8_t has_segments;
    uint8_t has_taps;
    struct predictor_choice lanes;
};

/* Methods differ in their fixed costs, which matter only to short pages. */
static inline unsigned page_length_class(size_t count) {
    return qres_bit_length64(count < 8192 ? count : 8192);
}

static inline int page_choice_fits(const struct page_choice *choice,
                                   size_t count) {
    return choice->method > QRES_METHOD_CONSTANT &&
           page_length_class(count) + 1 - choice->length_class <= 2;
}

/* Like qres_page_encode_with. Tries only the method of `choice` if that fits,
 * and sets `choice` to that of the page. Any choice gives a valid page. */
QRES_MUST_CHECK int qres_page_encode_chosen(const struct qres_page_input *input,
                                            const struct effort *effort,
                                            struct page_choice *choice,
                                            void *work, struct qres_writer *out,
                                            struct qres_page_summary *summary);

#endif
