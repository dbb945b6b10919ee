/*
 * recorded.c: a .qres file as a reader wants it, with the rows in its -tail.
 *
 * Module: file/wal. Spec: spec/table.md 9.
 */
#include "file_wal.h"
#include "packer.h"

#include <stdlib.h>
#include <string.h>

/* Recorders put rows into the file now and then, and hardly ever twice. */
#define TRIES 100

struct recorded {
    struct input file;
    uint64_t end; /* of what is read of it */
    struct output made;
};

static int read_both(void *context, uint64_t offset, void *out, size_t size,
                     size_t *got, struct fault *fault) {
    const struct recorded *recorded = context;
    uint64_t rest = offset < recorded->end ? recorded->end - offset : 0;
    size_t here = size < rest ? size : (size_t)rest;
    uint64_t from = offset + here - recorded->end;
    int result = QRES_OK;

    *got = 0;
    if (here != 0) {
        result = input_read_at(&recorded->file, offset, out, here, got, fault);
    }
    if (result == QRES_OK && *got == here && offset + here >= recorded->end &&
        from < recorded->made.size) {
        rest = recorded->made.size - from;
        size = size - here < rest ? size - here : (size_t)rest;
        memcpy((uint8_t *)out + here, recorded->made.memory + from, size);
        *got += size;
    }
    return result;
}

/* ---- a moment in which file and tail belong together -------------------- */

/* Whether there are still the same rows, and maybe more. */
static bool is_same(const struct row_tail *tail, const struct row_tail *later) {
    size_t size = tail->rows.size == 0 ? 0 : (size_t)tail->saved;

    return tail->fold.size == later->fold.size &&
           tail->fold.offset == later->fold.offset &&
           size <= later->rows.size &&
           (size == 0 ||
            memcmp(tail->rows.bytes, later->rows.bytes, size) == 0);
}

static int open_file(struct input *file, const char *path,
                     const struct row_tail *tail, struct fault *fault) {
    if (tail->rows.size != 0 && !platform_exists(path)) {
        input_memory(file, NULL, 0);
        file->name = path;
        return QRES_OK;
    }
    return input_open(file, path, fault);
}

static int open_both(struct input *file, struct row_tail *tail,
                     const char *path, struct fault *fault) {
    struct row_tail later;
    bool is_steady = false;
    int result = QRES_OK;

    for (unsigned i = 0; i < TRIES && result == QRES_OK && !is_steady; i++) {
        if (i != 0) {
            row_tail_close(tail);
            input_close(file);
        }
        result = row_tail_look(tail, path, fault);
        if (result == QRES_OK) {
            result = open_file(file, path, tail, fault);
        }
        if (result == QRES_OK) {
            result = row_tail_peek(&later, path, fault);
            is_steady = is_same(tail, &later);
            row_tail_close(&later);
        }
    }
    return result == QRES_OK && !is_steady
               ? fault_set(fault, QRES_E_IO,
                           "cannot get a consistent snapshot because the file "
                           "keeps changing; try again")
               : result;
}

/* ---- both as one -------------------------------------------------------- */

static int join_both(struct recorded *recorded, const struct row_tail *tail,
                     struct fault *fault) {
    struct input file = recorded->file;
    struct pack_job wish = {0}; /* level fast */
    uint8_t *chunks;
    int result = fold_find(&tail->fold, &file, &chunks, fault);

    recorded->end = file.size;
    if (result != QRES_OK || chunks != NULL) {
        free(chunks);
        return result;
    }
    if (tail->fold.size != 0 && tail->fold.offset < file.size) {
        file.size = tail->fold.offset; /* the rest is half written */
    }
    return grow_pack(&tail->rows, &file, &wish, &recorded->made, &recorded->end,
                     fault);
}

int recorded_open(struct input *input, const char *path, struct fault *fault) {
    struct recorded *recorded;
    struct row_tail tail = {.fd = -1};
    int result;

    if (strcmp(path, "-") == 0) {
        return input_open(input, path, fault);
    }
    memset(input, 0, sizeof *input);
    input->fd = -1;
    input->name = path;
    result = open_both(input, &tail, path, fault);
    if (result != QRES_OK || tail.rows.size == 0) {
        row_tail_close(&tail);
        return result;
    }
    recorded = calloc(1, sizeof *recorded);
    if (recorded == NULL) {
        row_tail_close(&tail);
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    recorded->file = *input;
    result = join_both(recorded, &tail, fault);
    row_tail_close(&tail);
    memset(input, 0, sizeof *input);
    input->name = path;
    input->source = read_both;
    input->context = recorded;
    input->fd = -1;
    input->can_seek = true;
    input->size = recorded->end + recorded->made.size;
    return result;
}

void recorded_close(struct input *input) {
    struct recorded *recorded = input->context;

    if (input->source != read_both) {
        input_close(input);
        return;
    }
    output_close(&recorded->made);
    input_close(&recorded->file);
    free(recorded);
    memset(input, 0, sizeof *input);
    input->fd = -1;
}
