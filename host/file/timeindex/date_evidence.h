/*
 * date_evidence.h: decides the order of day, month and year in a table.
 *
 * Module: file/timeindex. Rules: docs/reference/text-tables.md. The evidence of
 * row groups, and of files, is merged in the order of their rows.
 */
#ifndef QRES_FILE_DATE_EVIDENCE_H
#define QRES_FILE_DATE_EVIDENCE_H

#include "date_order.h"
#include "time_trial.h"

/* Zeroed: no rows. */
struct date_evidence {
    struct time_trial readings[QRES_DATE_ORDER_COUNT]; /* indexed by order */
    uint8_t hint; /* the order that the header states */
};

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
