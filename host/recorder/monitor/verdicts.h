/*
 * verdicts.h: prints the findings of a stream, and remembers which are known.
 *
 * Module: recorder/monitor. STATE/watched/STREAM has a line "suspect temp_c"
 * for each fault that lasts. review.h describes the printed lines.
 */
#ifndef QRESD_VERDICTS_H
#define QRESD_VERDICTS_H

#include <stdio.h>

#include "alert_marks.h"
#include "findings.h"
#include "name_table.h"
#include "state_file.h"

/* The name of a finding when all columns are offline. */
#define WHOLE_STREAM "the stream"

/*
 * A recorder sets this variable for its hourly check, which then also prints
 * "alert RECORD" for each fault and "checked STREAM" after each stream.
 */
#define VERDICT_ALERTS_VARIABLE "QRESD_PRINT_ALERTS"

#define VERDICT_KIND_COUNT 3 /* of enum watch_kind */

enum verdict_age { VERDICT_NEW, VERDICT_OLD, VERDICT_END, VERDICT_AGE_COUNT };

/* Lines that were printed about single faults. */
struct verdict_lines {
    unsigned count[VERDICT_AGE_COUNT];
};

/* Zeroed, with the first four filled in, is ready to be opened. */
struct verdicts {
    const char *stream;
    const struct alert_marks *marks;
    /* Of all streams with series, whose lines are limited; otherwise NULL. */
    struct verdict_lines *all_lines;
    size_t *alerts_left; /* of all streams; NULL: print no alerts */
    struct verdict_lines lines;
    unsigned long omitted[VERDICT_AGE_COUNT][VERDICT_KIND_COUNT];
    struct name_table known;       /* the stored lines */
    uint8_t *is_seen;              /* [known.count] */
    unsigned long unrelated_count; /* at the last check */
    char path[STATE_PATH_SIZE];
    FILE *next; /* NULL after an error: nothing is printed */
};

/* "FIRST:SECOND", allocated; NULL without memory. */
char *review_join(const char *first, const char *second);

/* verdicts_close() logs any error. */
void verdicts_open(struct verdicts *verdicts, const char *state);
void verdicts_add(struct verdicts *verdicts, const struct finding *finding);
/* Logs the unrelated sensors in a list of checks, if their number changed. */
void verdicts_add_unrelated(struct verdicts *verdicts, struct qres_cell checks);
/* Prints the known faults that have ended, and saves the current ones. */
void verdicts_close(struct verdicts *verdicts);

/* Finds the alert that the text of an event names. False for a summary. */
bool verdicts_identify(const char *text, enum alert_kind *kind,
                       char series[ALERT_TEXT_SIZE]);

#endif
