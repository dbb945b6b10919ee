/*
 * packed_input.c: inputs that another program has packed.
 *
 * Module: base/io. Format of gzip: RFC 1952.
 */
#include "base_io_private.h"
#include "fault.h"
#include "input.h"
#include "native_only.h"
#include "output_name.h"
#include "qres/file.h"

#include <string.h>

#define SIGNATURE_MIN 4

/* It would pass as a text table. Restored text has its file's name too. */
static bool is_failed_copy(const char *name, size_t size) {
    struct platform_status status;

    return name != NULL &&
           ((size < QRES_MAGIC_SIZE && path_has_extension(name, ".qres")) ||
            (size < SIGNATURE_MIN &&
             path_has_extension(
                 name, ".parquet .pq .arrow .feather .zip .zst .xz .bz2"))) &&
           (platform_stat(name, &status) != 0 || status.size == size);
}

int input_unpack(struct input *input, struct fault *fault) {
    uint8_t first[INPUT_PEEK_MAX];
    size_t size = 0;
    int result = input_peek(input, first, &size, fault);

    if (NATIVE_ONLY(result == QRES_OK && is_failed_copy(input->name, size))) {
        return fault_set(
            fault, QRES_E_DATA,
            "the file is empty or truncated; restore or remove it");
    }
    if (result == QRES_OK && size >= 3 &&
        memcmp(first, "\x1f\x8b\x08", 3) == 0) {
        result = input_inflate(input, fault);
    }
    return result == QRES_OK ? foreign_refuse(input, QRES_E_ARG, fault)
                             : result;
}
