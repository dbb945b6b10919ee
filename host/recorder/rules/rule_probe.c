/*
 * rule_probe.c: tells the error code of a broken probe from a reading.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.10. Only a jump out of the
 * range that the series has had is examined, so the same number can be a code
 * for a freezer and a reading for a furnace.
 */
#include <float.h>
#include <math.h>

#include "rule_private.h"
#include "series_role.h"
#include "settings.h"

#define JUMP_MIN      30 /* exceeds the pull-down of a thawed freezer */
#define JITTER_SHARE  10 /* a broken probe stays within a tenth of its jump */
#define RESET_CELSIUS 85 /* a DS18B20 that has lost power */

enum verdict {
    VERDICT_READING,
    VERDICT_JUMP, /* it is a reading if the series moves on from there */
    VERDICT_CODE
};

/* ---- numbers ------------------------------------------------------------ */

/* Allows for a value that has been a float32 or rounded to two decimals. */
static bool is_about(double value, double wanted) {
    return fabs(value - wanted) < 0.01 + 1e-7 * fabs(wanted);
}

/* The ends of integer types, with any decimal point, and rows of nines. */
static bool has_digits_of_code(double value) {
    static const double ends[] = {0x1p15, 0x1p16, 0x1p31, 0x1p32};

    if (is_about(fabs(value), 127) || is_about(fabs(value), 255) ||
        is_about(value, -128)) {
        return true;
    }
    for (int decimals = 0; decimals < 4; decimals++) {
        double digits = fabs(value) * pow(10, decimals);
        double whole = round(digits);

        if (!is_about(digits, whole)) {
            continue;
        }
        for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
            if (whole >= ends[i] - 2 && whole <= ends[i]) {
                return true;
            }
        }
        if (decimals == 1 && whole == 8888) { /* all segments of a display */
            return true;
        }
        /* 99.9 is a full battery. */
        return (value <= -99 || value > 100) && whole < 1e15 &&
               is_about(whole + 1, pow(10, round(log10(whole))));
    }
    return false;
}

static bool is_code(double value) {
    double celsius = (value - 32) / 1.8;

    /* Scaling would turn too many ordinary numbers into codes. */
    return has_digits_of_code(value) ||
           (value != round(value) && has_digits_of_code(celsius));
}

static bool is_reset_value(double value) {
    return value == RESET_CELSIUS || value == RESET_CELSIUS * 9.0 / 5 + 32;
}

/* A fall towards zero is a load, a tank or a counter, however fast. */
static bool is_outside(double value, double low, double high) {
    return value < 0 ? value < low : value > 0 && value > 1.5 * high;
}

/* ---- judging ------------------------------------------------------------ */

enum quantity {
    QUANTITY_OTHER,
    QUANTITY_TEMPERATURE,
    QUANTITY_LOAD,
    QUANTITY_LIGHT
};

static enum quantity find_quantity(const struct rule_set *set,
                                   const struct rule_series *series) {
    static const char *const temperatures[] = {"temp", "temperature", NULL};
    static const char *const loads[] = {"power", "current", NULL};
    static const char *const lights[] = {"illuminance", "lux", NULL};
    const struct rule_subject subject = rule_state_subject(&set->state, series);
    struct display_name name = {0};

    if (set->hook != NULL) { /* not in a scan of stored rows */
        display_name_find(&set->hook->names, subject.stream, subject.series,
                          &name);
    }
    if (strncmp(name.unit, "°", strlen("°")) == 0 &&
        strpbrk(name.unit, "CF") != NULL) {
        return QUANTITY_TEMPERATURE;
    }
    if (series_is_named(subject.stream, subject.series, loads)) {
        return QUANTITY_LOAD;
    }
    if (series_is_named(subject.stream, subject.series, lights)) {
        return QUANTITY_LIGHT;
    }
    return series_is_named(subject.stream, subject.series, temperatures)
               ? QUANTITY_TEMPERATURE
               : QUANTITY_OTHER;
}

/* A house can export 127 W, and the sun saturates a light sensor. */
static bool is_code_of(enum quantity quantity, double value) {
    return is_code(value) &&
           !(quantity == QUANTITY_LOAD && fabs(value) < 1000) &&
           !(quantity == QUANTITY_LIGHT && value > 0 && value <= 0x1p16);
}

/* `low` and `high` include the thresholds, and `value` is outside them. */
static enum verdict judge_jump(const struct rule_set *set,
                               const struct rule_series *series, double value,
                               double low, double high) {
    const struct rule_probe *probe = &series->probe;
    const enum quantity quantity = find_quantity(set, series);
    double limit = value_to_real(&series->rule->setting->limit);
    double margin = fmax(high - low, JUMP_MIN);
    bool is_restless =
        probe->changes == RULE_RESTLESS_CHANGES && probe->low > 0;

    /* A dimmer or a valve moves from 0 to the end of its scale. */
    if (is_code_of(quantity, value) &&
        !(value > 0 && value < 1000 && probe->low == 0 &&
          quantity != QUANTITY_TEMPERATURE)) {
        return VERDICT_CODE;
    }
    if (quantity == QUANTITY_TEMPERATURE) {
        if (is_reset_value(value) ||
            (fabs(limit) < 50 && (value < -60 || value > 500))) {
            return VERDICT_CODE;
        }
        return value < low - fmax(high - low, JUMP_MIN / 2.0) ||
                       value > high + 3 * margin
                   ? VERDICT_JUMP
                   : VERDICT_READING;
    }
    return quantity == QUANTITY_OTHER && (value < low - margin ||
                                          (is_restless && value > 100 * high) ||
                                          (is_reset_value(value) &&
                                           probe->last != roundf(probe->last)))
               ? VERDICT_JUMP
               : VERDICT_READING;
}

static enum verdict judge_value(const struct rule_set *set,
                                const struct rule_series *series,
                                double value) {
    const struct rule_setting *setting = series->rule->setting;
    const struct rule_probe *probe = &series->probe;
    double limit = value_to_real(&setting->limit);
    double clear = value_to_real(&setting->clear);
    double low = fmin(limit, clear);
    double high = fmax(limit, clear);

    if (!probe->has_range) {
        return value < fmin(low - JUMP_MIN, 0) &&
                       is_code_of(find_quantity(set, series), value)
                   ? VERDICT_CODE
                   : VERDICT_READING;
    }
    low = fmin(low, probe->low);
    high = fmax(high, probe->high);
    return is_outside(value, low, high)
               ? judge_jump(set, series, value, low, high)
               : VERDICT_READING;
}

void rule_probe_learn(struct rule_probe *probe, double value) {
    float number = fabs(value) < FLT_MAX ? (float)value : probe->last;

    rule_probe_note_last(probe, number);
    probe->is_doubted = false;
    /* A code that fires a rule must not hide the next one. */
    if ((!probe->has_range || is_outside(number, probe->low, probe->high)) &&
        (is_code(value) || is_reset_value(value))) {
        return;
    }
    probe->low = probe->has_range && probe->low < number ? probe->low : number;
    probe->high =
        probe->has_range && probe->high > number ? probe->high : number;
    probe->has_range = true;
}

/* A tank or a load can rise to a steady level, so that needs no more proof. */
static bool stays_doubted(const struct rule_set *set,
                          const struct rule_series *series, double value) {
    const struct rule_probe *probe = &series->probe;

    return probe->is_doubted &&
           fabs(value - probe->doubted) <
               fabs(probe->doubted - probe->last) / JITTER_SHARE &&
           (probe->doubted < 0 ||
            (probe->is_jump &&
             find_quantity(set, series) == QUANTITY_TEMPERATURE));
}

bool rule_probe_examine(const struct rule_set *set, struct rule_series *series,
                        const struct rule_sample *sample) {
    struct rule_probe *probe = &series->probe;
    double value = sample->number;
    enum verdict verdict = VERDICT_READING;

    if (series->rule->setting->comparison->is_for_states) {
        return true;
    }
    /* A value that starts a condition is believed: the alert shows it. */
    if (!sample->meets_limit ||
        (series->phase == RULE_FIRING && probe->has_range)) {
        if (stays_doubted(set, series, value)) {
            return false;
        }
        if (!probe->has_range || fabs(value - probe->last) > JUMP_MIN) {
            verdict = judge_value(set, series, value);
        }
    }
    if (verdict == VERDICT_READING ||
        (verdict == VERDICT_JUMP && probe->is_doubted && probe->is_jump &&
         value != probe->doubted)) {
        rule_probe_learn(probe, value);
        return true;
    }
    probe->is_doubted = true;
    probe->is_jump = verdict == VERDICT_JUMP;
    probe->doubted = value;
    return false;
}
