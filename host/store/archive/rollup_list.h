/*
 * rollup_list.h: the names of a stream's rollups.
 *
 * Module: store/archive. Spec: spec/rollups.md 1.
 */
#ifndef QRES_HOST_ROLLUP_LIST_H
#define QRES_HOST_ROLLUP_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fault;
struct segment;
struct segment_list;

#define ROLLUP_DIRECTORY "%s/rollups/%s"

/* Days are numbers such as 20261220. */
struct rollup_file {
    uint32_t first_day;
    uint32_t last_day;
    uint64_t first_sequence; /* of a daily file: a hash of its content */
    uint64_t end_sequence;   /* 0: the source is a daily file */
    uint32_t version;
    uint32_t retained_day; /* from which its retention counts; or 0 */
    uint64_t size;         /* bytes; 0: the source needs no rollup */
    bool has_source;       /* these two are set by rollup_list_match() */
    bool is_current;
};

struct rollup_list {
    char *directory;
    struct rollup_file *files; /* [count] */
    size_t count;
};

/* The name that the current rollup of a source has. */
struct rollup_file rollup_of_segment(const struct segment_list *list,
                                     size_t index);
/* `has_tail` is set if a recorder may have further rows for the file. */
struct rollup_file rollup_of_day(const char *path, bool *has_tail);
/* Whether a segment may replace values of another. */
bool rollup_is_successor(const struct segment *segment,
                         const struct segment *other);

/* A missing directory is empty. Free the list in any case. */
int rollup_list_read(struct rollup_list *list, const char *state,
                     const char *stream, struct fault *fault);
/* Records that a source exists, and returns its current rollup or NULL. */
struct rollup_file *rollup_list_match(struct rollup_list *list,
                                      const struct rollup_file *source);
void rollup_list_free(struct rollup_list *list);

/* Valid once all sources of its days have been matched. */
static inline bool rollup_is_retained(const struct rollup_file *file) {
    return file->retained_day != 0 && !file->has_source;
}

/*
 * Takes the lock for renaming rollups. Returns a descriptor to close, or -1 if
 * the stream has no rollups or, unless it `waits`, another process has the
 * lock.
 */
int rollup_lock(const char *directory, bool waits);
/* Allocated; NULL without memory. */
char *rollup_path(const char *directory, const struct rollup_file *file);
/* Verifies the checksums, without the memory that decoding requires. */
bool rollup_is_intact(const char *directory, const struct rollup_file *file);
/* The same for any .qres file. */
bool stored_file_is_intact(const char *path);
struct input;
bool stored_content_is_intact(const struct input *in);
/* Durably changes `retained_day`. */
int rollup_rename(const char *directory, struct rollup_file *file,
                  uint32_t retained_day, struct fault *fault);
void rollup_delete(const char *directory, const struct rollup_file *file);
/* The same, but it reports a failure. It does not sync the directory. */
int rollup_remove(const char *directory, const struct rollup_file *file,
                  struct fault *fault);
/* Durably deletes all versions for the sources that have been matched. */
int rollup_list_remove_matched(const struct rollup_list *list,
                               struct fault *fault);

#endif
