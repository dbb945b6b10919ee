/*
 * swarm_flower.c: starts the Python module that runs a Flower app.
 *
 * Program: qres. The module is bindings/python/qres/flower_command.py.
 */
#include "swarm_flower.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base_platform.h"
#include "beside_program.h"
#include "directories.h"
#include "input.h"
#include "output.h"
#include "swarm_founding.h"
#include "swarm_run.h"

/* A line with the app's directory. */
#define FLOWER_RECORD_NAME "flower.txt"

/* With -c, the current directory could shadow the packages. */
static const char flower_bootstrap[] =
    "import sys\n"
    "sys.path[:] = filter(None, sys.path)\n"
    "try:\n"
    "    from qres.flower_command import main\n"
    "except ImportError as error:\n"
    "    sys.exit(f'qres: {sys.executable}: {error}; install the qres package "
    "of this release there, or name another Python in $QRES_PYTHON')\n"
    "sys.exit(main())";

/* ---- the command -------------------------------------------------------- */

/* The wheel's command may run without its virtual environment on the PATH. */
static char *find_own_python(const struct options *options) {
    char *marker = find_beside_program(options, "../pyvenv.cfg", F_OK);
    char *python =
        marker != NULL ? find_beside_program(options, "python3", X_OK) : NULL;

    free(marker);
    return python;
}

static void add_word(struct flower_command *command, const char *word) {
    assert(command->count + 1 < sizeof command->words / sizeof *command->words);
    command->words[command->count++] = word;
}

static void add_setting(struct flower_command *command, const char *name,
                        const char *value) {
    if (value != NULL && *value != '\0') {
        add_word(command, name);
        add_word(command, value);
    }
}

static void begin_command(struct flower_command *command,
                          const struct options *options, const char *action,
                          const char *app) {
    const char *python = getenv("QRES_PYTHON");

    if (python == NULL || *python == '\0') {
        command->python = find_own_python(options);
        python = command->python != NULL ? command->python : "python3";
    }
    add_word(command, python);
    add_setting(command, "-c", flower_bootstrap);
    add_word(command, action);
    add_word(command, app);
}

enum exit_code flower_report_start(const struct flower_command *command,
                                   int error) {
    say("%s: cannot run: %s; a Flower app requires a Python with the packages "
        "qres and flwr, on the PATH or in $QRES_PYTHON",
        command->words[0], strerror(error));
    return EXIT_CODE_IO;
}

void flower_command_free(struct flower_command *command) {
    free(command->python);
    free(command->saved);
}

/* ---- create ------------------------------------------------------------- */

enum exit_code flower_check_options(const struct options *options) {
    const char *refused = options->untrusted               ? "untrusted"
                          : options->microcontrollers      ? "microcontrollers"
                          : options->block_epsilon != NULL ? "block-epsilon"
                                                           : NULL;

    if (options->flower == NULL) {
        return options->run_config == NULL
                   ? EXIT_CODE_DONE
                   : say_usage("swarm", "--run-config requires --flower APP");
    }
    if (options->model != NULL) {
        return say_usage("swarm", "--flower takes the initial weights from the "
                                  "app; omit --model");
    }
    if (refused != NULL) {
        return say_usage("swarm",
                         "--%s does not apply to a Flower app, because such a "
                         "swarm does not compute the app's FedAvg; omit it, or "
                         "use qres.train_flower() with --model",
                         refused);
    }
    return EXIT_CODE_DONE;
}

static enum exit_code read_model_from(const struct flower_command *command,
                                      const char *app, uint8_t **model,
                                      size_t *size) {
    struct process_tree python = {0};
    struct fault fault = {0};
    char path[32];
    int ends[2];
    int error;

    if (process_pipe(ends) != 0) {
        return flower_report_start(command, errno);
    }
    (void)signal(SIGCHLD, SIG_DFL); /* ignoring it discards exit statuses */
    error = process_tree_start(&python, command->words, ends[1], STDERR_FILENO);
    (void)close(ends[1]);
    (void)snprintf(path, sizeof path, "/dev/fd/%d", ends[0]);
    if (error == 0 && input_read_all(path, model, size, &fault) != QRES_OK) {
        process_tree_stop(&python);
    }
    (void)close(ends[0]);
    process_tree_wait(&python);
    if (error != 0) {
        return flower_report_start(command, error);
    }
    if (fault.result != QRES_OK) {
        return fault_say(&fault, app);
    }
    if (python.status == EXIT_CODE_USAGE) { /* a refusal, which it explained */
        return EXIT_CODE_USAGE;
    }
    if (python.status != 0 || *size == 0) {
        say("%s: cannot obtain the initial weights: %s exited with status %d",
            app, command->words[0], python.status);
        return EXIT_CODE_IO;
    }
    return EXIT_CODE_DONE;
}

enum exit_code flower_read_model(const struct options *options, unsigned groups,
                                 uint8_t **model, size_t *size) {
    struct flower_command command = {0};
    enum exit_code code;
    char members[16];
    char count[16];

    (void)snprintf(members, sizeof members, "%u", (unsigned)options->members);
    (void)setenv("QRES_MEMBERS", members, 1);
    begin_command(&command, options, "create", options->flower);
    (void)snprintf(count, sizeof count, "%u", groups);
    add_setting(&command, "groups", count);
    add_setting(&command, "run-config", options->run_config);
    code = read_model_from(&command, options->flower, model, size);
    flower_command_free(&command);
    return code;
}

enum exit_code flower_finish_swarm(const struct options *options,
                                   const struct swarm_founding *founding) {
    char *app = platform_real_path(options->flower);
    const char *line = app != NULL ? app : options->flower;
    struct output output = {.fd = -1};
    struct fault fault = {0};
    char path[TRIAL_PATH_SIZE];
    int result;

    (void)snprintf(path, sizeof path, "%s/" FLOWER_RECORD_NAME, founding->name);
    result = output_open(&output, path, false, &fault);
    if (result == QRES_OK) {
        result = output_write(&output, line, strlen(line), &fault);
    }
    if (result == QRES_OK) {
        result = output_write(&output, "\n", 1, &fault);
    }
    result = output_finish(&output, result, &fault);
    free(app);
    if (result != QRES_OK) {
        swarm_founding_undo(founding);
        return fault_say(&fault, path);
    }
    return EXIT_CODE_DONE;
}

static void print_shell_option(const char *name, const char *value) {
    bool is_quoted = strpbrk(value, " \t\n\"#$&'()*;<>?[\\`{|~") != NULL;

    printf(" --%s %s", name, is_quoted ? "'" : "");
    for (; *value != '\0'; value++) {
        if (*value == '\'') {
            (void)fputs("'\\'", stdout);
        }
        putchar(*value);
    }
    (void)fputs(is_quoted ? "'" : "", stdout);
}

void flower_print_next_steps(const struct options *options,
                             const struct swarm_founding *founding) {
    const struct net_address *first = &founding->contacts.items[0];
    char contact[NET_TEXT_SIZE];

    net_address_format(first, contact);
    printf(
        "next:     copy the app, " SWARM_MODEL_NAME
        " and a different join file, but not authority.key, to each member.\n"
        "          Start each as you start member 1 at %s:\n"
        "          qres swarm run node-%0*d.join --members %u --listen %u",
        contact, swarm_founding_digits(founding->seats), 1,
        (unsigned)options->members, (unsigned)first->port);
    print_shell_option("flower", options->flower);
    putchar('\n');
}

/* ---- run ---------------------------------------------------------------- */

static enum exit_code read_saved_app(struct flower_command *command,
                                     const char *directory) {
    struct fault fault = {0};
    char path[TRIAL_PATH_SIZE];
    uint8_t *bytes = NULL;
    size_t size = 0;
    char *end;

    (void)snprintf(path, sizeof path, "%s/" FLOWER_RECORD_NAME, directory);
    if (!platform_exists(path)) {
        return EXIT_CODE_DONE;
    }
    if (input_read_all(path, &bytes, &size, &fault) != QRES_OK) {
        return fault_say(&fault, path);
    }
    command->saved = (char *)bytes;
    end = size != 0 ? memchr(bytes, '\n', size) : NULL;
    if (end == NULL) {
        say("%s: expected the app's directory on one line; delete the file, "
            "and use --flower",
            path);
        return EXIT_CODE_IO;
    }
    *end = '\0';
    return EXIT_CODE_DONE;
}

enum exit_code flower_find_command(struct flower_command *command,
                                   const struct options *options,
                                   const char *directory, const char *work,
                                   bool is_alone) {
    enum exit_code code = read_saved_app(command, directory);
    const char *app =
        options->flower != NULL ? options->flower : command->saved;

    if (code == EXIT_CODE_DONE && app != NULL) {
        begin_command(command, options, is_alone ? "member" : "trial", app);
        add_setting(command, "work", work);
        add_setting(command, "run-config", options->run_config);
        add_setting(command, "node-config", options->node_config);
    }
    return code;
}
