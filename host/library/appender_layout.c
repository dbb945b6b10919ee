/*
 * appender_layout.c: lays out pushed rows as the target file stores them.
 *
 * Host room: file. Rows in the file's own layout are encoded as they are. All
 * others go through the join of text tables, which matches names loosely and
 * accepts less.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "appender.h"
#include "field_names.h"
#include "table_groups.h"

/* The join adds a separator and a null for each column that a row lacks. */
#define JOINED_ROW_MAX                                                         \
    (QRES_TABLE_LINE_MAX - (QRES_SHAPE_AFFIX_MAX + 1) * QRES_COLUMNS_MAX)

/* ---- error bounds ------------------------------------------------------- */

static bool has_name(const struct cells_text *cells, const char *name) {
    for (uint32_t i = 0; i < cells->count; i++) {
        if (strcmp(cells->fields[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* By number, padded with zeros until no column has the digits as its name. */
static int put_exemption(struct qres_appender *appender, uint32_t column) {
    char digits[16];
    char item[24];
    int width = 0;
    int size;

    do {
        (void)snprintf(digits, sizeof digits, "%0*u", ++width,
                       (unsigned)column);
    } while (width < 5 && has_name(&appender->cells, digits));
    size = snprintf(item, sizeof item, ",%s=0", digits);
    return qres_buffer_put(&appender->bounds, item, (size_t)size);
}

/* The encoder would round strings that look like numbers. */
static int exempt_texts(struct qres_appender *appender) {
    const struct cells_text *cells = &appender->cells;
    struct qres_buffer *bounds = &appender->bounds;
    int result;

    bounds->size = 0;
    result = qres_buffer_put(bounds, appender->max_error,
                             strlen(appender->max_error));
    for (uint32_t i = 0; i < cells->width && result == QRES_OK; i++) {
        uint32_t field = cells->sources != NULL ? cells->sources[i] : i;

        if (field != CELLS_TEXT_ABSENT &&
            cells->fields[field].kind == QRES_TEXT) {
            result = put_exemption(appender, i);
        }
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(bounds, "", 1);
    }
    if (result == QRES_OK) {
        appender->wish.choice.absolute = (const char *)bounds->data;
    }
    return result;
}

/* ---- columns ------------------------------------------------------------ */

/* Sets cells->sources if the file has a column for every field. */
static int match_names(struct cells_text *cells,
                       const struct qres_dialect *dialect) {
    uint32_t *sources = malloc(dialect->columns * sizeof *sources);
    struct qres_buffer names = {0};
    uint32_t matched = 0;
    size_t at = 0;
    int result =
        sources != NULL ? field_names_verbatim(dialect, &names) : QRES_E_MEMORY;

    for (uint32_t i = 0; i < dialect->columns && result == QRES_OK; i++) {
        const char *name = (const char *)names.data + at;
        uint32_t field = 0;

        while (field < cells->count &&
               strcmp(cells->fields[field].name, name) != 0) {
            field++;
        }
        sources[i] = field < cells->count ? field : CELLS_TEXT_ABSENT;
        matched += field < cells->count;
        at += strlen(name) + 1;
    }
    if (result == QRES_OK && matched == cells->count) {
        cells->sources = sources;
        cells->width = dialect->columns;
    } else {
        free(sources);
    }
    qres_buffer_free(&names);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* Whether the table is comma-separated with LF, as cells_text.h writes it. */
static bool has_own_dialect(const struct table_groups *groups) {
    const struct qres_dialect *dialect = &groups->table.dialect;
    struct source_format source;
    struct fault ignored = {0};

    return source_format_read(&groups->reader.schema, &source, &ignored) ==
               QRES_OK &&
           source.rewrite == NULL && dialect->header && !dialect->crlf &&
           dialect->columns != 0 &&
           dialect->separator == (dialect->columns > 1 ? ',' : 0);
}

/* Sets *is_aligned if rows need no join; the join compares units. */
static int match_layout(struct cells_text *cells,
                        const struct table_groups *groups, bool *is_aligned) {
    const struct qres_dialect *dialect = &groups->table.dialect;
    int result = QRES_OK;

    *is_aligned =
        dialect->columns == cells->count &&
        dialect->head.size == cells->head.size &&
        memcmp(dialect->head.data, cells->head.data, cells->head.size) == 0;
    if (!*is_aligned && groups->index.fields_offset != 0 &&
        cells->head_lines == 1 && qres_dialect_lines(dialect) <= 2) {
        result = match_names(cells, dialect);
        *is_aligned = cells->sources != NULL;
    }
    return result;
}

/* `dialect` is that of the file if rows are aligned with it, or NULL. */
static int begin_text(struct qres_appender *appender,
                      const struct qres_dialect *dialect, struct fault *fault) {
    const struct qres_buffer *head =
        dialect != NULL ? &dialect->head : &appender->cells.head;
    size_t before;

    /* Lines without a separator are not recognized by their header row. */
    if (dialect != NULL && dialect->columns == 1) {
        return appender_begin(appender, ROWS_ONLY, 0, fault);
    }
    return appender_head(appender, (struct qres_cell){head->data, head->size},
                         dialect != NULL ? qres_dialect_lines(dialect)
                                         : appender->cells.head_lines,
                         &before, fault);
}

int appender_align(struct qres_appender *appender, struct fault *fault) {
    struct cells_text *cells = &appender->cells;
    struct table_groups groups = {0};
    struct fault ignored = {0}; /* encoding the rows reports it */
    struct input in;
    bool is_open = input_open(&in, appender->target, &ignored) == QRES_OK;
    bool is_new = !is_open || in.size == 0;
    bool is_aligned = false;
    int result = QRES_OK;

    QRES_ASSERT(appender->text.size == 0);
    free(cells->sources);
    cells->sources = NULL;
    cells->width = cells->count;
    if (!is_new && in.can_seek &&
        table_groups_open(&groups, &in, NULL, &ignored) == QRES_OK &&
        has_own_dialect(&groups)) {
        result = match_layout(cells, &groups, &is_aligned);
    }
    cells->row_max =
        is_new || is_aligned ? QRES_TABLE_LINE_MAX : JOINED_ROW_MAX;
    appender->wish.choice.absolute = appender->max_error;
    if (result == QRES_OK && appender->max_error != NULL &&
        (is_new || is_aligned)) {
        result = exempt_texts(appender);
    }
    result = result == QRES_OK
                 ? begin_text(appender,
                              is_aligned ? &groups.table.dialect : NULL, fault)
                 : fault_set(fault, result, "out of memory");
    appender->is_pushed = result == QRES_OK;
    table_groups_close(&groups);
    if (is_open) {
        input_close(&in);
    }
    return result;
}
