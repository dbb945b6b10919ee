/*
 * review_input.h: the state of a sensor check, and how it is read and saved.
 *
 * Module: recorder/monitor. Private to sensor_review.c.
 */
#ifndef QRESD_REVIEW_INPUT_H
#define QRESD_REVIEW_INPUT_H

#include "hour_track.h"
#include "query_time.h"
#include "sensor_review.h"
#include "stream_snapshot.h"

#define COLUMN_GROUP_MAX 256 /* columns that are compared with each other */

/* A key, or a table. */
struct reviewed_device {
    int64_t end_s; /* a sensor is offline if its stream goes on without it */
    uint32_t checked_count;
    uint32_t missing_count;
    unsigned pass; /* that reads it */
    bool is_reported;
};

struct saved_sensor {
    struct watch_memo memo;
    int64_t end_s;       /* of its device */
    uint32_t group;      /* checksum of the numbers of its members */
    uint32_t hour_count; /* before the current day */
    uint32_t size;       /* of its track */
};

/* Describes the series rows that a check has read. */
struct review_input {
    uint64_t end_sequence;
    uint64_t row_count;
    int64_t last_ns;
};

struct reviewed_sensor {
    struct saved_sensor saved;
    struct hour_track track;
    uint32_t device;
    uint32_t field;
    unsigned pass;
    bool is_current; /* its saved findings still hold */
};

/* A sensor that is checked. */
struct review_member {
    const char *quantity; /* NULL if no other device has it */
    struct qres_cell key;
    uint32_t number;
};

struct sensor_review {
    struct row_sink sink;
    const struct review_request *request;
    const struct settings *tables; /* NULL: it checks series */
    struct findings *findings;
    struct fault *fault;
    const char *stream;
    struct stream_snapshot snapshot;
    struct row_request rows;
    struct ns_range range;
    struct fault damage;
    struct u32_array
        recent; /* the last sensor of each field of `rows`, plus 1 */
    struct track_budget budget;
    struct name_table keys;
    struct name_table fields;
    struct name_table pairs; /* of a device and a field; numbers the sensors */
    ARRAY(struct reviewed_device) devices;
    ARRAY(struct reviewed_sensor) sensors;
    ARRAY(struct review_member) members;
    struct sensor group[COLUMN_GROUP_MAX]; /* the next one reuses its memory */
    uint32_t device;                       /* that is being read */
    unsigned pass;
    bool is_over_limit;
    int64_t today_s;  /* its first second */
    uint32_t version; /* checksum of what the saved results depend on */
    struct review_input input;
    bool is_resumed;   /* from saved results */
    bool is_unchanged; /* since then */
};

static inline bool reads_today(const struct sensor_review *review) {
    return review->is_resumed && review->pass == 0;
}

/* Makes each table a device. Errors go to the fault. */
void review_add_tables(struct sensor_review *review);
/* Resumes from the saved results, if the completed days have not changed. */
int review_load(struct sensor_review *review);
/* Fills the tracks of the current pass. `fields` applies to series. */
int review_read(struct sensor_review *review, const struct name_table *fields);
/* `out` is an empty buffer, which the caller frees. */
int review_save(struct sensor_review *review, struct qres_buffer *out);

#endif
