/*
 * qres/codec.h: pages and groups.
 *
 * Room: codec (layer 4). Spec: spec/format.md 3.4 and 5.
 *
 * A *group* holds some rows of all columns of a schema (qres/front.h), a
 * *page* one column of a group. A page is decoded from its column's entry in
 * the schema and nothing else.
 * Files are made of them in qres/file.h; firmware and hosts that hold
 * columns already may use them alone.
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

enum qres_level {
    QRES_LEVEL_FAST,    /* 0: adaptive Rice, for microcontrollers */
    QRES_LEVEL_EDGE,    /* 1: adaptive range coder */
    QRES_LEVEL_BEST,    /* 2: a mix of many predictions, the smallest */
    QRES_LEVEL_ARCHIVE, /* 3: lanes; small, and fast to read */
    QRES_LEVEL_QUICK    /* 4: split Rice; the fastest to write and to read */
};
#define QRES_LEVEL_DEFAULT QRES_LEVEL_EDGE

/* Rows of a group where none are asked for: what is worth its memory. */
#define QRES_ROWS_DEFAULT_AT(level)                                            \
    ((level) >= QRES_LEVEL_BEST ? QRES_ROWS_MAX : QRES_ROWS_DEFAULT)

enum qres_method {
    QRES_METHOD_RAW,
    QRES_METHOD_CONSTANT,
    QRES_METHOD_PACKED,
    QRES_METHOD_RICE,
    QRES_METHOD_RANGE,
    QRES_METHOD_MIX,
    QRES_METHOD_SMOOTH,
    QRES_METHOD_DIRECT,
    QRES_METHOD_LANES,
    QRES_METHOD_SWIFT,
    QRES_METHOD_LISTED,      /* lanes, and a list of corrections */
    QRES_METHOD_TRANSFORMED, /* see qres/transform.h */
    QRES_METHOD_QUICK,       /* see qres/quick.h */
    QRES_METHOD_COUNT
};

/* A page is never larger than its raw samples and this. */
#define QRES_PAGE_EXTRA              8
#define QRES_PAGE_BOUND(rows, width) ((rows) * (width) + QRES_PAGE_EXTRA)

/* Working memory of pages up to a level, for up to `rows` rows. */
#define QRES_DIRECT_WORK_SIZE (4 * (1 << 18) + 4 * (1 << 14) + 1024)
#define QRES_PAGE_FORM_SIZE(level)                                             \
    ((level) == QRES_LEVEL_FAST   ? 0                                          \
     : (level) == QRES_LEVEL_EDGE ? QRES_DIRECT_WORK_SIZE                      \
                                  : QRES_MIX_SIZE)
#define QRES_PAGE_WORK_SIZE_AT(rows, level)                                    \
    ((size_t)(rows)*48 + 8 * (QRES_ALPHABET_MAX + 2 * QRES_ADDED_MAX) +        \
     14336 + QRES_PAGE_FORM_SIZE(level))
/* The same for pages of every level. */
#define QRES_PAGE_WORK_SIZE(rows) QRES_PAGE_WORK_SIZE_AT(rows, QRES_LEVEL_BEST)

/*
 * What pages of a group hand to each other. A page takes the signals of the
 * columns that its own refers to, in that order, and gives its own: for each
 * row what the sample moved, in 16 bits; 0 for a row that has none.
 */
struct qres_page_links {
    const int16_t *references[QRES_REFERENCES_MAX]; /* each [count] */
    int16_t *signal;                                /* [count], may be NULL */
};

/*
 * One column of a group to its page: the smallest of raw, constant, packed
 * and the modelled form of `level`, by exact size.
 *
 *   column          in
 *   level           in   enum qres_level
 *   cells           in   [count]
 *   count           in   1..QRES_ROWS_MAX
 *   work            -    [QRES_PAGE_WORK_SIZE_AT(count, level)] aligned to 8
 *   page            out  [size] QRES_PAGE_BOUND always suffices
 *   summary         out  what the encoder saw
 *
 * Returns 0, QRES_E_ARG or QRES_E_SPACE.
 */
struct qres_page_summary {
    size_t size;
    uint32_t missing; /* cells equal to qres_type_missing */
    uint32_t escapes; /* cells that the front end does not reproduce */
    uint8_t method;   /* enum qres_method */
};
struct qres_page_input {
    const struct qres_column *column;
    const int64_t *cells;
    size_t count;
    uint8_t level;
    struct qres_page_links links;
    uint8_t may_be_swift; /* 1, level 1: readers know QRES_METHOD_SWIFT */
    uint8_t is_brief;     /* 1: search less, as files of level 3 do */
};
QRES_MUST_CHECK QRES_API int
qres_page_encode(const struct qres_page_input *input, void *work, uint8_t *page,
                 size_t size, struct qres_page_summary *summary);
/* The same with raw or constant alone: no model has a part in it. */
QRES_MUST_CHECK QRES_API int
qres_page_encode_plain(const struct qres_page_input *input, void *work,
                       uint8_t *page, size_t size,
                       struct qres_page_summary *summary);

/*
 * Shows the bits that a level 1 page of samples, predicted by their past and
 * by input->links if there are any, would have to `observer`, which updates
 * the coder with them: to train a prior.
 * Takes what qres_page_encode takes at level 0; returns 0 or QRES_E_ARG.
 */
QRES_MUST_CHECK QRES_API int
qres_page_observe(const struct qres_page_input *input, void *work,
                  qres_residual_visitor *observer, void *context);

/*
 * The way back. Returns 0, QRES_E_DATA, QRES_E_END or QRES_E_VERSION (an
 * unknown method); `work` has QRES_PAGE_WORK_SIZE(count). Cells are undefined
 * after an error.
 */
QRES_MUST_CHECK QRES_API int qres_page_decode(const struct qres_column *column,
                                              const uint8_t *page, size_t size,
                                              void *work, int64_t *cells,
                                              size_t count);
/*
 * The same with links; without, a column with references is QRES_E_ARG. With
 * a level_end, `work` has QRES_PAGE_WORK_SIZE_AT of the level before it, and
 * a page that asks for more is QRES_E_LIMIT.
 */
struct qres_page_output {
    const struct qres_column *column;
    int64_t *cells;
    size_t count;
    uint8_t level_end; /* 0: every level */
    struct qres_page_links links;
};
QRES_MUST_CHECK QRES_API int
qres_page_decode_linked(const struct qres_page_output *output,
                        const uint8_t *page, size_t size, void *work);
/*
 * The same, but the cells become samples, as qres_type_store gives them: sooner
 * than one after the other. output->cells is memory for the way.
 *
 *   samples  out  the first of them; the others lie `stride` bytes apart.
 *                 Undefined after an error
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
 * The signal of a page that is yet to be encoded, from input->cells alone.
 * Returns 0 or QRES_E_ARG.
 */
QRES_MUST_CHECK QRES_API int
qres_page_signal(const struct qres_page_input *input, void *work,
                 int16_t *signal);

/* Writes the signal of `count` integers that follow `last`: their differences,
 * shifted right by 0 to 63 bits and saturated (spec/format.md 5.9). */
QRES_API void qres_signal_make(const int64_t *values, size_t count,
                               int64_t last, unsigned shift, int16_t *steps);

/*
 * Chooses for each of a run of columns what it refers to, such that no chain
 * is longer than QRES_DEPTH_MAX: by the correlations of their signals.
 *
 *   columns  inout  [count]  references are set; types are read
 *   first    in     index of columns[0] in the schema
 *   signals  in     [count] each [rows]
 *   count    in     1..QRES_LINK_COLUMNS
 *   work     -      [QRES_LINK_WORK_SIZE] aligned to 8
 *
 * Cost: count^2 x 4,096 multiplications of 8 bits, and a search.
 */
#define QRES_LINK_COLUMNS   32
#define QRES_LINK_ROWS      4096
#define QRES_LINK_WORK_SIZE (QRES_LINK_COLUMNS * (QRES_LINK_ROWS + 2048))
struct qres_link_input {
    const int16_t *signals[QRES_LINK_COLUMNS];
    size_t rows;
    uint32_t first;
    uint32_t count;
};
QRES_API void qres_columns_link(struct qres_column *columns,
                                const struct qres_link_input *input,
                                void *work);

/*
 * A level 0 page sample by sample, for firmware: no buffer of samples, one
 * struct a channel. Native integers only; the page has no bound against raw
 * but QRES_RICE_BITS_MAX bits a sample. `scale` may be that of the page
 * before (qres_tap_scale) or a guess: it costs bits, never correctness.
 */
struct qres_tap {
    struct qres_model model;
    struct qres_bit_writer bits;
    uint64_t travel; /* sum of |differences| of this page */
    uint32_t count;
    uint32_t scale;
};
QRES_API void qres_tap_init(struct qres_tap *tap, unsigned scale, uint8_t *page,
                            size_t size);
QRES_MUST_CHECK QRES_API int qres_tap_push(struct qres_tap *tap,
                                           int64_t sample);
QRES_MUST_CHECK QRES_API int qres_tap_finish(struct qres_tap *tap,
                                             size_t *written);
QRES_API unsigned qres_tap_scale(const struct qres_tap *tap);

/*
 * The way back, sample by sample, for pages that a tap wrote: method RICE,
 * nothing missing, no escapes. The caller knows how many samples to pull.
 *
 *   untap           out            points into `page`
 *   page            in   [size]
 *
 * Returns 0, QRES_E_VERSION (a page of another kind), QRES_E_DATA,
 * QRES_E_END. A pull after the last sample, or from a damaged page, returns
 * QRES_E_END or a wrong sample, never more than `page` is read; finish says
 * whether all of the page, and no more, was taken.
 */
struct qres_untap {
    struct qres_model model;
    struct qres_bit_reader bits;
    int64_t first;
    uint32_t count; /* samples pulled */
};
QRES_MUST_CHECK QRES_API int qres_untap_init(struct qres_untap *untap,
                                             const uint8_t *page, size_t size);
QRES_MUST_CHECK QRES_API int qres_untap_pull(struct qres_untap *untap,
                                             int64_t *sample);
QRES_MUST_CHECK QRES_API int qres_untap_finish(const struct qres_untap *untap);

/* ---- groups --------------------------------------------------------- */

/* Payload of GROUP: schema version, rows, page sizes, pages. */
struct qres_group_view {
    uint32_t schema_version;
    uint32_t row_count;
    uint32_t column_count;
    const uint8_t *sizes; /* varints of the page sizes */
    size_t sizes_size;
    const uint8_t *pages; /* first page */
    size_t pages_size;
};
QRES_MUST_CHECK QRES_API int qres_group_unpack(struct qres_group_view *group,
                                               const uint8_t *payload,
                                               size_t size,
                                               uint32_t column_count);
/* Bytes of column `index`'s page, 0 <= index < column_count. */
QRES_API const uint8_t *qres_group_page(const struct qres_group_view *group,
                                        uint32_t index, size_t *size);
/*
 * Writes the payload in front of pages that already stand, in order, at
 * pages[0..pages_size); out may be below pages in one buffer.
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
