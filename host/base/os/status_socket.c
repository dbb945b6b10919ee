/*
 * status_socket.c: Unix sockets at paths of any length.
 *
 * Module: base/os.
 */
#include "base_os.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base_platform.h"

/* Keeps errno. */
static void close_quietly(int fd) {
    int error = errno;

    if (fd >= 0) {
        (void)close(fd);
    }
    errno = error;
}

/*
 * Fills in a short address for a long path. Returns the descriptor that the
 * address depends on, or -1 with errno.
 */
static int shorten(const char *path, struct sockaddr_un *address) {
    const char *slash = strrchr(path, '/');
    char *parent = slash == NULL ? NULL : strndup(path, (size_t)(slash - path));
    int fd;

    if (parent == NULL || access("/proc/self/fd", X_OK) != 0) {
        free(parent);
        errno = ENAMETOOLONG;
        return -1;
    }
    fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    free(parent);
    if (fd >= 0 && (size_t)snprintf(address->sun_path, sizeof address->sun_path,
                                    "/proc/self/fd/%d%s", fd,
                                    slash) >= sizeof address->sun_path) {
        (void)close(fd);
        errno = ENAMETOOLONG;
        return -1;
    }
    return fd;
}

static int open_socket(const char *path, bool is_server, bool may_block) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const struct sockaddr *name = (const struct sockaddr *)&address;
    int directory = -1;
    int fd;

    if (strlen(path) < sizeof address.sun_path) {
        memcpy(address.sun_path, path, strlen(path));
    } else {
        directory = shorten(path, &address);
        if (directory < 0) {
            return -1;
        }
    }
    fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (fd >= 0 && (fcntl(fd, F_SETFD, FD_CLOEXEC) != 0 ||
                    (!may_block && fcntl(fd, F_SETFL, O_NONBLOCK) != 0) ||
                    (is_server ? bind(fd, name, sizeof address)
                               : connect(fd, name, sizeof address)) != 0)) {
        close_quietly(fd);
        fd = -1;
    }
    close_quietly(directory);
    return fd;
}

int status_socket_bind(const char *path) {
    return open_socket(path, true, false);
}

int status_socket_connect(const char *path, bool may_block) {
    return open_socket(path, false, may_block);
}

char *status_socket_check_path(const char *path) {
    const char *slash = strrchr(path, '/');
    const char *name = slash == NULL ? path : slash + 1;
    size_t size = strlen(path) + 2;
    char *hidden = malloc(size);

    if (hidden != NULL) {
        (void)snprintf(hidden, size, "%.*s.%s", (int)(name - path), path, name);
    }
    return hidden;
}

int status_socket_write_failure(const char *path, const char *reason) {
    int fd;

    (void)unlink(path);
    fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd >= 0) {
        /* On a full disk the lock alone still shows that the recorder runs. */
        (void)dprintf(fd, "%s", reason);
        (void)platform_lock(fd, PLATFORM_LOCK_TRY_RECORD);
    }
    return fd;
}

bool status_socket_read_failure(const char *path, char *reason, size_t size) {
    struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    bool is_locked =
        fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    ssize_t got = is_locked ? read(fd, reason, size - 1) : 0;

    close_quietly(fd);
    if (got > 0) {
        reason[got] = '\0';
    } else {
        (void)snprintf(reason, size, "see its log");
    }
    return is_locked;
}
