/*
 * alert_journal.c: the file STATE/alerts/journal.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md.
 */
#include "recorder_alerts_private.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base_platform.h"
#include "state_file.h"
#include "state_paths.h"

#define JOURNAL_PATH    "%s/alerts/journal"
#define COMPACTION_SIZE 131072
#define PHRASE_MIN      8 /* bytes */
#define REFERENCE_SIZE  4
#define OFFSET_END      (UINT32_C(1) << 21)

/* The tags, digits or other text that start at `at`. */
static struct qres_cell phrase_at(struct qres_cell text, size_t at) {
    uint8_t first = qres_cell_byte(text, at);
    size_t end = at;

    for (uint8_t byte = first; byte != 0 && byte != '\n';
         byte = qres_cell_byte(text, ++end)) {
        if (first == '{' ? byte == '\t'
                         : byte == '{' ||
                               is_ascii_digit(byte) != is_ascii_digit(first)) {
            break;
        }
    }
    return (struct qres_cell){text.text + at, end - at};
}

bool alert_journal_line(struct qres_cell file, size_t *at,
                        char line[ALERT_RECORD_SIZE]) {
    size_t size = 0;
    bool is_valid = true;

    for (; *at < file.size && file.text[*at] != '\n'; ++*at) {
        struct qres_cell part = {file.text + *at, 1};

        if (part.text[0] == 0) {
            size_t offset = 0;

            for (unsigned i = 1; is_valid && i < REFERENCE_SIZE; i++) {
                is_valid = qres_cell_byte(file, *at + 1) >= 128;
                offset = is_valid ? offset << 7 | (file.text[++*at] & 127u) : 0;
            }
            part =
                phrase_at(file, is_valid && offset < *at ? offset : file.size);
        } else {
            for (; qres_cell_byte(file, *at + 1) > '\n'; ++*at) {
                part.size++;
            }
        }
        is_valid &= part.size != 0 && part.size < ALERT_RECORD_SIZE - size;
        if (is_valid) {
            memcpy(line + size, part.text, part.size);
            size += part.size;
        }
    }
    ++*at;
    line[size] = '\0';
    return is_valid;
}

static void replay_journal(struct qres_cell file, struct alert_list *list) {
    struct excursion_record excursions = {0};
    struct name_table dropped = {0};

    for (size_t at = 0; at < file.size;) {
        char line[ALERT_RECORD_SIZE];
        struct alert alert;
        const char *rest;
        int64_t time_s;

        if (!alert_journal_line(file, &at, line)) {
            continue;
        }
        if ((rest = skip_start(line, JOURNAL_DROPPED)) != NULL) {
            (void)name_table_add(&dropped, qres_cell_of(rest));
        } else if ((rest = skip_start(line, JOURNAL_DISCARDED)) != NULL) {
            if (scalar_parse_integer(rest, list->discarded_s, ALERT_TIME_MAX_S,
                                     &time_s)) {
                list->discarded_s = time_s;
            }
        } else if (!excursions_parse(line, &excursions) &&
                   alert_parse(line, &alert)) {
            alert_list_drop(list, &dropped, false);
            name_table_free(&dropped);
            excursions_attach(&excursions, &alert);
            (void)alert_list_put(list, &alert);
        }
    }
    alert_list_drop(list, &dropped, false);
    name_table_free(&dropped);
}

void alert_journal_read(const char *state, struct alert_list *list) {
    struct qres_buffer file = {0};

    (void)state_file_read(STATE_PATH(JOURNAL_PATH, state), &file,
                          &(struct fault){0});
    replay_journal(qres_buffer_view(&file), list);
    qres_buffer_free(&file);
}

void alert_journal_free(struct alert_journal *journal) {
    name_table_free(&journal->phrases);
    ARRAY_FREE(&journal->offsets);
}

/* Offsets are valid only in the file as this writer left it. */
static bool follow_file(struct alert_journal *journal, int file) {
    struct stat status = {0};
    bool is_open = file >= 0 && fstat(file, &status) == 0;

    if (journal->inode != status.st_ino ||
        journal->size != (uint64_t)status.st_size) {
        alert_journal_free(journal);
    }
    journal->inode = status.st_ino;
    journal->size = (uint64_t)status.st_size;
    return is_open;
}

/* Adds records to `out`, which will follow `journal->size` bytes. */
static int encode_records(struct alert_journal *journal,
                          struct qres_cell records, struct qres_buffer *out) {
    for (size_t at = 0; at < records.size;) {
        struct qres_cell phrase = phrase_at(records, at);
        uint32_t number = name_table_find(&journal->phrases, phrase);
        uint64_t offset = journal->size + out->size;
        uint8_t reference[REFERENCE_SIZE] = {0};

        phrase.size += phrase.size == 0; /* a line feed */
        at += phrase.size;
        if (number != NAME_NONE) {
            offset = journal->offsets.items[number];
            for (unsigned i = REFERENCE_SIZE - 1; i != 0; i--, offset >>= 7) {
                reference[i] = (uint8_t)(offset | 128);
            }
            phrase = (struct qres_cell){reference, sizeof reference};
        } else if (phrase.size >= PHRASE_MIN && offset < OFFSET_END &&
                   ARRAY_RESERVE(&journal->offsets, 1) == QRES_OK &&
                   name_table_add(&journal->phrases, phrase) != NAME_NONE) {
            journal->offsets.items[journal->offsets.count++] = (uint32_t)offset;
        }
        RETURN_IF_ERROR(qres_buffer_put(out, phrase.text, phrase.size));
    }
    return QRES_OK;
}

struct rewrite {
    struct alert_journal *journal;
    struct qres_buffer bytes;
    int result;
};

static void write_record(void *context, struct alert *alert) {
    struct rewrite *rewrite = context;
    char line[2 * ALERT_RECORD_SIZE];

    if (rewrite->result == QRES_OK) {
        (void)alert_format(alert, line + excursions_format(alert, line));
        rewrite->result = encode_records(rewrite->journal, qres_cell_of(line),
                                         &rewrite->bytes);
    }
}

/* Starts from the file, which may also have the records of other recorders. */
static void compact(struct alert_journal *journal, const char *path,
                    struct qres_cell file, const char *stored_line) {
    struct alert_list list = {0};
    struct rewrite rewrite = {.journal = journal};
    struct stat status;

    replay_journal(file, &list);
    alert_journal_free(journal);
    journal->inode = journal->size = 0;
    alert_list_visit_past(&list, write_record, &rewrite);
    alert_list_visit_active(&list, write_record, &rewrite);
    if (rewrite.result == QRES_OK && list.discarded_s != 0) {
        rewrite.result =
            state_file_print(&rewrite.bytes, JOURNAL_DISCARDED "%" PRId64 "\n",
                             list.discarded_s);
    }
    if (rewrite.result == QRES_OK &&
        state_file_print(&rewrite.bytes, "%s", stored_line) == QRES_OK &&
        state_file_write(path, 0, qres_buffer_view(&rewrite.bytes),
                         &(struct fault){0}) == QRES_OK &&
        stat(path, &status) == 0) {
        journal->inode = status.st_ino;
        journal->size = journal->compacted_size = rewrite.bytes.size;
    }
    qres_buffer_free(&rewrite.bytes);
    alert_list_free(&list);
}

static bool append_locked(struct alert_journal *journal, const char *state,
                          int directory, struct qres_cell records,
                          bool needs_sync) {
    const char *path = STATE_PATH(JOURNAL_PATH, state);
    int file = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
    bool is_open = follow_file(journal, file);
    struct qres_buffer bytes = {0};
    /* The line feed ends a record that a crash has truncated. */
    bool is_written =
        is_open && qres_buffer_put(&bytes, "\n", 1) == QRES_OK &&
        encode_records(journal, records, &bytes) == QRES_OK &&
        write(file, bytes.data, bytes.size) == (ssize_t)bytes.size &&
        (!needs_sync ||
         (platform_sync_data(file) == 0 && platform_sync(directory) == 0));

    /* A retry must not repeat the records that were written. */
    while (!is_written && is_open &&
           ftruncate(file, (off_t)journal->size) != 0 && errno == EINTR) {
    }
    if (file >= 0) {
        (void)close(file);
    }
    journal->size += bytes.size;
    qres_buffer_free(&bytes);
    if (!is_written) {
        alert_journal_free(journal);
    }
    return is_written;
}

/* The descriptor of the directory, or -1. */
static int lock_journal(const char *state) {
    int directory = open(STATE_PATH("%s/alerts", state), O_RDONLY | O_CLOEXEC);

    if (directory >= 0) {
        (void)flock(directory, LOCK_EX); /* some file systems have no locks */
    }
    return directory;
}

bool alert_journal_append(struct alert_journal *journal, const char *state,
                          const struct qres_buffer *records, bool needs_sync) {
    int directory = -1;
    bool is_written;

    if (records->size == 0) {
        return true;
    }
    if (access(STATE_PATH("%s/alerts", state), F_OK) == 0 ||
        archive_make_folder(STATE_PATH("%s/alerts", state),
                            &(struct fault){0}) == QRES_OK) {
        directory = lock_journal(state);
    }
    if (directory < 0) {
        return false;
    }
    is_written = append_locked(journal, state, directory,
                               qres_buffer_view(records), needs_sync);
    (void)close(directory);
    return is_written;
}

bool alert_journal_is_large(const struct alert_journal *journal) {
    return journal->size > COMPACTION_SIZE + 2 * journal->compacted_size;
}

struct history_result alert_journal_store(struct alert_journal *journal,
                                          const char *state) {
    const char *path = STATE_PATH(JOURNAL_PATH, state);
    bool is_large = alert_journal_is_large(journal);
    int directory = lock_journal(state);
    struct history_result result = {0};
    struct qres_buffer file = {0};
    char line[sizeof JOURNAL_STORED + 24];

    if (directory < 0) {
        return result;
    }
    if (is_large) {
        journal->compacted_size = journal->size; /* delays a retry */
    }
    if (state_file_read(path, &file, &result.fault) == QRES_OK &&
        alert_history_store(state, qres_buffer_view(&file), &result) ==
            QRES_OK) {
        (void)snprintf(line, sizeof line, JOURNAL_STORED "%" PRId64 "\n",
                       result.lost_s);
        if (result.has_stored) {
            (void)append_locked(journal, state, directory, qres_cell_of(line),
                                false);
        }
        if (is_large) {
            compact(journal, path, qres_buffer_view(&file), line);
        }
    }
    (void)close(directory);
    qres_buffer_free(&file);
    return result;
}
