/*
 * planner_replay.c: sends rows through the real sender, link and receiver.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 5 and 7.
 */
#include "planner.h"
#include "radio_uplink_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define FRAME_COUNT_MIN                                                        \
    64 /* so that the marked frames of a boot weigh little */
#define TAIL_GROUPS (3 * UPLINK_SUM_COUNT)
#define START_NS    (INT64_C(86400) * 365 * SERIES_SECOND_NS)
#define END_NS      (220 * START_NS) /* the receiver accepts times up to 2191 */

#define LOAD_ROWS_MIN 4096 /* so that the ring hides no overload */

struct recorded_frame {
    size_t row; /* after which it was sent */
    size_t size;
    uint8_t bytes[UPLINK_FRAME_MAX];
};

/* ---- planner radio ------------------------------------------------------- */

/* The cost of rows on LoRaWAN, and formats to compare with. */

#define BANDWIDTH_KHZ       125
#define PREAMBLE_SYMBOLS    12.25 /* eight, and the synchronisation word */
#define CAYENNE_HEADER_SIZE 2     /* the channel and the type of a value */

/*
 * Semtech's formula, with an explicit header, a CRC, coding rate 4/5, and the
 * optimisation for low data rates from SF11 on.
 */
double planner_airtime_ms(size_t payload_size, unsigned spreading_factor) {
    double factor = spreading_factor;
    double bits = 8 * (double)(payload_size + PLANNER_OVERHEAD_SIZE) -
                  4 * factor + 28 + 16;
    double block_bits = 4 * (spreading_factor >= 11 ? factor - 2 : factor);
    double symbols = PREAMBLE_SYMBOLS + 8 + 5 * ceil(bits / block_bits);

    return ldexp(symbols, (int)spreading_factor) / BANDWIDTH_KHZ;
}

#define FACTOR_COUNT (PLANNER_SPREADING_MAX - PLANNER_SPREADING_MIN + 1)

/*
 * The largest application payloads of LoRaWAN's regional parameters (RP002),
 * at 125 kHz and without a repeater, from SF7 to SF12; 0: forbidden. A dwell
 * time limits a packet to 400 ms, and some networks can turn it on.
 */
static const struct {
    unsigned rates;
    uint8_t payloads[2][FACTOR_COUNT]; /* without a dwell time, and with one */
} lorawan_regions[] = {
    [PLANNER_EU868] = {PLANNER_RATE_SF12 | PLANNER_RATE_DUTY,
                       {{242, 242, 115, 51, 51, 51}}},
    [PLANNER_IN865] = {PLANNER_RATE_SF12, {{242, 242, 115, 51, 51, 51}}},
    [PLANNER_US915] = {PLANNER_RATE_SF10, {{0}, {242, 125, 53, 11}}},
    [PLANNER_AU915] = {PLANNER_RATE_SF12 | PLANNER_RATE_SF10,
                       {{242, 242, 115, 51, 51, 51}, {242, 125, 53, 11}}},
    [PLANNER_AS923] = {PLANNER_RATE_SF12 | PLANNER_RATE_SF10 |
                           PLANNER_RATE_DUTY,
                       {{242, 242, 115, 115, 51, 51}, {242, 125, 53, 11}}},
    [PLANNER_ANY_REGION] = {PLANNER_RATE_SF12 | PLANNER_RATE_SF10 |
                                PLANNER_RATE_DUTY,
                            {{242, 242, 115, 51, 51, 51}, {242, 125, 53, 11}}}};

unsigned planner_region_rates(enum planner_region region) {
    return lorawan_regions[region].rates;
}

unsigned planner_region_payload(enum planner_region region, unsigned factor) {
    unsigned at = factor - PLANNER_SPREADING_MIN;
    unsigned plain = lorawan_regions[region].payloads[0][at];

    if (region == PLANNER_NO_REGION) {
        return UPLINK_FRAME_MAX;
    }
    return plain != 0 ? plain : lorawan_regions[region].payloads[1][at];
}

unsigned planner_region_factor(enum planner_region region, unsigned payload) {
    unsigned factor = PLANNER_SPREADING_MIN;
    unsigned tightest = UPLINK_FRAME_MAX;

    region = region != PLANNER_NO_REGION ? region : PLANNER_ANY_REGION;
    for (unsigned at = 0; at < FACTOR_COUNT; at++) {
        for (unsigned dwell = 0; dwell < 2; dwell++) {
            unsigned limit = lorawan_regions[region].payloads[dwell][at];

            if (payload <= limit && limit <= tightest) {
                tightest = limit;
                factor = PLANNER_SPREADING_MIN + at;
            }
        }
    }
    return factor;
}

/* A column with missing values needs one more integer to mark them. */
static size_t integer_size(const struct planner_rounding *column) {
    uint64_t largest = (uint64_t)column->range + (column->missing_count != 0);

    if (largest <= UINT8_MAX) {
        return 1;
    }
    return largest <= UINT16_MAX ? 2 : 4;
}

size_t planner_struct_size(const struct planner_rounding *columns,
                           size_t count) {
    size_t size = 0;

    for (size_t i = 0; i < count; i++) {
        size += integer_size(&columns[i]);
    }
    return size;
}

size_t planner_cayenne_size(const struct planner_rounding *columns,
                            size_t count) {
    return planner_struct_size(columns, count) + count * CAYENNE_HEADER_SIZE;
}

void planner_fixed_rows(size_t row_size,
                        const struct planner_firmware *firmware,
                        unsigned spreading_factor, struct planner_cost *cost,
                        struct planner_delivery *delivery) {
    size_t count = (firmware->payload - 1) / row_size;
    size_t size;

    count = count <= firmware->wait ? count : firmware->wait + 1;
    count = count != 0 ? count : 1;
    size = count * row_size + (count > 1);
    *cost = (struct planner_cost){0};
    if (size <= firmware->payload) {
        cost->bytes = (double)(size + PLANNER_OVERHEAD_SIZE) / (double)count;
        cost->frames = 1 / (double)count;
        cost->airtime_ms =
            planner_airtime_ms(size, spreading_factor) / (double)count;
    }
    delivery->max_delay = (double)(count - 1);
    delivery->mean_delay = delivery->max_delay / 2;
}

/* ---- planner replay ------------------------------------------------------ */

static const struct recorded_frame *
frames_of(const struct planner_replay *replay, size_t *count) {
    *count = replay->frames.count;
    return replay->frames.items;
}

static const int32_t *row_at(const struct planner_rows *rows, size_t index) {
    size_t cycle = rows->count > 1 ? 2 * rows->count - 2 : 1;

    index %= cycle;
    return &rows->values[(index < rows->count ? index : cycle - index) *
                         rows->width];
}

/* The time of row 0. A clock column's prior suits its own first value. */
static int64_t find_start_ns(const struct planner_replay *replay) {
    const struct uplink_schema *schema = replay->schema;
    size_t column = schema->clock_column;
    int64_t first_s = (int64_t)replay->rows->values[column] *
                      schema->columns[column].multiplier;

    return schema->has_clock && first_s > 0 &&
                   first_s < END_NS / SERIES_SECOND_NS
               ? first_s * SERIES_SECOND_NS
               : START_NS;
}

/* The rows are repeated, but a clock column runs on. */
static void add_row(const struct planner_replay *replay, size_t index,
                    struct planner_sender *sender) {
    const struct uplink_schema *schema = replay->schema;
    int32_t row[UPLINK_COLUMN_COUNT_MAX];

    memcpy(row, row_at(replay->rows, index), replay->rows->width * sizeof *row);
    if (schema->has_clock) {
        double time_ns = (double)find_start_ns(replay) +
                         (double)index * (double)schema->period_ns;

        row[schema->clock_column] = (int32_t)(uint32_t)llround(
            time_ns / 1e9 / schema->columns[schema->clock_column].multiplier);
    }
    planner_sender_add(sender, row);
}

/* ---- the sender --------------------------------------------------------- */

struct recording {
    struct planner_replay *replay;
    struct planner_sender *sender;
    size_t frame_count;
    size_t sent_count;
    size_t split_count;
    size_t tail_groups; /* after the counted frames */
    size_t end_row;     /* of the last data frame */
    size_t last_row;    /* after which a frame was last sent */
};

/* Counting ends after a whole group, once all rows have been sent. */
static void count_frame(struct recording *recording, bool ends_group) {
    struct planner_replay *replay = recording->replay;

    recording->frame_count++;
    recording->tail_groups += replay->frame_count != 0 && ends_group;
    if (replay->frame_count == 0 && ends_group &&
        recording->frame_count >= FRAME_COUNT_MIN &&
        recording->end_row >= replay->rows->count) {
        replay->frame_count = recording->frame_count;
        replay->row_count = recording->end_row;
        replay->sent_count = recording->sent_count;
        replay->split_count = recording->split_count;
    }
}

static int record_row(struct recording *recording, size_t row) {
    struct planner_replay *replay = recording->replay;
    struct recorded_frame frame = {.row = row};
    int result = QRES_OK;

    add_row(replay, row, recording->sender);
    while (result == QRES_OK && (frame.size = planner_sender_poll(
                                     recording->sender, frame.bytes)) != 0) {
        struct qres_cell bytes = {frame.bytes, frame.size};
        struct planner_progress progress =
            planner_sender_progress(recording->sender);
        size_t sent_count = progress.end_row -
                            (size_t)planner_sender_dropped(recording->sender);
        uint32_t hash;

        if (sent_count != recording->sent_count) {
            recording->split_count +=
                progress.has_pieces ? sent_count - recording->sent_count : 0;
            recording->end_row = progress.end_row;
            recording->sent_count = sent_count;
        }
        if (replay->frame_count == 0 &&
            row - recording->last_row > replay->longest_silence) {
            replay->longest_silence = row - recording->last_row;
        }
        recording->last_row = row;
        count_frame(recording, !progress.has_pieces &&
                                   !progress.has_open_group &&
                                   !uplink_is_schema_frame(bytes, &hash));
        result = ARRAY_PUSH(&replay->frames, frame);
    }
    return result;
}

static bool is_recorded(const struct recording *recording, size_t row) {
    const struct planner_replay *replay = recording->replay;
    size_t patience = 2 * replay->rows->count + UPLINK_ROW_COUNT_MAX;

    if (row > recording->last_row + patience) {
        return true; /* no row fits */
    }
    return recording->tail_groups >= TAIL_GROUPS;
}

int planner_replay_record(struct planner_replay *replay,
                          const struct uplink_schema *schema,
                          const struct planner_rows *rows,
                          const struct planner_firmware *firmware) {
    struct recording *recording = calloc(1, sizeof *recording);
    struct planner_sender *sender = planner_sender_create(schema, firmware);
    int result = recording != NULL && sender != NULL ? QRES_OK : QRES_E_MEMORY;

    *replay = (struct planner_replay){.schema = schema, .rows = rows};
    if (result == QRES_OK) {
        recording->replay = replay;
        recording->sender = sender;
    }
    for (size_t row = 0; result == QRES_OK && !is_recorded(recording, row);
         row++) {
        result = record_row(recording, row);
        replay->ring_needed = planner_sender_ring_needed(sender);
    }
    planner_sender_destroy(sender);
    free(recording);
    return result;
}

void planner_replay_free(struct planner_replay *replay) {
    ARRAY_FREE(&replay->frames);
}

struct planner_cost planner_replay_cost(const struct planner_replay *replay,
                                        unsigned spreading_factor) {
    size_t count;
    const struct recorded_frame *frames = frames_of(replay, &count);
    double sent_count = (double)replay->sent_count;
    struct planner_cost cost = {.frames =
                                    (double)replay->frame_count / sent_count};

    for (size_t i = 0; i < replay->frame_count; i++) {
        cost.bytes +=
            (double)(frames[i].size + PLANNER_OVERHEAD_SIZE) / sent_count;
        cost.airtime_ms +=
            planner_airtime_ms(frames[i].size, spreading_factor) / sent_count;
    }
    return cost;
}

double planner_replay_peak_duty(const struct planner_replay *replay,
                                unsigned spreading_factor) {
    const struct recorded_frame *frames = replay->frames.items;
    const struct recorded_frame *oldest = frames;
    double period_ms = (double)replay->schema->period_ns / 1e6;
    double window_ms = fmin(3600e3, (double)replay->row_count * period_ms);
    double sum_ms = 0;
    double peak_ms = 0;

    for (size_t i = 0; i < replay->frame_count; i++) {
        sum_ms += planner_airtime_ms(frames[i].size, spreading_factor);
        for (; (double)(frames[i].row - oldest->row) * period_ms >= window_ms;
             oldest++) {
            sum_ms -= planner_airtime_ms(oldest->size, spreading_factor);
        }
        peak_ms = fmax(peak_ms, sum_ms);
    }
    return peak_ms / window_ms;
}

int planner_replay_load(const struct uplink_schema *schema,
                        const struct planner_rows *rows,
                        const struct planner_firmware *firmware,
                        struct planner_load *load) {
    const struct planner_replay replay = {.schema = schema, .rows = rows};
    size_t count = rows->count > LOAD_ROWS_MIN ? rows->count : LOAD_ROWS_MIN;
    struct planner_firmware unpaused = *firmware;
    struct planner_sender *busy = planner_sender_create(schema, firmware);
    struct planner_sender *prompt;
    uint8_t frame[UPLINK_FRAME_MAX];
    double airtime_ms = 0;
    int result;

    unpaused.busy_factor = 0;
    prompt = planner_sender_create(schema, &unpaused);
    result = busy != NULL && prompt != NULL ? QRES_OK : QRES_E_MEMORY;
    for (size_t row = 0, size; row < count && result == QRES_OK; row++) {
        add_row(&replay, row, busy);
        add_row(&replay, row, prompt);
        while (planner_sender_poll(busy, frame) != 0) {
        }
        while ((size = planner_sender_poll(prompt, frame)) != 0) {
            airtime_ms += planner_airtime_ms(size, firmware->busy_factor);
        }
    }
    if (result == QRES_OK) {
        *load = (struct planner_load){
            firmware->busy_factor,
            airtime_ms * 1e6 / (double)schema->period_ns / (double)count,
            (double)planner_sender_overflow(busy) / (double)count};
    }
    planner_sender_destroy(busy);
    planner_sender_destroy(prompt);
    return result;
}

/* ---- the receiver ------------------------------------------------------- */

struct trial {
    const struct planner_replay *replay;
    struct planner_tally *tally;
    size_t row;        /* that was sampled last */
    bool *has_arrived; /* [replay->row_count] */
};

static bool has_value(const struct series_row *row,
                      const struct uplink_column *column, int32_t integer) {
    struct series_value expected = uplink_column_value(column, integer);
    struct series_value found = {.type = SERIES_NULL};
    struct qres_cell name = {(const uint8_t *)column->name,
                             strlen(column->name)};

    for (size_t i = 0; i < row->field_count; i++) {
        if (qres_cell_compare(row->fields[i].name, name) == 0) {
            found = row->fields[i].value;
        }
    }
    if (found.type != expected.type || found.type == SERIES_NULL) {
        return found.type == expected.type;
    }
    return found.type == SERIES_FLOAT ? found.real == expected.real
                                      : found.integer == expected.integer;
}

static int check_row(void *context, const struct series_row *row,
                     struct fault *fault) {
    struct trial *trial = context;
    const struct uplink_schema *schema = trial->replay->schema;
    struct planner_tally *tally = trial->tally;
    int64_t since_ns =
        row->time_ns - find_start_ns(trial->replay) + schema->period_ns / 2;
    uint64_t index = (uint64_t)(since_ns / schema->period_ns);
    bool is_right = since_ns >= 0 && index <= trial->row;

    (void)fault;
    for (size_t i = 0; i < schema->column_count && is_right; i++) {
        is_right = uplink_is_clock(schema, i) ||
                   has_value(row, &schema->columns[i],
                             row_at(trial->replay->rows, (size_t)index)[i]);
    }
    if (is_right && index >= trial->replay->row_count) {
        return QRES_OK;
    }
    if (!is_right || trial->has_arrived[index]) {
        tally->wrong_rows++;
        return QRES_OK;
    }
    trial->has_arrived[index] = true;
    tally->delivered_rows++;
    tally->delay_sum += trial->row - index;
    if (trial->row - index > tally->delay_max) {
        tally->delay_max = trial->row - index;
    }
    return QRES_OK;
}

static void ignore_frame(void *context, const struct uplink_frame *frame,
                         const char *reason) {
    (void)context;
    (void)frame;
    (void)reason;
}

static int run_trial(struct trial *trial, struct uplink_receiver *receiver,
                     struct planner_link *link, struct fault *fault) {
    const struct uplink_schema *schema = trial->replay->schema;
    const char *text = schema->text;
    int64_t start_ns = find_start_ns(trial->replay);
    size_t count;
    const struct recorded_frame *frames = frames_of(trial->replay, &count);
    int result = uplink_receiver_configure(receiver, &text, 1, 0, fault);

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct uplink_frame frame = {
            .device = {(const uint8_t *)"d", 1},
            .bytes = {frames[i].bytes, frames[i].size}};

        if (frames[i].row >
            (uint64_t)((END_NS - start_ns) / schema->period_ns)) {
            return fault_set(fault, QRES_E_ARG,
                             "the simulation would last for centuries; use a "
                             "shorter --period or --wait");
        }
        if (planner_link_loses(link)) {
            continue;
        }
        trial->row = frames[i].row;
        frame.time_ns = start_ns + (int64_t)trial->row * schema->period_ns;
        result = uplink_receiver_put(receiver, &frame);
        /* The wait of a boot's first frame is no part of the usual delay. */
        if (result == QRES_OK) {
            result = uplink_receiver_end(receiver, fault);
        }
    }
    return result;
}

int planner_replay_deliver(const struct planner_replay *replay,
                           struct planner_link *link,
                           struct planner_tally *tally, struct fault *fault) {
    struct trial trial = {.replay = replay,
                          .tally = tally,
                          .has_arrived =
                              calloc(replay->row_count + 1, sizeof(bool))};
    const struct uplink_receiver_config config = {
        .put_row = check_row, .discard = ignore_frame, .context = &trial};
    struct uplink_receiver *receiver = uplink_receiver_create(&config);
    int result = QRES_E_MEMORY;

    if (receiver != NULL && trial.has_arrived != NULL) {
        tally->rows += replay->row_count;
        result = run_trial(&trial, receiver, link, fault);
    }
    uplink_receiver_destroy(receiver);
    free(trial.has_arrived);
    return fault_code(fault, result);
}
