/*
 * dataset_sources.h: the originals that a changed or compacted file stands for.
 *
 * Module: file/dataset. Spec: spec/undo.md 3.
 */
#ifndef QRES_HOST_DATASET_SOURCES_H
#define QRES_HOST_DATASET_SOURCES_H

#include "dataset_select.h"
#include "file_dataset.h"

/* Separates the first and the last name in that of a compacted file. */
#define COMPACTED_MARK "--"

static inline bool stamps_equal(struct dataset_stamp a,
                                struct dataset_stamp b) {
    return a.size == b.size && a.checksum == b.checksum;
}

/* Identifies the content of a .qres file by the checksums of its chunks. */
int version_stamp(const struct input *in, struct dataset_stamp *stamp,
                  struct fault *fault);
/* The same, including a write-ahead log. An absent file has a zeroed stamp. */
int version_stamp_path(const char *path, struct dataset_stamp *stamp,
                       struct fault *fault);

/*
 * Appends the file's records to the payload of a note. If it has none and is
 * about to change, it becomes an original itself. `name` is stored for the
 * record that has none; "" stands for that of the file with the note.
 */
int sources_collect(const struct qres_file *file, const char *name,
                    bool changes, struct qres_buffer *note,
                    struct fault *fault);
/* Adds the note, unless it is empty, after `written`, which ends with END. */
int sources_write(const struct qres_buffer *note, const struct input *written,
                  struct output *out, struct fault *fault);

/* An append of a text that has grown since the file recorded it. */
struct source_growth {
    uint64_t head_size; /* the caller's: a shorter original had no rows */
    uint64_t
        known_size; /* bytes that the file stands for; 0 for another text */
    struct qres_buffer note; /* for sources_write; to be freed */
};

/* Both inputs are seekable. */
int sources_follow(const struct input *file, const struct input *text,
                   struct source_growth *growth, struct fault *fault);

/* An original before its first append, if any, and at its first change. */
enum source_state { SOURCE_FIRST, SOURCE_LATEST, SOURCE_STATE_COUNT };

struct source_record {
    bool is_text; /* the digests are of the text, not stamps of the file */
    bool is_compacted;
    struct dataset_stamp digests[SOURCE_STATE_COUNT];
    const char *holder; /* the file with the note */
};

/* The compacted files of the directories that were searched. Thread-safe. */
struct source_memo {
    struct platform_mutex lock;
    struct name_table directories;
    struct name_table originals;
    ARRAY(struct source_record) records; /* [originals.count] */
    struct string_array holders;
    bool is_thorough;
};

/* `is_thorough`: open all files, to find compacted ones that were renamed. */
void source_memo_open(struct source_memo *memo, bool is_thorough);
void source_memo_close(struct source_memo *memo);

/*
 * Finds what the .qres file `path` was before it was changed or, if there is a
 * `memo`, compacted. Returns 1 if there is a record, otherwise 0 or an error.
 */
int sources_find(struct source_memo *memo, const char *path,
                 struct source_record *record);
/* Compares the original with a local, unpacked text; never DATASET_PREFIX. */
enum dataset_match sources_match_text(struct source_record record,
                                      const char *path);

#endif
