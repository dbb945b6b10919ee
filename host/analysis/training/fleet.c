/*
 * fleet.c: the prior of a fleet, from the files of its devices.
 *
 * Module: analysis/training.
 */
#include "trainer.h"

#include <inttypes.h>
#include <stdlib.h>

#include "fault.h"
#include "file_reader.h"

/* Less says nothing that the shipped prior does not know. */
#define RESIDUALS_MIN 4096
/* Bits that a byte must save to differ from the shipped prior's: its own. */
#define WORTH 8
/* A million: what is behind says little more. */
#define BITS_MAX ((size_t)1 << 20)

static int learn_group(struct fleet *fleet, struct file_reader *reader,
                       const struct file_chunk *chunk, struct fault *fault) {
    const struct qres_schema *schema = &reader->schema;
    struct file_group group;
    uint32_t rows;
    int result;

    RETURN_IF_ERROR(file_reader_group(reader, chunk, &group, fault));
    rows = group.view.row_count;
    if (ARRAY_RESIZE(&fleet->cells, (size_t)schema->column_count * rows) !=
            QRES_OK ||
        ARRAY_RESIZE(&fleet->starts, schema->column_count) != QRES_OK) {
        return fault_memory(fault);
    }
    for (uint32_t i = 0; i < schema->column_count; i++) {
        int64_t *cells = fleet->cells.items + (size_t)i * rows;
        struct file_page page;

        file_group_page(&group, &page);
        fleet->starts.items[i] = NULL;
        if (schema->columns[i].type != QRES_TYPE_BYTES) {
            fleet->starts.items[i] = cells;
            RETURN_IF_ERROR(
                file_reader_decode(reader, &group, i, &page, cells, fault));
        }
    }
    result =
        qres_trainer_learn(fleet->trainer, schema->columns, fleet->starts.items,
                           schema->column_count, rows);
    (void)fault_set(fault, result, "training failed: %s",
                    qres_result_text(result));
    fleet->rows += result == QRES_OK ? rows : 0;
    return result;
}

static int learn_coded(struct fleet *fleet, struct input *in,
                       struct fault *fault) {
    struct file_reader reader;
    struct file_chunk chunk = {0};
    int result = file_reader_open(&reader, in, fleet->known, fault);

    do {
        if (result == QRES_OK) {
            result = file_reader_next(&reader, &chunk, fault);
        }
        if (result == QRES_OK && chunk.view.type == QRES_CHUNK_GROUP) {
            result = learn_group(fleet, &reader, &chunk, fault);
        }
    } while (result == QRES_OK && chunk.view.type != 0);
    if (result == QRES_OK && !reader.is_complete) {
        result = fault_at(fault, QRES_E_END, reader.offset,
                          "truncated file: the END chunk is missing");
    }
    file_reader_close(&reader);
    return result;
}

/* A table, an array or samples. */
static int learn_plain(struct fleet *fleet, struct input *in,
                       struct fault *fault) {
    struct output scratch = {.fd = -1};
    struct compress_job job = {
        .pack = {.in = in, .out = &scratch, .level = QRES_LEVEL_EDGE}};
    struct pack_counts counts;
    struct input coded;
    int result = compress_job_open(&job, &fleet->input, fault);

    if (result == QRES_OK) {
        result = output_scratch(&scratch, fault);
    }
    if (result == QRES_OK) {
        result = pack(&job.pack, &counts, fault);
    }
    if (result == QRES_OK) {
        result = output_reread(&scratch, &coded, fault);
    }
    if (result == QRES_OK) {
        result = learn_coded(fleet, &coded, fault);
    }
    output_close(&scratch);
    compress_job_close(&job);
    return result;
}

/* `in` can seek. */
static int learn_input(struct fleet *fleet, struct input *in,
                       struct fault *fault) {
    uint8_t magic[QRES_MAGIC_SIZE];
    size_t size = 0;
    int result = input_read_at(in, 0, magic, sizeof magic, &size, fault);

    if (result != QRES_OK) {
        return result;
    }
    return size == sizeof magic && qres_magic_check(magic) != QRES_E_DATA
               ? learn_coded(fleet, in, fault)
               : learn_plain(fleet, in, fault);
}

int fleet_learn(struct fleet *fleet, const char *path, struct fault *fault) {
    struct output spool = {.fd = -1};
    struct input spooled;
    struct input in;
    int result = input_open(&in, path, fault);

    if (result == QRES_OK && fleet->trainer == NULL &&
        qres_trainer_open(&fleet->trainer, BITS_MAX) != QRES_OK) {
        result = fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (result == QRES_OK && !in.can_seek) {
        result = output_keep(&spool, &in, &spooled, fault);
    }
    if (result == QRES_OK) {
        result = learn_input(fleet, in.can_seek ? &in : &spooled, fault);
    }
    output_close(&spool);
    input_close(&in);
    return result;
}

int fleet_fit(const struct fleet *fleet, uint8_t prior[QRES_PRIOR_SIZE],
              struct fault *fault) {
    const struct qres_trainer *trainer = fleet->trainer;
    const struct qres_trainer_choice choice = {.trainers = &trainer,
                                               .count = 1,
                                               .shipped = qres_residual_prior(),
                                               .worth = WORTH};
    uint64_t samples;

    QRES_ASSERT(trainer != NULL); /* by fleet_learn */
    samples = qres_trainer_residuals(trainer);
    if (samples < RESIDUALS_MIN) {
        return fault_set(fault, QRES_E_DATA,
                         "too little training data: %" PRIu64
                         " usable numeric samples, but at least %d are "
                         "required; supply more or longer files",
                         samples, RESIDUALS_MIN);
    }
    return qres_trainer_fit(&choice, prior) == QRES_OK
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

void fleet_free(struct fleet *fleet) {
    qres_trainer_close(fleet->trainer);
    ARRAY_FREE(&fleet->cells);
    ARRAY_FREE(&fleet->starts);
}
