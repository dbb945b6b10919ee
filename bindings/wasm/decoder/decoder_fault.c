/*
 * decoder_fault.c: fault.c without the descriptions of damage.
 *
 * Bindings: wasm, decoder. Since fault_at() ignores its format, the linker
 * drops those texts and the code that prepares their arguments.
 */
#include <stdarg.h>
#include <stdio.h>

#include "fault.h"
#include "qres/file.h"

int fault_set(struct fault *fault, int result, const char *format, ...) {
    va_list arguments;

    if (fault->result == QRES_OK) {
        fault->result = result;
        va_start(arguments, format);
        (void)vsnprintf(fault->reason, sizeof fault->reason, format, arguments);
        va_end(arguments);
    }
    return result;
}

int fault_at(struct fault *fault, int result, uint64_t offset,
             const char *format, ...) {
    (void)offset;
    (void)format;
    return fault_set(fault, result,
                     "%s; for details, open the file with qres.wasm",
                     qres_result_text(result));
}

int fault_code(struct fault *fault, int result) {
    return result == QRES_OK ? result : fault_at(fault, result, 0, "");
}

int fault_magic(struct fault *fault, const uint8_t *magic,
                const char *otherwise) {
    int result = qres_magic_check(magic);

    (void)otherwise;
    return result == QRES_E_DATA ? fault_set(fault, result, "not a .qres file")
                                 : fault_code(fault, result);
}
