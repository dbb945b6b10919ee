/*
 * event_words.c: what is wrong with a sensor, in words.
 *
 * Module: analysis/detection.
 */
#include "watcher.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "digits.h"

#define JUMPS 4 /* times as far off as its mean */

/*
 * A decimal more than the sensor has, as a mean of many readings knows it, but
 * no more than four figures.
 */
static int decimals_of(const struct sensor *sensor, double value) {
    int own = (int)sensor->decimals + 1;
    int decimals = own;

    while (decimals > 0 && fabs(value) >= qres_power_of_ten(4 - decimals)) {
        decimals--;
    }
    return decimals;
}

static void write_suspicion(const struct watcher *watcher,
                            const struct watch_event *event,
                            char out[WATCH_WORDS_SIZE]) {
    const struct sensor *sensor = &watcher->sensors[event->sensor];
    const char *unit = sensor->unit != NULL ? sensor->unit : "";
    const char *space = sensor->unit != NULL ? " " : "";
    int size;

    if (event->swapped_with != WATCH_NOBODY) {
        (void)snprintf(out, WATCH_WORDS_SIZE,
                       "matches the estimate for %s; the two may be swapped",
                       watcher->sensors[event->swapped_with].name);
    } else if (event->apart > JUMPS * fabs(event->by)) {
        (void)snprintf(out, WATCH_WORDS_SIZE,
                       "fluctuates by %.*f%s%.99s around the estimate",
                       decimals_of(sensor, event->apart), event->apart, space,
                       unit);
    } else if (!isnan(event->factor)) {
        (void)snprintf(out, WATCH_WORDS_SIZE, "reads %.0f %% of the estimate",
                       100 * event->factor);
    } else if (!isnan(event->by)) {
        size = snprintf(out, WATCH_WORDS_SIZE, "reads %.*f%s%.99s too %s",
                        decimals_of(sensor, event->by), fabs(event->by), space,
                        unit, event->by < 0 ? "low" : "high");
        if (event->by_last / event->by > 1.5) { /* it drifts */
            (void)snprintf(out + size, WATCH_WORDS_SIZE - (size_t)size,
                           ", drifting to %.*f%s%.99s",
                           decimals_of(sensor, event->by_last),
                           fabs(event->by_last), space, unit);
        }
    }
}

static void add_doubt(const struct watcher *watcher,
                      const struct watch_event *event,
                      char out[WATCH_WORDS_SIZE]) {
    size_t size = strlen(out);

    if (event->rival != WATCH_NOBODY) {
        (void)snprintf(out + size, WATCH_WORDS_SIZE - size, "; or %s is faulty",
                       watcher->sensors[event->rival].name);
    } else if (event->is_lone) {
        (void)snprintf(out + size, WATCH_WORDS_SIZE - size,
                       "; or conditions have changed");
    }
}

const char *watch_method_name(enum watch_method method) {
    static const char *const names[] = {"none", "none", "pattern", "related",
                                        "neighbours"};

    return names[method];
}

const char *watch_unchecked_reason(enum watch_method method) {
    return method == WATCH_TOO_SHORT   ? "too few complete days"
           : method == WATCH_UNRELATED ? "no related sensor or steady pattern"
                                       : NULL;
}

void watch_event_words(const struct watcher *watcher,
                       const struct watch_event *event,
                       char out[WATCH_WORDS_SIZE]) {
    const struct sensor *sensor = &watcher->sensors[event->sensor];
    int decimals = sensor->decimals < 3 ? (int)sensor->decimals : 3;

    out[0] = '\0';
    if (event->kind == WATCH_SUSPECT) {
        write_suspicion(watcher, event, out);
        add_doubt(watcher, event, out);
    } else if (!isnan(event->low)) {
        (void)snprintf(out, WATCH_WORDS_SIZE,
                       "estimated range %.*f to %.*f%s%.99s", decimals,
                       event->low, decimals, event->high,
                       sensor->unit != NULL ? " " : "",
                       sensor->unit != NULL ? sensor->unit : "");
    }
}
