/*
 * fuzz_forward.c: any bytes as each input of forwarding.
 *
 * Tests: fuzz of forward/wire, forward/progress and the HTTP responses of
 * forward/sender. A valid batch must also survive encoding, and each line that
 * is written must parse to the same key and time.
 */
#include "fuzz.h"
#include "line_protocol.h"
#include "qres/hash.h"
#include "replica_forward_private.h"
#include "row_batch.h"

static int check_line(void *context, const struct series_row *row,
                      struct fault *fault) {
    struct qres_buffer line = {0};
    struct fault refusal = {0};
    struct series_row parsed;
    struct qres_cell name;

    if (row->time_ns > 1 - INT64_MAX && row->time_ns < INT64_MAX &&
        forward_line_put(qres_cell_of("m"), row, &line, &refusal) == QRES_OK) {
        line.size--;
        FUZZ_REQUIRE(line_protocol_parse(context, qres_buffer_view(&line),
                                         &name, &parsed, fault) == QRES_OK);
        FUZZ_REQUIRE(parsed.time_ns == row->time_ns &&
                     qres_cell_compare(parsed.key, row->key) == 0);
    }
    qres_buffer_free(&line);
    return QRES_OK;
}

static void check_batch(const struct forward_request *request) {
    struct forward_rows rows = {.fields = {0}};
    struct forward_rows again = {.fields = {0}};
    struct row_batch batch = {0};
    struct line_protocol parser = {.precision_ns = 1};
    struct qres_buffer bytes = {0};
    struct fault fault = {0};

    if (forward_batch_decode(request->rows, &rows) == QRES_OK &&
        forward_rows_batch(&rows, request->site, &batch, &fault) == QRES_OK) {
        FUZZ_REQUIRE(row_batch_visit(&batch, check_line, &parser, &fault) ==
                     QRES_OK);
        FUZZ_REQUIRE(forward_batch_encode(&rows, &bytes) == QRES_OK);
        FUZZ_REQUIRE(forward_batch_decode(qres_buffer_view(&bytes), &again) ==
                     QRES_OK);
        FUZZ_REQUIRE(again.set.rows.count == rows.set.rows.count);
    }
    line_protocol_free(&parser);
    row_batch_free(&batch);
    qres_buffer_free(&bytes);
    forward_rows_free(&rows);
    forward_rows_free(&again);
}

static void check_cursor(struct qres_cell text) {
    struct forward_cursor cursor = {0};
    char stream[STREAM_NAME_SIZE];

    (void)forward_cursor_parse(&cursor, text);
    for (uint32_t i = 0; i < cursor.names.count; i++) {
        const struct queue_mark *mark = &forward_cursor_at(&cursor, i)->mark;

        FUZZ_REQUIRE(mark->position <= mark->end);
        FUZZ_REQUIRE(strlen(forward_cursor_name(&cursor, i, stream)) <
                     FORWARD_QUEUE_SIZE);
    }
    forward_cursor_free(&cursor);
}

/* As a URL, and as a line of a cursor whose checksum is correct. */
static void check_text(struct qres_cell bytes) {
    char text[2 * FORWARD_URL_MAX] = "";
    char line[sizeof text + 16];
    struct fault fault = {0};
    struct forward_url url;

    memcpy(text, bytes.text, bytes.size < sizeof text ? bytes.size : 0);
    FUZZ_REQUIRE(forward_url_parse(&url, text, &fault) != QRES_OK ||
                 url.place[0] != '\0');
    (void)snprintf(line, sizeof line, "%u%s\n",
                   (unsigned)qres_crc32c(0, text, strlen(text)), text);
    check_cursor(qres_cell_of(line));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const struct forward_key key;
    const struct qres_cell bytes =
        size != 0 ? (struct qres_cell){data, size} : qres_cell_of("");
    struct forward_answer answer = {.position = 0};
    struct forward_receipts receipts = {0};
    struct forward_request request;
    struct forward_reply reply;

    if (forward_request_read(&request, bytes) && request.epoch != 0) {
        check_batch(&request);
    }
    (void)forward_request_is_authentic(bytes, &key);
    (void)forward_reply_read(&reply, &key, request.mac, bytes);
    (void)forward_receipts_add(&receipts, bytes);
    forward_receipts_free(&receipts);
    forward_answer_of_http(&answer, 400, bytes, false);
    FUZZ_REQUIRE(strchr(answer.text, '\n') == NULL);
    check_cursor(bytes);
    check_text(bytes);
    return 0;
}
