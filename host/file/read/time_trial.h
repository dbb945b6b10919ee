/*
 * time_trial.h: how well columns read as times by a format.
 *
 * Module: file/read. Spec: spec/table.md 7.
 */
#ifndef QRES_FILE_TIME_TRIAL_H
#define QRES_FILE_TIME_TRIAL_H

#include "date_order.h"
#include "table_restorer.h"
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
    bool has_zone; /* in any row */
    bool is_cst;   /* all are in the zone CST, which may be in China */
    struct time_piece unread; /* as in struct time_rows */
};

/* Reads the current row group. All but `key` and `is_strict` must be zero. */
int time_trial_run(struct time_trial *trial,
                   const struct table_restorer *table);

/*
 * Decides the order of day, month and year, by the rules in
 * docs/reference/text-tables.md. Zeroed: no rows.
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
    bool is_final;   /* further rows need not be examined */
};

/* Adds the evidence of the rows that follow. */
void date_evidence_merge(struct date_evidence *whole,
                         const struct date_evidence *next);
/* Whether no other order reads more of the rows. */
bool date_evidence_fits(const struct date_evidence *evidence, uint8_t order);
/* The order that some rows suggest instead of the trial's; or none. */
uint8_t date_evidence_swapped(const struct time_trial *trial);
struct date_verdict date_evidence_judge(const struct date_evidence *evidence);

#endif
