/*
 * scenario.h: what a run of the world is made of, read from a small text.
 *
 * Simulator. Spec: docs/reference/scenarios.md. Integers only, so that a run
 * has the same bits on every machine. Times are microseconds, shares are of
 * 2^32.
 */
#ifndef SIM_SCENARIO_H
#define SIM_SCENARIO_H

#include <stddef.h>
#include <stdint.h>

#include "deeds.h"

#define SIM_NEVER UINT64_MAX
#define SIM_ALL   (UINT64_C(1) << 32) /* the share of everything */

#define SIM_TEXT_SIZE 128
#define SIM_RUNS_MAX  16

enum sim_layout_kind {
    SIM_LAYOUT_FULL, /* everybody hears everybody */
    SIM_LAYOUT_GRID, /* the eight around */
    SIM_LAYOUT_RING,
    SIM_LAYOUT_RANDOM, /* in a square, those within `range` */
    SIM_LAYOUT_EDGES   /* a list in a file */
};

enum sim_stream_kind {
    SIM_STREAM_NONE,
    SIM_STREAM_WAVE, /* synthetic, of known truth */
    SIM_STREAM_DATA  /* columns of a file, from an offset of each node's own */
};

struct sim_world_part {
    uint32_t nodes;
    uint32_t layout; /* enum sim_layout_kind */
    uint32_t seed;
    uint64_t time_us;
    uint64_t stop_us; /* the run ends here, if it is above 0 */
    uint64_t range;   /* share of the square's side */
    char edges[SIM_TEXT_SIZE];
};

/* Whose signatures are Ed25519; the others are modelled. */
enum sim_signatures {
    SIM_SIGNATURES_MODELLED,  /* nobody's */
    SIM_SIGNATURES_CERTIFIED, /* the authority's */
    SIM_SIGNATURES_ED25519    /* everybody's */
};

/* Who looks for new genes in a storm. */
enum sim_evolves {
    SIM_EVOLVES_NONE,
    SIM_EVOLVES_ALL, /* now and then */
    SIM_EVOLVES_ONE  /* in the middle, all the time */
};

enum { SIM_JUDGES_ANY = 2 }; /* the kind of sensor is unspecified */

struct sim_swarm_part {
    uint64_t period_us;
    uint32_t fleet; /* 0: all nodes */
    uint32_t speakers;
    uint32_t history;
    uint32_t authors;
    uint32_t ripening;
    uint32_t dimension;
    uint32_t datagram;
    uint32_t norm;       /* thousandths; 0: none */
    uint32_t learns;     /* 1: nodes have a mind */
    uint32_t judges;     /* 1: and try on their own samples what others say */
    uint32_t evolves;    /* enum sim_evolves */
    uint32_t dreams;     /* 1: minds try genes in calm */
    uint32_t gossips;    /* 0: nodes hear and say nothing */
    uint32_t evolved;    /* nodes that know the season of the zone already */
    uint32_t genesis;    /* 1: nodes know all certificates from the start */
    uint32_t signatures; /* enum sim_signatures */
    uint32_t drops;      /* 1: hosts say who peers are, and drop some */
    uint32_t hourly;     /* 1: they are a neighbourhood: stations.h */
    uint32_t storms;     /* 1: in a storm they may say weights in Q8.8 */
    uint32_t rule;       /* enum qres_rule */
    uint32_t freshness;  /* 1: old updates weigh less */
};

struct sim_link_part {
    uint64_t loss; /* each way */
    uint64_t duplicate;
    uint64_t reorder;  /* datagrams that are held back for long */
    uint64_t delay_us; /* the least; also how far threads may run apart */
    uint64_t jitter_us;
    uint32_t rate; /* bytes/s that a node can send; 0: any */
    uint32_t mtu;  /* largest datagram that passes */
};

/* Wrong clocks are behind, ahead, or the one after the other. */
enum sim_wrong_way { SIM_WRONG_BOTH, SIM_WRONG_BEHIND, SIM_WRONG_AHEAD };

struct sim_fault_part {
    uint64_t from_us; /* all faults but those of links and clocks */
    uint64_t until_us;
    uint64_t clock;      /* clocks are off by up to this share of P */
    uint32_t partitions; /* parts that do not hear each other; 0, 1: none */
    uint64_t sleep_us;   /* cycle of sleepers; 0: none sleep */
    uint64_t awake_min;  /* share of the cycle */
    uint64_t awake_max;
    uint64_t crash_us;  /* mean time between power losses of a node; 0: none */
    uint64_t write_cut; /* share of store writes in which power is lost */
    uint64_t down_us;   /* longest time without power */
    uint64_t disk_lost; /* share of restarts with an empty store */
    uint64_t disk_old;  /* share with a store that went back */
    uint32_t wrong_clocks; /* nodes whose clock is wrong, always, */
    uint32_t wrong_way;    /* enum sim_wrong_way */
    uint64_t wrong_by_us;  /* by so much */
};

struct sim_sensor_part {
    uint32_t stream; /* enum sim_stream_kind */
    uint64_t interval_us;
    uint32_t noise; /* of the wave, sample units */
    char data[SIM_TEXT_SIZE];
    char columns[SIM_TEXT_SIZE];
};

/* A circle that wanders through the square and changes what is measured. */
struct sim_zone_part {
    uint64_t from_us;
    uint64_t until_us;
    uint64_t radius;  /* share of the side; 0: no zone */
    uint64_t turn_us; /* time it takes to cross the square; 0: it stands */
    uint32_t season;  /* samples of the pattern that is added; 0: drawn */
    uint32_t size;    /* its amplitude, sample units */
};

struct sim_attack_part {
    uint32_t kind;  /* index in the table of adversaries; 0: none */
    uint64_t share; /* of the nodes */
    uint32_t shift; /* thousandths that are added to each weight */
    uint32_t exact; /* 1: `share` is that of the nodes, and no chance of each */
    uint32_t colludes; /* 1: they evaluate nobody, and so stay connected */
    uint32_t spares_contact; /* 1: each node has an honest contact */
    uint32_t open;           /* 1: they choose what their certificates say */
};

struct sim_join_part {
    uint64_t share;   /* of the nodes, whose power comes later, */
    uint64_t from_us; /* at a time between these */
    uint64_t until_us;
};

/* What befalls the sensors of a neighbourhood, from a time on; 0: never. */
struct sim_station_part {
    uint64_t replaced_us;
    uint64_t drifts_us;
    uint64_t freezes_us;
    uint64_t dies_us;
};

/* What members may tell of their samples: releasing.h. */
struct sim_privacy_part {
    uint32_t epsilon; /* thousandths; 0: they say their weights as they are */
    uint32_t releases;
    uint32_t bound; /* thousandths */
    uint64_t standing_us;
};

/* Exact claims, judged behind the run; zero means it is not asked. */
struct sim_check_part {
    uint64_t equal;         /* least share of equal states, */
    uint32_t equal_after;   /* from so many rounds behind the last fault on */
    uint64_t equal_from_us; /* or, if not 0, from this time on */
    uint64_t changed;       /* least share of rounds with another state */
    uint32_t joined;        /* 1: all are SYNCED at the end */
    uint32_t bytes_day;     /* most that nodes send in the mean, */
    uint32_t bytes_second;
    uint32_t busiest_day; /* and the busiest of them */
    uint32_t busiest_second;
    uint64_t bytes_from_us; /* counted from here on */
    uint64_t distrusted;    /* least share of judged liars whom nobody trusts */
    uint32_t words;    /* of a liar, with the last of which nobody trusts it */
    uint32_t excluded; /* rounds until a node distrusts all attackers */
    uint64_t regained; /* least share of these whom all trust again */
    uint64_t merged;   /* most that merged weights cost, of none */
    uint64_t merged_min;    /* the minimum of the same, for control runs */
    uint64_t merged_excess; /* maximum above that of the reference run */
    uint64_t harm;          /* maximum mean loss on any column; 0: `gain` */
    uint64_t keeps;         /* minimum saving, relative to the reference run */
    uint64_t gain;          /* least saving of newcomers against another run: */
    uint32_t drift; /* most that attackers move the merged model, percent */
    char against[SIM_TEXT_SIZE];   /* its name; "": the one before */
    char reference[SIM_TEXT_SIZE]; /* a run; "": the previous one */
    uint64_t healed; /* least share of the stormed that are near calm again */
    uint64_t healed_after_us; /* so long after the zone reached them */
    uint64_t sick;            /* least share that is not, for control runs */
    uint64_t season;     /* least share that uses the zone's season, of those */
    uint64_t seasonless; /* who profit; least share that does not */
    uint32_t season_within; /* rounds after the first one found it */
    uint64_t burden;   /* most that neighbours of a wrong clock send above the
                        mean of the run without one */
    uint64_t found_us; /* longest until each member knows of a mishap */
    uint64_t found_sudden_us; /* the same for stuck and offline sensors */
    uint32_t estimate;        /* most that their guesses are off, hundredths */
    uint64_t blamed;          /* most verdicts against stations that are well */
    uint64_t verdicts;        /* least share of members that know the same */
    uint64_t certified;       /* minimum share of a committee swarm's steps */
    uint64_t included;        /* minimum share of its nodes in each result */
    uint32_t bytes_step;      /* maximum mean per honest node and step */
};

/* Groups that add up updates which nobody sees: ghost.h. */
struct sim_mask_part {
    uint32_t group;  /* most members of one; 0: there are none */
    uint64_t vanish; /* share of the nodes that do, in each round */
    uint64_t lies;   /* share of a group's rounds in which somebody lies */
    uint64_t
        audits; /* share of updates proved afterwards; 0: all are, at once */
};

/* The behaviour of malicious aggregators: committee/committee_attacks.c. */
enum sim_committee_attack {
    SIM_COMMITTEE_SILENT,
    SIM_COMMITTEE_TWINS,
    SIM_COMMITTEE_EQUIVOCATE,
    SIM_COMMITTEE_CENSOR,
    SIM_COMMITTEE_SHUN,
    SIM_COMMITTEE_WITHHOLD,
    SIM_COMMITTEE_RELEASE_LATE,
    SIM_COMMITTEE_STALL,
    SIM_COMMITTEE_FORGE_RESULTS,
    SIM_COMMITTEE_FORGE_VOTES,
    SIM_COMMITTEE_FORGE_ADDRESSES,
    SIM_COMMITTEE_CORRUPT
};

/* A swarm with rotating aggregators: spec/committee.md. */
struct sim_committee_part {
    uint32_t coefficients; /* 0: nodes gossip */
    uint32_t bits;
    uint32_t is_chained;
    uint32_t faults;
    uint32_t attackers;
    uint32_t attack; /* enum sim_committee_attack */
    uint64_t splits; /* share of steps with a partition during the vote */
};

struct sim_scenario {
    char name[SIM_TEXT_SIZE]; /* with the run's name behind a slash */
    char purpose[2 * SIM_TEXT_SIZE];
    struct sim_world_part world;
    struct sim_swarm_part swarm;
    struct sim_link_part links;
    struct sim_fault_part faults;
    struct sim_sensor_part sensors;
    struct sim_zone_part zone;
    struct sim_attack_part attack;
    struct sim_join_part join;
    struct sim_check_part check;
    struct sim_station_part stations;
    struct sim_mask_part masks;
    struct sim_committee_part committee;
    struct sim_privacy_part privacy;
    struct sim_deeds deeds;
    struct sim_files *files; /* what it takes from files: sim_files_open */
};

/* A file: one run, or several that differ in a few keys. */
struct sim_scenarios {
    uint32_t count; /* 1.. */
    struct sim_scenario runs[SIM_RUNS_MAX];
};

#define SIM_ERROR_SIZE 256

/*
 * Reads a scenario.
 *
 *   scenarios  out
 *   name       in   for messages
 *   text       in   with a NUL
 *   period     in   swarm.period, whatever the text says; NULL: as it says.
 *                   Times in rounds go with it.
 *   error      out  "NAME:LINE: KEY: what is wrong", if something is
 *
 * Returns 0, or QRES_E_DATA with `error` set.
 */
int sim_scenario_read(struct sim_scenarios *scenarios, const char *name,
                      const char *text, const char *period,
                      char error[SIM_ERROR_SIZE]);

/* Sets "section.key" as a line of a file would. Returns as above. */
int sim_scenario_set(struct sim_scenario *scenario, const char *key,
                     const char *value, char error[SIM_ERROR_SIZE]);

/* Whether a world can be like this. Returns as above. */
int sim_scenario_check(const struct sim_scenario *scenario,
                       char error[SIM_ERROR_SIZE]);

/* Prints every key with what it means and its default, to standard output. */
void sim_scenario_explain(void);

#endif
