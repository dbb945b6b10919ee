/*
 * graph_scheduler.c: runs dependent tasks, longest chains first.
 *
 * Module: base/io.
 */
#include "thread_pool.h"

#include <stdlib.h>

#include "base_platform.h"

/* Limits the search for the next task in a very wide table. */
#define READY_CANDIDATES_MAX 64

struct graph_node {
    uint32_t inputs[QRES_REFERENCES_MAX];
    unsigned input_count;
    unsigned height; /* of the longest chain that waits for it */
    bool is_started;
    bool is_done;
};

struct graph_scheduler {
    const struct task_graph *graph;
    struct platform_mutex lock; /* of all below */
    struct platform_condition changed;
    struct graph_node *nodes;
    uint32_t first; /* all earlier tasks have started */
};

static void raise_input_nodes(struct graph_node *nodes,
                              const struct graph_node *node) {
    for (unsigned i = 0; i < node->input_count; i++) {
        if (nodes[node->inputs[i]].height <= node->height) {
            nodes[node->inputs[i]].height = node->height + 1;
        }
    }
}

static struct graph_node *
find_ready_node(const struct graph_scheduler *scheduler) {
    struct graph_node *best = NULL;
    unsigned candidates = 0;

    for (uint32_t i = scheduler->first;
         i < scheduler->graph->count && candidates < READY_CANDIDATES_MAX;
         i++) {
        struct graph_node *node = &scheduler->nodes[i];
        bool is_ready = !node->is_started;

        for (unsigned j = 0; is_ready && j < node->input_count; j++) {
            is_ready = scheduler->nodes[node->inputs[j]].is_done;
        }
        if (is_ready && (best == NULL || node->height > best->height)) {
            best = node;
        }
        candidates += is_ready;
    }
    return best;
}

static void run_ready_nodes(void *context, uint32_t index, uint32_t worker) {
    struct graph_scheduler *scheduler = context;
    const struct task_graph *graph = scheduler->graph;

    (void)index;
    platform_mutex_lock(&scheduler->lock);
    while (scheduler->first < graph->count) {
        struct graph_node *node = find_ready_node(scheduler);

        if (node == NULL) {
            platform_condition_wait(&scheduler->changed, &scheduler->lock);
            continue;
        }
        node->is_started = true;
        while (scheduler->first < graph->count &&
               scheduler->nodes[scheduler->first].is_started) {
            scheduler->first++;
        }
        platform_mutex_unlock(&scheduler->lock);
        graph->task(graph->context, (uint32_t)(node - scheduler->nodes),
                    worker);
        platform_mutex_lock(&scheduler->lock);
        node->is_done = true;
        if (node->height != 0) {
            platform_condition_broadcast(&scheduler->changed);
        }
    }
    platform_mutex_unlock(&scheduler->lock);
}

int qres_threads_run_graph(const struct qres_crew *crew,
                           const struct task_graph *graph) {
    struct graph_node *nodes = calloc(graph->count, sizeof *nodes);
    struct graph_scheduler scheduler = {.graph = graph, .nodes = nodes};

    QRES_ASSERT(crew->worker_count != 0);
    if (nodes == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < graph->count; i++) {
        nodes[i].input_count =
            graph->list_inputs(graph->context, i, nodes[i].inputs);
    }
    for (uint32_t i = 0; i < QRES_DEPTH_MAX * graph->count; i++) {
        raise_input_nodes(nodes, &nodes[i % graph->count]);
    }
    platform_mutex_init(&scheduler.lock);
    platform_condition_init(&scheduler.changed);
    qres_threads_run(crew, run_ready_nodes, &scheduler,
                     graph->count < crew->worker_count ? graph->count
                                                       : crew->worker_count);
    platform_condition_destroy(&scheduler.changed);
    platform_mutex_destroy(&scheduler.lock);
    free(nodes);
    return QRES_OK;
}
