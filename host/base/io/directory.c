/*
 * directory.c: lists a directory.
 *
 * Module: base/io.
 */
#include "directory.h"

#include <dirent.h>
#include <errno.h>
#include <unistd.h>

/* Returns 0 or an errno value. */
static int read_directory_names(DIR *stream, struct string_array *names) {
    for (;;) {
        const struct dirent *entry;

        errno = 0;
        entry = readdir(stream);
        if (entry == NULL) {
            return errno;
        }
        if (strcmp(entry->d_name, ".") != 0 &&
            strcmp(entry->d_name, "..") != 0 &&
            string_array_add(names, entry->d_name) != QRES_OK) {
            return ENOMEM;
        }
    }
}

bool directory_open(struct directory *directory, const char *path) {
    int error;

    *directory = (struct directory){.descriptor = -1};
    if (path == NULL) {
        errno = ENOMEM;
        return false;
    }
    directory->stream = opendir(path);
    if (directory->stream == NULL) {
        return false;
    }
    directory->descriptor = dirfd(directory->stream);
    error = read_directory_names(directory->stream, &directory->names);
    if (error != 0) {
        directory_close(directory);
        errno = error;
        return false;
    }
    string_array_sort(&directory->names);
    return true;
}

void directory_close(struct directory *directory) {
    if (directory->stream != NULL) {
        (void)closedir(directory->stream);
    }
    string_array_free(&directory->names);
    *directory = (struct directory){.descriptor = -1};
}

const char *directory_next(struct directory *directory) {
    return directory->next < directory->names.count
               ? directory->names.items[directory->next++]
               : NULL;
}

const char *directory_next_ending(struct directory *directory,
                                  const char *suffix) {
    size_t size = strlen(suffix);
    const char *name;

    do {
        name = directory_next(directory);
    } while (name != NULL && (strlen(name) < size ||
                              strcmp(name + strlen(name) - size, suffix) != 0));
    return name;
}

bool directory_stat(const struct directory *directory, const char *name,
                    struct stat *status) {
    return fstatat(directory->descriptor, name, status, 0) == 0;
}

void directory_remove(const struct directory *directory, const char *name) {
    (void)unlinkat(directory->descriptor, name, 0);
}
