/*
 * segment_reader.c: reads the row groups of one segment.
 *
 * Module: series/store. Spec: spec/series.md 3.
 */
#include "segment_reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "batch_type.h"
#include "segment_columns.h"
#include "series_builder.h"

/* One read of a row group. */
struct group_read {
    const struct segment_selection *selection;
    struct row_set *set;
    const char **names;          /* of the selected columns, then NULL */
    struct read_column *columns; /* [count], set from `fixed_count` on */
    uint32_t count;
    uint32_t fixed_count;
    bool has_one_key;
    struct qres_cell key; /* of the last row, valid within one batch */
    bool key_matches;
};

/* Messages name the file from its stream on: the rest is the same for all. */
static int fail(const struct segment_reader *reader, int result,
                const char *reason, struct fault *fault) {
    const char *name = reader->path + strlen(reader->path);

    for (unsigned slashes = 0; name != reader->path && slashes < 3;) {
        slashes += *--name == '/';
    }
    return fault_set(fault, result, "%s: %s", name + 1, reason);
}

static int fail_with(const struct segment_reader *reader,
                     const struct qres_error *error, struct fault *fault) {
    const char *extension = strrchr(reader->path, '.');
    char end[16];
    const char *reason;

    (void)snprintf(end, sizeof end, "%.12s: ", extension);
    reason = strstr(error->text, end);
    return fail(reader, error->code,
                reason != NULL ? reason + strlen(end) : error->text, fault);
}

static int open_file(struct segment_reader *reader, struct fault *fault) {
    const struct qres_options options = {.only_qres = 1};
    struct qres_error error = {0};
    struct qres_rows *rows = NULL;

    if (reader->file != NULL) {
        return QRES_OK;
    }
    if (qres_open(&reader->file, reader->path, &options, &error) != QRES_OK) {
        return fail_with(reader, &error, fault);
    }
    if (qres_file_info(reader->file)->field_count == 0 &&
        qres_file_read(reader->file, NULL, &rows, &error) != QRES_OK) {
        return fail_with(reader, &error, fault);
    }
    qres_rows_close(rows);
    return QRES_OK;
}

static uint32_t count_fixed_columns(const struct segment_summary *summary) {
    for (uint32_t i = 0; i < summary->fields.count; i++) {
        const struct field_summary *field = summary_field(summary, i);

        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            if (field->counts[type] != 0 && field->columns[type] == 0) {
                return COLUMN_SPARSE_END;
            }
        }
    }
    return COLUMN_FIELD;
}

static bool fits_summary(const struct qres_info *info,
                         const struct segment_summary *summary) {
    const struct group_summary *last =
        (const void *)(summary->groups.data + summary->groups.size -
                       sizeof *last);
    uint32_t fixed_count = count_fixed_columns(summary);
    bool fits = info->field_count >= fixed_count &&
                info->row_count == last->first_row + last->row_count;

    for (uint32_t i = 0; i < fixed_count && fits; i++) {
        fits = info->fields[i].kind == segment_fixed_kind(i);
    }
    for (uint32_t i = 0; i < summary->fields.count && fits; i++) {
        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            uint32_t column = summary_field(summary, i)->columns[type];

            fits &= column == 0 ||
                    (column >= fixed_count && column < info->field_count &&
                     info->fields[column].kind == segment_kind_of(type));
        }
    }
    return fits;
}

int segment_reader_open(struct segment_reader *reader,
                        const struct segment_list *list,
                        const struct segment *segment, struct fault *fault) {
    return segment_reader_open_path(reader, segment_path(list, segment), false,
                                    fault);
}

int segment_reader_open_path(struct segment_reader *reader, char *path,
                             bool is_pinned, struct fault *fault) {
    const struct qres_info *info;
    int result;

    *reader = (struct segment_reader){.is_pinned = is_pinned};
    reader->path = path;
    result = reader->path == NULL ? fault_code(fault, QRES_E_MEMORY)
                                  : open_file(reader, fault);
    if (result != QRES_OK) {
        return result;
    }
    info = qres_file_info(reader->file);
    result = summary_parse(&reader->summary, info->note);
    if (result == QRES_E_VERSION) {
        return fail(reader, result,
                    "a newer release wrote these series; upgrade QRES", fault);
    }
    if (result == QRES_E_DATA ||
        (result == QRES_OK && !fits_summary(info, &reader->summary))) {
        return fail(reader, QRES_E_DATA,
                    "its series index is missing or damaged; `qres cat` "
                    "recovers the intact rows",
                    fault);
    }
    reader->summary_size = result == QRES_OK ? strlen(info->note) : 0;
    segment_reader_rest(reader);
    return fault_code(fault, result);
}

/* ---- skipping row groups ------------------------------------------------ */

/* Keys are sorted, and begin with the first tag name if they have it. */
static bool excludes_by_range(const struct segment_summary *summary,
                              const struct group_summary *group,
                              const struct series_tag *tag) {
    struct qres_cell first = name_table_at(&summary->keys, group->first_key);
    struct qres_cell last = name_table_at(&summary->keys, group->last_key);
    struct series_builder builder = {0};
    struct fault ignored = {0};
    struct series_row prefix;
    bool excludes = false;

    for (uint32_t i = 0; i < summary->tags.count; i++) {
        if (qres_cell_compare(name_table_at(&summary->tags, i), tag->name) <
            0) {
            return false;
        }
    }
    series_builder_tag(&builder, tag->name, tag->value);
    series_builder_field(&builder, tag->name, (struct series_value){0});
    if (series_builder_finish(&builder, &prefix, &ignored) == QRES_OK) {
        first.size =
            first.size < prefix.key.size ? first.size : prefix.key.size;
        excludes = qres_cell_compare(last, prefix.key) < 0 ||
                   qres_cell_compare(first, prefix.key) > 0;
    }
    series_builder_free(&builder);
    return excludes;
}

static bool is_excluded(const struct segment_summary *summary,
                        const struct group_summary *group,
                        const struct segment_selection *selection) {
    for (size_t i = 0; i < selection->tag_count; i++) {
        const struct series_tag *tag = &selection->tags[i];

        if (tag->value.size != 0 &&
            (name_table_find(&summary->tags, tag->name) == NAME_NONE ||
             excludes_by_range(summary, group, tag))) {
            return true;
        }
    }
    return group->first_key == group->last_key &&
           !series_key_matches(name_table_at(&summary->keys, group->first_key),
                               selection->tags, selection->tag_count);
}

/* ---- rows --------------------------------------------------------------- */

uint32_t segment_selection_field(const struct segment_selection *selection,
                                 struct qres_cell name) {
    return selection->fields != NULL &&
                   name_table_find(selection->fields, name) == NAME_NONE
               ? NAME_NONE
               : name_table_find(selection->numbers, name);
}

static int select_columns(struct group_read *read,
                          const struct segment_reader *reader) {
    const struct segment_summary *summary = &reader->summary;
    const struct qres_info *info = qres_file_info(reader->file);
    size_t room = (size_t)info->field_count;

    read->names = calloc(room + 1, sizeof *read->names);
    read->columns = calloc(room, sizeof *read->columns);
    if (read->names == NULL || read->columns == NULL) {
        return QRES_E_MEMORY;
    }
    if (!fits_summary(info, summary)) { /* replaced since it was first opened */
        return QRES_E_DATA;
    }
    read->fixed_count = read->set != NULL   ? count_fixed_columns(summary)
                        : read->has_one_key ? COLUMN_KEY
                                            : COLUMN_SEQUENCE;
    for (; read->count < read->fixed_count; read->count++) {
        read->names[read->count] = info->fields[read->count].name;
    }
    for (uint32_t i = 0; i < summary->fields.count; i++) {
        uint32_t field = segment_selection_field(
            read->selection, name_table_at(&summary->fields, i));

        for (unsigned type = SERIES_FLOAT;
             type < SERIES_TYPE_COUNT && field != NAME_NONE; type++) {
            uint32_t column = summary_field(summary, i)->columns[type];

            if (column != 0 && read->count < room) {
                read->names[read->count] = info->fields[column].name;
                read->columns[read->count++] =
                    (struct read_column){field, (enum series_type)type};
            }
        }
    }
    return QRES_OK;
}

static int add_value(struct row_set *set, struct read_column column,
                     const struct qres_cells *cells, uint64_t row) {
    struct series_value value;

    return column.field != NAME_NONE &&
                   segment_value_at(cells, column.type, row, &value)
               ? row_set_add_value(set, column.field, &value)
               : QRES_OK;
}

static int add_values(struct group_read *read, const struct qres_cells *cells,
                      uint64_t row) {
    int result = QRES_OK;

    if (read->fixed_count == COLUMN_FIELD ||
        !batch_is_present(&cells[COLUMN_FIELD], row)) {
        for (uint32_t i = read->fixed_count;
             i < read->count && result == QRES_OK; i++) {
            result = add_value(read->set, read->columns[i], &cells[i], row);
        }
        return result;
    }
    for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
        if (batch_is_present(&cells[COLUMN_FIELD + type], row)) {
            const struct read_column column = {
                segment_selection_field(
                    read->selection,
                    segment_text_at(&cells[COLUMN_FIELD], row)),
                (enum series_type)type};

            return add_value(read->set, column, &cells[COLUMN_FIELD + type],
                             row);
        }
    }
    return QRES_E_DATA;
}

static int add_row(struct group_read *read, const struct qres_cells *cells,
                   uint64_t row) {
    const struct segment_selection *selection = read->selection;
    int64_t revision = segment_integer_at(&cells[COLUMN_REVISION], row);
    struct series_row head = {
        .time_ns = segment_integer_at(&cells[COLUMN_TIME], row),
        .sequence = (uint64_t)segment_integer_at(&cells[COLUMN_SEQUENCE], row),
        .key = segment_text_at(&cells[COLUMN_KEY], row),
        .has_own_time = revision >= 0};
    int result;

    head.revision = head.sequence + (revision > 0 ? (uint64_t)revision : 0);
    if (head.time_ns == INT64_MIN || head.key.size > SERIES_KEY_MAX) {
        return QRES_E_DATA;
    }
    if (row == 0 || (selection->tag_count != 0 &&
                     qres_cell_compare(head.key, read->key) != 0)) {
        read->key = head.key;
        read->key_matches =
            series_key_matches(head.key, selection->tags, selection->tag_count);
    }
    if (!read->key_matches || !selection->keeps(selection->context, &head)) {
        return QRES_OK;
    }
    result = row_set_add(read->set, &head);
    return result == QRES_OK ? add_values(read, cells, row) : result;
}

static int add_batch(struct group_read *read, const struct qres_batch *batch) {
    const struct segment_selection *selection = read->selection;
    const struct segment_batch decoded = {
        .row_count = batch->row_count,
        .times = &batch->cells[COLUMN_TIME],
        .keys = read->has_one_key ? NULL : &batch->cells[COLUMN_KEY],
        .cells = batch->cells + read->fixed_count,
        .columns = read->columns + read->fixed_count,
        .column_count = read->count - read->fixed_count};
    int result = selection->on_batch == NULL
                     ? QRES_OK
                     : selection->on_batch(selection->context, &decoded);

    for (uint64_t i = 0;
         read->set != NULL && result == QRES_OK && i < batch->row_count; i++) {
        result = add_row(read, batch->cells, i);
    }
    return result;
}

static int read_rows(struct group_read *read, struct segment_reader *reader,
                     const struct group_summary *group, struct fault *fault) {
    const struct qres_selection selection = {.names = read->names,
                                             .first_row = group->first_row,
                                             .end_row = group->first_row +
                                                        group->row_count};
    const struct qres_batch *batch = NULL;
    struct qres_error error = {0};
    struct qres_rows *rows = NULL;
    uint64_t row_count = 0;
    int result = qres_file_read(reader->file, &selection, &rows, &error);

    while (result == QRES_OK && row_count < group->row_count) {
        result = qres_rows_next(rows, &batch, &error);
        if (result == QRES_OK) {
            result =
                batch->row_count == 0 ? QRES_E_DATA : add_batch(read, batch);
            row_count += batch->row_count;
        }
    }
    qres_rows_close(rows);
    return error.code != QRES_OK ? fail_with(reader, &error, fault) : result;
}

int segment_reader_group(struct segment_reader *reader,
                         const struct group_summary *group,
                         const struct segment_selection *selection,
                         struct row_set *set, struct fault *fault) {
    struct group_read read = {.selection = selection,
                              .set = set,
                              .has_one_key =
                                  group->first_key == group->last_key};
    int result;

    if (is_excluded(&reader->summary, group, selection)) {
        return QRES_OK;
    }
    result = open_file(reader, fault);
    if (result == QRES_OK) {
        result = select_columns(&read, reader);
    }
    if (result == QRES_OK) {
        result = read_rows(&read, reader, group, fault);
    }
    free((void *)read.names);
    free(read.columns);
    return result == QRES_E_DATA
               ? fail(reader, result, "its rows contradict its series index",
                      fault)
               : fault_code(fault, result);
}

void segment_reader_rest(struct segment_reader *reader) {
    if (!reader->is_pinned) {
        qres_file_close(reader->file);
        reader->file = NULL;
    }
}

void segment_reader_free(struct segment_reader *reader) {
    reader->is_pinned = false;
    segment_reader_rest(reader);
    summary_free(&reader->summary);
    free(reader->path);
    reader->path = NULL;
}
