/*
 * source_format.c: kinds of input, their names and notes.
 *
 * Module: file/container.
 */
#include "source_format.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base_collections.h"
#include "fault.h"
#include "format_table.h"
#include "qres/bits.h"
#include "rewrite.h"
#include "native_only.h"

/* What each kind is restored as. */
static const struct {
    const char *suffix;
    enum qres_form form;
} restored_as[] = {{".raw", QRES_ORIGINAL},
                   {".npy", QRES_NPY},
                   {".csv", QRES_CSV},
                   [SOURCE_TYPED] = {".csv", QRES_CSV}};

/* varint size, the rewrite; the dialect follows. */
static int take_rewrite(struct source_format *source, struct fault *fault) {
    struct qres_reader reader;
    size_t size;

    qres_reader_init(&reader, source->detail, source->detail_size);
    size = qres_reader_size(&reader, source->detail_size);
    if (reader.error != QRES_OK || size > reader.size - reader.position) {
        return fault_set(
            fault, QRES_E_DATA,
            "corrupt SCHEMA chunk: invalid description of the text layout");
    }
    source->kind = SOURCE_CSV;
    source->rewrite = reader.data + reader.position;
    source->rewrite_size = size;
    source->detail = source->rewrite + size;
    source->detail_size = reader.size - reader.position - size;
    return QRES_OK;
}

int source_format_read(const struct qres_schema *schema,
                       struct source_format *source, struct fault *fault) {
    memset(source, 0, sizeof *source);
    if (schema->note_size == 0) {
        return QRES_OK;
    }
    if (schema->note[0] == SOURCE_RAW || schema->note[0] > SOURCE_TYPED) {
        return fault_set(fault, QRES_E_VERSION,
                         "the file was created from an input format that this "
                         "build does not support; upgrade QRES");
    }
    source->kind = schema->note[0];
    source->detail = schema->note + 1;
    source->detail_size = schema->note_size - 1;
    return source->kind == SOURCE_REWRITTEN ? take_rewrite(source, fault)
                                            : QRES_OK;
}

unsigned source_rewrite_kind(const struct source_format *source) {
    return source->rewrite_size != 0 ? source->rewrite[0] & 15u : 0;
}

uint8_t source_json_depth(const struct source_format *source) {
    return qres_kind_json_depth(source_rewrite_kind(source));
}

bool source_is_json(const struct source_format *source) {
    return source_json_depth(source) != 0;
}

bool source_is_json_array(const struct source_format *source) {
    return qres_kind_is_array(source_rewrite_kind(source));
}

bool source_is_delimited(const struct source_format *source) {
    return !source_is_json(source) &&
           source_rewrite_kind(source) != QRES_REWRITE_SPACES;
}

enum qres_form source_form(const struct source_format *source) {
    return source_is_delimited(source) ? restored_as[source->kind].form
           : source_is_json(source) && !source_is_json_array(source)
               ? QRES_JSONL
               : QRES_ORIGINAL;
}

bool source_has_layouts(const struct source_format *source) {
    return source_rewrite_kind(source) == QRES_REWRITE_LAYOUT;
}

const char *source_suffix(enum source_kind kind) {
    return restored_as[kind].suffix;
}

static bool ends_in(const char *path, const char *suffix) {
    size_t size = strlen(path);
    size_t suffix_size = strlen(suffix);

    return size > suffix_size &&
           strcasecmp(path + size - suffix_size, suffix) == 0;
}

enum source_kind source_by_name(const char *path) {
    for (unsigned i = 0; i < SOURCE_COUNT; i++) {
        if (ends_in(path, restored_as[i].suffix)) {
            return (enum source_kind)i;
        }
    }
    return SOURCE_COUNT;
}

enum source_kind source_detect(const uint8_t *bytes, size_t size) {
    const struct format_entry *format = format_of_content(bytes, size);

    if (NATIVE_ONLY(format != NULL && format->read != NULL)) {
        return SOURCE_TYPED;
    }
    return format == &npy_format   ? SOURCE_NPY
           : format == &csv_format ? SOURCE_CSV
                                   : SOURCE_RAW;
}

int source_refuse(const uint8_t *bytes, size_t size, struct fault *fault) {
    if (size >= 2 && memcmp(bytes, "\xff\xfe", 2) == 0) {
        return fault_set(
            fault, QRES_E_ARG,
            "input is not UTF-16 text; convert UTF-32 with "
            "`iconv -f UTF-32 -t UTF-8`, or use --type for raw samples");
    }
    if (size != 0 && bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0) {
        return fault_set(fault, QRES_E_ARG,
                         "unrecognised input format (its first %zu bytes are "
                         "zero); for text, remove them with `tr -d '\\000'`; "
                         "for raw samples, specify --type and --channels",
                         size);
    }
    return fault_set(fault, QRES_E_ARG,
                     "unrecognised input format (not text, .npy or .qres); for "
                     "raw samples, specify --type and --channels");
}

const char *type_name(enum qres_type type) {
    static const char *const names[QRES_TYPE_COUNT] = {
        "i8",  "i16", "i32", "i64", "u8",   "u16",
        "u32", "u64", "f32", "f64", "bytes"};

    return names[type];
}

const char *column_name(const struct qres_schema *schema, uint32_t column,
                        char out[COLUMN_NAME_SIZE]) {
    const struct qres_column *chosen = &schema->columns[column];

    if (chosen->name_size != 0) {
        memcpy(out, chosen->name, chosen->name_size);
        out[chosen->name_size] = '\0';
    } else {
        (void)snprintf(out, COLUMN_NAME_SIZE, "c%u", (unsigned)column);
    }
    return out;
}

uint32_t column_find(const struct qres_schema *schema, uint32_t count,
                     const char *name, size_t size) {
    const struct qres_cell wanted = qres_cell_trim(
        (struct qres_cell){(const uint8_t *)name, size}, " ", " ");
    char text[COLUMN_NAME_SIZE];
    uint64_t number;

    for (uint32_t i = 0; i < count; i++) {
        struct qres_cell own = qres_cell_of(column_name(schema, i, text));

        /* Older files may have names with spaces. */
        if (qres_cell_same(qres_cell_trim(own, " ", " "), wanted)) {
            return i;
        }
    }
    return wanted.size <= 5 && scalar_read_unsigned(wanted, &number) &&
                   number < count
               ? (uint32_t)number
               : UINT32_MAX;
}

char *name_with_suffix(const char *path, const char *old_suffix,
                       const char *suffix) {
    size_t size = strlen(path);
    size_t room;
    char *name;

    if (old_suffix != NULL && ends_in(path, old_suffix)) {
        size -= strlen(old_suffix);
    }
    room = size + strlen(suffix) + 1;
    name = malloc(room);
    if (name != NULL) {
        (void)snprintf(name, room, "%.*s%s", (int)size, path, suffix);
    }
    return name;
}
