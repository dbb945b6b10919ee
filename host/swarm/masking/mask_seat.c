/*
 * mask_seat.c: the two machines of a member, and what they say to each other.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4 and 9.
 */
#include "mask_aggregator.h"
#include "mask_audit.h"
#include "mask_member.h"
#include "mask_seat.h"
#include "swarm_masking_private.h"

#include <stdlib.h>
#include <string.h>

/* On demand alone: without proofs. Summaries are shorter. */
#define MANIFEST_MAX                                                           \
    (MASK_BODY +                                                               \
     MASK_GROUP_MAX * MASK_UPLOAD_SIZE(MASK_MODEL_DIMENSION_MAX, 0) +          \
     QRES_SIGNATURE_SIZE)

/* What one machine has said to the other, in order: not within its own step. */
struct note {
    struct note *next;
    size_t size;
    uint8_t is_for_all; /* for the aggregator's machine, or for the member's */
    uint8_t bytes[];
};

struct mask_seat {
    struct mask_round round;
    struct mask_seat_port port;
    struct mask_ports own_ports;
    struct mask_ports ports; /* of the aggregator */
    struct mask_member member;
    struct mask_aggregator *aggregator; /* NULL: another member is */
    struct note *notes;
    struct mask_verdicts verdicts;
    uint32_t accusers; /* by position: one complaint of each is handed on */
    uint8_t position;
    uint8_t has_spoken; /* to others, since the host was here */
    /* Where updates are proved on demand. */
    struct mask_debts *debts;  /* the host's, as is */
    const uint8_t *secret;     /* that of the member */
    struct mask_record record; /* until UPLOAD is made */
    uint32_t provers[2];       /* as `accusers`: of rounds before, of this */
    uint8_t is_told;           /* who owes a proof of this round */
    struct qres_part result;   /* that is heard or said just now */
    size_t manifest_size;
    uint8_t manifest[MANIFEST_MAX]; /* the one that counts */
};

/* ---- mask debts ---------------------------------------------------------- */

/*
 * Who owes the proof of an update, from round to round. Spec: spec/masking.md 8
 * and 9.
 */

/*
 * Makes the own PROVE before an update leaves, so that nothing secret has to
 * be kept for it. An update that is too long has none.
 *
 *   ports   in
 *   secret  in  [32]  that of mask_member_init()
 *   record  in
 *   upload  in        the message UPLOAD of
 *   round   in
 */
static void
mask_debts_ready(struct mask_debts *debts, const struct mask_ports *ports,
                 const uint8_t secret[32], const struct mask_record *record,
                 const uint8_t *upload, const struct mask_round *round) {
    uint8_t position = upload[1];
    struct mask_audit audit = {.round = round,
                               .drawn = UINT32_C(1) << position};
    int result;

    memcpy(audit.commitments[position].bytes, upload + MASK_UPLOAD_POINT,
           POINT_SIZE);
    result =
        mask_audit_prove(&audit, ports, position, secret, record, debts->own);
    debts->own_size =
        result == QRES_OK ? (uint16_t)mask_prove_size(&round->rules) : 0;
}

/* A round has a sum: who was drawn owes a proof. */
static void mask_debts_add(struct mask_debts *debts,
                           const struct mask_audit *audit, uint8_t position) {
    uint32_t own = UINT32_C(1) << position;
    uint32_t drawn = audit->drawn & ~own;

    if ((audit->listed & own) != 0 && (audit->drawn & own) == 0) {
        debts->own_size = 0; /* nobody will ask */
    }
    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        if ((drawn >> i & 1u) != 0) {
            debts->of[i].round = audit->round->number;
            debts->of[i].commitment = audit->commitments[i];
            memcpy(debts->of[i].parent, audit->round->parent, MASK_HASH_SIZE);
        }
    }
    debts->owing |= drawn;
}

void mask_debts_expire(struct mask_debts *debts,
                       const struct mask_round *round) {
    for (unsigned i = 0; i < round->count && round->binds_parent; i++) {
        if (round->number > (uint64_t)debts->of[i].round + MASK_DEBT_ROUNDS) {
            debts->owing &= ~(UINT32_C(1) << i);
        }
    }
}

/*
 * Takes PROVE of this round, or of one before. Returns 0, or
 *   QRES_E_DATA, QRES_E_CHECKSUM  as mask_message_check()
 *   QRES_E_STATE  it is signed, but the sender owes no proof of that round
 *   QRES_E_RANGE  the sender has signed a proof that is false
 */
static QRES_MUST_CHECK int mask_debts_hear(struct mask_debts *debts,
                                           const struct mask_round *round,
                                           const struct mask_ports *ports,
                                           const uint8_t *bytes, size_t size) {
    struct mask_round then = *round;
    struct mask_audit audit = {.round = &then};
    const struct mask_debt *debt;
    int result;

    if (size < MASK_BODY || bytes[0] != MASK_PROVE ||
        bytes[1] >= round->count || qres_load32(bytes + 4) > round->number) {
        return QRES_E_DATA;
    }
    then.number = qres_load32(bytes + 4);
    debt = &debts->of[bytes[1]];
    if ((debts->owing >> bytes[1] & 1u) != 0 && debt->round == then.number) {
        audit.drawn = UINT32_C(1) << bytes[1];
        audit.commitments[bytes[1]] = debt->commitment;
        memcpy(then.parent, debt->parent, MASK_HASH_SIZE);
    }
    mask_round_move(&then, then.number);
    result = mask_audit_hear(&audit, ports, bytes, size);
    debts->owing &= ~audit.proved;
    return result;
}

/* ---- what the machines say ----------------------------------------------- */

/* Without memory a message is lost, as others are on the way. */
static void keep(struct mask_seat *seat, const uint8_t *bytes, size_t size,
                 int is_for_all) {
    struct note **end = &seat->notes;
    struct note *note = malloc(sizeof *note + size);

    if (note != NULL) {
        note->next = NULL;
        note->size = size;
        note->is_for_all = (uint8_t)is_for_all;
        memcpy(note->bytes, bytes, size);
        while (*end != NULL) {
            end = &(*end)->next;
        }
        *end = note;
    }
}

static int say(struct mask_seat *seat, const struct mask_effect *effect) {
    seat->has_spoken |= effect->to != seat->position;
    return seat->port.effect(seat->port.context, effect);
}

static int pass_blame(struct mask_seat *seat, const struct mask_effect *blame) {
    uint32_t member = UINT32_C(1) << blame->who;

    if (blame->fault == MASK_FAULT_PROOF) {
        if ((seat->verdicts.invalid & member) != 0) {
            return QRES_OK;
        }
        seat->verdicts.invalid |= member;
    }
    return seat->port.effect(seat->port.context, blame);
}

/* ---- proofs on demand ---------------------------------------------------- */

/* Whoever missed the own proof hears it in the next round, before KEYS. */
static void send_proof(struct mask_seat *seat) {
    const struct mask_effect effect = {
        .kind = MASK_SEND,
        .to = seat->aggregator != NULL ? MASK_ALL : seat->round.aggregator,
        .bytes = seat->debts->own,
        .size = seat->debts->own_size};

    if (seat->debts->own_size != 0) {
        (void)say(seat, &effect);
    }
}

static void keep_manifest(struct mask_seat *seat, const uint8_t *bytes,
                          size_t size) {
    if (seat->round.rules.share != 0 && bytes[0] == MASK_MANIFEST) {
        QRES_ASSERT(size <= sizeof seat->manifest);
        memcpy(seat->manifest, bytes, size);
        seat->manifest_size = size;
    }
}

/* The sum is known: so is who has to prove. */
static int take_sum(struct mask_seat *seat, const struct mask_effect *effect) {
    const struct qres_part manifest = {seat->manifest, seat->manifest_size};
    struct mask_audit audit;
    int result;

    if (seat->round.rules.share == 0 ||
        mask_audit_draw(&audit, &seat->round, &seat->ports.signer, &manifest,
                        &seat->result, seat->round.rules.share) != QRES_OK) {
        return seat->port.effect(seat->port.context, effect);
    }
    mask_debts_add(seat->debts, &audit, seat->position);
    result = seat->port.effect(seat->port.context, effect);
    if ((audit.drawn >> seat->position & 1u) != 0) {
        send_proof(seat);
    }
    return result;
}

/* The aggregator hands on what is signed, also if it does not miss it itself:
 * of each member one proof of this round, and one of those before. */
static void hand_on(struct mask_seat *seat, const uint8_t *bytes, size_t size) {
    struct mask_effect effect = {
        .kind = MASK_SEND, .bytes = bytes, .size = size};
    uint32_t *provers =
        &seat->provers[qres_load32(bytes + 4) == seat->round.number];

    if (seat->aggregator != NULL && (*provers >> bytes[1] & 1u) == 0) {
        *provers |= UINT32_C(1) << bytes[1];
        for (; effect.to < seat->round.count; effect.to++) {
            if (effect.to != bytes[1] && effect.to != seat->position) {
                (void)say(seat, &effect);
            }
        }
    }
}

static void hear_proof(struct mask_seat *seat, const uint8_t *bytes,
                       size_t size) {
    const struct mask_effect blame = {
        .kind = MASK_BLAME, .who = bytes[1], .fault = MASK_FAULT_PROOF};
    bool is_current = qres_load32(bytes + 4) == seat->round.number;
    int result =
        mask_debts_hear(seat->debts, &seat->round, &seat->ports, bytes, size);

    /* Anyone can replay the proof of an earlier round: it earns no verdict. */
    if (is_current && result == QRES_E_RANGE) {
        (void)pass_blame(seat, &blame);
    } else if (result == QRES_E_RANGE) {
        (void)seat->port.effect(seat->port.context, &blame);
    } else if (is_current && result == QRES_OK) {
        seat->verdicts.valid |= UINT32_C(1) << bytes[1];
    }
    /* Only the members that await an earlier proof still know its parent. */
    if (result == QRES_OK || result == QRES_E_STATE || result == QRES_E_RANGE ||
        (result == QRES_E_CHECKSUM && !is_current &&
         seat->round.binds_parent)) {
        hand_on(seat, bytes, size);
    }
}

/* Its time is over: who has not proved an update of this round is named. */
static void tell_owing(struct mask_seat *seat) {
    struct mask_effect blame = {.kind = MASK_BLAME, .fault = MASK_FAULT_OWES};

    if (seat->round.rules.share == 0 || seat->is_told) {
        return;
    }
    seat->is_told = 1;
    for (; blame.who < seat->round.count; blame.who++) {
        if ((seat->debts->owing >> blame.who & 1u) != 0 &&
            seat->debts->of[blame.who].round == seat->round.number) {
            (void)seat->port.effect(seat->port.context, &blame);
        }
    }
}

/* ---- what goes to others ------------------------------------------------- */

/* A member speaks to its aggregator alone; it hands on a complaint. */
static int hear_member(void *context, const struct mask_effect *effect) {
    struct mask_seat *seat = context;
    struct mask_effect sent = *effect;
    int result;

    if (effect->kind == MASK_SUM) {
        return take_sum(seat, effect);
    }
    if (effect->kind == MASK_BLAME) {
        return pass_blame(seat, effect);
    }
    if (effect->kind != MASK_SEND) {
        return seat->port.effect(seat->port.context, effect);
    }
    if (effect->bytes[0] == MASK_UPLOAD && seat->round.rules.share != 0) {
        mask_debts_ready(seat->debts, &seat->own_ports, seat->secret,
                         &seat->record, effect->bytes, &seat->round);
        ristretto_wipe(&seat->record, sizeof seat->record);
    }
    sent.to = seat->round.aggregator;
    result = say(seat, &sent);
    if (result == QRES_OK && seat->aggregator != NULL) {
        keep(seat, effect->bytes, effect->size, 1);
    }
    return result;
}

/* A member that takes part hears of the end itself. */
static int hear_aggregator(void *context, const struct mask_effect *effect) {
    struct mask_seat *seat = context;

    if (effect->is_evidence) {
        return say(seat, effect);
    }
    if (effect->kind == MASK_SEND) {
        if (effect->to == MASK_ALL || effect->to == seat->position) {
            keep(seat, effect->bytes, effect->size, 0);
        }
        keep_manifest(seat, effect->bytes, effect->size);
        seat->result.data = effect->bytes;
        seat->result.size = effect->size;
        return effect->to == seat->position ? QRES_OK : say(seat, effect);
    }
    if (effect->kind == MASK_BLAME) {
        return pass_blame(seat, effect);
    }
    if (seat->member.phase != MASK_IDLE) {
        return QRES_OK;
    }
    return effect->kind == MASK_SUM
               ? take_sum(seat, effect)
               : seat->port.effect(seat->port.context, effect);
}

/* ---- steps --------------------------------------------------------------- */

/* Neither KEYS nor MANIFEST is ever forwarded for another member. */
static void note_mismatch(struct mask_seat *seat, const uint8_t *bytes,
                          int result) {
    if (result == QRES_E_CHECKSUM &&
        (bytes[0] == MASK_KEYS || bytes[0] == MASK_MANIFEST)) {
        seat->verdicts.mismatched |= UINT32_C(1) << bytes[1];
    }
}

/* A complaint is judged here, and by all others. */
static void gather(struct mask_seat *seat, const struct mask_event *event) {
    const struct mask_effect effect = {.kind = MASK_SEND,
                                       .to = MASK_ALL,
                                       .bytes = event->bytes,
                                       .size = event->size};
    int result = mask_aggregator_step(seat->aggregator, event);

    note_mismatch(seat, event->bytes, result);
    if (result == QRES_OK && event->bytes[0] == MASK_COMPLAINT &&
        (seat->accusers >> event->bytes[1] & 1u) == 0) {
        seat->accusers |= UINT32_C(1) << event->bytes[1];
        (void)seat->port.effect(seat->port.context, &effect);
    }
}

static void tell_member(struct mask_seat *seat,
                        const struct mask_event *event) {
    int result;

    seat->result.data = event->bytes;
    seat->result.size = event->size;
    result = mask_member_step(&seat->member, event);
    note_mismatch(seat, event->bytes, result);
    if (result == QRES_OK) {
        keep_manifest(seat, event->bytes, event->size);
    }
}

static void close_phase(struct mask_seat *seat) {
    const struct mask_event event = {.kind = MASK_CLOSE};

    (void)!mask_aggregator_step(seat->aggregator, &event);
}

/*
 * Until neither machine has anything to say to the other. What others wait for
 * leaves first: the member's own proof can take long.
 */
static void settle(struct mask_seat *seat) {
    for (;;) {
        struct note *note = seat->notes;

        if (note != NULL && !note->is_for_all && seat->has_spoken) {
            return;
        }
        if (note != NULL) {
            const struct mask_event event = {
                .kind = MASK_HEAR, .bytes = note->bytes, .size = note->size};

            seat->notes = note->next;
            if (note->is_for_all) {
                gather(seat, &event);
            } else {
                tell_member(seat, &event);
            }
            free(note);
        } else if (seat->aggregator != NULL &&
                   seat->aggregator->phase != MASK_NOTHING &&
                   mask_aggregator_missing(seat->aggregator) == 0) {
            close_phase(seat);
        } else {
            return;
        }
    }
}

int mask_seat_begin(struct mask_seat *seat, const struct mask_event *event) {
    int result;

    if (seat->round.rules.share != 0) {
        memcpy(seat->record.values, event->values,
               seat->round.rules.dimension * sizeof event->values[0]);
        memcpy(seat->record.fresh, event->fresh, sizeof seat->record.fresh);
        send_proof(seat);
    }
    result = mask_member_step(&seat->member, event);
    if (result == QRES_OK) {
        settle(seat);
    }
    return result;
}

void mask_seat_hear(struct mask_seat *seat, const uint8_t *bytes, size_t size) {
    const struct mask_event event = {
        .kind = MASK_HEAR, .bytes = bytes, .size = size};

    if (size < MASK_BODY) {
        return;
    }
    if (seat->round.rules.share != 0) {
        if (bytes[0] == MASK_PROVE) {
            hear_proof(seat, bytes, size);
            return;
        }
        if (!mask_audit_allows(seat->debts->owing, &seat->round, bytes, size)) {
            return;
        }
    }
    if (seat->aggregator != NULL) {
        gather(seat, &event);
    } else {
        tell_member(seat, &event);
    }
    settle(seat);
}

int mask_seat_waits(const struct mask_seat *seat) {
    return seat->notes != NULL;
}

void mask_seat_go_on(struct mask_seat *seat) {
    seat->has_spoken = 0;
    settle(seat);
}

void mask_seat_pass(struct mask_seat *seat, unsigned steps) {
    const struct mask_event event = {.kind = MASK_CLOSE};

    if (steps > MASK_COLLECTS_ANSWERS) { /* nobody would answer any more */
        (void)!mask_member_step(&seat->member, &event);
        tell_owing(seat);
        return;
    }
    while (seat->aggregator != NULL &&
           seat->aggregator->phase != MASK_NOTHING &&
           seat->aggregator->phase <= steps) {
        close_phase(seat);
        settle(seat);
    }
}

int mask_seat_gathers(const struct mask_seat *seat) {
    return seat->aggregator != NULL &&
           seat->aggregator->phase == MASK_COLLECTS_KEYS;
}

struct mask_verdicts mask_seat_verdicts(const struct mask_seat *seat) {
    struct mask_verdicts verdicts = seat->verdicts;

    if (seat->round.rules.proof_size != 0) {
        verdicts.valid = seat->aggregator != NULL ? seat->aggregator->uploaded
                                                  : seat->member.listed;
    }
    return verdicts;
}

/* ---- open and close ------------------------------------------------------ */

static struct mask_ports
make_ports(struct mask_seat *seat, const struct mask_sitter *sitter,
           int (*effect)(void *, const struct mask_effect *)) {
    const struct mask_ports ports = {.generators = sitter->generators,
                                     .signer = sitter->signer,
                                     .prover =
                                         mask_norm_prover(sitter->generators),
                                     .effect = effect,
                                     .context = seat};

    return ports;
}

struct mask_seat *mask_seat_open(const struct mask_round *round,
                                 const struct mask_sitter *sitter,
                                 const struct mask_seat_port *port) {
    const struct mask_event begin = {.kind = MASK_BEGIN};
    struct mask_seat *seat = calloc(1, sizeof *seat);

    QRES_ASSERT(round->rules.share == 0 || sitter->debts != NULL);
    if (seat == NULL) {
        return NULL;
    }
    seat->round = *round;
    seat->port = *port;
    seat->position = sitter->position;
    seat->secret = sitter->secret;
    seat->debts = sitter->debts;
    seat->own_ports = make_ports(seat, sitter, hear_member);
    seat->ports = make_ports(seat, sitter, hear_aggregator);
    mask_member_init(&seat->member, &seat->round, &seat->own_ports,
                     sitter->position, sitter->secret);
    if (round->aggregator == sitter->position) {
        seat->aggregator = malloc(sizeof *seat->aggregator);
        if (seat->aggregator == NULL) {
            mask_seat_close(seat);
            return NULL;
        }
        mask_aggregator_init(seat->aggregator, &seat->round, &seat->ports);
        (void)!mask_aggregator_step(seat->aggregator, &begin);
    }
    return seat;
}

void mask_seat_close(struct mask_seat *seat) {
    if (seat == NULL) {
        return;
    }
    while (seat->notes != NULL) {
        struct note *next = seat->notes->next;

        free(seat->notes);
        seat->notes = next;
    }
    free(seat->aggregator);
    ristretto_wipe(&seat->record, sizeof seat->record);
    mask_member_forget(&seat->member);
    free(seat);
}
