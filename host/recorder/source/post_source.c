/*
 * post_source.c: accepts the bodies of HTTP requests as rows.
 *
 * Module: recorder/source. The server calls it and answers the request.
 */
#include <string.h>

#include "source.h"
#include "source_table.h"
#include "wall_clock.h"

/* A body is tried first, so that it is taken whole or not at all. */
struct trial {
    const struct lines *lines;
    struct qres_buffer head;
    uint64_t rows;
    const char *fault;
};

static int try_row(void *context, bool is_text, struct qres_cell head,
                   struct qres_cell row) {
    struct trial *trial = context;

    (void)row;
    if (is_text && trial->lines->is_below_names) {
        return QRES_OK;
    }
    if (is_text) {
        trial->fault = "a line cannot be parsed as a row; expected CSV with a "
                       "header row, or JSON Lines";
    } else if (trial->rows == 0) {
        trial->head.size = 0;
        if (qres_buffer_put(&trial->head, head.text, head.size) != QRES_OK) {
            trial->fault = "out of memory";
        }
    } else if (trial->head.size != head.size ||
               memcmp(trial->head.data, head.text, head.size) != 0) {
        trial->fault = "the rows have different columns; send each set of "
                       "columns in its own request";
    }
    trial->rows++;
    return trial->fault != NULL;
}

/* NULL, or what is wrong. */
static const char *try_rows(const char *body, size_t size, uint64_t *rows) {
    static const char now[] = "2000-01-01T00:00:00.000Z"; /* not kept */
    struct trial trial = {0};
    struct lines lines = {
        .put = try_row, .context = &trial, .clock = {.now_s = wall_clock_s()}};
    int result;

    trial.lines = &lines;
    result = lines_take(&lines, body, size, now);
    if (result == QRES_OK) {
        result = lines_settle(&lines, true, now);
    }
    if (trial.fault == NULL && result != QRES_OK) {
        trial.fault = "out of memory";
    } else if (trial.fault == NULL && trial.rows == 0) {
        trial.fault = "the body contains no rows; send CSV with a header row "
                      "and at least one data row, or JSON Lines";
    } else if (trial.fault == NULL && lines.named.size == 0 &&
               !lines.has_pairs) {
        trial.fault = "no header row; the first line must name the columns";
    } else if (trial.fault == NULL && lines.separator != ',' &&
               !lines.has_pairs &&
               memchr(lines.named.data, ',', lines.named.size) != NULL) {
        trial.fault = "the rows must have as many cells as the header row";
    }
    *rows = trial.rows;
    lines_free(&lines);
    qres_buffer_free(&trial.head);
    return trial.fault;
}

static int post_body(struct source *source, const char *body, size_t size,
                     uint64_t *row_count, struct fault *fault) {
    const char *reason = try_rows(body, size, row_count);

    if (reason != NULL) {
        return fault_set(fault, QRES_E_DATA, "%s", reason);
    }
    return source_put_message(source, body, size)
               ? QRES_OK
               : fault_set(
                     fault, QRES_E_SPACE,
                     "too many rows are waiting for the disk; retry later");
}

const struct source_type post_source = {.key = "post", .post = post_body};
