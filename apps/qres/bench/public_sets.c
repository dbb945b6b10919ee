/*
 * public_sets.c: the public sets that the published figures are about.
 *
 * Program: qres. Only their names stand here, to find their files.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench.h"
#include "directories.h"

const struct public_set public_sets[PUBLIC_SETS] = {
    {"smoothsine_proxy", true, true},
    {"published_proxies", false, false},
    {"jena_2016h1", false, true},
    {"italypower", true, true},
    {"wafer", true, true},
    {"ecg5000", false, true},
    {"motestrain", false, true},
    {"etth1", false, true},
    {"nab_known", false, true},
    {"nab_aws", false, true},
    {"household", false, true},
    {"beijing_pm25", false, true},
    {"beijing_nan", false, true},
    {"airquality_uci", false, true},
    {"wsn_tmote", false, true},
    {"daphnet_acc", false, true},
    {"mitbih_100", false, true},
    {"alp_samples", false, false},
};

static char *join(const char *folder, const char *name, const char *suffix) {
    size_t size = strlen(folder) + strlen(name) + strlen(suffix) + 2;
    char *path = malloc(size);

    if (path != NULL) {
        (void)snprintf(path, size, "%s/%s%s", folder, name, suffix);
    }
    return path;
}

static int find_in_folder(struct public_files *files, const char *folder,
                          struct fault *fault) {
    struct dir_list list;
    const char *name;
    int result = QRES_OK;

    if (!dir_list_open(&list, folder)) {
        return errno == ENOENT || errno == ENOTDIR
                   ? QRES_OK
                   : fault_system(fault, "cannot list the directory");
    }
    files->paths = calloc(list.names.count + 1, sizeof *files->paths);
    while ((name = dir_list_next_ending(&list, ".csv")) != NULL) {
        char *path = path_join(folder, name);

        if (path != NULL && files->paths != NULL) {
            files->paths[files->count++] = path;
        } else {
            free(path);
            result = fault_set(fault, QRES_E_MEMORY, "out of memory");
        }
    }
    dir_list_close(&list);
    return result;
}

int public_files_find(struct public_files *files, const char *folder,
                      const char *name, struct fault *fault) {
    char *single = join(folder, name, ".csv");
    char *several = join(folder, name, "");
    int result = QRES_OK;

    memset(files, 0, sizeof *files);
    if (single == NULL || several == NULL) {
        result = fault_set(fault, QRES_E_MEMORY, "out of memory");
    } else if (platform_exists(single)) {
        files->paths = calloc(1, sizeof *files->paths);
        if (files->paths == NULL) {
            result = fault_set(fault, QRES_E_MEMORY, "out of memory");
        } else {
            files->paths[0] = single;
            files->count = 1;
            single = NULL;
        }
    } else {
        result = find_in_folder(files, several, fault);
    }
    free(single);
    free(several);
    return result;
}

void public_files_free(struct public_files *files) {
    for (size_t i = 0; i < files->count; i++) {
        free(files->paths[i]);
    }
    free(files->paths);
    memset(files, 0, sizeof *files);
}
