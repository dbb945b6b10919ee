/*
 * backup_target.h: replaces the content of a directory atomically.
 *
 * Module: replica/backup. Spec: spec/backup_format.md 4. Internal to the
 * module.
 */
#ifndef QRES_BACKUP_TARGET_H
#define QRES_BACKUP_TARGET_H

#include <sys/stat.h>

#include "backup.h"
#include "backup_list.h"
#include "input.h"

#define BACKUP_META_PATH(root, name)                                           \
    STATE_PATH("%s/" BACKUP_META "/%s", root, name)
#define BACKUP_STAGED_PATH(root, number)                                       \
    STATE_PATH("%s/" BACKUP_META "/new/%llu", root,                            \
               (unsigned long long)(number))

#define BACKUP_UNSYNCED_MAX 256

struct backup_target {
    const char *root;
    struct stat facts; /* of the root, whose owner gets all files */
    int lock;          /* negative if not held */
    uint64_t staged_count;
    /* Files that are synced together share a commit of the disk's journal. */
    int unsynced[BACKUP_UNSYNCED_MAX];
    size_t unsynced_count;
    size_t unsynced_max; /* descriptors that the caller can spare */
};

/* Records the failure in errno. */
int backup_fail(struct fault *fault, const char *path, const char *action);
/* Whether the backup has that file of its own; "" asks if it is a backup. */
bool backup_has(const char *root, const char *name);
/* Whether a directory is missing, or has nothing but an uncommitted backup. */
bool backup_is_vacant(const char *root);
/* Fails unless a backup has been committed. */
int backup_require_list(const char *root, struct fault *fault);
/* Hashes the first `input->size` bytes. */
int backup_digest(const struct input *input, uint64_t *digest,
                  struct fault *fault);

/* Creates and locks it, and completes a commit. Close it in any case. */
int backup_target_open(struct backup_target *target, const char *root,
                       struct fault *fault);
/* Copies the first `input->size` bytes, and sets `digest` and `staged`. */
int backup_target_stage(struct backup_target *target, const struct input *input,
                        struct backup_file *file, struct fault *fault);
int backup_target_commit(struct backup_target *target,
                         const struct backup_list *list, struct fault *fault);
/* Discards staged files that were not committed. */
void backup_target_close(struct backup_target *target);
/* Gives a file to the target's owner, if the user and file system can. */
void backup_target_give(const struct backup_target *target, const char *path);

#endif
