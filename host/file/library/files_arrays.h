/*
 * files_arrays.h: compresses and restores NumPy arrays in memory.
 *
 * Module: file/library. It serves the Python package, where a call on a short
 * array must take only microseconds: nothing is opened, detected or copied.
 */
#ifndef QRES_HOST_FILES_ARRAYS_H
#define QRES_HOST_FILES_ARRAYS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres-files.h"

struct array_call {
    /* As in struct qres_options, but required. */
    int (*progress)(void *context, uint64_t done, uint64_t total);
    void *context;
    bool is_throttled; /* progress is reported only every 50 ms */
    uint64_t threads;  /* including the caller's */
    uint8_t *result;   /* after success; the caller frees it */
    size_t result_size;
    struct qres_error error;
};

/*
 * Compresses little-endian samples in C order to the bytes of a .qres file.
 * `head` is their .npy header, of version 1. `level` and `max_error` may be
 * NULL, as in struct qres_compression. Returns 0, or the code of call->error.
 */
int files_compress_array(struct array_call *call, const uint8_t *head,
                         const void *samples, size_t size, const char *level,
                         const char *max_error);

/* Restores the .npy file. QRES_E_ARG: the input is not an array. */
int files_restore_array(struct array_call *call, const void *bytes,
                        size_t size);

#endif
