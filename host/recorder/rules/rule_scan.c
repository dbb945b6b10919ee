/*
 * rule_scan.c: starts the rules from the newest stored values.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.5. A child process reads the
 * rows (rule_replay.c). It prints a line for each series and for each rule.
 */
#include <signal.h>

#include "behaviour_table.h"
#include "own_program.h"
#include "rule_late_private.h"
#include "settings.h"
#include "wall_clock.h"

#define OUTPUT_SIZE 65536

enum result_field {
    RESULT_KIND,
    RESULT_RULE,
    RESULT_START,
    RESULT_END,
    RESULT_FLAGS, /* 1: the last value meets the limit; 2: has_varied */
    RESULT_COLUMN_ROWS,
    RESULT_WORST, /* the fields before it are integers */
    RESULT_STREAM,
    RESULT_SERIES,
    RESULT_FIRED_VALUE,
    RESULT_LAST_VALUE,
    RESULT_FIELD_COUNT
};

/* ---- the child's lines -------------------------------------------------- */

static struct rule *find_rule(struct rule_set *set, int64_t number) {
    if (number < 0 || (uint64_t)number / 2 >= set->rules.count) {
        return NULL;
    }
    return number % 2 == 0 ? set->rules.items[number / 2].second
                           : &set->rules.items[number / 2];
}

bool rule_result_parse(struct rule_set *set, char *line,
                       struct replay_result *result) {
    const bool is_match = line[0] - '0' == REPLAY_MATCH;
    const size_t count = is_match ? RESULT_END : RESULT_WORST;
    char *fields[RESULT_FIELD_COUNT] = {0};
    int64_t numbers[RESULT_WORST] = {0};
    bool is_valid =
        alert_split(line, fields, is_match ? count : RESULT_FIELD_COUNT);

    for (size_t i = 0; is_valid && i < count; i++) {
        is_valid = scalar_parse_integer(fields[i], -1000 * ALERT_TIME_MAX_S,
                                        1000 * ALERT_TIME_MAX_S, &numbers[i]);
    }
    *result = (struct replay_result){
        (enum replay_kind)numbers[RESULT_KIND],
        find_rule(set, numbers[RESULT_RULE]),
        {numbers[RESULT_START], numbers[RESULT_END], 0},
        .meets_limit = (numbers[RESULT_FLAGS] & 1) != 0,
        .has_varied = (numbers[RESULT_FLAGS] & 2) != 0,
        .column_rows = (uint8_t)numbers[RESULT_COLUMN_ROWS],
        .stream = fields[RESULT_STREAM],
        .series = fields[RESULT_SERIES],
        .fired_value = fields[RESULT_FIRED_VALUE],
        .last_value = fields[RESULT_LAST_VALUE]};
    return is_valid &&
           (is_match || scalar_read_real(qres_cell_of(fields[RESULT_WORST]),
                                         &result->excursion.worst));
}

/* ---- stored values ------------------------------------------------------ */

/* Whether the stored rows of the series are no account of its present. */
static bool is_outdated(const struct rule_set *set,
                        const struct replay_result *found, int64_t now_s) {
    const int64_t last_s = found->excursion.end_ms / 1000;
    const struct hook *hook = set->hook;

    return last_s < i64_max(now_s - ALERT_EXPIRY_S, 1) ||
           entity_find(hook->behaviours, found->stream, found->series)
                   .ended_s >= last_s ||
           (hook->sources != NULL &&
            hook->is_imported(hook->sources, found->stream, found->series,
                              last_s));
}

static void restore_value(struct rule_set *set, struct rule_series *series,
                          const struct replay_result *found,
                          struct rule_sample sample) {
    const struct rule_excursion *open = &found->excursion;
    const bool is_second = series->rule->first != NULL;
    const bool was_deferred = series->is_deferred;
    const bool is_open = is_second || found->kind == REPLAY_MET;
    struct rule_gate *gate = series->gate;

    /* The deferred samples show all that the stored ones do. */
    if (was_deferred && open->end_ms >= series->since_ms &&
        !(is_open && open->start_ms < series->since_ms)) {
        return;
    }
    if (is_second && series->seen_s == 0) {
        rule_partner_put(
            set, series,
            (struct gate_change){open->start_ms, found->meets_limit});
        series->since_ms = open->start_ms;
    }
    rule_series_put_stored(set, series, &sample);
    if (found->kind == REPLAY_MET &&
        (gate == NULL || gate->opened_ms <= open->end_ms)) {
        /* Live samples show that no queued message is still to come. */
        series->is_restored &= !was_deferred;
        (void)rule_evaluate_open(set, series, open);
    }
}

static void read_scan_line(struct rule_set *set, char *line) {
    struct replay_result found;
    struct series_value value;
    struct rule_row row = {.now_s = wall_clock_s(), .is_retained = true};
    struct rule_sample sample = {.row = &row, .value = &value};
    struct rule_series *series;

    if (!rule_result_parse(set, line, &found) || found.rule == NULL ||
        (found.rule->first != NULL ? found.rule->first : found.rule)
            ->is_scanned) {
        return;
    }
    if (found.kind == REPLAY_MATCH) {
        rule_note_match(found.rule, (enum rule_match)found.excursion.start_ms);
        return;
    }
    if (is_outdated(set, &found, row.now_s)) {
        return;
    }
    value = value_of_text(qres_cell_of(found.last_value));
    row.stream = found.stream;
    row.time_ms = found.excursion.end_ms;
    (void)rule_compare_sample(
        &(struct rule){.setting = found.rule->setting, .match = MATCH_VALUE},
        &sample);
    sample.meets_limit = found.meets_limit; /* its text may be truncated */
    sample.meets_clear |= found.meets_limit;
    series = rule_admit_series(set, found.rule, &sample, qres_cell_of(""),
                               found.series);
    if (series != NULL) {
        series->column_rows =
            (uint8_t)i64_max(series->column_rows, found.column_rows);
        series->has_varied |= found.has_varied;
        restore_value(set, series, &found, sample);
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
    rule_batch_resume(set, 0);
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

/* ---- the child ---------------------------------------------------------- */

static char choose_flag(struct rule *rule) {
    if (rule->is_scanned) {
        return '-';
    }
    rule->lacked_series = rule->is_new || rule_count_series(rule) == 0;
    return rule->lacked_series ? '1' : '0';
}

static void start_scan_child(struct rule_set *set,
                             const struct string_array *streams) {
    const char **words =
        calloc(set->rules.count + streams->count + 3, sizeof *words);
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
