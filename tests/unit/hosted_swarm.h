/*
 * hosted_swarm.h: members of a founded swarm, hosted without a loop.
 *
 * Tests: support of host room member. Keys and files are real, time and network
 * are made.
 */
#ifndef QRES_TESTS_HOSTED_SWARM_H
#define QRES_TESTS_HOSTED_SWARM_H

#include "rows.h"

#include "event_log.h"
#include "fault.h"
#include "swarm_founding.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NODES = 6, FLYING = 512, DELAY_US = 2000, DISK_US = 30000 };

#define SECOND_US UINT64_C(1000000)
#define START_US  UINT64_C(1800000000000000)
#define NEVER     UINT64_MAX

struct flying {
    uint64_t time_us;
    unsigned from;
    struct qres_address to;
    size_t size;
    uint8_t bytes[QRES_DATAGRAM_MAX + QRES_LINK_OVERHEAD];
};

struct host {
    struct member *member; /* NULL: it is off */
    struct qres_link_session session;
    struct join_file file;
    struct qres_address address;
    const uint8_t *storing;
    uint32_t storing_size;
    uint64_t stored_us;
    uint64_t clock_us; /* minus the right time, mod 2^64 */
    unsigned stores;
    int disk; /* what storing returns */
    uint8_t spoken[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    uint32_t spoken_size;
    char path[200];     /* of its join file */
    const char *events; /* file for them; NULL: none */
    uint64_t events_size;
    struct event_log *log;
    int is_private; /* it says what member_say() is given */
};

static struct {
    uint64_t now_us;
    struct host hosts[NODES];
    struct flying flying[FLYING];
    unsigned flying_count;
} world;

/* ---- a host ------------------------------------------------------------- */

static inline uint64_t clock_of(const struct host *host) {
    return world.now_us + host->clock_us;
}

/* Whether a datagram has the signature of a slot. */
static inline int has_slot(const uint8_t *bytes, size_t size,
                           const uint8_t *stored, uint32_t stored_size) {
    const uint8_t *signature = stored + stored_size - QRES_SIGNATURE_SIZE;

    for (size_t i = 0; i + QRES_SIGNATURE_SIZE <= size; i++) {
        if (memcmp(bytes + i, signature, QRES_SIGNATURE_SIZE) == 0) {
            return 1;
        }
    }
    return 0;
}

static inline void say(void *context, const struct qres_address *to,
                       const uint8_t *bytes, size_t size) {
    struct host *host = context;

    assert_false(host->storing != NULL &&
                 has_slot(bytes, size, host->storing, host->storing_size));
    qres_link_send(&host->session, clock_of(host), to, bytes, size);
}

static inline void drop(void *context, const struct qres_drop *peer) {
    qres_link_drop(&((struct host *)context)->session, peer->serial);
}

static inline void store(void *context, const uint8_t *bytes, uint32_t size) {
    struct host *host = context;

    assert_null(host->storing);
    host->storing = bytes;
    host->storing_size = size;
    host->stored_us = world.now_us + DISK_US;
    host->stores++;
}

static inline void note(void *context, const struct qres_notice *notice) {
    (void)context;
    assert_true(notice->note != QRES_NOTE_BAN);
}

static inline void take_effect(void *context,
                               const struct qres_link_effect *effect) {
    struct host *host = context;
    struct flying *flying;

    if (effect->kind != QRES_LINK_SEND) {
        member_link(host->member, clock_of(host), effect);
        return;
    }
    assert_true(world.flying_count < FLYING);
    flying = &world.flying[world.flying_count++];
    flying->time_us = world.now_us + DELAY_US;
    flying->from = (unsigned)(host - world.hosts);
    flying->to = effect->address;
    flying->size = effect->size;
    memcpy(flying->bytes, effect->bytes, effect->size);
}

static inline int is_refused(void *context, uint64_t serial) {
    return member_refuses(((struct host *)context)->member, serial);
}

static inline void power_on_with(struct host *host,
                                 const struct member_past *past) {
    const struct member_port port = {say, drop, store, note, NULL, NULL, host};
    struct qres_swarm_policy policy;
    struct qres_link_config *config;

    assert_int_equal(join_file_read(&host->file, &policy, host->path), QRES_OK);
    host->member = member_open(&host->file, &policy, 1, &port);
    assert_non_null(host->member);
    if (host->is_private) {
        member_blur(host->member);
    }
    if (host->events != NULL) {
        struct fault fault = {0};

        host->log = event_log_open(host->events, host->events_size, &host->file,
                                   1, &fault);
        assert_non_null(host->log);
        member_record(host->member, host->log);
    }
    config = member_link_config(host->member);
    config->effect = take_effect;
    config->is_refused = is_refused;
    config->context = host;
    qres_link_begin(&host->session, config, clock_of(host));
    member_start(host->member, clock_of(host), past);
}

static inline void power_on(struct host *host) {
    const struct member_past past = {.spoken = host->spoken,
                                     .spoken_size = host->spoken_size};

    power_on_with(host, &past);
    for (int i = 0; i < 100; i++) { /* enough to have something to say */
        member_sample(host->member, clock_of(host), 2000 + i * i % 37);
    }
}

static inline void power_off(struct host *host) {
    if (host->member != NULL) {
        qres_link_end(&host->session);
        member_close(host->member);
        event_log_close(host->log);
        host->member = NULL;
        host->log = NULL;
        host->storing = NULL;
    }
}

/* ---- the world ---------------------------------------------------------- */

static inline uint64_t due_of(const struct host *host) {
    uint64_t due = member_due(host->member);
    uint64_t link = qres_link_due(&host->session);

    due = link < due ? link : due;
    due = due == NEVER ? due : due - host->clock_us;
    due = (int64_t)due < (int64_t)world.now_us ? world.now_us : due;
    return host->storing != NULL && host->stored_us < due ? host->stored_us
                                                          : due;
}

static inline void wake(struct host *host) {
    if (host->storing != NULL && host->stored_us <= world.now_us) {
        if (host->disk == QRES_OK) {
            memcpy(host->spoken, host->storing, host->storing_size);
            host->spoken_size = host->storing_size;
        }
        host->storing = NULL;
        member_stored(host->member, clock_of(host), host->disk);
    }
    if (qres_link_due(&host->session) <= clock_of(host)) {
        qres_link_tick(&host->session, clock_of(host));
    }
    if (member_due(host->member) <= clock_of(host)) {
        member_tick(host->member, clock_of(host));
    }
}

static inline void arrive(struct flying *place) {
    struct flying flying = *place;

    *place = world.flying[--world.flying_count];
    for (unsigned i = 0; i < NODES; i++) {
        struct host *host = &world.hosts[i];

        if (host->member != NULL &&
            memcmp(&host->address, &flying.to, sizeof flying.to) == 0) {
            qres_link_receive(&host->session, clock_of(host),
                              &world.hosts[flying.from].address, flying.bytes,
                              flying.size);
        }
    }
}

static inline void live(uint64_t for_us) {
    uint64_t until_us = world.now_us + for_us;

    for (;;) {
        struct flying *next = NULL;
        struct host *host = NULL;
        uint64_t time_us = until_us;

        for (unsigned i = 0; i < world.flying_count; i++) {
            if (world.flying[i].time_us < time_us) {
                next = &world.flying[i];
                time_us = next->time_us;
            }
        }
        for (unsigned i = 0; i < NODES; i++) {
            if (world.hosts[i].member != NULL &&
                due_of(&world.hosts[i]) < time_us) {
                host = &world.hosts[i];
                time_us = due_of(host);
            }
        }
        world.now_us = time_us;
        if (host != NULL) {
            wake(host);
        } else if (next != NULL) {
            arrive(next);
        } else {
            return;
        }
    }
}

static inline struct qres_address address_of(unsigned index) {
    struct qres_address address = {{0}};

    memset(address.bytes + 10, 0xff, 2);
    address.bytes[12] = 192;
    address.bytes[14] = 2;
    address.bytes[15] = (uint8_t)(index + 1);
    address.bytes[17] = 7;
    return address;
}

static inline void path_of(const char *swarm, const char *file, char out[200]) {
    const char *top = getenv("TMPDIR");

    (void)snprintf(out, 200, "%s/%s_%ld%s", top != NULL ? top : "/tmp", swarm,
                   (long)getpid(), file);
}

/*
 * Files of a swarm for some hosts, whose contact is the first of all. `alike`:
 * so many have sensors of one kind.
 */
static inline void found_kinds(const char *swarm, unsigned first,
                               unsigned count, unsigned alike) {
    char folder[200];
    struct swarm_founding founding = {
        .name = folder,
        .nodes = NODES,
        .period_s = 1,
        .start_us = START_US,
        .contacts = {{{NET_HOST_IPV4, 7, "192.0.2.1"}}, 1},
        .kinds = {alike}};
    struct fault fault = {0};

    path_of(swarm, "", folder);
    assert_int_equal(swarm_found(&founding, &fault), QRES_OK);
    for (unsigned i = first; i < first + count; i++) {
        char file[24];

        (void)snprintf(file, sizeof file, "/node-%02u.join", i + 1);
        path_of(swarm, file, world.hosts[i].path);
        world.hosts[i].address = address_of(i);
    }
}

static inline void found(const char *swarm, unsigned first, unsigned count) {
    found_kinds(swarm, first, count, 0);
}

/* The first `count` get power. */
static inline void begin(unsigned count) {
    memset(&world, 0, sizeof world);
    world.now_us = START_US + SECOND_US / 3;
    found("fleet", 0, NODES);
    for (unsigned i = 0; i < count; i++) {
        power_on(&world.hosts[i]);
    }
}

static inline void clear(const char *swarm) {
    char path[200];

    for (unsigned i = 0; i < NODES; i++) {
        char file[20];

        (void)snprintf(file, sizeof file, "/node-%02u.join", i + 1);
        path_of(swarm, file, path);
        assert_int_equal(unlink(path), 0);
    }
    path_of(swarm, "/authority.key", path);
    assert_int_equal(unlink(path), 0);
    path_of(swarm, "/.ledger", path);
    assert_int_equal(unlink(path), 0);
    path_of(swarm, "/.issued", path);
    assert_int_equal(unlink(path), 0);
    path_of(swarm, "", path);
    assert_int_equal(rmdir(path), 0);
}

static inline void clear_folder(const char *folder) {
    static const char *const names[] = {"spoken.0", "spoken.1", "mind.0",
                                        "mind.1",   "window.0", "window.1",
                                        "others.0", "others.1"};
    char path[220];

    for (unsigned i = 0; i < 8; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", folder, names[i]);
        assert_int_equal(unlink(path), 0);
    }
    assert_int_equal(rmdir(folder), 0);
}

static inline void end(void) {
    for (unsigned i = 0; i < NODES; i++) {
        power_off(&world.hosts[i]);
    }
    clear("fleet");
}

static inline struct member_status look(unsigned index) {
    struct host *host = &world.hosts[index];
    struct member_status status;

    member_look(host->member, &host->session.counts, &status);
    return status;
}

static inline void assert_words(unsigned index, const char *wanted) {
    struct member_status status = look(index);
    char words[MEMBER_WORDS_SIZE];

    member_words(&status, &world.hosts[index].file, words);
    assert_string_equal(words, wanted);
}

static inline void assert_agreement(void) {
    struct member_status first = look(0);

    for (unsigned i = 0; i < NODES; i++) {
        struct member_status status = look(i);

        assert_int_equal(status.trouble, MEMBER_WELL);
        assert_int_equal(status.report.authors, NODES);
        assert_int_equal(status.report.same, NODES);
        assert_memory_equal(status.report.digest, first.report.digest, 8);
    }
}

#endif
