/*
 * quick_decode.c: decodes a quick page, one tile at a time.
 *
 * Module: quick. Spec: spec/quick.md 1 to 3.
 */
#include "quick_stream.h"

#include "qres/cells.h"

#include <string.h>

/* Small builds link only one set of kernels. */
#ifdef QRES_SMALL
#define HAS_REFERENCE_KERNELS 0
#else
#define HAS_REFERENCE_KERNELS 1
#endif

struct quick_decoder {
    uint32_t low[QUICK_TILE];
    uint32_t other[QUICK_TILE]; /* the high plane, then the offsets */
    uint32_t scratch[QUICK_TILE + QUICK_STRIP];
    int64_t cells[QUICK_TILE];
    uint32_t gaps[QUICK_TILE];
    struct quick_stream_reader streams;
    int64_t entries[QUICK_DICTIONARY_MAX + 1];
    struct quick_header header;
    struct qres_front_map decimal;
    const struct quick_read_kernels *kernels;
    struct qres_reader *in;
    uint64_t patch; /* the last one */
    uint32_t entry_count;
};
_Static_assert(sizeof(struct quick_decoder) + QUICK_ALIGNMENT <=
                   QRES_QUICK_WORK_SIZE,
               "work size");

/* ---- headers ------------------------------------------------------------- */

static uint32_t read_signed(struct qres_reader *in) {
    return quick_unzigzag(quick_read_number(in, UINT32_MAX));
}

static void read_predictor(struct qres_reader *in,
                           struct quick_predictor *predictor) {
    uint32_t kind = quick_read_number(in, QUICK_ORDER_MAX);

    predictor->kind = kind;
    predictor->bias = read_signed(in);
    predictor->previous = kind != QUICK_CONSTANT ? read_signed(in) : 0;
    if (quick_require(in, (kind & (kind - 1)) == 0) && kind > QUICK_DELTA) {
        predictor->shift = quick_read_number(in, QUICK_SHIFT_MAX);
        for (uint32_t i = 0; i < kind; i++) {
            predictor->coefficients[i] = read_signed(in);
        }
    }
}

static void read_header(struct quick_decoder *decoder, enum qres_type type) {
    struct quick_header *header = &decoder->header;
    struct qres_reader *in = decoder->in;

    quick_header_init(header, type);
    if (type >= QRES_TYPE_F32) {
        header->mapping = qres_reader_u8(in);
        (void)quick_require(in, header->mapping <= QUICK_PLACES_MAX ||
                                    header->mapping == QUICK_ORDERED);
    }
    header->step = qres_reader_varint(in);
    if (quick_require(in, header->step != 0) && header->step != 1) {
        header->base = (uint64_t)qres_unzigzag(qres_reader_varint(in));
    }
    for (unsigned plane = 0; plane < QUICK_PLANES; plane++) {
        if (quick_has_plane(header, plane)) {
            read_predictor(in, &header->predictors[plane]);
        }
    }
    decoder->decimal =
        (struct qres_front_map){.decimal = qres_decimal_at(header->mapping),
                                .step = 1,
                                .base = QRES_BASE_DECIMAL,
                                .wide = header->is_wide};
    decoder->patch = (uint64_t)header->null;
}

/* ---- tiles --------------------------------------------------------------- */

/* Returns 0 after an error. */
static int read_plane(struct quick_decoder *decoder, unsigned plane,
                      size_t count, uint32_t *values) {
    struct quick_predictor *predictor = &decoder->header.predictors[plane];

    qres_quick_stream_read(&decoder->streams, decoder->in, count, values);
    if (decoder->in->error != QRES_OK) {
        return 0;
    }
    decoder->kernels->restore(predictor, values, quick_padded(count),
                              decoder->scratch);
    if (predictor->kind != QUICK_CONSTANT) {
        predictor->previous = values[count - 1];
    }
    return 1;
}

/* Reads a plane into decoder->other, unless it is all zero, as is usual. */
static int read_other_plane(struct quick_decoder *decoder, unsigned plane,
                            size_t count) {
    const struct quick_predictor *predictor =
        &decoder->header.predictors[plane];
    struct qres_reader *in = decoder->in;

    if ((predictor->bias | predictor->previous) == 0 &&
        in->position < in->size && in->data[in->position] == QUICK_ZERO) {
        in->position++;
        return 0;
    }
    return read_plane(decoder, plane, count, decoder->other);
}

static void map_narrow(struct quick_decoder *decoder, size_t count) {
    const struct quick_header *header = &decoder->header;
    size_t padded = quick_padded(count);

    if (header->step != 1) {
        decoder->kernels->scale(header, decoder->low, padded);
    }
    if (header->mapping == QUICK_ORDERED) {
        decoder->kernels->order32(decoder->low, padded);
    } else if (header->mapping != QUICK_NATIVE) {
        qres_cells_map32(&decoder->decimal, decoder->low, padded);
        if (read_other_plane(decoder, QUICK_OFFSET, count)) {
            decoder->kernels->add32(decoder->other, padded, decoder->low);
        }
    }
}

static void map_wide(struct quick_decoder *decoder, size_t count,
                     int64_t *cells) {
    const struct quick_header *header = &decoder->header;
    const struct quick_read_kernels *kernels = decoder->kernels;
    size_t padded = quick_padded(count);
    int is_decimal = header->mapping <= QUICK_PLACES_MAX;
    int has_high = read_other_plane(decoder, QUICK_HIGH, count);

    if (!is_decimal || has_high || kernels->divide == NULL ||
        !kernels->divide(header, decoder->low, padded, cells)) {
        kernels->join(header, decoder->low, has_high ? decoder->other : NULL,
                      padded, cells);
        if (is_decimal) {
            qres_cells_map(&decoder->decimal, cells, padded);
        } else if (header->mapping == QUICK_ORDERED) {
            kernels->order64(cells, padded, cells);
        }
    }
    if (is_decimal && read_other_plane(decoder, QUICK_OFFSET, count)) {
        kernels->add64(decoder->other, padded, cells);
    }
}

static void apply_patches(struct quick_decoder *decoder, size_t count,
                          int64_t *cells) {
    struct qres_reader *in = decoder->in;
    size_t patch_count = quick_read_number(in, (uint32_t)count);
    int is_wide = decoder->header.is_wide;
    uint64_t patch = decoder->patch;
    size_t next = 0;
    size_t i = 0;

    if (patch_count == 0) {
        return;
    }
    qres_quick_stream_read(&decoder->streams, in, patch_count, decoder->gaps);
    qres_quick_stream_read(&decoder->streams, in, patch_count,
                           decoder->scratch);
    if (is_wide) {
        qres_quick_stream_read(&decoder->streams, in, patch_count,
                               decoder->other);
    }
    if (in->error != QRES_OK) {
        return;
    }
    for (; i < patch_count && decoder->gaps[i] < count - next; i++) {
        uint32_t low = quick_unzigzag(decoder->scratch[i]);

        next += decoder->gaps[i];
        if (is_wide) {
            patch += quick_join(low, quick_unzigzag(decoder->other[i]));
            cells[next++] = qres_int64(patch);
        } else {
            patch += low;
            decoder->low[next++] = (uint32_t)patch;
        }
    }
    decoder->patch = patch;
    (void)quick_require(in, i == patch_count);
}

/*
 * Decodes a tile of a wide sequence into `cells`, and of any other into
 * decoder->low, padded to whole blocks. Returns 0 after an error.
 */
static int read_tile(struct quick_decoder *decoder, size_t count,
                     int64_t *cells) {
    if (!read_plane(decoder, QUICK_LOW, count, decoder->low)) {
        return 0;
    }
    if (decoder->header.is_wide) {
        map_wide(decoder, count, cells);
    } else {
        map_narrow(decoder, count);
    }
    apply_patches(decoder, count, cells);
    return decoder->in->error == QRES_OK;
}

/* ---- pages --------------------------------------------------------------- */

/* Converts decoder->low to cells, if the tile is there. */
static void finish_cells(const struct quick_decoder *decoder, size_t count,
                         int64_t *cells) {
    uint32_t null = decoder->entry_count;

    if (null != 0) {
        for (size_t i = 0; i < count; i++) {
            uint32_t index = decoder->low[i];

            cells[i] = decoder->entries[index < null ? index : null];
        }
    } else if (!decoder->header.is_wide) {
        decoder->kernels->widen((enum qres_type)decoder->header.type,
                                decoder->low, quick_padded(count), cells);
    }
}

static void read_cells(struct quick_decoder *decoder, size_t count,
                       int64_t *cells) {
    for (size_t first = 0; first < count; first += QUICK_TILE) {
        size_t rows = quick_tile_rows(count, first);
        int64_t *to = rows % QUICK_BLOCK == 0 ? cells + first : decoder->cells;

        if (!read_tile(decoder, rows, to)) {
            return;
        }
        finish_cells(decoder, rows, to);
        if (to == decoder->cells) {
            memcpy(cells + first, to, rows * sizeof *cells);
        }
    }
}

static int is_little_endian(void) {
    const uint32_t one = 1;

    return qres_load32((const uint8_t *)&one) == 1;
}

/* Stores 32-bit samples without widening them to cells first. */
static void store_narrow(const struct quick_decoder *decoder, size_t count,
                         uint8_t *samples, size_t stride) {
    uint32_t null = decoder->entry_count;

    if (null != 0) {
        for (size_t i = 0; i < count; i++) {
            uint32_t index = decoder->low[i] < null ? decoder->low[i] : null;

            qres_store32(samples + i * stride,
                         (uint32_t)decoder->entries[index]);
        }
    } else if (stride == 4 && is_little_endian()) {
        memcpy(samples, decoder->low, 4 * count);
    } else {
        for (size_t i = 0; i < count; i++) {
            qres_store32(samples + i * stride, decoder->low[i]);
        }
    }
}

static void read_samples(struct quick_decoder *decoder, enum qres_type type,
                         size_t count, uint8_t *samples, size_t stride) {
    if (qres_type_width(type) == 8 && stride == 8 &&
        (uintptr_t)samples % 8 == 0 && is_little_endian()) {
        read_cells(decoder, count, (int64_t *)(void *)samples);
        return;
    }
    for (size_t first = 0; first < count; first += QUICK_TILE) {
        size_t rows = quick_tile_rows(count, first);

        if (!read_tile(decoder, rows, decoder->cells)) {
            return;
        }
        if (qres_type_width(type) == 4) {
            store_narrow(decoder, rows, samples + first * stride, stride);
        } else {
            finish_cells(decoder, rows, decoder->cells);
            qres_type_store(type, decoder->cells, rows,
                            samples + first * stride, stride);
        }
    }
}

/* Reads up to the first tile of the rows. */
static struct quick_decoder *open_page(const struct qres_quick *page,
                                       struct qres_reader *in) {
    struct quick_decoder *decoder = quick_align(page->work);
    enum qres_type type = (enum qres_type)page->type;
    uint32_t entry_count = quick_read_number(in, QUICK_DICTIONARY_MAX);

    QRES_ASSERT(page->count >= 1 && page->count <= QRES_ROWS_MAX);
    QRES_ASSERT(type < QRES_TYPE_BYTES);
    decoder->kernels = HAS_REFERENCE_KERNELS && page->is_scalar
                           ? &qres_quick_read_scalar
                           : qres_quick_read_kernels();
    decoder->streams.kernels = decoder->kernels;
    decoder->in = in;
    decoder->entry_count = 0;
    read_header(decoder, type);
    if (entry_count != 0) {
        read_cells(decoder, entry_count, decoder->entries);
        decoder->entries[entry_count] = decoder->header.null;
        decoder->entry_count = entry_count;
        read_header(decoder, QRES_TYPE_I32);
    }
    return decoder;
}

int qres_quick_decode(const struct qres_quick *page, struct qres_reader *in,
                      int64_t *cells, uint8_t *samples, size_t stride) {
    struct quick_decoder *decoder = open_page(page, in);

    if (samples != NULL) {
        read_samples(decoder, (enum qres_type)page->type, page->count, samples,
                     stride);
    } else {
        read_cells(decoder, page->count, cells);
    }
    (void)quick_require(in, in->position == in->size);
    return in->error;
}

int qres_quick_matches(const struct qres_quick *page, struct qres_reader *in,
                       const int64_t *cells) {
    struct quick_decoder *decoder = open_page(page, in);

    for (size_t first = 0; first < page->count; first += QUICK_TILE) {
        size_t rows = quick_tile_rows(page->count, first);

        if (!read_tile(decoder, rows, decoder->cells)) {
            return 0;
        }
        finish_cells(decoder, rows, decoder->cells);
        if (memcmp(decoder->cells, cells + first, rows * sizeof *cells) != 0) {
            return 0;
        }
    }
    return in->position == in->size;
}
