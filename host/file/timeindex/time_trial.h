/*
 * time_trial.h: how well columns read as times by a format.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#ifndef QRES_FILE_TIME_TRIAL_H
#define QRES_FILE_TIME_TRIAL_H

#include "time_rows.h"

#define TIME_DAY_NS INT64_C(86400000000000)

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
    bool has_am_pm;
    bool is_cst; /* all are in the zone CST, which may be in China */
    struct time_piece unread; /* as in struct time_rows */
};

/* Reads the group's rows; 0 or an error without words. */
int time_trial_run(struct time_trial *trial, const struct qres_dialect *dialect,
                   const struct qres_table_group *group);
/* Most of what is there was read. */
bool time_trial_holds(const struct time_trial *trial);
/* Adds a trial of the rows that follow. Keeps `distinct` and `steady`. */
void time_trial_merge(struct time_trial *whole, const struct time_trial *next);
/* How much like the time of the rows it looks; `name` of the column. */
unsigned time_trial_rank(const struct time_trial *trial, unsigned name);

/* 2: a column of this name is the time, 1: of some time, 0: of any thing. */
unsigned time_name_rank(const char *name);

#endif
