/*
 * state_check.c: visits the files of a state directory.
 *
 * Module: replica/backup. Spec: spec/damage.md.
 */
#include "replica_backup_private.h"

#include <errno.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include "databases.h"
#include "day_files.h"
#include "directories.h"
#include "expected_files.h"
#include "file_wal.h"
#include "hour_rollup.h"
#include "qres/hash.h"
#include "release_guard.h"
#include "series_losses.h"
#include "stream_catalog.h"
#include "wall_clock.h"

/* An audit reads each file once a week, and further ones up to these limits. */
#define AUDIT_PERIOD_HOURS 168
#define AUDIT_SIZE         ((uint64_t)16 << 20)
#define AUDIT_FILE_COUNT   1000

#define VERIFY_TRIES 3 /* a recorder may be in the middle of an append */

static bool may_write(const struct state_check *check) {
    return check->is_audit || check->repairs || check->accepts_loss;
}

static void note_failed_step(struct state_check *check, const char *name,
                             const struct fault *fault) {
    if (fault->result != QRES_OK) {
        (void)fault_set(&check->fault, fault->result, "%s: %s", name,
                        fault->reason);
    }
}

static void push_report(struct state_check *check, struct damage_list *list,
                        struct damage_report report) {
    (void)fault_code(&check->fault, ARRAY_PUSH(list, report));
}

/* The advice after a semicolon is meant for files outside a state directory. */
static void add_unreadable(struct state_check *check, const char *name,
                           const struct fault *damage) {
    struct damage_report report =
        damage_report_make(DAMAGE_UNREADABLE, name, damage->reason);

    report.reason[strcspn(report.reason, ";")] = '\0';
    push_report(check, &check->problems, report);
}

/* ---- one file ----------------------------------------------------------- */

static bool is_audit_due(const struct state_check *check, const char *name) {
    return (check->size < AUDIT_SIZE && check->file_count < AUDIT_FILE_COUNT) ||
           qres_crc32c(0, (const uint8_t *)name, strlen(name)) %
                   AUDIT_PERIOD_HOURS ==
               (uint64_t)wall_clock_s() / 3600 % AUDIT_PERIOD_HOURS;
}

static bool has_file_damage(const struct file_kind *kind,
                            const struct examined_file *file,
                            struct fault *damage) {
    for (unsigned i = 0; i < VERIFY_TRIES; i++) {
        int result;

        *damage = (struct fault){0};
        result = fault_code(damage, kind->verify(file, damage));
        if (result == QRES_OK || result == QRES_E_FOUND) {
            return false;
        }
    }
    return true;
}

static bool repair_examined(struct state_check *check,
                            const struct file_kind *kind,
                            struct examined_file *file, struct fault *damage) {
    struct fault fault = {0};
    int lock = -1;

    /* This keeps deletes, backups and other repairs away from the stream. */
    if (file->stream != NULL) {
        lock = state_file_lock(STATE_PATH(DELETION_LOCK_PATH, check->state),
                               NULL, &fault);
    }
    if (fault.result == QRES_OK && has_file_damage(kind, file, damage) &&
        examined_cause(file, damage->result) == CAUSE_DAMAGE) {
        (void)fault_code(&fault, kind->repair(file, &fault));
    }
    if (lock >= 0) {
        (void)close(lock);
    }
    note_failed_step(check, examined_name(file), &fault);
    if (fault.result == QRES_OK && file->outcome[0] != '\0') {
        push_report(check, &check->repaired,
                    damage_report_make(DAMAGE_UNREADABLE, examined_name(file),
                                       file->outcome));
    }
    return !has_file_damage(kind, file, damage);
}

/* Returns false if the file remains damaged. */
static bool examine_path(struct state_check *check, const char *stream,
                         const char *path) {
    struct examined_file file = {check->state, stream, path, ""};
    const char *name = examined_name(&file);
    const struct file_kind *kind = state_entry_find(name, false)->kind;
    bool is_quick = kind != NULL && (check->is_audit || check->skips_tables) &&
                    kind->is_table &&
                    !damage_list_has(&check->known, DAMAGE_UNREADABLE, name);
    enum failure_cause cause;
    struct fault damage;
    struct stat facts;

    /* Earlier releases wrote no witnesses, and a power cut can lose them. */
    if (check->is_audit && expected_kind_of(name) != EXPECTED_TAIL) {
        expected_add(expected_kind_of(name), path);
    }
    if (kind == NULL ||
        (is_quick && (check->skips_tables || !is_audit_due(check, name)))) {
        return true;
    }
    if (stat(path, &facts) == 0) {
        check->file_count++;
        check->size += (uint64_t)facts.st_size;
    } else if (is_quick) {
        return true;
    }
    if ((is_quick && stored_file_is_intact(path)) ||
        !has_file_damage(kind, &file, &damage)) {
        return true;
    }
    cause = examined_cause(&file, damage.result);
    if (cause == CAUSE_TRANSIENT) {
        note_failed_step(check, name, &damage);
    } else if (cause == CAUSE_DAMAGE && check->repairs &&
               repair_examined(check, kind, &file, &damage)) {
        return true;
    }
    if (cause != CAUSE_TRANSIENT ||
        damage_list_has(&check->known, DAMAGE_UNREADABLE, name)) {
        add_unreadable(check, name, &damage);
    }
    return false;
}

/* ---- one stream --------------------------------------------------------- */

static void examine_sources(struct state_check *check,
                            struct stream_catalog *catalog) {
    for (size_t i = 0; i < catalog->files.count; i++) {
        const struct catalog_file *file = &catalog->files.items[i];

        if (catalog_is_segment(file) ||
            examine_path(check, catalog->stream,
                         STATE_PATH("%s-tail", file->path))) {
            (void)examine_path(check, catalog->stream, file->path);
        }
    }
}

/* Maintenance itself verifies and rebuilds the rollups whose rows exist. */
static void examine_rollups(struct state_check *check,
                            const struct stream_catalog *catalog) {
    for (size_t i = 0; i < catalog->rollups.count; i++) {
        const struct rollup_file *file = &catalog->rollups.files[i];
        char *path = rollup_path(catalog->rollups.directory, file);

        if (path == NULL) {
            (void)fault_memory(&check->fault);
        } else if (file->retained_day != 0 ||
                   (file->size != 0 && !check->is_audit)) {
            (void)examine_path(check, catalog->stream, path);
        }
        free(path);
    }
}

/* An outdated rollup is all that is left of the lost rows, so it is kept. */
static void rebuild_rollups(const char *state, const char *stream,
                            struct fault *fault) {
    struct stream_catalog catalog;

    (void)stream_catalog_read(&catalog, state, stream, fault, fault);
    for (size_t i = 0; i < catalog.files.count && catalog.rollups.count != 0;
         i++) {
        const struct rollup_file source =
            stream_catalog_rollup(&catalog, i, &(bool){false});

        (void)rollup_list_match(&catalog.rollups, &source);
    }
    for (size_t i = 0; i < catalog.rollups.count; i++) {
        const struct rollup_file *file = &catalog.rollups.files[i];
        char *path = rollup_path(catalog.rollups.directory, file);

        if (path != NULL && !file->is_current && file->retained_day == 0 &&
            file->size != 0) {
            (void)examined_keep(
                &(struct examined_file){state, stream, path, ""}, fault);
        }
        free(path);
    }
    if (fault->result == QRES_OK && catalog.rollups.directory != NULL) {
        /* Maintenance writes the rollups that fail here. */
        (void)rollup_update(state, stream, wall_clock_s(), 0, NULL,
                            &(struct fault){0});
    }
    stream_catalog_free(&catalog);
}

static void update_manifests(const struct state_check *check,
                             const struct stream_catalog *catalog,
                             struct fault *fault) {
    const char *stream = catalog->stream;
    struct segment_list list = {0};

    if ((!catalog->segments.is_recorded ||
         (check->accepts_loss && catalog->segments.missing.count != 0)) &&
        segment_list_lock(&list, check->state, stream, true, fault) ==
            QRES_OK &&
        check->accepts_loss) {
        (void)segment_list_accept_loss(&list, fault);
    }
    segment_list_free(&list);
    if (catalog->files.count > catalog->segments.count ||
        access(STATE_PATH(MANIFEST_OF_DAYS, check->state, stream), F_OK) == 0) {
        (void)day_manifest_update(check->state, stream, check->accepts_loss,
                                  fault);
    }
}

static void examine_stream(struct state_check *check, const char *stream) {
    const struct loss_search search = {check->state, stream,
                                       .last_day = DAMAGE_LAST_DAY};
    size_t repaired_count = check->repaired.count;
    struct stream_catalog catalog;
    struct damage_list missing = {0};
    struct fault unlisted = {0};
    struct fault fault = {0};

    check->stream_count += stream_name_is_ordinary(stream);
    (void)examine_path(check, stream,
                       STATE_PATH(TOMBSTONES_PATH, check->state, stream));
    (void)examine_path(check, stream,
                       STATE_PATH(STREAM_OWNER_PATH, check->state, stream));
    (void)examine_path(
        check, stream,
        STATE_PATH("%s/archive/%s/time-zone", check->state, stream));
    if (stream_catalog_read(&catalog, check->state, stream, &unlisted,
                            &unlisted) != QRES_OK &&
        unlisted.result != QRES_E_FOUND) {
        add_unreadable(check, STATE_PATH("archive/%s", stream), &unlisted);
    }
    (void)fault_code(&fault, day_manifest_report(&search, &missing));
    (void)fault_code(&fault,
                     segment_list_report(&catalog.segments, &search, &missing));
    examine_sources(check, &catalog);
    examine_rollups(check, &catalog);
    if (may_write(check)) {
        update_manifests(check, &catalog, &fault);
    }
    for (size_t i = 0; i < missing.count; i++) {
        push_report(check,
                    check->accepts_loss && fault.result == QRES_OK
                        ? &check->accepted
                        : &check->problems,
                    missing.items[i]);
    }
    if (check->repaired.count != repaired_count) {
        rebuild_rollups(check->state, stream, &fault);
    }
    note_failed_step(check, stream, &fault);
    stream_catalog_free(&catalog);
    ARRAY_FREE(&missing);
}

/* ---- the directory ------------------------------------------------------ */

/* The other directories also name the streams that have lost their own. */
static void examine_streams(struct state_check *check) {
    static const char *const places[] = {"archive", "manifest/series",
                                         "manifest/days"};
    struct name_table seen = {0};

    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        struct dir_list streams;
        const char *stream;

        if (!dir_list_open(&streams,
                           STATE_PATH("%s/%s", check->state, places[i])) &&
            errno != ENOENT) {
            (void)fault_system(&check->fault,
                               STATE_PATH("cannot list %s", places[i]));
        }
        while ((stream = dir_list_next(&streams)) != NULL) {
            uint32_t count = seen.count;

            if ((i == 0 ? archive_is_stream(&streams, stream)
                        : stream_name_is_stored(stream)) &&
                name_table_add(&seen, qres_cell_of(stream)) >= count) {
                examine_stream(check, stream);
            }
        }
        dir_list_close(&streams);
    }
    name_table_free(&seen);
}

/* `pattern` is the part of the entry's path that is to follow `path`. */
/* NOLINTNEXTLINE(misc-no-recursion): the pattern bounds it */
static void examine_matches(struct state_check *check,
                            const struct state_entry *entry, const char *path,
                            const char *pattern) {
    size_t size = strcspn(pattern, "/");
    const char *first = STATE_PATH("%.*s", (int)size, pattern);
    const char *rest = pattern + size + (pattern[size] == '/');
    struct dir_list entries;
    struct stat facts;
    const char *name;

    if (size == 0) {
        if (state_entry_find(path + strlen(check->state) + 1,
                             stat(path, &facts) == 0 && facts.st_size == 0) ==
            entry) {
            (void)examine_path(check, NULL, path);
        }
    } else if (strpbrk(first, "*[") == NULL) {
        examine_matches(check, entry, STATE_PATH("%s/%s", path, first), rest);
    } else if (dir_list_open(&entries, path)) {
        while ((name = dir_list_next(&entries)) != NULL) {
            /* Releases 0.3 and 0.4 can leave an unfinished follow/STREAM~. */
            if (fnmatch(first, name, FNM_PERIOD) == 0 &&
                name[strlen(name) - 1] != '~' &&
                strcmp(name, "lost+found") != 0) {
                examine_matches(check, entry, STATE_PATH("%s/%s", path, name),
                                rest);
            }
        }
        dir_list_close(&entries);
    }
}

static int examine_log(void *context, const char *file, struct fault *fault) {
    struct state_check *check = context;

    (void)fault;
    (void)examine_path(check, NULL, SHARED_LOG_PATH(check->state, file));
    return QRES_OK;
}

/* A repaired log no longer shows which rows were checkpointed. */
static void examine_logs(struct state_check *check) {
    struct damage_list recorded = {0};
    struct fault fault = {0};

    (void)log_gaps_find(check->state, may_write(check),
                        may_write(check) ? &recorded : &check->problems,
                        &fault);
    (void)shared_log_list(check->state, examine_log, check, &fault);
    note_failed_step(check, "wal", &fault);
    ARRAY_FREE(&recorded);
}

/* A final loss moves from its witness to the reports. */
static void examine_missed(struct state_check *check,
                           struct damage_report report) {
    const char *lost =
        STATE_PATH(WITNESS_PATH WITNESS_LOST, check->state, report.file);
    struct fault fault = {0};

    if (report.kind == DAMAGE_MISSING &&
        damage_list_has(&check->problems, DAMAGE_UNREADABLE, report.file)) {
        return;
    }
    if (report.kind == DAMAGE_MISSING && check->accepts_loss) {
        if (expected_remove(expected_kind_of(report.file),
                            STATE_PATH("%s/%s", check->state, report.file))) {
            push_report(check, &check->accepted, report);
            return;
        }
        (void)fault_system(&fault, "cannot update " WITNESS_DIRECTORY);
    } else if (report.kind == DAMAGE_LOST && may_write(check) &&
               damage_record(check->state, report, &fault) == QRES_OK &&
               examined_remove(
                   &(struct examined_file){check->state, NULL, lost, ""},
                   &fault) == QRES_OK) {
        return;
    }
    note_failed_step(check, report.file, &fault);
    push_report(check, &check->problems, report);
}

static void examine_witnesses_in(struct state_check *check,
                                 const char *directory) {
    struct damage_list missed = {0};

    if (manifest_find_missed(check->state, directory, 0, UINT32_MAX, &missed) !=
        QRES_OK) {
        (void)fault_system(&check->fault, "cannot list " WITNESS_DIRECTORY);
    }
    for (size_t i = 0; i < missed.count; i++) {
        examine_missed(check, missed.items[i]);
    }
    ARRAY_FREE(&missed);
}

static void examine_witnesses(struct state_check *check) {
    examine_witnesses_in(check, "wal");
    examine_witnesses_in(check, "follow");
    for (struct state_area area = {.phase = COPY_ROWS};
         state_area_next(&area);) {
        struct dir_list streams;
        const char *stream;

        if (!dir_list_open(&streams,
                           STATE_PATH(WITNESS_PATH, check->state, area.name)) &&
            errno != ENOENT && errno != ENOTDIR) {
            (void)fault_system(&check->fault, "cannot list " WITNESS_DIRECTORY);
        }
        while ((stream = dir_list_next(&streams)) != NULL) {
            examine_witnesses_in(check, STATE_PATH("%s/%s", area.name, stream));
        }
        dir_list_close(&streams);
    }
}

/* Reports that others have added since the start stay. */
static void settle_reports(struct state_check *check) {
    struct damage_list ended = {0};
    struct damage_list now = {0};
    struct fault fault = {0};
    bool accepts = check->accepts_loss && check->fault.result == QRES_OK;

    (void)damage_list_read(&now, check->state, &fault);
    for (size_t i = 0; i < now.count; i++) {
        const struct damage_report *report = &now.items[i];

        if (report->kind == DAMAGE_LOST
                ? accepts
                : damage_list_has(&check->known, report->kind, report->file)) {
            push_report(check, &ended, *report);
        }
    }
    if (may_write(check)) {
        (void)damage_list_update(check->state, &check->problems, &ended,
                                 &fault);
    }
    for (size_t i = 0; i < now.count; i++) {
        if (now.items[i].kind == DAMAGE_LOST &&
            !damage_list_has(&check->problems, DAMAGE_LOST,
                             now.items[i].file)) {
            push_report(check,
                        accepts && fault.result == QRES_OK ? &check->accepted
                                                           : &check->problems,
                        now.items[i]);
        }
    }
    note_failed_step(check, DAMAGE_REPORTS_FILE, &fault);
    ARRAY_FREE(&ended);
    ARRAY_FREE(&now);
}

int state_check_run(struct state_check *check) {
    RETURN_IF_ERROR(release_guard_check(check->state, &check->fault));
    (void)damage_list_read(&check->known, check->state, &check->fault);
    if (!check->is_audit) { /* checkpoints verify the logs */
        examine_logs(check);
    }
    examine_streams(check);
    for (const struct state_entry *entry = state_table; entry->path != NULL;
         entry++) {
        if (entry->kind != NULL && !entry->kind->is_listed) {
            examine_matches(check, entry, check->state, entry->path);
        }
    }
    examine_witnesses(check);
    (void)backup_verify(check->state, &check->problems, &check->fault);
    settle_reports(check);
    return check->fault.result;
}

void state_check_free(struct state_check *check) {
    ARRAY_FREE(&check->problems);
    ARRAY_FREE(&check->repaired);
    ARRAY_FREE(&check->accepted);
    ARRAY_FREE(&check->known);
}

/* ---- files that no manifest lists yet ----------------------------------- */

static void track_matches(const char *state, const char *pattern,
                          enum expected_kind kind) {
    struct string_array paths = {0};

    (void)path_match(state, pattern, &paths);
    for (size_t i = 0; i < paths.count; i++) {
        const char *path = paths.items[i];
        struct stat facts;

        /* Locks are empty, and temporary files are hidden. */
        if (stat(path, &facts) == 0 && facts.st_size != 0 &&
            platform_base_name(path)[0] != '.') {
            expected_add(kind, path);
        }
    }
    string_array_free(&paths);
}

void state_track_stream(const char *state, const char *stream) {
    struct segment_list list = {0};
    struct fault ignored = {0};

    if (segment_list_read(&list, state, stream, &ignored) == QRES_OK &&
        !list.is_recorded) {
        segment_list_free(&list);
        (void)segment_list_lock(&list, state, stream, false, &ignored);
    }
    segment_list_free(&list);
    (void)day_manifest_update(state, stream, false, &(struct fault){0});
}

void state_track_files(const char *state) {
    struct dir_list streams;
    const char *stream;

    if (access(STATE_PATH(WITNESS_PATH, state, "wal"), F_OK) == 0) {
        return;
    }
    track_matches(state, "rollups/*/*.rollup", EXPECTED_ROLLUP);
    track_matches(state, "follow/*", EXPECTED_POSITION);
    (void)dir_list_open(&streams, STATE_PATH("%s/archive", state));
    while ((stream = dir_list_next(&streams)) != NULL) {
        if (archive_is_stream(&streams, stream)) {
            state_track_stream(state, stream);
        }
    }
    dir_list_close(&streams);
}
