/*
 * decoder_cells.c: cell_writer.c without its short ways, which are for tables
 * that are written whole.
 *
 * Bindings: wasm, decoder.
 */
#include "text_shape.h"

void qres_cell_writer_open(struct qres_cell_writer *writer,
                           const struct qres_shape *shape) {
    writer->shape = shape;
}

size_t qres_cell_writer_put_any(struct qres_cell_writer *writer, uint64_t bits,
                                uint8_t out[QRES_SHAPE_CELL_MAX]) {
    return qres_shape_write(writer->shape, bits, 0, out);
}

void qres_cell_writer_fill(struct qres_cell_writer *writer,
                           const int64_t *cells, size_t count,
                           struct qres_cell_slot *slots) {
    (void)writer;
    (void)cells;
    memset(slots, 0, count * sizeof *slots);
}
