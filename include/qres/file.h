/*
 * qres/file.h: whole files: chunks, index, streaming and one-call coding.
 *
 * Room: file (layer 5). Spec: spec/format.md 3.
 *
 * A file is a magic and chunks: SCHEMA, GROUP, INDEX, END. qres_compress and
 * qres_decompress do a whole table in one call; qres_encoder and
 * qres_decoder stream it through memory of a size known beforehand.
 */
#ifndef QRES_FILE_H
#define QRES_FILE_H

#include "qres/codec.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- versions: spec/format.md 7 ------------------------------------- */

/* Of the spec that this library follows. */
#define QRES_SPEC_MAJOR 1
#define QRES_SPEC_MINOR 2

/*
 * A version of the format as a number. A file tells the lowest that reads it;
 * readers take FIRST and all from 1.0 on to their own, NEWEST.
 */
#define QRES_FORMAT(major, minor) ((major)*256u + (minor))
#define QRES_FORMAT_FIRST         QRES_FORMAT(0, 2)
/* Files with pages in lanes, of QRES_LEVEL_ARCHIVE. */
#define QRES_FORMAT_LANES QRES_FORMAT(1, 1)
/* Files with swift pages, of QRES_LEVEL_EDGE. */
#define QRES_FORMAT_SWIFT  QRES_FORMAT(1, 1)
#define QRES_FORMAT_NEWEST QRES_FORMAT(QRES_SPEC_MAJOR, QRES_SPEC_MINOR)

/* ---- chunks of a file ----------------------------------------------- */

enum qres_chunk {
    QRES_CHUNK_SCHEMA = 1,
    QRES_CHUNK_GROUP = 2,
    QRES_CHUNK_INDEX = 3,
    QRES_CHUNK_GENES = 4,
    QRES_CHUNK_END = 5,
    QRES_CHUNK_LINK = 6,   /* of a file of packets, and of no other */
    QRES_CHUNK_PRIOR = 7,  /* the first of a file, or not there */
    QRES_CHUNK_STREAM = 8, /* of a file of a stream's frames, and no other */
    QRES_CHUNK_META = 0x81 /* bit 7: skip it if unknown */
};

#define QRES_MAGIC_SIZE  8
#define QRES_END_SIZE    16
#define QRES_CHUNK_EXTRA (1 + QRES_VARINT_MAX + 4) /* around a payload */
#define QRES_PAYLOAD_MAX 33554416 /* of a chunk, to be read by all */

/* Of a file that every reader takes: QRES_FORMAT_FIRST. */
QRES_API void qres_magic_pack(uint8_t magic[QRES_MAGIC_SIZE]);
/* Of one that readers take from `format` on; QRES_E_VERSION if it is none. */
QRES_MUST_CHECK QRES_API int
qres_magic_pack_format(uint8_t magic[QRES_MAGIC_SIZE], unsigned format);
/* QRES_E_DATA: no magic; QRES_E_VERSION: of a version not known here. */
QRES_MUST_CHECK QRES_API int
qres_magic_check(const uint8_t magic[QRES_MAGIC_SIZE]);
/* The version that a magic tells, known or not. */
QRES_API unsigned qres_magic_format(const uint8_t magic[QRES_MAGIC_SIZE]);

/* Type, length, payload, CRC-32C. `payload` may be out + QRES_CHUNK_EXTRA. */
QRES_MUST_CHECK QRES_API int qres_chunk_pack(unsigned type,
                                             const uint8_t *payload,
                                             size_t payload_size, uint8_t *out,
                                             size_t size, size_t *written);

struct qres_chunk_view {
    const uint8_t *payload;
    size_t payload_size;
    size_t size; /* whole chunk */
    uint8_t type;
};
/*
 * Finds the chunk at the start of `data`. QRES_E_END: more bytes are needed,
 * view->size says how many if it is known, else 0. QRES_E_CHECKSUM,
 * QRES_E_DATA, QRES_E_LIMIT (longer than chunk_max).
 */
QRES_MUST_CHECK QRES_API int qres_chunk_unpack(const uint8_t *data, size_t size,
                                               size_t chunk_max,
                                               struct qres_chunk_view *view);

/* END: where the last INDEX stands, 0 for none. */
QRES_API void qres_end_pack(uint64_t index_offset, uint8_t out[QRES_END_SIZE]);
QRES_MUST_CHECK QRES_API int qres_end_unpack(const struct qres_chunk_view *view,
                                             uint64_t *index_offset);

/* ---- a prior of its own ----------------------------------------------- */

/*
 * A file may begin with the prior of its pages, or with the digest that names
 * it: then both ends have it, firmware as a const table (qres train -o x.h).
 * A magic and this chunk alone are a .qprior file.
 */
#define QRES_DIGEST_SIZE      16 /* the first bytes of the BLAKE3 */
#define QRES_PRIOR_CHUNK_SIZE (3 + 1 + QRES_PRIOR_SIZE + 4)

/*
 * Of a chunk: one of the two. For an encoder: bytes, and the digest if the
 * file is to name them only. For a decoder: both, of what it may be named.
 * Zeroed: the shipped prior, or none.
 */
struct qres_prior {
    const uint8_t *bytes;  /* [QRES_PRIOR_SIZE], see qres/residual.h */
    const uint8_t *digest; /* [QRES_DIGEST_SIZE] */
};

/* The chunk: the digest if there is one, else the bytes; returns its size. */
QRES_API size_t qres_prior_pack(const struct qres_prior *prior,
                                uint8_t out[QRES_PRIOR_CHUNK_SIZE]);
/* Its payload, which `prior` points into; QRES_E_DATA, QRES_E_VERSION. */
QRES_MUST_CHECK QRES_API int qres_prior_unpack(struct qres_prior *prior,
                                               const uint8_t *payload,
                                               size_t size);
/* Its bytes, or those of `known` if it names them; QRES_E_FOUND. */
QRES_MUST_CHECK QRES_API int qres_prior_find(const struct qres_prior *prior,
                                             const struct qres_prior *known,
                                             const uint8_t **bytes);

/* ---- index ---------------------------------------------------------- */

/* What an INDEX says of a group. */
struct qres_index_group {
    uint64_t offset;        /* of the GROUP chunk from the start of the file */
    uint64_t schema_offset; /* of the SCHEMA chunk in force */
    uint64_t size;          /* of the chunk */
    uint32_t row_count;
};

/* And of each of its columns; min and max in the order of qres_type_order. */
struct qres_index_column {
    uint64_t page_size;
    uint32_t missing;
    uint32_t has_range; /* 0: no sample has an order, min and max are 0 */
    int64_t min;
    int64_t max;
};

struct qres_index_reader {
    struct qres_reader in;
    uint64_t previous;  /* offset of the INDEX before, 0 for none */
    uint64_t first_row; /* rows of the file before its first group */
    uint64_t offset;    /* of the last group read */
    uint32_t column_count;
    uint32_t group_count; /* not yet read */
    uint32_t columns_left;
};
/* Open, then for each group: next, then column for each column. */
QRES_MUST_CHECK QRES_API int qres_index_open(struct qres_index_reader *reader,
                                             const uint8_t *payload,
                                             size_t size);
QRES_MUST_CHECK QRES_API int qres_index_next(struct qres_index_reader *reader,
                                             struct qres_index_group *group);
QRES_MUST_CHECK QRES_API int
qres_index_next_column(struct qres_index_reader *reader,
                       struct qres_index_column *column);

/* ---- threads ---------------------------------------------------------- */

/*
 * Threads that a host lends; zeroed: none. `run` calls task(context, i, w)
 * once for each i below `count`, in any order and on several threads at a
 * time, and returns when all have returned. A worker 0 <= w < worker_count
 * does one task at a time. What is written, and each error, is the same for
 * any number of workers.
 */
#define QRES_WORKERS_MAX 64

typedef void qres_task(void *context, uint32_t index, uint32_t worker);

struct qres_crew {
    void (*run)(void *host, qres_task *task, void *context, uint32_t count);
    void *host;
    uint32_t worker_count; /* 0 and 1: the calling thread alone */
};

/* ---- streaming encoder ---------------------------------------------- */

/* Zeroed = all columns, defaults; `columns` is copied, names and notes too. */
struct qres_encoder_config {
    const struct qres_column *columns; /* [column_count] */
    uint32_t column_count;             /* 1..QRES_COLUMNS_MAX */
    uint32_t rows;       /* a group, 0 = as many as fit, at most 16,384 */
    uint8_t level;       /* enum qres_level; zeroed: QRES_LEVEL_FAST */
    uint8_t no_cross;    /* 1: each column is coded on its own */
    size_t blob_max;     /* bytes of all QRES_TYPE_BYTES pages of a group;
                            with the others at most QRES_PAYLOAD_MAX */
    size_t note_max;     /* bytes of names and notes, 0 = those of columns */
    const uint8_t *note; /* of the table */
    size_t note_size;
    uint64_t offset;         /* append: size of the file; 0 = a new file */
    uint64_t index_offset;   /* append: last INDEX, 0 = none */
    uint64_t row_offset;     /* append: rows in the file */
    uint32_t schema_version; /* append: above every one in the file */
    struct qres_crew crew;   /* groups gather until all have work */
    struct qres_prior prior; /* bytes stay the caller's; append: the file's */
    uint16_t format;         /* readers of this version must read it; append:
                        qres_magic_format of the file, or below; 0: the newest,
                        but no swift pages, which must be asked for */
    uint16_t needs; /* a new file says this version at least, for what is in
                        its notes; above `format`: QRES_E_ARG */
};

struct qres_encoder; /* in the caller's memory, see qres_encoder_size */

/*
 * Bytes that qres_encoder_init needs for this config; QRES_E_ARG. For each
 * of W workers that is the work of a page, and as many groups gather as make
 * 2 W pages, each cell with 16 bytes and a sixth of that for its alphabet.
 */
QRES_MUST_CHECK QRES_API int
qres_encoder_size(const struct qres_encoder_config *config, size_t *size);

/* `memory` is aligned to 8 and stays the caller's. */
QRES_MUST_CHECK QRES_API int
qres_encoder_init(struct qres_encoder **encoder,
                  const struct qres_encoder_config *config, void *memory,
                  size_t size);

/*
 * From here on each page is decoded as a reader will, and compared, before it
 * is handed out. One that gives other samples is written plainly instead.
 * Costs what decoding costs.
 */
QRES_API void qres_encoder_check(struct qres_encoder *encoder);
/* Pages written plainly for that reason: each is a fault to be reported. */
QRES_API uint32_t qres_encoder_mended(const struct qres_encoder *encoder);

/*
 * Takes interleaved rows: a sample of each column after the other, no gaps,
 * little-endian. Stops when output waits: *taken rows were consumed.
 * QRES_E_ARG if a column is of QRES_TYPE_BYTES.
 */
QRES_MUST_CHECK QRES_API int qres_encoder_push(struct qres_encoder *encoder,
                                               const uint8_t *rows,
                                               size_t row_count, size_t *taken);

/*
 * The same by columns: fill the cells, hand over the blobs, commit. The
 * cells have room for the rows of a group.
 */
QRES_API int64_t *qres_encoder_cells(struct qres_encoder *encoder,
                                     uint32_t column);
QRES_MUST_CHECK QRES_API int qres_encoder_blob(struct qres_encoder *encoder,
                                               uint32_t column,
                                               const uint8_t *bytes,
                                               size_t size);
QRES_MUST_CHECK QRES_API int qres_encoder_commit(struct qres_encoder *encoder,
                                                 uint32_t row_count);
/*
 * Codes the groups that were committed and still gather for threads;
 * QRES_E_STATE while output or rows of a push wait.
 */
QRES_MUST_CHECK QRES_API int qres_encoder_flush(struct qres_encoder *encoder);
QRES_API uint32_t qres_encoder_rows(const struct qres_encoder *encoder);

/*
 * New type, scale, name, note of a column from the next group on. Returns
 * 0, QRES_E_ARG, QRES_E_STATE while rows, groups or output wait (see
 * qres_encoder_flush), QRES_E_LIMIT above QRES_NOTE_MAX, QRES_E_SPACE above
 * note_max.
 */
QRES_MUST_CHECK QRES_API int
qres_encoder_change(struct qres_encoder *encoder, uint32_t column,
                    const struct qres_column *changed);

/*
 * A META chunk behind the groups so far: bytes of the host's own, which any
 * reader may skip. QRES_E_ARG above QRES_META_MAX; QRES_E_STATE before the
 * first group, and while rows, groups or output wait (see qres_encoder_flush).
 */
#define QRES_META_MAX 4000
QRES_MUST_CHECK QRES_API int qres_encoder_meta(struct qres_encoder *encoder,
                                               const uint8_t *bytes,
                                               size_t size);

/* Codes what is left and writes INDEX and END. */
QRES_MUST_CHECK QRES_API int qres_encoder_finish(struct qres_encoder *encoder);

/* 1 while output waits to be pulled and no new group may be coded. */
QRES_API int qres_encoder_waits(const struct qres_encoder *encoder);

/* Takes up to `size` bytes of output; returns how many there were. */
QRES_API size_t qres_encoder_pull(struct qres_encoder *encoder, uint8_t *out,
                                  size_t size);

/* ---- streaming decoder ---------------------------------------------- */

/* What a decoder may use at most; zeroed fields mean the stated limits. */
struct qres_decoder_config {
    size_t chunk_max; /* bytes of a chunk, default 32 MiB */
    size_t cell_max;  /* rows x columns, default QRES_CELLS_MAX */
    uint32_t column_max;
    uint32_t alphabet_max;
    uint8_t level_end;       /* of pages: 1 + the highest, default 3 */
    struct qres_crew crew;   /* the columns of a group side by side */
    struct qres_prior prior; /* for files that name it; not copied */
};

enum qres_event {
    QRES_EVENT_MORE,   /* push more bytes */
    QRES_EVENT_SCHEMA, /* a schema was read */
    QRES_EVENT_GROUP,  /* rows of all columns are there */
    QRES_EVENT_END     /* END was read; more chunks may follow */
};

struct qres_decoder;
QRES_MUST_CHECK QRES_API int
qres_decoder_size(const struct qres_decoder_config *config, size_t *size);
QRES_MUST_CHECK QRES_API int
qres_decoder_init(struct qres_decoder **decoder,
                  const struct qres_decoder_config *config, void *memory,
                  size_t size);
QRES_MUST_CHECK QRES_API int qres_decoder_push(struct qres_decoder *decoder,
                                               const uint8_t *bytes,
                                               size_t size, size_t *taken);
/*
 * Goes on to the next event; errors are final. QRES_E_FOUND: the file names
 * a prior that the config does not have.
 */
QRES_MUST_CHECK QRES_API int qres_decoder_next(struct qres_decoder *decoder,
                                               enum qres_event *event);
QRES_API const struct qres_schema *
qres_decoder_schema(const struct qres_decoder *decoder);
/* After QRES_EVENT_GROUP: rows, cells of a column, bytes of a blob page. */
QRES_API uint32_t qres_decoder_rows(const struct qres_decoder *decoder);
QRES_API const int64_t *qres_decoder_cells(const struct qres_decoder *decoder,
                                           uint32_t column);
QRES_API const uint8_t *qres_decoder_blob(const struct qres_decoder *decoder,
                                          uint32_t column, size_t *size);
/* 1 if the bytes so far end with END: nothing was cut off. */
QRES_API int qres_decoder_is_complete(const struct qres_decoder *decoder);

/* ---- one call --------------------------------------------------------- */

/*
 * Room that always suffices for `rows` rows of `columns` columns without
 * names and notes, in groups of `group` rows. A page takes at most its
 * samples and 8 bytes, the frames of a group and its columns in GROUP and
 * INDEX the rest.
 */
#define QRES_COMPRESS_BOUND(rows, columns, row_size, group)                    \
    ((rows) * (row_size) + ((rows) / (group) + 1) * ((columns)*48 + 64) +      \
     (columns)*64 + 704)

/* Working memory, aligned to 8: qres_encoder_size or qres_decoder_size. */
struct qres_memory {
    void *bytes;
    size_t size;
    struct qres_decoder_config limits; /* for qres_decompress */
};

/*
 * Interleaved rows to a whole file, and back, behind what `out` holds (see
 * qres_writer_init); after an error nothing was added. Return 0,
 * QRES_E_ARG, QRES_E_SPACE (out or memory), or what the streams return;
 * QRES_E_END if the file was cut. Columns of QRES_TYPE_BYTES need streams.
 */
QRES_MUST_CHECK QRES_API int
qres_compress(const struct qres_encoder_config *config, const uint8_t *rows,
              size_t row_count, const struct qres_memory *memory,
              struct qres_writer *out);
QRES_MUST_CHECK QRES_API int qres_decompress(const uint8_t *file, size_t size,
                                             const struct qres_memory *memory,
                                             struct qres_writer *out);

#ifdef __cplusplus
}
#endif

#endif
