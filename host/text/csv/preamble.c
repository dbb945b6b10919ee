/*
 * preamble.c: finds the header row and the first row above a run of data.
 *
 * Module: text/csv. Rules: docs/reference/text-tables.md.
 *
 * The first line that is written like the data is a row. The block of lines
 * with words nearest above it contains the header row, along with any rows of
 * groups, types and units.
 */
#include "preamble.h"

#include <string.h>

#include "cell_form.h"
#include "native_only.h"
#include "upper_lines.h"

static void doubt(const struct upper_lines *lines, enum qres_head_doubt cause,
                  uint32_t index) {
    if (lines->choice->doubt == QRES_DOUBT_NONE) {
        lines->choice->doubt = cause;
        lines->choice->doubt_from = upper_start(lines, index);
    }
}

/* ---- the first row ------------------------------------------------------- */

static uint32_t find_like_data(const struct upper_lines *lines, uint32_t from) {
    for (; from < lines->count; from++) {
        struct qres_line_facts line = upper_facts(lines, from);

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
static bool is_empty_description(const struct upper_lines *lines,
                                 uint32_t names, uint32_t index) {
    return index <= names + 2 && upper_facts(lines, index).cells > 1 &&
           (qres_cell_has(upper_line(lines, index), '"') ||
            (index == names + 2 && lines->profile.has_times) ||
            (names != 0 && upper_facts(lines, names - 1).cells > 1 &&
             upper_facts(lines, names - 1).marker == 0));
}

/* After the last line below the names that describes the columns. */
static uint32_t skip_descriptions(const struct upper_lines *lines,
                                  uint32_t names, uint32_t first) {
    uint32_t rows = names + 1;
    uint32_t settings = 0;

    for (uint32_t i = rows; i < first; i++) {
        struct qres_line_facts line = upper_facts(lines, i);
        /* An empty row of statistics below the units, or "[Data]". */
        bool is_padding =
            i == rows &&
            (line.filled == 0
                 ? is_empty_description(lines, names, i)
                 : names != 0 && line.cells == 1 &&
                       line.key_role == QRES_ROLE_WORD && !line.has_data_word &&
                       lines->profile.columns > 1);

        if (is_padding || line.marker != 0 ||
            qres_line_is_filler(&line, upper_line(lines, i)) ||
            (line.values == 0 && line.labels != 0 && !line.has_data_word &&
             line.cells * 2 > lines->profile.columns &&
             (line.filled > 1 || line.units != 0) && !is_status_row(&line) &&
             (i == rows || (qres_line_is_units_row(&line) && settings == 0) ||
              qres_cell_is_unit_label(line.key)) &&
             !upper_share_names(lines, i, names))) {
            rows = i + 1;
        } else if (upper_is_channel_setting(lines, &line) && line.cells > 1 &&
                   !upper_share_names(lines, i, names)) {
            settings++;
            if (upper_is_setting(&line) ||
                lines->profile.column[0].role == QRES_ROLE_NULL) {
                rows = i + 1;
            }
        } else if (line.filled != 0) {
            break;
        }
    }
    return rows;
}

/* After the last line that cannot be a row of a table without names. */
static uint32_t skip_titles(const struct upper_lines *lines, uint32_t top,
                            uint32_t first) {
    const struct qres_row_profile *profile = &lines->profile;
    bool has_axis = profile->column[0].role == QRES_ROLE_DATE ||
                    profile->column[0].fractions != 0;
    uint32_t rows = top;

    for (uint32_t i = top; i < first; i++) {
        struct qres_line_facts line = upper_facts(lines, i);
        bool is_narrow = line.cells * 2 < profile->columns &&
                         (line.cells >= 64 ||
                          (profile->other_widths >> line.cells & 1) == 0);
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
            if (!is_title && line.values + line.words != 0) {
                break;
            }
        } else if (line.key_role == QRES_ROLE_DATE && profile->has_times) {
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
 * One or two lines of numbers above a complete header row are settings. With a
 * timestamp, with names of their own, or if there are more, they are rows.
 */
static uint32_t skip_numeric_settings(const struct upper_lines *lines,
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
    line = upper_facts(lines, names);
    if (line.filled < lines->profile.columns || qres_line_is_units_row(&line) ||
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
    if (!line.has_time_name && upper_find_header_row(lines, first) != NO_LINE) {
        /* A message among the first rows, or a second header row. */
        if (line.distinct > 1 || line.known != 0) {
            doubt(lines, QRES_DOUBT_NAMES, names);
        }
        return first;
    }
    if (!line.has_time_name) {
        doubt(lines, QRES_DOUBT_ROW, first);
    }
    return find_like_data(lines, names);
}

/* Whether the lines above `names` are a table of text with its own header. */
static bool is_in_text_table(const struct upper_lines *lines, uint32_t names) {
    struct qres_line_facts top = upper_facts(lines, 0);

    if (names < 2 || upper_facts(lines, names).known != 0 || top.known == 0 ||
        top.values != 0 || top.filled != top.cells || upper_is_setting(&top)) {
        return false;
    }
    for (uint32_t i = 0; i < names; i++) {
        struct qres_line_facts line = upper_facts(lines, i);

        if (!upper_is_regular(lines, &line) || line.words == 0) {
            return false;
        }
    }
    return true;
}

/* Returns NO_LINE if the line is only the last of the settings. */
static uint32_t confirm_header_row(const struct upper_lines *lines,
                                   uint32_t names) {
    const struct qres_row_profile *profile = &lines->profile;
    struct qres_line_facts line = upper_facts(lines, names);
    struct qres_line_facts above = upper_facts(lines, names - (names != 0));

    if (names != 0 && upper_is_setting(&line) && !line.has_time_name &&
        (line.is_assignment || profile->columns == 2 ||
         profile->column[0].role == QRES_ROLE_DATE)) {
        return NO_LINE;
    }
    if (line.cells < profile->columns &&
        (line.cells >= QRES_PROFILE_COLUMNS ||
         profile->column[line.cells].role != QRES_ROLE_NULL) &&
        (line.cells >= 64 || (profile->other_widths >> line.cells & 1) == 0)) {
        doubt(lines, QRES_DOUBT_WIDTH, names);
    }
    if (names != 0 && profile->columns == 1 && line.known == 0 &&
        above.labels != 0 && above.marker == 0 &&
        qres_cell_is_single_word(above.key) &&
        !qres_cell_is_single_word(line.key)) {
        doubt(lines, QRES_DOUBT_SETTING, names);
    }
    /* "operator,Bob" below "gain,10" has the form of a header row. */
    if (names != 0 && line.known == 0 && line.units == 0 && line.width == 2 &&
        line.key.size > 2 && above.width == 2 && above.marker == 0 &&
        line.marker == 0 && above.key_role == QRES_ROLE_WORD &&
        (profile->has_times || names > 1)) {
        doubt(lines, QRES_DOUBT_SETTING, names);
    }
    return names;
}

/* Words that are not delimited like the rows, directly above them. */
static void doubt_missing_header(const struct upper_lines *lines,
                                 uint32_t rows) {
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
    if (has_time_name && cells * 2 > lines->profile.columns &&
        lines->profile.columns > 1) {
        doubt(lines, QRES_DOUBT_WIDTH, rows - 1);
    }
}

/* Without a header row, a line of values above a title may be a row. */
static void doubt_omitted_rows(const struct upper_lines *lines, uint32_t rows) {
    for (uint32_t i = 0; i < rows; i++) {
        struct qres_line_facts line = upper_facts(lines, i);

        if (line.marker == 0 && line.words == 0 && line.values >= 3 &&
            line.matches == line.values) {
            doubt(lines, QRES_DOUBT_ROW, i);
            return;
        }
    }
}

/* A first row such as "*A,1.5" begins like a comment. */
static void doubt_marked_row(const struct upper_lines *lines, uint32_t names,
                             uint32_t rows) {
    struct qres_line_facts line;

    if (rows <= names + 1 || lines->profile.column[0].role != QRES_ROLE_WORD) {
        return;
    }
    line = upper_facts(lines, rows - 1);
    if (line.marker == 0) {
        return;
    }
    line.marker = 0;
    line.has_data_word = true;
    if (upper_is_like_data(lines, &line)) {
        doubt(lines, QRES_DOUBT_ROW, rows - 1);
    }
}

/* ---- the choice ---------------------------------------------------------- */

/* Below its first line, TOA5 has names, units and statistics, even if empty. */
static bool choose_toa5_lines(const struct upper_lines *lines) {
    struct qres_header *header = &lines->choice->header;
    uint32_t names = 1;
    uint32_t rows;

    if (!qres_line_is_toa5(lines->text)) {
        return false;
    }
    /* An editor may have inserted titles. */
    while (names < lines->count && upper_facts(lines, names).filled < 2 &&
           lines->profile.columns > 1) {
        names++;
    }
    if (names >= lines->count || upper_facts(lines, names).values != 0 ||
        upper_facts(lines, names).cells < lines->profile.columns) {
        return false;
    }
    rows = names + 1;
    for (uint32_t found = 0; found < 2 && rows < lines->count; rows++) {
        struct qres_line_facts line = upper_facts(lines, rows);

        if (line.values != 0 || (line.filled != 0 && line.words == 0)) {
            break;
        }
        found += line.cells > 1 || line.filled != 0;
    }
    header->from = upper_start(lines, names);
    header->is_there = true;
    header->rows_from = upper_start(lines, rows);
    return true;
}

static void choose_lines(const struct upper_lines *lines) {
    struct qres_header *header = &lines->choice->header;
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
    labelled =
        names == NO_LINE
            ? upper_find_labelled_row(lines, 0, first)
            : upper_find_labelled_row(
                  lines, names,
                  upper_facts(lines, names).has_time_name ? names + 1 : first);
    if (labelled != NO_LINE) {
        header->from = upper_start(lines, labelled) +
                       qres_line_label_size(upper_line(lines, labelled));
        header->is_there = true;
        rows = skip_titles(lines, labelled + 1, first);
    } else if (names != NO_LINE) {
        struct qres_cell line = upper_line(lines, names);

        /* The dialect itself removes a '#'. */
        header->from = upper_start(lines, names) +
                       (line.text[0] != '#' ? qres_line_marker_size(line) : 0);
        header->is_there = true;
        rows = skip_descriptions(lines, names, first);
        if (NATIVE_ONLY(rows != 0)) {
            doubt_marked_row(lines, names, rows);
        }
    } else {
        rows = skip_titles(lines, 0, first);
        if (rows <= first &&
            qres_line_is_numeric_title(&lines->profile, lines->text,
                                       upper_start(lines, rows))) {
            size_t at = upper_start(lines, rows);

            doubt(lines, QRES_DOUBT_ROW, rows);
            (void)qres_line_next(lines->text, &at);
            header->rows_from = at;
            return;
        }
        if (rows != 0) {
            doubt_missing_header(lines, rows);
        }
        if (NATIVE_ONLY(rows != 0)) {
            doubt_omitted_rows(lines, rows);
        }
    }
    header->rows_from = upper_start(lines, rows);
}

static int index_lines(struct upper_lines *lines, size_t to) {
    size_t at = 0;
    int result = qres_buffer_put(&lines->starts, &at, sizeof at);

    while (result == QRES_OK && at < to) {
        (void)qres_line_next(lines->text, &at);
        result = qres_buffer_put(&lines->starts, &at, sizeof at);
        lines->count++;
    }
    return result;
}

int qres_preamble_find(struct qres_preamble_choice *choice,
                       struct qres_cell text, const struct qres_data_run *run,
                       uint8_t separator, uint32_t columns) {
    struct upper_lines lines = {.text = text, .choice = choice};
    /* A short run ends at a trailer or at another table. */
    size_t to = run->rows < 3 ? run->to : text.size;
    int result = QRES_OK;

    memset(choice, 0, sizeof *choice);
    qres_row_profile_read(
        &lines.profile,
        (struct qres_cell){text.text + run->from, to - run->from},
        separator != 0 ? separator : '\n', columns);
    if (lines.profile.value_columns == 0) {
        return QRES_OK;
    }
    result =
        index_lines(&lines, (size_t)(lines.profile.rows[0].text - text.text));
    if (result == QRES_OK) {
        if (!choose_toa5_lines(&lines)) {
            choose_lines(&lines);
        }
        choice->is_decided = true;
    }
    if (choice->doubt == QRES_DOUBT_NONE &&
        run->rival < choice->header.rows_from) {
        choice->doubt = QRES_DOUBT_ROW;
        choice->doubt_from = run->rival;
    }
    qres_buffer_free(&lines.starts);
    return result;
}
