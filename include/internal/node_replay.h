/*
 * internal/node_replay.h: earlier behaviour of a node, for old event logs.
 *
 * Module: swarm. Spec: spec/event_log.md.
 */
#ifndef QRES_INTERNAL_NODE_REPLAY_H
#define QRES_INTERNAL_NODE_REPLAY_H

#include "qres/swarm.h"

/*
 * Makes an initialised node request links as release 0.5 did, without the
 * limits for large calm swarms (spec/protocol.md 7.6).
 */
void qres_node_use_legacy_requests(struct qres_node *node);

#endif
