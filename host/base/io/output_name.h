/*
 * output_name.h: refuses an output whose extension names another format.
 *
 * Module: base/io. Spec: spec/inference.md, "Output names".
 */
#ifndef QRES_HOST_OUTPUT_NAME_H
#define QRES_HOST_OUTPUT_NAME_H

#include <stdbool.h>

struct fault;

/* `extensions` is a list such as ".csv .tsv". Case is ignored. */
bool path_has_extension(const char *path, const char *extensions);

/*
 * Returns QRES_E_ARG if `path` has the extension of a well-known format that is
 * not in the list `allowed`; otherwise 0. The message suggests the first one.
 */
int output_name_check(const char *path, const char *allowed,
                      struct fault *fault);

#define OUTPUT_NAME_WARNING                                                    \
    "warning: the extension does not match the format of the output"

/*
 * The same, but accepts such a name if `is_forced`, or if it is one that users
 * give to .qres files. Then the caller reports OUTPUT_NAME_WARNING.
 */
int output_name_permit(const char *path, const char *allowed, bool is_forced,
                       struct fault *fault);
/* The remedy to append to OUTPUT_NAME_WARNING; or "". */
const char *output_name_hint(const char *path, const char *allowed);
/* Whether output_name_check would fail. */
bool output_name_misleads(const char *path, const char *allowed);

#endif
