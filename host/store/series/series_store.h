/*
 * series_store.h: stores tagged rows in sorted, immutable segments.
 *
 * Module: store/series. Keeps the series of a stream in immutable .qres files.
 * Spec: spec/series.md. Rows are durable once they are in a recorder's
 * write-ahead log ("Shared log" in file_wal.h). A checkpoint sorts them into
 * segments in STATE/archive/STREAM/series, and compaction merges segments.
 */
#ifndef QRES_HOST_SERIES_STORE_H
#define QRES_HOST_SERIES_STORE_H

#include <stdbool.h>
#include <stdint.h>

struct fault;

struct logged_stream;
struct segment_list;
struct series_log;

/* The right to number the rows of a stream, which one process has at a time. */
struct series_claim {
    int lock;
    uint64_t next_sequence; /* the holder advances it */
    uint64_t pooled_byte;   /* if not 0, `lock` belongs to a claim_pool */
};

/* Holds any number of claims with one descriptor. Zeroed is empty. */
struct claim_pool {
    bool is_open;
    int file;
};

/*
 * Creates the stream if needed. Returns 0, or QRES_E_IO if another recorder has
 * the claim or the directory cannot be written.
 */
int series_claim_open(struct series_claim *claim, const char *state,
                      const char *stream, struct fault *fault);
/*
 * The same, but it does not read the write-ahead log `skipped`, such as
 * "0.wal", which must not have rows of the stream. NULL skips none.
 */
int series_claim_open_skipping(struct series_claim *claim, const char *state,
                               const char *stream, const char *skipped,
                               struct fault *fault);
/*
 * Claims the stream again if its directory was deleted. After an error the
 * claim stays open, but no row may be numbered.
 */
int series_claim_renew(struct series_claim *claim, const char *state,
                       const char *stream, struct fault *fault);
void series_claim_close(struct series_claim *claim);
/* Tries to move an open claim to the pool if descriptors are scarce. */
void claim_pool_offer(struct claim_pool *pool, struct series_claim *claim,
                      const char *state, const char *stream);
/* Its claims must be closed. */
void claim_pool_close(struct claim_pool *pool);
/* How many rows a stream ever received, logged ones included; 0 if none. */
int series_store_count(const char *state, const char *stream, uint64_t *count,
                       struct fault *fault);
/* Whether a stream has ever been claimed. */
bool series_store_exists(const char *state, const char *stream);
/* Whether a recorder has the claim now. */
bool series_store_is_claimed(const char *state, const char *stream);

/*
 * Reads the write-ahead logs in `state` into `log`, which the caller frees, and
 * durably stores the series rows that no segment has yet. The result is that of
 * reading; each stream has its own `failure`. It may be repeated after a crash
 * or an error. It needs several times the size of the logs in memory.
 */
int series_store_checkpoint(struct series_log *log, const char *state,
                            struct fault *fault);
/* Records a gap before the logged rows, which storing them would hide. */
void series_store_note_gap(const char *state, const char *stream,
                           const struct segment_list *list,
                           const struct logged_stream *logged);
/* Its step for one stream. The locked list does not gain the new segments. */
int series_store_logged(const struct segment_list *list,
                        const struct logged_stream *logged,
                        struct fault *fault);

/* The limits of retention, which a merged segment must not outlive by much. */
struct series_compaction {
    int64_t now_s;
    unsigned keep_days; /* 0: no limit */
    uint64_t keep_size; /* 0: no limit */
    uint64_t before;    /* out: bytes of the segments that were merged */
    uint64_t after;     /* out: bytes of those that replace them */
};

/* Merges segments. A crash leaves either the old ones or the new one. */
int series_store_compact(const char *state, const char *stream,
                         struct series_compaction *compaction,
                         struct fault *fault);

#endif
