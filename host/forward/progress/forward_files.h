/*
 * forward_files.h: the files in STATE/forward, and the default site.
 *
 * Module: forward/progress. Spec: spec/forwarding.md 4 and 5.
 */
#ifndef QRES_FORWARD_FILES_H
#define QRES_FORWARD_FILES_H

#include "forward_rows.h"

#define FORWARD_PATH_SIZE 4608 /* more than the system accepts */

/* STATE/forward/NAME or, with a URL, STATE/forward/TARGET/NAME. */
void forward_path(const char *state, const char *url, const char *name,
                  char out[FORWARD_PATH_SIZE]);
/*
 * Creates a lock file and its directory, and locks it. Returns the descriptor,
 * QRES_E_STATE if it does not wait and another process has it, or an I/O error.
 */
int forward_file_lock(const char *path, bool waits, struct fault *fault);
/* Fills an empty buffer. A missing file is empty. */
int forward_file_read(const char *path, struct qres_buffer *out,
                      struct fault *fault);
/* Durably writes after the first `kept_size` bytes; atomically if that is 0. */
int forward_file_write(const char *path, uint64_t kept_size,
                       struct qres_cell bytes, struct fault *fault);

/* A random number other than 0. Returns 0 or QRES_E_IO. */
int forward_random(uint64_t *number, struct fault *fault);
/*
 * The host name with a random suffix, which is chosen once and stored, because
 * gateways that were installed alike often share their host name.
 */
int forward_default_site(const char *state, char site[FORWARD_SITE_SIZE],
                         struct fault *fault);

#endif
