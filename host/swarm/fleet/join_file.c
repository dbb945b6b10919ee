/*
 * join_file.c: bytes of a join file, and whether they fit together.
 *
 * Module: swarm/fleet. Spec: spec/join_file.md.
 */
#include "swarm_fleet_private.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "directories.h"
#include "fault.h"
#include "join_file.h"
#include "link_udp.h"
#include "secret_file.h"
#include "swarm_crypto.h"

/* Files of later versions may be larger, and must be recognised as such. */
enum { READ_SIZE_MAX = 8192 };

#define ENVELOPE_MAGIC "QRJ1\4" /* with its terminator */
enum { ENVELOPE_HEAD_SIZE = 12, ENVELOPE_SIZE = ENVELOPE_HEAD_SIZE + 4 };

_Static_assert(QRES_TRAINING_SIZE + ENVELOPE_SIZE <=
                   JOIN_COLUMN_SIZE * JOIN_COLUMNS,
               "a training policy takes the place of the columns");
_Static_assert((int)CONTACTS_MAX == JOIN_CONTACTS, "every list fits");

static size_t size_of(unsigned contacts, unsigned columns) {
    return QRES_JOIN_AT_CONTACTS + (size_t)contacts * QRES_ADDRESS_SIZE +
           (size_t)columns * JOIN_COLUMN_SIZE + 4;
}

static void pack_column(const struct join_column *column, uint8_t *out) {
    memcpy(out, column->name, strnlen(column->name, JOIN_NAME_SIZE));
    qres_store32(out + JOIN_NAME_SIZE, column->step);
    qres_store64(out + JOIN_NAME_SIZE + 4, (uint64_t)column->middle);
}

static void unpack_column(struct join_column *column, const uint8_t *in) {
    memcpy(column->name, in, JOIN_NAME_SIZE);
    column->step = qres_load32(in + JOIN_NAME_SIZE);
    column->middle = (int64_t)qres_load64(in + JOIN_NAME_SIZE + 4);
}

void join_file_set_contacts(struct join_file *join,
                            const struct contact_list *contacts) {
    memset(join->contacts, 0, sizeof join->contacts);
    join->contact_count = 0;
    join->named.count = 0;
    for (unsigned i = 0; i < contacts->count; i++) {
        const struct net_address *contact = &contacts->items[i];
        struct net_endpoint endpoint;

        if (contact->kind == NET_HOST_NAME) {
            join->named.items[join->named.count++] = *contact;
        } else if (net_address_resolve_one(contact, &endpoint) == NULL) {
            link_address_take(&join->contacts[join->contact_count++],
                              &endpoint.any);
        }
    }
}

static size_t pack_names(const struct contact_list *named, char *out) {
    size_t size = 0;

    for (unsigned i = 0; i < named->count; i++) {
        if (i != 0) {
            out[size++] = ',';
        }
        net_address_format(&named->items[i], out + size);
        size += strlen(out + size);
    }
    return size;
}

static int unpack_names(struct join_file *join, const uint8_t *in,
                        size_t size) {
    char text[NET_TEXT_SIZE * JOIN_CONTACTS] = "";

    if (size < sizeof text) {
        memcpy(text, in, size);
    }
    return strlen(text) == size &&
                   contact_list_parse(&join->named, text) == NULL &&
                   join->contact_count + join->named.count <= JOIN_CONTACTS
               ? QRES_OK
               : QRES_E_DATA;
}

static size_t pack_credentials(const struct join_file *join, uint8_t *bytes) {
    static const uint8_t magic[] = {'Q', 'R', 'J', '1'};
    size_t size = size_of(join->contact_count, join->column_count);
    uint8_t *columns = bytes + size_of(join->contact_count, 0) - 4;

    QRES_ASSERT(join->contact_count <= JOIN_CONTACTS &&
                join->column_count <= JOIN_COLUMNS);
    memset(bytes, 0, size);
    memcpy(bytes, magic, sizeof magic);
    bytes[4] = join->column_count == 0 ? QRES_JOIN_VERSION_PLAIN
                                       : QRES_JOIN_VERSION_COLUMNS;
    bytes[6] = join->contact_count;
    bytes[7] = join->column_count;
    memcpy(bytes + QRES_JOIN_AT_SECRET, join->secret, QRES_KEY_SIZE);
    memcpy(bytes + QRES_JOIN_AT_POLICY, join->policy, QRES_POLICY_SIZE);
    qres_certificate_pack(&join->certificate, bytes + QRES_JOIN_AT_CERTIFICATE);
    memcpy(bytes + QRES_JOIN_AT_NAME, join->name,
           strnlen(join->name, JOIN_NAME_SIZE));
    memcpy(bytes + QRES_JOIN_AT_CONTACTS, join->contacts,
           (size_t)join->contact_count * QRES_ADDRESS_SIZE);
    for (unsigned i = 0; i < join->column_count; i++) {
        pack_column(&join->columns[i], columns + (size_t)i * JOIN_COLUMN_SIZE);
    }
    if (join->training.coefficients != 0) {
        QRES_ASSERT(join->column_count == 0);
        bytes[4] = QRES_JOIN_VERSION_TRAINING;
        memcpy(columns, join->training_bytes, QRES_TRAINING_SIZE);
        size += QRES_TRAINING_SIZE;
    }
    bytes[5] = join->named.count != 0;
    size += pack_names(&join->named, (char *)bytes + size - 4);
    qres_store32(bytes + size - 4, qres_crc32c(0, bytes, size - 4));
    return size;
}

size_t join_file_pack(const struct join_file *join,
                      uint8_t bytes[JOIN_FILE_SIZE_MAX]) {
    size_t size;

    if (join->privacy.blocks == 0) {
        return pack_credentials(join, bytes);
    }
    memcpy(bytes, ENVELOPE_MAGIC, sizeof ENVELOPE_MAGIC);
    qres_store16(bytes + 6, join->privacy.blocks);
    qres_store32(bytes + 8, join->privacy.epsilon);
    size = ENVELOPE_SIZE + pack_credentials(join, bytes + ENVELOPE_HEAD_SIZE);
    qres_store32(bytes + size - 4, qres_crc32c(0, bytes, size - 4));
    return size;
}

int join_file_write(const struct join_file *join, const char *path) {
    uint8_t bytes[JOIN_FILE_SIZE_MAX];
    int result = secret_file_write(path, bytes, join_file_pack(join, bytes));

    sodium_memzero(bytes, sizeof bytes);
    return result;
}

static bool has_own_secret(const struct join_file *join) {
    struct node_keys keys;
    bool is_own;

    node_keys_derive(&keys, join->secret);
    is_own =
        memcmp(keys.sign_public, join->certificate.key, QRES_KEY_SIZE) == 0 &&
        memcmp(keys.link_public, join->certificate.transport, QRES_KEY_SIZE) ==
            0;
    node_keys_forget(&keys);
    return is_own;
}

static int parse_credentials(struct join_file *join,
                             struct qres_swarm_policy *policy,
                             const uint8_t *bytes, size_t size) {
    struct qres_signer verifier = node_keys_signer(NULL);
    struct qres_join_file parsed;
    const uint8_t *columns;
    size_t fixed;
    int result = sodium_init() < 0
                     ? QRES_E_IO
                     : qres_join_file_parse(&parsed, &verifier, bytes, size);

    if (result != QRES_OK) {
        return result;
    }
    *policy = parsed.policy;
    memset(join, 0, sizeof *join);
    memcpy(join->secret, bytes + QRES_JOIN_AT_SECRET, QRES_KEY_SIZE);
    memcpy(join->policy, bytes + QRES_JOIN_AT_POLICY, QRES_POLICY_SIZE);
    memcpy(join->name, bytes + QRES_JOIN_AT_NAME, JOIN_NAME_SIZE);
    memcpy(join->contacts, parsed.contacts, sizeof join->contacts);
    join->certificate = parsed.certificate;
    join->training = parsed.training;
    join->contact_count = parsed.contact_count;
    join->column_count = parsed.column_count;
    columns = bytes + size_of(join->contact_count, 0) - 4;
    for (unsigned i = 0; i < join->column_count; i++) {
        unpack_column(&join->columns[i],
                      columns + (size_t)i * JOIN_COLUMN_SIZE);
    }
    fixed = size_of(join->contact_count, join->column_count);
    if (qres_policy_is_committee(policy)) {
        memcpy(join->training_bytes, columns, QRES_TRAINING_SIZE);
        fixed += QRES_TRAINING_SIZE;
    }
    return unpack_names(join, bytes + fixed - 4, size - fixed);
}

int join_file_parse_public(struct join_file *join,
                           struct qres_swarm_policy *policy,
                           const uint8_t *bytes, size_t size) {
    struct join_privacy *privacy = &join->privacy;

    if (size < ENVELOPE_SIZE ||
        memcmp(bytes, ENVELOPE_MAGIC, sizeof ENVELOPE_MAGIC) != 0) {
        return parse_credentials(join, policy, bytes, size);
    }
    if (qres_load32(bytes + size - 4) != qres_crc32c(0, bytes, size - 4)) {
        return QRES_E_CHECKSUM;
    }
    RETURN_IF_ERROR(parse_credentials(join, policy, bytes + ENVELOPE_HEAD_SIZE,
                                      size - ENVELOPE_SIZE));
    privacy->blocks = qres_load16(bytes + 6);
    privacy->epsilon = qres_load32(bytes + 8);
    return qres_policy_is_chained(policy) && privacy->blocks != 0 &&
                   privacy->blocks <= PRIVACY_BLOCKS_MAX &&
                   privacy->epsilon != 0 &&
                   privacy->epsilon <= NOISE_EPSILON_MAX * NOISE_EPSILON_ONE
               ? QRES_OK
               : QRES_E_DATA;
}

struct privacy_terms join_privacy_terms(const struct join_privacy *privacy) {
    struct privacy_terms terms = {.epsilon = (double)privacy->epsilon /
                                             NOISE_EPSILON_ONE,
                                  .blocks = privacy->blocks,
                                  .releases = 1};

    privacy_terms_complete(&terms);
    return terms;
}

static int read_join(struct join_file *join, struct qres_swarm_policy *policy,
                     const char *path, bool is_watched) {
    uint8_t bytes[READ_SIZE_MAX];
    struct qres_swarm_policy rules;
    struct join_file found;
    size_t size;
    int result =
        is_watched ? secret_file_read_watched(path, bytes, sizeof bytes, &size)
                   : secret_file_read(path, bytes, sizeof bytes, &size);

    if (result == QRES_OK) {
        result = join_file_parse_public(&found, &rules, bytes, size);
    }
    if (result == QRES_OK && !has_own_secret(&found)) {
        result = QRES_E_CHECKSUM;
    }
    if (result == QRES_OK) {
        *join = found;
        *policy = rules;
    }
    sodium_memzero(bytes, sizeof bytes);
    sodium_memzero(&found, sizeof found);
    return result;
}

int join_file_read(struct join_file *join, struct qres_swarm_policy *policy,
                   const char *path) {
    return read_join(join, policy, path, false);
}

int join_file_read_watched(struct join_file *join,
                           struct qres_swarm_policy *policy, const char *path) {
    return read_join(join, policy, path, true);
}

const char *join_file_explain(int result, const char *path,
                              char out[SECRET_ADVICE_SIZE]) {
    switch (result) {
    case QRES_E_FOUND:
    case QRES_E_IO:
        return strerror(errno);
    case QRES_E_STATE:
        return secret_file_advise(path, out, SECRET_ADVICE_SIZE);
    case QRES_E_VERSION:
        return "unsupported version of the join file or of its policy; "
               "upgrade QRES to the release that created the swarm";
    default:
        return "corrupt, or not a join file from `qres swarm init`; copy this "
               "node's .join file again";
    }
}

void join_file_each(const char *directory,
                    bool (*take)(void *context,
                                 const struct qres_swarm_policy *policy,
                                 const struct join_file *join),
                    void *context) {
    struct dir_list files;
    const char *name;
    bool is_wanted = true;

    (void)dir_list_open(&files, directory);
    while (is_wanted &&
           (name = dir_list_next_ending(&files, ".join")) != NULL) {
        struct qres_swarm_policy policy;
        struct join_file join;
        char path[4096];

        if ((size_t)snprintf(path, sizeof path, "%s/%s", directory, name) <
                sizeof path &&
            join_file_read(&join, &policy, path) == QRES_OK) {
            is_wanted = take(context, &policy, &join);
            sodium_memzero(&join, sizeof join);
        }
    }
    dir_list_close(&files);
}
