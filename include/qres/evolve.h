/*
 * qres/evolve.h: mutates, fits, tests and rolls back genes.
 *
 * Module: gene (layer 3). Spec: spec/gene.md 6.
 *
 * A mutation derives a child from a gene's program (qres/gene.h), typically by
 * adding terms whose weights start at zero. The child is fitted to local
 * samples and scored on held-out samples. Once installed, it is on trial: it
 * runs beside its predecessor for one window, and is rolled back if it performs
 * worse.
 *
 * A cost is a mean code length in bits per sample, in Q8.8; lower is better. No
 * function allocates. Threads must not share a qres_lab or a qres_evolution.
 */
#ifndef QRES_EVOLVE_H
#define QRES_EVOLVE_H

#include "qres/fix.h"
#include "qres/gene.h"
#include "qres/model.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- mutation ----------------------------------------------------------- */

/*
 * The kinds of mutation, and the meaning of a recipe's `argument`. The level is
 * a sample's offset from the stream's anchor, after the input shift.
 */
enum qres_mutation {
    QRES_MUTATION_LAGS,      /* add four lags; argument: the first, 1..251 */
    QRES_MUTATION_SEASON,    /* add lags around the period `argument`, 2..253 */
    QRES_MUTATION_CUBIC,     /* add powers of the level; argument: its bits */
    QRES_MUTATION_QUADRATIC, /* add products of two levels; likewise */
    QRES_MUTATION_HINGES,    /* add distances from four knots; likewise */
    QRES_MUTATION_RATE,  /* halve (argument 0) or double (1) learning rates */
    QRES_MUTATION_CROSS, /* crossover: the mean of two programs */
    QRES_MUTATION_COUNT
};

/* Describes a mutation, so that it can be sent instead of the child. */
struct qres_recipe {
    uint64_t seed; /* random; crossover: prefix of the other parent's id */
    uint32_t epoch;
    uint16_t argument;                     /* depends on `mutation` */
    uint8_t mutation;                      /* enum qres_mutation */
    uint8_t parent[QRES_GENE_PARENT_SIZE]; /* prefix of the parent's id */
};

#define QRES_RECIPE_SIZE 31 /* bytes on the wire */

/* Serialises a recipe. */
QRES_API void qres_recipe_pack(const struct qres_recipe *recipe,
                               uint8_t out[QRES_RECIPE_SIZE]);
/* Parses a recipe. Returns 0, or QRES_E_DATA for an unknown mutation. */
QRES_MUST_CHECK QRES_API int
qres_recipe_unpack(struct qres_recipe *recipe,
                   const uint8_t in[QRES_RECIPE_SIZE]);

/*
 * Applies a recipe to `parent`. The result is identical on every machine.
 *
 *   other  in   the second parent of a crossover; otherwise NULL
 *   child  out  must not be either parent; undefined on error
 *
 * Returns 0, QRES_E_ARG if an argument is out of range, or QRES_E_LIMIT if the
 * child exceeds a program's limit on blocks, bytes or fuel (work per sample).
 */
QRES_MUST_CHECK QRES_API int qres_gene_mutate(const struct qres_recipe *recipe,
                                              const struct qres_program *parent,
                                              const struct qres_program *other,
                                              struct qres_program *child);

/* ---- trial -------------------------------------------------------------- */

/* Training samples, followed by held-out samples that are only scored. */
struct qres_trial {
    const int64_t *samples; /* [count] oldest first */
    uint32_t count;
    uint32_t held;  /* held-out samples; less than `count` */
    int64_t anchor; /* the stream's anchor, as for qres_vm_init */
    uint32_t shift; /* the stream's input shift */
};

/*
 * Accumulates the code length of prediction errors under a Laplace distribution
 * with an adaptive scale. Zero it before use.
 */
struct qres_cost {
    uint64_t mean;  /* moving average of |error| + 1/2, Q4 */
    uint64_t bits;  /* total code length, Q16 */
    uint32_t count; /* errors added */
};

/* Adds the code length of one prediction error, and adapts the scale. */
QRES_API void qres_cost_note(struct qres_cost *cost, int64_t error);
/* Returns the cost so far, 0 to 65535; 0 if no error was added. */
QRES_API uint32_t qres_cost_mean(const struct qres_cost *cost);

#define QRES_LAB_INPUTS 1000 /* most recent inputs searched for a period */
#define QRES_LAB_LEVELS 2048 /* scratch bytes for qres_season_find */

/* Scratch memory for fitting and scoring programs, about 23 KB. */
struct qres_lab {
    struct qres_regress regress;
    struct qres_vm vm;
    struct qres_vm dreamer;
    struct qres_program child;
    struct qres_program best;
    int16_t inputs[QRES_LAB_INPUTS];
    int8_t levels[QRES_LAB_LEVELS];
};

/*
 * Fits the weights of `program` to the training samples by least squares. This
 * assumes that the prediction is the sum of the `dot` instructions. Other
 * programs may become worse, which qres_lab_cost reveals.
 */
QRES_API void qres_lab_fit(struct qres_lab *lab, struct qres_program *program,
                           const struct qres_trial *trial);

/* Returns a program's cost on the held-out samples, with online learning. */
QRES_API uint32_t qres_lab_cost(struct qres_lab *lab,
                                const struct qres_program *program,
                                const struct qres_trial *trial);

/* ---- evolution ---------------------------------------------------------- */

/* Settings for evolution. Zero selects the default. */
struct qres_evolution_config {
    uint32_t chance; /* probability of breeding per epoch, Q16; 0: 3277 (5%) */
    uint32_t brood;  /* children per breeding; 0: 4 */
    uint32_t margin; /* required cost reduction; 0: 13 (0.05 bits) */
};

/* Numbers of candidate programs since qres_evolution_init. */
struct qres_evolution_counts {
    uint32_t tried;
    uint32_t installed;
    uint32_t rolled_back;
};

/* The active gene and, while it is on trial, its predecessor. */
struct qres_evolution {
    struct qres_evolution_config config;
    struct qres_evolution_counts counts;
    struct qres_program program; /* the active gene */
    struct qres_vm vm;
    struct qres_cost cost;      /* of this window */
    struct qres_program before; /* the predecessor */
    struct qres_vm before_vm;
    struct qres_cost before_cost;
    uint32_t is_on_trial; /* 1: a rollback is still possible */
};

/*
 * Starts with a copy of `program` as the active gene. `config` is copied; NULL
 * selects the defaults. `first`, `anchor` and `shift` are as for qres_vm_init.
 */
QRES_API void qres_evolution_init(struct qres_evolution *evolution,
                                  const struct qres_evolution_config *config,
                                  const struct qres_program *program,
                                  int64_t first, int64_t anchor,
                                  unsigned shift);

/* Updates the active gene with a sample, and during a trial its predecessor. */
QRES_API void qres_evolution_learn(struct qres_evolution *evolution,
                                   int64_t sample);

/* Resumes at `sample` after a gap, without counting a prediction error. */
QRES_API void qres_evolution_place(struct qres_evolution *evolution,
                                   int64_t sample);

/*
 * Activates a copy of `program`, on trial until qres_evolution_judge. The
 * replaced gene is kept for a rollback; if it was itself on trial, its
 * predecessor is kept instead.
 */
QRES_API void qres_evolution_install(struct qres_evolution *evolution,
                                     const struct qres_program *program);

/*
 * Ends any trial and starts a new window. Rolls back a gene that has cost more
 * than its predecessor since its installation. Returns 1 after a rollback, or
 * else 0.
 */
QRES_API int qres_evolution_judge(struct qres_evolution *evolution);

/*
 * Creates, fits and scores `brood` children. Installs the best if it beats both
 * the active gene and a refitted copy of it by the margin. Otherwise installs
 * the refitted copy if that beats the active gene by the margin. The arguments
 * are as for qres_evolution_epoch.
 *
 * Returns 1 if a program was installed, or else 0.
 */
QRES_API int qres_evolution_breed(struct qres_evolution *evolution,
                                  struct qres_lab *lab,
                                  const struct qres_trial *trial,
                                  const struct qres_program *other,
                                  struct qres_rng *rng);

/*
 * Ends a window: calls qres_evolution_judge and then, if `may_mutate` is set,
 * qres_evolution_breed with the probability `chance`.
 *
 *   trial       in  local samples, some of them held out
 *   other       in  a second parent for crossovers, which is also mutated if
 *                   the active gene cannot grow; or NULL
 *   may_mutate  in  set it during a storm (a sustained anomaly)
 *
 * Returns 1 if the active gene changed, or else 0.
 */
QRES_API int qres_evolution_epoch(struct qres_evolution *evolution,
                                  struct qres_lab *lab,
                                  const struct qres_trial *trial,
                                  const struct qres_program *other,
                                  int may_mutate, struct qres_rng *rng);

/*
 * Scores a peer's program, both as received and fitted to the training samples.
 * If the better version beats the active gene by the margin, installs it with
 * the weights that it learned on the held-out samples.
 *
 * Returns its cost on those samples, or 0 if it was not installed.
 */
QRES_API uint32_t qres_evolution_offer(struct qres_evolution *evolution,
                                       struct qres_lab *lab,
                                       const struct qres_trial *trial,
                                       const struct qres_program *program);

#ifdef __cplusplus
}
#endif

#endif
