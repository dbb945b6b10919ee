/*
 * packer.h: the encoding steps that compression and append jobs share.
 *
 * Module: file/write.
 */
#ifndef QRES_HOST_PACKER_H
#define QRES_HOST_PACKER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "json_table.h"
#include "meaning.h"
#include "output.h"
#include "page_directory.h"
#include "progress.h"
#include "source_format.h"
#include "table_dialect.h"
#include "table_batch.h"
#include "time_check.h"
#include "typed_page.h"

struct file_growth;
struct format_entry;
struct qres_encoder;
struct qres_quantum;
struct table_groups;

/* ==== Error bounds (bound.c) ============================================== */

/*
 * Bounds of the error: what was asked for, and that it is kept. Values are
 * rounded before they are coded (quantum.h), and only to such as are within the
 * bound; the encoder checks that they come back.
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

/* ==== Packer (packer.c) =================================================== */

/*
 * Any input to the bytes of a .qres file. compress, append and bench all code
 * through pack().
 */

struct qres_rewrite;
struct pack_counts;

struct pack_copy;

/* Like pack_read(), for the rows of a table with a layout column. */
typedef int pack_convert(void *converter, struct pack_counts *counts, void *out,
                         size_t size, size_t *got, struct fault *fault);

/* What a text table keeps from the files that it is rewritten from. */
struct pack_kept {
    struct time_key time;  /* instead of the job's `time`; or zeroed */
    bool is_time_inferred; /* see time_note_pack */
    const char *types;     /* letters of column_types.c; or NULL */
    struct table_dialect dialect;
    struct qres_cell fields_note; /* payload of that META chunk; or empty */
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
    bool quotes_strings;     /* of a new text table; see qres_dialect */
    bool checks_times;       /* of a new text table; see time_check.h */
    bool checks_numbers;     /* append: see number_guard.c */
    bool refuses_long_rows;  /* instead of storing them as malformed rows */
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
    struct dialect_source dialect; /* zeroed: what is open stays so */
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
    const double *kept_bounds;    /* [columns] of copied values; or NULL */
    const struct format_entry *imported; /* reads the input; or NULL */
    /* May refuse the chunks before fold_rows appends them; or NULL. */
    int (*check)(struct file_growth *growth, struct fault *fault);
    void *check_context; /* becomes that of the growth */
};

#define PACK_NO_RECORD UINT64_MAX

/* What an append goes on from. */
struct tail {
    const struct input *file;
    const struct group_index *index;  /* of that file */
    const struct qres_schema *schema; /* the last in the file */
    struct source_format source;
    uint64_t offset;
    uint64_t index_offset;
    uint64_t rows;
    uint32_t version;           /* of the schema to write */
    struct qres_cell last_text; /* the end of its stored text */
};

struct pack_counts {
    uint64_t rows;
    uint64_t bytes; /* read */
    uint32_t columns;
    uint32_t mended; /* pages and groups that did not come back at first */
    struct bound_names rounded; /* columns of a text table */
    struct bound_names spared;  /* left exact because they were not named */
    uint64_t misplaced; /* rows below a header row that could not be matched */
    uint64_t ragged; /* rows with other cell counts, stored as malformed rows */
    uint64_t malformed; /* rows that no order of the columns explains */
    /* Two names in different header rows that may be one column; or "". */
    char similar[2][64];
    char time_warning[TIME_DOUBT_SIZE]; /* see time_verdict_warning */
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

/* The usual extension of the input, such as ".csv". */
const char *pack_suffix(const struct pack_job *job);

int pack(const struct pack_job *job, struct pack_counts *counts,
         struct fault *fault);

int pack_table(const struct pack_job *job, struct pack_counts *counts,
               struct fault *fault);

/* ---- for these parts ---------------------------------------------------- */

struct packer {
    struct qres_encoder *encoder;
    void *memory;
    size_t memory_size;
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

/* ==== Schema builder (schema_builder.c) =================================== */

/*
 * Puts the schema record for all row groups of a text table, which may still
 * lack its END, into an empty buffer. It stays empty if there can be no record.
 */
void schema_builder_rebuild(const struct input *in, bool is_required,
                            struct qres_buffer *out);

/* ==== JSON columns (json_columns.c) ======================================= */

/*
 * Finds all columns of a JSON input before it is compressed. Spec:
 * spec/table.md 8.2, 8.3 and 8.5.
 */

/* Zeroed before use. */
struct json_columns {
    struct qres_json_survey survey; /* the caller sets `start` and the wishes */
    uint32_t new_key_count;         /* of an append */
    /* The temporary copy of a pipe, which has to be read more than once. */
    struct output spool;
    struct input copy;
    bool has_spool;
    /* During the survey. */
    const struct input *in;
    uint64_t origin;
    struct fault *fault;
};

/* ==== Number guard (number_guard.c) ======================================= */

/*
 * Refuses appended rows with another unit or dialect. The rows are
 * compared with the first and the last row groups of the file, so that an
 * append does not read all of it.
 */

/* Zeroed: accepts all rows. */
struct number_guard {
    struct qres_meanings old;   /* of the file */
    struct qres_meanings added; /* of one new row group */
    uint8_t mark; /* of all columns that have decimals; 0: none or several */
    uint8_t date_order; /* of the file, unless the append names a format */
    struct table_dialect pinned; /* that the append must store; or zeroed */
};

/* Returns QRES_E_DATA, with the reason in `fault`, if the rows do not fit. */
int number_guard_check(struct number_guard *guard,
                       const struct qres_schema *names,
                       const struct qres_table_group *group,
                       struct fault *fault);
void number_guard_close(struct number_guard *guard);

/* The same for fields that declare a unit, which the file has in its cells. */
int number_guard_check_fields(struct table_groups *groups,
                              const struct qres_field *fields, uint32_t count,
                              struct fault *fault);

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
    struct time_key time;  /* to be noted; or zeroed */
    bool is_time_inferred; /* see time_note_pack */
    bool checks_times;     /* and may complete it; see row_time_complete */
    char time_warning[TIME_DOUBT_SIZE];
    bool chooses_time; /* the first rows check or set `time` */
    uint32_t group_rows;
    bool has_strings;
    struct batch_columns pending; /* rows that do not fill a row group yet */
    size_t pending_size;          /* bytes of their strings */
    struct typed_page_work work;
    struct qres_buffer side;
    struct qres_ahead *encoding; /* a thread with the last row group; or NULL */
    uint32_t last_rows;          /* of that group */
    int last_result;
    uint64_t rows;      /* encoded so far */
    uint64_t row_total; /* of the whole table, if it is known; or 0 */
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
/* Appends the META chunks that typed_packer_finish writes. */
int typed_packer_notes(const struct typed_packer *packer,
                       struct qres_buffer *out);
int typed_packer_finish(struct typed_packer *packer, struct pack_counts *counts,
                        struct fault *fault);
void typed_packer_close(struct typed_packer *packer);

#endif
