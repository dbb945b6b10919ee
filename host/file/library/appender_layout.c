/*
 * appender_layout.c: lays out pushed rows as the target file stores them.
 *
 * Module: file/library. Rows in the file's own layout are encoded as they are.
 * All others go through the join of text tables, which matches names loosely
 * and accepts less.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "file_library_private.h"
#include "printer.h"

/* The join adds a separator and a null for each column that a row lacks. */
#define JOINED_ROW_MAX                                                         \
    (QRES_TABLE_LINE_MAX - (QRES_SHAPE_AFFIX_MAX + 1) * QRES_COLUMNS_MAX)

/* ---- error bounds ------------------------------------------------------- */

static bool has_name(const struct text_layout *layout, const char *name) {
    for (uint32_t i = 0; i < layout->writer.count; i++) {
        if (strcmp(layout->writer.fields[i].name, name) == 0) {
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
    } while (width < 5 && has_name(&appender->layout, digits));
    size = snprintf(item, sizeof item, ",%s=0", digits);
    return qres_buffer_put(&appender->bounds, item, (size_t)size);
}

/* The encoder would round strings that look like numbers. */
static int exempt_texts(struct qres_appender *appender) {
    const struct text_layout *layout = &appender->layout;
    struct qres_buffer *bounds = &appender->bounds;
    int result;

    bounds->size = 0;
    result = qres_buffer_put(bounds, appender->max_error,
                             strlen(appender->max_error));
    for (uint32_t i = 0; i < layout->width && result == QRES_OK; i++) {
        uint32_t field = layout->sources != NULL ? layout->sources[i] : i;

        if (field != LAYOUT_ABSENT &&
            layout->writer.fields[field].kind == QRES_TEXT) {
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

/* Sets layout->sources if the file has a column for every field. */
static int match_names(struct text_layout *layout,
                       const struct qres_dialect *dialect) {
    uint32_t *sources = malloc(dialect->columns * sizeof *sources);
    struct unique_names names = {0};
    uint32_t matched = 0;
    int result =
        sources != NULL ? field_names_verbatim(dialect, &names) : QRES_E_MEMORY;

    for (uint32_t i = 0; i < dialect->columns && result == QRES_OK; i++) {
        struct qres_cell name = qres_buffer_view(&names.items[i]);
        uint32_t field = 0;

        while (field < layout->writer.count &&
               !qres_cell_is(name, layout->writer.fields[field].name)) {
            field++;
        }
        sources[i] = field < layout->writer.count ? field : LAYOUT_ABSENT;
        matched += field < layout->writer.count;
    }
    if (result == QRES_OK && matched == layout->writer.count) {
        layout->sources = sources;
        layout->width = dialect->columns;
    } else {
        free(sources);
    }
    unique_names_free(&names);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* Whether the table is comma-separated with LF, as pushed rows are printed. */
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
static int match_layout(struct text_layout *layout,
                        const struct table_groups *groups, bool *is_aligned) {
    const struct qres_dialect *dialect = &groups->table.dialect;
    int result = QRES_OK;

    *is_aligned =
        dialect->columns == layout->writer.count &&
        dialect->head.size == layout->head.size &&
        memcmp(dialect->head.data, layout->head.data, layout->head.size) == 0;
    if (!*is_aligned && groups->index.fields_offset != 0 &&
        layout->head_lines == 1 && qres_dialect_lines(dialect) <= 2) {
        result = match_names(layout, dialect);
        *is_aligned = layout->sources != NULL;
    }
    return result;
}

/* `dialect` is that of the file if rows are aligned with it, or NULL. */
static int begin_text(struct qres_appender *appender,
                      const struct qres_dialect *dialect, struct fault *fault) {
    const struct qres_buffer *head =
        dialect != NULL ? &dialect->head : &appender->layout.head;
    size_t before;

    /* Lines without a separator are not recognized by their header row. */
    if (dialect != NULL && dialect->columns == 1) {
        return appender_begin(appender, ROWS_ONLY, 0, fault);
    }
    return appender_head(appender, (struct qres_cell){head->data, head->size},
                         dialect != NULL ? qres_dialect_lines(dialect)
                                         : appender->layout.head_lines,
                         &before, fault);
}

/* Sets the layout to that of the target, and begins with its header row. */
static int align_layout(struct qres_appender *appender, struct fault *fault) {
    struct text_layout *layout = &appender->layout;
    struct table_groups groups = {0};
    struct fault ignored = {0}; /* encoding the rows reports it */
    struct input in;
    bool is_open = input_open(&in, appender->target, &ignored) == QRES_OK;
    bool is_aligned = false;
    int result = QRES_OK;

    QRES_ASSERT(appender->text.size == 0);
    free(layout->sources);
    layout->sources = NULL;
    layout->width = layout->writer.count;
    if (is_open && in.can_seek &&
        table_groups_open(&groups, &in, NULL, &ignored) == QRES_OK) {
        if (has_own_dialect(&groups)) {
            result = match_layout(layout, &groups, &is_aligned);
        }
        if (result == QRES_OK) {
            result = number_guard_check_fields(&groups, layout->writer.fields,
                                               layout->writer.count, fault);
        }
    }
    layout->row_max = is_aligned ? QRES_TABLE_LINE_MAX : JOINED_ROW_MAX;
    appender->wish.choice.absolute = appender->max_error;
    if (result == QRES_OK && appender->max_error != NULL && is_aligned) {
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

/* ---- rows --------------------------------------------------------------- */

/* A text table has no logical types: a Boolean is printed as 0 or 1. */
static int open_layout(struct text_layout *layout,
                       const struct batch_schema *plan) {
    int result;

    layout->plain = calloc(plan->count, sizeof *layout->plain);
    layout->printed = calloc(plan->count, sizeof *layout->printed);
    layout->writer.fields = plan->fields;
    layout->writer.types = layout->plain;
    layout->writer.count = plan->count;
    layout->writer.has_units = true;
    result = layout->plain != NULL && layout->printed != NULL
                 ? csv_put_header(&layout->writer, &layout->head,
                                  &layout->head_lines)
                 : QRES_E_MEMORY;
    if (result != QRES_OK) {
        appender_layout_free(layout);
    }
    return result;
}

void appender_layout_free(struct text_layout *layout) {
    free(layout->plain);
    free(layout->printed);
    free(layout->sources);
    qres_buffer_free(&layout->head);
    memset(layout, 0, sizeof *layout);
}

/* What a text table cannot hold, or 0. */
static int check_text_value(const struct batch_type *type,
                            const struct series_value *value) {
    if (value->type == SERIES_STRING && value->text.size != 0 &&
        memchr(value->text.text, '\0', value->text.size) != NULL) {
        return QRES_E_DATA;
    }
    if (value->type != SERIES_NULL && type->kind == QRES_TIME_US &&
        (value->integer < (CSV_SECONDS_MIN - type->offset_s) * 1000000 ||
         value->integer >= (CSV_SECONDS_END - type->offset_s) * 1000000)) {
        return QRES_E_RANGE;
    }
    return QRES_OK;
}

static int reject_text_cell(const struct text_layout *layout, uint64_t row,
                            uint32_t field, int result, struct fault *fault) {
    const char *name = layout->writer.fields[field].name;

    if (result == QRES_E_MEMORY) {
        return fault_code(fault, result);
    }
    if (result == QRES_E_LIMIT) {
        return fault_set(fault, result,
                         "row %llu, column %.80s: the row exceeds the limit of "
                         "%zu bytes; shorten or split its strings",
                         (unsigned long long)row + 1, name, layout->row_max);
    }
    return fault_set(fault, result, "row %llu, column %.80s: %s",
                     (unsigned long long)row + 1, name,
                     result == QRES_E_RANGE
                         ? "a file created from text such as CSV holds only "
                           "the years 1 to 9999; correct the timestamp"
                         : "a file created from text such as CSV cannot hold a "
                           "NUL byte; remove or "
                           "escape it");
}

/* A longer row than the table reader accepts would be stored as malformed. */
static int put_text_row(struct qres_appender *appender,
                        const struct qres_cells *cells, uint64_t row,
                        struct fault *fault) {
    const struct text_layout *layout = &appender->layout;
    struct qres_buffer *out = &appender->text;
    size_t before = out->size;
    uint32_t field = 0;
    int result = QRES_OK;

    for (uint32_t i = 0; i < layout->width && result == QRES_OK; i++) {
        uint32_t source = layout->sources != NULL ? layout->sources[i] : i;

        if (source != LAYOUT_ABSENT) {
            const struct printed_column *printed = &layout->printed[source];
            struct series_value value =
                batch_value_at(&printed->type, &cells[source], row);

            field = source;
            result = check_text_value(&printed->type, &value);
            result = result == QRES_OK
                         ? csv_put_cell(&layout->writer, field, printed, &value,
                                        layout->width == 1 &&
                                            layout->writer.fields[field].kind !=
                                                QRES_TEXT,
                                        out)
                         : result;
        }
        if (result == QRES_OK) {
            result =
                qres_buffer_put(out, i + 1 < layout->width ? "," : "\n", 1);
        }
        if (result == QRES_OK && out->size - before > layout->row_max) {
            result = QRES_E_LIMIT;
        }
    }
    return result == QRES_OK ? result
                             : reject_text_cell(layout, appender->pushed + row,
                                                field, result, fault);
}

int appender_put_text(struct qres_appender *appender,
                      const struct qres_batch *batch, struct fault *fault) {
    struct text_layout *layout = &appender->layout;
    size_t before = appender->text.size;
    int result = batch_check_cells(&appender->plan, batch, appender->pushed,
                                   QRES_TABLE_LINE_MAX, fault);

    if (result == QRES_OK && layout->printed == NULL) {
        result = fault_code(fault, open_layout(layout, &appender->plan));
    }
    if (result == QRES_OK && before == 0) {
        result = align_layout(appender, fault);
    }
    if (result == QRES_OK) {
        value_printer_prepare(&layout->writer, batch, layout->printed);
    }
    for (uint64_t row = 0; row < batch->row_count && result == QRES_OK; row++) {
        result = put_text_row(appender, batch->cells, row, fault);
    }
    if (result == QRES_OK) {
        result = appender_settle(appender, batch->row_count, fault);
    }
    if (result != QRES_OK) {
        appender->text.size = before;
    }
    return result;
}
