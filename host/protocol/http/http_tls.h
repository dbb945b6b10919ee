/*
 * http_tls.h: TLS for the HTTP server, through OpenSSL 3.
 *
 * Module: protocol/http. The library is loaded on demand, so that a server
 * without a certificate uses no memory for it. The program must ignore SIGPIPE.
 */
#ifndef QRES_HTTP_TLS_H
#define QRES_HTTP_TLS_H

#include <sys/types.h>

#include "fault.h"

struct tls_config {
    const char *cert_file; /* PEM: the certificate, then its issuers */
    const char *key_file;  /* PEM, unencrypted; may be the same file */
    void (*log)(const char *format, ...) PRINTF_LIKE(1, 2); /* or NULL */
};

struct tls_server;
struct tls_session;

/* Borrows the paths. Returns NULL after an error. */
struct tls_server *tls_server_open(const struct tls_config *config,
                                   struct fault *fault);
/* After all its sessions. Accepts NULL. */
void tls_server_free(struct tls_server *server);

/*
 * Starts a session on a non-blocking socket, which it borrows. It first reloads
 * the files if they have changed, and keeps the old pair while the new one is
 * invalid. Returns NULL without memory.
 */
struct tls_session *tls_session_open(struct tls_server *server, int socket);
/* Like recv(). It also performs the handshake. */
ssize_t tls_receive(struct tls_session *session, void *bytes, size_t size);
/* Like send(). The next call must begin with all bytes that were not sent. */
ssize_t tls_send(struct tls_session *session, const void *bytes, size_t size);
/*
 * Like shutdown(SHUT_WR); further input is discarded. Unless the output
 * `is_complete`, the client can detect a truncation.
 */
void tls_shutdown(struct tls_session *session, bool is_complete);

/* When to call tls_receive() next. */
enum tls_trigger { TLS_WHEN_READABLE, TLS_WHEN_WRITABLE, TLS_AT_ONCE };

/* Both accept NULL, for a connection without TLS. */
enum tls_trigger tls_receive_trigger(const struct tls_session *session);
void tls_session_free(struct tls_session *session);

#endif
