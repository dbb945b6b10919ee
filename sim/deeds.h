/*
 * deeds.h: what a person does to a running world, and when.
 *
 * Simulator. Spec: docs/reference/scenarios.md. Written down they repeat the
 * run: the text of all of them is the scenario's `world.deeds`.
 */
#ifndef SIM_DEEDS_H
#define SIM_DEEDS_H

#include <stddef.h>
#include <stdint.h>

enum sim_deed_kind {
    SIM_DEED_CUT,   /* power fails in a circle */
    SIM_DEED_SPLIT, /* two halves do not hear each other */
    SIM_DEED_JOIN,  /* they do again */
    SIM_DEED_MOVE,  /* the storm goes elsewhere, and stays there */
    SIM_DEED_LIARS  /* honest members begin to attack */
};

#define SIM_DEEDS_MAX  64
#define SIM_DEED_WHOLE 100000000u /* all of a share: millionths of a percent */

/* Shares are of the square's side, or of the honest members. */
struct sim_deed {
    uint64_t time_us;
    uint64_t for_us;    /* CUT: until power is back; 0: chance decides */
    uint32_t shares[3]; /* CUT: x, y, radius; SPLIT: x; MOVE: x, y; LIARS */
    uint8_t kind;       /* enum sim_deed_kind */
};

/* By time; those of one time in the order in which they were done. */
struct sim_deeds {
    struct sim_deed list[SIM_DEEDS_MAX];
    uint32_t count;
    uint32_t is_open; /* 1: more will come while the world runs */
};

struct sim_scenario;

/*
 * Adds deeds to those that a scenario has.
 *
 *   text    in   "cut 62.5 s 40 % 30 % 15 %; split 70 s", or ""
 *   now_us  in   none may be sooner
 *   error   out  [SIM_ERROR_SIZE] the key, the deed and what is wrong with it
 *
 * Returns 0, or QRES_E_DATA with `error` set and nothing added.
 */
int sim_deeds_add(struct sim_scenario *scenario, const char *text,
                  uint64_t now_us, char *error);

/* What a world without them lacks for them. Returns as above. */
int sim_deeds_check(const struct sim_scenario *scenario, char *error);

/* Bytes that the text of all deeds takes at most. */
#define SIM_DEEDS_TEXT_SIZE (SIM_DEEDS_MAX * 128)

/* The text that adds the same deeds. */
void sim_deeds_write(const struct sim_deeds *deeds,
                     char text[SIM_DEEDS_TEXT_SIZE]);

/* Prints what there is, to standard output. */
void sim_deeds_explain(void);

/* The last move of the storm until this time, or NULL. */
const struct sim_deed *sim_deeds_moved(const struct sim_deeds *deeds,
                                       uint64_t time_us);

#endif
