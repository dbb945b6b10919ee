/*
 * events_report.h: what a replay of a node's events is told as.
 *
 * Program: qres-sim.
 */
#ifndef QRES_SIM_EVENTS_REPORT_H
#define QRES_SIM_EVENTS_REPORT_H

#include <stdbool.h>
#include <stdio.h>

#include "base_json.h"
#include "event_log.h"

/* Of the log, or of a part of it between two starts of the daemon. */
struct events_tally {
    uint64_t events;
    uint64_t others; /* events with another result */
    uint64_t first;  /* of them, by number; 0: none */
};

struct events_report {
    FILE *words;      /* or NULL */
    struct json json; /* `to` is NULL: no report */
    struct events_tally all;
    struct events_tally part;
    uint64_t starts;
    uint64_t from;   /* events that are printed */
    uint64_t to;     /* 0: none */
    bool is_open;    /* a part is */
    bool has_states; /* it has had one */
    uint16_t authors;
    uint8_t digest[8]; /* of the newest state */
};

void events_report_begin(struct events_report *report);
/* An event was handled, with these differences. */
void events_report_event(struct events_report *report,
                         const struct event_replay *replay, unsigned found);
/* The events of this start are over. */
void events_report_part(struct events_report *report,
                        const struct event_replay *replay);
/* `left_out`: bytes of the log that could not be read. */
void events_report_end(struct events_report *report, size_t left_out);

#endif
