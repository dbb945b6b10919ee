/*
 * uplink_journal.c: the file in which a stream keeps its frames.
 *
 * Module: recorder/stream. Spec: spec/uplink_journal.md 1, 4 and 5.
 */
#include "recorder_stream.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "directories.h"
#include "input.h"
#include "uplink_receiver.h"
#include "wall_clock.h"

#define JOURNAL_NAME        "journal"
#define JOURNAL_OF(journal) STATE_PATH("%s/" JOURNAL_NAME, (journal)->directory)

/* ---- opening ------------------------------------------------------------ */

static void delete_leftovers(const struct uplink_journal *journal) {
    static const char prefix[] = "." JOURNAL_NAME;
    struct dir_list files;
    const char *name;

    (void)dir_list_open(&files, journal->directory);
    while ((name = dir_list_next(&files)) != NULL) {
        if (strncmp(name, prefix, sizeof prefix - 1) == 0) {
            dir_list_remove(&files, name);
        }
    }
    dir_list_close(&files);
}

/* The last run may have ended between a write and its sync. */
static int read_synced(struct uplink_journal *journal, struct fault *fault) {
    struct qres_buffer *image = &journal->image;
    const char *path = JOURNAL_OF(journal);
    struct input input;

    RETURN_IF_ERROR(input_open(&input, path, fault));
    if (folder_sync_file(input.fd) != 0) {
        (void)fault_system(fault, "cannot sync");
    } else if (folder_keep(path, fault) == QRES_OK &&
               input_take_all(&input, &image->data, &image->size, fault) ==
                   QRES_OK) {
        image->capacity = image->size;
    }
    input_close(&input);
    return fault->result;
}

int uplink_journal_set_aside(struct uplink_journal *journal, const char *stream,
                             size_t kept_size, struct fault *fault) {
    const char *path = STATE_PATH("%s/damaged-%llu", journal->directory,
                                  (unsigned long long)wall_clock_us());

    /* With a link, the accepted blocks stay in place until the next write. */
    if (link(JOURNAL_OF(journal), path) != 0 &&
        rename(JOURNAL_OF(journal), path) != 0) {
        (void)fault_system(fault, "cannot rename the damaged journal");
    } else {
        news("%s: the uplink journal is damaged after byte %zu and was kept as "
             "%s; recording continues, but the frames after that byte are no "
             "longer available for decoding or repair; check the disk",
             stream, kept_size, path);
    }
    journal->image.size = kept_size;
    journal->must_rewrite = true;
    return fault->result;
}

int uplink_journal_open(struct uplink_journal *journal, const char *state,
                        const char *stream, struct journal_contents *found,
                        struct fault *fault) {
    struct qres_buffer *image = &journal->image;

    *found = (struct journal_contents){0};
    *journal = (struct uplink_journal){.lock = -1};
    journal->directory = strdup(STATE_PATH("%s/uplinks/%s", state, stream));
    if (journal->directory == NULL) {
        return fault_memory(fault);
    }
    journal->lock =
        state_file_lock(STATE_PATH("%s/lock", journal->directory),
                        "another recorder receives the uplinks of this stream; "
                        "stop it or use another state directory",
                        fault);
    if (journal->lock < 0) {
        return fault->result = QRES_E_IO;
    }
    delete_leftovers(journal);
    if (access(JOURNAL_OF(journal), F_OK) != 0 && errno == ENOENT) {
        return QRES_OK;
    }
    if (read_synced(journal, fault) != QRES_OK ||
        journal_parse((struct qres_cell){image->data, image->size}, found,
                      fault) != QRES_OK) {
        return fault->result;
    }
    if (!found->is_damaged && found->accepted_size != image->size) {
        news("%s: ignoring an incomplete write of %zu bytes at the end of the "
             "uplink journal",
             stream, image->size - found->accepted_size);
        image->size = found->accepted_size;
    }
    journal->message_count = found->message_count;
    return QRES_OK;
}

void uplink_journal_close(struct uplink_journal *journal) {
    if (journal->lock >= 0) {
        (void)close(journal->lock);
    }
    qres_buffer_free(&journal->image);
    free(journal->directory);
}

/* ---- writing ------------------------------------------------------------ */

/* Writes the bytes of `image` after `from`; with 0, to a new file. */
static int write_from(struct uplink_journal *journal,
                      const struct qres_buffer *image, size_t from,
                      struct fault *fault) {
    int result =
        state_file_write(JOURNAL_OF(journal), from,
                         qres_cell_after(qres_buffer_view(image), from), fault);

    /* A failed replacement may have left either file. */
    journal->must_rewrite = from == 0 && result != QRES_OK;
    return result;
}

static bool can_append(const struct uplink_journal *journal) {
    struct stat facts;

    return !journal->must_rewrite && stat(JOURNAL_OF(journal), &facts) == 0 &&
           (uint64_t)facts.st_size >= journal->image.size;
}

int uplink_journal_append(struct uplink_journal *journal,
                          struct qres_cell records, uint64_t message_count,
                          struct fault *fault) {
    size_t before = journal->image.size;
    size_t from = can_append(journal) ? before : 0;

    if (journal_add_block(&journal->image, records) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    if (write_from(journal, &journal->image, from, fault) != QRES_OK) {
        journal->image.size = before;
        return fault->result;
    }
    journal->message_count += message_count;
    return QRES_OK;
}

int uplink_journal_replace(struct uplink_journal *journal,
                           struct qres_cell records, struct fault *fault) {
    struct qres_buffer image = {0};

    if (fault_code(fault, journal_add_block(&image, records)) != QRES_OK ||
        write_from(journal, &image, 0, fault) != QRES_OK) {
        qres_buffer_free(&image);
        return fault->result;
    }
    qres_buffer_free(&journal->image);
    journal->image = image;
    return QRES_OK;
}
