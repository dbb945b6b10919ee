/*
 * rule_replay.c: finds the excursions of a rule in stored rows.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.9. It runs in a child process.
 * Timestamps alone decide here, because all rows have arrived.
 */
#include <inttypes.h>

#include "behaviour_table.h"
#include "rule_replay_private.h"
#include "settings.h"

/* With a second condition, a value from long before can start an excursion. */
#define EARLIER_ROW_COUNT 100000
#define SORTED_RUN_COUNT  65536 /* bounds the memory of a preview */

enum { SERIES_WORD_COUNT = 3 }; /* its label, its mark and its partner */

static struct replay_track *find_track(const struct replay *replay,
                                       const struct rule_series *series) {
    return &replay->tracks.items[series - replay->set.state.series.items];
}

static void print_line(struct replay *replay, const struct rule_series *series,
                       enum replay_kind kind, int64_t end_ms) {
    struct replay_track *track = find_track(replay, series);
    char texts[3][RULE_VALUE_SIZE];

    replay->has_failed |=
        state_file_print(
            &track->lines, "%d\t%s\t%" PRId64 "\t%" PRId64 "\t%s\t%s\t%s\n",
            (int)kind, rule_state_subject(&replay->set.state, series).series,
            series->since_ms, end_ms, rule_number_text(series->worst, texts[0]),
            rule_value_text(&track->fired_value, texts[1]),
            rule_value_text(&series->value, texts[2])) != QRES_OK;
}

/* ---- conditions --------------------------------------------------------- */

/* Fires if the condition is known to hold at that time. */
static void hold_at(struct replay *replay, struct rule_series *series,
                    int64_t time_ms) {
    if (series->phase == RULE_PENDING &&
        time_ms - series->since_ms >= series->rule->setting->duration_ms) {
        series->phase = RULE_FIRING;
        find_track(replay, series)->fired_value = series->value;
    }
}

static void begin_condition(struct rule_series *series, int64_t time_ms) {
    series->phase = RULE_PENDING;
    series->since_ms = time_ms;
    series->worst = rule_value_number(&series->value);
}

static void end_condition(struct replay *replay, struct rule_series *series,
                          enum replay_kind kind, int64_t time_ms) {
    if (series->phase == RULE_FIRING) {
        replay->on_excursion(replay, series, kind, time_ms);
    }
    series->phase = RULE_OK;
}

/* Sets `next_ms` to the next time at which that can change. */
static bool is_gate_open(struct replay *replay, struct rule_series *series,
                         int64_t time_ms, int64_t *next_ms) {
    const struct rule_window window =
        rule_find_window(&replay->set, series->rule, time_ms / 1000);
    const struct replay_track *partner;
    size_t low = 0;

    *next_ms = window.end_s != INT64_MAX ? window.end_s * 1000 : INT64_MAX;
    if (!window.is_open || series->rule->second == NULL) {
        return window.is_open;
    }
    if (find_track(replay, series)->partner == REPLAY_UNPAIRED) {
        return false;
    }
    partner = &replay->tracks.items[find_track(replay, series)->partner];
    for (size_t high = partner->changes.count; low < high;) {
        size_t middle = (low + high) / 2;

        if (partner->changes.items[middle].time_ms <= time_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low < partner->changes.count) {
        *next_ms = rule_min(*next_ms, partner->changes.items[low].time_ms);
    }
    return low != 0 && partner->changes.items[low - 1].is_met;
}

/* Why a gate is closed. */
static enum replay_kind explain_gate(struct replay *replay,
                                     const struct rule_series *series,
                                     int64_t time_ms) {
    return rule_find_window(&replay->set, series->rule, time_ms / 1000).is_open
               ? REPLAY_UNMET
               : REPLAY_OUTSIDE;
}

void replay_hold_until(struct replay *replay, struct rule_series *series,
                       int64_t until_ms) {
    bool meets_limit = find_track(replay, series)->meets_limit;

    for (int64_t at_ms = series->last_ms, next_ms;
         at_ms < until_ms && (meets_limit || series->phase != RULE_OK);
         at_ms = next_ms) {
        if (!is_gate_open(replay, series, at_ms, &next_ms)) {
            end_condition(replay, series, explain_gate(replay, series, at_ms),
                          at_ms);
        } else if (series->phase == RULE_OK) {
            begin_condition(series, at_ms);
        }
        hold_at(replay, series, rule_min(next_ms, until_ms) - 1);
    }
}

static void apply_sample(struct replay *replay, struct rule_series *series,
                         const struct replay_sample *read) {
    const struct rule_setting *setting = series->rule->setting;
    const struct rule_sample *sample = &read->sample;
    int64_t next_ms;

    replay_hold_until(replay, series, read->time_ms);
    if (setting->is_no_data) { /* the next pause starts */
        end_condition(replay, series, REPLAY_RECOVERED, read->time_ms);
        series->last_ms = read->time_ms;
        find_track(replay, series)->meets_limit = true;
        return;
    }
    if (!rule_probe_accept(&replay->set, series, sample)) {
        series->last_ms = read->time_ms;
        return;
    }
    series->last_ms = series->newest_ms = read->time_ms;
    series->value = read->value;
    find_track(replay, series)->meets_limit = sample->meets_limit;
    if (!rule_sample_meets(sample, setting, series->phase)) {
        end_condition(replay, series, REPLAY_RECOVERED, read->time_ms);
    } else if (!is_gate_open(replay, series, read->time_ms, &next_ms)) {
        end_condition(replay, series,
                      explain_gate(replay, series, read->time_ms),
                      read->time_ms);
    } else if (series->phase == RULE_OK) {
        begin_condition(series, read->time_ms);
    } else if (rule_is_worse(setting, sample->number, series->worst)) {
        series->worst = sample->number;
    }
    hold_at(replay, series, read->time_ms);
}

/* ---- stored rows -------------------------------------------------------- */

static void put_in_order(struct replay *replay,
                         const struct replay_sample *read) {
    struct replay_track *track = &replay->tracks.items[read->number];
    size_t count = track->changes.count;

    if (!replay->reads_partners) {
        struct rule_series *series =
            &replay->set.state.series.items[read->number];

        if (!replay->sorts_in_runs || read->time_ms >= series->last_ms) {
            apply_sample(replay, series, read);
        }
    } else if (count == 0 ||
               (read->sample.meets_limit !=
                    track->changes.items[count - 1].is_met &&
                read->time_ms >= track->changes.items[count - 1].time_ms)) {
        const struct gate_change change = {read->time_ms,
                                           read->sample.meets_limit};

        replay->has_failed |= ARRAY_PUSH(&track->changes, change) != QRES_OK;
    }
}

static int compare_samples(const void *left, const void *right) {
    const struct replay_sample *a = left;
    const struct replay_sample *b = right;

    return a->time_ms != b->time_ms
               ? (a->time_ms < b->time_ms ? -1 : 1)
               : (a->order > b->order) - (a->order < b->order);
}

static void put_unsorted(struct replay *replay) {
    struct replay_samples *unsorted = &replay->unsorted;

    if (unsorted->count != 0) {
        qsort(unsorted->items, unsorted->count, sizeof *unsorted->items,
              compare_samples);
    }
    for (size_t i = 0; i < unsorted->count; i++) {
        put_in_order(replay, &unsorted->items[i]);
    }
    ARRAY_FREE(unsorted);
}

void replay_put_sample(struct rule_set *set, struct rule_series *series,
                       const struct rule_sample *sample) {
    struct replay *replay = (struct replay *)set;
    struct replay_sample read = {sample->row->time_ms, replay->unsorted.count,
                                 (size_t)(series - set->state.series.items),
                                 .sample = *sample};

    if (read.number >= replay->tracks.count || sample->is_unknown ||
        (series->rule->first != NULL) != replay->reads_partners) {
        return;
    }
    find_track(replay, series)->has_mark |=
        read.time_ms == find_track(replay, series)->mark_ms;
    rule_value_keep(&read.value, sample->value);
    if (replay->is_table) { /* its rows are in the order of their arrival */
        replay->has_failed |= ARRAY_PUSH(&replay->unsorted, read) != QRES_OK;
    } else {
        put_in_order(replay, &read);
    }
    if (replay->sorts_in_runs && replay->unsorted.count == SORTED_RUN_COUNT) {
        put_unsorted(replay);
    }
}

static void on_stored_row(void *context, const struct series_row *row,
                          bool is_table) {
    struct replay *replay = context;
    const struct rule_row origin = {.stream = replay->stream,
                                    .time_ms = row->time_ns / 1000000};

    replay->is_table = is_table;
    rule_set_put_series(&replay->set, &origin, row);
}

void replay_read_stream(struct replay *replay, const char *stream,
                        int64_t from_s, int64_t end_s) {
    struct recent_rows request = {.state = replay->set.directory,
                                  .stream = stream,
                                  .end_s = from_s,
                                  .row_count = EARLIER_ROW_COUNT,
                                  .has_fields = true,
                                  .put = on_stored_row,
                                  .context = replay};
    struct recent_rows latest = request;

    replay->stream = stream;
    latest.end_s = end_s;
    rule_class_learn(&replay->set, &replay->names, latest);
    if (replay->set.rules.items[0].second != NULL) {
        recent_rows_visit(&request);
    }
    request.end_s = end_s;
    request.span_s = end_s - from_s;
    recent_rows_visit(&request);
    put_unsorted(replay);
}

/* ---- life cycle --------------------------------------------------------- */

void replay_open(struct replay *replay, const char *rule) {
    const char *remedy;

    replay->setting = rule_setting_parse(rule, &remedy);
    replay->has_failed =
        replay->setting == NULL ||
        ARRAY_PUSH(&replay->set.rules,
                   (struct rule){.setting = replay->setting}) != QRES_OK ||
        !rule_gates_open(&replay->set);
}

void replay_close(struct replay *replay) {
    for (size_t i = 0; i < replay->tracks.count; i++) {
        ARRAY_FREE(&replay->tracks.items[i].changes);
        qres_buffer_free(&replay->tracks.items[i].lines);
    }
    ARRAY_FREE(&replay->tracks);
    rule_set_close(&replay->set);
    display_names_close(&replay->names);
    rule_setting_free_list(replay->setting);
}

/* ---- the command -------------------------------------------------------- */

/* Returns the number of the series. */
static size_t add_track(struct replay *replay, struct rule *rule,
                        const char *stream, const char *label) {
    struct rule_state *state = &replay->set.state;
    const struct rule_series *series =
        rule_claim_series(&replay->set, rule, stream, label);

    replay->has_failed |=
        series == NULL ||
        ARRAY_PAD(&replay->tracks, state->series.count) != QRES_OK;
    return series != NULL ? (size_t)(series - state->series.items) : 0;
}

/* `words` are STREAM PARTNER_STREAM (LABEL MARK PARTNER)... */
static void add_tracks(struct replay *replay, char **words) {
    struct rule *rule = &replay->set.rules.items[0];

    for (char **own = words + 2; own[0] != NULL && own[1] != NULL &&
                                 own[2] != NULL && !replay->has_failed;
         own += SERIES_WORD_COUNT) {
        size_t number = add_track(replay, rule, words[0], own[0]);
        size_t partner = rule->second != NULL
                             ? add_track(replay, rule->second, words[1], own[2])
                             : 0;

        if (!replay->has_failed) {
            struct replay_track *track = &replay->tracks.items[number];

            track->partner = partner;
            track->has_mark = !scalar_parse_integer(own[1], INT64_MIN,
                                                    INT64_MAX, &track->mark_ms);
        }
    }
}

static void print_series(struct replay *replay, struct rule_series *series,
                         int64_t now_ms) {
    struct replay_track *track = find_track(replay, series);

    if (track->has_mark) {
        replay_hold_until(replay, series, now_ms);
        print_line(replay, series,
                   series->phase != RULE_OK ? REPLAY_MET : REPLAY_OK,
                   series->newest_ms);
    } else {
        track->lines.size = 0;
        print_line(replay, series, REPLAY_INCOMPLETE, 0);
    }
    if (!replay->has_failed) {
        (void)fwrite(track->lines.data, 1, track->lines.size, stdout);
    }
}

int rule_replay_print(char **words) {
    struct replay replay = {
        .set = {.directory = words[0], .on_sample = replay_put_sample},
        .on_excursion = print_line};
    int64_t times_s[3]; /* the start and the end of the rows, and the present */

    replay_open(&replay, words[1]);
    for (size_t i = 0; i < 3; i++) {
        replay.has_failed |= !scalar_parse_integer(
            words[2 + i], -REPLAY_TIME_MAX_S, REPLAY_TIME_MAX_S, &times_s[i]);
    }
    if (!replay.has_failed) {
        add_tracks(&replay, words + 5);
        replay.reads_partners = replay.setting->second != NULL;
        if (replay.reads_partners) {
            replay_read_stream(&replay, words[6], times_s[0], times_s[1]);
            replay.reads_partners = false;
        }
        replay_read_stream(&replay, words[5], times_s[0], times_s[1]);
    }
    for (size_t i = 0; i < replay.tracks.count; i++) {
        struct rule_series *series = &replay.set.state.series.items[i];

        if (!replay.has_failed && series->rule->first == NULL) {
            print_series(&replay, series, times_s[2] * 1000);
        }
    }
    replay_close(&replay);
    return replay.has_failed || fflush(stdout) != 0;
}
