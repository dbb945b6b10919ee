/*
 * swarm_growth.c: issues join files for a swarm that already exists.
 *
 * Module: swarm/setup. Spec: spec/protocol.md 2.
 */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "issued_nodes.h"
#include "issuer.h"
#include "swarm_founding.h"

/* The authority of the swarm that `issuer->join` is of, from its folder. */
static int open_authority(struct issuer *issuer, struct fault *fault) {
    char path[ISSUER_PATH_SIZE];
    int result;

    issuer_path(issuer, 0, path);
    result = node_keys_read(&issuer->authority, path);
    if (result != QRES_OK) {
        return result == QRES_E_FOUND || result == QRES_E_IO
                   ? fault_system(fault, "cannot open authority.key in the "
                                         "directory of the join file")
                   : fault_set(fault, result,
                               result == QRES_E_STATE
                                   ? "other users can access authority.key; "
                                     "run chmod 600 on it"
                                   : "authority.key is corrupt; restore it "
                                     "from a backup, or create a new swarm "
                                     "with `qres swarm init`");
    }
    return memcmp(issuer->authority.sign_public, issuer->policy.authority,
                  QRES_KEY_SIZE) == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA,
                           "the join file and the authority.key beside it "
                           "belong to different swarms; run the command in "
                           "the directory that has the matching key");
}

int swarm_replace(const char *file, uint64_t *serial, struct fault *fault) {
    struct issuer issuer = {.digits = 2};
    const char *slash = strrchr(file, '/');
    int result;

    if (slash != NULL && (size_t)(slash - file) >= sizeof issuer.folder) {
        return fault_set(fault, QRES_E_RANGE, "the path is too long");
    }
    (void)snprintf(issuer.folder, sizeof issuer.folder, "%.*s",
                   slash == NULL ? 1 : (int)(slash - file),
                   slash == NULL ? "." : file);
    result = join_file_read(&issuer.join, &issuer.policy, file);
    if (result != QRES_OK) {
        return result == QRES_E_FOUND || result == QRES_E_IO
                   ? fault_system(fault, "cannot read")
                   : fault_set(fault, result,
                               result == QRES_E_STATE
                                   ? "other users can access this secret file; "
                                     "run chmod 600 on it"
                                   : "corrupt, or not a join file from `qres "
                                     "swarm init`");
    }
    result = open_authority(&issuer, fault);
    if (result == QRES_OK) {
        *serial =
            issuer.join.certificate.serial + swarm_policy_nodes(&issuer.policy);
        issuer.digits =
            swarm_founding_digits(swarm_policy_nodes(&issuer.policy));
        memcpy(issuer.hardware, issuer.join.certificate.hardware,
               sizeof issuer.hardware);
        /* Listed first: a crash must not leave a file that is not listed. */
        result =
            issued_nodes_record(issuer.folder, &issuer.policy, *serial, fault);
    }
    if (result == QRES_OK) {
        result = issuer_write_join(&issuer, (uint32_t)*serial);
        if (result != QRES_OK) {
            (void)fault_system(fault, "cannot write the new join file");
        }
    }
    node_keys_forget(&issuer.authority);
    sodium_memzero(&issuer.join, sizeof issuer.join);
    return result;
}
