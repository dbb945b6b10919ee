/*
 * qres/cure.h: requests and offers for transferring genes between peers.
 *
 * Module: gene (layer 3). Spec: spec/gene.md 8.
 *
 * A cure is a gene transfer: a node whose predictor performs poorly fetches a
 * better gene (qres/gene.h) from a peer. The cost that a peer claims determines
 * only the order in which offers are tested. An offer that fails its test
 * lowers the peer's standing, the node's rating of its past offers.
 *
 * The swarm module signs and sends the messages. These functions keep no state,
 * do not allocate and are thread-safe.
 */
#ifndef QRES_CURE_H
#define QRES_CURE_H

#include "qres/gene.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_STANDING_FULL   65536u /* initial standing of a peer, Q16 */
#define QRES_STANDING_LEAST  6554u  /* minimum for its offers to be tested */
#define QRES_CURE_OFFERS_MAX 64     /* per call of qres_cure_order */

/* A request for a better gene. */
struct qres_cure_request {
    uint8_t id[QRES_BLAKE3_SIZE]; /* of the requester's current gene */
    uint32_t epoch;               /* of that gene */
    uint16_t fitness; /* its measured cost in bits per sample, Q8.8 */
    uint16_t size;    /* largest acceptable gene, in bytes */
};

/* A peer's offer of a gene. */
struct qres_cure_offer {
    uint8_t id[QRES_BLAKE3_SIZE];
    uint32_t epoch;
    uint16_t fitness; /* claimed cost in bits per sample, Q8.8 */
    uint16_t size;    /* bytes of the gene */
};

#define QRES_CURE_SIZE 41 /* bytes of a request or an offer on the wire */

/* Serialises a request. */
QRES_API void qres_cure_request_pack(const struct qres_cure_request *request,
                                     uint8_t out[QRES_CURE_SIZE]);

/* Serialises an offer. */
QRES_API void qres_cure_offer_pack(const struct qres_cure_offer *offer,
                                   uint8_t out[QRES_CURE_SIZE]);

/*
 * Parses a request. Returns 0, QRES_E_END if `size` is below QRES_CURE_SIZE, or
 * QRES_E_DATA if it is larger or the message has another type. On error the
 * output is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_cure_request_unpack(struct qres_cure_request *request, const uint8_t *in,
                         size_t size);

/*
 * Parses an offer. Fails like qres_cure_request_unpack, or with QRES_E_DATA if
 * the size of the gene is out of range.
 */
QRES_MUST_CHECK QRES_API int
qres_cure_offer_unpack(struct qres_cure_offer *offer, const uint8_t *in,
                       size_t size);

/*
 * Returns 1 if the local gene `own` satisfies a request, or else 0. It must fit
 * the size limit, differ from the requester's gene, and cost at least 0.05 bits
 * per sample less, the margin for installing a gene.
 */
QRES_API int qres_cure_answers(const struct qres_cure_request *request,
                               const struct qres_cure_offer *own);

/*
 * Ranks offers by the claimed saving times the peer's standing, breaking ties
 * by id. Omits peers below QRES_STANDING_LEAST, the node's current gene,
 * savings below 0.05 bits per sample, and duplicate genes.
 *
 *   request    in            this node's request
 *   offers     in   [count]
 *   standings  in   [count]  of each offer's peer, Q16
 *   count      in            0 to QRES_CURE_OFFERS_MAX
 *   order      out  [count]  indices into `offers`, best first
 *
 * Returns the number of indices written. Cost: O(count^2).
 */
QRES_API size_t qres_cure_order(const struct qres_cure_request *request,
                                const struct qres_cure_offer *offers,
                                const uint32_t *standings, size_t count,
                                uint8_t *order);

/*
 * Returns a peer's standing after its offer was tested. If the gene `helped`,
 * the standing rises by an eighth of its distance to QRES_STANDING_FULL;
 * otherwise it falls by a quarter.
 */
QRES_API uint32_t qres_cure_judge(uint32_t standing, int helped);

#ifdef __cplusplus
}
#endif

#endif
