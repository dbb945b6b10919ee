/*
 * data_run.c: locates the data rows of a text below a preamble.
 *
 * Module: text/csv. Rules: spec/inference.md.
 */
#include "text_csv_private.h"

#include <string.h>

#include "native_only.h"

#define SHAPE_CELLS     32   /* leading cells that describe a line */
#define KEY_COUNT       32   /* leading rows in which a key may repeat */
#define SHORT_RUN_ROWS  8    /* fewer rows may well be settings */
#define LONG_RUN_ROWS   32   /* enough for a table with a header row */
#define HUGE_RUN_ROWS   500  /* enough for a table without one */
#define WIDE_ROW_VALUES 8    /* one such row outweighs one setting */
#define FOLLOW_LINES    64   /* checked from the start of the chosen run */
#define PROBE_SIZE      4096 /* bytes at the end of a long look */
#define ROLE_CACHE_BITS 9
#define ROLE_TIME_NAME  128u

/* ---- the shape of a line ------------------------------------------------- */

/* Bit i of a mask stands for cell i. */
struct line_shape {
    uint32_t values;
    uint32_t times;
    uint32_t words;
    uint32_t time_names;
    uint32_t cells; /* at most SHAPE_CELLS */
    uint8_t separator;
    struct qres_cell key; /* the first cell that is not null */
};

static uint32_t count_bits(uint32_t mask) {
    return (uint32_t)__builtin_popcount(mask);
}

/* The roles of short cells, which repeat. An entry is a text and its role. */
struct role_cache {
    uint64_t entries[1u << ROLE_CACHE_BITS];
};

/* The cell's role, plus ROLE_TIME_NAME if it applies. `cache` may be NULL. */
static unsigned find_role(struct role_cache *cache, struct qres_cell cell) {
    uint64_t *entry = NULL;
    uint64_t key = 1;
    unsigned role;

    if (NATIVE_ONLY(cache != NULL) && cell.size <= 6) {
        for (size_t i = 0; i < cell.size; i++) {
            key = key << 8 | cell.text[i];
        }
        entry =
            &cache->entries[key * HASH_MULTIPLIER >> (64 - ROLE_CACHE_BITS)];
        if (*entry >> 8 == key) {
            return (uint8_t)*entry;
        }
    }
    role = qres_cell_role_of(cell);
    if (role == QRES_ROLE_WORD && qres_cell_starts_time_name(cell)) {
        role |= ROLE_TIME_NAME;
    }
    if (entry != NULL) {
        *entry = key << 8 | role;
    }
    return role;
}

static struct line_shape shape_of(struct role_cache *cache,
                                  struct qres_cell line, uint8_t separator) {
    struct line_shape shape = {.separator = separator};
    struct qres_cell cell;

    while (shape.cells < SHAPE_CELLS &&
           qres_line_next_bare(&line, separator, &cell)) {
        unsigned found = find_role(cache, cell);
        enum qres_cell_role role =
            (enum qres_cell_role)(found % ROLE_TIME_NAME);
        uint32_t bit = (uint32_t)1 << shape.cells++;

        shape.values |= qres_role_is_value(role) ? bit : 0;
        shape.times |= role == QRES_ROLE_DATE ? bit : 0;
        shape.words |= role == QRES_ROLE_WORD ? bit : 0;
        shape.time_names |= found >= ROLE_TIME_NAME ? bit : 0;
        if (shape.key.size == 0 && role != QRES_ROLE_NULL) {
            shape.key = cell;
        }
    }
    return shape;
}

static uint32_t leading_bit(const struct line_shape *shape) {
    uint32_t filled = shape->values | shape->words;

    return filled & (0u - filled);
}

static bool leads_with_value(const struct line_shape *shape) {
    return (leading_bit(shape) & shape->values) != 0;
}

static bool shapes_agree(const struct line_shape *first,
                         const struct line_shape *next) {
    uint32_t conflicts =
        (first->values & next->words) | (first->words & next->values) |
        (first->values & next->values & (first->times ^ next->times));

    if (next->values == 0 || (first->time_names & next->times) != 0 ||
        (conflicts & leading_bit(first)) != 0) {
        return false;
    }
    return (first->cells == next->cells ||
            (first->cells > 1 && next->cells > 1 &&
             (leads_with_value(first) || first->times != 0))) &&
           count_bits(conflicts) * 2 <= count_bits(first->values);
}

/* ---- runs ---------------------------------------------------------------- */

struct candidate {
    struct qres_data_run place;
    struct line_shape shape; /* of the first row */
    bool has_header;         /* words stand above its values */
    bool repeats_key;
};

struct search {
    struct qres_cell text;
    size_t at;
    size_t above;      /* the last line with content, or SIZE_MAX */
    uint32_t cells[2]; /* of the last line with content: all, and values */
    struct candidate open;
    struct candidate best;
    struct qres_cell keys[KEY_COUNT]; /* of the open run */
    struct role_cache roles;
    bool is_settled;
};

static bool has_timestamps(const struct candidate *run) {
    const struct line_shape *shape = &run->shape;

    return (shape->times & leading_bit(shape)) != 0 ||
           (shape->times != 0 && shape->values != shape->times &&
            shape->separator != QRES_BLANKS);
}

static bool is_mostly_values(const struct candidate *run) {
    return count_bits(run->shape.values) >= count_bits(run->shape.words);
}

/* 0: settings or labelled rows; 1: possibly data; 2: probably data. */
static int rank_of(const struct candidate *run) {
    bool is_led = leads_with_value(&run->shape);
    bool is_delimited = run->shape.separator != QRES_BLANKS;

    if (has_timestamps(run) &&
        (is_led || run->repeats_key || run->place.rows >= SHORT_RUN_ROWS)) {
        return is_delimited || run->has_header || is_mostly_values(run) ? 2 : 1;
    }
    if (is_led) {
        return is_mostly_values(run) ? 2 : 1;
    }
    return run->repeats_key && run->has_header ? 1 + is_delimited : 0;
}

static bool is_certain(const struct candidate *run) {
    uint32_t rows = run->place.rows;

    if (rank_of(run) < 2) {
        return rows >= HUGE_RUN_ROWS && run->has_header && rank_of(run) == 1;
    }
    if (has_timestamps(run)) {
        return rows >= (run->has_header ? 3 : LONG_RUN_ROWS);
    }
    return rows >= (run->has_header ? LONG_RUN_ROWS : HUGE_RUN_ROWS);
}

static bool have_same_layout(const struct candidate *a,
                             const struct candidate *b) {
    return a->shape.separator == b->shape.separator &&
           a->shape.cells == b->shape.cells &&
           a->shape.times == b->shape.times &&
           leads_with_value(&a->shape) == leads_with_value(&b->shape);
}

/* Whether a later run is the table, which makes the earlier one preamble. */
static bool outranks(const struct candidate *later,
                     const struct candidate *best) {
    uint32_t rows = later->place.rows;
    int lead = rank_of(later) - rank_of(best);

    if (best->place.rows == 0) {
        return true;
    }
    if (lead > 0) {
        return later->has_header || rows >= SHORT_RUN_ROWS ||
               rows > best->place.rows ||
               (lead == 2 && rows == best->place.rows && !best->has_header &&
                later->shape.cells > best->shape.cells &&
                count_bits(later->shape.values) >= WIDE_ROW_VALUES);
    }
    if (have_same_layout(later, best)) {
        return best->place.rows < 3 && rows > best->place.rows;
    }
    if (later->has_header && (!best->has_header || rank_of(best) == 0)) {
        return rows >= 3 && (lead == 0 || rows > best->place.rows);
    }
    return (lead == 0 || later->has_header) &&
           (rows > 4 * best->place.rows || is_certain(later));
}

/* Whether a run has too many rows to be dropped as part of a preamble. */
static bool is_table(const struct candidate *run) {
    return run->place.rows >= SHORT_RUN_ROWS && is_mostly_values(run) &&
           (rank_of(run) == 2 ||
            (run->has_header && count_bits(run->shape.values) > 1 &&
             run->place.rows > LONG_RUN_ROWS));
}

static void close_run(struct search *search) {
    if (search->open.place.rows != 0 && !is_table(&search->best) &&
        outranks(&search->open, &search->best)) {
        search->best = search->open;
    }
    search->open.place.rows = 0;
}

static void open_run(struct search *search, const struct line_shape *shape,
                     size_t from) {
    struct candidate *run = &search->open;

    *run = (struct candidate){.shape = *shape};
    run->place.above = search->above != SIZE_MAX ? search->above : from;
    run->place.from = from;
    run->place.separator = shape->separator;
    if (search->above != SIZE_MAX) {
        size_t at = search->above;
        struct qres_cell line = qres_line_next(search->text, &at);
        struct line_shape names =
            shape_of(&search->roles, line, shape->separator);

        run->has_header = names.cells * 2 > shape->cells &&
                          (names.values & shape->values) == 0 &&
                          count_bits(names.words & shape->values) * 2 >=
                              count_bits(shape->values);
    }
}

static void extend_run(struct search *search, struct qres_cell key) {
    struct candidate *run = &search->open;
    uint32_t rows = run->place.rows++;

    for (uint32_t i = 0; rows < KEY_COUNT && i < rows; i++) {
        run->repeats_key |= qres_cell_same(search->keys[i], key);
    }
    if (rows < KEY_COUNT) {
        search->keys[rows] = key;
    }
    run->place.to = search->at;
    if (is_certain(run)) {
        close_run(search);
        search->is_settled = true;
    }
}

static void read_line(struct search *search) {
    size_t from = search->at;
    struct qres_cell line = qres_line_next(search->text, &search->at);
    const struct candidate *run = &search->open;
    struct line_shape shape = {0};
    bool fits = false;

    if (qres_line_marker_size(line) != 0) {
        close_run(search);
        search->above =
            qres_line_marker_size(line) < line.size ? from : search->above;
        search->cells[0] = 0;
        return;
    }
    if (run->place.rows != 0 && run->shape.separator != QRES_BLANKS) {
        shape = shape_of(&search->roles, line, run->shape.separator);
        fits = shapes_agree(&run->shape, &shape);
    }
    if (!fits) {
        shape = shape_of(&search->roles, line, qres_line_guess_separator(line));
        fits = run->place.rows != 0 &&
               shape.separator == run->shape.separator &&
               shapes_agree(&run->shape, &shape);
    }
    if ((shape.values | shape.words) == 0) {
        return; /* blank, ruled or all null */
    }
    if (!fits) {
        close_run(search);
    }
    if (!fits && shape.values != 0 && from <= QRES_TABLE_PREAMBLE_MAX) {
        open_run(search, &shape, from);
        fits = true;
    }
    if (fits) {
        extend_run(search, shape.key);
    }
    search->above = from;
    search->cells[0] = shape.cells;
    search->cells[1] = shape.values;
}

static void read_lines(struct search *search, size_t to) {
    while (!search->is_settled && search->at < to &&
           search->at < search->text.size) {
        read_line(search);
    }
}

static struct search begin_search(struct qres_cell text) {
    return (struct search){.text = text, .above = SIZE_MAX};
}

static bool ends_in_data(const struct search *search) {
    return search->open.place.rows >= SHORT_RUN_ROWS &&
           rank_of(&search->open) == 2;
}

/* Spares a table of text the cost of the long look: it ends as it began. */
static bool changes_later(const struct search *search) {
    struct search probe = begin_search(search->text);

    probe.at = search->text.size - PROBE_SIZE;
    (void)qres_line_next(probe.text, &probe.at);
    while (probe.text.size > probe.at &&
           probe.text.text[probe.text.size - 1] != '\n') {
        probe.text.size--;
    }
    read_lines(&probe, SIZE_MAX);
    close_run(&probe);
    return (probe.best.place.rows != 0 && rank_of(&probe.best) != 0) ||
           probe.cells[0] != search->cells[0] ||
           probe.cells[1] != search->cells[1] || probe.cells[0] == 0;
}

/* A few lines of numbers in a log or in prose are not a table. */
static bool continues_as_table(struct qres_cell text,
                               const struct candidate *run) {
    uint32_t lines = 0;
    uint32_t rows = 0;
    /* With so many rows, the remaining lines cannot change the result. */
    uint32_t enough = run->shape.cells == 1
                          ? FOLLOW_LINES
                          : FOLLOW_LINES / (run->has_header ? 3u : 2u) + 1;

    for (size_t at = run->place.from;
         at < text.size && lines < FOLLOW_LINES && rows < enough;) {
        struct qres_cell line = qres_line_next(text, &at);
        struct line_shape shape = shape_of(NULL, line, run->shape.separator);

        if (qres_line_marker_size(line) == 0 &&
            (shape.values | shape.words) != 0) {
            lines++;
            rows += shapes_agree(&run->shape, &shape);
        }
    }
    /* In a single column, some identifiers look like numbers. */
    if (run->shape.cells == 1) {
        return rows >= SHORT_RUN_ROWS && rows * 4 > lines * 3;
    }
    return rows * (run->has_header ? 3 : 2) > lines;
}

void qres_data_run_find(struct qres_data_run *run, struct qres_cell text) {
    struct search search = begin_search(text);

    read_lines(&search, QRES_LOOK_SIZE);
    if (!search.is_settled && search.at < text.size &&
        (ends_in_data(&search) || changes_later(&search))) {
        read_lines(&search, QRES_LONG_LOOK_SIZE);
    }
    close_run(&search);
    *run = search.best.place;
    if (run->rows != 0 &&
        ((rank_of(&search.best) == 0 &&
          (!search.best.has_header ||
           (run->separator == QRES_BLANKS && run->to < search.above))) ||
         !continues_as_table(text, &search.best))) {
        run->rows = 0;
    }
}

static bool begins_as_json(struct qres_cell text) {
    size_t at = qres_dialect_mark_size(text.text, text.size);

    while (at < text.size && (text.text[at] <= ' ' || text.text[at] == '[')) {
        at++;
    }
    return at < text.size && text.text[at] == '{';
}

bool qres_data_run_needs_more(struct qres_cell text,
                              const struct qres_head_choice *choice) {
    struct search search = begin_search(text);

    if (text.size < QRES_LOOK_SIZE || choice->separator != 0 ||
        begins_as_json(text)) {
        return false;
    }
    if (choice->skip != 0 ||
        (choice->header > 1 && choice->header != QRES_HEADER_NONE)) {
        return true;
    }
    if (memchr(text.text, '\n', text.size) == NULL) {
        return memchr(text.text, '\r', text.size) != NULL ||
               text.text[text.size - 1] == 0;
    }
    read_lines(&search, QRES_LOOK_SIZE);
    /* The header rules need some rows to compare with. */
    if (search.is_settled) {
        return search.best.place.from > QRES_LOOK_SIZE / 2;
    }
    return !ends_in_data(&search) ||
           search.open.place.from > QRES_LOOK_SIZE / 2;
}

struct qres_cell qres_data_run_rows(const struct qres_dialect *dialect,
                                    struct qres_cell text) {
    size_t from = dialect->header ? dialect->header_from : dialect->head.size;
    struct qres_data_run run = {0};

    if (dialect->separator == 0) {
        qres_data_run_find(&run, text);
    }
    if (run.rows != 0 && run.to > dialect->head.size) {
        from = run.above;
    }
    return from < text.size
               ? (struct qres_cell){text.text + from, text.size - from}
               : text;
}
