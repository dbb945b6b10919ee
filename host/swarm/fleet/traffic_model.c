/*
 * traffic_model.c: predicts the traffic of a swarm and its first global model.
 *
 * Module: swarm/fleet.
 *
 * A gossiping node sends four things:
 *
 *   updates     Each is forwarded along a tree, so the average node sends it
 *               once, plus some duplicates. The busiest node sends it on every
 *               link but the one on which it arrived. A certificate accompanies
 *               the update if the peer does not know its author.
 *   datagrams   Updates of one round share datagrams, so their number levels
 *               off as the round gets fuller.
 *   digests     Sent at a fixed interval while there is nothing else to send.
 *   handshakes  Once per link and epoch, and whenever a node looks for a peer.
 *
 * Sizes and intervals come from the protocol. The members of struct gossip and
 * the SEARCH constants are fitted to tests/daemon/test_traffic.py `sweep`.
 */
#include "swarm_fleet_private.h"

#include <math.h>
#include <stdbool.h>

#include "mask_post.h"
#include "qres/change.h"
#include "qres/link.h"
#include "qres/swarm.h"
#include "swarm_privacy.h"
#include "swarm_proof.h"
#include "traffic_model.h"

#define DAY_S  86400.0
#define HOUR_S 3600.0

enum {
    UDP_HEADERS = 28, /* with IPv4 */
    DATAGRAM_HEADERS = UDP_HEADERS + QRES_LINK_OVERHEAD + 3,
    CALLER_BYTES = QRES_LINK_CALL_SIZE + QRES_LINK_PROOF_SIZE + 2 * UDP_HEADERS,
    ANSWERER_BYTES =
        QRES_LINK_ANSWER_SIZE + QRES_LINK_OVERHEAD + 2 * UDP_HEADERS,
    QUIET_ROUNDS = 2, /* after its start, a node does not publish */
    MEAN_DAYS = 30    /* over which new authors are averaged */
};

/* The cost of a day on which links change, in calls: a + b log2(nodes). */
#define SEARCH_CALLS          4.0
#define SEARCH_CALLS_DOUBLING 0.28
/* Standard deviations by which a busy day has more updates than the mean. */
#define BUSY_DEVIATIONS 3.0

struct gossip {
    double links;
    double copies;    /* of an update that the average node sends */
    double datagrams; /* that it sends for the updates of a full round */
    double fill;      /* updates per round at which it sends 63 % of those */
};

static const struct gossip calm_gossip = {3, 1.45, 5, 3};
static const struct gossip fast_gossip = {5, 1.2, 12, 4};

/* What follows from the policy and the number of members. */
struct swarm {
    const struct gossip *gossip;
    bool is_calm;
    double nodes;
    double links;
    double rounds;    /* per day */
    double selection; /* probability that a member publishes in a round */
    double update;    /* bytes of its frame */
    double digest;    /* bytes of a datagram with only a digest */
    double headers;   /* bytes that accompany the updates in a datagram */
    double idle;      /* digests per day */
};

static double selection_of(const struct qres_swarm_policy *policy) {
    return fmin(1, (double)policy->speakers / policy->fleet);
}

static struct swarm describe(const struct qres_swarm_policy *policy,
                             uint32_t nodes) {
    double round_s = (double)policy->period_us / 1e6;
    bool is_calm = round_s >= HOUR_S;
    size_t update = 1 + QRES_SLOT_SIZE(policy->dimension, 0);
    struct swarm swarm = {
        .gossip = is_calm ? &calm_gossip : &fast_gossip,
        .is_calm = is_calm,
        .nodes = nodes,
        .rounds = DAY_S / round_s,
        .selection = selection_of(policy),
        .update = (double)update,
        .digest = DATAGRAM_HEADERS + 9 + 4.0 * (policy->ripening + 1),
        /* A calm swarm sends digests in the second half of a round only. */
        .idle = DAY_S / fmin(round_s / 4, HOUR_S) / (is_calm ? 2 : 1)};

    swarm.links = fmin(swarm.gossip->links, swarm.nodes - 1);
    swarm.headers = is_calm ? (double)DATAGRAM_HEADERS : swarm.digest;
    return swarm;
}

/*
 * The share of updates whose author is unknown to a peer, averaged over the
 * first `days`. A recorder remembers the certificates of 2 M authors.
 */
static double share_unknown(const struct qres_swarm_policy *policy,
                            const struct swarm *swarm, double days) {
    double turns = swarm->selection * swarm->rounds * days; /* of an author */

    return fmax(1 - 2.0 * policy->authors / swarm->nodes,
                swarm->selection < 1 ? -expm1(-turns) / turns : 0);
}

/* Bytes of one update on one link. A fast swarm sends it again on request. */
static double update_bytes(const struct swarm *swarm, double unknown) {
    return swarm->update +
           unknown * (1 + QRES_CERTIFICATE_SIZE +
                      (swarm->is_calm ? 0 : swarm->update + swarm->digest));
}

/* Bytes of a round in which each update is sent `copies` times. */
static double round_bytes(const struct qres_swarm_policy *policy,
                          const struct swarm *swarm, double copies,
                          double unknown) {
    const struct gossip *gossip = swarm->gossip;
    double updates = swarm->selection * swarm->nodes;
    double payload = copies * updates * update_bytes(swarm, unknown);
    double datagrams = gossip->datagrams * -expm1(-updates / gossip->fill) *
                       fmin(2, copies / gossip->copies);

    return payload + swarm->headers * (datagrams + payload / policy->datagram);
}

/* Digests, and those that end each training step of a vector swarm. */
static double digest_bytes(const struct qres_swarm_policy *policy,
                           const struct swarm *swarm) {
    double steps = qres_policy_length(policy) == 0
                       ? 0
                       : swarm->rounds / qres_policy_step_rounds(policy);

    return swarm->digest * (swarm->idle + steps * swarm->links);
}

/* Forecasts are submitted every two days, other vectors in every step. */
static double mean_bytes(const struct qres_swarm_policy *policy,
                         const struct swarm *swarm) {
    double steps = swarm->rounds / qres_policy_step_rounds(policy);
    /* A calm triangle is halfway between a tree and flooding. */
    double copies =
        fmin(swarm->gossip->copies, swarm->links / (swarm->is_calm ? 2 : 1));
    double unknown = share_unknown(policy, swarm, MEAN_DAYS);
    double rekeying = swarm->rounds / QRES_EPOCH_ROUNDS * swarm->links *
                      (CALLER_BYTES + ANSWERER_BYTES) / 2;

    if ((policy->reserved & QRES_POLICY_FORECAST) != 0) {
        steps = fmin(steps, 0.5);
    }
    return digest_bytes(policy, swarm) + rekeying +
           steps * qres_policy_shards(policy) *
               round_bytes(policy, swarm, copies, unknown);
}

/*
 * The number of updates and the search for peers vary independently, so their
 * excesses over a usual day add as the root of the sum of their squares.
 */
static double peak_bytes(const struct qres_swarm_policy *policy,
                         const struct swarm *swarm) {
    double whole = ceil(swarm->rounds);
    double rounds = fmin(whole, ceil(whole / qres_policy_step_rounds(policy)) *
                                    qres_policy_shards(policy));
    double updates = rounds * swarm->selection * swarm->nodes;
    /* Its own updates go on all links. A triangle never settles on a tree. */
    double copies = fmax(swarm->links - 1, 2) + 1 / swarm->nodes;
    double usual = rounds * round_bytes(policy, swarm, copies,
                                        share_unknown(policy, swarm, 2));
    double chance =
        BUSY_DEVIATIONS * sqrt((1 - swarm->selection) / updates) * usual;
    double search =
        (SEARCH_CALLS + SEARCH_CALLS_DOUBLING * log2(swarm->nodes)) *
        ((double)CALLER_BYTES + swarm->digest);
    double rekeying = floor(swarm->rounds / QRES_EPOCH_ROUNDS) * swarm->links *
                      (double)CALLER_BYTES;

    return digest_bytes(policy, swarm) + usual + rekeying +
           hypot(chance, search);
}

struct daily_traffic traffic_per_day(const struct qres_swarm_policy *policy,
                                     uint32_t nodes) {
    /* A node without peers keeps calling its contacts; count it as a pair. */
    struct swarm swarm = describe(policy, nodes < 2 ? 2 : nodes);
    double mean = mean_bytes(policy, &swarm);

    return (struct daily_traffic){mean, fmax(mean, peak_bytes(policy, &swarm))};
}

/* P(X < 5) for X ~ Binomial(nodes, 1 - silent). */
static double chance_of_too_few(uint32_t nodes, double silent) {
    double ways = 1;
    double sum = 0;

    for (uint32_t i = 0; i < QRES_STATE_AUTHORS_MIN; i++) {
        sum += ways * pow(1 - silent, i) * pow(silent, nodes - i);
        ways = ways * (nodes - i) / (i + 1);
    }
    return sum;
}

uint32_t traffic_rounds_to_quorum(const struct qres_swarm_policy *policy,
                                  uint32_t nodes, double probability) {
    double silent = 1 - selection_of(policy);
    uint32_t rounds = 1;

    QRES_ASSERT(probability < 1);
    if (nodes < QRES_STATE_AUTHORS_MIN) {
        return 0;
    }
    while (chance_of_too_few(nodes, pow(silent, rounds)) > 1 - probability) {
        rounds++;
    }
    return rounds;
}

/* A vector waits for the next training step, which then has to end. */
double traffic_first_model_s(const struct qres_swarm_policy *policy,
                             uint32_t nodes, double probability) {
    uint32_t quorum = traffic_rounds_to_quorum(policy, nodes, probability);
    uint32_t rounds = qres_policy_length(policy) != 0
                          ? 2 * qres_policy_step_rounds(policy) + 1
                          : QUIET_ROUNDS + quorum - 1 + policy->ripening;

    return quorum == 0 ? 0 : rounds * ((double)policy->period_us / 1e6);
}

/* ---- committee swarms: spec/committee.md 5 ------------------------------- */

enum {
    LINK_HEADERS = UDP_HEADERS + QRES_LINK_OVERHEAD,
    COMMITTEE_HEAD = 9,
    CHAINED_HEAD = 12,
    CONTROL_BYTES = LINK_HEADERS + CHAINED_HEAD + 6, /* on average */
    METRIC_BYTES = 32,
    OFFER_BYTES = 45 + QRES_SIGNATURE_SIZE, /* spec/masked_groups.md 2 */
    HOLDER_BYTES = 5,
    PAYLOAD_ID_BYTES = 32,
    FETCH_BYTES = 2 * LINK_HEADERS + 48 + 12, /* spec/transfers.md 1 */
    SLOT_BYTES = 16,                          /* spec/exact_steps.md 6 */
    PUSH_HEAD = COMMITTEE_HEAD + 2,
    PIECE_HEAD = COMMITTEE_HEAD + 9,
    ACK_BYTES = LINK_HEADERS + COMMITTEE_HEAD + 2,
    GET_BYTES = LINK_HEADERS + COMMITTEE_HEAD + 7,
    STATUS_BYTES = LINK_HEADERS + COMMITTEE_HEAD + 2,
    VOTE_BYTES = LINK_HEADERS + COMMITTEE_HEAD + QRES_SIGNATURE_SIZE,
    /* Both ends call to renew keys, and one of them answers twice. */
    REKEY_BYTES = QRES_LINK_CALL_SIZE + QRES_LINK_ANSWER_SIZE +
                  2 * UDP_HEADERS + ANSWERER_BYTES
};

/* Covers the lookups of addresses and certificates. */
#define COMMITTEE_MARGIN 1.02
/* The headers and acknowledgements of a payload. */
#define PAYLOAD_MARGIN 1.07

struct transfer {
    double pieces;
    double bytes;
};

static struct transfer split(const struct qres_swarm_policy *policy,
                             size_t size, unsigned head) {
    double pieces = ceil((double)size / (policy->datagram - head));

    return (struct transfer){pieces,
                             (double)size + pieces * (LINK_HEADERS + head)};
}

/* Updates, the vote, and the distribution of the result. */
static struct step_traffic
count_messages(const struct qres_swarm_policy *policy,
               const struct qres_training *training, uint32_t members) {
    size_t count = qres_training_coefficients(training);
    size_t votes = (2u * training->faults + 1) * (4 + QRES_SIGNATURE_SIZE);
    struct transfer update =
        split(policy,
              2 + QRES_CHANGE_SIZE(count, training->change_bits) +
                  QRES_SIGNATURE_SIZE,
              PUSH_HEAD);
    struct transfer proposal = split(policy, 36 + 8 * members, PIECE_HEAD);
    struct transfer result =
        split(policy, 19 + QRES_CHANGE_SIZE(count, QRES_DELTA_BITS) + votes,
              PIECE_HEAD);
    double voters = 3.0 * training->faults; /* other than the proposer */
    double delivery = STATUS_BYTES + result.bytes;
    /* The bytes of a step in each role. The last three add to the first. */
    double contributor =
        (voters + 1) * update.bytes + result.pieces * GET_BYTES;
    double aggregator =
        (members - 1) * update.pieces * ACK_BYTES - update.bytes;
    double proposer = aggregator + voters * (proposal.bytes + delivery);
    double voter = aggregator + VOTE_BYTES + (proposal.pieces - 1) * GET_BYTES;
    double mean = contributor + (proposer + voters * voter +
                                 (members - voters - 1) * delivery) /
                                    policy->fleet;
    /* In a rotation, a voter delivers at most one result to each member. */
    double uneven = members > voters + 1 ? voters * delivery : 0;

    return (struct step_traffic){
        mean, mean + uneven / policy->fleet,
        contributor + fmax(proposer, voter + ceil(members / voters) * delivery),
        contributor};
}

/* What an update and a result contain, and the payloads that follow them. */
struct step_contents {
    size_t change;
    size_t delta;
    double upload;
    double download;
};

static struct step_contents count_contents(const struct qres_training *training,
                                           size_t packed_size) {
    size_t count = qres_training_coefficients(training);
    unsigned bits = training->change_bits;
    bool has_groups = qres_training_has_groups(training);
    size_t upload = has_groups ? sizeof(uint64_t) * count : packed_size;

    if (qres_training_has_payloads(training)) {
        return (struct step_contents){
            PAYLOAD_ID_BYTES +
                (has_groups ? (QRES_METRICS_MAX + 3) * SLOT_BYTES : 0u),
            PAYLOAD_ID_BYTES, FETCH_BYTES + PAYLOAD_MARGIN * (double)upload,
            FETCH_BYTES + PAYLOAD_MARGIN * (double)packed_size};
    }
    return (struct step_contents){
        .change = has_groups ? sizeof(uint32_t) * (count + 2)
                             : QRES_CHANGE_SIZE(count, bits),
        .delta = QRES_CHANGE_SIZE(
            count, bits == QRES_EXACT_BITS ? bits : QRES_DELTA_BITS_FOR(bits))};
}

/*
 * The same for a chained policy (7), which also has a report per step. Trusting
 * members have no voters, so they all fetch the result from the proposer. Under
 * an extended policy (8), an update has room for all metrics, and a result
 * contains the `reported` ones. With masks, a report or vote carries an offer,
 * and an invitation lists the group of `group_size` and the mates' offers.
 */
static struct step_traffic
count_chained_messages(const struct qres_swarm_policy *policy,
                       const struct qres_training *training, size_t packed_size,
                       uint32_t members, uint32_t group_size,
                       uint32_t reported) {
    const struct step_contents sizes = count_contents(training, packed_size);
    size_t votes = (2u * training->faults + 1) * (4 + QRES_SIGNATURE_SIZE);
    bool is_extended = qres_policy_is_extended(policy);
    bool has_groups = qres_training_has_groups(training);
    double offer = has_groups ? OFFER_BYTES : 0;
    double invitation =
        has_groups ? group_size * (HOLDER_BYTES + offer) - offer : 0;
    struct transfer update = split(
        policy,
        (is_extended ? 11 : 10) + sizes.change +
            qres_policy_metrics(policy) * METRIC_BYTES + QRES_SIGNATURE_SIZE,
        CHAINED_HEAD + 4);
    struct transfer result = split(policy,
                                   (is_extended ? 30 : 25) + sizes.delta +
                                       reported * METRIC_BYTES + votes,
                                   CHAINED_HEAD + 13);
    double ranks = 3.0 * training->faults + 1;
    double seats = policy->fleet;
    double offers = ranks == 1 || update.pieces > 1 || sizes.upload != 0;
    double upload =
        update.bytes + sizes.upload + offers * CONTROL_BYTES + offer;
    double receipt = (update.pieces + 2 * offers) * CONTROL_BYTES + invitation;
    double delivery = CONTROL_BYTES + result.bytes + sizes.download;
    double ballots =
        ranks == 1
            ? (seats - 1) * 2 * CONTROL_BYTES
            : (ranks - 1) *
                  (split(policy, 36 + 8 * members, CHAINED_HEAD + 13).bytes +
                   VOTE_BYTES);
    double contributor = ranks * upload + result.pieces * CONTROL_BYTES;
    double aggregator = (members - 1) * receipt - upload;
    double mean =
        contributor +
        (ranks * aggregator + ballots + (members - 1) * delivery) / seats;
    double uneven = members > ranks ? (ranks - 1) * delivery : 0;
    /* Voters usually compute the model, and need not fetch it. */
    double spared = (ranks - 1) * sizes.download / seats;
    double served =
        ranks == 1 ? members - 1 : fmax(ranks - 1, ceil(members / (ranks - 1)));

    return (struct step_traffic){
        mean - spared, mean + uneven / seats,
        contributor + aggregator + ballots + served * delivery, contributor};
}

/*
 * Two nodes have one handshake in each epoch in which either is an aggregator.
 * A seat meets all members when it joins a committee. A rotation of more than
 * half an epoch can contain the handshakes of two epochs.
 */
static void add_handshakes(struct step_traffic *traffic, double seats,
                           double ranks, double members) {
    double unused = fmax(0, 1 - (QRES_EPOCH_ROUNDS + ranks - 1) / seats);
    double peers =
        (seats - 1) * (1 - unused * unused) + (members - seats) * (1 - unused);
    double epochs = fmin(2, fmax(1, 3 - QRES_EPOCH_ROUNDS / seats));
    double all = (members - 1) * REKEY_BYTES;

    traffic->mean += peers * REKEY_BYTES / QRES_EPOCH_ROUNDS;
    traffic->rotation += epochs * all / seats;
    traffic->busiest += all;
    traffic->unseated += seats * (1 - unused) * REKEY_BYTES / QRES_EPOCH_ROUNDS;
}

/* A round carries the proofs of two random audits, and may have many. */
static struct mask_traffic count_busy_round(struct mask_rules rules,
                                            uint32_t members) {
    double deviation =
        sqrt(rules.share * (256.0 - rules.share) / (2 * members));

    rules.share =
        (uint16_t)fmin(256, rules.share + BUSY_DEVIATIONS * deviation);
    return mask_traffic_estimate(&rules, members, LINK_HEADERS);
}

/* Groups differ in size by at most one, and their members take turns. */
static void add_masks(struct step_traffic *traffic, double seats,
                      const struct mask_rules *rules, uint32_t members) {
    uint32_t groups = (members + rules->most - 1) / rules->most;
    uint32_t smallest = members / groups;
    uint32_t largest = (members + groups - 1) / groups;
    struct mask_traffic usual =
        mask_traffic_estimate(rules, largest, LINK_HEADERS);
    struct mask_traffic busy = count_busy_round(*rules, largest);
    double member = (double)busy.member;
    double turn = (double)busy.aggregator - member;

    traffic->mean +=
        (double)((largest - 1) * usual.member + usual.aggregator) / largest;
    traffic->rotation += member + turn * ceil(seats / smallest) / seats;
    traffic->busiest += member + turn;
}

struct step_traffic traffic_per_step(const struct qres_swarm_policy *policy,
                                     const struct qres_training *training,
                                     const struct traffic_masks *masks,
                                     size_t packed_size, uint32_t members) {
    struct step_traffic traffic =
        qres_policy_is_chained(policy)
            ? count_chained_messages(policy, training, packed_size, members,
                                     masks->group_max,
                                     qres_policy_metrics(policy))
            : count_messages(policy, training, members);

    QRES_ASSERT(qres_policy_is_committee(policy) && members >= policy->fleet);
    if (qres_policy_is_extended(
            policy)) { /* only the peaks allow for metrics */
        traffic.mean = count_chained_messages(policy, training, packed_size,
                                              members, masks->group_max, 0)
                           .mean;
    }
    add_handshakes(&traffic, policy->fleet, 3.0 * training->faults + 1,
                   members);
    if (training->is_masked) {
        struct mask_rules rules = {.bound =
                                       CHANGE_LANES_NORM * CHANGE_LANES_NORM,
                                   .most = (uint8_t)masks->group_max,
                                   .dimension = training->coefficients,
                                   .share = masks->share,
                                   .clip = 1};

        if (rules.share == 0) {
            rules.proof_size =
                (uint16_t)norm_proof_size(rules.dimension, rules.bound);
        }
        add_masks(&traffic, policy->fleet, &rules, members);
    }
    traffic.rotation *= COMMITTEE_MARGIN;
    traffic.busiest *= COMMITTEE_MARGIN;
    return traffic;
}
