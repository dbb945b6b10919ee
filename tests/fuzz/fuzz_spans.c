/*
 * fuzz_spans.c: bodies of POST /api/v1/spans, run on a small archive.
 *
 * Tests: fuzz of recorder/daemon and query/engine. A body is refused with
 * status 400, or no span holds its value for longer than it lasts.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "recorder_daemon_private.h"

/* No text in the archive contains a bracket. */
static void check_spans(char *at) {
    while ((at = strchr(at, '[')) != NULL) {
        const char *first = at + 1;
        long long start_ms = strtoll(first, &at, 10);

        if (at != first) {
            long long end_ms = strtoll(at + 1, &at, 10);
            long long held_ms = strtoll(at + 1, &at, 10);

            FUZZ_REQUIRE(held_ms >= 0 && held_ms <= end_ms - start_ms);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *body = strndup(size != 0 ? (const char *)data : "", size);
    char *answer = NULL;
    size_t answer_size = 0;
    FILE *out = open_memstream(&answer, &answer_size);
    int status;

    FUZZ_REQUIRE(body != NULL && out != NULL);
    status = span_query_print(FUZZ_STATE, "5", "", body, out);
    FUZZ_REQUIRE(fclose(out) == 0);
    FUZZ_REQUIRE(strstr(answer, status == 0 ? "y{" : "n400 ") == answer);
    if (status == 0 && strstr(answer, "\"error\"") == NULL) {
        check_spans(answer);
    }
    free(answer);
    free(body);
    return 0;
}
