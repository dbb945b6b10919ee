/*
 * table_decoder.c: from groups of columns back to the text.
 *
 * Module: text/codec. Spec: spec/table.md 1.
 */
#include <stdlib.h>
#include <string.h>

#include "column_slots.h"
#include "fault.h"
#include "json_table.h"
#include "native_only.h"
#include "text_codec_private.h"
#include "text_shape.h"

#define OUT_SIZE ((size_t)1 << 16)
/* The slots of a block of rows should stay near the first-level cache. */
#define BLOCK_CELLS    1600
#define BLOCK_ROWS_MIN 40

/* How a column of the current block was printed. */
enum printed_form { FORM_END, FORM_SLOTS, FORM_PIECES };

struct qres_table_decoder {
    const struct qres_dialect *dialect;
    qres_table_write *write;
    void *context;
    struct qres_buffer out;
    struct qres_buffer text; /* all texts of the group */
    struct qres_roll odd;
    struct span_array spans;            /* [dialect->columns] of an odd row */
    struct qres_buffer object;          /* of an odd row that is JSON */
    struct qres_column_cells *cells;    /* [dialect->columns] */
    ARRAY(struct qres_cell_slot) slots; /* [columns][rows of a block] */
    uint8_t *forms;                     /* [columns + 1] enum printed_form */
    struct slot_cache cache;
    const uint8_t *mask;   /* [rows] to write; NULL: all */
    const bool *wanted;    /* of cells that are told; NULL: all */
    qres_table_cell *cell; /* NULL: cells go into the text */
    uint32_t cell_row;
    uint32_t
        piece_row; /* the last that is a piece of a line that is too long */
    uint32_t cell_column;
    size_t room; /* bytes that the group may still write */
    bool open;   /* the group's last row has no line ending */
};

static int flush(struct qres_table_decoder *decoder) {
    int result = QRES_OK;

    if (decoder->out.size != 0) {
        result = decoder->write(decoder->context, decoder->out.data,
                                decoder->out.size);
        decoder->out.size = 0;
    }
    return result;
}

/* One long word in every row would be text without end. */
static int take_room(struct qres_table_decoder *decoder, size_t size) {
    if (size > decoder->room) {
        return QRES_E_LIMIT;
    }
    decoder->room -= size;
    return QRES_OK;
}

static int put(struct qres_table_decoder *decoder, struct qres_cell cell) {
    int result;

    result = take_room(decoder, cell.size);
    if (result != QRES_OK) {
        return result;
    }
    if (decoder->out.size + cell.size > OUT_SIZE) {
        result = flush(decoder);
        if (result == QRES_OK && cell.size > OUT_SIZE) {
            return decoder->write(decoder->context, cell.text, cell.size);
        }
    }
    return result != QRES_OK
               ? result
               : qres_buffer_put(&decoder->out, cell.text, cell.size);
}

/* ---- side data ------------------------------------------------------- */

static void close_cells(struct qres_table_decoder *decoder) {
    for (uint32_t i = 0; i < decoder->dialect->columns; i++) {
        qres_column_cells_close(&decoder->cells[i]);
    }
    qres_roll_free(&decoder->odd);
    decoder->text.size = 0;
}

static int open_odd(struct qres_table_decoder *decoder,
                    const struct qres_table_group *group) {
    uint8_t flags = qres_cell_byte(qres_buffer_view(&group->odd), 0);

    decoder->open = flags != 0;
    return flags > 1 ? QRES_E_DATA
                     : qres_odd_rows_open(&decoder->odd, group, &decoder->text);
}

/* ---- rows ------------------------------------------------------------ */

static int put_text(struct qres_table_decoder *decoder, struct qres_cell cell) {
    /* CRs beyond the table's line ending are stored in the last cell. */
    while (decoder->cell_column + 1 == decoder->dialect->columns &&
           cell.size != 0 && cell.text[cell.size - 1] == '\r') {
        cell.size--;
    }
    RETURN_IF_ERROR(take_room(decoder, cell.size));
    return decoder->cell(decoder->context, decoder->cell_row,
                         decoder->cell_column, cell);
}

static int put_cell(struct qres_table_decoder *decoder, uint32_t column,
                    uint32_t row) {
    uint8_t room[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell;
    int result =
        qres_column_cells_take(&decoder->cells[column], row, room, &cell);

    return result == QRES_OK ? put_text(decoder, cell) : result;
}

static bool is_wanted(const struct qres_table_decoder *decoder,
                      uint32_t column) {
    return decoder->wanted == NULL || decoder->wanted[column];
}

/* The cells of a row, each on its own. */
static int tell_row(struct qres_table_decoder *decoder, uint32_t row) {
    int result = QRES_OK;

    decoder->cell_row = row;
    for (uint32_t i = 0; i < decoder->dialect->columns && result == QRES_OK;
         i++) {
        decoder->cell_column = i;
        if (is_wanted(decoder, i)) {
            result = put_cell(decoder, i, row);
        }
    }
    return result;
}

/* A row that was appended to one without ending has that in front. */
static size_t lead_size(struct qres_cell line) {
    size_t size = line.size > 1 && line.text[0] == '\r' && line.text[1] == '\n';

    size += line.size > size && line.text[size] == '\n';
    return size < line.size ? size : 0;
}

/*
 * Cells of an odd row that is one of the table but for its line ending, or for
 * spaces around quotes; NULL: it is not.
 */
static const struct qres_span *cut_odd(struct qres_table_decoder *decoder,
                                       struct qres_cell line, bool has_lead) {
    uint32_t columns = decoder->dialect->columns;
    struct qres_cut cut = {decoder->dialect->separator, false, true};
    struct qres_span *spans = decoder->spans.items;
    struct qres_row row;

    if (decoder->dialect->json_depth == 0 &&
        qres_row_cut_padded(line, cut.separator, spans, columns)) {
        return spans;
    }
    return columns != 0 && line.size != 0 &&
                   qres_row_cut(&row, &cut, line.text, line.size, spans,
                                columns) &&
                   !row.irregular && row.cells == columns &&
                   row.size == line.size &&
                   (has_lead ||
                    (decoder->dialect->crlf && row.ending == QRES_ENDING_LF))
               ? spans
               : NULL;
}

static int tell_odd(struct qres_table_decoder *decoder, uint32_t row,
                    struct qres_cell line) {
    size_t lead = lead_size(line);
    const struct qres_span *spans;
    int result = QRES_OK;

    line.text += lead;
    line.size -= lead;
    /* The rest of a line that is too long may look like a row. */
    spans = row == decoder->piece_row + 1 ? NULL
                                          : cut_odd(decoder, line, lead != 0);
    if (line.size == QRES_TABLE_LINE_MAX && line.text[line.size - 1] != '\n') {
        decoder->piece_row = row;
    }
    if (spans == NULL) {
        struct qres_span *members = decoder->spans.items;

        result = qres_json_row_cut(decoder->dialect, line, &decoder->object,
                                   members);
        if (result == QRES_E_RANGE || result == QRES_E_FOUND) {
            /* A blank line of one JSON key has the mark of a verbatim line. */
            lead = decoder->dialect->json_depth != 0 && line.size > 1 &&
                   line.text[0] == QRES_JSON_ESCAPE && line.text[1] == '\t';
            line = (struct qres_cell){line.text + lead, line.size - lead};
            return decoder->cell(decoder->context, row, QRES_TABLE_ODD, line);
        }
        line.text = decoder->object.data;
        spans = members;
    }
    decoder->cell_row = row;
    for (uint32_t i = 0; i < decoder->dialect->columns && result == QRES_OK;
         i++) {
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): reserved */
        struct qres_cell cell = {line.text + spans[i].from, spans[i].size};

        decoder->cell_column = i;
        if (is_wanted(decoder, i)) {
            result = put_text(decoder, cell);
        }
    }
    return result;
}

/* ---- rows as they were ------------------------------------------------ */

/* For a row whose texts are all no longer than numbers. */
static size_t row_bound(const struct qres_table_decoder *decoder) {
    return (size_t)decoder->dialect->columns * (QRES_SHAPE_CELL_MAX + 1) + 2;
}

/* Has room for so many bytes in `out` behind `used` of them. */
static int make_room(struct qres_table_decoder *decoder, size_t used,
                     size_t size) {
    size_t before = decoder->out.size;
    int result = QRES_OK;

    if (size > decoder->out.capacity - used) {
        decoder->out.size = used;
        result = qres_buffer_put(&decoder->out, NULL, size);
        decoder->out.size = before;
    }
    return result;
}

/* Accounts for the text up to `end`, and writes it once there is enough. */
static int commit_rows(struct qres_table_decoder *decoder, const uint8_t *end) {
    size_t size = (size_t)(end - decoder->out.data);

    RETURN_IF_ERROR(take_room(decoder, size - decoder->out.size));
    decoder->out.size = size;
    return size > OUT_SIZE ? flush(decoder) : QRES_OK;
}

/*
 * Writes any cell, with room for the rest of the row after it. Returns its end,
 * or NULL and sets *result.
 */
static uint8_t *write_cell(struct qres_table_decoder *decoder, uint32_t column,
                           uint32_t row, uint8_t *at, int *result) {
    struct qres_column_cells *cells = &decoder->cells[column];
    struct qres_cell cell;

    *result = qres_column_cells_take(cells, row, at, &cell);
    if (*result == QRES_OK && cell.size > QRES_SHAPE_CELL_MAX) {
        size_t used = (size_t)(at - decoder->out.data);

        *result =
            cell.size + used - decoder->out.size > decoder->room
                ? QRES_E_LIMIT
                : make_room(decoder, used, cell.size + row_bound(decoder));
        at = decoder->out.data + used;
    }
    if (*result != QRES_OK) {
        return NULL;
    }
    if (cell.text != at) {
        memcpy(at, cell.text, cell.size);
    }
    return at + cell.size;
}

/* The pieces of a column take the place of its slots. */
static struct cell_pieces find_pieces(struct qres_cell_slot *slots,
                                      size_t count, uint8_t separator) {
    return (struct cell_pieces){
        (uint8_t *)slots, (uint8_t *)slots + PIECE_SIZE * count, separator};
}

/*
 * Copies the cells of a row from the column `*form` on, up to the row's end or
 * a slot of size 0. `slots` are those of that column.
 */
static inline const uint8_t *copy_cells(const uint8_t *form,
                                        struct qres_cell_slot *slots,
                                        size_t row, size_t count,
                                        uint8_t separator, uint8_t **out) {
    uint8_t *at = *out;

    do {
        for (; NATIVE_ONLY(*form == FORM_PIECES); form++, slots += count) {
            struct cell_pieces pieces = find_pieces(slots, count, separator);

            memcpy(at, pieces.texts + PIECE_SIZE * row, PIECE_SIZE);
            at += pieces.sizes[PIECE_SIZE * row];
        }
        for (; *form == FORM_SLOTS && slots[row].size != 0;
             form++, slots += count) {
            size_t size = slots[row].size % COLUMN_SLOT_EMPTY;

            memcpy(at, &slots[row], sizeof *slots);
            at[size] = separator;
            at += size + 1;
        }
    } while (NATIVE_ONLY(*form == FORM_PIECES));
    *out = at;
    return form;
}

/* Joins the slots of `count` rows. The row `open_row` has no line ending. */
static int join_slots(struct qres_table_decoder *decoder, uint32_t first,
                      uint32_t count, uint32_t open_row) {
    struct qres_cell_slot *slots = decoder->slots.items;
    const uint8_t *forms = decoder->forms;
    const uint8_t separator = decoder->dialect->separator;
    const bool is_crlf = decoder->dialect->crlf;
    uint8_t *at = decoder->out.data + decoder->out.size;
    int result = QRES_OK;

    for (uint32_t row = 0; row < count; row++) {
        const uint8_t *form =
            copy_cells(forms, slots, row, count, separator, &at);

        while (*form != FORM_END) {
            size_t column = (size_t)(form - forms);

            at =
                write_cell(decoder, (uint32_t)column, first + row, at, &result);
            if (at == NULL) {
                return result;
            }
            *at++ = separator;
            form = copy_cells(form + 1, slots + (column + 1) * count, row,
                              count, separator, &at);
        }
        at--;
        /* Chosen rows all have an ending, unless an open quote includes it. */
        if (decoder->mask == NULL
                ? first + row != open_row
                : at == decoder->out.data + decoder->out.size ||
                      at[-1] != '\n') {
            *at = '\r';
            at += is_crlf;
            *at++ = '\n';
        }
        if (decoder->mask != NULL || at > decoder->out.data + OUT_SIZE) {
            RETURN_IF_ERROR(commit_rows(decoder, at));
            at = decoder->out.data + decoder->out.size;
        }
    }
    return commit_rows(decoder, at);
}

/* The number of chosen rows from `row` on that are printed together. */
static uint32_t count_block_rows(const struct qres_table_decoder *decoder,
                                 const struct qres_table_group *group,
                                 uint32_t row) {
    const struct qres_roll *odd = &decoder->odd;
    uint32_t end =
        odd->next < odd->count ? odd->rows.items[odd->next] : group->rows;
    uint32_t most = BLOCK_CELLS / group->columns;
    uint32_t count = 1;

    /* Whole vectors, and columns that do not compete for the same cache set. */
    most = (most > BLOCK_ROWS_MIN ? most : BLOCK_ROWS_MIN) / 8 * 8 + 4;
    most = most < end - row ? most : end - row;
    if (decoder->mask == NULL) {
        return most;
    }
    while (count < most && decoder->mask[row + count] != 0) {
        count++;
    }
    return count;
}

/* Prints column by column, so that each loop has one format. */
static int write_block(struct qres_table_decoder *decoder,
                       const struct qres_table_group *group, uint32_t row,
                       uint32_t count) {
    RETURN_IF_ERROR(
        ARRAY_RESERVE(&decoder->slots,
                      (size_t)group->columns * count + QRES_CELL_SLOT_SLACK));
    for (uint32_t i = 0; i < group->columns; i++) {
        struct qres_cell_slot *slots = decoder->slots.items + (size_t)i * count;
        struct cell_pieces pieces =
            find_pieces(slots, count, decoder->dialect->separator);

        if (NATIVE_ONLY(
                column_pieces_fill(&decoder->cells[i], row, count, &pieces))) {
            decoder->forms[i] = FORM_PIECES;
        } else {
            decoder->forms[i] = FORM_SLOTS;
            column_slots_fill(&decoder->cells[i], &decoder->cache, row, count,
                              slots);
        }
    }
    return join_slots(decoder, row, count, group->rows - decoder->open);
}

/* Texts are told row by row, so those of a row that is left out are taken. */
static int skip_row(struct qres_table_decoder *decoder, uint32_t row) {
    uint8_t room[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell;
    int result = QRES_OK;

    for (uint32_t i = 0; i < decoder->dialect->columns && result == QRES_OK;
         i++) {
        if (!decoder->cells[i].is_plain) {
            result =
                qres_column_cells_take(&decoder->cells[i], row, room, &cell);
        }
    }
    return result;
}

/* Of chosen rows each has its own ending, and not that of the row before. */
static int put_odd(struct qres_table_decoder *decoder, struct qres_cell line) {
    size_t lead = decoder->mask != NULL ? lead_size(line) : 0;
    bool is_open = decoder->mask != NULL && line.size != 0 &&
                   line.text[line.size - 1] != '\n';
    struct qres_cell ending = {(const uint8_t *)"\r\n", 2};
    int result;

    line.text += lead;
    line.size -= lead;
    ending.text += !decoder->dialect->crlf;
    ending.size -= !decoder->dialect->crlf;
    result = put(decoder, line);
    return result == QRES_OK && is_open ? put(decoder, ending) : result;
}

static int put_rows(struct qres_table_decoder *decoder,
                    const struct qres_table_group *group) {
    /* A long preamble may still be waiting. */
    int result = decoder->out.size > OUT_SIZE ? flush(decoder) : QRES_OK;

    if (result == QRES_OK) {
        result = make_room(decoder, 0, OUT_SIZE + row_bound(decoder));
    }
    for (uint32_t row = 0; row < group->rows && result == QRES_OK;) {
        uint32_t count = 1;
        bool is_shown = decoder->mask == NULL || decoder->mask[row] != 0;
        struct qres_cell line;

        if (qres_roll_take(&decoder->odd, row, &decoder->text, &line)) {
            result = decoder->cell != NULL ? tell_odd(decoder, row, line)
                     : is_shown            ? put_odd(decoder, line)
                                           : QRES_OK;
        } else if (group->columns == 0) {
            result = QRES_E_DATA;
        } else if (decoder->cell != NULL) {
            result = tell_row(decoder, row);
        } else if (!is_shown) {
            result = skip_row(decoder, row);
        } else {
            count = count_block_rows(decoder, group, row);
            result = write_block(decoder, group, row, count);
        }
        row += count;
    }
    return result;
}

int qres_table_decoder_odd(struct qres_table_decoder *decoder,
                           const struct qres_table_group *group) {
    const struct qres_roll *odd = &decoder->odd;
    int result = open_odd(decoder, group);

    decoder->room = QRES_TABLE_TEXT_MAX;
    decoder->piece_row = QRES_TABLE_ROWS_MAX;
    for (size_t i = 0; i < odd->count && result == QRES_OK; i++) {
        result = tell_odd(decoder, odd->rows.items[i],
                          qres_roll_text(odd, &decoder->text, i));
    }
    close_cells(decoder);
    return result;
}

int qres_table_decoder_group(struct qres_table_decoder *decoder,
                             const struct qres_table_group *group) {
    int result;

    if (group->columns != decoder->dialect->columns ||
        group->rows > QRES_TABLE_ROWS_MAX) {
        return QRES_E_DATA;
    }
    if ((size_t)group->rows * group->columns > QRES_TABLE_CELLS_MAX) {
        return QRES_E_LIMIT;
    }
    decoder->room = QRES_TABLE_TEXT_MAX;
    decoder->piece_row = QRES_TABLE_ROWS_MAX;
    result = open_odd(decoder, group);
    for (uint32_t i = 0; i < group->columns && result == QRES_OK; i++) {
        if (is_wanted(decoder, i)) {
            result = qres_column_cells_open(&decoder->cells[i],
                                            &group->column[i], group->rows,
                                            &decoder->odd, &decoder->text);
        }
    }
    if (result == QRES_OK) {
        result = put_rows(decoder, group);
    }
    close_cells(decoder);
    return result;
}

void qres_table_decoder_skip_head(struct qres_table_decoder *decoder) {
    decoder->out.size = 0; /* none of it is written yet */
}

void qres_table_decoder_choose(struct qres_table_decoder *decoder,
                               const uint8_t *mask) {
    decoder->mask = mask;
}

void qres_table_decoder_tell(struct qres_table_decoder *decoder,
                             const bool *wanted, qres_table_cell *cell) {
    QRES_ASSERT(wanted != NULL && cell != NULL);
    qres_table_decoder_skip_head(decoder);
    decoder->wanted = wanted;
    decoder->cell = cell;
}

int qres_table_decoder_open(struct qres_table_decoder **decoder,
                            const struct qres_dialect *dialect,
                            qres_table_write *write, void *context) {
    struct qres_cell head = {dialect->head.data, dialect->head.size};
    struct qres_table_decoder *made = calloc(1, sizeof *made);
    int result = QRES_E_MEMORY;

    if (made != NULL) {
        made->dialect = dialect;
        made->write = write;
        made->context = context;
        made->room = QRES_TABLE_TEXT_MAX;
        made->cells = calloc((size_t)dialect->columns + 1, sizeof *made->cells);
        made->forms = calloc((size_t)dialect->columns + 1, 1);
        result = made->cells == NULL || made->forms == NULL
                     ? QRES_E_MEMORY
                     : qres_buffer_put(&made->out, head.text, head.size);
    }
    if (result == QRES_OK) {
        result = ARRAY_EXTEND(&made->spans, dialect->columns);
    }
    if (result != QRES_OK) {
        qres_table_decoder_close(made);
        return result;
    }
    *decoder = made;
    return QRES_OK;
}

int qres_table_decoder_finish(struct qres_table_decoder *decoder) {
    return flush(decoder);
}

void qres_table_decoder_close(struct qres_table_decoder *decoder) {
    if (decoder == NULL) {
        return;
    }
    if (decoder->cells != NULL) {
        close_cells(decoder);
    }
    free(decoder->cells);
    free(decoder->forms);
    free(decoder->cache.entries);
    ARRAY_FREE(&decoder->slots);
    ARRAY_FREE(&decoder->spans);
    qres_buffer_free(&decoder->object);
    qres_buffer_free(&decoder->out);
    qres_buffer_free(&decoder->text);
    free(decoder);
}
