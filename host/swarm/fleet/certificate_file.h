/*
 * certificate_file.h: files of public certificates, and their validity.
 *
 * Module: swarm/fleet. Spec: spec/certificates.md 3.
 */
#ifndef CERTIFICATE_FILE_H
#define CERTIFICATE_FILE_H

#include "fault.h"
#include "qres/credentials.h"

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

#endif
