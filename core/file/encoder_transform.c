/*
 * encoder_transform.c: replaces pages by transformed pages that are smaller.
 *
 * Module: file. Spec: spec/transforms.md.
 */
#include "encoder.h"

#include <string.h>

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
};

_Static_assert(sizeof(struct page_trial) <= PAGE_TRIAL_SIZE, "workbench");

static int may_transform(const struct qres_encoder *encoder,
                         const struct gathered *group) {
    return group->row_count >= QRES_TRANSFORM_ROWS_MIN &&
           group->row_count <=
               QRES_TRANSFORM_ROWS_MAX(encoder->schema.column_count);
}

void qres_encoder_relate(struct qres_encoder *encoder,
                         const struct gathered *group) {
    uint32_t count = encoder->schema.column_count;
    const int64_t **cells = encoder->benches[0].work;
    uint8_t *is_text = (uint8_t *)(cells + count);
    const struct qres_transform_table table = {
        .columns = encoder->schema.columns,
        .plans = encoder->plans,
        .cells = cells,
        .column_count = count,
        .row_count = group->row_count,
        .is_thorough = encoder->effort->is_thorough,
        .keeps_predictors = encoder->blob_max == 0 && !encoder->is_pipeline};

    for (uint32_t i = 0; i < count; i++) {
        cells[i] = group->slots[i].cells;
        is_text[i] = encoder->streams[i].is_text;
        encoder->plans[i] = (struct qres_transform_plan){
            .signal_count = table.columns[i].reference_count};
    }
    if (may_transform(encoder, group) && encoder->is_pipeline) {
        const struct qres_transform_context memory = {
            .page_work = is_text + (count + 7) / 8 * 8,
            .work = encoder->benches[0].transform_work};

        qres_pipeline_relate(&table, encoder->effort, is_text, &memory);
    } else if (may_transform(encoder, group)) {
        qres_transform_relate_with(&table, encoder->effort, is_text,
                                   encoder->benches[0].transform_work);
    }
}

void qres_encoder_transform_input(const struct qres_encoder *encoder,
                                  const struct gathered *group, uint32_t index,
                                  const struct workbench *bench,
                                  struct qres_transform_input *input) {
    const struct qres_column *column = input->page.column;

    input->context = (struct qres_transform_context){
        .page_work = bench->work, .work = bench->transform_work};
    for (unsigned i = 0; i < column->reference_count; i++) {
        input->context.cells[i] = group->slots[column->references[i]].cells;
        input->context.types[i] =
            encoder->schema.columns[column->references[i]].type;
    }
    input->plan = encoder->plans[index];
    input->rival_size = 0;
    input->is_thorough = encoder->effort->is_thorough;
    input->skipped_steps = 0;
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

/* Returns 1 if a search finds a better page, which replaces the slot's. */
static int improve_slot(struct page_trial *trial,
                        const struct workbench *bench) {
    struct slot *slot = trial->slot;

    if (qres_transform_encode_with(&trial->input, trial->encoder->effort, 0,
                                   bench->trial, size_limit(trial),
                                   &trial->size) != QRES_OK ||
        trial->size >= trial->best_size) {
        return 0;
    }
    if (!is_restored(trial, bench)) {
        slot->mended = 1;
        return 0;
    }
    memcpy(slot->memory, bench->trial, trial->size);
    memcpy(slot->signal, bench->signal,
           trial->input.page.count * sizeof *slot->signal);
    slot->size = trial->size;
    trial->best_size = trial->size;
    return 1;
}

/*
 * The search prunes by the sizes of its leaves, so better leaves can lead to a
 * worse tree. Level 2 therefore also searches with the leaves of level archive.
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

int qres_encoder_transform(const struct qres_encoder *encoder,
                           const struct gathered *group, uint32_t index,
                           const struct qres_page_input *page, size_t saved,
                           const struct workbench *bench) {
    struct page_trial *trial = bench->page_trial;
    struct slot *slot = &group->slots[index];
    int is_improved;

    if (!may_transform(encoder, group) || slot->error != QRES_OK ||
        slot->size + saved <= SAVING_MIN + 1) {
        return 0;
    }
    memset(trial, 0, sizeof *trial);
    trial->input.page = *page;
    qres_encoder_transform_input(encoder, group, index, bench, &trial->input);
    trial->input.rival_size = slot->size;
    trial->slot = slot;
    trial->encoder = encoder;
    trial->saved = saved;
    trial->best_size = slot->size + saved;
    is_improved = improve_slot(trial, bench);
    if (encoder->level == QRES_LEVEL_BEST) {
        is_improved |= improve_as_archive(encoder, trial, bench);
    }
    return is_improved;
}
