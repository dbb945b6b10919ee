/*
 * fault.h: error reports with a reason and a file offset.
 *
 * Module: base/io. The deepest function that knows the reason writes it down;
 * whoever knows the file's name says it.
 */
#ifndef QRES_HOST_FAULT_H
#define QRES_HOST_FAULT_H

#include <stdbool.h>
#include <stdint.h>

#include "base_platform.h"
#include "qres/base.h"

struct fault {
    int result; /* QRES_E_*; 0: none */
    bool has_offset;
    bool is_output;  /* of the file written, not the one read */
    uint64_t offset; /* in the file, bytes */
    char reason[200];
};

/*
 * Returns the result of `call` from the current function unless it is QRES_OK.
 * Use it only where the function has nothing to release. clang-tidy counts its
 * blocks towards the limit on nesting, so the `if` has none.
 */
#define RETURN_IF_ERROR(call)                                                  \
    do {                                                                       \
        int call_result_ = (call);                                             \
        if (call_result_ != QRES_OK)                                           \
            return call_result_;                                               \
    } while (0)

/*
 * Both return `result`, and keep what was written down before. The reason for
 * QRES_E_MEMORY is always "out of memory".
 */
int fault_set(struct fault *fault, int result, const char *format, ...)
    PRINTF_LIKE(3, 4);
int fault_at(struct fault *fault, int result, uint64_t offset,
             const char *format, ...) PRINTF_LIKE(4, 5);
/* Records that an allocation failed, and returns QRES_E_MEMORY. */
static inline int fault_memory(struct fault *fault) {
    (void)fault_set(fault, QRES_E_MEMORY, "out of memory");
    return QRES_E_MEMORY;
}
/* Records a bare result code, if it is an error, with its standard text. */
int fault_code(struct fault *fault, int result);
/*
 * Looks at the first QRES_MAGIC_SIZE bytes of a file: 0, or what is wrong: its
 * version by name, or `otherwise` ("is no .qres file").
 */
int fault_magic(struct fault *fault, const uint8_t *magic,
                const char *otherwise);
/* Whether a file or its data can cause it; else the caller or memory does. */
bool fault_is_outside(int result);
/* QRES_E_IO (or _EXISTS, _FOUND, _MEMORY) from errno: "cannot open: ...". */
int fault_system(struct fault *fault, const char *action);
/* Likewise, but says so if a missing `path` looks like a URL. */
int fault_path(struct fault *fault, const char *action, const char *path);

/*
 * Returns the text to print after a reason that names no remedy, or "".
 * `corrupt` and `truncated` are the caller's advice for a damaged .qres file;
 * like the result, each starts with "; ".
 */
const char *fault_remedy(const struct fault *fault, const char *corrupt,
                         const char *truncated);
/* The advice for callers of the library, who may not have the qres command. */
#define FAULT_SEE_MANUAL "; see \"Recover a damaged file\" in the manual"

#endif
