/*
 * followed_file.c: reads a file that grows, is rotated or is replaced.
 *
 * Module: recorder/source. A file is identified by its content, because copying
 * it or mounting its card again changes the inode. The inode only shows that
 * the path leads to another file, and settles which of two matching files was
 * read.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "recorder_source_private.h"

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
static int open_rotated(const struct follow *follow, struct stat *facts) {
    char path[ROTATED_SIZE];

    (void)snprintf(path, sizeof path, "%s.1", follow->source->place);
    return stat(path, facts) == 0 && S_ISREG(facts->st_mode)
               ? open_path(path, facts)
               : -1;
}

static void close_file(struct follow *follow) {
    if (follow->fd >= 0) {
        (void)close(follow->fd);
    }
    follow->fd = -1;
    follow->source->stream.has_backlog = false;
}

/* Continues in another file from the same position. */
static void adopt(struct follow *follow, int fd, const struct stat *facts) {
    close_file(follow);
    follow->fd = fd;
    follow->at.inode = inode_of(facts);
}

/* The next tick opens the path again, perhaps on a card mounted since. */
static void fail_read(struct follow *follow) {
    source_report(follow->source, "cannot read", errno);
    close_file(follow);
}

/* ---- a file with other content ------------------------------------------ */

/* Everything after `offset` is new. */
static void restart_at(struct follow *follow, uint64_t offset) {
    struct source *source = follow->source;
    struct position *kept = &follow->checkpoint.saved;
    struct lines *lines = &source->lines;

    if (lines->input.layer.kind != TEXT_LAYER_NONE) {
        offset += offset % 2; /* a line feed of UTF-16 has two bytes */
    } else if (offset != 0 && offset == follow->at.offset - lines->begun.size) {
        lines->read -= lines->begun.size; /* that line is read again */
        lines->begun.size = 0;
    }
    /* In an edited file, the end of an incomplete line may follow later. */
    lines->is_fragment = offset != 0 && lines->begun.size != 0;
    source_end_line(source);
    lines->preamble.is_open = offset == 0;
    lines->preamble.is_found = false;
    follow->at = (struct place){.inode = follow->at.inode,
                                .offset = offset,
                                .begun = follow->at.begun + 1};
    place_note(&follow->at, follow->fd);
    line_marks_cut(&follow->marks, offset);
    follow->hold = (struct hold){0};
    if (!follow->has_read) { /* so the worker does not use the position yet */
        kept->place = follow->at;
        line_marks_copy(&kept->marks, &follow->marks, offset);
        /* Without a file: the place is kept before the first rows go to one. */
        memset(kept->kept, 0, sizeof kept->kept);
        memset(follow->checkpoint.since, 0, sizeof follow->checkpoint.since);
        memset(source->skip, 0, sizeof source->skip);
    }
}

/* Equal rows with their own timestamps are the same rows, however few. */
static int compare_start(const struct follow *follow, int fd,
                         struct common_start *common) {
    int result = line_marks_compare(&follow->marks, fd, common);

    common->is_distinct |= follow->source->lines.has_time &&
                           common->count >= 2 && !common->is_repetitive;
    return result;
}

static void report_new(const struct follow *follow) {
    news("%s: %s has new content; reading it from the start",
         follow->source->stream.config.name, follow->source->place);
}

static void diverge(struct follow *follow, const struct common_start *common) {
    struct source *source = follow->source;
    unsigned long long offset = common->size;

    if (!common->is_distinct) {
        report_new(follow);
    } else if (common->next == offset && !common->may_continue) {
        news("%s: %s differs from the recorded file after byte %llu; reading "
             "it from there",
             source->stream.config.name, source->place, offset);
    } else {
        news("%s: %s is known to match the recorded file only up to byte %llu; "
             "reading it from there, so some lines may be recorded twice",
             source->stream.config.name, source->place, offset);
    }
    restart_at(follow, common->is_distinct ? offset : 0);
    memset(source->skip, 0, sizeof source->skip);
}

/* Whether to wait for a file that matches as far as it goes. */
static bool keeps_waiting(struct follow *follow,
                          const struct common_start *common) {
    struct hold *hold = &follow->hold;
    struct stat facts;

    if (!common->may_continue || fstat(follow->fd, &facts) != 0) {
        return false;
    }
    if (common->is_distinct && !hold->is_reported) {
        hold->is_reported = true;
        news("%s: %s is a shorter copy of the recorded file; waiting for new "
             "lines",
             follow->source->stream.config.name, follow->source->place);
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
static bool go_on_in_rotated(struct follow *follow) {
    struct stat facts;
    int fd = place_is_known(&follow->at) ? open_rotated(follow, &facts) : -1;

    if (fd >= 0 && place_matches(&follow->at, &follow->marks, fd) == 1) {
        adopt(follow, fd, &facts);
        return true;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return false;
}

/* Whether reading can continue, at the position or at a corrected one. */
static bool check_content(struct follow *follow) {
    int same = place_matches(&follow->at, &follow->marks, follow->fd);
    bool may_have_rest = !follow->hold.is_on && !follow->has_switched;
    struct common_start common;

    follow->has_switched = false;
    if (same == 1 || (same == 0 && may_have_rest && go_on_in_rotated(follow))) {
        follow->hold = (struct hold){0};
        return true;
    }
    if (same < 0 || compare_start(follow, follow->fd, &common) < 0) {
        fail_read(follow);
        return false;
    }
    if (keeps_waiting(follow, &common)) {
        return false;
    }
    diverge(follow, &common);
    return true;
}

/* ---- reading ------------------------------------------------------------ */

/* A position of release 0.3 has no marks: the first lines get theirs now. */
static void mark_first_lines(struct follow *follow) {
    uint64_t offset = follow->at.offset;
    ssize_t size =
        pread(follow->fd, source_buffer,
              offset < SOURCE_READ_SIZE ? (size_t)offset : SOURCE_READ_SIZE, 0);

    line_marks_add(&follow->marks, 0, source_buffer,
                   size > 0 ? (size_t)size : 0);
}

void followed_file_read(struct follow *follow) {
    struct source *source = follow->source;

    source->stream.has_backlog = false;
    if (!check_content(follow)) {
        return;
    }
    if (!follow->has_read && follow->marks.count == 0) {
        mark_first_lines(follow);
    }
    follow->has_read |= follow->at.offset != 0 || source->part != NULL;
    while (!stream_is_full(&source->stream)) {
        ssize_t size = pread(follow->fd, source_buffer, SOURCE_READ_SIZE,
                             (off_t)follow->at.offset);

        if (size < 0 && errno == EINTR) {
            continue;
        }
        if (size < 0) {
            fail_read(follow);
            return;
        }
        source->read_error = 0;
        if (size == 0) {
            source->stream.is_history = false;
            return;
        }
        line_marks_add(&follow->marks, follow->at.offset, source_buffer,
                       (size_t)size);
        follow->at.offset += (uint64_t)size;
        follow->has_read = true;
        follow->lingers = 0;
        place_note(&follow->at, follow->fd);
        source_put_text(source, source_buffer, (size_t)size);
    }
    source->stream.has_backlog = true;
}

/* ---- the path ----------------------------------------------------------- */

/* Whether the file that was read last is now PLACE.1. */
static int open_last_rotated(const struct follow *follow, struct stat *facts) {
    int fd = open_rotated(follow, facts);

    if (fd >= 0 && inode_of(facts) != follow->at.inode) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool path_matches(const struct follow *follow) {
    struct stat facts;
    int fd = stat(follow->source->place, &facts) == 0 && S_ISREG(facts.st_mode)
                 ? open_path(follow->source->place, &facts)
                 : -1;
    bool is_same = fd >= 0 && place_is_known(&follow->at) &&
                   place_matches(&follow->at, &follow->marks, fd) == 1;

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
static bool find_rotated(struct follow *follow) {
    struct stat facts;
    int fd = open_last_rotated(follow, &facts);

    if (fd >= 0 && (place_matches(&follow->at, &follow->marks, fd) == 1 ||
                    !path_matches(follow))) {
        adopt(follow, fd, &facts);
        return true;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return access(follow->source->place, F_OK) != 0 && go_on_in_rotated(follow);
}

/*
 * A log of constant readings matches its predecessor without being a copy. It
 * is new if the predecessor was renamed rather than replaced.
 */
static bool is_successor(const struct follow *follow,
                         const struct common_start *common) {
    struct stat facts;
    int fd = common->is_distinct ? -1 : open_last_rotated(follow, &facts);

    if (fd >= 0) {
        (void)close(fd);
    }
    return fd >= 0 || (common->is_repetitive &&
                       fstat(follow->fd, &facts) == 0 && facts.st_nlink != 0);
}

/* The path leads to another regular file than the one that is open, if any. */
static void switch_file(struct follow *follow, int fd,
                        const struct stat *facts) {
    bool is_open = follow->fd >= 0;
    struct common_start common;
    bool is_new =
        !place_is_known(&follow->at) && inode_of(facts) != follow->at.inode;

    if (is_open && compare_start(follow, fd, &common) == 1) {
        is_new |= is_successor(follow, &common) ||
                  (!common.is_distinct && !common.may_continue &&
                   place_matches(&follow->at, &follow->marks, fd) == 0);
    }
    if (is_new && is_open && follow->hold.is_on &&
        compare_start(follow, follow->fd, &common) == 1) {
        diverge(follow, &common); /* its unread lines come first */
        (void)close(fd);
        return;
    }
    if (is_new && follow->at.offset != 0) {
        report_new(follow);
    }
    adopt(follow, fd, facts);
    follow->has_switched = is_open;
    follow->lingers = 0;
    if (is_new) { /* rows that the last run recorded may continue into it */
        restart_at(follow, 0);
    }
}

static bool is_open_file(const struct follow *follow,
                         const struct stat *facts) {
    struct stat own;

    return follow->fd >= 0 && fstat(follow->fd, &own) == 0 &&
           own.st_ino == facts->st_ino && own.st_dev == facts->st_dev;
}

static void report_missing(struct follow *follow, int error) {
    struct source *source = follow->source;

    if (follow->fd < 0 && follow->port.device == NULL && !follow->is_missing) {
        news("%s: %s%s: %s", source->stream.config.name,
             source->stream.config.is_test ? "" : "waiting for ", source->place,
             strerror(error));
        follow->is_missing = true;
    }
}

static void switch_to_device(struct follow *follow, int fd) {
    struct source *source = follow->source;

    source_end_line(source);
    close_file(follow);
    follow->at = (struct place){.begun = follow->at.begun + 1};
    line_marks_cut(&follow->marks, 0);
    memset(source->skip, 0, sizeof source->skip);
    follow->hold = (struct hold){0};
    follow->has_read = true;
    source->stream.is_history = false;
    device_open(&follow->port, source, fd);
}

static void look_at_path(struct follow *follow) {
    struct source *source = follow->source;
    struct stat facts;
    int fd;

    if (stat(source->place, &facts) != 0) {
        report_missing(follow, errno);
        return;
    }
    if (is_open_file(follow, &facts) || device_is_at(&follow->port, &facts)) {
        return;
    }
    if (!S_ISREG(facts.st_mode) && !S_ISFIFO(facts.st_mode) &&
        !S_ISCHR(facts.st_mode)) {
        report_missing(follow, S_ISDIR(facts.st_mode) ? EISDIR : ENOTSUP);
        return;
    }
    if (follow->fd >= 0 && S_ISREG(facts.st_mode) && facts.st_size == 0 &&
        follow->lingers++ < LINGER_S) {
        return;
    }
    fd = open_path(source->place, &facts);
    if (fd < 0) {
        source_report(source, "cannot open", errno);
        return;
    }
    follow->is_missing = false;
    device_close(&follow->port);
    if (S_ISREG(facts.st_mode)) {
        switch_file(follow, fd, &facts);
    } else {
        switch_to_device(follow, fd);
    }
    source->lines.come_again =
        S_ISREG(facts.st_mode) && !source->stream.config.is_test;
}

void followed_file_poll(struct follow *follow) {
    if (follow->fd >= 0 || (follow->at.inode != 0 && find_rotated(follow))) {
        followed_file_read(
            follow); /* the rest, before it may be another file */
    }
    for (unsigned i = 0; i < 2 && !follow->source->stream.has_backlog; i++) {
        int before = follow->fd;

        look_at_path(follow);
        if (follow->fd < 0 || follow->fd == before) {
            break;
        }
        followed_file_read(follow); /* which may turn to PLACE.1 first */
    }
}
