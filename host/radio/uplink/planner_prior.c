/*
 * planner_prior.c: fits the priors of a schema to sample rows.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.1 and 3.3.
 *
 * Starting from a robust estimate, each number is varied while the real sender
 * writes fewer bytes. Columns are independent, so each is encoded alone, in the
 * row ranges that the frames of the whole schema have.
 */
#include "radio_uplink_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define SAMPLE_ROWS   8192
#define BLOCK_ROWS    256 /* consecutive rows in the sample of a longer table */
#define MOVE_MAX      8   /* in one direction with one step size */
#define TERM_GAIN_MIN 4   /* bytes that a weight must save, to exclude chance */
#define TERM_SHARE    2000 /* and one in so many of the column's bytes */

struct prior_fit {
    struct planner_rows rows;
    struct uplink_schema part; /* one column, after its `other` */
    struct planner_sender *part_sender;
    struct uplink_rows decoded;
    bool ends_frame[SAMPLE_ROWS];
    size_t column;
    struct planner_estimate estimates[UPLINK_COLUMN_COUNT_MAX];
    struct uplink_prior prior; /* of `column`: the best so far */
    size_t size;               /* with `prior` */
    size_t noise;     /* of a size, because each frame is rounded to bytes */
    int32_t values[]; /* of `rows` */
};

static void take_sample(const struct planner_rows *rows,
                        struct prior_fit *fit) {
    size_t gap =
        (rows->count - fit->rows.count) / (SAMPLE_ROWS / BLOCK_ROWS - 1);

    for (size_t i = 0; i < fit->rows.count; i++) {
        memcpy(&fit->values[i * rows->width],
               &rows->values[(i + i / BLOCK_ROWS * gap) * rows->width],
               rows->width * sizeof *rows->values);
    }
}

/*
 * Frames are shorter where the signal is active, which favours larger scales.
 */
static int find_frames(struct prior_fit *fit,
                       const struct uplink_schema *schema,
                       const struct planner_firmware *firmware) {
    struct planner_sender *sender = planner_sender_create(schema, firmware);
    uint8_t bytes[UPLINK_FRAME_MAX];
    struct qres_cell frame = {bytes, 0};

    if (sender == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t row = 0; row < fit->rows.count; row++) {
        uint64_t dropped = planner_sender_dropped(sender);

        planner_sender_add(sender, &fit->values[row * fit->rows.width]);
        while ((frame.size = planner_sender_poll(sender, bytes)) != 0) {
            if (!uplink_is_parity(schema, frame) &&
                uplink_decode(schema, frame, &fit->decoded) == QRES_OK) {
                fit->ends_frame[row - fit->decoded.age] = true;
            }
        }
        fit->ends_frame[row] |= planner_sender_dropped(sender) != dropped;
    }
    fit->ends_frame[fit->rows.count - 1] = true;
    planner_sender_destroy(sender);
    return QRES_OK;
}

/*
 * Moves half of the frames up or down. That changes only their first residuals,
 * so `reach` is chosen for values beyond the range of the sample.
 */
static int32_t add_drift(int32_t value, int32_t drift, size_t frame) {
    static const int directions[] = {0, 1, 0, -1};
    int64_t moved = value + (int64_t)drift * directions[frame % 4];

    return value == UPLINK_MISSING || llabs(moved) > INT32_MAX ? value
                                                               : (int32_t)moved;
}

static void describe_part(struct prior_fit *fit,
                          const struct uplink_prior *prior, bool has_other) {
    struct uplink_schema *part = &fit->part;
    struct fault ignored = {0};
    int result;

    part->period_ns = SERIES_SECOND_NS;
    part->column_count = has_other ? 2 : 1;
    part->columns[0] =
        (struct uplink_column){"a", 1, 1, fit->estimates[prior->other].prior};
    part->columns[0].prior.other_weight = 0;
    part->columns[has_other] = (struct uplink_column){"b", 1, 1, *prior};
    part->columns[has_other].prior.other = 0;
    result = planner_schema_write(part, &ignored);
    QRES_ASSERT(result == QRES_OK);
    (void)result;
}

/* Sizes are comparable because the other column is always encoded alike. */
static size_t encode_column(struct prior_fit *fit,
                            const struct uplink_prior *prior) {
    const struct planner_estimate *estimate = &fit->estimates[fit->column];
    bool has_other = estimate->prior.other_weight != 0;
    uint8_t bytes[UPLINK_FRAME_MAX];
    size_t frame_count = 0;
    size_t total = 0;
    size_t size;

    describe_part(fit, prior, has_other);
    planner_sender_reboot(fit->part_sender);
    for (size_t i = 0; i < fit->rows.count; i++) {
        const int32_t *row = &fit->values[i * fit->rows.width];
        const int32_t pair[] = {
            row[prior->other],
            add_drift(row[fit->column], estimate->drift, frame_count)};

        planner_sender_add(fit->part_sender, has_other ? pair : pair + 1);
        if (fit->ends_frame[i]) {
            planner_sender_hurry(fit->part_sender);
            while ((size = planner_sender_poll(fit->part_sender, bytes)) != 0) {
                total += size;
            }
            frame_count++;
        }
    }
    fit->noise = (size_t)sqrt((double)frame_count / 6);
    return total;
}

/*
 * Keeps `value` in `number`, a member of fit->prior, if the size is below
 * `limit`.
 */
static bool try_value(struct prior_fit *fit, int32_t *number, int32_t value,
                      size_t limit) {
    int32_t before = *number;
    size_t size;

    *number = value;
    size = encode_column(fit, &fit->prior);
    if (size >= limit) {
        *number = before;
        return false;
    }
    fit->size = size;
    return true;
}

/* The size is not smooth in a scale, so all nearby values are tried. */
static void refine_scale(struct prior_fit *fit, int32_t *scale) {
    int32_t start = *scale;

    for (int32_t value = start - 3; value <= start + 5; value++) {
        if (value >= 0 && value <= UPLINK_SCALE_MAX && value != start) {
            (void)try_value(fit, scale, value, fit->size);
        }
    }
}

static bool move_weight(struct prior_fit *fit, int32_t *weight, int32_t step) {
    unsigned count = 0;

    while (count < MOVE_MAX && abs(*weight + step) <= PLANNER_WEIGHT_MAX &&
           try_value(fit, weight, *weight + step, fit->size - fit->noise)) {
        count++;
    }
    return count != 0;
}

static void refine_weight(struct prior_fit *fit, int32_t *weight,
                          int32_t step) {
    for (unsigned i = 0; i < 3 && step != 0; i++, step /= 2) {
        if (!move_weight(fit, weight, step)) {
            (void)move_weight(fit, weight, -step);
        }
    }
}

/* A weight that saves little would only lengthen the text. */
static void prune_weight(struct prior_fit *fit, int32_t *weight) {
    if (*weight != 0) {
        (void)try_value(fit, weight, 0,
                        fit->size + TERM_GAIN_MIN + fit->size / TERM_SHARE);
    }
}

static struct uplink_prior refine_column(struct prior_fit *fit, size_t column) {
    struct uplink_prior *prior = &fit->prior;

    fit->column = column;
    *prior = fit->estimates[column].prior;
    fit->size = encode_column(fit, prior);
    refine_scale(fit, &prior->reach);
    refine_scale(fit, &prior->scale);
    refine_weight(fit, &prior->weights[0], UPLINK_WEIGHT_ONE / 8);
    refine_weight(fit, &prior->weights[1], UPLINK_WEIGHT_ONE / 8);
    if (prior->other_weight != 0) {
        refine_weight(fit, &prior->other_weight,
                      abs(prior->other_weight) / 8 + 1);
    }
    prune_weight(fit, &prior->other_weight);
    prune_weight(fit, &prior->weights[1]);
    prune_weight(fit, &prior->weights[0]);
    refine_scale(fit, &prior->reach);
    refine_scale(fit, &prior->scale);
    return *prior;
}

static int fit_columns(struct prior_fit *fit, struct uplink_schema *schema,
                       const struct planner_firmware *firmware,
                       struct fault *fault) {
    int result = QRES_OK;

    for (size_t i = 0; i < schema->column_count && result == QRES_OK; i++) {
        result = planner_estimate_column(&fit->rows, i, fit->estimates);
        schema->columns[i].prior = fit->estimates[i].prior;
    }
    if (result == QRES_OK) {
        result = planner_schema_write(schema, fault);
    }
    if (result == QRES_OK) {
        result = find_frames(fit, schema, firmware);
    }
    for (size_t i = 0; i < schema->column_count && result == QRES_OK; i++) {
        schema->columns[i].prior = refine_column(fit, i);
    }
    return result == QRES_OK ? planner_schema_write(schema, fault) : result;
}

int planner_prior_fit(struct uplink_schema *schema,
                      const struct planner_rows *rows,
                      const struct planner_firmware *firmware,
                      struct fault *fault) {
    const struct planner_firmware roomy = {.payload = UPLINK_FRAME_MAX};
    size_t count = rows->count < SAMPLE_ROWS ? rows->count : SAMPLE_ROWS;
    struct prior_fit *fit =
        calloc(1, sizeof *fit + count * rows->width * sizeof *fit->values);
    int result = QRES_E_MEMORY;

    QRES_ASSERT(count != 0 && rows->width == schema->column_count);
    if (fit != NULL) {
        fit->rows = (struct planner_rows){fit->values, count, rows->width};
        take_sample(rows, fit);
        fit->part_sender = planner_sender_create(&fit->part, &roomy);
        if (fit->part_sender != NULL) {
            result = fit_columns(fit, schema, firmware, fault);
        }
        planner_sender_destroy(fit->part_sender);
    }
    free(fit);
    return fault_code(fault, result);
}
