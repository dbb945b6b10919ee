/*
 * field_names.c: a name of its own for each column that is printed.
 *
 * Module: file/read.
 */
#include "printer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "text_csv.h"
#include "utf8.h"

/*
 * Appends a name up to its first zero byte, with doubled quotes made single.
 * With `is_utf8`, an invalid byte becomes the replacement character.
 */
static int put_unescaped(struct qres_buffer *out, struct qres_cell name,
                         bool is_utf8) {
    for (size_t at = 0; at < name.size && name.text[at] != '\0';) {
        size_t size =
            is_utf8 ? utf8_sequence_size(name.text + at, name.size - at) : 1;

        RETURN_IF_ERROR(size == 0 ? qres_buffer_put(out, "\xef\xbf\xbd", 3)
                                  : qres_buffer_put(out, name.text + at, size));
        at += name.text[at] == '"' && qres_cell_byte(name, at + 1) == '"';
        at += size != 0 ? size : 1;
    }
    return QRES_OK;
}

static int assign_field_names(struct unique_names *names, enum unique_rule rule,
                              struct qres_field *fields) {
    RETURN_IF_ERROR(unique_names_number(names->items, names->count, rule));
    for (size_t i = 0; i < names->count; i++) {
        RETURN_IF_ERROR(qres_buffer_put(&names->items[i], "", 1));
        fields[i].name = (const char *)names->items[i].data;
    }
    return QRES_OK;
}

int field_names_make(struct printer *printer, struct qres_field *fields) {
    struct unique_names *names = &printer->names;
    char room[COLUMN_NAME_SIZE];

    if (printer->source.kind == SOURCE_TYPED) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(ARRAY_PAD(names, printer->chosen_count));
    for (size_t i = 0; i < names->count; i++) {
        const char *name =
            column_name(&printer->reader.schema, printer->chosen[i], room);

        RETURN_IF_ERROR(
            put_unescaped(&names->items[i], qres_cell_of(name), true));
    }
    return assign_field_names(names, UNIQUE_ALL_BY_INDEX, fields);
}

int field_names_verbatim(const struct qres_dialect *dialect,
                         struct unique_names *names) {
    const struct qres_cut cut = {dialect->separator, false, true};
    struct qres_span *spans =
        calloc((size_t)dialect->columns + 1, sizeof *spans);
    struct qres_row row;
    int result =
        spans != NULL ? ARRAY_PAD(names, dialect->columns) : QRES_E_MEMORY;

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
        result = name.size != 0 ? put_unescaped(&names->items[i], name, false)
                                : QRES_E_DATA;
    }
    free(spans);
    return result;
}

int field_names_unique(struct printer *printer, bool is_verbatim,
                       struct qres_field *fields) {
    struct unique_names *names = &printer->names;
    int verbatim = is_verbatim
                       ? field_names_verbatim(&printer->table.dialect, names)
                       : QRES_E_DATA;

    RETURN_IF_ERROR(verbatim == QRES_E_DATA
                        ? ARRAY_PAD(names, printer->column_count)
                        : verbatim);
    for (size_t i = 0; i < names->count; i++) {
        const struct qres_column *column = &printer->reader.schema.columns[i];
        struct qres_buffer *name = &names->items[i];
        char unnamed[16];

        if (verbatim != QRES_OK) {
            name->size = 0;
            RETURN_IF_ERROR(put_unescaped(
                name, (struct qres_cell){column->name, column->name_size},
                false));
        }
        if (name->size == 0) {
            (void)snprintf(unnamed, sizeof unnamed, "c%u", (unsigned)i);
            RETURN_IF_ERROR(qres_buffer_put(name, unnamed, strlen(unnamed)));
        }
    }
    return assign_field_names(names, UNIQUE_BY_OCCURRENCE, fields);
}
