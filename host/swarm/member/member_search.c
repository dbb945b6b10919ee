/*
 * member_search.c: matches the members in a state directory to an authority.
 *
 * Module: swarm/member. Spec: spec/link.md 10.
 */
#include "member_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "certificate_file.h"
#include "directories.h"
#include "fault.h"
#include "join_file.h"
#include "output.h"
#include "swarm_crypto.h"

enum { PATH_SIZE = 4096, ID_DIGITS = 8 };
enum verdict { UNKNOWN, MATCHING, FOREIGN };

struct candidate {
    const char *name; /* of its directory */
    const uint8_t *revocation;
    struct member_search *search;
    enum verdict verdict;
};

void member_directory_name(const struct qres_swarm_policy *policy,
                           uint64_t serial, char name[MEMBER_DIRECTORY_SIZE]) {
    (void)snprintf(name, MEMBER_DIRECTORY_SIZE, "%08" PRIx32 "-%" PRIu64,
                   qres_load32(policy->swarm), node_number(serial));
}

/* False, with errno, if the path does not fit. */
static bool join_path(char path[PATH_SIZE], const char *directory,
                      const char *name) {
    errno = ENAMETOOLONG;
    return snprintf(path, PATH_SIZE, "%s/%s", directory, name) < PATH_SIZE;
}

static int open_in(const char *directory, const char *name) {
    char path[PATH_SIZE];

    return join_path(path, directory, name) ? open(path, O_RDONLY | O_CLOEXEC)
                                            : -1;
}

static bool load_policy(const char *directory,
                        uint8_t policy[QRES_POLICY_SIZE]) {
    int fd = open_in(directory, "policy");
    bool is_complete =
        fd >= 0 && read(fd, policy, QRES_POLICY_SIZE) == QRES_POLICY_SIZE;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_complete;
}

int member_policy_store(const char *directory,
                        const uint8_t policy[QRES_POLICY_SIZE],
                        struct fault *fault) {
    uint8_t stored[QRES_POLICY_SIZE];
    char path[PATH_SIZE];
    struct output output;
    int result;

    if (load_policy(directory, stored) &&
        memcmp(stored, policy, sizeof stored) == 0) {
        return QRES_OK;
    }
    if (!join_path(path, directory, "policy")) {
        return fault_system(fault, "cannot create");
    }
    result = output_open(&output, path, true, fault);
    if (result == QRES_OK) {
        result = output_write(&output, policy, QRES_POLICY_SIZE, fault);
    }
    return output_finish(&output, result, fault);
}

/*
 * A policy decides if it is that of the candidate's swarm, or that of the swarm
 * that issued the revocation. Returns true while another one is needed.
 */
static bool judge(void *context, const struct qres_swarm_policy *policy,
                  const struct join_file *join) {
    struct candidate *candidate = context;
    bool is_issuer =
        revocation_is_from(candidate->revocation, policy->authority);
    char name[MEMBER_DIRECTORY_SIZE];
    bool is_own;

    (void)join;
    member_directory_name(policy, 0, name);
    is_own = strncmp(name, candidate->name, ID_DIGITS) == 0;
    if (is_own && is_issuer) {
        candidate->verdict = MATCHING;
        memcpy(candidate->search->authority, policy->authority, QRES_KEY_SIZE);
    } else if (is_own || is_issuer) {
        candidate->verdict = FOREIGN;
    }
    return candidate->verdict == UNKNOWN;
}

bool member_policy_read(const char *directory,
                        struct qres_swarm_policy *policy) {
    struct qres_signer verifier = node_keys_signer(NULL);
    uint8_t stored[QRES_POLICY_SIZE];

    return sodium_init() >= 0 && load_policy(directory, stored) &&
           qres_policy_read(policy, &verifier, stored) == QRES_OK;
}

static void judge_stored(struct candidate *candidate, const char *directory) {
    struct qres_swarm_policy policy;

    if (member_policy_read(directory, &policy)) {
        (void)judge(candidate, &policy, NULL);
    }
}

/* A running member locks its stores: see store_folder.c. */
static bool is_running(const char *directory) {
    struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    int fd = open_in(directory, "mind.0");
    bool is_locked;

    if (fd < 0) {
        return errno != ENOENT; /* possibly */
    }
    is_locked = fcntl(fd, F_GETLK, &lock) != 0 || lock.l_type != F_UNLCK;
    (void)close(fd);
    return is_locked;
}

static bool is_member(const char *directory, const char *name) {
    char path[PATH_SIZE];

    return strspn(name, "0123456789abcdef") == ID_DIGITS &&
           name[ID_DIGITS] == '-' && join_path(path, directory, "mind.0") &&
           (access(path, F_OK) == 0 || errno == EACCES);
}

int member_search(struct member_search *search, const char *state,
                  const uint8_t revocation[QRES_REVOCATION_SIZE],
                  const char *hints, struct fault *fault) {
    char top[PATH_SIZE];
    struct dir_list members;
    const char *name;

    *search = (struct member_search){0};
    if (!join_path(top, state, "swarm") || sodium_init() < 0 ||
        !dir_list_open(&members, top)) {
        return errno == ENOENT || errno == ENOTDIR
                   ? QRES_OK
                   : fault_system(fault, "cannot list the members");
    }
    while ((name = dir_list_next(&members)) != NULL) {
        struct candidate candidate = {name, revocation, search, UNKNOWN};
        char directory[PATH_SIZE];

        if (!join_path(directory, top, name) || !is_member(directory, name)) {
            continue;
        }
        judge_stored(&candidate, directory);
        for (unsigned i = 0; i < 2 && candidate.verdict == UNKNOWN; i++) {
            join_file_each(i == 0 ? state : hints, judge, &candidate);
        }
        search->matching += candidate.verdict == MATCHING;
        search->unknown += candidate.verdict == UNKNOWN;
        search->foreign += candidate.verdict == FOREIGN;
        search->is_running |=
            candidate.verdict != FOREIGN && is_running(directory);
    }
    dir_list_close(&members);
    return QRES_OK;
}
