/*
 * join_file.c: bytes of a join file, and whether they fit together.
 *
 * Host room: member. Spec: spec/join_file.md.
 */
#include "join_file.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "dir_list.h"
#include "qres/neighbourhood.h"
#include "secret_file.h"

enum {
    SECRET = 8,
    POLICY = SECRET + QRES_KEY_SIZE,
    CERTIFICATE = POLICY + QRES_POLICY_SIZE,
    NAME = CERTIFICATE + QRES_CERTIFICATE_SIZE,
    CONTACTS = NAME + JOIN_NAME_SIZE
};

enum { VERSION_PLAIN = 1, VERSION_COLUMNS, VERSION_TRAINING };

/* Files of later versions may be larger, and must be recognised as such. */
enum { READ_SIZE_MAX = 8192 };

_Static_assert(CONTACTS == 472, "spec/join_file.md");
_Static_assert(QRES_TRAINING_SIZE <= JOIN_COLUMN_SIZE * JOIN_COLUMNS,
               "a training policy takes the place of the columns");

static size_t size_of(unsigned contacts, unsigned columns) {
    return CONTACTS + (size_t)contacts * QRES_ADDRESS_SIZE +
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

size_t join_file_pack(const struct join_file *join,
                      uint8_t bytes[JOIN_FILE_SIZE_MAX]) {
    static const uint8_t magic[] = {'Q', 'R', 'J', '1'};
    size_t size = size_of(join->contact_count, join->column_count);
    uint8_t *columns = bytes + size_of(join->contact_count, 0) - 4;

    QRES_ASSERT(join->contact_count <= JOIN_CONTACTS &&
                join->column_count <= JOIN_COLUMNS);
    memset(bytes, 0, size);
    memcpy(bytes, magic, sizeof magic);
    bytes[4] = join->column_count == 0 ? VERSION_PLAIN : VERSION_COLUMNS;
    bytes[6] = join->contact_count;
    bytes[7] = join->column_count;
    memcpy(bytes + SECRET, join->secret, QRES_KEY_SIZE);
    memcpy(bytes + POLICY, join->policy, QRES_POLICY_SIZE);
    qres_certificate_pack(&join->certificate, bytes + CERTIFICATE);
    memcpy(bytes + NAME, join->name, strnlen(join->name, JOIN_NAME_SIZE));
    memcpy(bytes + CONTACTS, join->contacts,
           (size_t)join->contact_count * QRES_ADDRESS_SIZE);
    for (unsigned i = 0; i < join->column_count; i++) {
        pack_column(&join->columns[i], columns + (size_t)i * JOIN_COLUMN_SIZE);
    }
    if (join->training.coefficients != 0) {
        QRES_ASSERT(join->column_count == 0);
        bytes[4] = VERSION_TRAINING;
        memcpy(columns, join->training_bytes, QRES_TRAINING_SIZE);
        size += QRES_TRAINING_SIZE;
    }
    qres_store32(bytes + size - 4, qres_crc32c(0, bytes, size - 4));
    return size;
}

int join_file_write(const struct join_file *join, const char *path) {
    uint8_t bytes[JOIN_FILE_SIZE_MAX];
    int result = secret_file_write(path, bytes, join_file_pack(join, bytes));

    sodium_memzero(bytes, sizeof bytes);
    return result;
}

/* Whether the file is whole, before anything in it counts. */
static int check_form(const uint8_t *bytes, size_t size) {
    unsigned version;

    if (size < size_of(0, 0) || memcmp(bytes, "QRJ1", 4) != 0) {
        return QRES_E_DATA;
    }
    version = qres_load16(bytes + 4);
    if (version < VERSION_PLAIN || version > VERSION_TRAINING) {
        return QRES_E_VERSION;
    }
    if (bytes[6] > JOIN_CONTACTS || bytes[7] > JOIN_COLUMNS ||
        (bytes[7] != 0) != (version == VERSION_COLUMNS) ||
        size != size_of(bytes[6], bytes[7]) +
                    (version == VERSION_TRAINING ? QRES_TRAINING_SIZE : 0)) {
        return QRES_E_DATA;
    }
    return qres_load32(bytes + size - 4) == qres_crc32c(0, bytes, size - 4)
               ? QRES_OK
               : QRES_E_CHECKSUM;
}

/* Columns have names and steps, and the policy is one for so many. */
static int check_columns(const struct join_file *join,
                         const struct qres_swarm_policy *policy) {
    uint64_t hours = policy->period_us / QRES_HOUR_US;

    for (unsigned i = 0; i < join->column_count; i++) {
        if (join->columns[i].name[0] == '\0' || join->columns[i].step == 0) {
            return 0;
        }
    }
    return join->column_count == 0 ||
           (qres_neighbourhood_size(policy) != 0 &&
            policy->dimension == join->column_count * (hours < 1 ? 1 : hours));
}

static int check_public(struct join_file *join, unsigned version,
                        struct qres_swarm_policy *policy) {
    struct qres_signer verifier = node_keys_signer(NULL);
    int result = qres_policy_read(policy, &verifier, join->policy);

    if (result != QRES_OK) {
        return result;
    }
    if (!qres_certificate_check(&join->certificate, policy, &verifier)) {
        return QRES_E_CHECKSUM;
    }
    if (version == VERSION_TRAINING || qres_policy_is_committee(policy)) {
        return qres_training_read(&join->training, policy, &verifier,
                                  join->training_bytes);
    }
    return check_columns(join, policy) ? QRES_OK : QRES_E_DATA;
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

static int unpack(struct join_file *join, const uint8_t *bytes) {
    const uint8_t *columns = bytes + size_of(bytes[6], 0) - 4;

    memset(join, 0, sizeof *join);
    memcpy(join->secret, bytes + SECRET, QRES_KEY_SIZE);
    memcpy(join->policy, bytes + POLICY, QRES_POLICY_SIZE);
    memcpy(join->name, bytes + NAME, JOIN_NAME_SIZE);
    join->contact_count = bytes[6];
    memcpy(join->contacts, bytes + CONTACTS,
           (size_t)join->contact_count * QRES_ADDRESS_SIZE);
    join->column_count = bytes[7];
    for (unsigned i = 0; i < join->column_count; i++) {
        unpack_column(&join->columns[i],
                      columns + (size_t)i * JOIN_COLUMN_SIZE);
    }
    if (bytes[4] == VERSION_TRAINING) {
        memcpy(join->training_bytes, columns, QRES_TRAINING_SIZE);
    }
    return qres_certificate_unpack(&join->certificate, bytes + CERTIFICATE);
}

int join_file_parse_public(struct join_file *join,
                           struct qres_swarm_policy *policy,
                           const uint8_t *bytes, size_t size) {
    int result = sodium_init() < 0 ? QRES_E_IO : check_form(bytes, size);

    if (result == QRES_OK) {
        result = unpack(join, bytes);
    }
    return result == QRES_OK ? check_public(join, bytes[4], policy) : result;
}

int join_file_read(struct join_file *join, struct qres_swarm_policy *policy,
                   const char *path) {
    uint8_t bytes[READ_SIZE_MAX];
    struct qres_swarm_policy rules;
    struct join_file found;
    size_t size;
    int result = secret_file_read(path, bytes, sizeof bytes, &size);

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

const char *join_file_problem(int result) {
    switch (result) {
    case QRES_E_FOUND:
    case QRES_E_IO:
        return strerror(errno);
    case QRES_E_STATE:
        return "other users can access this secret file; run chmod 600 on it";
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
