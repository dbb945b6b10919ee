/*
 * event_log.h: writes down what happens to a node, so that it can be replayed.
 *
 * Module: swarm/member. Spec: spec/event_log.md.
 *
 * An event is in the file before the node handles it: what brings a process
 * down is there as well. Secret keys are not.
 */
#ifndef EVENT_LOG_H
#define EVENT_LOG_H

#include "event_tap.h"
#include "fault.h"
#include "host_member.h"

struct event_log;

/*
 * Opens or goes on with a log that its owner alone can read.
 *
 *   size  in  bytes that it may take on the disk. When it has half of them, it
 *             becomes PATH.1 in the place of an older one, and PATH begins
 *             anew. Eight times what the node has in memory is the least
 *
 * NULL: it cannot be, which `fault` says.
 */
struct event_log *event_log_open(const char *path, uint64_t size,
                                 const struct join_file *file, int has_sensor,
                                 struct fault *fault);
void event_log_close(struct event_log *log);

/* Whether the disk has not taken what came last; it is tried again. */
int event_log_is_failing(const struct event_log *log);

/* ---- for member.c; a log that is NULL takes nothing ---------------------- */

/* Returns the signer for the parts of this node. */
struct qres_signer event_log_attach(struct event_log *log,
                                    const struct member_inside *inside);
/* The node was made anew; `past` as in member_start(), or NULL. */
void event_log_begin(struct event_log *log, uint64_t now_us, uint64_t seed,
                     const struct member_past *past);
/* The mind was told that samples are missing. */
/* The certificate has changed; a running node continues from a snapshot. */
void event_log_renew(struct event_log *log,
                     const struct qres_certificate *certificate);
void event_log_pause(struct event_log *log);
/* The stream learner was replaced with this packed one. */
void event_log_learner(struct event_log *log, const uint8_t *packed,
                       size_t size);
/* Around qres_node_handle(). */
void event_log_event(struct event_log *log, const struct qres_node_event *event,
                     struct qres_outlet *outlet);
void event_log_effects(struct event_log *log, const struct qres_outlet *outlet);

#endif
