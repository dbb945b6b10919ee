/*
 * gene_shelf.c: genes of files and of a store.
 *
 * Module: analysis/training.
 */
#include "analysis_training_private.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "input.h"
#include "store_folder.h"
#include "wall_clock.h"

#define IMAGE_ROOM (4u << 20)
#define NOT_FOUND                                                              \
    "no such file or stored gene (serialised predictor); an ID requires at "   \
    "least 8 hex digits (see "                                                 \
    "qres gene list)"

const char *gene_kind_name(unsigned kind) {
    static const char *const names[] = {"?", "linear", "code", "summary",
                                        "bottleneck"};

    return kind < sizeof names / sizeof names[0] ? names[kind] : names[0];
}

/* ---- the store ---------------------------------------------------------- */

static int set(struct fault *fault, int result) {
    return result == QRES_E_IO
               ? fault_system(fault, "cannot access the model store")
               : fault_set(fault, result,
                           "cannot use the model store (the directory of "
                           "stored genes): %s; restore it from a backup, or "
                           "use another directory",
                           qres_result_text(result));
}

/* Which version saved here: the fifth byte of a slot, behind "QRSS". */
static int refuse_version(const struct gene_shelf *shelf, struct fault *fault) {
    uint8_t head[5] = {0};
    unsigned version = 0;

    for (unsigned slot = 0; slot < QRES_STORE_SLOTS; slot++) {
        if (shelf->port.read(shelf->port.context, slot, 0, head, sizeof head) ==
                QRES_OK &&
            memcmp(head, "QRSS", 4) == 0 && head[4] > version) {
            version = head[4];
        }
    }
    return version > QRES_STORE_VERSION
               ? fault_set(fault, QRES_E_VERSION,
                           "unsupported model store version %u: this program "
                           "reads up to version %u; upgrade qres",
                           version, QRES_STORE_VERSION)
               : set(fault, QRES_E_VERSION);
}

bool gene_shelf_is_there(const char *store) {
    return platform_exists(store != NULL ? store : STORE_FOLDER_DEFAULT);
}

int gene_shelf_open(struct gene_shelf *shelf, const char *store,
                    struct fault *fault) {
    const struct qres_store_config config = {QRES_STORE_UNLIMITED, 1};
    int result;

    memset(shelf, 0, sizeof *shelf);
    shelf->image = malloc(IMAGE_ROOM);
    if (shelf->image == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    result = store_folder_open(&shelf->folder, store, "genes", &shelf->port);
    if (result == QRES_OK) {
        shelf->is_open = true;
        result = qres_store_open(&shelf->store, &shelf->port, &config,
                                 monotonic_us());
    }
    if (result == QRES_E_VERSION) {
        return refuse_version(shelf, fault);
    }
    if (result == QRES_OK) {
        result = qres_gene_storage_open(&shelf->genes, &shelf->store,
                                        shelf->image, IMAGE_ROOM);
    }
    return result == QRES_OK ? QRES_OK : set(fault, result);
}

int gene_shelf_commit(struct gene_shelf *shelf, struct fault *fault) {
    enum qres_save outcome = QRES_SAVE_EARLY;
    int result = QRES_OK;

    QRES_ASSERT(shelf->is_open);
    while (result == QRES_OK && outcome == QRES_SAVE_EARLY) {
        result =
            qres_gene_storage_commit(&shelf->genes, monotonic_us(), &outcome);
    }
    return result == QRES_OK ? QRES_OK : set(fault, result);
}

void gene_shelf_close(struct gene_shelf *shelf) {
    if (shelf->is_open) {
        store_folder_close(&shelf->folder);
    }
    free(shelf->image);
    memset(shelf, 0, sizeof *shelf);
}

static bool begins(const uint8_t id[QRES_BLAKE3_SIZE], const char *prefix) {
    char hex[GENE_HEX_SIZE];
    size_t size = strlen(prefix);

    (void)scalar_put_hex(id, QRES_BLAKE3_SIZE, hex);
    return size < sizeof hex && memcmp(hex, prefix, size) == 0;
}

int gene_shelf_find(const struct gene_shelf *shelf, const char *prefix,
                    const uint8_t **bytes, uint32_t *size,
                    struct fault *fault) {
    uint8_t id[QRES_BLAKE3_SIZE];
    uint8_t found[QRES_BLAKE3_SIZE];
    uint32_t one;
    unsigned count = 0;

    for (uint32_t i = 0;
         qres_gene_storage_list(&shelf->genes, i, id, &one) == QRES_OK; i++) {
        if (begins(id, prefix)) {
            memcpy(found, id, sizeof found);
            count++;
        }
    }
    if (count > 1) {
        return fault_set(fault, QRES_E_FOUND,
                         "ambiguous gene ID; give more digits");
    }
    if (count == 0 || strlen(prefix) < 8) {
        return fault_set(fault, QRES_E_FOUND, NOT_FOUND);
    }
    return qres_gene_storage_load(&shelf->genes, found, bytes, size);
}

/* ---- copies ------------------------------------------------------------- */

static bool is_hex(const char *name) {
    size_t size = strspn(name, "0123456789abcdef");

    return size >= 8 && name[size] == '\0';
}

static int load_bytes(struct gene_copy *copy, const char *name,
                      const char *store, struct fault *fault) {
    struct gene_shelf shelf;
    const uint8_t *bytes = NULL;
    uint32_t size = 0;
    int result;

    if (platform_exists(name) || !is_hex(name)) {
        return input_read_all(name, &copy->bytes, &copy->size, fault);
    }
    if (!gene_shelf_is_there(store)) {
        return fault_set(fault, QRES_E_FOUND, NOT_FOUND);
    }
    result = gene_shelf_open(&shelf, store, fault);
    if (result == QRES_OK) {
        result = gene_shelf_find(&shelf, name, &bytes, &size, fault);
    }
    if (result == QRES_OK) {
        copy->bytes = malloc(size != 0 ? size : 1);
        copy->size = size;
        result = copy->bytes != NULL
                     ? QRES_OK
                     : fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (copy->bytes != NULL && bytes != NULL) {
        memcpy(copy->bytes, bytes, size);
    }
    gene_shelf_close(&shelf);
    return result;
}

int gene_copy_load(struct gene_copy *copy, const char *name, const char *store,
                   struct fault *fault) {
    uint8_t id[QRES_BLAKE3_SIZE];
    struct qres_blake3 hash;
    int result;

    memset(copy, 0, sizeof *copy);
    result = load_bytes(copy, name, store, fault);
    if (result != QRES_OK) {
        return result;
    }
    result = qres_gene_unpack(&copy->gene, copy->bytes, copy->size);
    if (result == QRES_E_VERSION && copy->bytes[2] > QRES_GENE_VERSION) {
        return fault_at(fault, result, 2,
                        "unsupported gene version %u: this program reads up to "
                        "version %u; upgrade qres",
                        copy->bytes[2], QRES_GENE_VERSION);
    }
    if (result != QRES_OK &&
        (copy->size < 2 || memcmp(copy->bytes, "QG", 2) != 0)) {
        return fault_set(fault, result,
                         "not a gene (a serialised predictor); create one with "
                         "`qres gene asm` or `qres gene export`");
    }
    if (result != QRES_OK) {
        return fault_set(fault, result,
                         "invalid gene file (a serialised predictor): %s; "
                         "copy, export or assemble it again",
                         qres_result_text(result));
    }
    qres_gene_id(&hash, copy->bytes, copy->size, id);
    (void)scalar_put_hex(id, sizeof id, copy->id);
    return QRES_OK;
}

void gene_copy_free(struct gene_copy *copy) {
    free(copy->bytes);
    memset(copy, 0, sizeof *copy);
}
