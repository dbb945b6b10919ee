/*
 * node_validity.h: expiry, renewal, revocation and ban of a running node.
 *
 * Module: recorder/node. Spec: spec/certificates.md. Requires libsodium.
 */
#ifndef QRESD_NODE_VALIDITY_H
#define QRESD_NODE_VALIDITY_H

#include "certificate_file.h"
#include "json_writer.h"

struct node_host;

struct node_validity {
    struct certificate_file renewals; /* verified */
    uint8_t seen[QRES_BLAKE3_SIZE];   /* hash of the file as last examined */
    uint64_t due_us;                  /* of the next node_validity_tend() */
    uint64_t warned_us;               /* last `expiring` event; or 0 */
    bool is_expired;
    bool is_banned;
    bool has_told_revoked;
};

/* Before the member starts: loads the renewals and selects a certificate. */
void node_validity_start(struct node_host *host);
/* Reads new renewals, switches certificates and raises events when due. */
void node_validity_tend(struct node_host *host, uint64_t now_us);

void node_validity_tell_revoked(struct node_host *host);
/* Records the ban of any node, so that it also covers that node's renewals. */
void node_validity_note_ban(struct node_host *host, uint64_t serial);
/* After the member has started: the same for the evidence that it restored. */
void node_validity_note_stored_bans(struct node_host *host);

/* False if the node is expired, revoked or banned. */
bool node_validity_can_publish(const struct node_host *host);
/* When its certificate and the renewals that follow without a gap expire. */
int64_t node_validity_expiry_s(const struct node_host *host);
/* Adds "certificate" to the open JSON object. */
void node_validity_write(const struct node_host *host, struct json *json);

#endif
