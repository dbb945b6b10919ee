/*
 * preamble_look.c: reads past a long preamble, and reports doubts about it.
 *
 * Module: file/write. Spec: spec/table.md 2.
 */
#include "preamble_look.h"

#include <stdio.h>
#include <string.h>

#include "data_run.h"

int preamble_look(struct qres_buffer *look,
                  const struct qres_head_choice *choice, struct pack_job *job,
                  struct fault *fault) {
    size_t size = job->before_size;
    size_t got = 0;
    int result;

    if (size >= QRES_LONG_LOOK_SIZE ||
        !qres_data_run_needs_more((struct qres_cell){job->before, size},
                                  choice)) {
        return QRES_OK;
    }
    if (qres_buffer_put(look, NULL, QRES_LONG_LOOK_SIZE) != QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    memcpy(look->data, job->before, size);
    result = input_read(job->in, look->data + size, QRES_LONG_LOOK_SIZE - size,
                        &got, fault);
    job->before = look->data;
    job->before_size = size + got;
    return result;
}

int preamble_check_format(const struct qres_dialect *dialect, uint16_t format,
                          struct fault *fault) {
    if (dialect->head.size <= QRES_TABLE_HEAD_MAX || format == 0 ||
        format >= QRES_FORMAT(1, 2)) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_ARG,
                     "format %u.%u cannot store a preamble of more than 64 "
                     "KiB; use format 1.2, or shorten the preamble",
                     format >> 8, format & 255u);
}

bool preamble_describe_doubt(const struct qres_dialect *dialect,
                             const struct qres_head_choice *choice,
                             char out[PREAMBLE_DOUBT_SIZE]) {
    static const char *const causes[] = {
        [QRES_DOUBT_ROW] = "resembles the data but was read as preamble",
        [QRES_DOUBT_NAMES] = "resembles a header row but follows data rows",
        [QRES_DOUBT_SETTING] =
            "was read as the header row but may be a setting",
        [QRES_DOUBT_WIDTH] = "has fewer names than the rows have cells",
        [QRES_DOUBT_TABLE] = "resembles the header row of another table"};

    if (dialect->doubt == QRES_DOUBT_NONE || choice->header != 0 ||
        choice->skip != 0) {
        return false;
    }
    if (dialect->doubt == QRES_DOUBT_LENGTH) {
        (void)snprintf(out, PREAMBLE_DOUBT_SIZE,
                       "no data rows start within the preamble limit of %u "
                       "KiB, so the columns may be wrong; shorten the preamble",
                       QRES_TABLE_PREAMBLE_MAX / 1024);
        return true;
    }
    (void)snprintf(out, PREAMBLE_DOUBT_SIZE,
                   "line %u %s; use --header LINE, --header none or --skip "
                   "LINES to set the header row and the first data row",
                   (unsigned)dialect->doubt_line, causes[dialect->doubt]);
    return true;
}
