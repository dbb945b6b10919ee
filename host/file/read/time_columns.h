/*
 * time_columns.h: finds timestamp columns and their time ranges.
 *
 * Module: file/read.
 */
#ifndef QRES_HOST_TIME_COLUMNS_H
#define QRES_HOST_TIME_COLUMNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/file.h"
#include "time_rows.h"

struct file_meanings;
struct qres_meaning;
struct table_groups;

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
    bool has_zone;   /* in any row */
    bool is_cst;     /* all are in the zone CST, which may be in China */
    struct time_piece unread; /* as in struct time_rows */
};

bool time_trial_has_key(const struct time_trial *trial,
                        const struct time_key *key);

#define TIME_TRIALS_MAX 8

/* A writer searches its first row group up to three times. Zeroed: none. */
struct time_trials {
    struct time_trial items[TIME_TRIALS_MAX];
    size_t count;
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
    uint8_t orders;  /* that remain possible, a bit each */
    bool is_final;   /* further rows need not be examined */
};

/* Adds the evidence of the rows that follow. */
void date_evidence_merge(struct date_evidence *whole,
                         const struct date_evidence *next);
/* The order that some rows suggest instead of the trial's; or none. */
uint8_t date_evidence_swapped(const struct time_trial *trial);
struct date_verdict date_evidence_judge(const struct date_evidence *evidence);

/* The times of one file in each order that it allows. Zeroed: it has none. */
struct date_spans {
    uint8_t orders;  /* a bit each */
    bool is_decided; /* the file stores or proves its order */
    struct date_span {
        int64_t low;
        int64_t high;
        uint64_t gap; /* as in struct time_trial */
        /* While spans are sorted: the file, until it touches another span. */
        const struct date_spans *lone_file;
    } of[QRES_DATE_ORDER_COUNT];
};

/* Evident dates, such as 2025-06-11, have the same span in all orders. */
void date_spans_find(struct date_spans *spans,
                     const struct date_evidence *evidence);
/*
 * The order of the undecided files; or none. It is `known`, that of the decided
 * ones, unless files continue others in another order only. Without `known`,
 * it is the one in which most files continue another at the step of the rows.
 */
uint8_t date_spans_judge(const struct date_spans *files, size_t count,
                         uint8_t known);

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
    struct time_key rival; /* other columns that fit as well; or count 0 */
    bool has_other_dates;  /* in columns that do not belong to the key */
    bool has_tabs; /* around timestamps, which release 0.5 could not read */
};

/*
 * The guess for a new file. It also considers cells that are padded with tabs,
 * and year, month and day beside a constant timestamp. Readers do not, because
 * stored files keep their row times.
 */
int time_columns_guess_new(struct time_columns *times,
                           struct table_groups *groups, struct fault *fault);
bool time_has_year_column(const struct qres_schema *schema, uint32_t count);
/* Sets `key` if a new file must store it, because readers guess another. */
int time_columns_to_store(struct time_key *key, struct table_groups *groups,
                          struct fault *fault);

/* Decodes the columns of a key in one row group; sets no fault. */
int time_key_decode(const struct time_key *key, struct table_groups *groups,
                    size_t index);

/* 2: the name of the timestamp; 1: of some time; 0: of anything else. */
unsigned time_name_rank(const char *name);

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
/* Whether the order of dates or the zone is unknown: `key` is only a guess. */
bool time_columns_are_ambiguous(const struct time_columns *times);
/* Returns QRES_E_ARG, and names --time-format, if they are. */
int time_columns_require(const struct time_columns *times, struct fault *fault);
/* The order that the evidence proves, also for other dates; or none. */
uint8_t time_columns_order(const struct time_columns *times);
/* Whether a row group appears to have dates such as 06/11/25. Very cheap. */
bool time_columns_may_lack_order(const struct qres_table_group *group);
/*
 * The order of dates that a file stores or proves, or that its dialect source
 * gives to an ambiguous row time; or none. Then `spans` has the row times.
 */
uint8_t time_columns_witness(struct table_groups *groups,
                             struct date_spans *spans);
/* Gives dates the order that their file stores, whatever the rows suggest. */
void time_columns_impose(struct time_columns *times, uint8_t order);
/* Gives ambiguous dates this order if they fit it, and ends their ambiguity. */
void time_columns_follow(struct time_columns *times, uint8_t order);

/*
 * Once the time key is known, turns the columns that only look like
 * timestamps into numbers, and clears their entry in `formats` [columns]
 * unless that is NULL.
 */
void time_numbers_settle(const struct time_columns *times,
                         const struct qres_schema *names,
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
    bool has_mixed_offsets;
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

/* Extends a span by the time of one row. */
void time_span_include(struct time_span *span,
                       const struct qres_moment *moment);

/* Extends a span by another one, and adds its counts. */
void time_span_unite(struct time_span *span, const struct time_span *other);

#define TIME_SPAN_NO_ZONE INT32_MIN
/* The UTC offset in minutes; 0 also if the first and last offset differ. */
int32_t time_span_zone(const struct time_span *span);

/* Whether times rise with the numbers that the column is stored as. */
bool time_span_is_ordered(const struct qres_shape *shape, const char *format);

/* ==== Time warning (time_warning.c) ======================================= */

/*
 * The notice about timestamps that remain text. `option` is the caller's name
 * for the time format: "--time-format" or "time_format".
 */

#define TIME_WARNING_SIZE 400

/* For the column `name`, which is parsed as `format` but also fits `other`. */
void time_warning_ambiguous(const char *name, const char *format,
                            const char *other, const char *option,
                            char out[TIME_WARNING_SIZE]);

#endif
