/*
 * chunks.c: chunks of a file, where their heads say that they are.
 *
 * Module: file/container.
 */
#include "fault.h"
#include "file_container_private.h"
#include "file_reader.h"
#include "input.h"

#include <stdlib.h>

#define HEAD_SIZE 32 /* holds the head of a chunk and that of a group */

bool chunk_head_read(const struct input *in, uint64_t offset,
                     struct chunk_head *head, struct fault *fault) {
    uint8_t bytes[HEAD_SIZE];
    struct qres_reader reader;
    uint64_t payload;
    size_t got = 0;

    if (offset >= in->size || input_read_at(in, offset, bytes, sizeof bytes,
                                            &got, fault) != QRES_OK) {
        return false;
    }
    qres_reader_init(&reader, bytes, got);
    head->type = qres_reader_u8(&reader);
    payload = qres_reader_varint(&reader);
    head->size = payload + reader.position + 4;
    if (reader.error != QRES_OK || payload > in->size ||
        head->size > in->size - offset ||
        ((head->type & 0x80) == 0 &&
         (head->type == 0 || head->type > QRES_CHUNK_END) &&
         head->type != QRES_CHUNK_PRIOR)) {
        return false;
    }
    for (size_t i = 0, at = reader.position; i < sizeof head->tag; i++, at++) {
        head->tag[i] = (char)(i < payload && at < got ? bytes[at] : 0);
    }
    if (head->type == QRES_CHUNK_GROUP) {
        (void)qres_reader_varint(&reader);
        head->rows = (uint32_t)qres_reader_size(&reader, QRES_ROWS_MAX);
    }
    return reader.error == QRES_OK;
}

uint8_t *chunk_read(const struct input *in, uint64_t offset, size_t size,
                    struct qres_chunk_view *view, struct fault *fault) {
    uint8_t *bytes = malloc(size);
    size_t got = 0;

    if (bytes != NULL &&
        input_read_at(in, offset, bytes, size, &got, fault) == QRES_OK &&
        qres_chunk_unpack(bytes, got, size + 64, view) == QRES_OK) {
        return bytes;
    }
    free(bytes);
    return NULL;
}

uint8_t *chunk_read_meta(const struct input *in, uint64_t offset,
                         struct qres_chunk_view *view, struct fault *fault) {
    struct chunk_head head;
    uint8_t *bytes =
        chunk_head_read(in, offset, &head, fault)
            ? chunk_read(in, offset, (size_t)head.size, view, fault)
            : NULL;

    if (bytes == NULL) {
        (void)fault_at(fault, QRES_E_CHECKSUM, offset, "corrupt META chunk");
    }
    return bytes;
}

bool chunk_find_end(const struct input *in, uint64_t *index_offset,
                    struct fault *fault) {
    uint8_t bytes[QRES_END_SIZE];
    struct qres_chunk_view view;
    size_t got = 0;

    *index_offset = 0;
    return in->size >= QRES_MAGIC_SIZE + QRES_END_SIZE &&
           input_read_at(in, in->size - QRES_END_SIZE, bytes, sizeof bytes,
                         &got, fault) == QRES_OK &&
           qres_chunk_unpack(bytes, got, 64, &view) == QRES_OK &&
           qres_end_unpack(&view, index_offset) == QRES_OK;
}

bool chunk_has_tag(const struct chunk_head *head, const char *tag) {
    return head->type == QRES_CHUNK_META &&
           strncmp(head->tag, tag, strlen(tag)) == 0;
}

int chunk_put_meta(struct qres_buffer *out, const uint8_t *payload,
                   size_t size) {
    size_t before = out->size;
    size_t written = 0;
    int result = qres_buffer_put(out, NULL, size + QRES_CHUNK_EXTRA);

    if (result == QRES_OK) {
        result =
            qres_chunk_pack(QRES_CHUNK_META, payload, size, out->data + before,
                            out->size - before, &written);
    }
    out->size = before + written;
    return result;
}

/* Whether a GROUP with a good checksum stands there. */
static bool is_group(const struct input *in, uint64_t offset,
                     struct fault *fault) {
    struct qres_chunk_view view;
    struct chunk_head head;
    uint8_t next = QRES_CHUNK_END;
    uint8_t *bytes;
    size_t got = 0;
    bool is_good;

    /* Most bytes that look like a head have nonsense where the next begins. */
    if (!chunk_head_read(in, offset, &head, fault) ||
        head.type != QRES_CHUNK_GROUP ||
        input_read_at(in, offset + head.size, &next, 1, &got, fault) !=
            QRES_OK ||
        next == 0 || (next > QRES_CHUNK_PRIOR && next != QRES_CHUNK_META)) {
        return false;
    }
    bytes = chunk_read(in, offset, (size_t)head.size, &view, fault);
    is_good = bytes != NULL;
    free(bytes);
    return is_good;
}

bool chunk_group_behind(const struct input *in, uint64_t offset,
                        struct fault *fault) {
    uint8_t bytes[16384];
    size_t got = 0;

    for (offset++; offset < in->size; offset += got) {
        if (input_read_at(in, offset, bytes, sizeof bytes, &got, fault) !=
                QRES_OK ||
            got == 0) {
            return false;
        }
        for (size_t i = 0; i < got; i++) {
            if (bytes[i] == QRES_CHUNK_GROUP &&
                is_group(in, offset + i, fault)) {
                return true;
            }
        }
    }
    return false;
}

int magic_read(const struct input *in, uint16_t *format, struct fault *fault) {
    uint8_t magic[QRES_MAGIC_SIZE];
    size_t size = 0;
    int result = input_read_at(in, 0, magic, sizeof magic, &size, fault);

    if (result != QRES_OK || size < sizeof magic) {
        return result;
    }
    *format = (uint16_t)qres_magic_format(magic);
    return fault_magic(fault, magic, "not a .qres file");
}
