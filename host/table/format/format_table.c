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
static const struct format_entry *const format_entries[] = {
    [QRES_CSV] = &csv_format,
    [QRES_JSONL] = &jsonl_format,
    [QRES_NPY] = &npy_format,
};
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

enum qres_form format_form_of_path(const char *path) {
    size_t length = strlen(path);

    for (size_t i = QRES_ORIGINAL + 1; i < FORMAT_END; i++) {
        const struct format_entry *entry = format_entries[i];
        const char *at = entry != NULL ? entry->extensions : "";

        while (*at != '\0') {
            size_t size = strcspn(at, " ");

            if (length > size &&
                strncasecmp(path + length - size, at, size) == 0) {
                return (enum qres_form)i;
            }
            at += size + 1;
        }
    }
    return QRES_ORIGINAL;
}

int format_write_table(struct format_writer *writer,
                       int (*pass)(void *context, struct format_writer *writer,
                                   format_take *take),
                       void *context) {
    const struct format_entry *format = writer->format;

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
