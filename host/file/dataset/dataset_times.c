/*
 * dataset_times.c: warnings about appended timestamps and about time ranges.
 *
 * Module: file/dataset.
 */
#include "file_dataset_private.h"
#include "files_row_time.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "column_role.h"
#include "files_rows.h"
#include "number_text.h"

/* ---- precision ---------------------------------------------------------- */

static bool has_coarse_format(const struct printer *printer, uint32_t index) {
    const struct qres_shape *shape = &printer->table.group.column[index].shape;

    return shape->kind == QRES_SHAPE_TIME && shape->scale <= 6 &&
           !qres_cell_has_digit(
               (struct qres_cell){shape->suffix.text, shape->suffix.size}) &&
           !shape->absent && !selection_is_combined(printer, index);
}

static bool has_coarse_times(const struct printer *printer, uint32_t index) {
    const struct qres_table_group *group = &printer->table.group;

    return printer->group_rows != 0 && has_coarse_format(printer, index) &&
           group->column[index].escapes.size == 0 && group->odd.size <= 1;
}

/* The same for the first row group, if the page directory suffices. */
static bool lists_coarse_times(const struct qres_file *file, uint32_t index) {
    const struct printer *printer = &file->printer;
    const struct group_place *first = printer->index.places.items;
    const struct page_directory *directory;
    const struct indexed_group *group;
    struct fault ignored = {0};

    if (printer->index.places.count == 0 ||
        first->group.schema_offset != printer->reader.schema_offset ||
        !has_coarse_format(printer, index) ||
        files_directory(file, &directory, &ignored) != QRES_OK) {
        return false;
    }
    group =
        page_directory_find(directory, first->group.offset, first->group.size);
    return group != NULL && group->extents != NULL &&
           page_directory_part(group, 0) == NULL &&
           page_directory_part(group, 2 * index + 2) == NULL;
}

bool dataset_starts_in_microseconds(const struct qres_dataset *dataset,
                                    uint32_t field) {
    static const struct qres_selection all;
    const struct qres_file *file = dataset->files.items[0].open;
    int64_t found = qres_dataset_column(dataset, 0, field);
    uint32_t index = (uint32_t)found;
    struct qres_rows *rows = NULL;
    struct fault ignored = {0};
    bool is_coarse = false;

    if (file == NULL || found < 0 || file->printer.source.kind != SOURCE_CSV) {
        return false;
    }
    if (lists_coarse_times(file, index)) {
        return true;
    }
    if (files_rows_open_columns(file, &all, &index, 1, &rows, &ignored) ==
        QRES_OK) {
        rows->printer.is_decoded[index] = false;
        is_coarse =
            printer_next(&rows->printer, &rows->more, &ignored) == QRES_OK &&
            has_coarse_times(&rows->printer, index);
    }
    qres_rows_close(rows);
    return is_coarse;
}

/* ---- appended rows ------------------------------------------------------ */

/* The rows whose instants lie in a closed range. */
struct time_search {
    int64_t from_ns;
    int64_t to_ns;
    struct time_span found;
    struct group_times_array *groups; /* to be filled instead; or NULL */
    bool needs_order;
    struct qres_counts counts;
    struct fault fault;
};

static int search_groups(struct printer *printer, struct time_search *search) {
    size_t count = printer->index.places.count;

    RETURN_IF_ERROR(ARRAY_RESIZE(search->groups, count));
    for (size_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(selection_group_times(printer, i, search->needs_order,
                                              &search->groups->items[i]));
    }
    return QRES_OK;
}

/* Returns false if the table has no timestamps, and after an error. */
static bool search_times(const struct qres_file *file, uint64_t first_row,
                         uint64_t end_row, struct time_search *search) {
    const char *const names[] = {
        file->fields[file->printer.times.key.columns[0]].name, NULL};
    /* Text cannot state the exact bounds in every format, so they follow. */
    const struct qres_selection selection = {.names = names,
                                             .start = "1970-01-01",
                                             .stop = "1970-01-01",
                                             .first_row = first_row,
                                             .end_row = end_row};
    struct input in = file->qres;
    struct fault *fault = &search->fault;
    struct printer printer;
    struct print_job job;
    int result = files_select(file, &selection, &job, fault);

    if (result != QRES_OK) {
        free(job.chosen);
        return false;
    }
    job.in = &in;
    result = printer_open(&printer, &job, &search->counts, fault);
    for (unsigned i = 0; i < printer.filter_count; i++) {
        printer.filters[i].from =
            (struct qres_moment){search->from_ns, 0, true};
        printer.filters[i].to =
            (struct qres_moment){search->to_ns + 1, 0, true};
    }
    if (result == QRES_OK) {
        result = search->groups != NULL
                     ? search_groups(&printer, search)
                     : selection_time_span(&printer, &search->found);
    }
    printer_close(&printer);
    free(job.chosen);
    return fault_code(fault, result) == QRES_OK;
}

int dataset_group_times(const struct qres_file *file, bool needs_order,
                        struct group_times_array *groups, struct fault *fault) {
    struct time_search all = {.from_ns = -QRES_MOMENT_FAR + 1,
                              .to_ns = QRES_MOMENT_FAR - 1,
                              .groups = groups,
                              .needs_order = needs_order};

    groups->count = 0;
    RETURN_IF_ERROR(files_know(file, fault));
    /* QRES_E_ARG: the table has no timestamps. */
    if (!search_times(file, 0, 0, &all) && all.fault.result != QRES_E_ARG) {
        *fault = all.fault;
    }
    return fault->result;
}

int dataset_extend_span(const struct qres_file *file, struct time_span *span,
                        struct fault *fault) {
    struct group_times_array groups = {0};
    int result = dataset_group_times(file, false, &groups, fault);

    for (size_t i = 0; result == QRES_OK && i < groups.count; i++) {
        time_span_unite(span, &groups.items[i].span);
    }
    ARRAY_FREE(&groups);
    return result;
}

static void check_overlap(const struct qres_file *file, uint64_t first_row,
                          const struct time_search *added,
                          char out[DATASET_TIMES_TEXT_SIZE]) {
    struct time_search stored = {.from_ns =
                                     qres_moment_utc(&added->found.first),
                                 .to_ns = qres_moment_utc(&added->found.last)};
    char first[QRES_MOMENT_TEXT_SIZE];
    char last[QRES_MOMENT_TEXT_SIZE];

    /* Times of day without a date recur. */
    if (qres_moment_parts(added->counts.time_format) == QRES_MOMENT_CLOCK ||
        !search_times(file, 0, first_row, &stored) || stored.found.known == 0) {
        return;
    }
    qres_moment_write(&stored.found.first, first);
    qres_moment_write(&stored.found.last, last);
    (void)snprintf(out, DATASET_TIMES_TEXT_SIZE,
                   "the appended timestamps overlap %llu stored row%s, from %s "
                   "to %s; if the same data was appended before, the file now "
                   "contains duplicate rows",
                   (unsigned long long)stored.found.known,
                   stored.found.known == 1 ? "" : "s", first, last);
}

bool dataset_scales_to_unix_time(int64_t time_ns) {
    for (unsigned i = 0; i < 3 && time_ns > 0 && time_ns < UNIX_END_NS / 1000;
         i++) {
        time_ns *= 1000;
    }
    return time_ns >= UNIX_FIRST_NS && time_ns < UNIX_END_NS;
}

static void check_new_rows(const struct qres_file *file, uint64_t first_row,
                           struct append_warnings *warnings) {
    /* Years that nanoseconds cannot hold stand for "never" or "unknown". */
    struct time_search added = {.from_ns = -QRES_MOMENT_FAR + 1,
                                .to_ns = QRES_MOMENT_FAR - 1};
    uint64_t timeless;

    if (!search_times(file, first_row, 0, &added)) {
        return;
    }
    timeless = added.counts.timeless_rows + added.counts.unread_rows;
    if (timeless != 0) {
        (void)snprintf(warnings->timeless, DATASET_TIMES_TEXT_SIZE,
                       "%llu appended row%s no timestamp in column \"%s\", so "
                       "time ranges will omit %s; include the timestamps in "
                       "the new rows",
                       (unsigned long long)timeless,
                       timeless == 1 ? " has" : "s have",
                       added.counts.time_name, timeless == 1 ? "it" : "them");
    }
    if (qres_moment_parts(added.counts.time_format) == QRES_MOMENT_EPOCH &&
        added.found.first.clock_ns < UNIX_FIRST_NS &&
        dataset_scales_to_unix_time(added.found.first.clock_ns)) {
        (void)snprintf(warnings->overlap, DATASET_TIMES_TEXT_SIZE,
                       "some new Unix times in column \"%s\" are read as dates "
                       "in 1970; check whether the rows mix units, such as "
                       "seconds and milliseconds",
                       added.counts.time_name);
    } else if (added.found.known != 0 && first_row != 0) {
        check_overlap(file, first_row, &added, warnings->overlap);
    }
}

/*
 * Inferring timestamps from the numbers and strings of a typed table costs ten
 * times as much as a small append, so a column's name must suggest them.
 */
static bool may_have_times(const struct qres_file *file) {
    const struct printer *printer = &file->printer;

    if (printer->source.kind != SOURCE_TYPED) {
        return printer->times.key.count != 0;
    }
    for (uint64_t i = 0; i < file->info.field_count; i++) {
        if (qres_column_role(qres_cell_of(file->fields[i].name), false) ==
            QRES_ROLE_TIME) {
            return true;
        }
    }
    return printer->typed_times.key.count != 0;
}

void dataset_check_append(const char *path, const char *prior,
                          uint64_t first_row,
                          struct append_warnings *warnings) {
    const struct qres_options options = {.prior = prior, .only_qres = 1};
    struct files_locale locale;
    struct fault fault = {0};
    struct qres_file *file;

    memset(warnings, 0, sizeof *warnings);
    files_enter(&locale);
    file = files_open(path, &options, &fault);
    if (fault.result == QRES_OK && files_know(file, &fault) == QRES_OK &&
        file->info.row_count > first_row && may_have_times(file)) {
        check_new_rows(file, first_row, warnings);
    }
    files_leave(&locale);
    qres_file_close(file);
}

/* ---- time ranges -------------------------------------------------------- */

/* Avoids inferring the types of a text table, which may decode all of it. */
static bool is_typed_table(const struct qres_file *file) {
    struct source_format source = {0};
    struct fault ignored = {0};
    struct file_reader reader;
    struct input in;
    bool is_typed;

    if (file->has_printer) {
        return file->printer.source.kind == SOURCE_TYPED;
    }
    if (files_input(file, true, &in, &ignored) != QRES_OK) {
        return false;
    }
    is_typed = file_reader_start(&reader, &in, NULL, 0, &source, &ignored) ==
                   QRES_OK &&
               source.kind == SOURCE_TYPED;
    file_reader_close(&reader);
    return is_typed;
}

const struct qres_field *dataset_time_field(const struct qres_file *file) {
    const struct typed_times *times = &file->printer.typed_times;

    return is_typed_table(file) && qres_file_info(file)->field_count != 0 &&
                   times->is_timestamp
               ? &file->fields[times->key.columns[0]]
               : NULL;
}

bool dataset_row_time_warning(const struct qres_file *file,
                              char out[DATASET_TIMES_TEXT_SIZE]) {
    _Static_assert(DATASET_TIMES_TEXT_SIZE >= TIME_DOUBT_SIZE, "room for it");
    return files_warn_of_row_times(file, out);
}

bool dataset_zone_is_named(const char *zone) {
    static const char *const universal[] = {"UTC",  "Z",         "GMT",
                                            "UCT",  "Universal", "Zulu",
                                            "GMT0", "GMT+0",     "GMT-0"};

    if (zone == NULL || zone[0] == '+' || zone[0] == '-') {
        return false;
    }
    zone += strncasecmp(zone, "Etc/", 4) == 0 ? 4 : 0;
    for (size_t i = 0; i < sizeof universal / sizeof *universal; i++) {
        if (strcasecmp(zone, universal[i]) == 0) {
            return false;
        }
    }
    return true;
}

static bool lacks_offset(const char *bound) {
    struct qres_moment moment;

    return bound != NULL &&
           qres_moment_read_iso(qres_cell_of(bound), &moment) &&
           !moment.has_zone;
}

bool dataset_zone_warning(const char *column, const char *zone,
                          const char *start, const char *stop,
                          char out[DATASET_TIMES_TEXT_SIZE]) {
    const char *bound = lacks_offset(start) ? start : stop;

    if (!dataset_zone_is_named(zone) || !lacks_offset(bound)) {
        return false;
    }
    (void)snprintf(out, DATASET_TIMES_TEXT_SIZE,
                   "'%.40s' has no time zone and is read as UTC, although "
                   "column \"%.80s\" is in %.60s; for local time, give the "
                   "range a zone or an offset, as in 2025-06-01 00:00+02:00",
                   bound, column, zone);
    return true;
}
