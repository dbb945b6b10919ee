/*
 * written_files.c: files that this run wrote; -f does not replace them.
 *
 * Program: qres.
 */
#include "written_files.h"

bool written_has(const struct written *files, size_t count, const char *path) {
    struct platform_status status;
    bool is_known = false;

    if (count != 0 && platform_stat(path, &status) == 0 &&
        status.kind == PLATFORM_REGULAR) {
        for (size_t i = 0; i < count; i++) {
            is_known |= platform_is_same_file(&files[i].status, &status);
        }
    }
    return is_known;
}

void written_note(struct written *file, const char *path) {
    (void)platform_stat(path, &file->status);
}

bool written_is_input(const char *path, const char *const *inputs,
                      size_t count) {
    struct written file = {0};

    written_note(&file, path);
    for (size_t i = 0; i < count; i++) {
        if (written_has(&file, 1, inputs[i])) {
            return true;
        }
    }
    return false;
}
