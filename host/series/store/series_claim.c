/*
 * series_claim.c: lets one process at a time number the rows of a stream.
 *
 * Module: series/store. Spec: spec/series.md 2.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "series_snapshot.h"
#include "series_store.h"
#include "state_file.h"

int series_store_count(const char *state, const char *stream, uint64_t *count,
                       struct fault *fault) {
    const struct snapshot_request request = {state,   stream, NO_SPAN,
                                             NO_SPAN, NULL,   false};
    struct series_snapshot now = {0};
    int result = series_store_exists(state, stream)
                     ? series_snapshot_open(&now, &request, fault)
                     : QRES_OK;

    *count = now.end_sequence;
    series_snapshot_close(&now);
    return result;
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
    return is_claimed;
}

int series_claim_open(struct series_claim *claim, const char *state,
                      const char *stream, struct fault *fault) {
    int result;

    claim->lock = segment_lock(state, stream, SEGMENT_CLAIM_LOCK,
                               "another recorder writes the series of this "
                               "stream; stop it or use another state directory",
                               fault);
    if (claim->lock == QRES_E_STATE) {
        claim->lock = fault->result = QRES_E_IO;
    }
    result = claim->lock < 0 ? claim->lock
                             : series_store_count(state, stream,
                                                  &claim->next_sequence, fault);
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
