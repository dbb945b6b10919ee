/*
 * learner_store.h: the saved state of learners, in STATE/learners.
 *
 * Module: recorder/monitor. Spec: spec/mind.md 10.
 */
#ifndef QRESD_LEARNER_STORE_H
#define QRESD_LEARNER_STORE_H

#include "column_learner.h"

/* A copy of a learner's state, which another thread may write. */
struct learner_snapshot {
    char name[33]; /* of its files */
    uint32_t size;
    uint8_t bytes[LEARNER_SAVED_MAX];
};

void learner_snapshot_take(struct learner_snapshot *snapshot,
                           const struct learner *learner);
/* Returns 0 once it is durable, or an error. Creates the directory. */
int learner_snapshot_write(const struct learner_snapshot *snapshot,
                           const char *state);
/* Whether any learner was ever saved. Release 0.3 saved none. */
bool learner_store_exists(const char *state);
/* Restores a learner that was saved. Logs why its state is not used. */
void learner_store_load(struct learner *learner, const char *state);

#endif
