/*
 * life_cycle.c: starts, ticks, reloads and stops the recorder.
 *
 * Module: recorder/daemon.
 */
#include "life_cycle.h"

#include <stdlib.h>

#include "parts.h"

#define TICK_MS    1000
#define LAST_TICKS 5 /* for a disk that is full when all is over */

void recorder_stop(struct recorder *recorder) {
    recorder->is_ending = true;
    for (size_t i = 0; i < recorder->settings.count; i++) {
        source_close(&recorder->sources[i]);
    }
}

/*
 * Settings that are wrong are said, and the old ones hold. Else all ends as
 * ever and the program starts anew: nothing is left of the old settings.
 */
void recorder_reload(struct recorder *recorder) {
    for (size_t i = 0; i < recorder->settings.count; i++) {
        const struct source *source = &recorder->sources[i];

        if (source->type->can_restart != NULL &&
            !source->type->can_restart(source)) {
            return;
        }
    }
    recorder->is_again = recorder->check_settings(recorder);
    if (recorder->is_again) {
        news("reloading the configuration");
        for (size_t i = 0; i < recorder->settings.count; i++) {
            struct source *source = &recorder->sources[i];

            if (source->type->hand_over != NULL) {
                source->type->hand_over(source);
            }
        }
        web_hand_on(recorder->web);
        recorder_stop(recorder);
    }
}

/* `qres node leave`. A node without streams has nothing else to do. */
void recorder_leave_swarm(struct recorder *recorder) {
    if (recorder->status.membership == NULL) {
        return;
    }
    news("leaving the swarm until the next start");
    recorder->sink_context.membership = NULL;
    recorder->status.membership = NULL;
    membership_end(recorder->membership);
    if (recorder->settings.count == 0 && recorder->web == NULL) {
        recorder_stop(recorder);
    }
}

static bool join_swarm(struct recorder *recorder) {
    bool is_right = membership_open(&recorder->membership, &recorder->settings,
                                    recorder->state, &recorder->hook);

    recorder->sink_context.membership = is_right ? recorder->membership : NULL;
    recorder->status.membership = recorder->membership;
    return is_right;
}

/* Asked for by HTTP. */
static bool steer(void *context, bool is_member) {
    struct recorder *recorder = context;

    if (is_member ==
        (recorder->status.membership != NULL || recorder->is_joining)) {
        return false;
    }
    recorder->is_joining = is_member;
    if (!is_member) {
        recorder_leave_swarm(recorder);
    }
    return true;
}

/* Handles of the last membership are gone by the next second. */
static void join_again(struct recorder *recorder) {
    if (recorder->is_joining && !recorder->is_ending &&
        membership_is_over(recorder->membership)) {
        recorder->is_joining = false;
        membership_free(recorder->membership);
        recorder->membership = NULL;
        if (!join_swarm(recorder)) {
            recorder_leave_swarm(recorder);
        }
    }
}

static void share_forecast(struct recorder *recorder, bool is_behind) {
    const struct forecast_sharing_config config = {
        &recorder->loop, &recorder->settings, recorder->state,
        recorder->status.membership, is_behind};

    forecast_sharing_tick(&recorder->forecast, &config);
}

static void is_second(uv_timer_t *timer) {
    struct recorder *recorder = timer->data;
    /* A node without streams goes on until it is stopped. */
    bool is_over = recorder->settings.count != 0 || recorder->is_ending;
    bool is_done = is_over;
    bool is_failing = false;
    bool is_behind = false;
    bool was_busy = false; /* a slow attempt is not a failed one */

    process_load_tick(&recorder->status.load);
    join_again(recorder);
    if (!recorder->is_test) {
        tending_trim(&recorder->tending, &recorder->settings, recorder->state);
    }
    for (size_t i = 0; i < recorder->settings.count; i++) {
        was_busy |= recorder->sources[i].stream.is_busy;
        if (recorder->sources[i].part == NULL) { /* a table ticks its parts */
            source_tick(&recorder->sources[i]);
        }
        is_over &= recorder->sources[i].is_over;
        is_done &= source_is_done(&recorder->sources[i]);
        is_failing |= recorder->sources[i].stream.is_failing;
        is_behind |= source_is_behind(&recorder->sources[i]);
    }
    recorder->last_ticks += is_over && is_failing && !was_busy;
    if (!is_over && !recorder->is_test && !is_behind &&
        recorder->settings.count != 0) {
        tending_tick(&recorder->tending);
    }
    share_forecast(recorder, is_behind || is_over);
    if (!is_done && recorder->last_ticks < LAST_TICKS) {
        /* What is left need not wait for a second; a slow disk has its time. */
        (void)uv_timer_start(timer, is_second,
                             is_over && !is_failing ? 20 : TICK_MS, 0);
        return;
    }
    uv_close((uv_handle_t *)timer, NULL);
    recorder->on_finish(recorder);
    membership_end(recorder->membership);
    status_close(&recorder->status, recorder->is_again);
    web_close(recorder->web);
    tending_stop(&recorder->tending);
    forecast_sharing_stop(recorder->forecast);
    /* Nothing is recorded until the next start: that waits for no program. */
    hook_end(&recorder->hook, recorder->is_again ? 0 : LAST_TICKS * TICK_MS);
}

int recorder_start_timer(struct recorder *recorder) {
    int bad;

    recorder->timer.data = recorder;
    bad = uv_timer_init(&recorder->loop, &recorder->timer);
    return bad != 0 ? bad : uv_timer_start(&recorder->timer, is_second, 100, 0);
}

/* Every source is initialised, so that all can be closed after a failure. */
static bool init_sources(struct recorder *recorder) {
    const struct settings *settings = &recorder->settings;
    struct source *sources = recorder->sources;
    bool has_memory = true;

    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_config config = {.name = settings->streams[i].name,
                                             .state = recorder->state,
                                             .hook = &recorder->hook,
                                             .is_test = recorder->is_test};

        has_memory &= source_init(&sources[i], &settings->streams[i],
                                  &config) == QRES_OK &&
                      sink_table_attach(&sources[i].stream,
                                        &recorder->sink_context) == QRES_OK;
    }
    for (size_t i = settings->count; i-- > 0 && has_memory;) {
        const struct stream_setting *setting = &settings->streams[i];

        has_memory = setting->part == NULL ||
                     parts_add(&sources[setting->table], &sources[i],
                               setting->part) == QRES_OK;
    }
    if (!has_memory) {
        news("out of memory");
    }
    return has_memory;
}

static bool open_web(struct recorder *recorder) {
    const struct web_config config = {&recorder->settings,
                                      &recorder->status,
                                      &recorder->hook,
                                      &recorder->loop,
                                      steer,
                                      recorder};

    return recorder->settings.http == NULL || web_open(&recorder->web, &config);
}

int recorder_open(struct recorder *recorder) {
    int bad;

    recorder->hook =
        (struct hook){.loop = &recorder->loop, .exec = recorder->settings.exec};
    recorder->tending.hook = &recorder->hook;
    recorder->tending.words = recorder->words;
    recorder->sink_context.settings = &recorder->settings;
    bad = !init_sources(recorder);
    for (size_t i = 0; i < recorder->settings.count && bad == 0; i++) {
        bad = source_open(&recorder->sources[i]);
    }
    if (bad == 0 && recorder->settings.join_count != 0 && !recorder->is_test) {
        bad = !join_swarm(recorder);
    }
    if (bad != 0) {
        recorder_stop(recorder);
    } else if (!recorder->is_test) {
        recorder->status.sources = recorder->sources;
        recorder->status.count = recorder->settings.count;
        recorder->status.tending = &recorder->tending;
        status_open(&recorder->status, &recorder->loop, recorder->state);
        news("recording to %s", recorder->state);
        bad = !open_web(recorder);
        if (bad != 0) {
            recorder_stop(recorder);
        }
    }
    return bad;
}

void recorder_close(struct recorder *recorder) {
    for (size_t i = 0; i < recorder->settings.count; i++) {
        source_free(&recorder->sources[i], !recorder->is_stopped);
    }
    membership_free(recorder->membership);
    web_free(recorder->web);
    (void)uv_loop_close(&recorder->loop);
    forecast_sharing_free(recorder->forecast);
    tending_free(&recorder->tending);
    free(recorder->state);
    settings_free(&recorder->settings);
}
