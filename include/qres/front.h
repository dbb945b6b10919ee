/*
 * qres/front.h: column types, schemas, and transforms from cells to integers.
 *
 * Module: front (layer 3). Spec: spec/format.md 4.
 *
 * A schema describes the columns of a table. Each column has a transform
 * (`front` in names): a reversible mapping from its cells to the integers that
 * are predicted. It maps a cell to a base integer, and then optionally divides
 * that by a step or replaces it with its rank in a dictionary (`alphabet` in
 * names). qres_front_detect chooses a transform; maps and dictionaries apply it
 * for pages (qres/codec.h) and packets.
 *
 * No function allocates, and structs do not own the memory that they point to.
 * Threads may share any object that none of them modifies.
 */
#ifndef QRES_FRONT_H
#define QRES_FRONT_H

#include "qres/bits.h"
#include "qres/fix.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Limits of the format. Data that exceeds them fails with QRES_E_LIMIT. */
#define QRES_COLUMNS_MAX     4096
#define QRES_ROWS_MAX        65536             /* rows per row group */
#define QRES_ROWS_DEFAULT    16384             /* default rows per row group */
#define QRES_CELLS_MAX       ((size_t)1 << 22) /* cells per row group */
#define QRES_FRONT_STEP_MAX  ((uint64_t)1 << 62)
#define QRES_ALPHABET_MAX    10922   /* entries in a column's dictionary */
#define QRES_ALPHABETS_MAX   262144  /* dictionary entries per schema */
#define QRES_ADDED_MAX       1024    /* entries that one page may add */
#define QRES_BASE_DIGITS_MAX 15      /* of QRES_BASE_DIGITS */
#define QRES_PLACES_MAX      18      /* of QRES_BASE_DECIMAL, and of a scale */
#define QRES_NAME_MAX        1024    /* bytes of a column's name */
#define QRES_NOTE_MAX        1048576 /* bytes of all names and notes */
#define QRES_REFERENCES_MAX  6       /* references per column */
#define QRES_DEPTH_MAX       2       /* length of a chain of references */

/*
 * The storage type of a column: signed integers, unsigned integers or floats of
 * the given number of bits. In memory, each sample is a cell: an int64 with the
 * integer (modulo 2^64 for U64), or the zero-extended bits of the float.
 */
enum qres_type {
    QRES_TYPE_I8,
    QRES_TYPE_I16,
    QRES_TYPE_I32,
    QRES_TYPE_I64,
    QRES_TYPE_U8,
    QRES_TYPE_U16,
    QRES_TYPE_U32,
    QRES_TYPE_U64,
    QRES_TYPE_F32,
    QRES_TYPE_F64,
    QRES_TYPE_BYTES, /* pages contain opaque application data */
    QRES_TYPE_COUNT
};

/* Returns the size of one sample in bytes; 0 for QRES_TYPE_BYTES. */
QRES_API size_t qres_type_width(enum qres_type type);

/*
 * Returns the null sentinel of a type: the default quiet NaN, the lowest signed
 * integer or the highest unsigned integer. It decodes to itself, so a real
 * sample with that value is also preserved.
 */
QRES_API int64_t qres_type_missing(enum qres_type type);

/* Converts `count` little-endian samples, `stride` bytes apart, to cells. */
QRES_API void qres_type_load(enum qres_type type, const uint8_t *samples,
                             size_t stride, size_t count, int64_t *cells);

/* Converts `count` cells to little-endian samples, `stride` bytes apart. */
QRES_API void qres_type_store(enum qres_type type, const int64_t *cells,
                              size_t count, uint8_t *samples, size_t stride);

/*
 * Sets `*order` to a key that sorts like the cell's value. Returns 0 if the
 * cell is a NaN, or else 1.
 */
QRES_API int qres_type_order(enum qres_type type, int64_t cell, int64_t *order);

/* ---- schema ----------------------------------------------------------- */

/* How a cell is mapped to its base integer. */
enum qres_base {
    QRES_BASE_NATIVE,  /* integers, unchanged */
    QRES_BASE_DECIMAL, /* floats: exactly k / 10^places, or k units */
    QRES_BASE_ORDERED, /* floats: their bits as an ordered integer */
    QRES_BASE_DIGITS   /* float64: m / 10^e, m of a fixed number of digits */
};

/* A transform. Zeroed: native for integers, and undetermined for floats. */
struct qres_front {
    uint8_t base;        /* enum qres_base */
    uint8_t narrow;      /* 1: the float64 cells hold float32 values */
    uint8_t places;      /* of QRES_BASE_DECIMAL, 0..18 */
    uint8_t digits;      /* of QRES_BASE_DIGITS, 1..QRES_BASE_DIGITS_MAX */
    uint8_t has_missing; /* 1: the column has its own null sentinel */
    int64_t missing;     /* that sentinel; replaces qres_type_missing */
    /*
     * The divisor of the base integers, 2..QRES_FRONT_STEP_MAX; 0: none.
     * Requires a native or decimal base, and no dictionary.
     */
    uint64_t step;
    uint32_t alphabet_count; /* dictionary entries; 0: no dictionary */
    const int64_t *alphabet; /* [alphabet_count] ascending base integers */
    /*
     * For QRES_BASE_DECIMAL, a unit from qres_divisor_init. If its `power` is
     * 0, the divisor is 10^places.
     */
    struct qres_decimal unit;
};

/* Describes a column. Sizes are in bytes. */
struct qres_column {
    uint8_t type;  /* enum qres_type */
    uint8_t scale; /* integers: value = sample / 10^scale, 0..18 */
    uint16_t name_size;
    uint32_t note_size;
    const uint8_t *name; /* [name_size] UTF-8, without a NUL */
    const uint8_t *note; /* [note_size] application data, stored verbatim */
    struct qres_front front;
    /* The columns whose signals help to predict this one. */
    uint16_t references[QRES_REFERENCES_MAX]; /* [reference_count] indexes */
    uint8_t reference_count;
    const uint8_t *prior; /* for level 1; NULL: built-in; not serialised */
};

/* The columns and metadata of a table. */
struct qres_schema {
    uint32_t version;      /* incremented with each change */
    uint32_t column_count; /* 1..QRES_COLUMNS_MAX */
    uint32_t note_size;
    const uint8_t *note; /* [note_size] application data for the table */
    struct qres_column *columns; /* [column_count] */
};

/*
 * Writes a schema as the payload of a SCHEMA chunk, and sets `*written` to its
 * size. Returns 0, or QRES_E_SPACE if `size` is too small.
 */
QRES_MUST_CHECK QRES_API int qres_schema_pack(const struct qres_schema *schema,
                                              uint8_t *payload, size_t size,
                                              size_t *written);

/* The caller's memory for a parsed schema; see qres_schema_measure. */
struct qres_schema_space {
    struct qres_column *columns; /* [column_max] */
    size_t column_max;
    int64_t *alphabets; /* [alphabet_max] all dictionaries, concatenated */
    size_t alphabet_max;
};

/*
 * Parses a SCHEMA payload. Names and notes then point into `payload`, and
 * columns and dictionaries into the arrays of `space`.
 *
 * Returns 0, QRES_E_DATA if it is malformed, QRES_E_END if it is truncated,
 * QRES_E_VERSION if it is unsupported, or QRES_E_LIMIT if it exceeds `space` or
 * a limit of the format.
 */
QRES_MUST_CHECK QRES_API int
qres_schema_unpack(struct qres_schema *schema,
                   const struct qres_schema_space *space,
                   const uint8_t *payload, size_t size);
/*
 * Counts the columns and dictionary entries in a SCHEMA payload. Returns 0 or
 * an error of qres_schema_unpack.
 */
QRES_MUST_CHECK QRES_API int qres_schema_measure(const uint8_t *payload,
                                                 size_t size,
                                                 size_t *column_count,
                                                 size_t *alphabet_count);

/*
 * Returns the length of a column's longest chain of references: 0 to 2, or 3
 * for a longer chain or a cycle.
 */
QRES_API unsigned qres_schema_depth(const struct qres_schema *schema,
                                    uint32_t column);

/* ---- applying transforms ------------------------------------------------- */

/* A transform that is prepared for converting many cells. */
struct qres_front_map {
    const struct qres_decimal *decimal; /* 10^places, or 10^digits */
    uint64_t step;                      /* 1 if there is none */
    uint8_t base;                       /* enum qres_base */
    uint8_t narrow; /* 1: binary64 cells are transformed as binary32 */
    uint8_t wide;   /* 1: cells are transformed as binary64 */
};

/*
 * Prepares a map for `front`, which must outlive it. Returns 0, or QRES_E_DATA
 * if the base is invalid for the type or the step is invalid for the transform.
 */
QRES_MUST_CHECK QRES_API int
qres_front_map_init(struct qres_front_map *map, enum qres_type type,
                    const struct qres_front *front);

/* Returns the null sentinel of a column. */
static inline int64_t qres_front_missing(enum qres_type type,
                                         const struct qres_front *front) {
    return front->has_missing ? front->missing : qres_type_missing(type);
}

/*
 * Returns 0 if qres_front_map_init accepts the transform and a schema can store
 * it, or else QRES_E_DATA.
 */
QRES_MUST_CHECK QRES_API int qres_front_check(enum qres_type type,
                                              const struct qres_front *front);

/*
 * Maps a binary64 to its base integer under QRES_BASE_DIGITS. `digits` is
 * qres_decimal_at of the number of digits. Returns 1 if `*base` restores the
 * value exactly, or else 0.
 */
QRES_API int qres_significant_forward(const struct qres_decimal *digits,
                                      uint64_t bits, int64_t *base);

/* The inverse of qres_significant_forward; returns the bits of a binary64. */
QRES_API uint64_t qres_significant_backward(const struct qres_decimal *digits,
                                            int64_t base);

/*
 * Divides `*base`, the base integer of `cell`, by the map's step, which must
 * exceed 1. Rounds to nearest, so `*base` need not be an exact multiple.
 * Returns 1 if the quotient restores the cell, or else 0 with `*base`
 * unchanged.
 */
QRES_API int qres_front_map_divide(const struct qres_front_map *map,
                                   int64_t cell, int64_t *base);

/*
 * Sets `*base` to a cell's base integer, without dividing by the step. Returns
 * 1, or 0 if the cell has none.
 */
static inline int qres_front_map_base(const struct qres_front_map *map,
                                      int64_t cell, int64_t *base) {
    uint64_t bits = (uint64_t)cell;

    if (map->base == QRES_BASE_NATIVE) {
        *base = cell;
        return 1;
    }
    if (map->narrow) {
        uint32_t narrow;

        if (qres_float64_narrow(bits, &narrow) != QRES_OK) {
            return 0;
        }
        bits = narrow;
    }
    if (map->base == QRES_BASE_ORDERED) {
        *base = map->wide ? qres_float64_order(bits)
                          : qres_float32_order((uint32_t)bits);
        return 1;
    }
    if (map->base == QRES_BASE_DIGITS) {
        return qres_significant_forward(map->decimal, bits, base);
    }
    return (map->wide ? qres_decimal_match64(map->decimal, bits, base)
                      : qres_decimal_match32(map->decimal, (uint32_t)bits,
                                             base)) == QRES_OK;
}

/* Like qres_front_map_base, but also divides by the step. */
static inline int qres_front_map_forward(const struct qres_front_map *map,
                                         int64_t cell, int64_t *base) {
    return qres_front_map_base(map, cell, base) &&
           (map->step == 1 || qres_front_map_divide(map, cell, base));
}

/*
 * Returns the cell for any integer: the inverse of qres_front_map_forward. For
 * an ordered binary32, only the low 32 bits are used. A native integer is not
 * truncated to the width of its type.
 */
static inline int64_t qres_front_map_backward(const struct qres_front_map *map,
                                              int64_t base) {
    uint64_t bits;

    base = qres_int64((uint64_t)base * map->step);
    if (map->base == QRES_BASE_NATIVE) {
        return base;
    }
    if (map->base == QRES_BASE_ORDERED) {
        bits = map->wide ? qres_float64_unorder(base)
                         : qres_float32_unorder(qres_int32((uint32_t)base));
    } else if (map->base == QRES_BASE_DIGITS) {
        bits = qres_significant_backward(map->decimal, base);
    } else {
        bits = map->wide ? qres_decimal_round64(map->decimal, base)
                         : qres_decimal_round32(map->decimal, base);
    }
    return qres_int64(map->narrow ? qres_float32_widen((uint32_t)bits) : bits);
}

/* A working dictionary: the schema's entries and those that a page adds. */
struct qres_alphabet {
    int64_t *values; /* [QRES_ALPHABET_MAX + QRES_ADDED_MAX] ascending */
    size_t count;    /* entries in use */
    size_t max;      /* limit of `count`; 0: no dictionary */
};

/*
 * Initialises a dictionary by copying the entries of `front`, if any, to
 * `values`, which must outlive it.
 */
QRES_API void qres_alphabet_init(struct qres_alphabet *alphabet,
                                 const struct qres_front *front,
                                 int64_t *values);
/*
 * Searches `count` ascending values. Returns the rank of `value` and sets
 * `*found` to 1, or returns its insertion point and sets `*found` to 0.
 */
QRES_API size_t qres_alphabet_rank(const int64_t *values, size_t count,
                                   int64_t value, int *found);

/* Like qres_alphabet_rank, for a working dictionary. */
static inline size_t qres_alphabet_search(const struct qres_alphabet *alphabet,
                                          int64_t value, int *found) {
    return qres_alphabet_rank(alphabet->values, alphabet->count, value, found);
}
/*
 * Inserts a new value at the rank from qres_alphabet_search. The dictionary
 * must not be full.
 */
QRES_API void qres_alphabet_insert(struct qres_alphabet *alphabet, size_t rank,
                                   int64_t value);
/*
 * Writes `count` as a varint, followed by the values, which must be strictly
 * ascending and at most QRES_ALPHABET_MAX in number. Reports errors in
 * out->error.
 */
QRES_API void qres_alphabet_pack(const int64_t *values, size_t count,
                                 struct qres_writer *out);

/*
 * Reads the values from qres_alphabet_pack, after the caller has read the
 * count.
 *
 *   values  out  [count]  NULL: skip them
 *   count   in            1 to QRES_ALPHABET_MAX
 *
 * Returns 0, QRES_E_END if they are truncated, or QRES_E_DATA if malformed.
 */
QRES_MUST_CHECK QRES_API int
qres_alphabet_unpack(struct qres_reader *in, int64_t *values, size_t count);

/* Returns 1 if no more values can be inserted, or else 0. */
static inline int qres_alphabet_is_full(const struct qres_alphabet *alphabet) {
    return alphabet->count >= alphabet->max;
}

/* ---- segments: lattices of floats -------------------------------------- */

/* How the parameters of a segment are determined. */
enum qres_segment_kind {
    QRES_SEGMENT_PLAIN,   /* base = origin + k */
    QRES_SEGMENT_AFFINE,  /* factor 1; the other parameters are stored */
    QRES_SEGMENT_SAMPLE,  /* z-scores of k, with the variance over n - 1 */
    QRES_SEGMENT_STANDARD /* z-scores of k, with the variance over n */
};
#define QRES_SEGMENT_KINDS      4
#define QRES_SEGMENT_DIGITS_MAX 9 /* of binary32 */
#define QRES_SEGMENT_ROWS_MIN   8 /* mean length; limits the segment count */
#define QRES_SEGMENTS_MAX(rows) ((rows) / QRES_SEGMENT_ROWS_MIN + 1)

/*
 * A run of floats on a lattice: (origin + scale * k) * factor * 2^exponent for
 * integers k, rounded to decimal digits and then to the float type. A
 * correction is a cell's base integer minus that of its lattice point.
 */
struct qres_segment {
    int64_t origin;
    int64_t scale;
    uint64_t factor;
    int32_t exponent;
    uint32_t length; /* number of integers; k is relative to the first */
    uint8_t kind;    /* enum qres_segment_kind */
    uint8_t exact;   /* 1: there are no corrections */
};

/*
 * Computes the parameters of a SAMPLE or STANDARD segment from its `length`
 * values, with k = values[i] - values[0].
 */
QRES_API void qres_segment_normalise(struct qres_segment *segment,
                                     const int64_t *values);

/* A lattice point before rounding, with the magnitude size * 2^exponent. */
struct qres_point {
    uint64_t size; /* 0, or at least 2^63 */
    int32_t exponent;
    uint8_t negative;
};

/* Returns point k of a segment's lattice. */
QRES_API struct qres_point
qres_segment_point(const struct qres_segment *segment, int64_t k);

/*
 * Returns the base integer nearest to a point, for a map of QRES_BASE_ORDERED
 * or QRES_BASE_DIGITS. First rounds to `digits` decimal digits, unless that is
 * 0.
 */
QRES_API int64_t qres_point_round(const struct qres_front_map *map,
                                  struct qres_point point, unsigned digits);

/* Bytes of working memory for qres_segments_find. */
#define QRES_SEGMENTS_WORK_SIZE 4096

/* The caller's memory for qres_segments_find. */
struct qres_segments_space {
    int64_t *scratch;              /* [count] */
    struct qres_segment *segments; /* [QRES_SEGMENTS_MAX(count)] */
    void *work;                    /* [QRES_SEGMENTS_WORK_SIZE] */
};

/*
 * Splits the base integers of a page into segments.
 *
 *   map     in     of QRES_BASE_ORDERED or QRES_BASE_DIGITS
 *   values  inout  [count]  base integers, replaced by the integers to predict
 *   space   inout  scratch memory; `segments` receives the result
 *   digits  out    for qres_point_round
 *
 * Returns the number of segments, or 0, with `values` unchanged, if there is no
 * lattice. Cost: a few probes without a lattice, and about 150 ns per sample
 * with one.
 */
QRES_API size_t qres_segments_find(const struct qres_front_map *map,
                                   int64_t *values, size_t count,
                                   const struct qres_segments_space *space,
                                   unsigned *digits);

/* ---- detection -------------------------------------------------------- */

#define QRES_ALPHABET_SHARE 3 /* minimum cells per dictionary entry */

/* Bytes of working memory for qres_front_detect. */
#define QRES_DETECT_WORK_SIZE (4 * 32768 + 4 * QRES_ALPHABET_MAX + 8192)

/*
 * Chooses the transform of a column from consecutive cells.
 *
 *   cells     in       [count]  in row order
 *   front     out      its dictionary points into `alphabet`
 *   alphabet  out      [QRES_ALPHABET_MAX]  receives at most
 *                      count / QRES_ALPHABET_SHARE entries
 *   work      scratch  [QRES_DETECT_WORK_SIZE]  aligned to 8 bytes
 *
 * Cost: examines a subset of the cells, and makes two full passes if many
 * values repeat.
 */
QRES_API void qres_front_detect(enum qres_type type, const int64_t *cells,
                                size_t count, struct qres_front *front,
                                int64_t *alphabet, void *work);

#ifdef __cplusplus
}
#endif

#endif
