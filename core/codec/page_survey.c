/*
 * page_survey.c: how floats on no even grid are best coded.
 *
 * Room: codec. Spec: spec/format.md 5.5, 5.7; what it chooses is no part of
 * the format.
 *
 * They go as real numbers or as ordered integers: noise and curves ask for
 * the one, wide ranges and repeats for the other. The first rows tell which
 * of the two need not be tried on all.
 */
#include "page_smooth.h"

#define TRIAL_ROWS    512
#define TRIAL_MARGIN  64 /* 1/64 less on the first rows decides */
#define SWIFT_MARGIN  32 /* 1/32 more for a page that is read faster */
#define OUTSIDE_SHARE 16

/* Whether an ordered integer is that of an infinity or a NaN. */
static int is_endless(const struct page *page, int64_t base) {
    return qres_grid_size(base) >=
           (page->map.wide ? (uint64_t)0x7ff << 52 : (uint64_t)0xff << 23);
}

static int fits(const struct page *page, int64_t base) {
    return page->map.base == QRES_BASE_ORDERED
               ? !is_endless(page, base)
               : qres_tens_fit(&qres_page_smooth(page)->tens, base);
}

/*
 * A few infinities and NaNs among numbers, or numbers of more digits, are no
 * part of the signal: they become escapes. Returns 0 where they are many.
 */
static int set_apart(struct page *page) {
    size_t outside = 0;
    size_t taken = 0;
    size_t kept = 0;

    for (size_t j = 0; j < page->value_count; j++) {
        outside += (size_t)!fits(page, page->values[j]);
    }
    if (outside > page->value_count / OUTSIDE_SHARE) {
        return 0;
    }
    for (size_t i = 0; outside != 0 && i < page->count; i++) {
        if (page->marks[i] == MARK_NORMAL) {
            int64_t value = page->values[taken++];

            if (fits(page, value)) {
                page->values[kept++] = value;
            } else {
                page->marks[i] = MARK_ESCAPE;
            }
        }
    }
    page->escapes += outside;
    page->value_count -= outside;
    QRES_ASSERT(page->value_count + page->missing + page->escapes ==
                page->count);
    if (outside != 0) {
        page->scale = qres_model_scale(page->values, page->value_count);
    }
    return page->value_count != 0;
}

/* Bytes of the first rows by a form. */
static size_t try_form(const struct page *page, const int64_t *cells,
                       int (*encode)(struct page *page, const int64_t *cells,
                                     struct qres_writer *out)) {
    struct page part = *page;
    struct qres_writer out;

    part.count = page->count < TRIAL_ROWS ? page->count : TRIAL_ROWS;
    part.value_count = 0;
    for (size_t i = 0; i < part.count; i++) {
        part.value_count += page->marks[i] == MARK_NORMAL;
    }
    if (part.value_count == 0) {
        return 0;
    }
    qres_writer_init(&out, page->trial, 8 * page->count);
    return encode(&part, cells, &out) == QRES_OK ? out.position
                                                 : 8 * page->count;
}

/* A brief search goes on only if the rows of the trial have trailing zeros. */
static unsigned find_figures(const struct page *page) {
    if (page->is_brief && page->value_count > TRIAL_ROWS &&
        qres_figures_find(page->values, TRIAL_ROWS) == 0) {
        return 0;
    }
    return qres_figures_find(page->values, page->value_count);
}

unsigned qres_page_survey(struct page *page, const int64_t *cells,
                          enum qres_level level, int is_swift) {
    size_t smooth;
    size_t range;

    QRES_ASSERT(page->map.base == QRES_BASE_ORDERED ||
                page->map.base == QRES_BASE_DECIMAL);
    QRES_ASSERT(page->segment_count == 0);
    if (level == QRES_LEVEL_ARCHIVE && qres_page_may_be_curve(page)) {
        return 1U << QRES_METHOD_SMOOTH; /* curves go in lanes */
    }
    if (page->map.base == QRES_BASE_DECIMAL) {
        unsigned digits = find_figures(page);

        qres_page_smooth(page)->top = digits;
        qres_page_smooth(page)->tens.digits = digits;
        if (digits == 0) {
            return 1U << QRES_METHOD_SMOOTH;
        }
    }
    if (!set_apart(page)) {
        return 1U << QRES_METHOD_SMOOTH;
    }
    qres_page_smooth_plan(page);
    smooth = try_form(page, cells, qres_page_smooth_encode);
    range = try_form(page, cells, qres_page_range_encode);
    if (level == QRES_LEVEL_ARCHIVE) {
        return qres_page_is_worth_it(smooth, range) ? 0
                                                    : 1U << QRES_METHOD_SMOOTH;
    }
    if (is_swift && range < smooth + smooth / SWIFT_MARGIN) {
        return 1U << QRES_METHOD_SMOOTH;
    }
    if (smooth + smooth / TRIAL_MARGIN < range) {
        return 1U << QRES_METHOD_RANGE;
    }
    return range + range / TRIAL_MARGIN < smooth ? 1U << QRES_METHOD_SMOOTH : 0;
}
