/*
 * scenario_value.c: what stands behind a key: numbers, times, shares, words.
 *
 * Simulator.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "adversary.h"
#include "scenario_table.h"

int scenario_fail(char *error, const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(error, SIM_ERROR_SIZE, format, arguments);
    va_end(arguments);
    return QRES_E_DATA;
}

/*
 * A decimal number times `unit`, rounded down: up to 10 digits before the
 * point and 6 behind it. Moves *text behind it; returns 0 if there is none.
 */
static int read_decimal(const char **text, uint64_t unit, uint64_t *value) {
    const char *at = *text;
    uint64_t number = 0;
    uint64_t scale = 1;
    unsigned digits = 0;

    for (; *at >= '0' && *at <= '9' && digits < 11; at++, digits++) {
        number = number * 10 + (uint64_t)(*at - '0');
    }
    if (digits == 0 || digits == 11) {
        return 0;
    }
    if (*at == '.') {
        for (at++; *at >= '0' && *at <= '9' && scale < 1000000; at++) {
            number = number * 10 + (uint64_t)(*at - '0');
            scale *= 10;
        }
    }
    while (*at == ' ') {
        at++;
    }
    *text = at;
    qres_u128 product = qres_multiply64(number, unit);

    if (product.high >= scale) {
        return 0;
    }
    *value = qres_divide128(product.high, product.low, scale, NULL);
    return 1;
}

int scenario_take_time(const char **text, uint64_t period_us, uint64_t *value) {
    static const struct {
        const char *name;
        uint64_t us;
    } units[] = {{"us", 1},
                 {"ms", 1000},
                 {"s", 1000000},
                 {"min", 60000000},
                 {"h", UINT64_C(3600000000)},
                 {"days", UINT64_C(86400000000)},
                 {"rounds", 0}};
    const char *unit = *text + strspn(*text, "0123456789. ");
    size_t size = strspn(unit, "abcdefghijklmnopqrstuvwxyz");

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strlen(units[i].name) == size &&
            memcmp(units[i].name, unit, size) == 0) {
            uint64_t us = units[i].us != 0 ? units[i].us : period_us;

            if (!read_decimal(text, us, value) || *text != unit) {
                return 0;
            }
            *text = unit + size;
            *text += strspn(*text, " ");
            return 1;
        }
    }
    return 0;
}

int scenario_take_percent(const char **text, uint32_t *millionths) {
    uint64_t value;

    if (!read_decimal(text, 1000000, &value) || **text != '%' ||
        value > SIM_DEED_WHOLE) {
        return 0;
    }
    *millionths = (uint32_t)value;
    ++*text;
    *text += strspn(*text, " ");
    return 1;
}

static int read_time(const char *text, uint64_t period_us, uint64_t *value) {
    size_t size = strlen(text);

    return size != 0 && text[size - 1] != ' ' &&
           scenario_take_time(&text, period_us, value) && *text == '\0';
}

/* All deeds: those that stood there before are gone. */
static int read_deeds(struct sim_scenario *scenario, const char *text,
                      char *error) {
    struct sim_deeds before = scenario->deeds;

    scenario->deeds.count = 0;
    if (sim_deeds_add(scenario, text, 0, error) != QRES_OK) {
        scenario->deeds = before;
        return QRES_E_DATA;
    }
    return QRES_OK;
}

static int read_share(const char *text, uint64_t *value) {
    return read_decimal(&text, SIM_ALL, value) && strcmp(text, "%") == 0 &&
           (*value = (*value + 50) / 100) <= SIM_ALL;
}

static int read_count(const char *text, uint32_t *value) {
    uint64_t number = 0;

    if (strchr(text, '.') != NULL || !read_decimal(&text, 1, &number) ||
        *text != '\0' || number > UINT32_MAX) {
        return 0;
    }
    *value = (uint32_t)number;
    return 1;
}

static int read_choice(const char *choices, const char *text, uint32_t *value) {
    size_t size = strlen(text);

    for (uint32_t i = 0; *choices != '\0'; i++) {
        size_t word = strcspn(choices, " ");

        if (word == size && memcmp(choices, text, size) == 0) {
            *value = i;
            return 1;
        }
        choices += word;
        choices += strspn(choices, " ");
    }
    return 0;
}

static int read_attack(const char *text, uint32_t *value) {
    for (uint32_t i = 0; i < sim_adversary_count; i++) {
        if (strcmp(sim_adversaries[i]->name, text) == 0) {
            *value = i;
            return 1;
        }
    }
    return 0;
}

static int read_text(const char *text, char *value) {
    size_t size = strlen(text);

    if (size >= SIM_TEXT_SIZE) {
        return 0;
    }
    memcpy(value, text, size + 1);
    return 1;
}

/* "from 8 to 255" or "from 5 upwards", as the table says it; NULL: anything. */
static int is_within(const char *range, uint32_t value) {
    uint64_t least = 0;
    uint64_t most = UINT32_MAX;

    if (range != NULL) {
        range += strcspn(range, "0123456789");
        (void)read_decimal(&range, 1, &least);
        range += strcspn(range, "0123456789");
        (void)read_decimal(&range, 1, &most);
    }
    return value >= least && value <= most;
}

int scenario_key_set(const struct scenario_key *key,
                     struct sim_scenario *scenario, const char *value,
                     char error[SIM_ERROR_SIZE]) {
    void *field = (char *)scenario + key->field;
    const char *kind = "";
    const char *wanted = "at most 127 bytes of text";
    int good = 0;

    switch (key->kind) {
    case KEY_COUNT:
        good = read_count(value, field) &&
               is_within(key->choices, *(const uint32_t *)field);
        kind = "an integer";
        wanted = key->choices != NULL ? key->choices : "";
        break;
    case KEY_TIME:
        good = read_time(value, scenario->swarm.period_us, field);
        wanted = "a time with a unit (us, ms, s, min, h, days or rounds)";
        break;
    case KEY_SHARE:
        good = read_share(value, field);
        wanted = "a percentage from 0 % to 100 %";
        break;
    case KEY_CHOICE:
        good = read_choice(key->choices, value, field);
        kind = "one of:";
        wanted = key->choices;
        break;
    case KEY_DEEDS:
        return read_deeds(scenario, value, error);
    case KEY_ATTACK:
        good = read_attack(value, field);
        wanted = "a name from `qres-sim attack list`";
        break;
    default:
        good = read_text(value, field);
        break;
    }
    return good ? QRES_OK
                : scenario_fail(
                      error, "invalid %s.%s value '%.60s': expected %s%s%s",
                      key->section, key->name, value, kind,
                      kind[0] != '\0' && wanted[0] != '\0' ? " " : "", wanted);
}
