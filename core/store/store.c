/*
 * store.c: two slots, of which one is whole at any time.
 *
 * Room: store. Spec: spec/store.md.
 *
 * A record goes to the slot that does not hold the newest one, and its head
 * with number and checksum last. Power may fail at any byte: then that slot is
 * no record, and the other one still is.
 */
#include "qres/store.h"

#include "qres/hash.h"

#include <string.h>

#define MAGIC            0x53535251u /* "QRSS" */
#define ERASES_DEFAULT   96
#define INTERVAL_DEFAULT 5000000u
#define SECOND_US        1000000u

/* Bytes of stack for reading back. On a host, each piece is a system call. */
#define PIECE_SIZE (SIZE_MAX > UINT32_MAX ? 4096u : 64u)

/* Where the fields of a head stand. */
enum {
    AT_MAGIC = 0,
    AT_VERSION = 4,
    AT_SEQUENCE = 8,
    AT_SIZE = 16,
    AT_CHECKSUM = 20,
    AT_CREDIT = 24,
    AT_CRC = 28
};

/*
 * Index in store->reserved. 1: the last save failed after its head may have
 * been written, so the other slot can be the newest at the next start.
 */
enum { RESERVED_IN_DOUBT = 0 };

/* What a slot holds. */
enum state { SLOT_BLANK, SLOT_DAMAGED, SLOT_WHOLE };

struct head {
    uint64_t sequence;
    uint32_t size;
    uint32_t checksum;
    uint32_t credit_s;
};

/* ---- heads -------------------------------------------------------------- */

static void pack_head(const struct head *head, uint8_t *bytes) {
    QRES_ASSERT(head->sequence != 0);
    memset(bytes, 0, QRES_STORE_HEAD_SIZE);
    qres_store32(bytes + AT_MAGIC, MAGIC);
    bytes[AT_VERSION] = QRES_STORE_VERSION;
    qres_store64(bytes + AT_SEQUENCE, head->sequence);
    qres_store32(bytes + AT_SIZE, head->size);
    qres_store32(bytes + AT_CHECKSUM, head->checksum);
    qres_store32(bytes + AT_CREDIT, head->credit_s);
    qres_store32(bytes + AT_CRC, qres_crc32c(0, bytes, AT_CRC));
}

/* Erased flash reads as ones, a hole in a file as zeros. */
static int is_blank(const uint8_t *bytes) {
    uint8_t ones = 0xff;
    uint8_t zeros = 0;

    for (unsigned i = 0; i < QRES_STORE_HEAD_SIZE; i++) {
        ones &= bytes[i];
        zeros |= bytes[i];
    }
    return ones == 0xff || zeros == 0;
}

static int unpack_head(const uint8_t *bytes, uint32_t slot_size,
                       struct head *head, enum state *state) {
    *state = is_blank(bytes) ? SLOT_BLANK : SLOT_DAMAGED;
    if (qres_load32(bytes + AT_MAGIC) != MAGIC ||
        qres_load32(bytes + AT_CRC) != qres_crc32c(0, bytes, AT_CRC)) {
        return QRES_OK;
    }
    if (bytes[AT_VERSION] != QRES_STORE_VERSION ||
        (bytes[5] | bytes[6] | bytes[7]) != 0) {
        return QRES_E_VERSION;
    }
    head->sequence = qres_load64(bytes + AT_SEQUENCE);
    head->size = qres_load32(bytes + AT_SIZE);
    head->checksum = qres_load32(bytes + AT_CHECKSUM);
    head->credit_s = qres_load32(bytes + AT_CREDIT);
    if (head->sequence != 0 && head->sequence != UINT64_MAX &&
        head->size <= slot_size - QRES_STORE_HEAD_SIZE) {
        *state = SLOT_WHOLE;
    }
    return QRES_OK;
}

/* ---- bodies ------------------------------------------------------------- */

/*
 * The checksum of a body as the slot has it; with `bytes`, *same says whether
 * it is these.
 */
static int check_body(const struct qres_storage *storage, unsigned slot,
                      uint32_t size, const uint8_t *bytes, uint32_t *checksum,
                      int *same) {
    uint8_t piece[PIECE_SIZE];

    *checksum = 0;
    *same = 1;
    for (uint32_t at = 0; at < size; at += PIECE_SIZE) {
        uint32_t part = size - at < PIECE_SIZE ? size - at : PIECE_SIZE;
        int error = storage->read(storage->context, slot,
                                  QRES_STORE_HEAD_SIZE + at, piece, part);

        if (error != QRES_OK) {
            return error;
        }
        *checksum = qres_crc32c(*checksum, piece, part);
        *same &= bytes != NULL && memcmp(piece, bytes + at, part) == 0;
    }
    return QRES_OK;
}

static int look_at_slot(const struct qres_storage *storage, unsigned slot,
                        struct head *head, enum state *state) {
    uint8_t bytes[QRES_STORE_HEAD_SIZE];
    uint32_t checksum;
    int same;
    int error =
        storage->read(storage->context, slot, 0, bytes, QRES_STORE_HEAD_SIZE);

    if (error == QRES_OK) {
        error = unpack_head(bytes, storage->slot_size, head, state);
    } else if (error == QRES_E_END) {
        *state = SLOT_BLANK;
        return QRES_OK;
    }
    if (error != QRES_OK || *state != SLOT_WHOLE) {
        return error;
    }
    error = check_body(storage, slot, head->size, NULL, &checksum, &same);
    if (error == QRES_E_END || checksum != head->checksum) {
        *state = SLOT_DAMAGED;
    }
    return error == QRES_E_END ? QRES_OK : error;
}

/* ---- the budget --------------------------------------------------------- */

static uint64_t since(uint64_t now_us, uint64_t then_us) {
    return now_us > then_us ? now_us - then_us : 0;
}

static uint32_t erases_per_day(const struct qres_store *store) {
    return store->config.erases_per_day != 0 ? store->config.erases_per_day
                                             : ERASES_DEFAULT;
}

/*
 * A third of the day's erases may come at once, the others are earned over
 * the day: so no 24 hours have more than all of them.
 */
static uint64_t erases_at_once(const struct qres_store *store) {
    uint32_t erases = erases_per_day(store);

    return erases < 3 ? 1 : erases / 3;
}

/* What an erase costs, in time. */
static uint64_t price_us(const struct qres_store *store) {
    uint32_t erases = erases_per_day(store);
    uint64_t earned = erases < 3 ? 1 : erases - erases / 3;

    return erases == QRES_STORE_UNLIMITED ? 0 : QRES_STORE_DAY_US / earned;
}

static void earn(struct qres_store *store, uint64_t now_us) {
    /* Below 2^32 * 2^37 / 2^32: no overflow. */
    uint64_t most_us = erases_at_once(store) * price_us(store);
    uint64_t gain_us = since(now_us, store->counted_us);

    store->credit_us =
        gain_us >= most_us || store->credit_us >= most_us - gain_us
            ? most_us
            : store->credit_us + gain_us;
    store->counted_us = now_us;
    QRES_ASSERT(store->credit_us <= most_us);
}

static void spend(struct qres_store *store) {
    uint64_t price = price_us(store);

    store->credit_us -= price < store->credit_us ? price : store->credit_us;
}

static uint64_t interval_us(const struct qres_store *store) {
    return store->config.interval_us != 0 ? store->config.interval_us
                                          : INTERVAL_DEFAULT;
}

/* ---- doors -------------------------------------------------------------- */

static void begin(struct qres_store *store, const struct head *heads,
                  const enum state *states, uint64_t now_us) {
    unsigned other;

    store->tried_us = now_us;
    store->counted_us = now_us;
    store->damaged =
        states[0] == SLOT_DAMAGED || states[1] == SLOT_DAMAGED ? 1 : 0;
    if (states[0] != SLOT_WHOLE && states[1] != SLOT_WHOLE) {
        store->slot = 1; /* so that the first save goes to slot 0 */
        store->credit_us = erases_at_once(store) * price_us(store);
        return;
    }
    store->slot =
        states[0] != SLOT_WHOLE || (states[1] == SLOT_WHOLE &&
                                    heads[1].sequence > heads[0].sequence)
            ? 1
            : 0;
    QRES_ASSERT(store->slot < QRES_STORE_SLOTS);
    other = 1u - store->slot;
    store->sequence = heads[store->slot].sequence;
    store->size = heads[store->slot].size;
    store->checksum = heads[store->slot].checksum;
    store->credit_us = (uint64_t)heads[store->slot].credit_s * SECOND_US;
    if (states[other] == SLOT_DAMAGED) {
        spend(store); /* on a save that was cut, of which no head tells */
    }
}

int qres_store_open(struct qres_store *store,
                    const struct qres_storage *storage,
                    const struct qres_store_config *config, uint64_t now_us) {
    struct head heads[QRES_STORE_SLOTS] = {{0}};
    enum state states[QRES_STORE_SLOTS];

    if (storage->slot_size <= QRES_STORE_HEAD_SIZE) {
        return QRES_E_ARG;
    }
    for (unsigned i = 0; i < QRES_STORE_SLOTS; i++) {
        int error = look_at_slot(storage, i, &heads[i], &states[i]);

        if (error != QRES_OK) {
            return error;
        }
    }
    memset(store, 0, sizeof *store);
    store->storage = *storage;
    if (config != NULL) {
        store->config = *config;
    }
    begin(store, heads, states, now_us);
    return QRES_OK;
}

int qres_store_load(const struct qres_store *store, void *out, uint32_t room,
                    uint32_t *size) {
    const struct qres_storage *storage = &store->storage;
    int error;

    if (store->sequence == 0) {
        return store->damaged ? QRES_E_CHECKSUM : QRES_E_FOUND;
    }
    if (room < store->size) {
        return QRES_E_SPACE;
    }
    error = storage->read(storage->context, store->slot, QRES_STORE_HEAD_SIZE,
                          out, store->size);
    if (error != QRES_OK) {
        return error;
    }
    if (qres_crc32c(0, out, store->size) != store->checksum) {
        return QRES_E_CHECKSUM;
    }
    *size = store->size;
    return QRES_OK;
}

/* Whether the newest save is these bytes. */
static int is_unchanged(const struct qres_store *store, const void *bytes,
                        uint32_t size, uint32_t checksum, int *same) {
    uint32_t found;

    *same = 0;
    if (store->sequence == 0 || store->size != size ||
        store->checksum != checksum ||
        store->reserved[RESERVED_IN_DOUBT] != 0) {
        return QRES_OK;
    }
    return check_body(&store->storage, store->slot, size, bytes, &found, same);
}

/* The body, and that the slot has kept it. */
static int write_body(const struct qres_storage *storage, unsigned slot,
                      const void *bytes, uint32_t size) {
    uint32_t checksum;
    int same;
    int error = storage->erase(storage->context, slot);

    if (error == QRES_OK) {
        error = storage->sync(storage->context, slot);
    }
    if (error == QRES_OK && size != 0) {
        error = storage->write(storage->context, slot, QRES_STORE_HEAD_SIZE,
                               bytes, size);
    }
    if (error == QRES_OK) {
        error = storage->sync(storage->context, slot);
    }
    if (error == QRES_OK) {
        error = check_body(storage, slot, size, bytes, &checksum, &same);
    }
    return error != QRES_OK ? error : same ? QRES_OK : QRES_E_CHECKSUM;
}

/* The flip: this head makes the slot the newest. */
static int write_head(const struct qres_storage *storage, unsigned slot,
                      const struct head *head) {
    uint8_t bytes[QRES_STORE_HEAD_SIZE];
    uint8_t back[QRES_STORE_HEAD_SIZE];
    int error;

    pack_head(head, bytes);
    error = storage->write(storage->context, slot, 0, bytes, sizeof bytes);
    if (error == QRES_OK) {
        error = storage->sync(storage->context, slot);
    }
    if (error == QRES_OK) {
        error = storage->read(storage->context, slot, 0, back, sizeof back);
    }
    if (error != QRES_OK) {
        return error;
    }
    return memcmp(bytes, back, sizeof bytes) == 0 ? QRES_OK : QRES_E_CHECKSUM;
}

static int write_slot(struct qres_store *store, const void *bytes,
                      struct head *head) {
    unsigned slot = 1u - store->slot;
    int error;

    QRES_ASSERT(slot <= 1 && head->sequence == store->sequence + 1);
    store->damaged = 1;
    error = write_body(&store->storage, slot, bytes, head->size);
    if (error == QRES_OK) {
        store->reserved[RESERVED_IN_DOUBT] = 1;
        error = write_head(&store->storage, slot, head);
    }
    if (error != QRES_OK) {
        return error;
    }
    store->damaged = 0;
    store->reserved[RESERVED_IN_DOUBT] = 0;
    store->slot = (uint8_t)slot;
    store->sequence = head->sequence;
    store->size = head->size;
    store->checksum = head->checksum;
    return QRES_OK;
}

int qres_store_save(struct qres_store *store, uint64_t now_us,
                    const void *bytes, uint32_t size, enum qres_save *outcome) {
    struct head head = {.sequence = store->sequence + 1, .size = size};
    int same;
    int error;

    if (size > store->storage.slot_size - QRES_STORE_HEAD_SIZE) {
        return QRES_E_SPACE;
    }
    if (head.sequence == UINT64_MAX) {
        return QRES_E_LIMIT;
    }
    head.checksum = qres_crc32c(0, bytes, size);
    error = is_unchanged(store, bytes, size, head.checksum, &same);
    if (error != QRES_OK) {
        return error;
    }
    earn(store, now_us);
    *outcome = same ? QRES_SAVE_UNCHANGED
               : since(now_us, store->tried_us) < interval_us(store)
                   ? QRES_SAVE_EARLY
               : store->credit_us < price_us(store) ? QRES_SAVE_SPENT
                                                    : QRES_SAVE_WRITTEN;
    if (*outcome != QRES_SAVE_WRITTEN) {
        return QRES_OK;
    }
    store->tried_us = now_us;
    spend(store);
    head.credit_s = (uint32_t)(store->credit_us / SECOND_US);
    return write_slot(store, bytes, &head);
}
