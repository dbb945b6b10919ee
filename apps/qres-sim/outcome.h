/*
 * outcome.h: what is known of runs when they are over, and who reports it.
 *
 * Program: qres-sim.
 */
#ifndef QRES_SIM_OUTCOME_H
#define QRES_SIM_OUTCOME_H

#include <stdio.h>

#include "runs.h"
#include "signer.h"
#include "sim_options.h"

struct outcome {
    const struct sim_scenario *scenario;
    struct sim_row *rows;
    uint32_t row_count;
    uint32_t (*first_costs)[SIM_FIRSTS]; /* [nodes], of first samples */
    struct sim_verdict verdict;
    struct sim_member_sizes sizes;
    uint64_t kinds[WIRE_KINDS]; /* bytes sent */
    uint64_t events;
    uint64_t bytes_without; /* that a node sent a day without wrong clocks */
    double seconds;         /* of real time */
};

/* All runs of one command. */
struct session {
    const struct sim_options *options;
    struct sim_scenarios scenarios;
    struct outcome outcomes[SIM_RUNS_MAX];
    uint32_t count; /* that are over */
    uint32_t violations;
    uint8_t digest[QRES_BLAKE3_SIZE]; /* of their digests */
};

/*
 * Finds a scenario by name or file, makes the changes that the options ask
 * for. Says what is wrong.
 */
enum exit_code session_open(struct session *session,
                            const struct sim_options *options,
                            const char *name);
/* KEY=VALUE. Returns 0, or QRES_E_DATA with `error` set. */
int session_change(struct sim_scenario *scenario, const char *text,
                   char error[SIM_ERROR_SIZE]);
/* Runs what was found. */
enum exit_code session_run(struct session *session);
void session_close(struct session *session);

/*
 * One run, without a word. `before` is the outcome of an earlier run, with
 * which it may be compared; NULL: there is none. `reference` is the verdict of
 * the run that check.reference selects, or NULL.
 */
enum exit_code outcome_make(struct outcome *outcome,
                            const struct sim_scenario *scenario,
                            const struct sim_options *options,
                            const struct outcome *before,
                            const struct sim_verdict *reference);
/* The same, where groups add up masked updates. */
enum exit_code outcome_mask(struct outcome *outcome,
                            const struct sim_scenario *scenario,
                            const struct sim_options *options);
void outcome_close(struct outcome *outcome);

/* The command that repeats a run, as a shell takes it. */
void print_replay(FILE *file, const struct sim_options *options,
                  const struct sim_scenario *scenario);
/* The same as a string, to be freed; NULL without memory. */
char *replay_text(const struct sim_options *options,
                  const struct sim_scenario *scenario);
/* Cuts one into words, in place. Returns how many. */
int cut_replay(char *command, const char **words, int most);
void print_verdict(const struct outcome *outcome,
                   const struct sim_options *options);
void print_digest(FILE *file, const uint8_t digest[QRES_BLAKE3_SIZE]);

/*
 * Whether all reports that are wanted can be written: found out before the
 * run, which may take an hour.
 */
enum exit_code reports_check(const struct sim_options *options);
/* Reports: to a file, or for "-" to standard output. */
enum exit_code report_json(const struct session *session, const char *path);
enum exit_code report_csv(const struct session *session, const char *path);
enum exit_code report_html(const struct session *session, const char *path);
/* NULL if it cannot be opened; says why. */
FILE *report_open(const char *path);
enum exit_code report_close(FILE *file, const char *path);

/* ---- while it runs ------------------------------------------------------- */

/* A bar and a line of figures on a terminal, now and then. */
void live_show(const struct sim_run *run, double begun);
void live_clear(void);
/* Runs it in the terminal; QRES_E_STATE if the user leaves before the end. */
int view_run(struct sim_run *run, const struct sim_crew *crew);

#endif
