/*
 * step_inverses.c: restores a sequence from the children of each kind of step.
 *
 * Module: transform. Spec: spec/transforms.md 4 and 5.
 */
#include "step_decoder.h"

#include <string.h>

static int is_within(int64_t value, uint32_t least, uint32_t most) {
    return value >= least && value <= most;
}

static int64_t *take_values(struct step_decoder *decoder, size_t count) {
    return SCRATCH_ARRAY(&decoder->frame.scratch, int64_t, count);
}

static uint16_t *take_rows(struct step_decoder *decoder, size_t count) {
    return SCRATCH_ARRAY(&decoder->frame.scratch, uint16_t, count);
}

/* Decodes plain integers in place of a sequence; they are never main. */
static int decode_integers(struct step_decoder *decoder,
                           const struct sequence *sequence) {
    struct sequence child = *sequence;

    child.format = NUMBER_INTEGER;
    child.is_main = 0;
    return qres_step_decode(decoder, &child);
}

/* Decodes a child of `count` values, at most as many as its parent has. */
static int64_t *decode_list(struct step_decoder *decoder,
                            const struct sequence *parent, int64_t count,
                            unsigned format) {
    struct sequence child = *parent;

    if (!is_within(count, 1, parent->count)) {
        return NULL;
    }
    child.count = (uint32_t)count;
    child.values = take_values(decoder, child.count);
    child.format = (uint8_t)format;
    child.is_main = 0;
    return qres_step_decode(decoder, &child) ? child.values : NULL;
}

/*
 * Decodes coarse values, whose cells it returns, and then corrections in place
 * of `sequence`, whose operand the coarse values become.
 */
static int64_t *decode_pair(struct step_decoder *decoder,
                            struct sequence *sequence, unsigned format) {
    struct sequence coarse = *sequence;

    coarse.values = take_values(decoder, coarse.count);
    coarse.format = (uint8_t)format;
    if (!qres_step_decode(decoder, &coarse)) {
        return NULL;
    }
    qres_sequence_to_cells(&coarse);
    qres_frame_sibling(&decoder->frame, sequence, &coarse);
    return decode_integers(decoder, sequence) ? coarse.values : NULL;
}

/* ---- leaves -------------------------------------------------------------- */

static const uint8_t *read_payload(struct step_decoder *decoder,
                                   const struct tree_step *step) {
    return is_within(step->parameters[0], 0, INT32_MAX)
               ? qres_reader_bytes(&decoder->in, (size_t)step->parameters[0])
               : NULL;
}

static int restore_constant(struct step_decoder *decoder,
                            const struct tree_step *step,
                            struct sequence *sequence) {
    int64_t value = step->parameters[0];

    (void)decoder;
    for (size_t i = 0; i < sequence->count; i++) {
        sequence->values[i] = value;
    }
    return 1;
}

static int restore_page(struct step_decoder *decoder,
                        const struct tree_step *step,
                        struct sequence *sequence) {
    struct page_frame *frame = &decoder->frame;
    const uint8_t *page = read_payload(decoder, step);
    struct qres_page_output output = {.column = &frame->leaf,
                                      .cells = sequence->values,
                                      .count = sequence->count,
                                      .level_end = decoder->level_end};

    if (page == NULL ||
        !is_within(step->parameters[1], 0, frame->column->reference_count)) {
        return 0;
    }
    qres_frame_leaf(frame, sequence, (unsigned)step->parameters[1],
                    &output.links);
    decoder->in.error = qres_page_decode_linked(
        &output, page, (size_t)step->parameters[0], frame->page_work);
    if (decoder->in.error != QRES_OK) {
        return 0;
    }
    qres_sequence_from_cells(sequence);
    return 1;
}

static int restore_symbols(struct step_decoder *decoder,
                           const struct tree_step *step,
                           struct sequence *sequence) {
    const uint8_t *coded = read_payload(decoder, step);
    const int64_t *parameters = step->parameters;
    struct qres_range_decoder in;

    if (coded == NULL ||
        !is_within(parameters[SYMBOL_WIDTH], 0, SYMBOL_WIDTH_MAX) ||
        !is_within(parameters[SYMBOL_PRECISION], 0, SYMBOL_WIDTH_MAX) ||
        !is_within(parameters[SYMBOL_LENGTH], 0, 63)) {
        return 0;
    }
    qres_range_decoder_init(&in, coded, (size_t)parameters[SYMBOL_SIZE]);
    qres_symbols_begin(sequence, step, decoder->frame.page_work, NULL, &in);
    (void)qres_symbols_code(decoder->frame.page_work, 0, sequence->count);
    return qres_range_decoder_is_done(&in);
}

/* ---- interleaved series -------------------------------------------------- */

/* Puts the sort keys in place of the sequence. */
static int find_keys(struct step_decoder *decoder, const struct tree_step *step,
                     struct sequence *sequence) {
    if (step->kind == QRES_TRANSFORM_PARTITION) {
        return decode_integers(decoder, sequence);
    }
    if (step->kind == QRES_TRANSFORM_KEY
            ? operand_cells(sequence, step->parameters[1]) == NULL
            : !is_within(step->parameters[1], 1, sequence->count)) {
        return 0;
    }
    qres_sequence_keys(sequence, step, sequence->values);
    sequence->is_main = 0;
    return 1;
}

static int restore_series(struct step_decoder *decoder,
                          const struct tree_step *step,
                          struct sequence *sequence) {
    int is_joined = step->parameters[0] != 0;
    const uint16_t *own_rows = sequence->rows;
    int64_t *values = sequence->values;
    uint32_t count = sequence->count;
    int64_t *sorted = take_values(decoder, count);
    uint16_t *rows = take_rows(decoder, count);
    const uint16_t *order;

    if (!find_keys(decoder, step, sequence)) {
        return 0;
    }
    order = qres_sequence_sort(&decoder->frame.scratch, values, count);
    for (uint32_t start = 0, end = 0; start < count; start = end) {
        do {
            rows[end] = own_rows[order[end]];
            end++;
        } while (end < count &&
                 (is_joined || values[order[end]] == values[order[start]]));
        sequence->values = sorted + start;
        sequence->rows = rows + start;
        sequence->count = end - start;
        if (!qres_step_decode(decoder, sequence)) {
            return 0;
        }
    }
    for (size_t i = 0; i < count; i++) {
        values[order[i]] = sorted[i];
    }
    return 1;
}

/* ---- arithmetic ---------------------------------------------------------- */

static void add_multiples(const struct sequence *sequence,
                          const int64_t *others, uint64_t factor) {
    for (size_t i = 0; i < sequence->count; i++) {
        sequence->values[i] = qres_int64((uint64_t)sequence->values[i] +
                                         (uint64_t)others[i] * factor);
    }
}

static int restore_decimal(struct step_decoder *decoder,
                           const struct tree_step *step,
                           struct sequence *sequence) {
    struct sequence floats = *sequence;

    floats.values = decode_pair(decoder, sequence, NUMBER_INTEGER);
    if (floats.values == NULL || floats.format <= NUMBER_DIGITS_MAX ||
        !is_within(step->parameters[0], 0, QRES_PLACES_MAX)) {
        return 0;
    }
    qres_sequence_from_decimals(&floats, (unsigned)step->parameters[0]);
    add_multiples(sequence, floats.values, 1);
    return 1;
}

static int restore_divide(struct step_decoder *decoder,
                          const struct tree_step *step,
                          struct sequence *sequence) {
    const int64_t *quotients = decode_pair(decoder, sequence, NUMBER_INTEGER);

    if (quotients == NULL) {
        return 0;
    }
    add_multiples(sequence, quotients, (uint64_t)step->parameters[0]);
    return 1;
}

/* A grid is a formula whose operand is stored in the page. */
static int restore_formula(struct step_decoder *decoder,
                           const struct tree_step *step,
                           struct sequence *sequence) {
    struct formula *formula =
        SCRATCH_ARRAY(&decoder->frame.scratch, struct formula, 1);
    int64_t format = step->parameters[0];
    int has_children =
        step->kind == QRES_TRANSFORM_FORMULA
            ? decode_integers(decoder, sequence)
            : is_within(format, 0, NUMBER_FLOAT64) &&
                  decode_pair(decoder, sequence, (unsigned)format) != NULL;

    if (!has_children ||
        qres_formula_parse(formula, step, sequence) != QRES_OK) {
        return 0;
    }
    for (size_t i = 0; i < sequence->count; i++) {
        sequence->values[i] = qres_add64_wrap(
            sequence->values[i], qres_formula_predict(formula, sequence, i));
    }
    return 1;
}

static int restore_delta(struct step_decoder *decoder,
                         const struct tree_step *step,
                         struct sequence *sequence) {
    int64_t sum = step->parameters[0];

    if (!decode_integers(decoder, sequence)) {
        return 0;
    }
    for (size_t i = 0; i < sequence->count; i++) {
        sum = qres_add64_wrap(sum, sequence->values[i]);
        sequence->values[i] = sum;
    }
    return 1;
}

static int restore_wrap(struct step_decoder *decoder,
                        const struct tree_step *step,
                        struct sequence *sequence) {
    int64_t range = step->parameters[0];

    sequence->format = NUMBER_INTEGER;
    if (range < 1 || !qres_step_decode(decoder, sequence)) {
        return 0;
    }
    for (size_t i = 0; i < sequence->count; i++) {
        int64_t rest = sequence->values[i] % range;

        sequence->values[i] = qres_add64_wrap(step->parameters[1],
                                              rest < 0 ? rest + range : rest);
    }
    return 1;
}

/* ---- repetition ---------------------------------------------------------- */

static int restore_dictionary(struct step_decoder *decoder,
                              const struct tree_step *step,
                              struct sequence *sequence) {
    int64_t count = step->parameters[0];
    const int64_t *entries =
        decode_list(decoder, sequence, count, sequence->format);

    sequence->format = NUMBER_INTEGER;
    if (entries == NULL || !qres_step_decode(decoder, sequence)) {
        return 0;
    }
    for (size_t i = 0; i < sequence->count; i++) {
        if ((uint64_t)sequence->values[i] >= (uint64_t)count) {
            return 0;
        }
        sequence->values[i] = entries[sequence->values[i]];
    }
    return 1;
}

static int restore_runs(struct step_decoder *decoder,
                        const struct tree_step *step,
                        struct sequence *sequence) {
    const int64_t *lengths =
        decode_list(decoder, sequence, step->parameters[0], NUMBER_INTEGER);
    uint32_t total = sequence->count;
    uint16_t *rows = take_rows(decoder, total);
    uint32_t end = 0;

    if (lengths == NULL) {
        return 0;
    }
    sequence->count = (uint32_t)step->parameters[0];
    for (size_t i = 0; i < sequence->count; i++) {
        if (!is_within(lengths[i], 1, total - end)) {
            return 0;
        }
        rows[i] = sequence->rows[end];
        end += (uint32_t)lengths[i];
    }
    sequence->rows = rows;
    if (end != total || !qres_step_decode(decoder, sequence)) {
        return 0;
    }
    for (size_t i = sequence->count; i-- != 0;) {
        int64_t value = sequence->values[i];

        for (int64_t left = lengths[i]; left != 0; left--) {
            sequence->values[--end] = value;
        }
    }
    return 1;
}

/* Sets the distance of each copied value, and 0 for each literal. */
static int decode_distances(struct step_decoder *decoder,
                            const struct sequence *sequence, int64_t count,
                            uint16_t *distances) {
    enum { LITERALS, LENGTH, DISTANCE, LIST_COUNT };
    const int64_t *lists[LIST_COUNT];
    uint32_t at = 0;

    if (count > sequence->count / MATCH_SHARE) {
        return 0;
    }
    for (unsigned i = 0; i < LIST_COUNT; i++) {
        lists[i] = decode_list(decoder, sequence, count, NUMBER_INTEGER);
        if (lists[i] == NULL) {
            return 0;
        }
    }
    memset(distances, 0, sequence->count * sizeof *distances);
    for (size_t i = 0; i < (size_t)count; i++) {
        if (!is_within(lists[LITERALS][i], i == 0, sequence->count - at)) {
            return 0;
        }
        at += (uint32_t)lists[LITERALS][i];
        if (!is_within(lists[LENGTH][i], 1, sequence->count - at) ||
            !is_within(lists[DISTANCE][i], 1, at - 1)) {
            return 0;
        }
        for (int64_t left = lists[LENGTH][i]; left != 0; left--) {
            distances[at++] = (uint16_t)lists[DISTANCE][i];
        }
    }
    return 1;
}

static int restore_matches(struct step_decoder *decoder,
                           const struct tree_step *step,
                           struct sequence *sequence) {
    int64_t *values = sequence->values;
    uint32_t total = sequence->count;
    uint16_t *distances = take_rows(decoder, total);
    uint16_t *rows = take_rows(decoder, total);

    if (!decode_distances(decoder, sequence, step->parameters[0], distances)) {
        return 0;
    }
    sequence->count = 0;
    for (size_t i = 0; i < total; i++) {
        rows[sequence->count] = sequence->rows[i];
        sequence->count += distances[i] == 0;
    }
    /* The literals wait at the end, where the output never overtakes them. */
    sequence->values += total - sequence->count;
    sequence->rows = rows;
    sequence->is_main = 0;
    if (!qres_step_decode(decoder, sequence)) {
        return 0;
    }
    for (size_t i = 0; i < total; i++) {
        const int64_t *source = values + i - distances[i];

        values[i] =
            distances[i] == 0
                ? *sequence->values++
                : qres_add64_wrap(values[i - 1],
                                  qres_sub64_wrap(source[0], source[-1]));
    }
    return 1;
}

step_inverse *const qres_step_inverses[QRES_TRANSFORM_COUNT] = {
    [QRES_TRANSFORM_CONSTANT] = restore_constant,
    [QRES_TRANSFORM_PAGE] = restore_page,
    [QRES_TRANSFORM_SYMBOLS] = restore_symbols,
    [QRES_TRANSFORM_PARTITION] = restore_series,
    [QRES_TRANSFORM_KEY] = restore_series,
    [QRES_TRANSFORM_PERIOD] = restore_series,
    [QRES_TRANSFORM_DECIMAL] = restore_decimal,
    [QRES_TRANSFORM_GRID] = restore_formula,
    [QRES_TRANSFORM_FORMULA] = restore_formula,
    [QRES_TRANSFORM_DIVIDE] = restore_divide,
    [QRES_TRANSFORM_DICTIONARY] = restore_dictionary,
    [QRES_TRANSFORM_RUNS] = restore_runs,
    [QRES_TRANSFORM_MATCHES] = restore_matches,
    [QRES_TRANSFORM_DELTA] = restore_delta,
    [QRES_TRANSFORM_WRAP] = restore_wrap,
};
