/*
 * fuzz_quick.c: quick pages, by the vector kernels and by their reference.
 *
 * Tests: fuzz of module quick. Three bytes choose the type and the rows, and
 * the rest is the page. Cells that decode must survive another round trip.
 */
#include "fuzz.h"
#include "qres/quick.h"

#define ROWS_MAX 9000

static uint64_t work[QRES_QUICK_WORK_SIZE / 8];
static uint8_t pages[2][32 * ROWS_MAX];

static int decode(const struct qres_quick *page, const uint8_t *data,
                  size_t size, int64_t *cells) {
    uint8_t *copy = fuzz_copy(data, size);
    struct qres_reader in;
    int result;

    qres_reader_init(&in, copy, size);
    result = qres_quick_decode(page, &in, cells, NULL, 0);
    free(copy);
    return result;
}

static size_t encode(const struct qres_quick *page, const int64_t *cells) {
    struct qres_writer out;
    size_t nulls;

    qres_writer_init(&out, pages[page->is_scalar], sizeof pages[0]);
    FUZZ_REQUIRE(qres_quick_encode(page, cells, &out, &nulls) == QRES_OK);
    return out.position;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    uint8_t type = dice_u8(&dice) % QRES_TYPE_BYTES;
    size_t count = dice_u16(&dice) % ROWS_MAX + 1;
    const struct qres_quick vector = {work, count, type, 0};
    const struct qres_quick scalar = {work, count, type, 1};
    int64_t *cells = fuzz_memory(count * sizeof *cells);
    int64_t *back = fuzz_memory(count * sizeof *back);
    int result = decode(&vector, dice.data, dice.size, cells);

    FUZZ_REQUIRE(decode(&scalar, dice.data, dice.size, back) == result);
    if (result == QRES_OK) {
        FUZZ_REQUIRE(memcmp(cells, back, count * sizeof *cells) == 0);
        size = encode(&vector, cells);
        FUZZ_REQUIRE(encode(&scalar, cells) == size);
        FUZZ_REQUIRE(memcmp(pages[0], pages[1], size) == 0);
        memset(back, 0, count * sizeof *back);
        FUZZ_REQUIRE(decode(&vector, pages[0], size, back) == QRES_OK);
        FUZZ_REQUIRE(memcmp(cells, back, count * sizeof *cells) == 0);
    }
    free(cells);
    free(back);
    return 0;
}
