/*
 * state_paths.h: the state directory, and the names and paths of streams.
 *
 * Module: store/archive.
 */
#ifndef QRES_HOST_STATE_PATHS_H
#define QRES_HOST_STATE_PATHS_H

#include <stdbool.h>
#include <stddef.h>

#include "base_collections.h"

struct fault;

/* ==== State directory (state_folder.c) ==================================== */

/* Where a recorder keeps all it has. */

/*
 * `given`, or $QRES_STATE, or /var/lib/qres for root and else
 * ~/.local/state/qres; allocated. NULL without memory.
 */
char *state_folder(const char *given);
/* Durably creates it for its owner alone, unless it exists. */
int state_folder_create(const char *state, struct fault *fault);
/* Returns 0, or QRES_E_IO with the remedy if it is closed to this user. */
int state_folder_check_access(const char *state, struct fault *fault);

/* ==== Archive paths ======================================================= */

/* Where streams and their files are. */

/* STATE/archive/STREAM or STATE/archive/STREAM/NAME, allocated. */
char *archive_path(const char *state, const char *stream, const char *name);
/* Creates a directory and its parents, durably. `path` is restored. */
int archive_make_folder(char *path, struct fault *fault);

/* ==== Stream name (stream_name.c) ========================================= */

/*
 * Maps the names that devices choose to names of streams. Spec: spec/series.md
 * 5. A byte that a stream name cannot have becomes %XX, as does a leading dot
 * and the dot of a final .text or .hours. No result is therefore a path or the
 * name of an internal stream. Three such names form a *qualified* name,
 * MEASUREMENT@DATABASE@POLICY.
 */

#define STREAM_NAME_MAX  240 /* bytes after escaping */
#define STREAM_NAME_SIZE 256 /* with .hours and a NUL byte */
/* The history of alerts (spec/alerts.md 3.1). No measurement maps to it. */
#define ALERT_STREAM "@alerts"

/* False if the name is empty or too long. */
bool stream_name_escape(struct qres_cell name, char out[STREAM_NAME_SIZE]);
/* The same for the start of a string, which keeps the @ if it is qualified. */
bool stream_name_escape_typed(struct qres_cell name,
                              char out[STREAM_NAME_SIZE]);
/* Whether it is a valid name of a directory in STATE/archive. */
bool stream_name_is_stored(const char *stored);
/* Whether a stored name is that of STREAM.text or STREAM.hours. */
bool stream_name_is_internal(const char *stored);
/* Whether it is neither that nor ALERT_STREAM. */
bool stream_name_is_ordinary(const char *stored);
/* The inverse of stream_name_escape(), with a NUL byte. Returns the size. */
size_t stream_name_unescape(const char *stored, char out[STREAM_NAME_SIZE]);
/* The same without the database and policy of a qualified name. */
size_t stream_name_measurement(const char *stored, char out[STREAM_NAME_SIZE]);
/* The most readable name that resolves to `stored`, such as Küche. */
void stream_name_show(const char *stored, char out[STREAM_NAME_SIZE]);
/*
 * The same for database_resolve_stream(): a measurement a@b@c keeps its @ signs
 * unless a stream of a database has that name.
 */
void stream_name_list(const char *state, const char *stored,
                      char out[STREAM_NAME_SIZE]);

#endif
