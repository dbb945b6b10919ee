/*
 * page_directory.h: the checksums and statistics of single pages.
 *
 * Module: file/container. Spec: spec/table.md 11.
 */
#ifndef QRES_HOST_PAGE_DIRECTORY_H
#define QRES_HOST_PAGE_DIRECTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/file.h"

struct fault;
struct file_chunk;
struct file_reader;
struct input;

/* ---- page_directory_writer.c -------------------------------------------- */

/* The caller zeroes it and sets the first three fields. */
struct page_directory_writer {
    uint64_t offset;       /* in the file, of the next byte */
    uint32_t column_count; /* of the schema */
    bool has_side_data;
    bool follows_index; /* the last chunk before END is an INDEX */
    uint64_t group_bytes;
    uint64_t previous; /* offset of the last entry in `payload` */
    struct qres_buffer payload;
    struct qres_buffer chunks;
};

/* Lists the row groups among whole chunks. Returns 0 or QRES_E_MEMORY. */
int page_directory_add(struct page_directory_writer *writer,
                       const uint8_t *bytes, size_t size);
/* Appends the directory to `out`, unless it is not worth its size. */
int page_directory_finish(struct page_directory_writer *writer,
                          struct qres_buffer *out);

/* ---- page_directory.c --------------------------------------------------- */

/* A page, or a part of the side data. */
struct page_extent {
    uint32_t offset; /* in its GROUP chunk */
    uint32_t size;
    uint32_t checksum;
    uint32_t key; /* of a part; the column of a page */
};

struct indexed_group {
    struct qres_index_group group;
    struct qres_index_column *columns; /* [column_count] */
    uint32_t column_count;
    struct page_extent *extents; /* pages, then parts; NULL: not listed */
    uint32_t page_count;
    uint32_t extent_count;
};

/* All INDEX records and directory entries of a file. Zeroed: empty. */
struct page_directory {
    ARRAY(struct indexed_group) groups; /* by offset */
};

/*
 * Omits whatever is corrupt, so it fails only for lack of memory or if reading
 * fails. Free the directory in any case.
 */
int page_directory_read(struct page_directory *directory,
                        const struct input *in, struct fault *fault);
/* Returns NULL if no INDEX has a row group at that offset. */
const struct indexed_group *
page_directory_at(const struct page_directory *directory, uint64_t offset);
/* The same, and the row group must have that size. */
const struct indexed_group *
page_directory_find(const struct page_directory *directory, uint64_t offset,
                    uint64_t size);
/* Returns NULL if the directory lists no such part of the side data. */
const struct page_extent *page_directory_part(const struct indexed_group *group,
                                              uint32_t key);
void page_directory_free(struct page_directory *directory);

/* ---- page_fetch.c ------------------------------------------------------- */

/*
 * Reads and verifies only what the `wanted` columns need of a row group, whose
 * schema must be in force. `chunk` then refers to `room`, and only these
 * columns may be decoded from it. Returns false if the caller has to read the
 * whole chunk instead, which also reports any error.
 */
bool page_fetch(const struct file_reader *reader,
                const struct indexed_group *group, const bool *wanted,
                struct qres_buffer *room, struct file_chunk *chunk);
/* The same for the malformed rows and, with `has_cells`, all other texts. */
bool page_fetch_texts(const struct file_reader *reader,
                      const struct indexed_group *group, bool has_cells,
                      struct qres_buffer *room, struct file_chunk *chunk);
/* Returns the first extent that does not match the chunk's bytes, or NULL. */
const struct page_extent *page_find_damage(const struct indexed_group *group,
                                           const uint8_t *chunk);

#endif
