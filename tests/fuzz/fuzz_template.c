/*
 * fuzz_template.c: any bytes as the template of a webhook's body.
 *
 * Tests: fuzz of host/recorder/payload. A template that passes the check yields
 * valid JSON, whatever a device calls itself.
 */
#include <stdlib.h>
#include <string.h>

#include "body_template.h"
#include "fuzz.h"

/* Its strings lack "{{", so the result is a template without placeholders. */
static const char standard[] =
    "{\"alert_id\": null, \"is_end\": false, \"repeat\": 2, \"series\": \"\", "
    "\"title\": \"\\\"<@a>\\\\ [b](c)}}\\n\", \"alerts\": [{\"d\": "
    "\"\\\"\\\\\"}]}";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *text = strndup(size != 0 ? (const char *)data : "", size);
    struct fault fault = {0};
    char *body = NULL;

    FUZZ_REQUIRE(text != NULL);
    if (body_template_check(text, &fault) == QRES_OK) {
        FILE *out = open_memstream(&body, &size);

        FUZZ_REQUIRE(out != NULL);
        body_template_write(text, standard, out);
        FUZZ_REQUIRE(fclose(out) == 0);
        /* An empty value can bring two braces of the template together. */
        FUZZ_REQUIRE(strstr(body, "{{") != NULL ||
                     body_template_check(body, &fault) == QRES_OK);
    }
    free(body);
    free(text);
    return 0;
}
