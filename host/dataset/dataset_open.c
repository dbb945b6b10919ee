/*
 * dataset_open.c: collects the schema, row groups and statistics of many files.
 *
 * Module: dataset; public header: qres-scan.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "batch_cast.h"
#include "dataset.h"
#include "dataset_times.h"
#include "date_order.h"
#include "files_dates.h"
#include "qres/hash.h"

int dataset_fail(const struct qres_dataset *dataset, const char *path,
                 const struct fault *fault, struct qres_error *error) {
    const struct qres_file culprit = {.options = dataset->reporter.options,
                                      .blamed = path};

    return files_fail_at(&culprit, fault, error);
}

/* ---- files for a scan --------------------------------------------------- */

static void mute_callbacks(struct qres_options *options) {
    options->notice = NULL;
    options->progress = NULL;
    options->threads = 0;
}

static uint32_t checksum_names(const struct qres_file *file) {
    uint32_t checksum = 0;

    for (uint64_t i = 0; i < file->info.field_count; i++) {
        const char *name = file->fields[i].name;

        checksum =
            qres_crc32c(checksum, (const uint8_t *)name, strlen(name) + 1);
    }
    return checksum;
}

static int reopen_dataset_file(const void *context, uint64_t index,
                               struct qres_file **file, struct fault *fault) {
    const struct qres_dataset *dataset = context;
    const struct dataset_file *own = &dataset->files[index];
    struct qres_options options = dataset->reporter.options;
    const char *path = dataset->info.paths[index];
    char absolute[2 * DATASET_PATH_SIZE];

    if (own->open != NULL) {
        *file = files_share(own->open);
        return QRES_OK;
    }
    mute_callbacks(&options);
    if (path[0] != '/' && dataset->directory[0] != '\0') {
        (void)snprintf(absolute, sizeof absolute, "%s/%s", dataset->directory,
                       path);
        path = absolute;
    }
    *file = files_open(path, &options, fault);
    if (fault->result != QRES_OK) {
        return fault->result;
    }
    if (own->has_ambiguous_dates) {
        files_dates_apply(*file, dataset->date_order);
    }
    if (files_know(*file, fault) == QRES_OK &&
        checksum_names(*file) != own->names_checksum) {
        return fault_set(fault, QRES_E_DATA,
                         "the file has other columns than when it was opened; "
                         "open it again");
    }
    return fault->result;
}

static struct qres_statistics get_file_summary(const void *context,
                                               uint64_t index, uint32_t field) {
    const struct qres_dataset *dataset = context;
    const struct dataset_file *file = &dataset->files[index];
    struct batch_type type = batch_type_of(&dataset->info.fields[field],
                                           &dataset->info.types[field]);

    if (file->summaries == NULL) {
        return statistics_unknown();
    }
    if (field >= file->summary_count || !file->summaries[field].is_present) {
        return (struct qres_statistics){.may_have_nulls = 1};
    }
    return batch_cast_keeps_scalars(&file->summaries[field].type, &type)
               ? file->summaries[field].statistics
               : statistics_unknown();
}

struct scan_table dataset_table(const struct qres_dataset *dataset) {
    return (struct scan_table){.fields = dataset->info.fields,
                               .types = dataset->info.types,
                               .field_count = dataset->schema.count,
                               .groups = dataset->info.groups,
                               .group_count = dataset->info.group_count,
                               .open_file = reopen_dataset_file,
                               .summarize = get_file_summary,
                               .context = dataset,
                               .options = &dataset->reporter.options};
}

/* ---- examining a file --------------------------------------------------- */

static int summarize_group(const struct dataset_schema *schema,
                           struct qres_rows *rows,
                           const struct group_place *place,
                           struct column_summary *summaries,
                           struct fault *fault) {
    const struct qres_row_group group = {0, place->first_row,
                                         place->group.row_count};
    int result = QRES_OK;

    for (uint32_t i = 0; i < rows->columns.count && result == QRES_OK; i++) {
        struct column_summary *summary =
            &summaries[scan_find_field((void *)schema->fields.data,
                                       schema->count, rows->fields[i].name, i)];
        struct qres_statistics statistics;

        result = files_rows_statistics(rows, i, &group, &statistics, fault);
        statistics_merge(&summary->statistics, &statistics);
        summary->type = batch_type_of(&rows->fields[i], &rows->types[i]);
        summary->is_present = true;
    }
    return result;
}

static int summarize_file(const struct dataset_schema *schema,
                          struct dataset_file *file, struct fault *fault) {
    const struct group_index *index = &file->open->printer.index;
    struct qres_rows *rows;
    int result = files_rows_open(file->open, NULL, false, &rows, fault);

    if (result == QRES_OK) {
        result = files_directory(file->open, &rows->job.directory, fault);
    }
    if (result == QRES_OK && rows->job.directory->groups.count != 0) {
        file->summary_count = schema->count;
        file->summaries = calloc(schema->count + 1u, sizeof *file->summaries);
        result = file->summaries != NULL ? QRES_OK : QRES_E_MEMORY;
        for (size_t i = 0; i < index->places.count && result == QRES_OK; i++) {
            result = summarize_group(schema, rows, &index->places.items[i],
                                     file->summaries, fault);
        }
    }
    qres_rows_close(rows);
    return fault_code(fault, result);
}

static int list_file_groups(struct qres_dataset *dataset, uint64_t file,
                            struct fault *fault) {
    const struct qres_file *open = dataset->files[file].open;
    const struct group_index *index = &open->printer.index;
    int result = QRES_OK;

    if (!index->is_complete) {
        return fault_at(fault, QRES_E_END, index->end,
                        "truncated file: no further complete chunk");
    }
    if (open->info.field_count == 0 && index->places.count != 0) {
        return fault_set(fault, QRES_E_ARG,
                         "the file is not a table; remove it from the list");
    }
    for (size_t i = 0; i < index->places.count && result == QRES_OK; i++) {
        const struct qres_row_group group = {
            file, index->places.items[i].first_row,
            index->places.items[i].group.row_count};

        result = qres_buffer_put(&dataset->groups, &group, sizeof group);
        dataset->info.group_count++;
        dataset->info.row_count += group.row_count;
    }
    return fault_code(fault, result);
}

static void note_time_zone(struct qres_dataset *dataset,
                           const struct qres_file *file) {
    const struct qres_field *field = dataset_time_field(file);
    struct batch_schema *strings = &dataset->schema.strings;

    if (dataset->zone == NULL && field != NULL &&
        dataset_zone_is_named(field->zone)) {
        dataset->zoned_column =
            batch_schema_keep(strings, field->name, strlen(field->name));
        dataset->zone =
            dataset->zoned_column != NULL
                ? batch_schema_keep(strings, field->zone, strlen(field->zone))
                : NULL;
    }
}

static int examine_file(struct qres_dataset *dataset, uint64_t index,
                        struct files_dates *dates, struct fault *fault) {
    struct dataset_file *file = &dataset->files[index];

    file->open = files_open(dataset->info.paths[index],
                            &dataset->reporter.options, fault);
    if (fault->result != QRES_OK || files_know(file->open, fault) != QRES_OK ||
        list_file_groups(dataset, index, fault) != QRES_OK ||
        dataset_schema_add(&dataset->schema, file->open,
                           dataset->info.file_count == 1, fault) != QRES_OK) {
        return fault->result;
    }
    if (dataset->info.file_count == 1) {
        files_dates_notify(file->open, &file->open->printer);
    } else if (qres_date_order(file->open->printer.times.key.format) !=
               QRES_ORDER_NONE) {
        file->has_ambiguous_dates = files_dates_add(dates, file->open);
    }
    note_time_zone(dataset, file->open);
    file->names_checksum = checksum_names(file->open);
    mute_callbacks(&file->open->options);
    /* The last files stay open, because a recorder may change them. */
    if (!file->has_ambiguous_dates) {
        if (dataset->info.file_count - index <= DATASET_OPEN_MAX) {
            return QRES_OK;
        }
        (void)summarize_file(&dataset->schema, file, fault);
    }
    qres_file_close(file->open);
    file->open = NULL;
    return fault->result;
}

static int examine_files(struct qres_dataset *dataset, const char **culprit,
                         struct fault *fault) {
    const struct qres_options *options = &dataset->reporter.options;
    const struct progress progress = {options->progress, options->context};
    struct files_dates dates = {0};
    struct qres_error warning;

    for (uint64_t i = 0; i < dataset->info.file_count; i++) {
        *culprit = dataset->info.paths[i];
        if (progress_tell(&progress, i, dataset->info.file_count, fault) !=
                QRES_OK ||
            examine_file(dataset, i, &dates, fault) != QRES_OK) {
            return fault->result;
        }
    }
    dataset->date_order = files_dates_decide(&dates, "time_format", &warning);
    if (warning.text[0] != '\0') {
        files_notice(&dataset->reporter, warning.text);
    }
    dataset->info.fields = (void *)dataset->schema.fields.data;
    dataset->info.types = (void *)dataset->schema.types.data;
    dataset->info.field_count = dataset->schema.count;
    dataset->info.groups = (void *)dataset->groups.data;
    return QRES_OK;
}

/* ---- the dataset -------------------------------------------------------- */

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
            "options: a dataset reads paths, so bytes and read must be NULL");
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

static int load_dataset(struct qres_dataset *dataset, const char *const *paths,
                        const char **culprit, struct fault *fault) {
    const struct qres_options *options = &dataset->reporter.options;
    int result = keep_dataset_options(dataset, fault);

    if (paths == NULL || paths[0] == NULL) {
        return fault_set(fault, QRES_E_ARG, "the list of paths is empty");
    }
    for (size_t i = 0; paths[i] != NULL && result == QRES_OK; i++) {
        *culprit = paths[i];
        result = dataset_list_paths(paths[i], options, &dataset->paths, fault);
    }
    if (result == QRES_OK && paths[1] != NULL) {
        result =
            fault_code(fault, dataset_check_paths(&dataset->paths, options));
    }
    dataset->info.paths = (void *)dataset->paths.data;
    dataset->info.file_count = dataset->paths.size / sizeof(char *);
    if (result != QRES_OK) {
        return result;
    }
    dataset->reporter.name = strdup(paths[1] == NULL ? paths[0] : "dataset");
    dataset->files =
        calloc((size_t)dataset->info.file_count + 1, sizeof *dataset->files);
    return dataset->reporter.name != NULL && dataset->files != NULL
               ? examine_files(dataset, culprit, fault)
               : fault_code(fault, QRES_E_MEMORY);
}

int qres_dataset_open(struct qres_dataset **dataset, const char *const *paths,
                      const struct qres_options *options,
                      struct qres_error *error) {
    struct qres_dataset *made = calloc(1, sizeof *made);
    const char *culprit = "dataset";
    struct files_locale locale;
    struct fault fault = {0};

    if (made == NULL) {
        return files_fail_early(options, error);
    }
    atomic_init(&made->users, 1);
    atomic_init(&made->has_reported_zone, false);
    made->self = made;
    if (getcwd(made->directory, sizeof made->directory) == NULL) {
        made->directory[0] = '\0';
    }
    made->reporter.self = &made->reporter;
    if (options != NULL) {
        made->reporter.options = *options;
    }
    files_enter(&locale);
    (void)load_dataset(made, paths, &culprit, &fault);
    files_leave(&locale);
    if (dataset_fail(made, culprit, &fault, error) != QRES_OK) {
        qres_dataset_close(made);
        return fault.result;
    }
    *dataset = made;
    return QRES_OK;
}

const struct qres_dataset_info *
qres_dataset_describe(const struct qres_dataset *dataset) {
    return &dataset->info;
}

void qres_dataset_close(struct qres_dataset *dataset) {
    if (dataset == NULL || atomic_fetch_sub(&dataset->users, 1) != 1) {
        return;
    }
    for (uint64_t i = 0; i < dataset->info.file_count; i++) {
        free(((char **)(void *)dataset->paths.data)[i]);
        if (dataset->files != NULL) {
            qres_file_close(dataset->files[i].open);
            free(dataset->files[i].summaries);
        }
    }
    free(dataset->files);
    free(dataset->reporter.name);
    qres_buffer_free(&dataset->paths);
    qres_buffer_free(&dataset->groups);
    dataset_schema_free(&dataset->schema);
    free(dataset);
}
