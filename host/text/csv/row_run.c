/*
 * row_run.c: splits well-formed rows into cells, 64 bytes at a time.
 *
 * Module: text/csv. Spec: spec/table.md 2.
 *
 * Bit masks mark the delimiters of a block. Every delimiter yields a span, and
 * a row is accepted if its line feed ends the expected span.
 */
#include "text_csv_private.h"

#if defined(QRES_AVX2)
#include <immintrin.h>
#define WITH_AVX2_BMI __attribute__((target("avx2,bmi,popcnt")))
#endif

#define BLOCK_SIZE 64u

typedef uint64_t find_in_block(const uint8_t *text, uint8_t value);
/* As byte_mask_first, but with any result for 0. */
typedef unsigned find_first_bit(uint64_t bits);

/* What a block with quotes passes on to the next. */
struct quote_state {
    uint64_t inside;     /* all ones within a quoted cell */
    uint64_t has_closed; /* 1 if the last byte was a closing quote */
    bool is_malformed;
};

/*
 * Removes the delimiters within quotes from `ends`, and all of them after a
 * quote that is neither doubled nor at the edge of a cell. `begins_cell` is
 * about the block's first byte.
 */
static uint64_t drop_quoted(struct quote_state *state, struct qres_cell rest,
                            uint64_t quotes, uint64_t ends, bool begins_cell) {
    uint64_t inside = quotes;
    uint64_t after_closing;
    uint64_t wrong;

    for (unsigned shift = 1; shift < BLOCK_SIZE; shift *= 2) {
        inside ^= inside << shift;
    }
    inside ^= state->inside;
    ends &= ~inside;
    after_closing = (quotes & ~inside) << 1 | state->has_closed;
    wrong = (quotes & inside & ~(ends << 1 | begins_cell | after_closing)) |
            (after_closing & ~(ends | quotes));
    while (wrong != 0 && rest.text[byte_mask_first(wrong)] == '\r' &&
           qres_cell_byte(rest, byte_mask_first(wrong) + 1) == '\n') {
        wrong &= wrong - 1;
    }
    state->inside = 0 - (inside >> 63);
    state->has_closed = (quotes & ~inside) >> 63;
    state->is_malformed = wrong != 0;
    return ends & (wrong - 1) & ~wrong;
}

/* Ends a span at the first of `ends`, and begins the next. */
SPECIALISED uint64_t put_span(struct qres_span *span, uint64_t ends,
                              uint32_t block, find_first_bit *first) {
    uint32_t end = block + first(ends);

    span[0].size = end - span[0].from;
    span[1].from = end + 1;
    return ends & (ends - 1);
}

/* Writes up to three spans too many, which saves mispredicted branches. */
SPECIALISED void put_spans(struct qres_span *spans, uint64_t ends,
                           uint32_t block, find_first_bit *first) {
    for (; ends != 0; spans += 4) {
        ends = put_span(spans, ends, block, first);
        ends = put_span(spans + 1, ends, block, first);
        ends = put_span(spans + 2, ends, block, first);
        ends = put_span(spans + 3, ends, block, first);
    }
}

SPECIALISED uint32_t cut_blocks(struct qres_row_run *run,
                                struct qres_span *spans, uint32_t rows,
                                find_in_block *find, find_first_bit *first) {
    const uint8_t *text = run->text;
    const size_t columns = run->dialect->columns;
    const bool is_crlf = run->dialect->crlf;
    const uint8_t separator =
        run->dialect->separator != 0 ? run->dialect->separator : '\n';
    struct quote_state quoting = {0, 0, false};
    size_t last = columns - 1; /* the span that must end the row */
    size_t count = 0;
    uint32_t row = 0;

    spans->from = (uint32_t)run->used;
    for (size_t block = run->used; run->size - block >= BLOCK_SIZE &&
                                   count <= last && !quoting.is_malformed;
         block += BLOCK_SIZE) {
        uint64_t lines = find(text + block, '\n');
        uint64_t ends = find(text + block, separator) | lines;
        uint64_t quotes = find(text + block, '"');

        if ((quotes | quoting.inside | quoting.has_closed) != 0 &&
            !run->is_flat) {
            struct qres_cell rest = {text + block, run->size - block};

            ends = drop_quoted(&quoting, rest, quotes, ends,
                               spans[count].from == block);
        }
        put_spans(spans + count, ends, (uint32_t)block, first);
        for (lines &= ends; lines != 0; lines &= lines - 1) {
            size_t end = block + first(lines);

            if (count + byte_mask_count(ends & (lines - 1) & ~lines) != last ||
                end - run->used >= QRES_TABLE_LINE_MAX ||
                (is_crlf &&
                 (spans[last].size-- == 0 || text[end - 1] != '\r'))) {
                return row;
            }
            run->used = end + 1;
            last += columns;
            if (++row == rows) {
                return row;
            }
        }
        count += byte_mask_count(ends);
    }
    return row;
}

static inline uint64_t find_bytes(const uint8_t *text, uint8_t value) {
    return byte_mask(text, BLOCK_SIZE, value, 0);
}

static inline unsigned first_bit(uint64_t bits) {
    return byte_mask_first(bits | (uint64_t)1 << 63);
}

#if defined(QRES_AVX2)

WITH_AVX2_BMI static inline uint64_t find_bytes_avx2(const uint8_t *text,
                                                     uint8_t value) {
    __m256i values = _mm256_set1_epi8((char)value);
    uint64_t low = (uint32_t)_mm256_movemask_epi8(
        _mm256_cmpeq_epi8(_mm256_loadu_si256((const void *)text), values));
    uint64_t high = (uint32_t)_mm256_movemask_epi8(_mm256_cmpeq_epi8(
        _mm256_loadu_si256((const void *)(text + 32)), values));

    return low | high << 32;
}

WITH_AVX2_BMI static inline unsigned first_bit_bmi(uint64_t bits) {
    return (unsigned)_tzcnt_u64(bits);
}

WITH_AVX2_BMI static uint32_t cut_blocks_avx2(struct qres_row_run *run,
                                              struct qres_span *spans,
                                              uint32_t rows) {
    return cut_blocks(run, spans, rows, find_bytes_avx2, first_bit_bmi);
}

#endif

uint32_t qres_row_run_cut(struct qres_row_run *run, struct qres_span *spans,
                          uint32_t rows) {
    QRES_ASSERT(rows != 0 && run->used <= run->size);
#if defined(QRES_AVX2)
    if ((run->kernels & QRES_KERNEL_AVX2) != 0 &&
        __builtin_cpu_supports("bmi")) {
        return cut_blocks_avx2(run, spans, rows);
    }
#endif
    return cut_blocks(run, spans, rows, find_bytes, first_bit);
}
