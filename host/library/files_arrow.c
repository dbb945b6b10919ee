/*
 * files_arrow.c: rows of a file as a stream of Arrow record batches.
 *
 * Host room: file; door: qres-files.h.
 *
 * A batch is copied into memory of its own, since its receiver keeps it as long
 * as it likes; each child can be moved out and released alone.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "arrow_abi.h"
#include "files_rows.h"
#include "windows_1252.h"

struct stream {
    struct qres_file *file;
    struct qres_rows *rows;
    uint32_t *chosen; /* [count] columns */
    uint32_t count;
    uint64_t as;
    struct qres_error error;
};

/* ---- schema ------------------------------------------------------------- */

/* All that a schema owns in one piece: its texts follow it. */
struct schema_texts {
    char format[32];
    char name[];
};

static void release_schema(struct ArrowSchema *schema) {
    for (int64_t i = 0; i < schema->n_children; i++) {
        if (schema->children[i]->release != NULL) {
            schema->children[i]->release(schema->children[i]);
        }
        free(schema->children[i]);
    }
    free(schema->children);
    free(schema->private_data);
    schema->release = NULL;
}

static int make_schema(struct ArrowSchema *schema, const char *format,
                       const char *name) {
    size_t size = strlen(name) + 1;
    struct schema_texts *texts = malloc(sizeof *texts + size);

    memset(schema, 0, sizeof *schema);
    if (texts == NULL) {
        return ENOMEM;
    }
    (void)snprintf(texts->format, sizeof texts->format, "%s", format);
    memcpy(texts->name, name, size);
    schema->format = texts->format;
    schema->name = texts->name;
    schema->flags = ARROW_FLAG_NULLABLE;
    schema->private_data = texts;
    schema->release = release_schema;
    return 0;
}

/* Letters of the specification; large texts have offsets of 64 bits. */
static void write_format(const struct qres_field *field, uint64_t as,
                         char out[32]) {
    static const char *const formats[] = {
        "g", "f", "c", "s", "i", "l", "C", "S", "I", "L", "U", "tsn:", "tsu:"};
    uint64_t kind = files_kind(field, as);

    (void)snprintf(out, 32, "%s%s", formats[kind],
                   kind >= QRES_TIME && field->zone != NULL ? field->zone : "");
}

static bool has_field(const struct qres_file *file, const char *name) {
    for (uint64_t i = 0; i < file->info.field_count; i++) {
        if (strcmp(file->fields[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Arrow requires UTF-8. A decoded name may equal that of another column. */
static int make_field(struct ArrowSchema *schema, const struct stream *own,
                      const struct qres_field *field) {
    size_t size = strlen(field->name);
    char *name = malloc(WINDOWS_1252_BOUND(size) + 16);
    unsigned number = 1;
    char format[32];
    int result;

    memset(schema, 0, sizeof *schema);
    if (name == NULL) {
        return ENOMEM;
    }
    size = windows_1252_to_utf8((const uint8_t *)field->name, size,
                                (uint8_t *)name);
    name[size] = '\0';
    while (strcmp(name, field->name) != 0 && has_field(own->file, name)) {
        (void)snprintf(name + size, 16, "_%u", ++number);
    }
    write_format(field, own->as, format);
    result = make_schema(schema, format, name);
    free(name);
    return result;
}

static int get_schema(struct ArrowArrayStream *stream,
                      struct ArrowSchema *out) {
    struct stream *own = stream->private_data;
    struct ArrowSchema made;
    int result = make_schema(&made, "+s", "");

    if (result != 0) {
        return result;
    }
    made.flags = 0;
    made.children = calloc((size_t)own->count + 1, sizeof(void *));
    for (uint32_t i = 0; i < own->count && result == 0; i++) {
        const struct qres_field *field = &own->file->fields[own->chosen[i]];
        struct ArrowSchema *child =
            made.children != NULL ? malloc(sizeof *child) : NULL;

        if (child == NULL) {
            result = ENOMEM;
            break;
        }
        result = make_field(child, own, field);
        made.children[made.n_children++] = child;
    }
    if (result != 0) {
        release_schema(&made);
        return result;
    }
    *out = made;
    return 0;
}

/* ---- arrays ------------------------------------------------------------- */

/* What an array owns. */
struct array_memory {
    const void *buffers[3];
    void *owned[3];              /* the same, to be freed */
    struct ArrowArray *children; /* [n_children] */
};

static void release_array(struct ArrowArray *array) {
    struct array_memory *memory = array->private_data;

    for (int64_t i = 0; i < array->n_children; i++) {
        if (array->children[i]->release != NULL) {
            array->children[i]->release(array->children[i]);
        }
    }
    free(array->children);
    if (memory != NULL) {
        for (int i = 0; i < 3; i++) {
            free(memory->owned[i]);
        }
        free(memory->children);
    }
    free(memory);
    array->release = NULL;
}

static int make_array(struct ArrowArray *array, uint64_t rows,
                      int64_t buffer_count) {
    struct array_memory *memory = calloc(1, sizeof *memory);

    memset(array, 0, sizeof *array);
    array->length = (int64_t)rows;
    array->n_buffers = buffer_count;
    array->private_data = memory;
    array->release = release_array;
    if (memory == NULL) {
        return ENOMEM;
    }
    array->buffers = memory->buffers;
    return 0;
}

static int copy(struct array_memory *memory, int index, const void *bytes,
                size_t size) {
    void *made = malloc(size + 8); /* never NULL for nothing */

    if (made != NULL && size != 0) {
        memcpy(made, bytes, size);
    }
    memory->owned[index] = made;
    memory->buffers[index] = made;
    return made != NULL ? 0 : ENOMEM;
}

static int64_t count_missing(const uint8_t *present, uint64_t rows) {
    int64_t count = 0;

    for (uint64_t i = 0; present != NULL && i < rows; i++) {
        count += (present[i / 8] >> (i % 8) & 1) == 0;
    }
    return count;
}

/* Arrow requires UTF-8. */
static int copy_texts(struct array_memory *memory,
                      const struct qres_cells *cells, uint64_t rows) {
    const uint8_t *text = cells->values;
    struct qres_buffer out = {0};
    int64_t *offsets = calloc((size_t)rows + 1, sizeof *offsets);
    int result = offsets != NULL ? qres_buffer_put(&out, "", 1) : QRES_E_MEMORY;

    out.size = 0;
    for (uint64_t row = 0; row < rows && result == QRES_OK; row++) {
        size_t at = (size_t)cells->offsets[row];
        size_t end = (size_t)cells->offsets[row + 1];
        size_t used = out.size;

        result = qres_buffer_put(&out, NULL, WINDOWS_1252_BOUND(end - at));
        if (result == QRES_OK) {
            out.size = used + windows_1252_to_utf8(text + at, end - at,
                                                   out.data + used);
        }
        offsets[row + 1] = (int64_t)out.size;
    }
    memory->owned[1] = offsets;
    memory->owned[2] = out.data;
    memory->buffers[1] = offsets;
    memory->buffers[2] = out.data;
    return result == QRES_OK ? 0 : ENOMEM;
}

static int fill_column(struct ArrowArray *array, const struct qres_cells *cells,
                       uint64_t rows, unsigned width) {
    struct array_memory *memory;
    int result = make_array(array, rows, width != 0 ? 2 : 3);

    if (result != 0) {
        return result;
    }
    memory = array->private_data;
    array->null_count = count_missing(cells->present, rows);
    if (cells->present != NULL) {
        result = copy(memory, 0, cells->present, (size_t)(rows + 7) / 8);
    }
    if (result == 0 && width == 0) {
        return copy_texts(memory, cells, rows);
    }
    return result == 0 ? copy(memory, 1, cells->values, (size_t)rows * width)
                       : result;
}

static int fill_batch(const struct stream *own, const struct qres_batch *batch,
                      struct ArrowArray *out) {
    struct array_memory *memory;
    int result = make_array(out, batch->row_count, 1);

    if (result != 0) {
        return result;
    }
    memory = out->private_data;
    memory->children = calloc((size_t)own->count + 1, sizeof *memory->children);
    out->children = calloc((size_t)own->count + 1, sizeof(void *));
    if (memory->children == NULL || out->children == NULL) {
        return ENOMEM;
    }
    for (uint32_t i = 0; i < own->count && result == 0; i++) {
        uint64_t kind = files_kind(&own->file->fields[own->chosen[i]], own->as);

        out->children[out->n_children++] = &memory->children[i];
        result = fill_column(&memory->children[i], &batch->cells[i],
                             batch->row_count, batch_width(kind));
    }
    return result;
}

static int errno_of(int result) {
    return result == QRES_E_MEMORY   ? ENOMEM
           : result == QRES_E_CANCEL ? ECANCELED
           : result == QRES_E_IO     ? EIO
                                     : EINVAL;
}

static int get_next(struct ArrowArrayStream *stream, struct ArrowArray *out) {
    struct stream *own = stream->private_data;
    const struct qres_batch *batch;
    struct ArrowArray made;
    int result = qres_rows_next(own->rows, &batch, &own->error);

    if (result != QRES_OK) {
        return errno_of(result);
    }
    if (batch->row_count == 0) {
        memset(out, 0, sizeof *out);
        return 0;
    }
    result = fill_batch(own, batch, &made);
    if (result != 0) {
        release_array(&made);
        return result;
    }
    *out = made;
    return 0;
}

/* ---- the stream --------------------------------------------------------- */

static const char *get_last_error(struct ArrowArrayStream *stream) {
    const struct stream *own = stream->private_data;

    return own->error.code != 0 ? own->error.text : NULL;
}

static void close_stream(struct stream *own) {
    if (own != NULL) {
        qres_rows_close(own->rows);
        qres_file_close(own->file);
        free(own->chosen);
        free(own);
    }
}

static void release_stream(struct ArrowArrayStream *stream) {
    close_stream(stream->private_data);
    stream->release = NULL;
}

/* The columns in the order that they were asked for. */
static int list_columns(struct stream *own, struct fault *fault) {
    const struct printer *printer = &own->rows->printer;

    own->count = printer->chosen_count;
    own->chosen = calloc((size_t)own->count + 1, sizeof *own->chosen);
    for (uint32_t i = 0; own->chosen != NULL && i < own->count; i++) {
        own->chosen[i] = printer->chosen[i];
    }
    return own->chosen != NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

int qres_file_arrow(const struct qres_file *file,
                    const struct qres_selection *selection,
                    struct ArrowArrayStream *stream, struct qres_error *error) {
    struct stream *own = calloc(1, sizeof *own);
    struct fault fault = {0};
    int result;

    if (own == NULL) {
        (void)fault_set(&fault, QRES_E_MEMORY, "out of memory");
        return files_fail(file->name, &fault, error);
    }
    own->file = files_share(file);
    own->as = selection != NULL ? selection->as : QRES_AS_IS;
    result = qres_file_read(file, selection, &own->rows, error);
    if (result == QRES_OK && list_columns(own, &fault) != QRES_OK) {
        result = files_fail_at(file, &fault, error);
    }
    if (result != QRES_OK) {
        close_stream(own);
        return result;
    }
    memset(stream, 0, sizeof *stream);
    stream->get_schema = get_schema;
    stream->get_next = get_next;
    stream->get_last_error = get_last_error;
    stream->release = release_stream;
    stream->private_data = own;
    return QRES_OK;
}
