/*
 * privacy_options.h: the options that describe a privacy budget.
 *
 * Program: qres.
 */
#ifndef QRES_APP_PRIVACY_OPTIONS_H
#define QRES_APP_PRIVACY_OPTIONS_H

#include "options.h"
#include "swarm_privacy.h"

/*
 * Reads --epsilon, --delta, --bound, --days and the number of noised updates
 * into `terms`, in which options that were not given remain 0. A roster has
 * narrower limits than a plan. Reports the first invalid value.
 */
enum exit_code privacy_options_read(const struct options *options,
                                    bool is_for_roster,
                                    struct privacy_terms *terms);

/* Prints how many members of a group of that size must be honest. */
void privacy_print_honest(uint32_t members);

#endif
