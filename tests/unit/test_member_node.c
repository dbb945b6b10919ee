/*
 * test_member_node.c: members that agree, restart, and say why they do not.
 *
 * Tests: host room member. Spec: spec/protocol.md 7 to 10.
 */
#include "hosted_swarm.h"

#include "member_disk.h"
#include "swarm_member_private.h"

enum { MOMENTS = 200 };

/* ---- cases -------------------------------------------------------------- */

static void members_agree(void **state) {
    (void)state;
    begin(NODES);
    live(12 * SECOND_US);
    assert_agreement();
    end();
}

/* What cannot be kept is not said, and the others go on. */
static void nothing_is_said_that_is_not_safe(void **state) {
    (void)state;
    begin(NODES);
    world.hosts[2].disk = QRES_E_IO;
    live(12 * SECOND_US);
    assert_true(world.hosts[2].stores > 3);
    assert_int_equal(look(2).report.authors, NODES - 1);
    assert_int_equal(look(0).report.authors, NODES - 1);
    world.hosts[2].disk = QRES_OK;
    live(10 * SECOND_US);
    assert_agreement();
    end();
}

static void restarted_member_is_back(void **state) {
    uint64_t said;

    (void)state;
    begin(NODES);
    live(12 * SECOND_US);
    power_off(&world.hosts[3]);
    said = qres_load64(world.hosts[3].spoken);
    power_on(&world.hosts[3]);
    assert_int_equal(look(3).report.spoken, said + 1);
    assert_true(look(3).report.quiet_until >= said + 2);
    live(10 * SECOND_US);
    assert_agreement();
    end();
}

/* The disk has what was on its way there, or has not, or forgot all. */
static void cut_power(struct host *host, uint64_t draw) {
    if (draw % 4 == 0) {
        host->spoken_size = 0;
    } else if (draw % 4 == 1 && host->storing != NULL) {
        memcpy(host->spoken, host->storing, host->storing_size);
        host->spoken_size = host->storing_size;
    }
    power_off(host);
}

/* note() wants that nobody ever says two things in a round. */
static void power_fails_at_any_moment(void **state) {
    uint64_t draws = 1;
    unsigned stores = 0;

    (void)state;
    begin(NODES);
    for (unsigned i = 0; i < MOMENTS / THINNED; i++) {
        struct host *host = &world.hosts[random_u64(&draws) % NODES];

        live(random_u64(&draws) % (2 * SECOND_US));
        cut_power(host, random_u64(&draws));
        power_on(host);
    }
    for (unsigned i = 0; i < NODES; i++) {
        stores += world.hosts[i].stores;
    }
    assert_true(stores > 2 * MOMENTS / THINNED);
    /* A link to a restarted peer may last until its 30 s of patience end. */
    live((30 + 12) * SECOND_US);
    assert_agreement();
    end();
}

/* What is in its folder is there at the next start, without any peer. */
static void folder_brings_it_back(void **state) {
    uint8_t mind[2][QRES_MIND_PACKED_MAX];
    struct host *host = &world.hosts[3];
    struct member_disk disk;
    struct member_past past;
    struct fault fault = {0};
    char folder[200];
    uint64_t said;
    size_t size;

    (void)state;
    begin(NODES);
    live(12 * SECOND_US);
    path_of("folder", "", folder);
    assert_int_equal(member_disk_open(&disk, folder, &fault), QRES_OK);
    member_disk_past(&disk, &past);
    assert_int_equal(past.spoken_size + past.mind_size + past.window_size, 0);
    said = qres_load64(host->spoken);
    assert_int_equal(member_disk_speak(&disk, host->spoken, host->spoken_size),
                     QRES_OK);
    member_disk_take(&disk, host->member);
    assert_int_equal(member_disk_save(&disk), QRES_OK);
    size = member_pack_mind(host->member, mind[0]);
    member_disk_close(&disk);
    for (unsigned i = 0; i < NODES; i++) {
        power_off(&world.hosts[i]);
    }
    assert_int_equal(member_disk_open(&disk, folder, &fault), QRES_OK);
    member_disk_past(&disk, &past);
    power_on_with(host, &past);
    assert_int_equal(look(3).report.spoken, said + 1);
    assert_int_equal(look(3).report.authors, NODES);
    assert_int_equal(member_pack_mind(host->member, mind[1]), size);
    assert_memory_equal(mind[0], mind[1], size);
    member_disk_close(&disk);
    clear_folder(folder);
    end();
}

static void it_says_why_it_is_alone(void **state) {
    (void)state;
    begin(0);
    power_on(&world.hosts[0]); /* the one that is to be called first */
    live(35 * SECOND_US);
    assert_words(0, "no other node is connected, and the join file lists no "
                    "other node's address; start the other nodes");
    power_off(&world.hosts[0]);
    power_on(&world.hosts[1]);
    live(4 * SECOND_US);
    assert_words(1, "no answer from 192.0.2.1:7; check that qresd runs there, "
                    "that its UDP port is open and that this node is not "
                    "revoked");
    power_on(&world.hosts[0]);
    power_on(&world.hosts[2]);
    live(12 * SECOND_US);
    assert_words(1, "only 3 of the required 5 nodes have published a model "
                    "update; wait, or start more nodes");
    power_on_with(&world.hosts[3], &(struct member_past){0});
    for (int i = 0; i < 63; i++) {
        assert_int_equal(look(3).wanted, 64 - i);
        member_sample(world.hosts[3].member, clock_of(&world.hosts[3]), i % 7);
    }
    live(4 * SECOND_US);
    assert_words(3, "only 3 of the required 5 nodes have published a model "
                    "update; this node "
                    "publishes after 1 more reading");
    member_sample(world.hosts[3].member, clock_of(&world.hosts[3]), 7);
    assert_int_equal(look(3).wanted, 0);
    end();
}

/* Others tell zeros until they know their own address. */
static void nobody_is_at_address_zero(void **state) {
    (void)state;
    begin(NODES);
    for (unsigned i = 0; i < 12; i++) {
        live(SECOND_US / 2);
        for (unsigned node = 0; node < NODES; node++) {
            struct member_status status = look(node);

            for (unsigned j = 0; j < status.report.link_count; j++) {
                const struct qres_link_report *link = &status.report.links[j];

                assert_int_not_equal(link->peer.bytes[17], 0);
            }
        }
    }
    end();
}

static void it_says_who_calls(void **state) {
    char words[MEMBER_WORDS_SIZE + 1];

    (void)state;
    begin(1);
    found("others", 1, 2);
    power_on(&world.hosts[2]);
    live(4 * SECOND_US);
    (void)snprintf(words, sizeof words,
                   "only nodes of another swarm have connected, none of swarm "
                   "%s; check the join file and the port",
                   world.hosts[0].file.name);
    assert_words(0, words);
    clear("others");
    end();
}

static void it_says_that_its_clock_is_off(void **state) {
    (void)state;
    begin(0);
    world.hosts[4].clock_us = 612 * SECOND_US;
    for (unsigned i = 0; i < NODES; i++) {
        power_on(&world.hosts[i]);
    }
    live(12 * SECOND_US);
    assert_words(4, "the clock is 612 s ahead of its peers; synchronise it");
    assert_words(1, "");
    end();
}

/* A router gives the address of one member to another. */
static void addresses_change_hands(void **state) {
    static const uint8_t hello[] = {0x40, 0, 0, 7, 1};
    struct qres_link_effect said = {.kind = QRES_LINK_DATAGRAM,
                                    .address = {{0xfd, [17] = 9}},
                                    .serial = 3,
                                    .bytes = hello,
                                    .size = sizeof hello};
    const struct qres_link_effect gone = {.kind = QRES_LINK_CLOSED,
                                          .reason = QRES_LINK_MOVED,
                                          .address = said.address,
                                          .serial = said.serial};
    struct host *host = &world.hosts[1];

    (void)state;
    begin(0);
    power_on(host);
    member_link(host->member, clock_of(host), &said);
    assert_int_equal(look(1).report.open_count, 1);
    member_link(host->member, clock_of(host), &gone);
    said.serial = 4;
    member_link(host->member, clock_of(host), &said);
    member_tick(host->member, clock_of(host));
    assert_int_equal(look(1).report.open_count, 1);
    end();
}

/*
 * Rounds never go back, so a node that was in tomorrow has to begin anew. If it
 * spoke there, it is silent until then, but has the model of all.
 */
static void it_returns_from_tomorrow(void **state) {
    (void)state;
    begin(NODES);
    live(12 * SECOND_US);
    world.hosts[5].clock_us = 86400 * SECOND_US;
    live(2 * SECOND_US);
    assert_true(look(5).report.round > 86400);
    world.hosts[5].clock_us = 0;
    live(12 * SECOND_US);
    assert_int_equal(look(5).trouble, MEMBER_WELL);
    assert_int_equal(look(5).report.round, look(0).report.round);
    assert_memory_equal(look(5).report.digest, look(0).report.digest, 8);
    end();
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, members_agree);
    ROWS_TEST(&rows, nothing_is_said_that_is_not_safe);
    ROWS_TEST(&rows, restarted_member_is_back);
    ROWS_TEST(&rows, power_fails_at_any_moment);
    ROWS_TEST(&rows, folder_brings_it_back);
    ROWS_TEST(&rows, it_says_why_it_is_alone);
    ROWS_TEST(&rows, nobody_is_at_address_zero);
    ROWS_TEST(&rows, it_says_who_calls);
    ROWS_TEST(&rows, it_says_that_its_clock_is_off);
    ROWS_TEST(&rows, addresses_change_hands);
    ROWS_TEST(&rows, it_returns_from_tomorrow);
    return rows_run("member node", &rows);
}
