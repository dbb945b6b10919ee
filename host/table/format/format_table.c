/*
 * format_table.c: the list of file formats.
 *
 * Module: table/format.
 */
#include "format_table.h"

#include <string.h>
#include <strings.h>

#include "base_json.h"
#include "fault.h"
#include "output.h"

/*
 * Content is matched from the last entry to the first: CSV accepts any text.
 * QRES_ORIGINAL and QRES_SOURCE_TEXT have no entry.
 */
#define FORMAT_ROWS(ROW)                                                       \
    ROW(QRES_CSV, csv_format)                                                  \
    ROW(QRES_JSONL, jsonl_format)                                              \
    ROW(QRES_NPY, npy_format)

#define DECLARE_FORMAT(form, entry) extern const struct format_entry entry;
#define LIST_FORMAT(form, entry)    [form] = &(entry),
/* NOLINTNEXTLINE(readability-redundant-declaration): only for some rows */
FORMAT_ROWS(DECLARE_FORMAT)
static const struct format_entry *const format_entries[] = {
    FORMAT_ROWS(LIST_FORMAT)};
#define FORMAT_END (sizeof format_entries / sizeof format_entries[0])

const struct format_entry *format_of_form(enum qres_form form) {
    return (size_t)form < FORMAT_END ? format_entries[form] : NULL;
}

const struct format_entry *format_of_content(const uint8_t *bytes,
                                             size_t size) {
    for (size_t i = FORMAT_END - 1; i > QRES_ORIGINAL; i--) {
        const struct format_entry *entry = format_entries[i];

        if (entry != NULL && entry->detect != NULL &&
            entry->detect(bytes, size)) {
            return entry;
        }
    }
    return NULL;
}

static enum qres_form find_named_form(const char *path, size_t size) {
    for (size_t i = QRES_ORIGINAL + 1; i < FORMAT_END; i++) {
        const struct format_entry *entry = format_entries[i];

        for (size_t k = 0; entry != NULL && k < FORMAT_EXTENSIONS_MAX &&
                           entry->extensions[k] != NULL;
             k++) {
            size_t own = strlen(entry->extensions[k]);

            if (size > own && strncasecmp(path + size - own,
                                          entry->extensions[k], own) == 0) {
                return (enum qres_form)i;
            }
        }
    }
    return QRES_ORIGINAL;
}

const struct format_entry *format_of_name(const char *path, size_t size) {
    return format_of_form(find_named_form(path, size));
}

enum qres_form format_form_of_path(const char *path) {
    return find_named_form(path, strlen(path));
}

bool format_is_binary(enum qres_form form) {
    const struct format_entry *format = format_of_form(form);

    return format != NULL && format->row_end == NULL;
}

int format_write_table(struct format_writer *writer,
                       int (*pass)(void *context, struct format_writer *writer,
                                   format_take *take),
                       void *context) {
    const struct format_entry *format = writer->format;

    if (format->write == NULL) {
        return fault_set(writer->fault, QRES_E_ARG,
                         "%s files can be read but not written; choose another "
                         "output format",
                         format->name);
    }
    if (format->survey != NULL) {
        RETURN_IF_ERROR(pass(context, writer, format->survey));
    }
    RETURN_IF_ERROR(format->begin(writer));
    return pass(context, writer, format->write);
}

int format_add_prefix(struct format_writer *writer, struct qres_cell name) {
    size_t column = writer->prefixes.count;
    struct qres_buffer *prefix;

    RETURN_IF_ERROR(ARRAY_PAD(&writer->prefixes, column + 1));
    prefix = &writer->prefixes.items[column];
    if (writer->format == &csv_format) {
        return qres_buffer_put(
            prefix, writer->delimiter != 0 ? &writer->delimiter : ",",
            column != 0);
    }
    RETURN_IF_ERROR(
        qres_buffer_put(prefix, column == 0 ? "{" : ", ", column == 0 ? 1 : 2));
    RETURN_IF_ERROR(json_put_quoted(prefix, name));
    return qres_buffer_put(prefix, ": ", 2);
}

int format_flush(struct format_writer *writer, size_t least) {
    size_t size = writer->text.size;

    if (size < least || size == 0) {
        return QRES_OK;
    }
    writer->text.size = 0;
    return output_write(writer->out, writer->text.data, size, writer->fault);
}

void format_close(struct format_writer *writer) {
    if (writer->state != NULL && writer->format->close != NULL) {
        writer->format->close(writer);
    }
    free(writer->state);
    unique_names_free(&writer->prefixes);
    qres_buffer_free(&writer->text);
}
