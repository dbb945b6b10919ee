/*
 * rollup_list.c: the names of a stream's rollups.
 *
 * Module: store/archive. Spec: spec/rollups.md 1.
 */
#include "store_archive_private.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "damage_report.h"
#include "directories.h"
#include "expected_files.h"
#include "file_reader.h"
#include "input.h"
#include "qres/bits.h"
#include "qres/hash.h"
#include "rollup_list.h"
#include "segment_list.h"
#include "state_file.h"

#define HASHED_SIZE 4096 /* at the end of a file; part of the format */

/* ---- sources ------------------------------------------------------------ */

static void add_number(struct qres_blake3 *hash, uint64_t number) {
    uint8_t bytes[sizeof number];

    qres_store64(bytes, number);
    qres_blake3_push(hash, bytes, sizeof bytes);
}

static uint32_t version_of(const struct qres_blake3 *hash) {
    uint8_t bytes[4];

    qres_blake3_pull(hash, 0, bytes, sizeof bytes);
    return (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 |
           (uint32_t)bytes[2] << 8 | bytes[3];
}

static void add_modification_time(struct qres_blake3 *hash, const char *path) {
    struct platform_status facts;

    add_number(hash, path != NULL && platform_stat(path, &facts) == 0
                         ? (uint64_t)facts.modified.seconds
                         : 0);
}

bool rollup_is_successor(const struct segment *segment,
                         const struct segment *other) {
    return segment->end_sequence > other->end_sequence &&
           segment->first_day <= other->last_day &&
           segment->last_day >= other->first_day;
}

struct rollup_file rollup_of_segment(const struct segment_list *list,
                                     size_t index) {
    const struct segment *segment = &list->segments[index];
    struct rollup_file file = {.first_day = segment->first_day,
                               .last_day = segment->last_day,
                               .first_sequence = segment->first_sequence,
                               .end_sequence = segment->end_sequence};
    char *path = segment_path(list, segment);
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    add_number(&hash, segment->end_sequence);
    add_number(&hash, segment->size);
    for (size_t i = 0; i < list->count; i++) {
        const struct segment *other = &list->segments[i];

        if (rollup_is_successor(other, segment)) {
            add_number(&hash, other->end_sequence);
            add_number(&hash, other->size);
        }
    }
    if (segment_deleted_part(list, segment) != DELETED_NONE) {
        add_number(&hash, list->tombstones.serial);
    }
    add_modification_time(&hash, path);
    free(path);
    file.version = version_of(&hash);
    return file;
}

/* Returns whether the file exists. */
static bool add_file(struct qres_blake3 *hash, const char *path) {
    uint8_t end[HASHED_SIZE];
    ssize_t end_size = 0;
    off_t size = 0;
    int file = open(path, O_RDONLY | O_CLOEXEC);

    if (file >= 0) {
        size = lseek(file, 0, SEEK_END);
        end_size = pread(file, end, sizeof end,
                         size > HASHED_SIZE ? size - HASHED_SIZE : 0);
        (void)close(file);
    }
    add_number(hash, (uint64_t)size);
    if (end_size > 0) {
        qres_blake3_push(hash, end, (size_t)end_size);
    }
    return file >= 0;
}

struct rollup_file rollup_of_day(const char *path, bool *has_tail) {
    const char *name = strrchr(path, '/') + 1;
    struct rollup_file file = {.first_day = archive_day_number(name),
                               .last_day = archive_day_number(name)};
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    qres_blake3_push(&hash, name, strlen(name));
    (void)add_file(&hash, path);
    *has_tail = add_file(&hash, STATE_PATH("%s-tail", path));
    file.first_sequence = version_of(&hash);
    (void)add_file(&hash,
                   STATE_PATH("%.*stime-zone", (int)(name - path), path));
    add_modification_time(&hash, path);
    file.version = version_of(&hash);
    return file;
}

/* ---- names -------------------------------------------------------------- */

#define ROLLUP_PATH(directory, file)                                           \
    STATE_PATH("%s/%08" PRIu32 "-%08" PRIu32 "_%" PRIu64 "-%" PRIu64           \
               "_%08" PRIx32 "_%" PRIu32 ".rollup",                            \
               directory, (file)->first_day, (file)->last_day,                 \
               (file)->first_sequence, (file)->end_sequence, (file)->version,  \
               (file)->retained_day)

static bool parse_name(const char *name, struct rollup_file *file) {
    uint64_t numbers[6];

    segment_name_split(name, 16, numbers);
    *file = (struct rollup_file){.first_day = (uint32_t)numbers[0],
                                 .last_day = (uint32_t)numbers[1],
                                 .first_sequence = numbers[2],
                                 .end_sequence = numbers[3],
                                 .version = (uint32_t)numbers[4],
                                 .retained_day = (uint32_t)numbers[5]};
    return strcmp(name, ROLLUP_PATH("", file) + 1) == 0;
}

char *rollup_path(const char *directory, const struct rollup_file *file) {
    return strdup(ROLLUP_PATH(directory, file));
}

/* ---- the list ----------------------------------------------------------- */

static int compare_sources(const void *left, const void *right) {
    const struct rollup_file *a = left;
    const struct rollup_file *b = right;
    const uint64_t pairs[][2] = {{a->first_day, b->first_day},
                                 {a->last_day, b->last_day},
                                 {a->first_sequence, b->first_sequence},
                                 {a->end_sequence, b->end_sequence}};

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        if (pairs[i][0] != pairs[i][1]) {
            return pairs[i][0] < pairs[i][1] ? -1 : 1;
        }
    }
    return 0;
}

int rollup_list_read(struct rollup_list *list, const char *state,
                     const char *stream, struct fault *fault) {
    ARRAY(struct rollup_file) found = {0};
    struct dir_list entries;
    const char *name;
    int result = QRES_OK;

    *list = (struct rollup_list){
        .directory = strdup(STATE_PATH(ROLLUP_DIRECTORY, state, stream))};
    if (!dir_list_open(&entries, list->directory) && errno != ENOENT &&
        errno != ENOTDIR) {
        return fault_system(fault, "cannot list the rollups");
    }
    while (result == QRES_OK && (name = dir_list_next(&entries)) != NULL) {
        struct rollup_file file;
        struct platform_status facts;

        if (parse_name(name, &file) && dir_list_stat(&entries, name, &facts)) {
            file.size = facts.size;
            result = ARRAY_PUSH(&found, file);
        }
    }
    dir_list_close(&entries);
    ARRAY_SORT(&found, compare_sources);
    list->files = found.items;
    list->count = found.count;
    return fault_code(fault, result);
}

struct rollup_file *rollup_list_match(struct rollup_list *list,
                                      const struct rollup_file *source) {
    struct rollup_file *current = NULL;
    struct rollup_file *file = list->count == 0
                                   ? NULL
                                   : bsearch(source, list->files, list->count,
                                             sizeof *source, compare_sources);

    if (file == NULL) {
        return NULL;
    }
    while (file != list->files && compare_sources(file - 1, source) == 0) {
        file--;
    }
    for (; file != list->files + list->count &&
           compare_sources(file, source) == 0;
         file++) {
        file->has_source = true;
        file->is_current = file->version == source->version;
        current = file->is_current ? file : current;
    }
    return current;
}

void rollup_list_free(struct rollup_list *list) {
    free(list->directory);
    free(list->files);
    *list = (struct rollup_list){0};
}

bool stored_content_is_intact(const struct input *in) {
    struct fault fault = {0};
    struct chunk_head head = {0};
    uint8_t magic[QRES_MAGIC_SIZE] = {0};
    size_t size;
    bool is_intact =

        input_read_at(in, 0, magic, sizeof magic, &size, &fault) == QRES_OK &&
        fault_magic(&fault, magic, "not a rollup") == QRES_OK;

    for (uint64_t at = sizeof magic; is_intact && at < in->size;
         at += head.size) {
        struct qres_chunk_view view;
        uint8_t *chunk =
            chunk_head_read(in, at, &head, &fault)
                ? chunk_read(in, at, (size_t)head.size, &view, &fault)
                : NULL;

        is_intact = chunk != NULL;
        free(chunk);
    }
    return is_intact && head.type == QRES_CHUNK_END;
}

bool stored_file_is_intact(const char *path) {
    struct input in;
    bool is_intact = input_open(&in, path, &(struct fault){0}) == QRES_OK &&
                     stored_content_is_intact(&in);

    input_close(&in);
    return is_intact;
}

bool rollup_is_intact(const char *directory, const struct rollup_file *file) {
    return stored_file_is_intact(ROLLUP_PATH(directory, file));
}

int rollup_lock(const char *directory, bool waits) {
    int lock = open(directory, O_RDONLY | O_CLOEXEC);

    if (lock >= 0 && flock(lock, LOCK_EX | (waits ? 0 : LOCK_NB)) != 0) {
        (void)close(lock);
        return -1;
    }
    return lock;
}

int rollup_rename(const char *directory, struct rollup_file *file,
                  uint32_t retained_day, struct fault *fault) {
    const char *from = ROLLUP_PATH(directory, file);

    file->retained_day = retained_day;
    if (!expected_remove(EXPECTED_ROLLUP, from)) {
        return fault_system(fault, "cannot rename a rollup");
    }
    RETURN_IF_ERROR(
        state_file_rename(from, ROLLUP_PATH(directory, file), fault));
    (void)expected_remove(EXPECTED_ROLLUP, from); /* as in rollup_remove() */
    expected_add(EXPECTED_ROLLUP, ROLLUP_PATH(directory, file));
    return QRES_OK;
}

void rollup_delete(const char *directory, const struct rollup_file *file) {
    (void)rollup_remove(directory, file, &(struct fault){0});
}

/* Maintenance may add a witness between the first two steps. */
int rollup_remove(const char *directory, const struct rollup_file *file,
                  struct fault *fault) {
    const char *path = ROLLUP_PATH(directory, file);

    return expected_remove(EXPECTED_ROLLUP, path) &&
                   (unlink(path) == 0 || errno == ENOENT) &&
                   expected_remove(EXPECTED_ROLLUP, path)
               ? QRES_OK
               : fault_system(fault, "cannot delete a rollup");
}

int rollup_list_remove_matched(const struct rollup_list *list,
                               struct fault *fault) {
    for (size_t i = 0; i < list->count; i++) {
        if (list->files[i].has_source) {
            RETURN_IF_ERROR(
                rollup_remove(list->directory, &list->files[i], fault));
        }
    }
    return list->count == 0
               ? QRES_OK
               : folder_keep(ROLLUP_PATH(list->directory, list->files), fault);
}
