/*
 * mask_member.c: keys, an update under pads, an answer, a sum that is checked.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4.
 */
#include "swarm_masking_private.h"

#include <string.h>

#include "mask_member.h"
#include "shamir.h"
#include "swarm_proof.h"

/* ---- what is said -------------------------------------------------------- */

static void put_out(const struct mask_member *member, uint8_t to, size_t size) {
    const struct mask_effect effect = {
        .kind = MASK_SEND, .to = to, .bytes = member->out, .size = size};

    (void)member->ports->effect(member->ports->context, &effect);
}

static void blame(const struct mask_member *member, uint8_t who,
                  enum mask_fault fault) {
    const struct mask_effect effect = {
        .kind = MASK_BLAME, .who = who, .fault = fault};

    (void)member->ports->effect(member->ports->context, &effect);
}

void mask_member_forget(struct mask_member *member) {
    mask_secrets_forget(&member->secrets);
    ristretto_wipe(&member->sealing, sizeof member->sealing);
    ristretto_wipe(member->secret, sizeof member->secret);
    ristretto_wipe(member->values, sizeof member->values);
    ristretto_wipe(member->shares, sizeof member->shares);
    ristretto_wipe(member->out, sizeof member->out);
    member->phase = MASK_OVER;
}

static int end_void(struct mask_member *member, enum mask_reason reason) {
    const struct mask_effect effect = {.kind = MASK_VOID, .reason = reason};

    mask_member_forget(member);
    (void)member->ports->effect(member->ports->context, &effect);
    return QRES_OK;
}

/* The aggregator has signed what no honest one does. */
static int give_up(struct mask_member *member, enum mask_fault fault) {
    blame(member, member->round->aggregator, fault);
    return end_void(member, MASK_NO_AGGREGATOR);
}

/* ---- KEYS ---------------------------------------------------------------- */

void mask_member_init(struct mask_member *member,
                      const struct mask_round *round,
                      const struct mask_ports *ports, uint8_t position,
                      const uint8_t secret[32]) {
    struct point key;

    QRES_ASSERT(position < round->count);
    memset(member, 0, sizeof *member);
    member->round = round;
    member->ports = ports;
    member->position = position;
    memcpy(member->secret, secret, sizeof member->secret);
    mask_sealing_derive(&member->sealing, &key, secret);
}

static void write_rows(struct mask_member *member) {
    const struct mask_round *round = member->round;
    const struct mask_secrets *secrets = &member->secrets;
    size_t terms = round->threshold - 1u;

    for (uint8_t i = 0; i < round->count; i++) {
        const struct mask_deal deal = {round, member->position, i};
        struct mask_shares shares = {
            shamir_share(&secrets->self, secrets->self_terms, terms, i),
            shamir_share(&secrets->mask, secrets->mask_terms, terms, i)};
        struct point common;

        (void)point_multiply(&common, &secrets->seal,
                             &round->parties[i].sealing);
        mask_row_seal(member->out + MASK_KEYS_ROWS + (size_t)i * MASK_ROW_SIZE,
                      &deal, &common, &shares);
        ristretto_wipe(&shares, sizeof shares);
        ristretto_wipe(&common, sizeof common);
    }
}

static int check_begin(const struct mask_member *member,
                       const struct mask_event *event) {
    const struct mask_rules *rules = &member->round->rules;
    uint64_t square = 0;

    if (member->phase != MASK_IDLE || rules->number < event->mark.roster ||
        (rules->number == event->mark.roster &&
         member->round->number < event->mark.round)) {
        return QRES_E_STATE;
    }
    for (size_t i = 0; i < rules->dimension; i++) {
        int64_t value = event->values[i];

        if (value > INT64_C(1) << 25 || value < -(INT64_C(1) << 25)) {
            return QRES_E_RANGE;
        }
        square += (uint64_t)(value * value);
    }
    return square <= rules->bound ? QRES_OK : QRES_E_RANGE;
}

static int begin(struct mask_member *member, const struct mask_event *event) {
    const struct mask_round *round = member->round;
    const struct mask_effect store = {
        .kind = MASK_STORE,
        .mark = {round->rules.number, round->number + UINT64_C(1)}};
    int result = check_begin(member, event);
    struct point seal;

    if (result == QRES_OK) {
        result = member->ports->effect(member->ports->context, &store);
    }
    if (result != QRES_OK) {
        return result;
    }
    memcpy(member->values, event->values,
           round->rules.dimension * sizeof member->values[0]);
    mask_secrets_draw(&member->secrets, round, member->secret, event->fresh);
    mask_message_begin(member->out, round, MASK_KEYS, member->position);
    memcpy(member->out + MASK_BODY, member->secrets.pair.key, MASK_KEY_SIZE);
    seal = mask_sealing_key(&member->secrets.seal);
    memcpy(member->out + MASK_KEYS_SEAL, seal.bytes, POINT_SIZE);
    mask_share_name(&member->secrets.self, member->out + MASK_KEYS_NAME);
    write_rows(member);
    member->phase = MASK_KEYED;
    put_out(member, round->aggregator,
            mask_message_sign(
                member->out, MASK_KEYS_SIZE(round->count) - QRES_SIGNATURE_SIZE,
                round, &member->ports->signer));
    return QRES_OK;
}

/* ---- PARTNERS to UPLOAD -------------------------------------------------- */

/*
 * Keeps the shares that a partner dealt, or reports the partner to the host.
 * A COMPLAINT would be unsafe: the dealer can choose E so that the disclosed
 * point decrypts the shares of an honest member (spec/masking.md 6).
 */
static void take_shares(struct mask_member *member,
                        const struct mask_excerpt *excerpt) {
    const struct mask_deal deal = {member->round, excerpt->dealer,
                                   member->position};
    struct point common;

    (void)point_multiply(&common, &member->sealing, &excerpt->seal);
    if (mask_row_open(&member->shares[excerpt->dealer], &deal, &common,
                      excerpt->row) == QRES_OK) {
        member->held |= UINT32_C(1) << excerpt->dealer;
    } else {
        blame(member, excerpt->dealer, MASK_FAULT_DEALT);
    }
    ristretto_wipe(&common, sizeof common);
}

/* Commits to the update and proves its norm, behind the lanes of `out`. */
static int commit(struct mask_member *member, struct mask_claim *claim) {
    const struct mask_ports *ports = member->ports;
    const struct mask_rules *rules = &member->round->rules;
    const struct qres_part nonce = {member->secrets.nonce.bytes, SCALAR_SIZE};
    uint8_t fresh[32];
    const struct norm_witness witness = {
        member->values, member->secrets.blinding, member->secret, fresh};
    int result =
        commitment_make(&claim->commitment, ports->generators, member->values,
                        rules->dimension, &member->secrets.blinding);

    if (result == QRES_OK && rules->proof_size != 0) {
        mask_hash(MASK_HASH_PROOF, &nonce, 1, fresh, sizeof fresh);
        result = ports->prover.prove(ports->prover.context, claim, &witness,
                                     member->out + MASK_UPLOAD_LANES +
                                         4 * (size_t)rules->dimension);
        ristretto_wipe(fresh, sizeof fresh);
    }
    return result;
}

static int send_upload(struct mask_member *member, struct mask_pad *masked) {
    const struct mask_round *round = member->round;
    struct mask_claim claim = {.round = round, .position = member->position};
    size_t size =
        MASK_UPLOAD_SIZE(round->rules.dimension, round->rules.proof_size);
    int result = commit(member, &claim);

    if (result != QRES_OK) {
        (void)end_void(member, MASK_LEFT_OUT);
        return result;
    }
    masked->blinding = scalar_add(&masked->blinding, &member->secrets.blinding);
    mask_message_begin(member->out, round, MASK_UPLOAD, member->position);
    memcpy(member->out + MASK_BODY, member->partners_hash, MASK_HASH_SIZE);
    memcpy(member->out + MASK_UPLOAD_POINT, claim.commitment.bytes, POINT_SIZE);
    memcpy(member->out + MASK_UPLOAD_RHO, masked->blinding.bytes, SCALAR_SIZE);
    for (size_t i = 0; i < round->rules.dimension; i++) {
        qres_store32(member->out + MASK_UPLOAD_LANES + 4 * i,
                     masked->lanes[i] + (uint32_t)member->values[i]);
    }
    member->phase = MASK_UPLOADED;
    put_out(member, round->aggregator,
            mask_message_sign(member->out, size - QRES_SIGNATURE_SIZE, round,
                              &member->ports->signer));
    return QRES_OK;
}

/* Reads the list into `excerpts`, sets `partners`. Returns 0, or an error. */
static int read_partners(struct mask_member *member,
                         const struct mask_event *event,
                         struct mask_excerpt *excerpts) {
    const struct mask_round *round = member->round;
    size_t part = MASK_EXCERPT_SIZE(round->count);
    uint8_t hashes[MASK_GROUP_MAX][MASK_HASH_SIZE];
    unsigned count = 0;

    member->partners = 0;
    for (size_t at = MASK_BODY; at + part < event->size; at += part) {
        struct mask_excerpt *excerpt = &excerpts[count++];

        if (mask_excerpt_read(excerpt, event->bytes + at, round,
                              &member->ports->signer,
                              member->position) != QRES_OK ||
            member->partners >> excerpt->dealer != 0) {
            return QRES_E_DATA;
        }
        member->partners |= UINT32_C(1) << excerpt->dealer;
        memcpy(hashes[excerpt->dealer], excerpt->hash, MASK_HASH_SIZE);
    }
    mask_partners_hash(hashes[0], member->partners, round,
                       member->partners_hash);
    member->partner_count = (uint8_t)count;
    return count >= round->threshold ? QRES_OK : QRES_E_DATA;
}

/* The masks for two partners with the same key X can cancel each other. */
static bool has_equal_keys(const struct mask_excerpt *excerpts, size_t count) {
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < i; k++) {
            if (memcmp(excerpts[i].key, excerpts[k].key, MASK_KEY_SIZE) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Adds the pad that the member has in common with a partner. */
static void add_pad(const struct mask_member *member, struct mask_pad *masked,
                    const struct mask_excerpt *partner) {
    struct mask_pad pad;
    int result =
        mask_pad_pair(&pad, member->round, &member->secrets.pair, partner->key);

    QRES_ASSERT(result == QRES_OK); /* an excerpt has no key of small order */
    (void)result;
    if (partner->dealer > member->position) {
        mask_pad_add(masked, &pad);
    } else {
        mask_pad_subtract(masked, &pad);
    }
    ristretto_wipe(&pad, sizeof pad);
}

static int hear_partners(struct mask_member *member,
                         const struct mask_event *event) {
    struct mask_excerpt excerpts[MASK_GROUP_MAX];
    struct mask_pad masked;
    int result;

    if (member->phase != MASK_KEYED) {
        return QRES_E_STATE;
    }
    if (read_partners(member, event, excerpts) != QRES_OK) {
        return give_up(member, MASK_FAULT_LIST);
    }
    if ((member->partners >> member->position & 1u) == 0) {
        return end_void(member, MASK_LEFT_OUT);
    }
    if (has_equal_keys(excerpts, member->partner_count)) {
        /* Not a fault of the aggregator, because release 0.3 lists them. */
        return end_void(member, MASK_NO_AGGREGATOR);
    }
    mask_pad_self(&masked, member->round, &member->secrets.self);
    for (size_t i = 0; i < member->partner_count; i++) {
        take_shares(member, &excerpts[i]);
        if (excerpts[i].dealer != member->position) {
            add_pad(member, &masked, &excerpts[i]);
        }
    }
    result = send_upload(member, &masked);
    ristretto_wipe(&masked, sizeof masked);
    return result;
}

/* ---- MANIFEST to UNMASK -------------------------------------------------- */

/* Adds up the commitments. Returns who is listed, or 0 if one may not be. */
static uint32_t read_manifest(struct mask_member *member,
                              const struct mask_event *event,
                              struct mask_upload uploads[MASK_GROUP_MAX]) {
    const struct mask_round *round = member->round;
    size_t part = mask_entry_size(&round->rules);
    struct mask_total *total = &member->total;
    uint32_t listed = 0;

    memset(total, 0, sizeof *total);
    for (size_t at = MASK_BODY; at + part < event->size; at += part) {
        struct mask_upload *upload = &uploads[total->count++];

        if (mask_entry_read(upload, event->bytes + at, round,
                            &member->ports->signer,
                            member->partners_hash) != QRES_OK ||
            listed >> upload->sender != 0 ||
            (member->partners >> upload->sender & 1u) == 0) {
            return 0;
        }
        listed |= UINT32_C(1) << upload->sender;
        total->commitments =
            point_add(&total->commitments, &upload->commitment);
    }
    return total->count >= mask_round_uploads_min(round, member->partner_count)
               ? listed
               : 0;
}

static void send_unmask(struct mask_member *member, uint32_t listed) {
    size_t size = MASK_UNMASK_SHARES;

    mask_message_begin(member->out, member->round, MASK_UNMASK,
                       member->position);
    memcpy(member->out + MASK_BODY, member->manifest, MASK_HASH_SIZE);
    qres_store32(member->out + MASK_BODY + MASK_HASH_SIZE, member->held);
    for (unsigned i = 0; i < member->round->count; i++) {
        if ((member->held >> i & 1u) != 0) {
            const struct mask_shares *shares = &member->shares[i];
            const struct scalar *share =
                (listed >> i & 1u) != 0 ? &shares->self : &shares->mask;

            memcpy(member->out + size, share->bytes, SCALAR_SIZE);
            size += SCALAR_SIZE;
        }
    }
    put_out(member, member->round->aggregator,
            mask_message_sign(member->out, size, member->round,
                              &member->ports->signer));
}

static void blame_if_invalid(const struct mask_member *member,
                             const struct mask_upload *upload) {
    if (mask_upload_prove(upload, 1, member->round, &member->ports->prover) ==
        QRES_E_RANGE) {
        blame(member, upload->sender, MASK_FAULT_PROOF);
    }
}

/* The proof does not depend on the list of partners, so any list will do. */
static int examine_upload(struct mask_member *member,
                          const struct mask_event *event) {
    uint32_t sender = UINT32_C(1) << event->bytes[1];
    struct mask_upload upload;

    if (!member->round->binds_parent || (member->examined & sender) != 0 ||
        mask_upload_read(&upload, event->bytes, event->size, member->round,
                         &member->ports->signer,
                         event->bytes + MASK_BODY) != QRES_OK) {
        return QRES_E_DATA;
    }
    member->examined |= sender;
    blame_if_invalid(member, &upload);
    return QRES_OK;
}

static int hear_manifest(struct mask_member *member,
                         const struct mask_event *event, const uint8_t *hash) {
    struct mask_upload uploads[MASK_GROUP_MAX];
    uint32_t listed;
    int result;

    if (member->phase == MASK_ANSWERED) {
        if (memcmp(hash, member->manifest, MASK_HASH_SIZE) != 0) {
            blame(member, member->round->aggregator, MASK_FAULT_TWICE);
        }
        return QRES_E_STATE;
    }
    if (member->phase != MASK_UPLOADED) {
        return QRES_E_STATE;
    }
    listed = read_manifest(member, event, uploads);
    result = listed == 0
                 ? QRES_E_DATA
                 : mask_upload_prove(uploads, member->total.count,
                                     member->round, &member->ports->prover);
    if (result == QRES_E_MEMORY) {
        return end_void(member, MASK_LEFT_OUT);
    }
    if (result == QRES_E_RANGE && member->round->binds_parent) {
        for (size_t i = 0; i < member->total.count; i++) {
            blame_if_invalid(member, &uploads[i]);
        }
    }
    if (result != QRES_OK) {
        return give_up(member, MASK_FAULT_LIST);
    }
    member->listed = listed;
    memcpy(member->manifest, hash, MASK_HASH_SIZE);
    member->phase = MASK_ANSWERED;
    member->is_in = listed >> member->position & 1u;
    if (member->is_in) {
        send_unmask(member, listed);
    }
    mask_secrets_forget(&member->secrets);
    ristretto_wipe(member->shares, sizeof member->shares);
    return QRES_OK;
}

/* ---- RESULT -------------------------------------------------------------- */

static int hear_result(struct mask_member *member,
                       const struct mask_event *event) {
    uint8_t reason = event->bytes[MASK_RESULT_REASON];
    struct mask_total *total = &member->total;
    const struct mask_effect effect = {.kind = MASK_SUM,
                                       .count = (uint8_t)total->count,
                                       .is_in = member->is_in,
                                       .sums = total->sums};

    if (member->phase == MASK_IDLE || member->phase == MASK_OVER) {
        return QRES_E_STATE;
    }
    if (member->phase == MASK_ANSWERED &&
        memcmp(event->bytes + MASK_BODY, member->manifest, MASK_HASH_SIZE) !=
            0) {
        return give_up(member, MASK_FAULT_TWICE);
    }
    if (reason != MASK_CLOSED) {
        return end_void(member, (enum mask_reason)reason);
    }
    if (member->phase != MASK_ANSWERED) {
        return end_void(member, MASK_LEFT_OUT); /* no manifest came */
    }
    for (size_t i = 0; i < member->round->rules.dimension; i++) {
        total->sums[i] =
            qres_int32(qres_load32(event->bytes + MASK_RESULT_LANES + 4 * i));
    }
    if (scalar_decode(&total->blinding,
                      event->bytes + MASK_RESULT_REASON + 1) != QRES_OK ||
        mask_total_check(total, member->round, member->ports->generators) !=
            QRES_OK) {
        return give_up(member, MASK_FAULT_SUM);
    }
    mask_member_forget(member);
    (void)member->ports->effect(member->ports->context, &effect);
    return QRES_OK;
}

/* ---- steps --------------------------------------------------------------- */

static int hear(struct mask_member *member, const struct mask_event *event) {
    uint8_t hash[MASK_HASH_SIZE];
    enum mask_fault fault;
    uint8_t who;
    int type = mask_message_check(event->bytes, event->size, member->round,
                                  &member->ports->signer, hash);

    switch (type) {
    case MASK_PARTNERS:
        return hear_partners(member, event);
    case MASK_UPLOAD:
        return examine_upload(member, event);
    case MASK_MANIFEST:
        return hear_manifest(member, event, hash);
    case MASK_RESULT:
        return hear_result(member, event);
    case MASK_COMPLAINT:
        who = mask_complaint_judge(event->bytes, member->round,
                                   &member->ports->signer, &fault);
        blame(member, who, fault);
        return QRES_OK;
    default:
        return type < 0 ? type : QRES_E_DATA;
    }
}

int mask_member_step(struct mask_member *member,
                     const struct mask_event *event) {
    switch (event->kind) {
    case MASK_BEGIN:
        return begin(member, event);
    case MASK_HEAR:
        return hear(member, event);
    case MASK_CLOSE:
        return member->phase == MASK_IDLE || member->phase == MASK_OVER
                   ? QRES_E_STATE
                   : end_void(member, MASK_NO_AGGREGATOR);
    default:
        return QRES_E_ARG;
    }
}
