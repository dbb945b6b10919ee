/*
 * forwarders.h: runs a sending process for each target, and reports its state.
 *
 * Module: recorder/source.
 */
#ifndef QRESD_FORWARDERS_H
#define QRESD_FORWARDERS_H

#include "child_process.h"
#include "forward_cursor.h"
#include "forward_sender.h"
#include "hook.h"
#include "retention.h"
#include "settings.h"

struct forwarder {
    struct forwarders *set;
    const struct forward_target *target;
    const char *url;
    struct forward_report total; /* since the recorder started */

    struct child *child; /* NULL: no process is running */
    uint64_t restart_ms;
    uint64_t restart_delay_ms;
    struct forward_report last; /* of the current process */
    uint64_t logged_ms;         /* of the last problem */
    uint64_t told_rejected;
    uint64_t told_rejected_ms;
    uint64_t told_omitted;
    uint64_t told_omitted_ms;

    /* During a pass of retention; see forward_retention.c. */
    struct forward_cursor cursor;
    bool has_cursor;
    uint64_t unsent_count; /* of the file that was examined last */
    uint64_t deleted_count;
};

/* The caller zeroes it and fills in the first two. */
struct forwarders {
    const char *state;
    struct hook *hook;
    char site[FORWARD_SITE_SIZE]; /* "" without a target */
    struct forwarder *list;       /* [count] */
    size_t count;
    enum forward_command command;
};

/* Whether the targets' files can be used, before a start or a reload. */
bool forwarders_check(const struct settings *settings,
                      char reason[REASON_SIZE]);
/*
 * Starts the processes and waits until they have sealed their epochs, so call
 * it before opening any source. False after logging an error.
 */
bool forwarders_open(struct forwarders *set, const struct settings *settings);
/* At least once a second. Returns whether no process is running. */
bool forwarders_tick(struct forwarders *set, enum forward_command command);
/* After the event loop has ended. Logs what remains to be sent. */
void forwarders_close(struct forwarders *set);

/* ---- forward_retention.c ------------------------------------------------ */

/* Lets retention spare unsent rows. */
struct retention_guard forwarders_guard(struct forwarders *set);

#endif
