/*
 * fault.c: reasons, written down where they are known.
 *
 * Module: base/io.
 */
#include "fault.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "native_only.h"
#include "qres/file.h"

static int write_down(struct fault *fault, int result, const char *format,
                      va_list arguments) PRINTF_LIKE(3, 0);
static int write_down(struct fault *fault, int result, const char *format,
                      va_list arguments) {
    if (fault->result == QRES_OK) {
        fault->result = result;
        if (result == QRES_E_MEMORY) {
            /* Whatever the caller suspected, the file is not at fault. */
            fault->has_offset = false;
            memcpy(fault->reason, "out of memory", sizeof "out of memory");
            return result;
        }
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
                 : errno == ENOMEM ? QRES_E_MEMORY
                                   : QRES_E_IO;

    return fault_set(fault, result, "%s: %s", action,
                     platform_error_text(errno));
}

int fault_path(struct fault *fault, const char *action, const char *path) {
    if (NATIVE_ONLY(errno == ENOENT && strstr(path, "://") != NULL)) {
        return fault_set(fault, QRES_E_FOUND,
                         "%s: URLs are not supported here; use a local copy, "
                         "or `python -m qres convert`",
                         action);
    }
    return fault_system(fault, action);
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

/*
 * Whether the fault is damage in a .qres file. The test uses the reason,
 * because struct qres_failure carries nothing else across the library's API.
 */
static bool is_damage(const struct fault *fault) {
    static const char *const marks[] = {" chunk",
                                        "corrupt file",
                                        "cannot decode a page",
                                        "cannot decode the",
                                        "cannot restore the text",
                                        "cannot read rows",
                                        "cannot read timestamps"};
    bool is_marked = false;

    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        is_marked = is_marked || strstr(fault->reason, marks[i]) != NULL;
    }
    return is_marked &&
           (fault->result == QRES_E_DATA || fault->result == QRES_E_CHECKSUM ||
            fault->result == QRES_E_END || fault->result == QRES_E_LIMIT);
}

/* Whether the reason gives no cause other than the text of its result code. */
static bool is_generic(const struct fault *fault) {
    const char *text = qres_result_text(fault->result);
    size_t size = strlen(fault->reason);

    return size == 0 ||
           (size >= strlen(text) &&
            strcmp(fault->reason + size - strlen(text), text) == 0);
}

static const char *generic_remedy(int result) {
    switch (result) {
    case QRES_E_ARG:
        return "; check the options, and report a bug if they are valid";
    case QRES_E_SPACE:
    case QRES_E_STATE:
        return "; please report this bug";
    case QRES_E_VERSION:
        return "; a newer version of QRES may support it";
    case QRES_E_LIMIT:
        return "; see \"Exit codes and limits\" in the manual";
    case QRES_E_DATA:
    case QRES_E_CHECKSUM:
    case QRES_E_END:
    case QRES_E_RANGE:
        return "; check the input, and report a bug if it is valid";
    default:
        return "";
    }
}

const char *fault_remedy(const struct fault *fault, const char *corrupt,
                         const char *truncated) {
    if (strstr(fault->reason, "; ") != NULL) {
        return "";
    }
    if (strcmp(fault->reason, "not a .qres file") == 0) {
        return "; create one with `qres compress`";
    }
    if (strcmp(fault->reason, "file is empty") == 0) {
        return "; copy or create it again";
    }
    if (fault->result == QRES_E_MEMORY) {
        return "; free some memory, raise the process's limit, or use fewer "
               "threads";
    }
    if (!is_damage(fault)) {
        return is_generic(fault) ? generic_remedy(fault->result) : "";
    }
    if (strstr(fault->reason, "truncated file") == NULL) {
        return corrupt;
    }
    /* Nothing can be recovered if the first chunk is incomplete. */
    return fault->offset > QRES_MAGIC_SIZE
               ? truncated
               : "; no rows can be recovered, so obtain a complete copy";
}
