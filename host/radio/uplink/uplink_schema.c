/*
 * uplink_schema.c: parses the schema text of a sensor.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.
 */
#include "radio_uplink_private.h"

#include <string.h>

#include "base_collections.h"
#include "uplink_schema.h"

#define FACTOR_MAX    1000000000
#define WEIGHT_MAX    1000000
#define PERIOD_MIN_NS 1000000
#define PERIOD_MAX_NS (31 * 86400 * SERIES_SECOND_NS)
#define DEFAULT_REACH 26
#define DEFAULT_SCALE 12
#define PRIOR_COUNT   7
#define QUOTED_MAX    40 /* bytes of an entry in a message */

static bool is_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

static bool skip(const char **at, char expected) {
    bool is_there = **at == expected;

    *at += is_there;
    return is_there;
}

static bool skip_text(const char **at, const char *expected) {
    bool is_there = strncmp(*at, expected, strlen(expected)) == 0;

    *at += is_there ? strlen(expected) : 0;
    return is_there;
}

static bool ends_entry(const char *at) {
    return *at == ' ' || *at == '\0';
}

static bool read_integer(const char **at, int64_t least, int64_t most,
                         int64_t *value) {
    bool is_negative = least < 0 && skip(at, '-');
    uint64_t size;
    bool fits = scalar_scan_digits(at, &size) && size <= INT64_MAX;

    *value = fits ? (is_negative ? -1 : 1) * (int64_t)size : 0;
    return fits && *value >= least && *value <= most;
}

static int refuse(struct fault *fault, const char *entry, const char *remedy) {
    size_t size = strcspn(entry, " ");

    return fault_set(fault, QRES_E_ARG, "invalid schema entry '%.*s': %s",
                     (int)(size < QUOTED_MAX ? size : QUOTED_MAX), entry,
                     remedy);
}

static int64_t read_unit_ns(const char **at) {
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {
        {"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};

    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (skip_text(at, units[i].name)) {
            return units[i].ms * 1000000;
        }
    }
    return 0;
}

/* Returns 0 unless it is a valid period. */
static int64_t read_period_ns(const char **at) {
    int64_t whole;
    int64_t millionths = 0;
    int64_t unit_ns;

    if (!read_integer(at, 0, INT32_MAX, &whole)) {
        return 0;
    }
    if (skip(at, '.')) {
        for (int64_t place = 100000; place != 0 && is_ascii_digit(**at);
             place /= 10) {
            millionths += place * (*(*at)++ - '0');
        }
    }
    unit_ns = read_unit_ns(at);
    return unit_ns == 0 || whole > PERIOD_MAX_NS / unit_ns
               ? 0
               : whole * unit_ns + millionths * (unit_ns / 1000000);
}

static int read_options(const char **at, const char *entry,
                        struct uplink_schema *schema, struct fault *fault) {
    schema->splits = skip_text(at, ":split");
    if (skip_text(at, ":silence:")) {
        schema->silence_ns = read_period_ns(at);
        if (schema->silence_ns < schema->period_ns ||
            schema->silence_ns > PERIOD_MAX_NS ||
            !(**at == ':' || ends_entry(*at))) {
            return refuse(fault, entry,
                          "expected a silence from the period to 31d: one "
                          "number with a unit, as in 60s:silence:90m");
        }
    }
    return ends_entry(*at)
               ? QRES_OK
               : refuse(fault, entry,
                        "expected :split, :silence:DURATION or both in this "
                        "order, as in 60s+3:split:silence:1h");
}

static int read_timing(const char **at, struct uplink_schema *schema,
                       struct fault *fault) {
    const char *entry = *at;

    schema->period_ns = read_period_ns(at);
    if (schema->period_ns < PERIOD_MIN_NS ||
        schema->period_ns > PERIOD_MAX_NS ||
        !(**at == '+' || **at == ':' || ends_entry(*at))) {
        return refuse(fault, entry,
                      "a schema begins with the sampling period, from 1ms to "
                      "31d, as in \"60s temp/100 hum\"");
    }
    if (skip(at, '+')) {
        if (**at < '1' || **at > '0' + UPLINK_GROUP_MAX ||
            !((*at)[1] == ':' || ends_entry(*at + 1))) {
            return refuse(fault, entry,
                          "expected +1 to +8 data frames per parity frame");
        }
        schema->group = (uint8_t)(*(*at)++ - '0');
    }
    return read_options(at, entry, schema, fault);
}

static bool read_name(const char **at, char name[UPLINK_NAME_MAX + 1]) {
    size_t size = 0;

    while (size < UPLINK_NAME_MAX &&
           (is_letter(**at) || (size != 0 && (is_ascii_digit(**at) ||
                                              **at == '.' || **at == '-')))) {
        name[size++] = *(*at)++;
    }
    return size != 0 && strchr(" /*=", **at) != NULL;
}

static bool read_factor(const char **at, char sign, uint32_t *factor) {
    int64_t value = 1;
    bool is_valid = !skip(at, sign) || read_integer(at, 1, FACTOR_MAX, &value);

    *factor = (uint32_t)value;
    return is_valid;
}

static bool read_prior(const char **at, size_t index,
                       struct uplink_prior *prior) {
    const int64_t ranges[PRIOR_COUNT][2] = {
        {-INT32_MAX, INT32_MAX},   {0, UPLINK_SCALE_MAX},
        {0, UPLINK_SCALE_MAX},     {-WEIGHT_MAX, WEIGHT_MAX},
        {-WEIGHT_MAX, WEIGHT_MAX}, {0, (int64_t)index - 1},
        {-WEIGHT_MAX, WEIGHT_MAX}};
    int64_t numbers[PRIOR_COUNT] = {0, DEFAULT_REACH, DEFAULT_SCALE};

    for (size_t i = 0; i < PRIOR_COUNT && skip(at, i == 0 ? '=' : ','); i++) {
        if (!read_integer(at, ranges[i][0], ranges[i][1], &numbers[i])) {
            return false;
        }
    }
    *prior = (struct uplink_prior){
        .centre = (int32_t)numbers[0],
        .reach = (int32_t)numbers[1],
        .scale = (int32_t)numbers[2],
        .weights = {(int32_t)numbers[3], (int32_t)numbers[4]},
        .other = (int32_t)numbers[5],
        .other_weight = (int32_t)numbers[6]};
    return ends_entry(*at);
}

static bool is_taken(const struct uplink_schema *schema, const char *name) {
    for (size_t i = 0; i < schema->column_count; i++) {
        if (strcmp(schema->columns[i].name, name) == 0) {
            return true;
        }
    }
    return strcmp(name, "device") == 0;
}

static int read_column(const char **at, struct uplink_schema *schema,
                       struct fault *fault) {
    struct uplink_column *column = &schema->columns[schema->column_count];
    const char *entry = *at;

    if (schema->column_count == UPLINK_COLUMN_COUNT_MAX) {
        return refuse(fault, entry, "a schema has at most 32 columns");
    }
    if (ends_entry(entry)) {
        return refuse(fault, entry, "separate the entries with one space");
    }
    if (!read_name(at, column->name)) {
        return refuse(fault, entry,
                      "a name begins with a letter and has at most 63 ASCII "
                      "letters, digits, '_', '.' or '-'");
    }
    if (is_taken(schema, column->name)) {
        return refuse(fault, entry,
                      "names must differ from each other and from 'device'");
    }
    if (!read_factor(at, '*', &column->multiplier) ||
        !read_factor(at, '/', &column->divisor) ||
        !(**at == '=' || ends_entry(*at))) {
        return refuse(fault, entry,
                      "expected a factor from 1 to 1000000000, as in temp/100, "
                      "lux*10 or wind*3/10");
    }
    if (!read_prior(at, schema->column_count, &column->prior)) {
        return refuse(fault, entry,
                      "the numbers after '=' are not a valid prior; copy the "
                      "schema that qres uplink plan prints");
    }
    if (strcmp(column->name, "time") == 0) {
        if (column->divisor != 1 || schema->period_ns < SERIES_SECOND_NS) {
            return refuse(fault, entry,
                          "the time column counts whole seconds since 1970, so "
                          "it has no divisor and requires a period of at least "
                          "1s");
        }
        schema->has_clock = true;
        schema->clock_column = schema->column_count;
    }
    schema->column_count++;
    return QRES_OK;
}

int uplink_schema_parse(const char *text, struct uplink_schema *schema,
                        struct fault *fault) {
    size_t size = strlen(text);
    const char *at = text;
    int result;

    memset(schema, 0, sizeof *schema);
    if (size > UPLINK_SCHEMA_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "the schema has %zu bytes, and the limit is %d; "
                         "shorten its names",
                         size, UPLINK_SCHEMA_MAX);
    }
    result = read_timing(&at, schema, fault);
    while (result == QRES_OK && skip(&at, ' ')) {
        result = read_column(&at, schema, fault);
    }
    if (result == QRES_OK && schema->column_count == 0) {
        return refuse(fault, text,
                      "columns must follow the period; in a shell, quote the "
                      "whole schema, as in '60s temp/100 hum'");
    }
    if (result == QRES_OK && schema->column_count == 1 && schema->has_clock) {
        return refuse(fault, "time", "add a column with readings");
    }
    memcpy(schema->text, text, size);
    schema->hash = uplink_hash(0, (const uint8_t *)text, size);
    schema->check = uplink_check_byte(schema->hash);
    return result;
}

int uplink_schema_check_all(const char *const *texts, size_t count,
                            struct fault *fault) {
    const char *users[256] = {0};
    struct uplink_schema schema;

    for (size_t i = 0; i < count; i++) {
        if (uplink_schema_parse(texts[i], &schema, fault) != QRES_OK) {
            return fault->result;
        }
        if (users[schema.check] != NULL &&
            strcmp(users[schema.check], texts[i]) != 0) {
            return fault_set(
                fault, QRES_E_ARG,
                "the schemas \"%.28s\" and \"%.28s\" have the same "
                "check byte 0x%02x; change the newer one in its "
                "firmware too, such as 60s to 60.0s",
                users[schema.check], texts[i], schema.check);
        }
        users[schema.check] = texts[i];
    }
    return QRES_OK;
}

struct series_value uplink_column_value(const struct uplink_column *column,
                                        int32_t value) {
    int64_t scaled = (int64_t)value * column->multiplier;

    if (value == INT32_MIN) {
        return (struct series_value){.type = SERIES_NULL};
    }
    if (column->divisor == 1) {
        return (struct series_value){.type = SERIES_INTEGER, .integer = scaled};
    }
    return (struct series_value){.type = SERIES_FLOAT,
                                 .real = (double)scaled / column->divisor};
}
