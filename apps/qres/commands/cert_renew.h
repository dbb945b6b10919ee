/*
 * cert_renew.h: qres cert renew, and the installation of its files.
 *
 * Program: qres. Requires libsodium.
 */
#ifndef QRES_APP_CERT_RENEW_H
#define QRES_APP_CERT_RENEW_H

#include "certificate_file.h"
#include "options.h"

enum exit_code run_cert_renew(const struct options *options);

/* A certificate file that has been matched to a node on this machine. */
struct renewal_target {
    struct certificate_file file;
    char directory[4096]; /* of the node */
    uint64_t expires_us;
};

/* Finds the node for target->file, read from `name`, and verifies the file. */
enum exit_code renewal_prepare(const char *state, const char *name,
                               struct renewal_target *target);
enum exit_code renewal_install(const struct renewal_target *target,
                               bool is_quiet);

#endif
