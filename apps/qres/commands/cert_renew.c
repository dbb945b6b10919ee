/*
 * cert_renew.c: qres cert renew, and the installation of its files.
 *
 * Program: qres. Spec: spec/certificates.md.
 */
#include "swarm_actions.h"
#include "wall_clock.h"

#include "cert_renew.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "certificate_file.h"
#include "member_disk.h"
#include "swarm_growth.h"

static bool is_signed(const struct certificate_file *file,
                      const struct qres_swarm_policy *policy) {
    struct qres_signer verifier = node_keys_signer(NULL);

    for (size_t i = 0; i < file->count; i++) {
        if (!qres_certificate_check(&file->list[i], policy, &verifier)) {
            return false;
        }
    }
    return true;
}

/* An operand is a node number, or a certificate that the ledger may lack. */
static enum exit_code select_node(struct issuer *issuer, const char *operand,
                                  struct issued_nodes *selected) {
    size_t digits = strspn(operand, "0123456789");
    struct certificate_file file = {.count = 0};
    struct fault fault = {0};
    uint64_t number;

    if (digits != 0 && digits <= 18 && operand[digits] == '\0') {
        number = strtoull(operand, NULL, 10);
    } else if (certificate_file_read(&file, operand) != QRES_OK) {
        return say_usage("cert",
                         "invalid node '%s': expected a node number or a "
                         "readable certificate file",
                         operand);
    } else if (!is_signed(&file, &issuer->policy)) {
        say("%s: not a certificate of this swarm; check the path", operand);
        return EXIT_CODE_NO;
    } else {
        number = node_number(file.list[0].serial);
        issued_nodes_add(&issuer->issued, number, &fault);
    }
    for (size_t i = 0; i < file.count; i++) {
        if (issuer_import(issuer, &file.list[i]) != QRES_OK) {
            (void)fault_set(&fault, QRES_E_MEMORY, "out of memory");
        }
    }
    if (swarm_check_renewal(issuer, number, &fault) == QRES_OK) {
        issued_nodes_add(selected, number, &fault);
    }
    return fault.result == QRES_OK ? EXIT_CODE_DONE
                                   : say_issuer_fault(&fault, issuer->folder);
}

/* Selects the active nodes, and reports those that cannot be renewed. */
static enum exit_code select_all(const struct issuer *issuer,
                                 struct issued_nodes *selected) {
    enum exit_code code = EXIT_CODE_DONE;

    for (size_t i = 0; i < issuer->issued.count; i++) {
        uint64_t number = issuer->issued.items[i];
        struct fault fault = {0};

        if (!swarm_node_is_active(issuer, number)) {
            continue;
        }
        if (swarm_check_renewal(issuer, number, &fault) == QRES_OK) {
            issued_nodes_add(selected, number, &fault);
        }
        if (fault.result != QRES_OK) {
            code = say_issuer_fault(&fault, issuer->folder);
        }
    }
    return code;
}

static enum exit_code renew_node(struct issuer *issuer, uint64_t number,
                                 struct swarm_issuance *issuance,
                                 bool is_quiet) {
    struct fault fault = {0};
    bool is_new = false;
    char expiry[32];

    if (swarm_renew(issuer, number, issuance, &is_new, &fault) != QRES_OK) {
        return say_issuer_fault(&fault, issuer->folder);
    }
    (void)wall_clock_format((int64_t)(issuance->expires_us / 1000000),
                            WALL_CLOCK_MINUTE, expiry, sizeof expiry);
    if (!is_new) {
        say("warning: node %" PRIu64 " is already renewed until %s; it can be "
            "renewed again once that certificate is in use",
            number, expiry);
    }
    if (!is_quiet) {
        printf("wrote %s, valid until %s; install it on node %" PRIu64
               " with `qres cert install`\n",
               issuance->path, expiry, number);
    }
    return EXIT_CODE_DONE;
}

static enum exit_code renew_nodes(struct issuer *issuer,
                                  const struct options *options,
                                  struct swarm_issuance *issuance) {
    struct issued_nodes selected = {0};
    enum exit_code skipped = options->operand_count == 2
                                 ? select_all(issuer, &selected)
                                 : EXIT_CODE_DONE;
    enum exit_code code = EXIT_CODE_DONE;

    for (size_t i = 2; code == EXIT_CODE_DONE && i < options->operand_count;
         i++) {
        code = select_node(issuer, options->operands[i], &selected);
    }
    for (size_t i = 0; code == EXIT_CODE_DONE && i < selected.count; i++) {
        code = renew_node(issuer, selected.items[i], issuance, options->quiet);
    }
    issued_nodes_free(&selected);
    return code != EXIT_CODE_DONE ? code : skipped;
}

enum exit_code run_cert_renew(const struct options *options) {
    const char *folder = options->operands[1];
    struct swarm_issuance issuance = {.now_us = wall_clock_us()};
    enum exit_code code = read_validity("cert", options, &issuance.validity_s);
    struct issuer issuer = {0};
    struct fault fault = {0};

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    code = issuer_open(&issuer, folder, &fault) == QRES_OK
               ? renew_nodes(&issuer, options, &issuance)
               : say_issuer_fault(&fault, folder);
    issuer_close(&issuer);
    return code;
}

/* ---- install ------------------------------------------------------------ */

struct revocation_query {
    const struct qres_swarm_policy *policy;
    uint64_t number;
    bool is_revoked;
};

static void match_revocation(void *context, const uint8_t *revocation) {
    struct revocation_query *query = context;

    query->is_revoked |=
        node_number(qres_load64(revocation)) == query->number &&
        revocation_is_from(revocation, query->policy->authority);
}

enum exit_code renewal_prepare(const char *state, const char *name,
                               struct renewal_target *target) {
    const struct qres_certificate *last =
        &target->file.list[target->file.count - 1];
    struct qres_swarm_policy policy;
    struct revocation_query query = {&policy, node_number(last->serial), false};
    struct fault fault = {0};
    struct certificate_file own;
    char member[MEMBER_DIRECTORY_SIZE];

    memcpy(policy.swarm, last->swarm, sizeof policy.swarm);
    member_directory_name(&policy, last->serial, member);
    (void)snprintf(target->directory, sizeof target->directory, "%s/swarm/%s",
                   state, member);
    if (!member_policy_read(target->directory, &policy) ||
        member_certificate_read(target->directory, &own) != QRES_OK) {
        say("%s: not installed: %s has no readable state of node %" PRIu64
            " of that swarm; use --state with its state directory, after the "
            "node has run once with this release",
            name, state, query.number);
        return EXIT_CODE_NO;
    }
    if (!is_signed(&target->file, &policy)) {
        (void)fault_set(&fault, QRES_E_CHECKSUM,
                        "the signature is invalid; copy the file again");
        return fault_say(&fault, name);
    }
    /* Release 0.3 could issue one number twice, with different keys. */
    if (!qres_certificate_renews(last, &own.list[0])) {
        say("%s: not installed: it does not renew %s/certificate; use the file "
            "from `qres cert renew`, or get a new join file from `qres swarm "
            "replace`",
            name, target->directory);
        return EXIT_CODE_NO;
    }
    revocation_each(state, match_revocation, &query);
    if (query.is_revoked ||
        member_is_banned_before(target->directory, last->serial)) {
        say("%s: not installed: node %" PRIu64 " is %s; give the machine a new "
            "join file from `qres swarm replace`",
            name, query.number, query.is_revoked ? "revoked" : "banned");
        return EXIT_CODE_NO;
    }
    target->expires_us =
        certificate_epoch_start_us(&policy, last->last_epoch + 1);
    if (target->expires_us <= wall_clock_us()) {
        say("%s: not installed: the certificate has expired; check the clock, "
            "or run `qres cert renew` again",
            name);
        return EXIT_CODE_NO;
    }
    return EXIT_CODE_DONE;
}

enum exit_code renewal_install(const struct renewal_target *target,
                               bool is_quiet) {
    struct fault fault = {0};

    if (member_renewals_store(target->directory, &target->file, &fault) !=
        QRES_OK) {
        return fault_say(&fault, target->directory);
    }
    if (!is_quiet) {
        printf("node %" PRIu64 " is renewed until %s; no restart is needed\n",
               node_number(target->file.list[0].serial),
               UTC_TEXT((int64_t)(target->expires_us / 1000000), MINUTE));
    }
    return EXIT_CODE_DONE;
}
