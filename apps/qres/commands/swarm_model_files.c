/*
 * swarm_model_files.c: qres swarm average and model with .npz files.
 *
 * Program: qres. Spec: spec/exact_steps.md 2 and spec/projection.md.
 *
 * The command keeps no state. The user names the base of a change, because the
 * recorder's model may have advanced since training started.
 */
#include "model_client.h"
#include "output.h"
#include "swarm_actions.h"
#include "wall_clock.h"

#include <math.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base_collections.h"
#include "base_json.h"
#include "base_platform.h"
#include "interrupt.h"
#include "model_file.h"
#include "model_notes.h"
#include "swarm_model.h"

#define CATCH_UP_S 60.0 /* without --timeout */

/* The current model, and those from which a change can still count. */
#define PARENTS_MAX 8

/* More exact coefficients than this may not fit into a JSON response. */
#define JSON_EXACT_MAX 400000

struct exchange {
    struct model_client *client;
    const struct options *options;
    const char *trained_path; /* NULL: submit no change */
    struct model_file initial;
    struct model_file base;
    struct model_file trained;
    struct qres_training training; /* only the fields of the projection */
    char digest[2 * MODEL_DIGEST_SIZE + 1];
    ARRAY(int32_t) units; /* of the change, then of the global model */
    ARRAY(double)
    change;          /* in weights; with 64 bits, used instead of `units` */
    uint8_t *packed; /* under an exact policy, room for two models */
    bool is_current; /* the recorder has caught up */
    struct output out;
    struct fault fault;
};

static bool has_arrays(const struct exchange *job) {
    return qres_training_has_payloads(&job->training);
}

static bool is_exact(const struct exchange *job) {
    return job->training.change_bits == QRES_EXACT_BITS;
}

/* Returns the coefficients in the type that model_file.h requires. */
static void *coefficients_of(const struct exchange *job) {
    return is_exact(job) ? (void *)job->change.items : (void *)job->units.items;
}

static bool is_same_file(const char *left, const char *right) {
    struct stat a;
    struct stat b;

    return left != NULL && right != NULL && stat(left, &a) == 0 &&
           stat(right, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static const char *usage_problem(const struct options *options,
                                 const char *trained) {
    if (options->output == NULL) {
        return "--model requires an output file; add -o OUT.npz";
    }
    if (options->local) {
        return "a swarm with --model has no local view; omit --local";
    }
    if (options->json && strcmp(options->output, "-") == 0) {
        return "--json and -o - both use standard output; name an output file";
    }
    if (trained != NULL && options->base == NULL) {
        return "average with --model requires --base FILE, the global model "
               "from which you trained; `qres swarm model` writes the first "
               "one";
    }
    if (is_same_file(trained, options->base)) {
        return "the trained weights and --base are the same file; save the "
               "trained weights under another name";
    }
    return is_same_file(options->output, options->model)
               ? "-o would overwrite the initial weights, which every step "
                 "requires; choose another output file"
               : NULL;
}

static enum exit_code say_input_fault(const struct exchange *job,
                                      const char *path) {
    return fault_say(&job->fault,
                     strcmp(path, "-") == 0 ? "standard input" : path);
}

/* Opens the output too, so that a bad path does not cost a training step. */
static enum exit_code open_files(struct exchange *job) {
    const struct options *options = job->options;
    const char *paths[] = {options->model, options->base, job->trained_path};
    struct model_file *models[] = {&job->initial, &job->base, &job->trained};
    bool overwrites =
        options->force || is_same_file(options->output, options->base);

    for (size_t i = 0; i < 3 && paths[i] != NULL; i++) {
        if (model_file_read(models[i], paths[i], &job->fault) != QRES_OK ||
            model_file_match(models[i], &job->initial, &job->fault) !=
                QRES_OK) {
            return say_input_fault(job, paths[i]);
        }
    }
    if (interrupt_open(&job->out, options->output, overwrites, &job->fault) !=
        QRES_OK) {
        return fault_say(&job->fault, options->output);
    }
    return job->out.is_terminal
               ? say_usage("swarm", "cannot write an .npz file to a terminal; "
                                    "name a file with -o")
               : EXIT_CODE_DONE;
}

static bool parse_policy(struct qres_training *training, const char *policy) {
    const char *seed = json_member(policy, "seed");
    const char *initial = json_member(policy, "initial");
    const char *gain_text = json_member(policy, "gain");
    double gain = gain_text != NULL ? round(256 * strtod(gain_text, NULL)) : 0;
    long long weights = json_number(policy, "weights");
    long long count = json_number(policy, "coefficients");
    long long bits = json_number(policy, "fraction_bits");
    bool is_fixed = json_is(json_member(policy, "projection"), "fixed");

    if (!(is_fixed || json_is(json_member(policy, "projection"), "arrays")) ||
        seed == NULL || *seed != '"' || initial == NULL || *initial != '"' ||
        !(gain >= 1 && gain <= UINT32_MAX) || count < 1 || weights < count ||
        weights > UINT32_MAX || bits < 8 || bits > 30) {
        return false;
    }
    training->projection =
        is_fixed ? QRES_PROJECTION_FIXED : QRES_PROJECTION_ARRAYS;
    training->weights = (uint32_t)weights;
    training->coefficients =
        count > QRES_LENGTH_MAX ? QRES_COEFFICIENTS_ALL : (uint16_t)count;
    training->fraction_bits = (uint8_t)bits;
    training->change_bits = (uint8_t)json_number(policy, "bits");
    training->gain = (uint32_t)gain;
    (void)scalar_read_hex(initial + 1, training->initial, MODEL_DIGEST_SIZE);
    return qres_training_coefficients(training) == count &&
           scalar_read_hex(seed + 1, training->seed, sizeof training->seed) ==
               sizeof training->seed;
}

/* Matches the files again, now that the roles of their arrays are known. */
static enum exit_code identify_initial(struct exchange *job) {
    size_t count =
        has_arrays(job) ? 1 : qres_training_coefficients(&job->training);

    if (model_file_identify(&job->initial, &job->training, &job->fault) !=
        QRES_OK) {
        return say_input_fault(job, job->options->model);
    }
    if (job->options->base != NULL &&
        model_file_match(&job->base, &job->initial, &job->fault) != QRES_OK) {
        return say_input_fault(job, job->options->base);
    }
    if (job->trained_path != NULL &&
        model_file_match(&job->trained, &job->initial, &job->fault) !=
            QRES_OK) {
        return say_input_fault(job, job->trained_path);
    }
    (void)scalar_put_hex(job->training.initial, MODEL_DIGEST_SIZE, job->digest);
    job->packed =
        malloc(has_arrays(job) ? 2 * model_file_packed_size(&job->initial) : 1);
    if (job->packed == NULL || ARRAY_RESIZE(&job->units, count) != QRES_OK ||
        ARRAY_RESIZE(&job->change, count) != QRES_OK) {
        say("swarm: out of memory");
        return EXIT_CODE_INTERNAL;
    }
    return EXIT_CODE_DONE;
}

static enum exit_code refuse_model_option(void) {
    return say_usage("swarm", "this swarm was created with --vector and "
                              "exchanges a list of numbers; omit --model");
}

static enum exit_code read_policy(struct exchange *job) {
    enum exit_code code = model_client_get(job->client, "/policy");
    const char *policy = job->client->response.body;

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (json_is(json_member(policy, "projection"), "none")) {
        return refuse_model_option();
    }
    if (!parse_policy(&job->training, policy)) {
        return model_client_unexpected(job->client, 200);
    }
    job->is_current = json_is(json_member(policy, "current"), "true");
    job->client->is_exact = is_exact(job) || has_arrays(job);
    job->client->call.takes_model =
        has_arrays(job) ||
        (is_exact(job) &&
         (!job->options->json ||
          qres_training_coefficients(&job->training) > JSON_EXACT_MAX));
    return identify_initial(job);
}

static enum exit_code load_model(struct exchange *job) {
    enum exit_code code = read_stored_model(job->client, &job->training);

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    return job->training.projection == QRES_PROJECTION_NONE
               ? refuse_model_option()
               : identify_initial(job);
}

static enum exit_code wait_until_current(struct exchange *job) {
    struct model_client *client = job->client;
    const double deadline_s =
        monotonic_s() +
        (isinf(client->timeout_s) ? CATCH_UP_S : client->timeout_s);
    enum exit_code code = EXIT_CODE_DONE;

    while (code == EXIT_CODE_DONE && !job->is_current &&
           monotonic_s() < deadline_s) {
        model_client_pause();
        code = model_client_get(client, "/policy");
        job->is_current =
            code == EXIT_CODE_DONE &&
            json_is(json_member(client->response.body, "current"), "true");
    }
    if (code == EXIT_CODE_DONE && !job->is_current) {
        say("warning: the recorder has not caught up with its peers, which may "
            "have a newer model; check `qres node status`");
    }
    return code;
}

/* Only a recorder that has caught up knows that training has not started. */
static enum exit_code fetch_model(struct exchange *job) {
    enum exit_code code = read_policy(job);

    if (code == EXIT_CODE_DONE && !model_client_wants_past(job->client)) {
        code = wait_until_current(job);
        job->client->accepts_no_model = job->is_current;
    }
    return code == EXIT_CODE_DONE ? model_client_get_chosen(job->client) : code;
}

static bool load_binary_coefficients(struct exchange *job) {
    const struct qres_cell values = job->client->values;
    bool is_valid = is_exact(job) && values.size == 8 * job->change.count;

    for (size_t k = 0; is_valid && k < job->change.count; k++) {
        job->change.items[k] = swarm_binary64(qres_load64(values.text + 8 * k));
        is_valid = isfinite(job->change.items[k]);
    }
    return is_valid;
}

static bool parse_coefficients(struct exchange *job) {
    const char *model = job->client->response.body;
    const char *list = json_member(model, is_exact(job) ? "exact_coefficients"
                                                        : "coefficients");
    const char *item = json_next(list, NULL);
    size_t found = 0;

    if (job->client->response.is_model) {
        return load_binary_coefficients(job);
    }
    for (; item != NULL && found < job->units.count;
         item = json_next(list, item)) {
        char *end;
        double value = strtod(item, &end);
        bool is_unit =
            value == floor(value) && value >= INT32_MIN && value <= INT32_MAX;

        if (end == item || !(is_exact(job) ? isfinite(value) : is_unit)) {
            return false;
        }
        job->change.items[found] = value;
        job->units.items[found++] = is_unit ? (int32_t)value : 0;
    }
    return item == NULL && found == job->units.count;
}

/* Sets the shared arrays to the model in the response, or the initial one. */
static enum exit_code rebuild_model(struct exchange *job,
                                    struct model_file *model, bool has_model) {
    const struct http_response *response = &job->client->response;
    struct qres_cell values = job->client->values;
    int result;

    memset(job->units.items, 0, job->units.count * sizeof *job->units.items);
    memset(job->change.items, 0, job->change.count * sizeof *job->change.items);
    if (has_model &&
        (json_member(response->body, "digest") == NULL ||
         !(has_arrays(job) ? response->is_model : parse_coefficients(job)))) {
        return model_client_unexpected(job->client, 200);
    }
    if (has_arrays(job) && (!has_model || values.size == 0)) {
        model_file_pack(&job->initial, &job->initial, job->packed);
        values = (struct qres_cell){job->packed,
                                    model_file_packed_size(&job->initial)};
    }
    result = has_arrays(job)
                 ? model_file_unpack(model, &job->initial, values.text,
                                     values.size, &job->fault)
                 : model_file_rebuild(model, &job->initial, &job->training,
                                      coefficients_of(job), &job->fault);
    return result == QRES_OK ? EXIT_CODE_DONE
                             : fault_say(&job->fault, job->options->output);
}

/* The search for the model that --base contains. It overwrites job->base. */
struct parent_search {
    uint8_t base[MODEL_DIGEST_SIZE];
    bool is_found;
    bool has_values; /* the recorder has sent those of the model */
};

/* Tries the model that `query` selects, or with NULL the initial one. */
static enum exit_code try_parent(struct exchange *job, const char *query,
                                 struct parent_search *search) {
    struct model_client *client = job->client;
    enum exit_code code =
        query != NULL ? model_client_get(client, query) : EXIT_CODE_DONE;
    bool has_model = query != NULL && client->response.status == 200;
    uint8_t digest[MODEL_DIGEST_SIZE];

    if (code == EXIT_CODE_DONE) {
        code = rebuild_model(job, &job->base, has_model);
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (fault_code(&job->fault, model_file_digest(&job->base, digest)) !=
        QRES_OK) {
        return say_input_fault(job, job->options->base);
    }
    /* Rebuilding the initial weights can drop the sign of a negative zero. */
    search->is_found =
        memcmp(search->base, digest, sizeof digest) == 0 ||
        (!has_model &&
         memcmp(search->base, job->training.initial, sizeof digest) == 0);
    search->has_values = has_model && client->values.size != 0;
    memset(digest, 0, sizeof digest);
    if (has_model) {
        (void)scalar_read_hex(json_member(client->response.body, "digest") + 1,
                              digest, sizeof digest);
    }
    (void)scalar_put_hex(digest, sizeof digest, client->parent);
    return EXIT_CODE_DONE;
}

/* Tries the newest model first, because equal weights can recur. */
static enum exit_code search_parents(struct exchange *job,
                                     struct parent_search *search) {
    char queries[PARENTS_MAX][sizeof "?digest=" + 2 * MODEL_DIGEST_SIZE];
    enum exit_code code = try_parent(job, "", search);
    const char *models;
    size_t count = 0;

    if (code != EXIT_CODE_DONE || search->is_found ||
        job->client->response.status != 200) {
        return code;
    }
    (void)snprintf(queries[0], sizeof queries[0], "/history?limit=%d",
                   PARENTS_MAX);
    code = model_client_get(job->client, queries[0]);
    models = code == EXIT_CODE_DONE
                 ? json_member(job->client->response.body, "models")
                 : NULL;
    for (const char *model = json_next(models, NULL);
         model != NULL && count < PARENTS_MAX;
         model = json_next(models, model)) {
        const char *digest = json_member(model, "digest");

        if (digest != NULL && strncmp(digest + 1, job->client->parent,
                                      2 * MODEL_DIGEST_SIZE) != 0) {
            (void)snprintf(queries[count++], sizeof queries[0], "?digest=%.*s",
                           (int)strspn(digest + 1, "0123456789abcdef"),
                           digest + 1);
        }
    }
    while (code == EXIT_CODE_DONE && !search->is_found && count != 0) {
        code = try_parent(job, queries[--count], search);
    }
    return code == EXIT_CODE_DONE && !search->is_found
               ? try_parent(job, NULL, search)
               : code;
}

/*
 * Names the model in --base as the parent, so that the recorder can tell a
 * repeated or outdated submission from a new one.
 */
static enum exit_code identify_parent(struct exchange *job,
                                      struct parent_search *search) {
    enum exit_code code;

    if (fault_code(&job->fault, model_file_digest(&job->base, search->base)) !=
        QRES_OK) {
        return say_input_fault(job, job->options->base);
    }
    job->client->accepts_no_model = true;
    code = search_parents(job, search);
    if (code == EXIT_CODE_DONE && !search->is_found && !job->is_current) {
        code = wait_until_current(job);
        if (code == EXIT_CODE_DONE) {
            code = search_parents(job, search);
        }
    }
    job->client->accepts_no_model = false;
    if (code == EXIT_CODE_DONE && !search->is_found) {
        say("%s: --base must contain a recent global model, unmodified; fetch "
            "it with `qres swarm model --model %s -o %s --force`, and train "
            "again",
            job->options->base, job->options->model, job->options->base);
        return EXIT_CODE_DATA;
    }
    return code;
}

/* The initial model follows if the recorder may lack it. */
static enum exit_code submit_model(struct exchange *job, bool has_values) {
    const size_t size = model_file_packed_size(&job->initial);

    model_file_pack(&job->trained, &job->initial, job->packed);
    if (!has_values) {
        model_file_pack(&job->initial, &job->initial, job->packed + size);
    }
    job->client->models =
        (struct qres_cell){job->packed, has_values ? size : 2 * size};
    return model_client_submit(job->client, NULL, 0, job->digest);
}

static enum exit_code submit_projection(struct exchange *job) {
    const struct model_change change = {&job->initial, &job->base,
                                        &job->trained};

    if (model_file_project(&change, &job->training, coefficients_of(job),
                           &job->fault) != QRES_OK) {
        return say_input_fault(job, job->trained_path);
    }
    if (qres_training_coefficients(&job->training) < job->training.weights) {
        warn_of_drift(&change);
    }
    for (size_t k = 0; !is_exact(job) && k < job->change.count; k++) {
        job->change.items[k] =
            ldexp(job->units.items[k], -job->training.fraction_bits);
    }
    return model_client_submit(job->client, job->change.items,
                               job->change.count, job->digest);
}

/* Whether a step has replaced --base since the weights were trained. */
static bool is_base_newer(const struct exchange *job) {
    const char *parent = job->client->parent;
    const bool is_initial = parent[strspn(parent, "0")] == '\0';
    struct platform_status base;
    struct platform_status trained;

    return !is_initial &&
           is_same_file(job->options->output, job->options->base) &&
           platform_stat(job->options->base, &base) == 0 &&
           platform_stat(job->trained_path, &trained) == 0 &&
           trained.kind == PLATFORM_REGULAR &&
           (base.modified.seconds != trained.modified.seconds
                ? base.modified.seconds > trained.modified.seconds
                : base.modified.nanoseconds > trained.modified.nanoseconds);
}

static enum exit_code submit_change(struct exchange *job) {
    struct parent_search search = {0};
    enum exit_code code = read_policy(job);

    if (code == EXIT_CODE_DONE) {
        code = identify_parent(job, &search);
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (is_base_newer(job)) {
        return say_usage(
            "swarm",
            "%s is older than --base, so it may have been "
            "submitted, and would count twice; train again from %s",
            job->trained_path, job->options->base);
    }
    code = has_arrays(job) ? submit_model(job, search.has_values)
                           : submit_projection(job);
    if (job->client->response.status == 409 &&
        json_is(json_member(job->client->response.body, "code"), "parent")) {
        say("--base must contain the current model, unmodified; fetch it with "
            "`qres swarm model --model FILE -o OUT --force`");
    }
    return code;
}

static enum exit_code submit_abstention(struct exchange *job) {
    enum exit_code code = read_policy(job);

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (qres_training_has_groups(&job->training)) {
        say("warning: this member abstains, so the step also leaves out the "
            "other members of its group");
    }
    if (has_arrays(job)) { /* a recorder with `privacy` adds noise to it */
        model_file_pack(&job->initial, &job->initial, job->packed);
        job->client->models = (struct qres_cell){
            job->packed, model_file_packed_size(&job->initial)};
    }
    return model_client_submit(job->client, NULL, 0, job->digest);
}

static enum exit_code write_model(struct exchange *job) {
    const struct http_response *response = &job->client->response;
    const bool has_model = response->status == 200;
    /* The local arrays of this model stay as they are. */
    struct model_file *model = job->trained_path != NULL    ? &job->trained
                               : job->options->base != NULL ? &job->base
                                                            : &job->initial;
    enum exit_code code = rebuild_model(job, model, has_model);

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (model_file_write(model, &job->out, &job->fault) != QRES_OK ||
        output_commit(&job->out, &job->fault) != QRES_OK) {
        return fault_say(&job->fault, job->options->output);
    }
    if (!is_exact(job) && !has_arrays(job)) {
        warn_of_trained_variance(&job->initial);
    }
    if (has_model && model == &job->initial) {
        warn_of_untrained_export(&job->initial);
    }
    if (has_model) {
        model_client_describe(job->client);
    } else if (job->options->json) {
        printf("{\"step\": null}\n");
    } else if (!job->options->quiet) {
        (void)fputs("initial model: the swarm has completed no step\n", stderr);
    }
    return EXIT_CODE_DONE;
}

enum exit_code exchange_model_files(struct model_client *client,
                                    const char *trained) {
    struct exchange job = {.client = client,
                           .options = client->options,
                           .trained_path = trained,
                           .out = {.fd = -1}};
    const char *problem = usage_problem(client->options, trained);
    enum exit_code code =
        problem != NULL ? say_usage("swarm", "%s", problem) : open_files(&job);

    if (code == EXIT_CODE_DONE) {
        code = trained != NULL              ? submit_change(&job)
               : job.options->abstain       ? submit_abstention(&job)
               : job.options->state != NULL ? load_model(&job)
                                            : fetch_model(&job);
    }
    if (code == EXIT_CODE_DONE) {
        code = write_model(&job);
    }
    output_close(&job.out);
    free(job.packed);
    ARRAY_FREE(&job.units);
    ARRAY_FREE(&job.change);
    model_file_free(&job.initial);
    model_file_free(&job.base);
    model_file_free(&job.trained);
    return code;
}
