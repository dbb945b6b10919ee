/*
 * time_columns.h: which columns of a table say the time of a row, and how.
 *
 * Module: file/read. Spec: spec/table.md 7.
 *
 * Said by the user, remembered by the file, or found: among all columns that
 * read as times the one that rises from row to row, is a day and a time, and
 * is named like one. time_trial.h decides how 06/01/2025 is read.
 */
#ifndef QRES_FILE_TIME_COLUMNS_H
#define QRES_FILE_TIME_COLUMNS_H

#include "file_meanings.h"
#include "table_groups.h"
#include "time_key.h"
#include "time_trial.h"

/* Ends the alternative format if only the zone is ambiguous. */
#define TIME_CST_SUFFIX " CST"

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
/* The first step, from the first intact row group at or after `first_group`. */
int time_columns_search(struct time_columns *times, struct table_groups *groups,
                        const struct time_key *given, size_t first_group,
                        struct fault *fault);
/* Sets the key and its alternative from the evidence. */
void time_columns_conclude(struct time_columns *times);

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

/* Decodes the columns of a key in one row group; sets no fault. */
int time_key_decode(const struct time_key *key, struct table_groups *groups,
                    size_t index);

/*
 * Once the time key is known, turns the other columns that only look like
 * timestamps into numbers, and clears their entry in `formats` [columns]
 * unless that is NULL.
 */
void time_numbers_settle(const struct time_columns *times,
                         const struct qres_dialect *dialect,
                         struct file_meanings *meanings,
                         char (*formats)[QRES_MOMENT_FORMAT_SIZE]);

#endif
