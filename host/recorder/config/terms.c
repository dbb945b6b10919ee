/*
 * terms.c: the keys of a privacy budget.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"
#include "settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DAY_S 86400

static const double most[] = {[TERMS_EPSILON] = 1000,
                              [TERMS_DELTA] = 0.5,
                              [TERMS_RELEASES] = 1000000,
                              [TERMS_BOUND] = 16,
                              [TERMS_BLOCKS] = PRIVACY_BLOCKS_MAX,
                              [TERMS_DAYS] = 100000};

bool terms_put(struct privacy_terms *terms, enum terms_key key,
               const char *name, const char *value, char reason[REASON_SIZE]) {
    bool is_count = key == TERMS_RELEASES || key == TERMS_BLOCKS;
    char *end;
    double number = strtod(value, &end);

    if (key == TERMS_EPSILON && strcmp(value, "off") == 0) {
        terms->epsilon = 0;
        return true;
    }
    if (end == value || *end != '\0' || !(number > 0 && number <= most[key]) ||
        (is_count && number != (uint32_t)number)) {
        (void)snprintf(reason, REASON_SIZE,
                       "invalid %s value \"%.80s\": expected %s above 0 and at "
                       "most %.7g%s",
                       name, value, is_count ? "an integer" : "a number",
                       most[key], key == TERMS_EPSILON ? ", or off" : "");
        return false;
    }
    switch (key) {
    case TERMS_EPSILON:
        terms->epsilon = number;
        break;
    case TERMS_DELTA:
        terms->delta = number;
        break;
    case TERMS_RELEASES:
        terms->releases = (uint32_t)number;
        break;
    case TERMS_BOUND:
        terms->bound = number;
        break;
    case TERMS_BLOCKS:
        terms->blocks = (uint32_t)number;
        break;
    case TERMS_DAYS:
        terms->standing_s = (uint64_t)(number * DAY_S) + (number * DAY_S < 1);
        break;
    }
    return true;
}

double terms_get(struct privacy_terms terms, enum terms_key key) {
    privacy_terms_complete(&terms);
    return key == TERMS_EPSILON    ? terms.epsilon
           : key == TERMS_DELTA    ? terms.delta
           : key == TERMS_RELEASES ? terms.releases
           : key == TERMS_BOUND    ? terms.bound
           : key == TERMS_BLOCKS   ? terms.blocks
                                   : (double)terms.standing_s / DAY_S;
}

bool terms_are_idle(const struct privacy_terms *terms) {
    return !(terms->epsilon > 0) &&
           (terms->delta > 0 || terms->releases != 0 || terms->bound > 0 ||
            terms->standing_s != 0);
}
