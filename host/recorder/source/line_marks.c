/*
 * line_marks.c: keeps checksums of lines and compares files with them.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "qres/hash.h"

#define PIECE_SIZE 4096

/* Two logs may share a header and a few readings, but not this many lines. */
#define DISTINCT_COUNT 8

/* ---- keeping ------------------------------------------------------------ */

/* Keeps gaps of up to 1/`density` of the distance to the nearer end. */
static void thin_to(struct line_marks *marks, uint64_t density) {
    struct line_mark *list = marks->list;
    uint64_t total = list[marks->count - 1].end;
    size_t kept = (size_t)2 * DISTINCT_COUNT;

    for (size_t i = kept; i < marks->count; i++) {
        bool is_last = i + DISTINCT_COUNT >= marks->count;
        uint64_t end = list[i].end;
        uint64_t distance = end < total - end ? end : total - end;

        if (is_last ||
            list[i + 1].end - list[kept - 1].end > distance / density) {
            list[kept++] = list[i];
        }
    }
    marks->count = kept;
}

static void thin(struct line_marks *marks) {
    for (uint64_t density = 32;
         density != 0 && marks->count > LINE_MARKS_MAX * 7 / 8;
         density = density * 3 / 4) {
        thin_to(marks, density);
    }
}

bool line_marks_put(struct line_marks *marks, struct line_mark mark) {
    uint64_t last;

    if (marks->list == NULL) {
        QRES_ASSERT(marks->count == 0);
        marks->list = malloc(LINE_MARKS_MAX * sizeof *marks->list);
    }
    if (marks->list == NULL || marks->count == LINE_MARKS_MAX) {
        return false;
    }
    last = marks->count == 0 ? 0 : marks->list[marks->count - 1].end;
    if (mark.end <= last || mark.size > mark.end - last) {
        return false;
    }
    marks->list[marks->count++] = mark;
    return true;
}

void line_marks_add(struct line_marks *marks, uint64_t offset,
                    const char *bytes, size_t size) {
    struct line_mark *open = &marks->open;

    while (size != 0) {
        const char *end = memchr(bytes, '\n', size);
        size_t piece = end == NULL ? size : (size_t)(end - bytes) + 1;

        if (open->end != offset || open->size > UINT32_MAX - piece) {
            *open = (struct line_mark){offset, 0, 0};
        }
        open->sum = qres_crc32c(open->sum, (const uint8_t *)bytes, piece);
        open->size += (uint32_t)piece;
        open->end += piece;
        if (end != NULL) {
            if (marks->count == LINE_MARKS_MAX) {
                thin(marks);
            }
            (void)line_marks_put(marks, *open);
            *open = (struct line_mark){0, 0, 0};
        }
        offset += piece;
        bytes += piece;
        size -= piece;
    }
}

void line_marks_cut(struct line_marks *marks, uint64_t offset) {
    while (marks->count != 0 && marks->list[marks->count - 1].end > offset) {
        marks->count--;
    }
    marks->open = (struct line_mark){0, 0, 0};
}

void line_marks_copy(struct line_marks *copy, const struct line_marks *marks,
                     uint64_t offset) {
    line_marks_cut(copy, 0);
    for (size_t i = 0; i < marks->count && marks->list[i].end <= offset; i++) {
        (void)line_marks_put(copy, marks->list[i]);
    }
}

void line_marks_free(struct line_marks *marks) {
    free(marks->list);
    *marks = (struct line_marks){NULL, 0, {0, 0, 0}};
}

/* ---- comparing ---------------------------------------------------------- */

/* Up to PIECE_SIZE bytes of the range; as pread. */
static ssize_t read_piece(int fd, uint8_t *piece, uint64_t offset,
                          uint64_t end) {
    size_t size =
        end - offset < PIECE_SIZE ? (size_t)(end - offset) : PIECE_SIZE;
    ssize_t got;

    do {
        got = pread(fd, piece, size, (off_t)offset);
    } while (got < 0 && errno == EINTR);
    return got;
}

int line_mark_matches(struct line_mark mark, int fd) {
    uint8_t piece[PIECE_SIZE];
    uint32_t sum = 0;

    for (uint64_t at = mark.end - mark.size; at < mark.end;) {
        ssize_t got = read_piece(fd, piece, at, mark.end);

        if (got <= 0) {
            return (int)got;
        }
        sum = qres_crc32c(sum, piece, (size_t)got);
        at += (uint64_t)got;
    }
    return sum == mark.sum;
}

static int has_line_ending(int fd, uint64_t offset, uint64_t end) {
    uint8_t piece[PIECE_SIZE];

    while (offset < end) {
        ssize_t got = read_piece(fd, piece, offset, end);

        if (got <= 0) {
            return (int)got;
        }
        if (memchr(piece, '\n', (size_t)got) != NULL) {
            return 1;
        }
        offset += (uint64_t)got;
    }
    return 0;
}

/* Up to DISTINCT_COUNT. */
static size_t count_distinct(const struct line_mark *list, size_t count) {
    size_t distinct = 0;

    for (size_t i = 0; i < count && distinct < DISTINCT_COUNT; i++) {
        size_t first = 0;

        while (list[first].sum != list[i].sum) {
            first++;
        }
        distinct += first == i;
    }
    return distinct;
}

int line_marks_end_matches(const struct line_marks *marks, int fd) {
    int result = marks->count >= DISTINCT_COUNT &&
                 count_distinct(marks->list + marks->count - DISTINCT_COUNT,
                                DISTINCT_COUNT) == DISTINCT_COUNT;

    for (size_t i = 1; i <= DISTINCT_COUNT && result == 1; i++) {
        result = line_mark_matches(marks->list[marks->count - i], fd);
    }
    return result;
}

int line_marks_compare(const struct line_marks *marks, int fd,
                       struct common_start *common) {
    struct stat facts;
    size_t count = 0;
    size_t distinct;
    int result = 1;

    *common = (struct common_start){.size = 0};
    if (fstat(fd, &facts) != 0) {
        return -1;
    }
    for (; count < marks->count; count++) {
        struct line_mark mark = marks->list[count];

        common->next = mark.end - mark.size;
        if (mark.end > (uint64_t)facts.st_size) {
            /* A line that ends early is another line. */
            result = has_line_ending(fd, common->next, (uint64_t)facts.st_size);
            common->may_continue = result == 0;
            break;
        }
        result = line_mark_matches(mark, fd);
        if (result != 1) {
            break;
        }
        common->size = common->next = mark.end;
    }
    distinct = count_distinct(marks->list, count);
    common->count = count;
    common->is_distinct = distinct == DISTINCT_COUNT;
    common->is_repetitive =
        !common->is_distinct && count != 0 && count >= 2 * distinct;
    return result < 0 ? -1 : 1;
}
