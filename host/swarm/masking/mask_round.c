/*
 * mask_round.c: rosters and their groups.
 *
 * Module: swarm/masking. Spec: spec/masking.md 2.
 */
#include "swarm_masking_private.h"

#include <string.h>

#include "mask_round.h"
#include "swarm_privacy.h"
#include "swarm_proof.h"

static const uint8_t magic[4] = {'Q', 'R', 'M', '1'};

#define PERIOD_MIN UINT64_C(4000000) /* us: a second for each step */

enum { MEMBERS_MIN = 5, MOST_MIN = 9, SHARE_MAX = 256, PURPOSE_SIZE = 14 };

/* What the authority signs: the purpose, then the hash of a roster. */
static void name_roster(const uint8_t *bytes, size_t size,
                        uint8_t signed_bytes[PURPOSE_SIZE + MASK_HASH_SIZE]) {
    const struct qres_part part = {bytes, size - QRES_SIGNATURE_SIZE};

    memcpy(signed_bytes, MASK_SIGNED, PURPOSE_SIZE);
    mask_hash(MASK_HASH_ROSTER, &part, 1, signed_bytes + PURPOSE_SIZE,
              MASK_HASH_SIZE);
}

static bool is_noise_valid(const struct mask_rules *rules) {
    return !noise_is_shared(&rules->noise) ||
           (noise_rules_are_valid(&rules->noise) && rules->period_us != 0 &&
            (mask_sums_changes(rules) ||
             (rules->dimension <= NOISE_DIMENSION_MAX &&
              rules->noise.blocks == 0)));
}

/* Whether all messages fit, including a proof on demand. */
static bool is_size_valid(const struct mask_rules *rules) {
    size_t proof_size = norm_proof_size(rules->dimension, rules->bound);

    if (!mask_sums_changes(rules)) {
        return rules->dimension <= MASK_MODEL_DIMENSION_MAX &&
               rules->proof_size <= MASK_MODEL_PROOF_MAX;
    }
    return rules->dimension <= MASK_DIMENSION_MAX &&
           rules->proof_size <= MASK_PROOF_MAX && proof_size != 0 &&
           proof_size <= MASK_PROOF_MAX;
}

static int check_rules(const struct mask_rules *rules, unsigned count) {
    return rules->number != 0 && rules->most >= MOST_MIN &&
                   rules->most <= MASK_GROUP_MAX && rules->dimension != 0 &&
                   rules->bound != 0 && rules->bound <= MASK_BOUND_MAX &&
                   is_size_valid(rules) &&
                   (rules->period_us == 0 ? !mask_sums_changes(rules)
                                          : rules->period_us >= PERIOD_MIN) &&
                   (rules->share == 0 ||
                    (rules->share <= SHARE_MAX && rules->proof_size == 0 &&
                     rules->period_us != 0)) &&
                   count >= MEMBERS_MIN && is_noise_valid(rules)
               ? QRES_OK
               : QRES_E_RANGE;
}

/* What stands between the members and the signature. */
static size_t tail_size(unsigned version) {
    return (version >= 2 ? (size_t)MASK_ROSTER_TIME : 0) +
           (version >= 3 ? (size_t)MASK_ROSTER_SHARE : 0) +
           (version >= 4 ? (size_t)NOISE_RULES_SIZE : 0) +
           (version >= 5 ? (size_t)MASK_ROSTER_CHANGE : 0) +
           (version >= 6 ? (size_t)MASK_ROSTER_BLOCKS : 0);
}

static unsigned find_version(const struct mask_rules *rules) {
    if (mask_sums_changes(rules)) {
        return rules->noise.blocks != 0 ? 6 : 5;
    }
    if (noise_is_shared(&rules->noise)) {
        return 4;
    }
    return rules->share != 0 ? 3 : rules->period_us != 0 ? 2 : 1;
}

/* ---- writing ------------------------------------------------------------- */

size_t mask_roster_size(const struct mask_rules *rules, uint16_t count) {
    return MASK_ROSTER_SIZE(count) + tail_size(find_version(rules));
}

static void put_party(const struct mask_party *party, uint8_t *out) {
    qres_store64(out, party->serial);
    memcpy(out + 8, party->key, QRES_KEY_SIZE);
    memcpy(out + 40, party->sealing.bytes, POINT_SIZE);
}

/* Fisher and Yates. 64 bits for less than 2^16 places: nearly no bias. */
static void shuffle(uint8_t *entries, uint32_t count,
                    const uint8_t random[32]) {
    for (uint32_t i = count; i > 1; i--) {
        uint8_t number[4];
        const struct qres_part parts[] = {{random, 32}, {number, 4}};
        uint8_t draw[8];
        uint8_t held[MASK_ROSTER_ENTRY];
        uint8_t *last = entries + (size_t)(i - 1) * MASK_ROSTER_ENTRY;
        uint8_t *other = entries;

        qres_store32(number, i);
        mask_hash(MASK_HASH_SHUFFLE, parts, 2, draw, sizeof draw);
        other += (size_t)(qres_load64(draw) % i) * MASK_ROSTER_ENTRY;
        memcpy(held, last, sizeof held);
        memcpy(last, other, sizeof held);
        memcpy(other, held, sizeof held);
    }
}

int mask_roster_write(const struct mask_draft *draft, const uint8_t random[32],
                      const struct qres_signer *authority, uint8_t *out) {
    unsigned version = find_version(&draft->rules);
    size_t size = mask_roster_size(&draft->rules, draft->count);
    uint8_t *tail = out + size - QRES_SIGNATURE_SIZE - tail_size(version);
    uint8_t signed_bytes[PURPOSE_SIZE + MASK_HASH_SIZE];

    if (check_rules(&draft->rules, draft->count) != QRES_OK) {
        return QRES_E_RANGE;
    }
    memcpy(out, magic, sizeof magic);
    qres_store16(out + 4, (uint16_t)version);
    out[6] = draft->rules.most;
    out[7] = (uint8_t)(version < 5 ? draft->rules.dimension : 0);
    memcpy(out + 8, draft->swarm, QRES_SWARM_ID_SIZE);
    qres_store64(out + 40, draft->rules.number);
    qres_store64(out + 48, draft->rules.bound);
    qres_store16(out + 56, draft->rules.proof_size);
    qres_store16(out + 58, draft->count);
    for (unsigned i = 0; i < draft->count; i++) {
        put_party(&draft->parties[i],
                  out + MASK_ROSTER_HEAD + (size_t)i * MASK_ROSTER_ENTRY);
    }
    shuffle(out + MASK_ROSTER_HEAD, draft->count, random);
    if (version >= 2) {
        qres_store64(tail, draft->rules.period_us);
    }
    if (version >= 3) {
        qres_store16(tail + MASK_ROSTER_TIME, draft->rules.share);
    }
    if (version >= 4) {
        noise_rules_store(&draft->rules.noise,
                          tail + MASK_ROSTER_TIME + MASK_ROSTER_SHARE);
    }
    if (version >= 5) {
        qres_store16(tail + tail_size(4), draft->rules.dimension);
        qres_store32(tail + tail_size(4) + 2, draft->rules.clip);
    }
    if (version >= 6) {
        qres_store32(tail + tail_size(5), draft->rules.noise.blocks);
    }
    name_roster(out, size, signed_bytes);
    authority->sign(authority->context, signed_bytes, sizeof signed_bytes,
                    out + size - QRES_SIGNATURE_SIZE);
    return QRES_OK;
}

/* ---- reading ------------------------------------------------------------- */

static bool fits_lanes(const struct mask_roster *roster) {
    static const struct noise_rules none;
    const struct mask_rules *rules = &roster->rules;
    const struct change_lanes lanes =
        change_lanes_of(&rules->noise, rules->clip, rules->dimension,
                        roster->count / mask_roster_groups(roster));

    return rules->bound == (uint64_t)CHANGE_LANES_NORM * CHANGE_LANES_NORM &&
           (noise_is_shared(&rules->noise) ||
            noise_rules_equal(&rules->noise, &none)) &&
           change_lanes_fit(&lanes);
}

/* Whether the norm bound leaves room for the noise in the smallest group. */
static bool fits_noise(const struct mask_roster *roster,
                       const struct qres_swarm_policy *policy) {
    const struct mask_rules *rules = &roster->rules;
    const struct noise_group group = {
        noise_honest(roster->count / mask_roster_groups(roster)), policy->norm,
        rules->dimension};
    uint64_t norm;

    if (mask_sums_changes(rules)) {
        return fits_lanes(roster);
    }
    if (!noise_is_shared(&rules->noise)) {
        return true;
    }
    norm = noise_share_norm(&rules->noise, &group);
    return norm <= UINT32_MAX && norm * norm <= rules->bound;
}

static void read_tail(struct mask_rules *rules, unsigned version,
                      const uint8_t *tail) {
    if (version >= 2) {
        rules->period_us = qres_load64(tail);
    }
    if (version >= 3) {
        rules->share = qres_load16(tail + tail_size(2));
    }
    if (version >= 4) {
        rules->noise = noise_rules_load(tail + tail_size(3));
    }
    if (version >= 5) {
        rules->dimension = qres_load16(tail + tail_size(4));
        rules->clip = qres_load32(tail + tail_size(4) + 2);
    }
    if (version >= 6) {
        rules->noise.blocks = qres_load32(tail + tail_size(5));
    }
    if (rules->noise.blocks != 0) {
        rules->noise.sensitivity = change_lanes_sensitivity(
            rules->noise.bound, rules->dimension, rules->noise.blocks);
    }
}

int mask_roster_read(struct mask_roster *roster,
                     const struct qres_swarm_policy *policy,
                     const struct qres_signer *signer, const uint8_t *bytes,
                     size_t size) {
    uint8_t signed_bytes[PURPOSE_SIZE + MASK_HASH_SIZE];
    struct mask_roster own = {.entries = bytes + MASK_ROSTER_HEAD};
    unsigned version;

    if (size < MASK_ROSTER_SIZE(0) || memcmp(bytes, magic, sizeof magic) != 0 ||
        memcmp(bytes + 8, policy->swarm, QRES_SWARM_ID_SIZE) != 0) {
        return QRES_E_DATA;
    }
    version = qres_load16(bytes + 4);
    if (version < 1 || version > 6) {
        return QRES_E_VERSION;
    }
    own.binds_parent = (policy->reserved & QRES_POLICY_TRANSITIONS) != 0;
    own.rules.most = bytes[6];
    own.rules.dimension = bytes[7];
    own.rules.number = qres_load64(bytes + 40);
    own.rules.bound = qres_load64(bytes + 48);
    own.rules.proof_size = qres_load16(bytes + 56);
    own.count = qres_load16(bytes + 58);
    if (size != MASK_ROSTER_SIZE(own.count) + tail_size(version)) {
        return QRES_E_DATA;
    }
    read_tail(&own.rules, version,
              bytes + size - QRES_SIGNATURE_SIZE - tail_size(version));
    if ((version >= 5 && bytes[7] != 0) ||
        check_rules(&own.rules, own.count) != QRES_OK ||
        find_version(&own.rules) != version || !fits_noise(&own, policy)) {
        return QRES_E_RANGE;
    }
    name_roster(bytes, size, signed_bytes);
    if (signer->verify(signer->context, policy->authority, signed_bytes,
                       sizeof signed_bytes,
                       bytes + size - QRES_SIGNATURE_SIZE) != 1) {
        return QRES_E_CHECKSUM;
    }
    memcpy(own.hash, signed_bytes + PURPOSE_SIZE, MASK_HASH_SIZE);
    memcpy(own.swarm, policy->swarm, QRES_SWARM_ID_SIZE);
    *roster = own;
    return QRES_OK;
}

/* ---- groups -------------------------------------------------------------- */

uint16_t mask_roster_groups(const struct mask_roster *roster) {
    unsigned most = roster->rules.most;

    return (uint16_t)((roster->count + most - 1) / most);
}

/* The first entry of a group. */
static unsigned find_start(const struct mask_roster *roster, uint32_t group) {
    return group * roster->count / mask_roster_groups(roster);
}

int mask_roster_find(const struct mask_roster *roster, uint64_t serial,
                     uint8_t *position) {
    int group = 0;

    for (unsigned i = 0; i < roster->count; i++) {
        while (find_start(roster, (uint32_t)group + 1) <= i) {
            group++;
        }
        if (qres_load64(roster->entries + (size_t)i * MASK_ROSTER_ENTRY) ==
            serial) {
            *position = (uint8_t)(i - find_start(roster, (uint32_t)group));
            return group;
        }
    }
    return QRES_E_FOUND;
}

uint8_t mask_roster_group_size(const struct mask_roster *roster,
                               uint64_t serial) {
    uint8_t position;
    int group = mask_roster_find(roster, serial, &position);

    return group < 0 ? 0
                     : (uint8_t)(find_start(roster, (uint32_t)group + 1) -
                                 find_start(roster, (uint32_t)group));
}

/*
 * An aggregator can send each member a different manifest. It unmasks an honest
 * partner once h honest members have seen manifests without that partner. So if
 * a manifest may omit x of p partners, it can remove (p - c) x / h of the p - c
 * honest ones from the sum. Shared noise requires that h = t - c remain.
 */
unsigned mask_round_uploads_min(const struct mask_round *round,
                                unsigned partners) {
    unsigned honest = noise_honest(round->count);
    unsigned spare = partners - round->threshold;
    unsigned omitted = spare;

    QRES_ASSERT(partners >= round->threshold);
    while (noise_is_shared(&round->rules.noise) &&
           (honest + spare) * omitted / honest > spare) {
        omitted--;
    }
    return partners - omitted;
}

static void name_round(struct mask_round *round) {
    uint8_t numbers[6];
    const struct qres_part parts[] = {{round->roster, MASK_HASH_SIZE},
                                      {numbers, sizeof numbers},
                                      {round->parent, MASK_HASH_SIZE}};

    qres_store32(numbers, round->number);
    qres_store16(numbers + 4, round->group);
    mask_hash(MASK_HASH_ROUND, parts, 3, round->id, MASK_HASH_SIZE);
}

void mask_round_move(struct mask_round *round, uint32_t number) {
    QRES_ASSERT(round->count != 0);
    round->number = number;
    round->aggregator = (uint8_t)(number % round->count);
    name_round(round);
}

int mask_round_init(struct mask_round *round, const struct mask_roster *roster,
                    uint16_t group, uint32_t number,
                    const uint8_t parent[MASK_HASH_SIZE]) {
    const uint8_t *entry;
    unsigned start;

    if (group >= mask_roster_groups(roster)) {
        return QRES_E_RANGE;
    }
    memset(round, 0, sizeof *round);
    memcpy(round->parent, parent, MASK_HASH_SIZE);
    memcpy(round->roster, roster->hash, MASK_HASH_SIZE);
    memcpy(round->swarm, roster->swarm, QRES_SWARM_ID_SIZE);
    round->rules = roster->rules;
    round->binds_parent = roster->binds_parent;
    round->group = group;
    start = find_start(roster, group);
    round->count = (uint8_t)(find_start(roster, group + 1u) - start);
    round->threshold = (uint8_t)(2 * round->count / 3 + 1);
    entry = roster->entries + (size_t)start * MASK_ROSTER_ENTRY;
    for (unsigned i = 0; i < round->count; i++, entry += MASK_ROSTER_ENTRY) {
        struct mask_party *party = &round->parties[i];

        party->serial = qres_load64(entry);
        memcpy(party->key, entry + 8, QRES_KEY_SIZE);
        if (point_decode(&party->sealing, entry + 40) != QRES_OK) {
            return QRES_E_DATA;
        }
    }
    mask_round_move(round, number);
    return QRES_OK;
}
