/*
 * forecast_sharing.c: submits forecast weights and stores the global model.
 *
 * Module: recorder/node. Spec: spec/forecasting.md 6 and 7.
 */
#include "recorder_node.h"

#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_hourly.h"
#include "base_collections.h"
#include "hook.h"
#include "own_program.h"
#include "settings.h"
#include "wall_clock.h"

/* The child's output. Both processes run the same executable. */
struct fit_result {
    struct fault fault; /* why there is no vector, or 0 */
    char column[HOURLY_NAME_SIZE];
    size_t known; /* hours with a value */
    double vector[FORECAST_VECTOR_LENGTH];
};

#define FIT_RETRY_S   3600
#define STORE_RETRY_S 60
#define CYCLE_STEPS   8 /* between submissions: two days by default */
#define SLACK_STEPS   2 /* for a slow fit or a missed step */

struct forecast_sharing {
    struct forecast_sharing_config config;
    char stream[STREAM_NAME_SIZE]; /* empty: the recorder has none */
    const char *column;            /* "": the default */

    struct child *child; /* NULL: no fit is running */
    uint64_t period;     /* of the last fit, plus 1 */
    int64_t retry_s;     /* of a fit that failed; 0: it did not */
    int logged; /* the result of the last fit that was logged, minus 1 */
    bool is_stopped;

    uv_work_t work;
    struct fleet_weights weights; /* the worker's while `is_storing` */
    struct fault store_fault;     /* the same */
    int64_t store_retry_s;
    bool is_storing;
    bool has_stored;
};

/* ---- fitting and submitting --------------------------------------------- */

/* Logs a result that differs from the one before. `fit` is NULL on error. */
static void report_fit(struct forecast_sharing *sharing,
                       const struct fit_result *fit,
                       const struct fault *fault) {
    sharing->retry_s =
        fault->result == QRES_OK ? 0 : wall_clock_s() + FIT_RETRY_S;
    if (sharing->logged == fault->result - 1) {
        return;
    }
    sharing->logged = fault->result - 1;
    if (fit != NULL) {
        news("%s: sharing forecast weights for column %s, fitted to %zu hours",
             sharing->stream, fit->column, fit->known);
    } else {
        news("%s: receiving forecast weights without sharing any: %s",
             sharing->stream,
             fault->result == QRES_E_FOUND ? "the stream has no rows yet"
                                           : fault->reason);
    }
}

static void on_fitted(void *context, const struct child_result *result) {
    struct forecast_sharing *sharing = context;
    const struct fit_result *fit = result->output;
    struct fault fault = {0};

    if (sharing->is_stopped || sharing->config.membership == NULL) {
        return;
    }
    if (result->size != sizeof *fit) {
        (void)fault_set(&fault, QRES_E_END,
                        "the fitting process failed; will retry in an hour");
    } else if (fit->fault.result != QRES_OK) {
        fault = fit->fault;
    } else {
        const struct model_submission weights = {.values = fit->vector,
                                                 .count =
                                                     FORECAST_VECTOR_LENGTH,
                                                 .error = NAN};

        (void)membership_submit(sharing->config.membership, &weights, &fault);
    }
    report_fit(sharing, fault.result == QRES_OK ? fit : NULL, &fault);
}

static void start_fit(struct forecast_sharing *sharing) {
    const char *arguments[] = {FIT_OPTION, sharing->config.state,
                               sharing->stream, sharing->column, NULL};
    const struct child_config config = {.loop = sharing->config.loop,
                                        .arguments = arguments,
                                        .ends_with_parent = true,
                                        .output_max = sizeof(struct fit_result),
                                        .on_end = on_fitted,
                                        .context = sharing};
    struct fault fault = {0};
    int error = own_program_start(&sharing->child, config);

    if (error != 0) {
        (void)fault_set(&fault, QRES_E_IO,
                        "cannot start the fitting process: %s; will retry in "
                        "an hour",
                        uv_strerror(error));
        report_fit(sharing, NULL, &fault);
    }
}

/*
 * All members publish in the same step, and before their previous vectors stop
 * counting. A joining node therefore always finds a global model.
 */
static void fit_if_due(struct forecast_sharing *sharing,
                       const struct swarm_info *info) {
    uint64_t now_us = wall_clock_us();
    uint64_t step =
        now_us < info->start_us ? 0 : (now_us - info->start_us) / info->step_us;
    uint64_t steps =
        info->valid_steps > SLACK_STEPS ? info->valid_steps - SLACK_STEPS : 1;
    uint64_t period =
        (step + 1) / (steps < CYCLE_STEPS ? steps : CYCLE_STEPS) + 1;
    bool is_due = period != sharing->period ||
                  (sharing->retry_s != 0 ? wall_clock_s() >= sharing->retry_s
                                         : info->submissions == 0);

    if (is_due && sharing->child == NULL && sharing->stream[0] != '\0' &&
        !sharing->config.is_behind) {
        sharing->period = period;
        start_fit(sharing);
    }
}

/* ---- storing the global model ------------------------------------------- */

static void on_store(uv_work_t *work) {
    struct forecast_sharing *sharing = work->data;

    (void)fleet_weights_write(&sharing->weights, sharing->config.state,
                              &sharing->store_fault);
}

static void on_stored(uv_work_t *work, int status) {
    struct forecast_sharing *sharing = work->data;

    (void)status;
    sharing->is_storing = false;
    if (sharing->store_fault.result != QRES_OK) {
        if (sharing->store_retry_s == 0) {
            news("cannot store the fleet's forecast weights in %s; will "
                 "retry every minute",
                 sharing->store_fault.reason);
        }
        sharing->weights.digest[0] = '\0';
        sharing->store_retry_s = wall_clock_s() + STORE_RETRY_S;
        return;
    }
    if (!sharing->has_stored || sharing->store_retry_s != 0) {
        news("stored the forecast weights of %u members of swarm %s",
             sharing->weights.members, sharing->weights.swarm);
    }
    sharing->has_stored = true;
    sharing->store_retry_s = 0;
}

static void store_if_new(struct forecast_sharing *sharing,
                         const struct swarm_info *info) {
    struct fleet_weights *weights = &sharing->weights;
    char digest[sizeof weights->digest];
    struct swarm_model model;

    if (sharing->is_storing || wall_clock_s() < sharing->store_retry_s ||
        !membership_model(sharing->config.membership, SWARM_VIEW_GLOBAL,
                          &model) ||
        model.is_estimate) {
        return;
    }
    (void)scalar_put_hex(model.digest, sizeof model.digest, digest);
    if (strcmp(digest, weights->digest) == 0) {
        return;
    }
    (void)snprintf(weights->swarm, sizeof weights->swarm, "%s", info->name);
    (void)snprintf(weights->stream, sizeof weights->stream, "%.*s",
                   (int)sizeof weights->stream - 1, sharing->stream);
    (void)snprintf(weights->column, sizeof weights->column, "%s",
                   sharing->column);
    memcpy(weights->digest, digest, sizeof digest);
    memcpy(weights->vector, model.weights, sizeof weights->vector);
    weights->members = model.members;
    weights->time_s =
        (int64_t)((info->start_us + (model.step + 1) * info->step_us) /
                  1000000);
    sharing->store_fault = (struct fault){0};
    sharing->work.data = sharing;
    sharing->is_storing = uv_queue_work(sharing->config.loop, &sharing->work,
                                        on_store, on_stored) == 0;
}

/* ---- life cycle --------------------------------------------------------- */

static struct forecast_sharing *
create_sharing(const struct forecast_sharing_config *config) {
    struct forecast_sharing *sharing = calloc(1, sizeof *sharing);
    const char *column;

    if (sharing != NULL) {
        sharing->config = *config;
        if (settings_has_speaker(config->settings, &column)) {
            (void)settings_speaker_name(config->settings, sharing->stream);
        }
        sharing->column = column != NULL ? column : "";
    }
    return sharing;
}

void forecast_sharing_tick(struct forecast_sharing **sharing,
                           const struct forecast_sharing_config *config) {
    struct swarm_info info;
    bool is_member = membership_describe(config->membership, &info) &&
                     info.is_forecast && info.length == FORECAST_VECTOR_LENGTH;

    if (*sharing == NULL && is_member) {
        *sharing = create_sharing(config);
    }
    if (*sharing == NULL) {
        return;
    }
    /* The worker reads `state`, so only the fields that change are written. */
    (*sharing)->config.membership = config->membership;
    (*sharing)->config.is_behind = config->is_behind;
    if (is_member) {
        store_if_new(*sharing, &info);
        fit_if_due(*sharing, &info);
    }
}

void forecast_sharing_stop(struct forecast_sharing *sharing) {
    if (sharing == NULL) {
        return;
    }
    sharing->is_stopped = true;
    child_kill(sharing->child, SIGKILL);
}

void forecast_sharing_free(struct forecast_sharing *sharing) {
    free(sharing);
}

/* ---- fit child ----------------------------------------------------------- */

/*
 * The child process that fits a recorder's forecast weights. Spec:
 * spec/forecasting.md 6.
 */

#define AGE_MAX_DAYS 7 /* a dead sensor must not hold the fleet in its season */

static void fit(const struct hourly_request *request,
                struct fit_result *result) {
    static struct hourly_series series;
    struct forecaster forecaster;

    if (hourly_series_read(&series, request, &result->fault) != QRES_OK) {
        return;
    }
    memcpy(result->column, series.column, sizeof result->column);
    if (request->now_s - series.last_s > AGE_MAX_DAYS * INT64_C(86400)) {
        (void)fault_set(&result->fault, QRES_E_RANGE,
                        "the last value is more than %d days old; check the "
                        "source and its timestamps",
                        AGE_MAX_DAYS);
        return;
    }
    if (forecaster_init(&forecaster, series.values, series.count,
                        &result->fault) == QRES_OK) {
        (void)forecaster_fit_vector(&forecaster, result->vector,
                                    &result->fault);
    }
    result->known = forecaster.known;
    forecaster_free(&forecaster);
}

int fit_child_run(char **words) {
    static struct fit_result result;
    const struct hourly_request request = {
        .state = words[0],
        .source = words[1],
        .column = words[2][0] == '\0' ? NULL : words[2],
        .now_s = wall_clock_s()};

    fit(&request, &result);
    return fwrite(&result, sizeof result, 1, stdout) != 1 ||
           fflush(stdout) != 0;
}
