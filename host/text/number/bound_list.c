/*
 * bound_list.c: parses the --bound option of the radio formats.
 *
 * Module: text/number.
 */
#include "bound_list.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"

int bound_list_parse(const char *text, struct listed_bound *bounds,
                     size_t count, struct fault *fault) {
    struct listed_bound bound = {0};
    const char *at = text;

    for (size_t i = 0; i < count; i++) {
        char *end;

        if (i == 0 || *at != '\0') {
            bound.value = strtod(at, &end);
            bound.is_relative = end != at && *end == 'r';
            end += bound.is_relative;
            if (end == at || (*end != ',' && *end != '\0') ||
                !(bound.value >= 0) || (*end == ',' && i + 1 == count)) {
                return fault_set(fault, QRES_E_ARG,
                                 "invalid --bound value '%.60s': expected one "
                                 "non-negative number, or one per column (%u)",
                                 text, (unsigned)count);
            }
            at = *end == ',' ? end + 1 : end;
        } else if (i > 1 && strchr(text, ',') != NULL) {
            return fault_set(fault, QRES_E_ARG,
                             "invalid --bound value '%.60s': too few numbers; "
                             "expected one, or one per column (%u)",
                             text, (unsigned)count);
        }
        bounds[i] = bound;
    }
    return QRES_OK;
}
