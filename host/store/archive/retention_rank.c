/*
 * retention_rank.c: distinguishes imports from the rows of wrong clocks.
 *
 * Module: store/archive. Spec: spec/recorder.md 8.1. Both have old timestamps,
 * but only those of an import advance faster than real time.
 */
#include "store_archive_private.h"

#include <stdlib.h>
#include <unistd.h>

#include "retention_pass.h"
#include "series_cursor.h"
#include "state_file.h"
#include "wall_clock.h"

#define LATE_DAYS_MIN      2 /* a checkpoint after midnight is one day late */
#define BATCH_GAP_NS       (32 * DAY_NS)
#define RANK_DAY_S         (DAY_NS / SERIES_SECOND_NS)
#define CHECKPOINT_DELAY_S 7200
#define BACKLOG_DAYS_MAX   7     /* in the first upload of a wrong clock */
#define WHOLE_DAY_S        72000 /* a day has readings over 20 hours */
#define SCATTERED_DAYS_MIN 8
#define TABLE_KEY          "table" /* the key of a series would have a = */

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

static bool extend_late_batch(struct late_batch *known,
                              struct late_batch rows) {
    if (known->first_arrival > rows.last_arrival ||
        rows.first_arrival > known->last_arrival ||
        !are_within(known->times, rows.times, BATCH_GAP_NS)) {
        return false;
    }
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
                          struct late_batch rows) {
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
            return QRES_OK;
        }
    }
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
        const struct late_batch rows =
            describe_rows(key->times, reader.summary.oldest_day, &file->extent);

        (void)fault_code(&fault, add_late_batch(batches, key->text, rows));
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

static int64_t measure_batch_s(const struct late_batch *rows) {
    return series_seconds(rows->times.last) - series_seconds(rows->times.first);
}

static bool outruns_arrivals(const struct late_batch *rows,
                             int64_t backlog_days) {
    int64_t days = rows->last_arrival - rows->first_arrival + 1 + backlog_days;

    return measure_batch_s(rows) > days * RANK_DAY_S + CHECKPOINT_DELAY_S;
}

/* Whether both are uploads from a clock that is behind by a constant time. */
static bool keeps_pace_with(const struct late_batch *rows,
                            const struct late_batch *other) {
    int64_t days = rows->last_arrival - other->last_arrival;
    int64_t drift_s = series_seconds(rows->times.last) -
                      series_seconds(other->times.last) - days * RANK_DAY_S;

    return days != 0 && llabs(drift_s) < RANK_DAY_S &&
           !are_within(rows->times, other->times, 0) &&
           !outruns_arrivals(rows, llabs(days));
}

/* `latest` starts the list of the key's batches. */
static void classify_batch(const struct late_batches *batches, uint32_t latest,
                           struct late_batch *rows) {
    int64_t days = rows->last_arrival - rows->first_arrival;
    int64_t backlog_days = days < BACKLOG_DAYS_MAX ? days : BACKLOG_DAYS_MAX;
    bool ends_late =
        rows->last_arrival - rank_of_time(rows->times.last) >= LATE_DAYS_MIN;
    bool is_import = outruns_arrivals(rows, ends_late ? backlog_days : 0);

    /* A clock that was never set jumps back with each restart of its device. */
    if (series_seconds(rows->times.last) < CLOCK_SET_S) {
        return;
    }
    rows->is_isolated = days == 0 && !is_import;
    for (uint32_t at = latest; at != 0 && (is_import || rows->is_isolated);) {
        const struct late_batch *other = &batches->all.items[at - 1];

        if (other != rows &&
            are_within(rows->times, other->times, BATCH_GAP_NS)) {
            rows->is_isolated = false;
            is_import &= !ends_late || !keeps_pace_with(rows, other);
        }
        at = other->previous;
    }
    if (is_import) {
        rows->cause = LATE_BY_IMPORT;
    } else if (rows->is_isolated && measure_batch_s(rows) >= WHOLE_DAY_S) {
        rows->cause = LATE_BY_SHORT_IMPORT;
    }
}

/*
 * The times that were imported on a day. With a tag for each trip or job, no
 * single key shows the pace, but isolated batches begin on many days.
 */
static struct ns_range find_imported_times(const struct late_batches *batches,
                                           int64_t arrival) {
    struct ns_range times = NO_SPAN;
    int64_t days[SCATTERED_DAYS_MIN];
    size_t count = 0;

    for (size_t i = 0; i < batches->all.count && count < SCATTERED_DAYS_MIN;
         i++) {
        const struct late_batch *rows = &batches->all.items[i];
        size_t at = 0;

        if (rows->is_isolated && rows->last_arrival == arrival) {
            days[count] = rank_of_time(rows->times.first);
            while (days[at] != days[count]) {
                at++;
            }
            count += at == count;
        } else if (rows->cause == LATE_BY_IMPORT &&
                   rows->first_arrival <= arrival &&
                   rows->last_arrival >= arrival) {
            times = ns_range_join(times, rows->times);
        }
    }
    return count == SCATTERED_DAYS_MIN ? ALL_TIME : times;
}

static void classify_batches(struct late_batches *batches) {
    struct late_batch *all = batches->all.items;
    int64_t arrival = INT64_MIN;
    struct ns_range imported = NO_SPAN;

    for (size_t key = 0; key < batches->latest.count; key++) {
        uint32_t latest = batches->latest.items[key];

        for (uint32_t at = latest; at != 0; at = all[at - 1].previous) {
            classify_batch(batches, latest, &all[at - 1]);
        }
    }
    for (size_t i = 0; i < batches->all.count; i++) {
        if (all[i].is_isolated && all[i].last_arrival != arrival) {
            arrival = all[i].last_arrival;
            imported = find_imported_times(batches, arrival);
        }
        if (all[i].is_isolated && are_within(all[i].times, imported, 0)) {
            all[i].cause = LATE_BY_SHORT_IMPORT;
        }
    }
}

int late_batches_read(struct late_batches *batches,
                      const struct stream_catalog *catalog, uint32_t today) {
    *batches = (struct late_batches){.today = today};
    for (size_t i = 0; i < catalog->files.count; i++) {
        const struct catalog_file *file = &catalog->files.items[i];
        const struct late_batch day = describe_first_day(&file->extent);

        if (find_lag(day) == 0) {
            continue;
        }
        if (catalog_is_segment(file)) {
            RETURN_IF_ERROR(add_segment_batches(batches, file));
        } else if (!was_redated(catalog, file)) {
            RETURN_IF_ERROR(
                add_late_batch(batches, qres_cell_of(TABLE_KEY), day));
        }
    }
    classify_batches(batches);
    return QRES_OK;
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
