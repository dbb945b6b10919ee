/*
 * member_disk.c: a journal of what was said, and its stores.
 *
 * Module: swarm/member. Spec: spec/store.md 3 and 6.
 */
#include "fault.h"
#include "member_disk.h"
#include "payload_store.h"
#include "swarm_member_private.h"

#include <stdlib.h>
#include <string.h>

#define JOURNAL_AREA 16384u /* bytes: some 100 slots between two erases */

/* `bytes` has a place for each. */
enum {
    SPOKEN = 0,
    MIND = QRES_STORED_MAX(QRES_DIMENSION_MAX),
    WINDOW = MIND + QRES_MIND_PACKED_MAX,
    OTHERS = WINDOW + MEMBER_WINDOW_MAX,
    ALL = OTHERS + MEMBER_OTHERS_MAX
};

static int open_store(struct store_folder *files, struct qres_store *store,
                      const char *folder, const char *name,
                      uint32_t slot_size) {
    const struct qres_store_config config = {
        .erases_per_day = QRES_STORE_UNLIMITED, .interval_us = 1};
    struct qres_storage port;
    int result = store_folder_open(files, folder, name, &port);

    port.slot_size = slot_size;
    return result == QRES_OK ? qres_store_open(store, &port, &config, 0)
                             : result;
}

static int open_journal(struct member_disk *disk, const char *folder) {
    struct qres_storage port;
    int result =
        store_folder_open(&disk->spoken_files, folder, "spoken", &port);

    port.slot_size = JOURNAL_AREA;
    return result == QRES_OK ? qres_journal_open(&disk->spoken, &port) : result;
}

int member_disk_open(struct member_disk *disk, const char *folder,
                     struct fault *fault) {
    static const struct store_folder closed = STORE_FOLDER_CLOSED;
    int result;

    memset(disk, 0, sizeof *disk);
    disk->spoken_files = closed;
    disk->mind_files = closed;
    disk->window_files = closed;
    disk->others_files = closed;
    disk->model_files = closed;
    disk->bytes = malloc(ALL);
    if (disk->bytes == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    result = open_journal(disk, folder);
    if (result == QRES_OK) {
        result = open_store(&disk->mind_files, &disk->mind, folder, "mind",
                            STORE_FOLDER_SLOT_MAX);
    }
    if (result == QRES_OK) {
        result = open_store(&disk->window_files, &disk->window, folder,
                            "window", STORE_FOLDER_SLOT_MAX);
    }
    if (result == QRES_OK) {
        result = open_store(&disk->others_files, &disk->others, folder,
                            "others", STORE_FOLDER_SLOT_MAX);
    }
    if (result == QRES_E_STATE) {
        (void)fault_set(
            fault, result,
            "another process is already running this node; stop it first");
    } else if (result == QRES_E_IO) {
        (void)fault_system(fault, "cannot open the node's state");
    } else if (result != QRES_OK) {
        (void)fault_set(fault, result, "cannot read the node's saved state");
    }
    if (result != QRES_OK) {
        member_disk_close(disk);
    }
    return result;
}

uint32_t member_disk_slot_size(const struct qres_training *training) {
    _Static_assert(MEMBER_MODEL_MAX < STORE_FOLDER_SLOT_MAX, "it fits");
    return STORE_FOLDER_SLOT_MAX +
           (qres_training_has_payloads(training)
                ? (uint32_t)payload_store_save_bound(training)
                : 0);
}

int member_disk_open_model(struct member_disk *disk, const char *folder,
                           const struct qres_training *training,
                           struct fault *fault) {
    uint32_t slot_size = member_disk_slot_size(training);
    int result;

    disk->model_bytes = malloc(slot_size); /* mostly untouched */
    if (disk->model_bytes == NULL) {
        return fault_memory(fault);
    }
    result = open_store(&disk->model_files, &disk->model, folder, "model",
                        slot_size);
    /* Each step waits for these two, and their names never change. */
    disk->model_files.syncs_names_once = true;
    disk->spoken_files.syncs_names_once = true;
    disk->has_model_store = result == QRES_OK;
    if (result == QRES_E_IO) {
        (void)fault_system(fault, "cannot open the saved global model");
    } else if (result != QRES_OK) {
        (void)fault_set(fault, result, "cannot read the saved global model");
    }
    return result;
}

void member_disk_close(struct member_disk *disk) {
    store_folder_close(&disk->model_files);
    store_folder_close(&disk->spoken_files);
    store_folder_close(&disk->mind_files);
    store_folder_close(&disk->window_files);
    store_folder_close(&disk->others_files);
    free(disk->bytes);
    free(disk->model_bytes);
    disk->bytes = NULL;
    disk->model_bytes = NULL;
}

void member_disk_past(struct member_disk *disk, struct member_past *past) {
    *past = (struct member_past){.spoken = disk->bytes + SPOKEN,
                                 .mind = disk->bytes + MIND,
                                 .window = disk->bytes + WINDOW,
                                 .others = disk->bytes + OTHERS,
                                 .model = disk->model_bytes};
    if (qres_journal_last(&disk->spoken, disk->bytes + SPOKEN, MIND,
                          &past->spoken_size) != QRES_OK) {
        past->spoken_size = 0;
    }
    if (qres_store_load(&disk->mind, disk->bytes + MIND, WINDOW - MIND,
                        &past->mind_size) != QRES_OK) {
        past->mind_size = 0;
    }
    if (qres_store_load(&disk->window, disk->bytes + WINDOW, OTHERS - WINDOW,
                        &past->window_size) != QRES_OK) {
        past->window_size = 0;
    }
    if (qres_store_load(&disk->others, disk->bytes + OTHERS, ALL - OTHERS,
                        &past->others_size) != QRES_OK) {
        past->others_size = 0;
    }
    if (disk->has_model_store &&
        qres_store_load(&disk->model, disk->model_bytes,
                        disk->model.storage.slot_size,
                        &past->model_size) != QRES_OK) {
        past->model_size = 0;
    }
}

int member_disk_speak(struct member_disk *disk, const uint8_t *bytes,
                      uint32_t size) {
    return qres_journal_append(&disk->spoken, bytes, size);
}

void member_disk_take(struct member_disk *disk, const struct member *member) {
    disk->mind_size = (uint32_t)member_pack_mind(member, disk->bytes + MIND);
    disk->window_size = (uint32_t)member_pack_window(
        member, disk->bytes + WINDOW, MEMBER_WINDOW_MAX);
    disk->others_size =
        (uint32_t)member_pack_others(member, disk->bytes + OTHERS);
}

int member_disk_save(struct member_disk *disk) {
    uint64_t now_us = ++disk->saves;
    enum qres_save outcome;
    int result = QRES_OK;

    if (disk->mind_size != 0) {
        result = qres_store_save(&disk->mind, now_us, disk->bytes + MIND,
                                 disk->mind_size, &outcome);
    }
    if (result == QRES_OK && disk->window_size != 0) {
        result = qres_store_save(&disk->window, now_us, disk->bytes + WINDOW,
                                 disk->window_size, &outcome);
    }
    if (result == QRES_OK && disk->others_size != 0) {
        result = qres_store_save(&disk->others, now_us, disk->bytes + OTHERS,
                                 disk->others_size, &outcome);
    }
    return result;
}

void member_disk_take_model(struct member_disk *disk, struct member *member) {
    size_t size = disk->has_model_store
                      ? member_pack_model(member, disk->model_bytes)
                      : 0;

    if (size != 0) {
        disk->model_size = (uint32_t)size;
    }
}

/* After a failure, the model stays to be saved with the next write. */
int member_disk_save_model(struct member_disk *disk) {
    enum qres_save outcome;
    int result;

    if (disk->model_size == 0) {
        return QRES_OK;
    }
    QRES_ASSERT(disk->has_model_store);
    result = qres_store_save(&disk->model, ++disk->saves, disk->model_bytes,
                             disk->model_size, &outcome);
    if (result == QRES_OK) {
        disk->model_size = 0;
    }
    return result;
}
