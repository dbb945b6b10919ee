/*
 * model_host.h: the part of a node that serves its swarm's model.
 *
 * Module: recorder/node. Requires libsodium. membership_model.h is the
 * interface for other modules.
 */
#ifndef QRESD_MODEL_HOST_H
#define QRESD_MODEL_HOST_H

#include "membership_model.h"

struct node_host;

struct model_host {
    struct model_watcher *watchers;
    double *weights; /* of the model that was read last */
};

/* Requires the member. Returns false, and logs why, if the node cannot run. */
bool model_host_open(struct node_host *host, const struct settings *settings);
/* Returns the number of values in a submission; 0 outside a vector swarm. */
uint32_t model_host_length(const struct node_host *host);
/* membership_describe() for this node. */
void model_host_describe(struct node_host *host, struct swarm_info *info);
/* Sets model->weights from model->length values with `fraction` bits. */
void model_host_set_weights(struct node_host *host, const int32_t *values,
                            int fraction, struct swarm_model *model);
/* Passes a set of enum qres_averager_event to the watchers of a node. */
void model_host_notify(void *context, unsigned events);
/* membership_model() for this node, which is not in a neighbourhood. */
bool model_host_read(struct node_host *host, enum swarm_view view,
                     struct swarm_model *model);
/* membership_explain_wait() for this node, which is in a vector swarm. */
void model_host_explain_wait(struct node_host *host,
                             char reason[MEMBERSHIP_REASON_SIZE]);
/* Reports the event "converged". */
void model_host_tell_converged(struct node_host *host);
/* Tells the watchers that the membership has ended. */
void model_host_end(struct node_host *host);
void model_host_free(struct node_host *host);

/* membership.c: the running node that is not in a neighbourhood, or NULL. */
struct node_host *membership_swarm_node(struct membership *membership);

#endif
