/*
 * sink_table.h: the consumers of the rows of streams.
 *
 * Module: recorder/sink. sink.h describes the interface of each.
 */
#ifndef QRESD_SINK_TABLE_H
#define QRESD_SINK_TABLE_H

#include "detector_store.h"
#include "membership.h"
#include "settings.h"
#include "sink.h"

/* The recorder owns this and keeps it up to date. */
struct sink_context {
    const struct settings *settings;
    struct learner_set *learners;
    struct membership *membership;    /* NULL while it is in no swarm */
    struct detector_saver *detectors; /* NULL: no anomaly detection */
};

extern const struct sink_type monitor_sink;
extern const struct sink_type node_sink;

/*
 * Attaches every sink that accepts the stream. `context` must outlive the
 * stream. Returns 0 or QRES_E_MEMORY.
 */
int sink_table_attach(struct stream *stream,
                      const struct sink_context *context);

#endif
