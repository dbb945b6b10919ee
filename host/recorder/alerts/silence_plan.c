/*
 * silence_plan.c: decides which alerts a planned silence covers.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 8.1.
 */
#include "silence_plan.h"

#include <string.h>

#include "scope.h"

/* Unlike the pattern of a selector, it also matches the device itself. */
static const char every_field[] = {PATTERN_ANY, '\0'};

struct silence_plan *silence_plan_create(const struct silence_terms *terms,
                                         const char **remedy) {
    struct silence_terms moved = *terms;
    const char **texts[] = {&moved.scope, &moved.selector, &moved.comment};
    struct silence_plan *plan = alert_pack_strings(
        sizeof *plan + strlen(terms->selector) + 8, texts, 3);
    struct word_reader reader = {.at = terms->selector};

    if (plan == NULL) {
        *remedy = "out of memory";
        return NULL;
    }
    plan->terms = moved;
    reader.out = plan->words;
    if (terms->selector[0] == '\0') {
        return plan;
    }
    *remedy = series_selector_parse(&plan->selector, &reader, "<>=!,");
    if (*remedy == NULL && reader.at[strspn(reader.at, WORD_BLANKS)] != '\0') {
        *remedy = "expected one STREAM:FIELD{TAG=VALUE}, without a condition";
    }
    if (*remedy != NULL) {
        free(plan);
        return NULL;
    }
    return plan;
}

void silence_plan_free(struct silence_plan *plan) {
    if (plan != NULL) {
        name_table_free(&plan->streams);
        ARRAY_FREE(&plan->fields);
        free(plan);
    }
}

static const char *match_stream(const struct silence_plan *plan,
                                const char *state, const char *stream) {
    if (!scope_has_stream(plan->terms.scope, state, stream)) {
        return NULL;
    }
    if (plan->terms.selector[0] == '\0' ||
        series_selector_is_stream(&plan->selector, state, stream)) {
        return every_field;
    }
    return series_selector_field(&plan->selector, state, stream);
}

/* Without memory, it matches nothing, so that the alert is sent. */
static const char *find_fields(struct silence_plan *plan, const char *state,
                               const char *stream) {
    uint32_t number = ARRAY_RESERVE(&plan->fields, 1) == QRES_OK
                          ? name_table_add(&plan->streams, qres_cell_of(stream))
                          : NAME_NONE;

    if (number == NAME_NONE) {
        return NULL;
    }
    if (number == plan->fields.count) {
        (void)ARRAY_PUSH(&plan->fields, match_stream(plan, state, stream));
    }
    return plan->fields.items[number];
}

enum plan_match silence_plan_match(struct silence_plan *plan,
                                   const struct alert_marks *marks,
                                   const struct alert_key *key) {
    const char *device = incident_find_device(key->series);
    const struct qres_cell field = {(const uint8_t *)key->series,
                                    (size_t)(device - key->series)};
    const struct qres_cell tags =
        qres_cell_trim(qres_cell_of(device), "{", "}");
    struct qres_cell device_class = qres_cell_of("");
    const char *pattern;

    /* The recorder's own failures belong to no series and no scope. */
    if (alert_is_failure(key->kind)) {
        return plan->terms.selector[0] == '\0' &&
                       !scope_is_limited(plan->terms.scope)
                   ? PLAN_SERIES
                   : PLAN_NOTHING;
    }
    pattern = find_fields(plan, marks->state, key->stream);
    if (pattern == NULL || !name_pattern_matches(pattern, field)) {
        return pattern == NULL ? PLAN_NOTHING : PLAN_STREAM;
    }
    if (plan->selector.has_class && marks->names != NULL) {
        device_class = marks->find_class(marks->names, key->stream, tags);
    }
    return series_selector_has_device(&plan->selector, tags, device_class)
               ? PLAN_SERIES
               : PLAN_FIELD;
}
