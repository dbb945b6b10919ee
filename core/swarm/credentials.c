/*
 * credentials.c: validates a join file and the renewals of its certificate.
 *
 * Module: swarm. Spec: spec/join_file.md and spec/certificates.md 2.
 */
#include "qres/credentials.h"

#include <string.h>

#include "qres/neighbourhood.h"

/* Byte 5 announces named contacts, which are left to hosts with a resolver. */
static int check_join_layout(const uint8_t *bytes, size_t size) {
    unsigned version;
    size_t rest;

    if (size < QRES_JOIN_AT_CONTACTS + 4 || memcmp(bytes, "QRJ1", 4) != 0) {
        return QRES_E_DATA;
    }
    version = bytes[4];
    if (version < QRES_JOIN_VERSION_PLAIN ||
        version > QRES_JOIN_VERSION_TRAINING || bytes[5] > 1) {
        return QRES_E_VERSION;
    }
    rest = (size_t)bytes[6] * QRES_ADDRESS_SIZE +
           (size_t)bytes[7] * QRES_JOIN_COLUMN_SIZE +
           (version == QRES_JOIN_VERSION_TRAINING ? QRES_TRAINING_SIZE : 0);
    if (bytes[6] > QRES_JOIN_CONTACTS_MAX || bytes[7] > QRES_JOIN_COLUMNS_MAX ||
        (bytes[7] != 0) != (version == QRES_JOIN_VERSION_COLUMNS) ||
        size < QRES_JOIN_AT_CONTACTS + rest + 4 ||
        (size > QRES_JOIN_AT_CONTACTS + rest + 4) != bytes[5]) {
        return QRES_E_DATA;
    }
    return qres_load32(bytes + size - 4) == qres_crc32c(0, bytes, size - 4)
               ? QRES_OK
               : QRES_E_CHECKSUM;
}

/* Each column needs a name and a resolution, and the policy must match. */
static int has_valid_join_columns(const struct qres_join_file *join,
                                  const uint8_t *column) {
    const struct qres_swarm_policy *policy = &join->policy;
    uint64_t hours = policy->period_us / QRES_HOUR_US;

    for (unsigned i = 0; i < join->column_count; i++) {
        if (column[0] == 0 || qres_load32(column + QRES_JOIN_NAME_SIZE) == 0) {
            return 0;
        }
        column += QRES_JOIN_COLUMN_SIZE;
    }
    return join->column_count == 0 ||
           (qres_neighbourhood_size(policy) != 0 &&
            policy->dimension == join->column_count * (hours < 1 ? 1 : hours));
}

int qres_join_file_parse(struct qres_join_file *join,
                         const struct qres_signer *verifier,
                         const uint8_t *bytes, size_t size) {
    int result = check_join_layout(bytes, size);
    size_t contacts_size;
    const uint8_t *rest;

    memset(join, 0, sizeof *join);
    if (result == QRES_OK) {
        result = qres_certificate_unpack(&join->certificate,
                                         bytes + QRES_JOIN_AT_CERTIFICATE);
    }
    if (result == QRES_OK) {
        result = qres_policy_read(&join->policy, verifier,
                                  bytes + QRES_JOIN_AT_POLICY);
    }
    if (result != QRES_OK) {
        return result;
    }
    if (!qres_certificate_check(&join->certificate, &join->policy, verifier)) {
        return QRES_E_CHECKSUM;
    }
    join->contact_count = bytes[6];
    join->column_count = bytes[7];
    contacts_size = (size_t)join->contact_count * QRES_ADDRESS_SIZE;
    memcpy(join->contacts, bytes + QRES_JOIN_AT_CONTACTS, contacts_size);
    rest = bytes + QRES_JOIN_AT_CONTACTS + contacts_size;
    if (bytes[4] == QRES_JOIN_VERSION_TRAINING) {
        return qres_training_read(&join->training, &join->policy, verifier,
                                  rest);
    }
    return !qres_policy_is_committee(&join->policy) &&
                   has_valid_join_columns(join, rest)
               ? QRES_OK
               : QRES_E_DATA;
}

int qres_certificate_renews(const struct qres_certificate *later,
                            const struct qres_certificate *earlier) {
    return later->serial > earlier->serial &&
           (later->serial - earlier->serial) % QRES_SERIAL_STRIDE == 0 &&
           later->first_epoch > earlier->last_epoch &&
           memcmp(later->swarm, earlier->swarm, sizeof later->swarm) == 0 &&
           memcmp(later->key, earlier->key, sizeof later->key) == 0 &&
           memcmp(later->transport, earlier->transport,
                  sizeof later->transport) == 0;
}
