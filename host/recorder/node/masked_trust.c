/*
 * masked_trust.c: the parent model of a round, and the reputation that its
 * proofs earn.
 *
 * Module: recorder/node. Spec: spec/masking.md 11.
 */

#include "recorder_node_private.h"

#include <inttypes.h>
#include <string.h>

#include "base_collections.h"
#include "hook.h"
#include "host_member.h"
#include "mask_seat.h"
#include "mask_storage.h"

enum { WINDOW_ROUNDS = 8 }; /* distrust lasts QRES_POINTS_TERM windows */

/* The weights agree between members more often than the updates behind them. */
static void hash_gossip_model(const struct masked_rounds *masked,
                              uint8_t parent[MASK_HASH_SIZE]) {
    const struct mask_round *round = &masked->round;
    uint64_t start_us = round->number * round->rules.period_us;
    struct qres_state state;

    if (qres_window_state(member_inside(masked->member).parts->window,
                          start_us / masked->policy->period_us, &state)) {
        mask_update_hash(round, state.values, parent);
    }
}

void masked_bind_parent(struct masked_rounds *masked) {
    struct mask_round *round = &masked->round;

    if (!round->binds_parent) {
        return;
    }
    if (masked_has_committee(masked)) {
        (void)committee_host_digest(masked->training.committee, round->parent);
    } else {
        hash_gossip_model(masked, round->parent);
    }
    mask_round_move(round, round->number);
}

void masked_begin_rating(struct masked_rounds *masked) {
    masked->rated = (struct mask_verdicts){0};
    member_advance_reputation(masked->member,
                              masked->round.number / WINDOW_ROUNDS);
}

static unsigned find_points(const struct masked_rounds *masked,
                            uint64_t number) {
    return qres_reputation_points(member_reputation(masked->member), number);
}

bool masked_excludes(const struct masked_rounds *masked, uint8_t position) {
    return masked->round.binds_parent &&
           find_points(masked, masked->round.parties[position].serial) <
               QRES_POINTS_LEAST;
}

static void penalise(struct masked_rounds *masked, uint8_t position) {
    uint64_t number = masked->round.parties[position].serial;
    unsigned points;

    member_rate_proof(masked->member, number, false);
    points = find_points(masked, number);
    news("node %" PRIu64 " signed an invalid proof in secure aggregation round "
         "%" PRIu32 "; its reputation is now 0.%02u%s%s; to exclude it "
         "permanently, run `qres cert revoke`, then `qres swarm roster`",
         number, masked->round.number, points,
         points < QRES_POINTS_LEAST ? ", so it is distrusted" : "",
         masked_excludes(masked, position) ? " and its messages are ignored"
                                           : "");
    node_host_save(masked->node);
}

static void report_mismatch(const struct masked_rounds *masked,
                            uint64_t number) {
    news(
        "secure aggregation round %" PRIu32 ": node %" PRIu64 " does not use "
        "this node's parent model (%s) or roster, so its messages are ignored; "
        "no reputation changes, because either node may be behind",
        masked->round.number, number, HEX_TEXT(masked->round.parent, 8));
}

void masked_rate(struct masked_rounds *masked) {
    const struct mask_verdicts *now = &masked->outcome.verdicts;
    uint32_t invalid = now->invalid & ~masked->rated.invalid;
    uint32_t valid = now->valid & ~masked->rated.valid & ~now->invalid;
    uint32_t mismatched = now->mismatched & ~masked->rated.mismatched;

    masked->rated = *now;
    for (uint8_t i = 0; i < masked->round.count; i++) {
        uint64_t number = masked->round.parties[i].serial;

        if (i == masked->sitter.position) {
            continue;
        }
        if ((invalid >> i & 1u) != 0) {
            penalise(masked, i);
        } else if ((valid >> i & 1u) != 0 &&
                   find_points(masked, number) >= QRES_POINTS_LEAST) {
            member_rate_proof(masked->member, number, true);
        }
        if ((mismatched >> i & 1u) != 0 && masked->round.binds_parent) {
            report_mismatch(masked, number);
        }
    }
}
