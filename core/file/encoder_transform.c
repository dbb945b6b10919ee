/*
 * encoder_transform.c: replaces pages by transformed pages that are smaller.
 *
 * Module: file. Spec: spec/transforms.md.
 */
#include "encoder.h"

#include <string.h>

#define SMALL_ROWS     512
#define LONG_ROWS      (QRES_ROWS_MAX / 4 * 3)
#define SMALL_CELLS    (1 << 15)
#define LARGE_CELLS    (1 << 20)
#define SCREENED_SHARE 5  /* that a page must save after a screening */
#define SAVING_MIN     12 /* bytes: less is not worth a newer format */

/* Kept in the workbench, because stack frames are small. */
struct page_trial {
    struct qres_transform_input input;
    struct qres_page_output output;
    struct slot *slot;
    size_t size;
    size_t saved;     /* bytes of the schema that only an ordinary page needs */
    size_t best_size; /* of the slot's page, including those bytes */
    const struct qres_encoder *encoder;
    struct step_tree tree;
};

_Static_assert(sizeof(struct page_trial) <= PAGE_TRIAL_SIZE, "workbench");

static int may_transform(const struct qres_encoder *encoder,
                         const struct gathered *group) {
    return group->row_count >= QRES_TRANSFORM_ROWS_MIN &&
           group->row_count <=
               QRES_TRANSFORM_ROWS_MAX(encoder->schema.column_count);
}

/* The mean size of a page, roughly, from the signals that linked the columns.
 */
static uint32_t estimate_page_size(const struct qres_encoder *encoder,
                                   const struct gathered *group) {
    enum { PROBES = 64 };
    size_t rows =
        group->row_count < QRES_LINK_ROWS ? group->row_count : QRES_LINK_ROWS;
    uint32_t count = encoder->schema.column_count;
    uint64_t bits = 0;

    QRES_ASSERT(count != 0);
    for (uint32_t i = 0; i < count; i++) {
        for (size_t j = 0; j < PROBES; j++) {
            bits += qres_bit_length64(
                qres_zigzag(group->slots[i].signal[j * rows / PROBES]));
        }
    }
    return (uint32_t)(bits * group->row_count / PROBES / 8 / count);
}

/* A row group of the default length is taken to be followed by more. */
void qres_encoder_adapt(const struct qres_encoder *encoder,
                        const struct gathered *group) {
    struct effort *effort = encoder->effort;
    uint8_t quick_share = effort->quick_share; /* depends on the format */
    int is_full =
        group->row_count >= (uint32_t)QRES_ROWS_DEFAULT_AT(encoder->level);
    uint32_t cells = group->row_count * encoder->schema.column_count;
    unsigned kind = 0;

    if (cells > LARGE_CELLS / (is_full ? 4u : 1u)) {
        kind = effort->large_kind;
    } else if (cells <= SMALL_CELLS && group->row_count < SMALL_ROWS &&
               group->row_count < encoder->rows) {
        kind = effort->small_kind;
    }
    if (kind != 0) {
        *effort = qres_efforts[kind];
        effort->quick_share = quick_share;
    }
}

void qres_encoder_relate(struct qres_encoder *encoder,
                         const struct gathered *group) {
    uint32_t count = encoder->schema.column_count;
    const int64_t **cells = encoder->benches[0].work;
    uint8_t *is_text = (uint8_t *)(cells + count);
    struct qres_transform_table table = {encoder->schema.columns,
                                         encoder->plans,
                                         cells,
                                         count,
                                         group->row_count,
                                         0,
                                         encoder->blob_max == 0,
                                         encoder->effort->is_brief};
    uint32_t size_min =
        encoder->effort->small_share != 0
            ? estimate_page_size(encoder, group) / encoder->effort->small_share
            : 0;

    qres_encoder_adapt(encoder, group);
    table.is_thorough = encoder->effort->is_thorough;
    for (uint32_t i = 0; i < count; i++) {
        cells[i] = group->slots[i].cells;
        is_text[i] = encoder->streams[i].is_text;
        encoder->streams[i].size_min = encoder->streams[i].given ? 0 : size_min;
        encoder->plans[i] = (struct qres_transform_plan){
            .signal_count = table.columns[i].reference_count};
    }
    if (may_transform(encoder, group)) {
        qres_transform_relate_with(&table, encoder->effort, is_text,
                                   encoder->benches[0].transform_work);
    }
}

/* Decodes the trial for its signal, and compares the cells. */
static int is_restored(struct page_trial *trial,
                       const struct workbench *bench) {
    const struct qres_page_input *page = &trial->input.page;
    struct qres_page_output *output = &trial->output;

    output->column = page->column;
    output->count = page->count;
    output->links = page->links;
    output->links.signal = bench->signal;
    output->cells =
        (int64_t *)(void *)(bench->transform_work +
                            QRES_TRANSFORM_DECODE_SIZE(page->count));
    return qres_transform_decode(output, &trial->input.context, bench->trial,
                                 trial->size) == QRES_OK &&
           memcmp(output->cells, page->cells,
                  page->count * sizeof *page->cells) == 0;
}

static size_t raw_size(const struct page_trial *trial) {
    const struct qres_page_input *page = &trial->input.page;

    return page->count * qres_type_width((enum qres_type)page->column->type);
}

/* Transformed pages decode more slowly, so they must save a share. */
static size_t size_limit(const struct page_trial *trial) {
    const struct qres_transform_input *input = &trial->input;
    size_t raw = raw_size(trial);
    size_t limit = input->rival_size + trial->saved;
    size_t margin =
        SAVING_MIN + limit / (input->is_thorough || input->plan.is_promising
                                  ? trial->encoder->effort->page_share
                                  : SCREENED_SHARE);

    limit = limit > margin ? limit - margin : 0;
    return limit < raw ? limit : raw;
}

/* Encodes a page of at most `limit` bytes by trial->tree, or by a search if
 * that is empty. Returns 1 if it is better, and then replaces the slot's. */
static int replace_page(struct page_trial *trial, size_t limit,
                        const struct workbench *bench) {
    const struct qres_encoder *encoder = trial->encoder;
    struct slot *slot = trial->slot;
    size_t rival_size = trial->input.rival_size + trial->saved;
    struct qres_writer out;

    qres_writer_init(&out, bench->trial, limit);
    if (qres_transform_encode_tree(&trial->input, encoder->effort,
                                   encoder->has_plan ? &trial->tree : NULL,
                                   &out) != QRES_OK ||
        out.position >= trial->best_size) {
        return 0;
    }
    trial->size = out.position;
    if (!is_restored(trial, bench)) {
        slot->mended = 1;
        return 0;
    }
    memcpy(slot->memory, bench->trial, trial->size);
    memcpy(slot->signal, bench->signal,
           trial->input.page.count * sizeof *slot->signal);
    slot->saving = rival_size > trial->size ? rival_size - trial->size : 0;
    slot->size = trial->size;
    trial->best_size = trial->size;
    return 1;
}

/* Returns 1 if a search finds a better page, which replaces the slot's. */
static int improve_slot(struct page_trial *trial,
                        const struct workbench *bench) {
    trial->tree.size = 0;
    if (!replace_page(trial, size_limit(trial), bench)) {
        return 0;
    }
    *bench->tree = trial->tree;
    return 1;
}

/*
 * The search prunes by the sizes of its leaves, so better leaves can lead to a
 * worse tree. Level 2 therefore also searches with the default level's leaves.
 */
static int improve_as_archive(const struct qres_encoder *encoder,
                              struct page_trial *trial,
                              const struct workbench *bench) {
    struct qres_page_input *page = &trial->input.page;
    uint8_t *bytes = trial->slot->memory;
    struct qres_page_summary rival;

    page->level = QRES_LEVEL_ARCHIVE;
    page->links.signal = NULL;
    if (qres_page_encode(page, bench->work, bench->trial, encoder->page_max,
                         &rival) != QRES_OK) {
        return 0;
    }
    trial->input.rival_size = rival.size;
    if (!improve_slot(trial, bench)) {
        return 0;
    }
    /* An append continues at the level that the page records. */
    bytes[1] = (uint8_t)(qres_transform_operands(bytes, trial->size) |
                         (unsigned)QRES_LEVEL_BEST << QRES_REFERENCES_MAX);
    return 1;
}

/*
 * Searches again without the steps that decode slowest, and keeps the result if
 * it is only a little larger.
 */
static void avoid_slow_steps(struct page_trial *trial,
                             const struct workbench *bench) {
    enum { SLOW = 1 << QRES_TRANSFORM_GRID | 1 << QRES_TRANSFORM_KEY };
    const struct slot *slot = trial->slot;
    unsigned share = trial->encoder->effort->slow_step_share;

    if (share != 0 &&
        (qres_transform_steps(slot->memory, slot->size) & SLOW) != 0) {
        trial->best_size += trial->best_size / share + SAVING_MIN;
        trial->input.skipped_steps = SLOW;
        (void)improve_slot(trial, bench);
    }
}

/*
 * A formula makes a reader decode the pages of its operands, so in a long page
 * it must save a third against a tree without it and the linear predictors.
 */
static void avoid_formulas(struct page_trial *trial,
                           const struct workbench *bench) {
    enum { FORMULA = 1 << QRES_TRANSFORM_FORMULA };
    const struct slot *slot = trial->slot;
    struct qres_transform_plan *plan = &trial->input.plan;
    uint8_t signal_count = plan->signal_count;

    if (trial->encoder->effort->prices_formulas &&
        trial->input.page.count >= LONG_ROWS &&
        (qres_transform_steps(slot->memory, slot->size) & FORMULA) != 0 &&
        slot->size > slot->saving / 2) {
        trial->best_size = slot->size + slot->size / 2;
        trial->input.skipped_steps = FORMULA;
        plan->signal_count = 0;
        plan->signal_count = improve_slot(trial, bench) ? 0 : signal_count;
    }
}

static int search_slot(struct page_trial *trial,
                       const struct workbench *bench) {
    const struct qres_encoder *encoder = trial->encoder;
    int is_improved = improve_slot(trial, bench);

    if (encoder->level == QRES_LEVEL_BEST) {
        is_improved |= improve_as_archive(encoder, trial, bench);
    }
    if (is_improved) {
        avoid_slow_steps(trial, bench);
        avoid_formulas(trial, bench);
    }
    return is_improved;
}

static struct page_trial *begin_trial(const struct qres_encoder *encoder,
                                      const struct gathered *group,
                                      uint32_t index,
                                      const struct qres_page_input *page,
                                      const struct workbench *bench) {
    struct page_trial *trial = bench->page_trial;
    struct qres_transform_input *input = &trial->input;
    const struct qres_column *column = page->column;

    memset(trial, 0, offsetof(struct page_trial, tree));
    trial->slot = &group->slots[index];
    trial->encoder = encoder;
    input->page = *page;
    input->is_thorough = encoder->effort->is_thorough;
    input->plan = encoder->plans[index];
    input->context.page_work = bench->work;
    input->context.work = bench->transform_work;
    for (unsigned i = 0; i < column->reference_count; i++) {
        input->context.cells[i] = group->slots[column->references[i]].cells;
        input->context.types[i] =
            encoder->schema.columns[column->references[i]].type;
    }
    return trial;
}

int qres_encoder_transform(const struct qres_encoder *encoder,
                           const struct gathered *group, uint32_t index,
                           const struct qres_page_input *page, size_t saved,
                           const struct workbench *bench) {
    const struct page_plan *plan =
        encoder->has_plan ? qres_encoder_plan_find(encoder, index) : NULL;
    const struct slot *slot = &group->slots[index];
    struct page_trial *trial;
    int is_improved;

    if (!may_transform(encoder, group) || slot->error != QRES_OK) {
        return 0;
    }
    trial = begin_trial(encoder, group, index, page, bench);
    trial->saved = saved;
    trial->best_size = slot->size + saved;
    trial->input.rival_size = slot->size;
    is_improved = trial->best_size > SAVING_MIN + 1 &&
                  trial->best_size >= encoder->streams[index].size_min &&
                  search_slot(trial, bench);
    if (encoder->has_plan) { /* then one thread has the column */
        encoder->plans[index].signal_count = trial->input.plan.signal_count;
    }
    /* A search can miss the plan's steps, and later pages would lack them. */
    if (plan != NULL && plan->tree.size != 0 &&
        slot->planned_size < slot->size &&
        qres_encoder_apply_tree(encoder, group, index, page, bench)) {
        *bench->tree = plan->tree;
        return 1;
    }
    return is_improved;
}

int qres_encoder_apply_tree(const struct qres_encoder *encoder,
                            const struct gathered *group, uint32_t index,
                            const struct qres_page_input *page,
                            const struct workbench *bench) {
    const struct page_plan *plan = qres_encoder_plan_find(encoder, index);
    struct page_trial *trial;

    if (encoder->plans == NULL || !may_transform(encoder, group)) {
        return 0;
    }
    trial = begin_trial(encoder, group, index, page, bench);
    trial->tree = plan->tree;
    trial->best_size = trial->slot->coded ? trial->slot->size : SIZE_MAX;
    trial->input.plan.is_promising = 1;
    trial->input.rival_size =
        (size_t)((uint64_t)plan->rival_size * page->count / plan->rows);
    return replace_page(trial, raw_size(trial), bench);
}
