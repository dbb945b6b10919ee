/*
 * arrivals.c: records and lists the days on which late rows arrived.
 *
 * Module: archive.
 */
#include "arrivals.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive_paths.h"
#include "dir_list.h"
#include "folder.h"

#define DAY_LENGTH (ARCHIVE_DAY_SIZE - 1)

char *arrivals_path(const char *state, const char *stream) {
    char *root = path_join(state, "arrivals");
    char *path = root == NULL ? NULL : path_join(root, stream);

    free(root);
    return path;
}

static char *entry_path(const char *directory, const char *day,
                        const char *arrived) {
    char name[2 * ARCHIVE_DAY_SIZE];

    (void)snprintf(name, sizeof name, "%.10s_%.10s", day, arrived);
    return path_join(directory, name);
}

int arrivals_add(char *directory, const char *day, const char *arrived,
                 struct fault *fault) {
    const int flags = O_WRONLY | O_CREAT | O_CLOEXEC;
    char *path = entry_path(directory, day, arrived);
    int result = QRES_OK;
    int fd;

    if (path == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    fd = open(path, flags, 0666);
    if (fd < 0 && errno == ENOENT) {
        result = archive_make_folder(directory, fault);
        fd = result == QRES_OK ? open(path, flags, 0666) : -1;
    }
    if (fd >= 0) {
        (void)close(fd);
        result = folder_keep(path, fault);
    } else if (result == QRES_OK) {
        result = fault_system(fault, "cannot record the arrival of late rows");
    }
    free(path);
    return result;
}

bool arrivals_has(const char *directory, const char *day, const char *arrived) {
    char *path = entry_path(directory, day, arrived);
    bool is_there = path == NULL || access(path, F_OK) == 0;

    free(path);
    return is_there;
}

void arrivals_remove(const char *directory, const struct late_day *arrival) {
    char *path = entry_path(directory, arrival->day, arrival->arrived);

    if (path != NULL) {
        (void)unlink(path);
    }
    free(path);
}

int arrivals_read(struct arrivals *arrivals, const char *directory,
                  struct fault *fault) {
    struct dir_list entries;
    const char *name;
    int result = QRES_OK;

    *arrivals = (struct arrivals){0};
    if (!dir_list_open(&entries, directory) && errno != ENOENT) {
        return fault_system(fault,
                            "cannot list the arrival dates of late rows");
    }
    while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
        struct late_day arrival = {"", ""};

        if (strlen(name) == 2 * DAY_LENGTH + 1 && name[DAY_LENGTH] == '_') {
            memcpy(arrival.day, name, DAY_LENGTH);
            memcpy(arrival.arrived, name + DAY_LENGTH + 1, DAY_LENGTH);
            result = ARRAY_PUSH(arrivals, arrival);
        }
    }
    dir_list_close(&entries);
    if (result != QRES_OK) {
        ARRAY_FREE(arrivals);
    }
    return fault_code(fault, result);
}

const char *arrivals_last(const struct arrivals *arrivals, const char *day) {
    size_t low = 0;
    size_t high = arrivals->count;

    while (low < high) { /* the first entry of a later day */
        size_t middle = low + (high - low) / 2;

        if (memcmp(arrivals->items[middle].day, day, DAY_LENGTH) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low != 0 &&
                   memcmp(arrivals->items[low - 1].day, day, DAY_LENGTH) == 0
               ? arrivals->items[low - 1].arrived
               : day;
}
