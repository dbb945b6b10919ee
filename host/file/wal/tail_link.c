/*
 * tail_link.c: rows of a -tail that are still in a recorder's log.
 *
 * Module: file/wal. Spec: spec/wal.md 7.
 */
#include "file_wal_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ARCHIVE   "archive/"
#define NAME_SIZE 256
#define LINK_SIZE 16 /* hexadecimal digits at the end of the name */

uint64_t tail_link_make(void) {
    uint64_t link = 0;

    return platform_random(&link, sizeof link) == 0 ? link : 0;
}

/* STREAM/FILE at the end of a path; NULL unless "archive/" precedes it. */
static const char *below_archive(const char *path) {
    size_t at = strlen(path);
    unsigned slashes = 0;

    while (at != 0 && (path[at - 1] != '/' || ++slashes < 3)) {
        at--;
    }
    return slashes >= 2 && strncmp(path + at, ARCHIVE, strlen(ARCHIVE)) == 0
               ? path + at + strlen(ARCHIVE)
               : NULL;
}

static void make_name(const char *below, uint64_t link, char name[NAME_SIZE]) {
    (void)snprintf(name, NAME_SIZE, "%.200s %016llx", below,
                   (unsigned long long)link);
}

int tail_link_log(struct shared_log_writer *log, const char *path,
                  uint64_t link, uint64_t offset, struct qres_cell rows,
                  struct fault *fault) {
    const char *below = below_archive(path);
    char name[NAME_SIZE];
    const struct shared_log_record record = {SHARED_LOG_TABLE, name, offset,
                                             rows};

    QRES_ASSERT(below != NULL && link != 0);
    make_name(below, link, name);
    return shared_log_add(log, &record, fault);
}

uint64_t tail_link_of(const char *name) {
    const char *space = strrchr(name, ' ');

    return space != NULL && strlen(space + 1) == LINK_SIZE
               ? strtoull(space + 1, NULL, 16)
               : 0;
}

/* ---- reading ------------------------------------------------------------ */

/* Precedes each payload in the collected records. */
struct extent {
    uint64_t offset;
    size_t size;
};

int tail_link_keep(void *context, const struct shared_log_record *record,
                   struct fault *fault) {
    const struct extent extent = {record->position, record->payload.size};
    int result = qres_buffer_put(context, &extent, sizeof extent);

    if (result == QRES_OK) {
        result = qres_buffer_put(context, record->payload.text, extent.size);
    }
    return fault_code(fault, result);
}

/* The path as it is given comes first: archive/ may be a symbolic link. */
int tail_link_collect(const char *path, uint64_t link,
                      struct qres_buffer *records, struct fault *fault) {
    char *state =
        below_archive(path) != NULL ? strdup(path) : platform_real_path(path);
    const char *below = state != NULL ? below_archive(state) : NULL;
    char name[NAME_SIZE];
    struct shared_log_selection selection = {.kind = SHARED_LOG_TABLE,
                                             .name = name};
    int result =
        state == NULL && errno == ENOMEM ? fault_memory(fault) : QRES_OK;

    if (below != NULL) {
        make_name(below, link, name);
        memcpy(state + (below - state) - strlen(ARCHIVE), ".", sizeof ".");
        result = shared_log_select(state, &selection, tail_link_keep, records,
                                   fault);
    }
    free(state);
    return result;
}

/* A record has whole rows, so those after a damaged one can follow directly. */
int tail_link_apply(const struct qres_buffer *records, struct qres_buffer *text,
                    size_t *begin) {
    uint64_t end = text->size;
    struct extent extent;

    *begin = text->size;
    for (size_t at = 0; at < records->size; at += extent.size) {
        uint64_t known;

        memcpy(&extent, records->data + at, sizeof extent);
        at += sizeof extent;
        *begin = extent.offset < *begin ? (size_t)extent.offset : *begin;
        known = end > extent.offset ? end - extent.offset : 0;
        if (known >= extent.size) {
            continue;
        }
        if (qres_buffer_put(text, records->data + at + known,
                            extent.size - (size_t)known) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        end = extent.offset + extent.size;
    }
    return end == text->size ? QRES_OK : QRES_E_DATA;
}
