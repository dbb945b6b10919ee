/*
 * test_swarm_vector_golden.c: aggregation rules and vector swarms against the
 * reference implementation.
 *
 * Tests: module swarm. Spec: spec/vector.md; spec/reference/vector.py writes
 * the expected values. Updates reach the window in a random order.
 */
#include "rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../core/swarm/node.h"
#include "qres/averager.h"

enum { MEMBER_COUNT = 9, SLOTS_MAX = 200, WEIGHTS_MAX = 40 };

static struct {
    struct qres_node_config config; /* of node 1 */
    struct qres_certificate members[MEMBER_COUNT];
    size_t member_count;
    uint8_t bytes[SLOTS_MAX][QRES_SLOT_SIZE_MAX(WEIGHTS_MAX)];
    struct qres_slot slots[SLOTS_MAX];
    size_t slot_count;
    struct qres_node node;
    struct qres_node_work work;
    struct qres_reputation reputation;
    uint64_t window[100000 / 8];
    uint64_t averager[2000 / 8];
    uint64_t sender[2000 / 8];
} world;

static int accept_all(void *context, const uint8_t *key, const uint8_t *message,
                      size_t size, const uint8_t *signature) {
    (void)context;
    (void)key;
    (void)message;
    (void)size;
    (void)signature;
    return 1;
}

static void sign_zeros(void *context, const uint8_t *message, size_t size,
                       uint8_t *signature) {
    (void)context;
    (void)message;
    (void)size;
    memset(signature, 0, QRES_SIGNATURE_SIZE);
}

static const struct qres_signer signer = {accept_all, sign_zeros, NULL};

static long long next_number(char **text) {
    return strtoll(*text, text, 10);
}

static void next_hex(char **text, uint8_t *out, size_t size) {
    *text += strspn(*text, " ");
    for (size_t i = 0; i < size; i++, *text += 2) {
        const char pair[] = {(*text)[0], (*text)[1], '\0'};

        out[i] = (uint8_t)strtoul(pair, NULL, 16);
    }
}

static void expect_hash(char **text, const uint8_t *found) {
    uint8_t expected[QRES_BLAKE3_SIZE];

    next_hex(text, expected, sizeof expected);
    assert_memory_equal(found, expected, sizeof expected);
}

static struct qres_node_parts parts_of_node(void) {
    return (struct qres_node_parts){.config = &world.config,
                                    .window = (void *)world.window,
                                    .work = &world.work};
}

static void read_policy(char *text) {
    struct qres_swarm_policy *policy = &world.config.policy;
    uint8_t bytes[QRES_POLICY_SIZE];

    memset(&world, 0, sizeof world);
    next_hex(&text, bytes, sizeof bytes);
    assert_int_equal(qres_policy_read(policy, &signer, bytes), QRES_OK);
    assert_true(qres_window_size(policy) <= sizeof world.window);
    world.config.certificate.serial = 1;
    if (qres_policy_length(policy) != 0) {
        assert_true(qres_averager_size(policy) <= sizeof world.averager);
        qres_averager_init((void *)world.averager, policy);
    }
}

static void read_certificate(char *text) {
    uint8_t bytes[QRES_CERTIFICATE_SIZE];

    assert_true(world.member_count < MEMBER_COUNT);
    next_hex(&text, bytes, sizeof bytes);
    assert_int_equal(
        qres_certificate_unpack(&world.members[world.member_count++], bytes),
        QRES_OK);
}

static void sign_update(const struct qres_certificate *author, uint64_t round,
                        struct qres_statement *statement) {
    const struct qres_swarm_policy *policy = &world.config.policy;
    struct qres_slot *slot = &world.slots[world.slot_count];
    uint8_t *bytes = world.bytes[world.slot_count];
    size_t size;

    assert_true(++world.slot_count < SLOTS_MAX);
    size = qres_slot_write(policy, author, round, statement, &signer, bytes);
    assert_int_equal(qres_slot_read(slot, policy, round, bytes, size), QRES_OK);
    assert_int_equal(qres_slot_check(slot, policy, author, &signer), QRES_OK);
}

/* Takes the shard that an averager offers in a round, as a node would. */
static void take_shard(uint64_t round, struct qres_statement *statement) {
    struct qres_node_config config = world.config;
    struct qres_node_parts parts = parts_of_node();
    static struct qres_node node;

    qres_averager_prepare((void *)world.sender, &config, &parts,
                          round * config.policy.period_us);
    assert_false(config.relays);
    memcpy(statement->values, parts.model,
           config.policy.dimension * sizeof *parts.model);
    statement->scale =
        (uint8_t)((uint32_t)parts.model[config.policy.dimension] >>
                  QRES_SHARD_SCALE_SHIFT);
    node.round = round;
    node.spoken = round + 1;
    (void)qres_averager_update((void *)world.sender, &node, &parts, 1);
}

static void read_submission(char *text) {
    const struct qres_swarm_policy *policy = &world.config.policy;
    const struct qres_certificate *author =
        &world.members[next_number(&text) - 1];
    uint64_t first =
        (uint64_t)next_number(&text) * qres_policy_step_rounds(policy);
    unsigned fraction = (unsigned)next_number(&text);
    struct qres_statement statement = {.error = (uint16_t)next_number(&text)};
    uint32_t length = qres_policy_length(policy);
    uint64_t shards;

    statement.is_short = (uint8_t)next_number(&text);
    shards = (uint64_t)next_number(&text);
    for (size_t i = 0; *text != '\n'; i++) {
        statement.values[i] = (int32_t)next_number(&text);
    }
    if (length != 0) {
        qres_averager_init((void *)world.sender, policy);
        assert_int_equal(qres_averager_submit((void *)world.sender,
                                              statement.values, length,
                                              fraction, statement.error),
                         QRES_OK);
    }
    for (uint64_t round = first; round < first + shards; round++) {
        if (length != 0) {
            take_shard(round, &statement);
        }
        sign_update(author, round, &statement);
    }
}

static void read_round(char *text) {
    static uint64_t seed = 1;
    struct qres_window *window = (void *)world.window;
    struct qres_state *state = &world.work.state;
    uint64_t round = (uint64_t)next_number(&text);

    for (size_t i = world.slot_count; i > 1; i--) {
        size_t other = (size_t)(random_u64(&seed) % i);
        struct qres_slot slot = world.slots[i - 1];

        world.slots[i - 1] = world.slots[other];
        world.slots[other] = slot;
    }
    qres_window_init(window, &world.config.policy, round);
    for (size_t i = 0; i < world.slot_count; i++) {
        (void)qres_window_add(window, &world.slots[i]);
    }
    world.node.round = round;
    world.node.authors =
        qres_window_state(window, round, state) ? state->authors : 0;
    expect_hash(&text, state->digest);
    memcpy(world.node.digests[round % QRES_DIGESTS], state->digest, 8);
    world.node.links[0] =
        (struct qres_gossip_link){.state = LINK_OPEN,
                                  .flags = LINK_SHOWN,
                                  .shown = qres_load32(state->digest)};
}

/* `text` is NULL if the reference has no new model. */
static void read_model(char *text) {
    struct qres_averager *averager = (void *)world.averager;
    const struct qres_node_parts parts = parts_of_node();
    size_t length = qres_policy_length(&world.config.policy);
    unsigned events = qres_averager_update(averager, &world.node, &parts, 0);
    int32_t view[WEIGHTS_MAX];
    uint8_t bytes[sizeof view];
    uint8_t hash[QRES_BLAKE3_SIZE];
    const struct qres_part part = {bytes, 4 * length};

    assert_int_equal((events & QRES_AVERAGER_MODEL) != 0, text != NULL);
    if (text == NULL) {
        return;
    }
    assert_int_equal(averager->model.members, next_number(&text));
    assert_int_equal(averager->model.error, next_number(&text));
    expect_hash(&text, averager->model.digest);
    qres_averager_view(averager, &parts, &world.reputation, view);
    for (size_t i = 0; i < length; i++) {
        qres_store32(bytes + 4 * i, (uint32_t)view[i]);
    }
    qres_blake3_short(&part, 1, hash);
    expect_hash(&text, hash);
}

static void reference_is_reproduced(void **state) {
    FILE *file = fopen("tests/golden/1.2/vector.txt", "r");
    unsigned models = 0;
    char line[1024];

    (void)state;
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        char *rest = strchr(line, ' ');

        if (line[0] == 'p') {
            read_policy(rest);
        } else if (line[0] == 'c') {
            read_certificate(rest);
        } else if (line[0] == 's') {
            read_submission(rest);
        } else if (line[0] == 'r') {
            read_round(rest);
        } else if (line[0] == 'm' || line[0] == 'n') {
            read_model(rest);
            models += rest != NULL;
        }
    }
    (void)fclose(file);
    assert_true(models >= 25);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, reference_is_reproduced);
    return rows_run("vector golden", &rows);
}
