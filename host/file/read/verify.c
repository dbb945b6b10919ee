/*
 * verify.c: what there is to check of a .qres file.
 *
 * Module: file/read. Goes on behind what is damaged as far as chunks can be
 * found, so that all damage is named at once.
 */
#include "verify.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "file_read_private.h"
#include "native_only.h"
#include "progress.h"
#include "stored_kind.h"

void check_note(struct check *check, const struct fault *fault) {
    if (check->fault_count < FAULTS_MAX) {
        check->faults[check->fault_count++] = *fault;
    }
}

/* ---- groups ------------------------------------------------------------- */

static void measure(const struct qres_column *of, const int64_t *cells,
                    size_t count, struct qres_index_column *column) {
    enum qres_type type = (enum qres_type)of->type;
    int64_t missing = qres_front_missing(type, &of->front);

    for (size_t i = 0; i < count; i++) {
        int64_t order;

        if (cells[i] == missing) {
            column->missing++;
        } else if (qres_type_order(type, cells[i], &order)) {
            bool first = !column->has_range;

            column->has_range = 1;
            column->min = first || order < column->min ? order : column->min;
            column->max = first || order > column->max ? order : column->max;
        }
    }
}

/* Notes the group, with a record for each column to be filled in. */
static int note_group(struct check *check, uint32_t row_count,
                      struct seen_group *seen) {
    uint32_t count = check->reader.schema.column_count;

    seen->columns.count = 0;
    RETURN_IF_ERROR(ARRAY_PAD(&seen->columns, count));
    seen->place.offset = check->chunk.offset;
    seen->place.schema_offset = check->reader.schema_offset;
    seen->place.size = check->chunk.view.size;
    seen->place.row_count = row_count;
    check->group_count++;
    check->group_total++;
    check->page_total += count;
    check->rows += row_count;
    return ARRAY_RESIZE(&check->cells, row_count);
}

/* The pages of a text table have been decoded already. */
static int measure_group_pages(struct check *check, struct file_group *group,
                               struct qres_index_column *columns,
                               struct fault *fault) {
    const struct qres_schema *schema = &check->reader.schema;

    for (uint32_t i = 0; i < schema->column_count; i++) {
        int64_t *cells = check->cells.items;
        struct file_page page;

        file_group_page(group, &page);
        columns[i].page_size = page.size;
        if (schema->columns[i].type == QRES_TYPE_BYTES) {
            continue;
        }
        if (check->source.kind == SOURCE_CSV) {
            cells = check->table.group.column[i].cells;
        } else {
            RETURN_IF_ERROR(file_reader_decode(&check->reader, group, i, &page,
                                               cells, fault));
        }
        measure(&schema->columns[i], cells, group->view.row_count, &columns[i]);
    }
    return QRES_OK;
}

static struct stored_walk walk_of_check(struct check *check) {
    return (struct stored_walk){&check->reader, &check->chunk, &check->table,
                                &check->text, &check->typed};
}

static int check_group(struct check *check, struct fault *fault) {
    struct seen_group *seen = &check->groups[check->group_count % SEEN_MAX];
    const struct stored_kind *kind = stored_kind_of(check->source.kind);
    const struct stored_walk walk = walk_of_check(check);
    struct file_group group;
    uint32_t row_count;

    RETURN_IF_ERROR(
        file_reader_group(&check->reader, &check->chunk, &group, fault));
    RETURN_IF_ERROR(
        fault_code(fault, note_group(check, group.view.row_count, seen)));
    if (kind->is_table) {
        RETURN_IF_ERROR(kind->load_group(&walk, NULL, &row_count, fault));
    }
    RETURN_IF_ERROR(
        measure_group_pages(check, &group, seen->columns.items, fault));
    return kind->is_table ? kind->verify_group(&walk, fault) : QRES_OK;
}

/*
 * Passes the next chunk if another check has taken it. That one compares the
 * row group with its INDEX record, so this one can rely on the record.
 */
static bool pass_taken_group(struct check *check) {
    struct seen_group *seen = &check->groups[check->group_count % SEEN_MAX];
    struct file_reader *reader = &check->reader;
    uint64_t offset = reader->offset + reader->current;
    const struct indexed_group *listed =
        page_directory_at(&check->directory, offset);
    bool is_taken;

    if (listed == NULL || listed->column_count != reader->schema.column_count ||
        listed->group.size - 1 >= reader->in->size - offset) {
        return false;
    }
    platform_mutex_lock(&check->shared->lock);
    is_taken = offset < check->shared->next_offset;
    check->shared->next_offset =
        is_taken ? check->shared->next_offset : offset + 1;
    platform_mutex_unlock(&check->shared->lock);
    check->chunk.offset = offset;
    check->chunk.view.size = (size_t)listed->group.size;
    if (!is_taken) {
        return false;
    }
    if (note_group(check, listed->group.row_count, seen) != QRES_OK) {
        check_note(check, &(struct fault){.result = QRES_E_MEMORY});
        return false;
    }
    memcpy(seen->columns.items, listed->columns,
           listed->column_count * sizeof *listed->columns);
    file_reader_seek(reader, offset + listed->group.size);
    return true;
}

/* Advances to the next own chunk; false once any of the checks has a fault. */
static bool find_own_chunk(struct check *check) {
    struct shared_groups *shared = check->shared;
    bool has_fault;

    while (check->fault_count == 0 && pass_taken_group(check)) {
    }
    platform_mutex_lock(&shared->lock);
    has_fault = shared->has_fault |= check->fault_count != 0;
    platform_mutex_unlock(&shared->lock);
    return !has_fault;
}

static int check_page_checksums(const struct check *check,
                                struct fault *fault) {
    const struct file_reader *reader = &check->reader;
    const struct indexed_group *group = page_directory_find(
        &check->directory, check->chunk.offset, check->chunk.view.size);

    return group == NULL || page_find_damage(group, reader->bytes +
                                                        reader->start) == NULL
               ? QRES_OK
               : fault_at(fault, QRES_E_CHECKSUM, check->chunk.offset,
                          "the page directory does not match this row group");
}

static int check_schema(struct check *check, struct fault *fault) {
    /* A text table cannot continue as another kind. */
    int result = check->table.begun ? QRES_OK
                                    : source_format_read(&check->reader.schema,
                                                         &check->source, fault);
    const struct stored_walk walk = walk_of_check(check);

    if (result == QRES_OK && stored_kind_of(check->source.kind)->is_table) {
        result = stored_kind_of(check->source.kind)->adopt_schema(&walk, fault);
    }
    /* No group may be read by half of this schema and half of the last. */
    check->reader.has_schema = result == QRES_OK;
    return result;
}

/* ---- indexes ------------------------------------------------------------ */

static bool same_column(const struct qres_index_column *a,
                        const struct qres_index_column *b) {
    return a->page_size == b->page_size && a->missing == b->missing &&
           a->has_range == b->has_range && a->min == b->min && a->max == b->max;
}

static bool same_group(const struct qres_index_group *a,
                       const struct qres_index_group *b) {
    return a->offset == b->offset && a->schema_offset == b->schema_offset &&
           a->size == b->size && a->row_count == b->row_count;
}

static int check_entry(struct check *check, struct qres_index_reader *reader,
                       const struct seen_group *seen, struct fault *fault) {
    struct qres_index_group place;
    int result = qres_index_next(reader, &place);

    if (result == QRES_OK && (!same_group(&place, &seen->place) ||
                              reader->column_count != seen->columns.count)) {
        return fault_at(fault, QRES_E_DATA, check->chunk.offset,
                        "corrupt INDEX chunk: it does not match the row group "
                        "at byte %" PRIu64,
                        seen->place.offset);
    }
    for (uint32_t i = 0; result == QRES_OK && i < seen->columns.count; i++) {
        struct qres_index_column column;

        result = qres_index_next_column(reader, &column);
        if (result == QRES_OK &&
            !same_column(&column, &seen->columns.items[i])) {
            return fault_at(fault, QRES_E_DATA, check->chunk.offset,
                            "corrupt INDEX chunk: it does not match column %u "
                            "of the row group at byte %" PRIu64,
                            (unsigned)i, seen->place.offset);
        }
    }
    return result;
}

/* Rows before the last `count` groups. */
static uint64_t first_row_of(const struct check *check, size_t count) {
    uint64_t rows = check->rows;

    for (size_t i = check->group_count - count; i < check->group_count; i++) {
        rows -= check->groups[i % SEEN_MAX].place.row_count;
    }
    return rows;
}

/* What is missing of a damaged group, as `qres cat --rows` counts rows. */
static void add_rows(struct check *check, const struct qres_index_group *place,
                     uint64_t first) {
    for (size_t i = 0; i < check->fault_count; i++) {
        struct fault *fault = &check->faults[i];
        size_t size = strlen(fault->reason);

        if (fault->has_offset && fault->offset >= place->offset &&
            fault->offset - place->offset < place->size) {
            (void)snprintf(
                fault->reason + size, sizeof fault->reason - size,
                "; rows %" PRIu64 ":%" PRIu64
                " cannot be read; read the others with `qres cat --partial`",
                first, first + place->row_count);
        }
    }
}

static void name_lost_rows(struct check *check,
                           struct qres_index_reader *reader) {
    uint64_t row = reader->first_row;
    struct qres_index_group place;

    while (reader->group_count != 0 &&
           qres_index_next(reader, &place) == QRES_OK) {
        struct qres_index_column column;

        for (uint32_t i = 0; i < reader->column_count; i++) {
            if (qres_index_next_column(reader, &column) != QRES_OK) {
                return;
            }
        }
        add_rows(check, &place, row);
        row += place.row_count;
    }
}

/* Groups that a killed append left come before those of the index. */
static int check_index(struct check *check, struct fault *fault) {
    const struct qres_chunk_view *view = &check->chunk.view;
    struct qres_index_reader reader;
    size_t first = 0;
    int result = qres_index_open(&reader, view->payload, view->payload_size);

    if (result == QRES_OK && check->fault_count == 0 &&
        reader.previous != check->index_offset) {
        return fault_at(
            fault, QRES_E_DATA, check->chunk.offset,
            "corrupt INDEX chunk: wrong offset of the previous INDEX chunk");
    }
    if (result == QRES_OK && check->fault_count == 0 &&
        (reader.group_count > check->group_count ||
         reader.group_count > SEEN_MAX)) {
        return fault_at(
            fault, QRES_E_DATA, check->chunk.offset,
            "corrupt INDEX chunk: it lists %u row groups, but %zu were found",
            (unsigned)reader.group_count, check->group_count);
    }
    if (result == QRES_OK && check->fault_count == 0 &&
        reader.first_row != first_row_of(check, reader.group_count)) {
        return fault_at(fault, QRES_E_DATA, check->chunk.offset,
                        "corrupt INDEX chunk: wrong first row number %" PRIu64,
                        reader.first_row);
    }
    /* What is damaged before it need not be told twice. */
    first = check->group_count;
    if (result == QRES_OK && check->fault_count == 0) {
        first -= reader.group_count;
    } else if (result == QRES_OK) {
        name_lost_rows(check, &reader);
    }
    for (size_t i = first; result == QRES_OK && i < check->group_count; i++) {
        result =
            check_entry(check, &reader, &check->groups[i % SEEN_MAX], fault);
    }
    check->index_offset = check->chunk.offset;
    check->group_count = 0;
    return result == QRES_OK ? result
                             : fault_at(fault, result, check->chunk.offset,
                                        "cannot read INDEX chunk: %s",
                                        qres_result_text(result));
}

static int check_end(const struct check *check, struct fault *fault) {
    if (check->fault_count == 0 &&
        check->reader.index_offset != check->index_offset) {
        return fault_at(
            fault, QRES_E_DATA, check->chunk.offset,
            "corrupt END chunk: wrong offset of the last INDEX chunk");
    }
    return QRES_OK;
}

/* ---- the file ----------------------------------------------------------- */

static int check_chunk(struct check *check, struct fault *fault) {
    int result;

    switch (check->chunk.view.type) {
    case QRES_CHUNK_SCHEMA:
        return check_schema(check, fault);
    case QRES_CHUNK_GROUP:
        result = check_group(check, fault);
        return NATIVE_ONLY(result == QRES_OK)
                   ? check_page_checksums(check, fault)
                   : result;
    case QRES_CHUNK_INDEX:
        return check_index(check, fault);
    case QRES_CHUNK_END:
        return check_end(check, fault);
    default:
        return QRES_OK;
    }
}

/* Whether the next chunk can be found behind a fault. */
static bool goes_on(const struct check *check, int result, bool lost) {
    return !lost && check->fault_count < FAULTS_MAX && result != QRES_E_IO &&
           result != QRES_E_MEMORY && result != QRES_E_END &&
           result != QRES_E_FOUND && check->chunk.view.size != 0;
}

void check_all(struct check *check, struct input *in,
               const struct qres_prior *prior,
               const struct progress *progress) {
    bool lost = false; /* the chunk before had a wrong checksum */
    bool faulty = false;
    struct fault fault = {0};
    int result = file_reader_open(&check->reader, in, prior, &fault);

    if (NATIVE_ONLY(check->crew.worker_count > 1)) {
        file_reader_lend(&check->reader, &check->crew);
    }
    if (NATIVE_ONLY(result == QRES_OK && in->can_seek) &&
        page_directory_read(&check->directory, in, &fault) != QRES_OK) {
        check_note(check, &fault);
        return;
    }
    while (result == QRES_OK || goes_on(check, result, lost && faulty)) {
        if (NATIVE_ONLY(check->shared != NULL && !find_own_chunk(check))) {
            return;
        }
        lost = faulty;
        memset(&fault, 0, sizeof fault);
        check->chunk.view.size = 0;
        result = file_reader_next(&check->reader, &check->chunk, &fault);
        faulty = result != QRES_OK;
        if (result == QRES_OK && check->chunk.view.type == 0) {
            break;
        }
        if (result == QRES_OK) {
            result = check_chunk(check, &fault);
            if (result != QRES_OK && fault.result == QRES_OK) {
                (void)fault_set(&fault, result, "cannot verify: %s",
                                qres_result_text(result));
            }
        }
        if (result != QRES_OK && !(lost && faulty)) {
            check_note(check, &fault);
        }
        if (progress_tell(progress, check->reader.offset, in->size, &fault) !=
            QRES_OK) {
            check_note(check, &fault);
            break;
        }
    }
    if (check->reader.in == NULL || check->reader.offset == 0) {
        check_note(check, &fault);
    } else if (check->fault_count == 0 && !check->reader.is_complete) {
        (void)fault_at(&fault, QRES_E_END, check->reader.offset,
                       "truncated file: missing END chunk");
        check_note(check, &fault);
    }
}

void check_close(struct check *check) {
    qres_table_decoder_close(check->text);
    table_restorer_close(&check->table);
    typed_table_close(&check->typed);
    file_reader_close(&check->reader);
    for (size_t i = 0; i < SEEN_MAX; i++) {
        ARRAY_FREE(&check->groups[i].columns);
    }
    ARRAY_FREE(&check->cells);
    if (NATIVE_ONLY(check->directory.groups.count != 0)) {
        page_directory_free(&check->directory);
    }
}
