/*
 * release_guard.c: keeps older releases out of a state directory.
 *
 * Module: file/wal. Spec: spec/wal.md 8. Releases 0.4 and 0.5 check no version
 * of the directory, but they refuse a newer log, so the guard looks like one.
 */
#include "release_guard.h"

#include <errno.h>

#include "directories.h"
#include "file_wal_private.h"
#include "qres/bits.h"
#include "qres/hash.h"

/* Raise it whenever the previous release would misread the directory. */
#define STATE_VERSION 4

enum { GUARD_VERSION = 7, GUARD_SUM = 20 };

/* They are empty, so they cannot be damaged, and fit on a full disk. */
#define OLD_DEFAULTS_PATH "%s/defaults-0.5"
#define NEW_DEFAULTS_PATH "%s/defaults-0.6"

/* An empty directory may be a mount point that the owner has prepared. */
bool state_has_recordings(const char *state) {
    static const char *const areas[] = {"databases", "wal", "archive", "swarm"};
    bool is_found = false;

    for (size_t i = 0; i < sizeof areas / sizeof *areas && !is_found; i++) {
        struct dir_list files;
        const char *name;

        (void)dir_list_open(&files, STATE_PATH("%s/%s", state, areas[i]));
        while ((name = dir_list_next(&files)) != NULL) {
            is_found |= name[0] != '.' && strcmp(name, "lost+found") != 0;
        }
        dir_list_close(&files);
    }
    return is_found;
}

/*
 * Release 0.6 wrote its guard only beside streams, but its reserve at each
 * start. The stored choice is read last, because a program that starts at the
 * same time stores it before any of the other files.
 */
bool release_defaults_are_old(const char *state) {
    return (state_has_recordings(state) &&
            !platform_exists(SHARED_LOG_PATH(state, RELEASE_GUARD_FILE)) &&
            !platform_exists(STATE_PATH("%s/deletes/.reserve", state)) &&
            !platform_exists(STATE_PATH(NEW_DEFAULTS_PATH, state))) ||
           platform_exists(STATE_PATH(OLD_DEFAULTS_PATH, state));
}

void release_defaults_store(const char *state) {
    const char *path = release_defaults_are_old(state)
                           ? STATE_PATH(OLD_DEFAULTS_PATH, state)
                           : STATE_PATH(NEW_DEFAULTS_PATH, state);

    if (!platform_exists(path)) {
        (void)state_file_mark(path, &(struct fault){0});
    }
}

bool release_defaults_secure(const char *state) {
    return !release_defaults_are_old(state) ||
           state_file_mark(STATE_PATH(OLD_DEFAULTS_PATH, state),
                           &(struct fault){0}) == QRES_OK;
}

/* 0 without an intact guard. */
static unsigned read_state_version(const char *state) {
    struct qres_buffer bytes = {0};
    struct shared_log_header header;
    unsigned version = 0;

    (void)state_file_read(SHARED_LOG_PATH(state, RELEASE_GUARD_FILE), &bytes,
                          &(struct fault){0});
    if (bytes.size >= SHARED_LOG_HEADER_SIZE &&
        shared_log_header_read(bytes.data, &header) != QRES_E_DATA) {
        version = bytes.data[GUARD_VERSION];
    }
    qres_buffer_free(&bytes);
    return version;
}

int release_guard_check(const char *state, struct fault *fault) {
    return read_state_version(state) > STATE_VERSION
               ? fault_set(fault, QRES_E_VERSION,
                           "a newer version of QRES has changed the state "
                           "directory; use that version")
               : QRES_OK;
}

int release_guard_place(const char *state, struct fault *fault) {
    uint8_t bytes[SHARED_LOG_HEADER_SIZE];

    if (read_state_version(state) < STATE_VERSION &&
        platform_exists(STATE_PATH("%s/archive", state)) &&
        release_defaults_secure(state)) {
        shared_log_header_put(&(struct shared_log_header){0}, bytes);
        bytes[GUARD_VERSION] = STATE_VERSION;
        qres_store32(bytes + GUARD_SUM, qres_crc32c(0, bytes, GUARD_SUM));
        (void)state_file_write(SHARED_LOG_PATH(state, RELEASE_GUARD_FILE), 0,
                               (struct qres_cell){bytes, sizeof bytes},
                               &(struct fault){0});
    }
    return release_guard_check(state, fault);
}

static int refuse_locked_log(void *context, const char *file,
                             struct fault *fault) {
    const char *const *state = context;
    int fd = platform_open(SHARED_LOG_PATH(*state, file), PLATFORM_READ);
    bool is_locked = fd >= 0 &&
                     platform_lock(fd, PLATFORM_LOCK_TRY_SHARED) != 0 &&
                     errno == EAGAIN;

    if (fd >= 0) {
        (void)platform_close(fd);
    }
    return is_locked ? fault_set(fault, QRES_E_IO,
                                 "a recorder of an earlier release uses the "
                                 "state directory; upgrade and restart qresd "
                                 "first, or use the qres of that release")
                     : QRES_OK;
}

int release_guard_admit_command(const char *state, struct fault *fault) {
    if (read_state_version(state) < STATE_VERSION) {
        RETURN_IF_ERROR(
            shared_log_list(state, refuse_locked_log, &state, fault));
        if (platform_exists(state)) {
            release_defaults_store(state);
        }
    }
    return release_guard_place(state, fault);
}
