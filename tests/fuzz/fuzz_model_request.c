/*
 * fuzz_model_request.c: bodies of POST /api/v1/model.
 *
 * Tests: fuzz of recorder/daemon. A body is rejected with a reason, or yields
 * finite numbers that survive printing and parsing again.
 */
#include <math.h>
#include <string.h>

#include "base_json.h"
#include "fuzz.h"
#include "recorder_daemon_private.h"

enum { CAPACITY = 8 };

static void require_round_trip(const struct model_request *request) {
    char text[512];
    struct json json = {.memory = text, .memory_size = sizeof text};
    double weights[CAPACITY];
    struct model_request again = {.weights = weights, .capacity = CAPACITY};
    size_t count = request->count < CAPACITY ? request->count : CAPACITY;
    struct fault fault = {0};

    json_open_compact(&json, NULL, '{');
    json_open(&json, "weights", '[');
    for (size_t i = 0; i < count; i++) {
        FUZZ_REQUIRE(isfinite(request->weights[i]));
        json_exact(&json, NULL, request->weights[i]);
    }
    json_close(&json, ']');
    json_exact(&json, "error", request->error);
    json_exact(&json, "loss", request->loss);
    json_count_or_null(&json, "examples", request->examples != 0,
                       request->examples);
    if (request->has_parent) {
        json_hex(&json, "parent", request->parent, sizeof request->parent);
    }
    json_close(&json, '}');
    FUZZ_REQUIRE(model_request_parse(&again, text, json.size, &fault) == 0);
    FUZZ_REQUIRE(again.count == count);
    FUZZ_REQUIRE(again.examples == request->examples);
    FUZZ_REQUIRE(isnan(request->loss) || again.loss == request->loss);
    FUZZ_REQUIRE(again.has_parent == request->has_parent);
    FUZZ_REQUIRE(memcmp(again.parent, request->parent, sizeof again.parent) ==
                 0);
    for (size_t i = 0; i < count; i++) {
        FUZZ_REQUIRE(weights[i] == request->weights[i]);
    }
    FUZZ_REQUIRE(isnan(request->error)
                     ? isnan(again.error)
                     : again.error == request->error && again.error >= 0);
}

static void try_body(const uint8_t *data, size_t size, bool is_binary,
                     bool is_exact) {
    uint8_t *body = fuzz_copy(data, size);
    struct model_request request = {.weights =
                                        fuzz_memory(CAPACITY * sizeof(double)),
                                    .capacity = CAPACITY,
                                    .is_binary = is_binary,
                                    .is_exact = is_exact};
    struct fault fault = {0};

    if (model_request_parse(&request, body, size, &fault) == QRES_OK) {
        require_round_trip(&request);
    } else {
        FUZZ_REQUIRE(fault.result == QRES_E_DATA && fault.reason[0] != '\0');
    }
    free(request.weights);
    free(body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    try_body(data, size, false, false);
    try_body(data, size, true, false);
    try_body(data, size, true, true);
    return 0;
}
