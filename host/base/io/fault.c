/*
 * fault.c: reasons, written down where they are known.
 *
 * Host room: io.
 */
#include "fault.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "qres/file.h"

static int write_down(struct fault *fault, int result, const char *format,
                      va_list arguments) PRINTF_LIKE(3, 0);
static int write_down(struct fault *fault, int result, const char *format,
                      va_list arguments) {
    if (fault->result == QRES_OK) {
        fault->result = result;
        /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
        (void)vsnprintf(fault->reason, sizeof fault->reason, format, arguments);
    }
    return result;
}

int fault_set(struct fault *fault, int result, const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    (void)write_down(fault, result, format, arguments);
    va_end(arguments);
    return result;
}

int fault_at(struct fault *fault, int result, uint64_t offset,
             const char *format, ...) {
    va_list arguments;

    if (fault->result == QRES_OK) {
        fault->has_offset = true;
        fault->offset = offset;
    }
    va_start(arguments, format);
    (void)write_down(fault, result, format, arguments);
    va_end(arguments);
    return result;
}

int fault_magic(struct fault *fault, const uint8_t *magic,
                const char *otherwise) {
    int result = qres_magic_check(magic);

    if (result == QRES_E_VERSION) {
        return fault_at(
            fault, result, 6,
            "unsupported format version %u.%u: this build reads 0.2 to %u.%u%s",
            magic[6], magic[7], QRES_SPEC_MAJOR, QRES_SPEC_MINOR,
            magic[6] != 0 ? "; upgrade QRES" : "");
    }
    return result == QRES_OK ? result
                             : fault_at(fault, result, 0, "%s", otherwise);
}

int fault_system(struct fault *fault, const char *action) {
    int result = errno == EEXIST   ? QRES_E_EXISTS
                 : errno == ENOENT ? QRES_E_FOUND
                                   : QRES_E_IO;

    return fault_set(fault, result, "%s: %s", action, strerror(errno));
}

bool fault_is_outside(int result) {
    switch (result) {
    case QRES_E_IO:
    case QRES_E_EXISTS:
    case QRES_E_FOUND:
    case QRES_E_DATA:
    case QRES_E_CHECKSUM:
    case QRES_E_VERSION:
    case QRES_E_LIMIT:
    case QRES_E_END:
    case QRES_E_RANGE:
    case QRES_E_GAP:
    case QRES_E_LATE:
        return true;
    default:
        return false;
    }
}

int fault_code(struct fault *fault, int result) {
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "%s", qres_result_text(result));
}
