/*
 * bound_table.c: columns of a table rounded within their bounds.
 *
 * Module: file/write. Only what means a number is rounded: times, words and
 * names with numbers in them are kept, and so is every cell that its shape
 * could not spell within the bound once it is rounded.
 */
#include "file_write_private.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "column_role.h"
#include "fault.h"
#include "native_only.h"
#include "number_format.h"
#include "quantum.h"
#include "text_shape.h"

#define READBACK_BITS 9

/* ---- bound roles --------------------------------------------------------- */

/* Recognises axes, coordinates and codes. */

/* Fewer steps in one direction may be chance. */
#define AXIS_STEPS_MIN 16
/* An axis may start again, as in a second sweep, once in so many steps. */
#define AXIS_RESTART 32
/* Rows per value from which few values are codes. */
#define CODE_REPEATS_MIN 8
/* From this magnitude on, every float64 is an integer. */
#define FRACTION_END 4503599627370496.0

static bool is_same(double a, double b) {
    return !(a < b) && !(a > b);
}

static void note_distinct(struct bound_survey *survey, double value) {
    uint32_t i = 0;

    if (survey->distinct_count > BOUND_CODES_MAX) {
        return;
    }
    while (i < survey->distinct_count && !is_same(survey->distinct[i], value)) {
        i++;
    }
    if (i == survey->distinct_count &&
        survey->distinct_count++ < BOUND_CODES_MAX) {
        survey->distinct[i] = value;
    }
}

void bound_survey_add(struct bound_survey *survey, double value) {
    if (!isfinite(value)) {
        return;
    }
    if (survey->count++ != 0) {
        survey->rises += value > survey->previous;
        survey->falls += value < survey->previous;
    }
    survey->previous = value;
    survey->has_fraction |= value > -FRACTION_END && value < FRACTION_END &&
                            !is_same((double)(int64_t)value, value);
    note_distinct(survey, value);
}

static bool is_axis(const struct bound_survey *survey, bool is_likely) {
    bool is_rising = survey->rises > survey->falls;
    uint32_t along = is_rising ? survey->rises : survey->falls;
    uint32_t against = is_rising ? survey->falls : survey->rises;

    return is_likely ? along != 0 && against <= along / AXIS_RESTART
                     : along >= AXIS_STEPS_MIN && against == 0;
}

bool bound_survey_is_exact(const struct bound_survey *survey,
                           struct qres_cell name, uint32_t column,
                           uint32_t column_count) {
    enum qres_column_role role = qres_column_role(name, false);
    bool has_few_values =
        survey->distinct_count <= BOUND_CODES_MAX &&
        survey->count >= CODE_REPEATS_MIN * survey->distinct_count;

    if (role == QRES_ROLE_COORDINATE) {
        return true;
    }
    if (survey->count != 0 && !survey->has_fraction &&
        (role == QRES_ROLE_CODE ||
         (role == QRES_ROLE_NEUTRAL && has_few_values))) {
        return true;
    }
    return column_count > 1 &&
           is_axis(survey, column == 0 || role == QRES_ROLE_TIME);
}

/* ---- bound table --------------------------------------------------------- */

/*
 * "21,5" below one name or none: two columns, or a decimal comma? What is in
 * doubt stays exact, unless the user names the column.
 */
static bool may_be_decimals(const struct qres_dialect *dialect,
                            const struct qres_column *columns,
                            const struct bound_choice *choice) {
    if (dialect->separator == ',' && dialect->columns == 2) {
        return columns[1].name_size == 0 &&
               !(choice->absolute != NULL && strchr(choice->absolute, '=')) &&
               !(choice->relative != NULL && strchr(choice->relative, '='));
    }
    return false;
}

/* A header row has quotes doubled and no spaces around a name. */
static bool is_named(const uint8_t *cell, size_t size, const char *name) {
    name += strspn(name, " ");
    for (size_t i = 0; i < size; i++, name++) {
        if (*name == '\0' || cell[i] != (uint8_t)*name) {
            return false;
        }
        i += cell[i] == '"';
    }
    return name[strspn(name, " ")] == '\0';
}

/* Appended fields need not be in the order of the file's columns. */
static uint8_t find_kind(const struct bound_choice *choice,
                         const struct qres_dialect *dialect, uint32_t column) {
    size_t size = 0;
    const uint8_t *name = qres_dialect_name(dialect, column, &size);

    for (uint32_t i = 0; i < choice->field_count; i++) {
        const struct qres_field *field =
            &choice->fields[(column + i) % choice->field_count];

        if (is_named(name, size, field->name)) {
            return (uint8_t)field->kind;
        }
    }
    return QRES_F64;
}

int bound_table_open(struct bound_table *table, const struct pack_job *job,
                     const struct qres_dialect *dialect,
                     const struct qres_schema *columns,
                     const struct qres_table_group *first,
                     struct fault *fault) {
    int result;

    table->is_chosen = bound_is_chosen(&job->choice) && columns->column_count;
    if (!table->is_chosen) {
        return QRES_OK;
    }
    table->level = job->level;
    table->columns = columns->columns;
    table->quanta = calloc(columns->column_count, sizeof *table->quanta);
    table->outcomes = calloc(columns->column_count, sizeof *table->outcomes);
    table->kinds = malloc(columns->column_count);
    for (uint32_t i = 0; table->kinds != NULL && i < columns->column_count;
         i++) {
        table->kinds[i] = find_kind(&job->choice, dialect, i);
    }
    result =
        table->quanta != NULL && table->kinds != NULL && table->outcomes != NULL
            ? bounds_read(&table->bounds, &job->choice, columns, fault)
            : fault_set(fault, QRES_E_MEMORY, "out of memory");
    if (result == QRES_OK &&
        may_be_decimals(dialect, table->columns, &job->choice)) {
        memset(table->bounds.absolute, 0, 2 * sizeof *table->bounds.absolute);
        memset(table->bounds.relative, 0, 2 * sizeof *table->bounds.relative);
    }
    if (result == QRES_OK) {
        result = qres_meanings_open(&table->meanings, dialect);
    }
    /* If one row group has all rows, bound_table_look() examines them. */
    if (NATIVE_ONLY(first != NULL && job->choice.relative == NULL &&
                    job->rewrite == NULL && job->convert == NULL &&
                    dialect->head.size + first->text_size == job->in->size)) {
        return result;
    }
    table->is_seen = job->in->can_seek;
    table->bounds.start = job->start;
    return result == QRES_OK ? bounds_measure_table(&table->bounds, job->in,
                                                    &table->meanings, fault)
                             : result;
}

static bool should_spare(const struct bound_table *table, uint32_t index,
                         const struct qres_table_group *group) {
    const struct qres_table_column *column = &group->column[index];
    int64_t missing = qres_type_missing((enum qres_type)column->shape.type);
    struct bound_survey survey = {0};
    struct qres_cell name = {NULL, 0};
    double value;

    for (uint32_t row = 0;
         row < group->rows && column->shape.type != QRES_TYPE_BYTES; row++) {
        if (column->cells[row] != missing &&
            qres_shape_value(&column->shape, (uint64_t)column->cells[row],
                             &value)) {
            bound_survey_add(&survey, value);
        }
    }
    survey.has_fraction |= table->meanings.of[index].kind == QRES_MEANING_REAL;
    name = (struct qres_cell){table->columns[index].name,
                              table->columns[index].name_size};
    return bound_survey_is_exact(&survey, name, index, group->columns);
}

int bound_table_look(struct bound_table *table,
                     const struct qres_table_group *group) {
    int result = QRES_OK;

    if (table->is_chosen && !table->is_seen) {
        qres_meanings_choose(&table->meanings, group);
        result = qres_meanings_take(&table->meanings, group);
        qres_meanings_decide(&table->meanings);
    }
    for (uint32_t i = 0; !table->is_surveyed && i < table->bounds.count; i++) {
        table->outcomes[i].is_spared =
            !table->bounds.is_named[i] && should_spare(table, i, group);
        table->outcomes[i].is_named_time =
            table->bounds.is_named[i] &&
            qres_column_role_in(table->meanings.dialect, i, false) ==
                QRES_ROLE_TIME;
    }
    table->is_surveyed = true;
    return result;
}

static bool rounds(const struct bound_table *table, uint32_t index,
                   const struct qres_shape *shape) {
    struct qres_meaning meaning = table->meanings.of[index];

    /* A named label stays exact, but a named axis called "time" does not. */
    meaning.exact = table->outcomes[index].is_spared ||
                    (meaning.exact && !table->outcomes[index].is_named_time);
    return qres_meaning_rounds(&meaning, shape);
}

int bound_table_column(struct bound_table *table, uint32_t index,
                       const struct qres_table_column *column, uint32_t rows,
                       struct qres_front *front, struct qres_shape *noted) {
    const struct qres_shape *shape = &column->shape;
    struct qres_quantum *quantum = &table->quanta[index];
    bool has_cells = shape->type != QRES_TYPE_BYTES;
    struct qres_quantum_goal goal = {(enum qres_type)shape->type, shape->scale,
                                     table->bounds.absolute[index],
                                     table->kinds[index] == QRES_F32,
                                     table->level};
    int result;

    if (!has_cells || !rounds(table, index, shape)) {
        goal.bound = 0;
    }
    /* A nudge is some units in the last place of a float64. */
    goal.bound *= shape->nudged ? 1 - 1e-9 : 1;
    result =
        qres_quantum_init(quantum, &goal, column->cells, has_cells ? rows : 0);
    *front = quantum->front;
    *noted = *shape;
    noted->bound = front->step != 0 ? table->bounds.absolute[index] : 0;
    return result;
}

/* ---- rounding ----------------------------------------------------------- */

/* A rounded cell after it was written as text and parsed again. */
struct readback {
    int64_t coded;
    uint64_t read;
    double value;
    size_t size; /* of the text; 0: the entry is not valid */
};

/* A column while it is rounded. */
struct rounding {
    const struct qres_quantum *quantum;
    const struct qres_shape *shape;
    uint8_t kind; /* enum qres_kind */
    size_t *room;
    bool *is_rounded;
    struct readback *cache; /* [1 << READBACK_BITS]: rounded cells repeat */
};

/* Whether a cell's text parses to exactly the stored number. */
static bool is_stored_value(const struct qres_shape *shape, int nudge) {
    return nudge == 0 &&
           (shape->type == QRES_TYPE_I64 ||
            shape->kind == QRES_SHAPE_SHORTEST64 ||
            shape->kind == QRES_SHAPE_WIDENED) &&
           shape->dress.print == QRES_PRINT_NONE;
}

/*
 * The float64 that a user's parser makes of a cell. It can differ from the
 * stored number: "0.1" may be stored as a float32, or with fewer digits.
 */
static double parse_cell(const struct qres_shape *shape, int64_t cell,
                         int nudge, struct qres_cell text) {
    uint8_t bare[QRES_SHAPE_CELL_MAX];
    char number[QRES_SHAPE_CELL_MAX + 1];
    double value = (double)NAN;

    if (is_stored_value(shape, nudge)) {
        (void)qres_shape_value(shape, (uint64_t)cell, &value);
    } else if (text.size != 0 && qres_dress_off(shape, &text, bare)) {
        for (size_t i = 0; i < text.size; i++) {
            number[i] = text.text[i] == ',' ? '.' : (char)text.text[i];
        }
        number[text.size] = '\0';
        value = strtod(number, NULL);
    }
    return value;
}

static bool fits_kind(uint8_t kind, double value) {
    switch (kind) {
    case QRES_I8:
        return value >= INT8_MIN && value <= INT8_MAX;
    case QRES_I16:
        return value >= INT16_MIN && value <= INT16_MAX;
    case QRES_I32:
        return value >= INT32_MIN && value <= INT32_MAX;
    case QRES_U8:
        return value <= UINT8_MAX;
    case QRES_U16:
        return value <= UINT16_MAX;
    case QRES_U32:
        return value <= UINT32_MAX;
    default:
        return true;
    }
}

/* NULL if the column's format or type cannot represent `coded`. */
static const struct readback *read_back(const struct rounding *rounding,
                                        int64_t coded) {
    const struct qres_shape *shape = rounding->shape;
    uint64_t hash = (uint64_t)coded * UINT64_C(0x9e3779b97f4a7c15);
    struct readback *entry = &rounding->cache[hash >> (64 - READBACK_BITS)];
    uint8_t bytes[QRES_SHAPE_CELL_MAX];
    struct qres_cell text = {bytes, 0};
    int nudge;

    if (entry->size != 0 && entry->coded == coded) {
        return entry;
    }
    entry->size = 0;
    text.size = qres_shape_write(shape, (uint64_t)coded, 0, bytes);
    if (text.size == 0 ||
        qres_shape_read(shape, text, &entry->read, &nudge) != QRES_OK ||
        nudge != 0) {
        return NULL;
    }
    entry->value = parse_cell(shape, (int64_t)entry->read, 0, text);
    if (!fits_kind(rounding->kind, entry->value)) {
        return NULL;
    }
    entry->coded = coded;
    entry->size = text.size;
    return entry;
}

/*
 * Whether `coded`, without a nudge, may replace a cell: its text is within the
 * bound of the original text, and the group has room for it.
 */
static bool may_replace(const struct rounding *rounding, int64_t cell,
                        int nudge, int64_t coded) {
    const struct qres_shape *shape = rounding->shape;
    const struct readback *after = read_back(rounding, coded);
    uint8_t bytes[QRES_SHAPE_CELL_MAX];
    struct qres_cell before = {bytes, 0};

    /* While room is plentiful, the original text counts as empty. */
    if (*rounding->room < QRES_TABLE_TEXT_MAX / 2 ||
        !is_stored_value(shape, nudge)) {
        before.size = qres_shape_write(shape, (uint64_t)cell, nudge, bytes);
    }
    if (after == NULL || after->size > *rounding->room + before.size ||
        !qres_quantum_allows(rounding->quantum, cell, (int64_t)after->read) ||
        !qres_quantum_is_near(rounding->quantum,
                              parse_cell(shape, cell, nudge, before),
                              after->value)) {
        return false;
    }
    *rounding->room += before.size - after->size;
    return true;
}

/* A cell that cannot be rounded keeps its nudge. */
static void round_cells(const struct rounding *rounding, int64_t *cells,
                        uint32_t rows, struct qres_ulp_offsets *old_nudges,
                        int8_t *new_nudges) {
    int64_t missing = qres_type_missing(rounding->quantum->type);

    for (uint32_t row = 0; row < rows; row++) {
        int64_t cell = cells[row];
        int64_t coded = qres_quantum_round(rounding->quantum, cell);
        int nudge;

        if (cell == missing) {
            continue;
        }
        nudge = qres_ulp_offsets_get(old_nudges, (uint64_t)cell);
        if ((coded != cell || nudge != 0) &&
            may_replace(rounding, cell, nudge, coded)) {
            cells[row] = coded;
            *rounding->is_rounded = true;
            nudge = 0;
        }
        if (rounding->shape->nudged) {
            new_nudges[row] = (int8_t)nudge;
        }
    }
}

int bound_table_round(struct bound_table *table, uint32_t index,
                      struct qres_table_column *column, uint32_t rows) {
    struct readback cache[1 << READBACK_BITS] = {{0}};
    const struct rounding rounding = {&table->quanta[index],
                                      &column->shape,
                                      table->kinds[index],
                                      &table->room,
                                      &table->outcomes[index].is_rounded,
                                      cache};
    struct qres_ulp_offsets old_nudges = {0};
    int8_t *new_nudges = NULL;
    int result = QRES_OK;

    if (!rounds(table, index, &column->shape) ||
        rounding.quantum->front.step == 0) {
        return QRES_OK;
    }
    qres_quantum_look(&table->quanta[index], column->cells, rows);
    if (column->shape.nudged) {
        new_nudges = calloc((size_t)rows + 1, 1);
        result = new_nudges != NULL
                     ? qres_ulp_offsets_open(&old_nudges, &column->text)
                     : QRES_E_MEMORY;
    }
    if (result == QRES_OK) {
        round_cells(&rounding, column->cells, rows, &old_nudges, new_nudges);
    }
    if (result == QRES_OK && column->shape.nudged) {
        column->text.size = 0;
        result = qres_ulp_offsets_pack(column, new_nudges, rows, &column->text);
    }
    qres_ulp_offsets_free(&old_nudges);
    free(new_nudges);
    return result;
}

static void add_name(struct bound_names *names,
                     const struct qres_column *columns, uint32_t column) {
    size_t used = strlen(names->text);
    size_t size = columns[column].name_size;
    const char *name = (const char *)columns[column].name;
    char number[16];

    if (size == 0) {
        size = (size_t)snprintf(number, sizeof number, "c%u", (unsigned)column);
        name = number;
    }
    if (names->listed == names->count++ &&
        used + size + sizeof ", " <= sizeof names->text) {
        (void)snprintf(names->text + used, sizeof names->text - used, "%s%.*s",
                       used != 0 ? ", " : "", (int)size, name);
        names->listed++;
    }
}

void bound_table_list(const struct bound_table *table,
                      struct pack_counts *counts) {
    for (uint32_t i = 0; i < table->bounds.count; i++) {
        uint8_t kind = table->meanings.of[i].kind;

        if (table->outcomes[i].is_rounded) {
            add_name(&counts->rounded, table->columns, i);
        } else if (table->outcomes[i].is_spared &&
                   table->bounds.absolute[i] > 0 &&
                   (kind == QRES_MEANING_INTEGER ||
                    kind == QRES_MEANING_REAL)) {
            add_name(&counts->spared, table->columns, i);
        }
    }
}

void bound_table_close(struct bound_table *table) {
    free(table->outcomes);
    free(table->quanta);
    free(table->kinds);
    qres_meanings_close(&table->meanings);
    bounds_close(&table->bounds);
}
