/*
 * run_command.c: run, replay, list and attack.
 *
 * Program: qres-sim.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adversary.h"
#include "outcome.h"
#include "shelf.h"

/* ---- reports ------------------------------------------------------------- */

FILE *report_open(const char *path) {
    FILE *file = strcmp(path, "-") == 0 ? stdout : fopen(path, "wb");

    if (file == NULL) {
        (void)say(EXIT_CODE_IO, "%s: %s", path, strerror(errno));
    }
    return file;
}

enum exit_code report_close(FILE *file, const char *path) {
    if (ferror(file) != 0 || (file != stdout && fclose(file) != 0)) {
        return say(EXIT_CODE_IO, "%s: cannot write the report", path);
    }
    return EXIT_CODE_DONE;
}

enum exit_code reports_check(const struct sim_options *options) {
    const char *const paths[] = {options->json, options->csv, options->html,
                                 options->reputation};
    unsigned to_stdout = 0;

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        struct stat info;
        FILE *file;

        if (paths[i] == NULL || strcmp(paths[i], "-") == 0) {
            to_stdout += paths[i] != NULL;
            continue;
        }
        if (stat(paths[i], &info) == 0) {
            if (!options->force && S_ISREG(info.st_mode)) {
                return say(EXIT_CODE_IO,
                           "%s: file exists; use --force to replace it",
                           paths[i]);
            }
            continue;
        }
        file = fopen(paths[i], "wb");
        if (file == NULL) {
            return say(EXIT_CODE_IO, "%s: %s", paths[i], strerror(errno));
        }
        (void)fclose(file);
        (void)remove(paths[i]);
    }
    return to_stdout <= 1
               ? EXIT_CODE_DONE
               : say(EXIT_CODE_USAGE, "only one report can go to standard "
                                      "output; give the others a file name");
}

static enum exit_code write_reports(const struct session *session) {
    const struct sim_options *options = session->options;
    enum exit_code code = EXIT_CODE_DONE;

    if (options->json != NULL) {
        code = report_json(session, options->json);
    }
    if (options->csv != NULL && code == EXIT_CODE_DONE) {
        code = report_csv(session, options->csv);
    }
    if (options->html != NULL && code == EXIT_CODE_DONE) {
        code = report_html(session, options->html);
    }
    return code;
}

static void print_summary(const struct session *session) {
    if (!sim_options_talk(session->options)) {
        return;
    }
    if (session->violations == 0) {
        (void)printf("All checks passed. Digest ");
    } else {
        (void)printf("%u %s failed. Digest ", session->violations,
                     session->violations == 1 ? "check" : "checks");
    }
    print_digest(stdout, session->digest);
    (void)printf("\n");
}

enum exit_code run_run(const struct sim_options *options) {
    struct session *session = malloc(sizeof *session);
    enum exit_code code;

    if (session == NULL) {
        return say(EXIT_CODE_FAULT, "out of memory");
    }
    code = session_open(session, options, options->operand);
    if (code == EXIT_CODE_DONE && options->view && !isatty(STDOUT_FILENO)) {
        code = say(EXIT_CODE_USAGE, "--view requires a terminal");
    }
    if (code == EXIT_CODE_DONE) {
        code = reports_check(options);
    }
    if (code == EXIT_CODE_DONE) {
        code = session_run(session);
    }
    if (code == EXIT_CODE_DONE) {
        print_summary(session);
        code = write_reports(session);
        if (code == EXIT_CODE_DONE && session->violations != 0) {
            code = EXIT_CODE_NO;
        }
    }
    session_close(session);
    free(session);
    return code == EXIT_CODE_LEFT
               ? say(EXIT_CODE_DONE,
                     "run stopped early; no checks were reported")
               : code;
}

/* ---- lists --------------------------------------------------------------- */

enum exit_code run_list(const struct sim_options *options) {
    static struct sim_scenarios scenarios;
    char error[SIM_ERROR_SIZE];

    for (size_t i = 0; i < sim_shelf_count; i++) {
        const struct sim_shelf_entry *entry = &sim_shelf[i];

        if (options->quiet) {
            (void)printf("%s\n", entry->name);
        } else if (sim_scenario_read(&scenarios, entry->name, entry->text, NULL,
                                     error) != QRES_OK) {
            return say(EXIT_CODE_DATA, "%s", error);
        } else {
            (void)printf("%-16s %s\n", entry->name, scenarios.runs[0].purpose);
        }
    }
    return EXIT_CODE_DONE;
}

enum exit_code run_attack(const struct sim_options *options) {
    if (strcmp(options->operand, "list") != 0) {
        return say(EXIT_CODE_USAGE,
                   "unknown attack action '%s': expected 'list'",
                   options->operand);
    }
    for (uint32_t i = 0; i < sim_adversary_count; i++) {
        (void)printf("%-16s %s\n", sim_adversaries[i]->name,
                     sim_adversaries[i]->purpose);
    }
    return EXIT_CODE_DONE;
}
