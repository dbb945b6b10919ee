/*
 * query_condition.c: selects rows by conditions of the form TAG=VALUE.
 *
 * Module: query/engine.
 */
#include "base_cli.h"
#include "query_engine_private.h"
#include "series_scan.h"
#include "stream_snapshot.h"

int query_conditions_parse(struct archive_query *query) {
    const struct query_request *request = &query->request;

    if (request->where_count > QUERY_WHERE_MAX) {
        return fault_set(&query->control.fault, QRES_E_ARG,
                         "%swhere: %zu conditions; use at most %d",
                         request->prefix, request->where_count,
                         QUERY_WHERE_MAX);
    }
    for (size_t i = 0; i < request->where_count; i++) {
        const char *text = request->where[i];
        size_t size = strcspn(text, "=");

        if (size == 0 || text[size] == '\0') {
            return fault_set(&query->control.fault, QRES_E_ARG,
                             "invalid %swhere value '%.60s': expected "
                             "TAG=VALUE, such as device=plug1",
                             request->prefix, text);
        }
        query->conditions[i].tag = (struct series_tag){
            {(const uint8_t *)text, size}, qres_cell_of(text + size + 1)};
    }
    return QRES_OK;
}

static int refuse_tag(struct archive_query *query, struct qres_cell name,
                      bool is_field) {
    const struct query_columns *columns = &query->columns;
    const struct series_scan *own = query->snapshots[0].scan;
    struct near_word meant = {.typed = (const char *)name.text,
                              .size = name.size};
    int size = name.size < 60 ? (int)name.size : 60;

    if (is_field) {
        return fault_set(&query->control.fault, QRES_E_ARG,
                         "%swhere: \"%.*s\" is a field; rows can only be "
                         "selected by their tags",
                         query->request.prefix, size, meant.typed);
    }
    for (uint32_t i = 1; i < columns->count; i++) {
        if (columns->of[i].roles != QUERY_FIELD) {
            near_word_try(&meant, (const char *)columns->of[i].title.data);
        }
    }
    for (uint32_t i = 0; own != NULL && i < own->schema.tags.count; i++) {
        near_word_try(&meant,
                      (const char *)name_table_at(&own->schema.tags, i).text);
    }
    return fault_set(&query->control.fault, QRES_E_ARG,
                     "%swhere: unknown tag \"%.*s\"%s", query->request.prefix,
                     size, meant.typed,
                     meant.hint[0] != '\0'
                         ? meant.hint
                         : "; tags are the columns after the time in a query "
                           "of the same period");
}

int query_conditions_resolve(struct archive_query *query) {
    struct query_columns *columns = &query->columns;
    const struct series_scan *own = query->snapshots[0].scan;
    bool is_hours = query->summarised[0] != '\0';

    for (size_t i = 0; i < query->request.where_count; i++) {
        struct query_condition *condition = &query->conditions[i];
        struct qres_cell name = condition->tag.name;
        uint32_t column;

        condition->is_in_name =
            is_hours && own != NULL &&
            name_table_find(&own->schema.tags, name) != NAME_NONE;
        column = query_columns_find(
            columns, condition->is_in_name ? qres_cell_of("column") : name);
        if (column == QUERY_NO_COLUMN ||
            (!is_hours && columns->of[column].roles == QUERY_FIELD)) {
            return refuse_tag(query, name, column != QUERY_NO_COLUMN);
        }
        condition->column = column;
        columns->of[column].is_needed = true;
    }
    return QRES_OK;
}

bool query_conditions_allow(const struct archive_query *query,
                            const char *measurement) {
    for (size_t i = 0; i < query->request.where_count; i++) {
        const struct series_tag *tag = &query->conditions[i].tag;

        if (qres_cell_compare(tag->name, qres_cell_of("measurement")) == 0 &&
            qres_cell_compare(tag->value, qres_cell_of(measurement)) != 0) {
            return false;
        }
    }
    return true;
}

/* The KEY of FIELD{KEY}. */
static struct qres_cell key_of(struct qres_cell name) {
    const uint8_t *brace = name.size != 0 && name.text[name.size - 1] == '}'
                               ? memchr(name.text, '{', name.size)
                               : NULL;

    return brace == NULL
               ? qres_cell_of("")
               : (struct qres_cell){
                     brace + 1, name.size - (size_t)(brace - name.text) - 2};
}

static int match_one(struct archive_query *query,
                     const struct query_condition *condition, bool *is_match) {
    const struct query_cell *cell = query->cells.items;
    size_t left = query->cells.count;
    struct qres_cell text = qres_cell_of("");
    char printed[BATCH_TEXT_SIZE];
    int result = QRES_OK;

    for (; left != 0 && cell->column != condition->column; left--) {
        cell++;
    }
    if (left != 0 && cell->format != NULL) {
        text = qres_cell_trim(cell->value.text, " ", " ");
        result = cell_unquote_into(&text, &query->room);
    } else if (left != 0 && cell->value.type == SERIES_STRING) {
        text = cell->value.text;
    } else if (left != 0) {
        text = (struct qres_cell){(const uint8_t *)printed,
                                  query_cell_print(cell, 0, printed)};
    }
    *is_match = condition->is_in_name
                    ? series_key_matches(key_of(text), &condition->tag, 1)
                    : qres_cell_compare(text, condition->tag.value) == 0;
    return result;
}

int query_conditions_match(struct archive_query *query, bool *is_match) {
    *is_match = true;
    for (size_t i = 0; i < query->request.where_count && *is_match; i++) {
        RETURN_IF_ERROR(match_one(query, &query->conditions[i], is_match));
    }
    return QRES_OK;
}
