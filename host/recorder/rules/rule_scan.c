/*
 * rule_scan.c: starts the rules from the newest stored values.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.5. A child process reads the
 * rows (rule_replay.c). It prints a result for each series and for each rule.
 */
#include <signal.h>

#include "own_program.h"
#include "rule_late_private.h"
#include "settings.h"
#include "wall_clock.h"

#define OUTPUT_SIZE 65536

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

static void apply_result(struct rule_set *set,
                         const struct replay_result *found) {
    struct rule *first = &set->rules.items[found->rule_number];
    struct rule *rule = found->is_second ? first->second : first;
    const struct series_value value = rule_value_view(&found->last_value);
    const struct rule_row row = {found->stream, found->excursion.end_ms,
                                 wall_clock_s(), .is_retained = true};
    struct rule_sample sample = {.row = &row, .value = &value};
    struct rule_series *series;

    if (first->is_scanned) {
        return;
    }
    rule_note_match(rule, found->match);
    if (found->kind == REPLAY_MATCH || is_outdated(set, found, row.now_s)) {
        return;
    }
    (void)rule_compare_sample(
        &(struct rule){.setting = rule->setting, .match = MATCH_VALUE},
        &sample);
    sample.meets_limit = found->meets_limit; /* its text may be truncated */
    sample.meets_clear |= found->meets_limit;
    series =
        rule_admit_series(set, rule, &sample, qres_cell_of(""), found->series);
    if (series != NULL) {
        series->column_rows =
            (uint8_t)i64_max(series->column_rows, found->column_rows);
        series->has_varied |= found->has_varied;
        restore_value(set, series, found, sample);
    }
}

static size_t on_scan_output(void *context, void *output, size_t size) {
    struct rule_set *set = context;
    struct replay_result found;
    size_t used = 0;

    while (rule_result_take((struct qres_cell){output, size}, &used, &found)) {
        if (set->scan_generation == set->generation) {
            apply_result(set, &found);
        }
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
                                        .on_output = on_scan_output,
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
