/*
 * secret_file.h: small files that their owner alone can read.
 *
 * Module: swarm/crypto.
 */
#ifndef SECRET_FILE_H
#define SECRET_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "qres/base.h"

/*
 * Writes a new file, whole or not at all. Returns 0, or QRES_E_EXISTS (nothing
 * is touched), QRES_E_IO with errno.
 */
QRES_MUST_CHECK int secret_file_write(const char *path, const uint8_t *bytes,
                                      size_t size);

/*
 * Reads a file of at most `room` bytes. Returns 0, or QRES_E_FOUND; QRES_E_IO
 * with errno; QRES_E_STATE (others can read the file: it is no secret);
 * QRES_E_DATA (it is longer).
 */
QRES_MUST_CHECK int secret_file_read(const char *path, uint8_t *bytes,
                                     size_t room, size_t *size);

#endif
