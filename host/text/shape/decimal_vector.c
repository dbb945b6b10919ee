/*
 * decimal_vector.c: parses and prints decimals with AVX2 or NEON.
 *
 * Module: text/shape. Spec: spec/table.md 3.1.
 *
 * A cell occupies a lane of 8 or 16 bytes. Its size and the position of its
 * decimal mark are repeated in every byte of the lane, so that the rules of the
 * format are byte comparisons, and one shuffle aligns the digits. Lanes are
 * narrow until a cell does not fit.
 */
#include "text_shape_private.h"

#include <string.h>

#include "column_slots.h"
#include "qres/kernels.h"

#if defined(QRES_AVX2)
#include <immintrin.h>
#define TEXT_VECTOR_SIZE 32
#define TEXT_KERNEL      static QRES_AVX2
#define HAS_TEXT_KERNELS ((qres_kernels_here() & QRES_KERNEL_AVX2) != 0)
#elif defined(QRES_NEON)
#include <arm_neon.h>
#define TEXT_VECTOR_SIZE 16
#define TEXT_KERNEL      static
#define HAS_TEXT_KERNELS true
#endif

#if defined(TEXT_KERNEL)

#define TEXT_STEP       TEXT_KERNEL inline __attribute__((always_inline))
#define NARROW_LANE     8u
#define WIDE_LANE       16u
#define PRINTED_VECTORS 16
#define EIGHT_DIGITS    100000000u

typedef int8_t text_i8 __attribute__((vector_size(TEXT_VECTOR_SIZE)));
typedef uint16_t text_u16 __attribute__((vector_size(TEXT_VECTOR_SIZE)));
typedef uint32_t text_u32 __attribute__((vector_size(TEXT_VECTOR_SIZE)));
typedef uint64_t text_u64 __attribute__((vector_size(TEXT_VECTOR_SIZE)));
typedef int64_t text_i64 __attribute__((vector_size(TEXT_VECTOR_SIZE)));

/*
 * The fields of a shape in every byte, and constants. Compilers that know the
 * constants run out of registers and build them again for each vector.
 */
struct lane_format {
    text_i8 scale;
    text_i8 least;
    text_i8 width;
    text_i8 mark;
    text_i8 whole_max; /* digits of a lane before the decimals */
    text_i8 zero;      /* the character */
    text_i8 minus;
    text_i8 one;
    text_i8 nine;
    text_u16 tens;     /* bytes 10 and 1 */
    text_u32 hundreds; /* halves 100 and 1 */
    text_u16 ten;
    text_u16 tenth; /* 2^16 / 10 */
    text_u16 hundred;
    text_u16 hundredth; /* 2^20 / 100 */
};

/* ---- instructions that C cannot express --------------------------------- */

#if defined(QRES_AVX2)

/* Lists item(0), item(1) and so on for the narrow or the wide lanes. */
#define EACH_NARROW(item) item(0), item(1), item(2), item(3)
#define EACH_WIDE(item)   item(0), item(1)

/* Within each 16 bytes. A negative index gives 0. */
TEXT_STEP text_i8 shuffle_bytes(text_i8 bytes, text_i8 indices) {
    return (text_i8)_mm256_shuffle_epi8((__m256i)bytes, (__m256i)indices);
}

TEXT_STEP text_i8 max_bytes(text_i8 a, text_i8 b) {
    return (text_i8)_mm256_max_epi8((__m256i)a, (__m256i)b);
}

/* Of unsigned bytes: a - b, or 0 if that is negative. */
TEXT_STEP text_i8 excess_bytes(text_i8 a, text_i8 b) {
    return (text_i8)_mm256_subs_epu8((__m256i)a, (__m256i)b);
}

/* Four digits, the first in the lowest byte, as a number. */
TEXT_STEP text_u32 join_four_digits(text_i8 digits,
                                    const struct lane_format *format) {
    return (text_u32)_mm256_madd_epi16(
        _mm256_maddubs_epi16((__m256i)digits, (__m256i)format->tens),
        (__m256i)format->hundreds);
}

/* The upper 16 bits of each product. */
TEXT_STEP text_u16 multiply_high(text_u16 a, text_u16 b) {
    return (text_u16)_mm256_mulhi_epu16((__m256i)a, (__m256i)b);
}

/* Ignores the upper 32 bits of each word. */
TEXT_STEP text_u64 multiply_words(text_u64 words, uint32_t factor) {
    return (text_u64)_mm256_mul_epu32((__m256i)words,
                                      _mm256_set1_epi64x(factor));
}

TEXT_STEP text_u64 sum_word_bytes(text_i8 bytes) {
    return (text_u64)_mm256_sad_epu8((__m256i)bytes, _mm256_setzero_si256());
}

/* The even words of `a` and `b` in turn, or the odd ones. */
TEXT_STEP text_i8 pair_words(text_i8 a, text_i8 b, bool is_odd) {
    return (text_i8)(is_odd ? _mm256_unpackhi_epi64((__m256i)a, (__m256i)b)
                            : _mm256_unpacklo_epi64((__m256i)a, (__m256i)b));
}

TEXT_STEP bool is_any_set(text_i8 mask) {
    return _mm256_movemask_epi8((__m256i)mask) != 0;
}

TEXT_STEP text_i8 load_wide_lanes(const uint8_t *const texts[]) {
    return (text_i8)_mm256_inserti128_si256(
        _mm256_castsi128_si256(_mm_loadu_si128((const void *)texts[0])),
        _mm_loadu_si128((const void *)texts[1]), 1);
}

#else

#define EACH_NARROW(item) item(0), item(1)
#define EACH_WIDE(item)   item(0)

TEXT_STEP text_i8 shuffle_bytes(text_i8 bytes, text_i8 indices) {
    return (text_i8)vqtbl1q_s8((int8x16_t)bytes, (uint8x16_t)indices);
}

TEXT_STEP text_i8 max_bytes(text_i8 a, text_i8 b) {
    return (text_i8)vmaxq_s8((int8x16_t)a, (int8x16_t)b);
}

TEXT_STEP text_i8 excess_bytes(text_i8 a, text_i8 b) {
    return (text_i8)vqsubq_u8((uint8x16_t)a, (uint8x16_t)b);
}

TEXT_STEP text_u32 join_four_digits(text_i8 digits,
                                    const struct lane_format *format) {
    uint16x8_t twos =
        vpaddlq_u8(vmulq_u8((uint8x16_t)digits, (uint8x16_t)format->tens));

    return (text_u32)vpaddlq_u16(vmulq_u16(twos, (uint16x8_t)format->hundreds));
}

/* The factors are below 2^15, and `b` is even. */
TEXT_STEP text_u16 multiply_high(text_u16 a, text_u16 b) {
    return (text_u16)vqdmulhq_s16((int16x8_t)a, (int16x8_t)(b >> 1));
}

TEXT_STEP text_u64 multiply_words(text_u64 words, uint32_t factor) {
    return (text_u64)vmull_n_u32(vmovn_u64((uint64x2_t)words), factor);
}

TEXT_STEP text_u64 sum_word_bytes(text_i8 bytes) {
    return (text_u64)vpaddlq_u32(vpaddlq_u16(vpaddlq_u8((uint8x16_t)bytes)));
}

TEXT_STEP text_i8 pair_words(text_i8 a, text_i8 b, bool is_odd) {
    return (text_i8)(is_odd ? vzip2q_u64((uint64x2_t)a, (uint64x2_t)b)
                            : vzip1q_u64((uint64x2_t)a, (uint64x2_t)b));
}

TEXT_STEP bool is_any_set(text_i8 mask) {
    return vmaxvq_u32((uint32x4_t)mask) != 0;
}

TEXT_STEP text_i8 load_wide_lanes(const uint8_t *const texts[]) {
    return (text_i8)vld1q_u8(texts[0]);
}

#endif

/* ---- lanes -------------------------------------------------------------- */

#define SIXTEEN_INDICES(i) 0x0706050403020100u, 0x0f0e0d0c0b0a0908u

TEXT_STEP text_i8 byte_indices(void) {
    return (text_i8)(text_u64){EACH_WIDE(SIXTEEN_INDICES)};
}

TEXT_STEP text_i8 repeat_byte(unsigned value) {
    return (text_i8){0} + (int8_t)value;
}

/* For each byte, its position in its lane. */
TEXT_STEP text_i8 lane_positions(unsigned lane) {
    return byte_indices() & repeat_byte(lane - 1);
}

/* For each byte, the index of its lane's first byte. */
TEXT_STEP text_i8 lane_starts(unsigned lane) {
    return byte_indices() - lane_positions(lane);
}

TEXT_STEP text_i8 spread_first(text_i8 bytes, unsigned lane) {
    return shuffle_bytes(bytes, lane_starts(lane));
}

TEXT_STEP text_i8 swap_words(text_i8 bytes) {
    return shuffle_bytes(bytes, byte_indices() ^ 8);
}

TEXT_STEP text_i8 spread_max(text_i8 bytes, unsigned lane) {
    if (lane == WIDE_LANE) {
        bytes = max_bytes(bytes, swap_words(bytes));
    }
    bytes = max_bytes(bytes, (text_i8)((text_u64)bytes >> 32));
    bytes = max_bytes(bytes, (text_i8)((text_u64)bytes >> 16));
    bytes = max_bytes(bytes, (text_i8)((text_u64)bytes >> 8));
    return spread_first(bytes, lane);
}

TEXT_STEP void open_lane_format(struct lane_format *format,
                                const struct qres_shape *shape, unsigned lane) {
    format->scale = repeat_byte(shape->scale);
    format->least = repeat_byte(shape->least);
    format->width = repeat_byte(shape->width);
    format->mark = repeat_byte(shape->comma ? ',' : '.');
    format->whole_max = repeat_byte(lane) - format->scale;
    format->zero = repeat_byte('0');
    format->minus = repeat_byte('-');
    format->one = repeat_byte(1);
    format->nine = repeat_byte(9);
    format->tens = (text_u16){0} + (1 << 8 | 10);
    format->hundreds = (text_u32){0} + (1 << 16 | 100);
    format->ten = (text_u16){0} + 10;
    format->tenth = (text_u16){0} + 6554;
    format->hundred = (text_u16){0} + 100;
    format->hundredth = (text_u16){0} + 10486;
    __asm__("" : "+m"(*format)); /* hides the values */
}

/* ---- parsing ------------------------------------------------------------ */

/* Masks are -1 where they hold, so adding one subtracts 1. */
struct lane_cells {
    text_i8 text;
    text_i8 size;
    text_i8 is_negative;
    text_i8 left;  /* bytes of the cell from each byte on */
    text_i8 tail;  /* bytes from the first mark on */
    text_i8 point; /* position of the first mark, or the size */
    text_i8 whole; /* bytes between the sign and the point */
};

#define SPAN_TEXT(i)  (text + spans[(i)*stride].from)
#define SPAN_WORD(i)  qres_load64(SPAN_TEXT(i))
#define SPAN_SIZE(i)  spans[(i)*stride].size
#define SPAN_SIZES(i) SPAN_SIZE(i), 0

/* False if a cell is longer than its lane. */
TEXT_STEP bool load_lane_cells(struct lane_cells *cells, const uint8_t *text,
                               const struct qres_span *spans, size_t stride,
                               unsigned lane, bool skips_long) {
    text_i64 sizes;

    if (lane == NARROW_LANE) {
        cells->text = (text_i8)(text_u64){EACH_NARROW(SPAN_WORD)};
        sizes = (text_i64){EACH_NARROW(SPAN_SIZE)};
    } else {
        const uint8_t *const texts[] = {EACH_WIDE(SPAN_TEXT)};

        cells->text = load_wide_lanes(texts);
        sizes = (text_i64){EACH_WIDE(SPAN_SIZES)};
    }
    if (skips_long) {
        sizes &= sizes <= (int64_t)WIDE_LANE;
    }
    cells->size = spread_first((text_i8)sizes, lane);
    return !is_any_set((text_i8)(sizes > (int64_t)lane));
}

TEXT_STEP void locate_points(struct lane_cells *cells,
                             const struct lane_format *format, unsigned lane,
                             bool is_integer) {
    cells->left = cells->size - lane_positions(lane);
    cells->is_negative = spread_first(cells->text == format->minus, lane);
    cells->tail =
        is_integer
            ? (text_i8){0}
            : spread_max((cells->text == format->mark) & cells->left, lane);
    cells->point = cells->size - cells->tail;
    cells->whole = cells->point + cells->is_negative;
}

/* Sets a bit of each lane whose text the format would not print. */
TEXT_STEP text_i8 find_violations(const struct lane_cells *cells,
                                  const struct lane_format *format,
                                  unsigned lane) {
    text_i8 at = lane_positions(lane);
    text_i8 digit_max =
        (cells->left + (format->scale + 1) > cells->tail) & format->nine;
    text_i8 is_exempt = (cells->left == cells->tail) |
                        (format->one > cells->left) |
                        (cells->is_negative & (at == 0));
    text_i8 excludes_zero =
        ((cells->is_negative == -at) & (cells->whole > format->width)) |
        ((cells->left == format->one) & (cells->tail > format->least + 1));

    return (excess_bytes(cells->text ^ format->zero, digit_max) & ~is_exempt) |
           ((cells->text == format->zero) & excludes_zero) |
           (format->width > cells->whole) | (cells->tail == format->one) |
           (format->least - (format->least > 0) > cells->tail);
}

/* The same for a format without decimals. */
TEXT_STEP text_i8 find_integer_violations(const struct lane_cells *cells,
                                          const struct lane_format *format,
                                          unsigned lane) {
    text_i8 at = lane_positions(lane);
    text_i8 is_digit = (cells->left > 0) & ~(cells->is_negative & (at == 0));

    return (excess_bytes(cells->text ^ format->zero, format->nine) & is_digit) |
           ((cells->text == format->zero) & (cells->is_negative == -at) &
            (cells->whole > format->width)) |
           (format->width > cells->whole);
}

/* The magnitude times 10^scale, in the first word of each lane. */
TEXT_STEP text_u64 join_lane_digits(const struct lane_cells *cells,
                                    const struct lane_format *format,
                                    unsigned lane) {
    text_i8 offset = lane_positions(lane) - format->whole_max;
    text_i8 place = offset - (offset > -1); /* from the point */
    text_i8 is_digit = (cells->whole > ~place) & (cells->tail > place);
    text_i8 digits = shuffle_bytes(cells->text ^ format->zero,
                                   cells->point + (place + lane_starts(lane)));
    text_u64 fours = (text_u64)join_four_digits(digits & is_digit, format);
    text_u64 eights = multiply_words(fours, 10000) + (fours >> 32);

    return lane == NARROW_LANE ? eights
                               : multiply_words(eights, EIGHT_DIGITS) +
                                     (text_u64)swap_words((text_i8)eights);
}

#define FIRST_WORD(i)   values[2 * (i)]
#define FIRST_OF_TWO(i) UINT64_MAX, 0

/* Returns the mask of the lanes that were rejected. */
TEXT_STEP text_u64 store_lane_values(const struct lane_cells *cells,
                                     const struct lane_format *format,
                                     unsigned lane, bool is_integer,
                                     int64_t *out) {
    text_u64 sign = (text_u64)cells->is_negative;
    text_u64 values = join_lane_digits(cells, format, lane);
    text_i8 wrong = is_integer ? find_integer_violations(cells, format, lane)
                               : find_violations(cells, format, lane);
    text_u64 is_valid;

    if (lane == WIDE_LANE) {
        wrong |= swap_words(wrong);
    }
    /* An integer has no negative zero. */
    is_valid =
        (text_u64)(((text_u64)wrong | ((text_u64)(values == 0) & sign)) == 0);
    values = (((values ^ sign) - sign) & is_valid) | ~is_valid << 63;
    if (lane == WIDE_LANE) {
        const uint64_t firsts[] = {EACH_WIDE(FIRST_WORD)};

        memcpy(out, firsts, sizeof firsts);
        return ~is_valid & (text_u64){EACH_WIDE(FIRST_OF_TWO)};
    }
    memcpy(out, &values, sizeof values);
    return ~is_valid;
}

struct parsed_cells {
    int64_t *cells;
    bool *has_gaps;
};

TEXT_STEP size_t parse_lanes(const struct qres_shape *shape,
                             struct qres_cell_column column, size_t done,
                             unsigned lane, bool is_integer,
                             struct parsed_cells out) {
    size_t step = TEXT_VECTOR_SIZE / lane;
    struct lane_format format;
    struct lane_cells cells;
    text_u64 gaps = {0};

    open_lane_format(&format, shape, lane);
    for (; done + step <= column.count; done += step) {
        if (!load_lane_cells(&cells, column.text,
                             column.spans + done * column.stride, column.stride,
                             lane, !is_integer && shape->nudged)) {
            break;
        }
        locate_points(&cells, &format, lane, is_integer);
        if (!is_integer && is_any_set(cells.whole > format.whole_max)) {
            break;
        }
        gaps |= store_lane_values(&cells, &format, lane, is_integer,
                                  out.cells + done);
    }
    *out.has_gaps |= is_any_set((text_i8)gaps);
    return done;
}

TEXT_KERNEL size_t parse_vectors(const struct qres_shape *shape,
                                 const struct qres_cell_column *column,
                                 int64_t *cells, bool *has_gaps) {
    struct parsed_cells out;
    size_t done;

    out.cells = cells;
    out.has_gaps = has_gaps;
    done = shape->scale == 0 && shape->least == 0
               ? parse_lanes(shape, *column, 0, NARROW_LANE, true, out)
               : parse_lanes(shape, *column, 0, NARROW_LANE, false, out);
    return done == column->count
               ? done
               : parse_lanes(shape, *column, done, WIDE_LANE, false, out);
}

/* ---- printing ----------------------------------------------------------- */

/* As qres_digits_split for each word. */
TEXT_STEP text_i8 split_lane_digits(text_u64 eights,
                                    const struct lane_format *format) {
    text_u64 high = multiply_words(eights, 109951163) >> 40;
    text_u16 fours =
        (text_u16)(high | (eights - multiply_words(high, 10000)) << 32);
    text_u16 hundreds = multiply_high(fours, format->hundredth) >> 4;
    text_u16 twos =
        hundreds |
        (text_u16)((text_u32)(fours - hundreds * format->hundred) << 16);
    text_u16 tens = multiply_high(twos, format->tenth);

    return (text_i8)(tens | (twos - tens * format->ten) << 8);
}

/* Cells are first aligned at the decimal mark, with all their zeros. */
struct lane_layout {
    text_i8 sources;    /* the digit of each byte */
    text_i8 characters; /* '0', or the mark */
    text_i8 lead;       /* set at the last digit that may be a leading zero */
    text_i8 tail;       /* likewise for trailing zeros, counted from the end */
    text_i8 mirror;     /* reverses each lane */
    text_i8 minus;      /* turns the first '0' into '-' */
    text_i8 separator;  /* this and the null are for pieces only */
    text_i8 null_text;
    text_i8 null_size;
    text_i64 most; /* the largest magnitude */
};

/* False if no cell of the shape fits a lane. */
TEXT_STEP bool open_lane_layout(struct lane_layout *layout,
                                const struct qres_shape *shape,
                                const struct lane_format *format,
                                unsigned lane) {
    unsigned places = shape->scale > shape->least ? shape->scale : shape->least;
    unsigned whole = lane - places - (places != 0);
    text_i8 at = lane_positions(lane);
    text_i8 point = repeat_byte(whole);
    text_i8 from = at + format->whole_max - point + (at > point);

    if (places + (places != 0) + shape->width > lane) {
        return false;
    }
    layout->sources = (from + lane_starts(lane)) | (at == point) |
                      (from > repeat_byte(lane - 1));
    layout->characters =
        format->zero + ((at == point) & (format->mark - format->zero));
    layout->mirror = byte_indices() ^ repeat_byte(lane - 1);
    layout->lead = at == point - format->width;
    layout->tail = shuffle_bytes(
        at == point + format->least + (format->least == 0), layout->mirror);
    layout->minus = (at == 0) & ('0' ^ '-');
    layout->most =
        (text_i64){0} + (int64_t)qres_figures_powers[whole + shape->scale] - 1;
    return true;
}

/* The number of clear bytes before the first set one, in the first word. */
TEXT_STEP text_i8 count_clear_bytes(text_i8 mask,
                                    const struct lane_format *format,
                                    unsigned lane) {
    text_u64 counts =
        sum_word_bytes((text_i8)((text_u64)mask - 1) & ~mask & format->one);

    if (lane == WIDE_LANE) {
        counts += (text_u64)swap_words((text_i8)counts) &
                  (text_u64)((text_u64)mask == 0);
    }
    return (text_i8)counts;
}

/* The digits of a vector of cells: the last eight, and those before them. */
struct lane_digits {
    text_i8 low;
    text_i8 high;
};

/* False if a cell has too many digits. Nulls become 0. */
TEXT_STEP bool load_lane_digits(struct lane_digits *split, const int64_t *in,
                                const struct lane_format *format,
                                const struct lane_layout *layout,
                                unsigned lane) {
    text_i64 values;
    text_u64 low;

    memcpy(&values, in, sizeof values);
    low = (text_u64)(values < 0);
    low = (((text_u64)values ^ low) - low) & INT64_MAX;
    if (is_any_set((text_i8)((text_i64)low > layout->most))) {
        return false;
    }
    if (lane == WIDE_LANE) {
        /* With 2^58 / 10^8 as the factor, this is the quotient or one less. */
        text_u64 high = multiply_words(low >> 22, 2882303761u) >> 36;
        text_u64 carry;

        low -= multiply_words(high, EIGHT_DIGITS);
        carry = (text_u64)((text_i64)low > EIGHT_DIGITS - 1);
        low -= carry & EIGHT_DIGITS;
        split->high = split_lane_digits(high - carry, format);
    }
    split->low = split_lane_digits(low, format);
    return true;
}

struct lane_texts {
    text_i8 text;
    text_i8 size; /* in the first byte of each lane */
    text_i8 is_null;
    text_i8 is_long; /* the lane has no room for the sign */
};

/* Every word of a lane of `values` has its cell. */
TEXT_STEP struct lane_texts format_lane_texts(text_i8 digits, text_i8 values,
                                              const struct lane_format *format,
                                              const struct lane_layout *layout,
                                              unsigned lane) {
    text_i8 aligned = shuffle_bytes(digits, layout->sources);
    text_i8 is_figure = aligned > 0;
    text_i8 is_null = (text_i8)((text_i64)values == INT64_MIN);
    text_i8 is_negative = (text_i8)((text_i64)values < 0) & ~is_null;
    text_i8 first =
        count_clear_bytes(is_figure | layout->lead, format, lane) + is_negative;
    text_i8 dropped = count_clear_bytes(
        shuffle_bytes(is_figure, layout->mirror) | layout->tail, format, lane);
    struct lane_texts texts = {.size = (repeat_byte(lane) - first - dropped) &
                                       ~is_null,
                               .is_null = is_null};

    first = spread_first(first, lane);
    texts.text =
        shuffle_bytes(aligned + layout->characters, first + byte_indices()) ^
        (is_negative & layout->minus);
    texts.is_long = first < 0;
    return texts;
}

/* False if a text is longer than its lane. */
TEXT_STEP bool store_lane_slots(const struct lane_digits *split, text_i8 values,
                                const struct lane_format *format,
                                const struct lane_layout *layout, unsigned lane,
                                struct qres_cell_slot *slots) {
    const bool is_wide = lane == WIDE_LANE;
    text_i8 is_long = {0};

#pragma GCC unroll 2
    for (unsigned i = 0; i <= is_wide; i++) {
        struct lane_texts texts = format_lane_texts(
            is_wide ? pair_words(split->high, split->low, i) : split->low,
            is_wide ? pair_words(values, values, i) : values, format, layout,
            lane);

#pragma GCC unroll 4
        for (size_t at = 0; at < TEXT_VECTOR_SIZE; at += lane) {
            struct qres_cell_slot *slot = &slots[i + at / NARROW_LANE];

            memcpy(slot->text, (const uint8_t *)&texts.text + at, lane);
            slot->size = (uint8_t)texts.size[at];
        }
        is_long |= texts.is_long;
    }
    return !is_any_set(is_long);
}

/* False if a text leaves no room for the separator. */
TEXT_STEP bool store_lane_pieces(const struct lane_digits *split,
                                 text_i8 values,
                                 const struct lane_format *format,
                                 const struct lane_layout *layout,
                                 uint8_t *texts_out, uint8_t *sizes_out) {
    struct lane_texts texts =
        format_lane_texts(split->low, values, format, layout, NARROW_LANE);
    text_i8 size = spread_first(texts.size, NARROW_LANE) |
                   (texts.is_null & layout->null_size);
    text_i8 is_end = size == lane_positions(NARROW_LANE);

    texts.text ^= (texts.text ^ layout->null_text) & texts.is_null;
    texts.text ^= (texts.text ^ layout->separator) & is_end;
    size += format->one;
    memcpy(texts_out, &texts.text, sizeof texts.text);
    memcpy(sizes_out, &size, sizeof size);
    return !is_any_set(texts.is_long | (size > repeat_byte(NARROW_LANE)));
}

/*
 * Fills the pieces, or the slots if those are NULL. One loop for both steps
 * would be too long for its iterations to overlap.
 */
TEXT_STEP size_t print_lanes(const struct qres_shape *shape, const int64_t *in,
                             size_t count, unsigned lane,
                             struct qres_cell_slot *slots,
                             const struct cell_pieces *pieces) {
    const size_t step = TEXT_VECTOR_SIZE / sizeof *in;
    struct lane_digits batch[PRINTED_VECTORS];
    struct lane_format format;
    struct lane_layout layout;
    size_t done = 0;
    size_t loaded;

    open_lane_format(&format, shape, lane);
    if (!open_lane_layout(&layout, shape, &format, lane)) {
        return 0;
    }
    if (pieces != NULL) {
        layout.separator = repeat_byte(pieces->separator);
        layout.null_text =
            (text_i8)((text_u64){0} + qres_load64(shape->missing.text));
        layout.null_size =
            repeat_byte(shape->absent ? shape->missing.size : NARROW_LANE);
    }
    __asm__("" : "+m"(layout));
    do {
        size_t most = (count - done) / step;

        most = most < PRINTED_VECTORS ? most : PRINTED_VECTORS;
        loaded = 0;
        while (loaded < most &&
               load_lane_digits(&batch[loaded], in + done + loaded * step,
                                &format, &layout, lane)) {
            loaded++;
        }
        for (size_t i = 0; i < loaded; i++, done += step) {
            text_i8 values;

            memcpy(&values, in + done, sizeof values);
            if (pieces != NULL
                    ? !store_lane_pieces(&batch[i], values, &format, &layout,
                                         pieces->texts + PIECE_SIZE * done,
                                         pieces->sizes + PIECE_SIZE * done)
                    : !store_lane_slots(&batch[i], values, &format, &layout,
                                        lane, slots + done)) {
                return done;
            }
        }
    } while (loaded == PRINTED_VECTORS);
    return done;
}

TEXT_KERNEL size_t print_vectors(const struct qres_shape *shape,
                                 const int64_t *cells, size_t count,
                                 struct qres_cell_slot *slots) {
    size_t done = print_lanes(shape, cells, count, NARROW_LANE, slots, NULL);

    return count - done < TEXT_VECTOR_SIZE / sizeof *cells
               ? done
               : done + print_lanes(shape, cells + done, count - done,
                                    WIDE_LANE, slots + done, NULL);
}

TEXT_KERNEL size_t print_pieces(const struct qres_shape *shape,
                                const int64_t *cells, size_t count,
                                struct cell_pieces pieces) {
    return print_lanes(shape, cells, count, NARROW_LANE, NULL, &pieces);
}

size_t qres_decimal_vector_parse(const struct qres_shape *shape,
                                 const struct qres_cell_column *column,
                                 int64_t *cells, bool *has_gaps) {
    return HAS_TEXT_KERNELS ? parse_vectors(shape, column, cells, has_gaps) : 0;
}

size_t qres_decimal_vector_print(const struct qres_shape *shape,
                                 const int64_t *cells, size_t count,
                                 struct qres_cell_slot *slots) {
    return HAS_TEXT_KERNELS ? print_vectors(shape, cells, count, slots) : 0;
}

size_t qres_decimal_vector_pieces(const struct qres_shape *shape,
                                  const int64_t *cells, size_t count,
                                  const struct cell_pieces *pieces) {
    return HAS_TEXT_KERNELS ? print_pieces(shape, cells, count, *pieces) : 0;
}

#else

size_t qres_decimal_vector_parse(const struct qres_shape *shape,
                                 const struct qres_cell_column *column,
                                 int64_t *cells, bool *has_gaps) {
    (void)shape, (void)column, (void)cells, (void)has_gaps;
    return 0;
}

size_t qres_decimal_vector_print(const struct qres_shape *shape,
                                 const int64_t *cells, size_t count,
                                 struct qres_cell_slot *slots) {
    (void)shape, (void)cells, (void)count, (void)slots;
    return 0;
}

size_t qres_decimal_vector_pieces(const struct qres_shape *shape,
                                  const int64_t *cells, size_t count,
                                  const struct cell_pieces *pieces) {
    (void)shape, (void)cells, (void)count, (void)pieces;
    return 0;
}

#endif
