/*
 * plot.c: drawings of a run, as SVG.
 *
 * Program: qres-sim.
 */
#include "plot.h"

#define WIDTH  520.0
#define HEIGHT 170.0
#define LEFT   44.0
#define TOP    8.0
#define BOTTOM 22.0
#define GRID   4

static double x_of(const struct outcome *outcome, uint64_t time_us) {
    return LEFT + (WIDTH - LEFT - 6) * (double)time_us /
                      (double)outcome->scenario->world.time_us;
}

static double y_of(double value, double top) {
    return HEIGHT - BOTTOM - (HEIGHT - TOP - BOTTOM) * value / top;
}

/* 1, 2 or 5 times a power of ten, at least as large. */
static double round_up(double value) {
    static const double steps[] = {1, 2, 5, 10};
    double power = 1;

    while (power * 10 <= value) {
        power *= 10;
    }
    while (power > value && power > 1e-3) {
        power /= 10;
    }
    for (unsigned i = 0; i < 4; i++) {
        if (steps[i] * power >= value) {
            return steps[i] * power;
        }
    }
    return 10 * power;
}

static void put_span(FILE *file, const struct outcome *outcome,
                     uint64_t from_us, uint64_t until_us, const char *name) {
    uint64_t end = outcome->scenario->world.time_us;

    if (until_us > end) {
        until_us = end;
    }
    if (from_us < until_us) {
        (void)fprintf(file,
                      "<rect x=%.1f y=%.1f width=%.1f height=%.1f "
                      "fill=\"var(--red)\" opacity=.09><title>%s</title>"
                      "</rect>\n",
                      x_of(outcome, from_us), TOP,
                      x_of(outcome, until_us) - x_of(outcome, from_us),
                      HEIGHT - TOP - BOTTOM, name);
    }
}

static void put_axes(FILE *file, const struct outcome *outcome, double top) {
    uint64_t end = outcome->scenario->world.time_us;
    double unit = end >= UINT64_C(7200000000) ? 3600e6
                  : end >= 600000000          ? 60e6
                                              : 1e6;

    put_span(file, outcome, outcome->scenario->faults.from_us,
             outcome->scenario->faults.until_us, "faults");
    put_span(file, outcome, outcome->scenario->zone.from_us,
             outcome->scenario->zone.until_us, "storm zone active");
    for (unsigned i = 0; i <= GRID; i++) {
        double y = y_of(top * i / GRID, top);
        double time = (double)end * i / GRID;

        (void)fprintf(file,
                      "<line x1=%.1f x2=%.1f y1=%.1f y2=%.1f "
                      "stroke=\"var(--line)\"/>"
                      "<text x=%.1f y=%.1f text-anchor=end>%g</text>",
                      LEFT, WIDTH - 6, y, y, LEFT - 6, y + 4, top * i / GRID);
        (void)fprintf(file,
                      "<text x=%.1f y=%.1f text-anchor=%s>%.3g%s</text>\n",
                      LEFT + (WIDTH - LEFT - 6) * i / GRID, HEIGHT - 5,
                      i == 0      ? "start"
                      : i == GRID ? "end"
                                  : "middle",
                      time / unit,
                      i != GRID       ? ""
                      : unit > 3599e6 ? " h"
                      : unit > 59e6   ? " min"
                                      : " s");
    }
}

static void begin_plot(FILE *file, const char *title) {
    (void)fprintf(file, "<div><h3>%s</h3>\n<svg viewBox=\"0 0 %.0f %.0f\">\n",
                  title, WIDTH, HEIGHT);
}

void plot_line(FILE *file, const struct outcome *outcome,
               const struct plot *plot) {
    double top = plot->top;

    begin_plot(file, plot->title);
    for (uint32_t i = 0; i < outcome->row_count && plot->top == 0; i++) {
        double value = plot->value(outcome, i);

        top = value > top ? value : top;
    }
    top = plot->top != 0 ? top : round_up(top);
    put_axes(file, outcome, top);
    (void)fprintf(file,
                  "<polyline fill=none stroke=\"var(%s)\" stroke-width=2 "
                  "stroke-linejoin=round points=\"",
                  plot->colour);
    for (uint32_t i = 0; i < outcome->row_count; i++) {
        (void)fprintf(file, "%.1f,%.1f ",
                      x_of(outcome, outcome->rows[i].time_us),
                      y_of(plot->value(outcome, i), top));
    }
    (void)fputs("\"/>\n</svg></div>\n", file);
}

void plot_regimes(FILE *file, const struct outcome *outcome) {
    static const char *const colours[] = {"--blue", "--amber", "--red",
                                          "--purple"};
    static const char *const names[] = {"calm", "prestorm", "storm",
                                        "adapting"};
    double nodes = outcome->scenario->world.nodes;

    begin_plot(file, "Nodes by regime: calm, prestorm, storm, adapting");
    put_axes(file, outcome, nodes);
    for (unsigned regime = 4; regime-- != 0;) {
        (void)fprintf(file, "<polygon fill=\"var(%s)\" points=\"%.1f,%.1f ",
                      colours[regime], x_of(outcome, 0), y_of(0, nodes));
        for (uint32_t i = 0; i < outcome->row_count; i++) {
            double sum = 0;

            for (unsigned k = 0; k <= regime; k++) {
                sum += outcome->rows[i].regimes[k];
            }
            (void)fprintf(file, "%.1f,%.1f ",
                          x_of(outcome, outcome->rows[i].time_us),
                          y_of(sum, nodes));
        }
        (void)fprintf(file, "%.1f,%.1f\"><title>%s</title></polygon>\n",
                      x_of(outcome, outcome->scenario->world.time_us),
                      y_of(0, nodes), names[regime]);
    }
    (void)fputs("</svg></div>\n", file);
}

/* ---- bars ---------------------------------------------------------------- */

struct bar {
    const char *name;
    double value;
};

#define BAR_HEIGHT 17.0
#define BAR_LEFT   92.0

static void put_bars(FILE *file, const char *title, const char *colour,
                     const struct bar *bars, size_t count) {
    double top = 0;
    double y = 2;
    size_t shown = 0;

    for (size_t i = 0; i < count; i++) {
        top = bars[i].value > top ? bars[i].value : top;
        shown += bars[i].value > 0;
    }
    (void)fprintf(file, "<div><h3>%s</h3>\n<svg viewBox=\"0 0 %.0f %.0f\">\n",
                  title, WIDTH, BAR_HEIGHT * (double)shown + 4);
    for (size_t i = 0; i < count; i++) {
        double width = (WIDTH - BAR_LEFT - 66) * bars[i].value / top;

        if (bars[i].value <= 0) {
            continue;
        }
        (void)fprintf(file,
                      "<text x=%.1f y=%.1f text-anchor=end>%s</text>"
                      "<rect x=%.1f y=%.1f width=%.1f height=%.1f rx=2 "
                      "fill=\"var(%s)\"/><text x=%.1f y=%.1f>%.4g</text>\n",
                      BAR_LEFT - 6, y + 12, bars[i].name, BAR_LEFT, y + 2,
                      width > 1 ? width : 1, BAR_HEIGHT - 4, colour,
                      BAR_LEFT + width + 6, y + 12, bars[i].value);
        y += BAR_HEIGHT;
    }
    (void)fputs("</svg></div>\n", file);
}

void plot_kinds(FILE *file, const struct outcome *outcome) {
    /* Labels in the order of wire_names, which are the JSON keys. */
    static const char *const names[WIRE_KINDS] = {
        "headers",      "digests",          "update lists", "model updates",
        "certificates", "old update lists", "evidence",     "hello",
        "bye",          "peer lists",       "random walks", "join requests",
        "join replies", "gene requests",    "gene offers",  "gene fetches",
        "genes",        "cert. requests",   "IP, UDP, AEAD"};
    const struct sim_scenario *scenario = outcome->scenario;
    double seconds =
        (double)scenario->world.time_us / 1e6 * scenario->world.nodes;
    struct bar bars[WIRE_KINDS];

    for (unsigned i = 0; i < WIRE_KINDS; i++) {
        bars[i].name = names[i];
        bars[i].value = (double)outcome->kinds[i] / seconds;
    }
    put_bars(file, "Traffic per node by message type, B/s", "--purple", bars,
             WIRE_KINDS);
}

void plot_ends(FILE *file, const struct outcome *outcome) {
    static const char *const names[SIM_END_COUNT] = {
        "arrived",      "lost",   "out of range", "partitioned", "too large",
        "rate limited", "asleep", "no power",     "disconnected"};
    const struct sim_tally *total = &outcome->verdict.total;
    double sum = (double)(total->sent + total->copies);
    struct bar bars[SIM_END_COUNT];

    for (unsigned i = 0; i < SIM_END_COUNT; i++) {
        bars[i].name = names[i];
        bars[i].value = 100.0 * (double)total->ends[i] / sum;
    }
    put_bars(file, "Datagrams by outcome, %", "--blue", bars, SIM_END_COUNT);
}
