/*
 * issuer.c: signs certificates and keeps the records of an authority.
 *
 * Module: swarm/fleet. Spec: spec/certificates.md, spec/join_file.md.
 */
#include "swarm_fleet_private.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "certificate_file.h"
#include "directories.h"
#include "fault.h"
#include "issuer.h"
#include "secret_file.h"
#include "swarm_founding.h"

void issuer_path(const struct issuer *issuer, uint32_t number, char *out) {
    if (number == 0) {
        (void)snprintf(out, ISSUER_PATH_SIZE, "%s/authority.key",
                       issuer->folder);
    } else {
        (void)snprintf(out, ISSUER_PATH_SIZE, "%s/node-%0*u.join",
                       issuer->folder, issuer->digits, (unsigned)number);
    }
}

bool issuer_is_revoked(const struct issuer *issuer, uint64_t number) {
    const struct ledger_entry *entry = ledger_newest(&issuer->ledger, number);
    uint8_t revocation[QRES_REVOCATION_SIZE];
    char path[ISSUER_PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s/node-%02" PRIu64 ".revoked",
                   issuer->folder, number);
    return (entry != NULL && entry->is_revoked) ||
           (revocation_read(path, revocation) == QRES_OK &&
            qres_load64(revocation) == number);
}

bool issuer_has_unspecified_kind(const struct issuer *issuer) {
    static const char unspecified[sizeof issuer->hardware] =
        QRES_KIND_UNSPECIFIED;

    return memcmp(issuer->ledger.common.certificate.hardware, unspecified,
                  sizeof unspecified) == 0;
}

/*
 * The node that was replaced by one that the ledger lacks, or 0. Release 0.3
 * could only replace nodes, and did not create the unspecified kind.
 */
static uint32_t infer_replaced(const struct issuer *issuer, uint64_t number) {
    uint32_t nodes = swarm_policy_nodes(&issuer->ledger.policy);

    return number > nodes && !issuer_has_unspecified_kind(issuer) &&
                   ledger_newest(&issuer->ledger, number) == NULL
               ? (uint32_t)(number - nodes)
               : 0;
}

/* Places show replacements even in a ledger that was completed from files. */
static uint64_t find_next_holder(const struct ledger *ledger, uint64_t number) {
    const struct ledger_entry *own = ledger_newest(ledger, number);
    uint64_t next = 0;

    for (size_t i = 0; own != NULL && i < ledger->entries.count; i++) {
        const struct qres_certificate *other =
            &ledger->entries.items[i].certificate;
        uint64_t holder = node_number(other->serial);

        if (holder > number && (next == 0 || holder < next) &&
            memcmp(other->hardware, own->certificate.hardware,
                   sizeof other->hardware) == 0) {
            next = holder;
        }
    }
    return next;
}

uint64_t issuer_successor(const struct issuer *issuer, uint64_t number) {
    uint64_t recorded = ledger_successor(&issuer->ledger, number);
    uint64_t next = number + swarm_policy_nodes(&issuer->ledger.policy);

    if (qres_training_has_groups(&issuer->join.training)) {
        return find_next_holder(&issuer->ledger, number);
    }
    return recorded == 0 && issued_nodes_has(&issuer->issued, next) &&
                   infer_replaced(issuer, next) != 0
               ? next
               : recorded;
}

int issuer_import(struct issuer *issuer,
                  const struct qres_certificate *certificate) {
    /* A node without a seat does not replace a seat holder. */
    bool is_added = qres_policy_is_committee(&issuer->ledger.policy) &&
                    (certificate->roles & QRES_ROLE_AGGREGATOR) == 0;

    return ledger_add(
        &issuer->ledger, certificate,
        is_added ? 0
                 : infer_replaced(issuer, node_number(certificate->serial)));
}

int issuer_certify(struct issuer *issuer, uint64_t serial, uint32_t replaces) {
    struct qres_signer signer = node_keys_signer(&issuer->authority);
    struct qres_certificate *certificate = &issuer->join.certificate;
    struct node_keys keys;

    QRES_ASSERT(!qres_training_has_groups(&issuer->join.training) ||
                qres_group_read_place(issuer->hardware).size != 0);
    node_keys_random(issuer->join.secret, sizeof issuer->join.secret);
    node_keys_derive(&keys, issuer->join.secret);
    *certificate = (struct qres_certificate){
        .roles = issuer->has_seat ? QRES_ROLE_MEMBER | QRES_ROLE_AGGREGATOR
                                  : QRES_ROLE_MEMBER,
        .serial = serial,
        .last_epoch = certificate_epoch(&issuer->policy, issuer->expiry_us)};
    memcpy(certificate->swarm, issuer->policy.swarm, QRES_SWARM_ID_SIZE);
    memcpy(certificate->key, keys.sign_public, QRES_KEY_SIZE);
    memcpy(certificate->transport, keys.link_public, QRES_KEY_SIZE);
    memcpy(certificate->hardware, issuer->hardware,
           sizeof certificate->hardware);
    qres_certificate_sign(certificate, &signer);
    node_keys_forget(&keys);
    return ledger_add(&issuer->ledger, certificate, replaces);
}

int issuer_write_join(struct issuer *issuer, uint32_t number) {
    char path[ISSUER_PATH_SIZE];
    int result = issuer_certify(issuer, number, 0);

    issuer_path(issuer, number, path);
    return result != QRES_OK ? result : join_file_write(&issuer->join, path);
}

static int list_certified(struct issuer *issuer, struct fault *fault) {
    for (size_t i = 0; i < issuer->ledger.entries.count; i++) {
        issued_nodes_add(
            &issuer->issued,
            node_number(issuer->ledger.entries.items[i].certificate.serial),
            fault);
    }
    return fault->result;
}

int issuer_save(struct issuer *issuer, struct fault *fault) {
    issuer->ledger.common = issuer->join;
    sodium_memzero(issuer->ledger.common.secret, QRES_KEY_SIZE);
    if (list_certified(issuer, fault) != QRES_OK ||
        ledger_write(&issuer->ledger, issuer->folder, fault) != QRES_OK) {
        return fault->result;
    }
    return issued_nodes_write(&issuer->issued, issuer->folder, fault);
}

/* ---- open and close ----------------------------------------------------- */

static int open_authority(struct issuer *issuer, struct fault *fault) {
    char path[ISSUER_PATH_SIZE];
    int result;

    issuer_path(issuer, 0, path);
    result = node_keys_read(&issuer->authority, path);
    if (result == QRES_E_FOUND || result == QRES_E_IO) {
        return fault_system(fault, "cannot open authority.key, which `qres "
                                   "swarm init` writes beside the join files");
    }
    if (result != QRES_OK) {
        return fault_set(fault, result, "%s",
                         result == QRES_E_STATE
                             ? SECRET_FILE_ADVICE(path)
                             : "authority.key is corrupt; restore it from a "
                               "backup, or create a new swarm with `qres swarm "
                               "init`");
    }
    /* NFS locks only files that are open for writing. */
    issuer->lock = 1 + open(path, O_RDWR | O_CLOEXEC);
    if (issuer->lock == 0) {
        issuer->lock = 1 + open(path, O_RDONLY | O_CLOEXEC);
    }
    return issuer->lock != 0 &&
                   platform_lock(issuer->lock - 1, PLATFORM_LOCK_WAIT) == 0
               ? QRES_OK
               : fault_system(fault, "cannot lock authority.key");
}

struct import {
    struct issuer *issuer;
    int result;
};

static bool import_join(void *context, const struct qres_swarm_policy *policy,
                        const struct join_file *join) {
    struct import *import = context;
    struct ledger *ledger = &import->issuer->ledger;

    if (memcmp(policy->authority, import->issuer->authority.sign_public,
               QRES_KEY_SIZE) != 0) {
        return true;
    }
    if (ledger->entries.count == 0) {
        ledger->common = *join;
        sodium_memzero(ledger->common.secret, QRES_KEY_SIZE);
        ledger->policy = *policy;
        ledger->validity_s = ISSUER_VALIDITY_S;
    }
    import->result = issuer_import(import->issuer, &join->certificate);
    return import->result == QRES_OK;
}

static bool is_recorded(const struct ledger *ledger, uint64_t serial) {
    const struct ledger_entry *newest =
        ledger_newest(ledger, node_number(serial));

    return newest != NULL && newest->certificate.serial >= serial;
}

static int import_certificate_file(struct issuer *issuer, const char *name) {
    struct qres_signer verifier = node_keys_signer(NULL);
    struct certificate_file file;
    char path[ISSUER_FOLDER_SIZE + 258];
    int result = QRES_OK;

    (void)snprintf(path, sizeof path, "%s/%s", issuer->folder, name);
    if (certificate_file_read(&file, path) != QRES_OK) {
        return QRES_OK;
    }
    for (size_t i = 0; result == QRES_OK && i < file.count; i++) {
        if (!is_recorded(&issuer->ledger, file.list[i].serial) &&
            qres_certificate_check(&file.list[i], &issuer->ledger.policy,
                                   &verifier)) {
            result = issuer_import(issuer, &file.list[i]);
        }
    }
    return result;
}

/* A lost or outdated ledger would otherwise have their serials signed again. */
static int import_renewals(struct issuer *issuer, struct fault *fault) {
    struct dir_list files;
    const char *name;
    int result = QRES_OK;

    if (!dir_list_open(&files, issuer->folder)) {
        return fault_system(fault, "cannot list the renewed certificates");
    }
    while (result == QRES_OK &&
           (name = dir_list_next_ending(&files, ".cert")) != NULL) {
        result = import_certificate_file(issuer, name);
    }
    dir_list_close(&files);
    return result;
}

static int read_records(struct issuer *issuer, struct fault *fault) {
    struct ledger *ledger = &issuer->ledger;
    struct import import = {issuer, QRES_OK};
    int result = ledger_read(ledger, issuer->folder, fault);

    if (result != QRES_OK && result != QRES_E_FOUND) {
        return result;
    }
    if (result == QRES_OK &&
        memcmp(ledger->policy.authority, issuer->authority.sign_public,
               QRES_KEY_SIZE) != 0) {
        return fault_set(fault, QRES_E_DATA,
                         LEDGER_NAME " and authority.key belong to different "
                                     "swarms; restore the matching files");
    }
    join_file_each(issuer->folder, import_join, &import);
    if (import.result == QRES_OK && ledger->entries.count != 0) {
        import.result = import_renewals(issuer, fault);
    }
    if (import.result != QRES_OK) {
        return fault_set(fault, import.result, "out of memory");
    }
    if (ledger->entries.count == 0) {
        return fault_set(fault, QRES_E_FOUND,
                         "the directory has neither " LEDGER_NAME " nor a join "
                         "file that matches authority.key; copy any join file "
                         "of this swarm into it, with mode 600");
    }
    return issued_nodes_read(&issuer->issued, issuer->folder,
                             issuer->authority.sign_public, fault);
}

int issuer_open(struct issuer *issuer, const char *folder,
                struct fault *fault) {
    int result;

    if ((size_t)snprintf(issuer->folder, sizeof issuer->folder, "%s", folder) >=
        sizeof issuer->folder) {
        return fault_set(fault, QRES_E_RANGE, "the path is too long");
    }
    result = open_authority(issuer, fault);
    if (result == QRES_OK) {
        result = read_records(issuer, fault);
    }
    if (result != QRES_OK) {
        return result;
    }
    issuer->join = issuer->ledger.common;
    issuer->policy = issuer->ledger.policy;
    issuer->digits = swarm_founding_digits(swarm_policy_nodes(&issuer->policy));
    return list_certified(issuer, fault);
}

void issuer_close(struct issuer *issuer) {
    if (issuer->lock != 0) {
        (void)close(issuer->lock - 1);
    }
    ledger_free(&issuer->ledger);
    issued_nodes_free(&issuer->issued);
    sodium_memzero(issuer, sizeof *issuer);
}
