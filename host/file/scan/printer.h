/*
 * printer.h: walks the chosen rows and columns of a .qres file.
 *
 * Module: file/scan. A text table is printed from its cells, which keeps their
 * format. Typed tables and arrays are decoded into column batches.
 */
#ifndef QRES_FILE_PRINTER_H
#define QRES_FILE_PRINTER_H

#include "file_meanings.h"
#include "page_directory.h"
#include "source_format.h"
#include "group_index.h"
#include "output.h"
#include "progress.h"
#include "qres-files.h"
#include "rewritten.h"
#include "schema_record.h"
#include "table_encoding.h"
#include "table_restorer.h"
#include "time_columns.h"
#include "file_reader.h"
#include "typed_export.h"
#include "typed_times.h"
#include "unconverted.h"

struct printer;

/* A row of a text table, in printer->row. */
typedef int print_take(void *context, struct printer *printer, uint32_t row);
/*
 * Sees each group with printer->mask: in printer->typed, or in
 * printer->table.group before its rows. There it clears printer->is_chosen of
 * columns that it took, and `take` gets the texts of the others only.
 */
typedef int print_take_columns(void *context, struct printer *printer);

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
    const struct format_entry *format; /* one that keeps text; NULL: `take` */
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
    uint64_t end_row;                 /* 0: all */
    print_take *take;                 /* without a format */
    print_take_columns *take_columns; /* likewise */
    void *context;
    struct progress progress; /* told of the groups */
    /*
     * A printer of the same file with all columns and no format: what it
     * found out about meanings and times need not be found again. Or NULL.
     */
    const struct printer *known;
    /* With a format: gets the warning about the encoding, or "". Or NULL. */
    char *encoding_warning; /* [ENCODING_WARNING_SIZE] */
};

int print_rows(const struct print_job *job, struct qres_counts *counts,
               struct fault *fault);
/*
 * The same group by group, for `take` and an input that can seek. All three
 * structs stay until printer_close(), which follows an error as well.
 */
int printer_open(struct printer *printer, const struct print_job *job,
                 struct qres_counts *counts, struct fault *fault);
/*
 * A step of printer_open: reads the declared types of the file, unless the
 * output is CSV, and overrides them with those of the job.
 */
int printer_find_types(struct printer *printer, struct fault *fault);
/* With a format, a typed table needs this before its first row group. */
int printer_begin_typed(struct printer *printer);
/* *more becomes false when there was no group left. */
int printer_next(struct printer *printer, bool *more, struct fault *fault);
/* Puts the schema of a row group in force. */
int printer_adopt(struct printer *printer, const struct group_place *place,
                  struct fault *fault);
/* The position in printer->index of the first group that ends after `row`. */
size_t printer_find_place(const struct printer *printer, uint64_t row);
void printer_close(struct printer *printer);

/* ---- its state ---------------------------------------------------------- */

struct printed_cell {
    size_t from; /* in printer->texts */
    size_t size;
};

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
    struct typed_export export;
    struct typed_times typed_times;
    struct qres_table_decoder *text;
    struct rewritten spelled; /* whole rows, as they were */
    struct group_index index; /* if the input can seek */
    size_t next_place;
    struct schema_record record;   /* replaces inference, if it has columns */
    struct file_meanings meanings; /* of a table that becomes JSON or batches */

    char *types; /* declared, see column_types.h; or NULL. As `meanings` */

    uint32_t column_count; /* of the file, without side data */
    uint32_t *chosen;      /* [chosen_count] columns in the order asked for */
    uint32_t *positions;   /* [column_count] in chosen, or UINT32_MAX */
    uint32_t chosen_count;
    uint32_t last_chosen; /* the highest of them */
    bool *is_chosen;      /* [column_count] */
    bool *is_decoded;     /* [column_count] chosen, or the time */
    bool is_whole;        /* all columns in their order */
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
    struct printed_cell *row;  /* [chosen_count] */
    uint32_t row_index;        /* of that row, in the group */
    struct qres_buffer texts;  /* of one row */
    struct qres_buffer line;   /* as printed */
    struct qres_buffer *names; /* [chosen_count] as JSON strings */
};

/* What to print: resolves columns, rows and times. Needs the schema. */
int selection_begin(struct printer *printer, struct fault *fault);
int selection_rows(struct printer *printer, uint32_t rows);
/* False if no row of the place can be wanted. */
bool selection_has_place(const struct printer *printer,
                         const struct group_place *place);

/* selection_times.c */
/* Whether the recorded times apply: there are some, and no user override. */
bool selection_has_recorded_times(const struct printer *printer);
/* Sets the time format of a column that is not the key; see time_columns.h. */
int selection_find_format(struct printer *printer, struct table_groups *groups,
                          uint32_t column, bool skips_nulls,
                          struct fault *fault);
int selection_times(struct printer *printer, struct fault *fault);
int selection_rows_by_time(struct printer *printer);
/* Whether the statistics prove that every row is within the time range. */
bool selection_covers_place(const struct printer *printer,
                            const struct group_place *place);
bool selection_has_place_by_time(const struct printer *printer,
                                 const struct group_place *place);

/* Whether a column is read as the timestamp of a key of several columns. */
bool selection_is_combined(const struct printer *printer, uint32_t column);
/* That timestamp for printer->row; NULL: the row has none. */
const struct qres_moment *selection_combined(const struct printer *printer);
/* Nanoseconds since 1970 of a cell of printer->row; INT64_MIN: none. */
int64_t selection_time_ns(const struct printer *printer, uint32_t index);

/* The mask of the current group; NULL if all of its rows are chosen. */
const uint8_t *printer_mask(const struct printer *printer);
/* Gives the chosen fields unique names in UTF-8, which the printer owns. */
int printer_name_fields(struct printer *printer, struct qres_field *fields);

/* text_form.c: what comes before the rows of a text table, and one row. */
int form_begin(struct printer *printer);
int form_text_row(struct printer *printer);
void form_odd_row(struct printer *printer, struct qres_cell line);

#endif
