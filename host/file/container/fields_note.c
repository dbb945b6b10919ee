/*
 * fields_note.c: what a program said of the columns that it wrote.
 *
 * Host room: file. Spec: spec/table.md 7.1.
 */
#include "fields_note.h"

#include <stdlib.h>
#include <string.h>

#include "chunks.h"
#include "table.h"

#define TAG      "fields\n"
#define TAG_SIZE (sizeof TAG - 1)

/* ---- reading ------------------------------------------------------------ */

bool fields_note_is_own(const struct input *in, uint64_t offset) {
    struct fault ignored = {0};
    uint8_t bytes[1 + QRES_VARINT_MAX + TAG_SIZE];
    struct qres_reader reader;
    size_t got = 0;

    if (input_read_at(in, offset, bytes, sizeof bytes, &got, &ignored) !=
        QRES_OK) {
        return false;
    }
    qres_reader_init(&reader, bytes, got);
    (void)qres_reader_u8(&reader);
    (void)qres_reader_varint(&reader);
    return reader.error == QRES_OK && got - reader.position >= TAG_SIZE &&
           memcmp(bytes + reader.position, TAG, TAG_SIZE) == 0;
}

int fields_note_read(struct fields_note *note, const struct input *in,
                     uint64_t offset, struct fault *fault) {
    struct qres_chunk_view view;
    struct chunk_head head;
    uint8_t *bytes;
    char *line;

    memset(note, 0, sizeof *note);
    if (offset == 0) {
        return QRES_OK;
    }
    bytes = chunk_head_read(in, offset, &head, fault)
                ? chunk_read(in, offset, (size_t)head.size, &view, fault)
                : NULL;
    if (bytes == NULL) {
        return fault_at(fault, QRES_E_CHECKSUM, offset, "META: is damaged");
    }
    note->text = malloc(view.payload_size + 1);
    if (note->text == NULL) {
        free(bytes);
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    memcpy(note->text, view.payload, view.payload_size);
    note->text[view.payload_size] = '\0';
    free(bytes);
    note->kinds = note->text + TAG_SIZE;
    line = note->kinds + strcspn(note->kinds, "\n");
    note->own = line + (*line == '\n');
    *line = '\0';
    return QRES_OK;
}

/* ---- writing ------------------------------------------------------------ */

static char letter_of(uint64_t kind) {
    return kind == QRES_TEXT                           ? FIELDS_NOTE_TEXT
           : kind == QRES_F64 || kind == QRES_F32      ? FIELDS_NOTE_REAL
           : kind == QRES_TIME || kind == QRES_TIME_US ? FIELDS_NOTE_TIME
                                                       : FIELDS_NOTE_INTEGER;
}

/* META and END in `out`, which has room for them. */
static int pack(const struct qres_field *fields, uint32_t count,
                struct qres_cell own, uint64_t index_offset,
                struct qres_writer *out) {
    size_t size = TAG_SIZE + count + 1 + own.size;
    uint8_t *payload = out->data + QRES_CHUNK_EXTRA;
    size_t written = 0;
    int result;

    memcpy(payload, TAG, TAG_SIZE);
    for (uint32_t i = 0; i < count; i++) {
        payload[TAG_SIZE + i] = (uint8_t)letter_of(fields[i].kind);
    }
    payload[TAG_SIZE + count] = '\n';
    memcpy(payload + TAG_SIZE + count + 1, own.text, own.size);
    result = qres_chunk_pack(QRES_CHUNK_META, payload, size, out->data,
                             out->size, &written);
    if (result == QRES_OK) {
        qres_end_pack(index_offset, out->data + written);
        out->position = written + QRES_END_SIZE;
    }
    return result;
}

/* Where the END of a file says that its last INDEX is. */
static int find_index(const char *path, uint64_t *size, uint64_t *index_offset,
                      struct fault *fault) {
    uint8_t bytes[QRES_END_SIZE];
    struct qres_chunk_view view;
    struct input in;
    size_t got = 0;
    int result = input_open(&in, path, fault);

    if (result != QRES_OK) {
        return result;
    }
    *size = in.size;
    if (in.size < QRES_END_SIZE ||
        input_read_at(&in, in.size - QRES_END_SIZE, bytes, sizeof bytes, &got,
                      fault) != QRES_OK ||
        qres_chunk_unpack(bytes, got, 64, &view) != QRES_OK ||
        qres_end_unpack(&view, index_offset) != QRES_OK) {
        result = fault_set(fault, QRES_E_DATA, "does not end with END");
    }
    input_close(&in);
    return result;
}

int fields_note_write(const char *path, const struct qres_field *fields,
                      uint32_t count, const char *own, struct fault *fault) {
    const struct qres_cell words = {(const uint8_t *)own, strlen(own)};
    size_t room = QRES_CHUNK_EXTRA + TAG_SIZE + count + 1 + words.size +
                  QRES_CHUNK_EXTRA + QRES_END_SIZE;
    uint8_t *bytes = malloc(room);
    struct qres_writer chunks;
    struct output out;
    uint64_t size = 0;
    uint64_t index_offset = 0;
    int result = bytes != NULL
                     ? find_index(path, &size, &index_offset, fault)
                     : fault_set(fault, QRES_E_MEMORY, "out of memory");

    qres_writer_init(&chunks, bytes, room);
    if (result == QRES_OK) {
        result = pack(fields, count, words, index_offset, &chunks);
    }
    if (result == QRES_OK) {
        result = output_append(&out, path, size, fault);
        if (result == QRES_OK) {
            result = output_write(&out, bytes, chunks.position, fault);
        }
        result = output_finish(&out, result, fault);
    }
    free(bytes);
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "%s", qres_result_text(result));
}
