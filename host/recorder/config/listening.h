/*
 * listening.h: the listening sockets of a recorder.
 *
 * Module: recorder/config. They stay open while a recorder starts again: what
 * comes meanwhile waits in them, and nobody finds a port closed.
 */
#ifndef QRES_HOST_LISTENING_H
#define QRES_HOST_LISTENING_H

#include <uv.h>

struct net_endpoint;

/*
 * Both need a handle that is initialised, and return a code of libuv. PLACE is
 * "PORT", which listens on this machine only, or "ADDRESS:PORT".
 */
int listening_udp(uv_udp_t *udp, const char *place);
int listening_local(uv_pipe_t *pipe, const char *path);
/* Port 0 is any free port. Returns the socket, or -1 with errno. */
int listening_tcp(const struct net_endpoint *endpoint);
/* Where it is. */
int listening_port(int socket);

/* Before its handle, or itself, is closed: the next start has it. */
void listening_keep(const uv_handle_t *handle);
void listening_keep_socket(int socket);
/* The last call before execv(), and the first call after it. */
void listening_hand_on(void);
void listening_take_over(void);
/* Closes what the new settings did not ask for. */
void listening_settle(void);

#endif
