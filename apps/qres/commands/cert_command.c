/*
 * cert_command.c: qres cert: revokes nodes and installs files.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "options.h"

#include "base_collections.h"
#include "cert_renew.h"
#include "certificate_file.h"
#include "issuer.h"
#include "member_disk.h"
#include "secret_file.h"
#include "state_paths.h"
#include "swarm_crypto.h"
#include "swarm_growth.h"

enum { PATH_SIZE = 4096 };

/* What it should have been is named by `wanted`. */
static enum exit_code complain(int result, const char *path,
                               const char *wanted) {
    struct fault fault = {0};

    if (result == QRES_E_STATE) {
        (void)fault_set(&fault, result, "%s", SECRET_FILE_ADVICE(path));
    } else if (result == QRES_E_IO || result == QRES_E_FOUND) {
        (void)fault_system(&fault, "cannot read");
    } else {
        (void)fault_set(&fault, result,
                        "corrupt, or not a %s; check the path, or restore the "
                        "file from a copy",
                        wanted);
    }
    return fault_say(&fault, path);
}

/* The number of a machine, as in the name of its join file; 0: it is none. */
static uint64_t read_serial(const char *text) {
    return strlen(text) <= 18 ? scalar_parse_count(text, UINT64_MAX) : 0;
}

/* A revocation is permanent, so a mistyped number is refused. */
static enum exit_code check_issued(const char *folder,
                                   const struct node_keys *keys,
                                   const char *const *numbers, size_t count) {
    enum exit_code code = EXIT_CODE_DONE;
    struct issued_nodes issued = {0};
    struct fault fault = {0};

    if (issued_nodes_read(&issued, folder, keys->sign_public, &fault) !=
        QRES_OK) {
        code = fault_say(&fault, folder);
    } else if (issued.count == 0) {
        say("%s: warning: cannot check the node numbers: the directory has "
            "neither a join file nor the list " ISSUED_NODES_NAME,
            folder);
    }
    for (size_t i = 0; code == EXIT_CODE_DONE && i < count; i++) {
        if (issued.count != 0 &&
            !issued_nodes_has(&issued, node_number(read_serial(numbers[i])))) {
            (void)fprintf(stderr,
                          "qres: %s: no node %s; the issued numbers are ",
                          folder, numbers[i]);
            issued_nodes_print(&issued, stderr);
            (void)fputs("; use --force to revoke it anyway\n", stderr);
            code = EXIT_CODE_NO;
        }
    }
    issued_nodes_free(&issued);
    return code;
}

static void warn_of_vacancy(const struct issuer *issuer,
                            const struct qres_certificate *revoked) {
    uint64_t number = node_number(revoked->serial);
    char mates[SWARM_MATES_TEXT_SIZE];
    char path[ISSUER_PATH_SIZE];

    if (issuer_successor(issuer, number) != 0) {
        return;
    }
    issuer_path(issuer, (uint32_t)number, path);
    swarm_format_mates(issuer, number, mates);
    if (mates[0] != '\0') {
        say("warning: without node %" PRIu64 ", the other members of its group "
            "(%s) stop training; give its place to another device with `qres "
            "swarm replace %s`",
            number, mates, path);
    }
    if ((revoked->roles & QRES_ROLE_AGGREGATOR) != 0) {
        say("warning: node %" PRIu64
            " now counts as an offline aggregator, of which a step tolerates "
            "%u; give its seat to another device with `qres swarm replace %s`",
            number, (unsigned)issuer->join.training.faults, path);
    }
}

/*
 * The revocation files may leave the directory, so the ledger records them too.
 * A directory without records can still revoke.
 */
static void record_revoked(const char *folder, const char *const *numbers,
                           size_t count) {
    struct issuer issuer = {0};
    struct fault fault = {0};
    int result = issuer_open(&issuer, folder, &fault);

    for (size_t i = 0; result == QRES_OK && i < count; i++) {
        struct ledger_entry *entry =
            ledger_newest(&issuer.ledger, node_number(read_serial(numbers[i])));

        if (entry != NULL) {
            entry->is_revoked = true;
            warn_of_vacancy(&issuer, &entry->certificate);
        }
    }
    if (result == QRES_OK) {
        result = ledger_write(&issuer.ledger, folder, &fault);
    }
    if (result != QRES_OK && result != QRES_E_FOUND) {
        say("%s: warning: the revocation is not recorded: %s; keep its file in "
            "the directory",
            folder, fault.reason);
    }
    issuer_close(&issuer);
}

static enum exit_code revoke(const char *folder, const char *const *numbers,
                             size_t count, const struct options *options) {
    enum exit_code code = EXIT_CODE_DONE;
    uint8_t revocation[QRES_REVOCATION_SIZE];
    struct node_keys keys;
    struct qres_signer authority = node_keys_signer(&keys);
    struct fault fault = {0};
    char path[PATH_SIZE];
    int result;

    for (size_t i = 0; i < count; i++) {
        if (read_serial(numbers[i]) == 0) {
            return say_usage(
                "cert", "invalid node number '%s': expected a positive integer",
                numbers[i]);
        }
    }
    (void)snprintf(path, sizeof path, "%s/authority.key", folder);
    result = node_keys_read(&keys, path);
    if (result != QRES_OK) {
        return complain(result, path, "certificate authority key");
    }
    if (!options->force) {
        code = check_issued(folder, &keys, numbers, count);
    }
    for (size_t i = 0; code == EXIT_CODE_DONE && i < count; i++) {
        uint64_t serial = read_serial(numbers[i]);

        qres_revocation_sign(revocation, serial, &authority);
        (void)snprintf(path, sizeof path, "%s/node-%02" PRIu64 ".revoked",
                       folder, serial);
        if (revocation_write(path, revocation, &fault) != QRES_OK) {
            code = fault_say(&fault, path);
        } else if (!options->quiet) {
            (void)printf(
                "wrote %s; install it on any node with `qres cert install`\n",
                path);
        }
    }
    if (code == EXIT_CODE_DONE) {
        record_revoked(folder, numbers, count);
    }
    node_keys_forget(&keys);
    return code;
}

/* ---- install ------------------------------------------------------------ */

struct installation {
    uint8_t revocation[QRES_REVOCATION_SIZE];
    struct member_search members;
    struct renewal_target renewal; /* used instead if its file is not empty */
    bool is_new;                   /* neither stored nor named before */
};

/* The other revocations that the members have to hold beside `own`. */
struct tally {
    const struct installation *own;
    size_t count;
    bool is_installed;
};

static void count_revocation(void *context, const uint8_t *revocation) {
    struct tally *tally = context;

    if (memcmp(revocation, tally->own->revocation, QRES_REVOCATION_SIZE) == 0) {
        tally->is_installed = true;
    } else {
        tally->count +=
            revocation_is_from(revocation, tally->own->members.authority);
    }
}

/* False if members cannot hold all[index] after those before it. */
static bool reserve(const char *state, struct installation *all, size_t index) {
    struct tally tally = {.own = &all[index]};

    revocation_each(state, count_revocation, &tally);
    for (size_t i = 0; i < index; i++) {
        if (all[i].is_new) {
            count_revocation(&tally, all[i].revocation);
        }
    }
    all[index].is_new = !tally.is_installed;
    return tally.is_installed || tally.count < QRES_REVOCATIONS_MAX;
}

/* Reads all[index], and checks that installing it has an effect. */
static enum exit_code prepare(const char *state, const char *file,
                              struct installation *all, size_t index) {
    struct installation *own = &all[index];
    int result = revocation_read(file, own->revocation);
    struct fault fault = {0};
    char copy[PATH_SIZE];

    if (result == QRES_E_DATA &&
        certificate_file_read(&own->renewal.file, file) == QRES_OK) {
        return renewal_prepare(state, file, &own->renewal);
    }
    if (result != QRES_OK) {
        return complain(result, file, "revocation or certificate file");
    }
    (void)snprintf(copy, sizeof copy, "%s", file);
    if (member_search(&own->members, state, own->revocation, dirname(copy),
                      &fault) != QRES_OK) {
        return fault_say(&fault, state);
    }
    if (own->members.matching + own->members.unknown == 0) {
        say("%s: not installed: %s %s; use --state with the state directory "
            "of a member of the swarm that issued it",
            file, state,
            own->members.foreign == 0
                ? "contains no swarm member"
                : "contains members of other swarms only");
        return EXIT_CODE_NO;
    }
    if (own->members.matching != 0 && !reserve(state, all, index)) {
        say("%s: not installed: the swarm has reached its limit of %d "
            "revocations; create a new one with `qres swarm init`",
            file, QRES_REVOCATIONS_MAX);
        return EXIT_CODE_NO;
    }
    return EXIT_CODE_DONE;
}

static void report(const char *state, const struct installation *done,
                   bool is_quiet) {
    uint64_t serial = qres_load64(done->revocation);

    if (done->members.matching == 0) {
        say("warning: the revocation of node %" PRIu64 " is stored but not "
            "verified: the member in %s has not run since release 0.3. Start "
            "it and check that `qres node status` lists the node as revoked; "
            "if not, use another --state",
            serial, state);
    } else if (!done->members.is_running) {
        say("warning: the revocation of node %" PRIu64 " has no effect until "
            "the member in %s is started; to revoke now, use --state with the "
            "state directory of a running member",
            serial, state);
    } else if (!is_quiet) {
        (void)printf("node %" PRIu64
                     " is revoked; the node with the state directory %s "
                     "forwards the revocation to the swarm\n",
                     serial, state);
    }
}

/* Writes nothing unless every file passes the checks. */
static enum exit_code install(const char *state, const char *const *files,
                              size_t count, bool is_quiet) {
    struct installation *all = calloc(count, sizeof *all);
    enum exit_code code = EXIT_CODE_DONE;

    if (all == NULL) {
        say("out of memory");
        return EXIT_CODE_INTERNAL;
    }
    for (size_t i = 0; code == EXIT_CODE_DONE && i < count; i++) {
        code = prepare(state, files[i], all, i);
    }
    for (size_t i = 0; code == EXIT_CODE_DONE && i < count; i++) {
        struct fault fault = {0};

        if (all[i].renewal.file.count != 0) {
            code = renewal_install(&all[i].renewal, is_quiet);
        } else if (revocation_keep(state, all[i].revocation, &fault) !=
                   QRES_OK) {
            code = fault_say(&fault, state);
        } else {
            report(state, &all[i], is_quiet);
        }
    }
    free(all);
    return code;
}

enum exit_code run_cert(const struct options *options) {
    const char *const *words = options->operands;
    size_t count = options->operand_count;
    enum exit_code code;
    char *state;

    if (strcmp(words[0], "renew") == 0) {
        return run_cert_renew(options);
    }
    if (options->validity != NULL) {
        return say_usage("cert", "--validity applies only to renew; omit it");
    }
    if (strcmp(words[0], "revoke") == 0 && count >= 3) {
        return revoke(words[1], words + 2, count - 2, options);
    }
    if (strcmp(words[0], "install") != 0) {
        return say_usage("cert", "expected `revoke DIR NUMBER...`, `renew DIR "
                                 "[NUMBER...]` or `install FILE...`");
    }
    state = state_folder(options->state);
    if (state == NULL) {
        say("out of memory");
        return EXIT_CODE_INTERNAL;
    }
    code = install(state, words + 1, count - 1, options->quiet);
    free(state);
    return code;
}
