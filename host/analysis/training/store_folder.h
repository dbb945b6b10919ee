/*
 * store_folder.h: a store of core/store as two files of a folder.
 *
 * Module: analysis/training. Spec: spec/store.md 3.
 */
#ifndef QRES_HOST_STORE_FOLDER_H
#define QRES_HOST_STORE_FOLDER_H

#include <stdbool.h>

#include "qres/store.h"

#define STORE_FOLDER_DEFAULT  "swarms_memory"
#define STORE_FOLDER_SLOT_MAX (16u << 20)
#define STORE_FOLDER_CLOSED                                                    \
    {                                                                          \
        .slots = { -1, -1 }                                                    \
    }

struct store_folder {
    char *path;
    int slots[QRES_STORE_SLOTS];
    bool has_unsynced[QRES_STORE_SLOTS];
    uint32_t unsynced_from[QRES_STORE_SLOTS]; /* lowest such offset */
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

#endif
