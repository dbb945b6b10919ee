/*
 * format_table.c: the list of file formats.
 *
 * Module: format.
 */
#include "format_table.h"

#include <string.h>
#include <strings.h>

/* Content is matched from the last entry to the first: CSV accepts any text. */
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

        if (entry->detect != NULL && entry->detect(bytes, size)) {
            return entry;
        }
    }
    return NULL;
}

enum qres_form format_form_of_path(const char *path) {
    size_t length = strlen(path);

    for (size_t i = QRES_ORIGINAL + 1; i < FORMAT_END; i++) {
        for (const char *at = format_entries[i]->extensions; *at != '\0';) {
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

int format_flush(struct format_writer *writer, size_t least) {
    size_t size = writer->text.size;

    if (size < least || size == 0) {
        return QRES_OK;
    }
    writer->text.size = 0;
    return output_write(writer->out, writer->text.data, size, writer->fault);
}

void format_close(struct format_writer *writer) {
    if (writer->state != NULL) {
        writer->format->close(writer);
    }
    qres_buffer_free(&writer->text);
}
