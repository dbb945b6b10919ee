/*
 * dataset_journals.c: finds the journals of unfinished merges.
 *
 * Module: file/dataset. Spec: spec/undo.md 2.1.
 */
#include <string.h>

#include "file_dataset_private.h"
#include "state_file.h"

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

int dataset_check_journals(struct qres_dataset *dataset, struct fault *fault) {
    const char *root = STATE_PATH("%s.", dataset->root);
    struct string_array roots = {0};
    const char *previous = dataset->root;
    struct platform_status own;
    int result;

    if ((dataset->files.count == 1 && !dataset->files.items[0].is_listed) ||
        platform_stat(root, &own) != 0) {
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
            result = dataset_incomplete(
                dataset, roots.items[i][0] != '\0' ? roots.items[i] : ".",
                fault, JOURNAL_REFUSAL);
            break;
        }
    }
    string_array_free(&roots);
    return result;
}
