/*
 * typed_import.c: appends CSV text or an imported format to a typed table.
 *
 * Module: file/write. Spec: spec/table.md 10.3.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "append_job.h"
#include "base_collections.h"
#include "fault.h"
#include "format_table.h"
#include "native_only.h"
#include "text_csv.h"

#define IMPORT_PIECE_SIZE ((size_t)1 << 18)

struct csv_import {
    struct batch_schema schema; /* of the file */
    struct batch_schema given;  /* names of the input's columns */
    struct qres_buffer text;
    struct csv_strings rows;
    struct batch_view *views;
    struct batch_columns converted;
    size_t header_rows;
};

static int read_whole_input(const struct pack_job *job,
                            struct qres_buffer *text,
                            struct pack_counts *counts, struct fault *fault) {
    size_t got = IMPORT_PIECE_SIZE;
    int result = QRES_OK;

    while (result == QRES_OK && got == IMPORT_PIECE_SIZE) {
        size_t before = text->size;

        result = qres_buffer_put(text, NULL, IMPORT_PIECE_SIZE);
        if (result == QRES_OK) {
            result = pack_read(job, counts, text->data + before,
                               IMPORT_PIECE_SIZE, &got, fault);
            text->size = before + got;
        }
    }
    return result;
}

/* Without the lines that --skip and --header place above the header row. */
static struct qres_cell skip_preamble(const struct qres_buffer *text,
                                      const struct qres_head_choice *choice) {
    struct qres_cell rest = {text->data, text->size};
    uint32_t lines = choice->header != 0 && choice->header != QRES_HEADER_NONE
                         ? choice->header - 1
                         : choice->skip;

    return qres_cell_after(rest, qres_lines_skip(rest, lines));
}

static bool is_cell_named(struct qres_cell cell, const char *name) {
    return column_names_match(cell, qres_cell_of(name), NAMES_IGNORE_PADDING);
}

/* Empty for null. */
static struct qres_cell imported_cell(const struct csv_import *import,
                                      uint32_t column, size_t row) {
    return batch_value_at(&import->rows.type,
                          &import->rows.columns.cells[column], row)
        .text;
}

/* How many cells of the first row name a column of the file. */
static uint32_t count_known_names(const struct csv_import *import,
                                  bool in_order) {
    const struct batch_schema *schema = &import->schema;
    uint32_t known = 0;

    for (uint32_t i = 0; i < import->rows.columns.count; i++) {
        bool is_known = false;

        for (uint32_t k = 0; k < (in_order ? 1 : schema->count) && !is_known;
             k++) {
            is_known =
                is_cell_named(imported_cell(import, i, 0),
                              schema->fields[(i + k) % schema->count].name);
        }
        known += is_known;
    }
    return known;
}

/* Whether the second row repeats the file's units. */
static bool has_units_row(const struct csv_import *import) {
    bool has_unit = false;

    for (uint32_t i = 0; i < import->given.count && import->rows.count > 1;
         i++) {
        struct qres_cell cell = imported_cell(import, i, 1);
        bool is_unit = false;

        for (uint32_t k = 0; k < import->schema.count && !is_unit; k++) {
            const char *unit = import->schema.fields[k].unit;

            is_unit = unit != NULL && is_cell_named(cell, unit);
        }
        if (cell.size != 0 && !is_unit) {
            return false;
        }
        has_unit = has_unit || cell.size != 0;
    }
    return has_unit;
}

/* Then no type would tell a foreign header row from data. */
static bool has_only_strings(const struct batch_schema *schema) {
    for (uint32_t i = 0; i < schema->count; i++) {
        if (schema->fields[i].kind != QRES_TEXT) {
            return false;
        }
    }
    return true;
}

static int name_columns(struct csv_import *import, const struct append_job *job,
                        struct fault *fault) {
    uint32_t count = import->rows.columns.count;
    uint32_t header = job->head.choice.header;
    bool has_header =
        job->by_name ||
        (header != QRES_HEADER_NONE &&
         (header != 0 || 2 * count_known_names(import, false) > count));
    int result = batch_schema_open(&import->given, count);

    if (!has_header && header == 0 && !job->is_logged &&
        has_only_strings(&import->schema)) {
        return fault_set(
            fault, QRES_E_DATA,
            "the first line does not match the column names of the existing "
            "file; if it is a data row, use --header none");
    }
    if (!job->by_name &&
        (count != import->schema.count ||
         (has_header && count_known_names(import, true) != count))) {
        return fault_set(
            fault, QRES_E_DATA,
            "the columns differ in number, name or order from the %u of the "
            "existing file; use --join to match them by name",
            (unsigned)import->schema.count);
    }
    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        struct qres_cell name = imported_cell(import, i, 0);

        import->given.fields[i].name =
            job->by_name ? batch_schema_keep(
                               &import->given,
                               name.size != 0 ? name.text : (const uint8_t *)"",
                               name.size)
                         : import->schema.fields[i].name;
    }
    import->header_rows = has_header ? 1u + has_units_row(import) : 0;
    return import->given.lacks_memory ? QRES_E_MEMORY : result;
}

/* A field's own text for null, such as -9999, and NA unless it has strings. */
static void mark_null_texts(struct csv_import *import, uint32_t column) {
    const char *name = import->given.fields[column].name;

    for (uint32_t k = 0; k < import->schema.count; k++) {
        const struct qres_field *field = &import->schema.fields[k];
        bool is_same = is_cell_named(qres_cell_of(name), field->name);

        for (size_t row = 0; is_same && row < import->rows.count; row++) {
            struct qres_cell cell = imported_cell(import, column, row);

            if ((field->missing != NULL &&
                 is_cell_named(cell, field->missing)) ||
                (field->kind != QRES_TEXT &&
                 qres_meaning_is_null_marker(cell))) {
                import->rows.columns.of[column].marks.data[row] = 0;
            }
        }
    }
}

static int convert_rows(struct csv_import *import, const struct append_job *job,
                        struct qres_batch *batch, struct fault *fault) {
    struct batch_columns *columns = &import->rows.columns;
    struct typed_rows rows = {.count = columns->count};
    int result = batch_columns_lend(columns, import->rows.count);
    size_t count;

    if (result == QRES_OK) {
        result = name_columns(import, job, fault);
    }
    import->views = calloc(columns->count, sizeof *import->views);
    if (result != QRES_OK || import->views == NULL) {
        return result != QRES_OK ? result : QRES_E_MEMORY;
    }
    count = import->rows.count - import->header_rows;
    for (uint32_t i = 0; i < columns->count; i++) {
        mark_null_texts(import, i);
        batch_column_keep(&columns->of[i], import->header_rows, count);
        import->views[i] =
            (struct batch_view){import->rows.type, &columns->cells[i], count};
    }
    rows.fields = import->given.fields;
    rows.views = import->views;
    result = batch_columns_lend(columns, count);
    if (result == QRES_OK) {
        result = typed_append_conform(job, &import->schema, &rows,
                                      &import->converted, fault);
    }
    batch->cells = import->converted.cells;
    batch->row_count = count;
    return result;
}

static int pack_imported(const struct csv_import *import,
                         const struct pack_job *next,
                         const struct qres_batch *batch,
                         struct pack_counts *counts, struct fault *fault) {
    struct typed_packer packer = {0};
    struct pack_job job = *next;
    int result;

    job.progress.call = NULL; /* it was told of the input */
    result = typed_packer_open(&packer, &job, &import->schema, fault);
    if (result == QRES_OK) {
        result = typed_packer_push(&packer, batch, fault);
    }
    if (result == QRES_OK) {
        result = typed_packer_finish(&packer, counts, fault);
    }
    typed_packer_close(&packer);
    return result;
}

int typed_import(struct append_job *job, const struct pack_job *next,
                 struct pack_counts *counts, struct fault *fault) {
    struct csv_import import = {0};
    struct qres_batch batch = {0};
    int result = typed_append_schema(job, &import.schema, fault);

    memset(counts, 0, sizeof *counts);
    if (result == QRES_OK) {
        result = read_whole_input(next, &import.text, counts, fault);
    }
    if (result == QRES_OK) {
        result =
            csv_read_strings(skip_preamble(&import.text, &job->head.choice),
                             import.schema.count, &import.rows, fault);
    }
    if (result == QRES_OK && import.rows.count != 0) {
        result = convert_rows(&import, job, &batch, fault);
    }
    if (NATIVE_ONLY(result == QRES_OK && job->retry != NULL &&
                    job->retry->columns.count != 0)) {
        job->retry->text = import.text;
        result = QRES_E_STATE;
    } else {
        qres_buffer_free(&import.text);
    }
    if (result == QRES_OK) {
        result = pack_imported(&import, next, &batch, counts, fault);
    }
    batch_columns_free(&import.converted);
    batch_columns_free(&import.rows.columns);
    batch_schema_free(&import.given);
    batch_schema_free(&import.schema);
    free(import.views);
    return fault_code(fault, result);
}

/* ---- binary formats ----------------------------------------------------- */

struct appended_format {
    struct import_target target; /* first, so that `convert` can cast it */
    const struct append_job *job;
    struct batch_schema schema;
    struct batch_columns converted;
};

static int convert_appended_batch(struct import_target *target,
                                  const struct batch_schema *given,
                                  struct qres_batch *batch, uint64_t first_row,
                                  struct fault *fault) {
    struct appended_format *own = (struct appended_format *)target;
    const struct typed_batch rows = {given, batch, first_row};

    RETURN_IF_ERROR(typed_append_batch(target->is_trial ? own->job : NULL,
                                       &own->schema, &rows, &own->converted,
                                       fault));
    batch->cells = own->converted.cells;
    return QRES_OK;
}

int typed_import_format(struct append_job *job, const struct pack_job *next,
                        struct pack_counts *counts, struct fault *fault) {
    struct appended_format own = {.target.convert = convert_appended_batch,
                                  .job = job};
    int result = typed_append_schema(job, &own.schema, fault);

    own.target.schema = &own.schema;
    job->retry = NULL; /* it repeats only text */
    if (result == QRES_OK) {
        result = pack_imported_format(next, &own.target, counts, fault);
    }
    batch_columns_free(&own.converted);
    batch_schema_free(&own.schema);
    return result;
}
