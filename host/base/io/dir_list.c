/*
 * dir_list.c: lists a directory.
 *
 * Module: base/io.
 */
#include "base_platform.h"
#include "directories.h"

#include <errno.h>
#include <stdio.h>

/* Returns 0 or an errno value. */
static int read_directory_names(struct platform_listing *stream,
                                struct string_array *names) {
    for (;;) {
        const char *name = platform_listing_next(stream);

        if (name == NULL) {
            return errno;
        }
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
            string_array_add(names, name) != QRES_OK) {
            return ENOMEM;
        }
    }
}

bool dir_list_open(struct dir_list *list, const char *path) {
    int error;

    *list = (struct dir_list){0};
    if (path == NULL) {
        errno = ENOMEM;
        return false;
    }
    list->stream = platform_listing_open(path);
    if (list->stream == NULL) {
        return false;
    }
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
        platform_listing_close(list->stream);
    }
    string_array_free(&list->names);
    *list = (struct dir_list){0};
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
                   struct platform_status *status) {
    return platform_listing_stat(list->stream, name, status) == 0;
}

void dir_list_remove(const struct dir_list *list, const char *name) {
    (void)platform_listing_unlink(list->stream, name);
}

static int add_matching_path(void *paths, const char *path) {
    return string_array_add(paths, path);
}

int path_match(const char *directory, const char *pattern,
               struct string_array *paths) {
    if (platform_glob(directory, pattern, add_matching_path, paths) != 0) {
        return errno == ENOMEM         ? QRES_E_MEMORY
               : errno == ENAMETOOLONG ? QRES_E_LIMIT
                                       : QRES_E_IO;
    }
    string_array_sort(paths);
    return QRES_OK;
}

char *path_join(const char *directory, const char *name) {
    size_t size = strlen(directory) + strlen(name) + 2;
    char *path = malloc(size);

    if (path != NULL) {
        (void)snprintf(path, size, "%s/%s", directory, name);
    }
    return path;
}
