/*
 * store_folder.h: stores genes (exchangeable models) and reputations.
 *
 * Module: analysis/training.
 */
#ifndef QRES_HOST_STORE_FOLDER_H
#define QRES_HOST_STORE_FOLDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/reputation.h"
#include "qres/store.h"

struct fault;

/* ==== Store directory (store_folder.c) ==================================== */

/* A store of core/store as two files of a folder. Spec: spec/store.md 3. */

#define STORE_FOLDER_DEFAULT  "swarms_memory"
#define STORE_FOLDER_SLOT_MAX (32u << 20)
#define STORE_FOLDER_CLOSED                                                    \
    {                                                                          \
        .slots = { -1, -1 }                                                    \
    }

struct store_folder {
    char *path;
    int slots[QRES_STORE_SLOTS];
    bool has_unsynced[QRES_STORE_SLOTS];
    uint32_t unsynced_from[QRES_STORE_SLOTS]; /* lowest such offset */
    /* Set after opening: only the first sync includes the directory. */
    bool syncs_names_once;
    bool has_synced_names;
};

/*
 * Opens or makes <path>/<name>.0 and .1 and gives the port to them; only its
 * owner may read them. One process at a time has them.
 *
 *   path  in  NULL: STORE_FOLDER_DEFAULT, made if it is not there
 *   name  in  letters, digits, '-', '_', and '.' but not in front
 *
 * Returns 0, or QRES_E_ARG (the name), QRES_E_STATE (another process has it),
 * QRES_E_IO with errno; nothing is open then.
 */
QRES_MUST_CHECK int store_folder_open(struct store_folder *folder,
                                      const char *path, const char *name,
                                      struct qres_storage *storage);
void store_folder_close(struct store_folder *folder);

/* ==== Gene lookup (gene_shelf.c) ========================================== */

/* Where `qres gene` finds genes: files, and a store by id. */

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

/* ==== Reputation file (reputation_file.c) ================================= */

/* What a member thinks of others, as a text for people. */

/*
 * Writes JSON: for each author its points, whether it is trusted and, if not,
 * after how many windows it is again (spec/mind.md 8.2). The file is made if it
 * is missing, else replaced as a whole; nobody reads it back.
 *
 * Returns 0, or QRES_E_IO or QRES_E_MEMORY with `fault`; the old file stays.
 */
QRES_MUST_CHECK int reputation_write(const struct qres_reputation *reputation,
                                     const char *path, struct fault *fault);

#endif
