/*
 * upper_lines.h: classifies the lines above the data, and finds the header row.
 *
 * Module: text/csv. Lines are indexed from 0; searches may return NO_LINE.
 */
#ifndef QRES_UPPER_LINES_H
#define QRES_UPPER_LINES_H

#include "preamble.h"
#include "preamble_line.h"

#define NO_LINE UINT32_MAX

struct upper_lines {
    struct qres_cell text;
    struct qres_row_profile profile;
    struct qres_buffer starts; /* size_t [count + 1] */
    uint32_t count;            /* lines above the first row of the profile */
    struct qres_preamble_choice *choice;
};

size_t upper_start(const struct upper_lines *lines, uint32_t index);
struct qres_cell upper_line(const struct upper_lines *lines, uint32_t index);
struct qres_line_facts upper_facts(const struct upper_lines *lines,
                                   uint32_t index);
bool upper_is_regular(const struct upper_lines *lines,
                      const struct qres_line_facts *line);
bool upper_is_like_data(const struct upper_lines *lines,
                        const struct qres_line_facts *line);
bool upper_is_setting(const struct qres_line_facts *line);
/* A row of settings with one value for each channel: "Range,10,10". */
bool upper_is_channel_setting(const struct upper_lines *lines,
                              const struct qres_line_facts *line);
/* The nearest block above line `below`; comments count only if adjacent. */
uint32_t upper_find_header_row(const struct upper_lines *lines, uint32_t below);
/* "Fields: a,b", "Name:,a,b" and the like, from line `top` to `below`. */
uint32_t upper_find_labelled_row(const struct upper_lines *lines, uint32_t top,
                                 uint32_t below);
bool upper_share_names(const struct upper_lines *lines, uint32_t a, uint32_t b);
/* A logger that restarts repeats its header row, perhaps in another order. */
uint32_t upper_find_first_copy(const struct upper_lines *lines, uint32_t names);

#endif
