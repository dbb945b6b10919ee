/*
 * qres/store.h: the model store, which keeps learned state across power loss.
 *
 * Module: store (layer 2). Spec: spec/store.md.
 *
 * A store occupies two slots in flash or on disk. A save uses the slot that is
 * not the newest: it erases the slot, writes and syncs the body, and reads it
 * back. Only then does it write and sync the header, which makes that slot the
 * newest. After power loss at any moment, the last save or the one before it is
 * intact.
 *
 * No function allocates. Threads must not share a store.
 */
#ifndef QRES_STORE_H
#define QRES_STORE_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_STORE_VERSION   1   /* the fifth byte of a slot */
#define QRES_STORE_SLOTS     2   /* per store */
#define QRES_STORE_HEAD_SIZE 32u /* bytes of a slot's header */

/*
 * The platform's storage callbacks. Each receives `context` and returns 0 or an
 * error such as QRES_E_IO, which the store passes to its caller.
 *
 *   read   reads `size` bytes at `offset`; QRES_E_END if the slot is shorter
 *   write  writes bytes that have not been written since the last erase
 *   sync   returns once all writes and erasures are durable
 *   erase  erases the whole slot; its contents may then be anything
 */
struct qres_storage {
    int (*read)(void *context, unsigned slot, uint32_t offset, void *out,
                uint32_t size);
    int (*write)(void *context, unsigned slot, uint32_t offset,
                 const void *bytes, uint32_t size);
    int (*sync)(void *context, unsigned slot);
    int (*erase)(void *context, unsigned slot);
    void *context;
    uint32_t slot_size; /* bytes, more than QRES_STORE_HEAD_SIZE */
};

#define QRES_STORE_DAY_US    UINT64_C(86400000000) /* one day */
#define QRES_STORE_UNLIMITED UINT32_MAX            /* for `erases_per_day` */

/* Limits on flash wear. Zero selects the default. */
struct qres_store_config {
    uint32_t erases_per_day; /* 0: 96; more wears out the flash */
    uint32_t interval_us;    /* minimum time between saves; 0: 5 s */
};

/*
 * An open store. The library maintains the fields. Do not use a byte copy as a
 * second store.
 */
struct qres_store {
    struct qres_storage storage;
    struct qres_store_config config;
    uint64_t sequence;   /* of the newest save; 0: there is none */
    uint64_t tried_us;   /* when a save was last tried, or the store opened */
    uint64_t credit_us;  /* erase budget: spec/store.md 2 */
    uint64_t counted_us; /* when the budget was last updated */
    uint32_t size;       /* bytes of the newest save */
    uint32_t checksum;   /* CRC-32C of those bytes */
    uint8_t slot;        /* of the newest save */
    uint8_t damaged;     /* 1: the other slot, or both, have no intact save */
    uint8_t reserved[6];
};

/*
 * Opens a store and finds its newest save. Reads both slots once, 64 bytes at a
 * time (spec/store.md 2).
 *
 *   storage  in  copied; its context must outlive the store
 *   config   in  copied; NULL selects the defaults
 *   now_us   in  any monotonic clock
 *
 * Returns 0, even if the store is empty; QRES_E_ARG if slot_size is too small;
 * QRES_E_VERSION if a newer version wrote it; or the error of `read`. On error
 * `store` is unchanged.
 */
QRES_MUST_CHECK QRES_API int
qres_store_open(struct qres_store *store, const struct qres_storage *storage,
                const struct qres_store_config *config, uint64_t now_us);

/*
 * Reads the newest save.
 *
 *   out   out  [room]  receives store->size bytes
 *   size  out  that size; unchanged on error
 *
 * Returns 0, the error of `read`, or:
 *
 *   QRES_E_FOUND     nothing was ever saved
 *   QRES_E_CHECKSUM  no save is intact, or the newest was corrupted after the
 *                    store was opened; in that case, open it again
 *   QRES_E_SPACE     `room` is too small
 */
QRES_MUST_CHECK QRES_API int qres_store_load(const struct qres_store *store,
                                             void *out, uint32_t room,
                                             uint32_t *size);

/* The outcome of qres_store_save. */
enum qres_save {
    QRES_SAVE_WRITTEN,   /* the data is now the newest save */
    QRES_SAVE_UNCHANGED, /* the data equals the newest save */
    QRES_SAVE_EARLY,     /* too soon after the previous save; retry later */
    QRES_SAVE_SPENT      /* the daily erase budget is spent; retry later */
};

/*
 * Saves `size` bytes if they differ from the newest save and the wear limits
 * allow it, and sets `*outcome`. `now_us` is as for qres_store_open.
 *
 * Returns 0, the error of a callback, or:
 *
 *   QRES_E_SPACE     the data does not fit in a slot
 *   QRES_E_LIMIT     2^64 - 2 saves have been made
 *   QRES_E_CHECKSUM  the data read back differs from the data written
 *
 * On error the previous save remains the newest.
 */
QRES_MUST_CHECK QRES_API int qres_store_save(struct qres_store *store,
                                             uint64_t now_us, const void *bytes,
                                             uint32_t size,
                                             enum qres_save *outcome);

/* ---- named blobs -------------------------------------------------------- */

/* An id is the hash of a gene, or a name padded with zeros. */
#define QRES_GENE_ID_SIZE     32u
#define QRES_GENE_ENTRY_EXTRA 36u /* bytes of overhead per blob */

/*
 * A set of blobs with ids (published as GeneStorage). They are committed
 * together, so they are consistent after power loss. The caller's memory holds
 * them as one image, sorted by id.
 */
struct qres_gene_storage {
    struct qres_store *store;
    uint8_t *image; /* [room] */
    uint32_t size;  /* bytes in use */
    uint32_t room;
};

/*
 * Loads the newest save into `image`, a buffer of `room` bytes, or starts empty
 * if there is none. `store` and `image` must outlive `genes`.
 *
 * Returns 0, QRES_E_DATA if the save is not an image, or an error of
 * qres_store_load other than QRES_E_FOUND.
 */
QRES_MUST_CHECK QRES_API int
qres_gene_storage_open(struct qres_gene_storage *genes,
                       struct qres_store *store, void *image, uint32_t room);

/*
 * Copies a blob of `size` bytes into the image, replacing any with the same id.
 * It is not durable until committed. Returns 0, or QRES_E_SPACE, with the image
 * unchanged, if it does not fit.
 */
QRES_MUST_CHECK QRES_API int
qres_gene_storage_save(struct qres_gene_storage *genes,
                       const uint8_t id[QRES_GENE_ID_SIZE], const void *bytes,
                       uint32_t size);

/*
 * Points `*bytes` at a blob and sets `*size`. The pointer is valid until the
 * next save or erase. Returns 0, or QRES_E_FOUND if the id is unknown.
 */
QRES_MUST_CHECK QRES_API int
qres_gene_storage_load(const struct qres_gene_storage *genes,
                       const uint8_t id[QRES_GENE_ID_SIZE],
                       const uint8_t **bytes, uint32_t *size);

/*
 * Gets the id and size of blob `index`, in order of id. Returns 0, or
 * QRES_E_FOUND if `index` is out of range.
 */
QRES_MUST_CHECK QRES_API int
qres_gene_storage_list(const struct qres_gene_storage *genes, uint32_t index,
                       uint8_t id[QRES_GENE_ID_SIZE], uint32_t *size);

/* Removes a blob from the image. Returns 0, or QRES_E_FOUND if it is absent. */
QRES_MUST_CHECK QRES_API int
qres_gene_storage_erase(struct qres_gene_storage *genes,
                        const uint8_t id[QRES_GENE_ID_SIZE]);

/* Saves the image with qres_store_save, and returns its result. */
QRES_MUST_CHECK QRES_API int
qres_gene_storage_commit(struct qres_gene_storage *genes, uint64_t now_us,
                         enum qres_save *outcome);

#ifdef __cplusplus
}
#endif

#endif
