/*
 * lodging.h: where the members of a world live: what members.c and faces.c
 * share.
 *
 * Simulator.
 */
#ifndef SIM_LODGING_H
#define SIM_LODGING_H

#include "adversary.h"
#include "founding.h"
#include "members.h"
#include "packing.h"
#include "register.h"
#include "releasing.h"
#include "signer.h"

/* A card that was made a while ago. */
struct kept_card {
    uint32_t serial; /* host + 1; 0: there is none */
    struct sim_card card;
};

#define CONTACTS 4

struct member {
    struct packed *packed;   /* its node and window; NULL: it never had power */
    struct sayings *sayings; /* NULL: it never spoke */
    uint8_t signature[QRES_SIGNATURE_SIZE]; /* on its certificate */
    uint32_t contacts[CONTACTS];            /* UINT32_MAX: there is none */
};

/* What its first samples cost since its power came. */
struct beginning {
    uint64_t cost;  /* sum over all of them, */
    uint64_t early; /* and over the first SIM_EARLY_SAMPLES */
    uint32_t count; /* up to SIM_FIRST_SAMPLES */
};

/* Certificates that a step looks at, at the same time. */
#define CERTIFICATES 8

/* What steps share: one of each for a worker. */
struct bench {
    struct packing packing; /* has the node and the window of the step */
    struct qres_node_work work;
    struct qres_mind_desk desk;
    struct qres_node_config config;              /* of the member of the step */
    struct qres_certificate found[CERTIFICATES]; /* the last ones, in a ring */
    uint32_t found_count;
    struct kept_card *cards; /* [card_count], by host mod that */
    struct sim_signer keys;
    int32_t model[QRES_DIMENSION_MAX]; /* unless `models` has it */
    uint64_t kinds[WIRE_KINDS];        /* bytes that its members sent */
    int result; /* QRES_E_MEMORY: a member could not be packed */
};

struct sim_members {
    const struct sim_scenario *scenario;
    struct member *members;          /* [nodes] */
    struct sim_attacker **attackers; /* [nodes]; NULL: it is honest */
    struct sim_arrival *arrivals;    /* [nodes], or NULL: nobody asks */
    struct beginning *beginnings;    /* [nodes], or NULL */
    struct sim_signer *keys;   /* [nodes], or NULL: all keys are modelled */
    int32_t *models;           /* [nodes][dimension], or NULL: by the seed */
    uint8_t *known;            /* [nodes][known_size], bits; NULL: all are */
    struct qres_mind *minds;   /* [nodes], or NULL */
    struct qres_cures *cures;  /* [nodes], or NULL */
    struct qres_judge *judges; /* [nodes], or NULL */
    struct qres_assembly *assemblies; /* [nodes][ASSEMBLIES], or NULL */
    int64_t *firsts;                  /* [nodes][SIM_FIRST_SAMPLES], or NULL */
    struct releasing *releasings;     /* [nodes], or NULL */
    uint8_t *hoods;                   /* [nodes][hood_size], or NULL */
    struct bench *benches;            /* [worker_count] */
    /* [nodes], with minds: until then, own clock, it does nothing by itself */
    uint64_t *quiet_us;
    struct sim_card_sources sources;
    size_t hood_size;
    size_t known_size;
    uint32_t card_count;
    uint32_t worker_count;
};

static inline struct qres_neighbourhood *
hood_of(const struct sim_members *members, uint32_t host) {
    return (void *)(members->hoods + host * members->hood_size);
}

/* Where its worker packs and unpacks a member. */
static inline struct packing *packing_of(const struct sim_members *members,
                                         uint32_t host) {
    return &members->benches[host % members->worker_count].packing;
}

/* From now on it attacks. NULL if there is no memory. */
struct sim_attacker *lodging_enlist(struct sim_members *members, uint32_t host,
                                    const struct sim_adversary *adversary,
                                    const struct qres_rng *rng);

/* A member as it is between two steps, on the desk of its worker. */
struct packing *lodging_open(const struct sim_members *members, uint32_t host);

#endif
