/*
 * member_search.h: finds the members that a revocation applies to.
 *
 * Module: swarm/member. Spec: spec/link.md 10. A member's directory is
 * STATE/swarm/ID-SERIAL, where ID is the start of its swarm's identifier. Its
 * file `policy` holds the signed policy, and with it the authority's key.
 */
#ifndef MEMBER_SEARCH_H
#define MEMBER_SEARCH_H

#include "fault.h"
#include "qres/link.h"

enum { MEMBER_DIRECTORY_SIZE = 40 };

void member_directory_name(const struct qres_swarm_policy *policy,
                           uint64_t serial, char name[MEMBER_DIRECTORY_SIZE]);

/* Stores the policy in a member's directory, unless it is there already. */
QRES_MUST_CHECK int member_policy_store(const char *directory,
                                        const uint8_t policy[QRES_POLICY_SIZE],
                                        struct fault *fault);

/* False if the stored policy is missing or invalid. */
bool member_policy_read(const char *directory,
                        struct qres_swarm_policy *policy);

/* Numbers of members in a state directory. */
struct member_search {
    unsigned matching; /* of the swarm that issued the revocation */
    unsigned unknown;  /* whose authority cannot be determined */
    unsigned foreign;  /* of other swarms */
    bool is_running;   /* one that is not foreign */
    uint8_t authority[QRES_KEY_SIZE]; /* of the matching ones */
};

/*
 * Members that last ran with release 0.3 have no `policy`. For them, join files
 * in `hints` (a directory) and in `state` decide. Writes nothing. Returns 0,
 * also if `state` does not exist, or QRES_E_IO with `fault`.
 */
QRES_MUST_CHECK int
member_search(struct member_search *search, const char *state,
              const uint8_t revocation[QRES_REVOCATION_SIZE], const char *hints,
              struct fault *fault);

#endif
