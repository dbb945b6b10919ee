/*
 * forward_receipts.c: how far a receiver has stored the rows of its senders.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 4.
 */
#include "replica_forward_private.h"

#include <stdlib.h>
#include <unistd.h>

#include "qres/bits.h"
#include "qres/hash.h"

#define RECEIPTS_PATH   "%s/forward/receipts"
#define RECEIPT_SIZE    sizeof(struct forward_receipt)
#define PRUNE_COUNT_MIN (FORWARD_RECEIPTS_KEPT + FORWARD_RECEIPTS_KEPT / 4)

enum { AT_POSITION = 16, AT_MINUTE = 24, AT_CHECKSUM = 28 };

static const uint8_t magic[] = {'Q', 'R', 'E', 'S', 'R', 'C', 'P', 1};

struct forward_receipt forward_receipt_of(const struct forward_request *batch,
                                          int64_t now_s) {
    struct forward_receipt receipt = {{0}};
    struct qres_blake3 hash;
    uint8_t epoch[8];

    qres_store64(epoch, batch->epoch);
    qres_blake3_init(&hash);
    qres_blake3_push(&hash, epoch, sizeof epoch);
    qres_blake3_push(&hash, batch->site, strlen(batch->site));
    qres_blake3_pull(&hash, 0, receipt.bytes, AT_POSITION);
    qres_store64(receipt.bytes + AT_POSITION, batch->end);
    qres_store32(receipt.bytes + AT_MINUTE, (uint32_t)(now_s / 60));
    qres_store32(receipt.bytes + AT_CHECKSUM,
                 qres_crc32c(0, receipt.bytes, AT_CHECKSUM));
    return receipt;
}

/* ---- the table ---------------------------------------------------------- */

static uint8_t *find(const struct forward_receipts *receipts,
                     const uint8_t *receipt) {
    uint32_t number = name_table_find(&receipts->identifiers,
                                      (struct qres_cell){receipt, AT_POSITION});

    return number == NAME_NONE ? NULL
                               : receipts->list.data + number * RECEIPT_SIZE;
}

uint64_t forward_receipts_position(const struct forward_receipts *receipts,
                                   const struct forward_receipt *receipt) {
    const uint8_t *known = find(receipts, receipt->bytes);

    return known == NULL ? 0 : qres_load64(known + AT_POSITION);
}

static int append(struct forward_receipts *receipts, const uint8_t *receipt) {
    if (qres_buffer_put(&receipts->list, receipt, RECEIPT_SIZE) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (name_table_add(&receipts->identifiers,
                       (struct qres_cell){receipt, AT_POSITION}) == NAME_NONE) {
        receipts->list.size -= RECEIPT_SIZE;
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

static int compare_latest_first(const void *left, const void *right) {
    uint32_t a = qres_load32((const uint8_t *)left + AT_MINUTE);
    uint32_t b = qres_load32((const uint8_t *)right + AT_MINUTE);

    return (a < b) - (a > b);
}

static int prune(struct forward_receipts *receipts) {
    struct forward_receipts kept = {0};
    struct qres_buffer sorted = {0};
    int result =
        qres_buffer_put(&sorted, receipts->list.data, receipts->list.size);

    if (result != QRES_OK) {
        return result;
    }
    qsort(sorted.data, sorted.size / RECEIPT_SIZE, RECEIPT_SIZE,
          compare_latest_first);
    for (size_t i = 0; i < FORWARD_RECEIPTS_KEPT && result == QRES_OK; i++) {
        result = append(&kept, sorted.data + i * RECEIPT_SIZE);
    }
    qres_buffer_free(&sorted);
    forward_receipts_free(result == QRES_OK ? receipts : &kept);
    if (result == QRES_OK) {
        *receipts = kept;
    }
    return result;
}

int forward_receipts_add(struct forward_receipts *receipts,
                         struct qres_cell bytes) {
    for (size_t at = 0; at + RECEIPT_SIZE <= bytes.size; at += RECEIPT_SIZE) {
        const uint8_t *receipt = bytes.text + at;
        uint8_t *known = find(receipts, receipt);

        if (qres_load32(receipt + AT_CHECKSUM) !=
            qres_crc32c(0, receipt, AT_CHECKSUM)) {
            continue;
        }
        if (known != NULL) {
            if (qres_load64(known + AT_POSITION) <
                qres_load64(receipt + AT_POSITION)) {
                memcpy(known, receipt, RECEIPT_SIZE);
            }
        } else if ((receipts->identifiers.count >= PRUNE_COUNT_MIN &&
                    prune(receipts) != QRES_OK) ||
                   append(receipts, receipt) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

void forward_receipts_free(struct forward_receipts *receipts) {
    name_table_free(&receipts->identifiers);
    qres_buffer_free(&receipts->list);
}

/* ---- storage ------------------------------------------------------------ */

/* A damaged header is ignored: it must not block checkpoints. */
static int add_file(struct forward_receipts *receipts, const char *path,
                    struct fault *fault) {
    const size_t version_at = sizeof magic - 1;
    struct qres_buffer file = {0};
    int result = state_file_read(path, &file, fault);

    if (result == QRES_OK && file.size >= sizeof magic) {
        const struct qres_cell rest = {file.data + sizeof magic,
                                       file.size - sizeof magic};

        result =
            memcmp(file.data, magic, version_at) == 0 &&
                    file.data[version_at] > magic[version_at]
                ? fault_set(fault, QRES_E_VERSION,
                            "a newer release wrote %.120s; upgrade QRES", path)
                : forward_receipts_add(receipts, rest);
    }
    qres_buffer_free(&file);
    return fault_code(fault, result);
}

int forward_receipts_load(struct forward_receipts *receipts, const char *state,
                          struct fault *fault) {
    struct series_log log;
    const char *path = STATE_PATH(RECEIPTS_PATH, state);
    int result = series_log_read(&log, state, NULL, fault);

    for (size_t i = 0; i < log.streams.count && result == QRES_OK; i++) {
        struct qres_cell notes = qres_buffer_view(&log.streams.items[i].notes);

        result = fault_code(fault, forward_receipts_add(receipts, notes));
    }
    series_log_free(&log);
    return result == QRES_OK ? add_file(receipts, path, fault) : result;
}

int forward_receipts_save(struct forward_receipts *receipts, const char *state,
                          struct fault *fault) {
    const char *path = STATE_PATH(RECEIPTS_PATH, state);
    struct qres_buffer file = {0};
    int result;
    int lock;

    if (receipts->list.size == 0) {
        return QRES_OK;
    }
    lock = state_file_lock(STATE_PATH("%s.lock", path), NULL, fault);
    if (lock < 0) {
        return lock;
    }
    result = add_file(receipts, path, fault);
    if (result == QRES_OK) {
        result = qres_buffer_put(&file, magic, sizeof magic) == QRES_OK &&
                         qres_buffer_put(&file, receipts->list.data,
                                         receipts->list.size) == QRES_OK
                     ? state_file_write(path, 0, qres_buffer_view(&file), fault)
                     : fault_code(fault, QRES_E_MEMORY);
    }
    qres_buffer_free(&file);
    (void)close(lock);
    return result;
}
