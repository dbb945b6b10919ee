/*
 * issuer.h: the certificate authority of a swarm, and its directory.
 *
 * Module: swarm/fleet. Spec: spec/certificates.md, spec/join_file.md.
 */
#ifndef ISSUER_H
#define ISSUER_H

#include "authority_ledger.h"
#include "issued_nodes.h"

enum { ISSUER_FOLDER_SIZE = 512, ISSUER_PATH_SIZE = ISSUER_FOLDER_SIZE + 64 };

#define ISSUER_VALIDITY_S UINT64_C(631152000) /* 20 years */

struct issuer {
    char folder[ISSUER_FOLDER_SIZE];
    struct node_keys authority;
    struct join_file join; /* of the next node */
    struct qres_swarm_policy policy;
    uint8_t hardware[32]; /* sensor kind of the next node */
    bool has_seat;        /* it is an aggregator of a committee swarm */
    uint64_t expiry_us;   /* its certificate is valid at least until then */
    int digits;           /* of node numbers in file names */
    struct ledger ledger;
    struct issued_nodes issued; /* also numbers without a known certificate */
    int lock;                   /* descriptor + 1, or 0 */
};

/*
 * Opens the directory of an existing swarm in a zeroed issuer, which must be
 * closed in any case. Waits until no other process has it open. Join files in
 * the directory complete the ledger, or take its place if there is none.
 */
QRES_MUST_CHECK int issuer_open(struct issuer *issuer, const char *folder,
                                struct fault *fault);
/* Erases the keys and frees the memory. */
void issuer_close(struct issuer *issuer);

/* The path of a node's join file, or of authority.key for number 0. */
void issuer_path(const struct issuer *issuer, uint32_t number, char *out);

/* True if the ledger or a file in the directory records a revocation. */
bool issuer_is_revoked(const struct issuer *issuer, uint64_t number);
/* The number of the node that replaced this one, also in release 0.3; or 0. */
uint64_t issuer_successor(const struct issuer *issuer, uint64_t number);
/* True if the swarm's nodes have the kind QRES_KIND_UNSPECIFIED. */
bool issuer_has_unspecified_kind(const struct issuer *issuer);

/*
 * Adds a verified certificate that was issued earlier to the ledger in memory.
 * Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int issuer_import(struct issuer *issuer,
                                  const struct qres_certificate *certificate);

/*
 * Creates the keys and the certificate of a node in `join`, and adds it to the
 * ledger in memory. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int issuer_certify(struct issuer *issuer, uint64_t serial,
                                   uint32_t replaces);
/* For a new swarm: certifies a node and writes its join file. */
QRES_MUST_CHECK int issuer_write_join(struct issuer *issuer, uint32_t number);
/* Makes the ledger and the list of issued numbers durable. */
QRES_MUST_CHECK int issuer_save(struct issuer *issuer, struct fault *fault);

#endif
