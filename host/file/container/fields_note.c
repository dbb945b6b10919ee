/*
 * fields_note.c: what a program said of the columns that it wrote.
 *
 * Module: file/container. Spec: spec/table.md 7.1.
 */
#include "file_container_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "fields_note.h"
#include "file_reader.h"
#include "input.h"

#define TAG_SIZE (sizeof FIELDS_NOTE_TAG - 1)

int fields_note_read(struct fields_note *note, const struct input *in,
                     uint64_t offset, struct fault *fault) {
    struct qres_chunk_view view;
    uint8_t *bytes;
    char *line;

    memset(note, 0, sizeof *note);
    if (offset == 0) {
        return QRES_OK;
    }
    bytes = chunk_read_meta(in, offset, &view, fault);
    if (bytes == NULL) {
        return fault->result;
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
