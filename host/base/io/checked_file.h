/*
 * checked_file.h: binary state files with a magic number and a checksum.
 *
 * Module: base/io. Spec: spec/deletion.md 1.
 */
#ifndef QRES_CHECKED_FILE_H
#define QRES_CHECKED_FILE_H

#include "state_file.h"

/*
 * As state_file_read(), but keeps only the payload. A damaged file yields
 * QRES_E_DATA and leaves `fault` unchanged.
 */
int checked_file_read(const char *path, const char *magic,
                      struct qres_buffer *payload, struct fault *fault);
/* Replaces the file atomically and durably. */
int checked_file_write(const char *path, const char *magic,
                       struct qres_cell payload, struct fault *fault);

#endif
