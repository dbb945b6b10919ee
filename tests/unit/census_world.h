/*
 * census_world.h: a simulated network of nodes that run the census.
 *
 * Tests: module swarm/census.
 */
#ifndef CENSUS_WORLD_H
#define CENSUS_WORLD_H

#include "rows.h"

#include "swarm_fleet_private.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fleet_view.h"
#include "swarm_crypto.h"

#define SECOND UINT64_C(1000000)
#define START  (1800000000 * SECOND)
#define STEP   (SECOND / 1000)

enum { SLOTS = 64, ASKER = 0, ACCUSED = 21 };

enum kind { PLAIN, RELEASED, PRIVATE, LIAR };

struct message {
    struct message *next;
    unsigned from;
    unsigned to;
    size_t size;
    uint8_t bytes[QRES_DATAGRAM_MAX];
};

struct world;

struct person {
    struct world *world;
    struct node_keys keys;
    struct qres_certificate certificate;
    struct census_config config;
    struct census census;
    struct fleet_view view;
    unsigned links[QRES_ACTIVE_MAX];
    unsigned link_count;
    enum kind kind;
    uint8_t regime;
    uint64_t healer;
};

struct world {
    struct qres_swarm_policy policy;
    struct node_keys authority;
    struct person *people;
    unsigned count;
    unsigned loss; /* Q0.8 */
    uint64_t now_us;
    uint64_t seed;
    struct message *slots[SLOTS];
    uint8_t kept[CENSUS_ANSWER]; /* an answer that a liar shows again */
};

/* ---- a network ---------------------------------------------------------- */

/* The port has no context for it: one world at a time draws. */
static uint64_t luck;

static void draw(void *out, size_t size) {
    uint64_t number = random_u64(&luck);

    assert_int_equal(size, sizeof number);
    memcpy(out, &number, size);
}

static struct qres_address address_of(unsigned number) {
    struct qres_address address = {{0}};

    memcpy(address.bytes + 10, "\xff\xff\x0a", 3); /* 10.x.x.x */
    qres_store16(address.bytes + 14, (uint16_t)number);
    address.bytes[17] = 1;
    return address;
}

static unsigned number_of(const struct qres_address *address) {
    return qres_load16(address->bytes + 14);
}

static void post(struct world *world, unsigned from, unsigned to,
                 const uint8_t *bytes, size_t size) {
    uint64_t at_us = world->now_us + STEP * (1 + random_u64(&world->seed) % 40);
    struct message **slot = &world->slots[at_us / STEP % SLOTS];
    struct message *message = malloc(sizeof *message);

    assert_non_null(message);
    *message =
        (struct message){.next = *slot, .from = from, .to = to, .size = size};
    memcpy(message->bytes, bytes, size);
    *slot = message;
}

static void say(void *context, const struct qres_address *to,
                const uint8_t *bytes, size_t size) {
    struct person *person = context;
    struct world *world = person->world;

    assert_true(size <= world->policy.datagram);
    if (random_u64(&world->seed) % 256 >= world->loss) {
        post(world, (unsigned)(person - world->people), number_of(to), bytes,
             size);
    }
}

static unsigned list_links(void *context,
                           struct qres_address out[CENSUS_LINKS_MAX],
                           unsigned *loss) {
    const struct person *person = context;

    for (unsigned i = 0; i < person->link_count; i++) {
        out[i] = address_of(person->links[i]);
    }
    *loss = person->world->loss;
    return person->link_count;
}

static int look(void *context, struct census_answer *own) {
    const struct person *person = context;

    own->regime = person->regime;
    own->healer = person->healer;
    own->since_s = 7;
    own->address = address_of((unsigned)(person - person->world->people));
    return person->kind != PRIVATE;
}

static void join(struct person *one, struct person *other) {
    struct person *people = one->world->people;

    one->links[one->link_count++] = (unsigned)(other - people);
    other->links[other->link_count++] = (unsigned)(one - people);
}

/* A ring, so that all are in one swarm, and links by lot. */
static void link_all(struct world *world, unsigned most) {
    for (unsigned i = 0; i < world->count; i++) {
        join(&world->people[i], &world->people[(i + 1) % world->count]);
    }
    for (unsigned i = 0; i < 20 * world->count; i++) {
        struct person *one =
            &world->people[random_u64(&world->seed) % world->count];
        struct person *other =
            &world->people[random_u64(&world->seed) % world->count];
        int is_new = one != other;

        for (unsigned k = 0; k < one->link_count; k++) {
            is_new &= &world->people[one->links[k]] != other;
        }
        if (is_new && one->link_count < most && other->link_count < most) {
            join(one, other);
        }
    }
}

static struct world *make(unsigned count, unsigned links, uint64_t seed) {
    struct world *world = calloc(1, sizeof *world);
    uint8_t secret[32] = "authority";
    struct qres_signer authority;

    assert_non_null(world);
    assert_true(sodium_init() >= 0);
    luck = seed;
    node_keys_derive(&world->authority, secret);
    authority = node_keys_signer(&world->authority);
    world->policy = (struct qres_swarm_policy){.swarm = "fleet",
                                               .start_us = START - SECOND,
                                               .period_us = 5 * SECOND,
                                               .fleet = count,
                                               .speakers = 16,
                                               .datagram = QRES_DATAGRAM_MAX};
    memcpy(world->policy.authority, world->authority.sign_public,
           QRES_KEY_SIZE);
    world->people = calloc(count, sizeof *world->people);
    world->count = count;
    world->seed = seed;
    world->now_us = START;
    assert_non_null(world->people);
    for (unsigned i = 0; i < count; i++) {
        struct person *person = &world->people[i];

        qres_store32(secret, i);
        node_keys_derive(&person->keys, secret);
        person->world = world;
        person->certificate = (struct qres_certificate){
            .roles = QRES_ROLE_MEMBER, .serial = i + 1, .last_epoch = 1000};
        memcpy(person->certificate.swarm, world->policy.swarm,
               QRES_SWARM_ID_SIZE);
        memcpy(person->certificate.key, person->keys.sign_public,
               QRES_KEY_SIZE);
        qres_certificate_sign(&person->certificate, &authority);
        person->config = (struct census_config){
            .policy = &world->policy,
            .certificate = &person->certificate,
            .signer = node_keys_signer(&person->keys),
            .view = &person->view,
            .port = {say, list_links, look, draw, person}};
        fleet_view_begin(&person->view, START, &world->policy, 1);
        census_begin(&person->census, &person->config);
    }
    link_all(world, links);
    return world;
}

static void end(struct world *world) {
    for (unsigned i = 0; i < SLOTS; i++) {
        while (world->slots[i] != NULL) {
            struct message *next = world->slots[i]->next;

            free(world->slots[i]);
            world->slots[i] = next;
        }
    }
    for (unsigned i = 0; i < world->count; i++) {
        fleet_view_free(&world->people[i].view);
    }
    free(world->people);
    free(world);
}

/* A liar says that somebody is in a storm, in several ways. */
static void lie(struct world *world, struct message *message) {
    uint8_t *answer = message->bytes + CENSUS_HEAD;

    for (size_t left = message->size - CENSUS_HEAD, size;
         (size = census_answer_size(answer, left)) != 0; left -= size) {
        if (census_answer_serial(answer) == ACCUSED + 1) {
            if (world->kept[0] == 0) {
                memcpy(world->kept, answer, sizeof world->kept);
            } else {
                memcpy(answer, world->kept, sizeof world->kept);
            }
            if (random_u64(&world->seed) % 2 != 0) {
                answer[8] |= QRES_REGIME_STORM;
            }
        }
        answer += size;
    }
}

static void deliver(struct world *world, struct message *message) {
    struct person *person = &world->people[message->to];
    struct qres_address from = address_of(message->from);

    if (person->kind == LIAR && message->bytes[0] == 0x83) {
        lie(world, message);
    }
    if (person->kind != RELEASED) {
        assert_true(census_hear(&person->census, world->now_us, &from,
                                message->bytes, message->size));
    }
    free(message);
}

static void run(struct world *world, unsigned milliseconds) {
    for (unsigned i = 0; i < milliseconds; i++) {
        struct message **slot = &world->slots[world->now_us / STEP % SLOTS];
        struct message *message = *slot;

        *slot = NULL;
        while (message != NULL) {
            struct message *next = message->next;

            deliver(world, message);
            message = next;
        }
        for (unsigned k = 0; k < world->count; k++) {
            if (census_due(&world->people[k].census) <= world->now_us) {
                census_tick(&world->people[k].census, world->now_us);
            }
        }
        world->now_us += STEP;
    }
}

#endif
