/*
 * swarm_training.h: the options of qres swarm init for a committee swarm.
 *
 * Program: qres.
 */
#ifndef SWARM_TRAINING_H
#define SWARM_TRAINING_H

#include "swarm_actions.h"

#include "swarm_founding.h"

/* Returns a given option that only a committee swarm has, or NULL. */
const char *find_training_option(const struct options *options);

/*
 * Makes `founding` a committee swarm: sets its training policy and step length.
 * Its nodes and norm must be set. Reports the first invalid option.
 */
enum exit_code read_training(struct swarm_founding *founding,
                             const struct options *options);

struct model_file;

/*
 * Sets the digest and the size of the model from `source`, and draws a
 * projection unless it is exact. Reports a model without weights.
 */
enum exit_code describe_model(struct swarm_founding *founding,
                              const struct model_file *model,
                              const char *source);

/* Prints the model, the encoding of changes and the committee. */
void report_training(const struct swarm_founding *founding);

#endif
