/*
 * segment_file.h: reads, writes and purges one segment.
 *
 * Module: store/series.
 */
#ifndef QRES_HOST_SEGMENT_FILE_H
#define QRES_HOST_SEGMENT_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "segment_list.h"

struct series_run;
struct series_sources;

/* ==== Key table (key_table.c) ============================================= */

/*
 * The keys of a segment, with their rows and times. Spec: spec/series.md 3.3.
 * Each distinct pair NAME=VALUE is stored once, and a key is a list of their
 * numbers.
 */

/* The rows of one key in one row group. */
struct key_span {
    struct ns_range times; /* of its first and last row */
    uint32_t key;
    uint32_t row_count;
    uint32_t group;
    uint32_t first_row; /* in the row group */
};

ARRAY_STRUCT(key_spans, struct key_span);

/* The members with one pair form a chain. Links are 1 + an index, or 0. */
struct pair_chain {
    uint32_t last;
    uint32_t count;
};

struct member_link {
    uint32_t previous;
    uint32_t span; /* the first of its key */
};

/* Zeroed is empty. Functions that return int return 0 or QRES_E_MEMORY. */
struct key_table {
    struct name_table pairs;
    struct u32_array members; /* the pairs of one key after another */
    struct u32_array ends;    /* of each key in `members` */
    struct key_spans spans;   /* in the order of the rows */
    struct qres_buffer last;  /* the key that was added last */

    /* The inverted index, after key_table_link(). */
    ARRAY(struct pair_chain) chains; /* by pair */
    ARRAY(struct member_link) links; /* by member */
    uint32_t linked_count;           /* of spans */
};

/* ==== Segment summary (segment_summary.c) ================================= */

/*
 * The columns and the time range of some rows. Spec: spec/series.md 3.3. A
 * segment stores its summary as the note of its typed table.
 */

/* By enum series_type. */
struct field_summary {
    uint64_t counts[SERIES_TYPE_COUNT];  /* of values, before rows merge */
    uint32_t columns[SERIES_TYPE_COUNT]; /* in the segment; 0: it is sparse */
};

/* Zeroed is empty. */
struct segment_summary {
    uint64_t row_count; /* before rows merge; 0: the times are unset */
    int64_t first_ns;
    int64_t last_ns;
    unsigned time_digits; /* decimals of a second */
    uint32_t oldest_day;  /* on which any of the rows was first stored */
    struct name_table tags;
    struct name_table fields;
    struct qres_buffer field_list; /* struct field_summary [fields.count] */
    uint64_t table_row_count;      /* the rest describes one segment only */
    bool is_quick;                 /* a checkpoint wrote it */
    bool has_key_table;            /* otherwise it is of version 1 */
    bool has_readings;             /* some row has CLASS_READING: version 3 */
};

static inline struct field_summary *
summary_field(const struct segment_summary *summary, uint32_t field) {
    return (struct field_summary *)(void *)summary->field_list.data + field;
}

/* Bit 1 << enum series_type for each type of the field's values. */
static inline unsigned summary_types(const struct segment_summary *summary,
                                     uint32_t field) {
    unsigned types = 0;

    for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
        types |=
            summary_field(summary, field)->counts[type] != 0 ? 1u << type : 0;
    }
    return types;
}

/* The number of a field, which is added if new; NAME_NONE without memory. */
uint32_t summary_add_field(struct segment_summary *summary,
                           struct qres_cell name);
void summary_add_time(struct segment_summary *summary, int64_t time_ns);
/* Adds the rows, tags and fields of `other`. */
int summary_add_summary(struct segment_summary *summary,
                        const struct segment_summary *other);
/* Of all fields, and one for each row. */
uint64_t summary_cell_count(const struct segment_summary *summary);

/* Parses the rest of that note. The spans lack their row groups. */
int summary_parse_keys(const struct segment_summary *summary, const char *note,
                       struct key_table *keys);
void summary_free(struct segment_summary *summary);

/* ==== Segment reader (segment_reader.c) =================================== */

/*
 * Reads the summary, keys and row groups of one segment. Spec: spec/series.md
 * 3. QRES_E_FOUND means that the file has been replaced or deleted.
 */

/* What a reader keeps while no cursor uses it. */
enum segment_hold {
    SEGMENT_CLOSED, /* only its summary */
    SEGMENT_PINNED, /* the open file, which stays readable after its deletion */
    SEGMENT_LOADED  /* also its index and keys */
};

struct segment_reader {
    char *path;
    enum segment_hold hold;
    struct segment_file *file;
    struct segment_summary summary;
    size_t summary_size;         /* bytes in the file, with the key table */
    uint64_t group_cells;        /* of its largest row group */
    struct key_table keys;       /* after segment_reader_keys() */
    bool is_damaged;             /* for the caller */
    bool is_cached;              /* the cache owns the summary and the keys */
    struct segment_cache *cache; /* or NULL */
    uint32_t cache_entry;
    const struct tombstones *tombstones; /* that cursors apply; or NULL */
    uint64_t end_sequence;               /* set along with them */
};

/* Call it after opening. The list must outlive the reader's cursors. */
static inline void segment_reader_hide_deleted(struct segment_reader *reader,
                                               const struct segment_list *list,
                                               const struct segment *segment) {
    if (segment_deleted_part(list, segment) != DELETED_NONE) {
        reader->tombstones = &list->tombstones;
        reader->end_sequence = segment->end_sequence;
    }
}

static inline struct ns_range
segment_times(const struct segment_reader *reader) {
    return (struct ns_range){reader->summary.first_ns, reader->summary.last_ns};
}

/*
 * Reads the summary. The reader takes over `path`, which is allocated or NULL.
 * Free the reader in any case.
 */
int segment_reader_open(struct segment_reader *reader, char *path,
                        enum segment_hold hold, struct fault *fault);

/*
 * The summaries and keys of files that were opened before. Large ones enter
 * only when a cursor looks up a tag in them. A file that has changed gets a new
 * entry, and a full cache accepts none. Zeroed is empty. It must not move.
 */
struct segment_cache {
    struct name_table versions; /* the status and path of each file */
    ARRAY(struct cached_segment) entries;
    size_t size;        /* bytes, roughly */
    size_t lookup_size; /* the same for what lookups have added */
};

/* As segment_reader_open(). The cache is NULL, or outlives the reader. */
int segment_cache_open(struct segment_cache *cache,
                       struct segment_reader *reader, char *path,
                       enum segment_hold hold, struct fault *fault);
/* The same with SEGMENT_CLOSED, if the cache has the file. Else no effect. */
bool segment_cache_recall(struct segment_cache *cache,
                          struct segment_reader *reader, char *path);
void segment_cache_free(struct segment_cache *cache);

/* After an error, the keys cover all but `*lost_count` rows. */
int segment_reader_keys(struct segment_reader *reader, uint64_t *lost_count,
                        struct fault *fault);
/* Frees what the reader does not hold. */
void segment_reader_rest(struct segment_reader *reader);
void segment_reader_free(struct segment_reader *reader);

/* ==== Segment purge (segment_purge.c) ===================================== */

/* Removes deleted rows from segments. Spec: spec/deletion.md 2.2. */

/*
 * Durably replaces the reader's file with one that lacks the rows that its
 * tombstones hide. If no row remains, it only sets `is_empty`.
 */
int segment_purge(struct segment_reader *reader, bool *is_empty,
                  struct fault *fault);
/*
 * Purges the segments of a stream, and then removes its tombstones. It takes
 * the locks itself. Returns QRES_E_LIMIT if it has stopped because
 * monotonic_ms() passed `end_ms`. After any error the rows stay hidden.
 */
int segment_purge_stream(const char *state, const char *stream, uint64_t end_ms,
                         struct fault *fault);
/*
 * Makes a replaced file newer than `before_s`. Rollups and backups identify its
 * content by size and modification time.
 */
void purge_advance_mtime(const char *path, int64_t before_s);

/* ==== Segment writer (segment_writer.c) =================================== */

/* Writes sorted runs to a new segment. Spec: spec/series.md 3. */

struct segment_writer;

/*
 * `outline` numbers the fields, has a count above 0 for each type that they
 * will have, and estimates the number of rows. If it `is_quick`, the encoder
 * does no search. Close the writer also after an error.
 */
int segment_writer_open(struct segment_writer **writer, const char *path,
                        const struct segment_summary *outline,
                        struct fault *fault);
/* Adds merged rows with sequences, which follow all earlier rows. */
int segment_writer_put(struct segment_writer *writer,
                       const struct series_run *run, struct fault *fault);
/* The file appears, durably, only if this succeeds. */
int segment_writer_finish(struct segment_writer *writer, uint64_t *size,
                          struct fault *fault);
/* Accepts NULL. */
void segment_writer_close(struct segment_writer *writer);
/* All of these steps, for the merged rows of some sources. */
int segment_write_file(const char *path, const struct series_sources *sources,
                       const struct segment_summary *outline, uint64_t *size,
                       struct fault *fault);

#endif
