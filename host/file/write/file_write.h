/*
 * file_write.h: compresses an input into a new or an existing .qres file.
 *
 * Module: file/write. Most callers fill in a compression job or an append job.
 */
#ifndef QRES_HOST_FILE_WRITE_H
#define QRES_HOST_FILE_WRITE_H

#include "base_collections.h"
#include "base_io.h"
#include "file_container.h"
#include "file_read.h"
#include "qres-files.h"
#include "table_batch.h"
#include "text_codec.h"
#include "text_csv.h"
#include "text_encoding.h"
#include "text_number.h"

/* ==== Error bounds (bound.c) ============================================== */

/*
 * Bounds of the error: what was asked for, and that it is kept. Values are
 * rounded before they are coded ("Quantisation" in text_number.h), and only to
 * such as are within the bound; the encoder checks that they come back.
 */

/* "0.01", "temp=0.01,hum=0.5", both with commas; NULL: none. */
struct bound_choice {
    const char *absolute;
    const char *relative; /* of the range that 99 % of the values have */
    /* The types of the values before they became text, by name; or NULL. */
    const struct qres_field *fields;
    uint32_t field_count;
};
static inline bool bound_is_chosen(const struct bound_choice *choice) {
    return choice->absolute != NULL || choice->relative != NULL;
}

/* Per column of a file; 0: none. */
struct bounds {
    double *absolute;
    double *relative;
    bool *is_named; /* the bound was given as NAME=E */
    uint32_t count;
    const struct qres_table_start *start; /* of a table; NULL: to be found */
};

/* Column names for a message, separated by commas. Zeroed: none. */
struct bound_names {
    char text[400];
    uint32_t count;
    uint32_t listed; /* of them; the others did not fit */
};

/* A bound as the note of a column of samples; 0: there is none. */
#define BOUND_NOTE_SIZE 8
void bound_note_pack(double bound, uint8_t note[BOUND_NOTE_SIZE]);
double bound_note_read(const struct qres_column *column);

/* ==== Packer (packer.c) =================================================== */

/*
 * Any input to the bytes of a .qres file. compress, append and bench all code
 * through pack().
 */

struct qres_rewrite;
struct pack_counts;

/* Collects the bytes that are read from the input. */
struct pack_copy {
    struct qres_buffer *bytes;
    bool is_on;
};

/* Like pack_read(), for the rows of a table with a layout column. */
typedef int pack_convert(void *converter, struct pack_counts *counts, void *out,
                         size_t size, size_t *got, struct fault *fault);

/* What a text table keeps from the files that it is rewritten from. */
struct pack_kept {
    struct time_key time;         /* instead of the job's `time`; or zeroed */
    const char *types;            /* letters of column_types.c; or NULL */
    struct qres_cell fields_note; /* payload of that META chunk; or empty */
    const double *bounds; /* [columns] to record; nothing is rounded again */
};

struct pack_job {
    struct input *in;
    const struct input *spooled; /* the pipe that `in` is a copy of; or NULL */
    struct output *out;
    struct progress progress;
    enum source_kind kind; /* of the input; see source_detect */
    enum qres_type type;   /* SOURCE_RAW */
    uint32_t channels;     /* SOURCE_RAW */
    uint8_t level;
    bool no_cross;           /* no column is predicted from others */
    bool no_check;           /* bench: others do not decode what they wrote */
    bool prefers_speed;      /* no thorough search for transforms */
    bool quotes_strings;     /* of a new text table; see qres_dialect */
    bool checks_numbers;     /* append: see number_guard.c */
    uint32_t group;          /* rows; 0: the default */
    const struct tail *tail; /* append: the file so far; or NULL */
    const uint8_t *before;   /* bytes of the input read already */
    size_t before_size;
    const struct qres_table_start *start; /* SOURCE_CSV; NULL: to be found */
    const struct qres_rewrite *rewrite;   /* SOURCE_CSV; NULL: as it is read */
    struct text_encoding encoding; /* SOURCE_CSV; stored if it is given */
    struct qres_crew crew;         /* zeroed: no threads */
    struct bound_choice choice;    /* zeroed: without loss */
    struct time_choice time;       /* of a table, to be remembered; or zeroed */
    const char *column_types;      /* likewise; see column_types.c. Or NULL */
    struct qres_prior prior;       /* zeroed: the shipped one */
    uint16_t format;               /* as that of struct qres_encoder_config */
    /* Bytes of text from which a new table gets a schema record; 0: the
     * default. With PACK_NO_RECORD an append does not continue one either. */
    uint64_t record_min;
    bool watches_layout; /* the text may repeat its header; layout_packer.c */
    struct pack_copy *copy; /* or NULL */
    pack_convert *convert;  /* or NULL */
    void *converter;
    const struct pack_kept *kept; /* or NULL */
};

#define PACK_NO_RECORD UINT64_MAX

/* What an append goes on from. */
struct tail {
    const struct input *file;
    const struct qres_schema *schema; /* the last in the file */
    struct source_format source;
    uint64_t offset;
    uint64_t index_offset;
    uint64_t rows;
    uint32_t version;           /* of the schema to write */
    struct qres_cell last_row;  /* of a table; see repeat.c */
    struct qres_cell last_text; /* the end of its stored text */
};

struct pack_counts {
    uint64_t rows;
    uint64_t bytes; /* read */
    uint32_t columns;
    uint32_t mended; /* pages and groups that did not come back at first */
    struct qres_unsplit_rows unsplit;
    uint64_t repeated; /* rows up to the last that was in the file before */
    struct bound_names rounded; /* columns of a text table */
    struct bound_names spared;  /* left exact because they were not named */
    bool has_short_dates;       /* see time_warning_may_apply */
    uint64_t misplaced; /* rows below a header row that could not be matched */
    uint64_t ragged; /* rows with other cell counts, stored as malformed rows */
    /* Two names in different header rows that may be one column; or "". */
    char similar[2][64];
};

/*
 * Looks at the first bytes of job->in, into `first` [PACK_DETECT_SIZE], and
 * fills in its kind: raw samples if `type` is one (enum qres_type + 1), else by
 * content. `channels` is 0 where nobody said. See also input_encoding_detect.
 */
#define PACK_DETECT_SIZE INPUT_START_SIZE
int pack_detect(struct pack_job *job, uint32_t type, uint32_t channels,
                uint8_t *first, struct input_encoding *encoding,
                struct fault *fault);

int pack(const struct pack_job *job, struct pack_counts *counts,
         struct fault *fault);

int pack_table(const struct pack_job *job, struct pack_counts *counts,
               struct fault *fault);

/* ---- for these parts ---------------------------------------------------- */

struct packer {
    struct qres_encoder *encoder;
    void *memory;
    struct output *out;
    const struct bound_samples *bound; /* of samples; or NULL */
    struct qres_buffer trailer;        /* chunks to write just before END */
    struct qres_buffer pulled;         /* whole chunks from the encoder */
    struct page_directory_writer directory;
};
/* Codes and writes what gathers for threads. */
int packer_flush(struct packer *packer, struct fault *fault);
int packer_finish(struct packer *packer, struct pack_counts *counts,
                  struct fault *fault);
void packer_close(struct packer *packer);

/* ==== JSON columns (json_columns.c) ======================================= */

/*
 * Finds all columns of a JSON input before it is compressed. Spec:
 * spec/table.md 8.2, 8.3 and 8.5.
 */

#define JSON_NOTICE_SIZE 256

/* Zeroed before use. */
struct json_columns {
    struct qres_json_survey survey; /* the caller sets `start` and the wishes */
    char notice[JSON_NOTICE_SIZE];  /* a warning for the user; or empty */
    /* The temporary copy of a pipe, which has to be read more than once. */
    struct output spool;
    struct input copy;
    bool has_spool;
    /* During the survey. */
    const struct input *in;
    uint64_t origin;
    struct fault *fault;
};

/* ==== Table head (table_head.c) =========================================== */

/*
 * What stands above the rows of a text table. compress finds it out, by
 * --header and --skip where they are given; append holds it against the file
 * that the rows go to.
 */

struct table_head {
    struct qres_head_choice choice;
    struct qres_dialect dialect;
    struct qres_table_start start;  /* for struct pack_job */
    struct qres_buffer last;        /* append: the end of the file's text */
    struct qres_append_head follow; /* append: the head of the new text */
    struct qres_rewrite rewrite;    /* for struct pack_job */
    struct qres_buffer first;       /* bytes of the input, rewritten */
    struct json_columns json;
    struct qres_buffer look; /* see file_write.h */
};

/* --header and --skip; QRES_E_ARG if they are no lines. */
int table_head_choose(struct table_head *head, const char *header,
                      uint32_t skip, struct fault *fault);
/* Sets job->start from the first bytes of its input, by that wish. */
int table_head_detect(struct table_head *head, struct pack_job *job,
                      struct fault *fault);
/* "; left out ..." for the report of append; "" if there is nothing to say. */
#define TABLE_HEAD_TEXT_SIZE 240
void table_head_describe(const struct table_head *head, const char *name,
                         char out[TABLE_HEAD_TEXT_SIZE]);
void table_head_free(struct table_head *head);

/* ---- table_limits.c: text beyond the limits of a table ------------------ */

#define TABLE_LIMITS_TEXT_SIZE 200

/* The limit that makes a table a single text column; or NULL. */
const char *table_limits_exceeded(const struct table_head *head,
                                  const struct pack_job *job);
/* For readers: QRES_E_LIMIT if a limit hides the columns of the input. */
int table_limits_check(const struct table_head *head,
                       const struct pack_job *job, struct fault *fault);
/* Writes a warning about rows that could not be split, or returns false. */
bool table_limits_warning(const struct pack_counts *counts,
                          char out[TABLE_LIMITS_TEXT_SIZE]);

/* ==== Compression job (compress_job.c) ==================================== */

/* A whole input as a new .qres file. What "Append job" is for more rows. */

/* What the user says of the input; zeroed: it is found out. */
struct input_choice {
    uint32_t type;        /* of raw samples: enum qres_type + 1 */
    uint32_t channels;    /* of them */
    const char *header;   /* line of the names, from 1 on, or "none" */
    uint32_t skip;        /* lines above the table */
    const char *encoding; /* of text, such as "windows-1252" */
};

/* Zeroed before it is opened. */
struct compress_job {
    struct pack_job pack; /* the caller's wishes, and its input */
    struct table_head head;
    struct input_encoding encoding;
    uint8_t *first; /* bytes of the input */
};

/*
 * Finds out what the input is, which job->pack.kind tells then. The caller
 * chooses an output by that, and codes by pack(&job->pack, ...). An input that
 * has a start is a table that is known already.
 */
int compress_job_open(struct compress_job *job,
                      const struct input_choice *choice, struct fault *fault);
void compress_job_close(struct compress_job *job);

/* The name of an enum qres_level, and the oldest format that supports it. */
const char *level_name(unsigned level);
unsigned level_format(unsigned level);

/* "edge" or "1"; NULL: the default. QRES_E_ARG if there is no such level. */
int level_choose(const char *name, uint8_t *level, struct fault *fault);

/* ==== Number guard (number_guard.c) ======================================= */

/*
 * Refuses appended rows with another unit or decimal mark. The rows are
 * compared with the first and the last row groups of the file, so that an
 * append does not read all of it.
 */

/* Zeroed: accepts all rows. */
struct number_guard {
    struct qres_meanings old;   /* of the file */
    struct qres_meanings added; /* of one new row group */
    uint8_t mark; /* of all columns that have decimals; 0: none or several */
};

/* Returns QRES_E_DATA, with the reason in `fault`, if the rows do not fit. */
int number_guard_check(struct number_guard *guard,
                       const struct qres_table_group *group,
                       struct fault *fault);
void number_guard_close(struct number_guard *guard);

/* The same for fields that declare a unit, which the file has in its cells. */
int number_guard_check_fields(struct table_groups *groups,
                              const struct qres_field *fields, uint32_t count,
                              struct fault *fault);

/* ==== Long preambles (table_head.c) ======================================= */

/*
 * Reads past a long preamble, and reports doubts about it. Spec: spec/table.md
 * 2.
 */

/* Writes a warning; false if the header row is certain or was specified. */
#define PREAMBLE_DOUBT_SIZE 240
bool preamble_describe_doubt(const struct qres_dialect *dialect,
                             const struct qres_head_choice *choice,
                             char out[PREAMBLE_DOUBT_SIZE]);

/* ==== Typed packer (typed_packer.c) ======================================= */

/* Column batches to the chunks of a typed table. Spec: spec/table.md 10. */

/* Zeroed before it is opened. After an error it can only be closed. */
struct typed_packer {
    struct pack_job job;
    const struct batch_schema *schema;
    struct packer packer;          /* opened with the first row group */
    struct qres_column *columns;   /* [count + 1] */
    struct typed_storage *storage; /* [count] */
    struct qres_quantum *quanta;   /* [count]; step 0: the column is exact */
    struct bounds bounds;
    struct time_key
        time; /* to be noted, if the job names columns or a format */
    uint32_t group_rows;
    bool has_strings;
    struct batch_columns pending; /* rows that do not fill a row group yet */
    size_t pending_size;          /* bytes of their strings */
    struct typed_page_work work;
    struct qres_buffer side;
    uint64_t rows; /* encoded so far */
};

/*
 * Uses out, level, group, crew, absolute bounds, time, prior, progress and tail
 * of the job. The schema must outlive the packer; when appending it has the
 * file's columns, with the same or wider types.
 */
int typed_packer_open(struct typed_packer *packer, const struct pack_job *job,
                      const struct batch_schema *schema, struct fault *fault);
/* The rows must have passed batch_check_cells with TYPED_STRINGS_MAX. */
int typed_packer_push(struct typed_packer *packer,
                      const struct qres_batch *batch, struct fault *fault);
/* Ends the row group with the rows pushed so far, or put into `pending`. */
int typed_packer_flush(struct typed_packer *packer, struct fault *fault);
int typed_packer_finish(struct typed_packer *packer, struct pack_counts *counts,
                        struct fault *fault);
void typed_packer_close(struct typed_packer *packer);

/* ==== Append job (append_job.c) =========================================== */

/*
 * More rows at the end of a .qres file. Chunks are added behind END, so a run
 * that is killed at any moment leaves all that was there, and whole groups of
 * what is new. A reader walks the chunks of such a file; the next append drops
 * what is left of a chunk and goes on behind the last whole one.
 */

struct typed_retry;

/* A file to which rows are to be added; zeroed before it is opened. */
struct append_job {
    struct table_head head; /* its `choice` is the caller's */
    struct group_index index;
    struct file_reader reader; /* its schema is the last one */
    struct tail tail;
    struct table_encoding stored; /* of the existing text */
    struct input_encoding input;  /* of the new text; `text` is the caller's */
    uint16_t format; /* that the file tells: nothing newer may follow */
    bool by_name;    /* the caller's: a typed table matches columns by name */
    bool is_logged;  /* the caller's: a program wrote the text for this file */
    uint8_t level;   /* archive or quick as the last row group, or edge */
    struct typed_retry *retry; /* the caller's; see typed_append.c; or NULL */
};

/* Two appends at a time would write over each other: *lock is to be closed. */
int append_lock(int *lock, const char *path, struct fault *fault);
/*
 * Looks at the file so far, which must live as long as the job. New chunks
 * are to stand at job->index.end, and nothing behind them.
 *
 *   prior   in  for a file that names it; zeroed: none at hand
 *   format  in  as that of struct pack_job
 */
int append_job_open(struct append_job *job, struct input *file,
                    const struct qres_prior *prior, uint32_t format,
                    struct fault *fault);
/* Sets the fields of `next` that follow from the file. */
int append_job_continue(struct append_job *job, struct pack_job *next,
                        struct fault *fault);
/*
 * Codes all of next->in behind it. Of `next` the caller has filled in what it
 * wishes; the rest follows from the file. `type` and `channels` are as in
 * pack_detect, and refused if the file has others.
 */
int append_job_pack(struct append_job *job, struct pack_job *next,
                    uint32_t type, uint32_t channels,
                    struct pack_counts *counts, struct fault *fault);
/* The same for rows of a table's text that go on where the last ones end. */
int append_job_rows(struct append_job *job, struct pack_job *next,
                    struct pack_counts *counts, struct fault *fault);
void append_job_close(struct append_job *job);

/* QRES_E_VERSION if a file of that format cannot hold pages of the level. */
int append_check_level(unsigned format, unsigned level, struct fault *fault);

/* ==== Joined input (joined.c) ============================================= */

/*
 * Many text tables read as one input. Each file is read twice: once to see
 * whether all of it fits, and once to be coded. What comes from a pipe is kept
 * in a temporary file between. Memory does not grow but for a note a file. The
 * union itself is "Joined tables" in text_codec.h.
 *
 *   joined_make -> [joined_follow] -> joined_add ... -> joined_settle
 *               -> joined_input -> pack()
 */

/* One file, as it was when it was looked at. */
struct joined_part {
    const char *path;
    const struct input *given; /* instead of a file of that path; or NULL */
    struct qres_union_part table;
    struct fault fault; /* why it is left out */
    bool is_joined;
    bool is_copied; /* from a pipe */
    uint32_t sum;   /* CRC-32C */
    uint64_t size;
    uint64_t copy_offset;
    uint64_t device;
    uint64_t number; /* 0: it is no regular file */
    struct qres_rewrite rewrite;
    char converted_from[ENCODING_NAME_SIZE]; /* to UTF-8; or "" */
    bool is_rewritten; /* lines of JSON, columns cut by spaces */
};

struct joined {
    struct joined_part *parts; /* [count] */
    size_t count;
    struct text_encoding encoding; /* the caller's: of the files, if given */
    struct text_encoding followed; /* the caller's: of the table that goes on */
    struct qres_union table;
    struct qres_buffer head;
    struct qres_dialect dialect;
    struct qres_table_start start; /* with that dialect */
    struct output copies;          /* of pipes, one behind the other */
    bool has_copies;
    bool is_ascending;
    const struct joined_part *early; /* begins before `behind`; or NULL */
    const struct joined_part *behind;
    /* the file in work */
    struct input in;
    uint64_t left; /* bytes of it */
    uint32_t sum;
    struct qres_rewriter rewriter; /* how: NULL if it stays as it is */
    struct fault *fault;
    /* the text so far */
    struct qres_union_feed *feed;
    size_t at; /* the file that comes next or is in work */
    uint64_t position;
};

/*
 * With room for `most` files; `choice` says which of the lines of each are its
 * head, NULL: it is to be found. NULL: out of memory.
 */
struct joined *joined_make(size_t most, const struct qres_head_choice *choice);
/*
 * The rows are to go on the table that `source` tells, and only have its
 * columns. `last` is the end of its text, which tells the decimal mark. Its
 * head comes again, as `choice` then says, for whoever compares it with that of
 * the file.
 */
int joined_follow(struct joined *joined, const struct source_format *source,
                  const struct qres_buffer *last,
                  struct qres_head_choice *choice, struct fault *fault);
/*
 * Looks at a file and takes it in if it fits; else it is left out, and the
 * fault, which is also kept, says why. Path and input must outlive `joined`.
 */
int joined_add(struct joined *joined, const char *path,
               const struct input *given, struct fault *fault);
/*
 * The same for UTF-8 text with a known header row, which is copied. If `fault`
 * has an error already, only records that the file is left out.
 */
int joined_add_text(struct joined *joined, const char *path,
                    const struct input *text,
                    const struct qres_head_choice *choice, struct fault *fault);
/*
 * All files were looked at. `source` names a column for the path of each row's
 * file, NULL: none; QRES_E_ARG if it cannot.
 */
int joined_settle(struct joined *joined, const char *source,
                  struct fault *fault);
/* Files that went in, and their bytes. */
size_t joined_count(const struct joined *joined, uint64_t *bytes);
/* What is known of the table, for struct pack_job. */
const struct qres_table_start *joined_start(const struct joined *joined);
/* The table as bytes of text; lives as long as `joined`. Returns 0. */
int joined_input(struct joined *joined, struct input *input);
/* What is made of the files is for those who may read all of them. */
void joined_permit(const struct joined *joined,
                   struct permissions *permissions);
void joined_close(struct joined *joined);

/* ==== Typed append (typed_append.c) ======================================= */

/*
 * Converts new rows to the columns and types of a typed table. Spec:
 * spec/table.md 10.3.
 */

#define WIDER_TYPES_MAX 4

/* New rows. */
struct typed_rows {
    const struct qres_field *fields; /* [count]; their names and units */
    const struct batch_view *views;  /* [count]; all of one length */
    uint32_t count;
    uint64_t first_row; /* for messages */
};

/*
 * What an append of text leaves, with QRES_E_STATE, if columns without values
 * require unrelated types. The caller rewrites the file ("Merge job" in
 * file_dataset.h), appends `text` and frees both members.
 */
struct typed_retry {
    struct batch_schema columns;
    struct qres_buffer
        text; /* the input in UTF-8, which may have been a pipe */
};

/* Adds the names of stored fields. Returns 0 or QRES_E_MEMORY, as the next. */
int typed_append_index(struct column_union *names,
                       const struct qres_field *fields, uint32_t count);
/* Fills `places` [count] with the column of each new field, or COLUMN_NONE. */
int typed_append_match(struct column_union *names,
                       const struct qres_field *fields, uint32_t count,
                       uint32_t *places);
/* QRES_E_DATA if both have a unit, and not the same. */
int typed_append_check_unit(const struct qres_field *stored,
                            const struct qres_field *given,
                            struct fault *fault);
/* Lists the types that a column may widen to, narrowest first. */
size_t typed_append_wider_types(const struct batch_type *type,
                                struct batch_type wider[WIDER_TYPES_MAX]);
/* Returns QRES_E_RANGE with a message about a value that does not fit. */
int typed_append_reject(const struct batch_schema *schema, uint32_t column,
                        const struct batch_view *view, size_t row,
                        uint64_t first_row, struct fault *fault);

/* The last schema of the job's file, with its categories; to be freed. */
int typed_append_schema(const struct append_job *job,
                        struct batch_schema *schema, struct fault *fault);
/*
 * Puts the rows into the columns of their names, in the types of `schema`.
 * Columns that they lack are null.
 *
 *   job  in  NULL: a value that does not fit is QRES_E_RANGE. Otherwise its
 *            column in `schema` is widened, if the file's values survive that.
 *   out  out lent, in the order of `schema`
 *
 * After an error, `schema` may have been widened in part and must be discarded.
 */
int typed_append_conform(const struct append_job *job,
                         struct batch_schema *schema,
                         const struct typed_rows *rows,
                         struct batch_columns *out, struct fault *fault);

#endif
