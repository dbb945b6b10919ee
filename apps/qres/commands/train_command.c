/*
 * train_command.c: qres train: the prior of a fleet, from its files.
 *
 * Program: qres. The work is done by "Fleet priors" in trainer.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "choices.h"
#include "interrupt.h"
#include "options.h"
#include "trainer.h"
#include "visible.h"

static int print_bytes(const char *name, const uint8_t *bytes, size_t size,
                       struct output *out, struct fault *fault) {
    int result = output_print(out, fault,
                              "\nstatic const uint8_t fleet_prior%s[%zu] = {",
                              name, size);

    for (size_t i = 0; result == QRES_OK && i < size; i++) {
        result = output_print(out, fault, "%s0x%02x,",
                              i % 12 == 0 ? "\n    " : " ", bytes[i]);
    }
    return result == QRES_OK ? output_print(out, fault, "\n};\n") : result;
}

/* Tables in C: the prior, and the digest that files name it by. */
static int print_table(const uint8_t *prior, struct output *out,
                       struct fault *fault) {
    uint8_t digest[QRES_DIGEST_SIZE];
    const struct qres_prior trained = {prior, NULL};
    char name[PRIOR_NAME_SIZE];
    int result;

    prior_name(&trained, name);
    prior_digest(prior, digest);
    result = output_print(out, fault,
                          "/*\n * The prior %s,\n * written by qres train: "
                          "spec/format.md 3.3, 5.11.\n */\n"
                          "#include <stdint.h>\n",
                          name);
    if (result == QRES_OK) {
        result = print_bytes("", prior, QRES_PRIOR_SIZE, out, fault);
    }
    return result == QRES_OK
               ? print_bytes("_digest", digest, sizeof digest, out, fault)
               : result;
}

static int write_prior(const struct options *options, const uint8_t *prior,
                       struct fault *fault) {
    const char *path = options->output;
    size_t size = strlen(path);
    bool is_table = size > 2 && strcmp(path + size - 2, ".h") == 0;
    uint8_t bytes[PRIOR_FILE_SIZE];
    struct output out = {.fd = -1};
    int result = interrupt_open(&out, path, options->force, fault);

    if (result == QRES_OK && out.is_terminal) {
        result = fault_set(fault, QRES_E_ARG,
                           "refusing to write binary data to a terminal; "
                           "redirect the output or give -o a file name");
    }
    prior_file_pack(prior, bytes);
    if (result == QRES_OK) {
        result = is_table ? print_table(prior, &out, fault)
                          : output_write(&out, bytes, sizeof bytes, fault);
    }
    return output_finish(&out, result, fault);
}

static void report(const struct fleet *fleet, const struct options *options,
                   const uint8_t *prior) {
    const uint8_t *shipped = qres_residual_prior();
    uint64_t samples = qres_trainer_residuals(fleet->trainer);
    const struct qres_prior trained = {prior, NULL};
    char name[PRIOR_NAME_SIZE];
    unsigned changed = 0;

    prior_name(&trained, name);
    for (unsigned i = 0; i < QRES_PRIOR_SIZE; i++) {
        changed += prior[i] != shipped[i];
    }
    if (options->json) {
        struct json json = {0};

        json_open(&json, NULL, '{');
        json_text(&json, "output", options->output);
        json_text(&json, "digest", name);
        json_count(&json, "files", options->operand_count);
        json_count(&json, "rows", fleet->rows);
        json_count(&json, "samples", samples);
        json_count(&json, "estimates", QRES_PRIOR_SIZE);
        json_count(&json, "changed", changed);
        json_close(&json, '}');
    } else if (!options->quiet) {
        visible_print(
            stderr,
            "%s: prior %s, trained on %" PRIu64
            " rows from %zu file%s; %u of %d probabilities differ from the "
            "built-in prior\n",
            options->output, name, fleet->rows, options->operand_count,
            options->operand_count == 1 ? "" : "s", changed, QRES_PRIOR_SIZE);
    }
}

static enum exit_code learn_all(struct fleet *fleet,
                                const struct options *options) {
    uint8_t prior[QRES_PRIOR_SIZE];
    struct fault fault = {0};
    int result;

    for (size_t i = 0; i < options->operand_count; i++) {
        if (fleet_learn(fleet, options->operands[i], &fault) != QRES_OK) {
            return fault_say(&fault, options->operands[i]);
        }
    }
    result = fleet_fit(fleet, prior, &fault);
    if (result == QRES_OK) {
        result = write_prior(options, prior, &fault);
    }
    if (result != QRES_OK) {
        return fault_say(&fault, options->output);
    }
    report(fleet, options, prior);
    return EXIT_CODE_DONE;
}

enum exit_code run_train(const struct options *options) {
    struct prior_file known; /* of .qres files that name it */
    struct fleet fleet = {.known = &known.prior,
                          .input = choice_of_input(options)};
    enum exit_code code;

    if (options->output == NULL) {
        return say_usage("train", "train requires an output file; use -o OUT");
    }
    if (options->json && strcmp(options->output, "-") == 0) {
        return say_usage("train", "--json and -o - both write to standard "
                                  "output; give -o a file name");
    }
    code = choice_of_prior(&known, options->prior);
    if (code == EXIT_CODE_DONE) {
        code = learn_all(&fleet, options);
    }
    fleet_free(&fleet);
    return code;
}
