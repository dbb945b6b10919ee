/*
 * swarm_history.c: qres swarm history, and models from a state directory.
 *
 * Program: qres.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "model_client.h"
#include "state_paths.h"
#include "stored_models.h"
#include "swarm_actions.h"

/* ---- --state ------------------------------------------------------------ */

static enum exit_code open_stored(struct stored_models *models,
                                  const struct options *options) {
    const char *path = options->join_file;
    struct qres_swarm_policy policy;
    struct fault fault = {0};
    struct join_file join;
    int result = path == NULL ? QRES_OK : join_file_read(&join, &policy, path);

    if (result != QRES_OK) {
        say("%s: %s", path, JOIN_FILE_PROBLEM(result, path));
        return EXIT_CODE_IO;
    }
    if (state_folder_check_access(options->state, &fault) != QRES_OK ||
        stored_models_open(models, options->state, path == NULL ? NULL : &join,
                           &fault) != QRES_OK) {
        say("%s: %s", options->state, fault.reason);
        return EXIT_CODE_IO;
    }
    if (models->history.damaged != 0) {
        say("warning: %s: damaged models were skipped: %u", options->state,
            models->history.damaged);
    }
    return EXIT_CODE_DONE;
}

static int write_chosen_model(const struct model_client *client,
                              const struct model_history *history,
                              struct history_entry *entry, struct json *json,
                              struct fault *fault) {
    const struct swarm_model *newest = model_history_newest(history);
    struct model_choice choice = {(uint32_t)client->applied_steps,
                                  client->options->digest};
    char digest[2 * sizeof newest->digest + 1] = "";

    if (history->entries.count == 0 ||
        (newest == NULL && !model_client_wants_past(client))) {
        return fault_set(fault, QRES_E_FOUND,
                         "this recorder has stored no global model");
    }
    if (!model_client_wants_past(client)) {
        choice.digest =
            scalar_put_hex(newest->digest, sizeof newest->digest, digest);
    }
    RETURN_IF_ERROR(model_history_read(history, choice, entry, fault));
    if (entry->model.has_arrays) {
        swarm_model_write_head(&entry->model, json);
    } else {
        swarm_model_write(&entry->model, json);
    }
    return QRES_OK;
}

/* As in a binary response, a packed model follows the terminated JSON. */
static enum exit_code respond_from(struct model_client *client,
                                   const struct model_history *history,
                                   bool is_list) {
    char *text = NULL;
    size_t size = 0;
    struct json json = {.to = open_memstream(&text, &size)};
    struct history_entry entry = {0};
    size_t packed_size = 0;
    struct fault fault = {0};

    if (json.to != NULL) {
        json_open_compact(&json, NULL, '{');
        if (is_list) {
            model_history_write(history, SIZE_MAX, &json);
        } else {
            (void)write_chosen_model(client, history, &entry, &json, &fault);
        }
        json_close(&json, '}');
    }
    if (fault.result == QRES_OK && entry.model.has_arrays &&
        entry.model.length != 0) {
        packed_size = entry.model.length;
        if (fputc('\0', json.to) == EOF ||
            fwrite(entry.model.coefficients, packed_size, 1, json.to) != 1) {
            (void)fault_memory(&fault);
        }
    }
    free(entry.coefficients);
    if (json.to == NULL || fclose(json.to) != 0) {
        (void)fault_memory(&fault);
    }
    client->response =
        (struct http_response){.status = 200,
                               .bytes = {(uint8_t *)text, size, size},
                               .body = text,
                               .is_model = entry.model.has_arrays};
    if (fault.result == QRES_E_FOUND) {
        say("%s: %s", client->options->state, fault.reason);
        return EXIT_CODE_NO;
    }
    if (fault.result != QRES_OK) {
        return fault_say(&fault, client->options->state);
    }
    client->values =
        (struct qres_cell){(uint8_t *)text + size - packed_size, packed_size};
    return EXIT_CODE_DONE;
}

static enum exit_code read_state(struct model_client *client, bool is_list,
                                 struct qres_training *training) {
    struct stored_models models = {0};
    enum exit_code code = open_stored(&models, client->options);

    if (code == EXIT_CODE_DONE) {
        code = respond_from(client, &models.history, is_list);
    }
    if (training != NULL) {
        *training = models.training;
    }
    stored_models_close(&models);
    return code;
}

enum exit_code read_stored_model(struct model_client *client,
                                 struct qres_training *training) {
    return read_state(client, false, training);
}

/* ---- the list ----------------------------------------------------------- */

/* Prints the first `width` characters of a string. */
static void print_prefix(const char *model, const char *key, int width) {
    const char *value = json_member(model, key);

    printf("  %-*.*s", width, width,
           value != NULL && *value == '"' ? value + 1 : "-");
}

/* Prints runs of numbers, as in 1-3,5. */
static void print_contributors(const char *list, const char *separator) {
    const char *item = json_next(list, NULL);

    for (; item != NULL; separator = ",") {
        unsigned long first = strtoul(item, NULL, 10);
        unsigned long last = first;

        while ((item = json_next(list, item)) != NULL &&
               strtoul(item, NULL, 10) == last + 1) {
            last++;
        }
        printf("%s%lu", separator, first);
        if (last != first) {
            printf("-%lu", last);
        }
    }
}

/* These lines appear only where there is something to report. */
static void print_history_details(const char *model) {
    const char *evaluation = json_member(model, "evaluation");
    const char *metrics = json_member(model, "metrics");
    const char *loss = json_member(evaluation, "loss");

    if (metrics != NULL && strncmp(metrics, "{}", 2) != 0) {
        printf("%15straining:  ", "");
        model_client_print_metrics(model, "  ", stdout);
        printf("\n");
    }
    if (json_number(evaluation, "members") == 0) {
        return;
    }
    printf("%15sevaluation:", "");
    if (loss != NULL && !json_is(loss, "null")) {
        printf("  loss %.4g", strtod(loss, NULL));
    }
    model_client_print_metrics(evaluation, "  ", stdout);
    print_contributors(json_member(evaluation, "contributors"), "  by ");
    printf("\n");
}

static void print_history_row(const char *model) {
    const char *loss = json_member(model, "loss");
    const char *discarded = json_member(model, "discarded");

    printf("%13lld", json_number(model, "applied_steps"));
    print_prefix(model, "time", 20);
    print_prefix(model, "digest", 8);
    if (loss == NULL || json_is(loss, "null")) {
        printf("  %10s", "-");
    } else {
        printf("  %10.4g", strtod(loss, NULL));
    }
    printf("  %-9s", json_is(discarded, "true")    ? "yes"
                     : json_is(discarded, "false") ? "no"
                                                   : "unknown");
    print_contributors(json_member(model, "contributors"), "  ");
    print_contributors(json_member(model, "abstained"), "  abstained: ");
    printf("\n");
    print_history_details(model);
}

static enum exit_code print_history(const struct model_client *client) {
    const char *models = json_member(client->response.body, "models");

    if (models == NULL) {
        return model_client_unexpected(client, 200);
    }
    if (client->options->json) {
        model_client_describe(client);
        return EXIT_CODE_DONE;
    }
    printf("%13s  %-20s  %-8s  %10s  %-9s  %s\n", "applied steps", "time",
           "digest", "loss", "discarded", "contributors");
    for (const char *model = json_next(models, NULL); model != NULL;
         model = json_next(models, model)) {
        print_history_row(model);
    }
    return EXIT_CODE_DONE;
}

enum exit_code run_swarm_history(const struct options *options) {
    struct model_client client;
    enum exit_code code = model_client_open(&client, options);

    if (code == EXIT_CODE_DONE) {
        code = options->state != NULL ? read_state(&client, true, NULL)
                                      : model_client_get(&client, "/history");
    }
    if (code == EXIT_CODE_DONE) {
        code = print_history(&client);
    }
    model_client_close(&client);
    return code;
}
