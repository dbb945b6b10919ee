/*
 * status_socket.h: the Unix socket STATE/run/PID of a recorder.
 *
 * Module: base/os. A socket address holds about 100 bytes, so a longer path
 * is reached through a descriptor of its directory. A recorder that cannot
 * create its socket leaves a locked file with the reason in its place.
 */
#ifndef STATUS_SOCKET_H
#define STATUS_SOCKET_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Both return a new stream socket, or -1 with errno. Unless `may_block`, a full
 * backlog gives EAGAIN.
 */
int status_socket_bind(const char *path);
int status_socket_connect(const char *path, bool may_block);

/*
 * For STATE/run/PID, returns the allocated path STATE/run/.PID, or NULL.
 * A swarm node answers there without starting a census.
 */
char *status_socket_check_path(const char *path);

/*
 * Writes the file with the reason. Returns a descriptor that must stay open
 * while the recorder runs, or -1.
 */
int status_socket_write_failure(const char *path, const char *reason);
/* True if `path` is that file of a running recorder; `reason` is terminated. */
bool status_socket_read_failure(const char *path, char *reason, size_t size);

#endif
