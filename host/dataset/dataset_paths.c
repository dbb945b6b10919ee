/*
 * dataset_paths.c: expands directories and glob patterns.
 *
 * Module: dataset. Write-ahead logs and the order follow recorded_names.h.
 */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "dataset.h"
#include "dataset_select.h"
#include "recorded_names.h"

#define PATTERN_SIZE 8192

static bool names_directory(const char *path) {
    struct stat status;

    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

static int add_table_path(const char *path, struct qres_buffer *paths) {
    char *copy = strndup(path, recorded_name_size(path));

    if (copy == NULL || qres_buffer_put(paths, &copy, sizeof copy) != QRES_OK) {
        free(copy);
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

/* An unreadable directory must not pass for an empty one. */
static int on_glob_error(const char *path, int number) {
    (void)number;
    return names_directory(path);
}

/* Matches `rest` below a literal directory, which is "" for the current one. */
static int match_below(const char *directory, const char *rest,
                       const char *suffix, glob_t *found) {
    char pattern[PATTERN_SIZE];
    size_t used = 0;
    int result;

    memset(found, 0, sizeof *found);
    if (2 * strlen(directory) + strlen(rest) + strlen(suffix) + 2 >
        sizeof pattern) {
        return QRES_E_LIMIT;
    }
    for (; *directory != '\0'; directory++) {
        if (strchr("*?[\\", *directory) != NULL) {
            pattern[used++] = '\\';
        }
        pattern[used++] = *directory;
    }
    if (used != 0 && pattern[used - 1] != '/') {
        pattern[used++] = '/';
    }
    (void)stpcpy(stpcpy(pattern + used, rest), suffix);
    result = glob(pattern, GLOB_NOSORT, on_glob_error, found);
    return result == GLOB_NOSPACE   ? QRES_E_MEMORY
           : result == GLOB_ABORTED ? QRES_E_IO
                                    : QRES_OK;
}

/* Logs are listed first, because a log becomes a file and never the reverse. */
static int add_matches(const char *directory, const char *rest,
                       bool takes_directories, struct qres_buffer *paths) {
    int result = QRES_OK;

    for (unsigned pass = 0; pass < 2 && result == QRES_OK; pass++) {
        glob_t found;

        result = match_below(directory, rest, pass == 0 ? "-tail" : "", &found);
        for (size_t i = 0; result == QRES_OK && i < found.gl_pathc; i++) {
            const char *path = found.gl_pathv[i];

            if (pass == 0 ? recorded_name_size(path) < strlen(path)
                          : takes_directories || !names_directory(path)) {
                result = add_table_path(path, paths);
            }
        }
        globfree(&found);
    }
    return result;
}

/* Appends matches, each with its terminator. Links could form a cycle. */
static int add_directories(const char *directory, const char *rest,
                           bool follows_links, struct qres_buffer *queue) {
    glob_t found;
    int result = match_below(directory, rest, "", &found);

    for (size_t i = 0; result == QRES_OK && i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i];
        struct stat status;

        if (follows_links
                ? names_directory(path)
                : lstat(path, &status) == 0 && S_ISDIR(status.st_mode)) {
            result = qres_buffer_put(queue, path, strlen(path) + 1);
        }
    }
    globfree(&found);
    return result;
}

/* A pattern that ends in ** stands for directories. */
static bool ends_at_stars(const char *stars) {
    return stars[2] == '\0' || stars[3] == '\0';
}

static int add_recursively(const char *pattern, const char *stars,
                           struct qres_buffer *paths) {
    char *roots = strndup(pattern, (size_t)(stars - pattern));
    const char *rest = ends_at_stars(stars) ? "*" : stars + 3;
    struct qres_buffer queue = {0};
    int result = roots == NULL      ? QRES_E_MEMORY
                 : stars == pattern ? qres_buffer_put(&queue, "", 1)
                                    : add_directories("", roots, true, &queue);

    for (size_t at = 0; result == QRES_OK && at < queue.size;) {
        const char *directory = (const char *)queue.data + at;

        at += strlen(directory) + 1;
        result = add_matches(directory, rest, false, paths);
        if (result == QRES_OK) {
            result = add_directories(directory, "*", false, &queue);
        }
    }
    qres_buffer_free(&queue);
    free(roots);
    return result;
}

static int compare_table_paths(const void *a, const void *b) {
    return recorded_name_compare(*(char *const *)a, *(char *const *)b);
}

/* Sorts the paths, and drops repeats and empty logs. Returns the new count. */
static size_t settle_paths(char **list, size_t count) {
    size_t kept = 0;

    qsort(list, count, sizeof *list, compare_table_paths);
    for (size_t i = 0; i < count; i++) {
        if ((kept != 0 && strcmp(list[kept - 1], list[i]) == 0) ||
            recorded_is_absent(list[i])) {
            free(list[i]);
        } else {
            list[kept++] = list[i];
        }
    }
    return kept;
}

static void warn_of_listing(const char *name,
                            const struct qres_options *options,
                            const char *text) {
    char own[DATASET_PATH_SIZE];
    const struct qres_file reporter = {.options = *options, .name = own};

    if (text[0] != '\0') {
        (void)snprintf(own, sizeof own, "%s", name);
        files_notice(&reporter, text);
    }
}

/* Drops the paths after the first `before` bytes that are not to be read. */
static int select_paths(struct qres_buffer *paths, size_t before,
                        enum dataset_origin origin, const char *prior,
                        struct dataset_omissions *omissions) {
    char **list = (void *)(paths->data + before);
    const struct dataset_listing listing = {
        (const char *const *)list, (paths->size - before) / sizeof *list,
        origin, false, prior};
    bool *is_read = calloc(listing.count + 1, sizeof *is_read);
    int result = is_read != NULL ? dataset_select(&listing, is_read, omissions)
                                 : QRES_E_MEMORY;
    size_t kept = 0;

    for (size_t i = 0; i < listing.count; i++) {
        if (result != QRES_OK || is_read[i]) {
            list[kept++] = list[i];
        } else {
            free(list[i]);
        }
    }
    paths->size = before + kept * sizeof *list;
    free(is_read);
    return result;
}

int dataset_check_paths(struct qres_buffer *paths,
                        const struct qres_options *options) {
    struct dataset_omissions omissions;

    RETURN_IF_ERROR(select_paths(paths, 0, DATASET_LIST, NULL, &omissions));
    warn_of_listing("dataset", options, omissions.copies);
    return QRES_OK;
}

int dataset_list_paths(const char *pattern, const struct qres_options *options,
                       struct qres_buffer *paths, struct fault *fault) {
    const char *stars = strstr(pattern, "**");
    enum dataset_origin origin = DATASET_PATTERN;
    struct dataset_omissions omissions = {0};
    size_t before = paths->size;
    struct stat status;
    int result;

    if (names_directory(pattern)) {
        origin = DATASET_DIRECTORY;
        result = add_matches(pattern, "*", true, paths);
    } else if (strpbrk(pattern, "*?[") == NULL || stat(pattern, &status) == 0) {
        return fault_code(fault, add_table_path(pattern, paths));
    } else if (stars != NULL && (stars == pattern || stars[-1] == '/') &&
               (stars[2] == '/' || stars[2] == '\0')) {
        if (strstr(stars + 2, "**") != NULL) {
            return fault_set(fault, QRES_E_ARG,
                             "a pattern may contain ** only once");
        }
        origin = ends_at_stars(stars) ? DATASET_DIRECTORY : DATASET_PATTERN;
        result = add_recursively(pattern, stars, paths);
    } else {
        result = add_matches("", pattern, false, paths);
    }
    if (result != QRES_OK) {
        return fault_set(
            fault, result, "cannot list the files: %s",
            result == QRES_E_IO
                ? "a directory is not readable; check its permissions"
                : "the path is too long");
    }
    if (paths->size != before) {
        paths->size =
            before + sizeof(char *) *
                         settle_paths((void *)(paths->data + before),
                                      (paths->size - before) / sizeof(char *));
        result =
            select_paths(paths, before, origin, options->prior, &omissions);
    }
    if (paths->size == before) {
        return fault_set(fault, QRES_E_FOUND, "no matching files found; %s",
                         omissions.skipped[0] != '\0' ? omissions.skipped
                                                      : "check the path");
    }
    warn_of_listing(pattern, options, omissions.skipped);
    warn_of_listing(pattern, options, omissions.copies);
    return fault_code(fault, result);
}
