/*
 * page.h: what the parts of a page share.
 *
 * Room: codec. Spec: spec/format.md 5.
 */
#ifndef QRES_PAGE_H
#define QRES_PAGE_H

#include "internal/effort.h"
#include "qres/residual.h"

#include "qres/codec.h"
#include "qres/nudge.h"

/* Small builds omit the fast path of page_narrow.c. */
#ifdef QRES_SMALL
#define NARROW_LEFT_OUT 1
#else
#define NARROW_LEFT_OUT 0
#endif

/* What a row of a page is. */
enum mark {
    MARK_NORMAL,  /* in the model, coded by its residual */
    MARK_MISSING, /* absent */
    MARK_ESCAPE   /* not reproduced by the front end: its cell as it is */
};

#define PAGE_METHOD_MASK 0x0f
#define PAGE_HAS_MISSING 0x10
#define PAGE_HAS_ESCAPES 0x20
#define PAGE_HAS_LATTICE 0x40 /* segments or, of decimals, ulps */
#define PAGE_IS_FORWARD  0x80 /* coefficients in the page; a curve in lanes */

/* Rows at which the size of a form is noted: 256, 512 .. 4,096. */
#define PAGE_PACE_ROWS  256
#define PAGE_PACE_COUNT 5

/* Rows by which taps and coefficients are chosen. */
#define PAGE_TRIAL_ROWS 2048

/* Where in `direct` a swift page works: a smooth one may have been planned. */
#define PAGE_SWIFT_OFFSET 65536

/*
 * What the model said of the first rows, and where it stood behind them:
 * coding does not ask it twice.
 */
struct page_start {
    struct qres_model model;
    struct qres_cross cross;
    struct qres_fixed fixed;
    int32_t sums[QRES_REFERENCES_MAX];
    size_t row;   /* the next one */
    size_t count; /* samples in the model */
    struct page_foreseen {
        int64_t residual;
        int64_t lean;
        uint64_t spread;
    } samples[PAGE_TRIAL_ROWS]; /* the first has none */
};

/* Bytes of a form up to so many of its rows. */
struct page_pace {
    size_t bytes[PAGE_PACE_COUNT];
    size_t count;
};

/* Side information: what a page of method RANGE sees besides its own past. */
struct page_side_info {
    struct qres_cross cross;
    struct qres_fixed fixed;
    struct qres_squares squares; /* encoders only */
    int16_t *own;                /* [count] inputs of the model, in order */
    int16_t *references;         /* [6][count] signals, in the same order */
    int32_t sums[QRES_REFERENCES_MAX]; /* since the last sample */
    int16_t signals[QRES_REFERENCES_MAX];
    const struct page_start *start; /* encoders: NULL if there is none */
    uint8_t has_taps;
    uint8_t has_fixed;
    uint8_t omits_cells;   /* decoders: only the signal is needed */
    struct page_pace pace; /* encoders: how RANGE did */
    uint8_t *samples;      /* decoders: where cells go as well, or NULL */
    size_t stride;
};

/* A page being coded or decoded. */
struct page {
    struct qres_front_map map;
    struct qres_alphabet alphabet;
    const struct qres_column *column;
    uint8_t *marks;   /* [count] enum mark */
    int64_t *values;  /* [value_count] what the model sees, in order */
    int32_t *narrow;  /* [value_count] in the place of values, or NULL */
    uint64_t *packed; /* [count] scratch of the packed form */
    int64_t *added;   /* [added_count] ascending, new in the alphabet */
    struct qres_residual_coder *coder;
    void *direct;             /* [QRES_PAGE_FORM_SIZE(level)] of one form */
    uint8_t *trial;           /* [8 * count] a form being tried */
    struct qres_model *model; /* not on the stack: frames stay small */
    struct page_side_info *side;
    const struct qres_page_links *links;
    qres_residual_visitor *observer; /* training: gets the bits instead */
    void *observed;
    size_t count;
    size_t value_count;
    size_t missing;
    size_t escapes;
    size_t added_count;
    uint8_t level_end;             /* pages below it are decoded */
    uint8_t is_plain;              /* MIX without the alphabet */
    uint8_t narrow_fits;           /* all ranks are of the alphabet */
    uint8_t has_ulps;              /* some rows are next to their decimal */
    unsigned width;                /* bytes of a cell */
    unsigned digits;               /* of all segments */
    struct qres_segment *segments; /* [QRES_SEGMENTS_MAX(count)] */
    size_t segment_count;          /* 0: the model sees base integers */
    uint64_t *spreads; /* [QRES_CORRECTION_OCTAVES] of corrections */
    struct qres_range_decoder *corrections;
    const uint8_t *list; /* of corrections; NULL: there is none */
    size_t list_size;
    size_t quick_size; /* encoders: of the quick page, if one was tried */
    unsigned scale;    /* of the sequence, as the page has it */
    uint8_t is_brief;  /* as in struct qres_page_input */
};

int qres_page_init(struct page *page, const struct qres_column *column,
                   size_t count, void *work);
/* Marks and integers, then those of segments. */
void qres_page_take(struct page *page, const int64_t *cells);
void qres_page_segments_find(struct page *page);

/* The first row from `row` on that is not normal, or the end. */
static inline size_t qres_page_next_mark(const struct page *page, size_t row) {
    const uint8_t *marks = page->marks;

    _Static_assert(MARK_NORMAL == 0, "many rows at a time");
    while (row + 32 <= page->count &&
           (qres_load64(marks + row) | qres_load64(marks + row + 8) |
            qres_load64(marks + row + 16) | qres_load64(marks + row + 24)) ==
               0) {
        row += 32;
    }
    for (; row + 8 <= page->count; row += 8) {
        uint64_t eight = qres_load64(marks + row);

        if (eight != 0) {
            return row + qres_bit_length64(eight & (0 - eight)) / 8;
        }
    }
    while (row < page->count && marks[row] == MARK_NORMAL) {
        row++;
    }
    return row;
}

/*
 * Replaces the base integer of each row by its rank, while `marks` holds the
 * rows' nearness. Rows for which the alphabet has no room become
 * QRES_NEARNESS_NONE; returns their number.
 */
size_t qres_page_ranks_find(struct page *page);

/*
 * Side information, page_side_info.c: what goes around the model. A row is
 * passed or, if it is in the model, foreseen before it is predicted and
 * learned.
 */
void qres_page_side_init(struct page *page, int64_t first, unsigned scale);
void qres_page_side_pass(struct page *page, size_t row);
void qres_page_side_foresee(struct page *page, size_t row, size_t index);
void qres_page_side_learn(struct page *page, size_t index, int64_t value);
/* Coefficients of the page to the wire and back; 0 or QRES_E_DATA, _END. */
void qres_page_forward_put(const struct page *page, struct qres_writer *out);
int qres_page_forward_get(struct page *page, struct qres_reader *in);
/* Finds coefficients for a prepared page; 0 if it is too short for them. */
int qres_page_forward_fit(struct page *page);
/*
 * Sets has_taps, has_fixed and start by a look at the first rows; returns what
 * these take, about, in units of its own, 0 if there are too few.
 */
uint64_t qres_page_side_choose(struct page *page);
/*
 * Plans a swift page; whether there are errors enough for its tables, and it is
 * small enough beside one that takes `size`; 0: none was looked at.
 */
int qres_page_is_swift(struct page *page, uint64_t size);
/* The signal that goes to links->signal, if it is wanted. */
void qres_page_signal_put(const struct page *page);

/* Marks and escapes, through bits and through the range coder. */
void qres_page_marks_put(const struct page *page, const int64_t *cells,
                         struct qres_bit_writer *out);
/* All marks must be normal before. Sets value_count. */
int qres_page_marks_get(struct page *page, int64_t *cells, unsigned flags,
                        struct qres_bit_reader *in);
void qres_page_marks_encode(const struct page *page, const int64_t *cells,
                            struct qres_range_encoder *out);
void qres_page_marks_decode(struct page *page, int64_t *cells, unsigned flags,
                            struct qres_range_decoder *in);

/*
 * A decoded model integer of row `index` becomes its base integer in
 * cells[index]; 0 if it is no rank.
 */
static inline int qres_page_accept(struct page *page, int64_t value,
                                   int64_t *cell) {
    if (page->column->front.alphabet_count == 0) {
        *cell = value;
        return 1;
    }
    if (value < 0 || (uint64_t)value >= page->alphabet.count) {
        return 0;
    }
    *cell = page->alphabet.values[value];
    return 1;
}

/*
 * A section of its own behind the head, page_section.c: written by a range
 * coder into `packed` and from there to the page, read from `corrections`.
 */
void qres_page_section_begin(const struct page *page,
                             struct qres_range_encoder *section);
int qres_page_section_end(struct qres_range_encoder *section,
                          const struct page *page, struct qres_writer *out);
int qres_page_section_open(struct page *page, struct qres_reader *in);

/*
 * The section of segments behind the head, if there are any. Reading takes
 * the list; the corrections wait until the model's integers are in `cells`,
 * which expanding turns into base integers.
 */
int qres_page_segments_encode(struct page *page, const int64_t *cells,
                              int is_listed, struct qres_writer *out);
int qres_page_segments_decode(struct page *page, struct qres_reader *in);
int qres_page_segments_expand(struct page *page, int64_t *cells);

/*
 * Corrections as a list behind that section, page_listed.c: whether there are
 * any; to the wire; where they are; and into the base integers.
 */
int qres_page_is_listed(const struct page *page);
int qres_page_list_encode(const struct page *page, const int64_t *cells,
                          struct qres_writer *out);
int qres_page_list_decode(struct page *page, struct qres_reader *in);
int qres_page_list_apply(const struct page *page, int64_t *values);

/*
 * If the base is decimal, the section in its place says how many floats (units
 * in the last place, ulps) each cell is off its decimal. Reading leaves
 * it to `corrections`, which applying takes once the cells are decimals.
 */
int qres_page_ulps_encode(struct page *page, const int64_t *cells,
                          struct qres_writer *out);
int qres_page_ulps_decode(struct page *page, struct qres_reader *in);
int qres_page_ulps_apply(struct page *page, int64_t *cells);

/*
 * Before decoding, `aim` points `values` at the cells if each row has its own
 * base integer. Afterwards, `place` moves other values to their rows and looks
 * up ranks; it returns 0, or QRES_E_DATA for a rank outside the alphabet.
 */
void qres_page_values_aim(struct page *page, int64_t *cells);
int qres_page_values_place(const struct page *page, int64_t *cells);

/*
 * Base integers to cells, page_finish.c, and rows of them to samples, if these
 * are wanted; with ulps that is left to who applies them.
 */
void qres_page_finish(const struct page *page, int64_t *cells);
void qres_page_samples_put(const struct page *page, const int64_t *cells,
                           size_t row, size_t end);

/*
 * Each form in less bytes than the best before it, aside. QRES_E_SPACE where
 * none is below raw samples.
 */
int qres_page_smallest_encode(struct page *page,
                              const struct qres_page_input *input,
                              const struct effort *effort,
                              struct qres_writer *out, uint8_t *method);

/* The coded forms; the method byte is already written or read. */
int qres_page_rice_encode(struct page *page, const int64_t *cells,
                          struct qres_writer *out);
int qres_page_rice_decode(struct page *page, int64_t *cells, unsigned flags,
                          struct qres_reader *in);
int qres_page_range_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out);
int qres_page_range_decode(struct page *page, int64_t *cells, unsigned flags,
                           struct qres_reader *in);
int qres_page_mix_encode(struct page *page, const int64_t *cells,
                         struct qres_writer *out);
/* Behind the encoder: what the signal of the page is made of. */
void qres_page_mix_settle(struct page *page);
int qres_page_mix_decode(struct page *page, int64_t *cells, unsigned flags,
                         struct qres_reader *in);
/* A look at the first rows; encode, also of a part, wants it done. */
void qres_page_smooth_plan(struct page *page);
int qres_page_smooth_encode(struct page *page, const int64_t *cells,
                            struct qres_writer *out);
int qres_page_smooth_decode(struct page *page, int64_t *cells, unsigned flags,
                            struct qres_reader *in);
int qres_page_lanes_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out);
int qres_page_lanes_decode(struct page *page, int64_t *cells, unsigned flags,
                           struct qres_reader *in);
/*
 * Lanes to floats by integers of 32 bits, page_narrow.c: whether the page is
 * such that it may; takes them from where they wait, 0 if they are too wide;
 * and from there to the samples or, without these, to the cells.
 */
int qres_page_may_be_narrow(const struct page *page);
int qres_page_narrow_take(struct page *page);
void qres_page_narrow_put(struct page *page, int64_t *cells);
/* Whether the model's integers are floats of 32 bits, which may be curves. */
int qres_page_may_be_curve(const struct page *page);
int qres_page_curve_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out);
/* Plans, and gives the errors of the first integers; encode wants it done. */
void qres_page_swift_plan(struct page *page, int64_t *errors, size_t count);
int qres_page_swift_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out);
int qres_page_direct_encode(struct page *page, const int64_t *cells,
                            struct qres_writer *out);
int qres_page_direct_decode(struct page *page, int64_t *cells, unsigned flags,
                            struct qres_reader *in);
size_t qres_page_packed_size(struct page *page, size_t limit, unsigned *mode);
int qres_page_packed_encode(struct page *page, const int64_t *cells,
                            unsigned mode, struct qres_writer *out);
int qres_page_packed_decode(struct page *page, int64_t *cells, unsigned flags,
                            struct qres_reader *in);

/*
 * Archives are read often: a page that takes ten times as long to decode must
 * be smaller by a third.
 */
static inline int qres_page_is_worth_it(size_t slow, size_t quick) {
    return slow + slow / 2 < quick;
}

/*
 * Plans a page of ordered floats; bits 1 << method of those that need not be
 * tried, RANGE for a swift page too. A few infinities and NaNs become escapes.
 */
unsigned qres_page_survey(struct page *page, const int64_t *cells,
                          enum qres_level level, int is_swift);

/* k such that 2^k is just above the mean |e|. */
static inline unsigned
qres_page_rice_parameter(const struct qres_model *model) {
    unsigned k = qres_bit_length64(qres_model_spread(model) >> 4);

    return k < 63 ? k : 63;
}

/* QRES_E_SPACE unless the page is smaller than a raw one. */
int qres_page_quick_encode(struct page *page, const int64_t *cells,
                           struct qres_writer *out, uint8_t *method);
int qres_page_quick_decode(const struct page *page, struct qres_reader *in,
                           int64_t *cells);

#endif
