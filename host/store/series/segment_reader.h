/*
 * segment_reader.h: reads the summary, keys and row groups of one segment.
 *
 * Module: store/series. Spec: spec/series.md 3. QRES_E_FOUND means that the
 * file has been replaced or deleted.
 */
#ifndef QRES_SEGMENT_READER_H
#define QRES_SEGMENT_READER_H

#include "segment_list.h"
#include "segment_summary.h"
#include "series_run.h"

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
    size_t summary_size;   /* bytes in the file, with the key table */
    uint64_t group_cells;  /* of its largest row group */
    struct key_table keys; /* after segment_reader_keys() */
    bool is_damaged;       /* for the caller */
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
/* After an error, the keys cover all but `*lost_count` rows. */
int segment_reader_keys(struct segment_reader *reader, uint64_t *lost_count,
                        struct fault *fault);
/* Frees what the reader does not hold. */
void segment_reader_rest(struct segment_reader *reader);
void segment_reader_free(struct segment_reader *reader);

/* The selected fields of one row group at a time. A reader has one at most. */
struct segment_group {
    struct segment_reader *reader;
    const struct name_table *fields;
    uint32_t index; /* of the row group that was read last */
    bool is_damaged;
    bool has_sparse;       /* the segment has rows in several pieces */
    bool reads_sparse;     /* and some of those have selected fields */
    struct series_run run; /* all table rows, with the dense fields */
    ARRAY(struct run_column) columns;
    struct u32_array places;          /* of those columns in the segment */
    ARRAY(struct batch_column) cells; /* the fixed columns, then those */
};

/* Returns 0 or QRES_E_MEMORY. Free the group in any case. */
int segment_group_open(struct segment_group *group,
                       struct segment_reader *reader,
                       const struct name_table *fields);
/* Decodes the row group of one of the reader's spans, without sequences. */
int segment_group_read(struct segment_group *group, const struct key_span *span,
                       struct fault *fault);
/* Decodes the sequences and revisions, unless that has been done. */
int segment_group_sequences(struct segment_group *group, struct fault *fault);
/* Whether a table row has a sparse value. `*field` may be NAME_NONE. */
bool segment_group_sparse(const struct segment_group *group, size_t row,
                          uint32_t *field, struct series_value *value);
void segment_group_free(struct segment_group *group);

#endif
