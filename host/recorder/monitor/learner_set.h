/*
 * learner_set.h: the columns of a recorder that have a learner.
 *
 * Module: recorder/monitor. These are the columns that `predictor` names, and
 * the one on which a swarm node trains. Learners outlive the node, so leaving
 * and rejoining a swarm changes no regime.
 */
#ifndef QRESD_LEARNER_SET_H
#define QRESD_LEARNER_SET_H

#include <uv.h>

#include "json_writer.h"
#include "learner_store.h"
#include "settings.h"
#include "table.h"

/* Zeroed, with the first two filled in, is ready for learner_set_open(). */
struct learner_set {
    const struct settings *settings;
    const char *state; /* directory; NULL: nothing is saved */
    struct learner *first;
    struct qres_mind_desk *desk;           /* shared; NULL without learners */
    struct learner_node node;              /* zeroed while there is none */
    char trained_stream[STREAM_NAME_SIZE]; /* empty until a node is attached */
    struct learner *trained;               /* NULL until its column is known */
    bool has_saved_state; /* of any column, from an earlier run */
    uv_work_t work;
    struct learner *saving; /* whose snapshot the worker has; or NULL */
    struct learner_snapshot snapshot;
    int save_result;
    uint64_t retry_ms; /* after a failed save; otherwise 0 */
};

/* Loads the predictors; false after logging why not. Close it in any case. */
bool learner_set_open(struct learner_set *set);
/* Whether the predictor files of `settings` are valid. Logs why not. */
bool learner_set_check(const struct settings *settings);
/* Once a second: saves a learner that has changed, on a worker thread. */
void learner_set_tick(struct learner_set *set, uv_loop_t *loop);
/* Saves and frees all. Call it after the loop and before freeing the node. */
void learner_set_close(struct learner_set *set);

/* A node starts to train on the column of `speaks`; NULL: it stops. */
void learner_set_attach(struct learner_set *set,
                        const struct learner_node *node);

/* Whether a column of the stream may have a learner. */
bool learner_set_covers(const struct learner_set *set, const char *stream);
/*
 * The learner of a column or series that has its first number, or NULL. It is
 * not returned again before learner_unbind().
 */
struct learner *learner_set_bind(struct learner_set *set, const char *stream,
                                 struct qres_cell name, bool is_series);
/*
 * Logs, once each, the columns that a header row lacks, and ends their storms.
 * Returns whether an earlier run had reported one, so that `calm` is due.
 */
bool learner_set_note_header(struct learner_set *set, const char *stream,
                             struct qres_cell header);
/* A series row arrived: logs the configured series that are long overdue. */
void learner_set_note_series(struct learner_set *set, const char *stream,
                             int64_t now_s);

bool learner_set_is_storm(const struct learner_set *set, const char *stream);
/* Adds the array "predictors" of a stream to the open JSON object. */
void learner_set_write(const struct learner_set *set, const char *stream,
                       struct json *json);

#endif
