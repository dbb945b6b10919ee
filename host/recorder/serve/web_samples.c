/*
 * web_samples.c: rows, forecasts and estimates, from a child process.
 *
 * Program: qresd.
 */
#include <string.h>

#include "estimates_child.h"
#include "query_child.h"
#include "stream_name.h"
#include "web_parts.h"

/* Runs the first of the child's words, STATE, STREAM, and then the others. */
static void run_query(const struct web_call *call, struct web_child child) {
    char stream[STREAM_NAME_SIZE];
    const char *words[HTTP_WORDS_MOST + 4] = {
        child.words[0], call->web->config.status->state, stream};

    if (!stream_name_resolve(call->name, stream)) {
        http_refuse(call->exchange, 404, "stream",
                    "no such stream; GET /api/v1/streams lists them");
        return;
    }
    for (size_t i = 1; child.words[i] != NULL; i++) {
        words[2 + i] = child.words[i];
    }
    child.words = words;
    web_run_child(call->web, call->request, &child, call->exchange);
}

void web_rows(const struct web_call *call) {
    const char *arguments[HTTP_WORDS_MOST + 2] = {ROWS_OPTION};
    const char *where[QUERY_WHERE_MAX];
    struct query_request query = {.form = QRES_CSV};

    for (unsigned i = 0; i < call->request->word_count; i++) {
        arguments[1 + i] = call->request->words[i];
        if (!rows_parameter(&query, call->request->words[i], where)) {
            http_refuse(call->exchange, 400, "word",
                        "invalid query parameter: expected from=TIME, to=TIME, "
                        "columns=A,B, form=csv, form=spreadsheet, form=jsonl, "
                        "or at most 16 times where=TAG=VALUE");
            return;
        }
    }
    run_query(call, (struct web_child){.words = arguments,
                                       .type = query.form == QRES_CSV
                                                   ? "text/csv"
                                                   : "application/x-ndjson"});
}

void web_forecast(const struct web_call *call) {
    const char *arguments[] = {FORECAST_OPTION, "", "24", NULL};

    for (unsigned i = 0; i < call->request->word_count; i++) {
        const char *word = call->request->words[i];

        if (strncmp(word, "column=", strlen("column=")) == 0) {
            arguments[1] = word + strlen("column=");
        } else if (strncmp(word, "hours=", strlen("hours=")) == 0) {
            arguments[2] = word + strlen("hours=");
        } else {
            http_refuse(call->exchange, 400, "query",
                        "invalid query parameter: expected column=NAME or "
                        "hours=N");
            return;
        }
    }
    run_query(call, (struct web_child){.words = arguments, .type = HTTP_JSON});
}

void web_estimates(const struct web_call *call) {
    const char *arguments[HTTP_WORDS_MOST + 2] = {ESTIMATES_OPTION};

    for (unsigned i = 0; i < call->request->word_count; i++) {
        arguments[1 + i] = call->request->words[i];
    }
    run_query(call, (struct web_child){.words = arguments, .type = HTTP_JSON});
}
