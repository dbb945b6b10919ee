/*
 * swarm_traffic.h: the traffic options and estimates of qres swarm init.
 *
 * Program: qres.
 */
#ifndef SWARM_TRAFFIC_H
#define SWARM_TRAFFIC_H

#include "swarm_actions.h"

#include "issuer.h"
#include "swarm_founding.h"

enum { QUANTITY_SIZE = 32 };

/* Two or three significant digits, in powers of 1000. */
const char *format_traffic(double bytes, char out[QUANTITY_SIZE]);
/* Rounded up, in the largest unit of which there are at least three. */
const char *format_duration(double seconds, char out[QUANTITY_SIZE]);

/* True if --daily-bytes is valid, but a gossiping swarm cannot meet it. */
bool gossip_exceeds_budget(const struct swarm_founding *founding,
                           const struct options *options);

/* Applies --publishers or --daily-bytes to an otherwise valid `founding`. */
enum exit_code read_traffic_options(struct swarm_founding *founding,
                                    const struct options *options);

/* Prints the daily traffic per node and the time to the first model. */
void report_traffic(const struct swarm_founding *founding,
                    const struct qres_swarm_policy *policy,
                    const struct options *options);

/* Prints nothing unless the built-in model has the default rounds. */
void advise_longer_rounds(const struct swarm_founding *founding,
                          const struct options *options);

/* Warns that added members raise the traffic of a committee's seat holders. */
void warn_of_seat_traffic(const struct issuer *issuer, uint32_t members,
                          uint32_t added);

#endif
