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
#include <sys/time.h>
#include <unistd.h>

#include "archive_query.h"
#include "forecast_report.h"
#include "heap.h"
#include "influxql.h"
#include "wall_clock.h"

#define PIECE_SIZE 65536

/* The client gets either rows or one refusal. */
struct answer {
    bool is_begun;
    bool is_refused;
};

static int send_rows(void *context, const void *bytes, size_t size) {
    struct answer *answer = context;

    if (!answer->is_begun) {
        (void)putchar('y');
        answer->is_begun = true;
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
    struct answer *answer = context;

    if (!answer->is_begun && !answer->is_refused) {
        refuse("damaged", error->text);
        answer->is_refused = true;
    }
    return answer->is_begun;
}

static const char *value_of(const char *word, const char *name) {
    return strncmp(word, name, strlen(name)) == 0 ? word + strlen(name) : NULL;
}

bool rows_parameter(struct query_request *request, const char *word,
                    const char *where[QUERY_WHERE_MAX]) {
    const char *value;

    if ((value = value_of(word, "from=")) != NULL) {
        request->from = value[0] != '\0' ? value : NULL;
    } else if ((value = value_of(word, "to=")) != NULL) {
        request->to = value[0] != '\0' ? value : NULL;
    } else if ((value = value_of(word, "columns=")) != NULL) {
        request->columns = value[0] != '\0' ? value : NULL;
    } else if ((value = value_of(word, "where=")) != NULL &&
               request->where_count < QUERY_WHERE_MAX) {
        where[request->where_count++] = value;
        request->where = where;
    } else if (strcmp(word, "form=csv") == 0 ||
               strcmp(word, "form=spreadsheet") == 0) {
        request->form = QRES_CSV;
        request->escapes_formulas = strcmp(word, "form=csv") != 0;
    } else if (strcmp(word, "form=jsonl") == 0) {
        request->form = QRES_JSONL;
    } else {
        return false;
    }
    return true;
}

static const char *error_code(int result, const char *parameter) {
    if (result != QRES_E_ARG) {
        return result == QRES_E_FOUND ? "stream" : "damaged";
    }
    return strcmp(parameter, "columns") == 0 ? "column"
           : strcmp(parameter, "where") == 0 ? "query"
                                             : "time";
}

int rows_print(char **words) {
    static char piece[PIECE_SIZE];
    struct answer answer = {0};
    struct query_request request = {.state = words[0],
                                    .stream = words[1],
                                    .form = QRES_CSV,
                                    .prefix = "",
                                    .write = send_rows,
                                    .on_damage = on_damage,
                                    .context = &answer};
    const char *where[QUERY_WHERE_MAX];
    struct archive_query *query = NULL;
    const char *parameter = "";
    struct query_counts counts;
    struct fault fault = {0};
    int result;

    (void)signal(SIGPIPE, SIG_DFL); /* the client may be gone */
    (void)setvbuf(stdout, piece, _IOFBF, sizeof piece);
    for (size_t i = 2; words[i] != NULL; i++) {
        (void)rows_parameter(&request, words[i], where); /* checked before */
    }
    result = archive_query_open(&query, &request, &parameter, &fault);
    if (result == QRES_OK) {
        result = archive_query_run(query, &counts, &fault);
    }
    if (result == QRES_OK) {
        result = send_rows(&answer, "", 0);
    } else if (!answer.is_begun && !answer.is_refused) {
        refuse(error_code(result, parameter), fault.reason);
    }
    archive_query_close(query);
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

static bool answer_influxql(char **words) {
    struct answer answer = {0};
    const struct influxql_request request = {
        .state = words[0],
        .text = {(const uint8_t *)words[1], strlen(words[1])},
        .database = words[2],
        .now_ns = (int64_t)wall_clock_us() * 1000,
        .epoch_ns = influxql_unit(qres_cell_of(words[3])),
        .timeout_s = (unsigned)strtoul(words[4], NULL, 10),
        .point_max = strtoul(words[5], NULL, 10),
        .is_read_only = strcmp(words[6], "read") == 0,
        .write = send_rows,
        .context = &answer};
    /* The engine cannot check the time during one regular-expression match. */
    const struct itimerval cpu_time = {.it_value.tv_sec =
                                           (time_t)request.timeout_s + 5};
    struct fault fault = {0};
    int result;

    (void)setitimer(ITIMER_PROF, &cpu_time, NULL); /* SIGPROF is fatal */
    result = influxql_run(&request, &fault);
    if (!answer.is_begun) {
        refuse(result == QRES_E_ARG     ? "invalid"
               : result == QRES_E_STATE ? "read-only"
                                        : "memory",
               fault.reason);
    }
    return putchar('\0') != EOF && fflush(stdout) == 0;
}

int influxql_print(char **words) {
    static char piece[PIECE_SIZE];
    char *next[1 + INFLUXQL_ARGUMENT_COUNT] = {NULL};
    size_t sizes[1 + INFLUXQL_ARGUMENT_COUNT] = {0};
    bool has_query = dup2(STDIN_FILENO, STDOUT_FILENO) >= 0;

    (void)signal(SIGPIPE, SIG_DFL); /* the client may be gone */
    (void)setvbuf(stdout, piece, _IOFBF, sizeof piece);
    heap_retain();
    for (; has_query && answer_influxql(words); words = next + 1) {
        for (size_t i = 0; has_query && i <= INFLUXQL_ARGUMENT_COUNT; i++) {
            has_query =
                getdelim(&next[i], &sizes[i], '\0', stdin) > 0 && !feof(stdin);
        }
    }
    for (size_t i = 0; i <= INFLUXQL_ARGUMENT_COUNT; i++) {
        free(next[i]);
    }
    return !feof(stdin);
}
