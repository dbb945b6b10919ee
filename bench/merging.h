/*
 * merging.h: rules that merge the words of a swarm, and lies told to them.
 *
 * Bench. A word is the eight weights that a member says, Q16.16.
 */
#ifndef MERGING_H
#define MERGING_H

#include "qres/mind.h"

#define WORDS_MAX 64

struct word {
    int32_t weights[QRES_LAG_COUNT];
};

struct merging_rule {
    const char *name;
    void (*merge)(const struct word *words, unsigned count,
                  struct word *merged);
};

#define MERGING_RULE_COUNT 8
extern const struct merging_rule merging_rules[MERGING_RULE_COUNT];

/* What the liars know: everything that is said, and how many they are. */
struct lie {
    const struct word *honest;
    unsigned honest_count;
    unsigned liar_count;
    struct qres_rng *rng;
};

struct merging_attack {
    const char *name;
    /* word: inout; what the liar would say if it were honest */
    void (*bend)(const struct lie *lie, struct word *word);
};

#define MERGING_ATTACK_COUNT 8
extern const struct merging_attack merging_attacks[MERGING_ATTACK_COUNT];

#endif
