/*
 * rule_scan.c: starts the rules from the newest stored values.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.5. A child process reads the
 * rows, so that ingestion never waits for the archive. It prints a line for
 * each series, and one for each rule.
 */
#include <inttypes.h>
#include <signal.h>

#include "behaviour_table.h"
#include "own_program.h"
#include "rule_gate_private.h"
#include "settings.h"
#include "wall_clock.h"

#define STREAM_ROW_COUNT 1000000
#define OUTPUT_SIZE      65536
/* A new rule has no saved values, and a battery may report once a month. */
#define NEW_RULE_ROW_COUNT       50000000
#define NEW_RULE_TABLE_ROW_COUNT 3000000

enum scan_field {
    SCAN_RULE,
    SCAN_LEVEL, /* thresholds met: clear, limit; alone, an enum rule_match */
    SCAN_SINCE,
    SCAN_LAST,
    SCAN_WORST,
    SCAN_COLUMN_ROWS,
    SCAN_STREAM,
    SCAN_SERIES,
    SCAN_VALUE,
    SCAN_FIELD_COUNT
};

/* The hidden rule of a second condition has the even number before its rule. */
static size_t number_rule(const struct rule_set *set, const struct rule *rule) {
    return rule->first != NULL ? 2 * (size_t)(rule->first - set->rules.items)
                               : 2 * (size_t)(rule - set->rules.items) + 1;
}

/* ---- the child ---------------------------------------------------------- */

struct rule_scan {
    struct rule_set set; /* first, for keep_sample() */
    const char *flags;   /* of rules: '1' has no saved series, '-' is done */
    const char *stream;
    struct display_names names;
    struct u32_array levels;  /* of each series */
    struct u32_array samples; /* likewise */
    uint32_t table_rows;      /* of the stream */
};

static void keep_sample(struct rule_set *set, struct rule_series *series,
                        const struct rule_sample *sample) {
    struct u32_array *levels = &((struct rule_scan *)set)->levels;
    struct u32_array *samples = &((struct rule_scan *)set)->samples;
    const struct rule_setting *setting = series->rule->setting;
    size_t number = (size_t)(series - set->state.series.items);
    /* A gate may have ended the condition that `clear` would continue. */
    bool is_met = series->gate != NULL
                      ? sample->meets_limit
                      : rule_sample_meets(sample, setting, series->phase);

    if (sample->is_unknown || sample->row->time_ms < series->last_ms ||
        !rule_probe_accept(set, series, sample) ||
        ARRAY_PAD(samples, number + 1) != QRES_OK ||
        ARRAY_PAD(levels, number + 1) != QRES_OK) {
        return;
    }
    samples->items[number]++;
    if (series->phase == RULE_OK || !is_met) {
        series->since_ms = sample->row->time_ms;
        series->worst = sample->number;
    } else if (rule_is_worse(setting, sample->number, series->worst)) {
        series->worst = sample->number;
    }
    series->phase = is_met ? RULE_PENDING : RULE_OK;
    levels->items[number] = (uint32_t)(sample->meets_clear + is_met);
    series->last_ms = sample->row->time_ms;
    rule_value_keep(&series->value, sample->value);
}

static void match_stored_row(void *context, const struct series_row *row,
                             bool is_table) {
    struct rule_scan *scan = context;
    const struct rule_row origin = {.stream = scan->stream,
                                    .time_ms = row->time_ns / 1000000};

    scan->table_rows += is_table;
    rule_set_put_series(&scan->set, &origin, row);
}

/* Tables with different columns are not visited in the order of their rows. */
static int count_column_rows(const struct rule_scan *scan, size_t number) {
    uint32_t count = scan->samples.items[number];

    if (scan->table_rows == 0) {
        return 0;
    }
    return count > scan->table_rows / 2 ? (int)rule_min(count, RULE_COLUMN_ROWS)
                                        : RULE_COLUMN_INTERMITTENT;
}

static void scan_stream(struct rule_scan *scan, const char *stream) {
    struct rule_set *set = &scan->set;
    struct recent_rows request = {.state = set->directory,
                                  .stream = stream,
                                  .end_s = wall_clock_s() + CADENCE_AHEAD_S,
                                  .row_count = STREAM_ROW_COUNT,
                                  .has_fields = true,
                                  .put = match_stored_row,
                                  .context = scan};
    bool is_named = false;

    for (size_t i = 0; i < set->rules.count && scan->flags[i] != '\0'; i++) {
        if (scan->flags[i] != '-' &&
            rule_names_stream(set, &set->rules.items[i], stream)) {
            is_named = true;
            if (scan->flags[i] == '1') {
                request.row_count = NEW_RULE_ROW_COUNT;
                request.table_row_count = NEW_RULE_TABLE_ROW_COUNT;
            }
        }
    }
    if (!is_named) {
        return;
    }
    scan->stream = stream;
    rule_class_learn(set, &scan->names, request);
    recent_rows_visit(&request);
    for (size_t i = 0; i < scan->levels.count; i++) {
        const struct rule_series *series = &set->state.series.items[i];
        char worst[RULE_VALUE_SIZE];
        char value[RULE_VALUE_SIZE];

        (void)printf(
            "%zu\t%" PRIu32 "\t%" PRId64 "\t%" PRId64 "\t%s\t%d\t%s\t%s\t%s\n",
            number_rule(set, series->rule), scan->levels.items[i],
            series->since_ms, series->last_ms,
            rule_number_text(series->worst, worst), count_column_rows(scan, i),
            stream, rule_state_subject(&set->state, series).series,
            rule_value_text(&series->value, value));
    }
    (void)fflush(stdout);
    rule_state_free(&set->state);
    ARRAY_FREE(&scan->levels);
    ARRAY_FREE(&scan->samples);
    scan->table_rows = 0;
}

int rule_scan_print(char **words) {
    struct rule_scan scan = {
        .set = {.directory = *words++, .on_sample = keep_sample}};
    struct rule_setting *settings = NULL;
    bool has_failed = false;

    scan.flags = *words != NULL ? *words++ : "";
    for (; *words != NULL && **words != '\0' && !has_failed; words++) {
        const char *remedy;
        struct rule_setting *setting = rule_setting_parse(*words, &remedy);

        has_failed = setting == NULL;
        if (setting != NULL) {
            setting->next = settings;
            settings = setting;
            has_failed =
                ARRAY_PUSH(&scan.set.rules,
                           (struct rule){.setting = setting}) != QRES_OK;
        }
    }
    has_failed = has_failed || !rule_gates_open(&scan.set);
    for (; *words != NULL && !has_failed; words++) {
        if (**words != '\0') {
            scan_stream(&scan, *words);
        }
    }
    for (const struct rule *rule = rule_set_next(&scan.set, NULL); rule != NULL;
         rule = rule_set_next(&scan.set, rule)) {
        (void)printf("%zu\t%d\n", number_rule(&scan.set, rule),
                     (int)rule->match);
    }
    rule_set_close(&scan.set);
    display_names_close(&scan.names);
    rule_setting_free_list(settings);
    return has_failed || fflush(stdout) != 0;
}

/* ---- the recorder ------------------------------------------------------- */

static void restore_value(struct rule_set *set, struct rule *rule,
                          char **fields, int64_t level) {
    const struct series_value value =
        value_of_text(qres_cell_of(fields[SCAN_VALUE]));
    struct rule_row row = {.stream = fields[SCAN_STREAM],
                           .now_s = wall_clock_s()};
    struct rule_sample sample = {.row = &row,
                                 .value = &value,
                                 .meets_clear = level >= 1,
                                 .meets_limit = level == 2};
    struct rule_series *series;
    int64_t since_ms;
    int64_t column_rows;
    double worst;

    if (!scalar_parse_integer(fields[SCAN_LAST],
                              rule_max(row.now_s - ALERT_EXPIRY_S, 1) * 1000,
                              ALERT_TIME_MAX_S * 1000, &row.time_ms) ||
        !scalar_parse_integer(fields[SCAN_SINCE], 0, row.time_ms, &since_ms) ||
        !scalar_read_real(qres_cell_of(fields[SCAN_WORST]), &worst) ||
        !scalar_parse_integer(fields[SCAN_COLUMN_ROWS], 0,
                              RULE_COLUMN_INTERMITTENT, &column_rows) ||
        entity_find(set->hook->behaviours, row.stream, fields[SCAN_SERIES])
                .ended_s >= row.time_ms / 1000) {
        return;
    }
    if (set->hook->sources != NULL &&
        set->hook->is_imported(set->hook->sources, row.stream,
                               fields[SCAN_SERIES], row.time_ms / 1000)) {
        return;
    }
    if (!scalar_read_real(value.text, &sample.number)) {
        sample.number = worst; /* such as a Boolean */
    }
    series = rule_admit_series(set, rule, &sample, qres_cell_of(""),
                               fields[SCAN_SERIES]);
    if (series != NULL) {
        series->column_rows =
            (uint8_t)rule_max(series->column_rows, column_rows);
        rule_series_put_stored(set, series, &sample, since_ms, worst);
    }
}

static void read_scan_line(struct rule_set *set, char *line) {
    bool has_value = strchr(line, '\t') != strrchr(line, '\t');
    char *fields[SCAN_FIELD_COUNT];
    struct rule *rule;
    int64_t number;
    int64_t level;

    if (!alert_split(line, fields, has_value ? SCAN_FIELD_COUNT : SCAN_SINCE) ||
        !scalar_parse_integer(fields[SCAN_RULE], 0,
                              2 * (int64_t)set->rules.count - 1, &number) ||
        !scalar_parse_integer(fields[SCAN_LEVEL], 0, MATCH_FIELD, &level)) {
        return;
    }
    rule = &set->rules.items[number / 2];
    if (rule->is_scanned) {
        return;
    }
    rule = number % 2 == 0 ? rule->second : rule;
    if (rule != NULL && has_value) {
        restore_value(set, rule, fields, level);
    } else if (rule != NULL) {
        rule_note_match(rule, (enum rule_match)level);
    }
}

static size_t on_scan_lines(void *context, void *output, size_t size) {
    const struct rule_set *set = context;
    char *text = output;
    size_t used = 0;

    if (set->scan_generation != set->generation) {
        return size;
    }
    for (char *end; (end = memchr(text + used, '\n', size - used)) != NULL;
         used = (size_t)(end + 1 - text)) {
        *end = '\0';
        read_scan_line(context, text + used);
    }
    return used;
}

static void log_unread_values(const char *reason) {
    news("cannot read the stored values for the rules: %s; new rules start "
         "with the next row",
         reason);
}

static void finish_scan(struct rule_set *set) {
    for (size_t i = 0; i < set->rules.count; i++) {
        set->rules.items[i].is_scanned = true;
        set->rules.items[i].is_new = false;
    }
}

static void on_scan_exit(void *context, const struct child_result *result) {
    struct rule_set *set = context;

    if (set->scan_generation != set->generation) {
        return;
    }
    finish_scan(set);
    if (result->has_failed &&
        !uv_is_closing((const uv_handle_t *)&set->check)) {
        log_unread_values(result->failure);
    }
}

static char choose_flag(const struct rule *rule) {
    if (rule->is_scanned) {
        return '-';
    }
    return rule->is_new || rule_count_series(rule) == 0 ? '1' : '0';
}

static void start_scan_child(struct rule_set *set,
                             const struct string_array *streams) {
    const char **words =
        calloc(set->rules.count + streams->count + 4, sizeof *words);
    char *flags = calloc(set->rules.count + 1, 1);
    const struct child_config config = {.loop = set->hook->loop,
                                        .subcommand = RULE_SCAN_OPTION,
                                        .arguments = words,
                                        .priority = UV_PRIORITY_BELOW_NORMAL,
                                        .ends_with_parent = true,
                                        .output_max = OUTPUT_SIZE,
                                        .on_output = on_scan_lines,
                                        .on_end = on_scan_exit,
                                        .context = set};
    int result = UV_ENOMEM;

    if (words != NULL && flags != NULL) {
        size_t count = 0;

        words[count++] = set->directory;
        words[count++] = flags;
        for (size_t i = 0; i < set->rules.count; i++) {
            words[count++] = set->rules.items[i].setting->text;
            flags[i] = choose_flag(&set->rules.items[i]);
        }
        words[count++] = "";
        memcpy(words + count, streams->items, streams->count * sizeof *words);
        result = own_program_start(&set->scan, config);
    }
    if (result != 0) {
        log_unread_values(uv_strerror(result));
    }
    free(flags);
    free(words);
}

void rule_scan_start(struct rule_set *set, const struct string_array *streams) {
    bool is_needed = false;

    set->scan_tick = 0;
    set->scan_generation = set->generation;
    for (size_t i = 0; i < set->rules.count; i++) {
        is_needed |= !set->rules.items[i].is_scanned;
    }
    if (is_needed && streams->count != 0) {
        start_scan_child(set, streams);
    }
    if (set->scan == NULL) {
        finish_scan(set);
    }
}

void rule_scan_stop(struct rule_set *set) {
    child_kill(set->scan, SIGKILL);
    child_kill(set->review, SIGKILL);
}
