/*
 * quick_encode.c: writes a quick page, one tile at a time.
 *
 * Module: quick. Spec: spec/quick.md 1 to 3.
 */
#include "quick_encoder.h"

_Static_assert(sizeof(struct quick_encoder) + QUICK_ALIGNMENT <=
                   QRES_QUICK_WORK_SIZE,
               "work size");

static void write_predictor(const struct quick_predictor *predictor,
                            struct qres_writer *out) {
    qres_writer_varint(out, predictor->kind);
    qres_writer_varint(out, quick_zigzag(predictor->bias));
    if (predictor->kind != QUICK_CONSTANT) {
        qres_writer_varint(out, quick_zigzag(predictor->previous));
    }
    if (predictor->kind > QUICK_DELTA) {
        qres_writer_varint(out, predictor->shift);
        for (uint32_t i = 0; i < predictor->kind; i++) {
            qres_writer_varint(out, quick_zigzag(predictor->coefficients[i]));
        }
    }
}

static void write_header(const struct quick_header *header,
                         struct qres_writer *out) {
    if (header->mapping != QUICK_NATIVE) {
        qres_writer_u8(out, header->mapping);
    }
    qres_writer_varint(out, header->step);
    if (header->step != 1) {
        qres_writer_varint(out, qres_zigzag(qres_int64(header->base)));
    }
    for (unsigned plane = 0; plane < QUICK_PLANES; plane++) {
        if (quick_has_plane(header, plane)) {
            write_predictor(&header->predictors[plane], out);
        }
    }
}

/* Reuses the memory of the planes, which have been written. */
static void write_patches(struct quick_encoder *encoder,
                          struct quick_sequence *sequence, const int64_t *cells,
                          size_t count, struct qres_writer *out) {
    uint32_t *gaps = encoder->residuals;
    uint32_t *low = encoder->planes[QUICK_LOW];
    uint32_t *high = encoder->planes[QUICK_HIGH];
    size_t patch_count = 0;
    size_t next = 0;

    if (count % QUICK_BLOCK != 0) {
        encoder->patches[count / QUICK_BLOCK] &=
            ~(UINT32_MAX << count % QUICK_BLOCK);
    }
    for (size_t b = 0; b * QUICK_BLOCK < count; b++) {
        for (uint32_t mask = encoder->patches[b]; mask != 0; mask &= mask - 1) {
            size_t i = b * QUICK_BLOCK + quick_first_bit(mask);
            uint64_t change = (uint64_t)cells[i] - encoder->patch;

            gaps[patch_count] = (uint32_t)(i - next);
            low[patch_count] = quick_zigzag((uint32_t)change);
            high[patch_count++] = quick_zigzag(quick_high(change));
            encoder->patch += change;
            sequence->null_count += cells[i] == sequence->header.null;
            next = i + 1;
        }
    }
    qres_writer_varint(out, patch_count);
    if (patch_count != 0) {
        qres_quick_stream_write(&encoder->streams, gaps, patch_count, out);
        qres_quick_stream_write(&encoder->streams, low, patch_count, out);
        if (sequence->header.is_wide) {
            qres_quick_stream_write(&encoder->streams, high, patch_count, out);
        }
    }
}

/* `cells` is padded to whole blocks. */
static void write_tile(struct quick_encoder *encoder,
                       struct quick_sequence *sequence, const int64_t *cells,
                       size_t count, struct qres_writer *out) {
    struct quick_header *header = &sequence->header;
    size_t padded = quick_padded(count);
    int has_patches = qres_quick_tile_map(encoder, header, cells, padded);

    for (unsigned plane = 0; plane < QUICK_PLANES; plane++) {
        struct quick_predictor *predictor = &header->predictors[plane];
        uint32_t *values = encoder->planes[plane];

        if (!quick_has_plane(header, plane)) {
            continue;
        }
        if (((encoder->used >> plane & 1) | predictor->bias |
             predictor->previous) == 0) {
            qres_writer_u8(out, QUICK_ZERO);
            continue;
        }
        values[-1] = predictor->previous;
        if (has_patches) {
            qres_quick_tile_fill(encoder, predictor, values, padded);
        }
        predictor->previous = values[count - 1];
        if (encoder->kernels->predict(predictor, values, padded,
                                      encoder->residuals)) {
            qres_quick_stream_write(&encoder->streams, encoder->residuals,
                                    count, out);
        } else {
            qres_writer_u8(out, QUICK_ZERO);
        }
    }
    write_patches(encoder, sequence, cells, has_patches ? count : 0, out);
}

static void write_sequence(struct quick_encoder *encoder,
                           struct quick_sequence *sequence,
                           struct qres_writer *out) {
    write_header(&sequence->header, out);
    encoder->patch = (uint64_t)sequence->header.null;
    for (size_t first = 0; first < sequence->count && out->error == QRES_OK;
         first += QUICK_TILE) {
        size_t rows = quick_tile_rows(sequence->count, first);
        const int64_t *cells = encoder->cells;

        if (sequence->cells != NULL && rows % QUICK_BLOCK == 0) {
            cells = sequence->cells + first;
        } else {
            qres_quick_tile_load(encoder, sequence, first, quick_padded(rows),
                                 encoder->cells);
        }
        write_tile(encoder, sequence, cells, rows, out);
    }
}

/* Writes the dictionary and plans its indexes, if it saves about 3 %. */
static int write_dictionary(struct quick_encoder *encoder,
                            struct qres_writer *out) {
    const struct quick_sequence *direct = &encoder->direct;
    size_t count = qres_quick_dictionary_build(encoder, direct);
    size_t limit = direct->estimate - direct->estimate / 32;
    struct qres_writer trial = *out;

    if (count == 0) {
        return 0;
    }
    qres_quick_plan(encoder, QRES_TYPE_I32, NULL, direct->count,
                    &encoder->indexes);
    if (encoder->indexes.estimate >= limit) {
        return 0;
    }
    qres_quick_plan(encoder, (enum qres_type)direct->header.type,
                    encoder->dictionary.entries, count, &encoder->entries);
    qres_writer_varint(&trial, count);
    write_sequence(encoder, &encoder->entries, &trial);
    if (trial.position - out->position + encoder->indexes.estimate >= limit) {
        return 0;
    }
    *out = trial;
    return 1;
}

int qres_quick_encode(const struct qres_quick *page, const int64_t *cells,
                      struct qres_writer *out, size_t *null_count) {
    struct quick_encoder *encoder = quick_align(page->work);
    struct quick_sequence *rows = &encoder->direct;

    QRES_ASSERT(page->count >= 1 && page->count <= QRES_ROWS_MAX);
    QRES_ASSERT(page->type < QRES_TYPE_BYTES);
    encoder->kernels =
        page->is_scalar ? &qres_quick_write_scalar : qres_quick_write_kernels();
    encoder->streams.kernels = encoder->kernels;
    for (unsigned plane = 0; plane < QUICK_PLANES; plane++) {
        encoder->planes[plane] = encoder->values[plane] + QUICK_MARGIN;
    }
    qres_quick_plan(encoder, (enum qres_type)page->type, cells, page->count,
                    rows);
    if (write_dictionary(encoder, out)) {
        rows = &encoder->indexes;
    } else {
        qres_writer_varint(out, 0);
    }
    write_sequence(encoder, rows, out);
    *null_count = rows->null_count;
    return out->error;
}
