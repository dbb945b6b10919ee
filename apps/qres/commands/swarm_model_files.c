/*
 * swarm_model_files.c: qres swarm average and model with .npz files.
 *
 * Program: qres. Spec: spec/projection.md.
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
    change; /* in weights; with 64 bits, used instead of `units` */
    struct output out;
    struct fault fault;
};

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

    if (!json_is(json_member(policy, "projection"), "fixed") || seed == NULL ||
        *seed != '"' || initial == NULL || *initial != '"' ||
        !(gain >= 1 && gain <= UINT32_MAX) || count < 1 || weights < count ||
        weights > UINT32_MAX || bits < 8 || bits > 30) {
        return false;
    }
    training->projection = QRES_PROJECTION_FIXED;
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

static enum exit_code identify_initial(struct exchange *job) {
    if (model_file_identify(&job->initial, &job->training)) {
        (void)scalar_put_hex(job->training.initial, MODEL_DIGEST_SIZE,
                             job->digest);
        return EXIT_CODE_DONE;
    }
    if (job->training.weights != job->initial.weights) {
        say("%s: has %lu weights, but the swarm's model has %lu; use the file "
            "with which the swarm was created",
            job->options->model, (unsigned long)job->initial.weights,
            (unsigned long)job->training.weights);
    } else {
        say("%s: differs from the swarm's initial weights; use the file with "
            "which the swarm was created",
            job->options->model);
    }
    return EXIT_CODE_DATA;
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
    job->client->is_exact = is_exact(job);
    job->client->call.takes_model =
        is_exact(job) &&
        (!job->options->json ||
         qres_training_coefficients(&job->training) > JSON_EXACT_MAX);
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

/* Only a recorder that has caught up knows that training has not started. */
static enum exit_code fetch_model(struct exchange *job) {
    struct model_client *client = job->client;
    const double deadline_s =
        monotonic_s() +
        (isinf(client->timeout_s) ? CATCH_UP_S : client->timeout_s);
    enum exit_code code;
    bool is_current;

    for (;; model_client_pause()) {
        code = read_policy(job);
        if (code != EXIT_CODE_DONE) {
            return code;
        }
        if (model_client_wants_past(client)) {
            return model_client_get_chosen(client);
        }
        is_current =
            json_is(json_member(client->response.body, "current"), "true");
        if (is_current || monotonic_s() >= deadline_s) {
            break;
        }
    }
    if (!is_current) {
        say("warning: the recorder has not caught up with its peers, which may "
            "have a newer model; check `qres node status`");
    }
    client->accepts_no_model = is_current;
    return model_client_get(client, "");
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

    if (json_member(model, "digest") == NULL) {
        return false;
    }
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

/* Sizes job->units and job->change for the policy, and zeroes them. */
static enum exit_code prepare_values(struct exchange *job) {
    size_t count = qres_training_coefficients(&job->training);

    QRES_ASSERT(count != 0);
    if (ARRAY_RESIZE(&job->units, count) != QRES_OK ||
        ARRAY_RESIZE(&job->change, count) != QRES_OK) {
        say("swarm: out of memory");
        return EXIT_CODE_INTERNAL;
    }
    memset(job->units.items, 0, count * sizeof *job->units.items);
    memset(job->change.items, 0, count * sizeof *job->change.items);
    return EXIT_CODE_DONE;
}

/* Sets the shared arrays of `model` to the global model in the response. */
static enum exit_code rebuild_model(struct exchange *job,
                                    struct model_file *model) {
    const struct http_response *response = &job->client->response;
    enum exit_code code = prepare_values(job);

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (response->status == 200 && !parse_coefficients(job)) {
        return model_client_unexpected(job->client, 200);
    }
    return model_file_rebuild(model, &job->initial, &job->training,
                              coefficients_of(job), &job->fault) == QRES_OK
               ? EXIT_CODE_DONE
               : fault_say(&job->fault, job->options->output);
}

/*
 * Names the recorder's model as the parent if --base contains it. Any other
 * base is named by its own digest. The recorder refuses that, unless the
 * command is repeating a submission to collect its result. Overwrites `base`.
 */
static enum exit_code identify_parent(struct exchange *job) {
    struct model_client *client = job->client;
    uint8_t parent[MODEL_DIGEST_SIZE];
    uint8_t newest[MODEL_DIGEST_SIZE];
    enum exit_code code;

    model_file_digest(&job->base, parent);
    client->accepts_no_model = true;
    code = model_client_get(client, "");
    if (code == EXIT_CODE_DONE) {
        code = rebuild_model(job, &job->base);
    }
    model_file_digest(&job->base, newest);
    /* Rebuilding the initial weights drops the sign of a negative zero. */
    if (client->response.status != 200 &&
        memcmp(parent, newest, sizeof parent) != 0) {
        model_file_digest(&job->initial, newest);
    }
    if (code == EXIT_CODE_DONE && memcmp(parent, newest, sizeof parent) == 0) {
        const char *digest = json_member(client->response.body, "digest");

        memset(parent, 0, sizeof parent);
        if (digest != NULL) {
            (void)scalar_read_hex(digest + 1, parent, sizeof parent);
        }
    }
    (void)scalar_put_hex(parent, sizeof parent, client->parent);
    return code;
}

/* Matches the files again, now that the roles of their arrays are known. */
static enum exit_code project_change(struct exchange *job) {
    const struct model_change change = {&job->initial, &job->base,
                                        &job->trained};

    if (model_file_match(&job->base, &job->initial, &job->fault) != QRES_OK) {
        return say_input_fault(job, job->options->base);
    }
    if (model_file_match(&job->trained, &job->initial, &job->fault) !=
            QRES_OK ||
        model_file_project(&change, &job->training, coefficients_of(job),
                           &job->fault) != QRES_OK) {
        return say_input_fault(job, job->trained_path);
    }
    if (qres_training_coefficients(&job->training) < job->training.weights) {
        warn_of_drift(&change);
    }
    return EXIT_CODE_DONE;
}

/* Whether a command has replaced --base since the weights were trained. */
static bool is_base_newer(const struct exchange *job) {
    struct platform_status base;
    struct platform_status trained;

    return is_same_file(job->options->output, job->options->base) &&
           platform_stat(job->options->base, &base) == 0 &&
           platform_stat(job->trained_path, &trained) == 0 &&
           trained.kind == PLATFORM_REGULAR &&
           (base.modified.seconds != trained.modified.seconds
                ? base.modified.seconds > trained.modified.seconds
                : base.modified.nanoseconds > trained.modified.nanoseconds);
}

static enum exit_code submit_change(struct exchange *job) {
    const struct qres_training *training = &job->training;
    enum exit_code code = read_policy(job);

    if (code == EXIT_CODE_DONE && is_base_newer(job)) {
        if (qres_training_has_groups(training)) {
            return say_usage("swarm",
                             "%s is older than --base, so it may have been "
                             "submitted, and masking it twice could reveal it; "
                             "train again from %s",
                             job->trained_path, job->options->base);
        }
        say("warning: %s is older than --base; if it was submitted before, it "
            "counts again and undoes part of the last step",
            job->trained_path);
    }
    if (code == EXIT_CODE_DONE) {
        code = prepare_values(job);
    }
    if (code == EXIT_CODE_DONE) {
        code = project_change(job);
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    for (size_t k = 0; !is_exact(job) && k < job->change.count; k++) {
        job->change.items[k] =
            ldexp(job->units.items[k], -training->fraction_bits);
    }
    if (qres_training_has_groups(training) ||
        json_is(json_member(job->client->response.body, "transition_proofs"),
                "true")) {
        const struct exchange kept = *job; /* the lookup overwrites `change` */

        memset(&job->change, 0, sizeof job->change);
        code = identify_parent(job);
        ARRAY_FREE(&job->change);
        job->change = kept.change;
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    code = model_client_submit(job->client, job->change.items,
                               job->change.count, job->digest);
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
    if (job->options->base != NULL &&
        model_file_match(&job->base, &job->initial, &job->fault) != QRES_OK) {
        return say_input_fault(job, job->options->base);
    }
    if (qres_training_has_groups(&job->training)) {
        say("warning: this member abstains, so the step also leaves out the "
            "other members of its group");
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
    enum exit_code code = rebuild_model(job, model);

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (model_file_write(model, &job->out, &job->fault) != QRES_OK ||
        output_commit(&job->out, &job->fault) != QRES_OK) {
        return fault_say(&job->fault, job->options->output);
    }
    warn_of_trained_variance(&job->initial);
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
    ARRAY_FREE(&job.units);
    ARRAY_FREE(&job.change);
    model_file_free(&job.initial);
    model_file_free(&job.base);
    model_file_free(&job.trained);
    return code;
}
