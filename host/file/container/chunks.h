/*
 * chunks.h: chunks of a file, where their heads say that they are.
 *
 * Module: file/container.
 */
#ifndef QRES_FILE_CHUNKS_H
#define QRES_FILE_CHUNKS_H

#include "buffer.h"
#include "qres/file.h"
#include "output.h"

struct chunk_head {
    uint8_t type;
    uint64_t size; /* of the whole chunk */
    uint32_t rows; /* of a GROUP */
};

/* False where no whole chunk of a known kind begins. */
bool chunk_head_read(const struct input *in, uint64_t offset,
                     struct chunk_head *head, struct fault *fault);
/* A whole chunk, which the caller frees; NULL if it is not good. */
uint8_t *chunk_read(const struct input *in, uint64_t offset, size_t size,
                    struct qres_chunk_view *view, struct fault *fault);
/* The same for a META chunk of unknown size; NULL comes with a fault. */
uint8_t *chunk_read_meta(const struct input *in, uint64_t offset,
                         struct qres_chunk_view *view, struct fault *fault);
/* Whether the file ends with a valid END; the offset is 0 without an INDEX. */
bool chunk_find_end(const struct input *in, uint64_t *index_offset,
                    struct fault *fault);
/* Whether the payload of the chunk begins with a tag of at most 8 bytes. */
bool chunk_has_tag(const struct input *in, uint64_t offset, const char *tag);
/* Appends a META chunk. Returns 0 or QRES_E_MEMORY. */
int chunk_put_meta(struct qres_buffer *out, const uint8_t *payload,
                   size_t size);
/*
 * Whether whole groups stand behind an offset where no chunk begins: a cut
 * chunk is the last of its file, so that is damage.
 */
bool chunk_group_behind(const struct input *in, uint64_t offset,
                        struct fault *fault);

/*
 * The version that a file tells, to be read before all else: a later one may
 * have other chunks. `wanted` is the lowest that must be able to read it, or
 * 0. What is too short for a magic is no fault yet.
 */
int magic_read(const struct input *in, unsigned wanted, uint16_t *format,
               struct fault *fault);

#endif
