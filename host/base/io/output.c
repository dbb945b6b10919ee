/*
 * output.c: bytes to a file, a pipe or memory.
 *
 * Module: base/io.
 *
 * A regular file is written beside its final place, as .NAME.XXXXXX, and
 * gets its name when it is whole. Whoever is to be ended by a signal takes the
 * temporary file away; a kill leaves one, never under the final name.
 * output_commit.c ends an output.
 */
#include "base_io_private.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_platform.h"
#include "c_locale.h"
#include "directories.h"
#include "fault.h"
#include "input.h"
#include "native_only.h"
#include "output.h"
#include "utf8.h"

#define HELD_SIZE ((size_t)1 << 16)
#define SEND_SIZE ((uint64_t)8 << 20)
/* Most file systems allow names of 255 bytes; eCryptfs allows 143. */
#define KEPT_NAME_MAX 128
/* .NAME.XXXXXX alone would also match .NAME.backup, and the files of rsync. */
#define SWEEP_MARK "qtmp-"

int output_blame(struct fault *fault, const char *action) {
    fault->is_output = fault->is_output || fault->result == QRES_OK;
    return fault_system(fault, action);
}

int output_refuse(struct fault *fault) {
    fault->is_output = fault->is_output || fault->result == QRES_OK;
    return fault_set(fault, QRES_E_EXISTS,
                     "file already exists; use -f to overwrite it");
}

/* ---- opening ------------------------------------------------------------ */

static int prepare(struct output *output, const char *name,
                   struct fault *fault) {
    memset(output, 0, sizeof *output);
    output->name = name;
    output->fd = -1;
    output->held = malloc(HELD_SIZE);
    return output->held != NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_MEMORY, "out of memory");
}

static char *make_temporary_name(const char *path, const char *mark) {
    size_t folder = (size_t)(platform_base_name(path) - path);
    size_t size = strlen(path) + strlen(mark) + sizeof "..XXXXXX";
    size_t kept = utf8_prefix_size((const uint8_t *)path + folder,
                                   strlen(path + folder), KEPT_NAME_MAX);
    char *name = malloc(size);

    if (name != NULL) {
        (void)snprintf(name, size, "%.*s.%.*s.%sXXXXXX", (int)folder, path,
                       (int)kept, path + folder, mark);
    }
    return name;
}

char *output_temporary_name(const char *path) {
    return make_temporary_name(path, "");
}

static int open_temporary(struct output *output, const char *mark,
                          struct fault *fault) {
    output->place = platform_follow_links(output->name);
    if (output->place == NULL) {
        return output_blame(fault, "cannot create");
    }
    output->temporary = make_temporary_name(output->place, mark);
    if (output->temporary == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    /* Open to its owner only until it is whole. */
    output->fd = platform_open_unique(output->temporary);
    if (output->fd < 0) {
        int result = fault_path(fault, "cannot create", output->name);

        fault->is_output = true;
        free(output->temporary);
        output->temporary = NULL;
        return result;
    }
    output->spare = strdup(output->temporary);
    if (output->spare == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    /* .NAME~XXXXXX, which is as unique as the temporary file. */
    *strrchr(output->spare, '.') = '~';
    return QRES_OK;
}

static int open_with_mark(struct output *output, const char *path, bool force,
                          const char *mark, struct fault *fault) {
    struct platform_status status;
    int result = prepare(output, path, fault);

    if (result != QRES_OK) {
        return result;
    }
    if (strcmp(path, "-") == 0) {
        output->name = "standard output";
        output->fd = PLATFORM_STDOUT;
        output->is_terminal = platform_is_terminal(PLATFORM_STDOUT);
        return QRES_OK;
    }
    output->overwrites = force;
    permissions_init(&output->permissions);
    if (platform_stat(path, &status) == 0) {
        if (status.kind == PLATFORM_DIRECTORY) {
            fault->is_output = true;
            return fault_set(fault, QRES_E_IO,
                             "is a directory; specify a file name");
        }
        if (status.kind != PLATFORM_REGULAR) {
            output->fd = platform_open(path, PLATFORM_WRITE);
            return output->fd < 0 ? output_blame(fault, "cannot open")
                                  : QRES_OK;
        }
        if (!force) {
            return output_refuse(fault);
        }
        permissions_limit(&output->permissions, &status);
    } else if (NATIVE_ONLY(errno == ENAMETOOLONG)) {
        return output_blame(fault, "cannot create");
    }
    return open_temporary(output, mark, fault);
}

int output_open(struct output *output, const char *path, bool force,
                struct fault *fault) {
    return open_with_mark(output, path, force, "", fault);
}

int output_open_marked(struct output *output, const char *path, bool force,
                       struct fault *fault) {
    return open_with_mark(output, path, force, SWEEP_MARK, fault);
}

void output_sweep(const struct output *output) {
    const char *own = platform_base_name(output->temporary);
    const char *spare = platform_base_name(output->spare);
    /* Other files may share a shortened NAME. */
    bool is_shared =
        strlen(platform_base_name(output->place)) > KEPT_NAME_MAX - 4;
    size_t size = strlen(own) - strlen("XXXXXX");
    char *directory = strdup(output->temporary);
    struct dir_list list;
    const char *name;

    if (directory != NULL) {
        directory[own - output->temporary + 1] = '\0'; /* ends with "." */
    }
    (void)dir_list_open(&list, directory);
    while (!is_shared && (name = dir_list_next(&list)) != NULL) {
        if ((strncmp(name, own, size) == 0 ||
             strncmp(name, spare, size) == 0) &&
            strncmp(name, own, strlen(own)) != 0) {
            dir_list_remove(&list, name);
        }
    }
    dir_list_close(&list);
    free(directory);
}

void output_like(struct output *output, const struct input *input,
                 bool is_dated) {
    struct platform_status status;

    QRES_ASSERT(output->name != NULL);
    if (input->fd < 0 || platform_fstat(input->fd, &status) != 0 ||
        status.kind != PLATFORM_REGULAR) {
        return;
    }
    permissions_limit(&output->permissions, &status);
    output->permissions.has_time = is_dated;
    output->permissions.time = status.modified;
}

int output_append(struct output *output, const char *path, uint64_t size,
                  struct fault *fault) {
    int result = prepare(output, path, fault);

    if (result != QRES_OK) {
        return result;
    }
    output->fd = platform_open(path, PLATFORM_WRITE);
    if (output->fd < 0) {
        return output_blame(fault, "cannot open");
    }
    if (platform_truncate(output->fd, size) != 0 ||
        platform_seek(output->fd, 0, SEEK_END) < 0) {
        return output_blame(fault, "cannot seek to the append position");
    }
    output->size = size;
    output->old_size = size;
    output->is_appending = true;
    return QRES_OK;
}

int output_scratch(struct output *output, struct fault *fault) {
    int result = prepare(output, "temporary file", fault);

    if (result != QRES_OK) {
        return result;
    }
    output->is_scratch = true;
    output->fd = platform_open_scratch();
    if (output->fd < 0) {
        return output_blame(fault, "cannot create a temporary file");
    }
    return QRES_OK;
}

void output_memory(struct output *output) {
    memset(output, 0, sizeof *output);
    output->name = "memory";
    output->fd = -1;
    output->in_memory = true;
}

int output_call(struct output *output, output_sink *sink, void *context,
                struct fault *fault) {
    int result = prepare(output, "write callback", fault);

    output->sink = sink;
    output->context = context;
    return result;
}

/* ---- writing ------------------------------------------------------------ */

uint8_t *output_room(struct output *output, size_t size) {
    QRES_ASSERT(output->size <= output->memory_room || !output->in_memory);
    if (!output->in_memory) {
        return NULL;
    }
    if (size > output->memory_room - (size_t)output->size) {
        size_t room = 2 * output->memory_room + size;
        uint8_t *grown = realloc(output->memory, room);

        if (grown == NULL) {
            return NULL;
        }
        output->memory = grown;
        output->memory_room = room;
    }
    return output->memory + output->size;
}

static int write_memory(struct output *output, const void *bytes, size_t size,
                        struct fault *fault) {
    uint8_t *room = output_room(output, size);

    if (room == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (room != bytes) {
        memcpy(room, bytes, size);
    }
    output->size += size;
    return QRES_OK;
}

static int call_sink(const struct output *output, const uint8_t *bytes,
                     size_t size) {
    struct c_locale *locale = c_locale_suspend();
    int answer = output->sink(output->context, bytes, size);

    c_locale_resume(locale);
    return answer;
}

static int write_all(struct output *output, const uint8_t *bytes, size_t size,
                     struct fault *fault) {
    if (output->sink != NULL) {
        return size == 0 || call_sink(output, bytes, size) == 0
                   ? QRES_OK
                   : fault_set(fault, QRES_E_CANCEL, "%s",
                               "cancelled by the caller");
    }
    while (size != 0) {
        ptrdiff_t count = platform_write(output->fd, bytes, size);

        if (count < 0 &&
            !NATIVE_ONLY(platform_await_retry(output->fd, PLATFORM_WRITE))) {
            output->is_broken = true;
            return output_blame(fault, "cannot write");
        }
        bytes += count > 0 ? count : 0;
        size -= count > 0 ? (size_t)count : 0;
    }
    return QRES_OK;
}

int output_flush(struct output *output, struct fault *fault) {
    size_t size = output->held_size;

    output->held_size = 0;
    return write_all(output, output->held, size, fault);
}

/* What will be synced at the end need not wait in memory until then. */
static void send_early(struct output *output) {
    uint64_t written = output->size - output->held_size;

    if (output->temporary != NULL && written - output->sent >= SEND_SIZE) {
        platform_hint_writeback(output->fd, output->sent,
                                written - output->sent);
        output->sent = written;
    }
}

/* The page cache accepts aligned blocks much faster than other writes. */
static int write_blocks(struct output *output, const uint8_t *bytes,
                        size_t size, struct fault *fault) {
    size_t head = (HELD_SIZE - output->held_size) % HELD_SIZE;
    size_t tail = (size - head) % HELD_SIZE;

    memcpy(output->held + output->held_size, bytes, head);
    output->held_size += head;
    RETURN_IF_ERROR(output_flush(output, fault));
    RETURN_IF_ERROR(write_all(output, bytes + head, size - head - tail, fault));
    memcpy(output->held, bytes + size - tail, tail);
    output->held_size = tail;
    return QRES_OK;
}

int output_write(struct output *output, const void *bytes, size_t size,
                 struct fault *fault) {
    int result = QRES_OK;

    /* Only an output that was opened has room. */
    QRES_ASSERT(output->in_memory || output->held != NULL);
    if (size == 0) {
        return QRES_OK;
    }
    if (output->in_memory) {
        return write_memory(output, bytes, size, fault);
    }
    send_early(output);
    output->size += size;
    if (size > HELD_SIZE - output->held_size) {
        if (NATIVE_ONLY(output->temporary != NULL)) {
            return write_blocks(output, bytes, size, fault);
        }
        result = output_flush(output, fault);
    }
    if (result == QRES_OK && size > HELD_SIZE) {
        return write_all(output, bytes, size, fault);
    }
    if (result == QRES_OK) {
        memcpy(output->held + output->held_size, bytes, size);
        output->held_size += size;
    }
    return result;
}

int output_print(struct output *output, struct fault *fault, const char *format,
                 ...) {
    char text[512];
    va_list arguments;
    int size;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    size = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (size < 0 || (size_t)size >= sizeof text) {
        return fault_set(fault, QRES_E_SPACE,
                         "output line is too long; please report this bug");
    }
    return output_write(output, text, (size_t)size, fault);
}

bool output_can_restart(const struct output *output) {
    return output->in_memory || output->temporary != NULL;
}

int output_restart(struct output *output, uint64_t size, struct fault *fault) {
    int result = output->in_memory ? QRES_OK : output_flush(output, fault);

    QRES_ASSERT((output_can_restart(output) || output->is_scratch) &&
                size <= output->size);
    output->size = size;
    output->sent = size < output->sent ? size : output->sent;
    if (result == QRES_OK && !output->in_memory &&
        (platform_truncate(output->fd, size) != 0 ||
         platform_seek(output->fd, 0, SEEK_END) < 0)) {
        output->is_broken = true;
        result = output_blame(fault, "cannot rewind the output");
    }
    return result;
}

int output_reread(struct output *output, struct input *input,
                  struct fault *fault) {
    int result = output_flush(output, fault);

    QRES_ASSERT(!output->in_memory && output->sink == NULL);
    memset(input, 0, sizeof *input);
    input->fd = output->fd;
    input->can_seek = true;
    input->size = output->size;
    return result;
}

int output_keep(struct output *output, struct input *pipe, struct input *whole,
                struct fault *fault) {
    uint8_t piece[65536];
    size_t got = sizeof piece;
    int result = output_scratch(output, fault);

    while (result == QRES_OK && got == sizeof piece) {
        result = input_read(pipe, piece, sizeof piece, &got, fault);
        if (result == QRES_OK) {
            result = output_write(output, piece, got, fault);
        }
    }
    if (result == QRES_OK) {
        result = output_reread(output, whole, fault);
        whole->name = pipe->name;
    }
    return result;
}
