/*
 * link_load.c: how many signed slots, and how much garbage, a member can take.
 *
 * Benchmark: processor time of one core, with real keys. Prints a row for each;
 * fails if a slot is refused, or garbage is not.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "link_message.h"
#include "swarm_crypto.h"

enum { MEMBERS = 64, ROUNDS = 100, DATAGRAMS = 400000, SIZE = 300 };

#define START_US UINT64_C(1800000000000000)

struct member {
    struct node_keys keys;
    struct qres_certificate certificate;
};

static struct qres_swarm_policy policy;
static struct member authority;
static struct member members[MEMBERS];
static uint64_t draws = 1;

static uint64_t draw(void) {
    draws = draws * UINT64_C(6364136223846793005) + 1;
    return draws ^ draws >> 32;
}

static void certify(unsigned number) {
    uint8_t secret[QRES_KEY_SIZE] = {2, (uint8_t)number};
    struct qres_signer signer = node_keys_signer(&authority.keys);
    struct member *member = &members[number];
    struct qres_certificate *certificate = &member->certificate;

    node_keys_derive(&member->keys, secret);
    certificate->roles = QRES_ROLE_MEMBER;
    certificate->serial = number + 1;
    certificate->last_epoch = ROUNDS;
    memcpy(certificate->swarm, policy.swarm, QRES_SWARM_ID_SIZE);
    memcpy(certificate->key, member->keys.sign_public, QRES_KEY_SIZE);
    memcpy(certificate->transport, member->keys.link_public, QRES_KEY_SIZE);
    qres_certificate_sign(certificate, &signer);
}

static void found(void) {
    uint8_t bytes[QRES_POLICY_SIZE];
    uint8_t secret[QRES_KEY_SIZE] = {1};
    struct qres_signer signer = node_keys_signer(&authority.keys);

    node_keys_derive(&authority.keys, secret);
    qres_policy_init(&policy);
    policy.start_us = START_US;
    policy.fleet = 1; /* all are drawn in every round */
    memcpy(policy.authority, authority.keys.sign_public, QRES_KEY_SIZE);
    if (qres_policy_sign(&policy, &signer, bytes) != QRES_OK) {
        abort();
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        certify(i);
    }
}

static void report(const char *what, unsigned count, clock_t since) {
    double seconds = (double)(clock() - since) / CLOCKS_PER_SEC;

    (void)printf("%-36s %8.0f per second\n", what, count / seconds);
}

/* ---- slots -------------------------------------------------------------- */

/* What members say in turn, round by round. */
static int check_slots(void) {
    static uint8_t bytes[MEMBERS * ROUNDS][QRES_SLOT_SIZE_MAX(QRES_LAG_COUNT)];
    const struct qres_signer verifier = node_keys_signer(NULL);
    size_t size = 0;
    int faults = 0;
    clock_t since;

    for (uint32_t i = 0; i < MEMBERS * ROUNDS; i++) {
        struct member *member = &members[i % MEMBERS];
        struct qres_signer signer = node_keys_signer(&member->keys);
        struct qres_statement statement = {
            .values = {(int32_t)(draw() % 65536)}};

        size = qres_slot_write(&policy, &member->certificate, i / MEMBERS,
                               &statement, &signer, bytes[i]);
    }
    since = clock();
    for (uint32_t i = 0; i < MEMBERS * ROUNDS; i++) {
        struct qres_slot slot;

        faults +=
            qres_slot_read(&slot, &policy, i / MEMBERS, bytes[i], size) !=
                QRES_OK ||
            qres_slot_check(&slot, &policy, &members[i % MEMBERS].certificate,
                            &verifier) != QRES_OK;
    }
    report("updates verified", MEMBERS * ROUNDS, since);
    return faults;
}

/* ---- garbage ------------------------------------------------------------ */

static unsigned effects;

static void count_effect(void *context, const struct qres_link_effect *effect) {
    (void)context;
    (void)effect;
    effects++;
}

/* Of every kind and of sizes that these have: else it costs next to nothing. */
static int drop_garbage(void) {
    static const uint16_t sizes[] = {QRES_LINK_CALL_SIZE, QRES_LINK_ANSWER_SIZE,
                                     QRES_LINK_PROOF_SIZE, SIZE};
    static struct qres_link_session session;
    static struct qres_link_peer peers[64];
    static struct link_tables tables;
    struct qres_link_config config = {.policy = &policy,
                                      .certificate = &members[0].certificate,
                                      .signer =
                                          node_keys_signer(&members[0].keys),
                                      .peers = peers,
                                      .peer_count = 64,
                                      .effect = count_effect};
    uint8_t bytes[SIZE] = {0};
    clock_t since;

    link_config_complete(&config, &tables, members[0].keys.link_secret);
    qres_link_begin(&session, &config, START_US);
    since = clock();
    for (uint32_t i = 0; i < DATAGRAMS; i++) {
        struct qres_address from = {{0xfd, (uint8_t)(draw() >> 8)}};

        bytes[0] = (uint8_t)(LINK_CALL + i % 4);
        bytes[1] = bytes[LINK_BODY]; /* as a call has it */
        qres_store32(bytes + 2, (uint32_t)draw());
        qres_link_receive(&session, START_US + i, &from, bytes, sizes[i % 4]);
    }
    report("invalid datagrams dropped", DATAGRAMS, since);
    return session.counts.foreign + session.counts.unknown != DATAGRAMS ||
           effects != 0;
}

int main(void) {
    int faults;

    found();
    faults = check_slots();
    faults += drop_garbage();
    (void)printf("%d failures\n", faults);
    return faults != 0;
}
