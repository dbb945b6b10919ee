/*
 * member_disk.h: what a node has to know after its next start, in a folder.
 *
 * Module: swarm/member. Spec: spec/store.md 3 and 6.
 */
#ifndef MEMBER_DISK_H
#define MEMBER_DISK_H

#include "fault.h"
#include "host_member.h"
#include "qres/journal.h"
#include "store_folder.h"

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
    uint8_t *bytes;          /* of member_disk_past(), and to be saved */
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
                           struct fault *fault);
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

#endif
