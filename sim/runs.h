/*
 * runs.h: a scenario from its beginning to its verdict.
 *
 * Simulator. The run is looked at in the middle of each round, when all clocks
 * agree on which round it is; what is seen then is judged at the end.
 */
#ifndef SIM_RUNS_H
#define SIM_RUNS_H

#include "members.h"
#include "stations.h"

/* One look at the swarm. */
struct sim_row {
    uint64_t time_us;
    uint64_t sent_bytes; /* since the row before, all nodes */
    uint64_t events;     /* so far */
    uint32_t awake;      /* honest members with power that do not sleep, */
    uint32_t joined;     /* of them SYNCED, */
    uint32_t equal;      /* of them with the state that most have */
    uint32_t groups;     /* different states */
    uint32_t stormed;    /* of them long enough in the zone, */
    uint32_t healed;     /* and at a cost as in calm */
    uint32_t regimes[4]; /* by enum qres_regime */
    uint32_t evolved;    /* with a gene that ended a storm */
    uint32_t cost;       /* median bits a sample, Q8.8 */
    uint16_t authors;    /* in the state that most have */
    uint8_t changed;     /* 1: it is another than in the row before */
    uint8_t digest[8];   /* of it */
};

/* What honest members think of others; pairs of a judge and an author. */
struct sim_trust {
    uint32_t honest;
    uint32_t honest_lost; /* not trusted */
    uint32_t liars;       /* of whom a judge has heard enough */
    uint32_t liars_lost;
    uint32_t row;      /* in which the last of them lost it */
    uint32_t words;    /* most of a liar that left it trusted, in all looks */
    uint32_t regained; /* liars that said more that does no harm */
    uint32_t lost_max; /* the largest liars_lost in any round */
};

/* The progress of one node towards distrusting all attackers. */
struct sim_exclusion {
    uint32_t rounds; /* from its first evaluation of one, inclusive */
    uint8_t is_complete;
};

#define SIM_FINDINGS_MAX     24
#define SIM_MEASUREMENTS_MAX 24
#define SIM_FINDING_SIZE     256

/* What came of the season that the zone adds. */
struct sim_season {
    uint32_t row;    /* in which it was seen first that a node had found it */
    uint32_t finder; /* that node */
    uint32_t profiting; /* whom its gene would save bits, later on, */
    uint32_t using;     /* and of them those that use the season */
    struct qres_program gene;
};

/* What neighbours of wrong clocks sent. */
struct sim_burden {
    uint64_t *sent; /* [nodes], bytes until the last look */
    uint64_t bytes; /* of the neighbours */
    uint64_t looks; /* rounds that these took, of all of them */
};

/* What was asked, and whether it holds. */
struct sim_finding {
    char text[SIM_FINDING_SIZE]; /* a sentence with the figures in it */
    uint64_t event;              /* how many had happened; 0: at the end */
    uint8_t broken;              /* 1: a violation */
};

struct sim_verdict {
    uint32_t count;
    uint32_t violations;
    struct sim_finding findings[SIM_FINDINGS_MAX];
    uint32_t measurement_count; /* figures without a requirement */
    char measurements[SIM_MEASUREMENTS_MAX][SIM_FINDING_SIZE];
    uint8_t digest[QRES_BLAKE3_SIZE]; /* of all that happened */
    uint64_t bytes_mean; /* that a node sent a day, from check.bytes_from on */
    uint64_t bytes_worst;
    uint64_t received_mean;
    double saving; /* of newcomers, percent in the median; 0: not asked */
    uint32_t
        global_error; /* in thousandths of that of zero weights; 0: unknown */
    struct sim_tally total;
};

struct sim_run;

/* A protocol that runs on the hosts in place of the gossip node. */
struct sim_protocol {
    /* Sets run->program. Returns 0 or QRES_E_MEMORY. */
    int (*open)(struct sim_run *run);
    /* Fills in the members' part of a row. */
    void (*look)(struct sim_run *run, struct sim_row *row);
    void (*judge)(struct sim_run *run);
    /* Also called after `open` has failed. */
    void (*close)(struct sim_run *run);
};

/* committee/committee_swarm.c; only in builds with libsodium. */
extern const struct sim_protocol sim_committee_protocol;

struct sim_run {
    const struct sim_scenario *scenario;
    const struct sim_protocol *protocol; /* NULL: gossip */
    struct sim_members *members;         /* with gossip only */
    struct sim_program program;
    struct sim_world *world;
    struct sim_row *rows;
    struct sim_face *faces; /* [nodes], of the last look */
    uint64_t *sent_before;  /* [nodes], at check.bytes_from */
    uint64_t *stormed_us;   /* [nodes], since when in the zone; 0: not */
    /* [nodes], costs of their first samples alone */
    uint32_t (*solo)[SIM_FIRSTS];
    struct sim_season season;
    struct sim_trust trust;           /* of the last look */
    struct sim_exclusion *exclusions; /* [nodes] */
    uint32_t row_count;
    uint32_t row_max;
    uint32_t deed_count; /* of the scenario's deeds, that were done */
    uint64_t counted_us; /* since when bytes count */
    uint64_t sent_total; /* bytes, at the last look */
    struct sim_burden burden;
    uint64_t bytes_without; /* that a node sent a day without wrong clocks */
    const struct sim_verdict *reference; /* of check.reference, or NULL */
    struct sim_verdict verdict;
    struct sim_stations stations;
};

/* Returns 0 or QRES_E_MEMORY. `scenario` must live on. */
QRES_MUST_CHECK int sim_run_open(struct sim_run *run,
                                 const struct sim_scenario *scenario,
                                 const struct sim_crew *crew);
void sim_run_close(struct sim_run *run);

/*
 * To this time, or to the next look, whichever is sooner. Returns 1 if there
 * is more to run, 0 at the end, QRES_E_MEMORY.
 */
QRES_MUST_CHECK int sim_run_step(struct sim_run *run, uint64_t until_us);

/*
 * Behind an addition to the scenario's deeds: does what is due, so that it can
 * be seen at once. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int sim_run_act(struct sim_run *run);

/* Fills `verdict`; once, at the end. */
void sim_run_judge(struct sim_run *run);

#endif
