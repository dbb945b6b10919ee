/*
 * encoder_pipeline.c: the row groups of levels standard and archive.
 *
 * Module: file. Spec: spec/pipeline.md 5 (informative).
 *
 * Every column gets a pipeline page. A quick page is its rival, and so is a
 * searched tree if a change of the column costs more bits than the level's
 * threshold. Pages read only the cells of other columns, so they are encoded in
 * any order.
 */
#include "encoder.h"

#include "qres/hash.h"

#include <string.h>

#define ROWS_FACTOR     4    /* between row groups that share their relations */
#define GROWTH_SHARE    4    /* by which a row's bytes may then rise */
#define FLOAT_SIZE_MIN  512  /* bytes of a page that may become ordinary */
#define TREE_WINDOW_MIN 4096 /* rows that can show what a search saves */
#define FLOAT_BITS_MIN  19   /* per change, of floats that may have segments */
#define WINDOW_ROWS     512  /* that show whether they do */
#define SEARCH_SHARE    32   /* that a search must save to be repeated */
#define WIDE_COLUMNS    32   /* of a table whose constant pages add up */

/* Rows times bytes of a page that is worth the fixed cost of a search. */
#define SEARCH_WEIGHT_MIN ((uint64_t)2 << 20)

#define STEP_BIT(kind) (1u << QRES_TRANSFORM_##kind)
#define INTEGER_STEPS                                                          \
    (STEP_BIT(DECIMAL) | STEP_BIT(GRID) | STEP_BIT(DICTIONARY) |               \
     STEP_BIT(FORMULA))

struct row_group {
    struct qres_encoder *encoder;
    const struct gathered *group;
};

/* Kept in the workbench, because stack frames are small. */
struct page_job {
    struct qres_transform_input input;
    struct qres_transform_input part; /* of the rows */
    struct qres_page_output output;
    struct qres_page_summary summary;
    struct qres_column column; /* of an ordinary page */
    const struct qres_encoder *encoder;
    struct workbench *bench;
    struct slot *slot;
};

_Static_assert(SEARCH_WEIGHT_MIN > sizeof(int64_t) * QRES_TRANSFORM_ROWS_MIN *
                                       QRES_TRANSFORM_ROWS_MIN,
               "a searched page has enough rows");
_Static_assert(sizeof(struct page_job) <= PAGE_TRIAL_SIZE, "workbench");

/* ---- pages --------------------------------------------------------------- */

/* Decodes a page of steps, and makes it the slot's if it restores the cells. */
static int adopt_page(struct page_job *job, const struct qres_writer *page) {
    const struct qres_page_input *input = &job->input.page;
    struct workbench *bench = job->bench;

    job->output = (struct qres_page_output){
        .column = input->column,
        .cells = (int64_t *)(void *)(bench->transform_work +
                                     QRES_TRANSFORM_DECODE_SIZE(input->count)),
        .count = input->count,
        .links = input->links};
    if (job->encoder->checks &&
        (qres_transform_decode_ordered(&job->output, &job->input.context,
                                       &bench->order, page->data,
                                       page->position) != QRES_OK ||
         memcmp(job->output.cells, input->cells,
                input->count * sizeof *input->cells) != 0)) {
        job->slot->mended = 1;
        return 0;
    }
    memcpy(job->slot->memory, page->data, page->position);
    job->slot->size = page->position;
    return 1;
}

/* Searches a tree of at most `size` bytes. Returns its size, or 0. */
static size_t find_tree(struct page_job *job,
                        struct qres_transform_input *input, size_t size) {
    /* Pipeline pages have no signals for the leaves to read. */
    input->plan.signal_count = 0;
    input->plan.is_promising = 1;
    input->page.level = QRES_LEVEL_ARCHIVE;
    return qres_transform_encode_with(input, job->encoder->effort, 0,
                                      job->bench->trial, size, &size) == QRES_OK
               ? size
               : 0;
}

/* Whether a search beats the pipeline in the middle eighth of a long page. */
static int is_tree_promising(struct page_job *job) {
    struct qres_transform_input *part = &job->part;
    struct key_order *order = &job->bench->order;
    size_t count = job->input.page.count / 8;
    size_t first = 4 * count;
    struct qres_writer page;

    if (count < TREE_WINDOW_MIN) {
        return 1;
    }
    *part = job->input;
    part->page.count = count;
    part->page.cells += first;
    for (unsigned i = 0; i < part->page.column->reference_count; i++) {
        part->context.cells[i] += first;
    }
    qres_writer_init(&page, job->bench->trial, job->encoder->page_max);
    order->key = 0;
    if (qres_pipeline_encode(part, job->encoder->effort, order, &page) !=
        QRES_OK) {
        page.position = 0;
    }
    order->key = 0;
    return find_tree(job, part, page.position - page.position / SEARCH_SHARE) !=
           0;
}

/* Returns 1 if a search saves enough to be repeated in the next row group. */
static int search_tree(struct page_job *job) {
    size_t size = job->slot->size;
    struct qres_writer page = {.data = job->bench->trial};

    if (is_tree_promising(job)) {
        page.position = find_tree(
            job, &job->input, size - size / job->encoder->effort->page_share);
    }
    if (page.position == 0) {
        return 0;
    }
    /* An append continues at the level that the page records. */
    if (job->encoder->level == QRES_LEVEL_STANDARD) {
        page.data[1] =
            (uint8_t)qres_transform_operands(page.data, page.position);
    }
    return adopt_page(job, &page) && page.position < size - size / SEARCH_SHARE;
}

/* A quick, raw or constant page. Returns 0 if it needs more than `limit`. */
static int put_quick_page(struct page_job *job, struct stream_column *stream,
                          size_t limit) {
    struct qres_page_input *input = &job->input.page;
    struct slot *slot = job->slot;

    input->level = QRES_LEVEL_QUICK;
    if (qres_page_encode(input, job->bench->work, job->bench->trial, limit,
                         &job->summary) != QRES_OK) {
        return 0;
    }
    memcpy(slot->memory, job->bench->trial, job->summary.size);
    slot->size = job->summary.size;
    qres_encoder_check_slot(job->encoder, stream, slot, input, job->bench);
    return 1;
}

static int put_pipeline_page(struct page_job *job) {
    const struct qres_page_input *input = &job->input.page;
    size_t width = qres_type_width((enum qres_type)input->column->type);
    size_t limit = input->count * width;
    struct qres_writer page;

    /* A constant page is faster, but has a sample of the full width. */
    if (memcmp(input->cells, input->cells + 1,
               (input->count - 1) * sizeof *input->cells) == 0) {
        if (job->encoder->schema.column_count < WIDE_COLUMNS ||
            input->count >= TREE_WINDOW_MIN) {
            return 0;
        }
        job->input.plan.keys[0] = 0;
        limit = width;
    }
    qres_writer_init(&page, job->bench->trial, limit);
    return qres_pipeline_encode(&job->input, job->encoder->effort,
                                &job->bench->order, &page) == QRES_OK &&
           adopt_page(job, &page);
}

/* Returns the size of an ordinary page of some rows, which is in bench->trial.
 * It has its own transform, and no references. */
static size_t try_ordinary_page(struct page_job *job, size_t first,
                                size_t count) {
    const struct qres_page_input *whole = &job->input.page;
    const struct qres_page_input input = {.column = &job->column,
                                          .cells = whole->cells + first,
                                          .count = count,
                                          .level = QRES_LEVEL_ARCHIVE,
                                          .is_brief = 1};

    job->column = *whole->column;
    job->column.reference_count = 0;
    qres_front_detect((enum qres_type)job->column.type, input.cells, count,
                      &job->column.front, job->bench->spare, job->bench->work);
    job->column.front.alphabet = NULL;
    job->column.front.alphabet_count = 0;
    return qres_page_encode_with(&input, job->encoder->effort, job->bench->work,
                                 job->bench->trial, job->encoder->page_max,
                                 &job->summary) == QRES_OK
               ? job->summary.size
               : SIZE_MAX;
}

/*
 * Only ordinary pages follow a computed curve, or series that were normalised
 * one by one. They are slow, so a window must first save a quarter.
 */
static void put_float_page(struct page_job *job, struct stream_column *stream) {
    struct qres_page_input *input = &job->input.page;
    struct slot *slot = job->slot;
    size_t count = input->count;
    size_t size;

    if (try_ordinary_page(job, (count - WINDOW_ROWS) / 2, WINDOW_ROWS) >
        slot->size * 3 / 4 * WINDOW_ROWS / count) {
        return;
    }
    size = try_ordinary_page(job, 0, count);
    if (size > slot->size - slot->size / 8) {
        return;
    }
    memcpy(slot->memory, job->bench->trial, size);
    slot->size = size;
    slot->changed = 1;
    stream->column = job->column;
    memset(&job->encoder->plans[stream - job->encoder->streams], 0,
           sizeof job->input.plan);
    qres_encoder_check_slot(job->encoder, stream, slot, input, job->bench);
}

/* Whether the pipeline found some order in floats, but no small integers. */
static int has_costly_floats(const struct page_job *job,
                             const struct stream_column *stream, unsigned steps,
                             size_t changes) {
    enum qres_type type = (enum qres_type)stream->column.type;
    const struct slot *slot = job->slot;
    size_t count = job->input.page.count;

    if (type < QRES_TYPE_F32 || stream->given || count < WINDOW_ROWS ||
        slot->size < FLOAT_SIZE_MIN ||
        slot->size > count * qres_type_width(type) * 3 / 4) {
        return 0;
    }
    return 8 * slot->size > FLOAT_BITS_MIN * changes ||
           (steps & INTEGER_STEPS) == 0;
}

static void put_rivals(struct page_job *job, struct stream_column *stream) {
    const struct qres_page_input *input = &job->input.page;
    const struct slot *slot = job->slot;
    size_t changes = qres_pipeline_changes(input->cells, input->count);
    unsigned steps = qres_transform_steps(slot->memory, slot->size);
    int has_floats = has_costly_floats(job, stream, steps, changes);

    (void)put_quick_page(job, stream, slot->size - 1);
    if (!stream->is_searched_in_vain &&
        (uint64_t)input->count * slot->size >= SEARCH_WEIGHT_MIN &&
        8 * slot->size > job->encoder->effort->search_bits * changes) {
        stream->is_searched_in_vain = !search_tree(job);
    }
    if (has_floats) {
        put_float_page(job, stream);
    }
}

/* Task: the page of one column. */
static void put_page(void *context, uint32_t index, uint32_t worker) {
    const struct qres_encoder *encoder = ((struct row_group *)context)->encoder;
    const struct gathered *group = ((struct row_group *)context)->group;
    struct stream_column *stream = &encoder->streams[index];
    struct workbench *bench = &encoder->benches[worker];
    struct page_job *job = bench->page_trial;

    if (stream->column.type == QRES_TYPE_BYTES) {
        return;
    }
    job->encoder = encoder;
    job->bench = bench;
    job->slot = &group->slots[index];
    qres_encoder_page_input(encoder, group, index, &job->input.page);
    qres_encoder_transform_input(encoder, group, index, bench, &job->input);
    job->input.page.links.signal = NULL;
    if (group->row_count <=
            QRES_TRANSFORM_ROWS_MAX(encoder->schema.column_count) &&
        put_pipeline_page(job)) {
        if (job->slot->size > sizeof(int64_t)) {
            put_rivals(job, stream);
        }
    } else if (!put_quick_page(job, stream, encoder->page_max)) {
        job->slot->error = QRES_E_ARG;
    }
    qres_encoder_finish_slot(encoder, group, index);
}

/* Returns the Q8 bytes per row of all pages but those of type bytes. */
static uint32_t put_pages(struct qres_encoder *encoder,
                          const struct gathered *group) {
    struct row_group task = {encoder, group};
    uint64_t size = 0;

    for (uint32_t i = 0; i < crew_size(&encoder->crew); i++) {
        encoder->benches[i].order.key = 0;
    }
    crew_run(&encoder->crew, put_page, &task, encoder->schema.column_count);
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        if (encoder->streams[i].column.type != QRES_TYPE_BYTES) {
            size += group->slots[i].size;
        }
    }
    return (uint32_t)(256 * size / group->row_count);
}

/* ---- relations ----------------------------------------------------------- */

static uint32_t hash_relations(const struct qres_encoder *encoder) {
    uint32_t hash = 0;

    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        const struct qres_column *column = &encoder->streams[i].column;

        hash = qres_crc32c(hash, &column->reference_count, 1);
        for (unsigned r = 0; r < column->reference_count; r++) {
            uint8_t bytes[2];

            qres_store16(bytes, column->references[r]);
            hash = qres_crc32c(hash, bytes, sizeof bytes);
        }
    }
    return hash;
}

/* Finds the references of all columns. Returns 1 if they have changed. */
static int relate_columns(struct qres_encoder *encoder,
                          const struct gathered *group) {
    uint32_t before = hash_relations(encoder);

    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        encoder->streams[i].column.reference_count = 0;
        encoder->streams[i].is_searched_in_vain = 0;
    }
    qres_encoder_gather(encoder);
    qres_encoder_relate(encoder, group);
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        encoder->streams[i].column = encoder->schema.columns[i];
    }
    encoder->linked = 1;
    encoder->related_rows = group->row_count;
    if (hash_relations(encoder) == before) {
        return 0;
    }
    encoder->schema_due = 1;
    return 1;
}

void qres_encoder_code_pipeline(struct qres_encoder *encoder,
                                const struct gathered *group) {
    int is_new = !encoder->no_cross &&
                 (!encoder->linked ||
                  group->row_count / ROWS_FACTOR > encoder->related_rows);
    uint32_t limit = encoder->row_bytes_q8;
    uint32_t row_bytes;

    if (is_new) {
        (void)relate_columns(encoder, group);
    }
    qres_encoder_gather(encoder);
    row_bytes = put_pages(encoder, group);
    /* A short last row group costs more per row, and says nothing. */
    if (!is_new && (encoder->no_cross ||
                    group->row_count < encoder->related_rows / ROWS_FACTOR)) {
        return;
    }
    /* Rows that have become more costly may have other relations. */
    if (!is_new && row_bytes > limit + limit / GROWTH_SHARE) {
        is_new = 1;
        if (relate_columns(encoder, group)) {
            row_bytes = put_pages(encoder, group);
        }
    }
    encoder->row_bytes_q8 = is_new || row_bytes < limit ? row_bytes : limit;
}
