/*
 * anomaly_svg.c: plots each series of a scan with its anomalies.
 *
 * Module: analysis/drawing. Each pixel column shows its minimum and maximum.
 */
#include "analysis_drawing_private.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "anomaly_scan.h"
#include "fault.h"
#include "output.h"

#define PLOT_LEFT    96.0
#define PLOT_PIXELS  860
#define PLOT_TOP     72.0
#define PANEL_HEIGHT 110.0
#define PANEL_PITCH  170.0
#define PANEL_MAX    48
#define MARK_COLOUR  "#cf222e"

struct plot_panel {
    const struct anomaly_series *series;
    double low[PLOT_PIXELS]; /* NaN: no reading */
    double high[PLOT_PIXELS];
};

struct plot {
    struct svg svg;
    const struct anomaly_scan *scan;
    double first; /* seconds since 1970, or a row number */
    double last;
    size_t panel_count;
    struct plot_panel panels[PANEL_MAX];
    uint8_t panel_of[]; /* [series_count] index plus 1; 0: none */
};

/* ---- data --------------------------------------------------------------- */

static double stamp_seconds(const struct row_stamp *stamp) {
    return (double)stamp->time_s + stamp->fraction_ns / 1e9;
}

static double pixel_at(const struct plot *plot, double time) {
    double part = (time - plot->first) / (plot->last - plot->first);

    return (PLOT_PIXELS - 1) * fmin(fmax(part, 0), 1);
}

static void find_time_range(struct plot *plot) {
    const struct watch_tables *all = &plot->scan->tables;

    plot->first = HUGE_VAL;
    plot->last = -HUGE_VAL;
    for (size_t i = 0; i < all->count; i++) {
        const struct row_order *order = &all->tables[i].order;

        plot->first =
            fmin(plot->first, stamp_seconds(&order->stamps[order->rows[0]]));
        plot->last =
            fmax(plot->last,
                 stamp_seconds(&order->stamps[order->rows[order->count - 1]]));
    }
    plot->last = plot->last > plot->first ? plot->last : plot->first + 1;
}

static void add_panels(struct plot *plot, bool has_findings) {
    for (size_t i = 0;
         i < plot->scan->series_count && plot->panel_count < PANEL_MAX; i++) {
        const struct anomaly_series *series = &plot->scan->series[i];
        struct plot_panel *panel = &plot->panels[plot->panel_count];

        if (series->samples == 0 ||
            (series->findings.count != 0) != has_findings) {
            continue;
        }
        panel->series = series;
        for (size_t k = 0; k < PLOT_PIXELS; k++) {
            panel->low[k] = panel->high[k] = (double)NAN;
        }
        plot->panel_of[i] = (uint8_t)++plot->panel_count;
    }
}

static int plot_reading(void *context, const struct watch_reading *reading) {
    struct plot *plot = context;

    if (plot->panel_of[reading->sensor] != 0 && isfinite(reading->value)) {
        struct plot_panel *panel =
            &plot->panels[plot->panel_of[reading->sensor] - 1];
        long x = lround(pixel_at(
            plot, stamp_seconds(&reading->table->order.stamps[reading->row])));

        panel->low[x] = fmin(panel->low[x], reading->value);
        panel->high[x] = fmax(panel->high[x], reading->value);
    }
    return QRES_OK;
}

/* A few extreme values are drawn at the edge, so that they flatten nothing. */
static void fit_axis(struct svg_axis *axis, const struct plot_panel *panel) {
    double values[2 * PLOT_PIXELS] = {0};
    size_t count = 0;
    size_t first = 0;
    size_t last;
    double low;
    double high;

    for (size_t i = 0; i < PLOT_PIXELS; i++) {
        if (!isnan(panel->low[i])) {
            values[count++] = fmin(fmax(panel->low[i], -1e300), 1e300);
            values[count++] = fmin(fmax(panel->high[i], -1e300), 1e300);
        }
    }
    qsort(values, count, sizeof *values, compare_doubles);
    last = count != 0 ? count - 1 : 0;
    low = values[count / 100];
    high = values[last - count / 100];
    while (high > low && low - values[first] > 8 * (high - low)) {
        first++;
    }
    while (high > low && values[last] - high > 8 * (high - low)) {
        last--;
    }
    axis->low = values[first];
    axis->high = values[last];
    if (!(axis->high > axis->low)) {
        axis->high += 1 + fabs(axis->low) / 100;
        axis->low -= 1 + fabs(axis->low) / 100;
    }
    axis->high += (axis->high - axis->low) / 6; /* room for the labels */
}

/* ---- drawing ------------------------------------------------------------ */

static void draw_values(struct svg *svg, const struct plot_panel *panel,
                        const struct svg_axis *axis) {
    /* The line is broken where the distance is well above the usual one. */
    size_t reach =
        (size_t)(UINT64_C(2) * PLOT_PIXELS / panel->series->samples) + 2;
    size_t end = 0;

    svg_print(
        svg,
        "<path fill=\"none\" stroke=\"#0b62d6\" stroke-linecap=\"round\" d=\"");
    for (size_t i = 0; i < PLOT_PIXELS; i++) {
        if (!isnan(panel->low[i])) {
            svg_print(svg, "%c%.0f %.1fV%.1f", i < end ? 'L' : 'M',
                      PLOT_LEFT + (double)i, svg_axis_y(axis, panel->low[i]),
                      svg_axis_y(axis, panel->high[i]));
            end = i + reach + 1;
        }
    }
    svg_print(svg, "\"/>\n");
}

static void draw_findings(struct plot *plot,
                          const struct anomaly_series *series,
                          const struct svg_axis *axis) {
    double free_x = 0; /* labels must not overlap */

    for (size_t i = 0; i < series->findings.count; i++) {
        const struct anomaly_finding *finding = &series->findings.items[i];
        const char *colour =
            finding->verdict != ANOMALY_WEAK ? MARK_COLOUR : "#6e7781";
        double x =
            PLOT_LEFT + pixel_at(plot, finding->time_ns != NO_TIME
                                           ? (double)finding->time_ns / 1e9
                                           : (double)finding->row);

        svg_print(&plot->svg,
                  "<path d=\"M%.1f %.1fv%.1f\" stroke=\"%s\" opacity=\"0.3\"/>"
                  "<circle cx=\"%.1f\" cy=\"%.1f\" r=\"4.5\" fill=\"%s\" "
                  "stroke=\"#ffffff\"><title>row %llu: %s</title></circle>\n",
                  x, axis->top, axis->height, colour, x,
                  svg_axis_y(axis, finding->value), colour,
                  (unsigned long long)finding->row, finding->reason);
        if (x >= free_x) {
            svg_print(&plot->svg,
                      "<text x=\"%.1f\" y=\"%.1f\" font-size=\"11\" "
                      "fill=\"%s\">%s</text>\n",
                      x + 6, axis->top + 8, colour, finding->kind);
            free_x = x + 38;
        }
    }
}

/* Times are in the zone of the first row. */
static void draw_ticks(struct plot *plot, double y) {
    static const double steps[] = {1,   5,    15,    60,    300,
                                   900, 3600, 10800, 21600, 43200};
    const struct watch_table *table = plot->scan->tables.tables;
    double offset = table->order.stamps[table->order.rows[0]].offset_s;
    double least = (plot->last - plot->first) / 6;
    double step = 86400 * ceil(least / 86400);

    for (size_t i = sizeof steps / sizeof *steps;
         i-- != 0 && steps[i] >= least;) {
        step = steps[i];
    }
    step = table->data.key.count != 0 ? step : ceil(svg_step(least));
    for (int i = 0;; i++) {
        double clock = (ceil((plot->first + offset) / step) + i) * step;
        double x = PLOT_LEFT + pixel_at(plot, clock - offset);
        struct qres_moment moment = {0};
        char text[QRES_MOMENT_TEXT_SIZE];

        if (clock - offset > plot->last) {
            return;
        }
        if (table->data.key.count != 0) {
            moment.clock_ns = (int64_t)clock * 1000000000;
            qres_moment_write(&moment, text);
            text[step >= 86400 ? 10 : step >= 60 ? 16 : 19] = '\0';
        } else {
            (void)snprintf(text, sizeof text, "row %llu",
                           (unsigned long long)clock);
        }
        svg_print(&plot->svg,
                  "<path d=\"M%.1f %.1fv5\" stroke=\"#57606a\"/><text "
                  "x=\"%.1f\" y=\"%.1f\" text-anchor=\"middle\" "
                  "font-size=\"11\" fill=\"#57606a\">%s</text>\n",
                  x, y, x, y + 17, text);
    }
}

static int draw_plot(struct plot *plot) {
    size_t findings = 0;
    size_t columns = 0;

    for (size_t i = 0; i < plot->scan->series_count; i++) {
        findings += plot->scan->series[i].findings.count;
        columns += plot->scan->series[i].samples != 0;
    }
    svg_begin(&plot->svg, PLOT_LEFT + PLOT_PIXELS + 60,
              PLOT_TOP + PANEL_PITCH * (double)plot->panel_count - 20);
    svg_print(
        &plot->svg,
        "<text x=\"%.0f\" y=\"28\" font-size=\"17\" font-weight=\"bold\" "
        "fill=\"#1b1f24\">%zu event%s (red) among %zu anomal%s in %zu column%s",
        PLOT_LEFT, plot->scan->events.count,
        plot->scan->events.count == 1 ? "" : "s", findings,
        findings == 1 ? "y" : "ies", columns, columns == 1 ? "" : "s");
    if (columns > plot->panel_count) {
        svg_print(&plot->svg, "; %d are shown", PANEL_MAX);
    }
    svg_print(&plot->svg, "</text>\n");
    for (size_t i = 0; i < plot->panel_count; i++) {
        const struct plot_panel *panel = &plot->panels[i];
        struct svg_axis axis = {.left = PLOT_LEFT,
                                .right = PLOT_LEFT + PLOT_PIXELS,
                                .top = PLOT_TOP + PANEL_PITCH * (double)i,
                                .height = PANEL_HEIGHT};

        fit_axis(&axis, panel);
        svg_print_axis(&plot->svg, &axis, panel->series->name);
        draw_values(&plot->svg, panel, &axis);
        draw_findings(plot, panel->series, &axis);
        draw_ticks(plot, axis.top + axis.height + 3);
    }
    return svg_end(&plot->svg);
}

int anomaly_draw(struct anomaly_scan *scan, struct output *out,
                 struct fault *fault) {
    struct plot *plot = calloc(1, sizeof *plot + scan->series_count);
    struct qres_error error = {.text = "out of memory"};
    int result = QRES_E_MEMORY;

    if (plot != NULL) {
        plot->svg = (struct svg){out, fault, QRES_OK};
        plot->scan = scan;
        find_time_range(plot);
        add_panels(plot, true);
        add_panels(plot, false);
        result =
            watch_readings_visit(&scan->tables, plot_reading, plot, &error);
    }
    result = result == QRES_OK ? draw_plot(plot)
                               : fault_set(fault, result, "%s", error.text);
    free(plot);
    return result;
}
