/*
 * backup_snapshot.c: reads a state directory consistently while it changes.
 *
 * Module: replica/backup. Spec: spec/backup_format.md 3.
 * A busy directory is never at rest as
 * a whole, but each of its streams often is. The snapshot therefore consists of
 * units, which are read optimistically and again if they have changed.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "directories.h"
#include "file_reader.h"
#include "file_wal.h"
#include "input.h"
#include "qres/bits.h"
#include "qres/hash.h"
#include "replica_backup_private.h"
#include "tombstones.h"

#ifdef __APPLE__
#define st_ctim st_ctimespec
#endif

#define STRICT_ROUND_COUNT  8
#define SNAPSHOT_ROUNDS_MAX 10000
#define REREAD_COUNT        8
#define HELD_BYTES_MAX      ((uint64_t)32 << 20)
#define HELD_SMALL_SIZE     4096 /* not worth a descriptor */
#define CLOCK_GRAIN_S       2    /* of file times, at worst */

/* Its content is in `bytes` or behind `fd`, unless it is stored already. */
struct held_file {
    char *path;
    struct backup_file file;
    uint8_t *bytes;
    int fd;
    bool is_stored;
};

/* A stream. A followed one includes its parts and its .text stream. */
struct snapshot_unit {
    ARRAY(struct held_file) files;
    ARRAY(struct shared_log_record) records;
    struct string_array blocks; /* the names and payloads of the records */
    uint64_t signature;
    uint64_t first_signature;
    uint64_t floor; /* of its tombstones, if it `has_floor` */
    bool has_floor;
    bool is_followed;
    bool is_torn;
    bool is_done;
};

enum walk_purpose { WALK_PRECOPY, WALK_SIGN, WALK_HOLD };

struct state_walk {
    struct backup_job *job;
    const char *state;
    struct fault *fault;
    enum walk_purpose purpose;
    struct name_table names;
    ARRAY(struct snapshot_unit) units; /* numbered like the names */
    struct snapshot_unit rest;         /* what belongs to no stream */
    uint64_t held_size;
    size_t open_count;
};

/* ---- single files ------------------------------------------------------- */

static uint64_t stamp_of_facts(const struct stat *facts) {
    const uint64_t numbers[] = {facts->st_ino,
                                (uint64_t)facts->st_size,
                                facts->st_mode,
                                (uint64_t)facts->st_mtime,
                                (uint64_t)facts->st_ctime,
#ifdef __APPLE__
                                (uint64_t)facts->st_ctimespec.tv_nsec
#else
                                (uint64_t)facts->st_ctim.tv_nsec
#endif
    };
    struct qres_blake3 hash;
    uint8_t bytes[8];

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, (const uint8_t *)numbers, sizeof numbers);
    qres_blake3_pull(&hash, 0, bytes, sizeof bytes);
    return qres_load64(bytes);
}

/* 0 if the file is missing. */
static uint64_t stamp_of_path(const char *path) {
    struct stat facts;

    return stat(path, &facts) == 0 ? stamp_of_facts(&facts) : 0;
}

static void release_content(struct state_walk *walk, struct held_file *held) {
    if (held->fd >= 0) {
        (void)close(held->fd);
        walk->open_count--;
    }
    walk->held_size -= held->bytes != NULL ? held->file.size : 0;
    free(held->bytes);
    held->bytes = NULL;
    held->fd = -1;
}

static void drop_held_files(struct state_walk *walk, struct snapshot_unit *unit,
                            size_t kept_count) {
    while (unit->files.count > kept_count) {
        struct held_file *held = &unit->files.items[--unit->files.count];

        release_content(walk, held);
        free(held->path);
    }
}

static struct input held_content(const struct held_file *held) {
    return (struct input){.name = held->path,
                          .memory = held->bytes,
                          .fd = held->fd,
                          .can_seek = true,
                          .size = held->file.size};
}

static int store_held(struct state_walk *walk, struct held_file *held) {
    const struct input input = held_content(held);

    if (!held->is_stored) {
        RETURN_IF_ERROR(
            backup_job_store(walk->job, held->path, &input, &held->file));
    }
    held->is_stored = true;
    release_content(walk, held);
    return QRES_OK;
}

static int load_held(struct state_walk *walk, struct held_file *held) {
    const struct input input = held_content(held);
    uint8_t *bytes =
        input.size < SIZE_MAX ? malloc((size_t)input.size + 1) : NULL;
    struct fault cause = {0};
    size_t got = 0;

    if (bytes == NULL) {
        return fault_memory(walk->fault);
    }
    if (input_read_at(&input, 0, bytes, (size_t)input.size, &got, &cause) !=
        QRES_OK) {
        free(bytes);
        return fault_set(walk->fault, cause.result, "%.140s: %s", held->path,
                         cause.reason);
    }
    release_content(walk, held);
    held->bytes = bytes;
    held->file.size = got;
    walk->held_size += got;
    return QRES_OK;
}

/* Appends a file or directory to the unit, unless it has disappeared. */
static int hold_path(struct state_walk *walk, struct snapshot_unit *unit,
                     const char *path) {
    const char *full = STATE_PATH("%s/%s", walk->state, path);
    /* These are replaced or appended to, so a descriptor preserves them. */
    bool is_stable =
        backup_path_is(path, "*.qres") || backup_path_is(path, "*.rollup");
    const struct backup_file *copy;
    struct held_file *held;
    struct stat facts;
    int fd;

    RETURN_IF_ERROR(ARRAY_RESERVE(&unit->files, 1));
    fd = open(full, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? QRES_OK
                               : backup_fail(walk->fault, full, "open");
    }
    walk->open_count++;
    held = &unit->files.items[unit->files.count++];
    *held = (struct held_file){.path = strdup(path), .fd = fd};
    if (held->path == NULL || fstat(fd, &facts) != 0) {
        return backup_fail(walk->fault, full, "examine");
    }
    held->file.mode = facts.st_mode & 0777;
    if (S_ISDIR(facts.st_mode)) {
        held->file.mode |= BACKUP_MODE_DIRECTORY;
        held->is_stored = true;
        return store_held(walk, held);
    }
    held->file.size = (uint64_t)facts.st_size;
    held->file.modified_s = (uint64_t)facts.st_mtime;
    /* A file that has just changed may do so again under the same stamp. */
    if (is_stable || facts.st_ctime + CLOCK_GRAIN_S < time(NULL)) {
        held->file.stamp = stamp_of_facts(&facts);
    }
    copy = backup_job_find(walk->job, path, held->file.stamp);
    if (copy != NULL) {
        held->file = *copy;
        held->is_stored = true;
        return store_held(walk, held);
    }
    return held->file.size <= (is_stable ? HELD_SMALL_SIZE : HELD_BYTES_MAX)
               ? load_held(walk, held)
               : QRES_OK;
}

static bool is_being_appended(const struct held_file *held) {
    const struct input input = held_content(held);
    uint64_t index_offset;

    return !held->is_stored && backup_path_is_day(held->path) &&
           !chunk_find_end(&input, &index_offset, &(struct fault){0});
}

/*
 * Holds a file, or a day file with its tail, as it was at one moment. Other
 * files that never rest are journals, whose readers accept a torn end.
 */
static int hold_steadily(struct state_walk *walk, struct snapshot_unit *unit,
                         const char *path) {
    const char *tail = STATE_PATH("%s-tail", path);
    const char *full = STATE_PATH("%s/%s", walk->state, path);
    const char *full_tail = STATE_PATH("%s-tail", full);
    bool is_day = backup_path_is_day(path);
    bool is_steady = false;
    size_t first = unit->files.count;

    for (unsigned i = 1; i <= REREAD_COUNT && !is_steady; i++) {
        uint64_t stamp = stamp_of_path(full);
        uint64_t tail_stamp = is_day ? stamp_of_path(full_tail) : 0;

        drop_held_files(walk, unit, first);
        RETURN_IF_ERROR(hold_path(walk, unit, path));
        RETURN_IF_ERROR(is_day ? hold_path(walk, unit, tail) : QRES_OK);
        is_steady = (!is_day || tail_stamp == stamp_of_path(full_tail)) &&
                    stamp == stamp_of_path(full);
        if (i < REREAD_COUNT && first < unit->files.count &&
            is_being_appended(&unit->files.items[first])) {
            (void)nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
            is_steady = false;
        }
    }
    unit->is_torn |= is_day && !is_steady;
    for (size_t i = first; i < unit->files.count; i++) {
        if (walk->purpose == WALK_PRECOPY || walk->held_size > HELD_BYTES_MAX ||
            walk->open_count > walk->job->request->open_files_max) {
            RETURN_IF_ERROR(store_held(walk, &unit->files.items[i]));
        }
    }
    return QRES_OK;
}

/* ---- trees -------------------------------------------------------------- */

static bool is_left_out(const char *path, bool is_empty) {
    enum copy_phase phase = state_entry_find(path, is_empty)->phase;

    return phase == COPY_NEVER || phase == COPY_RECORDS;
}

/* Whether a change of the file invalidates what was read of its unit. */
static bool is_signed_path(const struct snapshot_unit *unit, const char *path) {
    if (backup_path_is_day(path) || backup_path_is(path, "*.qres-tail")) {
        return unit->is_followed;
    }
    return backup_path_is(path, "archive/*/series/*") ||
           backup_path_is(path, "follow/*") ||
           (backup_path_is(path, "*.rollup") &&
            !backup_path_is(path, "*_0.rollup"));
}

/* Follows a link, as archive/ may be one. The mode is 0 if the path is gone. */
static int examine_source(const struct state_walk *walk, const char *full,
                          struct stat *facts) {
    const struct stat *target = &walk->job->target.facts;

    if (lstat(full, facts) != 0) {
        *facts = (struct stat){0};
        return errno == ENOENT ? QRES_OK
                               : backup_fail(walk->fault, full, "examine");
    }
    if (S_ISLNK(facts->st_mode)) {
        uid_t owner = facts->st_uid;

        if (stat(full, facts) != 0) {
            return backup_fail(walk->fault, full, "follow the link");
        }
        if (geteuid() == 0 && owner != 0 && owner != facts->st_uid) {
            return fault_set(walk->fault, QRES_E_IO,
                             "%.100s: a link to another user's file; run the "
                             "backup as the owner of the link",
                             full);
        }
    }
    if (facts->st_dev == target->st_dev && facts->st_ino == target->st_ino) {
        return fault_set(walk->fault, QRES_E_IO,
                         "%.100s: the backup is inside the state directory; "
                         "choose another place",
                         full);
    }
    return QRES_OK;
}

static int visit_source_file(struct state_walk *walk,
                             struct snapshot_unit *unit, const char *path,
                             const struct stat *facts) {
    const char *table;

    if (facts->st_size == 0 && is_left_out(path, true)) {
        return QRES_OK;
    }
    if (walk->purpose == WALK_SIGN) {
        unit->signature +=
            is_signed_path(unit, path) ? stamp_of_facts(facts) : 0;
        return QRES_OK;
    }
    table = STATE_PATH("%.*s", (int)recorded_name_size(path), path);
    /* A tail is listed directly after its day file, which has held both. */
    for (size_t i = unit->files.count; i > 0 && i + 2 > unit->files.count;
         i--) {
        const char *last = unit->files.items[i - 1].path;

        if (backup_path_is_day(table) &&
            (strcmp(last, table) == 0 || strcmp(last, path) == 0)) {
            return QRES_OK;
        }
    }
    return hold_steadily(walk, unit, backup_path_is_day(table) ? table : path);
}

static int list_source(const struct state_walk *walk, const char *path,
                       struct dir_list *entries) {
    const char *full = STATE_PATH("%s/%s", walk->state, path);

    return dir_list_open(entries, full) || errno == ENOENT || errno == ENOTDIR
               ? QRES_OK
               : backup_fail(walk->fault, full, "list");
}

/* A listing can miss both a tail and the day file that replaces it. */
static int list_source_twice(const struct state_walk *walk, const char *path,
                             struct string_array *names) {
    int result = QRES_OK;

    for (unsigned i = 0; i < 2 && result == QRES_OK; i++) {
        struct dir_list entries;
        const char *name;

        result = list_source(walk, path, &entries);
        while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
            result = string_array_add(names, name);
        }
        dir_list_close(&entries);
    }
    string_array_sort(names);
    return result;
}

/* NOLINTNEXTLINE(misc-no-recursion): the length of a path bounds it */
static int walk_source(struct state_walk *walk, struct snapshot_unit *unit,
                       const char *path) {
    struct string_array names = {0};
    struct stat facts;
    int result;

    if (is_left_out(path, false)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(
        examine_source(walk, STATE_PATH("%s/%s", walk->state, path), &facts));
    if (!S_ISDIR(facts.st_mode)) {
        /* The rows of a tail that is gone are in its day file. */
        return S_ISREG(facts.st_mode) || facts.st_mode == 0
                   ? visit_source_file(walk, unit, path, &facts)
                   : QRES_OK;
    }
    if (walk->purpose == WALK_HOLD) {
        RETURN_IF_ERROR(hold_path(walk, unit, path));
    }
    result = list_source_twice(walk, path, &names);
    for (size_t i = 0; i < names.count && result == QRES_OK; i++) {
        if (i == 0 || strcmp(names.items[i], names.items[i - 1]) != 0) {
            result = walk_source(walk, unit,
                                 STATE_PATH("%s/%s", path, names.items[i]));
        }
    }
    string_array_free(&names);
    return result;
}

/* ---- units -------------------------------------------------------------- */

static struct qres_cell name_before(const char *name, const char *ends) {
    return (struct qres_cell){(const uint8_t *)name, strcspn(name, ends)};
}

/* NULL for a stream that is newer than the snapshot. */
static struct snapshot_unit *find_snapshot_unit(const struct state_walk *walk,
                                                const char *name) {
    uint32_t number = name_table_find(&walk->names, name_before(name, "./"));

    QRES_ASSERT(number == NAME_NONE || walk->units.items != NULL);
    if (number == NAME_NONE || !walk->units.items[number].is_followed) {
        number = name_table_find(&walk->names, name_before(name, "/"));
    }
    return number != NAME_NONE ? &walk->units.items[number] : NULL;
}

static int add_snapshot_units(struct state_walk *walk, enum copy_phase phase) {
    int result = QRES_OK;

    for (struct state_area area = {.phase = phase};
         result == QRES_OK && state_area_next(&area);) {
        const struct snapshot_unit unit = {
            .is_followed = strcmp(area.name, "follow") == 0};
        struct dir_list entries;
        struct stat facts;
        const char *name;

        RETURN_IF_ERROR(examine_source(
            walk, STATE_PATH("%s/%s", walk->state, area.name), &facts));
        result = list_source(walk, area.name, &entries);
        while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
            if (name[0] != '.' && find_snapshot_unit(walk, name) == NULL) {
                result = name_table_add(
                             &walk->names,
                             name_before(name, unit.is_followed ? "." : "")) !=
                                 NAME_NONE
                             ? ARRAY_PUSH(&walk->units, unit)
                             : QRES_E_MEMORY;
            }
        }
        dir_list_close(&entries);
    }
    return result;
}

static void clear_snapshot_unit(struct state_walk *walk,
                                struct snapshot_unit *unit) {
    drop_held_files(walk, unit, 0);
    ARRAY_FREE(&unit->files);
    ARRAY_FREE(&unit->records);
    string_array_free(&unit->blocks);
    *unit = (struct snapshot_unit){.is_followed = unit->is_followed};
}

static void clear_state_walk(struct state_walk *walk) {
    for (size_t i = 0; i < walk->units.count; i++) {
        clear_snapshot_unit(walk, &walk->units.items[i]);
    }
    clear_snapshot_unit(walk, &walk->rest);
    ARRAY_FREE(&walk->units);
    name_table_free(&walk->names);
}

/* Walks the units that are not done. */
static int walk_areas(struct state_walk *walk, enum copy_phase phase,
                      enum walk_purpose purpose) {
    int result = QRES_OK;

    walk->purpose = purpose;
    for (struct state_area area = {.phase = phase};
         result == QRES_OK && state_area_next(&area);) {
        struct dir_list entries;
        const char *name;

        result = list_source(walk, area.name, &entries);
        if (result == QRES_OK && purpose == WALK_HOLD) {
            result = hold_path(walk, &walk->rest, area.name);
        }
        while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
            struct snapshot_unit *unit = find_snapshot_unit(walk, name);

            if (unit != NULL && !unit->is_done) {
                result = walk_source(walk, unit,
                                     STATE_PATH("%s/%s", area.name, name));
            }
        }
        dir_list_close(&entries);
    }
    return result;
}

static bool is_area_in(const char *name, enum copy_phase phase) {
    for (struct state_area area = {.phase = phase}; state_area_next(&area);) {
        if (strcmp(area.name, name) == 0) {
            return true;
        }
    }
    return false;
}

static int walk_other_files(struct state_walk *walk) {
    struct dir_list entries;
    const char *name;
    int result = list_source(walk, ".", &entries);

    walk->purpose = WALK_HOLD;
    while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
        if (!is_area_in(name, COPY_SOURCES) && !is_area_in(name, COPY_ROWS) &&
            !is_area_in(name, COPY_LAST)) {
            result = walk_source(walk, &walk->rest, name);
        }
    }
    dir_list_close(&entries);
    return result;
}

/* Such rows are in a segment, or deleted and must not linger in the backup. */
static bool is_below_floor(const struct state_walk *walk,
                           struct snapshot_unit *unit,
                           const struct shared_log_record *record) {
    if (record->kind == SHARED_LOG_TABLE || unit->is_followed) {
        return false;
    }
    if (!unit->has_floor) {
        struct tombstones all = {0};

        (void)tombstones_read(&all, walk->state, record->name,
                              &(struct fault){0});
        unit->floor = all.floor;
        unit->has_floor = true;
        tombstones_free(&all);
    }
    return record->position < unit->floor;
}

static int hold_log_record(void *context,
                           const struct shared_log_record *record,
                           struct fault *fault) {
    struct snapshot_unit *unit = find_snapshot_unit(context, record->name);
    struct shared_log_record copy = *record;
    size_t name_size = strlen(record->name) + 1;
    char *block;

    if (unit == NULL || unit->is_done ||
        is_below_floor(context, unit, record)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(ARRAY_RESERVE(&unit->blocks, 1));
    block = malloc(name_size + record->payload.size);
    if (block == NULL) {
        return fault_memory(fault);
    }
    unit->blocks.items[unit->blocks.count++] = block;
    copy.name = memcpy(block, record->name, name_size);
    copy.payload.text =
        memcpy(block + name_size, record->payload.text, record->payload.size);
    return ARRAY_PUSH(&unit->records, copy);
}

static int sign_units(struct state_walk *walk) {
    for (size_t i = 0; i < walk->units.count; i++) {
        struct snapshot_unit *unit = &walk->units.items[i];

        unit->first_signature = unit->signature;
        unit->signature = 0;
    }
    RETURN_IF_ERROR(walk_areas(walk, COPY_SOURCES, WALK_SIGN));
    return walk_areas(walk, COPY_ROWS, WALK_SIGN);
}

/* `*changed` becomes the name of a unit that needs another round, or NULL. */
static int run_snapshot_round(struct state_walk *walk, bool is_strict,
                              const char **changed) {
    struct shared_log_selection all = {0};

    RETURN_IF_ERROR(sign_units(walk));
    RETURN_IF_ERROR(walk_areas(walk, COPY_SOURCES, WALK_HOLD));
    RETURN_IF_ERROR(shared_log_select(walk->state, &all, hold_log_record, walk,
                                      walk->fault));
    if (all.damage.result != QRES_OK) {
        backup_job_problem(walk->job, all.damage.reason);
    }
    RETURN_IF_ERROR(is_strict ? QRES_OK : sign_units(walk));
    for (size_t i = 0; i < walk->units.count && !is_strict; i++) {
        struct snapshot_unit *unit = &walk->units.items[i];

        unit->is_torn |=
            unit->is_followed && unit->signature != unit->first_signature;
    }
    RETURN_IF_ERROR(walk_areas(walk, COPY_ROWS, WALK_HOLD));
    RETURN_IF_ERROR(sign_units(walk));
    *changed = NULL;
    for (uint32_t i = 0; i < walk->units.count; i++) {
        struct snapshot_unit *unit = &walk->units.items[i];

        unit->is_done |=
            !unit->is_torn && unit->signature == unit->first_signature;
        if (!unit->is_done) {
            clear_snapshot_unit(walk, unit);
            *changed = (const char *)name_table_at(&walk->names, i).text;
        }
    }
    return QRES_OK;
}

/* ---- the whole directory ------------------------------------------------ */

static int hold_state(struct state_walk *walk) {
    const char *changed = "";

    clear_state_walk(walk);
    RETURN_IF_ERROR(walk_other_files(walk));
    RETURN_IF_ERROR(add_snapshot_units(walk, COPY_SOURCES));
    RETURN_IF_ERROR(add_snapshot_units(walk, COPY_ROWS));
    for (unsigned i = 0; changed != NULL; i++) {
        if (i == SNAPSHOT_ROUNDS_MAX) {
            return fault_set(
                walk->fault, QRES_E_IO,
                "the files of the stream %.100s keep changing; try again",
                changed);
        }
        RETURN_IF_ERROR(
            run_snapshot_round(walk, i < STRICT_ROUND_COUNT, &changed));
    }
    walk->purpose = WALK_HOLD;
    RETURN_IF_ERROR(hold_path(walk, &walk->rest, "wal"));
    RETURN_IF_ERROR(hold_path(walk, &walk->rest, "manifest"));
    RETURN_IF_ERROR(walk_source(walk, &walk->rest, MANIFEST_ID_FILE));
    for (struct state_area area = {.phase = COPY_LAST};
         state_area_next(&area);) {
        RETURN_IF_ERROR(walk_source(walk, &walk->rest, area.name));
    }
    return QRES_OK;
}

/*
 * A rename, which copies one stream and then drops it, could otherwise hide its
 * rows from both units. The first delete ever creates the lock.
 */
static int hold_state_between_deletes(struct state_walk *walk) {
    const char *path = STATE_PATH("%s/deletes/.lock", walk->state);
    int result = QRES_OK;
    int lock;

    if (access(path, F_OK) != 0) {
        RETURN_IF_ERROR(hold_state(walk));
        if (access(path, F_OK) != 0) {
            return QRES_OK;
        }
    }
    lock = open(path, O_RDONLY | O_CLOEXEC);
    if (lock < 0) {
        return backup_fail(walk->fault, path, "open");
    }
    while (result == QRES_OK && flock(lock, LOCK_SH) != 0) {
        result =
            errno == EINTR ? QRES_OK : backup_fail(walk->fault, path, "lock");
    }
    if (result == QRES_OK) {
        result = hold_state(walk);
    }
    (void)close(lock);
    return result;
}

static int store_snapshot_unit(struct state_walk *walk,
                               const struct snapshot_unit *unit) {
    for (size_t i = 0; i < unit->files.count; i++) {
        struct held_file *held = &unit->files.items[i];

        RETURN_IF_ERROR(store_held(walk, held));
        RETURN_IF_ERROR(
            backup_list_put(&walk->job->next, held->path, &held->file));
    }
    return QRES_OK;
}

/* Stores a log with the records of as many units from `*next` on as fit. */
static int store_log_image(const struct state_walk *walk, const char *path,
                           size_t *next) {
    struct backup_file file = {.mode = 0644,
                               .modified_s = (uint64_t)time(NULL)};
    struct shared_log_image image = {0};
    struct input input;
    struct stat facts;
    int result = QRES_OK;

    if (stat(SHARED_LOG_PATH(walk->state, ""), &facts) == 0) {
        file.mode = facts.st_mode & 0666;
    }
    while (result == QRES_OK && *next < walk->units.count) {
        const struct snapshot_unit *unit = &walk->units.items[*next];

        result = shared_log_image_add(&image, unit->records.items,
                                      unit->records.count);
        *next += result == QRES_OK;
    }
    if (result != QRES_E_MEMORY && image.count != 0) {
        input_memory(&input, image.bytes.data, image.bytes.size);
        result = backup_job_store(walk->job, path, &input, &file);
        result = result == QRES_OK
                     ? backup_list_put(&walk->job->next, path, &file)
                     : result;
    }
    qres_buffer_free(&image.bytes);
    return result == QRES_E_LIMIT
               ? fault_set(walk->fault, result,
                           "the logged rows of one stream exceed the size of a "
                           "log; run `qresd --tend` first")
               : result;
}

static int copy_state(struct state_walk *walk) {
    RETURN_IF_ERROR(add_snapshot_units(walk, COPY_ROWS));
    RETURN_IF_ERROR(walk_areas(walk, COPY_ROWS, WALK_PRECOPY));
    RETURN_IF_ERROR(hold_state_between_deletes(walk));
    RETURN_IF_ERROR(store_snapshot_unit(walk, &walk->rest));
    for (size_t i = 0; i < walk->units.count; i++) {
        RETURN_IF_ERROR(store_snapshot_unit(walk, &walk->units.items[i]));
    }
    for (size_t next = 0, number = 0; next < walk->units.count; number++) {
        RETURN_IF_ERROR(
            store_log_image(walk, STATE_PATH("wal/%zu.wal", number), &next));
    }
    return QRES_OK;
}

int backup_job_snapshot(struct backup_job *job) {
    struct state_walk walk = {
        .job = job, .state = job->request->state, .fault = job->fault};
    int result = copy_state(&walk);

    clear_state_walk(&walk);
    return fault_code(job->fault, result);
}
