/*
 * planner_schema.c: writes schema texts.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.1.
 */
#include "planner.h"
#include "radio_uplink_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#define ALPHANUMERIC                                                           \
    "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define ENTRY_SIZE 192 /* a name, two factors and a prior */

void planner_schema_name(const char *title, char name[UPLINK_NAME_MAX + 1]) {
    bool is_plain = title[strspn(title, ALPHANUMERIC "_.-")] == '\0';
    const char *kept = is_plain ? ALPHANUMERIC "_.-" : ALPHANUMERIC;
    bool has_gap = false;
    size_t size = 0;

    for (; *title != '\0' && size < UPLINK_NAME_MAX; title++) {
        if (strchr(kept, *title) == NULL) {
            has_gap = size != 0;
            continue;
        }
        if (has_gap || (size == 0 && strchr("0123456789.-", *title) != NULL)) {
            name[size++] = has_gap ? '_' : 'c';
        }
        if (size < UPLINK_NAME_MAX) {
            name[size++] = *title;
        }
        has_gap = false;
    }
    name[size] = '\0';
    if (size == 0) {
        memcpy(name, "value", sizeof "value");
    }
}

void planner_period_write(int64_t period_ns, char out[PLANNER_PERIOD_SIZE]) {
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {
        {"d", 86400000}, {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};
    int64_t fraction = period_ns % 1000000;
    int digits = 6;

    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (period_ns % (units[i].ms * 1000000) == 0) {
            (void)snprintf(out, PLANNER_PERIOD_SIZE, "%" PRId64 "%s",
                           period_ns / (units[i].ms * 1000000), units[i].name);
            return;
        }
    }
    for (; fraction % 10 == 0; fraction /= 10) {
        digits--;
    }
    (void)snprintf(out, PLANNER_PERIOD_SIZE, "%" PRId64 ".%0*dms",
                   period_ns / 1000000, digits, (int)fraction);
}

int64_t planner_period_parse(const char *text) {
    bool has_unit = text[strspn(text, "0123456789.")] != '\0';
    char whole[PLANNER_PERIOD_SIZE + sizeof "s x"];
    struct uplink_schema schema;
    struct fault ignored = {0};

    if (strlen(text) >= PLANNER_PERIOD_SIZE || strpbrk(text, " +:") != NULL) {
        return 0;
    }
    (void)snprintf(whole, sizeof whole, "%s%s x", text, has_unit ? "" : "s");
    return uplink_schema_parse(whole, &schema, &ignored) == QRES_OK
               ? schema.period_ns
               : 0;
}

int64_t planner_silence_round(double silence_ns) {
    /* A schema's numbers have 31 bits, too few for weeks in milliseconds. */
    double unit_ns = silence_ns > 3600e9 ? 1e9 : 1;

    return silence_ns <= 31 * 86400e9
               ? (int64_t)(ceil(silence_ns / unit_ns) * unit_ns)
               : 0;
}

/* Writes a schema's first entry, such as "10m+3:split:silence:4h". */
static void write_timing(const struct uplink_schema *schema,
                         char out[ENTRY_SIZE]) {
    const char group[] = {'+', (char)('0' + schema->group), '\0'};
    char period[PLANNER_PERIOD_SIZE];
    char silence[PLANNER_PERIOD_SIZE] = "";

    planner_period_write(schema->period_ns, period);
    if (schema->silence_ns != 0) {
        planner_period_write(schema->silence_ns, silence);
    }
    (void)snprintf(out, ENTRY_SIZE, "%s%s%s%s%s", period,
                   schema->group != 0 ? group : "",
                   schema->splits ? ":split" : "",
                   schema->silence_ns != 0 ? ":silence:" : "", silence);
}

/* Omits the numbers at the end that have their default values. */
static size_t write_prior(const struct uplink_prior *prior, char *out) {
    const struct uplink_prior none = PLANNER_NO_PRIOR;
    const int32_t numbers[] = {
        prior->centre,     prior->reach, prior->scale,       prior->weights[0],
        prior->weights[1], prior->other, prior->other_weight};
    const int32_t defaults[7] = {none.centre, none.reach, none.scale};
    size_t count = prior->other_weight != 0 ? 7 : 5;
    size_t size = 0;

    while (count != 0 && numbers[count - 1] == defaults[count - 1]) {
        count--;
    }
    for (size_t i = 0; i < count; i++) {
        size += (size_t)snprintf(out + size, sizeof ",-2147483647",
                                 "%c%" PRId32, i == 0 ? '=' : ',', numbers[i]);
    }
    return size;
}

static size_t write_column(const struct uplink_column *column, char *out) {
    size_t size = (size_t)snprintf(out, ENTRY_SIZE, " %s", column->name);

    if (column->multiplier != 1) {
        size += (size_t)snprintf(out + size, ENTRY_SIZE - size, "*%" PRIu32,
                                 column->multiplier);
    }
    if (column->divisor != 1) {
        size += (size_t)snprintf(out + size, ENTRY_SIZE - size, "/%" PRIu32,
                                 column->divisor);
    }
    return size + write_prior(&column->prior, out + size);
}

int planner_schema_write(struct uplink_schema *schema, struct fault *fault) {
    char text[(UPLINK_COLUMN_COUNT_MAX + 1) * ENTRY_SIZE];
    size_t size;

    write_timing(schema, text);
    size = strlen(text);
    for (size_t i = 0; i < schema->column_count; i++) {
        size += write_column(&schema->columns[i], text + size);
    }
    return uplink_schema_parse(text, schema, fault);
}
