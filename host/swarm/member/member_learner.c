/*
 * member_learner.c: lets a host read and replace a member's stream learner.
 *
 * Module: swarm/member. Spec: spec/mind.md 10, spec/event_log.md 2.
 */
#include "swarm_member_private.h"

const struct qres_mind *member_learner(const struct member *member) {
    return &member->mind;
}

int member_restore_learner(struct member *member, const uint8_t *packed,
                           size_t size) {
    int result = qres_mind_unpack(&member->mind, &member->desk, packed, size);

    if (result != QRES_OK) {
        return result;
    }
    member->samples =
        member->mind.seen < SAMPLES_LEAST ? member->mind.seen : SAMPLES_LEAST;
    /* Samples can cause a restart, so it must not delay a private update. */
    if (member->mind.seen > member->learned) {
        member->learned = member->mind.seen;
    }
    if (member->parts.mind != NULL) { /* otherwise the learner is private */
        member->cures.wanted = 0;
        member->node.regime = member->mind.regime;
        member->config.relays =
            !member->has_sensor || member->samples < SAMPLES_LEAST;
        event_log_learner(member->log, packed, size);
    }
    return QRES_OK;
}
