/*
 * lake_log.c: recognises the logs of Delta Lake and Iceberg tables.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.2. Only the log defines the
 * files, rows and columns of such a table, so its files are never read alone.
 */
#include "lake_log.h"

#include <string.h>

#include "directories.h"
#include "file_dataset_private.h"
#include "output_name.h"
#include "state_file.h"

#define LAKE_REFUSAL(format, package)                                          \
    "only the log of this " format " table defines its rows and columns; "     \
    "read it with the package " package ", and use qres.write"

static bool is_directly_in(const char *path, const char *directory) {
    const char *slash = strrchr(path, '/');
    size_t end = slash != NULL ? (size_t)(slash - path) : 0;
    size_t size = strlen(directory);

    return end >= size && strncmp(slash - size, directory, size) == 0 &&
           (end == size || path[end - size - 1] == '/');
}

const char *lake_check_name(const char *path) {
    if (is_directly_in(path, "_delta_log")) {
        return LAKE_REFUSAL("Delta Lake", "deltalake");
    }
    /* As in 00007-UUID.metadata.json or v7.metadata.json. */
    if (is_directly_in(path, "metadata") &&
        path_has_extension(path, ".metadata.json .metadata.json.gz")) {
        const char *name = strrchr(path, '/') + 1;

        if (strspn(name + (name[0] == 'v'), "0123456789") != 0) {
            return LAKE_REFUSAL("Iceberg", "pyiceberg");
        }
    }
    return NULL;
}

const char *lake_check_directory(const char *directory) {
    struct string_array found = {0};
    const char *reason = NULL;

    if (platform_exists(STATE_PATH("%s/_delta_log",
                                   directory[0] != '\0' ? directory : "."))) {
        return lake_check_name("_delta_log/");
    }
    (void)path_match(directory, "metadata/*.metadata.json*", &found);
    for (size_t i = 0; reason == NULL && i < found.count; i++) {
        reason = lake_check_name(found.items[i]);
    }
    string_array_free(&found);
    return reason;
}

const char *lake_check_file(const char *path) {
    struct string_array above = {0};
    const char *reason = NULL;

    if (path_has_extension(path, ".parquet")) {
        (void)dataset_list_ancestors(path, &above);
    }
    for (size_t i = 0; reason == NULL && i < above.count; i++) {
        reason = lake_check_directory(above.items[i]);
        /* Both formats ignore directories such as _exports. */
        if (dataset_skips_directory(above.items[i], DATASET_SKIPPED)) {
            break;
        }
    }
    string_array_free(&above);
    return reason;
}
