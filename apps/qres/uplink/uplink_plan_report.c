/*
 * uplink_plan_report.c: prints the result of `qres uplink plan`.
 *
 * Program: qres.
 */
#include "uplink_plan_report.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "uplink_arguments.h"

#define LINE_WIDTH    79
#define DAY_S         86400
#define DURATION_SIZE 24
#define RANGE_SIZE    48
#define ROOM_MIN      8 /* of QRES_UPLINK_ROOM */

#define BUSY_FRAMES     0.9 /* per row */
#define HOLD_HEARTBEATS 4.5 /* three may be lost, and the clock slow */
#define SHORT_WAIT      64  /* from here on, a hold gains little */

/* A dead sensor is reported within these (spec/uplink.md 7.8). */
#define DEAD_SILENCES 3
#define DEAD_MIN_S    90

static const struct {
    const char *key;
    const char *title;
} formats[PLANNER_FORMAT_COUNT] = {
    [PLANNER_UPLINK_PARITY] = {"uplink_parity", "Uplink, parity"},
    [PLANNER_UPLINK] = {"uplink", "Uplink, no parity"},
    [PLANNER_STRUCT_BATCH] = {"struct_batch", "Struct, batched"},
    [PLANNER_STRUCT_ROW] = {"struct_row", "Struct, one row"},
    [PLANNER_CAYENNE_BATCH] = {"cayenne_batch", "CayenneLPP, batched"},
    [PLANNER_CAYENNE_ROW] = {"cayenne_row", "CayenneLPP, one row"}};

/* The values that the firmware has to define, or their defaults. */
struct sender_limits {
    unsigned columns;
    unsigned ring;
    unsigned room;
};

static unsigned at_least(unsigned value, unsigned least) {
    return value > least ? value : least;
}

static struct sender_limits find_limits(const struct plan_report *report) {
    const struct planner_firmware *firmware = &report->request->firmware;
    unsigned count = (unsigned)report->plan->schema.column_count;

    /* The header requires a ring that suits QRES_UPLINK_COLUMNS. */
    return (struct sender_limits){
        .columns = firmware->ring != 0
                       ? count
                       : at_least(count, PLANNER_DEFAULT_COLUMNS),
        .ring = report->plan->ring,
        .room = at_least(firmware->payload, ROOM_MIN)};
}

static double period_s(const struct plan_report *report) {
    return (double)report->plan->schema.period_ns / 1e9;
}

static double heartbeat_s(const struct plan_report *report) {
    return (report->plan->firmware.wait + 1) * period_s(report);
}

static double hold_minutes(const struct plan_report *report) {
    return ceil(HOLD_HEARTBEATS * heartbeat_s(report) / 60);
}

/* Unless the schema states the silence, qresd needs a setting to benefit. */
static bool has_short_heartbeat(const struct plan_report *report) {
    return report->plan->schema.silence_ns == 0 &&
           report->plan->firmware.has_bounds &&
           report->plan->firmware.wait < SHORT_WAIT;
}

static struct planner_firmware built_firmware(const struct planner_plan *plan) {
    struct planner_firmware firmware = plan->firmware;

    firmware.ring = plan->ring;
    return firmware;
}

/* The longest silence for any values, if the firmware had this wait. */
static double silence_ns(const struct planner_plan *plan, unsigned wait) {
    struct planner_firmware firmware = built_firmware(plan);

    firmware.wait = wait;
    firmware.wait = planner_effective_wait(&plan->schema, &firmware);
    return planner_silence_ns(&plan->schema, &firmware);
}

static double dead_s(double stated_ns) {
    return fmax(DEAD_SILENCES * stated_ns / 1e9, DEAD_MIN_S);
}

static double daily_airtime_s(const struct plan_report *report,
                              const struct planner_outcome *outcome) {
    return outcome->cost.airtime_ms / 1000 * DAY_S / period_s(report) *
           (1 - outcome->dropped_share);
}

static double step_of(const struct uplink_column *column) {
    return (double)column->multiplier / column->divisor;
}

/* In the units of the column. */
static double value_of(const struct uplink_column *column, double integer) {
    return integer * column->multiplier / column->divisor;
}

static size_t first_format(const struct plan_report *report) {
    return report->plan->schema.group != 0 ? PLANNER_UPLINK_PARITY
                                           : PLANNER_UPLINK;
}

/* ---- text --------------------------------------------------------------- */

static void print_paragraph(const char *format, ...) PRINTF_LIKE(1, 2);
static void print_paragraph(const char *format, ...) {
    char text[1024];
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    for (const char *at = text; *at != '\0'; at += *at == ' ') {
        size_t size = strlen(at);

        if (size > LINE_WIDTH) {
            for (size = LINE_WIDTH; size != 0 && at[size] != ' '; size--) {
            }
            size = size != 0 ? size : strcspn(at, " ");
        }
        print_visible("%.*s\n", (int)size, at);
        at += size;
    }
}

static const char *format_duration(double seconds, char out[DURATION_SIZE]) {
    static const struct {
        const char *name;
        double seconds;
    } units[] = {
        {"d", DAY_S}, {"h", 3600}, {"min", 60}, {"s", 1}, {"ms", 1e-3}};

    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        double value = seconds / units[i].seconds;

        if (value >= 1.5 || (seconds > 0 && units[i].seconds < 1)) {
            (void)snprintf(out, DURATION_SIZE, "%.*f %s", value < 9.95, value,
                           units[i].name);
            return out;
        }
    }
    return "0";
}

static void print_bounds_usage(const struct planner_plan *plan) {
    (void)printf("  const uint32_t bounds[] = {");
    for (size_t i = 0; i < plan->schema.column_count; i++) {
        const char *comma = i != 0 ? ", " : "";

        if (plan->firmware.bounds[i] == PLANNER_UNBOUNDED) {
            (void)printf("%sQRES_UNBOUNDED", comma);
        } else {
            (void)printf("%s%u", comma, (unsigned)plan->firmware.bounds[i]);
        }
    }
    (void)printf("};\n\nAfter each row, until the size is 0:\n"
                 "  size = qres_uplink_poll(qres_uplink_hurry_beyond(&up, "
                 "bounds), packet, room);\n");
}

static void print_usage(const struct plan_report *report) {
    const char *text = report->plan->schema.text;
    struct sender_limits limits = find_limits(report);

    (void)printf("In the sketch:\n");
    if (limits.columns != PLANNER_DEFAULT_COLUMNS) {
        (void)printf("  #define QRES_UPLINK_COLUMNS %u\n", limits.columns);
    }
    if (limits.ring != PLANNER_DEFAULT_RING) {
        (void)printf("  #define QRES_UPLINK_RING %u\n", limits.ring);
    }
    if (limits.room != PLANNER_DEFAULT_ROOM) {
        (void)printf("  #define QRES_UPLINK_ROOM %u\n", limits.room);
    }
    (void)printf("  #include <qres_uplink.h>\n"
                 "  qres_uplink up = QRES_UPLINK(\"%s\", %u);\n",
                 text, report->plan->firmware.wait);
    if (report->plan->firmware.has_bounds) {
        print_bounds_usage(report->plan);
    }
    (void)printf(
        "\nOptions of qresd, after a source such as --udp sensors=5150:\n"
        "  --uplinks sensors --schema '%s'",
        text);
    if (has_short_heartbeat(report)) {
        (void)printf(" \\\n  --series 'sensors:* hold=%.0fm'",
                     hold_minutes(report));
    }
    (void)printf("\n\n");
}

static void print_column(const struct uplink_column *column,
                         const struct planner_rounding *rounding, int width) {
    char factor[32] = "value";
    size_t size = strlen(factor);

    if (column->divisor != 1) {
        size += (size_t)snprintf(factor + size, sizeof factor - size, " * %u",
                                 (unsigned)column->divisor);
    }
    if (column->multiplier != 1) {
        (void)snprintf(factor + size, sizeof factor - size, " / %u",
                       (unsigned)column->multiplier);
    }
    (void)printf("%-*.*s  %-18s %7zu  ", width, width, column->name, factor,
                 rounding->missing_count);
    if (rounding->rounded_count == 0) {
        (void)printf("none\n");
    } else {
        (void)printf("%zu, by up to %.2g\n", rounding->rounded_count,
                     rounding->max_error);
    }
}

static int find_name_width(const struct uplink_schema *schema) {
    unsigned width = sizeof "Column" - 1;

    for (size_t i = 0; i < schema->column_count; i++) {
        width = at_least((unsigned)strlen(schema->columns[i].name), width);
    }
    return width < 24 ? (int)width : 24;
}

static void print_columns(const struct plan_report *report) {
    const struct uplink_schema *schema = &report->plan->schema;
    int width = find_name_width(schema);

    (void)printf("%-*s  %-18s %7s  %s\n", width, "Column", "Integer to add",
                 "Missing", "Values rounded");
    for (size_t i = 0; i < schema->column_count; i++) {
        print_column(&schema->columns[i], &report->plan->roundings[i], width);
    }
    (void)printf("\n");
}

static const char *format_range(const struct uplink_column *column, double low,
                                double high, char out[RANGE_SIZE]) {
    if (low <= -INT32_MAX && high >= INT32_MAX) {
        return "any value";
    }
    (void)snprintf(out, RANGE_SIZE, "%.10g to %.10g", value_of(column, low),
                   value_of(column, high));
    return isnan(low) ? "none" : out;
}

static void print_fit(const struct planner_plan *plan,
                      const struct planner_fit *fit) {
    const char *rate =
        fit->payload < plan->firmware.payload ? ", the slowest data rate" : "";
    int width = find_name_width(&plan->schema);
    char ranges[3][RANGE_SIZE];
    size_t full_count = 0;

    if (fit->has_any_row || fit->margin == 0) {
        print_paragraph("%s one packet of %u bytes%s.",
                        fit->has_any_row ? "Every possible row fits"
                                         : "No row is sure to fit",
                        fit->payload, rate);
        return;
    }
    while (full_count < plan->schema.column_count &&
           fit->together[full_count].low == -INT32_MAX &&
           fit->together[full_count].high == INT32_MAX) {
        full_count++;
    }
    if (full_count == plan->schema.column_count) {
        print_paragraph(
            "Any values fit one packet of %u bytes%s. Only an extreme row that "
            "has waited for a busy radio may be split.",
            fit->payload, rate);
        return;
    }
    print_paragraph("Values that fit one packet of %u bytes%s:", fit->payload,
                    rate);
    (void)printf("%-*s  %-19s  %-23s  %s\n", width, "Column", "In the sample",
                 "All columns at once", "This column alone");
    for (size_t i = 0; i < plan->schema.column_count; i++) {
        const struct uplink_column *column = &plan->schema.columns[i];
        const struct planner_rounding *sample = &plan->roundings[i];

        (void)printf("%-*.*s  %-19s  %-23s  %s\n", width, width, column->name,
                     format_range(column, sample->lowest,
                                  sample->lowest + sample->range, ranges[0]),
                     format_range(column, fit->together[i].low,
                                  fit->together[i].high, ranges[1]),
                     format_range(column, fit->alone[i].low, fit->alone[i].high,
                                  ranges[2]));
    }
    print_paragraph("Larger rows, and rare ones near these limits, are sent in "
                    "several packets.");
}

static void print_limits(const struct planner_plan *plan) {
    const struct planner_outcome *outcome = planner_plan_outcome(plan);
    double stated_ns = (double)plan->schema.silence_ns;
    unsigned shorter = (unsigned)outcome->longest_silence;
    char durations[2][DURATION_SIZE];

    (void)printf("\n");
    if (plan->slow_fit.payload != plan->fit.payload &&
        !plan->slow_fit.has_any_row) {
        print_fit(plan, &plan->fit);
    }
    print_fit(plan, &plan->slow_fit);
    (void)printf("\n");
    if (stated_ns != 0) {
        print_paragraph(
            "The schema states a silence of at most %s%s. On a clean "
            "link, qresd reports a dead sensor within %s.",
            format_duration(stated_ns / 1e9, durations[0]),
            (plan->firmware.rates & PLANNER_RATE_DUTY) != 0
                ? ", allowing for a duty cycle of 1 % at the "
                  "slowest data rate of --region"
            : plan->firmware.rates != 0 ? ", at the slowest data rate of "
                                          "--region, which has no duty cycle"
                                        : "",
            format_duration(dead_s(stated_ns), durations[1]));
    } else {
        int64_t rounded_ns =
            planner_silence_round(silence_ns(plan, plan->firmware.wait));
        char text[PLANNER_PERIOD_SIZE];

        planner_period_write(rounded_ns, text);
        print_paragraph("Without a stated silence, qresd has to guess when the "
                        "sensor is dead.");
        if (rounded_ns != 0) {
            print_paragraph("To state it, add ':silence:%s' to the schema's "
                            "first entry, in the firmware and the recorder.",
                            text);
        }
    }
    if (2 * silence_ns(plan, shorter) <= stated_ns) {
        print_paragraph(
            "Planning with --wait %u shortens that to %s, and "
            "adds little airtime.",
            shorter,
            format_duration(dead_s(silence_ns(plan, shorter)), durations[0]));
    }
}

static void print_outcome(const struct plan_report *report, size_t format) {
    const struct planner_outcome *outcome = &report->plan->outcomes[format];
    double daily_s = daily_airtime_s(report, outcome);
    char title[32];
    char delay[DURATION_SIZE];

    (void)snprintf(title, sizeof title, "%s", formats[format].title);
    if (format == PLANNER_UPLINK_PARITY) {
        (void)snprintf(title, sizeof title, "%s +%u", formats[format].title,
                       (unsigned)report->plan->schema.group);
    }
    if (outcome->cost.bytes == 0) {
        (void)printf("%-19s   a row does not fit\n", title);
        return;
    }
    (void)printf("%-19s %7.2f %8.1f %8.*f %9s %8.2f %% %7.2f %%\n", title,
                 outcome->cost.bytes, outcome->cost.airtime_ms, daily_s < 1000,
                 daily_s,
                 format_duration(
                     outcome->independent.mean_delay * period_s(report), delay),
                 100 * outcome->independent.lost_share,
                 100 * outcome->bursts.lost_share);
}

static void print_table(const struct plan_report *report) {
    const struct planner_request *request = report->request;

    print_paragraph(
        "LoRaWAN at SF%u, payloads of %u bytes plus %d of overhead, "
        "%g %% of frames lost:",
        request->spreading_factor, request->firmware.payload,
        PLANNER_OVERHEAD_SIZE, 100 * request->loss);
    (void)printf("%-19s %7s %17s %9s %20s\n", "", "Bytes", "Airtime    ",
                 "Mean", "Rows lost");
    (void)printf("%-19s %7s %8s %8s %9s %10s %9s\n", "", "per row", "ms/row",
                 "s/day", "delay", "at random", "in bursts");
    for (size_t i = first_format(report); i < PLANNER_FORMAT_COUNT; i++) {
        print_outcome(report, i);
    }
    (void)printf("\n");
}

static void print_silence(const struct plan_report *report) {
    const struct planner_outcome *outcome = planner_plan_outcome(report->plan);
    char duration[DURATION_SIZE];

    print_paragraph(
        "With these bounds, the sensor sends %.1f frames per 100 rows, and its "
        "longest silence was %s. "
        "The delays apply to the history: a value that leaves its bound is "
        "sent at once.",
        100 * outcome->cost.frames,
        format_duration((double)outcome->longest_silence * period_s(report),
                        duration));
    print_paragraph("The duty cycle in the busiest hour was %.2f %%.%s",
                    100 * outcome->peak_duty_cycle,
                    outcome->peak_duty_cycle > PLANNER_DUTY_CYCLE
                        ? " A limit of 1 %, as in EU868, would delay frames; "
                          "use a larger --bound or a lower --sf."
                        : "");
    if (report->plan->outcomes[PLANNER_UPLINK].cost.frames > BUSY_FRAMES) {
        print_paragraph("Nearly every row is sent at once; use a larger "
                        "--bound, or inf for a counter.");
    }
    print_paragraph("If the frame with a change is lost, the next one can take "
                    "%s. For an alarm, also call qres_uplink_hurry() while the "
                    "value is beyond its limit.",
                    format_duration(heartbeat_s(report), duration));
    if (has_short_heartbeat(report)) {
        print_paragraph("With the --series option above, qresd reports a dead "
                        "sensor after %s.",
                        format_duration(60 * hold_minutes(report), duration));
    } else if (report->plan->schema.silence_ns == 0) {
        /* The quiet time of spec/uplink.md 7.8. */
        print_paragraph(
            "Warning: qresd reports a dead sensor only after about %s. For an "
            "earlier alert, plan with a --wait below %d.",
            format_duration((287 + 3 * (double)outcome->longest_silence) *
                                period_s(report),
                            duration),
            SHORT_WAIT);
    }
}

static void print_advice(const struct plan_report *report) {
    const struct planner_outcome *outcome = planner_plan_outcome(report->plan);
    const struct planner_request *request = report->request;
    double share = daily_airtime_s(report, outcome) / PLANNER_FAIR_USE_S;
    char duration[DURATION_SIZE];

    if (share <= 1) {
        print_paragraph("This schema uses %.0f %% of The Things Network's %d s "
                        "of airtime per day.",
                        ceil(100 * share), PLANNER_FAIR_USE_S);
    } else {
        print_paragraph("This schema needs %.1f times The Things Network's %d "
                        "s of airtime per day; "
                        "use a lower --sf, a larger --%s or a longer period.",
                        ceil(10 * share) / 10, PLANNER_FAIR_USE_S,
                        request->bounds != NULL ? "bound" : "step");
    }
    print_paragraph(
        "The longest delay was %s, including repairs; see --wait and --parity.",
        format_duration(outcome->independent.max_delay * period_s(report),
                        duration));
    if (outcome->dropped_share > 0) {
        print_paragraph(
            "%.2g %% of the rows do not fit in a frame and count as lost; "
            "use a larger --payload or --step, or fewer --columns.",
            100 * outcome->dropped_share);
    }
    if (request->schema == NULL && request->group == PLANNER_ANY_GROUP &&
        outcome->independent.lost_share >
            outcome->dropped_share + PLANNER_LOSS_TARGET) {
        print_paragraph(
            "At this loss, no parity keeps the lost rows below %g %%.",
            100 * PLANNER_LOSS_TARGET);
    }
    if (request->firmware.ring != 0 &&
        outcome->ring_needed > request->firmware.ring) {
        print_paragraph(
            "A full ring sent frames early; a larger --ring saves bytes.");
    }
}

static void print_basis(const struct plan_report *report) {
    const struct planner_table *table = report->table;
    const struct planner_plan *plan = report->plan;
    size_t first = plan->first_measured_row + 1;
    size_t last = plan->first_measured_row + plan->measured_rows;

    for (size_t i = 0; i < plan->schema.column_count; i++) {
        if (plan->roundings[i].excess_count != 0) {
            print_paragraph("Values of %s that are too large for 32 bits count "
                            "as missing: %zu.",
                            plan->schema.columns[i].name,
                            plan->roundings[i].excess_count);
        }
    }
    if (table->times_ns != NULL && !plan->schema.has_clock) {
        print_paragraph(
            "The column '%s' is not sent; the receiver reconstructs the times.",
            table->time_title);
    }
    if (table->skipped.size != 0) {
        print_paragraph("Columns without numbers were skipped: %.*s.",
                        (int)table->skipped.size, table->skipped.data);
    }
    if (table->irregular_count != 0) {
        print_paragraph(
            "Irregular intervals were treated as one period: %zu of %zu. The "
            "firmware must add a row in every period, or send its clock as a "
            "column.",
            table->irregular_count, table->row_count - 1);
    }
    if (plan->fitted_rows == 0) {
        print_paragraph("Measured on rows %zu to %zu.", first, last);
    } else if (plan->first_measured_row != 0) {
        print_paragraph("The prior was fitted to rows 1 to %zu and measured on "
                        "rows %zu to %zu.",
                        plan->fitted_rows, first, last);
    } else {
        print_paragraph("The prior was measured on the rows that it was fitted "
                        "to (%zu), so expect "
                        "more bytes in the field. A file of %d rows or more is "
                        "split by default.",
                        plan->fitted_rows, PLANNER_SPLIT_MIN);
    }
}

void plan_report_text(const struct plan_report *report) {
    print_usage(report);
    print_columns(report);
    print_table(report);
    if (report->plan->firmware.has_bounds) {
        print_silence(report);
    }
    print_advice(report);
    print_basis(report);
    print_limits(report->plan);
}

/* ---- warnings ----------------------------------------------------------- */

/* By the example of the column that varies most. */
static void describe_margin(const struct planner_plan *plan,
                            const struct planner_fit *fit, char *out,
                            size_t size) {
    const struct planner_rounding *sample = plan->roundings;
    const struct uplink_column *column;
    char ranges[2][RANGE_SIZE];
    size_t most = 0;

    for (size_t i = 1; i < plan->schema.column_count; i++) {
        most = !uplink_is_clock(&plan->schema, i) &&
                       (sample[i].range > sample[most].range ||
                        uplink_is_clock(&plan->schema, most))
                   ? i
                   : most;
    }
    column = &plan->schema.columns[most];
    (void)snprintf(out, size,
                   "a row is sure to fit only within limits such as %s "
                   "from %s (the sample has %s)",
                   column->name,
                   format_range(column, fit->together[most].low,
                                fit->together[most].high, ranges[0]),
                   format_range(column, sample[most].lowest,
                                sample[most].lowest + sample[most].range,
                                ranges[1]));
}

static void warn_of_margin(const struct plan_report *report) {
    const struct planner_plan *plan = report->plan;
    const struct planner_outcome *outcome = planner_plan_outcome(plan);
    /* Pieces at a rate that the plan does not measure are no news. */
    const struct planner_fit *fit = &plan->fit;
    char cause[256] = "no row is sure to fit";

    if (fit->has_any_row || fit->margin >= PLANNER_THIN_MARGIN) {
        return;
    }
    if (fit->margin != 0) {
        describe_margin(plan, fit, cause, sizeof cause);
    }
    say("warning: thin margin at %u bytes: %s; larger rows are split, "
        "which costs airtime (%.3g %% of the measured rows); a longer "
        "sample, a larger --step or fewer --columns help",
        fit->payload, cause, 100 * outcome->split_share);
    if (report->request->loss > 0) {
        say("warning: split rows are lost more often: a row that strays %d "
            "times as far as the sample takes %u packets, so %.0f %% of "
            "such rows are lost unless parity repairs them; use %sa larger "
            "--payload",
            PLANNER_THIN_MARGIN, fit->storm_pieces,
            100 * (1 - pow(1 - report->request->loss, fit->storm_pieces)),
            plan->schema.group != 1 ? "--parity 1 or " : "");
    }
}

static void warn_of_load(const struct plan_report *report) {
    const struct planner_plan *plan = report->plan;
    const struct planner_load *load = &plan->load;
    char effect[192] =
        "packets are delayed; use a longer --wait or a larger --bound";

    if (load->spreading_factor == 0) {
        return;
    }
    if (load->overflow_share > 0) {
        (void)snprintf(
            effect, sizeof effect,
            "the sensor drops %.3g %% of the rows; " UPLINK_LOAD_ADVICE,
            100 * load->overflow_share);
    }
    say("warning: the radio cannot keep up at SF%u%s: the schema needs %.0f s "
        "of airtime per day, and %s, so %s",
        load->spreading_factor,
        load->spreading_factor != report->request->spreading_factor
            ? ", which the network can impose (see --region)"
            : "",
        load->airtime_share * DAY_S,
        (plan->firmware.rates & PLANNER_RATE_DUTY) == 0
            ? "receive windows follow each packet"
        : load->airtime_share > PLANNER_DUTY_CYCLE
            ? "a duty cycle of 1 % allows 864 s"
            : "its busy hours exceed what a duty cycle of 1 % allows",
        effect);
}

void plan_report_warn(const struct plan_report *report) {
    const struct planner_plan *plan = report->plan;

    (void)fflush(stdout);
    warn_of_margin(report);
    warn_of_load(report);
    uplink_say_silence(&plan->schema, built_firmware(plan));
    if (report->request->schema == NULL && plan->schema.silence_ns == 0) {
        say("warning: the sensor can be silent for over 31 days, which a "
            "schema cannot state; use a shorter --wait");
    }
}

/* ---- JSON --------------------------------------------------------------- */

static void write_columns(struct json *json, const struct plan_report *report) {
    const struct planner_plan *plan = report->plan;

    json_open(json, "columns", '[');
    for (size_t i = 0; i < plan->schema.column_count; i++) {
        json_open_compact(json, NULL, '{');
        json_text(json, "name", plan->schema.columns[i].name);
        json_text(json, "title", report->table->columns[i].title);
        json_exact(json, "step", step_of(&plan->schema.columns[i]));
        if (plan->firmware.has_bounds) {
            json_count(json, "bound_steps", plan->firmware.bounds[i]);
        }
        json_count(json, "missing", plan->roundings[i].missing_count);
        json_count(json, "too_large", plan->roundings[i].excess_count);
        json_count(json, "rounded", plan->roundings[i].rounded_count);
        json_approximate(json, "max_error", plan->roundings[i].max_error);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void write_range(struct json *json, const char *key,
                        const struct uplink_column *column,
                        struct planner_range range) {
    json_open_compact(json, key, '[');
    json_exact(json, NULL, value_of(column, range.low));
    json_exact(json, NULL, value_of(column, range.high));
    json_close(json, ']');
}

static void write_fit(struct json *json, const char *key,
                      const struct uplink_schema *schema,
                      const struct planner_fit *fit) {
    json_open(json, key, '{');
    json_count(json, "payload", fit->payload);
    json_bool(json, "any_row", fit->has_any_row);
    json_approximate(json, "margin", fit->margin);
    json_open(json, "ranges", '[');
    for (size_t i = 0; i < schema->column_count && fit->margin != 0; i++) {
        json_open_compact(json, NULL, '{');
        write_range(json, "together", &schema->columns[i], fit->together[i]);
        write_range(json, "alone", &schema->columns[i], fit->alone[i]);
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
}

static void write_delivery(struct json *json, const char *key,
                           const struct planner_delivery *delivery,
                           double period) {
    json_open_compact(json, key, '{');
    json_approximate(json, "lost", delivery->lost_share);
    json_approximate(json, "mean_delay_s", delivery->mean_delay * period);
    json_approximate(json, "max_delay_s", delivery->max_delay * period);
    json_close(json, '}');
}

static void write_outcome(struct json *json, const struct plan_report *report,
                          size_t format) {
    const struct planner_outcome *outcome = &report->plan->outcomes[format];

    if (outcome->cost.bytes == 0) {
        json_null(json, formats[format].key);
        return;
    }
    json_open(json, formats[format].key, '{');
    json_approximate(json, "bytes_per_row", outcome->cost.bytes);
    json_approximate(json, "frames_per_row", outcome->cost.frames);
    json_approximate(json, "airtime_ms_per_row", outcome->cost.airtime_ms);
    json_approximate(json, "airtime_s_per_day",
                     daily_airtime_s(report, outcome));
    write_delivery(json, "independent", &outcome->independent,
                   period_s(report));
    write_delivery(json, "bursts", &outcome->bursts, period_s(report));
    if (format <= PLANNER_UPLINK) {
        json_approximate(json, "longest_silence_s",
                         (double)outcome->longest_silence * period_s(report));
        json_approximate(json, "peak_duty_cycle", outcome->peak_duty_cycle);
        json_approximate(json, "dropped", outcome->dropped_share);
        json_approximate(json, "split", outcome->split_share);
        json_count(json, "simulated_rows", outcome->simulated_rows);
        json_count(json, "wrong_rows", outcome->wrong_rows);
    }
    json_close(json, '}');
}

void plan_report_json(const struct plan_report *report) {
    const struct planner_request *request = report->request;
    const struct planner_plan *plan = report->plan;
    struct sender_limits limits = find_limits(report);
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_text(&json, "schema", plan->schema.text);
    json_exact(&json, "period_s", period_s(report));
    json_count(&json, "parity", plan->schema.group);
    json_count(&json, "wait", plan->firmware.wait);
    json_open_compact(&json, "defines", '{');
    json_count(&json, "QRES_UPLINK_COLUMNS", limits.columns);
    json_count(&json, "QRES_UPLINK_RING", limits.ring);
    json_count(&json, "QRES_UPLINK_ROOM", limits.room);
    json_close(&json, '}');
    json_exact(&json, "silence_s", silence_ns(plan, plan->firmware.wait) / 1e9);
    json_count(&json, "payload", request->firmware.payload);
    json_count(&json, "spreading_factor", request->spreading_factor);
    json_exact(&json, "loss", request->loss);
    json_count(&json, "burst", request->burst);
    json_count(&json, "rows", report->table->row_count);
    json_count(&json, "fitted_rows", plan->fitted_rows);
    json_count(&json, "first_measured_row", plan->first_measured_row);
    json_count(&json, "measured_rows", plan->measured_rows);
    json_count(&json, "irregular_intervals", report->table->irregular_count);
    write_columns(&json, report);
    write_fit(&json, "fit", &plan->schema, &plan->fit);
    write_fit(&json, "slowest_fit", &plan->schema, &plan->slow_fit);
    json_open(&json, "formats", '{');
    for (size_t i = 0; i < PLANNER_FORMAT_COUNT; i++) {
        write_outcome(&json, report, i);
    }
    json_close(&json, '}');
    json_close(&json, '}');
}
