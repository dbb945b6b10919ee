/*
 * step_inverses.c: restores a sequence from the children of each kind of step.
 *
 * Module: transform. Spec: spec/transforms.md 4 and 5.
 */
#include "step_decoder.h"

#include "tokens.h"

#include <string.h>

#ifndef QRES_SMALL
#define RUN_BLOCK 8

static void fill_block(int64_t *values, int64_t value) {
    values[0] = values[1] = values[2] = values[3] = value;
    values[4] = values[5] = values[6] = values[7] = value;
}
#endif

static void fill_values(int64_t *values, size_t count, int64_t value) {
    size_t i = 0;

#ifndef QRES_SMALL
    for (; i + RUN_BLOCK <= count; i += RUN_BLOCK) {
        fill_block(values + i, value);
    }
#endif
    for (; i < count; i++) {
        values[i] = value;
    }
}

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

/* Decodes the second child of a pair, whose operand is the first. */
static int decode_corrections(struct step_decoder *decoder,
                              struct sequence *corrections,
                              const struct sequence *coarse) {
    qres_sequence_to_cells(coarse);
    qres_frame_sibling(&decoder->frame, corrections, coarse);
    return decode_integers(decoder, corrections);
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
    (void)decoder;
    fill_values(sequence->values, sequence->count, step->parameters[0]);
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
    decoder->cost += qres_transform_leaf_cost(page, sequence->count,
                                              frame->leaf.reference_count);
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
    decoder->cost +=
        (uint64_t)DECISION_COST *
        qres_symbols_code(decoder->frame.page_work, 0, sequence->count);
    return qres_range_decoder_is_done(&in);
}

static int restore_codes(struct step_decoder *decoder,
                         const struct tree_step *step,
                         struct sequence *sequence) {
    const uint8_t *payload = read_payload(decoder, step);

    return payload != NULL && qres_codes_decode(step, payload, sequence);
}

static int restore_tokens(struct step_decoder *decoder,
                          const struct tree_step *step,
                          struct sequence *sequence) {
    const uint8_t *payload = read_payload(decoder, step);

    return payload != NULL && qres_tokens_decode(step, payload, sequence,
                                                 decoder->frame.page_work);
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

#ifndef QRES_SMALL
/* The order of a period's phases is known without keys. */
static int restore_phases(struct step_decoder *decoder, uint32_t period,
                          int is_joined, struct sequence *sequence) {
    const struct sequence whole = *sequence;
    int64_t *sorted = take_values(decoder, whole.count);
    uint16_t *rows = take_rows(decoder, whole.count);
    uint32_t length = whole.count / period;
    uint32_t longer = whole.count % period; /* phases with one more value */

    sequence->is_main = 0;
    for (uint32_t phase = 0, start = 0, end = 0; phase < period; phase++) {
        for (size_t i = phase; i < whole.count; i += period) {
            rows[end++] = whole.rows[i];
        }
        if (!is_joined || end == whole.count) {
            sequence->values = sorted + start;
            sequence->rows = rows + start;
            sequence->count = end - start;
            start = end;
            if (!qres_step_decode(decoder, sequence)) {
                return 0;
            }
        }
    }
    for (size_t first = 0; first < whole.count; first += period, sorted++) {
        size_t count = whole.count - first < period ? longer : period;

        for (size_t phase = 0, at = 0; phase < count; phase++) {
            whole.values[first + phase] = sorted[at];
            at += length + (phase < longer);
        }
    }
    return 1;
}

static int restore_order(struct step_decoder *decoder,
                         const struct key_order *order,
                         struct sequence *sequence) {
    int64_t *values = sequence->values;
    int64_t *sorted = take_values(decoder, sequence->count);
    size_t count = sequence->count;

    sequence->values = sorted;
    sequence->rows = order->rows;
    sequence->is_main = 0;
    if (!qres_step_decode(decoder, sequence)) {
        return 0;
    }
    for (size_t i = 0; i < count; i++) {
        values[i] = sorted[order->places[i]];
    }
    return 1;
}
#endif

static int restore_series(struct step_decoder *decoder,
                          const struct tree_step *step,
                          struct sequence *sequence) {
    int is_joined = step->parameters[0] != 0;
    const uint16_t *own_rows = sequence->rows;
    int64_t *values = sequence->values;
    uint32_t count = sequence->count;
    const uint16_t *order;
    int64_t *sorted;
    uint16_t *rows;

#ifndef QRES_SMALL
    const struct key_order *shared =
        qres_frame_order(&decoder->frame, sequence, step);

    if (shared != NULL) {
        return restore_order(decoder, shared, sequence);
    }
    if (step->kind == QRES_TRANSFORM_PERIOD && step->parameters[2] == 0 &&
        is_within(step->parameters[1], 1, count)) {
        return restore_phases(decoder, (uint32_t)step->parameters[1], is_joined,
                              sequence);
    }
#endif
    sorted = take_values(decoder, count);
    rows = take_rows(decoder, count);
    if (!find_keys(decoder, step, sequence)) {
        return 0;
    }
    order = qres_sequence_sort(&decoder->frame.scratch, values, count);
    if (own_rows == decoder->frame.root.rows) {
        memcpy(rows, order, count * sizeof *rows);
    } else {
        for (size_t i = 0; i < count; i++) {
            rows[i] = own_rows[order[i]];
        }
    }
    for (uint32_t start = 0, end = 0; start < count; start = end) {
        end = is_joined ? count
                        : qres_sequence_key_end(values, order, start, count);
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

/* Consumes the next child if it is the constant 0, as most corrections are. */
static int skip_zeros(struct step_decoder *decoder) {
    struct qres_reader *in = &decoder->in;

    if (in->position == in->size || decoder->step_count == STEP_COUNT_MAX ||
        in->data[in->position] != QRES_TRANSFORM_CONSTANT) {
        return 0;
    }
    in->position++;
    decoder->step_count++;
    return 1;
}

/* Decimal and divide steps scale their coarse values in place. */
static int restore_scaled(struct step_decoder *decoder,
                          const struct tree_step *step,
                          struct sequence *sequence) {
    struct sequence corrections = *sequence;
    int64_t *values = sequence->values;
    int64_t scale = step->parameters[0];

    sequence->format = NUMBER_INTEGER;
    if (!qres_step_decode(decoder, sequence)) {
        return 0;
    }
    corrections.values = take_values(decoder, corrections.count);
    if (skip_zeros(decoder)) {
        corrections.count = 0;
    } else if (!decode_corrections(decoder, &corrections, sequence)) {
        return 0;
    }
    sequence->format = corrections.format;
    sequence->wants_cells = corrections.wants_cells && corrections.count == 0;
    if (step->kind == QRES_TRANSFORM_DIVIDE) {
        for (size_t i = 0; i < sequence->count; i++) {
            values[i] = qres_int64((uint64_t)values[i] * (uint64_t)scale);
        }
    } else if (sequence->format > NUMBER_DIGITS_MAX &&
               is_within(scale, 0, QRES_PLACES_MAX)) {
        qres_sequence_from_decimals(sequence, (unsigned)scale);
    } else {
        return 0;
    }
    for (size_t i = 0; i < corrections.count; i++) {
        values[i] = qres_add64_wrap(values[i], corrections.values[i]);
    }
    if (corrections.wants_cells && corrections.count != 0) {
        qres_sequence_to_cells(sequence);
    }
    return 1;
}

static int decode_grid(struct step_decoder *decoder, struct sequence *sequence,
                       int64_t format) {
    struct sequence coarse = *sequence;

    coarse.values = take_values(decoder, coarse.count);
    coarse.format = (uint8_t)format;
    return is_within(format, 0, NUMBER_FLOAT64) &&
           qres_step_decode(decoder, &coarse) &&
           decode_corrections(decoder, sequence, &coarse);
}

/* A grid is a formula whose operand is stored in the page. */
static int restore_formula(struct step_decoder *decoder,
                           const struct tree_step *step,
                           struct sequence *sequence) {
    struct formula *formula =
        SCRATCH_ARRAY(&decoder->frame.scratch, struct formula, 1);
    int has_children =
        step->kind == QRES_TRANSFORM_FORMULA
            ? decode_integers(decoder, sequence)
            : decode_grid(decoder, sequence, step->parameters[0]);

    if (!has_children ||
        qres_formula_parse(formula, step, sequence) != QRES_OK) {
        return 0;
    }
    qres_formula_restore(formula, sequence, decoder->frame.page_work);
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

static int restore_filter(struct step_decoder *decoder,
                          const struct tree_step *step,
                          struct sequence *sequence) {
    const int64_t *given = step->parameters + 1;
    const int64_t weights[FILTER_TAPS] = {given[0], given[1], given[2]};
    uint64_t last[FILTER_TAPS] = {0};
    uint64_t sum = (uint64_t)step->parameters[0];
    int64_t *values = sequence->values;
    size_t count = sequence->count;

    if (!decode_integers(decoder, sequence)) {
        return 0;
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t difference =
            (uint64_t)values[i] + (uint64_t)filter_predict(weights, last);

        for (size_t j = FILTER_TAPS - 1; j != 0; j--) {
            last[j] = last[j - 1];
        }
        last[0] = difference;
        sum += difference;
        values[i] = qres_int64(sum);
    }
    return 1;
}

static int restore_wrap(struct step_decoder *decoder,
                        const struct tree_step *step,
                        struct sequence *sequence) {
    int64_t range = step->parameters[0];
    int64_t origin = step->parameters[1];
    int64_t base = 0; /* a multiple of the range, which saves most divisions */

    sequence->format = NUMBER_INTEGER;
    if (range < 1 || !qres_step_decode(decoder, sequence)) {
        return 0;
    }
    for (size_t i = 0; i < sequence->count; i++) {
        int64_t value = sequence->values[i];
        int64_t rest = qres_sub64_wrap(value, base);

        if (value < base || (uint64_t)rest >= (uint64_t)range) {
            rest = value % range;
            rest += rest < 0 ? range : 0;
            base = value >= INT64_MIN + rest ? value - rest : 0;
        }
        sequence->values[i] = qres_add64_wrap(origin, rest);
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

/* Works backwards, as the values of the runs are at the front. */
static void expand_runs(int64_t *values, const int64_t *lengths, size_t count,
                        size_t end) {
    while (count-- != 0) {
        size_t start = end - (size_t)lengths[count];
        int64_t value = values[count];

#ifndef QRES_SMALL
        /* Whole blocks spare short runs a mispredicted branch. */
        for (; start >= count + RUN_BLOCK && end > start; end -= RUN_BLOCK) {
            fill_block(values + end - RUN_BLOCK, value);
        }
#endif
        while (end > start) {
            values[--end] = value;
        }
        end = start;
    }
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
    expand_runs(sequence->values, lengths, sequence->count, total);
    return 1;
}

/* Validates the stretches, and reduces a sequence to the values in them. */
static int select_stretches(const int64_t *gaps, const int64_t *lengths,
                            size_t count, struct sequence *sequence,
                            uint16_t *rows) {
    uint32_t total = sequence->count;
    uint32_t kept = 0;
    uint32_t at = 0;

    for (size_t i = 0; i < count; i++) {
        if (!is_within(gaps[i], 0, total - at) ||
            !is_within(lengths[i], 1, total - at - (uint32_t)gaps[i])) {
            return 0;
        }
        at += (uint32_t)gaps[i];
        move_items(rows + kept, sequence->rows + at, (size_t)lengths[i],
                   sizeof *rows);
        at += (uint32_t)lengths[i];
        kept += (uint32_t)lengths[i];
    }
    /* They wait at the end, where the output never overtakes them. */
    sequence->values += total - kept;
    sequence->count = kept;
    sequence->rows = rows;
    return 1;
}

static int restore_sparse(struct step_decoder *decoder,
                          const struct tree_step *step,
                          struct sequence *sequence) {
    int64_t count = step->parameters[0];
    int64_t *out = sequence->values;
    int64_t *end = out + sequence->count;
    int64_t usual = sequence->wants_cells
                        ? number_to_cell(sequence->format, step->parameters[1])
                        : step->parameters[1];
    const int64_t *lists[2];
    const int64_t *kept;

    if (count > (sequence->count + 1) / 2) {
        return 0;
    }
    for (unsigned i = 0; i < 2; i++) {
        lists[i] = decode_list(decoder, sequence, count, NUMBER_INTEGER);
        if (lists[i] == NULL) {
            return 0;
        }
    }
    if (!select_stretches(lists[0], lists[1], (size_t)count, sequence,
                          take_rows(decoder, sequence->count)) ||
        !qres_step_decode(decoder, sequence)) {
        return 0;
    }
    kept = sequence->values;
    for (size_t i = 0; i < (size_t)count; i++) {
        size_t length = (size_t)lists[1][i];

        fill_values(out, (size_t)lists[0][i], usual);
        out += lists[0][i];
        move_items(out, kept, length, sizeof *out);
        out += length;
        kept += length;
    }
    fill_values(out, (size_t)(end - out), usual);
    return 1;
}

struct matches {
    const int64_t *gaps;
    const int64_t *lengths;
    const int64_t *distances;
    size_t count;
};

/* Validates the matches, and reduces a sequence to the values outside them. */
static int select_literals(const struct matches *matches,
                           struct sequence *sequence, uint16_t *rows) {
    uint32_t total = sequence->count;
    uint32_t copied = 0;
    uint32_t at = 0;

    for (size_t i = 0; i < matches->count; i++) {
        if (!is_within(matches->gaps[i], i == 0, total - at)) {
            return 0;
        }
        memcpy(rows + at - copied, sequence->rows + at,
               (size_t)matches->gaps[i] * sizeof *rows);
        at += (uint32_t)matches->gaps[i];
        if (!is_within(matches->lengths[i], 1, total - at) ||
            !is_within(matches->distances[i], 1, at - 1)) {
            return 0;
        }
        at += (uint32_t)matches->lengths[i];
        copied += (uint32_t)matches->lengths[i];
    }
    memcpy(rows + at - copied, sequence->rows + at,
           (total - at) * sizeof *rows);
    /* The literals wait at the end, where the output never overtakes them. */
    sequence->values += copied;
    sequence->count -= copied;
    sequence->rows = rows;
    sequence->is_main = 0;
    return 1;
}

/* Equal differences keep a match at a constant offset from its source. */
static void expand_matches(const struct matches *matches,
                           const int64_t *literals, int64_t *out) {
    for (size_t i = 0; i < matches->count; i++) {
        size_t gap = (size_t)matches->gaps[i];
        size_t length = (size_t)matches->lengths[i];
        const int64_t *source = out + gap - (size_t)matches->distances[i];
        int64_t offset;

        memmove(out, literals, gap * sizeof *out);
        literals += gap;
        out += gap;
        offset = qres_sub64_wrap(out[-1], source[-1]);
        for (size_t j = 0; j < length; j++) {
            out[j] = qres_add64_wrap(source[j], offset);
        }
        out += length;
    }
}

static int restore_matches(struct step_decoder *decoder,
                           const struct tree_step *step,
                           struct sequence *sequence) {
    int64_t *values = sequence->values;
    int64_t count = step->parameters[0];
    const int64_t *lists[3];
    struct matches matches;

    if (count > sequence->count / MATCH_SHARE) {
        return 0;
    }
    for (unsigned i = 0; i < 3; i++) {
        lists[i] = decode_list(decoder, sequence, count, NUMBER_INTEGER);
        if (lists[i] == NULL) {
            return 0;
        }
    }
    matches = (struct matches){lists[0], lists[1], lists[2], (size_t)count};
    if (!select_literals(&matches, sequence,
                         take_rows(decoder, sequence->count)) ||
        !qres_step_decode(decoder, sequence)) {
        return 0;
    }
    expand_matches(&matches, sequence->values, values);
    return 1;
}

step_inverse *const qres_step_inverses[QRES_TRANSFORM_COUNT] = {
    [QRES_TRANSFORM_CONSTANT] = restore_constant,
    [QRES_TRANSFORM_PAGE] = restore_page,
    [QRES_TRANSFORM_SYMBOLS] = restore_symbols,
    [QRES_TRANSFORM_PARTITION] = restore_series,
    [QRES_TRANSFORM_KEY] = restore_series,
    [QRES_TRANSFORM_PERIOD] = restore_series,
    [QRES_TRANSFORM_DECIMAL] = restore_scaled,
    [QRES_TRANSFORM_GRID] = restore_formula,
    [QRES_TRANSFORM_FORMULA] = restore_formula,
    [QRES_TRANSFORM_DIVIDE] = restore_scaled,
    [QRES_TRANSFORM_DICTIONARY] = restore_dictionary,
    [QRES_TRANSFORM_RUNS] = restore_runs,
    [QRES_TRANSFORM_MATCHES] = restore_matches,
    [QRES_TRANSFORM_DELTA] = restore_delta,
    [QRES_TRANSFORM_WRAP] = restore_wrap,
    [QRES_TRANSFORM_SPARSE] = restore_sparse,
    [QRES_TRANSFORM_FILTER] = restore_filter,
    [QRES_TRANSFORM_CODES] = restore_codes,
    [QRES_TRANSFORM_TOKENS] = restore_tokens,
};
