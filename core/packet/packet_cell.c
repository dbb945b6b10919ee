/*
 * packet_cell.c: one cell through the range coder or through bits.
 *
 * Room: packet. Spec: spec/format.md 8.4, 8.5.
 */
#include "channel.h"

/* The low `width` bytes of a sample to its cell. */
static int64_t widen(const struct qres_column *column, uint64_t bits) {
    enum qres_type type = (enum qres_type)column->type;
    uint8_t bytes[8];
    int64_t cell;

    qres_store64(bytes, bits);
    qres_type_load(type, bytes, qres_type_width(type), 1, &cell);
    return cell;
}

static unsigned width_of(const struct qres_column *column) {
    QRES_ASSERT(column->type < QRES_TYPE_BYTES);
    return 8 * (unsigned)qres_type_width((enum qres_type)column->type);
}

/* The bits of a sample of `width` bits. */
static uint64_t low_bits(int64_t cell, unsigned width) {
    return (uint64_t)cell & UINT64_MAX >> (64 - width);
}

static void note_special(struct qres_packet_channel *channel,
                         unsigned special) {
    QRES_ASSERT(special <= 1 && channel->specials <= 3);
    channel->specials =
        (uint8_t)(((unsigned)channel->specials << 1 | special) & 3);
}

/* ---- level 1 ---------------------------------------------------------- */

void qres_packet_range_put(struct qres_packet_state *state, uint32_t index,
                           int64_t cell, struct qres_range_encoder *out) {
    struct qres_packet_channel *channel = &state->channels[index];
    struct qres_packet_coder *coder = &state->coders[index];
    const struct qres_column *column = &state->link->schema->columns[index];
    const struct qres_start *start = &state->link->starts[index];
    struct qres_grid_hint hint;
    int64_t x = 0;
    enum packet_cell kind = qres_packet_classify(channel, column, cell, &x);
    unsigned special = kind != CELL_NORMAL;

    /* Level 1: at level 0 there are no probabilities. */
    QRES_ASSERT(index < state->link->schema->column_count);
    QRES_ASSERT(state->coders != NULL);
    qres_range_put(out, &coder->special[channel->specials], special);
    note_special(channel, special);
    if (channel->extra != NULL) {
        int64_t base = x;

        if (state->link->ears->put(state, index, special ? NULL : &base, out)) {
            return;
        }
    }
    if (special) {
        qres_range_put(out, &coder->special[SPECIAL_ESCAPE],
                       kind == CELL_ESCAPE);
        if (kind == CELL_ESCAPE) {
            qres_range_put_bits(out, (uint64_t)cell, width_of(column));
        }
        return;
    }
    hint = qres_packet_foresee(channel, start);
    if (channel->smooth != NULL) {
        qres_grid_put(&channel->smooth->grid, &coder->residual, out, x, hint);
    } else {
        qres_residual_put(&coder->residual, out,
                          qres_sub64_wrap(x, hint.prediction), hint.spread,
                          qres_model_lean(&channel->model));
    }
    if (channel->extra == NULL) {
        qres_packet_take(channel, start, x);
    } else {
        state->link->ears->take(channel, start, x);
    }
}

int qres_packet_range_get(struct qres_packet_state *state, uint32_t index,
                          struct qres_range_decoder *in, int64_t *cell) {
    struct qres_packet_channel *channel = &state->channels[index];
    struct qres_packet_coder *coder = &state->coders[index];
    const struct qres_column *column = &state->link->schema->columns[index];
    const struct qres_start *start = &state->link->starts[index];
    unsigned special = qres_range_get(in, &coder->special[channel->specials]);
    struct qres_grid_hint hint;
    int64_t x;

    QRES_ASSERT(index < state->link->schema->column_count);
    QRES_ASSERT(state->coders != NULL);
    note_special(channel, special);
    if (channel->extra != NULL) {
        int done =
            state->link->ears->get(state, index, special ? NULL : &x, in);

        /* NOLINTBEGIN(clang-analyzer-core.CallAndMessage): 1 means x is set */
        if (done != 0) {
            return done < 0 ? done
                            : qres_packet_restore(channel, column, x, cell);
            /* NOLINTEND(clang-analyzer-core.CallAndMessage): as above */
        }
    }
    if (special) {
        *cell = qres_range_get(in, &coder->special[SPECIAL_ESCAPE])
                    ? widen(column, qres_range_get_bits(in, width_of(column)))
                    : qres_front_missing((enum qres_type)column->type,
                                         &column->front);
        return QRES_OK;
    }
    hint = qres_packet_foresee(channel, start);
    if (channel->smooth == NULL) {
        x = qres_add64_wrap(
            hint.prediction,
            qres_residual_get(&coder->residual, in, hint.spread,
                              qres_model_lean(&channel->model)));
    } else if (!qres_grid_get(&channel->smooth->grid, &coder->residual, in,
                              hint, &x)) {
        return QRES_E_DATA;
    }
    if (channel->extra == NULL) {
        qres_packet_take(channel, start, x);
    } else {
        state->link->ears->take(channel, start, x);
    }
    return qres_packet_restore(channel, column, x, cell);
}

/* ---- level 0 ---------------------------------------------------------- */

/*
 * A Rice code, but 24 ones are followed by 7 bits: the length of the value,
 * which follows, or what the cell is instead. After such a special cell one
 * bit says whether the next is special too.
 */
#define LONG_BITS    7
#define LONG_MISSING 127
#define LONG_ESCAPE  126 /* one less */
#define ONES         (((uint32_t)1 << QRES_RICE_QUOTIENT_MAX) - 1)

static unsigned parameter_of(uint64_t spread) {
    unsigned k = qres_bit_length64(spread >> 4);

    return k < 63 ? k : 63;
}

static void put_long(struct qres_bit_writer *out, uint32_t code) {
    qres_bit_writer_put(out, ONES | code << QRES_RICE_QUOTIENT_MAX,
                        QRES_RICE_QUOTIENT_MAX + LONG_BITS);
}

static void put_special(const struct qres_packet_channel *channel,
                        enum packet_cell kind, struct qres_bit_writer *out) {
    unsigned is_escape = kind == CELL_ESCAPE;

    if (channel->specials & 1) {
        qres_bit_writer_put(out, 1 + 2 * is_escape, 2);
    } else {
        put_long(out, LONG_MISSING - is_escape);
    }
}

static void put_value(uint64_t value, unsigned k, struct qres_bit_writer *out) {
    unsigned length = qres_bit_length64(value);

    QRES_ASSERT(k <= 63);
    if (value >> k < QRES_RICE_QUOTIENT_MAX) {
        qres_rice_put(out, value, k);
        return;
    }
    put_long(out, length);
    qres_bit_writer_put64(out, value, length);
}

void qres_packet_rice_put(struct qres_packet_state *state, uint32_t index,
                          int64_t cell, struct qres_bit_writer *out) {
    struct qres_packet_channel *channel = &state->channels[index];
    const struct qres_column *column = &state->link->schema->columns[index];
    const struct qres_start *start = &state->link->starts[index];
    struct qres_grid_hint hint;
    int64_t x = 0;
    enum packet_cell kind = qres_packet_classify(channel, column, cell, &x);

    /* Real numbers, references and series are for level 1. */
    QRES_ASSERT(index < state->link->schema->column_count);
    QRES_ASSERT(channel->smooth == NULL && channel->extra == NULL);
    if (kind != CELL_NORMAL) {
        put_special(channel, kind, out);
        if (kind == CELL_ESCAPE) {
            qres_bit_writer_put64(out, low_bits(cell, width_of(column)),
                                  width_of(column));
        }
        note_special(channel, 1);
        return;
    }
    if (channel->specials & 1) {
        qres_bit_writer_put(out, 0, 1);
    }
    note_special(channel, 0);
    hint = qres_packet_foresee(channel, start);
    put_value(qres_zigzag(qres_sub64_wrap(x, hint.prediction)),
              parameter_of(hint.spread), out);
    qres_packet_take(channel, start, x);
}

/* The length field of the long form, or 0 where the short form stands. */
static int get_long(struct qres_bit_reader *in, unsigned *length) {
    if (in->count < 32) {
        qres_bit_reader_fill(in);
    }
    if ((in->held & ONES) != ONES) {
        return 0;
    }
    (void)qres_bit_reader_get(in, QRES_RICE_QUOTIENT_MAX);
    *length = qres_bit_reader_get(in, LONG_BITS);
    return 1;
}

static int get_value(struct qres_bit_reader *in, unsigned k, uint64_t *value,
                     enum packet_cell *kind) {
    unsigned length;

    *kind = CELL_NORMAL;
    if (!get_long(in, &length)) {
        *value = qres_rice_get(in, k);
        return QRES_OK;
    }
    if (length >= LONG_ESCAPE) {
        *kind = length == LONG_MISSING ? CELL_MISSING : CELL_ESCAPE;
        return QRES_OK;
    }
    if (length > 64) {
        return QRES_E_DATA;
    }
    *value = qres_bit_reader_get64(in, length);
    return QRES_OK;
}

int qres_packet_rice_get(struct qres_packet_state *state, uint32_t index,
                         struct qres_bit_reader *in, int64_t *cell) {
    struct qres_packet_channel *channel = &state->channels[index];
    const struct qres_column *column = &state->link->schema->columns[index];
    const struct qres_start *start = &state->link->starts[index];
    enum packet_cell kind = CELL_NORMAL;
    struct qres_grid_hint hint = qres_packet_foresee(channel, start);
    uint64_t value = 0;
    int64_t x;
    int error = QRES_OK;

    QRES_ASSERT(index < state->link->schema->column_count);
    QRES_ASSERT(channel->smooth == NULL && channel->extra == NULL);
    if (channel->specials & 1 && qres_bit_reader_get(in, 1)) {
        kind = qres_bit_reader_get(in, 1) ? CELL_ESCAPE : CELL_MISSING;
    } else {
        error = get_value(in, parameter_of(hint.spread), &value, &kind);
    }
    note_special(channel, kind != CELL_NORMAL);
    if (error != QRES_OK || in->error != QRES_OK) {
        return error != QRES_OK ? error : in->error;
    }
    if (kind == CELL_MISSING) {
        *cell =
            qres_front_missing((enum qres_type)column->type, &column->front);
        return QRES_OK;
    }
    if (kind == CELL_ESCAPE) {
        *cell = widen(column, qres_bit_reader_get64(in, width_of(column)));
        return QRES_OK;
    }
    x = qres_add64_wrap(hint.prediction, qres_unzigzag(value));
    qres_packet_take(channel, start, x);
    return qres_packet_restore(channel, column, x, cell);
}
