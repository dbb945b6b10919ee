/*
 * utf8.h: UTF-8 and Windows-1252 text.
 *
 * Module: base/io.
 */
#ifndef QRES_HOST_UTF8_H
#define QRES_HOST_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct qres_buffer;
struct qres_cell;

/* ==== UTF-8 (utf8.c) ====================================================== */

/* Validates and escapes UTF-8. */

/* Size of the sequence at `at`, or 0 if it is invalid or exceeds `rest`. */
size_t utf8_sequence_size(const uint8_t *at, size_t rest);
/* Whether it is valid UTF-8 without ASCII control characters. */
bool utf8_is_printable(const char *text);
/* The size of the complete characters within the first `most` bytes. */
size_t utf8_prefix_size(const uint8_t *text, size_t size, size_t most);
/*
 * Moves up to about `limit` bytes from `rest` to `out`, with \xNN for control
 * characters, backslashes and invalid bytes. Returns 0 or QRES_E_MEMORY.
 */
int utf8_escape(struct qres_buffer *out, struct qres_cell *rest, size_t limit);

/* Writes 1 to 4 bytes, also for a surrogate, and returns their number. */
static inline size_t utf8_encode(uint32_t code, uint8_t *out) {
    static const uint8_t leads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    size_t size = 1u + (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);

    for (size_t i = size - 1; i != 0; i--) {
        out[i] = (uint8_t)(0x80u | (code & 0x3fu));
        code >>= 6;
    }
    out[0] = (uint8_t)(leads[size] | code);
    return size;
}

/* ==== Windows-1252 (utf8.c) =============================================== */

/*
 * Converts text of unknown encoding to UTF-8. Excel and many data loggers write
 * Windows-1252.
 */

#define WINDOWS_1252_BOUND(size) (3 * (size))

/*
 * Copies text that is valid UTF-8, and decodes any other as Windows-1252. Its
 * five unassigned bytes become the control characters of the same value.
 *
 *   text  in   [size]
 *   out   out  [WINDOWS_1252_BOUND(size)]  not terminated
 *
 * Returns the number of bytes written.
 */
size_t windows_1252_to_utf8(const uint8_t *text, size_t size, uint8_t *out);

#endif
