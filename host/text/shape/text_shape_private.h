/*
 * text_shape_private.h: declarations that only this module uses.
 *
 * Module: text/shape. Other modules include text_shape.h.
 */
#ifndef QRES_HOST_TEXT_SHAPE_PRIVATE_H
#define QRES_HOST_TEXT_SHAPE_PRIVATE_H

#include "digits.h"
#include "text_shape.h"

/* ==== Cell run (cell_run.c) =============================================== */

#define QRES_CELL_RUN_LIST_MAX 64

/* The results of qres_shape_read for some cells. */
struct qres_cell_list {
    size_t count;
    int64_t cells[QRES_CELL_RUN_LIST_MAX];
    bool is_read[QRES_CELL_RUN_LIST_MAX]; /* false also if the text is NULL */
    bool is_nudged[QRES_CELL_RUN_LIST_MAX];
};

/*
 * Parses as many of the first cells as the list holds, with the general parser
 * where necessary. The cells must be parts of one text, in its order.
 */
void qres_cell_run_read_list(const struct qres_cell_run *run,
                             const struct qres_cell *cells, size_t count,
                             struct qres_cell_list *list);

/* The cell without the shape's affixes, or an empty one if it lacks them. */
static inline struct qres_cell qres_cell_strip(const struct qres_shape *shape,
                                               struct qres_cell cell) {
    size_t before = shape->prefix.size;
    size_t after = shape->suffix.size;

    return cell.size >= before + after &&
                   qres_affix_matches(&shape->prefix, cell.text) &&
                   qres_affix_matches(&shape->suffix,
                                      cell.text + cell.size - after)
               ? (struct qres_cell){cell.text + before,
                                    cell.size - before - after}
               : (struct qres_cell){cell.text, 0};
}

/* ==== Real run (real_run.c) =============================================== */

/* qres_cell_run_read for floats and exponents, in cells without affixes. */
bool qres_real_run_read(const struct qres_cell_run *run,
                        const struct qres_cell_column *column, int64_t *cells);
/* Accepts most shortest texts of a float64 that need a ULP offset. */
bool qres_real_run_read_nudged(const struct qres_cell_run *run,
                               struct qres_cell cell, uint64_t *bits,
                               int *nudge);

/* ==== Cell class ========================================================== */

/* The cells of a column are a row apart, so each is in another cache line. */
static inline void cell_class_prefetch(const struct qres_cell *cells,
                                       size_t index, size_t count) {
    QRES_PREFETCH(cells[index + 16 < count ? index + 16 : index].text);
}

/* ==== Cell writer (cell_writer.c) ========================================= */

/* A number of three decimals at most, by threes of digits. */
static inline uint8_t *
qres_cell_writer_threes(const struct qres_cell_writer *writer,
                        uint32_t thousandths, uint8_t *out) {
    const struct qres_three *part = &qres_threes[thousandths % 1000];
    const struct qres_three *whole;
    uint32_t rest = thousandths / 1000;
    size_t places = part->part[3];

    if (rest >= 1000) {
        whole = &qres_threes[rest / 1000];
        memcpy(out, whole->whole, sizeof whole->whole);
        out += whole->whole[3];
        memcpy(out, qres_threes[rest % 1000].part, sizeof whole->part);
        out += 3;
    } else {
        whole = &qres_threes[rest];
        memcpy(out, whole->whole, sizeof whole->whole);
        out += whole->whole[3];
    }
    *out = writer->digits.mark;
    memcpy(out + 1, part->part, sizeof part->part);
    places = places > writer->least ? places : writer->least;
    return out + places + (places != 0);
}

/*
 * As qres_shape_write() without a nudge. What is in `out` behind the cell may
 * change, too.
 */
static inline size_t qres_cell_writer_put(struct qres_cell_writer *writer,
                                          uint64_t bits,
                                          uint8_t out[QRES_SHAPE_CELL_MAX]) {
    uint64_t magnitude = qres_abs64(qres_int64(bits));
    uint8_t *at = out;

    if (magnitude >= writer->threes_end) {
        return qres_cell_writer_put_any(writer, bits, out);
    }
    *at = '-';
    at += bits >> 63;
    magnitude *= writer->to_thousandths;
    at = qres_cell_writer_threes(writer, (uint32_t)magnitude, at);
    return (size_t)(at - out);
}

/* ==== Decimal vector (decimal_vector.c) =================================== */

/*
 * Parses and prints decimals with AVX2 or NEON. Spec: spec/table.md 3.1.
 *
 * Each function handles a prefix of its cells and returns the prefix's length,
 * which is 0 on other processors. The scalar code in cell_run.c and
 * cell_writer.c continues from there, and is the reference.
 */

/*
 * Parses cells as the shape's scale, least, width and comma prescribe. A cell
 * that the shape would print differently becomes INT64_MIN and sets *has_gaps.
 * The width must not be 0.
 */
size_t qres_decimal_vector_parse(const struct qres_shape *shape,
                                 const struct qres_cell_column *column,
                                 int64_t *cells, bool *has_gaps);

/* The inverse. The slot of INT64_MIN gets the size 0. */
size_t qres_decimal_vector_print(const struct qres_shape *shape,
                                 const int64_t *cells, size_t count,
                                 struct qres_cell_slot *slots);

struct cell_pieces;

/* The same into pieces; see column_slots.h. */
size_t qres_decimal_vector_pieces(const struct qres_shape *shape,
                                  const int64_t *cells, size_t count,
                                  const struct cell_pieces *pieces);

/* ==== Pattern encoder (pattern_encoder.c) ================================= */

#define QRES_SERIES_GAIN_MIN 32 /* bytes that justify format 1.3 */

/*
 * Replaces the bytes of `out` after `from` with `candidate`, which requires
 * format 1.3, if that saves enough.
 */
void qres_text_forms_offer(struct qres_text_forms *forms,
                           const struct qres_buffer *candidate, size_t from,
                           struct qres_buffer *out);

/* ==== Shape detect (shape_detect.c) ======================================= */

#define QRES_PROBES       5
#define QRES_SAMPLE_LEAST 24 /* cells; fewer are too few to go by */

/* One of the first cells with a digit of each fifth; text NULL: none. */
struct qres_cell qres_shape_probe(const struct qres_cell *cells, size_t count,
                                  unsigned probe);
void qres_affix_set(struct qres_affix *affix, const uint8_t *text, size_t size);

/* How many of some 256 cells the shape reads; 0 if fewer than `least`. */
size_t qres_shape_fits(const struct qres_shape *shape,
                       const struct qres_cell *cells, size_t count,
                       size_t least);
/* Makes the first short text that the shape does not read the missing one. */
void qres_shape_find_missing(struct qres_shape *shape,
                             const struct qres_cell *cells, size_t count);

/* The shape of dates and times, if most cells are such. */
bool qres_shape_find_time(struct qres_shape *shape,
                          const struct qres_cell *cells, size_t count,
                          unsigned format);
/* Makes a time of decimals that count from 1970, or that are its digits. */
void qres_shape_find_epoch(struct qres_shape *shape,
                           const struct qres_cell *cells, size_t count,
                           unsigned format);

/* ==== Column survey (survey.c) ============================================ */

#define QRES_SURVEY_DIGITS 20
#define QRES_SURVEY_SHAPES 13

/* Counts over the numbers of a column. */
struct qres_survey {
    struct qres_shape frame; /* affixes, comma, missing text */
    uint32_t cells;
    uint32_t missing;
    uint32_t numbers;
    uint32_t decimals[QRES_SURVEY_DIGITS];   /* by decimals, no exponent */
    uint32_t places[QRES_SURVEY_DIGITS];     /* by decimals that count */
    uint32_t brief[QRES_SURVEY_DIGITS];      /* decimals, below 15 digits */
    uint32_t zero_end[QRES_SURVEY_DIGITS];   /* of these, last decimal 0 */
    uint32_t whole[QRES_SURVEY_DIGITS];      /* by digits before the mark */
    uint32_t lead[QRES_SURVEY_DIGITS];       /* of these, first digit 0 */
    uint32_t digits[QRES_SURVEY_DIGITS];     /* by digits as spelled */
    uint32_t trimmed[QRES_SURVEY_DIGITS];    /* without zeros at the end */
    uint32_t scientific[QRES_SURVEY_DIGITS]; /* digits with an exponent */
    uint32_t zero_points;                    /* 0.5, not .5 */
    uint32_t pluses;
    uint32_t bare_signs; /* not negative, no '+' */
    uint32_t exponents;
    uint32_t uppers;
    uint32_t exponent_pluses;
    uint32_t exponent_positives;
    uint32_t points;          /* 1.0e5 */
    uint32_t ones;            /* 1e5 or 1.0e5 */
    uint32_t integral_points; /* 5.0 */
    uint32_t integral_bare;   /* 5 */
    uint8_t exponent_digits;  /* the fewest */
    int32_t plain_low;        /* magnitudes spelled without exponent */
    int32_t plain_high;
    int32_t exponent_low;  /* the highest negative with exponent */
    int32_t exponent_high; /* the lowest positive with exponent */
    int32_t power_low;     /* the lowest power of all */
};

/*
 * Counts the cells in the frame of affixes and mark, and stops once the survey
 * cannot hold. QRES_CELL_RUN_SLACK bytes must follow each cell.
 */
void qres_survey_take(struct qres_survey *survey,
                      const struct qres_shape *frame,
                      const struct qres_cell *cells, size_t count);
/* True if the numbers are most of what is not missing. */
bool qres_survey_holds(const struct qres_survey *survey);
/* Shapes that the numbers may have; returns how many . */
size_t qres_survey_shapes(const struct qres_survey *survey,
                          struct qres_shape shapes[QRES_SURVEY_SHAPES]);
/* A float shape with the integers that most of its numbers are, as decimals. */
struct qres_shape qres_survey_whole(const struct qres_survey *survey,
                                    const struct qres_shape *shape);
/*
 * Adds up to 3 places to a decimal shape if that avoids regular escapes.
 * Transformed pages store rarely used places at little cost.
 */
void qres_survey_widen(const struct qres_survey *survey,
                       struct qres_shape *shape);

#endif
