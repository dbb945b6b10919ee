/*
 * cell_writer.h: the numbers of one column as text, many after each other.
 *
 * Module: text/shape. Spec: spec/table.md 3.
 */
#ifndef QRES_CELL_WRITER_H
#define QRES_CELL_WRITER_H

#include <string.h>

#include "table.h"
#include "threes.h"

#define QRES_CELL_WRITER_TIME_MAX 64 /* bytes of a time that is remembered */

/* A magnitude as 16 decimal digits, the last `places` of them decimals. */
struct qres_cell_digits {
    uint64_t lead[2]; /* ones in digits that stay though zeros in front */
    uint64_t tail[2]; /* the same at the end */
    uint64_t factor;  /* from a cell to a magnitude */
    uint64_t most;    /* a larger cell has too many digits */
    uint8_t places;
    uint8_t mark;  /* of the decimals */
    bool is_short; /* with small magnitudes the last 8 digits are all */
    bool plus;
};

/* A timestamp's text. Others of its period differ only in the clock digits. */
struct qres_cell_time {
    int64_t day;   /* the time at which its day begins */
    uint64_t from; /* the period, as times of that day; empty: no text */
    uint64_t to;
    uint64_t second;    /* units of time in one */
    uint64_t count_max; /* of units that cannot overflow a time */
    size_t size;        /* of text */
    size_t end;         /* of the clock in it */
    bool has_short_hour;
    uint8_t text[QRES_CELL_WRITER_TIME_MAX];
};

#define QRES_CELL_SLOT_TEXT_MAX 31
/* Slots after the last cell that may change. */
#define QRES_CELL_SLOT_SLACK (QRES_SHAPE_CELL_MAX / 32)

/* The text of a cell, padded so that one wide move copies it. */
struct qres_cell_slot {
    uint8_t text[QRES_CELL_SLOT_TEXT_MAX];
    uint8_t size; /* 0: the cell needs the general path */
};

/* What is the same for all cells of a column, found out once. */
struct qres_cell_writer {
    const struct qres_shape *shape;
    uint8_t way; /* enum way in cell_writer.c */
    bool is_affixed;
    bool uses_vectors;
    uint64_t few_end;    /* decimals: magnitudes below it take eight digits */
    uint64_t threes_end; /* those below it go by threes of digits */
    uint64_t float_end;  /* the same of floats */
    uint32_t to_thousandths;
    uint8_t least; /* decimals, of these */
    struct qres_cell_digits digits;
    struct qres_cell_time time;
    double power;        /* floats: 10^places */
    uint64_t plain_from; /* floats: magnitudes without exponent */
    uint64_t plain_end;
};

/* `shape` must outlive the writer. */
void qres_cell_writer_open(struct qres_cell_writer *writer,
                           const struct qres_shape *shape);
/* As qres_cell_writer_put(), for any cell. */
size_t qres_cell_writer_put_any(struct qres_cell_writer *writer, uint64_t bits,
                                uint8_t out[QRES_SHAPE_CELL_MAX]);
/* Prints cells [count], except those that are null, invalid or too long. */
void qres_cell_writer_fill(struct qres_cell_writer *writer,
                           const int64_t *cells, size_t count,
                           struct qres_cell_slot *slots);

/* A number of three decimals at most, by threes of digits. */
static inline uint8_t *
qres_cell_writer_threes(const struct qres_cell_writer *writer,
                        uint32_t thousandths, uint8_t *out) {
    const struct qres_three *part = &qres_threes[thousandths % 1000];
    const struct qres_three *whole;
    uint32_t rest = thousandths / 1000;
    size_t places = part->part[3];

    if (rest >= 1000) {
        whole = &qres_threes[rest / 1000];
        memcpy(out, whole->whole, sizeof whole->whole);
        out += whole->whole[3];
        memcpy(out, qres_threes[rest % 1000].part, sizeof whole->part);
        out += 3;
    } else {
        whole = &qres_threes[rest];
        memcpy(out, whole->whole, sizeof whole->whole);
        out += whole->whole[3];
    }
    *out = writer->digits.mark;
    memcpy(out + 1, part->part, sizeof part->part);
    places = places > writer->least ? places : writer->least;
    return out + places + (places != 0);
}

/*
 * As qres_shape_write() without a nudge. What is in `out` behind the cell may
 * change, too.
 */
static inline size_t qres_cell_writer_put(struct qres_cell_writer *writer,
                                          uint64_t bits,
                                          uint8_t out[QRES_SHAPE_CELL_MAX]) {
#ifdef QRES_WITHOUT_THREES /* the small wasm decoder has no fast path */
    return qres_cell_writer_put_any(writer, bits, out);
#else
    uint64_t magnitude = qres_abs64(qres_int64(bits));
    uint8_t *at = out;

    if (magnitude >= writer->threes_end) {
        return qres_cell_writer_put_any(writer, bits, out);
    }
    *at = '-';
    at += bits >> 63;
    magnitude *= writer->to_thousandths;
    at = qres_cell_writer_threes(writer, (uint32_t)magnitude, at);
    return (size_t)(at - out);
#endif
}

#endif
