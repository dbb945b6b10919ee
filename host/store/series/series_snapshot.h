/*
 * series_snapshot.h: a consistent view of a stream's segments and log.
 *
 * Module: store/series. The segments and logged rows of a stream at one moment.
 * Spec: spec/series.md 4. A snapshot takes no lock, so it never delays the
 * recorder.
 */
#ifndef QRES_HOST_SERIES_SNAPSHOT_H
#define QRES_HOST_SERIES_SNAPSHOT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "series_cursor.h"
#include "series_log.h"

#define SNAPSHOT_TRIES 100 /* each fails only if a file was just replaced */

/*
 * Spares later snapshots of one state directory some reading. They still list
 * and check the files, so their rows are just as current. Zeroed is empty.
 */
struct series_cache {
    struct segment_cache segments;
    struct series_log_cache logs;
};

static inline struct series_log_cache *
series_cache_logs(struct series_cache *cache) {
    return cache != NULL ? &cache->logs : NULL;
}

void series_cache_free(struct series_cache *cache);

struct snapshot_request {
    const char *state;
    const char *stream;
    struct ns_range range; /* selects the segments that have one of its days */
    struct ns_range logged_range;
    const struct series_log *log; /* NULL: the snapshot reads the logs */
    bool pins_files; /* keeps the newest ones open, safe from compaction */
    struct series_cache *cache; /* outlives the snapshot; or NULL */
    bool is_for_keys; /* no rows are read, so cached files need no pin */
};

/* Zeroed is empty. It must not move. */
struct series_snapshot {
    struct series_sources sources;
    size_t *places; /* [sources.count] in `list` */
    struct segment_list list;
    struct segment_summary summary; /* of the sources */
    uint64_t end_sequence;
    /* The reasons for missing rows: the log's, then one for each segment. */
    ARRAY(struct fault) damage;
    bool is_log_damaged;
    uint64_t gap_count; /* of sequences between the segments and the log */

    struct series_cache *cache;
    bool is_for_keys;
    struct series_log own_log;
    struct logged_rows logged;
    unsigned pins_left;
    size_t loaded_size; /* bytes of the summaries of pinned files */
};

/* Replaces the contents. A missing stream is empty. Close it in any case. */
int series_snapshot_open(struct series_snapshot *snapshot,
                         const struct snapshot_request *request,
                         struct fault *fault);
/* As segment_reader_open(), within the snapshot's limits on pinned files. */
int series_snapshot_pin(struct series_snapshot *snapshot,
                        struct segment_reader *reader, char *path,
                        struct fault *fault);
void series_snapshot_close(struct series_snapshot *snapshot);

#endif
