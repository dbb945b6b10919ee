/*
 * swarm_founding.c: writes all files of a new swarm, or none.
 *
 * Host room: member. They are made in a folder beside, which gets its name when
 * it is complete: a fleet with half of its files cannot be completed later.
 */
#include "swarm_founding.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "folder.h"
#include "issued_nodes.h"
#include "issuer.h"
#include "qres/neighbourhood.h"

int swarm_founding_digits(uint32_t nodes) {
    return nodes > 99 ? 3 : 2;
}

/*
 * All speak in each round, and what is two rounds old does not change any more:
 * an hour is long enough to spread, whatever the network loses.
 */
static void be_neighbours(const struct swarm_founding *founding,
                          struct qres_swarm_policy *policy) {
    policy->period_us =
        UINT64_C(1000000) *
        (founding->period_s != 0 ? founding->period_s : SWARM_HOUR_S);
    policy->start_us -= policy->start_us % QRES_HOUR_US;
    policy->speakers = (uint16_t)founding->nodes;
    policy->authors = (uint16_t)(founding->nodes < QRES_STATE_AUTHORS_MIN
                                     ? QRES_STATE_AUTHORS_MIN
                                     : founding->nodes);
    policy->history = 16;
    policy->ripening = 2;
    policy->dimension = (uint16_t)(founding->column_count *
                                   (policy->period_us < QRES_HOUR_US
                                        ? 1
                                        : policy->period_us / QRES_HOUR_US));
    policy->norm = 0;
}

static void set_options(const struct swarm_founding *founding,
                        struct qres_swarm_policy *policy) {
    static const uint32_t rules[] = {
        [SWARM_AGGREGATION_TRIMMED] = 0,
        [SWARM_AGGREGATION_CLIPPED] =
            QRES_POLICY_CLIPPED | QRES_POLICY_FRESHNESS,
        [SWARM_AGGREGATION_MEAN] = QRES_POLICY_MEAN | QRES_POLICY_FRESHNESS};

    if (founding->aggregation != SWARM_AGGREGATION_DEFAULT) {
        policy->reserved &=
            ~(QRES_POLICY_CLIPPED | QRES_POLICY_MEAN | QRES_POLICY_FRESHNESS);
        policy->reserved |= rules[founding->aggregation];
    }
    if (founding->no_freshness) {
        policy->reserved &= ~QRES_POLICY_FRESHNESS;
    }
    if (founding->short_storms) {
        policy->reserved |= QRES_POLICY_SHORT_STORMS;
    }
    if (founding->norm != 0) {
        policy->norm = founding->norm;
    }
}

/*
 * Slots ripen for as long as they take to spread at the losses of the network,
 * in 255ths: spec/protocol.md 6.1.
 */
int swarm_founding_policy(const struct swarm_founding *founding,
                          struct qres_swarm_policy *policy) {
    static const uint8_t losses[] = {128, 179, 230};

    qres_policy_init(policy);
    policy->start_us = founding->start_us;
    policy->period_us =
        UINT64_C(1000000) *
        (founding->period_s != 0 ? founding->period_s : SWARM_PERIOD_S);
    policy->fleet = founding->nodes;
    policy->ripening = qres_policy_ripening(losses[founding->network]);
    if (founding->column_count != 0) {
        be_neighbours(founding, policy);
        return qres_neighbourhood_size(policy) == 0 ? QRES_E_RANGE : QRES_OK;
    }
    if (founding->length != 0 &&
        qres_policy_set_vector(policy, founding->length) != QRES_OK) {
        return QRES_E_RANGE;
    }
    set_options(founding, policy);
    policy->reserved |= founding->is_forecast ? QRES_POLICY_FORECAST : 0;
    return QRES_OK;
}

static int found_policy(const struct swarm_founding *founding,
                        struct issuer *nursery) {
    struct qres_signer signer = node_keys_signer(&nursery->authority);
    struct qres_swarm_policy *policy = &nursery->policy;
    int result = swarm_founding_policy(founding, policy);

    if (result != QRES_OK) {
        return result;
    }
    memcpy(policy->authority, nursery->authority.sign_public, QRES_KEY_SIZE);
    return qres_policy_sign(policy, &signer, nursery->join.policy);
}

static int fill(const struct swarm_founding *founding, struct issuer *nursery) {
    char path[ISSUER_PATH_SIZE];
    uint32_t alike = 0;
    unsigned kind = 0;
    int result;

    issuer_path(nursery, 0, path);
    result = node_keys_make(&nursery->authority, path);
    if (result == QRES_OK) {
        result = found_policy(founding, nursery);
    }
    for (uint32_t i = 1; result == QRES_OK && i <= founding->nodes; i++) {
        if (alike == 0) { /* the first of its kind */
            node_keys_random(nursery->hardware, sizeof nursery->hardware);
            alike = founding->kinds[kind];
            kind += alike != 0;
        }
        alike -= alike != 0;
        result = issuer_write_join(nursery, i);
    }
    return result;
}

/* The whole folder gets its name, unless there is one of that name. */
static int give_name(struct issuer *nursery, const char *name) {
    struct stat status;

    if (lstat(name, &status) == 0) {
        errno = EEXIST;
        return QRES_E_EXISTS;
    }
    if (rename(nursery->folder, name) != 0) {
        return QRES_E_IO;
    }
    (void)snprintf(nursery->folder, sizeof nursery->folder, "%s", name);
    return folder_sync(name) == 0 ? QRES_OK : QRES_E_IO;
}

static void clear(const struct swarm_founding *founding,
                  const struct issuer *nursery) {
    char path[ISSUER_PATH_SIZE];

    for (uint32_t i = 0; i <= founding->nodes; i++) {
        issuer_path(nursery, i, path);
        (void)unlink(path);
    }
    (void)snprintf(path, sizeof path, "%s/" ISSUED_NODES_NAME, nursery->folder);
    (void)unlink(path);
    (void)rmdir(nursery->folder);
}

int swarm_found(const struct swarm_founding *founding, struct fault *fault) {
    struct issuer nursery = {.digits = swarm_founding_digits(founding->nodes)};
    int length = snprintf(nursery.folder, sizeof nursery.folder, "%s.XXXXXX",
                          founding->name);
    int result;

    if (length < 0 || (size_t)length >= sizeof nursery.folder ||
        mkdtemp(nursery.folder) == NULL) { /* for its owner only */
        return fault_system(fault, "cannot create the directory");
    }
    nursery.join.column_count = founding->column_count;
    memcpy(nursery.join.columns, founding->columns, sizeof founding->columns);
    nursery.join.contact_count = founding->contact_count;
    memcpy(nursery.join.contacts, founding->contacts,
           sizeof founding->contacts);
    memcpy(nursery.join.name, founding->name,
           strnlen(founding->name, JOIN_NAME_SIZE));
    result = fill(founding, &nursery);
    if (result == QRES_OK) {
        result = issued_nodes_record(nursery.folder, &nursery.policy,
                                     founding->nodes, fault);
    }
    if (result == QRES_OK) {
        result = give_name(&nursery, founding->name);
    }
    if (result != QRES_OK) {
        (void)fault_system(fault,
                           errno == EEXIST
                               ? "a new swarm requires an unused directory name"
                               : "cannot write the files of the swarm");
        clear(founding, &nursery);
    }
    node_keys_forget(&nursery.authority);
    sodium_memzero(&nursery.join, sizeof nursery.join);
    return result;
}
