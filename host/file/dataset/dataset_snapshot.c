/*
 * dataset_snapshot.c: lets a reader see all of a change or none of it.
 *
 * Module: file/dataset. Spec: spec/undo.md 2.2. Readers hold no lock, so they
 * never delay a writer and need no permission to write. They check afterwards
 * that nothing was replaced while they opened the files.
 */
#include <string.h>

#include "dataset_sources.h"
#include "directories.h"
#include "file_dataset_private.h"
#include "lock_wait.h"
#include "output_name.h"

char *dataset_directory_root(const char *path) {
    struct platform_status status;

    if (platform_stat(path, &status) != 0 ||
        status.kind != PLATFORM_DIRECTORY) {
        return NULL;
    }
    return platform_use_slashes(strdup(
        STATE_PATH("%s%s", path,
                   platform_is_separator(path[strlen(path) - 1]) ? "" : "/")));
}

char *dataset_locate_versions(char out[STATE_PATH_SIZE], const char *path) {
    const char *name = platform_base_name(path);

    return state_path(out, "%.*s" UNDO_DIRECTORY "/%s~", (int)(name - path),
                      path, name);
}

/* ---- journals ----------------------------------------------------------- */

int dataset_list_ancestors(const char *path, struct string_array *found) {
    char *real = platform_real_path(path);
    int result = QRES_OK;
    char *slash;

    while (real != NULL && result == QRES_OK &&
           (slash = strrchr(real, '/')) != NULL) {
        *slash = '\0';
        result = string_array_add(found, STATE_PATH("%s/", real));
    }
    free(real);
    return result;
}

/* Anyone can leave a journal in a directory such as /tmp. */
bool dataset_has_leftover(const char *root, const char *name,
                          const struct platform_status *own) {
    struct platform_status status;
    struct platform_status parent;

    return platform_stat(STATE_PATH("%s%s", root, name), &status) == 0 &&
           platform_stat(STATE_PATH("%s.", root), &parent) == 0 &&
           ((parent.mode & 0002) == 0 || status.owner == own->owner ||
            status.owner == parent.owner);
}

/* The directories of a path below the first `skipped` bytes. */
static int list_parents(const char *path, size_t skipped,
                        struct string_array *found) {
    for (const char *at = path + skipped; (at = strchr(at, '/')) != NULL;
         at++) {
        RETURN_IF_ERROR(string_array_add(
            found, STATE_PATH("%.*s", (int)(at + 1 - path), path)));
    }
    return QRES_OK;
}

/* A merge that ends removes its lock file, and one that is killed leaves it. */
bool dataset_await_change(const char *root) {
    const char *path = STATE_PATH("%s" JOURNAL_LOCK, root);
    int fd = platform_open(path, PLATFORM_READ);
    bool has_ended = false;

    if (fd >= 0) {
        (void)lock_wait(fd, PLATFORM_LOCK_TRY_SHARED);
        has_ended = !folder_has_file(fd, path);
        (void)platform_close(fd);
    }
    return has_ended || !platform_exists(STATE_PATH("%s" JOURNAL_NAME, root));
}

/* Such a file may stand beside its originals, which is worse than partial. */
static bool has_compacted_file(const struct qres_dataset *dataset) {
    for (size_t i = 0; i < dataset->files.count; i++) {
        if (strstr(platform_base_name(dataset->files.items[i].path),
                   COMPACTED_MARK) != NULL) {
            return true;
        }
    }
    return false;
}

static int check_journals(struct qres_dataset *dataset, struct fault *fault) {
    const char *root = STATE_PATH("%s.", dataset->root);
    struct string_array roots = {0};
    const char *previous = dataset->root;
    struct platform_status own;
    int result;

    if (platform_stat(root, &own) != 0) {
        return QRES_OK;
    }
    result = string_array_add(&roots, dataset->root);
    for (size_t i = 0; result == QRES_OK && i < dataset->files.count; i++) {
        const char *path = dataset->files.items[i].path;
        size_t common = 0;

        while (path[common] != '\0' && path[common] == previous[common]) {
            common++;
        }
        result = list_parents(path, common, &roots);
        previous = path;
    }
    result = result == QRES_OK ? dataset_list_ancestors(root, &roots) : result;
    for (size_t i = 0; result == QRES_OK && i < roots.count; i++) {
        if (dataset_has_leftover(roots.items[i], JOURNAL_NAME, &own)) {
            dataset->was_changing = dataset_await_change(roots.items[i]);
            result = dataset->was_changing || has_compacted_file(dataset)
                         ? fault_set(fault, QRES_E_IO, JOURNAL_REFUSAL)
                         : dataset_incomplete(
                               dataset,
                               roots.items[i][0] != '\0' ? roots.items[i] : ".",
                               fault, JOURNAL_REFUSAL);
            break;
        }
    }
    string_array_free(&roots);
    return result;
}

/* ---- replaced files ----------------------------------------------------- */

/*
 * An undo brings an inode back, and a new file may reuse its number. Both
 * change only the time of the status, whereas an append sets both times alike.
 */
uint64_t dataset_identify(const char *path) {
    struct platform_status status;
    uint64_t delay_ns;

    if (platform_stat(path, &status) != 0) {
        return 0;
    }
    delay_ns =
        ((uint64_t)status.changed.seconds - (uint64_t)status.modified.seconds) *
            1000000000u +
        status.changed.nanoseconds - status.modified.nanoseconds;
    return (status.inode * HASH_MULTIPLIER + delay_ns) * 2 + 1;
}

int dataset_begin_snapshot(struct qres_dataset *dataset, struct fault *fault) {
    if (dataset->files.count == 1 && !dataset->files.items[0].is_listed) {
        return QRES_OK;
    }
    for (size_t i = 0; i < dataset->files.count; i++) {
        const struct dataset_file *file = &dataset->files.items[i];
        struct platform_status status;
        uint64_t identity;

        if (!dataset_is_local(&file->input) ||
            !path_has_extension(file->path, ".qres")) {
            continue;
        }
        identity = dataset_identify(file->path);
        /* A broken link is no change; opening reports it. */
        dataset->was_changing |= identity == 0 && file->is_listed &&
                                 platform_lstat(file->path, &status) != 0 &&
                                 recorded_is_absent(file->path);
        RETURN_IF_ERROR(ARRAY_PUSH(&dataset->identities, identity));
        RETURN_IF_ERROR(string_array_add(&dataset->identified, file->path));
    }
    return dataset->was_changing ? QRES_OK : check_journals(dataset, fault);
}

/* A merge adds files without removing any only for new partitions. */
static bool lacks_new_partition(const struct qres_dataset *dataset,
                                size_t *new_files) {
    struct string_array directories = {0};
    size_t before = *new_files;
    size_t listed = 0;

    for (size_t i = 0; i < dataset->identified.count; i++) {
        listed += strcmp(platform_base_name(dataset->identified.items[i]),
                         NEW_FILE_NAME) == 0;
    }
    *new_files = 0;
    (void)dataset_list_directories(dataset->root, &directories,
                                   &(struct fault){0});
    for (size_t i = 0; i < directories.count; i++) {
        *new_files += platform_exists(
            STATE_PATH("%s" NEW_FILE_NAME, directories.items[i]));
    }
    string_array_free(&directories);
    /* Those that a second listing omits again are not in the dataset. */
    return *new_files > listed && *new_files != before;
}

bool dataset_is_torn(const struct qres_dataset *dataset, size_t *new_files) {
    for (size_t i = 0; i < dataset->identified.count; i++) {
        if (dataset_identify(dataset->identified.items[i]) !=
            dataset->identities.items[i]) {
            return true;
        }
    }
    return dataset->was_changing || (dataset->path_columns.count != 0 &&
                                     dataset->identified.count != 0 &&
                                     dataset->files.items[0].is_listed &&
                                     lacks_new_partition(dataset, new_files));
}
