/*
 * hour_rollup.c: the summary of one field and hour, and how it is stored.
 *
 * Module: query/engine. Spec: spec/rollups.md 2.
 */
#include "hour_rollup.h"
#include "query_engine_private.h"
#include "row_sink.h"
#include "series_cursor.h"
#include "series_run.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define DECIMAL_SCALE 1e6

static const char *const prefixes[ROLLUP_PART_COUNT] = {
    "count:",    "sum:",     "rest:",  "min:", "max:",
    "booleans:", "strings:", "times:", "seen:"};

static void widen_extremes(struct hour_rollup *rollup,
                           const struct series_value *number) {
    if (rollup->min.type == SERIES_NULL) {
        rollup->min = rollup->max = *number;
    } else if (value_compare(number, &rollup->min) < 0) {
        rollup->min = *number;
    } else if (value_compare(number, &rollup->max) > 0) {
        rollup->max = *number;
    }
}

void hour_rollup_add(struct hour_rollup *rollup,
                     const struct series_value *value) {
    if (!value_is_number(value)) {
        rollup->boolean_count += value->type == SERIES_BOOLEAN;
        rollup->string_count += value->type == SERIES_STRING;
        return;
    }
    widen_extremes(rollup, value);
    rollup->count++;
    wide_sum_add(&rollup->sum, value);
}

void hour_rollup_add_cells(struct hour_rollup *rollup,
                           const struct run_column *column, size_t first,
                           size_t end) {
    uint64_t count = cells_total(column, first, end, &rollup->sum);

    if (column->type >= SERIES_BOOLEAN) {
        *(column->type == SERIES_BOOLEAN ? &rollup->boolean_count
                                         : &rollup->string_count) += count;
        return;
    }
    rollup->count += count;
    for (unsigned i = 0; i < 2 && count != 0; i++) {
        const struct series_value extreme =
            run_value(column, cells_extreme(column, NULL, first, end, i == 1));

        widen_extremes(rollup, &extreme);
    }
}

static void join_hour_times(struct hour_times *times, struct hour_times other) {
    if (times->end_s == 0 || other.first_s < times->first_s) {
        times->first_s = other.first_s;
    }
    if (other.end_s > times->end_s) {
        times->end_s = other.end_s;
    }
    times->check =
        (uint16_t)((times->check + other.check) % HOUR_CHECK_MODULUS);
}

void hour_times_add(struct hour_times *times, int64_t time_ns) {
    int64_t offset_ns = ns_modulo(time_ns, HOUR_NS);
    uint16_t second = (uint16_t)(offset_ns / SERIES_SECOND_NS);

    join_hour_times(
        times, (struct hour_times){second, (uint16_t)(second + 1),
                                   (uint16_t)(offset_ns % HOUR_CHECK_MODULUS)});
}

void hour_rollup_merge(struct hour_rollup *rollup,
                       const struct hour_rollup *other) {
    if (hour_rollup_is_empty(other)) {
        return;
    }
    if (other->times.end_s == 0) {
        rollup->times = other->times;
    } else if (rollup->times.end_s != 0 || hour_rollup_is_empty(rollup)) {
        join_hour_times(&rollup->times, other->times);
    }
    /* Only what both have seen is certain to repeat neither. */
    if (hour_rollup_is_empty(rollup) ||
        other->seen_sequence < rollup->seen_sequence) {
        rollup->seen_sequence = other->seen_sequence;
    }
    if (other->count != 0) {
        widen_extremes(rollup, &other->min);
        widen_extremes(rollup, &other->max);
    }
    rollup->count += other->count;
    rollup->boolean_count += other->boolean_count;
    rollup->string_count += other->string_count;
    wide_sum_add_real(&rollup->sum, other->sum.high);
    wide_sum_add_real(&rollup->sum, other->sum.low);
}

/* The same total with a decimal first term, which compresses far better. */
static struct wide_sum prefer_decimal(struct wide_sum sum) {
    double total = wide_sum_real(&sum);
    double decimal = round(total * DECIMAL_SCALE) / DECIMAL_SCALE;
    struct wide_sum rest = {sum.high, 0};

    if (!isfinite(total)) {
        return (struct wide_sum){HUGE_VAL, 0};
    }
    wide_sum_add_real(&rest, -decimal);
    wide_sum_add_real(&rest, sum.low);
    return rest.low == 0 && fabs(rest.high) <= 1e-12 * fabs(total)
               ? (struct wide_sum){decimal, rest.high}
               : sum;
}

static struct series_value count_or_null(uint64_t count) {
    return count == 0 ? NULL_VALUE : value_of_integer((int64_t)count);
}

void hour_rollup_split(const struct hour_rollup *rollup,
                       struct series_value parts[ROLLUP_PART_COUNT]) {
    struct wide_sum sum = prefer_decimal(rollup->sum);

    parts[ROLLUP_COUNT] = count_or_null(rollup->count);
    parts[ROLLUP_SUM] =
        rollup->count == 0 ? NULL_VALUE : value_of_real(sum.high);
    parts[ROLLUP_REST] =
        rollup->count == 0 ? NULL_VALUE : value_of_real(sum.low);
    parts[ROLLUP_MIN] = rollup->min;
    parts[ROLLUP_MAX] = rollup->max;
    parts[ROLLUP_BOOLEANS] = count_or_null(rollup->boolean_count);
    parts[ROLLUP_STRINGS] = count_or_null(rollup->string_count);
    parts[ROLLUP_TIMES] = count_or_null((uint64_t)rollup->times.first_s << 28 |
                                        (uint64_t)rollup->times.end_s << 16 |
                                        rollup->times.check);
    parts[ROLLUP_SEEN] = count_or_null(rollup->seen_sequence);
}

struct qres_cell hour_rollup_name(struct qres_cell field, unsigned part,
                                  char out[SERIES_NAME_MAX + 1]) {
    size_t size = strlen(prefixes[part]);

    QRES_ASSERT(field.size <= ROLLUP_NAME_MAX);
    memcpy(out, prefixes[part], size + 1);
    memcpy(out + size, field.text, field.size);
    return (struct qres_cell){(const uint8_t *)out, size + field.size};
}

/* ---- reading ------------------------------------------------------------ */

/* The maxima and the other counts reveal the types of a field. */
static int add_types(struct segment_summary *schema, struct qres_cell name,
                     const struct field_summary *stored) {
    for (unsigned part = ROLLUP_MAX; part <= ROLLUP_STRINGS; part++) {
        size_t size = strlen(prefixes[part]);
        uint32_t field;

        if (name.size <= size || memcmp(name.text, prefixes[part], size) != 0) {
            continue;
        }
        field = summary_add_field(
            schema, (struct qres_cell){name.text + size, name.size - size});
        if (field == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        for (unsigned type = SERIES_FLOAT; type <= SERIES_UNSIGNED; type++) {
            unsigned original = part == ROLLUP_BOOLEANS  ? SERIES_BOOLEAN
                                : part == ROLLUP_STRINGS ? SERIES_STRING
                                                         : type;

            summary_field(schema, field)->counts[original] +=
                stored->counts[type];
        }
    }
    return QRES_OK;
}

int hour_rollup_fields(const struct segment_reader *reader,
                       struct segment_summary *schema) {
    const struct segment_summary *summary = &reader->summary;
    int result = summary_add_summary(
        schema, &(struct segment_summary){.tags = summary->tags});

    for (uint32_t i = 0; i < summary->fields.count && result == QRES_OK; i++) {
        result = add_types(schema, name_table_at(&summary->fields, i),
                           summary_field(summary, i));
    }
    return result;
}

/* A stage that assembles rollups from their stored parts. */
struct rollup_assembler {
    struct row_sink sink;
    const struct row_request *output;
    struct hour_rollup *rollups;
};

static int select_key(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted) {
    struct row_sink *next = ((struct rollup_assembler *)sink)->output->sink;

    return next->select_key(next, key, is_wanted);
}

static int put_row(struct row_sink *sink, int64_t time_ns,
                   const struct series_value *values) {
    const struct rollup_assembler *assembler = (struct rollup_assembler *)sink;
    const struct row_request *output = assembler->output;

    for (uint32_t i = 0; i < output->fields->count; i++) {
        struct series_value parts[ROLLUP_PART_COUNT] = {{0}};

        for (unsigned part = 0; part < ROLLUP_PART_COUNT; part++) {
            if ((output->rollup_parts >> part & 1) != 0) {
                parts[part] = value_is_number(values) ? *values : NULL_VALUE;
                values++;
            }
        }
        assembler->rollups[i] = (struct hour_rollup){
            .count = parts[ROLLUP_COUNT].natural,
            .boolean_count = parts[ROLLUP_BOOLEANS].natural,
            .string_count = parts[ROLLUP_STRINGS].natural,
            .sum = {parts[ROLLUP_SUM].real, parts[ROLLUP_REST].real},
            .min = parts[ROLLUP_MIN],
            .max = parts[ROLLUP_MAX],
            .times = {(uint16_t)(parts[ROLLUP_TIMES].natural >> 28),
                      (uint16_t)(parts[ROLLUP_TIMES].natural >> 16 & 0xfff),
                      (uint16_t)parts[ROLLUP_TIMES].natural},
            .seen_sequence = parts[ROLLUP_SEEN].natural};
    }
    return output->sink->put_hour(output->sink, time_ns, assembler->rollups);
}

static int name_parts(const struct row_request *request,
                      struct name_table *names) {
    for (uint32_t i = 0; i < request->fields->count; i++) {
        struct qres_cell field = name_table_at(request->fields, i);
        char name[SERIES_NAME_MAX + 1];

        for (unsigned part = 0; part < ROLLUP_PART_COUNT; part++) {
            if ((request->rollup_parts >> part & 1) != 0 &&
                name_table_add(names, hour_rollup_name(field, part, name)) ==
                    NAME_NONE) {
                return QRES_E_MEMORY;
            }
        }
    }
    return QRES_OK;
}

int hour_rollup_scan(struct segment_reader *reader,
                     const struct time_ranges *hours,
                     const struct row_request *request) {
    const struct series_sources sources = {.readers = reader, .count = 1};
    struct rollup_assembler assembler = {
        .sink = {.select_key = select_key, .put_row = put_row},
        .output = request,
        .rollups = calloc((size_t)request->fields->count + 1,
                          sizeof *assembler.rollups)};
    struct row_request stored = *request;
    struct name_table names = {0};
    int result =
        assembler.rollups == NULL ? QRES_E_MEMORY : name_parts(request, &names);

    stored.sink = &assembler.sink;
    stored.fields = &names;
    if (result == QRES_OK) {
        result = segment_scan(&sources, hours, false, &stored);
    }
    name_table_free(&names);
    free(assembler.rollups);
    return result;
}
