/*
 * time_numbers.h: decides whether plain numbers are timestamps.
 *
 * Module: file/timeindex. Below the name of a time they are. Below the name of
 * a counter or an identifier they are not. Otherwise they are timestamps only
 * if they behave like a clock and the table has no others.
 */
#ifndef QRES_FILE_TIME_NUMBERS_H
#define QRES_FILE_TIME_NUMBERS_H

#include "file_meanings.h"
#include "time_columns.h"
#include "time_trial.h"

/*
 * Lowers the result of time_trial_rank if the trial read plain numbers that
 * are not named like a time. 0 means that they are not timestamps.
 */
unsigned time_numbers_rank(const struct time_trial *trial,
                           const struct qres_dialect *dialect, unsigned rank);
/* Whether such a rank rests on the values alone. */
bool time_numbers_is_guess(unsigned rank);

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
