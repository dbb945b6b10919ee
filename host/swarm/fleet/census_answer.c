/*
 * census_answer.c: how a member is, in its own words.
 *
 * Module: swarm/fleet. Spec: spec/census.md 1 and 3.
 */
#include "fleet_view.h"
#include "swarm_fleet_private.h"

#include <string.h>

enum {
    STATE = 8, /* offsets: spec 1 */
    TURN = 9,
    SINCE = 10,
    STORM = 14,
    HEALER = 18,
    SENT = 26,
    ADDRESS = 34,
    SIGNATURE = CENSUS_SIGNATURE,
    HAS_CERTIFICATE = 4,
    IS_DETAIL = 8,
    CPU = 12, /* offsets: spec 5 */
    RESIDENT = 16,
    UPTIME = 20,
    LINKS = 24
};

static const char title[] = "qres/1/census";
static const char detail_title[sizeof title] = "qres/1/detail";

enum { TITLE = sizeof title - 1 };

_Static_assert(SIGNATURE + QRES_SIGNATURE_SIZE == CENSUS_ANSWER, "spec 1");

int census_answer_has_certificate(const uint8_t *bytes) {
    return (bytes[STATE] & HAS_CERTIFICATE) != 0;
}

size_t census_answer_size(const uint8_t *bytes, size_t size) {
    size_t wanted = size < CENSUS_ANSWER                   ? SIZE_MAX
                    : census_answer_has_certificate(bytes) ? CENSUS_LARGEST
                                                           : CENSUS_ANSWER;

    return wanted <= size ? wanted : 0;
}

uint64_t census_answer_serial(const uint8_t *bytes) {
    return qres_load64(bytes);
}

/* What is signed, and its size. */
enum { MESSAGE = TITLE + QRES_SWARM_ID_SIZE + 8 + SIGNATURE };

static void make_message(uint8_t message[MESSAGE], uint64_t name,
                         const uint8_t *swarm, const uint8_t *bytes) {
    memcpy(message, title, TITLE);
    memcpy(message + TITLE, swarm, QRES_SWARM_ID_SIZE);
    qres_store64(message + TITLE + QRES_SWARM_ID_SIZE, name);
    memcpy(message + MESSAGE - SIGNATURE, bytes, SIGNATURE);
}

/* ---- certificates ------------------------------------------------------- */

/* What all certificates of a swarm have in common does not travel. */
static const struct {
    uint8_t at;
    uint8_t size;
} parts[] = {{6, 2}, {40, QRES_CERTIFICATE_SIZE - 40}};

enum { PARTS = sizeof parts / sizeof parts[0] };

_Static_assert(QRES_CERTIFICATE_SIZE - 40 + 2 == CENSUS_CERTIFICATE, "spec 1");

int census_answer_certificate(struct qres_certificate *certificate,
                              const uint8_t swarm[QRES_SWARM_ID_SIZE],
                              const uint8_t *bytes) {
    uint8_t whole[QRES_CERTIFICATE_SIZE] = "QRC1\1";
    const uint8_t *in = bytes + CENSUS_ANSWER;

    memcpy(whole + 8, swarm, QRES_SWARM_ID_SIZE);
    for (size_t i = 0; i < PARTS; i++) {
        memcpy(whole + parts[i].at, in, parts[i].size);
        in += parts[i].size;
    }
    return qres_certificate_unpack(certificate, whole);
}

static void put_certificate(const struct qres_certificate *certificate,
                            uint8_t *out) {
    uint8_t whole[QRES_CERTIFICATE_SIZE];

    qres_certificate_pack(certificate, whole);
    for (size_t i = 0; i < PARTS; i++) {
        memcpy(out, whole + parts[i].at, parts[i].size);
        out += parts[i].size;
    }
}

/* ---- answers ------------------------------------------------------------ */

size_t census_answer_pack(const struct census_answer *answer, uint64_t name,
                          const struct qres_certificate *certificate,
                          int with_certificate,
                          const struct qres_signer *signer, uint8_t *out) {
    uint8_t message[MESSAGE];

    QRES_ASSERT(answer->regime < 4 && answer->trouble < 16);
    qres_store64(out, certificate->serial);
    out[STATE] =
        (uint8_t)(answer->regime | (with_certificate ? HAS_CERTIFICATE : 0) |
                  answer->trouble << 4);
    out[TURN] = answer->turn;
    qres_store32(out + SINCE, answer->since_s);
    qres_store32(out + STORM, answer->storm_s);
    qres_store64(out + HEALER, answer->healer);
    qres_store64(out + SENT, answer->sent_bytes);
    memcpy(out + ADDRESS, answer->address.bytes, QRES_ADDRESS_SIZE);
    make_message(message, name, certificate->swarm, out);
    signer->sign(signer->context, message, sizeof message, out + SIGNATURE);
    if (with_certificate) {
        put_certificate(certificate, out + CENSUS_ANSWER);
    }
    return with_certificate ? CENSUS_LARGEST : CENSUS_ANSWER;
}

int census_answer_open(struct census_answer *answer, uint64_t name,
                       const uint8_t swarm[QRES_SWARM_ID_SIZE],
                       const uint8_t key[QRES_KEY_SIZE],
                       const struct qres_signer *signer, const uint8_t *bytes) {
    uint8_t message[MESSAGE];

    make_message(message, name, swarm, bytes);
    if (!signer->verify(signer->context, key, message, sizeof message,
                        bytes + SIGNATURE)) {
        return 0;
    }
    *answer = (struct census_answer){.serial = qres_load64(bytes),
                                     .regime = bytes[STATE] & 3,
                                     .trouble = bytes[STATE] >> 4,
                                     .turn = bytes[TURN],
                                     .since_s = qres_load32(bytes + SINCE),
                                     .storm_s = qres_load32(bytes + STORM),
                                     .healer = qres_load64(bytes + HEALER),
                                     .sent_bytes = qres_load64(bytes + SENT)};
    memcpy(answer->address.bytes, bytes + ADDRESS, QRES_ADDRESS_SIZE);
    return 1;
}

/* ---- details ------------------------------------------------------------ */

_Static_assert(LINKS + 4 * CENSUS_DETAIL_LINKS == SIGNATURE, "spec 5");

int census_answer_is_detail(const uint8_t *bytes) {
    return (bytes[STATE] & IS_DETAIL) != 0;
}

void census_detail_pack(const struct census_detail *detail, uint64_t name,
                        const struct qres_certificate *certificate,
                        const struct qres_signer *signer, uint8_t *out) {
    uint8_t message[MESSAGE];

    qres_store64(out, certificate->serial);
    qres_store32(out + STATE, IS_DETAIL);
    qres_store32(out + CPU, detail->cpu_ppm);
    qres_store32(out + RESIDENT, detail->resident_kib);
    qres_store32(out + UPTIME, detail->uptime_s);
    for (size_t i = 0; i < CENSUS_DETAIL_LINKS; i++) {
        qres_store32(out + LINKS + 4 * i, detail->links[i]);
    }
    make_message(message, name, certificate->swarm, out);
    memcpy(message, detail_title, TITLE);
    signer->sign(signer->context, message, sizeof message, out + SIGNATURE);
}

int census_detail_open(struct census_detail *detail, uint64_t name,
                       const uint8_t swarm[QRES_SWARM_ID_SIZE],
                       const uint8_t key[QRES_KEY_SIZE],
                       const struct qres_signer *signer, const uint8_t *bytes) {
    uint8_t message[MESSAGE];

    make_message(message, name, swarm, bytes);
    memcpy(message, detail_title, TITLE);
    if (!signer->verify(signer->context, key, message, sizeof message,
                        bytes + SIGNATURE)) {
        return 0;
    }
    detail->cpu_ppm = qres_load32(bytes + CPU);
    detail->resident_kib = qres_load32(bytes + RESIDENT);
    detail->uptime_s = qres_load32(bytes + UPTIME);
    for (size_t i = 0; i < CENSUS_DETAIL_LINKS; i++) {
        detail->links[i] = qres_load32(bytes + LINKS + 4 * i);
    }
    return 1;
}
