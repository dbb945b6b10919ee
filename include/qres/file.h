/*
 * qres/file.h: compresses and decompresses .qres files in memory.
 *
 * Module: file (layer 5). Spec: spec/format.md 3.
 *
 * A file is a magic number followed by chunks. qres_compress and
 * qres_decompress process a table in one call; qres_encoder and qres_decoder
 * stream it. Working memory belongs to the caller, must be aligned to 8 bytes,
 * and must outlive the object in it, which needs no cleanup. Interleaved rows
 * hold one little-endian sample per column, without padding. A cell is a sample
 * as an int64 (see qres_type_load). Sizes are in bytes.
 *
 * A function that can fail returns 0 on success. Its description ends with its
 * error codes and their causes. Outputs are undefined on failure.
 */
#ifndef QRES_FILE_H
#define QRES_FILE_H

#include "qres/transform.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- format versions ----------------------------------------------------- */

/* The version of the specification that this library implements. */
#define QRES_SPEC_MAJOR 1
#define QRES_SPEC_MINOR 5

/* A format version as a number. A file records the oldest version that can read
 * it. This library reads FIRST, and 1.0 to NEWEST. */
#define QRES_FORMAT(major, minor) ((major)*256u + (minor))
#define QRES_FORMAT_FIRST         QRES_FORMAT(0, 2)
#define QRES_FORMAT_LANES         QRES_FORMAT(1, 1) /* for QRES_LEVEL_ARCHIVE */
#define QRES_FORMAT_SWIFT         QRES_FORMAT(1, 1) /* for swift pages */
#define QRES_FORMAT_TRANSFORMS    QRES_FORMAT(1, 3) /* qres/transform.h */
#define QRES_FORMAT_QUICK         QRES_FORMAT(1, 4) /* for QRES_LEVEL_QUICK */
#define QRES_FORMAT_PIPELINE      QRES_FORMAT(1, 5) /* QRES_LEVEL_STANDARD */
#define QRES_FORMAT_NEWEST        QRES_FORMAT(QRES_SPEC_MAJOR, QRES_SPEC_MINOR)

/* ---- chunks -------------------------------------------------------------- */

/* The type of a chunk (spec/format.md 3.2). */
enum qres_chunk {
    QRES_CHUNK_SCHEMA = 1,
    QRES_CHUNK_GROUP = 2, /* a row group */
    QRES_CHUNK_INDEX = 3,
    QRES_CHUNK_GENES = 4, /* reserved; readers reject it */
    QRES_CHUNK_END = 5,
    QRES_CHUNK_LINK = 6,   /* only in packet files */
    QRES_CHUNK_PRIOR = 7,  /* optional; must be the first chunk */
    QRES_CHUNK_STREAM = 8, /* only in files of stream frames */
    QRES_CHUNK_META = 0x81 /* readers skip unknown types with bit 7 set */
};

#define QRES_MAGIC_SIZE  8
#define QRES_END_SIZE    16
#define QRES_CHUNK_EXTRA (1 + QRES_VARINT_MAX + 4) /* maximum overhead */
#define QRES_PAYLOAD_MAX 33554416 /* largest that all readers accept */

/* Writes the magic number of QRES_FORMAT_FIRST, which all readers accept. */
QRES_API void qres_magic_pack(uint8_t magic[QRES_MAGIC_SIZE]);

/* Writes the magic number of `format`. QRES_E_VERSION: unsupported version. */
QRES_MUST_CHECK QRES_API int
qres_magic_pack_format(uint8_t magic[QRES_MAGIC_SIZE], unsigned format);

/* Checks a magic number. QRES_E_DATA: invalid; QRES_E_VERSION: unsupported. */
QRES_MUST_CHECK QRES_API int
qres_magic_check(const uint8_t magic[QRES_MAGIC_SIZE]);

/* Returns the format version in a magic number, without validating it. */
QRES_API unsigned qres_magic_format(const uint8_t magic[QRES_MAGIC_SIZE]);

/* Writes a chunk (type, length, payload, CRC-32C) of `*written` bytes to `out`,
 * which may overlap `payload`. QRES_E_SPACE: `size` is too small. */
QRES_MUST_CHECK QRES_API int qres_chunk_pack(unsigned type,
                                             const uint8_t *payload,
                                             size_t payload_size, uint8_t *out,
                                             size_t size, size_t *written);

/* A parsed chunk. */
struct qres_chunk_view {
    const uint8_t *payload; /* points into the parsed data */
    size_t payload_size;
    size_t size;  /* of the whole chunk */
    uint8_t type; /* enum qres_chunk */
};

/* Parses the chunk at the start of `data`. QRES_E_END: incomplete; view->size
 * is the size required, or 0 if unknown. QRES_E_LIMIT: the payload exceeds
 * chunk_max - 16. QRES_E_CHECKSUM, QRES_E_DATA: corrupt. */
QRES_MUST_CHECK QRES_API int qres_chunk_unpack(const uint8_t *data, size_t size,
                                               size_t chunk_max,
                                               struct qres_chunk_view *view);

/* Writes an END chunk with the file offset of the last INDEX, or 0. */
QRES_API void qres_end_pack(uint64_t index_offset, uint8_t out[QRES_END_SIZE]);

/* Reads the INDEX offset from an END chunk. QRES_E_DATA: invalid chunk. */
QRES_MUST_CHECK QRES_API int qres_end_unpack(const struct qres_chunk_view *view,
                                             uint64_t *index_offset);

/* ---- custom priors ------------------------------------------------------- */

#define QRES_DIGEST_SIZE      16 /* prefix of the prior's BLAKE3 hash */
#define QRES_PRIOR_CHUNK_SIZE (3 + 1 + QRES_PRIOR_SIZE + 4)

/* A prior (initial probabilities from `qres train`); zeroed: the built-in one.
 * An encoder embeds `bytes`, or only `digest` if both are set. A decoder needs
 * both to read a file that has only the digest. */
struct qres_prior {
    const uint8_t *bytes;  /* [QRES_PRIOR_SIZE], see qres/residual.h */
    const uint8_t *digest; /* [QRES_DIGEST_SIZE] */
};

/* Writes a PRIOR chunk with the digest, if set, or else the bytes, and returns
 * its size. A .qprior file is a magic number and this chunk. */
QRES_API size_t qres_prior_pack(const struct qres_prior *prior,
                                uint8_t out[QRES_PRIOR_CHUNK_SIZE]);

/* Points one field of `prior` into a PRIOR payload and clears the other.
 * QRES_E_DATA: malformed; QRES_E_VERSION: unsupported. */
QRES_MUST_CHECK QRES_API int qres_prior_unpack(struct qres_prior *prior,
                                               const uint8_t *payload,
                                               size_t size);

/* Sets `*bytes` to those of `prior`, or of `known` if the digests match.
 * QRES_E_FOUND: neither applies. */
QRES_MUST_CHECK QRES_API int qres_prior_find(const struct qres_prior *prior,
                                             const struct qres_prior *known,
                                             const uint8_t **bytes);

/* ---- index --------------------------------------------------------------- */

/* The index entry of a row group. */
struct qres_index_group {
    uint64_t offset;        /* file offset of the row group's GROUP chunk */
    uint64_t schema_offset; /* file offset of its SCHEMA chunk */
    uint64_t size;          /* of the GROUP chunk */
    uint32_t row_count;
};

/* Statistics of one page. `min` and `max` are keys of qres_type_order. */
struct qres_index_column {
    uint64_t page_size;
    uint32_t missing;   /* number of nulls */
    uint32_t has_range; /* 0: only nulls and NaNs; min and max are 0 */
    int64_t min;
    int64_t max;
};

/* An iterator over the entries of an INDEX chunk. */
struct qres_index_reader {
    struct qres_reader in;
    uint64_t previous;  /* file offset of the previous INDEX; 0: none */
    uint64_t first_row; /* row number at which this INDEX begins */
    uint64_t offset;    /* of the last row group read */
    uint32_t column_count;
    uint32_t group_count; /* row groups not yet read */
    uint32_t columns_left;
};

/* Starts reading an INDEX payload, which must outlive the reader. Like the next
 * two functions, returns QRES_E_DATA, QRES_E_END or QRES_E_LIMIT if it is
 * malformed. */
QRES_MUST_CHECK QRES_API int qres_index_open(struct qres_index_reader *reader,
                                             const uint8_t *payload,
                                             size_t size);

/* Reads the next row group. QRES_E_STATE: none left, or unread columns. */
QRES_MUST_CHECK QRES_API int qres_index_next(struct qres_index_reader *reader,
                                             struct qres_index_group *group);

/* Reads the row group's next column. QRES_E_STATE: none left. */
QRES_MUST_CHECK QRES_API int
qres_index_next_column(struct qres_index_reader *reader,
                       struct qres_index_column *column);

/* ---- threads ------------------------------------------------------------- */

#define QRES_WORKERS_MAX 64

/* Runs work item `index` on thread `worker` of a qres_crew. */
typedef void qres_task(void *context, uint32_t index, uint32_t worker);

/* The caller's thread pool; zeroed: none. `run` must call task(context, i, w)
 * once for each i < count, in any order, and wait for all calls. Concurrent
 * calls need distinct w < worker_count. Output and errors do not depend on
 * worker_count. */
struct qres_crew {
    void (*run)(void *host, qres_task *task, void *context, uint32_t count);
    void *host;            /* passed to `run` */
    uint32_t worker_count; /* 0 or 1: use only the calling thread */
};

/* ---- streaming encoder --------------------------------------------------- */

/* The search for transformed pages, which require a level from 1 to 3 and
 * QRES_FORMAT_TRANSFORMS. At QRES_LEVEL_BEST, any search is thorough.
 * QRES_LEVEL_ARCHIVE never uses the slow symbol coder, and QRES_LEVEL_STANDARD
 * ignores this setting. */
enum qres_transforms {
    QRES_TRANSFORMS_OFF,
    QRES_TRANSFORMS_FAST,    /* only for large gains */
    QRES_TRANSFORMS_THOROUGH /* also for small gains */
};

/* Only the columns are required; they, their names and all notes are copied.
 * `rows` defaults to QRES_ROWS_DEFAULT_AT(level), or fewer for wide tables.
 * Swift pages (a faster coder for QRES_LEVEL_EDGE) are written only if `format`
 * is at least QRES_FORMAT_SWIFT, and quick pages at QRES_LEVEL_ARCHIVE only if
 * it is at least QRES_FORMAT_QUICK. From QRES_FORMAT_PIPELINE, that level with
 * QRES_TRANSFORMS_THOROUGH is QRES_LEVEL_STANDARD with a longer search. To
 * append, set the "append" fields, the file's prior, and a `format` no higher
 * than the file's. */
struct qres_encoder_config {
    const struct qres_column *columns; /* [column_count] */
    uint32_t column_count;             /* 1..QRES_COLUMNS_MAX */
    uint32_t rows;                     /* per row group, up to QRES_ROWS_MAX */
    uint8_t level;       /* enum qres_level; default QRES_LEVEL_FAST */
    uint8_t no_cross;    /* 1: disable cross-column prediction */
    size_t blob_max;     /* total size of a row group's QRES_TYPE_BYTES pages */
    size_t note_max;     /* extra space for changed names and notes */
    const uint8_t *note; /* [note_size] table metadata */
    size_t note_size;
    uint64_t offset;         /* append: size of the file; 0: a new file */
    uint64_t index_offset;   /* append: offset of the last INDEX; 0: none */
    uint64_t row_offset;     /* append: rows in the file */
    uint32_t schema_version; /* append: higher than any in the file */
    struct qres_crew crew;   /* row groups are queued to occupy all workers */
    struct qres_prior prior; /* not copied; must outlive the encoder */
    uint16_t format;    /* oldest version that must read the file; 0: newest */
    uint16_t needs;     /* minimum version to record; at most `format` */
    uint8_t transforms; /* enum qres_transforms */
};

/* A streaming encoder. Threads must not call it concurrently. */
struct qres_encoder;

/* Computes the working memory for `config`, which grows with rows, columns and
 * workers. QRES_E_ARG: invalid configuration; QRES_E_LIMIT: overflow. */
QRES_MUST_CHECK QRES_API int
qres_encoder_size(const struct qres_encoder_config *config, size_t *size);

/* Creates an encoder in `memory`. Fails like qres_encoder_size, or with
 * QRES_E_SPACE if `size` is too small. */
QRES_MUST_CHECK QRES_API int
qres_encoder_init(struct qres_encoder **encoder,
                  const struct qres_encoder_config *config, void *memory,
                  size_t size);

/* Enables self-checking, at the cost of decoding every later page. A page that
 * does not match its input is re-encoded as a plain page. */
QRES_API void qres_encoder_check(struct qres_encoder *encoder);

/* Returns the number of failed self-checks. Each is a bug: please report it. */
QRES_API uint32_t qres_encoder_mended(const struct qres_encoder *encoder);

/* Consumes `*taken` interleaved rows, stopping early when output is pending.
 * QRES_E_ARG: a column is QRES_TYPE_BYTES; QRES_E_STATE: already finished. */
QRES_MUST_CHECK QRES_API int qres_encoder_push(struct qres_encoder *encoder,
                                               const uint8_t *rows,
                                               size_t row_count, size_t *taken);

/* Returns a column's buffer for the next row group, as an alternative to push.
 * Fill up to qres_encoder_rows cells, then commit; valid until then. */
QRES_API int64_t *qres_encoder_cells(struct qres_encoder *encoder,
                                     uint32_t column);

/* Sets the page of a QRES_TYPE_BYTES column; `bytes` must stay valid until the
 * commit. QRES_E_ARG: not such a column; QRES_E_LIMIT: above blob_max. */
QRES_MUST_CHECK QRES_API int qres_encoder_blob(struct qres_encoder *encoder,
                                               uint32_t column,
                                               const uint8_t *bytes,
                                               size_t size);

/* Submits the cells and blobs as a row group. QRES_E_ARG: invalid row_count;
 * QRES_E_STATE: finished, or output or pushed rows are pending; QRES_E_LIMIT:
 * the row group exceeds QRES_PAYLOAD_MAX, which ends the encoder. */
QRES_MUST_CHECK QRES_API int qres_encoder_commit(struct qres_encoder *encoder,
                                                 uint32_t row_count);

/* Encodes the row groups queued for workers. Fails like qres_encoder_commit. */
QRES_MUST_CHECK QRES_API int qres_encoder_flush(struct qres_encoder *encoder);

// Returns the maximum number of rows per row group.
QRES_API uint32_t qres_encoder_rows(const struct qres_encoder *encoder);

/* Changes a column's type, scale, name and note for later row groups.
 * QRES_E_ARG: invalid column; QRES_E_STATE: rows or output are pending (flush
 * and pull first); QRES_E_LIMIT, QRES_E_SPACE: names and notes exceed
 * QRES_NOTE_MAX or the space reserved by note_max. */
QRES_MUST_CHECK QRES_API int
qres_encoder_change(struct qres_encoder *encoder, uint32_t column,
                    const struct qres_column *changed);

#define QRES_META_MAX 4000 /* bytes of application data per META chunk */

/* Adds a META chunk of application data. QRES_E_ARG: above QRES_META_MAX;
 * QRES_E_STATE: no row group yet, finished, or rows or output are pending. */
QRES_MUST_CHECK QRES_API int qres_encoder_meta(struct qres_encoder *encoder,
                                               const uint8_t *bytes,
                                               size_t size);

/* Encodes the remaining rows, INDEX and END; pull the output afterwards.
 * QRES_E_STATE: already finished; QRES_E_LIMIT: as for qres_encoder_commit. */
QRES_MUST_CHECK QRES_API int qres_encoder_finish(struct qres_encoder *encoder);

/* Returns 1 if output must be pulled before more rows are accepted, else 0. */
QRES_API int qres_encoder_waits(const struct qres_encoder *encoder);

/* Moves up to `size` bytes of pending output to `out`; returns the count. */
QRES_API size_t qres_encoder_pull(struct qres_encoder *encoder, uint8_t *out,
                                  size_t size);

/* ---- streaming decoder --------------------------------------------------- */

/* Lower limits save memory; files that exceed them fail with QRES_E_LIMIT. A
 * row group with transformed pages counts QRES_TRANSFORM_CELLS more columns. */
struct qres_decoder_config {
    size_t chunk_max;      /* chunk size; 0: 32 MiB */
    size_t cell_max;       /* rows x columns per row group; 0: QRES_CELLS_MAX */
    uint32_t column_max;   /* 0: QRES_COLUMNS_MAX */
    uint32_t alphabet_max; /* dictionary entries; 0: QRES_ALPHABETS_MAX */
    uint8_t level_end;     /* 1 + highest level, up to 3; 0 or 3: all levels */
    struct qres_crew crew; /* decodes columns in parallel */
    struct qres_prior prior; /* not copied; must outlive the decoder */
};

/* The result of qres_decoder_next. */
enum qres_event {
    QRES_EVENT_MORE,   /* push more bytes */
    QRES_EVENT_SCHEMA, /* a schema was read */
    QRES_EVENT_GROUP,  /* a row group was decoded */
    QRES_EVENT_END     /* END was read; appended chunks may follow */
};

/* A streaming decoder. Threads must not call it concurrently. */
struct qres_decoder;

/* Computes the working memory for `config`. QRES_E_ARG: a limit is too high. */
QRES_MUST_CHECK QRES_API int
qres_decoder_size(const struct qres_decoder_config *config, size_t *size);

/* Creates a decoder in `memory`. QRES_E_ARG: a limit is too high; QRES_E_SPACE:
 * `size` is too small. */
QRES_MUST_CHECK QRES_API int
qres_decoder_init(struct qres_decoder **decoder,
                  const struct qres_decoder_config *config, void *memory,
                  size_t size);

/* Copies `*taken` of `size` input bytes. Call it first and after
 * QRES_EVENT_MORE. QRES_E_STATE: called after another event. */
QRES_MUST_CHECK QRES_API int qres_decoder_push(struct qres_decoder *decoder,
                                               const uint8_t *bytes,
                                               size_t size, size_t *taken);

/* Decodes up to the next event. Errors are permanent. QRES_E_DATA,
 * QRES_E_CHECKSUM, QRES_E_END: corrupt; QRES_E_VERSION: unsupported;
 * QRES_E_LIMIT: above a limit; QRES_E_FOUND: the file's prior is missing. */
QRES_MUST_CHECK QRES_API int qres_decoder_next(struct qres_decoder *decoder,
                                               enum qres_event *event);

// Returns the schema, valid until the next one is read, or NULL if none.
QRES_API const struct qres_schema *
qres_decoder_schema(const struct qres_decoder *decoder);

/* Returns the number of rows in the row group after QRES_EVENT_GROUP. */
QRES_API uint32_t qres_decoder_rows(const struct qres_decoder *decoder);

// Returns a column's cells in that row group, valid until the next event.
QRES_API const int64_t *qres_decoder_cells(const struct qres_decoder *decoder,
                                           uint32_t column);

// Returns a QRES_TYPE_BYTES page and its size, valid until the next event.
QRES_API const uint8_t *qres_decoder_blob(const struct qres_decoder *decoder,
                                          uint32_t column, size_t *size);

/* Returns 1 if the input so far ends with an END chunk, or 0 if truncated. */
QRES_API int qres_decoder_is_complete(const struct qres_decoder *decoder);

/* ---- one-call compression ------------------------------------------------ */

/* Maximum output size, without names or notes, for row groups of `group`. */
#define QRES_COMPRESS_BOUND(rows, columns, row_size, group)                    \
    ((rows) * (row_size) + ((rows) / (group) + 1) * ((columns)*48 + 64) +      \
     (columns)*64 + 704)

/* The caller's memory for qres_compress or qres_decompress. */
struct qres_memory {
    void *bytes; /* working memory */
    size_t size; /* from qres_encoder_size or qres_decoder_size */
    struct qres_decoder_config limits; /* for qres_decompress only */
};

/* Compresses interleaved rows and appends the file to `out`, whose position is
 * unchanged on failure. QRES_E_SPACE: `out` or `memory` is too small;
 * QRES_E_ARG: invalid configuration, or a column is QRES_TYPE_BYTES. */
QRES_MUST_CHECK QRES_API int
qres_compress(const struct qres_encoder_config *config, const uint8_t *rows,
              size_t row_count, const struct qres_memory *memory,
              struct qres_writer *out);

/* Appends a file's rows to `out`, interleaved. Fails like qres_decoder_init and
 * qres_decoder_next. QRES_E_SPACE: `out` is too small; QRES_E_END: truncated;
 * QRES_E_DATA: also if a column is QRES_TYPE_BYTES. */
QRES_MUST_CHECK QRES_API int qres_decompress(const uint8_t *file, size_t size,
                                             const struct qres_memory *memory,
                                             struct qres_writer *out);

#ifdef __cplusplus
}
#endif

#endif
