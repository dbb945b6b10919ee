/*
 * series_claim.c: lets one process at a time number the rows of a stream.
 *
 * Module: series/store. Spec: spec/series.md 2.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "dir_list.h"
#include "series_snapshot.h"
#include "series_store.h"

int series_store_count(const char *state, const char *stream, uint64_t *count,
                       struct fault *fault) {
    const struct snapshot_request request = {state,   stream, NO_TIME,
                                             NO_TIME, NULL,   false};
    struct series_snapshot now = {0};
    int result = series_store_exists(state, stream)
                     ? series_snapshot_open(&now, &request, fault)
                     : QRES_OK;

    *count = now.end_sequence;
    series_snapshot_close(&now);
    return result;
}

bool series_store_exists(const char *state, const char *stream) {
    char *directory = segment_directory(state, stream);
    bool exists = directory == NULL || access(directory, F_OK) == 0;

    free(directory);
    return exists;
}

bool series_store_is_claimed(const char *state, const char *stream) {
    char *directory = segment_directory(state, stream);
    char *path =
        directory == NULL ? NULL : path_join(directory, SEGMENT_CLAIM_LOCK);
    int lock = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    bool is_claimed = lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0 &&
                      errno == EWOULDBLOCK;

    if (lock >= 0) {
        (void)close(lock);
    }
    free(path);
    free(directory);
    return is_claimed;
}

int series_claim_open(struct series_claim *claim, const char *state,
                      const char *stream, struct fault *fault) {
    int result = segment_lock_open(&claim->lock, state, stream,
                                   SEGMENT_CLAIM_LOCK, fault);

    if (result == QRES_OK && flock(claim->lock, LOCK_EX | LOCK_NB) != 0) {
        result = errno == EWOULDBLOCK
                     ? fault_set(fault, QRES_E_IO,
                                 "another recorder writes the series of this "
                                 "stream; stop it or use another state "
                                 "directory")
                     : fault_system(fault, "cannot lock the series files");
    }
    if (result == QRES_OK) {
        result =
            series_store_count(state, stream, &claim->next_sequence, fault);
    }
    if (result != QRES_OK) {
        series_claim_close(claim);
    }
    return result;
}

int series_claim_renew(struct series_claim *claim, const char *state,
                       const char *stream, struct fault *fault) {
    struct series_claim renewed;
    struct stat facts;

    if (fstat(claim->lock, &facts) != 0 || facts.st_nlink != 0) {
        return QRES_OK;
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
    if (claim->lock >= 0) {
        (void)close(claim->lock);
    }
    claim->lock = -1;
}
