/*
 * stored_text.c: the operations on text tables.
 *
 * Module: file/read. Spec: spec/table.md 6.
 */
#include "file_read_private.h"

#include <stdio.h>

#include "native_only.h"
#include "fault.h"
#include "stored_kind.h"
#include "unpacker.h"

static int read_text_bound(const struct qres_column *column, double *bound) {
    struct qres_shape shape;

    RETURN_IF_ERROR(qres_shape_unpack(&shape, column->note, column->note_size));
    *bound = shape.bound;
    return QRES_OK;
}

static int adopt_text_schema(const struct stored_walk *walk,
                             struct fault *fault) {
    return table_restorer_schema(walk->table, walk->reader, fault);
}

static int load_text_group(const struct stored_walk *walk, const bool *wanted,
                           uint32_t *row_count, struct fault *fault) {
    RETURN_IF_ERROR(table_restorer_group(walk->table, walk->reader, walk->chunk,
                                         wanted, fault));
    *row_count = walk->table->group.rows;
    return QRES_OK;
}

static int ignore_text(void *context, const uint8_t *text, size_t size) {
    (void)context;
    (void)text;
    (void)size;
    return QRES_OK;
}

static int verify_text_group(const struct stored_walk *walk,
                             struct fault *fault) {
    if (*walk->text == NULL) {
        RETURN_IF_ERROR(qres_table_decoder_open(
            walk->text, &walk->table->dialect, ignore_text, NULL));
    }
    return table_restorer_write(walk->table, *walk->text, walk->chunk, fault);
}

/* ---- restoring ---------------------------------------------------------- */

static int write_text(void *context, const uint8_t *text, size_t size) {
    struct restorer *restorer = context;

    return rewritten_write(&restorer->spelled, restorer->job->out, text, size,
                           restorer->fault);
}

static int open_text(struct restorer *restorer, struct fault *fault) {
    struct text_encoding stored =
        table_encoding_stored(&restorer->reader.schema);
    int result = rewritten_open(&restorer->spelled, &restorer->source, fault);

    restorer->counts->is_text = true;
    (void)snprintf(restorer->counts->encoding, ENCODING_NAME_SIZE, "%s",
                   stored.is_given ? text_encoding_name(&stored) : "");
    if (result == QRES_OK) {
        result = qres_table_decoder_open(
            &restorer->text, &restorer->table.dialect, write_text, restorer);
    }
    if (result == QRES_OK) {
        result = qres_table_decoder_finish(restorer->text); /* the head */
    }
    return result == QRES_OK || fault->result != QRES_OK
               ? result
               : fault_set(fault, result, "cannot restore the text: %s",
                           qres_result_text(result));
}

/* As restore_rows() does it, and the main loop behind that. */
static int take_text(void *context, const struct text_group *group,
                     struct fault *fault) {
    struct restorer *restorer = context;
    const struct unpack_job *job = restorer->job;
    int result = write_text(restorer, group->text, group->size);

    if (result != QRES_OK || group->result != QRES_OK) {
        return result;
    }
    restorer->counts->rows += group->rows;
    return progress_tell(&job->progress, group->offset, job->in->size, fault);
}

static int restore_rows(struct restorer *restorer, struct fault *fault) {
    int result;

    if (NATIVE_ONLY(restorer->is_parallel)) {
        return text_pipeline_run(&restorer->reader, &restorer->chunk,
                                 restorer->job->threads, take_text, restorer,
                                 fault);
    }
    result = table_restorer_group(&restorer->table, &restorer->reader,
                                  &restorer->chunk, NULL, fault);
    /* After the last large row group, printing can reuse these mapped pages. */
    if (NATIVE_ONLY(restorer->job->in->size - restorer->chunk.offset <
                    restorer->chunk.view.size / 2 * 3)) {
        file_reader_drop_work(&restorer->reader);
    }
    if (result == QRES_OK) {
        result = table_restorer_write(&restorer->table, restorer->text,
                                      &restorer->chunk, fault);
    }
    if (result == QRES_OK) {
        restorer->counts->rows += restorer->table.group.rows;
    }
    return result;
}

static int finish_restored_text(struct restorer *restorer,
                                struct fault *fault) {
    RETURN_IF_ERROR(qres_table_decoder_finish(restorer->text));
    return rewritten_finish(&restorer->spelled, restorer->job->out, fault);
}

const struct stored_kind stored_text = {
    .origin = "csv",
    .words = "CSV",
    .is_table = true,
    .read_bound = read_text_bound,
    .adopt_schema = adopt_text_schema,
    .load_group = load_text_group,
    .verify_group = NATIVE_FUNCTION(verify_text_group),
    .restore_begin = open_text,
    .restore_group = restore_rows,
    .restore_end = finish_restored_text,
};
