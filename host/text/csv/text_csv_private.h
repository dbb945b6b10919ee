/*
 * text_csv_private.h: declarations that only this module uses.
 *
 * Module: text/csv. Other modules include text_csv.h.
 */
#ifndef QRES_HOST_TEXT_CSV_PRIVATE_H
#define QRES_HOST_TEXT_CSV_PRIVATE_H

#include "text_csv.h"

/* ==== Row reader (row_reader.c) =========================================== */

#define QRES_ROW_RUN_SLACK 65 /* spans after the last row that may change */

struct qres_row_run {
    const struct qres_dialect *dialect;
    const uint8_t *text; /* [size] offsets in spans count from it */
    size_t size;
    size_t used;      /* where the next row begins */
    uint32_t kernels; /* QRES_KERNEL_* that may be used */
    bool is_flat;     /* quotes are ordinary bytes */
};

/*
 * Splits up to `rows` rows as qres_row_cut does, and returns their count. Stops
 * at a malformed row, and possibly within the last 63 bytes. `spans` has room
 * for rows * columns + QRES_ROW_RUN_SLACK.
 */
uint32_t qres_row_run_cut(struct qres_row_run *run, struct qres_span *spans,
                          uint32_t rows);

/* ==== Cell form (cell_form.c) ============================================= */

/* A type, statistic, date pattern or rule, which is not a unit. */
bool qres_cell_is_type(struct qres_cell cell);
/* The first cell of a row of units: "Unit", "Vertical Units". */
bool qres_cell_is_unit_label(struct qres_cell cell);
/* A usual key of an instrument setting: "Model", "Serial number". */
bool qres_cell_is_setting(struct qres_cell cell);
/* The size of a leading word such as "field" or "column"; otherwise 0. */
size_t qres_cell_column_key_size(struct qres_cell cell);
/* The size of a leading "Fields:", "Columns=" or "~A "; otherwise 0. */
size_t qres_cell_names_label_size(struct qres_cell cell);

/* ==== Text line (text_line.c) ============================================= */

/* Whether the delimiter occurs outside quoted cells, unlike in: 1 "a, b" 2. */
bool qres_line_has_unquoted(struct qres_cell line, uint8_t separator);
/* Whether most cells of `first` are also in `line`, in any order. */
bool qres_lines_share_names(struct qres_cell first, struct qres_cell line,
                            uint8_t separator);

/* ==== Data run (data_run.c) =============================================== */

/* Offsets are those of lines in the text. */
struct qres_data_run {
    size_t above; /* the last non-empty line before the run; else `from` */
    size_t from;
    size_t to;
    uint32_t rows;     /* 0: the text has no recognisable data rows */
    uint8_t separator; /* a first guess, possibly QRES_BLANKS */
};

/* Finds the first run of data rows that starts within the preamble limit. */
void qres_data_run_find(struct qres_data_run *run, struct qres_cell text);

/* ==== Head lines (head_lines.c) =========================================== */

/*
 * Classifies the first lines of a file or stream. Each line is split once and
 * compared with a profile of the lines that are known to be rows. Lines are
 * indexed from 0.
 */

#define NO_LINE              UINT32_MAX
#define QRES_PROFILE_COLUMNS 64
#define QRES_PROFILE_ROWS    32  /* of a run of data */
#define HEAD_LINES_MAX       100 /* of a text without one */

struct qres_column_profile {
    enum qres_cell_role role; /* of most cells that are not null */
    struct qres_cell example; /* a cell with that role */
    uint8_t roles[QRES_ROLE_COUNT];
    uint8_t forms[QRES_CELL_FORMS];
    uint32_t present;   /* cells that are not null */
    uint32_t fractions; /* numbers with a decimal mark */
    size_t digits_max;  /* before the decimal mark */
    bool is_varied;     /* its codes have several patterns */
};

struct qres_row_profile {
    uint32_t value_columns; /* among the first QRES_PROFILE_COLUMNS */
    bool has_times;
    bool has_plain_values; /* any column is mostly numbers and numeric times */
    uint64_t other_widths; /* bit n: a row has n cells instead of `columns` */
    uint32_t row_count;
    uint32_t rows[HEAD_LINES_MAX / 2];
};

struct head_line {
    struct qres_cell text; /* without its ending */
    size_t marker;         /* bytes of a comment marker, which is in no cell */
    size_t first;          /* in `cells` */
    uint32_t cells;
};

/* Zeroed, except for the first two members. */
struct head_lines {
    uint8_t separator;
    uint32_t columns;
    ARRAY(struct head_line) all;
    struct cell_array cells; /* without quotes and padding */
    bool is_open;            /* the last line has no ending */
    uint32_t count;          /* lines above the first row of the profile */
    struct qres_row_profile profile;
    struct qres_column_profile *column; /* at least QRES_PROFILE_COLUMNS */
    /* The result of a search. */
    uint32_t names;    /* or NO_LINE */
    size_t names_from; /* in that line, after a marker or label */
    uint32_t first_row;
    enum qres_head_doubt doubt;
    uint32_t doubt_line;
};

/* Splits and adds a line, whose text must outlive the list. QRES_E_MEMORY. */
QRES_MUST_CHECK int head_lines_add(struct head_lines *lines,
                                   struct qres_cell text, size_t marker);
/* Sets the profile from at most `most` rows among the lines [from, to). */
void head_lines_profile(struct head_lines *lines, uint32_t from, uint32_t to,
                        uint32_t most);
/* Empty beyond the last cell. */
struct qres_cell head_cell(const struct head_lines *lines, uint32_t index,
                           uint32_t column);
void head_lines_free(struct head_lines *lines);

/* The evidence in one line. Counts cover the first QRES_PROFILE_COLUMNS. */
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
    uint32_t bins;       /* the longest series of rising or falling numbers */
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

struct qres_line_facts head_facts(const struct head_lines *lines,
                                  uint32_t index);

/* The votes of all cells of a line, which also work for columns of text. */
struct line_votes {
    int sum;       /* above 0: a header line; below 0: a row */
    bool has_name; /* a cell can only be a name or title */
    uint32_t filled;
    bool is_void;  /* delimiters alone, or with dashes for absent units */
    bool is_units; /* units, types or a rule */
};

struct line_votes head_votes(const struct head_lines *lines, uint32_t index);

/* preamble.c: searches upwards from the profile, which has value columns. */
void head_lines_search_up(struct head_lines *lines);

/* ==== Header row (header.c) =============================================== */

/* Looks at the first lines of a text that `cut` cuts into `columns`. */
QRES_MUST_CHECK int qres_header_find(struct qres_header *header,
                                     const struct qres_cut *cut,
                                     uint32_t columns, const uint8_t *text,
                                     size_t size);

struct qres_data_run;

/*
 * The same for the lines above a run of data. Sets dialect->is_located, unless
 * the run has no values in the dialect's columns, and the doubt, whose line
 * counts from the start of `text`.
 */
QRES_MUST_CHECK int qres_header_find_above(struct qres_header *header,
                                           struct qres_dialect *dialect,
                                           struct qres_cell text,
                                           const struct qres_data_run *run);

/* ==== Text mixer (text_mixer.c) =========================================== */

/*
 * Encodes text[size] if `encoder` is not NULL, and otherwise decodes it from
 * `decoder`. Needs up to 4 MiB. Returns 0 or QRES_E_MEMORY.
 */
int qres_text_mix(uint8_t *text, size_t size,
                  struct qres_range_encoder *encoder,
                  struct qres_range_decoder *decoder);

/* The hash function of both text models. */
static inline uint32_t qres_text_hash(uint32_t x) {
    x *= 0x9e3779b1u;
    x ^= x >> 15;
    x *= 0x85ebca77u;
    return x ^ x >> 13;
}

#endif
