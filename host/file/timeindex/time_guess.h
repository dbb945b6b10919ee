/*
 * time_guess.h: what the texts of a table's columns look like as times.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#ifndef QRES_FILE_TIME_GUESS_H
#define QRES_FILE_TIME_GUESS_H

#include "table_groups.h"
#include "time_rows.h"

#define TIME_FORMATS 8
#define TIME_TRIES   32 /* cells of a column whose format is looked for */

struct time_guess {
    char formats[TIME_FORMATS][QRES_MOMENT_FORMAT_SIZE];
    uint8_t count;
    uint8_t tries; /* 0: no cell of the column was seen */
    bool is_hour; /* numbers like 13, 1345 or 134500 and nothing else, so far */
    bool is_padded; /* all have six digits */
    bool has_leading_zero;
    uint8_t name; /* see time_name_rank */
};

struct time_texts {
    struct table_groups *groups;
    bool *wanted;               /* [columns] to be looked at */
    struct time_guess *guesses; /* [columns] */
    uint32_t pending;           /* wanted columns that need more cells */
    size_t group;  /* to look into; it advances past damaged ones */
    bool has_rows; /* groups->table.group is decoded */
};

/* *likeliest is the column that is named most like a time. */
int time_texts_open(struct time_texts *texts, struct table_groups *groups,
                    uint32_t *likeliest, struct fault *fault);
/* Decodes the first group that can be read, its wanted columns only. */
int time_texts_look(struct time_texts *texts, struct fault *fault);
/* The column nearest to a day's with times of day, else with hours; or
 * UINT32_MAX. */
uint32_t time_texts_clock(const struct time_texts *texts, uint32_t day);
/*
 * Finds the columns that are named year, month, day, hour and so on, or year
 * and day of the year. Sets key->count to 0 unless they form a date, and else
 * key->format to their format.
 */
void time_texts_parts(const struct time_texts *texts, struct time_key *key);
/* Whether a column is named like a year. */
bool time_texts_have_year(const struct time_texts *texts);
void time_texts_close(struct time_texts *texts);

#endif
