/*
 * merge_inputs.c: the files and partition keys that a merge's paths stand for.
 *
 * Module: file/dataset. They are those of a dataset
 * (spec/inference.md).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "merge_private.h"
#include "state_file.h"
#include "table_batch.h"

struct input_lister {
    struct merge_job *merge;
    struct qres_options options;  /* these report to the merge */
    char home[DATASET_PATH_SIZE]; /* the target's real directory, with a '/' */
    struct qres_dataset *dataset;
    struct u32_array key_fields; /* of the dataset, for merge->keys */
};

/* ---- files -------------------------------------------------------------- */

static bool are_same_files(const char *a, const char *b) {
    struct platform_status first;
    struct platform_status second;

    return strcmp(a, b) == 0 ||
           (platform_stat(a, &first) == 0 && platform_stat(b, &second) == 0 &&
            platform_is_same_file(&first, &second));
}

static const struct merge_input *
find_earlier_input(const struct merge_job *merge,
                   const struct merge_input *input) {
    for (size_t i = 0; i < merge->input_count; i++) {
        const struct merge_input *other = &merge->inputs[i];

        if (strcmp(other->path, input->path) == 0 ||
            platform_is_same_file(&input->status, &other->status)) {
            return other;
        }
    }
    return NULL;
}

struct input_survey merge_survey(const char *path) {
    struct platform_status status;

    return platform_stat(path, &status) == 0
               ? input_survey_path(path)
               : (struct input_survey){.is_stored = !recorded_is_absent(path)};
}

static int examine_merge_input(struct merge_job *merge, const char *path,
                               struct merge_input *input) {
    merge->blamed = path;
    *input = (struct merge_input){.path = path,
                                  .is_stored = merge_survey(path).is_stored};
    if (strcmp(path, "-") != 0 && platform_stat(path, &input->status) != 0 &&
        !input->is_stored) {
        return fault_path(&merge->fault, "cannot open", path);
    }
    return input->is_stored || input->status.kind == PLATFORM_REGULAR
               ? QRES_OK
               : fault_set(&merge->fault, QRES_E_ARG,
                           "a pipe or device cannot be read repeatedly; save "
                           "the rows to a file first");
}

static const char *keep_input_text(struct merge_job *merge, const char *text) {
    return batch_schema_keep(&merge->keys, text, strlen(text));
}

/* A file that several listings contain is merged once. */
static int add_merge_input(struct merge_job *merge, const char *path,
                           bool is_listed) {
    struct merge_input *input = &merge->inputs[merge->input_count];
    const struct merge_input *earlier;

    path = keep_input_text(merge, path);
    RETURN_IF_ERROR(path != NULL ? examine_merge_input(merge, path, input)
                                 : QRES_E_MEMORY);
    input->is_target = are_same_files(path, merge->target);
    input->is_listed = is_listed;
    earlier = find_earlier_input(merge, input);
    if (earlier != NULL) {
        return is_listed
                   ? QRES_OK
                   : fault_set(
                         &merge->fault, QRES_E_ARG,
                         "same file as the input %.120s; list it only once",
                         earlier->path);
    }
    /* It may repeat the other files, or have the only copy of older rows. */
    if (is_listed && input->is_target) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "the output is also among the files to merge; name it "
                         "as the first input to keep its rows, or delete it");
    }
    merge->input_count++;
    return QRES_OK;
}

static int add_merge_inputs(struct merge_job *merge, const char *const *paths,
                            size_t count) {
    merge->inputs = calloc(count + 1, sizeof *merge->inputs);
    RETURN_IF_ERROR(merge->inputs != NULL ? QRES_OK : QRES_E_MEMORY);
    for (size_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(
            add_merge_input(merge, paths[i], i != 0 && merge->has_listing));
    }
    return QRES_OK;
}

static int add_members(struct merge_job *merge) {
    const struct merge_request *request = &merge->request;

    merge->inputs = calloc(request->path_count + 1, sizeof *merge->inputs);
    RETURN_IF_ERROR(merge->inputs != NULL ? QRES_OK : QRES_E_MEMORY);
    for (; merge->input_count < request->path_count; merge->input_count++) {
        struct merge_input *input = &merge->inputs[merge->input_count];
        struct merge_member *member =
            request->share->members[merge->input_count];

        RETURN_IF_ERROR(examine_merge_input(merge, member->path, input));
        input->member = member;
        input->is_stored |= member->scratch != NULL;
        input->is_target = merge->input_count == 0;
        input->is_muted = true;
    }
    return QRES_OK;
}

/* ---- partition keys ----------------------------------------------------- */

static void find_target_home(struct input_lister *lister) {
    const char *target = lister->merge->target;
    char *real;

    (void)snprintf(lister->home, sizeof lister->home, "%.*s.",
                   (int)(platform_base_name(target) - target), target);
    real = platform_real_path(lister->home);
    (void)snprintf(lister->home, sizeof lister->home, "%s/",
                   real != NULL ? real : "");
    free(real);
}

/* Whether a directory KEY=VALUE with this prefix is in `path`, but not home. */
static bool has_foreign_key(const struct input_lister *lister, const char *path,
                            const char *prefix) {
    char name[DATASET_PATH_SIZE];

    for (const char *end = path; *end != '\0'; end++) {
        if (!platform_is_separator(*end)) {
            continue;
        }
        (void)snprintf(name, sizeof name, "/%.*s/", (int)(end - path), path);
        path = end + 1;
        if (strchr(name, '=') != NULL && strstr(name, prefix) == name &&
            strstr(lister->home, name) == NULL) {
            return true;
        }
    }
    return false;
}

/* The first such path; or NULL. */
static const char *find_foreign_key(const struct input_lister *lister,
                                    const char *const *paths, size_t count,
                                    const char *prefix) {
    for (size_t i = 0; i < count && lister->merge->request.plan.partitioning !=
                                        QRES_PARTITIONS_NONE;
         i++) {
        if (has_foreign_key(lister, paths[i], prefix)) {
            return paths[i];
        }
    }
    return NULL;
}

/* A key need not be stored if the target's path gives all rows its value. */
static int choose_stored_keys(struct input_lister *lister) {
    const struct qres_dataset *dataset = lister->dataset;
    const struct qres_dataset_info *info = &dataset->info;
    struct merge_job *merge = lister->merge;
    struct batch_schema *keys = &merge->keys;
    char prefix[DATASET_PATH_SIZE];

    RETURN_IF_ERROR(
        batch_schema_open(keys, (uint32_t)dataset->path_columns.count));
    keys->count = 0;
    for (size_t i = 0; i < dataset->path_columns.count; i++) {
        uint32_t at = dataset->path_columns.items[i].field;
        const struct qres_field *field = &info->fields[at];

        (void)snprintf(prefix, sizeof prefix, "/%s=", field->name);
        if (merge->request.plan.partitioning != QRES_PARTITIONS_ALL &&
            strstr(lister->home, prefix) != NULL &&
            find_foreign_key(lister, info->paths, dataset->files.count,
                             prefix) == NULL) {
            continue;
        }
        RETURN_IF_ERROR(ARRAY_PUSH(&lister->key_fields, at));
        keys->fields[keys->count] = (struct qres_field){
            .name = keep_input_text(merge, field->name), .kind = field->kind};
        keys->types[keys->count++] =
            (struct qres_logical){.type = info->types[at].type,
                                  .scale = info->types[at].scale,
                                  .time_unit = info->types[at].time_unit};
    }
    return QRES_OK;
}

static int keep_key_values(const struct input_lister *lister, size_t file,
                           struct merge_input *input) {
    const struct qres_dataset_info *info = &lister->dataset->info;

    input->keys = calloc(lister->key_fields.count + 1, sizeof *input->keys);
    for (size_t i = 0; input->keys != NULL && i < lister->key_fields.count;
         i++) {
        uint32_t field = lister->key_fields.items[i];
        const struct batch_type type =
            batch_type_of(&info->fields[field], &info->types[field]);
        const struct qres_cells *row =
            dataset_path_value(lister->dataset, file, field);
        char text[BATCH_TEXT_SIZE] = "";
        struct series_value value;

        if (row == NULL) {
            continue;
        }
        value = batch_value_at(&type, row, 0);
        input->keys[i] =
            value.type != SERIES_STRING
                ? batch_schema_keep(&lister->merge->keys, text,
                                    batch_text_write(&type, &value, 0, text))
            : value.text.size == 0
                ? ""
                : batch_schema_keep(&lister->merge->keys, value.text.text,
                                    value.text.size);
    }
    return input->keys != NULL && !lister->merge->keys.lacks_memory
               ? QRES_OK
               : QRES_E_MEMORY;
}

/* ---- listings ----------------------------------------------------------- */

static void on_listing_failure(void *context, const struct qres_failure *what) {
    struct merge_job *merge = context;
    const char *path = keep_input_text(merge, what->file);

    merge->blamed = path != NULL ? path : merge->target;
    (void)fault_set(&merge->fault, (int)what->code, "%s", what->reason);
    merge->fault.has_offset = what->offset != UINT64_MAX;
    merge->fault.offset = what->offset;
}

static void on_listing_notice(void *context, const struct qres_error *what) {
    const struct merge_job *merge = context;

    merge->request.options.notice(merge->request.options.context, what);
}

static int on_listing_progress(void *context, uint64_t done, uint64_t total) {
    const struct merge_job *merge = context;

    return merge->request.options.progress(
        merge->request.options.context,
        merge->progress[1] != 0 ? merge->progress[0] : done,
        merge->progress[1] != 0 ? merge->progress[1] : total);
}

struct qres_options merge_relay_options(struct merge_job *merge) {
    struct qres_options options = merge->request.options;

    options.context = merge;
    options.failure = on_listing_failure;
    options.notice = options.notice != NULL ? on_listing_notice : NULL;
    options.progress = options.progress != NULL ? on_listing_progress : NULL;
    return options;
}

static int open_merged_dataset(struct input_lister *lister) {
    const struct merge_request *request = &lister->merge->request;
    struct qres_input *inputs = calloc(request->path_count + 1, sizeof *inputs);
    const struct qres_dataset_plan plan = {.inputs = inputs,
                                           .input_count = request->path_count,
                                           .partitioning =
                                               request->plan.partitioning};
    int result;

    if (inputs == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < request->path_count; i++) {
        inputs[i].path = request->paths[i];
    }
    result =
        qres_dataset_open_plan(&lister->dataset, &plan, &lister->options, NULL);
    free(inputs);
    return result;
}

static int add_dataset_inputs(struct input_lister *lister) {
    struct merge_job *merge = lister->merge;

    RETURN_IF_ERROR(open_merged_dataset(lister));
    RETURN_IF_ERROR(choose_stored_keys(lister));
    merge->inputs =
        calloc(lister->dataset->files.count + 1, sizeof *merge->inputs);
    RETURN_IF_ERROR(merge->inputs != NULL ? QRES_OK : QRES_E_MEMORY);
    for (size_t i = 0; i < lister->dataset->files.count; i++) {
        const struct dataset_file *file = &lister->dataset->files.items[i];
        size_t at = merge->input_count;

        RETURN_IF_ERROR(add_merge_input(merge, file->path, file->is_listed));
        if (merge->input_count != at) {
            merge->inputs[at].is_muted = true;
            RETURN_IF_ERROR(keep_key_values(lister, i, &merge->inputs[at]));
        }
    }
    merge->request.fields = merge->keys.fields;
    merge->request.types = merge->keys.types;
    merge->request.field_count = merge->keys.count;
    return QRES_OK;
}

/*
 * A dataset would skip a correction whose rows the first input also has, and
 * deleting their range would then lose them.
 */
static int add_corrections(struct input_lister *lister,
                           struct string_array *names) {
    struct merge_job *merge = lister->merge;
    const char *const *files;
    const char *keyed;

    QRES_ASSERT(merge->request.path_count != 0);
    for (size_t i = 0; i < merge->request.path_count; i++) {
        const char *const paths[] = {merge->request.paths[i], NULL};

        RETURN_IF_ERROR(
            dataset_list_names(paths, &lister->options, names, NULL));
    }
    files = (const char *const *)names->items;
    RETURN_IF_ERROR(add_merge_inputs(merge, files, names->count));
    keyed = find_foreign_key(lister, files + 1, names->count - 1, "/");
    merge->blamed = merge->target;
    if (keyed == NULL) {
        return QRES_OK;
    }
    return fault_set(&merge->fault, QRES_E_ARG,
                     "replacing would ignore the partition keys of %.80s; "
                     "merge into the whole directory, or turn partition keys "
                     "off",
                     keyed);
}

static int check_listing(struct merge_job *merge, const char *path,
                         bool is_first) {
    const struct qres_merge_plan *plan = &merge->request.plan;

    merge->blamed = path;
    merge->has_listing = true;
    if (merge->request.adds_columns_only ||
        (is_first && merge_corrects_rows(merge))) {
        return fault_set(
            &merge->fault, QRES_E_ARG,
            merge_corrects_rows(merge)
                ? "is a directory or a pattern; name one file, or a directory "
                  "without --output"
                : "is a directory or a pattern; name the one file to change");
    }
    if (is_first && plan->output == NULL) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "a directory or a pattern cannot be rewritten in "
                         "place, except to remove rows from a directory or to "
                         "compact it; name a "
                         "file with --output");
    }
    return QRES_OK;
}

static int list_merge_inputs(struct input_lister *lister,
                             struct string_array *names) {
    struct merge_job *merge = lister->merge;
    const struct merge_request *request = &merge->request;

    for (size_t i = 0; i < request->path_count; i++) {
        struct merge_input unused;

        RETURN_IF_ERROR(
            dataset_is_single(request->paths[i])
                ? examine_merge_input(merge, request->paths[i], &unused)
                : check_listing(merge, request->paths[i], i == 0));
    }
    find_target_home(lister);
    if (merge_corrects_rows(merge)) {
        return add_corrections(lister, names);
    }
    return merge->has_listing ||
                   request->plan.partitioning == QRES_PARTITIONS_ALL ||
                   (!request->adds_columns_only && request->path_count > 1 &&
                    find_foreign_key(lister, request->paths,
                                     request->path_count, "/") != NULL)
               ? add_dataset_inputs(lister)
               : add_merge_inputs(merge, request->paths, request->path_count);
}

int merge_list_inputs(struct merge_job *merge) {
    struct input_lister lister = {.merge = merge,
                                  .options = merge_relay_options(merge)};
    struct string_array names = {0};
    int result;

    if (merge_share_of(merge)->members != NULL) {
        return add_members(merge);
    }
    if (merge->request.share != NULL) {
        return add_merge_inputs(merge, merge->request.paths, 1);
    }
    lister.options.memory_max = 0; /* it limits the sort, not a row group */
    result = list_merge_inputs(&lister, &names);
    merge->listed_identity = merge_identify_inputs(merge);
    qres_dataset_close(lister.dataset);
    ARRAY_FREE(&lister.key_fields);
    string_array_free(&names);
    return result;
}

uint64_t merge_identify_inputs(const struct merge_job *merge) {
    uint64_t sum = 0;

    for (size_t i = 0; merge->has_listing && i < merge->input_count; i++) {
        sum += merge->inputs[i].is_target
                   ? 0
                   : dataset_identify(merge->inputs[i].path);
    }
    return sum;
}

/* ---- neighbours --------------------------------------------------------- */

static bool has_state_beside(const char *path, size_t size) {
    static const char *const names[] = {"wal",     "manifest", "arrivals",
                                        "cadence", "follow",   "watched"};
    struct platform_status status;

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (platform_stat(STATE_PATH("%.*s/%s", (int)size, path, names[i]),
                          &status) == 0 &&
            status.kind == PLATFORM_DIRECTORY) {
            return true;
        }
    }
    return false;
}

static bool is_recorded(const char *path) {
    char *real = platform_real_path(path);
    const char *full = STATE_PATH("%s/", real != NULL ? real : path);
    bool is_found = platform_exists(STATE_PATH("%sarchive", full)) &&
                    has_state_beside(full, strlen(full));

    for (const char *at = full; (at = strchr(at + 1, '/')) != NULL;) {
        is_found |= (strncmp(at, "/archive/", strlen("/archive/")) == 0 ||
                     strncmp(at, "/rollups/", strlen("/rollups/")) == 0) &&
                    has_state_beside(full, (size_t)(at - full));
    }
    free(real);
    return is_found;
}

int merge_refuse_recorded(struct merge_job *merge, const char *path) {
    return !is_recorded(path)
               ? QRES_OK
               : fault_set(&merge->fault, QRES_E_ARG,
                           "belongs to a recorder's state directory; delete "
                           "rows with InfluxQL's DELETE, or merge into a new "
                           "file with --output");
}

bool merge_are_in_one_table(const char *a, const char *b) {
    const char *ends[] = {platform_base_name(a), platform_base_name(b)};

    while (a < ends[0] && b < ends[1]) {
        size_t sizes[] = {strcspn(a, "/\\"), strcspn(b, "/\\")};
        size_t key = strcspn(a, "=");
        bool are_numbers = *a >= '0' && *a <= '9' && *b >= '0' && *b <= '9';

        if (!are_numbers &&
            strncmp(a, b, (key < sizes[0] ? key : sizes[0]) + 1) != 0) {
            return false;
        }
        a += sizes[0] + 1;
        b += sizes[1] + 1;
    }
    return a == ends[0] && b == ends[1];
}

/* Counts the further .qres files that readers of its directory also find. */
static size_t count_inputs_beside_target(const struct merge_job *merge,
                                         const char **first) {
    char *target = platform_real_path(merge->target);
    size_t count = 0;

    for (size_t i = merge->input_count; target != NULL && i-- != 0;) {
        const struct merge_input *input = &merge->inputs[i];
        char *real = input->is_stored && !input->is_target
                         ? platform_real_path(input->path)
                         : NULL;

        if (real != NULL && merge_are_in_one_table(target, real)) {
            *first = input->path;
            count++;
        }
        free(real);
    }
    free(target);
    return count;
}

/* A program names its files itself, so a second one is likely a correction. */
int merge_list_targets(struct merge_job *merge) {
    struct merge_request *request = &merge->request;
    const struct qres_merge_plan *plan = &request->plan;
    size_t common = SIZE_MAX;
    int result = QRES_OK;

    if (plan->range_action != QRES_RANGE_DELETE || plan->output != NULL ||
        plan->replaces != 0 || plan->undo == QRES_UNDO_DISCARD ||
        request->path_count < (request->is_command ? 2U : 3U)) {
        return QRES_OK;
    }
    for (size_t i = 0; result == QRES_OK && i < request->path_count; i++) {
        char *real =
            merge_survey(request->paths[i]).is_stored
                ? platform_use_slashes(platform_real_path(request->paths[i]))
                : NULL;

        result = real != NULL && (i == 0 || merge_are_in_one_table(
                                                merge->listed.items[0], real))
                     ? string_array_add(&merge->listed, real)
                     : QRES_E_FOUND;
        while (result == QRES_OK &&
               (common > strlen(real) || real[common - 1] != '/' ||
                strncmp(real, merge->listed.items[0], common) != 0) &&
               common != 1) {
            common = common > strlen(real) ? strlen(real) : common - 1;
        }
        free(real);
    }
    if (result != QRES_OK) {
        string_array_free(&merge->listed);
        return result == QRES_E_FOUND ? QRES_OK : result;
    }
    merge->root = string_copy(merge->listed.items[0], common);
    RETURN_IF_ERROR(merge->root != NULL ? QRES_OK : QRES_E_MEMORY);
    merge->target = merge->root;
    request->path_count = 1;
    return QRES_OK;
}

/* A directory of the request whose readers would find the target; or NULL. */
static const char *find_target_directory(const struct merge_job *merge) {
    const char *name = platform_base_name(merge->target);
    char *parent = platform_real_path(
        STATE_PATH("%.*s.", (int)(name - merge->target), merge->target));
    const char *found = NULL;

    for (size_t i = 0; parent != NULL && i < merge->request.path_count; i++) {
        char *real = platform_real_path(merge->request.paths[i]);
        size_t size = real != NULL ? strlen(real) : 0;

        if (real != NULL && strncmp(parent, real, size) == 0 &&
            (parent[size] == '\0' || parent[size] == '/') && name[0] != '.' &&
            strstr(parent + size, "/.") == NULL) {
            found = merge->request.paths[i];
        }
        free(real);
    }
    free(parent);
    return found;
}

int merge_check_neighbours(struct merge_job *merge) {
    const struct merge_request *request = &merge->request;
    const char *path = merge->has_listing ? find_target_directory(merge) : NULL;
    size_t count;

    if (request->plan.replaces != 0 || request->adds_columns_only) {
        return QRES_OK;
    }
    if (path != NULL) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "is in %.80s, whose readers would find the rows "
                         "twice; put it elsewhere, or accept that with --force",
                         path);
    }
    count = merge->is_in_place ? count_inputs_beside_target(merge, &path) : 0;
    /* What merge_list_targets has not accepted. */
    if (request->plan.range_action == QRES_RANGE_DELETE &&
        count > (request->is_command ? 0U : 1U)) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "would receive the rows of %.80s, which would keep "
                         "the deleted ones; name the directory to change "
                         "each of its files",
                         path);
    }
    /* A shell pattern gives that; the working directory is seldom a table. */
    if (count > 1 && request->is_command &&
        platform_base_name(merge->target) != merge->target) {
        return fault_set(&merge->fault, QRES_E_ARG,
                         "would repeat the rows of %.60s in their directory; "
                         "name the directory, write elsewhere with -o, or "
                         "accept that with --force",
                         path);
    }
    return QRES_OK;
}
