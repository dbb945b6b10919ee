/*
 * layout_tracker.c: classifies the lines below a table's first header row.
 *
 * Module: text/codec. The rules are in spec/inference.md.
 */
#include "text_codec_private.h"

#include <string.h>
#include <strings.h>

#include "fault.h"
#include "table_layout.h"
#include "text_csv.h"

#define HELD_SIZE_MAX       ((size_t)1 << 20)
#define NAME_DELIMITERS_MAX 5
#define JUDGED_CELLS        64 /* of a line that may be a header row */

static uint32_t order_count(const struct qres_layout_tracker *tracker) {
    return (uint32_t)tracker->order.count;
}

static struct qres_layout_column *
column_at(const struct qres_layout_tracker *tracker, uint32_t position) {
    return &tracker->columns.list.items[tracker->order.items[position]];
}

static unsigned form_at(const struct qres_split_line *line, uint32_t index) {
    return qres_cell_form_of(qres_split_cell(line, index));
}

static uint32_t count_values(const struct qres_split_line *line) {
    uint32_t values = 0;

    for (uint32_t i = 0; i < line->filled; i++) {
        values += qres_form_is_value(form_at(line, i));
    }
    return values;
}

static int split(const struct qres_layout_tracker *tracker,
                 struct qres_split_line *line, struct qres_cell text) {
    return qres_split_line(line, text, tracker->columns.dialect->separator);
}

/* ---- the first preamble ---------------------------------------------- */

/* Whether a line of the first preamble has the same first cell. */
static bool has_preamble_key(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    struct qres_cell key = line->text;

    if (line->row.cells < 2 || form_at(line, 0) != QRES_CELL_WORD) {
        return false;
    }
    key.size = line->spans.items[0].size + 1;
    return qres_preamble_has_line(tracker->columns.dialect, key, true);
}

/* A comment, or a line of the first preamble with any values after its key. */
static bool is_preamble(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;

    return qres_line_has_hash(line->text) ||
           qres_preamble_has_line(tracker->columns.dialect, line->text,
                                  false) ||
           (qres_form_is_value(column_at(tracker, 0)->form) &&
            has_preamble_key(tracker));
}

/* ---- data rows ------------------------------------------------------- */

/* The first timestamp column, or else the first numeric one. */
static void choose_key(struct qres_layout_tracker *tracker) {
    unsigned best = QRES_CELL_EMPTY;

    tracker->key = 0;
    for (uint32_t i = 0; i < order_count(tracker); i++) {
        unsigned form = column_at(tracker, i)->form;

        if (qres_form_is_value(form) && form > best) {
            best = form;
            tracker->key = i;
        }
    }
}

bool qres_layout_tracker_is_data(const struct qres_layout_tracker *tracker,
                                 struct qres_cell key) {
    const struct qres_layout_columns *columns = &tracker->columns;

    key = qres_cell_bare(key);
    return columns->has_values
               ? qres_cell_is_value(key)
               : !qres_cell_has_only(key, "-=") &&
                     qres_layout_columns_find(columns, qres_first_name(key)) ==
                         COLUMN_NONE;
}

/* "pump,NaN" is a row, but "Day 2," may be a title if the table has one. */
static bool is_labelled_nulls(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;

    for (uint32_t i = 0; i < order_count(tracker); i++) {
        if (column_at(tracker, i)->form < QRES_CELL_MIXED &&
            form_at(line, i) != QRES_CELL_EMPTY) {
            return false;
        }
    }
    return form_at(line, 0) != QRES_CELL_EMPTY &&
           (line->filled > 1 ||
            qres_dialect_header(tracker->columns.dialect) == 1);
}

/* Whether a line has the values of a row, in the current order of columns. */
static bool is_data(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    uint32_t count = order_count(tracker);

    if (!tracker->columns.has_values) {
        return line->filled != 0 &&
               qres_layout_columns_find(
                   &tracker->columns, qres_split_name(line, 0)) == COLUMN_NONE;
    }
    return qres_form_is_value(form_at(line, tracker->key)) ||
           (line->row.cells >= count &&
            (count_values(line) != 0 || is_labelled_nulls(tracker)) &&
            !is_preamble(tracker));
}

/* Whether the cells of a short row could be those of the first columns. */
static bool fits_columns(const struct qres_layout_tracker *tracker,
                         uint32_t count) {
    const struct qres_split_line *line = &tracker->line;
    bool has_key = !tracker->columns.has_values && line->row.cells > 1 &&
                   !qres_line_has_hash(line->text);

    for (uint32_t i = 0; i < count; i++) {
        unsigned own = column_at(tracker, i)->form;
        unsigned form = form_at(line, i);

        if (qres_form_is_value(own) && form != own && form != QRES_CELL_EMPTY) {
            return false;
        }
        has_key = has_key || (qres_form_is_value(own) && form == own);
    }
    /* Without names, a first word may select another type of record. */
    return has_key && (tracker->columns.dialect->header ||
                       qres_form_is_value(form_at(line, 0)));
}

/*
 * A short row may have been cut off by a power failure. Without a line ending,
 * it must end like the previous row with as many cells.
 */
static bool is_complete(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    uint32_t last = line->row.cells - 1;
    const struct qres_layout_column *column = column_at(tracker, last);
    struct qres_cell cell = qres_split_cell(line, last);
    size_t before = tracker->last_sizes.data[last];
    uint8_t decimals = qres_cell_count_decimals(cell);

    if (line->row.ending == QRES_ENDING_NONE) {
        return before != 0 &&
               (column->decimals != 0 ? decimals >= column->decimals
                                      : cell.size + 1 >= before);
    }
    if (last == 0) {
        return column->form == QRES_CELL_TIME
                   ? cell.size >= column->size
                   : !qres_form_is_value(column_at(tracker, 1)->form);
    }
    return before != 0 || form_at(line, last) != QRES_CELL_NUMBER ||
           decimals >= column->decimals;
}

/* Most rows may be short; a last line like them may still be truncated. */
static bool is_usual(const struct qres_layout_tracker *tracker) {
    const struct qres_row *row = &tracker->line.row;

    return tracker->headers == 0 &&
           row->cells == tracker->columns.dialect->columns &&
           (row->ending != QRES_ENDING_NONE ||
            tracker->last_sizes.data[row->cells - 1] == 0);
}

/* Whether a cell is the beginning of an ISO timestamp, and not a whole one. */
static bool is_cut_timestamp(struct qres_cell cell) {
    static const char pattern[] = "0000-00-00 00:00:0";

    for (size_t i = 0; i < cell.size; i++) {
        uint8_t byte = cell.text[i] == 'T' ? ' ' : cell.text[i];

        if (i == strlen(pattern) ||
            (is_ascii_digit(byte) ? '0' : byte) != pattern[i]) {
            return false;
        }
    }
    return cell.size != 0 && cell.size != 10 && cell.size != 16;
}

/* Whether a last line with all cells ends in zero bytes or a cut timestamp. */
static bool is_cut_off(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    uint32_t last = order_count(tracker) - 1;
    struct qres_cell cell = qres_split_cell(line, last);

    return line->row.ending == QRES_ENDING_NONE &&
           line->row.cells == last + 1 &&
           (line->text.text[line->text.size - 1] == 0 ||
            (cell.size < column_at(tracker, last)->size &&
             is_cut_timestamp(cell)));
}

/* Whether a line has all cells, and values only where the rows have them. */
static bool has_readings(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;

    for (uint32_t i = 0; i < line->filled; i++) {
        unsigned form = form_at(line, i);

        if (qres_form_is_value(form) && form != column_at(tracker, i)->form) {
            return false;
        }
    }
    return line->row.cells >= order_count(tracker) && count_values(line) != 0;
}

bool qres_layout_tracker_is_extra(const struct qres_layout_tracker *tracker) {
    struct qres_dialect dialect = *tracker->columns.dialect;
    const struct qres_split_line *line = &tracker->line;
    bool has_times = column_at(tracker, tracker->key)->form == QRES_CELL_TIME;
    bool has_text = false; /* in a column of text */
    uint32_t at = 0;
    struct qres_cell label;
    enum qres_extra kind;

    if (tracker->has_only_rows) {
        return line->row.cells == 1 && qres_cell_is_blank(line->text);
    }
    if (line->row.irregular || line->filled > order_count(tracker) ||
        is_cut_off(tracker)) {
        return qres_extra_classify(&dialect, line->text) != QRES_EXTRA_NONE;
    }
    if (has_times && form_at(line, tracker->key) == QRES_CELL_TIME) {
        return false;
    }
    for (uint32_t i = line->filled; i-- > 0;) {
        if (qres_split_cell(line, i).size != 0) {
            has_text |= column_at(tracker, i)->form >= QRES_CELL_MIXED;
            at = i;
        }
    }
    label = qres_split_cell(line, at);
    dialect.leads_with_value =
        !dialect.header && qres_form_is_value(column_at(tracker, 0)->form);
    kind = qres_cell_is_value(label)
               ? QRES_EXTRA_NONE
               : qres_extra_classify(&dialect, line->text);
    /* "on,off" may be a row, although its columns have numbers. */
    if (kind == QRES_EXTRA_WORDS) {
        return qres_preamble_has_line(&dialect, line->text, false) ||
               (!has_text &&
                (column_at(tracker, at)->form == QRES_CELL_TIME ||
                 qres_cell_has(label, ' ') || qres_cell_is_name(label) ||
                 (line->filled == 1 && line->row.cells > 2 && label.size > 3)));
    }
    if (kind != QRES_EXTRA_TOTAL && kind != QRES_EXTRA_FOOTER) {
        return kind == QRES_EXTRA_RULE;
    }
    /* "Total phosphorus" and "End of pipe" label readings. */
    if (has_readings(tracker) && qres_line_marker_size(label) == 0 &&
        !qres_label_is_footer(label)) {
        return false;
    }
    if (qres_form_is_value(column_at(tracker, at)->form) ||
        qres_cell_starts_time_name(qres_dialect_column(&dialect, at))) {
        return qres_cell_role_of(label) == QRES_ROLE_WORD;
    }
    /* Among labels, it takes a missing timestamp to tell a site from a sum. */
    return has_times && qres_split_cell(line, tracker->key).size == 0 &&
           (kind == QRES_EXTRA_TOTAL || tracker->follows_extra ||
            line->filled == 1 ||
            (label.size == 1 && line->row.cells < order_count(tracker)));
}

static int report_line(struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    uint32_t count = order_count(tracker);
    enum qres_tracked_kind kind = QRES_TRACKED_MALFORMED;

    tracker->follows_extra = qres_layout_tracker_is_extra(tracker);
    if (tracker->follows_extra) {
        kind = QRES_TRACKED_EXTRA;
    } else if (tracker->is_unmatched) {
        kind = QRES_TRACKED_UNMATCHED;
    } else if (line->row.irregular || line->filled > count) {
        kind = QRES_TRACKED_MALFORMED;
    } else if (line->row.cells >= count) {
        kind = QRES_TRACKED_ROW;
    } else if (is_usual(tracker) || (fits_columns(tracker, line->row.cells) &&
                                     is_complete(tracker))) {
        size_t size = qres_split_cell(line, line->row.cells - 1).size;

        tracker->last_sizes.data[line->row.cells - 1] =
            (uint8_t)(size < UINT8_MAX ? size + 1 : UINT8_MAX);
        kind = QRES_TRACKED_ROW;
    }
    return tracker->report(tracker->context, kind, line->text);
}

/* ---- header rows ----------------------------------------------------- */

static bool is_status(struct qres_cell cell) {
    static const char *const words[] = {
        "err",   "warn",  "info",    "alarm", "fail",  "fault",
        "over",  "under", "invalid", "total", "end",   "restart",
        "reset", "debug", "offline", "event", "reboot"};

    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        size_t size = strlen(words[i]);

        if (cell.size >= size &&
            strncasecmp((const char *)cell.text, words[i], size) == 0) {
            return true;
        }
    }
    return false;
}

/* Part of a line with another delimiter, rather than a name. */
static bool is_delimited_text(struct qres_cell cell) {
    size_t count = 0;

    for (size_t i = 0; i + 1 < cell.size; i++) {
        count += is_byte_in(cell.text[i], QRES_SEPARATORS) &&
                 cell.text[i + 1] != ' ';
    }
    return count > NAME_DELIMITERS_MAX;
}

struct evidence {
    uint32_t cells;   /* that are not empty */
    uint32_t known;   /* names of columns */
    uint32_t numbers; /* that are not names of columns */
    bool has_word;    /* a known name that is not a number */
    bool has_time_name;
    bool is_message; /* timestamps, status words or the same word twice */
};

static struct evidence weigh(const struct qres_layout_tracker *tracker,
                             const struct qres_split_line *line) {
    const struct qres_layout_columns *columns = &tracker->columns;
    struct evidence seen = {0};

    for (uint32_t i = 0; i < line->filled && i < JUDGED_CELLS; i++) {
        struct qres_cell name = qres_split_name(line, i);
        uint32_t index = qres_layout_columns_find(columns, name);
        unsigned form = qres_cell_form_of(name);

        seen.cells += name.size != 0;
        if (index != COLUMN_NONE) {
            seen.known++;
            seen.has_word |= !qres_form_is_value(form);
            seen.has_time_name |=
                columns->list.items[index].form == QRES_CELL_TIME ||
                (columns->list.items[index].form == QRES_CELL_MIXED &&
                 qres_cell_is_time_name(name));
        } else if (form == QRES_CELL_TIME) {
            return (struct evidence){0};
        } else {
            seen.numbers += form == QRES_CELL_NUMBER;
            seen.is_message |=
                is_delimited_text(name) ||
                (i < 2 && is_status(name) &&
                 (i == 0 || !qres_cell_is_name(name))) ||
                (i != 0 && name.size != 0 &&
                 qres_cell_same(name, qres_split_name(line, i - 1)));
        }
    }
    return seen;
}

static bool is_certain(const struct qres_layout_tracker *tracker,
                       const struct evidence *seen) {
    if (!seen->has_word || seen->cells < 2) {
        return false;
    }
    if (!tracker->columns.has_values) {
        return seen->known >= 2 && seen->known * 2 > seen->cells;
    }
    return seen->known * 2 > seen->cells ||
           (seen->has_time_name && (seen->numbers == 0 || seen->cells > 2));
}

/*
 * Whether a line differs from the rows in one cell at most, as "BD,unit6" does
 * below "82,unit2". Nulls and text in a text column are no evidence of names.
 */
static bool resembles_rows(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    uint32_t misfits = 0;

    if (line->row.cells != order_count(tracker)) {
        return false;
    }
    for (uint32_t i = 0; i < line->filled; i++) {
        struct qres_cell cell = qres_split_name(line, i);
        unsigned own = column_at(tracker, i)->form;
        unsigned form = form_at(line, i);

        if (form == QRES_CELL_EMPTY || form == own || own == QRES_CELL_EMPTY ||
            own == QRES_CELL_WORD) {
            continue;
        }
        if (own == QRES_CELL_TIME || qres_cell_is_name(cell) ||
            qres_cell_is_time_name(cell)) {
            return false;
        }
        misfits++;
    }
    return misfits <= 1;
}

/* Words where every row has values; the next row has to confirm it. */
static bool is_possible(const struct qres_layout_tracker *tracker,
                        const struct evidence *seen) {
    return tracker->columns.has_values && !tracker->expects_units &&
           seen->cells >= 2 && seen->numbers == 0 && !seen->is_message &&
           count_values(&tracker->line) == 0 &&
           (qres_form_is_value(column_at(tracker, 0)->form) ||
            column_at(tracker, tracker->key)->form == QRES_CELL_TIME) &&
           (seen->known != 0 ||
            (!is_preamble(tracker) && !resembles_rows(tracker)));
}

static bool is_units(const struct qres_split_line *line) {
    uint32_t units = 0;
    uint32_t cells = 0;

    for (uint32_t i = 0; i < line->filled; i++) {
        cells += qres_split_cell(line, i).size != 0;
        units += qres_cell_is_unit(qres_split_cell(line, i));
    }
    return units * 2 >= cells;
}

static int keep_names(struct qres_layout_tracker *tracker,
                      const struct evidence *seen, struct qres_cell text) {
    tracker->names.size = 0;
    tracker->units.size = 0;
    tracker->is_certain = is_certain(tracker, seen);
    return qres_buffer_put(&tracker->names, text.text, text.size);
}

/* Holds a line, which may be a better header row or the units below one. */
static int hold(struct qres_layout_tracker *tracker,
                const struct evidence *seen) {
    struct qres_cell text = tracker->line.text;
    uint32_t size = (uint32_t)text.size;
    bool has_names = tracker->names.size != 0;
    bool may_be_units = has_names && tracker->units.size == 0 &&
                        seen->known == 0 && tracker->line.row.cells > 1;

    RETURN_IF_ERROR(qres_buffer_put(&tracker->held, &size, sizeof size));
    RETURN_IF_ERROR(qres_buffer_put(&tracker->held, text.text, text.size));
    if (may_be_units && (tracker->is_certain || is_units(&tracker->line))) {
        return qres_buffer_put(&tracker->units, text.text, text.size);
    }
    return is_certain(tracker, seen) || (!(has_names && tracker->is_certain) &&
                                         is_possible(tracker, seen))
               ? keep_names(tracker, seen, text)
               : QRES_OK;
}

/* Whether the line after a possible header row has its cells. */
static bool is_confirmed(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    const struct qres_split_line *names = &tracker->split_names;

    if (line->filled > names->row.cells ||
        (line->row.cells < names->filled &&
         !qres_cell_is_name(qres_split_name(names, 0)))) {
        return false;
    }
    for (uint32_t i = 0; i < names->filled && i < JUDGED_CELLS; i++) {
        uint32_t index = qres_layout_columns_find(&tracker->columns,
                                                  qres_split_name(names, i));

        if (index != COLUMN_NONE && form_at(line, i) == QRES_CELL_TIME &&
            tracker->columns.list.items[index].form != QRES_CELL_TIME) {
            return false;
        }
    }
    return true;
}

/* Switches to the split header row; `line` is its first row, or empty. */
static int adopt_names(struct qres_layout_tracker *tracker) {
    struct u32_array order = {0};
    struct qres_cell units = {tracker->units.data, tracker->columns.has_units
                                                       ? tracker->units.size
                                                       : 0};
    int result = split(tracker, &tracker->split_units, units);

    if (result == QRES_OK) {
        result =
            qres_layout_columns_match(&tracker->columns, &tracker->split_names,
                                      &tracker->split_units, &order);
    }
    tracker->headers++;
    tracker->is_unmatched = result == QRES_E_RANGE;
    if (result != QRES_OK) {
        ARRAY_FREE(&order);
        return tracker->is_unmatched ? QRES_OK : result;
    }
    ARRAY_FREE(&tracker->order);
    tracker->order = order;
    for (uint32_t i = 0; i < order_count(tracker); i++) {
        struct qres_layout_column *column = column_at(tracker, i);
        unsigned form = form_at(&tracker->line, i);

        if (column->form == QRES_CELL_EMPTY || qres_form_is_value(form)) {
            column->form = (uint8_t)form;
        }
    }
    choose_key(tracker);
    return QRES_OK;
}

/* Whether the line below a header row is a statistic of the rows above. */
static bool begins_summary(const struct qres_layout_tracker *tracker) {
    for (uint32_t i = 0; i < tracker->line.filled; i++) {
        if (form_at(&tracker->line, i) == QRES_CELL_TIME) {
            return false;
        }
    }
    return column_at(tracker, tracker->key)->form == QRES_CELL_TIME &&
           count_values(&tracker->line) != 0 &&
           qres_layout_tracker_is_extra(tracker);
}

/* Reports the held lines; `line` is the one after them, or empty. */
static int release(struct qres_layout_tracker *tracker) {
    struct qres_cell next = tracker->line.text;
    struct qres_cell names = {tracker->names.data, tracker->names.size};
    int result = split(tracker, &tracker->split_names, names);
    bool is_head = names.size != 0 && result == QRES_OK &&
                   (tracker->is_certain || is_confirmed(tracker));

    if (is_head && !begins_summary(tracker)) {
        result = adopt_names(tracker);
    }
    for (size_t at = 0; result == QRES_OK && at < tracker->held.size;) {
        struct qres_cell text = {tracker->held.data + at + sizeof(uint32_t), 0};
        uint32_t size;

        memcpy(&size, tracker->held.data + at, sizeof size);
        text.size = size;
        at += sizeof size + size;
        result =
            is_head ? tracker->report(tracker->context, QRES_TRACKED_HEAD, text)
                    : split(tracker, &tracker->line, text);
        if (result == QRES_OK && !is_head) {
            result = report_line(tracker);
        }
    }
    tracker->held.size = 0;
    tracker->names.size = 0;
    return result == QRES_OK ? split(tracker, &tracker->line, next) : result;
}

/* Whether a line is the first row below a held header row. */
static bool is_first_row(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    uint32_t values = count_values(line);

    if (line->filled == 0 || is_preamble(tracker)) {
        return false;
    }
    if (!tracker->columns.has_values) {
        return true;
    }
    return qres_form_is_value(form_at(line, 0)) ||
           (values != 0 && (tracker->is_certain || line->filled > 2));
}

/* The usual form at a position, which a held header row may have moved. */
static unsigned expected_form(const struct qres_layout_tracker *tracker,
                              uint32_t position) {
    uint32_t index =
        tracker->names.size == 0
            ? tracker->order.items[position]
            : qres_layout_columns_find(
                  &tracker->columns,
                  qres_split_name(&tracker->split_names, position));

    return index != COLUMN_NONE ? tracker->columns.list.items[index].form
                                : (unsigned)QRES_CELL_EMPTY;
}

/*
 * Whether a line without values is a row, such as "pump,ERR" or "NaN,NaN". If
 * it were held, it would count as the title or units of an adjacent header row.
 */
static bool is_text_row(const struct qres_layout_tracker *tracker,
                        const struct evidence *seen) {
    const struct qres_split_line *line = &tracker->line;
    bool has_names = tracker->names.size != 0;
    uint32_t count =
        has_names ? tracker->split_names.filled : order_count(tracker);
    bool has_data = false;
    bool has_label = false; /* so "pump,<5 mA>" is not a units row */

    if (line->row.cells < count || line->filled > count ||
        (has_names ? !tracker->is_certain
                   : line->filled < 2 || is_possible(tracker, seen)) ||
        is_preamble(tracker) ||
        (tracker->columns.has_values &&
         (seen->known != 0 || has_preamble_key(tracker)))) {
        return false;
    }
    /* Units may be any words, and the first column often has none. */
    if (has_names && tracker->columns.has_units &&
        qres_split_cell(line, 0).size == 0) {
        return false;
    }
    for (uint32_t i = 0; i < line->filled; i++) {
        struct qres_cell cell = qres_split_cell(line, i);
        unsigned own = expected_form(tracker, i);

        if (form_at(line, i) == QRES_CELL_EMPTY) {
            has_data |= cell.size > 1 && !qres_cell_has_only(cell, "-");
        } else if (own >= QRES_CELL_MIXED) {
            has_data = true;
            has_label |= i == 0 && !qres_cell_describes_column(cell);
        } else if ((i == 0 && !has_names) || own == QRES_CELL_TIME ||
                   (!has_label && qres_cell_describes_column(cell))) {
            return false;
        }
    }
    return has_data;
}

/*
 * Where a file without a final line ending was concatenated with another, a
 * header row continues the last row. Returns its offset in the line, or 0.
 */
static size_t find_joined_names(const struct qres_layout_tracker *tracker) {
    const struct qres_split_line *line = &tracker->line;
    uint32_t at = line->filled;
    struct qres_cell cell;

    while (at != 0 && form_at(line, at - 1) == QRES_CELL_WORD) {
        at--;
    }
    for (uint32_t i = at != 0 ? at - 1 : 0; i + 1 < line->filled && i <= at;
         i++) {
        for (cell = qres_split_cell(line, i);
             cell.size != 0 && cell.size < JUDGED_CELLS;
             cell.text++, cell.size--) {
            if (qres_layout_columns_find(&tracker->columns, cell) !=
                COLUMN_NONE) {
                return (size_t)(cell.text - line->text.text);
            }
        }
    }
    return 0;
}

/* Such a line is malformed, but the rows below it follow its names. */
static int follow_joined_names(struct qres_layout_tracker *tracker) {
    struct qres_cell text = tracker->line.text;
    size_t at = find_joined_names(tracker);
    struct evidence seen;
    int result;

    text.text += at;
    text.size -= at;
    result = split(tracker, &tracker->split_names, text);
    seen = weigh(tracker, &tracker->split_names);
    return result == QRES_OK && at != 0 && seen.known >= 2 &&
                   is_certain(tracker, &seen)
               ? keep_names(tracker, &seen, text)
               : result;
}

/* ---- the stream ------------------------------------------------------ */

int qres_layout_tracker_begin(struct qres_layout_tracker *tracker,
                              const struct u32_array *order) {
    int result =
        qres_buffer_put(&tracker->last_sizes, NULL, QRES_TABLE_COLUMNS_MAX);

    if (result == QRES_OK) {
        memset(tracker->last_sizes.data, 0, QRES_TABLE_COLUMNS_MAX);
    }
    if (result == QRES_OK && order != NULL) {
        result = ARRAY_APPEND(&tracker->order, order->items, order->count);
    }
    for (uint32_t i = 0;
         result == QRES_OK && order == NULL && i < tracker->columns.first_count;
         i++) {
        result = ARRAY_PUSH(&tracker->order, i);
    }
    choose_key(tracker);
    return result;
}

/*
 * Whether a long row uses the empty cells at the end of the header row. Beyond
 * those, only a remark is accepted: text after an empty cell.
 */
static bool uses_unnamed_cells(const struct qres_layout_tracker *tracker) {
    const struct qres_layout_columns *columns = &tracker->columns;
    const struct qres_split_line *line = &tracker->line;

    if (line->filled <= order_count(tracker) || line->filled > columns->limit ||
        columns->name_count >= columns->cell_count || tracker->headers != 0 ||
        !fits_columns(tracker, order_count(tracker))) {
        return false;
    }
    if (line->filled <= columns->cell_count) {
        return true;
    }
    for (uint32_t i = order_count(tracker); i < line->filled; i++) {
        if (qres_form_is_value(form_at(line, i))) {
            return false;
        }
    }
    return qres_split_cell(line, columns->name_count).size == 0 &&
           find_joined_names(tracker) == 0;
}

static int add_unnamed_columns(struct qres_layout_tracker *tracker) {
    for (uint32_t i = order_count(tracker); i < tracker->line.filled; i++) {
        RETURN_IF_ERROR(qres_layout_columns_add_unnamed(&tracker->columns));
        RETURN_IF_ERROR(ARRAY_PUSH(&tracker->order, i));
    }
    return QRES_OK;
}

static int put_row(struct qres_layout_tracker *tracker) {
    int result = tracker->held.size != 0 || tracker->names.size != 0
                     ? release(tracker)
                     : QRES_OK;

    if (result == QRES_OK && uses_unnamed_cells(tracker)) {
        result = add_unnamed_columns(tracker);
    }
    if (result == QRES_OK) {
        result = report_line(tracker);
    }
    return result == QRES_OK && tracker->columns.dialect->header &&
                   tracker->line.filled > order_count(tracker)
               ? follow_joined_names(tracker)
               : result;
}

int qres_layout_tracker_put(struct qres_layout_tracker *tracker,
                            struct qres_cell text, bool is_last) {
    struct qres_split_line *line = &tracker->line;
    int result = split(tracker, line, text);
    bool has_names = tracker->names.size != 0;
    struct evidence seen;

    if (result != QRES_OK) {
        return result;
    }
    if (text.text[text.size - 1] != '\n' && !is_last) {
        result = qres_layout_tracker_end(tracker);
        return result == QRES_OK ? tracker->report(tracker->context,
                                                   QRES_TRACKED_MALFORMED, text)
                                 : result;
    }
    if (!tracker->columns.dialect->header || line->row.size != text.size ||
        tracker->held.size + text.size > HELD_SIZE_MAX ||
        (!has_names && tracker->columns.has_values &&
         qres_form_is_value(form_at(line, tracker->key)))) {
        return put_row(tracker);
    }
    seen = weigh(tracker, line);
    RETURN_IF_ERROR(split(tracker, &tracker->split_names,
                          qres_buffer_view(&tracker->names)));
    return !is_certain(tracker, &seen) &&
                   ((has_names ? is_first_row(tracker) : is_data(tracker)) ||
                    is_text_row(tracker, &seen))
               ? put_row(tracker)
               : hold(tracker, &seen);
}

int qres_layout_tracker_end(struct qres_layout_tracker *tracker) {
    int result = split(tracker, &tracker->line, (struct qres_cell){NULL, 0});

    /* Unknown names without rows are more likely a footer. */
    tracker->names.size = tracker->is_certain ? tracker->names.size : 0;
    return result == QRES_OK ? release(tracker) : result;
}

bool qres_layout_tracker_is_in_order(
    const struct qres_layout_tracker *tracker) {
    const uint32_t *order = tracker->order.items;

    for (uint32_t i = 0; i < order_count(tracker); i++) {
        if (order[i] != i) {
            return false;
        }
    }
    return !tracker->is_unmatched;
}

void qres_layout_tracker_free(struct qres_layout_tracker *tracker) {
    qres_layout_columns_free(&tracker->columns);
    ARRAY_FREE(&tracker->line.spans);
    ARRAY_FREE(&tracker->split_names.spans);
    ARRAY_FREE(&tracker->split_units.spans);
    ARRAY_FREE(&tracker->order);
    qres_buffer_free(&tracker->held);
    qres_buffer_free(&tracker->names);
    qres_buffer_free(&tracker->units);
    qres_buffer_free(&tracker->last_sizes);
}
