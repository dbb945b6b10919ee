/*
 * model_history.h: the past models that a member of a committee swarm keeps.
 *
 * Module: swarm/history. Spec: spec/model_history.md.
 *
 * Only history_batch_save() writes to the disk, and it may run on another
 * thread. Models that are not saved yet are served from memory.
 */
#ifndef QRES_HOST_MODEL_HISTORY_H
#define QRES_HOST_MODEL_HISTORY_H

#include "fault.h"
#include "history_entry.h"

enum { HISTORY_MODELS_MIN = 4 }; /* whatever the limits are */

/* The pointers must outlive the history. */
struct history_config {
    const char *directory; /* of the member */
    const char *swarm;     /* its name */
    const struct qres_training *training;
    size_t models_max;
    uint64_t size_max; /* of all files together */
};

struct model_history {
    struct history_config config;
    ARRAY(struct history_entry) entries; /* oldest first */
    struct u64_array removed;            /* numbers of files to delete */
    uint64_t next_number;
    unsigned damaged; /* files that were skipped when opening */
};

/*
 * Reads the stored entries. Returns 0, also if there are none, QRES_E_IO or
 * QRES_E_MEMORY. The history is usable, and must be closed, in either case.
 */
int model_history_open(struct model_history *history,
                       const struct history_config *config,
                       struct fault *fault);
void model_history_close(struct model_history *history);

/* Returns the model that was added last, unless it is discarded, or NULL. */
const struct swarm_model *
model_history_newest(const struct model_history *history);
/* Returns the model with this digest, without its values, or NULL. */
const struct swarm_model *
model_history_find(const struct model_history *history,
                   const uint8_t digest[QRES_BLAKE3_SIZE]);
/* Whether a model after that many applied steps has a change of the author. */
bool model_history_has_counted(const struct model_history *history,
                               uint64_t author, uint32_t applied_steps);

/*
 * Copies a certified model, and removes entries beyond the limits. `previous`
 * is the fate of the newest entry so far. If the history has the model, only an
 * evaluation changes it. Returns 0 or QRES_E_MEMORY.
 */
int model_history_add(struct model_history *history,
                      const struct swarm_model *model, int64_t time_s,
                      enum model_fate previous);

/*
 * Discards the newest entry, and makes the earlier one with this digest the
 * newest, if it exists. Add the evaluation that has led there next.
 */
void model_history_return_to(struct model_history *history,
                             const uint8_t digest[QRES_BLAKE3_SIZE]);

/* Adds the fields of `ModelHistory` for the newest `limit` entries. */
void model_history_write(const struct model_history *history, size_t limit,
                         struct json *json);

struct model_choice {
    uint32_t applied_steps; /* never selects a discarded model */
    const char *digest;     /* a hexadecimal prefix to use instead, or NULL */
};

/*
 * Reads a model into `entry->model`, which is valid until the history changes.
 * The caller frees `entry->coefficients`, which starts as NULL.
 *
 * Returns 0, QRES_E_FOUND unless exactly one model matches, QRES_E_DATA if its
 * file is damaged, QRES_E_IO or QRES_E_MEMORY.
 */
int model_history_read(const struct model_history *history,
                       struct model_choice choice, struct history_entry *entry,
                       struct fault *fault);

/* ---- saving ------------------------------------------------------------- */

enum { HISTORY_BATCH_MAX = 4 };

struct history_batch {
    const char *directory;
    struct u64_array removed;
    struct history_file {
        struct qres_buffer bytes;
        uint64_t number;
        enum model_fate fate;
        uint32_t evaluated_height;
    } files[HISTORY_BATCH_MAX];
    size_t count;
    size_t saved;
    struct fault fault; /* why `saved` is less than `count` */
};

/* Collects pending writes. Each call requires one of model_history_finish(). */
void model_history_take(struct model_history *history,
                        struct history_batch *batch);
void history_batch_save(struct history_batch *batch);
/* Frees the batch. A later one repeats the writes that failed. */
void model_history_finish(struct model_history *history,
                          struct history_batch *batch);

#endif
