/*
 * line_marks.h: checksums of some lines of a followed file.
 *
 * Module: recorder/source. They show how much of a replaced file has been
 * recorded. A short file has a mark for each line. In a long one the marks are
 * dense near both ends and thin out towards the middle, so their number is
 * bounded.
 */
#ifndef QRESD_LINE_MARKS_H
#define QRESD_LINE_MARKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LINE_MARKS_MAX 192

struct line_mark {
    uint64_t end;  /* offset after the line ending */
    uint32_t size; /* bytes */
    uint32_t sum;  /* CRC-32C */
};

/* Zeroed: no marks. */
struct line_marks {
    struct line_mark *list; /* [LINE_MARKS_MAX], by offset; or NULL */
    size_t count;
    struct line_mark open; /* the line that has not ended yet */
};

/* The beginning that a file has in common with the marked one. */
struct common_start {
    uint64_t size;      /* up to the last mark that matches */
    uint64_t next;      /* where the next marked line begins */
    size_t count;       /* marks that match */
    bool is_distinct;   /* too varied for another file to begin like that */
    bool is_repetitive; /* a few lines that repeat, as constant readings do */
    bool may_continue;  /* the file ends before it differs from any mark */
};

/* Marks lines among bytes read at `offset`. Without memory it marks none. */
void line_marks_add(struct line_marks *marks, uint64_t offset,
                    const char *bytes, size_t size);
/* Adds a stored mark; false if it is out of order or there is no room. */
bool line_marks_put(struct line_marks *marks, struct line_mark mark);
/* Drops the marks after `offset`, where reading continues. */
void line_marks_cut(struct line_marks *marks, uint64_t offset);
/* Makes `copy` hold the marks up to `offset`. */
void line_marks_copy(struct line_marks *copy, const struct line_marks *marks,
                     uint64_t offset);
void line_marks_free(struct line_marks *marks);

/*
 * The following return 1 for yes, 0 for no, and -1 with errno if the file
 * cannot be read: a read error says nothing about its identity.
 */

/* Whether `size` bytes before `end` have this checksum. */
int line_mark_matches(struct line_mark mark, int fd);
/* Whether the last marked lines match and are too varied for a coincidence. */
int line_marks_end_matches(const struct line_marks *marks, int fd);
/* Compares from the start. Returns 1 or -1. */
int line_marks_compare(const struct line_marks *marks, int fd,
                       struct common_start *common);

#endif
