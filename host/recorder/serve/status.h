/*
 * status.h: says what is recorded to who asks at a local socket.
 *
 * Module: recorder/serve. Several recorders may share a state folder, so each
 * has a socket of its own, STATE/run/PID; `qres node status` asks them all.
 */
#ifndef QRESD_STATUS_H
#define QRESD_STATUS_H

#include <uv.h>

#include "continuous_timer.h"
#include "damage_watch.h"
#include "forwarders.h"
#include "membership.h"
#include "mqtt_link.h"
#include "process_load.h"
#include "receiver_link.h"
#include "source_set.h"
#include "tending.h"
#include "json_writer.h"

#define STATUS_REASON 320

struct status {
    const char *state; /* folder */
    struct source_set *set;
    const struct tending *tending;
    const struct learner_set *learners;
    struct membership *membership; /* or NULL */
    const struct mqtt_link *mqtt;  /* or NULL */
    const struct forwarders *forwarders;
    const struct receiver_link *receiving;
    const struct continuous_timer *continuous;
    struct process_load load;
    struct damage_watch damage;
    uv_pipe_t socket;
    char *path;
    uv_pipe_t check_socket; /* answers without a census */
    char *check_path;       /* NULL: there is none */
    bool is_open;
    bool has_failure; /* `path` is a file with the reason instead */
    int failure;      /* its descriptor */
};

/* The caller has filled in what it tells of. Without it recording goes on; why
 * is said. */
void status_open(struct status *status, uv_loop_t *loop, const char *state);
/* If the program starts again its socket stays, and is taken over then. */
void status_close(struct status *status, bool is_again);

/*
 * A JSON object and its end of line, allocated; NULL without memory. `stamp`:
 * see membership_write().
 */
char *status_text(struct status *status, uint64_t stamp);
/* Adds the array "streams" to the open JSON object. */
void status_write_streams(const struct status *status, struct json *json);
/*
 * Whether all that comes can be kept; else `reason` says what is wrong with
 * the disk.
 */
bool status_writes(const struct status *status, char reason[STATUS_REASON]);

#endif
