/*
 * field_names.c: a name of its own for each column that is printed.
 *
 * Host room: file.
 */
#include "field_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "unique_names.h"
#include "utf8.h"
#include "row_reader.h"

/* ---- keys of JSON objects and fields of arrays -------------------------- */

/* Two quotes become one, a byte that is no UTF-8 the replacement character. */
static int put_clean(struct qres_buffer *out, const char *name) {
    size_t left = strlen(name);
    int result = QRES_OK;

    while (left != 0 && result == QRES_OK) {
        size_t size = utf8_sequence_size((const uint8_t *)name, left);
        size_t taken = size == 0 ? 1 : size;

        result = size == 0 ? qres_buffer_put(out, "\xef\xbf\xbd", 3)
                           : qres_buffer_put(out, name, size);
        taken += name[0] == '"' && left > 1 && name[1] == '"';
        name += taken;
        left -= taken;
    }
    return result;
}

int field_names_make(struct printer *printer, struct qres_field *fields) {
    struct unique_names *names = &printer->names;
    char name[COLUMN_NAME_SIZE];

    if (printer->source.kind == SOURCE_TYPED) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(ARRAY_PAD(names, printer->chosen_count));
    for (size_t i = 0; i < names->count; i++) {
        RETURN_IF_ERROR(
            put_clean(&names->items[i], column_name(&printer->reader.schema,
                                                    printer->chosen[i], name)));
    }
    RETURN_IF_ERROR(
        unique_names_number(names->items, names->count, UNIQUE_ALL_BY_INDEX));
    for (size_t i = 0; i < names->count; i++) {
        RETURN_IF_ERROR(qres_buffer_put(&names->items[i], "", 1));
        fields[i].name = (const char *)names->items[i].data;
    }
    return QRES_OK;
}

/* ---- fields of the library ---------------------------------------------- */

/* With doubled quotes made single, and a zero byte at the end. */
static int put_unescaped(struct qres_buffer *out, struct qres_cell name) {
    int result = QRES_OK;

    for (size_t i = 0; i < name.size && result == QRES_OK; i++) {
        if (name.text[i] == '\0') {
            break;
        }
        result = qres_buffer_put(out, &name.text[i], 1);
        i +=
            name.text[i] == '"' && i + 1 < name.size && name.text[i + 1] == '"';
    }
    return result == QRES_OK ? qres_buffer_put(out, "", 1) : result;
}

int field_names_verbatim(const struct qres_dialect *dialect,
                         struct qres_buffer *names) {
    const struct qres_cut cut = {dialect->separator, false, true};
    struct qres_span *spans =
        calloc((size_t)dialect->columns + 1, sizeof *spans);
    struct qres_row row;
    int result = spans != NULL ? QRES_OK : QRES_E_MEMORY;

    if (result == QRES_OK &&
        (!dialect->header || dialect->head.size == 0 ||
         !qres_row_cut(&row, &cut, dialect->head.data, dialect->head.size,
                       spans, dialect->columns) ||
         row.irregular || row.cells != dialect->columns)) {
        result = QRES_E_DATA;
    }
    for (uint32_t i = 0; i < dialect->columns && result == QRES_OK; i++) {
        struct qres_cell name = {dialect->head.data + spans[i].from,
                                 spans[i].size};

        if (name.size >= 2 && name.text[0] == '"') {
            name = (struct qres_cell){name.text + 1, name.size - 2};
        }
        result = name.size != 0 ? put_unescaped(names, name) : QRES_E_DATA;
    }
    free(spans);
    return result;
}

/* The names of the schema; empty for a column without one. */
static int list_schema_names(const struct printer *printer,
                             struct qres_buffer *names) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < printer->column_count && result == QRES_OK; i++) {
        const struct qres_column *column = &printer->reader.schema.columns[i];

        result = put_unescaped(
            names, (struct qres_cell){column->name, column->name_size});
    }
    return result;
}

/* `given` has a name for each column, each followed by a zero byte. */
static int put_unique(const struct qres_buffer *given, uint32_t count,
                      struct qres_buffer *out) {
    struct unique_names list = {0};
    size_t at = 0;
    int result = ARRAY_PAD(&list, count);

    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        const char *name =
            at < given->size ? (const char *)given->data + at : "";
        char unnamed[16];

        at += strlen(name) + 1;
        if (name[0] == '\0') {
            (void)snprintf(unnamed, sizeof unnamed, "c%u", (unsigned)i);
            name = unnamed;
        }
        result = qres_buffer_put(&list.items[i], name, strlen(name));
    }
    if (result == QRES_OK) {
        result = unique_names_number(list.items, count, UNIQUE_BY_OCCURRENCE);
    }
    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        result = qres_buffer_put(out, list.items[i].data, list.items[i].size);
        if (result == QRES_OK) {
            result = qres_buffer_put(out, "", 1);
        }
    }
    unique_names_free(&list);
    return result;
}

int field_names_unique(const struct printer *printer, bool is_verbatim,
                       struct qres_buffer *names) {
    struct qres_buffer given = {0};
    int result = is_verbatim
                     ? field_names_verbatim(&printer->table.dialect, &given)
                     : QRES_E_DATA;

    if (result == QRES_E_DATA) {
        given.size = 0;
        result = list_schema_names(printer, &given);
    }
    if (result == QRES_OK) {
        result = put_unique(&given, printer->column_count, names);
    }
    qres_buffer_free(&given);
    return result;
}
