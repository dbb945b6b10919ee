/*
 * forecast_sharing.c: submits forecast weights and stores the global model.
 *
 * Module: recorder/forecasting. Spec: spec/forecasting.md 6 and 7.
 */
#include "forecast_sharing.h"

#include <math.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fit_child.h"
#include "fleet_weights.h"
#include "own_program.h"
#include "wall_clock.h"

#define FIT_RETRY_S   3600
#define STORE_RETRY_S 60
#define CYCLE_STEPS   8 /* between submissions: two days by default */
#define SLACK_STEPS   2 /* for a slow fit or a missed step */

struct forecast_sharing {
    struct forecast_sharing_config config;
    char stream[STREAM_NAME_SIZE]; /* empty: the recorder has none */
    const char *column;            /* "": the default */

    uv_process_t process;
    uv_pipe_t pipe;
    unsigned handles; /* that are open */
    struct fit_result fit;
    size_t fit_size; /* bytes received */
    uint64_t period; /* of the last fit, plus 1 */
    int64_t retry_s; /* of a fit that failed; 0: it did not */
    int logged;      /* the result of the last fit that was logged, minus 1 */
    bool is_stopped;

    uv_work_t work;
    struct fleet_weights weights; /* the worker's while `is_storing` */
    struct fault store_fault;     /* the same */
    int64_t store_retry_s;
    bool is_storing;
    bool has_stored;
};

/* ---- fitting and submitting --------------------------------------------- */

/* A result is logged when it differs from the one before. */
static void report_fit(struct forecast_sharing *sharing,
                       const struct fault *fault) {
    const struct fit_result *fit = &sharing->fit;

    sharing->retry_s =
        fault->result == QRES_OK ? 0 : wall_clock_s() + FIT_RETRY_S;
    if (sharing->logged == fault->result - 1) {
        return;
    }
    sharing->logged = fault->result - 1;
    if (fault->result == QRES_OK) {
        news("%s: sharing forecast weights for column %s, fitted to %zu hours",
             sharing->stream, fit->column, fit->known);
    } else {
        news("%s: receiving forecast weights without sharing any: %s",
             sharing->stream,
             fault->result == QRES_E_FOUND ? "the stream has no rows yet"
                                           : fault->reason);
    }
}

static void on_closed(uv_handle_t *handle) {
    struct forecast_sharing *sharing = handle->data;
    struct fault fault = {0};

    if (--sharing->handles != 0 || sharing->is_stopped ||
        sharing->config.membership == NULL) {
        return;
    }
    if (sharing->fit_size != sizeof sharing->fit) {
        (void)fault_set(&fault, QRES_E_END,
                        "the fitting process failed; will retry in an hour");
    } else if (sharing->fit.fault.result != QRES_OK) {
        fault = sharing->fit.fault;
    } else {
        (void)membership_submit(sharing->config.membership, sharing->fit.vector,
                                FORECAST_VECTOR_LENGTH, NAN, &fault);
    }
    report_fit(sharing, &fault);
}

static void on_child_exit(uv_process_t *process, int64_t code, int number) {
    (void)code;
    (void)number;
    uv_close((uv_handle_t *)process, on_closed);
}

static void on_allocate(uv_handle_t *handle, size_t size, uv_buf_t *buffer) {
    struct forecast_sharing *sharing = handle->data;

    (void)size;
    *buffer = uv_buf_init((char *)&sharing->fit + sharing->fit_size,
                          (unsigned)(sizeof sharing->fit - sharing->fit_size));
}

static void on_read(uv_stream_t *pipe, ssize_t size, const uv_buf_t *buffer) {
    struct forecast_sharing *sharing = pipe->data;

    (void)buffer;
    sharing->fit_size += size > 0 ? (size_t)size : 0;
    if (size < 0 || sharing->fit_size == sizeof sharing->fit) {
        uv_close((uv_handle_t *)pipe, on_closed);
    }
}

/* Every failure ends in on_closed() or report_fit(). */
static void start_fit(struct forecast_sharing *sharing) {
    static char option[] = FIT_OPTION;
    char program[OWN_PROGRAM_SIZE];
    char *words[] = {program,
                     option,
                     strdup(sharing->config.state),
                     strdup(sharing->stream),
                     strdup(sharing->column),
                     NULL};
    uv_stdio_container_t files[3] = {
        {.flags = UV_IGNORE},
        {.flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE,
         .data.stream = (uv_stream_t *)&sharing->pipe},
        {.flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO}};
    const uv_process_options_t options = {.file = program,
                                          .args = words,
                                          .exit_cb = on_child_exit,
                                          .stdio_count = 3,
                                          .stdio = files};
    struct fault fault = {0};

    if (words[2] == NULL || words[3] == NULL || words[4] == NULL ||
        own_program(program) != 0 ||
        uv_pipe_init(sharing->config.loop, &sharing->pipe, 0) != 0) {
        (void)fault_set(&fault, QRES_E_MEMORY,
                        "cannot start the fitting process; will retry in an "
                        "hour");
        report_fit(sharing, &fault);
    } else {
        sharing->pipe.data = sharing;
        sharing->process.data = sharing;
        sharing->handles = 2;
        sharing->fit_size = 0;
        if (uv_spawn(sharing->config.loop, &sharing->process, &options) != 0) {
            uv_close((uv_handle_t *)&sharing->process, on_closed);
            uv_close((uv_handle_t *)&sharing->pipe, on_closed);
        } else if (uv_read_start((uv_stream_t *)&sharing->pipe, on_allocate,
                                 on_read) != 0) {
            uv_close((uv_handle_t *)&sharing->pipe, on_closed);
        }
    }
    free(words[2]);
    free(words[3]);
    free(words[4]);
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

    if (is_due && sharing->handles == 0 && sharing->stream[0] != '\0' &&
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
            news("cannot store the fleet's forecast weights in %s/%s: %s; will "
                 "retry every minute",
                 sharing->config.state, FLEET_WEIGHTS_FILE,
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
    for (size_t i = 0; i < sizeof model.digest; i++) {
        (void)snprintf(digest + 2 * i, 3, "%02x", model.digest[i]);
    }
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
    if (sharing->handles != 0 &&
        !uv_is_closing((uv_handle_t *)&sharing->process)) {
        (void)uv_process_kill(&sharing->process, SIGKILL);
    }
}

void forecast_sharing_free(struct forecast_sharing *sharing) {
    free(sharing);
}
