/*
 * program_target.c: delivers notifications to the `exec` program.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 7.
 */
#include "program_target.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_cli.h"
#include "base_os.h"
#include "hook.h"
#include "state_file.h"
#include "wall_clock.h"

#define LINE_SIZE       4096 /* a longer line is logged in pieces */
#define ID_VARIABLE     "QRES_NOTIFICATION_ID=%016" PRIx64
#define VARIABLE_COUNT  13
#define EVENT_ARGUMENTS 3

struct program_run {
    struct program_target *program;
    struct child *child;
    struct notify_delivery *delivery;
    struct program_run *next;
};

struct program_target {
    struct target_type type;
    const struct hook *hook;
    const char *name;
    const char **words; /* with room for the arguments of an event */
    size_t word_count;
    struct program_run *runs;
    bool is_closed;
};

static void free_if_unused(struct program_target *program) {
    if (program->is_closed && program->runs == NULL) {
        free(program->words);
        free(program);
    }
}

static size_t on_program_errors(void *context, void *output, size_t size) {
    const char *name = ((const struct program_run *)context)->program->name;
    const char *line = output;
    size_t left = size;

    for (const char *end; (end = memchr(line, '\n', left)) != NULL;) {
        news("%s: %.*s", name, (int)(end - line), line);
        left -= (size_t)(end + 1 - line);
        line = end + 1;
    }
    if (left == LINE_SIZE) {
        news("%s: %.*s", name, LINE_SIZE, line);
        left = 0;
    }
    return size - left;
}

static void on_program_end(void *context, const struct child_result *result) {
    struct program_run *run = context;
    struct program_target *program = run->program;
    struct program_run **link = &program->runs;

    if (result->size != 0) {
        news("%s: %s", program->name, (const char *)result->output);
    }
    if (result->has_failed) {
        news("%s: the exec program %s", program->name, result->failure);
    }
    if (!program->is_closed) {
        run->delivery->on_done(
            run->delivery, result->has_failed ? DELIVERY_FAILED : DELIVERY_DONE,
            result->failure);
    }
    while (*link != run) {
        link = &(*link)->next;
    }
    *link = run->next;
    free(run);
    free_if_unused(program);
}

/*
 * A program outlives its recorder, which may never start again. If it does, the
 * old instance must not deliver its notification after later ones. Only the
 * environment proves that the number has not passed to another process.
 */
static void end_leftover(const struct notify_delivery *delivery) {
    FILE *file = fopen(STATE_PATH("/proc/%d/environ", delivery->process), "re");
    char expected[64];
    char *variable = NULL;
    size_t capacity = 0;

    if (file == NULL) {
        return;
    }
    (void)snprintf(expected, sizeof expected, ID_VARIABLE,
                   delivery->notification->id);
    while (getdelim(&variable, &capacity, '\0', file) > 0) {
        if (strcmp(variable, expected) == 0) {
            (void)kill(delivery->process, SIGKILL);
        }
    }
    free(variable);
    (void)fclose(file);
}

/* Each variable ends with a NUL byte. */
static int print_variables(const struct notify_delivery *delivery,
                           struct qres_buffer *out) {
    const struct notification *own = delivery->notification;
    char alert[17] = "";
    char priority[12] = "";
    char time[40];

    if (own->alert_id != 0) {
        (void)snprintf(alert, sizeof alert, "%016" PRIx64, own->alert_id);
    }
    if (own->priority != 0) {
        (void)snprintf(priority, sizeof priority, "%u", own->priority);
    }
    RETURN_IF_ERROR(state_file_print(
        out,
        "QRES_RULE=%s%cQRES_RULE_PRIORITY=%s%cQRES_SITE=%s%cQRES_LINK=%s%c",
        own->rule != NULL ? own->rule : "", 0, priority, 0,
        own->site != NULL ? own->site : "", 0,
        own->link != NULL ? own->link : "", 0));
    wall_clock_format_us((uint64_t)own->time_ms * 1000, 3, time);
    return state_file_print(
        out,
        ID_VARIABLE "%cQRES_ALERT_ID=%s%cQRES_ATTEMPT=%u%cQRES_REPEAT=%u%c"
                    "QRES_TIME=%s%cQRES_SERIES=%s%cQRES_TITLE=%s%c"
                    "QRES_MESSAGE=%s%cQRES_TEXT=%s%c",
        own->id, 0, alert, 0, delivery->attempt, 0, own->repeat, 0, time, 0,
        own->series, 0, own->title, 0, own->message, 0, own->text, 0);
}

/*
 * Its standard error goes through a pipe into the log, so a program that hangs
 * does not hold the recorder's own standard error open.
 */
static int start_run(struct program_run *run) {
    struct program_target *program = run->program;
    const struct notification *own = run->delivery->notification;
    /* Devices choose names, which must not pass for an option or a @FILE. */
    const bool has_dash = own->stream[0] == '-';
    const bool needs_space = own->line[0] == '-' || own->line[0] == '@';
    const char *event[EVENT_ARGUMENTS] = {
        own->kind,
        STATE_PATH("%s%s", has_dash ? "%2D" : "", own->stream + has_dash),
        STATE_PATH("%s%s", needs_space ? " " : "", own->line)};
    const char *variables[VARIABLE_COUNT + 1] = {0};
    const struct child_config config = {.loop = program->hook->loop,
                                        .program = program->name,
                                        .arguments = program->words + 1,
                                        .variables = variables,
                                        .channel = CHILD_STDERR,
                                        .output_max = LINE_SIZE,
                                        .on_output = on_program_errors,
                                        .on_end = on_program_end,
                                        .context = run};
    struct qres_buffer text = {0};
    int error;

    if (print_variables(run->delivery, &text) != QRES_OK) {
        return UV_ENOMEM;
    }
    variables[0] = (const char *)text.data;
    for (size_t i = 1; i < VARIABLE_COUNT; i++) {
        variables[i] = variables[i - 1] + strlen(variables[i - 1]) + 1;
    }
    memcpy(program->words + program->word_count, event, sizeof event);
    error = child_start(&run->child, &config);
    qres_buffer_free(&text);
    return error;
}

static void send_to_program(void *context, struct notify_delivery *delivery) {
    struct program_target *program = context;
    struct program_run *run = malloc(sizeof *run);
    int error = UV_ENOMEM;
    char reason[128];

    if (delivery->process > 0) {
        end_leftover(delivery);
    }
    if (run != NULL) {
        *run = (struct program_run){program, NULL, delivery, program->runs};
        error = start_run(run);
    }
    if (error == 0) {
        program->runs = run;
        delivery->process = child_process_id(run->child);
        return;
    }
    free(run);
    (void)snprintf(reason, sizeof reason, "cannot run the exec program: %s",
                   uv_strerror(error));
    delivery->on_done(delivery, DELIVERY_FAILED, reason);
}

static void cancel_program(void *context, struct notify_delivery *delivery) {
    const struct program_target *program = context;

    for (struct program_run *run = program->runs; run != NULL;
         run = run->next) {
        if (run->delivery == delivery) {
            child_set_timeout(run->child, 0);
        }
    }
}

static void close_program(void *context) {
    struct program_target *program = context;

    program->is_closed = true;
    for (struct program_run *run = program->runs; run != NULL;
         run = run->next) {
        child_detach(run->child);
    }
    free_if_unused(program);
}

bool program_target_open(struct notify_target *target, const struct hook *hook,
                         const char *exec, bool retries) {
    size_t count;
    const char **words = (void *)quoted_split(exec, EVENT_ARGUMENTS, &count);
    struct program_target *program =
        words != NULL ? malloc(sizeof *program) : NULL;

    if (program == NULL) {
        free(words);
        return false;
    }
    /* Some programs exit with an error after doing their work. */
    *program = (struct program_target){{.name = "exec",
                                        .running_max = 16,
                                        .attempt_max = retries ? 8 : 1,
                                        .send = send_to_program,
                                        .close = close_program,
                                        .cancel = cancel_program},
                                       hook,
                                       count != 0 ? words[0] : "",
                                       words,
                                       .word_count = count};
    *target =
        (struct notify_target){&program->type, program, exec, program->name, 0};
    return true;
}
