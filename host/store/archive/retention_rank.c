/*
 * retention_rank.c: distinguishes imports from the rows of wrong clocks.
 *
 * Module: store/archive. Spec: spec/recorder.md 8.1. Both have old timestamps.
 * Mistaking a clock for an import deletes its newest rows, while the opposite
 * costs only the import's size in old rows. So an import must be long or large.
 */
#include "store_archive_private.h"

#include <stdlib.h>
#include <unistd.h>

#include "retention_pass.h"
#include "series_cursor.h"
#include "series_run.h"
#include "state_file.h"
#include "wall_clock.h"

#define LATE_DAYS_MIN    2 /* a checkpoint after midnight is one day late */
#define BATCH_GAP_NS     (32 * DAY_NS)
#define BATCH_DAY_BITS   (INT64_C(64) * BATCH_DAY_WORDS)
#define BACKLOG_DAYS_MAX 31      /* in one upload of a device */
#define SHORT_DAYS_MAX   2       /* the dates in 24 hours */
#define LARGE_DIVISOR    8       /* of keep-size */
#define UPLOAD_RATIO_MAX 16      /* a smaller neighbour is a correction */
#define TABLE_KEY        "table" /* the key of a series would have a = */

struct series_cursor *rank_cursor_open(struct segment_reader *reader,
                                       struct fault *fault) {
    static const struct name_table no_fields;
    const struct series_selection all = {
        .sources = {reader, 1, NULL}, .range = ALL_TIME, .fields = &no_fields};
    struct series_cursor *cursor;

    (void)series_cursor_open(&cursor, &all, fault);
    return cursor;
}

/* Other errors concern only the file. */
static int filter_damage(const struct fault *fault) {
    return fault->result == QRES_E_FOUND || fault->result == QRES_E_MEMORY
               ? fault->result
               : QRES_OK;
}

/* ---- batches ------------------------------------------------------------ */

static struct late_batch describe_rows(struct ns_range times,
                                       uint32_t oldest_day,
                                       const struct segment *extent) {
    return (struct late_batch){.times = times,
                               .first_arrival = rank_of_day(oldest_day),
                               .last_arrival =
                                   rank_of_day(extent->arrival_day)};
}

/* From the name of a file alone. */
static struct late_batch describe_first_day(const struct segment *extent) {
    int64_t time_ns = segment_day_start_ns(extent->first_day);

    return describe_rows((struct ns_range){time_ns, time_ns},
                         extent->arrival_day, extent);
}

/* At least this many days passed before the first row was stored. */
static int64_t find_lag(struct late_batch rows) {
    int64_t lag = rows.first_arrival - rank_of_time(rows.times.first);

    return lag >= LATE_DAYS_MIN ? lag : 0;
}

static bool has_late_rows(const struct segment_reader *reader,
                          const struct segment *extent) {
    return find_lag(describe_rows(segment_times(reader),
                                  reader->summary.oldest_day, extent)) != 0;
}

static bool are_within(struct ns_range a, struct ns_range b, int64_t gap_ns) {
    return a.first <= ns_add(b.last, gap_ns) &&
           b.first <= ns_add(a.last, gap_ns);
}

static void mark_batch_days(struct late_batch *rows, int64_t first,
                            int64_t last) {
    for (int64_t day = first; day <= last && day < first + BATCH_DAY_BITS;
         day++) {
        uint64_t bit = (uint64_t)day % BATCH_DAY_BITS;

        rows->days[bit / 64] |= UINT64_C(1) << bit % 64;
    }
}

/* The days with rows, less the days between the first and last arrival. */
static int64_t count_gained_days(const struct late_batch *rows) {
    int64_t count = 0;

    for (size_t i = 0; i < BATCH_DAY_WORDS; i++) {
        count += __builtin_popcountll(rows->days[i]);
    }
    return count - (rows->last_arrival - rows->first_arrival);
}

static bool is_long_batch(const struct late_batch *rows) {
    return count_gained_days(rows) > BACKLOG_DAYS_MAX + 1;
}

/*
 * A clock that jumps leaves days without rows. Decoding stops once the batch is
 * long. A day file needs no cursor.
 */
static void read_batch_days(struct late_batch *rows, struct ns_range times,
                            struct series_cursor *cursor) {
    int64_t day = rank_of_time(times.first);
    int64_t last = rank_of_time(times.last);
    const struct series_run *run;

    mark_batch_days(rows, day, day);
    while (day + 1 < last && !is_long_batch(rows)) {
        run = series_cursor_run(cursor);
        if (run == NULL) {
            return;
        }
        for (size_t row = run->first; row < run->end; row++) {
            day = rank_of_time(run->times_ns[row]);
            mark_batch_days(rows, day, day);
        }
    }
    mark_batch_days(rows, day, last);
}

static bool extend_late_batch(struct late_batch *known,
                              struct late_batch rows) {
    if (known->first_arrival > rows.last_arrival ||
        rows.first_arrival > known->last_arrival ||
        !are_within(known->times, rows.times, BATCH_GAP_NS)) {
        return false;
    }
    known->size += rows.size;
    known->times = ns_range_join(known->times, rows.times);
    if (rows.first_arrival < known->first_arrival) {
        known->first_arrival = rows.first_arrival;
    }
    if (rows.last_arrival > known->last_arrival) {
        known->last_arrival = rows.last_arrival;
    }
    return true;
}

static int add_late_batch(struct late_batches *batches, struct qres_cell key,
                          struct late_batch rows,
                          struct series_cursor *cursor) {
    uint32_t number;

    if (find_lag(rows) == 0) {
        return QRES_OK;
    }
    number = name_table_add(&batches->keys, key);
    if (number == NAME_NONE) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(ARRAY_PAD(&batches->latest, (size_t)number + 1));
    rows.previous = batches->latest.items[number];
    for (uint32_t at = rows.previous; at != 0;
         at = batches->all.items[at - 1].previous) {
        if (extend_late_batch(&batches->all.items[at - 1], rows)) {
            read_batch_days(&batches->all.items[at - 1], rows.times, cursor);
            return QRES_OK;
        }
    }
    read_batch_days(&rows, rows.times, cursor);
    RETURN_IF_ERROR(ARRAY_PUSH(&batches->all, rows));
    batches->latest.items[number] = (uint32_t)batches->all.count;
    return QRES_OK;
}

static int add_segment_batches(struct late_batches *batches,
                               const struct catalog_file *file) {
    struct series_cursor *cursor = NULL;
    const struct series_key *key;
    struct segment_reader reader;
    struct fault fault = {0};

    if (segment_reader_open(&reader, strdup(file->path), SEGMENT_LOADED,
                            &fault) == QRES_OK &&
        has_late_rows(&reader, &file->extent)) {
        cursor = rank_cursor_open(&reader, &fault);
    }
    while ((key = series_cursor_key(cursor)) != NULL) {
        struct late_batch rows =
            describe_rows(key->times, reader.summary.oldest_day, &file->extent);

        rows.size = (double)file->extent.size * (double)key->row_count /
                    (double)reader.summary.table_row_count;
        (void)fault_code(&fault,
                         add_late_batch(batches, key->text, rows, cursor));
    }
    series_cursor_close(cursor);
    segment_reader_free(&reader);
    return filter_damage(&fault);
}

/* Such day files share an arrival only because the clock was corrected. */
static bool was_redated(const struct stream_catalog *catalog,
                        const struct catalog_file *file) {
    const char *name = strrchr(file->path, '/') + 1;

    return access(STATE_PATH(ARRIVALS_DIRECTORY ARRIVAL_NAME, catalog->state,
                             catalog->stream, name, name),
                  F_OK) == 0;
}

/* ---- causes ------------------------------------------------------------- */

/*
 * Whether the key has been arriving for as many days as the batch gained.
 * `latest` starts the list of its batches.
 */
static bool batch_keeps_pace(const struct late_batches *batches,
                             uint32_t latest, const struct late_batch *rows) {
    int64_t gained = count_gained_days(rows);

    for (uint32_t at = latest; at != 0;) {
        const struct late_batch *other = &batches->all.items[at - 1];
        int64_t before = rows->last_arrival - other->first_arrival;
        int64_t after = other->last_arrival - rows->first_arrival;
        int64_t days = before > after ? before : after;

        if (days != 0 && gained <= days + 1 &&
            other->size * UPLOAD_RATIO_MAX >= rows->size &&
            are_within(rows->times, other->times, BATCH_GAP_NS)) {
            return true;
        }
        at = other->previous;
    }
    return false;
}

static bool is_in_imported_group(const struct late_groups *groups,
                                 const struct late_batch *rows) {
    for (size_t i = 0; i < groups->all.count; i++) {
        const struct late_batch *group = &groups->all.items[i];

        if (group->first_arrival == rows->first_arrival &&
            are_within(group->times, rows->times, 0)) {
            return group->size * LARGE_DIVISOR > (double)groups->size_limit;
        }
    }
    return false;
}

static void classify_batch(const struct late_batches *batches, uint32_t latest,
                           const struct late_groups *groups,
                           struct late_batch *rows) {
    bool is_long = is_long_batch(rows);

    rows->is_clock = series_seconds(rows->times.last) < CLOCK_SET_S ||
                     (!is_long && batch_keeps_pace(batches, latest, rows));
    if (!rows->is_clock && (is_long || is_in_imported_group(groups, rows))) {
        rows->cause = count_gained_days(rows) > SHORT_DAYS_MAX
                          ? LATE_BY_IMPORT
                          : LATE_BY_SHORT_IMPORT;
    }
}

static void classify_batches(struct late_batches *batches,
                             const struct late_groups *groups) {
    struct late_batch *all = batches->all.items;

    for (size_t key = 0; key < batches->latest.count; key++) {
        uint32_t latest = batches->latest.items[key];

        for (uint32_t at = latest; at != 0; at = all[at - 1].previous) {
            classify_batch(batches, latest, groups, &all[at - 1]);
        }
    }
}

int late_groups_add(struct late_groups *groups,
                    const struct late_batches *batches) {
    for (size_t i = 0; i < batches->all.count; i++) {
        struct late_batch group = batches->all.items[i];

        if (group.is_clock) {
            continue;
        }
        /* A long batch makes its whole group an import. */
        if (is_long_batch(&group)) {
            group.size = (double)groups->size_limit;
        }
        group.last_arrival = group.first_arrival;
        for (size_t k = groups->all.count; k-- > 0;) {
            if (extend_late_batch(&group, groups->all.items[k])) {
                groups->all.items[k] = groups->all.items[--groups->all.count];
            }
        }
        RETURN_IF_ERROR(ARRAY_PUSH(&groups->all, group));
    }
    return QRES_OK;
}

int late_batches_read(struct late_batches *batches,
                      const struct stream_catalog *catalog,
                      const struct late_groups *groups, uint32_t today) {
    *batches = (struct late_batches){.today = today};
    for (size_t i = 0; i < catalog->files.count; i++) {
        const struct catalog_file *file = &catalog->files.items[i];
        struct late_batch day = describe_first_day(&file->extent);

        if (find_lag(day) == 0) {
            continue;
        }
        if (catalog_is_segment(file)) {
            RETURN_IF_ERROR(add_segment_batches(batches, file));
        } else if (!was_redated(catalog, file)) {
            day.size = (double)file->extent.size;
            RETURN_IF_ERROR(
                add_late_batch(batches, qres_cell_of(TABLE_KEY), day, NULL));
        }
    }
    classify_batches(batches, groups);
    return QRES_OK;
}

int64_t late_batches_find_doubtful(const struct late_batches *batches,
                                   int64_t rank) {
    int64_t first = INT64_MAX;

    for (size_t i = 0; i < batches->all.count; i++) {
        const struct late_batch *rows = &batches->all.items[i];
        int64_t day = rank_of_time(rows->times.first);

        if (!rows->is_clock && rows->cause == LATE_BY_CLOCK &&
            rows->first_arrival > rank && day < first) {
            first = day;
        }
    }
    return first;
}

void late_batches_free(struct late_batches *batches) {
    name_table_free(&batches->keys);
    ARRAY_FREE(&batches->latest);
    ARRAY_FREE(&batches->all);
}

/* An import also includes the earlier rows that it may have replaced. */
static enum late_cause find_late_cause(const struct late_batches *batches,
                                       struct qres_cell key,
                                       struct late_batch rows) {
    uint32_t number = name_table_find(&batches->keys, key);
    uint32_t at = number == NAME_NONE ? 0 : batches->latest.items[number];

    while (at != 0) {
        const struct late_batch *known = &batches->all.items[at - 1];

        if (known->cause != LATE_BY_CLOCK &&
            known->last_arrival >= rows.first_arrival &&
            are_within(known->times, rows.times, 0)) {
            return known->cause;
        }
        at = known->previous;
    }
    return LATE_BY_CLOCK;
}

/* ---- ranks -------------------------------------------------------------- */

/* Correcting the recorder's clock changes only the name of a segment. */
static int64_t find_redated_lag(const struct segment *extent,
                                struct late_batch rows) {
    int64_t last_day = rank_of_day(extent->last_day);
    int64_t lag = rows.last_arrival - last_day;

    return lag >= LATE_DAYS_MIN &&
                   (last_day - rank_of_day(extent->first_day) <=
                        CLOCK_BEHIND_DAYS_MAX ||
                    segment_day_start(extent->last_day) < CLOCK_SET_S)
               ? lag
               : 0;
}

struct rank_rule ranked_file_rule(const struct ranked_file *file,
                                  const struct series_key *key) {
    const struct catalog_file *stored = file->aged->stored;
    const struct segment *extent = &stored->extent;
    const struct late_batch rows = describe_rows(
        key->times,
        catalog_is_segment(stored) ? file->reader.summary.oldest_day
                                   : extent->arrival_day,
        extent);
    int64_t redated_lag = find_redated_lag(extent, rows);
    struct rank_rule rule = {.lag = find_lag(rows), .last = INT64_MAX};
    enum late_cause cause =
        rule.lag != 0 ? find_late_cause(file->batches, key->text, rows)
                      : LATE_BY_CLOCK;

    if (cause != LATE_BY_CLOCK) {
        rule.is_import = true;
        rule.is_short_import = cause == LATE_BY_SHORT_IMPORT;
        rule.lag = 0;
    } else if (redated_lag > rule.lag) {
        rule.lag = redated_lag;
    }
    if (rule.lag != 0 || extent->last_day > file->batches->today) {
        rule.last = rows.last_arrival;
    }
    return rule;
}

static void add_ranks(struct ranked_file *file, const struct series_key *key) {
    const struct rank_rule rule = ranked_file_rule(file, key);
    int64_t first = rank_of_row(rule, key->times.first);
    int64_t last = rank_of_row(rule, key->times.last);

    file->first = first < file->first ? first : file->first;
    file->last = last > file->last ? last : file->last;
    file->has_import |= rule.is_import;
    file->has_short_import |= rule.is_short_import;
}

static void rank_segment(struct ranked_file *file) {
    struct segment_reader *reader = &file->reader;
    const struct series_key *key;
    struct series_cursor *cursor;

    if (!has_late_rows(reader, &file->aged->stored->extent)) {
        add_ranks(file, &(struct series_key){.times = segment_times(reader)});
        return;
    }
    cursor = rank_cursor_open(reader, &file->damage);
    while ((key = series_cursor_key(cursor)) != NULL) {
        add_ranks(file, key);
    }
    series_cursor_close(cursor);
}

int ranked_file_open(struct ranked_file *file, const struct aged_file *aged,
                     const struct late_batches *batches) {
    const struct catalog_file *stored = aged->stored;

    *file = (struct ranked_file){.aged = aged,
                                 .batches = batches,
                                 .first = INT64_MAX,
                                 .last = INT64_MIN};
    if (!catalog_is_segment(stored)) {
        const struct series_key day = {
            .text = qres_cell_of(TABLE_KEY),
            .times = describe_first_day(&stored->extent).times};

        add_ranks(file, &day);
    } else if (segment_reader_open(&file->reader, strdup(stored->path),
                                   SEGMENT_LOADED, &file->damage) == QRES_OK) {
        rank_segment(file);
    }
    if (file->damage.result != QRES_OK || file->first > file->last) {
        file->first = rank_of_day(stored->extent.first_day);
        file->last = rank_of_day(aged->day);
    }
    return filter_damage(&file->damage);
}
