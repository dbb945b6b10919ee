/*
 * witness_check.h: finds a machine that falls behind while its peers work.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.4.
 */
#ifndef QRES_HOST_WITNESS_CHECK_H
#define QRES_HOST_WITNESS_CHECK_H

#include "watcher.h"

#define WITNESS_PEER_MAX   12
#define WITNESS_DAY_HOURS  24
#define WITNESS_LEARN_DAYS 14
#define WITNESS_TEXT_SIZE  280

/*
 * How peers predict the output of a series. The output is its hourly mean, or a
 * counter's increase per hour, with the sign that makes it positive.
 */
struct witness_model {
    float peak;     /* its usual highest value, with its own sign */
    float error;    /* usual, relative to the prediction plus the headroom */
    float headroom; /* errors do not shrink to zero with the output */
    float gains[WITNESS_PEER_MAX]; /* from a peer's value to the output */
    /* The percentage of the prediction that it reaches in each UTC hour. */
    uint8_t shares[WITNESS_DAY_HOURS];
    uint8_t peers[WITNESS_PEER_MAX]; /* indices in the group */
    uint8_t peer_count;              /* 0: the series is not checked */
};

/* What the later checks of a day require of a series. It has no pointers. */
struct witness_memo {
    struct witness_model model;
    float morning_sum;      /* of its shortfalls, at the start of the day */
    uint32_t reading_count; /* in a usual hour */
};

/* The latest fault of a series. */
struct witness_fault {
    uint64_t series; /* these two are identifiers as in a witness_member */
    uint64_t peers[WITNESS_PEER_MAX];
    struct witness_model model; /* from before the fault, without indices */
    int64_t from_s;
    int64_t end_s; /* 0: it lasts */
    /* The last hour in which the peers contradicted the series. */
    int64_t last_s;
    float value;
    float peer_value;
    float expected;
    unsigned working_count;
    bool is_counter;
    bool has_stopped;  /* in any hour of the fault */
    bool has_worsened; /* to a stop, in this check */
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
    bool is_held; /* it reports only changes */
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

/* Updates the faults and the memos. Returns 0 or QRES_E_MEMORY. */
int witness_check(const struct witness_group *group);

/* ==== Witness faults (witness_faults.c) =================================== */

struct fault;

/* NULL if the series has none. Valid until the next witness_faults_put(). */
struct witness_fault *witness_faults_find(const struct witness_faults *faults,
                                          uint64_t series);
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
/* "reads 0 while 7 peers read about 1250" */
void witness_fault_describe(const struct witness_fault *fault,
                            char text[WITNESS_TEXT_SIZE]);

#endif
