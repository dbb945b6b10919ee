/*
 * row_run.c: the usual rows of a text, many at a time.
 *
 * Room: host/table. Spec: spec/table.md 2.
 *
 * A bit tells of each of 64 bytes whether it may end a cell. Rows are then cut
 * from one such byte to the next, whatever lies between.
 */
#include <string.h>

#include "row_reader.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

#define BYTES(value) ((uint64_t)(value)*0x0101010101010101u)
#define BLOCK_SIZE   64u

/* The 64 bytes of text from `at`, the first in the lowest bit. */
#if defined(__SSE2__)
static inline uint64_t find_ends(const uint8_t *text, uint8_t separator) {
    __m128i separators = _mm_set1_epi8((char)separator);
    __m128i lines = _mm_set1_epi8('\n');
    __m128i quotes = _mm_set1_epi8('"');
    uint64_t ends = 0;

    for (unsigned i = 0; i < BLOCK_SIZE; i += 16) {
        __m128i bytes = _mm_loadu_si128((const void *)(text + i));
        __m128i hits =
            _mm_or_si128(_mm_or_si128(_mm_cmpeq_epi8(bytes, separators),
                                      _mm_cmpeq_epi8(bytes, lines)),
                         _mm_cmpeq_epi8(bytes, quotes));

        ends |= (uint64_t)(uint32_t)_mm_movemask_epi8(hits) << i;
    }
    return ends;
}
#else
/* 0x80 in each byte that is not zero. */
static inline uint64_t find_others(uint64_t word) {
    return ((word & BYTES(0x7f)) + BYTES(0x7f)) | word;
}

static inline uint64_t find_ends(const uint8_t *text, uint8_t separator) {
    uint64_t ends = 0;

    for (unsigned i = 0; i < BLOCK_SIZE; i += 8) {
        uint64_t word = qres_load64(text + i);
        uint64_t others = find_others(word ^ BYTES(separator)) &
                          find_others(word ^ BYTES('\n')) &
                          find_others(word ^ BYTES('"'));
        uint64_t hits = (~others & BYTES(0x80)) >> 7;

        /* Bit 8k times 2^(56 - 7k) is bit 56 + k; the rest is below them. */
        ends |= (hits * 0x0102040810204080u) >> 56 << i;
    }
    return ends;
}
#endif

/* The lowest bit that is set, of some. */
static inline unsigned first_bit(uint64_t bits) {
#if defined(__GNUC__)
    return (unsigned)__builtin_ctzll(bits);
#else
    return 63 - qres_clz64(bits & (0 - bits));
#endif
}

/* A text that is read from one possible end of a cell to the next. */
struct ends {
    const uint8_t *text;
    size_t size;
    size_t block; /* behind the block that `bits` tells of */
    uint64_t bits;
    uint8_t separator;
};

/* The next one, or `size` if there is none in whole blocks. */
static inline size_t next_end(struct ends *ends) {
    size_t end;

    while (ends->bits == 0) {
        if (ends->size - ends->block < BLOCK_SIZE) {
            return ends->size;
        }
        ends->bits = find_ends(ends->text + ends->block, ends->separator);
        ends->block += BLOCK_SIZE;
    }
    end = ends->block - BLOCK_SIZE + first_bit(ends->bits);
    ends->bits &= ends->bits - 1;
    return end;
}

/* Cells up to the end of the line; returns what follows it, or 0. */
static size_t cut_row(struct ends *ends, const struct qres_dialect *dialect,
                      size_t from, struct qres_span *spans) {
    size_t begin = from;
    uint32_t last = dialect->columns - 1;
    size_t end;

    for (uint32_t i = 0; i < last; i++) {
        end = next_end(ends);
        if (end == ends->size || ends->text[end] != dialect->separator) {
            return 0;
        }
        spans[i].from = (uint32_t)from;
        spans[i].size = (uint32_t)(end - from);
        from = end + 1;
    }
    end = next_end(ends);
    if (end == ends->size || ends->text[end] != '\n' ||
        end - begin >= QRES_TABLE_LINE_MAX) {
        return 0;
    }
    spans[last].from = (uint32_t)from;
    spans[last].size = (uint32_t)(end - from);
    if (dialect->crlf) {
        if (end == from || ends->text[end - 1] != '\r') {
            return 0;
        }
        spans[last].size--;
    }
    return end + 1;
}

uint32_t qres_row_run_cut(const struct qres_dialect *dialect,
                          const uint8_t *text, size_t size, size_t *used,
                          struct qres_span *spans, uint32_t rows) {
    uint8_t separator = dialect->separator != 0 ? dialect->separator : '\n';
    struct ends ends = {text, size, *used, 0, separator};
    uint32_t row = 0;

    while (row < rows) {
        size_t next = cut_row(&ends, dialect, *used,
                              spans + (size_t)row * dialect->columns);

        if (next == 0) {
            break;
        }
        *used = next;
        row++;
    }
    return row;
}
