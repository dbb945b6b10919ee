/*
 * member_disk.h: the state and certificates in a member's directory.
 *
 * Module: swarm/member. Requires libsodium.
 */
#ifndef QRES_HOST_MEMBER_DISK_H
#define QRES_HOST_MEMBER_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include "qres/journal.h"
#include "qres/link.h"
#include "store_folder.h"

struct certificate_file;
struct member;
struct member_past;

/* ==== Member disk (member_disk.c) ========================================= */

/*
 * What a node has to know after its next start, in a folder. Spec:
 * spec/store.md 3 and 6.
 */

struct qres_training;

struct member_disk {
    uint64_t saves; /* the clock of the stores, so that none defers a save */
    struct store_folder spoken_files;
    struct store_folder mind_files;
    struct store_folder window_files;
    struct store_folder others_files;
    struct store_folder model_files;
    struct qres_journal spoken;
    struct qres_store mind;
    struct qres_store window;
    struct qres_store others;
    struct qres_store model; /* opened by member_disk_open_model() */
    uint8_t *model_bytes; /* like `bytes`, with the size of a slot of `model` */
    uint8_t *bytes;       /* of member_disk_past(), and to be saved */
    uint32_t mind_size;
    uint32_t window_size;
    uint32_t others_size;
    uint32_t model_size; /* taken and not saved yet */
    bool has_model_store;
};

/*
 * Opens or makes a folder, which no other process may have. What is damaged is
 * as if it had never been: peers give the window back, and what was said last
 * is not needed to be silent for two rounds.
 */
int member_disk_open(struct member_disk *disk, const char *folder,
                     struct fault *fault);
/* Adds the store for the global model of a vector swarm. */
int member_disk_open_model(struct member_disk *disk, const char *folder,
                           const struct qres_training *training,
                           struct fault *fault);
/* Returns the largest file of that store. */
uint32_t member_disk_slot_size(const struct qres_training *training);
void member_disk_close(struct member_disk *disk);

/* What was kept; valid until something else is. */
void member_disk_past(struct member_disk *disk, struct member_past *past);

/* The slot that was signed last is safe when this returns 0. */
QRES_MUST_CHECK int member_disk_speak(struct member_disk *disk,
                                      const uint8_t *bytes, uint32_t size);

/* Takes what a member holds, to be saved by another thread. */
void member_disk_take(struct member_disk *disk, const struct member *member);
QRES_MUST_CHECK int member_disk_save(struct member_disk *disk);

/* The same for a new global model of a vector swarm, if there is one. */
void member_disk_take_model(struct member_disk *disk, struct member *member);
QRES_MUST_CHECK int member_disk_save_model(struct member_disk *disk);

/* ==== Member renewals (member_renewals.c) ================================= */

/*
 * Renewed certificates and bans in a member's directory. Spec:
 * spec/certificates.md 3 and 5.
 */

/* Results as for certificate_file_read(). */
QRES_MUST_CHECK int member_renewals_read(const char *directory,
                                         struct certificate_file *file);
/*
 * Adds verified certificates to those that are stored. What root creates gets
 * the owner of the directory.
 */
QRES_MUST_CHECK int member_renewals_store(const char *directory,
                                          const struct certificate_file *added,
                                          struct fault *fault);

/* Reads what member_certificate_store() wrote. */
QRES_MUST_CHECK int member_certificate_read(const char *directory,
                                            struct certificate_file *file);
/* Stores the certificate of the join file, for an authority that lacks it. */
QRES_MUST_CHECK int
member_certificate_store(const char *directory,
                         const struct qres_certificate *certificate,
                         struct fault *fault);

/* Records durably that a serial has equivocated. */
QRES_MUST_CHECK int member_ban_store(const char *directory, uint64_t serial,
                                     struct fault *fault);
/* True if a ban is recorded for this serial. */
bool member_is_banned(const char *directory, uint64_t serial);
/* True if one is recorded for an earlier certificate of the same node. */
bool member_is_banned_before(const char *directory, uint64_t serial);

/* ==== Member search (member_search.c) ===================================== */

/*
 * Finds the members that a revocation applies to. Spec: spec/link.md 10. A
 * member's directory is STATE/swarm/ID-SERIAL, where ID is the start of its
 * swarm's identifier. Its file `policy` holds the signed policy, and with it
 * the authority's key.
 */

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
