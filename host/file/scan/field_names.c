/*
 * field_names.c: a name of its own for each column that is printed.
 *
 * Host room: file.
 */
#include "field_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "json_text.h"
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

static bool is_taken(const struct printer *printer, uint32_t index) {
    const struct qres_buffer *own = &printer->names[index];

    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        const struct qres_buffer *other = &printer->names[i];

        if (i != index && own->size == other->size &&
            (own->size == 0 ||
             memcmp(own->data, other->data, own->size) == 0)) {
            return true;
        }
    }
    return false;
}

static int number_name(struct printer *printer, uint32_t index) {
    char tail[16];
    int size = snprintf(tail, sizeof tail, "_%u", (unsigned)index);
    int result = qres_buffer_put(&printer->names[index], tail, (size_t)size);

    /* "a,a,a_1" has that name already. */
    while (result == QRES_OK && is_taken(printer, index)) {
        result = qres_buffer_put(&printer->names[index], "_", 1);
    }
    return result;
}

int field_names_make(struct printer *printer) {
    bool *repeats = calloc((size_t)printer->chosen_count + 1, sizeof *repeats);
    int result = repeats != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count; i++) {
        char name[COLUMN_NAME_SIZE];

        result = put_clean(
            &printer->names[i],
            column_name(&printer->reader.schema, printer->chosen[i], name));
    }
    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count; i++) {
        repeats[i] = is_taken(printer, i);
    }
    for (uint32_t i = 0; result == QRES_OK && i < printer->chosen_count; i++) {
        result = repeats[i] ? number_name(printer, i) : QRES_OK;
    }
    free(repeats);
    return result;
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

static bool is_listed(const struct qres_buffer *names, const char *name) {
    for (size_t at = 0; at < names->size;) {
        const char *listed = (const char *)names->data + at;

        if (strcmp(listed, name) == 0) {
            return true;
        }
        at += strlen(listed) + 1;
    }
    return false;
}

static int put_unique(struct qres_buffer *names, const char *name,
                      uint32_t column) {
    size_t room = strlen(name) + 32;
    char *unique = malloc(room);
    unsigned number = 1;
    size_t size;
    int result;

    if (unique == NULL) {
        return QRES_E_MEMORY;
    }
    size = (size_t)(name[0] == '\0'
                        ? snprintf(unique, room, "c%u", (unsigned)column)
                        : snprintf(unique, room, "%s", name));
    while (is_listed(names, unique)) {
        (void)snprintf(unique + size, room - size, "_%u", ++number);
    }
    result = qres_buffer_put(names, unique, strlen(unique) + 1);
    free(unique);
    return result;
}

int field_names_unique(const struct printer *printer, bool is_verbatim,
                       struct qres_buffer *names) {
    struct qres_buffer given = {0};
    size_t at = 0;
    int result = is_verbatim
                     ? field_names_verbatim(&printer->table.dialect, &given)
                     : QRES_E_DATA;

    if (result == QRES_E_DATA) {
        given.size = 0;
        result = list_schema_names(printer, &given);
    }
    for (uint32_t i = 0; i < printer->column_count && result == QRES_OK; i++) {
        const char *name = at < given.size ? (const char *)given.data + at : "";

        result = put_unique(names, name, i);
        at += strlen(name) + 1;
    }
    qres_buffer_free(&given);
    return result;
}
