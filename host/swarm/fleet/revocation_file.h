/*
 * revocation_file.h: revocations as files, and a folder of them.
 *
 * Module: swarm/fleet. Spec: spec/link.md 10.
 */
#ifndef REVOCATION_FILE_H
#define REVOCATION_FILE_H

#include "fault.h"
#include "qres/link.h"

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
