/*
 * event_replay.c: a member that lives by a log.
 *
 * Module: swarm/member. Spec: spec/event_log.md.
 */
#include "swarm_member_private.h"

#include <string.h>

#include "event_log.h"
#include "internal/node_replay.h"
#include "qres/roster.h"
#include "swarm_crypto.h"

static int verify(void *context, const uint8_t key[QRES_KEY_SIZE],
                  const uint8_t *message, size_t size,
                  const uint8_t signature[QRES_SIGNATURE_SIZE]) {
    struct qres_signer verifier = node_keys_signer(NULL); /* no secret */

    (void)context;
    return verifier.verify(verifier.context, key, message, size, signature);
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t signature[QRES_SIGNATURE_SIZE]) {
    const struct event_replay *replay = context;
    unsigned index = replay->tap.effects.signature_count;

    (void)message;
    (void)size;
    memcpy(signature, replay->wanted.signatures[index].signature,
           QRES_SIGNATURE_SIZE);
}

/* Its port is never called: the replay hands over events itself. */
static const struct member_port nowhere;

/* As for a join file: policy and certificate are those of one authority. */
static int check_node(const struct event_node *node,
                      struct qres_swarm_policy *policy) {
    const struct qres_signer signer = {verify, NULL, NULL};
    int result = qres_policy_read(policy, &signer, node->file.policy);

    if (result == QRES_OK && qres_policy_is_committee(policy)) {
        return QRES_E_DATA; /* its members record no events */
    }
    return result != QRES_OK ? result
           : qres_certificate_check(&node->file.certificate, policy, &signer)
               ? QRES_OK
               : QRES_E_DATA;
}

static int open_node(struct event_replay *replay,
                     const struct event_record *record) {
    struct qres_swarm_policy policy;
    struct event_node *node = &replay->node;
    const struct qres_signer signer = {verify, sign, replay};
    int result = event_node_read(node, record);

    member_close(replay->member);
    replay->member = NULL;
    replay->has_begun = 0;
    replay->goes_on = 0;
    if (result == QRES_OK) {
        result = check_node(node, &policy);
    }
    if (result != QRES_OK) {
        return result;
    }
    replay->member = member_open(&node->file, &policy,
                                 node->flags & EVENT_HAS_SENSOR, &nowhere);
    if (replay->member == NULL) {
        return QRES_E_MEMORY;
    }
    replay->inside = member_inside(replay->member);
    replay->setting =
        (struct event_setting){.dimension = event_model_count(&policy)};
    if (qres_policy_length(&policy) != 0) { /* the log replaces the averager */
        replay->inside.parts->model = replay->setting.model;
    }
    if ((node->flags & EVENT_IS_TOLD) != 0) { /* as member_listen() does */
        replay->inside.parts->mind = NULL;
        replay->inside.parts->desk = NULL;
        replay->inside.parts->cures = NULL;
        replay->inside.parts->judge = NULL;
        replay->inside.parts->model = replay->setting.model;
    }
    replay->inside.parts->signer = event_tap_signer(&replay->tap, &signer);
    return QRES_OK;
}

/* As member_start() and its begin() do. */
static int begin(struct event_replay *replay,
                 const struct event_record *record) {
    const struct qres_node_parts *parts = replay->inside.parts;
    struct event_begin own;
    int result = event_begin_read(&own, record);

    if (result != QRES_OK) {
        return result;
    }
    if (own.mind_seed != 0 && parts->mind != NULL) {
        const struct qres_mind_config config = {.seed = own.mind_seed};

        qres_mind_init(parts->mind, &config);
        /* What is not taken was not taken then. */
        (void)!qres_mind_unpack(parts->mind, parts->desk, own.mind,
                                own.mind_size);
    }
    if (own.others_size != 0 && parts->judge != NULL) {
        uint8_t invalid_proofs[QRES_REPUTATION_MAX];

        (void)!reputation_unpack(&parts->judge->reputation, invalid_proofs,
                                 own.others, own.others_size);
    }
    qres_node_init(replay->inside.node, parts, own.seed);
    if ((replay->node.flags & EVENT_LIMITS_REQUESTS) == 0) {
        qres_node_use_legacy_requests(replay->inside.node);
    }
    if (own.window_size != 0) {
        (void)!qres_node_restore(parts, own.now_us, own.window,
                                 own.window_size);
    }
    replay->last_us = own.now_us;
    replay->has_begun = 1;
    return QRES_OK;
}

static int remember(struct event_replay *replay,
                    const struct event_record *record) {
    const struct event_memory memory = event_memory_of(&replay->inside);
    int result = QRES_E_ARG;

    if (replay->is_trusted) {
        result = record->size < 8
                     ? QRES_E_DATA
                     : event_memory_restore(&memory, record->body + 8,
                                            record->size - 8);
    }
    if (result == QRES_OK) {
        replay->last_us = qres_load64(record->body);
        replay->has_begun = 1;
        replay->goes_on = 1;
    }
    return result;
}

/* The effects behind the event that was read, if it has some. */
static int look_ahead(struct event_replay *replay) {
    struct event_reader ahead = replay->reader;
    struct event_record record;
    int result = event_reader_next(&ahead, &record);

    memset(&replay->wanted, 0, sizeof replay->wanted);
    replay->has_effects =
        result == QRES_OK && record.kind == EVENT_RECORD_EFFECTS;
    replay->is_last = result != QRES_OK || record.kind == EVENT_RECORD_NODE;
    if (!replay->has_effects) {
        return QRES_OK;
    }
    replay->reader = ahead;
    return event_effects_read(&replay->wanted, &record);
}

static int take_event(struct event_replay *replay,
                      const struct event_record *record) {
    int result = event_event_read(&replay->event, &replay->setting,
                                  replay->last_us, record);

    if (result == QRES_OK) {
        replay->last_us = replay->event.now_us;
        result = look_ahead(replay);
    }
    return result;
}

static enum event_look fail(struct event_replay *replay, int result) {
    if (result == QRES_E_MEMORY) {
        return EVENT_LOOK_MISSING;
    }
    replay->reason =
        result == QRES_E_CHECKSUM ? "corrupt or truncated"
        : result == QRES_E_VERSION
            ? "written by another version of this program or on another CPU "
              "type; replay it with the same version on the same CPU type"
        : result == QRES_E_STATE ? "the start of the log is missing, so these "
                                   "events cannot be replayed"
        : result == QRES_E_ARG   ? "they continue from a memory snapshot; use "
                                   "--trust to load it if you trust its source"
                                 : "malformed";
    member_close(replay->member); /* what follows makes no sense to it */
    replay->member = NULL;
    replay->has_begun = 0;
    if (!event_reader_skip(&replay->reader)) {
        replay->reader.position = replay->reader.size;
    }
    return EVENT_LOOK_FAULT;
}

void event_replay_open(struct event_replay *replay, const uint8_t *bytes,
                       size_t size) {
    memset(replay, 0, sizeof *replay);
    replay->reader = (struct event_reader){bytes, size, 0};
}

void event_replay_close(struct event_replay *replay) {
    member_close(replay->member);
    replay->member = NULL;
}

enum event_look event_replay_look(struct event_replay *replay) {
    struct event_record record;
    int result = QRES_OK;

    while (result == QRES_OK) {
        replay->position = replay->reader.position;
        result = event_reader_next(&replay->reader, &record);
        if (result == QRES_E_END) {
            return EVENT_LOOK_END;
        }
        if (result != QRES_OK) {
            break;
        }
        if (record.kind == EVENT_RECORD_NODE) {
            result = open_node(replay, &record);
            if (result == QRES_OK) {
                return EVENT_LOOK_NODE;
            }
        } else if (replay->member == NULL ||
                   (record.kind == EVENT_RECORD_EVENT && !replay->has_begun)) {
            result = QRES_E_STATE;
        } else if (record.kind == EVENT_RECORD_BEGIN) {
            result = begin(replay, &record);
        } else if (record.kind == EVENT_RECORD_MEMORY) {
            result = remember(replay, &record);
        } else if (record.kind == EVENT_RECORD_LEARNER) {
            result = member_restore_learner(replay->member, record.body,
                                            record.size) == QRES_OK
                         ? QRES_OK
                         : QRES_E_DATA;
        } else if (record.kind == EVENT_RECORD_EVENT) {
            result = take_event(replay, &record);
            if (result == QRES_OK) {
                return EVENT_LOOK_EVENT;
            }
        } else {
            result = QRES_E_DATA;
        }
    }
    return fail(replay, result);
}

/* ---- an event ------------------------------------------------------------ */

static unsigned compare(const struct event_effects *own,
                        const struct event_effects *wanted) {
    unsigned found = 0;

    if (own->authors != wanted->authors ||
        memcmp(own->digest, wanted->digest, sizeof own->digest) != 0) {
        found |= EVENT_OTHER_STATE;
    }
    if (own->signature_count != wanted->signature_count) {
        found |= EVENT_OTHER_SIGNED;
    }
    for (unsigned i = 0; i < own->signature_count; i++) {
        if (own->signatures[i].message != wanted->signatures[i].message) {
            found |= EVENT_OTHER_SIGNED;
        }
    }
    return found | (own->sent != wanted->sent ? EVENT_OTHER_SENT : 0u) |
           (own->wanted != wanted->wanted ? EVENT_OTHER_WANTED : 0u);
}

unsigned event_replay_handle(struct event_replay *replay) {
    const struct member_inside *inside = &replay->inside;
    struct qres_outlet *outlet = &replay->outlet;
    int has_effects;

    inside->config->relays = (replay->setting.flags & EVENT_RELAYS) != 0;
    if ((replay->setting.flags & EVENT_PAUSED) != 0 &&
        inside->parts->mind != NULL) {
        qres_mind_pause(inside->parts->mind);
    }
    *outlet = (struct qres_outlet){.datagram = replay->datagram,
                                   .store = replay->store,
                                   .notices = replay->notices,
                                   .drops = replay->drops,
                                   .notice_limit = QRES_NOTICES_MAX,
                                   .drop_limit = QRES_DROPS_MAX};
    event_tap_open(&replay->tap, outlet);
    qres_node_handle(inside->node, inside->parts, &replay->event, outlet);
    has_effects =
        event_tap_close(&replay->tap, inside->node, inside->parts, outlet);
    if (!replay->has_effects && (!has_effects || replay->is_last)) {
        return 0;
    }
    return compare(&replay->tap.effects, &replay->wanted);
}
