/*
 * node_words.h: the JSON of a recorder's state, in words.
 *
 * Program: qres.
 */
#ifndef QRES_NODE_WORDS_H
#define QRES_NODE_WORDS_H

#include <stdbool.h>

struct node_tally {
    unsigned count;
    unsigned unhealthy;
};

/* Counts the swarm nodes of a recorder, and prints the state of each. */
void node_check(const char *answer, bool is_printed, struct node_tally *tally);

/* Whether the recorder is a node of a swarm, or of neighbours. */
bool node_is_member(const char *answer);
/* Whether more members of its swarm will have answered in a moment. */
bool node_is_gathering(const char *answer);
/* A line of each node that it is, with what is wrong; and one of each peer. */
void node_print_swarms(const char *answer, bool with_peers);
/* A line of each stream, and one of each event that lasts. */
void node_print_streams(const char *answer);
/* That its nodes leave. */
void node_print_leaving(const char *answer);

#endif
