/*
 * query_child.c: the child process that runs a query for the HTTP API.
 *
 * Module: recorder/serve.
 */
#include "query_child.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive_query.h"
#include "forecast_report.h"
#include "wall_clock.h"

#define PIECE_SIZE 65536

static int print_rows(void *context, const void *bytes, size_t size) {
    bool *is_begun = context;

    if (!*is_begun) {
        (void)putchar('y');
        *is_begun = true;
    }
    return fwrite(bytes, 1, size, stdout) == size ? QRES_OK : QRES_E_IO;
}

static void refuse(const char *code, const char *reason) {
    (void)printf("n%s %s", code, reason);
}

/*
 * Before the first row the client can still get an error status. After it, the
 * other days are sent and the response ends without its last chunk.
 */
static bool on_damage(void *context, const struct qres_error *error) {
    const bool *is_begun = context;

    if (!*is_begun) {
        refuse("damaged", error->text);
    }
    return *is_begun;
}

int rows_print(char **words) {
    static char piece[PIECE_SIZE];
    bool is_begun = false;
    const struct query_request request = {
        .state = words[0],
        .stream = words[1],
        .from = words[2][0] == '\0' ? NULL : words[2],
        .to = words[3][0] == '\0' ? NULL : words[3],
        .form = strcmp(words[4], "jsonl") == 0 ? QRES_JSONL : QRES_CSV,
        .write = print_rows,
        .on_damage = on_damage,
        .context = &is_begun};
    struct archive_query query;
    struct fault fault = {0};
    int result;

    (void)signal(SIGPIPE, SIG_DFL); /* the client may be gone */
    (void)setvbuf(stdout, piece, _IOFBF, sizeof piece);
    result = archive_query_open(&query, &request, &fault);
    if (result != QRES_OK) {
        refuse(result == QRES_E_FOUND ? "stream" : "damaged", fault.reason);
    } else {
        result = archive_query_run(&query);
        if (result == QRES_E_ARG) {
            refuse("time", query.parameter_error);
        } else if (result == QRES_OK) {
            result = print_rows(&is_begun, "", 0);
        }
    }
    archive_query_close(&query);
    return fflush(stdout) != 0 || result != QRES_OK;
}

int forecast_print(char **words) {
    static struct forecast_report report;
    const struct hourly_request request = {
        .state = words[0],
        .source = words[1],
        .column = words[2][0] == '\0' ? NULL : words[2],
        .now_s = wall_clock_s()};
    unsigned long hours = strtoul(words[3], NULL, 10);
    struct fault fault = {0};
    int result;

    (void)signal(SIGPIPE, SIG_DFL); /* the client may be gone */
    if (words[3][strspn(words[3], "0123456789")] != '\0' || hours < 1 ||
        hours > FORECAST_HOURS_MAX) {
        (void)printf("nquery invalid hours value '%.20s': expected 1 to %d",
                     words[3], FORECAST_HOURS_MAX);
        return 1;
    }
    result = forecast_report_make(&report, &request, (unsigned)hours, &fault);
    if (result == QRES_OK) {
        (void)putchar('y');
        forecast_report_write(&report, &(struct json){0});
    } else if (result == QRES_E_FOUND) {
        refuse("stream", "no such stream; GET /api/v1/streams lists them");
    } else {
        refuse(result == QRES_E_ARG     ? "column"
               : result == QRES_E_STATE ? "history"
                                        : "damaged",
               fault.reason);
    }
    return fflush(stdout) != 0 || result != QRES_OK;
}
