/*
 * rule_replay.c: gives the evaluator stored rows, and prints its results.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.5 and 7.9. It runs in a child
 * process, so that ingestion never waits for the archive. Timestamps alone
 * decide here, because all rows have arrived.
 */
#include "rule_replay_private.h"
#include "settings.h"
#include "wall_clock.h"

#define STREAM_ROW_COUNT 1000000
/* A new rule has no saved values, and a battery may report once a month. */
#define NEW_RULE_ROW_COUNT       50000000
#define NEW_RULE_TABLE_ROW_COUNT 3000000
/* With a second condition, a value from long before can start an excursion. */
#define EARLIER_ROW_COUNT 100000
#define SORTED_RUN_COUNT  65536
#define SORTED_DAY_MAX    500000 /* samples; bounds the memory */
#define DAY_MS            INT64_C(86400000)

enum { SERIES_WORD_COUNT = 3 }; /* its label, its mark and its partner */

static struct replay_track *find_track(const struct replay *replay,
                                       const struct rule_series *series) {
    return &replay->tracks.items[series - replay->set.state.series.items];
}

/* ---- samples ------------------------------------------------------------ */

static void on_replay_phase(struct rule_set *set, struct rule_series *series,
                            enum rule_phase phase) {
    struct replay *replay = (struct replay *)set;
    struct rule_gate *gate = series->gate;

    if (phase == RULE_FIRING) {
        find_track(replay, series)->fired_value = series->value;
    } else if (series->phase == RULE_FIRING && replay->on_excursion != NULL) {
        replay->on_excursion(replay, series,
                             gate != NULL ? (enum replay_kind)gate->end
                                          : REPLAY_RECOVERED,
                             rule_series_end_ms(series));
    }
    if (gate != NULL) {
        gate->end = GATE_OPEN;
    }
    series->phase = phase;
}

static void apply_sample(struct replay *replay, struct rule_series *series,
                         const struct rule_sample *sample) {
    const int64_t time_ms = sample->row->time_ms;
    struct replay_track *track = find_track(replay, series);

    if ((series->seen_s != 0 && time_ms < series->last_ms) ||
        !rule_probe_accept(&replay->set, series, sample)) {
        return;
    }
    rule_evaluate_step(&replay->set, series, sample, time_ms - series->last_ms);
    series->last_ms = time_ms;
    series->seen_s = 1;
    rule_value_keep(&series->value, sample->value);
    rule_evaluate_sample(&replay->set, series, sample);
    track->meets_limit = sample->meets_limit;
    track->sample_count++;
}

static void apply_unsorted(struct replay *replay, int64_t until_ms) {
    struct kept_samples *unsorted = &replay->unsorted;
    size_t count = 0;

    ARRAY_SORT(unsorted, rule_kept_compare);
    for (; count < unsorted->count &&
           unsorted->items[count].row.time_ms <= until_ms;
         count++) {
        struct kept_sample *kept = &unsorted->items[count];
        struct rule_series *series =
            &replay->set.state.series.items[kept->series];
        struct series_value value;

        apply_sample(replay, series, rule_kept_view(kept, &value));
        find_track(replay, series)->table_rows = replay->table_rows;
    }
    if (count != 0) {
        ARRAY_REMOVE(unsorted, 0, count);
    }
    replay->unsorted_max = SORTED_RUN_COUNT + 2 * unsorted->count;
}

void replay_put_sample(struct rule_set *set, struct rule_series *series,
                       const struct rule_sample *sample) {
    struct replay *replay = (struct replay *)set;
    struct kept_sample kept = {
        .series = (uint32_t)(series - set->state.series.items)};

    if (!replay->has_all_tracks) {
        replay->has_failed |=
            ARRAY_PAD(&replay->tracks, set->state.series.count) != QRES_OK;
    }
    if (kept.series >= replay->tracks.count || sample->is_unknown ||
        (series->rule->first != NULL) != replay->reads_partners) {
        return;
    }
    find_track(replay, series)->has_mark |=
        sample->row->time_ms == find_track(replay, series)->mark_ms;
    if (replay->is_in_order) {
        apply_sample(replay, series, sample);
        return;
    }
    rule_kept_fill(&kept, sample);
    kept.order = replay->sample_count++;
    replay->has_failed |= ARRAY_PUSH(&replay->unsorted, kept) != QRES_OK;
}

/* ---- stored rows -------------------------------------------------------- */

/*
 * The rows of a table are in the order of their arrival within each day, and
 * have to be merged with the series that has no tags.
 */
static void put_row(void *context, const struct series_row *row,
                    bool is_table) {
    struct replay *replay = context;
    const struct rule_row origin = {.stream = replay->request.stream,
                                    .time_ms = row->time_ns / 1000000,
                                    .has_own_time = true};

    replay->is_in_order =
        !is_table && (replay->table_rows == 0 || row->key.size != 0);
    rule_set_put_series(&replay->set, &origin, row);
}

static void on_stored_row(void *context, const struct series_row *row,
                          bool is_table) {
    struct replay *replay = context;

    replay->table_rows += is_table;
    if (is_table && !replay->has_read_series) {
        struct recent_rows request = replay->request;

        request.skips_tables = replay->has_read_series = true;
        request.put = put_row;
        recent_rows_visit(&request);
    }
    if (is_table || !replay->has_read_series) {
        put_row(replay, row, is_table);
    }
    if (is_table && replay->unsorted.count > replay->unsorted_max) {
        apply_unsorted(
            replay, row->time_ns / 1000000 -
                        (replay->unsorted.count < SORTED_DAY_MAX ? DAY_MS : 0));
    }
}

static void visit_rows(struct replay *replay, struct recent_rows request) {
    replay->request = request;
    replay->has_read_series = false;
    recent_rows_visit(&request);
}

static void read_stream(struct replay *replay, const char *stream) {
    struct rule_set *set = &replay->set;
    struct recent_rows request = {.state = set->directory,
                                  .stream = stream,
                                  .end_s = replay->end_s,
                                  .row_count = STREAM_ROW_COUNT,
                                  .has_fields = true,
                                  .put = on_stored_row,
                                  .context = replay};
    bool is_named = false;

    for (size_t i = 0; i < set->rules.count; i++) {
        const struct rule *rule = &set->rules.items[i];

        if (rule->is_scanned ||
            !rule_setting_names_stream(rule->setting, set->directory, stream) ||
            (replay->reads_partners && rule->second == NULL)) {
            continue;
        }
        is_named = true;
        if (rule->lacked_series) {
            request.row_count = NEW_RULE_ROW_COUNT;
            request.table_row_count = NEW_RULE_TABLE_ROW_COUNT;
        }
    }
    if (!is_named) {
        return;
    }
    replay->table_rows = 0;
    replay->unsorted_max = SORTED_RUN_COUNT;
    if (replay->from_s != 0) {
        request.row_count = EARLIER_ROW_COUNT;
    }
    rule_class_learn(set, &replay->names, request);
    if (replay->from_s != 0 && set->rules.items->second != NULL) {
        request.end_s = replay->from_s;
        visit_rows(replay, request);
    }
    request.end_s = replay->end_s;
    request.span_s = replay->from_s != 0 ? replay->end_s - replay->from_s : 0;
    visit_rows(replay, request);
    apply_unsorted(replay, INT64_MAX);
}

/* The first pass finds all pairs, and the changes of second conditions. */
void replay_read(struct replay *replay, char *const *streams, size_t count) {
    for (int pass = 0; pass < 2 && !replay->has_failed; pass++) {
        replay->reads_partners = pass == 0;
        for (size_t i = 0; i < count; i++) {
            read_stream(replay, streams[i]);
        }
    }
}

/* ---- life cycle --------------------------------------------------------- */

char **replay_open(struct replay *replay, char **rules, size_t count_max) {
    replay->set.on_phase = on_replay_phase;
    for (size_t i = 0; i < count_max && *rules != NULL; i++, rules++) {
        const char *remedy;
        struct rule_setting *setting = rule_setting_parse(*rules, &remedy);

        if (setting == NULL) {
            replay->has_failed = true;
            return rules;
        }
        setting->next = replay->settings;
        replay->settings = setting;
        replay->has_failed |=
            ARRAY_PUSH(&replay->set.rules, (struct rule){.setting = setting}) !=
            QRES_OK;
    }
    replay->has_failed |=
        replay->set.rules.count == 0 ||
        !rule_gates_open(&replay->set, replay->set.rules.items,
                         replay->set.rules.count);
    return rules;
}

void replay_close(struct replay *replay) {
    for (size_t i = 0; i < replay->tracks.count; i++) {
        qres_buffer_free(&replay->tracks.items[i].results);
    }
    ARRAY_FREE(&replay->tracks);
    ARRAY_FREE(&replay->unsorted);
    rule_set_close(&replay->set);
    display_names_close(&replay->names);
    rule_setting_free_list(replay->settings);
}

/* ---- output ------------------------------------------------------------- */

/* A column that most rows of its table have is missed when it is gone. */
static int count_column_rows(const struct replay_track *track) {
    if (track->table_rows == 0) {
        return 0;
    }
    return track->sample_count > track->table_rows / 2
               ? (int)i64_min(track->sample_count, RULE_COLUMN_ROWS)
               : RULE_COLUMN_INTERMITTENT;
}

static void put_result(struct replay *replay, const struct rule *rule,
                       struct replay_result result, struct qres_buffer *out) {
    const size_t stream_size = strlen(result.stream) + 1;
    const size_t series_size = strlen(result.series) + 1;

    result.is_second = rule->first != NULL;
    result.rule_number = (uint32_t)((result.is_second ? rule->first : rule) -
                                    replay->set.rules.items);
    result.names_size = (uint32_t)(stream_size + series_size);
    replay->has_failed |=
        qres_buffer_put(out, &result, sizeof result) != QRES_OK ||
        qres_buffer_put(out, result.stream, stream_size) != QRES_OK ||
        qres_buffer_put(out, result.series, series_size) != QRES_OK;
}

bool rule_result_take(struct qres_cell output, size_t *at,
                      struct replay_result *result) {
    const size_t start = *at + sizeof *result;

    if (start > output.size) {
        return false;
    }
    memcpy(result, output.text + *at, sizeof *result);
    if (result->names_size > output.size - start) {
        return false;
    }
    result->stream = (const char *)output.text + start;
    result->series = strchr(result->stream, '\0') + 1;
    *at = start + result->names_size;
    return true;
}

static void add_result(struct replay *replay, const struct rule_series *series,
                       enum replay_kind kind, int64_t end_ms) {
    const struct rule_subject subject =
        rule_state_subject(&replay->set.state, series);
    struct replay_track *track = find_track(replay, series);
    const int64_t start_ms =
        series->rule->first != NULL ? series->gate->level_ms : series->since_ms;
    const struct replay_result result = {
        kind,
        .excursion = {start_ms, end_ms, series->worst},
        .meets_limit = track->meets_limit,
        .has_varied = series->has_varied,
        .column_rows = (uint8_t)count_column_rows(track),
        .fired_value = track->fired_value,
        .last_value = series->value,
        .stream = subject.stream,
        .series = subject.series};

    put_result(replay, series->rule, result, &track->results);
}

static void print_results(const struct replay *replay,
                          struct qres_buffer *results) {
    if (!replay->has_failed) {
        (void)fwrite(results->data, 1, results->size, stdout);
    }
    qres_buffer_free(results);
}

/* Prints the excursions of a series, and then its state. */
static void print_series(struct replay *replay, struct rule_series *series,
                         bool is_complete) {
    struct replay_track *track = find_track(replay, series);
    enum replay_kind kind = series->phase != RULE_OK ? REPLAY_MET : REPLAY_OK;

    if (!is_complete) {
        track->results.size = 0;
        kind = REPLAY_INCOMPLETE;
    }
    add_result(replay, series, kind, series->last_ms);
    print_results(replay, &track->results);
}

/* ---- the start ---------------------------------------------------------- */

int rule_scan_print(char **words) {
    struct replay replay = {
        .set = {.directory = words[0], .on_sample = replay_put_sample},
        .end_s = wall_clock_s() + CADENCE_AHEAD_S};
    struct rule_set *set = &replay.set;
    char **streams = replay_open(&replay, words + 2, strlen(words[1]));
    size_t count = 0;

    for (size_t i = 0; i < set->rules.count; i++) {
        set->rules.items[i].is_scanned = words[1][i] == '-';
        set->rules.items[i].lacked_series = words[1][i] == '1';
    }
    while (streams[count] != NULL) {
        count++;
    }
    replay_read(&replay, streams, count);
    /* The recorder needs the second series before their partners. */
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < replay.tracks.count; i++) {
            struct rule_series *series = &set->state.series.items[i];

            if (series->seen_s != 0 &&
                (series->rule->first != NULL) == (pass == 0)) {
                print_series(&replay, series, true);
            }
        }
    }
    for (const struct rule *rule = rule_set_next(set, NULL); rule != NULL;
         rule = rule_set_next(set, rule)) {
        const struct replay_result result = {REPLAY_MATCH, rule->match,
                                             .stream = "", .series = ""};
        struct qres_buffer out = {0};

        put_result(&replay, rule, result, &out);
        print_results(&replay, &out);
    }
    replay_close(&replay);
    return replay.has_failed || fflush(stdout) != 0;
}

/* ---- a review ----------------------------------------------------------- */

/* `words` are STREAM PARTNER_STREAM (LABEL MARK PARTNER)... */
static void add_tracks(struct replay *replay, char **words) {
    struct rule_set *set = &replay->set;
    struct rule *rule = set->rules.items;

    for (char **own = words + 2; own[0] != NULL && own[1] != NULL &&
                                 own[2] != NULL && !replay->has_failed;
         own += SERIES_WORD_COUNT) {
        struct rule_series *series = NULL;

        if (rule->second == NULL ||
            rule_claim_series(set, rule->second, words[1], own[2]) != NULL) {
            series = rule_claim_series(set, rule, words[0], own[0]);
        }
        replay->has_failed =
            series == NULL ||
            ARRAY_PAD(&replay->tracks, set->state.series.count) != QRES_OK;
        if (!replay->has_failed) {
            struct replay_track *track = find_track(replay, series);

            series->has_varied = true; /* these rows cannot show otherwise */
            track->has_mark = !scalar_parse_integer(own[1], INT64_MIN,
                                                    INT64_MAX, &track->mark_ms);
        }
    }
}

int rule_replay_print(char **words) {
    struct replay replay = {
        .set = {.directory = words[0], .on_sample = replay_put_sample},
        .on_excursion = add_result,
        .has_all_tracks = true};
    int64_t now_s = 0;
    int64_t *const times_s[] = {&replay.from_s, &replay.end_s, &now_s};

    (void)replay_open(&replay, words + 1, 1);
    for (size_t i = 0; i < 3; i++) {
        replay.has_failed |= !scalar_parse_integer(
            words[2 + i], -REPLAY_TIME_MAX_S, REPLAY_TIME_MAX_S, times_s[i]);
    }
    add_tracks(&replay, words + 5);
    replay_read(&replay, words + 5,
                words[6][0] != '\0' && strcmp(words[5], words[6]) != 0 ? 2 : 1);
    for (size_t i = 0; i < replay.tracks.count && !replay.has_failed; i++) {
        struct rule_series *series = &replay.set.state.series.items[i];

        if (series->rule->first == NULL) {
            rule_evaluate_until(&replay.set, series, now_s * 1000, INT64_MIN);
            print_series(&replay, series, replay.tracks.items[i].has_mark);
        }
    }
    replay_close(&replay);
    return replay.has_failed || fflush(stdout) != 0;
}
