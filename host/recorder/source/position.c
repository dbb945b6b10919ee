/*
 * position.c: five lines in STATE/follow/STREAM.
 *
 *     INODE OFFSET SUM HEAD_SIZE HEAD
 *     NAMES OF THE COLUMNS
 *     FILE ROWS DONE          of the table; FILE is "-" where there is none
 *     FILE ROWS DONE          of text
 *     END SIZE SUM ...        line marks; release 0.3 has none
 *
 * A further "FILE ROWS" follows DONE for each other file that was open.
 *
 * Program: qresd.
 */
#include "position.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive_paths.h"
#include "folder.h"
#include "hook.h"
#include "qres/hash.h"
#include "writeback.h"

#define SUMMED    64   /* bytes */
#define HEAD_MOST 4096 /* names of many columns, and a row */

/* 0: they cannot be read. */
static uint32_t sum_of(int fd, uint64_t offset, size_t size) {
    uint8_t bytes[HEAD_MOST];
    ssize_t got = pread(fd, bytes, size, (off_t)offset);

    return got == (ssize_t)size ? qres_crc32c(0, bytes, size) : 0;
}

uint32_t place_sum(int fd, uint64_t offset) {
    size_t size = offset < SUMMED ? (size_t)offset : SUMMED;

    return sum_of(fd, offset - size, size);
}

void place_note(struct place *place, int fd) {
    uint32_t size =
        place->offset < HEAD_MOST ? (uint32_t)place->offset : HEAD_MOST;
    uint32_t head = size > place->head_size ? sum_of(fd, 0, size) : 0;

    place->sum = place_sum(fd, place->offset);
    if (head != 0) {
        place->head_size = size;
        place->head = head;
    }
}

bool place_is_known(const struct place *place) {
    return place->sum != 0 || place->head_size != 0;
}

/* A file whose first lines were edited is still known by its last ones. */
int place_matches(const struct place *place, const struct line_marks *marks,
                  int fd) {
    const struct line_mark head = {place->head_size, place->head_size,
                                   place->head};
    const struct line_mark end = {
        place->offset,
        place->offset < SUMMED ? (uint32_t)place->offset : SUMMED, place->sum};
    struct stat facts;
    int result =
        fstat(fd, &facts) != 0 ? -1 : (uint64_t)facts.st_size >= place->offset;

    if (result == 1 && place->sum != 0) {
        result = line_mark_matches(end, fd);
    }
    if (result == 1 && marks->count != 0) {
        result = line_mark_matches(marks->list[marks->count - 1], fd);
    }
    if (result != 1) {
        return result;
    }
    result = line_mark_matches(head, fd);
    return result == 0 && (uint64_t)facts.st_size >= place->head_size
               ? line_marks_end_matches(marks, fd)
               : result;
}

static char *path_of(const char *state, const char *stream, const char *end) {
    char name[160];

    (void)snprintf(name, sizeof name, "follow/%s%s", stream, end);
    return path_join(state, name);
}

static void make_folder(const char *state) {
    char *folder = path_join(state, "follow");
    struct fault ignored = {0}; /* creating a file there fails as well */

    if (folder != NULL && access(folder, F_OK) != 0) {
        (void)archive_make_folder(folder, &ignored);
    }
    free(folder);
}

int position_lock(const char *state, const char *stream) {
    char *path = path_of(state, stream, ".lock");
    int lock;

    make_folder(state);
    lock = path == NULL ? -1 : open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    free(path);
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0) {
        int error = errno;

        (void)close(lock);
        errno = error;
        return -1;
    }
    return lock;
}

/* Reads "FILE ROWS" and moves past it. False at the end of the line. */
static bool read_file(struct position_kept *kept, char **at) {
    char *name = *at + strspn(*at, " ");
    size_t size = strcspn(name, " ");
    struct position_file *file;

    if (name[size] != ' ' || size >= POSITION_FILE_SIZE ||
        kept->count == POSITION_FILE_COUNT_MAX) {
        return false;
    }
    file = &kept->files[kept->count++];
    *file = (struct position_file){.rows = strtoull(name + size, at, 10)};
    memcpy(file->name, name, *name == '-' ? 0 : size);
    return true;
}

/* Files of earlier versions end behind the second line. */
static void read_kept(struct position *position, FILE *file, char **line,
                      size_t *room) {
    for (unsigned i = 0; i < POSITION_KINDS; i++) {
        char *at = getline(line, room, file) > 0 ? *line : NULL;

        if (at == NULL || !read_file(&position->kept[i], &at)) {
            return;
        }
        position->kept[i].done = strtoull(at, &at, 10);
        while (read_file(&position->kept[i], &at)) {
        }
    }
}

static void read_marks(struct position *position, const char *line) {
    struct line_mark mark;
    char *end;

    do {
        mark.end = strtoull(line, &end, 10);
        mark.size = (uint32_t)strtoul(end, &end, 10);
        mark.sum = (uint32_t)strtoul(end, &end, 10);
        line = end;
    } while (mark.end <= position->place.offset &&
             line_marks_put(&position->marks, mark));
}

int position_load(struct position *position, const char *state,
                  const char *stream) {
    char *path = path_of(state, stream, "");
    FILE *file = path == NULL ? NULL : fopen(path, "re");
    int error = errno;
    char *line = NULL;
    char *end = NULL;
    size_t room = 0;
    ssize_t size = -1;
    bool is_read = false;

    free(path);
    position_free(position);
    if (file == NULL) {
        errno = error;
        return error == ENOENT || error == ENOTDIR ? 0 : -1;
    }
    if (getline(&line, &room, file) > 0) {
        position->place.inode = strtoull(line, &end, 10);
        is_read = end != line && *end == ' ';
        position->place.offset = is_read ? strtoull(end, &end, 10) : 0;
        position->place.sum = is_read ? (uint32_t)strtoul(end, &end, 10) : 0;
        /* Earlier versions end here. */
        position->place.head_size =
            is_read ? (uint32_t)strtoul(end, &end, 10) : 0;
        position->place.head = is_read ? (uint32_t)strtoul(end, NULL, 10) : 0;
        is_read &= position->place.head_size <= HEAD_MOST;
        size = getline(&line, &room, file);
    }
    if (is_read && size > 1) {
        is_read = qres_buffer_put(&position->title, line, (size_t)size - 1) ==
                  QRES_OK;
    }
    if (is_read) {
        read_kept(position, file, &line, &room);
        if (getline(&line, &room, file) > 0) {
            read_marks(position, line);
        }
    } else if (ferror(file) == 0) {
        news("%s: the saved read position is corrupt; reading the file from "
             "the start, so some lines may be recorded twice",
             stream);
    }
    error = ferror(file) != 0 ? EIO : 0;
    free(line);
    (void)fclose(file);
    errno = error;
    return error != 0 ? -1 : is_read;
}

static bool print_kept(const struct position_kept *kept, FILE *file) {
    static const struct position_file none = {"-", 0};
    const struct position_file *first = kept->count != 0 ? kept->files : &none;
    bool is_written = fprintf(file, "%s %" PRIu64 " %" PRIu64, first->name,
                              first->rows, kept->done) > 0;

    for (size_t i = 1; i < kept->count; i++) {
        is_written &= fprintf(file, " %s %" PRIu64, kept->files[i].name,
                              kept->files[i].rows) > 0;
    }
    return is_written && fputc('\n', file) != EOF;
}

static bool print_position(const struct position *position, FILE *file) {
    const struct qres_buffer *title = &position->title;
    bool is_written = fprintf(file,
                              "%" PRIu64 " %" PRIu64 " %" PRIu32 " %" PRIu32
                              " %" PRIu32 "\n%.*s\n",
                              position->place.inode, position->place.offset,
                              position->place.sum, position->place.head_size,
                              position->place.head, (int)title->size,
                              title->size == 0 ? "" : (char *)title->data) > 0;

    for (unsigned i = 0; i < POSITION_KINDS; i++) {
        is_written &= print_kept(&position->kept[i], file);
    }
    for (size_t i = 0; i < position->marks.count; i++) {
        const struct line_mark *mark = &position->marks.list[i];

        is_written &= fprintf(file, "%" PRIu64 " %" PRIu32 " %" PRIu32 " ",
                              mark->end, mark->size, mark->sum) > 0;
    }
    return is_written && fputc('\n', file) != EOF;
}

static bool write_file(const char *path, const char *text, size_t size) {
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    ssize_t count = 0;
    bool is_synced;

    if (fd < 0) {
        return false;
    }
    while (size != 0 && (count >= 0 || errno == EINTR)) {
        count = write(fd, text, size);
        text += count > 0 ? count : 0;
        size -= count > 0 ? (size_t)count : 0;
    }
    is_synced = size == 0 && writeback_sync_data(fd) == 0;
    return close(fd) == 0 && is_synced;
}

bool position_save(const struct position *position, const char *state,
                   const char *stream) {
    char *path = path_of(state, stream, "");
    char *next = path_of(state, stream, "~");
    char *text = NULL;
    size_t size = 0;
    FILE *file =
        path != NULL && next != NULL ? open_memstream(&text, &size) : NULL;
    bool is_kept = false;

    if (file != NULL) {
        is_kept = print_position(position, file);
        is_kept &= fclose(file) == 0;
        make_folder(state);
        is_kept = is_kept && write_file(next, text, size) &&
                  rename(next, path) == 0 && folder_sync(path) == 0;
    }
    free(text);
    free(path);
    free(next);
    return is_kept;
}

void position_free(struct position *position) {
    qres_buffer_free(&position->title);
    line_marks_free(&position->marks);
    *position = (struct position){.place = {.inode = 0}};
}
