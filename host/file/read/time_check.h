/*
 * time_check.h: tests the inferred row times against the rows.
 *
 * Module: file/read. Spec: spec/inference.md 7.4. Writers, readers, merges and
 * the recorder all present their rows as text cells.
 */
#ifndef QRES_HOST_TIME_CHECK_H
#define QRES_HOST_TIME_CHECK_H

#include "time_rows.h"

/* ==== The course of the times (time_check.c) ============================== */

/* Order, spacing, spread and repeats of some row times. Zeroed: no rows. */
struct time_course {
    uint64_t known;
    int64_t first; /* clock times, like the next three */
    int64_t last;
    int64_t low;
    int64_t high;
    int64_t earliest; /* times of day */
    int64_t latest;
    int64_t unit; /* a day, hour or minute if it divides all times; or 0 */
    uint64_t step;
    uint64_t sum;        /* modulo 2^64: tells two readings apart */
    uint64_t steady;     /* steps about as long as the one before */
    uint64_t ups;        /* of the time of day, unless a later day begins */
    uint64_t downs;      /* likewise */
    uint64_t days;       /* changes of the date */
    uint64_t noon_falls; /* from 12 to 1 o'clock within a day */
    uint64_t jumps;      /* by most of a century */
};

void time_course_add(struct time_course *course, int64_t clock_ns);

/* Whether all times may be midnights, also of a zone with summer time. */
bool time_course_is_daily(const struct time_course *course);

enum time_doubt {
    TIME_DOUBT_MIDNIGHT = 1, /* it follows the evening of the same date */
    TIME_DOUBT_CROWDED = 2,  /* into the first hour of each day */
    TIME_DOUBT_HALF_DAY = 4, /* AM and PM are missing */
    TIME_DOUBT_DIVIDED = 8,  /* by a column that is not in the key */
    TIME_DOUBT_MISFIT = 16,  /* another format reads many more rows */
    TIME_DOUBT_PERIODS = 32  /* their length differs from day to day */
};

/* The doubts that follow from a course alone. `clock` is a row's last cell. */
unsigned time_course_doubts(const struct time_course *course,
                            const struct time_key *key, struct qres_cell clock);
/* Describes the first of some doubts. */
const char *time_doubt_text(unsigned doubts);

/* ==== The check (time_check.c) ============================================ */

#define TIME_NAME_ROW   UINT32_MAX
#define TIME_ROOM_SIZE  64
#define TIME_DOUBT_SIZE 320

/* Rows in their order, of which the check reads at most 2,048. */
struct time_cells {
    /* A cell, which may be in `room`; the column's name for TIME_NAME_ROW. */
    struct qres_cell (*get)(void *context, uint32_t row, uint32_t column,
                            char room[TIME_ROOM_SIZE]);
    void *context;
    uint32_t row_count;
    uint32_t column_count;
    uint64_t total_rows; /* of which these are a sample; or 0 */
    int64_t now_s;       /* when a new table is written; or 0 */
    bool is_stream; /* more rows follow, and the choice cannot wait for them */
};

struct time_verdict {
    unsigned doubts; /* enum time_doubt */
    struct time_course course;
    int64_t shared_ns; /* the resolution, if many rows share a time; or 0 */
    struct time_key better; /* a reading that suits the rows; or count 0 */
    bool is_certain;        /* it needs no confirmation */
    bool may_be_ordered;    /* rows that share a time, by another column */
    char name[33];          /* of the key's columns */
    char divider[25];       /* the name of the column of TIME_DOUBT_DIVIDED */
    char columns[41];       /* those of `better`, as a value of --time */
};

/* Whether a table without an inferred key may need the check. Very cheap. */
bool time_check_may_apply(const struct time_cells *cells);
void time_check(const struct time_cells *cells, const struct time_key *key,
                struct time_verdict *verdict);
/* The same, but the verdict is zeroed if 64 rows show that nothing is wrong. */
void time_check_briefly(const struct time_cells *cells,
                        const struct time_key *key,
                        struct time_verdict *verdict);
/*
 * For new tables: replaces the key while a better one is certain, and returns
 * whether it did. `verdict` is that of the result. With `is_given`, the columns
 * stay, and the key may lack a format.
 */
bool time_check_improve(const struct time_cells *cells, struct time_key *key,
                        bool is_given, struct time_verdict *verdict);
/*
 * For typed tables, whose readers infer the format from other rows: one hour 25
 * would make them take hours for minutes. If the hours are evident or a row is
 * not one, changes the format so that it is stored, and returns true.
 */
bool time_check_pin_hours(const struct time_cells *cells, struct time_key *key);
/* Whether names such as stations tell apart the rows that share a time. */
bool time_check_has_labels(const struct time_cells *cells,
                           const struct time_key *key);

/* The problem of the first of `doubts`, without a remedy. */
void time_verdict_describe(const struct time_verdict *verdict, unsigned doubts,
                           char *out, size_t size);
/* Fails with that problem and its remedy. */
int time_verdict_refuse(const struct time_verdict *verdict, unsigned doubts,
                        struct fault *fault);
/* Tells the writer of a table what a range will need; "" without doubts. */
void time_verdict_warning(const struct time_verdict *verdict,
                          char out[TIME_DOUBT_SIZE]);

/* ==== Between time_check.c and time_completion.c ========================== */

#define TIME_SAMPLE_ROWS 2048

/* The sampled rows, as one key reads them. */
struct time_reading {
    struct time_key key;
    struct time_course course;
    uint32_t rows;
    uint32_t distinct;
    uint32_t invalid;
    uint32_t known_row; /* the first in the table that has a time */
    bool is_shared;     /* many rows have the same time */
};

/* The row of the table that is number `index` of a sample of `count`. */
uint32_t time_sample_row(const struct time_cells *cells, uint32_t count,
                         uint32_t index);
/* The trimmed cell. */
struct qres_cell time_cell_at(const struct time_cells *cells, uint32_t row,
                              uint32_t column, char room[TIME_ROOM_SIZE]);
/* Reads up to `count` rows by reading->key. Gives up if most are invalid. */
void time_reading_run(struct time_reading *reading,
                      const struct time_cells *cells, uint32_t count);
/*
 * Whether a date in the middle of the table ends with its own midnight. If so,
 * `is_regular` tells whether the next midnight would continue the steps.
 */
bool time_finds_late_midnight(const struct time_cells *cells,
                              const struct time_key *key, bool *is_regular);

enum time_column_kind {
    TIME_COLUMN_OTHER,
    TIME_COLUMN_MEASURE, /* a depth, the lead time of a forecast */
    TIME_COLUMN_LABEL,   /* a station, a sensor */
    TIME_COLUMN_HOUR,
    TIME_COLUMN_CLOCK,
    TIME_COLUMN_PERIOD,
    TIME_COLUMN_MINUTE,
    TIME_COLUMN_SECOND,
    TIME_COLUMN_HALF /* AM or PM */
};

/* What the name of a column suggests. */
enum time_column_kind time_column_kind(const struct time_cells *cells,
                                       uint32_t column);
/* If two-digit years lie after next year, the first year to use; else 0. */
int time_future_century(const struct time_cells *cells,
                        const struct time_reading *reading);
/* Looks for a better reading than `own`, and adds the doubts that it raises. */
void time_complete(const struct time_cells *cells,
                   const struct time_reading *own,
                   struct time_verdict *verdict);

#endif
