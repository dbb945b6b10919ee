/*
 * new_input.c: opens new rows, and reads only their start if that suffices.
 *
 * Module: file/library. Spec: spec/inference.md 10.
 */
#include "new_rows.h"

#define START_SIZE ((size_t)1 << 14) /* of an input, to see its dialect */

static int64_t read_new_rows(void *context, uint64_t offset, void *out,
                             size_t size) {
    const struct input *in = context;
    uint64_t left = offset < in->size ? in->size - offset : 0;
    size_t got;

    return input_read_at(in, offset, out, left < size ? (size_t)left : size,
                         &got, &(struct fault){0}) == QRES_OK
               ? (int64_t)got
               : -1;
}

struct qres_file *new_rows_open(struct input *in,
                                const struct qres_options *options, bool is_new,
                                struct fault *fault) {
    struct qres_options own = *options;

    own.read = read_new_rows;
    own.context = in;
    own.size = in->size;
    return (is_new ? files_open_new_rows : files_open)(in->name, &own, fault);
}

static struct qres_file *open_start(const struct input *in,
                                    const struct qres_options *options,
                                    uint8_t start[START_SIZE],
                                    struct fault *fault) {
    struct qres_options own = *options;
    size_t size = 0;

    (void)input_read_at(in, 0, start, START_SIZE, &size, fault);
    while (in->size > START_SIZE && size != 0 && start[size - 1] != '\n') {
        size--;
    }
    own.bytes = start;
    own.size = size;
    return files_open(in->name, &own, fault);
}

/* Whether the first lines of a text can be stored as they are. */
static bool starts_alike(const struct new_rows *rows, const struct input *in,
                         const struct qres_options *options) {
    struct new_rows trial = *rows;
    struct fault fault = {0};
    uint8_t start[START_SIZE];
    bool is_alike;

    trial.input = open_start(in, options, start, &fault);
    is_alike = fault.result == QRES_OK &&
               new_rows_convert(&trial, &fault) == QRES_OK &&
               trial.places.count != 0 && !trial.is_converted;
    new_rows_close(&trial);
    return is_alike;
}

int new_rows_read(struct new_rows *rows, struct input *in,
                  const struct qres_options *options, bool reads_all,
                  struct fault *fault) {
    struct fault unread = {0};

    if (!reads_all && in->size > START_SIZE &&
        starts_alike(rows, in, options)) {
        return QRES_OK;
    }
    rows->input = new_rows_open(in, options, true, &unread);
    return unread.result == QRES_OK ? new_rows_convert(rows, fault) : QRES_OK;
}
