/*
 * certificate_file.h: node numbers, certificate files and revocations.
 *
 * Module: swarm/fleet. Requires libsodium.
 */
#ifndef QRES_HOST_CERTIFICATE_FILE_H
#define QRES_HOST_CERTIFICATE_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/link.h"

struct fault;

/* ==== Node number ========================================================= */

/*
 * The identity that all certificates of one node share. Spec:
 * spec/certificates.md 1.
 */

/*
 * Each renewal adds this to the serial. It is part of the protocol: it exceeds
 * 2^32 and is a multiple of 3 to 16, which preserves neighbourhood places.
 */
#define NODE_SERIAL_STRIDE QRES_SERIAL_STRIDE

static inline uint64_t node_number(uint64_t serial) {
    return serial % NODE_SERIAL_STRIDE;
}

/* ==== Certificate file (certificate_file.c) =============================== */

/*
 * Files of public certificates, and their validity. Spec: spec/certificates.md
 * 3.
 */

enum { CERTIFICATE_FILE_MAX = 4 };

/* Certificates of one node, with ascending serials and disjoint validity. */
struct certificate_file {
    struct qres_certificate list[CERTIFICATE_FILE_MAX];
    size_t count;
};

/* Returns 0, QRES_E_DATA or QRES_E_VERSION. Signatures are not verified. */
QRES_MUST_CHECK int certificate_file_parse(struct certificate_file *file,
                                           const uint8_t *bytes, size_t size);
/* The same, or QRES_E_FOUND or QRES_E_IO with errno. */
QRES_MUST_CHECK int certificate_file_read(struct certificate_file *file,
                                          const char *path);
/* Replaces the file atomically and durably. */
QRES_MUST_CHECK int certificate_file_write(const struct certificate_file *file,
                                           const char *path,
                                           struct fault *fault);

/* Inserts a certificate unless it is there. A full file drops its oldest. */
void certificate_file_add(struct certificate_file *file,
                          const struct qres_certificate *certificate);

/* The epoch at a time in microseconds since 1970; 0 before the swarm starts. */
uint64_t certificate_epoch(const struct qres_swarm_policy *policy,
                           uint64_t time_us);
/* When an epoch starts, in microseconds since 1970; at most the year 9999. */
uint64_t certificate_epoch_start_us(const struct qres_swarm_policy *policy,
                                    uint64_t epoch);

/* ==== Revocation file (revocation_file.c) ================================= */

/* Revocations as files, and a folder of them. Spec: spec/link.md 10. */

/* Writes one that all may read, whole and to the disk, or not at all. */
QRES_MUST_CHECK int
revocation_write(const char *path,
                 const uint8_t revocation[QRES_REVOCATION_SIZE],
                 struct fault *fault);

/*
 * Returns 0, or QRES_E_FOUND; QRES_E_IO with errno; QRES_E_DATA, QRES_E_VERSION
 * or QRES_E_CHECKSUM. Who signed it is not looked at.
 */
QRES_MUST_CHECK int revocation_read(const char *path,
                                    uint8_t revocation[QRES_REVOCATION_SIZE]);

bool revocation_is_from(const uint8_t revocation[QRES_REVOCATION_SIZE],
                        const uint8_t authority[QRES_KEY_SIZE]);

/*
 * Puts one into STATE/swarm/revoked, where all members of this machine find it
 * and keep what they hear. What root creates there gets the owner of
 * STATE/swarm, who has to read and extend it.
 */
QRES_MUST_CHECK int
revocation_keep(const char *state,
                const uint8_t revocation[QRES_REVOCATION_SIZE],
                struct fault *fault);

/* Gives all that are there, also those of other swarms. */
void revocation_each(const char *state,
                     void (*take)(void *context, const uint8_t *revocation),
                     void *context);

#endif
