/*
 * issuer.h: the certificate authority of a swarm, and its directory.
 *
 * Module: swarm/setup. Spec: spec/protocol.md 2, spec/join_file.md.
 */
#ifndef ISSUER_H
#define ISSUER_H

#include "fault.h"
#include "join_file.h"

enum { ISSUER_FOLDER_SIZE = 512, ISSUER_PATH_SIZE = ISSUER_FOLDER_SIZE + 64 };

struct issuer {
    char folder[ISSUER_FOLDER_SIZE];
    struct node_keys authority;
    struct join_file join; /* of the next node */
    struct qres_swarm_policy policy;
    uint8_t hardware[32]; /* sensor kind of the next node */
    int digits;           /* of node numbers in file names */
};

/* The path of a node's join file, or of authority.key for number 0. */
void issuer_path(const struct issuer *issuer, uint32_t number, char *out);

/* Creates the keys and the join file of a node. Results: join_file_write(). */
QRES_MUST_CHECK int issuer_write_join(struct issuer *issuer, uint32_t number);

#endif
