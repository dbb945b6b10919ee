/*
 * member_words.h: why a node has no common model, for people.
 *
 * Module: swarm/member.
 */
#ifndef MEMBER_WORDS_H
#define MEMBER_WORDS_H

#include "host_member.h"

enum { MEMBER_WORDS_SIZE = 240 };

/* Explains why the node has no global model; empty if it has one. */
void member_words(const struct member_status *status,
                  const struct join_file *file, char out[MEMBER_WORDS_SIZE]);
/* The same in a few words, for whoever hears of it from afar. */
const char *member_trouble_words(unsigned trouble);

/* The stable name of a trouble in the status, such as "disconnected". */
const char *member_state_name(unsigned trouble);

#endif
