/*
 * category_order.c: one order for the ordered categories of several files.
 *
 * Module: file/dataset. Spec: spec/inference.md 9. This is a depth-first
 * topological sort, whose edges join the neighbours in each list.
 */
#include <stdlib.h>

#include "common_columns.h"

struct category_node {
    size_t edge;     /* its position in `lists` after an unvisited edge; or 0 */
    uint32_t caller; /* the node that waits for this one */
    uint32_t rank;
    bool is_listed;
    bool is_visited;
    bool is_chained; /* some list has it directly after the previous rank */
};

static bool is_category_edge(const uint32_t *lists, size_t at) {
    return lists[at - 1] != UINT32_MAX && lists[at] != UINT32_MAX;
}

/* Ranks each category after its predecessors, except within a cycle. */
static void rank_categories(struct category_node *nodes, uint32_t count,
                            const uint32_t *lists, const size_t *next_edges) {
    uint32_t rank = 0;

    for (uint32_t root = 0; root < count; root++) {
        uint32_t at = nodes[root].is_listed && !nodes[root].is_visited
                          ? root
                          : UINT32_MAX;

        nodes[root].caller = UINT32_MAX;
        while (at != UINT32_MAX) {
            size_t edge = nodes[at].edge;

            nodes[at].is_visited = true;
            nodes[at].edge = next_edges[edge];
            if (edge == 0) {
                nodes[at].rank = rank++;
                at = nodes[at].caller;
            } else if (!nodes[lists[edge - 1]].is_visited) {
                nodes[lists[edge - 1]].caller = at;
                at = lists[edge - 1];
            }
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        nodes[i].rank = nodes[i].is_listed ? nodes[i].rank : rank++;
    }
}

int category_order_find(const uint32_t *lists, size_t size, uint32_t count,
                        uint32_t *order) {
    struct category_node *nodes = calloc((size_t)count + 1, sizeof *nodes);
    size_t *next_edges = calloc(size + 1, sizeof *next_edges);
    uint32_t chain_count = 0;
    bool fits = true;

    if (nodes == NULL || next_edges == NULL) {
        free(nodes);
        free(next_edges);
        return QRES_E_MEMORY;
    }
    for (size_t i = size; i-- > 0;) {
        if (lists[i] != UINT32_MAX) {
            nodes[lists[i]].is_listed = true;
        }
        if (i != 0 && is_category_edge(lists, i)) {
            next_edges[i] = nodes[lists[i]].edge;
            nodes[lists[i]].edge = i;
        }
    }
    rank_categories(nodes, count, lists, next_edges);
    for (size_t i = 1; i < size; i++) {
        if (is_category_edge(lists, i)) {
            struct category_node *node = &nodes[lists[i]];
            uint32_t before = nodes[lists[i - 1]].rank;

            fits &= before <= node->rank;
            node->is_chained |= before + 1 == node->rank;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        order[fits ? nodes[i].rank : i] = i;
        chain_count += nodes[i].is_listed && !nodes[i].is_chained;
    }
    free(nodes);
    free(next_edges);
    return fits && chain_count <= 1;
}
