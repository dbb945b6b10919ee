/*
 * secret_file.c: small files with keys, tokens or passwords.
 *
 * Module: base/os.
 */
#include "secret_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/xattr.h>
#endif

#include "base_platform.h"
#include "directories.h"
#include "input.h"
#include "output.h"
#include "qres/bits.h"

#define EXPOSED "other users can access this secret file; "

/* Container engines mount secrets there for all users of the container. */
#define ENGINE_SECRETS "/run/secrets/"

/* systemd chooses these users at each start, so they cannot own a file. */
enum { DYNAMIC_USER_MIN = 61184, DYNAMIC_USER_MAX = 65519 };

static int write_file(int file, const uint8_t *bytes, size_t size) {
    int is_written =
        write(file, bytes, size) == (ssize_t)size && platform_sync(file) == 0;

    return close(file) == 0 && is_written ? QRES_OK : QRES_E_IO;
}

/* A file system without links has no race that matters: a stick, a card. */
static int give_name(const char *beside, const char *path) {
    struct stat status;

    if (link(beside, path) == 0) {
        return QRES_OK;
    }
    if (errno == EEXIST || lstat(path, &status) == 0) {
        errno = EEXIST;
        return QRES_E_EXISTS;
    }
    return rename(beside, path) == 0 ? QRES_OK : QRES_E_IO;
}

/*
 * The name is given to a whole file only: half a key could neither be read nor
 * made again.
 */
static int write_and_name(char *beside, const char *path, const uint8_t *bytes,
                          size_t size) {
    int file = mkstemp(beside); /* for its owner only */
    int result;
    int error;

    if (file < 0) {
        return QRES_E_IO;
    }
    result = write_file(file, bytes, size);
    if (result == QRES_OK) {
        result = give_name(beside, path);
    }
    error = errno;
    (void)unlink(beside);
    if (result == QRES_OK && folder_sync(path) != 0) {
        error = errno;
        (void)unlink(path);
        result = QRES_E_IO;
    }
    errno = error;
    return result;
}

int secret_file_write(const char *path, const uint8_t *bytes, size_t size) {
    char *beside = output_temporary_name(path);
    int result =
        beside != NULL ? write_and_name(beside, path, bytes, size) : QRES_E_IO;
    int error = errno;

    free(beside);
    errno = error;
    return result;
}

/*
 * Whether the file has an ACL that admits only its owner and this user.
 * `file` is its descriptor, or -1. Layout: linux/posix_acl_xattr.h.
 */
static bool has_private_acl(int file, const char *path) {
#ifdef __linux__
    enum { ACL_VERSION = 2, ACL_OWNER = 1, ACL_NAMED_USER = 2, ACL_MASK = 16 };
    static const char name[] = "system.posix_acl_access";
    static const char credentials[] = "/run/credentials/";
    /* Root may test a service's configuration; systemd has named its user. */
    bool is_for_service =
        geteuid() == 0 &&
        strncmp(path, credentials, sizeof credentials - 1) == 0;
    uint8_t acl[4 + 32 * 8];
    ssize_t size = file < 0 ? getxattr(path, name, acl, sizeof acl)
                            : fgetxattr(file, name, acl, sizeof acl);
    bool is_private = size > 4 && qres_load32(acl) == ACL_VERSION;

    for (ssize_t at = 4; is_private && at + 8 <= size; at += 8) {
        unsigned tag = qres_load16(acl + at);
        unsigned permissions = qres_load16(acl + at + 2);

        is_private =
            permissions == 0 || tag == ACL_OWNER || tag == ACL_MASK ||
            (tag == ACL_NAMED_USER &&
             (is_for_service || qres_load32(acl + at + 4) == geteuid()));
    }
    return is_private;
#else
    (void)file;
    (void)path;
    return false;
#endif
}

/* As with Debian's group ssl-cert, or the fsGroup of Kubernetes. */
static bool is_lent_to_group(const struct stat *status) {
    return (status->st_mode & S_IWGRP) == 0 &&
           (status->st_uid != geteuid() ||
            (status->st_uid == 0 && status->st_gid != 0));
}

static bool admits_others(const struct stat *status, int file,
                          const char *path) {
    const mode_t mode = status->st_mode;

    if (strncmp(path, ENGINE_SECRETS, strlen(ENGINE_SECRETS)) == 0 &&
        strstr(path, "/../") == NULL) {
        return (mode & (S_IWGRP | S_IWOTH)) != 0;
    }
    /* With an ACL, as on a systemd credential, the group bits are its mask. */
    return (mode & S_IRWXO) != 0 ||
           ((mode & S_IRWXG) != 0 && !is_lent_to_group(status) &&
            !has_private_acl(file, path));
}

bool secret_file_is_exposed(const char *path) {
    struct stat status;

    return stat(path, &status) == 0 && !S_ISDIR(status.st_mode) &&
           admits_others(&status, -1, path);
}

/* On another user's file, chmod alone would lock this user out. */
const char *secret_file_advise(const char *path, char *out, size_t size) {
    const unsigned long user = geteuid();
    const char *word = SHELL_WORD(path);
    struct stat status;
    int length;

    if (user == 0 || stat(path, &status) != 0 || status.st_uid == user) {
        length = snprintf(out, size, EXPOSED "run `chmod 600 %s`", word);
    } else if (user >= DYNAMIC_USER_MIN && user <= DYNAMIC_USER_MAX) {
        length = snprintf(
            out, size,
            EXPOSED "pass it with LoadCredential, then run `sudo chmod 600 %s`",
            word);
    } else {
        length = snprintf(
            out, size, EXPOSED "run `sudo chown %lu %s && sudo chmod 600 %s`",
            user, word, word);
    }
    if ((size_t)length >= size) { /* half a path may name another file */
        (void)snprintf(out, size, EXPOSED "own it, and run chmod 600 on it");
    }
    return out;
}

static int read_open(int file, const char *path, bool is_watched,
                     uint8_t *bytes, size_t room, size_t *size) {
    struct stat status;
    ssize_t got;

    if (fstat(file, &status) != 0) {
        return QRES_E_IO;
    }
    if (S_ISDIR(status.st_mode)) {
        errno = EISDIR;
        return QRES_E_IO;
    }
    if (!is_watched && admits_others(&status, file, path)) {
        return QRES_E_STATE;
    }
    if (status.st_size > (off_t)room) {
        return QRES_E_DATA;
    }
    *size = 0;
    do { /* a pipe delivers pieces */
        got = read(file, bytes + *size, room - *size);
        *size += got > 0 ? (size_t)got : 0;
    } while (got > 0 && *size < room);
    return got < 0 ? QRES_E_IO : QRES_OK;
}

static int read_secret(const char *path, bool is_watched, uint8_t *bytes,
                       size_t room, size_t *size) {
    int file = open(path, O_RDONLY | O_CLOEXEC);
    int result;

    if (file < 0) {
        return errno == ENOENT ? QRES_E_FOUND : QRES_E_IO;
    }
    result = read_open(file, path, is_watched, bytes, room, size);
    (void)close(file);
    return result;
}

int secret_file_read(const char *path, uint8_t *bytes, size_t room,
                     size_t *size) {
    return read_secret(path, false, bytes, room, size);
}

int secret_file_read_watched(const char *path, uint8_t *bytes, size_t room,
                             size_t *size) {
    return read_secret(path, true, bytes, room, size);
}

size_t secret_token_extract(char *text, size_t size) {
    const char *start = text;
    const char *end;

    text[size] = '\0';
    start += strncmp(start, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    start += strspn(start, " \t");
    end = start;
    while (*end > ' ' && *end <= '~') {
        end++;
    }
    size =
        strspn(end, " \t") == strcspn(end, "\r\n") ? (size_t)(end - start) : 0;
    memmove(text, start, size);
    text[size] = '\0';
    return size;
}
