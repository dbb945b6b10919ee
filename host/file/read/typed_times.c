/*
 * typed_times.c: the time of each row of a typed table.
 *
 * Module: file/read. Spec: spec/table.md 10.5.
 */
#include "file_read_private.h"

#include <string.h>

#include "fault.h"
#include "table_batch.h"
#include "typed_table.h"

struct time_key typed_first_time(const struct batch_schema *schema) {
    struct time_key key = {0};

    for (uint32_t i = 0; i < schema->count && key.count == 0; i++) {
        key.columns[0] = i;
        key.count = batch_is_time(schema->fields[i].kind);
    }
    return key;
}

/* The offset of a named zone is not known. */
static bool is_date_and_clock(const struct batch_type types[2]) {
    return batch_is_time(types[0].kind) &&
           (!types[0].is_local || types[0].offset_s != 0) &&
           (types[1].logical == QRES_LOGICAL_CLOCK ||
            types[1].logical == QRES_LOGICAL_DURATION);
}

bool typed_is_date_and_clock(const struct batch_schema *schema,
                             const struct time_key *key) {
    return key->count == 2 && is_date_and_clock((const struct batch_type[]){
                                  batch_schema_type(schema, key->columns[0]),
                                  batch_schema_type(schema, key->columns[1])});
}

bool typed_is_midnight(const struct batch_type *type, int64_t timestamp) {
    int64_t second = type->kind == QRES_TIME ? 1000000000 : 1000000;

    return timestamp % second == 0 &&
           (timestamp / second + type->offset_s) % 86400 == 0;
}

int typed_times_choose(struct typed_times *times,
                       const struct typed_table *table,
                       const struct qres_schema *names,
                       const struct time_choice *choice,
                       const struct time_key *noted, struct fault *fault) {
    static const char iso[] = "%Y-%m-%dT%H:%M:%S";
    const struct batch_schema *schema = &table->schema;
    struct time_key *key = &times->key;

    *key = *noted;
    RETURN_IF_ERROR(time_key_parse(key, choice, names, schema->count, fault));
    for (uint32_t i = 0; i < key->count; i++) {
        key->count = key->columns[i] < schema->count ? key->count : 0;
    }
    times->is_given = key->count != 0 || key->format[0] != '\0';
    if (key->count == 0) {
        struct time_key first = typed_first_time(schema);

        key->columns[0] = first.columns[0];
        key->count = first.count;
    }
    /* With %L, the time of a row is not always its value. */
    times->is_timestamp = key->count == 1 &&
                          batch_is_time(schema->fields[key->columns[0]].kind) &&
                          strstr(key->format, "%L") == NULL;
    if (times->is_timestamp) {
        memcpy(key->format, iso, sizeof iso);
    }
    return QRES_OK;
}

int typed_times_read(struct typed_times *times, struct typed_table *table,
                     struct file_reader *reader, struct fault *fault) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < times->key.count && result == QRES_OK; i++) {
        uint32_t column = times->key.columns[i];
        struct batch_column *values = &times->columns[i];

        times->types[i] = batch_schema_type(&table->schema, column);
        result = batch_column_reset(values, times->types[i].kind);
        if (result == QRES_OK) {
            result =
                typed_table_read(table, reader, column, NULL, values, fault);
        }
        if (result == QRES_OK) {
            result = batch_column_lend(values, table->rows, &times->cells[i]);
        }
    }
    return fault_code(fault, result);
}

static struct qres_moment moment_of(const struct batch_type *type,
                                    int64_t value) {
    const int64_t reach_s = INT64_MAX / 1000000000 - 2 * INT64_C(86400);
    int64_t per_second = type->kind == QRES_TIME ? 1000000000 : 1000000;
    struct qres_moment moment = {0, type->offset_s, type->has_zone};

    if (value / per_second > reach_s || value / per_second < -reach_s) {
        moment.clock_ns = value < 0 ? -QRES_MOMENT_FAR : QRES_MOMENT_FAR;
    } else {
        moment.clock_ns = value * (1000000000 / per_second) +
                          type->offset_s * INT64_C(1000000000);
    }
    return moment;
}

static enum time_state add_time_of_day(const struct batch_type *type,
                                       struct series_value clock,
                                       struct qres_moment *moment) {
    int64_t unit_ns = 1;

    for (unsigned unit = type->time_unit; unit < QRES_TIME_UNIT_NS; unit++) {
        unit_ns *= 1000;
    }
    if (clock.type == SERIES_NULL) {
        return TIME_MISSING;
    }
    if (clock.integer < 0 || clock.integer > TIME_DAY_NS / unit_ns) {
        return TIME_OTHER;
    }
    if (!qres_moment_is_far(moment)) {
        moment->clock_ns =
            qres_add64_wrap(moment->clock_ns, clock.integer * unit_ns);
    }
    return TIME_KNOWN;
}

static enum time_state parse_typed_cells(const char *format,
                                         const struct batch_type *types,
                                         const struct qres_cells *cells,
                                         uint32_t count, size_t row,
                                         struct qres_moment *moment) {
    char printed[TIME_COLUMNS_MAX][BATCH_TEXT_SIZE];
    struct qres_cell texts[TIME_COLUMNS_MAX];
    uint64_t fallback_count = 0;
    uint32_t i = 0;

    do {
        struct series_value value = batch_value_at(&types[i], &cells[i], row);

        if (value.type == SERIES_NULL) {
            return TIME_MISSING;
        }
        texts[i] = value.type == SERIES_STRING
                       ? time_cell_trim(value.text)
                       : (struct qres_cell){(const uint8_t *)printed[i],
                                            batch_text_write(&types[i], &value,
                                                             0, printed[i])};
    } while (++i < count);
    return time_cells_read(format, texts, count, false, moment,
                           &fallback_count);
}

enum time_state typed_cells_time(const char *format,
                                 const struct batch_type *types,
                                 const struct qres_cells *cells, uint32_t count,
                                 size_t row, struct qres_moment *moment) {
    struct series_value first;
    enum time_state state;

    if (!batch_is_time(types->kind)) {
        return parse_typed_cells(format, types, cells, count, row, moment);
    }
    first = batch_value_at(types, cells, row);
    if (first.type == SERIES_NULL) {
        return TIME_MISSING;
    }
    if (count == 1 || (count == 2 && is_date_and_clock(types))) {
        *moment = moment_of(types, first.integer);
        state = count == 2 && typed_is_midnight(types, first.integer)
                    ? add_time_of_day(&types[1],
                                      batch_value_at(&types[1], &cells[1], row),
                                      moment)
                    : TIME_KNOWN;
        if (moment->clock_ns % TIME_DAY_NS == 0 && strstr(format, "%L")) {
            moment->clock_ns += TIME_DAY_NS;
        }
        return state;
    }
    state = parse_typed_cells(format, types, cells, count, row, moment);
    if (state == TIME_KNOWN || typed_is_midnight(types, first.integer) ||
        strstr(format, "%z") != NULL) {
        return state;
    }
    /* A supposed date has turned out to have its own time of day. */
    *moment = moment_of(types, first.integer);
    return TIME_KNOWN;
}

uint8_t typed_times_at(const struct typed_times *times,
                       const struct typed_table *table, const char *format,
                       uint32_t row, struct qres_moment *moment) {
    return row < table->rows
               ? (uint8_t)typed_cells_time(format, times->types, times->cells,
                                           times->key.count, row, moment)
               : TIME_MISSING;
}

bool typed_times_range(const struct typed_times *times,
                       const struct typed_table *table,
                       const struct group_place *place,
                       struct qres_moment range[2]) {
    uint32_t column = times->key.columns[0];
    const struct typed_storage *storage = &table->storage[column];
    struct batch_type type = batch_schema_type(&table->schema, column);

    if (!times->is_timestamp || !place->has_range || place->missing != 0 ||
        place->low == INT64_MIN || place->low > place->high ||
        place->high > INT64_MAX - storage->phase) {
        return false;
    }
    type.kind = storage->type.kind;
    range[0] = moment_of(&type, place->low + storage->phase);
    range[1] = moment_of(&type, place->high + storage->phase);
    return true;
}

void typed_times_close(struct typed_times *times) {
    for (unsigned i = 0; i < TIME_COLUMNS_MAX; i++) {
        batch_column_free(&times->columns[i]);
    }
}
