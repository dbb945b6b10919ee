/*
 * planner_limits.c: the values that fit a packet, and a sender's longest
 * silence.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 5.5.
 */
#include "planner.h"
#include "radio_uplink_private.h"

#include <math.h>

#define MARK_SIZE       3
#define MESSAGE_SIZE    2 /* the checksum of a message */
#define REPORT_SIZE     5
#define PIECE_HEAD_SIZE 2
#define STOP_BITS       4 /* after the only row of a frame */
#define HIGH_MAX        0xffffff
#define SEARCH_STEPS    48
#define DWELL_MS        400  /* the longest packet where SF10 is the limit */
#define WINDOWS_MS      7000 /* until the second receive window has closed */

static unsigned header_size(const struct uplink_schema *schema) {
    return schema->group != 0 ? 3 : 2;
}

/* A body of b bits has at most floor(b / 8) + 1 bytes. */
static double body_bits(const struct uplink_schema *schema, unsigned payload) {
    return 8.0 * (payload - header_size(schema));
}

/* Of a first row whose values are at most so far from their centres. */
static double row_bits(const struct uplink_schema *schema,
                       const double *distances) {
    double sum = STOP_BITS;

    for (size_t i = 0; i < schema->column_count; i++) {
        const struct uplink_prior *prior = &schema->columns[i].prior;
        double shift = floor(distances[prior->other]) *
                       fabs((double)prior->other_weight) / UPLINK_WEIGHT_ONE;
        int32_t residual =
            (int32_t)fmin(INT32_MAX, floor(distances[i]) + ceil(shift));
        double above;
        double below;

        planner_column_bits(prior, residual, 1, &above);
        planner_column_bits(prior, -residual, 1, &below);
        sum += fmax(above, below);
    }
    return sum;
}

/* The longest unmarked frame with one row, which has waited in a full ring. */
static unsigned longest_frame_size(const struct uplink_schema *schema) {
    double distances[UPLINK_COLUMN_COUNT_MAX];

    for (size_t i = 0; i < UPLINK_COLUMN_COUNT_MAX; i++) {
        distances[i] = INT32_MAX;
    }
    return header_size(schema) + 1 +
           (unsigned)((row_bits(schema, distances) +
                       planner_number_bits(PLANNER_RING_MAX)) /
                      8);
}

/*
 * bits[i] is the least for i + 1 rows: each column is constant or missing.
 * `has_values`: nothing is missing in the first row.
 */
static void find_calm_bits(const struct uplink_schema *schema, bool has_values,
                           double bits[UPLINK_ROW_COUNT_MAX]) {
    double constant[UPLINK_ROW_COUNT_MAX];
    double missing[UPLINK_ROW_COUNT_MAX];

    for (size_t row = 0; row < UPLINK_ROW_COUNT_MAX; row++) {
        bits[row] = STOP_BITS - log2(15.0 / 16) * fmin((double)row, 31);
    }
    for (size_t i = 0; i < schema->column_count; i++) {
        const struct uplink_prior *prior = &schema->columns[i].prior;

        planner_column_bits(prior, 0, UPLINK_ROW_COUNT_MAX, constant);
        planner_column_bits(prior, UPLINK_MISSING, UPLINK_ROW_COUNT_MAX,
                            missing);
        for (size_t row = 0; row < UPLINK_ROW_COUNT_MAX; row++) {
            double gap = !has_values ? missing[row]
                         : row != 0  ? constant[0] + missing[row - 1]
                                     : constant[0];

            bits[row] += fmin(constant[row], gap);
        }
    }
}

/* ---- the values that fit ------------------------------------------------ */

bool planner_fits_any_row(const struct uplink_schema *schema,
                          unsigned payload) {
    return longest_frame_size(schema) <= payload;
}

unsigned planner_least_payload(const struct planner_firmware *firmware) {
    unsigned limit = (firmware->rates & PLANNER_RATE_SF10) != 0
                         ? PLANNER_SF10_PAYLOAD
                     : firmware->rates != 0 ? PLANNER_SF12_PAYLOAD
                                            : UPLINK_FRAME_MAX;

    return firmware->payload < limit ? firmware->payload : limit;
}

/* A row ages while cheap rows join it, and must still fit without them. */
static double age_bits(const struct uplink_schema *schema) {
    double calm[UPLINK_ROW_COUNT_MAX];
    double most = planner_number_bits(0);

    find_calm_bits(schema, true, calm);
    for (uint32_t age = 2; age < UPLINK_ROW_COUNT_MAX; age++) {
        if (calm[age - 1] - calm[0] < planner_number_bits(age)) {
            most = planner_number_bits(age);
        }
    }
    return most;
}

/* The largest multiple of `spreads` for which a row has fewer than `bits`. */
static double find_factor(const struct uplink_schema *schema,
                          const double *spreads, double bits) {
    double distances[UPLINK_COLUMN_COUNT_MAX];
    double low = -33;
    double high = 33;

    for (unsigned step = 0; step < SEARCH_STEPS; step++) {
        double middle = (low + high) / 2;

        for (size_t i = 0; i < schema->column_count; i++) {
            distances[i] = spreads[i] * exp2(middle);
        }
        *(row_bits(schema, distances) < bits ? &low : &high) = middle;
    }
    return low > -33 ? exp2(low) : 0;
}

/* No piece has 5 bytes. */
static double count_pieces(double frame_size, unsigned payload) {
    return ceil((MESSAGE_SIZE + frame_size) /
                (payload - PIECE_HEAD_SIZE - (payload == 5)));
}

static struct planner_range range_around(int32_t centre, double distance) {
    return (struct planner_range){
        (int32_t)fmax(-INT32_MAX, centre - floor(distance)),
        (int32_t)fmin(INT32_MAX, centre + floor(distance))};
}

void planner_fit_find(const struct uplink_schema *schema,
                      const struct planner_rounding *sample, unsigned payload,
                      struct planner_fit *fit) {
    double bits = body_bits(schema, payload) - age_bits(schema);
    double spreads[UPLINK_COLUMN_COUNT_MAX];
    double storm[UPLINK_COLUMN_COUNT_MAX] = {0};
    double only[UPLINK_COLUMN_COUNT_MAX] = {0};

    for (size_t i = 0; i < schema->column_count; i++) {
        double centre = schema->columns[i].prior.centre;
        double lowest = sample[i].lowest;

        spreads[i] =
            fmax(1, fmax(centre - lowest, lowest + sample[i].range - centre));
    }
    *fit = (struct planner_fit){.payload = payload,
                                .has_any_row =
                                    planner_fits_any_row(schema, payload),
                                .margin = find_factor(schema, spreads, bits)};
    for (size_t i = 0; i < schema->column_count; i++) {
        int32_t centre = schema->columns[i].prior.centre;

        storm[i] = PLANNER_THIN_MARGIN * spreads[i];
        only[i] = 1;
        fit->together[i] = range_around(centre, fit->margin * spreads[i]);
        fit->alone[i] = range_around(centre, find_factor(schema, only, bits));
        only[i] = 0;
    }
    fit->storm_pieces = (unsigned)count_pieces(
        header_size(schema) + 1 +
            floor((row_bits(schema, storm) + age_bits(schema)) / 8),
        payload);
}

/* ---- the longest silence ------------------------------------------------ */

unsigned planner_effective_wait(const struct uplink_schema *schema,
                                const struct planner_firmware *firmware) {
    unsigned ring = firmware->ring != 0 ? firmware->ring : PLANNER_RING_MAX;
    /* A value takes a byte or more, and a ring without 5 per column is full. */
    unsigned ring_wait = ring / (unsigned)schema->column_count - 5;
    double calm[UPLINK_ROW_COUNT_MAX];
    unsigned wait = 0;

    find_calm_bits(schema, false, calm);
    while (wait < firmware->wait && wait < ring_wait &&
           calm[wait] < body_bits(schema, firmware->payload)) {
        wait++;
    }
    return wait;
}

/* The periods for which the packets of a sender keep its radio busy. */
struct busy_periods {
    double packet;
    double parity;
    double before_data; /* all pieces but the last */
};

double planner_pause_ms(unsigned rates, double airtime_ms) {
    return WINDOWS_MS +
           airtime_ms /
               ((rates & PLANNER_RATE_DUTY) != 0 ? PLANNER_DUTY_CYCLE : 1);
}

static void add_rate(const struct uplink_schema *schema,
                     const struct planner_firmware *firmware, unsigned payload,
                     double airtime_ms, bool polls_once,
                     struct busy_periods *busy) {
    unsigned room = firmware->payload;
    double pause = planner_pause_ms(firmware->rates, airtime_ms) * 1e6 /
                   (double)schema->period_ns;
    double marked = longest_frame_size(schema) + MARK_SIZE +
                    ceil(planner_number_bits(HIGH_MAX) / 8);
    double data = count_pieces(REPORT_SIZE + marked, payload);
    double parity = schema->group != 0;

    pause = polls_once ? ceil(pause) : pause;
    parity *= fmax(data, room > payload ? count_pieces(room, payload) : 1);
    busy->packet = fmax(busy->packet, pause);
    busy->parity = fmax(busy->parity, parity * pause);
    busy->before_data = fmax(busy->before_data, (data - 1) * pause);
}

/* `polls_once`: after a pause, the next packet waits for the next row. */
static struct busy_periods find_busy(const struct uplink_schema *schema,
                                     const struct planner_firmware *firmware,
                                     bool polls_once) {
    unsigned room = firmware->payload;
    unsigned slow = room < PLANNER_SF12_PAYLOAD ? room : PLANNER_SF12_PAYLOAD;
    struct busy_periods busy = {0};

    if ((firmware->rates & PLANNER_RATE_SF12) != 0) {
        add_rate(schema, firmware, slow, planner_airtime_ms(slow, 12),
                 polls_once, &busy);
    }
    if ((firmware->rates & PLANNER_RATE_SF10) != 0) {
        add_rate(schema, firmware, planner_least_payload(firmware), DWELL_MS,
                 polls_once, &busy);
    }
    return busy;
}

bool planner_can_overflow(const struct uplink_schema *schema,
                          const struct planner_firmware *firmware) {
    struct uplink_schema worst = *schema;
    struct busy_periods busy;

    worst.group = 1;
    busy = find_busy(&worst, firmware, false);
    return busy.packet + busy.parity + busy.before_data > 1;
}

double planner_silence_ns(const struct uplink_schema *schema,
                          const struct planner_firmware *firmware) {
    struct busy_periods busy =
        find_busy(schema, firmware, (firmware->rates & PLANNER_RATE_DUTY) != 0);

    return ceil(fmax(firmware->wait + 1, busy.packet + busy.parity) +
                busy.before_data) *
           (double)schema->period_ns;
}

unsigned planner_stated_wait(const struct uplink_schema *schema,
                             const struct planner_firmware *firmware) {
    struct planner_firmware trial = *firmware;

    trial.wait = 0;
    if (planner_silence_ns(schema, &trial) > (double)schema->silence_ns) {
        trial.rates = 0; /* the radio alone contradicts the schema */
    }
    trial.wait = PLANNER_WAIT_MAX;
    while (schema->silence_ns != 0 &&
           planner_silence_ns(schema, &trial) > (double)schema->silence_ns) {
        trial.wait--;
    }
    return trial.wait;
}
