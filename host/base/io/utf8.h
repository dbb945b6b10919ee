/*
 * utf8.h: validates UTF-8.
 *
 * Module: base/io.
 */
#ifndef QRES_UTF8_H
#define QRES_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* Size of the sequence at `at`, or 0 if it is invalid or exceeds `rest`. */
size_t utf8_sequence_size(const uint8_t *at, size_t rest);

#endif
