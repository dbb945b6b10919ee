/*
 * dataset_scan.c: runs a query on a dataset.
 *
 * Module: file/dataset; public header: qres-scan.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "file_dataset_private.h"
#include "files_row_time.h"

/* `chosen` has room for all fields. */
static int resolve_query_names(const struct scan_table *table,
                               const char *const *names, uint32_t *chosen,
                               uint32_t *count, struct fault *fault) {
    for (*count = 0; names == NULL && *count < table->field_count; ++*count) {
        chosen[*count] = *count;
    }
    for (; names != NULL && *names != NULL; names++) {
        uint32_t field = scan_table_find(table, *names, *count);

        if (field == table->field_count) {
            return fault_set(fault, QRES_E_FOUND, "unknown column \"%.80s\"",
                             *names);
        }
        for (uint32_t i = 0; i < *count; i++) {
            if (chosen[i] == field) {
                return fault_set(
                    fault, QRES_E_ARG,
                    "column \"%.80s\" is listed twice; list each column once",
                    *names);
            }
        }
        chosen[(*count)++] = field;
    }
    return QRES_OK;
}

/*
 * Whether the files agree on the timestamp columns, as far as a range goes. A
 * file that uses only "date" of "date, period" matters only on its own days.
 */
static bool agree_on_times(const struct qres_dataset *dataset,
                           const char *start, const char *stop) {
    size_t sizes[2] = {strlen(dataset->time_names[0]),
                       strlen(dataset->time_names[1])};
    const char *whole = dataset->time_names[sizes[1] > sizes[0]];
    size_t part = sizes[sizes[1] <= sizes[0]];
    bool agree =
        whole[part] == ',' &&
        memcmp(dataset->time_names[0], dataset->time_names[1], part) == 0;

    for (size_t i = 0; agree && i < dataset->files.count; i++) {
        char name[sizeof dataset->time_names[0]];
        struct qres_file *file;

        if (qres_dataset_file(dataset, i, &file, NULL) != QRES_OK) {
            return false;
        }
        if (qres_file_info(file)->row_count != 0) {
            time_key_name(&file->printer.times.key,
                          &file->printer.reader.schema, name, sizeof name);
            agree = strcmp(name, whole) == 0 ||
                    (strncmp(name, whole, part) == 0 &&
                     !files_range_may_touch(file, start, stop));
        }
        qres_file_close(file);
    }
    return agree;
}

int dataset_place_range(const struct qres_dataset *dataset, const char **start,
                        const char **stop, char rooms[2][QRES_MOMENT_TEXT_SIZE],
                        struct fault *fault) {
    struct scan_table table;
    uint32_t field;
    const char *zone;

    if (*start == NULL && *stop == NULL) {
        return QRES_OK;
    }
    if (dataset->time_names[1][0] != '\0' &&
        !agree_on_times(dataset, *start, *stop)) {
        return fault_set(fault, QRES_E_ARG,
                         "the timestamp column is \"%.30s\" in %.60s, but "
                         "\"%.30s\" in earlier files; choose one with --time",
                         dataset->time_names[1], dataset->other_time_path,
                         dataset->time_names[0]);
    }
    table = dataset_table(dataset);
    field = scan_table_find(&table, dataset->time_names[0], 0);
    zone = field != table.field_count ? table.fields[field].zone : NULL;
    if (zone == NULL ||
        !(dataset->has_named_zone || files_zone_is_named(zone))) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(files_place_bound(zone, start, rooms[0], fault));
    return files_place_bound(zone, stop, rooms[1], fault);
}

static int plan_query(const struct qres_dataset *dataset,
                      struct scan_plan *plan, const struct qres_query *query,
                      struct fault *fault) {
    struct qres_selection selection = {.start = query->start,
                                       .stop = query->stop,
                                       .as = query->as,
                                       .filters = query->filters,
                                       .filter_count = query->filter_count};
    char bounds[2][QRES_MOMENT_TEXT_SIZE];
    uint32_t *chosen;
    uint32_t count;

    if (query->later[0] != 0 || query->as > QRES_AS_TEXT) {
        return fault_set(fault, QRES_E_ARG,
                         "query: 'as' must be 0 to 2, and the reserved field "
                         "'later' must be 0");
    }
    RETURN_IF_ERROR(dataset_place_range(dataset, &selection.start,
                                        &selection.stop, bounds, fault));
    chosen = calloc(plan->table.field_count + 1u, sizeof *chosen);
    if (chosen == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    if (resolve_query_names(&plan->table, query->names, chosen, &count,
                            fault) == QRES_OK) {
        (void)scan_plan_make(plan, &selection, chosen, count, fault);
    }
    free(chosen);
    return fault->result;
}

/* Row groups keep their indices; those outside the range are never read. */
static int limit_scan_rows(struct qres_scan *scan,
                           const struct qres_query *query,
                           struct fault *fault) {
    struct scan_table *table = &scan->groups.plan.table;
    uint64_t end = query->end_row != 0 ? query->end_row : UINT64_MAX;
    uint64_t first = query->first_row;
    uint64_t row = 0;

    if (end < first) {
        return fault_set(fault, QRES_E_ARG,
                         "query: end_row %llu is less than first_row %llu",
                         (unsigned long long)end, (unsigned long long)first);
    }
    if (first == 0 && end >= scan->dataset->info.row_count) {
        scan->end_group = table->group_count;
        return QRES_OK;
    }
    if (ARRAY_APPEND(&scan->parts, table->groups, (size_t)table->group_count) !=
        QRES_OK) {
        return fault_memory(fault);
    }
    for (size_t i = 0; i < scan->parts.count; i++) {
        struct qres_row_group *part = &scan->parts.items[i];
        uint64_t next = row + part->row_count;
        uint64_t from = first > row ? first : row;
        uint64_t to = end < next ? end : next;

        if (from < to) {
            part->first_row += from - row;
            part->row_count = to - from;
            scan->first_group = scan->end_group == 0 ? i : scan->first_group;
            scan->end_group = i + 1;
        }
        row = next;
    }
    table->groups = scan->parts.items;
    return QRES_OK;
}

/* A test for null does not depend on what the values mean. */
static bool needs_values(const struct scan_plan *plan, uint32_t column) {
    bool is_needed = column < plan->output_count;

    for (size_t i = 0; i < plan->filter_count; i++) {
        is_needed |= plan->filters[i].column == column &&
                     plan->filters[i].filter.comparison < QRES_IS_NULL;
    }
    return is_needed;
}

/* A query without rows only describes its columns. */
static int check_refusals(const struct qres_scan *scan, struct fault *fault) {
    const struct scan_plan *plan = &scan->groups.plan;
    const struct qres_dataset *dataset = scan->dataset;

    for (uint32_t i = 0; scan->end_group != 0 && i < plan->column_count; i++) {
        uint32_t field = plan->columns[i].field;

        if (field < dataset->refusals.count &&
            dataset->refusals.items[field] != NULL && needs_values(plan, i)) {
            return fault_set(fault, QRES_E_DATA, "%s",
                             dataset->refusals.items[field]);
        }
    }
    return QRES_OK;
}

int qres_scan_open(const struct qres_dataset *dataset,
                   const struct qres_query *query, struct qres_scan **scan,
                   struct qres_error *error) {
    static const struct qres_query everything;
    struct qres_scan *made = calloc(1, sizeof *made);
    struct fault fault = {0};

    if (made == NULL) {
        return files_fail_early(&dataset->reporter.options, error);
    }
    made->dataset = dataset->self;
    (void)atomic_fetch_add(&made->dataset->users, 1);
    made->groups.plan.table = dataset_table(dataset);
    query = query != NULL ? query : &everything;
    if (limit_scan_rows(made, query, &fault) != QRES_OK ||
        plan_query(dataset, &made->groups.plan, query, &fault) != QRES_OK ||
        check_refusals(made, &fault) != QRES_OK ||
        group_scan_open(&made->groups, &fault) != QRES_OK) {
        (void)dataset_fail(dataset, dataset->reporter.name, &fault, error);
        qres_scan_close(made);
        return fault.result;
    }
    qres_scan_seek(made, 0, UINT64_MAX);
    *scan = made;
    return QRES_OK;
}

void qres_scan_seek(struct qres_scan *scan, uint64_t first, uint64_t end) {
    group_scan_seek(&scan->groups,
                    first > scan->first_group ? first : scan->first_group,
                    end < scan->end_group ? end : scan->end_group);
    memset(&scan->fault, 0, sizeof scan->fault);
}

static void report_omissions(struct qres_scan *scan) {
    const struct qres_file *reporter = &scan->dataset->reporter;
    const char *path = scan->unconverted_path;
    char fate[128] = "read as null";

    files_say_omitted(reporter, &scan->counts);
    if (path != NULL && scan->dataset->files.count > 1) {
        size_t size = strlen(path);

        (void)snprintf(fate, sizeof fate,
                       "read as null (first affected file: %s)",
                       path + (size > 80 ? size - 80 : 0));
    }
    files_say_cells(reporter, &scan->unconverted, fate);
    scan->unconverted_path = NULL;
    memset(&scan->counts, 0, sizeof scan->counts);
}

static int advance_scan(struct qres_scan *scan) {
    const struct qres_dataset *dataset = scan->dataset;
    const struct qres_options *options = &dataset->reporter.options;
    const struct progress progress = {options->progress, options->context};
    struct group_scan *groups = &scan->groups;
    struct scan_batch *found;
    int result;

    scan->path = dataset->info.paths[dataset->info.groups[groups->next].file];
    result = progress_tell(&progress, groups->next, groups->end, &scan->fault);
    if (result == QRES_OK) {
        result = group_scan_next(groups, &found, &scan->counts,
                                 &scan->unconverted, &scan->fault);
    }
    if (result != QRES_OK) {
        const struct qres_file culprit = {.options = *options,
                                          .blamed = scan->path};

        return files_skip_damage(&culprit, &scan->fault);
    }
    if (found->counts.text_cells != 0 && scan->unconverted_path == NULL) {
        scan->unconverted_path = scan->path;
    }
    scan->columns = &found->columns;
    scan->batch.cells = found->columns.cells;
    scan->batch.row_count = found->counts.rows;
    scan->batch.left_out += found->counts.odd_rows;
    return found->counts.rows != 0
               ? fault_code(&scan->fault,
                            batch_columns_lend(&found->columns,
                                               (size_t)found->counts.rows))
               : QRES_OK;
}

int qres_scan_next(struct qres_scan *scan, const struct qres_batch **batch,
                   struct qres_error *error) {
    struct files_locale locale;

    if (scan->fault.result == QRES_E_CANCEL) {
        memset(&scan->fault, 0, sizeof scan->fault);
    }
    scan->batch.row_count = 0;
    files_enter(&locale);
    while (scan->fault.result == QRES_OK && scan->batch.row_count == 0 &&
           scan->groups.next < scan->groups.end) {
        (void)advance_scan(scan);
    }
    files_leave(&locale);
    if (scan->fault.result != QRES_OK) {
        return dataset_fail(scan->dataset, scan->path, &scan->fault, error);
    }
    if (scan->batch.row_count == 0 && !scan->keeps_omissions) {
        report_omissions(scan);
    }
    *batch = &scan->batch;
    return QRES_OK;
}

void dataset_scan_allow_words(struct qres_scan *scan) {
    scan->groups.plan.allows_words = true;
}

const struct batch_column *dataset_scan_words(const struct qres_scan *scan,
                                              size_t column) {
    const struct batch_column *own = &scan->columns->of[column];

    return own->has_words ? own->words : NULL;
}

void qres_scan_close(struct qres_scan *scan) {
    if (scan == NULL) {
        return;
    }
    group_scan_close(&scan->groups);
    ARRAY_FREE(&scan->parts);
    unconverted_free(&scan->unconverted);
    qres_dataset_close(scan->dataset);
    free(scan);
}
