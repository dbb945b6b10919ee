/*
 * info_preamble.c: the preamble of a text table in the output of qres info.
 *
 * Program: qres.
 */
#include "info_preamble.h"

#include <string.h>

#include "say.h"

#define SHOWN_LINES 5
#define SHOWN_SIZE  76 /* bytes of a line */

static const struct qres_preamble *preamble_of(const struct qres_file *file) {
    const struct qres_preamble *preamble = NULL;

    return qres_file_preamble(file, &preamble, NULL) == 0 &&
                   preamble->text[0] != '\0'
               ? preamble
               : NULL;
}

void info_preamble_json(struct json *json, const struct qres_file *file) {
    const struct qres_preamble *preamble = preamble_of(file);

    if (preamble == NULL) {
        return;
    }
    json_open(json, "preamble", '{');
    json_text(json, "text", preamble->text);
    json_open(json, "settings", '[');
    for (uint64_t i = 0; i < preamble->setting_count; i++) {
        json_open_compact(json, NULL, '{');
        json_text(json, "key", preamble->settings[i].key);
        json_text(json, "value", preamble->settings[i].value);
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
}

static void print_line(const char *line, size_t size) {
    char shown[SHOWN_SIZE];
    size_t kept = size < SHOWN_SIZE ? size : SHOWN_SIZE;

    while (kept != 0 && kept < size && (line[kept] & 0xc0) == 0x80) {
        kept--;
    }
    for (size_t i = 0; i < kept; i++) {
        shown[i] = (char)(line[i] == '\t' ? ' ' : line[i]);
    }
    print_visible("  %.*s%s\n", (int)kept, shown, kept < size ? "..." : "");
}

void info_preamble_print(const struct qres_file *file) {
    const struct qres_preamble *preamble = preamble_of(file);
    size_t count = 0;

    for (const char *line = preamble != NULL ? preamble->text : "";
         *line != '\0';) {
        size_t size = strcspn(line, "\n");

        if (size != 0 && count == 0) {
            print_visible("preamble:\n");
        }
        if (size != 0 && count++ < SHOWN_LINES) {
            print_line(line, size);
        }
        line += size + (line[size] != '\0');
    }
    if (count > SHOWN_LINES) {
        print_visible("  ... and %zu more; --json shows all lines\n",
                      count - SHOWN_LINES);
    }
}
