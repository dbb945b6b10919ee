/*
 * model_request.c: reads weights and their error from JSON.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base64.h"
#include "base_collections.h"
#include "base_json.h"
#include "model_layout.h"
#include "qres/bits.h"
#include "qres/fix.h"
#include "qres/hash.h"

#define NUMBER_SIZE_MAX 400 /* "%f" prints up to 317 characters */
#define QUOTED_MAX      24  /* bytes of the input that a message repeats */

static int excerpt_size(struct qres_cell span) {
    return span.size < QUOTED_MAX ? (int)span.size : QUOTED_MAX;
}

static int refuse_syntax(size_t offset, struct fault *fault) {
    return fault_set(fault, QRES_E_DATA,
                     "invalid JSON near byte %zu: expected an object such as "
                     "{\"weights\":[0.5,-1],\"error\":0.02}",
                     offset);
}

/* Returns false for all but finite numbers: Python's NaN and 1e999 too. */
static bool read_number(struct json_token token, double *value) {
    return token.kind == JSON_TOKEN_LITERAL &&
           token.span.size < NUMBER_SIZE_MAX &&
           json_is_number(token.span.text, token.span.size) &&
           scalar_read_real(token.span, value) && isfinite(*value);
}

static void append_weight(struct model_request *request, double value) {
    if (request->count < request->capacity && !request->has_arrays) {
        request->weights[request->count] = value;
    }
    request->count++;
}

/* Returns false unless the string is base64 of whole 32-bit integers. */
static bool unpack_change(struct model_request *request,
                          struct qres_cell string) {
    enum { DIGITS_MAX = 16 * 256 }; /* 16 digits hold three integers */
    const double unit = ldexp(1, -request->fraction_bits);
    uint8_t bytes[BASE64_DECODED_SIZE(DIGITS_MAX)];
    size_t end = string.size - 1;

    while (string.text[end - 1] == '=') {
        end--;
    }
    for (size_t at = 1; at < end; at += DIGITS_MAX) {
        struct qres_cell digits = {
            string.text + at, end - at < DIGITS_MAX ? end - at : DIGITS_MAX};
        size_t size = BASE64_DECODED_SIZE(digits.size);

        if (size % 4 != 0 || !base64_decode(digits, bytes)) {
            return false;
        }
        for (size_t i = 0; i < size; i += 4) {
            append_weight(request, unit * qres_int32(qres_load32(bytes + i)));
        }
    }
    return true;
}

static int read_packed_change(struct model_request *request,
                              struct json_token token, struct fault *fault) {
    request->is_change = true;
    request->is_packed = true;
    if (token.kind == JSON_TOKEN_STRING && unpack_change(request, token.span)) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "packed_change is %.*s: expected base64 of little-endian "
                     "32-bit integers, without escapes or line breaks",
                     excerpt_size(token.span), (const char *)token.span.text);
}

/* `offset` is that of the array in the body. */
static int read_weights(struct model_request *request, struct qres_cell array,
                        size_t offset, struct fault *fault) {
    struct json_scanner scanner = {.input = array};
    struct json_token token = json_token_next(&scanner);
    struct json_scanner ahead = scanner;
    const char *name = request->is_change ? "change" : "weights";

    if (token.kind != JSON_TOKEN_ARRAY) {
        return fault_set(fault, QRES_E_DATA,
                         "%s is %.*s: expected an array of numbers", name,
                         excerpt_size(array), (const char *)array.text);
    }
    if (json_token_next(&ahead).kind == JSON_TOKEN_ARRAY_END) {
        return QRES_OK;
    }
    do {
        double value;

        token = json_token_value(&scanner);
        if (token.kind == JSON_TOKEN_END) {
            return refuse_syntax(offset + scanner.at, fault);
        }
        if (!read_number(token, &value)) {
            return fault_set(
                fault, QRES_E_DATA,
                "%s[%zu] is %.*s: expected a finite number%s", name,
                request->count, excerpt_size(token.span),
                (const char *)token.span.text,
                token.kind == JSON_TOKEN_ARRAY ? "; flatten the array" : "");
        }
        append_weight(request, value);
        token = json_token_next(&scanner);
    } while (token.kind == JSON_TOKEN_COMMA);
    return token.kind == JSON_TOKEN_ARRAY_END
               ? QRES_OK
               : refuse_syntax(offset + scanner.at, fault);
}

static int read_error(struct model_request *request, struct json_token token,
                      struct fault *fault) {
    if (qres_cell_is(token.span, "null") ||
        (read_number(token, &request->error) && request->error >= 0)) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "error is %.*s: expected a finite number, 0 or more; omit "
                     "it if it is unknown",
                     excerpt_size(token.span), (const char *)token.span.text);
}

static int read_loss(struct model_request *request, struct json_token token,
                     struct fault *fault) {
    if (qres_cell_is(token.span, "null") ||
        (read_number(token, &request->loss) &&
         fabs(request->loss) <= (double)FLT_MAX)) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "loss is %.*s: expected a number from -3.4e38 to 3.4e38; "
                     "omit it if it is unknown",
                     excerpt_size(token.span), (const char *)token.span.text);
}

static int read_examples(struct model_request *request, struct json_token token,
                         struct fault *fault) {
    double count = 0;

    if (qres_cell_is(token.span, "null") ||
        (read_number(token, &count) && count >= 1 && count <= UINT32_MAX &&
         count == floor(count))) {
        request->examples = (uint32_t)count;
        return QRES_OK;
    }
    return fault_set(
        fault, QRES_E_DATA,
        "examples is %.*s: expected an integer from 1 to 4294967295",
        excerpt_size(token.span), (const char *)token.span.text);
}

static int read_digest(const char *key, struct json_token token,
                       uint8_t digest[32], struct fault *fault) {
    const char *text = (const char *)token.span.text;

    if (token.kind == JSON_TOKEN_STRING && token.span.size == 2 * 32 + 2 &&
        scalar_read_hex(text + 1, digest, 32) == 32) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "%s is %.*s: expected the digest of the %s "
                     "weights, as 64 hexadecimal digits",
                     key, excerpt_size(token.span), text, key);
}

static int read_privacy_unit(struct model_request *request,
                             struct json_token token, struct fault *fault) {
    request->is_block_sum = qres_cell_is(token.span, "\"block\"");
    if (request->is_block_sum) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "privacy_unit is %.*s: expected \"block\", or omit it",
                     excerpt_size(token.span), (const char *)token.span.text);
}

/* Reads "abstain" or "evaluation". */
static int read_kind(struct model_request *request,
                     const struct json_token_member *member,
                     enum qres_submission_kind kind, struct fault *fault) {
    struct qres_cell value = member->value.span;

    if (qres_cell_is(value, "false")) {
        return QRES_OK;
    }
    if (!qres_cell_is(value, "true")) {
        return fault_set(
            fault, QRES_E_DATA, "%.*s is %.*s: expected true or false",
            excerpt_size(member->key), (const char *)member->key.text,
            excerpt_size(value), (const char *)value.text);
    }
    if (request->kind != QRES_SUBMIT_CHANGE) {
        return fault_set(fault, QRES_E_DATA,
                         "expected only one of \"abstain\" and \"evaluation\"; "
                         "an evaluation without values only takes part");
    }
    request->kind = kind;
    return QRES_OK;
}

static bool read_metric_name(struct qres_cell key, struct qres_metric *metric) {
    uint8_t name[JSON_QUOTE_BOUND(QRES_METRIC_NAME_SIZE)];
    size_t size;

    if (key.size > sizeof name) {
        return false;
    }
    size = json_token_unescape((struct qres_cell){key.text + 1, key.size - 2},
                               name);
    if (size > sizeof metric->name || memchr(name, 0, size) != NULL) {
        return false;
    }
    memcpy(metric->name, name, size);
    return qres_metric_has_valid_name(metric);
}

static int read_metric(struct model_request *request,
                       const struct json_token_member *member,
                       struct fault *fault) {
    const char *key = (const char *)member->key.text;
    struct qres_metric metric = {{0}, 0};
    double value;

    if (!read_metric_name(member->key, &metric)) {
        return fault_set(fault, QRES_E_DATA,
                         "invalid metric name %.*s: expected 1 to 24 printable "
                         "ASCII characters",
                         excerpt_size(member->key), key);
    }
    if (!read_number(member->value, &value)) {
        return fault_set(fault, QRES_E_DATA,
                         "metric %.*s is %.*s: expected a finite number; omit "
                         "it if it is unknown",
                         (int)member->key.size, key,
                         excerpt_size(member->value.span),
                         (const char *)member->value.span.text);
    }
    for (uint32_t i = 0; i < request->metric_count && i < QRES_METRICS_MAX;
         i++) {
        if (memcmp(request->metrics[i].name, metric.name, sizeof metric.name) ==
            0) {
            return fault_set(fault, QRES_E_DATA,
                             "metric %.*s is repeated; give it once",
                             (int)member->key.size, key);
        }
    }
    memcpy(&metric.value, &value, sizeof value);
    if (request->metric_count < QRES_METRICS_MAX) {
        request->metrics[request->metric_count] = metric;
    }
    request->metric_count++;
    return QRES_OK;
}

static int read_metrics(struct model_request *request, struct json_token token,
                        struct fault *fault) {
    struct json_scanner scanner = {.input = token.span};
    struct json_token_member member;

    if (qres_cell_is(token.span, "null")) {
        return QRES_OK;
    }
    while (json_token_member(&scanner, &member)) {
        RETURN_IF_ERROR(read_metric(request, &member, fault));
    }
    if (scanner.at == 0) {
        (void)json_token_next(&scanner); /* the brace of an empty object */
    }
    if (token.kind == JSON_TOKEN_OBJECT &&
        json_token_next(&scanner).kind == JSON_TOKEN_OBJECT_END) {
        return QRES_OK;
    }
    return fault_set(
        fault, QRES_E_DATA,
        "metrics is %.*s: expected an object such as {\"accuracy\":0.9}",
        excerpt_size(token.span), (const char *)token.span.text);
}

static int refuse_key(struct qres_cell key, struct fault *fault) {
    return fault_set(
        fault, QRES_E_DATA,
        "unknown or repeated key %.*s: expected \"weights\" or "
        "\"change\", and optionally \"loss\", \"examples\", \"metrics\", "
        "\"error\", \"initial\", \"parent\" and \"privacy_unit\"",
        excerpt_size(key), (const char *)key.text);
}

static int read_extended_member(struct model_request *request,
                                const struct json_token_member *member,
                                struct fault *fault) {
    if (qres_cell_is(member->key, "\"abstain\"")) {
        return read_kind(request, member, QRES_SUBMIT_ABSTENTION, fault);
    }
    if (qres_cell_is(member->key, "\"evaluation\"")) {
        return read_kind(request, member, QRES_SUBMIT_EVALUATION, fault);
    }
    return request->metric_count == 0 &&
                   qres_cell_is(member->key, "\"metrics\"")
               ? read_metrics(request, member->value, fault)
               : refuse_key(member->key, fault);
}

/* `has_values` reports whether the object has weights or a change. */
static int read_object(struct model_request *request, struct qres_cell text,
                       bool *has_values, struct fault *fault) {
    struct json_scanner scanner = {.input = qres_line_unmarked(text)};
    struct json_token_member member;
    bool has_weights = false;
    bool has_error = false;
    bool has_loss = false;
    bool has_examples = false;

    while (json_token_member(&scanner, &member)) {
        bool is_change = qres_cell_is(member.key, "\"change\"");
        int result;

        if (!has_weights &&
            (is_change || qres_cell_is(member.key, "\"weights\""))) {
            request->is_change = is_change;
            has_weights = true;
            result = read_weights(request, member.value.span,
                                  scanner.at - member.value.span.size, fault);
        } else if (!has_weights &&
                   qres_cell_is(member.key, "\"packed_change\"")) {
            has_weights = true;
            result = read_packed_change(request, member.value, fault);
        } else if (!has_error && qres_cell_is(member.key, "\"error\"")) {
            has_error = true;
            result = read_error(request, member.value, fault);
        } else if (!has_loss && qres_cell_is(member.key, "\"loss\"")) {
            has_loss = true;
            result = read_loss(request, member.value, fault);
        } else if (!has_examples && qres_cell_is(member.key, "\"examples\"")) {
            has_examples = true;
            result = read_examples(request, member.value, fault);
        } else if (!request->has_initial &&
                   qres_cell_is(member.key, "\"initial\"")) {
            request->has_initial = true;
            result =
                read_digest("initial", member.value, request->initial, fault);
        } else if (!request->has_parent &&
                   qres_cell_is(member.key, "\"parent\"")) {
            request->has_parent = true;
            result =
                read_digest("parent", member.value, request->parent, fault);
        } else if (!request->is_block_sum &&
                   qres_cell_is(member.key, "\"privacy_unit\"")) {
            result = read_privacy_unit(request, member.value, fault);
        } else {
            result = read_extended_member(request, &member, fault);
        }
        if (result != QRES_OK) {
            return result;
        }
    }
    if (scanner.at == 0 && request->is_binary && json_begins(text, "{}")) {
        (void)json_token_next(&scanner);
    }
    if ((!has_weights && !request->is_binary &&
         request->kind == QRES_SUBMIT_CHANGE) ||
        json_token_next(&scanner).kind != JSON_TOKEN_OBJECT_END ||
        json_token_next(&scanner).span.size != 0 ||
        scanner.at != scanner.input.size) {
        return refuse_syntax(scanner.at, fault);
    }
    *has_values = has_weights;
    return QRES_OK;
}

static int read_binary_values(struct model_request *request,
                              struct qres_cell values, struct fault *fault) {
    const double unit = ldexp(1, -request->fraction_bits);
    const size_t width = request->is_exact ? 8 : 4;
    const size_t count = values.size / width < request->capacity
                             ? values.size / width
                             : request->capacity;
    double *weights = request->weights;

    if (values.size % width != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "%zu bytes follow the JSON object: expected %zu "
                         "little-endian %s",
                         values.size, request->capacity,
                         request->is_exact ? "binary64 numbers"
                                           : "32-bit integers");
    }
    request->count = values.size / width;
    for (size_t i = 0; !request->is_exact && i < count; i++) {
        weights[i] = unit * qres_int32(qres_load32(values.text + 4 * i));
    }
    for (size_t i = 0; request->is_exact && i < count; i++) {
        uint64_t bits = qres_load64(values.text + 8 * i);

        memcpy(&weights[i], &bits, sizeof bits);
        if (!isfinite(weights[i])) {
            return fault_set(fault, QRES_E_DATA,
                             "change[%zu] is not finite; check whether "
                             "training has diverged",
                             i);
        }
    }
    return QRES_OK;
}

/* Only a change has a trained model. The initial one may follow. */
static int read_models(struct model_request *request, struct qres_cell values,
                       struct fault *fault) {
    struct model_layout layout;
    size_t size;

    request->base = values;
    if (request->kind != QRES_SUBMIT_CHANGE) {
        return QRES_OK;
    }
    if (!model_layout_read(&layout, values.text, values.size,
                           (uint32_t)request->capacity)) {
        return fault_set(fault, QRES_E_DATA,
                         "%zu bytes follow the JSON object: expected a model "
                         "of %zu weights with its header",
                         values.size, request->capacity);
    }
    size = model_layout_offset(&layout, VALUE_TYPE_COUNT);
    request->trained = (struct qres_cell){values.text, size};
    request->base = (struct qres_cell){values.text + size, values.size - size};
    request->checksum = qres_crc32c(0, values.text, size);
    return QRES_OK;
}

static int read_binary(struct model_request *request, const uint8_t *body,
                       size_t size, struct fault *fault) {
    size_t length = size < 4 ? 0 : qres_load32(body);
    bool has_values = false;
    struct qres_cell values;

    if (length == 0 || length > size - 4) {
        return fault_set(fault, QRES_E_DATA,
                         "invalid binary body: expected the 32-bit length of a "
                         "JSON object, that object, and then the values");
    }
    RETURN_IF_ERROR(read_object(request, (struct qres_cell){body + 4, length},
                                &has_values, fault));
    if (has_values) {
        return fault_set(fault, QRES_E_DATA,
                         "in a binary body, the values follow the JSON object; "
                         "remove them from the object");
    }
    request->is_change = true;
    values = (struct qres_cell){body + 4 + length, size - 4 - length};
    return request->has_arrays ? read_models(request, values, fault)
                               : read_binary_values(request, values, fault);
}

int model_request_parse(struct model_request *request, const void *body,
                        size_t size, struct fault *fault) {
    bool has_values = false;

    *request = (struct model_request){.weights = request->weights,
                                      .capacity = request->capacity,
                                      .fraction_bits = request->fraction_bits,
                                      .is_binary = request->is_binary,
                                      .is_exact = request->is_exact,
                                      .has_arrays = request->has_arrays,
                                      .error = NAN,
                                      .loss = NAN};
    RETURN_IF_ERROR(request->is_binary
                        ? read_binary(request, body, size, fault)
                        : read_object(request, (struct qres_cell){body, size},
                                      &has_values, fault));
    if (request->kind == QRES_SUBMIT_CHANGE) {
        return QRES_OK;
    }
    request->is_change = true;
    if (has_values || request->count != 0 || request->is_block_sum) {
        return fault_set(fault, QRES_E_DATA,
                         "an abstention or evaluation has no change; omit the "
                         "values and \"privacy_unit\"");
    }
    if (request->kind == QRES_SUBMIT_ABSTENTION && request->metric_count != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "an abstention has no metrics; omit them, or send "
                         "\"evaluation\": true instead");
    }
    return QRES_OK;
}
