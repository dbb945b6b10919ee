/*
 * windows_1252.h: converts text of unknown encoding to UTF-8.
 *
 * Module: base/io. Excel and many data loggers write Windows-1252.
 */
#ifndef QRES_WINDOWS_1252_H
#define QRES_WINDOWS_1252_H

#include <stddef.h>
#include <stdint.h>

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
