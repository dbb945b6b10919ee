/*
 * file_container.h: the chunks, indexes and metadata of a .qres file.
 *
 * Module: file/container. Both reading and writing build on this module.
 */
#ifndef QRES_HOST_FILE_CONTAINER_H
#define QRES_HOST_FILE_CONTAINER_H

#include <stdbool.h>
#include <stddef.h>

#include "base_collections.h"
#include "base_io.h"
#include "qres-files.h"
#include "qres/file.h"
#include "qres/transform.h"
#include "text_codec.h"
#include "text_csv.h"
#include "text_encoding.h"
#include "text_number.h"
#include "text_time.h"

/* ==== Chunks (chunks.c) =================================================== */

/* Chunks of a file, where their heads say that they are. */

struct chunk_head {
    uint8_t type;
    uint64_t size; /* of the whole chunk */
    uint32_t rows; /* of a GROUP */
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
/* Appends a META chunk. Returns 0 or QRES_E_MEMORY. */
int chunk_put_meta(struct qres_buffer *out, const uint8_t *payload,
                   size_t size);

/*
 * The version that a file tells, to be read before all else: a later one may
 * have other chunks. `wanted` is the lowest that must be able to read it, or
 * 0. What is too short for a magic is no fault yet.
 */
int magic_read(const struct input *in, unsigned wanted, uint16_t *format,
               struct fault *fault);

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

/* ==== Source format (source_format.c) ===================================== */

/*
 * What a .qres file was made from, and its note about that. The note of the
 * schema is empty for raw samples; else its first byte is enum source_kind, and
 * the kind's own bytes follow: SOURCE_NPY the header of the .npy file as it
 * was, SOURCE_CSV the dialect. One more kind is a table whose text is spelled
 * otherwise: how, then the dialect.
 */

/* The values are the first byte of the note, apart from SOURCE_COUNT. */
enum source_kind {
    SOURCE_RAW,
    SOURCE_NPY,
    SOURCE_CSV,
    SOURCE_COUNT, /* of the kinds of input file */
    SOURCE_TYPED  /* column batches, spec/table.md 10 */
};

struct source_format {
    uint8_t kind;
    const uint8_t *detail; /* in the schema's note */
    size_t detail_size;
    const uint8_t *rewrite; /* SOURCE_CSV, spec/table.md 8; NULL: none */
    size_t rewrite_size;
};

/* The first byte of the note of a table with a rewrite. */
#define SOURCE_REWRITTEN 3

/* QRES_E_DATA or QRES_E_VERSION if the note is not one of ours. */
int source_format_read(const struct qres_schema *schema,
                       struct source_format *source, struct fault *fault);
/* Whether the file was made from JSON Lines. */
bool source_is_json(const struct source_format *source);
bool source_is_json_array(const struct source_format *source);
/* False for JSON, and for columns that are aligned with spaces. */
bool source_is_delimited(const struct source_format *source);
/* The format in which the file is restored; QRES_ORIGINAL if it has no name. */
enum qres_form source_form(const struct source_format *source);
/* For the json_depth of its dialect. */
uint8_t source_json_depth(const struct source_format *source);
/* Whether the table's last column stores the layout of rows, and no data. */
bool source_has_layouts(const struct source_format *source);
/* ".raw", ".npy", ".csv"; and the kind that a name ends in, or COUNT. */
const char *source_suffix(enum source_kind kind);
enum source_kind source_by_name(const char *path);

/*
 * The kind of an input from its first bytes: .npy by its magic, text by the
 * absence of zero bytes; anything else is SOURCE_RAW.
 */
enum source_kind source_detect(const uint8_t *bytes, size_t size);

/* What to say of SOURCE_RAW where no type was given; returns QRES_E_ARG. */
int source_refuse(const uint8_t *bytes, size_t size, struct fault *fault);

/* "i16", "f32le". */
const char *type_name(enum qres_type type);
/* The name of a column, "c3" if it has none. */
#define COLUMN_NAME_SIZE (QRES_NAME_MAX + 16)
const char *column_name(const struct qres_schema *schema, uint32_t column,
                        char out[COLUMN_NAME_SIZE]);
/* One of the first `count` columns by its name or number; UINT32_MAX: none. */
uint32_t column_find(const struct qres_schema *schema, uint32_t count,
                     const char *name, size_t size);

/* PATH without its suffix (if it has that one), with another; to be freed. */
char *name_with_suffix(const char *path, const char *old_suffix,
                       const char *suffix);

/* ==== Column list (column_list.c) ========================================= */

/*
 * Parses a list of columns, such as the value of --columns. An item is a name
 * or a number from 0. Spaces around it are ignored. A name may contain commas,
 * so the longest match is taken.
 */

struct column_list {
    const char *rest; /* NULL after the last item */
    uint32_t column_count;
    /* Returns the name of a column. NULL: `table` is a struct qres_schema. */
    const char *(*name)(const void *table, uint32_t column);
    const void *table;
};

/* Fills `chosen` [column_count]. Unknown and repeated columns are errors. */
int column_list_parse(struct column_list list, const char *option,
                      uint32_t *chosen, uint32_t *count, struct fault *fault);

/* ==== Side data (side.c) ================================================== */

/*
 * The last column of a table's group: what is text in it. Spec: spec/table.md
 * 6.
 */

/* Appends the side data of a group. */
QRES_MUST_CHECK int side_pack(const struct qres_table_group *group,
                              struct qres_buffer *out);
/*
 * Puts it in place; `text` of columns of QRES_TYPE_BYTES is left alone.
 * QRES_E_DATA, QRES_E_END, QRES_E_MEMORY.
 */
QRES_MUST_CHECK int side_unpack(struct qres_table_group *group,
                                const uint8_t *bytes, size_t size);

/* The column of core that holds a table's column. */
QRES_MUST_CHECK int side_column(const struct qres_table_column *column,
                                struct qres_column *core,
                                struct qres_buffer *note);

/* ==== Table restorer (table_restorer.c) =================================== */

/*
 * The groups of a .qres file back to groups of a table. Spec: spec/table.md 6.
 */

struct table_restorer {
    struct qres_dialect dialect;
    struct qres_table_group group;
    uint32_t room; /* rows that the columns' cells hold */
    bool begun;    /* the dialect is known */
};

/* A SCHEMA: the dialect of the first, the shapes of each. */
int table_restorer_schema(struct table_restorer *table,
                          const struct file_reader *reader,
                          struct fault *fault);
/*
 * A GROUP; the result is table->group. `wanted` (may be NULL) says which of
 * the table's columns are decoded.
 */
int table_restorer_group(struct table_restorer *table,
                         struct file_reader *reader,
                         const struct file_chunk *chunk, const bool *wanted,
                         struct fault *fault);
/* The text of that group, all of it: nothing is held back. */
int table_restorer_write(const struct table_restorer *table,
                         struct qres_table_decoder *decoder,
                         const struct file_chunk *chunk, struct fault *fault);
void table_restorer_close(struct table_restorer *table);

/* ==== Logical types of a file (file_meanings.c) =========================== */

/*
 * What the columns of a .qres file mean. Asked for by all that tells values:
 * info, cat, decompress.
 */

struct file_meanings {
    struct table_restorer table;
    struct qres_meanings known; /* of the columns of the table */
    uint32_t count;             /* of them; 0: it is no table */
};

/*
 * Takes in chunk by chunk, as they are walked. What is damaged tells nothing;
 * memory is the only fault.
 */
int file_meanings_take(struct file_meanings *meanings,
                       struct file_reader *reader,
                       const struct file_chunk *chunk, struct fault *fault);
void file_meanings_decide(struct file_meanings *meanings);
/* All of a file that can seek; `in` stays where it is. */
int file_meanings_read(struct file_meanings *meanings, struct input *in,
                       const struct qres_prior *prior, struct fault *fault);
/*
 * The writer stored numbers in this column. Overrides what was inferred from
 * its name or from number formats, unless it has cells that are not numbers.
 */
void file_meanings_declare(struct file_meanings *meanings, uint32_t column,
                           bool is_real);
/* The column is meant to be text, so readers do not warn that it is. */
void file_meanings_confirm_text(struct file_meanings *meanings,
                                uint32_t column);
/*
 * Whether the column is text although it has only numbers with one unit,
 * because '.' or ',' may or may not be their decimal mark.
 */
bool file_meanings_doubts_mark(const struct file_meanings *meanings,
                               uint32_t column);
/* Whether the column has JSON strings that look like numbers. */
bool file_meanings_has_digit_strings(const struct file_meanings *meanings,
                                     uint32_t column);
/* NULL: the column is none of a table. */
const struct qres_meaning *
file_meanings_of(const struct file_meanings *meanings, uint32_t column);
/* "real", and the unit of its numbers or ""; also of samples. */
const char *file_meanings_say(const struct file_meanings *meanings,
                              const struct qres_column *column, uint32_t index,
                              const char **unit);
void file_meanings_close(struct file_meanings *meanings);

/* ==== Column types (column_types.c) ======================================= */

/*
 * The types that a user declares for columns of a text table. Spec:
 * spec/table.md 7.3. Types are held as a string with one letter for each
 * column.
 */

#define COLUMN_TYPE_INFERRED  '-'
#define COLUMN_TYPE_TEXT      't'
#define COLUMN_TYPE_INTEGER   'i'
#define COLUMN_TYPE_REAL      'r'
#define COLUMN_TYPE_TIME      'm'
#define COLUMN_TYPE_TIMESTAMP 's' /* in a time key: the timestamp of the row */

/*
 * Each function that takes `char **types` allocates the string if it is NULL,
 * and changes only the columns that are declared. The caller frees it.
 */

/* From "a=integer,b=text". Returns 0, QRES_E_ARG or QRES_E_MEMORY. */
int column_types_parse(char **types, const struct qres_schema *names,
                       uint32_t count, const char *text, struct fault *fault);
/* From a META chunk; ignores those of other kinds. */
int column_types_take(char **types, uint32_t count,
                      const struct qres_chunk_view *chunk, struct fault *fault);
/* From the chunk of a seekable file, if it has one. */
int column_types_read(char **types, uint32_t count, const struct input *in,
                      struct fault *fault);

/* Appends the payload of the META chunk. Returns 0 or an error. */
int column_types_pack(const char *types, struct qres_buffer *out,
                      struct fault *fault);
/* Returns QRES_E_ARG with a message for input that is not a text table. */
int column_types_refuse(struct fault *fault);

/* Overrides the inferred types. `types` may be NULL. */
void column_types_apply(const char *types, struct file_meanings *meanings);

/* The length of the first NAME=TYPE of a list. */
size_t column_types_item_size(const char *text);
/*
 * Removes from a list what does not apply to a table. Marks the former offsets
 * of the other items in `is_used`, unless that is NULL.
 */
void column_types_select(const struct qres_schema *names, uint32_t count,
                         char *text, bool *is_used);

/* ==== Column descriptions (describe.c) ==================================== */

/* Columns and front ends in words. */

#define DESCRIBE_SIZE 128

/* "decimal, 2 places, in steps of 0.02"; "integer, dictionary of 14". */
void describe_front(const struct qres_column *column, char out[DESCRIBE_SIZE]);

/* How a table's column is spelled; "" without a table. */
void describe_spelling(const struct qres_column *column, bool is_table,
                       char out[DESCRIBE_SIZE]);

/* What one integer of a decimal front end is worth, without its step. */
double decimal_unit(const struct qres_front *front);

const char *method_name(enum qres_method method);
const char *method_words(enum qres_method method);

/* Appends the names of the steps from qres_transform_steps to `text`. */
void describe_transforms(unsigned steps, char *text, size_t size);

/* ==== Fields note (fields_note.c) ========================================= */

/*
 * What a program said of the columns that it wrote. Spec: spec/table.md 7.1. A
 * table is kept as text, where the text 00123 looks like a number. The note
 * tells, and has words of the program's own behind it.
 */

struct fields_note {
    char *text;  /* to be freed; or NULL, and then there is no note */
    char *kinds; /* in it: a letter a column */
    char *own;   /* in it: the program's words, or "" */
};

#define FIELDS_NOTE_TEXT    't'
#define FIELDS_NOTE_REAL    'r'
#define FIELDS_NOTE_INTEGER 'i'
#define FIELDS_NOTE_TIME    'm'

/* Offset 0: there is none. A damaged one is an error. */
int fields_note_read(struct fields_note *note, const struct input *in,
                     uint64_t offset, struct fault *fault);

/* ==== Group index (group_index.c) ========================================= */

/*
 * Where the groups of a .qres file are. From the INDEX chunks, and from the
 * heads of chunks where no INDEX tells: in a file of one group, behind a cut,
 * and for the groups that a killed append left behind.
 */

#define GROUP_INDEX_NO_COLUMN UINT32_MAX

struct group_place {
    struct qres_index_group group;
    uint64_t first_row;
    bool has_range; /* low and high are those of the watched column */
    int64_t low;
    int64_t high;
    uint32_t missing;
};

struct group_index {
    ARRAY(struct group_place) places;
    uint64_t rows;
    uint64_t end;           /* behind the last whole chunk */
    uint64_t schema_offset; /* of the last SCHEMA; 0: none */
    uint64_t index_offset;  /* of the last INDEX; 0: none */
    uint64_t note_offset;   /* of the last META of qres; 0: none */
    uint64_t fields_offset; /* of the last META of fields_note.c; 0: none */
    uint64_t types_offset;  /* of the last META of column_types.c; 0: none */
    bool is_complete;       /* the last chunk is END */
    bool is_damaged;        /* chunks follow behind `end`, up to an END */
};

/*
 * `watched` is the column whose ranges are kept, or GROUP_INDEX_NO_COLUMN. A
 * cut file is no fault here; chunks are checked when they are read.
 */
int group_index_read(struct group_index *index, const struct input *in,
                     uint32_t watched, struct fault *fault);
/*
 * Only the groups that hold rows from..to - 1; of the INDEX chunks before
 * and behind them no more than the heads are read. Without an INDEX that
 * tells, and where groups stand in none, as group_index_read.
 */
int group_index_read_rows(struct group_index *index, const struct input *in,
                          uint64_t from, uint64_t to, struct fault *fault);
void group_index_free(struct group_index *index);

/* ==== Header cache (header_cache.c) ======================================= */

/*
 * What text tables with the same header have in common. Every reader of a text
 * table decompresses its header and infers its types, which for a small file
 * costs more than a query. The files of a dataset pass a cache along, attached
 * to their inputs.
 */

/* Zeroed: empty. Only the first reader of its input changes it. */
struct header_cache {
    struct qres_buffer packed;
    struct qres_dialect dialect;
    /* By column: an earlier table with this header had plain fractions. */
    struct qres_buffer is_real;
    bool is_used;
};

/*
 * Attaches a copy of `earlier` to an input that is not read by a callback. The
 * input's `release` frees it. Without memory, the input has no cache.
 */
void header_cache_attach(struct input *in, const struct header_cache *earlier);
/* NULL if the input has none, or is NULL. */
struct header_cache *header_cache_of(const struct input *in);
/* Keeps the header of an input and its inferred types for the next one. */
void header_cache_update(struct header_cache *cache, const struct input *in,
                         const struct qres_meanings *meanings);
void header_cache_free(struct header_cache *cache);

int header_cache_unpack(struct header_cache *cache,
                        struct qres_dialect *dialect, const uint8_t *data,
                        size_t size);

/* Like qres_dialect_unpack, for a SCHEMA chunk of `in`. */
static inline int input_dialect(const struct input *in,
                                struct qres_dialect *dialect,
                                const uint8_t *data, size_t size) {
    return NATIVE_ONLY(header_cache_of(in) != NULL)
               ? header_cache_unpack(header_cache_of(in), dialect, data, size)
               : qres_dialect_unpack(dialect, data, size);
}

/* ==== Page directory (page_directory.c) =================================== */

/* The checksums and statistics of single pages. Spec: spec/table.md 11. */

/* ---- page_directory_writer.c -------------------------------------------- */

/* The caller zeroes it and sets the first three fields. */
struct page_directory_writer {
    uint64_t offset;       /* in the file, of the next byte */
    uint32_t column_count; /* of the schema */
    bool has_side_data;
    bool follows_index; /* the last chunk before END is an INDEX */
    uint64_t group_bytes;
    uint64_t previous; /* offset of the last entry in `payload` */
    struct qres_buffer payload;
    struct qres_buffer chunks;
};

/* Lists the row groups among whole chunks. Returns 0 or QRES_E_MEMORY. */
int page_directory_add(struct page_directory_writer *writer,
                       const uint8_t *bytes, size_t size);
/* Appends the directory to `out`, unless it is not worth its size. */
int page_directory_finish(struct page_directory_writer *writer,
                          struct qres_buffer *out);

/* ---- page_directory.c --------------------------------------------------- */

/* A page, or a part of the side data. */
struct page_extent {
    uint32_t offset; /* in its GROUP chunk */
    uint32_t size;
    uint32_t checksum;
    uint32_t key; /* of a part; the column of a page */
};

struct indexed_group {
    struct qres_index_group group;
    struct qres_index_column *columns; /* [column_count] */
    uint32_t column_count;
    struct page_extent *extents; /* pages, then parts; NULL: not listed */
    uint32_t page_count;
    uint32_t extent_count;
};

/* All INDEX records and directory entries of a file. Zeroed: empty. */
struct page_directory {
    ARRAY(struct indexed_group) groups; /* by offset */
};

/*
 * Omits whatever is corrupt, so it fails only for lack of memory or if reading
 * fails. Free the directory in any case.
 */
int page_directory_read(struct page_directory *directory,
                        const struct input *in, struct fault *fault);
/* Returns NULL if no INDEX has a row group of that offset and size. */
const struct indexed_group *
page_directory_find(const struct page_directory *directory, uint64_t offset,
                    uint64_t size);
/* Returns NULL if the directory lists no such part of the side data. */
const struct page_extent *page_directory_part(const struct indexed_group *group,
                                              uint32_t key);
void page_directory_free(struct page_directory *directory);

/* ---- page_fetch.c ------------------------------------------------------- */

/*
 * Reads and verifies only what the `wanted` columns need of a row group, whose
 * schema must be in force. `chunk` then refers to `room`, and only these
 * columns may be decoded from it. Returns false if the caller has to read the
 * whole chunk instead, which also reports any error.
 */
bool page_fetch(const struct file_reader *reader,
                const struct indexed_group *group, const bool *wanted,
                struct qres_buffer *room, struct file_chunk *chunk);
/* Returns the first extent that does not match the chunk's bytes, or NULL. */
const struct page_extent *page_find_damage(const struct indexed_group *group,
                                           const uint8_t *chunk);

/* ==== Prior file (prior_file.c) =========================================== */

/*
 * .qprior files: the prior of a fleet, which --prior names. Spec:
 * spec/format.md 3.3.
 */

struct prior_file {
    uint8_t bytes[QRES_PRIOR_SIZE];
    uint8_t digest[QRES_DIGEST_SIZE];
    struct qres_prior prior; /* of these two; zeroed: none was asked for */
};

/* Reads `path`, NULL: none is asked for. Says itself what is wrong. */
int prior_file_load(struct prior_file *file, const char *path,
                    struct fault *fault);

/* The bytes of a file. */
#define PRIOR_FILE_SIZE (QRES_MAGIC_SIZE + QRES_PRIOR_CHUNK_SIZE)
void prior_file_pack(const uint8_t *prior, uint8_t out[PRIOR_FILE_SIZE]);

void prior_digest(const uint8_t *bytes, uint8_t digest[QRES_DIGEST_SIZE]);
/* Its digest in 32 hexadecimal digits; "" if it is zeroed. */
#define PRIOR_NAME_SIZE (2 * QRES_DIGEST_SIZE + 1)
void prior_name(const struct qres_prior *prior, char name[PRIOR_NAME_SIZE]);

/* ==== Table encoding (table_encoding.c) =================================== */

/*
 * The text of a table in a .qres file, as UTF-8. Spec: spec/table.md 6.1.
 *
 * The encoding is input->encoding, else the one that the file records, else a
 * guess. Row groups are searched for that guess only when text beyond ASCII
 * turns up, so other tables cost nothing.
 */

enum encoding_search { SEARCHED_HEAD, SEARCHED_FIRST_GROUP, SEARCHED_ENOUGH };

/* Zeroed: text is taken as UTF-8. Not thread-safe. */
struct table_encoding {
    struct text_converter converter; /* has the encoding, as far as known */
    struct encoding_survey survey;
    enum encoding_search search;
    bool has_head_evidence;  /* the preamble is not ASCII */
    const struct input *in;  /* NULL: not opened */
    struct qres_buffer rest; /* of a stream: an incomplete field */
};

/*
 * Call it after each SCHEMA that `reader` has read. Converts the column names
 * in reader->schema. Does nothing unless the file is a text table. Returns
 * QRES_E_ARG if the user's encoding does not apply to the file.
 */
int table_encoding_schema(struct table_encoding *encoding,
                          struct file_reader *reader, struct fault *fault);
/*
 * Appends complete cells or lines of the table, such as its preamble, to `out`
 * as UTF-8. Returns 0 or QRES_E_MEMORY.
 */
int table_encoding_put(struct table_encoding *encoding, struct qres_cell text,
                       struct qres_buffer *out);
/* The same for the next piece of a text, which may end anywhere. */
int table_encoding_stream(struct table_encoding *encoding,
                          struct qres_cell piece, bool is_last,
                          struct qres_buffer *out);
/* Converts a string in place, and shortens it to `room` bytes if need be. */
void table_encoding_string(struct table_encoding *encoding, char *text,
                           size_t room);
/* Searches row groups until the guess is final, if the input can seek. */
void table_encoding_settle(struct table_encoding *encoding);
/* For a caller that reads all row groups of a pipe: adds one to the guess. */
void table_encoding_group(struct table_encoding *encoding,
                          struct file_reader *reader,
                          const struct file_chunk *chunk);
void table_encoding_close(struct table_encoding *encoding);

/* The encoding that a text table records; zeroed if it records none. */
struct text_encoding table_encoding_stored(const struct qres_schema *schema);

/* ==== Table groups (table_groups.c) ======================================= */

/*
 * Single groups of a table in a .qres file, in any order. For what looks into a
 * table before it is printed.
 */

struct table_groups {
    struct input in; /* with a position of its own */
    struct file_reader reader;
    struct table_restorer table;
    struct table_encoding encoding;
    struct group_index index;
    uint32_t column_count; /* of the table */
    /* For row groups that are not in a file yet: replaces the decoding in
     * table_groups_read and fills in table.group. Or NULL. */
    int (*load)(struct table_groups *groups, size_t index);
    void *context; /* of `load` */
};

/* A file made from a table, else QRES_E_ARG. */
int table_groups_open(struct table_groups *groups, const struct input *in,
                      const struct qres_prior *prior, struct fault *fault);
/* Presents a first row group that is not in a file yet. Needs no closing. */
void table_groups_borrow(struct table_groups *groups,
                         const struct qres_dialect *dialect,
                         const struct qres_schema *names,
                         const struct qres_table_group *first);
/* The shapes that hold for the group are in groups->table.group. */
int table_groups_schema(struct table_groups *groups, size_t index,
                        struct fault *fault);
/* Decodes the wanted columns; NULL: all. */
int table_groups_read(struct table_groups *groups, size_t index,
                      const bool *wanted, struct fault *fault);
void table_groups_close(struct table_groups *groups);

/* ==== Time rows (time_rows.c) ============================================= */

/* The times of a group's rows. Spec: spec/table.md 7. */

#define TIME_COLUMNS_MAX 6
#define TIME_CELL_MAX    47 /* bytes; a longer cell is no time */

/* Which cells of a row say its time, and how. */
struct time_key {
    uint32_t columns[TIME_COLUMNS_MAX]; /* their texts, spaces between */
    uint32_t count;                     /* 0: there is none */
    char format[QRES_MOMENT_FORMAT_SIZE];
};

bool time_key_has(const struct time_key *key, uint32_t column);

enum time_state {
    TIME_KNOWN,
    TIME_MISSING, /* an empty cell, NA ... */
    TIME_OTHER,   /* a text that is no such time */
    TIME_ODD,     /* a row without the table's columns */
    TIME_BLANK    /* a line with nothing in it */
};

/*
 * Parses the timestamp that is spread over `count` trimmed cells. A text that
 * does not match `format` may be ISO 8601 or, unless `is_strict`, in a related
 * format; it then adds to `*fallback_count`.
 */
enum time_state time_cells_read(const char *format,
                                const struct qres_cell *cells, uint32_t count,
                                bool is_strict, struct qres_moment *moment,
                                uint64_t *fallback_count);
/* Removes the spaces and quotes around a cell. */
struct qres_cell time_cell_trim(struct qres_cell cell);

struct time_piece {
    uint8_t text[TIME_CELL_MAX + 1];
    size_t size;
};

/* The row that was parsed last. */
struct time_anchor {
    int64_t stored_ns; /* by the column's shape */
    struct qres_moment moment;
    bool is_set;
    bool is_linear; /* since the row before, both advanced by the same amount */
};

struct time_rows {
    struct time_key key;
    const struct qres_dialect *dialect;
    struct qres_table_decoder *decoder;
    bool *wanted;                /* [columns of the table] */
    struct qres_moment *moments; /* [rows] where states are TIME_KNOWN */
    uint8_t *states;             /* [rows] enum time_state */
    uint32_t room;
    uint32_t last; /* the highest column */
    struct time_piece pieces[TIME_COLUMNS_MAX];
    /* Set by the caller: derive most times from the stored numbers instead of
     * parsing each text, which is several times faster. */
    bool extrapolates;
    const struct qres_table_column *stored; /* the key's column; or NULL */
    struct time_anchor anchor;
    /* Set by the caller: accept only the key's format and ISO 8601. */
    bool is_strict;
    uint64_t fallback_count;  /* cells that were parsed in another format */
    struct time_piece unread; /* the first invalid cell with a colon */
};

/* Both return 0 or an error without words. The dialect must stay. */
int time_rows_open(struct time_rows *rows, const struct qres_dialect *dialect,
                   const struct time_key *key);
int time_rows_read(struct time_rows *rows,
                   const struct qres_table_group *group);
void time_rows_close(struct time_rows *rows);

/* Opens a decoder that only passes the wanted cells to `take`. */
int time_decoder_open(struct qres_table_decoder **decoder,
                      const struct qres_dialect *dialect, const bool *wanted,
                      qres_table_cell *take, void *context);

/* ==== Time key (time_key.c) =============================================== */

/*
 * Columns and format of times, as said and as remembered. Spec: spec/table.md
 * 7.
 */

/* What is known beforehand; NULL: to be found. */
struct time_choice {
    const char *columns; /* "time", "date,hour"; names or numbers */
    const char *format;
    uint8_t date_order; /* for ambiguous dates; see date_order.c */
};

/*
 * Applies --time and --time-format to a key. Other columns also discard its
 * format. QRES_E_ARG for an unknown column or an invalid format.
 */
int time_key_parse(struct time_key *key, const struct time_choice *choice,
                   const struct qres_schema *schema, uint32_t column_count,
                   struct fault *fault);
/* "date, time" */
void time_key_name(const struct time_key *key, const struct qres_schema *schema,
                   char *out, size_t size);

/* ---- in the file -------------------------------------------------------- */

#define TIME_NOTE_SIZE 192

/* The payload of META. */
size_t time_note_pack(const struct time_key *key, uint8_t out[TIME_NOTE_SIZE]);
/* No columns, no format: the file says nothing of them. Offset 0: no META. */
int time_note_read(struct time_key *key, const struct input *in,
                   uint64_t offset, struct fault *fault);

#endif
