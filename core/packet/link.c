/*
 * link.c: what both ends of a link know before the first packet.
 *
 * Room: packet. Spec: spec/format.md 8.1, 8.2.
 */
#include "channel.h"
#include "qres/hash.h"

#include <string.h>

#define LINK_LEVEL_MASK 0x0f
#define LINK_BARE       0x10
#define LINK_KNOWN      0x1f

#define START_WEIGHTS 0x01
#define START_ODDS    0x02
#define START_SMOOTH  0x04
#define START_TAPS    0x08
#define START_SERIES  0x10
#define START_KNOWN   0x1f

#define FORM_ORDER  0x1f
#define FORM_LEVELS 0x20

#define SERIES_DIGITS   0x0f
#define SERIES_STANDARD 0x10

#define WEIGHT_FRACTION_BITS 16
#define POWER_MAX            ((uint64_t)1 << 42)

static int has_weights(const struct qres_start *start) {
    int32_t all = 0;

    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        all |= start->weights[i];
    }
    return all != 0;
}

/* Q16.16 as one block of BFP-16, with the count known. */
static int put_block(const int32_t *numbers, unsigned count,
                     struct qres_writer *out) {
    uint8_t bytes[QRES_BFP_SIZE(QRES_LAG_COUNT)];
    int64_t values[QRES_LAG_COUNT];
    struct qres_bfp block;

    QRES_ASSERT(count >= 1 && count <= QRES_LAG_COUNT);
    _Static_assert(QRES_TAP_COUNT_MAX <= QRES_LAG_COUNT, "taps fit");
    for (unsigned i = 0; i < count; i++) {
        values[i] = numbers[i];
    }
    if (qres_bfp_encode(&block, values, count, WEIGHT_FRACTION_BITS) !=
        QRES_OK) {
        return QRES_E_ARG;
    }
    qres_bfp_pack(&block, bytes);
    qres_writer_bytes(out, bytes, QRES_BFP_SIZE(count));
    return out->error;
}

/* Weights as decoded; outside -8 .. 8 they are refused. */
static int unpack_weights(struct qres_start *start, struct qres_reader *in) {
    const uint8_t *bytes = qres_reader_bytes(in, QRES_BFP_SIZE(QRES_LAG_COUNT));
    int64_t values[QRES_LAG_COUNT];
    struct qres_bfp block;
    int error;

    if (bytes == NULL) {
        return in->error;
    }
    error = qres_bfp_unpack(&block, QRES_LAG_COUNT, bytes);
    if (error == QRES_OK) {
        error = qres_bfp_decode(&block, WEIGHT_FRACTION_BITS, values);
    }
    for (unsigned i = 0; error == QRES_OK && i < QRES_LAG_COUNT; i++) {
        if (values[i] < -QRES_WEIGHT_MAX || values[i] >= QRES_WEIGHT_MAX) {
            error = QRES_E_DATA;
        } else {
            start->weights[i] = (int32_t)values[i];
        }
    }
    return error == QRES_OK ? QRES_OK : QRES_E_DATA;
}

/* What a column of real numbers needs. */
static void pack_smooth(const struct qres_start *start,
                        struct qres_writer *out) {
    QRES_ASSERT(start->order <= QRES_LAG_COUNT && start->top != 0);
    qres_writer_u8(out,
                   (uint8_t)(start->order | (start->levels ? FORM_LEVELS : 0)));
    qres_writer_varint(out, start->top);
    if (start->order != 0) {
        qres_writer_u8(out, (uint8_t)qres_spread_pack(start->step));
        qres_writer_u8(out, start->shift);
    }
    for (unsigned i = 0; i < start->order; i++) {
        qres_writer_varint(out, qres_zigzag(start->coefficients[i]));
    }
}

static int has_taps(const struct qres_start *start) {
    int32_t all = 0;

    for (unsigned i = 0; i < QRES_TAP_COUNT_MAX; i++) {
        all |= start->taps[i];
    }
    return all != 0;
}

static void pack_series(const struct qres_series_form *form,
                        struct qres_writer *out) {
    unsigned is_standard = form->kind == QRES_SEGMENT_STANDARD;

    QRES_ASSERT(form->digits <= SERIES_DIGITS);
    qres_writer_u8(
        out, (uint8_t)(form->digits | (is_standard ? SERIES_STANDARD : 0)));
    qres_writer_varint(out, form->length);
}

static int pack_start(const struct qres_start *start, unsigned references,
                      struct qres_writer *out) {
    unsigned head = has_weights(start) ? START_WEIGHTS : 0;

    head |= start->odds_size != 0 ? START_ODDS : 0;
    head |= start->top != 0 ? START_SMOOTH : 0;
    head |= has_taps(start) ? START_TAPS : 0;
    head |= start->series.length != 0 ? START_SERIES : 0;
    qres_writer_u8(out, (uint8_t)head);
    qres_writer_u8(out, start->scale);
    qres_writer_varint(out, qres_zigzag(start->center));
    qres_writer_u8(out, (uint8_t)qres_spread_pack(start->reach));
    qres_writer_u8(out, (uint8_t)qres_spread_pack(start->spread));
    if (head & START_SMOOTH) {
        pack_smooth(start, out);
    }
    if (head & START_SERIES) {
        pack_series(&start->series, out);
    }
    if (head & START_WEIGHTS) {
        int error = put_block(start->weights, QRES_LAG_COUNT, out);

        if (error != QRES_OK) {
            return error;
        }
    }
    if (head & START_TAPS) {
        int error;

        qres_writer_u8(out, (uint8_t)qres_spread_pack(start->power));
        error = put_block(start->taps, references, out);
        if (error != QRES_OK) {
            return error;
        }
    }
    if (head & START_ODDS) {
        qres_writer_varint(out, start->odds_size);
        qres_writer_bytes(out, start->odds, start->odds_size);
    }
    return out->error;
}

static int unpack_spread(struct qres_reader *in, unsigned max,
                         uint64_t *spread) {
    unsigned code = qres_reader_u8(in);

    if (in->error != QRES_OK || code > max) {
        return in->error != QRES_OK ? in->error : QRES_E_DATA;
    }
    *spread = qres_spread_unpack(code);
    return QRES_OK;
}

static int unpack_odds(struct qres_start *start, struct qres_reader *in) {
    size_t size = qres_reader_size(in, QRES_ODDS_MAX);

    start->odds = qres_reader_bytes(in, size);
    start->odds_size = (uint32_t)size;
    if (in->error != QRES_OK || size == 0) {
        return in->error != QRES_OK ? in->error : QRES_E_DATA;
    }
    return qres_odds_unpack(NULL, start->odds, size);
}

static int unpack_smooth(struct qres_start *start, struct qres_reader *in) {
    unsigned form = qres_reader_u8(in);
    uint64_t top = qres_reader_varint(in);
    int error = in->error;

    if (error != QRES_OK || form & ~(unsigned)(FORM_ORDER | FORM_LEVELS) ||
        top == 0 || top > UINT16_MAX || form == FORM_LEVELS ||
        (form & FORM_ORDER) > QRES_LAG_COUNT) {
        return error != QRES_OK ? error : QRES_E_DATA;
    }
    start->order = form & FORM_ORDER;
    start->levels = (form & FORM_LEVELS) != 0;
    start->top = (uint16_t)top;
    if (start->order != 0) {
        error = unpack_spread(in, SPREAD_CODE_MAX, &start->step);
        start->shift = qres_reader_u8(in);
    }
    for (unsigned i = 0; i < start->order; i++) {
        int64_t c = qres_unzigzag(qres_reader_varint(in));

        if (qres_abs64(c) >> 57 != 0) {
            return QRES_E_DATA;
        }
        start->coefficients[i] = c;
    }
    return error != QRES_OK ? error : in->error;
}

static int unpack_series(struct qres_series_form *form,
                         struct qres_reader *in) {
    unsigned head = qres_reader_u8(in);

    form->length = (uint32_t)qres_reader_size(in, QRES_ROWS_MAX);
    form->digits = head & SERIES_DIGITS;
    form->kind =
        head & SERIES_STANDARD ? QRES_SEGMENT_STANDARD : QRES_SEGMENT_SAMPLE;
    if (in->error != QRES_OK) {
        return in->error;
    }
    return head & ~(unsigned)(SERIES_DIGITS | SERIES_STANDARD) ||
                   form->length == 0
               ? QRES_E_DATA
               : QRES_OK;
}

static int unpack_taps(struct qres_start *start, unsigned count,
                       struct qres_reader *in) {
    int error = unpack_spread(in, SPREAD_CODE_MAX, &start->power);
    const uint8_t *bytes = qres_reader_bytes(in, QRES_BFP_SIZE(count));
    int64_t values[QRES_TAP_COUNT_MAX];
    struct qres_bfp block;

    QRES_ASSERT(count <= QRES_REFERENCES_MAX);
    if (error != QRES_OK || bytes == NULL || count == 0) {
        return error != QRES_OK ? error : count == 0 ? QRES_E_DATA : in->error;
    }
    if (start->power > POWER_MAX ||
        qres_bfp_unpack(&block, count, bytes) != QRES_OK ||
        qres_bfp_decode(&block, WEIGHT_FRACTION_BITS, values) != QRES_OK) {
        return QRES_E_DATA;
    }
    for (unsigned i = 0; i < count; i++) {
        if (values[i] < -QRES_TAP_MAX || values[i] > QRES_TAP_MAX) {
            return QRES_E_DATA;
        }
        start->taps[i] = (int32_t)values[i];
    }
    return has_taps(start) ? QRES_OK : QRES_E_DATA;
}

static int unpack_start(struct qres_start *start, unsigned references,
                        struct qres_reader *in) {
    unsigned head = qres_reader_u8(in);
    int error;

    memset(start, 0, sizeof *start);
    start->scale = qres_reader_u8(in);
    start->center = qres_unzigzag(qres_reader_varint(in));
    if (in->error != QRES_OK) {
        return in->error;
    }
    if (head & ~(unsigned)START_KNOWN) {
        return QRES_E_VERSION;
    }
    if (start->scale > QRES_SCALE_MAX) {
        return QRES_E_DATA;
    }
    error = unpack_spread(in, SPREAD_CODE_MAX, &start->reach);
    if (error == QRES_OK) {
        error = unpack_spread(in, SPREAD_START_MAX, &start->spread);
    }
    if (error == QRES_OK && head & START_SMOOTH) {
        error = unpack_smooth(start, in);
    }
    if (error == QRES_OK && head & START_SERIES) {
        error = unpack_series(&start->series, in);
    }
    if (error == QRES_OK && head & START_WEIGHTS) {
        error = unpack_weights(start, in);
        if (error == QRES_OK && !has_weights(start)) {
            error = QRES_E_DATA;
        }
    }
    if (error == QRES_OK && head & START_TAPS) {
        error = unpack_taps(start, references, in);
    }
    if (error == QRES_OK && head & START_ODDS) {
        error = unpack_odds(start, in);
    }
    return error;
}

/* Those of the columns, then those of the k of their series. */
static int pack_starts(const struct qres_link *link, struct qres_writer *out) {
    const struct qres_schema *schema = link->schema;
    const struct qres_start *of_k = link->starts + schema->column_count;
    int error = QRES_OK;

    for (uint32_t i = 0; error == QRES_OK && i < schema->column_count; i++) {
        error = pack_start(&link->starts[i], schema->columns[i].reference_count,
                           out);
    }
    for (uint32_t i = 0; error == QRES_OK && i < schema->column_count; i++) {
        if (link->starts[i].series.length != 0) {
            error = pack_start(of_k++, 0, out);
        }
    }
    return error;
}

int qres_link_pack(struct qres_link *link, uint8_t *payload, size_t size,
                   size_t *written) {
    const struct qres_schema *schema = link->schema;
    struct qres_writer out;
    size_t schema_size;
    int error = qres_schema_pack(schema, payload, size, &schema_size);

    if (error != QRES_OK) {
        return error;
    }
    /* The schema's size comes before it. */
    qres_writer_init(&out, payload, size);
    qres_writer_varint(&out, schema_size);
    if (out.error != QRES_OK || schema_size > size - out.position) {
        return QRES_E_SPACE;
    }
    /* NOLINTNEXTLINE(clang-analyzer-deadcode.DeadStores): checked above */
    error = qres_schema_pack(schema, payload + out.position,
                             size - out.position, &schema_size);
    out.position += schema_size;
    qres_writer_u8(&out, (uint8_t)(link->level | (link->bare ? LINK_BARE : 0)));
    qres_writer_varint(&out, link->rows);
    error = pack_starts(link, &out);
    if (error == QRES_OK) {
        link->digest = qres_crc16(0, payload, out.position);
        *written = out.position;
    }
    return error;
}

static int unpack_head(struct qres_link *link, struct qres_reader *in) {
    unsigned head = qres_reader_u8(in);

    link->rows = (uint32_t)qres_reader_size(in, QRES_ROWS_MAX);
    link->level = head & LINK_LEVEL_MASK;
    link->bare = (head & LINK_BARE) != 0;
    if (in->error != QRES_OK || link->rows == 0) {
        return in->error != QRES_OK ? in->error : QRES_E_DATA;
    }
    return head & ~(unsigned)LINK_KNOWN || link->level > QRES_LEVEL_EDGE
               ? QRES_E_VERSION
               : QRES_OK;
}

int qres_link_measure(const uint8_t *payload, size_t size, size_t *column_count,
                      size_t *alphabet_count) {
    struct qres_link link;
    struct qres_reader in;
    const uint8_t *schema;
    size_t schema_size;
    int error;

    qres_reader_init(&in, payload, size);
    schema_size = qres_reader_size(&in, UINT32_MAX);
    schema = qres_reader_bytes(&in, schema_size);
    if (schema == NULL) {
        return in.error;
    }
    error = unpack_head(&link, &in);
    if (error == QRES_OK) {
        error = qres_schema_measure(schema, schema_size, column_count,
                                    alphabet_count);
    }
    return error;
}

static int unpack_starts(const struct qres_link *link,
                         struct qres_start *starts, struct qres_reader *in) {
    const struct qres_schema *schema = link->schema;
    struct qres_start *of_k = starts + schema->column_count;
    int error = QRES_OK;

    for (uint32_t i = 0; error == QRES_OK && i < schema->column_count; i++) {
        const struct qres_column *column = &schema->columns[i];

        error = column->type < QRES_TYPE_BYTES
                    ? unpack_start(&starts[i], column->reference_count, in)
                    : QRES_E_DATA;
        if (error == QRES_OK && starts[i].series.length != 0 &&
            !qres_packet_knows_series(link)) {
            error = QRES_E_VERSION;
        }
        if (error == QRES_OK &&
            (!qres_packet_start_fits(link, i) ||
             (starts[i].series.length != 0 && !link->ears->fits(link, i)))) {
            error = QRES_E_DATA;
        }
    }
    for (uint32_t i = 0; error == QRES_OK && i < schema->column_count; i++) {
        if (starts[i].series.length != 0) {
            error = unpack_start(of_k, 0, in);
            if (error == QRES_OK && (of_k->top != 0 || of_k->center != 0 ||
                                     of_k->series.length != 0)) {
                error = QRES_E_DATA;
            }
            of_k++;
        }
    }
    return error;
}

int qres_link_unpack(struct qres_link *link,
                     const struct qres_link_space *space,
                     const uint8_t *payload, size_t size) {
    struct qres_link found = {0};
    struct qres_reader in;
    const uint8_t *schema;
    size_t schema_size;
    int error;

    qres_reader_init(&in, payload, size);
    schema_size = qres_reader_size(&in, UINT32_MAX);
    schema = qres_reader_bytes(&in, schema_size);
    if (schema == NULL) {
        return in.error;
    }
    error =
        qres_schema_unpack(space->schema, &space->columns, schema, schema_size);
    if (error == QRES_OK) {
        error = unpack_head(&found, &in);
    }
    found.schema = space->schema;
    found.starts = space->starts;
    found.ears = space->ears;
    if (error == QRES_OK) {
        error = unpack_starts(&found, space->starts, &in);
    }
    if (error == QRES_OK && in.position != in.size) {
        error = QRES_E_DATA;
    }
    if (error == QRES_OK) {
        found.digest = qres_crc16(0, payload, size);
        *link = found;
    }
    return error;
}
