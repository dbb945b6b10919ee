/*
 * internal/task_graph.h: starts each page when its inputs are ready.
 *
 * Module: file. Spec: none; the output does not depend on it.
 */
#ifndef QRES_INTERNAL_TASK_GRAPH_H
#define QRES_INTERNAL_TASK_GRAPH_H

#include "qres/file.h"

/* Tasks whose dependencies form chains of at most QRES_DEPTH_MAX links. */
struct task_graph {
    qres_task *task;
    /* Lists the tasks that must finish first. Called before any task starts. */
    unsigned (*list_inputs)(void *context, uint32_t index,
                            uint32_t inputs[QRES_REFERENCES_MAX]);
    void *context;
    uint32_t count;
};

/* Runs all tasks and returns 0, or runs none and returns an error. */
typedef int task_graph_run(const struct qres_crew *crew,
                           const struct task_graph *graph);

/* Without `run`, the columns of each depth wait for all of the depth before. */
QRES_API void qres_encoder_schedule(struct qres_encoder *encoder,
                                    task_graph_run *run);

#endif
