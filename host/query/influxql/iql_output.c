/*
 * iql_output.c: writes results as InfluxDB's JSON, as CSV or as JSON Lines.
 *
 * Module: query/influxql.
 */
#include "query_influxql_private.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "archive_query.h"
#include "base_json.h"
#include "format_table.h"
#include "row_time.h"
#include "text_time.h"

#define FLUSH_SIZE ((size_t)256 << 10)

static enum influxql_format format_of(const struct iql_output *output) {
    return output->query->request->format;
}

static void flush(struct iql_output *output) {
    const struct influxql_request *request = output->query->request;

    if (output->text.size != 0) {
        (void)iql_check(output->query,
                        request->write(request->context, output->text.data,
                                       output->text.size));
    }
    output->text.size = 0;
    output->statement_start = SIZE_MAX;
}

/* ---- values ------------------------------------------------------------- */

static inline void put_bytes(struct iql_output *output, const char *bytes,
                             size_t size) {
    struct qres_buffer *text = &output->text;

    if (size < text->capacity - text->size) {
        memcpy(text->data + text->size, bytes, size);
        text->size += size;
    } else {
        (void)iql_check(output->query, qres_buffer_put(text, bytes, size));
    }
}

static inline void put(struct iql_output *output, const char *text) {
    put_bytes(output, text, strlen(text));
}

static void put_string(struct iql_output *output, struct qres_cell string) {
    struct qres_buffer *text = &output->text;
    int result;

    if (format_of(output) == INFLUXQL_CSV) {
        result = string.size == 0
                     ? QRES_OK
                     : csv_put_string(text, string.text, string.size);
    } else {
        result = json_put_quoted(text, string);
    }
    (void)iql_check(output->query, result);
}

static void put_value(struct iql_output *output, struct series_value value) {
    char text[BATCH_TEXT_SIZE];

    if (value.type == SERIES_NULL ||
        (value.type == SERIES_FLOAT && !isfinite(value.real))) {
        put(output, format_of(output) == INFLUXQL_CSV ? "" : "null");
    } else if (value.type == SERIES_STRING) {
        put_string(output, value.text);
    } else {
        size_t size = query_print_value(&value, text);

        put_bytes(output, text, size);
        if (output->query->request->marks_floats &&
            value.type == SERIES_FLOAT && memchr(text, '.', size) == NULL &&
            memchr(text, 'e', size) == NULL) {
            put(output, ".0");
        }
    }
}

/* RFC 3339 in the zone of tz(), without trailing zeros. */
static void put_timestamp(struct iql_output *output, int64_t time_ns) {
    int32_t offset_s = time_zone_offset(output->table.plan->statement->zone,
                                        series_seconds(time_ns));
    struct qres_moment local = {.offset_s = offset_s / 60 * 60,
                                .has_zone = true};
    const char *quote = format_of(output) == INFLUXQL_CSV ? "" : "\"";
    char text[QRES_MOMENT_TEXT_SIZE];

    local.clock_ns = ns_add(time_ns, local.offset_s * SERIES_SECOND_NS);
    put(output, quote);
    put_bytes(output, text, qres_moment_write_iso(&local, text));
    put(output, quote);
}

static void put_time(struct iql_output *output, int64_t time_ns) {
    int64_t unit = output->query->request->epoch_ns;

    if (unit == 0) {
        put_timestamp(output, time_ns);
    } else {
        put_value(output, value_of_integer(time_ns / unit));
    }
}

/* ---- InfluxDB's JSON ---------------------------------------------------- */

static uint32_t count_tags(const struct iql_output *output) {
    return output->table.plan == NULL ? 0
                                      : output->table.plan->dimensions.count;
}

static struct qres_cell tag_name(const struct iql_output *output,
                                 uint32_t index) {
    return name_table_at(&output->table.plan->dimensions, index);
}

static void put_tag_value(struct iql_output *output, uint32_t index) {
    struct series_key_reader reader;

    put_string(output, series_key_value(&reader, iql_buffer_text(&output->key),
                                        tag_name(output, index)));
}

static void put_series_head(struct iql_output *output) {
    const struct iql_table *table = &output->table;

    put(output, output->has_series ? "]},{" : ",\"series\":[{");
    if (table->name.size != 0) {
        put(output, "\"name\":");
        put_string(output, table->name);
        put(output, ",");
    }
    for (uint32_t i = 0; i < count_tags(output); i++) {
        put(output, i == 0 ? "\"tags\":{" : "");
        put_string(output, tag_name(output, i));
        put(output, ":");
        put_tag_value(output, i);
        put(output, i + 1 == count_tags(output) ? "}," : ",");
    }
    put(output, "\"columns\":[");
    if (table->plan != NULL) {
        put_string(output, table->plan->time_name);
        put(output, ",");
    }
    for (const struct iql_node *column = table->columns; column != NULL;
         column = column->next) {
        put_string(output, column->alias);
        put(output, column->next != NULL ? "," : "");
    }
}

/* Grafana gives a column the type of its first value, and drops the others. */
static void warn_if_mixed(const struct iql_plan *plan,
                          const struct iql_node *column, unsigned types) {
    bool has_numbers = (types & NUMERIC_TYPES) != 0;
    bool has_booleans = (types >> SERIES_BOOLEAN & 1) != 0;
    bool has_strings = (types >> SERIES_STRING & 1) != 0;
    struct iql_printer field = {.query = plan->query};

    if (has_numbers + has_booleans + has_strings != 2) {
        return;
    }
    if (column->kind == IQL_RESULT) {
        column = iql_calls(plan)[column->slot].argument;
    }
    iql_print_name(&field,
                   column->kind == IQL_FIELD ? column->name : column->alias);
    if (iql_append_zeros(plan->query, &field.text, 1) != NULL) {
        const char *name = (const char *)field.text.data;
        const char *kept = has_numbers ? "numbers" : "Booleans";

        iql_warn(
            plan->query,
            "field %s has both %s and %s, and clients such as Grafana show "
            "only the type that comes first; select %s::%s for the %s",
            name, kept, has_strings ? "strings" : "Booleans", name,
            has_numbers ? "float" : "boolean", kept);
    }
    qres_buffer_free(&field.text);
}

static void track_types(struct iql_output *output,
                        const struct series_value *values) {
    const struct iql_plan *plan = output->table.plan;
    const struct iql_node *column = output->table.columns;

    if (output->is_new_key) {
        output->types.count = 0;
        (void)iql_check(output->query,
                        ARRAY_PAD(&output->types, plan->column_count));
    }
    for (size_t i = 0; i < output->types.count && column != NULL;
         i++, column = column->next) {
        uint32_t *types = &output->types.items[i];

        if ((*types >> values[i].type & 1) == 0) {
            *types |= 1u << values[i].type;
            warn_if_mixed(plan, column, *types);
        }
    }
}

static void put_array(struct iql_output *output, int64_t time_ns,
                      const struct series_value *values) {
    if (output->is_new_key) {
        put_series_head(output);
        put(output, "],\"values\":[[");
    } else {
        put(output, ",[");
    }
    if (output->table.plan != NULL) {
        track_types(output, values);
        put_time(output, time_ns);
        put(output, ",");
    }
    for (const struct iql_node *column = output->table.columns; column != NULL;
         column = column->next) {
        put_value(output, *values++);
        put_bytes(output, column->next != NULL ? "," : "]", 1);
    }
}

/* ---- CSV and JSON Lines ------------------------------------------------- */

struct output_line {
    struct iql_output *output;
    bool is_header;
    bool has_cells;
};

/* Returns whether the value is to follow. */
static bool begin_cell(struct output_line *line, struct qres_cell name) {
    struct iql_output *output = line->output;

    if (format_of(output) == INFLUXQL_JSON_LINES) {
        put(output, line->has_cells ? ", " : "{");
        put_string(output, name);
        put(output, ": ");
    } else {
        put(output, line->has_cells ? "," : "");
        put_string(output, line->is_header ? name : qres_cell_of(""));
    }
    line->has_cells = true;
    return !line->is_header;
}

static void put_line(struct output_line line, int64_t time_ns,
                     const struct series_value *values) {
    struct iql_output *output = line.output;
    const struct iql_table *table = &output->table;

    if (table->plan != NULL && begin_cell(&line, table->plan->time_name)) {
        put_time(output, time_ns);
    }
    if (table->is_one_of_many &&
        begin_cell(&line, qres_cell_of("measurement"))) {
        put_string(output, table->name);
    }
    for (uint32_t i = 0; i < count_tags(output); i++) {
        if (begin_cell(&line, tag_name(output, i))) {
            put_tag_value(output, i);
        }
    }
    for (const struct iql_node *column = table->columns; column != NULL;
         column = column->next) {
        if (begin_cell(&line, column->alias)) {
            put_value(output, *values++);
        }
    }
    put(output, format_of(output) == INFLUXQL_CSV ? "\n" : "}\n");
}

/* ---- the sink ----------------------------------------------------------- */

static int select_key(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted) {
    struct iql_output *output = (struct iql_output *)sink;

    *is_wanted = true;
    if (qres_cell_compare(key, iql_buffer_text(&output->key)) == 0) {
        return QRES_OK;
    }
    output->is_new_key = true;
    output->key.size = 0;
    return qres_buffer_put(&output->key, key.text, key.size);
}

static int put_row(struct row_sink *sink, int64_t time_ns,
                   const struct series_value *values) {
    struct iql_output *output = (struct iql_output *)sink;
    const struct iql_plan *plan = output->table.plan;

    if (output->is_new_key) {
        output->is_skipping =
            plan != NULL &&
            !iql_limit_has(plan->statement->series, output->series_count++);
    }
    if (output->is_skipping) {
        output->is_new_key = false;
        return QRES_OK;
    }
    if (format_of(output) == INFLUXQL_CSV && !output->has_series) {
        put(output, output->has_any_series ? "\n" : "");
        put_line((struct output_line){output, .is_header = true}, time_ns,
                 values);
    }
    if (format_of(output) == INFLUXQL_JSON) {
        put_array(output, time_ns, values);
    } else {
        put_line((struct output_line){.output = output}, time_ns, values);
    }
    output->is_new_key = false;
    output->has_series = output->has_any_series = true;
    if (output->text.size > FLUSH_SIZE &&
        iql_check(output->query,
                  query_control_check(&output->query->control))) {
        flush(output);
    }
    return iql_result(output->query);
}

void iql_output_begin_statement(struct iql_output *output) {
    if (format_of(output) == INFLUXQL_JSON) {
        put(output, output->statement_count == 0 ? "{\"results\":[" : ",");
        put(output, "{\"statement_id\":");
        put_value(output, value_of_integer(output->statement_count));
    }
    output->statement_count++;
    output->statement_start = output->text.size;
    output->has_series = false;
}

void iql_output_begin_table(struct iql_output *output, struct iql_table table) {
    output->sink =
        (struct row_sink){.select_key = select_key, .put_row = put_row};
    output->table = table;
    output->is_new_key = true;
    output->series_count = 0;
}

void iql_output_keep_table(struct iql_output *output) {
    if (format_of(output) == INFLUXQL_JSON && output->is_new_key) {
        put_series_head(output);
        output->has_series = true;
    }
}

void iql_output_end_statement(struct iql_output *output) {
    const struct iql_query *query = output->query;

    if (!iql_is_ok(query) && output->statement_start != SIZE_MAX) {
        output->text.size = output->statement_start;
        output->has_series = false;
    }
    for (uint32_t i = 0;
         i < query->warnings.count && query->request->on_warning != NULL; i++) {
        query->request->on_warning(
            query->request->context,
            (const char *)name_table_at(&query->warnings, i).text);
    }
    if (format_of(output) != INFLUXQL_JSON) {
        return;
    }
    put(output, output->has_series ? "]}]" : "");
    if (!iql_is_ok(query)) {
        put(output, ",\"error\":");
        put_string(output, qres_cell_of(query->control.fault.reason));
    }
    for (uint32_t i = 0; i < query->warnings.count; i++) {
        put(output, i == 0 ? ",\"messages\":[" : ",");
        put(output, "{\"level\":\"warning\",\"text\":");
        put_string(output, name_table_at(&query->warnings, i));
        put(output, i + 1 == query->warnings.count ? "}]" : "}");
    }
    put(output, "}");
}

void iql_output_close(struct iql_output *output) {
    if (output->statement_count != 0 && format_of(output) == INFLUXQL_JSON) {
        put(output, "]}\n");
    }
    flush(output);
    qres_buffer_free(&output->text);
    qres_buffer_free(&output->key);
    ARRAY_FREE(&output->types);
}
