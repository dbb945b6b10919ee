/*
 * dataset_reader.c: a dataset as a source of batches for the language bindings.
 *
 * Module: file/dataset.
 */
#include "file_dataset_private.h"

#include <string.h>

#include "dataset_sources.h"
#include "qres/hash.h"

static struct qres_query to_scan_query(const struct qres_selection *selection) {
    return (struct qres_query){.names = selection->names,
                               .start = selection->start,
                               .stop = selection->stop,
                               .filters = selection->filters,
                               .filter_count = selection->filter_count,
                               .first_row = selection->first_row,
                               .end_row = selection->end_row,
                               .as = selection->as};
}

static int open_dataset_rows(struct scan_reader *reader,
                             const struct qres_selection *selection) {
    const struct qres_query query = to_scan_query(selection);
    struct qres_scan *scan;

    RETURN_IF_ERROR(
        qres_scan_open(reader->source.table, &query, &scan, &reader->error));
    reader->iterator = scan;
    reader->column_count = scan->groups.plan.output_count;
    return QRES_OK;
}

static void describe_dataset_column(const void *iterator, uint32_t column,
                                    struct qres_field *field,
                                    struct qres_logical *type) {
    const struct qres_scan *scan = iterator;
    const struct scan_column *planned = &scan->groups.plan.columns[column];

    *field = scan->dataset->info.fields[planned->field];
    *type = field->kind == planned->type.kind
                ? scan->dataset->info.types[planned->field]
                : (struct qres_logical){0};
    field->kind = planned->type.kind;
}

static int next_dataset_rows(struct scan_reader *reader) {
    struct qres_scan *scan = reader->iterator;
    const struct qres_batch *batch;

    RETURN_IF_ERROR(qres_scan_next(scan, &batch, &reader->error));
    reader->batch = *batch;
    reader->owner = scan->columns;
    return QRES_OK;
}

static void close_dataset_rows(void *iterator) {
    qres_scan_close(iterator);
}

struct scan_source dataset_scan_source(const struct qres_dataset *dataset) {
    return (struct scan_source){.table = dataset,
                                .reporter = &dataset->reporter,
                                .open = open_dataset_rows,
                                .describe = describe_dataset_column,
                                .next = next_dataset_rows,
                                .close = close_dataset_rows};
}

/* ---- files -------------------------------------------------------------- */

struct dataset_member dataset_member_at(const struct qres_dataset *dataset,
                                        size_t index) {
    const struct dataset_file *file = &dataset->files.items[index];
    struct dataset_member member = {file->input.context, 0,
                                    file->field_count,   file->names_checksum,
                                    file->stamp,         file->layout};

    for (uint64_t i = file->first_group; i < file->end_group; i++) {
        member.row_count += dataset->groups.items[i].row_count;
    }
    return member;
}

bool dataset_may_have_grown(const struct qres_file *file) {
    const struct group_index *index = &file->printer.index;

    return file->printer.source.kind != SOURCE_TYPED ||
           (index->places.count != 0 &&
            index->places.items[index->places.count - 1].group.offset >
                index->fields_offset);
}

static uint32_t checksum_layout_text(uint32_t sum, const char *text) {
    const char *known = text != NULL ? text : "";

    return qres_crc32c(sum, (const uint8_t *)known, strlen(known) + 1);
}

static uint32_t checksum_layout_column(uint32_t sum,
                                       const struct qres_field *field,
                                       const struct qres_logical *type) {
    const struct qres_cells *listed = type->categories;
    size_t count = listed != NULL ? (size_t)type->category_count : 0;
    const uint8_t codes[] = {(uint8_t)field->kind,      (uint8_t)type->type,
                             (uint8_t)type->time_unit,  (uint8_t)type->scale,
                             (uint8_t)type->is_ordered, listed != NULL};

    sum = qres_crc32c(sum, codes, sizeof codes);
    if (count != 0 && field->kind == QRES_TEXT) {
        sum = qres_crc32c(sum, (const uint8_t *)listed->offsets,
                          count * sizeof *listed->offsets);
        sum = qres_crc32c(sum, listed->values, (size_t)listed->offsets[count]);
    } else if (count != 0) {
        sum =
            qres_crc32c(sum, listed->values, count * batch_width(field->kind));
    }
    return checksum_layout_text(checksum_layout_text(sum, field->name),
                                type->origin);
}

/*
 * Leaves out the bounds of a RangeIndex of pandas, in the note of a frame or of
 * an Arrow table. They differ in each file, and only the first file's are used.
 */
static uint32_t checksum_layout_note(uint32_t sum, const char *note) {
    const char *range = strstr(note, "{\"range\":[");
    const char *end;

    if (range == NULL) {
        range = strstr(note, "[{\"kind\": \"range\"");
    }
    end = range != NULL ? strchr(range, '}') : NULL;
    if (end != NULL) {
        sum = qres_crc32c(sum, (const uint8_t *)note, (size_t)(range - note));
    }
    return checksum_layout_text(sum, end != NULL ? end : note);
}

uint32_t dataset_checksum_layout(const struct qres_file *file) {
    const uint8_t flags[] = {(uint8_t)file->printer.source.kind,
                             file->info.row_count != 0,
                             dataset_may_have_grown(file)};
    uint32_t sum = qres_crc32c(0, flags, sizeof flags);

    for (uint64_t i = 0; i < file->info.field_count; i++) {
        sum = checksum_layout_column(sum, &file->fields[i], &file->types[i]);
    }
    return file->info.note != NULL ? checksum_layout_note(sum, file->info.note)
                                   : sum;
}

/* ---- rewritten files ---------------------------------------------------- */

/* Bytes that cannot be read make the checksum differ. */
static uint32_t checksum_range(uint32_t sum, const struct input *in,
                               uint64_t at, uint64_t end) {
    struct fault ignored = {0};
    uint8_t bytes[16384];

    for (size_t got = 1; at < end && got != 0; at += got) {
        size_t size =
            end - at < sizeof bytes ? (size_t)(end - at) : sizeof bytes;

        if (input_read_at(in, at, bytes, size, &got, &ignored) != QRES_OK) {
            break;
        }
        sum = qres_crc32c(sum, bytes, got);
    }
    return sum;
}

/* A row group ends with its checksum, which would cost a URL a request. */
static struct dataset_stamp stamp_prefix(const struct qres_file *file,
                                         uint64_t size) {
    const struct group_index *index = &file->printer.index;
    struct dataset_stamp stamp = {0};
    struct fault ignored = {0};
    struct input text;

    if (file->is_foreign) {
        if (files_is_local(file) && size != 0 &&
            input_open(&text, file->name, &ignored) == QRES_OK) {
            stamp =
                (struct dataset_stamp){size, checksum_range(0, &text, 0, size)};
            input_close(&text);
        }
        return stamp;
    }
    for (size_t i = 0; i < index->places.count; i++) {
        const struct qres_index_group *group = &index->places.items[i].group;

        if (group->offset + group->size > size) {
            break;
        }
        stamp.size = group->offset + group->size;
        stamp.checksum = checksum_range(
            stamp.checksum + (uint32_t)stamp.size, &file->qres,
            stamp.size - (files_is_local(file) ? 4 : 0), stamp.size);
    }
    return stamp;
}

/* The size on disk excludes the rows of a write-ahead log, which will move. */
struct dataset_stamp dataset_stamp_of(const struct qres_file *file) {
    struct platform_status status = {0};

    if (!files_is_local(file) ||
        (!file->is_foreign && file->in.source == NULL)) {
        return stamp_prefix(file, UINT64_MAX);
    }
    (void)platform_stat(file->name, &status);
    return stamp_prefix(file,
                        status.kind == PLATFORM_REGULAR ? status.size : 0);
}

bool dataset_has_stamp(const struct qres_file *file,
                       struct dataset_stamp stamp) {
    /* A recorder recompresses its daily files without changing their rows. */
    return stamps_equal(stamp_prefix(file, stamp.size), stamp) ||
           dataset_stream_size(file->name) != 0;
}

/* ---- row groups --------------------------------------------------------- */

int dataset_list_groups(const struct qres_dataset *dataset,
                        const struct qres_selection *selection,
                        struct qres_row_group *groups,
                        struct qres_statistics *statistics, uint64_t *count,
                        struct qres_error *error) {
    const struct qres_query query = to_scan_query(selection);
    struct files_locale locale;
    struct fault fault = {0};
    struct qres_scan *scan;
    uint64_t file = 0;

    RETURN_IF_ERROR(qres_scan_open(dataset, &query, &scan, error));
    files_enter(&locale);
    *count = 0;
    for (size_t i = 0; i < dataset->groups.count && fault.result == QRES_OK;
         i++) {
        const struct qres_row_group *group = &dataset->groups.items[i];
        struct scan_cursor *cursor = scan->groups.cursors;
        bool may_match = false;

        file = group->file;
        if (fault_code(&fault, scan_cursor_may_select(cursor, group, &may_match,
                                                      &fault)) != QRES_OK ||
            !may_match) {
            continue;
        }
        if (statistics != NULL && query.filter_count != 0) {
            const struct qres_statistics *found =
                (void *)cursor->statistics.data;

            statistics[*count] = found[cursor->plan->filters[0].column];
        }
        groups[(*count)++] = *group;
    }
    files_leave(&locale);
    qres_scan_close(scan);
    return dataset_fail(dataset, dataset->info.paths[file], &fault, error);
}
