/*
 * swarm_run_result.c: saves the trained model without replacing a file.
 *
 * Program: qres.
 */
#include "swarm_run.h"

#include <errno.h>

#include "base_platform.h"
#include "swarm_actions.h"
#include "directories.h"
#include "output.h"
#include "output_guard.h"

enum exit_code trial_check_output(const struct trial *trial) {
    const char *path = trial->options->output;
    struct output probe = {.fd = -1};
    struct fault fault = {0};

    if (path == NULL) {
        return EXIT_CODE_DONE;
    }
    if (strcmp(path, "-") == 0) {
        return say_usage("swarm", "the scripts use standard output; name a "
                                  "file with -o");
    }
    if (output_guard_input(path, trial->initial, &fault) == QRES_OK) {
        (void)output_open(&probe, path, trial->options->force, &fault);
        output_close(&probe);
    }
    return fault.result == QRES_OK ? EXIT_CODE_DONE : fault_say(&fault, path);
}

static enum exit_code export_trial_model(const struct trial *trial,
                                         const struct trial_member *member,
                                         const char *path, bool force) {
    const struct options options = {.operands = trial->options->operands,
                                    .operand_count = 1,
                                    .url = member->url,
                                    .model = trial->initial,
                                    .output = path,
                                    .timeout = "2",
                                    .force = force,
                                    .quiet = true};

    return run_swarm_model(&options);
}

static bool is_name_taken(const char *path) {
    struct platform_status status;

    return platform_lstat(path, &status) == 0;
}

static bool rename_result(const char *from, const char *to) {
    if (platform_rename(from, to) != 0 || folder_sync(to) != 0) {
        say("%s: cannot rename to %s: %s", from, to, strerror(errno));
        return false;
    }
    return true;
}

static bool keep_earlier_result(const struct trial *trial, const char *path) {
    char kept[TRIAL_PATH_SIZE];
    unsigned number = 0;

    do {
        (void)snprintf(kept, sizeof kept, "%s/model-%u.npz", trial->directory,
                       ++number);
    } while (is_name_taken(kept));
    if (!rename_result(path, kept)) {
        return false;
    }
    if (!trial->options->quiet) {
        say("kept the earlier %s as %s", path, kept);
    }
    return true;
}

/* The earlier result keeps its name until the new one is complete. */
static enum exit_code rotate_result(const struct trial *trial,
                                    const struct trial_member *member,
                                    const char *path) {
    char staged[TRIAL_PATH_SIZE];
    enum exit_code code;

    (void)snprintf(staged, sizeof staged, "%s/.staged.npz", trial->work);
    code = export_trial_model(trial, member, staged, true);
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (is_name_taken(path) && !keep_earlier_result(trial, path)) {
        return EXIT_CODE_IO;
    }
    return rename_result(staged, path) ? EXIT_CODE_DONE : EXIT_CODE_IO;
}

enum exit_code trial_save_model(const struct trial *trial,
                                const struct trial_models *models) {
    const struct options *options = trial->options;
    char usual[TRIAL_PATH_SIZE];
    const char *path = options->output != NULL ? options->output : usual;
    enum exit_code code = EXIT_CODE_IO;

    (void)snprintf(usual, sizeof usual, "%s/model.npz", trial->directory);
    if (models->newest != NULL) {
        code = options->output != NULL
                   ? export_trial_model(trial, models->newest, path,
                                        options->force)
                   : rotate_result(trial, models->newest, path);
    }
    if (code != EXIT_CODE_DONE) {
        say("the model was not saved; export it with `qres swarm model --state "
            "%s/node-%02u --model %s -o OUT.npz`",
            trial->work, (unsigned)trial->members[0].node, trial->initial);
    } else if (!options->quiet) {
        say("saved the model after step %lld as %s", models->steps, path);
    }
    return code;
}
