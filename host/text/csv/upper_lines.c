/*
 * upper_lines.c: classifies the lines above the data, and finds the header row.
 *
 * Module: text/csv. Rules: docs/reference/text-tables.md.
 */
#include "upper_lines.h"

#include "cell_form.h"

#define BLOCK_LINES 24 /* above the last line of words that may be the header */
#define REMARKS_MAX 8  /* between the rows and a header row of unusual names */

size_t upper_start(const struct upper_lines *lines, uint32_t index) {
    return ((const size_t *)(const void *)lines->starts.data)[index];
}

struct qres_cell upper_line(const struct upper_lines *lines, uint32_t index) {
    return qres_line_at(lines->text, upper_start(lines, index));
}

struct qres_line_facts upper_facts(const struct upper_lines *lines,
                                   uint32_t index) {
    struct qres_cell line = upper_line(lines, index);
    struct qres_line_facts facts;

    qres_line_facts_read(&facts, &lines->profile, line);
    /* Among comments, a marker in a cell of its own is not a column name. */
    if (line.size > 1 && line.text[1] == '\t' && index < lines->count &&
        qres_line_marker_size((struct qres_cell){line.text, 1}) != 0 &&
        !facts.has_time_name &&
        (lines->text.text[upper_start(lines, index + 1)] == line.text[0] ||
         (index != 0 &&
          lines->text.text[upper_start(lines, index - 1)] == line.text[0]))) {
        facts.marker = 1;
        facts.cells--;
    }
    return facts;
}

/* ---- kinds of lines ------------------------------------------------------ */

bool upper_is_regular(const struct upper_lines *lines,
                      const struct qres_line_facts *line) {
    return line->cells == lines->profile.columns;
}

bool upper_is_like_data(const struct upper_lines *lines,
                        const struct qres_line_facts *line) {
    const struct qres_row_profile *profile = &lines->profile;

    if (line->marker != 0 || !upper_is_regular(lines, line) ||
        line->labels != 0 || line->values == 0) {
        return false;
    }
    if (profile->column[0].role == QRES_ROLE_DATE) {
        return line->key_role == QRES_ROLE_DATE &&
               qres_cell_alike(line->key, profile->column[0].example) &&
               (line->filled > 1 || profile->columns == 1);
    }
    if (profile->column[0].role == QRES_ROLE_WORD && !profile->has_times &&
        !line->has_data_word) {
        return false;
    }
    return (line->matches == line->values ||
            (profile->columns == 1 && qres_cell_is_single_word(line->key) &&
             line->key_role == profile->column[0].role)) &&
           line->values * 2 > profile->value_columns &&
           (line->key_role != QRES_ROLE_WORD ||
            profile->column[0].role != QRES_ROLE_NULL ||
            profile->column[1].role == QRES_ROLE_NULL);
}

bool upper_is_setting(const struct qres_line_facts *line) {
    return line->is_assignment || qres_cell_is_setting(line->key);
}

/* Channels or wavelengths as names: "time,101,102". */
static bool has_numbered_names(const struct upper_lines *lines, uint32_t index,
                               const struct qres_line_facts *line) {
    struct qres_line_facts below;

    if (!line->has_rising_numbers || line->key_role != QRES_ROLE_WORD ||
        !upper_is_regular(lines, line) || upper_is_setting(line)) {
        return false;
    }
    below = upper_facts(lines, index + 1);
    return line->has_time_name ||
           (line->known != 0 && line->width > 2 && index + 1 == lines->count) ||
           (below.units == below.filled && below.units == line->filled);
}

/* Names, units or types: words where the rows have values. */
static bool has_labels(const struct upper_lines *lines, uint32_t index,
                       const struct qres_line_facts *line) {
    const struct qres_row_profile *profile = &lines->profile;

    if (line->values != 0) {
        return has_numbered_names(lines, index, line) ||
               (line->has_time_name && upper_is_regular(lines, line) &&
                line->labels > line->values);
    }
    if (line->has_data_word && line->known == 0) {
        return false;
    }
    if (line->marker != 0 && (line->width > profile->columns ||
                              line->is_assignment || profile->columns == 1)) {
        return line->has_time_name && !line->is_assignment && line->cells > 1;
    }
    return line->labels * 2 >= profile->value_columns &&
           line->cells * 2 > profile->columns &&
           (line->filled > 1 || profile->columns == 1 ||
            (line->key.size == 0 && profile->columns == 2)) &&
           (profile->columns > 1 || line->cells == 1);
}

bool upper_is_channel_setting(const struct upper_lines *lines,
                              const struct qres_line_facts *line) {
    return line->key_role == QRES_ROLE_WORD &&
           lines->profile.column[0].role != QRES_ROLE_WORD &&
           (line->quantities == 0 || !line->has_data_word) &&
           !upper_is_like_data(lines, line);
}

/* ---- the header row ------------------------------------------------------ */

static int score_as_names(const struct upper_lines *lines,
                          const struct qres_line_facts *line) {
    uint32_t columns = lines->profile.columns;
    uint32_t distinct = line->distinct < columns ? line->distinct : columns;
    int score = 4 * (int)distinct;

    if (qres_line_is_units_row(line)) {
        return (line->distinct != 0) + line->has_time_name;
    }
    score += 2 * (int)line->units + (line->has_time_name ? 10 : 0);
    if (line->marker != 0 || line->values != 0) {
        score = score / 2 + 1;
    }
    if (line->width > columns || line->cells < columns) {
        score -= 2;
    }
    return upper_is_setting(line) && !line->has_time_name ? -1 : score;
}

/* Whether the line may lie between the header row and the rows below it. */
static bool continues_block(const struct upper_lines *lines,
                            const struct qres_line_facts *line) {
    return line->filled != 0 && line->cells * 2 > lines->profile.columns &&
           (line->values == 0 ? line->words != 0
                              : lines->profile.columns > 2 &&
                                    upper_is_channel_setting(lines, line));
}

/* Distinct words of full width are names, unless a clearer line precedes. */
static bool is_complete(const struct upper_lines *lines,
                        const struct qres_line_facts *line) {
    return !qres_line_is_units_row(line) && !upper_is_setting(line) &&
           line->values == 0 && line->distinct + line->units == line->filled &&
           line->units * 4 <= line->filled &&
           (line->has_time_name ||
            (line->filled >= lines->profile.columns && line->units == 0 &&
             !lines->profile.has_times));
}

static bool has_distinct_cells(const struct upper_lines *lines,
                               uint32_t index) {
    struct qres_cell rest = upper_line(lines, index);
    struct qres_cell cell;

    while (qres_line_next_bare(&rest, lines->profile.separator, &cell)) {
        struct qres_cell others = rest;
        struct qres_cell other;

        while (qres_line_next_bare(&others, lines->profile.separator, &other)) {
            if (qres_cell_same(cell, other)) {
                return false;
            }
        }
    }
    return true;
}

/* "U,V,W" is a header row, not the units of a line with more cells. */
static bool is_wider_title(const struct upper_lines *lines,
                           const struct qres_line_facts *line, uint32_t below) {
    struct qres_line_facts names = upper_facts(lines, below);

    return line->width > lines->profile.columns && !line->has_time_name &&
           line->known * 2 < line->filled && upper_is_regular(lines, &names) &&
           names.filled == names.cells && names.units != 0 &&
           names.marker == 0 && !qres_cell_is_unit_label(names.key) &&
           has_distinct_cells(lines, below);
}

static uint32_t choose_in_block(const struct upper_lines *lines,
                                uint32_t last) {
    struct qres_line_facts best = upper_facts(lines, last);
    uint32_t names = last;

    for (uint32_t i = last; i-- > 0 && last - i <= BLOCK_LINES;) {
        struct qres_line_facts line = upper_facts(lines, i);
        bool is_candidate = has_labels(lines, i, &line);

        if ((!is_candidate && !continues_block(lines, &line)) ||
            is_wider_title(lines, &line, names) ||
            (lines->profile.columns == 1 &&
             !qres_cell_is_single_word(line.key)) ||
            (line.marker != 0 && best.marker == 0 &&
             !qres_line_is_units_row(&best))) {
            break;
        }
        if (!is_candidate || (is_complete(lines, &best) &&
                              (best.has_time_name || !line.has_time_name ||
                               upper_is_setting(&line)))) {
            continue;
        }
        /* Only a line with a timestamp's name overrules ordinary names. */
        if (score_as_names(lines, &line) +
                    (qres_line_is_units_row(&best)
                         ? !qres_cell_is_unit_label(line.key)
                         : best.key.size == 0 && line.filled == line.cells) >
                score_as_names(lines, &best) &&
            (line.has_time_name || qres_line_is_units_row(&best) ||
             upper_is_setting(&best) || best.values != 0 ||
             best.distinct + best.units < best.filled ||
             best.filled * 2 <= line.filled)) {
            best = line;
            names = i;
        }
    }
    return names;
}

/* A sentence split at its spaces may mention a time and fit by chance. */
static bool is_distant_header(const struct upper_lines *lines,
                              const struct qres_line_facts *line,
                              uint32_t distance) {
    return line->has_time_name && line->values == 0 &&
           (lines->profile.separator != '\t' ||
            (distance <= BLOCK_LINES && qres_cell_starts_time_name(line->key)));
}

/* A title or setting that is split at its spaces may fit the rows by chance. */
static bool is_sentence(const struct upper_lines *lines,
                        const struct qres_line_facts *line,
                        uint32_t remarks_below) {
    return lines->profile.separator == '\t' &&
           (line->has_lone_sign ||
            (remarks_below > REMARKS_MAX && line->known * 2 < line->filled &&
             !qres_cell_starts_time_name(line->key)));
}

uint32_t upper_find_header_row(const struct upper_lines *lines,
                               uint32_t below) {
    uint32_t commented = NO_LINE;
    uint32_t remarks = 0; /* irregular lines, and distant comments */
    bool is_adjacent = true;

    for (uint32_t i = below; i-- > 0;) {
        struct qres_line_facts line = upper_facts(lines, i);
        bool is_exact = line.width <= lines->profile.columns &&
                        line.cells >= lines->profile.columns;

        if (has_labels(lines, i, &line) &&
            !is_sentence(lines, &line, remarks)) {
            if (line.marker == 0 &&
                (commented == NO_LINE || line.has_time_name) &&
                (is_exact || is_adjacent || line.known != 0)) {
                return choose_in_block(lines, i);
            }
            if (line.marker != 0 && commented == NO_LINE &&
                (is_exact || line.has_time_name) &&
                (is_adjacent || is_distant_header(lines, &line, below - i))) {
                commented = choose_in_block(lines, i);
            }
        }
        if (commented != NO_LINE && line.marker == 0 && line.filled != 0) {
            /* Comments between the header row and the data. */
            return (i == 0 || upper_facts(lines, i - 1).cells != line.cells) &&
                           is_exact && has_labels(lines, i, &line) &&
                           !upper_is_setting(&line) &&
                           !upper_facts(lines, commented).has_time_name
                       ? i
                       : commented;
        }
        remarks += line.words != 0 &&
                   (line.marker != 0 ? below - i > BLOCK_LINES
                                     : !upper_is_regular(lines, &line));
        is_adjacent &= line.words == 0 || line.key_role == QRES_ROLE_DATE ||
                       qres_line_is_units_row(&line);
    }
    return commented;
}

uint32_t upper_find_labelled_row(const struct upper_lines *lines, uint32_t top,
                                 uint32_t below) {
    const struct qres_row_profile *profile = &lines->profile;

    for (uint32_t i = below; i-- > top;) {
        struct qres_cell text = upper_line(lines, i);
        size_t size = qres_line_label_size(text);
        struct qres_line_facts line;

        if (size == 0) {
            continue;
        }
        qres_line_facts_read(
            &line, profile,
            (struct qres_cell){text.text + size, text.size - size});
        if (line.cells >= profile->columns &&
            line.width <= profile->columns + (line.key.size != 0) &&
            line.values == 0 && line.distinct > 1 &&
            (line.key.size != 0 || profile->column[0].role != QRES_ROLE_WORD) &&
            line.labels + 1 >= profile->value_columns) {
            return i;
        }
    }
    return NO_LINE;
}

bool upper_share_names(const struct upper_lines *lines, uint32_t a,
                       uint32_t b) {
    return qres_lines_share_names(upper_line(lines, a), upper_line(lines, b),
                                  lines->profile.separator);
}

uint32_t upper_find_first_copy(const struct upper_lines *lines,
                               uint32_t names) {
    for (uint32_t i = 0; i < names; i++) {
        struct qres_line_facts line = upper_facts(lines, i);

        if (line.values == 0 && line.marker == 0 &&
            !qres_line_is_units_row(&line) && has_labels(lines, i, &line) &&
            upper_share_names(lines, i, names) &&
            (i + 1 == names ? qres_cell_same(upper_line(lines, i),
                                             upper_line(lines, names))
                            : upper_facts(lines, names - 1).values != 0 ||
                                  upper_facts(lines, i + 1).values != 0)) {
            return i;
        }
    }
    return names;
}
