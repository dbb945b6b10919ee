/*
 * state_file.c: reads, replaces and locks the small files of a recorder.
 *
 * Module: base/io.
 */
#include "directories.h"
#include "fault.h"
#include "input.h"
#include "output.h"
#include "state_file.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#define STATE_LEVELS    3 /* as in STATE/archive/STREAM */
#define PARENT_OF(path) find_parent((char[STATE_PATH_SIZE]){0}, path)

char *state_path(char *out, const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(out, STATE_PATH_SIZE, format, arguments);
    va_end(arguments);
    return out;
}

static char *find_parent(char *out, const char *path) {
    size_t size = (size_t)(platform_base_name(path) - path);

    size -= size > platform_root_size(path); /* a root keeps its separator */
    return size == 0 ? state_path(out, ".")
                     : state_path(out, "%.*s", (int)size, path);
}

static int blame_state_file(const char *path, const struct fault *cause,
                            struct fault *fault) {
    return cause->result == QRES_OK
               ? QRES_OK
               : fault_set(fault, cause->result, "%.120s: %s", path,
                           cause->reason);
}

int state_file_read(const char *path, struct qres_buffer *text,
                    struct fault *fault) {
    struct fault cause = {0};

    if (!platform_exists(path) && (errno == ENOENT || errno == ENOTDIR)) {
        return QRES_OK;
    }
    (void)input_read_all(path, &text->data, &text->size, &cause);
    text->capacity = text->size;
    (void)fault_code(&cause, qres_buffer_put(text, "", 1));
    text->size--;
    if (cause.result != QRES_OK) {
        qres_buffer_free(text);
    }
    return blame_state_file(path, &cause, fault);
}

char *state_file_line(const struct qres_buffer *text, size_t *at) {
    size_t start = *at;

    if (start >= text->size) {
        return NULL;
    }
    while (*at < text->size && text->data[*at] != '\n') {
        ++*at;
    }
    text->data[(*at)++] = '\0';
    return (char *)text->data + start;
}

int state_file_print(struct qres_buffer *text, const char *format, ...) {
    char line[256]; /* most texts fit, and are formatted only once */
    va_list arguments;
    size_t size;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    size = (size_t)vsnprintf(line, sizeof line, format, arguments) + 1;
    va_end(arguments);
    RETURN_IF_ERROR(
        qres_buffer_put(text, size <= sizeof line ? line : NULL, size));
    if (size > sizeof line) {
        va_start(arguments, format);
        /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
        (void)vsnprintf((char *)text->data + text->size - size, size, format,
                        arguments);
        va_end(arguments);
    }
    text->size--;
    return QRES_OK;
}

int state_file_write(const char *path, uint64_t kept_size,
                     struct qres_cell bytes, struct fault *fault) {
    struct output output = {.fd = -1};
    struct fault cause = {0};

    /* Only an existing file shows that its directories have been synced. */
    if ((platform_exists(path) ||
         folder_make_path(PARENT_OF(path), STATE_LEVELS, &cause) == QRES_OK) &&
        (kept_size != 0
             ? output_append(&output, path, kept_size, &cause)
             : output_open(&output, path, true, &cause)) == QRES_OK) {
        output.skips_backup = true;
        (void)output_write(&output, bytes.text, bytes.size, &cause);
    }
    (void)output_finish(&output, cause.result, &cause);
    return blame_state_file(path, &cause, fault);
}

int state_file_cache(const char *path, struct qres_cell bytes, unsigned mode,
                     struct fault *fault) {
    const char *directory = PARENT_OF(path);
    const char *temporary =
        STATE_PATH("%s/.%s.%u", directory, platform_base_name(path),
                   platform_process_id());
    int file;
    bool is_written;

    (void)platform_mkdir(directory, 0777);
    (void)platform_unlink(temporary);
    file = platform_open(temporary,
                         PLATFORM_WRITE | PLATFORM_CREATE | PLATFORM_EXCLUSIVE);
    if (file >= 0 && mode != 0) {
        (void)platform_set_mode(file, mode);
    }
    is_written = file >= 0 && file_write_at(file, bytes.text, bytes.size, 0);
    if (file < 0 || platform_close(file) != 0 || !is_written ||
        platform_rename(temporary, path) != 0) {
        int result =
            fault_system(fault, STATE_PATH("%.120s: cannot write", path));

        (void)platform_unlink(temporary);
        return result;
    }
    return QRES_OK;
}

/* Returns the descriptor or an error. */
static int create_state_file(const char *path, struct fault *fault) {
    int file = platform_open(path, PLATFORM_READ_WRITE | PLATFORM_CREATE);

    if (file < 0 && errno == ENOENT) {
        RETURN_IF_ERROR(folder_make_path(PARENT_OF(path), STATE_LEVELS, fault));
        file = platform_open(path, PLATFORM_READ_WRITE | PLATFORM_CREATE);
    }
    return file >= 0 ? file : fault_system(fault, "cannot create");
}

int state_file_mark(const char *path, struct fault *fault) {
    struct fault cause = {0};
    int file = create_state_file(path, &cause);

    if (file >= 0) {
        (void)(platform_close(file) == 0
                   ? folder_keep(path, &cause)
                   : fault_system(&cause, "cannot close"));
    }
    return blame_state_file(path, &cause, fault);
}

int state_file_rename(const char *from, const char *to, struct fault *fault) {
    return platform_rename(from, to) == 0
               ? folder_keep(to, fault)
               : fault_system(fault, STATE_PATH("%.120s: cannot rename", from));
}

int state_file_lock(const char *path, const char *busy, struct fault *fault) {
    struct fault cause = {0};
    int lock = create_state_file(path, &cause);

    if (lock >= 0 &&
        platform_lock(lock, busy != NULL ? PLATFORM_LOCK_TRY
                                         : PLATFORM_LOCK_WAIT) != 0) {
        int result = errno == EAGAIN && busy != NULL
                         ? fault_set(fault, QRES_E_STATE, "%s", busy)
                         : fault_system(&cause, "cannot lock");

        (void)platform_close(lock);
        lock = result;
    }
    return cause.result != QRES_OK ? blame_state_file(path, &cause, fault)
                                   : lock;
}
