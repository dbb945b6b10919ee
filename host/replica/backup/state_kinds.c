/*
 * state_kinds.c: verifies and repairs logs and the small state files.
 *
 * Module: replica/backup. Spec: spec/damage.md 6.
 */
#include <errno.h>
#include <regex.h>
#include <unistd.h>

#include "continuous_list.h"
#include "databases.h"
#include "expected_files.h"
#include "file_wal.h"
#include "line_protocol.h"
#include "dashboard_file.h"
#include "pin_list.h"
#include "qres/hash.h"
#include "query_time.h"
#include "replica_backup_private.h"
#include "row_time.h"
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

/* A recorder that replaces the file meanwhile writes it again later. */
static int repair_by_removal(struct examined_file *file, struct fault *fault) {
    const struct state_entry *entry =
        state_entry_find(examined_name(file), false);

    if (entry->removal == NULL) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(
        examined_set_aside(file, entry->is_loss, entry->removal, fault));
    return examined_remove(file, fault);
}

/* ---- files of higher modules -------------------------------------------- */

/* Other users may check a directory, although some of its files are private. */
static bool is_private_to_owner(const struct examined_file *file) {
    struct stat facts;

    return access(file->path, R_OK) != 0 && errno == EACCES &&
           stat(file->state, &facts) == 0 && facts.st_uid != geteuid();
}

int verify_content(const struct examined_file *file, struct fault *damage) {
    const struct state_entry *entry =
        state_entry_find(examined_name(file), false);
    struct qres_buffer bytes = {0};

    if (!is_private_to_owner(file) &&
        state_file_read(file->path, &bytes, damage) == QRES_OK &&
        bytes.data != NULL && !(entry->may_be_blank && bytes.data[0] == 0) &&
        !entry->kind->accepts(entry, qres_buffer_view(&bytes))) {
        (void)fault_set(damage, QRES_E_DATA, "%s",
                        bytes.size == 0 ? "the file is empty"
                                        : "its content is not valid");
    }
    qres_buffer_free(&bytes);
    return damage->result;
}

/* A lack of memory must not count as damage. */
static bool has_entry_shape(const struct state_entry *entry,
                            struct qres_cell bytes) {
    regex_t shape;
    int result = regcomp(&shape, entry->shape, REG_EXTENDED | REG_NOSUB);

    QRES_ASSERT(result == 0 || result == REG_ESPACE);
    if (result == 0) {
        result = regexec(&shape, (const char *)bytes.text, 0, NULL, 0);
        regfree(&shape);
    }
    return result != REG_NOMATCH && (bytes.size == 0 || bytes.text[0] != 0);
}

static bool has_checksum_line(const struct state_entry *entry,
                              struct qres_cell bytes) {
    (void)entry;
    return checked_file_unseal(&bytes);
}

static bool has_final_checksum(const struct state_entry *entry,
                               struct qres_cell bytes) {
    (void)entry;
    return bytes.size > 4 && qres_load32(bytes.text + bytes.size - 4) ==
                                 qres_crc32c(0, bytes.text, bytes.size - 4);
}

/* Any record may be torn, but its sequence is below 2^32 (spec/store.md 6). */
static bool begins_with_sequence(const struct state_entry *entry,
                                 struct qres_cell bytes) {
    bool is_small = true;

    (void)entry;
    for (size_t i = 4; i < 8; i++) {
        is_small &= qres_cell_byte(bytes, i) == 0;
    }
    return is_small;
}

/* A measurement may contain a zero byte, at which a shape would end. */
static bool begins_with_point(const struct state_entry *entry,
                              struct qres_cell bytes) {
    struct line_protocol parser = {.precision_ns = 1};
    struct qres_cell rest = bytes;
    struct qres_cell line = line_protocol_next(&rest);
    struct qres_cell measurement;
    struct series_row row;
    bool is_valid = line.size != 0 &&
                    line_protocol_parse(&parser, line, &measurement, &row,
                                        &(struct fault){0}) != QRES_E_DATA;

    (void)entry;
    line_protocol_free(&parser);
    return is_valid || bytes.size == 0;
}

const struct file_kind patterned_file_kind = {verify_content, repair_by_removal,
                                              .accepts = has_entry_shape};
const struct file_kind sealed_file_kind = {verify_content, repair_by_removal,
                                           .accepts = has_checksum_line};
const struct file_kind summed_file_kind = {verify_content, repair_by_removal,
                                           .accepts = has_final_checksum};
const struct file_kind updates_file_kind = {verify_content, repair_by_removal,
                                            .accepts = begins_with_sequence};
const struct file_kind points_file_kind = {verify_content, repair_by_removal,
                                           .accepts = begins_with_point};

/* ---- time zones --------------------------------------------------------- */

static int verify_zone_file(const struct examined_file *file,
                            struct fault *damage) {
    struct time_zone *zone;

    if (query_time_zone(&zone, file->state, file->stream, damage) == QRES_OK &&
        zone == NULL && access(file->path, F_OK) == 0) {
        (void)fault_set(damage, QRES_E_DATA, "it names no time zone");
    }
    time_zone_close(zone);
    return damage->result;
}

const struct file_kind zone_file_kind = {verify_zone_file, repair_by_removal,
                                         .is_listed = true};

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
        /* The copy may be smaller than the witness expects. */
        (void)expected_remove(EXPECTED_LOG, file->path);
        (void)state_file_rename(copy.path, file->path, fault);
        expected_add(EXPECTED_LOG, file->path);
    }
    shared_log_close(&copy, true);
    (void)rmdir(STATE_PATH("%s/wal", scratch));
    (void)rmdir(scratch);
    (void)close(lock);
    return fault->result;
}

const struct file_kind log_file_kind = {verify_log_file, repair_log_file,
                                        .is_listed = true};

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

const struct file_kind catalog_file_kind = {.verify = verify_catalog_file,
                                            .repair = repair_catalog_file};
const struct file_kind owner_file_kind = {verify_owner_file, repair_owner_file,
                                          .is_listed = true};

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

const struct file_kind tombstone_file_kind = {
    verify_tombstone_file, repair_tombstone_file, .is_listed = true};

/* ---- the dashboard ------------------------------------------------------ */

static int verify_pins_file(const struct examined_file *file,
                            struct fault *damage) {
    struct pin_list list = {0};

    (void)pin_list_read(&list, file->state, damage);
    pin_list_free(&list);
    return recognise_newer_file(file, damage);
}

const struct file_kind pins_file_kind = {.verify = verify_pins_file,
                                         .repair = repair_by_removal};

static int verify_dashboard_file(const struct examined_file *file,
                                 struct fault *damage) {
    struct dashboard_file settings = {0};

    (void)dashboard_file_read(&settings, file->state, damage);
    dashboard_file_free(&settings);
    return recognise_newer_file(file, damage);
}

const struct file_kind dashboard_file_kind = {.verify = verify_dashboard_file,
                                              .repair = repair_by_removal};

/* ---- continuous queries ------------------------------------------------- */

static int verify_continuous_file(const struct examined_file *file,
                                  struct fault *damage) {
    struct continuous_list list = {0};

    (void)fault_code(damage, continuous_list_read(&list, file->state, damage));
    continuous_list_free(&list);
    return recognise_newer_file(file, damage);
}

const struct file_kind continuous_file_kind = {.verify = verify_continuous_file,
                                               .repair = repair_by_removal};
