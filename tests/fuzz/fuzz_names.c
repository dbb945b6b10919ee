/*
 * fuzz_names.c: any lines as saved attributes, and as streams and series.
 *
 * Tests: fuzz of recorder/config.
 */
#include <string.h>

#include "display_names.h"
#include "fuzz.h"
#include "state_file.h"
#include "utf8.h"

static void require_printable(const char *text) {
    for (struct qres_cell rest = qres_cell_of(text); rest.size != 0;) {
        size_t size =
            rest.text[0] < 0x80 ? 1 : utf8_sequence_size(rest.text, rest.size);

        FUZZ_REQUIRE(size != 0 && rest.text[0] >= ' ');
        rest = qres_cell_after(rest, size);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct display_names names = {0};
    struct qres_buffer text = {0};
    const char *previous = "";
    const char *line;
    size_t at = 0;

    FUZZ_REQUIRE(qres_buffer_put(&text, data, size) == QRES_OK);
    FUZZ_REQUIRE(qres_buffer_put(&text, "", 1) == QRES_OK);
    text.size--;
    for (; (line = state_file_line(&text, &at)) != NULL; previous = line) {
        struct display_name name;

        display_names_restore(&names, line);
        display_name_find(&names, previous, line, &name);
        require_printable(name.name);
        require_printable(name.unit);
        require_printable(name.device_class);
    }
    FUZZ_REQUIRE(display_names_format(&names, "") == QRES_OK);
    display_names_close(&names);
    qres_buffer_free(&text);
    return 0;
}
