/*
 * mask_aggregator.c: three lists, then the sum.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4 to 6.
 */
#include "mask_aggregator.h"
#include "swarm_masking_private.h"

#include <string.h>

static unsigned count_members(uint32_t members) {
    unsigned count = 0;

    for (; members != 0; members &= members - 1) {
        count++;
    }
    return count;
}

/* ---- what is said -------------------------------------------------------- */

static void give(const struct mask_aggregator *aggregator,
                 const struct mask_effect *effect) {
    (void)aggregator->ports->effect(aggregator->ports->context, effect);
}

static void blame(const struct mask_aggregator *aggregator, uint8_t who,
                  enum mask_fault fault) {
    const struct mask_effect effect = {
        .kind = MASK_BLAME, .who = who, .fault = fault};

    give(aggregator, &effect);
}

/* Signs and sends the first `size` bytes of `out`. */
static void put_out(struct mask_aggregator *aggregator, uint8_t to,
                    size_t size) {
    struct mask_effect effect = {
        .kind = MASK_SEND, .to = to, .bytes = aggregator->out};

    effect.size = mask_message_sign(aggregator->out, size, aggregator->round,
                                    &aggregator->ports->signer);
    give(aggregator, &effect);
}

static void send_void(struct mask_aggregator *aggregator,
                      enum mask_reason reason) {
    const struct mask_effect effect = {.kind = MASK_VOID, .reason = reason};

    mask_message_begin(aggregator->out, aggregator->round, MASK_RESULT,
                       aggregator->round->aggregator);
    memcpy(aggregator->out + MASK_BODY, aggregator->manifest, MASK_HASH_SIZE);
    aggregator->out[MASK_RESULT_REASON] = (uint8_t)reason;
    put_out(aggregator, MASK_ALL, MASK_VOID_SIZE - QRES_SIGNATURE_SIZE);
    aggregator->phase = MASK_NOTHING;
    give(aggregator, &effect);
}

/* ---- what comes ---------------------------------------------------------- */

/* Whether a member has said another thing before: then it is to blame. */
static int comes_again(const struct mask_aggregator *aggregator,
                       const uint8_t *bytes, uint32_t members,
                       const uint8_t *before, const uint8_t *hash) {
    if ((members >> bytes[1] & 1u) == 0) {
        return 0;
    }
    if (memcmp(before, hash, MASK_HASH_SIZE) != 0) {
        blame(aggregator, bytes[1], MASK_FAULT_TWICE);
    }
    return 1;
}

static bool has_key(const struct mask_aggregator *aggregator,
                    const uint8_t key[MASK_KEY_SIZE]) {
    for (unsigned i = 0; i < aggregator->round->count; i++) {
        if ((aggregator->keyed >> i & 1u) != 0 &&
            memcmp(aggregator->keys[i] + MASK_BODY, key, MASK_KEY_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

static int take_keys(struct mask_aggregator *aggregator, const uint8_t *bytes,
                     const uint8_t *hash) {
    struct point seal;
    uint8_t sender = bytes[1];

    if (comes_again(aggregator, bytes, aggregator->keyed,
                    aggregator->key_hashes[sender], hash)) {
        return QRES_E_STATE;
    }
    if (point_decode(&seal, bytes + MASK_KEYS_SEAL) != QRES_OK ||
        !mask_key_is_good(bytes + MASK_BODY)) {
        blame(aggregator, sender, MASK_FAULT_KEYS);
        return QRES_E_DATA;
    }
    if (has_key(aggregator, bytes + MASK_BODY)) {
        return QRES_E_DATA; /* either sender may have copied it */
    }
    memcpy(aggregator->keys[sender], bytes,
           MASK_KEYS_SIZE(aggregator->round->count));
    memcpy(aggregator->key_hashes[sender], hash, MASK_HASH_SIZE);
    aggregator->keyed |= UINT32_C(1) << sender;
    return QRES_OK;
}

static void add_upload(struct mask_aggregator *aggregator,
                       const struct mask_upload *upload, const uint8_t *bytes) {
    struct mask_pad *sum = &aggregator->masked;

    sum->blinding = scalar_add(&sum->blinding, &upload->blinding);
    for (size_t i = 0; i < aggregator->round->rules.dimension; i++) {
        sum->lanes[i] += qres_load32(bytes + MASK_UPLOAD_LANES + 4 * i);
    }
    mask_entry_write(aggregator->entries[upload->sender], bytes,
                     aggregator->round);
    aggregator->uploaded |= UINT32_C(1) << upload->sender;
}

/* The signed UPLOAD is evidence that every member can check. */
static void reject_upload(struct mask_aggregator *aggregator,
                          const struct mask_event *event) {
    const struct mask_effect evidence = {.kind = MASK_SEND,
                                         .to = MASK_ALL,
                                         .bytes = event->bytes,
                                         .size = event->size,
                                         .is_evidence = 1};

    blame(aggregator, event->bytes[1], MASK_FAULT_PROOF);
    if (aggregator->round->binds_parent) {
        aggregator->rejected |= UINT32_C(1) << event->bytes[1];
        give(aggregator, &evidence);
    }
}

static int take_upload(struct mask_aggregator *aggregator,
                       const struct mask_event *event, const uint8_t *hash) {
    uint8_t sender = event->bytes[1];
    struct mask_upload *upload = &aggregator->uploads[sender];
    int result;

    if (comes_again(aggregator, event->bytes, aggregator->uploaded,
                    upload->hash, hash) ||
        ((aggregator->keyed & ~aggregator->rejected) >> sender & 1u) == 0) {
        return QRES_E_STATE;
    }
    result =
        mask_upload_read(upload, event->bytes, event->size, aggregator->round,
                         &aggregator->ports->signer, aggregator->partners_hash);
    if (result == QRES_OK) {
        result = mask_upload_prove(upload, 1, aggregator->round,
                                   &aggregator->ports->prover);
    }
    if (result == QRES_E_RANGE) {
        reject_upload(aggregator, event);
    }
    if (result == QRES_OK) {
        add_upload(aggregator, upload, event->bytes);
    }
    return result;
}

/* Whether a share has the name that its dealer gave it. */
static int take_share(struct mask_aggregator *aggregator, unsigned dealer,
                      uint8_t holder, const uint8_t *bytes) {
    const uint8_t *wanted =
        aggregator->keys[dealer] + MASK_KEYS_ROWS + holder * MASK_ROW_SIZE;
    struct scalar *share = &aggregator->shares[dealer][holder];
    uint8_t name[MASK_NAME_SIZE];

    if ((aggregator->uploaded >> dealer & 1u) == 0) {
        wanted += MASK_NAME_SIZE;
    }
    if (scalar_decode(share, bytes) != QRES_OK) {
        return 0;
    }
    mask_share_name(share, name);
    if (memcmp(name, wanted, sizeof name) != 0) {
        return 0;
    }
    aggregator->given[dealer] |= UINT32_C(1) << holder;
    return 1;
}

static int take_answer(struct mask_aggregator *aggregator, const uint8_t *bytes,
                       const uint8_t *hash) {
    uint32_t dealers = qres_load32(bytes + MASK_BODY + MASK_HASH_SIZE);
    const uint8_t *share = bytes + MASK_UNMASK_SHARES;
    uint8_t sender = bytes[1];
    int lies = 0;

    if (comes_again(aggregator, bytes, aggregator->answered,
                    aggregator->answer_hashes[sender], hash) ||
        (aggregator->keyed >> sender & 1u) == 0 ||
        memcmp(bytes + MASK_BODY, aggregator->manifest, MASK_HASH_SIZE) != 0) {
        return QRES_E_STATE;
    }
    memcpy(aggregator->answer_hashes[sender], hash, MASK_HASH_SIZE);
    aggregator->answered |= UINT32_C(1) << sender;
    for (unsigned i = 0; i < aggregator->round->count; i++) {
        if ((dealers >> i & 1u) != 0) {
            lies |= (aggregator->keyed >> i & 1u) == 0 ||
                    !take_share(aggregator, i, sender, share);
            share += SCALAR_SIZE;
        }
    }
    if (lies) {
        blame(aggregator, sender, MASK_FAULT_SHARE);
    }
    return QRES_OK;
}

static int hear(struct mask_aggregator *aggregator,
                const struct mask_event *event) {
    uint8_t hash[MASK_HASH_SIZE];
    enum mask_fault fault;
    uint8_t who;
    int type = mask_message_check(event->bytes, event->size, aggregator->round,
                                  &aggregator->ports->signer, hash);

    if (type < 0) {
        return type;
    }
    if (type == MASK_COMPLAINT) {
        who = mask_complaint_judge(event->bytes, aggregator->round,
                                   &aggregator->ports->signer, &fault);
        blame(aggregator, who, fault);
        return QRES_OK;
    }
    if (type == MASK_KEYS && aggregator->phase == MASK_COLLECTS_KEYS) {
        return take_keys(aggregator, event->bytes, hash);
    }
    if (type == MASK_UPLOAD && aggregator->phase == MASK_COLLECTS_UPLOADS) {
        return take_upload(aggregator, event, hash);
    }
    if (type == MASK_UNMASK && aggregator->phase == MASK_COLLECTS_ANSWERS) {
        return take_answer(aggregator, event->bytes, hash);
    }
    return QRES_E_STATE;
}

/* ---- ends of phases ------------------------------------------------------ */

static void send_partners(struct mask_aggregator *aggregator) {
    const struct mask_round *round = aggregator->round;

    mask_partners_hash(aggregator->key_hashes[0], aggregator->keyed, round,
                       aggregator->partners_hash);
    for (uint8_t to = 0; to < round->count; to++) {
        size_t size = MASK_BODY;

        if ((aggregator->keyed >> to & 1u) == 0) {
            continue;
        }
        mask_message_begin(aggregator->out, round, MASK_PARTNERS,
                           round->aggregator);
        for (unsigned i = 0; i < round->count; i++) {
            if ((aggregator->keyed >> i & 1u) != 0) {
                mask_excerpt_write(aggregator->out + size, aggregator->keys[i],
                                   round, to);
                size += MASK_EXCERPT_SIZE(round->count);
            }
        }
        put_out(aggregator, to, size);
    }
}

static void send_manifest(struct mask_aggregator *aggregator) {
    const struct mask_round *round = aggregator->round;
    size_t part = mask_entry_size(&round->rules);
    size_t size = MASK_BODY;

    mask_message_begin(aggregator->out, round, MASK_MANIFEST,
                       round->aggregator);
    for (unsigned i = 0; i < round->count; i++) {
        if ((aggregator->uploaded >> i & 1u) != 0) {
            memcpy(aggregator->out + size, aggregator->entries[i], part);
            size += part;
        }
    }
    mask_message_hash(aggregator->out, size + QRES_SIGNATURE_SIZE, round,
                      aggregator->manifest);
    put_out(aggregator, MASK_ALL, size);
}

static void send_result(struct mask_aggregator *aggregator) {
    const struct mask_round *round = aggregator->round;
    struct mask_total total;
    struct mask_effect effect = {.kind = MASK_SUM, .sums = total.sums};
    uint8_t dealer = 0;
    enum mask_reason reason = mask_opening_sum(aggregator, &total, &dealer);

    if (reason == MASK_BAD_SHARES) {
        blame(aggregator, dealer, MASK_FAULT_DEALT);
    }
    if (reason != MASK_CLOSED) {
        send_void(aggregator, reason);
        return;
    }
    mask_message_begin(aggregator->out, round, MASK_RESULT, round->aggregator);
    memcpy(aggregator->out + MASK_BODY, aggregator->manifest, MASK_HASH_SIZE);
    aggregator->out[MASK_RESULT_REASON] = MASK_CLOSED;
    memcpy(aggregator->out + MASK_RESULT_REASON + 1, total.blinding.bytes,
           SCALAR_SIZE);
    for (size_t i = 0; i < round->rules.dimension; i++) {
        qres_store32(aggregator->out + MASK_RESULT_LANES + 4 * i,
                     (uint32_t)total.sums[i]);
    }
    aggregator->phase = MASK_NOTHING;
    put_out(aggregator, MASK_ALL,
            MASK_RESULT_SIZE(round->rules.dimension) - QRES_SIGNATURE_SIZE);
    effect.count = (uint8_t)total.count;
    give(aggregator, &effect);
}

static int close_phase(struct mask_aggregator *aggregator) {
    unsigned least = aggregator->round->threshold;

    switch ((enum mask_collecting)aggregator->phase) {
    case MASK_COLLECTS_KEYS:
        if (count_members(aggregator->keyed) < least) {
            send_void(aggregator, MASK_FEW_KEYS);
            return QRES_OK;
        }
        aggregator->phase = MASK_COLLECTS_UPLOADS;
        send_partners(aggregator);
        return QRES_OK;
    case MASK_COLLECTS_UPLOADS:
        if (count_members(aggregator->uploaded) <
            mask_round_uploads_min(aggregator->round,
                                   count_members(aggregator->keyed))) {
            send_void(aggregator, MASK_FEW_UPLOADS);
            return QRES_OK;
        }
        aggregator->phase = MASK_COLLECTS_ANSWERS;
        send_manifest(aggregator);
        return QRES_OK;
    case MASK_COLLECTS_ANSWERS:
        send_result(aggregator);
        return QRES_OK;
    case MASK_NOTHING:
    default:
        return QRES_E_STATE;
    }
}

/* ---- steps --------------------------------------------------------------- */

void mask_aggregator_init(struct mask_aggregator *aggregator,
                          const struct mask_round *round,
                          const struct mask_ports *ports) {
    memset(aggregator, 0, sizeof *aggregator);
    aggregator->round = round;
    aggregator->ports = ports;
}

unsigned mask_aggregator_missing(const struct mask_aggregator *aggregator) {
    uint32_t expected = aggregator->keyed & ~aggregator->rejected;

    switch ((enum mask_collecting)aggregator->phase) {
    case MASK_COLLECTS_KEYS:
        return aggregator->round->count - count_members(aggregator->keyed);
    case MASK_COLLECTS_UPLOADS:
        return count_members(expected & ~aggregator->uploaded);
    case MASK_COLLECTS_ANSWERS:
        return count_members(expected & ~aggregator->answered);
    case MASK_NOTHING:
    default:
        return 0;
    }
}

int mask_aggregator_step(struct mask_aggregator *aggregator,
                         const struct mask_event *event) {
    switch (event->kind) {
    case MASK_BEGIN:
        if (aggregator->phase != MASK_NOTHING || aggregator->keyed != 0) {
            return QRES_E_STATE;
        }
        aggregator->phase = MASK_COLLECTS_KEYS;
        return QRES_OK;
    case MASK_HEAR:
        return hear(aggregator, event);
    case MASK_CLOSE:
        return close_phase(aggregator);
    default:
        return QRES_E_ARG;
    }
}
