/*
 * fuzz_response.c: HTTP responses, as `qres swarm average` receives them.
 *
 * Tests: fuzz of host/protocol/http. A body lies within the received bytes, and
 * a response that is complete before the connection closes stays the same.
 */
#include "fuzz.h"
#include "protocol_http_private.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct http_response responses[2] = {{.status = 0}, {.status = 0}};
    int results[2];

    for (unsigned is_closed = 0; is_closed < 2; is_closed++) {
        struct http_response *response = &responses[is_closed];

        FUZZ_REQUIRE(size == 0 ||
                     qres_buffer_put(&response->bytes, data, size) == QRES_OK);
        results[is_closed] = http_response_parse(response, is_closed != 0);
        if (results[is_closed] == QRES_OK) {
            size_t offset =
                (size_t)(response->body - (const char *)response->bytes.data);

            FUZZ_REQUIRE(response->status <= 999);
            FUZZ_REQUIRE(offset + strlen(response->body) <= size);
        }
    }
    FUZZ_REQUIRE(results[0] == QRES_E_END || results[0] == results[1]);
    FUZZ_REQUIRE(results[0] != QRES_OK ||
                 (responses[0].status == responses[1].status &&
                  strcmp(responses[0].body, responses[1].body) == 0));
    qres_buffer_free(&responses[0].bytes);
    qres_buffer_free(&responses[1].bytes);
    return 0;
}
