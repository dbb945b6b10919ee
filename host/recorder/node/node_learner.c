/*
 * node_learner.c: lends the stream learner of a swarm node to its column.
 *
 * Module: recorder/node.
 */
#include "column_learner.h"
#include "recorder_node.h"

#include "host_member.h"
#include "recorder_node_private.h"

static void restore_learner(void *context, const uint8_t *packed, size_t size) {
    const struct node_host *host = context;

    (void)member_restore_learner(host->member, packed, size);
}

static void push_sample(void *context, int64_t sample, bool is_apart) {
    node_host_learn(context, sample, is_apart);
}

/*
 * The protocol's own notices do not suffice: a private node hides its learner
 * from the protocol, and a restored learner may already be in a storm.
 */
static void show_regime(void *context, enum qres_regime regime) {
    struct node_host *host = context;

    if (host->regime != regime) {
        host->regime = (uint8_t)regime;
        fleet_note_regime(host);
    }
}

bool membership_learner(struct membership *membership,
                        struct learner_node *node) {
    struct node_host *host = membership_swarm_node(membership);

    if (host != NULL) {
        *node =
            (struct learner_node){member_learner(host->member), restore_learner,
                                  push_sample, show_regime, host};
    }
    return host != NULL;
}
