/*
 * trial_masks.h: records what each member of a masked trial can know.
 *
 * Tests. Spec: spec/masked_groups.md 4 to 7.
 *
 * Each upload and result is a linear equation in changes and pads, which is
 * checked against its bytes. All lanes have the same equations, so a symbol
 * stands for a whole vector. Key agreement and pads are modelled, and the
 * equations ignore rounding.
 */
#ifndef SIM_TRIAL_MASKS_H
#define SIM_TRIAL_MASKS_H

#include "internal/committee_masks.h"
#include "trial_audit.h"

enum { TRIAL_LANES_MAX = 400 };

/* From SYMBOL_CHANGE on, the bytes must never be sent or stored. */
enum symbol_kind { SYMBOL_PUBLIC, SYMBOL_CHANGE, SYMBOL_PAD, SYMBOL_SECRET };

/* A value, identified by its first 8 bytes. Symbol 0 is the zero change. */
struct mask_symbol {
    enum symbol_kind kind;
    uint32_t owners; /* members that have drawn it, or can compute it */
    uint32_t weight; /* in the offer of a public key */
};

struct mask_term {
    uint32_t symbol;
    uint32_t factor; /* modulo the prime of the elimination */
};

struct mask_equation {
    struct mask_term terms[TRIAL_MEMBERS_MAX];
    uint32_t count;
    uint32_t readers; /* members that know the sum of its terms */
    uint32_t step;
    uint32_t parent; /* height */
    uint32_t author; /* node number of an upload; 0 for a result */
    uint32_t change; /* of an upload, with its part of the group's mean: */
    uint32_t weight;
    uint32_t total;
};

/* One for each machine. A replacement knows what its predecessor did. */
struct mask_host {
    struct trial_masks *masks;
    struct mask_equation upload;         /* the last one with pads */
    struct mask_equation draft;          /* the pads of the next upload */
    uint32_t weights[GROUP_SIZE_MAX];    /* of the mates in the draft */
    uint32_t lanes[TRIAL_LANES_MAX + 2]; /* of the draft or the last upload */
    uint8_t record[GROUP_RECORD_SIZE];   /* that is being stored */
    uint8_t stored[GROUP_RECORD_SIZE];
    uint32_t index;
    uint32_t mate;     /* symbol of the last public key that it used */
    uint32_t equation; /* index of the last upload */
    uint32_t erasures;
    bool is_storing;
    bool has_record;
};

struct trial_masks {
    struct trial_audit *audit;
    struct name_table values; /* numbers the symbols */
    ARRAY(struct mask_symbol) symbols;
    ARRAY(struct mask_equation) equations;
    struct mask_host hosts[TRIAL_MEMBERS_MAX];
    struct qres_rng rng;
};

/* ---- trial_masks.c ------------------------------------------------------- */

void sim_masks_open(struct trial_masks *masks, struct trial_audit *audit);
void sim_masks_close(struct trial_masks *masks);

/* Gives a new member its port and its stored record. */
void sim_masks_start(struct mask_host *host, struct qres_committee *member);

/* Draws a change from a model. The same training has the same seed and base. */
struct audit_change sim_masks_train(struct mask_host *host, uint32_t model,
                                    bool is_zero);
void sim_masks_expand(const struct trial_masks *masks,
                      const struct audit_change *change, int32_t *values);

/* Records the update that node `number` is signing. */
void sim_masks_sign(struct mask_host *host, const struct qres_committee *member,
                    uint32_t number, uint32_t change);

/* Records a datagram, which reaches the members in `readers`. */
void sim_masks_send(struct mask_host *host, const uint8_t *bytes, size_t size,
                    uint32_t readers);

/* Searches bytes that are sent or stored for secrets, pads and changes. */
void sim_masks_search(struct trial_masks *masks, const uint8_t *bytes,
                      size_t size);

/* Checks a new applied step against the changes that it counts. */
void sim_masks_check_result(struct trial_masks *masks,
                            struct audit_model *model,
                            const struct qres_committee *member);

/* ---- trial_elimination.c ------------------------------------------------- */

/* Returns a term with the factor numerator / denominator. */
struct mask_term sim_masks_term(uint32_t symbol, int64_t numerator,
                                uint32_t denominator);

/* Returns the enum trial_leak of the members in `viewers` together. */
uint32_t sim_masks_find_leak(const struct trial_masks *masks, uint32_t viewers);

#endif
