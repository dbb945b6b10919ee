/*
 * pipeline_relate.c: finds the key of a row group and the columns that predict
 * others, from a few pairs of rows.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 *
 * A key, such as the name of a device, pairs each probed row with the next one
 * that has the same key. It is useful if those rows are more alike than
 * neighbours are.
 */
#include "relations.h"

#include "value_scans.h"

#include <string.h>

#define KEY_PROBES     128
#define LINK_PROBES    512
#define CANDIDATES_MAX 12
#define KEYED_SHARE    8    /* of a column's bits that a key must save */
#define TABLE_SHARE    32   /* likewise of the table's */
#define LONGER_SHARE   8    /* likewise, beyond a key of fewer columns */
#define LABELS_REACH   8192 /* rows in which several labels must recur */
#define JUDGES_MAX     32   /* about: the columns by which keys are compared */
#define LINK_COST_MIN  128  /* Q8 bits per row of a column that is compared */
#define HINT_COST_MIN  1024 /* likewise, of one that may mix several series */
#define NULL_BITS      4    /* between a null and a value */

/* Rows, each with an earlier one. */
struct row_pairs {
    uint16_t rows[LINK_PROBES];
    uint16_t before[LINK_PROBES];
    size_t count;
};

struct table_survey {
    const struct qres_transform_table *table;
    uint32_t stride; /* between the columns that judge keys */
    int32_t cost;    /* of those, in Q8 bits per row */
    int32_t gain;    /* of the best key; 0: there is none */
    struct key_columns best;
    struct key_columns labels;      /* columns whose values recur */
    int32_t hints[KEY_COLUMNS_MAX]; /* what each of those saves alone */
    int32_t hint;                   /* likewise, the last key that was tried */
    struct row_pairs neighbours;
    struct row_pairs tried;
    struct row_pairs keyed;
    int32_t costs[QRES_COLUMNS_MAX];  /* Q8 bits per row */
    uint8_t floors[QRES_COLUMNS_MAX]; /* low bits that carry no information */
    uint8_t is_keyed[QRES_COLUMNS_MAX];
    int16_t signals[QRES_LINK_COLUMNS][LINK_PROBES];
};

static int is_numeric(const struct qres_transform_table *table,
                      uint32_t column) {
    return table->columns[column].type != QRES_TYPE_BYTES;
}

/* Sets the differences of the pairs, and INT64_MIN where one cell is null. */
static void subtract_pairs(const struct qres_transform_table *table,
                           uint32_t column, const struct row_pairs *pairs,
                           size_t count, int64_t *differences) {
    enum qres_type type = (enum qres_type)table->columns[column].type;
    const int64_t *cells = table->cells[column];
    unsigned format = number_format_of(type);
    int64_t null = qres_type_missing(type);

    for (size_t i = 0; i < count; i++) {
        int64_t now = cells[pairs->rows[i]];
        int64_t before = cells[pairs->before[i]];

        differences[i] =
            (now == null) != (before == null)
                ? INT64_MIN
                : qres_sub64_wrap(number_from_cell(format, now),
                                  number_from_cell(format, before));
    }
}

/* The least length of a difference, which is large for decimals in floats. */
static uint8_t find_floor(const int64_t *differences, size_t count) {
    uint64_t least = UINT64_MAX;

    for (size_t i = 0; i < count; i++) {
        uint64_t below = qres_abs64(differences[i]) - 1;

        least = below < least ? below : least;
    }
    return (uint8_t)(qres_bit_length64(least / 2) % 64);
}

/* The Q8 bits per row of a column, if each row is predicted by its partner. */
static int32_t weigh_pairs(const struct table_survey *survey, uint32_t column,
                           const struct row_pairs *pairs, int64_t *spare) {
    uint32_t bits = 0;

    subtract_pairs(survey->table, column, pairs, KEY_PROBES, spare);
    for (size_t i = 0; i < KEY_PROBES; i++) {
        uint64_t size = qres_abs64(spare[i]);

        bits += spare[i] == INT64_MIN
                    ? NULL_BITS
                    : qres_bit_length64(size >> survey->floors[column]) +
                          2u * (size != 0);
    }
    return (int32_t)(256 * bits / KEY_PROBES);
}

static void survey_columns(struct table_survey *survey, int64_t *spare) {
    const struct qres_transform_table *table = survey->table;
    struct row_pairs *pairs = &survey->neighbours;

    pairs->count =
        table->row_count < 4096 ? QRES_TRANSFORM_ROWS_MIN : LINK_PROBES;
    for (size_t i = 0; i < pairs->count; i++) {
        pairs->before[i] = (uint16_t)spread_index(i, table->row_count - 1);
        pairs->rows[i] = pairs->before[i] + 1;
    }
    for (uint32_t i = 0; i < table->column_count; i++) {
        survey->is_keyed[i] = 0;
        survey->costs[i] = 0;
        if (is_numeric(table, i)) {
            subtract_pairs(table, i, pairs, KEY_PROBES, spare);
            survey->floors[i] = find_floor(spare, KEY_PROBES);
            survey->costs[i] = weigh_pairs(survey, i, pairs, spare);
        }
    }
}

/* ---- the key ------------------------------------------------------------- */

/* The rows between `row` and the next with the same key, or `rest`. */
static size_t find_partner(const struct table_survey *survey,
                           const struct key_columns *key, size_t row,
                           size_t rest) {
    const int64_t *const *cells = survey->table->cells;
    const int64_t *last = cells[key->of[key->count - 1]] + row;
    size_t end = key->count == 1 || rest < LABELS_REACH ? rest : LABELS_REACH;

    for (size_t i = 0; i < end; i++) {
        const uint16_t *column = key->of;

        i += qres_scan_find(last + 1 + i, end - i, *last);
        while (i < end && cells[*column][row + 1 + i] == cells[*column][row]) {
            if (++column == key->of + key->count) {
                return i;
            }
        }
    }
    return rest;
}

enum pairing { KEY_UNIQUE, KEY_HELD, KEY_INTERLEAVED };

/*
 * Pairs `count` probes with the next row that has the same key; those without
 * one keep their neighbour. Gives up if too many end up with their neighbour.
 */
static enum pairing pair_by_key(const struct table_survey *survey,
                                const struct key_columns *key, size_t count,
                                struct row_pairs *pairs) {
    size_t misses = 0;
    size_t held = 0;

    for (size_t i = 0; i < count; i++) {
        size_t next = survey->neighbours.rows[i];
        size_t rest = survey->table->row_count - next;
        size_t distance = find_partner(survey, key, next - 1, rest);

        misses += distance == rest;
        held += distance == 0;
        if (count == KEY_PROBES && misses > 2 + i / 3) {
            return KEY_UNIQUE;
        }
        if (count == KEY_PROBES && held > 8 + i * 3 / 4) {
            return KEY_HELD;
        }
        pairs->before[i] = (uint16_t)(next - 1);
        pairs->rows[i] = (uint16_t)(distance < rest ? next + distance : next);
    }
    return KEY_INTERLEAVED;
}

/* The Q8 bits per row that a key saves; 0 if that may be chance. */
static int32_t gain_of(struct table_survey *survey, uint32_t column,
                       const struct row_pairs *pairs, int64_t *spare) {
    int32_t cost = survey->costs[column];
    int32_t gain =
        cost != 0 ? cost - weigh_pairs(survey, column, pairs, spare) : 0;

    survey->hint += cost >= HINT_COST_MIN ? gain : 0;
    return gain > cost / KEYED_SHARE ? gain : 0;
}

/* Text and integers name devices. A measurement is a key only by chance, or
 * because nulls have turned integers into floats. */
static int is_measurement(const struct qres_column *column) {
    return column->type >= QRES_TYPE_F32 || column->scale != 0;
}

_Static_assert(sizeof(struct table_survey) + QRES_LINK_WORK_SIZE <=
                   QRES_DIRECT_WORK_SIZE / 2,
               "work size");

static int is_in_key(const struct key_columns *key, uint32_t column) {
    int is_found = 0;

    for (unsigned i = 0; i < key->count; i++) {
        is_found |= key->of[i] == column;
    }
    return is_found;
}

/* Q8 bits per row that the tried pairs save in some columns outside a key. */
static int32_t judge_pairs(struct table_survey *survey,
                           const struct key_columns *key, int64_t *spare) {
    int32_t gain = 0;

    for (uint32_t i = 0; i < survey->table->column_count; i += survey->stride) {
        if (!is_in_key(key, i)) {
            gain += gain_of(survey, i, &survey->tried, spare);
        }
    }
    return gain;
}

/* Makes a key the best one if it saves more than `least` and than the best. */
static enum pairing offer_key(struct table_survey *survey,
                              const struct key_columns *key, int32_t least,
                              int64_t *spare) {
    enum pairing found = pair_by_key(survey, key, KEY_PROBES, &survey->tried);
    int32_t gain =
        found == KEY_INTERLEAVED ? judge_pairs(survey, key, spare) : 0;

    if (gain > least && gain > survey->gain) {
        survey->gain = gain;
        survey->best = *key;
    }
    return found;
}

/* Keeps the labels that save most, or else the first ones. */
static void note_label(struct table_survey *survey, uint16_t column) {
    unsigned place = survey->labels.count;

    if (place < KEY_COLUMNS_MAX) {
        survey->labels.count++;
    } else {
        for (unsigned i = place = 0; i < KEY_COLUMNS_MAX; i++) {
            place = survey->hints[i] <= survey->hints[place] ? i : place;
        }
        if (survey->hint <= survey->hints[place]) {
            return;
        }
    }
    survey->labels.of[place] = column;
    survey->hints[place] = survey->hint;
}

/* Tries the measurements or the other columns, and notes the labels. */
static void try_columns(struct table_survey *survey, int of_measurements,
                        int64_t *spare) {
    unsigned candidates = of_measurements ? 2 : CANDIDATES_MAX;
    int32_t least = survey->cost / (of_measurements ? 4 : TABLE_SHARE);

    for (uint16_t i = 0; i < survey->table->column_count && candidates != 0;
         i++) {
        enum pairing found;

        if (survey->costs[i] == 0 ||
            is_measurement(&survey->table->columns[i]) != of_measurements) {
            continue;
        }
        survey->hint = 0;
        found = offer_key(survey, &(struct key_columns){{i}, 1}, least, spare);
        candidates -= found == KEY_INTERLEAVED;
        /* No part of a key pairs rows much worse than their order does. */
        if (found != KEY_UNIQUE && !of_measurements &&
            survey->hint > -survey->cost / LONGER_SHARE) {
            note_label(survey, i);
        }
    }
}

/* Several labels may name a series, as a site, a device and a variable do. */
static void try_labels(struct table_survey *survey, unsigned count,
                       int64_t *spare) {
    int32_t least = survey->gain + survey->cost / LONGER_SHARE;

    for (unsigned set = 0; set >> survey->labels.count == 0; set++) {
        struct key_columns key = {{0}, 0};

        for (unsigned i = 0; set >> i != 0; i++) {
            if (set >> i & 1) {
                key.of[key.count++] = survey->labels.of[i];
            }
        }
        if (key.count == count) {
            (void)offer_key(survey, &key, least, spare);
        }
    }
}

/*
 * Where unnamed devices take turns, any reading looks like a key. Its usual
 * distance is then the period, which each column finds and gains more from.
 */
static int is_period_better(struct table_survey *survey, int64_t *spare) {
    struct row_pairs *pairs = &survey->tried;
    uint8_t votes[PERIOD_MAX + 1] = {0};
    unsigned period = 0;

    (void)pair_by_key(survey, &survey->best, KEY_PROBES, pairs);
    for (size_t i = 0; i < KEY_PROBES; i++) {
        unsigned distance = (unsigned)(pairs->rows[i] - pairs->before[i]);

        if (distance > 1 && distance <= PERIOD_MAX &&
            ++votes[distance] > votes[period]) {
            period = distance;
        }
    }
    for (size_t i = 0; i < KEY_PROBES; i++) {
        if (pairs->before[i] + period < survey->table->row_count) {
            pairs->rows[i] = (uint16_t)(pairs->before[i] + period);
        }
    }
    return period != 0 && judge_pairs(survey, &survey->best, spare) >
                              survey->gain + survey->cost / TABLE_SHARE;
}

/* Returns 1 if survey->best is a key for the row group. */
static int find_key(struct table_survey *survey, int64_t *spare) {
    survey->stride = survey->table->column_count / JUDGES_MAX | 1;
    survey->cost = survey->gain = 0;
    survey->labels.count = 0;
    for (uint32_t i = 0; i < survey->table->column_count; i += survey->stride) {
        survey->cost += survey->costs[i];
    }
    try_columns(survey, 0, spare);
    for (unsigned count = 2; count <= survey->labels.count; count++) {
        try_labels(survey, count, spare);
    }
    if (survey->gain == 0) {
        try_columns(survey, 1, spare);
    }
    return survey->gain != 0 && !is_period_better(survey, spare);
}

static void adopt_key(struct table_survey *survey, int64_t *spare) {
    const struct key_columns *key = &survey->best;

    (void)pair_by_key(survey, key, survey->neighbours.count, &survey->keyed);
    /* So they get no references, which would lengthen the chains of all. */
    for (unsigned i = 0; i < key->count; i++) {
        survey->costs[key->of[i]] = 0;
    }
    for (uint32_t i = 0; i < survey->table->column_count; i++) {
        int32_t gain = gain_of(survey, i, &survey->keyed, spare);

        survey->is_keyed[i] = gain != 0;
        survey->costs[i] -= gain;
    }
}

/* ---- linear predictors --------------------------------------------------- */

/* Scales the differences so that the usual ones have about eight bits. */
static void make_signal(const struct table_survey *survey, uint32_t column,
                        int64_t *spare, int16_t *signal) {
    size_t count = survey->neighbours.count;
    int32_t length = survey->floors[column] + survey->costs[column] / 256;
    unsigned shift = length > 10 ? (unsigned)length - 10 : 0;

    if (survey->costs[column] < LINK_COST_MIN) {
        memset(signal, 0, count * sizeof *signal);
        return;
    }
    subtract_pairs(survey->table, column,
                   survey->is_keyed[column] ? &survey->keyed
                                            : &survey->neighbours,
                   count, spare);
    for (size_t i = 0; i < count; i++) {
        int64_t scaled = spare[i] == INT64_MIN
                             ? 0
                             : qres_asr64(spare[i], shift < 63 ? shift : 63);

        scaled = scaled < -4096 ? -4096 : scaled;
        signal[i] = (int16_t)(scaled > 4096 ? 4096 : scaled);
    }
}

static void link_columns(struct table_survey *survey, int64_t *spare,
                         void *work) {
    const struct qres_transform_table *table = survey->table;

    for (uint32_t first = 0; first < table->column_count;
         first += QRES_LINK_COLUMNS) {
        struct qres_link_input input = {.rows = survey->neighbours.count,
                                        .first = first,
                                        .count = table->column_count - first};

        if (input.count > QRES_LINK_COLUMNS) {
            input.count = QRES_LINK_COLUMNS;
        }
        for (uint32_t i = 0; i < input.count; i++) {
            make_signal(survey, first + i, spare, survey->signals[i]);
            input.signals[i] = survey->signals[i];
        }
        qres_columns_link(table->columns + first, &input, work);
    }
}

void qres_pipeline_relate(const struct qres_transform_table *table,
                          const struct effort *effort, const uint8_t *is_text,
                          const struct qres_transform_context *context) {
    struct table_survey *survey = context->page_work;
    struct scratch scratch = {context->work,
                              (uint8_t *)context->work +
                                  QRES_TRANSFORM_ENCODE_SIZE(table->row_count)};
    int64_t *spare = context->work;
    struct shared_key key = {survey->costs, survey->is_keyed, &survey->best};
    int has_key;

    survey->table = table;
    survey_columns(survey, spare);
    has_key = find_key(survey, spare);
    if (has_key) {
        adopt_key(survey, spare);
    }
    link_columns(survey, spare, survey + 1);
    /* The low bits of integers do count when a formula can save them. */
    for (uint32_t i = 0; i < table->column_count; i++) {
        if (survey->costs[i] != 0 && table->columns[i].type < QRES_TYPE_F32) {
            survey->costs[i] += 256 * survey->floors[i];
        }
    }
    /* Without a common key, a longer search seeks one for each column. */
    qres_relate_by_key(table, effort, is_text,
                       !has_key && effort->key_share != 0 ? NULL : &key,
                       scratch);
    /* Any contexts of that search would be taken for further keys. */
    for (uint32_t i = 0; !has_key && i < table->column_count; i++) {
        table->plans[i].contexts[0] = 0;
    }
}
