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
#include "qres/hash.h"

#define COPY_SIZE 65536
/* As in /tmp, where a version counts only if it has the owner of its file. */
#define ANYONE_WRITES 0002
#define STICKY_MODE   01777

/* ---- stamps ------------------------------------------------------------- */

/* A CRC of all bytes would not do: each chunk's own CRC cancels its payload. */
int version_stamp(const struct input *in, struct dataset_stamp *stamp,
                  struct fault *fault) {
    struct chunk_head head;

    *stamp = (struct dataset_stamp){.size = in->size};
    for (uint64_t at = QRES_MAGIC_SIZE; chunk_head_read(in, at, &head, fault);
         at += head.size) {
        uint8_t checksum[4];
        size_t got = 0;

        RETURN_IF_ERROR(input_read_at(in, at + head.size - sizeof checksum,
                                      checksum, sizeof checksum, &got, fault));
        stamp->checksum = qres_crc32c(stamp->checksum, checksum, got);
    }
    return fault->result;
}

int version_stamp_path(const char *path, struct dataset_stamp *stamp,
                       struct fault *fault) {
    struct input in = {.fd = -1};
    int result;

    *stamp = (struct dataset_stamp){0};
    if (recorded_is_absent(path)) {
        return QRES_OK;
    }
    result = recorded_open(&in, path, fault);
    if (result == QRES_OK) {
        result = version_stamp(&in, stamp, fault);
    }
    recorded_close(&in);
    return result;
}

/* ---- names -------------------------------------------------------------- */

/* The directory with the versions of one file. */
static char *locate_versions(char out[STATE_PATH_SIZE], const char *path) {
    const char *name = platform_base_name(path);

    return state_path(out, "%.*s" UNDO_DIRECTORY "/%s~", (int)(name - path),
                      path, name);
}

char *version_path(char out[STATE_PATH_SIZE], const char *path,
                   const struct kept_version *version) {
    char directory[STATE_PATH_SIZE];

    return state_path(out, "%s/%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu32,
                      locate_versions(directory, path), version->change,
                      version->file_count, version->result.size,
                      version->result.checksum);
}

static bool parse_version_name(const char *name, struct kept_version *version) {
    uint64_t numbers[4];

    for (size_t i = 0; i < 4; i++) {
        char *end;

        numbers[i] = strtoull(name, &end, 10);
        if (end == name || *end != (i < 3 ? '-' : '\0')) {
            return false;
        }
        name = end + 1;
    }
    *version = (struct kept_version){
        numbers[0], numbers[1], {numbers[2], (uint32_t)numbers[3]}};
    return true;
}

bool version_find(const char *path, struct kept_version *version) {
    char directory[STATE_PATH_SIZE];
    struct platform_status current;
    struct platform_status parent;
    struct dir_list list;
    const char *name;

    *version = (struct kept_version){0};
    (void)platform_stat(path, &current);
    (void)platform_stat(
        STATE_PATH("%.*s.", (int)(platform_base_name(path) - path), path),
        &parent);
    (void)dir_list_open(&list, locate_versions(directory, path));
    while ((name = dir_list_next(&list)) != NULL) {
        struct platform_status status;
        struct kept_version found;

        /* A merge that was killed before its rename leaves a second name. */
        if (parse_version_name(name, &found) &&
            found.change > version->change &&
            dir_list_stat(&list, name, &status) &&
            !platform_is_same_file(&status, &current) &&
            ((parent.mode & ANYONE_WRITES) == 0 ||
             status.owner == current.owner)) {
            *version = found;
        }
    }
    dir_list_close(&list);
    return version->change != 0;
}

uint64_t version_next_change(const struct string_array *paths) {
    uint64_t change = (uint64_t)platform_real_time_us();
    struct kept_version version;

    for (size_t i = 0; i < paths->count; i++) {
        if (version_find(paths->items[i], &version) &&
            version.change >= change) {
            change = version.change + 1;
        }
    }
    return change;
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

int version_link(const char *path, const char *name, struct fault *fault) {
    RETURN_IF_ERROR(version_make_parents(name, fault));
    (void)platform_unlink(name); /* from an earlier attempt */
    return platform_link(path, name) == 0 ? folder_keep(name, fault)
                                          : copy_version(path, name, fault);
}

/* ---- erasing ------------------------------------------------------------ */

int version_prune(const char *path, const struct kept_version *spared,
                  struct fault *fault) {
    char directory[STATE_PATH_SIZE];
    char kept[STATE_PATH_SIZE] = "";
    struct dir_list list;
    const char *name;
    int count = 0;

    if (spared != NULL) {
        (void)version_path(kept, path, spared);
    }
    if (!dir_list_open(&list, locate_versions(directory, path))) {
        return errno == ENOENT || errno == ENOTDIR || errno == ENAMETOOLONG
                   ? 0
                   : fault_system(fault, "cannot read " UNDO_DIRECTORY);
    }
    while (count >= 0 && (name = dir_list_next(&list)) != NULL) {
        if (strcmp(name, platform_base_name(kept)) != 0) {
            count = platform_unlink(STATE_PATH("%s/%s", directory, name)) == 0
                        ? count + 1
                        : fault_system(fault, "cannot erase a previous version "
                                              "in " UNDO_DIRECTORY);
        }
    }
    dir_list_close(&list);
    if (count >= 0 && platform_sync_directory(directory) != 0) {
        return fault_system(fault,
                            "cannot sync " UNDO_DIRECTORY ", so an erased "
                            "version may return after a power cut");
    }
    if (platform_rmdir(directory) == 0) {
        *strrchr(directory, '/') = '\0';
        (void)platform_rmdir(directory);
    }
    return count;
}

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

int version_list(const char *root, struct string_array *paths,
                 struct fault *fault) {
    struct string_array directories = {0};
    int result = dataset_list_directories(root, &directories, fault);

    for (size_t i = 0; result == QRES_OK && i < directories.count; i++) {
        result = list_kept_files(directories.items[i], paths);
    }
    string_array_free(&directories);
    return result;
}

int version_erase_all(const char *root, struct fault *fault) {
    struct string_array paths = {0};
    int total = version_list(root, &paths, fault);

    for (size_t i = 0; total >= 0 && i < paths.count; i++) {
        int count = version_prune(paths.items[i], NULL, fault);

        total = count < 0 ? count : total + count;
    }
    string_array_free(&paths);
    return total;
}
