/*
 * qres/journal.h: a flash journal that keeps its newest record durable.
 *
 * Module: store (layer 2). Spec: spec/store.md 6.
 *
 * A swarm member stores each signed model update before publishing it, hundreds
 * of times per day. A store (qres/store.h) erases on every save and stops at
 * its daily erase limit. A journal instead appends records, and erases only
 * when an area is full: a 4 KB sector holds 25 updates of 8 weights.
 *
 * No function allocates. Threads must not share a journal.
 */
#ifndef QRES_JOURNAL_H
#define QRES_JOURNAL_H

#include "qres/store.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The offset and size of every write are multiples of the unit, in bytes. */
#define QRES_JOURNAL_UNIT 32u
#define QRES_JOURNAL_HEAD 16u /* bytes of a record's header */

/* The bytes of flash that a record of `size` bytes occupies. */
#define QRES_JOURNAL_RECORD(size)                                              \
    ((QRES_JOURNAL_HEAD + (uint32_t)(size) + QRES_JOURNAL_UNIT - 1) /          \
     QRES_JOURNAL_UNIT * QRES_JOURNAL_UNIT)

/* An open journal. It needs no cleanup. The fields are private. */
struct qres_journal {
    struct qres_storage storage;
    uint64_t sequence; /* of the newest record; 0: there is none */
    uint32_t offset;   /* of the newest record */
    uint32_t size;     /* of the newest record, in bytes */
    uint32_t end;      /* next write offset; the area's size if it is full */
    uint32_t erases;   /* since it was opened */
    uint8_t area;      /* of the newest record */
    uint8_t reserved[3];
    uint32_t failed; /* failed appends since then, which may have persisted */
};

/*
 * Opens a journal and finds its newest record.
 *
 *   storage  in  two areas for the journal's exclusive use; copied
 *
 * Returns 0, also for an empty journal; QRES_E_ARG if the area size is not a
 * positive multiple of QRES_JOURNAL_UNIT; or an error of the `read` callback.
 *
 * Reads both areas once. Erase them when provisioning a device: unrelated data
 * in a 128 KB area can make opening about 1,000 times slower.
 */
QRES_MUST_CHECK QRES_API int
qres_journal_open(struct qres_journal *journal,
                  const struct qres_storage *storage);

/*
 * Appends a record of `size` bytes. After a power loss at any point, either
 * this record or the previous one is intact.
 *
 * Returns 0 once the record is durable, an error of the storage, or:
 *
 *   QRES_E_SPACE     the record is empty or does not fit in an area
 *   QRES_E_CHECKSUM  reading it back failed; the next append erases an area
 *
 * On error, qres_journal_last still returns the previous record.
 */
QRES_MUST_CHECK QRES_API int qres_journal_append(struct qres_journal *journal,
                                                 const void *bytes,
                                                 uint32_t size);

/*
 * Copies the newest record to `out`, which has `room` bytes, and sets `*size`.
 *
 * Returns 0, QRES_E_FOUND if the journal is empty, QRES_E_SPACE if `room` is
 * too small, QRES_E_CHECKSUM if the record is corrupt, or an error of the
 * `read` callback.
 */
QRES_MUST_CHECK QRES_API int
qres_journal_last(const struct qres_journal *journal, void *out, uint32_t room,
                  uint32_t *size);

#ifdef __cplusplus
}
#endif

#endif
