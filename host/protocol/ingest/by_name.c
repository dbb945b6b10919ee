/*
 * by_name.c: lines that begin with the name of their sensor.
 *
 * Module: protocol/ingest. Each line is split by itself. Lines are gathered
 * into a row until a name repeats or the timestamp changes.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "number_text.h"
#include "protocol_ingest_private.h"
#include "text_csv.h"

#define STATE_SIZE_MAX 40
#define ROW_TEXT_MAX   32768 /* bytes of the lines of a row */

struct named_line {
    uint8_t separator;
    struct qres_cell time; /* empty if it has none */
    char time_format[QRES_MOMENT_FORMAT_SIZE];
    struct qres_cell name;
    struct qres_cell values;
};

/* ---- splitting ----------------------------------------------------------- */

/* NAME VALUE SECONDS. Without a dot in the name, the last may be a counter. */
static bool split_graphite(const struct lines *lines, struct qres_cell line,
                           struct named_line *named) {
    named->separator = QRES_BLANKS;
    return qres_row_next_cell(&line, QRES_BLANKS, &named->name) &&
           qres_row_next_cell(&line, QRES_BLANKS, &named->values) &&
           qres_row_next_cell(&line, QRES_BLANKS, &named->time) &&
           line.text == NULL && qres_line_numbers(named->name, ',') == 0 &&
           device_message_value(named->values).type != SERIES_STRING &&
           row_time_detect(
               &lines->clock,
               qres_cell_of(qres_cell_has(named->name, '.') ? "time" : ""),
               named->time, named->time_format) &&
           strcmp(named->time_format, "%s") == 0;
}

static uint8_t choose_separator(const struct lines *lines,
                                struct qres_cell line) {
    uint8_t separator = qres_line_first_separator(line, ";\t,", true);
    struct qres_cell rest = line;
    struct qres_cell first;

    /* "Sensor 1,21" is a decimal comma, unless "Sensor 1" is a column. */
    if (separator == QRES_BLANKS && qres_cell_has(line, ',')) {
        (void)qres_row_next_cell(&rest, ',', &first);
        return tick_knows(&lines->tick, first) ? ',' : separator;
    }
    /* In "lamp/rgb 255,0,0" the commas belong to the payload of a topic. */
    (void)qres_row_next_cell(&rest, QRES_BLANKS, &first);
    return separator != '\t' && rest.text != NULL &&
                   qres_cell_has(first, '/') && isdigit(first.text[0]) == 0 &&
                   !qres_cell_has(first, separator) &&
                   isdigit(rest.text[0]) != 0
               ? QRES_BLANKS
               : separator;
}

/* In "1512345678 21.5" the number is the name, not a timestamp. */
static void split_time(struct qres_cell *line, struct named_line *named) {
    struct qres_cell rest = *line;

    (void)qres_row_next_cell(&rest, named->separator, &named->time);
    if (row_time_parse(named->time, named->time_format) &&
        (qres_row_count_cells(rest, named->separator) > 1 ||
         qres_cell_has(named->time, ':'))) {
        *line = rest;
    } else {
        named->time.size = 0;
    }
}

/* In "home/Cold Room/temp 4.5" the name ends at the last word with a slash. */
static void extend_topic(struct named_line *named) {
    struct qres_cell rest = named->values;
    struct qres_cell word;

    while (qres_row_next_cell(&rest, QRES_BLANKS, &word) && rest.text != NULL) {
        if (qres_cell_has(word, '/') && isalnum(word.text[0]) != 0 &&
            qres_row_count_cells(rest, QRES_BLANKS) == 1) {
            named->name.size =
                (size_t)(word.text + word.size - named->name.text);
            named->values = rest;
            return;
        }
    }
}

static bool is_state(struct qres_cell word) {
    for (size_t i = 0; i < word.size; i++) {
        if (word.text[i] < 0x80 && isalnum(word.text[i]) == 0 &&
            strchr("_-/", word.text[i]) == NULL) {
            return false;
        }
    }
    return word.size != 0 && word.size <= STATE_SIZE_MAX;
}

/* Numbers with a few labels or units, or one state; not a sentence. */
static bool has_readings(struct qres_cell values, uint8_t separator) {
    size_t numbers = qres_line_numbers(values, separator);
    size_t words = 0;
    struct qres_cell rest = values;
    struct qres_cell cell;

    while (qres_row_next_cell(&rest, separator, &cell)) {
        words += qres_line_numbers(cell, separator) == 0 &&
                 qres_cell_form_of(cell) != QRES_CELL_EMPTY;
    }
    if (numbers == 0) {
        return words == 0 || is_state(values);
    }
    return separator != QRES_BLANKS || words < 3 || words <= numbers;
}

static bool is_sentence_with_comma(const struct named_line *named) {
    return named->separator == ',' && named->values.text[0] == ' ' &&
           qres_row_count_cells(named->name, QRES_BLANKS) > 2 &&
           qres_row_count_cells(named->values, QRES_BLANKS) >
               qres_row_count_cells(named->values, ',');
}

static bool split_line(const struct lines *lines, struct qres_cell line,
                       struct named_line *named) {
    if (split_graphite(lines, line, named)) {
        return true;
    }
    named->separator = choose_separator(lines, line);
    split_time(&line, named);
    if (!qres_row_next_cell(&line, named->separator, &named->name) ||
        named->name.size == 0 || line.size == 0 || named->name.text[0] == '{') {
        return false;
    }
    named->values = line;
    if (named->separator == QRES_BLANKS && qres_cell_has(named->name, '/')) {
        extend_topic(named);
    }
    return has_readings(named->values, named->separator) &&
           !is_sentence_with_comma(named) &&
           qres_row_count_cells(named->values, named->separator) <=
               TICK_COLUMNS_MOST;
}

/* ---- the row ------------------------------------------------------------- */

int by_name_end_row(struct lines *lines) {
    struct gathered_row *gathered = &lines->gathered;
    struct named_row row = {.names = qres_buffer_view(&lines->pairs.names),
                            .values = qres_buffer_view(&lines->pairs.values),
                            .time = qres_buffer_view(&gathered->time),
                            .dropped = SIZE_MAX,
                            .text = qres_buffer_view(&gathered->text),
                            .arrival = gathered->arrival};
    int result =
        gathered->names.count != 0 ? named_rows_put(lines, &row) : QRES_OK;

    name_table_free(&gathered->names);
    gathered->text.size = 0;
    gathered->is_old = false;
    return result;
}

/* Writes the column name of the line's value `number` to lines->row. */
static int name_value(struct lines *lines, size_t number) {
    lines->row.size = 0;
    return tick_number_name(&lines->row, qres_buffer_view(&lines->named),
                            number);
}

static bool fits_row(struct lines *lines, const struct named_line *named,
                     size_t line_size) {
    const struct gathered_row *gathered = &lines->gathered;
    size_t count = qres_row_count_cells(named->values, named->separator);

    if (lines->has_time != (named->time.size != 0) ||
        (lines->has_time &&
         !qres_cell_same(named->time, qres_buffer_view(&gathered->time))) ||
        gathered->names.count + count > TICK_COLUMNS_MOST ||
        gathered->text.size + line_size > ROW_TEXT_MAX) {
        return false;
    }
    for (size_t number = 1; number <= count; number++) {
        if (name_value(lines, number) != QRES_OK ||
            name_table_find(&gathered->names, qres_buffer_view(&lines->row)) !=
                NAME_NONE) {
            return false;
        }
    }
    return true;
}

static int begin_row(struct lines *lines, const struct named_line *named,
                     const char *now) {
    struct gathered_row *gathered = &lines->gathered;
    struct qres_cell time =
        named->time.size != 0 ? named->time : qres_cell_of(now);

    lines->has_time = named->time.size != 0;
    if (lines->has_time) {
        memcpy(lines->time_format, named->time_format,
               sizeof lines->time_format);
    }
    lines->row_at = lines->line_at;
    lines->texts = 0;
    lines->pairs.names.size = 0;
    lines->pairs.values.size = 0;
    (void)snprintf(gathered->arrival, sizeof gathered->arrival, "%s", now);
    gathered->time.size = 0;
    return qres_buffer_put(&gathered->time, time.text, time.size);
}

/* 1,234 has a decimal comma after one such as 1,5, or between semicolons. */
static struct qres_cell replace_comma(struct gathered_row *gathered,
                                      struct qres_cell cell,
                                      char digits[QRES_SHAPE_CELL_MAX]) {
    struct qres_number_text number;

    if (!qres_cell_has(cell, ',') ||
        !qres_number_text_read(&number, cell, true, digits) ||
        number.unit != 0) {
        return cell;
    }
    gathered->has_commas |= number.decimals != 3 || number.grouped;
    return gathered->has_commas ? qres_cell_of(digits) : cell;
}

static int add_value(struct lines *lines, struct qres_cell cell) {
    char digits[QRES_SHAPE_CELL_MAX];
    struct pairs *pairs = &lines->pairs;
    const struct qres_cell name = qres_buffer_view(&lines->row);
    bool is_first = lines->gathered.names.count == 0;

    if (name_table_add(&lines->gathered.names, name) == NAME_NONE ||
        csv_output_next(&pairs->names, is_first, csv_output_raw, name) !=
            QRES_OK ||
        /* An empty buffer would have no cell, not an empty one. */
        qres_buffer_put(&pairs->values, NULL, 1) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    pairs->values.size--;
    cell.size = device_message_value(cell).type == SERIES_NULL ? 0 : cell.size;
    return csv_output_next(&pairs->values, is_first, csv_output_cell,
                           replace_comma(&lines->gathered, cell, digits));
}

static int add_line(struct lines *lines, struct named_line *named,
                    struct qres_cell line) {
    struct qres_buffer *text = &lines->gathered.text;
    struct qres_cell cell;
    int result = csv_output_plain(text, text->size != 0 ? "\n" : "");

    if (result == QRES_OK) {
        result = qres_buffer_put(text, line.text, line.size);
    }
    lines->gathered.has_commas |= named->separator == ';';
    for (size_t number = 1;
         result == QRES_OK &&
         qres_row_next_cell(&named->values, named->separator, &cell);
         number++) {
        result = name_value(lines, number);
        result = result == QRES_OK ? add_value(lines, cell) : result;
    }
    return result;
}

int by_name_take(struct lines *lines, struct qres_cell line, const char *now) {
    struct named_line named;
    int result;

    if (!split_line(lines, line, &named)) {
        return lines_keep_text(lines, line, now);
    }
    if (!lines_accepts_date(lines, named.time)) {
        return lines_refuse(lines, line, now);
    }
    lines->named.size = 0;
    result = csv_output_name(&lines->named, named.name);
    if (result == QRES_OK && lines->gathered.names.count != 0 &&
        !fits_row(lines, &named, line.size)) {
        result = by_name_end_row(lines);
    }
    if (result == QRES_OK && lines->gathered.names.count == 0) {
        result = begin_row(lines, &named, now);
    }
    return result == QRES_OK ? add_line(lines, &named, line) : result;
}
