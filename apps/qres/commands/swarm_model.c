/*
 * swarm_model.c: qres swarm average and model: clients of /api/v1/model.
 *
 * Program: qres.
 */
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "model_client.h"
#include "qres/trust.h"
#include "sample_set.h"
#include "swarm_actions.h"

static int number_size(const char *text) {
    return (int)strspn(text, "+-.0123456789Ee");
}

/* Prints the recorder's own digits, which parse to the exact weights. */
static enum exit_code print_model(const struct model_client *client) {
    const char *model = client->response.body;
    const char *exact = json_member(model, "exact_coefficients");
    const char *coefficients =
        exact != NULL ? exact : json_member(model, "coefficients");
    const char *weights =
        coefficients != NULL ? coefficients : json_member(model, "weights");
    const char *first = json_next(weights, NULL);
    const char *item = first;
    /* Under an exact policy, JSON has no values. */
    bool has_arrays =
        weights == NULL && json_member(model, "applied_steps") != NULL;

    while (item != NULL && number_size(item) != 0) {
        item = json_next(weights, item);
    }
    if ((first == NULL && !has_arrays) || item != NULL ||
        json_member(model, "digest") == NULL) {
        return model_client_unexpected(client, 200);
    }
    if ((coefficients != NULL || has_arrays) && !client->options->json) {
        return say_usage("swarm", "this swarm's model is rebuilt from its "
                                  "initial weights; add --model INITIAL.npz -o "
                                  "OUT.npz, or --json to see its fields");
    }
    for (item = first; item != NULL && !client->options->json;
         item = json_next(weights, item)) {
        printf("%.*s\n", number_size(item), item);
    }
    (void)fflush(stdout);
    model_client_describe(client);
    return EXIT_CODE_DONE;
}

static enum exit_code submit_list(struct model_client *client,
                                  const char *path) {
    static double weights[QRES_LENGTH_MAX];
    const char *extension = strrchr(path, '.');
    struct fault fault = {0};
    size_t count;

    if (client->options->abstain) {
        return model_client_submit(client, NULL, 0, NULL);
    }
    if (number_list_read(path, true, weights, QRES_LENGTH_MAX, &count,
                         &fault) == QRES_OK) {
        return model_client_submit(client, weights, count, NULL);
    }
    if (extension != NULL && strcmp(extension, ".npz") == 0) {
        return say_usage("swarm",
                         "%s: an .npz file requires --model INITIAL.npz --base "
                         "GLOBAL.npz -o OUT.npz",
                         path);
    }
    return fault_say(&fault, strcmp(path, "-") == 0 ? "standard input" : path);
}

/* `path` names the weights to submit, or is NULL. */
static enum exit_code exchange(struct model_client *client, const char *path) {
    const struct options *options = client->options;
    const char *unused = options->output != NULL ? "--output"
                         : options->base != NULL ? "--base"
                         : options->force        ? "--force"
                         : options->timeout != NULL && path == NULL
                             ? "--timeout"
                             : NULL;
    enum exit_code code;

    if (options->model != NULL) {
        return exchange_model_files(client, options->abstain ? NULL : path);
    }
    if (unused != NULL) {
        return say_usage("swarm",
                         "%s does not apply to %s without --model; omit it, or "
                         "add --model INITIAL.npz",
                         unused, options->operands[0]);
    }
    code = path != NULL             ? submit_list(client, path)
           : options->state != NULL ? read_stored_model(client, NULL)
                                    : model_client_get_chosen(client);
    return code != EXIT_CODE_DONE ? code : print_model(client);
}

static enum exit_code run_client(const struct options *options,
                                 const char *path) {
    struct model_client client;
    enum exit_code code = model_client_open(&client, options);

    if (code == EXIT_CODE_DONE) {
        code = exchange(&client, path);
    }
    model_client_close(&client);
    return code;
}

enum exit_code run_swarm_average(const struct options *options) {
    return run_client(options,
                      options->operand_count > 1 ? options->operands[1] : "-");
}

enum exit_code run_swarm_model(const struct options *options) {
    return run_client(options, NULL);
}
