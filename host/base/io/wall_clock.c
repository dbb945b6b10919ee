/*
 * wall_clock.c: the time of day, or one that runs faster.
 *
 * Module: base/io.
 */
#include "wall_clock.h"

#include <stdio.h>
#include <time.h>

#include "base_collections.h"
#include "base_platform.h"

#define SECOND_US  1000000
#define LATEST_S   INT64_C(253402300799) /* of the year 9999 */
#define SPEED_MOST 1000000

static struct {
    int64_t real_us;
    int64_t told_us;
    int64_t speed;
} story = {0, 0, 1};

/* A number of 0 to `most` that ends with `end`; or -1. */
static int64_t take(const char **text, char end, int64_t most) {
    uint64_t number;

    return scalar_scan_digits(text, &number) && number <= (uint64_t)most &&
                   *(*text)++ == end
               ? (int64_t)number
               : -1;
}

int wall_clock_set(const char *text) {
    int64_t real_s;
    int64_t told_s;
    int64_t speed;

    story.speed = 1;
    story.real_us = 0;
    story.told_us = 0;
    if (text == NULL) {
        return 1;
    }
    real_s = take(&text, ',', LATEST_S);
    told_s = real_s < 0 ? -1 : take(&text, ',', LATEST_S);
    speed = told_s < 0 ? -1 : take(&text, '\0', SPEED_MOST);
    if (speed < 1) {
        return 0;
    }
    story.real_us = real_s * SECOND_US;
    story.told_us = told_s * SECOND_US;
    story.speed = speed;
    return 1;
}

uint64_t wall_clock_us(void) {
    int64_t most_us = INT64_MAX / 2 / story.speed; /* no overflow below */
    int64_t since_us = platform_real_time_us() - story.real_us;

    since_us = since_us > most_us    ? most_us
               : since_us < -most_us ? -most_us
                                     : since_us;
    since_us = story.told_us + since_us * story.speed;
    return since_us < 0 ? 0 : (uint64_t)since_us;
}

uint64_t monotonic_us(void) {
    return platform_monotonic_us();
}

int64_t wall_clock_s(void) {
    return (int64_t)(wall_clock_us() / SECOND_US);
}

int64_t wall_clock_to_ns(uint64_t now_us) {
    const uint64_t year_2261_us = UINT64_C(9183110400) * SECOND_US;
    const uint64_t year_us = UINT64_C(365) * 86400 * SECOND_US;

    if (now_us > year_2261_us) {
        now_us = year_2261_us + (now_us - year_2261_us) % year_us;
    }
    return (int64_t)now_us * 1000;
}

uint32_t wall_clock_speed(void) {
    return (uint32_t)story.speed;
}

uint64_t wall_clock_wait_ms(uint64_t due_us) {
    uint64_t now_us = wall_clock_us();
    uint64_t wait_us =
        due_us > now_us ? (due_us - now_us) / (uint64_t)story.speed : 0;

    return wait_us >= SECOND_US ? 1000 : (wait_us + 999) / 1000;
}

const char *wall_clock_format(int64_t time_s, enum wall_clock_form form,
                              char *out, size_t size) {
    struct tm date;
    char clock[16] = "";

    if (!platform_split_time(time_s, &date) ||
        (form != WALL_CLOCK_DAY &&
         strftime(clock, sizeof clock,
                  form == WALL_CLOCK_MINUTE ? " %H:%M UTC" : "T%H:%M:%SZ",
                  &date) == 0) ||
        /* Microsoft's %Y accepts only the years 0 to 9999. */
        (size_t)snprintf(out, size, "%lld-%02d-%02d%s", date.tm_year + 1900LL,
                         date.tm_mon + 1, date.tm_mday, clock) >= size) {
        out[0] = '\0';
    }
    return out;
}

void wall_clock_format_us(uint64_t time_us, int decimals, char out[40]) {
    size_t length = strlen(wall_clock_format((int64_t)(time_us / SECOND_US),
                                             WALL_CLOCK_SECOND, out, 32));
    char fraction[8];

    (void)snprintf(fraction, sizeof fraction, "%06u",
                   (unsigned)(time_us % SECOND_US));
    if (length != 0) { /* replaces the Z */
        (void)snprintf(out + length - 1, 9, ".%.*sZ", decimals, fraction);
    }
}

void wall_clock_text(char out[40]) {
    wall_clock_format_us(wall_clock_us(), 3, out);
}
