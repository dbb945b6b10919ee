/*
 * life_cycle.h: starts, ticks, reloads and stops the recorder.
 *
 * Module: recorder/daemon.
 */
#ifndef QRESD_LIFE_CYCLE_H
#define QRESD_LIFE_CYCLE_H

#include "cadence_store.h"
#include "forecast_sharing.h"
#include "group_commit.h"
#include "row_inbox.h"
#include "rule_set.h"
#include "source_set.h"
#include "status.h"
#include "tending.h"
#include "web.h"

struct recorder {
    struct settings settings;
    struct database_routes routes;
    struct source_set set;
    struct group_commit group;
    uv_loop_t loop;
    uv_timer_t timer;
    struct status status;
    struct hook hook;
    struct rule_set rules;
    struct membership *joined; /* NULL while it is in no swarm */
    struct learner_set learners;
    struct detector_saver detectors;
    struct cadence_store cadences;
    struct tending tending;
    struct forwarders forwarders;
    struct forward_receiver receiver;
    struct receiver_link receiving;
    struct row_inbox inbox;
    struct continuous_timer continuous;
    char *state;
    unsigned last_ticks; /* in vain, since all sources are over */
    bool is_test;
    bool is_stopped; /* somebody waits for its end */
    bool is_again;   /* with the settings as they are now */
    bool is_ending;
    bool is_joining; /* again, once nothing is left of the last time */
    struct membership *membership;     /* or NULL */
    struct mqtt_link *mqtt;            /* or NULL */
    struct web *web;                   /* or NULL */
    struct forecast_sharing *forecast; /* or NULL */
    int word_count;
    char **words;
    /* Supplied by the program: are the settings valid if read again now? */
    bool (*check_settings)(const struct recorder *recorder);
    /* Supplied by the program: releases its own handles on the loop. */
    void (*on_finish)(struct recorder *recorder);
};

/* Whether the files of brokers and targets can be used. */
bool recorder_check_files(const struct settings *settings,
                          char reason[REASON_SIZE]);

/* Starts the tick on the initialised loop. Returns 0 or a libuv error. */
int recorder_start_timer(struct recorder *recorder);

/*
 * Opens the sources, the swarm node and the servers. Returns 0, or non-zero
 * after logging the failure; run the loop to its end in either case.
 */
int recorder_open(struct recorder *recorder);

/* Ends all sources. The loop returns once their rows are durable. */
void recorder_stop(struct recorder *recorder);

/* Stops with `is_again` set, if the settings are valid and no data is lost. */
void recorder_reload(struct recorder *recorder);

void recorder_leave_swarm(struct recorder *recorder);

/* Frees everything, after the loop has returned. */
void recorder_close(struct recorder *recorder);

#endif
