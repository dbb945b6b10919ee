/*
 * authority_ledger.h: the record of all certificates that an authority signed.
 *
 * Module: swarm/fleet. Spec: spec/certificates.md 4. It contains no secret, and
 * lets the authority issue certificates after the join files have been moved.
 */
#ifndef AUTHORITY_LEDGER_H
#define AUTHORITY_LEDGER_H

#include "fault.h"
#include "join_file.h"
#include "typed_array.h"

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

/*
 * Fills an empty ledger, which must be freed in any case. Returns 0,
 * QRES_E_DATA, QRES_E_VERSION, QRES_E_CHECKSUM or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int ledger_parse(struct ledger *ledger, const uint8_t *bytes,
                                 size_t size);
/* The same with `fault`; QRES_E_FOUND, without `fault`, if there is no file. */
QRES_MUST_CHECK int ledger_read(struct ledger *ledger, const char *directory,
                                struct fault *fault);
/* Replaces the file atomically and durably. */
QRES_MUST_CHECK int ledger_write(const struct ledger *ledger,
                                 const char *directory, struct fault *fault);
void ledger_free(struct ledger *ledger);

/* Does nothing if the serial is recorded. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int ledger_add(struct ledger *ledger,
                               const struct qres_certificate *certificate,
                               uint32_t replaces);
/* A node's newest entry, or NULL. Valid until the next ledger_add(). */
struct ledger_entry *ledger_newest(const struct ledger *ledger,
                                   uint64_t number);
/* The number of the node that replaced this one, or 0. */
uint64_t ledger_successor(const struct ledger *ledger, uint64_t number);

#endif
