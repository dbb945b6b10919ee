/*
 * stored_models.c: finds a member in a state directory and reads its models.
 *
 * Module: swarm/member. Spec: spec/model_history.md.
 */
#include "stored_models.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "host_member.h"
#include "member_disk.h"
#include "payload_store.h"
#include "qres/committee.h"
#include "state_file.h"
#include "swarm_crypto.h"

#define TRAINING_FILE_MAGIC "qres training 1\n"

enum { TRAINING_FILE_SIZE = QRES_TRAINING_SIZE + JOIN_NAME_SIZE };

/* ---- the training policy ------------------------------------------------ */

static bool read_training_file(const char *directory,
                               uint8_t out[TRAINING_FILE_SIZE]) {
    struct qres_buffer file = {0};
    bool is_valid = checked_file_read(STATE_PATH("%s/training", directory),
                                      TRAINING_FILE_MAGIC, &file,
                                      &(struct fault){0}) == QRES_OK &&
                    file.size == TRAINING_FILE_SIZE;

    if (is_valid) {
        memcpy(out, file.data, TRAINING_FILE_SIZE);
    }
    qres_buffer_free(&file);
    return is_valid;
}

static void pack_training_file(const struct join_file *join,
                               uint8_t out[TRAINING_FILE_SIZE]) {
    memcpy(out, join->training_bytes, QRES_TRAINING_SIZE);
    memcpy(out + QRES_TRAINING_SIZE, join->name, JOIN_NAME_SIZE);
}

int stored_models_prepare(const char *directory, const struct join_file *join,
                          struct fault *fault) {
    uint8_t bytes[TRAINING_FILE_SIZE];

    if (read_training_file(directory, bytes)) {
        return QRES_OK;
    }
    pack_training_file(join, bytes);
    return checked_file_write(STATE_PATH("%s/training", directory),
                              TRAINING_FILE_MAGIC,
                              (struct qres_cell){bytes, sizeof bytes}, fault);
}

/* Returns false unless the member's authority signed it for this swarm. */
static bool use_training(struct stored_models *models,
                         const uint8_t bytes[TRAINING_FILE_SIZE]) {
    const struct qres_signer verifier = node_keys_signer(NULL);

    memcpy(models->name, bytes + QRES_TRAINING_SIZE, JOIN_NAME_SIZE);
    return qres_training_read(&models->training, &models->policy, &verifier,
                              bytes) == QRES_OK;
}

/* Returns true while another join file is needed. */
static bool try_join_file(void *context, const struct qres_swarm_policy *policy,
                          const struct join_file *join) {
    uint8_t bytes[TRAINING_FILE_SIZE];

    (void)policy;
    pack_training_file(join, bytes);
    return !use_training(context, bytes);
}

static int find_training(struct stored_models *models, const char *state,
                         const struct join_file *join, struct fault *fault) {
    const char *places[] = {state, "."};
    uint8_t bytes[TRAINING_FILE_SIZE];

    if (join != NULL) {
        return try_join_file(models, NULL, join)
                   ? fault_set(fault, QRES_E_FOUND,
                               "the join file belongs to another swarm")
                   : QRES_OK;
    }
    if (read_training_file(models->directory, bytes) &&
        use_training(models, bytes)) {
        return QRES_OK;
    }
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        join_file_each(places[i], try_join_file, models);
        if (models->training.weights != 0) {
            return QRES_OK;
        }
    }
    return fault_set(fault, QRES_E_FOUND,
                     "has no training policy, which release 0.5 did not store; "
                     "add --join with any join file of the swarm");
}

/* ---- the member's directory --------------------------------------------- */

static int consider_directory(struct stored_models *models, const char *path,
                              struct fault *fault) {
    struct qres_swarm_policy policy;

    errno = 0;
    if (!member_policy_read(path, &policy)) {
        return errno == EACCES ? fault_system(fault, "cannot read a member")
                               : QRES_OK;
    }
    if (!qres_policy_is_committee(&policy)) {
        return QRES_OK;
    }
    if (models->directory != NULL) {
        return fault_set(fault, QRES_E_FOUND,
                         "contains several swarm members; name one, as in "
                         "--state %s",
                         path);
    }
    models->policy = policy;
    models->directory = strdup(path);
    return models->directory == NULL ? fault_memory(fault) : QRES_OK;
}

static int find_member(struct stored_models *models, const char *state,
                       struct fault *fault) {
    int result = consider_directory(models, state, fault);
    struct dir_list members;
    const char *name;

    if (dir_list_open(&members, STATE_PATH("%s/swarm", state))) {
        while (result == QRES_OK && (name = dir_list_next(&members)) != NULL) {
            result = consider_directory(
                models, STATE_PATH("%s/swarm/%s", state, name), fault);
        }
        dir_list_close(&members);
    }
    if (result == QRES_OK && models->directory == NULL) {
        return fault_set(fault, QRES_E_FOUND,
                         "contains no member of a swarm with aggregators; "
                         "expected the --state directory of its recorder, such "
                         "as DIR/run/node-01 after `qres swarm run DIR`");
    }
    return result;
}

/* ---- the saved model ---------------------------------------------------- */

static int read_copied_slot(void *context, unsigned slot, uint32_t offset,
                            void *out, uint32_t size) {
    const struct qres_buffer *file = (struct qres_buffer *)context + slot;

    if (file->data == NULL || (uint64_t)offset + size > file->size) {
        return QRES_E_END;
    }
    memcpy(out, file->data + offset, size);
    return QRES_OK;
}

static int add_restored(struct stored_models *models, const uint8_t *saved,
                        size_t size, int64_t time_s) {
    const struct qres_committee_config config = {.policy = models->policy,
                                                 .training = models->training};
    void *memory = calloc(1, qres_committee_size(&config));
    struct saved_payloads parts = {.state = {saved, size}};
    struct qres_committee *member;
    struct swarm_model model;
    int result = QRES_OK;

    if (memory == NULL) {
        return QRES_E_MEMORY;
    }
    member = qres_committee_init(memory, &config, 0);
    if ((qres_training_has_payloads(&models->training) &&
         !saved_payloads_split(&parts, parts.state)) ||
        qres_committee_restore(member, parts.state.text, parts.state.size) !=
            QRES_OK) {
        models->history.damaged++;
    } else if (member_read_model(member, &models->policy, &models->training,
                                 parts.model, &model)) {
        result = model_history_add(&models->history, &model, time_s,
                                   MODEL_CONTINUED);
    }
    free(memory);
    return result;
}

static int add_newest_slot(struct stored_models *models,
                           struct qres_buffer slots[QRES_STORE_SLOTS]) {
    const struct qres_storage storage = {
        .read = read_copied_slot,
        .context = slots,
        .slot_size = member_disk_slot_size(&models->training)};
    struct platform_status status = {0};
    struct qres_store store;

    RETURN_IF_ERROR(qres_store_open(&store, &storage, NULL, 0));
    if (store.sequence == 0) {
        models->history.damaged += store.damaged != 0;
        return QRES_OK;
    }
    (void)platform_stat(
        STATE_PATH("%s/model.%u", models->directory, (unsigned)store.slot),
        &status);
    return add_restored(models, slots[store.slot].data + QRES_STORE_HEAD_SIZE,
                        store.size, status.modified.seconds);
}

/* The history lacks it after release 0.5, a full disk or a power failure. */
static int add_saved_model(struct stored_models *models, struct fault *fault) {
    struct qres_buffer slots[QRES_STORE_SLOTS] = {{0}};
    int result = QRES_OK;

    for (unsigned i = 0; i < QRES_STORE_SLOTS && result == QRES_OK; i++) {
        result = state_file_read(
            STATE_PATH("%s/model.%u", models->directory, i), &slots[i], fault);
    }
    if (result == QRES_OK) {
        result = add_newest_slot(models, slots);
    }
    for (unsigned i = 0; i < QRES_STORE_SLOTS; i++) {
        qres_buffer_free(&slots[i]);
    }
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result, "cannot read the saved global model");
}

int stored_models_open(struct stored_models *models, const char *state,
                       const struct join_file *join, struct fault *fault) {
    struct history_config config = {.swarm = models->name,
                                    .training = &models->training,
                                    .models_max = SIZE_MAX,
                                    .size_max = UINT64_MAX};

    memset(models, 0, sizeof *models);
    RETURN_IF_ERROR(find_member(models, state, fault));
    RETURN_IF_ERROR(find_training(models, state, join, fault));
    config.directory = models->directory;
    RETURN_IF_ERROR(model_history_open(&models->history, &config, fault));
    return add_saved_model(models, fault);
}

void stored_models_close(struct stored_models *models) {
    model_history_close(&models->history);
    free(models->directory);
}
