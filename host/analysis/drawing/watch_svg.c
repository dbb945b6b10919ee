/*
 * watch_svg.c: each column over what its neighbours expect, as a drawing.
 *
 * Module: analysis/drawing. A place of the drawing stands for one hour or for
 * many: then it shows the least and the most of them.
 */
#include "analysis_drawing_private.h"
#include "fault.h"
#include "output.h"
#include "watch_tables.h"

#include <math.h>
#include <stdio.h>

#define WIDTH      1000.0
#define LEFT       72.0
#define RIGHT      24.0
#define TOP        76.0
#define HIGH       96.0
#define ROW        136.0 /* from panel to panel */
#define PLACES_MAX 900
#define PANELS_MAX 48
#define DAY_S      86400

struct panel {
    const struct watcher *watcher;
    size_t sensor;
    double top;
    double low;
    double high;
};

struct drawing {
    struct svg svg;
    const struct watch_tables *all;
    const struct watcher *watcher;
    size_t places;
};

#define print(drawing, ...) svg_print(&(drawing)->svg, __VA_ARGS__)

/* ---- places ------------------------------------------------------------- */

static double hour_x(const struct drawing *drawing, double hour) {
    return LEFT +
           (WIDTH - LEFT - RIGHT) * hour / (double)drawing->watcher->hour_count;
}

static double time_x(const struct drawing *drawing, int64_t time_s) {
    const struct sensor_clock *clock = &drawing->watcher->clock;
    double hour = (double)(time_s - clock->start_s) / (double)clock->hour_s;

    return hour_x(drawing,
                  fmin(fmax(hour, 0), (double)drawing->watcher->hour_count));
}

static struct svg_axis axis_of(const struct panel *panel) {
    return (struct svg_axis){.left = LEFT,
                             .right = WIDTH - RIGHT,
                             .top = panel->top,
                             .height = HIGH,
                             .low = panel->low,
                             .high = panel->high};
}

static double value_y(const struct panel *panel, double value) {
    struct svg_axis axis = axis_of(panel);

    return svg_axis_y(&axis, value);
}

/* What a place shows: own readings, or what was expected of them. */
struct range {
    double low;
    double high;
};

static struct range range_of(const struct panel *panel, size_t hour,
                             bool is_own) {
    const struct watcher *watcher = panel->watcher;
    const struct sensor *sensor = &watcher->sensors[panel->sensor];
    const struct watch_post *post = &watcher->posts[panel->sensor];
    struct watch_estimate estimate;
    double value;

    if (is_own && post->means[hour] != SENSOR_NONE) {
        value = sensor_value(sensor, (double)post->means[hour] / 16);
        return (struct range){value, value};
    }
    if (!is_own && watcher_expect(watcher, panel->sensor,
                                  watcher->clock.start_s +
                                      (int64_t)hour * watcher->clock.hour_s,
                                  &estimate)) {
        return (struct range){estimate.low, estimate.high};
    }
    return (struct range){(double)NAN, (double)NAN};
}

static struct range look(const struct drawing *drawing,
                         const struct panel *panel, size_t place, bool is_own) {
    size_t count = panel->watcher->hour_count;
    struct range range = {(double)NAN, (double)NAN};

    for (size_t i = count * place / drawing->places;
         i < count * (place + 1) / drawing->places; i++) {
        struct range hour = range_of(panel, i, is_own);

        range.low = fmin(range.low, hour.low);
        range.high = fmax(range.high, hour.high);
    }
    return range;
}

/* ---- a panel ------------------------------------------------------------ */

/* What a single wild hour reads may lie outside. */
static void measure(const struct drawing *drawing, struct panel *panel) {
    struct range own = {HUGE_VAL, -HUGE_VAL};
    struct range band = own;
    double room;

    for (size_t i = 0; i < drawing->places; i++) {
        struct range mine = look(drawing, panel, i, true);
        struct range theirs = look(drawing, panel, i, false);

        own.low = fmin(own.low, mine.low);
        own.high = fmax(own.high, mine.high);
        band.low = fmin(band.low, theirs.low);
        band.high = fmax(band.high, theirs.high);
    }
    panel->low = fmin(own.low, band.low);
    panel->high = fmax(own.high, band.high);
    if (band.high > band.low) {
        room = 2 * (band.high - band.low);
        panel->low = fmax(panel->low, band.low - room);
        panel->high = fmin(panel->high, band.high + room);
    }
    if (!(panel->high > panel->low)) {
        panel->low = isfinite(panel->low) ? panel->low - 1 : 0;
        panel->high = panel->low + 2;
    }
}

static void draw_events(struct drawing *drawing, const struct panel *panel) {
    static const char *const tints[] = {"#dfe3e8", "#fbe3a6", "#f6c9c6"};

    for (size_t i = 0; i < drawing->watcher->events.count; i++) {
        const struct watch_event *event = &drawing->watcher->events.items[i];
        double from = time_x(drawing, event->from_s);

        if (event->sensor == panel->sensor) {
            print(drawing,
                  "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" "
                  "fill=\"%s\"/>\n",
                  from, panel->top,
                  fmax(time_x(drawing, event->to_s) - from, 1.5), HIGH,
                  tints[event->kind]);
        }
    }
}

/* "+0.97": what cannot be seen where the range is large. */
static void draw_sizes(struct drawing *drawing, const struct panel *panel) {
    const struct sensor *sensor = &drawing->watcher->sensors[panel->sensor];

    for (size_t i = 0; i < drawing->watcher->events.count; i++) {
        const struct watch_event *event = &drawing->watcher->events.items[i];
        double x = time_x(drawing, event->from_s);

        if (event->sensor == panel->sensor && event->kind == WATCH_SUSPECT &&
            !isnan(event->by)) {
            print(drawing,
                  "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\" "
                  "font-size=\"12\" fill=\"#a3231b\">%+.*f</text>\n",
                  x + (x > WIDTH - 90 ? -3 : 3), panel->top + HIGH - 5,
                  x > WIDTH - 90 ? "end" : "start",
                  sensor->decimals + 1 > 3 ? 3 : (int)sensor->decimals + 1,
                  event->by);
        }
    }
}

static void draw_axis(struct drawing *drawing, const struct panel *panel) {
    struct svg_axis axis = axis_of(panel);

    svg_print_axis(&drawing->svg, &axis,
                   drawing->watcher->sensors[panel->sensor].name);
}

/* Upper and lower edge; a piece for each time without a gap. */
static void draw_band(struct drawing *drawing, const struct panel *panel) {
    size_t from = 0;

    while (from < drawing->places) {
        size_t to = from;

        while (to < drawing->places &&
               !isnan(look(drawing, panel, to, false).low)) {
            to++;
        }
        if (to > from) {
            print(drawing, "<path fill=\"#bcd7f5\" stroke=\"#7fb2e8\" d=\"");
            for (size_t i = from; i < 2 * to - from; i++) {
                size_t place = i < to ? i : 2 * to - 1 - i;
                struct range range = look(drawing, panel, place, false);
                double x =
                    hour_x(drawing, ((double)place + 0.5) *
                                        (double)panel->watcher->hour_count /
                                        (double)drawing->places);

                print(drawing, "%c%.1f %.1f", i == from ? 'M' : 'L', x,
                      value_y(panel, i < to ? range.high : range.low));
            }
            print(drawing, "Z\"/>\n");
        }
        from = to + 1;
    }
}

static void draw_own(struct drawing *drawing, const struct panel *panel) {
    bool is_open = false;

    print(drawing, "<path fill=\"none\" stroke=\"#1b1f24\" "
                   "stroke-width=\"1.1\" stroke-linecap=\"round\" d=\"");
    for (size_t i = 0; i < drawing->places; i++) {
        struct range range = look(drawing, panel, i, true);
        double x = hour_x(drawing, ((double)i + 0.5) *
                                       (double)panel->watcher->hour_count /
                                       (double)drawing->places);

        if (isnan(range.low)) {
            is_open = false;
            continue;
        }
        print(drawing, "%c%.1f %.1fL%.1f %.1f", is_open ? 'L' : 'M', x,
              value_y(panel, range.low), x, value_y(panel, range.high));
        is_open = true;
    }
    print(drawing, "\"/>\n");
}

/* ---- head and times ----------------------------------------------------- */

static void draw_head(struct drawing *drawing, double height, size_t panels) {
    static const char *const names[] = {"estimate", "faulty", "stuck",
                                        "offline"};
    static const char *const fills[] = {"#bcd7f5", "#f6c9c6", "#fbe3a6",
                                        "#dfe3e8"};

    svg_begin(&drawing->svg, WIDTH, height);
    print(drawing,
          "<text x=\"%.1f\" y=\"28\" font-size=\"17\" font-weight=\"bold\" "
          "fill=\"#1b1f24\">%zu of %zu columns compared with their "
          "neighbours</text>\n",
          LEFT, panels, drawing->watcher->sensor_count);
    for (unsigned i = 0; i < 4; i++) {
        svg_print_key(&drawing->svg, WIDTH - RIGHT - 360 + 92 * i, fills[i],
                      names[i]);
    }
}

/* Days, as many as there is room for. */
static void draw_times(struct drawing *drawing, double bottom) {
    static const int steps[] = {1, 2, 7, 14, 28, 91, 182, 365, 1826, 36525};
    const struct sensor_clock *clock = &drawing->watcher->clock;
    int64_t end =
        clock->start_s + (int64_t)drawing->watcher->hour_count * clock->hour_s;
    struct qres_moment start =
        watch_tables_moment(drawing->all, clock->start_s);
    int64_t first = clock->start_s + start.offset_s;
    size_t i = 0;

    while (i < 9 && (end - clock->start_s) / DAY_S > 9 * steps[i]) {
        i++;
    }
    first = clock->start_s + (DAY_S - first % DAY_S) % DAY_S;
    for (int64_t time = first; time < end; time += (int64_t)steps[i] * DAY_S) {
        struct qres_moment moment = watch_tables_moment(drawing->all, time);
        char text[QRES_MOMENT_TEXT_SIZE];

        qres_moment_write(&moment, text);
        print(drawing,
              "<path d=\"M%.1f %.1fv5\" stroke=\"#57606a\"/>"
              "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"middle\" "
              "fill=\"#57606a\">%.10s</text>\n",
              time_x(drawing, time), bottom, time_x(drawing, time), bottom + 19,
              text);
    }
}

int watch_draw(const struct watch_tables *all, struct output *out,
               struct fault *fault) {
    const struct watcher *watcher = &all->watcher;
    struct drawing drawing = {
        .svg = {out, fault, QRES_OK}, .all = all, .watcher = watcher};
    size_t panels =
        watcher->sensor_count < PANELS_MAX ? watcher->sensor_count : PANELS_MAX;

    QRES_ASSERT(out != NULL);
    QRES_ASSERT(panels == 0 || watcher->posts != NULL); /* it has judged */
    drawing.places =
        watcher->hour_count < PLACES_MAX ? watcher->hour_count : PLACES_MAX;
    draw_head(&drawing, TOP + ROW * (double)panels + 10, panels);
    for (size_t i = 0; i < panels; i++) {
        struct panel panel = {
            .watcher = watcher, .sensor = i, .top = TOP + ROW * (double)i};

        measure(&drawing, &panel);
        draw_events(&drawing, &panel);
        draw_axis(&drawing, &panel);
        draw_band(&drawing, &panel);
        draw_own(&drawing, &panel);
        draw_sizes(&drawing, &panel);
    }
    draw_times(&drawing, TOP + ROW * (double)panels - (ROW - HIGH) + 2);
    return svg_end(&drawing.svg);
}
