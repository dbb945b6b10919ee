/*
 * dataset_open.c: collects the schema, row groups and statistics of many files.
 *
 * Module: file/dataset; public header: qres-scan.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "file_dataset_private.h"
#include "files_row_time.h"
#include "file_wal.h"
#include "files_rows.h"
#include "header_cache.h"
#include "output_name.h"
#include "qres/hash.h"
#include "table_batch.h"
#include "text_time.h"

#define DATASET_OPEN_MAX 8 /* file descriptors */
/* Small files are read once and kept, in this fraction of memory_max. */
#define DATASET_CACHE_SHARE 16
#define SMALL_FILE_SIZE_MAX 131072
#define OPEN_ATTEMPTS_MAX   10
#define CHANGED_REFUSAL                                                        \
    "the file has changed since the table was opened; open the table again"

/* The state while the files of a dataset are examined. */
struct dataset_loader {
    struct qres_dataset *dataset;
    const struct qres_dataset_plan *plan;
    const struct dataset_member *members; /* of the preset */
    ARRAY(bool) used_types;     /* by offset in the hints' column_types */
    struct header_cache header; /* of the latest text table */
    uint64_t cache_size;        /* bytes that are left for small files */
    bool has_open_dates;        /* a file has given the notice about them */
    bool is_muted;              /* the files have already given their notices */
    struct fault *fault;
};

int dataset_fail(const struct qres_dataset *dataset, const char *path,
                 const struct fault *fault, struct qres_error *error) {
    const struct qres_file culprit = {.options = dataset->reporter.options,
                                      .blamed = path};

    return files_fail_at(&culprit, fault, error);
}

void dataset_warn(const struct qres_dataset *dataset, const char *path,
                  const char *format, ...) {
    const struct qres_file reporter = {.options = dataset->reporter.options,
                                       .blamed = path};
    struct qres_error notice;
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(notice.text, sizeof notice.text, format, arguments);
    va_end(arguments);
    files_notice(&reporter, notice.text);
}

int dataset_incomplete(struct qres_dataset *dataset, const char *path,
                       struct fault *fault, const char *format, ...) {
    const struct qres_file reporter = {.options = dataset->reporter.options,
                                       .blamed = path};
    char cause[sizeof fault->reason];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(cause, sizeof cause, format, arguments);
    va_end(arguments);
    if (files_incomplete(&reporter, fault, QRES_E_DATA, cause) != QRES_OK) {
        dataset->reporter.blamed =
            batch_schema_keep(&dataset->schema.strings, path, strlen(path));
    }
    return fault->result;
}

/* ---- files for a scan --------------------------------------------------- */

void dataset_mute(struct qres_options *options) {
    options->failure = NULL;
    options->notice = NULL;
    options->progress = NULL;
    options->threads = 0;
}

/* Of the first `count` names, because an append may add columns. */
static uint32_t checksum_names(const struct qres_file *file, uint64_t count) {
    uint32_t checksum = 0;

    for (uint64_t i = 0; i < count && i < file->info.field_count; i++) {
        const char *name = file->fields[i].name;

        checksum =
            qres_crc32c(checksum, (const uint8_t *)name, strlen(name) + 1);
    }
    return checksum;
}

static int refuse_path(void *context, const char *path) {
    (void)context;
    (void)path;
    return 1;
}

/* The working directory may have changed since the dataset was opened. */
static char *locate_file(char out[STATE_PATH_SIZE],
                         const struct qres_dataset *dataset,
                         const struct dataset_file *own, bool is_later) {
    return is_later && dataset_is_local(&own->input) &&
                   platform_root_size(own->path) == 0 &&
                   dataset->directory[0] != '\0'
               ? state_path(out, "%s/%s", dataset->directory, own->path)
               : state_path(out, "%s", own->path);
}

/*
 * Opens the file, or the previous version `kept` of it unless that is NULL. A
 * scan has no `loader`. The caller closes the file, also after an error.
 */
static struct qres_file *open_dataset_file(const struct qres_dataset *dataset,
                                           const struct dataset_file *own,
                                           const struct dataset_loader *loader,
                                           const char *kept,
                                           struct fault *fault) {
    static const struct header_cache none;
    const struct files_access access = {
        own->input.context,
        dataset->files.count > 1 ? SMALL_FILE_SIZE_MAX : 0,
        loader != NULL ? &loader->header : &none,
        dataset->selects_types,
        loader != NULL ? loader->used_types.items : NULL,
        own->is_listed || !dataset->is_confined ? &dataset->self->dialects
                                                : NULL};
    struct qres_options options = dataset->reporter.options;
    char path[STATE_PATH_SIZE];
    /* Only opening may call `authorize`; the memo keeps its answers. */
    int (*later)(void *, const char *) =
        dataset->is_confined ? refuse_path : NULL;
    struct qres_file *file;

    options.bytes = own->input.bytes;
    options.size = own->input.size;
    options.read = own->input.read;
    if (loader == NULL || loader->is_muted) {
        dataset_mute(&options);
    }
    (void)locate_file(path, dataset, own,
                      loader == NULL || dataset->is_reopened);
    file =
        files_open_member(kept != NULL ? kept : path, &options, &access, fault);
    if (fault->result == QRES_OK && kept != NULL && file->scope.path != NULL) {
        /* The directory of the file itself decides the dialect. */
        file->scope.path = file->absolute_path = strdup(path);
        (void)(file->scope.path != NULL || fault_memory(fault));
    }
    if (fault->result == QRES_OK) {
        file->scope.context = options.context;
        file->scope.authorize =
            loader != NULL ? loader->plan->authorize : later;
        (void)files_know(file, fault);
        file->scope.authorize = later;
    }
    return file;
}

/* Opens the version that a file had when the dataset was first opened. */
static struct qres_file *open_stamped_file(const struct qres_dataset *dataset,
                                           const struct dataset_file *own,
                                           const struct dataset_loader *loader,
                                           struct dataset_stamp stamp,
                                           struct fault *fault) {
    struct qres_file *file =
        open_dataset_file(dataset, own, loader, NULL, fault);
    bool is_found = fault->result == QRES_OK && dataset_has_stamp(file, stamp);
    char versions[STATE_PATH_SIZE];
    char path[STATE_PATH_SIZE];
    struct dir_list list = {0};

    if (!is_found && dataset_is_local(&own->input)) {
        (void)dir_list_open(
            &list, dataset_locate_versions(
                       versions, locate_file(path, dataset, own, true)));
    }
    for (size_t i = list.names.count; !is_found && i-- != 0;) {
        struct fault ignored = {0};
        struct qres_file *kept = open_dataset_file(
            dataset, own, loader,
            STATE_PATH("%s/%s", versions, list.names.items[i]), &ignored);

        is_found = ignored.result == QRES_OK && dataset_has_stamp(kept, stamp);
        qres_file_close(is_found ? file : kept);
        if (is_found) {
            file = kept;
            *fault = ignored;
        }
    }
    dir_list_close(&list);
    if (!is_found) {
        (void)fault_set(fault, QRES_E_DATA, CHANGED_REFUSAL);
    }
    return file;
}

static int reopen_dataset_file(const void *context, uint64_t index,
                               struct qres_file **file, struct fault *fault) {
    const struct qres_dataset *dataset = context;
    const struct dataset_file *own = &dataset->files.items[index];

    if (own->open != NULL) {
        *file = files_share(own->open);
        return QRES_OK;
    }
    *file = open_stamped_file(dataset, own, NULL, own->stamp, fault);
    RETURN_IF_ERROR(fault->result);
    if (checksum_names(*file, own->field_count) != own->names_checksum) {
        return fault_set(fault, QRES_E_DATA,
                         "the file has other columns than when it was opened; "
                         "open it again");
    }
    dataset_schema_apply(&dataset->schema, &own->columns, *file);
    return QRES_OK;
}

int qres_dataset_file(const struct qres_dataset *dataset, uint64_t index,
                      struct qres_file **file, struct qres_error *error) {
    struct qres_file *found = NULL;
    struct files_locale locale;
    struct fault fault = {0};

    if (index >= dataset->files.count) {
        (void)fault_set(&fault, QRES_E_ARG,
                        "invalid file index %llu: expected less than %zu",
                        (unsigned long long)index, dataset->files.count);
        return files_fail_at(&dataset->reporter, &fault, error);
    }
    files_enter(&locale);
    if (reopen_dataset_file(dataset, index, &found, &fault) == QRES_OK) {
        *file = found;
    } else {
        qres_file_close(found);
    }
    files_leave(&locale);
    return dataset_fail(dataset, dataset->info.paths[index], &fault, error);
}

int64_t qres_dataset_column(const struct qres_dataset *dataset, uint64_t index,
                            uint64_t field) {
    return index < dataset->files.count &&
                   field < dataset->files.items[index].columns.count
               ? (int64_t)dataset->files.items[index].columns.items[field] - 1
               : -1;
}

static struct scan_origin
locate_dataset_column(const void *context, uint64_t index, uint32_t field) {
    return (struct scan_origin){
        (uint32_t)qres_dataset_column(context, index, field),
        dataset_path_value(context, index, field)};
}

static struct qres_statistics summarize_constant(const struct batch_type *type,
                                                 const struct qres_cells *row) {
    struct series_value value = batch_value_at(type, row, 0);
    struct qres_scalar scalar = {.kind = type->kind};

    if (value.type == SERIES_FLOAT) {
        return statistics_unknown(); /* it may be NaN */
    }
    if (value.type == SERIES_STRING) {
        scalar.text = (const char *)value.text.text;
        scalar.size = value.text.size;
    } else {
        scalar.integer = value.integer;
    }
    return (struct qres_statistics){
        .has_bounds = 1, .min = scalar, .max = scalar, .may_have_values = 1};
}

static struct qres_statistics get_file_summary(const void *context,
                                               uint64_t index, uint32_t field) {
    const struct qres_dataset *dataset = context;
    const struct column_summary *stored = dataset->files.items[index].summaries;
    struct scan_origin origin = locate_dataset_column(context, index, field);
    struct batch_type type = batch_type_of(&dataset->info.fields[field],
                                           &dataset->info.types[field]);

    if (origin.column == UINT32_MAX) {
        return origin.constant != NULL
                   ? summarize_constant(&type, origin.constant)
                   : (struct qres_statistics){.may_have_nulls = 1};
    }
    return stored != NULL &&
                   batch_cast_keeps_scalars(&stored[origin.column].type, &type)
               ? stored[origin.column].statistics
               : statistics_unknown();
}

static uint32_t find_other_spelling(const void *context, const char *name) {
    const struct qres_dataset *dataset = context;
    const struct dataset_schema *schema = &dataset->schema;
    uint32_t at = column_union_find(&schema->names, qres_cell_of(name),
                                    NAMES_IGNORE_CASE);

    return at != COLUMN_NONE && schema->traits.items[at].spelling.text != NULL
               ? at
               : schema->names.count;
}

struct scan_table dataset_table(const struct qres_dataset *dataset) {
    return (struct scan_table){.fields = dataset->info.fields,
                               .types = dataset->info.types,
                               .field_count = dataset->schema.names.count,
                               .groups = dataset->info.groups,
                               .group_count = dataset->info.group_count,
                               .open_file = reopen_dataset_file,
                               .summarize = get_file_summary,
                               .locate = locate_dataset_column,
                               .find_alias = find_other_spelling,
                               .context = dataset,
                               .options = &dataset->reporter.options};
}

/* ---- examining a file --------------------------------------------------- */

static int summarize_group(struct qres_rows *rows,
                           const struct qres_row_group *group,
                           struct column_summary *summaries,
                           struct fault *fault) {
    for (uint32_t i = 0; i < rows->columns.count; i++) {
        struct qres_statistics statistics;

        RETURN_IF_ERROR(
            files_rows_statistics(rows, i, group, &statistics, fault));
        statistics_merge(&summaries[i].statistics, &statistics);
        summaries[i].type = batch_type_of(&rows->fields[i], &rows->types[i]);
    }
    return QRES_OK;
}

static int summarize_file(const struct qres_dataset *dataset,
                          struct dataset_file *file, struct fault *fault) {
    const struct page_directory *directory;
    struct qres_rows *rows;
    int result = files_directory(file->open, &directory, fault);

    if (result != QRES_OK || directory->groups.count == 0 ||
        file->open->printer.spelled.how.is_incomplete) {
        return result;
    }
    result = files_rows_open(file->open, NULL, false, &rows, fault);
    if (result == QRES_OK) {
        rows->job.directory = directory;
        file->summaries =
            calloc(rows->columns.count + 1u, sizeof *file->summaries);
        result = file->summaries != NULL ? QRES_OK : QRES_E_MEMORY;
    }
    for (uint64_t i = file->first_group;
         i < file->end_group && result == QRES_OK; i++) {
        result = summarize_group(rows, &dataset->groups.items[i],
                                 file->summaries, fault);
    }
    qres_rows_close(rows);
    return result;
}

static int list_file_groups(struct dataset_loader *loader, size_t number) {
    struct qres_dataset *dataset = loader->dataset;
    struct dataset_file *file = &dataset->files.items[number];
    const struct qres_info *info = &file->open->info;
    const struct group_index *index = &file->open->printer.index;

    /* JSON settings are skipped later; if they are not, a scan refuses them. */
    if (!file->open->printer.spelled.how.is_incomplete ||
        !file->may_be_side_file || file->open->printer.times.key.count != 0) {
        RETURN_IF_ERROR(files_check_end(file->open, loader->fault));
    }
    if (info->field_count == 0 && index->places.count != 0) {
        return fault_set(loader->fault, QRES_E_ARG,
                         "the file is not a table; remove it from the list");
    }
    file->first_group = dataset->groups.count;
    for (size_t i = 0; i < index->places.count; i++) {
        const struct qres_row_group group = {
            number, index->places.items[i].first_row,
            index->places.items[i].group.row_count};

        RETURN_IF_ERROR(ARRAY_PUSH(&dataset->groups, group));
        dataset->info.row_count += group.row_count;
    }
    file->end_group = dataset->groups.count;
    return QRES_OK;
}

/* Leaves out the rows that were appended since the dataset was first opened. */
static int restore_dataset_file(struct dataset_loader *loader, size_t index) {
    struct qres_dataset *dataset = loader->dataset;
    struct dataset_file *file = &dataset->files.items[index];
    const struct dataset_member *member = &loader->members[index];
    uint64_t count = dataset_member_at(dataset, index).row_count;

    if (count < member->row_count ||
        checksum_names(file->open, member->field_count) !=
            member->names_checksum) {
        return fault_set(loader->fault, QRES_E_DATA, CHANGED_REFUSAL);
    }
    dataset->info.row_count -= count - member->row_count;
    for (count -= member->row_count; count != 0;) {
        uint64_t *last = &dataset->groups.items[file->end_group - 1].row_count;
        uint64_t removed = count < *last ? count : *last;

        count -= removed;
        *last -= removed;
        file->end_group -= *last == 0;
    }
    dataset->groups.count = (size_t)file->end_group;
    return QRES_OK;
}

static const struct time_key *row_time_key(const struct qres_file *file) {
    return file->printer.typed_times.key.count != 0
               ? &file->printer.typed_times.key
               : &file->printer.times.key;
}

/* Each file keeps its row times, even if it has the column that others use. */
static void note_time_columns(struct qres_dataset *dataset,
                              const struct qres_file *file) {
    const struct printer *printer = &file->printer;
    const struct time_key *key = row_time_key(file);
    char *first = dataset->time_names[0];
    struct time_key usual = {0};

    if (key->count == 0 || file->info.row_count == 0 ||
        dataset->time_names[1][0] != '\0') {
        return;
    }
    if (first[0] == '\0') {
        time_key_name(key, &printer->reader.schema, first,
                      sizeof dataset->time_names[0]);
    } else if (time_key_parse(&usual, &(struct time_choice){.columns = first},
                              &printer->reader.schema,
                              (uint32_t)file->info.field_count,
                              &(struct fault){0}) == QRES_OK &&
               !time_key_same_columns(&usual, key)) {
        size_t size = strlen(file->name) + 1;
        size_t kept = size < sizeof dataset->other_time_path
                          ? size
                          : sizeof dataset->other_time_path;

        time_key_name(key, &printer->reader.schema, dataset->time_names[1],
                      sizeof dataset->time_names[1]);
        memcpy(dataset->other_time_path, file->name + size - kept, kept);
    }
}

/* Keeps the file for scans, or closes it and keeps only its statistics. */
static int keep_or_close(struct dataset_loader *loader, size_t index) {
    struct qres_dataset *dataset = loader->dataset;
    struct dataset_file *file = &dataset->files.items[index];
    uint64_t size = files_cached_size(file->open);
    int result;

    dataset_mute(&file->open->options);
    if (size <= loader->cache_size) {
        loader->cache_size -= size;
        file->open->is_one_of_many = dataset->files.count > DATASET_OPEN_MAX;
        return QRES_OK;
    }
    /* The last files stay open, because a recorder may change them. */
    if (dataset->files.count - index <= DATASET_OPEN_MAX) {
        return QRES_OK;
    }
    result = summarize_file(dataset, file, loader->fault);
    qres_file_close(file->open);
    file->open = NULL;
    return result;
}

static int examine_file(struct dataset_loader *loader, size_t index) {
    struct qres_dataset *dataset = loader->dataset;
    struct dataset_file *file = &dataset->files.items[index];
    const struct time_key *time = row_time_key(file->open);
    bool is_alone = dataset->files.count == 1;

    RETURN_IF_ERROR(list_file_groups(loader, index));
    if (loader->members != NULL) {
        RETURN_IF_ERROR(restore_dataset_file(loader, index));
    }
    RETURN_IF_ERROR(dataset_schema_add(&dataset->schema, file->open, is_alone,
                                       &file->columns, loader->fault));
    if (!dataset->schema.is_fixed && !loader->has_open_dates) {
        loader->has_open_dates = file->open->printer.ambiguous[0].count != 0;
        if (is_alone || loader->has_open_dates) {
            files_dates_notify(file->open, &file->open->printer);
        }
    }
    dataset->has_named_zone |=
        file->open->printer.source.kind == SOURCE_TYPED &&
        files_find_zone(file->open, (char[FILES_ZONE_SIZE]){0});
    note_time_columns(dataset, file->open);
    header_cache_update(&loader->header, &file->open->qres,
                        &file->open->printer.meanings.known);
    file->is_text = file->open->is_foreign;
    file->is_typed = file->open->printer.source.kind == SOURCE_TYPED;
    file->lacks_header = !is_alone && dataset_lacks_header(file->open);
    file->may_be_side_file &= !file->is_typed;
    file->time_column = time->count != 0 ? time->columns[0] + 1 : 0;
    file->field_count = file->open->info.field_count;
    file->names_checksum = checksum_names(file->open, file->field_count);
    file->stamp = dataset_stamp_of(file->open);
    file->layout = dataset_checksum_layout(file->open);
    return keep_or_close(loader, index);
}

static int examine_files(struct dataset_loader *loader) {
    struct qres_dataset *dataset = loader->dataset;
    const struct qres_options *options = &dataset->reporter.options;
    const struct progress progress = {options->progress, options->context};
    struct fault *fault = loader->fault;

    for (size_t i = 0; i < dataset->files.count; i++) {
        struct dataset_file *file = &dataset->files.items[i];

        dataset->reporter.blamed = file->path;
        RETURN_IF_ERROR(
            progress_tell(&progress, i, dataset->files.count, fault));
        file->open =
            loader->members != NULL
                ? open_stamped_file(dataset, file, loader,
                                    loader->members[i].stamp, fault)
                : open_dataset_file(dataset, file, loader, NULL, fault);
        if (fault->result != QRES_OK) {
            if (file->open != NULL && file->open->blamed != NULL) {
                dataset->reporter.blamed = file->open->blamed;
            }
            return fault->result;
        }
        RETURN_IF_ERROR(examine_file(loader, i));
    }
    dataset->reporter.blamed = NULL;
    return QRES_OK;
}

/* Each declared type must apply to some file, to reveal a misspelt name. */
static int examine_with_types(struct dataset_loader *loader) {
    struct qres_dataset *dataset = loader->dataset;
    const char *text = dataset->hints.column_types;
    size_t end;
    int result;

    dataset->selects_types |=
        dataset->files.count > 1 || dataset->schema.is_fixed;
    if (text == NULL || !dataset->selects_types || loader->is_muted) {
        return examine_files(loader);
    }
    end = strlen(text) + 1;
    RETURN_IF_ERROR(ARRAY_PAD(&loader->used_types, end));
    result = examine_files(loader);
    for (size_t at = 0, size; at < end && result == QRES_OK; at += size + 1) {
        size = column_types_item_size(text + at);
        if (!loader->used_types.items[at]) {
            result = fault_set(
                loader->fault, QRES_E_ARG,
                "--column-types: unknown column or type in '%.*s'; expected a "
                "column of a text table and a type, such as count=integer",
                size < 60 ? (int)size : 60, text + at);
        }
    }
    ARRAY_FREE(&loader->used_types);
    return result;
}

/* ---- the dataset -------------------------------------------------------- */

static void forget_member(struct dataset_file *file) {
    qres_file_close(file->open);
    free(file->summaries);
    ARRAY_FREE(&file->columns);
    *file = (struct dataset_file){.path = file->path,
                                  .input = file->input,
                                  .is_listed = file->is_listed,
                                  .is_skipped = file->is_skipped,
                                  .may_be_side_file = file->may_be_side_file};
}

size_t dataset_drop_files(struct qres_dataset *dataset) {
    size_t count = dataset->files.count;

    dataset->files.count = 0;
    for (size_t i = 0; i < count; i++) {
        struct dataset_file file = dataset->files.items[i];

        if (file.is_dropped) {
            forget_member(&file);
            free(file.path);
        } else {
            dataset->files.items[dataset->files.count++] = file;
        }
    }
    return count - dataset->files.count;
}

/* Leaves only the list of files. */
static void forget_table(struct qres_dataset *dataset) {
    for (size_t i = 0; i < dataset->files.count; i++) {
        forget_member(&dataset->files.items[i]);
    }
    ARRAY_FREE(&dataset->paths);
    ARRAY_FREE(&dataset->groups);
    dataset_free_path_columns(dataset);
    dataset_schema_clear(&dataset->schema);
    memset(&dataset->info, 0, sizeof dataset->info);
    memset(dataset->time_names, 0, sizeof dataset->time_names);
}

static int build_table(struct dataset_loader *loader) {
    struct qres_dataset *dataset = loader->dataset;
    struct dataset_schema *schema = &dataset->schema;
    int result;

    do {
        if (!schema->is_fixed) {
            forget_table(dataset);
        }
        loader->cache_size =
            dataset->reporter.options.memory_max / DATASET_CACHE_SHARE;
        result = examine_with_types(loader);
        header_cache_free(&loader->header);
        RETURN_IF_ERROR(result);
        loader->is_muted = true;
    } while (schema->is_stale);
    if (!schema->is_fixed) {
        dataset_schema_finish(schema);
    }
    dataset->stored_count = schema->names.count;
    RETURN_IF_ERROR(
        dataset_add_path_columns(dataset, loader->plan, loader->fault));
    for (size_t i = 0; i < dataset->files.count; i++) {
        struct dataset_file *file = &dataset->files.items[i];

        RETURN_IF_ERROR(ARRAY_PUSH(&dataset->paths, file->path));
        if (file->open != NULL) {
            dataset_schema_apply(schema, &file->columns, file->open);
        }
    }
    dataset->info = (struct qres_dataset_info){
        schema->fields.items,  schema->types.items,    schema->names.count,
        dataset->paths.items,  dataset->paths.count,   dataset->groups.items,
        dataset->groups.count, dataset->info.row_count};
    return QRES_OK;
}

static int refuse_skipped(struct qres_dataset *dataset, const char *path,
                          struct fault *fault) {
    return dataset_incomplete(
        dataset, path, fault,
        "holds rows, but a directory skips it by name; %s",
        dataset_skipped_remedy(path));
}

/*
 * Refuses the skipped files that hold rows. Text instead joins the files of a
 * table, so that the search for repeats can show it to be a copy.
 */
static int check_skipped_files(struct qres_dataset *dataset, bool has_table,
                               struct fault *fault) {
    for (size_t i = 0; i < dataset->skipped.count; i++) {
        struct dataset_file *file = &dataset->skipped.items[i];
        const struct qres_input input = dataset_input_of(file);

        if (!dataset_holds_rows(&input, has_table ? dataset : NULL)) {
            continue;
        }
        if (!has_table || dataset->reporter.options.only_qres != 0 ||
            path_has_extension(file->path, ".qres " COLUMNAR_EXTENSIONS
                                           " " PACKED_EXTENSIONS)) {
            RETURN_IF_ERROR(refuse_skipped(dataset, file->path, fault));
        } else {
            RETURN_IF_ERROR(ARRAY_PUSH(&dataset->files, *file));
            file->path = NULL;
        }
    }
    return QRES_OK;
}

static int load_dataset(struct qres_dataset *dataset,
                        const struct qres_dataset_plan *plan,
                        const struct dataset_preset *preset,
                        struct fault *fault) {
    struct dataset_loader loader = {.dataset = dataset,
                                    .plan = plan,
                                    .members =
                                        preset != NULL ? preset->members : NULL,
                                    .is_muted = dataset->is_reopened,
                                    .fault = fault};
    size_t count;

    RETURN_IF_ERROR(build_table(&loader));
    if (dataset->is_reopened) {
        return dataset->schema.is_fixed ? QRES_OK
                                        : dataset_schema_report(dataset);
    }
    count = dataset->files.count;
    RETURN_IF_ERROR(check_skipped_files(dataset, true, fault));
    if (dataset->files.count != count) {
        RETURN_IF_ERROR(build_table(&loader));
    }
    RETURN_IF_ERROR(dataset_find_repeats(
        dataset, dataset->schema.names.count - (plan->filename != NULL),
        fault));
    for (size_t i = count; i < dataset->files.count; i++) {
        struct dataset_file *file = &dataset->files.items[i];

        if (!file->is_dropped) {
            file->is_dropped = true;
            RETURN_IF_ERROR(refuse_skipped(dataset, file->path, fault));
        }
    }
    RETURN_IF_ERROR(dataset_find_other_tables(dataset, fault));
    if (dataset_drop_files(dataset) != 0) {
        RETURN_IF_ERROR(build_table(&loader));
    }
    return dataset_schema_report(dataset);
}

static int keep_dataset_options(struct qres_dataset *dataset,
                                struct fault *fault) {
    struct qres_options *options = &dataset->reporter.options;
    struct batch_schema *strings = &dataset->schema.strings;
    const char **texts[] = {
        &options->time,           &options->time_format,
        &options->prior,          &dataset->hints.header,
        &dataset->hints.encoding, &dataset->hints.column_types};

    if (options->bytes != NULL || options->read != NULL) {
        return fault_set(
            fault, QRES_E_ARG,
            "options: bytes and read must be NULL; set them in a qres_input");
    }
    if (options->hints != NULL) {
        dataset->hints = *options->hints;
        options->hints = &dataset->hints;
    }
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (*texts[i] != NULL) {
            *texts[i] =
                batch_schema_keep(strings, *texts[i], strlen(*texts[i]));
        }
    }
    if (options->memory_max == 0) {
        options->memory_max = FILES_MEMORY_DEFAULT;
    }
    return strings->lacks_memory ? fault_code(fault, QRES_E_MEMORY) : QRES_OK;
}

static int check_dataset_plan(const struct qres_dataset_plan *plan,
                              struct fault *fault) {
    static const struct qres_dataset_plan zeroed;

    if (plan == NULL || plan->inputs == NULL || plan->input_count == 0) {
        return fault_set(fault, QRES_E_ARG, "the list of paths is empty");
    }
    if (plan->partitioning > QRES_PARTITIONS_ALL ||
        memcmp(plan->later, zeroed.later, sizeof plan->later) != 0) {
        return fault_set(fault, QRES_E_ARG,
                         "plan: partitioning must be 0 to 2, and the "
                         "reserved field 'later' 0");
    }
    for (uint64_t i = 0; i < plan->input_count; i++) {
        const struct qres_input *input = &plan->inputs[i];

        if (input->path == NULL ||
            (input->listed_in != NULL && dataset_is_local(input)) ||
            memcmp(input->later, zeroed.later, sizeof input->later) != 0) {
            return fault_set(fault, QRES_E_ARG,
                             "input %llu: path is required, listed_in requires "
                             "bytes or read, and 'later' must be 0",
                             (unsigned long long)i);
        }
    }
    return QRES_OK;
}

struct dataset_preset dataset_preset_of(const struct qres_dataset *dataset) {
    return (struct dataset_preset){
        dataset->info.fields,   dataset->info.types, dataset->info.field_count,
        dataset->root,          dataset->directory,  NULL,
        dataset->refusals.items};
}

static int adopt_preset(struct qres_dataset *dataset,
                        const struct dataset_preset *preset) {
    dataset->is_reopened = true;
    dataset->schema.is_fixed = preset->field_count != 0;
    (void)snprintf(dataset->root, sizeof dataset->root, "%s", preset->root);
    (void)snprintf(dataset->directory, sizeof dataset->directory, "%s",
                   preset->directory);
    for (uint64_t i = 0; i < preset->field_count; i++) {
        RETURN_IF_ERROR(dataset_schema_append(
            &dataset->schema, &preset->fields[i], &preset->types[i]));
        RETURN_IF_ERROR(dataset_add_refusal(
            dataset, preset->refusals != NULL ? preset->refusals[i] : NULL));
    }
    return QRES_OK;
}

static int list_dataset(struct qres_dataset *dataset,
                        const struct qres_dataset_plan *plan,
                        const struct dataset_preset *preset,
                        struct fault *fault) {
    const char *first;
    const char *last;

    RETURN_IF_ERROR(keep_dataset_options(dataset, fault));
    RETURN_IF_ERROR(check_dataset_plan(plan, fault));
    dataset->is_confined = plan->authorize != NULL;
    if (preset != NULL) {
        RETURN_IF_ERROR(adopt_preset(dataset, preset));
    } else {
        char *current = platform_current_directory();

        if (current == NULL ||
            (size_t)snprintf(dataset->directory, sizeof dataset->directory,
                             "%s", current) >= sizeof dataset->directory) {
            dataset->directory[0] = '\0';
        }
        free(current);
    }
    first = dataset_place(&plan->inputs[0]);
    last = dataset_place(&plan->inputs[plan->input_count - 1]);
    dataset->reporter.name =
        strdup(strcmp(first, last) == 0 ? first : "dataset");
    return dataset->reporter.name != NULL ? dataset_list(dataset, plan, fault)
                                          : QRES_E_MEMORY;
}

/* NULL without memory. */
static struct qres_dataset *
allocate_dataset(const struct qres_options *options) {
    struct qres_dataset *made = calloc(1, sizeof *made);

    if (made == NULL) {
        return NULL;
    }
    atomic_init(&made->users, 1);
    dialect_memo_open(&made->dialects);
    made->self = made;
    made->reporter.self = &made->reporter;
    made->reporter.blamed = "dataset";
    if (options != NULL) {
        made->reporter.options = *options;
    }
    return made;
}

static int make_dataset(struct qres_dataset **dataset,
                        const struct qres_dataset_plan *plan,
                        const struct qres_options *options,
                        const struct dataset_preset *preset, bool only_lists,
                        struct qres_error *error) {
    struct qres_dataset *made = NULL;
    struct files_locale locale;
    struct fault fault = {0};
    size_t new_files = 0;
    bool is_torn = true;

    for (unsigned i = 0; is_torn && i < OPEN_ATTEMPTS_MAX; i++) {
        qres_dataset_close(made);
        made = allocate_dataset(options);
        if (made == NULL) {
            return files_fail_early(options, error);
        }
        fault = (struct fault){0};
        files_enter(&locale);
        if (fault_code(&fault, list_dataset(made, plan, preset, &fault)) ==
            QRES_OK) {
            (void)fault_code(
                &fault, only_lists ? check_skipped_files(made, false, &fault)
                                   : load_dataset(made, plan, preset, &fault));
        }
        files_leave(&locale);
        is_torn =
            fault.result != QRES_E_CANCEL && dataset_is_torn(made, &new_files);
    }
    if (is_torn) {
        (void)fault_set(
            &fault, QRES_E_IO,
            "files were replaced during each of %d attempts to "
            "open them; retry when the directory changes less often",
            OPEN_ATTEMPTS_MAX);
    }
    if (fault.result != QRES_OK) {
        (void)files_fail_at(&made->reporter, &fault, error);
        qres_dataset_close(made);
        return fault.result;
    }
    *dataset = made;
    return QRES_OK;
}

static int make_from_paths(struct qres_dataset **dataset,
                           const char *const *paths,
                           const struct qres_options *options, bool only_lists,
                           struct qres_error *error) {
    struct qres_dataset_plan plan = {0};
    ARRAY(struct qres_input) inputs = {0};
    int result = QRES_OK;

    for (; paths != NULL && *paths != NULL && result == QRES_OK; paths++) {
        result = ARRAY_PUSH(&inputs, (struct qres_input){.path = *paths});
    }
    plan.inputs = inputs.items;
    plan.input_count = inputs.count;
    result = result == QRES_OK ? make_dataset(dataset, &plan, options, NULL,
                                              only_lists, error)
                               : files_fail_early(options, error);
    ARRAY_FREE(&inputs);
    return result;
}

int dataset_open_preset(struct qres_dataset **dataset,
                        const struct qres_dataset_plan *plan,
                        const struct qres_options *options,
                        const struct dataset_preset *preset,
                        struct qres_error *error) {
    return make_dataset(dataset, plan, options, preset, false, error);
}

int qres_dataset_open_plan(struct qres_dataset **dataset,
                           const struct qres_dataset_plan *plan,
                           const struct qres_options *options,
                           struct qres_error *error) {
    return make_dataset(dataset, plan, options, NULL, false, error);
}

int qres_dataset_open(struct qres_dataset **dataset, const char *const *paths,
                      const struct qres_options *options,
                      struct qres_error *error) {
    return make_from_paths(dataset, paths, options, false, error);
}

int dataset_open_listing(struct qres_dataset **dataset,
                         const char *const *paths,
                         const struct qres_options *options,
                         struct qres_error *error) {
    return make_from_paths(dataset, paths, options, true, error);
}

int dataset_list_names(const char *const *paths,
                       const struct qres_options *options,
                       struct string_array *names, struct qres_error *error) {
    struct qres_dataset *dataset = NULL;
    int result = dataset_open_listing(&dataset, paths, options, error);

    for (size_t i = 0;
         dataset != NULL && i < dataset->files.count && result == QRES_OK;
         i++) {
        if (string_array_add(names, dataset->files.items[i].path) != QRES_OK) {
            result = files_fail_early(options, error);
        }
    }
    qres_dataset_close(dataset);
    return result;
}

const struct qres_dataset_info *
qres_dataset_describe(const struct qres_dataset *dataset) {
    return &dataset->info;
}

void qres_dataset_close(struct qres_dataset *dataset) {
    if (dataset == NULL || atomic_fetch_sub(&dataset->users, 1) != 1) {
        return;
    }
    forget_table(dataset);
    for (size_t i = 0; i < dataset->files.count; i++) {
        free(dataset->files.items[i].path);
    }
    for (size_t i = 0; i < dataset->skipped.count; i++) {
        free(dataset->skipped.items[i].path);
    }
    ARRAY_FREE(&dataset->files);
    ARRAY_FREE(&dataset->skipped);
    ARRAY_FREE(&dataset->refusals);
    string_array_free(&dataset->copies);
    string_array_free(&dataset->identified);
    ARRAY_FREE(&dataset->identities);
    free(dataset->reporter.name);
    dataset_schema_free(&dataset->schema);
    dialect_memo_close(&dataset->dialects);
    free(dataset);
}
