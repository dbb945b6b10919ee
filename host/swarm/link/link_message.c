/*
 * link_message.c: bytes of the link that are not the handshake's own.
 *
 * Host room: link. Spec: spec/link.md 1 and 3.
 */
#include "link_message.h"

#include <sodium.h>
#include <string.h>

#include "qres/swarm.h"
#include "revocation.h"

enum { MARK = 2, MARK_SIZE = 6 };

_Static_assert(LINK_ANSWER_SIZE == 258 && LINK_PROOF_SIZE == 226,
               "spec/link.md 1");
_Static_assert(crypto_shorthash_KEYBYTES <= QRES_SWARM_ID_SIZE, "it has a key");
_Static_assert(LINK_SEALED_ADDS == 24, "spec/protocol.md 8.1");

static int is_padded(const uint8_t *call) {
    static const uint8_t zeros[LINK_CALL_SIZE - LINK_BODY - NOISE_FIRST_SIZE];

    return memcmp(call + LINK_BODY + NOISE_FIRST_SIZE, zeros, sizeof zeros) ==
           0;
}

int link_message_fits(const uint8_t *bytes, size_t size) {
    if (size < LINK_SEALED_ADDS) {
        return 0;
    }
    switch (bytes[0]) {
    case LINK_CALL:
        return size == LINK_CALL_SIZE && bytes[1] == bytes[LINK_BODY] &&
               is_padded(bytes);
    case LINK_ANSWER:
        return size == LINK_ANSWER_SIZE;
    case LINK_PROOF:
        return size == LINK_PROOF_SIZE;
    case LINK_SEALED:
        return size <= LINK_SEALED_ADDS + QRES_DATAGRAM_MAX;
    case LINK_NOTICE:
        return size == LINK_SEALED_ADDS + REVOCATION_SIZE ||
               size == LINK_SEALED_ADDS + REVOCATION_NAME;
    default:
        return 0;
    }
}

/* SipHash is quick enough for a flood of garbage. */
static void make_mark(const uint8_t *message, size_t size, const uint8_t *swarm,
                      uint8_t mark[crypto_shorthash_BYTES]) {
    uint8_t unmarked[LINK_ANSWER_SIZE];

    QRES_ASSERT(size >= LINK_BODY && size <= sizeof unmarked);
    memcpy(unmarked, message, size);
    memset(unmarked + MARK, 0, MARK_SIZE);
    (void)crypto_shorthash(mark, unmarked, size, swarm);
}

void link_message_mark(uint8_t *message, size_t size, enum link_kind kind,
                       uint8_t name, const uint8_t swarm[QRES_SWARM_ID_SIZE]) {
    uint8_t mark[crypto_shorthash_BYTES];

    message[0] = (uint8_t)kind;
    message[1] = name;
    make_mark(message, size, swarm, mark);
    memcpy(message + MARK, mark, MARK_SIZE);
}

int link_message_is_marked(const uint8_t *message, size_t size,
                           const uint8_t swarm[QRES_SWARM_ID_SIZE]) {
    uint8_t mark[crypto_shorthash_BYTES];

    make_mark(message, size, swarm, mark);
    return sodium_memcmp(message + MARK, mark, MARK_SIZE) == 0;
}

void link_message_count(uint8_t head[LINK_HEAD_SIZE], enum link_kind kind,
                        uint8_t name, uint64_t count) {
    QRES_ASSERT(count <= LINK_COUNT_MAX);
    qres_store64(head, count << 16 | (uint64_t)name << 8 | (uint64_t)kind);
}

uint64_t link_message_counted(const uint8_t head[LINK_HEAD_SIZE]) {
    return qres_load64(head) >> 16;
}

/* ---- certificates ------------------------------------------------------- */

/* The parts of a certificate that travel: spec/protocol.md 2. */
static const struct {
    uint8_t at;
    uint8_t size;
} parts[] = {{6, 2}, {40, 32}, {104, 120}};

enum { PARTS = sizeof parts / sizeof parts[0] };

void link_certificate_pack(const struct qres_certificate *certificate,
                           uint8_t out[LINK_CERTIFICATE_SIZE]) {
    uint8_t whole[QRES_CERTIFICATE_SIZE];

    qres_certificate_pack(certificate, whole);
    for (size_t i = 0; i < PARTS; i++) {
        memcpy(out, whole + parts[i].at, parts[i].size);
        out += parts[i].size;
    }
}

int link_certificate_unpack(struct qres_certificate *certificate,
                            const uint8_t swarm[QRES_SWARM_ID_SIZE],
                            const uint8_t transport[QRES_KEY_SIZE],
                            const uint8_t in[LINK_CERTIFICATE_SIZE]) {
    uint8_t whole[QRES_CERTIFICATE_SIZE] = "QRC1\1";

    memcpy(whole + 8, swarm, QRES_SWARM_ID_SIZE);
    memcpy(whole + 72, transport, QRES_KEY_SIZE);
    for (size_t i = 0; i < PARTS; i++) {
        memcpy(whole + parts[i].at, in, parts[i].size);
        in += parts[i].size;
    }
    return qres_certificate_unpack(certificate, whole);
}
