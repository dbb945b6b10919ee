/*
 * uplink_decoder.c: decodes one data frame.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 2 to 4.
 */
#include "radio_uplink_private.h"

#include "qres_uplink.h"
#include "uplink_receiver.h"

#define MARK              255
#define MARK_SIZE         3
#define REPEAT_SCALE_MIN  16
#define SCHEMA_FRAME_SIZE 5
#define AGE_MAX           65535

struct frame_reader {
    struct qres_cell body;
    size_t position;
    uint32_t low;
    uint32_t high;
    bool is_invalid;
};

struct column_model {
    uint32_t last;
    uint32_t change;
    uint32_t changes[2];
    uint32_t mean;
    unsigned count;
    unsigned repeats;
    bool is_missing;
};

static bool read_bit(struct frame_reader *reader, uint32_t chance) {
    uint32_t middle =
        reader->low + ((reader->high - reader->low) >> 12) * chance;
    uint32_t window = 0;

    for (size_t i = reader->position; i < reader->position + 4; i++) {
        window =
            window << 8 | (i < reader->body.size ? reader->body.text[i] : 0u);
    }
    if (window <= middle) {
        reader->high = middle;
    } else {
        reader->low = middle + 1;
    }
    while (reader->low >> 24 == reader->high >> 24) {
        reader->low <<= 8;
        reader->high = reader->high << 8 | 255;
        reader->position++;
    }
    reader->is_invalid |= reader->position >= reader->body.size;
    return window <= middle;
}

static uint32_t read_bits(struct frame_reader *reader, unsigned count) {
    uint32_t bits = 0;

    for (unsigned i = 0; i < count; i++) {
        bits |= (uint32_t)read_bit(reader, 2048) << i;
    }
    return bits;
}

static uint32_t read_number(struct frame_reader *reader, unsigned row,
                            unsigned width) {
    const uint8_t *chances = qres_uplink_table_(row);
    uint64_t number = 0;

    for (unsigned bucket = 0; width < 32; bucket++) {
        if (read_bit(reader, 16u * chances[bucket < 9 ? bucket : 9])) {
            number += read_bits(reader, width);
            reader->is_invalid |= number > UINT32_MAX;
            return (uint32_t)number;
        }
        number += UINT64_C(1) << width;
        width += bucket >= 5;
    }
    reader->is_invalid = true;
    return 0;
}

/* Rounds down; 0 for 0. */
static unsigned floor_log2(uint32_t value) {
    unsigned log = 0;

    while (value >> log > 1) {
        log++;
    }
    return log;
}

static unsigned select_scale(const struct uplink_prior *prior,
                             struct column_model *model) {
    uint32_t mean = model->mean < 2 ? 2 : model->mean;
    unsigned log = floor_log2(mean >> 1);
    unsigned scale =
        (unsigned)(model->count == 0 ? prior->reach : prior->scale);

    if (model->count >= 2) {
        return 2 * (log + 1) + (mean >> log & 1);
    }
    model->mean = (5 + 2 * (scale & 1)) << (scale >> 1) >> 2;
    return scale;
}

/* Returns the change. `sum` is its prediction in 1,024ths, plus one half. */
static uint32_t read_residual(struct frame_reader *reader,
                              struct column_model *model, unsigned scale,
                              uint32_t sum) {
    static const uint8_t rates[] = {0, 10, 7, 6, 5, 4, 4, 3};
    uint32_t rate = rates[model->count < 7 ? model->count : 7];
    unsigned width = scale < 10 ? 0 : scale / 2 - 5;
    unsigned row = scale < 3 ? 0 : scale - 2 * width - 3;
    uint32_t code =
        read_number(reader, model->count < 2 ? row : 9 + row, width);
    uint32_t residual = (code >> 1) ^ (0 - (code & 1));

    model->mean = (model->mean * (16 - rate) >> 4) +
                  (code < 1u << 24 ? code : 1u << 24) * rate;
    return ((sum ^ 0x80000000u) >> 10) - 0x200000 +
           ((sum & 512) != 0 ? 0 - residual : residual);
}

static uint32_t read_change(struct frame_reader *reader,
                            struct column_model *model, unsigned scale,
                            uint32_t sum) {
    const uint8_t *chances = qres_uplink_table_(QRES_UPLINK_REPEAT_ROW_);
    bool can_repeat = model->count != 0 && scale >= REPEAT_SCALE_MIN;
    uint32_t change;

    if (can_repeat && read_bit(reader, 16u * chances[model->repeats])) {
        model->repeats += model->repeats < 9;
        return 0;
    }
    model->repeats = 0;
    change = read_residual(reader, model, scale, sum);
    reader->is_invalid |= can_repeat && change == 0;
    return change;
}

static int32_t to_signed(uint32_t value) {
    return value <= INT32_MAX ? (int32_t)value : -(int32_t)~value - 1;
}

static int32_t read_cell(struct frame_reader *reader,
                         const struct uplink_prior *prior,
                         struct column_model *models, size_t column) {
    struct column_model *model = &models[column];
    const struct column_model *other = &models[prior->other];
    uint32_t sum = 512 + (uint32_t)prior->weights[0] * model->changes[0] +
                   (uint32_t)prior->weights[1] * model->changes[1];

    model->is_missing = read_bit(reader, model->is_missing ? 3840 : 8);
    if (model->is_missing) {
        return UPLINK_MISSING;
    }
    if (column != 0 && other->count == model->count + 1) {
        sum += (uint32_t)prior->other_weight * other->change;
    }
    model->change = read_change(reader, model, select_scale(prior, model), sum);
    model->last += model->change;
    if (model->count++ != 0) {
        model->changes[1] = model->changes[0];
        model->changes[0] = model->change;
    }
    reader->is_invalid |= to_signed(model->last) == UPLINK_MISSING;
    return to_signed(model->last);
}

static void read_rows(struct frame_reader *reader,
                      const struct uplink_schema *schema,
                      struct uplink_rows *rows) {
    struct column_model models[UPLINK_COLUMN_COUNT_MAX] = {0};
    int32_t *value = rows->values;
    bool is_last = false;

    for (size_t i = 0; i < schema->column_count; i++) {
        models[i].last = (uint32_t)schema->columns[i].prior.centre;
    }
    for (rows->count = 0; !is_last && !reader->is_invalid;) {
        for (size_t i = 0; i < schema->column_count; i++) {
            *value++ = read_cell(reader, &schema->columns[i].prior, models, i);
        }
        is_last = read_bit(reader, ++rows->count < 32 ? 256 : 64);
        reader->is_invalid |= !is_last && rows->count == UPLINK_ROW_COUNT_MAX;
    }
}

static void read_trailer(struct frame_reader *reader, bool is_marked,
                         struct uplink_rows *rows) {
    unsigned bits = is_marked ? 24 : floor_log2((uint32_t)rows->count);
    uint32_t high;

    rows->age = read_number(reader, QRES_UPLINK_PLAIN_ROW_, 0);
    high = is_marked ? read_number(reader, QRES_UPLINK_PLAIN_ROW_, 0)
                     : read_bits(reader, bits);
    rows->number |= high << 8;
    rows->number_bits = 8 + bits;
    reader->is_invalid |=
        rows->age > AGE_MAX || high >> 24 != 0 ||
        reader->position + 1 != reader->body.size ||
        reader->body.text[reader->position] != (reader->low >> 24) + 1;
}

unsigned uplink_sequence_count(const struct uplink_schema *schema) {
    unsigned cycle = UPLINK_SUM_COUNT * (schema->group + 1u);

    return 256 / cycle * cycle;
}

bool uplink_is_parity(const struct uplink_schema *schema,
                      struct qres_cell frame) {
    return schema->group != 0 && frame.size >= 3 &&
           frame.text[0] == schema->check &&
           frame.text[1] < uplink_sequence_count(schema) &&
           frame.text[1] % (schema->group + 1) == schema->group;
}

bool uplink_is_schema_frame(struct qres_cell frame, uint32_t *hash) {
    if (frame.size != SCHEMA_FRAME_SIZE || frame.text[0] != 0) {
        return false;
    }
    *hash = qres_load32(frame.text + 1);
    return true;
}

int uplink_decode(const struct uplink_schema *schema, struct qres_cell frame,
                  struct uplink_rows *rows) {
    size_t header_size = schema->group != 0 ? 3 : 2;
    struct frame_reader reader = {.high = 0xfeffffff};
    const uint8_t *mark;
    size_t start;
    uint32_t hash;

    if (frame.size <= header_size || frame.size > UPLINK_FRAME_MAX ||
        frame.text[0] != schema->check || uplink_is_parity(schema, frame) ||
        (schema->group != 0 &&
         frame.text[1] >= uplink_sequence_count(schema))) {
        return QRES_E_DATA;
    }
    mark = frame.text + header_size;
    start = header_size + (*mark == MARK ? MARK_SIZE : 0);
    if (start >= frame.size || frame.text[start] == MARK) {
        return QRES_E_DATA;
    }
    reader.body = (struct qres_cell){frame.text + start, frame.size - start};
    rows->number = frame.text[header_size - 1];
    read_rows(&reader, schema, rows);
    read_trailer(&reader, *mark == MARK, rows);
    if (reader.is_invalid || *mark != MARK) {
        return reader.is_invalid ? QRES_E_DATA : QRES_OK;
    }
    hash = uplink_hash(schema->hash, frame.text, header_size);
    hash = uplink_hash(hash, reader.body.text, reader.body.size);
    hash = hash >> 16 ^ qres_load16(mark + 1);
    return hash <= schema->splits ? QRES_OK : QRES_E_CHECKSUM;
}
