/*
 * shape_pack.c: a shape as bytes, checked on the way in.
 *
 * Module: text/shape. Spec: spec/table.md 3.4.
 *
 *   u8 kind | type << 4
 *   u8 plus | comma << 1 | absent << 2 | affixes << 3 | nudged << 4
 *   [absent]  u8 size, missing text
 *   [affixes] u8 size, prefix, u8 size, suffix
 *   [dressed] u8 pad | quoted << 2 | print << 3, u8 width, mark, digits
 *   and the numbers of the kind
 */
#include <float.h>
#include <string.h>

#include "number_format.h"
#include "qres/bits.h"
#include "text_time.h"

#define EXPONENT_LIMIT 40 /* of the plain notation: 0.00...01 */
#define LAYOUT_WRITTEN 4  /* one field of a time, which there never is */

static void put_affix(struct qres_writer *writer,
                      const struct qres_affix *affix) {
    qres_writer_u8(writer, affix->size);
    qres_writer_bytes(writer, affix->text, affix->size);
}

static void put_notation(struct qres_writer *writer,
                         const struct qres_notation *notation) {
    qres_writer_u8(writer, (uint8_t)(notation->low + EXPONENT_LIMIT));
    qres_writer_u8(writer, (uint8_t)notation->high);
    qres_writer_u8(writer, (uint8_t)(notation->exponent |
                                     (unsigned)notation->upper << 3 |
                                     (unsigned)notation->plus << 4 |
                                     (unsigned)notation->point << 5 |
                                     (unsigned)notation->keep << 6));
}

static void put_layout(struct qres_writer *writer,
                       const struct qres_layout *layout) {
    qres_writer_u8(writer,
                   (uint8_t)(layout->order | layout->fields << 2 |
                             layout->lone_day << 4 | layout->lone_month << 5 |
                             layout->lone_hour << 6));
    qres_writer_u8(writer, layout->date_mark);
    qres_writer_u8(writer, layout->join);
    qres_writer_u8(writer, layout->time_mark);
}

static void put_written(struct qres_writer *writer, const char *format) {
    qres_writer_u8(writer, LAYOUT_WRITTEN);
    qres_writer_u8(writer, (uint8_t)strlen(format));
    qres_writer_bytes(writer, (const uint8_t *)format, strlen(format));
}

static void put_dress(struct qres_writer *writer,
                      const struct qres_dress *dress) {
    qres_writer_u8(
        writer, (uint8_t)(dress->pad | dress->quoted << 2 | dress->print << 3));
    qres_writer_u8(writer, dress->width);
    qres_writer_u8(writer, dress->mark);
    qres_writer_u8(writer, dress->digits);
}

static void put_kind(struct qres_writer *writer,
                     const struct qres_shape *shape) {
    if (shape->kind >= QRES_SHAPE_WORDS) {
        return;
    }
    qres_writer_u8(writer, shape->scale);
    if (shape->kind == QRES_SHAPE_TIME && shape->written[0] != '\0') {
        put_written(writer, shape->written);
    } else if (shape->kind == QRES_SHAPE_TIME) {
        put_layout(writer, &shape->layout);
    } else {
        qres_writer_u8(writer, shape->least);
        qres_writer_u8(writer, shape->width);
        if (shape->kind != QRES_SHAPE_DECIMAL) {
            qres_writer_u8(writer, shape->digits);
        }
    }
    if (shape->kind >= QRES_SHAPE_TIME) {
        qres_writer_varint(writer, shape->unit);
        qres_writer_varint(writer, shape->phase);
    } else if (shape->kind != QRES_SHAPE_DECIMAL || shape->nudged) {
        put_notation(writer, &shape->notation);
    }
}

int qres_shape_pack(const struct qres_shape *shape, struct qres_buffer *out) {
    uint8_t bytes[QRES_SHAPE_PACK_MAX];
    struct qres_writer writer;
    bool affixes = shape->prefix.size + shape->suffix.size != 0;
    bool dressed = !qres_dress_is_plain(&shape->dress);

    qres_writer_init(&writer, bytes, sizeof bytes);
    qres_writer_u8(&writer, (uint8_t)(shape->kind | shape->type << 4));
    qres_writer_u8(&writer, (uint8_t)(shape->plus | shape->comma << 1 |
                                      shape->absent << 2 | affixes << 3 |
                                      shape->nudged << 4 |
                                      (shape->bound > 0) << 5 | dressed << 6));
    if (shape->absent) {
        put_affix(&writer, &shape->missing);
    }
    if (affixes) {
        put_affix(&writer, &shape->prefix);
        put_affix(&writer, &shape->suffix);
    }
    if (dressed) {
        put_dress(&writer, &shape->dress);
    }
    put_kind(&writer, shape);
    if (shape->bound > 0) {
        uint8_t bound[8];
        uint64_t bits;

        memcpy(&bits, &shape->bound, sizeof bits);
        qres_store64(bound, bits);
        qres_writer_bytes(&writer, bound, sizeof bound);
    }
    return writer.error != QRES_OK
               ? writer.error
               : qres_buffer_put(out, bytes, writer.position);
}

static void get_affix(struct qres_reader *reader, struct qres_affix *affix) {
    const uint8_t *text;

    affix->size = qres_reader_u8(reader);
    if (affix->size > QRES_SHAPE_AFFIX_MAX) {
        affix->size = 0;
        reader->error = QRES_E_DATA;
        return;
    }
    text = qres_reader_bytes(reader, affix->size);
    if (text != NULL) {
        memcpy(affix->text, text, affix->size);
    }
}

static void get_notation(struct qres_reader *reader,
                         struct qres_notation *notation) {
    uint8_t flags;

    notation->low = (int16_t)(qres_reader_u8(reader) - EXPONENT_LIMIT);
    notation->high = qres_reader_u8(reader);
    flags = qres_reader_u8(reader);
    notation->exponent = flags & 7u;
    notation->upper = (flags >> 3 & 1u) != 0;
    notation->plus = (flags >> 4 & 1u) != 0;
    notation->point = (flags >> 5 & 1u) != 0;
    notation->keep = (flags >> 6 & 1u) != 0;
    if (notation->low > 0 || notation->high > EXPONENT_LIMIT ||
        notation->exponent < 1 || notation->exponent > 4 || flags >> 7 != 0) {
        reader->error = QRES_E_DATA;
    }
}

/* Spells at most a cell, and means a time. */
static void get_written(struct qres_reader *reader, struct qres_shape *shape) {
    uint8_t size = qres_reader_u8(reader);
    const uint8_t *text =
        size < sizeof shape->written ? qres_reader_bytes(reader, size) : NULL;

    if (text != NULL) {
        memcpy(shape->written, text, size);
    }
    if (text == NULL || strlen(shape->written) != size ||
        !qres_written_check(shape->written)) {
        reader->error = reader->error != QRES_OK ? reader->error : QRES_E_DATA;
        return;
    }
    shape->layout.order = qres_written_order(shape->written);
}

/* A mark is no digit, no sign and none of the decimal marks in use. */
static void get_dress(struct qres_reader *reader, struct qres_shape *shape) {
    struct qres_dress *dress = &shape->dress;
    uint8_t flags = qres_reader_u8(reader);

    dress->pad = flags & 3u;
    dress->quoted = (flags >> 2 & 1u) != 0;
    dress->print = flags >> 3 & 3u;
    dress->width = qres_reader_u8(reader);
    dress->mark = qres_reader_u8(reader);
    dress->digits = qres_reader_u8(reader);
    if (flags >> 5 != 0 || qres_dress_is_plain(dress) ||
        dress->width > QRES_DRESS_WIDTH_MAX || dress->digits > QRES_PRINT_MAX ||
        shape->kind > QRES_SHAPE_EPOCH || shape->kind == QRES_SHAPE_TIME ||
        (dress->print != QRES_PRINT_NONE && shape->type == QRES_TYPE_I64)) {
        reader->error = QRES_E_DATA;
    }
}

static void get_layout(struct qres_reader *reader, struct qres_shape *shape) {
    struct qres_layout *layout = &shape->layout;
    uint8_t flags = qres_reader_u8(reader);

    if (flags == LAYOUT_WRITTEN) {
        get_written(reader, shape);
        return;
    }
    layout->order = flags & 3u;
    layout->fields = flags >> 2 & 3u;
    layout->lone_day = (flags >> 4 & 1u) != 0;
    layout->lone_month = (flags >> 5 & 1u) != 0;
    layout->lone_hour = (flags >> 6 & 1u) != 0;
    layout->date_mark = qres_reader_u8(reader);
    layout->join = qres_reader_u8(reader);
    layout->time_mark = qres_reader_u8(reader);
    if (flags >> 7 != 0 || layout->fields == 1 ||
        (layout->fields == 0 && layout->order == QRES_ORDER_NONE)) {
        reader->error = QRES_E_DATA;
    }
}

static void get_kind(struct qres_reader *reader, struct qres_shape *shape) {
    bool good = true;

    if (shape->kind >= QRES_SHAPE_WORDS) {
        return;
    }
    shape->scale = qres_reader_u8(reader);
    if (shape->kind == QRES_SHAPE_TIME) {
        get_layout(reader, shape);
        good = shape->scale <=
               (shape->layout.fields == 3 || shape->written[0] != '\0' ? 9 : 0);
    } else {
        shape->least = qres_reader_u8(reader);
        shape->width = qres_reader_u8(reader);
        if (shape->kind != QRES_SHAPE_DECIMAL) {
            shape->digits = qres_reader_u8(reader);
        }
        good = shape->scale <= 18 && shape->least <= 18 && shape->width <= 19;
    }
    if (shape->kind == QRES_SHAPE_EPOCH && shape->nudged) {
        shape->notation = (struct qres_notation){
            .low = -EXPONENT_LIMIT, .high = EXPONENT_LIMIT, .exponent = 1};
    }
    if (shape->kind >= QRES_SHAPE_TIME) {
        shape->unit = qres_reader_varint(reader);
        shape->phase = qres_reader_varint(reader);
        good = good && shape->unit >= 1 && shape->unit <= QRES_SHAPE_UNIT_MAX &&
               shape->phase < shape->unit && shape->digits <= 9;
    } else if (shape->kind != QRES_SHAPE_DECIMAL || shape->nudged) {
        get_notation(reader, &shape->notation);
        good = good && (shape->kind == QRES_SHAPE_DECIMAL ||
                        (shape->digits >= 1 && shape->digits <= 19));
    }
    if (!good) {
        reader->error = QRES_E_DATA;
    }
}

static void get_bound(struct qres_reader *reader, struct qres_shape *shape) {
    const uint8_t *bytes = qres_reader_bytes(reader, 8);
    uint64_t bits = bytes != NULL ? qres_load64(bytes) : 0;

    memcpy(&shape->bound, &bits, sizeof bits);
    if (reader->error == QRES_OK &&
        !(shape->bound > 0 && shape->bound <= DBL_MAX)) {
        shape->bound = 0;
        reader->error = QRES_E_DATA;
    }
}

/* The types a kind can have, one bit each. */
static bool type_fits(uint8_t kind, uint8_t type) {
    static const uint16_t types[QRES_SHAPE_KINDS] = {
        1u << QRES_TYPE_I64,
        1u << QRES_TYPE_I64 | 1u << QRES_TYPE_F32 | 1u << QRES_TYPE_F64,
        1u << QRES_TYPE_I64 | 1u << QRES_TYPE_F32 | 1u << QRES_TYPE_F64,
        1u << QRES_TYPE_F32,
        1u << QRES_TYPE_F64,
        1u << QRES_TYPE_F32,
        1u << QRES_TYPE_I64,
        1u << QRES_TYPE_I64,
        1u << QRES_TYPE_I64,
        1u << QRES_TYPE_BYTES};

    return kind < QRES_SHAPE_KINDS && type < QRES_TYPE_COUNT &&
           (types[kind] >> type & 1u) != 0;
}

/* No encoder nudges times any more, but there are files with such. */
static bool can_nudge(const struct qres_shape *shape) {
    return shape->kind == QRES_SHAPE_DECIMAL ||
           shape->kind == QRES_SHAPE_WIDENED || shape->kind == QRES_SHAPE_EPOCH;
}

int qres_shape_unpack(struct qres_shape *shape, const uint8_t *data,
                      size_t size) {
    struct qres_shape found;
    struct qres_reader reader;
    uint8_t byte;
    uint8_t flags;

    memset(&found, 0, sizeof found);
    qres_reader_init(&reader, data, size);
    byte = qres_reader_u8(&reader);
    flags = qres_reader_u8(&reader);
    found.kind = byte & 15u;
    found.type = byte >> 4;
    found.plus = (flags & 1u) != 0;
    found.comma = (flags >> 1 & 1u) != 0;
    found.absent = (flags >> 2 & 1u) != 0;
    found.nudged = (flags >> 4 & 1u) != 0;
    if (reader.error == QRES_OK &&
        (!type_fits(found.kind, found.type) || flags >> 7 != 0 ||
         (found.nudged && !can_nudge(&found)))) {
        return QRES_E_DATA;
    }
    if (found.absent) {
        get_affix(&reader, &found.missing);
    }
    if ((flags >> 3 & 1u) != 0) {
        get_affix(&reader, &found.prefix);
        get_affix(&reader, &found.suffix);
    }
    if ((flags >> 6 & 1u) != 0) {
        get_dress(&reader, &found);
    }
    get_kind(&reader, &found);
    if ((flags >> 5 & 1u) != 0) {
        get_bound(&reader, &found);
    }
    if (reader.error != QRES_OK) {
        return reader.error;
    }
    if (reader.position != size) {
        return QRES_E_DATA;
    }
    *shape = found;
    return QRES_OK;
}
