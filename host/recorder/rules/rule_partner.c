/*
 * rule_partner.c: pairs series with those of a second condition.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.8. A second series keeps the
 * times at which it changed, so that older samples can be judged with it.
 */
#include <limits.h>

#include "analysis_hourly.h"
#include "qres/bits.h"
#include "rule_gate_private.h"
#include "settings.h"

#define SCORE_SAME_TAGS  (1U << 20)
#define SCORE_NEAR       (1U << 30) /* not in another database */
#define SOLE_SEARCH_MAX  64    /* second series, of which one may be near */
#define DELAY_MAX_S      86400 /* a longer one is the error of a clock */
#define START_GRACE_S    10    /* for the partner's stored or retained value */
#define UNPAIRED_AFTER_S 60    /* a new device sends its series one by one */

/* ---- tags --------------------------------------------------------------- */

static bool is_fixed(const struct series_selector *selector,
                     struct qres_cell name) {
    for (size_t i = 0; i < selector->tag_count; i++) {
        const struct selector_tag *tag = &selector->tags[i];

        if (qres_cell_same(tag->name, name) && !tag->is_negated &&
            strchr(tag->pattern, PATTERN_ANY) == NULL) {
            return true;
        }
    }
    return false;
}

/* 0 if a shared tag differs, and otherwise 1 more than their number. */
static unsigned score_tags(const struct series_selector *selector,
                           struct qres_cell own, struct qres_cell second) {
    struct series_key_reader reader;
    struct series_key_reader own_reader;
    struct series_tag tag;
    unsigned score = 1;

    for (reader.rest = second; series_key_next(&reader, &tag);) {
        struct qres_cell value = series_key_value(&own_reader, own, tag.name);

        if (value.size == 0 || is_fixed(selector, tag.name)) {
            continue;
        }
        if (!qres_cell_same(value, tag.value)) {
            return 0;
        }
        score++;
    }
    return score;
}

/* ---- the index of tags -------------------------------------------------- */

/* The key of the tag's name, with `has_value` also of its value. */
static struct qres_cell hash_tag(const struct series_tag *tag, bool has_value,
                                 uint64_t *hash) {
    *hash =
        (uint64_t)qres_crc32c(0, tag->name.text, tag->name.size) << 32 |
        (has_value ? qres_crc32c(0, tag->value.text, tag->value.size) | 1 : 0);
    return (struct qres_cell){(const uint8_t *)hash, sizeof *hash};
}

/* For the newest second series. */
static void index_tags(struct rule *rule, struct qres_cell tags) {
    const size_t position = rule->seconds.count - 1;
    struct series_key_reader reader;
    struct series_tag tag;
    uint64_t hash;

    for (reader.rest = tags; series_key_next(&reader, &tag);) {
        item_index_add(&rule->tags, hash_tag(&tag, true, &hash), position);
        item_index_add(&rule->tags, hash_tag(&tag, false, &hash), position);
    }
}

/*
 * A tag that all second series have rules out those with another value. Sets
 * `shortest` to the fewest that remain, and returns whether any tag is shared.
 */
static bool find_candidates(struct rule *rule, struct qres_cell own,
                            struct item_list *shortest) {
    struct series_key_reader reader;
    struct series_tag tag;
    bool is_shared = false;

    for (reader.rest = own; series_key_next(&reader, &tag);) {
        uint64_t hash;
        const uint32_t count =
            item_index_find(&rule->tags, hash_tag(&tag, false, &hash)).count;
        const struct item_list list =
            item_index_find(&rule->tags, hash_tag(&tag, true, &hash));

        if (count == 0 ||
            is_fixed(&rule->setting->second->selector, tag.name)) {
            continue;
        }
        is_shared = true;
        if (count == rule->seconds.count && list.count < shortest->count) {
            *shortest = list;
        }
    }
    return is_shared;
}

void rule_partner_forget(struct rule *rule) {
    ARRAY_FREE(&rule->seconds);
    item_index_free(&rule->tags);
}

/* ---- pairing ------------------------------------------------------------ */

static enum rule_kinship relate_series(struct rule_set *set,
                                       const struct rule_series *series,
                                       const struct rule_series *second) {
    return rule_relate_streams(set, series->rule->setting,
                               rule_state_subject(&set->state, series).stream,
                               rule_state_subject(&set->state, second).stream);
}

/* Spares a large fleet the comparison of every pair. */
static bool pair_by_name(struct rule_set *set, struct rule_series *series) {
    const struct rule *rule = series->rule;
    const struct rule_series *found =
        &set->state.series.items[rule->seconds.items[0]];
    struct rule_subject subject = rule_state_subject(&set->state, found);
    char label[SERIES_LABEL_SIZE];
    int size = snprintf(
        label, sizeof label, "%.*s%s",
        (int)(incident_find_device(subject.series) - subject.series),
        subject.series,
        incident_find_device(rule_state_subject(&set->state, series).series));

    subject.series = label;
    found = rule_state_find(&set->state, &subject);
    if (size >= SERIES_LABEL_SIZE || found == NULL || found->rule == NULL ||
        relate_series(set, series, found) < KIN_DATABASE ||
        strchr(rule->setting->second->selector.target, PATTERN_ANY) != NULL) {
        return false;
    }
    series->gate->best = (uint32_t)(found - set->state.series.items) + 1;
    series->gate->score = UINT_MAX;
    series->gate->is_tied = false;
    return true;
}

static void compare_second(struct rule_set *set, struct rule_series *series,
                           size_t position) {
    const uint32_t number = series->rule->seconds.items[position];
    const struct rule_series *second = &set->state.series.items[number];
    const struct qres_cell own = rule_series_tags(set, series);
    const struct qres_cell tags = rule_series_tags(set, second);
    const enum rule_kinship kinship = relate_series(set, series, second);
    struct rule_gate *gate = series->gate;
    unsigned score =
        qres_cell_same(own, tags)
            ? SCORE_SAME_TAGS
            : score_tags(&series->rule->setting->second->selector, own, tags);

    if (score == 0 || kinship == KIN_NONE) {
        return;
    }
    /* Where each device has a stream, that decides between equals. */
    score = (kinship != KIN_REMOTE) * SCORE_NEAR + (KIN_STREAM + 1) * score +
            kinship;
    if (score >= gate->score) {
        gate->is_tied = score == gate->score;
        gate->score = score;
        gate->best = number + 1;
    }
}

static void compare_seconds(struct rule_set *set, struct rule_series *series) {
    struct rule *rule = series->rule;
    const struct rule_gate *gate = series->gate;
    struct item_list list = {.count = UINT32_MAX};
    /* Without a shared tag, only its stream can set a second series apart. */
    bool can_differ =
        find_candidates(rule, rule_series_tags(set, series), &list) ||
        strchr(rule->setting->second->selector.target, PATTERN_ANY) != NULL;

    for (uint32_t i;
         item_index_next(&rule->tags, &list, &i) && i >= gate->examined;) {
        compare_second(set, series, i);
    }
    for (size_t i = gate->examined;
         list.count == UINT32_MAX && i < rule->seconds.count &&
         (can_differ || !gate->is_tied || gate->score < SCORE_NEAR);
         i++) {
        compare_second(set, series, i);
    }
}

/* Compares the series with the second series that it has not yet seen. */
static void pair_series(struct rule_set *set, struct rule_series *series) {
    const struct rule *rule = series->rule;
    struct rule_gate *gate = series->gate;

    if (gate->examined == rule->seconds.count) {
        return;
    }
    if (!pair_by_name(set, series)) {
        compare_seconds(set, series);
    }
    gate->examined = (uint32_t)rule->seconds.count;
    if (gate->best != 0) {
        const struct rule_series *best =
            &set->state.series.items[gate->best - 1];

        best->gate->is_owned |= score_tags(&rule->setting->second->selector,
                                           rule_series_tags(set, series),
                                           rule_series_tags(set, best)) > 1;
    }
}

static bool seeks_partner(const struct rule_series *series) {
    return series->rule != NULL && series->rule->second != NULL &&
           series->gate != NULL && !series->is_placeholder;
}

/* Series are numbered anew by a sweep, and otherwise only appended. */
static void list_new_series(struct rule_set *set) {
    struct rule_state *state = &set->state;
    const size_t first = state->paired_count;

    for (size_t i = 0; first == 0 && i < set->rules.count; i++) {
        rule_partner_forget(&set->rules.items[i]);
    }
    for (size_t i = first; i < state->series.count; i++) {
        const struct rule *rule = state->series.items[i].rule;
        struct rule_gate *gate = state->series.items[i].gate;

        if (rule == NULL || gate == NULL) {
            continue;
        }
        gate->examined = gate->best = gate->score = 0;
        gate->is_tied = gate->is_owned = false;
        if (rule->first != NULL &&
            ARRAY_PUSH(&rule->first->seconds, (uint32_t)i) == QRES_OK) {
            index_tags(rule->first,
                       rule_series_tags(set, &state->series.items[i]));
        }
    }
    state->paired_count = state->series.count;
    /* Whether a second series is owned must not depend on who asks first. */
    for (size_t i = first; i < state->series.count; i++) {
        if (seeks_partner(&state->series.items[i])) {
            pair_series(set, &state->series.items[i]);
        }
    }
}

/* The only second series that its database can use, unless that is owned. */
static struct rule_series *find_sole_second(struct rule_set *set,
                                            const struct rule_series *series) {
    const struct u32_array *seconds = &series->rule->seconds;
    struct rule_series *sole = NULL;

    for (size_t i = 0; seconds->count <= SOLE_SEARCH_MAX && i < seconds->count;
         i++) {
        struct rule_series *second =
            &set->state.series.items[seconds->items[i]];

        if (relate_series(set, series, second) == KIN_NONE) {
            continue;
        }
        if (sole != NULL || second->gate->is_owned) {
            return NULL;
        }
        sole = second;
    }
    return sole;
}

struct rule_series *rule_partner_find(struct rule_set *set,
                                      struct rule_series *series) {
    const struct rule_gate *gate = series->gate;
    struct rule_series *partner = NULL;

    if (!seeks_partner(series)) {
        return NULL;
    }
    if (set->state.paired_count != set->state.series.count) {
        list_new_series(set);
    }
    pair_series(set, series);
    if (gate->best != 0) {
        partner =
            gate->is_tied ? NULL : &set->state.series.items[gate->best - 1];
    } else {
        partner = find_sole_second(set, series);
    }
    if (partner == NULL || partner->rule == NULL) {
        return NULL;
    }
    partner->gate->is_partner = true;
    return partner;
}

static void note_unpaired(const struct rule_set *set,
                          const struct rule_series *series) {
    const struct rule_subject subject = rule_state_subject(&set->state, series);
    char text[HOOK_TEXT_SIZE];

    (void)snprintf(
        text, sizeof text, "%.120s is not checked, because %s \"%.80s\" %s",
        subject.series[0] != '\0' ? subject.series : subject.stream,
        series->gate->is_tied ? "several series of" : "no series of",
        series->rule->setting->second->text,
        series->gate->is_tied
            ? "fit its tags equally well; select one with {TAG=VALUE}"
            : "has its tags and its database; check that its device sends that "
              "field, or "
              "select one series with {TAG=VALUE}");
    series->rule->unpaired = strdup(text);
}

void rule_partner_survey(struct rule_set *set, int64_t now_s) {
    struct rule_series *all = set->state.series.items;
    bool has_seconds = false;

    for (size_t i = 0; i < set->rules.count; i++) {
        has_seconds |= set->rules.items[i].second != NULL;
        free(set->rules.items[i].unpaired);
        set->rules.items[i].unpaired = NULL;
    }
    for (size_t i = 0; has_seconds && i < set->state.series.count; i++) {
        if (all[i].gate != NULL) {
            all[i].gate->is_partner = false;
        }
    }
    for (size_t i = 0; has_seconds && i < set->state.series.count; i++) {
        if (seeks_partner(&all[i]) && rule_partner_find(set, &all[i]) == NULL &&
            all[i].rule->unpaired == NULL &&
            llabs(now_s - all[i].gate->created_s) >= UNPAIRED_AFTER_S) {
            note_unpaired(set, &all[i]);
        }
    }
}

/* ---- changes ------------------------------------------------------------ */

size_t rule_partner_count_changes(const struct rule_gate *gate,
                                  int64_t time_ms) {
    size_t low = 0;

    for (size_t high = gate->changes.count; low < high;) {
        size_t middle = (low + high) / 2;

        if (gate->changes.items[middle].time_ms <= time_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void rule_partner_add_change(struct rule_gate *gate, struct gate_change change,
                             size_t count_max) {
    gate->changes.count = rule_partner_count_changes(gate, change.time_ms - 1);
    if (gate->changes.count == count_max) {
        ARRAY_REMOVE(&gate->changes, 0, 1);
    }
    (void)ARRAY_PUSH(&gate->changes, change);
}

void rule_partner_put(struct rule_set *set, struct rule_series *partner,
                      struct gate_change change) {
    struct rule_gate *gate = partner->gate;
    const struct gate_change *last =
        gate->changes.count != 0 ? &gate->changes.items[gate->changes.count - 1]
                                 : NULL;

    /* A later one shows that the sender's clock was set back. */
    if (last == NULL || last->is_met != change.is_met ||
        last->time_ms > partner->last_ms) {
        rule_partner_add_change(gate, change,
                                set->hook != NULL ? GATE_CHANGE_MAX : SIZE_MAX);
        gate->unsaved_ms = i64_min(gate->unsaved_ms, change.time_ms);
        rule_state_touch(&set->state, partner);
    }
}

int64_t rule_partner_delay_s(const struct rule_set *set,
                             const struct rule_series *partner, int64_t now_s) {
    if (partner->is_restored && llabs(now_s - set->ready_s) < START_GRACE_S) {
        return DELAY_MAX_S;
    }
    return i64_min(rule_series_delay_s(partner) +
                       rule_readings_extra_delay_s(partner),
                   DELAY_MAX_S);
}
