/*
 * shared_log.c: reads the write-ahead logs in STATE/wal.
 *
 * Module: file/wal. Spec: spec/wal.md 4. A reader searches the ring for
 * records and orders them by number, so damage hides only the records it hits.
 */
#include "file_wal_private.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "input.h"
#include "qres/hash.h"
#include "release_guard.h"

#define WINDOW_SIZE (2 * SHARED_LOG_RECORD_MAX)

/* Records with consecutive numbers that were found one after another. */
struct run {
    uint64_t first;
    uint64_t last;
    size_t begin; /* its selected records in snapshot.records */
    size_t end;
};

struct snapshot {
    const struct shared_log_selection *selection;
    void *context;
    struct input file;
    struct shared_log_header header;
    bool has_header;
    bool has_data;              /* the ring has a byte other than zero */
    uint64_t synced;            /* records with lower numbers were durable */
    struct qres_buffer records; /* the selected ones, as in the file */
    ARRAY(struct run) runs;
    size_t window_offset;
    size_t last_offset; /* of the record that was found last */
};

/* ---- finding the records ------------------------------------------------ */

static int read_header(struct snapshot *snapshot, struct fault *fault) {
    for (size_t copy = 0; copy < 2; copy++) {
        uint8_t bytes[SHARED_LOG_HEADER_SIZE] = {0};
        struct shared_log_header header;
        size_t got;
        int result = input_read_at(&snapshot->file, copy * SHARED_LOG_PAGE_SIZE,
                                   bytes, sizeof bytes, &got, fault);

        if (result != QRES_OK) {
            return result;
        }
        result = shared_log_header_read(bytes, &header);
        if (result == QRES_E_VERSION) {
            return fault_set(fault, result,
                             "a write-ahead log in wal/ was written by a newer "
                             "version of QRES; use that version");
        }
        if (result == QRES_OK &&
            (!snapshot->has_header || header.first > snapshot->header.first)) {
            snapshot->header = header;
            snapshot->has_header = true;
        }
    }
    return QRES_OK;
}

static bool is_selected(const struct shared_log_selection *selection,
                        const struct shared_log_record *record) {
    int kind =
        record->kind == SHARED_LOG_NUMBERED ? SHARED_LOG_SERIES : record->kind;

    return (selection->kind == 0 || selection->kind == kind) &&
           (selection->name == NULL ||
            strcmp(selection->name, record->name) == 0);
}

/* `bytes` is empty unless the record is selected. */
static int keep_record(struct snapshot *snapshot,
                       const struct shared_log_frame *frame,
                       struct qres_cell bytes) {
    const struct run run = {frame->number, frame->number,
                            snapshot->records.size,
                            snapshot->records.size + bytes.size};
    size_t count = snapshot->runs.count;
    struct run *runs = snapshot->runs.items;

    if (bytes.size != 0 && qres_buffer_put(&snapshot->records, bytes.text,
                                           bytes.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (frame->number - frame->index > snapshot->synced) {
        snapshot->synced = frame->number - frame->index;
    }
    if (count == 0 || frame->number == 0 ||
        runs[count - 1].last != frame->number - 1) {
        return ARRAY_PUSH(&snapshot->runs, run);
    }
    runs[count - 1].last = run.last;
    runs[count - 1].end = run.end;
    return QRES_OK;
}

/* Takes the records that begin before `limit`, and moves `*at` past them. */
static int search_window(struct snapshot *snapshot, struct qres_cell window,
                         size_t limit, size_t *at) {
    const struct shared_log_selection *selection = snapshot->selection;
    const struct shared_log_header wanted = {
        snapshot->header.salt,
        selection->on_released != NULL ? 0 : snapshot->header.first};

    while (*at < limit) {
        const uint8_t *found = memchr(
            window.text + *at, (uint8_t)snapshot->header.salt, limit - *at);
        struct shared_log_frame frame;
        struct qres_cell bytes;

        if (found == NULL) {
            *at = limit;
            break;
        }
        *at = (size_t)(found - window.text);
        bytes = (struct qres_cell){found, window.size - *at};
        *at += 1;
        if (!shared_log_frame_read(bytes, &wanted, &frame)) {
            continue;
        }
        if (selection->on_released != NULL &&
            frame.number < snapshot->header.first) {
            RETURN_IF_ERROR(is_selected(selection, &frame.record)
                                ? selection->on_released(snapshot->context,
                                                         frame.name,
                                                         frame.record.position)
                                : QRES_OK);
            continue;
        }
        bytes.size =
            is_selected(snapshot->selection, &frame.record) ? frame.size : 0;
        if (bytes.size != 0 &&
            frame.payload_sum != qres_crc32c(0, frame.record.payload.text,
                                             frame.record.payload.size)) {
            continue;
        }
        if (keep_record(snapshot, &frame, bytes) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        snapshot->last_offset = snapshot->window_offset + *at - 1;
        /* An unverified payload may have been overwritten by other records. */
        *at += bytes.size != 0 ? frame.size - 1 : 0;
    }
    return QRES_OK;
}

static int search_range(struct snapshot *snapshot, size_t offset, size_t end,
                        struct fault *fault) {
    uint8_t *window = malloc(WINDOW_SIZE);
    size_t size = 0;
    bool is_last = false;
    int result = window != NULL ? QRES_OK : fault_code(fault, QRES_E_MEMORY);

    while (window != NULL && result == QRES_OK && !is_last) {
        size_t wanted = end - offset < WINDOW_SIZE - size ? end - offset
                                                          : WINDOW_SIZE - size;
        size_t got = 0;
        size_t at = 0;
        size_t limit;

        result = input_read_at(&snapshot->file, offset, window + size, wanted,
                               &got, fault);
        offset += got;
        size += got;
        snapshot->window_offset = offset - size;
        is_last = size < WINDOW_SIZE || offset == end;
        limit = is_last ? size : size - SHARED_LOG_RECORD_MAX;
        for (; !snapshot->has_header && at < limit; at++) {
            snapshot->has_data |= window[at] != 0;
        }
        if (result == QRES_OK) {
            result = fault_code(
                fault, search_window(snapshot, (struct qres_cell){window, size},
                                     limit, &at));
        }
        size -= at;
        memmove(window, window + at, size);
    }
    free(window);
    return result;
}

static int search_ring(struct snapshot *snapshot, struct fault *fault) {
    uint8_t bytes[SHARED_LOG_EXTENT_SIZE] = {0};
    struct shared_log_extent extent;
    size_t got;

    if (snapshot->selection->on_released != NULL) {
        return search_range(snapshot, SHARED_LOG_RING_OFFSET,
                            SHARED_LOG_SIZE_MAX, fault);
    }
    RETURN_IF_ERROR(input_read_at(&snapshot->file, SHARED_LOG_HEADER_SIZE,
                                  bytes, sizeof bytes, &got, fault));
    extent = shared_log_extent_read(bytes);
    /* An extent that is not intact does not show whether the ring wraps. */
    if (snapshot->selection->bookmark.offset != 0 &&
        extent.end < SHARED_LOG_SIZE_MAX) {
        extent.begin = (uint32_t)snapshot->selection->bookmark.offset;
    }
    if (extent.end <= extent.begin) {
        RETURN_IF_ERROR(
            search_range(snapshot, extent.begin, SHARED_LOG_SIZE_MAX, fault));
        extent.begin = SHARED_LOG_RING_OFFSET;
    }
    return search_range(snapshot, extent.begin, extent.end, fault);
}

static int compare_runs(const void *left, const void *right) {
    const struct run *a = left;
    const struct run *b = right;

    return (a->first > b->first) - (a->first < b->first);
}

/* The second header tells which records may have been overwritten meanwhile. */
static int take_snapshot(struct snapshot *snapshot, struct fault *fault) {
    snapshot->records.size = 0;
    snapshot->runs.count = 0;
    snapshot->has_data = false;
    RETURN_IF_ERROR(read_header(snapshot, fault));
    RETURN_IF_ERROR(search_ring(snapshot, fault));
    ARRAY_SORT(&snapshot->runs, compare_runs);
    return read_header(snapshot, fault);
}

/* ---- passing them on ---------------------------------------------------- */

/*
 * Returns how many records below `synced` are missing. The first `*run_count`
 * runs precede any later gap, which is an incomplete commit.
 */
static uint64_t count_missing(const struct snapshot *snapshot, uint64_t synced,
                              size_t *run_count) {
    const struct run *runs = snapshot->runs.items;
    uint64_t next = snapshot->header.first;
    uint64_t missing = 0;

    for (*run_count = 0; *run_count < snapshot->runs.count; ++*run_count) {
        const struct run *run = &runs[*run_count];

        if (run->first > next && next >= synced) {
            break;
        }
        missing += run->first > next ? run->first - next : 0;
        next = run->last >= next ? run->last + 1 : next;
    }
    return missing;
}

static int visit_runs(const struct snapshot *snapshot, size_t run_count,
                      shared_log_visit *visit, void *context,
                      struct fault *fault) {
    const struct shared_log_header all = {snapshot->header.salt, 0};
    const struct run *runs = snapshot->runs.items;
    uint64_t next = snapshot->header.first;
    int result = QRES_OK;

    for (size_t i = 0; i < run_count; i++) {
        struct shared_log_frame frame;

        for (size_t at = runs[i].begin; at < runs[i].end && result == QRES_OK;
             at += frame.size) {
            const struct qres_cell rest = {snapshot->records.data + at,
                                           runs[i].end - at};

            if (!shared_log_frame_read(rest, &all, &frame)) {
                return fault_code(fault, QRES_E_STATE);
            }
            if (frame.number >= next &&
                frame.number >= snapshot->selection->bookmark.end_number) {
                next = frame.number + 1;
                result = visit(context, &frame.record, fault);
            }
        }
    }
    return result;
}

struct reading {
    const char *state;
    struct shared_log_selection *selection;
    shared_log_visit *visit;
    void *context;
    unsigned log_count;
    struct shared_log_bookmark end;
};

static int read_snapshot(const struct reading *reading, const char *file,
                         struct snapshot *snapshot, struct fault *fault) {
    struct fault *damage = &reading->selection->damage;
    int result = take_snapshot(snapshot, fault);
    uint64_t synced = snapshot->synced;
    size_t run_count;
    uint64_t missing = count_missing(snapshot, synced, &run_count);

    /* A writer may have filled the gap after the search had passed it. */
    if (result == QRES_OK && (missing != 0 || snapshot->has_data)) {
        result = take_snapshot(snapshot, fault);
        missing = count_missing(snapshot, synced, &run_count);
    }
    if (result != QRES_OK) {
        return result;
    }
    reading->selection->end_number = snapshot->header.first;
    if (run_count != 0) {
        reading->selection->end_number =
            snapshot->runs.items[run_count - 1].last + 1;
    }
    if (snapshot->has_data) {
        (void)fault_set(damage, QRES_E_DATA,
                        "the write-ahead log wal/%s is unreadable: both copies "
                        "of its header are damaged",
                        file);
    } else if (missing != 0) {
        (void)fault_set(damage, QRES_E_DATA,
                        "the write-ahead log wal/%s is damaged: the rows of "
                        "%" PRIu64 " of its records are lost",
                        file, missing);
    }
    return reading->visit == NULL
               ? QRES_OK
               : visit_runs(snapshot, run_count, reading->visit,
                            reading->context, fault);
}

/* Records never change until a checkpoint raises `first`. */
static int read_from_bookmark(struct reading *reading, const char *file,
                              struct snapshot *snapshot, struct fault *fault) {
    const struct shared_log_bookmark start = reading->selection->bookmark;
    struct shared_log_header header;
    uint64_t first;

    RETURN_IF_ERROR(read_header(snapshot, fault));
    header = snapshot->header;
    if (start.offset != 0) {
        if (header.salt != start.salt || header.first != start.first) {
            return QRES_OK;
        }
        /* Finding the last record again shows that the log still has it. */
        snapshot->header.first = start.end_number - 1;
    }
    first = snapshot->header.first;
    RETURN_IF_ERROR(read_snapshot(reading, file, snapshot, fault));
    if (snapshot->header.first == first && snapshot->runs.count == 1 &&
        snapshot->runs.items[0].first == first) {
        reading->end = (struct shared_log_bookmark){
            header.salt, header.first, reading->selection->end_number,
            snapshot->last_offset};
    }
    return QRES_OK;
}

static int read_log(void *context, const char *file, struct fault *fault) {
    struct reading *reading = context;
    struct snapshot snapshot = {.selection = reading->selection,
                                .context = reading->context};
    const char *path = SHARED_LOG_PATH(reading->state, file);
    const char *skipped = reading->selection->skipped_file;
    int result;

    if (skipped != NULL && strcmp(file, skipped) == 0) {
        return QRES_OK;
    }
    snapshot.file.fd = reading->selection->fd != NULL
                           ? platform_duplicate(*reading->selection->fd)
                           : platform_open(path, PLATFORM_READ);
    snapshot.file.can_seek = true;
    if (snapshot.file.fd < 0) {
        /* A log is removed only after its checkpoint. */
        return errno == ENOENT
                   ? QRES_OK
                   : fault_system(fault, "cannot open a log in wal/");
    }
    /* Read-ahead caches large folios, which a small commit would dirty. */
    platform_hint_random_reads(snapshot.file.fd);
    reading->log_count++;
    result = read_from_bookmark(reading, file, &snapshot, fault);
    (void)platform_close(snapshot.file.fd);
    qres_buffer_free(&snapshot.records);
    ARRAY_FREE(&snapshot.runs);
    return result;
}

/* ---- the directory ------------------------------------------------------ */

static bool is_log(const char *name) {
    size_t digits = strspn(name, "0123456789");

    return digits != 0 && digits < 10 && strcmp(name + digits, ".wal") == 0 &&
           strcmp(name, RELEASE_GUARD_FILE) != 0;
}

int shared_log_list(const char *state,
                    int (*visit)(void *context, const char *file,
                                 struct fault *fault),
                    void *context, struct fault *fault) {
    const char *path = SHARED_LOG_PATH(state, "");
    struct dir_list logs;
    const char *name;
    int result = QRES_OK;

    if (!dir_list_open(&logs, path) && errno != ENOENT && errno != ENOTDIR) {
        result = fault_system(fault, "cannot list the directory wal/");
    }
    while (result == QRES_OK && (name = dir_list_next(&logs)) != NULL) {
        if (is_log(name)) {
            result = visit(context, name, fault);
        }
    }
    dir_list_close(&logs);
    return result;
}

int shared_log_select(const char *state, struct shared_log_selection *selection,
                      shared_log_visit *visit, void *context,
                      struct fault *fault) {
    struct reading reading = {state, selection, visit, .context = context};
    int result;

    QRES_ASSERT(state != NULL);
    result = selection->file != NULL
                 ? read_log(&reading, selection->file, fault)
                 : shared_log_list(state, read_log, &reading, fault);
    selection->next = result == QRES_OK && reading.log_count == 1
                          ? reading.end
                          : (struct shared_log_bookmark){0};
    return result;
}
