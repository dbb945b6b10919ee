/*
 * test_masking_seats.c: whole members that speak over links that lose half.
 *
 * Tests: host room masking, spec/masking.md 9. The world is in memory: every
 * datagram is lost by a seeded draw, and time passes as there is nothing to do.
 */
#include "rows.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fault.h"
#include "made_masks.h"
#include "mask_post.h"
#include "mask_seat.h"
#include "mask_storage.h"
#include "qres/fix.h"

enum { SEATS = 6, DIMENSION = 3, QUEUE = 4096, LIAR = 5 };

struct datagram {
    uint8_t from;
    uint8_t to;
    uint16_t size;
    uint8_t bytes[QRES_DATAGRAM_MAX];
};

struct sitter {
    struct mask_sitter config;
    struct modelled_signer signer;
    struct mask_seat *seat;
    struct mask_post post;
    uint8_t secret[32];
    int32_t values[DIMENSION];
    struct mask_mark mark;
    uint8_t position;
    uint8_t dies_with; /* type of the message that it does not send any more */
    uint8_t is_gone;
    unsigned sums;
    unsigned voids;
    enum mask_reason reason;
    unsigned count;
    int is_in;
    int32_t sum[DIMENSION];
    struct mask_debts debts;
    unsigned
        blamed[MASK_FAULT_OWES + 1]; /* LIAR, as nobody else is, but by it */
};

static struct made_masks masks;
static struct sitter sitters[SEATS];
static struct datagram queue[QUEUE];
static unsigned queued;
static unsigned taken;
static unsigned loss;         /* of 256 */
static struct mask_round lax; /* what the liar goes by, if it has a bound */
static unsigned idle = SEATS; /* position without an update */
static struct qres_rng rng;

/* ---- the world ----------------------------------------------------------- */

static void put(void *context, uint8_t to, const uint8_t *bytes, size_t size) {
    const struct sitter *sitter = context;
    struct datagram *datagram = &queue[queued % QUEUE];

    assert_true(queued - taken < QUEUE && size <= QRES_DATAGRAM_MAX);
    if (!sitter->is_gone && qres_rng_below(&rng, 256) >= loss) {
        datagram->from = sitter->position;
        datagram->to = to;
        datagram->size = (uint16_t)size;
        memcpy(datagram->bytes, bytes, size);
        queued++;
    }
}

static void carry(struct sitter *sitter, const struct mask_effect *effect) {
    for (uint8_t i = 0; i < SEATS; i++) {
        if (i != sitter->position &&
            (effect->to == MASK_ALL || effect->to == i)) {
            assert_int_equal(
                mask_post_send(&sitter->post, i, effect->bytes, effect->size),
                QRES_OK);
        }
    }
}

static int do_effect(void *context, const struct mask_effect *effect) {
    struct sitter *sitter = context;

    switch (effect->kind) {
    case MASK_STORE:
        sitter->mark = effect->mark;
        break;
    case MASK_SEND:
        if (effect->bytes[0] == sitter->dies_with) {
            sitter->is_gone = 1;
            return QRES_E_IO;
        }
        carry(sitter, effect);
        break;
    case MASK_SUM:
        sitter->sums++;
        sitter->count = effect->count;
        sitter->is_in = effect->is_in;
        memcpy(sitter->sum, effect->sums, sizeof sitter->sum);
        break;
    case MASK_VOID:
        sitter->voids++;
        sitter->reason = effect->reason;
        break;
    case MASK_BLAME:
        assert_true(effect->who == LIAR || sitter->position == LIAR);
        sitter->blamed[effect->fault]++;
        break;
    }
    return QRES_OK;
}

/* What it said has left at once. */
static void go_on(struct mask_seat *seat) {
    while (mask_seat_waits(seat)) {
        mask_seat_go_on(seat);
    }
}

static void sit_down(struct sitter *sitter, uint8_t position) {
    const struct mask_seat_port port = {do_effect, sitter};
    const uint8_t fresh[32] = {position, 1};
    const struct mask_event event = {.kind = MASK_BEGIN,
                                     .values = sitter->values,
                                     .fresh = fresh,
                                     .mark = sitter->mark};

    sitter->position = position;
    sitter->signer = masks.members[position].hearer.signer;
    sitter->secret[0] = masks.members[position].secret[0];
    sitter->config.generators = &masks.generators;
    sitter->config.signer = modelled_signer_port(&sitter->signer);
    sitter->config.secret = sitter->secret;
    sitter->config.position = position;
    sitter->config.debts = &sitter->debts;
    sitter->post.put = put;
    sitter->post.context = sitter;
    mask_post_open(&sitter->post, masks.round.number);
    for (int i = 0; i < DIMENSION; i++) {
        sitter->values[i] = (position + 1) * (i - 1) * 100 + position;
    }
    sitter->seat = mask_seat_open(
        position == LIAR && lax.rules.bound != 0 ? &lax : &masks.round,
        &sitter->config, &port);
    assert_non_null(sitter->seat);
    if (position != idle) {
        assert_int_equal(mask_seat_begin(sitter->seat, &event), QRES_OK);
        go_on(sitter->seat);
    }
}

static void deliver(uint64_t now_us) {
    while (taken != queued) {
        const struct datagram *datagram = &queue[taken++ % QUEUE];
        struct sitter *to = &sitters[datagram->to];
        size_t size;
        const uint8_t *message =
            to->is_gone
                ? NULL
                : mask_post_hear(&to->post, now_us, datagram->from,
                                 datagram->bytes, datagram->size, &size);

        if (message != NULL) {
            mask_seat_hear(to->seat, message, size);
            go_on(to->seat);
        }
    }
}

/* A round of four steps of 100 s, in which much is sent again. */
static void pass_round(void) {
    uint64_t now_us = 1;

    for (uint8_t i = 0; i < SEATS; i++) {
        sit_down(&sitters[i], i);
    }
    for (unsigned step = 1; step <= 4; step++) {
        for (; now_us < step * UINT64_C(100000000); now_us += 100000) {
            for (unsigned i = 0; i < SEATS; i++) {
                if (mask_post_due(&sitters[i].post) <= now_us) {
                    mask_post_tick(&sitters[i].post, now_us);
                }
            }
            deliver(now_us);
        }
        for (unsigned i = 0; i < SEATS; i++) {
            if (!sitters[i].is_gone) {
                mask_seat_pass(sitters[i].seat, step);
                go_on(sitters[i].seat);
            }
        }
    }
}

static void found(const struct mask_rules *rules, unsigned lost) {
    made_masks_open(&masks, SEATS, DIMENSION);
    made_found(&masks, SEATS, rules);
    memset(sitters, 0, sizeof sitters);
    queued = taken = 0;
    loss = lost;
}

static void play(unsigned lost, uint8_t gone, uint8_t dies_with) {
    const struct mask_rules rules = {
        1, UINT64_C(1) << 40, 0, 17, DIMENSION, 0, 0, {0}, 0};

    found(&rules, lost);
    made_round(&masks, 1);
    qres_rng_init(&rng, lost, dies_with);
    for (uint8_t i = 0; i < SEATS; i++) {
        sitters[i].dies_with = i == gone ? dies_with : 0;
    }
    pass_round();
}

static void end(void) {
    for (unsigned i = 0; i < SEATS; i++) {
        mask_seat_close(sitters[i].seat);
        mask_post_close(&sitters[i].post);
    }
}

/* ---- rounds -------------------------------------------------------------- */

/* All that are there know the sum of those in `of`, by position. */
static void check_sum(uint32_t of) {
    int32_t sum[DIMENSION] = {0};
    unsigned count = 0;

    for (unsigned i = 0; i < SEATS; i++) {
        count += of >> i & 1u;
        for (unsigned j = 0; j < DIMENSION; j++) {
            sum[j] += (of >> i & 1u) != 0 ? sitters[i].values[j] : 0;
        }
    }
    for (unsigned i = 0; i < SEATS; i++) {
        if (!sitters[i].is_gone) {
            assert_int_equal(sitters[i].sums, 1);
            assert_int_equal(sitters[i].voids, 0);
            assert_int_equal(sitters[i].count, count);
            assert_int_equal(sitters[i].is_in, of >> i & 1u);
            assert_memory_equal(sitters[i].sum, sum, sizeof sum);
        }
    }
}

static void sums_arrive_where_half_is_lost(void **state) {
    (void)state;
    for (unsigned lost = 0; lost <= 128; lost += 64) {
        play(lost, SEATS, 0);
        check_sum(0x3f);
        end();
    }
}

/* Position 1 is the aggregator of round 1. */
static void one_may_vanish_at_each_step(void **state) {
    static const struct {
        uint8_t type;
        uint32_t of;
    } rows[] = {{MASK_KEYS, 0x1f}, {MASK_UPLOAD, 0x1f}, {MASK_UNMASK, 0x3f}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        play(32, 5, rows[i].type);
        check_sum(rows[i].of);
        end();
    }
}

/* It has nothing to hand in, and collects what others have. */
static void an_aggregator_may_be_without_update(void **state) {
    (void)state;
    idle = 1;
    play(0, SEATS, 0);
    idle = SEATS;
    check_sum(0x3d);
    end();
}

static void without_its_aggregator_a_round_is_void(void **state) {
    (void)state;
    play(0, 1, MASK_MANIFEST);
    for (unsigned i = 0; i < SEATS; i++) {
        assert_int_equal(sitters[i].sums, 0);
        assert_int_equal(sitters[i].voids, i != 1);
        assert_int_equal(sitters[i].reason, i == 1 ? 0 : MASK_NO_AGGREGATOR);
    }
    end();
}

/* ---- proofs on demand ---------------------------------------------------- */

/* A next round with the same members. */
static void play_next(uint32_t number, uint8_t dies_with, uint64_t lax_bound) {
    made_round(&masks, number);
    lax = masks.round;
    lax.rules.bound = lax_bound;
    for (unsigned i = 0; i < SEATS; i++) {
        struct sitter *sitter = &sitters[i];

        sitter->is_gone = 0;
        sitter->dies_with = i == LIAR ? dies_with : 0;
        sitter->sums = sitter->voids = 0;
        memset(sitter->blamed, 0, sizeof sitter->blamed);
    }
    pass_round();
    lax.rules.bound = 0;
}

static void found_on_demand(unsigned lost) {
    const struct mask_rules rules = {
        1, UINT64_C(1) << 20, 0, 17, DIMENSION, UINT64_C(4000000), 256, {0}, 0};

    found(&rules, lost);
    qres_rng_init(&rng, lost, 1);
}

/* All have to prove. One cannot: it is named, and left out from then on. */
static void who_cannot_prove_is_left_out(void **state) {
    static const struct {
        uint64_t bound; /* that the liar goes by */
        enum mask_fault fault;
    } rows[] = {{UINT64_C(1) << 21, MASK_FAULT_PROOF}, /* it proves that */
                {MASK_BOUND_MAX, MASK_FAULT_OWES}};    /* in another length */

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        found_on_demand(64);
        play_next(1, 0, rows[i].bound);
        check_sum(0x3f);
        for (unsigned j = 0; j < LIAR; j++) {
            assert_int_equal(sitters[j].debts.owing, 1 << LIAR);
            assert_int_equal(sitters[j].blamed[MASK_FAULT_OWES], 1);
            assert_true(sitters[j].blamed[rows[i].fault] != 0);
        }
        end();
        play_next(2, 0, 0);
        assert_int_equal(sitters[LIAR].sums, 0);
        sitters[LIAR].is_gone = 1;
        check_sum(0x1f);
        end();
    }
}

/* It was off when it was asked: its proof goes before its next keys. */
static void who_is_late_proves_in_the_next_round(void **state) {
    (void)state;
    found_on_demand(0);
    play_next(1, MASK_PROVE, 0);
    check_sum(0x3f);
    for (unsigned i = 0; i < LIAR; i++) {
        assert_int_equal(sitters[i].debts.owing, 1 << LIAR);
        assert_int_equal(sitters[i].blamed[MASK_FAULT_OWES], 1);
    }
    end();
    play_next(2, 0, 0);
    check_sum(0x3f);
    for (unsigned i = 0; i < SEATS; i++) {
        assert_int_equal(sitters[i].debts.owing, 0);
    }
    end();
}

/*
 * Whatever members send in the place of pieces: bounds are the sanitizers'. One
 * that goes on and on is heard as often as an honest one may have to speak.
 */
static void any_datagram_is_borne(void **state) {
    struct sitter *sitter = &sitters[0];
    uint8_t bytes[QRES_DATAGRAM_MAX];
    unsigned whole = 0;
    size_t size;

    (void)state;
    memset(sitter, 0, sizeof *sitter);
    queued = taken = 0;
    loss = 256;
    qres_rng_init(&rng, 7, 0);
    sitter->post.put = put;
    sitter->post.context = sitter;
    for (unsigned i = 0; i < 200000; i++) {
        size_t length = qres_rng_below(&rng, 4) == 0
                            ? 1 + qres_rng_below(&rng, sizeof bytes)
                            : sizeof bytes;

        if (i % 1000 == 0) {
            assert_int_equal(sitter->post.baskets[3].number, i == 0 ? 0 : 60);
            mask_post_open(&sitter->post, 1);
            assert_int_equal(mask_post_send(&sitter->post, 3, bytes, 1),
                             QRES_OK);
        }
        bytes[0] = (uint8_t)(MASK_HERE + qres_rng_below(&rng, 3));
        bytes[1] =
            (uint8_t)(sitter->post.baskets[3].number + qres_rng_below(&rng, 2));
        bytes[2] = (uint8_t)qres_rng_below(&rng, 4);
        bytes[3] =
            (uint8_t)(qres_rng_below(&rng, 35) << 7 | qres_rng_below(&rng, 35));
        qres_store32(bytes + 4, 1);
        whole +=
            mask_post_hear(&sitter->post, i, 3, bytes, length, &size) != NULL;
    }
    assert_in_range(whole, 50, 60 * 200);
    mask_post_close(&sitter->post);
}

/* ---- the disk ------------------------------------------------------------ */

static void an_update_goes_into_one_sum(void **state) {
    char path[] = "masked.XXXXXX";
    int file = mkstemp(path);
    const int32_t first[DIMENSION] = {1, -2, 3};
    const int32_t other[DIMENSION] = {1, -2, 4};
    struct mask_memory memory = {.mark = {1, 1}, .dimension = DIMENSION};
    struct mask_memory again;
    struct fault fault = {0};

    (void)state;
    assert_true(file >= 0 && close(file) == 0);
    made_masks_open(&masks, SEATS, DIMENSION); /* round 1 */
    assert_int_equal(mask_memory_check(&memory, &masks.round, first), QRES_OK);
    mask_memory_spend(&memory, &masks.round, first);
    assert_int_equal(mask_memory_write(&memory, path, &fault), QRES_OK);
    assert_int_equal(mask_memory_read(&again, path, &fault), QRES_OK);
    assert_int_equal(mask_memory_check(&again, &masks.round, first),
                     QRES_E_FOUND);
    assert_int_equal(mask_memory_check(&again, &masks.round, other), QRES_OK);
    assert_int_equal(mask_memory_check(&again, &masks.round, NULL), QRES_OK);
    again.mark.round = 2; /* it has begun round 1 */
    assert_int_equal(mask_memory_check(&again, &masks.round, other),
                     QRES_E_STATE);
    assert_int_equal(truncate(path, 50), 0);
    assert_int_equal(mask_memory_read(&again, path, &fault), QRES_E_DATA);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mask_memory_read(&again, path, &fault), QRES_OK);
    assert_int_equal(mask_memory_check(&again, &masks.round, first), QRES_OK);
}

/* What members owe comes back, and the file is its owner's alone. */
static void debts_are_remembered(void **state) {
    char path[] = "masked.XXXXXX";
    int file = mkstemp(path);
    struct mask_memory memory = {.mark = {1, 1}, .dimension = DIMENSION};
    struct mask_memory again;
    struct fault fault = {0};
    struct stat status;

    (void)state;
    assert_true(file >= 0 && close(file) == 0 && chmod(path, 0644) == 0);
    memory.debts.owing = UINT32_C(1) << 31 | 2;
    memory.debts.of[1].round = 7;
    memory.debts.of[31].commitment.bytes[31] = 9;
    memory.debts.own_size = MASK_PROVE_MAX;
    memory.debts.own[MASK_PROVE_MAX - 1] = 5;
    assert_int_equal(mask_memory_write(&memory, path, &fault), QRES_OK);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(chmod(path, 0644), 0); /* as an earlier version had it */
    assert_int_equal(mask_memory_read(&again, path, &fault), QRES_OK);
    assert_memory_equal(&again.debts, &memory.debts, sizeof again.debts);
    assert_int_equal(stat(path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(truncate(path, status.st_size - 1), 0);
    assert_int_equal(mask_memory_read(&again, path, &fault), QRES_E_DATA);
    assert_int_equal(unlink(path), 0);
}

/* Appends a valid checksum, so that only the parser can reject the bytes. */
static int read_with_checksum(int file, const char *path, const uint8_t *bytes,
                              size_t size) {
    struct mask_memory memory;
    struct fault fault = {0};
    uint8_t checksum[4];

    qres_store32(checksum, qres_crc32c(0, bytes, size));
    assert_int_equal(pwrite(file, bytes, size, 0), size);
    assert_int_equal(pwrite(file, checksum, 4, (off_t)size), 4);
    assert_int_equal(ftruncate(file, (off_t)size + 4), 0);
    return mask_memory_read(&memory, path, &fault);
}

/* This is the largest possible file of version 3. */
static void debts_keep_their_parents(void **state) {
    char path[] = "masked.XXXXXX";
    int file = mkstemp(path);
    struct mask_memory memory = {
        .dimension = MASK_MODEL_DIMENSION_MAX,
        .debts = {.owing = UINT32_MAX, .own_size = MASK_PROVE_MAX}};
    struct mask_memory again;
    struct fault fault = {0};
    uint8_t bytes[2 * sizeof memory] = {0};
    ssize_t size;

    (void)state;
    assert_true(file >= 0 && close(file) == 0);
    for (uint8_t i = 0; i < MASK_GROUP_MAX; i++) {
        memory.debts.of[i].round = 100u + i;
        memset(memory.debts.of[i].parent, i, MASK_HASH_SIZE);
    }
    assert_int_equal(mask_memory_write(&memory, path, &fault), QRES_OK);
    assert_int_equal(mask_memory_read(&again, path, &fault), QRES_OK);
    assert_memory_equal(&again.debts, &memory.debts, sizeof again.debts);
    file = open(path, O_RDWR);
    size = read(file, bytes, sizeof bytes) - 4;
    assert_int_equal(qres_load16(bytes + 4), 3);
    for (ssize_t other = 0; other <= size + 1; other++) {
        assert_int_equal(read_with_checksum(file, path, bytes, (size_t)other),
                         other == size ? QRES_OK : QRES_E_DATA);
    }
    for (uint8_t version = 0; version <= 4; version++) {
        bytes[4] = version;
        assert_int_equal(read_with_checksum(file, path, bytes, (size_t)size),
                         version == 3 ? QRES_OK : QRES_E_DATA);
    }
    assert_true(close(file) == 0 && unlink(path) == 0);
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, sums_arrive_where_half_is_lost);
    ROWS_TEST(&rows, one_may_vanish_at_each_step);
    ROWS_TEST(&rows, an_aggregator_may_be_without_update);
    ROWS_TEST(&rows, without_its_aggregator_a_round_is_void);
    ROWS_TEST(&rows, who_cannot_prove_is_left_out);
    ROWS_TEST(&rows, who_is_late_proves_in_the_next_round);
    ROWS_TEST(&rows, any_datagram_is_borne);
    ROWS_TEST(&rows, an_update_goes_into_one_sum);
    ROWS_TEST(&rows, debts_are_remembered);
    ROWS_TEST(&rows, debts_keep_their_parents);
    return rows_run("masking seats", &rows);
}
