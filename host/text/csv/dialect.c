/*
 * dialect.c: separator, line ending and header of a table.
 *
 * Module: text/csv. Spec: spec/table.md 2.
 *
 *   u8 crlf | header << 1 | quotes_strings << 2 | row names << 3,
 *   u8 separator, varint columns,
 *   [header] varint where the header line begins in the head,
 *   [head]   text page with the head
 */
#include <string.h>

#include "base_collections.h"
#include "fault.h"
#include "header_doubts.h"
#include "qres/bits.h"
#include "text_csv_private.h"

#define PROBE_ROWS       100
#define SECTION_ROWS_MIN 25

/* ---- NMEA log ------------------------------------------------------------ */

/* Recognises NMEA 0183 logs with several types of sentence. */

#define SAMPLE_LINES 100
#define ADDRESS_SIZE 6 /* "$GPGGA" */

/* A start delimiter, an address, fields and "*hh". */
static bool is_nmea_sentence(struct qres_cell line) {
    return line.size > ADDRESS_SIZE + 3 && is_byte_in(line.text[0], "$!") &&
           line.text[line.size - 3] == '*';
}

/* Such a log has no columns, because each type has its own fields. */
static bool qres_nmea_is_mixed(const uint8_t *text, size_t size) {
    const uint8_t *first = NULL;
    unsigned lines = 0;
    unsigned sentences = 0;
    bool is_mixed = false;

    for (size_t at = 0; at < size && lines < SAMPLE_LINES;) {
        struct qres_cell line =
            qres_text_next_line((struct qres_cell){text, size}, &at);

        if (is_nmea_sentence(line)) {
            first = first != NULL ? first : line.text;
            is_mixed = is_mixed || memcmp(first, line.text, ADDRESS_SIZE) != 0;
            sentences++;
        }
        lines += line.size > 1 && line.text[0] != '#';
    }
    return is_mixed && sentences * 2 > lines;
}

/* ---- dialect ------------------------------------------------------------- */

size_t qres_dialect_mark_size(const uint8_t *text, size_t size) {
    return size - qres_line_unmarked((struct qres_cell){text, size}).size;
}

/* How one separator cuts the probe. */
struct probe {
    uint32_t rows;
    uint32_t crlf;
    uint32_t lf;      /* without CR */
    uint32_t columns; /* the commonest count of cells */
    uint32_t agree;   /* rows that have it */
    uint32_t run;     /* rows at the end that have one count, blank ones out */
    uint32_t run_columns;
    size_t run_from;
    size_t last_from;
};

static struct probe probe_rows(const struct qres_cut *cut, const uint8_t *text,
                               size_t size) {
    uint32_t counts[PROBE_ROWS] = {0};
    struct probe probe = {0};
    struct qres_row row;

    for (size_t at = 0; probe.rows < PROBE_ROWS && at < size &&
                        qres_row_cut(&row, cut, text + at, size - at, NULL, 0);
         at += row.size) {
        if (!qres_line_has_unquoted((struct qres_cell){text + at, row.size},
                                    cut->separator)) {
            row.cells = 1;
        } else if (cut->separator != 0 && memchr(text + at, '"', row.size)) {
            /* Spaces may surround the quotes of a cell. */
            row.cells = (uint32_t)qres_row_count_cells(
                qres_cell_trim((struct qres_cell){text + at, row.size}, "",
                               "\r\n"),
                cut->separator);
        }
        counts[probe.rows++] = row.cells;
        probe.crlf += row.ending == QRES_ENDING_CRLF;
        probe.lf += row.ending == QRES_ENDING_LF;
        if (text[at] == '\n' || text[at] == '\r') {
            continue;
        }
        if (row.cells != probe.run_columns) {
            probe.run = 0;
            probe.run_from = at;
            probe.run_columns = row.cells;
        }
        probe.run++;
        probe.last_from = at;
    }
    for (uint32_t i = 0; i + probe.agree < probe.rows; i++) {
        uint32_t same = 0;

        for (uint32_t j = 0; j < probe.rows; j++) {
            same += counts[j] == counts[i];
        }
        if (same > probe.agree) {
            probe.agree = same;
            probe.columns = counts[i];
        }
    }
    probe.run = probe.run_columns > 1 ? probe.run : 0;
    return probe;
}

/* ---- tables below a long head ---------------------------------------- */

/*
 * True if the probe ends in a line of names and rows of values below it, with
 * as many cells: then the lines above are no rows, however many.
 */
static bool ends_in_table(uint8_t separator, struct qres_cell text,
                          struct probe *probe) {
    struct qres_cell names = qres_line_at(text, probe->run_from);
    struct qres_cell row = qres_line_at(text, probe->last_from);
    size_t values = qres_line_count_if(row, separator, qres_cell_is_value);

    probe->columns = probe->run_columns;
    probe->agree = probe->run;
    return probe->columns <= QRES_TABLE_COLUMNS_MAX &&
           qres_line_count_if(names, separator, qres_cell_is_value) == 0 &&
           qres_line_count_if(names, separator, qres_cell_is_word) != 0 &&
           values != 0 &&
           values >= qres_line_count_if(row, separator, qres_cell_is_word);
}

/* ---- head ------------------------------------------------------------ */

/* What stands on top as far as the caller says so. */
static int take_wish(struct qres_header *header,
                     const struct qres_head_choice *choice, const uint8_t *text,
                     size_t size) {
    const struct qres_cell all = {text, size};
    size_t skipped = qres_lines_skip(all, choice->skip);

    memset(header, 0, sizeof *header);
    header->rows_from =
        choice->skip != 0 ? skipped : qres_dialect_mark_size(text, size);
    if (choice->header != 0 && choice->header != QRES_HEADER_NONE) {
        size_t behind = qres_lines_skip(all, choice->header);

        header->is_there = true;
        header->from = choice->header == 1
                           ? qres_dialect_mark_size(text, size)
                           : qres_lines_skip(all, choice->header - 1);
        header->rows_from = behind > skipped ? behind : skipped;
        if (header->from == size) {
            return QRES_E_RANGE;
        }
    }
    return header->rows_from > QRES_TABLE_PREAMBLE_MAX ||
                   (choice->skip != 0 && skipped == size &&
                    choice->separator == 0)
               ? QRES_E_RANGE
               : QRES_OK;
}

/* A name without spaces and quotes around it, the first without its '#'. */
static struct qres_span trim_name(const uint8_t *head, struct qres_span span,
                                  bool is_first) {
    struct qres_cell name =
        qres_cell_bare_name((struct qres_cell){head + span.from, span.size});

    while (is_first && name.size > 1 && name.text[0] == '#') {
        name = qres_cell_bare(qres_cell_after(name, 1));
    }
    return (struct qres_span){(uint32_t)(name.text - head),
                              (uint32_t)name.size};
}

/* Zero bytes or a CR after a closing quote would make the row malformed. */
static size_t measure_names(const struct qres_dialect *dialect) {
    struct qres_cell rest =
        qres_cell_after(qres_buffer_view(&dialect->head), dialect->header_from);
    size_t at = 0;
    struct qres_cell line = qres_text_next_line(rest, &at);
    size_t size = line.size;

    while (size != 0 &&
           (line.text[size - 1] == 0 || line.text[size - 1] == '\r')) {
        size--;
    }
    return size != 0 && size != line.size ? size : rest.size;
}

/* Cuts the header line; a head from a strange file may not have one. */
static int index_names(struct qres_dialect *dialect) {
    uint8_t other = qres_header_other_separator(dialect);
    struct qres_cut cut = {other != 0 ? other : dialect->separator, false,
                           true};
    size_t from = dialect->header_from;
    struct qres_span *spans;
    struct qres_row row;

    if (!dialect->header || dialect->columns == 0 ||
        from >= dialect->head.size) {
        return QRES_OK;
    }
    dialect->names.count = 0;
    RETURN_IF_ERROR(ARRAY_PAD(&dialect->names, dialect->columns));
    spans = dialect->names.items;
    if (!qres_row_cut(&row, &cut, dialect->head.data + from,
                      measure_names(dialect), spans, dialect->columns) ||
        row.irregular) {
        dialect->names.count = 0;
        return QRES_OK;
    }
    for (uint32_t i = 0; i < dialect->columns; i++) {
        spans[i].from += (uint32_t)from;
        spans[i] = trim_name(dialect->head.data, spans[i], i == 0);
    }
    return QRES_OK;
}

bool qres_dialect_is_crlf(uint64_t crlf, uint64_t lf) {
    return crlf > 16 * lf;
}

/* The separator that cuts most rows into as many cells, or the one that is
 * known. */
static void find_separator(struct qres_dialect *dialect, struct qres_cut *cut,
                           uint8_t known, const uint8_t *text, size_t size) {
    const struct qres_cell all = {text, size};
    struct probe best = {0};
    uint32_t best_score = 0;

    for (const char *each = QRES_SEPARATORS; *each != '\0'; each++) {
        struct probe probe;
        uint32_t score = 0;

        cut->separator = (uint8_t)*each;
        if ((known != 0 && cut->separator != known) ||
            !qres_cell_has(all, cut->separator)) {
            continue;
        }
        probe = probe_rows(cut, text, size);
        if (probe.columns > 1 && probe.agree * 2 > probe.rows &&
            probe.columns <= QRES_TABLE_COLUMNS_MAX) {
            score = PROBE_ROWS + probe.agree;
        } else if (probe.run >= 2 &&
                   ends_in_table(cut->separator, all, &probe)) {
            score = probe.agree;
        }
        if (score > best_score) {
            best = probe;
            best_score = score;
            dialect->separator = cut->separator;
        }
    }
    cut->separator = dialect->separator;
    if (cut->separator == 0) {
        best = probe_rows(cut, text, size);
        best.columns = 1;
    }
    dialect->columns = best.columns;
    dialect->crlf = qres_dialect_is_crlf(best.crlf, best.lf);
}

int qres_dialect_take(struct qres_dialect *dialect,
                      const struct qres_header *header, const uint8_t *text) {
    int result = qres_buffer_put(&dialect->head, text, header->rows_from);

    dialect->header = header->is_there;
    dialect->header_from = header->is_there ? (uint32_t)header->from : 0;
    return result == QRES_OK ? index_names(dialect) : result;
}

int qres_dialect_copy(struct qres_dialect *copy,
                      const struct qres_dialect *dialect) {
    struct qres_header header = {dialect->head.size, dialect->header_from,
                                 dialect->header};

    qres_dialect_free(copy);
    *copy = (struct qres_dialect){.columns = dialect->columns,
                                  .separator = dialect->separator,
                                  .crlf = dialect->crlf,
                                  .quotes_strings = dialect->quotes_strings,
                                  .json_depth = dialect->json_depth};
    RETURN_IF_ERROR(qres_dialect_take(copy, &header, dialect->head.data));
    if (qres_dialect_is_shifted(dialect)) {
        qres_dialect_shift_names(copy);
    }
    return QRES_OK;
}

/* Below what the wish says, the rest of the head is found. */
static int find_header(struct qres_header *header, const struct qres_cut *cut,
                       uint32_t columns, const uint8_t *text, size_t size) {
    size_t from = header->rows_from;
    struct qres_header found;

    RETURN_IF_ERROR(
        qres_header_find(&found, cut, columns, text + from, size - from));
    if (from + found.rows_from <= QRES_TABLE_PREAMBLE_MAX) {
        header->is_there = found.is_there;
        header->from = from + found.from;
        header->rows_from = from + found.rows_from;
    }
    return QRES_OK;
}

/* Whether a long run has no row with the detected number of cells. */
static bool is_later_width(const struct qres_dialect *dialect,
                           struct qres_cell text,
                           const struct qres_data_run *run) {
    for (size_t at = run->above; at < run->to;) {
        if (qres_row_count_cells(qres_line_next(text, &at),
                                 dialect->separator) == dialect->columns) {
            return false;
        }
    }
    return run->rows >= SECTION_ROWS_MIN;
}

/* The line above the rows votes too: "a,b" above "1,x;y". */
static void find_run_separator(struct qres_dialect *dialect,
                               struct qres_cut *cut, struct qres_cell text,
                               const struct qres_data_run *run) {
    size_t above = run->above;
    size_t to = run->rows < 3 && above != 0 ? run->to : text.size;

    if (qres_lines_count(text.text + above, run->from - above) > 1) {
        above = run->from;
    }
    find_separator(dialect, cut, 0, text.text + above, to - above);
    if (run->rows < 3 && run->above == 0) {
        return;
    }
    /* A later table must not set the number of cells for a long run. */
    if (run->separator != QRES_BLANKS &&
        (dialect->separator == 0 || is_later_width(dialect, text, run))) {
        find_separator(dialect, cut, 0, text.text + run->from,
                       run->to - run->from);
    }
    if (dialect->separator == 0 && run->separator != QRES_BLANKS &&
        run->above != run->from) {
        /* No number of cells prevails, so the first row sets it. */
        size_t cells =
            qres_row_count_cells(qres_line_at(text, run->from), run->separator);

        if (cells <= QRES_TABLE_COLUMNS_MAX) {
            dialect->separator = cut->separator = run->separator;
            dialect->columns = (uint32_t)cells;
        }
    }
}

/* The last of the comments and blank lines at the start of a text. */
static size_t find_last_comment(struct qres_cell text) {
    size_t last = 0;

    for (size_t at = 0; at < text.size;) {
        size_t from = at;
        struct qres_cell line = qres_line_next(text, &at);

        if (line.size != 0 && qres_line_marker_size(line) == 0) {
            return last;
        }
        last = from;
    }
    return last > QRES_TABLE_PREAMBLE_MAX ? last : 0;
}

/* The line from which all lines of the first look have one number of cells. */
static size_t find_uniform_lines(struct qres_cell text) {
    uint8_t separator = QRES_BLANKS;
    size_t start = 0;
    size_t cells = 0;
    uint32_t rows = 0;

    for (size_t at = 0;
         at < text.size && at < QRES_LOOK_SIZE && rows < PROBE_ROWS;) {
        size_t from = at;
        struct qres_cell line = qres_line_next(text, &at);

        if (line.size != 0 &&
            (separator == QRES_BLANKS ||
             qres_row_count_cells(line, separator) != cells)) {
            separator = qres_line_guess_separator(line);
            cells = separator != QRES_BLANKS
                        ? qres_row_count_cells(line, separator)
                        : 1;
            start = from;
            rows = 0;
        }
        rows += line.size != 0;
    }
    return rows >= PROBE_ROWS / 8 ? start : 0;
}

/* For a table of text: the rules of header.c, below any long comment. */
static int find_text_header(struct qres_dialect *dialect, struct qres_cut *cut,
                            struct qres_header *header, struct qres_cell text) {
    size_t from = header->rows_from;
    size_t last = find_last_comment(
        (struct qres_cell){text.text + from, text.size - from});

    if (from + last > QRES_TABLE_PREAMBLE_MAX) {
        dialect->doubt = QRES_DOUBT_LENGTH;
    } else if (qres_lines_count(text.text + from, last) > PROBE_ROWS / 8) {
        from = header->rows_from += last;
    }
    dialect->separator = 0;
    find_separator(dialect, cut, 0, text.text + from, text.size - from);
    if (dialect->separator == 0 && dialect->doubt == QRES_DOUBT_NONE) {
        from += find_uniform_lines(
            (struct qres_cell){text.text + from, text.size - from});
        header->rows_from = from;
        find_separator(dialect, cut, 0, text.text + from, text.size - from);
    }
    return find_header(header, cut, dialect->columns, text.text, text.size);
}

/* Whether a text is the four header lines of a TOA5 file, without rows. */
static bool find_empty_toa5(struct qres_dialect *dialect, struct qres_cut *cut,
                            struct qres_header *header, struct qres_cell text) {
    struct qres_data_run run;
    size_t names = 0;

    if (!qres_line_is_toa5(text) || text.text[text.size - 1] != '\n' ||
        qres_lines_count(text.text, text.size) != 4) {
        return false;
    }
    (void)qres_line_next(text, &names);
    qres_data_run_find(
        &run, (struct qres_cell){text.text + names, text.size - names});
    if (run.from != run.to) {
        return false;
    }
    find_separator(dialect, cut, 0, text.text + names, text.size - names);
    *header = (struct qres_header){
        .from = names, .rows_from = text.size, .is_there = true};
    return true;
}

/* Whether all lines above a run are delimited like its rows. */
static bool is_inside_table(const struct qres_dialect *dialect,
                            struct qres_cell text,
                            const struct qres_data_run *run) {
    for (size_t at = 0; at < run->from;) {
        if (qres_row_count_cells(qres_line_next(text, &at),
                                 dialect->separator) != dialect->columns) {
            return false;
        }
    }
    return dialect->columns > 1;
}

/* Whether a short run, such as "Total,24", only ends a wider table of text. */
static bool is_footer_run(struct qres_cell text,
                          const struct qres_data_run *run) {
    struct qres_dialect above = {
        .separator = qres_line_guess_separator(qres_line_at(text, 0))};

    above.columns =
        (uint32_t)qres_row_count_cells(qres_line_at(text, 0), above.separator);
    return run->rows < 3 && above.separator != QRES_BLANKS &&
           qres_lines_count(text.text, run->from) > 3 &&
           qres_row_count_cells(qres_line_at(text, run->from),
                                above.separator) < above.columns &&
           is_inside_table(&above, text, run);
}

/* Finds the delimiter and the preamble, from header->rows_from on. */
static int find_layout(struct qres_dialect *dialect, struct qres_cut *cut,
                       struct qres_header *header, struct qres_cell text) {
    size_t from = header->rows_from;
    struct qres_cell rest = {text.text + from, text.size - from};
    struct qres_header found = {0};
    struct qres_data_run run;
    int result = QRES_OK;

    if (from == 0 && find_empty_toa5(dialect, cut, header, text)) {
        return QRES_OK;
    }
    qres_data_run_find(&run, rest);
    if (run.rows == 0 || is_footer_run(rest, &run)) {
        return find_text_header(dialect, cut, header, text);
    }
    find_run_separator(dialect, cut, rest, &run);
    /* A single line above the rows is judged cell by cell. */
    if (qres_lines_count(rest.text, run.from) <= 1 &&
        qres_line_label_size(rest) == 0) {
        struct qres_header plain = *header;

        result =
            find_header(&plain, cut, dialect->columns, text.text, text.size);
        if (result != QRES_OK ||
            (plain.is_there && plain.from == from &&
             qres_lines_count(rest.text, plain.rows_from - from) == 1)) {
            *header = plain;
            return result;
        }
    }
    result = qres_header_find_above(&found, dialect, rest, &run);
    if (result != QRES_OK || from + found.rows_from > QRES_TABLE_PREAMBLE_MAX) {
        dialect->is_located = false;
        dialect->doubt = QRES_DOUBT_NONE;
        return result;
    }
    if (!dialect->is_located) {
        header->rows_from +=
            is_inside_table(dialect, rest, &run) ? 0 : run.above;
        return find_header(header, cut, dialect->columns, text.text, text.size);
    }
    *header = (struct qres_header){from + found.rows_from, from + found.from,
                                   found.is_there};
    dialect->doubt_line += qres_lines_count(text.text, from);
    return QRES_OK;
}

static int find_dialect(struct qres_dialect *dialect,
                        struct qres_header *header,
                        const struct qres_head_choice *choice,
                        const uint8_t *text, size_t size, bool whole) {
    struct qres_cut cut = {0, false, whole};
    size_t from;
    int result = take_wish(header, choice, text, size);

    if (result != QRES_OK || size == 0) {
        return result;
    }
    /* Without rows the names tell how cells are parted. */
    from = header->rows_from < size ? header->rows_from : header->from;
    /* So they do for a generated text, whose first row may be incomplete. */
    if (choice->separator != 0 && header->is_there) {
        from = header->from;
        size = header->rows_from;
    }
    if (choice->header == 0 && choice->separator == 0 &&
        qres_nmea_is_mixed(text + from, size - from)) {
        /* No delimiter matches LF, so this finds one column. */
        find_separator(dialect, &cut, '\n', text + from, size - from);
    } else if (choice->header == 0 && choice->separator == 0) {
        result =
            find_layout(dialect, &cut, header, (struct qres_cell){text, size});
    } else {
        find_separator(dialect, &cut, choice->separator, text + from,
                       size - from);
        if (choice->header == 0) {
            result = find_header(header, &cut, dialect->columns, text, size);
        }
    }
    return result;
}

/* ---- zero bytes ------------------------------------------------------ */

static bool has_value(struct qres_cell line) {
    return qres_line_count_if(line, qres_line_guess_separator(line),
                              qres_cell_is_value) != 0;
}

/*
 * Copies a text with spaces for the zero bytes above its first values. After a
 * crash, they may have replaced the ending of the header row; it is restored.
 * The copy stays empty if there are no such bytes.
 */
static int mask_zeros(struct qres_cell text, struct qres_buffer *copy) {
    const uint8_t *zero =
        text.size != 0 ? memchr(text.text, 0, text.size) : NULL;

    for (size_t at = 0; zero != NULL && at < text.size;) {
        size_t from = at;
        struct qres_cell line = qres_text_next_line(text, &at);
        size_t end = line.size;

        while (end != 0 && line.text[end - 1] != 0) {
            end--;
        }
        if (end != 0 && copy->size == 0) {
            RETURN_IF_ERROR(qres_buffer_put(copy, text.text, text.size));
        }
        for (size_t i = from; i < from + end; i++) {
            copy->data[i] = copy->data[i] != 0 ? copy->data[i] : ' ';
        }
        if (end != 0 && has_value((struct qres_cell){copy->data + from, end})) {
            break;
        }
        if (has_value(qres_cell_after(line, end))) {
            if (end != 0) {
                copy->data[from + end - 1] = '\n';
            }
            break;
        }
    }
    return QRES_OK;
}

int qres_dialect_detect_as(struct qres_dialect *dialect,
                           const struct qres_head_choice *choice,
                           const uint8_t *text, size_t size, bool whole) {
    struct qres_buffer masked = {0};
    struct qres_header header;
    int result = mask_zeros((struct qres_cell){text, size}, &masked);

    memset(dialect, 0, sizeof *dialect);
    if (result == QRES_OK) {
        result =
            find_dialect(dialect, &header, choice,
                         masked.size != 0 ? masked.data : text, size, whole);
    }
    qres_buffer_free(&masked);
    if (result == QRES_OK && size != 0) {
        result = qres_dialect_take(dialect, &header, text);
    }
    if (result != QRES_OK) {
        qres_dialect_free(dialect);
    } else if (qres_rows_have_names(
                   dialect, qres_cell_after((struct qres_cell){text, size},
                                            dialect->head.size))) {
        qres_dialect_shift_names(dialect);
        dialect->doubt = QRES_DOUBT_NONE;
    }
    return result;
}

int qres_dialect_detect(struct qres_dialect *dialect, const uint8_t *text,
                        size_t size, bool whole) {
    static const struct qres_head_choice none;

    return qres_dialect_detect_as(dialect, &none, text, size, whole);
}

/* ---- bytes ----------------------------------------------------------- */

int qres_dialect_pack(const struct qres_dialect *dialect,
                      struct qres_buffer *out) {
    struct qres_cell head = {dialect->head.data, dialect->head.size};
    uint8_t bytes[2] = {(uint8_t)(dialect->crlf | dialect->header << 1 |
                                  dialect->quotes_strings << 2 |
                                  qres_dialect_is_shifted(dialect) << 3),
                        dialect->separator};
    int result = qres_buffer_put(out, bytes, sizeof bytes);

    if (result == QRES_OK) {
        result = qres_buffer_varint(out, dialect->columns);
    }
    if (result == QRES_OK && dialect->header) {
        result = qres_buffer_varint(out, dialect->header_from);
    }
    return result == QRES_OK && head.size != 0 ? qres_text_pack(&head, 1, out)
                                               : result;
}

static int unpack_fields(struct qres_dialect *dialect,
                         struct qres_reader *reader) {
    uint8_t flags = qres_reader_u8(reader);
    struct u32_array ends = {0};
    int result = QRES_OK;

    dialect->crlf = (flags & 1u) != 0;
    dialect->header = (flags >> 1 & 1u) != 0;
    dialect->quotes_strings = (flags >> 2 & 1u) != 0;
    dialect->separator = qres_reader_u8(reader);
    dialect->columns =
        (uint32_t)qres_reader_size(reader, QRES_TABLE_COLUMNS_MAX);
    if (dialect->header) {
        dialect->header_from =
            (uint32_t)qres_reader_size(reader, QRES_TABLE_PREAMBLE_MAX);
    }
    if (reader->error != QRES_OK) {
        return reader->error;
    }
    if (reader->position != reader->size) {
        result = qres_text_unpack(reader->data + reader->position,
                                  reader->size - reader->position, 1,
                                  &dialect->head, &ends);
        ARRAY_FREE(&ends);
    }
    if (result == QRES_OK &&
        (flags >> 4 != 0 || (dialect->separator == 0 && dialect->columns > 1) ||
         dialect->head.size > QRES_TABLE_PREAMBLE_MAX ||
         dialect->header_from > dialect->head.size)) {
        result = QRES_E_DATA;
    }
    return result;
}

int qres_dialect_unpack(struct qres_dialect *dialect, const uint8_t *data,
                        size_t size) {
    struct qres_dialect found;
    struct qres_reader reader;
    int result;

    memset(&found, 0, sizeof found);
    qres_reader_init(&reader, data, size);
    result = unpack_fields(&found, &reader);
    if (result == QRES_OK) {
        result = index_names(&found);
    }
    if (result != QRES_OK) {
        qres_dialect_free(&found);
        return result;
    }
    if ((data[0] >> 3 & 1u) != 0) {
        qres_dialect_shift_names(&found);
    }
    *dialect = found;
    return QRES_OK;
}

const uint8_t *qres_dialect_name(const struct qres_dialect *dialect,
                                 uint32_t column, size_t *size) {
    struct qres_span span;

    *size = 0;
    if (dialect->names.count <= column) {
        return (const uint8_t *)"";
    }
    span = dialect->names.items[column];
    *size = span.size;
    return dialect->head.data + span.from;
}

uint32_t qres_dialect_lines(const struct qres_dialect *dialect) {
    return qres_lines_count(dialect->head.data, dialect->head.size);
}

uint32_t qres_dialect_header(const struct qres_dialect *dialect) {
    return dialect->header
               ? qres_lines_count(dialect->head.data, dialect->header_from) + 1
               : 0;
}

void qres_dialect_free(struct qres_dialect *dialect) {
    qres_buffer_free(&dialect->head);
    ARRAY_FREE(&dialect->names);
    memset(dialect, 0, sizeof *dialect);
}
