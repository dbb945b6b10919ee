/*
 * rule_preview.c: counts how often a rule would have fired in the last 30 days.
 *
 * Module: recorder/rules. Spec: spec/dashboard_settings.md 3. It runs in a
 * child process.
 */
#include "base_json.h"
#include "directories.h"
#include "day_files.h"
#include "rule_replay_private.h"
#include "settings.h"
#include "wall_clock.h"

#define PREVIEW_S           (INT64_C(30) * 86400)
#define EXAMPLE_COUNT       10
#define SAMPLES_PER_TIMEOUT 65536 /* between two looks at the clock */

struct preview_alert {
    size_t series; /* its number */
    int64_t start_ms;
    int64_t end_ms; /* INT64_MAX: it is still firing */
    double worst;
};

struct preview {
    struct replay replay; /* first, for the callbacks */
    int64_t now_s;
    int64_t first_ms; /* of the values in that period */
    uint64_t deadline_ms;
    uint64_t sample_count;
    uint64_t fired_count;
    uint64_t firing_count;
    size_t example_count;
    struct preview_alert examples[EXAMPLE_COUNT + 1]; /* the newest first */
};

static void count_alert(struct replay *replay, const struct rule_series *series,
                        enum replay_kind kind, int64_t end_ms) {
    struct preview *preview = (struct preview *)replay;
    struct preview_alert *place = preview->examples + preview->example_count;

    if (end_ms < preview->replay.from_s * 1000) {
        return;
    }
    preview->fired_count++;
    preview->firing_count += kind == REPLAY_MET;
    for (; place != preview->examples && place[-1].start_ms < series->since_ms;
         place--) {
        *place = place[-1];
    }
    *place = (struct preview_alert){
        (size_t)(series - replay->set.state.series.items), series->since_ms,
        end_ms, series->worst};
    preview->example_count += preview->example_count < EXAMPLE_COUNT;
}

static void on_preview_sample(struct rule_set *set, struct rule_series *series,
                              const struct rule_sample *sample) {
    struct preview *preview = (struct preview *)set;

    /* Reading cannot be interrupted, and a partial count would mislead. */
    if (++preview->sample_count % SAMPLES_PER_TIMEOUT == 0 &&
        monotonic_ms() > preview->deadline_ms) {
        (void)fputs("n503 timeout the preview exceeds max-query-seconds; "
                    "select fewer series, or save the rule without a preview",
                    stdout);
        (void)fflush(stdout);
        _Exit(1);
    }
    if (sample->row->time_ms > preview->now_s * 1000 + 999) {
        return;
    }
    if (series->rule->first == NULL && !sample->is_unknown) {
        preview->first_ms = i64_min(preview->first_ms, sample->row->time_ms);
    }
    replay_put_sample(set, series, sample);
}

static void read_streams(struct replay *replay) {
    struct string_array names = {0};
    struct dir_list streams;
    const char *stream;

    (void)archive_list_streams(&streams, replay->set.directory);
    while ((stream = dir_list_next(&streams)) != NULL) {
        if (stream_name_is_stored(stream)) {
            replay->has_failed |= string_array_add(&names, stream) != QRES_OK;
        }
    }
    dir_list_close(&streams);
    replay_read(replay, names.items, names.count);
    string_array_free(&names);
}

static void finish_all_series(struct preview *preview) {
    struct replay *replay = &preview->replay;

    for (size_t i = 0; i < replay->tracks.count; i++) {
        struct rule_series *series = &replay->set.state.series.items[i];

        if (series->gate != NULL) {
            series->gate->created_s = 0; /* it need not wait for its partner */
        }
        if (series->seen_s != 0) {
            rule_evaluate_until(&replay->set, series, preview->now_s * 1000,
                                INT64_MIN);
        }
        if (series->phase == RULE_FIRING) {
            count_alert(replay, series, REPLAY_MET, INT64_MAX);
        }
    }
    rule_partner_survey(&replay->set, preview->now_s);
}

static void write_example(struct json *json, const struct rule_set *set,
                          const struct preview_alert *alert) {
    const struct rule_series *series = &set->state.series.items[alert->series];
    const struct rule_subject subject = rule_state_subject(&set->state, series);
    char stream[STREAM_NAME_SIZE];

    stream_name_list(set->directory, subject.stream, stream);
    json_open(json, NULL, '{');
    json_text(json, "stream", stream);
    json_text(json, "series", subject.series);
    json_integer(json, "start_ms", alert->start_ms);
    json_count_or_null(json, "end_ms", alert->end_ms != INT64_MAX,
                       (uint64_t)alert->end_ms);
    if (series->rule->setting->comparison->is_for_states) {
        json_null(json, "worst");
    } else {
        json_exact(json, "worst", alert->worst);
    }
    json_close(json, '}');
}

static void print_preview(const struct preview *preview) {
    const struct rule_set *set = &preview->replay.set;
    struct json json = {0};
    char text[HOOK_TEXT_SIZE];

    (void)putchar('y');
    json_open_compact(&json, NULL, '{');
    json_count_or_null(
        &json, "from_ms", preview->first_ms != INT64_MAX,
        (uint64_t)i64_max(preview->first_ms, preview->replay.from_s * 1000));
    json_integer(&json, "to_ms", preview->now_s * 1000);
    json_count(&json, "series", rule_count_series(set->rules.items));
    json_count(&json, "fired", preview->fired_count);
    json_count(&json, "firing", preview->firing_count);
    json_text(&json, "problem",
              set->rules.items->match == MATCH_NOTHING
                  ? "its stream has no rows from the last 30 days; check the "
                    "stream name"
                  : rule_explain(set->rules.items, text));
    json_open(&json, "latest", '[');
    for (size_t i = 0; i < preview->example_count; i++) {
        write_example(&json, set, &preview->examples[i]);
    }
    json_close(&json, ']');
    json_close(&json, '}');
}

int rule_preview_print(char **words) {
    struct preview preview = {
        {.set = {.directory = words[0], .on_sample = on_preview_sample},
         .on_excursion = count_alert},
        .now_s = wall_clock_s(),
        .first_ms = INT64_MAX,
        .deadline_ms = monotonic_ms() + 1000 * strtoull(words[2], NULL, 10)};

    preview.replay.from_s = preview.now_s - PREVIEW_S;
    preview.replay.end_s = preview.now_s + 1;
    (void)replay_open(&preview.replay, words + 1, 1);
    read_streams(&preview.replay);
    finish_all_series(&preview);
    if (preview.replay.has_failed) {
        (void)fputs("n503 memory out of memory", stdout);
    } else {
        print_preview(&preview);
    }
    replay_close(&preview.replay);
    return fflush(stdout) != 0 || preview.replay.has_failed;
}
