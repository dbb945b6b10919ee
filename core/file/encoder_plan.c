/*
 * encoder_plan.c: records the result of a search, and checks it against pages.
 *
 * Module: file. Spec: spec/transforms.md 7 (informative).
 *
 * A page's estimate is the size of the page that was searched, scaled by the
 * rows and by how much the values move. A page that outgrows it is searched
 * again, and so is one that has become more regular. If the row group then
 * still differs much from the searched pages, all of it is searched again.
 */
#include "encoder.h"

#include "internal/encoder_plan.h"
#include "qres/hash.h"

#include <string.h>

#define PROBE_COUNT    256 /* differences that measure a page's activity */
#define ACTIVITY_MIN   128 /* Q8 bits per row that even idle values cost */
#define GROWTH_SHARE   8   /* by which a page may exceed its estimate */
#define SLACK_SHARE    8   /* of the mean page, likewise */
#define SLACK_MIN      24  /* bytes, likewise */
#define RELATION_SHARE 8   /* of a row group that lost relations may cost */
#define FORGONE_SHARE  32  /* later row groups may grow by 1/32 for speed */
#define ACTIVITY_SHARE 2   /* by which it may raise an estimate */
#define IDLE_FACTOR    8   /* by which an idle column outgrows its estimate */
#define DRIFT_SHARE    5   /* of a row group, by which its pages may differ */
#define REPEATS_GAIN   32  /* Q8: a larger share of repeats may be matches */
#define ROWS_FACTOR    4   /* between row groups that share a plan */

/* The mean bit length of the differences between values, in Q8. */
static uint32_t measure_activity(const struct qres_page_input *input) {
    int64_t null = qres_front_missing((enum qres_type)input->column->type,
                                      &input->column->front);
    size_t stride = (input->count / PROBE_COUNT) | 1;
    uint32_t bits = 0;
    uint32_t count = 1;

    for (size_t i = 1; i < input->count; i += stride, count++) {
        int64_t value = input->cells[i];
        int64_t before = input->cells[i - 1];

        bits +=
            value != null && before != null
                ? qres_bit_length64(qres_zigzag(qres_sub64_wrap(value, before)))
                : 0;
    }
    return 256 * bits / count + ACTIVITY_MIN;
}

/* The share of short stretches that occurred before in the page, in Q8. It
 * counts those that vary, and in a long page only some, chosen by content. */
static uint32_t measure_repeats(const struct qres_page_input *input,
                                uint32_t *seen) {
    enum { SLOT_BITS = 10, STRETCH_SHIFT = 11 /* so six values count */ };
    uint32_t skipped = (1u << qres_bit_length64(input->count >> SLOT_BITS)) - 1;
    uint32_t repeats = 0;
    uint32_t count = 16;
    uint64_t hash = 0;

    memset(seen, 0, sizeof *seen << SLOT_BITS);
    for (size_t i = 0; i < input->count; i++) {
        uint64_t next = (hash << STRETCH_SHIFT) + (uint64_t)input->cells[i];
        uint32_t mark =
            (uint32_t)((next ^ next >> 32) * 0x9e3779b97f4a7c15u >> 32);

        if ((mark & skipped) == 0 && next != hash) {
            repeats += seen[mark >> (32 - SLOT_BITS)] == mark;
            seen[mark >> (32 - SLOT_BITS)] = mark;
            count++;
        }
        hash = next;
    }
    return 256 * repeats / count;
}

static uint64_t estimate_size(const struct page_plan *plan, size_t rows,
                              uint32_t activity) {
    /* Values that move much more may have another structure. */
    if (activity > plan->activity + plan->activity / ACTIVITY_SHARE) {
        activity = plan->activity + plan->activity / ACTIVITY_SHARE;
    }
    return (uint64_t)plan->size * rows * activity /
           ((uint64_t)plan->rows * plan->activity);
}

/* Fewer rows may have the same fixed costs, and so keep the plan's size. */
static void measure_drift(const struct page_plan *plan, size_t rows,
                          struct slot *slot) {
    uint64_t least = estimate_size(plan, rows, plan->activity);
    uint64_t most = least > plan->size ? least : plan->size;

    slot->drift = (uint32_t)(slot->size < least  ? least - slot->size
                             : slot->size > most ? slot->size - most
                                                 : 0);
}

struct page_plan *qres_encoder_plan_find(const struct qres_encoder *encoder,
                                         uint32_t index) {
    const struct qres_column *column = &encoder->streams[index].column;

    for (unsigned i = 0; i < PAGE_PLAN_COUNT; i++) {
        struct page_plan *plan = &encoder->streams[index].plan->pages[i];

        if (plan->rows != 0 && plan->type == column->type &&
            plan->scale == column->scale) {
            return plan;
        }
    }
    return NULL;
}

static int is_short(const struct qres_encoder *encoder,
                    const struct gathered *group) {
    return group->row_count < encoder->planned_rows / ROWS_FACTOR;
}

int qres_encoder_plan_holds(const struct qres_encoder *encoder, uint32_t index,
                            const struct qres_page_input *input,
                            struct slot *slot, const struct workbench *bench) {
    const struct page_plan *plan = qres_encoder_plan_find(encoder, index);
    uint32_t slack = encoder->streams[index].slack;
    size_t size = slot->size;
    uint32_t activity;
    uint64_t estimate;

    if (size <= slack || plan == NULL) {
        return size <= slack;
    }
    activity = measure_activity(input);
    measure_drift(plan, input->count, slot);
    estimate = estimate_size(plan, input->count, activity);
    /* Values that move much less may show a structure that noise had hidden. */
    return size <= estimate + estimate / GROWTH_SHARE + slack &&
           activity >= plan->activity / 2 &&
           (size < 4 * slack || measure_repeats(input, bench->work) <=
                                    plan->repeats + REPEATS_GAIN);
}

void qres_encoder_plan_record(const struct qres_encoder *encoder,
                              const struct gathered *group, uint32_t index,
                              const struct qres_page_input *input,
                              const struct workbench *bench) {
    struct page_plan *plan = encoder->streams[index].plan->pages;
    const struct page_plan *old = qres_encoder_plan_find(encoder, index);
    struct slot *slot = &group->slots[index];
    int is_tree = slot->memory[0] == QRES_METHOD_TRANSFORMED;
    uint32_t activity;
    uint64_t estimate = 0;

    if (is_short(encoder, group) || slot->memory[0] == QRES_METHOD_CONSTANT) {
        return;
    }
    activity = measure_activity(input);
    if (old != NULL) { /* fewer rows may have the same fixed costs */
        measure_drift(old, input->count, slot);
        estimate = estimate_size(
            old, input->count > old->rows ? input->count : old->rows, activity);
    }
    /* Only these can have lost a relation, or were idle when it was sought. */
    if (old != NULL ? input->column->reference_count != 0 ||
                          slot->size / IDLE_FACTOR > estimate
                    : plan->rows == 0) {
        slot->excess =
            (uint32_t)(slot->size > estimate ? slot->size - estimate : 0);
    }
    memmove(plan + 1, plan,
            (size_t)(old != NULL ? old - plan : PAGE_PLAN_COUNT - 1) *
                sizeof *plan);
    slot->is_searched = 1;
    plan->tree = *bench->tree;
    plan->tree.size = is_tree ? plan->tree.size : 0;
    plan->has_operands = qres_transform_operands(slot->memory, slot->size) != 0;
    plan->page = slot->choice;
    plan->has_front = input->column->front.alphabet_count == 0 &&
                      !encoder->streams[index].given;
    plan->front = input->column->front;
    plan->front.alphabet = NULL;
    plan->escapes_q16 = escape_share(slot, group->row_count);
    plan->type = input->column->type;
    plan->scale = input->column->scale;
    plan->size = (uint32_t)slot->size;
    plan->rival_size = (uint32_t)(slot->size + (is_tree ? slot->saving : 0));
    plan->rows = group->row_count;
    plan->activity = activity;
    plan->repeats = measure_repeats(input, bench->work);
}

int qres_encoder_plan_suits(const struct qres_encoder *encoder,
                            const struct gathered *group) {
    return group->row_count / ROWS_FACTOR <= encoder->planned_rows &&
           encoder->planned_rows != 0 &&
           !(encoder->is_loaded && is_short(encoder, group));
}

static size_t total_size(const struct qres_encoder *encoder,
                         const struct gathered *group) {
    size_t size = 0;

    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        size += group->slots[i].size;
    }
    return size;
}

int qres_encoder_plan_is_outgrown(const struct qres_encoder *encoder,
                                  const struct gathered *group) {
    size_t size = total_size(encoder, group);
    size_t excess = 0;
    size_t drift = 0;

    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        excess += group->slots[i].excess;
        drift += group->slots[i].drift;
    }
    return !encoder->no_cross && encoder->schema.column_count > 1 &&
           !is_short(encoder, group) &&
           (excess > size / RELATION_SHARE + SLACK_MIN ||
            drift > size / DRIFT_SHARE + SLACK_MIN);
}

void qres_encoder_plan_clear(struct qres_encoder *encoder) {
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        for (unsigned j = 0; j < PAGE_PLAN_COUNT; j++) {
            struct page_plan *plan = &encoder->streams[i].plan->pages[j];

            /* The others hold under any references, and may beat the search. */
            plan->rows = plan->has_operands ? 0 : plan->rows;
        }
        encoder->streams[i].known = encoder->streams[i].given;
    }
    encoder->planned_rows = 0;
    encoder->linked = encoder->no_cross;
}

/* The sum of the savings of trees that do not exceed `most`. */
static size_t sum_savings(const struct qres_encoder *encoder, size_t most) {
    size_t sum = 0;

    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        const struct page_plan *plan = encoder->streams[i].plan->pages;
        size_t saving = plan->rows != 0 ? plan->rival_size - plan->size : 0;

        sum += saving <= most ? saving : 0;
    }
    return sum;
}

/* A transformed page takes several times as long to read. */
static void drop_weak_trees(struct qres_encoder *encoder, size_t allowance) {
    size_t most = allowance;

    while (sum_savings(encoder, most) > allowance) {
        most = most * 3 / 4;
    }
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        struct page_plan *plan = encoder->streams[i].plan->pages;

        if (plan->rows != 0 && plan->rival_size - plan->size <= most) {
            plan->tree.size = 0;
            plan->size = plan->rival_size;
        }
    }
}

static void set_slack(struct qres_encoder *encoder, uint32_t slack) {
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        encoder->streams[i].slack = slack;
    }
}

void qres_encoder_plan_finish(struct qres_encoder *encoder,
                              const struct gathered *group) {
    size_t size = total_size(encoder, group);

    encoder->planned_rows = group->row_count;
    set_slack(encoder,
              (uint32_t)(size / encoder->schema.column_count / SLACK_SHARE) +
                  SLACK_MIN);
    if (encoder->is_relinked &&
        (encoder->effort->screens || group->row_count >= encoder->rows / 4)) {
        drop_weak_trees(encoder, size / FORGONE_SHARE);
    }
}

/* ---- plans outside an encoder -------------------------------------------- */

struct saved_column {
    struct column_plan plan;
    struct qres_transform_plan relations;
    uint32_t name_checksum;
    uint32_t size_min;
    uint16_t references[QRES_REFERENCES_MAX];
    uint8_t reference_count;
};

struct saved_plan {
    uint32_t column_count;
    uint32_t rows;
    uint32_t slack;
    uint8_t has_quick_leaves; /* its trees may require format 1.4 */
    struct saved_column columns[];
};

static uint32_t name_checksum(const struct qres_column *column) {
    return qres_crc32c(0, column->name, column->name_size);
}

size_t qres_encoder_plan_size(const struct qres_encoder *encoder) {
    return encoder->planned_rows == 0
               ? 0
               : sizeof(struct saved_plan) +
                     encoder->schema.column_count * sizeof(struct saved_column);
}

void qres_encoder_plan_save(const struct qres_encoder *encoder, void *plan) {
    struct saved_plan *saved = plan;

    QRES_ASSERT(encoder->planned_rows != 0);
    saved->column_count = encoder->schema.column_count;
    saved->rows = encoder->planned_rows;
    saved->slack = encoder->streams[0].slack;
    saved->has_quick_leaves = encoder->effort->quick_share != 0;
    for (uint32_t i = 0; i < saved->column_count; i++) {
        const struct stream_column *stream = &encoder->streams[i];
        struct saved_column *to = &saved->columns[i];

        to->plan = *encoder->streams[i].plan;
        if (encoder->plans != NULL) {
            to->relations = encoder->plans[i];
        } else {
            to->relations = (struct qres_transform_plan){
                .signal_count = stream->column.reference_count};
        }
        to->name_checksum = name_checksum(&stream->column);
        to->size_min = stream->size_min;
        memcpy(to->references, stream->column.references,
               sizeof to->references);
        to->reference_count = stream->column.reference_count;
    }
}

static int is_same_column(const struct qres_encoder *encoder,
                          const struct saved_plan *saved, uint32_t index) {
    return index < saved->column_count &&
           index < encoder->schema.column_count &&
           encoder->streams[index].column.type != QRES_TYPE_BYTES &&
           saved->columns[index].name_checksum ==
               name_checksum(&encoder->streams[index].column);
}

static void load_column(struct qres_encoder *encoder,
                        const struct saved_plan *saved, uint32_t index) {
    const struct saved_column *from = &saved->columns[index];
    struct stream_column *stream = &encoder->streams[index];
    int has_references = !encoder->no_cross || from->reference_count == 0;

    for (unsigned i = 0; i < from->reference_count; i++) {
        has_references &= is_same_column(encoder, saved, from->references[i]);
    }
    stream->size_min = stream->given ? 0 : from->size_min;
    if (has_references) {
        *encoder->streams[index].plan = from->plan;
        encoder->plans[index] = from->relations;
        stream->column.reference_count = from->reference_count;
        memcpy(stream->column.references, from->references,
               sizeof from->references);
    }
}

void qres_encoder_plan_load(struct qres_encoder *encoder, const void *plan) {
    const struct saved_plan *saved = plan;
    uint32_t count = encoder->schema.column_count;
    uint32_t same = 0;

    QRES_ASSERT(encoder->group_count == 0 && encoder->gathered == 0);
    for (uint32_t i = 0; i < count; i++) {
        same += (uint32_t)is_same_column(encoder, saved, i);
    }
    if (!encoder->has_plan || encoder->planned_rows != 0 || 2 * same < count ||
        (saved->has_quick_leaves && encoder->effort->quick_share == 0)) {
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (is_same_column(encoder, saved, i)) {
            load_column(encoder, saved, i);
        }
    }
    encoder->planned_rows = saved->rows;
    set_slack(encoder, saved->slack);
    encoder->linked = 1;
    qres_encoder_gather(encoder);
    encoder->is_loaded = 1;
}
