/*
 * uplink_timestamps.c: gives new rows their timestamps and passes them on.
 *
 * Module: protocol/frames. Spec: spec/uplink.md 7.4.
 */
#include <math.h>
#include <string.h>

#include "uplink_arrival.h"

#define WINDOW_FRAMES 48 /* that are remembered, besides those of one parity */
#define STEP_NS       1000 /* between rows that arrive faster than real time */
#define RESERVED_MAX  1000000 /* missing rows for which time is left */
#define CLOCK_STEP_NS 3600e9  /* beyond the time by which a link reorders */

/* The timestamps of a frame's rows. */
struct spacing {
    int64_t last_ns;
    int64_t step_ns;
    int64_t offset_ns;
};

static int64_t shifted(int64_t time_ns, double by_ns) {
    int64_t shift = llround(fmax(-1e18, fmin(1e18, by_ns)));

    return time_ns + shift < 0                    ? 0
           : time_ns + shift > UPLINK_TIME_MAX_NS ? UPLINK_TIME_MAX_NS
                                                  : time_ns + shift;
}

static double rows_apart(const struct uplink_entry *earlier,
                         const struct uplink_entry *later) {
    return (double)(uplink_end_row(later) - uplink_end_row(earlier));
}

/* ---- estimates for the last row of each frame --------------------------- */

static int64_t estimate_from_past(const struct uplink_boot *boot,
                                  size_t index) {
    const struct uplink_entry *entry = boot->entries[index];
    const struct uplink_entry *earlier = boot->entries[index - (index != 0)];
    int64_t sampled_ns =
        shifted(entry->arrival_ns, -boot->period_ns * entry->age);
    int64_t predicted_ns =
        shifted(earlier->last_ns, boot->period_ns * rows_apart(earlier, entry));
    bool is_backlog =
        uplink_is_burst(boot->schema, earlier, entry) ||
        (index + 1 != boot->count &&
         uplink_is_timed(boot->entries[index + 1]) &&
         uplink_is_burst(boot->schema, entry, boot->entries[index + 1]));

    return index != 0 && predicted_ns < sampled_ns &&
                   (!uplink_is_timed(entry) ||
                    (is_backlog && uplink_is_timed(earlier)))
               ? predicted_ns
               : sampled_ns;
}

/* Whether its arrival agrees with that of the frame before it. */
static bool is_punctual(const struct uplink_boot *boot, size_t index) {
    const struct uplink_entry *entry = boot->entries[index];
    const struct uplink_entry *earlier = boot->entries[index - (index != 0)];
    double rows = rows_apart(earlier, entry);

    return uplink_is_timed(entry) &&
           !uplink_is_burst(boot->schema, earlier, entry) &&
           (double)(entry->last_ns - earlier->last_ns) <=
               rows * boot->period_ns + uplink_boot_tolerance(boot, rows);
}

/*
 * Delay only makes a frame later, so a later frame bounds the earlier ones.
 * Punctual frames stay, or one wrong time would move all rows before it.
 */
static void bound_by_future(const struct uplink_boot *boot, size_t index,
                            const struct uplink_entry *later) {
    struct uplink_entry *entry = boot->entries[index];
    bool is_same_boot = later->boot == entry->boot;
    double rows = is_same_boot ? rows_apart(entry, later)
                               : (double)later->gap + later->count;
    double excess_ns =
        (double)(entry->last_ns - later->last_ns) + rows * boot->period_ns;

    if (is_punctual(boot, index) && uplink_is_timed(later) &&
        !uplink_is_burst(boot->schema, entry, later)) {
        return;
    }
    if (excess_ns > uplink_boot_tolerance(boot, rows) ||
        excess_ns > rows * boot->period_ns / 2 ||
        (!uplink_is_timed(entry) && excess_ns > 0)) {
        entry->last_ns = shifted(entry->last_ns, -excess_ns);
    }
}

static void estimate(const struct uplink_receiver *receiver,
                     const struct uplink_list *placed) {
    for (size_t end = placed->count; end != 0;) {
        struct uplink_boot boot = uplink_boot_at(receiver, placed, end - 1);

        for (size_t i = 0; i < boot.count; i++) {
            if (!uplink_has(boot.entries[i], UPLINK_STORED)) {
                boot.entries[i]->last_ns = estimate_from_past(&boot, i);
            }
        }
        for (; end != boot.begin; end--) {
            if (end != placed->count &&
                !uplink_has(placed->items[end - 1], UPLINK_STORED)) {
                bound_by_future(&boot, end - 1 - boot.begin,
                                placed->items[end]);
            }
        }
    }
}

/* ---- timestamps between those of the stored neighbours ------------------ */

static int64_t reserved_rows(const struct uplink_entry *entry) {
    return entry->gap < RESERVED_MAX ? entry->gap : RESERVED_MAX;
}

/* The time of the next stored row, and the number of rows up to it. */
static int64_t find_upper_bound(const struct uplink_list *placed, size_t index,
                                int64_t *rows) {
    *rows = 1;
    for (size_t i = index + 1; i < placed->count; i++) {
        *rows += reserved_rows(placed->items[i]);
        if (uplink_has(placed->items[i], UPLINK_STORED)) {
            return placed->items[i]->first_ns;
        }
        *rows += placed->items[i]->count;
    }
    return INT64_MAX / 8 * 7;
}

/* Keeps the order of the rows. Returns false if no time is left for them. */
static bool find_spacing(const struct uplink_device *device,
                         const struct uplink_boot *boot, size_t index,
                         struct spacing *spacing) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    const struct uplink_entry *entry = placed->items[index];
    int64_t lower_ns = index != 0 ? placed->items[index - 1]->last_ns : -1;
    int64_t rows = reserved_rows(entry) + entry->count;
    int64_t later_rows;
    int64_t upper_ns = find_upper_bound(placed, index, &later_rows);
    int64_t least_ns;
    double step_ns;

    *spacing = (struct spacing){.last_ns = entry->last_ns};
    if ((double)(lower_ns - entry->arrival_ns) >
        CLOCK_STEP_NS +
            UPLINK_DELAY_FRAMES_MAX * entry->count * boot->period_ns) {
        lower_ns = -1;
    }
    if (upper_ns - lower_ns < rows + later_rows) {
        rows = entry->count;
        later_rows = 1;
    }
    least_ns = (upper_ns - lower_ns) / (rows + later_rows);
    least_ns = least_ns < STEP_NS ? least_ns : STEP_NS;
    if (spacing->last_ns > upper_ns - later_rows * least_ns) {
        spacing->last_ns = upper_ns - later_rows * least_ns;
    }
    if (spacing->last_ns < lower_ns + rows * least_ns) {
        spacing->last_ns = lower_ns + rows * least_ns;
    }
    /* The rows before a boot's first frame may belong to what precedes it. */
    step_ns =
        (double)(spacing->last_ns - lower_ns) /
        (double)(index == boot->begin && rows > entry->count ? entry->count + 1
                                                             : rows);
    spacing->step_ns =
        step_ns <= boot->period_ns *
                       (1 + (index != boot->begin) * UPLINK_CLOCK_ERROR)
            ? (spacing->last_ns - lower_ns) / rows
            : llround(boot->period_ns);
    /* After the clock was set back, equal timestamps would merge two rows. */
    spacing->offset_ns = device->latest_ns != 0 &&
                         upper_ns > UPLINK_TIME_MAX_NS &&
                         lower_ns < device->latest_ns;
    return least_ns > 0;
}

/* Drops the digits that the estimate cannot support. */
static int64_t row_time(const struct spacing *spacing, size_t rows_after) {
    int64_t time_ns = spacing->last_ns - (int64_t)rows_after * spacing->step_ns;
    int64_t unit_ns = SERIES_SECOND_NS;

    while (unit_ns != 1 && spacing->step_ns < 10 * unit_ns) {
        unit_ns /= 1000;
    }
    return time_ns - time_ns % unit_ns + spacing->offset_ns;
}

/* ---- rows --------------------------------------------------------------- */

static int put_row(struct uplink_receiver *receiver,
                   const struct uplink_device *device,
                   const struct uplink_schema *schema, const int32_t *values,
                   int64_t time_ns, struct fault *fault) {
    static const struct qres_cell tag = {(const uint8_t *)"device", 6};
    struct series_builder *builder = &receiver->builder;
    struct series_row row = {.time_ns = time_ns, .has_own_time = true};

    series_builder_reset(builder);
    series_builder_tag(builder, tag, device->stats.device);
    for (size_t i = 0; i < schema->column_count; i++) {
        const struct uplink_column *column = &schema->columns[i];
        struct qres_cell name = {(const uint8_t *)column->name,
                                 strlen(column->name)};

        series_builder_field(builder, name,
                             uplink_column_value(column, values[i]));
    }
    return series_builder_finish(builder, &row, fault) != QRES_OK
               ? fault->result
               : receiver->config.put_row(receiver->config.context, &row,
                                          fault);
}

/* Offers every row, and returns the first error. */
static int put_rows(struct uplink_receiver *receiver,
                    struct uplink_device *device, struct uplink_entry *entry,
                    const struct spacing *spacing, struct fault *fault) {
    const struct uplink_schema *schema = receiver->schemas[entry->bytes[0]];
    const struct uplink_rows *rows = &receiver->rows;
    int result = uplink_decode(schema, uplink_bytes(entry), &receiver->rows);

    QRES_ASSERT(result == QRES_OK && rows->count == entry->count);
    entry->flags |= UPLINK_STORED;
    entry->first_ns = row_time(spacing, entry->count - 1u);
    entry->last_ns = row_time(spacing, 0);
    if (entry->last_ns > device->latest_ns) {
        device->latest_ns = entry->last_ns;
    }
    if (uplink_has(entry, UPLINK_REPAIRED)) {
        device->stats.repaired_rows += entry->count;
    } else {
        device->stats.received_rows += entry->count;
    }
    for (size_t i = 0; i < entry->count; i++) {
        struct fault own = {0};
        int code = put_row(receiver, device, schema,
                           rows->values + i * schema->column_count,
                           row_time(spacing, entry->count - 1 - i), &own);

        if (code != QRES_OK && result == QRES_OK) {
            result = code;
            *fault = fault->result == QRES_OK ? own : *fault;
        }
    }
    return result;
}

static void give_up(const struct uplink_receiver *receiver,
                    struct uplink_device *device, size_t index) {
    struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    struct uplink_entry *entry = uplink_list_take(placed, index);

    if (index != placed->count && placed->items[index]->boot == entry->boot) {
        placed->items[index]->gap += entry->gap + entry->count;
    }
    uplink_device_discard(receiver, device, entry,
                          "the stored rows before and after it leave no time "
                          "for its rows");
}

static void forget_old_frames(const struct uplink_receiver *receiver,
                              struct uplink_device *device) {
    struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    size_t kept = WINDOW_FRAMES;
    const struct uplink_schema *schema;
    size_t count;

    if (placed->count <= kept) {
        return;
    }
    schema = receiver->schemas[placed->items[placed->count - 1]->bytes[0]];
    kept += schema != NULL ? UPLINK_SUM_COUNT * (size_t)schema->group : 0;
    count = placed->count > kept ? placed->count - kept : 0;
    for (size_t i = 0; i < count; i++) {
        device->stats.lost_rows += placed->items[i]->gap;
        device->has_forgotten = true;
    }
    if (count != 0 &&
        placed->items[count - 1]->boot == placed->items[count]->boot) {
        placed->items[count]->flags |= UPLINK_TRIMMED;
    }
    uplink_list_delete(placed, 0, count);
}

int uplink_store(struct uplink_receiver *receiver, struct uplink_device *device,
                 struct fault *fault) {
    const struct uplink_list *placed = &device->lists[UPLINK_PLACED];
    struct uplink_boot boot = {0};
    int result = QRES_OK;

    estimate(receiver, placed);
    for (size_t i = 0; i < placed->count;) {
        struct spacing spacing;
        int code;

        if (uplink_has(placed->items[i], UPLINK_STORED)) {
            i++;
            continue;
        }
        if (i >= boot.begin + boot.count) {
            boot = uplink_boot_at(receiver, placed, i);
        }
        if (!find_spacing(device, &boot, i, &spacing)) {
            give_up(receiver, device, i);
            boot = (struct uplink_boot){0};
            continue;
        }
        code = put_rows(receiver, device, placed->items[i], &spacing, fault);
        result = result != QRES_OK ? result : code;
    }
    device->has_new_rows = false;
    forget_old_frames(receiver, device);
    return result;
}
