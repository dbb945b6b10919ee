/*
 * checked_file.h: state files that end with a checksum.
 *
 * Module: base/io. Spec: spec/database_catalog.md.
 */
#ifndef QRES_CHECKED_FILE_H
#define QRES_CHECKED_FILE_H

#include "state_file.h"

/* Appends the checksum line. Returns 0 or QRES_E_MEMORY. */
int checked_file_seal(struct qres_buffer *text);
/* Removes the checksum line. False if it does not match. */
bool checked_file_unseal(struct qres_cell *text);

/*
 * As state_file_read(), but keeps only the payload after `magic`. A damaged
 * file yields QRES_E_DATA and leaves `fault` unchanged.
 */
int checked_file_read(const char *path, const char *magic,
                      struct qres_buffer *payload, struct fault *fault);
/* Replaces the file atomically and durably. */
int checked_file_write(const char *path, const char *magic,
                       struct qres_cell payload, struct fault *fault);

#endif
