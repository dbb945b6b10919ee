/*
 * file_reader.h: the chunks of a .qres file one after the other, their pages.
 *
 * Module: file/container. Memory grows with what is read, never with what a
 * damaged length promises. Each fault carries the byte where it was found.
 */
#ifndef QRES_FILE_READER_H
#define QRES_FILE_READER_H

#include "buffer.h"
#include "decode_ahead.h"
#include "qres/file.h"
#include "output.h"
#include "table.h"

#define FILE_CHUNK_MAX ((size_t)32 << 20)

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
    int64_t **early; /* [columns] cells decoded before their turn, or NULL */
    uint32_t early_count;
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

/* For file_reader_close: the cells that nobody asked for. */
void file_reader_drop_early(struct file_reader *reader);

const char *chunk_name(unsigned type);

#endif
