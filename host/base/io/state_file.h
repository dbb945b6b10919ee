/*
 * state_file.h: small state files, with or without checksums.
 *
 * Module: base/io.
 */
#ifndef QRES_HOST_STATE_FILE_H
#define QRES_HOST_STATE_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "base_platform.h"

struct fault;

/* ==== State file (state_file.c) =========================================== */

/*
 * Reads, replaces and locks the small files of a recorder. Missing directories
 * are created, and errors name the file.
 */

/* More than the system accepts, so a truncated path names no file. */
#define STATE_PATH_SIZE 4608
/* Formats a path, which is valid until the end of the enclosing block. */
#define STATE_PATH(...) state_path((char[STATE_PATH_SIZE]){0}, __VA_ARGS__)
char *state_path(char *out, const char *format, ...) PRINTF_LIKE(2, 3);

/*
 * Fills an empty buffer, and puts a NUL byte after its end. `data` stays NULL
 * after an error and if the file is missing, which is not an error.
 */
int state_file_read(const char *path, struct qres_buffer *text,
                    struct fault *fault);
/*
 * Terminates and returns the line at `*at` of such a buffer; NULL at the end.
 * `*at` exceeds the size afterwards if the line had no line feed.
 */
char *state_file_line(const struct qres_buffer *text, size_t *at);
/* Appends formatted text. Returns 0 or QRES_E_MEMORY. */
int state_file_print(struct qres_buffer *text, const char *format, ...)
    PRINTF_LIKE(2, 3);

/*
 * Durably writes after the first `kept_size` bytes. With 0, it replaces the
 * file atomically, and an error leaves either the old or the new one.
 */
int state_file_write(const char *path, uint64_t kept_size,
                     struct qres_cell bytes, struct fault *fault);
/*
 * Replaces a file that may be lost in a power failure, without a sync. A `mode`
 * other than 0 overrides the umask.
 */
int state_file_cache(const char *path, struct qres_cell bytes, unsigned mode,
                     struct fault *fault);
/* Durably creates an empty file, unless it exists. */
int state_file_mark(const char *path, struct fault *fault);
/* Durably renames a file within its directory. */
int state_file_rename(const char *from, const char *to, struct fault *fault);
/*
 * Creates and locks a file. Returns the descriptor or an error. If another
 * process has the lock, that is QRES_E_STATE with the reason `busy`; without a
 * reason, it waits.
 */
int state_file_lock(const char *path, const char *busy, struct fault *fault);

/* ==== Checked file (checked_file.c) ======================================= */

/* State files that end with a checksum. Spec: spec/database_catalog.md. */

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

/* ==== Checked lines (checked_lines.c) ===================================== */

/*
 * A state file whose lines have a checksum each. Spec: spec/damage.md 1. It
 * suits lists whose intact entries stay useful when others are damaged.
 */

/*
 * Appends the intact lines of a buffer from state_file_read(), which it
 * modifies. Returns 0, QRES_E_MEMORY, or QRES_E_CHECKSUM if it skipped any.
 */
int checked_lines_parse(const struct qres_buffer *text,
                        struct string_array *lines);
/* The same for a file, with its errors. A missing file has no lines. */
int checked_lines_read(const char *path, struct string_array *lines,
                       struct fault *fault);
/* Replaces the file atomically, or removes it if there are no lines. */
int checked_lines_write(const char *path, const struct string_array *lines,
                        bool is_durable, struct fault *fault);
/* Durably overwrites a longer file in place, which needs no free space. */
bool checked_lines_shrink(const char *path, const struct string_array *lines);

#endif
