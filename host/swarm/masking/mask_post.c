/*
 * mask_post.c: pieces, and what is sent again.
 *
 * Module: swarm/masking. Spec: spec/masking.md 9. To each member one message is
 * under way, so that a receiver has one place for each sender.
 */
#include "mask_post.h"
#include "swarm_masking_private.h"

#include <stdlib.h>
#include <string.h>

#define WAIT_US     UINT64_C(300000) /* before what is missing goes again */
#define WAIT_MAX_US UINT64_C(3000000)

enum {
    PIECES_MAX = 32,
    MESSAGES_MAX = 60, /* from one member in a round */
    ASKS = 0x80,
    RESENDS_PER_PIECE = 4,
    PROBE_AFTER = 3, /* at a fixed interval: tries before pieces are empty */
    BLIND = 5 /* times that all goes without an answer; then the last piece */
};

_Static_assert((MASK_MESSAGE_MAX + MASK_POST_BODY - 1) / MASK_POST_BODY <=
                   PIECES_MAX,
               "spec/masking.md 9");

struct mask_letter {
    struct mask_letter *next;
    uint64_t due_us;
    uint64_t wait_us;
    size_t size;
    uint32_t missing; /* pieces */
    unsigned silent;  /* times that it went since the last answer */
    unsigned credit;  /* pieces that GOT may still request */
    uint8_t number;
    uint8_t last;
    uint8_t bytes[];
};

static uint32_t all_pieces(uint8_t last) {
    return UINT32_MAX >> (PIECES_MAX - 1 - last);
}

/* ---- what goes ----------------------------------------------------------- */

int mask_post_send(struct mask_post *post, uint8_t to, const uint8_t *bytes,
                   size_t size) {
    struct mask_letter **end = &post->letters[to];
    struct mask_letter *letter;

    QRES_ASSERT(to < MASK_GROUP_MAX && size != 0 && size <= MASK_MESSAGE_MAX);
    letter = malloc(sizeof *letter + size);
    if (letter == NULL) {
        return QRES_E_MEMORY;
    }
    memset(letter, 0, sizeof *letter);
    memcpy(letter->bytes, bytes, size);
    letter->size = size;
    letter->wait_us = WAIT_US;
    letter->last = (uint8_t)((size - 1) / MASK_POST_BODY);
    letter->missing = all_pieces(letter->last);
    letter->credit = RESENDS_PER_PIECE * (letter->last + 1u) + MASK_POST_TRIES;
    letter->number = ++post->numbers[to];
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = letter;
    return QRES_OK;
}

static void put_pieces(const struct mask_post *post, uint8_t to,
                       const struct mask_letter *letter) {
    uint8_t datagram[QRES_DATAGRAM_MAX] = {MASK_PIECE, letter->number};
    unsigned blind = post->interval_us != 0 ? 1 : BLIND;
    bool is_probe = post->interval_us != 0 && letter->silent >= PROBE_AFTER;

    qres_store32(datagram + 4, post->round);
    for (unsigned i = 0; i <= letter->last; i++) {
        size_t at = (size_t)i * MASK_POST_BODY;
        size_t size = i == letter->last ? letter->size - at : MASK_POST_BODY;

        if (letter->missing >> i == 1 ||
            ((letter->missing >> i & 1u) != 0 && letter->silent < blind)) {
            datagram[2] = (uint8_t)i;
            datagram[3] = letter->last;
            if (letter->missing >> i == 1) {
                datagram[3] |= ASKS;
            }
            memcpy(datagram + MASK_POST_HEAD, letter->bytes + at, size);
            post->put(post->context, to, datagram,
                      MASK_POST_HEAD + (is_probe ? 0 : size));
        }
    }
}

static void schedule(const struct mask_post *post, struct mask_letter *letter,
                     uint64_t now_us) {
    letter->silent += letter->silent < MASK_POST_TRIES;
    if (post->interval_us != 0) {
        letter->due_us = letter->silent < MASK_POST_TRIES
                             ? now_us + post->interval_us
                             : UINT64_MAX;
        return;
    }
    letter->due_us = now_us + letter->wait_us;
    letter->wait_us =
        letter->wait_us > WAIT_MAX_US / 2 ? WAIT_MAX_US : 2 * letter->wait_us;
}

unsigned mask_post_unanswered(const struct mask_post *post, uint8_t to) {
    return post->letters[to] != NULL ? post->letters[to]->silent : 0;
}

void mask_post_tick(struct mask_post *post, uint64_t now_us) {
    for (uint8_t to = 0; to < MASK_GROUP_MAX; to++) {
        struct mask_letter *letter = post->letters[to];

        if (letter != NULL && letter->due_us <= now_us) {
            put_pieces(post, to, letter);
            schedule(post, letter, now_us);
        }
    }
}

void mask_post_wake(struct mask_post *post, uint8_t to) {
    if (post->letters[to] != NULL) {
        post->letters[to]->due_us = 0;
        post->letters[to]->wait_us = WAIT_US;
        post->letters[to]->silent = 0;
    }
}

uint64_t mask_post_due(const struct mask_post *post) {
    uint64_t due_us = UINT64_MAX;

    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        if (post->letters[i] != NULL && post->letters[i]->due_us < due_us) {
            due_us = post->letters[i]->due_us;
        }
    }
    return due_us;
}

/* What is still missing goes at once: the receiver has seen the end of it. */
static void hear_got(struct mask_post *post, uint8_t from,
                     const uint8_t *bytes) {
    struct mask_letter *letter = post->letters[from];
    unsigned count = 0;

    if (letter == NULL || letter->number != bytes[1]) {
        return;
    }
    letter->missing &= ~qres_load32(bytes + 8);
    for (uint32_t rest = letter->missing; rest != 0; rest &= rest - 1) {
        count++;
    }
    if (count <= letter->credit) {
        letter->credit -= count;
        letter->due_us = 0;
        letter->silent = 0;
    }
    if (letter->missing == 0) {
        post->letters[from] = letter->next;
        free(letter);
    }
}

/* ---- what comes ---------------------------------------------------------- */

static void empty_basket(struct mask_basket *basket) {
    free(basket->bytes);
    memset(basket, 0, sizeof *basket);
}

static int has_shape(const struct mask_post *post, const uint8_t *bytes,
                     size_t size) {
    uint8_t last = bytes[3] & (ASKS - 1);

    return last < PIECES_MAX && bytes[2] <= last &&
           (size == MASK_POST_HEAD
                ? post->interval_us != 0
                : bytes[2] == last || size == QRES_DATAGRAM_MAX);
}

/* The basket of a piece; NULL: it is an old one, or there is no memory. */
static struct mask_basket *find_basket(struct mask_post *post, uint8_t from,
                                       const uint8_t *bytes) {
    struct mask_basket *basket = &post->baskets[from];
    uint8_t last = bytes[3] & (ASKS - 1);

    if (bytes[1] == basket->number && basket->bytes != NULL) {
        return last == basket->last ? basket : NULL;
    }
    if (bytes[1] != basket->number + 1 || bytes[1] > MESSAGES_MAX) {
        return NULL;
    }
    empty_basket(basket);
    basket->bytes = malloc((last + (size_t)1) * MASK_POST_BODY);
    if (basket->bytes == NULL) {
        basket->number = (uint8_t)(bytes[1] - 1);
        return NULL;
    }
    basket->number = bytes[1];
    basket->last = last;
    return basket;
}

static const uint8_t *hear_piece(struct mask_post *post, uint8_t from,
                                 const uint8_t *bytes, size_t size,
                                 size_t *message_size) {
    struct mask_basket *basket =
        has_shape(post, bytes, size) ? find_basket(post, from, bytes) : NULL;
    uint8_t got[MASK_GOT_SIZE] = {MASK_GOT, bytes[1]};
    unsigned index = bytes[2];
    int is_new = 0;

    if (basket == NULL) {
        return NULL;
    }
    if (!basket->is_whole && size != MASK_POST_HEAD) {
        memcpy(basket->bytes + index * (size_t)MASK_POST_BODY,
               bytes + MASK_POST_HEAD, size - MASK_POST_HEAD);
        basket->pieces |= UINT32_C(1) << index;
        if (index == basket->last) {
            basket->size =
                index * (size_t)MASK_POST_BODY + size - MASK_POST_HEAD;
        }
        is_new = basket->pieces == all_pieces(basket->last);
        basket->is_whole = (uint8_t)is_new;
    }
    if (is_new || (bytes[3] & ASKS) != 0) {
        qres_store32(got + 4, post->round);
        qres_store32(got + 8, basket->pieces);
        post->put(post->context, from, got, sizeof got);
    }
    *message_size = basket->size;
    return is_new ? basket->bytes : NULL;
}

const uint8_t *mask_post_hear(struct mask_post *post, uint64_t now_us,
                              uint8_t from, const uint8_t *bytes, size_t size,
                              size_t *message_size) {
    const uint8_t *message = NULL;

    QRES_ASSERT(from < MASK_GROUP_MAX);
    if (size < MASK_POST_HEAD || qres_load32(bytes + 4) != post->round) {
        return NULL;
    }
    if (bytes[0] == MASK_PIECE) {
        message = hear_piece(post, from, bytes, size, message_size);
    } else if (bytes[0] == MASK_GOT && size == MASK_GOT_SIZE) {
        hear_got(post, from, bytes);
        mask_post_tick(post, now_us);
    }
    return message;
}

/* ---- begin and end ------------------------------------------------------- */

void mask_post_close(struct mask_post *post) {
    for (unsigned i = 0; i < MASK_GROUP_MAX; i++) {
        while (post->letters[i] != NULL) {
            struct mask_letter *next = post->letters[i]->next;

            free(post->letters[i]);
            post->letters[i] = next;
        }
        empty_basket(&post->baskets[i]);
    }
}

void mask_post_open(struct mask_post *post, uint32_t round) {
    mask_post_close(post);
    memset(post->numbers, 0, sizeof post->numbers);
    post->round = round;
}

/* ---- mask traffic -------------------------------------------------------- */

/* Adds up the datagrams of a round. Spec: spec/masking.md 3 and 9. */

static uint64_t count_bytes(size_t size, size_t overhead) {
    uint64_t pieces = (size + MASK_POST_BODY - 1) / MASK_POST_BODY;

    return size + pieces * (MASK_POST_HEAD + overhead);
}

struct mask_traffic mask_traffic_estimate(const struct mask_rules *rules,
                                          unsigned members, size_t overhead) {
    const size_t frame = MASK_BODY + QRES_SIGNATURE_SIZE;
    const size_t inward[] = {
        MASK_KEYS_SIZE(members),
        MASK_UPLOAD_SIZE(rules->dimension, rules->proof_size),
        MASK_UNMASK_SIZE(members)};
    const size_t outward[] = {frame + members * MASK_EXCERPT_SIZE(members),
                              frame + members * mask_entry_size(rules),
                              MASK_RESULT_SIZE(rules->dimension)};
    uint64_t others = members - 1;
    uint64_t got = MASK_GOT_SIZE + overhead;
    uint64_t proof = count_bytes(mask_prove_size(rules), overhead);
    /* An audited member sends its proof in two rounds. */
    struct mask_traffic traffic = {
        (proof + others * got) * 2 * rules->share / 256,
        (others * proof + got) * others * 2 * rules->share / 256};

    QRES_ASSERT(members >= 2);
    for (size_t i = 0; i < sizeof inward / sizeof inward[0]; i++) {
        traffic.member += count_bytes(inward[i], overhead) + got;
        traffic.aggregator +=
            others * (count_bytes(outward[i], overhead) + got);
    }
    return traffic;
}
