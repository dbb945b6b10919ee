/*
 * tokens_decode.c: decodes the leaves of pipeline pages.
 *
 * Module: transform. Spec: spec/pipeline.md 3 and 4.
 */
#include "tokens.h"

#include "scan_simd.h"

#include <string.h>

struct token_decoder {
    /* By class and state: bits to read, token << 8, first next state << 16. */
    uint32_t moves[TOKEN_CLASSES_MAX * TOKEN_STATES_MAX];
    uint32_t heads[TOKEN_COUNT];            /* the parts of a move by token */
    uint32_t refills[2 * TOKEN_STATES_MAX]; /* and by number */
    uint64_t bases[TOKEN_COUNT];
    uint64_t masks[TOKEN_COUNT];
    uint8_t widths[TOKEN_COUNT];
    uint16_t classes[ACTIVITY_END];
    struct token_table table;
    unsigned token_count;
    unsigned exact_count; /* of tokens without open bits */
    unsigned log;
    unsigned rate; /* 0: the moves already lead to the next class */
    uint16_t tokens[QRES_ROWS_MAX];
    uint8_t stream[TOKEN_STREAM_SIZE_MAX];
};

_Static_assert(sizeof(struct token_decoder) <= QRES_DIRECT_WORK_SIZE, "work");

/* Reads an exponential-Golomb code. */
static uint64_t get_code(struct qres_bit_reader *in, unsigned order) {
    unsigned length = 0;
    uint64_t high;

    while (length < 64 && qres_bit_reader_get(in, 1) != 0) {
        length++;
    }
    high = length == 0 ? 0
                       : (uint64_t)1 << (length - 1) |
                             qres_bit_reader_get64(in, length - 1);
    return high << order | qres_bit_reader_get64(in, order);
}

int qres_codes_decode(const struct tree_step *step, const uint8_t *payload,
                      const struct sequence *sequence) {
    uint64_t form = (uint64_t)step->parameters[CODE_FORM];
    struct qres_bit_reader in;

    if (form >= 128) {
        return 0;
    }
    qres_bit_reader_init(&in, payload, (size_t)step->parameters[CODE_SIZE]);
    for (size_t i = 0; i < sequence->count; i++) {
        uint64_t code = get_code(&in, (unsigned)form / 2);

        sequence->values[i] = qres_add64_wrap(
            step->parameters[CODE_ORIGIN],
            form % 2 != 0 ? qres_unzigzag(code) : qres_int64(code));
    }
    return qres_bit_reader_finish(&in) == QRES_OK;
}

/* ---- tables -------------------------------------------------------------- */

/* Returns the number of classes, or 0 if a parameter is invalid. */
static unsigned count_classes(const int64_t *parameters) {
    const int64_t *limits = parameters + TOKEN_LIMITS;
    unsigned count = 1;

    if ((uint64_t)parameters[TOKEN_PRECISION] > TOKEN_PRECISION_MAX ||
        (uint64_t)parameters[TOKEN_RATE] > TOKEN_RATE_MAX ||
        parameters[TOKEN_LOG] < TOKEN_LOG_MIN ||
        parameters[TOKEN_LOG] > TOKEN_LOG_MAX) {
        return 0;
    }
    for (int64_t last = 0; count < TOKEN_CLASSES_MAX && *limits != 0; count++) {
        if (*limits <= last || *limits >= ACTIVITY_END) {
            return 0;
        }
        last = *limits++;
    }
    return count;
}

static int read_weights(struct qres_bit_reader *in, struct token_table *table) {
    table->count = qres_bit_reader_get(in, 8) + 1;
    for (unsigned t = 0; t < table->count; t++) {
        uint64_t weight =
            (uint64_t)qres_unzigzag(get_code(in, t == 0 ? 5 : 0)) +
            (t == 0 ? 0 : table->weights[t - 1 - (t > 1)]);

        if (weight > TOKEN_WEIGHT_MAX) {
            return 0;
        }
        table->weights[t] = (uint8_t)weight;
    }
    return 1;
}

/* A token's states continue with the numbers from its slot count upwards. */
static void list_moves(struct token_decoder *decoder, uint32_t *moves) {
    struct token_table *table = &decoder->table;
    size_t states = (size_t)1 << decoder->log;

    for (uint32_t t = 0; t < table->count; t++) {
        uint32_t next_class = decoder->rate == 0 ? decoder->classes[4 * t] : 0u;

        decoder->heads[t] = t << 8 | next_class << 16;
    }
    for (size_t state = 0; state < states; state++) {
        size_t token = table->owners[state];

        moves[state] =
            decoder->heads[token] + decoder->refills[table->slots[token]++];
    }
}

/* Bits are appended to a number until it is a state again. */
static void list_refills(struct token_decoder *decoder) {
    uint32_t states = (uint32_t)1 << decoder->log;

    for (uint32_t count = 0; count <= decoder->log; count++) {
        uint32_t *refills = decoder->refills + (states >> count);

        for (uint32_t i = 0; i < states >> count; i++) {
            refills[i] = count + (i << count << 16);
        }
    }
}

static int read_tables(struct token_decoder *decoder,
                       const struct tree_step *step, unsigned class_count,
                       struct qres_bit_reader *in) {
    unsigned precision = (unsigned)step->parameters[TOKEN_PRECISION];

    decoder->log = (unsigned)step->parameters[TOKEN_LOG];
    decoder->rate =
        class_count > 1 ? (unsigned)step->parameters[TOKEN_RATE] : 0;
    decoder->token_count = 0;
    decoder->exact_count = 4u << precision;
    if (decoder->rate == 0) {
        qres_token_classes(step, TOKEN_COUNT, decoder->log, decoder->classes);
    }
    list_refills(decoder);
    for (unsigned c = 0; c < class_count; c++) {
        if (!read_weights(in, &decoder->table) ||
            !qres_token_table_build(&decoder->table, decoder->log)) {
            return 0;
        }
        list_moves(decoder, decoder->moves + (c << decoder->log));
        if (decoder->table.count > decoder->token_count) {
            decoder->token_count = decoder->table.count;
        }
    }
    if (token_width(decoder->token_count - 1, precision) > 62 - precision) {
        return 0;
    }
    if (decoder->rate != 0) {
        qres_token_classes(step, decoder->token_count, decoder->log,
                           decoder->classes);
    }
    for (unsigned t = 0; t < decoder->token_count; t++) {
        decoder->widths[t] = (uint8_t)token_width(t, precision);
        decoder->masks[t] = low_bits_of(UINT64_MAX, decoder->widths[t]);
        decoder->bases[t] =
            token_base(t, precision) + (uint64_t)step->parameters[TOKEN_CENTRE];
    }
    return qres_bit_reader_align(in) == QRES_OK;
}

/* ---- loops --------------------------------------------------------------- */

/* Returns at least 57 bits. */
TOKEN_LOOP uint64_t peek_bits(const uint8_t *stream, size_t position) {
    return qres_load64(stream + position / 8) >> position % 8;
}

struct strip {
    uint32_t state;
    uint32_t activity;
};

/* Takes bits from the low end of *bits, and adds their number to *used. */
TOKEN_LOOP uint16_t get_token(const struct token_decoder *decoder,
                              unsigned rate, struct strip *strip,
                              uint64_t *bits, uint32_t *used) {
    uint32_t move =
        decoder->moves[strip->state +
                       (rate != 0 ? decoder->classes[strip->activity] : 0u)];
    uint32_t token = move >> 8 & 255;

    strip->state = (move >> 16) + (uint32_t)low_bits_of(*bits, move & 63);
    strip->activity = next_activity(strip->activity, token, rate);
    *bits >>= move & 63;
    *used += move;
    return (uint16_t)token;
}

/* Returns the position after the tokens, or 0 if a strip does not end in state
 * 0. A constant `rate` of 0 removes the activities. */
TOKEN_LOOP size_t get_tokens(struct token_decoder *decoder, unsigned rate,
                             size_t count, size_t position) {
    struct strip strips[TOKEN_STRIPS];
    size_t length = count / TOKEN_STRIPS;
    uint16_t *tokens = decoder->tokens;
    uint64_t states = 0;

    TOKEN_UNROLL
    for (size_t s = 0; s < TOKEN_STRIPS; s++, position += decoder->log) {
        strips[s].state = (uint32_t)low_bits_of(
            peek_bits(decoder->stream, position), decoder->log);
        strips[s].activity = 0;
    }
    for (size_t i = 0; i < length; i++) {
        uint64_t bits = peek_bits(decoder->stream, position);
        uint32_t used = 0;

        TOKEN_UNROLL
        for (size_t s = 0; s < TOKEN_STRIPS; s++) {
            tokens[s * length + i] =
                get_token(decoder, rate, &strips[s], &bits, &used);
        }
        position += used & 255;
    }
    for (size_t i = TOKEN_STRIPS * length; i < count; i++) {
        uint64_t bits = peek_bits(decoder->stream, position);
        uint32_t used = 0;

        tokens[i] =
            get_token(decoder, rate, &strips[TOKEN_STRIPS - 1], &bits, &used);
        position += used & 255;
    }
    TOKEN_UNROLL
    for (size_t s = 0; s < TOKEN_STRIPS; s++) {
        states |= low_bits_of(strips[s].state, decoder->log);
    }
    return states == 0 ? position : 0;
}

/* Returns the position after the bits that some tokens leave open. */
TOKEN_LOOP size_t get_values(const struct token_decoder *decoder,
                             int64_t *values, size_t first, size_t end,
                             size_t position) {
    if (decoder->widths[decoder->token_count - 1] > 56) {
        for (size_t i = first; i < end; i++) {
            size_t token = decoder->tokens[i];
            uint64_t bits = (uint32_t)peek_bits(decoder->stream, position) |
                            peek_bits(decoder->stream, position + 32) << 32;

            values[i] = qres_int64(decoder->bases[token] +
                                   (bits & decoder->masks[token]));
            position += decoder->widths[token];
        }
        return position;
    }
    TOKEN_UNROLL
    for (size_t i = first; i < end; i++) {
        size_t token = decoder->tokens[i];

        values[i] = qres_int64(
            decoder->bases[token] +
            (peek_bits(decoder->stream, position) & decoder->masks[token]));
        position += decoder->widths[token];
    }
    return position;
}

#ifdef SCAN_SIMD
/* Small tokens are zigzag codes without open bits. Returns the values done. */
QRES_SIMD static size_t get_value_vectors(const struct token_decoder *decoder,
                                          const struct sequence *sequence,
                                          size_t *position) {
    uint32_t wide = 0x10001 * (0xffff & (0u - decoder->exact_count));
    uint64_t centre = decoder->bases[0];
    int64_t *values = sequence->values;
    size_t at = *position;
    size_t i = 0;

    for (; i + TOKEN_BLOCK <= sequence->count; i += TOKEN_BLOCK) {
        if (simd_any(simd_load(decoder->tokens + i) & wide)) {
            at = get_values(decoder, values, i, i + TOKEN_BLOCK, at);
            continue;
        }
        SIMD_UNROLL
        for (size_t j = i; j < i + TOKEN_BLOCK; j += SIMD_LANES) {
            simd_u32 tokens = simd_load_u16(decoder->tokens + j);
            simd_u32 signs = simd_asr(tokens << 31, 31);
            simd_u32 halves[2];

            simd_zip(tokens >> 1 ^ signs, signs, halves);
            simd_store(values + j, (simd_u32)((simd_u64)halves[0] + centre));
            simd_store(values + j + SCAN_LANES,
                       (simd_u32)((simd_u64)halves[1] + centre));
        }
    }
    *position = at;
    return i;
}
#endif

/* Returns whether the values take exactly `size` bytes of the stream. */
TOKEN_LOOP int get_stream(struct token_decoder *decoder,
                          const struct sequence *sequence, size_t size) {
    size_t count = sequence->count;
    size_t position = 1;
    size_t done;

    for (unsigned first = decoder->stream[0]; first % 2 == 0; first /= 2) {
        position++;
    }
    position = decoder->rate == 0
                   ? get_tokens(decoder, 0, count, position)
                   : get_tokens(decoder, decoder->rate, count, position);
    if (position == 0 || position > 8 * size) {
        return 0;
    }
    done = SCAN_VECTORS(get_value_vectors(decoder, sequence, &position));
    position = get_values(decoder, sequence->values, done, count, position);
    return (position + 7) / 8 == size;
}

#ifdef TOKEN_LOOPS_TWICE
QRES_SIMD static int get_stream_quickly(struct token_decoder *decoder,
                                        const struct sequence *sequence,
                                        size_t size) {
    return get_stream(decoder, sequence, size);
}
#endif

int qres_tokens_decode(const struct tree_step *step, const uint8_t *payload,
                       const struct sequence *sequence, void *work) {
    struct token_decoder *decoder = work;
    unsigned class_count = count_classes(step->parameters);
    size_t size = (size_t)step->parameters[TOKEN_SIZE];
    struct qres_bit_reader in;
    size_t end;

    qres_bit_reader_init(&in, payload, size);
    if (class_count == 0 || !read_tables(decoder, step, class_count, &in)) {
        return 0;
    }
    size -= in.position;
    if (size == 0 || size > TOKEN_STREAM_SIZE_MAX - 16 ||
        payload[in.position] == 0) {
        return 0;
    }
    memcpy(decoder->stream, payload + in.position, size);
    /* Invalid tokens may read on, and must then not index by chance. */
    end = sequence->count * decoder->log / 8;
    memset(decoder->stream + size, 0, (end > size ? end - size : 0) + 16);
#ifdef TOKEN_LOOPS_TWICE
    if (simd_is_available()) {
        return get_stream_quickly(decoder, sequence, size);
    }
#endif
    return get_stream(decoder, sequence, size);
}
