/*
 * test_host_recorder_stream.c: new sources.
 *
 * Tests: host/recorder/stream and source. The source below is all
 * that a new one requires, apart from its table entry.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "recorder_source_private.h"
#include "recorder_stream.h"
#include "rows.h"

#define DAY_S INT64_C(1797724800) /* 2026-12-20 */

/* ---- a source of table rows --------------------------------------------- */

#define HEADER "time,temp,count,\"state, raw\"\n"
#define ROW_1                                                                  \
    "2026-12-20T23:59:59.000Z,0.30000000000000004,18446744073709551615,on\n"
#define ROW_2 "2026-12-21T00:00:00.500Z,,,\"a,\"\"b\"\"\"\n"
#define ROW_3 "2026-12-20T01:00:00.000Z,-21.5,7,\"NA\"\n"

static void poll_sample(struct source *source) {
    static const char *const lines[] = {ROW_1, ROW_2, ROW_3};
    static const int64_t seconds[] = {86399, 86400, 3600};

    for (size_t i = 0; i < 3; i++) {
        const struct stream_row row = {
            .header = {(const uint8_t *)HEADER, strlen(HEADER) - 1},
            .cells = {(const uint8_t *)lines[i], strlen(lines[i]) - 1},
            .time_s = DAY_S + seconds[i],
            .has_own_time = true};

        assert_int_equal(stream_put_row(&source->stream, STREAM_ROWS, &row), 0);
    }
    source_close(source);
}

static const struct source_type sample_source = {
    .key = "sample", .has_place = true, .poll = poll_sample};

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
    assert_int_equal(archive_text(list.paths[0], 0, &text, &fault), 0);
    assert_text(&text, expected);
    qres_buffer_free(&text);
    archive_list_free(&list);
}

/* ---- cases -------------------------------------------------------------- */

static void rows_reach_their_days_and_the_monitor(void **state) {
    struct recording *own = start_recording();
    const struct stream *stream = &own->source.stream;

    (void)state;
    assert_string_equal(own->source.place, "one");
    source_tick(&own->source);
    assert_int_equal(stream->monitor.columns[1].gauge.seen, 2);
    assert_false(source_is_done(&own->source));
    assert_int_equal(uv_run(&own->loop, UV_RUN_DEFAULT), 0);
    assert_true(source_is_done(&own->source));
    assert_int_equal(stream->stats.durable[STREAM_ROWS], 3);
    assert_day(own->state, "2026-12-20", HEADER ROW_1 ROW_3);
    assert_day(own->state, "2026-12-21", HEADER ROW_2);
    end_recording(own);
}

int main(int argc, char **argv) {
    static struct rows rows;

    if (checkpoint_run_child(argc, argv)) {
        return 0;
    }
    ROWS_TEST(&rows, rows_reach_their_days_and_the_monitor);
    return rows_run("recorder_stream", &rows);
}
