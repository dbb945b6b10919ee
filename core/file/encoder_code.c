/*
 * encoder_code.c: front ends and pages of the groups in the ring.
 *
 * Room: file. Spec: spec/format.md 3, 4.3.
 *
 * A front end holds from group to group until too many cells escape it. So
 * all pages are first coded with the front ends in force, side by side; then
 * the groups are settled in order, the columns of each side by side. Where a
 * column's front end changes, its later pages are coded again: at most once
 * more each, and the bytes are those of coding one group after the other.
 */
#include "encoder.h"

#include <string.h>

#define REFERENCE_ROWS_MAX 1024 /* of a page whose references are doubted */
#define ANY_DEPTH          (QRES_DEPTH_MAX + 1)

/* Tasks over columns of a group, or over all pages from it on. */
struct coding {
    struct qres_encoder *encoder;
    uint32_t group;
    unsigned depth; /* of the columns whose turn it is */
};

static void adopt_front(struct stream_column *stream, struct slot *slot,
                        const struct qres_front *front) {
    stream->column.front = *front;
    if (front->alphabet_count != 0) {
        memcpy(slot->alphabet, front->alphabet,
               front->alphabet_count * sizeof *slot->alphabet);
        stream->column.front.alphabet = slot->alphabet;
    }
    stream->known = 1;
    slot->changed = 1;
}

/* The front end of the cells. All columns may have alphabets: a share each. */
static void detect(const struct qres_encoder *encoder,
                   const struct stream_column *stream, const struct slot *slot,
                   uint32_t row_count, const struct workbench *bench,
                   struct qres_front *front) {
    qres_front_detect((enum qres_type)stream->column.type, slot->cells,
                      row_count, front, bench->spare, bench->work);
    if (front->alphabet_count >
        QRES_ALPHABETS_MAX / encoder->schema.column_count) {
        front->alphabet = NULL;
        front->alphabet_count = 0;
    }
}

/* Bytes of one column in a SCHEMA, through `size` free bytes. */
static size_t schema_cost(struct qres_column *column, uint8_t *free_bytes,
                          size_t size) {
    struct qres_schema schema = {0, 1, 0, NULL, column};
    size_t written = 0;

    return qres_schema_pack(&schema, free_bytes, size, &written) == QRES_OK
               ? written
               : size;
}

static int same_front(const struct qres_front *a, const struct qres_front *b) {
    return a->base == b->base && a->narrow == b->narrow &&
           a->places == b->places && a->digits == b->digits &&
           a->has_missing == b->has_missing && a->missing == b->missing &&
           a->step == b->step && a->unit.power == b->unit.power &&
           a->unit.places == b->unit.places &&
           a->alphabet_count == b->alphabet_count &&
           (a->alphabet_count == 0 ||
            memcmp(a->alphabet, b->alphabet,
                   a->alphabet_count * sizeof *a->alphabet) == 0);
}

/* The page of a slot with the front end in force. */
static void code_slot(const struct qres_encoder *encoder, struct slot *slot,
                      const struct qres_page_input *input,
                      const struct workbench *bench) {
    struct qres_page_summary summary;

    QRES_ASSERT(input->count >= 1 && input->count <= encoder->rows);
    slot->error =
        qres_page_encode_with(input, encoder->effort, bench->work, slot->memory,
                              encoder->page_max, &summary);
    slot->size = summary.size;
    slot->escapes = summary.escapes;
    slot->coded = 1;
    slot->settled = 1;
    QRES_ASSERT(slot->error != QRES_OK || slot->size <= encoder->page_max);
}

/* The signal of a page that was coded without giving it: once more, with it. */
static void give_signal(const struct qres_encoder *encoder, struct slot *slot,
                        const struct qres_page_input *input,
                        const struct workbench *bench) {
    slot->settled = 1;
    if (input->links.signal != NULL) {
        code_slot(encoder, slot, input, bench);
    }
}

/*
 * Where too many cells escape, tries a new front end and keeps it if page
 * and schema together get smaller.
 */
static void reconsider(const struct qres_encoder *encoder,
                       struct stream_column *stream, struct slot *slot,
                       struct qres_page_input *input,
                       const struct workbench *bench) {
    struct qres_page_summary tried;
    struct qres_column column = stream->column;
    int16_t *signal = input->links.signal;
    size_t cost;

    detect(encoder, stream, slot, (uint32_t)input->count, bench, &column.front);
    if (same_front(&column.front, &stream->column.front)) {
        return;
    }
    input->column = &column;
    input->links.signal = NULL;
    slot->error =
        qres_page_encode_with(input, encoder->effort, bench->work, bench->trial,
                              encoder->page_max, &tried);
    input->column = &stream->column;
    input->links.signal = signal;
    if (slot->error != QRES_OK) {
        return;
    }
    cost = schema_cost(&column, bench->trial + tried.size,
                       encoder->trial_max - tried.size);
    if (tried.size + cost < slot->size) {
        memcpy(slot->memory, bench->trial, tried.size);
        slot->size = tried.size;
        slot->escapes = tried.escapes;
        adopt_front(stream, slot, &column.front);
        give_signal(encoder, slot, input, bench);
    }
}

/* An alphabet that costs more than it saves against raw pages goes. */
static void drop_alphabet(const struct qres_encoder *encoder,
                          struct stream_column *stream, struct slot *slot,
                          const struct qres_page_input *input,
                          const struct workbench *bench) {
    size_t raw =
        input->count * qres_type_width((enum qres_type)stream->column.type);
    size_t cost =
        schema_cost(&stream->column, bench->trial, encoder->trial_max);

    if (slot->size + cost > raw + QRES_PAGE_EXTRA) {
        stream->column.front.alphabet = NULL;
        stream->column.front.alphabet_count = 0;
        code_slot(encoder, slot, input, bench);
    }
}

void qres_encoder_page_input(const struct qres_encoder *encoder,
                             const struct gathered *group, uint32_t index,
                             struct qres_page_input *input) {
    const struct qres_column *column = &encoder->streams[index].column;

    memset(input, 0, sizeof *input);
    input->column = column;
    input->cells = group->slots[index].cells;
    input->count = group->row_count;
    input->level = encoder->level;
    input->may_be_swift = encoder->is_swift;
    input->is_brief = encoder->effort->is_brief;
    for (unsigned i = 0; i < column->reference_count; i++) {
        input->links.references[i] = group->slots[column->references[i]].signal;
    }
    if (encoder->streams[index].is_source) {
        input->links.signal = group->slots[index].signal;
    }
}

/* Whether it is a column's turn. */
static int has_turn(const struct coding *coding, uint32_t index) {
    const struct qres_schema *schema = &coding->encoder->schema;

    QRES_ASSERT(index < schema->column_count);
    return schema->columns[index].type != QRES_TYPE_BYTES &&
           (coding->depth == ANY_DEPTH ||
            qres_schema_depth(schema, index) == coding->depth);
}

/* Task: one page of any group with a front end that is known. */
static void foresee(void *context, uint32_t index, uint32_t worker) {
    const struct coding *coding = context;
    const struct qres_encoder *encoder = coding->encoder;
    uint32_t count = encoder->schema.column_count;
    const struct gathered *group =
        &encoder->ring[coding->group + index / count];
    const struct workbench *bench = &encoder->benches[worker];
    struct qres_page_input input;

    index %= count;
    if (has_turn(coding, index)) {
        qres_encoder_page_input(encoder, group, index, &input);
        code_slot(encoder, &group->slots[index], &input, bench);
        if (encoder->plans != NULL) {
            (void)qres_encoder_transform(encoder, group, index, &input, 0,
                                         bench);
        }
        group->slots[index].settled = 0;
    }
}

/* Task: the front end of a new column. */
static void know(void *context, uint32_t index, uint32_t worker) {
    const struct coding *coding = context;
    const struct qres_encoder *encoder = coding->encoder;
    const struct gathered *group = &encoder->ring[coding->group];
    struct stream_column *stream = &encoder->streams[index];
    struct qres_front front;

    if (stream->known || stream->column.type == QRES_TYPE_BYTES) {
        return;
    }
    detect(encoder, stream, &group->slots[index], group->row_count,
           &encoder->benches[worker], &front);
    adopt_front(stream, &group->slots[index], &front);
    stream->fresh = 1;
}

/* Whether a page was coded before one that its column refers to. */
static int leans_on_settled(const struct gathered *group,
                            const struct qres_column *column) {
    for (unsigned i = 0; i < column->reference_count; i++) {
        if (group->slots[column->references[i]].settled) {
            return 1;
        }
    }
    return 0;
}

/*
 * References that a short first page is not smaller by, with what they take
 * in the schema, go. For a long one they are worth it.
 */
static void drop_references(const struct qres_encoder *encoder,
                            struct stream_column *stream, struct slot *slot,
                            struct qres_page_input *input,
                            const struct workbench *bench) {
    struct qres_page_summary tried;
    uint8_t count = stream->column.reference_count;
    int16_t *signal = input->links.signal;

    if (count == 0 || input->count > REFERENCE_ROWS_MAX) {
        return;
    }
    stream->column.reference_count = 0;
    input->links.signal = NULL;
    slot->error =
        qres_page_encode_with(input, encoder->effort, bench->work, bench->trial,
                              encoder->page_max, &tried);
    input->links.signal = signal;
    if (slot->error != QRES_OK || tried.size > slot->size + 2u + count) {
        stream->column.reference_count = count;
        return;
    }
    memcpy(slot->memory, bench->trial, tried.size);
    slot->size = tried.size;
    slot->escapes = tried.escapes;
    give_signal(encoder, slot, input, bench);
}

/* Tables and rounded arrays often have structure that no sample shows. */
static int skips_screening(const struct qres_encoder *encoder) {
    int skips = !encoder->effort->screens;

    for (uint32_t i = 0; !skips && i < encoder->schema.column_count; i++) {
        skips = encoder->streams[i].given;
    }
    return skips;
}

/*
 * Tries a transformed page, which needs no dictionary in the schema. New
 * references that are not linear predictors stay only if that page reads them.
 */
static void transform_slot(const struct coding *coding, uint32_t index,
                           struct qres_page_input *input,
                           const struct workbench *bench) {
    const struct qres_encoder *encoder = coding->encoder;
    const struct gathered *group = &encoder->ring[coding->group];
    struct qres_column *column = &encoder->streams[index].column;
    struct qres_transform_plan *plan = &encoder->plans[index];
    struct slot *slot = &group->slots[index];
    struct qres_writer dictionary;
    int is_first = slot->changed || encoder->is_relinked;
    unsigned used;

    qres_writer_init(&dictionary, bench->trial, encoder->trial_max);
    if (slot->changed && column->front.alphabet_count != 0) {
        qres_alphabet_pack(column->front.alphabet, column->front.alphabet_count,
                           &dictionary);
    }
    if (encoder->is_relinked) {
        plan->signal_count = column->reference_count;
        column->reference_count =
            encoder->schema.columns[index].reference_count;
    }
    plan->is_promising |= is_first && skips_screening(encoder);
    if (qres_encoder_transform(encoder, group, index, input,
                               dictionary.position, bench) &&
        slot->changed) {
        column->front.alphabet = NULL;
        column->front.alphabet_count = 0;
    }
    if (is_first) {
        plan->is_promising = slot->memory[0] == QRES_METHOD_TRANSFORMED;
    }
    used = qres_bit_length64(qres_transform_operands(slot->memory, slot->size));
    if (encoder->is_relinked) {
        column->reference_count =
            used > plan->signal_count ? (uint8_t)used : plan->signal_count;
    }
}

void qres_encoder_finish_slot(const struct qres_encoder *encoder,
                              const struct gathered *group, uint32_t index) {
    const struct stream_column *stream = &encoder->streams[index];
    struct slot *slot = &group->slots[index];

    slot->front = stream->column.front;
    slot->reference_count = stream->column.reference_count;
    memcpy(slot->references, stream->column.references,
           sizeof slot->references);
    qres_index_measure(&stream->column, slot->cells, group->row_count,
                       &slot->measured);
}

static int has_many_escapes(const struct stream_column *stream,
                            const struct slot *slot, uint32_t row_count) {
    return !stream->fresh && !stream->given &&
           escape_share(slot, row_count) > 2 * stream->escapes_q16 + 65536 / 32;
}

/* Tries the methods, references, transforms and steps that suit a column. */
static void search_page(const struct coding *coding, uint32_t index,
                        struct qres_page_input *input,
                        const struct workbench *bench) {
    const struct qres_encoder *encoder = coding->encoder;
    const struct gathered *group = &encoder->ring[coding->group];
    struct stream_column *stream = &encoder->streams[index];
    struct slot *slot = &group->slots[index];

    if (encoder->plans != NULL && encoder->is_relinked) {
        stream->column.reference_count = encoder->plans[index].signal_count;
    }
    if (!slot->coded || leans_on_settled(group, &stream->column)) {
        code_slot(encoder, slot, input, bench);
    }
    if (stream->fresh && slot->error == QRES_OK &&
        stream->column.front.alphabet_count != 0) {
        drop_alphabet(encoder, stream, slot, input, bench);
    }
    if (stream->fresh && slot->error == QRES_OK) {
        drop_references(encoder, stream, slot, input, bench);
    }
    if (slot->error == QRES_OK &&
        has_many_escapes(stream, slot, group->row_count)) {
        if (slot->memory[0] == QRES_METHOD_TRANSFORMED) {
            code_slot(encoder, slot, input, bench); /* as without threads */
        }
        reconsider(encoder, stream, slot, input, bench);
        stream->fresh = 1;
    }
    if (encoder->plans != NULL && slot->settled) {
        transform_slot(coding, index, input, bench);
    }
}

/* Task: the page of one column as it will be written. */
static void settle(void *context, uint32_t index, uint32_t worker) {
    const struct coding *coding = context;
    const struct qres_encoder *encoder = coding->encoder;
    const struct gathered *group = &encoder->ring[coding->group];
    const struct workbench *bench = &encoder->benches[worker];
    struct stream_column *stream = &encoder->streams[index];
    struct slot *slot = &group->slots[index];
    struct qres_page_input input;

    if (!has_turn(coding, index)) {
        return;
    }
    qres_encoder_page_input(encoder, group, index, &input);
    search_page(coding, index, &input, bench);
    qres_encoder_check_slot(encoder, stream, slot, &input, bench);
    if (stream->fresh) {
        stream->escapes_q16 = escape_share(slot, group->row_count);
    }
    stream->fresh = 0;
    /* Later row groups were coded with the old front end. */
    for (uint32_t g = coding->group + 1; slot->changed && g < encoder->gathered;
         g++) {
        encoder->ring[g].slots[index].coded = 0;
    }
    qres_encoder_finish_slot(encoder, group, index);
}

static int all_known(const struct qres_encoder *encoder) {
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        if (!encoder->streams[i].known &&
            encoder->streams[i].column.type != QRES_TYPE_BYTES) {
            return 0;
        }
    }
    return encoder->linked;
}

/* Errors of its pages in the order of columns, and the size of its chunk. */
static int check_group(struct qres_encoder *encoder, struct gathered *group) {
    uint32_t count = encoder->schema.column_count;
    struct qres_writer head;
    size_t pages_size = 0;

    QRES_ASSERT(group->row_count >= 1 && group->row_count <= encoder->rows);
    group->schema_due = encoder->schema_due;
    encoder->schema_due = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct slot *slot = &group->slots[i];

        if (slot->error != QRES_OK) {
            return slot->error;
        }
        group->schema_due |= slot->changed;
        if (slot->mended && encoder->mended != UINT16_MAX) {
            encoder->mended++;
        }
        encoder->page_sizes[i] = slot->size;
        pages_size += slot->size;
    }
    qres_writer_init(&head, encoder->out, encoder->out_size);
    if (qres_group_pack(UINT32_MAX, group->row_count, encoder->page_sizes,
                        count, &head) != QRES_OK) {
        return head.error;
    }
    /* Columns may have become wider, and there are blobs. */
    return pages_size > QRES_PAYLOAD_MAX - head.position ? QRES_E_LIMIT
                                                         : QRES_OK;
}

void qres_encoder_schedule(struct qres_encoder *encoder, task_graph_run *run) {
    encoder->run_graph = run;
}

#ifndef QRES_SMALL
/*
 * The pages whose signals a page may read. Of new references, those are only
 * the linear predictors, except in the second search of level 2.
 */
static unsigned list_signal_pages(void *context, uint32_t index,
                                  uint32_t inputs[QRES_REFERENCES_MAX]) {
    const struct qres_encoder *encoder = ((struct coding *)context)->encoder;
    uint32_t own = index % encoder->schema.column_count;
    const struct qres_column *column = &encoder->schema.columns[own];
    unsigned count = encoder->is_relinked && encoder->plans != NULL &&
                             encoder->level != QRES_LEVEL_BEST
                         ? encoder->plans[own].signal_count
                         : column->reference_count;

    for (unsigned i = 0; i < count; i++) {
        inputs[i] = index - own + column->references[i];
    }
    return count;
}
#endif

/* Columns of each depth, after those that they refer to. */
static void run_by_depth(struct coding *coding, qres_task *task,
                         uint32_t count) {
#ifndef QRES_SMALL
    const struct qres_encoder *encoder = coding->encoder;
    const struct task_graph graph = {task, list_signal_pages, coding, count};

    coding->depth = ANY_DEPTH;
    if (encoder->run_graph != NULL &&
        encoder->run_graph(&encoder->crew, &graph) == QRES_OK) {
        return;
    }
#endif
    for (coding->depth = 0; coding->depth <= QRES_DEPTH_MAX; coding->depth++) {
        crew_run(&coding->encoder->crew, task, coding, count);
    }
}

/* Front ends of new columns, and with them references of all. */
static int know_columns(struct coding *coding) {
    struct qres_encoder *encoder = coding->encoder;
    int error = QRES_OK;

    if (!all_known(encoder)) {
        crew_run(&encoder->crew, know, coding, encoder->schema.column_count);
        if (!encoder->no_cross) {
            error = qres_encoder_link(encoder, &encoder->ring[coding->group]);
        }
        encoder->linked = 1;
        encoder->schema_due = 1;
    }
    qres_encoder_gather(encoder);
    return error;
}

/* Whether the first row group has a page of a method. */
static int has_method(const struct qres_encoder *encoder, unsigned method) {
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        if (encoder->streams[i].column.type != QRES_TYPE_BYTES &&
            (encoder->ring[0].slots[i].memory[0] & 15) == method) {
            return 1;
        }
    }
    return 0;
}

/*
 * Without its own methods, a file of level archive would pass for one of level
 * quick. It then states one default null sentinel (spec/format.md 4.1).
 */
static void mark_level(struct qres_encoder *encoder) {
    if (encoder->format < QRES_FORMAT_QUICK ||
        has_method(encoder, QRES_METHOD_TRANSFORMED) ||
        has_method(encoder, QRES_METHOD_LANES)) {
        return;
    }
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        enum qres_type type = (enum qres_type)encoder->streams[i].column.type;
        struct qres_front *front = &encoder->ring[0].slots[i].front;

        if (type != QRES_TYPE_BYTES && !front->has_missing) {
            front->has_missing = 1;
            front->missing = qres_type_missing(type);
            return;
        }
    }
}

/*
 * The magic precedes all pages, so the first row group decides the version, and
 * later ones use no method that requires a higher one.
 */
static void settle_format(struct qres_encoder *encoder) {
    int is_transformed = has_method(encoder, QRES_METHOD_TRANSFORMED);
    int is_restricted = 0;

    if (is_transformed && encoder->format < QRES_FORMAT_TRANSFORMS) {
        encoder->format = QRES_FORMAT_TRANSFORMS;
    }
    if (encoder->format < QRES_FORMAT_TRANSFORMS) {
        is_restricted = encoder->plans != NULL;
        encoder->plans = NULL;
        if (!has_method(encoder, QRES_METHOD_SWIFT)) {
            is_restricted |= encoder->is_swift;
            encoder->is_swift = 0;
        } else if (encoder->format < QRES_FORMAT_SWIFT) {
            encoder->format = QRES_FORMAT_SWIFT;
        }
    }
    if (encoder->effort->quick_share != 0) {
        /* Leaves may be quick pages too. */
        if (is_transformed || has_method(encoder, QRES_METHOD_QUICK)) {
            encoder->format = QRES_FORMAT_QUICK;
        } else if (encoder->format < QRES_FORMAT_QUICK) {
            encoder->effort->quick_share = 0;
            is_restricted = 1;
        }
        mark_level(encoder);
    }
    for (uint32_t g = 1; is_restricted && g < encoder->gathered; g++) {
        for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
            encoder->ring[g].slots[i].coded = 0;
        }
    }
}

/* `*is_foreseen`: the pages of the remaining groups were coded side by side. */
static int settle_group(struct coding *coding, int *is_foreseen) {
    struct qres_encoder *encoder = coding->encoder;
    uint32_t count = encoder->schema.column_count;
    int error;

    if (!*is_foreseen && all_known(encoder)) {
        qres_encoder_gather(encoder);
        run_by_depth(coding, foresee,
                     (encoder->gathered - coding->group) * count);
        *is_foreseen = 1;
    }
    error = know_columns(coding);
    if (error != QRES_OK) {
        return error;
    }
    run_by_depth(coding, settle, count);
    encoder->is_relinked = 0;
    error = check_group(encoder, &encoder->ring[coding->group]);
    if (error == QRES_OK && encoder->magic_due && coding->group == 0) {
        settle_format(encoder);
    }
    return error;
}

int qres_encoder_code(struct qres_encoder *encoder) {
    struct coding coding = {encoder, 0, 0};
    int is_foreseen = encoder->gathered == 1;
    int error = QRES_OK;

    QRES_ASSERT(encoder->gathered >= 1 &&
                encoder->gathered <= encoder->ring_size);
    QRES_ASSERT(encoder->out_end == 0);
    for (; error == QRES_OK && coding.group < encoder->gathered;
         coding.group++) {
        if (encoder->is_pipeline) {
            qres_encoder_code_pipeline(encoder, &encoder->ring[coding.group]);
            error = check_group(encoder, &encoder->ring[coding.group]);
        } else {
            error = settle_group(&coding, &is_foreseen);
        }
    }
    if (error != QRES_OK) {
        encoder->gathered = (uint16_t)(coding.group - 1);
    }
    return error;
}
