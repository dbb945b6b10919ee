/*
 * state_file.h: reads, replaces and locks the small files of a recorder.
 *
 * Module: base/io. Missing directories are created, and errors name the file.
 */
#ifndef QRES_STATE_FILE_H
#define QRES_STATE_FILE_H

#include "buffer.h"
#include "fault.h"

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

#endif
