/*
 * output_guard.c: an output neither contradicts its name nor replaces an input.
 *
 * Program: qres. Spec: spec/inference.md, "Output names".
 */
#include "output_guard.h"

#include <stdio.h>
#include <string.h>

#include "base_platform.h"
#include "choices.h"
#include "files_rows.h"
#include "format_table.h"
#include "output_name.h"

#define NO_OPERANDS SIZE_MAX

struct output_rule {
    enum command_id command;
    const char *action;     /* NULL: any */
    const char *extensions; /* that -o may have; NULL: the command decides */
    size_t first_input;     /* of the operands that must not be replaced */
};

/* The first matching row applies. */
static const struct output_rule output_rules[] = {
    {COMMAND_COMPRESS, NULL, ".qres", 0},
    {COMMAND_MERGE, NULL, NULL, NO_OPERANDS},
    {COMMAND_CAT, NULL, ".csv .tsv .txt .json .jsonl .ndjson .npy .raw", 0},
    {COMMAND_QUERY, NULL, ".csv .txt .jsonl .ndjson .npy", NO_OPERANDS},
    {COMMAND_PACKETS, "decode", ".raw", 1},
    {COMMAND_PACKETS, NULL, ".packets .raw", 1},
    {COMMAND_TRAIN, NULL, ".qprior .raw", 0},
    {COMMAND_GENE, NULL, ".gene .txt .raw", 1},
    {COMMAND_STREAM, "receive", ".csv .txt", 1},
    {COMMAND_STREAM, NULL, ".qst .raw", 1},
    {COMMAND_PROOF, NULL, ".proof .raw", 1},
    {COMMAND_SWARM, NULL, ".npz .zip", NO_OPERANDS}};

static struct output_rule find_output_rule(const struct options *options,
                                           enum command_id command) {
    for (size_t i = 0; i < sizeof output_rules / sizeof *output_rules; i++) {
        const char *action = output_rules[i].action;

        if (output_rules[i].command == command &&
            (action == NULL || strcmp(action, options->operands[0]) == 0)) {
            return output_rules[i];
        }
    }
    return (struct output_rule){.command = command};
}

static bool stat_regular(const char *path, int stream,
                         struct platform_status *status) {
    return (strcmp(path, "-") == 0 ? platform_fstat(stream, status)
                                   : platform_stat(path, status)) == 0 &&
           status->kind == PLATFORM_REGULAR;
}

bool output_guard_is_tsv(struct qres_file *file) {
    return qres_file_info(file)->field_count != 0 &&
           files_text_delimiter(file) == '\t';
}

int output_guard_input(const char *output, const char *input,
                       struct fault *fault) {
    struct platform_status written;
    struct platform_status source;

    if (input == NULL || !stat_regular(output, PLATFORM_STDOUT, &written) ||
        !stat_regular(input, PLATFORM_STDIN, &source) ||
        !platform_is_same_file(&written, &source)) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_ARG,
                     "cannot overwrite an input file; choose another output");
}

/* Only for text in a file that programs may expect to contain text. */
static void suggest_confirmation(const char *output, const char *allowed,
                                 struct fault *fault) {
    size_t used = strlen(fault->reason);

    if (strstr(allowed, ".jsonl") == NULL && strcmp(allowed, ".csv") != 0) {
        return;
    }
    if (path_has_extension(output, ".tsv .json .xls")) {
        (void)snprintf(fault->reason + used, sizeof fault->reason - used,
                       ", or keep this name with %s or -f",
                       path_has_extension(output, ".json") ? "--jsonl"
                                                           : "--csv");
    }
}

int output_guard_name(const struct options *options, const char *output,
                      const char *allowed, struct fault *fault) {
    bool is_named = options->csv || options->npy || options->jsonl;

    if (output_name_permit(output, allowed, options->force || is_named,
                           fault) != QRES_OK) {
        suggest_confirmation(output, allowed, fault);
        return fault->result;
    }
    if (output_name_misleads(output, allowed)) {
        say("%s: " OUTPUT_NAME_WARNING "%s", output,
            output_name_hint(output, allowed));
    }
    return QRES_OK;
}

static bool guard_output(const struct options *options,
                         const struct output_rule *rule, const char *output,
                         const char *extensions) {
    const char *const others[] = {options->prior, options->gene,
                                  options->parent, options->readings,
                                  options->token_file};
    struct fault fault = {0};

    if (output == NULL) {
        return true;
    }
    for (size_t i = rule->first_input; i < options->operand_count; i++) {
        (void)output_guard_input(output, options->operands[i], &fault);
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        (void)output_guard_input(output, others[i], &fault);
    }
    if (extensions != NULL && fault.result == QRES_OK) {
        (void)output_guard_name(options, output, extensions, &fault);
    }
    if (fault.result != QRES_OK) {
        (void)fault_say(&fault,
                        strcmp(output, "-") == 0 ? "standard output" : output);
    }
    return fault.result == QRES_OK;
}

enum exit_code output_guard_command(const struct options *options,
                                    enum command_id command) {
    struct output_rule rule = find_output_rule(options, command);
    const char *output = options->output;

    if (output == NULL && command == COMMAND_CAT) {
        output = "-";
    }
    if (output != NULL && command == COMMAND_QUERY &&
        (options->json || options->jsonl) &&
        path_has_extension(output, ".json")) {
        rule.extensions = NULL;
    }
    if (!guard_output(options, &rule, output, rule.extensions) ||
        !guard_output(options, &rule, options->svg, ".svg") ||
        !guard_output(options, &rule, options->fill, NULL) ||
        (command == COMMAND_STREAM &&
         !guard_output(options, &rule, options->link, ".link .raw"))) {
        return EXIT_CODE_USAGE;
    }
    if (output != NULL && options->csv + options->npy + options->jsonl == 1 &&
        format_form_of_path(output) != QRES_ORIGINAL &&
        format_form_of_path(output) != choice_of_form(options)) {
        say("%s: warning: --%s overrides the format of the extension", output,
            options->csv   ? "csv"
            : options->npy ? "npy"
                           : "jsonl");
    }
    return EXIT_CODE_DONE;
}
