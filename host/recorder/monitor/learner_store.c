/*
 * learner_store.c: the saved state of learners, in STATE/learners.
 *
 * Module: recorder/monitor. Spec: spec/mind.md 10.
 */
#include "recorder_monitor_private.h"

#include <string.h>
#include <unistd.h>

#include "base_collections.h"
#include "column_learner.h"
#include "directories.h"
#include "store_folder.h"
#include "wall_clock.h"

static void name_files(struct learner_snapshot *snapshot,
                       const struct learner *learner) {
    uint8_t digest[QRES_BLAKE3_SIZE];
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, learner->stream, strlen(learner->stream) + 1);
    qres_blake3_push(&hash, learner->column, strlen(learner->column));
    qres_blake3_pull(&hash, 0, digest, sizeof digest);
    (void)scalar_put_hex(digest, sizeof snapshot->name / 2, snapshot->name);
}

/* Close `files` in either case. */
static int open_store(struct store_folder *files, struct qres_store *store,
                      const char *state, const char *name) {
    const struct qres_store_config config = {
        .erases_per_day = QRES_STORE_UNLIMITED, .interval_us = 1};
    struct qres_storage port;
    const char *path = STATE_PATH("%s/learners", state);
    int result;

    if (folder_make(state, 0777) != 0 || folder_make(path, 0777) != 0) {
        return QRES_E_IO;
    }
    result = store_folder_open(files, path, name, &port);
    return result == QRES_OK
               ? qres_store_open(store, &port, &config, monotonic_us())
               : result;
}

void learner_snapshot_take(struct learner_snapshot *snapshot,
                           const struct learner *learner) {
    name_files(snapshot, learner);
    snapshot->size = (uint32_t)learner_pack(learner, snapshot->bytes);
}

int learner_snapshot_write(const struct learner_snapshot *snapshot,
                           const char *state) {
    struct store_folder files = STORE_FOLDER_CLOSED;
    struct qres_store store;
    enum qres_save outcome;
    int result = open_store(&files, &store, state, snapshot->name);

    if (result == QRES_OK) {
        result = qres_store_save(&store, monotonic_us(), snapshot->bytes,
                                 snapshot->size, &outcome);
    }
    store_folder_close(&files);
    return result;
}

bool learner_store_exists(const char *state) {
    return access(STATE_PATH("%s/learners", state), F_OK) == 0;
}

void learner_store_load(struct learner *learner, const char *state) {
    struct store_folder files = STORE_FOLDER_CLOSED;
    struct learner_snapshot snapshot;
    struct qres_store store;
    int result;

    name_files(&snapshot, learner);
    if (access(STATE_PATH("%s/learners/%s.0", state, snapshot.name), F_OK) !=
        0) {
        return;
    }
    result = open_store(&files, &store, state, snapshot.name);
    if (result == QRES_OK) {
        result = qres_store_load(&store, snapshot.bytes, sizeof snapshot.bytes,
                                 &snapshot.size);
    }
    store_folder_close(&files);
    if (result == QRES_OK) {
        result = learner_unpack(learner, snapshot.bytes, snapshot.size);
        if (result == QRES_E_STATE) {
            news("%s: the predictor of column %s has changed; learning starts "
                 "again",
                 learner->stream, learner->column);
            return;
        }
    }
    if (result != QRES_OK) {
        news("%s: the saved state of column %s is unusable (%s); it will be "
             "replaced, and no action is needed",
             learner->stream, learner->column, qres_result_text(result));
    }
}
