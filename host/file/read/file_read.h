/*
 * file_read.h: restores, verifies and exports a .qres file.
 *
 * Module: file/read. It decodes typed tables, finds timestamp columns and
 * selects rows and columns.
 */
#ifndef QRES_HOST_FILE_READ_H
#define QRES_HOST_FILE_READ_H

#include "base_collections.h"
#include "base_io.h"
#include "file_container.h"
#include "qres-files.h"
#include "table_batch.h"
#include "table_format.h"
#include "text_codec.h"
#include "text_encoding.h"
#include "text_number.h"
#include "text_shape.h"
#include "text_time.h"

/* ==== Rewritten text (rewritten.c) ======================================== */

/*
 * Text between a file's own spelling and lines with tabs. Spec: spec/table.md
 * 8.
 */

struct table_encoding;

/* Zeroed: text goes through as it is. */
struct rewritten {
    struct qres_rewrite how;
    struct qres_rewriter rewriter;
    struct qres_buffer text; /* that waits */
    struct text_layer_state layer;
    struct qres_buffer converted;
    struct table_encoding
        *to_utf8; /* NULL: the original encoding is restored */
    bool is_open;
};

/* For the text of a file that was made so. */
int rewritten_open(struct rewritten *output, const struct source_format *source,
                   struct fault *fault);
int rewritten_write(struct rewritten *output, struct output *out,
                    const uint8_t *text, size_t size, struct fault *fault);

void rewritten_close(struct rewritten *rewritten);

/* ==== Typed schema (typed_schema.c) ======================================= */

/* The logical schema of a typed table as bytes. Spec: spec/table.md 10. */

#define TYPED_FORMAT QRES_FORMAT(1, 2)

/* Bytes of the strings of a row group, and so of one row. */
#define TYPED_STRINGS_MAX (((size_t)1 << 24) - 64)
/* Bytes of the note and the categories. */
#define TYPED_EXTRAS_MAX ((size_t)1 << 24)

/* How the values of a column are stored under one SCHEMA chunk. */
struct typed_storage {
    struct batch_type type;
    int64_t phase; /* of timestamps, 0 or more: value = cell + phase */
    double bound;  /* of the error; 0: exact */
};

/* The part of a name that a column record of the core holds. */
size_t typed_short_name(const char *name);

/* Appends the field record of a column. Returns 0 or QRES_E_MEMORY. */
int typed_field_pack(const struct batch_schema *schema, uint32_t column,
                     const struct typed_storage *storage,
                     struct qres_buffer *out);
/*
 * Parses the note of `record` into `storage`, and into a column of `schema`
 * unless that is NULL. Returns 0, QRES_E_MEMORY or an error of the format.
 */
int typed_field_unpack(const struct qres_column *record,
                       struct typed_storage *storage,
                       struct batch_schema *schema, uint32_t column);

/*
 * Appends the payload of the META chunk with the note and the categories;
 * nothing if there are none. Returns 0, QRES_E_LIMIT or QRES_E_MEMORY.
 */
int typed_extras_pack(const struct batch_schema *schema,
                      struct qres_buffer *out);
int typed_extras_unpack(struct batch_schema *schema, struct qres_cell payload);

/* Whether a file can hold the schema; otherwise says which limit it exceeds. */
int typed_schema_check(const struct batch_schema *schema, struct fault *fault);

/* ==== Typed table (typed_table.c) ========================================= */

/*
 * Decodes the row groups of a typed table or an array into columns. Spec:
 * spec/table.md 5 and 10.
 */

/* Where the parts of a column are in the current row group. */
struct typed_parts {
    struct file_page page;
    struct qres_cell presence;   /* empty: missing cells are nulls */
    struct qres_cell dictionary; /* of strings */
};

/* Zeroed before its first schema. */
struct typed_table {
    struct batch_schema schema;    /* the types that columns are returned in */
    struct typed_storage *storage; /* [schema.count] of the SCHEMA in force */
    struct typed_parts *parts;     /* [schema.count] */
    bool is_array;                 /* samples, without a logical schema */
    bool is_final; /* `schema` is the file's last; else it follows `storage` */
    uint64_t first_offset; /* of the only SCHEMA adopted so far, or 0 */
    struct file_group group;
    uint32_t rows;
    struct qres_buffer cells;   /* int64_t [rows] of the column in work */
    struct qres_buffer words;   /* its dictionary */
    struct u32_array ends;      /* [words] */
    struct batch_column stored; /* its values, if they must be widened */
};

/* Adopts the SCHEMA in force, which must not be that of a text table. */
int typed_table_schema(struct typed_table *table,
                       const struct file_reader *reader, struct fault *fault);
/*
 * Replaces the schema by the file's last one, with its note and categories, so
 * that all rows are returned in one type. `index` is from group_index_read.
 */
int typed_table_finalize(struct typed_table *table, const struct input *in,
                         const struct group_index *index, struct fault *fault);
/* Locates the pages of a GROUP; decodes nothing. */
int typed_table_group(struct typed_table *table, struct file_reader *reader,
                      const struct file_chunk *chunk, struct fault *fault);
/*
 * Appends the rows of a column to `out`, which has the column's kind.
 *
 *   mask  in  [table->rows]  0: the row is skipped; NULL: all rows
 */
int typed_table_read(struct typed_table *table, struct file_reader *reader,
                     uint32_t column, const uint8_t *mask,
                     struct batch_column *out, struct fault *fault);
void typed_table_close(struct typed_table *table);

/* ==== Typed export (typed_export.c) ======================================= */

/* Writes the row groups of a typed table or an array in a file format. */

/* The caller zeroes it and sets format, out, counts and fault of the writer. */
struct typed_export {
    struct format_writer writer;
    const uint32_t *chosen;
    struct qres_field *fields; /* [writer.count]; the caller may rename them */
    struct qres_logical *types;
    struct batch_columns columns;
};

/* Writes rows of the current row group; `mask` as in typed_table_read. */
int typed_export_group(struct typed_export *export, struct typed_table *table,
                       struct file_reader *reader, const uint8_t *mask);
void typed_export_close(struct typed_export *export);

/* ==== Typed page (typed_page.c) =========================================== */

/*
 * Turns the values of a column into the cells of a page and its side data.
 * Spec: spec/table.md 10.2.
 */

/* Rows `first` to `first + count - 1` of one column. */
struct typed_slice {
    const struct qres_cells *cells;
    uint64_t first;
    uint32_t count;
};

/* Memory that is reused from page to page. Zeroed at first. */
struct typed_page_work {
    struct qres_words words;
    ARRAY(int64_t) numbers; /* of the words, in a shape */
    struct qres_buffer part;
    struct qres_text_forms forms;
};

/*
 * Fills `cells` [slice->count] and appends what else the column needs to the
 * side data of its row group. Returns 0 or QRES_E_MEMORY.
 */
int typed_page_fill(struct typed_page_work *work, uint32_t column,
                    const struct typed_storage *storage,
                    const struct typed_slice *slice, int64_t *cells,
                    struct qres_buffer *side);
/*
 * The remainder that timestamps at regular intervals have in common. Without
 * it, the page encoder finds the interval as their common divisor.
 */
int64_t typed_page_phase(const struct batch_type *type,
                         const struct typed_slice *slice);
void typed_page_free(struct typed_page_work *work);

/* ==== Typed times (typed_times.c) ========================================= */

/* The time of each row of a typed table. Spec: spec/table.md 10.5. */

/* Zeroed before the key is found. */
struct typed_times {
    struct time_key key; /* count 0: rows have no time */
    bool is_timestamp;   /* the key is one column of timestamps or dates */
    bool is_given;       /* by the user or by the file */
    struct batch_column columns[TIME_COLUMNS_MAX];
    struct qres_cells cells[TIME_COLUMNS_MAX];
    struct batch_type types[TIME_COLUMNS_MAX];
};

/*
 * The time of a row of any `count` typed columns. All but a single column of
 * timestamps are printed, and parsed by `format`.
 */
enum time_state typed_cells_time(const char *format,
                                 const struct batch_type *types,
                                 const struct qres_cells *cells, uint32_t count,
                                 size_t row, struct qres_moment *moment);

/* ==== Restoration (unpacker.c) ============================================ */

/*
 * A .qres file back to what it was made from. decompress and bench decode
 * through unpack().
 */

struct unpack_job {
    struct input *in;
    struct output *out;
    struct progress progress;
    enum source_kind wanted;        /* SOURCE_COUNT: as the origin was */
    struct qres_threads *threads;   /* NULL: none */
    const struct qres_prior *prior; /* for a file that names it; or NULL */
    bool reserves;       /* memory for a whole array, trusting its header */
    enum qres_form form; /* QRES_E_ARG unless the file is restored as this */
};

struct unpack_counts {
    uint64_t rows;
    uint64_t groups;
    char encoding[ENCODING_NAME_SIZE]; /* that the file records; or "" */
    bool is_text; /* the file was compressed from a text table */
};

/*
 * All groups, as the first schema's origin says. A file that is cut gives
 * the rows before the cut, then QRES_E_END. Raw samples may be wanted of an
 * array; QRES_E_ARG if another kind is wanted than it is.
 */
int unpack(const struct unpack_job *job, struct unpack_counts *counts,
           struct fault *fault);

/* ==== Verification (verify.c) ============================================= */

/* Every checksum, every page, every index of a file. */

#define FAULTS_MAX 20

#define SEEN_MAX 256 /* groups that an INDEX may name */

/* What an INDEX must say of a group. */
struct seen_group {
    struct qres_index_group place;
    ARRAY(struct qres_index_column) columns;
};

struct check {
    struct file_reader reader;
    struct page_directory directory;
    struct file_chunk chunk;
    struct fault faults[FAULTS_MAX];
    size_t fault_count;
    struct seen_group groups[SEEN_MAX]; /* the last ones, in turn */
    size_t group_count;                 /* since the last INDEX */
    uint64_t index_offset;              /* of the last INDEX */
    ARRAY(int64_t) cells;
    struct source_format source;
    struct table_restorer table; /* SOURCE_CSV */
    struct typed_table typed;    /* SOURCE_TYPED */
    struct qres_table_decoder *text;
    uint64_t rows;
    uint64_t group_total;
    uint64_t page_total;
};

/*
 * Reads the whole file; faults gather in `check`. `prior` is for a file that
 * names it, or NULL.
 */
void check_all(struct check *check, struct input *in,
               const struct qres_prior *prior, const struct progress *progress);
void check_note(struct check *check, const struct fault *fault);
void check_close(struct check *check);

/* ==== Time trial (time_trial.c) =========================================== */

/* How well columns read as times by a format. Spec: spec/table.md 7. */

struct time_trial {
    struct time_key key;
    bool is_strict; /* as in struct time_rows */
    int64_t low;    /* instants, if any was read */
    int64_t high;
    int64_t first; /* in the order of the rows */
    int64_t last;
    int64_t sum;        /* of all, modulo 2^64: tells two readings apart */
    uint64_t gap;       /* the longest between two that follow each other */
    uint64_t long_gaps; /* of about a month or more */
    uint64_t known;
    uint64_t fallbacks; /* times that were parsed in another format */
    uint64_t distinct;
    uint64_t other; /* texts that are no such time */
    uint64_t rises; /* from row to row */
    uint64_t falls;
    uint64_t steady; /* intervals about as long as the one before */
    uint64_t swaps;  /* midnights at which the month changes, not the day */
    bool is_monthly; /* the first or last days of some months, nothing else */
    bool has_am_pm;
    bool has_zone; /* in any row */
    bool is_cst;   /* all are in the zone CST, which may be in China */
    struct time_piece unread; /* as in struct time_rows */
};

/*
 * Decides the order of day, month and year, by the rules in
 * spec/inference.md. Zeroed: no rows.
 */
struct date_evidence {
    struct time_trial readings[QRES_DATE_ORDER_COUNT]; /* indexed by order */
    uint8_t hint; /* the order that the header states */
};

/* The reading that found timestamps with this key; or NULL. */
const struct time_trial *
date_evidence_find(const struct date_evidence *evidence,
                   const struct time_key *key);

struct date_verdict {
    uint8_t order;
    uint8_t rival;   /* also plausible, with other times; or QRES_ORDER_NONE */
    bool is_certain; /* the evidence is against every other order */
    bool is_final;   /* further rows need not be examined */
};

/* Adds the evidence of the rows that follow. */
void date_evidence_merge(struct date_evidence *whole,
                         const struct date_evidence *next);
/* The order that some rows suggest instead of the trial's; or none. */
uint8_t date_evidence_swapped(const struct time_trial *trial);
struct date_verdict date_evidence_judge(const struct date_evidence *evidence);

/* ==== Time columns (time_columns.c) ======================================= */

/*
 * Which columns of a table say the time of a row, and how. Spec: spec/table.md
 * 7.
 *
 * Said by the user, remembered by the file, or found: among all columns that
 * read as times the one that rises from row to row, is a day and a time, and
 * is named like one. "Time trial" decides how 06/01/2025 is read.
 */

struct time_columns {
    struct time_key key;   /* count 0: nothing reads as times */
    struct time_key other; /* fits as well and gives other times; or count 0 */
    uint32_t looked_at;    /* the likeliest column where nothing reads */
    bool is_given;         /* by the wish, or by the file */
    /* These are not in a schema record: */
    struct date_evidence evidence; /* of the rows that were examined */
    bool is_open;                  /* later row groups may change the result */
    bool has_cells;                /* `looked_at` was not null throughout */
    size_t next_group;             /* after the one that was guessed from */
};

/*
 * Looks into the first group that can be read, and others if that leaves a
 * doubt. A wish goes before what the file remembers. QRES_E_ARG if the wish
 * names no column or is no format; nothing that reads as times is no fault.
 */
int time_columns_find(struct time_columns *times, struct table_groups *groups,
                      const struct time_choice *choice, struct fault *fault);

/*
 * The two steps of time_columns_find. The first reads only the first row group
 * and sets times->is_open if that is not conclusive; `given` is zeroed if
 * neither columns nor a format were specified. The second reads the columns of
 * the key in as many further row groups as it needs.
 */
int time_columns_guess(struct time_columns *times, struct table_groups *groups,
                       const struct time_key *given, struct fault *fault);
int time_columns_settle(struct time_columns *times, struct table_groups *groups,
                        struct fault *fault);

/*
 * Turns the choice into the key that a new file stores. QRES_E_ARG also if no
 * cell of the first row group matches the format, while the original exists.
 */
int time_choice_check(const struct time_choice *choice, struct time_key *key,
                      const struct qres_schema *schema,
                      const struct qres_dialect *dialect,
                      const struct qres_table_group *group,
                      struct fault *fault);

/*
 * The time format of a column, or "", as far as it follows from the time key
 * and from `kind`, the column's shape in the first row group. Returns false if
 * it does not follow and time_columns_format has to find it.
 */
bool time_columns_derive(const struct time_columns *times, uint32_t column,
                         uint8_t kind, char format[QRES_MOMENT_FORMAT_SIZE]);
/*
 * Finds the format of one column in `own`, which has no key if the column has
 * no timestamps. With `skips_nulls`, it is guessed from the first row group in
 * which the column has a value.
 */
int time_columns_format(struct time_columns *own,
                        const struct time_columns *times,
                        struct table_groups *groups, uint32_t column,
                        bool skips_nulls, struct fault *fault);
/*
 * Whether a column can be read as timestamps only with a format. Unix times and
 * durations such as 36:30:00 need none. `shape` is that of the first row group.
 */
bool time_columns_need_format(const struct qres_meaning *meaning,
                              const struct qres_shape *shape);
/* Gives ambiguous dates this order if they fit it, and ends their ambiguity. */
void time_columns_follow(struct time_columns *times, uint8_t order);

/*
 * Once the time key is known, turns the other columns that only look like
 * timestamps into numbers, and clears their entry in `formats` [columns]
 * unless that is NULL.
 */
void time_numbers_settle(const struct time_columns *times,
                         const struct qres_dialect *dialect,
                         struct file_meanings *meanings,
                         char (*formats)[QRES_MOMENT_FORMAT_SIZE]);

/* ==== Time span (time_span.c) ============================================= */

/*
 * From when to when the rows of a group and of a table are. Spec: spec/table.md
 * 7.
 */

struct time_span {
    struct qres_moment first; /* the earliest instant, as its row shows it */
    struct qres_moment last;
    uint64_t known;   /* groups with times; 0: first and last say nothing */
    uint64_t far;     /* cells outside the years 1678 to 2261, left out */
    uint64_t invalid; /* cells that are neither null nor timestamps */
};

/* Of all rows. What cannot be decoded is left out. */
int time_span_find(struct time_span *span, const struct time_key *key,
                   struct table_groups *groups, struct fault *fault);
/*
 * Extends a span by a row group that is not in a file yet, with the same result
 * as time_span_find. Returns 0 or an error code.
 */
int time_span_add(struct time_span *span, const struct time_key *key,
                  const struct qres_dialect *dialect,
                  const struct qres_table_group *group);

#define TIME_SPAN_NO_ZONE INT32_MIN
/* The UTC offset in minutes; 0 also if the first and last offset differ. */
int32_t time_span_zone(const struct time_span *span);

/* Whether times rise with the numbers that the column is stored as. */
bool time_span_is_ordered(const struct qres_shape *shape, const char *format);

/* ==== Schema record (schema_record.c) ===================================== */

/*
 * The inferred schema of a text table, as stored in its file. Spec:
 * spec/table.md 7.2. The record is a cache: a file without a current one gives
 * the same results by inference.
 */

/* Bytes of text from which a new file gets a record. */
#define SCHEMA_RECORD_TEXT_MIN ((uint64_t)4 << 20)
/* So does one of at least this compressed size, in all and per column. */
#define SCHEMA_RECORD_FILE_MIN   65536
#define SCHEMA_RECORD_COLUMN_MIN 8192

/*
 * Raise it when inference gives other results or keeps other counts. Records
 * of earlier revisions are ignored, unless their counts show that the change
 * does not affect them. Those of later revisions are read, but neither verified
 * nor continued.
 */
#define SCHEMA_RECORD_REVISION 3

struct recorded_column {
    struct qres_meaning meaning;
    char time_format[QRES_MOMENT_FORMAT_SIZE]; /* "": no timestamps */
    int32_t zone;                              /* as of time_span_zone */
    bool is_far; /* a timestamp is outside the range of nanoseconds */
    bool has_digit_strings; /* JSON strings that look like numbers */
    /* With has_state: */
    struct qres_meaning_counts counts;
    struct time_span span;
};

struct schema_record {
    struct recorded_column *columns; /* [column_count]; NULL: no record */
    uint32_t column_count;
    uint64_t row_count;
    uint64_t offset; /* of its chunk, if it was read */
    struct time_columns times;
    uint8_t revision;
    bool has_types; /* the file has a chunk of column_types.c */
    bool has_state; /* inference can continue with further rows */
};

/* An empty record of this revision. Returns 0 or QRES_E_MEMORY. */
int schema_record_open(struct schema_record *record, uint32_t column_count);
void schema_record_close(struct schema_record *record);

/* Puts the META chunk into an empty buffer. Returns 0 or an error code. */
int schema_record_pack(struct schema_record *record, struct qres_buffer *out);

/*
 * Reads the record of a table that has `column_count` columns. Returns
 * QRES_E_FOUND unless an intact record of a usable revision precedes the
 * last END of a seekable input, and QRES_E_DATA if it is malformed or does not
 * cover all rows. After an error record->columns is NULL.
 */
int schema_record_read(struct schema_record *record, const struct input *in,
                       uint32_t column_count);

/*
 * Compares the record of a file, if it has one, with inference on all rows.
 * Returns QRES_E_DATA if they differ.
 */
int schema_record_verify(const struct input *in, const struct qres_prior *prior,
                         struct fault *fault);

/* ==== Time warning (time_warning.c) ======================================= */

/*
 * Warnings about timestamps that may be misread. Rules:
 * spec/inference.md. `option` is the caller's name for the time
 * format: "--time-format" or "time_format".
 */

#define TIME_GUESS_WARNING "is read as Unix time, but may be a counter"
#define TIME_WARNING_SIZE  400

/* For the column `name`, which is parsed as `format` but also fits `other`. */
void time_warning_ambiguous(const char *name, const char *format,
                            const char *other, const char *option,
                            char out[TIME_WARNING_SIZE]);

/* Whether a row group appears to have dates such as 06/11/25. Very cheap. */
bool time_warning_may_apply(const struct qres_table_group *group);
/*
 * Examines a text table that was just written. Returns false if its timestamps
 * need no warning, or if the file cannot be read.
 */
bool time_warning_of_file(const char *path, const struct qres_prior *prior,
                          const char *option, char out[TIME_WARNING_SIZE]);

/* ==== Unconverted cells (unconverted.c) =================================== */

/* Counts the cells that do not fit the type of their column. */

/* Ends each report. The command and the bindings substitute their own. */
#define UNCONVERTED_REMEDY "; select the column with QRES_AS_TEXT to read them"

struct printer;
struct unconverted_column;

/* Zeroed: no cells. */
struct unconverted {
    struct unconverted_column *columns; /* [count], as chosen; or NULL */
    uint32_t count;
};

/*
 * Whether a cell that could not be converted is worth reporting. Markers for
 * null and repeated header rows are not. `index` is in printer->chosen.
 */
bool unconverted_is_notable(const struct printer *printer, uint32_t index,
                            struct qres_cell cell);
/* Counts one such cell. Returns 0 or QRES_E_MEMORY. */
int unconverted_add(struct unconverted *cells, const struct printer *printer,
                    uint32_t index, struct qres_cell cell, bool is_time);
/*
 * Sees a cell that is returned as text, and reports its column if that was
 * probably not intended; see "Text doubts". Returns 0 or QRES_E_MEMORY.
 */
int unconverted_add_text(struct unconverted *cells,
                         const struct printer *printer, uint32_t index,
                         struct qres_cell cell);

/*
 * Moves the cells of column `index` of `from` to column `target` of `to`, which
 * has `count` columns. Returns 0 or QRES_E_MEMORY.
 */
int unconverted_move(struct unconverted *to, uint32_t count, uint32_t target,
                     struct unconverted *from, uint32_t index);

/*
 * Passes one sentence per column to `report`, and forgets the cells. `fate` is
 * what became of them, such as "read as null".
 */
void unconverted_report(struct unconverted *cells, const char *fate,
                        void (*report)(const void *context, const char *text),
                        const void *context);
void unconverted_free(struct unconverted *cells);

/* ==== Row selection (printer.c) =========================================== */

/*
 * Walks the chosen rows and columns of a .qres file. printer_next loads one row
 * group and marks its selected rows. The caller then decodes whole columns
 * ("Typed table", "Column numbers") or gets the cells of each row from
 * printer_rows.
 */

struct printer;

/*
 * Finds the numbers or strings that say the time in a typed table. `given` has
 * the columns and the format as far as they are known.
 */
typedef int print_infer_times(const struct qres_file *file,
                              const struct time_key *given,
                              struct time_columns *times, struct fault *fault);

struct print_job {
    struct input *in;
    struct output *out;
    const struct format_entry *format; /* of text_export.c; or NULL */
    const char *columns;               /* "A,B"; NULL: all */
    const char *rows;                  /* "I:J"; NULL: all */
    const char *from;                  /* times; NULL: all */
    const char *to;
    struct time_choice time;        /* zeroed: as the file says, or found */
    const char *column_types;       /* see column_types_parse; or NULL */
    print_infer_times *infer_times; /* or NULL */
    const struct qres_file *file;   /* for that */
    bool converts_syntax; /* CSV output is never JSON or aligned text */
    bool wants_times;     /* they are looked for even if no span needs them */
    const struct qres_prior *prior; /* for a file that names it; or NULL */

    const struct page_directory *directory; /* to read single pages; or NULL */
    struct unconverted *unconverted;        /* of JSON Lines output; or NULL */

    /* What programs say, instead of `columns` and `rows`. */
    uint32_t *chosen; /* [chosen_count] columns; NULL: see `columns` */
    uint32_t chosen_count;
    uint64_t first_row;
    uint64_t end_row;         /* 0: all */
    struct progress progress; /* told of the groups */
    /*
     * A printer of the same file with all columns and no format: what it
     * found out about meanings and times need not be found again. Or NULL.
     */
    const struct printer *known;
    /* With a format: gets the warning about the encoding, or "". Or NULL. */
    char *encoding_warning; /* [ENCODING_WARNING_SIZE] */
};

/* The structs must outlive the printer. Close it also after an error. */
int printer_open(struct printer *printer, const struct print_job *job,
                 struct qres_counts *counts, struct fault *fault);
/*
 * A step of printer_open: reads the declared types of the file, unless the
 * output is CSV, and overrides them with those of the job.
 */
int printer_find_types(struct printer *printer, struct fault *fault);
/*
 * Loads the next row group in the range of rows, or clears *more. group_rows is
 * 0 at the end, and for a row group that the index rules out.
 */
int printer_next(struct printer *printer, bool *more, struct fault *fault);
/*
 * Counts the selected rows of that group. In a text table, calls `take` for
 * each with the cells of the columns that are still marked in `is_chosen`;
 * verbatim rows go to the output of the job instead.
 */
int printer_rows(struct printer *printer, int (*take)(void *context),
                 void *context);
/* Puts the schema of a row group in force. */
int printer_adopt(struct printer *printer, const struct group_place *place,
                  struct fault *fault);
/* The position in printer->index of the first group that ends after `row`. */
size_t printer_find_place(const struct printer *printer, uint64_t row);
void printer_close(struct printer *printer);

/* ---- its state ---------------------------------------------------------- */

/* A reading of the times, and what it makes of --from and --to. */
struct time_filter {
    struct time_rows rows;
    struct qres_moment from;
    struct qres_moment to;
};

struct printer {
    const struct print_job *job;
    struct qres_counts *counts;
    struct fault *fault;
    struct file_reader reader;
    struct file_chunk chunk;
    struct qres_buffer fetched; /* see page_fetch */
    struct source_format source;
    struct table_restorer table;    /* SOURCE_CSV */
    struct typed_table typed;       /* all other kinds */
    struct table_encoding encoding; /* SOURCE_CSV */
    struct typed_times typed_times;
    struct qres_table_decoder *text;
    struct rewritten spelled; /* whole rows, as they were */
    struct group_index index; /* if the input can seek */
    size_t next_place;
    struct schema_record record;   /* replaces inference, if it has columns */
    struct file_meanings meanings; /* of a table that becomes JSON or batches */

    char *types; /* declared, see column_types.c; or NULL. As `meanings` */

    uint32_t column_count; /* of the file, without side data */
    uint32_t *chosen;      /* [chosen_count] columns in the order asked for */
    uint32_t *positions;   /* [column_count] in chosen, or UINT32_MAX */
    uint32_t chosen_count;
    uint32_t last_chosen; /* the highest of them */
    bool *is_chosen;      /* [column_count] */
    bool *is_decoded;     /* [column_count] chosen, or the time */
    bool is_whole;        /* all columns in their order */
    bool is_verbatim;     /* whole rows are printed as in the original */
    bool is_json;         /* cells are values of JSON */
    bool is_converted;    /* JSON or aligned text becomes CSV */

    uint64_t first_row;
    uint64_t end_row;
    struct time_filter filters[2]; /* the second: where times are in doubt */
    unsigned filter_count;         /* 0: no times asked for */
    struct time_columns times;     /* of a table, if they were looked for */
    struct time_key
        ambiguous[2];          /* the first other such column: both readings */
    struct time_rows combined; /* open if selection_is_combined of a column */
    /* [column_count] for batches: how the column's times are read; or "" */
    char (*time_formats)[QRES_MOMENT_FORMAT_SIZE];

    uint64_t group_row; /* first row of the group, in the file */
    uint32_t group_rows;
    bool is_within_times; /* the time range contains the whole group */
    uint8_t *mask;        /* [rows] of the group: 1: print */
    size_t mask_room;
    struct qres_span *row;      /* [chosen_count] in `texts` */
    uint32_t row_index;         /* of that row, in the group */
    struct qres_buffer texts;   /* of one row */
    int (*take)(void *context); /* see printer_rows */
    void *context;
    struct unique_names names; /* see field_names_make */
};

/* A cell of the current row, in UTF-8. `index` is in printer->chosen. */
static inline struct qres_cell printer_cell(const struct printer *printer,
                                            uint32_t index) {
    struct qres_span span = printer->row[index];

    return span.size != 0
               ? (struct qres_cell){printer->texts.data + span.from, span.size}
               : qres_cell_of("");
}
/* The string that the cell stands for. It overwrites the cell. */
struct qres_cell printer_unquote(struct printer *printer, uint32_t index);

/* Parses "I:J". An omitted end becomes UINT64_MAX. */
int selection_parse_rows(const char *text, uint64_t *first, uint64_t *end,
                         struct fault *fault);
int selection_rows(struct printer *printer);
/* False if no row of the place can be wanted. */
bool selection_has_place(const struct printer *printer,
                         const struct group_place *place);

/* selection_times.c */
/* Whether the recorded times apply: there are some, and no user override. */
bool selection_has_recorded_times(const struct printer *printer);
/* Sets the time format of a column that is not the key; see "Time columns". */
int selection_find_format(struct printer *printer, struct table_groups *groups,
                          uint32_t column, bool skips_nulls,
                          struct fault *fault);
/* Parses the value of --from or --to, unless it is NULL. */
int selection_parse_bound(const char *option, const char *text,
                          const char *format, struct qres_moment *moment,
                          struct fault *fault);
/* Negative if a row's time is before such a bound, and 0 if it is equal. */
int selection_compare_time(const struct qres_moment *row,
                           const struct qres_moment *bound);
int selection_times(struct printer *printer, struct fault *fault);
int selection_rows_by_time(struct printer *printer);
/*
 * Reads all selected rows, and counts those with a time in span->known. A text
 * table requires a time range.
 */
int selection_time_span(struct printer *printer, struct time_span *span);

/* Whether a column is read as the timestamp of a key of several columns. */
bool selection_is_combined(const struct printer *printer, uint32_t column);
/* That timestamp for printer->row; NULL: the row has none. */
const struct qres_moment *selection_combined(const struct printer *printer);
/* Nanoseconds since 1970 of a cell; INT64_MIN: none. */
int64_t selection_time_ns(const struct printer *printer, uint32_t index,
                          struct qres_cell cell);

/* The mask of the current group; NULL if all of its rows are chosen. */
const uint8_t *printer_mask(const struct printer *printer);

/* ==== Column numbers (column_numbers.c) =================================== */

/*
 * The numbers of a column of a table without their texts. A value is what its
 * text says, and most texts are a stored integer and a shape. The text of one
 * cell is read to compare.
 */

/* Parses a cell; *mark = 0: it is null. QRES_E_RANGE: it is not a number. */
typedef int column_text(void *context, uint32_t index, struct qres_cell cell,
                        int64_t *value, uint8_t *mark);

struct column_numbers {
    struct printer *printer;
    uint32_t index; /* in printer->chosen */
    uint64_t kind;  /* QRES_F64, QRES_I64 or QRES_TIME */
    column_text *read;
    void *context;
    const struct qres_meaning *meaning; /* NULL: unknown */
};

/*
 * The rows of the group that printer->mask chooses.
 *
 *   values  out  [rows of the group]  int64, ns since 1970, bits of a float64
 *   marks   out  [rows of the group]  0: there is no value
 *   count   out                       how many there are
 *
 * QRES_E_RANGE: only the texts can tell; QRES_E_MEMORY.
 */
int column_numbers_take(const struct column_numbers *numbers, int64_t *values,
                        uint8_t *marks, uint32_t *count);

/* Parses the text of one cell with `read`. */
int column_numbers_parse(const struct column_numbers *numbers,
                         const uint8_t *text, size_t size, int64_t *value,
                         uint8_t *mark);
/*
 * Converts the range of an INDEX record to values as above, without ULP
 * offsets. Returns false unless they bound all numbers in between.
 */
bool column_numbers_bound(const struct column_numbers *numbers,
                          const struct qres_shape *shape, int64_t ends[2]);

/* ==== Field names (field_names.c) ========================================= */

/* A name of its own for each column that is printed. */

/*
 * Names the chosen columns in UTF-8, with strings that the printer owns. A
 * repeated name would hide a column in JSON and is refused by NumPy, so it gets
 * the number of its column.
 */
int field_names_make(struct printer *printer, struct qres_field *fields);

/*
 * Lists the names in the first line of a table that pushed rows made, unquoted
 * but otherwise verbatim. The schema trims and truncates names. QRES_E_DATA if
 * the line does not name every column.
 */
int field_names_verbatim(const struct qres_dialect *dialect,
                         struct unique_names *names);
/*
 * Instead of field_names_make: names every column of the file. The second "a"
 * becomes "a_2". `is_verbatim`: the table was made from pushed rows.
 */
int field_names_unique(struct printer *printer, bool is_verbatim,
                       struct qres_field *fields);

/* ==== Text doubts (text_doubts.c) ========================================= */

/*
 * Finds text columns that were probably meant to be numbers. Rules:
 * spec/inference.md. The cells are classified as they are read, so
 * the result never changes a type.
 */

/* Each description contains one of these remedies. */
#define TEXT_DOUBTS_TYPE_REMEDY  " with --column-types"
#define TEXT_DOUBTS_INPUT_REMEDY " the original file and compress it again"

/* ==== Text export (text_export.c) ========================================= */

/*
 * Writes the rows that a printer selects as CSV or JSON Lines. The cells of a
 * text table keep their original format.
 */

/* Zeroed before it is opened. Release it with typed_export_close(&table). */
struct text_export {
    struct printer *printer;
    struct typed_export
        table; /* a text table uses only its writer and fields */
    int (*put_cell)(struct text_export *export, uint32_t index,
                    struct qres_cell cell);
    struct qres_cell row_end;
    bool is_row_ended; /* by a cell whose quote is never closed */
};

/* Uses the job's output and format. A typed table always gets its header. */
int text_export_open(struct text_export *export, struct printer *printer,
                     bool has_header);
/* Writes the rows that printer_next selected. */
int text_export_group(struct text_export *export);
/* Runs a whole job. */
int print_rows(const struct print_job *job, struct qres_counts *counts,
               struct fault *fault);

#endif
