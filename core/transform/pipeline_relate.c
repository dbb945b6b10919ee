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
#define KEYED_SHARE    8   /* of a column's bits that a key must save */
#define TABLE_SHARE    32  /* likewise of the table's */
#define JUDGES_MAX     32  /* about: the columns by which keys are compared */
#define LINK_COST_MIN  128 /* Q8 bits per row of a column that is compared */
#define NULL_BITS      4   /* between a null and a value */

/* Rows, each with an earlier one. */
struct row_pairs {
    uint16_t rows[LINK_PROBES];
    uint16_t before[LINK_PROBES];
    size_t count;
};

struct table_survey {
    const struct qres_transform_table *table;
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

/*
 * Pairs `count` probes with the next row that has the same key; those without
 * one keep their neighbour. Returns 0 if too many end up with their neighbour.
 */
static int pair_by_key(const struct table_survey *survey, uint32_t key,
                       size_t count, struct row_pairs *pairs) {
    const int64_t *cells = survey->table->cells[key];
    size_t misses = 0;
    size_t held = 0;

    for (size_t i = 0; i < count; i++) {
        size_t next = survey->neighbours.rows[i];
        size_t rest = survey->table->row_count - next;
        size_t distance = qres_scan_find(cells + next, rest, cells[next - 1]);

        misses += distance == rest;
        held += distance == 0;
        if (count == KEY_PROBES &&
            (misses > 2 + i / 3 || held > 8 + i * 3 / 4)) {
            return 0;
        }
        pairs->before[i] = (uint16_t)(next - 1);
        pairs->rows[i] = (uint16_t)(distance < rest ? next + distance : next);
    }
    return 1;
}

/* The Q8 bits per row that a key saves; 0 if that may be chance. */
static int32_t gain_of(const struct table_survey *survey, uint32_t column,
                       const struct row_pairs *pairs, int64_t *spare) {
    int32_t cost = survey->costs[column];
    int32_t gain =
        cost != 0 ? cost - weigh_pairs(survey, column, pairs, spare) : 0;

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

/* Returns the column of the best key among the measurements or among the
 * others, or the number of columns. */
static uint32_t find_key(struct table_survey *survey, int of_measurements,
                         int64_t *spare) {
    uint32_t count = survey->table->column_count;
    unsigned candidates = of_measurements ? 2 : CANDIDATES_MAX;
    uint32_t stride = count / JUDGES_MAX | 1;
    uint32_t best = count;
    int32_t most = 0;

    for (uint32_t i = 0; i < count; i += stride) {
        most += survey->costs[i];
    }
    most /= of_measurements ? 4 : TABLE_SHARE;
    for (uint32_t key = 0; key < count && candidates != 0; key++) {
        int32_t gain = 0;

        if (survey->costs[key] == 0 ||
            is_measurement(&survey->table->columns[key]) != of_measurements ||
            !pair_by_key(survey, key, KEY_PROBES, &survey->tried)) {
            continue;
        }
        candidates--;
        for (uint32_t j = 0; j < count; j += stride) {
            gain += j != key ? gain_of(survey, j, &survey->tried, spare) : 0;
        }
        if (gain > most) {
            most = gain;
            best = key;
        }
    }
    return best;
}

static void adopt_key(struct table_survey *survey, uint32_t key,
                      int64_t *spare) {
    (void)pair_by_key(survey, key, survey->neighbours.count, &survey->keyed);
    for (uint32_t i = 0; i < survey->table->column_count; i++) {
        int32_t gain = i != key ? gain_of(survey, i, &survey->keyed, spare) : 0;

        survey->is_keyed[i] = gain != 0;
        survey->costs[i] -= gain;
    }
    /* So it gets no references, which would lengthen the chains of all. */
    survey->costs[key] = 0;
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
    struct shared_key key = {survey->costs, survey->is_keyed, 0};
    uint32_t found;

    survey->table = table;
    survey_columns(survey, spare);
    found = find_key(survey, 0, spare);
    found = found != table->column_count ? found : find_key(survey, 1, spare);
    if (found != table->column_count) {
        adopt_key(survey, found, spare);
        key.column = (uint16_t)found;
    }
    link_columns(survey, spare, survey + 1);
    /* Without a common key, a longer search seeks one for each column. */
    qres_relate_by_key(
        table, effort, is_text,
        found == table->column_count && effort->key_share != 0 ? NULL : &key,
        scratch);
}
