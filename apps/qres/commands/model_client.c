/*
 * model_client.c: requests to a recorder's /api/v1/model.
 *
 * Program: qres.
 */
#include "model_client.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base_collections.h"
#include "base_json.h"
#include "secret_file.h"
#include "swarm_model.h"
#include "wall_clock.h"

#define URL_DEFAULT   "http://localhost:7380"
#define TIMEOUT_MAX_S 1e8
#define RESPONSE_S    30.0 /* allowed for a response that is due */
#define RESTART_S     60.0 /* allowed for a restart without --timeout */
#define RETRY_NS      250000000

/* These resolve 30 fraction bits, and 2^20 values fit the default max-body. */
#define UNIT_DECIMALS 10

static enum exit_code read_token(struct model_client *client,
                                 const char *path) {
    struct fault fault = {0};
    size_t size = 0;
    int result = secret_file_read(path, (uint8_t *)client->token,
                                  MODEL_TOKEN_MAX, &size);

    if (result == QRES_E_STATE) {
        say("%s: %s", path, SECRET_FILE_ADVICE(path));
        return EXIT_CODE_IO;
    }
    if (result != QRES_OK && result != QRES_E_DATA) {
        (void)fault_system(&fault, "cannot read");
        return fault_say(&fault, path);
    }
    if (secret_token_extract(client->token, size) == 0) {
        say("%s: invalid token: expected one line of at most %d printable "
            "ASCII characters without spaces",
            path, MODEL_TOKEN_MAX);
        return EXIT_CODE_DATA;
    }
    client->call.token = client->token;
    return EXIT_CODE_DONE;
}

static bool is_digest_prefix(const char *text) {
    size_t length = strspn(text, "0123456789abcdef");

    return length >= 1 && length <= 64 && text[length] == '\0';
}

bool model_client_wants_past(const struct model_client *client) {
    return client->applied_steps != 0 || client->options->digest != NULL;
}

static enum exit_code read_selection(struct model_client *client) {
    const struct options *options = client->options;

    if (options->applied_steps != NULL &&
        !scalar_parse_integer(options->applied_steps, 1, UINT32_MAX,
                              &client->applied_steps)) {
        return say_usage("swarm",
                         "invalid --applied-steps value '%s': expected a "
                         "number that `qres swarm history` lists",
                         options->applied_steps);
    }
    if (options->digest != NULL && !is_digest_prefix(options->digest)) {
        return say_usage("swarm",
                         "invalid --digest value '%s': expected a digest that "
                         "`qres swarm history` lists",
                         options->digest);
    }
    if (options->digest != NULL && options->applied_steps != NULL) {
        return say_usage("swarm", "give either --applied-steps or --digest");
    }
    if (options->local &&
        (model_client_wants_past(client) || options->state != NULL)) {
        return say_usage("swarm",
                         "stored models have no local view; omit --local");
    }
    if (options->state != NULL &&
        (options->url != NULL || options->token_file != NULL)) {
        return say_usage("swarm", "--state reads files instead of contacting a "
                                  "recorder; omit --url and --token-file");
    }
    if (options->join_file != NULL && options->state == NULL) {
        return say_usage("swarm", "--join requires --state DIR");
    }
    return EXIT_CODE_DONE;
}

/* Splits NAME=VALUE. The recorder checks the characters of the name. */
static bool split_metric(const char *text, char name[QRES_METRIC_NAME_SIZE + 1],
                         double *value) {
    const char *equals = strrchr(text, '=');
    int size = equals == NULL ? 0 : (int)(equals - text);

    (void)snprintf(name, QRES_METRIC_NAME_SIZE + 1, "%.*s", size, text);
    return size >= 1 && size <= QRES_METRIC_NAME_SIZE &&
           scalar_parse_real(equals + 1, -DBL_MAX, DBL_MAX, value);
}

static enum exit_code check_metrics(const struct options *options) {
    char name[QRES_METRIC_NAME_SIZE + 1];
    double value;

    if (options->abstain &&
        (options->operand_count > 1 || options->metric_count != 0 ||
         options->loss != NULL || options->error != NULL ||
         options->examples != 0)) {
        return say_usage("swarm", "--abstain submits nothing; omit FILE, "
                                  "--loss, --error, --examples and --metric");
    }
    for (size_t i = 0; i < options->metric_count; i++) {
        if (!split_metric(options->metrics[i], name, &value)) {
            return say_usage(
                "swarm",
                "invalid --metric value '%s': expected a name of 1 "
                "to 24 characters and a finite number, as in accuracy=0.93",
                options->metrics[i]);
        }
    }
    return EXIT_CODE_DONE;
}

static const char *default_url(void) {
    const char *url = getenv("QRES_SWARM_URL");

    return url != NULL && *url != '\0' ? url : URL_DEFAULT;
}

enum exit_code model_client_open(struct model_client *client,
                                 const struct options *options) {
    enum exit_code code;

    *client = (struct model_client){
        .options = options,
        .url = options->url != NULL ? options->url : default_url(),
        .call = {.target = client->target, .wait_s = RESPONSE_S},
        .timeout_s = INFINITY,
        .error = NAN,
        .loss = NAN};
    if (!http_url_parse(&client->call.address, client->url)) {
        return say_usage(
            "swarm",
            "invalid %s value '%s': expected http://HOST:PORT, as in %s%s",
            options->url != NULL ? "--url" : "QRES_SWARM_URL", client->url,
            URL_DEFAULT,
            strncmp(client->url, "https:", 6) == 0
                ? "; for HTTPS, use curl or the Python package"
                : "");
    }
    if (options->timeout != NULL &&
        !scalar_parse_real(options->timeout, 0, TIMEOUT_MAX_S,
                           &client->timeout_s)) {
        return say_usage(
            "swarm", "invalid --timeout value '%s': expected 0 to %.0f seconds",
            options->timeout, TIMEOUT_MAX_S);
    }
    if (options->error != NULL &&
        !scalar_parse_real(options->error, 0, 1e300, &client->error)) {
        return say_usage(
            "swarm",
            "invalid --error value '%s': expected a finite number, 0 or more",
            options->error);
    }
    if (options->loss != NULL &&
        !scalar_parse_real(options->loss, -(double)FLT_MAX, (double)FLT_MAX,
                           &client->loss)) {
        return say_usage("swarm",
                         "invalid --loss value '%s': expected a number from "
                         "-3.4e38 to 3.4e38",
                         options->loss);
    }
    code = read_selection(client);
    if (code == EXIT_CODE_DONE) {
        code = check_metrics(options);
    }
    return code == EXIT_CODE_DONE && options->token_file != NULL
               ? read_token(client, options->token_file)
               : code;
}

enum exit_code model_client_unexpected(const struct model_client *client,
                                       unsigned status) {
    say("%s: unexpected response with HTTP status %u; check that this is the "
        "--http address of a qresd that supports vector swarms",
        client->url, status);
    return EXIT_CODE_IO;
}

static bool has_code(const struct http_response *response, const char *code) {
    return response->status >= 400 && response->body != NULL &&
           json_is(json_member(response->body, "code"), code);
}

static enum exit_code report(const struct model_client *client,
                             const struct http_response *response) {
    const char *message = json_member(response->body, "message");
    bool has_no_model = has_code(response, "model");
    unsigned status = response->status;

    if (status == 200 ||
        (status == 404 && has_no_model && client->accepts_no_model)) {
        return EXIT_CODE_DONE;
    }
    if (status == 401) {
        say("%s: %s token; pass the recorder's token file with --token-file",
            client->url, client->call.token != NULL ? "wrong" : "missing");
        return EXIT_CODE_IO;
    }
    if (status == 404 && strstr(client->target, "/history") != NULL) {
        say("%s: the recorder keeps no history; upgrade it", client->url);
        return EXIT_CODE_IO;
    }
    if (message == NULL ||
        (status == 404 && !has_no_model && !has_code(response, "step"))) {
        return model_client_unexpected(client, status);
    }
    (void)fprintf(stderr, "qres: %s: ", client->url);
    json_print(message, stderr);
    (void)fputc('\n', stderr);
    return status == 400                    ? EXIT_CODE_DATA
           : status == 404 || status == 504 ? EXIT_CODE_NO
                                            : EXIT_CODE_IO;
}

static void set_wait(struct model_client *client, double deadline_s) {
    /* With a timeout of 0, the recorder would keep the change for an hour. */
    double left_s =
        fmax(deadline_s - monotonic_s(), client->timeout_s > 0 ? 0.01 : 0);

    client->call.wait_s = left_s + RESPONSE_S;
    if (isfinite(left_s)) {
        (void)snprintf(client->target, sizeof client->target,
                       "/api/v1/model?timeout=%.2f", left_s);
    }
}

void model_client_pause(void) {
    const struct timespec pause = {.tv_nsec = RETRY_NS};

    (void)nanosleep(&pause, NULL);
}

/* Moves the JSON over its length, which makes room to terminate it. */
static bool split_binary_model(struct model_client *client) {
    struct http_response *response = &client->response;
    size_t at =
        (size_t)((const uint8_t *)response->body - response->bytes.data);
    uint8_t *body = response->bytes.data + at;
    size_t size = response->bytes.size - at;
    size_t length = size < 4 ? 0 : qres_load32(body);

    if (length == 0 || length > size - 4) {
        return false;
    }
    memmove(body, body + 4, length);
    body[length] = '\0';
    client->values = (struct qres_cell){body + 4 + length, size - 4 - length};
    return true;
}

/* Repeats a submission while the recorder is restarting or busy. */
static enum exit_code request(struct model_client *client, const char *suffix) {
    struct http_response *response = &client->response;
    const double deadline_s = monotonic_s() + client->timeout_s;
    double retry_until_s = deadline_s;
    bool was_reached = false;

    (void)snprintf(client->target, sizeof client->target, "/api/v1/model%s",
                   suffix);
    for (;;) {
        const double started_s = monotonic_s();
        struct fault fault = {0};
        bool is_temporary;
        int result;

        if (client->call.body != NULL) {
            set_wait(client, deadline_s);
        }
        qres_buffer_free(&response->bytes);
        memset(response, 0, sizeof *response);
        client->values = (struct qres_cell){0};
        result = http_call(&client->call, response, &fault);
        was_reached = was_reached || response->was_connected;
        is_temporary = result == QRES_OK
                           ? response->status == 429 || response->status == 503
                           : result == QRES_E_IO && was_reached;
        if (isinf(deadline_s) &&
            (isinf(retry_until_s) || monotonic_s() - started_s > RESTART_S)) {
            retry_until_s = monotonic_s() + RESTART_S;
        }
        if (is_temporary && client->call.body != NULL &&
            monotonic_s() < retry_until_s) {
            model_client_pause();
            continue;
        }
        if (result == QRES_OK && response->is_model &&
            !split_binary_model(client)) {
            return model_client_unexpected(client, response->status);
        }
        if (result == QRES_OK) {
            return report(client, response);
        }
        say("%s: %s; check that qresd is running with this --http address",
            client->url, fault.reason);
        return EXIT_CODE_IO;
    }
}

static void write_submitted_values(const double *values, size_t count,
                                   const char *key, struct json *json) {
    json_open(json, key, '[');
    for (size_t i = 0; i < count; i++) {
        if (count > QRES_LENGTH_MAX) {
            json_real(json, NULL, values[i], UNIT_DECIMALS);
        } else {
            json_exact(json, NULL, values[i]);
        }
    }
    json_close(json, ']');
}

static void write_submitted_metrics(const struct options *options,
                                    struct json *json) {
    char name[QRES_METRIC_NAME_SIZE + 1];
    double value = 0;

    json_open(json, "metrics", '{');
    for (size_t i = 0; i < options->metric_count; i++) {
        (void)split_metric(options->metrics[i], name, &value);
        json_exact(json, name, value);
    }
    json_close(json, '}');
}

/* Frees the JSON, and returns the binary form or NULL. */
static char *append_binary(char *text, size_t *size, const double *values,
                           size_t count, struct qres_cell models) {
    uint8_t *bytes = malloc(4 + *size + 8 * count + models.size);

    if (bytes != NULL) {
        qres_store32(bytes, (uint32_t)*size);
        memcpy(bytes + 4, text, *size);
        for (size_t i = 0; i < count; i++) {
            qres_store64(bytes + 4 + *size + 8 * i,
                         swarm_binary64_bits(values[i]));
        }
        if (models.size != 0) {
            memcpy(bytes + 4 + *size + 8 * count, models.text, models.size);
        }
    }
    *size += 4 + 8 * count + models.size;
    free(text);
    return (char *)bytes;
}

/* Returns an allocated body, or NULL if memory runs out. */
static char *format_submission(struct model_client *client,
                               const double *values, size_t count,
                               const char *initial) {
    char *text = NULL;
    size_t size = 0;
    struct json json = {.to = open_memstream(&text, &size)};

    if (json.to == NULL) {
        return NULL;
    }
    json_open_compact(&json, NULL, '{');
    if (initial != NULL) {
        json_text(&json, "initial", initial);
    }
    if (client->parent[0] != '\0') {
        json_text(&json, "parent", client->parent);
    }
    if (client->options->abstain) {
        json_bool(&json, "abstain", true);
    } else if (!client->is_exact) {
        write_submitted_values(values, count,
                               initial != NULL ? "change" : "weights", &json);
    }
    if (client->options->metric_count != 0) {
        write_submitted_metrics(client->options, &json);
    }
    if (!isnan(client->error)) {
        json_exact(&json, "error", client->error);
    }
    if (!isnan(client->loss)) {
        json_exact(&json, "loss", client->loss);
    }
    if (client->options->examples != 0) {
        json_count(&json, "examples", client->options->examples);
    }
    json_close(&json, '}');
    if (fclose(json.to) != 0) {
        free(text);
        return NULL;
    }
    if (client->is_exact) {
        text = append_binary(text, &size, values, count, client->models);
        client->call.model_size = size;
    }
    return text;
}

/* With `init --masked`, scripts rely on the refusal's exit status. */
static enum exit_code continue_without_change(struct model_client *client,
                                              enum exit_code refusal) {
    if (model_client_get(client, "/policy") != EXIT_CODE_DONE ||
        (!json_is(json_member(client->response.body, "masked"), "false") &&
         json_member(client->response.body, "group") == NULL)) {
        return refusal;
    }
    say("warning: continuing from the current global model");
    return model_client_get(client, "");
}

static void print_notice(const struct http_response *response) {
    const char *notice = json_member(response->body, "notice");

    if (notice != NULL) {
        (void)fputs("qres: warning: ", stderr);
        json_print(notice, stderr);
        (void)fputc('\n', stderr);
    }
}

enum exit_code model_client_submit(struct model_client *client,
                                   const double *values, size_t count,
                                   const char *initial) {
    char *body = format_submission(client, values, count, initial);
    enum exit_code code;

    if (body == NULL) {
        say("swarm: out of memory");
        return EXIT_CODE_INTERNAL;
    }
    client->call.body = body;
    code = request(client, "");
    client->call.body = NULL;
    free(body);
    if (client->response.status == 409 &&
        json_is(json_member(client->response.body, "code"), "ended")) {
        client->accepts_no_model = initial != NULL;
        return model_client_get(client, "");
    }
    if (code == EXIT_CODE_DONE) {
        print_notice(&client->response);
    } else if (has_code(&client->response, "consumed")) {
        client->accepts_no_model = initial != NULL;
        code = continue_without_change(client, code);
    }
    return code;
}

enum exit_code model_client_get(struct model_client *client,
                                const char *suffix) {
    client->call.wait_s = RESPONSE_S;
    return request(client, suffix);
}

enum exit_code model_client_get_chosen(struct model_client *client) {
    char query[80];

    if (!model_client_wants_past(client)) {
        return model_client_get(client,
                                client->options->local ? "?view=local" : "");
    }
    if (client->options->digest != NULL) {
        (void)snprintf(query, sizeof query, "?digest=%s",
                       client->options->digest);
    } else {
        (void)snprintf(query, sizeof query, "?applied_steps=%lld",
                       (long long)client->applied_steps);
    }
    return model_client_get(client, query);
}

void model_client_print_metrics(const char *object, const char *before,
                                FILE *out) {
    const char *metrics = json_member(object, "metrics");
    struct json_scanner scanner = {
        .input = {(const uint8_t *)metrics, SIZE_MAX}};
    struct json_token_member member;

    while (metrics != NULL && json_token_member(&scanner, &member)) {
        (void)fputs(before, out);
        json_print((const char *)member.key.text, out);
        (void)fprintf(out, " %.4g",
                      strtod((const char *)member.value.span.text, NULL));
    }
}

static void print_training_progress(const char *model) {
    const char *loss = json_member(model, "loss");

    if (json_member(model, "applied_steps") != NULL) {
        (void)fprintf(stderr, ", applied steps %lld",
                      json_number(model, "applied_steps"));
    }
    if (loss != NULL && !json_is(loss, "null")) {
        (void)fprintf(stderr, ", loss %.4g", strtod(loss, NULL));
    }
    model_client_print_metrics(model, ", ", stderr);
}

void model_client_describe(const struct model_client *client) {
    const char *model = client->response.body;

    if (client->options->json) {
        printf("%s%s", model, model[strlen(model) - 1] == '\n' ? "" : "\n");
    } else if (json_is(json_member(model, "estimate"), "true")) {
        /* A warning, so --quiet does not suppress it. */
        (void)fprintf(stderr,
                      "unverified first estimate of the global model of step "
                      "%lld, from node %lld\n",
                      json_number(model, "step"), json_number(model, "peer"));
    } else if (!client->options->quiet) {
        (void)fprintf(stderr, "%s of step %lld from %lld members",
                      client->options->local ? "local view of the global model"
                                             : "global model",
                      json_number(model, "step"),
                      json_number(model, "members"));
        print_training_progress(model);
        (void)fputs(", digest ", stderr);
        json_print(json_member(model, "digest"), stderr);
        (void)fputc('\n', stderr);
    }
}

void model_client_close(struct model_client *client) {
    qres_buffer_free(&client->response.bytes);
}
