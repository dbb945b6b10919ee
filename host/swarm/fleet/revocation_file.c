/*
 * revocation_file.c: bytes of a revocation's file, and where they are kept.
 *
 * Module: swarm/fleet. Spec: spec/link.md 10.
 */
#include "certificate_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "directories.h"
#include "fault.h"
#include "output.h"
#include "swarm_crypto.h"

enum {
    HEAD = 8,
    SUM = HEAD + QRES_REVOCATION_SIZE,
    FILE_SIZE = SUM + 4,
    PATH_SIZE = 4096
};

#define FOLDER "%s/swarm/revoked"

int revocation_write(const char *path,
                     const uint8_t revocation[QRES_REVOCATION_SIZE],
                     struct fault *fault) {
    uint8_t bytes[FILE_SIZE] = "QRR1\1";
    struct output output;
    int result = output_open(&output, path, true, fault);

    memcpy(bytes + HEAD, revocation, QRES_REVOCATION_SIZE);
    qres_store32(bytes + SUM, qres_crc32c(0, bytes, SUM));
    if (result == QRES_OK) {
        result = output_write(&output, bytes, sizeof bytes, fault);
    }
    if (result == QRES_OK) {
        result = output_commit(&output, fault);
    }
    output_close(&output);
    return result;
}

int revocation_read(const char *path,
                    uint8_t revocation[QRES_REVOCATION_SIZE]) {
    uint8_t bytes[FILE_SIZE + 1];
    FILE *file = fopen(path, "rb");
    size_t size;

    if (file == NULL) {
        return errno == ENOENT ? QRES_E_FOUND : QRES_E_IO;
    }
    size = fread(bytes, 1, sizeof bytes, file);
    (void)fclose(file);
    if (size < HEAD || memcmp(bytes, "QRR1", 4) != 0) {
        return QRES_E_DATA;
    }
    if (qres_load16(bytes + 4) != 1) {
        return QRES_E_VERSION;
    }
    if (size != FILE_SIZE || qres_load16(bytes + 6) != 0) {
        return QRES_E_DATA;
    }
    if (qres_load32(bytes + SUM) != qres_crc32c(0, bytes, SUM)) {
        return QRES_E_CHECKSUM;
    }
    memcpy(revocation, bytes + HEAD, QRES_REVOCATION_SIZE);
    return QRES_OK;
}

bool revocation_is_from(const uint8_t revocation[QRES_REVOCATION_SIZE],
                        const uint8_t authority[QRES_KEY_SIZE]) {
    struct qres_signer verifier = node_keys_signer(NULL);

    return qres_revocation_check(revocation, authority, &verifier) != 0;
}

/* ---- the folder --------------------------------------------------------- */

/* File systems without owners refuse, and do not need it. */
static void give_to_members(const char *state, const char *path) {
    char top[PATH_SIZE];
    struct stat status;

    (void)snprintf(top, sizeof top, "%s/swarm", state);
    if (geteuid() == 0 && stat(top, &status) == 0 && status.st_uid != 0) {
        int ignored = lchown(path, status.st_uid, status.st_gid);

        (void)ignored;
    }
}

/* Members of several swarms may share it: the signature tells serials apart. */
int revocation_keep(const char *state,
                    const uint8_t revocation[QRES_REVOCATION_SIZE],
                    struct fault *fault) {
    char path[PATH_SIZE];
    int result = QRES_OK;

    if ((size_t)snprintf(
            path, sizeof path, FOLDER "/node-%" PRIu64 "-%08" PRIx32, state,
            qres_load64(revocation),
            qres_load32(revocation + QRES_REVOCATION_SERIAL_SIZE)) >=
        sizeof path) {
        errno = ENAMETOOLONG;
        return fault_system(fault, "cannot create");
    }
    for (char *at = path + strlen(state); at != NULL && result == QRES_OK;
         at = strchr(at + 1, '/')) {
        *at = '\0';
        if (mkdir(path, strcmp(path, state) == 0 ? 0700 : 0777) == 0) {
            give_to_members(state, path);
            result = folder_keep(path, fault);
            if (result != QRES_OK) {
                (void)rmdir(path); /* or a retry would not sync it */
            }
        }
        *at = '/';
    }
    if (result == QRES_OK) {
        result = revocation_write(path, revocation, fault);
    }
    if (result == QRES_OK) {
        give_to_members(state, path);
    }
    return result;
}

void revocation_each(const char *state,
                     void (*take)(void *context, const uint8_t *revocation),
                     void *context) {
    char path[PATH_SIZE];
    struct dir_list files;
    const char *name;

    (void)snprintf(path, sizeof path, FOLDER, state);
    (void)dir_list_open(&files, path);
    while ((name = dir_list_next(&files)) != NULL) {
        uint8_t revocation[QRES_REVOCATION_SIZE];

        (void)snprintf(path, sizeof path, FOLDER "/%s", state, name);
        if (name[0] != '.' && revocation_read(path, revocation) == QRES_OK) {
            take(context, revocation);
        }
    }
    dir_list_close(&files);
}
