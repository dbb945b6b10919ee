/*
 * member_renewals.c: renewed certificates and bans in a member's directory.
 *
 * Module: swarm/member. Spec: spec/certificates.md 3 and 5.
 */
#include "member_disk.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certificate_file.h"
#include "directories.h"
#include "fault.h"
#include "output.h"
#include "qres/credentials.h"

#define BAN_PREFIX "banned-"

enum { PATH_SIZE = 4096 + 32 };

int member_renewals_read(const char *directory, struct certificate_file *file) {
    char path[PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s/renewed", directory);
    return certificate_file_read(file, path);
}

int member_renewals_store(const char *directory,
                          const struct certificate_file *added,
                          struct fault *fault) {
    const struct qres_certificate *last = &added->list[added->count - 1];
    struct certificate_file stored = {.count = 0};
    struct certificate_file all = *added;
    struct stat status;
    char path[PATH_SIZE];

    /* An old file must not undo a later renewal. */
    if (member_renewals_read(directory, &stored) == QRES_OK) {
        for (size_t i = 0; i < stored.count; i++) {
            if (qres_certificate_renews(&stored.list[i], last)) {
                certificate_file_add(&all, &stored.list[i]);
            }
        }
    }
    (void)snprintf(path, sizeof path, "%s/renewed", directory);
    if (certificate_file_write(&all, path, fault) != QRES_OK) {
        return fault->result;
    }
    if (geteuid() == 0 && stat(directory, &status) == 0 && status.st_uid != 0) {
        /* File systems without owners refuse, and do not need it. */
        (void)!lchown(path, status.st_uid, status.st_gid);
    }
    return QRES_OK;
}

int member_certificate_read(const char *directory,
                            struct certificate_file *file) {
    char path[PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s/certificate", directory);
    return certificate_file_read(file, path);
}

int member_certificate_store(const char *directory,
                             const struct qres_certificate *certificate,
                             struct fault *fault) {
    struct certificate_file file;
    char path[PATH_SIZE];

    (void)snprintf(path, sizeof path, "%s/certificate", directory);
    if (member_certificate_read(directory, &file) == QRES_OK &&
        memcmp(file.list[0].signature, certificate->signature,
               sizeof certificate->signature) == 0) {
        return QRES_OK;
    }
    file.list[0] = *certificate;
    file.count = 1;
    return certificate_file_write(&file, path, fault);
}

static void name_ban(const char *directory, uint64_t serial,
                     char path[PATH_SIZE]) {
    (void)snprintf(path, PATH_SIZE, "%s/" BAN_PREFIX "%" PRIu64, directory,
                   serial);
}

bool member_is_banned(const char *directory, uint64_t serial) {
    char path[PATH_SIZE];

    name_ban(directory, serial, path);
    return access(path, F_OK) == 0;
}

int member_ban_store(const char *directory, uint64_t serial,
                     struct fault *fault) {
    struct output output;
    char path[PATH_SIZE];

    if (member_is_banned(directory, serial)) {
        return QRES_OK;
    }
    name_ban(directory, serial, path);
    return output_finish(&output, output_open(&output, path, true, fault),
                         fault);
}

bool member_is_banned_before(const char *directory, uint64_t serial) {
    struct dir_list files;
    const char *name;
    bool is_banned = false;

    if (serial < NODE_SERIAL_STRIDE || !dir_list_open(&files, directory)) {
        return false;
    }
    while (!is_banned && (name = dir_list_next(&files)) != NULL) {
        if (strncmp(name, BAN_PREFIX, strlen(BAN_PREFIX)) == 0) {
            uint64_t banned = strtoull(name + strlen(BAN_PREFIX), NULL, 10);

            is_banned =
                banned < serial && node_number(banned) == node_number(serial);
        }
    }
    dir_list_close(&files);
    return is_banned;
}
