/*
 * encoder_link.c: references between the columns of a file.
 *
 * Room: file. Spec: spec/format.md 4.6.
 */
#include "encoder.h"

#include <string.h>

void qres_encoder_gather(struct qres_encoder *encoder) {
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        encoder->schema.columns[i] = encoder->streams[i].column;
        encoder->streams[i].is_source = 0;
    }
    for (uint32_t i = 0; i < encoder->schema.column_count; i++) {
        const struct qres_column *column = &encoder->streams[i].column;

        for (unsigned r = 0; r < column->reference_count; r++) {
            encoder->streams[column->references[r]].is_source = 1;
        }
    }
}

/* A group of whose columns signals are wanted: rows of its middle. */
struct measuring {
    struct qres_encoder *encoder;
    const struct gathered *group;
    uint32_t from;
    uint32_t count;
};

/* Task: the signal of one column by the front end that was found. */
static void measure(void *context, uint32_t index, uint32_t worker) {
    const struct measuring *measuring = context;
    struct qres_encoder *encoder = measuring->encoder;
    struct stream_column *stream = &encoder->streams[index];
    struct slot *slot = &measuring->group->slots[index];
    struct qres_page_input input = {.column = &stream->column,
                                    .cells = slot->cells + measuring->from,
                                    .count = measuring->count};

    stream->column.reference_count = 0;
    if (stream->column.type == QRES_TYPE_BYTES) {
        memset(slot->signal, 0, input.count * sizeof *slot->signal);
    } else {
        slot->error =
            qres_page_signal_with(&input, encoder->effort,
                                  encoder->benches[worker].work, slot->signal);
    }
}

int qres_encoder_link(struct qres_encoder *encoder,
                      const struct gathered *group) {
    struct measuring measuring = {encoder, group, 0, group->row_count};
    uint32_t count = encoder->schema.column_count;

    QRES_ASSERT(group->row_count != 0 && !encoder->no_cross);
    if (count == 1) {
        return QRES_OK; /* there is no other */
    }
    if (measuring.count > QRES_LINK_ROWS) {
        measuring.from = (measuring.count - QRES_LINK_ROWS) / 2;
        measuring.count = QRES_LINK_ROWS;
    }
    crew_run(&encoder->crew, measure, &measuring, count);
    qres_encoder_gather(encoder);
    for (uint32_t first = 0; first < count; first += QRES_LINK_COLUMNS) {
        struct qres_link_input input = {
            .rows = measuring.count, .first = first, .count = count - first};

        if (input.count > QRES_LINK_COLUMNS) {
            input.count = QRES_LINK_COLUMNS;
        }
        for (uint32_t i = 0; i < input.count; i++) {
            if (group->slots[first + i].error != QRES_OK) {
                return group->slots[first + i].error;
            }
            input.signals[i] = group->slots[first + i].signal;
        }
        qres_columns_link(encoder->schema.columns + first, &input,
                          encoder->benches[0].work);
    }
    if (encoder->plans != NULL) {
        qres_encoder_relate(encoder, group);
    }
    encoder->is_relinked = 1;
    for (uint32_t i = 0; i < count; i++) {
        encoder->streams[i].column = encoder->schema.columns[i];
    }
    return QRES_OK;
}
