/*
 * page_forms.c: chooses the method of a page: the one that makes it smallest.
 *
 * Room: codec. Spec: spec/format.md 5; what it chooses is no part of the
 * format. page.c writes constant pages itself, and raw ones where none is
 * smaller.
 */
#include "page.h"

#include "qres/swift.h"

#include <string.h>

/* A curve of two bits a value: to find anything better takes too long. */
#define QUICK_SHARE 4
#define SWIFT_GAIN  32   /* what is read more slowly is smaller by 1/32 */
#define SWIFT_LEAST 1024 /* rows: shorter pages take no time anyway */
#define SWIFT_ROWS  4096
#define SWIFT_SCALE 24 /* 12 bits are cut from inputs of 13 */

/* Bytes. Packing saves little more than the tables of a lane page. */
#define PACKED_SIZE_MAX 1024

/* Method, flags, and what the page adds to its alphabet. */
static void put_head(const struct page *page, unsigned method,
                     struct qres_writer *out) {
    unsigned flags =
        (page->missing != 0 ? PAGE_HAS_MISSING : 0) |
        (page->escapes != 0 ? PAGE_HAS_ESCAPES : 0) |
        (page->segment_count != 0 || page->has_ulps ? PAGE_HAS_LATTICE : 0);

    if (method == QRES_METHOD_RANGE && page->side->has_fixed) {
        flags |= PAGE_IS_FORWARD;
    }
    qres_writer_u8(out, (uint8_t)(method | flags));
    if (page->column->front.alphabet_count != 0) {
        qres_alphabet_pack(page->added, page->added_count, out);
    }
}

static int encode_packed(struct page *page, const int64_t *cells,
                         struct qres_writer *out) {
    unsigned mode = 0;
    size_t room = out->size - out->position;

    if (qres_page_packed_size(page, room + 1, &mode) > room) {
        return QRES_E_SPACE;
    }
    return qres_page_packed_encode(page, cells, mode, out);
}

/* The columns that a form is for. */
enum place {
    PLACE_ANY,
    PLACE_RANKS, /* with an alphabet */
    PLACE_REALS  /* decimal or ordered floats without one */
};

/* A way to code a page, and where it is tried. */
struct form {
    uint8_t method;
    uint8_t level_min;
    uint8_t level_max;
    uint8_t place;
    int (*encode)(struct page *page, const int64_t *cells,
                  struct qres_writer *out);
};

static const struct form forms[] = {
    {QRES_METHOD_RICE, QRES_LEVEL_FAST, QRES_LEVEL_FAST, PLACE_ANY,
     qres_page_rice_encode},
    {QRES_METHOD_SMOOTH, QRES_LEVEL_EDGE, QRES_LEVEL_ARCHIVE, PLACE_REALS,
     qres_page_smooth_encode},
    {QRES_METHOD_RANGE, QRES_LEVEL_EDGE, QRES_LEVEL_EDGE, PLACE_ANY,
     qres_page_range_encode},
    {QRES_METHOD_SWIFT, QRES_LEVEL_EDGE, QRES_LEVEL_EDGE, PLACE_ANY,
     qres_page_swift_encode},
    {QRES_METHOD_DIRECT, QRES_LEVEL_EDGE, QRES_LEVEL_BEST, PLACE_RANKS,
     qres_page_direct_encode},
    {QRES_METHOD_MIX, QRES_LEVEL_BEST, QRES_LEVEL_BEST, PLACE_ANY,
     qres_page_mix_encode},
    {QRES_METHOD_LANES, QRES_LEVEL_ARCHIVE, QRES_LEVEL_ARCHIVE, PLACE_ANY,
     qres_page_lanes_encode},
    {QRES_METHOD_PACKED, QRES_LEVEL_FAST, QRES_LEVEL_ARCHIVE, PLACE_ANY,
     encode_packed},
};

static const struct form curve = {QRES_METHOD_LANES | PAGE_IS_FORWARD,
                                  QRES_LEVEL_ARCHIVE, QRES_LEVEL_ARCHIVE,
                                  PLACE_REALS, qres_page_curve_encode};

/* The page in a form, if it takes no more than `room` bytes. */
static int try_form(struct page *page, const int64_t *cells,
                    const struct form *form, size_t room,
                    struct qres_writer *out) {
    int is_listed =
        form->method == QRES_METHOD_LANES && qres_page_is_listed(page);
    struct qres_writer trial;

    qres_writer_init(&trial, page->trial, room);
    put_head(page, is_listed ? QRES_METHOD_LISTED : form->method, &trial);
    if (qres_page_segments_encode(page, cells, is_listed, &trial) != QRES_OK ||
        qres_page_ulps_encode(page, cells, &trial) != QRES_OK ||
        form->encode(page, cells, &trial) != QRES_OK) {
        return 0;
    }
    memcpy(out->data, trial.data, trial.position);
    out->position = trial.position;
    return 1;
}

static int may_be_swift(const struct page *page,
                        const struct qres_page_input *input) {
    return input->may_be_swift && page->value_count >= SWIFT_LEAST;
}

/*
 * Of range and swift pages the one that need not be tried. Both are looked at
 * in short pages, and where differences are too wide for a swift one to see
 * them whole.
 */
static unsigned choose_other(struct page *page,
                             const struct qres_page_input *input,
                             unsigned skipped) {
    int is_swift = may_be_swift(page, input);
    int is_open = page->scale > SWIFT_SCALE || page->value_count < SWIFT_ROWS;
    uint64_t size;

    if ((skipped >> QRES_METHOD_RANGE & 1) != 0) {
        return QRES_METHOD_SWIFT;
    }
    if (is_swift && !is_open && qres_page_is_swift(page, 0)) {
        return QRES_METHOD_RANGE;
    }
    /* The short leaves of a brief search gain nothing from coefficients. */
    if (input->is_brief && input->level == QRES_LEVEL_EDGE && !is_swift) {
        page->side->has_taps = page->column->reference_count != 0;
        return QRES_METHOD_SWIFT;
    }
    size = qres_page_side_choose(page);
    return is_swift && is_open && qres_page_is_swift(page, size)
               ? QRES_METHOD_RANGE
               : QRES_METHOD_SWIFT;
}

/* Where the model's integers come from; a few bits of methods to leave out. */
static enum place find_place(struct page *page,
                             const struct qres_page_input *input,
                             enum qres_level level, unsigned *skipped) {
    *skipped = 0;
    if (page->segment_count != 0) {
        /* Segments are found where a model gains: no block beats it. */
        *skipped = 1U << QRES_METHOD_PACKED;
        return PLACE_ANY;
    }
    if (page->column->front.alphabet_count != 0) {
        return PLACE_RANKS;
    }
    if (page->map.base != QRES_BASE_DECIMAL &&
        page->map.base != QRES_BASE_ORDERED) {
        return PLACE_ANY;
    }
    if (level != QRES_LEVEL_FAST) {
        *skipped = qres_page_survey(page, input->cells, level,
                                    may_be_swift(page, input));
    }
    return PLACE_REALS;
}

/* The smallest of the forms, if it takes no more than `room` bytes. */
static int try_forms(struct page *page, const struct qres_page_input *input,
                     enum qres_level level, size_t room,
                     struct qres_writer *out, uint8_t *method) {
    size_t limit = room;
    int found = QRES_E_SPACE;
    unsigned skipped;
    enum place place = find_place(page, input, level, &skipped);

    if (level == QRES_LEVEL_EDGE) {
        skipped |= 1U << choose_other(page, input, skipped);
    }
    /* Packing beats a quick page only on wide values. */
    if (page->quick_size != 0 && page->quick_size < 2 * page->count) {
        skipped |= 1U << QRES_METHOD_PACKED;
    }
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const struct form *form = &forms[i];
        int is_slower = form->method == QRES_METHOD_DIRECT &&
                        found == QRES_OK && *method == QRES_METHOD_SWIFT;

        if (level < form->level_min || level > form->level_max ||
            (form->place != PLACE_ANY && form->place != place) ||
            (skipped >> form->method & 1) != 0 ||
            !try_form(page, input->cells, form,
                      is_slower ? room - room / SWIFT_GAIN : room, out)) {
            continue;
        }
        room = out->position - 1;
        if (page->is_brief && form->method == QRES_METHOD_LANES &&
            room > PACKED_SIZE_MAX) {
            skipped |= 1U << QRES_METHOD_PACKED;
        }
        if (level == QRES_LEVEL_ARCHIVE && form->method == QRES_METHOD_SMOOTH) {
            room += out->position / 2;
            room = room < limit ? room : limit;
        }
        *method = out->data[0] & PAGE_METHOD_MASK;
        found = QRES_OK;
    }
    return found;
}

/* Whether a long page has segments in a few evenly spread windows. */
static int shows_segments(struct page *page) {
    enum { WINDOW_COUNT = 4, WINDOW_SIZE = 512 };
    int64_t *values = page->values;
    size_t count = page->value_count;
    unsigned scale = page->scale;
    int is_shown = count < (size_t)4 * WINDOW_COUNT * WINDOW_SIZE;

    page->values = (int64_t *)(void *)page->trial; /* the search changes them */
    page->value_count = WINDOW_SIZE;
    for (size_t i = 0; i < WINDOW_COUNT && !is_shown; i++) {
        memcpy(page->values, values + (2 * i + 1) * count / 2 / WINDOW_COUNT,
               WINDOW_SIZE * sizeof *values);
        qres_page_segments_find(page);
        is_shown = page->segment_count != 0;
    }
    page->values = values;
    page->value_count = count;
    page->scale = scale;
    page->segment_count = 0;
    return is_shown;
}

int qres_page_smallest_encode(struct page *page,
                              const struct qres_page_input *input,
                              const struct effort *effort,
                              struct qres_writer *out, uint8_t *method) {
    size_t limit = page->count * page->width;
    size_t room = out->size < limit ? out->size : limit;
    enum qres_level level = (enum qres_level)input->level;
    int found = QRES_E_SPACE;

    QRES_ASSERT(out->position == 0);
    page->is_brief = input->is_brief;
    qres_page_take(page, input->cells);
    /* Lanes begin anew too often in short pages. */
    if (level == QRES_LEVEL_ARCHIVE &&
        page->value_count < effort->lanes_rows_min) {
        level = QRES_LEVEL_EDGE;
    }
    if (level == QRES_LEVEL_ARCHIVE &&
        try_form(page, input->cells, &curve, room, out)) {
        *method = QRES_METHOD_LANES;
        if (out->position < page->value_count / QUICK_SHARE) {
            return QRES_OK;
        }
        found = QRES_OK;
    }
    if (!effort->doubts_segments ||
        (page->map.base >= QRES_BASE_ORDERED && shows_segments(page))) {
        qres_page_segments_find(page);
    }
    if (found == QRES_OK && page->segment_count == 0) {
        room = out->position - 1;
    } else {
        found = QRES_E_SPACE; /* the signal is that of the segments */
    }
    if (try_forms(page, input, level, room, out, method) == QRES_OK) {
        found = QRES_OK;
    }
    QRES_ASSERT(found != QRES_OK || out->position <= limit);
    return found;
}
