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

/* Runs `option` STATE STREAM and the `arguments`, which NULL ends. */
static void run_query(struct web *web, const char *option, const char *name,
                      const char *const *arguments, const char *type,
                      struct http_exchange *exchange) {
    char stream[STREAM_NAME_SIZE];
    const char *words[HTTP_WORDS_MOST + 4] = {option, web->config.status->state,
                                              stream};

    if (!stream_name_resolve(name, stream)) {
        http_refuse(exchange, 404, "stream",
                    "no such stream; GET /api/v1/streams lists them");
        return;
    }
    for (size_t i = 0; arguments[i] != NULL; i++) {
        words[3 + i] = arguments[i];
    }
    web_run_child(web, words, type, 0, exchange);
}

void web_rows(struct web *web, const struct http_request *request,
              const char *name, struct http_exchange *exchange) {
    const char *arguments[HTTP_WORDS_MOST + 1] = {NULL};
    const char *where[QUERY_WHERE_MAX];
    struct query_request query = {.form = QRES_CSV};

    for (unsigned i = 0; i < request->word_count; i++) {
        arguments[i] = request->words[i];
        if (!rows_parameter(&query, arguments[i], where)) {
            http_refuse(exchange, 400, "word",
                        "invalid query parameter: expected from=TIME, to=TIME, "
                        "columns=A,B, form=csv, form=jsonl, or at most 16 "
                        "times where=TAG=VALUE");
            return;
        }
    }
    run_query(web, ROWS_OPTION, name, arguments,
              query.form == QRES_CSV ? "text/csv" : "application/x-ndjson",
              exchange);
}

void web_forecast(struct web *web, const struct http_request *request,
                  const char *name, struct http_exchange *exchange) {
    const char *arguments[] = {"", "24", NULL};

    for (unsigned i = 0; i < request->word_count; i++) {
        const char *word = request->words[i];

        if (strncmp(word, "column=", strlen("column=")) == 0) {
            arguments[0] = word + strlen("column=");
        } else if (strncmp(word, "hours=", strlen("hours=")) == 0) {
            arguments[1] = word + strlen("hours=");
        } else {
            http_refuse(exchange, 400, "query",
                        "invalid query parameter: expected column=NAME or "
                        "hours=N");
            return;
        }
    }
    run_query(web, FORECAST_OPTION, name, arguments, "application/json",
              exchange);
}

void web_estimates(struct web *web, const struct http_request *request,
                   const char *name, struct http_exchange *exchange) {
    const char *arguments[HTTP_WORDS_MOST + 1] = {NULL};

    for (unsigned i = 0; i < request->word_count; i++) {
        arguments[i] = request->words[i];
    }
    run_query(web, ESTIMATES_OPTION, name, arguments, "application/json",
              exchange);
}
