/*
 * message_value.c: gives an unquoted word of a message its type.
 *
 * Module: protocol/ingest.
 */
#include <math.h>

#include "base_collections.h"
#include "base_json.h"
#include "device_message.h"
#include "meaning.h"
#include "number_format.h"

#define EXACT_MAX   (UINT64_C(1) << 53) /* doubles are exact up to here */
#define DIGITS_SIZE 128

/* Integers that need more than 64 bits are identifiers, such as an ICCID. */
static bool read_large_integer(struct qres_cell text,
                               struct series_value *value) {
    bool is_signed = scalar_read_signed(text, &value->integer);

    value->type = is_signed ? SERIES_INTEGER : SERIES_UNSIGNED;
    return is_signed || scalar_read_unsigned(text, &value->natural);
}

static bool is_all_digits(struct qres_cell text) {
    size_t at = 0;

    while (at < text.size && (uint8_t)(text.text[at] - '0') <= 9) {
        at++;
    }
    return at == text.size && at != 0;
}

static bool read_number(struct qres_cell word, struct series_value *value) {
    bool is_negative = word.text[0] == '-';
    size_t sign = is_negative || word.text[0] == '+';
    struct qres_cell rest = {word.text + sign, word.size - sign};
    struct qres_number number;
    bool is_short = qres_number_scan(&number, word.text, word.size, '.');

    if (is_all_digits(rest)) {
        if (rest.size > 1 && rest.text[0] == '0') {
            return false;
        }
        if (!is_short || number.mantissa > EXACT_MAX) {
            return read_large_integer(is_negative ? word : rest, value);
        }
    }
    value->type = SERIES_FLOAT;
    if (is_short) {
        value->real = qres_real_value(&number, word);
        return isfinite(value->real);
    }
    if (word.size < DIGITS_SIZE && json_is_number(word.text, word.size)) {
        return scalar_read_real(word, &value->real) && isfinite(value->real);
    }
    value->real = is_negative ? -HUGE_VAL : HUGE_VAL;
    return scalar_is_word(rest, "inf") || scalar_is_word(rest, "infinity");
}

struct series_value device_message_value(struct qres_cell word) {
    /* Words such as "error" are states, which `mixed` preserves. */
    static const struct qres_meaning reading = {.kind = QRES_MEANING_REAL,
                                                .mixed = true};
    struct series_value value = {.type = SERIES_NULL};

    if (word.size == 0 || read_number(word, &value)) {
        return value;
    }
    if (scalar_is_word(word, "true") || scalar_is_word(word, "false")) {
        return value_of_boolean(word.size == 4);
    }
    if (qres_meaning_is_null(&reading, word) || scalar_is_word(word, "[N/A]")) {
        return (struct series_value){.type = SERIES_NULL};
    }
    return (struct series_value){.type = SERIES_STRING, .text = word};
}
