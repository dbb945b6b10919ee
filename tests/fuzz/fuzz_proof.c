/*
 * fuzz_proof.c: norm proofs that somebody changed, and files that are none.
 *
 * Tests: fuzz of host room proof. The input is a list of changes to a good
 * proof, or the text of a file. Only the proof as it was made holds.
 */
#include "fuzz.h"

#include "fault.h"
#include "swarm_proof.h"

enum { PROOFS = 2, SIZE_MAX_HERE = POINT_SIZE + NORM_PROOF_SIZE_MAX };

/* Commitment and proof, one behind the other. */
static struct {
    struct norm_statement statement;
    uint8_t bytes[SIZE_MAX_HERE];
    size_t size;
} good[PROOFS];

static struct generators generators;

static void prepare(void) {
    static const int32_t values[PROOFS][2] = {{-1}, {6, -8}};
    static const uint8_t secret[32] = {1};
    const struct norm_statement statements[PROOFS] = {
        {&generators, 1, 1, {1}}, {&generators, 2, 100, {2}}};

    FUZZ_REQUIRE(generators_make(&generators, GENERATORS_MIN) == QRES_OK);
    for (size_t i = 0; i < PROOFS; i++) {
        const struct norm_witness witness = {values[i], scalar_unsigned(i + 5),
                                             secret, secret};
        struct point commitment;

        good[i].statement = statements[i];
        FUZZ_REQUIRE(norm_prove(&good[i].statement, &witness, &commitment,
                                good[i].bytes + POINT_SIZE) == QRES_OK);
        memcpy(good[i].bytes, commitment.bytes, POINT_SIZE);
        good[i].size =
            POINT_SIZE + norm_proof_size(statements[i].dimension,
                                         statements[i].bound_squared);
    }
}

/* The order of the group on top: another spelling of the same number. */
static void add_order(uint8_t *scalar) {
    static const uint8_t order[32] = {
        0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7,
        0xa2, 0xde, 0xf9, 0xde, 0x14, 0,    0,    0,    0,    0,    0,
        0,    0,    0,    0,    0,    0,    0,    0,    0,    0x10};
    unsigned carry = 0;

    for (unsigned i = 0; i < 32; i++) {
        carry += (unsigned)scalar[i] + order[i];
        scalar[i] = (uint8_t)carry;
        carry >>= 8;
    }
}

/* Changes a byte, a bit, or one of the points and scalars as a whole. */
static void change(struct dice *dice, uint8_t *bytes, size_t size) {
    uint8_t kind = dice_u8(dice);
    size_t at = dice_u16(dice) % size;
    uint8_t *own = bytes + at / 32 * 32;
    uint8_t *other = bytes + dice_u8(dice) % (size / 32) * 32;

    switch (kind % 8) {
    case 0:
        memcpy(own, other, 32);
        break;
    case 1:
        memset(own, 0, 32);
        break;
    case 2:
        add_order(own);
        break;
    case 3:
        own[31] ^= 0x80;
        break;
    case 4:
        own[0] ^= 2; /* stays even: a point more often */
        break;
    default:
        bytes[at] ^= (uint8_t)(1 << (kind >> 5));
        break;
    }
}

static void try_changes(struct dice *dice, uint8_t which) {
    uint8_t bytes[SIZE_MAX_HERE];
    size_t size = good[which].size;
    struct norm_claim claim = {&good[which].statement, bytes,
                               bytes + POINT_SIZE, size - POINT_SIZE};
    uint8_t count = dice_u8(dice) % 4;

    memcpy(bytes, good[which].bytes, size);
    for (uint8_t i = 0; i <= count; i++) {
        change(dice, bytes, size);
    }
    FUZZ_REQUIRE((norm_verify(&claim) == QRES_OK) ==
                 (memcmp(bytes, good[which].bytes, size) == 0));
}

static void try_text(const struct dice *dice) {
    char *text = fuzz_memory(dice->size + 1);
    struct fault fault = {0};
    struct proof_file file;

    if (dice->size != 0) {
        memcpy(text, dice->data, dice->size);
    }
    text[dice->size] = '\0';
    if (proof_file_take(&file, text, &fault) == QRES_OK) {
        struct proof_context context;

        FUZZ_REQUIRE(proof_sender_is_valid(file.sender));
        FUZZ_REQUIRE(file.size > 0 && file.size <= sizeof file.proof);
        proof_file_context(&file, &context);
    } else {
        FUZZ_REQUIRE(fault.reason[0] != '\0');
    }
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    uint8_t choice = dice_u8(&dice);

    if (good[0].size == 0) {
        prepare();
    }
    if (choice == '{') { /* as a file begins */
        dice = (struct dice){data, size};
        try_text(&dice);
    } else {
        try_changes(&dice, choice % 8 == 0); /* the second takes longer */
    }
    return 0;
}
