/*
 * encoder_check.c: pages decoded as a reader will, before they are handed out.
 *
 * Room: file. Spec: none; a plain page is one of spec/format.md 5.1.
 *
 * Who compresses deletes the originals. So a page counts as written when the
 * decoder gave its cells back, from the bytes of the page, its column's entry
 * in the SCHEMA and the signals of pages that were checked before it. One that
 * gives anything else is written again without a model.
 */
#include "encoder.h"

#include "qres/quick.h"

#include <string.h>

void qres_encoder_check(struct qres_encoder *encoder) {
    encoder->checks = 1;
}

uint32_t qres_encoder_mended(const struct qres_encoder *encoder) {
    return encoder->mended;
}

/* A column as its entry in the SCHEMA gives it back. */
static int read_entry(const struct qres_encoder *encoder,
                      const struct qres_column *column,
                      const struct workbench *bench, struct qres_column *read) {
    struct qres_column entry = *column;
    struct qres_schema schema = {0, 1, 0, NULL, &entry};
    struct qres_schema_space space = {read, 1, bench->spare, QRES_ALPHABET_MAX};
    uint8_t *bytes = bench->trial + encoder->page_max;
    size_t size = 0;
    int error;

    QRES_ASSERT(encoder->trial_max > encoder->page_max);
    /* Texts have no part in a page; others are not in this schema. */
    entry.name_size = 0;
    entry.note_size = 0;
    entry.reference_count = 0;
    error = qres_schema_pack(&schema, bytes,
                             encoder->trial_max - encoder->page_max, &size);
    if (error == QRES_OK) {
        error = qres_schema_unpack(&schema, &space, bytes, size);
    }
    read->prior = column->prior;
    read->reference_count = column->reference_count;
    memcpy(read->references, column->references, sizeof read->references);
    return error;
}

/* Whether a reader gets the cells and the signal of a page. */
static int comes_back(const struct qres_encoder *encoder,
                      const struct slot *slot,
                      const struct qres_page_input *input,
                      const struct workbench *bench) {
    struct qres_column column = {0};
    struct qres_page_output output = {.column = &column,
                                      .count = input->count,
                                      .level_end =
                                          (uint8_t)(encoder->level + 1),
                                      .links = input->links};

    output.cells = (int64_t *)(void *)bench->trial;
    output.links.signal = input->links.signal != NULL ? bench->signal : NULL;
    if (read_entry(encoder, input->column, bench, &column) != QRES_OK) {
        return 0;
    }
    if (slot->memory[0] ==
        QRES_METHOD_QUICK) { /* compared while in the cache */
        struct qres_quick quick = {bench->work, input->count, column.type, 0};
        struct qres_reader in;

        qres_reader_init(&in, slot->memory + 1, slot->size - 1);
        return qres_quick_matches(&quick, &in, slot->cells);
    }
    return qres_page_decode_linked(&output, slot->memory, slot->size,
                                   bench->work) == QRES_OK &&
           memcmp(output.cells, slot->cells,
                  input->count * sizeof *slot->cells) == 0 &&
           (input->links.signal == NULL ||
            memcmp(bench->signal, slot->signal,
                   input->count * sizeof *slot->signal) == 0);
}

void qres_encoder_check_slot(const struct qres_encoder *encoder,
                             struct stream_column *stream, struct slot *slot,
                             const struct qres_page_input *input,
                             const struct workbench *bench) {
    struct qres_page_summary summary;
    struct qres_column column;

    /* A transformed page was decoded when it was chosen. */
    if (!encoder->checks || slot->error != QRES_OK ||
        qres_transform_has_steps(slot->memory, slot->size) ||
        comes_back(encoder, slot, input, bench)) {
        return;
    }
    if (read_entry(encoder, &stream->column, bench, &column) != QRES_OK) {
        memset(&stream->column.front, 0, sizeof stream->column.front);
        slot->changed = 1;
    }
    slot->mended = 1;
    slot->settled = 1; /* what leans on its signal is coded again */
    slot->error = qres_page_encode_plain(input, bench->work, slot->memory,
                                         encoder->page_max, &summary);
    slot->size = summary.size;
    slot->escapes = summary.escapes;
    if (slot->error == QRES_OK && !comes_back(encoder, slot, input, bench)) {
        slot->error = QRES_E_ARG; /* cells that their type does not hold */
    }
}
