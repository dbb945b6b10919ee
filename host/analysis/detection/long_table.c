/*
 * long_table.c: finds the columns that name the sensor in each row.
 *
 * Module: analysis/detection. Label columns are added one at a time, for as
 * long as one of them splits the series so far into series that run side by
 * side.
 */
#include "analysis_detection_private.h"

#include <string.h>

#include "fault.h"
#include "watch_tables.h"

#define CANDIDATES_MAX 16 /* each costs a pass over its column */

struct candidate {
    uint32_t field;
    enum name_hint hint;
    bool is_text;    /* its labels are words rather than numbers */
    bool is_named;   /* its name suggests sensors */
    bool is_alone;   /* at most one other column is numeric */
    uint32_t labels; /* with those of the columns chosen before */
};

struct search {
    struct watch_table *table;
    struct candidate candidates[CANDIDATES_MAX];
    size_t count;
    struct row_labels groups; /* of the columns chosen so far */
    struct fault *fault;
};

bool long_table_is_key(const struct watch_table *table, uint32_t field) {
    bool is_key = time_key_has(&table->data.key, field);

    for (uint32_t i = 0; i < table->label_fields.count; i++) {
        is_key = is_key || table->label_fields.of[i] == field;
    }
    return is_key;
}

/* ---- candidates --------------------------------------------------------- */

static bool repeats_timestamps(const struct row_order *order) {
    size_t repeats = 0;

    for (size_t i = 1; i < order->count; i++) {
        repeats +=
            !(row_order_gap(order, order->rows[i - 1], order->rows[i]) > 0);
    }
    return repeats >= order->count / 3;
}

/* 0: named like a sensor column; 1: other text; 2: other integers; else 3. */
static unsigned rank_field(const struct qres_field *field) {
    enum name_hint hint = name_hint_of(field->name);

    if (hint == HINT_ID || (hint == HINT_SENSOR && field->kind > QRES_F32)) {
        return 0;
    }
    if (hint != HINT_NONE || field->kind <= QRES_F32) {
        return 3;
    }
    return field->kind == QRES_TEXT ? 1 : field->kind < QRES_TEXT ? 2 : 3;
}

static void list_candidates(struct search *search) {
    const struct watch_table *table = search->table;
    unsigned ranks = repeats_timestamps(&table->order) ? 3 : 2;
    size_t numeric = 0;

    for (uint32_t i = 0; i < table->data.field_count; i++) {
        numeric += table->data.fields[i].kind < QRES_TEXT &&
                   !long_table_is_key(table, i);
    }
    for (unsigned rank = 0; rank < ranks; rank++) {
        for (uint32_t i = 0;
             i < table->data.field_count && search->count < CANDIDATES_MAX;
             i++) {
            const struct qres_field *field = &table->data.fields[i];

            if (rank_field(field) == rank && !long_table_is_key(table, i)) {
                search->candidates[search->count++] = (struct candidate){
                    .field = i,
                    .hint = name_hint_of(field->name),
                    .is_text = field->kind == QRES_TEXT,
                    .is_named = rank == 0,
                    .is_alone = numeric - (field->kind < QRES_TEXT) <= 1};
            }
        }
    }
}

/* ---- the verdict -------------------------------------------------------- */

/* A text column of readings with some on and off among them has such labels. */
static bool has_numeric_labels(const struct row_labels *labels) {
    uint32_t numeric = 0;

    for (uint32_t i = 0; i < labels->texts.count; i++) {
        const char *text = row_labels_text(labels, i);

        numeric += text[strspn(text, "0123456789+-.,")] == '\0';
    }
    return 2 * numeric > labels->texts.count;
}

/* With a name such as "sensor", any sign of series side by side suffices. */
static bool splits_named(const struct candidate *candidate,
                         const struct label_pattern *pattern) {
    uint32_t half = (pattern->count + 1) / 2;
    bool alternates = pattern->interleaved >= half || pattern->is_grouped;

    if (pattern->simultaneous >= half || pattern->periodic >= half) {
        return true;
    }
    /* Steady rows of several readings are a wide table with a note. */
    return alternates && (candidate->is_text || candidate->hint == HINT_ID) &&
           (!pattern->is_steady || (candidate->is_alone && candidate->is_text));
}

/* Otherwise the timestamps must make sense only with the labels. */
static bool splits_unnamed(const struct candidate *candidate,
                           const struct label_pattern *pattern, bool is_first) {
    uint32_t most = pattern->count / 2 + 1;

    if (pattern->simultaneous >= most && pattern->is_unique) {
        return candidate->is_text || pattern->is_complete;
    }
    if (!candidate->is_text || pattern->is_steady) {
        return false;
    }
    return pattern->periodic >= most ||
           (is_first && candidate->is_alone && pattern->count > 2 &&
            (pattern->is_grouped || pattern->interleaved >= most));
}

/* Adds a field and keeps them in the order of the table. */
static struct label_fields add_field(struct label_fields fields,
                                     uint32_t field) {
    uint32_t at = fields.count++;

    for (; at != 0 && fields.of[at - 1] > field; at--) {
        fields.of[at] = fields.of[at - 1];
    }
    fields.of[at] = field;
    return fields;
}

/* Sets candidate->labels; 0 if it does not split the series. */
static int try_candidate(struct search *search, struct candidate *candidate) {
    const struct watch_table *table = search->table;
    struct label_fields fields =
        add_field(table->label_fields, candidate->field);
    struct label_pattern pattern = {0};
    struct row_labels labels = {0};
    int result = row_labels_read(&labels, &table->data, &fields, &table->order,
                                 search->fault);

    if (result == QRES_OK && fields.count == 1 && !candidate->is_named) {
        candidate->is_text = candidate->is_text && !has_numeric_labels(&labels);
    }
    if (result == QRES_OK) {
        result = label_pattern_find(&pattern, &table->order, &search->groups,
                                    &labels);
    }
    candidate->labels = 0;
    if (pattern.count > row_labels_count(&search->groups) &&
        pattern.count <= table->order.count / 2 && pattern.is_concurrent &&
        (candidate->is_named
             ? splits_named(candidate, &pattern)
             : splits_unnamed(candidate, &pattern, fields.count == 1))) {
        candidate->labels = pattern.count;
    }
    row_labels_free(&labels);
    return result == QRES_E_RANGE ? QRES_OK : result;
}

static bool is_better(const struct candidate *a, const struct candidate *b) {
    if (a->labels == 0 || b == NULL) {
        return a->labels != 0;
    }
    if (a->is_named != b->is_named) {
        return a->is_named;
    }
    return a->is_text != b->is_text ? a->is_text : a->labels > b->labels;
}

static int add_best(struct search *search, bool *is_added) {
    struct watch_table *table = search->table;
    const struct candidate *best = NULL;
    int result = QRES_OK;

    for (size_t i = 0; i < search->count && result == QRES_OK; i++) {
        struct candidate *candidate = &search->candidates[i];

        if (!long_table_is_key(table, candidate->field)) {
            result = try_candidate(search, candidate);
            best = is_better(candidate, best) ? candidate : best;
        }
    }
    *is_added = result == QRES_OK && best != NULL;
    if (!*is_added) {
        return result;
    }
    table->label_fields = add_field(table->label_fields, best->field);
    row_labels_free(&search->groups);
    return row_labels_read(&search->groups, &table->data, &table->label_fields,
                           &table->order, search->fault);
}

int long_table_detect(struct watch_table *table, struct fault *fault) {
    struct search search = {.table = table, .fault = fault};
    uint64_t others = table->data.field_count - table->data.key.count;
    bool is_added = true;
    int result = QRES_OK;

    list_candidates(&search);
    /* One column must remain for the readings. */
    while (result == QRES_OK && is_added &&
           table->label_fields.count < LABEL_FIELDS_MAX &&
           table->label_fields.count + 1 < others) {
        result = add_best(&search, &is_added);
    }
    row_labels_free(&search.groups);
    return result;
}

/* ---- columns by name ---------------------------------------------------- */

int long_table_choose(struct watch_table *table, const char *columns,
                      struct fault *fault) {
    struct label_fields *fields = &table->label_fields;
    const char *at = strcmp(columns, "none") != 0 ? columns : NULL;

    while (at != NULL) {
        /* A name may contain commas. */
        size_t size =
            number_table_find(&table->data, qres_cell_of(at)) != NO_FIELD
                ? strlen(at)
                : strcspn(at, ",");
        uint32_t field = number_table_find(
            &table->data, (struct qres_cell){(const uint8_t *)at, size});

        if (field == NO_FIELD || long_table_is_key(table, field) ||
            fields->count == LABEL_FIELDS_MAX) {
            return fault_set(
                fault, QRES_E_ARG,
                "invalid --sensor column \"%.*s\": expected 'none', or up to "
                "%d different columns of the table other than its timestamp",
                (int)(size < 60 ? size : 60), at, LABEL_FIELDS_MAX);
        }
        fields->of[fields->count++] = field;
        at = at[size] != '\0' ? at + size + 1 : NULL;
    }
    return QRES_OK;
}

void long_table_imitate(struct watch_table *table,
                        const struct watch_table *other) {
    const struct qres_field *theirs = other->data.fields;
    struct label_fields fields = other->label_fields;

    for (uint32_t i = 0; i < fields.count; i++) {
        const char *name = theirs[fields.of[i]].name;

        fields.of[i] = number_table_find(&table->data, qres_cell_of(name));
        if (fields.of[i] == NO_FIELD) {
            return;
        }
    }
    if (fields.count > table->label_fields.count) {
        table->label_fields = fields;
    }
}
