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
#include "preamble_line.h"

#define NO_LINE     UINT32_MAX
#define BLOCK_LINES 24 /* above the last line of words that may be the header */

struct upper_lines {
    struct qres_cell text;
    struct qres_row_profile profile;
    struct qres_buffer starts; /* size_t [count + 1] */
    uint32_t count;            /* lines above the first row of the profile */
    struct qres_preamble_choice *choice;
};

static size_t start_of(const struct upper_lines *lines, uint32_t index) {
    return ((const size_t *)(const void *)lines->starts.data)[index];
}

static struct qres_cell line_at(const struct upper_lines *lines,
                                uint32_t index) {
    return qres_line_at(lines->text, start_of(lines, index));
}

static struct qres_line_facts facts_at(const struct upper_lines *lines,
                                       uint32_t index) {
    struct qres_cell line = line_at(lines, index);
    struct qres_line_facts facts;

    qres_line_facts_read(&facts, &lines->profile, line);
    /* Among comments, a marker in a cell of its own is not a column name. */
    if (line.size > 1 && line.text[1] == '\t' && index < lines->count &&
        qres_line_marker_size((struct qres_cell){line.text, 1}) != 0 &&
        !facts.has_time_name &&
        (lines->text.text[start_of(lines, index + 1)] == line.text[0] ||
         (index != 0 &&
          lines->text.text[start_of(lines, index - 1)] == line.text[0]))) {
        facts.marker = 1;
        facts.cells--;
    }
    return facts;
}

static void doubt(const struct upper_lines *lines, enum qres_head_doubt cause,
                  uint32_t index) {
    if (lines->choice->doubt == QRES_DOUBT_NONE) {
        lines->choice->doubt = cause;
        lines->choice->doubt_from = start_of(lines, index);
    }
}

/* ---- kinds of lines ------------------------------------------------------ */

static bool is_regular(const struct upper_lines *lines,
                       const struct qres_line_facts *line) {
    return line->cells == lines->profile.columns;
}

static bool is_like_data(const struct upper_lines *lines,
                         const struct qres_line_facts *line) {
    const struct qres_row_profile *profile = &lines->profile;

    if (line->marker != 0 || !is_regular(lines, line) || line->labels != 0 ||
        line->values == 0) {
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

static bool is_setting(const struct qres_line_facts *line) {
    return line->is_assignment || qres_cell_is_setting(line->key);
}

/* Channels or wavelengths as names: "time,101,102". */
static bool has_numbered_names(const struct upper_lines *lines, uint32_t index,
                               const struct qres_line_facts *line) {
    struct qres_line_facts below;

    if (!line->has_rising_numbers || line->key_role != QRES_ROLE_WORD ||
        !is_regular(lines, line) || is_setting(line)) {
        return false;
    }
    below = facts_at(lines, index + 1);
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
               (line->has_time_name && is_regular(lines, line) &&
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

/* A row of settings with one value for each channel: "Range,10,10". */
static bool is_channel_setting(const struct upper_lines *lines,
                               const struct qres_line_facts *line) {
    return line->key_role == QRES_ROLE_WORD &&
           lines->profile.column[0].role != QRES_ROLE_WORD &&
           (line->quantities == 0 || !line->has_data_word) &&
           !is_like_data(lines, line);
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
    return is_setting(line) && !line->has_time_name ? -1 : score;
}

/* Whether the line may lie between the header row and the rows below it. */
static bool continues_block(const struct upper_lines *lines,
                            const struct qres_line_facts *line) {
    return line->filled != 0 && line->cells * 2 > lines->profile.columns &&
           (line->values == 0 ? line->words != 0
                              : lines->profile.columns > 2 &&
                                    is_channel_setting(lines, line));
}

/* Distinct words of full width are names, unless a clearer line precedes. */
static bool is_complete(const struct upper_lines *lines,
                        const struct qres_line_facts *line) {
    return !qres_line_is_units_row(line) && !is_setting(line) &&
           line->values == 0 && line->distinct + line->units == line->filled &&
           line->units * 4 <= line->filled &&
           (line->has_time_name ||
            (line->filled >= lines->profile.columns && line->units == 0 &&
             !lines->profile.has_times));
}

static uint32_t choose_in_block(const struct upper_lines *lines,
                                uint32_t last) {
    struct qres_line_facts best = facts_at(lines, last);
    uint32_t names = last;

    for (uint32_t i = last; i-- > 0 && last - i <= BLOCK_LINES;) {
        struct qres_line_facts line = facts_at(lines, i);
        bool is_candidate = has_labels(lines, i, &line);

        if ((!is_candidate && !continues_block(lines, &line)) ||
            (lines->profile.columns == 1 &&
             !qres_cell_is_single_word(line.key)) ||
            (line.marker != 0 && best.marker == 0 &&
             !qres_line_is_units_row(&best))) {
            break;
        }
        if (!is_candidate || (is_complete(lines, &best) &&
                              (best.has_time_name || !line.has_time_name ||
                               is_setting(&line)))) {
            continue;
        }
        /* Only a line with a timestamp's name overrules ordinary names. */
        if (score_as_names(lines, &line) +
                    (qres_line_is_units_row(&best) &&
                     !qres_cell_is_unit_label(line.key)) >
                score_as_names(lines, &best) &&
            (line.has_time_name || qres_line_is_units_row(&best) ||
             is_setting(&best) || best.values != 0 ||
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

/* The nearest block above line `below`; comments count only if adjacent. */
static uint32_t find_header_row(const struct upper_lines *lines,
                                uint32_t below) {
    uint32_t commented = NO_LINE;
    bool is_adjacent = true;

    for (uint32_t i = below; i-- > 0;) {
        struct qres_line_facts line = facts_at(lines, i);
        bool is_exact = line.width <= lines->profile.columns &&
                        line.cells >= lines->profile.columns;

        if (has_labels(lines, i, &line)) {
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
            return (i == 0 || facts_at(lines, i - 1).cells != line.cells) &&
                           is_exact && has_labels(lines, i, &line) &&
                           !is_setting(&line) &&
                           !facts_at(lines, commented).has_time_name
                       ? i
                       : commented;
        }
        is_adjacent &= line.words == 0 || line.key_role == QRES_ROLE_DATE ||
                       qres_line_is_units_row(&line);
    }
    return commented;
}

static bool share_names(const struct upper_lines *lines, uint32_t a,
                        uint32_t b) {
    return qres_lines_share_names(line_at(lines, a), line_at(lines, b),
                                  lines->profile.separator);
}

/* A logger that restarts repeats its header row, perhaps in another order. */
static uint32_t find_first_copy(const struct upper_lines *lines,
                                uint32_t names) {
    for (uint32_t i = 0; i < names; i++) {
        struct qres_line_facts line = facts_at(lines, i);

        if (line.values == 0 && line.marker == 0 &&
            !qres_line_is_units_row(&line) && has_labels(lines, i, &line) &&
            share_names(lines, i, names) &&
            (i + 1 == names
                 ? qres_cell_same(line_at(lines, i), line_at(lines, names))
                 : facts_at(lines, names - 1).values != 0 ||
                       facts_at(lines, i + 1).values != 0)) {
            return i;
        }
    }
    return names;
}

/* ---- the first row ------------------------------------------------------- */

static uint32_t find_like_data(const struct upper_lines *lines, uint32_t from) {
    for (; from < lines->count; from++) {
        struct qres_line_facts line = facts_at(lines, from);

        if (is_like_data(lines, &line)) {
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

/* After the last line below the names that describes the columns. */
static uint32_t skip_descriptions(const struct upper_lines *lines,
                                  uint32_t names, uint32_t first) {
    uint32_t rows = names + 1;
    uint32_t settings = 0;

    for (uint32_t i = rows; i < first; i++) {
        struct qres_line_facts line = facts_at(lines, i);

        if (line.marker != 0 || qres_line_is_filler(&line, line_at(lines, i)) ||
            (line.values == 0 && line.labels != 0 && !line.has_data_word &&
             line.cells * 2 > lines->profile.columns &&
             (line.filled > 1 || line.units != 0) && !is_status_row(&line) &&
             (i == rows || (qres_line_is_units_row(&line) && settings == 0) ||
              qres_cell_is_unit_label(line.key)) &&
             !share_names(lines, i, names))) {
            rows = i + 1;
        } else if (is_channel_setting(lines, &line) && line.cells > 1 &&
                   !share_names(lines, i, names)) {
            settings++;
            if (is_setting(&line) ||
                lines->profile.column[0].role == QRES_ROLE_NULL) {
                rows = i + 1;
            }
        } else if (line.filled != 0) {
            break;
        } else if (i == rows && i == names + 2 && line.cells > 1 &&
                   lines->profile.has_times) {
            rows = i + 1; /* an empty row of statistics below the units */
        }
    }
    return rows;
}

/* After the last line that cannot be a row of a table without names. */
static uint32_t skip_titles(const struct upper_lines *lines, uint32_t first) {
    const struct qres_row_profile *profile = &lines->profile;
    bool has_axis = profile->column[0].role == QRES_ROLE_DATE ||
                    profile->column[0].fractions != 0;
    uint32_t rows = 0;

    for (uint32_t i = 0; i < first; i++) {
        struct qres_line_facts line = facts_at(lines, i);
        bool is_narrow = line.cells * 2 < profile->columns &&
                         (line.cells >= 64 ||
                          (profile->other_widths >> line.cells & 1) == 0);
        bool is_title = line.marker != 0;

        if (line.filled == 0) {
            is_title |= i == rows && (rows != 0 || !is_regular(lines, &line));
        } else if (is_regular(lines, &line)) {
            is_title |=
                line.key_role == QRES_ROLE_WORD &&
                (is_setting(&line) || (is_channel_setting(lines, &line) &&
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
    uint32_t names =
        first < lines->count ? find_header_row(lines, lines->count) : NO_LINE;
    struct qres_line_facts line;
    uint32_t rows = 0;

    if (names == NO_LINE || names < first ||
        find_first_copy(lines, names) < first) {
        return first;
    }
    line = facts_at(lines, names);
    if (line.filled < lines->profile.columns || qres_line_is_units_row(&line) ||
        line.marker != 0) {
        return first;
    }
    for (uint32_t i = first; i < names; i = find_like_data(lines, i + 1)) {
        rows++;
    }
    if (lines->profile.has_times || rows > 2) {
        if (find_header_row(lines, first) == NO_LINE) {
            doubt(lines, QRES_DOUBT_NAMES, names);
        }
        return first;
    }
    if (!line.has_time_name && find_header_row(lines, first) != NO_LINE) {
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
    struct qres_line_facts top = facts_at(lines, 0);

    if (names < 2 || facts_at(lines, names).known != 0 || top.known == 0 ||
        top.values != 0 || top.filled != top.cells || is_setting(&top)) {
        return false;
    }
    for (uint32_t i = 0; i < names; i++) {
        struct qres_line_facts line = facts_at(lines, i);

        if (!is_regular(lines, &line) || line.words == 0) {
            return false;
        }
    }
    return true;
}

/* Returns NO_LINE if the line is only the last of the settings. */
static uint32_t confirm_header_row(const struct upper_lines *lines,
                                   uint32_t names) {
    const struct qres_row_profile *profile = &lines->profile;
    struct qres_line_facts line = facts_at(lines, names);
    struct qres_line_facts above = facts_at(lines, names - (names != 0));

    if (names != 0 && is_setting(&line) && !line.has_time_name &&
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
    struct qres_cell line = line_at(lines, rows - 1);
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

/* ---- the choice ---------------------------------------------------------- */

static void choose_lines(const struct upper_lines *lines) {
    struct qres_header *header = &lines->choice->header;
    uint32_t first = skip_numeric_settings(lines, find_like_data(lines, 0));
    uint32_t names = find_header_row(lines, first);
    uint32_t rows;

    if (names != NO_LINE && is_in_text_table(lines, names)) {
        names = 0;
        first = 1;
    } else if (names != NO_LINE) {
        names = confirm_header_row(lines, find_first_copy(lines, names));
    }
    if (names != NO_LINE) {
        struct qres_cell line = line_at(lines, names);

        /* The dialect itself removes a '#'. */
        header->from = start_of(lines, names) +
                       (line.text[0] != '#' ? qres_line_marker_size(line) : 0);
        header->is_there = true;
        rows = skip_descriptions(lines, names, first);
    } else {
        rows = skip_titles(lines, first);
        if (rows == first &&
            qres_line_is_numeric_title(&lines->profile, lines->text,
                                       start_of(lines, rows))) {
            size_t at = start_of(lines, rows);

            doubt(lines, QRES_DOUBT_ROW, rows);
            (void)qres_line_next(lines->text, &at);
            header->rows_from = at;
            return;
        }
        if (rows != 0) {
            doubt_missing_header(lines, rows);
        }
    }
    header->rows_from = start_of(lines, rows);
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
        choose_lines(&lines);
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
