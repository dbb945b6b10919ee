/*
 * space_reserve.c: disk space that is kept for deletions.
 *
 * Module: store/archive. Spec: spec/deletion.md 6.
 */
#include "space_reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "day_files.h"
#include "directories.h"
#include "state_file.h"

#define RESERVE_PATH         "%s/deletes/.reserve"
#define RESERVE_STEP_SIZE    ((uint64_t)16 << 10)
#define RESERVE_BASE_SIZE    ((uint64_t)64 << 10) /* directories and catalogs */
#define RESERVE_STREAM_SIZE  ((uint64_t)16 << 10) /* a tombstone and a notice */
#define RESERVE_LOG_SIZE     ((uint64_t)4 << 20)  /* a log of the usual size */
#define RESERVE_DISK_DIVISOR 8
#define AMPLE_FREE_SIZE      ((uint64_t)256 << 20)

/* Returns the locked descriptor, or -1. */
static int lock_reserve(const char *state, int flags, int operation) {
    int file =
        open(STATE_PATH(RESERVE_PATH, state), O_RDWR | O_CLOEXEC | flags, 0666);

    if (file >= 0 && flock(file, operation) != 0) {
        (void)close(file);
        return -1;
    }
    return file;
}

static uint64_t measure_reserve(int file) {
    struct stat facts;

    return fstat(file, &facts) == 0 ? (uint64_t)facts.st_size : 0;
}

static bool allocate_reserve(int file, uint64_t offset, uint64_t size) {
#ifdef __APPLE__
    uint8_t *zeros = calloc(1, size);
    bool is_written = zeros != NULL && file_write_at(file, zeros, size, offset);

    free(zeros);
    return is_written;
#else
    return posix_fallocate(file, (off_t)offset, (off_t)size) == 0;
#endif
}

/* Takes as much of `wanted` as the disk has, and closes the file. */
static void fill_reserve(int file, uint64_t wanted) {
    uint64_t size = measure_reserve(file);
    struct statvfs disk;

    if (fstatvfs(file, &disk) == 0) {
        uint64_t share =
            (uint64_t)disk.f_blocks * disk.f_frsize / RESERVE_DISK_DIVISOR;

        wanted = wanted < share ? wanted : share;
    }
    for (uint64_t step = wanted - size;
         size < wanted && step >= RESERVE_STEP_SIZE; step /= 2) {
        size += allocate_reserve(file, size, step) ? step : 0;
    }
    (void)close(file);
}

static void find_largest_file(const char *directory, uint64_t *size) {
    struct platform_status facts;
    struct dir_list files;
    const char *name;

    (void)dir_list_open(&files, directory);
    while ((name = dir_list_next(&files)) != NULL) {
        if (dir_list_stat(&files, name, &facts) && facts.size > *size) {
            *size = facts.size;
        }
    }
    dir_list_close(&files);
}

/* A deletion stores the logged rows, and then copies one file at a time. */
static uint64_t estimate_reserve(const char *state, bool is_recording) {
    uint64_t log_size = is_recording ? RESERVE_LOG_SIZE : 0;
    uint64_t size = RESERVE_BASE_SIZE;
    uint64_t largest = 0;
    struct dir_list streams;
    const char *name;

    find_largest_file(STATE_PATH("%s/wal", state), &log_size);
    (void)archive_open_streams(&streams, state, &(struct fault){0});
    while ((name = dir_list_next(&streams)) != NULL) {
        size += RESERVE_STREAM_SIZE;
        find_largest_file(STATE_PATH("%s/archive/%s", state, name), &largest);
        find_largest_file(STATE_PATH("%s/archive/%s/series", state, name),
                          &largest);
    }
    dir_list_close(&streams);
    /* The copy may be less tightly compressed. */
    return size + log_size + largest + largest / 2;
}

void space_reserve_create(const char *state) {
    int file;

    /* The first tombstone makes the directory durable. */
    (void)mkdir(STATE_PATH("%s/deletes", state), 0777);
    file = lock_reserve(state, O_CREAT, LOCK_EX | LOCK_NB);
    if (file >= 0) {
        fill_reserve(file, RESERVE_BASE_SIZE + RESERVE_LOG_SIZE);
    }
}

void space_reserve_grow(const char *state, bool is_recording) {
    uint64_t wanted = estimate_reserve(state, is_recording);
    int file = lock_reserve(state, 0, LOCK_EX | LOCK_NB);

    if (file >= 0) {
        fill_reserve(file, wanted);
    }
}

void space_reserve_fit(const char *state) {
    uint64_t wanted = estimate_reserve(state, false);
    int file = lock_reserve(state, 0, LOCK_EX | LOCK_NB);

    if (file < 0) {
        return;
    }
    /* On a nearly full disk, the next start might not get the space back. */
    if (measure_reserve(file) > wanted && !space_reserve_is_needed(state)) {
        (void)!ftruncate(file, (off_t)wanted);
    }
    fill_reserve(file, wanted);
}

bool space_reserve_is_needed(const char *state) {
    struct statvfs disk;

    return statvfs(state, &disk) == 0 &&
           (uint64_t)disk.f_bavail * disk.f_frsize < AMPLE_FREE_SIZE;
}

struct space_loan space_reserve_borrow(const char *state) {
    struct space_loan loan = {
        space_reserve_is_needed(state) ? lock_reserve(state, 0, LOCK_EX) : -1,
        0};

    if (loan.file >= 0) {
        loan.size = measure_reserve(loan.file);
        /* A journalling file system reuses the blocks only after a commit. */
        if (ftruncate(loan.file, 0) == 0) {
            (void)folder_sync_file(loan.file);
        }
    }
    return loan;
}

void space_reserve_return(struct space_loan loan) {
    if (loan.file >= 0) {
        fill_reserve(loan.file, loan.size > RESERVE_LOG_SIZE
                                    ? loan.size
                                    : RESERVE_LOG_SIZE);
    }
}

bool space_reserve_is_borrowed(const char *state) {
    int file = lock_reserve(state, 0, LOCK_SH | LOCK_NB);

    if (file < 0) {
        return errno == EWOULDBLOCK;
    }
    (void)close(file);
    return false;
}
