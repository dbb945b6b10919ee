/*
 * tombstones.h: pending deletions of a stream.
 *
 * Module: store/series. The deletions of a stream whose rows may still be on
 * the disk. Spec: spec/deletion.md 2.
 */
#ifndef QRES_HOST_TOMBSTONES_H
#define QRES_HOST_TOMBSTONES_H

#include <stdint.h>

#include "store_row.h"

#define TOMBSTONES_PATH    "%s/deletes/%s"
#define DELETION_LOCK_PATH "%s/deletes/.lock"

struct tombstone {
    uint64_t serial;
    uint64_t bound; /* it applies to segments that end at or below this */
    struct ns_range range;
    struct name_table keys; /* empty: all */
};

/* Zeroed, nothing was ever deleted. */
struct tombstones {
    uint64_t serial; /* counts the changes of the file */
    uint64_t floor;  /* logged rows below it are stored or deleted */
    ARRAY(struct tombstone) pending;
    struct fault damage; /* of the file, which then counts as empty */
};

/* Replaces the contents. Damage is not an error. Free them in any case. */
int tombstones_read(struct tombstones *all, const char *state,
                    const char *stream, struct fault *fault);
/* Its step for the payload. Returns 0, QRES_E_DATA or QRES_E_MEMORY. */
int tombstones_parse(struct tombstones *all, struct qres_cell payload);
/* Under the lock of the segments: advances `serial` and stores them durably. */
int tombstones_write(struct tombstones *all, const char *state,
                     const char *stream, struct fault *fault);
/*
 * Under the deletion lock, before rows without a tombstone are deleted: changes
 * the file, so that a backup keeps them. Does nothing once `*is_noted` is set.
 */
int tombstones_note_deletion(const char *state, const char *stream,
                             bool *is_noted, struct fault *fault);
void tombstones_free(struct tombstones *all);

/* A count, and so many texts. Both return as tombstones_parse(). */
int tombstone_names_put(struct qres_buffer *out,
                        const struct name_table *names);
int tombstone_names_take(struct qres_reader *in, struct name_table *names);

#endif
