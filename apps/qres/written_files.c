/*
 * written_files.c: files that this run wrote; -f does not replace them.
 *
 * Program: qres.
 */
#include "written_files.h"

#include <sys/stat.h>

bool written_has(const struct written *files, size_t count, const char *path) {
    struct stat status;
    bool is_known = false;

    if (count != 0 && stat(path, &status) == 0 && S_ISREG(status.st_mode)) {
        for (size_t i = 0; i < count; i++) {
            is_known |= files[i].number == status.st_ino &&
                        files[i].device == status.st_dev;
        }
    }
    return is_known;
}

void written_note(struct written *file, const char *path) {
    struct stat status;

    if (stat(path, &status) == 0) {
        file->device = status.st_dev;
        file->number = status.st_ino;
    }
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
