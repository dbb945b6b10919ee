/*
 * state_kinds.c: verifies and repairs logs and the small state files.
 *
 * Module: replica/backup. Spec: spec/damage.md 6.
 */
#include <unistd.h>

#include "continuous_list.h"
#include "databases.h"
#include "file_wal.h"
#include "pin_list.h"
#include "replica_backup_private.h"
#include "segment_list.h"

/* A file that its reader rejects is not damaged if its checksum is correct. */
static int recognise_newer_file(const struct examined_file *file,
                                struct fault *damage) {
    struct qres_buffer bytes = {0};

    if (damage->result == QRES_E_DATA &&
        state_file_read(file->path, &bytes, &(struct fault){0}) == QRES_OK &&
        checked_file_unseal(&(struct qres_cell){bytes.data, bytes.size})) {
        *damage =
            (struct fault){.result = QRES_E_VERSION,
                           .reason = "written by a newer version of QRES"};
    }
    qres_buffer_free(&bytes);
    return damage->result;
}

/* ---- logs --------------------------------------------------------------- */

static int verify_log_file(const struct examined_file *file,
                           struct fault *damage) {
    struct shared_log_selection all = {.file = strrchr(file->path, '/') + 1};

    RETURN_IF_ERROR(shared_log_select(file->state, &all, NULL, NULL, damage));
    *damage = all.damage;
    return damage->result;
}

static int copy_log_record(void *context,
                           const struct shared_log_record *record,
                           struct fault *fault) {
    int result = shared_log_add(context, record, fault);

    if (result == QRES_E_SPACE) {
        RETURN_IF_ERROR(shared_log_commit(context, fault));
        result = shared_log_add(context, record, fault);
    }
    return fault_code(fault, result);
}

/* The new log is written where no reader finds its records twice. */
static int repair_log_file(struct examined_file *file, struct fault *fault) {
    struct shared_log_selection all = {.file = strrchr(file->path, '/') + 1};
    const char *scratch = STATE_PATH("%s/wal/.repair", file->state);
    struct shared_log_writer copy;
    int lock = shared_log_lock(file->path);

    if (lock < 0) {
        return fault_set(fault, QRES_E_IO,
                         "a recorder uses it, and saves its intact records at "
                         "the next checkpoint or stop");
    }
    (void)unlink(SHARED_LOG_PATH(scratch, "0.wal"));
    (void)shared_log_create(&copy, scratch, fault);
    copy.size_max = SHARED_LOG_SIZE_MAX;
    if (fault->result == QRES_OK &&
        shared_log_select(file->state, &all, copy_log_record, &copy, fault) ==
            QRES_OK &&
        all.damage.result != QRES_OK &&
        shared_log_commit(&copy, fault) == QRES_OK &&
        examined_set_aside(file, true, all.damage.reason, fault) == QRES_OK) {
        (void)state_file_rename(copy.path, file->path, fault);
    }
    shared_log_close(&copy, true);
    (void)rmdir(STATE_PATH("%s/wal", scratch));
    (void)rmdir(scratch);
    (void)close(lock);
    return fault->result;
}

const struct file_kind log_file_kind = {verify_log_file, repair_log_file,
                                        false};

/* ---- databases ---------------------------------------------------------- */

static int verify_catalog_file(const struct examined_file *file,
                               struct fault *damage) {
    struct database_catalog catalog;

    if (database_catalog_read(&catalog, file->state, damage) == QRES_OK) {
        *damage = catalog.damage;
    }
    database_catalog_free(&catalog);
    return recognise_newer_file(file, damage);
}

static int repair_catalog_file(struct examined_file *file,
                               struct fault *fault) {
    RETURN_IF_ERROR(examined_set_aside(
        file, false,
        "rebuilt; check the durations with SHOW RETENTION POLICIES", fault));
    return database_change_apply(
        file->state, &(struct database_change){.action = DATABASES_REPAIR},
        fault);
}

static int verify_owner_file(const struct examined_file *file,
                             struct fault *damage) {
    struct stream_owner owner;

    (void)stream_owner_read(file->state, file->stream, &owner, damage);
    return recognise_newer_file(file, damage);
}

static int repair_owner_file(struct examined_file *file, struct fault *fault) {
    RETURN_IF_ERROR(examined_set_aside(
        file, false, "the stream is now visible in every database", fault));
    return stream_owner_release(file->state, file->stream, fault);
}

const struct file_kind catalog_file_kind = {verify_catalog_file,
                                            repair_catalog_file, false};
const struct file_kind owner_file_kind = {verify_owner_file, repair_owner_file,
                                          false};

/* ---- deletes ------------------------------------------------------------ */

static int verify_tombstone_file(const struct examined_file *file,
                                 struct fault *damage) {
    struct tombstones all = {0};

    if (tombstones_read(&all, file->state, file->stream, damage) == QRES_OK) {
        *damage = all.damage;
    }
    tombstones_free(&all);
    return recognise_newer_file(file, damage);
}

static int repair_tombstone_file(struct examined_file *file,
                                 struct fault *fault) {
    struct segment_list list;

    if (segment_list_lock(&list, file->state, file->stream, true, fault) ==
            QRES_OK &&
        examined_set_aside(
            file, true,
            "deleted rows may have reappeared; repeat recent deletes",
            fault) == QRES_OK) {
        (void)examined_remove(file, fault);
    }
    segment_list_free(&list);
    return fault->result;
}

const struct file_kind tombstone_file_kind = {verify_tombstone_file,
                                              repair_tombstone_file, false};

/* ---- pinned charts ------------------------------------------------------ */

static int verify_pins_file(const struct examined_file *file,
                            struct fault *damage) {
    struct pin_list list = {0};

    (void)pin_list_read(&list, file->state, damage);
    pin_list_free(&list);
    return recognise_newer_file(file, damage);
}

/* No request replaces the damaged file, so this needs no lock. */
static int repair_pins_file(struct examined_file *file, struct fault *fault) {
    RETURN_IF_ERROR(examined_set_aside(
        file, false, "pin the charts again; their views are in damage/files",
        fault));
    return examined_remove(file, fault);
}

const struct file_kind pins_file_kind = {verify_pins_file, repair_pins_file,
                                         false};

/* ---- continuous queries ------------------------------------------------- */

static int verify_continuous_file(const struct examined_file *file,
                                  struct fault *damage) {
    struct continuous_list list = {0};

    (void)fault_code(damage, continuous_list_read(&list, file->state, damage));
    continuous_list_free(&list);
    return recognise_newer_file(file, damage);
}

/* No statement replaces the damaged file, so this needs no lock. */
static int repair_continuous_file(struct examined_file *file,
                                  struct fault *fault) {
    RETURN_IF_ERROR(examined_set_aside(
        file, true,
        "create the continuous queries again; their text is in damage/files",
        fault));
    return examined_remove(file, fault);
}

const struct file_kind continuous_file_kind = {verify_continuous_file,
                                               repair_continuous_file, false};
