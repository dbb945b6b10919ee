/*
 * printer.h: selects rows and columns of a .qres file.
 *
 * Module: file/read.
 */
#ifndef QRES_HOST_PRINTER_H
#define QRES_HOST_PRINTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_platform.h"
#include "file_meanings.h"
#include "progress.h"
#include "rewritten.h"
#include "schema_record.h"
#include "source_format.h"
#include "typed_table.h"
#include "unique_names.h"

struct format_entry;
struct page_directory;
struct qres_file;
struct qres_threads;
struct unconverted;

/* ==== Row selection (printer.c) =========================================== */

/*
 * Walks the chosen rows and columns of a .qres file. printer_next loads one row
 * group and marks its selected rows. The caller then decodes whole columns
 * (typed_table.h, column_numbers.h) or gets the cells of each row from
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

/* Fails a read that would omit a row; see files_incomplete. */
typedef int print_refuse(const struct qres_file *file, struct fault *fault,
                         int result, const char *cause);

struct print_job {
    struct input *in;
    struct output *out;
    const struct format_entry *format; /* of text_export.c; or NULL */
    const char *columns;               /* "A,B"; NULL: all */
    const char *rows;                  /* "I:J"; NULL: all */
    const char *from;                  /* times; NULL: all */
    const char *to;
    char bounds[2][QRES_MOMENT_TEXT_SIZE]; /* room for these two */
    struct time_choice time;        /* zeroed: as the file says, or found */
    const char *column_types;       /* see column_types_parse; or NULL */
    print_infer_times *infer_times; /* or NULL */
    print_refuse *refuse;           /* NULL: omitted rows are only counted */
    /* For print_rows; see files_skip_damage. NULL: damage is an error. */
    int (*skip_damage)(const struct qres_file *file, struct fault *fault);
    /* Called if a bound is near the rows, to test their times; or NULL. */
    int (*check_range)(const struct print_job *job, struct fault *fault);
    const struct qres_file *file; /* for these four */
    bool converts_syntax;         /* CSV output is never JSON or aligned text */
    bool wants_times; /* they are looked for even if no span needs them */
    const struct qres_prior *prior; /* for a file that names it; or NULL */

    const struct page_directory *directory; /* to read single pages; or NULL */
    struct unconverted *unconverted;        /* of JSON Lines output; or NULL */

    /* What programs say, instead of `columns` and `rows`. */
    uint32_t *chosen; /* [chosen_count] columns; NULL: see `columns` */
    uint32_t chosen_count;
    uint64_t first_row;
    uint64_t end_row;             /* 0: all */
    struct progress progress;     /* told of the groups */
    struct qres_threads *threads; /* for print_rows; or NULL */
    /*
     * A printer of the same file with all columns and no format: what it
     * found out about meanings and times need not be found again. Or NULL.
     */
    const struct printer *known;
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
 * Counts and deselects the malformed rows of that group, before any column is
 * read. Those that split into cells go to `split` instead. Sets
 * `skips_odd_rows` on success.
 */
int printer_skip_odd_rows(struct printer *printer);
/*
 * Calls job->refuse, if there is one, if the table lacks objects of its JSON
 * text, or if a chosen name may be in another encoding. Reading does the same
 * for each cell of text.
 */
int printer_check_text(struct printer *printer, bool returns_names);
/* Calls job->refuse, if there is one, with a problem of a row of that group. */
int printer_refuse_row(const struct printer *printer, uint32_t row,
                       const char *format, ...) PRINTF_LIKE(3, 4);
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

/* Selected rows that are stored as lines, as with another line ending. */
struct split_rows {
    struct u32_array rows;
    ARRAY(struct qres_span) cells; /* [rows.count][chosen_count] in `texts` */
    struct qres_buffer texts;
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
    char loss[170]; /* the last cause of printer_check_text or a cell; or "" */
    bool is_converted; /* JSON or aligned text becomes CSV */

    uint64_t first_row;
    uint64_t end_row;
    struct time_filter filter;
    bool has_filter;           /* a time range was asked for */
    struct time_columns times; /* of a table, if they were looked for */
    /* Both readings of the first column that is text because it has two. */
    struct time_key ambiguous[2];
    struct time_rows combined; /* open if selection_is_combined of a column */
    /* [column_count] for batches: how the column's times are read; or "" */
    char (*time_formats)[QRES_MOMENT_FORMAT_SIZE];

    uint64_t group_row; /* first row of the group, in the file */
    uint32_t group_rows;
    struct split_rows split;
    bool skips_odd_rows;  /* see printer_skip_odd_rows */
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
/* Makes a stored cell the only one of the current row; 0 or QRES_E_MEMORY. */
int printer_set_cell(struct printer *printer, uint32_t index,
                     struct qres_cell cell);
/* Whether a cell is a marker for null in a column with this meaning. */
bool printer_is_null(const struct printer *printer,
                     const struct qres_meaning *meaning, struct qres_cell cell);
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
/*
 * Sets the time format of a column that is not the key, unless `own` turns out
 * to be ambiguous; see time_columns_format.
 */
int selection_find_format(struct printer *printer, struct table_groups *groups,
                          uint32_t column, bool skips_nulls,
                          struct time_columns *own, struct fault *fault);
/* Parses the value of --from or --to, unless it is NULL. */
int selection_parse_bound(const char *option, const char *text,
                          const char *format, struct qres_moment *moment,
                          struct fault *fault);
/* Negative if a row's time is before such a bound, and 0 if it is equal. */
int selection_compare_time(const struct qres_moment *row,
                           const struct qres_moment *bound);
int selection_times(struct printer *printer, struct fault *fault);
/* Calls job->check_range, unless both bounds are days away from all rows. */
int selection_check_range(const struct printer *printer, struct fault *fault);
int selection_rows_by_time(struct printer *printer);
/*
 * Extends `span` by the selected rows. A text table requires a time range, and
 * without one all rows must be selected.
 */
int selection_time_span(struct printer *printer, struct time_span *span);

/* The timestamps of one row group. */
struct group_times {
    struct time_span span; /* `known` counts rows */
    int64_t clocks_ns[2];  /* the least and the greatest clock time */
    bool is_ordered;       /* all rows are well-formed, and in time order */
    bool has_zone;
    bool has_offset; /* other than 0 */
    bool lacks_zone;
};

/*
 * Uses the statistics where they suffice. `is_ordered` is set only with
 * `needs_order`. The printer must have a time range that contains all rows.
 */
int selection_group_times(struct printer *printer, size_t index,
                          bool needs_order, struct group_times *times);

/* Whether a column is read as the timestamp of a key of several columns. */
bool selection_is_combined(const struct printer *printer, uint32_t column);
/* That timestamp for printer->row; NULL: the row has none. */
const struct qres_moment *selection_combined(const struct printer *printer);
/* Nanoseconds since 1970 of a cell; INT64_MIN: none. */
int64_t selection_time_ns(const struct printer *printer, uint32_t index,
                          struct qres_cell cell);

/* The mask of the current group; NULL if all of its rows are chosen. */
const uint8_t *printer_mask(const struct printer *printer);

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

#endif
