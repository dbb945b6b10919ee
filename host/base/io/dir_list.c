/*
 * dir_list.c: lists a directory.
 *
 * Module: base/io.
 */
#include "dir_list.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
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

bool dir_list_open(struct dir_list *list, const char *path) {
    int error;

    *list = (struct dir_list){.descriptor = -1};
    if (path == NULL) {
        errno = ENOMEM;
        return false;
    }
    list->stream = opendir(path);
    if (list->stream == NULL) {
        return false;
    }
    list->descriptor = dirfd(list->stream);
    error = read_directory_names(list->stream, &list->names);
    if (error != 0) {
        dir_list_close(list);
        errno = error;
        return false;
    }
    string_array_sort(&list->names);
    return true;
}

void dir_list_close(struct dir_list *list) {
    if (list->stream != NULL) {
        (void)closedir(list->stream);
    }
    string_array_free(&list->names);
    *list = (struct dir_list){.descriptor = -1};
}

const char *dir_list_next(struct dir_list *list) {
    return list->next < list->names.count ? list->names.items[list->next++]
                                          : NULL;
}

const char *dir_list_next_ending(struct dir_list *list, const char *suffix) {
    size_t size = strlen(suffix);
    const char *name;

    do {
        name = dir_list_next(list);
    } while (name != NULL && (strlen(name) < size ||
                              strcmp(name + strlen(name) - size, suffix) != 0));
    return name;
}

bool dir_list_stat(const struct dir_list *list, const char *name,
                   struct stat *status) {
    return fstatat(list->descriptor, name, status, 0) == 0;
}

void dir_list_remove(const struct dir_list *list, const char *name) {
    (void)unlinkat(list->descriptor, name, 0);
}

char *path_join(const char *directory, const char *name) {
    size_t size = strlen(directory) + strlen(name) + 2;
    char *path = malloc(size);

    if (path != NULL) {
        (void)snprintf(path, size, "%s/%s", directory, name);
    }
    return path;
}
