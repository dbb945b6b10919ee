/*
 * manifest.c: the names of the files that a stream should have.
 *
 * Module: file/wal. Spec: spec/damage.md 2.
 */
#include "damage_report.h"
#include "directories.h"
#include "expected_files.h"
#include "fault.h"
#include "file_wal.h"
#include "state_file.h"

#include <errno.h>

void manifest_prepare(const char *path) {
    char *directory = STATE_PATH("%s", path);

    *strrchr(directory, '/') = '\0';
    if (platform_mkdir(directory, 0777) != 0 && errno == ENOENT) {
        char *slash = strrchr(directory, '/');

        *slash = '\0';
        (void)platform_mkdir(directory, 0777);
        *slash = '/';
        (void)platform_mkdir(directory, 0777);
    }
}

int manifest_write(const char *path, struct string_array *names,
                   bool has_missing, struct fault *fault) {
    struct string_array known = {0};
    struct fault cause = {0};
    int result = checked_lines_read(path, &known, &cause);
    bool is_same = result == QRES_OK && known.count == names->count;

    string_array_sort(names);
    for (size_t i = 0; i < known.count && is_same; i++) {
        is_same = strcmp(known.items[i], names->items[i]) == 0;
    }
    string_array_free(&known);
    if (result != QRES_OK && result != QRES_E_CHECKSUM) {
        return fault_set(fault, result, "%s", cause.reason);
    }
    if (is_same) {
        return QRES_OK;
    }
    manifest_prepare(path);
    /* The names of missing files cannot be derived again. */
    return checked_lines_write(path, names, has_missing, fault);
}

/* A listed witness may become that of a final loss at any moment. */
static int add_missed_file(const char *state, const char *name,
                           struct damage_list *found) {
    const char *path = STATE_PATH("%s/%s", state, name);

    if (!damage_list_has(found, DAMAGE_MISSING, name) &&
        expected_is_missed(expected_kind_of(name), path)) {
        RETURN_IF_ERROR(ARRAY_PUSH(
            found, platform_exists(path)
                       ? damage_report_make(
                             DAMAGE_MISSING, name,
                             "the file was emptied, truncated or overwritten")
                       : damage_report_of_missing(name)));
    }
    return !damage_list_has(found, DAMAGE_LOST, name) &&
                   platform_exists(
                       STATE_PATH(WITNESS_PATH WITNESS_LOST, state, name))
               ? ARRAY_PUSH(
                     found,
                     damage_report_make(
                         DAMAGE_LOST, name,
                         "the file was removed, truncated or overwritten"))
               : QRES_OK;
}

int manifest_find_missed(const char *state, const char *directory,
                         uint32_t first_day, uint32_t last_day,
                         struct damage_list *found) {
    struct dir_list witnesses;
    const char *entry;
    int result = QRES_OK;

    if (!dir_list_open(&witnesses,
                       STATE_PATH(WITNESS_PATH, state, directory))) {
        return errno == ENOENT || errno == ENOTDIR ? QRES_OK : QRES_E_IO;
    }
    while (result == QRES_OK && (entry = dir_list_next(&witnesses)) != NULL) {
        const char *name = STATE_PATH("%s/%.*s", directory,
                                      (int)strcspn(entry, WITNESS_LOST), entry);
        const struct damage_report days = damage_report_of_missing(name);

        if (days.last_day >= first_day && days.first_day <= last_day) {
            result = add_missed_file(state, name, found);
        }
    }
    dir_list_close(&witnesses);
    return result;
}

/* Retention has to work on a full disk, where no new file can be written. */
int manifest_reduce(const char *path, const struct string_array *missing,
                    struct fault *fault) {
    if (missing->count != 0 &&
        (checked_lines_write(path, missing, true, &(struct fault){0}) ==
             QRES_OK ||
         checked_lines_shrink(path, missing))) {
        return QRES_OK;
    }
    return checked_lines_write(path, &(struct string_array){0}, true, fault);
}

/* ---- day files ---------------------------------------------------------- */

/* A tail that has the header row will create its file, unless it had one. */
bool day_is_missing(const char *path) {
    struct row_tail tail;
    bool is_missing;

    if (platform_exists(path) || (errno != ENOENT && errno != ENOTDIR)) {
        return false;
    }
    (void)row_tail_peek(&tail, path, &(struct fault){0});
    is_missing =
        (!rows_have_head(&tail.rows) || expected_follows_day(tail.path)) &&
        !platform_exists(path);
    row_tail_close(&tail);
    return is_missing;
}

bool manifest_lists(const struct string_array *names, const char *name) {
    for (size_t i = 0; i < names->count; i++) {
        if (strcmp(names->items[i], name) == 0) {
            return true;
        }
    }
    return false;
}

int day_manifest_missing(const char *state, const char *stream,
                         uint32_t first_day, uint32_t last_day,
                         struct string_array *missing) {
    const char *manifest = STATE_PATH(MANIFEST_OF_DAYS, state, stream);
    struct string_array names = {0};
    int result = QRES_OK;

    (void)checked_lines_read(manifest, &names, &(struct fault){0});
    for (size_t i = 0; i < names.count && result == QRES_OK; i++) {
        const char *name = names.items[i];

        if (strlen(name) > strlen("2026-12-20") &&
            archive_day_number(name) >= first_day &&
            archive_day_number(name) <= last_day &&
            day_is_missing(
                STATE_PATH("%s/archive/%s/%s", state, stream, name))) {
            result = string_array_add(missing, name);
        }
    }
    string_array_free(&names);
    /* A file that was removed on purpose meanwhile is no longer listed. */
    if (missing->count != 0) {
        (void)checked_lines_read(manifest, &names, &(struct fault){0});
    }
    for (size_t i = missing->count; i-- > 0;) {
        if (!manifest_lists(&names, missing->items[i])) {
            free(missing->items[i]);
            ARRAY_REMOVE(missing, i, 1);
        }
    }
    string_array_free(&names);
    return result;
}

int day_manifest_report(const struct loss_search *search,
                        struct damage_list *found) {
    struct string_array days = {0};
    int result =
        day_manifest_missing(search->state, search->stream, search->first_day,
                             search->last_day, &days);

    for (size_t i = 0; i < days.count && result == QRES_OK; i++) {
        result = ARRAY_PUSH(
            found, damage_report_of_missing(STATE_PATH(
                       "archive/%s/%s", search->stream, days.items[i])));
    }
    string_array_free(&days);
    return result;
}

/* ---- stream losses ------------------------------------------------------ */

static bool is_at_or_below(const char *file, const char *directory) {
    size_t size = strlen(directory);

    return strncmp(file, directory, size) == 0 &&
           (file[size] == '/' || file[size] == '\0');
}

/* Readers of a tail skip damaged records, because recovery is one of them. */
static int add_log_damage(const char *state, struct damage_list *found) {
    struct shared_log_selection logs = {.kind = SHARED_LOG_TABLE};
    struct damage_report report;

    (void)shared_log_select(state, &logs, NULL, NULL, &(struct fault){0});
    return damage_report_of_error(&logs.damage, &report)
               ? ARRAY_PUSH(found, report)
               : QRES_OK;
}

int stream_losses_list(const struct loss_search *search,
                       struct damage_list *found) {
    /* A log, or an unreadable report, can concern any stream. */
    const char *const places[] = {"wal", DAMAGE_REPORTS_FILE,
                                  STATE_PATH("archive/%s", search->stream),
                                  STATE_PATH("deletes/%s", search->stream),
                                  STATE_PATH("rollups/%s", search->stream)};
    size_t count = sizeof places / sizeof *places - !search->needs_rollups;
    struct damage_list all = {0};
    int result = day_manifest_report(search, found);

    if (result == QRES_OK && search->has_tails) {
        result = add_log_damage(search->state, found);
    }
    for (size_t i = 0; i < count; i++) {
        (void)manifest_find_missed(search->state, places[i], search->first_day,
                                   search->last_day, found);
    }
    /* A witness becomes a report, so the reports are read last. */
    (void)damage_list_read(&all, search->state, &(struct fault){0});
    for (size_t i = 0; i < all.count && result == QRES_OK; i++) {
        const struct damage_report *report = &all.items[i];
        bool is_concerned = false;

        for (size_t k = 0; k < count; k++) {
            is_concerned |= is_at_or_below(report->file, places[k]);
        }
        if (is_concerned && report->kind == DAMAGE_LOST &&
            report->last_day >= search->first_day &&
            report->first_day <= search->last_day) {
            result = ARRAY_PUSH(found, *report);
        }
    }
    ARRAY_FREE(&all);
    return result;
}
