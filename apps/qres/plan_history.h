/*
 * plan_history.h: passes plans from earlier to later files of one command.
 *
 * Program: qres. Spec: spec/inference.md, "Plans of similar files".
 *
 * Every item of the work list must begin and end a plan_use, on any thread.
 * An item waits only for earlier ones, so items must be started in order. One
 * that has ended may be repeated.
 */
#ifndef QRES_APP_PLAN_HISTORY_H
#define QRES_APP_PLAN_HISTORY_H

#include "packer.h"
#include "work_list.h"

struct plan_history;

/* What one file exchanges with the history. */
struct plan_use {
    struct plan_history *history; /* NULL: the file takes no part */
    const struct work_item *item;
    uint64_t key;    /* of its column names; 0: it has taken no plan */
    uint64_t source; /* identifies the plan that it received; 0: none */
    struct table_plan plan;
};

/* Returns NULL without memory. The other functions accept that. */
struct plan_history *plan_history_open(void);
void plan_history_close(struct plan_history *history);

void plan_use_begin(struct plan_use *use, struct plan_history *history,
                    const struct work_item *item);
/* Sets job->plan of an open job, after any wait. 0 or QRES_E_MEMORY. */
int plan_use_take(struct plan_use *use, struct pack_job *job);
/* Passes the plan on, if the file `is_packed`. */
void plan_use_end(struct plan_use *use, bool is_packed);
/* False if an earlier file was repeated, so that this one gets another plan. */
bool plan_use_confirm(const struct plan_use *use);

#endif
