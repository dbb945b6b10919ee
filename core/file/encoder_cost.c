/*
 * encoder_cost.c: what reading one column of a table costs, and may cost.
 *
 * Module: file. Spec: spec/transforms.md.
 */
#include "encoder.h"

/* Per row group. */
#define READ_LIMIT       (512 * QRES_ROWS_MAX)
#define SMALL_READ_LIMIT (1024 * QRES_ROWS_MAX)

/* Per row. */
#define READ_SCALE 2048

/* Short pages are quick to read in any form, so their size matters more. */
#define SMALL_GROUP_SCALE (1 << 28)

/* The columns that a page depends on, each once. */
struct source_list {
    uint16_t columns[QRES_REFERENCES_MAX * (1 + QRES_REFERENCES_MAX)];
    uint16_t count;
};

_Static_assert(QRES_DEPTH_MAX == 2, "size of source_list");

struct read_rules qres_encoder_read_rules(const struct qres_encoder *encoder,
                                          const struct gathered *group,
                                          uint32_t index) {
    int is_small = qres_encoder_is_thorough(encoder, group);
    unsigned reader_count = encoder->streams[index].reader_count;
    struct read_rules rules = {0, 0, 0};

    if (encoder->level == QRES_LEVEL_ARCHIVE &&
        encoder->transforms == QRES_TRANSFORMS_THOROUGH) {
        rules.limit = is_small ? SMALL_READ_LIMIT : READ_LIMIT;
        rules.scale =
            group->row_count * READ_SCALE + (is_small ? SMALL_GROUP_SCALE : 0);
    }
    /* The columns that read this one pay its cost too. */
    if (reader_count != 0) {
        rules.limit -= rules.limit / 8;
        rules.scale /= is_small ? reader_count : 2;
    }
    rules.slow = rules.scale / (is_small ? 64 : 32);
    return rules;
}

static void list_sources(struct source_list *list,
                         const struct qres_column *column, const uint8_t *page,
                         size_t size) {
    unsigned read = qres_transform_signals(page, size) |
                    qres_transform_operands(page, size);

    for (unsigned i = 0; i < column->reference_count; i++) {
        unsigned at = 0;

        while (at < list->count && list->columns[at] != column->references[i]) {
            at++;
        }
        if (at == list->count && (read >> i & 1) != 0) {
            list->columns[list->count++] = column->references[i];
        }
    }
}

uint64_t qres_encoder_sources_cost(const struct qres_encoder *encoder,
                                   const struct gathered *group, uint32_t index,
                                   const uint8_t *page, size_t size) {
    struct source_list list = {{0}, 0};
    uint64_t cost = 0;

    list_sources(&list, &encoder->streams[index].column, page, size);
    for (unsigned i = 0; i < list.count; i++) {
        const struct qres_column *column =
            &encoder->streams[list.columns[i]].column;
        const struct slot *slot = &group->slots[list.columns[i]];

        if (slot->error != QRES_OK) {
            continue;
        }
        list_sources(&list, column, slot->memory, slot->size);
        cost += slot->memory[0] == QRES_METHOD_TRANSFORMED
                    ? slot->cost
                    : qres_transform_leaf_cost(slot->memory, group->row_count,
                                               column->reference_count);
    }
    return cost;
}

uint64_t qres_encoder_ordinary_cost(const struct qres_encoder *encoder,
                                    const struct gathered *group,
                                    uint32_t index) {
    const struct slot *slot = &group->slots[index];

    if (slot->error != QRES_OK) {
        return 0;
    }
    return qres_transform_leaf_cost(
               slot->memory, group->row_count,
               encoder->streams[index].column.reference_count) +
           qres_encoder_sources_cost(encoder, group, index, slot->memory,
                                     slot->size);
}
