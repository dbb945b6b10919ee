/*
 * http_tls.c: TLS for the HTTP server, through OpenSSL 3.
 *
 * Module: protocol/http.
 */
#include "fault.h"
#include "protocol_http_private.h"
#include "wall_clock.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "base_os.h"

#ifdef __APPLE__
#define st_ctim     st_ctimespec
#define TLS_LIBRARY "libssl.3.dylib"
#else
#define TLS_LIBRARY "libssl.so.3"
#endif

/* Forward secrecy and authenticated encryption, as TLS 1.3 always has. */
#define TLS_1_2_CIPHERS "ECDHE+AESGCM:ECDHE+CHACHA20"
#define TLS_RETRY_S     1.0 /* between attempts to load an invalid pair */

#define TLS_CALLS(CALL)                                                        \
    CALL(ASN1_TIME_to_tm)                                                      \
    CALL(ERR_clear_error)                                                      \
    CALL(ERR_get_error)                                                        \
    CALL(ERR_reason_error_string)                                              \
    CALL(OPENSSL_init_ssl)                                                     \
    CALL(SSL_CTX_check_private_key)                                            \
    CALL(SSL_CTX_ctrl)                                                         \
    CALL(SSL_CTX_free)                                                         \
    CALL(SSL_CTX_get0_certificate)                                             \
    CALL(SSL_CTX_new)                                                          \
    CALL(SSL_CTX_set_cipher_list)                                              \
    CALL(SSL_CTX_set_default_passwd_cb_userdata)                               \
    CALL(SSL_CTX_set_options)                                                  \
    CALL(SSL_CTX_use_PrivateKey_file)                                          \
    CALL(SSL_CTX_use_certificate_chain_file)                                   \
    CALL(SSL_free)                                                             \
    CALL(SSL_get_error)                                                        \
    CALL(SSL_new)                                                              \
    CALL(SSL_pending)                                                          \
    CALL(SSL_read_ex)                                                          \
    CALL(SSL_set_accept_state)                                                 \
    CALL(SSL_set_fd)                                                           \
    CALL(SSL_shutdown)                                                         \
    CALL(SSL_write_ex)                                                         \
    CALL(TLS_server_method)                                                    \
    CALL(X509_get0_notAfter)

#define TLS_POINTER(name) __typeof__(name) *(name);

struct openssl {
    TLS_CALLS(TLS_POINTER)
};

struct tls_server {
    struct tls_config config;
    struct openssl lib;
    SSL_CTX *context;     /* each session holds a reference to its own */
    struct stat files[2]; /* before the last attempt to load them */
    double retry_s;       /* monotonic; 0 if that attempt succeeded */
};

struct tls_session {
    const struct openssl *lib;
    SSL *ssl;
    int socket;
    enum { TLS_NEW, TLS_OPEN, TLS_CLOSING, TLS_CLOSED } state;
    bool must_write; /* before tls_receive() can continue */
};

/* ---- the certificate ---------------------------------------------------- */

#define TLS_FIND(name)                                                         \
    has_all &= shared_library_find(handle, #name, &lib->name);

/* The MQTT client's thread may use it until the exit, so it is never freed. */
static int load_openssl(struct openssl *lib, struct fault *fault) {
    void *handle = dlopen(TLS_LIBRARY, RTLD_NOW | RTLD_NODELETE);
    bool has_all = true;

    if (handle == NULL) {
        (void)fault_set(fault, QRES_E_FOUND,
                        "%.140s; install the package libssl3", dlerror());
        return QRES_E_FOUND;
    }
    TLS_CALLS(TLS_FIND)
    (void)dlclose(handle);
    return has_all && lib->OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL) == 1
               ? QRES_OK
               : fault_set(fault, QRES_E_FOUND,
                           TLS_LIBRARY " is incompatible; install OpenSSL 3");
}

static int refuse_pem(const struct openssl *lib, const char *path,
                      const char *expected, struct fault *fault) {
    unsigned long error = lib->ERR_get_error();
    const char *reason = lib->ERR_reason_error_string(error);

    return ERR_SYSTEM_ERROR(error)
               ? fault_set(fault, QRES_E_IO, "%s: cannot read: %s", path,
                           strerror(ERR_GET_REASON(error)))
               : fault_set(fault, QRES_E_DATA,
                           "%s: expected %s in PEM format (%s)", path, expected,
                           reason != NULL ? reason : "invalid");
}

static int fill_context(const struct tls_server *server, SSL_CTX *context,
                        struct fault *fault) {
    static char no_passphrase[1]; /* prevents a prompt on the terminal */
    const struct openssl *lib = &server->lib;
    const struct tls_config *config = &server->config;

    if (context == NULL ||
        lib->SSL_CTX_set_cipher_list(context, TLS_1_2_CIPHERS) != 1) {
        return fault_set(fault, QRES_E_STATE,
                         "cannot initialise OpenSSL; check its configuration");
    }
    /* HTTP itself detects a truncated request. */
    (void)lib->SSL_CTX_set_options(
        context, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION |
                     SSL_OP_NO_SSLv3 | SSL_OP_NO_TLSv1 | SSL_OP_NO_TLSv1_1);
    (void)lib->SSL_CTX_ctrl(context, SSL_CTRL_MODE,
                            SSL_MODE_ENABLE_PARTIAL_WRITE |
                                SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS,
                            NULL);
    /* Clients resume with tickets, which cost the server no memory. */
    (void)lib->SSL_CTX_ctrl(context, SSL_CTRL_SET_SESS_CACHE_MODE,
                            SSL_SESS_CACHE_OFF, NULL);
    lib->SSL_CTX_set_default_passwd_cb_userdata(context, no_passphrase);
    lib->ERR_clear_error();
    if (lib->SSL_CTX_use_certificate_chain_file(context, config->cert_file) !=
        1) {
        return refuse_pem(lib, config->cert_file, "a certificate", fault);
    }
    if (lib->SSL_CTX_use_PrivateKey_file(context, config->key_file,
                                         SSL_FILETYPE_PEM) != 1 ||
        lib->SSL_CTX_check_private_key(context) != 1) {
        return refuse_pem(lib, config->key_file,
                          "the certificate's unencrypted key", fault);
    }
    return QRES_OK;
}

static void log_certificate(const struct tls_server *server) {
    const struct openssl *lib = &server->lib;
    const X509 *certificate = lib->SSL_CTX_get0_certificate(server->context);
    struct tm end;

    if (server->config.log != NULL &&
        lib->ASN1_TIME_to_tm(lib->X509_get0_notAfter(certificate), &end) == 1) {
        server->config.log(
            "%s: loaded the TLS certificate, valid until %d-%02d-%02d",
            server->config.cert_file, end.tm_year + 1900, end.tm_mon + 1,
            end.tm_mday);
    }
}

static bool load_certificate(struct tls_server *server, struct fault *fault) {
    const struct openssl *lib = &server->lib;
    SSL_CTX *context = lib->SSL_CTX_new(lib->TLS_server_method());
    int result = fill_context(server, context, fault);

    lib->ERR_clear_error();
    if (result != QRES_OK) {
        lib->SSL_CTX_free(context);
        server->retry_s = monotonic_s() + TLS_RETRY_S;
        return false;
    }
    lib->SSL_CTX_free(server->context);
    server->context = context;
    server->retry_s = 0;
    log_certificate(server);
    return true;
}

/* Returns whether a file has changed. Like a reader, it follows links. */
static bool stat_pem_files(struct tls_server *server) {
    const char *paths[] = {server->config.cert_file, server->config.key_file};
    bool has_changed = false;

    for (unsigned i = 0; i < 2; i++) {
        struct stat *known = &server->files[i];
        struct stat status = {0};

        (void)stat(paths[i], &status);
        has_changed |= status.st_ino != known->st_ino ||
                       status.st_size != known->st_size ||
                       status.st_ctim.tv_sec != known->st_ctim.tv_sec ||
                       status.st_ctim.tv_nsec != known->st_ctim.tv_nsec;
        *known = status;
    }
    return has_changed;
}

static void refresh_certificate(struct tls_server *server) {
    bool has_changed = stat_pem_files(server);
    bool is_retry = server->retry_s > 0 && monotonic_s() >= server->retry_s;
    struct fault fault = {0};

    if ((has_changed || is_retry) && !load_certificate(server, &fault) &&
        has_changed && server->config.log != NULL) {
        server->config.log("warning: %s; keeping the previous TLS certificate",
                           fault.reason);
    }
}

struct tls_server *tls_server_open(const struct tls_config *config,
                                   struct fault *fault) {
    struct tls_server *server = calloc(1, sizeof *server);

    if (server == NULL) {
        (void)fault_memory(fault);
        return NULL;
    }
    server->config = *config;
    (void)stat_pem_files(server);
    if (load_openssl(&server->lib, fault) != QRES_OK ||
        !load_certificate(server, fault)) {
        free(server);
        return NULL;
    }
    return server;
}

void tls_server_free(struct tls_server *server) {
    if (server != NULL) {
        server->lib.SSL_CTX_free(server->context);
        free(server);
    }
}

/* ---- sessions ----------------------------------------------------------- */

struct tls_session *tls_session_open(struct tls_server *server, int socket) {
    const struct openssl *lib = &server->lib;
    struct tls_session *session = calloc(1, sizeof *session);

    if (session == NULL) {
        return NULL;
    }
    refresh_certificate(server);
    session->lib = lib;
    session->socket = socket;
    session->ssl = lib->SSL_new(server->context);
    if (session->ssl == NULL || lib->SSL_set_fd(session->ssl, socket) != 1) {
        tls_session_free(session);
        return NULL;
    }
    lib->SSL_set_accept_state(session->ssl);
    return session;
}

/* The MQTT client shares the thread's error queue, so it is left empty. */
static int take_tls_error(const struct tls_session *session) {
    int error = session->lib->SSL_get_error(session->ssl, -1);

    session->lib->ERR_clear_error();
    return error;
}

/* The status is 503, because writers drop their rows after any 4xx status. */
static void refuse_plain_http(struct tls_session *session) {
    static const char response[] =
        "HTTP/1.1 503 Service Unavailable\r\n"
        "Content-Type: text/plain\r\nConnection: close\r\n\r\n"
        "this port requires TLS; use https:// instead of http://\n";

    (void)send(session->socket, response, sizeof response - 1, MSG_NOSIGNAL);
    tls_shutdown(session, false);
}

static ssize_t decrypt_input(struct tls_session *session, void *bytes,
                             size_t size) {
    int error = SSL_ERROR_NONE;

    session->lib->ERR_clear_error();
    if (session->lib->SSL_read_ex(session->ssl, bytes, size, &size) != 1) {
        error = take_tls_error(session);
        size = 0;
    }
    session->must_write = error == SSL_ERROR_WANT_WRITE;
    if (error == SSL_ERROR_NONE || error == SSL_ERROR_ZERO_RETURN) {
        return (ssize_t)size;
    }
    errno =
        session->must_write || error == SSL_ERROR_WANT_READ ? EAGAIN : EPROTO;
    return -1;
}

ssize_t tls_receive(struct tls_session *session, void *bytes, size_t size) {
    ssize_t count;

    if (session->state == TLS_NEW) {
        unsigned char first;

        count = recv(session->socket, &first, 1, MSG_PEEK);
        if (count <= 0) {
            return count;
        }
        session->state = TLS_OPEN;
        if (first != SSL3_RT_HANDSHAKE) {
            refuse_plain_http(session);
        }
    }
    if (session->state == TLS_OPEN) {
        return decrypt_input(session, bytes, size);
    }
    if (session->state == TLS_CLOSING) {
        tls_shutdown(session, true);
    }
    count = recv(session->socket, bytes, size, 0);
    if (count > 0) {
        errno = EAGAIN;
        return -1;
    }
    return count;
}

ssize_t tls_send(struct tls_session *session, const void *bytes, size_t size) {
    size_t sent = 0;
    size_t piece;

    session->lib->ERR_clear_error();
    while (sent < size &&
           session->lib->SSL_write_ex(session->ssl, (const char *)bytes + sent,
                                      size - sent, &piece) == 1) {
        sent += piece;
    }
    if (sent < size && take_tls_error(session) != SSL_ERROR_WANT_WRITE) {
        errno = EPROTO;
        return -1;
    }
    return (ssize_t)sent;
}

void tls_shutdown(struct tls_session *session, bool is_complete) {
    session->lib->ERR_clear_error();
    session->must_write = is_complete &&
                          session->lib->SSL_shutdown(session->ssl) < 0 &&
                          take_tls_error(session) == SSL_ERROR_WANT_WRITE;
    session->state = session->must_write ? TLS_CLOSING : TLS_CLOSED;
    if (!session->must_write) {
        (void)shutdown(session->socket, SHUT_WR);
    }
}

enum tls_trigger tls_receive_trigger(const struct tls_session *session) {
    if (session == NULL) {
        return TLS_WHEN_READABLE;
    }
    if (session->must_write) {
        return TLS_WHEN_WRITABLE;
    }
    return session->state == TLS_OPEN &&
                   session->lib->SSL_pending(session->ssl) > 0
               ? TLS_AT_ONCE
               : TLS_WHEN_READABLE;
}

void tls_session_free(struct tls_session *session) {
    if (session != NULL) {
        session->lib->SSL_free(session->ssl);
        free(session);
    }
}
