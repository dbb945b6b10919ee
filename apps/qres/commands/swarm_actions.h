/*
 * swarm_actions.h: the actions of qres swarm that have files of their own.
 *
 * Program: qres.
 */
#ifndef QRES_APP_SWARM_ACTIONS_H
#define QRES_APP_SWARM_ACTIONS_H

#include "options.h"

enum exit_code run_swarm_average(const struct options *options);
enum exit_code run_swarm_model(const struct options *options);
enum exit_code run_swarm_history(const struct options *options);

/* Both with --model. `trained` names the weights to submit, or is NULL. */
struct model_client;
enum exit_code exchange_model_files(struct model_client *client,
                                    const char *trained);
/*
 * Puts the chosen model from --state into the client's response, as a recorder
 * would send it. Also reads the training policy, unless `training` is NULL.
 */
struct qres_training;
enum exit_code read_stored_model(struct model_client *client,
                                 struct qres_training *training);

enum exit_code run_swarm_create(const struct options *options);
enum exit_code run_swarm_init(const struct options *options);
enum exit_code run_swarm_trial(const struct options *options);
enum exit_code run_swarm_add(const struct options *options);
enum exit_code run_swarm_replace(const struct options *options);

struct qres_swarm_policy;
struct roster_founding;
struct roster_summary;
struct swarm_founding;

/* Shared by create and init: writes the directory, and reports problems. */
enum exit_code write_swarm(const struct swarm_founding *founding,
                           struct qres_swarm_policy *policy);

/* Shared by roster and init. A period of 0 selects the default. */
enum exit_code read_roster_options(const struct options *options,
                                   uint32_t period_s,
                                   struct roster_founding *founding);
void report_roster(const struct options *options,
                   const struct roster_summary *summary);

/* True if --epsilon has a value other than off. */
bool has_shared_noise(const struct options *options);
/* True if init also creates a roster. */
bool is_masked_init(const struct options *options);

/* Parses --validity of `command`; sets 0 seconds if it is not given. */
enum exit_code read_validity(const char *command, const struct options *options,
                             uint64_t *seconds);
/*
 * Reports a fault of swarm_growth.h; a refusal has exit code 1.
 */
enum exit_code say_issuer_fault(const struct fault *fault, const char *name);

#endif
