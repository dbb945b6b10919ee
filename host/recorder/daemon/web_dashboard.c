/*
 * web_dashboard.c: the pages of web/, from a folder.
 *
 * Module: recorder/daemon. Every file in the folder is for all who may ask;
 * links and names that begin with a point are not followed.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "own_program.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"

#define PATH_MOST 256

/* As in web/index.html; no other page may have this one in a frame. */
#define POLICY                                                                 \
    "Content-Security-Policy: default-src 'self'; script-src 'self' "          \
    "'wasm-unsafe-eval'; connect-src 'self' ws: wss:; img-src 'self' data:; "  \
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"

/* ---- the folder --------------------------------------------------------- */

/* Where it is installed, and in a build folder; from the program's folder. */
static const char *const places[] = {QRES_DASHBOARD, "share/qres/dashboard"};

static int open_folder(const char *path) {
    int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (folder >= 0 && faccessat(folder, "index.html", R_OK, 0) != 0) {
        (void)close(folder);
        return -1;
    }
    return folder;
}

int web_find_dashboard(const char *said) {
    char path[OWN_PROGRAM_SIZE + 64];
    char *end;
    int folder = -1;

    if (said != NULL) {
        return open_folder(said);
    }
    if (own_program(path) != 0 || (end = strrchr(path, '/')) == NULL) {
        return -1;
    }
    for (unsigned i = 0; i < 2 && folder < 0; i++) {
        (void)snprintf(end + 1, sizeof path - (size_t)(end + 1 - path), "%s",
                       places[i]);
        folder = open_folder(path);
    }
    return folder;
}

/* ---- files -------------------------------------------------------------- */

/* A file below the folder; -1: none that may be given. */
static int open_below(int folder, const char *path, size_t *size) {
    char name[PATH_MOST];
    struct stat about;
    int at = folder;
    int next;

    do {
        size_t length = strcspn(path, "/");
        bool is_last = path[length] == '\0';

        next = -1;
        if (length != 0 && length < sizeof name && path[0] != '.') {
            memcpy(name, path, length);
            name[length] = '\0';
            next = openat(at, name,
                          O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK |
                              (is_last ? 0 : O_DIRECTORY));
        }
        if (at != folder) {
            (void)close(at);
        }
        at = next;
        path += length + !is_last;
    } while (next >= 0 && path[0] != '\0');
    if (next >= 0 && (fstat(next, &about) != 0 || !S_ISREG(about.st_mode))) {
        (void)close(next);
        return -1;
    }
    *size = next < 0 ? 0 : (size_t)about.st_size;
    return next;
}

static const char *type_of(const char *path) {
    static const char *const types[][2] = {
        {".html", "text/html; charset=utf-8"},
        {".js", "text/javascript; charset=utf-8"},
        {".css", "text/css; charset=utf-8"},
        {".wasm", "application/wasm"},
        {".svg", "image/svg+xml"},
        {".png", "image/png"},
        {".json", HTTP_JSON},
        {".webmanifest", "application/manifest+json"},
        {".md", "text/plain; charset=utf-8"}};
    const char *end = strrchr(path, '.');

    for (unsigned i = 0; end != NULL && i < sizeof types / sizeof types[0];
         i++) {
        if (strcmp(types[i][0], end) == 0) {
            return types[i][1];
        }
    }
    return "application/octet-stream";
}

bool web_give_dashboard(const struct web *web,
                        const struct http_request *request,
                        struct http_exchange *exchange) {
    static const char assets[] = "assets/"; /* whose names change with them */
    const char *path = request->path + 1;
    char packed[PATH_MOST + 4];
    char headers[640];
    size_t size;
    int file = -1;
    bool is_packed;

    if (web->dashboard < 0 ||
        (request->method != HTTP_GET && request->method != HTTP_HEAD) ||
        strlen(path) >= PATH_MOST) {
        return false;
    }
    path = path[0] == '\0' ? "index.html" : path;
    if (request->takes_gzip) {
        (void)snprintf(packed, sizeof packed, "%s.gz", path);
        file = open_below(web->dashboard, packed, &size);
    }
    is_packed = file >= 0;
    file = is_packed ? file : open_below(web->dashboard, path, &size);
    if (file < 0) {
        return false;
    }
    (void)snprintf(headers, sizeof headers,
                   "%sCache-Control: %s\r\nVary: Accept-Encoding\r\n" POLICY,
                   is_packed ? "Content-Encoding: gzip\r\n" : "",
                   strncmp(path, assets, sizeof assets - 1) == 0
                       ? "private, max-age=31536000, immutable"
                       : "no-cache");
    http_give_file(exchange, file, size, type_of(path), headers);
    return true;
}
