/*
 * packed_input.c: inputs that another program has packed.
 *
 * Host room: io. Format of gzip: RFC 1952.
 */
#include "packed_input.h"

#include <string.h>

#include "inflater.h"

static const struct {
    const char *magic;
    size_t size;
    const char *words;
} refused[] = {{"\xfd"
                "7zXZ",
                5,
                "xz input is not supported; unpack it first with unxz, or use "
                "--type for raw samples"},
               {"\x28\xb5\x2f\xfd", 4,
                "zstd input is not supported; unpack it first with unzstd, or "
                "use --type for raw samples"},
               {"\x04\x22\x4d\x18", 4,
                "lz4 input is not supported; unpack it first with unlz4, or "
                "use --type for raw samples"},
               {"7z\xbc\xaf\x27\x1c", 6,
                "7z input is not supported; unpack it first with `7z x`, or "
                "use --type for raw samples"},
               {"PK\x03\x04", 4,
                "zip input is not supported; unpack it first with unzip (save "
                "a spreadsheet as CSV), or use --type for raw samples"}};

/* "BZh", a digit, then the first block or, of nothing, the end. */
static bool is_bzip2(const uint8_t *bytes, size_t size) {
    return size >= 10 && memcmp(bytes, "BZh", 3) == 0 &&
           (memcmp(bytes + 4, "1AY&SY", 6) == 0 ||
            memcmp(bytes + 4, "\x17\x72\x45\x38\x50\x90", 6) == 0);
}

int input_unpack(struct input *input, struct fault *fault) {
    uint8_t first[INPUT_PEEK_MAX];
    size_t size = 0;
    int result = input_peek(input, first, &size, fault);

    if (result != QRES_OK) {
        return result;
    }
    if (size >= 3 && memcmp(first, "\x1f\x8b\x08", 3) == 0) {
        return input_inflate(input, fault);
    }
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        if (size >= refused[i].size &&
            memcmp(first, refused[i].magic, refused[i].size) == 0) {
            return fault_set(fault, QRES_E_ARG, "%s", refused[i].words);
        }
    }
    return is_bzip2(first, size)
               ? fault_set(fault, QRES_E_ARG,
                           "bzip2 input is not supported; unpack it first with "
                           "bunzip2, or use --type for raw samples")
               : QRES_OK;
}
