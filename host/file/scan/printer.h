/*
 * printer.h: chosen rows and columns of a .qres file as text or array.
 *
 * Host room: file. cat prints with it, and decompress converts.
 */
#ifndef QRES_FILE_PRINTER_H
#define QRES_FILE_PRINTER_H

#include "file_meanings.h"
#include "source_format.h"
#include "group_index.h"
#include "output.h"
#include "progress.h"
#include "qres-files.h"
#include "rewritten.h"
#include "table_restorer.h"
#include "time_columns.h"
#include "file_reader.h"

enum print_form {
    PRINT_CSV,
    PRINT_JSONL,
    PRINT_NPY,
    PRINT_CALL /* no text: each row is handed to `take` */
};

struct printer;

/* A row of printer->row, or of printer->cells without a table. */
typedef int print_take(void *context, struct printer *printer, uint32_t row);
/*
 * Sees each group before its rows, in printer->table.group or printer->cells
 * and printer->mask. Clears printer->is_chosen of columns that it took: `take`
 * gets no texts of them, and is not called where it took all.
 */
typedef int print_take_columns(void *context, struct printer *printer);

struct print_job {
    struct input *in;
    struct output *out;
    enum print_form form;
    const char *columns; /* "A,B"; NULL: all */
    const char *rows;    /* "I:J"; NULL: all */
    const char *from;    /* times; NULL: all */
    const char *to;
    struct time_choice time;        /* zeroed: as the file says, or found */
    const struct qres_prior *prior; /* for a file that names it; or NULL */

    /* What programs say, instead of `columns` and `rows`. */
    uint32_t *chosen; /* [chosen_count] columns; NULL: see `columns` */
    uint32_t chosen_count;
    uint64_t first_row;
    uint64_t end_row;                 /* 0: all */
    print_take *take;                 /* PRINT_CALL */
    print_take_columns *take_columns; /* or NULL */
    void *context;
    struct progress progress; /* told of the groups */
    /*
     * A PRINT_CALL of the same file with all columns that was opened: what it
     * found out about meanings and times need not be found again. Or NULL.
     */
    const struct printer *known;
};

int print_rows(const struct print_job *job, struct qres_counts *counts,
               struct fault *fault);
/*
 * The same group by group, for PRINT_CALL and an input that can seek. All three
 * structs stay until printer_close(), which follows an error as well.
 */
int printer_open(struct printer *printer, const struct print_job *job,
                 struct qres_counts *counts, struct fault *fault);
/* *more becomes false when there was no group left. */
int printer_next(struct printer *printer, bool *more, struct fault *fault);
void printer_close(struct printer *printer);

/* ---- its state ---------------------------------------------------------- */

struct printed_cell {
    size_t from; /* in printer->texts */
    size_t size;
    bool is_missing;
};

/* What a column becomes in an array. */
enum print_item {
    ITEM_NONE, /* text is left out */
    ITEM_NATIVE,
    ITEM_INTEGER, /* int64 */
    ITEM_REAL,    /* float64 */
    ITEM_TIME     /* datetime64[ns] */
};

struct array_item {
    size_t offset; /* in a row */
    uint8_t item;  /* enum print_item */
    bool has_gaps; /* integers: a cell has none */
    bool is_wide;  /* integers: float64 would change one */
};

/* Rows of a group, before they are written. */
struct array_rows {
    uint8_t *rows;
    size_t room; /* rows */
    size_t row_size;
    size_t count;
    int64_t *values; /* of one column, and a byte for each */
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
    struct source_format source;
    struct table_restorer table; /* SOURCE_CSV */
    struct qres_table_decoder *text;
    struct rewritten spelled; /* whole rows, as they were */
    struct group_index index; /* if the input can seek */
    size_t next_place;
    struct file_meanings
        meanings; /* of a table that becomes JSON or an array */

    uint32_t column_count; /* of the file, without side data */
    uint32_t *chosen;      /* [chosen_count] columns in the order asked for */
    uint32_t *positions;   /* [column_count] in chosen, or UINT32_MAX */
    uint32_t chosen_count;
    uint32_t last_chosen; /* the highest of them */
    bool *is_chosen;      /* [column_count] */
    bool *is_decoded;     /* [column_count] chosen, or the time */
    bool is_whole;        /* all columns in their order */
    bool is_json;         /* cells are values of JSON */

    uint64_t first_row;
    uint64_t end_row;
    struct time_filter filters[2]; /* the second: where times are in doubt */
    unsigned filter_count;         /* 0: no times asked for */
    struct time_columns times;     /* of a table, if they were looked for */
    /* [column_count] for an array: how the column's times are read; or "" */
    char (*time_formats)[QRES_MOMENT_FORMAT_SIZE];

    bool dry;           /* count rows only */
    uint64_t group_row; /* first row of the group, in the file */
    uint32_t group_rows;
    uint8_t *mask; /* [rows] of the group: 1: print */
    size_t mask_room;
    int64_t **cells;           /* [chosen_count], without a table */
    size_t cell_room;          /* rows */
    struct printed_cell *row;  /* [chosen_count] */
    struct qres_buffer texts;  /* of one row */
    struct qres_buffer line;   /* as printed */
    struct qres_buffer *names; /* [chosen_count] as JSON strings */
    struct array_item *items;  /* [chosen_count] */
    struct array_rows array;
};

/* What to print: resolves columns, rows and times. Needs the schema. */
int selection_begin(struct printer *printer, struct fault *fault);
int selection_rows(struct printer *printer, uint32_t rows);
/* False if no row of the place can be wanted. */
bool selection_has_place(const struct printer *printer,
                         const struct group_place *place);

/* selection_times.c */
int selection_times(struct printer *printer, struct fault *fault);
int selection_rows_by_time(struct printer *printer);
bool selection_has_place_by_time(const struct printer *printer,
                                 const struct group_place *place);

/* For an array: the instant of a cell that is chosen; false: it has none. */
bool selection_instant(const struct printer *printer, uint32_t index,
                       int64_t *time_ns);

/* array_form.c: array_look() sees each row before array_begin(). */
void array_choose(struct printer *printer);
void array_look(struct printer *printer);
int array_begin(struct printer *printer, uint64_t rows);
/* The cells of printer->row that array_columns() left, into printer->array. */
void array_row(struct printer *printer);
/* One of them: int64, nanoseconds since 1970 or the bits of a float64. */
int64_t array_value(struct printer *printer, uint32_t index);
enum qres_type array_type(const struct printer *printer, uint32_t index);
#define ARRAY_EXACT_MAX (INT64_C(1) << 53) /* of integers in a float64 */
/* Nanoseconds since 1970 of a cell in an ITEM_TIME; INT64_MIN: none. */
int64_t array_time(const struct printer *printer, uint32_t index);

/* Forms: what comes before the rows, and one row of texts or cells. */
int form_begin(struct printer *printer);
int form_text_row(struct printer *printer);
void form_odd_row(struct printer *printer, struct qres_cell line);
/* The text of a sample without a table. */
int form_sample(struct printer *printer, uint32_t index, int64_t cell);

#endif
