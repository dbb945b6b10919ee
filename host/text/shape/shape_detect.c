/*
 * shape_detect.c: the shape that tells a column by the fewest bits.
 *
 * Module: text/shape. Spec: spec/table.md 3.6.
 *
 * Decides on counts and integers only, so that the same file gives the same
 * bytes on every machine.
 */
#include <stdlib.h>
#include <string.h>

#include "number_format.h"
#include "number_text.h"
#include "qres/file.h"
#include "text_shape_private.h"

#define SAMPLE_RUNS 16
#define SAMPLE_RUN  QRES_CELL_RUN_LIST_MAX

/* Numbers compress far below their estimate, and escapes do not. */
#define ESCAPE_WEIGHT 3

/* ---- cost ------------------------------------------------------------ */

/* Floats as integers in the order of their values. */
static int64_t ordered(const struct qres_shape *shape, uint64_t bits) {
    if (shape->type == QRES_TYPE_F32) {
        int64_t value = (int64_t)(bits & 0x7fffffffu);

        return (bits >> 31 & 1u) != 0 ? -value : value;
    }
    if (shape->type == QRES_TYPE_F64) {
        int64_t value = (int64_t)(bits & INT64_MAX);

        return bits >> 63 != 0 ? -value : value;
    }
    return qres_int64(bits);
}

/* Quarter bits of a number after the one before; floats have a ceiling. */
static uint64_t delta_cost(uint8_t type, int64_t value, int64_t *last) {
    uint64_t delta = (uint64_t)value - (uint64_t)*last;
    uint64_t cost =
        4 * (uint64_t)qres_bit_length64(qres_abs64(qres_int64(delta)));
    uint64_t most = type == QRES_TYPE_F32   ? 4 * 27
                    : type == QRES_TYPE_F64 ? 4 * 56
                                            : 4 * 64;

    *last = value;
    return 4 + (cost < most ? cost : most);
}

/* A text beside the numbers; nothing if it is the missing one. */
static uint64_t escape_cost(const struct qres_shape *shape,
                            struct qres_cell cell) {
    bool missing = cell.size == shape->missing.size &&
                   memcmp(cell.text, shape->missing.text, cell.size) == 0;

    return missing ? 0 : ESCAPE_WEIGHT * (64 + 20 * (uint64_t)cell.size);
}

/*
 * The codec stores float64 either by differences (index 0), or as decimals
 * where they are short and else in full (index 1). Other types use only 0.
 */
struct shape_costs {
    struct qres_cell_run runs[2];
    int64_t last[2];
    uint64_t cost[2];
    uint64_t total; /* the lower one, in quarter bits */
    size_t done;    /* cells of the sample */
};

/* Adds at most SAMPLE_RUN cells, and returns the lower cost so far. */
static uint64_t add_sample_run(struct shape_costs *costs,
                               const struct qres_cell *cells, size_t count) {
    const struct qres_shape *shape = &costs->runs[0].shape;
    bool wide = shape->type == QRES_TYPE_F64;
    uint64_t *cost = costs->cost;
    struct qres_cell_list own;
    struct qres_cell_list whole;

    qres_cell_run_read_list(&costs->runs[0], cells, count, &own);
    if (wide) {
        qres_cell_run_read_list(&costs->runs[1], cells, count, &whole);
    }
    for (size_t i = 0; i < own.count; i++) {
        if (own.is_read[i]) {
            cost[0] +=
                delta_cost(shape->type, ordered(shape, (uint64_t)own.cells[i]),
                           &costs->last[0]) +
                (own.is_nudged[i] ? 12 : 0);
            cost[1] += wide && whole.is_read[i]
                           ? 1 + delta_cost(QRES_TYPE_I64, whole.cells[i],
                                            &costs->last[1])
                           : 4 * 64;
        } else if (cells[i].text != NULL) {
            uint64_t escape = escape_cost(shape, cells[i]);

            cost[0] += escape;
            cost[1] += escape;
        }
    }
    return wide && cost[1] < cost[0] ? cost[1] : cost[0];
}

/* A shape and what it costs. */
struct choice {
    struct qres_shape shape;
    uint64_t cost;
};

/* Steps start small, because a wrong shape fails early and parses slowly. */
static size_t next_step_size(size_t done, size_t left) {
    size_t size = done == 0 ? 4 : done < SAMPLE_RUN ? done : SAMPLE_RUN;

    return size < left ? size : left;
}

static void open_costs(struct shape_costs *costs,
                       const struct qres_survey *survey,
                       const struct qres_shape *shape) {
    *costs = (struct shape_costs){.total = 0};
    qres_cell_run_open(&costs->runs[0], shape);
    if (shape->type == QRES_TYPE_F64) {
        struct qres_shape whole = qres_survey_whole(survey, shape);

        qres_cell_run_open(&costs->runs[1], &whole);
    }
}

/* Adds the next cells of a sample of the column. False if there are none. */
static bool advance_costs(struct shape_costs *costs,
                          const struct qres_cell *cells, size_t count) {
    size_t step =
        count / SAMPLE_RUNS < SAMPLE_RUN ? SAMPLE_RUN : count / SAMPLE_RUNS;
    size_t from = costs->done / SAMPLE_RUN * step + costs->done % SAMPLE_RUN;

    if (from >= count) {
        return false;
    }
    count = next_step_size(costs->done, count - from);
    costs->total = add_sample_run(costs, cells + from, count);
    costs->done += count;
    return true;
}

/* Quarter bits of a sample of the column. Stops once they reach `limit`. */
static uint64_t cost_of(const struct qres_survey *survey,
                        const struct qres_shape *shape,
                        const struct qres_cell *cells, size_t count,
                        uint64_t limit) {
    struct shape_costs costs;

    open_costs(&costs, survey, shape);
    while (costs.total < limit && advance_costs(&costs, cells, count)) {
    }
    return costs.total;
}

/* The cheapest so far advances. Costs only grow, so the first to end wins. */
static struct qres_shape choose_shape(const struct qres_survey *survey,
                                      const struct qres_cell *cells,
                                      size_t count) {
    struct qres_shape shapes[QRES_SURVEY_SHAPES];
    struct shape_costs costs[QRES_SURVEY_SHAPES];
    size_t tries = qres_survey_shapes(survey, shapes);
    size_t best = 0;

    for (size_t i = 0; i < tries; i++) {
        open_costs(&costs[i], survey, &shapes[i]);
    }
    while (tries > 1 && advance_costs(&costs[best], cells, count)) {
        best = 0;
        for (size_t i = 1; i < tries; i++) {
            best = costs[i].total < costs[best].total ? i : best;
        }
    }
    return shapes[best];
}

/* ---- frames: affixes and marks --------------------------------------- */

struct qres_cell qres_shape_probe(const struct qres_cell *cells, size_t count,
                                  unsigned probe) {
    static const struct qres_cell none = {NULL, 0};
    size_t at = probe * count / QRES_PROBES;

    for (; at < count; at++) {
        if (cells[at].text != NULL && qres_cell_has_digit(cells[at])) {
            return cells[at];
        }
    }
    return none;
}

size_t qres_shape_fits(const struct qres_shape *shape,
                       const struct qres_cell *cells, size_t count,
                       size_t least) {
    size_t step = count / 256 + 1;
    struct qres_cell sample[256];
    struct qres_cell_list list;
    struct qres_cell_run run;
    size_t sampled = 0;
    size_t fits = 0;

    for (size_t i = 0; i < count; i += step) {
        if (cells[i].text != NULL && qres_cell_has_digit(cells[i])) {
            sample[sampled++] = cells[i];
        }
    }
    qres_cell_run_open(&run, shape);
    for (size_t from = 0; from < sampled && fits + sampled - from >= least;
         from += list.count) {
        qres_cell_run_read_list(&run, sample + from,
                                next_step_size(from, sampled - from), &list);
        for (size_t i = 0; i < list.count; i++) {
            fits += list.is_read[i];
        }
    }
    return fits >= least ? fits : 0;
}

void qres_shape_find_missing(struct qres_shape *shape,
                             const struct qres_cell *cells, size_t count) {
    for (size_t i = 0; i < count && !shape->absent; i++) {
        uint64_t bits;
        int nudge;

        if (cells[i].text != NULL && cells[i].size <= QRES_SHAPE_AFFIX_MAX &&
            qres_shape_read(shape, cells[i], &bits, &nudge) != QRES_OK) {
            shape->absent = true;
            qres_affix_set(&shape->missing, cells[i].text, cells[i].size);
        }
    }
}

static bool is_letter(uint8_t byte) {
    return (uint8_t)((byte | 0x20) - 'a') < 26 || byte == '_';
}

void qres_affix_set(struct qres_affix *affix, const uint8_t *text,
                    size_t size) {
    affix->size = (uint8_t)size;
    memset(affix->text, 0, sizeof affix->text);
    memcpy(affix->text, text, size);
}

/*
 * What stands before and after the number in a cell. Names that end in a
 * number ("node-017") have letters before it: only with `named`.
 */
static bool guess_affixes(struct qres_shape *frame, struct qres_cell cell,
                          bool named) {
    size_t from = 0;
    size_t to = cell.size;
    bool letters = false;

    while (from < cell.size && (uint8_t)(cell.text[from] - '0') > 9) {
        if (!named && cell.text[from] != '\0' &&
            strchr("+-.,", cell.text[from]) != NULL) {
            break;
        }
        letters = letters || is_letter(cell.text[from]);
        from++;
    }
    while (to > from && (uint8_t)(cell.text[to - 1] - '0') > 9) {
        to--;
    }
    if (from > QRES_SHAPE_AFFIX_MAX || cell.size - to > QRES_SHAPE_AFFIX_MAX ||
        (letters && !named)) {
        return false;
    }
    qres_affix_set(&frame->prefix, cell.text, from);
    qres_affix_set(&frame->suffix, cell.text + to, cell.size - to);
    return true;
}

/* Frames that did not hold; a probe often gives those of the one before. */
struct tries {
    struct qres_shape frames[QRES_PROBES * QRES_DRESS_FRAMES];
    size_t count;
};

static bool same_frame(const struct qres_shape *a, const struct qres_shape *b) {
    return a->comma == b->comma &&
           memcmp(&a->prefix, &b->prefix, sizeof a->prefix) == 0 &&
           memcmp(&a->suffix, &b->suffix, sizeof a->suffix) == 0 &&
           memcmp(&a->dress, &b->dress, sizeof a->dress) == 0;
}

static bool is_new(struct tries *tries, const struct qres_shape *frame) {
    for (size_t i = 0; i < tries->count; i++) {
        if (same_frame(&tries->frames[i], frame)) {
            return false;
        }
    }
    tries->frames[tries->count++] = *frame;
    return true;
}

/* The frame without affixes did not hold. */
static bool survey_frames(struct qres_survey *survey,
                          const struct qres_cell *cells, size_t count,
                          bool named) {
    struct qres_shape frame;
    struct tries tries;

    memset(&frame, 0, sizeof frame);
    tries.frames[0] = frame;
    tries.count = 1;
    for (unsigned i = 0; i < 2 * QRES_PROBES; i++) {
        struct qres_cell cell = qres_shape_probe(cells, count, i / 2);

        memset(&frame, 0, sizeof frame);
        if (cell.text == NULL) {
            return false;
        }
        if (guess_affixes(&frame, cell, named)) {
            frame.comma = i % 2 != 0;
            if (!is_new(&tries, &frame)) {
                continue;
            }
            qres_survey_take(survey, &frame, cells, count);
            if (qres_survey_holds(survey)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- dressed numbers --------------------------------------------------- */

/*
 * Numbers with more decoration than affixes, if they cost less than
 * best->shape. `plain` is the survey of that shape, or NULL if there is none.
 */
static void find_dressed(struct choice *best, const struct qres_survey *plain,
                         const struct qres_cell *cells, size_t count) {
    struct qres_dress_looks looks;
    struct tries tries;
    bool found = false;

    tries.count = 0;
    qres_dress_look(&looks, cells, count);
    for (unsigned i = 0; i < QRES_PROBES && !found; i++) {
        struct qres_cell probe = qres_shape_probe(cells, count, i);
        struct qres_shape frames[QRES_DRESS_FRAMES];
        size_t guesses = qres_dress_guess(probe, &looks, frames);

        for (size_t j = 0; j < guesses; j++) {
            struct qres_survey survey;
            struct choice choice;

            if (!is_new(&tries, &frames[j])) {
                continue;
            }
            qres_survey_take(&survey, &frames[j], cells, count);
            if (!qres_survey_holds(&survey)) {
                continue;
            }
            if (plain != NULL && !found) {
                best->cost =
                    cost_of(plain, &best->shape, cells, count, UINT64_MAX);
            }
            choice.shape = choose_shape(&survey, cells, count);
            choice.cost =
                cost_of(&survey, &choice.shape, cells, count, best->cost);
            *best = choice.cost < best->cost ? choice : *best;
            found = true;
        }
    }
}

/* Floats with more digits than name them, if they fit better than `rival`. */
static bool find_printed(struct qres_shape *shape,
                         const struct qres_cell *cells, size_t count,
                         const struct qres_shape *rival) {
    size_t least = (count / (count / 256 + 1) * 4 + 4) / 5;
    bool is_found = false;

    for (unsigned i = 0; i < QRES_PROBES; i++) {
        struct qres_cell probe = qres_shape_probe(cells, count, i);
        struct qres_shape shapes[QRES_PRINT_GUESSES];
        size_t guesses = qres_print_guess(probe, shapes);

        if (guesses != 0 && rival != NULL) {
            /* Such integers would store digits that follow from the float. */
            bool wins_tie = rival->type == QRES_TYPE_I64 && rival->scale >= 15;
            size_t fits = qres_shape_fits(rival, cells, count, least);

            least = fits != 0 ? fits + !wins_tie : least;
            rival = NULL;
        }
        for (size_t j = 0; j < guesses; j++) {
            size_t fits = qres_shape_fits(&shapes[j], cells, count, least);

            if (fits != 0) {
                least = fits + 1;
                *shape = shapes[j];
                is_found = true;
            }
        }
    }
    return is_found;
}

/* Output of printf may pass as another format in most cells. */
static void prefer_printed(struct qres_shape *shape,
                           const struct qres_cell *cells, size_t count) {
    struct qres_shape printed;

    if (find_printed(&printed, cells, count, shape)) {
        /* The first cell that does not fit need not be a null. */
        printed.absent = shape->absent;
        printed.missing = shape->missing;
        *shape = printed;
    }
}

/* ---- numbers ------------------------------------------------------------ */

/* `survey` starts as that of the frame without affixes. */
static bool find_plain(struct qres_survey *survey, struct qres_shape *shape,
                       const struct qres_cell *cells, size_t count) {
    if (survey->numbers == 0 && survey->missing == survey->cells) {
        struct qres_cell cell = {survey->frame.missing.text,
                                 survey->frame.missing.size};

        if (survey->cells == 0 || qres_survey_is_absent(cell)) {
            *shape = survey->frame;
            shape->kind = QRES_SHAPE_DECIMAL;
            shape->type = QRES_TYPE_I64;
            shape->width = 1;
            return true;
        }
        return false;
    }
    if (!qres_survey_holds(survey) &&
        !survey_frames(survey, cells, count, false)) {
        return false;
    }
    *shape = choose_shape(survey, cells, count);
    return true;
}

/* Some 256 cells, as far as they are there. */
static bool reads_all(const struct qres_shape *shape,
                      const struct qres_cell *cells, size_t count) {
    size_t step = count / 256 + 1;
    size_t present = 0;

    for (size_t i = 0; i < count; i += step) {
        present += cells[i].text != NULL;
    }
    return qres_shape_fits(shape, cells, count, present) == present;
}

static bool find_numbers(struct qres_survey *survey, struct qres_shape *shape,
                         const struct qres_cell *cells, size_t count,
                         unsigned format) {
    struct choice best = {.cost = UINT64_MAX};

    if (!find_plain(survey, shape, cells, count)) {
        return false;
    }
    if (format >= QRES_FORMAT_TRANSFORMS && count >= QRES_TRANSFORM_ROWS_MIN) {
        qres_survey_widen(survey, shape);
    }
    if (format >= QRES_SHAPE_FORMAT_WRITTEN && survey->numbers != 0 &&
        !reads_all(shape, cells, count)) {
        best.shape = *shape;
        find_dressed(&best, survey, cells, count);
        prefer_printed(&best.shape, cells, count);
        *shape = best.shape;
    }
    return true;
}

/* What readers of the first format have no shapes for. */
static bool find_rare(struct qres_shape *shape, const struct qres_cell *cells,
                      size_t count) {
    struct choice best = {.cost = UINT64_MAX};

    find_dressed(&best, NULL, cells, count);
    if (best.cost != UINT64_MAX) {
        *shape = best.shape;
        prefer_printed(shape, cells, count);
        return true;
    }
    if (!find_printed(shape, cells, count, NULL)) {
        return false;
    }
    qres_shape_find_missing(shape, cells, count);
    return true;
}

/* ---- words ----------------------------------------------------------- */

static int find_words(struct qres_shape *shape, const struct qres_cell *cells,
                      size_t count) {
    struct qres_words words = {0};
    uint32_t limit = qres_words_limit(count);
    int result = qres_words_find_all(&words, cells, count, limit, NULL);

    memset(shape, 0, sizeof *shape);
    qres_words_free(&words);
    if (result == QRES_OK || result == QRES_E_LIMIT) {
        shape->kind = result == QRES_OK ? QRES_SHAPE_WORDS : QRES_SHAPE_TEXT;
        shape->type = result == QRES_OK ? QRES_TYPE_I64 : QRES_TYPE_BYTES;
        result = QRES_OK;
    }
    return result;
}

/*
 * True if hexadecimal cells with letters are too common for a numeric column,
 * and other cells are rare. The letters must vary, unlike an exponent or a
 * unit, and occur beside digits, unlike a marker such as BAD.
 */
static bool is_hexadecimal(const struct qres_cell *cells, size_t count) {
    size_t lettered = 0;
    size_t others = 0;
    unsigned letters = 0;
    bool varies = false;

    for (size_t i = 0; i < count && others <= i / 8 + 8; i++) {
        unsigned seen = 0;

        for (size_t j = 0; cells[i].text != NULL && j < cells[i].size; j++) {
            uint8_t byte = cells[i].text[j];

            if (byte != '"' && byte != '\r' && byte != 'x') {
                seen |= 1u << qres_hex_value(byte);
            }
        }
        if (seen >> QRES_NOT_HEX != 0) {
            others++;
        } else if (seen >> 10 != 0) {
            lettered++;
            if ((seen & 0x3ffu) != 0) {
                varies |= letters != 0 && letters != seen >> 10;
                letters = seen >> 10;
            }
        }
    }
    return lettered > others + count / 64 && varies;
}

int qres_shape_detect_in_text(struct qres_shape *shape,
                              const struct qres_cell *cells, size_t count,
                              unsigned format) {
    struct qres_survey survey;
    bool is_hex;
    int result;

    memset(shape, 0, sizeof *shape);
    qres_survey_take(&survey, shape, cells, count);
    /* The only letter of a number is that of its exponent. */
    is_hex = survey.cells - survey.numbers + survey.exponents > count / 64 &&
             is_hexadecimal(cells, count);
    if (!is_hex && find_numbers(&survey, shape, cells, count, format)) {
        qres_shape_find_epoch(shape, cells, count, format);
        return QRES_OK;
    }
    if (qres_shape_probe(cells, count, 0).text != NULL &&
        (qres_shape_find_time(shape, cells, count, format) ||
         (!is_hex && format >= QRES_SHAPE_FORMAT_WRITTEN &&
          find_rare(shape, cells, count)))) {
        return QRES_OK;
    }
    result = find_words(shape, cells, count);
    if (result == QRES_OK && shape->kind == QRES_SHAPE_TEXT &&
        survey_frames(&survey, cells, count, true)) {
        *shape = choose_shape(&survey, cells, count);
    }
    return result;
}

int qres_shape_detect_for(struct qres_shape *shape,
                          const struct qres_cell *cells, size_t count,
                          unsigned format) {
    size_t size = count * sizeof *cells + QRES_CELL_RUN_SLACK;
    struct qres_cell *copies;
    uint8_t *text;
    int result;

    for (size_t i = 0; i < count; i++) {
        size += cells[i].text != NULL ? cells[i].size : 0;
    }
    copies = calloc(size, 1);
    if (copies == NULL) {
        return QRES_E_MEMORY;
    }
    text = (uint8_t *)(copies + count);
    for (size_t i = 0; i < count; i++) {
        if (cells[i].text != NULL) {
            memcpy(text, cells[i].text, cells[i].size);
            copies[i] = (struct qres_cell){text, cells[i].size};
            text += cells[i].size;
        }
    }
    result = qres_shape_detect_in_text(shape, copies, count, format);
    free(copies);
    return result;
}

int qres_shape_detect(struct qres_shape *shape, const struct qres_cell *cells,
                      size_t count) {
    return qres_shape_detect_for(shape, cells, count, QRES_FORMAT_NEWEST);
}
