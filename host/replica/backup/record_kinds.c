/*
 * record_kinds.c: verifies and repairs files with a checksum in each record.
 *
 * Module: replica/backup. Spec: spec/damage.md 6.1.
 */
#include <unistd.h>

#include "replica_backup_private.h"
#include "replica_forward.h"
#include "uplink_receiver.h"

/* ---- lines -------------------------------------------------------------- */

/* Returns 0, QRES_E_CHECKSUM or QRES_E_MEMORY. It may modify the line. */
typedef int line_verifier(const struct qres_buffer *line);

/* Appends the line and a line feed, if the line is intact. */
static int salvage_line(struct qres_cell text, line_verifier *verify,
                        struct qres_buffer *intact) {
    struct qres_buffer line = {0};
    int result = qres_buffer_put(&line, text.text, text.size) == QRES_OK &&
                         state_file_print(&line, "\n") == QRES_OK
                     ? verify(&line)
                     : QRES_E_MEMORY;

    qres_buffer_free(&line);
    RETURN_IF_ERROR(result);
    RETURN_IF_ERROR(qres_buffer_put(intact, text.text, text.size));
    return qres_buffer_put(intact, "\n", 1);
}

static int salvage_lines(struct qres_cell bytes, line_verifier *verify,
                         struct qres_buffer *intact) {
    bool is_damaged = false;
    size_t start = 0;

    for (size_t i = 0; i < bytes.size; i++) {
        bool is_ended = bytes.text[i] == '\n';
        int result;

        if (!is_ended && i + 1 < bytes.size) {
            continue;
        }
        result = salvage_line((struct qres_cell){bytes.text + start, i - start},
                              verify, intact);
        if (result == QRES_E_MEMORY) {
            return result;
        }
        /* A crash can cut or zero the end, but not alter the last line feed. */
        is_damaged |= is_ended ? result != QRES_OK
                               : result == QRES_OK && bytes.text[i] != 0;
        start = i + 1;
    }
    return is_damaged || intact->size == 0 ? QRES_E_CHECKSUM : QRES_OK;
}

/* ---- formats ------------------------------------------------------------ */

static int verify_queue_line(const struct qres_buffer *line) {
    struct string_array lines = {0};
    int result = checked_lines_parse(line, &lines);

    string_array_free(&lines);
    return result;
}

static int salvage_queue(struct qres_cell bytes, struct qres_buffer *intact) {
    return salvage_lines(bytes, verify_queue_line, intact);
}

/* An empty table stays, because some settings require the file to start. */
static int salvage_tokens(struct qres_cell bytes, struct qres_buffer *intact) {
    static const char header[] = "7f8b9e43 qres tokens 1\n";
    int result = salvage_lines(bytes, verify_queue_line, intact);

    if (intact->size == 0) {
        RETURN_IF_ERROR(qres_buffer_put(intact, header, strlen(header)));
    }
    return result;
}

/* Moves the header to `intact`. Another version yields QRES_E_VERSION. */
static int salvage_header(struct qres_cell *bytes, const char *header,
                          struct qres_buffer *intact) {
    size_t size = strlen(header);

    if (bytes->size < size || memcmp(bytes->text, header, size) != 0) {
        return QRES_E_VERSION;
    }
    *bytes = qres_cell_after(*bytes, size);
    return qres_buffer_put(intact, header, size);
}

static int verify_cursor_line(const struct qres_buffer *line) {
    struct forward_cursor cursor = {.line_count = 1}; /* after the header */
    int result = forward_cursor_parse(&cursor, qres_buffer_view(line));
    bool is_skipped = result == QRES_OK && cursor.names.count == 0;

    forward_cursor_free(&cursor);
    return is_skipped ? QRES_E_CHECKSUM : result;
}

static int salvage_cursor(struct qres_cell bytes, struct qres_buffer *intact) {
    RETURN_IF_ERROR(salvage_header(&bytes, "qres cursor 1\n", intact));
    return salvage_lines(bytes, verify_cursor_line, intact);
}

/* This file is replaced atomically, so a partial receipt is damage. */
static int salvage_receipts(struct qres_cell bytes,
                            struct qres_buffer *intact) {
    const size_t size = sizeof(struct forward_receipt);
    size_t file_size = bytes.size;

    RETURN_IF_ERROR(salvage_header(&bytes, "QRESRCP\1", intact));
    for (; bytes.size >= size; bytes = qres_cell_after(bytes, size)) {
        if (summed_file_kind.accepts(NULL,
                                     (struct qres_cell){bytes.text, size})) {
            RETURN_IF_ERROR(qres_buffer_put(intact, bytes.text, size));
        }
    }
    return intact->size == file_size ? QRES_OK : QRES_E_CHECKSUM;
}

static int salvage_uplinks(struct qres_cell bytes, struct qres_buffer *intact) {
    struct journal_contents found;
    int result = journal_parse(bytes, &found, &(struct fault){0});

    qres_buffer_free(&found.records);
    RETURN_IF_ERROR(result);
    RETURN_IF_ERROR(qres_buffer_put(intact, bytes.text, found.accepted_size));
    return found.is_damaged ? QRES_E_CHECKSUM : QRES_OK;
}

/* ---- files -------------------------------------------------------------- */

/* As file_kind.salvage, but keeps nothing of a file with a damaged header. */
static int salvage_records(const struct state_entry *entry,
                           struct qres_cell bytes, struct qres_buffer *intact) {
    return entry->shape == NULL || patterned_file_kind.accepts(entry, bytes)
               ? entry->kind->salvage(bytes, intact)
               : QRES_E_CHECKSUM;
}

static bool has_intact_records(const struct state_entry *entry,
                               struct qres_cell bytes) {
    struct qres_buffer intact = {0};
    int result = salvage_records(entry, bytes, &intact);

    qres_buffer_free(&intact);
    return result != QRES_E_CHECKSUM;
}

static int repair_records(struct examined_file *file, struct fault *fault) {
    const struct state_entry *entry =
        state_entry_find(examined_name(file), false);
    const char *name = platform_base_name(file->path);
    struct fault busy = {0};
    int lock = state_file_lock(
        STATE_PATH("%.*s%s", (int)(name - file->path), file->path,
                   entry->kind->lock != NULL ? entry->kind->lock
                                             : STATE_PATH(".lock-%s", name)),
        "a recorder uses it; stop the recorder and repeat the repair", &busy);
    struct qres_buffer bytes = {0};
    struct qres_buffer intact = {0};
    int result = state_file_read(file->path, &bytes, fault);

    if (bytes.data != NULL) {
        result = salvage_records(entry, qres_buffer_view(&bytes), &intact);
    } else if (result == QRES_E_IO &&
               examined_cause(file, result) == CAUSE_DAMAGE) {
        *fault = (struct fault){0};
        result = QRES_E_CHECKSUM;
    }
    if (result != QRES_E_CHECKSUM) {
        (void)fault_code(fault, result);
    } else if (intact.size == 0) {
        (void)patterned_file_kind.repair(file, fault);
    } else if (lock < 0) {
        (void)fault_set(fault, QRES_E_IO, "%s", busy.reason);
    } else if (examined_set_aside(file, entry->is_loss, entry->kind->outcome,
                                  fault) == QRES_OK) {
        (void)state_file_write(file->path, 0, qres_buffer_view(&intact), fault);
    }
    if (lock >= 0) {
        (void)close(lock);
    }
    qres_buffer_free(&bytes);
    qres_buffer_free(&intact);
    return fault->result;
}

const struct file_kind queue_file_kind = {
    verify_content, repair_records, .accepts = has_intact_records,
    .salvage = salvage_queue,
    .outcome = "kept its intact records; the notification of a damaged one "
               "may be lost or repeated"};
const struct file_kind tokens_file_kind = {
    verify_content,
    repair_records,
    .accepts = has_intact_records,
    .lock = "tokens.lock",
    .salvage = salvage_tokens,
    .outcome = "kept its intact tokens; create those that `qres token list` "
               "lacks again"};
const struct file_kind cursor_file_kind = {
    verify_content,
    repair_records,
    .accepts = has_intact_records,
    .lock = "lock",
    .salvage = salvage_cursor,
    .outcome = "kept its intact records; some rows may be forwarded again"};
const struct file_kind receipts_file_kind = {
    verify_content,
    repair_records,
    .accepts = has_intact_records,
    .lock = "receipts.lock",
    .salvage = salvage_receipts,
    .outcome = "kept its intact records; rows that a gateway repeats may be "
               "stored twice"};
const struct file_kind uplinks_file_kind = {
    verify_content,
    repair_records,
    .accepts = has_intact_records,
    .lock = "lock",
    .salvage = salvage_uplinks,
    .outcome = "the frames after the damage can no longer be decoded"};
