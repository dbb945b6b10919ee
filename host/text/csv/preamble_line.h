/*
 * preamble_line.h: compares a line above the data with the data rows.
 *
 * Module: text/csv.
 */
#ifndef QRES_PREAMBLE_LINE_H
#define QRES_PREAMBLE_LINE_H

#include "data_run.h"

#define QRES_PROFILE_COLUMNS 64 /* leading columns that are compared */
#define QRES_PROFILE_ROWS    32

struct qres_column_profile {
    enum qres_cell_role role; /* of most cells that are not null */
    struct qres_cell example; /* a cell with that role */
    uint32_t fractions;       /* numbers with a decimal mark */
    uint32_t numbers;
    size_t digits_max; /* before the decimal mark */
};

/* What the first data rows contain. */
struct qres_row_profile {
    uint8_t separator;
    uint32_t columns;
    uint32_t value_columns;
    bool has_times;
    uint64_t other_widths; /* bit n: a row has n cells instead of `columns` */
    uint32_t row_count;
    struct qres_cell rows[QRES_PROFILE_ROWS];
    struct qres_column_profile column[QRES_PROFILE_COLUMNS];
};

void qres_row_profile_read(struct qres_row_profile *profile,
                           struct qres_cell rows, uint8_t separator,
                           uint32_t columns);

/* The evidence in one line. Counts cover the compared columns. */
struct qres_line_facts {
    size_t marker;       /* bytes of a comment marker */
    uint32_t cells;      /* all, including empty ones */
    uint32_t width;      /* up to the last that is not empty */
    uint32_t filled;     /* not empty */
    uint32_t words;      /* in any column */
    uint32_t labels;     /* words in columns of values */
    uint32_t quantities; /* of these, numbers with a suffix: "-37.5m" */
    uint32_t values;     /* values in columns of values */
    uint32_t matches;    /* those written like the column's */
    uint32_t oversized;  /* numbers far longer than the column's */
    uint32_t units;      /* units, types and ruled cells */
    uint32_t distinct;   /* filled cells that are not units or repetitions */
    uint32_t known;      /* usual column names, or names with a unit */
    bool has_data_word;  /* a word that the rows have in the same column */
    bool has_time_name;  /* above a column of values */
    bool has_rising_numbers; /* all cells after the first, as in "t,1,2" */
    bool is_assignment;      /* contains " = " or a key that ends in ':' */
    bool has_lone_sign;      /* a cell starts with ':' or '=' */
    struct qres_cell key;    /* the first cell */
    enum qres_cell_role key_role;
};

void qres_line_facts_read(struct qres_line_facts *facts,
                          const struct qres_row_profile *profile,
                          struct qres_cell line);
/* Mostly units or types, or labelled as units. */
bool qres_line_is_units_row(const struct qres_line_facts *line);
/* ",-,-" and "----,----", unlike a row of nulls. */
bool qres_line_is_filler(const struct qres_line_facts *line,
                         struct qres_cell text);
/* Whether most cells of `first` are also in `line`, in any order. */
bool qres_lines_share_names(struct qres_cell first, struct qres_cell line,
                            uint8_t separator);
/* Station and channel codes above the rows, at `at`: "94255,2018,1000". */
bool qres_line_is_numeric_title(const struct qres_row_profile *profile,
                                struct qres_cell text, size_t at);
/* Whether a text begins like the files of Campbell Scientific loggers. */
bool qres_line_is_toa5(struct qres_cell text);
/* Without spaces, delimiters and the signs of an assignment. */
bool qres_cell_is_single_word(struct qres_cell cell);

#endif
