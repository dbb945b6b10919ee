/*
 * encoder_transform.c: replaces pages by transformed pages that are smaller.
 *
 * Module: file. Spec: spec/transforms.md.
 */
#include "encoder.h"

#include <string.h>

#define THOROUGH_CELLS (1 << 20)
#define SAVING_MIN     12 /* bytes: less is not worth a newer format */

/* Kept in the workbench, because stack frames are small. */
struct page_trial {
    struct qres_transform_input input;
    struct qres_page_output output;
    struct slot *slot;
    size_t size;
    size_t saved;     /* bytes of the schema that only an ordinary page needs */
    size_t best_size; /* of the slot's page, including those bytes */
};

_Static_assert(sizeof(struct page_trial) <= PAGE_TRIAL_SIZE, "workbench");

/*
 * Slow pages are confined to small tables, which are quick to read anyway. A
 * full row group is taken to be followed by more.
 */
static uint8_t is_thorough(const struct qres_encoder *encoder,
                           const struct gathered *group) {
    uint64_t groups = encoder->group_count + (uint64_t)(group - encoder->ring) +
                      (group->row_count == encoder->rows ? 4 : 1);

    return encoder->level == QRES_LEVEL_BEST ||
           (encoder->transforms == QRES_TRANSFORMS_THOROUGH &&
            groups * group->row_count * encoder->schema.column_count <=
                THOROUGH_CELLS);
}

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
    struct qres_transform_table table = {encoder->schema.columns,
                                         encoder->plans,
                                         cells,
                                         count,
                                         group->row_count,
                                         is_thorough(encoder, group),
                                         encoder->blob_max == 0,
                                         encoder->level == QRES_LEVEL_ARCHIVE};

    for (uint32_t i = 0; i < count; i++) {
        cells[i] = group->slots[i].cells;
        encoder->plans[i] = (struct qres_transform_plan){
            .signal_count = table.columns[i].reference_count};
    }
    if (may_transform(encoder, group)) {
        qres_transform_relate(&table, encoder->benches[0].transform_work);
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

/* Transformed pages decode more slowly, so they must save a share. */
static size_t size_limit(const struct page_trial *trial) {
    const struct qres_transform_input *input = &trial->input;
    size_t raw = input->page.count *
                 qres_type_width((enum qres_type)input->page.column->type);
    size_t limit = input->rival_size + trial->saved;
    size_t margin =
        SAVING_MIN + limit / (input->is_thorough                     ? 128
                              : !input->plan.is_promising            ? 5
                              : input->page.level == QRES_LEVEL_EDGE ? 32
                                                                     : 16);

    limit = limit > margin ? limit - margin : 0;
    return limit < raw ? limit : raw;
}

/* Returns 1 if a search finds a smaller page, which replaces the slot's. */
static int improve_slot(struct page_trial *trial,
                        const struct workbench *bench) {
    struct slot *slot = trial->slot;

    if (qres_transform_encode(&trial->input, bench->trial, size_limit(trial),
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
 * worse tree. Level 2 therefore also repeats the search of the default level.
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
    struct qres_transform_input *input = &trial->input;
    const struct qres_column *column = page->column;
    struct slot *slot = &group->slots[index];
    int is_improved;

    if (!may_transform(encoder, group) ||
        slot->size + saved <= SAVING_MIN + 1 || slot->error != QRES_OK) {
        return 0;
    }
    memset(trial, 0, sizeof *trial);
    trial->slot = slot;
    trial->saved = saved;
    trial->best_size = slot->size + saved;
    input->page = *page;
    input->is_thorough = is_thorough(encoder, group);
    input->plan = encoder->plans[index];
    input->rival_size = slot->size;
    input->context.page_work = bench->work;
    input->context.work = bench->transform_work;
    for (unsigned i = 0; i < column->reference_count; i++) {
        input->context.cells[i] = group->slots[column->references[i]].cells;
        input->context.types[i] =
            encoder->schema.columns[column->references[i]].type;
    }
    is_improved = improve_slot(trial, bench);
    if (encoder->level == QRES_LEVEL_BEST) {
        is_improved |= improve_as_archive(encoder, trial, bench);
    }
    return is_improved;
}
