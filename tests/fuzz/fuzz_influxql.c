/*
 * fuzz_influxql.c: any bytes as InfluxQL, run on a small archive.
 *
 * Tests: fuzz of influxql and engine. Only the statement or a limit can cause
 * an error, an error has a reason, and the brackets of a response match.
 * The bound parameters follow a NUL byte. Nothing may change the archive.
 */
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "fuzz.h"
#include "query_influxql.h"

/* 2027-01-01T00:05:00Z, just after the rows of the archive. */
#define NOW_NS INT64_C(1798761900000000000)

struct nesting {
    long depth;
    bool is_string;
    bool is_escape;
};

static int track_nesting(void *context, const void *bytes, size_t size) {
    struct nesting *nesting = context;

    for (const char *at = bytes; size-- != 0; at++) {
        nesting->is_string ^= *at == '"' && !nesting->is_escape;
        nesting->is_escape = *at == '\\' && !nesting->is_escape;
        if (!nesting->is_string) {
            nesting->depth +=
                (*at == '[' || *at == '{') - (*at == ']' || *at == '}');
        }
    }
    return QRES_OK;
}

static void run_text(const char *text, size_t size) {
    bool is_packed = size % 7 == 0;
    struct nesting nesting = {0};
    const struct influxql_request request = {
        .state = FUZZ_STATE,
        .text = qres_cell_of(text),
        .parameters = text + strlen(text) + 1,
        .is_read_only = true,
        .now_ns = NOW_NS,
        .epoch_ns = (int64_t)(size % 2 * 1000),
        .format = (enum influxql_format)(size % 3),
        .timeout_s = 5,
        .point_max = size % 5 == 0 ? size : 5000,
        .write = track_nesting,
        .context = &nesting};
    struct fault fault = {0};
    int result = is_packed ? message_pack_run(&request, &fault)
                           : influxql_run(&request, &fault);

    FUZZ_REQUIRE(result == QRES_OK || result == QRES_E_ARG ||
                 result == QRES_E_LIMIT || result == QRES_E_STATE);
    FUZZ_REQUIRE(result == QRES_OK || fault.reason[0] != '\0');
    FUZZ_REQUIRE(is_packed || request.format == INFLUXQL_CSV ||
                 (nesting.depth == 0 && !nesting.is_string));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    char *text = calloc(size + 2, 1);

    FUZZ_REQUIRE(text != NULL);
    run_text(size == 0 ? text : memcpy(text, data, size), size);
    free(text);
    return 0;
}
