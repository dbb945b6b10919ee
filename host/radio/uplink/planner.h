/*
 * planner.h: proposes an uplink schema and measures its cost.
 *
 * Module: radio/uplink.
 */
#ifndef QRES_HOST_PLANNER_H
#define QRES_HOST_PLANNER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "number_table.h"
#include "uplink_message.h"
#include "uplink_schema.h"

/* ==== Planner sender (planner_sender.c) =================================== */

/*
 * The firmware's sender with limits that are set at run time, and a link that
 * loses its frames. Spec: spec/uplink.md 5.
 */

/* The defaults and limits of qres_uplink.h. */
#define PLANNER_DEFAULT_COLUMNS 8
#define PLANNER_DEFAULT_RING    512
#define PLANNER_DEFAULT_ROOM    51
#define PLANNER_RING_MAX        30000
#define PLANNER_PAYLOAD_MIN     5
#define PLANNER_WAIT_MAX        255

/* The slowest data rates of LoRaWAN's regions, and their payload sizes. */
enum {
    PLANNER_RATE_SF12 = 1,
    PLANNER_RATE_SF10 = 2,
    PLANNER_RATE_DUTY = 4 /* with PLANNER_DUTY_CYCLE */
};
#define PLANNER_SF12_PAYLOAD 51
#define PLANNER_SF10_PAYLOAD 11

struct planner_firmware {
    unsigned payload;     /* the room of each poll, in bytes */
    unsigned rates;       /* that the network may impose; 0: not LoRaWAN */
    unsigned wait;        /* periods */
    unsigned ring;        /* QRES_UPLINK_RING; 0: PLANNER_RING_MAX */
    unsigned busy_factor; /* spreading factor for pauses; 0: no pauses */
    bool has_bounds;
    uint32_t bounds[UPLINK_COLUMN_COUNT_MAX]; /* in steps */
};

#define PLANNER_UNBOUNDED UINT32_MAX

/*
 * Sets the bounds from a list in the units of the schema's columns, without its
 * clock; NULL: no bounds. Returns 0 or QRES_E_ARG.
 */
int planner_bounds_parse(const char *text, const struct uplink_schema *schema,
                         struct planner_firmware *firmware,
                         struct fault *fault);

/* Gilbert's model: a good state, and a bad one that loses every frame. */
struct planner_link {
    struct qres_rng rng;
    double after_loss; /* the probability of a loss */
    double after_success;
    double next;
};

/* `loss` is below 1. `burst` is the mean run of losses; 0: independent. */
void planner_link_init(struct planner_link *link, double loss, unsigned burst,
                       uint64_t seed);
bool planner_link_loses(struct planner_link *link);

/* ==== Planner table (planner_table.c) ===================================== */

/* The numeric columns of a file, as a sensor would sample them. */

struct planner_column {
    const char *title;              /* as in the file */
    char name[UPLINK_NAME_MAX + 1]; /* valid in a schema, and unique */
    double *values;                 /* [row_count]; NaN: missing */
};

struct planner_table {
    struct number_table data; /* owns the titles and the values */
    struct planner_column *columns;
    size_t column_count;
    size_t row_count;
    const char *time_title; /* of the timestamp column */
    int64_t *times_ns;      /* [row_count]; NULL: no column */
    double *clock_s;        /* the values of a clock column, or NULL */
    int64_t period_ns;      /* the usual interval; 0: unknown */
    size_t irregular_count; /* intervals that are half a period off, or more */
    struct qres_buffer skipped; /* titles of columns without numbers: "a, b" */
};

/*
 * `columns` lists titles, names or indices from 0, with commas; NULL: all.
 * Returns 0 or an error of number_table.h. Free the table in either case.
 */
int planner_table_read(struct planner_table *table, const char *path,
                       const char *columns, const struct qres_options *options,
                       struct fault *fault);
void planner_table_free(struct planner_table *table);

/*
 * Keeps the columns of a schema, in its order. They are matched by name, or by
 * position if that fails and their number is the same. A clock column gets the
 * timestamps. Returns 0, QRES_E_ARG or QRES_E_MEMORY.
 */
int planner_table_match(struct planner_table *table,
                        const struct uplink_schema *schema,
                        struct fault *fault);

/* ==== Planner step (planner_step.c) ======================================= */

/*
 * Chooses the step of a column, and turns values into integers. Spec:
 * spec/uplink.md 1.1.
 */

/* The effect of a step on a column. */
struct planner_rounding {
    size_t missing_count;
    size_t excess_count; /* of the missing values: too large for 32 bits */
    size_t rounded_count;
    double max_error;
    double lowest;  /* the smallest integer; NaN if all values are missing */
    uint32_t range; /* the largest integer minus the smallest */
};

/* ==== Planner limits (planner_limits.c) =================================== */

/* What holds for any values, not only a sample's. Spec: spec/uplink.md 5.5. */

#define PLANNER_THIN_MARGIN 10

struct planner_range {
    int32_t low;
    int32_t high;
};

/* The rows that fit one packet. */
struct planner_fit {
    unsigned payload;
    bool has_any_row;
    /* `together` in units of the sample's spread; 0: no row is sure to fit. */
    double margin;
    unsigned storm_pieces; /* of a row that strays PLANNER_THIN_MARGIN times */
    struct planner_range together[UPLINK_COLUMN_COUNT_MAX];
    /* While the other columns are at their centres. */
    struct planner_range alone[UPLINK_COLUMN_COUNT_MAX];
};

/* The longest time between two data frames, as wait and radio limit it. */
double planner_silence_ns(const struct uplink_schema *schema,
                          const struct planner_firmware *firmware);
/* The wait, or less if the ring or a packet is always full before it ends. */
unsigned planner_effective_wait(const struct uplink_schema *schema,
                                const struct planner_firmware *firmware);
/* The longest wait that keeps the schema's silence, if it states one. */
unsigned planner_stated_wait(const struct uplink_schema *schema,
                             const struct planner_firmware *firmware);

/* ==== Planner radio (planner_replay.c) ==================================== */

/* The cost of rows on LoRaWAN, and formats to compare with. */

#define PLANNER_OVERHEAD_SIZE 13 /* bytes that LoRaWAN adds to a payload */
#define PLANNER_SPREADING_MIN 7
#define PLANNER_SPREADING_MAX 12
#define PLANNER_FAIR_USE_S    30 /* of airtime per day on The Things Network */
#define PLANNER_DUTY_CYCLE    0.01 /* the usual limit in EU868, per hour */

/* Per row that is sent. */
struct planner_cost {
    double bytes; /* with the overhead; 0: no row fits in the payload */
    double airtime_ms;
    double frames;
};

/* Of the rows that were sampled. */
struct planner_delivery {
    double lost_share;
    double mean_delay; /* in periods, of the rows that arrive */
    double max_delay;
};

/* The sample at one data rate, with the radio's pauses. */
struct planner_load {
    unsigned spreading_factor;
    double airtime_share;  /* that the packets need if nothing delays them */
    double overflow_share; /* of the rows, which a full ring drops */
};

/* Regions with the same limits share a value. */
enum planner_region {
    PLANNER_NO_REGION, /* not LoRaWAN */
    PLANNER_EU868,
    PLANNER_IN865,
    PLANNER_US915,
    PLANNER_AU915,
    PLANNER_AS923,
    PLANNER_ANY_REGION
};

/* The region's PLANNER_RATE_* flags. */
unsigned planner_region_rates(enum planner_region region);
/* The largest payload at a factor from 7 to 12; 0 if the region forbids it. */
unsigned planner_region_payload(enum planner_region region, unsigned factor);
/* The slowest factor with the tightest limit that the payload still meets. */
unsigned planner_region_factor(enum planner_region region, unsigned payload);

/* ==== Planner (planner.c) ================================================= */

/*
 * Proposes a schema for sample data, and measures what it achieves. Spec:
 * spec/uplink.md.
 */

#define PLANNER_LOSS_TARGET 0.0005 /* share of rows, under independent loss */
#define PLANNER_SPLIT_MIN   400    /* rows, to fit to one half only */
#define PLANNER_ANY_GROUP   UINT32_MAX

struct planner_request {
    const struct uplink_schema *schema; /* to evaluate; NULL: propose one */
    const char *steps;  /* see planner_steps_parse(); NULL: lossless */
    const char *bounds; /* see planner_bounds_parse() */
    int64_t period_ns;  /* of a proposed schema */
    size_t fit_rows; /* that are not measured; 0: half, or none with `schema` */
    uint32_t group; /* or PLANNER_ANY_GROUP: the schema's, or as `loss` needs */
    bool fits_wait; /* to the sample, because none was given */
    struct planner_firmware firmware;
    unsigned spreading_factor;
    double loss;
    unsigned burst;
    unsigned trials; /* 0: enough to resolve PLANNER_LOSS_TARGET roughly */
    uint64_t seed;
};

enum planner_format {
    PLANNER_UPLINK_PARITY, /* absent if the schema has no group */
    PLANNER_UPLINK,
    PLANNER_STRUCT_BATCH,
    PLANNER_STRUCT_ROW,
    PLANNER_CAYENNE_BATCH,
    PLANNER_CAYENNE_ROW,
    PLANNER_FORMAT_COUNT
};

struct planner_outcome {
    struct planner_cost cost;
    struct planner_delivery independent;
    struct planner_delivery bursts;
    /* Of the uplink only: */
    double dropped_share; /* of rows that do not fit; part of the lost share */
    double split_share;   /* of rows that are sent in pieces */
    uint64_t simulated_rows; /* for each kind of loss */
    uint64_t wrong_rows;
    unsigned ring_needed;
    size_t longest_silence; /* between frames, in periods */
    double peak_duty_cycle; /* the share of airtime in the busiest hour */
};

struct planner_plan {
    struct uplink_schema schema;
    /* Of the request, with its bounds and a wait that enforces the silence. */
    struct planner_firmware firmware;
    unsigned ring; /* QRES_UPLINK_RING: as requested, or as the sample needs */
    struct planner_fit fit;      /* at the requested payload size */
    struct planner_fit slow_fit; /* at the slowest data rate */
    struct planner_load
        load; /* at the worst data rate; zeroed if all suffice */
    struct planner_rounding roundings[UPLINK_COLUMN_COUNT_MAX];
    size_t fitted_rows; /* from the start of the table; 0 with a given schema */
    size_t first_measured_row;
    size_t measured_rows;
    struct planner_outcome outcomes[PLANNER_FORMAT_COUNT];
};

/*
 * `table` has the columns of `request->schema`, if that is given. Returns 0 or
 * an error code with the reason in `fault`.
 */
int planner_plan_make(struct planner_plan *plan,
                      const struct planner_table *table,
                      const struct planner_request *request,
                      struct fault *fault);

/* The outcome of `plan->schema` itself. */
static inline const struct planner_outcome *
planner_plan_outcome(const struct planner_plan *plan) {
    return &plan->outcomes[plan->schema.group != 0 ? PLANNER_UPLINK_PARITY
                                                   : PLANNER_UPLINK];
}

/* ==== Planner capture (planner_capture.c) ================================= */

/*
 * Decodes a file of captured events or lines, in memory. Spec: spec/uplink.md 6
 * and 7.
 */

struct planner_row {
    int64_t time_ns;
    char device[UPLINK_DEVICE_NAME_MAX + 1];
    struct series_value values[]; /* one per column, except a clock */
};

/* The caller sets the first five members and zeroes the others. */
struct planner_capture {
    const struct uplink_schema *schema;
    struct uplink_message_options options;
    /* Receives each line or frame that is unusable; lines count from 1. */
    void (*report)(void *context, uint64_t line, const char *reason);
    /* Receives a sentence about a device, such as a change of its period. */
    void (*notice)(void *context, const char *text);
    void *context;

    struct uplink_receiver *receiver; /* for its statistics */
    uint64_t line;
    uint64_t frame_count;
    uint64_t timeless_count; /* of the frames */
    size_t row_count;
    struct qres_buffer rows;
};

/*
 * Reads a file, or "-" for standard input. Returns 0 or an error of reading;
 * free the capture in either case.
 */
int planner_capture_read(struct planner_capture *capture, const char *path,
                         struct fault *fault);
/* Rows are sorted by time, then by device. */
const struct planner_row *
planner_capture_row(const struct planner_capture *capture, size_t index);
void planner_capture_free(struct planner_capture *capture);

/* ==== Planner schema (planner_schema.c) =================================== */

/* Writes schema texts. Spec: spec/uplink.md 1.1. */

#define PLANNER_PERIOD_SIZE 32
#define PLANNER_NO_PRIOR    ((struct uplink_prior){.reach = 26, .scale = 12})

/* Writes a period in the largest unit that divides it, such as "10m". */
void planner_period_write(int64_t period_ns, char out[PLANNER_PERIOD_SIZE]);
/* Rounds a silence up to what a schema can state. Returns 0 above 31 days. */
int64_t planner_silence_round(double silence_ns);
/* Parses a schema's period, or a number of seconds. Returns 0 if invalid. */
int64_t planner_period_parse(const char *text);

/* ==== Planner sensor (planner_sensor.c) =================================== */

/*
 * A simulated sensor that samples the rows of a table. Spec: spec/uplink.md 5.
 */

struct planner_sensor {
    const struct uplink_schema *schema;
    struct planner_firmware firmware;
    struct planner_link link;
    int64_t now_ns; /* the time of the last row if the table has no times */
    /* Receives the frames that the link delivers; `tick` counts periods. */
    int (*deliver)(void *context, struct qres_cell frame, int64_t time_ns,
                   uint64_t tick);
    void *context;
};

struct planner_sensor_counts {
    uint64_t rows;
    uint64_t filled_rows;   /* sent as missing values, for short gaps */
    uint64_t dropped_rows;  /* that do not fit */
    uint64_t overflow_rows; /* that a full ring dropped */
    uint64_t reboots; /* at long gaps, and where the time does not advance */
    uint64_t frames;
    uint64_t lost_frames;
    uint64_t bytes;
    size_t rounded_values;
    size_t missing_values; /* cells without a number */
    size_t excess_values;  /* too large for 32 bits, and sent as missing */
};

/*
 * Sends all rows of a table that has the schema's columns. Returns 0, the first
 * error of `deliver`, those of planner_rows_make(), or QRES_E_ARG if the times
 * do not suit the schema or a receiver.
 */
int planner_sensor_run(const struct planner_sensor *sensor,
                       const struct planner_table *table,
                       struct planner_sensor_counts *counts,
                       struct fault *fault);

#endif
