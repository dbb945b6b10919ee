/*
 * series_lines.c: recognises the lines that become series rows.
 *
 * Module: protocol/ingest. These are line protocol, StatsD, `TOPIC {json}` and,
 * with a `key` setting, every other row.
 */
#include <string.h>

#include "base_json.h"
#include "protocol_ingest_private.h"
#include "wall_clock.h"

static int64_t arrival_ns(const struct lines *lines, const char *time) {
    struct qres_moment moment;

    return qres_moment_read_iso(qres_cell_of(time), &moment) &&
                   moment.clock_ns != QRES_MOMENT_FAR
               ? qres_moment_utc(&moment)
               : wall_clock_to_ns((uint64_t)lines->clock.now_s * 1000000);
}

static int deliver(void *context, const struct series_row *row,
                   struct fault *fault) {
    struct lines *lines = context;

    return lines->put_series(lines->context, (struct qres_cell){0}, row, fault);
}

/* Keeps the line as text unless it was delivered. */
static int finish(struct lines *lines, int result, struct fault *fault,
                  struct qres_cell line, const char *time) {
    if (fault_code(fault, result) != QRES_OK && lines->reject != NULL) {
        lines->reject(lines->context, fault->reason);
    }
    return result == QRES_OK || result == QRES_E_MEMORY
               ? result
               : lines_keep_text(lines, line, time);
}

static struct message_parser *prepare_parser(struct lines *lines) {
    lines->messages.options = *lines->options;
    return &lines->messages;
}

/* ---- rows that the other parsers have split ------------------------------ */

/* The fields have the names that the columns of a table would have. */
static int build_untagged(struct lines *lines, const struct named_row *named,
                          struct series_row *row, struct fault *fault) {
    struct series_builder *builder = &lines->messages.builder;
    struct qres_buffer *scratch = &lines->messages.scratch;
    struct qres_cell names = named->names;
    struct qres_cell values = named->values;
    struct qres_cell name;
    struct qres_cell cell;

    series_builder_reset(builder);
    for (size_t i = 0; qres_row_next_cell(&names, ',', &name) &&
                       qres_row_next_cell(&values, ',', &cell);
         i++) {
        struct series_value value = {.type = SERIES_STRING};

        if (!named_row_column(named, i, &name)) {
            continue;
        }
        scratch->size = 0;
        RETURN_IF_ERROR(
            qres_buffer_put(scratch, NULL, name.size + cell.size + 1));
        value.text = message_unquote(cell, scratch->data + name.size);
        /* Quotes make a string only in JSON. */
        if (!lines->is_json || !qres_row_is_quoted(cell)) {
            value = device_message_value(lines_trim(value.text));
        }
        series_builder_field(builder, message_unquote(name, scratch->data),
                             value);
    }
    return series_builder_finish(builder, row, fault);
}

int series_lines_put_row(struct lines *lines, const struct named_row *named) {
    struct fault fault = {0};
    struct device_message message = {.now_ns =
                                         arrival_ns(lines, named->arrival),
                                     .has_quoted_numbers = !lines->is_json};
    const struct qres_cell cells[2] = {named->names, named->values};
    bool has_time =
        lines->has_time && lines_read_time(lines, named->time, &message.now_ns);
    struct series_row row = {.time_ns = message.now_ns,
                             .has_own_time = has_time};
    int result = lines_has_key(lines)
                     ? device_message_from_csv(prepare_parser(lines), &message,
                                               cells, &row, &fault)
                     : build_untagged(lines, named, &row, &fault);

    if (result == QRES_OK) {
        result = deliver(lines, &row, &fault);
    }
    return finish(lines, result, &fault, named->text, named->arrival);
}

static struct series_value read_table_cell(const void *context, size_t index,
                                           struct qres_cell text) {
    const struct lines *lines = context;

    return index != 0 ? table_numbers_value(
                            lines, lines->order.positions.items[index], text)
                      : device_message_value(text);
}

/* A first cell that is not a valid timestamp remains a field. */
int series_lines_put_table_row(struct lines *lines, struct qres_cell row,
                               struct qres_cell line, const char *time) {
    const struct column_order *order = &lines->order;
    bool has_cell = order->has_time && !order->lacks_time;
    struct table_row table = {.read = read_table_cell, .context = lines};
    struct device_message message = {.now_ns = arrival_ns(lines, time),
                                     .has_quoted_numbers = true,
                                     .table = &table};
    struct qres_cell cells[2] = {[1] = row};
    struct fault fault = {0};
    struct qres_cell first;
    struct series_row series;
    int result;

    (void)qres_row_next_cell(&row, ',', &first);
    table.has_own_time =
        has_cell && lines_read_time(lines, first, &message.now_ns);
    RETURN_IF_ERROR(column_order_name_fields(lines));
    table.omits_first =
        !has_cell || (table.has_own_time && !order->stores_time);
    cells[0] = qres_buffer_view(&order->fields);
    result = device_message_from_csv(prepare_parser(lines), &message, cells,
                                     &series, &fault);
    if (result == QRES_OK) {
        result = deliver(lines, &series, &fault);
    }
    return finish(lines, result, &fault, line, time);
}

/* ---- JSON ---------------------------------------------------------------- */

static bool begins_json(struct qres_cell text, bool allows_array) {
    struct json_scanner scanner = {.input = text};
    enum json_token_kind kind = json_token_next(&scanner).kind;

    if (kind == JSON_TOKEN_ARRAY) {
        kind = json_token_next(&scanner).kind;
        return kind == JSON_TOKEN_OBJECT ||
               (allows_array && text.text[text.size - 1] == ']');
    }
    if (kind != JSON_TOKEN_OBJECT) {
        return false;
    }
    kind = json_token_next(&scanner).kind;
    return kind == JSON_TOKEN_STRING || kind == JSON_TOKEN_END;
}

/* One word, or several with a slash; neither a row's first cells nor prose. */
static bool is_topic(struct qres_cell topic) {
    const uint8_t *slash = memchr(topic.text, '/', topic.size);
    const uint8_t *space = memchr(topic.text, ' ', topic.size);

    for (size_t i = 0; i < topic.size; i++) {
        if (topic.text[i] < ' ' || strchr(",;\"|", topic.text[i]) != NULL) {
            return false;
        }
    }
    return topic.size == 0 ||
           (topic.text[0] != '#' && (space == NULL || slash != NULL));
}

bool series_lines_split_topic(struct qres_cell line, struct topic_line *parts) {
    char format[QRES_MOMENT_FORMAT_SIZE];
    struct qres_cell rest = line;
    size_t at = 1;

    while (at < line.size && ((line.text[at] != '{' && line.text[at] != '[') ||
                              line.text[at - 1] != ' ')) {
        at++;
    }
    if (at >= line.size || line.text[0] == '{' || line.text[0] == '[') {
        return false;
    }
    parts->payload = (struct qres_cell){line.text + at, line.size - at};
    parts->topic = rest = lines_trim((struct qres_cell){line.text, at});
    if (rest.size == 0) {
        return false;
    }
    (void)qres_row_next_cell(&rest, QRES_BLANKS, &parts->time);
    if (row_time_parse(parts->time, format)) {
        parts->topic = rest.text != NULL ? rest : qres_cell_of("");
    } else {
        parts->time.size = 0;
    }
    return is_topic(parts->topic) &&
           begins_json(parts->payload,
                       memchr(parts->topic.text, '/', parts->topic.size) !=
                               NULL &&
                           qres_line_numbers(
                               (struct qres_cell){parts->payload.text + 1,
                                                  parts->payload.size - 1},
                               ',') != 0);
}

static int take_message(struct lines *lines, const struct topic_line *parts,
                        int64_t now_ns, struct fault *fault) {
    struct series_builder *builder = &lines->protocol.builder;
    struct device_message message = {.payload = parts->payload,
                                     .now_ns = now_ns,
                                     .ahead = line_input_ahead(lines)};
    struct stream_dialect *dialect = lines->options->dialect;
    uint8_t order;

    if (parts->time.size != 0 && !lines_use_arrival(lines)) {
        if (!stream_dialect_order(dialect, parts->time, lines->clock.now_s,
                                  &order)) {
            return stream_dialect_refuse_date(dialect, parts->time, fault);
        }
        (void)lines_read_time(lines, parts->time, &message.now_ns);
    }
    series_builder_reset(builder);
    series_builder_tag(builder, qres_cell_of("topic"), parts->topic);
    RETURN_IF_ERROR(series_builder_join(builder, &message.key, fault));
    return device_message_parse(prepare_parser(lines), &message, deliver, lines,
                                fault);
}

/* ---- one line ------------------------------------------------------------ */

enum series_format { FORMAT_NONE, FORMAT_INFLUX, FORMAT_STATSD, FORMAT_JSON };

/* Line protocol would accept "t=1 h=2", as the measurement "t=1". */
static bool begins_with_pair(struct qres_cell line) {
    size_t at = 0;

    while (at < line.size && strchr("=, ", line.text[at]) == NULL) {
        at++;
    }
    return at < line.size && line.text[at] == '=';
}

static enum series_format detect_format(const struct lines *lines,
                                        struct qres_cell line,
                                        struct topic_line *parts) {
    if (begins_json(line, false)) {
        *parts = (struct topic_line){.payload = line};
        return lines_has_key(lines) || line.text[0] == '[' ? FORMAT_JSON
                                                           : FORMAT_NONE;
    }
    if (!lines->sends_line_protocol && delimited_claims(lines, line)) {
        return FORMAT_NONE;
    }
    if (line_protocol_detect(line)) {
        return FORMAT_INFLUX;
    }
    if (statsd_detect(line)) {
        return FORMAT_STATSD;
    }
    if (series_lines_split_topic(line, parts)) {
        return FORMAT_JSON;
    }
    return lines->sends_line_protocol && line.text[0] != '#' &&
                   !begins_with_pair(line)
               ? FORMAT_INFLUX
               : FORMAT_NONE;
}

static int take_line_protocol(struct lines *lines, struct qres_cell line,
                              int64_t now_ns, struct fault *fault) {
    struct qres_cell measurement;
    struct series_row row;

    lines->sends_line_protocol = true;
    lines->protocol.known_max = LINE_PROTOCOL_KNOWN_MAX;
    lines->protocol.now_ns = now_ns;
    lines->protocol.uses_arrival = lines_use_arrival(lines);
    RETURN_IF_ERROR(
        line_protocol_parse(&lines->protocol, line, &measurement, &row, fault));
    return lines->put_series(lines->context, measurement, &row, fault);
}

/* The text ahead may lack the start of the line. */
static int choose_time_field(struct lines *lines, struct qres_cell line,
                             const char *time) {
    struct qres_cell ahead;

    if (!lines->options->dialect->seeks_time_field ||
        !begins_json(line, false)) {
        return QRES_OK;
    }
    ahead = line_input_ahead(lines);
    return message_sample_choose(
        prepare_parser(lines),
        ahead.size > line.size && device_message_has_objects(ahead) ? ahead
                                                                    : line,
        arrival_ns(lines, time));
}

int series_lines_take(struct lines *lines, struct qres_cell line,
                      const char *time, bool *is_taken) {
    struct fault fault = {0};
    struct topic_line parts;
    enum series_format format = lines->put_series == NULL
                                    ? FORMAT_NONE
                                    : detect_format(lines, line, &parts);
    int result;

    RETURN_IF_ERROR(choose_time_field(lines, line, time));
    *is_taken = format != FORMAT_NONE;
    if (!*is_taken) {
        return QRES_OK;
    }
    /* A replay starts at the first waiting line, and would repeat this one. */
    RETURN_IF_ERROR(lines->come_again ? lines_end_row(lines) : QRES_OK);
    RETURN_IF_ERROR(header_lines_finish(lines, time));
    if (format == FORMAT_INFLUX) {
        result =
            take_line_protocol(lines, line, arrival_ns(lines, time), &fault);
    } else if (format == FORMAT_STATSD) {
        result = statsd_parse(&lines->protocol.builder, line,
                              arrival_ns(lines, time), deliver, lines, &fault);
    } else {
        result = take_message(lines, &parts, arrival_ns(lines, time), &fault);
    }
    return finish(lines, result, &fault, line, time);
}
