/*
 * secret_file.h: small files with keys, tokens or passwords.
 *
 * Module: base/os. Spec: spec/recorder.md, "Secrets". A file is *exposed* if
 * users can access it who were not given it on purpose.
 */
#ifndef QRES_HOST_SECRET_FILE_H
#define QRES_HOST_SECRET_FILE_H

#include "fault.h"

/*
 * Writes a new file, whole or not at all. Returns 0, or QRES_E_EXISTS (nothing
 * is touched), QRES_E_IO with errno.
 */
QRES_MUST_CHECK int secret_file_write(const char *path, const uint8_t *bytes,
                                      size_t size);

/*
 * Reads a file of at most `room` bytes. Returns 0, or QRES_E_FOUND; QRES_E_IO
 * with errno; QRES_E_STATE (it is exposed); QRES_E_DATA (it is longer).
 */
QRES_MUST_CHECK int secret_file_read(const char *path, uint8_t *bytes,
                                     size_t room, size_t *size);

/* Whether anyone but its owner and this user can access an existing file. */
bool secret_file_is_exposed(const char *path);

#endif
