/*
 * text_pipeline.c: groups of a table to text, several at a time.
 *
 * Module: file/read. Spec: spec/table.md 1.
 *
 * The calling thread reads chunks and hands out text. Decoding and writing a
 * group is one piece of work: what the next one needs is only in the schema.
 */
#include "file_read_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "thread_pool.h"

/* One that others wait for, and one that is being handed out. */
#define SPARE_SLOTS 2

struct slot {
    struct file_chunk chunk; /* in `bytes` */
    struct qres_buffer bytes;
    struct qres_buffer text;
    struct fault fault;
    uint32_t rows;
    int result;
};

struct worker {
    struct file_reader reader;
    struct table_restorer table;
    struct qres_table_decoder *decoder;
    struct qres_buffer *text; /* of the slot in work */
};

struct text_pipeline {
    struct file_reader *reader;
    struct file_chunk *chunk;
    bool is_taken; /* the group that was in `chunk` at first */
    text_pipeline_give *give;
    void *context;
    struct fault *fault;
    struct fault reading; /* to be told after the groups before it */
    struct slot *slots;
    struct worker *workers;
};

/* ---- by the calling thread ---------------------------------------------- */

static int keep_chunk(struct slot *slot, const struct file_chunk *chunk) {
    slot->chunk = *chunk;
    slot->bytes.size = 0;
    if (qres_buffer_put(&slot->bytes, chunk->view.payload,
                        chunk->view.payload_size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    slot->chunk.view.payload = slot->bytes.data;
    return QRES_OK;
}

static int take_group(void *context, uint32_t slot, bool *more) {
    struct text_pipeline *text = context;
    int result = QRES_OK;

    if (text->is_taken) {
        /* A SCHEMA would replace what the others read by. */
        if (file_reader_peek(text->reader) != QRES_CHUNK_GROUP) {
            *more = false;
            return QRES_OK;
        }
        result = file_reader_next(text->reader, text->chunk, &text->reading);
    }
    text->is_taken = true;
    return result == QRES_OK ? keep_chunk(&text->slots[slot], text->chunk)
                             : result;
}

static int give_group(void *context, uint32_t index) {
    struct text_pipeline *text = context;
    struct slot *slot = &text->slots[index];
    struct text_group group = {slot->text.data, slot->text.size,
                               slot->chunk.offset, slot->rows, slot->result};
    int result = text->give(text->context, &group, text->fault);

    if (result == QRES_OK && slot->result != QRES_OK) {
        *text->fault = slot->fault;
        result = slot->result;
    }
    return result;
}

/* ---- by any thread ------------------------------------------------------ */

static int write_text(void *context, const uint8_t *text, size_t size) {
    struct worker *worker = context;

    return qres_buffer_put(worker->text, text, size);
}

static int open_worker(struct worker *worker, const struct file_reader *reader,
                       struct fault *fault) {
    file_reader_share(&worker->reader, reader);
    RETURN_IF_ERROR(
        table_restorer_schema(&worker->table, &worker->reader, fault));
    RETURN_IF_ERROR(qres_table_decoder_open(
        &worker->decoder, &worker->table.dialect, write_text, worker));
    qres_table_decoder_skip_head(worker->decoder);
    return QRES_OK;
}

static int spell_group(struct worker *worker, struct slot *slot) {
    RETURN_IF_ERROR(table_restorer_group(&worker->table, &worker->reader,
                                         &slot->chunk, NULL, &slot->fault));
    slot->rows = worker->table.group.rows;
    return table_restorer_write(&worker->table, worker->decoder, &slot->chunk,
                                &slot->fault);
}

static void work_at_group(void *context, uint32_t index, uint32_t number) {
    struct text_pipeline *text = context;
    struct slot *slot = &text->slots[index];
    struct worker *worker = &text->workers[number];

    memset(&slot->fault, 0, sizeof slot->fault);
    slot->text.size = 0;
    slot->rows = 0;
    worker->text = &slot->text;
    slot->result = worker->decoder == NULL
                       ? open_worker(worker, text->reader, &slot->fault)
                       : QRES_OK;
    if (slot->result == QRES_OK) {
        slot->result = spell_group(worker, slot);
    }
}

/* ---- the whole ---------------------------------------------------------- */

int text_pipeline_run(struct file_reader *reader, struct file_chunk *chunk,
                      struct qres_threads *threads, text_pipeline_give *give,
                      void *context, struct fault *fault) {
    uint32_t workers = qres_threads_crew(threads).worker_count;
    struct text_pipeline text = {.reader = reader,
                                 .chunk = chunk,
                                 .give = give,
                                 .context = context,
                                 .fault = fault};
    struct qres_pipeline pipeline = {.context = &text,
                                     .take = take_group,
                                     .work = work_at_group,
                                     .give = give_group};
    int result = QRES_E_MEMORY;

    workers += workers == 0;
    pipeline.slots = workers + SPARE_SLOTS;
    text.slots = calloc(pipeline.slots, sizeof *text.slots);
    text.workers = calloc(workers, sizeof *text.workers);
    if (text.slots != NULL && text.workers != NULL) {
        result = qres_pipeline_run(&pipeline, threads);
    }
    for (uint32_t i = 0; text.slots != NULL && i < pipeline.slots; i++) {
        qres_buffer_free(&text.slots[i].bytes);
        qres_buffer_free(&text.slots[i].text);
    }
    for (uint32_t i = 0; text.workers != NULL && i < workers; i++) {
        qres_table_decoder_close(text.workers[i].decoder);
        table_restorer_close(&text.workers[i].table);
        file_reader_close(&text.workers[i].reader);
    }
    free(text.slots);
    free(text.workers);
    if (result != QRES_OK && fault->result == QRES_OK) {
        *fault = text.reading;
    }
    return result == QRES_OK || fault->result != QRES_OK
               ? result
               : fault_set(fault, result, "cannot restore the text: %s",
                           qres_result_text(result));
}
