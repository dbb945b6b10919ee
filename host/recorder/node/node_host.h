/*
 * node_host.h: a node of host/swarm/member on the loop of the recorder.
 *
 * Module: recorder/node. Needs libsodium. A recorder may have two: one that
 * shares what its model learns, and one that tells neighbours what its sensors
 * read.
 */
#ifndef QRESD_NODE_HOST_H
#define QRESD_NODE_HOST_H

#include <uv.h>

#include "blurring.h"
#include "committee_host.h"
#include "estimate_host.h"
#include "event_log.h"
#include "fleet_host.h"
#include "stream_monitor.h"
#include "link_udp.h"
#include "masked_rounds.h"
#include "member_disk.h"
#include "model_host.h"
#include "neighbour_news.h"
#include "node_number.h"
#include "node_validity.h"
#include "settings.h"
#include "net_address.h"
#include "json_writer.h"

/* Zeroed, but for `lock`, which is -1. */
struct node_host {
    struct hook *hook;
    struct link_udp link;
    uv_timer_t timer;
    uv_work_t work;
    struct member *member;
    struct event_log *log; /* or NULL */
    struct member_disk disk;
    struct blurring blurring; /* what it says, where its samples are private */
    struct masked_rounds masked; /* or in which sums it says that */
    struct join_file file;
    struct qres_swarm_policy policy;
    uint64_t number; /* of this node, whichever certificate it uses */
    struct node_validity validity;
    const char *column;            /* that `speaks` names; or NULL */
    uint8_t regime;                /* of the column on which it trains */
    const char *state;             /* its folder */
    struct neighbours *neighbours; /* of a neighbourhood; or NULL */
    struct neighbour_news news;    /* of that */
    struct fleet_host fleet;       /* of a swarm that shares models */
    struct model_host model;
    struct committee_host committee;
    struct estimate_host estimate;
    const uint8_t *next; /* slot to be stored; NULL: nothing */
    const uint8_t *slot; /* the worker's */
    uint32_t next_size;
    uint32_t slot_size;
    int slot_result; /* the worker's */
    int save_result;
    uint64_t saved_ms;               /* when it was saved last, by the loop */
    uint64_t looked_ms;              /* when its state was looked at last */
    uint64_t joined_ms;              /* when it had a common model last */
    uint64_t sent;                   /* bytes that the node said to others, */
    uint64_t heard;                  /* and they to it */
    uint32_t bans;                   /* in this run */
    char *folder;                    /* of what the node keeps */
    char *reputation;                /* file for people; or NULL */
    struct qres_reputation thoughts; /* the worker's: of others */
    int64_t shared_ns[JOIN_COLUMNS]; /* see series_is_next() */
    uint32_t said; /* columns that neighbours cannot be told of */
    int lock;      /* the join file */
    bool is_busy;  /* the worker is */
    bool is_saving;
    bool must_save;   /* without waiting for the next regular save */
    bool has_hours;   /* of neighbours, that it writes */
    bool is_failing;  /* that was said */
    bool is_alone;    /* that was said */
    bool is_lossy;    /* that was said: its links */
    bool is_unlogged; /* that was said: of its events */
    bool is_open;     /* its handles are */
    bool is_started;
};

/* Saves the node's state as soon as the worker is free. */
void node_host_save(struct node_host *host);

/*
 * Joins by a file, at a place such as "7300" or "192.0.2.7:7300"; false: it
 * cannot be, which is said. End and free it in any case. `settings` and `hook`
 * must outlive it.
 */
bool node_host_open(struct node_host *host, const char *file,
                    const struct net_address *place,
                    const struct settings *settings, const char *state,
                    struct hook *hook);
/* Trains the node on a sample, after a pause if `is_apart`. */
void node_host_learn(struct node_host *host, int64_t sample, bool is_apart);
/* Restarts the timer after the member has changed. */
void node_host_schedule(struct node_host *host);
void node_host_look(struct node_host *host, struct member_status *status);
/* Says goodbye and closes its handles. */
void node_host_end(struct node_host *host);
/* The loop is over: what it holds is kept. */
void node_host_free(struct node_host *host);

/* node_readings.c: passes a row to a node of a neighbourhood. */
void node_host_tell_neighbours(struct node_host *host,
                               const struct stream_monitor *monitor,
                               struct qres_cell head, struct qres_cell row,
                               int64_t time_s);
void node_host_share_series(struct node_host *host,
                            const struct series_row *row);

/* node_notes.c: for struct member_port. */
void node_host_note(void *context, const struct qres_notice *notice);

/* node_answer.c: where it is reached; false: it is closed. */
bool node_host_address(const struct node_host *host,
                       struct qres_address *address);
/* status->trouble, or FLEET_UNWRITTEN if only its disk fails. */
unsigned node_host_trouble(const struct node_host *host,
                           const struct member_status *status);
/* Fills the open JSON object; lists members that changed after `stamp`. */
void node_host_write(struct node_host *host, uint64_t stamp, struct json *json);

/* node_lists.c: adds objects to the open JSON array. */
typedef void node_list(struct node_host *host, struct json *json);
node_list node_host_write_rounds;
node_list node_host_write_reputation;
node_list node_host_write_genes;
/* Adds the array `distrusted` to the open JSON object. */
void node_host_write_distrusted(const struct node_host *host,
                                struct json *json);
unsigned node_host_count_distrusted(const struct node_host *host);

#endif
