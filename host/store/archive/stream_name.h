/*
 * stream_name.h: maps the names that devices choose to names of streams.
 *
 * Module: store/archive. Spec: spec/series.md 5. A byte that a stream name
 * cannot have becomes %XX, as does a leading dot and the dot of a final .text
 * or .hours. No result is therefore a path or the name of an internal stream.
 * Three such names form a *qualified* name, MEASUREMENT@DATABASE@POLICY.
 */
#ifndef QRES_STREAM_NAME_H
#define QRES_STREAM_NAME_H

#include <stdbool.h>

#include "buffer.h"

#define STREAM_NAME_MAX  240 /* bytes after escaping */
#define STREAM_NAME_SIZE 256 /* with .hours and a NUL byte */

/* False if the name is empty or too long. */
bool stream_name_escape(struct qres_cell name, char out[STREAM_NAME_SIZE]);
/* Whether it is a valid name of a directory in STATE/archive. */
bool stream_name_is_stored(const char *stored);
/* Whether a stored name is that of STREAM.text or STREAM.hours. */
bool stream_name_is_internal(const char *stored);
/* The inverse of stream_name_escape(), with a NUL byte. Returns the size. */
size_t stream_name_unescape(const char *stored, char out[STREAM_NAME_SIZE]);
/* The same without the database and policy of a qualified name. */
size_t stream_name_measurement(const char *stored, char out[STREAM_NAME_SIZE]);
/* The stored name for what a user typed: itself if valid, else its escape. */
bool stream_name_resolve(const char *typed, char out[STREAM_NAME_SIZE]);
/* The most readable name that resolves to `stored`, such as Küche. */
void stream_name_show(const char *stored, char out[STREAM_NAME_SIZE]);
/*
 * The same for database_resolve_stream(): a measurement a@b@c keeps its @ signs
 * unless a stream of a database has that name.
 */
void stream_name_list(const char *state, const char *stored,
                      char out[STREAM_NAME_SIZE]);

#endif
