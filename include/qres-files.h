/*
 * qres-files.h: tables in files: read .qres, CSV and .npy, write .qres.
 *
 * Room: file (host/file); link libqres-files. Spec: none. See
 * docs/guides/c-tables.md, and examples/read_column.c for a short example.
 *
 * Rows and columns, never pages. Zeroed structs mean defaults. Functions that
 * return int return 0 or QRES_E_*: outputs are then untouched, and the error,
 * which may be NULL, has a sentence for the user. The library installs no
 * signal handler, has no global state and starts no thread unasked. Separate
 * files may be used from separate threads.
 */
#ifndef QRES_FILES_H
#define QRES_FILES_H

#include <stddef.h>
#include <stdint.h>

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif
#ifdef __GNUC__
#pragma GCC visibility push(default)
#endif

struct qres_file;        /* a table that is read */
struct qres_rows;        /* some of its rows, on their way */
struct qres_appender;    /* a table that is written */
struct ArrowArrayStream; /* of the Arrow C stream interface */

struct qres_error {
    int32_t code;
    char text[508]; /* "a.qres: wrong checksum at byte 1042" */
};

/* An error in its parts, for programs that word it themselves. */
struct qres_failure {
    int32_t code;
    const char *file;   /* its path, or that of its prior */
    const char *reason; /* names what was asked for as qres does: --columns */
    uint64_t offset;    /* of the byte where it was found; UINT64_MAX: none */
};

/* What a program lends to a file, and what it allows. */
struct qres_options {
    const void *bytes; /* [size] instead of the file of that path */
    uint64_t size;
    struct ArrowArrayStream *arrow; /* NULL; see qres_arrow_write */
    /* The same as calls: the bytes read, fewer at the end, or negative. */
    int64_t (*read)(void *context, uint64_t offset, void *out, size_t size);
    /*
     * Called by the calling thread while it works; total is 0 where nobody
     * knows. Not 0 ends the work: QRES_E_CANCEL.
     */
    int (*progress)(void *context, uint64_t done, uint64_t total);
    /* What a user should know though all is well: "names are in line 3". */
    void (*notice)(void *context, const struct qres_error *what);
    void *context;           /* of all calls */
    const char *time;        /* the column that says the time; NULL: found */
    uint64_t memory_max;     /* bytes, a batch included; 0: 1 GiB */
    uint64_t threads;        /* beside the calling one */
    const char *time_format; /* of `time`: "%d/%m/%Y %H:%M"; NULL: found */
    const char *prior;       /* path of the .qprior file that a file needs */
    /* Before a call that reads returns an error. */
    void (*failure)(void *context, const struct qres_failure *what);
    uint64_t in_order;  /* 1: `read` gives each byte once, as a pipe does */
    uint64_t only_qres; /* 1: text and arrays are refused, not coded first */
    uint64_t later[3];  /* 0 */
};

enum qres_kind {
    QRES_F64,
    QRES_F32,
    QRES_I8,
    QRES_I16,
    QRES_I32,
    QRES_I64,
    QRES_U8,
    QRES_U16,
    QRES_U32,
    QRES_U64,
    QRES_TEXT,
    QRES_TIME,   /* int64: nanoseconds since 1970 UTC */
    QRES_TIME_US /* int64: microseconds, for years before 1678, after 2262 */
};

/* A column. */
struct qres_field {
    const char *name;    /* never empty, never twice: "a", "a_2" */
    const char *unit;    /* "hPa"; NULL: unknown, as what follows */
    const char *zone;    /* of times: "+02:00" */
    const char *missing; /* as the text spells it: "NA" */
    const char *spelled; /* for people: "2 decimals" */
    uint64_t kind;       /* enum qres_kind */
    uint64_t later[4];   /* 0 */
};

/* The values of a column, laid out as in Arrow. */
struct qres_cells {
    const void *values;     /* missing: NaN; of times INT64_MIN; else 0 */
    const uint8_t *present; /* a bit a row, lowest first; NULL: all */
    const int64_t *offsets; /* of texts in values, [rows + 1] */
};

/* ---- reading ------------------------------------------------------------ */

struct qres_info {
    const struct qres_field *fields; /* [field_count] */
    uint64_t field_count;
    uint64_t row_count; /* UINT64_MAX: known after all were read, as of CSV */
    const char *note;   /* of the program that wrote it (qres_plan); or NULL */
};

enum qres_as {
    QRES_AS_IS,
    QRES_AS_F64, /* numbers; text that is none is missing */
    QRES_AS_TEXT /* as the file spells them */
};

/* What was given, and what was left out, where that was noticed. */
struct qres_counts {
    uint64_t rows;
    uint64_t odd_rows;       /* left out: they do not have the columns */
    uint64_t timeless_rows;  /* left out by time: they have none */
    uint64_t unread_rows;    /* left out: their text is no such time */
    uint64_t doubtful_rows;  /* in or out by another reading of the times */
    uint64_t text_columns;   /* left out of an array */
    uint64_t text_cells;     /* of an array: NaN among numbers */
    uint64_t gap_columns;    /* of an array: INT64_MIN is a missing value */
    uint64_t has_merged;     /* of an array: neighbours are one field */
    uint64_t doubtful_times; /* of an array: another reading gives others */
    char time_name[128];     /* of the columns that say the time; or "" */
    char time_format[64];    /* how they are read */
    char other_format[64];   /* reads them as well; or "" */
};

/* Which columns and rows, and how. */
struct qres_selection {
    const char *const *names; /* ended by NULL; NULL: all */
    const char *start;        /* start <= time < stop, as text; NULL: open */
    const char *stop;
    uint64_t first_row;
    uint64_t end_row;    /* behind the last one; 0: all */
    uint64_t batch_rows; /* at most; 0: as stored; UINT64_MAX: all at once */
    uint64_t as;         /* enum qres_as */
    const char *columns; /* instead of names: "temp,3", numbers from 0 on */
    const char *rows;    /* instead of first_row and end_row: "10:20", "5:" */
    struct qres_counts *counts; /* filled in up to the last batch; or NULL */
    uint64_t later[5];          /* 0 */
};

struct qres_batch {
    const struct qres_cells *cells; /* [columns chosen], in that order */
    uint64_t row_count;             /* 0: the end */
    uint64_t left_out; /* rows so far that do not have the columns */
};

/*
 * Opens a file of any kind. Threads may share it, but not its rows. Of a .qres
 * file only the head is read; what its columns mean is found out when someone
 * asks. From a pipe rows are exported as CSV while they come, and then they are
 * gone; for all else the rest is kept in a temporary file first.
 */
int qres_open(struct qres_file **file, const char *path,
              const struct qres_options *options, struct qres_error *error);
/* Lives as long as the file. Without fields if it cannot be read. */
const struct qres_info *qres_file_info(const struct qres_file *file);
/* Chooses rows; `selection` may be NULL: all. */
int qres_file_read(const struct qres_file *file,
                   const struct qres_selection *selection,
                   struct qres_rows **rows, struct qres_error *error);
/* The next ones; the batch is lent until the next call. */
int qres_rows_next(struct qres_rows *rows, const struct qres_batch **batch,
                   struct qres_error *error);
void qres_rows_close(struct qres_rows *rows);
/* The same rows as an Arrow stream, which the caller releases. */
int qres_file_arrow(const struct qres_file *file,
                    const struct qres_selection *selection,
                    struct ArrowArrayStream *stream, struct qres_error *error);

enum qres_form {
    QRES_ORIGINAL, /* what the file was made from, byte for byte */
    QRES_CSV,
    QRES_JSONL,
    QRES_NPY
};
/* Writes them in a form; `write` returns 0, or ends the export. */
int qres_file_export(const struct qres_file *file,
                     const struct qres_selection *selection,
                     enum qres_form form,
                     int (*write)(void *context, const void *bytes,
                                  size_t size),
                     void *context, struct qres_error *error);

/* How many pages of a column a method coded. */
struct qres_method_pages {
    const char *method; /* "mix" */
    const char *words;  /* the same for people: "mixer" */
    uint64_t count;
};

/* A column as it is stored; a table's last one holds what no other has. */
struct qres_stored_column {
    const char *name;     /* as the file spells it: it may come twice */
    const char *type;     /* "f32" */
    const char *meaning;  /* "time", "integer", "real", "text" */
    const char *unit;     /* or "" */
    const char *spelled;  /* "2 decimals"; or "" */
    const char *coded_as; /* "decimal, 2 places, in steps of 0.02" */
    uint64_t scale;       /* decimals of numbers that are stored as integers */
    double max_error;     /* 0: the values are as they were */
    uint64_t row_count;
    uint64_t size;                         /* bytes */
    const struct qres_method_pages *pages; /* [method_count] */
    uint64_t method_count;
    uint64_t forward_pages;    /* predicted by least squares */
    const uint32_t *refers_to; /* [reference_count] columns that help */
    uint64_t reference_count;
};

struct qres_details {
    const char
        *origin;       /* what it was made from: "csv", "npy", "raw", "typed" */
    const char *words; /* the same for people: "JSON lines" */
    uint64_t size;     /* bytes */
    uint64_t is_complete;
    uint64_t row_count;
    uint64_t group_count;
    uint64_t group_rows; /* of the largest group */
    uint64_t schema_count;
    const char *prior;        /* its digest; NULL: none of its own */
    uint64_t has_prior;       /* that prior is in the file */
    uint64_t header_line;     /* with the names, from 1 on; 0: none */
    uint64_t first_line;      /* with a row; 0: rows are no lines */
    const uint32_t *times;    /* [time_count] columns that say the time */
    uint64_t time_count;      /* 0: none, and what follows says nothing */
    const char *time_format;  /* "%Y-%m-%d %H:%M" */
    const char *other_format; /* that reads them as well; or "" */
    uint64_t is_time_given;   /* somebody said which columns, or how */
    const char *first_time;   /* "2025-06-01 00:00:00" */
    const char *last_time;
    const struct qres_stored_column *columns; /* [column_count] */
    uint64_t column_count;
};

/*
 * How a file is stored, which reads all of it and lives as long as it does. Of
 * a damaged or cut file there are both, the error and what is readable.
 */
int qres_file_details(const struct qres_file *file,
                      const struct qres_details **details,
                      struct qres_error *error);
/* Rows and streams live on. */
void qres_file_close(struct qres_file *file);

/* What was read of a file, up to its end or where it cannot go on. */
struct qres_checked {
    uint64_t row_count;
    uint64_t group_count;
    uint64_t page_count;
    uint64_t fault_count; /* the search ends with the 20th */
};
/*
 * Reads all of a .qres file: each checksum, page and index. options->failure
 * hears of every fault, and the first is returned; *checked is filled in also
 * then.
 */
int qres_verify(const char *path, const struct qres_options *options,
                struct qres_checked *checked, struct qres_error *error);

/* ---- writing ------------------------------------------------------------ */

enum qres_mode {
    QRES_NEW,     /* the path must be free; the file appears when finished */
    QRES_REPLACE, /* the same, in place of what is there */
    QRES_APPEND   /* grows where it is; made if it is not there */
};

struct qres_plan {
    const struct qres_field *fields; /* NULL: those of what comes first */
    uint64_t field_count;
    uint64_t mode; /* enum qres_mode */
    const char
        *level; /* "fast", "edge", "best", "archive"; NULL: the default */
    const char *max_error; /* "0.05", "temp_c=0.05"; NULL: exact */
    const char *source;    /* name of a column for each row's file; or NULL */
    const char *note;      /* kept for qres_info with the fields; or NULL */
    uint64_t later[7];     /* 0 */
};

int qres_appender_open(struct qres_appender **appender, const char *path,
                       const struct qres_plan *plan,
                       const struct qres_options *options,
                       struct qres_error *error);
/* Rows as columns, one for each field. All go in or none. */
int qres_appender_push(struct qres_appender *appender,
                       const struct qres_cells *cells, uint64_t row_count,
                       struct qres_error *error);
/* Text of a table, cut anywhere. */
int qres_appender_text(struct qres_appender *appender, const char *text,
                       size_t size, struct qres_error *error);
/* The rows of another file, by the names of their columns. */
int qres_appender_file(struct qres_appender *appender,
                       const struct qres_file *file,
                       const struct qres_selection *selection,
                       struct qres_error *error);
/* What was pushed survives a kill and a power cut, and readers see it. */
int qres_appender_sync(struct qres_appender *appender,
                       struct qres_error *error);
int qres_appender_finish(struct qres_appender *appender,
                         struct qres_error *error);
/* Without finish a NEW or REPLACE leaves nothing behind. */
void qres_appender_close(struct qres_appender *appender);

/* ---- whole files -------------------------------------------------------- */

/* How a file is compressed; zeroed: as `qres compress` does. */
struct qres_compression {
    const char *level;     /* as in qres_plan; NULL: "archive" if it can be */
    const char *max_error; /* as in qres_plan */
    const char *max_error_rel; /* the same, as parts of a column's range */
    const char *format;   /* "0.2": for readers of that version; NULL: newest */
    const char *type;     /* of raw samples: "i16"; NULL: it is found out */
    uint64_t channels;    /* of them, one after the other; 0: 1 */
    const char *header;   /* "3": line with the names; "none"; NULL: found */
    uint64_t skip;        /* lines above a table */
    uint64_t replaces;    /* 1: a file that is there is replaced */
    uint64_t names_prior; /* 1: the file names options->prior, and lacks it */
    /* Takes the bytes in place of the file `to`; not 0 ends the work. */
    int (*write)(void *context, const void *bytes, size_t size);
    uint64_t later[7]; /* 0 */
};
/* What was written. */
struct qres_compressed {
    uint64_t row_count;
    uint64_t column_count;
    uint64_t raw_size;     /* bytes that were read */
    uint64_t size;         /* bytes of the file */
    uint64_t mended;       /* parts that did not come back, and are plain */
    const char *made_from; /* "csv", "npy", "raw" */
};
/*
 * Compresses the file `from`, or what the options lend instead: text, an array
 * or samples. QRES_ORIGINAL gives it back byte for byte, which is checked. `to`
 * appears when it is whole, with the mode and time of `from`, and is NULL if
 * `how` has a function instead. NULL for `how` is the same as zeroes.
 */
int qres_compress_file(const char *from, const char *to,
                       const struct qres_compression *how,
                       const struct qres_options *options,
                       struct qres_compressed *made, struct qres_error *error);

#ifdef __GNUC__
#pragma GCC visibility pop
#endif
#ifdef __cplusplus
}
#endif

#endif
