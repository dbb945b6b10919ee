/*
 * time_sample.c: finds the timestamp columns in a few lines of a table.
 *
 * Module: file/read. Spec: spec/table.md 7.
 */
#include "time_sample.h"

#include <string.h>

#include "fault.h"
#include "table_restorer.h"
#include "text_csv.h"

static int read_sample_lines(void *context, uint8_t *out, size_t size,
                             size_t *got) {
    struct qres_cell *rest = context;

    *got = size < rest->size ? size : rest->size;
    memcpy(out, rest->text, *got);
    *rest = qres_cell_after(*rest, *got);
    return QRES_OK;
}

static int guess_in_group(struct time_columns *times,
                          const struct qres_dialect *dialect,
                          const struct qres_table_group *group,
                          const struct time_choice *choice,
                          struct fault *fault) {
    struct table_groups groups = {0};
    struct table_names names = {0};
    struct time_key given = {0};
    int result = table_names_open(&names, dialect, &(struct text_encoding){0});

    if (result == QRES_OK) {
        result = time_key_parse(&given, choice, &names.schema, dialect->columns,
                                fault);
    }
    if (result == QRES_OK) {
        table_groups_borrow(&groups, dialect, &names.schema, group);
        result = given.count != 0 || given.format[0] != '\0'
                     ? time_columns_guess(times, &groups, &given, fault)
                     : time_columns_guess_new(times, &groups, fault);
    }
    table_names_close(&names);
    return result;
}

int time_sample_guess(struct time_columns *times, struct qres_cell lines,
                      const struct time_choice *choice, struct fault *fault) {
    static const struct qres_head_choice head = {.header = 1, .separator = ','};
    struct qres_dialect dialect;
    struct qres_table_start start = {.dialect = &dialect};
    struct qres_table_encoder *encoder = NULL;
    const struct qres_table_group *group = NULL;
    int result =
        qres_dialect_detect_as(&dialect, &head, lines.text, lines.size, true);

    QRES_ASSERT(lines.size != 0);
    if (result == QRES_OK) {
        start.skip = dialect.head.size;
        result = qres_table_encoder_start(&encoder, &start, 0,
                                          read_sample_lines, &lines);
    }
    if (result == QRES_OK) {
        result = qres_table_encoder_next(encoder, &group);
    }
    if (result == QRES_OK && group != NULL) {
        result = guess_in_group(times, &dialect, group, choice, fault);
    }
    if (result != QRES_OK || group == NULL) {
        memset(times, 0, sizeof *times);
    }
    qres_table_encoder_close(encoder);
    qres_dialect_free(&dialect);
    return fault_code(fault, result);
}
