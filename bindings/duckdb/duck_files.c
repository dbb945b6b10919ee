/*
 * duck_files.c: opens the files of a query within DuckDB's access settings.
 *
 * Module: duckdb. The library reads files itself, so each path is first shown
 * to DuckDB's file system, which fails for a path that is not allowed.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "duck_extension.h"

static void on_expanded_path(const struct duck_str *text, void *copy,
                             duck_error *error) {
    *(char **)copy = duck_strdup((struct duck_call){NULL, error}, *text);
}

bool duck_path_expand(struct duck_call call, char **path) {
    struct duck_str given = duck_str_of(*path);
    duck_file_system files = NULL;
    char *expanded = NULL;

    if (strstr(*path, "://") != NULL && strncmp(*path, "file:///", 8) != 0) {
        return duck_fail(call, DUCK_ERROR_IO_GENERAL,
                         "%s: read_qres cannot read URLs; download the file, "
                         "or open it with qres.open() in Python",
                         *path);
    }
    duck.context_get_file_system(call.context, &files, call.error);
    duck.file_system_path_expand(files, &given, on_expanded_path, &expanded,
                                 call.error);
    if (expanded == NULL) {
        return false;
    }
    free(*path);
    *path = expanded;
    return true;
}

/* Checks `path` followed by `suffix`; if `is_optional`, only if that exists. */
static bool check_access(struct duck_call call, const char *path,
                         const char *suffix, bool is_optional) {
    char *joined = duck_calloc(call, strlen(path) + strlen(suffix) + 1, 1);
    duck_file_system files = NULL;
    struct stat status;
    bool exists;

    if (joined == NULL) {
        return false;
    }
    (void)stpcpy(stpcpy(joined, path), suffix);
    if (!is_optional || lstat(joined, &status) == 0) {
        struct duck_str name = duck_str_of(joined);

        duck.context_get_file_system(call.context, &files, call.error);
        duck.file_system_path_exists(files, &name, &exists, call.error);
    }
    free(joined);
    return !duck_has_failed(call);
}

static bool allows_external_access(struct duck_call call) {
    return duck_setting_is(call.context, "enable_external_access", "true");
}

/* Whether a pattern may reach ".." in a way that DuckDB does not see: ".*". */
static bool may_match_parent(const char *pattern) {
    const char *part = strpbrk(pattern, "*?[");

    if (part == NULL) {
        return false;
    }
    while (part != pattern && part[-1] != '/') {
        part--;
    }
    return *part == '.' || strstr(part, "/.") != NULL ||
           strchr(pattern, '\\') != NULL;
}

static bool check_patterns(const struct duck_table *table,
                           struct duck_call call) {
    const char *prior = table->texts[PARAMETER_PRIOR];

    for (char **path = table->paths; *path != NULL; path++) {
        struct stat status;
        bool is_directory =
            stat(*path, &status) == 0 && S_ISDIR(status.st_mode);

        if (!check_access(call, *path, is_directory ? "/*.qres" : "", false)) {
            return false;
        }
        if (may_match_parent(*path) && !allows_external_access(call)) {
            return duck_fail(call, DUCK_ERROR_CONFIGURATION_PERMISSION,
                             "%s: the pattern may leave the allowed "
                             "directories; remove leading dots and backslashes",
                             *path);
        }
    }
    return prior == NULL || check_access(call, prior, "", false);
}

/* A match or its write-ahead log may be a link to a forbidden file. */
static bool check_matches(const struct qres_dataset_info *info,
                          struct duck_call call) {
    uint64_t count = allows_external_access(call) ? 0 : info->file_count;

    for (uint64_t i = 0; i < count; i++) {
        if (!check_access(call, info->paths[i], "", false) ||
            !check_access(call, info->paths[i], "-tail", true)) {
            return false;
        }
    }
    return true;
}

struct qres_dataset *duck_table_open(struct duck_table *table,
                                     struct duck_call call) {
    const struct qres_options options = {
        .notice = duck_on_notice,
        .context = table,
        .time = table->texts[PARAMETER_TIME],
        .time_format = table->texts[PARAMETER_TIME_FORMAT],
        .prior = table->texts[PARAMETER_PRIOR],
        .only_qres = 1};
    struct qres_dataset *dataset = NULL;
    struct qres_error error;
    int result;

    if (!check_patterns(table, call)) {
        return NULL;
    }
    table->warning_count = 0;
    duck_notices_route(&call);
    result = qres_dataset_open(&dataset, (const char *const *)table->paths,
                               &options, &error);
    duck_notices_route(NULL);
    if (result != QRES_OK) {
        duck_fail_library(call, &error);
        return NULL;
    }
    if (duck_has_failed(call) ||
        !check_matches(qres_dataset_describe(dataset), call)) {
        qres_dataset_close(dataset);
        return NULL;
    }
    return dataset;
}
