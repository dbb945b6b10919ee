/*
 * test_lines_replay.c: a followed file gives the same rows after a restart.
 *
 * Tests: protocol/lines. The position of a followed file counts rows and text
 * lines, so a parser that resumes anywhere must produce as many of each.
 */
#include <stdio.h>
#include <string.h>

#include "lines.h"
#include "rows.h"

#define NOW "2026-01-02T03:04:05Z"

static const char *const outputs[] = {
    "a,b\n1,2\n3,4\n",
    "time;t\ns;degC\n2026-01-02 03:04:05;21,5\n2026-01-02 03:04:06;21,6\n",
    ".5,1013\n21.1,1013,40\n21.2,1013,41\n",
    "5,6,7,8\n5,6,7,9\n",
    "link is down\n",
    "retrying in 5 s\n",
    "Linux 6.1 (gate) 01/02/26 _arm_ (4 CPU)\n\n10:00:00 CPU %user\n10:00:10 "
    "all 4.1\nAverage: all 4.1\n",
    "avg-cpu: %user %idle\n 1.5 98.5\n\nDevice r/s w/s\nsda 1 2\n",
    "PING 192.0.2.1 56(84) bytes of data.\n64 bytes from a: seq=1 time=0.4 "
    "ms\n",
    "{\"t\":1}\n{\"u\":[1,2]}\n",
    "{\n  \"t\": 1,\n  \"h\": 2\n}\n",
    "{\n  \"t\": 1,\n",
    "t=1 h=2\n",
    "room/a {\"t\":1}\n",
    "room/a 1\nroom/b ON\nroom/a 2\n",
    "hits:1:2|c\n",
    "cpu,host=a v=1 1767323045\ncpu,host=a v=\n"};
#define OUTPUT_COUNT (sizeof outputs / sizeof *outputs)

struct counts {
    uint64_t rows;
    uint64_t texts;
};

static int count_row(void *context, bool is_text, struct qres_cell head,
                     struct qres_cell row) {
    struct counts *counts = context;

    (void)head;
    (void)row;
    counts->rows += !is_text;
    counts->texts += is_text;
    return QRES_OK;
}

static int count_series(void *context, struct qres_cell measurement,
                        const struct series_row *row, struct fault *fault) {
    (void)row;
    (void)fault;
    return count_row(context, false, measurement, measurement);
}

/* Reads `cut` bytes, and the rest with another parser; 0 needs only one. */
static struct counts read_file(const char *text, size_t cut, bool by_name) {
    struct counts counts = {0};
    struct stream_dialect dialect = {0};
    const struct message_options options = {.dialect = &dialect};
    const struct lines fresh = {.put = count_row,
                                .options = &options,
                                .context = &counts,
                                .put_series = count_series,
                                .clock = {.now_s = 1767323045},
                                .by_name = by_name,
                                .come_again = true};
    struct lines lines = fresh;
    struct qres_buffer saved = {0};

    if (cut != 0) {
        uint64_t waiting;

        assert_int_equal(lines_take(&lines, text, cut, NOW), QRES_OK);
        assert_int_equal(lines_save_names(&lines, &saved), QRES_OK);
        waiting = lines_waiting(&lines);
        counts.texts -= waiting > lines.begun.size ? lines.texts : 0;
        text += cut - waiting;
        lines_free(&lines);
        lines = fresh;
        assert_int_equal(
            lines_resume(&lines, (struct qres_cell){saved.data, saved.size}),
            QRES_OK);
    }
    assert_int_equal(lines_take(&lines, text, strlen(text), NOW), QRES_OK);
    assert_int_equal(lines_settle(&lines, true, NOW), QRES_OK);
    lines_free(&lines);
    qres_buffer_free(&saved);
    return counts;
}

/* Every sequence of three outputs, cut after every line. */
static void resumes_anywhere(void **state) {
    bool by_name = *state != NULL;

    for (size_t i = 0; i < OUTPUT_COUNT * OUTPUT_COUNT * OUTPUT_COUNT;
         i += THINNED) {
        char text[512];
        struct counts once;

        (void)snprintf(text, sizeof text, "%s%s%s",
                       outputs[i / OUTPUT_COUNT / OUTPUT_COUNT],
                       outputs[i / OUTPUT_COUNT % OUTPUT_COUNT],
                       outputs[i % OUTPUT_COUNT]);
        once = read_file(text, 0, by_name);
        for (const char *end = strchr(text, '\n'); end != NULL;
             end = strchr(end + 1, '\n')) {
            int cut = (int)(end + 1 - text);
            struct counts twice = read_file(text, (size_t)cut, by_name);

            if (twice.rows != once.rows || twice.texts != once.texts) {
                fail_msg("the counts differ after %.*s<restart>\n%s", cut, text,
                         end + 1);
            }
        }
    }
}

int main(void) {
    static struct rows rows;

    rows_add(&rows, "tables and series", resumes_anywhere, NULL);
    rows_add(&rows, "by name", resumes_anywhere, &rows);
    return rows_run("lines_replay", &rows);
}
