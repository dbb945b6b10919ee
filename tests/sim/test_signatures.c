/*
 * test_signatures.c: modelled signatures change nothing but their own bytes.
 *
 * Tests of the simulator. Two worlds with the same certificates, of which a
 * real authority signed each: members sign with Ed25519 in one, modelled ones
 * in the other. Tickets are hashes of the authority's signatures, so that both
 * worlds draw the same speakers. Every event, with its time, each datagram
 * and each store must then be the same, byte by byte, but for signatures.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka needs those above it. */
#include <cmocka.h>
#include <string.h>

#include "members.h"
#include "signer.h"

/* Newcomers, losses, and authors that say two things: every kind of frame. */
static const char small[] =
    "[world]\nnodes = 16\ntime = 40 rounds\n"
    "[links]\nloss = 20 %\nduplicate = 5 %\n"
    "[join]\nshare = 25 %\nfrom = 10 rounds\nuntil = 15 rounds\n"
    "[faults]\nuntil = 30 rounds\nclock = 20 %\n"
    "[attack]\nkind = equivocation\nshare = 15 %\n";

struct recorder {
    const struct qres_swarm_policy *policy;
    struct sim_program inner;
    struct qres_blake3 trace; /* without signatures, */
    struct qres_blake3 raw;   /* and with them */
    uint64_t frames[WIRE_KINDS];
    uint64_t notes[SIM_NOTES];
};

struct record {
    uint8_t trace[QRES_BLAKE3_SIZE];
    uint8_t raw[QRES_BLAKE3_SIZE];
    uint64_t frames[WIRE_KINDS];
    uint64_t notes[SIM_NOTES];
};

static void add(struct recorder *recorder, const void *bytes, size_t size) {
    qres_blake3_push(&recorder->trace, bytes, size);
    qres_blake3_push(&recorder->raw, bytes, size);
}

static void add_number(struct recorder *recorder, uint64_t number) {
    uint8_t bytes[8];

    qres_store64(bytes, number);
    add(recorder, bytes, sizeof bytes);
}

/* Bytes with a signature at their end. */
static void add_signed(struct recorder *recorder, const uint8_t *bytes,
                       size_t size) {
    assert_true(size > QRES_SIGNATURE_SIZE);
    add(recorder, bytes, size - QRES_SIGNATURE_SIZE);
    qres_blake3_push(&recorder->raw, bytes + size - QRES_SIGNATURE_SIZE,
                     QRES_SIGNATURE_SIZE);
}

static void add_frame(struct recorder *recorder, const uint8_t *frame,
                      size_t size) {
    struct qres_slot first;

    recorder->frames[frame[0]]++;
    switch (frame[0]) {
    case WIRE_EVIDENCE:
        assert_int_equal(
            qres_slot_read(&first, recorder->policy, 0, frame + 1, size - 1),
            QRES_OK);
        add_signed(recorder, frame, 1u + first.size);
        add_signed(recorder, frame + 1 + first.size, size - 1 - first.size);
        break;
    case WIRE_SLOT:
    case WIRE_STATE:
        add_signed(recorder, frame, size);
        break;
    default:
        add(recorder, frame, size);
    }
}

static void add_datagram(struct recorder *recorder,
                         const struct qres_send *send) {
    size_t at = WIRE_HEAD;
    size_t size = wire_frame(recorder->policy, send->bytes, send->size, at);

    add_number(recorder, send->size);
    add(recorder, send->to.bytes, sizeof send->to.bytes);
    add(recorder, send->bytes, WIRE_HEAD);
    while (size != 0) {
        add_frame(recorder, send->bytes + at, size);
        at += size;
        size = wire_frame(recorder->policy, send->bytes, send->size, at);
    }
    assert_int_equal(at, send->size);
}

static void step(void *context, uint32_t host, uint32_t worker,
                 const struct qres_node_event *event,
                 struct qres_effects *effects) {
    struct recorder *recorder = context;

    recorder->inner.step(recorder->inner.context, host, worker, event, effects);
    add_number(recorder, (uint64_t)host << 32 | event->kind);
    add_number(recorder, event->now_us);
    add_number(recorder, effects->notes);
    add_number(recorder, effects->timer_us);
    add_number(recorder, effects->store_size);
    if (effects->store_size != 0) {
        add_signed(recorder, effects->store, effects->store_size);
    }
    for (uint32_t i = 0; i < effects->send_count; i++) {
        add_datagram(recorder, &effects->sends[i]);
    }
    for (unsigned i = 0; i < SIM_NOTES; i++) {
        recorder->notes[i] += effects->notes >> i & 1;
    }
}

static void run(struct sim_scenario *scenario, uint32_t signatures,
                struct record *record) {
    static struct recorder recorder;
    const struct sim_program program = {step, &recorder, NULL, 0};
    struct sim_members *members;
    struct sim_world *world;

    scenario->swarm.signatures = signatures;
    members = sim_members_open(scenario, 1);
    assert_non_null(members);
    memset(&recorder, 0, sizeof recorder);
    recorder.policy = sim_members_policy(members);
    recorder.inner = sim_members_program(members);
    qres_blake3_init(&recorder.trace);
    qres_blake3_init(&recorder.raw);
    world = sim_world_open(scenario, &program, NULL);
    assert_non_null(world);
    assert_int_equal(sim_world_run(world, scenario->world.time_us), QRES_OK);
    qres_blake3_pull(&recorder.trace, 0, record->trace, QRES_BLAKE3_SIZE);
    qres_blake3_pull(&recorder.raw, 0, record->raw, QRES_BLAKE3_SIZE);
    memcpy(record->frames, recorder.frames, sizeof record->frames);
    memcpy(record->notes, recorder.notes, sizeof record->notes);
    sim_world_close(world);
    sim_members_close(members);
}

static void the_trace_is_the_same(void **state) {
    static const uint8_t wanted[] = {WIRE_SLOT, WIRE_CERTIFICATE, WIRE_EVIDENCE,
                                     WIRE_JOIN, WIRE_STATE};
    static struct sim_scenarios scenarios;
    char error[SIM_ERROR_SIZE] = "";
    struct record real;
    struct record modelled;

    (void)state;
    if (sim_scenario_read(&scenarios, "test", small, NULL, error) != QRES_OK) {
        fail_msg("%s", error);
    }
    run(&scenarios.runs[0], SIM_SIGNATURES_ED25519, &real);
    run(&scenarios.runs[0], SIM_SIGNATURES_CERTIFIED, &modelled);
    assert_memory_equal(real.trace, modelled.trace, sizeof real.trace);
    assert_memory_equal(real.frames, modelled.frames, sizeof real.frames);
    /* They did sign in two ways, and had much to sign. */
    assert_memory_not_equal(real.raw, modelled.raw, sizeof real.raw);
    for (size_t i = 0; i < sizeof wanted; i++) {
        assert_true(real.frames[wanted[i]] != 0);
    }
    assert_true(real.notes[0] > 100); /* spoke */
    assert_true(real.notes[2] >= 12); /* joined */
    assert_true(real.notes[3] != 0);  /* took evidence */
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_trace_is_the_same),
    };

    return sim_signer_knows(SIM_SIGNATURES_ED25519)
               ? cmocka_run_group_tests(tests, NULL, NULL)
               : 77;
}
