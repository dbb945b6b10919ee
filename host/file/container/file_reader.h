/*
 * file_reader.h: reads the chunks and pages of a .qres file.
 *
 * Module: file/container.
 */
#ifndef QRES_HOST_FILE_READER_H
#define QRES_HOST_FILE_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "internal/pipeline.h"
#include "qres/file.h"
#include "text_table.h"

struct fault;
struct input;

/* ==== Chunks (chunks.c) =================================================== */

/* Chunks of a file, where their heads say that they are. */

struct chunk_head {
    uint8_t type;
    uint64_t size; /* of the whole chunk */
    uint32_t rows; /* of a GROUP */
    char tag[8];   /* the start of the payload, padded with zeros */
};

/* False where no whole chunk of a known kind begins. */
bool chunk_head_read(const struct input *in, uint64_t offset,
                     struct chunk_head *head, struct fault *fault);
/* A whole chunk, which the caller frees; NULL if it is not good. */
uint8_t *chunk_read(const struct input *in, uint64_t offset, size_t size,
                    struct qres_chunk_view *view, struct fault *fault);
/* The same for a META chunk of unknown size; NULL comes with a fault. */
uint8_t *chunk_read_meta(const struct input *in, uint64_t offset,
                         struct qres_chunk_view *view, struct fault *fault);
/* Whether the file ends with a valid END; the offset is 0 without an INDEX. */
bool chunk_find_end(const struct input *in, uint64_t *index_offset,
                    struct fault *fault);
/* Whether it is a META chunk that begins with a tag of at most 8 bytes. */
bool chunk_has_tag(const struct chunk_head *head, const char *tag);
/* Appends a META chunk. Returns 0 or QRES_E_MEMORY. */
int chunk_put_meta(struct qres_buffer *out, const uint8_t *payload,
                   size_t size);

/*
 * The version that a file tells, to be read before all else: a later one may
 * have other chunks. What is too short for a magic is no fault yet.
 */
int magic_read(const struct input *in, uint16_t *format, struct fault *fault);

/* ==== Decode ahead (decode_ahead.c) ======================================= */

/*
 * Pages that threads decode before they are asked for. The groups that follow
 * are looked at, and what can be decoded of them is kept with its result, good
 * or bad. Whoever walks the file meets the same chunks, faults and cells in the
 * same order as without.
 */

struct decoded_page {
    uint64_t offset; /* in the file */
    size_t size;
    int64_t *cells;  /* [rows] */
    int16_t *signal; /* [rows] */
    size_t group;    /* the page of the group's first column */
    uint32_t column;
    uint32_t rows; /* 0 for a page that is bytes */
    int result;
};

struct decode_ahead {
    struct qres_crew crew; /* zeroed: nothing is done ahead */
    const struct qres_schema *schema;
    const uint8_t *bytes; /* of the file from bytes_offset on */
    uint64_t bytes_offset;
    ARRAY(struct decoded_page) pages; /* by offset */
    size_t next;                      /* the page that will be asked for */
    ARRAY(int64_t) cells;
    ARRAY(int16_t) signals; /* at least as many as cells */
    unsigned depth;         /* of the columns whose turn it is */
    uint8_t *work;          /* [worker_count][work_size] */
    size_t work_size;
    struct {
        struct key_order order; /* in the worker's memory */
        size_t group;           /* that it belongs to */
    } workers[QRES_WORKERS_MAX];
    uint64_t end; /* offset behind what was looked at */
};

/* Whether enough pages are there for all threads. */
int decode_ahead_is_full(const struct decode_ahead *ahead);
void decode_ahead_clear(struct decode_ahead *ahead);
/* The pages of a group at `offset`; 0 if memory runs out, then it is left. */
int decode_ahead_add(struct decode_ahead *ahead,
                     const struct qres_schema *schema,
                     const struct qres_group_view *group, uint64_t offset);
/* Decodes all; `bytes` are those of the file from `offset` on. */
void decode_ahead_run(struct decode_ahead *ahead, const uint8_t *bytes,
                      uint64_t offset);
/* The page at `offset` if it was decoded, or NULL. */
const struct decoded_page *decode_ahead_find(struct decode_ahead *ahead,
                                             uint64_t offset);
void decode_ahead_close(struct decode_ahead *ahead);

/* ==== File reader (file_reader.c) ========================================= */

/*
 * The chunks of a .qres file one after the other, their pages. Memory grows
 * with what is read, never with what a damaged length promises. Each fault
 * carries the byte where it was found.
 */

struct source_format;

struct file_reader {
    struct input *in;
    const uint8_t *bytes; /* read and not yet dropped: [start..end) */
    uint8_t *own;         /* [room] where they are, unless the input has them */
    size_t room;
    size_t start;
    size_t end;
    uint64_t offset; /* in the file, of bytes[start] */
    size_t current;  /* bytes of the chunk given last, to be dropped */
    uint8_t *schema_bytes;
    struct qres_schema schema;
    struct qres_column *columns;
    struct qres_buffer names; /* of columns; see table_encoding_schema */
    bool has_utf8_names;
    int64_t *alphabets;
    struct qres_dialect dialect; /* holds the names that a SCHEMA omits */
    uint64_t schema_offset;
    void *work; /* of page decoders, for work_rows rows */
    uint32_t work_rows;
    struct key_order order; /* in `work`; of the group at signals_start */
    int64_t **early; /* [columns] cells decoded before their turn, or NULL */
    uint32_t early_count;
    int64_t *lent; /* see file_reader_lend_cells */
    size_t lent_stride;
    const bool *wanted;     /* [columns] the others only predict; NULL: all */
    int16_t *signals;       /* of a group, column after column, if any refers */
    uint8_t *marks;         /* [columns] which of them are known */
    uint64_t signals_start; /* that group's first page in the file, or 0 */
    struct decode_ahead ahead;
    struct qres_prior own_prior; /* of PRIOR, if there is one */
    uint8_t prior_payload[1 + QRES_PRIOR_SIZE];
    const uint8_t *prior; /* of all columns; NULL: the shipped one */
    bool has_prior;
    bool lacks_prior; /* it is named, but not the one given */
    bool has_schema;
    bool skips;            /* it has been moved, so it reads little ahead */
    bool is_sequential;    /* file_reader_at keeps what was read ahead */
    bool is_complete;      /* the last chunk was END */
    uint64_t index_offset; /* that END's */
};

struct file_chunk {
    struct qres_chunk_view view;
    uint64_t offset;
};

/* A group's pages in order; see file_page. */
struct file_group {
    struct qres_group_view view;
    struct qres_reader sizes;
    uint64_t start;  /* of the first page */
    uint64_t offset; /* of the next page */
    const uint8_t *next;
    uint32_t index; /* its column */
};

struct file_page {
    const uint8_t *bytes;
    size_t size;
    uint64_t offset;
};

/*
 * Reads the magic, and the prior that a file may begin with. `known` is for
 * a file that only names it, NULL: none at hand; pages then are refused.
 */
int file_reader_open(struct file_reader *reader, struct input *in,
                     const struct qres_prior *known, struct fault *fault);
/*
 * Opens the input from its beginning, and reads the SCHEMA at `offset`, or the
 * first one if that is 0. Close the reader in any case.
 */
int file_reader_start(struct file_reader *reader, struct input *in,
                      const struct qres_prior *known, uint64_t offset,
                      struct source_format *source, struct fault *fault);
/*
 * Reads with the schema and prior of another reader, which must keep them
 * meanwhile: for groups whose chunks that one has read.
 */
void file_reader_share(struct file_reader *reader,
                       const struct file_reader *owner);
/* The type of the chunk that follows; 0: none. */
unsigned file_reader_peek(struct file_reader *reader);
/* Whether two whole groups follow. */
bool file_reader_has_groups(struct file_reader *reader);
/* From here on pages are decoded ahead, by these threads. */
void file_reader_lend(struct file_reader *reader, const struct qres_crew *crew);
/*
 * The next chunk, its checksum checked; a SCHEMA is in force from then on.
 * Type 0 at the end of the input.
 */
int file_reader_next(struct file_reader *reader, struct file_chunk *chunk,
                     struct fault *fault);
/* Says which prior is wanted, QRES_E_FOUND: reader->lacks_prior. */
int file_reader_refuse(const struct file_reader *reader, struct fault *fault);
/* Goes to another chunk; the input must be able to seek. */
void file_reader_seek(struct file_reader *reader, uint64_t offset);
/* Reads the chunk that an index lists at `offset`, which must have `type`. */
int file_reader_at(struct file_reader *reader, uint64_t offset, unsigned type,
                   struct file_chunk *chunk, struct fault *fault);
int file_reader_group(struct file_reader *reader,
                      const struct file_chunk *chunk, struct file_group *group,
                      struct fault *fault);
/* Call once for each column. */
void file_group_page(struct file_group *group, struct file_page *page);
int file_reader_decode(struct file_reader *reader,
                       const struct file_group *group, uint32_t column,
                       const struct file_page *page, int64_t *cells,
                       struct fault *fault);
/* The same as samples `stride` bytes apart, if there are any to write. */
struct file_target {
    int64_t *cells; /* [rows], scratch if samples are wanted */
    uint8_t *samples;
    size_t stride;
    bool is_scratch; /* only the signal is needed */
};
int file_reader_samples(struct file_reader *reader,
                        const struct file_group *group, uint32_t column,
                        const struct file_page *page,
                        const struct file_target *target, struct fault *fault);
/*
 * All columns of a group of samples: in rows, or each as an array of its own,
 * which is how they are decoded faster.
 */
struct file_samples {
    int64_t *cells; /* [rows] scratch */
    uint8_t *bytes;
    size_t row_size;   /* 0: arrays, one behind the other */
    size_t array_rows; /* then, of each */
    size_t first_row;  /* and where the group begins in them */
};
int file_reader_columns(struct file_reader *reader,
                        const struct file_group *group,
                        const struct file_samples *samples,
                        struct fault *fault);
void file_reader_close(struct file_reader *reader);
/* Frees the page decoders' work memory until the next page is decoded. */
void file_reader_drop_work(struct file_reader *reader);

#endif
