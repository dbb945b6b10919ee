/*
 * roster_founding.c: makes the roster of masked rounds from a swarm's folder.
 *
 * Module: swarm/fleet. Spec: spec/masking.md 2. A join file says which keys its
 * machine has. It may be taken away once that is in a roster: the next one has
 * the keys from there.
 */
#include "swarm_fleet_private.h"

#include <inttypes.h>
#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "certificate_file.h"
#include "directories.h"
#include "fault.h"
#include "issuer.h"
#include "mask_storage.h"
#include "output.h"
#include "secret_file.h"
#include "swarm_founding.h"
#include "swarm_proof.h"
#include "wall_clock.h"

enum { PATH_SIZE = 4096, PARTIES_MAX = 1998 /* machines, and replacements */ };

#define BOUND_MIN 0.0001 /* of a change: about 100 training units */

struct roster_census {
    const char *folder;
    struct node_keys authority;
    struct qres_swarm_policy policy;
    struct qres_training training;  /* zeroed unless it is a committee swarm */
    struct mask_roster_file before; /* the roster so far */
    struct mask_party *parties;
    uint16_t count;
    int has_policy;
};

static void path_in(const char *folder, const char *name, char *path) {
    (void)snprintf(path, PATH_SIZE, "%s/%s", folder, name);
}

static int is_listed(const struct roster_census *census, uint64_t serial) {
    for (unsigned i = 0; i < census->count; i++) {
        if (census->parties[i].serial == serial) {
            return 1;
        }
    }
    return 0;
}

static int is_revoked(const struct roster_census *census, uint64_t serial) {
    uint8_t revocation[QRES_REVOCATION_SIZE];
    char path[PATH_SIZE];
    char name[48];

    (void)snprintf(name, sizeof name, "node-%02" PRIu64 ".revoked", serial);
    path_in(census->folder, name, path);
    return revocation_read(path, revocation) == QRES_OK &&
           qres_load64(revocation) == serial;
}

static void add(struct roster_census *census, const struct mask_party *party) {
    if (census->count < PARTIES_MAX && !is_listed(census, party->serial) &&
        !is_revoked(census, party->serial)) {
        census->parties[census->count++] = *party;
    }
}

/* ---- join files ---------------------------------------------------------- */

static int take_join(struct roster_census *census, const char *path,
                     struct fault *fault) {
    struct qres_swarm_policy policy;
    struct mask_party party = {.serial = 0};
    struct join_file join;
    struct scalar secret;
    int result = join_file_read(&join, &policy, path);

    if (result == QRES_E_STATE) {
        return fault_set(fault, result, "%s", SECRET_FILE_ADVICE(path));
    }
    if (result != QRES_OK) {
        return fault_set(fault, result,
                         "cannot read the join file %s: it is unreadable or "
                         "corrupt; restore it or move it out of the directory",
                         strrchr(path, '/') + 1);
    }
    if (memcmp(policy.authority, census->authority.sign_public,
               QRES_KEY_SIZE) != 0) {
        result = fault_set(fault, QRES_E_DATA,
                           "%s belongs to a different swarm from "
                           "authority.key; move that join file elsewhere",
                           strrchr(path, '/') + 1);
    } else if (join.column_count != 0) {
        result = fault_set(
            fault, QRES_E_DATA,
            "this swarm was created with --neighbours and exchanges readings, "
            "not models, so it cannot use secure aggregation; run it without a "
            "roster and without --masked");
    } else if (qres_training_has_groups(&join.training)) {
        result =
            fault_set(fault, QRES_E_DATA,
                      "a swarm from `qres swarm create --masked` has fixed "
                      "groups and needs no roster; to change its members, "
                      "use `qres swarm add` or `qres swarm replace`");
    } else if (qres_policy_length(&policy) != 0 ||
               (qres_policy_is_committee(&policy) &&
                !join.training.is_masked)) {
        result = fault_set(fault, QRES_E_DATA,
                           "this vector swarm was created without secure "
                           "aggregation; create a new one with `qres swarm "
                           "init --masked`");
    } else {
        party.serial = join.certificate.serial;
        memcpy(party.key, join.certificate.key, QRES_KEY_SIZE);
        mask_sealing_derive(&secret, &party.sealing, join.secret);
        ristretto_wipe(&secret, sizeof secret);
        add(census, &party);
        census->policy = policy;
        census->training = join.training;
        census->has_policy = 1;
    }
    sodium_memzero(&join, sizeof join);
    return result;
}

static int take_joins(struct roster_census *census, struct fault *fault) {
    struct dir_list files;
    const char *name;
    int result = QRES_OK;

    if (!dir_list_open(&files, census->folder)) {
        return fault_system(fault, "cannot read the directory");
    }
    while (result == QRES_OK &&
           (name = dir_list_next_ending(&files, ".join")) != NULL) {
        char path[PATH_SIZE];

        path_in(census->folder, name, path);
        result = take_join(census, path, fault);
    }
    dir_list_close(&files);
    return result;
}

/* ---- the roster before --------------------------------------------------- */

static int take_before(struct roster_census *census, struct fault *fault) {
    struct qres_signer signer = node_keys_signer(&census->authority);
    struct fault own = {0};
    char path[PATH_SIZE];
    int result;

    path_in(census->folder, MASK_ROSTER_NAME, path);
    result =
        mask_roster_open(&census->before, path, &census->policy, &signer, &own);
    if (result == QRES_E_FOUND) {
        return QRES_OK;
    }
    if (result != QRES_OK) {
        return fault_set(fault, result,
                         MASK_ROSTER_NAME ": %s; replace it with this swarm's "
                                          "latest roster from one of its nodes",
                         own.reason);
    }
    for (unsigned i = 0; i < census->before.roster.count; i++) {
        const uint8_t *entry =
            census->before.roster.entries + (size_t)i * MASK_ROSTER_ENTRY;
        struct mask_party party = {.serial = qres_load64(entry)};

        memcpy(party.key, entry + 8, QRES_KEY_SIZE);
        memcpy(party.sealing.bytes, entry + 40, POINT_SIZE);
        add(census, &party);
    }
    return QRES_OK;
}

/* Without a ledger, node N + fleet is the replacement of node N. */
static int drop_replaced(struct roster_census *census, struct fault *fault) {
    struct ledger ledger = {0};
    int result = ledger_read(&ledger, census->folder, fault);
    uint32_t nodes = swarm_policy_nodes(&census->policy);
    uint16_t kept = 0;

    for (unsigned i = 0; i < census->count; i++) {
        struct mask_party party = census->parties[i];
        const struct ledger_entry *entry = ledger_newest(&ledger, party.serial);
        bool is_replaced =
            ledger_successor(&ledger, party.serial) != 0 ||
            (ledger_newest(&ledger, party.serial + nodes) == NULL &&
             is_listed(census, party.serial + nodes));

        if (!is_replaced && (entry == NULL || !entry->is_revoked)) {
            census->parties[kept++] = party;
        }
    }
    census->count = kept;
    ledger_free(&ledger);
    return result == QRES_E_FOUND ? QRES_OK : result;
}

/* ---- the next one -------------------------------------------------------- */

static int write_roster(const struct roster_census *census,
                        const struct mask_rules *rules, struct fault *fault) {
    size_t size = mask_roster_size(rules, census->count);
    const struct mask_draft draft = {*rules, census->policy.swarm,
                                     census->parties, census->count};
    struct node_keys authority = census->authority;
    struct qres_signer signer = node_keys_signer(&authority);
    uint8_t *bytes = malloc(size);
    struct output output;
    uint8_t random[32];
    char path[PATH_SIZE];
    int result;

    node_keys_random(random, sizeof random);
    result = bytes == NULL ? QRES_E_MEMORY
                           : mask_roster_write(&draft, random, &signer, bytes);
    node_keys_forget(&authority);
    if (result != QRES_OK) {
        free(bytes);
        return fault_set(fault, result, "cannot create the roster");
    }
    path_in(census->folder, MASK_ROSTER_NAME, path);
    result = output_open(&output, path, true, fault);
    if (result == QRES_OK) {
        result = output_write(&output, bytes, size, fault);
    }
    result = output_finish(&output, result, fault);
    free(bytes);
    return result;
}

/*
 * A roster is renewed for many reasons, and none of them may silently end the
 * noise: what the caller does not set is taken from the previous one.
 */
static struct privacy_terms
inherit_noise(const struct roster_census *census,
              const struct roster_founding *founding) {
    const struct noise_rules *before = &census->before.roster.rules.noise;
    struct privacy_terms terms = founding->noise;

    if (noise_is_shared(before) && !founding->removes_noise) {
        const struct privacy_terms old = noise_rules_terms(before, 0);

        terms.epsilon = terms.epsilon > 0 ? terms.epsilon : old.epsilon;
        terms.blocks = terms.blocks != 0 ? terms.blocks : old.blocks;
        terms.delta = terms.delta > 0 ? terms.delta : old.delta;
        terms.bound = terms.bound > 0 ? terms.bound : old.bound;
        if (terms.releases == 0 && (terms.blocks != 0) == (old.blocks != 0)) {
            terms.releases = old.releases;
        }
        terms.standing_s =
            terms.standing_s != 0 ? terms.standing_s : old.standing_s;
    }
    terms.dimension = census->policy.dimension;
    if (census->training.is_masked) {
        terms.dimension = census->training.coefficients;
        terms.standing_s = census->policy.period_us / 1000000;
        terms.bound = founding->noise.bound;
        /* A bound that suits exact sums does not suit noised ones. */
        if (!(terms.bound > 0) && terms.blocks == 0 &&
            noise_is_shared(before) == (terms.epsilon > 0)) {
            terms.bound = ldexp(census->before.roster.rules.clip,
                                -census->training.fraction_bits);
        }
    }
    return terms;
}

/* Larger groups need less noise per member. */
static uint8_t choose_most(const struct roster_census *census,
                           const struct roster_founding *founding,
                           bool has_noise) {
    const struct mask_rules *before = &census->before.roster.rules;

    if (founding->most != 0) {
        return founding->most;
    }
    if (!has_noise) {
        return before->clip != 0 ? before->most : ROSTER_GROUP;
    }
    return noise_is_shared(&before->noise) ? before->most : MASK_GROUP_MAX;
}

/* Adds shared noise to the rules, and raises their norm bound to fit it. */
static int add_noise(const struct roster_census *census,
                     struct mask_rules *rules, struct roster_summary *summary,
                     struct fault *fault) {
    struct privacy_terms *terms = &summary->fleet.terms;
    const struct noise_group group = {noise_honest(summary->least),
                                      census->policy.norm, rules->dimension};
    uint64_t norm = UINT64_MAX;

    if (!(terms->epsilon > 0)) {
        return terms->delta > 0 || terms->bound > 0 || terms->releases != 0 ||
                       terms->standing_s != 0
                   ? fault_set(fault, QRES_E_RANGE,
                               "--delta, --releases, --bound and --days apply "
                               "to shared noise; add --epsilon E or omit them")
                   : QRES_OK;
    }
    noise_terms_complete(terms);
    if (noise_rules_make(&rules->noise, terms) == QRES_OK) {
        norm = noise_share_norm(&rules->noise, &group);
    }
    if (norm > UINT32_MAX || norm * norm > MASK_BOUND_MAX) {
        return fault_set(fault, QRES_E_RANGE,
                         "the noise for epsilon %g, %u sums and bound %g is "
                         "out of range; raise --epsilon, lower --releases, or "
                         "choose a --bound nearer to 0.125",
                         terms->epsilon, terms->releases, terms->bound);
    }
    rules->bound = norm * norm;
    return QRES_OK;
}

/* An epsilon never changes its unit by inheritance. */
static int check_blocks(const struct roster_census *census,
                        const struct roster_founding *founding, uint32_t blocks,
                        struct fault *fault) {
    const struct privacy_terms *given = &founding->noise;

    if (blocks == 0) {
        return QRES_OK;
    }
    if (given->blocks == 0 && given->epsilon > 0) {
        return fault_set(fault, QRES_E_RANGE,
                         "this swarm's epsilon is per block; give "
                         "--privacy-blocks %u with --epsilon",
                         blocks);
    }
    if (given->bound > 0) {
        return fault_set(
            fault, QRES_E_RANGE,
            "this swarm clips sums to its --privacy-blocks, %u; omit --bound",
            blocks);
    }
    return privacy_blocks_check(
        blocks, census->training.is_masked ? &census->training : NULL, fault);
}

static int check_training(const struct roster_census *census,
                          const struct roster_founding *founding,
                          const struct privacy_terms *terms,
                          struct fault *fault) {
    if (census->before.bytes == NULL && !(terms->epsilon > 0) &&
        !founding->removes_noise) {
        return fault_set(
            fault, QRES_E_RANGE,
            MASK_ROSTER_NAME
            " is missing, so the swarm's noise is unknown; copy it here from a "
            "node, or pass --epsilon E or --epsilon off");
    }
    if (terms->dimension > CHANGE_LANES_MAX) {
        return fault_set(fault, QRES_E_RANGE,
                         "secure aggregation supports at most %d values, not "
                         "%u; use --model with --coefficients %d",
                         CHANGE_LANES_MAX, terms->dimension, CHANGE_LANES_MAX);
    }
    if (founding->period_s != 0 || founding->noise.standing_s != 0) {
        return fault_set(fault, QRES_E_RANGE,
                         "this swarm computes one sum per step; omit %s",
                         founding->period_s != 0 ? "--round" : "--days");
    }
    if (census->policy.period_us < UINT64_C(1000000) * ROSTER_PERIOD_MIN_S) {
        return fault_set(fault, QRES_E_RANGE,
                         "secure aggregation requires steps of at least %d s; "
                         "create the swarm with a longer --round",
                         ROSTER_PERIOD_MIN_S);
    }
    if (!(terms->epsilon > 0) && (terms->delta > 0 || terms->releases != 0)) {
        return fault_set(fault, QRES_E_RANGE,
                         "--delta and --releases apply to shared noise; add "
                         "--epsilon E or omit them");
    }
    return QRES_OK;
}

/* Adds the lanes of a committee swarm, and any shared noise, to the rules. */
static int add_lanes(const struct roster_census *census,
                     struct mask_rules *rules, struct roster_summary *summary,
                     struct fault *fault) {
    const struct qres_training *training = &census->training;
    struct privacy_terms *terms = &summary->fleet.terms;
    double unit = ldexp(1, -training->fraction_bits);
    double most = unit * training->norm;
    uint32_t threshold =
        noise_honest(summary->least) + noise_colluders(summary->least);

    if (threshold <= training->faults) {
        return fault_set(fault, QRES_E_RANGE,
                         "%u nodes must confirm a sum, but a group of %u "
                         "ensures only %u; raise --group or add nodes",
                         training->faults + 1u, summary->least, threshold);
    }
    if (terms->bound > most || (terms->bound > 0 && terms->bound < BOUND_MIN)) {
        return fault_set(fault, QRES_E_RANGE,
                         "invalid --bound value '%g': expected %g to the "
                         "swarm's norm limit, %g",
                         terms->bound, BOUND_MIN, most);
    }
    summary->fleet.is_training = true;
    privacy_complete_training(&summary->fleet);
    terms->bound = fmin(terms->bound, most);
    rules->clip = (uint32_t)ceil(terms->bound / unit);
    rules->dimension = training->coefficients;
    rules->period_us = census->policy.period_us;
    rules->bound = CHANGE_LANES_NORM * CHANGE_LANES_NORM;
    if (terms->epsilon > 0 &&
        change_lanes_rules(&rules->noise, terms, summary->least) != QRES_OK) {
        return fault_set(
            fault, QRES_E_RANGE,
            "the noise for %s and %u sums is out of "
            "range; raise --epsilon or lower --releases",
            privacy_describe(terms, privacy_fleet_honest(&summary->fleet)).text,
            terms->releases);
    }
    return QRES_OK;
}

/* A swarm's own limit is what an update may be long: words are cut to it. */
static int make(struct roster_census *census,
                const struct roster_founding *founding,
                struct roster_summary *summary, struct fault *fault) {
    const struct qres_swarm_policy *policy = &census->policy;
    uint64_t now_s = (uint64_t)wall_clock_s();
    uint64_t last = census->before.roster.rules.number;
    const struct privacy_terms terms = inherit_noise(census, founding);
    struct mask_rules rules = {
        .number = now_s > last ? now_s : last + 1,
        .bound = (uint64_t)policy->norm * policy->norm,
        .most = choose_most(census, founding, terms.epsilon > 0),
        .dimension = (uint8_t)policy->dimension,
        .period_us =
            UINT64_C(1000000) *
            (founding->period_s != 0 ? founding->period_s : ROSTER_PERIOD_S),
        .share = founding->share};
    int result;

    if (census->count < 5) {
        return fault_set(fault, QRES_E_RANGE,
                         "secure aggregation requires at least 5 nodes, but "
                         "there are only %u; the directory must contain a join "
                         "file for each node, and revoked nodes do not count",
                         census->count);
    }
    RETURN_IF_ERROR(check_blocks(census, founding, terms.blocks, fault));
    summary->binds_parent = (policy->reserved & QRES_POLICY_TRANSITIONS) != 0;
    summary->members = census->count;
    summary->groups = (uint16_t)((census->count + rules.most - 1) / rules.most);
    summary->least = census->count / summary->groups;
    summary->fleet = (struct privacy_fleet){
        .terms = terms,
        .nodes = census->count,
        .authors = policy->authors,
        .norm = (double)policy->norm / QRES_Q16_ONE,
        .group = rules.most < census->count ? rules.most : census->count};
    if (census->training.is_masked &&
        check_training(census, founding, &terms, fault) != QRES_OK) {
        return QRES_E_RANGE;
    }
    result = census->training.is_masked
                 ? add_lanes(census, &rules, summary, fault)
                 : add_noise(census, &rules, summary, fault);
    if (result != QRES_OK) {
        return result;
    }
    summary->period_s = (uint32_t)(rules.period_us / 1000000);
    if (rules.share == 0) {
        rules.proof_size =
            (uint16_t)norm_proof_size(rules.dimension, rules.bound);
    }
    return write_roster(census, &rules, fault);
}

int roster_found(const struct roster_founding *founding,
                 struct roster_summary *summary, struct fault *fault) {
    struct roster_census census = {.folder = founding->folder};
    char path[PATH_SIZE];
    int result;

    path_in(founding->folder, "authority.key", path);
    result = node_keys_read(&census.authority, path);
    if (result != QRES_OK) {
        return result == QRES_E_FOUND || result == QRES_E_IO
                   ? fault_system(fault,
                                  "cannot open authority.key, which `qres "
                                  "swarm init` writes beside the join files")
                   : fault_set(fault, result, "%s",
                               result == QRES_E_STATE
                                   ? SECRET_FILE_ADVICE(path)
                                   : "authority.key is corrupt; restore it "
                                     "from a backup, or create a new swarm "
                                     "with `qres swarm init`");
    }
    census.parties = calloc(PARTIES_MAX, sizeof *census.parties);
    result = census.parties == NULL
                 ? fault_set(fault, QRES_E_MEMORY, "out of memory")
                 : take_joins(&census, fault);
    if (result == QRES_OK && !census.has_policy) {
        result = fault_set(fault, QRES_E_FOUND,
                           "the directory contains no join file; copy the "
                           ".join files of the participating nodes into it");
    }
    if (result == QRES_OK) {
        result = take_before(&census, fault);
    }
    if (result == QRES_OK) {
        result = drop_replaced(&census, fault);
    }
    if (result == QRES_OK) {
        result = make(&census, founding, summary, fault);
    }
    mask_roster_close(&census.before);
    node_keys_forget(&census.authority);
    free(census.parties);
    return result;
}
