/*
 * duck_files.c: opens the files of a query within DuckDB's access settings.
 *
 * Module: duckdb. The library reads local files itself, so each path is first
 * shown to DuckDB's file system, which fails for a path that is not allowed.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "duck_extension.h"

bool duck_path_ends_with(struct duck_str path, const char *extension) {
    size_t size = strlen(extension);

    return path.size >= size &&
           strncasecmp(path.text + path.size - size, extension, size) == 0;
}

bool duck_path_is_url(const char *path) {
    return platform_root_size(path) <= 1 && strstr(path, "://") != NULL &&
           strncmp(path, "file:///", 8) != 0;
}

bool duck_path_expand(struct duck_call call, char **path) {
    char *expanded;

    if (duck_path_is_url(*path)) {
        return duck_fail(
            call, DUCK_ERROR_IO_GENERAL,
            "%s: URLs work only as tables to read, in DuckDB " DUCK_VERSION
            "; use a local file, or qres.open() and qres.write() in Python",
            *path);
    }
    expanded = call.api->expand_path(call, *path);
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
    char *joined = duck_concat(call, path, suffix);
    struct platform_status status;

    if (joined != NULL &&
        (!is_optional || platform_lstat(joined, &status) == 0)) {
        call.api->check_access(call, joined);
    }
    free(joined);
    return !duck_has_failed(call);
}

/* A file or its write-ahead log may be a link to a forbidden file. */
static bool check_input(struct duck_call call, const char *path) {
    struct platform_status status;

    if (platform_stat(path, &status) == 0 &&
        status.kind == PLATFORM_DIRECTORY) {
        return check_access(call, path, "/*.qres", false);
    }
    return check_access(call, path, "", false) &&
           check_access(call, path, "-tail", true);
}

static int on_input(void *table, const char *path) {
    const struct duck_call *call = duck_notices_target();

    (void)table;
    return call == NULL || !check_input(*call, path);
}

/* Whether a pattern may reach ".." in a way that DuckDB does not see: ".*". */
static bool may_match_parent(const char *pattern) {
    const char *part = strpbrk(pattern, "*?[");

    if (part == NULL) {
        return false;
    }
    while (part != pattern && !platform_is_separator(part[-1])) {
        part--;
    }
    return *part == '.' || strstr(part, "/.") != NULL ||
           (platform_is_separator('\\') ? strstr(part, "\\.")
                                        : strchr(pattern, '\\')) != NULL;
}

void duck_source_add(struct duck_source *source, struct duck_call call,
                     struct qres_input input) {
    duck_check_memory(call, ARRAY_PUSH(&source->inputs, input));
}

static bool add_inputs(struct duck_source *source,
                       const struct duck_table *table, struct duck_call call,
                       bool is_confined) {
    const char *prior = table->texts[PARAMETER_PRIOR];

    for (char **path = table->paths; *path != NULL && !duck_has_failed(call);
         path++) {
        if (call.api->reads_urls && duck_path_is_url(*path)) {
            duck_remote_add(source, call, *path);
        } else if (check_input(call, *path) && is_confined &&
                   may_match_parent(*path)) {
            duck_fail(call, DUCK_ERROR_CONFIGURATION_PERMISSION,
                      "%s: the pattern may leave the allowed "
                      "directories; remove leading dots and backslashes",
                      *path);
        } else {
            duck_source_add(source, call, (struct qres_input){.path = *path});
        }
    }
    return !duck_has_failed(call) &&
           (prior == NULL || check_access(call, prior, "", false));
}

/* The argument is a Boolean in any of DuckDB's formats, or a column name. */
static const char *name_filename_column(const char *argument) {
    static const char *const booleans[][2] = {
        {"false", "true"}, {"f", "t"}, {"no", "yes"}, {"n", "y"}, {"0", "1"}};

    for (size_t i = 0; i < sizeof booleans / sizeof *booleans; i++) {
        if (argument == NULL || strcasecmp(argument, booleans[i][0]) == 0) {
            return NULL;
        }
        if (strcasecmp(argument, booleans[i][1]) == 0) {
            return "filename";
        }
    }
    return argument;
}

static struct qres_dataset_plan plan_dataset(const struct duck_table *table,
                                             const struct duck_source *source) {
    struct qres_dataset_plan plan = {
        .inputs = source->inputs.items,
        .input_count = source->inputs.count,
        .filename = name_filename_column(table->texts[PARAMETER_FILENAME])};

    if (table->texts[PARAMETER_HIVE_PARTITIONING] != NULL) {
        plan.partitioning =
            duck_table_has_flag(table, PARAMETER_HIVE_PARTITIONING)
                ? QRES_PARTITIONS_ALL
                : QRES_PARTITIONS_NONE;
    }
    return plan;
}

void duck_source_close(struct duck_source *source) {
    if (source != NULL) {
        qres_dataset_close(source->dataset);
        duck_reader_close(&source->reader);
        duck_remote_free(source->remotes);
        ARRAY_FREE(&source->inputs);
        free(source);
    }
}

struct duck_source *duck_source_open(struct duck_table *table,
                                     struct duck_call call) {
    const struct qres_text_hints hints = {
        .column_types = table->texts[PARAMETER_COLUMN_TYPES]};
    const struct qres_options options = {
        .hints = &hints,
        .notice = duck_on_notice,
        .context = table,
        .time = table->texts[PARAMETER_TIME],
        .time_format = table->texts[PARAMETER_TIME_FORMAT],
        .prior = table->texts[PARAMETER_PRIOR],
        .partial = duck_table_has_flag(table, PARAMETER_PARTIAL)};
    bool is_confined = duck_setting_is(call, "enable_external_access", "false");
    struct duck_source *source = duck_calloc(call, 1, sizeof *source);
    struct qres_error error;

    if (source == NULL) {
        return NULL;
    }
    batch_pool_enable();
    source->reader.call = call;
    if (add_inputs(source, table, call, is_confined)) {
        struct qres_dataset_plan plan = plan_dataset(table, source);

        plan.authorize = is_confined ? on_input : NULL;
        table->warning_count = 0;
        duck_reader_enter(&source->reader, call);
        duck_notices_route(&call);
        if (qres_dataset_open_plan(&source->dataset, &plan, &options, &error) !=
            QRES_OK) {
            duck_fail_library(call, &error);
        }
        duck_notices_route(NULL);
    }
    if (duck_has_failed(call)) {
        duck_source_close(source);
        return NULL;
    }
    return source;
}
