/*
 * model_client.h: requests to a recorder's /api/v1/model.
 *
 * Program: qres. The functions print their own errors.
 */
#ifndef QRES_APP_MODEL_CLIENT_H
#define QRES_APP_MODEL_CLIENT_H

#include <stdio.h>

#include "options.h"
#include "protocol_http.h"

#define MODEL_TOKEN_MAX 256

struct model_client {
    const struct options *options;
    const char *url;
    struct http_call call;
    struct http_response response; /* to the last request */
    double timeout_s;              /* INFINITY: not given */
    double error;                  /* of the submitted model; NAN: not given */
    double loss;                   /* the same */
    int64_t applied_steps;         /* of the model to export; 0: not given */
    bool accepts_no_model; /* status 404 for a missing model is a success */
    bool is_exact;         /* submissions are binary */
    struct qres_cell
        values; /* of a binary response, whose `body` is its JSON */
    struct qres_cell models; /* to submit under an exact policy */
    char token[MODEL_TOKEN_MAX + 1];
    char target[96];
    char parent[65]; /* digest to send with a submission; or empty */
};

/* Parses the options. Close the client even after an error. */
enum exit_code model_client_open(struct model_client *client,
                                 const struct options *options);
void model_client_close(struct model_client *client);

/* Requests /api/v1/model followed by `suffix`. */
enum exit_code model_client_get(struct model_client *client,
                                const char *suffix);

bool model_client_wants_past(const struct model_client *client);

/* Requests the model that the options select, or the newest one. */
enum exit_code model_client_get_chosen(struct model_client *client);

/*
 * Submits weights and waits for the global model. With `initial`, the digest of
 * the initial weights in hexadecimal, the values are a projected change.
 * An abstention has no values, and neither has a submission of `models`.
 * If the change has expired or may have counted, it gets the newest model.
 */
enum exit_code model_client_submit(struct model_client *client,
                                   const double *values, size_t count,
                                   const char *initial);

/* Prints the status line for the model in the response, or all of its JSON. */
void model_client_describe(const struct model_client *client);

/* Prints the "metrics" of a JSON object, each after `before`. */
void model_client_print_metrics(const char *object, const char *before,
                                FILE *out);

/* Reports a response that no recorder sends. */
enum exit_code model_client_unexpected(const struct model_client *client,
                                       unsigned status);

/* Sleeps for the interval between repeated requests. */
void model_client_pause(void);

#endif
