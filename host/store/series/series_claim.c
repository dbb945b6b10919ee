/*
 * series_claim.c: lets one process at a time number the rows of a stream.
 *
 * Module: store/series. Spec: spec/series.md 2.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "qres/fix.h"
#include "qres/hash.h"
#include "series_snapshot.h"
#include "series_store.h"
#include "state_file.h"
#include "store_series_private.h"

#define CLAIM_POOL_PATH "%s/claims.lock"
#define CLAIM_IS_TAKEN                                                         \
    "another recorder writes the series of this stream; stop it or use "       \
    "another state directory"

/* ---- the pool ----------------------------------------------------------- */

/* Linux's F_OFD_GETLK and F_OFD_SETLK, whose names require _GNU_SOURCE. */
enum { BYTE_LOCK_TEST = 36, BYTE_LOCK_SET = 37 };

static uint64_t find_pooled_byte(const char *stream) {
    const struct qres_part name = {stream, strlen(stream)};
    uint8_t hash[QRES_BLAKE3_SIZE];

    qres_blake3_short(&name, 1, hash);
    return qres_load64(hash) / 4 + 1;
}

/* Returns the resulting type of lock, or -1. */
static int lock_pooled_byte(int file, int command, short type, uint64_t byte) {
#ifdef __linux__
    struct flock range = {.l_type = type,
                          .l_whence = SEEK_SET,
                          .l_start = (off_t)byte,
                          .l_len = 1};

    return fcntl(file, command, &range) == 0 ? range.l_type : -1;
#else
    (void)file, (void)command, (void)type, (void)byte;
    return -1;
#endif
}

/* Returns 0, QRES_E_STATE if a pool has the claim, or QRES_E_IO. */
static int check_claim_pools(const char *state, const char *stream,
                             struct fault *fault) {
    int file = open(STATE_PATH(CLAIM_POOL_PATH, state), O_RDONLY | O_CLOEXEC);
    int type;

    if (file < 0) {
        return errno == ENOENT ? QRES_OK
                               : fault_system(fault, "cannot open claims.lock");
    }
    type = lock_pooled_byte(file, BYTE_LOCK_TEST, F_WRLCK,
                            find_pooled_byte(stream));
    (void)close(file);
    return type == F_WRLCK ? fault_set(fault, QRES_E_STATE, CLAIM_IS_TAKEN)
                           : QRES_OK;
}

static bool is_lock_deleted(int file) {
    struct stat facts;

    return fstat(file, &facts) == 0 && facts.st_nlink == 0;
}

/* Claims keep only descriptors in the lowest quarter of the limit. */
void claim_pool_offer(struct claim_pool *pool, struct series_claim *claim,
                      const char *state, const char *stream) {
    uint64_t byte = find_pooled_byte(stream);
    struct rlimit files;

    if (claim->pooled_byte != 0 || getrlimit(RLIMIT_NOFILE, &files) != 0 ||
        (rlim_t)claim->lock < files.rlim_cur / 4) {
        return;
    }
    /* A deleted file stays open, because earlier claims still refer to it. */
    if (!pool->is_open || is_lock_deleted(pool->file)) {
        pool->file = open(STATE_PATH(CLAIM_POOL_PATH, state),
                          O_RDWR | O_CREAT | O_CLOEXEC, 0666);
        pool->is_open = pool->file >= 0;
    }
    if (pool->is_open &&
        lock_pooled_byte(pool->file, BYTE_LOCK_SET, F_WRLCK, byte) == F_WRLCK) {
        (void)close(claim->lock);
        claim->lock = pool->file;
        claim->pooled_byte = byte;
    }
}

void claim_pool_close(struct claim_pool *pool) {
    if (pool->is_open) {
        (void)close(pool->file);
    }
    pool->is_open = false;
}

/* ---- claims ------------------------------------------------------------- */

static int count_received(const char *state, const char *stream,
                          const char *skipped, uint64_t *count,
                          struct fault *fault) {
    struct shared_log_selection selection = {
        .kind = SHARED_LOG_SERIES, .name = stream, .skipped_file = skipped};
    struct series_log log = {0};
    const struct snapshot_request request = {state, stream, NO_SPAN, NO_SPAN,
                                             .log = &log};
    struct series_snapshot now = {0};
    int result =
        shared_log_select(state, &selection, series_log_add, &log, fault);

    if (result == QRES_OK) {
        result = series_snapshot_open(&now, &request, fault);
    }
    *count = now.end_sequence;
    series_snapshot_close(&now);
    series_log_free(&log);
    return result;
}

int series_store_count(const char *state, const char *stream, uint64_t *count,
                       struct fault *fault) {
    *count = 0;
    return series_store_exists(state, stream)
               ? count_received(state, stream, NULL, count, fault)
               : QRES_OK;
}

bool series_store_exists(const char *state, const char *stream) {
    return access(STATE_PATH(SEGMENT_DIRECTORY, state, stream), F_OK) == 0;
}

bool series_store_is_claimed(const char *state, const char *stream) {
    int lock = open(
        STATE_PATH(SEGMENT_DIRECTORY "/" SEGMENT_CLAIM_LOCK, state, stream),
        O_RDONLY | O_CLOEXEC);
    bool is_claimed = lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0 &&
                      errno == EWOULDBLOCK;

    if (lock >= 0) {
        (void)close(lock);
    }
    return is_claimed ||
           check_claim_pools(state, stream, &(struct fault){0}) == QRES_E_STATE;
}

int series_claim_open(struct series_claim *claim, const char *state,
                      const char *stream, struct fault *fault) {
    return series_claim_open_skipping(claim, state, stream, NULL, fault);
}

int series_claim_open_skipping(struct series_claim *claim, const char *state,
                               const char *stream, const char *skipped,
                               struct fault *fault) {
    int result;

    claim->lock =
        segment_lock(state, stream, SEGMENT_CLAIM_LOCK, CLAIM_IS_TAKEN, fault);
    claim->pooled_byte = 0;
    result =
        claim->lock < 0 ? claim->lock : check_claim_pools(state, stream, fault);
    if (result == QRES_E_STATE) {
        result = fault->result = QRES_E_IO;
    } else if (result == QRES_OK) {
        result = count_received(state, stream, skipped, &claim->next_sequence,
                                fault);
    }
    if (result != QRES_OK) {
        series_claim_close(claim);
    }
    return result;
}

/* A pooled claim outlasts the directory, without which readers see no rows. */
static int keep_claimed_directory(const char *state, const char *stream,
                                  struct fault *fault) {
    if (!series_store_exists(state, stream)) {
        int lock = segment_lock(state, stream, SEGMENT_CLAIM_LOCK,
                                CLAIM_IS_TAKEN, fault);

        if (lock < 0) {
            return fault->result = QRES_E_IO;
        }
        (void)close(lock);
    }
    return QRES_OK;
}

int series_claim_renew(struct series_claim *claim, const char *state,
                       const char *stream, struct fault *fault) {
    struct series_claim renewed;

    if (!is_lock_deleted(claim->lock)) {
        return claim->pooled_byte != 0
                   ? keep_claimed_directory(state, stream, fault)
                   : QRES_OK;
    }
    if (series_claim_open(&renewed, state, stream, fault) != QRES_OK) {
        return fault->result;
    }
    /* Rows that are numbered may not be in the log yet. */
    if (renewed.next_sequence < claim->next_sequence) {
        renewed.next_sequence = claim->next_sequence;
    }
    series_claim_close(claim);
    *claim = renewed;
    return QRES_OK;
}

void series_claim_close(struct series_claim *claim) {
    if (claim->lock >= 0 && claim->pooled_byte != 0) {
        (void)lock_pooled_byte(claim->lock, BYTE_LOCK_SET, F_UNLCK,
                               claim->pooled_byte);
    } else if (claim->lock >= 0) {
        (void)close(claim->lock);
    }
    claim->lock = -1;
}
