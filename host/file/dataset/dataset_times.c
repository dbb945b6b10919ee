/*
 * dataset_times.c: the precision and span of timestamps, and appended ones.
 *
 * Module: file/dataset.
 */
#include "file_dataset_private.h"

#include <float.h>
#include <stdlib.h>

#include "arrow_data.h"
#include "column_role.h"
#include "file_wal.h"
#include "files_row_time.h"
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

    while (count != 0 && printer->index.places.items[count - 1].first_row >=
                             printer->end_row) {
        count--;
    }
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
    const struct qres_selection selection = {
        .names = names, .first_row = first_row, .end_row = end_row};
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
    /* Text cannot state the exact bounds in every format, so they follow. */
    job.from = job.to = "1970-01-01";
    result = printer_open(&printer, &job, &search->counts, fault);
    printer.filter.from = (struct qres_moment){search->from_ns, 0, true};
    printer.filter.to = (struct qres_moment){search->to_ns + 1, 0, true};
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

bool dataset_spans_overlap(const struct time_span *a,
                           const struct time_span *b) {
    return a->known != 0 && b->known != 0 &&
           qres_moment_utc(&a->first) <= qres_moment_utc(&b->last) &&
           qres_moment_utc(&b->first) <= qres_moment_utc(&a->last);
}

struct added_row {
    uint64_t hash;
    uint64_t position; /* among the well-formed new rows */
    uint64_t taken;    /* in the first of equal ones: how many are stored */
};

/* A search for the new rows among the stored ones. */
struct repeat_check {
    struct qres_rows *rows;
    ARRAY(struct added_row) added;
    struct time_columns times;
    uint64_t time; /* the hash of the first repeated timestamp */
    bool has_several_times;
    bool has_equal_rows;   /* among the new ones */
    bool has_long_numbers; /* as text, with more digits than a double keeps */
    struct append_repeats *found;
};

static uint64_t hash_decoded_row(struct repeat_check *check, uint64_t row,
                                 const struct time_key *only) {
    const struct qres_rows *rows = check->rows;
    uint64_t hash = 1;

    for (uint32_t i = 0; i < rows->file->info.field_count; i++) {
        const struct qres_cell value = arrow_value_at(
            &rows->columns.cells[i], batch_width(rows->fields[i].kind), row);

        if (only != NULL && !time_key_has(only, i)) {
            continue;
        }
        check->has_long_numbers |= rows->file->fields[i].kind == QRES_F64 &&
                                   value.size > DBL_DECIMAL_DIG + 1;
        for (size_t k = 0; k <= value.size; k++) {
            hash = (hash ^ (k < value.size ? value.text[k] : 256U)) *
                   HASH_MULTIPLIER;
            hash ^= hash >> 29;
        }
    }
    return hash;
}

static int compare_added_rows(const void *left, const void *right) {
    const struct added_row *a = left;
    const struct added_row *b = right;

    return a->hash != b->hash ? compare_u64s(&a->hash, &b->hash)
                              : compare_u64s(&a->position, &b->position);
}

/* The earliest new row with this hash that is not yet a repeat; or NULL. */
static const struct added_row *take_added_row(struct repeat_check *check,
                                              uint64_t hash) {
    struct added_row *added = check->added.items;
    size_t low = 0;
    size_t next;

    for (size_t high = check->added.count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (added[middle].hash < hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    next = low < check->added.count ? low + (size_t)added[low].taken : low;
    if (next >= check->added.count || added[next].hash != hash) {
        return NULL;
    }
    added[low].taken++;
    return &added[next];
}

static int hash_row_range(struct repeat_check *check,
                          struct qres_row_group part, bool is_new) {
    struct append_repeats *found = check->found;
    struct qres_rows *rows = check->rows;

    RETURN_IF_ERROR(files_rows_decode(rows, &part, &(struct fault){0}));
    RETURN_IF_ERROR(batch_columns_lend(&rows->columns, (size_t)rows->count));
    for (uint64_t row = 0; row < rows->count; row++) {
        uint64_t hash = hash_decoded_row(check, row, NULL);
        const struct added_row *equal =
            is_new ? NULL : take_added_row(check, hash);

        found->repeats_last = equal != NULL;
        if (is_new) {
            RETURN_IF_ERROR(
                ARRAY_PUSH(&check->added,
                           (struct added_row){hash, check->added.count, 0}));
        } else if (equal != NULL) {
            uint64_t time = hash_decoded_row(check, row, &check->times.key);

            check->has_several_times |=
                found->rows.count != 0 && time != check->time;
            check->time = time;
            RETURN_IF_ERROR(ARRAY_PUSH(&found->rows, equal->position));
        }
    }
    if (!is_new && found->rows.count != 0) {
        found->other_lines += part.row_count - rows->count;
    }
    return QRES_OK;
}

/* Reads the new rows, or else the stored row groups within their span. */
static int hash_groups(struct repeat_check *check,
                       const struct group_times_array *groups,
                       uint64_t first_row, const struct time_span *added) {
    const struct group_place *places =
        check->rows->file->printer.index.places.items;

    for (size_t i = 0; i < groups->count; i++) {
        uint64_t start = places[i].first_row;
        uint64_t end = start + places[i].group.row_count;
        const struct time_span *span = &groups->items[i].span;

        if (added == NULL) {
            start = start > first_row ? start : first_row;
        } else if (span->known == 0 || dataset_spans_overlap(span, added)) {
            end = end < first_row ? end : first_row;
        } else {
            continue;
        }
        if (start < end) {
            RETURN_IF_ERROR(hash_row_range(
                check, (struct qres_row_group){0, start, end - start},
                added == NULL));
        }
    }
    return QRES_OK;
}

/* Rows that cannot be read repeat nothing. */
static void match_cells(const struct qres_file *file, uint64_t first_row,
                        const struct time_span *added, enum qres_as as,
                        struct repeat_check *check) {
    const struct qres_selection all = {.as = as};
    struct group_times_array groups = {0};
    struct fault ignored = {0};

    if (files_current_time(file, &check->times, &ignored) == QRES_OK &&
        dataset_group_times(file, false, &groups, &ignored) == QRES_OK &&
        files_rows_open(file, &all, false, &check->rows, &ignored) == QRES_OK &&
        hash_groups(check, &groups, first_row, NULL) == QRES_OK) {
        ARRAY_SORT(&check->added, compare_added_rows);
        (void)hash_groups(check, &groups, first_row, added);
    }
    for (size_t i = 1; i < check->added.count; i++) {
        check->has_equal_rows |=
            check->added.items[i - 1].hash == check->added.items[i].hash;
    }
    check->found->row_count = check->added.count;
    ARRAY_SORT(&check->found->rows, compare_u64s);
    qres_rows_close(check->rows);
    ARRAY_FREE(&groups);
    ARRAY_FREE(&check->added);
}

void dataset_free_repeats(struct append_repeats *repeats) {
    ARRAY_FREE(&repeats->rows);
    *repeats = (struct append_repeats){0};
}

/*
 * Equal values are repeats, unless their texts have further digits. At a single
 * timestamp they may be readings, if the new rows have only that timestamp or
 * have equal rows too.
 */
static int find_repeats(const struct qres_file *file, uint64_t first_row,
                        const struct time_span *added,
                        struct append_repeats *found, struct fault *fault) {
    struct append_repeats texts = {0};
    struct repeat_check check = {.found = found};
    struct repeat_check exact = {.found = &texts};

    match_cells(file, first_row, added, QRES_AS_IS, &check);
    if (found->rows.count != 0 && file->printer.source.kind == SOURCE_CSV) {
        match_cells(file, first_row, added, QRES_AS_TEXT, &exact);
    }
    dataset_free_repeats(exact.has_long_numbers ? found : &texts);
    if (exact.has_long_numbers) {
        *found = texts;
        check = exact;
    }
    if (check.has_several_times || found->rows.count == 0) {
        return QRES_OK;
    }
    if (found->rows.count == found->row_count) {
        dataset_free_repeats(found);
        return fault_set(fault, QRES_E_DATA,
                         "the new rows repeat stored ones of one timestamp; if "
                         "they are further readings, add them with --force");
    }
    if (check.has_equal_rows ||
        qres_moment_utc(&added->first) == qres_moment_utc(&added->last)) {
        dataset_free_repeats(found);
    }
    return QRES_OK;
}

bool dataset_scales_to_unix_time(int64_t time_ns) {
    for (unsigned i = 0; i < 3 && time_ns > 0 && time_ns < UNIX_END_NS / 1000;
         i++) {
        time_ns *= 1000;
    }
    return time_ns >= UNIX_FIRST_NS && time_ns < UNIX_END_NS;
}

/* A typed table has checked its zone when it converted the rows. */
static bool lacks_zone(const struct qres_file *file,
                       const struct time_span *added) {
    struct time_search first = {.from_ns = -QRES_MOMENT_FAR + 1,
                                .to_ns = QRES_MOMENT_FAR - 1};
    struct time_search statistics = first;
    struct group_times_array groups = {0};
    bool has_zone;

    statistics.groups = &groups; /* they usually spare the decoding */
    has_zone = file->printer.source.kind == SOURCE_CSV && added->known != 0 &&
               !added->first.has_zone &&
               search_times(file, 0, 1, &statistics) &&
               groups.items[0].has_zone;
    ARRAY_FREE(&groups);
    return has_zone && search_times(file, 0, 1, &first) &&
           first.found.known != 0 && first.found.first.has_zone;
}

static int check_new_rows(const struct qres_file *file, uint64_t first_row,
                          struct append_repeats *repeats, struct fault *fault) {
    /* Years that nanoseconds cannot hold stand for "never" or "unknown". */
    struct time_search added = {.from_ns = -QRES_MOMENT_FAR + 1,
                                .to_ns = QRES_MOMENT_FAR - 1};
    struct time_search stored = added;
    bool lacks_times;
    unsigned parts;

    if (!search_times(file, first_row, 0, &added)) {
        return QRES_OK;
    }
    parts = qres_moment_parts(added.counts.time_format);
    if (parts == QRES_MOMENT_EPOCH &&
        added.found.first.clock_ns < UNIX_FIRST_NS &&
        dataset_scales_to_unix_time(added.found.first.clock_ns)) {
        return fault_set(fault, QRES_E_DATA,
                         "the Unix times in column \"%.40s\" would mix units, "
                         "such as seconds and milliseconds; convert them, or "
                         "accept dates in 1970 with --force",
                         added.counts.time_name);
    }
    if (first_row != 0 && lacks_zone(file, &added.found)) {
        return fault_set(fault, QRES_E_DATA,
                         "column \"%.40s\" has UTC offsets, but the new rows "
                         "have none; add them, or count those rows as UTC with "
                         "--force",
                         added.counts.time_name);
    }
    lacks_times = added.counts.unread_rows != 0 ||
                  (added.found.known == 0 && added.counts.timeless_rows != 0);
    if (!lacks_times) {
        stored.from_ns = qres_moment_utc(&added.found.first);
        stored.to_ns = qres_moment_utc(&added.found.last);
    }
    if (first_row == 0 || !search_times(file, 0, first_row, &stored) ||
        stored.found.known == 0) {
        return QRES_OK;
    }
    if (lacks_times) {
        return fault_set(fault, QRES_E_DATA,
                         "new rows have no timestamp in the format of column "
                         "\"%.40s\"; add or convert their timestamps, or store "
                         "them without a time with --force",
                         added.counts.time_name);
    }
    /* Times of day without a date recur. */
    return parts != QRES_MOMENT_CLOCK && !repeats->are_accepted
               ? find_repeats(file, first_row, &added.found, repeats, fault)
               : QRES_OK;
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

static int check_grown_file(const char *path, struct qres_options options,
                            uint64_t first_row, struct append_repeats *repeats,
                            struct fault *fault) {
    struct append_repeats own = {0};
    struct files_locale locale;
    struct fault ignored = {0};
    struct qres_file *file;

    options.only_qres = options.partial = 1;
    files_enter(&locale);
    file = files_open(path, &options, &ignored);
    if (ignored.result == QRES_OK && files_know(file, &ignored) == QRES_OK &&
        first_row < file->info.row_count && may_have_times(file)) {
        (void)check_new_rows(file, first_row, repeats != NULL ? repeats : &own,
                             fault);
    }
    files_leave(&locale);
    qres_file_close(file);
    if (own.rows.count != 0) {
        (void)fault_set(fault, QRES_E_DATA,
                        "the new rows repeat stored ones; add only the others "
                        "with `qres merge --unique`, or all with --force");
    }
    dataset_free_repeats(&own);
    return fault->result;
}

int dataset_check_append(const char *path, const struct qres_options *options,
                         uint64_t first_row, struct fault *fault) {
    return check_grown_file(path, *options, first_row, NULL, fault);
}

int dataset_check_joined(const char *path, const struct qres_options *options,
                         uint64_t first_row, struct fault *fault) {
    struct append_repeats repeats = {.are_accepted = true};

    return check_grown_file(path, *options, first_row, &repeats, fault);
}

static int64_t read_grown_file(void *context, uint64_t offset, void *out,
                               size_t size) {
    const struct staged_growth *growth = context;
    struct fault fault = {0};
    size_t got = 0;

    if (offset < growth->offset) {
        uint64_t left = growth->offset - offset;

        (void)input_read_at(growth->file, offset, out,
                            left < size ? (size_t)left : size, &got, &fault);
    } else {
        (void)input_read_at(growth->chunks, offset - growth->offset, out, size,
                            &got, &fault);
    }
    return fault.result == QRES_OK ? (int64_t)got : -1;
}

int dataset_check_staged(struct staged_growth *growth, const char *prior,
                         struct append_repeats *repeats, struct fault *fault) {
    const struct qres_options options = {.size = growth->offset +
                                                 growth->chunks->size,
                                         .read = read_grown_file,
                                         .context = growth,
                                         .prior = prior};

    return check_grown_file(growth->file->name, options, growth->first_row,
                            repeats, fault);
}

int dataset_check_growth(struct file_growth *growth, struct fault *fault) {
    struct append_repeats *repeats = growth->context;
    struct group_index index = {0};
    struct input chunks;
    struct staged_growth staged = {growth->file, growth->offset, &chunks, 0};
    int result =
        group_index_read(&index, growth->file, GROUP_INDEX_NO_COLUMN, fault);

    staged.first_row = index.rows;
    group_index_free(&index);
    RETURN_IF_ERROR(result);
    input_memory(&chunks, growth->chunks.text, growth->chunks.size);
    RETURN_IF_ERROR(dataset_check_staged(&staged, NULL, repeats, fault));
    return repeats == NULL || repeats->rows.count == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "the new rows repeat stored ones");
}
