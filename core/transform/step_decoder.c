/*
 * step_decoder.c: parses the tree of a transformed page.
 *
 * Module: transform. Spec: spec/transforms.md 2.
 */
#include "step_decoder.h"

#include <string.h>

#define SIGNAL_BITS 11 /* of a mean difference (spec/format.md 5.9) */

/*
 * Bytes per row: 2 for the root's rows, 2 for each signal's sums, and at most
 * 12 for each step but the deepest, which needs up to 20 for a sort or a leaf.
 */
_Static_assert(2 + 2 * QRES_REFERENCES_MAX + 12 * (STEP_DEPTH_MAX - 1) + 20 <=
                   QRES_TRANSFORM_DECODE_SIZE(1) -
                       QRES_TRANSFORM_DECODE_SIZE(0),
               "the deepest tree fits the working memory");

/* Pipeline pages have their own leaves. */
static int has_kind(unsigned kind_bits, unsigned kind) {
    if (kind_bits == TREE_KIND_BITS) {
        return kind <= QRES_TRANSFORM_WRAP;
    }
    return kind < QRES_TRANSFORM_COUNT && kind != QRES_TRANSFORM_PAGE &&
           kind != QRES_TRANSFORM_SYMBOLS;
}

static unsigned kind_bits_of(const uint8_t *page) {
    return page[0] == QRES_METHOD_PIPELINE ? PIPELINE_KIND_BITS
                                           : TREE_KIND_BITS;
}

static int read_step(struct qres_reader *in, unsigned kind_bits,
                     struct tree_step *step) {
    uint64_t head = qres_reader_varint(in);
    uint64_t count = head >> kind_bits;

    memset(step, 0, sizeof *step);
    step->kind = (unsigned)(head - (count << kind_bits));
    if (!has_kind(kind_bits, step->kind) || count > STEP_PARAMETERS_MAX) {
        in->error = QRES_E_VERSION;
        return 0;
    }
    for (unsigned i = 0; i < count; i++) {
        step->parameters[i] = qres_unzigzag(qres_reader_varint(in));
    }
    return in->error == QRES_OK;
}

static void write_signal(const struct page_frame *frame,
                         const struct sequence *sequence) {
    const int64_t *values = sequence->values;
    unsigned scale = qres_model_scale(values, sequence->count);
    unsigned shift = scale > SIGNAL_BITS ? scale - SIGNAL_BITS : 0;
    int16_t *signal = frame->links->signal;
    int16_t *steps =
        sequence->rows == frame->root.rows ? signal : frame->page_work;

    memset(signal, 0, frame->root.count * sizeof *signal);
    qres_signal_make(values, sequence->count, values[0], shift, steps);
    for (size_t i = 1; steps != signal && i < sequence->count; i++) {
        signal[sequence->rows[i]] = steps[i];
    }
}

/* Steps that only move values pass the wish for cells to their children, and a
 * decimal step fulfils it. That saves floats two conversions. */
static int restores_cells(unsigned kind) {
    return kind == QRES_TRANSFORM_KEY || kind == QRES_TRANSFORM_PERIOD ||
           kind == QRES_TRANSFORM_RUNS || kind == QRES_TRANSFORM_SPARSE ||
           kind == QRES_TRANSFORM_DICTIONARY || kind == QRES_TRANSFORM_DECIMAL;
}

int qres_step_decode(struct step_decoder *decoder,
                     const struct sequence *sequence) {
    struct scratch saved = decoder->frame.scratch;
    struct tree_step *step =
        SCRATCH_ARRAY(&decoder->frame.scratch, struct tree_step, 1);
    struct sequence copy = *sequence;

    if (++copy.depth > STEP_DEPTH_MAX ||
        ++decoder->step_count > STEP_COUNT_MAX ||
        !read_step(&decoder->in, decoder->kind_bits, step)) {
        return 0;
    }
    copy.wants_cells = sequence->wants_cells && restores_cells(step->kind);
    if (!qres_step_inverses[step->kind](decoder, step, &copy)) {
        return 0;
    }
    if (sequence->wants_cells && !restores_cells(step->kind)) {
        qres_sequence_to_cells(sequence);
    }
    decoder->cost += qres_step_cost(step->kind, sequence);
    /* The innermost main sequence is complete first. */
    if (sequence->is_main && decoder->needs_signal) {
        write_signal(&decoder->frame, sequence);
        decoder->needs_signal = 0;
    }
    decoder->frame.scratch = saved;
    return 1;
}

/* Integers lose the bits that their type lacks, as in other pages. */
static void finish_cells(const struct sequence *root, enum qres_type type,
                         uint8_t *samples) {
    size_t width = qres_type_width(type);

    if (!root->wants_cells) {
        qres_sequence_to_cells(root);
    }
    if (width < 8 && root->format == NUMBER_INTEGER) {
        qres_type_store(type, root->values, root->count, samples, width);
        qres_type_load(type, samples, width, root->count, root->values);
    }
}

/* Floats require a transform, even if no page uses it (spec/format.md 4.2). */
static int may_have_pages(const struct qres_column *column) {
    return column->type < QRES_TYPE_F32 ||
           (column->type < QRES_TYPE_BYTES &&
            column->front.base != QRES_BASE_NATIVE);
}

int qres_transform_decode(const struct qres_page_output *output,
                          const struct qres_transform_context *context,
                          const uint8_t *page, size_t size) {
    return qres_transform_decode_ordered(output, context, NULL, page, size);
}

int qres_transform_decode_ordered(const struct qres_page_output *output,
                                  const struct qres_transform_context *context,
                                  struct key_order *order, const uint8_t *page,
                                  size_t size) {
    struct step_decoder *decoder = context->work;
    unsigned operands = qres_transform_operands(page, size);
    struct page_frame *frame;

    if (!qres_transform_has_steps(page, size) ||
        output->count - 1 >= QRES_ROWS_MAX || !may_have_pages(output->column)) {
        return qres_page_decode_linked(output, page, size, context->page_work);
    }
    if (output->level_end == QRES_LEVEL_FAST + 1) {
        return QRES_E_LIMIT;
    }
    memset(decoder, 0, sizeof *decoder);
    frame = &decoder->frame;
    frame->scratch.next = context->work;
    frame->scratch.end =
        frame->scratch.next + QRES_TRANSFORM_DECODE_SIZE(output->count);
    (void)scratch_take(&frame->scratch, sizeof *decoder);
    frame->column = output->column;
    frame->links = &output->links;
    if (qres_frame_init(frame, context, operands, output->count) != QRES_OK) {
        return QRES_E_ARG;
    }
    frame->totals =
        SCRATCH_ARRAY(&frame->scratch, uint16_t,
                      output->count * output->column->reference_count);
    frame->order = order;
    frame->root.values = output->cells;
    frame->root.is_main = 1;
    decoder->kind_bits = (uint8_t)kind_bits_of(page);
    decoder->level_end = output->level_end;
    decoder->needs_signal = output->links.signal != NULL;
    if (decoder->needs_signal && page[0] == QRES_METHOD_PIPELINE) {
        memset(output->links.signal, 0,
               output->count * sizeof *output->links.signal);
        decoder->needs_signal = 0;
    }
    frame->root.wants_cells = !decoder->needs_signal; /* from ordinals */
    qres_reader_init(&decoder->in, page + 2, size - 2);
    if (operands >> output->column->reference_count != 0 ||
        !qres_step_decode(decoder, &frame->root) ||
        decoder->in.position != decoder->in.size) {
        return decoder->in.error != QRES_OK ? decoder->in.error : QRES_E_DATA;
    }
    finish_cells(&frame->root, (enum qres_type)output->column->type,
                 frame->scratch.next);
    return QRES_OK;
}

static int has_payload(unsigned kind) {
    return kind == QRES_TRANSFORM_PAGE || kind == QRES_TRANSFORM_SYMBOLS ||
           kind == QRES_TRANSFORM_CODES || kind == QRES_TRANSFORM_TOKENS;
}

/* Returns the steps as bits, and raises *signals to the most in any leaf. */
static unsigned list_steps(const uint8_t *page, size_t size,
                           uint64_t *signals) {
    struct qres_reader in;
    unsigned steps = 0;
    unsigned kind_bits;

    if (!qres_transform_has_steps(page, size)) {
        return 0;
    }
    kind_bits = kind_bits_of(page);
    qres_reader_init(&in, page + 2, size - 2);
    while (in.error == QRES_OK && in.position < in.size) {
        size_t head = qres_reader_size(
            &in, ((STEP_PARAMETERS_MAX + 1u) << kind_bits) - 1);
        size_t count = head >> kind_bits;
        unsigned kind = (unsigned)(head - (count << kind_bits));
        uint64_t first = count != 0 ? qres_reader_varint(&in) / 2 : 0;

        if (!has_kind(kind_bits, kind)) {
            break;
        }
        for (size_t i = 1; i < count; i++) {
            uint64_t value = qres_reader_varint(&in) / 2;

            if (kind == QRES_TRANSFORM_PAGE && i == 1 && value > *signals) {
                *signals = value;
            }
        }
        if (has_payload(kind)) {
            (void)qres_reader_bytes(&in, first < size ? (size_t)first : size);
        }
        steps |= in.error == QRES_OK ? 1u << kind : 0;
    }
    return steps;
}

unsigned qres_transform_steps(const uint8_t *page, size_t size) {
    uint64_t signals = 0;

    return list_steps(page, size, &signals);
}

unsigned qres_transform_signals(const uint8_t *page, size_t size) {
    uint64_t signals = 0;

    if (size != 0 &&
        (page[0] <= QRES_METHOD_CONSTANT || page[0] == QRES_METHOD_QUICK ||
         page[0] == QRES_METHOD_PIPELINE)) {
        return 0;
    }
    if (list_steps(page, size, &signals) == 0 ||
        signals > QRES_REFERENCES_MAX) {
        signals = QRES_REFERENCES_MAX;
    }
    return (1u << signals) - 1;
}
