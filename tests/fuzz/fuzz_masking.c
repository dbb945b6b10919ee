/*
 * fuzz_masking.c: a masked round in which one message is not as it was sent.
 *
 * Tests: fuzz of host room masking. The input says which message, what is
 * changed in it, and whether its sender did that, and so signed it. What a
 * network changes is dropped. Whatever a member does, every sum that somebody
 * takes is right, and only that member is to blame for anything.
 */
#include "fuzz.h"

/* made_masks.h is for cmocka, too. */
#define assert_true(condition) FUZZ_REQUIRE(condition)
#define assert_int_equal(a, b) FUZZ_REQUIRE((a) == (b))

#define MADE_MASKS 5
#include "complaint_writer.h"
#include "made_masks.h"

enum { COUNT = 5, ALL = 31, DIMENSION = 2 };

/* Before each of these is delivered. */
enum stage { KEYS, PARTNERS, UPLOADS, MANIFEST, ANSWERS, RESULT, STAGES };

static struct made_masks masks;
static struct made_masks *rounds[2]; /* [STAGES], roster versions 1 and 5 */

static struct made_masks *prepare(bool has_summaries) {
    const struct mask_event begin = {.kind = MASK_BEGIN};
    struct made_masks *honest = fuzz_memory(STAGES * sizeof *honest);

    if (has_summaries) {
        made_changes_open(&masks, COUNT, DIMENSION, MADE_PROOF);
    } else {
        made_masks_open(&masks, COUNT, DIMENSION);
    }
    FUZZ_REQUIRE(mask_aggregator_step(&masks.aggregator, &begin) == QRES_OK);
    for (unsigned i = 0; i < COUNT; i++) {
        FUZZ_REQUIRE(made_begin(&masks, i) == QRES_OK);
    }
    honest[KEYS] = masks;
    return honest;
}

/* ---- the round, whoever still takes part --------------------------------- */

static void hand_in(enum mask_type type) {
    for (unsigned i = 0; i < COUNT; i++) {
        const struct made_note *note = &masks.members[i].hearer.said[type];

        if (note->size != 0) {
            (void)made_hand_in(&masks, note);
        }
    }
}

static void close_phase(void) {
    const struct mask_event event = {.kind = MASK_CLOSE};
    int result = mask_aggregator_step(&masks.aggregator, &event);

    FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_STATE); /* void */
}

/* Members of release 0.3 complain about a dealer of wrong shares. */
static void complain(uint8_t holder) {
    struct made_masker *own = &masks.members[holder];
    struct made_note *note = &own->hearer.said[MASK_COMPLAINT];
    const struct mask_accuser accuser = {
        &masks.round, &own->hearer.ports.signer, &own->member.sealing,
        &own->member.secrets.nonce, holder};
    size_t part = MASK_EXCERPT_SIZE(COUNT);

    for (size_t at = MASK_BODY; at + part < masks.list_sizes[holder];
         at += part) {
        const uint8_t *excerpt = masks.lists[holder] + at;

        if (excerpt[1] < COUNT &&
            (own->hearer.blamed[MASK_FAULT_DEALT] >> excerpt[1] & 1u) != 0) {
            note->size = mask_complaint_write(note->bytes, &accuser, excerpt);
        }
    }
}

static void move_on(enum stage stage) {
    switch (stage) {
    case KEYS:
        hand_in(MASK_KEYS);
        close_phase();
        break;
    case PARTNERS:
        for (unsigned i = 0; i < COUNT; i++) {
            (void)made_tell(&masks, i, masks.lists[i], masks.list_sizes[i]);
            complain((uint8_t)i);
        }
        hand_in(MASK_COMPLAINT);
        break;
    case UPLOADS:
        hand_in(MASK_UPLOAD);
        close_phase();
        break;
    case MANIFEST:
        for (unsigned i = 0; i < COUNT; i++) {
            (void)made_tell(&masks, i, masks.manifest, masks.manifest_size);
        }
        break;
    case ANSWERS:
        hand_in(MASK_UNMASK);
        close_phase();
        break;
    case RESULT:
        for (unsigned i = 0; i < COUNT; i++) {
            (void)made_conclude(&masks, i);
        }
        break;
    case STAGES:
    default:
        break;
    }
}

/* ---- the lie ------------------------------------------------------------- */

/* A message, where it lies, and who has signed it. */
struct lie {
    uint8_t *bytes;
    size_t *size;
    unsigned sender;
    unsigned to; /* of what the aggregator says */
};

static struct lie find(enum stage stage, unsigned who) {
    static const uint8_t types[STAGES] = {
        [KEYS] = MASK_KEYS, [UPLOADS] = MASK_UPLOAD, [ANSWERS] = MASK_UNMASK};
    struct lie lie = {.sender = masks.round.aggregator, .to = who};

    if (stage == PARTNERS) {
        lie.bytes = masks.lists[who];
        lie.size = &masks.list_sizes[who];
    } else if (stage == MANIFEST) {
        lie.bytes = masks.manifest;
        lie.size = &masks.manifest_size;
    } else {
        struct made_note *note =
            stage == RESULT ? &masks.hearer.said[MASK_RESULT]
                            : &masks.members[who].hearer.said[types[stage]];

        lie.bytes = note->bytes;
        lie.size = &note->size;
        lie.sender = stage == RESULT ? lie.sender : who;
    }
    return lie;
}

/* Changes bytes, and maybe the length. Returns 0 if all is as it was. */
static int change(const struct lie *lie, struct dice *dice) {
    uint8_t *before = fuzz_copy(lie->bytes, *lie->size);
    size_t size = *lie->size;
    unsigned count = 1 + dice_u8(dice) % 4;
    int changed;

    for (unsigned i = 0; i < count; i++) {
        unsigned at = dice_u16(dice);

        lie->bytes[at % size] ^= dice_u8(dice);
    }
    if (dice_u8(dice) % 8 == 1) {
        *lie->size -= dice_u16(dice) % size;
    }
    changed = *lie->size != size || memcmp(before, lie->bytes, size) != 0;
    free(before);
    return changed;
}

static void sign(const struct lie *lie) {
    struct qres_signer signer =
        modelled_signer_port(&masks.members[lie->sender].hearer.signer);

    if (*lie->size > MASK_BODY + QRES_SIGNATURE_SIZE) {
        (void)mask_message_sign(lie->bytes, *lie->size - QRES_SIGNATURE_SIZE,
                                &masks.round, &signer);
    }
}

static int deliver(enum stage stage, const struct lie *lie) {
    const struct mask_event event = {
        .kind = MASK_HEAR, .bytes = lie->bytes, .size = *lie->size};

    return stage == KEYS || stage == UPLOADS || stage == ANSWERS
               ? mask_aggregator_step(&masks.aggregator, &event)
               : mask_member_step(&masks.members[lie->to].member, &event);
}

/* ---- what must hold ------------------------------------------------------ */

static void check_hearer(const struct made_hearer *hearer, uint32_t liars) {
    FUZZ_REQUIRE(hearer->closed == 0 ||
                 made_is_sum(&masks, hearer, masks.aggregator.uploaded));
    for (unsigned i = 0; i < MADE_FAULTS; i++) {
        FUZZ_REQUIRE((hearer->blamed[i] & ~liars) == 0);
    }
}

static void check_all(uint32_t liars) {
    check_hearer(&masks.hearer, liars);
    for (unsigned i = 0; i < COUNT; i++) {
        check_hearer(&masks.members[i].hearer, liars);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    enum stage stage = (enum stage)(dice_u8(&dice) % STAGES);
    unsigned who = dice_u8(&dice) % COUNT;
    unsigned mode = dice_u8(&dice);
    int is_signed = mode % 8 == 1;
    struct made_masks *honest = rounds[mode / 128];
    struct lie lie;

    if (honest == NULL) {
        honest = prepare(mode >= 128);
        rounds[mode / 128] = honest;
        for (unsigned i = KEYS; i < RESULT; i++) {
            move_on((enum stage)i);
            honest[i + 1] = masks;
        }
        move_on(RESULT);
        check_all(0);
        FUZZ_REQUIRE(masks.members[0].hearer.closed == 1);
    }
    masks = honest[stage];
    lie = find(stage, who);
    if (!change(&lie, &dice)) {
        return 0;
    }
    if (!is_signed) {
        FUZZ_REQUIRE(deliver(stage, &lie) < 0);
        check_all(0);
        return 0;
    }
    sign(&lie);
    for (unsigned i = stage; i < STAGES; i++) {
        move_on((enum stage)i);
    }
    check_all(UINT32_C(1) << lie.sender);
    return 0;
}
