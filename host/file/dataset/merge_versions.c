/*
 * merge_versions.c: stores the previous versions of rewritten files.
 *
 * Module: file/dataset. Spec: spec/undo.md 1.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "directories.h"
#include "merge_private.h"
#include "merge_journal.h"
#include "wall_clock.h"

#define COPY_SIZE 65536
/* As in /tmp, where a version counts only if it has the owner of its file. */
#define ANYONE_WRITES 0002
#define STICKY_MODE   01777

/* ---- names -------------------------------------------------------------- */

char *version_path(char out[STATE_PATH_SIZE], const char *path,
                   const struct kept_version *version) {
    const struct version_effect *effect = &version->effect;
    char directory[STATE_PATH_SIZE];

    return state_path(
        out, "%s/%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu32 "%s",
        dataset_locate_versions(directory, path), version->change,
        version->file_count, version->result.size, version->result.checksum,
        effect->action == QRES_CHANGE_UNKNOWN
            ? ""
            : STATE_PATH("-%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRId64
                         "-%" PRId64,
                         effect->action, effect->removed_rows,
                         effect->added_rows, effect->first_s, effect->last_s));
}

static bool parse_version_name(const char *name, struct kept_version *version) {
    enum { OLD_COUNT = 4, FIELD_COUNT = 9 };
    uint64_t numbers[FIELD_COUNT] = {0};
    size_t count = 0;
    char *end;

    do {
        numbers[count++] = strtoull(name, &end, 10);
        if (end == name) {
            return false;
        }
        name = end + 1;
    } while (count < FIELD_COUNT && *end == '-');
    *version =
        (struct kept_version){numbers[0],
                              numbers[1],
                              {numbers[2], (uint32_t)numbers[3]},
                              {numbers[4], numbers[5], numbers[6],
                               qres_int64(numbers[7]), qres_int64(numbers[8])}};
    return *end == '\0' && (count == OLD_COUNT || count == FIELD_COUNT);
}

/* ---- listing ------------------------------------------------------------ */

static int list_kept_files(const char *directory, struct string_array *paths) {
    struct dir_list list;
    const char *name;
    int result = QRES_OK;

    (void)dir_list_open(&list, STATE_PATH("%s" UNDO_DIRECTORY, directory));
    while (result == QRES_OK &&
           (name = dir_list_next_ending(&list, "~")) != NULL) {
        result =
            string_array_add(paths, STATE_PATH("%s%.*s", directory,
                                               (int)strlen(name) - 1, name));
    }
    dir_list_close(&list);
    return result;
}

/* The files that may have versions, even if they are gone. */
static int list_changed_files(const char *target, struct string_array *paths,
                              struct fault *fault) {
    struct string_array directories = {0};
    char *place = dataset_directory_root(target);
    int result;

    if (place == NULL) {
        place = platform_follow_links(target);
        result = string_array_add(paths, place != NULL ? place : target);
    } else {
        result = dataset_list_directories(place, &directories, fault);
    }
    for (size_t i = 0; result == QRES_OK && i < directories.count; i++) {
        result = list_kept_files(directories.items[i], paths);
    }
    string_array_free(&directories);
    free(place);
    return result;
}

static int add_file_versions(struct history *history, const char *path) {
    char directory[STATE_PATH_SIZE];
    struct platform_status current;
    struct platform_status parent;
    struct dir_list list;
    const char *name;
    int result = QRES_OK;
    bool exists = platform_stat(path, &current) == 0;

    (void)platform_stat(
        STATE_PATH("%.*s.", (int)(platform_base_name(path) - path), path),
        &parent);
    (void)dir_list_open(&list, dataset_locate_versions(directory, path));
    while (result == QRES_OK && (name = dir_list_next(&list)) != NULL) {
        struct platform_status status;
        struct kept_version found;

        if (parse_version_name(name, &found) &&
            dir_list_stat(&list, name, &status) &&
            !platform_is_same_file(&status, &current) &&
            ((parent.mode & ANYONE_WRITES) == 0 || !exists ||
             status.owner == current.owner)) {
            result = ARRAY_PUSH(
                history, (struct kept_entry){strdup(path), found, status.size});
        }
    }
    dir_list_close(&list);
    return result;
}

static int compare_changes(const void *left, const void *right) {
    const struct kept_entry *a = left;
    const struct kept_entry *b = right;
    int order = compare_u64s(&b->version.change, &a->version.change);

    return order != 0 ? order : strcmp(a->path, b->path);
}

int history_load(struct history *history, const char *target,
                 struct fault *fault) {
    struct string_array paths = {0};
    int result = list_changed_files(target, &paths, fault);

    for (size_t i = 0; result == QRES_OK && i < paths.count; i++) {
        result = add_file_versions(history, paths.items[i]);
    }
    string_array_free(&paths);
    for (size_t i = 0; result == QRES_OK && i < history->count; i++) {
        result = history->items[i].path != NULL ? QRES_OK : QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(result);
    ARRAY_SORT(history, compare_changes);
    return QRES_OK;
}

size_t history_count_files(const struct history *history, size_t first) {
    size_t end = first;

    while (end < history->count && history->items[end].version.change ==
                                       history->items[first].version.change) {
        end++;
    }
    return end - first;
}

uint64_t history_next_change(const struct history *history) {
    uint64_t now_us = wall_clock_us();

    return history->count != 0 && history->items[0].version.change >= now_us
               ? history->items[0].version.change + 1
               : now_us;
}

void history_free(struct history *history) {
    for (size_t i = 0; i < history->count; i++) {
        free(history->items[i].path);
    }
    ARRAY_FREE(history);
}

/* ---- keeping ------------------------------------------------------------ */

/* Whoever may change the files must also be able to erase their versions. */
static int make_like_parent(const char *path) {
    const char *name = platform_base_name(path);
    struct platform_status parent;
    uint32_t mask = 0;
    int fd;

    if (platform_stat(STATE_PATH("%.*s.", (int)(name - path), path), &parent) !=
            0 ||
        folder_make(path, parent.mode | 0700) != 0) {
        return -1;
    }
    fd = platform_open(path, PLATFORM_READ | PLATFORM_NO_FOLLOW);
    if (fd >= 0) {
        if (platform_set_owner(fd, parent.owner, parent.group) != 0) {
            (void)platform_set_owner(fd, PLATFORM_KEEP_ID, parent.group);
        }
        /* This clears an inherited set-group-ID bit, so only if necessary. */
        if ((parent.mode & ANYONE_WRITES) != 0) {
            (void)platform_set_mode(
                fd, strcmp(name, UNDO_DIRECTORY) == 0 ? STICKY_MODE : 0755);
        } else if (platform_get_umask(&mask) &&
                   (parent.mode & mask & 0070) != 0) {
            (void)platform_set_mode(fd, (parent.mode | 0700) & 0775);
        }
        (void)platform_close(fd);
    }
    return 0;
}

int version_make_parents(const char *path, struct fault *fault) {
    char prefix[STATE_PATH_SIZE];
    size_t end = (size_t)(platform_base_name(path) - path);

    if (platform_exists(state_path(prefix, "%.*s.", (int)end, path))) {
        return QRES_OK;
    }
    for (size_t i = platform_root_size(path) + 1; i < end; i++) {
        if (platform_is_separator(path[i]) &&
            !platform_exists(state_path(prefix, "%.*s", (int)i, path)) &&
            make_like_parent(prefix) != 0) {
            return fault_system(
                fault, strstr(prefix, UNDO_DIRECTORY) != NULL
                           ? "cannot create a directory in " UNDO_DIRECTORY
                           : "cannot create a partition");
        }
    }
    return QRES_OK;
}

static int copy_bytes(struct input *in, struct output *out,
                      struct fault *fault) {
    uint8_t piece[COPY_SIZE];

    output_like(out, in, true);
    for (size_t got = sizeof piece; got == sizeof piece;) {
        RETURN_IF_ERROR(input_read(in, piece, sizeof piece, &got, fault));
        RETURN_IF_ERROR(output_write(out, piece, got, fault));
    }
    return QRES_OK;
}

/* For file systems without hard links, such as FAT. */
static int copy_version(const char *path, const char *name,
                        struct fault *fault) {
    struct output out = {.fd = -1};
    struct input in = {.fd = -1};
    int result = output_open(&out, name, false, fault);

    if (result == QRES_OK && platform_exists(path) &&
        (result = input_open(&in, path, fault)) == QRES_OK) {
        result = copy_bytes(&in, &out, fault);
    }
    input_close(&in);
    return output_finish(&out, result, fault);
}

void version_drop_links(const char *path) {
    char directory[STATE_PATH_SIZE];
    struct platform_status current;
    struct platform_status status;
    struct dir_list list;
    const char *name;

    (void)platform_stat(path, &current);
    (void)dir_list_open(&list, dataset_locate_versions(directory, path));
    while ((name = dir_list_next(&list)) != NULL) {
        if (dir_list_stat(&list, name, &status) &&
            platform_is_same_file(&status, &current)) {
            dir_list_remove(&list, name);
        }
    }
    dir_list_close(&list);
}

int version_link(const char *path, const char *name, struct fault *fault) {
    version_drop_links(path);
    RETURN_IF_ERROR(version_make_parents(name, fault));
    (void)platform_unlink(name); /* from an earlier attempt */
    return platform_link(path, name) == 0 ? folder_keep(name, fault)
                                          : copy_version(path, name, fault);
}

/* ---- erasing ------------------------------------------------------------ */

void version_tidy(const char *path) {
    char directory[STATE_PATH_SIZE];

    if (platform_rmdir(dataset_locate_versions(directory, path)) == 0) {
        *strrchr(directory, '/') = '\0';
        (void)platform_rmdir(directory);
    }
}

static bool precedes_limit(const char *name, uint64_t limit) {
    struct kept_version version;

    return limit == VERSION_ALL ||
           (parse_version_name(name, &version) && version.change < limit &&
            version.effect.action != QRES_CHANGE_UNKNOWN);
}

static int prune_file(const char *path, uint64_t limit, struct fault *fault) {
    char directory[STATE_PATH_SIZE];
    struct dir_list list;
    const char *name;
    int count = 0;

    if (!dir_list_open(&list, dataset_locate_versions(directory, path))) {
        return errno == ENOENT || errno == ENOTDIR || errno == ENAMETOOLONG
                   ? 0
                   : fault_system(fault, "cannot read " UNDO_DIRECTORY);
    }
    while (count >= 0 && (name = dir_list_next(&list)) != NULL) {
        if (precedes_limit(name, limit)) {
            count = platform_unlink(STATE_PATH("%s/%s", directory, name)) == 0
                        ? count + 1
                        : fault_system(fault, "cannot erase a previous version "
                                              "in " UNDO_DIRECTORY);
        }
    }
    dir_list_close(&list);
    if (count > 0 && platform_sync_directory(directory) != 0) {
        return fault_system(fault,
                            "cannot sync " UNDO_DIRECTORY ", so an erased "
                            "version may return after a power cut");
    }
    /* A concurrent merge may be about to use a directory that was empty. */
    if (count > 0 || limit == VERSION_ALL) {
        version_tidy(path);
    }
    return count;
}

int version_prune(const char *target, uint64_t limit, struct fault *fault) {
    struct string_array paths = {0};
    int total = list_changed_files(target, &paths, fault);

    for (size_t i = 0; total >= 0 && i < paths.count; i++) {
        int count = prune_file(paths.items[i], limit, fault);

        total = count < 0 ? count : total + count;
    }
    string_array_free(&paths);
    return total;
}
