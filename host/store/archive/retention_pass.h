/*
 * retention_pass.h: what the limits of age and of size share.
 *
 * Module: store/archive. Spec: spec/recorder.md 8.
 */
#ifndef QRES_HOST_RETENTION_PASS_H
#define QRES_HOST_RETENTION_PASS_H

#include "day_files.h"
#include "directories.h"
#include "retention.h"
#include "segment_file.h"
#include "series_log.h"
#include "stream_catalog.h"

struct series_key;

/* ==== A pass over the files (retention.c) ================================= */

struct aged_file {
    const struct stream_catalog *catalog;
    struct catalog_file *stored;
    struct rollup_file *rollup; /* the current one, or NULL */
    uint64_t size;              /* of both */
    uint32_t day;               /* from which its age counts */
    bool is_past_policy;        /* older than the duration of its policy */
    bool is_summary;            /* keep-size deletes it after all other rows */
    bool is_spared;             /* by the guard */
};

struct retention_pass {
    const char *state;
    const struct retention *limits;
    struct retention_result *result;
    bool is_for_size;
    struct dir_list streams;
    ARRAY(struct stream_catalog) catalogs; /* numbered like them */
    struct u32_array policy_days; /* the oldest that each keeps, or 0 */
    ARRAY(struct aged_file) files;
    char date[ARCHIVE_DAY_SIZE]; /* of today */
    uint32_t today;
    uint32_t recent_day;        /* no file from this day on is deleted */
    uint32_t oldest_day;        /* that `days` keeps; or 0 */
    uint32_t oldest_rollup_day; /* UINT32_MAX: no rollup is retained */
    uint32_t misdated_first;
    uint32_t misdated_last;           /* 0: there is no such period */
    struct segment_list locked;       /* of the last segment that was changed */
    struct series_log log;            /* of that stream */
    const char *locked_stream;        /* or NULL */
    struct retention_removal removal; /* not yet reported */
};

/* The caller sets the first three members. End the pass in any case. */
int retention_pass_begin(struct retention_pass *pass, struct fault *fault);
/* Appends the files of a stream, and invalidates those of an earlier call. */
int retention_pass_list(struct retention_pass *pass, size_t stream,
                        struct fault *fault);
/* By stream, with each segment after those whose values it can replace. */
void retention_pass_sort(struct retention_pass *pass);
/* Consecutive changes share one lock, because locking lists all segments. */
bool retention_pass_lock(struct retention_pass *pass, const char *stream,
                         bool waits);
void retention_pass_unlock(struct retention_pass *pass);
void retention_pass_end(struct retention_pass *pass);

/* Asks the guard; a file that `is_spared` is about to be deleted anyway. */
bool retention_is_needed(const struct retention_pass *pass,
                         const struct aged_file *file);
bool retention_needs_rollup(const struct retention_pass *pass,
                            const struct aged_file *file);
/* Deletes a damaged rollup, which maintenance then writes again. */
bool retention_verify_rollup(const struct aged_file *file);
/*
 * Locks the stream. Returns whether the rows of a segment, other than those in
 * `kept` (or NULL), can be removed without bringing back an earlier value.
 */
bool retention_may_remove(struct retention_pass *pass,
                          const struct aged_file *file,
                          const struct tombstones *kept);
/* Returns whether it was deleted. If it `is_urgent`, it needs no rollup. */
bool retention_expire(struct retention_pass *pass, const struct aged_file *file,
                      bool is_urgent);
/* Accounts for a file that is gone, and for at most so many of its rows. */
void retention_note(struct retention_pass *pass, const struct aged_file *file,
                    struct segment days, uint64_t row_count);

/* ==== Ranks (retention_rank.c) ============================================ */

/*
 * The *rank* of a row is the day on which it counts for keep-size, in days
 * since 1970. Spec: spec/recorder.md 8.1.
 */

struct rank_rule {
    int64_t lag;  /* days that are added to the timestamp */
    int64_t last; /* no rank is higher */
    bool is_import;
    bool is_short_import;
};

static inline int64_t rank_of_time(int64_t time_ns) {
    return time_ns / DAY_NS - (time_ns % DAY_NS < 0);
}

static inline int64_t rank_of_day(uint32_t day) {
    return segment_day_start(day) / (DAY_NS / SERIES_SECOND_NS);
}

static inline uint32_t rank_to_day(int64_t rank) {
    return segment_day(rank * (DAY_NS / SERIES_SECOND_NS));
}

static inline int64_t rank_of_row(struct rank_rule rule, int64_t time_ns) {
    int64_t rank = rank_of_time(time_ns) + rule.lag;

    return rank < rule.last ? rank : rule.last;
}

enum late_cause {
    LATE_BY_CLOCK,
    LATE_BY_IMPORT,
    LATE_BY_SHORT_IMPORT /* unless the next day continues it */
};

#define BATCH_DAY_WORDS 8

/* Late rows of one key that arrived together. */
struct late_batch {
    struct ns_range times;
    int64_t first_arrival; /* days since 1970 */
    int64_t last_arrival;
    uint32_t previous; /* of the same key: its index plus 1, or 0 */
    uint64_t days[BATCH_DAY_WORDS]; /* a bit for each with rows; wraps around */
    double size;                    /* its share of the bytes of its files */
    bool is_clock;                  /* whatever arrived with it */
    enum late_cause cause;
};

/* The batches of all streams, joined by their first arrival and their times. */
struct late_groups {
    uint64_t size_limit; /* keep-size */
    ARRAY(struct late_batch) all;
};

/* Of one stream. Zeroed is empty. */
struct late_batches {
    uint32_t today;
    struct name_table keys;
    struct u32_array latest; /* of each key, as `previous` */
    ARRAY(struct late_batch) all;
};

struct ranked_file {
    const struct aged_file *aged;
    const struct late_batches *batches;
    struct segment_reader reader; /* of a segment */
    struct fault damage;
    int64_t first; /* ranks */
    int64_t last;
    bool has_import;
    bool has_short_import;
};

/*
 * Both return QRES_E_FOUND if a segment has been replaced. Free the batches
 * and the reader in any case.
 */
int late_batches_read(struct late_batches *batches,
                      const struct stream_catalog *catalog,
                      const struct late_groups *groups, uint32_t today);
int ranked_file_open(struct ranked_file *file, const struct aged_file *aged,
                     const struct late_batches *batches);
struct rank_rule ranked_file_rule(const struct ranked_file *file,
                                  const struct series_key *key);
/* Over the keys and times of a segment. */
struct series_cursor *rank_cursor_open(struct segment_reader *reader,
                                       struct fault *fault);
/*
 * The first day of the rows that count from an arrival after `rank`, although
 * they may be an import; or INT64_MAX.
 */
int64_t late_batches_find_doubtful(const struct late_batches *batches,
                                   int64_t rank);
int late_groups_add(struct late_groups *groups,
                    const struct late_batches *batches);
void late_batches_free(struct late_batches *batches);

/* ==== Trimming (retention_trim.c) ========================================= */

/*
 * Removes the rows up to a rank, below the last one, from a locked segment.
 * Returns false after an error, and if the segment has to wait.
 */
bool retention_trim(struct retention_pass *pass, struct ranked_file *file,
                    int64_t rank, struct fault *fault);

#endif
