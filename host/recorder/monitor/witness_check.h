/*
 * witness_check.h: finds a series that leaves the range which its peers allow.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.2.
 *
 * Peers predict the signal of a series. That of an output, such as power, is
 * its hourly mean, or a counter's increase per hour. That of a level, such as a
 * temperature, is its departure from the same hour of the days before.
 */
#ifndef QRES_HOST_WITNESS_CHECK_H
#define QRES_HOST_WITNESS_CHECK_H

#include "watcher.h"

#define WITNESS_PEER_MAX    12
#define WITNESS_DAY_HOURS   ((size_t)24)
#define WITNESS_LEARN_DAYS  14
#define WITNESS_USUAL_DAYS  3 /* whose median is the usual level of an hour */
#define WITNESS_TEXT_SIZE   280
#define WITNESS_NUMBER_SIZE 48

/* Parts of the peak of an output. */
#define WITNESS_STOPPED 0.03f  /* standby consumption is no work */
#define WITNESS_TELLING 0.125f /* less does not show whether it is healthy */
/* Peers with a larger usual error show only that an output has stopped. */
#define WITNESS_CLOSE 0.15f

enum witness_kind {
    WITNESS_OTHER,
    WITNESS_LEVEL,
    WITNESS_OUTPUT,
    WITNESS_ANGLE
};

struct witness_model {
    float peak; /* the usual highest value, with its sign; 0 for a level */
    /* The usual error is `error` times the prediction plus the headroom. */
    float error;
    float headroom;
    float gains[WITNESS_PEER_MAX]; /* from a peer's signal to its own */
    /* An output's usual percentages of the prediction in each UTC hour. */
    uint8_t low_shares[WITNESS_DAY_HOURS];
    uint8_t high_shares[WITNESS_DAY_HOURS];
    uint8_t peers[WITNESS_PEER_MAX]; /* indices in the group */
    uint8_t peer_count;
};

/* What other checks of the day require of a series. It has no pointers. */
struct witness_memo {
    struct witness_model model;
    int64_t fault_s; /* the last hour of the latest fault of an output */
    float usual[WITNESS_DAY_HOURS]; /* levels of the current day */
    float morning_sums[2];  /* of its residuals below and above, at midnight */
    float peak;             /* as in a model, if it could be an output */
    float departure;        /* the mean size of the signal of a level */
    uint32_t reading_count; /* in a usual hour */
    uint8_t kind;           /* enum witness_kind */
    bool rests;             /* at zero */
    bool is_skipped;    /* today, because another check has found its fault */
    bool needs_history; /* its level refers to the days before a fault */
};

/* The latest fault of a series. */
struct witness_fault {
    uint64_t series; /* these two are identifiers as in a witness_member */
    uint64_t peers[WITNESS_PEER_MAX];
    struct witness_model model; /* from before the fault, without indices */
    int64_t from_s;
    int64_t end_s;     /* 0: it lasts */
    int64_t last_s;    /* the last hour in which the peers contradicted it */
    int64_t trusted_s; /* until then, its model stands in for a learned one */
    /* Its worst hour. For a level, `expected` is the usual one. */
    float value;
    float peer_value;
    float expected;
    unsigned working_count;
    bool is_counter;
    bool has_stopped;  /* in any hour of the fault */
    bool has_worsened; /* to a stop, or to a certain one, in this check */
    bool is_kept;      /* its series is still checked */
};

/* Zeroed is empty. */
struct witness_faults {
    ARRAY(struct witness_fault) list; /* sorted by series */
    bool has_changed;
};

struct witness_member {
    uint64_t id; /* the same in every check */
    struct witness_memo *memo;
    /* If the sensors have only today's hours, the reading before those. */
    const struct watch_repeat *morning;
    bool is_ignored;
    bool is_counter;
    bool is_level; /* people do not change it at will, and it is no amount */
    bool is_held;  /* it reports only changes */
};

/* At most 256 sensors. The clock has steps of an hour from midnight on. */
struct witness_group {
    const struct watcher *watcher; /* only its sensors and clock are used */
    const struct witness_member *members;
    struct witness_faults *faults;
    int64_t today_s;
    bool is_resumed; /* from the memos, with only today's hours */
};

/* ==== Witness check (witness_check.c) ===================================== */

/*
 * Updates the faults and the memos. Returns 0, QRES_E_MEMORY or, if a resumed
 * check requires the whole period, QRES_E_STATE.
 */
int witness_check(const struct witness_group *group);

/* ==== Witness table (witness_table.c) ===================================== */

/* The hours of a group, from a midnight to the end of today. */
struct witness_table {
    const struct witness_group *group;
    size_t first; /* on the group's clock */
    size_t hour_count;
    float *values; /* [sensor][hour], with their own sign; NaN: unknown */
};

/* What the peers of a series show in one hour. */
struct testimony {
    float low; /* the range of the signal; NaN: unknown */
    float high;
    float expected;   /* output; 0: they are at rest */
    float peer_value; /* from which that follows */
    unsigned working_count;
    bool is_unanimous;
};

static inline int64_t witness_time(const struct witness_table *table,
                                   size_t hour) {
    return table->group->watcher->clock.start_s +
           (int64_t)(table->first + hour) * table->group->watcher->clock.hour_s;
}

static inline float *witness_values(const struct witness_table *table,
                                    size_t sensor) {
    return table->values + sensor * table->hour_count;
}

/* NULL without readings. */
const struct sensor_hour *witness_find_hour(const struct witness_table *table,
                                            size_t sensor, size_t hour);
/* Requires the reading count and the peak in the sensor's memo. */
void witness_fill(const struct witness_table *table, size_t sensor);
/* The last reading of an hour; for a counter or without one, its value. */
float witness_find_last(const struct witness_table *table, size_t sensor,
                        size_t hour);
/* The median level at that time of day, in the days before `day`; or NaN. */
float witness_find_usual(const struct witness_table *table, size_t sensor,
                         size_t day, size_t hour);
/* Positive for a working output. `day` is as above, and applies to levels. */
float witness_signal(const struct witness_table *table,
                     const struct witness_model *model, size_t sensor,
                     size_t day, size_t hour);
struct testimony witness_hear(const struct witness_table *table,
                              const struct witness_model *model, size_t day,
                              size_t hour);
/* The distance of a signal from that range in usual errors; negative below. */
float witness_residual(const struct witness_model *model,
                       const struct testimony *testimony, float signal);

/* ==== Witness models (witness_model.c) ==================================== */

/* Fills the table and the memos. Returns 0 or QRES_E_MEMORY. */
int witness_learn(const struct witness_table *table);

/* ==== Witness faults (witness_faults.c) =================================== */

struct fault;

/* NULL if the series has none. Valid until the next witness_faults_put(). */
struct witness_fault *witness_faults_find(const struct witness_faults *faults,
                                          uint64_t series);
/* Whether the fault, which may be NULL, includes that time. */
bool witness_fault_covers(const struct witness_fault *fault, int64_t time_s);
/* Replaces the fault of that series. Returns 0 or QRES_E_MEMORY. */
int witness_faults_put(struct witness_faults *faults,
                       const struct witness_fault *fault);
/* False if the line of the file is invalid. */
bool witness_fault_parse(const char *line, struct witness_fault *fault);
/* Skips damaged lines. Returns 0 or a read error. */
int witness_faults_load(struct witness_faults *faults, const char *path,
                        struct fault *error);
/* Writes the faults that are kept, unless the file already has them. */
int witness_faults_save(const struct witness_faults *faults, const char *path,
                        struct fault *error);
/* With the decimals that show three digits of `scale`, and no exponent. */
const char *witness_format(double value, double scale,
                           char out[WITNESS_NUMBER_SIZE]);
/* "reads 0 while 7 peers read about 1250" */
void witness_fault_describe(const struct witness_fault *fault,
                            char text[WITNESS_TEXT_SIZE]);

#endif
