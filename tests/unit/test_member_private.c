/*
 * test_member_private.c: members that say releases, and nothing of a sample.
 *
 * Tests: host room member. Spec: spec/privacy.md 3.
 */
#include "hosted_swarm.h"

/* Values that BFP-16 keeps. */
static const int32_t release[QRES_LAG_COUNT] = {8192, -4096, 2048, 0,
                                                64,   -128,  1024, 16384};

static void begin_private(const char *events) {
    begin(0);
    world.hosts[0].is_private = 1;
    world.hosts[0].events = events;
    world.hosts[0].events_size = 1 << 22;
    for (unsigned i = 0; i < NODES; i++) {
        power_on(&world.hosts[i]);
    }
}

/* Its last slot, as it went to the disk and out. */
static void assert_said(const struct host *host, const int32_t *values) {
    const uint8_t *slot = host->spoken + 8;

    assert_int_not_equal(host->spoken_size, 0);
    assert_int_equal(slot[1] & QRES_SLOT_IS_SHORT, 0);
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        assert_int_equal(qres_slot_value(slot, i), values[i]);
    }
    /* How well it predicts would tell of its samples, too. */
    assert_int_equal(qres_load16(slot + qres_slot_tail(slot, 8) + 9), 0);
}

static void says_releases_alone(void **state) {
    struct host *host = &world.hosts[0];
    int32_t own[QRES_LAG_COUNT];
    int32_t common[QRES_LAG_COUNT];
    const int32_t zeros[QRES_LAG_COUNT] = {0};
    unsigned stores;

    (void)state;
    begin_private(NULL);
    live(12 * SECOND_US);
    assert_int_equal(host->stores, 0); /* it has learned, and says nothing */
    assert_int_equal(look(0).report.authors, NODES - 1);
    assert_int_equal(member_models(host->member, own, common), 0);
    assert_int_equal(look(0).wanted, 1024 - 100);
    for (int i = 0; i < 1024 - 100; i++) {
        member_sample(host->member, clock_of(host), 2000 + i * i % 37);
    }
    assert_int_equal(member_models(host->member, own, common), 1);
    assert_memory_not_equal(own, zeros, sizeof own);

    member_say(host->member, release);
    live(3 * SECOND_US);
    assert_said(host, release);
    for (int i = 0; i < 400; i++) { /* a storm */
        member_sample(host->member, clock_of(host),
                      (int64_t)i * i * 1000003 % 90001);
    }
    live(12 * SECOND_US);
    assert_said(host, release);
    assert_int_equal(look(0).report.regime, QRES_REGIME_CALM);
    assert_agreement();

    member_say(host->member, NULL);
    live(2 * SECOND_US);
    stores = host->stores;
    live(6 * SECOND_US);
    assert_int_equal(host->stores, stores);
    end();
}

/* What a log has of it can be replayed, and has no sample. */
static void its_log_has_no_samples(void **state) {
    static struct event_replay replay;
    static uint8_t bytes[1 << 22];
    enum event_look look_at;
    unsigned samples = 0;
    unsigned events = 0;
    char path[200];
    size_t size;
    FILE *in;

    (void)state;
    path_of("private", ".events", path);
    begin_private(path);
    member_say(world.hosts[0].member, release);
    live(15 * SECOND_US);
    assert_agreement();
    end();
    in = fopen(path, "rb");
    assert_non_null(in);
    size = fread(bytes, 1, sizeof bytes, in);
    assert_int_equal(fclose(in), 0);
    assert_int_equal(unlink(path), 0);
    event_replay_open(&replay, bytes, size);
    while ((look_at = event_replay_look(&replay)) != EVENT_LOOK_END) {
        assert_true(look_at != EVENT_LOOK_FAULT &&
                    look_at != EVENT_LOOK_MISSING);
        if (look_at == EVENT_LOOK_EVENT) {
            samples += replay.event.kind == QRES_EVENT_SAMPLE;
            events++;
            assert_int_equal(event_replay_handle(&replay), 0);
        }
    }
    event_replay_close(&replay);
    assert_true(events > 100);
    assert_int_equal(samples, 0);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, says_releases_alone);
    ROWS_TEST(&rows, its_log_has_no_samples);
    return rows_run("member_private", &rows);
}
