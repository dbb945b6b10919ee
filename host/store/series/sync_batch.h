/*
 * sync_batch.h: makes the changes to many files durable with one sync.
 *
 * Module: store/series. It syncs a whole file system, which writes each block
 * of metadata once, but also waits for the unsynced data of other programs.
 */
#ifndef QRES_HOST_SYNC_BATCH_H
#define QRES_HOST_SYNC_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SYNC_BATCH_FILES_MIN 8

struct fault;

struct sync_batch {
    int fd; /* -1: it covers nothing */
    uint64_t device;
};

/*
 * Call it before the first write, so that no error is missed. The batch covers
 * nothing if there are few files, or if the system has no reliable way to sync
 * the file system of `directory`.
 */
struct sync_batch sync_batch_open(const char *directory, size_t file_count);
/* False if the path is missing, or if the caller must sync it separately. */
bool sync_batch_covers(const struct sync_batch *batch, const char *path);
/*
 * Syncs the contents and names of all covered files. After QRES_E_IO, any
 * change since the last commit may be lost and must be made again.
 */
int sync_batch_commit(const struct sync_batch *batch, struct fault *fault);
void sync_batch_close(struct sync_batch *batch);

#endif
