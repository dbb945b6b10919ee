/*
 * forward_receipts.h: how far a receiver has stored the rows of its senders.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 4. A receipt is logged in
 * the same record as its rows, and a checkpoint moves it to a file.
 */
#ifndef QRES_FORWARD_RECEIPTS_H
#define QRES_FORWARD_RECEIPTS_H

#include "forward_message.h"

#define FORWARD_RECEIPTS_KEPT 65536

/* As it is stored. */
struct forward_receipt {
    uint8_t bytes[32];
};

/* Zeroed is empty. */
struct forward_receipts {
    struct name_table identifiers;
    struct qres_buffer list; /* struct forward_receipt, numbered like them */
};

/* The receipt that applies once this batch is stored. */
struct forward_receipt forward_receipt_of(const struct forward_request *batch,
                                          int64_t now_s);
/* The known position of the same site and epoch, or 0. */
uint64_t forward_receipts_position(const struct forward_receipts *receipts,
                                   const struct forward_receipt *receipt);
/*
 * Merges consecutive receipts into the table, and skips damaged ones. Returns
 * 0, or QRES_E_MEMORY, but not for an identifier that is already there.
 */
int forward_receipts_add(struct forward_receipts *receipts,
                         struct qres_cell bytes);
/* Adds those of the logs and the file. */
int forward_receipts_load(struct forward_receipts *receipts, const char *state,
                          struct fault *fault);
/* Durably merges them with those of the file. Their rows must be durable. */
int forward_receipts_save(struct forward_receipts *receipts, const char *state,
                          struct fault *fault);
void forward_receipts_free(struct forward_receipts *receipts);

#endif
