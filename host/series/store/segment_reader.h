/*
 * segment_reader.h: reads the row groups of one segment.
 *
 * Module: series/store. Spec: spec/series.md 3.
 */
#ifndef QRES_SEGMENT_READER_H
#define QRES_SEGMENT_READER_H

#include "qres-files.h"
#include "row_set.h"
#include "segment_list.h"
#include "segment_summary.h"

struct segment_reader {
    char *path;
    struct qres_file *file; /* NULL while it is closed */
    struct segment_summary summary;
    size_t summary_size; /* bytes in the file */
    bool is_damaged;     /* for the caller */
    bool is_pinned; /* the file stays open, and readable after its deletion */
};

struct read_column {
    uint32_t field;
    enum series_type type;
};

/* Decoded table rows, with the dense columns of the selected fields. */
struct segment_batch {
    uint64_t row_count;
    const struct qres_cells *times;
    const struct qres_cells *keys;     /* NULL if the row group has only one */
    const struct qres_cells *cells;    /* [column_count] */
    const struct read_column *columns; /* [column_count] */
    uint32_t column_count;
};

/* Which rows and fields of a row group go into a set. */
struct segment_selection {
    const struct name_table *numbers; /* of the fields; others are left out */
    const struct name_table *fields;  /* a further restriction; or NULL */
    const struct series_tag *tags;    /* [tag_count] */
    size_t tag_count;
    bool (*keeps)(void *context, const struct series_row *head);
    void *context;
    /* Also receives all rows of the row group; or NULL. */
    int (*on_batch)(void *context, const struct segment_batch *batch);
};

/* The number of a field, or NAME_NONE if it is not selected. */
uint32_t segment_selection_field(const struct segment_selection *selection,
                                 struct qres_cell name);

/*
 * Reads the summary. Returns 0, QRES_E_FOUND if the file is gone, or another
 * error. Free the reader in any case.
 */
int segment_reader_open(struct segment_reader *reader,
                        const struct segment_list *list,
                        const struct segment *segment, struct fault *fault);
/* The same for an allocated path, or NULL, which the reader takes over. */
int segment_reader_open_path(struct segment_reader *reader, char *path,
                             bool is_pinned, struct fault *fault);
/*
 * Adds rows to `set`, some in pieces, unless it is NULL. Opens the file again
 * if necessary.
 */
int segment_reader_group(struct segment_reader *reader,
                         const struct group_summary *group,
                         const struct segment_selection *selection,
                         struct row_set *set, struct fault *fault);
/* Closes the file, unless it is pinned, and keeps the summary. */
void segment_reader_rest(struct segment_reader *reader);
void segment_reader_free(struct segment_reader *reader);

#endif
