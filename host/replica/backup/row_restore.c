/*
 * row_restore.c: adds missing rows from a backup to a state directory.
 *
 * Module: replica/backup. Spec: spec/backup_format.md, "Restoring rows".
 */
#include "row_restore.h"

#include <inttypes.h>
#include <unistd.h>

#include "change_notes.h"
#include "databases.h"
#include "day_copy.h"
#include "day_files.h"
#include "day_reader.h"
#include "directories.h"
#include "expected_files.h"
#include "hour_rollup.h"
#include "qres/hash.h"
#include "release_guard.h"
#include "replica_backup_private.h"
#include "rollup_list.h"
#include "row_delivery.h"
#include "row_time.h"
#include "series_run.h"
#include "series_scan.h"
#include "stream_catalog.h"
#include "wall_clock.h"

/* The hours that rollups have of each key. Zeroed is empty. */
struct key_hours {
    struct name_table keys;
    ARRAY(struct time_ranges) hours;
};

struct stream_restore {
    struct row_restore *all;
    const struct database_catalog *databases; /* of the backup */
    const char *stream;                       /* in the backup */
    struct name_table *chosen; /* the streams so far, whose alerts return */
    struct stream_owner owner;
    char target[STREAM_NAME_SIZE]; /* "" until there is something to restore */
    int rollup_lock;               /* of the target; or -1 */
    struct key_hours expired;      /* in the target, since the backup */
    uint64_t skipped_row_count;
    uint64_t skipped_hour_count;
    struct ns_range skipped; /* spans the hours of both */
    struct fault *fault;
};

/* ---- selecting ---------------------------------------------------------- */

bool row_restore_measurement(const char *path, char name[STREAM_NAME_SIZE]) {
    const char *below = path + strcspn(path, "/") + 1;
    char stream[STATE_PATH_SIZE];

    if (!backup_path_is(path, "archive/*") &&
        !backup_path_is(path, "rollups/*") &&
        !backup_path_is(path, "deletes/*")) {
        return false;
    }
    (void)state_path(stream, "%.*s", (int)strcspn(below, "/"), below);
    if (!stream_name_is_stored(stream)) {
        return false;
    }
    if (stream_name_is_internal(stream)) {
        *strrchr(stream, '.') = '\0';
    }
    (void)stream_name_measurement(stream, name);
    return true;
}

/* A time zone can put a row into the file of the next or previous day. */
static bool has_chosen_days(struct ns_range range, const char *name) {
    size_t digit_count = strspn(name, "0123456789");
    uint64_t days[6];

    segment_name_split(name, 10, days);
    if (digit_count == strlen("2026")) {
        days[0] = days[1] = days[0] * 10000 + days[1] * 100 + days[2];
    }
    return digit_count == 0 ||
           (days[0] <= segment_day(series_seconds(range.last) + QUERY_DAY_S) &&
            days[1] >= segment_day(series_seconds(range.first) - QUERY_DAY_S));
}

bool row_restore_needs(const void *restore, const char *path) {
    const struct row_restore *chosen = restore;
    char name[STREAM_NAME_SIZE];

    if (row_restore_measurement(path, name)) {
        return (chosen->measurement == NULL ||
                strcmp(name, ALERT_STREAM) == 0 ||
                strcmp(name, chosen->measurement) == 0) &&
               !backup_path_is(path, "*/*/*_0.rollup") &&
               (!backup_path_is(path, "*/*/*") ||
                has_chosen_days(chosen->range, strrchr(path, '/') + 1));
    }
    return backup_path_is(path, "wal/*") ||
           backup_path_is(path, "databases/*") || strchr(path, '/') == NULL;
}

/* ---- hours that have expired since the backup --------------------------- */

static struct ns_range hour_around(int64_t time_ns) {
    return ns_range_outer_hours((struct ns_range){time_ns, time_ns});
}

static int add_key_hours(struct key_hours *set, const struct series_run *run) {
    uint32_t key = name_table_add(&set->keys, run->key);

    if (key == NAME_NONE ||
        ARRAY_PAD(&set->hours, set->keys.count) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (size_t row = run->first; row < run->end; row++) {
        time_ranges_add(&set->hours.items[key],
                        hour_around(run->times_ns[row]));
    }
    return set->hours.items[key].lacks_memory ? QRES_E_MEMORY : QRES_OK;
}

static void read_key_hours(struct key_hours *set, const char *path,
                           struct ns_range range, struct fault *fault) {
    struct segment_reader reader;
    const struct series_selection selection = {.sources = {&reader, 1, NULL},
                                               .range = range,
                                               .fields =
                                                   &(struct name_table){0},
                                               .has_sequences = true};
    struct series_cursor *cursor = NULL;
    const struct series_run *run;

    if (segment_reader_open(&reader, strdup(path), SEGMENT_LOADED, fault) ==
        QRES_OK) {
        (void)series_cursor_open(&cursor, &selection, fault);
    }
    while ((run = series_cursor_next(cursor)) != NULL) {
        (void)fault_code(fault, add_key_hours(set, run));
    }
    series_cursor_close(cursor);
    segment_reader_free(&reader);
}

static bool has_key_hour(const struct key_hours *set, struct qres_cell key,
                         int64_t time_ns) {
    uint32_t number = name_table_find(&set->keys, key);

    return number < set->hours.count &&
           time_ranges_overlap(&set->hours.items[number], hour_around(time_ns));
}

static void free_key_hours(struct key_hours *set) {
    for (size_t i = 0; i < set->hours.count; i++) {
        time_ranges_free(&set->hours.items[i]);
    }
    ARRAY_FREE(&set->hours);
    name_table_free(&set->keys);
}

/* A rollup that the backup also retains has none of the backup's other rows. */
static void note_retained_rollup(struct stream_restore *work,
                                 const char *path) {
    const struct row_restore *all = work->all;
    const char *name = strrchr(path, '/') + 1;

    if (has_chosen_days(all->range, name) &&
        access(
            STATE_PATH(ROLLUP_DIRECTORY "/%s", all->source, work->stream, name),
            F_OK) != 0) {
        read_key_hours(&work->expired, path, ns_range_outer_hours(all->range),
                       work->fault);
    }
}

static int visit_retained_rollups(struct stream_restore *work,
                                  const char *state, const char *stream,
                                  void (*visit)(struct stream_restore *work,
                                                const char *path)) {
    struct rollup_list list;

    (void)rollup_list_read(&list, state, stream, work->fault);
    for (size_t i = 0; i < list.count && work->fault->result == QRES_OK; i++) {
        char *path = rollup_path(list.directory, &list.files[i]);

        if (path == NULL) {
            (void)fault_memory(work->fault);
        } else if (list.files[i].retained_day != 0) {
            visit(work, path);
        }
        free(path);
    }
    rollup_list_free(&list);
    return work->fault->result;
}

/* A rollup does not show which of its rows were corrected, added or deleted. */
static bool skip_expired_hour(struct stream_restore *work, struct qres_cell key,
                              int64_t time_ns) {
    if (!has_key_hour(&work->expired, key, time_ns)) {
        return false;
    }
    work->skipped = ns_range_join(work->skipped, hour_around(time_ns));
    work->all->skipped_count++;
    return true;
}

static void warn_of_skipped_hours(const struct stream_restore *work) {
    char text[STREAM_NAME_SIZE + 512];

    (void)snprintf(
        text, sizeof text,
        "warning: %s: skipped %" PRIu64 " row(s) and %" PRIu64
        " hourly rollup(s) between %s and %s, because their hours have expired "
        "into rollups that the backup lacks; to return such an hour to the "
        "state of the backup and lose its later changes, delete the whole hour "
        "and restore again",
        work->target, work->skipped_row_count, work->skipped_hour_count,
        UTC_TEXT(series_seconds(work->skipped.first), SECOND),
        UTC_TEXT(series_seconds(work->skipped.last) + 1, SECOND));
    work->all->warn(text);
}

/* ---- the target --------------------------------------------------------- */

/* The line comes first, because the process can be killed halfway. */
static void create_logged_policy(const struct stream_restore *work,
                                 const struct database_change *change) {
    const struct row_restore *all = work->all;
    char line[1024];

    (void)snprintf(line, sizeof line,
                   "%s creates retention policy %.255s on database %.255s with "
                   "duration %" PRId64 "s",
                   all->origin, change->policy, change->database,
                   series_seconds(change->duration_ns));
    if (!change_notes_add(all->state, line)) {
        all->warn(
            "warning: the recorder's log will not show a new retention "
            "policy, because the directory STATE/run is full or not writable");
    }
    if (database_change_apply(all->state, change, work->fault) != QRES_OK) {
        (void)snprintf(line, sizeof line,
                       "%s failed to create the retention policy: %s",
                       all->origin, work->fault->reason);
        (void)change_notes_add(all->state, line);
    }
}

/* A missing policy gets the settings that it has in the backup. */
static int restore_policy(const struct stream_restore *work, const char *name) {
    const char *database = work->owner.database;
    const struct policy *saved =
        database_find_policy(database_find(work->databases, database), name);
    struct database_catalog now;

    if (database_catalog_read(&now, work->all->state, work->fault) == QRES_OK &&
        saved != NULL) {
        const struct database *found = database_find(&now, database);
        const struct database_change change = {
            .action = found == NULL ? DATABASE_CREATE : POLICY_CREATE,
            .database = database,
            .policy = saved->name,
            .has_duration = true,
            .has_shard_duration = true,
            .has_replication = true,
            .duration_ns = saved->duration_ns,
            .shard_duration_ns = saved->shard_duration_ns,
            .replication = saved->replication};

        if (found == NULL ||
            (name[0] != '\0' && database_find_policy(found, name) == NULL)) {
            create_logged_policy(work, &change);
        }
    }
    database_catalog_free(&now);
    return work->fault->result;
}

static int find_restore_target(struct stream_restore *work) {
    char measurement[STREAM_NAME_SIZE];

    if (work->target[0] != '\0') {
        return QRES_OK;
    }
    if (work->owner.database[0] != '\0') {
        RETURN_IF_ERROR(restore_policy(work, ""));
        RETURN_IF_ERROR(restore_policy(work, work->owner.policy));
    }
    (void)stream_name_measurement(work->stream, measurement);
    RETURN_IF_ERROR(database_stream_for_write(
        work->all->state,
        (struct write_target){work->owner.database, work->owner.policy,
                              qres_cell_of(measurement), true},
        work->target, work->fault));
    /* No further rows may turn into rollups until the stream is restored. */
    work->rollup_lock = rollup_lock(
        STATE_PATH(ROLLUP_DIRECTORY, work->all->state, work->target), true);
    RETURN_IF_ERROR(visit_retained_rollups(work, work->all->state, work->target,
                                           note_retained_rollup));
    return archive_make_folder(
        STATE_PATH("%s/archive/%s", work->all->state, work->target),
        work->fault);
}

/* ---- rows that are present ---------------------------------------------- */

/* A multiset, because rows that do not merge can repeat. Zeroed is empty. */
struct present_rows {
    struct name_table names;
    struct u32_array counts;
};

static int add_present_row(struct present_rows *rows, struct qres_cell name) {
    uint32_t number = name_table_add(&rows->names, name);

    if (number == NAME_NONE ||
        ARRAY_PAD(&rows->counts, rows->names.count) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    rows->counts.items[number]++;
    return QRES_OK;
}

static bool take_present_row(struct present_rows *rows, struct qres_cell name) {
    uint32_t number = name_table_find(&rows->names, name);

    if (number >= rows->counts.count || rows->counts.items[number] == 0) {
        return false;
    }
    rows->counts.items[number]--;
    return true;
}

static void free_present_rows(struct present_rows *rows) {
    name_table_free(&rows->names);
    ARRAY_FREE(&rows->counts);
}

/* ---- series ------------------------------------------------------------- */

/* Checksums are linear, so exchanged values would cancel without a product. */
#define DIGEST_FACTOR UINT64_C(0x9e3779b97f4a7c15)

struct series_restore {
    struct series_scan *saved;
    struct series_scan *live;
    const struct series_row *next_live;
    int64_t time_ns;
    struct present_rows keys;     /* of the live rows at that time */
    struct present_rows readings; /* their digests */
    struct row_delivery delivery;
};

/* Covers the key and the values, in any order of the fields. */
static struct qres_cell digest_reading(const struct series_row *row,
                                       uint64_t *digest) {
    *digest = (uint64_t)qres_crc32c(0, row->key.text, row->key.size) << 32;
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];
        struct qres_cell value = {(const uint8_t *)&field->value.natural,
                                  sizeof field->value.natural};
        uint32_t sum =
            qres_crc32c(field->value.type, field->name.text, field->name.size);

        value = field->value.type == SERIES_STRING ? field->value.text : value;
        if (field->value.type != SERIES_NULL) {
            *digest ^= qres_crc32c(sum, value.text, value.size) * DIGEST_FACTOR;
        }
    }
    return (struct qres_cell){(const uint8_t *)digest, sizeof *digest};
}

/* Another reading of the same time does not stand for a deleted one. */
static bool take_live_row(struct series_restore *series,
                          const struct series_row *row) {
    return series_row_class(row) == CLASS_READING
               ? take_present_row(&series->readings,
                                  digest_reading(row, &(uint64_t){0}))
               : take_present_row(&series->keys, row->key);
}

static int find_live_keys(struct series_restore *series, int64_t time_ns,
                          struct fault *fault) {
    if (time_ns != series->time_ns) {
        free_present_rows(&series->keys);
        free_present_rows(&series->readings);
        series->time_ns = time_ns;
    }
    while (series->next_live != NULL && series->next_live->time_ns <= time_ns) {
        if (series->next_live->time_ns == time_ns) {
            RETURN_IF_ERROR(
                add_present_row(&series->keys, series->next_live->key));
            RETURN_IF_ERROR(add_present_row(
                &series->readings,
                digest_reading(series->next_live, &(uint64_t){0})));
        }
        RETURN_IF_ERROR(
            series_scan_next(series->live, &series->next_live, fault));
    }
    return QRES_OK;
}

static bool is_chosen_alert(const struct stream_restore *work,
                            const struct series_row *row) {
    const struct row_restore *all = work->all;
    struct series_key_reader reader;
    const struct qres_cell stream =
        series_key_value(&reader, row->key, qres_cell_of("stream"));

    return name_table_find(work->chosen, stream) != NAME_NONE ||
           (all->measurement != NULL
                ? strcmp(all->measurement, ALERT_STREAM) == 0
                : all->database == NULL);
}

static int deliver_if_missing(struct stream_restore *work,
                              struct series_restore *series,
                              const struct series_row *row) {
    const bool is_alert = strcmp(work->stream, ALERT_STREAM) == 0;
    struct row_restore *all = work->all;

    if ((is_alert && !is_chosen_alert(work, row)) ||
        take_live_row(series, row)) {
        all->present_count += !is_alert;
        return QRES_OK;
    }
    if (skip_expired_hour(work, row->key, row->time_ns)) {
        work->skipped_row_count++;
        return QRES_OK;
    }
    all->alert_count += is_alert;
    all->row_count += !is_alert;
    all->unmerged_count += !series_row_can_merge(row);
    return row_delivery_put(&series->delivery, row, work->fault);
}

static int deliver_missing_rows(struct stream_restore *work,
                                struct series_restore *series) {
    struct row_restore *all = work->all;
    struct fault *fault = work->fault;
    const struct series_filter filter = {.from_ns = all->range.first,
                                         .to_ns = ns_add(all->range.last, 1)};
    const struct series_row *row;

    RETURN_IF_ERROR(series_scan_open(&series->saved, all->source, work->stream,
                                     &filter, fault));
    RETURN_IF_ERROR(series_scan_next(series->saved, &row, fault));
    if (row == NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(find_restore_target(work));
    if (platform_exists(
            STATE_PATH(SUMMARY_MARK_PATH, all->source, work->stream))) {
        RETURN_IF_ERROR(state_file_mark(
            STATE_PATH(SUMMARY_MARK_PATH, all->state, work->target), fault));
    }
    memcpy(series->delivery.stream, work->target, sizeof work->target);
    RETURN_IF_ERROR(series_scan_open(&series->live, all->state, work->target,
                                     &filter, fault));
    RETURN_IF_ERROR(series_scan_next(series->live, &series->next_live, fault));
    while (row != NULL) {
        RETURN_IF_ERROR(find_live_keys(series, row->time_ns, fault));
        RETURN_IF_ERROR(deliver_if_missing(work, series, row));
        RETURN_IF_ERROR(series_scan_next(series->saved, &row, fault));
    }
    return QRES_OK;
}

static int restore_series_rows(struct stream_restore *work) {
    struct series_restore series = {
        .delivery = {.state = work->all->state, .is_restore = true}};

    (void)fault_code(work->fault, deliver_missing_rows(work, &series));
    series_scan_close(series.saved);
    series_scan_close(series.live);
    free_present_rows(&series.keys);
    free_present_rows(&series.readings);
    return row_delivery_close(&series.delivery, work->fault);
}

/* ---- day files ---------------------------------------------------------- */

#define TIME_CELL(time_ns)                                                     \
    ((struct qres_cell){(const uint8_t *)&(time_ns), sizeof(int64_t)})

/* One of STREAM, STREAM.text and STREAM.hours. */
struct table_restore {
    struct stream_restore *work;
    bool has_rollups;
    struct ns_range range;
    struct present_rows times; /* of the live rows of one day */
    struct time_ranges live_hours;
    struct time_ranges mixed_hours; /* that gain only some of their rows */
    uint64_t row_count;
    uint64_t present_count;
};

static bool is_missing_table_row(void *context, int64_t time_ns) {
    struct table_restore *table = context;
    const struct ns_range hour = hour_around(time_ns);

    if (!ns_range_has(table->range, time_ns)) {
        return false;
    }
    if (take_present_row(&table->times, TIME_CELL(time_ns))) {
        table->present_count++;
        return false;
    }
    if (table->has_rollups &&
        skip_expired_hour(table->work, qres_cell_of(""), time_ns)) {
        table->work->skipped_row_count++;
        return false;
    }
    if (hour.first < table->range.first || hour.last > table->range.last ||
        time_ranges_overlap(&table->live_hours, hour)) {
        time_ranges_add(&table->mixed_hours, hour);
    }
    table->row_count++;
    return true;
}

static bool is_missing_summary(void *context, int64_t time_ns) {
    const struct table_restore *table = context;

    return ns_range_has(table->range, time_ns) &&
           !has_key_hour(&table->work->expired, qres_cell_of(""), time_ns) &&
           !time_ranges_overlap(&table->live_hours, hour_around(time_ns));
}

static int find_live_times(const struct day_copy *copy, const char *archive,
                           const char *day, struct fault *fault) {
    struct table_restore *table = copy->context;
    struct archive_list files;

    free_present_rows(&table->times);
    RETURN_IF_ERROR(archive_make_folder(
        STATE_PATH("%s/archive/%s", copy->state, archive), fault));
    (void)archive_list(&files, copy->state, archive, day, day, fault);
    for (size_t i = 0; i < files.count && fault->result == QRES_OK; i++) {
        struct day_file file = {.path = files.paths[i], .zone = copy->zone};
        struct day_reader reader;

        (void)day_reader_open(&reader, &file, (struct day_selection){0});
        while (day_reader_next(&reader)) {
            int64_t time_ns = reader.clock.previous.utc_ns;

            time_ranges_add(&table->live_hours, hour_around(time_ns));
            (void)fault_code(
                &reader.fault,
                add_present_row(&table->times, TIME_CELL(time_ns)));
        }
        day_reader_close(&reader);
        day_file_free(&file);
        (void)day_file_report(&file, fault);
    }
    archive_list_free(&files);
    return table->live_hours.lacks_memory ? fault_memory(fault) : fault->result;
}

/* The rows keep their text, so they need the zone that they had. */
static int restore_time_zone(struct stream_restore *work,
                             struct time_zone **zone) {
    const struct row_restore *all = work->all;
    const char *path =
        STATE_PATH("%s/archive/%s/time-zone", all->state, work->target);
    struct qres_buffer text = {0};

    if (access(path, F_OK) != 0 &&
        state_file_read(
            STATE_PATH("%s/archive/%s/time-zone", all->source, work->stream),
            &text, work->fault) == QRES_OK &&
        text.size != 0) {
        (void)state_file_write(path, 0, qres_buffer_view(&text), work->fault);
    }
    qres_buffer_free(&text);
    RETURN_IF_ERROR(work->fault->result);
    return query_time_zone(zone, all->state, work->target, work->fault);
}

static void restore_archive(struct stream_restore *work, struct day_copy *copy,
                            const char *suffix, struct table_restore *table) {
    struct fault *fault = work->fault;
    struct fault unlisted = {0};
    struct archive_list saved;
    char day[ARCHIVE_DAY_SIZE] = "";

    copy->context = table;
    if (archive_list(&saved, work->all->source,
                     STATE_PATH("%s%s", work->stream, suffix), "0000-00-00",
                     "9999-99-99", &unlisted) != QRES_OK &&
        unlisted.result != QRES_E_FOUND) {
        (void)fault_set(fault, unlisted.result, "%s", unlisted.reason);
    }
    if (saved.count != 0 && fault->result == QRES_OK &&
        find_restore_target(work) == QRES_OK && copy->zone == NULL) {
        (void)restore_time_zone(work, &copy->zone);
    }
    for (size_t i = 0; i < saved.count && fault->result == QRES_OK; i++) {
        const char *archive = STATE_PATH("%s%s", work->target, suffix);
        const char *name = strrchr(saved.paths[i], '/') + 1;
        bool is_same_day = strncmp(day, name, sizeof day - 1) == 0;

        (void)snprintf(day, sizeof day, "%.10s", name);
        if (is_same_day ||
            find_live_times(copy, archive, day, fault) == QRES_OK) {
            (void)day_copy_add(copy, saved.paths[i], archive, fault);
        }
    }
    archive_list_free(&saved);
    free_present_rows(&table->times);
    time_ranges_free(&table->live_hours);
}

static int restore_table_rows(struct stream_restore *work) {
    struct row_restore *all = work->all;
    struct day_copy copy = {all->state, work->target,
                            .keeps = is_missing_table_row};
    struct table_restore rows = {work, .has_rollups = true,
                                 .range = all->range};
    struct table_restore text = {work, .range = all->range};
    struct table_restore hours = {work,
                                  .range = ns_range_outer_hours(all->range)};
    struct ns_range rest;

    restore_archive(work, &copy, "", &rows);
    restore_archive(work, &copy, ".text", &text);
    copy.keeps = is_missing_summary;
    restore_archive(work, &copy, ".hours", &hours);
    rest = time_ranges_span(&rows.mixed_hours);
    while (!ns_range_is_empty(rest) && work->fault->result == QRES_OK) {
        struct ns_range hour = ns_range_take(&rest, HOUR_NS - 1, false);

        if (time_ranges_overlap(&rows.mixed_hours, hour)) {
            (void)day_copy_summarise(&copy, hour, work->fault);
        }
    }
    all->row_count += rows.row_count + text.row_count;
    all->unmerged_count += rows.row_count;
    all->present_count += rows.present_count + text.present_count;
    time_ranges_free(&rows.mixed_hours);
    time_ranges_free(&text.mixed_hours);
    time_zone_close(copy.zone);
    return work->fault->result;
}

/* ---- retained rollups --------------------------------------------------- */

/* Returns the number of missing hours, and adds skipped ones to `unwanted`. */
static uint64_t select_saved_hours(struct stream_restore *work,
                                   struct qres_cell key,
                                   const struct time_ranges *saved,
                                   const struct key_hours *present,
                                   struct tombstones *unwanted) {
    struct ns_range rest = time_ranges_span(saved);
    struct tombstone *last = NULL;
    uint64_t count = 0;

    while (!ns_range_is_empty(rest) && work->fault->result == QRES_OK) {
        const struct ns_range hour = ns_range_take(&rest, HOUR_NS - 1, false);

        if (!time_ranges_overlap(saved, hour)) {
            continue;
        }
        if (has_key_hour(present, key, hour.first)) {
            work->all->present_hour_count++;
            continue;
        }
        if (!skip_expired_hour(work, key, hour.first)) {
            last = NULL;
            count++;
            continue;
        }
        work->skipped_hour_count++;
        if (last == NULL &&
            ARRAY_PUSH(&unwanted->pending, (struct tombstone){.range = hour}) ==
                QRES_OK) {
            last = &unwanted->pending.items[unwanted->pending.count - 1];
        }
        if (last == NULL || name_table_add(&last->keys, key) == NAME_NONE) {
            (void)fault_memory(work->fault);
        } else {
            last->range.last = hour.last;
        }
    }
    return count;
}

/* It also removes the hours outside the range. Some hour must remain. */
static int trim_saved_rollup(const struct stream_restore *work,
                             const char *path, struct tombstones *unwanted) {
    const struct ns_range hours = ns_range_inner_hours(work->all->range);
    const struct tombstone before = {
        .range = {INT64_MIN, ns_add(hours.first, -1)}};
    const struct tombstone after = {
        .range = {ns_add(hours.last, 1), INT64_MAX}};
    struct segment_reader reader;
    bool is_empty = false;

    if (ARRAY_PUSH(&unwanted->pending, before) != QRES_OK ||
        ARRAY_PUSH(&unwanted->pending, after) != QRES_OK) {
        return fault_memory(work->fault);
    }
    if (segment_reader_open(&reader, strdup(path), SEGMENT_LOADED,
                            work->fault) == QRES_OK) {
        reader.tombstones = unwanted;
        (void)segment_purge(&reader, &is_empty, work->fault);
    }
    segment_reader_free(&reader);
    return work->fault->result;
}

/* Two versions of a rollup differ only in the hours that were deleted. */
static void unite_rollups(struct stream_restore *work, const char *saved,
                          const char *path) {
    struct segment_reader readers[2] = {{0}, {0}};
    const struct series_sources sources = {
        readers, access(path, F_OK) == 0 ? 2 : 1, NULL};
    struct segment_summary outline = {0};
    struct fault *fault = work->fault;

    for (size_t i = 0; i < sources.count; i++) {
        if (segment_reader_open(&readers[i], strdup(i == 0 ? saved : path),
                                SEGMENT_LOADED, fault) == QRES_OK) {
            (void)fault_code(
                fault, summary_add_summary(&outline, &readers[i].summary));
        }
    }
    if (fault->result == QRES_OK &&
        segment_write_file(path, &sources, &outline, &(uint64_t){0}, fault) ==
            QRES_OK) {
        expected_add(EXPECTED_ROLLUP, path);
    }
    summary_free(&outline);
    segment_reader_free(&readers[0]);
    segment_reader_free(&readers[1]);
}

static int prepare_target_rollups(struct stream_restore *work) {
    char directory[STATE_PATH_SIZE];

    RETURN_IF_ERROR(find_restore_target(work));
    RETURN_IF_ERROR(folder_make_path(
        state_path(directory, ROLLUP_DIRECTORY, work->all->state, work->target),
        2, work->fault));
    if (work->rollup_lock < 0) {
        work->rollup_lock = rollup_lock(directory, true);
    }
    return work->rollup_lock < 0
               ? fault_system(work->fault, "cannot lock the rollups")
               : QRES_OK;
}

static void add_missing_hours(struct stream_restore *work, const char *source,
                              const struct key_hours *saved) {
    const char *path = STATE_PATH(ROLLUP_DIRECTORY "%s", work->all->state,
                                  work->target, strrchr(source, '/'));
    struct key_hours present = {0};
    struct tombstones unwanted = {0};
    uint64_t count = 0;

    if (access(path, F_OK) == 0) {
        read_key_hours(&present, path, ALL_TIME, work->fault);
    }
    for (uint32_t i = 0; i < saved->hours.count; i++) {
        count +=
            select_saved_hours(work, name_table_at(&saved->keys, i),
                               &saved->hours.items[i], &present, &unwanted);
    }
    /* Some hours of a lost rollup must not pass for all of it. */
    if (count != 0 &&
        (unwanted.pending.count != 0 || !ns_range_is_all(work->all->range))) {
        expected_settle(EXPECTED_ROLLUP, path);
    }
    if (count != 0 && work->fault->result == QRES_OK &&
        trim_saved_rollup(work, source, &unwanted) == QRES_OK) {
        unite_rollups(work, source, path);
        work->all->hour_count += count;
    }
    tombstones_free(&unwanted);
    free_key_hours(&present);
}

static void restore_rollup(struct stream_restore *work, const char *source) {
    struct key_hours saved = {0};

    read_key_hours(&saved, source, ns_range_inner_hours(work->all->range),
                   work->fault);
    if (saved.hours.count != 0 && work->fault->result == QRES_OK &&
        prepare_target_rollups(work) == QRES_OK) {
        add_missing_hours(work, source, &saved);
    }
    free_key_hours(&saved);
}

/* ---- streams ------------------------------------------------------------ */

/* The lock also keeps two restores from adding the same rows. */
static int restore_stream(struct stream_restore *work) {
    const char *state = work->all->state;
    int lock = state_file_lock(STATE_PATH(DELETION_LOCK_PATH, state), NULL,
                               work->fault);

    if (lock < 0) {
        return lock;
    }
    if (row_delivery_sync(state, work->fault) == QRES_OK &&
        rollup_recover(work->all->source, work->stream, work->fault) ==
            QRES_OK &&
        restore_series_rows(work) == QRES_OK &&
        restore_table_rows(work) == QRES_OK) {
        (void)visit_retained_rollups(work, work->all->source, work->stream,
                                     restore_rollup);
    }
    if (!ns_range_is_empty(work->skipped)) {
        warn_of_skipped_hours(work);
    }
    if (work->rollup_lock >= 0) {
        (void)close(work->rollup_lock);
    }
    free_key_hours(&work->expired);
    (void)close(lock);
    return work->fault->result;
}

/* Restores the streams of `database`: all if it is NULL, shared ones for "". */
static void restore_streams_of(const struct stream_restore *model,
                               const char *database) {
    const char *source = model->all->source;
    struct dir_list streams;
    const char *stream;

    (void)archive_open_streams(&streams, source, model->fault);
    while (model->fault->result == QRES_OK &&
           (stream = dir_list_next(&streams)) != NULL) {
        struct fault cause = {0};
        struct stream_restore work = *model;

        work.stream = stream;
        work.fault = &cause;
        if (stream_name_is_ordinary(stream) &&
            stream_owner_read(source, stream, &work.owner, &cause) == QRES_OK &&
            (database == NULL || strcmp(database, work.owner.database) == 0) &&
            restore_stream(&work) == QRES_OK &&
            name_table_add(work.chosen, qres_cell_of(stream)) == NAME_NONE) {
            (void)fault_memory(&cause);
        }
        if (cause.result != QRES_OK) {
            (void)fault_set(model->fault, cause.result, "%.48s: %s", stream,
                            cause.reason);
        }
    }
    dir_list_close(&streams);
}

int row_restore_run(struct row_restore *restore, struct fault *fault) {
    struct database_catalog databases;
    struct name_table chosen = {0};
    struct stream_restore work = {
        restore,           &databases,         ALERT_STREAM,  &chosen,
        .rollup_lock = -1, .skipped = NO_SPAN, .fault = fault};
    const char *database = restore->database;
    bool has_database;

    RETURN_IF_ERROR(release_guard_admit_command(restore->state, fault));
    (void)database_catalog_read(&databases, restore->source, fault);
    has_database =
        database == NULL || database_find(&databases, database) != NULL;
    restore->has_database |= has_database;
    /* These are the streams that a deletion in that database reaches. */
    if (has_database) {
        restore_streams_of(&work, database);
    }
    if (has_database && chosen.count == 0 && restore->measurement != NULL) {
        restore_streams_of(&work, "");
    }
    if (has_database && fault->result == QRES_OK &&
        series_store_exists(restore->source, ALERT_STREAM)) {
        memcpy(work.target, ALERT_STREAM, sizeof ALERT_STREAM);
        (void)restore_stream(&work);
    }
    name_table_free(&chosen);
    database_catalog_free(&databases);
    return fault->result;
}
