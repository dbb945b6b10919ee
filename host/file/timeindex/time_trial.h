/*
 * time_trial.h: how well columns read as times by a format.
 *
 * Host room: file. Spec: spec/table.md 7.
 */
#ifndef QRES_FILE_TIME_TRIAL_H
#define QRES_FILE_TIME_TRIAL_H

#include "time_rows.h"

struct time_trial {
    struct time_key key;
    int64_t low; /* instants, if any was read */
    int64_t high;
    int64_t sum;  /* of all, modulo 2^64: tells two readings apart */
    uint64_t gap; /* the longest between two that follow each other */
    uint32_t known;
    uint32_t distinct;
    uint32_t other; /* texts that are no such time */
    uint32_t rises; /* from row to row */
    uint32_t falls;
    uint32_t steady; /* intervals about as long as the one before */
    bool is_monthly; /* the first days of some months, nothing else */
};

/* Reads the group's rows; 0 or an error without words. */
int time_trial_run(struct time_trial *trial, const struct qres_dialect *dialect,
                   const struct qres_table_group *group);
/* Most of what is there was read. */
bool time_trial_holds(const struct time_trial *trial);
/* Below 0: the first reads the same texts better; 0: both do as well. */
int time_trial_compare(const struct time_trial *a, const struct time_trial *b);
/* How much like the time of the rows it looks; `name` of the column. */
unsigned time_trial_rank(const struct time_trial *trial, unsigned name);

/* 2: a column of this name is the time, 1: of some time, 0: of any thing. */
unsigned time_name_rank(const char *name);

#endif
