/*
 * backup_target.c: replaces the content of a directory atomically.
 *
 * Module: replica/backup. Spec: spec/backup_format.md 4.
 * It requires only renames and syncs:
 * the list keeps the modes and times that a file system may lack.
 */
#include "replica_backup_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base_platform.h"
#include "directories.h"
#include "input.h"
#include "qres/bits.h"
#include "qres/hash.h"

#ifdef __APPLE__
#define st_mtim st_mtimespec
#endif

/* BLAKE3 hashes groups of 1 KiB chunks with vectors, but never the last one. */
#define TRANSFER_SIZE ((size_t)65 << 10)

int backup_fail(struct fault *fault, const char *path, const char *action) {
    return fault_system(fault, STATE_PATH("%.140s: cannot %s", path, action));
}

bool backup_has(const char *root, const char *name) {
    return access(BACKUP_META_PATH(root, name), F_OK) == 0;
}

bool backup_is_vacant(const char *root) {
    struct dir_list entries;
    const char *name;
    bool is_vacant = dir_list_open(&entries, root) || errno == ENOENT;

    while (is_vacant && (name = dir_list_next(&entries)) != NULL) {
        is_vacant =
            strcmp(name, "lost+found") == 0 || strcmp(name, BACKUP_META) == 0;
    }
    dir_list_close(&entries);
    return is_vacant && !backup_has(root, "list") &&
           !backup_has(root, "pending");
}

int backup_require_list(const char *root, struct fault *fault) {
    return backup_has(root, "pending") || backup_has(root, "list")
               ? QRES_OK
               : fault_set(fault, QRES_E_IO,
                           "%.100s: incomplete: `qres backup` or `qres "
                           "restore` has not finished; run it again",
                           root);
}

int backup_require_complete(const char *state, struct fault *fault) {
    if (!backup_has(state, "")) {
        return QRES_OK;
    }
    return backup_has(state, "pending")
               ? fault_set(fault, QRES_E_IO,
                           "%.100s: an update of this backup has not finished; "
                           "use `qres restore`, or back up again",
                           state)
               : backup_require_list(state, fault);
}

void backup_target_give(const struct backup_target *target, const char *path) {
    if (geteuid() == 0 && target->facts.st_uid != 0) {
        (void)!lchown(path, target->facts.st_uid, target->facts.st_gid);
    }
}

static int make_owned_directory(const struct backup_target *target,
                                const char *path, struct fault *fault) {
    struct stat facts;

    if ((mkdir(path, 0700) != 0 && errno != EEXIST) ||
        lstat(path, &facts) != 0) {
        return backup_fail(fault, path, "create");
    }
    if (!S_ISDIR(facts.st_mode)) {
        return fault_set(fault, QRES_E_IO,
                         "%.140s: not a directory; move it elsewhere", path);
    }
    backup_target_give(target, path);
    return QRES_OK;
}

static int sync_entries(const char *directory, struct fault *fault) {
    return folder_sync(STATE_PATH("%s/.", directory)) == 0
               ? QRES_OK
               : backup_fail(fault, directory, "sync");
}

/* Removes all at and below a path that is not listed. Follows no links. */
/* NOLINTNEXTLINE(misc-no-recursion): the length of a path bounds it */
static int prune_tree(const char *root, const char *path,
                      const struct backup_list *list, struct fault *fault) {
    const char *full = STATE_PATH("%s/%s", root, path);
    const struct backup_file *file =
        list != NULL ? backup_list_find(list, path) : NULL;
    struct dir_list entries;
    struct stat facts;
    const char *name;
    int result = QRES_OK;

    if (lstat(full, &facts) != 0) {
        return errno == ENOENT ? QRES_OK : backup_fail(fault, full, "examine");
    }
    if (!S_ISDIR(facts.st_mode)) {
        bool is_kept = file != NULL && !backup_is_directory(file) &&
                       S_ISREG(facts.st_mode);

        return is_kept || unlink(full) == 0
                   ? QRES_OK
                   : backup_fail(fault, full, "remove");
    }
    if (!dir_list_open(&entries, full)) {
        return backup_fail(fault, full, "list");
    }
    while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
        result = prune_tree(root, STATE_PATH("%s/%s", path, name), list, fault);
    }
    dir_list_close(&entries);
    RETURN_IF_ERROR(result);
    return (file != NULL && backup_is_directory(file)) || rmdir(full) == 0
               ? QRES_OK
               : backup_fail(fault, full, "remove");
}

/* ---- staging ------------------------------------------------------------ */

/* Without a descriptor `out`, it only hashes. */
static int transfer_bytes(const struct input *input, int out,
                          const char *out_name, uint64_t *digest,
                          struct fault *fault) {
    uint8_t bytes[TRANSFER_SIZE];
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    for (uint64_t at = 0; at < input->size; at += sizeof bytes) {
        size_t size = input->size - at < sizeof bytes
                          ? (size_t)(input->size - at)
                          : sizeof bytes;
        struct fault cause = {0};
        size_t got = 0;

        if (input_read_at(input, at, bytes, size, &got, &cause) != QRES_OK ||
            got != size) {
            return fault_set(fault, QRES_E_IO, "%.140s: %s", input->name,
                             cause.result != QRES_OK
                                 ? cause.reason
                                 : "truncated while it was read; try again");
        }
        qres_blake3_push(&hash, bytes, size);
        if (out >= 0 && !file_write_at(out, bytes, size, at)) {
            return backup_fail(fault, out_name, "write");
        }
    }
    qres_blake3_pull(&hash, 0, bytes, sizeof *digest);
    *digest = qres_load64(bytes);
    return QRES_OK;
}

int backup_digest(const struct input *input, uint64_t *digest,
                  struct fault *fault) {
    return transfer_bytes(input, -1, "", digest, fault);
}

static int sync_staged(struct backup_target *target, struct fault *fault) {
    int result = QRES_OK;

    while (target->unsynced_count != 0 && result == QRES_OK) {
        int out = target->unsynced[--target->unsynced_count];

        if (folder_sync_file(out) != 0) {
            result = backup_fail(fault, target->root, "sync");
        }
        if (close(out) != 0) {
            result = backup_fail(fault, target->root, "write");
        }
    }
    return result;
}

int backup_target_stage(struct backup_target *target, const struct input *input,
                        struct backup_file *file, struct fault *fault) {
    const char *path =
        BACKUP_STAGED_PATH(target->root, target->staged_count + 1);
    int out = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    file->staged = ++target->staged_count;
    if (out < 0) {
        return backup_fail(fault, path, "create");
    }
    backup_target_give(target, path);
    if (transfer_bytes(input, out, target->root, &file->digest, fault) !=
        QRES_OK) {
        (void)close(out);
        return fault->result;
    }
    target->unsynced[target->unsynced_count++] = out;
    platform_hint_writeback(out, 0, input->size);
    return target->unsynced_count < target->unsynced_max &&
                   target->unsynced_count < BACKUP_UNSYNCED_MAX
               ? QRES_OK
               : sync_staged(target, fault);
}

/* ---- committing --------------------------------------------------------- */

/* The versions of rollups depend on modification times. */
static void apply_attributes(const char *path, const struct backup_file *file) {
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      {.tv_sec = (time_t)file->modified_s}};
    mode_t mode = (mode_t)(file->mode & 0777) |
                  (backup_is_directory(file) ? 0700u : 0400u);
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    struct stat facts;

    if (fd < 0) {
        return;
    }
    if (fstat(fd, &facts) == 0) {
        if ((facts.st_mode & 0777) != mode) {
            (void)fchmod(fd, mode);
        }
        if (!backup_is_directory(file) &&
            (facts.st_mtime != times[1].tv_sec || facts.st_mtim.tv_nsec != 0)) {
            (void)futimens(fd, times);
        }
    }
    (void)close(fd);
}

/* Other entries of the root, such as a configuration file, are the user's. */
static int prune_listed(const char *root, const struct backup_list *names,
                        const struct backup_list *kept, struct fault *fault) {
    for (size_t i = 0; i < names->files.count; i++) {
        const char *path = backup_list_path(names, i);

        if (strchr(path, '/') == NULL &&
            (names == kept || backup_list_find(kept, path) == NULL)) {
            RETURN_IF_ERROR(prune_tree(root, path, kept, fault));
        }
    }
    return QRES_OK;
}

static int move_into_place(const struct backup_target *target,
                           const struct backup_list *list,
                           struct fault *fault) {
    const char *root = target->root;
    struct backup_list earlier = {0};
    int result;

    (void)backup_list_read(&earlier, root, "list", &(struct fault){0});
    result = prune_listed(root, &earlier, list, fault);
    backup_list_free(&earlier);
    RETURN_IF_ERROR(result);
    RETURN_IF_ERROR(prune_listed(root, list, list, fault));
    for (size_t i = 0; i < list->files.count; i++) {
        const struct backup_file *file = &list->files.items[i];
        const char *path = STATE_PATH("%s/%s", root, backup_list_path(list, i));
        const char *staged = BACKUP_STAGED_PATH(root, file->staged);

        if (backup_is_directory(file)) {
            RETURN_IF_ERROR(make_owned_directory(target, path, fault));
        } else if (file->staged != 0 && rename(staged, path) != 0 &&
                   (errno != ENOENT || access(staged, F_OK) == 0)) {
            return backup_fail(fault, path, "create");
        }
        apply_attributes(path, file);
    }
    for (size_t i = 0; i < list->files.count; i++) {
        if (backup_is_directory(&list->files.items[i])) {
            RETURN_IF_ERROR(sync_entries(
                STATE_PATH("%s/%s", root, backup_list_path(list, i)), fault));
        }
    }
    RETURN_IF_ERROR(sync_entries(root, fault));
    return state_file_rename(BACKUP_META_PATH(root, "pending"),
                             BACKUP_META_PATH(root, "list"), fault);
}

/* FAT and most SMB shares would mix the streams "mW" and "MW". */
static int require_distinct_names(const struct backup_list *list,
                                  struct fault *fault) {
    struct name_table folded = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < list->files.count && result == QRES_OK; i++) {
        char *path = STATE_PATH("%s", backup_list_path(list, i));
        uint32_t number;

        for (char *at = path; *at != '\0'; at++) {
            *at = (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
        }
        number = name_table_add(&folded, qres_cell_of(path));
        if (number == NAME_NONE) {
            result = fault_memory(fault);
        } else if (number != i) {
            result = fault_set(
                fault, QRES_E_IO,
                "the destination ignores case, so it cannot store both %.50s "
                "and %.50s; use another file system",
                backup_list_path(list, number), backup_list_path(list, i));
        }
    }
    name_table_free(&folded);
    return result;
}

int backup_target_commit(struct backup_target *target,
                         const struct backup_list *list, struct fault *fault) {
    const char *pending = BACKUP_META_PATH(target->root, "pending");
    struct qres_buffer bytes = {0};
    int result;

    RETURN_IF_ERROR(sync_staged(target, fault));
    if (backup_has(target->root, "LOCK")) {
        RETURN_IF_ERROR(require_distinct_names(list, fault));
    }
    RETURN_IF_ERROR(sync_entries(BACKUP_META_PATH(target->root, "new"), fault));
    result = fault_code(fault, backup_list_format(list, &bytes));
    if (result == QRES_OK) {
        result = state_file_write(pending, 0, qres_buffer_view(&bytes), fault);
    }
    qres_buffer_free(&bytes);
    backup_target_give(target, pending);
    return result == QRES_OK ? move_into_place(target, list, fault) : result;
}

/* ---- life cycle --------------------------------------------------------- */

static int lock_target(struct backup_target *target, struct fault *fault) {
    const char *path = BACKUP_META_PATH(target->root, "lock");
    const char *busy = STATE_PATH(
        "%.120s: in use by another backup or restore; try again later",
        target->root);

    RETURN_IF_ERROR(make_owned_directory(
        target, STATE_PATH("%s/" BACKUP_META, target->root), fault));
    target->lock = state_file_lock(path, busy, fault);
    if (target->lock < 0) {
        return fault->result = QRES_E_IO;
    }
    backup_target_give(target, path);
    return folder_has_file(target->lock, path)
               ? QRES_OK
               : fault_set(fault, QRES_E_IO, "%s", busy);
}

/* After a failed sync, a power cut could bring back a list that needs them. */
static int discard_staged(const char *root, struct fault *fault) {
    RETURN_IF_ERROR(sync_entries(BACKUP_META_PATH(root, ""), fault));
    return prune_tree(root, BACKUP_META "/new", NULL, fault);
}

int backup_target_open(struct backup_target *target, const char *root,
                       struct fault *fault) {
    *target = (struct backup_target){.root = root, .lock = -1};
    /* A missing parent may be a disk that is not mounted. */
    if (folder_make(root, 0700) != 0 || stat(root, &target->facts) != 0) {
        return backup_fail(fault, root, "create");
    }
    RETURN_IF_ERROR(lock_target(target, fault));
    (void)state_close_to_others(root);
    if (backup_has(root, "pending")) {
        struct backup_list list = {0};

        if (sync_entries(BACKUP_META_PATH(root, ""), fault) == QRES_OK &&
            backup_list_read(&list, root, "pending", fault) == QRES_OK) {
            (void)move_into_place(target, &list, fault);
        }
        backup_list_free(&list);
        RETURN_IF_ERROR(fault->result);
    }
    RETURN_IF_ERROR(discard_staged(root, fault));
    return make_owned_directory(target, BACKUP_META_PATH(root, "new"), fault);
}

void backup_target_close(struct backup_target *target) {
    while (target->unsynced_count != 0) {
        (void)close(target->unsynced[--target->unsynced_count]);
    }
    if (target->lock < 0) {
        return;
    }
    if (access(BACKUP_META_PATH(target->root, "pending"), F_OK) != 0 &&
        errno == ENOENT) {
        (void)discard_staged(target->root, &(struct fault){0});
    }
    (void)close(target->lock);
    target->lock = -1;
}

/*
 * A node recognises a restored privacy budget by the time of the file's last
 * change (spec/privacy.md), which renaming the backup does not update.
 * Returns the time of the backup, or 0 if its list is damaged.
 */
static int64_t mark_restored(const char *state) {
    struct backup_list list = {0};
    int64_t time_s;

    (void)backup_list_read(&list, state, "list", &(struct fault){0});
    for (size_t i = 0; i < list.files.count; i++) {
        const char *name = backup_list_path(&list, i);
        const char *path = STATE_PATH("%s/%s", state, name);

        if (strncmp(name, "swarm/", strlen("swarm/")) == 0) {
            (void)utimensat(AT_FDCWD, path, NULL, AT_SYMLINK_NOFOLLOW);
        }
        apply_attributes(path, &list.files.items[i]);
    }
    time_s = (int64_t)list.time_s;
    backup_list_free(&list);
    return time_s;
}

int backup_promote(const char *state, struct fault *fault) {
    struct backup_target target;
    int64_t time_s = 0;
    int result;

    if (!backup_has(state, "")) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(backup_require_list(state, fault));
    result = backup_target_open(&target, state, fault);
    if (result == QRES_OK) {
        time_s = mark_restored(state);
        result =
            state_file_rename(STATE_PATH("%s/" BACKUP_META, state),
                              STATE_PATH("%s/." BACKUP_META, state), fault);
    }
    backup_target_close(&target);
    if (result == QRES_OK) {
        (void)prune_tree(state, BACKUP_PREVIOUS, NULL, &(struct fault){0});
        (void)prune_tree(state, "." BACKUP_META, NULL, &(struct fault){0});
        if (time_s != 0) {
            backup_record_time(state, time_s);
        }
    }
    return result;
}
