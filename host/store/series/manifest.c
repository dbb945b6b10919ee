/*
 * manifest.c: the names of the files that a stream should have.
 *
 * Module: store/series. Spec: spec/damage.md 2.
 */
#include "damage_report.h"
#include "fault.h"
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
