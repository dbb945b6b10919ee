/*
 * step_tree.c: the nodes in which a search records its choices.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 */
#include "step_search.h"

#include <string.h>

void qres_tree_put_step(struct encoding *trial, unsigned entry,
                        const struct candidate *candidate) {
    const struct tree_step *step = &candidate->step;
    unsigned count = STEP_PARAMETERS_MAX;
    struct qres_writer out;

    if (trial->tree == NULL) {
        return;
    }
    while (count != 0 && step->parameters[count - 1] == 0) {
        count--;
    }
    qres_writer_init(&out, trial->tree + NODE_HEAD_SIZE,
                     STEP_TREE_SIZE - NODE_HEAD_SIZE);
    qres_writer_u8(&out, (uint8_t)entry);
    qres_writer_u8(&out, (uint8_t)candidate->operands);
    qres_writer_u8(&out, (uint8_t)count);
    for (unsigned i = 0; i < count; i++) {
        qres_writer_varint(&out, qres_zigzag(step->parameters[i]));
    }
    qres_writer_varint(&out, qres_zigzag(candidate->hints[0]));
    qres_writer_varint(&out, qres_zigzag(candidate->hints[1]));
    if (step->kind == QRES_TRANSFORM_GRID) {
        qres_writer_varint(&out, qres_zigzag(candidate->scale.mantissa));
        qres_writer_varint(&out, qres_zigzag(candidate->scale.exponent));
        qres_writer_varint(&out, qres_zigzag(candidate->offset.mantissa));
        qres_writer_varint(&out, qres_zigzag(candidate->offset.exponent));
    }
    _Static_assert(NODE_HEAD_SIZE + 3 +
                           (STEP_PARAMETERS_MAX + 6) * QRES_VARINT_MAX <=
                       STEP_TREE_SIZE,
                   "one node fits");
    trial->tree_size += out.position;
}

void qres_tree_put_leaf(struct encoding *trial,
                        const struct page_choice *choice) {
    _Static_assert(_Alignof(struct page_choice) == 1, "read in place");
    if (trial->tree != NULL) {
        trial->tree[NODE_HEAD_SIZE] = NODE_LEAF;
        memcpy(trial->tree + NODE_HEAD_SIZE + 1, choice, sizeof *choice);
        trial->tree_size += 1 + sizeof *choice;
    }
}

static int64_t get_number(struct qres_reader *in) {
    return qres_unzigzag(qres_reader_varint(in));
}

const uint8_t *qres_tree_get_step(const uint8_t *node,
                                  struct candidate *candidate) {
    struct tree_step *step = &candidate->step;
    struct qres_reader in;
    unsigned count;

    qres_reader_init(&in, node, (size_t)(node_end(node) - node));
    in.position = NODE_HEAD_SIZE + 1;
    candidate->operands = qres_reader_u8(&in);
    count = qres_reader_u8(&in);
    for (unsigned i = 0; i < STEP_PARAMETERS_MAX; i++) {
        step->parameters[i] = i < count ? get_number(&in) : 0;
    }
    candidate->hints[0] = get_number(&in);
    candidate->hints[1] = get_number(&in);
    if (step->kind == QRES_TRANSFORM_GRID) {
        candidate->scale.mantissa = get_number(&in);
        candidate->scale.exponent = (int32_t)get_number(&in);
        candidate->offset.mantissa = get_number(&in);
        candidate->offset.exponent = (int32_t)get_number(&in);
    }
    QRES_ASSERT(in.error == QRES_OK);
    return node + in.position;
}
