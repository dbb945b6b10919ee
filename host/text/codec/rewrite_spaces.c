/*
 * rewrite_spaces.c: columns cut by runs of spaces.
 *
 * Module: text/codec. Spec: spec/table.md 8.2.
 *
 * Most such tables are set in columns: a cell begins or ends at the same place
 * in each line, and then the spaces before it follow from its text. Where they
 * do not they are a part of the cell. Places are counted in characters.
 */
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "rewrite.h"
#include "text_codec_private.h"
#include "text_csv.h"

#define LINES_MAX 64 /* of a text that are looked at */

/* What stands in a cell for a tab, and for a run of spaces that is empty. */
#define TAB     '\v'
#define NOTHING '\f'

static bool is_space(uint8_t byte) {
    return byte == ' ' || byte == '\t';
}

static bool is_written_space(uint8_t byte) {
    return byte == ' ' || byte == TAB || byte == NOTHING;
}

/* Characters of UTF-8. */
static uint32_t width_of(const uint8_t *text, size_t size) {
    uint32_t width = 0;

    for (size_t i = 0; i < size; i++) {
        width += (text[i] & 0xc0) != 0x80;
    }
    return width;
}

/* ---- cells of a line ------------------------------------------------- */

/* A run of spaces and the cell behind it, which is empty at the line's end. */
struct piece {
    struct qres_cell run;
    struct qres_cell cell;
    uint32_t start; /* of the cell, in characters */
    uint32_t end;
};

/* Behind the cell that begins at `at`. */
static size_t skip_cell(struct qres_cell line, size_t at, bool wide) {
    const uint8_t *text = line.text;

    if (text[at] == '"' && at + 1 < line.size) {
        const uint8_t *quote = memchr(text + at + 1, '"', line.size - at - 1);
        size_t end = quote != NULL ? (size_t)(quote - text) + 1 : 0;

        if (end != 0 && (end == line.size || is_space(text[end]))) {
            return end;
        }
    }
    while (at < line.size && (!is_space(text[at]) ||
                              (wide && text[at] == ' ' && at + 1 < line.size &&
                               !is_space(text[at + 1])))) {
        at++;
    }
    return at;
}

/* False behind the last piece, which has no cell. */
static bool next_piece(struct qres_cell line, bool wide, size_t *at,
                       struct piece *piece) {
    uint32_t place = *at != 0 ? piece->end : 0;
    size_t from = *at;

    if (*at > line.size || (*at != 0 && piece->cell.size == 0)) {
        return false;
    }
    while (from < line.size && is_space(line.text[from])) {
        from++;
    }
    piece->run.text = line.text + *at;
    piece->run.size = from - *at;
    *at = from < line.size ? skip_cell(line, from, wide) : from;
    piece->cell.text = line.text + from;
    piece->cell.size = *at - from;
    piece->start = place + (uint32_t)piece->run.size;
    piece->end = piece->start + width_of(piece->cell.text, piece->cell.size);
    return true;
}

static uint32_t count_cells(struct qres_cell line, bool wide) {
    struct piece piece = {0};
    uint32_t count = 0;
    size_t at = 0;

    while (line.size != 0 && next_piece(line, wide, &at, &piece)) {
        count += piece.cell.size != 0;
    }
    return count;
}

/* ---- the spaces that a line should have ------------------------------ */

/*
 * Spaces before a cell of some width that follows at `place`; of the last gap,
 * behind which there is none, the width is 0.
 */
static inline struct qres_cell expect_run(const struct qres_rewrite *rewrite,
                                          uint32_t column, uint32_t place,
                                          uint32_t width, size_t *spaces) {
    const struct qres_gap *gap = qres_rewrite_gap(rewrite, column);
    struct qres_cell text = {NULL, gap->text.size};
    uint32_t least = place != 0 && column != rewrite->columns;

    *spaces = 0;
    if (gap->side == QRES_GAP_TEXT) {
        text.text =
            gap->text.size != 0 ? rewrite->texts.data + gap->text.from : NULL;
        return text;
    }
    place += gap->side == QRES_GAP_END ? width : 0;
    *spaces = gap->edge > place ? gap->edge - place : 0;
    *spaces = *spaces < least ? least : *spaces;
    return text;
}

SPECIALISED bool is_expected(const struct qres_rewrite *rewrite,
                             uint32_t column, const struct piece *piece) {
    size_t spaces;
    struct qres_cell text =
        expect_run(rewrite, column, piece->start - (uint32_t)piece->run.size,
                   piece->end - piece->start, &spaces);

    if (text.size + spaces != piece->run.size) {
        return false;
    }
    for (size_t i = 0; i < piece->run.size; i++) {
        if (piece->run.text[i] != (text.size != 0 ? text.text[i] : ' ')) {
            return false;
        }
    }
    return true;
}

/* ---- to lines with tabs ---------------------------------------------- */

static int put_run(struct qres_cell run, struct qres_buffer *out) {
    static const uint8_t nothing = NOTHING;
    size_t start = out->size;
    int result = run.size != 0 ? qres_buffer_put(out, run.text, run.size)
                               : qres_buffer_put(out, &nothing, 1);

    for (size_t i = start; result == QRES_OK && i < out->size; i++) {
        out->data[i] = out->data[i] == '\t' ? TAB : out->data[i];
    }
    return result;
}

/*
 * The column at whose edge the cell stands: those before it are empty. A cell
 * with the edge of another one inside is two that touch.
 */
static uint32_t find_column(const struct qres_rewrite *rewrite, uint32_t from,
                            const struct piece *piece) {
    for (uint32_t i = from; i < rewrite->columns; i++) {
        const struct qres_gap *gap = qres_rewrite_gap(rewrite, i);

        if ((gap->side == QRES_GAP_START && gap->edge == piece->start) ||
            (gap->side == QRES_GAP_END && gap->edge == piece->end)) {
            return i;
        }
        if (gap->edge > piece->start && gap->edge < piece->end) {
            break;
        }
    }
    return rewrite->columns;
}

/* "# time" is one name. */
static bool has_mark(struct qres_cell line) {
    size_t size = qres_line_marker_size(line);

    return (size > 1 && line.text[size - 1] == ' ') ||
           qres_line_label_size(line) != 0 ||
           (line.size > 1 && (line.text[0] == '#' || line.text[0] == '%') &&
            is_space(line.text[1]));
}

static int put_repeated(uint8_t byte, size_t count, struct qres_buffer *out) {
    if (count != 0) {
        RETURN_IF_ERROR(qres_buffer_put(out, NULL, count));
        memset(out->data + out->size - count, byte, count);
    }
    return QRES_OK;
}

static bool is_listed_name(struct qres_cell cell) {
    return qres_cell_is_word(cell) &&
           is_byte_in(cell.text[cell.size - 1], ";,");
}

/* "Date; Time; Flow" has its own delimiter. */
static bool is_delimited_header(struct qres_cell line, uint32_t count) {
    return line.text[0] >= 'A' && count > 2 && !qres_cell_has(line, '\t') &&
           (qres_cell_has(line, ';') || qres_cell_has(line, ',')) &&
           qres_line_count_if(line, QRES_BLANKS, is_listed_name) + 1 >= count &&
           qres_line_numbers(line, QRES_BLANKS) == 0;
}

/*
 * One pass for the usual line: all columns, in printable ASCII without quotes,
 * after the expected spaces. Returns the size in out[line.size + 1], or 0.
 */
static size_t cut_regular(const struct qres_rewrite *rewrite,
                          struct qres_cell line, uint8_t *out) {
    size_t size = 0;
    uint32_t at = 0;

    for (uint32_t column = 0; column <= rewrite->columns; column++) {
        struct piece piece = {.run.text = line.text + at};

        for (; at < line.size && line.text[at] == ' '; at++) {
            piece.run.size++;
        }
        piece.start = at;
        while (at < line.size && line.text[at] > '"' && line.text[at] < 0x7f) {
            out[size++] = line.text[at++];
        }
        piece.end = at;
        if ((at == piece.start) != (column == rewrite->columns) ||
            !is_expected(rewrite, column, &piece)) {
            return 0;
        }
        if (column + 1 < rewrite->columns) {
            out[size++] = '\t';
        }
    }
    return at == line.size ? size : 0;
}

static int cut_any(const struct qres_rewrite *rewrite, struct qres_cell line,
                   struct qres_buffer *out) {
    uint32_t count = count_cells(line, rewrite->wide);
    /* Names of columns may have spaces where no value has. */
    bool wide = rewrite->wide || (count > rewrite->columns &&
                                  count_cells(line, true) == rewrite->columns);
    bool is_marked = has_mark(line) && count == rewrite->columns + 1;
    bool is_joined = false; /* to the mark before it */
    struct piece piece = {0};
    uint32_t column = 0;
    uint32_t tabs = 0;
    size_t at = 0;
    int result = QRES_OK;

    is_marked = is_marked && wide == rewrite->wide;
    count = wide != rewrite->wide ? rewrite->columns : count;
    if (count < 2 || count > rewrite->columns + is_marked ||
        is_delimited_header(line, count) ||
        (!is_marked && qres_line_is_remark(line))) {
        return QRES_E_RANGE;
    }
    while (result == QRES_OK && next_piece(line, wide, &at, &piece)) {
        bool is_end = piece.cell.size == 0;

        if (is_end) {
            column = rewrite->columns;
        } else if (count < rewrite->columns) {
            column = find_column(rewrite, column, &piece);
            if (column == rewrite->columns) {
                return QRES_E_RANGE;
            }
        }
        if (!is_end) {
            result = put_repeated('\t', column - tabs, out);
            tabs = column;
        }
        if (result == QRES_OK &&
            (is_joined || !is_expected(rewrite, column, &piece))) {
            result = put_run(piece.run, out);
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(out, piece.cell.text, piece.cell.size);
        }
        column += !is_end && !is_marked;
        is_joined = is_marked;
        is_marked = false;
    }
    return result == QRES_OK
               ? put_repeated('\t', rewrite->columns - 1 - tabs, out)
               : result;
}

int qres_spaces_cut(const struct qres_rewrite *rewrite, struct qres_cell line,
                    struct qres_buffer *out) {
    size_t start = out->size;

    if (NATIVE_ONLY(!rewrite->wide) && rewrite->columns >= 2 &&
        line.size != 0 && !is_delimited_header(line, rewrite->columns) &&
        !qres_line_is_remark(line)) {
        RETURN_IF_ERROR(qres_buffer_put(out, NULL, line.size + 1));
        out->size = start + cut_regular(rewrite, line, out->data + start);
    }
    return out->size != start ? QRES_OK : cut_any(rewrite, line, out);
}

/* ---- and back -------------------------------------------------------- */

static int put_expected(const struct qres_rewrite *rewrite, uint32_t column,
                        uint32_t width, uint32_t *place,
                        struct qres_buffer *out) {
    size_t spaces;
    struct qres_cell text = expect_run(rewrite, column, *place, width, &spaces);
    int result = qres_buffer_put(out, text.text, text.size);

    *place += (uint32_t)(text.size + spaces);
    return result == QRES_OK ? put_repeated(' ', spaces, out) : result;
}

static int put_cell(struct qres_cell cell, struct qres_buffer *out) {
    size_t start = out->size;
    size_t end = start;
    int result = qres_buffer_put(out, cell.text, cell.size);

    for (size_t i = start; result == QRES_OK && i < out->size; i++) {
        if (out->data[i] != NOTHING) {
            out->data[end++] = out->data[i] == TAB ? '\t' : out->data[i];
        }
    }
    out->size = result == QRES_OK ? end : out->size;
    return result;
}

#define SHORT_RUN 16

/*
 * Joins the leading cells that are short, printable ASCII and preceded by short
 * runs of spaces. Returns their number, and advances *at past them.
 */
static uint32_t join_short_cells(const struct qres_rewrite *rewrite,
                                 struct qres_cell line, size_t *at,
                                 struct qres_buffer *out) {
    const struct qres_buffer start = *out;
    size_t end = start.size;
    size_t from = 0;
    uint32_t column = 0;

    for (; column < rewrite->columns && from + 32 < line.size &&
           end + 2 * SHORT_RUN <= start.capacity;
         column++) {
        const uint8_t *cell = line.text + from;
        uint64_t is_visible =
            byte_mask(cell, 32, 0, 0x7f) & ~byte_mask(cell, 32, 0, ' ');
        uint32_t size = byte_mask_first(~is_visible | 1u << SHORT_RUN);
        size_t spaces;
        struct qres_cell run = expect_run(
            rewrite, column, (uint32_t)(end - start.size), size, &spaces);

        if (size == 0 || cell[size] != '\t' || spaces > SHORT_RUN ||
            run.size > 1 || (run.text != NULL && run.text[0] != ' ')) {
            break;
        }
        memset(start.data + end, ' ', SHORT_RUN);
        end += spaces + run.size;
        memcpy(start.data + end, cell, SHORT_RUN);
        end += size;
        from += size + 1;
    }
    out->size = end;
    *at = from;
    return column;
}

int qres_spaces_join(const struct qres_rewrite *rewrite, struct qres_cell line,
                     struct qres_buffer *out) {
    size_t line_start = out->size;
    size_t at = 0;
    uint32_t first =
        NATIVE_ONLY(true) ? join_short_cells(rewrite, line, &at, out) : 0;
    uint32_t place = (uint32_t)(out->size - line_start);
    bool is_ended = false;
    struct qres_cell cell;
    int result = QRES_OK;

    for (uint32_t i = first; result == QRES_OK && i < rewrite->columns &&
                             qres_rewrite_cell(line, &at, &cell);
         i++) {
        size_t start = out->size;

        if (cell.size == 0) {
            continue;
        }
        if (!is_written_space(cell.text[0])) {
            result = put_expected(rewrite, i, width_of(cell.text, cell.size),
                                  &place, out);
            start = out->size;
        }
        is_ended = is_written_space(cell.text[cell.size - 1]);
        if (result == QRES_OK) {
            result = put_cell(cell, out);
            place += width_of(out->data + start, out->size - start);
        }
    }
    return result == QRES_OK && !is_ended
               ? put_expected(rewrite, rewrite->columns, 0, &place, out)
               : result;
}

/* ---- what a text is -------------------------------------------------- */

struct sample {
    struct qres_cell line[LINES_MAX];
    uint32_t count;
    bool wide;
    uint32_t columns;
    uint32_t agree;             /* lines that have so many */
    ARRAY(struct piece) pieces; /* [agree][columns + 1] */
};

/* Lines from all over the text, from a byte on. */
static void take_lines(struct sample *sample, struct qres_cell text,
                       size_t from) {
    size_t step = (text.size - from) / LINES_MAX;
    size_t at = from;

    sample->count = 0;
    sample->agree = 0;
    sample->columns = 0;
    for (size_t i = 0; i < LINES_MAX && at < text.size; i++) {
        struct qres_cell line;

        at = at < from + i * step ? from + i * step : at;
        line = qres_rewrite_line(text, &at);
        if (line.size != 0 && line.text[0] != '#' && line.text[0] != '%' &&
            qres_line_marker_size(line) == 0) {
            sample->line[sample->count++] = line;
        }
    }
}

static void count_columns(struct sample *sample, bool wide) {
    uint32_t counts[LINES_MAX];

    for (uint32_t i = 0; i < sample->count; i++) {
        counts[i] = count_cells(sample->line[i], wide);
    }
    for (uint32_t i = 0; i < sample->count; i++) {
        uint32_t same = 0;

        for (uint32_t j = 0; j < sample->count; j++) {
            same += counts[j] == counts[i];
        }
        if (counts[i] > 1 && counts[i] <= QRES_TABLE_COLUMNS_MAX &&
            (same > sample->agree ||
             (same == sample->agree && counts[i] > sample->columns))) {
            sample->agree = same;
            sample->columns = counts[i];
            sample->wide = wide;
        }
    }
}

static int take_pieces(struct sample *sample) {
    uint32_t kept = 0;
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < sample->count; i++) {
        struct qres_cell line = sample->line[i];
        struct piece piece = {0};
        size_t at = 0;

        if (count_cells(line, sample->wide) != sample->columns) {
            continue;
        }
        result = ARRAY_EXTEND(&sample->pieces, (size_t)sample->columns + 1);
        for (uint32_t j = 0; result == QRES_OK && j <= sample->columns; j++) {
            struct piece *pieces = sample->pieces.items;

            (void)next_piece(line, sample->wide, &at, &piece);
            pieces[(size_t)kept * (sample->columns + 1) + j] = piece;
        }
        kept++;
    }
    return result;
}

static const struct piece *piece_at(const struct sample *sample, uint32_t row,
                                    uint32_t column) {
    const struct piece *pieces = sample->pieces.items;

    return &pieces[(size_t)row * (sample->columns + 1) + column];
}

/* How often each side of the gap is as in the row. */
static void count_sides(const struct sample *sample, uint32_t row,
                        uint32_t column, uint32_t same[3]) {
    const struct piece *own = piece_at(sample, row, column);

    memset(same, 0, 3 * sizeof *same);
    for (uint32_t i = 0; i < sample->agree; i++) {
        const struct piece *other = piece_at(sample, i, column);

        same[QRES_GAP_START] += own->start == other->start;
        same[QRES_GAP_END] += own->end == other->end;
        same[QRES_GAP_TEXT] +=
            own->run.size == other->run.size &&
            memcmp(own->run.text, other->run.text, own->run.size) == 0;
    }
}

/* `is_set`: the table is set in columns; else one space is as good as any. */
static int choose_gap(const struct sample *sample, uint32_t column, bool is_set,
                      struct qres_rewrite *rewrite) {
    static const uint8_t set[3] = {QRES_GAP_END, QRES_GAP_START, QRES_GAP_TEXT};
    static const uint8_t loose[3] = {QRES_GAP_TEXT, QRES_GAP_START,
                                     QRES_GAP_END};
    const uint8_t *order = is_set && column < sample->columns ? set : loose;
    const struct piece *best = piece_at(sample, 0, column);
    uint8_t side = QRES_GAP_TEXT;
    uint32_t most = 0;

    for (uint32_t i = 0; i < sample->agree && most < sample->agree; i++) {
        uint32_t same[3];

        count_sides(sample, i, column, same);
        for (unsigned j = 0; j < 3; j++) {
            if (same[order[j]] > most) {
                most = same[order[j]];
                side = order[j];
                best = piece_at(sample, i, column);
            }
        }
    }
    if (side == QRES_GAP_TEXT || best->end > QRES_REWRITE_EDGE_MAX) {
        return qres_rewrite_add(rewrite, best->run);
    }
    return qres_rewrite_edge(rewrite, side,
                             side == QRES_GAP_END ? best->end : best->start);
}

/* Columns of numbers or times. */
static uint32_t count_values(const struct sample *sample) {
    uint32_t count = 0;

    for (uint32_t i = 0; i < sample->columns; i++) {
        uint32_t values = 0;

        for (uint32_t row = 0; row < sample->agree; row++) {
            values += qres_cell_is_value(piece_at(sample, row, i)->cell);
        }
        count += values * 4 > sample->agree * 3;
    }
    return count;
}

/* Prose has as many words in few lines, and hardly a number in each. */
static bool is_table(const struct sample *sample, uint8_t separator) {
    uint32_t values = count_values(sample);

    return separator == 0 ? values != 0 : values * 2 > sample->columns;
}

static bool has_long_runs(const struct sample *sample) {
    for (uint32_t row = 0; row < sample->agree; row++) {
        for (uint32_t i = 0; i < sample->columns; i++) {
            if (piece_at(sample, row, i)->run.size > (i != 0)) {
                return true;
            }
        }
    }
    return false;
}

/* Counts columns; false if too few lines have as many. */
static bool look_at_lines(struct sample *sample, struct qres_cell text,
                          size_t from) {
    take_lines(sample, text, from);
    count_columns(sample, false);
    count_columns(sample, true);
    return sample->agree >= 3 && sample->agree * 2 > sample->count;
}

/* Spaces between two cells where the separator sees one. */
static bool has_gap_inside(struct qres_cell line, uint8_t separator) {
    struct piece piece = {0};
    uint8_t before = separator;
    size_t at = 0;

    while (next_piece(line, true, &at, &piece) && piece.cell.size != 0) {
        if (before != separator && piece.cell.text[0] != separator &&
            memchr(piece.run.text, separator, piece.run.size) == NULL) {
            return true;
        }
        before = piece.cell.text[piece.cell.size - 1];
    }
    return false;
}

static bool has_decimal_commas(struct qres_cell line) {
    for (size_t i = 0; i < line.size; i++) {
        if (line.text[i] == ',' && (i == 0 || i + 1 == line.size ||
                                    !is_ascii_digit(line.text[i - 1]) ||
                                    !is_ascii_digit(line.text[i + 1]))) {
            return false;
        }
    }
    return true;
}

/*
 * A separator may cut lines that are meant to be cut by spaces: 12   5,0 or a
 * tab among them. Single spaces tell nothing: they are in times and names.
 */
static bool is_cut_better(const struct sample *sample,
                          const struct qres_dialect *dialect) {
    struct sample apart = *sample;
    uint32_t inside = 0;

    if (dialect->separator == 0) {
        return true;
    }
    apart.agree = 0;
    count_columns(&apart, true);
    for (uint32_t i = 0; i < sample->count; i++) {
        inside += has_gap_inside(sample->line[i], dialect->separator);
        if (dialect->separator == ',' && !has_decimal_commas(sample->line[i])) {
            return false;
        }
    }
    return (dialect->separator == ',' || dialect->separator == '\t') &&
           inside * 4 >= sample->count * 3 &&
           apart.columns == sample->columns &&
           apart.agree * 4 >= apart.count * 3;
}

/* One column of "2025-06-01 12:30" has a space in each line, too. */
static bool are_times(const struct sample *sample) {
    uint32_t times = 0;

    for (uint32_t i = 0; i < sample->count; i++) {
        times += qres_line_is_one_time(sample->line[i]);
    }
    return times * 2 > sample->count;
}

/* False only if is_cut_better must be false, as for most delimited text. */
static bool may_have_gaps(struct qres_cell text, uint8_t separator) {
    if (separator != ',' && separator != '\t') {
        return separator == 0;
    }
    for (size_t at = 1; at < text.size; at++) {
        const uint8_t *space = memchr(text.text + at, ' ', text.size - at);

        if (space == NULL) {
            break;
        }
        if (space[-1] == ' ' || space[-1] == '"') {
            return true;
        }
        at = (size_t)(space - text.text);
    }
    return separator == ',' && qres_cell_has(text, '\t');
}

int qres_spaces_detect(struct qres_rewrite *rewrite,
                       const struct qres_dialect *dialect,
                       struct qres_cell text, bool *found) {
    struct sample sample = {0};
    bool is_set;
    int result;

    *found = false;
    text = qres_data_run_rows(dialect, text);
    /* The first half may be titles and comments. */
    if (text.size == 0 ||
        NATIVE_ONLY(!may_have_gaps(text, dialect->separator)) ||
        (!look_at_lines(&sample, text, 0) &&
         !look_at_lines(&sample, text, text.size / 2))) {
        return QRES_OK;
    }
    if (!is_cut_better(&sample, dialect) || are_times(&sample)) {
        return QRES_OK;
    }
    result = take_pieces(&sample);
    is_set = result == QRES_OK && has_long_runs(&sample);
    /* Set in columns, a line may lack some cells. */
    if (result == QRES_OK && is_table(&sample, dialect->separator) &&
        (is_set || sample.agree * 4 >= sample.count * 3)) {
        *found = true;
        rewrite->kind = QRES_REWRITE_SPACES;
        rewrite->wide = sample.wide;
        rewrite->columns = sample.columns;
        rewrite->keys = sample.columns;
        for (uint32_t i = 0; result == QRES_OK && i <= sample.columns; i++) {
            result = choose_gap(&sample, i, is_set, rewrite);
        }
    }
    ARRAY_FREE(&sample.pieces);
    return result;
}
