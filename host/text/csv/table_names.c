/*
 * table_names.c: the column names of a text table, as stored and in UTF-8.
 *
 * Module: text/csv. Spec: spec/table.md 6.
 */
#include "text_csv_private.h"

#include <stdlib.h>
#include <string.h>

#include "utf8.h"

/* Copies the listed names, with one space for each run of white space. */
static int copy_listed(const struct qres_dialect *dialect,
                       struct qres_buffer *out) {
    struct qres_cell list = qres_name_list_find(dialect);
    size_t at = 0;
    size_t size = 0;

    if (list.size == 0) {
        return QRES_OK;
    }
    if (qres_buffer_put(out, NULL, list.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < dialect->columns; i++) {
        struct qres_cell name = qres_name_list_next(list, &at);

        for (size_t j = 0; j < name.size; j++) {
            if (name.text[j] > ' ') {
                out->data[size++] = name.text[j];
            } else if (name.text[j + 1] > ' ') { /* names are trimmed */
                out->data[size++] = ' ';
            }
        }
        out->data[size++] = 0;
    }
    out->size = size;
    return QRES_OK;
}

void table_names_store(const struct table_names *names,
                       const struct qres_dialect *dialect,
                       struct qres_column *columns) {
    size_t at = 0;

    for (uint32_t i = 0; i < dialect->columns; i++) {
        size_t size;

        columns[i].name = qres_dialect_name(dialect, i, &size);
        if (at < names->listed.size) {
            columns[i].name = names->listed.data + at;
            size = strlen((const char *)columns[i].name);
            at += size + 1;
        }
        columns[i].name_size =
            (uint16_t)utf8_prefix_size(columns[i].name, size, QRES_NAME_MAX);
    }
}

void table_side_column(const struct text_encoding *encoding,
                       struct qres_column *column) {
    const char *name = text_encoding_name(encoding);

    column->type = QRES_TYPE_BYTES;
    if ((encoding->is_given || encoding->layer != 0) &&
        encoding->kind < ENCODING_UTF16) {
        column->note = (const uint8_t *)name;
        column->note_size = (uint32_t)strlen(name);
    }
}

static bool is_ascii_name(const struct qres_column *column) {
    struct qres_cell name = {column->name, column->name_size};

    return text_ascii_size(name) == name.size;
}

int column_names_to_utf8(struct text_converter *converter,
                         struct qres_column *columns, uint32_t count,
                         struct qres_buffer *names,
                         struct u32_array *suspects) {
    size_t at = 0;

    names->size = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct qres_column *column = &columns[i];
        size_t start = names->size;

        if (is_ascii_name(column)) {
            continue;
        }
        if (text_to_utf8(converter,
                         (struct qres_cell){column->name, column->name_size},
                         names) != QRES_OK ||
            (converter->is_suspect && suspects != NULL &&
             ARRAY_PUSH(suspects, i) != QRES_OK)) {
            return QRES_E_MEMORY;
        }
        converter->is_suspect = false;
        names->size =
            start + utf8_prefix_size(names->data + start, names->size - start,
                                     QRES_NAME_MAX);
        column->name = NULL;
        column->name_size = (uint16_t)(names->size - start);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (columns[i].name == NULL && columns[i].name_size != 0) {
            columns[i].name = names->data + at;
            at += columns[i].name_size;
        }
    }
    return QRES_OK;
}

int dialect_to_utf8(struct text_converter *converter,
                    struct qres_dialect *dialect) {
    struct qres_buffer head = dialect->head;
    struct qres_buffer packed = {0};
    size_t from = dialect->header ? dialect->header_from : 0;
    int result;

    if (head.size == 0) {
        return QRES_OK;
    }
    dialect->head = (struct qres_buffer){0};
    result = text_to_utf8(converter, (struct qres_cell){head.data, from},
                          &dialect->head);
    dialect->header_from = (uint32_t)dialect->head.size;
    if (result == QRES_OK) {
        result = text_to_utf8(
            converter, (struct qres_cell){head.data + from, head.size - from},
            &dialect->head);
    }
    /* Unpacking finds the names again. */
    if (result == QRES_OK) {
        result = qres_dialect_pack(dialect, &packed);
    }
    qres_dialect_free(dialect);
    if (result == QRES_OK) {
        result = qres_dialect_unpack(dialect, packed.data, packed.size);
    }
    qres_buffer_free(&head);
    qres_buffer_free(&packed);
    return result;
}

int table_names_open(struct table_names *names,
                     const struct qres_dialect *dialect,
                     const struct text_encoding *encoding) {
    struct text_converter converter = {.encoding = *encoding};
    int result;

    names->columns =
        calloc((size_t)dialect->columns + 1, sizeof *names->columns);
    if (names->columns == NULL ||
        copy_listed(dialect, &names->listed) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    table_names_store(names, dialect, names->columns);
    names->schema.column_count = dialect->columns;
    names->schema.columns = names->columns;
    result = column_names_to_utf8(&converter, names->columns, dialect->columns,
                                  &names->texts, NULL);
    text_converter_close(&converter);
    return result;
}

void table_names_close(struct table_names *names) {
    free(names->columns);
    qres_buffer_free(&names->texts);
    qres_buffer_free(&names->listed);
}
