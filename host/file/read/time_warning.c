/*
 * time_warning.c: warnings about timestamps that may be misread.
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
                       "ambiguous time zone in column \"%.60s\": CST is read "
                       "as -06:00, not as China's +08:00; set %s to '%s' to "
                       "confirm this, or to '%s' to ignore the zone",
                       name, option, format, other);
        return;
    }
    (void)snprintf(out, TIME_WARNING_SIZE,
                   "column \"%.60s\" is text, because its dates match both %s "
                   "and %s; choose one with %s",
                   name, format, other, option);
}
