/*
 * table_limits.c: reports text that exceeds the limits of a table.
 *
 * Module: file/write.
 */
#include "fault.h"
#include "table_head.h"
#include "text_csv.h"

#include <inttypes.h>
#include <string.h>

#define LONG_LINE_CELLS 64 /* prose has fewer commas */
#define LONG_FIRST_LINE "the first line exceeds the limit of 64 KiB"

/* Cells of the widest line, as far as it can be seen. */
static size_t count_cells(const uint8_t *text, size_t size) {
    static const char separators[] = {',', ';', '\t', '|'};
    size_t widest = 1;

    for (size_t i = 0; i < sizeof separators; i++) {
        size_t cells = 1;

        if (memchr(text, separators[i], size) == NULL) {
            continue;
        }
        for (size_t at = 0; at < size; at++) {
            cells = text[at] == '\n' ? 1 : cells;
            cells += text[at] == (uint8_t)separators[i];
            widest = cells > widest ? cells : widest;
        }
    }
    return widest;
}

/* Unlike prose, a table has as many words in one line as in the next. */
static bool has_too_many_words(const uint8_t *text, size_t size) {
    size_t before = 0;
    size_t words = 0;

    for (size_t at = 0; at < size; at++) {
        words += text[at] > ' ' && (at == 0 || text[at - 1] <= ' ');
        if (text[at] != '\n') {
            continue;
        }
        if (words > QRES_TABLE_COLUMNS_MAX && words == before) {
            return true;
        }
        before = words;
        words = 0;
    }
    return false;
}

static bool is_one_column(const struct table_head *head,
                          const struct pack_job *job) {
    /* If JSON was refused, qres_json_loss has the reason. */
    return job->kind == SOURCE_CSV && job->before != NULL &&
           head->dialect.columns == 1 && head->dialect.separator == 0 &&
           !head->json.survey.is_refused;
}

static bool has_long_first_line(const struct pack_job *job) {
    return job->before_size >= PACK_DETECT_SIZE &&
           memchr(job->before, '\n', PACK_DETECT_SIZE) == NULL;
}

const char *table_limits_exceeded(const struct table_head *head,
                                  const struct pack_job *job) {
    size_t cells;

    if (!is_one_column(head, job)) {
        return NULL;
    }
    cells = count_cells(job->before, job->before_size);
    if (cells > QRES_TABLE_COLUMNS_MAX ||
        has_too_many_words(job->before, job->before_size)) {
        return "the table exceeds the limit of 4,095 columns";
    }
    return cells >= LONG_LINE_CELLS && has_long_first_line(job)
               ? LONG_FIRST_LINE
               : NULL;
}

int table_limits_check(const struct table_head *head,
                       const struct pack_job *job, struct fault *fault) {
    const char *reason = table_limits_exceeded(head, job);

    /* Rewritten text, such as lines that end in CR, needs no LF. */
    if (reason == NULL && is_one_column(head, job) && job->rewrite == NULL &&
        has_long_first_line(job)) {
        reason = LONG_FIRST_LINE;
    }
    return reason == NULL
               ? QRES_OK
               : fault_set(fault, QRES_E_LIMIT,
                           "%s; split it into tables with fewer columns, and "
                           "check the line endings",
                           reason);
}

void table_limits_explain(const struct qres_table_encoder *source,
                          uint64_t rows_before, struct fault *fault) {
    uint32_t row = qres_table_encoder_long_row(source);

    if (row != 0 && fault->result == QRES_E_LIMIT) {
        *fault = (struct fault){0};
        (void)fault_set(fault, QRES_E_LIMIT, QRES_LONG_ROW_REASON,
                        rows_before + row);
    }
}
