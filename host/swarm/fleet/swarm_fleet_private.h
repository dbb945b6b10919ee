/*
 * swarm_fleet_private.h: declarations that only this module uses.
 *
 * Module: swarm/fleet.
 */
#ifndef QRES_HOST_SWARM_FLEET_PRIVATE_H
#define QRES_HOST_SWARM_FLEET_PRIVATE_H

#include <sys/socket.h>

#include "census.h"
#include "join_file.h"

struct fault;
struct issued_nodes;
struct issuer;
struct ledger;

/* ==== Link address (link_address.c) ======================================= */

/*
 * One that a datagram goes to; `is_ipv4` says of what kind the socket is.
 * Returns 0, or QRES_E_RANGE if it cannot send there.
 */
QRES_MUST_CHECK int link_address_give(const struct qres_address *address,
                                      int is_ipv4, struct sockaddr_storage *to);

/* ==== Join file (join_file.c) ============================================= */

/* Returns the size. */
size_t join_file_pack(const struct join_file *join,
                      uint8_t bytes[JOIN_FILE_SIZE_MAX]);
/* Parses a join file and verifies its signatures, but ignores its secret. */
QRES_MUST_CHECK int join_file_parse_public(struct join_file *join,
                                           struct qres_swarm_policy *policy,
                                           const uint8_t *bytes, size_t size);

/* Writes a new file; results as of secret_file_write(). */
QRES_MUST_CHECK int join_file_write(const struct join_file *join,
                                    const char *path);

/* ==== Authority ledger (authority_ledger.c) =============================== */

/*
 * Fills an empty ledger, which must be freed in any case. Returns 0,
 * QRES_E_DATA, QRES_E_VERSION, QRES_E_CHECKSUM or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int ledger_parse(struct ledger *ledger, const uint8_t *bytes,
                                 size_t size);
/* The same with `fault`; QRES_E_FOUND, without `fault`, if there is no file. */
QRES_MUST_CHECK int ledger_read(struct ledger *ledger, const char *directory,
                                struct fault *fault);

/* Does nothing if the serial is recorded. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int ledger_add(struct ledger *ledger,
                               const struct qres_certificate *certificate,
                               uint32_t replaces);
/* The number of the node that replaced this one, or 0. */
uint64_t ledger_successor(const struct ledger *ledger, uint64_t number);

/* ==== Issued nodes (issued_nodes.c) ======================================= */

/* Returns 0, or an error with `fault`; then the old list remains. */
QRES_MUST_CHECK int issued_nodes_write(const struct issued_nodes *nodes,
                                       const char *directory,
                                       struct fault *fault);

/* ==== Issuer (issuer.c) =================================================== */

#define ISSUER_VALIDITY_S UINT64_C(631152000) /* 20 years */

/* True if the swarm's nodes have the kind QRES_KIND_UNSPECIFIED. */
bool issuer_has_unspecified_kind(const struct issuer *issuer);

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

/* ==== Swarm budget (swarm_budget.c) ======================================= */

/* Counts whole seconds, then whole minutes, then whole hours. */
uint32_t swarm_next_period(uint32_t period_s);

/* ==== Traffic model (traffic_model.c) ===================================== */

/*
 * The fewest rounds in which five distinct members publish with at least that
 * probability, which is below 1. Returns 0 for fewer than five members.
 */
uint32_t traffic_rounds_to_quorum(const struct qres_swarm_policy *policy,
                                  uint32_t nodes, double probability);

/* ==== Census answer (census_answer.c) ===================================== */

enum {
    CENSUS_HEAD = 10,
    CENSUS_SIGNATURE = 52, /* where it begins in an answer */
    CENSUS_ANSWER = 116,
    CENSUS_CERTIFICATE = 186,
    CENSUS_LARGEST = CENSUS_ANSWER + CENSUS_CERTIFICATE
};

int census_answer_is_detail(const uint8_t *bytes);
/* Writes and signs CENSUS_ANSWER bytes. */
void census_detail_pack(const struct census_detail *detail, uint64_t name,
                        const struct qres_certificate *certificate,
                        const struct qres_signer *signer, uint8_t *out);
/* Returns 0, and leaves `detail` unchanged, unless `key` has signed it. */
int census_detail_open(struct census_detail *detail, uint64_t name,
                       const uint8_t swarm[QRES_SWARM_ID_SIZE],
                       const uint8_t key[QRES_KEY_SIZE],
                       const struct qres_signer *signer, const uint8_t *bytes);

/*
 * Bytes of the answer that begins here, by its flags; 0: it is cut short.
 */
size_t census_answer_size(const uint8_t *bytes, size_t size);
uint64_t census_answer_serial(const uint8_t *bytes);
int census_answer_has_certificate(const uint8_t *bytes);

/*
 * Writes and signs an answer to the question `name`.
 *
 *   certificate       in   of who signs
 *   with_certificate  in   1: it is told as well
 *   out               out  [CENSUS_LARGEST]
 *
 * Returns its size.
 */
size_t census_answer_pack(const struct census_answer *answer, uint64_t name,
                          const struct qres_certificate *certificate,
                          int with_certificate,
                          const struct qres_signer *signer, uint8_t *out);

/* The certificate behind an answer, which nobody has checked yet. */
QRES_MUST_CHECK int
census_answer_certificate(struct qres_certificate *certificate,
                          const uint8_t swarm[QRES_SWARM_ID_SIZE],
                          const uint8_t *bytes);

/* Whether `key` has signed this answer to `name`; then it is read. */
int census_answer_open(struct census_answer *answer, uint64_t name,
                       const uint8_t swarm[QRES_SWARM_ID_SIZE],
                       const uint8_t key[QRES_KEY_SIZE],
                       const struct qres_signer *signer, const uint8_t *bytes);

/* ==== Fleet view (fleet_view.c) =========================================== */

#define FLEET_SILENT_US UINT64_C(300000000)

/* ==== Census (census.c) =================================================== */

/* ---- between census.c and census_watch.c -------------------------------- */

/* A wait by the node's clock. */
static inline uint64_t census_span(const struct census *census, uint64_t us) {
    return us * (census->config->speed == 0 ? 1 : census->config->speed);
}

int census_watch_is_due(const struct census *census, uint64_t now_us);
int census_watch_needs_details(const struct census *census, uint64_t now_us);
/* A query is due. Without links, all members miss it. */
void census_watch_note(struct census *census, uint64_t now_us,
                       unsigned link_count);

#endif
