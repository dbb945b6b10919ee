/*
 * roster.c: certificates of a fixed number of authors.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 2.1.
 */
#include "qres/roster.h"

#include "held.h"

#include <string.h>

static const struct qres_certificate *find(void *context, uint64_t serial) {
    struct qres_roster *roster = context;

    for (uint32_t i = 0; i < roster->count; i++) {
        struct qres_roster_entry *entry = &roster->entries[i];

        if (entry->certificate.serial == serial) {
            entry->used = ++roster->uses;
            return &entry->certificate;
        }
    }
    return NULL;
}

/* Whether the window has anything of an author: then peers may want it. */
static int is_held(const struct qres_window *window, uint64_t author) {
    for (uint32_t i = 0; i < window->banned_count; i++) {
        if (held_bans(window)[i].author == author) {
            return 1;
        }
    }
    return held_find(window, 0, window->count, author) < window->count;
}

/* The entry that makes room: never the first, which is the member's own. */
static struct qres_roster_entry *choose(const struct qres_roster *roster) {
    struct qres_roster_entry *chosen = &roster->entries[1];
    int chosen_held = 1;

    for (uint32_t i = 1; i < roster->count; i++) {
        struct qres_roster_entry *entry = &roster->entries[i];
        int held = is_held(roster->window, entry->certificate.serial);

        if (held < chosen_held ||
            (held == chosen_held && entry->used < chosen->used)) {
            chosen = entry;
            chosen_held = held;
        }
    }
    return chosen;
}

static void put(void *context, const struct qres_certificate *certificate) {
    struct qres_roster *roster = context;
    struct qres_roster_entry *entry;

    if (find(roster, certificate->serial) != NULL) {
        return;
    }
    entry = roster->count < roster->capacity ? &roster->entries[roster->count++]
                                             : choose(roster);
    entry->certificate = *certificate;
    entry->used = ++roster->uses;
}

void qres_roster_init(struct qres_roster *roster,
                      struct qres_roster_entry *entries, uint32_t capacity,
                      const struct qres_certificate *own,
                      const struct qres_window *window) {
    QRES_ASSERT(capacity >= 2);
    roster->entries = entries;
    roster->window = window;
    roster->capacity = capacity;
    roster->count = 1;
    roster->uses = 0;
    entries[0].certificate = *own;
    entries[0].used = 0;
}

struct qres_directory qres_roster_directory(struct qres_roster *roster) {
    struct qres_directory directory = {find, put, roster};

    return directory;
}

/* ---- with little memory ------------------------------------------------- */

static void write_card(struct qres_roster_card *card,
                       const struct qres_certificate *certificate) {
    card->roles = certificate->roles;
    qres_store64(card->serial, certificate->serial);
    qres_store64(card->first_epoch, certificate->first_epoch);
    qres_store64(card->last_epoch, certificate->last_epoch);
    memcpy(card->key, certificate->key, sizeof card->key);
    memcpy(card->transport, certificate->transport, sizeof card->transport);
    memcpy(card->hardware, certificate->hardware, sizeof card->hardware);
    memcpy(card->signature, certificate->signature, sizeof card->signature);
}

static void read_card(const struct qres_roster_card *card,
                      const struct qres_certificate *own,
                      struct qres_certificate *certificate) {
    certificate->roles = card->roles;
    memcpy(certificate->swarm, own->swarm, sizeof own->swarm);
    certificate->serial = qres_load64(card->serial);
    certificate->first_epoch = qres_load64(card->first_epoch);
    certificate->last_epoch = qres_load64(card->last_epoch);
    memcpy(certificate->key, card->key, sizeof card->key);
    memcpy(certificate->transport, card->transport, sizeof card->transport);
    memcpy(certificate->hardware, card->hardware, sizeof card->hardware);
    memcpy(certificate->signature, card->signature, sizeof card->signature);
}

/* Those that were asked for since this one was are older by one now. */
static void renew_card(struct qres_small_roster *roster,
                       struct qres_roster_card *card) {
    for (uint32_t i = 0; i < roster->count; i++) {
        if (roster->cards[i].age < card->age) {
            roster->cards[i].age++;
        }
    }
    card->age = 0;
}

static const struct qres_certificate *find_card(void *context,
                                                uint64_t serial) {
    struct qres_small_roster *roster = context;

    if (serial == roster->own->serial) {
        return roster->own;
    }
    for (uint32_t i = 0; i < roster->count; i++) {
        struct qres_roster_card *card = &roster->cards[i];

        if (qres_load64(card->serial) == serial) {
            renew_card(roster, card);
            read_card(card, roster->own, roster->found);
            return roster->found;
        }
    }
    return NULL;
}

/* The one that makes room, by the same rule as above. */
static struct qres_roster_card *
choose_card(const struct qres_small_roster *roster) {
    struct qres_roster_card *chosen = &roster->cards[0];
    int chosen_held = 1;

    for (uint32_t i = 0; i < roster->count; i++) {
        struct qres_roster_card *card = &roster->cards[i];
        int held = is_held(roster->window, qres_load64(card->serial));

        if (held < chosen_held ||
            (held == chosen_held && card->age > chosen->age)) {
            chosen = card;
            chosen_held = held;
        }
    }
    return chosen;
}

static void put_card(void *context,
                     const struct qres_certificate *certificate) {
    struct qres_small_roster *roster = context;
    struct qres_roster_card *card;

    if (find_card(roster, certificate->serial) != NULL) {
        return;
    }
    if (roster->count < roster->capacity) {
        card = &roster->cards[roster->count++];
        card->age = UINT16_MAX;
    } else {
        card = choose_card(roster);
    }
    renew_card(roster, card);
    write_card(card, certificate);
}

void qres_small_roster_init(struct qres_small_roster *roster,
                            struct qres_roster_card *cards, uint16_t capacity,
                            const struct qres_certificate *own,
                            struct qres_certificate *found,
                            const struct qres_window *window) {
    QRES_ASSERT(capacity >= 1);
    roster->cards = cards;
    roster->own = own;
    roster->found = found;
    roster->window = window;
    roster->capacity = capacity;
    roster->count = 0;
}

struct qres_directory
qres_small_roster_directory(struct qres_small_roster *roster) {
    struct qres_directory directory = {find_card, put_card, roster};

    return directory;
}
