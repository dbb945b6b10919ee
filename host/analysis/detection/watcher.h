/*
 * watcher.h: finds faulty sensors by running qres/watch.h.
 *
 * Module: analysis/detection.
 */
#ifndef QRES_HOST_WATCHER_H
#define QRES_HOST_WATCHER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "absent_codes.h"
#include "base_collections.h"
#include "qres/watch.h"

/* ==== Watch sensor (watch_sensor.c) ======================================= */

/*
 * The readings of a sensor, hour by hour. An hour here is a step of the watch's
 * clock: sixty minutes, or more where readings come less often. Of each there
 * are the mean and when its readings changed, so that days of them take little
 * room.
 */

#define SENSOR_HOURS_MAX ((size_t)1 << 20) /* 119 years */
#define SENSOR_NONE      INT64_MIN         /* instead of a mean */

/* When hours begin, in seconds since 1970. */
struct sensor_clock {
    int64_t start_s;
    int64_t hour_s;
};

struct sensor_hour {
    int64_t sum;       /* steps: 1 / 10^decimals */
    int64_t last;      /* reading */
    uint32_t count;    /* of readings; 0: none, and nothing else holds */
    uint32_t first_s;  /* seconds from the hour's start */
    uint32_t last_s;   /* the same of the last reading */
    uint32_t change_s; /* the first that differs from the one before it */
    uint32_t same_s;   /* the first of those that are as the last is */
    bool changes;      /* change_s holds */
};

/* Zeroed, but for what the caller knows of it, which must stay. */
struct sensor {
    const char *name;
    const char *unit;     /* NULL: unknown */
    const char *quantity; /* compared with those of the same; NULL: any */
    int64_t end_s;        /* until then it could be read */
    ARRAY(struct sensor_hour) hours;
    int64_t last_s; /* time of the latest reading, if there are hours */
    unsigned decimals;
};

/*
 * A whole hour, or a part of one, as another sensor kept it in steps of so many
 * decimals. Errors as above.
 */
QRES_MUST_CHECK int sensor_put(struct sensor *sensor,
                               const struct sensor_clock *clock, int64_t time_s,
                               const struct sensor_hour *hour,
                               unsigned decimals);
/* Empties the hours that end in an error code; for unfiltered summaries. */
void sensor_drop_codes(struct sensor *sensor);
/*
 * "degC" of "T (degC)", "hPa" of "p [hPa]", as a copy; NULL: there is none, or
 * no memory, and then the column is compared with more than it need be.
 */
char *sensor_unit_of(const char *name);
void sensor_free(struct sensor *sensor);

/* A number of steps as a value. */
double sensor_value(const struct sensor *sensor, double steps);

/* ==== Watch view (watch_view.c) =========================================== */

/*
 * How a sensor sees the means of others, as levels. Levels are the values of
 * qres/watch.h: how far a mean is above the middle of its sensor, in 1/16 of
 * the viewer's step, or coarser where the range is large. Levels of amounts are
 * logarithms.
 */

struct sensor_view {
    bool is_amount; /* never below zero and often near it: dust, rain */
    unsigned shift; /* a level is 2^shift / 16 of a step */
    int64_t middle; /* of the sensor's own means, 1/16 step */
    int64_t lift;   /* added to amounts before their logarithm, the same */
};

/* ==== Watcher (watcher.c) ================================================= */

/*
 * Which sensor lies, stands still or is dead, and since when. Spec:
 * spec/arithmetic.md 8. All hours are judged at once: a year of twelve sensors
 * takes some milliseconds, so who records calls it anew whenever an hour is
 * over.
 *
 *     fill in sensors and the clock, sensor_read() for each reading
 *     watcher_judge(&watcher)
 *     look at watcher.events and watcher_expect()
 *     watcher_free(&watcher)
 */

#define WATCH_LASTS   INT64_MAX /* instead of an event's end */
#define WATCH_NOBODY  SIZE_MAX
#define WATCH_LEAST_S (6 * 3600) /* a shorter gap is no event */

enum watch_kind { WATCH_MISSING, WATCH_STILL, WATCH_SUSPECT };

/* How a sensor was last checked for offsets and drifts, or why it was not. */
enum watch_method {
    WATCH_TOO_SHORT,
    WATCH_UNRELATED,
    WATCH_PATTERN,   /* daily, against its own past */
    WATCH_RELATED,   /* daily, against its references */
    WATCH_NEIGHBOURS /* hourly */
};

struct watch_event {
    size_t sensor;
    enum watch_kind kind;
    int64_t from_s;    /* when it began, which is before it was noticed */
    int64_t to_s;      /* WATCH_LASTS: it lasts */
    int64_t learned_s; /* since then taken as moved or replaced; or LASTS */
    double by;         /* mean of own - expected; NaN: nobody expects */
    double by_last;    /* the same of its last day with readings */
    double apart;      /* mean of |own - expected|; NaN as above */
    double size;       /* of a suspicion: the same in levels */
    double factor;     /* of amounts: own / expected; else NaN */
    double low;        /* the least that was expected; NaN as above */
    double high;
    size_t swapped_with; /* the sensor that reads what this one should */
    size_t rival;        /* the sensor that may be the faulty one instead */
    bool is_lone;        /* only the sensor's own past shows the fault */
    bool is_common;      /* a gap that all of several sensors have */
};

/* What is known of an hour of a sensor. */
struct watch_word {
    int32_t level;    /* of its mean, or QRES_WATCH_NONE */
    int32_t expected; /* level, or QRES_WATCH_NONE */
    uint32_t bound;
    uint8_t state;   /* WORD_* */
    uint8_t ignored; /* a bit for each neighbour whose vote does not count */
    bool is_outlier; /* its mean is far from those of its other hours */
};
#define WORD_SPOKEN  1 /* its mean was a vote */
#define WORD_SUSPECT 2
#define WORD_STILL   4
#define WORD_FAULTY  8 /* in an event of the hourly check */

/* What a sensor knows of others. */
struct watch_post {
    struct sensor_view view;
    size_t scale; /* the first sensor whose view gives the same levels */
    size_t neighbours[QRES_WATCH_PEERS]; /* the nearest first */
    size_t neighbour_count;
    size_t references[QRES_WATCH_PEERS + 1]; /* the best first; one spare */
    bool is_real[QRES_WATCH_PEERS + 1];      /* each one, beyond chance */
    size_t reference_count;
    bool is_related;  /* to a reference, beyond chance */
    bool has_pattern; /* daily or weekly */
    enum watch_method method;
    size_t start;       /* hour from which on they are compared */
    int64_t interval_s; /* between readings, mostly */
    bool is_fine;       /* several make an hour */
    int64_t low;        /* a mean beyond these is an outlier */
    int64_t high;
    int64_t rest_s; /* a shorter repetition at the end is not stuck */
    int64_t *means; /* [hour_count] as of sensor_mean */
    struct qres_watch watch;
    struct qres_watch *past;  /* a copy for each day, at its start */
    struct watch_word *words; /* [hour_count] */
};

/* The latest readings that are all the same. */
struct watch_repeat {
    int64_t value;
    int64_t from_s;
    int64_t last_s; /* 0: there are no readings */
};

/* What watcher_resume() needs of a sensor's past. It has no pointers. */
struct watch_memo {
    struct sensor_view view;
    struct watch_repeat morning; /* at the start of the day, as is `watch` */
    struct watch_repeat judged;  /* at the end of the judged hours */
    int64_t low;                 /* these three as in its post */
    int64_t high;
    int64_t rest_s;
    int64_t gap_s; /* a shorter pause is not an event */
    double min;    /* a reading beyond these may be an error code */
    double max;
    struct qres_watch watch;
    uint8_t neighbours[QRES_WATCH_PEERS];
    uint8_t neighbour_count;
    uint8_t decimals;
    uint8_t method; /* enum watch_method */
    uint8_t kinds;  /* a bit for each kind of event that lasts */
};

/* Zeroed, but for the first three. */
struct watcher {
    struct sensor *sensors;
    size_t sensor_count;
    struct sensor_clock clock;
    size_t hour_count;
    struct watch_post *posts;
    ARRAY(struct watch_event) events; /* by sensor, then by time */
    struct watch_fit_row *fit;        /* workspace of residuals.c */
};

/* Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int watcher_judge(struct watcher *watcher);
/* After that, for at most 256 sensors. `day` counts from the clock's start. */
void watcher_remember(const struct watcher *watcher, size_t sensor, size_t day,
                      struct watch_memo *memo);
/*
 * Continues the judgement from the memo of each sensor, with the same
 * neighbours. The sensors have only the hours of the memos' day, which is the
 * second of the clock. Returns 0 if the same events still last, QRES_E_STATE if
 * that requires watcher_judge() with all hours, or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int watcher_resume(struct watcher *watcher,
                                   struct watch_memo *const *memos);
/* The index of a sensor's first event, or else of the next sensor's. */
size_t watcher_first_event(const struct watcher *watcher, size_t sensor);
/* Whether there were hours enough for a verdict about it. */
bool watcher_is_ready(const struct watcher *watcher, size_t sensor);
/* Leaves the sensors, which are the caller's. */
void watcher_free(struct watcher *watcher);

struct watch_estimate {
    double value;
    double low; /* 19 of 20 readings were within these */
    double high;
};

/* What its neighbours say that a sensor read at a time; false: nothing. */
bool watcher_expect(const struct watcher *watcher, size_t sensor,
                    int64_t time_s, struct watch_estimate *estimate);

/* ==== Event descriptions (event_words.c) ================================== */

/* What is wrong with a sensor, in words. */

#define WATCH_WORDS_SIZE 512

/*
 * "reads 2.60 hPa too high", "estimated range 15.3 to 28.4"; empty where nobody
 * expects anything.
 */
void watch_event_words(const struct watcher *watcher,
                       const struct watch_event *event,
                       char out[WATCH_WORDS_SIZE]);

/* The value of the JSON key "check": "neighbours", "related", and so on. */
const char *watch_method_name(enum watch_method method);
/* Why offsets and drifts cannot be detected; NULL if they can. */
const char *watch_unchecked_reason(enum watch_method method);

#endif
