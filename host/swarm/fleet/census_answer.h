/*
 * census_answer.h: how a member is, in its own words.
 *
 * Module: swarm/fleet. Spec: spec/census.md 1 and 3.
 */
#ifndef CENSUS_ANSWER_H
#define CENSUS_ANSWER_H

#include "qres/swarm.h"

enum {
    CENSUS_HEAD = 10,
    CENSUS_SIGNATURE = 52, /* where it begins in an answer */
    CENSUS_ANSWER = 116,
    CENSUS_CERTIFICATE = 186,
    CENSUS_LARGEST = CENSUS_ANSWER + CENSUS_CERTIFICATE
};

struct census_answer {
    uint64_t serial;
    uint64_t healer; /* 0: nobody */
    uint64_t sent_bytes;
    struct qres_address address; /* zeros: not known */
    uint32_t since_s;
    uint32_t storm_s; /* 0: none */
    uint8_t regime;
    uint8_t trouble; /* 0..15 */
    uint8_t turn;
};

/* The optional second record of a node: spec 5. */
enum { CENSUS_DETAIL_LINKS = 7 };
struct census_detail {
    uint32_t cpu_ppm;      /* millionths of a core */
    uint32_t resident_kib; /* 0: unknown */
    uint32_t uptime_s;
    uint32_t links[CENSUS_DETAIL_LINKS]; /* node numbers; 0: unused */
};

int census_answer_is_detail(const uint8_t *bytes);
/* Writes and signs CENSUS_ANSWER bytes. */
void census_detail_pack(const struct census_detail *detail, uint64_t name,
                        const struct qres_certificate *certificate,
                        const struct qres_signer *signer, uint8_t *out);
/* Returns 0, and leaves `detail` unchanged, unless `key` has signed it. */
int census_detail_open(struct census_detail *detail, uint64_t name,
                       const uint8_t swarm[QRES_SWARM_ID_SIZE],
                       const uint8_t key[QRES_KEY_SIZE],
                       const struct qres_signer *signer, const uint8_t *bytes);

/*
 * Bytes of the answer that begins here, by its flags; 0: it is cut short.
 */
size_t census_answer_size(const uint8_t *bytes, size_t size);
uint64_t census_answer_serial(const uint8_t *bytes);
int census_answer_has_certificate(const uint8_t *bytes);

/*
 * Writes and signs an answer to the question `name`.
 *
 *   certificate       in   of who signs
 *   with_certificate  in   1: it is told as well
 *   out               out  [CENSUS_LARGEST]
 *
 * Returns its size.
 */
size_t census_answer_pack(const struct census_answer *answer, uint64_t name,
                          const struct qres_certificate *certificate,
                          int with_certificate,
                          const struct qres_signer *signer, uint8_t *out);

/* The certificate behind an answer, which nobody has checked yet. */
QRES_MUST_CHECK int
census_answer_certificate(struct qres_certificate *certificate,
                          const uint8_t swarm[QRES_SWARM_ID_SIZE],
                          const uint8_t *bytes);

/* Whether `key` has signed this answer to `name`; then it is read. */
int census_answer_open(struct census_answer *answer, uint64_t name,
                       const uint8_t swarm[QRES_SWARM_ID_SIZE],
                       const uint8_t key[QRES_KEY_SIZE],
                       const struct qres_signer *signer, const uint8_t *bytes);

#endif
