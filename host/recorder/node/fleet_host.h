/*
 * fleet_host.h: what a node of the recorder knows of all members, and says.
 *
 * Module: recorder/node. Needs libsodium.
 */
#ifndef QRESD_FLEET_HOST_H
#define QRESD_FLEET_HOST_H

#include <stdbool.h>

#include "census.h"
#include "fleet_roll.h"
#include "host_member.h"
#include "json_writer.h"
#include "process_load.h"

struct node_host;

/* Zeroed. */
struct fleet_host {
    struct fleet_view view;
    struct census_config terms;
    struct census census;
    struct process_load load;
    struct fleet_roll *roll; /* the worker's */
    char *path;              /* of that */
    uint64_t storm_us; /* when the node's last storm began; 0: it had none, */
    uint64_t ended_us; /* and when it ended; 0: it lasts */
};

void fleet_begin(struct node_host *host);
void fleet_end(struct node_host *host);
/*
 * Something happened to the node itself. False: it is no news, as the same
 * member has helped in this storm before.
 */
bool fleet_note(struct node_host *host, const struct qres_notice *notice);
/* host->regime has changed. */
void fleet_note_regime(struct node_host *host);
/* Copies what outlives the process, and writes that: the worker's. */
void fleet_take(struct node_host *host);
int fleet_save(struct node_host *host, struct fault *fault);
/* How it and those around it are doing, each few seconds. */
void fleet_look(struct node_host *host, const struct member_status *status);
/* Asks all members how they are, unless it did so of late. */
void fleet_ask(struct node_host *host);
/* The same for a dashboard, with details and prompt overdue alerts. */
void fleet_watch(struct node_host *host);
/* fleet_overdue.c: at the start, and after each look at the members. */
void fleet_restore_overdue(struct node_host *host);
void fleet_update_overdue(struct node_host *host);
void fleet_count(struct node_host *host, struct fleet_counts *counts);
/*
 * Asks, and writes members of a JSON object: "healed_by" of this node, "fleet",
 * and "members" that changed after a stamp; 0: all. FLEET_LISTED at most.
 */
enum { FLEET_LISTED = 1000 };
void fleet_write(struct node_host *host, uint64_t stamp, struct json *json);

#endif
