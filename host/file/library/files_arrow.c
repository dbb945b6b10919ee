/*
 * files_arrow.c: exports a file or a dataset as Arrow record batches.
 *
 * Module: file/library; public header: qres-files.h.
 */
#include "file_library_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "arrow_data.h"
#include "files_arrow.h"
#include "open_file.h"
#include "scan_reader.h"
#include "utf8.h"

struct arrow_export {
    const struct qres_file *file; /* the source's reporter */
    const char *note;
    struct scan_reader *rows;
    struct arrow_target *targets; /* [count] */
    uint32_t count;
    /* Without rows, an empty batch still delivers the dictionaries. */
    bool owes_batch;
    struct qres_error error;
    void (*on_release)(void *context);
    void *context;
};

static int fail_arrow_export(const struct qres_file *file, int result,
                             const char *column, struct qres_error *error) {
    struct fault fault = {0};

    if (result == QRES_E_RANGE) {
        (void)fault_set(
            &fault, result,
            "column \"%.60s\": its values do not fit their Arrow type; "
            "for over 2 GiB of strings, lower batch_rows",
            column);
    }
    (void)fault_code(&fault, result);
    return files_fail_at(file, &fault, error);
}

/* ---- the columns -------------------------------------------------------- */

/* Arrow requires UTF-8. A decoded name may equal that of another column. */
static char *decode_field_name(const struct qres_file *file, const char *raw) {
    uint32_t count = (uint32_t)file->info.field_count;
    size_t size = strlen(raw);
    char *name = malloc(WINDOWS_1252_BOUND(size) + 16);
    unsigned number = 1;

    if (name == NULL) {
        return NULL;
    }
    size = windows_1252_to_utf8((const uint8_t *)raw, size, (uint8_t *)name);
    name[size] = '\0';
    while (strcmp(name, raw) != 0 &&
           scan_find_field(file->fields, count, name, 0) != count) {
        (void)snprintf(name + size, 16, "_%u", ++number);
    }
    return name;
}

static int open_arrow_column(struct arrow_export *own, uint32_t i,
                             struct arrow_request request) {
    const struct qres_field *field = &own->rows->fields[i];
    const struct qres_logical *logical =
        request.type != NULL ? request.type : &own->rows->types[i];
    struct arrow_target *target = &own->targets[i];
    const char *zone = request.zone != NULL ? request.zone : field->zone;
    struct qres_buffer written = {0};
    int result = arrow_origin_get(logical->origin, "name", &written);

    if (result == QRES_OK) {
        target->name =
            request.name != NULL
                ? strdup(request.name)
                : decode_field_name(own->file, written.size != 0
                                                   ? (char *)written.data
                                                   : field->name);
        target->zone = strdup(zone != NULL ? zone : "");
    }
    qres_buffer_free(&written);
    if (target->name == NULL || target->zone == NULL) {
        return QRES_E_MEMORY;
    }
    result = arrow_target_open(target, field->kind, logical);
    if (request.is_for_polars) {
        arrow_target_suit_polars(target);
    }
    if (request.is_plain) {
        target->logical.categories = NULL;
        target->origin = NULL;
        target->is_required = false;
    }
    own->owes_batch |= logical->categories != NULL;
    return result;
}

static int open_arrow_columns(struct arrow_export *own,
                              const struct arrow_request *requests) {
    size_t count = own->rows->column_count;
    int result = QRES_OK;

    own->targets = calloc(count + 1, sizeof *own->targets);
    if (own->targets == NULL) {
        return QRES_E_MEMORY;
    }
    own->count = (uint32_t)count;
    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        result = open_arrow_column(
            own, i, requests != NULL ? requests[i] : (struct arrow_request){0});
    }
    return result;
}

/* ---- inspection --------------------------------------------------------- */

/* Damage ends it quietly: the stream reports that after the same rows. */
static int inspect_arrow_rows(struct arrow_export *own,
                              struct scan_reader *rows, const uint32_t *places,
                              size_t count) {
    const struct qres_batch *batch = &rows->batch;
    int result;

    while ((result = scan_reader_next(rows, &own->error)) == QRES_OK &&
           batch->row_count != 0) {
        for (size_t i = 0; i < count && result == QRES_OK; i++) {
            result = arrow_target_inspect(&own->targets[places[i]],
                                          &batch->cells[i], batch->row_count);
        }
        if (result != QRES_OK) {
            return fail_arrow_export(own->file, result, "", &own->error);
        }
    }
    if (fault_is_outside(result)) {
        own->error.code = QRES_OK;
        return QRES_OK;
    }
    return result;
}

static int inspect_arrow_columns(struct arrow_export *own,
                                 struct qres_selection selection) {
    const char **names = calloc((size_t)own->count + 1, sizeof *names);
    uint32_t *places = calloc((size_t)own->count + 1, sizeof *places);
    struct scan_reader *rows = NULL;
    size_t count = 0;
    int result = QRES_OK;

    if (names == NULL || places == NULL) {
        free(names);
        free(places);
        return fail_arrow_export(own->file, QRES_E_MEMORY, "", &own->error);
    }
    for (uint32_t i = 0; i < own->count; i++) {
        if (arrow_target_needs_inspection(&own->targets[i])) {
            names[count] = own->rows->fields[i].name;
            places[count++] = i;
        }
    }
    selection.names = names;
    selection.columns = NULL;
    selection.counts = NULL;
    selection.batch_rows = 0;
    if (count != 0) {
        result = scan_reader_open(&own->rows->source, &selection, &rows,
                                  &own->error);
    }
    if (rows != NULL) {
        result = inspect_arrow_rows(own, rows, places, count);
    }
    scan_reader_close(rows);
    free(names);
    free(places);
    return result;
}

/* ---- the stream --------------------------------------------------------- */

static int errno_of(int result) {
    return result == QRES_OK         ? 0
           : result == QRES_E_MEMORY ? ENOMEM
           : result == QRES_E_CANCEL ? ECANCELED
           : result == QRES_E_IO     ? EIO
                                     : EINVAL;
}

static int on_get_schema(struct ArrowArrayStream *stream,
                         struct ArrowSchema *out) {
    const struct arrow_export *own = stream->private_data;

    return errno_of(
        arrow_schema_make(own->targets, own->count, own->note, out));
}

/* Whether the iterator can give its values away, without much unused room. */
static bool can_hand_over(const struct arrow_export *own, uint32_t i) {
    const struct batch_columns *owner = own->rows->owner;

    return owner != NULL && own->rows->batch.row_count != 0 &&
           owner->of[i].values.size >= owner->of[i].values.capacity / 2 &&
           own->targets[i].logical.categories == NULL &&
           arrow_type_is_verbatim(&own->targets[i].type);
}

static int make_arrow_batch(struct arrow_export *own,
                            const struct qres_batch *batch,
                            struct ArrowArray *out) {
    static const struct qres_cells no_cells;
    int result = arrow_array_make_batch(batch->row_count, own->count, out);
    const char *name = "";

    for (uint32_t i = 0; i < own->count && result == QRES_OK; i++) {
        name = own->targets[i].name;
        if (can_hand_over(own, i)) {
            result = arrow_array_adopt(&own->rows->owner->of[i].values,
                                       batch->cells[i].present,
                                       batch->row_count, out->children[i]);
            continue;
        }
        result = arrow_target_array(&own->targets[i],
                                    batch->row_count != 0 ? &batch->cells[i]
                                                          : &no_cells,
                                    batch->row_count, out->children[i]);
    }
    if (result != QRES_OK) {
        arrow_array_release(out);
        return fail_arrow_export(own->file, result, name, &own->error);
    }
    return QRES_OK;
}

static int on_get_next(struct ArrowArrayStream *stream,
                       struct ArrowArray *out) {
    struct arrow_export *own = stream->private_data;
    const struct qres_batch *batch = &own->rows->batch;
    struct ArrowArray made = {0};
    int result = scan_reader_next(own->rows, &own->error);

    if (result == QRES_OK && (batch->row_count != 0 || own->owes_batch)) {
        own->owes_batch = false;
        result = make_arrow_batch(own, batch, &made);
    }
    if (result == QRES_OK) {
        *out = made;
    }
    return errno_of(result);
}

static const char *on_get_last_error(struct ArrowArrayStream *stream) {
    const struct arrow_export *own = stream->private_data;

    return own->error.code != 0 ? own->error.text : NULL;
}

static void close_arrow_export(struct arrow_export *own) {
    for (uint32_t i = 0; i < own->count; i++) {
        arrow_target_close(&own->targets[i]);
    }
    scan_reader_close(own->rows);
    if (own->on_release != NULL) {
        own->on_release(own->context);
    }
    free(own->targets);
    free(own);
}

static void on_stream_release(struct ArrowArrayStream *stream) {
    close_arrow_export(stream->private_data);
    stream->release = NULL;
}

static int open_arrow_export(struct arrow_export *own,
                             const struct scan_source *source,
                             const struct qres_selection *selection,
                             const struct arrow_request *requests) {
    int result = scan_reader_open(source, selection, &own->rows, &own->error);

    if (result != QRES_OK) {
        return result;
    }
    if (open_arrow_columns(own, requests) != QRES_OK) {
        return fail_arrow_export(own->file, QRES_E_MEMORY, "", &own->error);
    }
    result = inspect_arrow_columns(own, *selection);
    for (uint32_t i = 0; i < own->count && result == QRES_OK; i++) {
        if (arrow_target_settle(&own->targets[i]) != QRES_OK) {
            return fail_arrow_export(own->file, QRES_E_MEMORY, "", &own->error);
        }
    }
    return result;
}

int files_arrow(const struct scan_source *source,
                const struct qres_selection *selection,
                const struct arrow_request *requests, const char *note,
                struct ArrowArrayStream *stream, struct qres_error *error) {
    static const struct qres_selection all;
    struct arrow_export *own = calloc(1, sizeof *own);
    int result;

    if (own == NULL) {
        return fail_arrow_export(source->reporter, QRES_E_MEMORY, "", error);
    }
    own->file = source->reporter;
    result = open_arrow_export(own, source,
                               selection != NULL ? selection : &all, requests);
    if (result != QRES_OK) {
        if (error != NULL) {
            *error = own->error;
        }
        close_arrow_export(own);
        return result;
    }
    own->note = note != NULL ? note : own->file->info.note;
    *stream = (struct ArrowArrayStream){.get_schema = on_get_schema,
                                        .get_next = on_get_next,
                                        .get_last_error = on_get_last_error,
                                        .release = on_stream_release,
                                        .private_data = own};
    return QRES_OK;
}

const struct qres_error *
files_arrow_error(const struct ArrowArrayStream *stream) {
    return &((const struct arrow_export *)stream->private_data)->error;
}

void files_arrow_on_release(struct ArrowArrayStream *stream,
                            void (*call)(void *context), void *context) {
    struct arrow_export *own = stream->private_data;

    own->on_release = call;
    own->context = context;
}

int qres_file_arrow(const struct qres_file *file,
                    const struct qres_selection *selection,
                    struct ArrowArrayStream *stream, struct qres_error *error) {
    const struct scan_source source = scan_source_of_file(file);

    return files_arrow(&source, selection, NULL, NULL, stream, error);
}
