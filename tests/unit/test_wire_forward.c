/*
 * test_wire_forward.c: the batches, messages, lines and URLs of forwarding.
 *
 * Tests: unit of forward/wire, and of the HTTP statuses in forward/sender.
 */
#include <math.h>
#include <stdio.h>

#include "replica_forward_private.h"
#include "row_batch.h"
#include "rows.h"

#define GOLDEN "tests/golden/1.3/forward/"

static const struct forward_key http_key;

/* ---- batches ------------------------------------------------------------ */

/* Related and smooth columns exercise the references between pages. */
static struct series_value draw_value(unsigned kind, double level,
                                      uint64_t *seed) {
    static const char *const words[] = {"", "on", "a\n\"b\\"};
    struct series_value value = {.type = SERIES_FLOAT};
    uint64_t random = random_u64(seed);

    if (kind < 3) {
        value.real =
            round(level * (kind + 1) * 100 + (double)(random % 3)) / 100;
    } else if (kind == 3) {
        value.real = level;
    } else if (kind == 4) {
        value.real = random % 2 == 0 ? -0.0 : HUGE_VAL;
    } else if (kind == 5) {
        value.type = SERIES_INTEGER;
        value.integer = INT64_MIN + (int64_t)(random % 3);
    } else if (kind == 6) {
        value.type = SERIES_UNSIGNED;
        value.natural = random_wide(seed);
    } else if (random % 2 == 0) {
        value.type = SERIES_BOOLEAN;
        value.natural = random >> 63;
    } else {
        value.type = SERIES_STRING;
        value.text = qres_cell_of(words[random % 3]);
    }
    return value;
}

static void draw_rows(struct forward_rows *rows, uint64_t seed) {
    static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    size_t count = 1 + (size_t)(random_u64(&seed) % 1500);
    uint64_t run = 1 + random_wide(&seed) % 500;
    uint64_t sparse = random_wide(&seed) >> 32;
    double level = 0;
    double slope = 0;

    for (size_t i = 0; i < count; i++) {
        struct series_field fields[8];
        struct series_row row = {
            .fields = fields,
            .has_own_time = i % run != 7,
            .time_ns = run % 2 == 0 ? (int64_t)i * 1000
                                    : (int64_t)(random_wide(&seed) / 2) - 99};
        char key[32];

        (void)snprintf(key, sizeof key, "id=%u", (unsigned)(i / run));
        row.key = qres_cell_of(i < run ? "" : key);
        slope += (double)(random_u64(&seed) % 201) / 997 - 0.1;
        level += slope;
        for (unsigned k = 0; k < 8; k++) {
            if (i == 0 || k == 0 ||
                (sparse >> k & random_u64(&seed) & 1) == 0) {
                fields[row.field_count++] = (struct series_field){
                    qres_cell_of(names[k]), draw_value(k, level, &seed)};
            }
        }
        assert_int_equal(forward_rows_add(rows, &row), QRES_OK);
    }
}

static void random_batches_are_restored_exactly(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 70 / THINNED; seed++) {
        struct forward_rows rows[2] = {{.fields = {0}}, {.fields = {0}}};
        struct qres_buffer records[2] = {{0}, {0}};
        struct qres_buffer bytes = {0};
        struct fault fault = {0};

        draw_rows(&rows[0], seed);
        assert_int_equal(forward_batch_encode(&rows[0], &bytes), QRES_OK);
        (void)fault_code(
            &fault, forward_batch_decode(qres_buffer_view(&bytes), &rows[1]));
        for (unsigned i = 0; i < 2; i++) {
            struct row_batch batch = {0};

            (void)forward_rows_batch(&rows[i], "s", &batch, &fault);
            assert_int_equal(row_batch_encode(&batch, &records[i]), QRES_OK);
            row_batch_free(&batch);
            forward_rows_free(&rows[i]);
        }
        if (fault.result != QRES_OK ||
            qres_cell_compare(qres_buffer_view(&records[0]),
                              qres_buffer_view(&records[1])) != 0) {
            fail_msg("seed %u: %s", (unsigned)seed, fault.reason);
        }
        qres_buffer_free(&records[0]);
        qres_buffer_free(&records[1]);
        qres_buffer_free(&bytes);
    }
}

/* ---- messages ----------------------------------------------------------- */

static struct qres_buffer read_golden(const char *path) {
    struct qres_buffer bytes = {0};
    struct fault fault = {0};

    assert_int_equal(state_file_read(path, &bytes, &fault), QRES_OK);
    assert_int_not_equal(bytes.size, 0);
    return bytes;
}

static void expect_golden(struct qres_cell bytes, const char *path) {
    struct qres_buffer golden = read_golden(path);

    assert_int_equal(bytes.size, golden.size);
    assert_memory_equal(bytes.text, golden.data, bytes.size);
    qres_buffer_free(&golden);
}

static void golden_request_has_its_rows(void **state) {
    struct qres_buffer bytes = read_golden(GOLDEN "request");
    struct forward_rows rows = {.fields = {0}};
    struct series_builder builder = {0};
    struct qres_buffer out = {0};
    struct forward_request request;
    struct fault fault = {0};
    struct series_row row;

    (void)state;
    assert_true(forward_request_read(&request, qres_buffer_view(&bytes)));
    assert_int_equal(forward_batch_decode(request.rows, &rows), QRES_OK);
    for (size_t i = 0; i < rows.set.rows.count; i++) {
        assert_false(forward_rows_tagged(&rows, i, request.site, &builder, &row,
                                         &fault));
        assert_false(forward_line_put(request.measurement, &row, &out, &fault));
    }
    expect_golden(qres_buffer_view(&out), GOLDEN "rows.lp");
    assert_int_equal(forward_request_write(&request, &http_key, &out), QRES_OK);
    expect_golden(qres_buffer_view(&out), GOLDEN "request");
    series_builder_free(&builder);
    forward_rows_free(&rows);
    qres_buffer_free(&bytes);
    qres_buffer_free(&out);
}

static void every_byte_is_authenticated(void **state) {
    struct qres_buffer request = read_golden(GOLDEN "request");
    uint8_t *mac = request.data + request.size - FORWARD_MAC_SIZE;
    struct forward_reply reply = {.position = 4};
    const struct forward_key other = {{1}};
    uint8_t bytes[FORWARD_REPLY_SIZE_MAX];
    const struct qres_cell written = {
        bytes, forward_reply_write(&reply, &http_key, mac, bytes)};

    (void)state;
    expect_golden(written, GOLDEN "reply");
    assert_true(forward_reply_read(&reply, &http_key, mac, written));
    assert_false(forward_reply_read(&reply, &other, mac, written));
    assert_false(forward_reply_read(&reply, &http_key, mac - 1, written));
    for (size_t i = 0; i < written.size; i++) {
        bytes[i] ^= 1;
        assert_false(forward_reply_read(&reply, &http_key, mac, written));
        bytes[i] ^= 1;
    }
    for (size_t i = 0; i < request.size; i++) {
        request.data[i] ^= 1;
        assert_false(forward_request_is_authentic(qres_buffer_view(&request),
                                                  &http_key));
        request.data[i] ^= 1;
    }
    assert_true(
        forward_request_is_authentic(qres_buffer_view(&request), &http_key));
    qres_buffer_free(&request);
}

/* ---- text --------------------------------------------------------------- */

static const struct line_case {
    const char *name;
    const char *measurement;
    const char *key;
    double value;
    const char *line; /* "": refused */
} line_cases[] = {
    {"line: escapes", "a b,c", "k\\==x\\, y", 1.5,
     "a\\ b\\,c,k\\==x\\,\\ y v=1.5 -1\n"},
    {"line: inner backslash", "m", "k=a\\\\b", 2, "m,k=a\\b v=2 -1\n"},
    {"line: final backslash", "m", "k=a\\\\", 1, ""},
    {"line: line feed", "m", "k=a\nb", 1, ""},
    {"line: comment", "#m", "", 1, ""},
    {"line: infinity", "m", "", HUGE_VAL, ""}};

static void check_line(void **state) {
    const struct line_case *test = *state;
    const struct series_field field = {
        qres_cell_of("v"), {.type = SERIES_FLOAT, .real = test->value}};
    const struct series_row row = {.time_ns = -1,
                                   .key = qres_cell_of(test->key),
                                   .fields = &field,
                                   .field_count = 1};
    struct qres_buffer out = {0};
    struct fault fault = {0};

    assert_int_equal(
        forward_line_put(qres_cell_of(test->measurement), &row, &out, &fault),
        test->line[0] != '\0' ? QRES_OK : QRES_E_DATA);
    assert_int_equal(qres_buffer_put(&out, "", 1), QRES_OK);
    assert_string_equal((const char *)out.data, test->line);
    qres_buffer_free(&out);
}

static const struct url_case {
    const char *name;
    const char *place; /* NULL: refused */
} url_cases[] = {
    {"http://a", "http://a/write?precision=ns"},
    {"https://[::1]/?db=x", "https://[::1]/write?db=x&precision=ns"},
    {"http://a:1/v2?org=me@x&bucket=b",
     "http://a:1/v2?org=me@x&bucket=b&precision=ns"},
    {"mqtt://a", "qres"},
    {"mqtts://a:1/x/y", "x/y"},
    {"mqtt://a/+", NULL},
    {"http://", NULL},
    {"http://a:0", NULL},
    {"http://a/b c", NULL},
    {"http://me:1/2@a", NULL},
    {"http://a?precision=s", NULL},
    {"http://a?db=x&p=y", NULL}};

static void check_url(void **state) {
    const struct url_case *test = *state;
    struct fault fault = {0};
    struct forward_url url;

    assert_int_equal(forward_url_parse(&url, test->name, &fault),
                     test->place != NULL ? QRES_OK : QRES_E_ARG);
    if (test->place != NULL) {
        assert_string_equal(url.place, test->place);
    }
}

/* From a server that also refuses an empty body. */
static const struct status_case {
    const char *name; /* the body */
    long status;
    enum forward_outcome outcome;
    unsigned rejected_count;
} status_cases[] = {
    {"{\"error\":\"partial write: conflict dropped=12\"}", 400,
     OUTCOME_REJECTED, 12},
    {"unable to parse 'm dropped=2,and=many,more=fields'", 422,
     OUTCOME_REJECTED, 0},
    {"partial write: old dropped=7 for database: a dropped=9 b", 422,
     OUTCOME_REJECTED, 7},
    {"plain HTTP request was sent to HTTPS port", 400, OUTCOME_FAILED, 0},
    {"partial write: timeout", 500, OUTCOME_FAILED, 0},
    {"gateway timeout", 504, OUTCOME_TIMEOUT, 0}};

static void check_status(void **state) {
    const struct status_case *test = *state;
    struct forward_answer answer = {.position = 0};

    forward_answer_of_http(&answer, test->status, qres_cell_of(test->name),
                           false);
    assert_int_equal(answer.outcome, test->outcome);
    assert_int_equal(answer.rejected_count, test->rejected_count);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, random_batches_are_restored_exactly);
    ROWS_TEST(&rows, golden_request_has_its_rows);
    ROWS_TEST(&rows, every_byte_is_authenticated);
    ROWS_TABLE(&rows, check_line, line_cases);
    ROWS_TABLE(&rows, check_url, url_cases);
    ROWS_TABLE(&rows, check_status, status_cases);
    return rows_run("wire_forward", &rows);
}
