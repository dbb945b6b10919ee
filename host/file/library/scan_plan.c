/*
 * scan_plan.c: resolves the columns and filters of a query.
 *
 * Module: file/library.
 */
#include <stdlib.h>
#include <string.h>

#include "file_library_private.h"
#include "group_scan.h"

#define SCAN_FILTERS_MAX 65536

uint32_t scan_find_field(const struct qres_field *fields, uint32_t count,
                         const char *name, uint32_t guess) {
    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(fields[(guess + i) % count].name, name) == 0) {
            return (guess + i) % count;
        }
    }
    return count;
}

uint32_t scan_table_find(const struct scan_table *table, const char *name,
                         uint32_t guess) {
    uint32_t field =
        scan_find_field(table->fields, table->field_count, name, guess);

    return field == table->field_count && table->find_alias != NULL
               ? table->find_alias(table->context, name)
               : field;
}

static void add_plan_column(struct scan_plan *plan, uint32_t field) {
    struct qres_field *own = &plan->kept.fields[plan->column_count];
    struct scan_column *column = &plan->columns[plan->column_count++];
    uint64_t as = plan->selection.as;

    *own = plan->table.fields[field];
    own->kind = files_kind(own, as);
    column->field = field;
    column->type =
        batch_type_of(own, as == QRES_AS_IS ? &plan->table.types[field] : NULL);
}

static int check_filter(const struct qres_filter *filter, uint64_t kind,
                        struct fault *fault) {
    const struct qres_scalar *value = &filter->value;

    if (filter->comparison > QRES_IS_NOT_NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "filter on column \"%.80s\": invalid comparison %llu",
                         filter->name, (unsigned long long)filter->comparison);
    }
    if (filter->comparison < QRES_IS_NULL &&
        (!scalar_kinds_compare(kind, value->kind) ||
         (kind == QRES_TEXT &&
          value->size > (value->text != NULL ? INT32_MAX : 0u)))) {
        return fault_set(
            fault, QRES_E_ARG,
            "filter on column \"%.80s\": expected a %s as its value",
            filter->name,
            kind == QRES_TEXT     ? "string"
            : batch_is_time(kind) ? "timestamp"
                                  : "number");
    }
    return QRES_OK;
}

static int add_plan_filter(struct scan_plan *plan,
                           const struct qres_filter *filter,
                           struct fault *fault) {
    const struct scan_table *table = &plan->table;
    struct scan_filter *own = &plan->filters[plan->filter_count++];
    const char *name = filter->name != NULL ? filter->name : "";
    uint32_t field = scan_table_find(table, name, 0);
    int result;

    if (field == table->field_count) {
        return fault_set(fault, QRES_E_FOUND,
                         "filter on unknown column \"%.80s\"", name);
    }
    while (own->column < plan->column_count &&
           plan->columns[own->column].field != field) {
        own->column++;
    }
    if (own->column == plan->column_count) {
        add_plan_column(plan, field);
    }
    plan->columns[own->column].is_tested = true;
    own->filter = *filter;
    own->filter.name = table->fields[field].name;
    result =
        check_filter(&own->filter, plan->columns[own->column].type.kind, fault);
    if (result == QRES_OK && filter->comparison < QRES_IS_NULL &&
        filter->value.kind == QRES_TEXT) {
        own->filter.value.text = batch_schema_keep(
            &plan->kept, filter->value.text, (size_t)filter->value.size);
    }
    return result;
}

static const char *keep_time_bound(struct scan_plan *plan, const char *text) {
    return batch_schema_keep(&plan->kept, text,
                             text != NULL ? strlen(text) : 0);
}

int scan_plan_make(struct scan_plan *plan,
                   const struct qres_selection *selection,
                   const uint32_t *chosen, uint32_t count,
                   struct fault *fault) {
    uint32_t filter_count = (uint32_t)selection->filter_count;
    int result = QRES_OK;

    if (selection->filter_count >
        (selection->filters != NULL ? SCAN_FILTERS_MAX : 0u)) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid filter_count %llu: expected an array of at "
                         "most %d filters",
                         (unsigned long long)selection->filter_count,
                         SCAN_FILTERS_MAX);
    }
    plan->columns =
        calloc((size_t)count + filter_count + 1, sizeof *plan->columns);
    plan->filters = calloc((size_t)filter_count + 1, sizeof *plan->filters);
    if (plan->columns == NULL || plan->filters == NULL ||
        batch_schema_open(&plan->kept, count + filter_count) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    plan->selection.as = selection->as;
    plan->selection.start = keep_time_bound(plan, selection->start);
    plan->selection.stop = keep_time_bound(plan, selection->stop);
    plan->output_count = count;
    for (uint32_t i = 0; i < count; i++) {
        add_plan_column(plan, chosen[i]);
    }
    for (uint32_t i = 0; i < filter_count && result == QRES_OK; i++) {
        result = add_plan_filter(plan, &selection->filters[i], fault);
    }
    return plan->kept.lacks_memory ? fault_code(fault, QRES_E_MEMORY) : result;
}

bool scan_plan_may_match(const struct scan_plan *plan,
                         const struct qres_statistics *statistics) {
    bool may_hold = false;

    for (size_t i = 0; i < plan->filter_count; i++) {
        const struct scan_filter *own = &plan->filters[i];

        may_hold |= filter_may_match(&own->filter, &statistics[own->column]);
        if (!own[1]
                 .filter.is_alternative) { /* a zeroed filter ends the array */
            if (!may_hold) {
                return false;
            }
            may_hold = false;
        }
    }
    return true;
}

void scan_plan_free(struct scan_plan *plan) {
    free(plan->columns);
    free(plan->filters);
    batch_schema_free(&plan->kept);
}
