/*
 * detector_store.c: owns and saves the anomaly detectors of one stream.
 *
 * Module: recorder/monitor. Spec: spec/anomaly.md 9.
 *
 * The file is replaced by renaming but is not synced: a recorder can have
 * thousands of streams, and a record that a power failure damages only costs
 * its series a new warm-up.
 */
#include "detector_store.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "hook.h"
#include "qres/hash.h"
#include "state_file.h"

enum {
    RECORD_TIME_AT = DETECTOR_ID_SIZE,
    RECORD_IDLE_AT = RECORD_TIME_AT + 8,
    RECORD_CHECKSUM_AT = RECORD_IDLE_AT + 4,
    RECORD_STATE_AT = RECORD_CHECKSUM_AT + 4,
    RECORD_SIZE = RECORD_STATE_AT + QRES_ANOMALY_PACKED_SIZE
};

#define CHUNK_RECORDS 64 /* copied for the worker at a time */
#define SAVE_MIN_S    2
#define SAVE_MAX_S    3600
#define RELEASED_MAX  64 /* kept in case their columns return */
#define SWEEP_S       60
#define IDLE_MAX_S    (30 * 86400)

struct detector_save {
    uv_work_t work;
    FILE *file;
    int error; /* errno */
    bool is_last;
    size_t next; /* detector */
    size_t record_count;
    uint8_t records[CHUNK_RECORDS][RECORD_SIZE];
};

static struct stored_detector *
add_detector(struct detector_store *store, const struct stored_detector *from) {
    struct stored_detector *detector = malloc(sizeof *detector);

    if (detector == NULL || ARRAY_EXTEND(&store->detectors, 1) != QRES_OK) {
        free(detector);
        return NULL;
    }
    *detector = *from;
    store->detectors.items[store->detectors.count - 1] = detector;
    return detector;
}

/* NULL if there is none, or if memory is lacking to complete `ids`. */
static struct stored_detector *find_detector(struct detector_store *store,
                                             const uint8_t *wanted) {
    struct qres_cell id = {NULL, DETECTOR_ID_SIZE};
    uint32_t number;

    while (store->ids.count < store->detectors.count) {
        id.text = store->detectors.items[store->ids.count]->id;
        if (name_table_add(&store->ids, id) == NAME_NONE) {
            return NULL;
        }
    }
    id.text = wanted;
    number = name_table_find(&store->ids, id);
    return number != NAME_NONE ? store->detectors.items[number] : NULL;
}

/* The detector with the identifier of `from`, or else a copy of that. */
static struct stored_detector *find_or_add(struct detector_store *store,
                                           const struct stored_detector *from) {
    struct stored_detector *found = find_detector(store, from->id);

    return found != NULL || store->ids.count < store->detectors.count
               ? found
               : add_detector(store, from);
}

#define DETECTOR_PATH(store, extension)                                        \
    STATE_PATH("%s/detectors/%s." extension, (store)->saver->state,            \
               (store)->stream)

/* ---- loading ------------------------------------------------------------ */

static bool parse_record(const uint8_t *record,
                         struct stored_detector *detector) {
    memcpy(detector->id, record, DETECTOR_ID_SIZE);
    detector->last_ns = qres_int64(qres_load64(record + RECORD_TIME_AT));
    detector->idle_s = qres_load32(record + RECORD_IDLE_AT);
    return qres_load32(record + RECORD_CHECKSUM_AT) ==
               qres_crc32c(0, record, RECORD_CHECKSUM_AT) &&
           qres_anomaly_unpack(&detector->state, record + RECORD_STATE_AT) ==
               QRES_OK;
}

static void load_detectors(struct detector_store *store) {
    struct stored_detector detector = {.is_restored = true};
    uint8_t record[RECORD_SIZE];
    const char *path = DETECTOR_PATH(store, "bin");
    FILE *file = fopen(path, "rbe");
    bool is_intact = file != NULL || errno == ENOENT || errno == ENOTDIR;
    size_t size;

    while (file != NULL &&
           (size = fread(record, 1, sizeof record, file)) != 0) {
        is_intact &= size == sizeof record && parse_record(record, &detector) &&
                     find_or_add(store, &detector) != NULL;
    }
    if (file != NULL) {
        is_intact &= !ferror(file);
        (void)fclose(file);
    }
    if (!is_intact) {
        news("%s: damaged or unreadable; restored detectors: %zu; the others "
             "learn again, and no action is needed",
             path, store->detectors.count);
    }
}

/* Frees the detectors that have been idle for too long, or are too many. */
static void sweep_detectors(struct detector_store *store, uint32_t elapsed_s) {
    struct stored_detector **all = store->detectors.items;
    size_t released = 0;
    size_t kept = 0;

    for (size_t i = 0; i < store->detectors.count; i++) {
        bool is_released = all[i]->claims == 0 && !all[i]->is_restored;

        all[i]->idle_s = all[i]->claims != 0 ? 0 : all[i]->idle_s + elapsed_s;
        if (all[i]->idle_s > IDLE_MAX_S ||
            (is_released && ++released > RELEASED_MAX)) {
            free(all[i]);
        } else {
            all[kept++] = all[i];
        }
    }
    if (kept != store->detectors.count) {
        name_table_free(&store->ids);
        store->detectors.count = kept;
    }
}

static void load_detectors_once(struct detector_store *store) {
    if (!store->is_loaded && store->saver->state != NULL) {
        load_detectors(store);
    }
    store->is_loaded = true;
}

static void identify_detector(struct qres_cell name,
                              uint8_t id[DETECTOR_ID_SIZE]) {
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, name.text, name.size);
    qres_blake3_pull(&hash, 0, id, DETECTOR_ID_SIZE);
}

struct stored_detector *detector_store_claim(struct detector_store *store,
                                             struct qres_cell name,
                                             enum detector_claim claim) {
    struct stored_detector fresh = {.last_ns = INT64_MIN};
    struct stored_detector *found;

    load_detectors_once(store);
    /* Header rows that keep changing release detectors faster than ticks. */
    if (store->save == NULL &&
        ++store->claim_count > store->detectors.count / 2) {
        store->claim_count = 0;
        sweep_detectors(store, 0);
    }
    identify_detector(name, fresh.id);
    /* Columns of the same name get consecutive identifiers. */
    while ((found = find_or_add(store, &fresh)) != NULL &&
           (found->claims & claim) != 0) {
        qres_store32(fresh.id, qres_load32(fresh.id) + 1);
    }
    if (found != NULL) {
        found->claims |= (uint8_t)claim;
        found->is_restored = false;
    }
    return found;
}

static void reset_detector(struct detector_store *store,
                           struct stored_detector *detector) {
    memset(&detector->state, 0, sizeof detector->state);
    detector->last_ns = INT64_MIN;
    detector->event_count = 0;
    detector->idle_s = IDLE_MAX_S + 1;
    store->has_changed = true;
}

void detector_store_forget(struct detector_store *store,
                           struct qres_cell name) {
    struct stored_detector *found;
    uint8_t id[DETECTOR_ID_SIZE];

    load_detectors_once(store);
    identify_detector(name, id);
    found = find_detector(store, id);
    if (found != NULL) {
        reset_detector(store, found);
    }
}

void detector_store_forget_all(struct detector_store *store) {
    load_detectors_once(store);
    for (size_t i = 0; i < store->detectors.count; i++) {
        reset_detector(store, store->detectors.items[i]);
    }
}

/* ---- saving ------------------------------------------------------------- */

static bool begin_save(struct detector_store *store) {
    struct detector_save *save;

    if (!store->has_changed || store->saver->state == NULL) {
        return false;
    }
    save = calloc(1, sizeof *save);
    if (save == NULL) {
        return false;
    }
    sweep_detectors(store, 0);
    save->work.data = store;
    store->save = save;
    store->saver->is_busy = true;
    store->saved_s = store->age_s;
    store->has_changed = false;
    return true;
}

static void fill_chunk(const struct detector_store *store) {
    struct detector_save *save = store->save;

    save->record_count = 0;
    while (save->record_count < CHUNK_RECORDS &&
           save->next < store->detectors.count) {
        const struct stored_detector *detector =
            store->detectors.items[save->next++];
        uint8_t *record = save->records[save->record_count++];

        memcpy(record, detector->id, DETECTOR_ID_SIZE);
        qres_store64(record + RECORD_TIME_AT, (uint64_t)detector->last_ns);
        qres_store32(record + RECORD_IDLE_AT, detector->idle_s);
        qres_store32(record + RECORD_CHECKSUM_AT,
                     qres_crc32c(0, record, RECORD_CHECKSUM_AT));
        qres_anomaly_pack(&detector->state, record + RECORD_STATE_AT);
    }
    save->is_last = save->next == store->detectors.count;
}

/* Leaves `file` open only if another chunk is expected. */
static void write_chunk(const struct detector_store *store) {
    const char *temporary = DETECTOR_PATH(store, "new");
    struct detector_save *save = store->save;

    if (save->file == NULL) {
        (void)mkdir(STATE_PATH("%s/detectors", store->saver->state), 0777);
        save->file = fopen(temporary, "wbe");
        save->error = save->file == NULL ? errno : 0;
    }
    if (save->file == NULL) {
        return;
    }
    if (fwrite(save->records, RECORD_SIZE, save->record_count, save->file) !=
        save->record_count) {
        save->error = errno;
    } else if (!save->is_last) {
        return;
    }
    if (fclose(save->file) != 0 ||
        (save->error == 0 &&
         rename(temporary, DETECTOR_PATH(store, "bin")) != 0)) {
        save->error = errno;
    }
    save->file = NULL;
    if (save->error != 0) {
        (void)remove(temporary);
    }
}

static void end_save(struct detector_store *store) {
    int error = store->save->error;

    if (error != 0 && !store->saver->has_failed) {
        news("%s: cannot save the detectors (%s), so they may have to learn "
             "again after a restart; check the free space and permissions",
             DETECTOR_PATH(store, "bin"), strerror(error));
    }
    store->saver->has_failed = error != 0;
    store->saver->is_busy = false;
    store->has_changed |= error != 0;
    free(store->save);
    store->save = NULL;
}

static void on_chunk(uv_work_t *work) {
    write_chunk(work->data);
}

static void on_chunk_written(uv_work_t *work, int status) {
    struct detector_store *store = work->data;

    (void)status; /* never cancelled */
    if (store->save->file == NULL) {
        end_save(store);
        return;
    }
    fill_chunk(store);
    (void)uv_queue_work(work->loop, work, on_chunk, on_chunk_written);
}

void detector_store_tick(struct detector_store *store, uv_loop_t *loop) {
    /* The interval doubles at first. A second per detector limits the wear. */
    size_t interval_s =
        SAVE_MIN_S + store->detectors.count +
        (store->saved_s < SAVE_MAX_S ? store->saved_s : SAVE_MAX_S);

    if (!store->is_loaded || store->save != NULL) {
        return;
    }
    if (++store->age_s % SWEEP_S == 0) {
        sweep_detectors(store, SWEEP_S);
    }
    if (!store->saver->is_busy && store->age_s - store->saved_s >= interval_s &&
        begin_save(store)) {
        fill_chunk(store);
        (void)uv_queue_work(loop, &store->save->work, on_chunk,
                            on_chunk_written);
    }
}

void detector_store_close(struct detector_store *store) {
    QRES_ASSERT(store->save == NULL);
    if (begin_save(store)) {
        do {
            fill_chunk(store);
            write_chunk(store);
        } while (store->save->file != NULL);
        end_save(store);
    }
    for (size_t i = 0; i < store->detectors.count; i++) {
        free(store->detectors.items[i]);
    }
    ARRAY_FREE(&store->detectors);
    name_table_free(&store->ids);
}
