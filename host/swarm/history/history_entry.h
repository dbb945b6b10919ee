/*
 * history_entry.h: one model of a recorder's history, and its file format.
 *
 * Module: swarm/history. Spec: spec/model_history.md 1.
 */
#ifndef QRES_HOST_HISTORY_ENTRY_H
#define QRES_HOST_HISTORY_ENTRY_H

#include "base_collections.h"
#include "swarm_model.h"

/* Whether training continued from a model. The values are stored. */
enum model_fate {
    MODEL_CONTINUED,
    MODEL_DISCARDED,
    MODEL_UNTRACED, /* the node missed the steps that would show it */
    MODEL_FATE_COUNT
};

struct history_entry {
    struct swarm_model model; /* without its pointers */
    void *coefficients;       /* allocated; NULL if they are only on disk */
    int64_t time_s;           /* when the node adopted it */
    uint64_t number;          /* in the order of adoption; names its file */
    enum model_fate fate;
    bool is_unsaved;
};

/* Returns the size of a file with the most contributors, and no metrics. */
size_t history_entry_estimate(const struct swarm_model *model);

/* Fills an empty buffer with the file. Returns 0 or QRES_E_MEMORY. */
int history_entry_encode(const struct history_entry *entry,
                         struct qres_buffer *file);

/*
 * Parses a file and allocates `coefficients`. Returns 0, QRES_E_DATA or
 * QRES_E_MEMORY.
 */
int history_entry_decode(struct history_entry *entry, struct qres_cell file);

#endif
