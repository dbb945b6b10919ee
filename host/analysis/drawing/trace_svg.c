/*
 * trace_svg.c: signal, prediction, surprise, spikes and regimes as a drawing.
 *
 * Module: analysis/drawing. A place of the drawing stands for one row or for
 * many: then it shows the least and the most of them.
 */
#include "analysis_drawing_private.h"
#include "fault.h"
#include "output.h"
#include "trace.h"

#include <math.h>

#define WIDTH       1000.0
#define LEFT        72.0
#define RIGHT       24.0
#define SIGNAL_TOP  76.0
#define SIGNAL_HIGH 230.0
#define BITS_TOP    342.0
#define BITS_HIGH   120.0
#define BAND_TOP    488.0
#define BAND_HIGH   16.0
#define HEIGHT      540.0
#define PLACES_MAX  900

struct panel {
    double top;
    double height;
    double low;
    double high;
};

struct drawing {
    struct svg svg;
    const struct trace *trace;
    size_t places;
};

#define print(drawing, ...) svg_print(&(drawing)->svg, __VA_ARGS__)

static const char *const fills[TRACE_SHADES] = {"#d7eadb", "#f5c542", "#d6453d",
                                                "#6aa9d8", "#8a5cc2"};

/* Behind the panels; no opacity, which some readers do not know. */
static const char *const tints[TRACE_SHADES] = {"#ffffff", "#fdf3d3", "#f9dfdd",
                                                "#e6f0f8", "#ece4f6"};

/* What a row shows in a panel; NaN: nothing. */
typedef double row_value(const struct trace_row *row);

static double signal_of(const struct trace_row *row) {
    return row->value;
}

static double prediction_of(const struct trace_row *row) {
    return row->prediction;
}

static double bits_of(const struct trace_row *row) {
    return isnan(row->prediction) ? NAN : row->surprise / 256.0;
}

static double place_x(const struct drawing *drawing, double place) {
    return LEFT + (WIDTH - LEFT - RIGHT) * place / (double)drawing->places;
}

static struct svg_axis axis_of(const struct panel *panel) {
    return (struct svg_axis){.left = LEFT,
                             .right = WIDTH - RIGHT,
                             .top = panel->top,
                             .height = panel->height,
                             .low = panel->low,
                             .high = panel->high};
}

static double place_y(const struct panel *panel, double value) {
    struct svg_axis axis = axis_of(panel);

    return svg_axis_y(&axis, value);
}

static size_t row_of(const struct drawing *drawing, size_t place) {
    return drawing->trace->count * place / drawing->places;
}

static void measure(const struct trace *trace, row_value *of,
                    struct panel *panel) {
    panel->low = HUGE_VAL;
    panel->high = -HUGE_VAL;
    for (size_t i = 0; i < trace->count; i++) {
        double value = of(&trace->rows[i]);

        if (!isnan(value)) {
            panel->low = fmin(panel->low, value);
            panel->high = fmax(panel->high, value);
        }
    }
    if (!(panel->high > panel->low)) {
        double at = panel->high == panel->low ? panel->low : 0;

        panel->low = at - 1;
        panel->high = at + 1;
    }
}

/* A line through the least and the most of each place. */
static void draw_line(struct drawing *drawing, const struct panel *panel,
                      row_value *of, const char *style) {
    const struct trace *trace = drawing->trace;
    bool is_open = false;

    print(drawing, "<path fill=\"none\" %s d=\"", style);
    for (size_t place = 0; place < drawing->places; place++) {
        double low = NAN;
        double high = NAN;

        for (size_t i = row_of(drawing, place); i < row_of(drawing, place + 1);
             i++) {
            low = fmin(low, of(&trace->rows[i]));
            high = fmax(high, of(&trace->rows[i]));
        }
        if (isnan(low)) {
            is_open = false;
            continue;
        }
        print(drawing, "%c%.1f %.1f", is_open ? 'L' : 'M',
              place_x(drawing, (double)place + 0.5), place_y(panel, low));
        if (high > low) {
            print(drawing, "L%.1f %.1f", place_x(drawing, (double)place + 0.5),
                  place_y(panel, high));
        }
        is_open = true;
    }
    print(drawing, "\"/>\n");
}

static void draw_axis(struct drawing *drawing, const struct panel *panel,
                      const char *name) {
    struct svg_axis axis = axis_of(panel);

    svg_print_axis(&drawing->svg, &axis, name);
}

/* What a place tells: the worst that is in it. */
static unsigned shade_at(const struct drawing *drawing, size_t place) {
    static const uint8_t ranks[TRACE_SHADES] = {0, 2, 3, 1, 4};
    unsigned worst = QRES_REGIME_CALM;

    for (size_t i = row_of(drawing, place); i < row_of(drawing, place + 1);
         i++) {
        unsigned shade = trace_shade(&drawing->trace->rows[i]);

        worst = ranks[shade] > ranks[worst] ? shade : worst;
    }
    return worst;
}

/* The band, and a tint behind the panels wherever it is not calm. */
static void draw_regimes(struct drawing *drawing) {
    for (size_t place = 0; place < drawing->places;) {
        unsigned shade = shade_at(drawing, place);
        size_t end = place + 1;
        double x = place_x(drawing, (double)place);
        double width;

        while (end < drawing->places && shade_at(drawing, end) == shade) {
            end++;
        }
        width = place_x(drawing, (double)end) - x;
        print(drawing,
              "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" "
              "fill=\"%s\"/>\n",
              x, BAND_TOP, width, BAND_HIGH, fills[shade]);
        if (shade != QRES_REGIME_CALM) {
            print(drawing,
                  "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" "
                  "height=\"%.1f\" fill=\"%s\"/>\n",
                  x, SIGNAL_TOP, width, BITS_TOP + BITS_HIGH - SIGNAL_TOP,
                  tints[shade]);
        }
        place = end;
    }
}

static void draw_spikes(struct drawing *drawing) {
    print(drawing, "<path stroke=\"#1b1f24\" d=\"");
    for (size_t place = 0; place < drawing->places; place++) {
        for (size_t i = row_of(drawing, place); i < row_of(drawing, place + 1);
             i++) {
            if (drawing->trace->rows[i].is_spike) {
                print(drawing, "M%.1f %.1fv7",
                      place_x(drawing, (double)place + 0.5), BITS_TOP - 2);
                break;
            }
        }
    }
    print(drawing, "\"/>\n");
}

static void draw_head(struct drawing *drawing) {
    static const char *const names[TRACE_SHADES] = {"calm", "prestorm", "storm",
                                                    "adapting", "stuck"};
    const struct trace *trace = drawing->trace;
    unsigned count = trace->still != 0 ? TRACE_SHADES : QRES_REGIME_COUNT;

    svg_begin(&drawing->svg, WIDTH, HEIGHT);
    print(drawing,
          "<text x=\"%.1f\" y=\"28\" font-size=\"17\" font-weight=\"bold\" "
          "fill=\"#1b1f24\">",
          LEFT);
    svg_print_escaped(&drawing->svg, trace->name);
    print(drawing,
          "</text>\n<text x=\"%.1f\" y=\"46\" fill=\"#57606a\">%zu samples, "
          "mean anomaly score %.2f bits, %u spikes</text>\n",
          LEFT, trace->seen,
          (double)trace->surprise / 256.0 /
              (trace->seen > 1 ? (double)(trace->seen - 1) : 1),
          (unsigned)trace->spikes);
    for (unsigned i = 0; i < count; i++) {
        svg_print_key(&drawing->svg,
                      WIDTH - RIGHT - 360 + 92 * i -
                          (trace->still != 0 ? 112 : 0),
                      fills[i], names[i]);
    }
}

static void draw_rows(struct drawing *drawing) {
    print(drawing,
          "<text x=\"%.1f\" y=\"%.1f\" fill=\"#57606a\">row 0</text>"
          "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"end\" "
          "fill=\"#57606a\">row %zu</text>\n",
          LEFT, BAND_TOP + BAND_HIGH + 18, WIDTH - RIGHT,
          BAND_TOP + BAND_HIGH + 18,
          drawing->trace->count != 0 ? drawing->trace->count - 1 : 0);
}

int trace_draw(const struct trace *trace, struct output *out,
               struct fault *fault) {
    struct drawing drawing = {.svg = {out, fault, QRES_OK}, .trace = trace};
    struct panel signal = {.top = SIGNAL_TOP, .height = SIGNAL_HIGH};
    struct panel bits = {.top = BITS_TOP, .height = BITS_HIGH};

    QRES_ASSERT(out != NULL && fault != NULL);
    drawing.places = trace->count < PLACES_MAX ? trace->count : PLACES_MAX;
    measure(trace, signal_of, &signal);
    measure(trace, bits_of, &bits);
    draw_head(&drawing);
    draw_regimes(&drawing);
    draw_axis(&drawing, &signal, "signal and prediction");
    draw_axis(&drawing, &bits,
              "anomaly score (bits), with spikes marked above");
    draw_line(&drawing, &signal, signal_of,
              "stroke=\"#8a929c\" stroke-width=\"2.2\"");
    draw_line(&drawing, &signal, prediction_of,
              "stroke=\"#0b62d6\" stroke-width=\"1\"");
    draw_line(&drawing, &bits, bits_of,
              "stroke=\"#7a3ea8\" stroke-width=\"1\"");
    draw_spikes(&drawing);
    draw_rows(&drawing);
    return svg_end(&drawing.svg);
}
