/*
 * qres/codec.h: encodes and decodes pages and row groups.
 *
 * Module: codec (layer 4). Spec: spec/format.md 3.4 and 5.
 *
 * A row group contains consecutive rows of all columns of a schema
 * (qres/front.h), and a page contains one column of a row group. Decoding a
 * page requires only its column's entry in the schema and the signals of any
 * columns that it references. qres/file.h builds files from pages; programs
 * that already hold columns may use pages directly.
 *
 * No function allocates. Working memory belongs to the caller and must be
 * aligned to 8 bytes. Threads must not share it, a qres_tap or a qres_untap.
 */
#ifndef QRES_CODEC_H
#define QRES_CODEC_H

#include "qres/front.h"
#include "qres/mix.h"
#include "qres/model.h"
#include "qres/residual.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- pages ------------------------------------------------------------ */

/* Compression levels: trade-offs between size and speed. */
enum qres_level {
    QRES_LEVEL_FAST,    /* 0: adaptive Rice, for microcontrollers */
    QRES_LEVEL_EDGE,    /* 1: adaptive range coder */
    QRES_LEVEL_BEST,    /* 2: context mixing; the smallest output */
    QRES_LEVEL_ARCHIVE, /* 3: lanes; small, and fast to read */
    QRES_LEVEL_QUICK,   /* 4: split Rice; the fastest to write and to read */
    QRES_LEVEL_STANDARD /* 5: pipeline pages; only for qres/file.h */
};
#define QRES_LEVEL_DEFAULT QRES_LEVEL_EDGE

/* The default number of rows per row group at a level. */
#define QRES_ROWS_DEFAULT_AT(level)                                            \
    ((level) >= QRES_LEVEL_BEST ? QRES_ROWS_MAX : QRES_ROWS_DEFAULT)

/* The encoding method of a page (spec/format.md 5.1). */
enum qres_method {
    QRES_METHOD_RAW,         /* uncompressed samples */
    QRES_METHOD_CONSTANT,    /* one sample, which all rows equal */
    QRES_METHOD_PACKED,      /* bit packing */
    QRES_METHOD_RICE,        /* Rice-coded residuals */
    QRES_METHOD_RANGE,       /* range-coded residuals */
    QRES_METHOD_MIX,         /* see qres/mix.h */
    QRES_METHOD_SMOOTH,      /* floats predicted as real numbers */
    QRES_METHOD_DIRECT,      /* see spec/format.md 5.6 */
    QRES_METHOD_LANES,       /* see qres/lanes.h */
    QRES_METHOD_SWIFT,       /* see qres/swift.h */
    QRES_METHOD_LISTED,      /* lanes, and a list of corrections */
    QRES_METHOD_TRANSFORMED, /* see qres/transform.h */
    QRES_METHOD_QUICK,       /* see qres/quick.h */
    QRES_METHOD_PIPELINE,    /* see qres/transform.h */
    QRES_METHOD_COUNT
};

/* The maximum overhead and size of a page, for samples of `width` bytes. */
#define QRES_PAGE_EXTRA              8
#define QRES_PAGE_BOUND(rows, width) ((rows) * (width) + QRES_PAGE_EXTRA)

/*
 * QRES_PAGE_WORK_SIZE_AT gives the bytes of working memory for pages of up to
 * `rows` rows, at levels up to `level`.
 */
#define QRES_DIRECT_WORK_SIZE (4 * (1 << 18) + 4 * (1 << 14) + 1024)
#define QRES_PAGE_FORM_SIZE(level)                                             \
    ((level) == QRES_LEVEL_FAST   ? 0                                          \
     : (level) == QRES_LEVEL_EDGE ? QRES_DIRECT_WORK_SIZE                      \
                                  : QRES_MIX_SIZE)
#define QRES_PAGE_WORK_SIZE_AT(rows, level)                                    \
    ((size_t)(rows)*48 + 8 * (QRES_ALPHABET_MAX + 2 * QRES_ADDED_MAX) +        \
     14336 + QRES_PAGE_FORM_SIZE(level))
/* Bytes of working memory that suffice at every level. */
#define QRES_PAGE_WORK_SIZE(rows) QRES_PAGE_WORK_SIZE_AT(rows, QRES_LEVEL_BEST)

/*
 * The inputs and output of cross-column prediction. The signal of a page is the
 * change of its sample in each row, in 16 bits, or 0 for a row without a
 * sample. A page reads the signals of the columns that it references, in the
 * order of its column's `references`, and writes its own signal.
 */
struct qres_page_links {
    const int16_t *references[QRES_REFERENCES_MAX]; /* in: each [count] */
    int16_t *signal;                                /* out: [count], or NULL */
};

/* The result of encoding a page. */
struct qres_page_summary {
    size_t size;      /* bytes written */
    uint32_t missing; /* cells equal to qres_type_missing */
    uint32_t escapes; /* cells that the transform cannot restore */
    uint8_t method;   /* enum qres_method */
};

/* One column of a row group, and the settings for encoding it. */
struct qres_page_input {
    const struct qres_column *column;
    const int64_t *cells; /* [count] */
    size_t count;         /* 1 to QRES_ROWS_MAX */
    uint8_t level;        /* enum qres_level */
    struct qres_page_links links;
    uint8_t may_be_swift; /* 1: level 1 may use QRES_METHOD_SWIFT */
    uint8_t is_brief;     /* 1: search less, as files of level 3 do */
};

/*
 * Encodes a page with the method that gives the fewest bytes: raw, constant,
 * packed, or the predictive method of the level.
 *
 *   work     scratch  [QRES_PAGE_WORK_SIZE_AT(count, level)]
 *   page     out      [size]  QRES_PAGE_BOUND always suffices
 *   summary  out      the size, method and statistics of the page
 *
 * Returns 0, QRES_E_ARG if `input` is invalid, or QRES_E_SPACE if `page` is too
 * small.
 */
QRES_MUST_CHECK QRES_API int
qres_page_encode(const struct qres_page_input *input, void *work, uint8_t *page,
                 size_t size, struct qres_page_summary *summary);
/* Like qres_page_encode, but uses only the raw and constant methods. */
QRES_MUST_CHECK QRES_API int
qres_page_encode_plain(const struct qres_page_input *input, void *work,
                       uint8_t *page, size_t size,
                       struct qres_page_summary *summary);

/*
 * Passes the bits of a level 1 page to `observer`, with `context`, to train a
 * prior. Samples are predicted from earlier samples and from any input->links.
 * The observer must update the coder with each bit. `input` and `work` are as
 * for qres_page_encode at level 0.
 *
 * Returns 0, or QRES_E_ARG if `input` is invalid.
 */
QRES_MUST_CHECK QRES_API int
qres_page_observe(const struct qres_page_input *input, void *work,
                  qres_residual_visitor *observer, void *context);

/*
 * Decodes a page of a column without references.
 *
 *   page   in       [size]
 *   work   scratch  [QRES_PAGE_WORK_SIZE(count)]
 *   cells  out      [count]  undefined on error
 *
 * Returns 0, QRES_E_ARG if the column has references, QRES_E_DATA if the page
 * is malformed, QRES_E_END if it is truncated, or QRES_E_VERSION if its method
 * is unknown.
 */
QRES_MUST_CHECK QRES_API int qres_page_decode(const struct qres_column *column,
                                              const uint8_t *page, size_t size,
                                              void *work, int64_t *cells,
                                              size_t count);
/* The destination and settings for decoding a page. */
struct qres_page_output {
    const struct qres_column *column;
    int64_t *cells;    /* [count] */
    size_t count;      /* rows in the page */
    uint8_t level_end; /* 1 + the highest level to accept; 0: all levels */
    struct qres_page_links links;
};

/*
 * Like qres_page_decode, with cross-column prediction. Returns QRES_E_ARG if
 * the signal of a referenced column is missing.
 *
 * If `level_end` is set, `work` requires only QRES_PAGE_WORK_SIZE_AT(count,
 * level_end - 1) bytes, and a page that needs more fails with QRES_E_LIMIT.
 */
QRES_MUST_CHECK QRES_API int
qres_page_decode_linked(const struct qres_page_output *output,
                        const uint8_t *page, size_t size, void *work);
/*
 * Like qres_page_decode_linked followed by qres_type_store, but faster.
 * output->cells is scratch memory.
 *
 *   samples  out  one sample every `stride` bytes; undefined on error
 */
QRES_MUST_CHECK QRES_API int
qres_page_decode_samples(const struct qres_page_output *output,
                         const uint8_t *page, size_t size, void *work,
                         uint8_t *samples, size_t stride);

/*
 * Decodes only output->links.signal, which is faster, for a page that merely
 * predicts others. output->cells is scratch memory. Corruption that would
 * affect only the cells may go unreported.
 */
QRES_MUST_CHECK QRES_API int
qres_page_decode_signal(const struct qres_page_output *output,
                        const uint8_t *page, size_t size, void *work);

/*
 * Computes the signal of a page, input->count values, from input->cells without
 * encoding it. Returns 0, or QRES_E_ARG if `input` is invalid.
 */
QRES_MUST_CHECK QRES_API int
qres_page_signal(const struct qres_page_input *input, void *work,
                 int16_t *signal);

/* Writes the signal of `count` integers that follow `last`: their differences,
 * shifted right by 0 to 63 bits and saturated (spec/format.md 5.9). */
QRES_API void qres_signal_make(const int64_t *values, size_t count,
                               int64_t last, unsigned shift, int16_t *steps);

/* Limits of qres_columns_link, and its working memory in bytes. */
#define QRES_LINK_COLUMNS   32   /* columns per call */
#define QRES_LINK_ROWS      4096 /* rows examined */
#define QRES_LINK_WORK_SIZE (QRES_LINK_COLUMNS * (QRES_LINK_ROWS + 2048))

/* The signals of consecutive columns of a schema. */
struct qres_link_input {
    const int16_t *signals[QRES_LINK_COLUMNS]; /* [count], each [rows] */
    size_t rows;
    uint32_t first; /* schema index of the first column */
    uint32_t count; /* 1 to QRES_LINK_COLUMNS */
};

/*
 * Chooses the references of each column from the correlations of the signals.
 * No chain of references is longer than QRES_DEPTH_MAX.
 *
 *   columns  inout    [input->count]  types are read, references are set
 *   work     scratch  [QRES_LINK_WORK_SIZE]
 *
 * Cost: count^2 * 4,096 8-bit multiplications, and a search.
 */
QRES_API void qres_columns_link(struct qres_column *columns,
                                const struct qres_link_input *input,
                                void *work);

/*
 * A tap is a streaming encoder of one level 0 page, for firmware. It buffers no
 * samples and supports only native integers; use one per channel. The page may
 * be larger than the raw samples, with up to QRES_RICE_BITS_MAX bits per
 * sample.
 */
struct qres_tap {
    struct qres_model model;
    struct qres_bit_writer bits;
    uint64_t travel; /* sum of |differences| of this page */
    uint32_t count;  /* samples pushed */
    uint32_t scale;
};

/*
 * Starts a page.
 *
 *   scale  in   0 to QRES_SCALE_MAX: qres_tap_scale of the previous page, or
 *               an estimate, which affects only the compression ratio
 *   page   out  [size]  must stay valid until qres_tap_finish
 */
QRES_API void qres_tap_init(struct qres_tap *tap, unsigned scale, uint8_t *page,
                            size_t size);

/*
 * Encodes a sample. Returns 0, QRES_E_SPACE if the buffer is full, or
 * QRES_E_LIMIT if the page already has QRES_ROWS_MAX samples.
 */
QRES_MUST_CHECK QRES_API int qres_tap_push(struct qres_tap *tap,
                                           int64_t sample);

/*
 * Completes the page and sets `*written` to its size in bytes. Returns 0,
 * QRES_E_SPACE if the buffer is too small, or QRES_E_STATE if no sample was
 * pushed.
 */
QRES_MUST_CHECK QRES_API int qres_tap_finish(struct qres_tap *tap,
                                             size_t *written);

/*
 * Returns the scale of the samples pushed so far, for the next page. With fewer
 * than two samples, returns the initial scale.
 */
QRES_API unsigned qres_tap_scale(const struct qres_tap *tap);

/*
 * A streaming decoder for pages from a qres_tap: QRES_METHOD_RICE without nulls
 * or escapes. The caller must know the number of samples.
 */
struct qres_untap {
    struct qres_model model;
    struct qres_bit_reader bits;
    int64_t first;  /* the first sample of the page */
    uint32_t count; /* samples pulled */
};

/*
 * Starts decoding the `size` bytes of `page`, which must outlive the decoder.
 * Returns 0, QRES_E_VERSION for another kind of page, QRES_E_DATA if the header
 * is malformed, or QRES_E_END if it is truncated.
 */
QRES_MUST_CHECK QRES_API int qres_untap_init(struct qres_untap *untap,
                                             const uint8_t *page, size_t size);

/*
 * Decodes the next sample. Returns 0, QRES_E_END or QRES_E_DATA. After the last
 * sample, or in a corrupt page, it may return 0 with a wrong sample, but it
 * never reads outside the page.
 */
QRES_MUST_CHECK QRES_API int qres_untap_pull(struct qres_untap *untap,
                                             int64_t *sample);

/*
 * Returns 0 if exactly the whole page was consumed, or else an error of
 * qres_bit_reader_finish.
 */
QRES_MUST_CHECK QRES_API int qres_untap_finish(const struct qres_untap *untap);

/* ---- row groups ---------------------------------------------------------- */

/* The parsed payload of a GROUP chunk. Sizes are in bytes. */
struct qres_group_view {
    uint32_t schema_version;
    uint32_t row_count;
    uint32_t column_count;
    const uint8_t *sizes; /* varints of the page sizes */
    size_t sizes_size;
    const uint8_t *pages; /* first page */
    size_t pages_size;
};

/*
 * Parses a GROUP payload for a schema of `column_count` columns. `group` then
 * points into `payload`.
 *
 * Returns 0, QRES_E_DATA or QRES_E_END if the payload is malformed or
 * truncated, or QRES_E_LIMIT if it exceeds a limit such as QRES_ROWS_MAX or
 * QRES_CELLS_MAX.
 */
QRES_MUST_CHECK QRES_API int qres_group_unpack(struct qres_group_view *group,
                                               const uint8_t *payload,
                                               size_t size,
                                               uint32_t column_count);
/* Returns the page of column `index` < column_count, and sets `*size`. */
QRES_API const uint8_t *qres_group_page(const struct qres_group_view *group,
                                        uint32_t index, size_t *size);
/*
 * Writes the header of a GROUP payload. The caller places the pages after it,
 * in column order; they may already be further on in the same buffer.
 *
 *   row_count   in  1 to QRES_ROWS_MAX
 *   page_sizes  in  [column_count]  in bytes
 *
 * Returns 0, or QRES_E_SPACE if `out` is too small.
 */
QRES_MUST_CHECK QRES_API int qres_group_pack(uint32_t schema_version,
                                             uint32_t row_count,
                                             const size_t *page_sizes,
                                             uint32_t column_count,
                                             struct qres_writer *out);

#ifdef __cplusplus
}
#endif

#endif
