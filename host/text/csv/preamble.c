/*
 * preamble.c: finds the header row and the first row above a run of data.
 *
 * Module: text/csv. Rules: spec/inference.md.
 *
 * The first line that is written like the data is a row. The block of lines
 * with words nearest above it contains the header row, along with any rows of
 * groups, types and units.
 */
#include "header_doubts.h"
#include "text_csv_private.h"

#define BLOCK_LINES 24 /* above the last line of words that may be the header */
#define BINS_MIN    8  /* sorted numbers that are names rather than readings */
#define REMARKS_MAX 8  /* between the rows and a header row of unusual names */

static struct qres_cell upper_line(const struct head_lines *lines,
                                   uint32_t index) {
    return lines->all.items[index].text;
}

/* ---- kinds of lines ------------------------------------------------------ */

static bool upper_is_units_row(const struct qres_line_facts *line) {
    return line->units * 2 > line->filled ||
           (line->units * 2 == line->filled && line->units != 0 &&
            line->known == 0) ||
           qres_cell_is_unit_label(line->key);
}

/* ",-,-" and "----,----", unlike a row of nulls. */
static bool upper_is_filler(const struct qres_line_facts *line,
                            struct qres_cell text) {
    bool has_dash = memchr(text.text, '-', text.size) != NULL;
    size_t size = 0;

    for (size_t i = 0; i < text.size; i++) {
        size += text.text[i] != '"';
    }
    return line->words == 0 && line->values == 0 &&
           (line->units != 0 || (has_dash && line->filled < line->cells &&
                                 size < 2 * (size_t)line->cells));
}

static bool upper_is_single_word(struct qres_cell cell) {
    for (size_t i = 0; i < cell.size; i++) {
        if (strchr(" =:" QRES_SEPARATORS, cell.text[i]) != NULL) {
            return false;
        }
    }
    return true;
}

static bool upper_is_regular(const struct head_lines *lines,
                             const struct qres_line_facts *line) {
    return line->cells == lines->columns;
}

static bool upper_is_like_data(const struct head_lines *lines,
                               const struct qres_line_facts *line) {
    if (line->marker != 0 || !upper_is_regular(lines, line) ||
        line->labels != 0 || line->values == 0) {
        return false;
    }
    if (lines->column[0].role == QRES_ROLE_DATE) {
        return line->key_role == QRES_ROLE_DATE &&
               qres_cell_alike(line->key, lines->column[0].example) &&
               (line->filled > 1 || lines->columns == 1);
    }
    if (lines->column[0].role == QRES_ROLE_WORD && !lines->profile.has_times &&
        !line->has_data_word) {
        return false;
    }
    return (line->matches == line->values ||
            (lines->columns == 1 && upper_is_single_word(line->key) &&
             line->key_role == lines->column[0].role)) &&
           line->values * 2 > lines->profile.value_columns &&
           (line->key_role != QRES_ROLE_WORD ||
            lines->column[0].role != QRES_ROLE_NULL ||
            lines->column[1].role == QRES_ROLE_NULL);
}

static bool upper_is_setting(const struct qres_line_facts *line) {
    return line->is_assignment || qres_cell_is_setting(line->key);
}

/* Channels or wavelengths as names: "time,101,102". */
static bool has_numbered_names(const struct head_lines *lines, uint32_t index,
                               const struct qres_line_facts *line) {
    struct qres_line_facts below;

    if (!line->has_rising_numbers || line->key_role != QRES_ROLE_WORD ||
        !upper_is_regular(lines, line) || upper_is_setting(line)) {
        return false;
    }
    below = head_facts(lines, index + 1);
    return line->has_time_name ||
           (line->known != 0 && line->width > 2 && index + 1 == lines->count) ||
           (below.units == below.filled && below.units == line->filled);
}

/* Whether all timestamp columns have words, and one a usual name. */
static bool names_timestamps(const struct head_lines *lines, uint32_t index) {
    bool is_named = false;

    for (uint32_t i = 0; i < lines->columns; i++) {
        struct qres_cell cell = head_cell(lines, index, i);

        if (lines->column[i].role == QRES_ROLE_DATE) {
            if (qres_cell_role_of(cell) != QRES_ROLE_WORD) {
                return false;
            }
            is_named |=
                qres_cell_starts_time_name(cell) || qres_cell_is_name(cell);
        }
    }
    return is_named;
}

/* Sizes or wavelengths beside other names: "Sample,Date,0.54,0.58,Total". */
static bool has_bin_names(const struct head_lines *lines, uint32_t index,
                          const struct qres_line_facts *line) {
    return line->cells >= lines->columns && line->width <= lines->columns &&
           !line->is_assignment && line->key_role != QRES_ROLE_NUMBER &&
           (lines->profile.has_times
                ? names_timestamps(lines, index) &&
                      (line->bins >= BINS_MIN ||
                       (line->has_time_name && line->width > 2 &&
                        line->distinct + line->units == line->filled &&
                        line->width == lines->columns))
                : line->bins >= BINS_MIN &&
                      (line->known != 0 || line->labels > 1) &&
                      !upper_is_setting(line));
}

/* Names, units or types: words where the rows have values. */
static bool has_labels(const struct head_lines *lines, uint32_t index,
                       const struct qres_line_facts *line) {
    if (line->values != 0) {
        return has_numbered_names(lines, index, line) ||
               (line->has_time_name && upper_is_regular(lines, line) &&
                line->labels > line->values);
    }
    if (line->has_data_word && line->known == 0) {
        return false;
    }
    if (line->marker != 0 && (line->width > lines->columns ||
                              line->is_assignment || lines->columns == 1)) {
        return line->has_time_name && !line->is_assignment && line->cells > 1;
    }
    return line->labels * 2 >= lines->profile.value_columns &&
           line->cells * 2 > lines->columns &&
           (line->filled > 1 || lines->columns == 1 ||
            (line->key.size == 0 && lines->columns == 2)) &&
           (lines->columns > 1 || line->cells == 1);
}

/* A row of settings with one value for each channel: "Range,10,10". */
static bool upper_is_channel_setting(const struct head_lines *lines,
                                     const struct qres_line_facts *line) {
    return line->key_role == QRES_ROLE_WORD &&
           lines->column[0].role != QRES_ROLE_WORD &&
           (line->quantities == 0 || !line->has_data_word) &&
           !upper_is_like_data(lines, line);
}

/* ---- the header row ------------------------------------------------------ */

static int score_as_names(const struct head_lines *lines,
                          const struct qres_line_facts *line) {
    uint32_t columns = lines->columns;
    uint32_t distinct = line->distinct < columns ? line->distinct : columns;
    int score = 4 * (int)distinct;

    if (upper_is_units_row(line)) {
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
static bool continues_block(const struct head_lines *lines,
                            const struct qres_line_facts *line) {
    return line->filled != 0 && line->cells * 2 > lines->columns &&
           (line->values == 0
                ? line->words != 0
                : lines->columns > 2 && upper_is_channel_setting(lines, line));
}

/* Distinct words of full width are names, unless a clearer line precedes. */
static bool is_complete(const struct head_lines *lines,
                        const struct qres_line_facts *line) {
    return !upper_is_units_row(line) && !upper_is_setting(line) &&
           line->values == 0 && line->distinct + line->units == line->filled &&
           line->units * 4 <= line->filled &&
           (line->has_time_name ||
            (line->filled >= lines->columns && line->units == 0 &&
             !lines->profile.has_times));
}

static bool has_distinct_cells(const struct head_lines *lines, uint32_t index) {
    for (uint32_t i = 0; i < lines->columns; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (qres_cell_same(head_cell(lines, index, i),
                               head_cell(lines, index, k))) {
                return false;
            }
        }
    }
    return true;
}

/* "U,V,W" is a header row, not the units of a line with more cells. */
static bool is_wider_title(const struct head_lines *lines,
                           const struct qres_line_facts *line, uint32_t below) {
    struct qres_line_facts names = head_facts(lines, below);

    return line->width > lines->columns && !line->has_time_name &&
           line->known * 2 < line->filled && upper_is_regular(lines, &names) &&
           names.filled == names.cells && names.units != 0 &&
           names.marker == 0 && !qres_cell_is_unit_label(names.key) &&
           has_distinct_cells(lines, below);
}

static uint32_t choose_in_block(const struct head_lines *lines, uint32_t last) {
    struct qres_line_facts best = head_facts(lines, last);
    uint32_t names = last;

    for (uint32_t i = last; i-- > 0 && last - i <= BLOCK_LINES;) {
        struct qres_line_facts line = head_facts(lines, i);
        bool is_candidate = has_labels(lines, i, &line);

        if ((!is_candidate && !continues_block(lines, &line)) ||
            is_wider_title(lines, &line, names) ||
            (lines->columns == 1 && !upper_is_single_word(line.key)) ||
            (line.marker != 0 && best.marker == 0 &&
             !upper_is_units_row(&best))) {
            break;
        }
        if (!is_candidate || (is_complete(lines, &best) &&
                              (best.has_time_name || !line.has_time_name ||
                               upper_is_setting(&line)))) {
            continue;
        }
        /* Only a line with a timestamp's name overrules ordinary names. */
        if (score_as_names(lines, &line) +
                    (upper_is_units_row(&best)
                         ? !qres_cell_is_unit_label(line.key)
                         : best.key.size == 0 && line.filled == line.cells) >
                score_as_names(lines, &best) &&
            (line.has_time_name || upper_is_units_row(&best) ||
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
static bool is_distant_header(const struct head_lines *lines,
                              const struct qres_line_facts *line,
                              uint32_t distance) {
    return line->has_time_name && line->values == 0 &&
           (lines->separator != '\t' ||
            (distance <= BLOCK_LINES && qres_cell_starts_time_name(line->key)));
}

/* A title or setting that is split at its spaces may fit the rows by chance. */
static bool is_sentence(const struct head_lines *lines,
                        const struct qres_line_facts *line,
                        uint32_t remarks_below) {
    return lines->separator == '\t' &&
           (line->has_lone_sign ||
            (remarks_below > REMARKS_MAX && line->known * 2 < line->filled &&
             !qres_cell_starts_time_name(line->key)));
}

/* The nearest block above line `below`; comments count only if adjacent. */
static uint32_t upper_find_header_row(const struct head_lines *lines,
                                      uint32_t below) {
    uint32_t commented = NO_LINE;
    uint32_t remarks = 0; /* irregular lines, and distant comments */
    bool is_adjacent = true;

    for (uint32_t i = below; i-- > 0;) {
        struct qres_line_facts line = head_facts(lines, i);
        bool is_exact =
            line.width <= lines->columns && line.cells >= lines->columns;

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
            return (i == 0 || head_facts(lines, i - 1).cells != line.cells) &&
                           is_exact && has_labels(lines, i, &line) &&
                           !upper_is_setting(&line) &&
                           !head_facts(lines, commented).has_time_name
                       ? i
                       : commented;
        }
        remarks += line.words != 0 &&
                   (line.marker != 0 ? below - i > BLOCK_LINES
                                     : !upper_is_regular(lines, &line));
        is_adjacent &= line.words == 0 || line.key_role == QRES_ROLE_DATE ||
                       upper_is_units_row(&line);
    }
    return commented;
}

/* "Fields: a,b", "Name:,a,b" and the like, from line `top` to `below`. */
static uint32_t upper_find_labelled_row(struct head_lines *lines, uint32_t top,
                                        uint32_t below) {
    for (uint32_t i = below; i-- > top;) {
        struct qres_cell text = upper_line(lines, i);
        size_t size = qres_line_label_size(text);
        struct qres_line_facts line;

        /* Without memory, the label is missed. */
        if (size == 0 || head_lines_add(lines, text, size) != QRES_OK) {
            continue;
        }
        line = head_facts(lines, (uint32_t)lines->all.count - 1);
        lines->all.count--;
        if (line.cells >= lines->columns &&
            line.width <= lines->columns + (line.key.size != 0) &&
            line.values == 0 && line.distinct > 1 &&
            (line.key.size != 0 || lines->column[0].role != QRES_ROLE_WORD) &&
            line.labels + 1 >= lines->profile.value_columns) {
            return i;
        }
    }
    return NO_LINE;
}

static bool upper_share_names(const struct head_lines *lines, uint32_t a,
                              uint32_t b) {
    return qres_lines_share_names(upper_line(lines, a), upper_line(lines, b),
                                  lines->separator);
}

/* A logger that restarts repeats its header row, perhaps in another order. */
static uint32_t upper_find_first_copy(const struct head_lines *lines,
                                      uint32_t names) {
    for (uint32_t i = 0; i < names; i++) {
        struct qres_line_facts line = head_facts(lines, i);

        if (line.values == 0 && line.marker == 0 &&
            !upper_is_units_row(&line) && has_labels(lines, i, &line) &&
            upper_share_names(lines, i, names) &&
            (qres_cell_same(upper_line(lines, i + 1), upper_line(lines, names))
                 ? qres_cell_same(upper_line(lines, i),
                                  upper_line(lines, names))
                 : head_facts(lines, names - 1).values != 0 ||
                       head_facts(lines, i + 1).values != 0)) {
            return i;
        }
    }
    return names;
}

static void doubt(struct head_lines *lines, enum qres_head_doubt cause,
                  uint32_t index) {
    if (lines->doubt == QRES_DOUBT_NONE) {
        lines->doubt = cause;
        lines->doubt_line = index;
    }
}

/* ---- the first row ------------------------------------------------------- */

static uint32_t find_like_data(const struct head_lines *lines, uint32_t from) {
    for (; from < lines->count; from++) {
        struct qres_line_facts line = head_facts(lines, from);

        if (upper_is_like_data(lines, &line)) {
            break;
        }
    }
    return from;
}

/* "offline,offline,offline" is a row, unlike "V,V,V". */
static bool is_status_row(const struct qres_line_facts *line) {
    return line->units == 0 && line->known == 0 && line->distinct == 1 &&
           line->filled == line->cells;
}

/*
 * Whether a line of empty cells below the names lacks units, not values. Nulls
 * are not quoted, and the lines below a title or units are rarely rows.
 */
static bool is_empty_description(const struct head_lines *lines, uint32_t names,
                                 uint32_t index) {
    if (qres_line_other_separator(upper_line(lines, names), lines->separator,
                                  lines->columns) != 0) {
        return qres_cell_is_blank(upper_line(lines, index));
    }
    return index <= names + 2 && head_facts(lines, index).cells > 1 &&
           (qres_cell_has(upper_line(lines, index), '"') ||
            (index == names + 2 && lines->profile.has_times) ||
            (names != 0 && head_facts(lines, names - 1).cells > 1 &&
             head_facts(lines, names - 1).marker == 0));
}

/* After the last line below the names that describes the columns. */
static uint32_t skip_descriptions(const struct head_lines *lines,
                                  uint32_t names, uint32_t first) {
    uint32_t rows = names + 1;
    uint32_t settings = 0;

    for (uint32_t i = rows; i < first; i++) {
        struct qres_line_facts line = head_facts(lines, i);
        /* An empty row of statistics below the units, or "[Data]". */
        bool is_padding =
            i == rows &&
            (line.filled == 0 ? is_empty_description(lines, names, i)
                              : names != 0 && line.cells == 1 &&
                                    line.key_role == QRES_ROLE_WORD &&
                                    !line.has_data_word && lines->columns > 1);

        if (is_padding || line.marker != 0 ||
            upper_is_filler(&line, upper_line(lines, i)) ||
            (line.values == 0 && line.labels != 0 && !line.has_data_word &&
             line.cells * 2 > lines->columns &&
             (line.filled > 1 || line.units != 0) && !is_status_row(&line) &&
             (i == rows || (upper_is_units_row(&line) && settings == 0) ||
              qres_cell_is_unit_label(line.key)) &&
             !upper_share_names(lines, i, names))) {
            rows = i + 1;
        } else if (upper_is_channel_setting(lines, &line) && line.cells > 1 &&
                   !upper_share_names(lines, i, names)) {
            settings++;
            if (upper_is_setting(&line) ||
                lines->column[0].role == QRES_ROLE_NULL) {
                rows = i + 1;
            }
        } else if (line.filled != 0) {
            break;
        }
    }
    return rows;
}

/* After the last line that cannot be a row of a table without names. */
static uint32_t skip_titles(const struct head_lines *lines, uint32_t top,
                            uint32_t first) {
    bool has_axis = lines->column[0].role == QRES_ROLE_DATE ||
                    lines->column[0].fractions != 0;
    uint32_t rows = top;

    for (uint32_t i = top; i < first; i++) {
        struct qres_line_facts line = head_facts(lines, i);
        bool is_narrow = line.cells * 2 < lines->columns &&
                         (line.cells >= 64 ||
                          (lines->profile.other_widths >> line.cells & 1) == 0);
        bool is_title = line.marker != 0;

        if (line.filled == 0) {
            is_title |=
                i == rows && (rows != 0 || !upper_is_regular(lines, &line));
        } else if (upper_is_regular(lines, &line)) {
            is_title |= line.key_role == QRES_ROLE_WORD &&
                        (upper_is_setting(&line) ||
                         (upper_is_channel_setting(lines, &line) &&
                          (line.values == 0 || rows != 0 ||
                           (i + 1 < first && has_axis))));
            /* "=== START OF DATA ===" has as many cells by chance. */
            is_title |= line.values == 0 && line.words != 0 &&
                        line.key.size > 3 && qres_cell_has_only(line.key, "=*");
            if (!is_title && line.values + line.words != 0) {
                break;
            }
        } else if (line.key_role == QRES_ROLE_DATE &&
                   lines->profile.has_times) {
            break;
        } else {
            is_title |= line.key_role == QRES_ROLE_NUMBER
                            ? is_narrow && (line.labels != 0 || rows != 0)
                            : line.words != 0 || line.values == 0;
        }
        rows = is_title ? i + 1 : rows;
    }
    return rows;
}

/* ---- doubts -------------------------------------------------------------- */

/*
 * One or two lines of numbers above a complete header row that names a time are
 * settings. With a timestamp, or if there are more, they are rows.
 */
static uint32_t skip_numeric_settings(struct head_lines *lines,
                                      uint32_t first) {
    uint32_t names = first < lines->count
                         ? upper_find_header_row(lines, lines->count)
                         : NO_LINE;
    struct qres_line_facts line;
    uint32_t rows = 0;

    if (names == NO_LINE || names < first ||
        upper_find_first_copy(lines, names) < first) {
        return first;
    }
    line = head_facts(lines, names);
    if (line.filled < lines->columns || upper_is_units_row(&line) ||
        line.marker != 0) {
        return first;
    }
    for (uint32_t i = first; i < names; i = find_like_data(lines, i + 1)) {
        rows++;
    }
    if (lines->profile.has_times || rows > 2) {
        if (upper_find_header_row(lines, first) == NO_LINE) {
            doubt(lines, QRES_DOUBT_NAMES, names);
        }
        return first;
    }
    if (!line.has_time_name) {
        /* A message among the first rows, or a second header row. */
        if (line.distinct > 1 || line.known != 0) {
            doubt(lines, QRES_DOUBT_NAMES, names);
        }
        return first;
    }
    return find_like_data(lines, names);
}

/* Whether the lines above `names` are a table of text with its own header. */
static bool is_in_text_table(const struct head_lines *lines, uint32_t names) {
    struct qres_line_facts top = head_facts(lines, 0);

    if (names < 2 || head_facts(lines, names).known != 0 || top.known == 0 ||
        top.values != 0 || top.filled != top.cells || upper_is_setting(&top)) {
        return false;
    }
    for (uint32_t i = 0; i < names; i++) {
        struct qres_line_facts line = head_facts(lines, i);

        if (!upper_is_regular(lines, &line) || line.words == 0) {
            return false;
        }
    }
    return true;
}

/* Returns NO_LINE if the line is only the last of the settings. */
static uint32_t confirm_header_row(struct head_lines *lines, uint32_t names) {
    struct qres_line_facts line = head_facts(lines, names);
    struct qres_line_facts above = head_facts(lines, names - (names != 0));

    if (names != 0 && upper_is_setting(&line) && !line.has_time_name &&
        (line.is_assignment || lines->columns == 2 ||
         lines->column[0].role == QRES_ROLE_DATE)) {
        return NO_LINE;
    }
    if (line.cells < lines->columns &&
        (line.cells >= QRES_PROFILE_COLUMNS ||
         lines->column[line.cells].role != QRES_ROLE_NULL) &&
        (line.cells >= 64 ||
         (lines->profile.other_widths >> line.cells & 1) == 0)) {
        doubt(lines, QRES_DOUBT_WIDTH, names);
    }
    if (names != 0 && lines->columns == 1 && line.known == 0 &&
        above.labels != 0 && above.marker == 0 &&
        upper_is_single_word(above.key) && !upper_is_single_word(line.key)) {
        doubt(lines, QRES_DOUBT_SETTING, names);
    }
    /* "operator,Bob" below "gain,10" has the form of a header row. */
    if (names != 0 && line.known == 0 && line.units == 0 && line.width == 2 &&
        line.key.size > 2 && above.width == 2 && above.marker == 0 &&
        line.marker == 0 && above.key_role == QRES_ROLE_WORD &&
        (lines->profile.has_times || names > 1)) {
        doubt(lines, QRES_DOUBT_SETTING, names);
    }
    return names;
}

/* Words that are not delimited like the rows, directly above them. */
static void doubt_missing_header(struct head_lines *lines, uint32_t rows) {
    struct qres_cell line = upper_line(lines, rows - 1);
    size_t cells = qres_row_count_cells(line, QRES_BLANKS);
    struct qres_cell cell;
    bool has_time_name = false;

    while (qres_line_next_bare(&line, QRES_BLANKS, &cell)) {
        if (qres_role_is_value(qres_cell_role_of(cell))) {
            return;
        }
        has_time_name |= qres_cell_starts_time_name(cell);
    }
    if (has_time_name && cells * 2 > lines->columns && lines->columns > 1) {
        doubt(lines, QRES_DOUBT_WIDTH, rows - 1);
    }
}

/* Without a header row, a line like the data is a row even above a title. */
static uint32_t find_row_among_titles(const struct head_lines *lines,
                                      uint32_t rows) {
    for (uint32_t i = 0; i < rows; i++) {
        struct qres_line_facts line = head_facts(lines, i);

        if (line.marker == 0 && line.words == 0 && line.values >= 3 &&
            line.matches == line.values) {
            return i;
        }
    }
    return rows;
}

/* A row such as "*A,1.5" begins like a comment, but without a space. */
static bool is_marked_row(const struct head_lines *lines, uint32_t index) {
    struct qres_line_facts line = head_facts(lines, index);

    if (line.marker == 0 || lines->column[0].role != QRES_ROLE_WORD ||
        upper_line(lines, index).text[line.marker - 1] == ' ') {
        return false;
    }
    line.marker = 0;
    line.has_data_word = true;
    return upper_is_like_data(lines, &line);
}

/* ---- the choice ---------------------------------------------------------- */

/* Below its first line, TOA5 has names, units and statistics, even if empty. */
static bool choose_toa5_lines(struct head_lines *lines) {
    uint32_t names = 1;
    uint32_t rows;

    if (!qres_line_is_toa5(upper_line(lines, 0))) {
        return false;
    }
    /* An editor may have inserted titles. */
    while (names < lines->count && head_facts(lines, names).filled < 2 &&
           lines->columns > 1) {
        names++;
    }
    if (names >= lines->count || head_facts(lines, names).values != 0 ||
        head_facts(lines, names).cells < lines->columns) {
        return false;
    }
    rows = names + 1;
    for (uint32_t found = 0; found < 2 && rows < lines->count; rows++) {
        struct qres_line_facts line = head_facts(lines, rows);

        if (line.values != 0 || (line.filled != 0 && line.words == 0)) {
            break;
        }
        found += line.cells > 1 || line.filled != 0;
    }
    lines->names = names;
    lines->first_row = rows;
    return true;
}

/* Station and channel codes: "94255,2018,1000". */
static bool is_numeric_title(struct head_lines *lines, uint32_t index) {
    const struct qres_row_profile *below = &lines->profile;
    uint32_t from = lines->count;
    uint32_t to = below->rows[below->row_count - 1] + 1;
    struct qres_line_facts line;
    bool is_title;

    head_lines_profile(lines, index + 1, (uint32_t)lines->all.count,
                       QRES_PROFILE_ROWS);
    line = head_facts(lines, index);
    is_title = below->row_count == QRES_PROFILE_ROWS && !below->has_times &&
               line.oversized >= 3 && line.distinct > line.oversized &&
               line.oversized * 2 >= below->value_columns &&
               line.key.size >= lines->column[0].digits_max + 2;
    head_lines_profile(lines, from, to, QRES_PROFILE_ROWS);
    return is_title;
}

/* If names are lacking, only a date and a time show that none is shifted. */
static bool is_otherwise_delimited(struct head_lines *lines, uint32_t index) {
    struct qres_cell line = upper_line(lines, index);
    uint8_t other =
        qres_line_other_separator(line, lines->separator, lines->columns);
    uint32_t times = 0;
    bool are_words = lines->columns > 2;
    uint32_t count = 0;
    struct qres_cell name;

    for (; other != 0 && qres_line_next_bare(&line, other, &name) &&
           name.size != 0;
         count++) {
        are_words &= !qres_cell_has(name, ' ');
        times += count < lines->columns && qres_cell_starts_time_name(name) &&
                 lines->column[count].role == QRES_ROLE_DATE;
    }
    if (count < lines->columns && times > 1) {
        doubt(lines, QRES_DOUBT_WIDTH, index);
    }
    return count == lines->columns ? times != 0 || are_words : times > 1;
}

/* "Titles:,a,b" above "Units:,V,A" is no setting. */
static bool is_above_units(const struct head_lines *lines, uint32_t index,
                           const struct qres_line_facts *line) {
    return upper_is_regular(lines, line) && line->width == line->cells &&
           line->distinct * 2 > line->filled && lines->columns > 2 &&
           qres_cell_is_unit_label(head_cell(lines, index + 1, 0));
}

/* Names that count only if there is no ordinary header row above `first`. */
static uint32_t find_unusual_header(struct head_lines *lines, uint32_t first) {
    for (uint32_t i = first; i-- > 0 && first - i <= REMARKS_MAX;) {
        struct qres_line_facts line = head_facts(lines, i);

        if (line.marker == 0 && line.labels != 0 &&
            (line.values != 0 ? has_bin_names(lines, i, &line)
                              : is_above_units(lines, i, &line) ||
                                    is_otherwise_delimited(lines, i))) {
            return i;
        }
    }
    return NO_LINE;
}

static void choose_lines(struct head_lines *lines) {
    uint32_t first = skip_numeric_settings(lines, find_like_data(lines, 0));
    uint32_t names = upper_find_header_row(lines, first);
    uint32_t labelled;
    uint32_t rows;

    if (names != NO_LINE && is_in_text_table(lines, names)) {
        names = 0;
        first = 1;
    } else if (names != NO_LINE) {
        names = confirm_header_row(lines, upper_find_first_copy(lines, names));
    }
    if (names == NO_LINE || head_facts(lines, names).distinct == 0) {
        uint32_t unusual = find_unusual_header(lines, first);

        names = unusual != NO_LINE ? unusual : names;
    }
    labelled =
        names == NO_LINE
            ? upper_find_labelled_row(lines, 0, first)
            : upper_find_labelled_row(
                  lines, names,
                  head_facts(lines, names).has_time_name ? names + 1 : first);
    if (labelled != NO_LINE) {
        names = labelled;
        lines->names_from = qres_line_label_size(upper_line(lines, labelled));
        rows = skip_titles(lines, labelled + 1, first);
    } else if (names != NO_LINE) {
        struct qres_cell line = upper_line(lines, names);

        /* The dialect itself removes a '#'. */
        lines->names_from =
            (line.text[0] != '#' ? qres_line_marker_size(line) : 0);
        rows = skip_descriptions(lines, names, first);
        while (rows > names + 1 && is_marked_row(lines, rows - 1)) {
            rows--;
        }
    } else {
        rows = find_row_among_titles(lines, skip_titles(lines, 0, first));
        rows += rows <= first && is_numeric_title(lines, rows);
        if (rows != 0) {
            doubt_missing_header(lines, rows);
        }
    }
    lines->names = names;
    lines->first_row = rows;
}

void head_lines_search_up(struct head_lines *lines) {
    if (!choose_toa5_lines(lines)) {
        choose_lines(lines);
    }
}
