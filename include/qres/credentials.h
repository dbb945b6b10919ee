/*
 * qres/credentials.h: reads the credentials with which a node joins a swarm.
 *
 * Module: swarm. Spec: spec/join_file.md and spec/certificates.md 2.
 *
 * No function allocates, and all are thread-safe if the signer is.
 */
#ifndef QRES_CREDENTIALS_H
#define QRES_CREDENTIALS_H

#include "qres/swarm.h"
#include "qres/training.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_JOIN_NAME_SIZE    32 /* bytes of a swarm's or column's name */
#define QRES_JOIN_COLUMN_SIZE  48 /* bytes of a column's record */
#define QRES_JOIN_COLUMNS_MAX  8
#define QRES_JOIN_CONTACTS_MAX 4

/* Offsets in the file. Columns or a training policy follow the contacts. */
enum qres_join_offset {
    QRES_JOIN_AT_SECRET = 8,
    QRES_JOIN_AT_POLICY = 40,
    QRES_JOIN_AT_CERTIFICATE = 216,
    QRES_JOIN_AT_NAME = 440,
    QRES_JOIN_AT_CONTACTS = 472
};

/* The version of a join file, which determines what follows the contacts. */
enum qres_join_version {
    QRES_JOIN_VERSION_PLAIN = 1, /* nothing */
    QRES_JOIN_VERSION_COLUMNS,   /* the columns of a neighbourhood */
    QRES_JOIN_VERSION_TRAINING   /* a training policy */
};

/* A parsed join file, without its secret. Contacts are bootstrap addresses. */
struct qres_join_file {
    struct qres_swarm_policy policy;
    struct qres_certificate certificate;
    struct qres_training training; /* zeroed unless it is a committee swarm */
    struct qres_address contacts[QRES_JOIN_CONTACTS_MAX];
    uint8_t contact_count;
    uint8_t column_count;
};

/*
 * Parses a join file and verifies its signatures. The caller must check that
 * the keys derived from the secret are those of the certificate. Returns 0, or
 * QRES_E_DATA, QRES_E_VERSION or QRES_E_CHECKSUM with `join` unspecified.
 */
QRES_MUST_CHECK QRES_API int
qres_join_file_parse(struct qres_join_file *join,
                     const struct qres_signer *verifier, const uint8_t *bytes,
                     size_t size);

/* Returns 1 if `later` is a renewal of `earlier`. Verifies no signature. */
QRES_API int qres_certificate_renews(const struct qres_certificate *later,
                                     const struct qres_certificate *earlier);

#ifdef __cplusplus
}
#endif

#endif
