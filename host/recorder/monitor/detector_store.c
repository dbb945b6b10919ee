/*
 * detector_store.c: owns and saves the anomaly detectors of one stream.
 *
 * Module: recorder/monitor. Spec: spec/anomaly.md 9.
 *
 * The file is replaced by renaming but is not synced: a recorder can have
 * thousands of streams, and a record that a power failure damages only costs
 * its series a new warm-up.
 */
#include "recorder_monitor_private.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "qres/hash.h"
#include "stream_monitor.h"

enum {
    RECORD_TIME_AT = DETECTOR_ID_SIZE,
    RECORD_IDLE_AT = RECORD_TIME_AT + 8,
    RECORD_CHECKSUM_AT = RECORD_IDLE_AT + 4,
    RECORD_STATE_AT = RECORD_CHECKSUM_AT + 4,
    RECORD_SIZE = RECORD_STATE_AT + QRES_ANOMALY_PACKED_SIZE
};

/* The files of a stream, in the order of loading and saving. */
enum detector_file {
    FILE_STATE,
    FILE_HISTORY,
    FILE_SHAPE,
    FILE_PEERS,
    FILE_RANGES,
    FILE_END
};

/* The later files have records of an identifier, a state and a checksum. */
#define EXTRA_SIZE(state_size) (DETECTOR_ID_SIZE + (state_size) + 4)

static const struct {
    const char *extension;
    size_t record_size;
} detector_files[] = {{"bin", RECORD_SIZE},
                      {"history", EXTRA_SIZE(ANOMALY_HISTORY_PACKED_SIZE + 8)},
                      {"shape", EXTRA_SIZE(QRES_WAVEFORM_PACKED_SIZE)},
                      {"peers", EXTRA_SIZE(INHERITANCE_PACKED_SIZE)},
                      {"ranges", EXTRA_SIZE(32)}};

#define CHUNK_SIZE   65536 /* copied for the worker at a time */
#define SAVE_MIN_S   2
#define SAVE_MAX_S   3600
#define RELEASED_MAX 64 /* kept in case their columns return */
#define SWEEP_S      60
#define IDLE_MAX_S   (30 * 86400)

struct detector_save {
    uv_work_t work;
    FILE *file;
    enum detector_file part;
    int error; /* errno */
    bool is_last;
    unsigned parts; /* a bit for each file that had records at the start */
    size_t next;    /* detector */
    size_t size;
    uint8_t records[CHUNK_SIZE];
};

static struct stored_detector *
add_detector(struct detector_store *store, const struct stored_detector *from) {
    bool has_shape = store->saver->has_shape;
    struct stored_detector *detector = calloc(
        1, sizeof *detector + (has_shape ? sizeof *detector->waveform : 0));

    if (detector == NULL || ARRAY_EXTEND(&store->detectors, 1) != QRES_OK) {
        free(detector);
        return NULL;
    }
    store->saver->detector_count++;
    *detector = *from;
    detector->waveform = has_shape ? (void *)(detector + 1) : NULL;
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
    STATE_PATH("%s/detectors/%s.%s", (store)->saver->state, (store)->stream,   \
               extension)

static bool has_record(const struct stored_detector *detector,
                       enum detector_file part) {
    return (part != FILE_SHAPE || detector->waveform != NULL) &&
           (part != FILE_PEERS || detector->inherited != NULL) &&
           (part != FILE_RANGES || detector->usual.low < detector->usual.high);
}

bool detector_store_inherit(struct detector_store *store,
                            struct stored_detector *detector) {
    detector_store_disinherit(store, detector);
    detector->inherited = calloc(1, sizeof *detector->inherited);
    if (detector->inherited == NULL) {
        return false;
    }
    store->saver->inheritance_count++;
    return true;
}

void detector_store_disinherit(struct detector_store *store,
                               struct stored_detector *detector) {
    if (detector->inherited != NULL) {
        store->saver->inheritance_count--;
        free(detector->inherited);
        detector->inherited = NULL;
    }
}

static void free_detector(struct detector_store *store,
                          struct stored_detector *detector) {
    detector_store_disinherit(store, detector);
    store->saver->detector_count--;
    free(detector);
}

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

static bool parse_range(const uint8_t *bytes, struct stored_detector *out) {
    const uint64_t ends[] = {qres_load64(bytes), qres_load64(bytes + 8)};
    struct usual_range range = {.left_ms = qres_int64(qres_load64(bytes + 16)),
                                .acknowledged_ms =
                                    qres_int64(qres_load64(bytes + 24))};

    memcpy(&range.low, &ends[0], sizeof range.low);
    memcpy(&range.high, &ends[1], sizeof range.high);
    if (!(range.low < range.high) || !isfinite(range.high - range.low)) {
        return false;
    }
    if (usual_range_is_far(&range, out->history.last)) {
        range.far_rows = LASTING_ROWS;
    }
    out->usual = range;
    return true;
}

static bool load_record(struct detector_store *store, enum detector_file part,
                        const uint8_t *record) {
    size_t size = detector_files[part].record_size - 4;
    struct stored_detector *found;

    if (part == FILE_STATE) {
        struct stored_detector detector = {.is_restored = true};

        if (!parse_record(record, &detector)) {
            return false;
        }
        /* Without a history, nothing shows that the series has been quiet. */
        detector.finding_ms = detector.state.time_ms;
        return find_or_add(store, &detector) != NULL;
    }
    if (qres_load32(record + size) != qres_crc32c(0, record, size)) {
        return false;
    }
    found = find_detector(store, record);
    if (found != NULL && part == FILE_PEERS) {
        if (detector_store_inherit(store, found) &&
            !inheritance_unpack(found->inherited, record + DETECTOR_ID_SIZE)) {
            detector_store_disinherit(store, found);
        }
        return found->inherited != NULL;
    }
    if (found != NULL && part == FILE_SHAPE) {
        return qres_waveform_unpack(found->waveform,
                                    record + DETECTOR_ID_SIZE) == QRES_OK;
    }
    if (found != NULL && part == FILE_RANGES) {
        return parse_range(record + DETECTOR_ID_SIZE, found);
    }
    if (found != NULL) {
        found->finding_ms = qres_int64(qres_load64(record + size - 8));
        anomaly_history_unpack(&found->history, record + DETECTOR_ID_SIZE);
    }
    return true;
}

static void load_detectors(struct detector_store *store,
                           enum detector_file part) {
    uint8_t record[INHERITANCE_PACKED_SIZE +
                   QRES_WAVEFORM_PACKED_SIZE]; /* fits any */
    size_t record_size = detector_files[part].record_size;
    size_t count = 0;
    const char *path = DETECTOR_PATH(store, detector_files[part].extension);
    FILE *file = fopen(path, "rbe");
    bool is_intact = file != NULL || errno == ENOENT || errno == ENOTDIR;
    size_t size;

    while (file != NULL && (size = fread(record, 1, record_size, file)) != 0) {
        bool is_valid = size == record_size && load_record(store, part, record);

        is_intact &= is_valid;
        count += is_valid;
    }
    if (file != NULL) {
        is_intact &= !ferror(file);
        (void)fclose(file);
    }
    if (!is_intact) {
        news("%s: damaged or unreadable; restored detectors: %zu; the others "
             "learn again, and no action is needed",
             path, count);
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
            free_detector(store, all[i]);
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
        for (enum detector_file part = FILE_STATE; part != FILE_END; part++) {
            if (part != FILE_SHAPE || store->saver->has_shape) {
                load_detectors(store, part);
            }
        }
    }
    store->is_loaded = true;
}

void detector_identify(struct qres_cell name, uint8_t id[DETECTOR_ID_SIZE]) {
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, name.text, name.size);
    qres_blake3_pull(&hash, 0, id, DETECTOR_ID_SIZE);
}

struct stored_detector *detector_store_find(struct detector_store *store,
                                            const uint8_t *id) {
    load_detectors_once(store);
    return find_detector(store, id);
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
    detector_identify(name, fresh.id);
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
    memset(&detector->history, 0, sizeof detector->history);
    if (detector->waveform != NULL) {
        memset(detector->waveform, 0, sizeof *detector->waveform);
    }
    detector_store_disinherit(store, detector);
    detector->last_ns = INT64_MIN;
    detector->usual = (struct usual_range){0};
    detector->finding_ms = 0;
    detector->event_count = 0;
    detector->idle_s = IDLE_MAX_S + 1;
    store->has_changed = true;
}

void detector_store_forget(struct detector_store *store,
                           struct qres_cell name) {
    struct stored_detector *found;
    uint8_t id[DETECTOR_ID_SIZE];

    detector_identify(name, id);
    found = detector_store_find(store, id);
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
    save->parts = 1u << FILE_STATE | 1u << FILE_HISTORY;
    for (size_t i = 0; i < store->detectors.count; i++) {
        for (enum detector_file part = FILE_SHAPE; part != FILE_END; part++) {
            save->parts |= (unsigned)has_record(store->detectors.items[i], part)
                           << part;
        }
    }
    store->save = save;
    store->saver->is_busy = true;
    store->saved_s = store->age_s;
    store->has_changed = false;
    return true;
}

static void pack_range(const struct usual_range *range, uint8_t *bytes) {
    uint64_t ends[2];

    memcpy(&ends[0], &range->low, sizeof range->low);
    memcpy(&ends[1], &range->high, sizeof range->high);
    qres_store64(bytes, ends[0]);
    qres_store64(bytes + 8, ends[1]);
    qres_store64(bytes + 16, (uint64_t)range->left_ms);
    qres_store64(bytes + 24, (uint64_t)range->acknowledged_ms);
}

static void pack_record(const struct stored_detector *detector,
                        enum detector_file part, uint8_t *record) {
    size_t checksum_at = detector_files[part].record_size - 4;

    memcpy(record, detector->id, DETECTOR_ID_SIZE);
    if (part == FILE_STATE) {
        checksum_at = RECORD_CHECKSUM_AT;
        qres_store64(record + RECORD_TIME_AT, (uint64_t)detector->last_ns);
        qres_store32(record + RECORD_IDLE_AT, detector->idle_s);
        qres_anomaly_pack(&detector->state, record + RECORD_STATE_AT);
    } else if (part == FILE_HISTORY) {
        qres_store64(record + checksum_at - 8, (uint64_t)detector->finding_ms);
        anomaly_history_pack(&detector->history, record + DETECTOR_ID_SIZE);
    } else if (part == FILE_PEERS) {
        inheritance_pack(detector->inherited, record + DETECTOR_ID_SIZE);
    } else if (part == FILE_RANGES) {
        pack_range(&detector->usual, record + DETECTOR_ID_SIZE);
    } else {
        qres_waveform_pack(detector->waveform, record + DETECTOR_ID_SIZE);
    }
    qres_store32(record + checksum_at, qres_crc32c(0, record, checksum_at));
}

static void fill_chunk(const struct detector_store *store) {
    struct detector_save *save = store->save;
    size_t record_size = detector_files[save->part].record_size;

    for (save->size = 0; save->size + record_size <= CHUNK_SIZE &&
                         save->next < store->detectors.count;
         save->next++) {
        const struct stored_detector *detector =
            store->detectors.items[save->next];

        if (has_record(detector, save->part)) {
            pack_record(detector, save->part, save->records + save->size);
            save->size += record_size;
        }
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
    if (fwrite(save->records, 1, save->size, save->file) != save->size) {
        save->error = errno;
    } else if (!save->is_last) {
        return;
    }
    if (fclose(save->file) != 0 ||
        (save->error == 0 &&
         rename(temporary,
                DETECTOR_PATH(store, detector_files[save->part].extension)) !=
             0)) {
        save->error = errno;
    }
    save->file = NULL;
    if (save->error != 0) {
        (void)remove(temporary);
        return;
    }
    /* The optional files that get no records are outdated now. */
    for (enum detector_file part = FILE_SHAPE;
         save->part == FILE_STATE && part != FILE_END; part++) {
        if ((save->parts >> part & 1) == 0) {
            (void)remove(DETECTOR_PATH(store, detector_files[part].extension));
        }
    }
}

/* After a chunk: whether another follows, in this file or the next. */
static bool advance_save(const struct detector_store *store) {
    struct detector_save *save = store->save;
    enum detector_file next = save->part;

    do {
        next++;
    } while (next != FILE_END && (save->parts >> next & 1) == 0);
    if (save->file == NULL && save->error == 0 && next != FILE_END) {
        save->part = next;
        save->next = 0;
        return true;
    }
    return save->file != NULL;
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
    if (!advance_save(store)) {
        end_save(store);
        return;
    }
    fill_chunk(store);
    (void)uv_queue_work(work->loop, work, on_chunk, on_chunk_written);
}

void detector_store_tick(struct detector_store *store, uv_loop_t *loop) {
    size_t interval_s;

    if (!store->is_loaded || store->save != NULL) {
        return;
    }
    /* The interval doubles at first. A second per detector limits the wear. */
    interval_s = SAVE_MIN_S + store->detectors.count +
                 (store->saved_s < SAVE_MAX_S && !store->saver->is_hourly
                      ? store->saved_s
                      : SAVE_MAX_S);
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
        } while (advance_save(store));
        end_save(store);
    }
    for (size_t i = 0; i < store->detectors.count; i++) {
        free_detector(store, store->detectors.items[i]);
    }
    ARRAY_FREE(&store->detectors);
    name_table_free(&store->ids);
}
