/*
 * expected_files.c: witnesses, which reveal the loss of single state files.
 *
 * Module: file/wal. Spec: spec/damage.md 2.1.
 */
#include "expected_files.h"

#include <errno.h>

#include "directories.h"
#include "file_wal_private.h"
#include "qres/bits.h"
#include "qres/hash.h"
#include "release_guard.h"

enum {
    WITNESS_DAY = 8,
    WITNESS_SUM = 16,
    WITNESS_SEAL = 20,
    WITNESS_SIZE = 24
};

static const struct {
    const char *prefix;
    const char *suffix;
    unsigned depth; /* components below the state directory */
} expected_places[] = {[EXPECTED_LOG] = {"wal/", ".wal", 2},
                       [EXPECTED_POSITION] = {"follow/", "", 2},
                       [EXPECTED_TAIL] = {"archive/", "-tail", 3},
                       [EXPECTED_ROLLUP] = {"rollups/", ".rollup", 3}};

struct witness {
    char path[STATE_PATH_SIZE];
    size_t state_size; /* of the start of `path` */
    int fd;
    bool has_content;
    uint64_t size;     /* of a log, or of the text of a tail */
    uint64_t day_size; /* of the tail's day file */
    uint32_t sum;      /* of that text */
};

/* ---- names -------------------------------------------------------------- */

static bool has_name_ends(const char *name, const char *prefix,
                          const char *suffix) {
    size_t size = strlen(name);

    return strncmp(name, prefix, strlen(prefix)) == 0 &&
           size >= strlen(suffix) &&
           strcmp(name + size - strlen(suffix), suffix) == 0;
}

enum expected_kind expected_kind_of(const char *name) {
    unsigned kind = EXPECTED_ROLLUP;

    if (has_name_ends(name, "rollups/", "_0.rollup") ||
        strstr(name, WITNESS_LOST) != NULL ||
        strcmp(name, "wal/" RELEASE_GUARD_FILE) == 0) {
        return EXPECTED_NONE;
    }
    while (kind != EXPECTED_NONE &&
           !has_name_ends(name, expected_places[kind].prefix,
                          expected_places[kind].suffix)) {
        kind--;
    }
    return (enum expected_kind)kind;
}

static bool name_witness(struct witness *witness, enum expected_kind kind,
                         const char *path) {
    size_t at = strlen(path);
    unsigned slashes = 0;

    while (at != 0 &&
           (path[at - 1] != '/' || ++slashes < expected_places[kind].depth)) {
        at--;
    }
    witness->state_size = at;
    (void)state_path(witness->path, "%.*s" WITNESS_DIRECTORY "/%s", (int)at,
                     path, path + at);
    return kind != EXPECTED_NONE && expected_kind_of(path + at) == kind;
}

/* File commands may reach a tail by any path, as in tail_link_collect(). */
static bool locate_witness(struct witness *witness, enum expected_kind kind,
                           const char *path) {
    bool is_found;
    char *real;

    *witness = (struct witness){.fd = -1};
    if (name_witness(witness, kind, path)) {
        return true;
    }
    real = kind == EXPECTED_TAIL ? platform_real_path(path) : NULL;
    is_found = real != NULL && name_witness(witness, kind, real);
    free(real);
    return is_found;
}

/* ---- content ------------------------------------------------------------ */

static bool open_witness(struct witness *witness, enum expected_kind kind,
                         const char *path, unsigned mode) {
    uint8_t bytes[WITNESS_SIZE];

    if (locate_witness(witness, kind, path)) {
        witness->fd = platform_open(witness->path, mode);
    }
    if (witness->fd >= 0 &&
        platform_read_at(witness->fd, bytes, sizeof bytes, 0) == WITNESS_SIZE &&
        qres_load32(bytes + WITNESS_SEAL) ==
            qres_crc32c(0, bytes, WITNESS_SEAL)) {
        witness->has_content = true;
        witness->size = qres_load64(bytes);
        witness->day_size = qres_load64(bytes + WITNESS_DAY);
        witness->sum = qres_load32(bytes + WITNESS_SUM);
    }
    return witness->fd >= 0;
}

/* The earlier content stays true, so a failure is harmless. */
static void write_witness(const struct witness *witness) {
    uint8_t bytes[WITNESS_SIZE];

    qres_store64(bytes, witness->size);
    qres_store64(bytes + WITNESS_DAY, witness->day_size);
    qres_store32(bytes + WITNESS_SUM, witness->sum);
    qres_store32(bytes + WITNESS_SEAL, qres_crc32c(0, bytes, WITNESS_SEAL));
    (void)file_write_at(witness->fd, bytes, sizeof bytes, 0);
}

static uint64_t measure_day_of(const char *tail) {
    struct platform_status facts;

    (void)platform_stat(STATE_PATH("%.*s", (int)recorded_name_size(tail), tail),
                        &facts);
    return facts.size;
}

void expected_add(enum expected_kind kind, const char *path) {
    struct witness witness;

    if (!locate_witness(&witness, kind, path) ||
        platform_exists(witness.path) || !platform_exists(path)) {
        return;
    }
    for (char *slash = witness.path + witness.state_size;
         (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        (void)platform_mkdir(witness.path, 0777);
    }
    witness.fd = platform_open(witness.path, PLATFORM_WRITE | PLATFORM_CREATE |
                                                 PLATFORM_EXCLUSIVE);
    if (witness.fd < 0) {
        return;
    }
    if (kind == EXPECTED_TAIL) {
        witness.day_size = measure_day_of(path);
        write_witness(&witness);
    }
    (void)platform_close(witness.fd);
    /* Retention deletes rollups without a lock. */
    if (!platform_exists(path) && platform_unlink(witness.path) == 0) {
        (void)folder_sync(witness.path);
    }
}

void expected_grow_log(const char *path, uint64_t size) {
    struct witness witness;

    if (open_witness(&witness, EXPECTED_LOG, path, PLATFORM_READ_WRITE)) {
        witness.size = size;
        write_witness(&witness);
        (void)platform_close(witness.fd);
    }
}

/* The checksum is continued, so that it does not come to cover damage. */
void expected_grow_tail(const char *path, uint64_t offset,
                        struct qres_cell rows) {
    struct witness witness;

    if (!open_witness(&witness, EXPECTED_TAIL, path, PLATFORM_READ_WRITE)) {
        return;
    }
    if (witness.has_content && witness.size >= offset &&
        witness.size - offset < rows.size) {
        rows = qres_cell_after(rows, (size_t)(witness.size - offset));
        witness.sum = qres_crc32c(witness.sum, rows.text, rows.size);
        witness.size += rows.size;
        write_witness(&witness);
    }
    (void)platform_close(witness.fd);
}

/* Nobody empties a tail without first removing its link under this lock. */
void expected_confirm_tail(const char *day_path, uint64_t link) {
    int lock = folder_lock(day_path);
    struct row_tail tail;

    if (lock < 0) {
        return;
    }
    if (row_tail_peek(&tail, day_path, &(struct fault){0}) == QRES_OK &&
        tail.rows.size != 0 && tail.fold.size == 0 &&
        tail.fold.offset == link) {
        expected_add(EXPECTED_TAIL, tail.path);
        expected_grow_tail(tail.path, 0, qres_buffer_view(&tail.text));
    }
    row_tail_close(&tail);
    (void)platform_close(lock);
}

/* ---- losses ------------------------------------------------------------- */

/* In these three, a read error proves no loss. Readers report it. */
static bool lacks_magic(int fd, uint64_t offset, const char magic[4]) {
    char bytes[4] = {0};

    return platform_read_at(fd, bytes, sizeof bytes, offset) == sizeof bytes &&
           memcmp(bytes, magic, sizeof bytes) != 0;
}

static bool lacks_tail_text(const struct witness *witness, int fd) {
    uint8_t bytes[8192];
    uint32_t sum = 0;

    for (uint64_t at = 0; at < witness->size;) {
        uint64_t rest = witness->size - at;
        ptrdiff_t got = platform_read_at(
            fd, bytes, rest < sizeof bytes ? (size_t)rest : sizeof bytes,
            TAIL_LINE_SIZE + at);

        if (got <= 0) {
            return got == 0;
        }
        sum = qres_crc32c(sum, bytes, (size_t)got);
        at += (uint64_t)got;
    }
    return sum != witness->sum;
}

static bool lacks_content(const struct witness *witness,
                          enum expected_kind kind, const char *path) {
    int fd = platform_open(path, PLATFORM_READ);
    struct platform_status facts;
    bool lacks;

    if (fd < 0) {
        return errno == ENOENT || errno == ENOTDIR;
    }
    if (platform_fstat(fd, &facts) != 0) {
        lacks = false;
    } else if (kind == EXPECTED_LOG) {
        lacks = facts.size < witness->size ||
                facts.size < SHARED_LOG_PAGE_SIZE + SHARED_LOG_HEADER_SIZE ||
                (lacks_magic(fd, 0, "QRES") &&
                 lacks_magic(fd, SHARED_LOG_PAGE_SIZE, "QRES"));
    } else if (kind == EXPECTED_TAIL) {
        lacks = facts.size <= TAIL_LINE_SIZE || lacks_magic(fd, 0, "qres") ||
                lacks_tail_text(witness, fd);
    } else {
        lacks = facts.size == 0;
    }
    (void)platform_close(fd);
    return lacks;
}

enum witness_verdict { WITNESS_AGREES, WITNESS_IS_OBSOLETE, WITNESS_MISSES };

static enum witness_verdict consult_witness(struct witness *witness,
                                            enum expected_kind kind,
                                            const char *path) {
    enum witness_verdict verdict = WITNESS_AGREES;

    if (!open_witness(witness, kind, path, PLATFORM_READ)) {
        return verdict;
    }
    /* A file that was removed on purpose meanwhile has lost this witness. */
    if (lacks_content(witness, kind, path) &&
        folder_has_file(witness->fd, witness->path)) {
        verdict = WITNESS_MISSES;
    }
    /*
     * An earlier release may have moved the rows into the day file, or deleted
     * both files. If only the day file is gone, the witness proves its loss.
     */
    if (kind == EXPECTED_TAIL && witness->has_content) {
        uint64_t day_size = measure_day_of(path);

        if (day_size != witness->day_size &&
            (day_size != 0 || verdict == WITNESS_MISSES)) {
            verdict = WITNESS_IS_OBSOLETE;
        }
    }
    (void)platform_close(witness->fd);
    return verdict;
}

bool expected_is_missed(enum expected_kind kind, const char *path) {
    struct witness witness;

    return consult_witness(&witness, kind, path) == WITNESS_MISSES;
}

bool expected_follows_day(const char *tail) {
    struct witness witness;

    if (open_witness(&witness, EXPECTED_TAIL, tail, PLATFORM_READ)) {
        (void)platform_close(witness.fd);
    }
    return witness.day_size != 0;
}

void expected_settle(enum expected_kind kind, const char *path) {
    struct witness witness;
    enum witness_verdict verdict = consult_witness(&witness, kind, path);

    if (verdict == WITNESS_MISSES) {
        (void)state_file_rename(witness.path,
                                STATE_PATH("%s" WITNESS_LOST, witness.path),
                                &(struct fault){0});
    } else if (verdict == WITNESS_IS_OBSOLETE) {
        (void)expected_remove(kind, path);
    }
}

bool expected_remove(enum expected_kind kind, const char *path) {
    struct witness witness;
    int error;

    if (!locate_witness(&witness, kind, path) ||
        !platform_exists(witness.path)) {
        return true;
    }
    if (platform_unlink(witness.path) != 0 && errno != ENOENT) {
        return false;
    }
    if (folder_sync(witness.path) == 0) {
        return true;
    }
    error = errno;
    expected_add(kind, path); /* so that the next attempt syncs again */
    errno = error;
    return false;
}

bool expected_remove_all(const char *state, const char *directory) {
    const char *path = STATE_PATH(WITNESS_PATH, state, directory);
    struct dir_list names;
    const char *name;
    bool is_removed = true;

    if (!dir_list_open(&names, path)) {
        return errno == ENOENT || errno == ENOTDIR;
    }
    while (is_removed && (name = dir_list_next(&names)) != NULL) {
        is_removed = platform_unlink(STATE_PATH("%s/%s", path, name)) == 0 ||
                     errno == ENOENT;
    }
    dir_list_close(&names);
    return is_removed && folder_sync(STATE_PATH("%s/.", path)) == 0;
}
