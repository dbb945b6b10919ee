/*
 * gene_shelf.h: where `qres gene` finds genes: files, and a store by id.
 *
 * Module: analysis/training.
 */
#ifndef QRES_HOST_GENE_SHELF_H
#define QRES_HOST_GENE_SHELF_H

#include "fault.h"
#include "qres/gene.h"
#include "qres/store.h"
#include "store_folder.h"

#define GENE_HEX_SIZE (2 * QRES_BLAKE3_SIZE + 1)

/* The store of genes of a folder, open. */
struct gene_shelf {
    struct store_folder folder;
    struct qres_storage port;
    struct qres_store store;
    struct qres_gene_storage genes;
    uint8_t *image;
    bool is_open;
};

/* Whether there is a folder: who only looks makes none. */
bool gene_shelf_is_there(const char *store);
int gene_shelf_open(struct gene_shelf *shelf, const char *store,
                    struct fault *fault);
/* Writes what was changed. */
int gene_shelf_commit(struct gene_shelf *shelf, struct fault *fault);
void gene_shelf_close(struct gene_shelf *shelf);

/* The one blob whose id begins with these hex digits, 8 at least. */
int gene_shelf_find(const struct gene_shelf *shelf, const char *prefix,
                    const uint8_t **bytes, uint32_t *size, struct fault *fault);

/* A gene, of a file or, if there is none of that name, of the store. */
struct gene_copy {
    uint8_t *bytes;
    size_t size;
    struct qres_gene gene;
    char id[GENE_HEX_SIZE];
};
int gene_copy_load(struct gene_copy *copy, const char *name, const char *store,
                   struct fault *fault);
void gene_copy_free(struct gene_copy *copy);

const char *gene_kind_name(unsigned kind);

#endif
