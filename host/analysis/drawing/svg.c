/*
 * svg.c: a drawing that is written as text.
 *
 * Module: analysis/drawing.
 */
#include "analysis_drawing_private.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "output.h"
#include "utf8.h"

void svg_begin(struct svg *svg, double width, double height) {
    svg_print(svg,
              "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%.0f\" "
              "height=\"%.0f\" viewBox=\"0 0 %.0f %.0f\" "
              "font-family=\"Helvetica, Arial, sans-serif\" "
              "font-size=\"13\">\n"
              "<rect width=\"100%%\" height=\"100%%\" fill=\"#ffffff\"/>\n",
              width, height, width, height);
}

int svg_end(struct svg *svg) {
    svg_print(svg, "</svg>\n");
    return svg->result;
}

void svg_print(struct svg *svg, const char *format, ...) {
    char text[640];
    va_list arguments;
    int size;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    size = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (svg->result == QRES_OK && size > 0) {
        svg->result = output_write(svg->out, text, (size_t)size, svg->fault);
    }
}

void svg_print_escaped(struct svg *svg, const char *text) {
    for (; *text != '\0'; text++) {
        unsigned char byte = (unsigned char)*text;
        size_t size =
            utf8_sequence_size((const uint8_t *)text, strnlen(text, 4));

        if (byte == '<' || byte == '>' || byte == '&') {
            svg_print(svg, "&#%u;", byte);
        } else if (byte >= 32 && byte < 127) {
            svg_print(svg, "%c", byte);
        } else if (size > 1 && strncmp(text, "\xef\xbf", 2) != 0) {
            /* XML forbids two characters that start with those bytes. */
            svg_print(svg, "%.*s", (int)size, text);
            text += size - 1;
        } else {
            svg_print(svg, "?");
        }
    }
}

void svg_print_key(struct svg *svg, double x, const char *fill,
                   const char *name) {
    svg_print(svg,
              "<rect x=\"%.1f\" y=\"18\" width=\"12\" height=\"12\" "
              "fill=\"%s\"/><text x=\"%.1f\" y=\"29\" "
              "fill=\"#57606a\">%s</text>\n",
              x, fill, x + 18, name);
}

double svg_step(double distance) {
    double power = pow(10, floor(log10(distance)));
    double part = distance / power;

    return power * (part < 1.5 ? 1 : part < 3.5 ? 2 : part < 7.5 ? 5 : 10);
}

double svg_axis_y(const struct svg_axis *axis, double value) {
    double part = (value - axis->low) / (axis->high - axis->low);

    return axis->top + axis->height * (1 - fmin(fmax(part, 0), 1));
}

void svg_print_axis(struct svg *svg, const struct svg_axis *axis,
                    const char *name) {
    double step = svg_step((axis->high - axis->low) / 3);
    double first = ceil(axis->low / step) * step;

    svg_print(svg,
              "<text x=\"%.1f\" y=\"%.1f\" font-weight=\"bold\" "
              "fill=\"#1b1f24\">",
              axis->left, axis->top - 8);
    svg_print_escaped(svg, name);
    svg_print(svg, "</text>\n");
    for (int i = 0; i < 8 && first + i * step <= axis->high; i++) {
        double value = first + i * step;
        double y = svg_axis_y(axis, value);

        svg_print(svg,
                  "<path d=\"M%.1f %.1fH%.1f\" stroke=\"#e3e6ea\"/>"
                  "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"end\" "
                  "fill=\"#57606a\">%.8g</text>\n",
                  axis->left, y, axis->right, axis->left - 8, y + 4,
                  fabs(value) < step / 1e6 ? 0 : value);
    }
}
