/*
 * input.h: bytes from a file, a pipe, memory or a function.
 *
 * Module: base/io.
 */
#ifndef QRES_INPUT_H
#define QRES_INPUT_H

#include <stddef.h>

#include "fault.h"

/* Gives bytes from `offset` on, as input_read_at does. */
typedef int input_source(void *context, uint64_t offset, void *out, size_t size,
                         size_t *got, struct fault *fault);

#define INPUT_PEEK_MAX 10

struct input {
    const char *name;      /* as messages say it */
    const uint8_t *memory; /* instead of a file; or NULL */
    input_source *source;  /* the same, called with `context` */
    void *context;
    void (*release)(void *context); /* at the end; or NULL */
    const char
        *encoding; /* of the table in a .qres file, by the user; or NULL */
    int fd;
    int stop; /* of a pipe: another one, readable when it is to end; 0: none */
    bool can_seek;
    bool is_unpacked; /* gzip: see input_unpack */
    uint64_t size;    /* if can_seek */
    uint64_t offset;  /* of the next byte */
    uint8_t held_size;
    uint8_t held[INPUT_PEEK_MAX]; /* of a pipe, looked at and not yet read */
};

/* "-" is standard input. Directories are refused. */
int input_open(struct input *input, const char *path, struct fault *fault);
void input_memory(struct input *input, const uint8_t *bytes, size_t size);
/* Fills `out` unless the end comes first. */
int input_read(struct input *input, void *out, size_t size, size_t *got,
               struct fault *fault);
/* The next bytes, INPUT_PEEK_MAX of them or all, which stay to be read. */
int input_peek(struct input *input, uint8_t *out, size_t *got,
               struct fault *fault);
/* The same from `offset` on; needs can_seek, leaves the position alone. */
int input_read_at(const struct input *input, uint64_t offset, void *out,
                  size_t size, size_t *got, struct fault *fault);
void input_seek(struct input *input, uint64_t offset);
void input_close(struct input *input);
/* All bytes that come, or those of a file; to be freed. */
int input_take_all(struct input *input, uint8_t **bytes, size_t *size,
                   struct fault *fault);
int input_read_all(const char *path, uint8_t **bytes, size_t *size,
                   struct fault *fault);

#endif
