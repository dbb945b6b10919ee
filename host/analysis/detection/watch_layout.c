/*
 * watch_layout.c: tells the user how tables were turned into sensors.
 *
 * Module: analysis/detection.
 */
#include "base_platform.h"
#include "watch_tables.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static void append(char *out, const char *format, ...) PRINTF_LIKE(2, 3);
static void append(char *out, const char *format, ...) {
    size_t used = strlen(out);
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(out + used, WATCH_LAYOUT_SIZE - used, format, arguments);
    va_end(arguments);
}

static void describe_long(const struct watch_tables *all,
                          const struct watch_table *table, char *out) {
    const struct qres_field *fields = table->data.fields;

    append(out, "%slong table with one sensor per ",
           out[0] != '\0' ? "; " : "");
    for (uint32_t i = 0; i < table->label_fields.count; i++) {
        append(out, "%s\"%.80s\"", i != 0 ? " and " : "",
               fields[table->label_fields.of[i]].name);
    }
    append(out, " (change this with --sensor)");
    if (all->skipped != 0) {
        append(out, "; skipped %zu sensor%s without numeric readings",
               all->skipped, all->skipped == 1 ? "" : "s");
    }
    if (all->is_on_change) {
        append(out, "; only changes are recorded, so a silent sensor counts as "
                    "constant");
    }
}

void watch_layout_describe(const struct watch_tables *all,
                           char out[WATCH_LAYOUT_SIZE]) {
    out[0] = '\0';
    if (all->is_one_table) {
        append(out,
               "%zu files that follow each other in time were read as one "
               "table",
               all->count);
    }
    for (size_t i = 0; i < all->count; i++) {
        if (watch_table_is_long(&all->tables[i])) {
            describe_long(all, &all->tables[i], out);
            return;
        }
    }
}
