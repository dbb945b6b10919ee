/*
 * encoder_transform.c: replaces pages by transformed pages that are smaller.
 *
 * Module: file. Spec: spec/transforms.md.
 */
#include "encoder.h"

#include <string.h>

#define THOROUGH_CELLS (1 << 20)
#define FORGONE_SHARE  16 /* later row groups may grow by 1/16 for speed */
#define REPEATED_ROWS  64 /* equal rows that are no coincidence */
#define SAVING_MIN     12 /* bytes: less is not worth a newer format */

/* The share of a page that slow steps must save in a large table. */
#define SLOW_STEP_SHARE 12

/* Kept in the workbench, because stack frames are small. */
struct page_trial {
    struct qres_transform_input input;
    struct qres_page_output output;
    struct slot *slot;
    size_t size;
    size_t saved;     /* bytes of the schema that only an ordinary page needs */
    size_t best_size; /* of the slot's page, including those bytes */
    const struct qres_encoder *encoder;
    const struct gathered *group;
    struct read_rules rules;
    uint64_t cost;         /* of the page last found, without its sources */
    uint64_t sources_cost; /* of those */
    uint64_t best_cost;    /* of the slot's page, with its sources */
    uint32_t price;        /* for qres_transform_encode_priced */
    uint32_t index;        /* of the column */
};

_Static_assert(sizeof(struct page_trial) <= PAGE_TRIAL_SIZE, "workbench");

/*
 * Slow pages are confined to small tables, which are quick to read anyway. A
 * full row group is taken to be followed by more.
 */
uint8_t qres_encoder_is_thorough(const struct qres_encoder *encoder,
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

int qres_encoder_repeats(const int64_t *cells, size_t count) {
    size_t probe = count - count / 8;

    while (probe + REPEATED_ROWS <= count && cells[probe] == cells[probe + 1]) {
        probe++;
    }
    for (size_t i = 0; probe + REPEATED_ROWS <= count && i < probe; i++) {
        if (cells[i] == cells[probe] && cells[i + 1] == cells[probe + 1] &&
            memcmp(cells + i, cells + probe, REPEATED_ROWS * sizeof *cells) ==
                0) {
            return 1;
        }
    }
    return 0;
}

void qres_encoder_relate(struct qres_encoder *encoder,
                         const struct gathered *group) {
    uint32_t count = encoder->schema.column_count;
    const int64_t **cells = encoder->benches[0].work;
    struct qres_transform_table table = {
        encoder->schema.columns,
        encoder->plans,
        cells,
        count,
        group->row_count,
        qres_encoder_is_thorough(encoder, group),
        encoder->blob_max == 0,
        encoder->level == QRES_LEVEL_ARCHIVE};
    uint32_t size_min =
        table.is_brief && !table.is_thorough && table.keeps_predictors
            ? estimate_page_size(encoder, group) / 3
            : 0;

    for (uint32_t i = 0; i < count; i++) {
        cells[i] = group->slots[i].cells;
        encoder->streams[i].steps = 0;
        encoder->streams[i].slow_steps = 0;
        group->slots[i].slow_steps = 0;
        encoder->streams[i].size_min = encoder->streams[i].given ? 0 : size_min;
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
        SAVING_MIN + limit / (input->is_thorough                     ? 128
                              : !input->plan.is_promising            ? 5
                              : input->page.level == QRES_LEVEL_EDGE ? 32
                                                                     : 16);

    limit = limit > margin ? limit - margin : 0;
    return limit < raw ? limit : raw;
}

static int exceeds_limit(const struct page_trial *trial, uint64_t cost) {
    return trial->rules.limit != 0 && cost > trial->rules.limit;
}

/* Whether the page last found is better than the slot's, in size and time. */
static int is_preferred(const struct page_trial *trial) {
    uint64_t cost = trial->cost + trial->sources_cost;
    uint64_t scale = trial->rules.scale;

    return !exceeds_limit(trial, cost) &&
           (scale == 0 || exceeds_limit(trial, trial->best_cost) ||
            trial->size * (scale + cost) <
                trial->best_size * (scale + trial->best_cost));
}

/* Returns 1 if a search finds a better page, which replaces the slot's. */
static int improve_within(struct page_trial *trial,
                          const struct workbench *bench, size_t limit) {
    struct slot *slot = trial->slot;
    size_t rival_size = trial->input.rival_size + trial->saved;

    if (qres_transform_encode_priced(&trial->input, trial->price, bench->trial,
                                     limit, &trial->size) != QRES_OK ||
        (trial->rules.scale == 0 && trial->size >= trial->best_size)) {
        return 0;
    }
    if (!is_restored(trial, bench)) {
        slot->mended = 1;
        return 0;
    }
    trial->cost = qres_transform_cost(&trial->input.context);
    trial->sources_cost = qres_encoder_sources_cost(
        trial->encoder, trial->group, trial->index, bench->trial, trial->size);
    if (!is_preferred(trial)) {
        return 0;
    }
    memcpy(slot->memory, bench->trial, trial->size);
    memcpy(slot->signal, bench->signal,
           trial->input.page.count * sizeof *slot->signal);
    slot->saving = rival_size > trial->size ? rival_size - trial->size : 0;
    slot->size = trial->size;
    slot->cost = trial->cost;
    trial->best_size = trial->size;
    trial->best_cost = trial->cost + trial->sources_cost;
    return 1;
}

static int improve_slot(struct page_trial *trial,
                        const struct workbench *bench) {
    return improve_within(trial, bench, size_limit(trial));
}

/* Searches with a price on time, which rises while pages exceed the limit. */
static int improve_priced(struct page_trial *trial,
                          const struct workbench *bench) {
    uint64_t price =
        1 + ((uint64_t)trial->size << 20) /
                (trial->rules.scale + trial->cost + trial->sources_cost);
    int is_improved = 0;

    for (unsigned round = 0; round < 3; round++, price *= 4) {
        uint64_t limit = trial->best_size + trial->best_size / 4 +
                         (trial->best_cost * price >> 20);

        trial->price = (uint32_t)price;
        trial->cost = 0;
        is_improved |= improve_within(
            trial, bench,
            limit < raw_size(trial) ? (size_t)limit : raw_size(trial));
        if (trial->cost == 0 ||
            !exceeds_limit(trial, trial->cost + trial->sources_cost)) {
            break;
        }
    }
    return is_improved;
}

/* Looks for a faster page if the one last found is slow or has slow sources. */
static int improve_speed(struct page_trial *trial,
                         const struct workbench *bench) {
    uint64_t slow = trial->rules.slow;
    int is_improved = 0;

    if (trial->cost > slow ||
        exceeds_limit(trial, trial->cost + trial->sources_cost)) {
        is_improved = improve_priced(trial, bench);
    }
    if (trial->sources_cost > slow &&
        qres_transform_operands(bench->trial, trial->size) != 0) {
        struct qres_transform_plan plan = trial->input.plan;

        trial->input.plan = (struct qres_transform_plan){
            .signal_count = plan.signal_count, .is_promising = 1};
        is_improved |= improve_priced(trial, bench);
        trial->input.plan = plan;
    }
    trial->price = 0;
    return is_improved;
}

/*
 * An ordinary page reads all its references, which may have become slow since
 * they were chosen. Replaces it by a page that reads none, raw if necessary.
 */
static void detach_slot(struct page_trial *trial,
                        const struct workbench *bench) {
    const struct qres_page_input *page = &trial->input.page;
    enum qres_type type = (enum qres_type)page->column->type;
    struct slot *slot = trial->slot;

    trial->input.plan = (struct qres_transform_plan){.is_promising = 1};
    trial->input.skipped_steps = 1 << QRES_TRANSFORM_SYMBOLS;
    if (!improve_within(trial, bench, raw_size(trial))) {
        slot->memory[0] = QRES_METHOD_RAW;
        slot->size = 1 + raw_size(trial);
        qres_type_store(type, page->cells, page->count, slot->memory + 1,
                        qres_type_width(type));
        memset(slot->signal, 0, page->count * sizeof *slot->signal);
    }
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

/* Tries the steps of the column's first page, and all if those now gain less.
 */
static int improve_as_before(const struct stream_column *stream,
                             struct page_trial *trial,
                             const struct workbench *bench) {
    size_t expected = trial->best_size * stream->share_q8 / 256;
    int is_improved;

    trial->input.skipped_steps = (uint16_t)~stream->steps;
    is_improved = improve_slot(trial, bench);
    if (trial->best_size > expected + expected / 8 + stream->size_min) {
        trial->input.skipped_steps = stream->slow_steps;
        is_improved |= improve_slot(trial, bench);
    }
    return is_improved;
}

/*
 * Searches again without the steps that decode slowest, and keeps the result if
 * it is only a little larger.
 */
static void avoid_slow_steps(struct page_trial *trial,
                             const struct workbench *bench) {
    enum {
        SLOWEST = 1 << QRES_TRANSFORM_SYMBOLS,
        SLOW = SLOWEST | 1 << QRES_TRANSFORM_GRID | 1 << QRES_TRANSFORM_KEY
    };
    struct slot *slot = trial->slot;
    unsigned used = qres_transform_steps(slot->memory, slot->size) & SLOW;

    trial->best_size += trial->best_size / SLOW_STEP_SHARE + SAVING_MIN;
    trial->input.skipped_steps = SLOW;
    if (used != 0 && improve_slot(trial, bench)) {
        slot->slow_steps = SLOW;
        return;
    }
    trial->input.skipped_steps = SLOWEST;
    if ((used & SLOWEST) != 0 && improve_slot(trial, bench)) {
        slot->slow_steps = SLOWEST;
    }
}

static int search_slot(struct page_trial *trial,
                       const struct workbench *bench) {
    const struct qres_encoder *encoder = trial->encoder;
    const struct stream_column *stream = &encoder->streams[trial->index];
    int is_improved = stream->steps != 0
                          ? improve_as_before(stream, trial, bench)
                          : improve_slot(trial, bench);

    if (encoder->level == QRES_LEVEL_BEST) {
        is_improved |= improve_as_archive(encoder, trial, bench);
    }
    if (trial->rules.limit != 0) {
        is_improved |= improve_speed(trial, bench);
    }
    if (is_improved && encoder->is_relinked && trial->rules.limit != 0 &&
        !trial->input.is_thorough) {
        avoid_slow_steps(trial, bench);
    }
    return is_improved;
}

int qres_encoder_transform(const struct qres_encoder *encoder,
                           const struct gathered *group, uint32_t index,
                           const struct qres_page_input *page, size_t saved,
                           const struct workbench *bench) {
    struct page_trial *trial = bench->page_trial;
    struct qres_transform_input *input = &trial->input;
    const struct qres_column *column = page->column;
    struct slot *slot = &group->slots[index];
    const struct stream_column *stream = &encoder->streams[index];
    int is_improved;

    if (!may_transform(encoder, group) || slot->error != QRES_OK) {
        return 0;
    }
    memset(trial, 0, sizeof *trial);
    trial->slot = slot;
    trial->saved = saved;
    trial->encoder = encoder;
    trial->group = group;
    trial->index = index;
    trial->rules = qres_encoder_read_rules(encoder, group, index);
    trial->best_cost = slot->cost;
    trial->best_size = slot->size + saved;
    input->page = *page;
    input->is_thorough = qres_encoder_is_thorough(encoder, group);
    input->plan = encoder->plans[index];
    input->rival_size = slot->size;
    input->skipped_steps = stream->slow_steps;
    input->context.page_work = bench->work;
    input->context.work = bench->transform_work;
    for (unsigned i = 0; i < column->reference_count; i++) {
        input->context.cells[i] = group->slots[column->references[i]].cells;
        input->context.types[i] =
            encoder->schema.columns[column->references[i]].type;
    }
    is_improved = trial->best_size > SAVING_MIN + 1 &&
                  trial->best_size >= stream->size_min &&
                  search_slot(trial, bench);
    if (exceeds_limit(trial, trial->best_cost)) {
        detach_slot(trial, bench);
        return 1;
    }
    return is_improved;
}

static size_t saving_of(const struct qres_encoder *encoder,
                        const struct gathered *group, uint32_t index) {
    const struct slot *slot = &group->slots[index];

    return encoder->streams[index].column.type != QRES_TYPE_BYTES &&
                   slot->memory[0] == QRES_METHOD_TRANSFORMED
               ? slot->saving
               : 0;
}

/* The sum of the savings that do not exceed `most`. */
static size_t sum_savings(const struct qres_encoder *encoder,
                          const struct gathered *group, size_t most) {
    size_t sum = 0;

    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        size_t saving = saving_of(encoder, group, i);

        sum += saving <= most ? saving : 0;
    }
    return sum;
}

/*
 * A transformed page takes several times as long to write and to read. Columns
 * that lose their plan are still screened for large gains.
 */
void qres_encoder_prune(struct qres_encoder *encoder,
                        const struct gathered *group) {
    size_t allowance = 0;
    size_t most;

    if (encoder->level != QRES_LEVEL_ARCHIVE ||
        qres_encoder_is_thorough(encoder, group)) {
        return;
    }
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        allowance += group->slots[i].size / FORGONE_SHARE;
    }
    most = allowance;
    while (sum_savings(encoder, group, most) > allowance) {
        most = most * 3 / 4;
    }
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        struct qres_transform_plan *plan = &encoder->plans[i];
        struct stream_column *stream = &encoder->streams[i];
        const struct slot *slot = &group->slots[i];

        stream->slow_steps = slot->slow_steps;
        stream->size_min =
            (uint32_t)(allowance / 8 / encoder->schema.column_count);
        if (saving_of(encoder, group, i) > most) {
            stream->steps =
                (uint16_t)qres_transform_steps(slot->memory, slot->size);
            stream->share_q8 =
                (uint16_t)(256 * slot->size / (slot->size + slot->saving));
        } else {
            *plan = (struct qres_transform_plan){.signal_count =
                                                     plan->signal_count};
        }
    }
}
