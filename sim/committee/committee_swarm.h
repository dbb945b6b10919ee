/*
 * committee_swarm.h: a simulated swarm with rotating aggregators.
 *
 * Simulator. Spec: spec/committee.md. Requires libsodium: each host runs the
 * real member over real Noise links, so handshakes cost time and bytes.
 */
#ifndef SIM_COMMITTEE_SWARM_H
#define SIM_COMMITTEE_SWARM_H

#include "base_collections.h"
#include "qres/committee.h"
#include "runs.h"
#include "signer.h"
#include "swarm_crypto.h"

/* One running member. An attacker can run two that share its key. */
struct sim_replica {
    struct sim_trainer *trainer;
    struct qres_committee *member;
    uint32_t next_vote; /* the last value that it asked to store */
    uint8_t index;
    uint8_t skips_store; /* an attacker's vote is waiting for no disk */
};

/* A host. */
struct sim_trainer {
    struct sim_committee *swarm;
    struct sim_signer keys;
    struct qres_committee_config config;
    struct qres_link_config link_config;
    struct qres_link_session link;
    struct link_tables tables;
    struct link_committee_tables committee_tables;
    struct sim_replica replicas[2];
    struct qres_rng rng;
    uint8_t *saved; /* from the middle of the latest step */
    size_t saved_size;
    uint64_t now_us;      /* by its own clock */
    uint64_t sent;        /* bytes until the latest row */
    uint64_t announce_us; /* an attacker's next false announcement */
    uint32_t host;
    uint32_t position; /* steps from the start until its seat has rank 0 */
    uint8_t replica_count;
    uint8_t is_attacker;
};

/* The votes for one digest, as observed at the signing keys. */
struct sim_ballot {
    uint8_t digest[QRES_BLAKE3_SIZE];
    uint32_t step;
    uint32_t ranks;        /* one bit per voter */
    uint32_t contributors; /* 0 until an honest member adopts the result */
    uint32_t checksum;     /* of the coefficients that it adopted */
};

struct sim_ledger {
    ARRAY(struct sim_ballot) ballots;
    uint32_t double_votes; /* by honest aggregators */
    uint32_t uncertified;  /* adoptions of a result without a quorum */
    uint32_t mismatches;   /* adoptions with other coefficients */
    uint64_t sent;         /* by honest members in the counted steps */
    uint64_t sent_max;     /* by one of them in one step */
    uint32_t member_steps; /* that `sent` covers */
    int is_incomplete;     /* out of memory */
};

struct sim_committee {
    const struct sim_scenario *scenario;
    struct sim_run *run;
    struct sim_trainer *trainers; /* [world.nodes] */
    struct sim_ledger ledger;
    struct qres_effects *effects;     /* of the current event */
    uint64_t time_us;                 /* of the current event */
    int32_t optimum[QRES_LENGTH_MAX]; /* that training approaches */
    int32_t change[QRES_LENGTH_MAX];  /* scratch */
};

/* A datagram between a member and its link. */
struct sim_plaintext {
    const struct sim_trainer *peer;
    size_t size;
    uint8_t bytes[QRES_DATAGRAM_MAX];
};

/* ---- committee_swarm.c --------------------------------------------------- */

/* Returns a host's rank in a step; above 3 f if it is not an aggregator. */
uint32_t sim_committee_rank(const struct sim_trainer *trainer, uint32_t step);

/* ---- committee_attacks.c ------------------------------------------------- */

/* Both may modify the datagram, and return 0 if it is to be dropped. */
int sim_committee_filter_out(struct sim_replica *sender,
                             struct sim_plaintext *datagram);
int sim_committee_filter_in(const struct sim_replica *receiver,
                            struct sim_plaintext *datagram);
/* Sends an attacker's unsolicited datagrams; returns the time of the next. */
uint64_t sim_committee_announce(struct sim_trainer *trainer);
/* Returns 1 if the attackers or committee.splits separate two hosts now. */
int sim_committee_is_partitioned(const struct sim_trainer *a,
                                 const struct sim_trainer *b);

/* ---- committee_checks.c -------------------------------------------------- */

void sim_committee_record_vote(struct sim_trainer *voter,
                               const uint8_t digest[QRES_BLAKE3_SIZE]);
/* Checks the model that an honest member has just adopted. */
void sim_committee_record_model(struct sim_trainer *trainer);
void sim_committee_count(struct sim_committee *swarm, struct sim_row *row);
void sim_committee_judge(struct sim_run *run);

#endif
