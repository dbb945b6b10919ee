/*
 * fuzz_estimate.c: a node that receives requests and pages of a first estimate.
 *
 * Tests: fuzz of module swarm/estimate. The input is a list of actions, each a
 * byte and its arguments. Every datagram that the node sends fits the policy,
 * only a verified model is sent, and an estimate is within the norm limit.
 */
#include "bottleneck_gene.h"
#include "first_estimate.h"
#include "fuzz.h"
#include "identity_gene.h"

enum { LENGTH = 500, LINKS = 3, NORM = 40, ACTIONS = 200 };

enum action { WAIT, TOGGLE_MODEL, RECEIVE, KINDS };

static const struct qres_swarm_policy policy = {
    .authors = 8,
    .datagram = 100,
    .norm = NORM << 16,
    .reserved = LENGTH << QRES_POLICY_LENGTH_SHIFT};

static void check_sent(void *context, const struct qres_address *to,
                       const uint8_t *bytes, size_t size) {
    const bool *has_model = context;

    FUZZ_REQUIRE(to->bytes[0] <= LINKS && size <= policy.datagram);
    FUZZ_REQUIRE(bytes[0] ==
                 (*has_model ? FIRST_ESTIMATE_PAGE : FIRST_ESTIMATE_REQUEST));
}

static unsigned list_links(void *context,
                           struct first_estimate_peer out[QRES_ACTIVE_MAX]) {
    (void)context;
    for (uint8_t i = 0; i < LINKS; i++) {
        out[i] = (struct first_estimate_peer){i + 1u, {{i}}};
    }
    return LINKS;
}

static const struct qres_global_model *get_model(void *context,
                                                 const int32_t **weights) {
    static const struct qres_global_model model = {.members = 5,
                                                   .fraction = 16};
    static const int32_t values[LENGTH] = {INT32_MAX, INT32_MIN, 1};
    const bool *has_model = context;

    *weights = values;
    return *has_model ? &model : NULL;
}

static void receive(struct first_estimate *estimate, uint64_t now_ms,
                    struct dice *dice) {
    uint8_t index = dice_u8(dice) % (LINKS + 1); /* the last has no link */
    const struct first_estimate_peer from = {index + 1u, {{index}}};
    struct dice part = dice_part(dice, QRES_DATAGRAM_MAX);
    uint8_t *bytes = fuzz_copy(part.data, part.size);

    (void)first_estimate_receive(estimate, now_ms, &from, bytes, part.size);
    free(bytes);
}

static void check_estimate(const struct first_estimate_model *model) {
    double square = 0;

    FUZZ_REQUIRE(model->peer >= 1 && model->peer <= LINKS);
    FUZZ_REQUIRE(model->members >= 1 && model->members <= policy.authors);
    for (size_t i = 0; i < LENGTH; i++) {
        square += (double)model->weights[i] * model->weights[i];
    }
    FUZZ_REQUIRE(square <= (double)policy.norm * policy.norm);
    FUZZ_REQUIRE(model->weights[LENGTH] == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static struct first_estimate estimate;
    static uint8_t body[QRES_BOTTLENECK_BODY_MAX];
    size_t body_size = identity_gene(bottleneck_block_width(LENGTH), body);
    struct dice dice = {data, size};
    bool has_model = false;
    uint64_t now_ms = 0;
    struct first_estimate_config config = {
        .policy = &policy,
        .gene_id = {7, 7, 7, 7, 7, 7, 7, 7},
        .retry_max_ms = 8000,
        .port = {check_sent, list_links, get_model, &has_model}};

    FUZZ_REQUIRE(qres_bottleneck_open(&config.gene, body, body_size) ==
                 QRES_OK);
    first_estimate_init(&estimate, &config);
    for (unsigned i = 0; i < ACTIONS && dice.size != 0; i++) {
        enum action action = (enum action)(dice_u8(&dice) % KINDS);

        if (action == WAIT) {
            now_ms += dice_u16(&dice);
        } else if (action == TOGGLE_MODEL) {
            has_model = !has_model;
        } else {
            receive(&estimate, now_ms, &dice);
        }
        FUZZ_REQUIRE(first_estimate_tick(&estimate, now_ms) > now_ms);
        if (first_estimate_get(&estimate) != NULL) {
            FUZZ_REQUIRE(!has_model);
            check_estimate(first_estimate_get(&estimate));
        }
    }
    return 0;
}
