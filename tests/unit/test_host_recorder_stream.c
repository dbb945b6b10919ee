/*
 * test_host_recorder_stream.c: typed batches, and new sources and sinks.
 *
 * Tests: host/recorder/stream and source. The source and the sink below are all
 * that a new one requires, apart from its table entry.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coding.h"
#include "group_commit.h"
#include "rows.h"
#include "sink.h"
#include "source.h"

#define DAY_S  INT64_C(1797724800) /* 2026-12-20 */
#define SECOND INT64_C(1000000000)

/* ---- a source of typed rows, and a sink that collects them -------------- */

static const struct qres_field fields[] = {
    {.name = "time", .kind = QRES_TIME},
    {.name = "temp", .kind = QRES_F64, .unit = "K"},
    {.name = "count", .kind = QRES_U64},
    {.name = "state, raw", .kind = QRES_TEXT}};
static const int64_t times[] = {(DAY_S + 86399) * SECOND,
                                (DAY_S + 86400) * SECOND + SECOND / 2,
                                (DAY_S + 3600) * SECOND};
static const double temps[] = {0.1 + 0.2, NAN, -21.5};
static const uint64_t counts[] = {UINT64_MAX, 0, 7};
static const uint8_t has_count[] = {0x5};
static const int64_t offsets[] = {0, 2, 7, 9};
static const struct qres_cells cells[] = {{times, NULL, NULL},
                                          {temps, NULL, NULL},
                                          {counts, has_count, NULL},
                                          {"ona,\"b\"NA", NULL, offsets}};

#define HEADER "time,temp,count,\"state, raw\"\n"
#define ROW_1                                                                  \
    "2026-12-20T23:59:59.000Z,0.30000000000000004,18446744073709551615,on\n"
#define ROW_2 "2026-12-21T00:00:00.500Z,,,\"a,\"\"b\"\"\"\n"
#define ROW_3 "2026-12-20T01:00:00.000Z,-21.5,7,\"NA\"\n"

static void poll_sample(struct source *source) {
    const struct stream_batch batch = {fields, cells, 4, 3};
    struct fault fault = {0};

    assert_int_equal(
        stream_put_batch(&source->stream, STREAM_ROWS, &batch, &fault), 0);
    source_close(source);
}

static const struct source_type sample_source = {
    .key = "sample", .has_place = true, .poll = poll_sample};

static void collect_row(struct sink *sink, const struct stream_row *row) {
    assert_int_equal(
        qres_buffer_put(sink->state, row->cells.text, row->cells.size), 0);
    assert_int_equal(qres_buffer_put(sink->state, "\n", 1), 0);
}

static void release_rows(struct sink *sink) {
    qres_buffer_free(sink->state);
}

static const struct sink_type collecting_sink = {.state_size =
                                                     sizeof(struct qres_buffer),
                                                 .put = collect_row,
                                                 .release = release_rows};

/* ---- fixture ------------------------------------------------------------ */

struct recording {
    char state[256];
    uv_loop_t loop;
    struct hook hook;
    struct group_commit group;
    struct settings settings;
    struct source source;
};

static struct recording *start_recording(void) {
    static const struct source_type *const types[] = {&sample_source, NULL};
    struct recording *own = calloc(1, sizeof *own);
    const char *scratch = getenv("TMPDIR");
    char reason[REASON_SIZE];

    assert_non_null(own);
    (void)snprintf(own->state, sizeof own->state, "%s/stream-XXXXXX",
                   scratch != NULL ? scratch : "/tmp");
    assert_non_null(mkdtemp(own->state));
    assert_int_equal(uv_loop_init(&own->loop), 0);
    own->hook.loop = &own->loop;
    own->group = (struct group_commit){
        .state = own->state, .hook = &own->hook, .interval_ms = 1000};
    group_commit_open(&own->group);
    own->settings.source_types = types;
    assert_true(settings_put(&own->settings, "x", "sample", "one", reason));
    assert_int_equal(source_init(&own->source, &own->settings.streams[0],
                                 &(struct stream_config){.name = "x",
                                                         .state = own->state,
                                                         .hook = &own->hook,
                                                         .group = &own->group}),
                     0);
    assert_int_equal(sink_attach(&own->source.stream, &collecting_sink, NULL),
                     0);
    assert_int_equal(source_open(&own->source), 0);
    return own;
}

static void end_recording(struct recording *own) {
    group_commit_stop(&own->group);
    assert_int_equal(uv_run(&own->loop, UV_RUN_DEFAULT), 0);
    source_free(&own->source, false);
    group_commit_close(&own->group);
    settings_free(&own->settings);
    assert_int_equal(uv_loop_close(&own->loop), 0);
    free(own);
}

static int append_text(void *context, const void *bytes, size_t size) {
    return qres_buffer_put(context, bytes, size);
}

static void assert_text(const struct qres_buffer *text, const char *expected) {
    assert_int_equal(text->size, strlen(expected));
    assert_memory_equal(text->data, expected, text->size);
}

static void assert_day(const char *state, const char *day,
                       const char *expected) {
    struct qres_buffer text = {0};
    struct archive_list list;
    struct fault fault = {0};

    assert_int_equal(archive_list(&list, state, "x", day, day, &fault), 0);
    assert_int_equal(list.count, 1);
    assert_int_equal(archive_text(list.paths[0], 0, append_text, &text, &fault),
                     0);
    assert_text(&text, expected);
    qres_buffer_free(&text);
    archive_list_free(&list);
}

/* ---- cases -------------------------------------------------------------- */

static void typed_rows_reach_their_days_and_the_sink(void **state) {
    struct recording *own = start_recording();
    const struct stream *stream = &own->source.stream;

    (void)state;
    assert_string_equal(own->source.place, "one");
    source_tick(&own->source);
    assert_text(sink_find(stream, &collecting_sink)->state, ROW_1 ROW_2 ROW_3);
    assert_false(source_is_done(&own->source));
    assert_int_equal(uv_run(&own->loop, UV_RUN_DEFAULT), 0);
    assert_true(source_is_done(&own->source));
    assert_int_equal(stream->stats.columns, 4);
    assert_int_equal(stream->stats.durable[STREAM_ROWS], 3);
    assert_day(own->state, "2026-12-20", HEADER ROW_1 ROW_3);
    assert_day(own->state, "2026-12-21", HEADER ROW_2);
    end_recording(own);
}

static const int64_t null_last[] = {0, 0, INT64_MIN};
static const int64_t far_last[] = {0, 0, INT64_MAX};

/* Each replaces one column of the valid batch. */
static const struct invalid_batch {
    const char *name;
    size_t column;
    struct qres_field field;
    struct qres_cells cells;
    int result;
    const char *reason;
} invalid_batches[] = {{"no timestamps",
                        0,
                        {.name = "time", .kind = QRES_I64},
                        {times, NULL, NULL},
                        QRES_E_ARG,
                        "timestamp column"},
                       {"null timestamp by value",
                        0,
                        {.name = "time", .kind = QRES_TIME},
                        {null_last, NULL, NULL},
                        QRES_E_ARG,
                        "row 3: the timestamp is null"},
                       {"null timestamp by bitmap",
                        0,
                        {.name = "time", .kind = QRES_TIME},
                        {times, has_count, NULL},
                        QRES_E_ARG,
                        "row 2: the timestamp is null"},
                       {"year out of range",
                        0,
                        {.name = "time", .kind = QRES_TIME_US},
                        {far_last, NULL, NULL},
                        QRES_E_RANGE,
                        "row 3"},
                       {"repeated name",
                        1,
                        {.name = "count", .kind = QRES_F64},
                        {temps, NULL, NULL},
                        QRES_E_ARG,
                        "count"},
                       {"line feed",
                        3,
                        {.name = "state", .kind = QRES_TEXT},
                        {"on\"b\"\ncNA", NULL, offsets},
                        QRES_E_DATA,
                        "row 2: a string contains a line feed"},
                       {"NUL byte",
                        3,
                        {.name = "state", .kind = QRES_TEXT},
                        {"onabcdeN\0", NULL, offsets},
                        QRES_E_DATA,
                        "row 3"}};

static void invalid_batch_changes_nothing(void **state) {
    const struct invalid_batch *row = *state;
    struct recording *own = start_recording();
    struct stream *stream = &own->source.stream;
    struct qres_field changed_fields[4];
    struct qres_cells changed_cells[4];
    const struct stream_batch batch = {changed_fields, changed_cells, 4, 3};
    struct fault fault = {0};

    memcpy(changed_fields, fields, sizeof fields);
    memcpy(changed_cells, cells, sizeof cells);
    changed_fields[row->column] = row->field;
    changed_cells[row->column] = row->cells;
    assert_int_equal(stream_put_batch(stream, STREAM_ROWS, &batch, &fault),
                     row->result);
    assert_non_null(strstr(fault.reason, row->reason));
    assert_true(stream_is_durable(stream));
    assert_int_equal(stream->stats.read[STREAM_ROWS], 0);
    assert_text(sink_find(stream, &collecting_sink)->state, "");
    end_recording(own);
}

int main(int argc, char **argv) {
    static struct rows rows;

    if (argc == 5 && strcmp(argv[1], CODING_OPTION) == 0) {
        return code_here(argv[2], argv[3], argv[4]);
    }
    ROWS_TEST(&rows, typed_rows_reach_their_days_and_the_sink);
    ROWS_TABLE(&rows, invalid_batch_changes_nothing, invalid_batches);
    return rows_run("recorder_stream", &rows);
}
