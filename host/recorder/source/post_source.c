/*
 * post_source.c: accepts the bodies of HTTP requests as rows.
 *
 * Module: recorder/source. The server calls it and answers the request. A body
 * is parsed completely before any of its rows is stored. CSV or JSON Lines with
 * one set of columns and no `key` become table rows; all else, series rows.
 */
#include <string.h>

#include "recorder_source_private.h"
#include "row_batch.h"
#include "text_csv.h"
#include "wall_clock.h"

struct request {
    struct source *source;
    struct qres_cell body;
    int64_t now_ns;
    struct stream_dialect dialect; /* a copy, until the body proves valid */
    struct message_parser parser;
    struct row_batch batch;
    struct series_trial trial;
    struct fault *fault;
};

static int collect_row(void *context, const struct series_row *row,
                       struct fault *fault) {
    struct request *request = context;

    RETURN_IF_ERROR(series_trial_put(&request->trial, row, fault));
    return row_batch_put(&request->batch, row, fault);
}

static int store_row(void *context, const struct series_row *row,
                     struct fault *fault) {
    return source_put_row(context, *row, fault);
}

/* ---- JSON and line protocol --------------------------------------------- */

static int collect_json(struct request *request) {
    const struct device_message message = {.payload = request->body,
                                           .now_ns = request->now_ns,
                                           .ahead = request->body};

    if (!device_message_has_objects(request->body)) {
        return fault_set(request->fault, QRES_E_DATA,
                         "the body contains no rows; send a JSON object or an "
                         "array of objects");
    }
    RETURN_IF_ERROR(fault_code(
        request->fault, message_sample_choose(&request->parser, request->body,
                                              request->now_ns)));
    return device_message_parse(&request->parser, &message, collect_row,
                                request, request->fault);
}

static bool is_line_protocol(struct qres_cell body) {
    struct qres_cell line = line_protocol_next(&body);

    return line.size != 0 && line_protocol_detect(line);
}

static int collect_line_protocol(struct request *request) {
    struct line_protocol parser = {.now_ns = request->now_ns,
                                   .tags_measurement = true,
                                   .uses_arrival =
                                       request->source->options.uses_arrival};
    struct qres_cell rest = request->body;
    struct qres_cell line = line_protocol_next(&rest);
    int result = QRES_OK;

    if (line.size == 0) {
        return fault_set(request->fault, QRES_E_DATA,
                         "the body contains no rows; send line protocol");
    }
    for (; line.size != 0 && result == QRES_OK;
         line = line_protocol_next(&rest)) {
        struct qres_cell measurement;
        struct series_row row;

        result = line_protocol_parse(&parser, line, &measurement, &row,
                                     request->fault);
        if (result == QRES_OK) {
            result = collect_row(request, &row, request->fault);
        }
    }
    line_protocol_free(&parser);
    return result;
}

/* ---- tables ------------------------------------------------------------- */

#define SHOWN_LINE_MAX 60 /* bytes */
#define UNPARSED_LINE                                                          \
    "a line cannot be parsed as a row; expected CSV with a header row, or "    \
    "JSON Lines"

struct table_reading {
    struct request *request;
    struct lines lines;
    struct fault *fault;
    bool is_collecting;        /* otherwise the rows are only checked */
    struct qres_buffer header; /* of the first row */
    bool has_other_header;
    bool has_preamble;
    uint64_t row_count;
};

static int on_table_series(void *context, struct qres_cell measurement,
                           const struct series_row *row, struct fault *fault) {
    struct table_reading *reading = context;

    (void)measurement;
    reading->row_count++;
    if (collect_row(reading->request, row, fault) != QRES_OK) {
        *reading->fault = *fault;
    }
    return fault->result;
}

static void on_table_refusal(void *context, const char *reason) {
    struct table_reading *reading = context;

    if (reading->fault->result == QRES_OK) {
        (void)fault_set(reading->fault, QRES_E_DATA, "%s", reason);
    }
}

/* Excel begins a file with a line such as sep=; */
static bool names_delimiter(struct qres_cell line) {
    line = qres_line_unmarked(qres_cell_bare(line));
    return line.size == strlen("sep=;") && memcmp(line.text, "sep=", 4) == 0;
}

static int on_table_row(void *context, bool is_text, struct qres_cell header,
                        struct qres_cell cells) {
    struct table_reading *reading = context;
    struct qres_buffer *first = &reading->header;

    RETURN_IF_ERROR(reading->fault->result);
    if (is_text) {
        struct qres_cell arrival;

        (void)qres_row_next_cell(&cells, ',', &arrival);
        if (lines_is_footer(&reading->lines, cells) || names_delimiter(cells)) {
            return QRES_OK;
        }
        reading->has_preamble |= !reading->lines.is_below_names;
        return reading->lines.is_below_names || reading->row_count == 0
                   ? QRES_OK
                   : fault_set(reading->fault, QRES_E_DATA,
                               UNPARSED_LINE ", but found %.*s",
                               (int)(cells.size < SHOWN_LINE_MAX
                                         ? cells.size
                                         : SHOWN_LINE_MAX),
                               (const char *)cells.text);
    }
    if (reading->row_count++ == 0 &&
        qres_buffer_put(first, header.text, header.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    reading->has_other_header |=
        !qres_cell_same(qres_buffer_view(first), header);
    return QRES_OK;
}

/* NULL, or what is wrong with a body whose lines all became rows. */
static const char *check_table(const struct table_reading *reading) {
    const struct lines *lines = &reading->lines;

    if (reading->has_preamble && !lines->preamble.is_found) {
        return UNPARSED_LINE;
    }
    if (reading->row_count == 0) {
        return "the body contains no rows; send CSV with a header row and at "
               "least one data row, or JSON Lines";
    }
    if (lines->has_pairs) {
        return NULL;
    }
    if (lines->named.size == 0) {
        return "no header row; the first line must name the columns";
    }
    if (lines->separator != ',' &&
        memchr(lines->named.data, ',', lines->named.size) != NULL) {
        return "the rows must have as many cells as the header row";
    }
    return NULL;
}

static struct qres_cell on_table_recall(void *context) {
    const struct table_reading *reading = context;

    return source_stored_names(reading->request->source);
}

static void on_table_notice(void *context, const char *message) {
    const struct table_reading *reading = context;

    news("%s: %s", reading->request->source->stream.config.name, message);
}

static void prepare_lines(struct table_reading *reading) {
    struct request *request = reading->request;

    request->dialect = request->source->time.dialect;
    reading->lines = (struct lines){
        .put = on_table_row,
        .context = reading,
        .options = &request->parser.options,
        .put_series = reading->is_collecting ? on_table_series : NULL,
        .reject = on_table_refusal,
        .clock = request->source->lines.clock,
        .preamble = {.is_open = true},
        .makes_series = true,
        .recall = on_table_recall,
        .notify = on_table_notice,
        .notified = request->source->lines.notified};
    reading->lines.clock.now_s = series_seconds(request->now_ns);
}

/* Uses a parser of its own, so that an invalid body leaves no trace. */
static int read_table(struct table_reading *reading) {
    struct qres_cell body = reading->request->body;
    struct lines *lasting = &reading->request->source->lines;
    const char *problem;
    char now[40];
    int result;

    wall_clock_text(now);
    prepare_lines(reading);
    result =
        lines_take(&reading->lines, (const char *)body.text, body.size, now);
    if (result == QRES_OK) {
        result = lines_settle(&reading->lines, true, now);
    }
    problem = result == QRES_OK ? check_table(reading) : NULL;
    lasting->notified = reading->lines.notified;
    lines_free(&reading->lines);
    qres_buffer_free(&reading->header);
    return problem != NULL
               ? fault_set(reading->fault, QRES_E_DATA, "%s", problem)
               : fault_code(reading->fault, result);
}

/* The number of rows if the body can be stored as one table; otherwise 0. */
static uint64_t count_table_rows(struct request *request) {
    struct fault ignored = {0};
    struct table_reading reading = {.request = request, .fault = &ignored};

    return request->source->options.key == NULL &&
                   !is_line_protocol(request->body) &&
                   read_table(&reading) == QRES_OK && !reading.has_other_header
               ? reading.row_count
               : 0;
}

/* ---- requests ----------------------------------------------------------- */

/*
 * The source's parser turns a table into series if its columns keep changing.
 */
static int put_table(struct source *source, struct qres_cell body,
                     struct fault *fault) {
    uint64_t rejected = source->stream.stats.rejected;

    source_force_message(source, body);
    rejected = source->stream.stats.rejected - rejected;
    return rejected == 0
               ? QRES_OK
               : fault_set(fault, QRES_E_LIMIT,
                           "%llu rows exceeded a limit such as max-series, and "
                           "the others were stored; see the recorder's log",
                           (unsigned long long)rejected);
}

static int put_series(struct request *request, enum post_format format) {
    struct table_reading reading = {
        .request = request, .fault = request->fault, .is_collecting = true};

    request->dialect = request->source->time.dialect;
    request->dialect.is_surveyed = false;
    if (format == POST_JSON ||
        (format == POST_TABLE && device_message_has_objects(request->body))) {
        RETURN_IF_ERROR(collect_json(request));
    } else if (format == POST_LINE_PROTOCOL ||
               is_line_protocol(request->body)) {
        RETURN_IF_ERROR(collect_line_protocol(request));
    } else {
        RETURN_IF_ERROR(read_table(&reading));
    }
    request->source->time.dialect = request->dialect;
    stream_note_input(&request->source->stream);
    return row_batch_visit(&request->batch, store_row, request->source,
                           request->fault);
}

/*
 * A network server suspends a webhook that keeps failing, so only a body
 * without any valid message is an error.
 */
static int put_uplinks(struct source *source, struct qres_cell body,
                       uint64_t *frame_count, struct fault *fault) {
    const struct uplink_tally *tally = uplink_input_tally(source->uplinks);
    const struct uplink_tally before = *tally;

    if (body.size != 0) {
        source_force_message(source, body);
    }
    *frame_count = tally->frames - before.frames;
    if (tally->lost != before.lost) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    if (*frame_count != 0 || tally->ignored != before.ignored) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA, "%s",
                     tally->rejected != before.rejected
                         ? tally->rejection.reason
                         : "the body is empty; send an event of the network "
                           "server, or lines of the form DEVICE HEX");
}

static int post_body(struct source *source, enum post_format format,
                     struct qres_cell body, uint64_t *row_count,
                     struct fault *fault) {
    struct request request = {.source = source,
                              .body = body,
                              .now_ns = wall_clock_ns() / 1000000 * 1000000,
                              .parser = {.options = source->options},
                              .fault = fault};
    int result;

    series_trial_begin(&request.trial, &source->stream);
    request.parser.options.dialect = &request.dialect;
    if (source->is_over || stream_is_full(&source->stream)) {
        return fault_set(fault, QRES_E_SPACE,
                         source->is_over
                             ? "the recorder is stopping; retry later"
                             : "too many rows are waiting for the disk; retry "
                               "later");
    }
    if (body.size >= 3 && memcmp(body.text, "\xef\xbb\xbf", 3) == 0) {
        request.body = (struct qres_cell){body.text + 3, body.size - 3};
    }
    if (source->uplinks != NULL) {
        return put_uplinks(source, request.body, row_count, fault);
    }
    *row_count = format == POST_TABLE ? count_table_rows(&request) : 0;
    if (*row_count != 0) {
        return put_table(source, body, fault);
    }
    result = put_series(&request, format);
    *row_count = request.batch.block.row_count;
    if (result != QRES_OK) {
        stream_reject(&source->stream, fault->reason);
    }
    message_parser_free(&request.parser);
    row_batch_free(&request.batch);
    series_index_free(&request.trial.added);
    return result;
}

const struct source_type post_source = {.key = "post", .post = post_body};
