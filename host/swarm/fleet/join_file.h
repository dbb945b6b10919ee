/*
 * join_file.h: the file with which a node joins a swarm.
 *
 * Module: swarm/fleet. Spec: spec/join_file.md. Needs libsodium.
 */
#ifndef QRES_HOST_JOIN_FILE_H
#define QRES_HOST_JOIN_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "contact_list.h"
#include "qres/credentials.h"
#include "secret_file.h"
#include "swarm_privacy.h"

enum {
    JOIN_NAME_SIZE = QRES_JOIN_NAME_SIZE,
    JOIN_CONTACTS = QRES_JOIN_CONTACTS_MAX,
    JOIN_COLUMNS = QRES_JOIN_COLUMNS_MAX,
    JOIN_COLUMN_SIZE = QRES_JOIN_COLUMN_SIZE,
    JOIN_FILE_SIZE_MAX = QRES_JOIN_AT_CONTACTS + NET_TEXT_SIZE * JOIN_CONTACTS +
                         JOIN_COLUMN_SIZE * JOIN_COLUMNS + 4
};

/* What neighbours tell each other, and in which numbers. */
struct join_column {
    char name[JOIN_NAME_SIZE + 1]; /* in the stream of each member */
    uint32_t step;                 /* of their sensors, in millionths; not 0 */
    int64_t middle;                /* that is told as 0, in millionths */
};

/* The terms of a swarm that releases class sums once. Zero in other swarms. */
struct join_privacy {
    uint32_t epsilon; /* per block, in millionths */
    uint16_t blocks;
};

struct join_file {
    uint8_t secret[QRES_KEY_SIZE]; /* node_keys_derive() makes keys of it */
    uint8_t policy[QRES_POLICY_SIZE];
    struct qres_certificate certificate;
    char name[JOIN_NAME_SIZE + 1]; /* of the swarm */
    uint8_t contact_count;
    struct qres_address contacts[JOIN_CONTACTS]; /* where to begin */
    struct contact_list named; /* further contacts; JOIN_CONTACTS in all */
    uint8_t column_count; /* of a neighbourhood; 0: the swarm shares weights */
    struct join_column columns[JOIN_COLUMNS];
    struct qres_training training; /* zeroed unless it is a committee swarm */
    uint8_t training_bytes[QRES_TRAINING_SIZE];
    struct join_privacy privacy;
};

struct privacy_terms join_privacy_terms(const struct join_privacy *privacy);

/*
 * Reads and checks one: policy and certificate are signed by one authority and
 * the secret is that of the certificate. Returns what secret_file_read() does,
 * or QRES_E_DATA, QRES_E_VERSION, QRES_E_CHECKSUM (damaged, or not signed).
 */
QRES_MUST_CHECK int join_file_read(struct join_file *join,
                                   struct qres_swarm_policy *policy,
                                   const char *path);
/* The same with secret_file_read_watched(). */
QRES_MUST_CHECK int join_file_read_watched(struct join_file *join,
                                           struct qres_swarm_policy *policy,
                                           const char *path);

/* Replaces all contacts by a list from contact_list_parse(). */
void join_file_set_contacts(struct join_file *join,
                            const struct contact_list *contacts);

/* Describes an error of join_file_read() and its remedy. Uses errno. */
const char *join_file_explain(int result, const char *path,
                              char out[SECRET_ADVICE_SIZE]);
#define JOIN_FILE_PROBLEM(result, path)                                        \
    join_file_explain(result, path, (char[SECRET_ADVICE_SIZE]){0})

/*
 * Calls `take` for each valid *.join in a directory, until it returns false.
 * Files that cannot be read are skipped.
 */
void join_file_each(const char *directory,
                    bool (*take)(void *context,
                                 const struct qres_swarm_policy *policy,
                                 const struct join_file *join),
                    void *context);

#endif
