/*
 * input.c: bytes from a file, a pipe or memory.
 *
 * Module: base/io.
 */
#include "input.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "native_only.h"

int input_open(struct input *input, const char *path, struct fault *fault) {
    struct platform_status status;
    bool is_standard = strcmp(path, "-") == 0;

    memset(input, 0, sizeof *input);
    input->name = is_standard ? "standard input" : path;
    input->fd =
        is_standard ? PLATFORM_STDIN : platform_open(path, PLATFORM_READ);
    if (input->fd < 0) {
        return fault_path(fault, "cannot open", path);
    }
    if (platform_fstat(input->fd, &status) != 0) {
        return fault_system(fault, "cannot get the file status");
    }
    if (status.kind == PLATFORM_DIRECTORY) {
        return fault_set(fault, QRES_E_IO,
                         "is a directory; specify the files inside it");
    }
    if (status.kind == PLATFORM_REGULAR) {
        int64_t position = platform_seek(input->fd, 0, SEEK_CUR);

        /* A standard input that someone read from is taken as a pipe. */
        input->can_seek = position == 0;
        input->size = status.size;
    }
    return QRES_OK;
}

void input_memory(struct input *input, const uint8_t *bytes, size_t size) {
    QRES_ASSERT(bytes != NULL || size == 0);
    memset(input, 0, sizeof *input);
    input->name = "memory";
    input->memory = bytes;
    input->fd = -1;
    input->can_seek = true;
    input->size = size;
}

static size_t copy_memory(const struct input *input, uint64_t offset, void *out,
                          size_t size) {
    uint64_t rest = offset < input->size ? input->size - offset : 0;

    size = size < rest ? size : (size_t)rest;
    if (size != 0 && input->memory != NULL) {
        memcpy(out, input->memory + offset, size);
    }
    return size;
}

/* An input that can be stopped waits in platform_await_input. */
static bool can_read_again(const struct input *input) {
    return (input->stop != 0 && errno == EAGAIN) ||
           platform_await_retry(input->fd, PLATFORM_READ);
}

int input_read_at(const struct input *input, uint64_t offset, void *out,
                  size_t size, size_t *got, struct fault *fault) {
    size_t done = 0;

    if (input->source != NULL) {
        return input->source(input->context, offset, out, size, got, fault);
    }
    if (!NATIVE_ONLY(input->memory == NULL && input->fd >= 0)) {
        *got = copy_memory(input, offset, out, size);
        return QRES_OK;
    }
    while (done < size && (input->stop == 0 || input->can_seek ||
                           platform_await_input(input->fd, input->stop))) {
        ptrdiff_t count =
            input->can_seek
                ? platform_read_at(input->fd, (uint8_t *)out + done,
                                   size - done, offset + done)
                : platform_read(input->fd, (uint8_t *)out + done, size - done);

        if (count < 0 && !can_read_again(input)) {
            return fault_system(fault, "cannot read");
        }
        if (count == 0) {
            break;
        }
        done += count > 0 ? (size_t)count : 0;
    }
    *got = done;
    return QRES_OK;
}

int input_peek(struct input *input, uint8_t *out, size_t *got,
               struct fault *fault) {
    int result =
        input_read_at(input, input->offset, out, INPUT_PEEK_MAX, got, fault);

    /* Twice would lose what a pipe gave at first. */
    QRES_ASSERT(input->can_seek || input->held_size == 0);
    if (result == QRES_OK && !input->can_seek) {
        memcpy(input->held, out, *got);
        input->held_size = (uint8_t)*got;
    }
    return result;
}

int input_read(struct input *input, void *out, size_t size, size_t *got,
               struct fault *fault) {
    size_t held = input->held_size < size ? input->held_size : size;

    memcpy(out, input->held, held);
    input->held_size = (uint8_t)(input->held_size - held);
    memmove(input->held, input->held + held, input->held_size);
    RETURN_IF_ERROR(input_read_at(input, input->offset + held,
                                  (uint8_t *)out + held, size - held, got,
                                  fault));
    *got += held;
    input->offset += *got;
    return QRES_OK;
}

void input_seek(struct input *input, uint64_t offset) {
    input->offset = offset;
}

void input_close(struct input *input) {
    if (input->fd > PLATFORM_STDIN) {
        (void)platform_close(input->fd);
    }
    input->fd = -1;
    if (input->release != NULL) {
        input->release(input->context);
        input->release = NULL;
    }
}

int input_take_all(struct input *input, uint8_t **bytes, size_t *size,
                   struct fault *fault) {
    ARRAY(uint8_t) all = {0};
    size_t got = 1;
    int result = QRES_OK;

    while (result == QRES_OK && got != 0) {
        result = ARRAY_RESERVE(&all, 65536) == QRES_OK
                     ? input_read(input, all.items + all.count,
                                  all.capacity - all.count, &got, fault)
                     : fault_memory(fault);
        all.count += result == QRES_OK ? got : 0;
    }
    *bytes = all.items;
    *size = all.count;
    return result;
}

int input_read_all(const char *path, uint8_t **bytes, size_t *size,
                   struct fault *fault) {
    struct input in;
    int result = input_open(&in, path, fault);

    *bytes = NULL;
    *size = 0;
    if (result == QRES_OK) {
        result = input_take_all(&in, bytes, size, fault);
    }
    input_close(&in);
    return result;
}
