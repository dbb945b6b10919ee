/*
 * files_json.c: finds keys that were appended to a table of JSON objects.
 *
 * Module: file/library. Spec: spec/inference.md 3. The first SCHEMA fixes the
 * columns, so an append stores an object with a new key verbatim. Readers then
 * convert the restored text, and so return all keys.
 */
#include <stdlib.h>
#include <string.h>

#include "file_library_private.h"
#include "open_file.h"
#include "rewrite.h"
#include "text_shape.h"

static bool has_value_without_cell(const struct table_restorer *table) {
    const struct qres_dialect *dialect = &table->dialect;
    struct qres_span *spans = calloc(dialect->columns + 1, sizeof *spans);
    struct qres_buffer object = {0};
    struct qres_buffer text = {0};
    struct qres_roll odd = {0};
    bool is_open = spans != NULL &&
                   qres_odd_rows_open(&odd, &table->group, &text) == QRES_OK;
    bool has = false;

    for (size_t i = 0; is_open && !has && i < odd.count; i++) {
        has = qres_json_row_cut(dialect, qres_roll_text(&odd, &text, i),
                                &object, spans) == QRES_E_FOUND;
    }
    qres_roll_free(&odd);
    qres_buffer_free(&text);
    qres_buffer_free(&object);
    free(spans);
    return has;
}

static bool is_appended(const struct input *in) {
    struct group_index index;
    bool is = group_index_read(&index, in, GROUP_INDEX_NO_COLUMN,
                               &(struct fault){0}) == QRES_OK &&
              index.is_appended && index.is_complete;

    group_index_free(&index);
    return is;
}

/* After an error, reading such an object fails as that of a malformed row. */
bool files_json_lacks_columns(const struct qres_file *file) {
    static const bool no_columns[QRES_TABLE_COLUMNS_MAX + 1];
    struct page_directory directory = {0};
    struct table_groups groups;
    struct fault fault = {0};
    bool lacks = false;

    if (!is_appended(&file->qres)) {
        return false;
    }
    if (table_groups_open(&groups, &file->qres, &file->prior.prior, &fault) ==
        QRES_OK) {
        (void)page_directory_read(&directory, &file->qres, &fault);
    }
    for (size_t i = groups.index.places.count;
         i-- != 0 && !lacks && fault.result == QRES_OK;) {
        const struct qres_index_group *at = &groups.index.places.items[i].group;

        lacks = !files_group_is_well_formed(
                    page_directory_find(&directory, at->offset, at->size)) &&
                table_groups_read(&groups, i, no_columns, &fault) == QRES_OK &&
                has_value_without_cell(&groups.table);
    }
    page_directory_free(&directory);
    table_groups_close(&groups);
    return lacks;
}

/* New keys may come between the stored ones. */
static void move_notes(struct json_notes *notes,
                       const struct table_groups *stored, const char *types,
                       const struct qres_rewrite *keys,
                       const struct qres_rewrite *wider) {
    const struct time_key time = notes->kept.time;

    memset(notes->types, '-', wider->columns);
    notes->kept.types = types != NULL ? notes->types : NULL;
    for (uint32_t i = 0; i < keys->keys && i < stored->column_count; i++) {
        uint32_t column = qres_json_find_key(wider, qres_json_key(keys, i));

        if (types != NULL && column < wider->keys) {
            notes->types[column] = types[i];
        }
        notes->bounds[column] = stored->table.group.column[i].shape.bound;
        for (uint32_t k = 0; k < time.count; k++) {
            if (time.columns[k] == i) {
                notes->kept.time.columns[k] = column;
            }
        }
    }
}

int files_json_keep_notes(struct json_notes **notes,
                          const struct qres_file *file, struct pack_job *job,
                          struct fault *fault) {
    const struct input *in = &file->qres;
    struct qres_rewrite keys = {0};
    struct source_format source;
    struct table_groups stored;
    char *types = NULL;

    *notes = calloc(1, sizeof **notes);
    if (*notes == NULL) {
        return fault_memory(fault);
    }
    if (table_groups_open(&stored, in, &file->prior.prior, fault) == QRES_OK &&
        source_format_read(&stored.reader.schema, &source, fault) == QRES_OK &&
        fault_code(fault, qres_rewrite_unpack(&keys, source.rewrite,
                                              source.rewrite_size)) ==
            QRES_OK &&
        column_types_read(&types, stored.column_count, in, fault) == QRES_OK &&
        time_note_read(&(*notes)->kept.time, in, stored.index.note_offset,
                       fault) == QRES_OK) {
        move_notes(*notes, &stored, types, &keys, job->rewrite);
        job->kept = &(*notes)->kept;
        job->kept_bounds = (*notes)->bounds;
    }
    free(types);
    qres_rewrite_free(&keys);
    table_groups_close(&stored);
    return fault->result;
}
