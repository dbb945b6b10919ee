/*
 * fleet_weights.c: stores and loads the fleet's forecast weights as JSON.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 7.
 */
#include "analysis_hourly_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "input.h"
#include "state_file.h"

#define VERSION    1
#define TEXT_SIZE  16384 /* holds any file that the writer produces */
#define WEIGHT_MAX 32768 /* the range of a model update */
#define TIME_MAX_S INT64_C(253402300799) /* the end of the year 9999 */

static size_t format_weights(const struct fleet_weights *weights, char *text) {
    struct json json = {.memory_size = TEXT_SIZE};

    json.memory = text;
    json_open(&json, NULL, '{');
    json_count(&json, "version", VERSION);
    json_text(&json, "swarm", weights->swarm);
    json_text(&json, "stream", weights->stream);
    json_text(&json, "column", weights->column);
    json_text(&json, "digest", weights->digest);
    json_integer(&json, "time", weights->time_s);
    json_count(&json, "members", weights->members);
    json_open_compact(&json, "weights", '[');
    for (size_t i = 0; i < FORECAST_VECTOR_LENGTH; i++) {
        json_exact(&json, NULL, weights->vector[i]);
    }
    json_close(&json, ']');
    json_close(&json, '}');
    return json.size;
}

int fleet_weights_write(const struct fleet_weights *weights, const char *state,
                        struct fault *fault) {
    char text[TEXT_SIZE];
    const struct qres_cell bytes = {(const uint8_t *)text,
                                    format_weights(weights, text)};

    return state_file_write(STATE_PATH("%s/" FLEET_WEIGHTS_FILE, state), 0,
                            bytes, fault);
}

static bool parse_string(const char *object, const char *key, char *out,
                         size_t size) {
    const char *value = json_member(object, key);
    struct json_scanner scanner = {.input = {(const uint8_t *)value, SIZE_MAX}};
    uint8_t decoded[TEXT_SIZE];
    struct json_token token;
    size_t length;

    if (value == NULL) {
        return false;
    }
    token = json_token_next(&scanner);
    if (token.kind != JSON_TOKEN_STRING) {
        return false;
    }
    length = json_token_unescape(
        (struct qres_cell){token.span.text + 1, token.span.size - 2}, decoded);
    if (length >= size) {
        return false;
    }
    memcpy(out, decoded, length);
    out[length] = '\0';
    return true;
}

static bool parse_vector(const char *array, double *vector) {
    const char *item = NULL;

    if (array == NULL) {
        return false;
    }
    for (size_t i = 0; i < FORECAST_VECTOR_LENGTH; i++) {
        char *end;

        item = json_next(array, item);
        if (item == NULL) {
            return false;
        }
        vector[i] = strtod(item, &end);
        if (end == item || *end == '\0' || strchr(",] \t\r\n", *end) == NULL ||
            !(fabs(vector[i]) <= WEIGHT_MAX)) {
            return false;
        }
    }
    return json_next(array, item) == NULL;
}

static bool parse_weights(struct fleet_weights *weights, const char *text) {
    long long members = json_number(text, "members");

    weights->time_s = json_number(text, "time");
    weights->members = (unsigned)members;
    return json_number(text, "version") == VERSION && members > 0 &&
           members <= UINT16_MAX && weights->time_s >= 0 &&
           weights->time_s <= TIME_MAX_S &&
           parse_string(text, "swarm", weights->swarm, HOURLY_NAME_SIZE) &&
           parse_string(text, "stream", weights->stream, HOURLY_NAME_SIZE) &&
           parse_string(text, "column", weights->column, HOURLY_NAME_SIZE) &&
           parse_string(text, "digest", weights->digest,
                        sizeof weights->digest) &&
           parse_vector(json_member(text, "weights"), weights->vector);
}

int fleet_weights_read(struct fleet_weights *weights, const char *state,
                       struct fault *fault) {
    const char *path = STATE_PATH("%s/" FLEET_WEIGHTS_FILE, state);
    char text[TEXT_SIZE];
    struct input input;
    size_t size = 0;
    int result = input_open(&input, path, fault);

    if (result == QRES_OK) {
        result = input_read(&input, text, sizeof text - 1, &size, fault);
        input_close(&input);
    }
    text[size] = '\0';
    if (result == QRES_OK && !parse_weights(weights, text)) {
        return fault_set(fault, QRES_E_DATA,
                         "expected version %d with %d weights", VERSION,
                         FORECAST_VECTOR_LENGTH);
    }
    return result;
}
