/*
 * time_warning.c: the notice about timestamps that remain text.
 *
 * Module: file/read. Rules: spec/inference.md.
 */
#include "file_read_private.h"
#include "time_columns.h"

#include <stdio.h>
#include <string.h>

void time_warning_ambiguous(const char *name, const char *format,
                            const char *other, const char *option,
                            char out[TIME_WARNING_SIZE]) {
    size_t size = strlen(format);

    if (strncmp(format, other, size) == 0 &&
        strcmp(other + size, TIME_CST_SUFFIX) == 0) {
        (void)snprintf(out, TIME_WARNING_SIZE,
                       "column \"%.60s\" is text, because CST may be -06:00 or "
                       "China's +08:00; set %s to '%s' for -06:00, or to '%s' "
                       "for no zone",
                       name, option, format, other);
        return;
    }
    (void)snprintf(out, TIME_WARNING_SIZE,
                   "column \"%.60s\" is text, because its dates match both %s "
                   "and %s; choose one with %s",
                   name, format, other, option);
}
