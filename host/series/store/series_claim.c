/*
 * series_claim.c: lets one process at a time number the rows of a stream.
 *
 * Module: series/store. Spec: spec/series.md 2.
 */
#include <errno.h>
#include <fcntl.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "dir_list.h"
#include "segment_list.h"
#include "series_record.h"
#include "series_store.h"
#include "shared_log.h"

struct last_record {
    uint64_t position;
    struct qres_buffer payload;
};

static int keep_last_record(void *context,
                            const struct shared_log_record *record,
                            struct fault *fault) {
    struct last_record *last = context;

    if (record->position < last->position) {
        return QRES_OK;
    }
    last->position = record->position;
    last->payload.size = 0;
    return fault_code(fault,
                      qres_buffer_put(&last->payload, record->payload.text,
                                      record->payload.size));
}

static int count_row(void *context, const struct series_row *row,
                     struct fault *fault) {
    (void)fault;
    *(uint64_t *)context = row->sequence + 1;
    return QRES_OK;
}

int series_store_count(const char *state, const char *stream, uint64_t *count,
                       struct fault *fault) {
    struct shared_log_selection selection = {.kind = SHARED_LOG_SERIES,
                                             .name = stream};
    struct last_record last = {0};
    struct segment_list list = {0};
    int result;

    *count = 0;
    if (!series_store_exists(state, stream)) {
        return QRES_OK;
    }
    result =
        shared_log_select(state, &selection, keep_last_record, &last, fault);
    if (result == QRES_OK) {
        result = series_record_read(
            (struct qres_cell){last.payload.data, last.payload.size},
            last.position, count_row, count, fault);
    }
    if (result == QRES_OK) {
        result = segment_list_read(&list, state, stream, fault);
    }
    *count = list.end_sequence > *count ? list.end_sequence : *count;
    segment_list_free(&list);
    qres_buffer_free(&last.payload);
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
