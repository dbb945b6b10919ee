/*
 * secret_file.h: small files with keys, tokens or passwords.
 *
 * Module: base/os. Spec: spec/recorder.md 9.3. A file is *exposed* if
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

/* The same, but accepts an exposed file. For files under secret_watch.h. */
QRES_MUST_CHECK int secret_file_read_watched(const char *path, uint8_t *bytes,
                                             size_t room, size_t *size);

/* False for a missing file. */
bool secret_file_is_exposed(const char *path);

/*
 * Describes an exposed file, with a command that repairs it and can be pasted.
 * Returns `out`. The macro's text fits a fault, and lasts until the block ends.
 */
const char *secret_file_advise(const char *path, char *out, size_t size);
#define SECRET_ADVICE_SIZE 200
#define SECRET_FILE_ADVICE(path)                                               \
    secret_file_advise(path, (char[SECRET_ADVICE_SIZE]){0}, SECRET_ADVICE_SIZE)

/*
 * Reduces the `size` bytes of a token file to their first line, without a byte
 * order mark or blanks, and terminates it. Returns its length, or 0 unless it
 * is printable ASCII without spaces. `text` has room for `size` + 1 bytes.
 */
size_t secret_token_extract(char *text, size_t size);

#endif
