/*
 * uplink_formatter.c: prints the schemas and the table before the script.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1 to 4.
 */
#include "radio_uplink_private.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "qres_uplink.h"
#include "uplink_schema.h"

#define TABLE_ROW_COUNT    20
#define TABLE_COLUMN_COUNT 10
#define TITLE_MAX          40 /* bytes of a schema in an error message */

/* The build generates this string from uplink_formatter.js. */
extern const char uplink_formatter_script[];

struct script_printer {
    struct qres_buffer *out;
    bool has_failed;
};

static void put_text(struct script_printer *printer, const char *text) {
    printer->has_failed |=
        qres_buffer_put(printer->out, text, strlen(text)) != QRES_OK;
}

PRINTF_LIKE(2, 3)
static void print(struct script_printer *printer, const char *format, ...) {
    char text[256];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    put_text(printer, text);
}

/* A valid schema contains no character that JavaScript must escape. */
static void print_schema(struct script_printer *printer,
                         const struct uplink_schema *schema) {
    put_text(printer, "  // ");
    put_text(printer, schema->text);
    print(printer, "\n  {\n    title: \"%.*s%s\",\n", TITLE_MAX, schema->text,
          strlen(schema->text) > TITLE_MAX ? "..." : "");
    print(printer,
          "    check: 0x%02x, hash: 0x%08" PRIx32 ", group: %u, "
          "periodMs: %" PRId64 " / 1e6,\n    splits: %d, columns: [\n",
          schema->check, schema->hash, schema->group, schema->period_ns,
          schema->splits);
    for (size_t i = 0; i < schema->column_count; i++) {
        const struct uplink_column *column = &schema->columns[i];
        const struct uplink_prior *prior = &column->prior;

        print(printer,
              "      { name: \"%s\", multiplier: %" PRIu32
              ", divisor: %" PRIu32,
              column->name, column->multiplier, column->divisor);
        print(printer,
              ", prior: [%" PRId32 ", %" PRId32 ", %" PRId32 ", %" PRId32
              ", %" PRId32 ", %" PRId32 ", %" PRId32 "] },\n",
              prior->centre, prior->reach, prior->scale, prior->weights[0],
              prior->weights[1], prior->other, prior->other_weight);
    }
    put_text(printer, "    ]\n  },\n");
}

static void print_table(struct script_printer *printer) {
    put_text(printer, "var QRES_TABLE = [\n");
    for (unsigned row = 0; row < TABLE_ROW_COUNT; row++) {
        for (unsigned i = 0; i < TABLE_COLUMN_COUNT; i++) {
            print(printer, "%s%u", i == 0 ? "  [" : ", ",
                  qres_uplink_table_(row)[i]);
        }
        put_text(printer, "],\n");
    }
    put_text(printer, "];\n\n");
}

int uplink_formatter_write(const char *const *texts, size_t count,
                           struct qres_buffer *out, struct fault *fault) {
    struct script_printer printer = {out, false};
    struct uplink_schema schema;
    bool is_printed[UINT8_MAX + 1] = {false};
    size_t start = out->size;
    int result = uplink_schema_check_all(texts, count, fault);

    if (result != QRES_OK) {
        return result;
    }
    put_text(&printer,
             "// Payload formatter for The Things Stack and ChirpStack.\n"
             "// To change a schema, run `qres uplink formatter` again.\n"
             "var QRES_SCHEMAS = [\n");
    for (size_t i = 0; i < count; i++) {
        if (uplink_schema_parse(texts[i], &schema, fault) == QRES_OK &&
            !is_printed[schema.check]) {
            is_printed[schema.check] = true;
            print_schema(&printer, &schema);
        }
    }
    put_text(&printer, "];\n\n");
    print_table(&printer);
    put_text(&printer, uplink_formatter_script);
    if (printer.has_failed) {
        result = fault_code(fault, QRES_E_MEMORY);
    } else if (out->size - start > UPLINK_FORMATTER_MAX) {
        result = fault_set(fault, QRES_E_ARG,
                           "the formatter would have %zu bytes, and The Things "
                           "Stack accepts %d; pass fewer schemas, and use one "
                           "formatter for each type of device",
                           out->size - start, UPLINK_FORMATTER_MAX);
    }
    out->size = result == QRES_OK ? out->size : start;
    return result;
}
