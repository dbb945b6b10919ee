/*
 * follow.c: reads a file that grows, is rotated, or is replaced by a copy.
 *
 * Module: qresd. A file is identified by its content, because copying it or
 * mounting its card again changes the inode. The inode only shows that the path
 * leads to another file, and settles which of two matching files was read.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "source_kinds.h"

#define ROTATED_SIZE 4096

/*
 * A file that is shorter than the position and matches so far may be a copy in
 * progress. It counts as different once it has grown in this many seconds
 * without reaching another mark. Constant readings prove nothing, so they get
 * only a brief wait.
 */
#define HOLD_GROWING_S 60
#define HOLD_BRIEF_S   3

/* After a rotation, the writer may use the old file until it is signalled. */
#define LINGER_S 10

/* Opening a FIFO must not wait for a writer. */
static int open_path(const char *path, struct stat *facts) {
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);

    if (fd >= 0 && fstat(fd, facts) != 0) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

/* 0 stands for no file. */
static uint64_t inode_of(const struct stat *facts) {
    return facts->st_ino == 0 ? 1 : (uint64_t)facts->st_ino;
}

/* PLACE.1, where log files are rotated to; -1 unless it is a regular file. */
static int open_rotated(const struct source *source, struct stat *facts) {
    char path[ROTATED_SIZE];

    (void)snprintf(path, sizeof path, "%s.1", source->place);
    return stat(path, facts) == 0 && S_ISREG(facts->st_mode)
               ? open_path(path, facts)
               : -1;
}

static void close_file(struct source *source) {
    if (source->fd >= 0) {
        (void)close(source->fd);
    }
    source->fd = -1;
    source->is_cut_short = false;
}

/* Continues in another file from the same position. */
static void adopt(struct source *source, int fd, const struct stat *facts) {
    close_file(source);
    source->fd = fd;
    source->at.inode = inode_of(facts);
}

/* The next tick opens the path again, perhaps on a card mounted since. */
static void fail_read(struct source *source) {
    source_report(source, "cannot read", errno);
    close_file(source);
}

/* ---- a file with other content ------------------------------------------ */

/* Everything after `offset` is new. */
static void restart_at(struct source *source, uint64_t offset) {
    struct position *kept = &source->kept;
    struct lines *lines = &source->lines;

    if (offset != 0 && offset == source->at.offset - lines->begun.size) {
        lines->read -= lines->begun.size; /* that line is read again */
        lines->begun.size = 0;
    }
    /* In an edited file, the end of an incomplete line may follow later. */
    lines->is_fragment = offset != 0 && lines->begun.size != 0;
    source_end_line(source);
    source->at = (struct place){.inode = source->at.inode,
                                .offset = offset,
                                .begun = source->at.begun + 1};
    place_note(&source->at, source->fd);
    line_marks_cut(&source->marks, offset);
    source->hold = (struct hold){0};
    if (!source->has_read) { /* so the worker does not use the position yet */
        kept->place = source->at;
        line_marks_copy(&kept->marks, &source->marks, offset);
        /* Without a file: the place is kept before the first rows go to one. */
        memset(kept->kept, 0, sizeof kept->kept);
        memset(source->since, 0, sizeof source->since);
        memset(source->skip, 0, sizeof source->skip);
    }
}

/* Equal rows with their own timestamps are the same rows, however few. */
static int compare_start(const struct source *source, int fd,
                         struct common_start *common) {
    int result = line_marks_compare(&source->marks, fd, common);

    common->is_distinct |=
        source->lines.has_time && common->count >= 2 && !common->is_repetitive;
    return result;
}

static void report_new(const struct source *source) {
    news("%s: %s has new content; reading it from the start", source->name,
         source->place);
}

static void diverge(struct source *source, const struct common_start *common) {
    unsigned long long offset = common->size;

    if (!common->is_distinct) {
        report_new(source);
    } else if (common->next == offset && !common->may_continue) {
        news("%s: %s differs from the recorded file after byte %llu; reading "
             "it from there",
             source->name, source->place, offset);
    } else {
        news("%s: %s is known to match the recorded file only up to byte %llu; "
             "reading it from there, so some lines may be recorded twice",
             source->name, source->place, offset);
    }
    restart_at(source, common->is_distinct ? offset : 0);
    memset(source->skip, 0, sizeof source->skip);
}

/* Whether to wait for a file that matches as far as it goes. */
static bool keeps_waiting(struct source *source,
                          const struct common_start *common) {
    struct hold *hold = &source->hold;
    struct stat facts;

    if (!common->may_continue || fstat(source->fd, &facts) != 0) {
        return false;
    }
    if (common->is_distinct && !hold->is_reported) {
        hold->is_reported = true;
        news("%s: %s is a shorter copy of the recorded file; waiting for new "
             "lines",
             source->name, source->place);
    }
    if (common->is_repetitive) {
        hold->looks++;
    } else if (!hold->is_on || common->size != hold->matched) {
        hold->looks = 0;
    } else {
        hold->looks += (uint64_t)facts.st_size != hold->size;
    }
    hold->is_on = true;
    hold->matched = common->size;
    hold->size = (uint64_t)facts.st_size;
    return hold->looks <=
           (common->is_repetitive ? HOLD_BRIEF_S : HOLD_GROWING_S);
}

/* With copytruncate, the rest of the file is in its copy, PLACE.1. */
static bool go_on_in_rotated(struct source *source) {
    struct stat facts;
    int fd = place_is_known(&source->at) ? open_rotated(source, &facts) : -1;

    if (fd >= 0 && place_matches(&source->at, &source->marks, fd) == 1) {
        adopt(source, fd, &facts);
        return true;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return false;
}

/* Whether reading can continue, at the position or at a corrected one. */
static bool check_content(struct source *source) {
    int same = place_matches(&source->at, &source->marks, source->fd);
    bool may_have_rest = !source->hold.is_on && !source->has_switched;
    struct common_start common;

    source->has_switched = false;
    if (same == 1 || (same == 0 && may_have_rest && go_on_in_rotated(source))) {
        source->hold = (struct hold){0};
        return true;
    }
    if (same < 0 || compare_start(source, source->fd, &common) < 0) {
        fail_read(source);
        return false;
    }
    if (keeps_waiting(source, &common)) {
        return false;
    }
    diverge(source, &common);
    return true;
}

/* ---- reading ------------------------------------------------------------ */

/* A position of release 0.3 has no marks: the first lines get theirs now. */
static void mark_first_lines(struct source *source) {
    uint64_t offset = source->at.offset;
    ssize_t size =
        pread(source->fd, source_buffer,
              offset < SOURCE_READ_SIZE ? (size_t)offset : SOURCE_READ_SIZE, 0);

    line_marks_add(&source->marks, 0, source_buffer,
                   size > 0 ? (size_t)size : 0);
}

void follow_read(struct source *source) {
    source->is_cut_short = false;
    if (!check_content(source)) {
        return;
    }
    if (!source->has_read && source->marks.count == 0) {
        mark_first_lines(source);
    }
    source->has_read |= source->at.offset != 0 || source->table != NULL;
    while (!source_is_full(source)) {
        ssize_t size = pread(source->fd, source_buffer, SOURCE_READ_SIZE,
                             (off_t)source->at.offset);

        if (size < 0 && errno == EINTR) {
            continue;
        }
        if (size < 0) {
            fail_read(source);
            return;
        }
        source->read_error = 0;
        if (size == 0) {
            source->is_at_end = true;
            return;
        }
        line_marks_add(&source->marks, source->at.offset, source_buffer,
                       (size_t)size);
        source->at.offset += (uint64_t)size;
        source->has_read = true;
        source->lingers = 0;
        place_note(&source->at, source->fd);
        source_take(source, source_buffer, (size_t)size);
    }
    source->is_cut_short = true;
}

/* ---- the path ----------------------------------------------------------- */

/* Whether the file that was read last is now PLACE.1. */
static int open_last_rotated(const struct source *source, struct stat *facts) {
    int fd = open_rotated(source, facts);

    if (fd >= 0 && inode_of(facts) != source->at.inode) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool path_matches(const struct source *source) {
    struct stat facts;
    int fd = stat(source->place, &facts) == 0 && S_ISREG(facts.st_mode)
                 ? open_path(source->place, &facts)
                 : -1;
    bool is_same = fd >= 0 && place_is_known(&source->at) &&
                   place_matches(&source->at, &source->marks, fd) == 1;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_same;
}

/*
 * Without an open file, the position may belong to one that was rotated in the
 * meantime. If the inode alone matches, the file was rewritten before that, or
 * the inodes were renumbered.
 */
static bool find_rotated(struct source *source) {
    struct stat facts;
    int fd = open_last_rotated(source, &facts);

    if (fd >= 0 && (place_matches(&source->at, &source->marks, fd) == 1 ||
                    !path_matches(source))) {
        adopt(source, fd, &facts);
        return true;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return access(source->place, F_OK) != 0 && go_on_in_rotated(source);
}

/*
 * A log of constant readings matches its predecessor without being a copy. It
 * is new if the predecessor was renamed rather than replaced.
 */
static bool is_successor(const struct source *source,
                         const struct common_start *common) {
    struct stat facts;
    int fd = common->is_distinct ? -1 : open_last_rotated(source, &facts);

    if (fd >= 0) {
        (void)close(fd);
    }
    return fd >= 0 || (common->is_repetitive &&
                       fstat(source->fd, &facts) == 0 && facts.st_nlink != 0);
}

/* The path leads to another regular file than the one that is open, if any. */
static void switch_file(struct source *source, int fd,
                        const struct stat *facts) {
    bool is_open = source->fd >= 0;
    struct common_start common;
    bool is_new =
        !place_is_known(&source->at) && inode_of(facts) != source->at.inode;

    if (is_open && compare_start(source, fd, &common) == 1) {
        is_new |= is_successor(source, &common) ||
                  (!common.is_distinct && !common.may_continue &&
                   place_matches(&source->at, &source->marks, fd) == 0);
    }
    if (is_new && is_open && source->hold.is_on &&
        compare_start(source, source->fd, &common) == 1) {
        diverge(source, &common); /* its unread lines come first */
        (void)close(fd);
        return;
    }
    if (is_new && source->at.offset != 0) {
        report_new(source);
    }
    adopt(source, fd, facts);
    source->has_switched = is_open;
    source->lingers = 0;
    if (is_new) { /* rows that the last run recorded may continue into it */
        restart_at(source, 0);
    }
}

static bool is_open_file(const struct source *source,
                         const struct stat *facts) {
    struct stat own;

    return source->fd >= 0 && fstat(source->fd, &own) == 0 &&
           own.st_ino == facts->st_ino && own.st_dev == facts->st_dev;
}

static void report_missing(struct source *source, int error) {
    if (source->fd < 0 && source->device == NULL && !source->is_missing) {
        news("%s: %s%s: %s", source->name, source->is_test ? "" : "waits for ",
             source->place, strerror(error));
        source->is_missing = true;
    }
}

static void switch_to_device(struct source *source, uv_loop_t *loop, int fd) {
    source_end_line(source);
    close_file(source);
    source->at = (struct place){.begun = source->at.begun + 1};
    line_marks_cut(&source->marks, 0);
    memset(source->skip, 0, sizeof source->skip);
    source->hold = (struct hold){0};
    source->has_read = true;
    source->is_at_end = true;
    device_open(source, loop, fd);
}

static void look_at_path(struct source *source, uv_loop_t *loop) {
    struct stat facts;
    int fd;

    if (stat(source->place, &facts) != 0) {
        report_missing(source, errno);
        return;
    }
    if (is_open_file(source, &facts) || device_is_at(source, &facts)) {
        return;
    }
    if (!S_ISREG(facts.st_mode) && !S_ISFIFO(facts.st_mode) &&
        !S_ISCHR(facts.st_mode)) {
        report_missing(source, S_ISDIR(facts.st_mode) ? EISDIR : ENOTSUP);
        return;
    }
    if (source->fd >= 0 && S_ISREG(facts.st_mode) && facts.st_size == 0 &&
        source->lingers++ < LINGER_S) {
        return;
    }
    fd = open_path(source->place, &facts);
    if (fd < 0) {
        source_report(source, "cannot open", errno);
        return;
    }
    source->is_missing = false;
    device_close(source);
    if (S_ISREG(facts.st_mode)) {
        switch_file(source, fd, &facts);
    } else {
        switch_to_device(source, loop, fd);
    }
    source->lines.come_again = S_ISREG(facts.st_mode) && !source->is_test;
}

void follow_look(struct source *source, uv_loop_t *loop) {
    /* The worker of a table has the position that a first file would reset. */
    if ((!source->has_read && source->table != NULL &&
         source->table->is_busy) ||
        !source_resume(source)) {
        return;
    }
    if (source->fd >= 0 || (source->at.inode != 0 && find_rotated(source))) {
        follow_read(source); /* the rest, before it may be another file */
    }
    for (unsigned i = 0; i < 2 && !source->is_cut_short; i++) {
        int before = source->fd;

        look_at_path(source, loop);
        if (source->fd < 0 || source->fd == before) {
            break;
        }
        follow_read(source); /* which may turn to PLACE.1 first */
    }
    device_resume(source);
}
