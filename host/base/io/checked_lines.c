/*
 * checked_lines.c: a state file whose lines have a checksum each.
 *
 * Module: base/io. Spec: spec/damage.md 1.
 */
#include "state_file.h"

#include <errno.h>
#include <inttypes.h>

#include "directories.h"
#include "fault.h"
#include "qres/hash.h"

#define LINE_PREFIX_SIZE 9 /* the checksum and a space */

static uint32_t sum_line(const char *line) {
    return qres_crc32c(0, (const uint8_t *)line, strlen(line));
}

int checked_lines_parse(const struct qres_buffer *text,
                        struct string_array *lines) {
    int result = QRES_OK;
    const char *line;
    size_t at = 0;

    while ((line = state_file_line(text, &at)) != NULL) {
        if (strspn(line, "0123456789abcdef") == LINE_PREFIX_SIZE - 1 &&
            line[LINE_PREFIX_SIZE - 1] == ' ' &&
            line + strlen(line) == (const char *)text->data + at - 1 &&
            strtoul(line, NULL, 16) == sum_line(line + LINE_PREFIX_SIZE)) {
            RETURN_IF_ERROR(string_array_add(lines, line + LINE_PREFIX_SIZE));
        } else {
            result = QRES_E_CHECKSUM;
        }
    }
    return result;
}

int checked_lines_read(const char *path, struct string_array *lines,
                       struct fault *fault) {
    struct qres_buffer text = {0};
    struct fault cause = {0};
    int result = state_file_read(path, &text, &cause);

    if (result != QRES_OK && result != QRES_E_FOUND) {
        return fault_set(fault, result, "%s", cause.reason);
    }
    result = checked_lines_parse(&text, lines);
    qres_buffer_free(&text);
    return fault_code(fault, result);
}

static int format_checked_lines(const struct string_array *lines,
                                struct qres_buffer *text) {
    for (size_t i = 0; i < lines->count; i++) {
        RETURN_IF_ERROR(state_file_print(text, "%08" PRIx32 " %s\n",
                                         sum_line(lines->items[i]),
                                         lines->items[i]));
    }
    return QRES_OK;
}

bool checked_lines_shrink(const char *path, const struct string_array *lines) {
    struct qres_buffer text = {0};
    int file = platform_open(path, PLATFORM_WRITE);
    bool is_done = file >= 0 && format_checked_lines(lines, &text) == QRES_OK &&
                   file_write_at(file, text.data, text.size, 0) &&
                   platform_truncate(file, text.size) == 0 &&
                   folder_sync_file(file) == 0 && folder_sync(path) == 0;

    if (file >= 0) {
        (void)platform_close(file);
    }
    qres_buffer_free(&text);
    return is_done;
}

int checked_lines_write(const char *path, const struct string_array *lines,
                        bool is_durable, struct fault *fault) {
    struct qres_buffer text = {0};
    int result;

    if (lines->count == 0) {
        return ((platform_unlink(path) == 0 || errno == ENOENT) &&
                (!is_durable || folder_sync(path) == 0)) ||
                       errno == ENOENT || errno == ENOTDIR
                   ? QRES_OK
                   : fault_system(fault,
                                  STATE_PATH("%.120s: cannot remove", path));
    }
    result = format_checked_lines(lines, &text);
    if (result == QRES_OK) {
        result =
            is_durable
                ? state_file_write(path, 0, qres_buffer_view(&text), fault)
                : state_file_cache(path, qres_buffer_view(&text), 0, fault);
    }
    qres_buffer_free(&text);
    return fault_code(fault, result);
}
