/*
 * qres/quick.h: split Rice coding, the page method of the level quick.
 *
 * Module: quick (layer 4). Spec: spec/quick.md.
 *
 * These functions handle the bytes after a page's method byte. Applications use
 * QRES_LEVEL_QUICK with qres/codec.h or qres/file.h instead.
 *
 * No function allocates. Threads must not share working memory.
 */
#ifndef QRES_QUICK_H
#define QRES_QUICK_H

#include "qres/front.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_QUICK_WORK_SIZE 786432 /* bytes of working memory */

/* The description of a page, and the caller's working memory. */
struct qres_quick {
    void *work;        /* [QRES_QUICK_WORK_SIZE] aligned to 8 */
    size_t count;      /* rows, 1..QRES_ROWS_MAX */
    uint8_t type;      /* enum qres_type, except QRES_TYPE_BYTES */
    uint8_t is_scalar; /* 1: use the reference kernels; same results */
};

/*
 * Appends page->count cells to `out`, and counts those that equal
 * qres_type_missing. Returns 0, or QRES_E_SPACE if they do not fit.
 * Incompressible cells need slightly more than their raw size.
 */
QRES_MUST_CHECK QRES_API int qres_quick_encode(const struct qres_quick *page,
                                               const int64_t *cells,
                                               struct qres_writer *out,
                                               size_t *null_count);

/*
 * Decodes the rest of `in`.
 *
 *   cells    out  [page->count]  written only if `samples` is NULL
 *   samples  out  little-endian samples, `stride` bytes apart, or NULL
 *
 * Returns 0, or QRES_E_DATA or QRES_E_END if the page is corrupt. The outputs
 * are then undefined.
 */
QRES_MUST_CHECK QRES_API int qres_quick_decode(const struct qres_quick *page,
                                               struct qres_reader *in,
                                               int64_t *cells, uint8_t *samples,
                                               size_t stride);

/* Returns 1 if the rest of `in` decodes to `cells`, and otherwise 0. */
QRES_API int qres_quick_matches(const struct qres_quick *page,
                                struct qres_reader *in, const int64_t *cells);

#ifdef __cplusplus
}
#endif

#endif
