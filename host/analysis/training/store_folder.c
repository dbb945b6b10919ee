/*
 * store_folder.c: a store of core/store as two files of a folder.
 *
 * Module: analysis/training. Spec: spec/store.md 3.
 */
#include "store_folder.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "state_file.h"

#define NAME_MAX_SIZE 200

/* ---- the port ----------------------------------------------------------- */

static int file_of(void *context, unsigned slot) {
    return ((struct store_folder *)context)->slots[slot];
}

static int read_slot(void *context, unsigned slot, uint32_t offset, void *out,
                     uint32_t size) {
    uint8_t *bytes = out;

    while (size != 0) {
        ptrdiff_t got =
            platform_read_at(file_of(context, slot), bytes, size, offset);

        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got <= 0) {
            return got == 0 ? QRES_E_END : QRES_E_IO;
        }
        bytes += got;
        offset += (uint32_t)got;
        size -= (uint32_t)got;
    }
    return QRES_OK;
}

static int write_slot(void *context, unsigned slot, uint32_t offset,
                      const void *from, uint32_t size) {
    struct store_folder *folder = context;
    const uint8_t *bytes = from;

    if (!folder->has_unsynced[slot] || offset < folder->unsynced_from[slot]) {
        folder->has_unsynced[slot] = true;
        folder->unsynced_from[slot] = offset;
    }
    while (size != 0) {
        ptrdiff_t put =
            platform_write_at(file_of(context, slot), bytes, size, offset);

        if (put < 0 && errno == EINTR) {
            continue;
        }
        if (put <= 0) {
            return QRES_E_IO;
        }
        bytes += put;
        offset += (uint32_t)put;
        size -= (uint32_t)put;
    }
    return QRES_OK;
}

static int sync_file(int file) {
    while (platform_sync(file) != 0) {
        if (errno != EINTR) {
            return QRES_E_IO;
        }
    }
    return QRES_OK;
}

/*
 * Bytes whose sync failed stay readable in the page cache, although they may
 * never reach the disk. The next process must not take them for a save.
 */
static void drop_unsynced(const struct store_folder *folder, unsigned slot) {
    int reason = errno;

    if (platform_truncate(folder->slots[slot], folder->unsynced_from[slot]) ==
        0) {
        (void)sync_file(folder->slots[slot]);
    }
    errno = reason;
}

/* The folder as well: a file whose name is lost is lost. */
static int sync_slot(void *context, unsigned slot) {
    struct store_folder *folder = context;
    int error = sync_file(folder->slots[slot]);

    if (error == QRES_OK &&
        !(folder->syncs_names_once && folder->has_synced_names)) {
        folder->has_synced_names = platform_sync_directory(folder->path) == 0;
        error = folder->has_synced_names ? QRES_OK : QRES_E_IO;
    }
    if (error != QRES_OK && folder->has_unsynced[slot]) {
        drop_unsynced(folder, slot);
    }
    folder->has_unsynced[slot] = false;
    return error;
}

static int erase_slot(void *context, unsigned slot) {
    while (platform_truncate(file_of(context, slot), 0) != 0) {
        if (errno != EINTR) {
            return QRES_E_IO;
        }
    }
    return QRES_OK;
}

/* ---- opening ------------------------------------------------------------ */

static int is_name(const char *name) {
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    size_t size = strlen(name);

    return size != 0 && size <= NAME_MAX_SIZE && name[0] != '.' &&
           strspn(name, allowed) == size;
}

/* The lock ends with the process, however that ends. */
static int lock_file(int file) {
    if (platform_lock(file, PLATFORM_LOCK_TRY_RECORD) == 0) {
        return QRES_OK;
    }
    return errno == EAGAIN ? QRES_E_STATE : QRES_E_IO;
}

static int open_slots(struct store_folder *folder, const char *name) {
    for (unsigned i = 0; i < QRES_STORE_SLOTS; i++) {
        folder->slots[i] =
            platform_open(STATE_PATH("%s/%s.%u", folder->path, name, i),
                          PLATFORM_READ_WRITE | PLATFORM_CREATE |
                              PLATFORM_PRIVATE | PLATFORM_NO_FOLLOW);
        if (folder->slots[i] < 0) {
            return QRES_E_IO;
        }
    }
    return lock_file(folder->slots[0]);
}

/* The previous process may have been killed between a write and its sync. */
static int sync_leftovers(struct store_folder *folder) {
    for (unsigned i = 0; i < QRES_STORE_SLOTS; i++) {
        struct platform_status status;

        if (platform_fstat(folder->slots[i], &status) != 0 ||
            (status.size != 0 && sync_file(folder->slots[i]) != QRES_OK)) {
            return QRES_E_IO;
        }
    }
    return QRES_OK;
}

int store_folder_open(struct store_folder *folder, const char *path,
                      const char *name, struct qres_storage *storage) {
    int error;

    if (!is_name(name)) {
        return QRES_E_ARG;
    }
    *folder = (struct store_folder)STORE_FOLDER_CLOSED;
    path = path != NULL ? path : STORE_FOLDER_DEFAULT;
    if (folder_make(path, 0700) != 0) {
        return QRES_E_IO;
    }
    folder->path = strdup(path);
    error = folder->path == NULL ? QRES_E_IO : open_slots(folder, name);
    if (error == QRES_OK) {
        error = sync_leftovers(folder);
    }
    if (error != QRES_OK) {
        int reason = errno;

        store_folder_close(folder);
        errno = reason;
        return error;
    }
    *storage =
        (struct qres_storage){read_slot,  write_slot, sync_slot,
                              erase_slot, folder,     STORE_FOLDER_SLOT_MAX};
    return QRES_OK;
}

void store_folder_close(struct store_folder *folder) {
    for (unsigned i = 0; i < QRES_STORE_SLOTS; i++) {
        if (folder->slots[i] >= 0) {
            (void)platform_close(folder->slots[i]);
        }
    }
    free(folder->path);
    *folder = (struct store_folder)STORE_FOLDER_CLOSED;
}
