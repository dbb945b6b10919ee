/*
 * byte_size.c: reads sizes such as 500M.
 *
 * Module: base/cli.
 */
#include "base_cli.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

bool byte_size_read(const char *text, uint64_t *bytes) {
    static const char units[] = "KMG";
    char *end;
    const char *unit;
    uint64_t count;
    unsigned shift;

    errno = 0;
    count = strtoull(text, &end, 10);
    unit = *end == '\0' || end[1] != '\0' ? NULL : strchr(units, *end);
    shift = unit == NULL ? 0 : 10 * (unsigned)(unit - units + 1);
    if (errno != 0 || end == text || *text == '-' || count == 0 ||
        count >> (63 - shift) != 0 || (*end != '\0' && unit == NULL)) {
        return false;
    }
    *bytes = count << shift;
    return true;
}
