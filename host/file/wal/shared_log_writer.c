/*
 * shared_log_writer.c: writes the write-ahead log of one recorder.
 *
 * Module: file/wal. Spec: spec/wal.md 5. Commits overwrite blocks that are
 * already on the disk, so a sync does not write file system metadata.
 */
#include "file_wal_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_platform.h"
#include "directories.h"
#include "expected_files.h"
#include "release_guard.h"

#define PAGE           SHARED_LOG_PAGE_SIZE
#define RING           SHARED_LOG_RING_OFFSET
#define LOG_COUNT_MAX  1000
#define GROWTH_MIN     ((size_t)1 << 16)
#define GROWTH_MAX     ((size_t)1 << 20)
#define EXTENT_STEP    ((size_t)1 << 16)
#define FIRST_SIZE_MAX ((size_t)4 << 20)
#define COMMIT_MAX     ((size_t)1 << 20) /* bounds the memory */

/* A network file system changes the modification time with each sync. */
#define FALSE_HINTS_MAX 8

static int write_failed(struct fault *fault) {
    return fault_system(fault, "cannot write the write-ahead log");
}

static size_t round_to_page(size_t offset) {
    return (offset + PAGE - 1) / PAGE * PAGE;
}

/* ---- the file ----------------------------------------------------------- */

/* 0 if the file was deleted. */
static uint64_t read_modified_ns(const struct shared_log_writer *log) {
    struct platform_status facts;

    return platform_fstat(log->fd, &facts) != 0 || facts.link_count == 0
               ? 0
               : (uint64_t)facts.modified.seconds * 1000000000 +
                     (uint64_t)facts.modified.nanoseconds;
}

bool shared_log_is_touched(const struct shared_log_writer *log) {
    return log->path != NULL && log->false_hint_count < FALSE_HINTS_MAX &&
           (log->is_suspect || read_modified_ns(log) != log->modified_ns);
}

static bool write_log_at(struct shared_log_writer *log, const uint8_t *bytes,
                         size_t size, size_t offset) {
    log->is_suspect = log->modified_ns != 0 && shared_log_is_touched(log);
    if (!file_write_at(log->fd, bytes, size, offset)) {
        return false;
    }
    log->modified_ns = read_modified_ns(log);
    return true;
}

/* Page by page: the kernel caches a larger write as one unit of writeback. */
static bool extend(struct shared_log_writer *log, size_t size) {
    static const uint8_t zeros[PAGE];
    bool is_written = true;
    int error;

    for (size_t at = log->size; at < size && is_written; at += PAGE) {
        is_written = write_log_at(log, zeros, PAGE, at);
    }
    if (is_written && platform_sync_data(log->fd) == 0) {
        log->size = size;
        expected_grow_log(log->path, size);
        return true;
    }
    error = errno;
    /* Returns the space to a full disk. If that fails, zeros are harmless. */
    if (platform_truncate(log->fd, log->size) == 0) {
        errno = error;
    }
    return false;
}

/* A nearly full disk may still have room for less than a whole step. */
static bool grow(struct shared_log_writer *log, size_t needed) {
    size_t step = log->size < GROWTH_MIN   ? GROWTH_MIN
                  : log->size > GROWTH_MAX ? GROWTH_MAX
                                           : log->size;
    size_t least = round_to_page(needed);
    size_t size = least + step < log->size_max ? least + step : log->size_max;

    return extend(log, size) || (errno != EIO && extend(log, least));
}

static bool write_header(struct shared_log_writer *log, uint64_t first,
                         size_t copy) {
    const struct shared_log_header header = {log->salt, first};
    uint8_t bytes[SHARED_LOG_HEADER_SIZE];

    shared_log_header_put(&header, bytes);
    return write_log_at(log, bytes, sizeof bytes, copy * PAGE);
}

static bool has_all_records(const struct shared_log_writer *log) {
    struct shared_log_selection all = {.file = log->file, .fd = &log->fd};

    return shared_log_select("", &all, NULL, NULL, &(struct fault){0}) ==
               QRES_OK &&
           all.damage.result == QRES_OK && all.end_number >= log->end.number;
}

/* The size alone would miss a truncation after which the file has grown. */
bool shared_log_is_lost(struct shared_log_writer *log) {
    uint8_t bytes[SHARED_LOG_HEADER_SIZE];
    struct shared_log_header header;

    if (log->path == NULL) {
        return false;
    }
    /* Later rows could refer to keys that only damaged records define. */
    if (shared_log_is_touched(log)) {
        log->modified_ns = read_modified_ns(log);
        log->is_suspect = !has_all_records(log);
        log->false_hint_count += !log->is_suspect;
    }
    return log->is_suspect || !folder_has_file(log->fd, log->path) ||
           (log->size > RING &&
            platform_seek(log->fd, 0, SEEK_END) < (int64_t)log->size) ||
           platform_read_at(log->fd, bytes, sizeof bytes, 0) !=
               (ptrdiff_t)sizeof bytes ||
           shared_log_header_read(bytes, &header) != QRES_OK ||
           header.salt != log->salt;
}

/* Recovery in another process may have removed the file before the lock. */
static bool lock_file(int fd, const char *path) {
    return platform_lock(fd, PLATFORM_LOCK_TRY) == 0 &&
           folder_has_file(fd, path);
}

int shared_log_lock(const char *path) {
    int fd = platform_open(path, PLATFORM_READ_WRITE);

    if (fd >= 0 && !lock_file(fd, path)) {
        (void)platform_close(fd);
        return -1;
    }
    return fd;
}

/* It rewrites the bytes, because the writer's last sync may have failed. */
bool shared_log_secure(int fd) {
    uint8_t page[PAGE];
    uint64_t at = 0;
    ptrdiff_t got;

    while ((got = platform_read_at(fd, page, PAGE, at)) > 0 &&
           file_write_at(fd, page, (size_t)got, at)) {
        at += (uint64_t)got;
    }
    return got == 0 && platform_sync_data(fd) == 0;
}

static int create_file(struct shared_log_writer *log, const char *state,
                       struct fault *fault) {
    for (unsigned number = 0; number < LOG_COUNT_MAX; number++) {
        int result = QRES_OK;
        char *path;

        (void)snprintf(log->file, sizeof log->file, "%u.wal", number);
        path = strdup(SHARED_LOG_PATH(state, log->file));
        if (path == NULL) {
            return fault_code(fault, QRES_E_MEMORY);
        }
        log->fd = platform_open(path, PLATFORM_READ_WRITE | PLATFORM_CREATE |
                                          PLATFORM_EXCLUSIVE);
        if (log->fd >= 0 && lock_file(log->fd, path)) {
            log->path = path;
            return QRES_OK;
        }
        if (log->fd >= 0) {
            (void)platform_close(log->fd);
        } else if (errno != EEXIST) {
            result = fault_system(fault, "cannot create the write-ahead log");
        }
        free(path);
        if (result != QRES_OK) {
            return result;
        }
    }
    return fault_set(fault, QRES_E_IO,
                     "the directory wal/ already has %d logs; run qresd --tend "
                     "to recover them",
                     LOG_COUNT_MAX);
}

/* Devices must not guess the salt, or their rows could pass for records. */
static int choose_salt(struct shared_log_writer *log, struct fault *fault) {
    if (platform_random(&log->salt, sizeof log->salt) != 0) {
        return fault_system(fault, "cannot get random bytes");
    }
    log->salt |= 0x80; /* readers search for this byte; text rarely has it */
    return QRES_OK;
}

int shared_log_create(struct shared_log_writer *log, const char *state,
                      struct fault *fault) {
    int result;

    *log = (struct shared_log_writer){.size_max = FIRST_SIZE_MAX};
    log->begin.offset = log->end.offset = RING;
    RETURN_IF_ERROR(folder_make_path(STATE_PATH("%s/wal", state), 2, fault));
    RETURN_IF_ERROR(release_guard_place(state, fault));
    RETURN_IF_ERROR(choose_salt(log, fault));
    RETURN_IF_ERROR(create_file(log, state, fault));
    expected_settle(EXPECTED_LOG, log->path); /* an earlier log of that name */
    log->size = PAGE + SHARED_LOG_HEADER_SIZE;
    if (!write_header(log, 0, 0) || !write_header(log, 0, 1) ||
        platform_sync_data(log->fd) != 0 || folder_sync(log->path) != 0) {
        result = write_failed(fault);
        shared_log_close(log, true);
        return result;
    }
    log->size = RING;
    /* A repair writes its copy outside any state directory. */
    if (platform_exists(STATE_PATH("%s/archive", state))) {
        expected_add(EXPECTED_LOG, log->path);
    }
    return QRES_OK;
}

void shared_log_close(struct shared_log_writer *log, bool is_checkpointed) {
    if (log->path != NULL) {
        if (is_checkpointed && folder_has_file(log->fd, log->path) &&
            expected_remove(EXPECTED_LOG, log->path)) {
            (void)platform_unlink(log->path);
        }
        (void)platform_close(log->fd);
    }
    free(log->path);
    qres_buffer_free(&log->staged);
    *log = (struct shared_log_writer){0};
}

/* The records of a deleted file are still readable through its descriptor. */
static bool copy_ring(const struct shared_log_writer *log,
                      struct shared_log_writer *copy) {
    uint8_t page[PAGE];

    for (size_t at = RING; at < log->size; at += PAGE) {
        ptrdiff_t got = platform_read_at(log->fd, page, PAGE, at);

        if (got > 0 && !write_log_at(copy, page, (size_t)got, at)) {
            return false;
        }
    }
    return true;
}

static bool restore_headers(struct shared_log_writer *log) {
    static const uint8_t no_extent[SHARED_LOG_EXTENT_SIZE];

    return write_header(log, log->begin.number, 0) &&
           write_header(log, log->begin.number, 1) &&
           write_log_at(log, no_extent, sizeof no_extent,
                        SHARED_LOG_HEADER_SIZE) &&
           platform_sync_data(log->fd) == 0;
}

bool shared_log_salvage(struct shared_log_writer *log, const char *state) {
    struct shared_log_writer copy;
    bool is_intact;

    /* The caller learns whether records are missing, and reports that. */
    (void)expected_remove(EXPECTED_LOG, log->path);
    if (folder_has_file(log->fd, log->path)) {
        return restore_headers(log) && has_all_records(log);
    }
    if (log->begin.number == log->end.number) {
        return true;
    }
    /* The log may have moved together with the state directory. */
    if (!platform_exists(STATE_PATH("%s/archive", state)) ||
        shared_log_create(&copy, state, &(struct fault){0}) != QRES_OK) {
        return false;
    }
    copy.salt = log->salt;
    copy.begin = log->begin;
    copy.end = log->end;
    is_intact = copy_ring(log, &copy);
    is_intact = restore_headers(&copy) && is_intact && has_all_records(&copy);
    shared_log_close(&copy, false);
    return is_intact;
}

/* ---- the ring ----------------------------------------------------------- */

static bool is_wrapped(const struct shared_log_writer *log) {
    return log->end.offset <= log->begin.offset &&
           log->end.number != log->begin.number;
}

/* Where a commit fits into the file as it is, or 0. */
static size_t find_room(const struct shared_log_writer *log, size_t size,
                        bool may_wrap) {
    size_t end = log->end.offset;
    size_t limit = is_wrapped(log) ? log->begin.offset : log->size;
    size_t page = round_to_page(end);

    /* A commit that fits into one page writes only one. */
    if (size <= PAGE && end + size > page) {
        end = page;
    }
    if (end + size <= limit) {
        return end;
    }
    return may_wrap && !is_wrapped(log) && RING + size <= log->begin.offset
               ? RING
               : 0;
}

static int make_room(struct shared_log_writer *log, size_t size,
                     struct fault *fault) {
    size_t needed = round_to_page(log->end.offset) + size;
    bool can_grow = !is_wrapped(log) && needed <= log->size_max;

    if (find_room(log, size, !can_grow) != 0) {
        return QRES_OK;
    }
    if (!can_grow) {
        return QRES_E_SPACE;
    }
    return grow(log, needed) || find_room(log, size, true) != 0
               ? QRES_OK
               : write_failed(fault);
}

int shared_log_add(struct shared_log_writer *log,
                   const struct shared_log_record *record,
                   struct fault *fault) {
    size_t at = log->staged.size;
    size_t size = shared_log_record_size(record);
    int result;

    QRES_ASSERT(log->path != NULL && log->size_max <= SHARED_LOG_SIZE_MAX);
    if (log->staged_offset != 0 || at + size > COMMIT_MAX) {
        return QRES_E_SPACE;
    }
    result = make_room(log, at + size, fault);
    if (result != QRES_OK) {
        return result;
    }
    if (qres_buffer_put(&log->staged, NULL, size) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    shared_log_record_put(record, log->salt,
                          log->end.number + log->staged_count,
                          log->staged_count, log->staged.data + at);
    log->staged_count++;
    log->added_size += size;
    return QRES_OK;
}

/* Covers the records up to `end`, with a margin so that it rarely changes. */
static bool write_extent(struct shared_log_writer *log, size_t end,
                         bool wraps) {
    struct shared_log_extent extent = {
        (uint32_t)log->begin.offset,
        (uint32_t)((end / EXTENT_STEP + 1) * EXTENT_STEP)};
    uint8_t bytes[SHARED_LOG_EXTENT_SIZE];

    if (wraps && extent.end > extent.begin) {
        extent.end = extent.begin;
    }
    if (extent.end == log->extent_end) {
        return true;
    }
    log->extent_end = extent.end;
    shared_log_extent_put(extent, bytes);
    return write_log_at(log, bytes, sizeof bytes, SHARED_LOG_HEADER_SIZE);
}

int shared_log_commit(struct shared_log_writer *log, struct fault *fault) {
    size_t size = log->staged.size;
    size_t offset;

    if (log->staged_count == 0) {
        return QRES_OK;
    }
    if (log->staged_offset == 0) {
        log->staged_offset = find_room(log, size, true);
    }
    offset = log->staged_offset;
    QRES_ASSERT(offset != 0);
    /* After a failed sync the kernel considers the pages clean. */
    if (!write_log_at(log, log->staged.data, size, offset) ||
        !write_extent(log, offset + size, offset < log->begin.offset) ||
        platform_sync_data(log->fd) != 0) {
        log->extent_end = 0;
        return write_failed(fault);
    }
    log->end.used +=
        size + (offset >= log->end.offset ? offset - log->end.offset
                                          : log->size - log->end.offset);
    log->end.offset = offset + size;
    log->end.number += log->staged_count;
    log->staged_count = 0;
    log->staged_offset = 0;
    log->staged.size = 0;
    if (log->staged.capacity > GROWTH_MIN) {
        qres_buffer_free(&log->staged);
    }
    return QRES_OK;
}

size_t shared_log_capacity(const struct shared_log_writer *log) {
    return is_wrapped(log) ? log->size : log->size_max;
}

int shared_log_release(struct shared_log_writer *log,
                       const struct shared_log_mark *mark,
                       struct fault *fault) {
    QRES_ASSERT(mark->number <= log->end.number);
    if (mark->number <= log->begin.number) {
        return QRES_OK;
    }
    /* One copy is intact whenever the power fails. */
    for (size_t copy = 0; copy < 2; copy++) {
        if (!write_header(log, mark->number, copy) ||
            platform_sync_data(log->fd) != 0) {
            return write_failed(fault);
        }
    }
    log->begin = *mark;
    log->false_hint_count = 0;
    /* An empty ring starts again, so that a quiet recorder's stays small. */
    if (log->begin.number == log->end.number && log->staged_count == 0) {
        log->begin.offset = log->end.offset = RING;
    }
    /* This only saves readers time. The next commit makes it durable. */
    log->extent_end = 0;
    (void)write_extent(log, log->end.offset, is_wrapped(log));
    log->extent_end = 0;
    return QRES_OK;
}

/* ---- shared log image ---------------------------------------------------- */

/* Builds the file of a log in memory, for a backup. Spec: spec/wal.md. */

static int begin_image(struct shared_log_image *image) {
    const struct shared_log_header header = {(uint32_t)tail_link_make() | 1, 0};

    RETURN_IF_ERROR(
        qres_buffer_put(&image->bytes, NULL, SHARED_LOG_RING_OFFSET));
    memset(image->bytes.data, 0, SHARED_LOG_RING_OFFSET);
    shared_log_header_put(&header, image->bytes.data);
    shared_log_header_put(&header, image->bytes.data + SHARED_LOG_PAGE_SIZE);
    image->salt = header.salt;
    return QRES_OK;
}

int shared_log_image_add(struct shared_log_image *image,
                         const struct shared_log_record *records,
                         size_t count) {
    size_t size = 0;
    size_t at;

    if (image->bytes.size == 0) {
        RETURN_IF_ERROR(begin_image(image));
    }
    at = image->bytes.size;
    for (size_t i = 0; i < count; i++) {
        size += shared_log_record_size(&records[i]);
    }
    if (size > SHARED_LOG_SIZE_MAX - at) {
        return QRES_E_LIMIT;
    }
    RETURN_IF_ERROR(qres_buffer_put(&image->bytes, NULL, size));
    /* Each record is a commit, so that readers report a missing one. */
    for (size_t i = 0; i < count; i++) {
        shared_log_record_put(&records[i], image->salt, image->count++, 0,
                              image->bytes.data + at);
        at += shared_log_record_size(&records[i]);
    }
    return QRES_OK;
}
