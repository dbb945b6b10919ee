/*
 * web_storage.c: the storage figures, as JSON and as metrics.
 *
 * Module: recorder/daemon. /metrics is answered at once, so it contains the
 * result of a periodic survey.
 */
#include <inttypes.h>
#include <signal.h>

#include "own_program.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"

#define SURVEY_FIRST_MS    2000
#define SURVEY_PERIOD_MS   60000
#define SURVEY_REST_FACTOR 200 /* surveys take at most 0.5 % of the time */
#define SURVEY_REST_MAX_MS 3600000
#define SURVEY_OUTPUT_MAX  4096

struct survey_command {
    char limits[3][24];
    const char *words[STORAGE_ARGUMENT_COUNT + 2];
};

static void make_survey_command(struct survey_command *command,
                                const struct web *web, const char *format) {
    const struct settings *settings = web->config.settings;
    const uint64_t limits[] = {settings->keep_size, settings->keep_days,
                               settings->keep_hours_days};

    *command = (struct survey_command){
        .words = {STORAGE_OPTION, web->config.status->state, command->limits[0],
                  command->limits[1], command->limits[2], format}};
    for (unsigned i = 0; i < 3; i++) {
        (void)snprintf(command->limits[i], sizeof command->limits[i],
                       "%" PRIu64, limits[i]);
    }
}

void web_storage(const struct web_call *call) {
    struct survey_command command = {0};
    const struct web_child child = {.words = command.words, .type = HTTP_JSON};

    make_survey_command(&command, call->web, "json");
    web_run_child(call->web, call->request, &child, call->exchange);
}

static void on_survey_end(void *context, const struct child_result *result) {
    struct web_survey *survey = context;
    uint64_t rest_ms =
        SURVEY_REST_FACTOR * (uv_now(survey->timer.loop) - survey->due_ms);

    free(survey->metrics);
    survey->metrics = result->has_failed ? NULL : strdup(result->output);
    survey->due_ms +=
        rest_ms < SURVEY_REST_MAX_MS ? rest_ms : SURVEY_REST_MAX_MS;
}

static void on_survey_timer(uv_timer_t *timer) {
    struct web *web = timer->data;
    struct survey_command command = {0};
    const struct child_config config = {.loop = timer->loop,
                                        .arguments = command.words,
                                        .priority = UV_PRIORITY_BELOW_NORMAL,
                                        .ends_with_parent = true,
                                        .output_max = SURVEY_OUTPUT_MAX,
                                        .on_end = on_survey_end,
                                        .context = &web->survey};

    if (web->survey.child == NULL &&
        uv_now(timer->loop) >= web->survey.due_ms) {
        web->survey.due_ms = uv_now(timer->loop);
        make_survey_command(&command, web, "metrics");
        (void)own_program_start(&web->survey.child, config);
    }
}

void web_survey_open(struct web *web) {
    (void)uv_timer_init(web->config.loop, &web->survey.timer);
    web->survey.timer.data = web;
    (void)uv_timer_start(&web->survey.timer, on_survey_timer, SURVEY_FIRST_MS,
                         SURVEY_PERIOD_MS);
}

void web_survey_close(struct web *web) {
    child_kill(web->survey.child, SIGKILL);
    uv_close((uv_handle_t *)&web->survey.timer, NULL);
}
