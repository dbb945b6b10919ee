/*
 * file_container_private.h: declarations that only this module uses.
 *
 * Module: file/container.
 */
#ifndef QRES_HOST_FILE_CONTAINER_PRIVATE_H
#define QRES_HOST_FILE_CONTAINER_PRIVATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct column_list;
struct fault;
struct file_chunk;
struct file_reader;
struct input;

/* ==== Chunks (chunks.c) =================================================== */

/*
 * Whether whole groups stand behind an offset where no chunk begins: a cut
 * chunk is the last of its file, so that is damage.
 */
bool chunk_group_behind(const struct input *in, uint64_t offset,
                        struct fault *fault);

/* ==== File reader (file_reader.c) ========================================= */

#define FILE_CHUNK_MAX ((size_t)32 << 20)

/* For file_reader_close: the cells that nobody asked for. */
void file_reader_drop_early(struct file_reader *reader);
/*
 * Announces that each column will be decoded to cells + column * stride, so
 * that referenced pages need no copy. Call it with NULL after the row group.
 */
void file_reader_lend_cells(struct file_reader *reader, int64_t *cells,
                            size_t stride);

const char *chunk_name(unsigned type);

/* ==== Column types (column_types.c) ======================================= */

#define COLUMN_TYPES_TAG "types\n"

/* ==== Fields note (fields_note.c) ========================================= */

#define FIELDS_NOTE_TAG "fields\n"

/* ==== Page directory (page_directory.c) =================================== */

#define PAGE_DIRECTORY_TAG      "pages\n"
#define PAGE_DIRECTORY_TAG_SIZE 6

/* ---- page_fetch.c ------------------------------------------------------- */

/*
 * For a GROUP chunk whose checksum is wrong: sets a fault that names the
 * damaged column, if one can be identified.
 */
void page_report_damage(struct file_reader *reader,
                        const struct file_chunk *chunk, struct fault *fault);

/* ==== Time key (time_key.c) =============================================== */

#define TIME_NOTE_TAG "qres\n"

#endif
