/*
 * issuer.h: the certificate authority of a swarm and its ledger.
 *
 * Module: swarm/fleet. Requires libsodium.
 */
#ifndef QRES_HOST_ISSUER_H
#define QRES_HOST_ISSUER_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base_collections.h"
#include "join_file.h"
#include "swarm_crypto.h"

struct fault;

/* ==== Authority ledger (authority_ledger.c) =============================== */

/*
 * The record of all certificates that an authority signed. Spec:
 * spec/certificates.md 4. It contains no secret, and lets the authority issue
 * certificates after the join files have been moved.
 */

#define LEDGER_NAME           ".ledger"
#define LEDGER_VALIDITY_MAX_S UINT64_C(3155760000) /* 100 years */

struct ledger_entry {
    struct qres_certificate certificate;
    uint32_t replaces; /* a node number, or 0 */
    bool is_revoked;
};

/* Zeroed is empty. */
struct ledger {
    struct join_file common; /* without a secret and a certificate */
    struct qres_swarm_policy policy;
    uint64_t validity_s; /* the default for new certificates */
    ARRAY(struct ledger_entry) entries;
};

/* Replaces the file atomically and durably. */
QRES_MUST_CHECK int ledger_write(const struct ledger *ledger,
                                 const char *directory, struct fault *fault);
void ledger_free(struct ledger *ledger);

/* A node's newest entry, or NULL. Valid until the next ledger_add(). */
struct ledger_entry *ledger_newest(const struct ledger *ledger,
                                   uint64_t number);

/* ==== Issued nodes (issued_nodes.c) ======================================= */

/*
 * The node numbers that an authority has issued. Join files leave the
 * authority's directory, so the file DIRECTORY/.issued lists their numbers, one
 * a line. Directories of release 0.3 lack that list; their join files are used
 * instead.
 */

#define ISSUED_NODES_NAME ".issued"

/* Serial numbers, ascending. */
ARRAY_STRUCT(issued_nodes, uint64_t);

/*
 * Collects the numbers in the list, and those that follow from the join files
 * that `authority` signed. Finding none is not an error. Returns 0, or an error
 * with `fault`; either way `nodes` must be freed.
 */
QRES_MUST_CHECK int issued_nodes_read(struct issued_nodes *nodes,
                                      const char *directory,
                                      const uint8_t authority[QRES_KEY_SIZE],
                                      struct fault *fault);

/* Sets `fault` if memory runs out. */
void issued_nodes_add(struct issued_nodes *nodes, uint64_t serial,
                      struct fault *fault);
bool issued_nodes_has(const struct issued_nodes *nodes, uint64_t serial);
/* As ranges: "1 to 8, 16". */
void issued_nodes_print(const struct issued_nodes *nodes, FILE *out);
void issued_nodes_free(struct issued_nodes *nodes);

/* ==== Issuer (issuer.c) =================================================== */

/*
 * The certificate authority of a swarm, and its directory. Spec:
 * spec/certificates.md, spec/join_file.md.
 */

enum { ISSUER_FOLDER_SIZE = 512, ISSUER_PATH_SIZE = ISSUER_FOLDER_SIZE + 64 };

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

/*
 * Adds a verified certificate that was issued earlier to the ledger in memory.
 * Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int issuer_import(struct issuer *issuer,
                                  const struct qres_certificate *certificate);

#endif
