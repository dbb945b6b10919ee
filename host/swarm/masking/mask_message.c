/*
 * mask_message.c: heads, lengths, hashes and signatures of messages.
 *
 * Module: swarm/masking. Spec: spec/masking.md 3.
 */
#include "swarm_masking_private.h"

#include <string.h>

#include "mask_message.h"
#include "swarm_proof.h"

enum { PURPOSE_SIZE = 14 };

_Static_assert(MASK_UPLOAD_MAX >= MASK_KEYS_SIZE(MASK_GROUP_MAX),
               "KEYS fits a member's buffer");
_Static_assert(MASK_ENTRY_MAX >= MASK_UPLOAD_SIZE(MASK_MODEL_DIMENSION_MAX,
                                                  MASK_MODEL_PROOF_MAX),
               "entries of all roster versions fit");

void mask_message_begin(uint8_t *out, const struct mask_round *round,
                        enum mask_type type, uint8_t sender) {
    out[0] = (uint8_t)type;
    out[1] = sender;
    qres_store16(out + 2, round->group);
    qres_store32(out + 4, round->number);
}

/* ---- hashes -------------------------------------------------------------- */

/* Of KEYS: their head, and the name of each row. */
static void hash_keys(const uint8_t *head, const uint8_t *names,
                      const struct mask_round *round, uint8_t *hash) {
    const struct qres_part parts[] = {
        {round->id, MASK_HASH_SIZE},
        {head, MASK_KEYS_ROWS},
        {names, MASK_NAME_SIZE * (size_t)round->count}};

    mask_hash(MASK_HASH_KEYS, parts, 3, hash, MASK_HASH_SIZE);
}

static void name_row(const uint8_t *row, uint8_t *name) {
    const struct qres_part part = {row, MASK_ROW_SIZE};

    mask_hash(MASK_HASH_ROW, &part, 1, name, MASK_NAME_SIZE);
}

static void name_rows(const uint8_t *keys, const struct mask_round *round,
                      uint8_t *names) {
    for (size_t i = 0; i < round->count; i++) {
        name_row(keys + MASK_KEYS_ROWS + i * MASK_ROW_SIZE,
                 names + i * MASK_NAME_SIZE);
    }
}

/* Writes the summary of an UPLOAD, except for the signature. */
static void summarise(const uint8_t *upload, const struct mask_round *round,
                      uint8_t *summary) {
    const struct qres_part masked = {upload + MASK_UPLOAD_RHO,
                                     SCALAR_SIZE +
                                         4 * (size_t)round->rules.dimension};

    memcpy(summary, upload, MASK_SUMMARY_PROOF);
    mask_hash(MASK_HASH_LANES, &masked, 1, summary + MASK_BODY, MASK_HASH_SIZE);
    memcpy(summary + MASK_SUMMARY_PROOF, upload + MASK_UPLOAD_RHO + masked.size,
           round->rules.proof_size);
}

static void hash_summary(const uint8_t *summary, const uint8_t *partners,
                         const struct mask_round *round, uint8_t *hash) {
    const struct qres_part parts[] = {
        {round->id, MASK_HASH_SIZE},
        {partners, MASK_HASH_SIZE},
        {summary, MASK_SUMMARY_PROOF + (size_t)round->rules.proof_size}};

    mask_hash(MASK_HASH_UPLOAD, parts, 3, hash, MASK_HASH_SIZE);
}

void mask_message_hash(const uint8_t *bytes, size_t size,
                       const struct mask_round *round,
                       uint8_t hash[MASK_HASH_SIZE]) {
    uint8_t names[MASK_GROUP_MAX * MASK_NAME_SIZE];
    const struct qres_part parts[] = {{round->id, MASK_HASH_SIZE},
                                      {bytes, size - QRES_SIGNATURE_SIZE}};

    if (bytes[0] == MASK_KEYS) {
        name_rows(bytes, round, names);
        hash_keys(bytes, names, round, hash);
    } else if (bytes[0] == MASK_UPLOAD && mask_sums_changes(&round->rules)) {
        uint8_t summary[MASK_ENTRY_MAX];

        summarise(bytes, round, summary);
        hash_summary(summary, bytes + MASK_BODY, round, hash);
    } else {
        mask_hash(MASK_HASH_MESSAGE, parts, 2, hash, MASK_HASH_SIZE);
    }
}

/* ---- signatures ---------------------------------------------------------- */

size_t mask_message_sign(uint8_t *out, size_t size,
                         const struct mask_round *round,
                         const struct qres_signer *signer) {
    uint8_t text[PURPOSE_SIZE + MASK_HASH_SIZE] = MASK_SIGNED;

    mask_message_hash(out, size + QRES_SIGNATURE_SIZE, round,
                      text + PURPOSE_SIZE);
    signer->sign(signer->context, text, sizeof text, out + size);
    return size + QRES_SIGNATURE_SIZE;
}

static int check_signature(const uint8_t *hash, const uint8_t *signature,
                           const struct mask_party *party,
                           const struct qres_signer *signer) {
    uint8_t text[PURPOSE_SIZE + MASK_HASH_SIZE] = MASK_SIGNED;

    memcpy(text + PURPOSE_SIZE, hash, MASK_HASH_SIZE);
    return signer->verify(signer->context, party->key, text, sizeof text,
                          signature) == 1
               ? QRES_OK
               : QRES_E_CHECKSUM;
}

/* ---- form ---------------------------------------------------------------- */

/* A number of parts of one size, from 1 to as many as there are members. */
static int is_list(size_t body, size_t part, unsigned most) {
    return body != 0 && body % part == 0 && body / part <= most;
}

static int is_unmask(const uint8_t *bytes, size_t size,
                     const struct mask_round *round) {
    uint32_t dealers;
    size_t count = 0;

    if (size < MASK_UNMASK_SIZE(0)) {
        return 0;
    }
    dealers = qres_load32(bytes + MASK_RESULT_REASON);
    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        count += dealers >> i & 1u;
    }
    return (uint64_t)dealers >> round->count == 0 &&
           size == MASK_UNMASK_SIZE(count);
}

static int is_result(const uint8_t *bytes, size_t size,
                     const struct mask_round *round) {
    if (size < MASK_VOID_SIZE) {
        return 0;
    }
    return bytes[MASK_RESULT_REASON] == MASK_CLOSED
               ? size == MASK_RESULT_SIZE(round->rules.dimension)
               : bytes[MASK_RESULT_REASON] <= MASK_WRONG_SUM &&
                     size == MASK_VOID_SIZE;
}

size_t mask_prove_size(const struct mask_rules *rules) {
    size_t proof = norm_proof_size(rules->dimension, rules->bound);

    return rules->proof_size != 0 || proof == 0
               ? 0
               : MASK_BODY + proof + QRES_SIGNATURE_SIZE;
}

/* Whether the length is one that the type can have. */
static int has_form(const uint8_t *bytes, size_t size,
                    const struct mask_round *round) {
    size_t upload =
        MASK_UPLOAD_SIZE(round->rules.dimension, round->rules.proof_size);
    size_t body = size - MASK_BODY - QRES_SIGNATURE_SIZE;

    switch (bytes[0]) {
    case MASK_KEYS:
        return size == MASK_KEYS_SIZE(round->count);
    case MASK_PARTNERS:
        return is_list(body, MASK_EXCERPT_SIZE(round->count), round->count);
    case MASK_UPLOAD:
        return size == upload;
    case MASK_MANIFEST:
        return is_list(body, mask_entry_size(&round->rules), round->count);
    case MASK_UNMASK:
        return is_unmask(bytes, size, round);
    case MASK_RESULT:
        return is_result(bytes, size, round);
    case MASK_COMPLAINT:
        return size == MASK_COMPLAINT_SIZE(round->count);
    case MASK_PROVE:
        return size == mask_prove_size(&round->rules);
    default:
        return 0;
    }
}

/* Whether a head is of this round, and of one who may say that. */
static int check_head(const uint8_t *bytes, const struct mask_round *round) {
    int is_aggregators = bytes[0] == MASK_PARTNERS ||
                         bytes[0] == MASK_MANIFEST || bytes[0] == MASK_RESULT;

    if (qres_load16(bytes + 2) != round->group ||
        qres_load32(bytes + 4) != round->number) {
        return QRES_E_STATE;
    }
    return bytes[1] < round->count &&
                   (!is_aggregators || bytes[1] == round->aggregator)
               ? QRES_OK
               : QRES_E_DATA;
}

int mask_message_check(const uint8_t *bytes, size_t size,
                       const struct mask_round *round,
                       const struct qres_signer *signer,
                       uint8_t hash[MASK_HASH_SIZE]) {
    uint8_t own[MASK_HASH_SIZE];
    int result;

    if (size < MASK_BODY + QRES_SIGNATURE_SIZE ||
        !has_form(bytes, size, round)) {
        return QRES_E_DATA;
    }
    result = check_head(bytes, round);
    if (result != QRES_OK) {
        return result;
    }
    mask_message_hash(bytes, size, round, own);
    result = check_signature(own, bytes + size - QRES_SIGNATURE_SIZE,
                             &round->parties[bytes[1]], signer);
    if (result != QRES_OK) {
        return result;
    }
    if (hash != NULL) {
        memcpy(hash, own, sizeof own);
    }
    return bytes[0];
}

/* ---- entries of MANIFEST ------------------------------------------------- */

size_t mask_entry_size(const struct mask_rules *rules) {
    return mask_sums_changes(rules)
               ? MASK_SUMMARY_SIZE(rules->proof_size)
               : MASK_UPLOAD_SIZE(rules->dimension, rules->proof_size);
}

void mask_entry_write(uint8_t *out, const uint8_t *upload,
                      const struct mask_round *round) {
    const struct mask_rules *rules = &round->rules;
    size_t size = MASK_UPLOAD_SIZE(rules->dimension, rules->proof_size);

    if (mask_sums_changes(rules)) {
        summarise(upload, round, out);
        memcpy(out + MASK_SUMMARY_PROOF + rules->proof_size,
               upload + size - QRES_SIGNATURE_SIZE, QRES_SIGNATURE_SIZE);
    } else {
        memcpy(out, upload, size);
    }
}

int mask_summary_check(const uint8_t *summary, const struct mask_round *round,
                       const struct qres_signer *signer,
                       const uint8_t partners[MASK_HASH_SIZE]) {
    uint8_t hash[MASK_HASH_SIZE];
    int result =
        summary[0] == MASK_UPLOAD ? check_head(summary, round) : QRES_E_DATA;

    if (result != QRES_OK) {
        return result;
    }
    hash_summary(summary, partners, round, hash);
    return check_signature(
        hash, summary + MASK_SUMMARY_PROOF + round->rules.proof_size,
        &round->parties[summary[1]], signer);
}

/* ---- excerpts: head, row, names, signature ------------------------------- */

void mask_excerpt_write(uint8_t *out, const uint8_t *keys,
                        const struct mask_round *round, uint8_t holder) {
    uint8_t *names = out + MASK_KEYS_ROWS + MASK_ROW_SIZE;

    memcpy(out, keys, MASK_KEYS_ROWS);
    memcpy(out + MASK_KEYS_ROWS,
           keys + MASK_KEYS_ROWS + (size_t)holder * MASK_ROW_SIZE,
           MASK_ROW_SIZE);
    name_rows(keys, round, names);
    memcpy(names + MASK_NAME_SIZE * (size_t)round->count,
           keys + MASK_KEYS_SIZE(round->count) - QRES_SIGNATURE_SIZE,
           QRES_SIGNATURE_SIZE);
}

int mask_excerpt_read(struct mask_excerpt *excerpt, const uint8_t *bytes,
                      const struct mask_round *round,
                      const struct qres_signer *signer, uint8_t holder) {
    const uint8_t *names = bytes + MASK_KEYS_ROWS + MASK_ROW_SIZE;
    struct mask_excerpt own = {bytes[1],
                               {0},
                               bytes + MASK_BODY,
                               bytes + MASK_KEYS_NAME,
                               bytes + MASK_KEYS_ROWS,
                               {{0}}};
    uint8_t name[MASK_NAME_SIZE];
    int result = bytes[0] == MASK_KEYS ? check_head(bytes, round) : QRES_E_DATA;

    if (result != QRES_OK) {
        return result;
    }
    name_row(own.row, name);
    if (memcmp(name, names + (size_t)holder * MASK_NAME_SIZE, sizeof name) !=
        0) {
        return QRES_E_DATA;
    }
    hash_keys(bytes, names, round, own.hash);
    result =
        check_signature(own.hash, names + MASK_NAME_SIZE * (size_t)round->count,
                        &round->parties[own.dealer], signer);
    if (result == QRES_OK &&
        (point_decode(&own.seal, bytes + MASK_KEYS_SEAL) != QRES_OK ||
         !mask_key_is_good(own.key))) {
        result = QRES_E_DATA;
    }
    if (result == QRES_OK) {
        *excerpt = own;
    }
    return result;
}
