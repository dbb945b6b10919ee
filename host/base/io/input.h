/*
 * input.h: reads bytes from files, pipes and memory.
 *
 * Module: base/io.
 */
#ifndef QRES_HOST_INPUT_H
#define QRES_HOST_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fault;

/* ==== Input (input.c) ===================================================== */

/* Bytes from a file, a pipe, memory or a function. */

/* Gives bytes from `offset` on, as input_read_at does. */
typedef int input_source(void *context, uint64_t offset, void *out, size_t size,
                         size_t *got, struct fault *fault);

#define INPUT_PEEK_MAX 10

struct dialect_source;

struct input {
    const char *name;      /* as messages say it */
    const uint8_t *memory; /* instead of a file; or NULL */
    input_source *source;  /* the same, called with `context` */
    void *context;
    void (*release)(void *context); /* at the end; or NULL */
    const char
        *encoding; /* of the table in a .qres file, by the user; or NULL */
    /* For what the table in a .qres file leaves open; or NULL. */
    const struct dialect_source *dialect;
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

/* ==== Foreign format (foreign_format.c) =================================== */

/*
 * Recognises file formats that another program must convert. A fault's reason
 * is too short for paths, so its commands contain the placeholders IN, IN.xlsx,
 * DIR, OUT.qres and OUT.csv. The code that prints the reason replaces them with
 * foreign_name_files.
 */

/*
 * Examines an input that is at its start.
 *
 *   code  in  QRES_E_ARG where --type is an alternative; otherwise any error
 *
 * Returns `code` with advice for a known format, in which case bytes of a pipe
 * may have been consumed; a read error; or 0 with the input unchanged.
 */
int foreign_refuse(struct input *input, int code, struct fault *fault);

/* Changes the advice of foreign_refuse for commands that accept only text. */
void foreign_advise_csv(struct fault *fault);

/* Advice if a file named .xls contains HTML or XML; otherwise NULL. */
const char *foreign_markup_advice(const struct input *input);

/*
 * Replaces the placeholders in the advice above with paths, quoted for a shell.
 *
 *   input   in   the path for IN
 *   output  in   the path for OUT.qres; NULL: derived from `input`
 *   out     out  [size]
 *
 * Returns `out`, or `reason` itself if it is another text, `input` is not a
 * path or the result does not fit.
 */
#define FOREIGN_ADVICE_SIZE 8192
const char *foreign_name_files(const char *reason, const char *input,
                               const char *output, char *out, size_t size);

/* A path as one word of a shell. It lasts until the end of the block. */
#define SHELL_WORD(path) shell_word(path, (char[FOREIGN_ADVICE_SIZE]){0})
const char *shell_word(const char *path, char out[FOREIGN_ADVICE_SIZE]);

/* ==== Compressed input (packed_input.c) =================================== */

/*
 * Inputs that another program has packed. gzip is read as what is in it; of
 * other formats the reader is told by which program they are unpacked.
 */

/*
 * Looks at the first bytes of an input that is at its start. A gzip file turns
 * into its text: it is read once to the end, which finds damage and its size,
 * and can then seek; a pipe is read as it comes. The formats of
 * "Foreign format" give QRES_E_ARG; everything else is left as it is.
 */
int input_unpack(struct input *input, struct fault *fault);

#endif
