/*
 * union_look.c: looks at a table from its first row to its last.
 *
 * Room: host/table. Everything is tried on a candidate; the union changes when
 * the last row was seen and fits.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cell_form.h"
#include "data_run.h"
#include "number.h"
#include "union_parts.h"

#define DETECT_SIZE ((size_t)1 << 16)

int qres_union_refuse(struct qres_union_problem *problem, uint64_t offset,
                      const char *format, ...) {
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(problem->text, sizeof problem->text, format, arguments);
    va_end(arguments);
    problem->offset = offset;
    return QRES_E_DATA;
}

static const struct qres_dialect *
dialect_of(const struct qres_union_candidate *candidate) {
    return candidate->is_known
               ? &candidate->table->layouts[candidate->part->layout].dialect
               : &candidate->layout.dialect;
}

/* ---- rows ------------------------------------------------------------ */

/* A number with decimals behind this mark. */
static bool has_decimals(struct qres_cell cell, uint8_t mark) {
    struct qres_number number;

    return memchr(cell.text, mark, cell.size) != NULL &&
           qres_number_scan(&number, cell.text, cell.size, mark) &&
           number.decimals != 0;
}

/* In a comma-separated table a comma within a cell says nothing sure. */
static void note_marks(struct qres_union_candidate *candidate,
                       const struct qres_union_row *row) {
    const uint8_t *text = candidate->rows.rows_in.text.data;
    bool looks_for_comma =
        !candidate->has_comma && dialect_of(candidate)->separator != ',';

    for (uint32_t i = 0;
         i < row->cells && (looks_for_comma || !candidate->has_point); i++) {
        struct qres_cell cell = {text + row->spans[i].from, row->spans[i].size};

        if (cell.size >= 2 && cell.text[0] == '"') {
            cell.text++;
            cell.size -= 2;
        }
        candidate->has_point = candidate->has_point || has_decimals(cell, '.');
        if (looks_for_comma && has_decimals(cell, ',')) {
            candidate->has_comma = true;
            looks_for_comma = false;
        }
    }
}

static void keep_start(struct qres_union_candidate *candidate,
                       const struct qres_union_row *row) {
    const struct qres_buffer *text = &candidate->rows.rows_in.text;
    size_t from = row->spans[0].from;
    size_t size = text->size - from;

    size = size < QRES_UNION_START_MAX ? size : QRES_UNION_START_MAX;
    memcpy(candidate->part->start, text->data + from, size);
    candidate->part->start_size = (uint8_t)size;
}

static int look_at_rows(struct qres_union_candidate *candidate) {
    struct qres_union_part *part = candidate->part;
    const struct qres_dialect *dialect = dialect_of(candidate);
    struct qres_union_row row;
    int result =
        qres_union_rows_begin(&candidate->rows, dialect, part->head_size);

    candidate->rows.is_generated = candidate->table->choice.separator != 0;
    part->is_clean = true;
    while (result == QRES_OK &&
           qres_union_rows_next(&candidate->rows, &row, &result)) {
        unsigned long long number = (unsigned long long)part->rows + 1;

        if (row.kind == QRES_UNION_BROKEN && row.cells > dialect->columns) {
            return qres_union_refuse(candidate->problem, row.offset,
                                     "row %llu has %u cells, but the table has "
                                     "%u columns; correct the row",
                                     number, (unsigned)row.cells,
                                     (unsigned)dialect->columns);
        }
        if (row.kind == QRES_UNION_BROKEN) {
            return qres_union_refuse(candidate->problem, row.offset,
                                     "row %llu has an unclosed quote or text "
                                     "after a closing quote; correct the row",
                                     number);
        }
        if (row.kind == QRES_UNION_OTHER) {
            return qres_union_refuse(
                candidate->problem, row.offset,
                "a different header row follows row %llu; split the file there",
                number - 1);
        }
        part->is_clean &= row.kind == QRES_UNION_ROW && row.is_regular;
        if (row.kind == QRES_UNION_ROW) {
            note_marks(candidate, &row);
            result = qres_union_tally_row(candidate, &row);
            if (part->rows++ == 0) {
                keep_start(candidate, &row);
            }
        }
    }
    return result;
}

/* The same digits are another number where the decimal mark is another. */
static int check_marks(const struct qres_union_candidate *candidate) {
    static const char *const names[2] = {"point", "comma"};
    const struct qres_union *table = candidate->table;
    bool comma = candidate->has_comma;
    uint8_t mark = comma ? ',' : '.';

    if (!comma && !candidate->has_point) {
        return QRES_OK;
    }
    if (table->mark != 0 && table->mark != mark) {
        return qres_union_refuse(
            candidate->problem, UINT64_MAX,
            "numbers use a decimal %s, but earlier input uses a decimal %s; "
            "convert the numbers to match",
            names[comma], names[!comma]);
    }
    if (comma && table->separator == ',') {
        return qres_union_refuse(
            candidate->problem, UINT64_MAX,
            "numbers use a decimal comma, but earlier input is "
            "comma-delimited; convert them to decimal points");
    }
    return QRES_OK;
}

/* ---- the whole ------------------------------------------------------- */

/* No more than a byte order mark and blank lines. */
static bool is_blank(const struct qres_buffer *text) {
    size_t mark =
        text->size >= 3 && memcmp(text->data, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    struct qres_cell rest = {text->data + mark, text->size - mark};

    return qres_cell_is_blank(rest);
}

/* Lines above the header, whatever their endings. */
static struct qres_cell title_of(const struct qres_dialect *dialect) {
    struct qres_cell title = {dialect->head.data, dialect->header
                                                      ? dialect->header_from
                                                      : dialect->head.size};

    if (title.size >= 3 && memcmp(title.text, "\xef\xbb\xbf", 3) == 0) {
        title.text += 3;
        title.size -= 3;
    }
    return title;
}

static bool has_other_title(const struct qres_union_candidate *candidate) {
    const struct qres_union *table = candidate->table;
    struct qres_cell own = title_of(&candidate->layout.dialect);
    struct qres_cell title;
    size_t j = 0;

    if (own.size == 0 || table->layout_count == 0) {
        return false;
    }
    title = title_of(&table->layouts[table->titled].dialect);
    for (size_t i = 0; i < own.size; i++) {
        if (own.text[i] == '\r') {
            continue;
        }
        j += j < title.size && title.text[j] == '\r';
        if (j == title.size || title.text[j++] != own.text[i]) {
            return true;
        }
    }
    return j != title.size;
}

static int look(struct qres_union_candidate *candidate) {
    struct qres_union *table = candidate->table;
    struct qres_union_part *part = candidate->part;
    const struct qres_buffer *text = &candidate->rows.rows_in.text;
    int result = qres_row_reader_fill(&candidate->rows.rows_in, DETECT_SIZE);

    if (result == QRES_OK && candidate->rows.rows_in.ended &&
        is_blank(&candidate->rows.rows_in.text)) {
        part->is_empty = true;
        return QRES_OK;
    }
    if (result == QRES_OK &&
        qres_data_run_needs_more((struct qres_cell){text->data, text->size},
                                 &table->choice)) {
        result =
            qres_row_reader_fill(&candidate->rows.rows_in, QRES_LONG_LOOK_SIZE);
    }
    if (result == QRES_OK) {
        result = qres_union_match(candidate);
    }
    if (result == QRES_OK) {
        result = look_at_rows(candidate);
    }
    if (result == QRES_OK) {
        result = check_marks(candidate);
    }
    if (result == QRES_OK) {
        result = qres_union_check_units(candidate);
    }
    if (result == QRES_OK) {
        part->is_titled = has_other_title(candidate);
    }
    if (result == QRES_OK && !candidate->is_known) {
        result = qres_union_take(candidate);
    }
    if (result == QRES_OK) {
        qres_union_keep_units(candidate);
        table->recent = part->layout;
        table->mark = candidate->has_comma   ? ','
                      : candidate->has_point ? '.'
                                             : table->mark;
    }
    return result;
}

int qres_union_look(struct qres_union *table, qres_table_read *read,
                    void *context, struct qres_union_part *part,
                    struct qres_union_problem *problem) {
    struct qres_union_candidate candidate;
    int result;

    memset(&candidate, 0, sizeof candidate);
    memset(part, 0, sizeof *part);
    candidate.table = table;
    candidate.part = part;
    candidate.problem = problem;
    candidate.rows.rows_in.read = read;
    candidate.rows.rows_in.context = context;
    result = look(&candidate);
    free(candidate.tallies);
    qres_union_rows_free(&candidate.rows);
    qres_union_free_layout(&candidate.layout);
    return result;
}
