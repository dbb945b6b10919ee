/*
 * fuzz_census.c: a member that gets questions and answers of a census.
 *
 * Tests: fuzz of host room member. The input is a list of acts of a byte and
 * its arguments. A signature counts if its first byte is odd, so that what only
 * a member could have said is read as well. What is sent fits, and is no more
 * than the budget allows.
 */
#include "fleet_view.h"
#include "fuzz.h"
#include "swarm_fleet_private.h"

#define SECOND UINT64_C(1000000)

enum { LINKS = 3, ACTS = 200, BUDGET = 32768 + 512 * 8 };

enum act { WAIT, SET_BACK, ASK, CHANGE, HEAR, HEAR_OWN, HEAR_OF_WAY, KINDS };

static const struct qres_swarm_policy policy = {.period_us = SECOND,
                                                .fleet = 8,
                                                .speakers = 4,
                                                .datagram = QRES_DATAGRAM_MAX};
static const struct qres_certificate certificate = {.serial = 1};

static int verify(void *context, const uint8_t *key, const uint8_t *message,
                  size_t size, const uint8_t *signature) {
    (void)context;
    (void)key;
    (void)message;
    (void)size;
    return signature[0] & 1;
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t *signature) {
    (void)context;
    memset(signature, 1, QRES_SIGNATURE_SIZE);
    memcpy(signature + 1, message + size - 8, 8);
}

static void check_sent(void *context, const struct qres_address *to,
                       const uint8_t *bytes, size_t size) {
    (void)context;
    FUZZ_REQUIRE(to->bytes[0] < LINKS && bytes[0] >> 6 == 2);
    FUZZ_REQUIRE(size >= CENSUS_HEAD && size <= policy.datagram);
}

static unsigned list_links(void *context,
                           struct qres_address out[CENSUS_LINKS_MAX],
                           unsigned *loss) {
    (void)context;
    for (uint8_t i = 0; i < LINKS; i++) {
        out[i] = (struct qres_address){{i}};
    }
    *loss = 100;
    return LINKS;
}

static int look(void *context, struct census_answer *own) {
    (void)context;
    own->trouble = 15;
    return 1;
}

static void describe(void *context, struct census_detail *own) {
    (void)context;
    own->links[0] = 2;
}

static uint8_t drawn; /* as there is no context for it */

static void draw(void *out, size_t size) {
    memset(out, ++drawn, size);
}

static void hear(struct census *census, uint64_t now_us, struct dice *dice,
                 enum act act) {
    const struct qres_address from = {{(uint8_t)(dice_u8(dice) % LINKS)}};
    struct dice part = dice_part(dice, QRES_DATAGRAM_MAX);
    uint8_t *bytes = fuzz_copy(part.data, part.size);

    if (act != HEAR && part.size >= CENSUS_HEAD) {
        qres_store64(bytes + 2,
                     act == HEAR_OWN ? census->own[0] : census->ways[0].name);
    }
    if (part.size != 0) { /* links carry no less */
        (void)census_hear(census, now_us, &from, bytes, part.size);
    }
    free(bytes);
}

static void check_view(struct fleet_view *view, uint64_t now_us) {
    struct fleet_counts counts;
    uint32_t sum;

    fleet_view_tidy(view, now_us);
    fleet_view_count(view, now_us, 1, &counts);
    sum = counts.silent;
    for (unsigned i = 0; i <= FLEET_REGIMES; i++) {
        sum += counts.regimes[i];
    }
    FUZZ_REQUIRE(sum == counts.members && sum == view->members.count);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct census census;
    struct dice dice = {data, size};
    uint64_t now_us = 1000000 * SECOND;
    struct fleet_view view;
    const struct census_config config = {
        .policy = &policy,
        .certificate = &certificate,
        .signer = {verify, sign, NULL},
        .view = &view,
        .port = {check_sent, list_links, look, draw, NULL},
        .describe = describe};

    drawn = 0;
    memset(&census, 0, sizeof census);
    fleet_view_begin(&view, now_us, &policy, 1);
    census_begin(&census, &config);
    for (unsigned i = 0; i < ACTS && dice.size != 0; i++) {
        enum act act = (enum act)(dice_u8(&dice) % KINDS);

        if (act == WAIT) {
            now_us += dice_u16(&dice) * SECOND / 100;
        } else if (act == SET_BACK) {
            now_us -= dice_u16(&dice) * SECOND / 100;
        } else if (act == ASK && size % 2 == 0) {
            census_watch(&census, now_us);
        } else if (act == ASK) {
            census_ask(&census, now_us);
        } else if (act == CHANGE) {
            census_change(&census);
        } else {
            hear(&census, now_us, &dice, act);
        }
        census_tick(&census, now_us);
        FUZZ_REQUIRE(census.spent <= BUDGET);
        FUZZ_REQUIRE(census_due(&census) > now_us);
        check_view(&view, now_us);
    }
    fleet_view_free(&view);
    return 0;
}
