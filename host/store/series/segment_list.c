/*
 * segment_list.c: the names of a stream's segments.
 *
 * Module: store/series. Spec: spec/series.md 3.1.
 */
#include "store_series_private.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "damage_report.h"
#include "directories.h"
#include "number_format.h"
#include "segment_list.h"
#include "state_file.h"

#define DAY_S         86400
#define MARKER        "sequence-"
#define LIST_TRIES    100
#define SYNCED_LEVELS 4 /* STATE, archive, STREAM and series */
#define WRITER_LOCK   "write.lock"
#define WRITER_BUSY   "the series files are in use"

#define SEGMENT_PATH(directory, segment)                                       \
    STATE_PATH("%s/%08" PRIu32 "-%08" PRIu32 "_%" PRIu64 "-%" PRIu64           \
               "_%08" PRIu32 ".qres",                                          \
               directory, (segment)->first_day, (segment)->last_day,           \
               (segment)->first_sequence, (segment)->end_sequence,             \
               (segment)->arrival_day)

void segment_name_split(const char *name, int base, uint64_t numbers[6]) {
    for (size_t i = 0; i < 6; i++) {
        char *end;

        numbers[i] = strtoull(name, &end, i == 4 ? base : 10);
        name = end + (*end != '\0');
    }
}

/* Only the name that SEGMENT_PATH() gives is that of a segment. */
static bool parse_name(const char *name, struct segment *segment) {
    uint64_t numbers[6];

    segment_name_split(name, 10, numbers);
    *segment = (struct segment){.first_day = (uint32_t)numbers[0],
                                .last_day = (uint32_t)numbers[1],
                                .first_sequence = numbers[2],
                                .end_sequence = numbers[3],
                                .arrival_day = (uint32_t)numbers[4]};
    return strcmp(name, SEGMENT_PATH("", segment) + 1) == 0 &&
           segment->first_sequence < segment->end_sequence &&
           segment->first_day <= segment->last_day &&
           segment_month(segment->first_day) <=
               segment_month(segment->last_day) &&
           segment->first_day >= 10101;
}

char *segment_path(const struct segment_list *list,
                   const struct segment *segment) {
    return strdup(SEGMENT_PATH(list->directory, segment));
}

uint32_t segment_day(int64_t time_s) {
    int date[3] = {9999, 12, 31};

    (void)qres_timestamp_date(time_s / DAY_S - (time_s % DAY_S < 0), date);
    return (uint32_t)(date[0] * 10000 + date[1] * 100 + date[2]);
}

int64_t segment_day_start(uint32_t day) {
    return DAY_S * qres_timestamp_days((int)(day / 10000),
                                       (int)(day / 100 % 100),
                                       (int)(day % 100));
}

int64_t segment_day_start_ns(uint32_t day) {
    int64_t time_s = segment_day_start(day);

    return time_s > INT64_MAX / SERIES_SECOND_NS   ? INT64_MAX
           : time_s < INT64_MIN / SERIES_SECOND_NS ? INT64_MIN
                                                   : time_s * SERIES_SECOND_NS;
}

static int64_t month_start_ns(uint32_t month) {
    return segment_day_start_ns(month / 12 * 10000 + month % 12 * 100 + 101);
}

struct ns_range segment_month_times(uint32_t first, uint32_t last) {
    int64_t end_ns = month_start_ns(last + 1);

    return (struct ns_range){month_start_ns(first),
                             ns_add(end_ns, end_ns == INT64_MAX ? 0 : -1)};
}

bool segments_overlap(const struct segment *a, const struct segment *b) {
    return a->first_sequence < b->end_sequence &&
           b->first_sequence < a->end_sequence &&
           segment_month(a->first_day) <= segment_month(b->last_day) &&
           segment_month(b->first_day) <= segment_month(a->last_day);
}

struct segment segment_join(const struct segment *a, const struct segment *b) {
    return (struct segment){
        .first_day = (a->first_day < b->first_day ? a : b)->first_day,
        .last_day = (a->last_day > b->last_day ? a : b)->last_day,
        .arrival_day = (a->arrival_day > b->arrival_day ? a : b)->arrival_day,
        .first_sequence =
            (a->first_sequence < b->first_sequence ? a : b)->first_sequence,
        .end_sequence =
            (a->end_sequence > b->end_sequence ? a : b)->end_sequence,
        .size = a->size + b->size};
}

/* ---- listing ------------------------------------------------------------ */

/* A segment comes before those that it replaces. */
static int compare_segments(const void *left, const void *right) {
    const struct segment *a = left;
    const struct segment *b = right;

    if (segment_month(a->first_day) != segment_month(b->first_day)) {
        return a->first_day < b->first_day ? -1 : 1;
    }
    if (a->first_sequence != b->first_sequence) {
        return a->first_sequence < b->first_sequence ? -1 : 1;
    }
    if (a->end_sequence != b->end_sequence) {
        return a->end_sequence > b->end_sequence ? -1 : 1;
    }
    if (segment_month(a->last_day) != segment_month(b->last_day)) {
        return a->last_day > b->last_day ? -1 : 1;
    }
    if (a->first_day != b->first_day) { /* an interrupted trim */
        return a->first_day < b->first_day ? -1 : 1;
    }
    return (a->arrival_day < b->arrival_day) -
           (a->arrival_day > b->arrival_day);
}

/* `earlier` precedes `segment` in the list. */
static bool is_replaced(const struct segment *segment,
                        const struct segment *earlier) {
    return earlier->first_sequence <= segment->first_sequence &&
           earlier->end_sequence >= segment->end_sequence &&
           segment_month(earlier->last_day) >= segment_month(segment->last_day);
}

static void drop_replaced(struct segment_list *list) {
    size_t first = 0; /* those before it end before the current month */
    size_t kept = 0;

    if (list->count != 0) {
        qsort(list->segments, list->count, sizeof *list->segments,
              compare_segments);
    }
    for (size_t i = 0; i < list->count; i++) {
        const struct segment *segment = &list->segments[i];
        size_t at = kept;

        while (first < kept && segment_month(list->segments[first].last_day) <
                                   segment_month(segment->first_day)) {
            first++;
        }
        while (at > first && !is_replaced(segment, &list->segments[at - 1])) {
            at--;
        }
        if (at > first) {
            list->has_leftovers = true;
        } else {
            list->segments[kept++] = *segment;
        }
    }
    list->count = kept;
}

static uint64_t read_marker(const char *name) {
    return strncmp(name, MARKER, strlen(MARKER)) == 0
               ? strtoull(name + strlen(MARKER), NULL, 10)
               : 0;
}

static bool is_temporary(const char *name) {
    return name[0] == '.' && strstr(name, ".qres") != NULL;
}

static int read_entries(struct segment_list *list, struct segment_array *found,
                        struct fault *fault) {
    struct dir_list entries;
    const char *name;
    int result = QRES_OK;

    found->count = 0;
    if (!dir_list_open(&entries, list->directory) && errno != ENOENT &&
        errno != ENOTDIR) {
        return fault_system(fault, "cannot list the series files");
    }
    while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
        uint64_t end = read_marker(name);
        struct segment segment;
        struct platform_status facts;

        list->has_leftovers |= is_temporary(name);
        if (parse_name(name, &segment)) {
            end = segment.end_sequence;
            if (dir_list_stat(&entries, name, &facts)) {
                segment.size = facts.size;
            }
            result = ARRAY_PUSH(found, segment);
        }
        list->end_sequence =
            end > list->end_sequence ? end : list->end_sequence;
    }
    dir_list_close(&entries);
    return fault_code(fault, result);
}

static bool have_same_names(const struct segment_array *a,
                            const struct segment_array *b) {
    bool is_same = a->count == b->count;

    for (size_t i = 0; i < a->count && is_same; i++) {
        is_same = compare_segments(&a->items[i], &b->items[i]) == 0;
    }
    return is_same;
}

/*
 * A listing during compaction can miss both the new segment and an old one, so
 * it is repeated until two agree.
 */
static int read_steadily(struct segment_list *list, struct fault *fault) {
    struct segment_array found[2] = {{0}, {0}};
    bool is_steady = false;
    int result = QRES_OK;

    for (unsigned i = 0; i < LIST_TRIES && result == QRES_OK && !is_steady;
         i++) {
        result = read_entries(list, &found[i % 2], fault);
        is_steady = i != 0 && have_same_names(&found[0], &found[1]);
    }
    ARRAY_FREE(&found[1]);
    list->segments = found[0].items;
    list->count = found[0].count;
    return result == QRES_OK && !is_steady
               ? fault_set(fault, QRES_E_IO,
                           "the series files keep changing; try again")
               : result;
}

/* ---- the manifest (spec/damage.md 2) ------------------------------------ */

static bool has_segment(const struct segment *sorted, size_t count,
                        const struct segment *segment) {
    return count != 0 && bsearch(segment, sorted, count, sizeof *segment,
                                 compare_segments) != NULL;
}

static bool is_covered(const struct segment_list *list,
                       const struct segment *segment) {
    for (size_t i = 0; i < list->count; i++) {
        if (segment_month(list->segments[i].first_day) <=
                segment_month(segment->first_day) &&
            is_replaced(segment, &list->segments[i])) {
            return true;
        }
    }
    return false;
}

/* Returns whether all of it was readable. */
static bool read_manifest(const char *path, struct segment_array *listed) {
    struct string_array names = {0};
    bool is_intact =
        checked_lines_read(path, &names, &(struct fault){0}) == QRES_OK;

    for (size_t i = 0; i < names.count; i++) {
        struct segment segment;

        is_intact &= parse_name(names.items[i], &segment) &&
                     ARRAY_PUSH(listed, segment) == QRES_OK;
    }
    string_array_free(&names);
    ARRAY_SORT(listed, compare_segments);
    return is_intact;
}

/* A segment that was removed on purpose meanwhile is no longer listed. */
static void confirm_missing(struct segment_list *list) {
    struct segment_array listed = {0};

    (void)read_manifest(list->manifest, &listed);
    for (size_t i = list->missing.count; i-- > 0;) {
        const struct segment *segment = &list->missing.items[i];

        if (!has_segment(listed.items, listed.count, segment)) {
            ARRAY_REMOVE(&list->missing, i, 1);
        } else if (segment->end_sequence > list->end_sequence) {
            list->end_sequence = segment->end_sequence;
        }
    }
    ARRAY_FREE(&listed);
}

static int fill_segment_list(struct segment_list *list, struct fault *fault) {
    struct segment_array listed = {0};
    int result;

    if (list->directory == NULL || list->manifest == NULL) {
        return fault_memory(fault);
    }
    list->is_recorded = read_manifest(list->manifest, &listed);
    result = read_steadily(list, fault);
    drop_replaced(list);
    for (size_t i = 0; i < listed.count && result == QRES_OK; i++) {
        if (has_segment(list->segments, list->count, &listed.items[i])) {
            continue;
        }
        if (is_covered(list, &listed.items[i])) {
            list->is_recorded = false;
        } else {
            result = ARRAY_PUSH(&list->missing, listed.items[i]);
        }
    }
    list->is_recorded &= listed.count == list->count + list->missing.count;
    ARRAY_FREE(&listed);
    if (list->missing.count != 0) {
        confirm_missing(list);
    }
    return fault_code(fault, result);
}

static int name_segments(const struct segment *segments, size_t count,
                         struct string_array *names) {
    for (size_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(
            string_array_add(names, SEGMENT_PATH("", &segments[i]) + 1));
    }
    return QRES_OK;
}

int segment_list_record(const struct segment_list *list, struct fault *fault) {
    const struct segment_array *missing = &list->missing;
    struct string_array names = {0};
    int result =
        name_segments(list->segments, list->count, &names) == QRES_OK &&
                name_segments(missing->items, missing->count, &names) == QRES_OK
            ? manifest_write(list->manifest, &names, missing->count != 0, fault)
            : fault_memory(fault);

    string_array_free(&names);
    return result;
}

int segment_list_forget(struct segment_list *list, struct fault *fault) {
    struct string_array names = {0};
    int result =
        name_segments(list->missing.items, list->missing.count, &names);

    if (result == QRES_OK && !list->is_forgotten) {
        result = manifest_reduce(list->manifest, &names, fault);
        list->is_forgotten = result == QRES_OK;
    }
    string_array_free(&names);
    return fault_code(fault, result);
}

/* After a failure, the manifest lags behind until the next writer. */
static void update_manifest(const struct segment_list *list) {
    struct segment_list now = {.directory = list->directory,
                               .manifest = list->manifest};
    struct fault ignored = {0};

    if (fill_segment_list(&now, &ignored) == QRES_OK && !now.is_recorded) {
        (void)segment_list_record(&now, &ignored);
    }
    free(now.segments);
    ARRAY_FREE(&now.missing);
}

/* ---- the list ----------------------------------------------------------- */

/* A deletion stores logged rows and raises the floor, which must agree. */
static int read_with_tombstones(struct segment_list *list, const char *state,
                                const char *stream, struct fault *fault) {
    struct tombstones *all = &list->tombstones;
    int result = QRES_E_FOUND;

    for (unsigned i = 0; i < LIST_TRIES && result == QRES_E_FOUND; i++) {
        RETURN_IF_ERROR(tombstones_read(all, state, stream, fault));
        free(list->segments);
        list->missing.count = 0;
        list->end_sequence = all->floor;
        RETURN_IF_ERROR(fill_segment_list(list, fault));
        result = tombstones_verify(all, state, stream, fault);
    }
    return fault_code(fault, result);
}

int segment_list_read(struct segment_list *list, const char *state,
                      const char *stream, struct fault *fault) {
    *list = (struct segment_list){
        .directory = strdup(STATE_PATH(SEGMENT_DIRECTORY, state, stream)),
        .manifest = strdup(STATE_PATH(MANIFEST_OF_SERIES, state, stream))};
    return read_with_tombstones(list, state, stream, fault);
}

enum deleted_part segment_deleted_part(const struct segment_list *list,
                                       const struct segment *segment) {
    enum deleted_part part = DELETED_NONE;

    for (size_t i = 0; i < list->tombstones.pending.count; i++) {
        const struct tombstone *each = &list->tombstones.pending.items[i];
        int64_t first_ns = segment_day_start_ns(segment->first_day);
        int64_t last_ns =
            ns_add(segment_day_start_ns(segment->last_day), DAY_NS - 1);

        if (segment->end_sequence > each->bound ||
            each->range.first > last_ns || each->range.last < first_ns) {
            continue;
        }
        if (each->keys.count == 0 && each->range.first <= first_ns &&
            each->range.last >= last_ns) {
            return DELETED_ALL;
        }
        part = DELETED_SOME;
    }
    return part;
}

uint64_t segment_list_stored(const struct segment_list *list, uint32_t month) {
    uint64_t end = list->tombstones.floor;

    for (size_t i = list->count; i-- > 0;) {
        const struct segment *segment = &list->segments[i];

        if (segment->end_sequence > end &&
            segment_month(segment->first_day) <= month &&
            segment_month(segment->last_day) >= month) {
            end = segment->end_sequence;
        }
    }
    return end;
}

void segment_list_free(struct segment_list *list) {
    if (list->is_locked) {
        update_manifest(list);
        (void)platform_close(list->lock);
    }
    tombstones_free(&list->tombstones);
    ARRAY_FREE(&list->missing);
    free(list->manifest);
    free(list->directory);
    free(list->segments);
    *list = (struct segment_list){0};
}

/* ---- changing ----------------------------------------------------------- */

static void remove_leftovers(const struct segment_list *list) {
    struct dir_list entries;
    const char *entry;

    (void)dir_list_open(&entries, list->directory);
    while ((entry = dir_list_next(&entries)) != NULL) {
        struct segment segment;

        if (is_temporary(entry) ||
            (parse_name(entry, &segment) &&
             !has_segment(list->segments, list->count, &segment))) {
            dir_list_remove(&entries, entry);
        }
    }
    dir_list_close(&entries);
}

int segment_lock(const char *state, const char *stream, const char *name,
                 const char *busy, struct fault *fault) {
    char *directory = STATE_PATH(SEGMENT_DIRECTORY, state, stream);
    const char *path = STATE_PATH("%s/%s", directory, name);

    /* The lock of the claim is created only when its directory is durable. */
    if (!platform_exists(STATE_PATH("%s/" SEGMENT_CLAIM_LOCK, directory))) {
        RETURN_IF_ERROR(folder_make_path(directory, SYNCED_LEVELS, fault));
    }
    /* The last writer may have ended before it synced a segment's name. */
    RETURN_IF_ERROR(folder_keep(path, fault));
    return state_file_lock(path, busy, fault);
}

int segment_list_lock(struct segment_list *list, const char *state,
                      const char *stream, bool waits, struct fault *fault) {
    int lock = segment_lock(state, stream, WRITER_LOCK,
                            waits ? NULL : WRITER_BUSY, fault);
    int result;

    *list = (struct segment_list){0};
    result = lock < 0 ? lock : segment_list_read(list, state, stream, fault);
    if (result == QRES_OK && list->has_leftovers) {
        remove_leftovers(list);
    }
    list->is_locked = lock >= 0;
    list->lock = lock;
    return result;
}

int segment_list_lock_unsynced(struct segment_list *list, const char *state,
                               const char *stream, bool waits,
                               struct fault *fault) {
    const char *path =
        STATE_PATH(SEGMENT_DIRECTORY "/" WRITER_LOCK, state, stream);
    int lock = state_file_lock(path, waits ? NULL : WRITER_BUSY, fault);
    int result;

    *list = (struct segment_list){0};
    result = lock < 0 ? lock : segment_list_read(list, state, stream, fault);
    /* A segment may go only when the name that replaces it is durable. */
    if (result == QRES_OK && list->has_leftovers && folder_sync(path) == 0) {
        remove_leftovers(list);
    }
    list->is_locked = lock >= 0;
    list->lock = lock;
    return result;
}

void segment_list_abandon(struct segment_list *list) {
    if (list->is_locked) {
        (void)platform_close(list->lock);
    }
    list->is_locked = false;
    segment_list_free(list);
}

/* Leaves an empty file whose name has the sequence, and removes older ones. */
static int put_marker(const struct segment_list *list, struct fault *fault) {
    struct dir_list entries;
    const char *entry;

    RETURN_IF_ERROR(
        state_file_mark(STATE_PATH("%s/" MARKER "%" PRIu64, list->directory,
                                   list->end_sequence),
                        fault));
    (void)dir_list_open(&entries, list->directory);
    while ((entry = dir_list_next(&entries)) != NULL) {
        if (read_marker(entry) - 1 < list->end_sequence - 1) {
            dir_list_remove(&entries, entry);
        }
    }
    dir_list_close(&entries);
    return QRES_OK;
}

int segment_list_skip_to(struct segment_list *list, uint64_t end,
                         struct fault *fault) {
    list->end_sequence = end > list->end_sequence ? end : list->end_sequence;
    return put_marker(list, fault);
}

int segment_list_accept_loss(struct segment_list *list, struct fault *fault) {
    if (list->missing.count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(put_marker(list, fault));
    list->missing.count = 0;
    list->is_forgotten = false;
    return segment_list_forget(list, fault);
}

int segment_list_delete(struct segment_list *list,
                        const struct segment *segment, struct fault *fault) {
    if (!list->has_marker && segment->end_sequence == list->end_sequence) {
        RETURN_IF_ERROR(put_marker(list, fault));
        list->has_marker = true;
    }
    RETURN_IF_ERROR(segment_list_forget(list, fault));
    return platform_unlink(SEGMENT_PATH(list->directory, segment)) == 0
               ? QRES_OK
               : fault_system(fault, "cannot delete a series file");
}

int segment_list_redate(const struct segment_list *list,
                        const struct segment *segment, uint32_t arrival_day,
                        struct fault *fault) {
    struct segment redated = *segment;

    redated.arrival_day = arrival_day;
    return state_file_rename(SEGMENT_PATH(list->directory, segment),
                             SEGMENT_PATH(list->directory, &redated), fault);
}
