/*
 * test_lanes_vectors.c: lanes in vectors against the portable form.
 *
 * Tests: room lanes. Spec: spec/format.md 5.14, spec/arithmetic.md 5.11. Both
 * decoders read what the encoder writes, what it would not, and damage; both
 * encoders write the same.
 */
#include "drawn_lanes.h"

int qres_lanes_encode(const struct qres_lanes_run *run, const int64_t *values,
                      void *work, struct qres_bit_writer *bits);
int qres_lanes_encode_brief(const struct qres_lanes_run *run,
                            const int64_t *values, void *work,
                            struct qres_bit_writer *bits);
int qres_lanes_decode(const struct qres_lanes_run *run, void *work,
                      struct qres_bit_reader *bits, int64_t *values);
int qres_lanes_take32(const void *lanes, size_t count, int32_t *values);

uint64_t qres_lanes_tokens_find(struct lanes *lanes);
int qres_lanes_words_put(struct lanes *lanes, const uint16_t *lows,
                         struct qres_bit_writer *bits);

#define CODED_MAX (16 * DRAWN_MAX + 40000)
#define RUNS      60
#define DAMAGES   6

static int64_t by_vectors[DRAWN_MAX];
static int64_t by_portable[DRAWN_MAX];
static uint8_t coded[CODED_MAX];
static uint64_t work[QRES_LANES_SIZE / 8];

static int decode_by(int (*decoder)(const struct qres_lanes_run *, void *,
                                    struct qres_bit_reader *, int64_t *),
                     const struct qres_lanes_run *run, size_t size,
                     int64_t *out) {
    struct qres_bit_reader bits;

    qres_bit_reader_init(&bits, coded, size);
    return decoder(run, work, &bits, out);
}

/* Integers of 32 bits as well, if they fit. */
static void both_give_narrow(size_t count) {
    static int32_t narrow[2][DRAWN_MAX];

    if (((struct lanes *)(void *)work)->plan.is_wide) {
        return;
    }
    assert_int_equal(qres_lanes_take32(work, count, narrow[0]), QRES_OK);
    assert_int_equal(portable_take32(work, count, narrow[1]), QRES_OK);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(narrow[0][i], by_portable[i]);
        assert_int_equal(narrow[1][i], by_portable[i]);
    }
}

/* Returns what both say. */
static int both_decode(const struct qres_lanes_run *run, size_t size) {
    int error = decode_by(portable_decode, run, size, by_portable);

    assert_int_equal(decode_by(qres_lanes_decode, run, size, by_vectors),
                     error);
    if (error == QRES_OK) {
        assert_memory_equal(by_vectors, by_portable,
                            run->count * sizeof *by_vectors);
        both_give_narrow(run->count);
    }
    return error;
}

/* What lies in `work` once more, by vectors. */
static void write_again(size_t size) {
    static uint8_t again[CODED_MAX];
    static uint16_t codes[LANES_CELLS];
    struct lanes *lanes = (void *)work;
    size_t first = lanes->width;
    size_t count = (lanes->steps - 1) * first;
    struct qres_bit_writer bits;

    memcpy(codes, lanes->codes, sizeof codes);
    (void)qres_lanes_tokens_find(lanes);
    assert_memory_equal(lanes->codes + first, codes + first,
                        count * sizeof *codes);
    qres_bit_writer_init(&bits, again, sizeof again);
    assert_int_equal(qres_lanes_words_put(lanes, lanes->lows, &bits), QRES_OK);
    assert_true(bits.position <= size);
    assert_memory_equal(again, coded + size - bits.position, bits.position);
    /* Room to the byte, and none. */
    qres_bit_writer_init(&bits, again, bits.position);
    assert_int_equal(qres_lanes_words_put(lanes, lanes->lows, &bits), QRES_OK);
    assert_memory_equal(again, coded + size - bits.position, bits.position);
    qres_bit_writer_init(&bits, again, bits.position - 1);
    assert_int_equal(qres_lanes_words_put(lanes, lanes->lows, &bits),
                     QRES_E_SPACE);
}

static void both_say_the_same(void **state) {
    drawn_kind = *state;
    drawn_seed = 11;
    for (unsigned i = 0; i < RUNS; i++) {
        struct qres_lanes_run run = draw_run(DRAWN_MAX);
        struct qres_bit_writer bits;

        qres_bit_writer_init(&bits, coded, sizeof coded);
        assert_int_equal(portable_encode(&run, drawn_values, work, &bits),
                         QRES_OK);
        write_again(bits.position);
        assert_int_equal(both_decode(&run, bits.position), QRES_OK);
        assert_memory_equal(by_vectors, drawn_values,
                            run.count * sizeof *by_vectors);
        for (unsigned j = 0; j < DAMAGES; j++) {
            size_t at = draw(j % 2 ? (uint32_t)bits.position : 60);

            coded[at] ^= (uint8_t)(1 << draw(8));
            (void)both_decode(&run, bits.position);
        }
    }
}

/* What the encoder of the library makes, with vectors and without. */
static void both_read_what_is_written(void **state) {
    static uint8_t portable[CODED_MAX];

    drawn_kind = *state;
    drawn_seed = 7;
    drawn_is_best = 1;
    for (unsigned i = 0; i < RUNS / 3; i++) {
        struct qres_lanes_run run = draw_run(DRAWN_MAX);
        struct qres_bit_writer bits;
        size_t size;

        qres_bit_writer_init(&bits, portable, sizeof portable);
        assert_int_equal((i % 2 ? portable_encode_brief : portable_encode)(
                             &run, drawn_values, work, &bits),
                         QRES_OK);
        size = bits.position;
        qres_bit_writer_init(&bits, coded, sizeof coded);
        assert_int_equal((i % 2 ? qres_lanes_encode_brief : qres_lanes_encode)(
                             &run, drawn_values, work, &bits),
                         QRES_OK);
        assert_int_equal(bits.position, size);
        assert_memory_equal(coded, portable, size);
        assert_int_equal(both_decode(&run, bits.position), QRES_OK);
        assert_memory_equal(by_vectors, drawn_values,
                            run.count * sizeof *by_vectors);
    }
    drawn_is_best = 0;
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, both_say_the_same, drawn_kinds);
    ROWS_TABLE(&rows, both_read_what_is_written, drawn_kinds);
    return rows_run("lanes_vectors", &rows);
}
