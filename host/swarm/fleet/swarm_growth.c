/*
 * swarm_growth.c: adds, replaces and renews the nodes of an existing swarm.
 *
 * Module: swarm/fleet. Spec: spec/certificates.md. Every certificate is in the
 * ledger before it is in any other file, so a crash can waste a serial but
 * cannot cause one to be used twice.
 */
#include "certificate_file.h"
#include "fault.h"
#include "swarm_fleet_private.h"
#include "swarm_founding.h"
#include "swarm_growth.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static uint64_t validity_us(const struct issuer *issuer,
                            const struct swarm_issuance *issuance) {
    return UINT64_C(1000000) * (issuance->validity_s != 0
                                    ? issuance->validity_s
                                    : issuer->ledger.validity_s);
}

bool swarm_node_is_active(const struct issuer *issuer, uint64_t number) {
    return issuer_successor(issuer, number) == 0 &&
           !issuer_is_revoked(issuer, number);
}

uint32_t swarm_active_nodes(const struct issuer *issuer) {
    uint32_t count = 0;

    for (size_t i = 0; i < issuer->issued.count; i++) {
        count += swarm_node_is_active(issuer, issuer->issued.items[i]);
    }
    return count;
}

static int issue_join_file(struct issuer *issuer, uint64_t serial,
                           uint32_t replaces, struct swarm_issuance *issuance,
                           struct fault *fault) {
    issuance->number = node_number(serial);
    issuer->expiry_us = issuance->now_us + validity_us(issuer, issuance);
    issuer_path(issuer, (uint32_t)issuance->number, issuance->path);
    if (issuer_certify(issuer, serial, replaces) != QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (issuer_save(issuer, fault) != QRES_OK) {
        return fault->result;
    }
    issuance->expires_us = certificate_epoch_start_us(
        &issuer->policy, issuer->join.certificate.last_epoch + 1);
    return join_file_write(&issuer->join, issuance->path) == QRES_OK
               ? QRES_OK
               : fault_system(fault, "cannot write the new join file");
}

static int check_number(uint64_t number, struct fault *fault) {
    return number <= UINT32_MAX
               ? QRES_OK
               : fault_set(fault, QRES_E_CANCEL,
                           "all node numbers are used; create a new swarm");
}

static int check_capacity(const struct issuer *issuer, uint32_t count,
                          struct fault *fault) {
    uint32_t active = swarm_active_nodes(issuer);

    if (qres_policy_is_committee(&issuer->policy) &&
        active + count > QRES_TRAINING_MEMBERS_MAX) {
        return fault_set(fault, QRES_E_CANCEL,
                         "this swarm has %" PRIu32 " of at most %d nodes, so "
                         "%" PRIu32 " more cannot be added; revoke unused "
                         "nodes first",
                         active, QRES_TRAINING_MEMBERS_MAX, count);
    }
    return QRES_OK;
}

/* ---- add ---------------------------------------------------------------- */

/* The first node of the most common kind, or 0 if all kinds differ. */
static uint64_t find_common_kind(const struct issuer *issuer) {
    const struct ledger *ledger = &issuer->ledger;
    uint64_t best = 0;
    size_t most = 0;

    for (size_t i = 0; i < ledger->entries.count; i++) {
        const struct qres_certificate *own =
            &ledger->entries.items[i].certificate;
        size_t alike = 0;

        if (own->serial != node_number(own->serial) ||
            ledger->entries.items[i].replaces != 0) {
            continue; /* its kind is counted with the original certificate */
        }
        for (size_t k = i; k < ledger->entries.count; k++) {
            const struct ledger_entry *other = &ledger->entries.items[k];

            alike += other->replaces == 0 &&
                     other->certificate.serial < NODE_SERIAL_STRIDE &&
                     memcmp(other->certificate.hardware, own->hardware,
                            sizeof own->hardware) == 0;
        }
        if (alike > most) {
            most = alike;
            best = own->serial;
        }
    }
    /* A single known certificate does not show that its kind is shared. */
    if (most <= 1 && swarm_policy_nodes(&issuer->policy) > 1 &&
        !issuer_has_unspecified_kind(issuer)) {
        return 0;
    }
    return best != 0 ? best
                     : node_number(ledger->entries.items[0].certificate.serial);
}

int swarm_plan_growth(const struct issuer *issuer, uint32_t count,
                      uint64_t like, uint64_t *model, struct fault *fault) {
    const struct qres_swarm_policy *policy = &issuer->policy;
    uint32_t active = swarm_active_nodes(issuer);

    if (issuer->join.column_count != 0) {
        return fault_set(fault, QRES_E_CANCEL,
                         "this neighbourhood has %" PRIu32 " fixed places; use "
                         "`qres swarm replace` to give one to a new device, or "
                         "create a larger neighbourhood",
                         policy->fleet);
    }
    if (qres_policy_length(policy) != 0 && active + count > policy->authors) {
        return fault_set(fault, QRES_E_CANCEL,
                         "this vector swarm has %" PRIu32 " nodes and averages "
                         "at most %u, so %" PRIu32 " more cannot be added; "
                         "revoke unused nodes, or create a larger swarm",
                         active, (unsigned)policy->authors, count);
    }
    RETURN_IF_ERROR(check_capacity(issuer, count, fault));
    if (like != 0 && ledger_newest(&issuer->ledger, like) == NULL) {
        return fault_set(fault, QRES_E_CANCEL,
                         "the sensor kind of node %" PRIu64 " is unknown; "
                         "check the number, or copy its join file into the "
                         "directory",
                         like);
    }
    *model = like != 0 ? like : find_common_kind(issuer);
    return QRES_OK;
}

/*
 * Release 0.3 kept no record of replacements. If join files have left such a
 * directory, so may those of replacements, and low numbers are unsafe.
 */
static uint64_t next_number(const struct issuer *issuer) {
    uint64_t next = issuer->issued.items[issuer->issued.count - 1] + 1;
    uint32_t nodes = swarm_policy_nodes(&issuer->policy);

    for (uint32_t i = 1; i <= nodes && next < SWARM_SAFE_NUMBER; i++) {
        if (ledger_newest(&issuer->ledger, i) == NULL) {
            return SWARM_SAFE_NUMBER;
        }
    }
    return next;
}

int swarm_add(struct issuer *issuer, uint64_t model,
              struct swarm_issuance *issuance, struct fault *fault) {
    const struct ledger_entry *like = ledger_newest(&issuer->ledger, model);
    uint64_t number = next_number(issuer);

    while (issuer_is_revoked(issuer, number)) { /* by `revoke --force` */
        number++;
    }
    issuer->has_seat = false;
    if (like != NULL) {
        memcpy(issuer->hardware, like->certificate.hardware,
               sizeof issuer->hardware);
    } else {
        node_keys_random(issuer->hardware, sizeof issuer->hardware);
    }
    return check_number(number, fault) != QRES_OK
               ? fault->result
               : issue_join_file(issuer, number, 0, issuance, fault);
}

/* ---- replace ------------------------------------------------------------ */

int swarm_replace(struct issuer *issuer, const struct qres_certificate *old,
                  bool is_forced, uint64_t *replaced,
                  struct swarm_issuance *issuance, struct fault *fault) {
    const struct ledger *ledger = &issuer->ledger;
    uint64_t last = node_number(old->serial);
    const struct ledger_entry *newest;
    uint64_t serial;

    if (memcmp(old->swarm, issuer->policy.swarm, sizeof old->swarm) != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "the join file and the authority.key beside it "
                         "belong to different swarms; run the command in "
                         "the directory that has the matching key");
    }
    while (issuer_successor(issuer, last) != 0) {
        last = issuer_successor(issuer, last);
    }
    if (last != node_number(old->serial) && !is_forced) {
        return fault_set(fault, QRES_E_EXISTS,
                         "already replaced by node %" PRIu64 "; use the join "
                         "file of that node, or add --force to replace it too",
                         last);
    }
    if (issuer_is_revoked(issuer, last)) { /* its place may have been filled */
        RETURN_IF_ERROR(check_capacity(issuer, 1, fault));
    }
    *replaced = last;
    serial = last;
    do {
        serial += swarm_policy_nodes(&issuer->policy);
    } while (issued_nodes_has(&issuer->issued, serial) ||
             issuer_is_revoked(issuer, serial));
    if (check_number(serial, fault) != QRES_OK) {
        return fault->result;
    }
    /* The greatest serial has the place, also if the old node was renewed. */
    newest = ledger_newest(ledger, last);
    if (issuer->join.column_count != 0 && newest != NULL) {
        serial += newest->certificate.serial - last;
    }
    /* Equal numbers modulo the fleet denote the same seat. */
    issuer->has_seat = (old->roles & QRES_ROLE_AGGREGATOR) != 0;
    memcpy(issuer->hardware, old->hardware, sizeof issuer->hardware);
    return issue_join_file(issuer, serial, (uint32_t)last, issuance, fault);
}

/* ---- renew -------------------------------------------------------------- */

int swarm_check_renewal(const struct issuer *issuer, uint64_t number,
                        struct fault *fault) {
    uint64_t successor = issuer_successor(issuer, number);

    if (issuer_is_revoked(issuer, number)) {
        return fault_set(fault, QRES_E_CANCEL,
                         "node %" PRIu64 " is revoked and cannot be renewed; "
                         "use `qres swarm add` or `qres swarm replace`",
                         number);
    }
    if (successor != 0) {
        return fault_set(fault, QRES_E_CANCEL,
                         "node %" PRIu64 " was replaced by node %" PRIu64
                         "; renew that node instead",
                         number, successor);
    }
    if (!issued_nodes_has(&issuer->issued, number)) {
        return fault_set(fault, QRES_E_CANCEL,
                         "no node %" PRIu64 " was issued; check the number",
                         number);
    }
    if (ledger_newest(&issuer->ledger, number) == NULL) {
        return fault_set(fault, QRES_E_CANCEL,
                         "the certificate of node %" PRIu64 " is not recorded; "
                         "copy STATE/swarm/*-%" PRIu64 "/certificate from that "
                         "node, and give its path instead of the number",
                         number, number);
    }
    return QRES_OK;
}

/* The validity starts where the previous one ends, so they never overlap. */
static int sign_renewal(struct issuer *issuer, struct qres_certificate *next,
                        const struct swarm_issuance *issuance,
                        struct fault *fault) {
    struct qres_signer signer = node_keys_signer(&issuer->authority);
    uint64_t from_us =
        certificate_epoch_start_us(&issuer->policy, next->last_epoch + 1);

    from_us = from_us > issuance->now_us ? from_us : issuance->now_us;
    next->serial += NODE_SERIAL_STRIDE;
    next->first_epoch = next->last_epoch + 1;
    next->last_epoch = certificate_epoch(
        &issuer->policy, from_us + validity_us(issuer, issuance) - 1);
    if (next->last_epoch < next->first_epoch) {
        return fault_set(fault, QRES_E_CANCEL, "the certificate never expires");
    }
    qres_certificate_sign(next, &signer);
    return ledger_add(&issuer->ledger, next, 0) == QRES_OK
               ? issuer_save(issuer, fault)
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

int swarm_renew(struct issuer *issuer, uint64_t number,
                struct swarm_issuance *issuance, bool *is_new,
                struct fault *fault) {
    const struct ledger *ledger = &issuer->ledger;
    struct certificate_file file = {.count = 0};
    struct qres_certificate last;

    if (swarm_check_renewal(issuer, number, fault) != QRES_OK) {
        return fault->result;
    }
    last = ledger_newest(ledger, number)->certificate;
    *is_new = last.first_epoch <=
              certificate_epoch(&issuer->policy, issuance->now_us);
    if (*is_new && sign_renewal(issuer, &last, issuance, fault) != QRES_OK) {
        return fault->result;
    }
    /* Earlier renewals are included: the node may have missed them. */
    for (size_t i = 0; i < ledger->entries.count; i++) {
        if (node_number(ledger->entries.items[i].certificate.serial) ==
            number) {
            certificate_file_add(&file, &ledger->entries.items[i].certificate);
        }
    }
    issuance->number = number;
    issuance->expires_us =
        certificate_epoch_start_us(&issuer->policy, last.last_epoch + 1);
    (void)snprintf(issuance->path, sizeof issuance->path,
                   "%s/node-%0*" PRIu64 ".cert", issuer->folder, issuer->digits,
                   number);
    return certificate_file_write(&file, issuance->path, fault);
}
