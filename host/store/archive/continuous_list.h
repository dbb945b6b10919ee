/*
 * continuous_list.h: the files of continuous queries.
 *
 * Module: store/archive. Spec: spec/continuous.md 2.
 */
#ifndef QRES_HOST_CONTINUOUS_LIST_H
#define QRES_HOST_CONTINUOUS_LIST_H

#include <stdint.h>

#include "base_collections.h"

struct fault;

#define CONTINUOUS_QUERIES_PATH "%s/continuous/queries"
#define CONTINUOUS_RUNS_PATH    "%s/continuous/runs"
#define CONTINUOUS_COUNT_MAX    1000

struct continuous_query {
    int64_t created_ns; /* identifies it */
    const char *text;   /* its CREATE statement, in one line */
    int64_t done_ns;    /* all runs up to this time are complete */
    int64_t ahead_ns;   /* `done_ns` before the clock last went back; or 0 */
};

struct continuous_list {
    ARRAY(struct continuous_query) queries; /* in the order of creation */
    struct qres_buffer text;
};

/*
 * Reads the definitions, without a lock; a missing file has none. Returns 0,
 * QRES_E_DATA if it is damaged, or another error. Free the list in any case.
 */
int continuous_list_read(struct continuous_list *list, const char *state,
                         struct fault *fault);
/* Adds the times of their runs, and returns likewise. */
int continuous_list_read_runs(struct continuous_list *list, const char *state,
                              struct fault *fault);
/* Both replace their file durably. The caller holds its lock. */
int continuous_list_write(const struct continuous_list *list, const char *state,
                          struct fault *fault);
int continuous_list_write_runs(const struct continuous_list *list,
                               const char *state, struct fault *fault);
void continuous_list_free(struct continuous_list *list);

/* Changes when the definitions are replaced; 0 if there is no such file. */
uint64_t continuous_list_version(const char *state);

#endif
