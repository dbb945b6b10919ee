/*
 * table_encoder.c: from a stream of text to groups of columns.
 *
 * Module: text/codec. Spec: spec/table.md 1.
 */
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "internal/effort.h"
#include "native_only.h"
#include "number_text.h"
#include "qres/file.h"
#include "text_codec_private.h"
#include "text_csv.h"
#include "text_shape.h"
#include "thread_pool.h"

#define DETECT_SIZE ((size_t)1 << 16)
/* The text and spans of a block of rows should fit the first-level cache. */
#define PARSED_CELLS        1536
#define PARSED_ROWS_MIN     128
#define TILED_WORD_ROWS_MIN 1024
#define LISTED_ROWS         512 /* for which a list reserves room at a time */

#define SAMPLED_RUNS        16 /* of consecutive rows */
#define SAMPLED_ESCAPES     16 /* that join the sample for a second attempt */
#define QUICK_ESCAPE_RATE   256
#define KEPT_ESCAPE_RATE    32
#define STRAY_WORD_RATE     8
#define QUICK_STRING_GROUPS 4 /* from one detection of strings to the next */

/* From this size on, the columns of a sampled row group are independent. */
#define PARALLEL_TEXT_MIN ((size_t)128 << 10)

struct column_parser {
    struct qres_cell_run run;
    struct cell_array *cells; /* scratch of the thread that has the column */
    struct qres_text_forms forms;
    struct qres_words words; /* of this row group, while has_words */
    int result;
    bool is_numeric;       /* before fit_column, which may change the shape */
    bool has_words;        /* the cells are indices of the words */
    bool has_gaps;         /* the run left cells of this row group to others */
    uint8_t string_groups; /* row groups that have inherited strings */
};

struct qres_table_encoder {
    struct qres_dialect dialect;
    struct qres_row_reader rows_in;
    struct qres_table_start start; /* for its `inspect` */
    uint32_t group_rows;
    uint32_t look_ahead; /* see zone_groups.c */
    struct qres_table_group group;
    struct column_parser *parsers; /* [group.columns] */
    struct qres_crew crew;
    struct cell_array cells[QRES_WORKERS_MAX]; /* [rows] of one column each */
    unsigned format; /* whose readers know the shapes */
    bool shaped;     /* the columns have shapes */
    uint8_t level;
};

/* ---- cells ----------------------------------------------------------- */

/* Its text is NULL in a row that no column gets. */
static inline struct qres_cell cell_at(const struct qres_table_encoder *encoder,
                                       uint32_t row, uint32_t column) {
    const struct qres_row_reader *rows_in = &encoder->rows_in;
    const struct qres_span *spans = rows_in->spans.items;
    const struct qres_span *span =
        &spans[(size_t)row * encoder->dialect.columns + column];
    struct qres_cell cell = {NULL, 0};

    if (rows_in->odd.data[row] == 0) {
        cell.text = rows_in->text.data + span->from;
        cell.size = span->size;
    }
    return cell;
}

static void gather_cells(const struct qres_table_encoder *encoder,
                         uint32_t column, size_t from, size_t count,
                         struct qres_cell *cells) {
    const struct qres_row_reader rows_in = encoder->rows_in;
    const size_t columns = encoder->dialect.columns;

    for (size_t row = from; row < from + count; row++) {
        struct qres_span span = rows_in.spans.items[row * columns + column];

        *cells++ =
            rows_in.odd.data[row] == 0
                ? (struct qres_cell){rows_in.text.data + span.from, span.size}
                : (struct qres_cell){NULL, 0};
    }
}

static int gather_column(struct qres_table_encoder *encoder, uint32_t column) {
    struct cell_array *cells = encoder->parsers[column].cells;

    RETURN_IF_ERROR(ARRAY_RESIZE(cells, encoder->rows_in.rows));
    gather_cells(encoder, column, 0, cells->count, cells->items);
    return QRES_OK;
}

/* ---- numbers --------------------------------------------------------- */

static bool is_missing(const struct qres_shape *shape, struct qres_cell cell) {
    return shape->absent && cell.size == shape->missing.size &&
           qres_affix_matches(&shape->missing, cell.text);
}

/* Measurements repeat, and the general parser is slow. */
struct parsed_cache {
    uint32_t rows[1u << QRES_CELL_CACHE_BITS]; /* counted from 1 */
    int8_t *nudges;                            /* [rows] */
};

/* Parses a cell that the run did not accept. False if it is an escape. */
static bool parse_general(const struct qres_table_encoder *encoder,
                          uint32_t index, uint32_t row,
                          struct parsed_cache *cache) {
    struct qres_table_column *column = &encoder->group.column[index];
    struct qres_cell cell = qres_group_source_cell(&encoder->group, row, index);
    uint32_t *seen = &cache->rows[qres_cell_cache_index(cell)];
    uint64_t bits = 0;
    int nudge = 0;

    if (NATIVE_ONLY(*seen != 0) &&
        qres_cell_same_in_text(
            qres_group_source_cell(&encoder->group, *seen - 1, index), cell)) {
        bits = (uint64_t)column->cells[*seen - 1];
        nudge = (int)cache->nudges[*seen - 1];
    } else if (!qres_cell_run_read_other(&encoder->parsers[index].run, cell,
                                         &bits, &nudge)) {
        return false;
    }
    column->cells[row] = qres_int64(bits);
    cache->nudges[row] = (int8_t)nudge;
    *seen = row + 1;
    return true;
}

/* The usual cells of one column, and qres_type_missing for all others. */
static void read_cells(const struct qres_table_encoder *encoder, uint32_t index,
                       uint32_t from, uint32_t count) {
    const struct qres_row_reader *rows_in = &encoder->rows_in;
    const struct qres_span *spans = rows_in->spans.items;
    uint32_t columns = encoder->group.columns;
    struct qres_cell_column column = {rows_in->text.data,
                                      spans + (size_t)from * columns + index,
                                      columns, count};

    encoder->parsers[index].has_gaps |=
        qres_cell_run_read(&encoder->parsers[index].run, &column,
                           encoder->group.column[index].cells + from);
}

/* Numbers the words of some rows. On failure, fill_column starts again. */
static void read_words(const struct qres_table_encoder *encoder, uint32_t index,
                       uint32_t from, uint32_t end) {
    struct column_parser *parser = &encoder->parsers[index];
    struct qres_cell cells[PARSED_ROWS_MIN];

    for (; from < end && parser->has_words; from += PARSED_ROWS_MIN) {
        uint32_t count =
            end - from < PARSED_ROWS_MIN ? end - from : PARSED_ROWS_MIN;

        gather_cells(encoder, index, from, count, cells);
        parser->has_words =
            qres_words_find_all(
                &parser->words, cells, count, encoder->group.rows / 2,
                encoder->group.column[index].cells + from) == QRES_OK;
    }
}

/* All columns of some rows, then the next: their text stays in the cache. */
static void read_numbers(const struct qres_table_encoder *encoder,
                         uint32_t first, uint32_t end) {
    uint32_t rows = encoder->group.rows;
    /* NOLINTNEXTLINE(clang-analyzer-core.DivideZero): the caller checks it */
    uint32_t block = PARSED_CELLS / encoder->group.columns / 4 * 4;

    block = block > PARSED_ROWS_MIN ? block : PARSED_ROWS_MIN;
    for (uint32_t from = 0; from < rows; from += block) {
        uint32_t count = rows - from < block ? rows - from : block;

        for (uint32_t i = first; i < end; i++) {
            if (encoder->parsers[i].is_numeric) {
                read_cells(encoder, i, from, count);
            } else if (NATIVE_ONLY(encoder->parsers[i].has_words)) {
                read_words(encoder, i, from, from + count);
            }
        }
    }
}

/* Lists the rows that the run left, and makes the malformed ones null. */
static int list_gaps(const struct qres_table_encoder *encoder,
                     struct qres_table_column *column) {
    int64_t missing = qres_type_missing((enum qres_type)column->shape.type);
    const uint8_t *odd = encoder->rows_in.odd.data;
    const uint32_t rows = encoder->group.rows;
    const int64_t *cells = column->cells;
    uint32_t *gaps;
    size_t count = 0;

    for (uint32_t row = 0; encoder->group.odd.size > 1 && row < rows; row++) {
        column->cells[row] = odd[row] != 0 ? missing : cells[row];
    }
    for (uint32_t from = 0; from < rows; from += LISTED_ROWS) {
        uint32_t end = rows - from < LISTED_ROWS ? rows : from + LISTED_ROWS;

        RETURN_IF_ERROR(ARRAY_RESERVE(&column->general_rows, end - from));
        gaps = column->general_rows.items;
        for (uint32_t row = from; row < end; row++) {
            gaps[count] = row;
            count += cells[row] == missing;
        }
        column->general_rows.count = count;
    }
    return QRES_OK;
}

/* Parses the listed rows, and removes the nulls from the list. */
static int fill_gaps(const struct qres_table_encoder *encoder, uint32_t index,
                     struct parsed_cache *cache, struct qres_escapes *escapes) {
    struct qres_table_column *column = &encoder->group.column[index];
    struct u32_array *gaps = &column->general_rows;
    size_t kept = 0;

    for (size_t i = 0; i < gaps->count; i++) {
        uint32_t row = gaps->items[i];
        struct qres_cell cell = cell_at(encoder, row, index);

        qres_group_prefetch_listed(&encoder->group, index, gaps, i);
        if (cell.text != NULL && !is_missing(&column->shape, cell)) {
            gaps->items[kept++] = row;
            if (parse_general(encoder, index, row, cache)) {
                continue;
            }
            RETURN_IF_ERROR(qres_escapes_add(escapes, row, cell));
        }
        column->missing_count++;
    }
    gaps->count = kept;
    return QRES_OK;
}

/* Completes the cells that the run did not accept. */
static int fill_numbers(const struct qres_table_encoder *encoder,
                        uint32_t index, struct qres_escapes *escapes) {
    struct qres_table_column *column = &encoder->group.column[index];
    bool has_odd_rows = encoder->group.odd.size > 1; /* beyond its flags */
    struct parsed_cache cache;
    int result;

    column->text.size = 0;
    column->missing_count = 0;
    if (!encoder->parsers[index].has_gaps && !has_odd_rows) {
        return QRES_OK;
    }
    encoder->parsers[index].has_gaps = false;
    memset(cache.rows, 0, sizeof cache.rows);
    cache.nudges = calloc(encoder->group.rows, 1);
    result = cache.nudges != NULL ? list_gaps(encoder, column) : QRES_E_MEMORY;
    if (result == QRES_OK) {
        result = fill_gaps(encoder, index, &cache, escapes);
    }
    if (result == QRES_OK && column->shape.nudged) {
        result = qres_ulp_offsets_pack(column, cache.nudges,
                                       encoder->group.rows, &column->text);
    }
    free(cache.nudges);
    return result;
}

/* ---- columns --------------------------------------------------------- */

static bool same_shape(const struct qres_shape *a, const struct qres_shape *b) {
    struct qres_buffer pack[2] = {{0}, {0}};
    bool same = qres_shape_pack(a, &pack[0]) == QRES_OK &&
                qres_shape_pack(b, &pack[1]) == QRES_OK &&
                pack[0].size == pack[1].size &&
                memcmp(pack[0].data, pack[1].data, pack[0].size) == 0;

    qres_buffer_free(&pack[0]);
    qres_buffer_free(&pack[1]);
    return same;
}

/* Whether at most 1 in `rate` of the cells with a text is an escape. */
static bool shape_holds(const struct qres_table_column *column, uint32_t rows,
                        const struct qres_escapes *escapes, size_t rate) {
    size_t escaped = escapes->rows.count;
    size_t present = rows - column->missing_count + escaped;

    return escaped * rate <= present;
}

/* The length of each run of a sample; 0 if all cells are examined. */
static uint32_t sampled_run_rows(const struct qres_table_encoder *encoder) {
    const struct effort *effort = qres_effort_from_level(encoder->level);
    uint32_t rows = encoder->group.rows;

    return rows <= effort->unsampled_rows
               ? 0
               : effort->run_length * (rows < effort->long_run_rows ? 1u : 2u);
}

/* Includes the first and the last row, and some of the rows in `extra`. */
static int gather_sample(struct qres_table_encoder *encoder, uint32_t column,
                         const struct u32_array *extra) {
    struct cell_array *cells = encoder->parsers[column].cells;
    uint32_t run = sampled_run_rows(encoder);
    size_t step = extra->count / SAMPLED_ESCAPES + 1;
    size_t next = 0;

    cells->count = 0;
    RETURN_IF_ERROR(ARRAY_RESERVE(cells, SAMPLED_RUNS * run + SAMPLED_ESCAPES));
    for (uint32_t i = 0; i < SAMPLED_RUNS; i++) {
        uint32_t from = i * (encoder->group.rows - run) / (SAMPLED_RUNS - 1);

        for (uint32_t row = from; row < from + run; row++) {
            for (; next < extra->count && extra->items[next] <= row;
                 next += step) {
                cells->items[cells->count++] =
                    cell_at(encoder, extra->items[next], column);
            }
            cells->items[cells->count++] = cell_at(encoder, row, column);
        }
    }
    return QRES_OK;
}

/*
 * Whether a sample could give the column another logical type than all cells:
 * one outlier rules out Unix times, and a few words among nulls prove nothing.
 * Numbers that found no shape get a second chance, too.
 */
static bool is_inconclusive(const struct qres_shape *shape,
                            const struct cell_array *cells) {
    size_t present = 0;
    size_t values = 0;

    for (size_t i = 0; i < cells->count && present < SAMPLED_RUNS; i++) {
        struct qres_cell cell = cells->items[i];
        uint64_t bits;
        double value;
        int nudge;

        if (cell.text == NULL || qres_survey_is_absent(cell)) {
            continue;
        }
        if (shape->kind == QRES_SHAPE_DECIMAL &&
            qres_shape_read(shape, cell, &bits, &nudge) == QRES_OK) {
            return qres_shape_value(shape, bits, &value) &&
                   value >= (double)QRES_EPOCH_LEAST;
        }
        present++;
        values += qres_cell_is_value(qres_cell_bare(cell));
    }
    return shape->kind == QRES_SHAPE_EPOCH ||
           (shape->kind == QRES_SHAPE_TEXT && values * 4 > present * 3) ||
           (shape->kind >= QRES_SHAPE_WORDS && present < SAMPLED_RUNS);
}

/* The run gets the shape as readers will, since its cells may go unchecked. */
static int open_run(struct qres_cell_run *run, struct qres_shape shape,
                    uint32_t rows) {
    struct qres_buffer note = {0};
    int result = qres_shape_pack(&shape, &note);

    if (result == QRES_OK &&
        qres_shape_unpack(&shape, note.data, note.size) != QRES_OK) {
        shape.kind = QRES_SHAPE_TEXT; /* accepts no cell */
    }
    free(run->cache);
    qres_cell_run_open(run, &shape);
    qres_cell_run_add_cache(run, rows);
    qres_buffer_free(&note);
    return result;
}

/* Examines a sample with some of the rows in `extra`; NULL: all cells. */
static int detect_shape(struct qres_table_encoder *encoder, uint32_t index,
                        const struct u32_array *extra) {
    struct qres_shape *shape = &encoder->group.column[index].shape;
    const struct cell_array *cells = encoder->parsers[index].cells;
    bool is_sampled = extra != NULL && sampled_run_rows(encoder) != 0;

    if (is_sampled) {
        RETURN_IF_ERROR(gather_sample(encoder, index, extra));
        RETURN_IF_ERROR(qres_shape_detect_in_text(
            shape, cells->items, cells->count, encoder->format));
    }
    if (!is_sampled ||
        (!qres_effort_from_level(encoder->level)->trusts_shapes &&
         is_inconclusive(shape, cells))) {
        RETURN_IF_ERROR(gather_column(encoder, index));
        RETURN_IF_ERROR(qres_shape_detect_in_text(
            shape, cells->items, cells->count, encoder->format));
    }
    if (encoder->level == QRES_LEVEL_QUICK && shape->nudged &&
        shape->kind == QRES_SHAPE_DECIMAL && shape->least <= 1 &&
        shape->width == 1) {
        /* Quick pages find the ULP offsets of a float64 much faster. */
        shape->kind = QRES_SHAPE_SHORTEST64;
        shape->type = QRES_TYPE_F64;
        shape->nudged = false;
        shape->scale = 0;
        shape->digits = 17;
    }
    return open_run(&encoder->parsers[index].run, *shape, encoder->group.rows);
}

/* By the shape that it has. The run has already read a numeric column. */
static int fill_column(struct qres_table_encoder *encoder, uint32_t index,
                       struct qres_escapes *escapes) {
    struct qres_table_column *column = &encoder->group.column[index];
    struct column_parser *parser = &encoder->parsers[index];
    bool has_words = NATIVE_ONLY(parser->has_words);

    if (has_words) { /* never with threads, which read it in read_numbers() */
        parser->has_words = false;
    }
    escapes->rows.count = 0;
    escapes->cells.count = 0;
    column->general_rows.count = 0;
    if (column->shape.kind < QRES_SHAPE_WORDS) {
        return fill_numbers(encoder, index, escapes);
    }
    if (has_words && parser->words.count - 1 <
                         qres_text_column_word_limit(
                             column, encoder->group.rows, encoder->level)) {
        return qres_text_column_put_words(column, &parser->words,
                                          encoder->group.rows, &parser->forms);
    }
    RETURN_IF_ERROR(gather_column(encoder, index));
    return qres_text_column_fill(column, encoder->parsers[index].cells->items,
                                 encoder->group.rows,
                                 &encoder->parsers[index].forms);
}

/* Detects the shape again. A numeric column must already be filled. */
static int detect_column(struct qres_table_encoder *encoder, uint32_t index,
                         const struct u32_array *extra,
                         struct qres_escapes *escapes) {
    const struct qres_shape *shape = &encoder->group.column[index].shape;
    const struct qres_shape before = *shape;

    RETURN_IF_ERROR(detect_shape(encoder, index, extra));
    if (shape->kind < QRES_SHAPE_WORDS) {
        if (same_shape(&before, shape)) {
            return QRES_OK;
        }
        read_cells(encoder, index, 0, encoder->group.rows);
    }
    return fill_column(encoder, index, escapes);
}

/* Whether another shape might avoid enough escapes. None stores stray words. */
static bool misses_numbers(const struct qres_table_encoder *encoder,
                           const struct qres_table_column *column,
                           const struct qres_escapes *escapes) {
    uint32_t rows = encoder->group.rows;
    size_t allowed = qres_effort_from_level(encoder->level)->trusts_shapes
                         ? (rows - column->missing_count) / QUICK_ESCAPE_RATE
                         : 0;
    size_t numbers = 0;

    for (size_t i = 0; i < escapes->cells.count && numbers <= allowed; i++) {
        numbers += qres_cell_has_digit(escapes->cells.items[i]);
    }
    return numbers > allowed ||
           !shape_holds(column, rows, escapes, STRAY_WORD_RATE);
}

/* Makes the majority of the escapes, or else one of them, the null marker. */
static void adopt_null_marker(struct qres_shape *shape,
                              struct qres_escapes *escapes) {
    struct qres_cell marker = {NULL, 0};
    size_t lead = 0;
    size_t kept = 0;

    for (size_t i = 0; i < escapes->cells.count; i++) {
        marker = lead == 0 ? escapes->cells.items[i] : marker;
        lead = qres_cell_same(marker, escapes->cells.items[i]) ? lead + 1
                                                               : lead - 1;
    }
    if (marker.text == NULL || marker.size > QRES_SHAPE_AFFIX_MAX ||
        qres_cell_has_digit(marker)) {
        return;
    }
    shape->absent = true;
    shape->missing.size = (uint8_t)marker.size;
    memcpy(shape->missing.text, marker.text, marker.size);
    for (size_t i = 0; i < escapes->cells.count; i++) {
        escapes->cells.items[kept] = escapes->cells.items[i];
        escapes->rows.items[kept] = escapes->rows.items[i];
        kept += !qres_cell_same(marker, escapes->cells.items[i]);
    }
    escapes->cells.count = escapes->rows.count = kept;
}

/* Corrects the shape of a sample by the cells that it left as escapes. */
static int revise_shape(struct qres_table_encoder *encoder, uint32_t index,
                        struct qres_escapes *escapes) {
    struct qres_table_column *column = &encoder->group.column[index];
    const struct qres_shape first = column->shape;
    bool is_wrong = misses_numbers(encoder, column, escapes);

    if (is_wrong && qres_effort_from_level(encoder->level)->trusts_shapes &&
        first.kind < QRES_SHAPE_TIME &&
        shape_holds(column, encoder->group.rows, escapes, STRAY_WORD_RATE)) {
        RETURN_IF_ERROR(detect_column(encoder, index, &escapes->rows, escapes));
        /* The escapes had too much weight, so only small changes count. */
        is_wrong = column->shape.kind != first.kind ||
                   column->shape.type != first.type ||
                   column->shape.scale > first.scale + 3 ||
                   misses_numbers(encoder, column, escapes);
    }
    if (is_wrong) {
        return detect_column(encoder, index, NULL, escapes);
    }
    if (!column->shape.absent) {
        adopt_null_marker(&column->shape, escapes);
    }
    return QRES_OK;
}

/* Fills the column, with another shape if its own leaves too many escapes. */
static int fit_column(struct qres_table_encoder *encoder, uint32_t index,
                      struct qres_escapes *escapes) {
    struct qres_table_column *column = &encoder->group.column[index];
    const struct qres_shape before = column->shape;
    bool is_sampled = sampled_run_rows(encoder) != 0;
    bool detects = encoder->shaped;

    column->changed = false;
    if (detects && before.kind < QRES_SHAPE_WORDS) {
        RETURN_IF_ERROR(fill_column(encoder, index, escapes));
        if (shape_holds(column, encoder->group.rows, escapes,
                        KEPT_ESCAPE_RATE)) {
            return QRES_OK;
        }
    } else if (detects && is_sampled &&
               qres_effort_from_level(encoder->level)->trusts_shapes) {
        detects =
            encoder->parsers[index].string_groups++ % QUICK_STRING_GROUPS == 0;
    }
    RETURN_IF_ERROR(
        detects ? detect_column(encoder, index, &(struct u32_array){0}, escapes)
                : fill_column(encoder, index, escapes));
    if (is_sampled) {
        RETURN_IF_ERROR(revise_shape(encoder, index, escapes));
    }
    column->changed = !encoder->shaped || !same_shape(&before, &column->shape);
    return QRES_OK;
}

static int encode_column(struct qres_table_encoder *encoder, uint32_t index) {
    struct qres_table_column *column = &encoder->group.column[index];
    struct qres_escapes escapes = {0};
    int result = fit_column(encoder, index, &escapes);

    column->escapes.size = 0;
    if (result == QRES_OK) {
        result = qres_escapes_pack(&escapes, &encoder->parsers[index].forms,
                                   &column->escapes);
    }
    qres_escapes_free(&escapes);
    qres_words_free(&encoder->parsers[index].words);
    return result;
}

/* Task: gives a column its first shape. */
static void start_parser(void *context, uint32_t index, uint32_t worker) {
    struct qres_table_encoder *encoder = context;
    struct column_parser *parser = &encoder->parsers[index];

    parser->cells = &encoder->cells[worker];
    parser->result = detect_shape(encoder, index, &(struct u32_array){0});
}

static void finish_parser(struct qres_table_encoder *encoder, uint32_t index,
                          uint32_t worker) {
    encoder->parsers[index].cells = &encoder->cells[worker];
    encoder->parsers[index].result = encode_column(encoder, index);
}

/* Adjacent columns share cache lines, so one task reads a band of them. */
static uint32_t count_bands(const struct qres_table_encoder *encoder) {
    uint32_t count = 4 * encoder->crew.worker_count;

    return count < encoder->group.columns ? count : encoder->group.columns;
}

/* Task: a column of strings, which are slow and go first, or a numeric band. */
static void finish_band(void *context, uint32_t index, uint32_t worker) {
    struct qres_table_encoder *encoder = context;
    uint32_t columns = encoder->group.columns;

    if (index >= columns) {
        uint32_t first = (index - columns) * columns / count_bands(encoder);
        uint32_t end = (index - columns + 1) * columns / count_bands(encoder);

        read_numbers(encoder, first, end);
        for (uint32_t i = first; i < end; i++) {
            if (encoder->parsers[i].is_numeric) {
                finish_parser(encoder, i, worker);
            }
        }
    } else if (!encoder->parsers[index].is_numeric) {
        finish_parser(encoder, index, worker);
    }
}

/*
 * Once a column has raised the format for a series, later ones use series for
 * smaller gains. Independent columns forgo that, with or without threads.
 */
static int encode_columns(struct qres_table_encoder *encoder) {
    struct qres_table_group *group = &encoder->group;
    struct column_parser *parsers = encoder->parsers;
    bool is_independent =
        qres_effort_from_level(encoder->level)->parses_apart &&
        group->text_size >= PARALLEL_TEXT_MIN;
    bool is_parallel =
        NATIVE_ONLY(is_independent && encoder->crew.worker_count > 1);

    if (!encoder->shaped) {
        qres_threads_run(&encoder->crew, start_parser, encoder, group->columns);
    }
    for (uint32_t i = 0; i < group->columns; i++) {
        RETURN_IF_ERROR(parsers[i].result);
        parsers[i].is_numeric = group->column[i].shape.kind < QRES_SHAPE_WORDS;
        /* Threads take each column of strings as a whole. */
        parsers[i].has_words = !is_parallel &&
                               group->rows >= TILED_WORD_ROWS_MIN &&
                               group->column[i].shape.kind == QRES_SHAPE_WORDS;
        parsers[i].forms = group->forms;
    }
    if (is_parallel) {
        qres_threads_run(&encoder->crew, finish_band, encoder,
                         group->columns + count_bands(encoder));
    } else {
        read_numbers(encoder, 0, group->columns);
    }
    for (uint32_t i = 0; i < group->columns; i++) {
        if (!is_parallel) {
            parsers[i].forms.has_series |=
                !is_independent && group->forms.has_series;
            finish_parser(encoder, i, 0);
        }
        RETURN_IF_ERROR(parsers[i].result);
        group->forms.has_series |= parsers[i].forms.has_series;
    }
    encoder->shaped = true;
    return QRES_OK;
}

/* ---- groups ---------------------------------------------------------- */

static int make_room(struct qres_table_encoder *encoder) {
    struct qres_table_group *group = &encoder->group;
    uint32_t rows = encoder->rows_in.rows;

    if (encoder->parsers == NULL && encoder->dialect.columns != 0) {
        encoder->parsers =
            calloc(encoder->dialect.columns, sizeof *encoder->parsers);
        if (encoder->parsers == NULL ||
            qres_table_group_open(group, encoder->dialect.columns) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    if (rows <= group->room || group->column == NULL) {
        return QRES_OK;
    }
    for (uint32_t i = 0; i < group->columns; i++) {
        struct qres_table_column *column = &group->column[i];

        free(column->cells);
        column->cells = malloc(rows * sizeof *column->cells);
        if (column->cells == NULL) {
            group->room = 0;
            return QRES_E_MEMORY;
        }
    }
    group->room = rows;
    return QRES_OK;
}

static int pack_odd(struct qres_table_encoder *encoder) {
    const struct qres_row_reader *rows_in = &encoder->rows_in;
    const struct qres_span *spans = rows_in->spans.items;
    uint32_t rows =
        memchr(rows_in->odd.data, 1, rows_in->rows) != NULL ? rows_in->rows : 0;
    struct qres_escapes escapes = {0};
    int result = QRES_OK;

    for (uint32_t row = 0; row < rows && result == QRES_OK; row++) {
        const struct qres_span *line =
            &spans[(size_t)row * encoder->dialect.columns];
        struct qres_cell cell = {rows_in->text.data + line->from, line->size};

        if (rows_in->odd.data[row] != 0) {
            result = qres_escapes_add(&escapes, row, cell);
        }
    }
    if (result == QRES_OK) {
        result =
            qres_escapes_pack_odd(&escapes, rows_in->open,
                                  &encoder->group.forms, &encoder->group.odd);
    }
    qres_escapes_free(&escapes);
    return result;
}

int qres_table_encoder_plain(struct qres_table_encoder *encoder) {
    return qres_table_group_plain(&encoder->group);
}

int qres_table_encoder_remix(struct qres_table_encoder *encoder,
                             struct qres_remix *remix) {
    return qres_table_group_remix(&encoder->group, remix);
}

int qres_table_encoder_next(struct qres_table_encoder *encoder,
                            const struct qres_table_group **group) {
    uint32_t columns = encoder->dialect.columns;
    uint32_t rows = encoder->group_rows;
    int result;

    if (columns != 0 && rows > QRES_TABLE_CELLS_MAX / columns) {
        rows = QRES_TABLE_CELLS_MAX / columns;
    }
    result = qres_zone_group_read(&encoder->rows_in, &encoder->dialect, rows,
                                  &encoder->look_ahead);
    if (result == QRES_OK && encoder->start.inspect != NULL) {
        result =
            encoder->start.inspect(encoder->start.inspector, &encoder->rows_in);
    }
    if (result == QRES_OK) {
        result = make_room(encoder);
    }
    if (result == QRES_OK) {
        static const uint8_t slack[QRES_CELL_RUN_SLACK] = {0};

        result = qres_buffer_put(&encoder->rows_in.text, slack, sizeof slack);
    }
    if (result != QRES_OK) {
        return result;
    }
    encoder->rows_in.text.size -= QRES_CELL_RUN_SLACK;
    *group = NULL;
    encoder->group.rows = encoder->rows_in.rows;
    encoder->group.text = encoder->rows_in.text.data;
    encoder->group.text_size = encoder->rows_in.used;
    encoder->group.spans = encoder->rows_in.spans.items;
    encoder->group.is_open = encoder->rows_in.open;
    encoder->group.is_last =
        encoder->rows_in.ended &&
        encoder->rows_in.used == encoder->rows_in.text.size;
    if (encoder->group.rows == 0) {
        return QRES_OK;
    }
    encoder->group.forms = (struct qres_text_forms){
        .allows_series = encoder->format >= QRES_FORMAT_TRANSFORMS,
        .level = encoder->level};
    RETURN_IF_ERROR(pack_odd(encoder));
    if (columns != 0) {
        RETURN_IF_ERROR(encode_columns(encoder));
    }
    *group = &encoder->group;
    return QRES_OK;
}

/* Leaves out what is no row; the ending of the row before comes instead. */
static int begin_rows(struct qres_table_encoder *encoder,
                      const struct qres_table_start *start) {
    struct qres_row_reader *rows_in = &encoder->rows_in;
    const char *ending = encoder->dialect.crlf ? "\r\n" : "\n";
    size_t size = strlen(ending);
    int result = QRES_OK;

    rows_in->used =
        start->skip < rows_in->text.size ? start->skip : rows_in->text.size;
    if (!start->joins || rows_in->used == rows_in->text.size) {
        return QRES_OK;
    }
    if (rows_in->used < size) {
        result = qres_buffer_put(&rows_in->text, NULL, size);
        if (result == QRES_OK) {
            memmove(rows_in->text.data + size, rows_in->text.data,
                    rows_in->text.size - size);
            rows_in->used += size;
        }
    }
    if (result == QRES_OK) {
        rows_in->used -= size;
        rows_in->lead = size;
        memcpy(rows_in->text.data + rows_in->used, ending, size);
    }
    return result;
}

/* `start` is NULL if nothing is known of the text. */
static int begin(struct qres_table_encoder *encoder,
                 const struct qres_table_start *start) {
    struct qres_row_reader *rows_in = &encoder->rows_in;

    RETURN_IF_ERROR(qres_row_reader_fill(
        rows_in, DETECT_SIZE + (start != NULL ? start->skip : 0)));
    RETURN_IF_ERROR(
        start == NULL
            ? qres_dialect_detect(&encoder->dialect, rows_in->text.data,
                                  rows_in->text.size, rows_in->ended)
            : qres_dialect_copy(&encoder->dialect, start->dialect));
    if (encoder->dialect.columns == 0 && rows_in->text.size != 0) {
        return QRES_E_ARG;
    }
    encoder->start.skip = encoder->dialect.head.size;
    encoder->start = start != NULL ? *start : encoder->start;
    return begin_rows(encoder, &encoder->start);
}

int qres_table_encoder_start(struct qres_table_encoder **encoder,
                             const struct qres_table_start *start,
                             uint32_t group_rows, qres_table_read *read,
                             void *context) {
    struct qres_table_encoder *made;
    int result;

    if (group_rows > QRES_TABLE_ROWS_MAX) {
        return QRES_E_ARG;
    }
    made = calloc(1, sizeof *made);
    if (made == NULL) {
        return QRES_E_MEMORY;
    }
    made->group_rows = group_rows != 0 ? group_rows : QRES_TABLE_ROWS_DEFAULT;
    made->rows_in.read = read;
    made->rows_in.context = context;
    made->rows_in.most = QRES_ROW_READER_MOST;
    made->format = QRES_FORMAT_NEWEST;
    result = begin(made, start);
    if (result != QRES_OK) {
        qres_table_encoder_close(made);
        return result;
    }
    *encoder = made;
    return QRES_OK;
}

int qres_table_encoder_open(struct qres_table_encoder **encoder,
                            uint32_t group_rows, qres_table_read *read,
                            void *context) {
    return qres_table_encoder_start(encoder, NULL, group_rows, read, context);
}

void qres_table_encoder_limit(struct qres_table_encoder *encoder,
                              size_t text_max) {
    QRES_ASSERT(text_max >= QRES_TABLE_LINE_MAX &&
                text_max <= QRES_ROW_READER_MOST);
    encoder->rows_in.most = text_max;
}

void qres_table_encoder_refuse_long_rows(struct qres_table_encoder *encoder) {
    encoder->rows_in.refuses_long_rows = true;
}

uint32_t qres_table_encoder_long_row(const struct qres_table_encoder *encoder) {
    const struct qres_row_reader *rows_in = &encoder->rows_in;

    return rows_in->refuses_long_rows && rows_in->is_inside ? rows_in->rows + 1
                                                            : 0;
}

void qres_table_encoder_format(struct qres_table_encoder *encoder,
                               unsigned format) {
    encoder->format = format;
}

void qres_table_encoder_lend(struct qres_table_encoder *encoder,
                             const struct qres_crew *crew) {
    encoder->crew = *crew;
}

void qres_table_encoder_reserve(struct qres_table_encoder *encoder,
                                uint64_t text_size) {
    qres_row_reader_reserve(&encoder->rows_in, encoder->dialect.columns,
                            encoder->group_rows, text_size);
}

void qres_table_encoder_level(struct qres_table_encoder *encoder,
                              unsigned level) {
    encoder->level = (uint8_t)level;
}

const struct qres_dialect *
qres_table_encoder_dialect(const struct qres_table_encoder *encoder) {
    return &encoder->dialect;
}

/* The text of the last group goes, what was read behind it stays. */
static int trade_text(struct qres_row_reader *rows_in,
                      struct qres_table_group *spare) {
    struct span_array spans = spare->held_spans;
    struct qres_buffer text = spare->held_text;
    size_t rest = rows_in->text.size - rows_in->used;
    int result;

    text.size = 0;
    result = qres_buffer_put(&text, rows_in->text.data + rows_in->used, rest);
    spare->held_text = text;
    if (result == QRES_OK) {
        spare->held_text = rows_in->text;
        spare->held_spans = rows_in->spans;
        rows_in->text = text;
        rows_in->spans = spans;
        rows_in->used = 0;
    }
    return result;
}

int qres_table_encoder_trade(struct qres_table_encoder *encoder,
                             struct qres_table_group *spare) {
    struct qres_table_group last = encoder->group;

    QRES_ASSERT(last.column != NULL);
    if (spare->column == NULL &&
        qres_table_group_open(spare, last.columns) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (trade_text(&encoder->rows_in, spare) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < last.columns; i++) {
        spare->column[i].shape = last.column[i].shape;
    }
    last.held_text = spare->held_text;
    last.held_spans = spare->held_spans;
    spare->held_text = (struct qres_buffer){0};
    spare->held_spans = (struct span_array){0};
    encoder->group = *spare;
    *spare = last;
    return QRES_OK;
}

void qres_table_encoder_close(struct qres_table_encoder *encoder) {
    if (encoder == NULL) {
        return;
    }
    for (uint32_t i = 0;
         encoder->parsers != NULL && i < encoder->dialect.columns; i++) {
        free(encoder->parsers[i].run.cache);
        qres_words_free(&encoder->parsers[i].words);
    }
    qres_table_group_free(&encoder->group);
    free(encoder->parsers);
    for (uint32_t i = 0; i < QRES_WORKERS_MAX; i++) {
        ARRAY_FREE(&encoder->cells[i]);
    }
    qres_row_reader_free(&encoder->rows_in);
    qres_dialect_free(&encoder->dialect);
    free(encoder);
}
