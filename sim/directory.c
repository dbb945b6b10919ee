/*
 * directory.c: the certificates of a world, and which of them a member knows.
 *
 * Simulator.
 */
#include "directory.h"

#include <stdlib.h>
#include <string.h>

/*
 * Worlds up to CARDS_ALL keep all cards. Larger ones keep those of a few
 * rounds' authors, for which every member asks.
 */
#define CARDS_ALL 2048
#define CARDS_FEW 256

int directory_open(struct sim_members *members) {
    uint32_t nodes = members->scenario->world.nodes;

    sim_found_sources(members->scenario, &members->sources);
    members->card_count = nodes <= CARDS_ALL ? nodes : CARDS_FEW;
    for (uint32_t i = 0; i < members->worker_count; i++) {
        struct bench *bench = &members->benches[i];

        bench->cards = calloc(members->card_count, sizeof *bench->cards);
        if (bench->cards == NULL) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static const struct sim_card *find_card(const struct shelf *shelf,
                                        uint32_t host) {
    const struct sim_members *members = shelf->members;
    struct kept_card *kept = &shelf->bench->cards[host % members->card_count];

    if (kept->serial != host + 1) {
        kept->serial = host + 1;
        sim_found_card(&members->sources, host, &kept->card);
        if (members->keys != NULL) {
            memcpy(kept->card.key, members->keys[host].modelled.key,
                   sizeof kept->card.key);
        }
    }
    return &kept->card;
}

void directory_write(const struct shelf *shelf, uint32_t host,
                     struct qres_certificate *certificate) {
    const struct sim_card *card = find_card(shelf, host);

    certificate->serial = (uint64_t)host + 1;
    memcpy(certificate->key, card->key, sizeof card->key);
    memcpy(certificate->transport, card->transport, sizeof card->transport);
    memcpy(certificate->hardware, card->hardware, sizeof card->hardware);
    memcpy(certificate->signature, shelf->members->members[host].signature,
           sizeof certificate->signature);
}

static int is_known(const struct sim_members *members, uint32_t to,
                    uint64_t host) {
    return members->known == NULL ||
           (members->known[to * members->known_size + host / 8] >> host % 8 &
            1) != 0;
}

static const struct qres_certificate *find(void *context, uint64_t serial) {
    const struct shelf *shelf = context;
    struct bench *bench = shelf->bench;
    struct qres_certificate *found =
        &bench->found[bench->found_count % CERTIFICATES];
    uint64_t host = serial - 1;

    if (host >= shelf->members->scenario->world.nodes ||
        !is_known(shelf->members, shelf->host, host)) {
        return NULL;
    }
    bench->found_count++;
    *found = bench->config.certificate;
    directory_write(shelf, (uint32_t)host, found);
    return found;
}

static void put(void *context, const struct qres_certificate *certificate) {
    const struct shelf *shelf = context;
    struct sim_members *members = shelf->members;
    uint64_t host = certificate->serial - 1;

    QRES_ASSERT(host < members->scenario->world.nodes);
    if (members->known != NULL) {
        members->known[shelf->host * members->known_size + host / 8] |=
            (uint8_t)(1u << host % 8);
    }
}

struct qres_directory directory_port(struct shelf *shelf) {
    struct qres_directory port = {find, put, shelf};

    return port;
}
