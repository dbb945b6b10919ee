/*
 * day_manifest.c: the day files that a stream should have.
 *
 * Module: store/archive. Spec: spec/damage.md 2.
 */
#include "store_archive_private.h"

#include <errno.h>
#include <unistd.h>

#include "damage_report.h"
#include "day_files.h"
#include "directories.h"
#include "expected_files.h"
#include "file_wal.h"

static int add_present_days(const char *state, const char *stream,
                            struct string_array *names, struct fault *fault) {
    struct archive_list days;
    struct fault cause = {0};
    int result =
        archive_list(&days, state, stream, "0000-00-00", "9999-99-99", &cause);

    for (size_t i = 0; i < days.count && result == QRES_OK; i++) {
        if (access(days.paths[i], F_OK) == 0) {
            result = string_array_add(names, strrchr(days.paths[i], '/') + 1);
        }
    }
    archive_list_free(&days);
    return result == QRES_OK || result == QRES_E_FOUND
               ? QRES_OK
               : fault_set(fault, result, "%s", cause.reason);
}

int day_manifest_update(const char *state, const char *stream, bool accepts,
                        struct fault *fault) {
    const char *manifest = STATE_PATH(MANIFEST_OF_DAYS, state, stream);
    struct string_array names = {0};
    bool has_missing;
    int result;
    int lock;

    manifest_prepare(manifest);
    lock = folder_lock(manifest);
    if (lock < 0) {
        return fault_system(fault, "cannot lock the directory manifest/days");
    }
    result = day_manifest_missing(state, stream, 0, UINT32_MAX, &names);
    has_missing = names.count != 0;
    if (accepts) {
        string_array_free(&names);
    }
    if (result == QRES_OK) {
        result = add_present_days(state, stream, &names, fault);
    }
    if (result == QRES_OK) {
        result = manifest_write(manifest, &names, has_missing, fault);
    }
    string_array_free(&names);
    (void)close(lock);
    return fault_code(fault, result);
}

/* Shortens STATE/archive/STREAM/FILE to STATE, and returns STREAM or NULL. */
static const char *split_day_path(char *path) {
    char *parts[3];

    for (size_t i = 0; i < 3; i++) {
        parts[i] = strrchr(path, '/');
        if (parts[i] == NULL) {
            return NULL;
        }
        *parts[i]++ = '\0';
    }
    return strcmp(parts[2], "archive") == 0 ? parts[1] : NULL;
}

void day_manifest_add(const char *path) {
    char *state = STATE_PATH("%s", path);
    const char *stream = split_day_path(state);

    if (stream != NULL) {
        (void)day_manifest_update(state, stream, false, &(struct fault){0});
    }
}

void day_manifest_settle(const char *path) {
    char *state = STATE_PATH("%s", path);
    const char *stream = split_day_path(state);
    const char *name = platform_base_name(path);
    struct string_array missing = {0};

    if (stream != NULL && day_is_missing(path) &&
        day_manifest_missing(state, stream, archive_day_number(name),
                             archive_day_number(name), &missing) == QRES_OK &&
        manifest_lists(&missing, name)) {
        (void)damage_record(
            state,
            damage_report_make(
                DAMAGE_LOST, path + strlen(state) + 1,
                "the file was missing, and has been started again"),
            &(struct fault){0});
    }
    string_array_free(&missing);
}

int day_manifest_unlink(const char *path) {
    char *state = STATE_PATH("%s", path);
    const char *stream = split_day_path(state);
    char manifest[STATE_PATH_SIZE];
    struct string_array names = {0};
    struct string_array missing = {0};
    int error = EIO;
    bool is_listed;
    int lock;

    if (stream == NULL) {
        return unlink(path);
    }
    manifest_prepare(state_path(manifest, MANIFEST_OF_DAYS, state, stream));
    lock = folder_lock(manifest);
    is_listed =
        checked_lines_read(manifest, &names, &(struct fault){0}) != QRES_OK ||
        manifest_lists(&names, strrchr(path, '/') + 1);
    if (!is_listed ||
        (day_manifest_missing(state, stream, 0, UINT32_MAX, &missing) ==
             QRES_OK &&
         manifest_reduce(manifest, &missing, &(struct fault){0}) == QRES_OK)) {
        error = unlink(path) == 0 ? 0 : errno;
    }
    string_array_free(&names);
    string_array_free(&missing);
    if (lock >= 0) {
        (void)close(lock);
    }
    errno = error;
    return error == 0 ? 0 : -1;
}
