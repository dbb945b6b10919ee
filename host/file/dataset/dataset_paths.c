/*
 * dataset_paths.c: expands directories and glob patterns.
 *
 * Module: file/dataset. Write-ahead logs and the order follow "Recorded names"
 * in file_wal.h. Local paths are stored with '/' as the separator, like URLs.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dataset_select.h"
#include "directories.h"
#include "file_dataset_private.h"
#include "file_wal.h"
#include "lake_log.h"
#include "output_name.h"
#include "state_file.h"

#define PATTERN_SIZE  8192
#define SERIES_REMEDY "read the stream with `qres query` or qres.read_dask"

struct path_lister {
    struct qres_dataset *dataset;
    const struct qres_dataset_plan *plan;
    enum dataset_origin origin; /* of the current input, like the flags */
    bool has_series;            /* a stream's series were skipped */
    bool is_reported;           /* as incomplete, because of a stream */
    struct fault *fault;
};

/* Finds the directories below some roots. Their paths end in '/'. */
struct directory_walk {
    struct string_array found;
    struct string_array links; /* entered last, so that real names are used */
    struct name_table visited; /* device and inode numbers */
};

static bool names_directory(const char *path) {
    struct platform_status status;

    return platform_stat(path, &status) == 0 &&
           status.kind == PLATFORM_DIRECTORY;
}

bool dataset_is_single(const char *path) {
    return !names_directory(path) &&
           (strpbrk(path + platform_root_size(path), "*?[") == NULL ||
            !recorded_is_absent(path));
}

static int authorize_path(const struct path_lister *lister, const char *path) {
    void *context = lister->dataset->reporter.options.context;

    return lister->plan->authorize != NULL &&
                   lister->plan->authorize(context, path) != 0
               ? fault_set(lister->fault, QRES_E_CANCEL,
                           "access to %.150s was refused", path)
               : QRES_OK;
}

static int add_table_path(struct path_lister *lister,
                          const struct qres_input *input) {
    struct dataset_file file = {.input = *input,
                                .is_listed = lister->origin != DATASET_LIST};
    bool is_local = dataset_is_local(input);

    file.may_be_side_file = file.is_listed &&
                            lister->origin != DATASET_PATTERN &&
                            dataset_may_be_side_file(input->path);
    file.input.path = file.input.listed_in = NULL;
    file.path = is_local
                    ? string_copy(input->path, recorded_name_size(input->path))
                    : strdup(input->path);
    if (file.path == NULL ||
        ARRAY_PUSH(&lister->dataset->files, file) != QRES_OK) {
        free(file.path);
        return QRES_E_MEMORY;
    }
    return is_local ? authorize_path(lister, platform_use_slashes(file.path))
                    : QRES_OK;
}

/* ---- local directories and patterns ------------------------------------- */

/* A write-ahead log without rows and without a file is not a table. */
static bool is_log_of_table(const char *path) {
    char table[DATASET_PATH_SIZE];
    size_t size = recorded_name_size(path);

    (void)snprintf(table, sizeof table, "%.*s", (int)size, path);
    return path[size] != '\0' && !recorded_is_absent(table);
}

/* A pipe would block. A broken link is listed, so that opening reports it. */
static bool may_be_table_file(const char *path) {
    struct platform_status status;

    return path[recorded_name_size(path)] != '\0'
               ? is_log_of_table(path)
               : platform_stat(path, &status) != 0 ||
                     status.kind == PLATFORM_REGULAR;
}

/* Logs are listed first, because a log becomes a file and never the reverse. */
static int add_matches(struct path_lister *lister, const char *directory,
                       const char *rest) {
    char logs[PATTERN_SIZE];
    int result =
        (size_t)snprintf(logs, sizeof logs, "%s-tail", rest) < sizeof logs
            ? QRES_OK
            : QRES_E_LIMIT;

    for (unsigned pass = 0; pass < 2 && result == QRES_OK; pass++) {
        struct string_array found = {0};

        result = path_match(directory, pass == 0 ? logs : rest, &found);
        for (size_t i = 0; result == QRES_OK && i < found.count; i++) {
            const struct qres_input input = {.path = found.items[i]};

            if (pass == 0 ? is_log_of_table(input.path)
                          : may_be_table_file(input.path)) {
                result = add_table_path(lister, &input);
            }
        }
        string_array_free(&found);
    }
    return result;
}

/* Returns 1 on the first visit, 0 later or if it is gone, or an error. */
static int visit_directory(struct directory_walk *walk, const char *path) {
    uint32_t count = walk->visited.count;
    uint64_t identity[2];
    const struct qres_cell key = {(const uint8_t *)identity, sizeof identity};
    struct platform_status status;

    if (platform_stat(path[0] != '\0' ? path : ".", &status) != 0) {
        return 0;
    }
    identity[0] = status.device;
    identity[1] = status.inode;
    return name_table_add(&walk->visited, key) == NAME_NONE
               ? QRES_E_MEMORY
               : walk->visited.count != count;
}

static int enter_directory(struct directory_walk *walk, const char *path) {
    int result = visit_directory(walk, path);

    return result == 1 ? string_array_add(&walk->found, path) : result;
}

/* A link to a directory above the root would add the root's siblings. */
static int exclude_ancestors(struct directory_walk *walk, const char *root) {
    char path[PATTERN_SIZE];
    size_t size =
        (size_t)snprintf(path, sizeof path, "%s", root[0] != '\0' ? root : ".");
    int result = 1;

    for (; result == 1 && size + sizeof "/.." <= sizeof path; size += 3) {
        memcpy(path + size, "/..", sizeof "/..");
        result = visit_directory(walk, path);
    }
    return result < 0 ? result : QRES_OK;
}

static int refuse_lake(const struct path_lister *lister, const char *reason) {
    return reason != NULL ? fault_set(lister->fault, QRES_E_DATA, "%s", reason)
                          : QRES_OK;
}

/* Returns 1 if a directory is entered, 0 if it is skipped, or an error. */
static int enters_subdirectory(struct path_lister *lister, const char *path,
                               const char *remote_file, bool is_in_stream) {
    const char *cause = NULL;

    if (dataset_holds_series(path, remote_file)) {
        lister->has_series = true;
        if (dataset_has_tagged_rows(path, remote_file)) {
            cause = "the rows with tags would be missing; " SERIES_REMEDY;
        }
    } else if (is_in_stream) {
        cause = "a recorder ignores this directory within its stream; move it, "
                "or name it to read it";
    } else {
        return !dataset_skips_directory(path, DATASET_HIDDEN);
    }
    if (cause == NULL || lister->is_reported) {
        return 0;
    }
    lister->is_reported = true;
    return dataset_incomplete(lister->dataset, path, lister->fault, "%s",
                              cause);
}

static int list_subdirectories(struct path_lister *lister,
                               struct directory_walk *walk, const char *path) {
    struct string_array found = {0};
    int result;

    RETURN_IF_ERROR(authorize_path(lister, path[0] != '\0' ? path : "./"));
    result = path_match(path, "*/", &found);
    if (result == QRES_OK && found.count != 0 &&
        lister->origin != DATASET_PATTERN) {
        result = refuse_lake(lister, lake_check_directory(path));
    }
    for (size_t i = 0; result == QRES_OK && i < found.count; i++) {
        char *below = found.items[i];
        char *slash = below + strlen(below) - 1;
        struct platform_status status;
        bool is_link;

        if (*slash != '/') {
            continue;
        }
        result = enters_subdirectory(lister, below, NULL,
                                     dataset_is_in_stream(below));
        if (result != 1) {
            continue;
        }
        *slash = '\0';
        is_link =
            platform_lstat(below, &status) == 0 && status.kind == PLATFORM_LINK;
        *slash = '/';
        result = is_link ? string_array_add(&walk->links, below)
                         : enter_directory(walk, below);
    }
    string_array_free(&found);
    return result == QRES_E_IO
               ? fault_set(lister->fault, result,
                           "cannot list the files: directory %.120s is not "
                           "readable; check its permissions",
                           path)
               : result;
}

/* Replaces `roots` by themselves and all directories below them. */
static int descend_into(struct path_lister *lister,
                        struct string_array *roots) {
    struct directory_walk walk = {0};
    size_t listed = 0;
    size_t followed = 0;
    int result = QRES_OK;

    for (size_t i = 0; i < 2 * roots->count && result == QRES_OK; i++) {
        result = i < roots->count
                     ? enter_directory(&walk, roots->items[i])
                     : exclude_ancestors(&walk, roots->items[i - roots->count]);
    }
    while (result == QRES_OK &&
           (listed < walk.found.count || followed < walk.links.count)) {
        result =
            listed < walk.found.count
                ? list_subdirectories(lister, &walk, walk.found.items[listed++])
                : enter_directory(&walk, walk.links.items[followed++]);
    }
    string_array_free(roots);
    *roots = walk.found;
    string_array_free(&walk.links);
    name_table_free(&walk.visited);
    return result;
}

int dataset_list_directories(const char *root, struct string_array *found,
                             struct fault *fault) {
    struct path_lister lister = {.dataset = calloc(1, sizeof *lister.dataset),
                                 .plan = &(struct qres_dataset_plan){0},
                                 .origin = DATASET_PATTERN,
                                 .is_reported = true,
                                 .fault = fault};
    int result =
        lister.dataset != NULL ? string_array_add(found, root) : QRES_E_MEMORY;

    result = result == QRES_OK ? descend_into(&lister, found) : result;
    free(lister.dataset);
    return result;
}

/* Replaces `roots` by the directories that `size` bytes of a pattern match. */
static int match_directories(struct string_array *roots, const char *pattern,
                             size_t size) {
    struct string_array matches = {0};
    char *part = string_copy(pattern, size);
    int result = part != NULL ? QRES_OK : QRES_E_MEMORY;

    for (size_t k = 0; k < roots->count && result == QRES_OK; k++) {
        struct string_array found = {0};

        result = path_match(roots->items[k], part, &found);
        for (size_t i = 0; result == QRES_OK && i < found.count; i++) {
            result = string_array_add(&matches, found.items[i]);
        }
        string_array_free(&found);
    }
    free(part);
    string_array_free(roots);
    *roots = matches;
    return result;
}

/* The first component that is exactly two stars; or NULL. */
static const char *find_double_star(const char *pattern) {
    const char *at = strstr(pattern, "**");

    while (at != NULL && ((at != pattern && at[-1] != '/') ||
                          (at[2] != '/' && at[2] != '\0'))) {
        at = strstr(at + 1, "**");
    }
    return at;
}

static int expand_pattern(struct path_lister *lister, const char *directory,
                          const char *pattern) {
    struct string_array roots = {0};
    const char *stars;
    int result = string_array_add(&roots, directory);

    while (result == QRES_OK && (stars = find_double_star(pattern)) != NULL) {
        if (stars != pattern) {
            result =
                match_directories(&roots, pattern, (size_t)(stars - pattern));
        }
        result = result == QRES_OK ? descend_into(lister, &roots) : result;
        pattern = stars + 2 + strspn(stars + 2, "/");
    }
    for (size_t i = 0; i < roots.count && result == QRES_OK; i++) {
        result = add_matches(lister, roots.items[i],
                             pattern[0] != '\0' ? pattern : "*");
    }
    string_array_free(&roots);
    return result == QRES_E_IO || result == QRES_E_LIMIT
               ? fault_set(
                     lister->fault, result, "cannot list the files: %s",
                     result == QRES_E_IO
                         ? "a directory is not readable; check its permissions"
                         : "the path is too long")
               : result;
}

static int expand_place(struct path_lister *lister, const char *place,
                        bool is_directory) {
    char *path = platform_use_slashes(strdup(place));
    int result = path == NULL   ? QRES_E_MEMORY
                 : is_directory ? expand_pattern(lister, path, "**")
                                : expand_pattern(lister, "", path);

    free(path);
    return result;
}

/* ---- listings of the caller --------------------------------------------- */

static size_t common_prefix_size(const char *a, const char *b) {
    size_t size = 0;

    while (a[size] != '\0' &&
           (a[size] == b[size] || (platform_is_separator(a[size]) &&
                                   platform_is_separator(b[size])))) {
        size++;
    }
    return size;
}

/* The bytes of a file's path that belong to the root of its listing. */
static size_t listed_root_size(const char *path, const char *place) {
    size_t size = common_prefix_size(path, place);

    if (place[size] == '\0' && path[size] == '/') {
        return size + 1;
    }
    while (size != 0 && path[size - 1] != '/') {
        size--;
    }
    return size;
}

/* Adds a file if a local listing would have reached it. */
static int add_given_file(struct path_lister *lister,
                          const struct qres_input *input,
                          const struct name_table *streams) {
    const char *path = input->path;
    struct qres_cell parent = {(const uint8_t *)path,
                               listed_root_size(path, input->listed_in)};
    char directory[DATASET_PATH_SIZE];

    for (size_t at = parent.size; path[at] != '\0'; at++) {
        int result;

        if (path[at] == '.' && at != 0 && path[at - 1] == '/') {
            return QRES_OK;
        }
        if (path[at] != '/') {
            continue;
        }
        if (strchr(path + at + 1, '/') == NULL) {
            RETURN_IF_ERROR(refuse_lake(lister, lake_check_name(path)));
        }
        (void)snprintf(directory, sizeof directory, "%.*s/", (int)at, path);
        result =
            enters_subdirectory(lister, directory, path + at + 1,
                                name_table_find(streams, parent) != NAME_NONE &&
                                    dataset_is_plain_directory(directory));
        if (result != 1) {
            return result;
        }
        parent.size = at + 1;
    }
    if (path[recorded_name_size(path)] == '\0') {
        return add_table_path(lister, input);
    }
    return input->size == 0
               ? QRES_OK
               : dataset_incomplete(lister->dataset, path, lister->fault,
                                    "only a local write-ahead log can be read; "
                                    "download it with its .qres file");
}

/* Adds the inputs from `*next` on that belong to one listing. */
static int add_given_listing(struct path_lister *lister, uint64_t *next) {
    const struct qres_input *inputs = lister->plan->inputs;
    const char *place = inputs[*next].listed_in;
    struct name_table streams = {0};
    uint64_t first = *next;
    int result = QRES_OK;

    for (;
         *next < lister->plan->input_count && inputs[*next].listed_in != NULL &&
         strcmp(inputs[*next].listed_in, place) == 0;
         ++*next) {
        const struct qres_cell stream = {
            (const uint8_t *)inputs[*next].path,
            dataset_stream_size(inputs[*next].path)};

        if (stream.size != 0 && name_table_add(&streams, stream) == NAME_NONE) {
            result = QRES_E_MEMORY;
        }
    }
    for (uint64_t i = first; i < *next && result == QRES_OK; i++) {
        result = add_given_file(lister, &inputs[i], &streams);
    }
    name_table_free(&streams);
    return result;
}

/* ---- all inputs --------------------------------------------------------- */

static int compare_table_paths(const void *a, const void *b) {
    return recorded_name_compare(((const struct dataset_file *)a)->path,
                                 ((const struct dataset_file *)b)->path);
}

/* Of the files from `first` on, leaves those that are read. */
static int select_files(struct path_lister *lister, const char *place,
                        size_t first) {
    struct qres_dataset *dataset = lister->dataset;
    struct dataset_file *files = dataset->files.items;
    size_t count = dataset->files.count;
    const char *checked = ""; /* the latest Parquet file */

    qsort(files + first, count - first, sizeof *files, compare_table_paths);
    for (size_t i = first; i < count; i++) {
        const char *path = files[i].path;
        size_t parent_size = (size_t)(dataset_last_name(path) - path);

        if (dataset_is_local(&files[i].input) &&
            path_has_extension(path, ".parquet") &&
            (parent_size == 0 || strncmp(checked, path, parent_size) != 0)) {
            RETURN_IF_ERROR(refuse_lake(lister, lake_check_file(path)));
            checked = path;
        }
        files[i].is_dropped =
            i != first && strcmp(files[i - 1].path, path) == 0;
        files[i].is_skipped =
            lister->origin != DATASET_PATTERN &&
            dataset_classify(path, listed_root_size(path, place)) ==
                DATASET_SKIPPED;
    }
    RETURN_IF_ERROR(
        dataset_select(dataset, first, lister->origin, lister->fault));
    for (size_t i = first; i < count; i++) {
        if (files[i].is_skipped && !files[i].is_dropped) {
            RETURN_IF_ERROR(ARRAY_PUSH(&dataset->skipped, files[i]));
            files[i] = (struct dataset_file){.is_dropped = true};
        }
    }
    (void)dataset_drop_files(dataset);
    return QRES_OK;
}

/* A pattern that ends in ** stands for directories. */
static bool ends_at_stars(const char *pattern) {
    size_t size = strlen(pattern);

    size -= size != 0 && platform_is_separator(pattern[size - 1]);
    return size >= 2 && strncmp(pattern + size - 2, "**", 2) == 0 &&
           (size == 2 || platform_is_separator(pattern[size - 3]));
}

static int refuse_empty_listing(const struct path_lister *lister,
                                size_t first_skipped) {
    const struct qres_dataset *dataset = lister->dataset;
    const char *path;

    if (lister->has_series) {
        return fault_set(lister->fault, QRES_E_FOUND,
                         "found only a recorder's series; " SERIES_REMEDY);
    }
    if (first_skipped == dataset->skipped.count) {
        return fault_set(lister->fault, QRES_E_FOUND,
                         "no matching files found; check the path");
    }
    path = dataset->skipped.items[first_skipped].path;
    return fault_set(lister->fault, QRES_E_FOUND,
                     "no matching files found, only such as %.40s; %s",
                     dataset_last_name(path), dataset_skipped_remedy(path));
}

/* Checks each directory of the files from `first` on. */
static int check_listed_streams(const struct path_lister *lister,
                                const char *place, size_t first) {
    struct qres_dataset *dataset = lister->dataset;
    const char *pattern =
        lister->origin == DATASET_PATTERN ? dataset_last_name(place) : "";
    char checked[STATE_PATH_SIZE] = "?";

    if (first == dataset->files.count && !lister->has_series) {
        return dataset_check_stream(dataset, STATE_PATH("%s/", place), pattern,
                                    lister->fault);
    }
    for (size_t i = first; i < dataset->files.count; i++) {
        const char *path = dataset->files.items[i].path;
        const char *directory =
            STATE_PATH("%.*s", (int)(dataset_last_name(path) - path), path);

        if (strcmp(directory, checked) != 0) {
            RETURN_IF_ERROR(dataset_check_stream(
                dataset, state_path(checked, "%s", directory), pattern,
                lister->fault));
        }
    }
    return QRES_OK;
}

static int add_listing(struct path_lister *lister, const char *place,
                       uint64_t *next) {
    const struct qres_input *input = &lister->plan->inputs[*next];
    struct qres_dataset *dataset = lister->dataset;
    bool is_directory = input->listed_in != NULL
                            ? strncmp(input->path, place, strlen(place)) == 0
                            : names_directory(place);
    size_t first_skipped = dataset->skipped.count;
    size_t first = dataset->files.count;

    lister->origin = !is_directory && !ends_at_stars(place) ? DATASET_PATTERN
                     : dataset->reporter.options.only_qres != 0
                         ? DATASET_DIRECTORY
                         : DATASET_DIRECTORY_TEXT;
    lister->has_series = lister->is_reported = false;
    if (input->listed_in != NULL) {
        RETURN_IF_ERROR(add_given_listing(lister, next));
    } else {
        ++*next;
        RETURN_IF_ERROR(expand_place(lister, place, is_directory));
    }
    if (dataset->files.count != first) {
        RETURN_IF_ERROR(select_files(lister, place, first));
    }
    RETURN_IF_ERROR(check_listed_streams(lister, place, first));
    /* A caller that unpacks an archive lists the unread members afterwards. */
    if (dataset->files.count != first ||
        (input->listed_in != NULL && first != 0 &&
         dataset->skipped.count != first_skipped)) {
        return QRES_OK;
    }
    return refuse_empty_listing(lister, first_skipped);
}

/* A shell pattern names write-ahead logs along with their files. */
static bool is_redundant_log(const struct qres_dataset_plan *plan,
                             const struct qres_input *input) {
    size_t size = recorded_name_size(input->path);

    if (input->path[size] == '\0' || !dataset_is_local(input) ||
        plan->input_count == 1) {
        return false;
    }
    for (uint64_t i = 0; i < plan->input_count; i++) {
        if (strncmp(plan->inputs[i].path, input->path, size) == 0 &&
            plan->inputs[i].path[size] == '\0') {
            return true;
        }
    }
    return !is_log_of_table(input->path);
}

/* Shortens `root` to the directory that it has in common with a path. */
static void narrow_root(char *root, const char *path) {
    size_t size = common_prefix_size(root, path);

    size += path[size] == '\0' && root[size] == '/';
    while (size != 0 && root[size - 1] != '/') {
        size--;
    }
    root[size] = '\0';
}

const char *dataset_place(const struct qres_input *input) {
    return input->listed_in != NULL ? input->listed_in : input->path;
}

/* Only a query applies tombstones and merges the versions of a row. */
static int check_segments(struct qres_dataset *dataset, struct fault *fault) {
    static const char cause[] = "a recorder's segments can contain deleted and "
                                "replaced rows; " SERIES_REMEDY;

    for (size_t i = 0; i < dataset->files.count; i++) {
        const char *path = dataset->files.items[i].path;

        if (dataset_is_segment(path)) {
            dataset->reporter.blamed = path;
            return dataset->files.count > 1
                       ? fault_set(fault, QRES_E_DATA, "%s", cause)
                       : dataset_incomplete(dataset, path, fault, "%s", cause);
        }
    }
    return QRES_OK;
}

int dataset_list(struct qres_dataset *dataset,
                 const struct qres_dataset_plan *plan, struct fault *fault) {
    struct path_lister lister = {
        .dataset = dataset, .plan = plan, .fault = fault};

    for (uint64_t next = 0; next < plan->input_count;) {
        const struct qres_input *input = &plan->inputs[next];

        dataset->reporter.blamed = dataset_place(input);
        lister.origin = DATASET_LIST;
        if (!dataset->is_reopened &&
            (input->listed_in != NULL ||
             (dataset_is_local(input) && !dataset_is_single(input->path)))) {
            RETURN_IF_ERROR(add_listing(&lister, dataset_place(input), &next));
        } else if (!is_redundant_log(plan, &plan->inputs[next++])) {
            RETURN_IF_ERROR(add_table_path(&lister, input));
        }
    }
    dataset->reporter.blamed = NULL;
    if (dataset->is_reopened || dataset->files.count == 0) {
        return QRES_OK;
    }
    (void)snprintf(dataset->root, sizeof dataset->root, "%s",
                   dataset->files.items[0].path);
    for (uint64_t i = 0; i < plan->input_count; i++) {
        narrow_root(dataset->root, dataset_place(&plan->inputs[i]));
    }
    if (plan->input_count > 1) {
        RETURN_IF_ERROR(dataset_select(dataset, 0, DATASET_LIST, fault));
        (void)dataset_drop_files(dataset);
    }
    RETURN_IF_ERROR(check_segments(dataset, fault));
    return dataset_begin_snapshot(dataset, fault);
}
